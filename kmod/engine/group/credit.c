// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Credit-based flow control, which gives end-to-end backpressure: a sender must
 * have credit at every receiving node before its message gets a sequence
 * number. For each group, a receiving node advertises to each sending node a
 * limit on the cumulative cost of its messages (compare MAX_DATA in QUIC, RFC
 * 9000):
 *
 *	limit = rx_bytes + window + overdraft - unread - unattributed
 *
 *	rx_bytes      cost of the sender's messages delivered so far
 *	window        an equal share of half the smallest receive limit, and a
 *	              loan if the sender is busy; see gpe_grant_lend()
 *	overdraft     extra credit for one message larger than half the window
 *	unread        the sender's messages that the slowest member has not read
 *	unattributed  an equal part of the unread messages that have no credit
 *	              entry, because their sender left or this node rejoined.
 *	              Without it, new senders could fill the same queues again.
 *
 * Windows shrink, but a limit stands once it is advertised. So the receiver also
 * keeps a budget (group/grant.c), which alone bounds its queues: less than the receive
 * limit is unread, plus one message of maximum size for each node. There are two
 * exceptions: a unicast or a client's multicast can arrive after the entry that it was
 * charged to has ended or before it began, and a message with several destinations on
 * one node needs credit for one copy only.
 *
 * A sender requests its overdrafts from all nodes at once. It can keep them while it
 * waits for the last, because an overdraft takes nothing from other senders.
 *
 * A sender gives back credit by incrementing its serial number, which
 * invalidates updates for older requests. It also reports tx_bytes, since its
 * messages in flight still use the budget.
 *
 * See also "Rules of flow control" in kmod/docs/protocol.rst.
 *
 * A struct gpe_credit, an entry, holds both directions between this node and one
 * node of the group, which may be itself: tx_* as the sender, and rx_* as the
 * receiver. The receiver recalls credit by asking the sender to give it back.
 *
 * A sender's own copy is the loopback copy of its message. A slow consumer is a
 * member whose unread messages have blocked a sender for GPE_CREDIT_SLOW_NS.
 */
#include "group/credit.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/control.h"
#include "wire/item.h"
#include "group/grant.h"
#include "group/table.h"
#include "group/unread.h"

/* Under a rate limit, requests are at least the time of so many bytes apart. */
#define GPE_CREDIT_GAP_BYTES 2048
/*
 * The interval of a request starts here and doubles with each transmission. It
 * takes effect only above the response time, so backoff begins after about
 * three repetitions. Otherwise random loss would stall a sender for long.
 */
#define GPE_CREDIT_FIRST_INTERVAL_NS (GPE_CREDIT_REQUEST_NS / 8)
/* At most so many requests of all groups are unanswered ("Request window"). */
#define GPE_CREDIT_WINDOW 128
/* They count as lost after at least this time, in which 4 Mbit/s carry as many. */
#define GPE_CREDIT_ANSWER_NS (50 * GPE_MS)
/* The timer for requests is set at least so far ahead. */
#define GPE_CREDIT_TIMER_MIN_NS (GPE_CREDIT_REQUEST_NS / 2)

/* After a slow-consumer report, this node flags its updates for so long. */
#define GPE_SLOW_FLAG_NS (2 * GPE_CREDIT_SLOW_NS)
/* A peer's report expires after this time, unless it is repeated. */
#define GPE_SLOW_EXPIRY_NS (3 * GPE_CREDIT_SLOW_NS)
/* A node makes at most GPE_CREDIT_SLOW_MAX reports in this time. */
#define GPE_SLOW_PERIOD_NS (GPE_CREDIT_SLOW_NS / 5)

static void gpe_credit_solicit(struct gpe_ctx *ctx, struct gpe_credit *cr);

/* ---- credit entries ---- */

void gpe_credit_init(struct gpe_group *grp)
{
	INIT_LIST_HEAD(&grp->credit.entries);
	INIT_LIST_HEAD(&grp->credit.borrowers);
	INIT_LIST_HEAD(&grp->credit.waiters);
	gpe_grant_set_window(grp);
}

/* Forget what this node has sent to the node of @cr, and its credit there. */
static void gpe_credit_reset_tx(struct gpe_credit *cr)
{
	list_del_init(&cr->request_link);

	cr->tx_needed = 0;
	cr->tx_bytes = 0;
	cr->tx_limit = 0;
	cr->tx_window = 0;
	cr->tx_serial = 0;
	cr->idle = 0;
	cr->slow_ns = 0;
}

/* Forget what the node of @cr has sent to this node, and its credit here. */
static void gpe_credit_reset_rx(struct gpe_credit *cr)
{
	struct gpe_group *grp = cr->grp;

	/* The node's unread messages become unattributed. */
	if (grp->unread && grp->unread->grp == grp) {
		GPE_ASSERT(grp->unread->attributed >= cr->unread);
		grp->unread->attributed -= cr->unread;
	}

	GPE_ASSERT(grp->credit.overdrafts >= cr->overdraft);
	grp->credit.overdrafts -= cr->overdraft;
	if (gpe_credit_has_loan(cr))
		grp->credit.n_borrowers--;

	list_del_init(&cr->update_link);
	list_del_init(&cr->recall_link);
	list_del_init(&cr->loan_link);
	list_del_init(&cr->wait_link);

	cr->rx_bytes = 0;
	cr->unread = 0;
	cr->rx_advertised = 0;
	cr->rx_sent = 0;
	cr->rx_serial = 0;
	cr->rx_needed = 0;
	cr->sample_bytes = 0;
	cr->overdraft = 0;
}

