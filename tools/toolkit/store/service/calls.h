/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Executing the calls and polls of clients, and replying to them. */
#ifndef STORE_SERVICE_CALLS_H
#define STORE_SERVICE_CALLS_H

#include <sys/queue.h>
#include "client/origin.h"
#include "client/protocol.h"
#include "port/port.h"
#include "port/wire.h"

struct poll;
struct rsm;

/**
 * struct request - a client's request, which is valid while the message is
 * @from: the client's address
 * @query: the id to reply with, or 0 if the sequencer has forwarded the request
 * @mode: the enum store_mode of a STORE_SINGLE, whose id is then @query; otherwise 0
 * @type: enum store_message
 * @version: the oldest that can express the request
 * @flags: STORE_FLAGS
 * @client: the client's random id
 * @seq: the number of its call
 * @since: no earlier attempt was logged at or before this index
 * @seen: the position in the store's history that the client has seen
 * @attempt: identifies the attempt, and grows with each of this client
 * @term: the term whose sequencer the client has addressed
 * @data: the command
 * @reader: as in struct kit_msg
 * @owner: likewise, but not set if the sequencer has forwarded the request
 * @oversized: as in struct entry; set only in the stream
 * @lookup: the sequencer has found this retry in its log, so it only reads its result
 */
struct request {
	struct kit_addr from;
	uint32_t query;
	unsigned int mode;
	unsigned int type;
	struct store_version version;
	unsigned int flags;
	uint64_t client;
	uint64_t seq;
	uint64_t since;
	struct store_position seen;
	uint64_t attempt;
	uint64_t term;
	struct rbuf data;
	bool reader;
	bool owner;
	bool oversized;
	bool lookup;
};

/**
 * struct poll_list - polls that wait for a result
 * @head: the polls, newest first
 * @next: the next to be tried in the current pass, or NULL between passes
 * @again: more has become durable during this pass, so another must follow
 */
struct poll_list {
	LIST_HEAD(, poll) head;
	struct poll *next;
	bool again;
};

/* Return how much of a table of @size the sender may fill. No role crowds out a higher. */
static inline size_t share_of_role(size_t size, bool reader, bool owner)
{
	if (owner)
		return size;
	if (reader)
		return size / 8 * 6;
	return size / 8 * 7;
}

/* Why a request is not executed; @reason is 0 or an enum store_rejection. */
struct rejection {
	unsigned int reason;
	uint64_t number;
};

/* Execute, decline or sequence a client's query, STORE_SINGLE or STORE_LOCATE. */
int calls_receive(struct rsm *r, const struct kit_msg *msg);

/* Return whether such a message has a request with STORE_AS_READER. */
bool calls_is_as_reader(const struct kit_msg *msg);

/* Execute the @body of a RECORD_CALL, at its place in the stream. */
int calls_execute(struct rsm *r, uint32_t query, struct rbuf body);

/*
 * Decline @rq if the store is on hold, or lacks what the client has seen. Return 1 after
 * that, 0 if @rq may go on, or an error.
 */
int calls_check_origin(struct rsm *r, const struct request *rq);

/* Queue a reply with @r->result, or with a text. */
void calls_reply(struct rsm *r, const struct request *rq,
		 enum store_status status, uint64_t index);
void calls_explain(struct rsm *r, const struct request *rq,
		   enum store_status status, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/* Commit the batch. Its replies stay queued. */
int calls_commit(struct rsm *r);

/* Commit the batch, and then send the queued replies. */
int calls_flush(struct rsm *r);

/* Likewise, if the batch has become large. */
int calls_flush_if_full(struct rsm *r);

/* Try the held polls again; those of readers in their next turns. */
int calls_poll(struct rsm *r);

/* Try the next poll of the current pass over @list, if there is one. */
int calls_try_next_poll(struct rsm *r, struct poll_list *list);

/* Age the held polls by a tick, or with @all, end them. */
void calls_expire(struct rsm *r, bool all);

#endif /* STORE_SERVICE_CALLS_H */
