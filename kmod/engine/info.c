// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Read-only access to a node's state, peers, groups and counters. */
#include "gpe_info.h"
#include "base/node.h"
#include "detect/expel.h"
#include "detect/multihome.h"
#include "detect/negotiate.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "detect/failover.h"
#include "group/channel.h"
#include "group/credit.h"
#include "group/grant.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/xfer.h"
#include "group/table.h"
#include "directory/bootstrap.h"
#include "cluster/fsm.h"
#include "cluster/paxos.h"
#include "stream/region.h"
#include "wire/packet.h"

const u64 *gpe_counters(const struct gpe_node *node)
{
	return node->ctx.counters;
}

static u32 gpe_total_votes(const struct gpe_node *node)
{
	u32 votes = node->ctx.cfg.votes;
	const struct gpe_path *p;

	if (node->quorate)
		return gpe_votes(&node->ctx.ep, gpe_all(&node->ctx.ep));
	/* Count a multihomed node once, at its best path. */
	gpe_for_each_path(p, node)
		if (node->n_bearers && p->up && p->two_way &&
		    gpe_path_lookup(node, p->id, p->inc) == p->nr)
			votes += p->hb.votes;
	return votes;
}

void gpe_node_info(const struct gpe_node *node, struct gpe_node_info *info)
{
	const struct gpe_decision *dec = gpe_decision_current(node);
	const struct gpe_path *far = gpe_path_high_rtt(node);
	u32 i;

	info->cfg = node->ctx.cfg;
	info->inc = node->ctx.inc;
	info->epoch = node->ctx.ep.epoch;
	info->prev_epoch = dec ? dec->closing : 0;
	info->max_epoch = gpe_known_epoch(node);
	info->version = node->ctx.ep.version;
	info->state = node->ctx.state;
	/* Without a bearer the node cannot look for a cluster. */
	if (info->state == GPE_ST_JOINING && !node->n_bearers &&
	    node->ctx.cfg.clustered)
		info->state = GPE_ST_SUSPENDED;
	info->quorate = node->quorate;
	info->awaits_donors = node->dir.absent.n;
	info->expected_votes = node->ctx.ep.expected;
	info->total_votes = gpe_total_votes(node);
	info->quorum_base = node->ctx.ep.n ? node->ctx.ep.expected :
					     gpe_expected_votes(node);
	info->expected_local = gpe_expected_votes(node);
	info->n_nodes = node->ctx.ep.n;
	for (i = 0; i < node->ctx.ep.n; i++) {
		info->nodes[i].id = node->ctx.ep.nodes[i].id;
		info->nodes[i].inc = node->ctx.ep.nodes[i].inc;
		info->nodes[i].votes = node->ctx.ep.nodes[i].votes;
	}
	info->groups = node->ctx.groups.n;
	info->members = node->dir.quotas.members;
	info->ballots = node->ctx.counters[GPE_CNT_BALLOTS];
	info->view_changes = node->ctx.counters[GPE_CNT_VIEW_CHANGES];
	info->installed_ns = node->installed_ns;
	info->reason = !node->reason && far ? GPE_NODE_REASON_HIGH_RTT :
					      node->reason;
	info->no_lease =
		node->ctx.suspended && node->detect->suspension &&
		(info->state == GPE_ST_NORMAL || info->state == GPE_ST_WEDGED);
	if (info->no_lease)
		info->reason = GPE_NODE_REASON_NO_LEASE;
	if (node->detect->expelled && node->n_bearers)
		info->reason = GPE_NODE_REASON_EXPELLED;
	info->max_rtt_node = far ? far->id : 0;
	info->max_rtt_ns = far ? far->rtt.smoothed_ns : 0;
}

void gpe_self(const struct gpe_node *node, struct gpe_addr *addr)
{
	addr->node = node->ctx.cfg.id;
	addr->inc = node->ctx.inc;
	addr->port = 0;
}

bool gpe_is_self(const struct gpe_node *node, const struct gpe_addr *addr)
{
	return addr->node == node->ctx.cfg.id && addr->inc == node->ctx.inc;
}

