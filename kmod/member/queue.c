// SPDX-License-Identifier: GPL-2.0
/*
 * The records that a member has yet to read: a cursor into its group's log, and
 * a list of messages to it alone. Delivery appends a record to the log and
 * copies nothing. Each record counts the members that have not passed it, and
 * how many of these hold its sender back (struct gsk_rec_cb). When the second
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
 * Every walk over the log ends with the budget of the hold (gsk_lock_budget_exhausted()), on
 * any record, and goes on under a later hold. The socket counts as a reader of that
 * record meanwhile. Messages whose filter has no budget are queued unfiltered; they
 * cannot be read until the worker or a reader has run the filter.
 */
#include "member/consumed.h"
#include "member/dgram.h"
#include "member/filter.h"
#include "member/log.h"
#include "member/query.h"
#include "member/queue.h"
#include "member/wake.h"

static u32 gsk_rejoin_at(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u32 i;

	for (i = 0; i < gsk->rxq.n_rejoins; i++)
		if (gsk->rxq.rejoin[i].to == gsk_rec_cb(rec)->pos)
			break;
	return i;
}

/**
 * gsk_queue_resumes_at() - is a resumed event to be read before this record?
 * @gsk: the socket; gn->lock held
 * @rec: a record of its queue
 *
 * Return: whether it is.
 */
bool gsk_queue_resumes_at(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u32 i;

	if (rec->type != GPE_REC_VIEW || !gsk->rxq.n_rejoins)
		return false;
	i = gsk_rejoin_at(gsk, rec);
	return i < gsk->rxq.n_rejoins && gsk->rxq.rejoin[i].resumed;
}

/**
 * gsk_queue_resumed_read() - the resumed event before a view has been read
 * @gsk: the socket; gn->lock held
 * @rec: the view, which is read next
 */
void gsk_queue_resumed_read(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	u32 i = gsk_rejoin_at(gsk, rec);

	lockdep_assert_held(&gsk->gn->lock);
	if (i < gsk->rxq.n_rejoins)
		gsk->rxq.rejoin[i].resumed = false;
}

/**
 * gsk_queue_rejoined() - was the node out of the cluster before this view?
 * @gsk: the socket; gn->lock held
 * @rec: a view of its queue
 *
 * Return: true if so, and since the last view event that it has read.
 */
bool gsk_queue_rejoined(const struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	lockdep_assert_held(&gsk->gn->lock);
	return gsk->rxq.rejoined ||
	       gsk_rejoin_at(gsk, rec) < gsk->rxq.n_rejoins;
}

/* Forgets returns to the group that the cursor has passed. */
static void gsk_rejoins_drop(struct gsk_sock *gsk, u64 pos)
{
	u32 n = 0;

	while (n < gsk->rxq.n_rejoins && gsk->rxq.rejoin[n].to <= pos)
		n++;
	gsk->rxq.n_rejoins -= n;
	memmove(gsk->rxq.rejoin, gsk->rxq.rejoin + n,
		gsk->rxq.n_rejoins * sizeof(*gsk->rxq.rejoin));
}

/* ---- passing ---- */

/* Moves the cursor to the next record of the queue, or parks it on the way there. */
static void gsk_cursor_advance(struct gsk_sock *gsk)
{
	struct gpe_rec *rec = gsk->rxq.cursor;

	do {
		rec = gsk_log_next(gsk, rec);
		gsk->rxq.parked = rec && !gsk_rec_queued(gsk, rec);
	} while (gsk->rxq.parked && !gsk_lock_budget_exhausted(gsk->gn));
	if (gsk->rxq.parked)
		gsk_rec_cb(rec)->refs++;
	gsk->rxq.cursor = rec;
	gsk_mark_follow(gsk, &gsk->rxq.release_mark);
	gsk_mark_follow(gsk, &gsk->filter.unfiltered);
}

/* Notes the node view at the record that the socket has passed. */
static void gsk_queue_set_nodes(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	struct gpe_nodes *old = gsk->rxq.nodes;

	gsk->rxq.nodes = gpe_nodes_get(gsk_rec_nodes(rec));
	gpe_nodes_put(old);
}

/* Notes the view that the socket has passed last. */
static void gsk_queue_set_view(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	struct gpe_view *view =
		container_of(rec, const struct gpe_view_rec, rec)->view;

	gpe_view_get(view);
	if (gsk->rxq.view)
		gsk_view_put(gsk->gn, gsk->rxq.view);
	gsk->rxq.view = view;
	/* Another socket may be the last one now that keeps the lists before. */
	if (gsk->view_charge.share)
		gsk_view_charge_schedule(gsk->gn, gsk->grp);
	gsk_queue_set_nodes(gsk, rec);
}

