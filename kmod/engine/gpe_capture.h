/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * A recording of a node: the arguments that it was made with, then each event
 * with its time, and a hash of what the engine did. The engine is
 * deterministic, so the simulator can repeat the recording of a live node
 * (build/sim --replay FILE). It names the first step that has another result.
 *
 * Payload is not recorded, since the engine never looks into it. Format:
 * numbers are big-endian, sizes in bytes.
 *
 *	head:	"GPER" | version of this format 2 | version of the packets 2 |
 *		id 4 | cluster 8 | votes 4 | expected votes 4 | partition 4 |
 *		heartbeat 8 | detection time 8 | incarnation 8 | seed 8 |
 *		time 8 | wall clock 8 | name of the host 64
 *	step:	length, up to the last field of the event 4 | type 1 | time 8 |
 *		cells that the reserve lacks 2 | fields of the event |
 *		number of actions 2 | more 1 | hash 8
 */
#ifndef GPE_CAPTURE_H
#define GPE_CAPTURE_H

#include "gpe.h"

#define GPE_CAPTURE_VERSION 14
#define GPE_CAPTURE_HEAD (80 + GPE_HOST_MAX + 1)
/* Bytes of a step before the event's fields, and after them. */
#define GPE_CAPTURE_EVENT 15
#define GPE_CAPTURE_RESULT 11
/*
 * Room for any event but a list of records that were read. The header of a
 * datagram is the largest part, or the list of a message to some members.
 */
#define GPE_CAPTURE_MAX (GPE_CAPTURE_EVENT + 64 + GPE_HDR_MAX)
static_assert(GPE_DSTS_MAX * sizeof(struct gpe_addr) <= GPE_HDR_MAX);

/**
 * struct gpe_capture_names - names of the host's objects, which go into the hash
 * @host: name of a group
 * @cookie: port of a socket
 */
struct gpe_capture_names {
	const char *(*host)(const void *host);
	u32 (*cookie)(const void *cookie);
};

/* The arguments of gpe_node_create(). */
struct gpe_capture_args {
	struct gpe_cfg cfg;
	u64 inc;
	u64 seed;
	u64 now;
	u64 wall;
};

/* Writes the head of a recording: GPE_CAPTURE_HEAD bytes. */
void gpe_capture_head(u8 *p, const struct gpe_capture_args *made);
/*
 * Reads the head. Returns 0; -EINVAL: this is no recording; -EPROTO: it is of
 * another version. *@wire: version of the packets of the engine that made it.
 */
int gpe_capture_head_get(const u8 *p, u32 len, struct gpe_capture_args *made,
			 u16 *wire);

/*
 * Writes an event before the engine gets it, without its result. Returns the
 * bytes written, at most GPE_CAPTURE_MAX. @lack: gpe_pool_need() before the
 * step. Of GPE_EV_CONSUMED and GPE_EV_READ it writes only the head: the host
 * appends the numbers of the records, 8 bytes each, and adds their bytes to the
 * length in front.
 */
u32 gpe_capture_event(u8 *p, u64 now, u32 lack, const struct gpe_event *ev);
/*
 * Writes what the step did, before any of its actions is done:
 * GPE_CAPTURE_RESULT bytes.
 */
void gpe_capture_result(u8 *p, const struct gpe_event *ev,
			const struct gpe_out *out,
			const struct gpe_capture_names *names);

#endif /* GPE_CAPTURE_H */
