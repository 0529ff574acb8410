// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Credit-based flow control, which gives end-to-end backpressure: a sender must
 * have credit at every receiving node before its message gets a sequence
 * number. For each group, a receiving node advertises to each sending node a
 * limit on the cumulative cost of its messages (compare MAX_DATA in QUIC, RFC
 * 9000):
 *
 *	limit = rx_bytes + window + grant - unread - unattributed
 *
 *	rx_bytes      cost of the sender's messages delivered so far
 *	window        an equal share of half the smallest receive limit, and a
 *	              loan if the sender is busy; see gpe_grant_lend()
 *	grant         extra credit for one message larger than the window
 *	unread        the sender's messages that the slowest member has not read
 *	unattributed  an equal part of the unread messages that have no credit
 *	              entry, because their sender left or this node rejoined.
 *	              Without it, new senders could fill the same queues again.
 *
 * Windows shrink, but a limit stands once it is advertised. So the receiver also
 * keeps a budget (group/grant.c), which alone bounds its queues: less than twice
 * the receive limit is unread. There are two exceptions: a unicast can arrive
 * after the view in which its sender left, and a message with several
 * destinations on one node needs credit for one copy only.
 *
 * A sender requests its grants from all nodes at once. To avoid deadlock, it gives
 * back those above a rank that makes it wait (resource ordering, Havender 1968).
 *
 * A sender gives back credit by incrementing its serial number, which
 * invalidates updates for older requests. It also reports tx_bytes, since its
 * messages in flight still use the budget. The receiver repeats GPE_CREDIT_HELD
 * while a grant is unused. So the sender also returns a grant that it no longer
 * needs.
 *
 * See also "Rules of flow control" in kmod/docs/protocol.rst.
 */
#include "group/credit.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/item.h"
#include "group/grant.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/unread.h"

/* ---- credit entries ---- */

void gpe_credit_init(struct gpe_group *grp)
{
	INIT_LIST_HEAD(&grp->credit.entries);
	INIT_LIST_HEAD(&grp->credit.borrowers);
	INIT_LIST_HEAD(&grp->credit.waiters);
	gpe_grant_set_window(grp);
}

static void gpe_credit_del(struct gpe_credit *cr)
{
	struct gpe_group *grp = cr->grp;

	if (grp->unread && grp->unread->grp == grp)
		grp->unread->attributed -= cr->unread;
	if (grp->credit.holder == cr)
		grp->credit.holder = NULL;
	if (grp->credit.own == cr)
		grp->credit.own = NULL;
	grp->credit.n_borrowers -= !list_empty(&cr->loan_link);
	grp->credit.n--;
	rb_erase(&cr->by_id, &grp->credit.by_id);
	list_del(&cr->list);
	list_del(&cr->update_link);
	list_del(&cr->request_link);
	list_del(&cr->grant_link);
	list_del(&cr->loan_link);
	list_del(&cr->wait_link);
	gpe_free(cr);
}

void gpe_credit_free(struct gpe_group *grp)
{
	struct gpe_credit *cr, *next;

	list_for_each_entry_safe(cr, next, &grp->credit.entries, list)
		gpe_credit_del(cr);
}

static bool gpe_credit_less(struct rb_node *a, const struct rb_node *b)
{
	return gpe_credit_cmp(&rb_entry(a, struct gpe_credit, by_id)->id, b) <
	       0;
}

/* Return the log index since which this node and node @rank are both in @grp, or 0. */
static u64 gpe_credit_since(struct gpe_group *grp, u32 rank)
{
	return gpe_sender_of(gpe_stage_last(grp), rank)->since;
}

struct gpe_credit *gpe_credit_get(struct gpe_ctx *ctx, struct gpe_group *grp,
				  u32 rank)
{
	const struct gpe_epoch_node *node = &ctx->ep.nodes[rank];
	struct gpe_credit *cr = gpe_credit_find(grp, node->id, node->inc);

	if (cr)
		return cr;
	cr = gpe_alloc(sizeof(*cr));
	if (!cr)
		return NULL;
	INIT_LIST_HEAD(&cr->update_link);
	INIT_LIST_HEAD(&cr->request_link);
	INIT_LIST_HEAD(&cr->grant_link);
	INIT_LIST_HEAD(&cr->loan_link);
	INIT_LIST_HEAD(&cr->wait_link);
	cr->grp = grp;
	cr->rank = rank;
	cr->id = node->id;
	cr->inc = node->inc;
	cr->since.epoch = ctx->ep.epoch;
	cr->since.seq = gpe_credit_since(grp, rank);
	cr->nr = ++ctx->credit.last_nr;
	list_add_tail(&cr->list, &grp->credit.entries);
	rb_add(&cr->by_id, &grp->credit.by_id, gpe_credit_less);
	grp->credit.n++;
	if (rank == ctx->ep.self)
		grp->credit.own = cr;
	gpe_grant_set_window(grp);
	return cr;
}

