// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Flush of the streams of a closing epoch: reports in this node's Paxos promise
 * which items it holds, applies the proposed cut (the last item of each
 * stream), and fetches missing items from their holders. See the rule "Cut" in
 * kmod/docs/protocol.rst.
 */
#include "stream/cut.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/value.h"
#include "stream/region.h"
#include "stream/store.h"

/* Return the highest log index in a flush marker received in order on @s. */
static u64 gpe_highest_marker(struct gpe_stream *s)
{
	struct gpe_msg *msg = gpe_msg_at(s, s->next);
	u64 marked_index = s->marked_index;

	for (; msg && gpe_msg_last_seq(msg) <= s->cum;
	     msg = gpe_msg_next(s, msg)) {
		if (msg->type == GPE_IT_MARK)
			marked_index =
				max(marked_index, get_unaligned_be64(msg->inl));
	}
	return marked_index;
}

/* Add the entries of the stream of @rank to the @n in @cut; return the new count. */
static u32 gpe_report_stream(struct gpe_region *rgn, u32 rank, u64 floor,
			     struct gpe_cut *cut, u32 n, u32 max)
{
	struct gpe_cut entry = { .region = gpe_region_id(rgn),
				 .rank = rank,
				 .holder = rgn->self };
	struct gpe_stream *s = gpe_stream(rgn, rank);
	struct gpe_msg *msg = s->n_early ? gpe_msg_first(s) : NULL;

	for (; msg; msg = gpe_msg_next(s, msg)) {
		if (msg->early && n < max) {
			cut[n] = entry;
			cut[n].early = true;
			cut[n].first = msg->first_seq;
			cut[n].seq = gpe_msg_last_seq(msg);
		}
		n += msg->early;
	}
	/*
	 * Markers are reported even if no local view waits for them, because
	 * this node may be behind in the directory log.
	 */
	entry.marked_index = gpe_highest_marker(s);
	entry.seq = s->cum;
	if (s->cum <= s->stable && entry.marked_index <= floor)
		return n;
	if (n < max)
		cut[n] = entry;
	return n + 1;
}

u32 gpe_cut_report(struct gpe_ctx *ctx, struct gpe_cut *cut, u32 max)
{
	struct gpe_region *rgn;
	u32 rank, n = 0;

	list_for_each_entry(rgn, &ctx->regions.list, all)
		gpe_set_for_each(rank, rgn->mask)
			n = gpe_report_stream(rgn, rank, ctx->regions.floor,
					      cut, n, max);
	return n;
}

static void gpe_early_free(struct gpe_ctx *ctx)
{
	gpe_free(ctx->early);
	ctx->early = NULL;
	ctx->n_early = 0;
}

/*
 * Store the cut's entries for messages delivered ahead of a gap (early
 * messages), as far as this node is in their regions. They stay sorted, for the
 * binary search in gpe_cut_find_early().
 */
static int gpe_early_set(struct gpe_ctx *ctx, const struct gpe_cut *cut, u32 n)
{
	u32 i, n_early = 0;

	gpe_early_free(ctx);
	for (i = 0; i < n; i++)
		n_early += cut[i].early;
	if (!n_early)
		return 0;
	ctx->early = gpe_alloc(n_early * sizeof(*cut));
	if (!ctx->early)
		return -ENOMEM;
	for (i = 0; i < n; i++)
		if (cut[i].early &&
		    gpe_set_has(cut[i].region.mask, ctx->ep.self))
			ctx->early[ctx->n_early++] = cut[i];
	return 0;
}

static int gpe_early_cmp(const void *a, const void *b)
{
	const struct gpe_cut *key = a, *entry = b;
	int c = gpe_region_id_cmp(key->region, entry->region) ?:
			key->rank - entry->rank;

	return c ?: key->seq < entry->first ? -1 : key->seq > entry->seq;
}

const struct gpe_cut *gpe_cut_find_early(const struct gpe_ctx *ctx,
					 const struct gpe_region *rgn, u32 rank,
					 u64 seq)
{
	struct gpe_cut key = { .region = gpe_region_id(rgn),
			       .rank = rank,
			       .seq = seq };

	if (rgn->dir)
		return NULL;
	return bsearch(&key, ctx->early, ctx->n_early, sizeof(key),
		       gpe_early_cmp);
}

/* Return true if all fragments of the message that @entry names are here. */
static bool gpe_early_received(struct gpe_stream *s,
			       const struct gpe_cut *entry)
{
	struct gpe_msg *msg;

	if (s->cum >= entry->seq)
		return true;
	msg = gpe_msg_at(s, entry->seq);
	return msg && msg->n_received == msg->n_frags;
}

static void gpe_round_begin(struct gpe_region *rgn)
{
	rgn->fetch.done = GPE_SET_NONE;
	rgn->fetch.n_early = 0;
	rgn->fetch.wait_ns = 0;
}

/*
 * End all streams of @rgn at their stable mark (the last item that all nodes
 * have), the default for streams without an entry in the cut. No surviving node
 * has reported such a stream, so each node has exactly the items up to the
 * mark, which has not moved since the first Paxos promise. Items beyond the
 * mark were fetched for another proposal.
 */
static void gpe_cut_at_stable(struct gpe_region *rgn)
{
	u32 i;

	gpe_round_begin(rgn);
	for (i = 0; i < rgn->n; i++)
		rgn->stream[i]->cut = rgn->stream[i]->stable;
}

