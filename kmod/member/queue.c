// SPDX-License-Identifier: GPL-2.0
/*
 * The records that a member has yet to read: a cursor into its group's log, and
 * a list of messages to it alone. Delivery appends a record to the log and
 * copies nothing. Each record counts the members that have not passed it, and
 * how many of these hold its sender back (struct gsk_tag). When the second
 * number reaches 0 the message's credit is returned. When the first does the
 * record is removed from the log, wherever it stands. A cursor always stands on
 * a record that counts its member.
 *
 * A member that is gone holds no sender back. The credit of messages that it
 * has not read is returned, some at a time, and it may still read them.
 *
 * A reader copies a record with no lock held. Before that it adds itself to the
 * record's readers. So an option or a rejoin may move the cursor meanwhile, and
 * the record is not freed.
 *
 * Every walk over the log ends with the budget of the hold (gsk_hold_over()), on
 * any record, and goes on under a later hold. The socket counts as a reader of that
 * record meanwhile. Messages whose filter has no budget are queued unfiltered; they
 * cannot be read until the worker or a reader has run the filter.
 */
#include "member/consumed.h"
#include "member/dgram.h"
#include "member/filter.h"
#include "member/query.h"
#include "member/queue.h"
#include "member/wake.h"

static u32 gsk_back_at(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u32 i;

	for (i = 0; i < gsk->n_backs; i++)
		if (gsk->back[i].to == gsk_tag(rec)->pos)
			break;
	return i;
}

/**
 * gsk_resumes_at() - is a resumed event to be read before this record?
 * @gsk: the socket; gn->lock held
 * @rec: a record of its queue
 *
 * Return: whether it is.
 */
bool gsk_resumes_at(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u32 i;

	if (rec->type != GPE_REC_VIEW || !gsk->n_backs)
		return false;
	i = gsk_back_at(gsk, rec);
	return i < gsk->n_backs && gsk->back[i].resumed;
}

/**
 * gsk_queue_resumed() - the resumed event before a view has been read
 * @gsk: the socket; gn->lock held
 * @rec: the view, which is read next
 */
void gsk_queue_resumed(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u32 i = gsk_back_at(gsk, rec);

	lockdep_assert_held(&gsk->gn->lock);
	if (i < gsk->n_backs)
		gsk->back[i].resumed = false;
}

/**
 * gsk_queue_away() - was the node out of the cluster before this view?
 * @gsk: the socket; gn->lock held
 * @rec: a view of its queue
 *
 * Return: true if so, and since the last view event that it has read.
 */
bool gsk_queue_away(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	lockdep_assert_held(&gsk->gn->lock);
	return gsk->away || gsk_back_at(gsk, rec) < gsk->n_backs;
}

/* Forgets returns to the group that the cursor has passed. */
static void gsk_backs_drop(struct gsk_sock *gsk, u64 pos)
{
	u32 n = 0;

	while (n < gsk->n_backs && gsk->back[n].to <= pos)
		n++;
	gsk->n_backs -= n;
	memmove(gsk->back, gsk->back + n, gsk->n_backs * sizeof(*gsk->back));
}

/* ---- passing ---- */

/* Moves the cursor to the next record of the queue, or parks it on the way there. */
static void gsk_cursor_advance(struct gsk_sock *gsk)
{
	struct gpe_rec *rec = gsk->cursor;

	do {
		rec = gsk_log_next(gsk, rec);
		gsk->parked = rec && !gsk_queued(gsk, rec);
	} while (gsk->parked && !gsk_hold_over(gsk->gn));
	if (gsk->parked)
		gsk_tag(rec)->readers++;
	gsk->cursor = rec;
	gsk_mark_follow(gsk, &gsk->held);
	gsk_mark_follow(gsk, &gsk->unfiltered);
}

/* Notes the node view at the record that the socket has passed. */
static void gsk_queue_noded(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	struct gpe_nodes *old = gsk->nodes;

	gsk->nodes = gpe_nodes_get(gsk_rec_nodes(rec));
	gpe_nodes_put(old);
}