/*
 * Like gpe_credit_get(), in a loop over ranks whose last result was @prev, or NULL.
 * Such a loop sorts the list of entries, so that the next one needs no search.
 */
static struct gpe_credit *gpe_credit_after(struct gpe_ctx *ctx,
					   struct gpe_group *grp,
					   struct gpe_credit *prev, u32 rank)
{
	struct gpe_credit *cr;

	if (prev && prev->list.next != &grp->credit.entries &&
	    list_next_entry(prev, list)->rank == rank)
		return list_next_entry(prev, list);
	cr = gpe_credit_get(ctx, grp, rank);
	if (prev && cr)
		list_move(&cr->list, &prev->list);
	return cr;
}

void gpe_credit_sync(struct gpe_ctx *ctx, struct gpe_group *grp, bool new_epoch)
{
	bool in = gpe_set_has(grp->mask, ctx->ep.self);
	struct gpe_credit *cr, *next;
	u32 node;

	list_for_each_entry_safe(cr, next, &grp->credit.entries, list) {
		int rank = new_epoch ? gpe_rank_of(ctx, cr->id, cr->inc) :
				       (int)cr->rank;

		if (in && rank >= 0 && gpe_set_has(grp->mask, rank)) {
			cr->rank = rank;
			continue;
		}
		/* Its messages of earlier views may still be delivered. */
		gpe_stage_last(grp)->credit_left += gpe_credit_promised(cr);
		gpe_credit_del(cr);
	}
	gpe_grant_set_window(grp);
	/* Credit outlasts the epoch, and gpe_epoch_output() wakes all senders. */
	if (new_epoch)
		return;
	/* Without memory for an entry, the peer has to request its credit. */
	if (in && gpe_credit_unasked(grp))
		gpe_set_for_each(node, grp->mask)
			gpe_credit_get(ctx, grp, node);
	gpe_grant_update_all(ctx, grp);
	gpe_credit_wake(ctx, grp);
}

void gpe_credit_installed(struct gpe_ctx *ctx, struct gpe_stage *st)
{
	if (!st->credit_left)
		return;
	st->grp->credit.promised -= st->credit_left;
	gpe_grant_next(ctx, st->grp);
	/* gpe_credit_own_copy_fits() may now admit a local sender. */
	gpe_credit_wake(ctx, st->grp);
}

void gpe_credit_settle(struct gpe_group *grp)
{
	struct gpe_group_credit *gc = &grp->credit;
	struct gpe_credit *cr;

	gc->room = 0;
	if (!gc->unsettled)
		return;
	list_for_each_entry(cr, &gc->entries, list)
		if (cr != gc->own && gpe_set_has(grp->member_nodes, cr->rank))
			cr->tx_bytes += gc->unsettled;
	gc->unsettled = 0;
}

static u64 gpe_credit_available(const struct gpe_credit *cr)
{
	u64 limit = gpe_credit_is_self(cr) ? gpe_credit_rx_limit(cr) :
					     cr->tx_limit;

	return limit > cr->tx_bytes ? limit - cr->tx_bytes : 0;
}

/* ---- slow consumers ---- */

bool gpe_credit_peer_blocked(const struct gpe_credit *cr)
{
	return cr->rx_needed &&
	       gpe_credit_rx_limit(cr) < cr->rx_bytes + cr->rx_needed;
}

/* Return true if credit updates must carry the slow-consumer flag. */
static bool gpe_credit_local_slow(const struct gpe_ctx *ctx,
				  const struct gpe_group *grp)
{
	const struct gpe_credit *cr;

	if (!grp->credit.slow_ns ||
	    ctx->now >= grp->credit.slow_ns + 2 * GPE_CREDIT_SLOW_NS)
		return false;
	list_for_each_entry(cr, &grp->credit.waiters, wait_link)
		if (gpe_credit_peer_blocked(cr))
			return true;
	return false;
}

