// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Path table: lookup, identification of the node on each path, flap damping.
 *
 * The node on a path is identified, by its id and its incarnation, when it
 * sends a valid RESPONSE to a challenge (validate.c). A new sender first claims
 * the path, and takes it over once multihome.c finds that no living node has
 * the same id or peer.
 *
 * A path is confirmed if the response names the path's own address. If it does
 * not, and the node is known at another address, the path is redirected: an
 * attacker may have relayed the challenge. So a redirected path that falls
 * silent forgets all that it has learned, and returns to its former node.
 */
#include "detect/path.h"
#include "base/epoch.h"
#include "base/node.h"
#include "base/ctx.h"
#include "wire/packet.h"
#include "detect/heartbeat.h"
#include "detect/multihome.h"
#include "detect/negotiate.h"
#include "detect/pmtu.h"
#include "detect/timeout.h"
#include "detect/failover.h"

/* ---- lookup ---- */

u32 gpe_by_id_find(const struct gpe_node *node, u32 id)
{
	u32 lo = 0, hi = node->detect->n_by_id;

	while (lo < hi) {
		u32 mid = (lo + hi) / 2;

		if (node->path[node->detect->by_id[mid]].id < id)
			lo = mid + 1;
		else
			hi = mid;
	}
	return lo;
}

/* Take @p, which has a node id, out of gpe_detect.by_id. */
static void gpe_by_id_remove(struct gpe_node *node, const struct gpe_path *p)
{
	struct gpe_detect *det = node->detect;
	u32 at = gpe_by_id_find(node, p->id);

	while (det->by_id[at] != p->nr)
		at++;

	det->n_by_id--;
	memmove(det->by_id + at, det->by_id + at + 1,
		(det->n_by_id - at) * sizeof(det->by_id[0]));
}

static void gpe_by_id_insert(struct gpe_node *node, const struct gpe_path *p)
{
	struct gpe_detect *det = node->detect;
	u32 at = gpe_by_id_find(node, p->id);

	/* Paths with the same id are sorted by their index. */
	while (at < det->n_by_id && node->path[det->by_id[at]].id == p->id &&
	       det->by_id[at] < p->nr)
		at++;

	memmove(det->by_id + at + 1, det->by_id + at,
		(det->n_by_id - at) * sizeof(det->by_id[0]));
	det->by_id[at] = p->nr;
	det->n_by_id++;
}

void gpe_path_set_id(struct gpe_node *node, struct gpe_path *p, u32 id, u64 inc)
{
	/* A detour would take the packets for the new node to the former one. */
	if (inc != p->inc)
		gpe_detour_end(node, p);

	if (p->id)
		gpe_by_id_remove(node, p);

	p->id = id;
	p->inc = inc;
	if (id)
		gpe_by_id_insert(node, p);
}

bool gpe_path_has_other(const struct gpe_node *node, const struct gpe_path *p)
{
	const struct gpe_path *q;

	gpe_for_each_path_to(q, node, p->id, p->inc)
		if (q != p)
			return true;
	return false;
}

bool gpe_paths_have_id(const struct gpe_node *node,
		       const struct gpe_paths *paths, u32 id)
{
	const struct gpe_path *p;

	gpe_for_each_path_by_id(p, node, id, id)
		if (gpe_paths_has(paths, p))
			return true;
	return false;
}

u16 gpe_path_lookup(const struct gpe_node *node, u32 id, u64 inc)
{
	const struct gpe_path *p, *best = NULL;

	gpe_for_each_path_to(p, node, id, inc)
		if (!best || gpe_failover_prefer(node, p, best))
			best = p;
	return best ? best->nr : GPE_NO_PATH;
}

struct gpe_set gpe_detect_gone(const struct gpe_node *node)
{
	return gpe_set_or(node->detect->restarted, node->detect->departed);
}

struct gpe_set gpe_detect_suspects(const struct gpe_node *node)
{
	return gpe_set_or(node->detect->silent, gpe_detect_gone(node));
}

void gpe_path_select(struct gpe_node *node, u32 rank)
{
	struct gpe_epoch_node *enode;
	u16 old, path = GPE_NO_PATH;

	if (rank >= node->ctx.ep.n)
		return;

	enode = &node->ctx.ep.nodes[rank];
	old = enode->path;
	if (rank != node->ctx.ep.self)
		path = gpe_path_lookup(node, enode->id, enode->inc);
	enode->path = path;

	/* After a failover, the streams must resend what the old path has lost. */
	if (path != old && old != GPE_NO_PATH && path != GPE_NO_PATH) {
		gpe_set_add(&node->path_changed, rank);
		node->ctx.pending |= GPE_PENDING_PATHS;
	}
	gpe_rtt_publish(node, rank);
}

