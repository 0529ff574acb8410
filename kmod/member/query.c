// SPDX-License-Identifier: GPL-2.0
/*
 * Questions that a socket has asked. For each question the program reads a fixed
 * number of records: answers, and for each answer that does not come the reason.
 *
 * A question to all is read by the members of the view that it is sent in, so these
 * may answer. Later views list those that have left. A reason is read once all is
 * read that was delivered before it, so it follows the view that it comes from.
 *
 * If fewer answers are wanted than there are members, one that does not answer is
 * no loss as long as enough others can.
 *
 * On the wire a question has a number of the kernel's own. A program may give its
 * number to another question as soon as the first one is over, and late answers to
 * that must not count for the other.
 */
#include <linux/jiffies.h>
#include <linux/slab.h>
#include "member/query.h"
#include "member/sock.h"

/* States of a member that a question was for, 4 bits each; else GROUP_REASON_*. */
#define GSK_QUERY_OPEN 0 /* it may answer */
#define GSK_QUERY_DONE 15 /* it has answered, or nobody waits for it */

/*
 * Questions to all of a group's members on this node. Each view of the group is
 * compared with all of them.
 */
#define GSK_GROUP_QUERIES_MAX 256

/* Questions that a node, and a user, decline at once; more of them get no answer. */
#define GSK_DECLINES		4096
#define GSK_USER_DECLINES	1024

/**
 * struct gsk_query - a question
 * @list: in gsk->asks, under gn->lock
 * @number: given by the program
 * @nr: its number on the wire
 * @timeout: milliseconds from sending until it is too late to answer, 0: no limit
 * @want: answers and reasons that are still to come
 * @left: those that are still to be read
 * @n_why: reasons that are to be read
 * @n_open: members that may answer. With @over: those of them that are no loss
 * @over: not 0: no more answers count; the reason for members that are still open
 * @seen: position of the last view in the log that it was compared with
 * @pos: where in the log the last reason stands
 * @due: jiffies when it is too late to answer
 * @sent: the engine has accepted it; until then it only reserves its numbers
 * @timed: @due counts
 * @to_one: it was for one member only
 * @inc: incarnation of this node when it was sent
 * @view: members that it was for, NULL: only @one was asked, or nobody is there
 * @one: if @to_one: that member
 * @at: where the next search for a reason begins
 * @memory: bytes that it counts for in gsk_sock.rxq.own_truesize, @view included
 * @state: of each member
 */
struct gsk_query {
	struct list_head list;
	u32 number;
	u32 nr;
	u32 timeout;
	u32 want;
	u32 left;
	u32 n_why;
	u32 n_open;
	u32 over;
	u64 seen;
	u64 pos;
	unsigned long due;
	bool sent;
	bool timed;
	bool to_one;
	u64 inc;
	struct gpe_view *view;
	struct gpe_addr one;
	u32 at;
	u32 memory;
	u8 state[];
};

static u32 gsk_query_state(const struct gsk_query *ask, u32 i)
{
	return ask->state[i / 2] >> i % 2 * 4 & 15;
}

static void gsk_query_set(struct gsk_query *ask, u32 i, u32 state)
{
	u32 shift = i % 2 * 4;

	ask->state[i / 2] = (ask->state[i / 2] & ~(15 << shift)) |
			    state << shift;
}

/* How many members the question was for. */
static u32 gsk_query_n(const struct gsk_query *ask)
{
	return ask->view ? ask->view->n : 1;
}

static const struct gpe_addr *gsk_query_addr(const struct gsk_query *ask, u32 i)
{
	return ask->view ? &ask->view->m[i].addr : &ask->one;
}

static struct gsk_query *gsk_query_find(const struct gsk_sock *gsk, u32 nr)
{
	struct gsk_query *ask;

	list_for_each_entry(ask, &gsk->query.list, list)
		if (ask->nr == nr)
			return ask;
	return NULL;
}

/* The socket is charged for these bytes with its next send. */
static void gsk_query_charge(struct gsk_sock *gsk, struct gsk_query *ask,
			     int bytes)
{
	ask->memory += bytes;
	WRITE_ONCE(gsk->rxq.own_truesize, gsk->rxq.own_truesize + bytes);
}

static void gsk_query_free(struct gsk_sock *gsk, struct gsk_query *ask)
{
	list_del(&ask->list);
	gsk_query_charge(gsk, ask, -ask->memory);
	gsk->query.n--;
	gsk->grp->n_queries -= !ask->to_one;
	if (ask->view)
		gpe_view_put(ask->view);
	kfree(ask);
}

