// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Answers to the host: state of the node, its peers, groups and counters.
 * Uses all layers; no layer uses it.
 */
#include "base/node.h"
#include "detect/multihome.h"
#include "detect/path.h"
#include "detect/timeout.h"
#include "detect/failover.h"
#include "group/credit.h"
#include "group/grant.h"
#include "group/local.h"
#include "group/stage.h"
#include "group/xfer.h"
#include "group/table.h"
#include "cluster/fsm.h"
#include "wire/packet.h"

const u64 *gpe_counters(const struct gpe_node *node)
{
	return node->run.counters;
}

static u32 gpe_votes_here(const struct gpe_node *node)
{
	u32 i, votes = node->run.cfg.votes;

	if (node->quorate)
		return gpe_votes(&node->run.ep, gpe_all(&node->run.ep));
	for (i = 0; i < node->paths_end; i++) {
		const struct gpe_path *p = &node->path[i];

		/* A node counts once, at the best of its paths. */
		if (p->used && p->up && p->hears_me &&
		    gpe_detect_path(node, p->id, p->inc) == i)
			votes += p->votes;
	}
	return votes;
}

void gpe_node_info(const struct gpe_node *node, struct gpe_node_info *info)
{
	u32 i;

	info->cfg = node->run.cfg;
	info->inc = node->run.inc;
	info->epoch = node->run.ep.epoch;
	info->before = gpe_cluster_before(node);
	info->state = node->run.state;
	info->left = node->left;
	info->quorate = node->quorate;
	info->expected_votes = node->run.ep.expected;
	info->votes_here = gpe_votes_here(node);
	info->votes_of = node->run.ep.n ? node->run.ep.expected :
					  gpe_expected(node);
	info->expects = gpe_expected(node);
	info->late_ns = gpe_late_worst(node);
	info->n_nodes = node->run.ep.n;
	for (i = 0; i < node->run.ep.n; i++) {
		info->nodes[i].id = node->run.ep.seat[i].id;
		info->nodes[i].inc = node->run.ep.seat[i].inc;
		info->nodes[i].votes = node->run.ep.seat[i].votes;
	}
	info->groups = node->run.n_groups;
	info->members = node->shares.members;
	info->regions = node->run.n_regions;
	info->ballots = node->ballots;
	info->view_changes = node->view_changes;
	gpe_why(node, info->why, sizeof(info->why));
}

void gpe_self(const struct gpe_node *node, struct gpe_addr *addr)
{
	addr->node = node->run.cfg.id;
	addr->inc = node->run.inc;
	addr->port = 0;
}

bool gpe_is_self(const struct gpe_node *node, const struct gpe_addr *addr)
{
	return addr->node == node->run.cfg.id && addr->inc == node->run.inc;
}

const struct gpe_cfg *gpe_settings(const struct gpe_node *node)
{
	return &node->run.cfg;
}

const char *gpe_host_of(const struct gpe_node *node, u32 id, u64 inc)
{
	u32 i;

	if (id == node->run.cfg.id && inc == node->run.inc)
		return node->run.cfg.host;
	for (i = 0; i < node->paths_end; i++)
		if (node->path[i].used && node->path[i].id == id &&
		    node->path[i].inc == inc)
			return node->path[i].host;
	return "";
}

bool gpe_may_send(const struct gpe_node *node, u32 port)
{
	const struct gpe_local *loc = gpe_local_by_port(&node->run, port);

	return loc && loc->may & GPE_MAY_WRITE;
}

int gpe_peer_info(const struct gpe_node *node, u32 path,
		  struct gpe_peer_info *info)
{
	const struct gpe_path *p;

	if (path >= GPE_PATHS_MAX || !node->path[path].used)
		return -ENOENT;
	p = &node->path[path];
	memset(info, 0, sizeof(*info));
	info->path = path;
	info->node = p->id;
	info->inc = p->inc;
	info->up = p->up;
	info->hears = p->hears_me;
	info->bye = p->bye;
	info->heard_ns = p->heard_ns;
	info->silence_ns = gpe_silence_most(node, p);
	info->rtt_ns = p->rtt_ns;
	info->mtu = p->mtu;
	info->in_view = p->seat < node->run.ep.n;
	info->hold_ns = info->in_view ? 0 : p->hold_until;
	info->own = p->own;
	info->first = __ffs64(gpe_kin_of(node, path));
	info->twin = gpe_path_has_twin(node, p) ? p->twin_id : 0;
	info->expects = p->up ? p->expected : 0;
	info->why = gpe_way_why(node, p);
	return 0;
}

/* Looks for messages that wait until members have read. */
static void gpe_group_waits(const struct gpe_node *node,
			    const struct gpe_group *grp,
			    struct gpe_group_info *info)
{
	const struct gpe_credit *cr;