bool gpe_credit_is_slow(const struct gpe_ctx *ctx, const struct gpe_credit *cr)
{
	if (gpe_credit_is_self(cr))
		return gpe_credit_local_slow(ctx, cr->grp);
	return cr->slow_ns && ctx->now < cr->slow_ns + 3 * GPE_CREDIT_SLOW_NS;
}

/*
 * Report a slow consumer to the group if the node of @cr has been blocked for
 * GPE_CREDIT_SLOW_NS. Reports are rate-limited per group and per node.
 */
static void gpe_credit_report_slow(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	struct gpe_group *grp = cr->grp;

	if (!gpe_credit_peer_blocked(cr))
		return;
	GPE_TRACE(backpressure, grp->host, cr->id);
	if (ctx->now < cr->rx_blocked_ns + GPE_CREDIT_SLOW_NS ||
	    ctx->now < grp->credit.slow_ns + GPE_CREDIT_SLOW_NS)
		return;
	if (ctx->now >= ctx->credit.slow_ns + GPE_CREDIT_SLOW_NS / 5) {
		ctx->credit.slow_ns = ctx->now;
		ctx->credit.n_slow = 0;
	}
	if (ctx->credit.n_slow == GPE_CREDIT_SLOW_MAX)
		return;
	ctx->credit.n_slow++;
	grp->credit.slow_ns = ctx->now;
	gpe_grant_announce(ctx, grp, grp->mask);
}

/* ---- requesting and using credit ---- */

/* Return the least time between requests to @rank, in ns: they must leave room for data. */
static u64 gpe_credit_gap(const struct gpe_ctx *ctx, u32 rank)
{
	if (!gpe_set_has(ctx->paced, rank))
		return 0;
	return div_u64(2048 * 1000 * GPE_MS, ctx->pace[rank].rate);
}

/* Request credit from @cr's node. The backoff begins after three response times. */
static void gpe_credit_request_now(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	if (list_empty(&cr->request_link))
		list_add_tail(&cr->request_link, &ctx->credit.requests);
	cr->request_interval = GPE_CREDIT_REQUEST_NS / 8;
	if (ctx->now >= cr->request_ns + gpe_credit_gap(ctx, cr->rank))
		cr->request_ns = 0;
	ctx->credit.request_ns = 0;
}

/* Request credit for a message of @cost. With @joint, it has other receivers too. */
static void gpe_credit_request(struct gpe_ctx *ctx, struct gpe_credit *cr,
			       u32 cost, bool joint)
{
	bool larger = cost > cr->tx_needed;

	cr->tx_joint |= joint;
	if (larger)
		cr->tx_needed = cost;
	if (gpe_credit_is_self(cr)) {
		/* No wake-up: the caller rechecks the credit. */
		bool awaited = cr->awaited;

		cr->awaited = false;
		gpe_grant_request(ctx, cr, cr->tx_bytes, cr->tx_needed);
		cr->awaited = awaited;
	}
	/* With a request outstanding, only a larger message restarts the backoff. */
	if (list_empty(&cr->request_link) || larger)
		gpe_credit_request_now(ctx, cr);
}

static void gpe_credit_request_end(struct gpe_credit *cr)
{
	cr->tx_needed = 0;
	cr->tx_joint = false;
	cr->tx_refused = false;
}

u64 gpe_credit_available_at(struct gpe_ctx *ctx, struct gpe_group *grp,
			    u32 rank)
{
	struct gpe_credit *cr = gpe_credit_get(ctx, grp, rank);

	if (!cr)
		return 0;
	gpe_credit_settle(grp);
	if (!cr->tx_window && !gpe_credit_is_self(cr) &&
	    list_empty(&cr->request_link))
		gpe_credit_request_now(ctx, cr);
	return gpe_credit_available(cr);
}

/* Give back all unused credit at @cr's node; resent until a peer replies. */
static void gpe_credit_return(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	if (gpe_credit_is_self(cr)) {
		gpe_grant_return(ctx, cr, cr->tx_bytes);
		return;
	}
	gpe_credit_settle(cr->grp);
	cr->tx_serial++;
	cr->tx_limit = cr->tx_bytes;
	cr->tx_granted = false;
	gpe_credit_request_now(ctx, cr);
}

/* Withdraw the request to @cr's node, and give back what it has brought. */
static void gpe_credit_withdraw(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	gpe_credit_request_end(cr);
	gpe_credit_return(ctx, cr);
}