/* Subtracts @rec from the queue's figures. */
void gsk_queue_account_del(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	WRITE_ONCE(gsk->rxq.len, gsk->rxq.len - 1);
	if (rec->type == GPE_REC_MSG && gsk_rec_is_own(gsk, rec)) {
		WRITE_ONCE(gsk->rxq.n_own, gsk->rxq.n_own - 1);
		WRITE_ONCE(gsk->rxq.own_bytes, gsk->rxq.own_bytes -
						       gsk_rec_cb(rec)->cost -
						       GSK_OWN_OVERHEAD);
		WRITE_ONCE(gsk->rxq.own_truesize,
			   gsk->rxq.own_truesize - gsk_rec_own_truesize(rec));
		return;
	}
	gsk->rxq.bytes -= gsk_rec_cb(rec)->cost;
	gsk->rxq.n_credited -= rec->type == GPE_REC_MSG && !rec->lossy;
	if (rec->type == GPE_REC_VIEW)
		gsk->rxq.view_bytes -= gsk_view_truesize(gsk_rec_view(rec));
}

/* From this record on the socket reads messages again, if it gets the state. */
static void gsk_queue_xfer_passed(struct gsk_sock *gsk,
				  const struct gpe_rec *rec)
{
	const struct gpe_xfer_rec *copy = gsk_rec_xfer(rec);

	if (copy->kind == GPE_XFER_WAIT ||
	    !gsk_sock_has_addr(gsk, &copy->recipient))
		return;
	gsk->xfer.vid = copy->vid;
	gsk->xfer.needs_state = copy->kind == GPE_XFER_FROM_DONOR &&
				gsk_xfer_rx_state_at(gsk, &copy->vid) ==
					GSK_XFER_RX_NONE;
	if (gsk->xfer.discarding)
		gsk_queue_lose_state(gsk, &copy->vid);
}

/* Moves the cursor past its record, which may free the record. */
static void gsk_queue_step(struct gsk_sock *gsk)
{
	struct gpe_rec *rec = gsk->rxq.cursor;
	bool held = gsk_rec_holds_credit(gsk, rec), parked = gsk->rxq.parked;

	lockdep_assert_held(&gsk->gn->lock);
	gsk_cursor_advance(gsk);
	if (parked) {
		gsk_rec_put(gsk->gn, gsk->grp, rec, false);
		return;
	}
	gsk_queue_account_del(gsk, rec);
	if (rec->type == GPE_REC_VIEW) {
		gsk_queue_set_view(gsk, rec);
		gsk->rxq.rejoined = gsk_queue_rejoined(gsk, rec);
		/* Others went on without it: it is given the state again. */
		if (gsk->opt.xfer_flags &&
		    gsk_rejoin_at(gsk, rec) < gsk->rxq.n_rejoins)
			gsk->xfer.needs_state = true;
		gsk_rejoins_drop(gsk, gsk_rec_pos(rec));
	} else if (rec->type == GPE_REC_XFER) {
		gsk_queue_xfer_passed(gsk, rec);
	} else if (rec->type == GPE_REC_NODES) {
		gsk_queue_set_nodes(gsk, rec);
	}
	gsk_rec_put(gsk->gn, gsk->grp, rec, held);
}

/* The view that was passed just now has been read as an event. */
static void gsk_queue_view_read(struct gsk_sock *gsk)
{
	struct gpe_view *old = gsk->rxq.view_read;

	gpe_view_get(gsk->rxq.view);
	gsk->rxq.view_read = gsk->rxq.view;
	gsk->rxq.rejoined = false;
	if (gsk->rxq.view_read_prev)
		gpe_view_put(gsk->rxq.view_read_prev);
	gsk->rxq.view_read_prev = old;
	if (old && old->id.epoch == gsk->rxq.view_read->prev.epoch &&
	    old->id.seq == gsk->rxq.view_read->prev.seq) {
		gpe_view_put(old);
		gsk->rxq.view_read_prev = NULL;
	}
}

/*
 * A message at @pos has been read, with the flag that others are missing before
 * it.
 */
static void gsk_holes_drop(struct gsk_sock *gsk, u64 pos)
{
	u32 n = 0;

	while (n < gsk->rxq.n_gaps && gsk->rxq.gaps[n] < pos)
		n++;
	gsk->rxq.n_gaps -= n;
	memmove(gsk->rxq.gaps, gsk->rxq.gaps + n,
		gsk->rxq.n_gaps * sizeof(gsk->rxq.gaps[0]));
}

/*
 * Notes that messages are missing before @pos. If nothing is unread, this
 * includes all that were missing before.
 */