	if (node->run.now < grp->slow_ns + 3 * GPE_CREDIT_SLOW_NS)
		info->slow = grp->slow_node;
	list_for_each_entry(cr, &grp->credits, list) {
		bool self = gpe_credit_self(&node->run, cr);
		u64 limit = self ? gpe_credit_limit_now(cr) : cr->limit;

		if (gpe_credit_is_slow(&node->run, cr))
			info->slow = cr->id;
		if (!self && gpe_credit_starves(cr))
			info->asked_by = cr->id;
		if (!list_empty(&grp->waiting) && cr->want &&
		    limit < cr->sent + cr->want)
			info->waits_for = cr->id;
	}
}

/* Looks for members that do not get the state. */
static void gpe_group_lacks(const struct gpe_node *node,
			    const struct gpe_group *grp,
			    struct gpe_group_info *info)
{
	const struct gpe_holder *h;

	if (!grp->copies)
		return;
	list_for_each_entry(h, &grp->copies->holders, list) {
		if (h->shed)
			info->state_lost = h->addr.node;
		if (h->has || h->tries <= info->state_tries ||
		    node->run.now - h->named_ns > GPE_COPY_MOVES_NS)
			continue;
		info->state_tries = h->tries;
		info->state_to = h->addr.node;
		info->state_from = h->from.node;
	}
}

static void gpe_group_fill(const struct gpe_node *node, struct gpe_group *grp,
			   struct gpe_group_info *info)
{
	struct gpe_stage *st;

	memset(info, 0, sizeof(*info));
	info->gid = grp->gid;
	memcpy(info->name, grp->name, sizeof(info->name));
	info->props = grp->props;
	info->view = grp->latest;
	info->host = grp->host;
	info->delivered = grp->delivered;
	info->sent = grp->sent;
	list_for_each_entry(st, &grp->stages, list) {
		info->backlog += st->held;
		if (st->installed)
			info->installed = st->shown;
	}
	gpe_group_waits(node, grp, info);
	gpe_group_lacks(node, grp, info);
}

int gpe_group_find(const struct gpe_node *node, const char *name,
		   struct gpe_group_info *info)
{
	struct gpe_group *grp = gpe_group_by_name(&node->run, name);

	if (!grp)
		return -ENOENT;
	gpe_group_fill(node, grp, info);
	return 0;
}

int gpe_group_next(const struct gpe_node *node, u64 after_gid,
		   struct gpe_group_info *info)
{
	struct gpe_group *grp = gpe_group_after(&node->run, after_gid);

	while (grp && grp->dead)
		grp = gpe_group_after(&node->run, grp->gid);
	if (!grp)
		return -ENOENT;
	gpe_group_fill(node, grp, info);
	return 0;
}

/**
 * gpe_whose() - who has sent a datagram?
 * @node: the node that it came to
 * @hdr: its first GPE_WHOSE_LEN bytes
 * @cluster: out: gpe_cfg.cluster of its sender
 *
 * This is for people who look for a fault. The bytes may be forged.
 *
 * Return: enum gpe_whose.
 */
enum gpe_whose gpe_whose(const struct gpe_node *node, const u8 *hdr,
			 u64 *cluster)
{
	const struct gpe_w_head *w = (const void *)hdr;

	*cluster = be64_to_cpu(w->cluster);
	if (be16_to_cpu(w->magic) != GPE_MAGIC ||
	    be64_to_cpu(w->src_inc) == node->run.inc)
		return GPE_WHOSE_NONE;
	if (w->version != GPE_VERSION)
		return GPE_WHOSE_VERSION;
	return *cluster == node->run.cfg.cluster ?
		       GPE_WHOSE_NODE :
		       GPE_WHOSE_CLUSTER;
}

void gpe_sender(const u8 *hdr, struct gpe_addr *addr)
{
	const struct gpe_w_head *w = (const void *)hdr;

	addr->node = be32_to_cpu(w->src);
	addr->inc = be64_to_cpu(w->src_inc);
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

bool gpe_copy_stands(const struct gpe_node *node, const char *name,
		     const struct gpe_addr *taker, u64 token)
{
	const struct gpe_group *grp = gpe_group_by_name(&node->run, name);
	const struct gpe_holder *h =
		grp && grp->copies ? gpe_holder_find(grp->copies, taker) : NULL;

	return h && h->takes && h->token == token;
}

u32 gpe_copy_facts(const struct gpe_node *node, const struct gpe_local *loc,
		   u32 ask)
{
	u32 facts = (loc->copy > GPE_LC_TAKES ? GPE_COPY_IS_HELD : 0) |
		    (loc->copy == GPE_LC_SHED ? GPE_COPY_IS_SHED : 0);
	const struct gpe_holder *h;

	if (ask < GPE_COPY_IS_GIVEN || !loc->grp || !loc->grp->copies)
		return facts & ask;
	list_for_each_entry(h, &loc->grp->copies->holders, list) {
		bool here = gpe_is_self(node, &h->addr);
		bool from_here = h->takes && gpe_is_self(node, &h->from);

		if (from_here && h->from.port == loc->port)
			facts |= GPE_COPY_IS_GIVEN;
		if (h->has && h->gives && !(here && h->addr.port == loc->port))
			facts |= GPE_COPY_IS_SPARE;
		if (from_here || (h->takes && here))
			facts |= GPE_COPY_IS_HERE;
	}
	return facts & ask;
}
