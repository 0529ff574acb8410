// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Credit: room in the receivers' queues. A sender takes it before its message
 * gets a place in a stream. Each node with members in a group tells each node
 * that sends there how much the messages of that node may cost in all:
 *
 *	limit = got + base + grant - unread - old
 *
 *	got	cost of what was delivered from that node in this epoch
 *	base	the usual room: an equal share of half the members' limit
 *	grant	room for one message that costs more than the base
 *	unread	cost of its messages that the slowest member has yet to read
 *	old	an equal share of the unread messages that count for no node:
 *		their senders have left, or this node has started afresh.
 *		Otherwise newcomers, or all senders after each fresh start,
 *		could fill the same queues once more
 *
 * A message that costs more than the base needs a grant, which comes out of the
 * other half of the members' limit. For each group a node gives one grant at a
 * time, as large as the message. It gives none while more than half of the
 * limit is unread, nor while a message may still come from a node that has left
 * with a grant. So less than twice the limit can be unread. (A message to one
 * member may come after the view in which its sender left. That one is not
 * waited for. Nor are further copies of a message to some members: the grant ends
 * when the first one is read, and another node may get the next grant meanwhile.)
 *
 * A sender asks for grants in order of rank, and has to get one before it asks
 * for the next. Resources that all take in the same order cannot deadlock
 * (Havender 1968).
 *
 * Limits are sums, not differences, so a packet that is lost, late or doubled
 * does no harm. A blocked sender repeats its question until it is answered.
 *
 * A sender that does not need its grant any more gives it back, with a new
 * serial number, so that late answers to older questions do not count. It also
 * says how much it has sent: the grant ends when all of that has come, since a
 * message that uses it may be on its way. A receiver repeats that a grant is
 * held until it is used. If it was given for a question that came later than
 * the message itself, the sender notices by that, and gives it back.
 *
 * A node that does not send learns nothing by this, though its group may stand still
 * for the sake of one reader. So when a message has waited for readers of a node for
 * long, that node says so in the limits that it tells to all nodes.
 */
#include "group/credit.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/item.h"
#include "wire/packet.h"
#include "stream/region.h"
#include "group/grant.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/unread.h"

/* ---- entries: one for each node of the latest view ---- */

static void gpe_credit_del(struct gpe_run *run, struct gpe_credit *cr)
{
	struct gpe_group *grp = cr->grp;
	bool granted = cr->granted;

	if (grp->unread && grp->unread->grp == grp)
		grp->unread->known -= cr->unread;
	list_del(&cr->list);
	list_del(&cr->work);
	list_del(&cr->ask);
	list_del(&cr->held);
	if (granted && grp->grant_rank == cr->rank) {
		grp->grant_rank = 0xff;
		gpe_grant_next(run, grp);
	}
	gpe_free(cr);
}

void gpe_credit_free(struct gpe_run *run, struct gpe_group *grp)
{
	struct gpe_credit *cr, *next;

	list_for_each_entry_safe(cr, next, &grp->credits, list) {
		cr->granted = false;
		gpe_credit_del(run, cr);
	}
	grp->grant_rank = 0xff;
}

/* A new epoch: all counts but @unread begin anew. */
static void gpe_credit_restart(struct gpe_credit *cr)
{
	cr->change = 0;
	cr->sent = 0;
	cr->limit = 0;
	cr->serial = 0;
	cr->want = 0;
	cr->got = 0;
	cr->told = 0;
	cr->their_serial = 0;
	cr->their_want = 0;
	cr->grant = 0;
	cr->granted = false;
	cr->grant_used = false;
	cr->giving_back = false;
	list_del_init(&cr->ask);
	list_del_init(&cr->held);
}

