// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The streams of a closing epoch: reports what this node holds, keeps the cut,
 * and fetches missing items from their holders. kmod/docs/protocol.rst has the
 * rules (Cut, What is held).
 */
#include "stream/cut.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "wire/value.h"
#include "stream/region.h"
#include "stream/store.h"

/* The highest change of a marker that is here, dispatched or not. */
static u64 gpe_held_mark(struct gpe_stream *s)
{
	struct gpe_msg *msg = gpe_msg_at(s, s->next);
	u64 marked_change = s->marked_change;

	for (; msg && gpe_msg_last_seq(msg) <= s->cum;
	     msg = gpe_msg_next(s, msg)) {
		if (msg->type == GPE_IT_MARK)
			marked_change = max(marked_change,
					    get_unaligned_be64(msg->inl));
	}
	return marked_change;
}

/*
 * Does a promise need an entry for this stream? If there is none, that means:
 * all that the node has is known to be stable, and no marker has arrived in
 * this epoch. Whether the node waits for markers does not matter, since a node
 * that is behind in the log does not know yet that it will.
 */
static bool gpe_to_report(struct gpe_stream *s)
{
	return s->cum > s->stable || gpe_held_mark(s);
}

static struct gpe_cut gpe_report_entry(const struct gpe_run *run,
				       const struct gpe_region *rgn, u32 rank)
{
	struct gpe_cut cut = { .region = rgn->mask,
			       .dir = rgn->dir,
			       .rank = rank,
			       .holder = run->ep.self };

	return cut;
}

/* Adds entries for messages of order none that were taken before their turn. */
static u32 gpe_report_early(struct gpe_run *run, struct gpe_region *rgn,
			    u32 rank, struct gpe_cut *cut, u32 n, u32 max)
{
	struct gpe_stream *s = gpe_stream(rgn, rank);
	struct gpe_msg *msg;

	if (!s->n_early)
		return n;
	for (msg = gpe_msg_first(s); msg; msg = gpe_msg_next(s, msg)) {
		if (!msg->early)
			continue;
		if (n < max) {
			cut[n] = gpe_report_entry(run, rgn, rank);
			cut[n].early = true;
			cut[n].first = msg->first_seq;
			cut[n].seq = gpe_msg_last_seq(msg);
		}
		n++;
	}
	return n;
}

u32 gpe_region_report(struct gpe_run *run, struct gpe_cut *cut, u32 max)
{
	struct gpe_region *rgn;
	u32 rank, n = 0;

	list_for_each_entry(rgn, &run->regions, all) {
		gpe_set_for_each(rank, rgn->mask) {
			struct gpe_stream *s = gpe_stream(rgn, rank);

			n = gpe_report_early(run, rgn, rank, cut, n, max);
			if (!gpe_to_report(s))
				continue;
			if (n < max) {
				cut[n] = gpe_report_entry(run, rgn, rank);
				cut[n].seq = s->cum;
				cut[n].marked_change = gpe_held_mark(s);
			}
			n++;
		}
	}
	return n;
}

static void gpe_early_free(struct gpe_run *run)
{
	gpe_free(run->early);
	run->early = NULL;
	run->n_early = 0;
}

/*
 * Keeps the entries for single messages in regions that this node is in. They
 * stay in their order, which gpe_early_find() searches by.
 */
static int gpe_early_set(struct gpe_run *run, const struct gpe_cut *cut, u32 n)
{
	u32 i, ones = 0;

	gpe_early_free(run);
	for (i = 0; i < n; i++)
		ones += cut[i].early;
	if (!ones)
		return 0;
	run->early = gpe_alloc(ones * sizeof(*cut));
	if (!run->early)
		return -ENOMEM;
	for (i = 0; i < n; i++)
		if (cut[i].early && gpe_set_has(cut[i].region, run->ep.self))
			run->early[run->n_early++] = cut[i];
	return 0;
}

static int gpe_early_cmp(const struct gpe_cut *one,
			 const struct gpe_region *rgn, u32 rank, u64 seq)
{
	int c = gpe_set_cmp(one->region, rgn->mask);

	if (c)
		return c;
	if (one->rank != rank)
		return one->rank < rank ? -1 : 1;
	if (one->seq < seq)
		return -1;
	return one->first > seq;
}

const struct gpe_cut *gpe_early_find(const struct gpe_run *run,
				     const struct gpe_region *rgn, u32 rank,
				     u64 seq)
{
	u32 lo = 0, hi = run->n_early;

	while (lo < hi && !rgn->dir) {
		u32 mid = (lo + hi) / 2;
		int c = gpe_early_cmp(&run->early[mid], rgn, rank, seq);

		if (!c)
			return &run->early[mid];
		if (c < 0)
			lo = mid + 1;
		else
			hi = mid;
	}
	return NULL;
}

/* Is this single message here? By now it may be part of what has no gap. */
static bool gpe_early_here(struct gpe_stream *s, const struct gpe_cut *one)
{
	struct gpe_msg *msg;

	if (s->cum >= one->seq)
		return true;
	msg = gpe_msg_at(s, one->seq);
	return msg && msg->got == msg->n_frags;
}

static bool gpe_early_complete(struct gpe_run *run)
{
	struct gpe_region *rgn;
	u32 i;

	for (i = 0; i < run->n_early; i++) {
		const struct gpe_cut *one = &run->early[i];

		rgn = gpe_region_find(run, one->region, false);
		if (!rgn || !gpe_early_here(gpe_stream(rgn, one->rank), one))
			return false;
	}
	return true;
}

/* The next round of requests begins with the first stream. */
static void gpe_round_begin(struct gpe_region *rgn)
{
	rgn->wanted = GPE_SET_NONE;
	rgn->n_wanted = 0;
	rgn->want_ns = 0;
}