static void gpe_credit_del(struct gpe_credit *cr)
{
	struct gpe_group *grp = cr->grp;

	gpe_credit_reset_tx(cr);
	gpe_credit_reset_rx(cr);

	if (grp->credit.own == cr)
		grp->credit.own = NULL;
	grp->credit.n--;

	rb_erase(&cr->by_id, &grp->credit.by_id);
	list_del(&cr->list);
	gpe_free(cr);
}

void gpe_credit_free(struct gpe_group *grp)
{
	struct gpe_credit *cr, *next;

	list_for_each_entry_safe(cr, next, &grp->credit.entries, list)
		gpe_credit_del(cr);

	/* These are sums over the entries. */
	GPE_ASSERT(!grp->credit.n);
	GPE_ASSERT(!grp->credit.n_borrowers);
	GPE_ASSERT(!grp->credit.overdrafts);
}

static bool gpe_credit_less(struct rb_node *a, const struct rb_node *b)
{
	const struct gpe_credit *cr = rb_entry(a, struct gpe_credit, by_id);

	return gpe_credit_cmp(&cr->id, b) < 0;
}

/* Return the log index of @since, or 0 if it precedes this epoch. */
static u64 gpe_since_index(const struct gpe_ctx *ctx, struct gpe_vid since)
{
	return since.epoch == ctx->ep.epoch ? since.seq : 0;
}

/*
 * Return the position in this epoch's log from which the messages of node @sender to
 * node @receiver count in @grp.
 *
 * A client's multicast in flight misses a receiver that loses its members, and reaches
 * one that gets its first. The counts would then differ for good, so they restart. The
 * sender's members do not matter: its messages arrive anyway, and must stay counted.
 */
static struct gpe_vid gpe_credit_since(const struct gpe_ctx *ctx,
				       const struct gpe_group *grp, u32 sender,
				       u32 receiver)
{
	struct gpe_vid entered = gpe_group_node(grp, sender)->entered;
	struct gpe_vid since =
		gpe_vid_max(entered, gpe_group_node(grp, receiver)->since);

	return (struct gpe_vid){ .epoch = ctx->ep.epoch,
				 .seq = gpe_since_index(ctx, since) };
}

struct gpe_credit *gpe_credit_get(struct gpe_ctx *ctx, struct gpe_group *grp,
				  u32 rank)
{
	const struct gpe_epoch_node *node = &ctx->ep.nodes[rank];
	struct gpe_credit *cr = gpe_credit_find(grp, node->id, node->inc);

	if (cr)
		return cr;

	GPE_ASSERT(gpe_set_has(grp->mask, ctx->ep.self));
	GPE_ASSERT(gpe_set_has(grp->mask, rank));

	cr = gpe_alloc(sizeof(*cr));
	if (!cr)
		return NULL;

	INIT_LIST_HEAD(&cr->update_link);
	INIT_LIST_HEAD(&cr->request_link);
	INIT_LIST_HEAD(&cr->recall_link);
	INIT_LIST_HEAD(&cr->loan_link);
	INIT_LIST_HEAD(&cr->wait_link);
	cr->grp = grp;
	cr->rank = rank;
	cr->id = node->id;
	cr->inc = node->inc;
	cr->tx_since = gpe_credit_since(ctx, grp, ctx->ep.self, rank);
	cr->rx_since = gpe_credit_since(ctx, grp, rank, ctx->ep.self);
	cr->nr = ++ctx->credit.last_nr;

	list_add_tail(&cr->list, &grp->credit.entries);
	rb_add(&cr->by_id, &grp->credit.by_id, gpe_credit_less);
	grp->credit.n++;
	if (rank == ctx->ep.self)
		grp->credit.own = cr;

	/* The new entry uses a share, which leaves less for loans. */
	gpe_grant_set_window(grp);
	return cr;
}

/*
 * Like gpe_credit_get(), in a loop over ranks. @prev is the result of the last
 * iteration, or NULL. The loop leaves the list of entries in rank order, so
 * that the next such loop finds each entry without a search.
 */
static struct gpe_credit *gpe_credit_after(struct gpe_ctx *ctx,
					   struct gpe_group *grp,
					   struct gpe_credit *prev, u32 rank)
{
	struct gpe_credit *cr;

	if (prev && !list_is_last(&prev->list, &grp->credit.entries)) {
		cr = list_next_entry(prev, list);
		if (cr->rank == rank)
			return cr;
	}

	cr = gpe_credit_get(ctx, grp, rank);
	if (prev && cr)
		list_move(&cr->list, &prev->list);
	return cr;
}

/*
 * Restart each direction of @cr whose receiver has got its first member or lost its
 * last. Return the credit that was promised under the old counts.
 */
