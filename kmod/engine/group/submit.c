// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The send path. All checks, including flow control, come first. Once a message
 * has its sequence number, it is delivered regardless of what the receivers do.
 */
#include "group/submit.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "stream/region.h"
#include "stream/send.h"
#include "group/xfer.h"
#include "group/credit.h"
#include "group/deliver.h"
#include "group/local.h"
#include "group/lossy.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/unread.h"

/* Return the reason that @loc cannot send any message now, or GPE_BLOCK_NONE. */
static enum gpe_block gpe_submit_state(const struct gpe_ctx *ctx,
				       const struct gpe_local *loc)
{
	if (gpe_dgram_ready(loc))
		return GPE_BLOCK_NONE;
	if (ctx->suspended)
		return loc->grp && !loc->awaits_view ? GPE_BLOCK_SUSPENDED :
						       GPE_BLOCK_JOINING;
	if (loc->state == GPE_LS_JOIN_DUE || loc->state == GPE_LS_JOIN_SENT ||
	    loc->awaits_view)
		return GPE_BLOCK_JOINING;
	if (!gpe_data_enabled(ctx))
		return GPE_BLOCK_VIEW;
	return GPE_BLOCK_NONE;
}

/* Check @ev against its group's @props and current @view, which may be NULL. */
static int gpe_submit_check(const struct gpe_props *props,
			    const struct gpe_view *view,
			    struct gpe_ev_submit *ev)
{
	u32 max = props->msg_max ? props->msg_max : GPE_MSG_MAX;

	if (ev->len > max)
		return -EMSGSIZE;
	if (ev->level == GPE_LEVEL_DEFAULT)
		ev->level = gpe_props_level(props);
	if (ev->level > GPE_LOSSY ||
	    (props->orders && !(props->orders & BIT(ev->level))))
		return -EINVAL;
	if (ev->check_view && (!view || gpe_vid_cmp(&ev->vid, &view->id)))
		return -ESTALE;
	return 0;
}

/*
 * Return the node rank of @dst in the latest view, or -EHOSTUNREACH. Set
 * *@client if @dst is a client. The search starts at the previous destination,
 * since the next destination is often the same member or its successor.
 */
static int gpe_submit_dst(const struct gpe_ctx *ctx, struct gpe_group *grp,
			  const struct gpe_addr *dst, bool *client)
{
	const struct gpe_view *view = grp->latest;
	u32 i = grp->dst_hint, left;

	for (left = gpe_participants(view); left; left--, i++) {
		const struct gpe_addr *addr;
		int rank;

		if (i >= gpe_participants(view))
			i = 0;
		addr = &gpe_participant(view, i)->addr;
		if (!gpe_addr_equal(addr, dst))
			continue;
		grp->dst_hint = i;
		*client = i >= view->n;
		rank = gpe_addr_rank(ctx, dst);
		return rank < 0 ? -EHOSTUNREACH : rank;
	}
	return -EHOSTUNREACH;
}

/*
 * Store the causal dependencies of @msg: the vector clock and last order record
 * of @st, the latest view. Earlier views need no entries, since all members
 * deliver their messages before this view. Return false if out of memory.
 */
static bool gpe_submit_deps(struct gpe_ctx *ctx, struct gpe_stage *st,
			    struct gpe_msg *msg, u32 n_vec)
{
	msg->dep_rec = st->order_delivered;
	if (!n_vec)
		return true;
	msg->vec = gpe_cell_get(ctx, sizeof(*msg->vec));
	if (msg->vec)
		gpe_vclock_fill(st, msg->vec);
	return msg->vec;
}

/* Send GPE_VEC_SEND entries of the vector clock ahead; false if out of memory. */
static bool gpe_submit_deps_ahead(struct gpe_ctx *ctx, struct gpe_stage *st,
				  struct gpe_region *rgn, u32 port)
{
	struct gpe_msg *msg = gpe_msg_new(ctx, GPE_IT_DATA);

	if (!msg)
		return false;
	if (!gpe_submit_deps(ctx, st, msg, GPE_VEC_SEND)) {
		gpe_msg_put(ctx, msg);
		return false;
	}
	msg->level = GPE_CAUSAL;
	msg->flags = GPE_MSG_NO_CREDIT;
	msg->grp_id = st->grp->grp_id;
	msg->vid = st->vid;
	msg->sender = gpe_addr_at(ctx, ctx->ep.self, port);
	gpe_msg_charge(ctx, msg);
	gpe_region_append(ctx, rgn, msg);
	return true;
}

