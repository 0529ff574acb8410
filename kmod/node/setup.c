// SPDX-License-Identifier: GPL-2.0
/*
 * Creation and configuration of a node. The engine and the transport state are
 * allocated with the first netlink request for the node, and live until the
 * namespace exits (pernet.c).
 *
 * A new node cannot know whether it is meant for a cluster, so it refuses all
 * sockets until it is configured.
 */
#include <linux/ctype.h>
#include <linux/mm.h>
#include <linux/random.h>
#include <linux/siphash.h>
#include <linux/slab.h>
#include <linux/user_namespace.h>
#include <linux/utsname.h>
#include "core/sysctl.h"
#include "member/sock.h"
#include "member/user.h"
#include "node/alloc.h"
#include "node/run.h"
#include "node/setup.h"
#include "transport/txqueue.h"

/*
 * Memory of a node without members: 544 KiB with its preallocated pool and 64
 * peers, and a dst_cache of 40 bytes per CPU for each of those and of 4 bearers.
 * A further peer takes 4 KiB, since the engine's table doubles, and its dst_cache.
 */
#define GSK_NODE_KBYTES (544 + 3 * (long)num_possible_cpus())
#define GSK_NODE_PEERS 64
#define GSK_PEER_KBYTES (4 + (long)num_possible_cpus() / 24)

/* Bytes of a long cluster name that its identifier contains. */
#define GSK_CLUSTER_PREFIX 3
/* Makes the byte after that prefix non-ASCII, unlike that of any short name. */
#define GSK_CLUSTER_HASHED BIT_ULL(39)

/* Store all GPE_CNT_N counters of the node in @val; zeros without a node. */
void gsk_node_counters(struct gsk_net *gn, u64 *val)
{
	u32 i;

	memset(val, 0, GPE_CNT_N * sizeof(*val));

	spin_lock_bh(&gn->lock);
	if (!gn->node)
		goto unlock;

	for (i = 0; i < GPE_CNT_N; i++) {
		u64 by_glue = atomic64_read(&gn->stats[i]);

		val[i] += gpe_counters(gn->node)[i] + by_glue;
		/* These datagrams were dropped before the engine counted them. */
		if (i >= GPE_CNT_DROP_SHORT)
			val[GPE_CNT_RX_PACKETS] += by_glue;
	}
unlock:
	spin_unlock_bh(&gn->lock);
}

/*
 * Return the 64-bit identifier of a cluster on the wire. It contains a name of
 * up to 8 bytes, or the first 3 bytes of a longer one, for other nodes to
 * display.
 */
u64 gsk_cluster_hash(const char *name)
{
	/* The key is not secret: all nodes must compute the same hash. */
	static const siphash_key_t key = { { 0x6772, 0x6f7570 } };
	size_t len = strlen(name);
	__be64 head = 0;

	if (len <= sizeof(head)) {
		memcpy(&head, name, len);
		return be64_to_cpu(head);
	}

	memcpy(&head, name, GSK_CLUSTER_PREFIX);
	return be64_to_cpu(head) | GSK_CLUSTER_HASHED |
	       siphash(name, len, &key) >> (GSK_CLUSTER_PREFIX * BITS_PER_BYTE);
}

/* Get the host name in the caller's UTS namespace; "" if it was never set. */
static void gsk_host_name(char *host)
{
	const char *name = utsname()->nodename;
	u32 i;

	memset(host, 0, GPE_HOST_MAX + 1);
	if (!strcmp(name, CONFIG_DEFAULT_HOSTNAME))
		return;

	for (i = 0; i < GPE_HOST_MAX && name[i]; i++)
		host[i] = gpe_host_char_ok(name[i], i) ? name[i] : '_';
}

static u64 gsk_random_nonzero(void)
{
	u64 value = get_random_u64();

	return value ? value : 1;
}