static u64 gpe_credit_restart(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	const struct gpe_group *grp = cr->grp;
	struct gpe_vid since;
	u64 promised = 0;

	since = gpe_credit_since(ctx, grp, ctx->ep.self, cr->rank);
	if (since.seq != gpe_since_index(ctx, cr->tx_since)) {
		gpe_credit_reset_tx(cr);
		cr->tx_since = since;

		/* The peer's first update is dropped if it precedes the log entry. */
		if (gpe_credit_unsolicited(grp) &&
		    gpe_set_has(grp->member_nodes, cr->rank))
			gpe_credit_solicit(ctx, cr);
	}

	since = gpe_credit_since(ctx, grp, cr->rank, ctx->ep.self);
	if (since.seq != gpe_since_index(ctx, cr->rx_since)) {
		promised = gpe_credit_promised(cr);
		gpe_credit_reset_rx(cr);
		cr->rx_since = since;
		cr->nr = ++ctx->credit.last_nr;
	}
	return promised;
}

u64 gpe_credit_sync(struct gpe_ctx *ctx, struct gpe_group *grp, bool new_epoch)
{
	struct gpe_credit *cr, *next;
	u64 promised = 0;
	u32 node;

	/* The caller has settled with the nodes of the previous view. */
	GPE_ASSERT(!grp->credit.unsettled);
	GPE_ASSERT(!grp->credit.room);

	list_for_each_entry_safe(cr, next, &grp->credit.entries, list) {
		int rank = cr->rank;

		if (new_epoch)
			rank = gpe_rank_of(ctx, cr->id, cr->inc);
		if (grp->nodes && rank >= 0 && gpe_set_has(grp->mask, rank)) {
			cr->rank = rank;
			promised += gpe_credit_restart(ctx, cr);
			continue;
		}

		promised += gpe_credit_promised(cr);
		gpe_credit_del(cr);
	}
	gpe_grant_set_window(grp);

	/* Credit outlasts the epoch. gpe_epoch_output() wakes all senders. */
	if (new_epoch)
		return promised;

	/*
	 * A group on few nodes gives credit unsolicited, without a request.
	 * Without memory for an entry, the peer has to request its credit.
	 */
	if (grp->nodes && gpe_credit_unsolicited(grp)) {
		bool has_members = gpe_set_has(grp->member_nodes, ctx->ep.self);
		struct gpe_set peers = has_members ? grp->mask :
						     grp->member_nodes;

		gpe_set_for_each(node, peers)
			gpe_credit_get(ctx, grp, node);
	}
	gpe_grant_update_all(ctx, grp);
	gpe_credit_wake(ctx, grp);
	return promised;
}

void gpe_credit_release(struct gpe_ctx *ctx, struct gpe_group *grp,
			u64 promised)
{
	if (!promised)
		return;

	GPE_ASSERT(grp->credit.promised >= promised);
	grp->credit.promised -= promised;
	gpe_grant_next(ctx, grp);

	/* gpe_credit_own_copy_fits() may now admit a local sender. */
	gpe_credit_wake(ctx, grp);
}

/*
 * The fast path treats all peers as one: @room is the least credit at any of
 * them, and @unsettled is the cost of the multicasts taken from it. Charge that
 * cost to each entry.
 */
void gpe_credit_settle(struct gpe_group *grp)
{
	struct gpe_group_credit *gc = &grp->credit;
	struct gpe_credit *cr;

	/* Disable the fast path until the next survey of all entries. */
	gc->room = 0;
	if (!gc->unsettled)
		return;

	list_for_each_entry(cr, &gc->entries, list)
		if (cr != gc->own && gpe_set_has(grp->member_nodes, cr->rank)) {
			cr->tx_bytes += gc->unsettled;
			GPE_ASSERT(cr->tx_bytes <= cr->tx_limit);
		}
	gc->unsettled = 0;
}

/*
 * Return this node's unused credit at the node of @cr. A node sends itself no
 * updates, so it computes its own limit on demand.
 */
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
	u64 reported_ns = grp->credit.slow_ns;
	const struct gpe_credit *cr;

	if (!reported_ns || ctx->now >= reported_ns + GPE_SLOW_FLAG_NS)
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
	return cr->slow_ns && ctx->now < cr->slow_ns + GPE_SLOW_EXPIRY_NS;
}

/*
 * Report a slow consumer to the whole group if the node of @cr has been blocked
 * for GPE_CREDIT_SLOW_NS. Otherwise a node that sends nothing could not know
 * why the group has stalled ("Slow consumers").
 */
static void gpe_credit_report_slow(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	struct gpe_group *grp = cr->grp;

	if (!gpe_credit_peer_blocked(cr))
		return;
	GPE_TRACE(backpressure, grp->host, cr->id);
	gpe_holdup_note(&grp->holdup, ctx->now);
	if (ctx->now < cr->rx_blocked_ns + GPE_CREDIT_SLOW_NS)
		return;

	/* Limit the rate of reports for this group, and for all together. */
	if (ctx->now < grp->credit.slow_ns + GPE_CREDIT_SLOW_NS)
		return;
	if (ctx->now >= ctx->credit.slow_ns + GPE_SLOW_PERIOD_NS) {
		ctx->credit.slow_ns = ctx->now;
		ctx->credit.n_slow = 0;
	}
	if (ctx->credit.n_slow == GPE_CREDIT_SLOW_MAX)
		return;

	GPE_ASSERT(ctx->credit.n_slow < GPE_CREDIT_SLOW_MAX);
	ctx->credit.n_slow++;
	grp->credit.slow_ns = ctx->now;
	gpe_grant_announce(ctx, grp, grp->mask);
}