/* Return the GPE_MSG_* flags for @ev. @no_credit: it bypasses flow control. */
static u8 gpe_submit_flags(const struct gpe_ev_submit *ev, bool no_credit)
{
	return (ev->other_user ? GPE_MSG_OTHER_USER : 0) |
	       ((*ev->handle)->client ? GPE_MSG_CLIENT : 0) |
	       (no_credit ? GPE_MSG_NO_CREDIT : 0) |
	       (ev->rpc ? GPE_MSG_RPC : 0);
}

static struct gpe_msg *gpe_submit_msg(struct gpe_ctx *ctx,
				      struct gpe_group *grp,
				      const struct gpe_ev_submit *ev,
				      u32 n_frags, u8 flags)
{
	struct gpe_msg *msg =
		gpe_msg_new(ctx, ev->unicast ? GPE_IT_UNICAST : GPE_IT_DATA);

	if (!msg)
		return NULL;
	msg->level = ev->level;
	msg->flags = flags;
	msg->query_id = ev->query_id;
	msg->rec.rpc = ev->rpc;
	msg->rec.own_copy = ev->own_copy;
	msg->len = ev->len;
	msg->n_frags = n_frags;
	msg->grp_id = grp->grp_id;
	msg->vid = grp->latest->stamp;
	msg->lamport = ++ctx->lamport;
	msg->sender = gpe_addr_at(ctx, ctx->ep.self, (*ev->handle)->port);
	msg->dst_port = ev->unicast ? ev->dst.port : 0;
	if (ev->len) {
		msg->buf = ev->buf;
		gpe_buf_get(ev->buf);
	}
	return msg;
}

static int gpe_submit_blocked(struct gpe_ctx *ctx, struct gpe_group *grp,
			      struct gpe_ev_submit *ev, enum gpe_block block)
{
	bool credit = block == GPE_BLOCK_CREDIT || block == GPE_BLOCK_SELF;

	if (block == GPE_BLOCK_WINDOW)
		gpe_count(ctx, GPE_CNT_BLOCKED_WINDOW);
	if (credit)
		gpe_count(ctx, GPE_CNT_BLOCKED_CREDIT);
	if (grp && (credit || block == GPE_BLOCK_WINDOW))
		grp->stalls++;
	if (grp && list_empty(&grp->blocked_link))
		list_add_tail(&grp->blocked_link, &ctx->groups.blocked);
	ev->block = block;
	return -EAGAIN;
}

/*
 * Anycast: set @ev->dst to another member, or return -EHOSTUNREACH if there is
 * none. Skip replicas without the state, but take a recipient as the last resort.
 * A view may be large, so stop after GPE_ANYCAST_CANDIDATES members if any was
 * eligible, starting after the previous choice. Take the first with credit for
 * GPE_ANYCAST_HEADROOM such messages: more credit does not show who reads
 * faster, since updates are infrequent and credit is never revoked. Failing
 * that, take the member with the most credit, preferring local members.
 */
static int gpe_submit_anycast(struct gpe_ctx *ctx, struct gpe_group *grp,
			      struct gpe_ev_submit *ev)
{
	const struct gpe_view *view = grp->latest;
	u32 n, i = grp->anycast_last;
	u64 ample = (u64)GPE_ANYCAST_HEADROOM * gpe_cost(ev->len);
	const struct gpe_addr *best = NULL;
	u64 best_score = 0;

	for (n = 0; n < view->n && best_score <= 2 * ample; n++) {
		const struct gpe_addr *addr = &view->m[++i % view->n].addr;
		const struct gpe_replica *replica =
			grp->xfer ? gpe_replica_find(grp->xfer, addr) : NULL;
		int rank = gpe_addr_rank(ctx, addr);
		u64 score;

		if (best && n >= GPE_ANYCAST_CANDIDATES)
			break;
		if (replica && !replica->synced && !replica->receiving)
			continue;
		if (rank < 0 || ((u32)rank == ctx->ep.self &&
				 addr->port == (*ev->handle)->port))
			continue;
		score = 1 + 2 * gpe_credit_available_at(ctx, grp, rank) +
			((u32)rank == ctx->ep.self);
		if (replica && !replica->synced)
			score = 0;
		if (best && score <= best_score)
			continue;
		best = addr;
		best_score = score;
		grp->anycast_last = i % view->n;
	}
	if (!best)
		return -EHOSTUNREACH;
	/* gpe_submit_dst() starts its search here. */
	grp->dst_hint = grp->anycast_last;
	ev->dst = *best;
	ev->unicast = true;
	return 0;
}

