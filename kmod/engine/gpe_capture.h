/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Capture of a node for replay: the arguments of its creation, then each event
 * with its time and a hash of the resulting actions. The engine is
 * deterministic, so the simulator can replay the capture of a live node
 * (build/sim --replay FILE) and report the first step that diverges.
 *
 * Payload is not captured, since the engine never reads it. Structures are stored
 * as they are in memory, so the simulator must be built from the same sources, for
 * the kernel's word size and byte order. A capture is a struct gpe_capture_head,
 * followed for each step by:
 *
 *	struct gpe_capture_step, up to @ev
 *	the data to which the event's pointers refer
 *	the event, with these pointers cleared, and without trailing zero bytes
 *	record numbers, see gpe_capture_event()
 *	number of actions, gpe_out.more and hash: 2, 1 and 8 bytes, big-endian
 */
#ifndef GPE_CAPTURE_H
#define GPE_CAPTURE_H

#include "gpe.h"

#define GPE_CAPTURE_MAGIC 0x47504552 /* "GPER" */
#define GPE_CAPTURE_VERSION 22
#define GPE_CAPTURE_HEAD sizeof(struct gpe_capture_head)
#define GPE_CAPTURE_EVENT offsetof(struct gpe_capture_step, ev)
#define GPE_CAPTURE_RESULT 11
/* The largest data of an event is a cluster record. */
#define GPE_CAPTURE_DATA_MAX \
	(sizeof(struct gpe_record) + GPE_HOSTS_MAX * sizeof(struct gpe_host))
#define GPE_CAPTURE_MAX (sizeof(struct gpe_capture_step) + GPE_CAPTURE_DATA_MAX)
static_assert(GPE_HDR_MAX <= GPE_CAPTURE_DATA_MAX);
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

struct gpe_capture_head {
	__be32 magic;
	__be16 version;
	__be16 wire; /* GPE_VERSION_MAX */
	u64 event_size; /* reveals another word size or byte order */
	struct gpe_capture_args args;
};

struct gpe_capture_step {
	__be32 len; /* bytes up to the result */
	u32 port; /* of the event's handle */
	u64 now;
	u32 need; /* cells missing from the pool */
	u32 n_data; /* bytes of indirect data */
	u32 n_ev; /* bytes of @ev */
	struct gpe_event ev;
};

/* Write the capture header, GPE_CAPTURE_HEAD bytes. */
void gpe_capture_head(u8 *p, const struct gpe_capture_args *args);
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