const struct gpe_cfg *gpe_settings(const struct gpe_node *node)
{
	return &node->ctx.cfg;
}

int gpe_settings_check(const struct gpe_node *node, const struct gpe_cfg *cfg)
{
	const struct gpe_cfg *old = &node->ctx.cfg;
	const struct gpe_epoch *ep = &node->ctx.ep;
	bool new_expected = cfg->expected_votes != old->expected_votes;
	u32 expected = gpe_expected_by(node, cfg), votes;

	if (!cfg->clustered && old->clustered &&
	    gpe_cluster_configured(node, cfg))
		return -EBUSY;
	if (cfg->votes > 1 && !cfg->expected_votes &&
	    cfg->partition != GPE_PARTITION_NONE)
		return -EINVAL;
	if (cfg->expected_votes &&
	    cfg->expected_votes < max(cfg->votes, 1U) + node->n_configured &&
	    (new_expected || cfg->votes > old->votes ||
	     (old->forced && !cfg->forced)))
		return -ERANGE;
	if (ep->expected && !node->quorate &&
	    (cfg->votes > old->votes || (new_expected && cfg->expected_votes &&
					 expected && expected != ep->expected)))
		return -ENOLINK;
	if (ep->n < 2 || !node->quorate || cfg->id != old->id ||
	    cfg->cluster != old->cluster ||
	    (cfg->votes >= old->votes &&
	     expected <= gpe_expected_by(node, old)))
		return 0;
	votes = gpe_votes(ep, gpe_all(ep)) - ep->nodes[ep->self].votes +
		cfg->votes;
	if (!gpe_majority(votes, expected, expected == 2))
		return -EDEADLK;
	/* With all peers in the view and no discovery, no vote can be absent. */
	if (new_expected && expected > max(votes, ep->expected) &&
	    ep->n > node->n_configured && !node->ctx.n_discovering)
		return -EOVERFLOW;
	return 0;
}

const char *gpe_host_of(const struct gpe_node *node, u32 id, u64 inc)
{
	const struct gpe_path *p;

	if (id == node->ctx.cfg.id && inc == node->ctx.inc)
		return node->ctx.cfg.host;
	gpe_for_each_path_to(p, node, id, inc)
		return p->hb.host;
	return "";
}

bool gpe_may_send(const struct gpe_node *node, u32 port)
{
	const struct gpe_local *loc = gpe_local_by_port(&node->ctx, port);

	return loc && loc->access & GPE_MAY_WRITE;
}

const struct gpe_props *gpe_local_props(const struct gpe_local *loc)
{
	return &loc->props;
}

bool gpe_idle_counts(const struct gpe_local *loc)
{
	return loc->grp && loc->access & GPE_MAY_WRITE &&
	       (loc->xfer_flags || !loc->grp->xfer ||
		list_empty(&loc->grp->xfer->replicas));
}

int gpe_idle_elsewhere(const struct gpe_local *loc)
{
	const struct gpe_credit *cr;
	int idle = 0;

	if (!loc->grp)
		return 0;
	list_for_each_entry(cr, &loc->grp->credit.entries, list)
		if (gpe_set_has(loc->grp->member_nodes, cr->rank))
			idle += cr->idle;
	return idle;
}

int gpe_peer_info(const struct gpe_node *node, u32 path,
		  struct gpe_peer_info *info)
{
	u32 detour = gpe_detour_find(&node->ctx, path);
	struct gpe_paths aliases = {};
	const struct gpe_path *p;

