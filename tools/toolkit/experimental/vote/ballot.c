// SPDX-License-Identifier: LGPL-2.1-or-later
/* Counting the replies to one query; see ballot.h. */
#include "vote/ballot.h"

/* Find or insert the entry for the node of @from. Return NULL if the table is full. */
static struct voter *voter_of(struct ballot *ballot, struct kit_addr from)
{
	struct voter *end = ballot->voters + ballot->count;
	struct voter *voter = ballot->voters;

	while (voter < end && voter->addr.node < from.node)
		voter++;
	if (voter < end && voter->addr.node == from.node)
		return voter;
	if (ballot->count == VOTE_NODES_MAX)
		return NULL;

	memmove(voter + 1, voter, (end - voter) * sizeof(*voter));
	*voter = (struct voter){ .addr = from };
	ballot->count++;
	return voter;
}

const struct voter *ballot_add(struct ballot *ballot,
			       const struct kit_msg *reply)
{
	uint32_t reason = reply->reply.reason;
	uint8_t digest[VOTE_DIGEST_LEN];
	struct voter *voter;

	/* Such a reply only ends a query that has reached no member. */
	if (reason == GROUP_REASON_NO_MEMBERS || !reply->from.port)
		return NULL;
	voter = voter_of(ballot, reply->from);
	if (!voter)
		return NULL;

	if (reason == GROUP_REASON_DECLINED)
		voter->declined = true;
	else if (reason)
		voter->silent = true;
	if (reason)
		return NULL;

	vote_digest(digest, reply->data, reply->len);
	if (voter->voted) {
		if (!voted_for(voter, digest))
			voter->equivocated = true;
		return NULL;
	}

	voter->addr = reply->from;
	voter->voted = true;
	memcpy(voter->digest, digest, sizeof(digest));
	return voter;
}

unsigned int ballot_votes(const struct ballot *ballot, const uint8_t *digest)
{
	const struct voter *voter;
	unsigned int votes = 0;

	for_each_voter(voter, ballot)
		if (digest ? voted_for(voter, digest) : voter->voted)
			votes++;
	return votes;
}
