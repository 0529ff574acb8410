// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Flow control, receiver side: divide the receive limit among the senders, and
 * return credit as members read.
 *
 * The budget is 7/8 of the limit. The unread messages and all credit that is
 * outstanding stay within the budget plus one message of maximum size for each node.
 * The last eighth is left for the records that need no credit, such as views.
 * Windows add up to the budget at most, so it is reached only while a node has
 * more than its window. That node is then asked to give back its credit.
 *
 * The receive limit is that of the local member with the smallest. Each sending
 * node has an entry (struct gpe_credit), and a window, which is its share of
 * half the limit plus a loan while it is busy. A large message, which exceeds half of
 * the window, gets an overdraft: extra credit that is repaid as messages are read.
 * Each node can have one, so no sender waits for the large message of another.
 *
 * Unread messages are unattributed if no entry counts them, as after their sender
 * has left. They reduce the credit of all senders.
 *
 * The count of unread messages (struct gpe_unread) belongs to the group's name,
 * because sockets keep their queues when the node rejoins. It passes to the next
 * group of that name, and gpe_unread.grp is its present owner, or NULL.
 */
#include "group/grant.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "group/credit.h"
#include "group/local.h"
#include "group/table.h"
#include "group/unread.h"

/* Value of gpe_msg.credit if the sender has no credit entry. */
#define GPE_CREDIT_NO_ENTRY 0

/* An update is sent when this fraction of the sender's window has been freed. */
#define GPE_UPDATE_DIVISOR_SHARE 4
#define GPE_UPDATE_DIVISOR_LOAN 2

/* The round trips from sending a safe message until its credit has returned. */
#define GPE_SAFE_CREDIT_ROUNDS 2

/*
 * The receive limit is to be this many times what is read in a round trip. A sender
 * gets half of the limit, half of that can wait for an update, and the credit of a
 * safe message takes two round trips.
 */
#define GPE_LIMIT_ROUNDS 8
/* The least cost of the messages in a sample of the read rate. */
#define GPE_LIMIT_SAMPLE_BYTES 65536

void gpe_grant_set_window(struct gpe_group *grp)
{
	struct gpe_group_credit *gc = &grp->credit;
	u32 n_nodes = max(gpe_set_count(grp->mask), 1U);
	const struct gpe_local *smallest;
	u32 loan = 0;

	/* Otherwise the shares could exceed the budget. */
	GPE_ASSERT(gc->n <= n_nodes);

	smallest = rb_entry_safe(rb_first(&gc->limits), struct gpe_local,
				 by_limit);
	if (smallest) {
		u32 spare;

		/* All nodes share half of the smallest limit ("Credit"). */
		gc->limit = smallest->limit;
		gc->share = gc->limit / 2 / n_nodes;

		/*
		 * The busy senders divide the rest of the budget ("Loans"). A
		 * node without an entry uses no share.
		 */
		spare = gpe_grant_budget(grp) - gc->n * gc->share;
		loan = spare / max(gc->n_borrowers, 1U);
	} else {
		/* Without a local member, nothing is queued here. */
		gc->limit = U32_MAX;
		gc->share = GPE_LIMIT_SLACK;
	}

	gc->nodes_max = max(gc->nodes_max, n_nodes);
	gc->loan_window = min(gc->share + loan, gc->limit / 2);
	gc->recall_due = true;
}

/*
 * Return each sender's share of unread bytes whose sender has no credit entry.
 */
static u64 gpe_grant_unattributed(const struct gpe_group *grp)
{
	const struct gpe_unread *u = grp->unread;
	u32 n_nodes;

	if (!u || u->bytes <= u->attributed)
		return 0;

	n_nodes = max(gpe_set_count(grp->mask), 1U);
	return div_u64(u->bytes - u->attributed, n_nodes) + 1;
}

/* Return the cost of all messages that local members of @grp have not read. */
static u64 gpe_grant_unread(const struct gpe_group *grp)
{
	return grp->unread ? grp->unread->bytes : 0;
}

/* Return the cost of all messages that are unread, or that may still arrive. */
static u64 gpe_grant_committed(const struct gpe_group *grp)
{
	return grp->credit.promised + gpe_grant_unread(grp);
}

/* Return what is left of the budget and the overdrafts; negative if exceeded. */
static s64 gpe_grant_free(const struct gpe_group *grp)
{
	u64 allowed = gpe_grant_budget(grp) + grp->credit.overdrafts;

	return allowed - gpe_grant_committed(grp);
}