/*
 * Return true if the unused grant at @cr's node has expired ("Renewal"). The engine
 * does not learn when a sender gives up, so it wakes the senders at half time.
 */
static bool gpe_credit_expired(struct gpe_ctx *ctx, struct gpe_credit *cr,
			       bool granted)
{
	u64 half;

	if (!granted)
		cr->renewed_ns = ctx->now;
	half = cr->renewed_ns + GPE_CREDIT_IDLE_NS / 2;
	if (ctx->now > half && cr->grp->woken_ns <= half)
		gpe_credit_wake(ctx, cr->grp);
	return ctx->now > cr->renewed_ns + GPE_CREDIT_IDLE_NS;
}

/* Return true if a message of @cost needs a grant from @cr's node, or has one. */
static bool gpe_credit_is_large(const struct gpe_credit *cr, u32 cost)
{
	if (gpe_credit_is_self(cr))
		return cost > gpe_grant_window(cr) ||
		       (cr->grant && !cr->grant_used);
	return cost > cr->tx_window || cr->tx_granted;
}

/*
 * A sender must wait for the node of @at. Give back the grants of higher ranks:
 * holding them could deadlock.
 */
static void gpe_credit_wait_at(struct gpe_ctx *ctx, struct gpe_credit *at)
{
	struct gpe_credit *cr;

	if (at->tx_joint)
		list_for_each_entry(cr, &at->grp->credit.entries, list)
			if (cr->rank > at->rank && cr->tx_joint &&
			    gpe_credit_is_large(cr, cr->tx_needed))
				gpe_credit_withdraw(ctx, cr);
	at->awaited = true;
}

/*
 * Return true if local members would unblock a local sender just by reading
 * what was delivered to them. @cr is this node's own entry, and lacks @cost of
 * credit.
 */
static bool gpe_credit_blocked_by_unread(const struct gpe_group *grp,
					 const struct gpe_credit *cr, u32 cost)
{
	const struct gpe_credit *holder = grp->credit.holder;
	u64 in_flight =
		cr->tx_bytes > cr->rx_bytes ? cr->tx_bytes - cr->rx_bytes : 0;

	if (in_flight + cost <= (u64)gpe_grant_window(cr) + cr->grant)
		return true;
	/* The grant is needed; reading frees it only once its message is here. */
	return (!holder || holder->grant_used) &&
	       grp->credit.promised <= gpe_grant_budget(grp);
}

/* Return true if no local member but the sender reads a message with @own_copy. */
static bool gpe_credit_own_copy_only(const struct gpe_group *grp, bool own_copy)
{
	return own_copy && list_is_singular(&grp->locals);
}

/*
 * Return true if a send may proceed although this node's own entry @cr lacks
 * credit, because only the sender's loopback copies are unread, which the glue
 * limits separately (gpe_ev_submit.own_copy). @ev->local_space is the free
 * queue space of the other local members. A small message must leave half of
 * their limit for a large message. A large message uses that half, so no other
 * node may hold an unused grant.
 */
static bool gpe_credit_own_copy_fits(const struct gpe_group *grp,
				     const struct gpe_credit *cr,
				     const struct gpe_ev_submit *ev)
{
	u64 need = gpe_cost(ev->len);

	if (!ev->own_copy || grp->credit.promised + need >
				     ev->local_space + gpe_grant_budget(grp))
		return false;
	if (need <= gpe_grant_window(cr))
		need += grp->credit.limit / 2;
	if (cr->tx_bytes > cr->rx_bytes)
		need += cr->tx_bytes - cr->rx_bytes;
	return need <= ev->local_space;
}

/* Return true if this node, whose entry is @cr, has room for its own message @ev. */
static bool gpe_credit_own_fits(const struct gpe_credit *cr,
				const struct gpe_ev_submit *ev)
{
	return gpe_credit_own_copy_only(cr->grp, ev->own_copy) ||
	       gpe_credit_available(cr) >= gpe_cost(ev->len) ||
	       gpe_credit_own_copy_fits(cr->grp, cr, ev);
}

/**
 * struct gpe_shortage - the receivers of a message at which credit is lacking
 * @nodes: their ranks
 * @scarcest: the other receiver with the least credit, or NULL
 * @least: that credit; U64_MAX if there is no other receiver
 * @large: the message needs a grant at some receiver, or has one
 * @requested: some receiver has an open request
 */