void gpe_path_update_ranks(struct gpe_node *node)
{
	const struct gpe_epoch *ep = &node->ctx.ep;
	struct gpe_path *p;
	u32 rank;

	/* Invalidate the cached reports of reachability; see detect/reach.c. */
	node->detect->ranks_gen++;
	node->detect->collect_after = 0;

	gpe_for_each_path(p, node)
		p->view_rank = GPE_NO_RANK;

	for (rank = 0; rank < ep->n; rank++) {
		const struct gpe_epoch_node *enode = &ep->nodes[rank];

		gpe_for_each_path_to(p, node, enode->id, enode->inc)
			p->view_rank = rank;
		gpe_path_select(node, rank);
	}
}

/* ---- identification ---- */

/*
 * Another incarnation replaces the one at @p. If @p was the last path to the old
 * incarnation, suspect it permanently.
 */
static void gpe_path_evict(struct gpe_node *node, struct gpe_path *p)
{
	if (p->view_rank == GPE_NO_RANK || gpe_path_has_other(node, p) ||
	    gpe_set_has(node->detect->restarted, p->view_rank))
		return;
	gpe_set_add(&node->detect->restarted, p->view_rank);
	gpe_count(&node->ctx, GPE_CNT_SUSPICIONS);
}

/* Return true if the duplicate id was seen within four heartbeat intervals. */
static bool gpe_dup_id_seen(const struct gpe_node *node,
			    const struct gpe_path *p)
{
	return node->ctx.now - p->dup_last_ns < 4 * node->ctx.cfg.heartbeat_ns;
}

static void gpe_path_note_dup_id(struct gpe_node *node,
				 const struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];

	if (p->dup_id != pkt->src || !gpe_dup_id_seen(node, p))
		p->dup_first_ns = node->ctx.now;
	p->dup_id = pkt->src;
	p->dup_last_ns = node->ctx.now;
}

bool gpe_path_has_dup_id(const struct gpe_node *node, const struct gpe_path *p)
{
	/* By then, an old incarnation of the same node would be suspected. */
	u64 longest_timeout = (GPE_SUSPECT_SLACK + 1) * node->ctx.cfg.detect_ns;

	if (!p->dup_id || !gpe_dup_id_seen(node, p))
		return false;
	return p->dup_last_ns - p->dup_first_ns > longest_timeout;
}

void gpe_path_refuse(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];

	gpe_count(&node->ctx, GPE_CNT_DROP_DUP_ID);
	gpe_path_note_dup_id(node, pkt);

	p->refuse_inc = pkt->src_inc;
	p->refuse_version = gpe_common_version(&node->ctx,
					       pkt->challenge.version_min,
					       pkt->challenge.version_max);
	gpe_detect_queue(node, p, GPE_TX_REFUSE);
}

/* Forget what heartbeats on @p have said about the links and state of its node. */
static void gpe_path_reset_reports(struct gpe_path *p)
{
	p->two_way = false;
	p->reaches = (struct gpe_paths){};
	p->ranks_gen = 0;
	p->hb.rx_ns = 0;
	p->hb.joining_ns = 0;
	p->foreign_ns = 0;
}

/* Forget the previous node. The rest of @p->hb comes with the first heartbeat. */
static void gpe_path_reset(struct gpe_node *node, struct gpe_path *p)
{
	if (p->up)
		gpe_path_notify(node, p, GPE_PATH_ACT_PEER);
	p->up = false;
	p->departed = false;
	gpe_path_reset_reports(p);
	p->hb.seq_ns = 0;

	/* The packet numbers of the next incarnation start over. */
	p->hb.number = 0;
	p->hb.listed = false;
	p->proof.expires_ns = 0;
	p->window.top = 0;
	p->mcast_window.top = 0;
	p->bulk_window.top = 0;
	p->proof.mcast_floor = 0;
	p->proof.tick_top = 0;

	memset(&p->rtt, 0, sizeof(p->rtt));
	memset(&p->keys, 0, sizeof(p->keys));

	/* Void the nonces of the probes that are in flight. */
	p->salt = gpe_random64(&node->ctx);
	p->delay.pending_ns = 0;
	gpe_loss_cancel(p);
}