/* ---- members that do not answer ---- */

/* Member @i will not answer. If that is a loss the program is told why. */
static void gsk_query_lose(struct gsk_query *ask, u32 i, u32 why)
{
	if (gsk_query_state(ask, i) != GSK_QUERY_OPEN)
		return;
	gsk_query_set(ask, i, GSK_QUERY_DONE);
	if (--ask->n_open >= ask->want)
		return;
	ask->want--;
	ask->n_why++;
	gsk_query_set(ask, i,
		      why && why < GSK_QUERY_DONE ? why : GROUP_REASON_MISSED);
}

/* No more answers will come. gsk_query_tell() finds the members that are lost. */
static void gsk_query_over(struct gsk_query *ask, u32 why)
{
	if (ask->want)
		ask->over = why;
	ask->n_open -= ask->want;
	ask->n_why += ask->want;
	ask->want = 0;
	ask->timed = false;
}

/* ---- sending ---- */

/* The question is for the members of its view, but for the one who asks. */
static void gsk_query_view_members(struct gsk_sock *gsk, struct gsk_query *ask)
{
	const struct gpe_view *view = ask->view;
	u32 i;

	gsk_query_charge(gsk, ask, gsk_view_truesize(view));
	ask->n_open = view->n;
	for (i = 0; i < view->n; i++) {
		if (view->m[i].addr.port != gsk->port ||
		    view->m[i].addr.node != gsk->self.node)
			continue;
		gsk_query_set(ask, i, GSK_QUERY_DONE);
		ask->n_open--;
	}
	ask->want = min(ask->want, ask->n_open);
	ask->left = ask->want;
	if (ask->left)
		return;
	/* This member is alone: the program must not wait for ever. */
	gpe_view_put(ask->view);
	ask->view = NULL;
	gsk_query_set(ask, 0, GSK_QUERY_OPEN);
	ask->n_open = 1;
	ask->want = 1;
	ask->left = 1;
	gsk_query_over(ask, GROUP_REASON_NO_MEMBERS);
}

int gsk_query_new(struct gsk_sock *gsk, const struct group_query *in,
		  struct gpe_ev_submit *ev)
{
	bool one = ev->unicast || ev->anycast;
	struct gsk_query *ask, *other;
	int err = 0;

	ask = kzalloc(struct_size(ask, state, one ? 1 : GPE_MEMBERS_MAX / 2),
		      GFP_KERNEL_ACCOUNT);
	if (!ask)
		return -ENOMEM;
	ask->number = in->id;
	ask->timeout = in->timeout_ms;
	ask->to_one = one;
	ask->want = one ? 1 : in->replies ? in->replies : U32_MAX;
	ask->left = ask->want;
	ask->n_open = one;
	spin_lock_bh(&gsk->gn->lock);
	list_for_each_entry(other, &gsk->query.list, list)
		if (other->number == in->id)
			err = -EALREADY;
	if (!err && (gsk->query.n == GROUP_QUERIES_MAX ||
		     (!one && gsk->grp->n_queries == GSK_GROUP_QUERIES_MAX)))
		err = -ENOBUFS;
	if (err == -ENOBUFS)
		gsk_inc_stat(gsk->gn, GPE_CNT_LIMIT_QUERIES);
	if (!err) {
		ask->seen = gsk->grp->next_pos - 1;
		do {
			ask->nr = gsk_id_next(&gsk->query.last_id, U32_MAX);
		} while (gsk_query_find(gsk, ask->nr));
		ev->query_id = ask->nr;
		list_add_tail(&ask->list, &gsk->query.list);
		gsk_query_charge(gsk, ask, ksize(ask));
		gsk->query.n++;
		gsk->grp->n_queries += !one;
	}
	spin_unlock_bh(&gsk->gn->lock);
	if (err)
		kfree(ask);
	return err;
}

/* Sets the timer to end at @due, unless it ends before. */
static void gsk_query_wait(struct gsk_sock *gsk, unsigned long due)
{
	if (!timer_pending(&gsk->query.timer) ||
	    time_before(due, gsk->query.timer.expires))
		sk_reset_timer(&gsk->sk, &gsk->query.timer, due);
}