struct gpe_shortage {
	struct gpe_set nodes;
	struct gpe_credit *scarcest;
	u64 least;
	bool large;
	bool requested;
};

/* Fill in @lack for message @ev to the nodes @mask. Return 0 or -ENOMEM. */
static int gpe_credit_survey(struct gpe_ctx *ctx, struct gpe_group *grp,
			     struct gpe_set mask,
			     const struct gpe_ev_submit *ev,
			     struct gpe_shortage *lack)
{
	u32 cost = gpe_cost(ev->len), rank;
	struct gpe_credit *cr = NULL;
	bool joint = gpe_set_count(mask) > 1;

	gpe_credit_settle(grp);
	gpe_set_for_each(rank, mask) {
		u64 available;

		cr = gpe_credit_after(ctx, grp, cr, rank);
		if (!cr)
			return -ENOMEM;
		lack->requested |= !!cr->tx_needed;
		if (cost >= cr->tx_needed && (cr->tx_joint || !joint))
			cr->renewed_ns = ctx->now;
		lack->large |= gpe_credit_is_large(cr, cost);
		if (gpe_credit_is_self(cr)) {
			if (!gpe_credit_own_fits(cr, ev))
				gpe_set_add(&lack->nodes, rank);
			continue;
		}
		available = gpe_credit_available(cr);
		if (available < cost)
			gpe_set_add(&lack->nodes, rank);
		if (available <= lack->least) {
			lack->least = available;
			lack->scarcest = cr;
		}
	}
	return 0;
}

/*
 * Request credit of @cost from the nodes in @lack, and remove this node if that
 * has helped. Nodes refill a window unasked, so one request suffices to recover
 * a lost update or to report a slow consumer. Senders are woken for that node only,
 * since each wake-up costs a survey of all nodes.
 */
static void gpe_credit_ask(struct gpe_ctx *ctx, struct gpe_group *grp,
			   struct gpe_shortage *lack, u32 cost, bool joint)
{
	u32 rank;

	if (lack->least < cost)
		lack->scarcest->awaited = true;
	gpe_set_for_each(rank, lack->nodes) {
		bool self = rank == ctx->ep.self;
		struct gpe_credit *cr;

		if (!lack->large && !self && rank != lack->scarcest->rank)
			continue;
		cr = gpe_credit_get(ctx, grp, rank);
		gpe_credit_request(ctx, cr, cost, joint);
		if (self && gpe_credit_available(cr) >= cost) {
			gpe_set_del(&lack->nodes, rank);
		} else if (self || cr->tx_refused) {
			/* Only a peer's update withdraws, or senders wake each other. */
			if (self)
				gpe_credit_wait_at(ctx, cr);
			cr->awaited = true;
			if (lack->large)
				break;
		}
	}
}

static int gpe_credit_check_all(struct gpe_ctx *ctx, struct gpe_group *grp,
				struct gpe_set mask,
				const struct gpe_ev_submit *ev)
{
	struct gpe_shortage lack = { .least = U64_MAX };
	u32 cost = gpe_cost(ev->len);

	if (gpe_credit_survey(ctx, grp, mask, ev, &lack))
		return -ENOMEM;
	if (!gpe_set_empty(lack.nodes))
		gpe_credit_ask(ctx, grp, &lack, cost, gpe_set_count(mask) > 1);
	else if (!lack.requested && gpe_set_equal(mask, grp->member_nodes))
		grp->credit.room = lack.least;
	if (gpe_set_empty(lack.nodes))
		return GPE_BLOCK_NONE;
	return lack.least >= cost && gpe_credit_blocked_by_unread(
					     grp, grp->credit.own, cost) ?
		       GPE_BLOCK_SELF :
		       GPE_BLOCK_CREDIT;
}

int gpe_credit_check(struct gpe_ctx *ctx, struct gpe_group *grp,
		     const struct gpe_set *mask, const struct gpe_ev_submit *ev)
{
	/* Most multicasts visit no entry of another node. */
	if (gpe_cost(ev->len) <= grp->credit.room &&
	    mask == &grp->member_nodes &&
	    (!gpe_set_has(*mask, ctx->ep.self) ||
	     gpe_credit_own_fits(grp->credit.own, ev)))
		return GPE_BLOCK_NONE;
	return gpe_credit_check_all(ctx, grp, *mask, ev);
}