static int gpe_credit_add(struct gpe_run *run, struct gpe_group *grp, u32 rank,
			  u64 change)
{
	struct gpe_credit *cr = gpe_alloc(sizeof(*cr));

	if (!cr)
		return -ENOMEM;
	INIT_LIST_HEAD(&cr->work);
	INIT_LIST_HEAD(&cr->ask);
	INIT_LIST_HEAD(&cr->held);
	cr->grp = grp;
	cr->rank = rank;
	cr->id = run->ep.seat[rank].id;
	cr->inc = run->ep.seat[rank].inc;
	cr->change = change;
	cr->nr = ++run->credits;
	list_add_tail(&cr->list, &grp->credits);
	gpe_credit_due(run, cr);
	return 0;
}

int gpe_credit_prepare(struct gpe_run *run, struct gpe_group *grp,
		       struct gpe_set mask, u64 change)
{
	struct gpe_set have = GPE_SET_NONE;
	struct gpe_credit *cr;
	u32 seat;
	int ret;

	if (!gpe_set_has(mask, run->ep.self))
		return 0;
	list_for_each_entry(cr, &grp->credits, list) {
		int rank = gpe_rank_of(run, cr->id, cr->inc);

		if (rank >= 0)
			gpe_set_add(&have, rank);
	}
	gpe_set_for_each(seat, gpe_set_minus(mask, have)) {
		ret = gpe_credit_add(run, grp, seat, change);
		if (ret)
			return ret;
	}
	return 0;
}

void gpe_credit_sync(struct gpe_run *run, struct gpe_group *grp, bool new_epoch)
{
	bool in = gpe_set_has(grp->mask, run->ep.self);
	struct gpe_credit *cr, *next;

	gpe_credit_share(grp);
	if (new_epoch) {
		grp->grant_rank = 0xff;
		/*
		 * Messages of the epoch before may still have to be delivered, and
		 * one of them may have had the grant.
		 */
		grp->left_change = gpe_stage_now(run, grp) ? 0 : GPE_LEFT_EPOCH;
	}
	list_for_each_entry_safe(cr, next, &grp->credits, list) {
		int rank = gpe_rank_of(run, cr->id, cr->inc);

		if (!in || rank < 0 || !gpe_set_has(grp->mask, rank)) {
			if (cr->granted && !cr->grant_used && !new_epoch)
				grp->left_change = grp->latest->stamp.seq;
			gpe_credit_del(run, cr);
			continue;
		}
		cr->rank = rank;
		if (new_epoch)
			gpe_credit_restart(cr);
		gpe_credit_due(run, cr);
	}
	/* When a new epoch is open, all groups are woken in any case. */
	if (!new_epoch)
		gpe_credit_wake(run, grp);
}

void gpe_credit_installed(struct gpe_run *run, struct gpe_group *grp,
			  u64 change)
{
	if (!grp->left_change ||
	    (change < grp->left_change && grp->left_change != GPE_LEFT_EPOCH))
		return;
	grp->left_change = 0;
	gpe_grant_next(run, grp);
	/* A local sender may pass gpe_credit_apart() now. */
	gpe_credit_wake(run, grp);
}

/* ---- room for a message of this node ---- */

static struct gpe_credit *gpe_credit_rank(const struct gpe_group *grp, u32 rank)
{
	struct gpe_credit *cr;

	list_for_each_entry(cr, &grp->credits, list)
		if (cr->rank == rank)
			return cr;
	return NULL;
}

/* The highest value of @cr->sent that its node allows. */
static u64 gpe_credit_most(const struct gpe_run *run,
			   const struct gpe_credit *cr)
{
	return gpe_credit_self(run, cr) ? gpe_credit_limit_now(cr) : cr->limit;
}

static u64 gpe_credit_room(const struct gpe_run *run, struct gpe_credit *cr)
{
	u64 limit = gpe_credit_most(run, cr);

	return limit > cr->sent ? limit - cr->sent : 0;
}

u64 gpe_credit_room_at(const struct gpe_run *run, struct gpe_group *grp,
		       u32 rank)
{
	struct gpe_credit *cr = gpe_credit_rank(grp, rank);

	return cr ? gpe_credit_room(run, cr) : 0;
}

/* ---- readers that hold up senders ---- */

