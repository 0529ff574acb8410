// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Timed quorums (Gramoli and Raynal, OPODIS 2007); rules TQ1 to TQ8 of
 * experimental.rst.
 *
 * A quorum is any set of enough random servers, so two quorums fail to
 * intersect, or miss, with a small probability. That grows with the churn, the
 * share of the servers that is replaced between them. So each register is
 * refreshed, that is, stored in a new quorum, about once in each period.
 *
 * A phase spreads from its origin as a tree over each server's sample of random
 * peers (gossip/sample.c), and the servers reply to the origin. A server has
 * the lease while its node is not suspended.
 */
#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include "gossip/gossip.h"
#include "register/timed.h"

/* The children of a server in the tree of a phase. */
#define FANOUT 4
/* Ends a request that meets only servers which it has reached before. */
#define HOPS_MAX 16
/* Phases that a server remembers. To forget a phase costs at most a retransmission. */
#define SEEN_MAX 64
#define RESEND_MIN_MS 20
#define RESEND_MAX_MS 500
#define ROUND_MS 1000
/* A refresh is due after 1/2 to 3/4 of a period, and so begins within 7/8 (TQ5). */
#define SWEEPS_PER_PERIOD 8
/* A register that cannot be stored must not keep the others from being refreshed. */
#define REFRESH_TIMEOUT_MS 2000

/* The defaults and the bounds of the options. */
#define MISS_DEFAULT 0.001
#define MISS_MIN 1e-9
#define MISS_MAX 0.5
#define CHURN_DEFAULT 0.1
#define CHURN_MAX 0.9
#define REFRESH_DEFAULT_MS 60000
#define REFRESH_MIN_MS 100

enum { REPLY_FULL = 1, REPLY_LEAVING = 2 };

/**
 * struct timed - a server
 * @reg: the handle
 * @options: with the defaults filled in
 * @gossip: the sample of peers, and the size of the view
 * @quorum: the size of a quorum in this view, or 0 if it has not been computed
 * @leased: the node is in the primary component
 * @seen: the serials of the last phases that have reached this server
 * @visits: counts those phases
 * @skew_ms: the time that changes of the view have added to the clock of refresh_now()
 * @sweep: looks for a register that is due
 * @refreshing: the register whose refresh is in progress, or NULL
 * @leaving: gsock_register_leave() was called
 * @handed_over: entries at the start of the table that have been refreshed since then
 */
struct timed {
	struct gsock_register *reg;
	struct gsock_register_options options;
	struct gossip gossip;
	unsigned int quorum;
	bool leased;
	uint64_t seen[SEEN_MAX];
	unsigned int visits;
	uint64_t skew_ms;
	struct kit_timer sweep;
	struct register_entry *refreshing;
	bool leaving;
	unsigned int handed_over;
};

/* The servers that have replied in a phase. @stays if any of them is not leaving. */
struct replies {
	bool stays;
	unsigned int count;
	struct kit_addr from[TIMED_QUORUM_MAX];
};

/**
 * struct request - a phase on its way through the tree
 * @type: TIMED_QUERY or TIMED_PROPAGATE
 * @origin: the server that runs the phase, and gets the replies
 * @serial: of the phase
 * @sent: the low bits of kit_now() at @origin
 * @budget: how many further servers the request is to reach
 * @hops: how often it may be passed on
 * @entry: the key, with the value to store or the newest that @origin knows
 */
struct request {
	unsigned int type;
	struct kit_addr origin;
	uint64_t serial;
	uint32_t sent;
	unsigned int budget;
	unsigned int hops;
	struct register_entry *entry;
};

/* ---- the size of a quorum (TQ1) ---- */

/*
 * Two quorums of size @q have j servers in common with a hypergeometric probability,
 * which is proportional to the weight. They miss if all j are among the @replaced.
 */
static double miss_probability(double n, double q, double replaced)
{
	double weight = 1, gone = 1, total = 0, missed = 0;
	unsigned int j;

	for (j = 0; j <= q; j++) {
		/* Two large quorums cannot have fewer servers in common than this. */
		if (j >= 2 * q - n) {
			total += weight;
			missed += weight * gone;
			weight *= (q - j) / (j + 1) * (q - j) /
				  (n - 2 * q + j + 1);
		}

		/* The probability that j + 1 given servers are all among the replaced. */
		gone *= (replaced - j) / (n - j);
	}
	return missed / total;
}

unsigned int timed_quorum_size(unsigned int n, double churn, double miss)
{
	/* The small addend keeps a rounding error from costing a survivor. */
	unsigned int survivors = n * (1 - churn) + 1e-7;
	unsigned int replaced = n - survivors;
	unsigned int step, q = 0;

	/*
	 * Find the largest size that misses too often. The steps are bounded, because
	 * the weights would overflow if the search went far beyond the result.
	 */
	for (step = 64; step; step /= 2)
		while (q + step < MIN(n, TIMED_QUORUM_MAX) &&
		       miss_probability(n, q + step, replaced) > miss)
			q += step;
	return q + 1;
}