static void gpe_credit_use(struct gpe_credit *cr, const struct gpe_msg *msg)
{
	u32 cost = gpe_cost(msg->len);

	cr->tx_bytes += cost;
	/* This node promises itself no credit before it uses it. */
	if (gpe_credit_is_self(cr) &&
	    !gpe_credit_own_copy_only(cr->grp, msg->rec.own_copy))
		gpe_grant_advertise(cr, cr->tx_bytes);
	/* Keep a request that was made for a larger message. */
	if (cr->tx_needed && cost >= cr->tx_needed) {
		gpe_credit_request_end(cr);
		cr->tx_granted = false;
		list_del_init(&cr->request_link);
	}
}

void gpe_credit_charge(struct gpe_ctx *ctx, struct gpe_group *grp,
		       const struct gpe_set *mask, const struct gpe_msg *msg)
{
	struct gpe_group_credit *gc = &grp->credit;
	u32 cost = gpe_cost(msg->len), rank;
	struct gpe_credit *cr = NULL;

	if (cost <= gc->room && mask == &grp->member_nodes) {
		gc->room -= cost;
		gc->unsettled += cost;
		if (gpe_set_has(*mask, ctx->ep.self))
			gpe_credit_use(gc->own, msg);
		return;
	}
	gpe_credit_settle(grp);
	gpe_set_for_each(rank, *mask) {
		cr = gpe_credit_after(ctx, grp, cr, rank);
		gpe_credit_use(cr, msg);
	}
}

/* ---- receiving CREDIT packets ---- */

/* Handle a credit request. A new serial number gives back the peer's unused credit. */
static void gpe_credit_rx_request(struct gpe_ctx *ctx, struct gpe_credit *cr,
				  const struct gpe_credit_info *in)
{
	/* Serial numbers only grow: ignore a stale request. */
	if ((s32)(in->serial - cr->rx_serial) < 0)
		return;
	if (in->serial != cr->rx_serial) {
		cr->rx_serial = in->serial;
		gpe_grant_return(ctx, cr, in->limit);
	}
	gpe_grant_request(ctx, cr, in->limit, in->need);
	gpe_credit_report_slow(ctx, cr);
	gpe_credit_queue_update(ctx, cr);
}

static void gpe_credit_rx_update(struct gpe_ctx *ctx, struct gpe_credit *cr,
				 const struct gpe_credit_info *in)
{
	cr->slow_ns = in->flags & GPE_CREDIT_SLOW ? ctx->now : 0;
	if (in->serial != cr->tx_serial)
		return;
	/* The peer has dropped our first update if it applied the join after us. */
	if (!cr->tx_window && in->need && gpe_credit_unasked(cr->grp))
		gpe_credit_queue_update(ctx, cr);
	cr->tx_window = in->need;
	if (gpe_credit_expired(ctx, cr, cr->tx_granted))
		gpe_credit_request_end(cr);
	cr->tx_granted = in->kind == GPE_CREDIT_HELD;
	if (in->kind == GPE_CREDIT_RECALL ||
	    (cr->tx_granted && !cr->tx_needed)) {
		gpe_credit_return(ctx, cr);
		return;
	}
	if (in->limit > cr->tx_limit) {
		cr->tx_limit = in->limit;
		gpe_credit_wake_for(ctx, cr);
	}
	/* A request that is met is not repeated, and remembered only for its grant. */
	if (gpe_credit_available(cr) >= cr->tx_needed)
		list_del_init(&cr->request_link);
	if (list_empty(&cr->request_link) && !cr->tx_granted)
		gpe_credit_request_end(cr);
	cr->tx_refused = (in->flags & GPE_CREDIT_WAIT) &&
			 gpe_credit_available(cr) < cr->tx_needed;
	if (cr->tx_refused)
		gpe_credit_wait_at(ctx, cr);
}

/* Return the entry for @in from node @rank, or NULL if @in is to be ignored. */
static struct gpe_credit *gpe_credit_rx_entry(struct gpe_ctx *ctx, u32 rank,
					      const struct gpe_credit_info *in)
{
	struct gpe_group *grp = gpe_group_by_id(ctx, in->grp_id);

	/* An unopened group has the ranks of the last epoch. Peers repeat requests. */
	if (!grp || (ctx->opening.active && grp->grp_id > ctx->opening.grp_id))
		return NULL;
	if (!gpe_set_has(grp->mask, ctx->ep.self) ||
	    !gpe_set_has(grp->mask, rank) ||
	    gpe_credit_since(grp, rank) != in->since_index)
		return NULL;
	return gpe_credit_get(ctx, grp, rank);
}

