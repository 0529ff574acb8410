// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Reassembly and retransmission buffer of a stream: a list of messages sorted
 * by sequence number.
 *
 * Items mostly arrive, are dispatched and become stable in order, so a lookup
 * nearly always hits the tail or a neighbour of the previous lookup.
 *
 * A message stays here until it is dispatched, that is, passed to its group, and
 * the commit point has passed it. Until then any node may have to supply it, if
 * its sender fails.
 */
#include "stream/store.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "stream/region.h"

/* Return the best starting point for a search for @seq: head, tail or hint. */
static struct gpe_msg *gpe_msg_near(struct gpe_stream *s, u64 seq)
{
	struct gpe_msg *first, *last, *hint = s->hint;

	last = list_last_entry(&s->msgs, struct gpe_msg, seq);
	if (last->first_seq <= seq)
		return last;

	/* Each datagram behind a gap looks for an item before all stored ones. */
	first = list_first_entry(&s->msgs, struct gpe_msg, seq);
	if (seq < first->first_seq)
		return first;

	if (!hint)
		return last;
	if (seq >= hint->first_seq)
		return hint;

	/* It is before the hint: start at whichever end is closer. */
	if (seq - first->first_seq < hint->first_seq - seq)
		return first;
	return hint;
}

struct gpe_msg *gpe_msg_floor(struct gpe_stream *s, u64 seq)
{
	struct gpe_msg *msg, *next;

	if (list_empty(&s->msgs))
		return NULL;

	/* From the starting point, go either backwards or forwards. */
	msg = gpe_msg_near(s, seq);
	while (msg->first_seq > seq) {
		if (msg->seq.prev == &s->msgs)
			return NULL;
		msg = list_prev_entry(msg, seq);
	}

	next = gpe_msg_next(s, msg);
	while (next && next->first_seq <= seq) {
		msg = next;
		next = gpe_msg_next(s, msg);
	}

	s->hint = msg;
	return msg;
}

void gpe_msg_unlink(struct gpe_ctx *ctx, struct gpe_stream *s,
		    struct gpe_msg *msg)
{
	if (s->hint == msg)
		s->hint = gpe_msg_next(s, msg);
	list_del_init(&msg->seq);

	/*
	 * A message that only waits for programs to read it is no part of the
	 * backlog, the data that the engine itself queues.
	 */
	if (msg->refs > 1 && list_empty(&msg->q) && list_empty(&msg->tq))
		gpe_msg_uncharge(ctx, msg);

	/*
	 * The sender gets its buffer space back, unless the message is
	 * tentative: it was sent in a view that is not installed yet, and a
	 * failure could still make all nodes discard it. The multicast of a
	 * client is only a copy of the one that its origin keeps.
	 */
	if (msg->buf && msg->rank == ctx->ep.self && !msg->tentative &&
	    !gpe_msg_is_client_multicast(msg))
		gpe_buf_sent(msg->buf);

	gpe_msg_put(ctx, msg);
}

/* Take the stable message @msg of this node's stream out of its send window. */
static void gpe_window_release(struct gpe_region *rgn,
			       const struct gpe_msg *msg)
{
	if (gpe_item_is_ctl(msg->type)) {
		GPE_ASSERT(rgn->inflight_ctl);
		rgn->inflight_ctl--;
	} else if (msg->type == GPE_IT_CHUNK) {
		GPE_ASSERT(rgn->inflight_chunk >= msg->n_frags);
		GPE_ASSERT(rgn->inflight_bytes >= msg->len);
		rgn->inflight_chunk -= msg->n_frags;
		rgn->inflight_bytes -= msg->len;
	} else {
		GPE_ASSERT(rgn->inflight_data >= msg->n_frags);
		GPE_ASSERT(rgn->inflight_bytes >= msg->len);
		rgn->inflight_data -= msg->n_frags;
		rgn->inflight_bytes -= msg->len;
	}
}