u64 gpe_credit_rx_limit(const struct gpe_credit *cr)
{
	s64 more = (s64)gpe_grant_window(cr) + cr->overdraft - cr->unread -
		   gpe_grant_unattributed(cr->grp) - gpe_credit_promised(cr);

	/* The budget caps the increase, and an advertised limit never falls. */
	more = min(more, gpe_grant_free(cr->grp));
	return cr->rx_advertised + max_t(s64, more, 0);
}

void gpe_grant_advertise(struct gpe_credit *cr, u64 limit)
{
	if (limit <= cr->rx_advertised)
		return;
	cr->grp->credit.promised += limit - cr->rx_advertised;
	cr->rx_advertised = limit;
}

void gpe_credit_queue_update(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	if (gpe_credit_is_self(cr))
		gpe_credit_wake_for(ctx, cr);
	else if (list_empty(&cr->update_link))
		list_add_tail(&cr->update_link, &ctx->credit.updates);
}

void gpe_credit_wake(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	if (!list_empty(&grp->blocked_link))
		gpe_group_wake(ctx, grp);
}

void gpe_credit_wake_for(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	if (cr->awaited)
		gpe_credit_wake(ctx, cr->grp);
	cr->awaited = false;
}

/* ---- requests, overdrafts and recalls ---- */

/*
 * Ask the peers that have more credit than their window to give it back.
 * Otherwise idle senders could keep the budget from the others ("Recall").
 */
static void gpe_grant_recall(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_credit *cr;

	grp->credit.recall_due = false;

	list_for_each_entry(cr, &grp->credit.entries, list) {
		if (gpe_credit_is_self(cr) || !gpe_credit_has_surplus(cr))
			continue;

		list_move_tail(&cr->recall_link, &ctx->credit.recalls);
		gpe_credit_queue_update(ctx, cr);
	}
}

static bool gpe_grant_is_large(const struct gpe_credit *cr, u32 cost)
{
	return gpe_cost_is_large(cost, gpe_grant_window(cr));
}

/* Return the cost of the largest message that @grp permits. */
static u32 gpe_grant_cost_max(const struct gpe_group *grp)
{
	return gpe_cost(grp->props.msg_max ?: GPE_MSG_MAX);
}

/*
 * Record that the queues of @grp can exceed the budget by @bytes. The limits on the
 * node's backlog and on the host's queues follow, since they are meant for faulty peers.
 */
static void gpe_grant_note_overdraft(struct gpe_ctx *ctx, struct gpe_group *grp,
				     u64 bytes)
{
	struct gpe_unread *u = grp->unread;

	if (!u || bytes <= u->overdraft_max)
		return;

	ctx->limits += bytes - u->overdraft_max;
	u->overdraft_max = bytes;
}

u32 gpe_msg_overdraft_max(const struct gpe_rec *rec)
{
	if (!rec->holds_credit)
		return 0;
	return container_of(rec, const struct gpe_msg, rec)
		->unread->overdraft_max;
}

static void gpe_grant_set_overdraft(struct gpe_ctx *ctx, struct gpe_credit *cr,
				    u32 overdraft)
{
	struct gpe_group *grp = cr->grp;

	GPE_ASSERT(grp->credit.overdrafts >= cr->overdraft);
	grp->credit.overdrafts += overdraft - cr->overdraft;
	cr->overdraft = overdraft;
	gpe_grant_note_overdraft(ctx, grp, grp->credit.overdrafts);
}

/* Let the node of @cr overdraw its window by a large message of @cost. */
static void gpe_grant_overdraw(struct gpe_ctx *ctx, struct gpe_credit *cr,
			       u32 cost)
{
	/* Only a faulty node has a larger message. */
	cost = min(cost, gpe_grant_cost_max(cr->grp));

	if (cost > cr->overdraft)
		gpe_grant_set_overdraft(ctx, cr, cost);
}

/*
 * A message of @cost from the node of @cr has been read. Its credit repays the overdraft.
 * But after a large message, a peer gets the overdraft for another of that size. Otherwise
 * each would wait for a request to all nodes ("Overdraft").
 */