/* ---- requesting and using credit ---- */

/*
 * Return the least time between requests to @rank, in ns. Without it, requests
 * would take much of a slow link.
 */
static u64 gpe_credit_gap(const struct gpe_ctx *ctx, u32 rank)
{
	if (!gpe_set_has(ctx->paced, rank))
		return 0;
	return div_u64(GPE_CREDIT_GAP_BYTES * 1000 * GPE_MS,
		       ctx->pace[rank].rate);
}

/* Queue a request to the node of @cr, and restart its backoff. */
static void gpe_credit_request_now(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	if (list_empty(&cr->request_link))
		list_add_tail(&cr->request_link, &ctx->credit.requests);
	cr->request_interval = GPE_CREDIT_FIRST_INTERVAL_NS;

	/* The request is due in this step, unless the rate limit forbids it. */
	if (ctx->now >= cr->request_ns + gpe_credit_gap(ctx, cr->rank))
		cr->request_ns = 0;
	ctx->credit.request_ns = 0;
}

/* Request credit for a message of @cost from the node of @cr. */
static void gpe_credit_request(struct gpe_ctx *ctx, struct gpe_credit *cr,
			       u32 cost)
{
	bool larger = cost > cr->tx_needed;

	if (larger)
		cr->tx_needed = cost;

	/*
	 * This node handles its own request at once. The caller checks the
	 * credit again, so suppress the wake-up of the senders.
	 */
	if (gpe_credit_is_self(cr)) {
		bool awaited = cr->awaited;

		cr->awaited = false;
		gpe_grant_request(ctx, cr, cr->tx_bytes, cr->tx_needed);
		cr->awaited = awaited;
	}

	/* Only a larger message restarts the backoff of an open request. */
	if (list_empty(&cr->request_link) || larger)
		gpe_credit_request_now(ctx, cr);
}

/* End the request to the node of @cr, if it is met. */
static void gpe_credit_request_check(struct gpe_credit *cr)
{
	if (gpe_credit_available(cr) < cr->tx_needed)
		return;

	cr->tx_needed = 0;
	list_del_init(&cr->request_link);
}

/* Request credit from the node of @cr, if it has never given any. */
static void gpe_credit_solicit(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	if (cr->tx_window || gpe_credit_is_self(cr))
		return;

	if (list_empty(&cr->request_link))
		gpe_credit_request_now(ctx, cr);
}

u64 gpe_credit_available_at(struct gpe_ctx *ctx, struct gpe_group *grp,
			    u32 rank)
{
	struct gpe_credit *cr = gpe_credit_get(ctx, grp, rank);

	if (!cr)
		return 0;

	gpe_credit_settle(grp);
	gpe_credit_solicit(ctx, cr);
	return gpe_credit_available(cr);
}

bool gpe_credit_unknown_at(struct gpe_ctx *ctx, struct gpe_group *grp, u32 rank)
{
	const struct gpe_credit *cr = gpe_credit_get(ctx, grp, rank);

	return cr && !cr->tx_window && !gpe_credit_is_self(cr);
}

/* Give back all unused credit at the node of @cr. */
static void gpe_credit_return(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	if (gpe_credit_is_self(cr)) {
		gpe_grant_return(ctx, cr, cr->tx_bytes);
		return;
	}

	/* Requests carry the new serial number until the peer replies. */
	gpe_credit_settle(cr->grp);
	cr->tx_serial++;
	cr->tx_limit = cr->tx_bytes;
	cr->grp->credit.last_cost = 0;
	gpe_credit_request_now(ctx, cr);
}

/* Withdraw the request to @cr's node, and give back what it has brought. */
static void gpe_credit_withdraw(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	cr->tx_needed = 0;
	gpe_credit_return(ctx, cr);
}

/* Return the cost of this node's messages to itself that await delivery. */
static u64 gpe_credit_own_in_flight(const struct gpe_credit *own)
{
	if (own->tx_bytes <= own->rx_bytes)
		return 0;
	return own->tx_bytes - own->rx_bytes;
}

/*
 * Return true if the sender is the only local member, and the glue limits its
 * loopback copy (@own_copy). The message then needs no credit at this node.
 */
static bool gpe_credit_own_copy_only(const struct gpe_group *grp, bool own_copy)
{
	return own_copy && list_is_singular(&grp->locals);
}

/*
 * Return true if a send may proceed although this node's entry @own lacks
 * credit, because only the sender's loopback copies are unread, which the glue
 * limits separately (gpe_ev_submit.own_copy). @ev->local_space is the free
 * queue space of the other local members.
 */