static unsigned int quorum(struct timed *t)
{
	if (!t->quorum)
		t->quorum = timed_quorum_size(
			t->gossip.view_size, t->options.churn, t->options.miss);
	return t->quorum;
}

/* ---- refresh (TQ5 to TQ7) ---- */

/* Return the clock of the refreshes, which churn advances as well as time (TQ6). */
static uint64_t refresh_now(const struct timed *t)
{
	return kit_now(t->reg->loop) + t->skew_ms;
}

static void refreshed(void *arg, const struct gsock_register_result *result)
{
	struct timed *t = arg;

	/* After a failure the register is due again at once. */
	if (result->error)
		t->refreshing->due = 0;
	else if (t->leaving)
		t->handed_over++;
	t->refreshing = NULL;

	if (!t->reg->error)
		kit_timer_start(t->reg->loop, &t->sweep, 0);
}

/* Start at a random register, so that servers which sweep together share the work. */
static struct register_entry *find_due(struct timed *t)
{
	const struct register_table *table = &t->reg->table;
	unsigned int i, first = gossip_random(&t->gossip, REGISTER_TABLE_MAX);
	struct register_entry *e;

	for (i = 0; i < table->count; i++) {
		e = table->entries[(first + i) % table->count];
		if (e->due <= refresh_now(t))
			return e;
	}
	return NULL;
}

/*
 * Propagate the next register that is due, one at a time. Otherwise the holders of an idle
 * register would die out (TQ5). A leaving server propagates all, and then stops (TQ7).
 */
static void sweep(struct kit_timer *timer)
{
	struct timed *t = container_of(timer, struct timed, sweep);
	struct register_op op = { .propagate = true,
				  .done = refreshed,
				  .arg = t };
	struct gsock_register *r = t->reg;
	struct register_entry *e;

	kit_timer_start(r->loop, timer,
			t->options.refresh_ms / SWEEPS_PER_PERIOD);
	if (t->refreshing)
		return;

	if (t->leaving && t->handed_over == r->table.count) {
		register_closed(r, -ESHUTDOWN);
		return;
	}

	e = t->leaving ? r->table.entries[t->handed_over] : find_due(t);
	if (!e)
		return;

	op.entry = *e;
	if (register_start_op(r, &op, REFRESH_TIMEOUT_MS)) {
		kit_timer_start(r->loop, timer, RESEND_MAX_MS);
		return;
	}
	t->refreshing = e;
}

static void timed_view(struct gsock_register *r, const struct group_event *ev,
		       const struct group_member *members)
{
	struct timed *t = r->state;
	/* A join and a departure each count as half a replacement. */
	double both_sizes = t->gossip.view_size + ev->members;
	double replaced_share = (ev->joined + ev->left) / both_sizes;
	double periods = replaced_share / t->options.churn;
	unsigned int delay;

	if (!t->gossip.loop)
		gossip_init(&t->gossip, r->loop, r->dgram, ROUND_MS);
	gossip_view(&t->gossip, ev, members);
	t->quorum = 0;

	/*
	 * Churn counts as time. Otherwise a rolling restart that is faster than the
	 * period would lose all registers (TQ6).
	 */
	t->skew_ms += MIN(periods, 1) * t->options.refresh_ms;

	/* A random delay lets the first refresh of a register make the others needless. */
	delay = gossip_random(&t->gossip, ev->members / 4 + 1);
	if (!t->sweep.pending || t->sweep.expires > kit_now(r->loop) + delay)
		kit_timer_start(r->loop, &t->sweep, delay);
}

static void timed_leave(struct gsock_register *r)
{
	struct timed *t = r->state;

	if (t->leaving)
		return;
	t->leaving = true;

	/* A refresh that has begun earlier may carry an outdated value. */
	gsock_register_cancel(r, t);
	t->refreshing = NULL;
	kit_timer_start(r->loop, &t->sweep, 0);
}

/* ---- phases ---- */

/* Divide the budget of @rq among random peers. */
static void pass_on(struct timed *t, const struct request *rq)
{
	struct gossip *g = &t->gossip;
	unsigned int budget = MIN(rq->budget, g->view_size);
	unsigned int children = MIN(MIN(budget, FANOUT), g->sampled);
	unsigned int first = gossip_random(g, UINT16_MAX);

	if (!rq->hops)
		return;

	for (unsigned int i = 0; i < children; i++) {
		const struct gossip_entry *child =
			&g->sample[(first + i) % g->sampled];
		/* These differ by at most one, and add up to the budget. */
		unsigned int child_budget = (budget + i) / children;
		struct wbuf b = register_datagram(t->reg, rq->type);

		put_num(&b, rq->serial, 8);
		put_num(&b, rq->sent, 4);
		gossip_put_addr(&b, rq->origin);
		put_num(&b, child_budget, 2);
		put_num(&b, rq->hops - 1, 1);
		register_put_entry(&b, rq->entry);
		register_send(t->reg, &child->addr, &b);
	}
}