static void gsk_hole_add(struct gsk_sock *gsk, u64 pos)
{
	if (!gsk->rxq.len)
		gsk->rxq.n_gaps = 0;
	else if (gsk->rxq.n_gaps == GSK_REJOINS_MAX)
		gsk->rxq.n_gaps--;
	gsk->rxq.gaps[gsk->rxq.n_gaps++] = pos;
}

void gsk_queue_del_unicast(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	if (gsk->rxq.release_unicast == rec)
		gsk->rxq.release_unicast = gsk_unicast_next(gsk, rec);
	if (gsk->filter.unfiltered_unicast == rec)
		gsk->filter.unfiltered_unicast = gsk_unicast_next(gsk, rec);
	gsk_queue_account_del(gsk, rec);
	gsk_rec_put(gsk->gn, gsk->grp, rec, gsk_rec_cb(rec)->credit_refs);
}

/* Filters the record at the cursor, which is unfiltered. True: it is to be read. */
static bool gsk_cursor_filter(struct gsk_sock *gsk)
{
	struct gpe_rec *rec = gsk->rxq.cursor;

	/* Without a filter, messages that wait stay, also if there is one again. */
	gsk_mark_set(gsk, &gsk->filter.unfiltered,
		     gsk_filter_attached(gsk) ? gsk_log_next(gsk, rec) : NULL);
	return rec->type != GPE_REC_MSG || gsk_filter_run(gsk, rec);
}

/* Moves the cursor to a record that is to be read. False: the budget is used up. */
static bool gsk_cursor_seek(struct gsk_sock *gsk)
{
	struct gpe_rec *rec;
	u32 n;

	for (n = 0; (rec = gsk->rxq.cursor) && rec != gsk->rxq.reading; n++) {
		bool skip = gsk->rxq.parked || gsk_rec_excluded(gsk, rec);

		if (unlikely(gsk_rec_pos(rec) <= gsk->query.unchecked_view) &&
		    !gsk->rxq.parked && rec->type == GPE_REC_VIEW &&
		    gsk_query_check_view(gsk, rec) < 0)
			return false;
		if (!skip && rec != gsk->filter.unfiltered)
			break;
		/* One unwanted record is always passed: most deliveries need no more. */
		if (n == GSK_BATCH ||
		    ((n || !skip) && gsk_lock_budget_exhausted(gsk->gn)))
			return false;
		if (!skip && gsk_cursor_filter(gsk))
			break;
		if (!gsk->rxq.parked)
			gsk_query_decline(gsk, rec);
		gsk_queue_step(gsk);
	}
	return true;
}

/* Wakes readers, unless all that they waited for was passed over. */
static void gsk_queue_wake(struct gsk_sock *gsk)
{
	if (gsk->rxq.len || gsk->gone || gsk->xfer.discarding ||
	    gsk_has_queries(gsk))
		gsk_wake_sock(gsk, GSK_WAKE_READ);
}

/* gsk_queue_skip() within the budget that is left. */
bool gsk_queue_seek(struct gsk_sock *gsk)
{
	bool done = gsk_cursor_seek(gsk);

	if (done && gsk->rxq.skipping)
		gsk_queue_wake(gsk);
	gsk->rxq.skipping = !done;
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
	gsk_lock_budget_reset(gsk->gn);
	return gsk_queue_seek(gsk);
}

/**
 * gsk_queue_apply_options() - options have changed: pass over records that are not
 *	wanted any more
 * @gsk: the socket; gn->lock held, and gsk_wake_flush() to come
 *
 * No reader returns the credit of records that are passed over here, so the
 * worker does.
 *
 * Return: false if there are more to pass over: drop the lock and call again.
 */
bool gsk_queue_apply_options(struct gsk_sock *gsk)
{
	bool done;

	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->grp)
		return true;
	done = gsk_queue_skip(gsk);
	gsk_queue_progress(gsk);
	if (gsk->gn->consumed.n)
		gsk_net_schedule_locked(gsk->gn);
	return done;
}

/**
 * gsk_queue_set_error() - set the error of SO_ERROR, once nothing is left to be read
 * @gsk: a socket whose member is gone; gn->lock held
 *
 * send and receive look at @error instead. But the core looks at sk_err before
 * recvmmsg() reads anything, and would hide what is left in the queue.
 */
void gsk_queue_set_error(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->rxq.len &&
	    !(gsk_has_queries(gsk) &&
	      gsk_query_next_failure(gsk, U64_MAX, NULL, false)) &&
	    !(gsk->rxq.evicted_pending &&
	      (gsk->opt.events & BIT(GROUP_EV_EVICTED))))
		WRITE_ONCE(gsk->sk.sk_err, -gsk->error);
}

