// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Ranks, votes and quorum arithmetic of an epoch; all pure functions.
 *
 * The survivors of a view change need both a quorum of the epoch and a majority
 * of the expected votes. Otherwise restarted nodes could form a second cluster
 * beside them.
 */
#include "base/epoch.h"
#include "base/ctx.h"

int gpe_epoch_rank(const struct gpe_epoch *ep, u32 id, u64 inc)
{
	u32 i;

	for (i = 0; i < ep->n; i++)
		if (ep->nodes[i].id == id && ep->nodes[i].inc == inc)
			return i;
	return -ENOENT;
}

struct gpe_set gpe_epoch_omits(const struct gpe_epoch *next,
			       const struct gpe_epoch *ep)
{
	struct gpe_set omitted = GPE_SET_NONE;
	u32 i;

	for (i = 0; i < ep->n; i++)
		if (gpe_epoch_rank(next, ep->nodes[i].id, ep->nodes[i].inc) < 0)
			gpe_set_add(&omitted, i);
	return omitted;
}

bool gpe_majority(u32 votes, u32 total, bool half)
{
	return 2 * votes > total || (half && 2 * votes == total);
}

u32 gpe_votes(const struct gpe_epoch *ep, struct gpe_set mask)
{
	u32 i, votes = 0;

	mask = gpe_set_and(mask, gpe_all(ep));
	if (ep->uniform)
		return gpe_set_count(mask) * ep->nodes[0].votes;

	gpe_set_for_each(i, mask)
		votes += ep->nodes[i].votes;
	return votes;
}

/* Return true if @mask has the most senior node with votes, which breaks a tie. */
static bool gpe_has_tie_breaker(const struct gpe_epoch *ep, struct gpe_set mask)
{
	u32 rank;

	for (rank = 0; rank < ep->n; rank++)
		if (ep->nodes[rank].votes)
			return gpe_set_has(mask, rank);
	return false;
}

bool gpe_quorum(const struct gpe_epoch *ep, struct gpe_set mask)
{
	return gpe_majority(gpe_votes(ep, mask), gpe_votes(ep, gpe_all(ep)),
			    gpe_has_tie_breaker(ep, mask));
}

/*
 * Exactly half suffices only of two votes, so that one node of a pair can go
 * on. With more, two clusters could hold one half each.
 */
bool gpe_survivors_quorate(const struct gpe_epoch *ep, struct gpe_set mask)
{
	return gpe_majority(gpe_votes(ep, mask), ep->expected,
			    ep->expected == 2);
}

bool gpe_can_continue(const struct gpe_epoch *ep, struct gpe_set mask)
{
	return gpe_quorum(ep, mask) && gpe_survivors_quorate(ep, mask);
}

u32 gpe_expected_min(const struct gpe_epoch *ep, u32 expected)
{
	return max(expected, gpe_votes(ep, gpe_all(ep)));
}

struct gpe_set gpe_members_mask(const struct gpe_ctx *ctx,
				const struct gpe_member *m, u32 n)
{
	struct gpe_set mask = GPE_SET_NONE;
	u32 i;

	for (i = 0; i < n; i++) {
		int rank = gpe_addr_rank(ctx, &m[i].addr);

		if (rank >= 0)
			gpe_set_add(&mask, rank);
	}
	return mask;
}

/* Return the longest RTT to any of @ranks, with or without queueing delay. */
static __always_inline u64 gpe_longest_rtt(const struct gpe_epoch *ep,
					   struct gpe_set ranks, bool queueing)
{
	u64 rtt = 0;
	u32 rank;

	gpe_set_for_each(rank, ranks) {
		const struct gpe_epoch_node *enode = &ep->nodes[rank];

		rtt = max(rtt, queueing ? enode->rtt_ns : enode->min_rtt_ns);
	}
	return rtt;
}

u64 gpe_ranks_rtt(const struct gpe_epoch *ep, struct gpe_set ranks)
{
	return gpe_longest_rtt(ep, ranks, true);
}

u64 gpe_ranks_min_rtt(const struct gpe_epoch *ep, struct gpe_set ranks)
{
	return gpe_longest_rtt(ep, ranks, false);
}

void gpe_rtt_smooth(u64 *srtt, u64 *rttvar, u64 rtt)
{
	u64 deviation;

	/* The first sample (RFC 6298, 2.2). */
	if (!*srtt) {
		*rttvar = rtt / 2;
		*srtt = rtt;
		return;
	}

	/* Later ones have the weights beta = 1/4 and alpha = 1/8 (2.3). */
	deviation = max(rtt, *srtt) - min(rtt, *srtt);
	*rttvar = (3 * *rttvar + deviation) / 4;
	*srtt = (7 * *srtt + rtt) / 8;
}
