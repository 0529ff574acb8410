/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Counting the replies to one query by node (V1), in memory of a fixed size. */
#ifndef VOTE_BALLOT_H
#define VOTE_BALLOT_H

#include "vote/protocol.h"

/**
 * struct voter - the replies from one node
 * @addr: the member that has voted or, until then, the first that has replied
 * @voted: the node has answered, and @digest is that of its first answer
 * @equivocated: a later answer from the node differed
 * @declined: a member on the node has declined
 * @silent: a member on the node has left, or has not replied in time
 * @digest: see @voted
 */
struct voter {
	struct kit_addr addr;
	bool voted;
	bool equivocated;
	bool declined;
	bool silent;
	uint8_t digest[VOTE_DIGEST_LEN];
};

/**
 * struct ballot - the replies to a query; it is empty if @count is 0
 * @count: entries in @voters
 * @voters: in the order of the node ids
 */
struct ballot {
	unsigned int count;
	struct voter voters[VOTE_NODES_MAX];
};

/* Record @reply. Return its sender's entry if the reply is a vote, and otherwise NULL. */
const struct voter *ballot_add(struct ballot *ballot,
			       const struct kit_msg *reply);
/* Return the number of votes for the answer with @digest, or with NULL, of all votes. */
unsigned int ballot_votes(const struct ballot *ballot, const uint8_t *digest);

static inline bool voted_for(const struct voter *voter, const uint8_t *digest)
{
	return voter->voted && !memcmp(voter->digest, digest, VOTE_DIGEST_LEN);
}

#define for_each_voter(voter, ballot)    \
	for ((voter) = (ballot)->voters; \
	     (voter) < (ballot)->voters + (ballot)->count; (voter)++)

#endif /* VOTE_BALLOT_H */