/* Notes the view that the socket has passed last. */
static void gsk_queue_viewed(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	struct gpe_view *view =
		container_of(rec, const struct gpe_view_rec, rec)->view;

	gpe_view_get(view);
	if (gsk->view)
		gsk_view_put(gsk->gn, gsk->view);
	gsk->view = view;
	/* Another socket may be the last one now that keeps the lists before. */
	if (gsk->lists_share)
		gsk_lists_due(gsk->gn, gsk->grp);
	gsk_queue_noded(gsk, rec);
}

/* Subtracts @rec from the queue's figures. */
void gsk_queue_shrunk(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	WRITE_ONCE(gsk->queued, gsk->queued - 1);
	if (rec->type == GPE_REC_MSG && gsk_own(gsk, rec)) {
		WRITE_ONCE(gsk->n_own, gsk->n_own - 1);
		WRITE_ONCE(gsk->own_bytes, gsk->own_bytes -
			   gsk_tag(rec)->cost - GSK_OWN_MORE);
		WRITE_ONCE(gsk->own_memory, gsk->own_memory - gsk_own_memory(rec));
		return;
	}
	gsk->queued_bytes -= gsk_tag(rec)->cost;
	gsk->n_others -= rec->type == GPE_REC_MSG && !rec->lossy;
	if (rec->type == GPE_REC_VIEW)
		gsk->view_bytes -= gsk_list_bytes(gsk_rec_view(rec));
}

/* From this record on the socket reads messages again, if it gets the state. */
static void gsk_queue_copied(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	const struct gpe_copy_rec *copy = gsk_rec_copy(rec);

	if (copy->how == GPE_COPY_WAIT || !gsk_addressed(gsk, &copy->taker))
		return;
	gsk->cut = copy->vid;
	gsk->stateless = copy->how == GPE_COPY_TAKE &&
			 gsk_taking(gsk, &copy->vid) == GSK_TAKE_VOID;
	if (gsk->lagging)
		gsk_queue_lose(gsk, &copy->vid);
}

/* Moves the cursor past its record, which may free the record. */
static void gsk_queue_step(struct gsk_sock *gsk)
{
	struct gpe_rec *rec = gsk->cursor;
	bool held = gsk_holds(gsk, rec), parked = gsk->parked;

	lockdep_assert_held(&gsk->gn->lock);
	gsk_cursor_advance(gsk);
	if (parked) {
		gsk_rec_pass(gsk->gn, gsk->grp, rec, false);
		return;
	}
	gsk_queue_shrunk(gsk, rec);
	if (rec->type == GPE_REC_VIEW) {
		gsk_queue_viewed(gsk, rec);
		gsk->away = gsk_queue_away(gsk, rec);
		/* Others went on without it: it is given the state again. */
		if (gsk->share && gsk_back_at(gsk, rec) < gsk->n_backs)
			gsk->stateless = true;
		gsk_backs_drop(gsk, gsk_pos(rec));
	} else if (rec->type == GPE_REC_COPY) {
		gsk_queue_copied(gsk, rec);
	} else if (rec->type == GPE_REC_NODES) {
		gsk_queue_noded(gsk, rec);
	}
	gsk_rec_pass(gsk->gn, gsk->grp, rec, held);
}

/* The view that was passed just now has been read as an event. */
static void gsk_queue_told(struct gsk_sock *gsk)
{
	struct gpe_view *old = gsk->told;

	gpe_view_get(gsk->view);
	gsk->told = gsk->view;
	gsk->away = false;
	if (gsk->past)
		gpe_view_put(gsk->past);
	gsk->past = old;
	if (old && old->id.epoch == gsk->told->prev.epoch &&
	    old->id.seq == gsk->told->prev.seq) {
		gpe_view_put(old);
		gsk->past = NULL;
	}
}

/*
 * A message at @pos has been read, with the flag that others are missing before
 * it.
 */
static void gsk_holes_drop(struct gsk_sock *gsk, u64 pos)
{
	u32 n = 0;

	while (n < gsk->n_holes && gsk->hole[n] < pos)
		n++;
	gsk->n_holes -= n;
	memmove(gsk->hole, gsk->hole + n, gsk->n_holes * sizeof(gsk->hole[0]));
}

/*
 * Notes that messages are missing before @pos. If nothing is unread, this
 * includes all that were missing before.
 */
static void gsk_hole_add(struct gsk_sock *gsk, u64 pos)
{
	if (!gsk->queued)
		gsk->n_holes = 0;
	else if (gsk->n_holes == GSK_BACKS_MAX)
		gsk->n_holes--;
	gsk->hole[gsk->n_holes++] = pos;
}