static bool gpe_credit_own_copy_fits(const struct gpe_group *grp,
				     const struct gpe_credit *own,
				     const struct gpe_ev_submit *ev)
{
	u64 need = gpe_cost(ev->len);

	if (!ev->own_copy)
		return false;

	/* Promised credit beyond the budget and the overdrafts competes for the space. */
	if (grp->credit.promised + need >
	    ev->local_space + gpe_grant_budget(grp) + grp->credit.overdrafts)
		return false;

	/* A small message must leave half of the limit for a large message. */
	if (need <= gpe_grant_window(own))
		need += grp->credit.limit / 2;

	return need + gpe_credit_own_in_flight(own) <= ev->local_space;
}

/* Return true if this node, with the entry @own, has room for its own @ev. */
static bool gpe_credit_own_fits(const struct gpe_credit *own,
				const struct gpe_ev_submit *ev)
{
	return gpe_credit_own_copy_only(own->grp, ev->own_copy) ||
	       gpe_credit_available(own) >= gpe_cost(ev->len) ||
	       gpe_credit_own_copy_fits(own->grp, own, ev);
}

/*
 * Return true if the peer of @cr gives the credit for a message of @cost without a request,
 * as its members read. It refills the window, and the overdraft of the last message.
 */
static bool gpe_credit_is_refilled(const struct gpe_credit *cr, u32 cost)
{
	if (!cr->tx_window)
		return false;
	if (!gpe_cost_is_large(cost, cr->tx_window))
		return true;
	return cost <= cr->grp->credit.last_cost;
}

/**
 * struct gpe_shortage - the receivers of a message at which credit is lacking
 * @nodes: their ranks
 * @scarcest: the other receiver with the least credit, or NULL
 * @least: that credit; U64_MAX if there is no other receiver
 * @ask_all: the credit at some peer will not suffice without a request
 * @requested: some receiver has an open request
 */
struct gpe_shortage {
	struct gpe_set nodes;
	struct gpe_credit *scarcest;
	u64 least;
	bool ask_all;
	bool requested;
};

/*
 * Examine the credit for message @ev at each node of @mask, and fill in
 * @shortage. Return 0 or -ENOMEM.
 */
static int gpe_credit_survey(struct gpe_ctx *ctx, struct gpe_group *grp,
			     struct gpe_set mask,
			     const struct gpe_ev_submit *ev,
			     struct gpe_shortage *shortage)
{
	u32 cost = gpe_cost(ev->len), rank;
	struct gpe_credit *cr = NULL;

	gpe_credit_settle(grp);

	gpe_set_for_each(rank, mask) {
		u64 available;

		cr = gpe_credit_after(ctx, grp, cr, rank);
		if (!cr)
			return -ENOMEM;

		if (cr->tx_needed)
			shortage->requested = true;

		if (gpe_credit_is_self(cr)) {
			if (!gpe_credit_own_fits(cr, ev))
				gpe_set_add(&shortage->nodes, rank);
			continue;
		}

		available = gpe_credit_available(cr);
		if (available < cost) {
			gpe_set_add(&shortage->nodes, rank);
			if (!gpe_credit_is_refilled(cr, cost))
				shortage->ask_all = true;
		}
		if (available <= shortage->least) {
			shortage->least = available;
			shortage->scarcest = cr;
		}
	}
	return 0;
}

/*
 * Request credit for a message of @cost from the nodes in @shortage. If this
 * node meets its own request at once, remove it from @shortage.
 */
static void gpe_credit_ask(struct gpe_ctx *ctx, struct gpe_group *grp,
			   struct gpe_shortage *shortage, u32 cost)
{
	u32 rank;

	/* Wait for one peer only: each wake-up costs a survey of all nodes. */
	if (shortage->least < cost)
		shortage->scarcest->awaited = true;

	gpe_set_for_each(rank, shortage->nodes) {
		bool self = rank == ctx->ep.self;
		struct gpe_credit *cr;

		/*
		 * If the peers refill the credit anyway, ask one of them only.
		 * That suffices to recover a lost update, or to have a slow
		 * consumer reported.
		 */
		if (!shortage->ask_all && !self &&
		    rank != shortage->scarcest->rank)
			continue;

		cr = gpe_credit_get(ctx, grp, rank);
		gpe_credit_request(ctx, cr, cost);
		if (!self)
			continue;

		if (gpe_credit_available(cr) >= cost)
			gpe_set_del(&shortage->nodes, rank);
		else
			cr->awaited = true;
	}
}

/* The slow path of gpe_credit_check(), which visits the entry of each node. */
static int gpe_credit_check_all(struct gpe_ctx *ctx, struct gpe_group *grp,
				struct gpe_set mask,
				const struct gpe_ev_submit *ev)
{
	struct gpe_shortage shortage = { .least = U64_MAX };
	u32 cost = gpe_cost(ev->len);

	if (gpe_credit_survey(ctx, grp, mask, ev, &shortage))
		return -ENOMEM;

	if (gpe_set_empty(shortage.nodes)) {
		/* Enable the fast path, which cannot end open requests. */
		if (!shortage.requested &&
		    gpe_set_equal(mask, grp->member_nodes))
			grp->credit.room = shortage.least;
		return GPE_BLOCK_NONE;
	}

	gpe_credit_ask(ctx, grp, &shortage, cost);
	if (gpe_set_empty(shortage.nodes))
		return GPE_BLOCK_NONE;

	/* If all peers have given enough credit, this node is the obstacle. */
	if (shortage.least >= cost)
		return GPE_BLOCK_SELF;
	return GPE_BLOCK_CREDIT;
}