static u32 gpe_submit_frags(const struct gpe_ctx *ctx,
			    const struct gpe_region *rgn,
			    const struct gpe_ev_submit *ev, u32 n_vec)
{
	u32 len =
		ev->len + n_vec * sizeof(__be64) + (ev->rpc ? GPE_ITEM_RPC : 0);

	/* A single-node region sends no packets. */
	if (rgn->n == 1 || len <= ctx->frag_len)
		return 1;
	return DIV_ROUND_UP(len + GPE_FRAG_SAVED,
			    min_t(u32, ctx->frag_len + GPE_FRAG_SAVED,
				  GPE_FRAG_MAX));
}

/* Return true if the sender of @ev may use the send window of @rgn; see "Turns". */
static bool gpe_submit_window(struct gpe_region *rgn,
			      const struct gpe_ev_submit *ev)
{
	u32 uid = (*ev->handle)->ident ? (*ev->handle)->ident->uid : 0;

	if (!gpe_region_has_window(rgn, false) ||
	    (unlikely(rgn->other_waits) && uid == rgn->last_uid &&
	     rgn->inflight_data && rgn->own->stable < rgn->own->top)) {
		rgn->other_waits |= uid != rgn->last_uid;
		return false;
	}
	rgn->other_waits = false;
	rgn->last_uid = uid;
	return true;
}

/* Charge credit at the nodes @mask and append @msg, which has passed all checks. */
static void gpe_submit_append(struct gpe_ctx *ctx, struct gpe_group *grp,
			      struct gpe_region *rgn,
			      const struct gpe_set *mask, struct gpe_msg *msg)
{
	gpe_credit_charge(ctx, grp, mask, msg);
	grp->sent++;
	grp->sent_bytes += msg->len;
	gpe_count(ctx, GPE_CNT_MSG_SENT);
	gpe_msg_charge(ctx, msg);
	gpe_region_append(ctx, rgn, msg);
}

/*
 * Append a reliable message to its stream, if window and credit allow. For a
 * unicast, @dst is the rank of the destination, and @no_credit exempts it from
 * flow control.
 */
static int gpe_submit_stream(struct gpe_ctx *ctx, struct gpe_group *grp,
			     struct gpe_ev_submit *ev, int dst, bool no_credit)
{
	const struct gpe_set *mask = &grp->member_nodes;
	struct gpe_stage *st = NULL;
	struct gpe_region *rgn;
	u32 n_frags, n_vec = 0, ahead = 0;
	struct gpe_msg *msg;
	struct gpe_set one;
	int block;

	if (ev->unicast) {
		one = no_credit ? GPE_SET_NONE : gpe_set_of(dst);
		mask = &one;
		gpe_set_add(&(*ev->handle)->unicast_to, dst);
		rgn = gpe_region_pair(ctx, dst);
	} else {
		rgn = gpe_region_get(ctx, grp->region.mask, grp->region.tag);
	}
	if (!rgn)
		return -ENOMEM;
	if (!ev->unicast && ev->level >= GPE_CAUSAL) {
		st = gpe_stage_last(grp);
		if (!gpe_set_empty(st->vclock_dirty))
			n_vec = gpe_vclock_prune(st, rgn);
		for (; n_vec > GPE_VEC_SEND; n_vec -= GPE_VEC_SEND)
			ahead++;
	}
	n_frags = gpe_submit_frags(ctx, rgn, ev, n_vec);
	if (!gpe_submit_window(rgn, ev))
		return gpe_submit_blocked(ctx, grp, ev, GPE_BLOCK_WINDOW);
	block = gpe_credit_check(ctx, grp, mask, ev);
	if (block)
		return block < 0 ? block :
				   gpe_submit_blocked(ctx, grp, ev, block);
	for (; ahead; ahead--)
		if (!gpe_submit_deps_ahead(ctx, st, rgn, (*ev->handle)->port))
			return -ENOMEM;
	msg = gpe_submit_msg(ctx, grp, ev, n_frags,
			     gpe_submit_flags(ev, no_credit));
	if (!msg)
		return -ENOMEM;
	if (st && !gpe_submit_deps(ctx, st, msg, n_vec)) {
		gpe_msg_put(ctx, msg);
		return -ENOMEM;
	}
	ev->vid = grp->latest->id;
	if (ev->rpc == GPE_RPC_QUERY && !ev->unicast)
		ev->view = gpe_view_get(grp->latest);
	if (ev->more)
		gpe_tx_more(ctx, rgn, n_frags);
	else if (ev->slept)
		gpe_tx_single(rgn, n_frags);
	else if (ev->preempted)
		rgn->cork.last_ns = ctx->now;
	GPE_TRACE(send, (*ev->handle)->cookie, ev, msg->lamport);
	gpe_submit_append(ctx, grp, rgn, mask, msg);
	return 0;
}

