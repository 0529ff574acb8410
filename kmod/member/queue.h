/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Which records of its group's log are in a socket's queue, and how it lets go of them.
 * For queue.c and defer.c; everything here is called under gn->lock.
 */
#ifndef GSK_MEMBER_QUEUE_H
#define GSK_MEMBER_QUEUE_H

#include "member/consumed.h"
#include "member/dgram.h"
#include "member/filter.h"

struct gpe_rec *gsk_queue_next(const struct gsk_sock *gsk);
void gsk_queue_tag(struct gsk_group *grp, struct gpe_rec *rec, u64 pos, u64 now);
void gsk_queue_tagged(struct gsk_net *gn, struct gsk_group *grp,
		      struct gpe_rec *rec);
void gsk_queue_thin(struct gsk_sock *gsk, struct gpe_rec *old);
void gsk_queue_given(struct gsk_sock *gsk, struct gpe_rec *rec);
void gsk_queue_given_one(struct gsk_sock *gsk, struct gpe_rec *rec);
bool gsk_queue_skip(struct gsk_sock *gsk);
bool gsk_queue_out(struct gsk_sock *gsk);
bool gsk_queue_release(struct gsk_sock *gsk);
void gsk_queue_resume(struct gsk_sock *gsk, const struct gpe_rec *rec);
void gsk_queue_attach(struct gsk_sock *gsk, const struct gpe_rec *rec);
bool gsk_resumes_at(const struct gsk_sock *gsk, const struct gpe_rec *rec);
void gsk_queue_resumed(struct gsk_sock *gsk, const struct gpe_rec *rec);
bool gsk_queue_away(const struct gsk_sock *gsk, const struct gpe_rec *rec);
void gsk_queue_detach(struct gsk_sock *gsk, u64 end_pos);
bool gsk_queue_flush(struct gsk_sock *gsk, u32 budget);
void gsk_queue_read_begin(struct gsk_sock *gsk, struct gpe_rec *rec);
bool gsk_queue_read_end(struct gsk_sock *gsk, bool pass);
void gsk_queue_read(struct gsk_sock *gsk);
u32 gsk_queue_spare(const struct gsk_sock *gsk);
void gsk_queue_overrun(struct gsk_sock *gsk);
void gsk_queue_watch(struct gsk_sock *gsk);
void gsk_queue_lose(struct gsk_sock *gsk, const struct gpe_vid *vid);
bool gsk_queue_shed(struct gsk_sock *gsk);
void gsk_queue_caught_up(struct gsk_sock *gsk);
void gsk_queue_due(struct gsk_sock *gsk);
bool gsk_queue_options(struct gsk_sock *gsk);
void gsk_queue_over(struct gsk_sock *gsk);

static inline bool gsk_in_gap(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u64 pos = gsk_tag(rec)->pos;
	u32 i;

	for (i = 0; i < gsk->n_backs; i++)
		if (pos >= gsk->back[i].from && pos < gsk->back[i].to)
			return true;
	return false;
}

/* Was the message sent by this socket? */
static inline bool gsk_own(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	return gsk_tag(rec)->from == gsk->port;
}

/* Is it the present address of this socket? */
static inline bool gsk_addressed(const struct gsk_sock *gsk,
				 const struct gpe_addr *addr)
{
	return addr->port == gsk->port && addr->node == gsk->self.node &&
	       addr->inc == gsk->self.inc;
}

/*
 * Is a record of the log for this socket at all? Clients get no messages to all.
 * Members are not told which clients there are.
 */
static inline bool gsk_meant(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	return gsk->client ? rec->type != GPE_REC_MSG &&
				     rec->type != GPE_REC_COPY :
			     !gsk_rec_quiet(rec);
}

/* Does it read views? A client is in none. */
static inline bool gsk_wants_views(const struct gsk_sock *gsk)
{
	return (gsk->events & BIT(GROUP_EV_VIEW)) && !gsk->client;
}

/* Do the socket's options exclude this record? */
static inline bool gsk_unwanted(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	if (unlikely(gsk->lagging))
		return true;
	switch ((enum gpe_rec_type)rec->type) {
	case GPE_REC_MSG:
		return gsk->stateless || (!gsk->loopback && gsk_own(gsk, rec));
	case GPE_REC_COPY:
		/* A donor may have lost the state since it was chosen. */
		return !gsk_addressed(gsk, &gsk_rec_copy(rec)->taker) &&
		       (gsk->stateless ||
			!gsk_addressed(gsk, &gsk_rec_copy(rec)->donor));
	case GPE_REC_VIEW:
		if (gsk_resumes_at(gsk, rec) &&
		    (gsk->events & BIT(GROUP_EV_RESUMED)))
			return false;
		return !gsk_wants_views(gsk);
	case GPE_REC_NODES:
		return !(gsk->events & BIT(GROUP_EV_NODES));
	case GPE_REC_SUSPENDED:
		return !(gsk->events & BIT(GROUP_EV_SUSPENDED));
	case GPE_REC_RESUMED:
		return !(gsk->events & BIT(GROUP_EV_RESUMED));
	}
	return false;
}