/* gsk_queue_release_more() within the budget that is left. */
static bool gsk_queue_let(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;
	struct gpe_rec *rec;

	while ((rec = gsk->rxq.release_mark) &&
	       !gsk_lock_budget_exhausted(gn)) {
		if (gsk_rec_holds_credit(gsk, rec) && gsk_rec_queued(gsk, rec))
			gsk_rec_put_credit(gn, rec);
		gsk_mark_set(gsk, &gsk->rxq.release_mark,
			     gsk_log_next(gsk, rec));
	}
	while ((rec = gsk->rxq.release_unicast) &&
	       !gsk_lock_budget_exhausted(gn)) {
		gn->cost += GSK_COST_VISIT;
		gsk->rxq.release_unicast = gsk_unicast_next(gsk, rec);
		if (gsk_rec_cb(rec)->credit_refs)
			gsk_rec_put_credit(gn, rec);
	}
	if (gn->consumed.n)
		gsk_net_schedule_locked(gn);
	return !gsk->rxq.release_mark && !gsk->rxq.release_unicast;
}

/**
 * gsk_queue_release_begin() - the member is gone: end its hold on senders
 * @gsk: the socket; gn->lock held, @gone set just now
 *
 * Return: true when that is done; else gsk_queue_release_more() has to be called.
 */
bool gsk_queue_release_begin(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	gsk_mark_set(gsk, &gsk->rxq.release_mark, gsk->rxq.cursor);
	gsk->rxq.release_unicast = list_first_entry_or_null(
		&gsk->rxq.unicast, struct gpe_rec, link);
	return gsk_queue_let(gsk);
}

/**
 * gsk_queue_release_more() - return the credit of some messages that are not read
 * @gsk: a socket whose member is gone; gn->lock just taken
 *
 * Return: true when nothing is left.
 */
bool gsk_queue_release_more(struct gsk_sock *gsk)
{
	gsk_lock_budget_reset(gsk->gn);
	return gsk_queue_let(gsk);
}

/**
 * gsk_queue_peek() - the record that is to be read next
 * @gsk: the socket; gn->lock held
 *
 * Return: a record, or NULL.
 */
struct gpe_rec *gsk_queue_peek(const struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (gsk->rxq.purged || (gsk->xfer.discarding && gsk->rxq.skipping))
		return NULL;
	if (!list_empty(&gsk->rxq.unicast)) {
		struct gpe_rec *one = list_first_entry(&gsk->rxq.unicast,
						       struct gpe_rec, link);

		if (!gsk->rxq.cursor ||
		    gsk_rec_cb(one)->pos <= gsk_rec_cb(gsk->rxq.cursor)->pos)
			return one == gsk->filter.unfiltered_unicast ? NULL :
								       one;
	}
	return gsk->rxq.skipping ? NULL : gsk->rxq.cursor;
}

/**
 * gsk_queue_read_begin() - keep a record while it is copied
 * @gsk: the socket; its rd_lock and gn->lock held
 * @rec: from gsk_queue_peek()
 */
void gsk_queue_read_begin(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	lockdep_assert_held(&gsk->gn->lock);
	gsk->rxq.reading = rec;
	gsk->rxq.reading_unicast = rec != gsk->rxq.cursor;
	gsk->rxq.after_gap = gsk->rxq.n_gaps &&
			     gsk->rxq.gaps[0] < gsk_rec_pos(rec) &&
			     rec->type == GPE_REC_MSG;
	gsk_rec_cb(rec)->refs++;
}

/* The queue has become shorter: lets senders go on that waited for that. */
void gsk_queue_space_freed(struct gsk_sock *gsk)
{
	if (unlikely(READ_ONCE(gsk->charge.excess)))
		gsk_view_charge_schedule(gsk->gn, gsk->grp);
	if (gsk->snd.own_full && gsk->rxq.own_bytes <= GROUP_OWN_MAX / 4 * 3) {
		gsk->snd.own_full = false;
		gsk_wake_senders(gsk);
	}
	/* Its queue does not hold local senders back any more. */
	if (gsk->grp->n_blocked && gsk->rxq.bytes <= gsk->rxq.limit / 4)
		gsk_wake_blocked(gsk->grp);
}

/**
 * gsk_queue_progress() - the socket is read: let senders go on that waited for that
 * @gsk: the socket; gn->lock held, and gsk_wake_flush() to come
 */