bool gpe_credit_starves(const struct gpe_credit *cr)
{
	return cr->their_want &&
	       gpe_credit_limit_now(cr) < cr->got + cr->their_want;
}

/* Is a limit to say that members of this node hold up senders? */
static bool gpe_credit_blames(const struct gpe_run *run,
			      const struct gpe_group *grp)
{
	const struct gpe_credit *cr;

	if (!grp->slow_ns || run->now >= grp->slow_ns + 2 * GPE_CREDIT_SLOW_NS)
		return false;
	list_for_each_entry(cr, &grp->credits, list)
		if (gpe_credit_starves(cr))
			return true;
	return false;
}

bool gpe_credit_is_slow(const struct gpe_run *run, const struct gpe_credit *cr)
{
	if (gpe_credit_self(run, cr))
		return gpe_credit_blames(run, cr->grp);
	return cr->slow_ns && run->now < cr->slow_ns + 3 * GPE_CREDIT_SLOW_NS;
}

static void gpe_credit_end(struct gpe_run *run, u8 *pkt, u32 len, u32 n)
{
	*(struct gpe_w_credits *)(pkt + len) = (struct gpe_w_credits){ .n = n };
	len += GPE_LEN(credits) + n * GPE_CREDIT_LEN;
	gpe_wire_close(pkt, len);
	gpe_send_end(run, len);
}

/* Tells the nodes outside of @grp that members here do not read, if the output has room. */
static void gpe_credit_announce(struct gpe_run *run,
				const struct gpe_group *grp)
{
	u64 paths = gpe_paths_of_ranks(run, gpe_set_minus(gpe_all(&run->ep),
							  grp->mask));
	u8 *pkt = paths ? gpe_send_begin(run, paths, GPE_HDR_MAX) : NULL;
	struct gpe_w_credits *body;
	u32 len;

	if (!pkt)
		return;
	len = gpe_wire_open(run, pkt, GPE_PK_CREDIT, 0);
	body = (void *)(pkt + len);
	/* No entry has this change, so no node takes it for a limit. */
	body->entry[0] = (struct gpe_w_credit){
		.gid = cpu_to_be64(grp->gid),
		.change = cpu_to_be64(U64_MAX),
	};
	gpe_credit_end(run, pkt, len, 1);
}

/* If the node of @cr has waited for room for long, all nodes of the group are told. */
static void gpe_credit_slow(struct gpe_run *run, struct gpe_credit *cr)
{
	struct gpe_group *grp = cr->grp;

	if (!gpe_credit_starves(cr) ||
	    run->now < cr->their_ns + GPE_CREDIT_SLOW_NS ||
	    run->now < grp->slow_ns + GPE_CREDIT_SLOW_NS)
		return;
	if (run->now >= run->slow_ns + GPE_CREDIT_SLOW_NS / 5) {
		run->slow_ns = run->now;
		run->n_slow = 0;
	}
	if (run->n_slow == GPE_CREDIT_SLOW_MOST)
		return;
	run->n_slow++;
	grp->slow_ns = run->now;
	grp->slow_node = 0;
	gpe_credit_announce(run, grp);
	list_for_each_entry(cr, &grp->credits, list)
		gpe_credit_due(run, cr);
}

/* The node of @cr waits for room for a message of cost @want. */
static void gpe_credit_wanted(struct gpe_run *run, struct gpe_credit *cr,
			      u32 want)
{
	if (!cr->their_want)
		cr->their_ns = run->now;
	if (want > cr->their_want)
		cr->their_want = want;
}