/*
 * Was it sent by this socket, at a time when that did not read its own
 * messages?
 */
static inline bool gsk_misses(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	return gsk_tag(rec)->missed && gsk_own(gsk, rec);
}

/* Is the sender of @rec held back until this socket has read it? */
static inline bool gsk_holds(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	if (rec->type != GPE_REC_MSG || gsk_own(gsk, rec))
		return false;
	return !gsk->gone || (gsk->held && gsk_tag(rec)->pos >=
						   gsk_tag(gsk->held)->pos);
}

/* Has gsk_queue_thin() taken this record out of the socket's queue? */
static inline bool gsk_thinned(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	return gsk_tag(rec)->replaced && gsk_pos(rec) >= gsk->thin_from &&
	       gsk_pos(rec) <= gsk->thin_to;
}

/* Is a record of the log, behind the cursor, in the socket's queue? */
static inline bool gsk_queued(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	return gsk_meant(gsk, rec) && !gsk_in_gap(gsk, rec) &&
	       !gsk_misses(gsk, rec) && !gsk_thinned(gsk, rec) &&
	       !(gsk->n_drops && gsk_filter_dropped(gsk, rec)) &&
	       !(gsk->n_overs && gsk_lossy_dropped(gsk, rec));
}

/* The record behind @rec; NULL where the log ends, or the socket was detached. */
static inline struct gpe_rec *gsk_log_next(const struct gsk_sock *gsk,
					   struct gpe_rec *rec)
{
	gsk->gn->cost += GSK_COST_VISIT;
	if (list_is_last(&rec->link, &gsk->grp->log))
		return NULL;
	rec = list_next_entry(rec, link);
	return gsk->end_pos && gsk_pos(rec) >= gsk->end_pos ? NULL : rec;
}

static inline struct gpe_rec *gsk_one_after(const struct gsk_sock *gsk,
					    struct gpe_rec *rec)
{
	return list_is_last(&rec->link, &gsk->ones) ? NULL :
						      list_next_entry(rec, link);
}

/* One member less holds the sender of @rec back. */
static inline void gsk_rec_let(struct gsk_net *gn, struct gpe_rec *rec)
{
	if (!--gsk_tag(rec)->holders && rec->owed)
		gsk_spend(gn, rec);
}

/* One reader less: the last one takes it out of its list, and frees it. */
static inline void gsk_rec_pass(struct gsk_net *gn, struct gsk_group *grp,
				struct gpe_rec *rec, bool held)
{
	if (held)
		gsk_rec_let(gn, rec);
	if (--gsk_tag(rec)->readers)
		return;
	list_del_init(&rec->link);
	grp->kept -= gsk_tag(rec)->cost;
	gn->cost += gsk_free_cost(rec);
	/* An owed message is in gn->spent: the engine gets it back with its
	 * credit.
	 */
	if (!rec->owed)
		gpe_rec_free(gn->node, rec);
}

/*
 * Moves a mark to @rec, or clears it. A mark is a place in the log, at or behind the
 * cursor. Its record need not be in the socket's queue, so the mark counts as a reader.
 */
static inline void gsk_mark_set(struct gsk_sock *gsk, struct gpe_rec **mark,
				struct gpe_rec *rec)
{
	if (rec)
		gsk_tag(rec)->readers++;
	if (*mark)
		gsk_rec_pass(gsk->gn, gsk->grp, *mark, false);
	*mark = rec;
}

/* The cursor has moved: it takes along a mark that it has overtaken. */
static inline void gsk_mark_follow(struct gsk_sock *gsk, struct gpe_rec **mark)
{
	if (*mark && (!gsk->cursor || gsk_pos(*mark) < gsk_pos(gsk->cursor)))
		gsk_mark_set(gsk, mark, gsk->cursor);
}

void gsk_queue_shrunk(struct gsk_sock *gsk, const struct gpe_rec *rec);
void gsk_queue_pass_one(struct gsk_sock *gsk, struct gpe_rec *rec);
bool gsk_queue_seek(struct gsk_sock *gsk);
void gsk_queue_room(struct gsk_sock *gsk);

#endif /* GSK_MEMBER_QUEUE_H */