/*
 * Streams without an entry in the cut end at their stable mark. No old node of
 * the proposal has reported such a stream, so each has it up to that mark and
 * not further, and the mark has not moved since the first promise. Items beyond
 * it were fetched for another proposal.
 */
static void gpe_region_cut_rest(struct gpe_region *rgn)
{
	u32 i;

	gpe_round_begin(rgn);
	for (i = 0; i < rgn->n; i++)
		rgn->stream[i].cut = rgn->stream[i].stable;
}

int gpe_region_set_cut(struct gpe_run *run, const struct gpe_cut *cut, u32 n)
{
	struct gpe_region *rgn;
	u32 i;

	if (gpe_early_set(run, cut, n))
		return -ENOMEM;
	list_for_each_entry(rgn, &run->regions, all)
		gpe_region_cut_rest(rgn);
	for (i = 0; i < n; i++) {
		struct gpe_stream *s;
		bool here;

		if (!gpe_set_has(cut[i].region, run->ep.self) ||
		    !gpe_set_has(cut[i].region, cut[i].rank))
			continue;
		rgn = gpe_region_find(run, cut[i].region, cut[i].dir);
		if (!rgn) {
			/*
			 * This node has nothing of the region. Make it, with
			 * all streams cut at 0 until their entries come.
			 */
			rgn = gpe_region_get(run, cut[i].region, cut[i].dir);
			if (!rgn)
				return -ENOMEM;
			gpe_region_cut_rest(rgn);
		}
		s = gpe_stream(rgn, cut[i].rank);
		if (cut[i].early) {
			here = gpe_early_here(s, &cut[i]);
		} else {
			s->cut = cut[i].seq;
			s->holder = cut[i].holder;
			here = s->cum >= s->cut;
		}
		if (!here) {
			rgn->repair_at = run->now;
			gpe_region_work(run, rgn);
		}
	}
	return 0;
}

void gpe_region_drop_cut(struct gpe_run *run)
{
	struct gpe_region *rgn;
	u32 i;

	gpe_early_free(run);
	list_for_each_entry(rgn, &run->regions, all) {
		rgn->repair_at = U64_MAX;
		for (i = 0; i < rgn->n; i++)
			rgn->stream[i].cut = U64_MAX;
	}
}

bool gpe_region_complete(struct gpe_run *run)
{
	struct gpe_region *rgn;
	u32 i;

	list_for_each_entry(rgn, &run->regions, all)
		for (i = 0; i < rgn->n; i++)
			if (rgn->stream[i].cut != U64_MAX &&
			    rgn->stream[i].cum < rgn->stream[i].cut)
				return false;
	return gpe_early_complete(run);
}

/* Asks @holder for missing items of a range; false if the output is full. */
static bool gpe_fetch_range(struct gpe_run *run, struct gpe_region *rgn,
			    u32 rank, u32 holder, u64 from, u64 to)
{
	u64 paths = gpe_paths_of_ranks(run, gpe_set_of(holder));
	struct gpe_range r[8];
	u32 i, n;

	n = gpe_missing(gpe_stream(rgn, rank), from, to, r, ARRAY_SIZE(r));
	for (i = 0; i < n; i++) {
		u8 *p = gpe_send_begin(run, paths, GPE_HDR_MAX);
		u32 body, len;

		if (!p)
			return false;
		body = gpe_wire_open(run, p, GPE_PK_REPAIR,
				     run->ep.seat[holder].inc);
		len = body + gpe_wire_body(p + body, rgn->mask, r[i].from,
					   r[i].to, rank, rgn->dir, false, 0);
		gpe_wire_close(p, len);
		gpe_send_end(run, paths ? len : 0);
	}
	return true;
}

/* The next round waits until the slowest holder may have answered. */
static void gpe_want_wait(const struct gpe_run *run, struct gpe_region *rgn,
			  u32 holder)
{
	rgn->want_ns = max(rgn->want_ns, run->ep.seat[holder].wait_ns);
}

static bool gpe_fetch_early(struct gpe_run *run, struct gpe_region *rgn)
{
	for (; rgn->n_wanted < run->n_early && !rgn->dir; rgn->n_wanted++) {
		const struct gpe_cut *one = &run->early[rgn->n_wanted];

		if (!gpe_set_same(one->region, rgn->mask) ||
		    one->holder >= run->ep.n ||
		    gpe_early_here(gpe_stream(rgn, one->rank), one))
			continue;
		gpe_want_wait(run, rgn, one->holder);
		if (!gpe_fetch_range(run, rgn, one->rank, one->holder,
				     one->first, one->seq))
			return false;
	}
	return true;
}

static bool gpe_fetch_streams(struct gpe_run *run, struct gpe_region *rgn)
{
	u32 rank;

	gpe_set_for_each(rank, gpe_set_minus(rgn->mask, rgn->wanted)) {
		struct gpe_stream *s = gpe_stream(rgn, rank);

		if (s->cut != U64_MAX && s->cum < s->cut &&
		    s->holder < run->ep.n) {
			gpe_want_wait(run, rgn, s->holder);
			if (!gpe_fetch_range(run, rgn, rank, s->holder,
					     s->cum + 1, s->cut))
				return false;
		}
		gpe_set_add(&rgn->wanted, rank);
	}
	return true;
}

bool gpe_fetch_missing(struct gpe_run *run, struct gpe_region *rgn)
{
	if (run->now < rgn->repair_at)
		return true;
	if (!gpe_fetch_streams(run, rgn) || !gpe_fetch_early(run, rgn))
		return false;
	rgn->repair_at = rgn->want_ns ? run->now + rgn->want_ns : U64_MAX;
	gpe_round_begin(rgn);
	gpe_region_rearm(run, rgn);
	return true;
}