bool gsk_query_sent(struct gsk_sock *gsk, const struct gpe_ev_submit *ev)
{
	struct gsk_query *ask = gsk_query_find(gsk, ev->query_id);

	lockdep_assert_held(&gsk->gn->lock);
	ask->sent = true;
	ask->inc = gsk->self.inc;
	ask->one = ev->dst;
	ask->view = ev->view;
	if (ask->view)
		gsk_query_view_members(gsk, ask);
	if (ask->timeout && ask->want) {
		ask->timed = true;
		ask->due = jiffies + msecs_to_jiffies(ask->timeout);
		gsk_query_wait(gsk, ask->due);
	}
	return ask->n_why;
}

void gsk_query_cancel(struct gsk_sock *gsk, u32 nr)
{
	spin_lock_bh(&gsk->gn->lock);
	gsk_query_free(gsk, gsk_query_find(gsk, nr));
	spin_unlock_bh(&gsk->gn->lock);
}

/* ---- views ---- */

/*
 * @view follows a view in which the members that are asked were, or had left
 * before. Both lists of members have the same order, and so have those who leave
 * with @view. So one walk finds all of them. Returns its cost.
 */
static u32 gsk_query_left(struct gsk_query *ask, const struct gpe_view *view)
{
	u32 i, at = 0, left = view->n, end = view->n + view->n_left;

	for (i = 0; i < gsk_query_n(ask) && ask->want; i++) {
		const struct gpe_addr *addr = gsk_query_addr(ask, i);

		if (!ask->to_one && at < view->n &&
		    gpe_addr_equal(&view->m[at].addr, addr)) {
			at++;
			continue;
		}
		while (ask->to_one && left < end &&
		       !gpe_addr_equal(&view->m[left].addr, addr))
			left++;
		if (left < end && gpe_addr_equal(&view->m[left].addr, addr)) {
			gsk_query_lose(ask, i,
				       GPE_REASON(view->m[left].reason));
			left++;
		}
	}
	return (2 * i + left - view->n) * GSK_COST_ENTRY;
}

int gsk_query_check_view(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	const struct gpe_view *view = gsk_rec_view(rec);
	struct gsk_query *ask;
	bool told = false;

	lockdep_assert_held(&gsk->gn->lock);
	list_for_each_entry(ask, &gsk->query.list, list) {
		u32 n_why = ask->n_why;

		if (ask->seen >= gsk_rec_pos(rec))
			continue;
		if (gsk_lock_budget_exhausted(gsk->gn))
			return -EAGAIN;
		ask->seen = gsk_rec_pos(rec);
		gsk->gn->cost += GSK_COST_VISIT;
		if (!ask->sent)
			continue;
		/* It has another address now: no answer comes to the old one. */
		if (ask->inc != gsk->self.inc)
			gsk_query_over(ask, GROUP_REASON_MISSED);
		else if (view->n_left)
			gsk->gn->cost += gsk_query_left(ask, view);
		if (ask->n_why == n_why)
			continue;
		ask->pos = gsk_rec_pos(rec);
		told = true;
	}
	return told;
}

/* ---- answers ---- */

static int gsk_query_whose(const struct gsk_query *ask,
			   const struct gpe_addr *addr)
{
	u32 i;

	for (i = 0; i < gsk_query_n(ask); i++)
		if (gpe_addr_equal(gsk_query_addr(ask, i), addr))
			return i;
	return -ENOENT;
}

bool gsk_query_match_reply(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	bool declines = rec->rpc == GPE_RPC_DECLINE;
	struct gpe_msg_info info;
	struct gsk_query *ask;
	int i;

	lockdep_assert_held(&gsk->gn->lock);
	gpe_msg_info(rec, &info);
	ask = gsk_query_find(gsk, info.query_id);
	if (!ask || !ask->sent || !ask->want)
		return false;
	i = gsk_query_whose(ask, &info.sender);
	if (i < 0 || gsk_query_state(ask, i) != GSK_QUERY_OPEN)
		return false;
	ask->n_open--;
	gsk_query_set(ask, i, GSK_QUERY_DONE);
	/* Enough others can answer. */
	if (declines && ask->n_open >= ask->want)
		return false;
	ask->want--;
	return true;
}

void gsk_query_reply_read(struct gsk_sock *gsk, u32 nr, bool pass,
			  struct group_reply *ans)
{
	struct gsk_query *ask = gsk_query_find(gsk, nr);

	lockdep_assert_held(&gsk->gn->lock);
	if (!ask || !ask->sent)
		return;
	ans->id = ask->number;
	ans->remaining = ask->left - 1;
	if (!pass)
		return;
	ask->left--;
	if (!ask->left)
		gsk_query_free(gsk, ask);
}

