// SPDX-License-Identifier: GPL-2.0
/*
 * Fill in the netlink attributes of each kind of object. The functions return
 * 0, or -EMSGSIZE if the message is full.
 */
#include <linux/slab.h>
#include "admin/netlink_fill.h"
#include "member/cred.h"
#include "member/group.h"
#include "member/order.h"
#include "node/setup.h"
#include "transport/addr.h"

/* Time after its last datagram for which a sender is listed. */
#define GSK_REJECTED_KEEP (10ULL * NSEC_PER_SEC)

/* These attributes have one value in all attribute sets, see gsock.yaml. */
static_assert((int)GSOCK_A_BEARER_ADDR == (int)GSOCK_A_PEER_ADDR &&
	      (int)GSOCK_A_BEARER_PORT == (int)GSOCK_A_PEER_PORT &&
	      (int)GSOCK_A_REJECTED_ADDR == (int)GSOCK_A_PEER_ADDR &&
	      (int)GSOCK_A_REJECTED_PORT == (int)GSOCK_A_PEER_PORT);
static_assert((GSOCK_A_NODE_PAD | GSOCK_A_PEER_PAD | GSOCK_A_GROUP_PAD |
	       GSOCK_A_MEMBER_PAD | GSOCK_A_COUNTER_PAD | GSOCK_A_REJECTED_PAD |
	       GSOCK_A_FAULT_PAD | GSOCK_A_EXPULSION_PAD) == 1);

static int gsk_put_u64(struct sk_buff *skb, int attr, u64 val)
{
	return nla_put_u64_64bit(skb, attr, val, GSOCK_A_NODE_PAD);
}

static int gsk_put_node_view(struct sk_buff *skb, struct gsk_net *gn,
			     const struct gpe_node_info *i)
{
	struct nlattr *nest;
	u32 n;

	for (n = 0; n < i->n_nodes; n++) {
		nest = nla_nest_start(skb, GSOCK_A_NODE_VIEW);
		if (!nest ||
		    nla_put_u32(skb, GSOCK_A_NODE_ID, i->nodes[n].id) ||
		    gsk_put_u64(skb, GSOCK_A_NODE_INC, i->nodes[n].inc) ||
		    nla_put_string(skb, GSOCK_A_NODE_HOST,
				   gpe_host_of(gn->node, i->nodes[n].id,
					       i->nodes[n].inc)) ||
		    nla_put_u32(skb, GSOCK_A_NODE_VOTES, i->nodes[n].votes))
			return -EMSGSIZE;
		nla_nest_end(skb, nest);
	}
	return 0;
}