int gpe_cut_set(struct gpe_ctx *ctx, const struct gpe_cut *cut, u32 n)
{
	struct gpe_region *rgn;
	u32 i;

	if (gpe_early_set(ctx, cut, n))
		return -ENOMEM;
	list_for_each_entry(rgn, &ctx->regions.list, all)
		gpe_cut_at_stable(rgn);
	for (i = 0; i < n; i++) {
		struct gpe_stream *s;
		bool complete;

		if (!gpe_set_has(cut[i].region.mask, ctx->ep.self) ||
		    !gpe_set_has(cut[i].region.mask, cut[i].rank) ||
		    gpe_region_freed(ctx, cut[i].region))
			continue;
		rgn = gpe_region_lookup(ctx, cut[i].region, true);
		s = rgn ? gpe_stream_get(rgn, cut[i].rank) : NULL;
		if (!s)
			return -ENOMEM;
		/* The region is new if nothing was received in it. */
		if (rgn->own->cut == U64_MAX)
			gpe_cut_at_stable(rgn);
		if (cut[i].early) {
			complete = gpe_early_received(s, &cut[i]);
		} else {
			s->cut = cut[i].seq;
			s->holder = cut[i].holder;
			complete = s->cum >= s->cut;
		}
		if (!complete) {
			rgn->fetch.next_at = ctx->now;
			gpe_region_schedule(ctx, rgn);
		}
	}
	return 0;
}

void gpe_cut_clear(struct gpe_ctx *ctx)
{
	struct gpe_region *rgn;
	u32 i;

	gpe_early_free(ctx);
	list_for_each_entry(rgn, &ctx->regions.list, all) {
		rgn->fetch.next_at = U64_MAX;
		for (i = 0; i < rgn->n; i++)
			rgn->stream[i]->cut = U64_MAX;
	}
}

bool gpe_cut_complete(struct gpe_ctx *ctx)
{
	struct gpe_region *rgn;
	u32 i;

	list_for_each_entry(rgn, &ctx->regions.list, all)
		for (i = 0; i < rgn->n; i++)
			if (rgn->stream[i]->cut != U64_MAX &&
			    rgn->stream[i]->cum < rgn->stream[i]->cut)
				return false;
	for (i = 0; i < ctx->n_early; i++) {
		const struct gpe_cut *entry = &ctx->early[i];

		rgn = gpe_region_lookup(ctx, entry->region, false);
		if (!rgn ||
		    !gpe_early_received(gpe_stream(rgn, entry->rank), entry))
			return false;
	}
	return true;
}

/* Request the gaps in a range from @holder; false if the output is full. */
static bool gpe_fetch_range(struct gpe_ctx *ctx, struct gpe_region *rgn,
			    u32 rank, u32 holder, u64 from, u64 to)
{
	struct gpe_range r[8];
	u32 i, n;

	/* The next round waits until @holder has had time to reply. */
	rgn->fetch.wait_ns =
		max(rgn->fetch.wait_ns, ctx->ep.nodes[holder].wait_ns);
	n = gpe_stream_gaps(gpe_stream(rgn, rank), from, to, r, ARRAY_SIZE(r));
	for (i = 0; i < n; i++) {
		u8 *p = gpe_rank_begin(ctx, holder, GPE_PK_REPAIR);

		if (!p)
			return false;
		gpe_control_end(ctx, p,
				gpe_wire_body(p, rgn->mask, r[i].from, r[i].to,
					      rank, rgn->tag, false, 0));
	}
	return true;
}

static bool gpe_fetch_early(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	for (; rgn->fetch.n_early < ctx->n_early && !rgn->dir;
	     rgn->fetch.n_early++) {
		const struct gpe_cut *entry = &ctx->early[rgn->fetch.n_early];

		if (!gpe_region_is(rgn, entry->region) ||
		    entry->holder >= ctx->ep.n ||
		    gpe_early_received(gpe_stream(rgn, entry->rank), entry))
			continue;
		if (!gpe_fetch_range(ctx, rgn, entry->rank, entry->holder,
				     entry->first, entry->seq))
			return false;
	}
	return true;
}

static bool gpe_fetch_streams(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	u32 rank;

	gpe_set_for_each(rank, gpe_set_minus(rgn->mask, rgn->fetch.done)) {
		struct gpe_stream *s = gpe_stream(rgn, rank);

		if (s->cut != U64_MAX && s->cum < s->cut &&
		    s->holder < ctx->ep.n &&
		    !gpe_fetch_range(ctx, rgn, rank, s->holder, s->cum + 1,
				     s->cut))
			return false;
		gpe_set_add(&rgn->fetch.done, rank);
	}
	return true;
}

bool gpe_cut_fetch(struct gpe_ctx *ctx, struct gpe_region *rgn)
{
	if (ctx->now < rgn->fetch.next_at)
		return true;
	if (!gpe_fetch_streams(ctx, rgn) || !gpe_fetch_early(ctx, rgn))
		return false;
	rgn->fetch.next_at =
		rgn->fetch.wait_ns ? ctx->now + rgn->fetch.wait_ns : U64_MAX;
	gpe_round_begin(rgn);
	gpe_region_rearm(ctx, rgn);
	return true;
}