	if (path >= node->paths_end || !node->path[path].used)
		return -ENOENT;
	p = &node->path[path];
	memset(info, 0, sizeof(*info));
	info->path = path;
	info->node = p->id;
	info->inc = p->inc;
	/* The failure detector does not run without a bearer. */
	info->up = p->up && node->n_bearers;
	info->two_way = p->two_way && node->n_bearers;
	info->heard_ns = p->heard_ns;
	info->rtt_ns = p->rtt.smoothed_ns;
	info->ping_ns = p->rtt.ping_ns;
	/* The last sample may be in flight. */
	if (info->up && p->rtt.loss_samples) {
		info->probes = p->rtt.loss_samples - 1;
		info->probes_lost = hweight64((u64)p->rtt.loss_bits >> 1);
	}
	info->mtu = p->pmtu.route;
	info->in_view = p->view_rank < node->ctx.ep.n;
	info->holddown_until = info->in_view ? 0 : p->flap.until;
	gpe_multihome_aliases(node, path, &aliases);
	info->first_path = find_next_bit(aliases.map, node->paths_end, 0);
	info->dup_id = gpe_path_has_dup_id(node, p) ? p->dup_id : 0;
	info->expected_votes = p->up ? p->hb.expected : 0;
	info->epoch = p->up && p->hb.flags & GPE_HBF_QUORATE ? p->hb.epoch : 0;
	info->version = p->up ? p->hb.version : 0;
	if (info->up || (node->ctx.now < p->proof.expires_ns &&
			 !gpe_path_version(node, path)))
		info->proto = p->proto;
	info->detours = p->fo.detours;
	info->relaying = info->up && node->ctx.now < p->fo.relaying_until;
	info->reason = gpe_failover_reason(node, p);
	if (detour < node->ctx.n_detours) {
		info->relay = node->path[node->ctx.detour[detour].via].id;
		info->reason = GPE_PEER_REASON_RELAYED;
	}
	if (info->up && gpe_keys_exclude(node, p))
		info->reason = GPE_PEER_REASON_ACCEPTS_PLAIN;
	if (info->up && !info->in_view && p->keys.report.secure &&
	    gpe_keys_exposed(node))
		info->reason = GPE_PEER_REASON_SECURE;
	if (!p->up && node->ctx.now < p->mh.looped_until)
		info->reason = GPE_PEER_REASON_LOOPED;
	if (gpe_host_expelled(node, p->hb.host))
		info->reason = GPE_PEER_REASON_EXPELLED;
	info->expel_synced = gpe_expel_synced(node, p);
	return 0;
}

const struct gpe_expulsions *gpe_expulsions(const struct gpe_node *node)
{
	return &node->detect->expulsions;
}

void gpe_own_keys(const struct gpe_node *node, struct gpe_key_info *info)
{
	*info = (struct gpe_key_info){ .node = node->ctx.cfg.id,
				       .host = node->ctx.cfg.host,
				       .keys = node->ctx.keys,
				       .key_id = node->ctx.key_id };
}

int gpe_peer_keys(const struct gpe_node *node, u32 path,
		  struct gpe_key_info *info)
{
	const struct gpe_key_step *step = &node->detect->key_step;
	const struct gpe_path *p;

	if (path >= node->paths_end)
		return -ENOENT;
	p = &node->path[path];
	if (!node->n_bearers || gpe_path_lookup(node, p->id, p->inc) != path ||
	    !(p->up || p->view_rank < node->ctx.ep.n))
		return -ENOENT;
	*info = (struct gpe_key_info){ .node = p->id,
				       .host = p->hb.host,
				       .keys = p->keys.report.keys,
				       .key_id = p->keys.key_id };
	info->awaited = node->ctx.now < step->until_ns &&
			gpe_paths_has(&step->awaited, p);
	return 0;
}

/* Report which nodes block senders, or are blocked, by flow control. */
static void gpe_group_fill_credit(const struct gpe_node *node,
				  const struct gpe_group *grp,
				  struct gpe_group_info *info)
{
	const struct gpe_credit *cr;

	list_for_each_entry(cr, &grp->credit.entries, list) {
		bool self = gpe_credit_is_self(cr);
		u64 limit = self ? gpe_credit_rx_limit(cr) : cr->tx_limit;

		if (gpe_credit_is_slow(&node->ctx, cr))
			info->slow = cr->id;
		if (!self && gpe_credit_peer_blocked(cr))
			info->blocking = cr->id;
		if (!list_empty(&grp->blocked_link) && cr->tx_needed &&
		    limit < cr->tx_bytes + cr->tx_needed)
			info->blocked_by = cr->id;
	}
}