void gsk_queue_pass_one(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	if (gsk->held_one == rec)
		gsk->held_one = gsk_one_after(gsk, rec);
	if (gsk->unfiltered_one == rec)
		gsk->unfiltered_one = gsk_one_after(gsk, rec);
	gsk_queue_shrunk(gsk, rec);
	gsk_rec_pass(gsk->gn, gsk->grp, rec, gsk_tag(rec)->holders);
}

/* Filters the record at the cursor, which is unfiltered. True: it is to be read. */
static bool gsk_cursor_filter(struct gsk_sock *gsk)
{
	struct gpe_rec *rec = gsk->cursor;

	/* Without a filter, messages that wait stay, also if there is one again. */
	gsk_mark_set(gsk, &gsk->unfiltered,
		     gsk_filter_there(gsk) ? gsk_log_next(gsk, rec) : NULL);
	return rec->type != GPE_REC_MSG || gsk_filter_takes(gsk, rec);
}

/* Moves the cursor to a record that is to be read. False: the budget is used up. */
static bool gsk_cursor_seek(struct gsk_sock *gsk)
{
	struct gpe_rec *rec;
	u32 n;

	for (n = 0; (rec = gsk->cursor) && rec != gsk->reading; n++) {
		bool skip = gsk->parked || gsk_unwanted(gsk, rec);

		if (unlikely(gsk_pos(rec) <= gsk->uncompared) && !gsk->parked &&
		    rec->type == GPE_REC_VIEW && gsk_ask_view(gsk, rec) < 0)
			return false;
		if (!skip && rec != gsk->unfiltered)
			break;
		/* One unwanted record is always passed: most deliveries need no more. */
		if (n == GSK_BATCH || ((n || !skip) && gsk_hold_over(gsk->gn)))
			return false;
		if (!skip && gsk_cursor_filter(gsk))
			break;
		if (!gsk->parked)
			gsk_ask_decline(gsk, rec);
		gsk_queue_step(gsk);
	}
	return true;
}

/* Wakes readers, unless all that they waited for was passed over. */
static void gsk_queue_wake(struct gsk_sock *gsk)
{
	if (gsk->queued || gsk->gone || gsk->lagging || gsk_asks(gsk))
		gsk_sock_wake(gsk, GSK_WAKE_READ);
}

/* gsk_queue_skip() within the budget that is left. */
bool gsk_queue_seek(struct gsk_sock *gsk)
{
	bool done = gsk_cursor_seek(gsk);

	if (done && gsk->skipping)
		gsk_queue_wake(gsk);
	gsk->skipping = !done;
	return done;
}

/**
 * gsk_queue_skip() - pass over records that the socket does not want
 * @gsk: the socket; gn->lock just taken
 *
 * Called after each step of the cursor, and when options have changed. So a
 * record at the cursor is always one that the socket's filter has let through.
 * It does not pass a record that a reader is copying. If it returns false, nothing can
 * be read yet: the caller drops the lock for a moment and calls again.
 *
 * Return: true when the cursor stands on a wanted record, or at the end.
 */
bool gsk_queue_skip(struct gsk_sock *gsk)
{
	gsk_hold_begin(gsk->gn);
	return gsk_queue_seek(gsk);
}

/**
 * gsk_queue_options() - options have changed: pass over records that are not
 *	wanted any more
 * @gsk: the socket; gn->lock held, and gsk_wake_flush() to come
 *
 * No reader returns the credit of records that are passed over here, so the
 * worker does.
 *
 * Return: false if there are more to pass over: drop the lock and call again.
 */
bool gsk_queue_options(struct gsk_sock *gsk)
{
	bool done;

	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->grp)
		return true;
	done = gsk_queue_skip(gsk);
	gsk_queue_read(gsk);
	if (gsk->gn->n_spent)
		gsk_net_work_due(gsk->gn);
	return done;
}

/**
 * gsk_queue_over() - set the error of SO_ERROR, once nothing is left to be read
 * @gsk: a socket whose member is gone; gn->lock held
 *
 * send and receive look at @error instead. But the core looks at sk_err before
 * recvmmsg() reads anything, and would hide what is left in the queue.
 */
