/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Reassembly and retransmission buffer of a stream. */
#ifndef GPE_STREAM_STORE_H
#define GPE_STREAM_STORE_H

#include "base/msg.h"
#include "stream/region.h"

struct gpe_item;
struct gpe_range;

static inline struct gpe_msg *gpe_msg_first(const struct gpe_stream *s)
{
	if (list_empty(&s->msgs))
		return NULL;
	return list_first_entry(&s->msgs, struct gpe_msg, seq);
}

static inline struct gpe_msg *gpe_msg_last(const struct gpe_stream *s)
{
	if (list_empty(&s->msgs))
		return NULL;
	return list_last_entry(&s->msgs, struct gpe_msg, seq);
}

static inline struct gpe_msg *gpe_msg_next(const struct gpe_stream *s,
					   const struct gpe_msg *msg)
{
	if (msg->seq.next == &s->msgs)
		return NULL;
	return list_entry(msg->seq.next, struct gpe_msg, seq);
}

/* Return the last message that starts at or before @seq, or NULL. */
struct gpe_msg *gpe_msg_floor(struct gpe_stream *s, u64 seq);

/* Return the message that contains item @seq, or NULL. */
static inline struct gpe_msg *gpe_msg_at(struct gpe_stream *s, u64 seq)
{
	struct gpe_msg *msg = gpe_msg_last(s);

	if (msg && msg->first_seq > seq)
		msg = gpe_msg_floor(s, seq);
	return msg && gpe_msg_last_seq(msg) >= seq ? msg : NULL;
}

/* Like gpe_msg_at(), for iteration: @msg contains the previous item, or is NULL. */
static inline struct gpe_msg *gpe_msg_follow(struct gpe_stream *s,
					     struct gpe_msg *msg, u64 seq)
{
	if (!msg)
		return gpe_msg_at(s, seq);
	if (gpe_msg_last_seq(msg) >= seq)
		return msg;
	msg = gpe_msg_next(s, msg);
	return msg && msg->first_seq == seq ? msg : NULL;
}

/* Insert @msg after @before, or at the head if @before is NULL. */
static inline void gpe_msg_insert(struct gpe_stream *s, struct gpe_msg *before,
				  struct gpe_msg *msg)
{
	if (before)
		GPE_ASSERT(gpe_msg_last_seq(before) < msg->first_seq);

	list_add(&msg->seq, before ? &before->seq : &s->msgs);
	GPE_ASSERT(msg == gpe_msg_last(s) ||
		   gpe_msg_last_seq(msg) < gpe_msg_next(s, msg)->first_seq);

	/* The next lookup will be for this message or its predecessor. */
	if (!s->hint)
		s->hint = msg;
}

void gpe_msg_unlink(struct gpe_ctx *ctx, struct gpe_stream *s,
		    struct gpe_msg *msg);
/*
 * Mark @done as dispatched, and return the next complete in-order message, or
 * NULL. @done is the result of the previous call, or NULL to start.
 */
static inline struct gpe_msg *gpe_stream_next(struct gpe_stream *s,
					      struct gpe_msg *done)
{
	u64 end = min(s->cum, s->cut);
	struct gpe_msg *msg;

	if (done) {
		GPE_ASSERT(done->first_seq == s->next);
		done->dispatched = true;
		s->next = gpe_msg_last_seq(done) + 1;
		msg = gpe_msg_next(s, done);
	} else {
		msg = gpe_msg_at(s, s->next);
	}

	if (!msg || gpe_msg_last_seq(msg) > end)
		return NULL;

	GPE_ASSERT(msg->first_seq == s->next);
	GPE_ASSERT(msg->n_received == msg->n_frags);
	GPE_ASSERT(!msg->dispatched);
	return msg;
}

void gpe_stream_trim_stable(struct gpe_ctx *ctx, struct gpe_region *rgn,
			    struct gpe_stream *s);

/*
 * Release the messages that all nodes have applied. The sender keeps them as long as
 * the receivers do, so that its send window bounds their memory too.
 */
static inline void gpe_stream_trim(struct gpe_ctx *ctx, struct gpe_region *rgn,
				   struct gpe_stream *s)
{
	const struct gpe_msg *first = gpe_msg_first(s);

	if (first && gpe_msg_last_seq(first) <= gpe_commit_point(rgn, s))
		gpe_stream_trim_stable(ctx, rgn, s);
}

/**
 * gpe_stream_applied() - find how far this node has applied a stream
 * @rgn: the region
 * @s: the stream of another node
 *
 * An item is applied once it is dispatched, and an order record once the messages that
 * it lists are dispatched too. The fragments of an incomplete message count as applied.
 *
 * Return: the item before the first that is not applied; at most @s->cum.
 */
u64 gpe_stream_applied(const struct gpe_region *rgn, struct gpe_stream *s);
/* Return true if fragment @it is consistent with the earlier fragments of @msg. */
bool gpe_msg_matches(const struct gpe_msg *msg, const struct gpe_item *it);
/*
 * Advance gpe_stream.cum over the contiguous items received. Fragments count
 * individually: a message may exceed the congestion window, so its first
 * fragments must be acknowledged before the last ones can be sent.
 */
void gpe_stream_advance(struct gpe_stream *s);
/* Fill @r with up to @max gaps between @seq and @to; return their number. */
u32 gpe_stream_gaps(struct gpe_stream *s, u64 seq, u64 to, struct gpe_range *r,
		    u32 max);

#endif /* GPE_STREAM_STORE_H */