/* Asks the node of @cr for room for a message of @cost. */
static void gpe_credit_ask(struct gpe_run *run, struct gpe_credit *cr, u32 cost)
{
	bool more = cost > cr->want;

	cr->wanted_at = run->now;
	if (more)
		cr->want = cost;
	if (gpe_credit_self(run, cr)) {
		/*
		 * No wake-up needed: the caller checks for room again when this
		 * returns.
		 */
		gpe_credit_wanted(run, cr, cost);
		gpe_grant_give(run, cr->grp);
	}
	/* It was asked already: ask at once only for a larger message. */
	if (!list_empty(&cr->ask) && !more)
		return;
	if (list_empty(&cr->ask))
		list_add_tail(&cr->ask, &run->ask_credit);
	cr->ask_gap = GPE_CREDIT_ASK_NS;
	cr->asked_at = 0;
	run->ask_ns = 0;
}

/*
 * Gives its grant back to the other node, and repeats that until it is
 * answered.
 */
static void gpe_credit_forgo(struct gpe_run *run, struct gpe_credit *cr)
{
	cr->want = 0;
	cr->serial++;
	cr->limit = cr->sent;
	cr->asked_at = 0;
	run->ask_ns = 0;
	cr->ask_gap = GPE_CREDIT_ASK_NS;
	if (list_empty(&cr->ask))
		list_add_tail(&cr->ask, &run->ask_credit);
}

/*
 * The sender has to wait for @rank, so it gives back the grants of all higher
 * ranks. It can have some: a smaller message of another socket may have used up
 * room at @rank that was there before.
 */
static void gpe_credit_release(struct gpe_run *run, struct gpe_group *grp,
			       u32 rank)
{
	struct gpe_credit *cr;

	list_for_each_entry(cr, &grp->credits, list) {
		if (cr->rank <= rank)
			continue;
		if (!cr->want)
			continue;
		if (gpe_credit_self(run, cr))
			gpe_grant_forgo(run, cr);
		else
			gpe_credit_forgo(run, cr);
	}
}

/*
 * This node has no room for a message of its own. Would there be room if local
 * members read what has come?
 */
static bool gpe_credit_unread(const struct gpe_group *grp,
			      const struct gpe_credit *cr, u32 cost)
{
	const struct gpe_credit *holder = gpe_credit_rank(grp, grp->grant_rank);
	u64 under_way = cr->sent > cr->got ? cr->sent - cr->got : 0;

	if (under_way + cost <= grp->base + cr->grant)
		return true;
	/*
	 * It needs the grant. Reading frees that only if the message that it
	 * was given for has come.
	 */
	return holder ? holder->grant_used : !grp->left_change;
}

/*
 * @cr is the entry of this node itself, and has no room left. Is that only
 * because the sender has not read its own messages? Then it may go on: its host
 * limits those (gpe_ev_submit.own). @ev->spare is the room that the host has
 * found at all other local members. A small message has to leave half of their
 * limit free for a large one; a large message uses that half, so no other node
 * may have the grant for it.
 */
static bool gpe_credit_apart(const struct gpe_group *grp,
			     const struct gpe_credit *cr,
			     const struct gpe_ev_submit *ev)
{
	const struct gpe_credit *holder = gpe_credit_rank(grp, grp->grant_rank);
	u64 need = gpe_cost(ev->len);

	if (!ev->own || gpe_one_local(grp))
		return ev->own;
	if (need <= grp->base)
		need += grp->limit / 2;
	else if (grp->left_change ||
		 (holder && holder != cr && !holder->grant_used))
		return false;
	if (cr->sent > cr->got)
		need += cr->sent - cr->got;
	return need <= ev->spare;
}

/* The usual case: is there room at all nodes in @mask, and does none wait for it? */
static bool gpe_credit_fits(const struct gpe_run *run,
			    const struct gpe_group *grp, struct gpe_set mask,
			    u32 cost)
{
	struct gpe_credit *cr;
	u32 n = 0;

	list_for_each_entry(cr, &grp->credits, list) {
		if (!gpe_set_has(mask, cr->rank))
			continue;
		if (cr->want || cr->sent + cost > gpe_credit_most(run, cr))
			return false;
		n++;
	}
	return n == gpe_set_count(mask);
}