void gpe_credit_rx(struct gpe_ctx *ctx, struct gpe_pkt *pkt)
{
	u32 i;

	if (pkt->epoch != ctx->ep.epoch || ctx->state != GPE_ST_NORMAL) {
		gpe_count(ctx, GPE_CNT_DROP_EPOCH);
		return;
	}
	if (pkt->rank >= ctx->ep.n || pkt->rank == ctx->ep.self)
		return;
	for (i = 0; i < pkt->credit.n; i++) {
		const struct gpe_credit_info *in = &pkt->credit.c[i];
		struct gpe_credit *cr = gpe_credit_rx_entry(ctx, pkt->rank, in);

		if (!cr)
			continue;
		cr->idle = in->idle;
		if (in->kind == GPE_CREDIT_REQUEST)
			gpe_credit_rx_request(ctx, cr, in);
		else
			gpe_credit_rx_update(ctx, cr, in);
	}
}

/* ---- sending CREDIT packets ---- */

/* Fill in what requests and updates have in common. */
static void gpe_credit_put(const struct gpe_ctx *ctx,
			   const struct gpe_credit *cr, struct gpe_w_credit *w)
{
	w->grp_id = cpu_to_be64(cr->grp->grp_id);
	w->since_index = cpu_to_be64(
		cr->since.epoch == ctx->ep.epoch ? cr->since.seq : 0);
	w->flags = 0;
	w->idle = cpu_to_be16(cr->grp->credit.idle);
}

static void gpe_credit_put_request(const struct gpe_ctx *ctx,
				   const struct gpe_credit *cr,
				   struct gpe_w_credit *w)
{
	gpe_credit_settle(cr->grp);
	gpe_credit_put(ctx, cr, w);
	w->limit = cpu_to_be64(cr->tx_bytes);
	w->serial = cpu_to_be32(cr->tx_serial);
	w->need = cpu_to_be32(cr->tx_needed);
	w->kind = GPE_CREDIT_REQUEST;
}

static void gpe_credit_put_update(const struct gpe_ctx *ctx,
				  struct gpe_credit *cr, struct gpe_w_credit *w)
{
	gpe_credit_put(ctx, cr, w);
	gpe_grant_advertise(cr, gpe_credit_rx_limit(cr));
	w->limit = cpu_to_be64(cr->rx_advertised);
	w->serial = cpu_to_be32(cr->rx_serial);
	w->need = cpu_to_be32(min(gpe_grant_window(cr), gpe_cost(GPE_MSG_MAX)));
	if (!cr->grant && gpe_credit_promised(cr) <= gpe_grant_window(cr))
		list_del_init(&cr->grant_link);
	if (list_empty(&cr->grant_link))
		w->kind = GPE_CREDIT_UPDATE;
	else
		w->kind = cr->grant ? GPE_CREDIT_HELD : GPE_CREDIT_RECALL;
	if (cr->rx_needed && cr->rx_advertised < gpe_credit_wanted(cr))
		w->flags |= GPE_CREDIT_WAIT;
	if (gpe_credit_local_slow(ctx, cr->grp))
		w->flags |= GPE_CREDIT_SLOW;
}

/* Complete the packet @w, which has @n entries. */
static void gpe_credits_end(struct gpe_ctx *ctx, struct gpe_w_credits *w, u32 n)
{
	*w = (struct gpe_w_credits){ .n = n };
	gpe_control_end(ctx, (u8 *)w, sizeof(*w) + n * sizeof(w->entry[0]));
}

static bool gpe_credit_reachable(const struct gpe_ctx *ctx,
				 const struct gpe_credit *cr)
{
	return ctx->ep.nodes[cr->rank].path < GPE_PATHS_MAX;
}

/*
 * Send the queued credit updates; consecutive updates for one node share a
 * packet. Return false if the output is full.
 */