static void gpe_grant_repay(struct gpe_ctx *ctx, struct gpe_credit *cr,
			    u32 cost)
{
	u32 repaid = min(cr->overdraft, cost);

	if (unlikely(repaid))
		gpe_grant_set_overdraft(ctx, cr, cr->overdraft - repaid);
	if (unlikely(gpe_grant_is_large(cr, cost)) && !gpe_credit_is_self(cr))
		gpe_grant_overdraw(ctx, cr, cost);
}

/*
 * Meet the request of the node of @cr beyond the budget, if none of its messages is unread
 * or in flight. Otherwise it would wait for the messages of other nodes to be read,
 * by members that may be waiting for it ("One message"). Return true if it is met.
 */
static bool gpe_grant_one_message(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	struct gpe_group *grp = cr->grp;
	u64 budget = gpe_grant_budget(grp);
	u64 bound, committed;

	if (cr->unread || cr->rx_sent > cr->rx_bytes)
		return false;

	/* Without a bound, each new sender could add a message to a full queue. */
	bound = budget + (u64)grp->credit.nodes_max * gpe_grant_cost_max(grp);
	committed = gpe_grant_committed(grp) + gpe_credit_wanted(cr) -
		    cr->rx_advertised;
	if (committed > bound)
		return false;

	gpe_grant_advertise(cr, gpe_credit_wanted(cr));
	if (committed > budget)
		gpe_grant_note_overdraft(ctx, grp, committed - budget);
	return true;
}

void gpe_grant_next(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_credit *cr;

	list_for_each_entry(cr, &grp->credit.waiters, wait_link) {
		GPE_ASSERT(cr->rx_needed);
		if (cr->rx_advertised >= gpe_credit_wanted(cr))
			continue;

		if (gpe_grant_is_large(cr, cr->rx_needed))
			gpe_grant_overdraw(ctx, cr, cr->rx_needed);
		if (gpe_credit_rx_limit(cr) >= gpe_credit_wanted(cr) ||
		    gpe_grant_one_message(ctx, cr))
			gpe_credit_queue_update(ctx, cr);

		/*
		 * Recall credit if the budget cannot cover a whole window, even
		 * if it has covered this request.
		 */
		if (grp->credit.recall_due &&
		    gpe_grant_free(grp) < (s64)gpe_grant_window(cr))
			gpe_grant_recall(ctx, grp);
	}
}

static void gpe_grant_request_end(struct gpe_credit *cr)
{
	cr->rx_needed = 0;
	list_del_init(&cr->wait_link);
}

void gpe_grant_request(struct gpe_ctx *ctx, struct gpe_credit *cr, u64 sent,
		       u32 needed)
{
	/* A later request, or the message itself, may have arrived first. */
	bool overtaken = sent < cr->rx_sent || sent + needed <= cr->rx_bytes;

	if (needed && !overtaken) {
		bool previous_sent = sent >= cr->rx_sent + cr->rx_needed;

		/* The request for a new message goes to the end of the queue. */
		if (!cr->rx_needed || previous_sent) {
			cr->rx_needed = 0;
			cr->rx_blocked_ns = ctx->now;
			list_move_tail(&cr->wait_link,
				       &cr->grp->credit.waiters);
		}
		cr->rx_needed = max(cr->rx_needed, needed);
		cr->rx_sent = sent;
	}

	gpe_grant_next(ctx, cr->grp);
}

void gpe_grant_return(struct gpe_ctx *ctx, struct gpe_credit *cr, u64 sent)
{
	u64 limit = clamp(sent, cr->rx_bytes, cr->rx_advertised);

	/* The messages in flight keep their part of the budget. */
	GPE_ASSERT(cr->grp->credit.promised >= gpe_credit_promised(cr));
	cr->grp->credit.promised -= cr->rx_advertised - limit;
	cr->rx_advertised = limit;
	cr->rx_sent = limit;

	/* This ends a recall and a request of the node. */
	list_del_init(&cr->recall_link);
	gpe_grant_request_end(cr);

	gpe_grant_next(ctx, cr->grp);
}

/* ---- loans ---- */

/* End the loans of the nodes that are no longer busy. Return true if any. */
static bool gpe_grant_end_idle_loans(const struct gpe_ctx *ctx,
				     struct gpe_group_credit *gc)
{
	struct gpe_credit *cr, *next;
	bool ended = false;

	list_for_each_entry_safe(cr, next, &gc->borrowers, loan_link) {
		if (ctx->now < cr->busy_ns + GPE_CREDIT_IDLE_NS)
			break;

		GPE_ASSERT(gc->n_borrowers);
		list_del_init(&cr->loan_link);
		gc->n_borrowers--;
		ended = true;
	}
	return ended;
}