enum gpe_block gpe_credit_check(struct gpe_run *run, struct gpe_group *grp,
				struct gpe_set mask,
				const struct gpe_ev_submit *ev)
{
	enum gpe_block block = GPE_BLOCK_NONE;
	u32 cost = gpe_cost(ev->len);
	bool asked = false;
	u32 rank;

	if (gpe_credit_fits(run, grp, mask, cost))
		return GPE_BLOCK_NONE;
	gpe_set_for_each(rank, mask) {
		struct gpe_credit *cr = gpe_credit_rank(grp, rank);

		if (GPE_ASSERT(cr))
			return GPE_BLOCK_CREDIT;
		/* The sender still waits: keep what it was granted. */
		if (cr->want)
			cr->wanted_at = run->now;
		if (gpe_credit_room(run, cr) >= cost ||
		    (gpe_credit_self(run, cr) && gpe_credit_apart(grp, cr, ev)))
			continue;
		/* Ask only the lowest rank without room: see above. */
		if (!asked) {
			gpe_credit_release(run, grp, cr->rank);
			gpe_credit_ask(run, cr, cost);
		}
		/* This node may have given itself the grant just now. */
		if (gpe_credit_self(run, cr) &&
		    gpe_credit_room(run, cr) >= cost)
			continue;
		asked = true;
		if (block == GPE_BLOCK_NONE && gpe_credit_self(run, cr) &&
		    gpe_credit_unread(grp, cr, cost))
			block = GPE_BLOCK_SELF;
		else
			block = GPE_BLOCK_CREDIT;
	}
	return block;
}

/*
 * A large message has passed gpe_credit_apart() without a grant. Takes the
 * grant for it, so that no other large message comes before it was read.
 */
static void gpe_grant_seize(struct gpe_group *grp, struct gpe_credit *cr,
			    u32 cost)
{
	cr->grant = cost;
	cr->granted = true;
	cr->grant_used = false;
	grp->grant_rank = cr->rank;
}

void gpe_credit_take(struct gpe_run *run, struct gpe_group *grp,
		     struct gpe_set mask, u32 cost)
{
	struct gpe_credit *cr;

	list_for_each_entry(cr, &grp->credits, list) {
		if (!gpe_set_has(mask, cr->rank))
			continue;
		cr->sent += cost;
		if (cost > grp->base && gpe_credit_self(run, cr) &&
		    !cr->granted && !gpe_one_local(grp))
			gpe_grant_seize(grp, cr, cost);
		/*
		 * If a larger message has asked for room, that is kept until it
		 * is sent, or until the room is given back.
		 */
		if (cr->want && cost >= cr->want) {
			cr->want = 0;
			list_del_init(&cr->ask);
		}
	}
}

/* ---- packets in ---- */

/* The other node asks for room, or gives its grant back. */
static void gpe_credit_asked(struct gpe_run *run, struct gpe_credit *cr,
			     u32 serial, u32 want, u64 sent)
{
	/* Serials only grow within an epoch: this question is an old one. */
	if ((s32)(serial - cr->their_serial) < 0)
		return;
	if (serial != cr->their_serial) {
		cr->their_serial = serial;
		cr->their_want = 0;
		cr->their_sent = sent;
		cr->giving_back = true;
		gpe_grant_back(run, cr);
	}
	gpe_credit_wanted(run, cr, want);
	if (!cr->giving_back)
		gpe_grant_next(run, cr->grp);
	gpe_credit_slow(run, cr);
	gpe_credit_due(run, cr);
}

/* The other node tells its limit. @held: it holds a grant for this node. */
static void gpe_credit_told(struct gpe_run *run, struct gpe_credit *cr,
			    u32 serial, u64 limit, bool held)
{
	if (serial != cr->serial)
		return;
	if (!cr->want && held) {
		gpe_credit_forgo(run, cr);
		return;
	}
	if (!cr->want)
		list_del_init(&cr->ask);
	if (limit <= cr->limit)
		return;
	cr->limit = limit;
	gpe_credit_wake(run, cr->grp);
}