static int gsk_put_node(struct sk_buff *skb, struct gsk_net *gn,
			const struct gpe_node_info *i)
{
	if (nla_put_u32(skb, GSOCK_A_NODE_ID, i->cfg.id) ||
	    gsk_put_u64(skb, GSOCK_A_NODE_INC, i->inc) ||
	    nla_put_string(skb, GSOCK_A_NODE_HOST,
			   gpe_host_of(gn->node, i->cfg.id, i->inc)) ||
	    nla_put_string(skb, GSOCK_A_NODE_CLUSTER, gn->cluster) ||
	    nla_put_u32(skb, GSOCK_A_NODE_STATE,
			i->no_lease ? GPE_ST_SUSPENDED : i->state) ||
	    nla_put_u32(skb, GSOCK_A_NODE_REASON, i->reason) ||
	    gsk_put_u64(skb, GSOCK_A_NODE_EPOCH, i->epoch) ||
	    gsk_put_u64(skb, GSOCK_A_NODE_PREV_EPOCH, i->prev_epoch) ||
	    nla_put_u32(skb, GSOCK_A_NODE_QUORATE, i->quorate) ||
	    nla_put_u32(skb, GSOCK_A_NODE_VOTES, i->cfg.votes) ||
	    nla_put_u32(skb, GSOCK_A_NODE_EXPECTED_VOTES,
			i->cfg.expected_votes) ||
	    nla_put_u32(skb, GSOCK_A_NODE_EXPECTED_DECIDED,
			i->expected_votes) ||
	    nla_put_u32(skb, GSOCK_A_NODE_TOTAL_VOTES, i->total_votes) ||
	    nla_put_u32(skb, GSOCK_A_NODE_QUORUM_BASE, i->quorum_base) ||
	    nla_put_u32(skb, GSOCK_A_NODE_EXPECTED_LOCAL, i->expected_local) ||
	    nla_put_u32(skb, GSOCK_A_NODE_PARTITION, i->cfg.partition) ||
	    nla_put_u32(skb, GSOCK_A_NODE_HEARTBEAT_MS,
			div_u64(i->cfg.heartbeat_ns, NSEC_PER_MSEC)) ||
	    nla_put_u32(skb, GSOCK_A_NODE_DETECT_MS,
			div_u64(i->cfg.detect_ns, NSEC_PER_MSEC)) ||
	    nla_put_u32(skb, GSOCK_A_NODE_STANDALONE, !i->cfg.clustered) ||
	    nla_put_u32(skb, GSOCK_A_NODE_STANDALONE_AUTO,
			gn->standalone_auto) ||
	    nla_put_u32(skb, GSOCK_A_NODE_FORCE, i->cfg.forced) ||
	    gsk_put_u64(skb, GSOCK_A_NODE_EPOCH_FLOOR, i->cfg.epoch_floor) ||
	    gsk_put_u64(skb, GSOCK_A_NODE_EPOCH_LIMIT, i->cfg.epoch_limit) ||
	    gsk_put_u64(skb, GSOCK_A_NODE_MAX_EPOCH, i->max_epoch) ||
	    nla_put_u32(skb, GSOCK_A_NODE_VERSION, i->cfg.proto.set) ||
	    nla_put_u32(skb, GSOCK_A_NODE_VERSION_MIN, i->cfg.proto.min) ||
	    nla_put_u32(skb, GSOCK_A_NODE_VERSION_MAX, i->cfg.proto.max) ||
	    nla_put_u32(skb, GSOCK_A_NODE_VERSION_DECIDED, i->version) ||
	    nla_put_u32(skb, GSOCK_A_NODE_ADDR_FAMILY, gsk_family) ||
	    nla_put_u32(skb, GSOCK_A_NODE_AWAITS_DONORS, i->awaits_donors) ||
	    nla_put_u32(skb, GSOCK_A_NODE_GROUPS, i->groups) ||
	    gsk_put_u64(skb, GSOCK_A_NODE_VIEW_AGE_MS,
			div_u64(ktime_get_boottime_ns() - i->installed_ns,
				NSEC_PER_MSEC)) ||
	    gsk_put_u64(skb, GSOCK_A_NODE_BALLOTS, i->ballots) ||
	    gsk_put_u64(skb, GSOCK_A_NODE_VIEW_CHANGES, i->view_changes))
		return -EMSGSIZE;
	if (i->reason == GPE_NODE_REASON_HIGH_RTT &&
	    (nla_put_u32(skb, GSOCK_A_NODE_MAX_RTT_NODE, i->max_rtt_node) ||
	     gsk_put_u64(skb, GSOCK_A_NODE_MAX_RTT_US,
			 div_u64(i->max_rtt_ns, NSEC_PER_USEC))))
		return -EMSGSIZE;
	return gsk_put_node_view(skb, gn, i);
}

int gsk_nl_fill_node(struct sk_buff *skb, struct gsk_net *gn)
{
	struct gpe_node_info *info = kzalloc(sizeof(*info), GFP_KERNEL);
	int err;

	if (!info)
		return -ENOMEM;
	/* cfg_lock keeps gn->cluster consistent with the engine's settings. */
	if (mutex_lock_killable(&gn->cfg_lock)) {
		kfree(info);
		return -EINTR;
	}
	spin_lock_bh(&gn->lock);
	gpe_node_info(gn->node, info);
	err = gsk_put_node(skb, gn, info);
	spin_unlock_bh(&gn->lock);
	mutex_unlock(&gn->cfg_lock);
	kfree(info);
	return err;
}