static void *gsk_node_zalloc(size_t size)
{
	return kvzalloc(size, GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
}

/* Create the engine. Return NULL if out of memory. */
static struct gpe_node *gsk_node_create(struct gsk_net *gn,
					struct gsk_reserves *reserves)
{
	struct gpe_cfg cfg = {
		.id = get_random_u32() % S32_MAX + 1,
		.cluster = gsk_cluster_hash(gn->cluster),
		.clustered = true,
		.heartbeat_ns = GPE_HEARTBEAT_NS,
		.detect_ns = GPE_DETECT_NS,
	};
	u64 inc = gsk_random_nonzero();
	u64 seed = gsk_random_nonzero();
	u64 now = ktime_get_boottime_ns();
	u64 wall = ktime_get_real_ns();
	struct gpe_node *node;

	gsk_host_name(cfg.host);

	node = gpe_node_alloc(gsk_node_zalloc);
	if (!node)
		return NULL;

	/* The engine initialises itself in the same context as it takes a step. */
	spin_lock_bh(&gn->lock);
	gsk_alloc_enter(reserves, GSK_PAYER_TASK);
	node = gpe_node_init(node, &cfg, inc, seed, now, wall);
	gsk_alloc_exit();
	spin_unlock_bh(&gn->lock);
	return node;
}

/*
 * Create the node, which takes over @quota. Return 0, -ENOMEM, or -EEXIST if
 * another task has won the race.
 */
static int gsk_node_new(struct gsk_net *gn, struct gsk_quota *quota)
{
	struct gsk_reserves *reserves = gsk_reserve_new(gn);
	struct gsk_bearers *b = gsk_bearers_new(gn);
	struct gpe_addr *outstanding;
	struct gpe_node *node;
	struct gpe_out *out;
	int err = -ENOMEM;

	out = kvmalloc(sizeof(*out), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	outstanding = kcalloc(GROUP_QUERIES_MAX, sizeof(*outstanding),
			      GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	if (!out || !outstanding || !b || !reserves)
		goto err_free;

	node = gsk_node_create(gn, reserves);
	if (!node)
		goto err_free;

	spin_lock_bh(&gn->lock);
	if (gn->bearers) {
		err = -EEXIST;
		goto err_unlock;
	}

	gn->run.out = out;
	gn->run.outstanding = outstanding;
	gn->reserves = reserves;
	gn->stats = b->stats;
	gn->left = &b->left;
	gn->quota = quota;
	WRITE_ONCE(gn->node, node);
	/* Publish @bearers last: a reader that sees it also sees @node. */
	smp_store_release(&gn->bearers, b);

	/* The worker adds the node to sysfs. */
	gsk_net_schedule_locked(gn);
	spin_unlock_bh(&gn->lock);

	gsk_obj_created(GSK_OBJ_NODE);
	return 0;

err_unlock:
	spin_unlock_bh(&gn->lock);
	gpe_node_free(node);
err_free:
	kfree(outstanding);
	kvfree(out);
	gsk_bearers_free(b);
	gsk_reserve_free(reserves);
	return err;
}

/* Add a slot for a peer. Return 0, -ENOMEM, or -EDQUOT like gsk_node_start(). */
int gsk_node_add_slot(struct gsk_net *gn)
{
	/* The node's own charge covers the first GSK_NODE_PEERS slots. */
	if (gn->bearers->n_peers == GSK_NODE_PEERS + gn->extra_peers) {
		if (gsk_quota_charge(gn->quota, GSK_PEER_KBYTES))
			return -EDQUOT;
		gn->extra_peers++;
	}

	return gsk_peer_alloc(gn) ? 0 : -ENOMEM;
}

/* Uncharge a node's memory from its owner's @quota, if any, and put the quota. */
void gsk_node_uncharge(struct gsk_quota *quota, u32 n_extra)
{
	gsk_quota_charge(quota, -GSK_NODE_KBYTES - n_extra * GSK_PEER_KBYTES);
	gsk_quota_put(quota);
}

/*
 * Create the node unless it exists. Return 0, -ENOMEM, -EINTR, -EPERM because of
 * userns_sockets, or -EDQUOT if the owner of the user namespace has reached
 * max_user_kbytes.
 */
int gsk_node_start(struct gsk_net *gn)
{
	const struct user_namespace *ns = gn->net->user_ns;
	struct gsk_quota *quota = NULL;
	int err;

	if (gsk_bearers(gn))
		return 0;

	if (gsk_userns_barred(ns))
		return -EPERM;

	/* An incarnation must not repeat, nor a challenge be predictable. */
	if (wait_for_random_bytes())
		return -EINTR;

	/* Any user can create namespaces, so their nodes count towards a quota. */
	if (!uid_eq(ns->owner, GLOBAL_ROOT_UID)) {
		quota = gsk_quota_get(ns, ns->owner);
		if (!quota)
			return -ENOMEM;

		err = gsk_quota_charge(quota, GSK_NODE_KBYTES);
		if (err) {
			gsk_quota_put(quota);
			return err;
		}
	}

	err = gsk_node_new(gn, quota);
	if (err)
		gsk_node_uncharge(quota, 0);

	/* A node that another task has created serves just as well. */
	return err == -EEXIST ? 0 : err;
}

void gsk_node_get_cfg(struct gsk_net *gn, struct gpe_cfg *cfg)
{
	spin_lock_bh(&gn->lock);
	*cfg = *gpe_settings(gn->node);
	spin_unlock_bh(&gn->lock);
}

/**
 * gsk_node_set_cfg() - change the settings of an existing node
 * @gn: the node; its cfg_lock makes the caller's read-modify-write of @cfg atomic
 * @cfg: the new settings
 *
 * Return: 0, or -EINVAL if a setting is out of range.
 */
int gsk_node_set_cfg(struct gsk_net *gn, const struct gpe_cfg *cfg)
{
	struct gpe_event ev = { .type = GPE_EV_CONFIG,
				.random = get_random_u64() };

	lockdep_assert_held(&gn->cfg_lock);

	ev.config.cfg = *cfg;
	ev.config.wall_ns = ktime_get_real_ns();
	ev.config.ret = -ESHUTDOWN;

	spin_lock_bh(&gn->lock);
	gsk_run_locked(gn, &ev);
	gsk_run_unlock(gn);
	return ev.config.ret;
}

/* Advertise the caller's host name to the other nodes. The caller holds cfg_lock. */
void gsk_node_update_hostname(struct gsk_net *gn)
{
	struct gpe_cfg cfg;

	gsk_node_get_cfg(gn, &cfg);
	gsk_host_name(cfg.host);
	gsk_node_set_cfg(gn, &cfg);
}

/* Let sockets use the existing node from now on. This cannot be undone. */
void gsk_node_set_configured(struct gsk_net *gn)
{
	lockdep_assert_held(&gn->cfg_lock);

	spin_lock_bh(&gn->lock);
	WRITE_ONCE(gn->configured, true);
	spin_unlock_bh(&gn->lock);
}

/**
 * gsk_node_check_configured() - check that a socket may join a group
 * @gn: the node of the socket
 *
 * After a success the node exists, and its namespace can no longer be attached.
 *
 * Return: 0; -ESTALE if the namespace was attached to another node after socket();
 * or -ENETDOWN if the node was never configured.
 */
int gsk_node_check_configured(struct gsk_net *gn)
{
	bool first_refusal = false;
	int err = 0;

	spin_lock_bh(&gn->lock);
	if (READ_ONCE(gn->attachment)) {
		err = -ESTALE;
	} else if (!gn->configured) {
		err = -ENETDOWN;
		first_refusal = !gn->has_refused;
		gn->has_refused = true;
	}
	spin_unlock_bh(&gn->lock);

	/* Programs retry, and any user may be able to create namespaces. */
	if (first_refusal)
		pr_info_ratelimited("gsock: net:[%u]: %s\n", gn->net->ns.inum,
				    GSK_NOT_CONFIGURED);
	return err;
}