void gsk_queue_over(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->queued &&
	    !(gsk_asks(gsk) && gsk_ask_reason(gsk, U64_MAX, NULL, false)) &&
	    !(gsk->evict_due && (gsk->events & BIT(GROUP_EV_EVICTED))))
		WRITE_ONCE(gsk->sk.sk_err, -gsk->error);
}

/* gsk_queue_release() within the budget that is left. */
static bool gsk_queue_let(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;
	struct gpe_rec *rec;

	while ((rec = gsk->held) && !gsk_hold_over(gn)) {
		if (gsk_holds(gsk, rec) && gsk_queued(gsk, rec))
			gsk_rec_let(gn, rec);
		gsk_mark_set(gsk, &gsk->held, gsk_log_next(gsk, rec));
	}
	while ((rec = gsk->held_one) && !gsk_hold_over(gn)) {
		gn->cost += GSK_COST_VISIT;
		gsk->held_one = gsk_one_after(gsk, rec);
		if (gsk_tag(rec)->holders)
			gsk_rec_let(gn, rec);
	}
	if (gn->n_spent)
		gsk_net_work_due(gn);
	return !gsk->held && !gsk->held_one;
}

/**
 * gsk_queue_out() - the member is gone: end its hold on senders
 * @gsk: the socket; gn->lock held, @gone set just now
 *
 * Return: true when that is done; else gsk_queue_release() has to be called.
 */
bool gsk_queue_out(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	gsk_mark_set(gsk, &gsk->held, gsk->cursor);
	gsk->held_one = list_first_entry_or_null(&gsk->ones, struct gpe_rec,
						 link);
	return gsk_queue_let(gsk);
}

/**
 * gsk_queue_release() - return the credit of some messages that are not read
 * @gsk: a socket whose member is gone; gn->lock just taken
 *
 * Return: true when nothing is left.
 */
bool gsk_queue_release(struct gsk_sock *gsk)
{
	gsk_hold_begin(gsk->gn);
	return gsk_queue_let(gsk);
}

/**
 * gsk_queue_next() - the record that is to be read next
 * @gsk: the socket; gn->lock held
 *
 * Return: a record, or NULL.
 */
struct gpe_rec *gsk_queue_next(const struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (gsk->dropped || (gsk->lagging && gsk->skipping))
		return NULL;
	if (!list_empty(&gsk->ones)) {
		struct gpe_rec *one =
			list_first_entry(&gsk->ones, struct gpe_rec, link);

		if (!gsk->cursor ||
		    gsk_tag(one)->pos <= gsk_tag(gsk->cursor)->pos)
			return one == gsk->unfiltered_one ? NULL : one;
	}
	return gsk->skipping ? NULL : gsk->cursor;
}

/**
 * gsk_queue_read_begin() - keep a record while it is copied
 * @gsk: the socket; its rd_lock and gn->lock held
 * @rec: from gsk_queue_next()
 */
void gsk_queue_read_begin(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	lockdep_assert_held(&gsk->gn->lock);
	gsk->reading = rec;
	gsk->reading_one = rec != gsk->cursor;
	gsk->in_hole = gsk->n_holes && gsk->hole[0] < gsk_pos(rec) &&
		       rec->type == GPE_REC_MSG;
	gsk_tag(rec)->readers++;
}

/* The queue has become shorter: lets senders go on that waited for that. */
void gsk_queue_room(struct gsk_sock *gsk)
{
	if (unlikely(READ_ONCE(gsk->excess_charged)))
		gsk_lists_due(gsk->gn, gsk->grp);
	if (gsk->own_full && gsk->own_bytes <= GROUP_OWN_MAX / 4 * 3) {
		gsk->own_full = false;
		gsk_sock_may_send(gsk);
	}
	/* Its queue does not hold local senders back any more. */
	if (gsk->grp->n_blocked && gsk->queued_bytes <= gsk->limit / 4)
		gsk_group_wake_blocked(gsk->grp);
}

/**
 * gsk_queue_read() - the socket is read: let senders go on that waited for that
 * @gsk: the socket; gn->lock held, and gsk_wake_flush() to come
 */
void gsk_queue_read(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	gsk->next_at = get_jiffies_64();
	gsk->vain = false;
	gsk_queue_room(gsk);
}