/* Return the ranks of the other nodes of @grp. */
static struct gpe_set gpe_grant_others(const struct gpe_ctx *ctx,
				       const struct gpe_group *grp)
{
	return gpe_set_minus(grp->mask, gpe_set_of(ctx->ep.self));
}

/* Return true if the node of @cr, which has used half its share in @elapsed ns, is busy. */
static bool gpe_grant_is_busy(const struct gpe_ctx *ctx,
			      const struct gpe_credit *cr, u64 elapsed)
{
	u64 bound = GPE_CREDIT_BUSY_NS + ctx->ep.nodes[cr->rank].wait_ns;
	u64 farthest;

	if (elapsed < bound)
		return true;

	/* It may have waited for the credit of safe messages, which all nodes must confirm. */
	farthest = gpe_ranks_min_rtt(&ctx->ep, gpe_grant_others(ctx, cr->grp));
	return elapsed < bound + GPE_SAFE_CREDIT_ROUNDS * farthest;
}

/*
 * Give the node of @cr a loan if it is busy, that is, if its messages are read
 * fast. Otherwise the rate of a single sender would fall with the number of
 * nodes ("Loans").
 */
static void gpe_grant_lend(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	struct gpe_group_credit *gc = &cr->grp->credit;
	bool busy, changed = false;
	u64 elapsed;

	/* Measure how long the node takes to use half of its share. */
	if (cr->rx_bytes - cr->sample_bytes < gc->share / 2)
		return;
	elapsed = ctx->now - cr->sample_ns;
	cr->sample_bytes = cr->rx_bytes;
	cr->sample_ns = ctx->now;
	busy = gpe_grant_is_busy(ctx, cr, elapsed);

	if (busy) {
		cr->busy_ns = ctx->now;
		gc->busy_ns = ctx->now;
	} else {
		/*
		 * A slower sender gets a loan only in a large group in which
		 * nobody is busy. That saves updates from all the nodes.
		 */
		if (gpe_credit_unsolicited(cr->grp))
			return;
		if (ctx->now < gc->busy_ns + GPE_CREDIT_IDLE_NS)
			return;
	}

	if (!gpe_credit_has_loan(cr)) {
		gc->n_borrowers++;
		changed = true;
	}
	list_move_tail(&cr->loan_link, &gc->borrowers);
	GPE_ASSERT(gc->n_borrowers <= gc->n);

	/* A loan ends only in favour of a busy sender, so it needs no timer. */
	if (busy && gpe_grant_end_idle_loans(ctx, gc))
		changed = true;

	if (changed)
		gpe_grant_set_window(cr->grp);
}

/* ---- returning credit ---- */

/*
 * Advertise new credit to the node of @cr once enough has been freed to be
 * worth a packet. Local senders are woken at once.
 */
static void gpe_grant_update(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	u32 threshold = gpe_grant_window(cr);

	if (gpe_credit_has_loan(cr))
		threshold /= GPE_UPDATE_DIVISOR_LOAN;
	else
		threshold /= GPE_UPDATE_DIVISOR_SHARE;

	if (gpe_credit_is_self(cr) ||
	    gpe_credit_rx_limit(cr) > cr->rx_advertised + threshold)
		gpe_credit_queue_update(ctx, cr);
}

void gpe_grant_update_all(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	bool unsolicited = gpe_credit_unsolicited(grp);
	struct gpe_credit *cr;

	gpe_grant_next(ctx, grp);

	/* In a large group, a peer that never had credit must request it. */
	list_for_each_entry(cr, &grp->credit.entries, list)
		if (unsolicited || cr->rx_advertised || gpe_credit_is_self(cr))
			gpe_grant_update(ctx, cr);
}

void gpe_grant_announce(struct gpe_ctx *ctx, struct gpe_group *grp,
			struct gpe_set nodes)
{
	u32 rank;

	gpe_set_for_each(rank, nodes) {
		struct gpe_credit *cr = gpe_credit_get(ctx, grp, rank);

		/* Announcements are repeated, so one may be lost for lack of memory. */
		if (cr && !gpe_credit_is_self(cr))
			gpe_credit_queue_update(ctx, cr);
	}
}

