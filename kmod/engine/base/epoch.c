// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Ranks, votes and quorum arithmetic of an epoch; all pure functions.
 *
 * A quorum is counted against all votes of the record, and not against those of the
 * view. Otherwise restarted nodes could form a second cluster beside the survivors.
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

void gpe_epoch_weigh(struct gpe_epoch *ep, const struct gpe_record *rec)
{
	struct gpe_hosts present = {};
	struct gpe_epoch_node *enode;
	u32 side;

	ep->uniform = true;
	for (enode = ep->nodes; enode < ep->nodes + ep->n; enode++) {
		bool listed = gpe_hosts_add(&present, enode->host);

		gpe_for_each_side(side) {
			enode->votes[side] =
				listed ? rec->host[enode->host].votes[side] : 0;
			if (enode->votes[side] != ep->nodes[0].votes[GPE_OLD])
				ep->uniform = false;
		}
	}

	gpe_for_each_side(side)
		ep->record_votes[side] = gpe_record_votes(rec, side);
	ep->complete = gpe_record_covered(rec, &present);
	ep->joint = gpe_record_is_joint(rec);
	ep->provisional = rec->provisional;
	ep->unlisted_holders = rec->unlisted_holders;
	ep->detect_max_ms = gpe_record_detect_max(rec);
}

bool gpe_epoch_has_unlisted(const struct gpe_epoch *ep)
{
	u32 rank;

	for (rank = 0; rank < ep->n; rank++)
		if (ep->nodes[rank].host == GPE_NO_HOST)
			return true;
	return false;
}

static u32 gpe_side_votes(const struct gpe_epoch *ep, struct gpe_set mask,
			  enum gpe_side side)
{
	u32 i, votes = 0;

	mask = gpe_set_and(mask, gpe_all(ep));
	if (ep->uniform)
		return gpe_set_count(mask) * ep->nodes[0].votes[side];

	gpe_set_for_each(i, mask)
		votes += ep->nodes[i].votes[side];
	return votes;
}

u32 gpe_votes(const struct gpe_epoch *ep, struct gpe_set mask)
{
	return gpe_side_votes(ep, mask, GPE_OLD);
}

/* Return true if @mask has the most senior node with votes, which breaks a tie. */
static bool gpe_has_tie_breaker(const struct gpe_epoch *ep, struct gpe_set mask,
				enum gpe_side side)
{
	u32 rank;

	for (rank = 0; rank < ep->n; rank++)
		if (ep->nodes[rank].votes[side])
			return gpe_set_has(mask, rank);
	return false;
}

static bool gpe_side_quorum(const struct gpe_epoch *ep, struct gpe_set mask,
			    enum gpe_side side)
{
	u32 votes = gpe_side_votes(ep, mask, side);
	u32 total = ep->record_votes[side];

	if (ep->provisional)
		return votes == total;
	if (2 * votes > total)
		return true;

	/*
	 * Exactly half suffices only of two votes, so that one node of a pair can go
	 * on. With more, two clusters could hold one half each.
	 */
	return total == 2 && votes == 1 && gpe_has_tie_breaker(ep, mask, side);
}

bool gpe_quorum(const struct gpe_epoch *ep, struct gpe_set mask)
{
	if (!gpe_side_quorum(ep, mask, GPE_OLD))
		return false;
	return !ep->joint || gpe_side_quorum(ep, mask, GPE_NEW);
}

bool gpe_strict_majority(const struct gpe_epoch *ep, struct gpe_set mask)
{
	u32 side;

	gpe_for_each_side(side)
		if (2 * gpe_side_votes(ep, mask, side) <=
		    ep->record_votes[side])
			return false;
	return true;
}

bool gpe_meets_all_majorities(const struct gpe_epoch *ep, struct gpe_set mask)
{
	u32 side;

	gpe_for_each_side(side)
		if (2 * gpe_side_votes(ep, mask, side) < ep->record_votes[side])
			return false;
	return true;
}

void gpe_epoch_index(struct gpe_ctx *ctx)
{
	struct gpe_epoch *ep = &ctx->ep;
	u32 rank;

	memset(ctx->ranks, 0, sizeof(ctx->ranks));

	for (rank = 0; rank < ep->n; rank++) {
		u32 at = gpe_rank_slot(ep->nodes[rank].id);

		/*
		 * A hash table with linear probing, in which 0 marks a free
		 * slot.
		 */
		while (ctx->ranks[at % ARRAY_SIZE(ctx->ranks)])
			at++;
		ctx->ranks[at % ARRAY_SIZE(ctx->ranks)] = 1 + rank;
	}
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