static int gsk_put_addr(struct sk_buff *skb, const struct gsk_addr *addr)
{
	return nla_put(skb, GSOCK_A_PEER_ADDR, addr->family == AF_INET ? 4 : 16,
		       &addr->v6) ?:
	       nla_put_u32(skb, GSOCK_A_PEER_PORT, ntohs(addr->port));
}

int gsk_nl_fill_bearer(struct sk_buff *skb, struct gsk_net *gn, u32 i)
{
	const struct gsk_bearer *brr = &gn->bearers->bearer[i];

	if (!gsk_bearer_used(brr))
		return -ENOENT;
	return gsk_put_addr(skb, &brr->addr) ?:
		       nla_put_u32(skb, GSOCK_A_BEARER_DISCOVER, brr->mcast_peer.used) ?:
		       nla_put_u32(skb, GSOCK_A_BEARER_STATE,
				   gsk_addr_state(gn->net, &brr->addr, brr->bound)) ?:
		       nla_put_string(skb, GSOCK_A_BEARER_DEV, brr->dev_name);
}

/*
 * Return true if datagrams keep arriving from a peer that is down. A node sends
 * at least one per second, unless its heartbeat interval is longer. Ignore the
 * first second after the peer went down: those may be duplicates of its
 * GOODBYE.
 */
static bool gsk_peer_unconfirmed(const struct gsk_peer *peer,
			   const struct gpe_peer_info *i, u64 now)
{
	unsigned long at = READ_ONCE(peer->last_rx_down), ago = jiffies - at;

	return !i->up && at && ago < 3 * HZ &&
	       now - i->heard_ns > jiffies_to_nsecs(ago + HZ);
}

