/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* A client's request. */
#ifndef STORE_SERVICE_REQUEST_H
#define STORE_SERVICE_REQUEST_H

#include "client/origin.h"
#include "client/protocol.h"
#include "port/port.h"
#include "port/wire.h"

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

/* Return whether @rq is complete only with the replies of a majority. */
static inline bool request_needs_majority(const struct request *rq)
{
	return rq->type >= STORE_WRITE && rq->type <= STORE_PING;
}

/* Return how much of a table of @size the sender may fill. No role crowds out a higher. */
static inline size_t share_of_role(size_t size, bool reader, bool owner)
{
	if (owner)
		return size;
	if (reader)
		return size / 8 * 6;
	return size / 8 * 7;
}

/* Fill in @rq, apart from its sender. Return false if @b is truncated or too long. */
bool request_parse(struct request *rq, struct rbuf b);

#endif /* STORE_SERVICE_REQUEST_H */