static bool gpe_credit_update_output(struct gpe_ctx *ctx)
{
	while (!list_empty(&ctx->credit.updates)) {
		struct gpe_credit *cr = list_first_entry(
			&ctx->credit.updates, struct gpe_credit, update_link);
		u32 rank = cr->rank, n = 0;
		struct gpe_w_credits *w;

		/* No path to the peer yet; it will request credit when needed. */
		if (!gpe_credit_reachable(ctx, cr)) {
			list_del_init(&cr->update_link);
			continue;
		}
		w = (void *)gpe_rank_begin(ctx, cr->rank, GPE_PK_CREDIT);
		if (!w)
			return false;
		while (n < GPE_CREDITS_MAX &&
		       !list_empty(&ctx->credit.updates)) {
			cr = list_first_entry(&ctx->credit.updates,
					      struct gpe_credit, update_link);
			if (cr->rank != rank)
				break;
			gpe_credit_put_update(ctx, cr, &w->entry[n++]);
			list_del_init(&cr->update_link);
		}
		gpe_credits_end(ctx, w, n);
	}
	return true;
}

/* Return the retransmission interval of a request, in ns: at least the response time. */
static u64 gpe_credit_rtx_interval(const struct gpe_ctx *ctx,
				   const struct gpe_credit *cr)
{
	return max3(cr->request_interval, gpe_credit_gap(ctx, cr->rank),
		    ctx->ep.nodes[cr->rank].wait_ns);
}

static void gpe_credit_request_output(struct gpe_ctx *ctx)
{
	struct gpe_credit *cr, *next;
	u64 at = U64_MAX;
	struct gpe_w_credits *w;

	list_for_each_entry_safe(cr, next, &ctx->credit.requests,
				 request_link) {
		/* No sender has tried again since the last wake-up. */
		if (cr->tx_needed && list_empty(&cr->grp->blocked_link) &&
		    ctx->now > cr->grp->woken_ns + GPE_CREDIT_IDLE_NS)
			gpe_credit_withdraw(ctx, cr);
		/* Credit from this node needs no packet, only timers. */
		if (gpe_credit_is_self(cr)) {
			if (gpe_credit_expired(ctx, cr,
					       cr->grant && !cr->grant_used))
				gpe_credit_withdraw(ctx, cr);
			gpe_credit_report_slow(ctx, cr);
			if (!cr->tx_needed)
				list_del_init(&cr->request_link);
			else
				at = min_t(u64, at,
					   ctx->now +
						   GPE_CREDIT_REQUEST_MAX_NS);
			continue;
		}
		if (cr->request_ns + gpe_credit_rtx_interval(ctx, cr) <=
			    ctx->now &&
		    gpe_credit_reachable(ctx, cr)) {
			w = (void *)gpe_rank_begin(ctx, cr->rank,
						   GPE_PK_CREDIT);
			if (!w)
				return;
			gpe_credit_put_request(ctx, cr, w->entry);
			gpe_credits_end(ctx, w, 1);
			if (cr->request_ns)
				gpe_set_add(&ctx->awaited, cr->rank);
			cr->request_ns = ctx->now;
			cr->request_interval = min_t(u64,
						     cr->request_interval * 2,
						     GPE_CREDIT_REQUEST_MAX_NS);
		}
		at = min_t(u64, at,
			   cr->request_ns + gpe_credit_rtx_interval(ctx, cr));
	}
	ctx->credit.request_ns = at;
	if (at != U64_MAX)
		gpe_timer_set(ctx, &ctx->credit.timer,
			      max_t(u64, at,
				    ctx->now + GPE_CREDIT_REQUEST_NS / 2));
}

void gpe_credit_timer(struct gpe_ctx *ctx)
{
	struct gpe_credit *cr;

	/*
	 * Repeat GPE_CREDIT_HELD and GPE_CREDIT_RECALL. Credit requests are
	 * retransmitted by gpe_credit_output().
	 */
	list_for_each_entry(cr, &ctx->credit.grants, grant_link)
		gpe_credit_queue_update(ctx, cr);
}

void gpe_credit_output(struct gpe_ctx *ctx)
{
	if (!gpe_data_enabled(ctx))
		return;
	if (gpe_credit_update_output(ctx) &&
	    !list_empty(&ctx->credit.requests)) {
		/* Avoid a scan in every step: thousands of groups may be blocked. */
		if (ctx->now >= ctx->credit.request_ns)
			gpe_credit_request_output(ctx);
		else
			gpe_timer_reduce(ctx, &ctx->credit.timer,
					 ctx->credit.request_ns);
	}
	if (!list_empty(&ctx->credit.grants))
		gpe_timer_reduce(ctx, &ctx->credit.timer,
				 ctx->now + GPE_CREDIT_REQUEST_MAX_NS);
}