/* ---- messages to a list of destinations ---- */

#define GPE_DSTS_SLOTS (2 * GPE_DSTS_MAX)

struct gpe_dsts {
	struct gpe_set nodes; /* ranks of all destinations */
	struct gpe_set
		member_nodes; /* ranks of the destinations that are members */
	u64 clients; /* bitmap of the destinations that are clients */
	u8 n[GPE_NODES_MAX]; /* number of destinations on each rank */
	u16 rank[GPE_DSTS_MAX]; /* rank of each destination */
	u8 slot[GPE_DSTS_SLOTS]; /* hash table: index in ev->dsts + 1, or 0 */
};

static_assert(GPE_DSTS_MAX <= 64);

/* Return the hash slot of @addr, or the free slot in which it belongs. */
static u8 *gpe_dsts_slot(const struct gpe_ev_submit *ev, struct gpe_dsts *set,
			 const struct gpe_addr *addr)
{
	u32 s = (31 * addr->node + addr->port) % GPE_DSTS_SLOTS;

	while (set->slot[s] &&
	       !gpe_addr_equal(addr, &ev->dsts[set->slot[s] - 1]))
		s = (s + 1) % GPE_DSTS_SLOTS;
	return &set->slot[s];
}

/* Resolve all destinations in one pass over the view. Return 0 or -EHOSTUNREACH. */
static int gpe_dsts_resolve(const struct gpe_ctx *ctx, struct gpe_group *grp,
			    const struct gpe_ev_submit *ev,
			    struct gpe_dsts *set)
{
	const struct gpe_view *view = grp->latest;
	u32 i, left = ev->n_dsts;
	u64 found = 0;

	for (i = 0; i < ev->n_dsts; i++)
		*gpe_dsts_slot(ev, set, &ev->dsts[i]) = i + 1;
	for (i = 0; i < gpe_participants(view) && left; i++) {
		const struct gpe_addr *addr = &gpe_participant(view, i)->addr;
		int at = *gpe_dsts_slot(ev, set, addr) - 1, rank = -ENOENT;

		/* A forged snapshot can list a member twice. */
		if (at >= 0 && !(found & BIT_ULL(at)))
			rank = gpe_addr_rank(ctx, addr);
		if (rank < 0)
			continue;
		found |= BIT_ULL(at);
		set->rank[at] = rank;
		set->n[rank]++;
		gpe_set_add(&set->nodes, rank);
		if (i >= view->n)
			set->clients |= BIT_ULL(at);
		else
			gpe_set_add(&set->member_nodes, rank);
		left--;
	}
	return left ? -EHOSTUNREACH : 0;
}

/*
 * Check send window, credit and memory for a message to several destinations;
 * return 0 or a negative errno. Each member reads only one copy, so credit for
 * one copy per node is enough.
 */
static int gpe_dsts_check(struct gpe_ctx *ctx, struct gpe_group *grp,
			  struct gpe_ev_submit *ev, const struct gpe_dsts *set)
{
	int block;
	u32 rank;

	gpe_set_for_each(rank, set->nodes)
		if ((u64)set->n[rank] * ev->len > GPE_MSG_MAX)
			return -EMSGSIZE;
	gpe_set_for_each(rank, set->nodes) {
		struct gpe_region *rgn = gpe_region_pair(ctx, rank);

		if (!rgn)
			return -ENOMEM;
		if (!gpe_submit_window(rgn, ev))
			return gpe_submit_blocked(ctx, grp, ev,
						  GPE_BLOCK_WINDOW);
	}
	block = gpe_credit_check(ctx, grp, &set->member_nodes, ev);
	if (block)
		return block < 0 ? block :
				   gpe_submit_blocked(ctx, grp, ev, block);
	if (ctx->pool.n < ev->n_dsts) {
		ctx->pool.exhausted = true;
		return -ENOMEM;
	}
	return 0;
}