void gsk_queue_progress(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	gsk->rxq.last_read = get_jiffies_64();
	gsk->snd.deadlocked = false;
	gsk_queue_space_freed(gsk);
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
	struct gpe_rec *rec = gsk->rxq.reading;

	gsk_lock_budget_reset(gsk->gn);
	gsk->rxq.reading = NULL;
	if (pass && gsk->rxq.after_gap)
		gsk_holes_drop(gsk, gsk_rec_pos(rec));
	if (pass && gsk->rxq.reading_unicast) {
		gsk_queue_del_unicast(gsk, rec);
	} else if (pass && rec == gsk->rxq.cursor) {
		gsk_queue_step(gsk);
		if (rec->type == GPE_REC_VIEW)
			gsk_queue_view_read(gsk);
	}
	gsk_rec_put(gsk->gn, gsk->grp, rec, false);
	if (pass)
		gsk_queue_progress(gsk);
	return gsk_queue_seek(gsk);
}

/**
 * gsk_queue_min_space() - room that all other local members of the group have
 * @gsk: the socket that wants to send; gn->lock held
 *
 * Return: bytes.
 */
u32 gsk_queue_min_space(const struct gsk_sock *gsk)
{
	const struct gsk_sock *other;
	u32 spare = U32_MAX;

	lockdep_assert_held(&gsk->gn->lock);
	list_for_each_entry(other, &gsk->grp->members, group_node) {
		if (other == gsk || !other->rxq.attached || other->client)
			continue;
		if (other->rxq.bytes >= other->rxq.limit)
			return 0;
		spare = min_t(u64, spare, other->rxq.limit - other->rxq.bytes);
	}
	return spare;
}

/* ---- delivery ---- */

/**
 * gsk_queue_schedule_evict() - have the worker evict a member, or end its hold on senders
 * @gsk: the socket; gn->lock held
 */
void gsk_queue_schedule_evict(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (!list_empty(&gsk->evict_node))
		return;
	sock_hold(&gsk->sk);
	list_add_tail(&gsk->evict_node, &gsk->gn->evict_list);
	gsk_net_schedule_locked(gsk->gn);
}

/* The member has too much unread: the worker evicts it. */
void gsk_queue_overrun(struct gsk_sock *gsk)
{
	if (gsk->overrun || !gsk->local)
		return;
	gsk->overrun = true;
	gsk_inc_stat(gsk->gn, GPE_CNT_SLOW_EVICTED);
	gsk_queue_schedule_evict(gsk);
}

/*
 * Looks four times in gsk_group.slow_timeout whether the member holds up senders, but not so
 * often that a user's many members could keep a processor busy.
 */
void gsk_queue_arm_slow_timer(struct gsk_sock *gsk)
{
	sk_reset_timer(&gsk->sk, &gsk->slow.timer,
		       jiffies +
			       max(gsk->grp->slow_timeout / 4,
				   (unsigned long)HZ / 10) +
			       1);
}

/**
 * gsk_queue_lose_state() - the member loses its state, or the copy that it was to take
 * @gsk: the socket; gn->lock held
 * @vid: the view that this is cut at
 *
 * The worker passes over its messages, and tells the engine.
 */
void gsk_queue_lose_state(struct gsk_sock *gsk, const struct gpe_vid *vid)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (gsk_vid_equal(&gsk->xfer.rx_vid, vid))
		gsk->xfer.rx_state = GSK_XFER_RX_NONE;
	if (gsk_vid_equal(&gsk->xfer.vid, vid))
		gsk->xfer.needs_state = true;
	if (gsk->closed)
		return;
	gsk->xfer.lost_vid = *vid;
	gsk->xfer.lost_pending = true;
	gsk_queue_schedule_evict(gsk);
}

/**
 * gsk_queue_discard() - pass over what a member without the state does not read
 * @gsk: the socket; gn->lock held, and gsk_wake_flush() to come
 *
 * Answers stay, since a question ends only when they are read.
 *
 * Return: false if there is more: drop the lock and call again.
 */
bool gsk_queue_discard(struct gsk_sock *gsk)
{
	struct gpe_rec *rec, *next;
	u32 budget = GSK_BATCH;

	list_for_each_entry_safe(rec, next, &gsk->rxq.unicast, link) {
		if (!gsk->xfer.discarding || !budget)
			break;
		if (rec->rpc > GPE_RPC_QUERY || rec == gsk->rxq.reading)
			continue;
		budget--;
		gsk_query_decline(gsk, rec);
		gsk_queue_del_unicast(gsk, rec);
	}
	return gsk_queue_apply_options(gsk) && budget;
}

/**
 * gsk_queue_state_lost_read() - the member has read that its queue was dropped
 * @gsk: the socket; gn->lock held
 */
void gsk_queue_state_lost_read(struct gsk_sock *gsk)
{
	gsk->xfer.discarding = false;
	gsk_hole_add(gsk, gsk->grp->next_pos - 1);
}