/* Report the donors, blocked replicas, discarded states and failing transfers. */
static void gpe_group_fill_xfer(const struct gpe_node *node,
				const struct gpe_group *grp,
				struct gpe_group_info *info)
{
	const struct gpe_replica *rep;

	if (!grp->xfer)
		return;
	info->donors = grp->xfer->n_donors;
	info->awaited = grp->state_pending ? gpe_absent_find(node, grp) : 0;
	list_for_each_entry(rep, &grp->xfer->replicas, list) {
		bool recent = node->ctx.now - rep->assigned_ns <=
			      GPE_XFER_ATTEMPT_NS;

		info->synced += rep->synced && rep->can_donate;
		if (rep->blocked == GPE_XFER_WAIT)
			info->waiting = rep->addr.node;
		if (rep->blocked == GPE_XFER_CONFLICT)
			info->conflict = rep->addr.node;
		if (rep->discarded)
			info->state_lost = rep->addr.node;
		if (rep->synced || rep->tries <= info->xfer_tries ||
		    (rep->receiving && !recent))
			continue;
		info->xfer_tries = rep->tries;
		info->xfer_recipient = rep->addr.node;
		info->xfer_donor = recent ? rep->donor.node : 0;
	}
}

static int gpe_group_fill(const struct gpe_node *node, struct gpe_group *grp,
			  struct gpe_group_info *info)
{
	struct gpe_stage *st;

	if (!grp)
		return -ENOENT;
	memset(info, 0, sizeof(*info));
	info->grp_id = grp->grp_id;
	memcpy(info->name, grp->name, sizeof(info->name));
	info->props = grp->props;
	info->view = grp->latest;
	info->host = grp->host;
	info->delivered = grp->delivered;
	info->sent = grp->sent;
	info->delivered_bytes = grp->delivered_bytes;
	info->sent_bytes = grp->sent_bytes;
	info->stalls = grp->stalls;
	list_for_each_entry(st, &grp->stages, list) {
		info->backlog += st->n_msgs;
		if (st->installed)
			info->installed = st->visible_vid;
	}
	gpe_group_fill_credit(node, grp, info);
	gpe_group_fill_xfer(node, grp, info);
	return 0;
}

int gpe_group_find(const struct gpe_node *node, const char *name,
		   struct gpe_group_info *info)
{
	return gpe_group_fill(node, gpe_group_by_name(&node->ctx, name), info);
}

int gpe_group_next(const struct gpe_node *node, u64 after_grp_id,
		   struct gpe_group_info *info)
{
	struct gpe_group *grp = gpe_group_after(&node->ctx, after_grp_id);

	while (grp && grp->dead)
		grp = gpe_group_next_by_id(grp);
	return gpe_group_fill(node, grp, info);
}

/* Return the node, or root of a subtree, that lags most in @grp; 0 if none. */
static u32 gpe_slowest_receiver(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_region *rgn =
		gpe_region_find(ctx, grp->region.mask, grp->region.tag);
	u64 acked = rgn ? rgn->own->top : 0;
	u32 rank, id = 0;

	gpe_set_for_each(rank, rgn ? rgn->receivers : GPE_SET_NONE) {
		if (gpe_ack_of(rgn, rank)->cum >= acked)
			continue;
		acked = gpe_ack_of(rgn, rank)->cum;
		id = ctx->ep.nodes[rank].id;
	}
	return id;
}

u32 gpe_blocker(struct gpe_node *node, const struct gpe_ev_submit *ev)
{
	struct gpe_group *grp = *ev->handle ? (*ev->handle)->grp : NULL;
	struct gpe_group_info info = { .blocked_by = 0 };

	if (!grp)
		return 0;
	switch (ev->block) {
	case GPE_BLOCK_NONE:
	case GPE_BLOCK_WINDOW:
		return ev->unicast ? ev->dst.node :
				     gpe_slowest_receiver(&node->ctx, grp);
	case GPE_BLOCK_SELF:
		return node->ctx.cfg.id;
	case GPE_BLOCK_CREDIT:
		gpe_group_fill_credit(node, grp, &info);
		return info.blocked_by;
	default:
		return 0;
	}
}