/* Return whether the phase @serial is new to this server, and remember it. */
static bool first_visit(struct timed *t, uint64_t serial)
{
	unsigned int i;

	for (i = 0; i < SEEN_MAX; i++)
		if (t->seen[i] == serial)
			return false;
	t->seen[t->visits++ % SEEN_MAX] = serial;
	return true;
}

/* Store @e. Unless it is outdated, its phase is as good as a refresh. */
static bool store(struct timed *t, const struct register_entry *e)
{
	unsigned int period = t->options.refresh_ms;
	struct register_entry *held;

	if (!register_store(&t->reg->table, e))
		return false;

	/* Postpone the own refresh, or each period would cost a phase for each server (TQ5). */
	held = register_lookup(&t->reg->table, e->key);
	if (held && !register_tag_cmp(held->tag, e->tag))
		held->due = refresh_now(t) + period / 2 +
			    gossip_random(&t->gossip, period / 4);
	return true;
}

static void send_reply(struct timed *t, const struct request *rq,
		       const struct register_entry *e)
{
	struct wbuf b = register_datagram(t->reg, TIMED_REPLY);
	unsigned int flags = 0;

	if (register_full(&t->reg->table))
		flags |= REPLY_FULL;
	if (t->leaving)
		flags |= REPLY_LEAVING;

	put_num(&b, rq->serial, 8);
	put_num(&b, rq->sent, 4);
	put_num(&b, flags, 1);
	register_put_entry(&b, e);
	register_send(t->reg, &rq->origin, &b);
}

/* Pass @rq on down the tree, carry it out here, and reply to its origin. */
static void visit(struct timed *t, struct request *rq)
{
	struct register_entry e = *rq->entry;

	/* Without the lease, each side of a partition could have a quorum (TQ4). */
	if (!t->leased || !t->gossip.view_size)
		return;

	/*
	 * A server that the phase has reached before passes the whole budget on.
	 * Otherwise most trees would end short of a quorum (TQ2).
	 */
	if (first_visit(t, rq->serial) && rq->budget)
		rq->budget--;
	pass_on(t, rq);

	if (rq->type == TIMED_QUERY) {
		register_load(&t->reg->table, &e);
	} else {
		if (!store(t, &e))
			return;
		/* The acknowledgement need not repeat the value. */
		e.len = 0;
	}

	/* Reply to a repeated request too, since the first reply may have been lost (TQ3). */
	send_reply(t, rq, &e);
}

static void timed_send(struct register_op *op)
{
	struct gsock_register *r = op->reg;
	struct replies *replies = op->state;
	struct timed *t = r->state;
	unsigned int missing = quorum(t) - MIN(replies->count, quorum(t));
	struct request rq = {
		.type = op->propagate ? TIMED_PROPAGATE : TIMED_QUERY,
		.origin = t->gossip.self,
		.serial = op->serial,
		.sent = kit_now(r->loop),
		.budget = missing,
		.hops = HOPS_MAX,
		.entry = &op->entry,
	};

	if (op->sends) {
		/* A retransmission allows for the loss that has made it necessary. */
		rq.budget = 2 * missing + op->sends;
	} else {
		/* The timeout decays with each attempt, and slow replies raise it again. */
		r->resend_ms = MAX(r->resend_ms * 7 / 8, RESEND_MIN_MS);
	}

	/*
	 * Send a new register to all servers, so that each table can count the keys.
	 * Otherwise writers could create more than a refresh can store (TQ8).
	 */
	if (op->creates && !op->sends && t->leased) {
		struct wbuf b = register_datagram(r, TIMED_CREATE);

		register_put_entry(&b, &op->entry);
		register_send(r, NULL, &b);
	}

	/* This server is the root of the tree. */
	visit(t, &rq);
}

/* Only distinct servers count, so that repeated replies do not shrink the quorum (TQ3). */
static void count_reply(struct replies *replies, struct kit_addr from)
{
	unsigned int i;

	for (i = 0; i < replies->count; i++)
		if (kit_addr_equal(replies->from[i], from))
			return;
	if (i < TIMED_QUORUM_MAX)
		replies->from[replies->count++] = from;
}

static void receive_reply(struct gsock_register *r, struct kit_addr from,
			  struct rbuf *b)
{
	struct register_op *op = register_find(r, get_num(b, 8));
	uint32_t delay = kit_now(r->loop) - get_num(b, 4);
	unsigned int flags = get_num(b, 1);
	struct replies *replies;
	struct register_entry e;

