/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* What a client knows about each replica, and about its own link. */
#ifndef KIT_CLIENT_SURVEY_H
#define KIT_CLIENT_SURVEY_H

#include "client/protocol.h"

/* A client uses this many replicas at most. Sets of them are masks of their slots. */
#define SURVEY_SLOTS 16
#define NO_SLOT (-1)
/* A reply is late after this time, in addition to two round trips. */
#define LATE_MS 25

struct gsock_client;
struct reply;

/**
 * struct surveyed - a replica; times are on the clock of kit_now()
 * @addr: its address
 * @asked: the id of the last STORE_SURVEY, or 0 if that has its reply
 * @asked_at: when that was sent
 * @replied: the highest id to which it has replied, or 0
 * @large_at: when its last large result arrived
 * @rtt_ms: an estimate of the time that a survey takes
 * @commit_index: the commit index in its last reply
 * @declines: it has declined its last survey
 */
struct surveyed {
	struct kit_addr addr;
	uint32_t asked;
	uint64_t asked_at;
	uint32_t replied;
	uint64_t large_at;
	uint64_t rtt_ms;
	uint64_t commit_index;
	bool declines;
};

/**
 * struct link_sample - a measurement of the client's link with STORE_SAMPLE
 * @id: of the request, or 0 if that has its reply
 * @asked_at: when it was sent
 * @taken_at: when the first reply arrived, or 0 if none ever has
 * @ms: the time that this reply has taken, beyond a round trip
 * @slot: the replica that has sent it
 */
struct link_sample {
	uint32_t id;
	uint64_t asked_at;
	uint64_t taken_at;
	uint64_t ms;
	int slot;
};

/**
 * struct survey - all replicas; initially zero
 * @replicas: the members of the store's group. Each keeps its slot while it is one.
 * @present: the slots that are in use
 * @preferred: the slot that gets the requests, if it is in use
 * @began_at: when the last round began
 * @round: the id of its surveys
 * @heard: the slots that have replied since then
 * @settling: the round follows a pause, and has yet to choose @preferred
 * @commit_index: the highest commit index that was known when the round began
 * @sample: the last measurement of the link
 */
struct survey {
	struct surveyed replicas[SURVEY_SLOTS];
	unsigned int present;
	int preferred;
	uint64_t began_at;
	uint32_t round;
	unsigned int heard;
	bool settling;
	uint64_t commit_index;
	struct link_sample sample;
};

#define for_each_slot(slot, mask)                         \
	for ((slot) = 0; (slot) < SURVEY_SLOTS; (slot)++) \
		if ((mask) & 1U << (slot))

/* Return whether the id @a was handed out no earlier than @b. Ids wrap around. */
static inline bool id_reaches(uint32_t a, uint32_t b)
{
	return (int32_t)(a - b) >= 0;
}

/*
 * Send a STORE_SINGLE of this @mode and @id to the replica in @slot, with the @request
 * unless that is NULL. Return whether it was sent.
 */
bool survey_send(struct gsock_client *c, int slot, enum store_mode mode,
		 uint32_t id, const struct wbuf *request);
/* Return whether the next round is due. */
bool survey_is_due(struct gsock_client *c);
/* Read the members of the group. Return the slots of those that have left. */
unsigned int survey_read_members(struct gsock_client *c);
/* Ask the replicas how far they are, and leave the preferred one if it lags. */
void survey_begin_round(struct gsock_client *c);
/* Send a survey to @slots now. Return its id. */
uint32_t survey_ask(struct gsock_client *c, unsigned int slots);
/* Return the milliseconds for which the preferred replica is still being chosen, or 0. */
uint64_t survey_settle(struct gsock_client *c);

/* Return the slot of the replica @addr, or NO_SLOT. */
int survey_find(const struct survey *s, struct kit_addr addr);
/* Record a @reply of the replica in @slot to the message @id. */
void survey_note_reply(struct gsock_client *c, int slot, uint32_t id,
		       bool declined, const struct reply *reply);

/* Return the best replica among @slots, or NO_SLOT. */
int survey_choose(struct gsock_client *c, unsigned int slots);
/* Return the largest number of replicas that may be slow. */
unsigned int survey_minority(const struct survey *s);
/* Return the time after which a small reply is late. */
uint64_t survey_late_ms(const struct survey *s);

/* Measure the link with a minority's number of the replicas in @slots, unless that is under way. */
void survey_sample_link(struct gsock_client *c, unsigned int slots);
/* Take it as a sample that the faster of two copies of @len bytes has needed @ms. */
void survey_note_transfer(struct gsock_client *c, size_t len, uint64_t ms);
/* Return the time to allow for a result of @len bytes, or 0 without a recent sample. */
uint64_t survey_transfer_ms(struct gsock_client *c, size_t len);

#endif /* KIT_CLIENT_SURVEY_H */