int gsk_nl_fill_peer(struct sk_buff *skb, struct gsk_net *gn, u32 path)
{
	struct gsk_peer *peer = gn->bearers->peer[path];
	u64 now = ktime_get_boottime_ns();
	struct gpe_peer_info i = {};
	struct gpe_addr self;
	unsigned long mcast;

	if (!peer || !peer->used)
		return -ENOENT;
	mcast = READ_ONCE(peer->last_rx_mcast);
	gpe_peer_info(gn->node, path, &i);
	gpe_self(gn->node, &self);
	if (peer->is_local) {
		i.node = self.node;
		i.inc = self.inc;
		i.first_path = path;
	}
	if (gsk_put_addr(skb, &peer->addr) ||
	    nla_put_u32(skb, GSOCK_A_PEER_PATH, path) ||
	    nla_put_u32(skb, GSOCK_A_PEER_SELF, peer->is_local) ||
	    nla_put_u32(skb, GSOCK_A_PEER_FIRST_PATH, i.first_path) ||
	    nla_put_u32(skb, GSOCK_A_PEER_NODE, i.node) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_INC, i.inc) ||
	    nla_put_string(skb, GSOCK_A_PEER_HOST,
			   gpe_host_of(gn->node, i.node, i.inc)) ||
	    nla_put_u32(skb, GSOCK_A_PEER_UP, i.up) ||
	    nla_put_u32(skb, GSOCK_A_PEER_TWO_WAY, i.two_way) ||
	    nla_put_u32(skb, GSOCK_A_PEER_UNCONFIRMED,
			gsk_peer_unconfirmed(peer, &i, now)) ||
	    nla_put_u32(skb, GSOCK_A_PEER_DISCOVERED, !peer->config_id) ||
	    nla_put_u32(skb, GSOCK_A_PEER_REASON, i.reason) ||
	    nla_put_u32(skb, GSOCK_A_PEER_RELAY, i.relay) ||
	    nla_put_u32(skb, GSOCK_A_PEER_DETOURS, i.detours) ||
	    nla_put_u32(skb, GSOCK_A_PEER_RELAYING, i.relaying) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_LAST_MULTICAST_MS,
			mcast ? jiffies64_to_msecs(jiffies - mcast) : 0) ||
	    nla_put_u32(skb, GSOCK_A_PEER_DUP_ID, i.dup_id) ||
	    nla_put_u32(skb, GSOCK_A_PEER_CONFIG_ID, peer->config_id) ||
	    nla_put_u32(skb, GSOCK_A_PEER_EXPECTED_VOTES, i.expected_votes) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_EPOCH, i.epoch) ||
	    nla_put_u32(skb, GSOCK_A_PEER_VERSION, i.proto.set) ||
	    nla_put_u32(skb, GSOCK_A_PEER_VERSION_MIN, i.proto.min) ||
	    nla_put_u32(skb, GSOCK_A_PEER_VERSION_MAX, i.proto.max) ||
	    nla_put_u32(skb, GSOCK_A_PEER_VERSION_DECIDED, i.version) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_LAST_SEEN_MS,
			i.heard_ns ? div_u64(now - i.heard_ns, NSEC_PER_MSEC) :
				     0) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_DAMPING_MS,
			i.holddown_until > now ?
				div_u64(i.holddown_until - now, NSEC_PER_MSEC) :
				0) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_RTT_US,
			div_u64(i.rtt_ns, NSEC_PER_USEC)) ||
	    nla_put_u32(skb, GSOCK_A_PEER_PROBES, i.probes) ||
	    nla_put_u32(skb, GSOCK_A_PEER_PROBES_LOST, i.probes_lost) ||
	    nla_put_u32(skb, GSOCK_A_PEER_MTU, i.mtu) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_PING_NS, i.ping_ns) ||
	    nla_put_u32(skb, GSOCK_A_PEER_EXPULSIONS_SYNCED, i.expel_synced) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_TX_PACKETS,
			atomic64_read(&peer->tx_packets)) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_TX_BYTES,
			atomic64_read(&peer->tx_bytes)) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_TX_DROPS,
			atomic64_read(&peer->tx_drops)) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_RX_PACKETS,
			atomic64_read(&peer->rx_packets)) ||
	    gsk_put_u64(skb, GSOCK_A_PEER_RX_BYTES,
			atomic64_read(&peer->rx_bytes)))
		return -EMSGSIZE;
	return 0;
}

/* Add the cluster name, as far as @cluster embeds it. It may be forged. */
static int gsk_put_cluster(struct sk_buff *skb, u64 cluster)
{
	char name[sizeof(cluster) + sizeof("...")] = "";
	u32 n = 0;

	for (; cluster >> 56 >= ' ' && cluster >> 56 <= '~'; cluster <<= 8)
		name[n++] = cluster >> 56;
	if (cluster)
		strscpy(name + n, "...", sizeof(name) - n);
	return nla_put_string(skb, GSOCK_A_REJECTED_CLUSTER, name);
}

int gsk_nl_fill_rejected(struct sk_buff *skb, struct gsk_net *gn, u32 i)
{
	const struct gsk_rejected *s = &gn->bearers->rejected[i];

	if (!s->last_seen ||
	    ktime_get_boottime_ns() - s->last_seen > GSK_REJECTED_KEEP)
		return -ENOENT;
	if (gsk_put_addr(skb, &s->addr) ||
	    nla_put_u32(skb, GSOCK_A_REJECTED_REASON, s->reason) ||
	    (s->reason == GSOCK_REJECT_REASON_NOT_PEER &&
	     (nla_put_u32(skb, GSOCK_A_REJECTED_NODE, s->sender.node) ||
	      gsk_put_u64(skb, GSOCK_A_REJECTED_INC, s->sender.inc))) ||
	    (s->reason == GSOCK_REJECT_REASON_CLUSTER &&
	     gsk_put_cluster(skb, s->cluster)) ||
	    (s->reason == GSOCK_REJECT_REASON_KEY &&
	     nla_put_u32(skb, GSOCK_A_REJECTED_KEY_ID, s->key_id)))
		return -EMSGSIZE;
	return 0;
}