void gpe_credit_rx(struct gpe_run *run, struct gpe_pkt *pkt)
{
	u32 i;

	if (pkt->epoch != run->ep.epoch || run->state != GPE_ST_NORMAL) {
		gpe_count(run, GPE_CNT_DROP_EPOCH);
		return;
	}
	for (i = 0; i < pkt->credit.n; i++) {
		struct gpe_group *grp =
			gpe_group_by_gid(run, pkt->credit.c[i].gid);
		struct gpe_credit *cr = NULL;

		if (grp && pkt->credit.c[i].change == U64_MAX) {
			grp->slow_node = pkt->src;
			grp->slow_ns = run->now;
		}
		/*
		 * A group that is not open yet in this epoch would forget it.
		 * The other node repeats it if it needs an answer.
		 */
		if (grp && !(run->opening.on && grp->gid > run->opening.gid))
			cr = gpe_credit_of(grp, pkt->src, pkt->src_inc);
		if (!cr || cr->change != pkt->credit.c[i].change)
			continue;
		if (pkt->credit.c[i].ask != GPE_CREDIT_ASK)
			cr->slow_ns = pkt->credit.c[i].want ? run->now : 0;
		if (pkt->credit.c[i].ask == GPE_CREDIT_ASK)
			gpe_credit_asked(run, cr, pkt->credit.c[i].serial,
					 pkt->credit.c[i].want,
					 pkt->credit.c[i].limit);
		else
			gpe_credit_told(run, cr, pkt->credit.c[i].serial,
					pkt->credit.c[i].limit,
					pkt->credit.c[i].ask ==
						GPE_CREDIT_HELD);
	}
}

/* ---- packets out ---- */

static void gpe_credit_put(const struct gpe_run *run,
			   const struct gpe_credit *cr,
			   struct gpe_w_credits *body, u32 i, bool ask)
{
	struct gpe_w_credit *w = &body->entry[i];

	w->gid = cpu_to_be64(cr->grp->gid);
	w->change = cpu_to_be64(cr->change);
	w->limit = cpu_to_be64(ask ? cr->sent : gpe_credit_limit_now(cr));
	w->serial = cpu_to_be32(ask ? cr->serial : cr->their_serial);
	w->want = cpu_to_be32(ask ? cr->want : gpe_credit_blames(run, cr->grp));
	if (ask)
		w->kind = GPE_CREDIT_ASK;
	else
		w->kind = list_empty(&cr->held) ? GPE_CREDIT_TELL :
						GPE_CREDIT_HELD;
	w->zero = 0;
	w->zero2 = 0;
}

/* Begins a packet to the node of @cr. NULL: the output is full. */
static u8 *gpe_credit_begin(struct gpe_run *run, const struct gpe_credit *cr,
			    u32 *len)
{
	const struct gpe_seat *seat = &run->ep.seat[cr->rank];
	u8 *pkt = gpe_send_begin(run, BIT_ULL(seat->path), GPE_HDR_MAX);

	if (pkt)
		*len = gpe_wire_open(run, pkt, GPE_PK_CREDIT, seat->inc);
	return pkt;
}

static bool gpe_credit_reachable(const struct gpe_run *run,
				 const struct gpe_credit *cr)
{
	return run->ep.seat[cr->rank].path < GPE_PATHS_MAX;
}

/*
 * Tells new limits; those in a row for the same node share a packet. False: the
 * output is full.
 */
static bool gpe_credit_tell_pump(struct gpe_run *run)
{
	while (!list_empty(&run->work_credit)) {
		struct gpe_credit *cr = list_first_entry(
			&run->work_credit, struct gpe_credit, work);
		u32 rank = cr->rank, n = 0, len;
		u8 *pkt;

		/* There is no path to that node yet. It will ask. */
		if (!gpe_credit_reachable(run, cr)) {
			list_del_init(&cr->work);
			continue;
		}
		pkt = gpe_credit_begin(run, cr, &len);
		if (!pkt)
			return false;
		while (n < GPE_CREDITS_MAX && !list_empty(&run->work_credit)) {
			cr = list_first_entry(&run->work_credit,
					      struct gpe_credit, work);
			if (cr->rank != rank)
				break;
			gpe_credit_put(run, cr,
				       (void *)(pkt + len), n,
				       false);
			cr->told = gpe_credit_limit_now(cr);
			list_del_init(&cr->work);
			n++;
		}
		gpe_credit_end(run, pkt, len, n);
	}
	return true;
}