/* The record says that this member is to take the state: its time begins. */
static void gsk_queue_offered(struct gsk_sock *gsk,
			      const struct gpe_xfer_rec *copy)
{
	if (copy->kind != GPE_XFER_FROM_DONOR ||
	    !gsk_sock_has_addr(gsk, &copy->recipient))
		return;
	gsk->xfer.rx_vid = copy->vid;
	gsk->xfer.rx_state = GSK_XFER_RX_OFFERED;
	sk_reset_timer(&gsk->sk, &gsk->xfer.accept_timer,
		       jiffies + GSK_XFER_ACCEPT_TIMEOUT);
}

/* The most room that senders were told of. A client gets none for a state transfer. */
static u32 gsk_queue_max(const struct gsk_sock *gsk)
{
	return gsk->client ? gsk->rxq.limit_max :
			     max(gsk->rxq.limit_max, gsk->grp->xfer_limit_max);
}

static void gsk_queue_grown(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	if (!gsk->rxq.len)
		gsk->rxq.last_read = get_jiffies_64();
	/* Readers and senders look at @queued and @n_own without the lock. */
	WRITE_ONCE(gsk->rxq.len, gsk->rxq.len + 1);
	if (rec->type == GPE_REC_MSG && gsk_rec_is_own(gsk, rec)) {
		WRITE_ONCE(gsk->rxq.n_own, gsk->rxq.n_own + 1);
		WRITE_ONCE(gsk->rxq.own_bytes, gsk->rxq.own_bytes +
						       gsk_rec_cb(rec)->cost +
						       GSK_OWN_OVERHEAD);
		WRITE_ONCE(gsk->rxq.own_truesize,
			   gsk->rxq.own_truesize + gsk_rec_own_truesize(rec));
		return;
	}
	gsk->rxq.bytes += gsk_rec_cb(rec)->cost;
	gsk->rxq.n_credited += rec->type == GPE_REC_MSG && !rec->lossy;
	if (rec->type == GPE_REC_VIEW)
		gsk->rxq.view_bytes += gsk_view_truesize(gsk_rec_view(rec));
	if (gsk_cost_truesize(gsk->rxq.bytes) > gsk->rxq.limit)
		gsk_view_charge_schedule(gsk->gn, gsk->grp);
	if (gsk->rxq.view_bytes > GSK_VIEW_BYTES_MAX ||
	    gsk->rxq.bytes > 2ULL * gsk_queue_max(gsk))
		gsk_queue_overrun(gsk);
	if (gsk->grp->slow_timeout && gsk->rxq.n_credited && !gsk->closed &&
	    !timer_pending(&gsk->slow.timer))
		gsk_queue_arm_slow_timer(gsk);
}

/**
 * gsk_queue_rec_init() - a record is about to be given to members
 * @grp: their group
 * @rec: the record, in no list
 * @pos: its position in its group's log
 * @now: the time, of CLOCK_BOOTTIME in ns
 *
 * It has one reader, the caller, until gsk_queue_rec_done().
 */
void gsk_queue_rec_init(struct gsk_group *grp, struct gpe_rec *rec, u64 pos,
			u64 now)
{
	struct gsk_rec_cb *tag = gsk_rec_cb(rec);
	u32 len, port;

	memset(tag, 0, sizeof(*tag));
	tag->pos = pos;
	tag->tstamp = now;
	tag->refs = 1;
	tag->cost = GPE_RECORD_COST;
	grp->log_cost += GPE_RECORD_COST;
	if (rec->type != GPE_REC_MSG)
		return;
	len = gpe_msg_len(rec, &port);
	tag->cost += len;
	grp->log_cost += len;
	if (rec->own_copy)
		tag->local_port = port;
}

/**
 * gsk_queue_coalesce_view() - take a view out of a queue, since the next one replaces it
 * @gsk: an attached socket; gn->lock held
 * @old: the view, directly before the new one in the log
 *
 * A member that reads no views needs only the view of each message to all. Without this,
 * the views behind one unread message would pile up until the member is evicted.
 */
void gsk_queue_coalesce_view(struct gsk_sock *gsk, struct gpe_rec *old)
{
	u64 pos = gsk_rec_pos(old);

	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->rxq.cursor || gsk_rec_pos(gsk->rxq.cursor) >= pos ||
	    gsk->rxq.n_rejoins || gsk_sock_reads_views(gsk) ||
	    pos <= gsk->query.unchecked_view)
		return;
	if (gsk_rec_pos(gsk->rxq.cursor) > gsk->rxq.coalesced_to)
		gsk->rxq.coalesced_from = pos;
	else if (gsk->rxq.coalesced_to != gsk->grp->last_superseded)
		return;
	gsk->rxq.coalesced_to = pos;
	gsk_queue_account_del(gsk, old);
	gsk_rec_put(gsk->gn, gsk->grp, old, false);
}

