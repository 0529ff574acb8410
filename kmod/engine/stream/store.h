/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The messages that a stream holds. Part of stream/, which uses only base/ and
 * wire/.
 */
#ifndef GPE_STREAM_STORE_H
#define GPE_STREAM_STORE_H

#include "gpe.h"
#include "base/msg.h"
#include "stream/region.h"

struct gpe_item;
struct gpe_range;
struct gpe_ctx;

static inline struct gpe_msg *gpe_msg_first(const struct gpe_stream *s)
{
	return list_empty(&s->msgs) ?
		       NULL :
		       list_first_entry(&s->msgs, struct gpe_msg, seq);
}

static inline struct gpe_msg *gpe_msg_last(const struct gpe_stream *s)
{
	return list_empty(&s->msgs) ?
		       NULL :
		       list_last_entry(&s->msgs, struct gpe_msg, seq);
}

static inline struct gpe_msg *gpe_msg_next(const struct gpe_stream *s,
					   const struct gpe_msg *msg)
{
	return msg->seq.next == &s->msgs ?
		       NULL :
		       list_entry(msg->seq.next, struct gpe_msg, seq);
}

/* Is nothing here from item @seq on? So it is if items arrive in order. */
static inline bool gpe_msg_beyond(const struct gpe_stream *s, u64 seq)
{
	const struct gpe_msg *last = gpe_msg_last(s);

	return !last || gpe_msg_last_seq(last) < seq;
}

/*
 * The message that item @seq belongs to, or else the last one before it; or
 * NULL.
 */
struct gpe_msg *gpe_msg_floor(struct gpe_stream *s, u64 seq);
/* The message that item @seq belongs to, or NULL. */
static inline struct gpe_msg *gpe_msg_at(struct gpe_stream *s, u64 seq)
{
	struct gpe_msg *msg = gpe_msg_beyond(s, seq) ? NULL :
						       gpe_msg_floor(s, seq);

	return msg && gpe_msg_last_seq(msg) >= seq ? msg : NULL;
}

/*
 * The message that item @seq belongs to, or NULL. @msg is the one that the item
 * before belongs to, or NULL if that is not known.
 */
struct gpe_msg *gpe_msg_follow(struct gpe_stream *s, struct gpe_msg *msg,
			       u64 seq);
/* Enters @msg behind @before, the last one in front of it, or NULL. */
static inline void gpe_msg_insert(struct gpe_stream *s, struct gpe_msg *before,
				  struct gpe_msg *msg)
{
	list_add(&msg->seq, before ? &before->seq : &s->msgs);
	/* This message, or the one before it, will be looked up next. */
	if (!s->hint)
		s->hint = msg;
}

void gpe_msg_unlink(struct gpe_ctx *ctx, struct gpe_stream *s,
		    struct gpe_msg *msg);
/*
 * The next message in sequence that is complete and was not taken yet, or NULL.
 * @taken: the one that this function has returned before, which is taken now;
 * NULL at the beginning.
 */
struct gpe_msg *gpe_stream_next(struct gpe_stream *s, struct gpe_msg *taken);
/* The part of gpe_stream_trim() that is not inline. */
void gpe_stream_trim_stable(struct gpe_ctx *ctx, struct gpe_region *rgn,
			    struct gpe_stream *s);

/* Drops messages that are both stable and dispatched. */
static inline void gpe_stream_trim(struct gpe_ctx *ctx, struct gpe_region *rgn,
				   struct gpe_stream *s)
{
	const struct gpe_msg *first = gpe_msg_first(s);

	if (first && gpe_msg_last_seq(first) <= s->stable)
		gpe_stream_trim_stable(ctx, rgn, s);
}

/* Does @it agree with what other fragments have said about this message? */
bool gpe_msg_matches(const struct gpe_msg *msg, const struct gpe_item *it);
/*
 * Moves gpe_stream.cum over the items that have arrived. Fragments count one by
 * one: a message may be larger than the congestion window, so its first
 * fragments have to be acknowledged before the last ones are sent.
 */
void gpe_stream_advance(struct gpe_stream *s);
/*
 * The items from @seq to @to that are missing, in at most @max ranges; how
 * many.
 */
u32 gpe_stream_gaps(struct gpe_stream *s, u64 seq, u64 to, struct gpe_range *r,
		    u32 max);

#endif /* GPE_STREAM_STORE_H */