/**
 * gsk_queue_read_end() - the record has been copied: stop keeping it
 * @gsk: the socket; its rd_lock held, gn->lock just taken
 * @pass: it was read, not peeked at: go on to the next one
 *
 * Return: as gsk_queue_skip().
 */
bool gsk_queue_read_end(struct gsk_sock *gsk, bool pass)
{
	struct gpe_rec *rec = gsk->reading;

	gsk_hold_begin(gsk->gn);
	gsk->reading = NULL;
	if (pass && gsk->in_hole)
		gsk_holes_drop(gsk, gsk_pos(rec));
	if (pass && gsk->reading_one) {
		gsk_queue_pass_one(gsk, rec);
	} else if (pass && rec == gsk->cursor) {
		gsk_queue_step(gsk);
		if (rec->type == GPE_REC_VIEW)
			gsk_queue_told(gsk);
	}
	gsk_rec_pass(gsk->gn, gsk->grp, rec, false);
	if (pass)
		gsk_queue_read(gsk);
	return gsk_queue_seek(gsk);
}

/**
 * gsk_queue_spare() - room that all other local members of the group have
 * @gsk: the socket that wants to send; gn->lock held
 *
 * Return: bytes.
 */
u32 gsk_queue_spare(const struct gsk_sock *gsk)
{
	const struct gsk_sock *other;
	u32 spare = U32_MAX;

	lockdep_assert_held(&gsk->gn->lock);
	list_for_each_entry(other, &gsk->grp->members, in_grp) {
		if (other == gsk || !other->attached || other->client)
			continue;
		if (other->queued_bytes >= other->limit)
			return 0;
		spare = min_t(u64, spare, other->limit - other->queued_bytes);
	}
	return spare;
}

/* ---- delivery ---- */

/**
 * gsk_queue_due() - have the worker evict a member, or end its hold on senders
 * @gsk: the socket; gn->lock held
 */
void gsk_queue_due(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (!list_empty(&gsk->evict))
		return;
	sock_hold(&gsk->sk);
	list_add_tail(&gsk->evict, &gsk->gn->evict);
	gsk_net_work_due(gsk->gn);
}

/* The member has too much unread: the worker evicts it. */
void gsk_queue_overrun(struct gsk_sock *gsk)
{
	if (gsk->overrun || !gsk->local)
		return;
	gsk->overrun = true;
	gsk_tally(gsk->gn, GPE_CNT_SLOW_EVICTED);
	gsk_queue_due(gsk);
}

/*
 * Looks four times in gsk_group.slow whether the member holds up senders, but not so
 * often that a user's many members could keep a processor busy.
 */
void gsk_queue_watch(struct gsk_sock *gsk)
{
	sk_reset_timer(&gsk->sk, &gsk->slow_timer,
		       jiffies + max(gsk->grp->slow / 4, (unsigned long)HZ / 10) + 1);
}

/**
 * gsk_queue_lose() - the member loses its state, or the copy that it was to take
 * @gsk: the socket; gn->lock held
 * @vid: the view that this is cut at
 *
 * The worker passes over its messages, and tells the engine.
 */
void gsk_queue_lose(struct gsk_sock *gsk, const struct gpe_vid *vid)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (gsk_same_vid(&gsk->take, vid))
		gsk->taking = GSK_TAKE_VOID;
	if (gsk_same_vid(&gsk->cut, vid))
		gsk->stateless = true;
	if (gsk->closed)
		return;
	gsk->lose = *vid;
	gsk->lose_due = true;
	gsk_queue_due(gsk);
}

/**
 * gsk_queue_shed() - pass over what a member without the state does not read
 * @gsk: the socket; gn->lock held, and gsk_wake_flush() to come
 *
 * Answers stay, since a question ends only when they are read.
 *
 * Return: false if there is more: drop the lock and call again.
 */
bool gsk_queue_shed(struct gsk_sock *gsk)
{
	struct gpe_rec *rec, *next;
	u32 budget = GSK_BATCH;

	list_for_each_entry_safe(rec, next, &gsk->ones, link) {
		if (!gsk->lagging || !budget)
			break;
		if (rec->talk > GPE_TALK_ASK || rec == gsk->reading)
			continue;
		budget--;
		gsk_ask_decline(gsk, rec);
		gsk_queue_pass_one(gsk, rec);
	}
	return gsk_queue_options(gsk) && budget;
}