/*
 * The fast path: return true if a message of @cost to @mask is a multicast for
 * which all peers are known to have given credit. Most messages are, and visit
 * no entry of a peer. Comparing addresses is cheaper than comparing the sets.
 */
static bool gpe_credit_fits_room(const struct gpe_group *grp,
				 const struct gpe_set *mask, u32 cost)
{
	return cost <= grp->credit.room && mask == &grp->member_nodes;
}

int gpe_credit_check(struct gpe_ctx *ctx, struct gpe_group *grp,
		     const struct gpe_set *mask, const struct gpe_ev_submit *ev)
{
	if (gpe_credit_fits_room(grp, mask, gpe_cost(ev->len))) {
		bool to_self = gpe_set_has(*mask, ctx->ep.self);

		if (!to_self || gpe_credit_own_fits(grp->credit.own, ev))
			return GPE_BLOCK_NONE;
	}

	return gpe_credit_check_all(ctx, grp, *mask, ev);
}

/* Consume the credit for @msg at the node of @cr. */
static void gpe_credit_use(struct gpe_credit *cr, const struct gpe_msg *msg)
{
	u32 cost = gpe_cost(msg->len);

	cr->tx_bytes += cost;

	/* Only a loopback copy, or a further copy of a unicast, may lack credit. */
	if (msg->type == GPE_IT_DATA)
		GPE_ASSERT(gpe_credit_is_self(cr) ||
			   cr->tx_bytes <= cr->tx_limit);

	/* This node advertises credit to itself only as it uses it. */
	if (gpe_credit_is_self(cr) &&
	    !gpe_credit_own_copy_only(cr->grp, msg->rec.own_copy))
		gpe_grant_advertise(cr, cr->tx_bytes);

	/* End the request, unless it was made for a larger message. */
	if (cr->tx_needed && cost >= cr->tx_needed) {
		cr->tx_needed = 0;
		list_del_init(&cr->request_link);
	}
}