int gsk_nl_fill_fault(struct sk_buff *skb, struct gsk_net *gn, u32 i)
{
	const struct gsk_fault *e = &gn->bearers->faultlog[i];

	if (!e->f.node || e->renamed)
		return -ENOENT;
	if (nla_put_u32(skb, GSOCK_A_FAULT_NODE, e->f.node) ||
	    gsk_put_u64(skb, GSOCK_A_FAULT_INC, e->f.inc) ||
	    nla_put_string(skb, GSOCK_A_FAULT_HOST, e->f.host) ||
	    gsk_put_u64(skb, GSOCK_A_FAULT_AGE_MS,
			div_u64(ktime_get_boottime_ns() - e->at,
				NSEC_PER_MSEC)) ||
	    nla_put_u32(skb, GSOCK_A_FAULT_TYPE, e->f.type) ||
	    nla_put_u32(skb, GSOCK_A_FAULT_REASON, e->f.reason) ||
	    nla_put_u32(skb, GSOCK_A_FAULT_PEER_REASON, e->f.peer_reason) ||
	    nla_put_u32(skb, GSOCK_A_FAULT_NODE_REASON, e->f.node_reason) ||
	    nla_put_u32(skb, GSOCK_A_FAULT_SILENT_MS, e->f.silent_ms) ||
	    nla_put_u32(skb, GSOCK_A_FAULT_TIMEOUT_MS, e->f.timeout_ms) ||
	    nla_put_u32(skb, GSOCK_A_FAULT_PAUSE_MS, e->f.pause_ms) ||
	    nla_put_u32(skb, GSOCK_A_FAULT_MEMBER_PORT, e->member_port) ||
	    nla_put_string(skb, GSOCK_A_FAULT_GROUP_NAME, e->group))
		return -EMSGSIZE;
	return 0;
}

int gsk_nl_fill_expulsion(struct sk_buff *skb, struct gsk_net *gn, u32 i)
{
	const struct gpe_expulsion *e = &gpe_expulsions(gn->node)->entry[i];

	if (!e->stamp)
		return -ENOENT;
	return nla_put_string(skb, GSOCK_A_EXPULSION_HOST, e->host) ?:
		       nla_put_u32(skb, GSOCK_A_EXPULSION_EXPELLED, gpe_is_expelled(e)) ?:
		       gsk_put_u64(skb, GSOCK_A_EXPULSION_STAMP, e->stamp);
}

/* Entry 0 is this node, and entry @i the node at path @i - 1. */
int gsk_nl_fill_keys(struct sk_buff *skb, struct gsk_net *gn, u32 i)
{
	struct gpe_key_info info;
	int k;

	if (!i)
		gpe_own_keys(gn->node, &info);
	else if (gpe_peer_keys(gn->node, i - 1, &info))
		return -ENOENT;
	if (nla_put_u32(skb, GSOCK_A_KEY_ID, info.key_id) ||
	    nla_put_u32(skb, GSOCK_A_KEY_NODE, info.node) ||
	    nla_put_string(skb, GSOCK_A_KEY_HOST, info.host) ||
	    nla_put_u32(skb, GSOCK_A_KEY_SELF, !i) ||
	    nla_put_u32(skb, GSOCK_A_KEY_AWAITED, info.awaited) ||
	    (!info.keys.no_plain &&
	     nla_put_u32(skb, GSOCK_A_KEY_ACCEPTED, GSOCK_KEY_NONE)))
		return -EMSGSIZE;
	for (k = 0; k < GPE_KEYS_MAX; k++)
		if (info.keys.id[k] &&
		    nla_put_u32(skb, GSOCK_A_KEY_ACCEPTED, info.keys.id[k]))
			return -EMSGSIZE;
	return 0;
}

/*
 * Describe a group. The readers of a notification (@ntf) are unknown, so map
 * its ids to the user namespace that owns the node, and omit the process id.
 */