void gpe_stream_trim_stable(struct gpe_ctx *ctx, struct gpe_region *rgn,
			    struct gpe_stream *s)
{
	u64 committed = gpe_commit_point(rgn, s);
	bool own = s == rgn->own;
	u64 index = s->stable_index;

	GPE_ASSERT(committed <= s->stable);
	GPE_ASSERT(s->stable <= s->cum);

	while (!list_empty(&s->msgs)) {
		struct gpe_msg *msg = gpe_msg_first(s);

		if (gpe_msg_last_seq(msg) > committed || !msg->dispatched)
			break;

		if (msg->type == GPE_IT_MARK)
			index = max(index, get_unaligned_be64(msg->inl));
		if (own)
			gpe_window_release(rgn, msg);
		gpe_msg_unlink(ctx, s, msg);
	}

	/*
	 * A flush marker, the item that ends a group's view, has become stable.
	 * The next view waits for that.
	 */
	if (index != s->stable_index) {
		s->stable_index = index;
		gpe_region_set_pending(ctx, rgn, GPE_PENDING_STABLE);
	}
}

u64 gpe_stream_applied(const struct gpe_region *rgn, struct gpe_stream *s)
{
	GPE_ASSERT(s->next <= s->cum + 1);

	/* Holds and donors wait only until a log entry cannot be lost. */
	if (rgn->dir)
		return s->cum;

	if (s->rank == rgn->sequencer && !list_empty(&rgn->recs)) {
		const struct gpe_msg *blocked =
			list_first_entry(&rgn->recs, struct gpe_msg, tq);

		return blocked->first_seq - 1;
	}

	if (s->next <= s->cum && gpe_stream_next(s, NULL))
		return s->next - 1;
	return s->cum;
}

bool gpe_msg_matches(const struct gpe_msg *msg, const struct gpe_item *it)
{
	if (msg->type != it->type || msg->n_frags != it->n_frags ||
	    msg->len != it->total)
		return false;

	/* Not every fragment names the group and the sender. */
	if (it->n_frags > 1)
		return msg->frag_len == it->frag_len && msg->shift == it->shift;
	return msg->level == it->level && msg->grp_id == it->grp_id &&
	       msg->sender.port == it->port;
}

void gpe_stream_advance(struct gpe_stream *s)
{
	struct gpe_msg *msg = gpe_msg_at(s, s->cum + 1);

	while (msg && msg->n_received) {
		u64 last = gpe_msg_last_seq(msg);

		/* Pass a complete message at once, and others up to their gap. */
		if (msg->n_received == msg->n_frags)
			s->cum = last;
		while (s->cum < last &&
		       gpe_msg_has(msg, s->cum + 1 - msg->first_seq))
			s->cum++;
		if (s->cum < last)
			break;

		msg = gpe_msg_next(s, msg);
		if (msg && msg->first_seq != s->cum + 1)
			break;
	}

	GPE_ASSERT(s->cum <= s->top);
}

u32 gpe_stream_gaps(struct gpe_stream *s, u64 seq, u64 to, struct gpe_range *r,
		    u32 max)
{
	u32 n = 0;

	GPE_ASSERT(seq > s->cum);

	while (seq <= to && n < max) {
		struct gpe_msg *msg = gpe_msg_floor(s, seq);
		u64 end = seq;

		if (!msg || gpe_msg_last_seq(msg) < seq) {
			/* The gap extends to the next stored message. */
			msg = msg ? gpe_msg_next(s, msg) : gpe_msg_first(s);
			end = msg ? min(to, msg->first_seq - 1) : to;
		} else if (gpe_msg_has(msg, seq - msg->first_seq)) {
			seq++;
			continue;
		}

		/* Items @seq to @end are missing. Begin a range, or extend one. */
		if (!n || r[n - 1].to + 1 != seq)
			r[n++].from = seq;
		r[n - 1].to = end;
		seq = end + 1;
	}
	return n;
}