void gpe_credit_charge(struct gpe_ctx *ctx, struct gpe_group *grp,
		       const struct gpe_set *mask, const struct gpe_msg *msg)
{
	struct gpe_group_credit *gc = &grp->credit;
	u32 cost = gpe_cost(msg->len), rank;
	struct gpe_credit *cr = NULL;

	gc->last_cost = mask == &grp->member_nodes ? cost : 0;

	/* On the fast path, gpe_credit_settle() charges the peers later. */
	if (gpe_credit_fits_room(grp, mask, cost)) {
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

/*
 * Handle a request of a sender. @in->limit is the cost of all that it has sent,
 * and @in->need that of its blocked message.
 */
static void gpe_credit_rx_request(struct gpe_ctx *ctx, struct gpe_credit *cr,
				  const struct gpe_credit_info *in)
{
	/* Serial numbers only grow: ignore a stale request. */
	if ((s32)(in->serial - cr->rx_serial) < 0)
		return;

	/* With a new serial number, the sender gives back its unused credit. */
	if (in->serial != cr->rx_serial) {
		cr->rx_serial = in->serial;
		gpe_grant_return(ctx, cr, in->limit);
	}

	gpe_grant_request(ctx, cr, in->limit, in->need);
	gpe_credit_report_slow(ctx, cr);
	gpe_credit_queue_update(ctx, cr);
}

/* Handle an update of a receiver. @in->need is this node's window there. */
static void gpe_credit_rx_update(struct gpe_ctx *ctx, struct gpe_credit *cr,
				 const struct gpe_credit_info *in)
{
	bool first_update = !cr->tx_window && in->need;

	cr->slow_ns = in->flags & GPE_CREDIT_SLOW ? ctx->now : 0;

	/* An update with an older serial is about credit that we gave back. */
	if (in->serial != cr->tx_serial)
		return;

	/*
	 * Repeat our own first update. The peer has dropped it if it applied
	 * the join later than we did.
	 */
	if (first_update && gpe_credit_unsolicited(cr->grp))
		gpe_credit_queue_update(ctx, cr);
	cr->tx_window = in->need;

	if (in->kind == GPE_CREDIT_RECALL) {
		gpe_credit_return(ctx, cr);
		return;
	}

	if (in->limit > cr->tx_limit) {
		cr->tx_limit = in->limit;
		gpe_credit_wake_for(ctx, cr);
	}

	gpe_credit_request_check(cr);
}

/*
 * Return the entry for @in from node @rank, or NULL if @in is to be ignored.
 * That is harmless, because a blocked sender repeats its request.
 */
static struct gpe_credit *gpe_credit_rx_entry(struct gpe_ctx *ctx, u32 rank,
					      const struct gpe_credit_info *in)
{
	struct gpe_group *grp = gpe_group_by_id(ctx, in->grp_id);
	struct gpe_vid since;

	if (!grp)
		return NULL;

	/*
	 * Groups enter a new epoch in the order of their ids. One that has not
	 * done so yet has the ranks of the last epoch.
	 */
	if (ctx->opening.active && grp->grp_id > ctx->opening.grp_id)
		return NULL;

	if (!gpe_set_has(grp->mask, ctx->ep.self) ||
	    !gpe_set_has(grp->mask, rank))
		return NULL;

	/* One of the two nodes may not have restarted the counts yet. */
	if (in->kind == GPE_CREDIT_REQUEST)
		since = gpe_credit_since(ctx, grp, rank, ctx->ep.self);
	else
		since = gpe_credit_since(ctx, grp, ctx->ep.self, rank);
	if (since.seq != in->since_index)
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

		/* An update does not say whether it answers a request. */
		if (in->kind != GPE_CREDIT_REQUEST && ctx->credit.unanswered)
			ctx->credit.unanswered--;
		if (!cr)
			continue;

		/* For eviction: its idle members, less its busy ones. */
		cr->idle = in->idle;
		if (in->kind == GPE_CREDIT_REQUEST)
			gpe_credit_rx_request(ctx, cr, in);
		else
			gpe_credit_rx_update(ctx, cr, in);
	}
}

/* ---- sending CREDIT packets ---- */

/* Fill in what requests and updates have in common. */
static void gpe_credit_put(const struct gpe_credit *cr, struct gpe_w_credit *w)
{
	w->grp_id = cpu_to_be64(cr->grp->grp_id);
	w->flags = 0;
	w->idle = cpu_to_be16(cr->grp->credit.idle);
}

static void gpe_credit_put_request(const struct gpe_ctx *ctx,
				   const struct gpe_credit *cr,
				   struct gpe_w_credit *w)
{
	gpe_credit_settle(cr->grp);
	gpe_credit_put(cr, w);
	w->since_index = cpu_to_be64(gpe_since_index(ctx, cr->tx_since));
	w->limit = cpu_to_be64(cr->tx_bytes);
	w->serial = cpu_to_be32(cr->tx_serial);
	w->need = cpu_to_be32(cr->tx_needed);
	w->kind = GPE_CREDIT_REQUEST;
}

/* Advertise all credit that the node of @cr can have now, and write it to @w. */
static void gpe_credit_put_update(const struct gpe_ctx *ctx,
				  struct gpe_credit *cr, struct gpe_w_credit *w)
{
	GPE_ASSERT(!gpe_credit_is_self(cr));

	gpe_credit_put(cr, w);
	w->since_index = cpu_to_be64(gpe_since_index(ctx, cr->rx_since));
	gpe_grant_advertise(cr, gpe_credit_rx_limit(cr));
	w->limit = cpu_to_be64(cr->rx_advertised);
	w->serial = cpu_to_be32(cr->rx_serial);
	w->need = cpu_to_be32(min(gpe_grant_window(cr), gpe_cost(GPE_MSG_MAX)));

	/* A recall ends when the node's credit is within its window again. */
	if (!gpe_credit_has_surplus(cr))
		list_del_init(&cr->recall_link);

	if (list_empty(&cr->recall_link))
		w->kind = GPE_CREDIT_UPDATE;
	else
		w->kind = GPE_CREDIT_RECALL;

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
	struct list_head *updates = &ctx->credit.updates;

	while (!list_empty(updates)) {
		struct gpe_w_credits *w;
		struct gpe_credit *cr;
		u32 rank, n = 0;

		cr = list_first_entry(updates, struct gpe_credit, update_link);
		rank = cr->rank;

		/* An unreachable peer will request credit when it needs any. */
		if (!gpe_credit_reachable(ctx, cr)) {
			list_del_init(&cr->update_link);
			continue;
		}

		w = (void *)gpe_rank_begin(ctx, rank, GPE_PK_CREDIT);
		if (!w)
			return false;

		while (n < GPE_CREDITS_MAX && !list_empty(updates)) {
			cr = list_first_entry(updates, struct gpe_credit,
					      update_link);
			if (cr->rank != rank)
				break;
			gpe_credit_put_update(ctx, cr, &w->entry[n++]);
			list_del_init(&cr->update_link);
		}
		gpe_credits_end(ctx, w, n);
	}
	return true;
}

/*
 * Return the time at which the request of @cr is to be sent next. The interval
 * is at least the peer's response time.
 */
static u64 gpe_credit_request_due(const struct gpe_ctx *ctx,
				  const struct gpe_credit *cr)
{
	u64 interval = max3(cr->request_interval, gpe_credit_gap(ctx, cr->rank),
			    ctx->ep.nodes[cr->rank].wait_ns);

	return cr->request_ns + interval;
}

/* Return true if no sender has tried again since a wake-up long ago. */
static bool gpe_credit_abandoned(const struct gpe_ctx *ctx,
				 const struct gpe_credit *cr)
{
	return cr->tx_needed && list_empty(&cr->grp->blocked_link) &&
	       ctx->now > cr->grp->woken_ns + GPE_CREDIT_IDLE_NS;
}

/*
 * A request of this node to itself needs no packet, only its timeouts. Return
 * the time at which to check them again, or U64_MAX if the request has ended.
 */
static u64 gpe_credit_poll_own(struct gpe_ctx *ctx, struct gpe_credit *own)
{
	GPE_ASSERT(gpe_credit_is_self(own));

	gpe_credit_report_slow(ctx, own);

	gpe_credit_request_check(own);
	if (!own->tx_needed)
		return U64_MAX;
	return ctx->now + GPE_CREDIT_REQUEST_MAX_NS;
}

/* Send the request of @cr, and back off. Return false if the output is full. */
static bool gpe_credit_request_send(struct gpe_ctx *ctx, struct gpe_credit *cr)
{
	struct gpe_w_credits *w;

	w = (void *)gpe_rank_begin(ctx, cr->rank, GPE_PK_CREDIT);
	if (!w)
		return false;
	gpe_credit_put_request(ctx, cr, w->entry);
	gpe_credits_end(ctx, w, 1);

	/* On a retransmission, have the failure detector watch the peer. */
	if (cr->request_ns)
		gpe_set_add(&ctx->awaited, cr->rank);

	cr->request_ns = ctx->now;
	cr->request_interval =
		min_t(u64, cr->request_interval * 2, GPE_CREDIT_REQUEST_MAX_NS);
	return true;
}

/*
 * Scan the requests again by the time @due. That follows from the peer's response time, which
 * may fall meanwhile, for example after a round trip that has spanned a pause of this host.
 */
static void gpe_credit_scan_by(struct gpe_ctx *ctx, u64 due)
{
	u64 latest = ctx->now + GPE_CREDIT_REQUEST_MAX_NS;

	ctx->credit.request_ns = min3(ctx->credit.request_ns, due, latest);
}

/* Queue the requests that are due, and note when the first of the others is. */
static void gpe_credit_request_scan(struct gpe_ctx *ctx)
{
	struct gpe_credit_state *state = &ctx->credit;
	struct gpe_credit *cr, *next;

	state->request_ns = U64_MAX;
	list_for_each_entry_safe(cr, next, &state->requests, request_link) {
		u64 due;

		if (gpe_credit_abandoned(ctx, cr))
			gpe_credit_withdraw(ctx, cr);

		if (gpe_credit_is_self(cr)) {
			due = gpe_credit_poll_own(ctx, cr);
		} else {
			due = gpe_credit_request_due(ctx, cr);
			if (due <= ctx->now && gpe_credit_reachable(ctx, cr)) {
				list_move_tail(
					&cr->request_link,
					&state->queued[!!cr->request_ns]);
				continue;
			}
		}
		gpe_credit_scan_by(ctx, due);
	}
}

/* Send requests of @queue as far as the window allows; false if the output is full. */
static bool gpe_credit_request_output(struct gpe_ctx *ctx,
				      struct list_head *queue)
{
	struct gpe_credit_state *state = &ctx->credit;

	if (ctx->now >= state->answers_at)
		state->unanswered = 0;

	while (!list_empty(queue) && state->unanswered < GPE_CREDIT_WINDOW) {
		struct gpe_credit *cr = list_first_entry(
			queue, struct gpe_credit, request_link);
		u64 timeout = max_t(u64, ctx->ep.nodes[cr->rank].wait_ns,
				    GPE_CREDIT_ANSWER_NS);

		if (gpe_credit_reachable(ctx, cr)) {
			if (!gpe_credit_request_send(ctx, cr))
				return false;
			state->unanswered++;
			state->answers_at =
				max(state->answers_at, ctx->now + timeout);
		}

		list_move_tail(&cr->request_link, &state->requests);
		gpe_credit_scan_by(ctx, gpe_credit_request_due(ctx, cr));
	}

	if (!list_empty(queue))
		gpe_timer_reduce(ctx, &state->timer, state->answers_at);
	return true;
}

/* Send the requests that are due, and set the timer for the others. */
static void gpe_credit_requests(struct gpe_ctx *ctx)
{
	struct gpe_credit_state *state = &ctx->credit;

	/* Scan only if a request is due: thousands of groups may be blocked. */
	if (ctx->now >= state->request_ns)
		gpe_credit_request_scan(ctx);

	/* The repetitions for a failed node must not delay a new request. */
	if (!gpe_credit_request_output(ctx, &state->queued[0]) ||
	    !gpe_credit_request_output(ctx, &state->queued[1]))
		return;

	if (!list_empty(&state->requests) && state->request_ns != U64_MAX)
		gpe_timer_reduce(ctx, &state->timer,
				 max(state->request_ns,
				     ctx->now + GPE_CREDIT_TIMER_MIN_NS));
}

void gpe_credit_timer(struct gpe_ctx *ctx)
{
	struct gpe_credit *cr;

	/* Repeat the recalls. gpe_credit_output() retransmits the requests. */
	list_for_each_entry(cr, &ctx->credit.recalls, recall_link)
		gpe_credit_queue_update(ctx, cr);
}

void gpe_credit_output(struct gpe_ctx *ctx)
{
	if (!gpe_data_enabled(ctx))
		return;

	if (gpe_credit_update_output(ctx))
		gpe_credit_requests(ctx);

	/* gpe_credit_timer() repeats open recalls. */
	if (!list_empty(&ctx->credit.recalls))
		gpe_timer_reduce(ctx, &ctx->credit.timer,
				 ctx->now + GPE_CREDIT_REQUEST_MAX_NS);
}