int gsk_nl_fill_group(struct sk_buff *skb, struct gsk_net *gn,
		      const struct gpe_group_info *i, bool ntf)
{
	struct user_namespace *ns = ntf ? gn->net->user_ns : current_user_ns();
	const struct gpe_perm *perm = &i->props.perm;
	struct gsk_group_stats stats;

	lockdep_assert_held(&gn->lock);
	gsk_group_stats(gn, i->host, &stats);
	if (nla_put_string(skb, GSOCK_A_GROUP_NAME, i->name) ||
	    gsk_put_u64(skb, GSOCK_A_GROUP_ID, i->grp_id) ||
	    gsk_put_u64(skb, GSOCK_A_GROUP_EPOCH, i->view->id.epoch) ||
	    gsk_put_u64(skb, GSOCK_A_GROUP_SEQ, i->view->id.seq) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_MEMBERS, i->view->n) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_LOCAL_SOCKETS, stats.locals) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_CLIENTS, i->view->n_clients) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_ORDER, gsk_props_order(&i->props)) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_MSG_MAX,
			i->props.msg_max ? i->props.msg_max : GROUP_MSG_MAX) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_BACKLOG, i->backlog) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_QUEUED, stats.queued) ||
	    gsk_put_u64(skb, GSOCK_A_GROUP_QUEUED_BYTES, stats.queued_bytes) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_BLOCKED_BY, i->blocked_by) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_BLOCKING, i->blocking) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_SLOW_NODE, i->slow) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_SLOWEST_PID,
			ntf ? 0 : stats.reader_pid) ||
	    gsk_put_u64(skb, GSOCK_A_GROUP_SLOWEST_IDLE_MS, stats.idle_ms) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_XFER_TRIES, i->xfer_tries) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_XFER_RECIPIENT, i->xfer_recipient) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_STATE_DISCARDED, i->state_lost) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_XFER_DONOR, i->xfer_donor) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_DONORS, i->donors) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_SYNCED_DONORS, i->synced) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_AWAITED_NODE, i->awaited) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_WAITING_NODE, i->waiting) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_CONFLICT_NODE, i->conflict) ||
	    gsk_put_u64(skb, GSOCK_A_GROUP_DELIVERED, i->delivered) ||
	    gsk_put_u64(skb, GSOCK_A_GROUP_SENT, i->sent) ||
	    gsk_put_u64(skb, GSOCK_A_GROUP_SENT_BYTES, i->sent_bytes) ||
	    gsk_put_u64(skb, GSOCK_A_GROUP_DELIVERED_BYTES,
			i->delivered_bytes) ||
	    gsk_put_u64(skb, GSOCK_A_GROUP_STALLS, i->stalls) ||
	    nla_put(skb, GSOCK_A_GROUP_TYPE, GROUP_TYPE_LEN, i->props.type) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_SECURE, i->props.secure) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_MODE, perm->mode) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_UID,
			from_kuid_munged(ns, KUIDT_INIT(perm->uid))) ||
	    nla_put_u32(skb, GSOCK_A_GROUP_GID,
			from_kgid_munged(ns, KGIDT_INIT(perm->gid))))
		return -EMSGSIZE;
	return 0;
}

static int gsk_put_ident(struct sk_buff *skb, const struct gpe_ident *ident)
{
	struct user_namespace *ns = current_user_ns();

	return nla_put_string(skb, GSOCK_A_MEMBER_LABEL, ident->label) ||
	       nla_put_u32(skb, GSOCK_A_MEMBER_PID, ident->pid) ||
	       nla_put_u32(skb, GSOCK_A_MEMBER_UID,
			   from_kuid_munged(ns, KUIDT_INIT(ident->uid))) ||
	       nla_put_u32(skb, GSOCK_A_MEMBER_GID,
			   from_kgid_munged(ns, KGIDT_INIT(ident->gid)));
}