/**
 * gsk_queue_caught_up() - the member has read that its queue was dropped
 * @gsk: the socket; gn->lock held
 */
void gsk_queue_caught_up(struct gsk_sock *gsk)
{
	gsk->lagging = false;
	gsk_hole_add(gsk, gsk->grp->next_pos - 1);
}

/* The record says that this member is to take the state: its time begins. */
static void gsk_queue_offered(struct gsk_sock *gsk,
			      const struct gpe_copy_rec *copy)
{
	if (copy->how != GPE_COPY_TAKE || !gsk_addressed(gsk, &copy->taker))
		return;
	gsk->take = copy->vid;
	gsk->taking = GSK_TAKE_OFFERED;
	sk_reset_timer(&gsk->sk, &gsk->take_timer, jiffies + GSK_TAKE_TIME);
}

/* The most room that senders were told of. A client gets none for a state transfer. */
static u32 gsk_queue_most(const struct gsk_sock *gsk)
{
	return gsk->client ? gsk->limit_max : max(gsk->limit_max, gsk->grp->room_max);
}

static void gsk_queue_grown(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	if (!gsk->queued)
		gsk->next_at = get_jiffies_64();
	/* Readers and senders look at @queued and @n_own without the lock. */
	WRITE_ONCE(gsk->queued, gsk->queued + 1);
	if (rec->type == GPE_REC_MSG && gsk_own(gsk, rec)) {
		WRITE_ONCE(gsk->n_own, gsk->n_own + 1);
		WRITE_ONCE(gsk->own_bytes, gsk->own_bytes +
			   gsk_tag(rec)->cost + GSK_OWN_MORE);
		WRITE_ONCE(gsk->own_memory, gsk->own_memory + gsk_own_memory(rec));
		return;
	}
	gsk->queued_bytes += gsk_tag(rec)->cost;
	gsk->n_others += rec->type == GPE_REC_MSG && !rec->lossy;
	if (rec->type == GPE_REC_VIEW)
		gsk->view_bytes += gsk_list_bytes(gsk_rec_view(rec));
	if (gsk_cost_memory(gsk->queued_bytes) > gsk->limit)
		gsk_lists_due(gsk->gn, gsk->grp);
	if (gsk->view_bytes > GSK_VIEWS_MAX ||
	    gsk->queued_bytes > 2ULL * gsk_queue_most(gsk))
		gsk_queue_overrun(gsk);
	if (gsk->grp->slow && gsk->n_others && !gsk->closed &&
	    !timer_pending(&gsk->slow_timer))
		gsk_queue_watch(gsk);
}

/**
 * gsk_queue_tag() - a record is about to be given to members
 * @grp: their group
 * @rec: the record, in no list
 * @pos: its position in its group's log
 * @now: the time, of CLOCK_BOOTTIME in ns
 *
 * It has one reader, the caller, until gsk_queue_tagged().
 */
void gsk_queue_tag(struct gsk_group *grp, struct gpe_rec *rec, u64 pos, u64 now)
{
	struct gsk_tag *tag = gsk_tag(rec);
	u32 len, port;

	memset(tag, 0, sizeof(*tag));
	tag->pos = pos;
	tag->at = now;
	tag->readers = 1;
	tag->cost = GPE_RECORD_COST;
	grp->kept += GPE_RECORD_COST;
	if (rec->type != GPE_REC_MSG)
		return;
	len = gpe_msg_len(rec, &port);
	tag->cost += len;
	grp->kept += len;
	if (rec->apart)
		tag->from = port;
}

/**
 * gsk_queue_thin() - take a view out of a queue, since the next one replaces it
 * @gsk: an attached socket; gn->lock held
 * @old: the view, directly before the new one in the log
 *
 * A member that reads no views needs only the view of each message to all. Without this,
 * the views behind one unread message would pile up until the member is evicted.
 */
void gsk_queue_thin(struct gsk_sock *gsk, struct gpe_rec *old)
{
	u64 pos = gsk_pos(old);

	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->cursor || gsk_pos(gsk->cursor) >= pos || gsk->n_backs ||
	    gsk_wants_views(gsk) || pos <= gsk->uncompared)
		return;
	if (gsk_pos(gsk->cursor) > gsk->thin_to)
		gsk->thin_from = pos;
	else if (gsk->thin_to != gsk->grp->replaced)
		return;
	gsk->thin_to = pos;
	gsk_queue_shrunk(gsk, old);
	gsk_rec_pass(gsk->gn, gsk->grp, old, false);
}