/*
 * Gives a grant back that was not used for GPE_CREDIT_IDLE_NS after its sender
 * was woken: the sender has given up.
 */
static void gpe_credit_idle(struct gpe_run *run, struct gpe_credit *cr)
{
	if (!cr->want || !list_empty(&cr->grp->waiting) ||
	    run->now <=
		    max(cr->wanted_at, cr->grp->woken_ns) + GPE_CREDIT_IDLE_NS)
		return;
	if (gpe_credit_self(run, cr))
		gpe_grant_forgo(run, cr);
	else
		gpe_credit_forgo(run, cr);
}

/* Time between two questions, ns: at least as long as an answer may take. */
static u64 gpe_credit_gap(const struct gpe_run *run,
			  const struct gpe_credit *cr)
{
	return max(cr->ask_gap, run->ep.seat[cr->rank].wait_ns);
}

/* Sends the questions that are due. False: the output is full. */
static bool gpe_credit_ask_pump(struct gpe_run *run)
{
	struct gpe_credit *cr, *next;
	u64 at = U64_MAX;
	u32 len;
	u8 *pkt;

	list_for_each_entry_safe(cr, next, &run->ask_credit, ask) {
		gpe_credit_idle(run, cr);
		if (gpe_credit_self(run, cr)) {
			/*
			 * This entry is for our own node. It is on the list so
			 * that gpe_credit_idle() sees it; no packet is sent to
			 * ask.
			 */
			gpe_credit_slow(run, cr);
			if (!cr->want)
				list_del_init(&cr->ask);
			else
				at = min_t(u64, at,
					   run->now + GPE_CREDIT_ASK_MAX_NS);
			continue;
		}
		if (cr->asked_at + gpe_credit_gap(run, cr) <= run->now &&
		    gpe_credit_reachable(run, cr)) {
			pkt = gpe_credit_begin(run, cr, &len);
			if (!pkt)
				return false;
			gpe_credit_put(run, cr, (void *)(pkt + len), 0, true);
			gpe_credit_end(run, pkt, len, 1);
			cr->asked_at = run->now;
			cr->ask_gap = min_t(u64, cr->ask_gap * 2,
					    GPE_CREDIT_ASK_MAX_NS);
		}
		at = min_t(u64, at, cr->asked_at + gpe_credit_gap(run, cr));
	}
	run->ask_ns = at;
	if (at != U64_MAX)
		gpe_timer_set(run, &run->credit_timer,
			      max_t(u64, at, run->now + GPE_CREDIT_ASK_NS / 2));
	return true;
}

void gpe_credit_timer(struct gpe_run *run)
{
	struct gpe_credit *cr;

	/*
	 * Repeat which grants are held. Questions are repeated by
	 * gpe_credit_pump(), in the same step.
	 */
	list_for_each_entry(cr, &run->held_credit, held)
		gpe_credit_due(run, cr);
}

void gpe_credit_pump(struct gpe_run *run)
{
	if (!gpe_moving(run))
		return;
	if (gpe_credit_tell_pump(run) && !list_empty(&run->ask_credit)) {
		/* Not in each step: thousands of groups may have a sender that
		 * waits.
		 */
		if (run->now >= run->ask_ns)
			gpe_credit_ask_pump(run);
		else
			gpe_timer_sooner(run, &run->credit_timer, run->ask_ns);
	}
	if (!list_empty(&run->held_credit))
		gpe_timer_sooner(run, &run->credit_timer,
				 run->now + GPE_CREDIT_ASK_MAX_NS);
}