/* Send reliably to @ev->dst, destination @i. Cannot fail after gpe_dsts_check(). */
static void gpe_dsts_send(struct gpe_ctx *ctx, struct gpe_group *grp,
			  struct gpe_ev_submit *ev, const struct gpe_dsts *set,
			  u32 i)
{
	struct gpe_region *rgn = gpe_region_pair(ctx, set->rank[i]);
	bool client = set->clients >> i & 1;
	struct gpe_set mask = client ? GPE_SET_NONE : gpe_set_of(set->rank[i]);
	struct gpe_msg *msg;

	msg = gpe_submit_msg(ctx, grp, ev, gpe_submit_frags(ctx, rgn, ev, 0),
			     gpe_submit_flags(ev, client));
	gpe_set_add(&(*ev->handle)->unicast_to, set->rank[i]);
	GPE_TRACE(send, (*ev->handle)->cookie, ev, msg->lamport);
	gpe_submit_append(ctx, grp, rgn, &mask, msg);
	ev->vid = grp->latest->id;
}

/* Send one unicast per destination, all or none. The copies share the payload. */
static int gpe_submit_dsts(struct gpe_ctx *ctx, struct gpe_group *grp,
			   struct gpe_ev_submit *ev)
{
	struct gpe_dsts set = { .clients = 0 };
	int ret = gpe_dsts_resolve(ctx, grp, ev, &set);
	u32 i;

	/* Best-effort copies need neither window space nor credit. */
	if (!ret && ev->level != GPE_LOSSY)
		ret = gpe_dsts_check(ctx, grp, ev, &set);
	if (ret)
		return ret;
	ev->unicast = true;
	for (i = 0; i < ev->n_dsts; i++) {
		ev->dst = ev->dsts[i];
		if (ev->level == GPE_LOSSY)
			ret = gpe_lossy_submit(ctx, grp, ev,
					       gpe_set_of(set.rank[i]),
					       gpe_submit_flags(ev, false));
		else
			gpe_dsts_send(ctx, grp, ev, &set, i);
		/* Once a copy is sent, treat a failure as packet loss. */
		if (ret && !i)
			return ret;
	}
	return 0;
}

int gpe_submit(struct gpe_ctx *ctx, struct gpe_ev_submit *ev)
{
	struct gpe_local *loc = *ev->handle;
	struct gpe_group *grp = loc ? loc->grp : NULL;
	bool bare_decline = ev->rpc == GPE_RPC_DECLINE && !ev->len;
	enum gpe_block block;
	bool client = false;
	int ret, dst = 0;

	ev->block = GPE_BLOCK_NONE;
	if (!loc || loc->state >= GPE_LS_LEAVE_DUE ||
	    ctx->state == GPE_ST_STOPPED)
		return -EPIPE;
	block = gpe_submit_state(ctx, loc);
	if (block)
		return gpe_submit_blocked(ctx, grp, ev, block);
	/*
	 * Without write access a member may still decline a query, so that the
	 * querier does not wait forever.
	 */
	if (!(loc->access & GPE_MAY_WRITE) && !bare_decline)
		return -EACCES;
	if (gpe_is_dgram(&loc->props)) {
		ret = gpe_submit_check(&loc->props, loc->unread->lossy.view,
				       ev);
		return ret   ?:
			       gpe_dgram_submit(ctx, ev,
						gpe_submit_flags(ev, false));
	}
	if (gpe_backlog_full(ctx, true))
		return -ENOMEM;
	ret = gpe_submit_check(&grp->props, grp->latest, ev);
	if (!ret && ev->anycast)
		ret = gpe_submit_anycast(ctx, grp, ev);
	if (ret)
		return ret;
	if (ev->dsts)
		return gpe_submit_dsts(ctx, grp, ev);
	if (ev->unicast) {
		dst = gpe_submit_dst(ctx, grp, &ev->dst, &client);
		if (dst < 0)
			return dst;
		/* No view reports that a client has left, to end the query. */
		if (client && ev->rpc == GPE_RPC_QUERY)
			return -EOPNOTSUPP;
	} else if (grp->state_pending || grp->evicted_dep) {
		return gpe_submit_blocked(ctx, grp, ev, GPE_BLOCK_VIEW);
	}
	if (ev->level == GPE_LOSSY)
		return gpe_lossy_submit(ctx, grp, ev,
					ev->unicast ? gpe_set_of(dst) :
						      grp->member_nodes,
					gpe_submit_flags(ev, false));
	/* Clients exert no backpressure, and hosts queue no bare decline. */
	return gpe_submit_stream(ctx, grp, ev, dst, client || bare_decline);
}