/* ---- reasons are read ---- */

static void gsk_query_tell(struct gsk_sock *gsk, struct gsk_query *ask,
			   struct gsk_query_failure *out, bool pass)
{
	u32 n = gsk_query_n(ask), left, why = 0;

	for (left = n; left; left--) {
		why = gsk_query_state(ask, ask->at % n);
		if (why == GSK_QUERY_OPEN && ask->over && ask->n_open) {
			gsk_query_set(ask, ask->at, GSK_QUERY_DONE);
			ask->n_open--;
		} else if (why == GSK_QUERY_OPEN) {
			why = ask->over;
		}
		if (why != GSK_QUERY_OPEN && why != GSK_QUERY_DONE)
			break;
		ask->at = (ask->at + 1) % n;
	}
	out->from = *gsk_query_addr(ask, ask->at);
	out->reply = (struct group_reply){ .reason = why };
	if (pass) {
		gsk_query_set(ask, ask->at, GSK_QUERY_DONE);
		ask->n_why--;
	}
	gsk_query_reply_read(gsk, ask->nr, pass, &out->reply);
}

bool gsk_query_next_failure(struct gsk_sock *gsk, u64 pos,
			    struct gsk_query_failure *out, bool pass)
{
	struct gsk_query *ask;

	lockdep_assert_held(&gsk->gn->lock);
	list_for_each_entry(ask, &gsk->query.list, list) {
		if (!ask->n_why || ask->pos >= pos)
			continue;
		if (out)
			gsk_query_tell(gsk, ask, out, pass);
		return true;
	}
	return false;
}

void gsk_query_timeout(struct timer_list *t)
{
	struct gsk_sock *gsk = timer_container_of(gsk, t, query.timer);
	struct gsk_query *ask;

	spin_lock_bh(&gsk->gn->lock);
	list_for_each_entry(ask, &gsk->query.list, list) {
		if (!ask->timed)
			continue;
		if (time_before(jiffies, ask->due)) {
			gsk_query_wait(gsk, ask->due);
			continue;
		}
		gsk_query_over(ask, GROUP_REASON_TIMEOUT);
	}
	spin_unlock_bh(&gsk->gn->lock);
	gsk->sk.sk_data_ready(&gsk->sk);
	sock_put(&gsk->sk);
}

void gsk_query_purge(struct gsk_sock *gsk)
{
	spin_lock_bh(&gsk->gn->lock);
	/* Each question may be the last one that keeps a large view. */
	while (gsk_has_queries(gsk)) {
		gsk_query_free(gsk, list_first_entry(&gsk->query.list,
						     struct gsk_query, list));
		gsk_lock_yield(gsk->gn);
	}
	spin_unlock_bh(&gsk->gn->lock);
	/* The node may end soon after this, and the timer takes its lock. */
	sk_stop_timer_sync(&gsk->sk, &gsk->query.timer);
}

/* ---- questions that are not read ---- */

void gsk_query_decline(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	struct gsk_net *gn = gsk->gn;
	struct gsk_decline *decline;
	struct gpe_msg_info info;

	lockdep_assert_held(&gn->lock);
	if (rec->rpc != GPE_RPC_QUERY ||
	    gsk_rec_cb(rec)->local_port == gsk->port || gsk->gone)
		return;
	if (gn->n_declines >= GSK_DECLINES ||
	    gsk->usage.user->n_declines >= GSK_USER_DECLINES) {
		gsk_inc_stat(gn, GPE_CNT_LIMIT_QUERIES);
		return;
	}
	decline = kzalloc(sizeof(*decline), GFP_ATOMIC | __GFP_NOWARN);
	if (!decline)
		return;
	gpe_msg_info(rec, &info);
	decline->port = gsk->port;
	decline->to = info.sender;
	decline->number = info.query_id;
	list_add_tail(&decline->list, &gn->declines);
	gn->n_declines++;
	gsk->query.n_declines++;
	gsk->usage.user->n_declines++;
	gsk_net_schedule_locked(gn);
}

void gsk_query_purge_declines(struct gsk_net *gn)
{
	struct gsk_decline *decline, *next;

	lockdep_assert_held(&gn->lock);
	list_for_each_entry_safe(decline, next, &gn->declines, list) {
		list_del(&decline->list);
		kfree(decline);
	}
	gn->n_declines = 0;
}
