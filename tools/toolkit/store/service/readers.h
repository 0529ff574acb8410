/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Limiting the cost of the users who may only read. */
#ifndef STORE_SERVICE_READERS_H
#define STORE_SERVICE_READERS_H

#include <sys/queue.h>
#include "port/port.h"

struct readers;
struct rsm;

/* A request in readers.queue. @msg.data points to @data. */
struct queued_request {
	STAILQ_ENTRY(queued_request) link;
	struct kit_msg msg;
	uint8_t data[];
};

/* Initialize @r->readers. */
void readers_init(struct rsm *r);

/* Drop the queued requests, whose socket is closed. */
void readers_stop(struct rsm *r);

/* Keep @msg for a later turn, or drop it if the queue is full. */
void readers_enqueue(struct rsm *r, const struct kit_msg *msg);

/* Remove the oldest request from the queue, for free(). Return NULL if there is none. */
struct queued_request *readers_dequeue(struct readers *readers);

/* Arrange for the next turn, if a request or a poll is due. */
void readers_schedule(struct rsm *r);

/* Return for how many milliseconds the next turn has to wait. */
uint64_t readers_pause_ms(const struct rsm *r);

/* Begin a turn, and end it. All the time in between counts against the readers' share. */
void readers_begin_turn(struct rsm *r);
void readers_end_turn(struct rsm *r);

/* Return whether a request or a poll is due, and the turn has time left for it. */
bool readers_turn_goes_on(const struct rsm *r);

/* A client that is no reader has made a request, so limit the readers for a while. */
void readers_note_contention(struct rsm *r);

/* Count the time since @began_us, on the clock of kit_now_us(), against their share. */
void readers_charge_time(struct rsm *r, uint64_t began_us);

/* Likewise the time for which @bytes take up the link. */
void readers_charge_bytes(struct rsm *r, size_t bytes);

#endif /* STORE_SERVICE_READERS_H */