int gsk_nl_fill_member(struct sk_buff *skb, struct gsk_net *gn,
		       const struct gpe_group_info *grp, u32 i)
{
	const struct gpe_member *m = gpe_participant(grp->view, i);
	bool client = i >= grp->view->n, donor;
	u32 replica =
		gpe_replica_state(gn->node, grp->grp_id, &m->addr, &donor);

	if (nla_put_u32(skb, GSOCK_A_MEMBER_NODE, m->addr.node) ||
	    gsk_put_u64(skb, GSOCK_A_MEMBER_INC, m->addr.inc) ||
	    nla_put_string(skb, GSOCK_A_MEMBER_HOST,
			   gpe_host_of(gn->node, m->addr.node, m->addr.inc)) ||
	    nla_put_u32(skb, GSOCK_A_MEMBER_PORT, m->addr.port) ||
	    (client ? nla_put_u32(skb, GSOCK_A_MEMBER_CLIENT, 1) :
		      nla_put_u32(skb, GSOCK_A_MEMBER_RANK, i)) ||
	    nla_put_u32(skb, GSOCK_A_MEMBER_LOCAL,
			gpe_is_self(gn->node, &m->addr)) ||
	    nla_put_u32(skb, GSOCK_A_MEMBER_REPLICA, replica) ||
	    nla_put_u32(skb, GSOCK_A_MEMBER_DONOR, donor) ||
	    (m->ident && gsk_put_ident(skb, m->ident)))
		return -EMSGSIZE;
	return 0;
}

int gsk_nl_put_left(struct sk_buff *skb, const struct gsk_left *e)
{
	if (nla_put_string(skb, GSOCK_A_MEMBER_GROUP_NAME, e->group) ||
	    nla_put_u32(skb, GSOCK_A_MEMBER_NODE, e->addr.node) ||
	    gsk_put_u64(skb, GSOCK_A_MEMBER_INC, e->addr.inc) ||
	    nla_put_string(skb, GSOCK_A_MEMBER_HOST, e->host) ||
	    nla_put_u32(skb, GSOCK_A_MEMBER_PORT, e->addr.port) ||
	    nla_put_string(skb, GSOCK_A_MEMBER_LABEL, e->label) ||
	    nla_put_u32(skb, GSOCK_A_MEMBER_PID, e->pid) ||
	    gsk_put_u64(skb, GSOCK_A_MEMBER_EPOCH, e->vid.epoch) ||
	    gsk_put_u64(skb, GSOCK_A_MEMBER_SEQ, e->vid.seq) ||
	    nla_put_u32(skb, GSOCK_A_MEMBER_REASON, GPE_REASON(e->reason)) ||
	    nla_put_u32(skb, GSOCK_A_MEMBER_SIGNAL,
			GPE_REASON_SIGNAL(e->reason)) ||
	    gsk_put_u64(skb, GSOCK_A_MEMBER_AGE_MS,
			div_u64(ktime_get_boottime_ns() - e->at,
				NSEC_PER_MSEC)))
		return -EMSGSIZE;
	return 0;
}

/* Entry 0 is the oldest. */
int gsk_nl_fill_left(struct sk_buff *skb, struct gsk_net *gn, u32 i)
{
	const struct gsk_left *e =
		&gn->left->entry[(gn->left->n + i) & (GSK_LEFT_MAX - 1)];

	if (!e->at || !gsk_may_inspect(gn, &e->perm))
		return -ENOENT;
	return gsk_nl_put_left(skb, e);
}

int gsk_nl_fill_counters(struct sk_buff *skb, struct gsk_net *gn)
{
	u64 val[GPE_CNT_N];
	struct nlattr *nest;
	int i;

	gsk_node_counters(gn, val);
	for (i = 0; i < GPE_CNT_N; i++) {
		nest = nla_nest_start(skb, GSOCK_A_COUNTERS_COUNTER);
		if (!nest ||
		    nla_put_string(skb, GSOCK_A_COUNTER_NAME,
				   gpe_counter_names[i]) ||
		    gsk_put_u64(skb, GSOCK_A_COUNTER_VALUE, val[i]))
			return -EMSGSIZE;
		nla_nest_end(skb, nest);
	}
	return 0;
}
