/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Capture of a node for replay: the arguments of its creation, then each event
 * with its time and a hash of the resulting actions. The engine is
 * deterministic, so the simulator can replay the capture of a live node
 * (build/sim --replay FILE) and report the first step that diverges.
 *
 * Payload is not captured, since the engine never reads it. Format (big-endian,
 * sizes in bytes):
 *
 *	header:	"GPER" | capture version 2 | wire version 2 |
 *		id 4 | cluster 8 | votes 4 | expected votes 4 | partition 4 |
 *		heartbeat 8 | detection time 8 | epoch floor 8 | forced 1 |
 *		clustered 1 | incarnation 8 | seed 8 | time 8 | wall clock 8 |
 *		host name 64
 *	step:	length, up to the last field of the event 4 | type 1 | time 8 |
 *		cells missing from the pool 2 | fields of the event |
 *		number of actions 2 | more 1 | hash 8
 */
#ifndef GPE_CAPTURE_H
#define GPE_CAPTURE_H

#include "gpe.h"

#define GPE_CAPTURE_VERSION 16
#define GPE_CAPTURE_HEAD (90 + GPE_HOST_MAX + 1)
/* Bytes of a step before and after the event's fields. */
#define GPE_CAPTURE_EVENT 15
#define GPE_CAPTURE_RESULT 11
/*
 * Maximum size of an event, excluding the record numbers of GPE_EV_CONSUMED and
 * GPE_EV_READ. The largest part is a datagram header or a destination list.
 */
#define GPE_CAPTURE_MAX (GPE_CAPTURE_EVENT + 64 + GPE_HDR_MAX)
static_assert(GPE_DSTS_MAX * sizeof(struct gpe_addr) <= GPE_HDR_MAX);

/**
 * struct gpe_capture_names - map the caller's pointers to names, so that the
 *	hash of the actions is reproducible
 * @host: return the name of a group
 * @cookie: return the port of a socket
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

/* Write the capture header, GPE_CAPTURE_HEAD bytes. */
void gpe_capture_head(u8 *p, const struct gpe_capture_args *args);
/*
 * Parse the capture header, and store its wire version in *@wire. Return 0,
 * -EINVAL if this is not a capture, or -EPROTO for a version mismatch.
 */
int gpe_capture_head_get(const u8 *p, u32 len, struct gpe_capture_args *args,
			 u16 *wire);

/*
 * Serialise @ev before the step, and return its length, at most
 * GPE_CAPTURE_MAX. @need is gpe_pool_need(). For GPE_EV_CONSUMED and
 * GPE_EV_READ the caller must append the record numbers, 8 bytes each, and
 * adjust the length field.
 */
u32 gpe_capture_event(u8 *p, u64 now, u32 need, const struct gpe_event *ev);
/* Write GPE_CAPTURE_RESULT bytes for a step, before its actions are run. */
void gpe_capture_result(u8 *p, const struct gpe_event *ev,
			const struct gpe_out *out,
			const struct gpe_capture_names *names);

#endif /* GPE_CAPTURE_H */
