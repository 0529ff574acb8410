/* SPDX-License-Identifier: GPL-2.0 */
/* A priority queue of timed events, such as the arrivals of packets. */
#ifndef HOST_QUEUE_H
#define HOST_QUEUE_H

#include "gpe.h"

struct host_event {
	u64 at;
	u32 type;		/* defined by the user */
	u32 node;
	u32 path;
	struct gpe_shim_buf *buf; /* holds a reference; may be NULL */
	u64 order;		/* set by the queue, to break ties */
};

/*
 * Events with equal times leave in the order of their insertion; with @by_node,
 * in the order of their nodes first. A zeroed queue is empty.
 */
struct host_queue {
	struct host_event *heap;
	u32 n;
	u32 size;
	u64 added;
	bool by_node;
};

/* Return the earliest event, or NULL. */
static inline const struct host_event *
host_queue_peek(const struct host_queue *q)
{
	return q->n ? q->heap : NULL;
}

void host_queue_add(struct host_queue *q, struct host_event ev);
/* Remove the earliest event. The queue must not be empty. */
struct host_event host_queue_pop(struct host_queue *q);
/* Drop all events with their buffers, and zero the queue. */
void host_queue_free(struct host_queue *q);

#endif /* HOST_QUEUE_H */
