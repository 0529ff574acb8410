// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The snapshots that a current replica keeps for joiners. A faulty member can send a
 * checkpoint too, so each node gets only one snapshot at a time, and not too often.
 */
#include <sys/param.h>
#include "vote/replica.h"

/* The least time between two snapshots for one node. A correct joiner waits longer. */
#define SNAPSHOT_INTERVAL_MS (RETRY_MS / 2)

#define for_each_snapshot(s, r)    \
	for ((s) = (r)->snapshots; \
	     (s) <= (r)->snapshots + (r)->service.faults; (s)++)

static bool is_member(const struct gsock_vote_replica *r, struct kit_addr addr)
{
	unsigned int i;

	for (i = 0; i < r->nmembers; i++)
		if (kit_addr_equal(r->members[i], addr))
			return true;
	return false;
}

/* Return a free entry for a joiner on @node, or NULL if that has to wait. */
static struct snapshot *free_entry(struct gsock_vote_replica *r, uint32_t node)
{
	uint64_t now = kit_now(r->service.loop);
	struct snapshot *s, *found = NULL;

	for_each_snapshot(s, r) {
		if (!s->data && now >= s->reserved_until)
			found = s;
		else if (s->joiner.node == node)
			return NULL;
	}
	return found;
}

void donor_checkpoint(struct gsock_vote_replica *r, const struct kit_msg *msg)
{
	struct snapshot *s = free_entry(r, msg->from.node);
	uint8_t reply[sizeof(uint64_t) + VOTE_DIGEST_LEN];
	uint64_t size;

	/* Clients get none: they may be on any node, and no view tells when they leave. */
	if (r->standing != CURRENT || !s || !is_member(r, msg->from)) {
		replica_decline(r, msg);
		return;
	}

	/* A failure to save concerns only the joiner, which asks again. */
	if (replica_save(r, &s->data, &s->size)) {
		replica_decline(r, msg);
		return;
	}

	size = htobe64(s->size);
	memcpy(reply, &size, sizeof(size));
	vote_digest(reply + sizeof(size), s->data, s->size);

	s->joiner = msg->from;
	s->reserved_until = kit_now(r->service.loop) + SNAPSHOT_INTERVAL_MS;
	replica_answer(r, msg, reply, sizeof(reply));
}

void donor_fetch(struct gsock_vote_replica *r, const struct kit_msg *msg,
		 struct rbuf body)
{
	uint64_t offset = get_num(&body, 8);
	const struct snapshot *s;

	for_each_snapshot(s, r) {
		if (!s->data || !kit_addr_equal(s->joiner, msg->from))
			continue;
		if (!rbuf_done(&body) || offset >= s->size)
			break;

		replica_answer(r, msg, s->data + offset,
			       MIN(s->size - offset, VOTE_CHUNK_LEN));
		return;
	}
	replica_decline(r, msg);
}

void donor_release(struct gsock_vote_replica *r, const struct kit_addr *joiner)
{
	struct snapshot *s;

	for_each_snapshot(s, r) {
		if (joiner && !kit_addr_equal(s->joiner, *joiner))
			continue;
		free(s->data);
		s->data = NULL;
	}
}