/* Hand out the credit that the reading of messages from @cr's node has freed. */
static void gpe_grant_credit_freed(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	if (!list_empty(&cr->grp->credit.waiters))
		gpe_grant_next(ctx, cr->grp);
	gpe_grant_update(ctx, cr);
}

/*
 * Return true if the sender of @msg has counted it in the entry that matches
 * @cr. It has not if one of the two nodes has left the group since.
 */
static bool gpe_grant_counts(const struct gpe_credit *cr,
			     const struct gpe_msg *msg)
{
	if (gpe_msg_is_forwarded(msg))
		return gpe_vid_cmp(&msg->sent, &cr->rx_since) >= 0;

	if (msg->epoch != cr->rx_since.epoch)
		return msg->epoch > cr->rx_since.epoch;

	/* The entry covers its whole first epoch, or starts at a view in it. */
	if (!cr->rx_since.seq)
		return true;
	return msg->vid.epoch == msg->epoch && msg->vid.seq >= cr->rx_since.seq;
}

bool gpe_msg_bypassed_credit(const struct gpe_rec *rec)
{
	const struct gpe_msg *msg =
		container_of(rec, const struct gpe_msg, rec);

	return rec->holds_credit && gpe_msg_is_forwarded(msg) &&
	       msg->credit == GPE_CREDIT_NO_ENTRY;
}

void gpe_grant_delivered(struct gpe_ctx *ctx, struct gpe_group *grp,
			 struct gpe_msg *msg, bool read)
{
	struct gpe_credit *cr =
		gpe_credit_find(grp, msg->sender.node, msg->sender.inc);
	u32 cost = gpe_cost(msg->len);

	GPE_ASSERT(!(msg->flags & GPE_MSG_NO_CREDIT));

	/* An unread message without an entry counts as unattributed. */
	if (cr && !gpe_grant_counts(cr, msg))
		cr = NULL;
	if (!read) {
		gpe_unread_add(grp->unread, msg);
		msg->credit = cr ? cr->nr : GPE_CREDIT_NO_ENTRY;
	}
	if (!cr)
		return;

	/*
	 * The cost is no longer promised. Some messages, such as loopback
	 * copies, were sent without a promise, so make up for that first.
	 */
	cr->rx_bytes += cost;
	gpe_grant_advertise(cr, cr->rx_bytes);
	GPE_ASSERT(grp->credit.promised >= cost);
	grp->credit.promised -= cost;

	/* gpe_credit_own_copy_fits() may admit a sender once a large message is here. */
	if (cr->overdraft && gpe_grant_is_large(cr, cost) && grp->credit.own)
		gpe_credit_wake_for(ctx, grp->credit.own);

	/* A request ends when the node has used the credit that it asked for. */
	if (cr->rx_needed && cr->rx_bytes >= cr->rx_sent + cr->rx_needed)
		gpe_grant_request_end(cr);

	/* No local member has to read it, so its credit is free at once. */
	if (read) {
		gpe_grant_repay(ctx, cr, cost);
		gpe_grant_credit_freed(ctx, cr);
		return;
	}

	/* A later group of this name regards the message as unattributed. */
	cr->unread += cost;
	if (grp->unread->grp == grp)
		grp->unread->attributed += cost;
}

/* Work out the receive limit that would not slow the senders down ("Receive buffer"). */
static void gpe_grant_autotune(const struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_group_credit *gc = &grp->credit;
	struct gpe_set others = gpe_grant_others(ctx, grp);
	u64 period;
	u32 bytes;

	period = gpe_ranks_min_rtt(&ctx->ep, others) +
		 gpe_set_count(others) * GPE_CREDIT_NODE_NS;

	bytes = gpe_read_rate_sample(ctx, &gc->read_rate, period);
	gc->limit_wanted = min_t(u32, GPE_LIMIT_ROUNDS * bytes, GPE_BUFFER_MAX);
}

/* Like gpe_grant_credit_freed(), for messages that a member had to read. */
static void gpe_grant_batch_read(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	const struct gpe_read_rate *rate = &cr->grp->credit.read_rate;

	/* A group with little traffic need not look at all its nodes. */
	if (ctx->now >= rate->end_ns && rate->bytes >= GPE_LIMIT_SAMPLE_BYTES)
		gpe_grant_autotune(ctx, cr->grp);

	gpe_grant_lend(ctx, cr);
	gpe_grant_credit_freed(ctx, cr);
}