/* Has the worker catch up with this socket, see defer.c. */
static void gsk_queue_defer(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;

	if (list_empty(&gn->deferred))
		gsk_net_work_due(gn);
	if (list_empty(&gsk->deferred))
		list_add_tail(&gsk->deferred, &gn->deferred);
}

/* Adds a record of the log to the queue. @unfiltered: the filter has yet to see it. */
static void gsk_queue_add(struct gsk_sock *gsk, struct gpe_rec *rec,
			  bool unfiltered)
{
	gsk_tag(rec)->readers++;
	gsk_tag(rec)->holders += gsk_holds(gsk, rec);
	gsk_queue_grown(gsk, rec);
	if (unlikely(unfiltered) && !gsk->unfiltered) {
		gsk_mark_set(gsk, &gsk->unfiltered, rec);
		gsk_queue_defer(gsk);
	}
	if (!gsk->cursor) {
		gsk->cursor = rec;
		if (!gsk_queue_seek(gsk))
			gsk_queue_defer(gsk);
	}
	if (gsk_queue_next(gsk))
		gsk_sock_wake(gsk, GSK_WAKE_READ);
}

/**
 * gsk_queue_given() - a record has been appended to the log for this member
 * @gsk: an attached member; gn->lock held
 * @rec: the record
 */
void gsk_queue_given(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	bool filter = gsk_filter_there(gsk) && rec->type == GPE_REC_MSG, defer;
	struct gsk_tag *tag = gsk_tag(rec);

	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk_meant(gsk, rec))
		return;
	gsk->missed += rec->lost;
	/* A member without unread records that wants no views passes this one
	 * at once. There may be a thousand such members.
	 */
	if (rec->type == GPE_REC_VIEW && !gsk->cursor && !gsk->n_backs &&
	    !gsk_wants_views(gsk) && gsk->uncompared != tag->pos) {
		gsk_queue_viewed(gsk, rec);
		return;
	}
	if (tag->from == gsk->port && !gsk->loopback) {
		tag->missed = true;
		return;
	}
	defer = filter && (gsk->unfiltered || gsk_hold_over(gsk->gn) ||
			   !gsk_filter_fits(gsk, rec));
	if ((rec->type == GPE_REC_MSG && gsk->stateless && !gsk->cursor) ||
	    (filter && !defer && gsk_filter_drops(gsk, rec))) {
		gsk_ask_decline(gsk, rec);
		return;
	}
	if (unlikely(rec->lossy) && gsk_lossy_drops(gsk, rec, false))
		return;
	if (rec->type == GPE_REC_COPY)
		gsk_queue_offered(gsk, gsk_rec_copy(rec));
	gsk_ask_asked(gsk, rec);
	gsk_queue_add(gsk, rec, defer);
	/* A donor may wait in accept() for a copy that this one replaces. */
	if (rec->type == GPE_REC_COPY)
		gsk_sock_wake(gsk, GSK_WAKE_STATE);
}

/**
 * gsk_queue_tagged() - the record was given to all its readers
 * @gn: the node, its lock held
 * @grp: the group
 * @rec: the record; it is freed if it has no reader
 */
void gsk_queue_tagged(struct gsk_net *gn, struct gsk_group *grp,
		      struct gpe_rec *rec)
{
	lockdep_assert_held(&gn->lock);
	if (rec->owed && !gsk_tag(rec)->holders) {
		gsk_spend(gn, rec);
		gsk_net_work_due(gn);
	}
	gsk_rec_pass(gn, grp, rec, false);
}

/**
 * gsk_queue_given_one() - a message for this member alone
 * @gsk: an attached member; gn->lock held
 * @rec: the message, tagged
 */
