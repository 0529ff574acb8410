/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The requests that one replica can serve: stale reads, polls and the status. */
#ifndef KIT_CLIENT_SINGLE_H
#define KIT_CLIENT_SINGLE_H

#include "client/survey.h"

struct call;

/**
 * struct single_call - an attempt that single.c makes; zero while there is none
 * @active: there is an attempt
 * @started: it no longer waits for its turn
 * @timer: takes the next step
 * @ids: for each slot of the survey, the id of the request whose reply is awaited, or 0
 * @sources: the slots that are to send the result
 * @standbys: those that are to send it only if it is small, and have not replied
 * @offers: the standbys that have a result, but have not sent it
 * @declined: the slots that have declined
 * @retry_at: when those may be asked again
 * @retries: how often that has happened
 * @asked_at: when the last source was asked, on the clock of kit_now()
 * @offered_at: when the first offer came; no earlier than @asked_at
 * @offered_len: the size of that result
 * @check_at: when to check whether the requests are still being served
 * @check: the id of the survey by which that was first done, or 0
 * @rechecked: the sources are late with their replies to that survey
 */
struct single_call {
	bool active;
	bool started;
	struct kit_timer timer;
	uint32_t ids[SURVEY_SLOTS];
	unsigned int sources;
	unsigned int standbys;
	unsigned int offers;
	unsigned int declined;
	uint64_t retry_at;
	unsigned int retries;
	uint64_t asked_at;
	uint64_t offered_at;
	size_t offered_len;
	uint64_t check_at;
	uint32_t check;
	bool rechecked;
};

/**
 * struct single_client - the part of a client that single.c keeps; initially zero
 * @survey: the replicas
 * @start: starts the attempts that wait for their turn
 * @reads: the number of stale reads that have started
 * @waiting: the number of attempts that have not
 */
struct single_client {
	struct survey survey;
	struct kit_timer start;
	unsigned int reads;
	unsigned int waiting;
};

/* Begin an attempt with the request of @call, whose header is up to date. */
void single_attempt(struct call *call);
/* End the attempt of @call. Return false if single.c was making none. */
bool single_abandon(struct call *call);
/* Handle a STORE_SINGLE, after its first byte. */
void single_reply(struct gsock_client *c, struct kit_addr from, struct rbuf b);
/* The socket of @c has connected, or rejoined, in which case messages may be lost. */
void single_connected(struct gsock_client *c);
/* The socket of @c is about to be closed, and all attempts have been ended. */
void single_disconnect(struct gsock_client *c);

#endif /* KIT_CLIENT_SINGLE_H */
