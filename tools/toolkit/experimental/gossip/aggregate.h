/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Aggregation of named values by gossip; see experimental.rst. */
#ifndef KIT_GOSSIP_AGGREGATE_H
#define KIT_GOSSIP_AGGREGATE_H

#include <gsock/gossip.h>
#include "gossip/gossip.h"

enum { GOSSIP_SHARE = 1, GOSSIP_SHARE_REPLY, GOSSIP_READ, GOSSIP_READ_REPLY };

/**
 * struct gossip_mass - a share of everything that the members have put into an epoch
 * @weight: each member puts in 1
 * @marker: only the initiator of the epoch puts in 1
 * @keys: entries in @values
 * @values: sorted by key. A member puts in a count of 1, and its value as sum, minimum
 *	and maximum. The average is unused.
 */
struct gossip_mass {
	double weight;
	double marker;
	unsigned int keys;
	struct gsock_gossip_value values[GSOCK_GOSSIP_VALUES_MAX];
};

/**
 * struct gossip_aggregate - the aggregation of a member, or the result of a reader
 * @g: the rounds and the sample
 * @own: what this member puts into an epoch
 * @mass: its share of the current epoch
 * @ticket: identifies the current epoch
 * @deadline: when the current epoch ends
 * @finished: the ticket of the last epoch that has ended here
 * @result: the share at that time, or what a reader has fetched
 * @results: counts the changes of @result
 * @exchange: the id of the request that awaits its reply, or 0
 * @partner: the destination of that request
 * @sent: the share in that request
 * @tries: how often that request was sent
 * @repeat: repeats that request
 * @replies: the last replies, each with the id of its request
 * @replied: counts the replies
 */
struct gossip_aggregate {
	struct gossip *g;
	struct gossip_mass own;
	struct gossip_mass mass;
	uint64_t ticket;
	uint64_t deadline;
	uint64_t finished;
	struct gossip_mass result;
	uint32_t results;
	uint64_t exchange;
	struct kit_addr partner;
	struct gossip_mass sent;
	unsigned int tries;
	struct kit_timer repeat;
	struct {
		uint64_t id;
		struct wbuf data;
	} replies[8];
	unsigned int replied;
};

void gossip_aggregate_init(struct gossip_aggregate *a, struct gossip *g);
void gossip_aggregate_stop(struct gossip_aggregate *a);
void gossip_aggregate_round(struct gossip_aggregate *a);
/* Handle the rest @b of a message of one of the types above. */
void gossip_aggregate_message(struct gossip_aggregate *a, int type,
			      struct kit_addr from, struct rbuf *b);
/* See gsock_gossip_set(). */
int gossip_aggregate_set(struct gossip_aggregate *a, const char *key,
			 double value);
/* Compute the estimates from a share. They are finite for any share. */
void gossip_estimate(const struct gossip_mass *mass,
		     struct gsock_gossip_result *result);

#endif /* KIT_GOSSIP_AGGREGATE_H */