/* Has the worker catch up with this socket, see defer.c. */
static void gsk_queue_defer(struct gsk_sock *gsk)
{
	struct gsk_net *gn = gsk->gn;

	if (list_empty(&gn->deferred))
		gsk_net_schedule_locked(gn);
	if (list_empty(&gsk->rxq.deferred_node))
		list_add_tail(&gsk->rxq.deferred_node, &gn->deferred);
}

/* Adds a record of the log to the queue. @unfiltered: the filter has yet to see it. */
static void gsk_queue_add(struct gsk_sock *gsk, struct gpe_rec *rec,
			  bool unfiltered)
{
	gsk_rec_cb(rec)->refs++;
	gsk_rec_cb(rec)->credit_refs += gsk_rec_holds_credit(gsk, rec);
	gsk_queue_grown(gsk, rec);
	if (unlikely(unfiltered) && !gsk->filter.unfiltered) {
		gsk_mark_set(gsk, &gsk->filter.unfiltered, rec);
		gsk_queue_defer(gsk);
	}
	if (!gsk->rxq.cursor) {
		gsk->rxq.cursor = rec;
		if (!gsk_queue_seek(gsk))
			gsk_queue_defer(gsk);
	}
	if (gsk_queue_peek(gsk))
		gsk_wake_sock(gsk, GSK_WAKE_READ);
}

/**
 * gsk_queue_deliver() - a record has been appended to the log for this member
 * @gsk: an attached member; gn->lock held
 * @rec: the record
 */
void gsk_queue_deliver(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	bool filter = gsk_filter_attached(gsk) && rec->type == GPE_REC_MSG,
	     defer;
	struct gsk_rec_cb *tag = gsk_rec_cb(rec);

	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk_rec_is_for(gsk, rec))
		return;
	gsk->dgram.missed += rec->lost;
	/* A member without unread records that wants no views passes this one
	 * at once. There may be a thousand such members.
	 */
	if (rec->type == GPE_REC_VIEW && !gsk->rxq.cursor &&
	    !gsk->rxq.n_rejoins && !gsk_sock_reads_views(gsk) &&
	    gsk->query.unchecked_view != tag->pos) {
		gsk_queue_set_view(gsk, rec);
		return;
	}
	if (tag->local_port == gsk->port && !gsk->opt.loopback) {
		tag->no_loopback = true;
		return;
	}
	defer = filter &&
		(gsk->filter.unfiltered || gsk_lock_budget_exhausted(gsk->gn) ||
		 !gsk_filter_can_record(gsk, rec));
	if ((rec->type == GPE_REC_MSG && gsk->xfer.needs_state &&
	     !gsk->rxq.cursor) ||
	    (filter && !defer && gsk_filter_try_drop(gsk, rec))) {
		gsk_query_decline(gsk, rec);
		return;
	}
	if (unlikely(rec->lossy) && gsk_dgram_try_drop(gsk, rec, false))
		return;
	if (rec->type == GPE_REC_XFER)
		gsk_queue_offered(gsk, gsk_rec_xfer(rec));
	gsk_query_check_access(gsk, rec);
	gsk_queue_add(gsk, rec, defer);
	/* A donor may wait in accept() for a copy that this one replaces. */
	if (rec->type == GPE_REC_XFER)
		gsk_wake_sock(gsk, GSK_WAKE_STATE);
}

/**
 * gsk_queue_rec_done() - the record was given to all its readers
 * @gn: the node, its lock held
 * @grp: the group
 * @rec: the record; it is freed if it has no reader
 */
void gsk_queue_rec_done(struct gsk_net *gn, struct gsk_group *grp,
			struct gpe_rec *rec)
{
	lockdep_assert_held(&gn->lock);
	if (rec->holds_credit && !gsk_rec_cb(rec)->credit_refs) {
		gsk_consumed_add(gn, rec);
		gsk_net_schedule_locked(gn);
	}
	gsk_rec_put(gn, grp, rec, false);
}

/**
 * gsk_queue_deliver_unicast() - a message for this member alone
 * @gsk: an attached member; gn->lock held
 * @rec: the message, tagged
 */