void gsk_queue_given_one(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	bool filter = gsk_filter_there(gsk) && rec->talk <= GPE_TALK_ASK;
	bool defer = filter && (gsk->unfiltered_one || gsk_hold_over(gsk->gn));

	lockdep_assert_held(&gsk->gn->lock);
	/* Messages to a client take no credit. So its queue would grow until the
	 * worker has evicted it.
	 */
	if (gsk->client && gsk->overrun)
		return;
	if (rec->talk > GPE_TALK_ASK) {
		if (!gsk_ask_answered(gsk, rec))
			return;
	} else if (gsk->lagging ||
		   (filter && !defer && !gsk_filter_takes(gsk, rec))) {
		gsk_ask_decline(gsk, rec);
		return;
	}
	if (unlikely(rec->lossy) && gsk_lossy_drops(gsk, rec, true))
		return;
	gsk_ask_asked(gsk, rec);
	gsk_tag(rec)->readers++;
	gsk_tag(rec)->holders = gsk_holds(gsk, rec);
	list_add_tail(&rec->link, &gsk->ones);
	gsk_queue_grown(gsk, rec);
	if (unlikely(defer) && !gsk->unfiltered_one) {
		gsk->unfiltered_one = rec;
		gsk_queue_defer(gsk);
	}
	if (!gsk->unfiltered_one)
		gsk_sock_wake(gsk, GSK_WAKE_READ);
}

/*
 * Notes that a member was away from position @from on, and is back with the
 * view @rec. False: it came back too often without reading, and is to be
 * evicted.
 */
static bool gsk_back_add(struct gsk_sock *gsk, u64 from,
			 const struct gpe_rec *rec)
{
	u64 pos = gsk_tag(rec)->pos;
	struct gsk_back *back;

	/* Nothing before the gap is unread: go on with this view. */
	if (!gsk->cursor)
		from = pos;
	if (from == pos && !gsk->suspended)
		return true;
	if (gsk->n_backs == GSK_BACKS_MAX) {
		gsk_queue_overrun(gsk);
		return false;
	}
	gsk_hole_add(gsk, pos);
	back = &gsk->back[gsk->n_backs++];
	back->from = from;
	back->to = pos;
	back->resumed = gsk->suspended;
	return true;
}

/**
 * gsk_queue_resume() - an attached member is back, by a view that lists it as
 *	joined
 * @gsk: the socket; gn->lock held
 * @rec: the view, just appended
 *
 * A node that was cut off comes back without having seen a view that its
 * members are not in. So they may still be attached.
 */
void gsk_queue_resume(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk_back_add(gsk, gsk_tag(rec)->pos, rec)) {
		gsk_queue_detach(gsk, gsk_tag(rec)->pos);
		return;
	}
	gsk->suspended = false;
	gsk_sock_wake(gsk, GSK_WAKE_WRITE);
}

/**
 * gsk_queue_attach() - give the member records from this view on
 * @gsk: the socket; gn->lock held
 * @rec: a view that lists it as a member, just appended
 */
void gsk_queue_attach(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk_back_add(gsk, gsk->end_pos, rec))
		return;
	gsk->end_pos = 0;
	gsk->attached = true;
	list_del_init(&gsk->in_detached);
	gsk->suspended = false;
	gsk_sock_wake(gsk, GSK_WAKE_WRITE);
}

/**
 * gsk_queue_detach() - give the member no more records; those it has stay
 * @gsk: the socket; gn->lock held
 * @end_pos: position of the first record that is not for it
 */
void gsk_queue_detach(struct gsk_sock *gsk, u64 end_pos)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->attached)
		return;
	gsk->attached = false;
	gsk->end_pos = end_pos;
	gsk->lists_end = gsk->grp->list_bytes;
	list_add(&gsk->in_detached, &gsk->grp->detached);
}

/**
 * gsk_queue_flush() - pass over all that is not read
 * @gsk: the socket; gn->lock just taken, no more records to come for it
 * @budget: how many records at most
 *
 * A message to this member alone that a reader is copying is left.
 *
 * Return: true when nothing is left.
 */
bool gsk_queue_flush(struct gsk_sock *gsk, u32 budget)
{
	struct gpe_rec *rec, *next;

	gsk_hold_begin(gsk->gn);
	for (; gsk->cursor && budget; budget--) {
		if (gsk_hold_over(gsk->gn))
			return false;
		gsk_queue_step(gsk);
	}
	list_for_each_entry_safe(rec, next, &gsk->ones, link) {
		if (!budget)
			break;
		if (rec == gsk->reading)
			continue;
		gsk_queue_pass_one(gsk, rec);
		budget--;
	}
	return budget;
}