/*
 * Return the credit of @rec, which all members have read, to its sender's
 * entry. Consecutive messages of one sender form a batch, whose credit is
 * handed out together. @batch is the entry of the current batch, initially
 * NULL. Return the value of @batch for the next message; after the last one,
 * the caller passes it to gpe_grant_batch_read().
 */
static struct gpe_credit *gpe_grant_msg_read(struct gpe_ctx *ctx,
					     struct gpe_rec *rec,
					     struct gpe_credit *batch)
{
	struct gpe_msg *msg = container_of(rec, struct gpe_msg, rec);
	struct gpe_group *grp = msg->unread->grp;
	struct gpe_credit *cr = batch;
	u32 cost = gpe_cost(msg->len);

	gpe_unread_sub(ctx, msg);
	if (!grp)
		return batch;

	if (!cr || cr->nr != msg->credit)
		cr = gpe_credit_find(grp, msg->sender.node, msg->sender.inc);

	/* If the message was unattributed, all senders gain credit. */
	if (!cr || cr->nr != msg->credit) {
		gpe_grant_update_all(ctx, grp);
		return batch;
	}

	if (batch && cr != batch)
		gpe_grant_batch_read(ctx, batch);

	GPE_ASSERT(cr->unread >= cost);
	GPE_ASSERT(grp->unread->attributed >= cr->unread);
	cr->unread -= cost;
	grp->unread->attributed -= cost;
	grp->credit.read_rate.bytes += cost;
	gpe_grant_repay(ctx, cr, cost);
	return cr;
}

void gpe_grant_consumed(struct gpe_ctx *ctx, struct list_head *recs)
{
	struct gpe_credit *batch = NULL;
	struct gpe_rec *rec, *next;

	list_for_each_entry_safe(rec, next, recs, link) {
		if (!rec->holds_credit) {
			gpe_rec_drop(ctx, rec);
			continue;
		}

		batch = gpe_grant_msg_read(ctx, rec, batch);
		gpe_msg_put(ctx, container_of(rec, struct gpe_msg, rec));
	}
	INIT_LIST_HEAD(recs);

	if (batch)
		gpe_grant_batch_read(ctx, batch);
}

void gpe_grant_read(struct gpe_ctx *ctx, const struct gpe_ev_read *ev)
{
	struct gpe_credit *batch = NULL;
	u32 i;

	for (i = 0; i < ev->n; i++)
		if (ev->recs[i]->holds_credit)
			batch = gpe_grant_msg_read(ctx, ev->recs[i], batch);

	if (batch)
		gpe_grant_batch_read(ctx, batch);
}

void gpe_grant_set_limit(struct gpe_ctx *ctx, struct gpe_ev_limit *ev)
{
	struct gpe_local *loc = *ev->handle;
	bool is_member;

	if (!loc)
		return;

	/* The limit is a member's key in the group's tree of limits. */
	is_member = loc->grp && !loc->client;
	if (is_member)
		gpe_local_limit_del(loc);

	ctx->limits += (s64)ev->limit - loc->limit;
	loc->limit = ev->limit;

	if (is_member) {
		gpe_local_limit_add(loc);
		gpe_grant_update_all(ctx, loc->grp);
	}
}

static void gpe_grant_announce_idle(struct gpe_ctx *ctx, struct gpe_group *grp,
				    s16 balance)
{
	grp->credit.idle = balance;
	if (gpe_data_enabled(ctx) && gpe_set_has(grp->mask, ctx->ep.self))
		gpe_grant_announce(ctx, grp, grp->member_nodes);
}

/*
 * The balance is the number of local members that mostly wait for messages,
 * less the number that do not. Other nodes need it to tell a slow consumer from
 * a group in which all members are saturated.
 */
void gpe_grant_set_idle(struct gpe_ctx *ctx, const struct gpe_ev_idle *ev)
{
	const struct gpe_local *loc = *ev->handle;
	struct gpe_group *grp = loc ? loc->grp : NULL;

	if (!grp)
		return;

	grp->credit.idle_port = loc->port;
	gpe_grant_announce_idle(ctx, grp, ev->balance);
}

/* The members that stay may have no slow_ms, and so never replace the balance. */
void gpe_grant_withdraw_idle(struct gpe_ctx *ctx, struct gpe_group *grp,
			     u32 port)
{
	if (grp->credit.idle && grp->credit.idle_port == port)
		gpe_grant_announce_idle(ctx, grp, 0);
}