	register_get_entry(b, &e);
	if (!rbuf_done(b) || !op)
		return;

	/* On a slow network, a fixed timeout would send each tree several times. */
	r->resend_ms = MAX(r->resend_ms, 2 * MIN(delay, RESEND_MAX_MS / 2));

	if (flags & REPLY_FULL)
		op->full = true;
	register_found(op, &e);
	replies = op->state;
	count_reply(replies, from);

	/* Servers that stop together must not hand over only to each other (TQ7). */
	if (!(flags & REPLY_LEAVING))
		replies->stays = true;
	if (replies->count >= quorum(r->state) && replies->stays)
		register_phase_done(op, false);
}

static void receive_request(struct timed *t, unsigned int type, struct rbuf *b)
{
	struct register_entry e;
	struct request rq = { .type = type, .entry = &e };

	rq.serial = get_num(b, 8);
	rq.sent = get_num(b, 4);
	rq.origin = gossip_get_addr(b);
	rq.budget = get_num(b, 2);
	rq.hops = get_num(b, 1);
	register_get_entry(b, &e);
	if (rbuf_done(b) && rq.hops < HOPS_MAX)
		visit(t, &rq);
}

static void timed_datagram(struct gsock_register *r, struct kit_addr from,
			   unsigned int type, struct rbuf *b)
{
	struct register_entry e;

	if (type == TIMED_QUERY || type == TIMED_PROPAGATE) {
		receive_request(r->state, type, b);
	} else if (type == TIMED_REPLY) {
		receive_reply(r, from, b);
	} else if (type == TIMED_CREATE) {
		register_get_entry(b, &e);
		if (rbuf_done(b))
			store(r->state, &e);
	}
}

static bool timed_foreign(struct gsock_register *r, const struct kit_msg *msg)
{
	struct timed *t = r->state;

	return t->gossip.view_size && gossip_message(&t->gossip, msg);
}

/* ---- the server ---- */

/* A datagram group is never suspended, so the ordinary group reports the lease (TQ4). */
static void lease_view(void *arg, const struct group_event *ev,
		       const struct group_member *members)
{
	struct gsock_register *r = arg;

	((struct timed *)r->state)->leased = true;
	kit_ignore_views(r->ordered);
}

static void lease_event(void *arg, const struct group_event *ev)
{
	struct gsock_register *r = arg;

	((struct timed *)r->state)->leased = ev->type != GROUP_EV_SUSPENDED;
}

static void timed_describe(struct gsock_register *r, struct register_info *info)
{
	struct timed *t = r->state;

	info->replica = true;
	info->available = t->leased && !t->leaving;
	if (!t->leased)
		strcpy(info->text,
		       "this node has no quorum; see 'gsockctl status'");
	else if (t->leaving)
		strcpy(info->text, "hands the registers over: if all servers "
				   "are stopping, start another");
	else
		snprintf(info->text, sizeof(info->text),
			 "quorums of %u in %u servers miss with probability %g",
			 quorum(t), t->gossip.view_size, t->options.miss);
}

static int timed_start(struct gsock_register *r,
		       const struct gsock_register_options *options)
{
	struct timed *t = r->state;
	struct gsock_register_options *o = &t->options;

	t->reg = r;
	t->sweep.fn = sweep;
	o->miss = options->miss ?: MISS_DEFAULT;
	o->churn = options->churn ?: CHURN_DEFAULT;
	o->refresh_ms = options->refresh_ms ?: REFRESH_DEFAULT_MS;

	/* In this form, the comparisons refuse a NaN too. */
	if (o->miss >= MISS_MIN && o->miss <= MISS_MAX && o->churn > 0 &&
	    o->churn <= CHURN_MAX && o->refresh_ms >= REFRESH_MIN_MS)
		return 0;
	return kit_fail(r->loop, -EINVAL,
			"timed quorums need a miss probability from 1e-9 to "
			"0.5, a churn above 0 and up to 0.9, and a refresh "
			"period of at least 100 ms");
}

static void timed_stop(struct gsock_register *r)
{
	struct timed *t = r->state;

	gossip_stop(&t->gossip);
	kit_timer_stop(r->loop, &t->sweep);
}

const struct register_quorums timed_quorums = {
	.name = "timed",
	.type = "gsock-timed-1",
	.size = sizeof(struct timed),
	.op_size = sizeof(struct replies),
	.resend_ms = RESEND_MIN_MS,
	.ordered = &(const struct kit_sock_ops){ .view = lease_view,
						 .event = lease_event,
						 .closed = register_closed },
	.start = timed_start,
	.stop = timed_stop,
	.view = timed_view,
	.send = timed_send,
	.datagram = timed_datagram,
	.foreign = timed_foreign,
	.leave = timed_leave,
	.describe = timed_describe,
};