/*
 * Classify the sender of a datagram, and store its gpe_cfg.cluster in
 * *@cluster. For diagnostics only: the header may be forged.
 */
enum gpe_pkt_origin gpe_pkt_origin(const struct gpe_node *node, const u8 *hdr,
				   u64 *cluster)
{
	const struct gpe_w_head *w = (const void *)hdr;

	*cluster = be64_to_cpu(w->cluster);
	if (be16_to_cpu(w->clear.magic) != GPE_MAGIC ||
	    be64_to_cpu(w->clear.src_inc) == node->ctx.inc)
		return GPE_PKT_ORIGIN_NONE;
	if (!gpe_wire_readable(&node->ctx, w))
		return GPE_PKT_ORIGIN_VERSION;
	return *cluster == node->ctx.cfg.cluster ? GPE_PKT_ORIGIN_NODE :
						   GPE_PKT_ORIGIN_CLUSTER;
}

void gpe_sender(const u8 *hdr, struct gpe_addr *addr)
{
	const struct gpe_w_head *w = (const void *)hdr;

	addr->node = be32_to_cpu(w->src);
	addr->inc = be64_to_cpu(w->clear.src_inc);
	addr->port = 0;
}

u32 gpe_hdr_len(const u8 *hdr)
{
	const struct gpe_w_head *w = (const void *)hdr;

	return min_t(u32, be16_to_cpu(w->hdr_len), GPE_HDR_MAX);
}

bool gpe_hdr_lossy(const u8 *hdr)
{
	return ((const struct gpe_w_head *)hdr)->type == GPE_PK_LOSSY;
}

enum gpe_replica_state gpe_replica_state(const struct gpe_node *node,
					 u64 grp_id,
					 const struct gpe_addr *addr,
					 bool *donor)
{
	const struct gpe_group *grp = gpe_group_by_id(&node->ctx, grp_id);
	const struct gpe_replica *rep =
		grp && grp->xfer ? gpe_replica_find(grp->xfer, addr) : NULL;

	*donor = rep && rep->can_donate;
	if (!rep)
		return GPE_REPLICA_NONE;
	if (rep->blocked)
		return rep->blocked == GPE_XFER_WAIT ? GPE_REPLICA_WAITING :
						       GPE_REPLICA_CONFLICT;
	if (rep->receiving)
		return GPE_REPLICA_RECEIVING;
	return rep->synced ? GPE_REPLICA_SYNCED : GPE_REPLICA_REQUESTING;
}

int gpe_chan_poll(const struct gpe_node *node, const struct gpe_chan_id *id)
{
	return gpe_chan_avail(&node->ctx, id);
}

u32 gpe_xfer_status(const struct gpe_node *node, const struct gpe_local *loc,
		    u32 mask)
{
	u32 status =
		(loc->xfer_state > GPE_LX_RECEIVING ? GPE_XFER_HAS_STATE : 0) |
		(loc->xfer_state == GPE_LX_DISCARDED ? GPE_XFER_IS_DISCARDED :
						       0);
	const struct gpe_replica *rep;

	if (mask < GPE_XFER_IS_DONATING || !loc->grp || !loc->grp->xfer)
		return status & mask;
	list_for_each_entry(rep, &loc->grp->xfer->replicas, list) {
		bool local = gpe_is_self(node, &rep->addr);
		bool local_donor = rep->receiving &&
				   gpe_is_self(node, &rep->donor);

		if (local_donor && rep->donor.port == loc->port)
			status |= GPE_XFER_IS_DONATING;
		if (rep->synced && rep->can_donate &&
		    !(local && rep->addr.port == loc->port))
			status |= GPE_XFER_HAS_OTHER_DONOR;
		if (local_donor || (rep->receiving && local))
			status |= GPE_XFER_NODE_ACTIVE;
	}
	return status & mask;
}