/* Remember the node at @p, in case the next one turns out to be redirected. */
static void gpe_path_save_former(struct gpe_path *p)
{
	if (p->mh.redirected)
		return;
	p->former = (struct gpe_path_former){
		.id = p->id,
		.confirmed = p->mh.confirmed,
		.departed = p->departed,
		.inc = p->inc,
		.heard_ns = p->heard_ns,
	};
	memcpy(p->former.host, p->hb.host, sizeof(p->former.host));
}

/* Ask the rivals of the sender of @pkt whether they still run. */
static void gpe_challenge_rivals(struct gpe_node *node,
				 const struct gpe_pkt *pkt)
{
	struct gpe_path *p;

	gpe_for_each_path(p, node)
		if (gpe_multihome_is_rival(p, pkt))
			gpe_challenge_prompt(node, p);
}

/*
 * Record the claim of the sender of the RESPONSE @pkt to its node id. Return true
 * if the id is free. Otherwise refuse the sender, or seek the proof for that.
 */
static bool gpe_path_claim(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];
	enum gpe_id_status status;

	if (p->claim_id != pkt->src || p->claim_inc != pkt->src_inc) {
		p->claim_id = pkt->src;
		p->claim_inc = pkt->src_inc;
		p->claim_ns = node->ctx.now;
	}

	status = gpe_multihome_check_id(node, pkt);
	if (status == GPE_ID_IN_USE)
		gpe_path_refuse(node, pkt);
	else if (status == GPE_ID_UNDECIDED)
		gpe_challenge_rivals(node, pkt);
	return status == GPE_ID_FREE;
}

/* Account for the node at @p, which the sender of the RESPONSE @pkt displaces. */
static void gpe_path_displace(struct gpe_node *node, struct gpe_path *p,
			      const struct gpe_pkt *pkt)
{
	struct gpe_fault *fault = &node->detect->replaced;
	bool restarted = p->id == pkt->src;
	bool owns_address = pkt->challenge.addr_hash == p->mh.addr_hash;

	/*
	 * A node with another id may still be running, so the lease that this
	 * node has granted to it stays in force. So may one with the same id at
	 * the path's previous address.
	 */
	if (restarted) {
		if (!p->mig.unproven)
			gpe_lease_release(node, p);
	} else if (p->up) {
		*fault = (struct gpe_fault){ .node = p->id,
					     .inc = p->inc,
					     .path = pkt->path };
		memcpy(fault->host, p->hb.host, sizeof(fault->host));
	}

	/*
	 * An attacker can relay any node's response. So another node proves the
	 * end of this one only by owning the address, and only if this one was
	 * at that address and not at the path's previous one.
	 */
	if (restarted || (owns_address && !p->mig.unproven))
		gpe_path_evict(node, p);

	/* A slow machine does not become fast by rejoining. */
	if (!restarted)
		memset(&p->delay, 0, sizeof(p->delay));

	gpe_path_save_former(p);
	gpe_path_reset(node, p);
}

bool gpe_path_identify(struct gpe_node *node, struct gpe_pkt *pkt)
{
	struct gpe_path *p = &node->path[pkt->path];

	/* Another node has our id. A node that is still joining gives way. */
	if (pkt->src == node->ctx.cfg.id) {
		if (node->ctx.state == GPE_ST_JOINING)
			node->ctx.pending |= GPE_PENDING_REFUSED;
		gpe_path_refuse(node, pkt);
		return false;
	}

	/* The usual case: the known incarnation renews its proof. */
	if (p->id == pkt->src && p->inc == pkt->src_inc)
		return !p->departed;

	if (!gpe_path_claim(node, pkt))
		return false;

	gpe_path_displace(node, p, pkt);
	gpe_path_set_id(node, p, pkt->src, pkt->src_inc);
	p->mh.confirmed = false;
	gpe_path_update_ranks(node);
	node->ctx.pending |= GPE_PENDING_CHANGE;

	/* Only a challenge that names the incarnation can expose a clone of it. */
	if (gpe_path_has_other(node, p))
		gpe_detect_queue(node, p, GPE_TX_CHALLENGE);
	return true;
}