void gsk_queue_deliver_unicast(struct gsk_sock *gsk, struct gpe_rec *rec)
{
	bool filter = gsk_filter_attached(gsk) && rec->rpc <= GPE_RPC_QUERY;
	bool defer = filter && (gsk->filter.unfiltered_unicast ||
				gsk_lock_budget_exhausted(gsk->gn));

	lockdep_assert_held(&gsk->gn->lock);
	/* Messages to a client take no credit. So its queue would grow until the
	 * worker has evicted it.
	 */
	if (gsk->client && gsk->overrun)
		return;
	if (rec->rpc > GPE_RPC_QUERY) {
		if (!gsk_query_match_reply(gsk, rec))
			return;
	} else if (gsk->xfer.discarding ||
		   (filter && !defer && !gsk_filter_run(gsk, rec))) {
		gsk_query_decline(gsk, rec);
		return;
	}
	if (unlikely(rec->lossy) && gsk_dgram_try_drop(gsk, rec, true))
		return;
	gsk_query_check_access(gsk, rec);
	gsk_rec_cb(rec)->refs++;
	gsk_rec_cb(rec)->credit_refs = gsk_rec_holds_credit(gsk, rec);
	list_add_tail(&rec->link, &gsk->rxq.unicast);
	gsk_queue_grown(gsk, rec);
	if (unlikely(defer) && !gsk->filter.unfiltered_unicast) {
		gsk->filter.unfiltered_unicast = rec;
		gsk_queue_defer(gsk);
	}
	if (!gsk->filter.unfiltered_unicast)
		gsk_wake_sock(gsk, GSK_WAKE_READ);
}

/*
 * Notes that a member was away from position @from on, and is back with the
 * view @rec. False: it came back too often without reading, and is to be
 * evicted.
 */
static bool gsk_rejoin_add(struct gsk_sock *gsk, u64 from,
			   const struct gpe_rec *rec)
{
	u64 pos = gsk_rec_cb(rec)->pos;
	struct gsk_rejoin *back;

	/* Nothing before the gap is unread: go on with this view. */
	if (!gsk->rxq.cursor)
		from = pos;
	if (from == pos && !gsk->suspended)
		return true;
	if (gsk->rxq.n_rejoins == GSK_REJOINS_MAX) {
		gsk_queue_overrun(gsk);
		return false;
	}
	gsk_hole_add(gsk, pos);
	back = &gsk->rxq.rejoin[gsk->rxq.n_rejoins++];
	back->from = from;
	back->to = pos;
	back->resumed = gsk->suspended;
	return true;
}

/**
 * gsk_queue_rejoin() - an attached member is back, by a view that lists it as
 *	joined
 * @gsk: the socket; gn->lock held
 * @rec: the view, just appended
 *
 * A node that was cut off comes back without having seen a view that its
 * members are not in. So they may still be attached.
 */
void gsk_queue_rejoin(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk_rejoin_add(gsk, gsk_rec_cb(rec)->pos, rec)) {
		gsk_queue_detach(gsk, gsk_rec_cb(rec)->pos);
		return;
	}
	gsk->suspended = false;
	gsk_wake_sock(gsk, GSK_WAKE_WRITE);
}

/**
 * gsk_queue_attach() - give the member records from this view on
 * @gsk: the socket; gn->lock held
 * @rec: a view that lists it as a member, just appended
 */
void gsk_queue_attach(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk_rejoin_add(gsk, gsk->rxq.end_pos, rec))
		return;
	gsk->rxq.end_pos = 0;
	gsk->rxq.attached = true;
	list_del_init(&gsk->view_charge.detached_node);
	gsk->suspended = false;
	gsk_wake_sock(gsk, GSK_WAKE_WRITE);
}

/**
 * gsk_queue_detach() - give the member no more records; those it has stay
 * @gsk: the socket; gn->lock held
 * @end_pos: position of the first record that is not for it
 */
void gsk_queue_detach(struct gsk_sock *gsk, u64 end_pos)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->rxq.attached)
		return;
	gsk->rxq.attached = false;
	gsk->rxq.end_pos = end_pos;
	gsk->view_charge.end = gsk->grp->view_bytes;
	list_add(&gsk->view_charge.detached_node, &gsk->grp->detached);
}

/**
 * gsk_queue_purge() - pass over all that is not read
 * @gsk: the socket; gn->lock just taken, no more records to come for it
 * @budget: how many records at most
 *
 * A message to this member alone that a reader is copying is left.
 *
 * Return: true when nothing is left.
 */
bool gsk_queue_purge(struct gsk_sock *gsk, u32 budget)
{
	struct gpe_rec *rec, *next;

	gsk_lock_budget_reset(gsk->gn);
	for (; gsk->rxq.cursor && budget; budget--) {
		if (gsk_lock_budget_exhausted(gsk->gn))
			return false;
		gsk_queue_step(gsk);
	}
	list_for_each_entry_safe(rec, next, &gsk->rxq.unicast, link) {
		if (!budget)
			break;
		if (rec == gsk->rxq.reading)
			continue;
		gsk_queue_del_unicast(gsk, rec);
		budget--;
	}
	return budget;
}