void gpe_path_set_up(struct gpe_node *node, u32 path, bool up)
{
	struct gpe_path *p = &node->path[path];

	if (p->up == up)
		return;

	p->up = up;
	gpe_path_notify(node, p, GPE_PATH_ACT_PEER);

	/* Probes that an outage has lost say nothing about loss, delay or MTU. */
	p->delay.pending_ns = 0;
	gpe_loss_cancel(p);
	gpe_pmtu_confirm(node, p);
	if (up)
		return;

	/*
	 * Advertise at once that the node is unreachable: while any heartbeat
	 * still lists a senior node as reachable, the others wait for that node
	 * to start the view change.
	 */
	if (p->view_rank < node->ctx.ep.n)
		gpe_detect_announce(node);

	node->detect->fault_due = true;
	p->fault_due = true;
	gpe_path_reset_reports(p);
}

/* ---- forgetting a node ---- */

/* Silence after which a redirected node is forgotten, in detection times. */
#define GPE_REDIRECTED_SILENCE 4

void gpe_path_clear(struct gpe_path *p, u32 nr)
{
	memset(p, 0, sizeof(*p));
	p->nr = nr;
	p->mh.next = nr;
	p->view_rank = GPE_NO_RANK;
}

void gpe_path_detach(struct gpe_node *node, struct gpe_path *p)
{
	struct gpe_path *q;
	u32 i;

	gpe_path_set_id(node, p, 0, 0);
	for (i = 0; i < GPE_TX_N; i++)
		gpe_paths_del(&node->detect->due[i], p);
	gpe_for_each_path(q, node)
		gpe_paths_del(&q->reaches, p);
}

/*
 * Clear @p but for what describes its address. This lists what stays, so that a
 * field that is added to the path later cannot carry an attack's effect.
 */
static void gpe_path_forget(struct gpe_node *node, struct gpe_path *p)
{
	const struct gpe_path_multihome mh = p->mh;
	const struct gpe_path_migration mig = p->mig;
	bool discovered = p->discovered, unreachable = p->fo.unreachable;
	u32 mtu = p->pmtu.route, detours = p->fo.detours;
	bool clamped = p->pmtu.clamp;
	u64 hello_ns = p->hello_ns;
	u8 acts = p->acts;

	gpe_path_detach(node, p);
	gpe_path_clear(p, p->nr);

	p->used = true;
	p->discovered = discovered;
	p->acts = acts;
	p->hello_ns = hello_ns;
	p->salt = gpe_random64(&node->ctx);
	p->mig = mig;
	p->mh = mh;
	p->mh.redirected = false;
	p->fo.unreachable = unreachable;
	p->fo.detours = detours;
	p->pmtu.route = mtu;
	if (clamped)
		gpe_path_notify(node, p, GPE_PATH_ACT_CLAMP);
}

/* Give @p back to its former node, which is down until it responds again. */
static void gpe_path_restore(struct gpe_node *node, struct gpe_path *p)
{
	const struct gpe_path_former former = p->former;

	gpe_path_forget(node, p);
	gpe_path_set_id(node, p, former.id, former.inc);
	p->mh.confirmed = former.confirmed;
	p->departed = former.departed;
	p->heard_ns = former.heard_ns;
	memcpy(p->hb.host, former.host, sizeof(p->hb.host));

	gpe_path_update_ranks(node);
}

void gpe_path_check_redirected(struct gpe_node *node, struct gpe_path *p)
{
	u64 limit = GPE_REDIRECTED_SILENCE * node->ctx.cfg.detect_ns;

	if (p->mh.redirected && !p->up &&
	    node->ctx.now - gpe_path_heard(p) > limit)
		gpe_path_restore(node, p);
}

/* ---- flap damping (compare RFC 2439) ---- */

/* A node that leaves the view sooner than this after joining has flapped. */
#define GPE_FLAP_RESET_NS (60000 * GPE_MS)

/*
 * Refuse to admit the node at @p for a while, twice as long as the last time.
 */
void gpe_flap_hold_off(struct gpe_node *node, struct gpe_path *p)
{
	p->flap.holdoff_ns = clamp_t(u64, 2 * p->flap.holdoff_ns,
				     GPE_FLAP_MIN_NS, GPE_FLAP_MAX_NS);
	p->flap.until = node->ctx.now + p->flap.holdoff_ns;
}

void gpe_flap_account(struct gpe_node *node, struct gpe_path *p)
{
	bool in_view = p->view_rank != GPE_NO_RANK && !p->departed;

	if (in_view == p->flap.in_view)
		return;
	p->flap.in_view = in_view;

	if (in_view)
		p->flap.joined_ns = node->ctx.now;
	else if (node->ctx.now - p->flap.joined_ns < GPE_FLAP_RESET_NS)
		gpe_flap_hold_off(node, p);
	else
		p->flap.holdoff_ns = 0;
}
