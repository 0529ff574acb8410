// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Serialization of the directory, and loading of the snapshot on a joining node. */
#include "directory/snapshot.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "wire/item.h"
#include "stream/region.h"
#include "stream/store.h"
#include "group/xfer.h"
#include "group/table.h"
#include "directory/bootstrap.h"
#include "directory/hold.h"
#include "directory/log.h"
#include "directory/overflow.h"

/*
 * Snapshot header. The nodes of the closing epoch, the absent donors and the groups
 * follow, then the unapplied log entries of that epoch, each with a length byte. The
 * sender cannot apply them itself until the node view change is decided. Between the
 * absent donors and the groups are their overflow, struct gpe_w_holds, the absent
 * holders, and the overflow of those.
 */
struct gpe_w_dir {
	__be64 next_grp_id;
	__be64 last_index;
	__be32 n_groups;
	__be32 n_entries;
	__be16 n_absent;
	__be16 n_nodes;
} __packed;

struct gpe_w_absent {
	__be32 node;
	__be64 name_hash;
} __packed;

/* See struct gpe_overflow. @n names follow. */
struct gpe_w_overflow {
	__be32 all_ms;
	__be16 n;
} __packed;

struct gpe_w_overflow_name {
	__be64 name_hash;
	__be32 remaining_ms;
} __packed;

/* A remaining time that stands for GPE_FOREVER. */
#define GPE_SNAP_FOREVER U32_MAX

/* See struct gpe_holds. The times are relative to the moment of the snapshot. */
struct gpe_w_holds {
	__be32 formed_ms;
	__be16 n;
	u8 incomplete;
} __packed;

struct gpe_w_holder {
	__be64 name_hash;
	__be32 remaining_ms;
	struct gpe_w_node node;
	__be32 port;
	__be32 pid;
	__be16 count;
	u8 waiver;
} __packed;

/*
 * A group in a snapshot. It is followed by its name, members, clients, a __be16
 * replica count and the replicas. Unless that count is 0, struct gpe_w_branch and
 * a byte for gpe_xfer_group.standalone come next.
 */
struct gpe_w_group {
	__be64 grp_id;
	struct gpe_w_vid id;
	u8 name_len;
	u8 widespread;
	__be16 n;
	struct gpe_w_props props;
	struct gpe_w_vid stamp;
	__be32 n_clients;
} __packed;

/*
 * A member or client in a snapshot. It is followed by its process identity, or
 * by GPE_SNAP_SAME to repeat the previous identity.
 */
struct gpe_w_member {
	__be16 rank;
	__be32 port;
} __packed;

/*
 * A replica: a member that takes part in state transfer. The donor of one that is
 * receiving is omitted, since only donor selection and diagnostics use it. If the
 * joining node becomes the coordinator, it counts that transfer against no donor.
 */
struct gpe_w_replica {
	__be16 at; /* index of the member in the view */
	u8 flags;
} __packed;

static_assert(GPE_MEMBERS_MAX <= U16_MAX);

#define GPE_SNAP_SAME 0xff

/* gpe_w_replica.flags. The bits above these three hold gpe_replica.blocked. */
#define GPE_SNAP_SYNCED 1
#define GPE_SNAP_RECEIVING 2
#define GPE_SNAP_CAN_DONATE 4
#define GPE_SNAP_BLOCKED_SHIFT 3

/*
 * Size of what follows the replicas of a group. First comes the timeline, which names
 * the history of the state since its last bootstrap, with the earlier timelines from
 * which it descends. A last byte is 1 if the state is standalone: it was founded on a
 * node without a cluster, and has never been in one.
 */
#define GPE_SNAP_TIMELINE (GPE_LEN(branch) + 1)

/* A full directory must fit in a snapshot, or no node could join the cluster. */
static_assert(GPE_LEN(dir) + GPE_NODES_MAX * GPE_LEN(node) +
		      GPE_ABSENT_MAX * GPE_LEN(absent) + GPE_LEN(holds) +
		      GPE_ABSENT_HOLDERS_MAX * GPE_LEN(holder) +
		      2 * (GPE_LEN(overflow) +
			   GPE_OVERFLOW_MAX * GPE_LEN(overflow_name)) +
		      GPE_CLUSTER_GROUPS_MAX * (GPE_LEN(group) + GPE_NAME_MAX +
						2 + GPE_SNAP_TIMELINE) +
		      GPE_CLUSTER_MEMBERS_MAX *
			      (GPE_LEN(member) + GPE_IDENT_LEN +
			       GPE_LEN(replica)) +
		      GPE_WINDOW_CTL * (1 + GPE_INLINE_MAX) <=
	      GPE_BLOB_MAX);

/* ---- serializing ---- */

/* The snapshot so far. In a first pass @p is NULL, and the bytes are only counted. */
struct gpe_snap_out {
	u8 *p;
	u32 len;
};

static void gpe_snap_put(struct gpe_snap_out *out, const void *data, u32 len)
{
	if (out->p)
		memcpy(out->p + out->len, data, len);
	out->len += len;
}

static void gpe_snap_put_members(struct gpe_snap_out *out,
				 const struct gpe_ctx *ctx,
				 const struct gpe_view *view)
{
	const struct gpe_ident *last = NULL;
	u8 ident[GPE_IDENT_LEN];
	u32 i;

	for (i = 0; i < gpe_participants(view); i++) {
		const struct gpe_member *m = gpe_participant(view, i);
		struct gpe_w_member w = {
			.rank = cpu_to_be16(gpe_addr_rank(ctx, &m->addr)),
			.port = cpu_to_be32(m->addr.port),
		};
		u32 len = 1;

		ident[0] = GPE_SNAP_SAME;
		if (!last || m->ident != last)
			len = gpe_ident_encode(ident, m->ident);
		last = m->ident;

		gpe_snap_put(out, &w, sizeof(w));
		gpe_snap_put(out, ident, len);
	}
}

static u8 gpe_snap_replica_flags(const struct gpe_replica *replica)
{
	u8 flags = replica->blocked << GPE_SNAP_BLOCKED_SHIFT;

	if (replica->synced)
		flags |= GPE_SNAP_SYNCED;
	if (replica->receiving)
		flags |= GPE_SNAP_RECEIVING;
	if (replica->can_donate)
		flags |= GPE_SNAP_CAN_DONATE;
	return flags;
}

static void gpe_snap_put_replicas(struct gpe_snap_out *out,
				  const struct gpe_group *grp)
{
	const struct gpe_xfer_group *xfer = grp->xfer;
	const struct gpe_replica *replica;
	u8 bytes[GPE_SNAP_TIMELINE];
	u32 n = 0;

	if (xfer)
		list_for_each_entry(replica, &xfer->replicas, list)
			n++;
	put_unaligned_be16(n, bytes);
	gpe_snap_put(out, bytes, sizeof(__be16));
	if (!n)
		return;

	list_for_each_entry(replica, &xfer->replicas, list) {
		struct gpe_w_replica w = {};

		/* The pass that only counts bytes skips the search. */
		if (out->p)
			w.at = cpu_to_be16(gpe_participant_find(
				grp->latest, &replica->addr));
		GPE_ASSERT(be16_to_cpu(w.at) < grp->latest->n);
		w.flags = gpe_snap_replica_flags(replica);
		gpe_snap_put(out, &w, sizeof(w));
	}

	gpe_branch_encode(bytes, xfer->timeline, xfer->ancestors);
	bytes[GPE_LEN(branch)] = xfer->standalone;
	gpe_snap_put(out, bytes, sizeof(bytes));
}

/* Serialize the groups that have members, and return their number. */
static u32 gpe_snap_put_groups(struct gpe_snap_out *out,
			       const struct gpe_ctx *ctx)
{
	const struct gpe_group *grp = gpe_group_after(ctx, 0);
	u32 n = 0;

	for (; grp; grp = gpe_group_next_by_id(grp)) {
		struct gpe_w_group w = {
			.grp_id = cpu_to_be64(grp->grp_id),
			.id = gpe_vid_to_wire(grp->latest->id),
			.name_len = strlen(grp->name),
			.widespread = grp->widespread,
			.n = cpu_to_be16(grp->latest->n),
			.stamp = gpe_vid_to_wire(grp->latest->stamp),
			.n_clients = cpu_to_be32(grp->latest->n_clients),
		};

		if (grp->dead)
			continue;

		gpe_props_encode(&grp->props, &w.props);
		gpe_snap_put(out, &w, sizeof(w));
		gpe_snap_put(out, grp->name, w.name_len);
		gpe_snap_put_members(out, ctx, grp->latest);
		gpe_snap_put_replicas(out, grp);
		n++;
	}
	return n;
}

/* Serialize the unapplied log entries up to the cut, and return their number. */
static u32 gpe_snap_put_entries(struct gpe_snap_out *out, struct gpe_ctx *ctx)
{
	struct gpe_region *dir = gpe_region_dir(ctx);
	struct gpe_stream *log;
	struct gpe_msg *msg;
	u32 n = 0;

	if (!dir)
		return 0;

	/* The log is the stream of the coordinator. */
	log = gpe_stream(dir, 0);
	if (!log)
		return 0;

	msg = gpe_msg_at(log, log->next);
	while (msg && msg->first_seq <= min(log->cum, log->cut)) {
		gpe_snap_put(out, &msg->inl_len, 1);
		gpe_snap_put(out, msg->inl, msg->inl_len);
		n++;
		msg = gpe_msg_next(log, msg);
	}
	return n;
}

/* Return the ms from @now to @time, rounded up; 0 if that has passed. */
static __be32 gpe_snap_ms_until(u64 time, u64 now)
{
	if (time == GPE_FOREVER)
		return cpu_to_be32(GPE_SNAP_FOREVER);
	if (time <= now)
		return 0;
	return cpu_to_be32(div_u64(time - now, GPE_MS) + 1);
}

static void gpe_snap_put_overflow(struct gpe_snap_out *out,
				  const struct gpe_overflow *set, u64 now)
{
	const struct gpe_overflow_name *name = gpe_overflow_next(set, NULL);
	struct gpe_w_overflow head = {
		.all_ms = gpe_snap_ms_until(set->all_until_ns, now),
		.n = cpu_to_be16(set->n),
	};

	gpe_snap_put(out, &head, sizeof(head));
	for (; name; name = gpe_overflow_next(set, name)) {
		struct gpe_w_overflow_name w = {
			.name_hash = cpu_to_be64(name->name_hash),
			.remaining_ms = gpe_snap_ms_until(name->until_ns, now),
		};

		gpe_snap_put(out, &w, sizeof(w));
	}
}

static void gpe_snap_put_holds(struct gpe_snap_out *out,
			       const struct gpe_holds *holds, u64 now)
{
	struct gpe_w_holds head = { .incomplete = holds->incomplete };
	const struct gpe_absent_holder *rec;
	u64 age_ms = div_u64(now - holds->formed_ns, GPE_MS);

	head.formed_ms = cpu_to_be32(min_t(u64, age_ms, U32_MAX));
	head.n = cpu_to_be16(holds->n);
	gpe_snap_put(out, &head, sizeof(head));

	for (rec = holds->first; rec; rec = rec->next) {
		struct gpe_w_holder w = {
			.name_hash = cpu_to_be64(rec->name_hash),
			.remaining_ms = gpe_snap_ms_until(rec->until_ns, now),
			.node.id = cpu_to_be32(rec->addr.node),
			.node.inc = cpu_to_be64(rec->addr.inc),
			.port = cpu_to_be32(rec->addr.port),
			.pid = cpu_to_be32(rec->pid),
			.count = cpu_to_be16(rec->count),
			.waiver = rec->waiver,
		};

		gpe_snap_put(out, &w, sizeof(w));
	}

	gpe_snap_put_overflow(out, &holds->overflow, now);
}

u32 gpe_snapshot_put(struct gpe_node *node, u8 *p)
{
	const struct gpe_absent *absent = &node->dir.absent;
	struct gpe_ctx *ctx = &node->ctx;
	struct gpe_w_dir head = {
		.next_grp_id = cpu_to_be64(ctx->groups.next_grp_id),
		.last_index = cpu_to_be64(ctx->last_index),
		.n_absent = cpu_to_be16(absent->n),
		.n_nodes = cpu_to_be16(ctx->ep.n),
	};
	struct gpe_snap_out out = { p, sizeof(head) };
	u32 i;

	for (i = 0; i < ctx->ep.n; i++) {
		struct gpe_w_node w = {
			.id = cpu_to_be32(ctx->ep.nodes[i].id),
			.inc = cpu_to_be64(ctx->ep.nodes[i].inc),
		};

		gpe_snap_put(&out, &w, sizeof(w));
	}

	for (i = 0; i < absent->n; i++) {
		const struct gpe_absent_donor *rec = &absent->donor[i];
		struct gpe_w_absent w = {
			.node = cpu_to_be32(rec->node),
			.name_hash = cpu_to_be64(rec->name_hash),
		};

		gpe_snap_put(&out, &w, sizeof(w));
	}

	gpe_snap_put_overflow(&out, &absent->overflow, ctx->now);
	gpe_snap_put_holds(&out, &node->dir.holds, ctx->now);

	/* The header is written last, when the counts are known. */
	head.n_groups = cpu_to_be32(gpe_snap_put_groups(&out, ctx));
	head.n_entries = cpu_to_be32(gpe_snap_put_entries(&out, ctx));
	if (p)
		memcpy(p, &head, sizeof(head));
	return out.len;
}

/* ---- loading: each parser returns 0, -EINVAL or -ENOMEM ---- */

/* The part of a snapshot that is not parsed yet. */
struct gpe_snap_in {
	const u8 *p;
	u32 len;
};

/* Consume the next @len bytes and return them, or NULL if fewer are left. */
static const void *gpe_snap_pull(struct gpe_snap_in *in, u32 len)
{
	if (len > in->len)
		return NULL;

	in->len -= len;
	in->p += len;
	return in->p - len;
}

static int gpe_snap_get_members(struct gpe_snap_in *in,
				const struct gpe_ctx *ctx,
				struct gpe_view *view)
{
	struct gpe_ident *last = NULL;
	struct gpe_member *m;

	for (m = view->m; m < view->m + gpe_participants(view); m++) {
		const struct gpe_w_member *w = gpe_snap_pull(in, sizeof(*w));
		u32 len = 1;

		if (!w || !in->len || be16_to_cpu(w->rank) >= ctx->ep.n)
			return -EINVAL;

		/* No valid log entry could name such a member. */
		if (!w->port)
			return -EINVAL;
		m->addr = gpe_addr_at(ctx, be16_to_cpu(w->rank),
				      be32_to_cpu(w->port));

		/*
		 * The next byte repeats an identity, begins one, or is 0 for
		 * none.
		 */
		if (*in->p == GPE_SNAP_SAME) {
			m->ident = gpe_ident_get(last);
		} else if (*in->p) {
			len = gpe_ident_check(in->p, in->len);
			if (!len)
				return -EINVAL;
			m->ident = gpe_ident_decode(in->p, last);
			if (!m->ident)
				return -ENOMEM;
		}
		gpe_snap_pull(in, len);
		last = m->ident;
	}
	return 0;
}

/* Load the replicas and the timeline of @grp, whose members are loaded. */
static int gpe_snap_get_replicas(struct gpe_snap_in *in, struct gpe_group *grp)
{
	const u8 *count = gpe_snap_pull(in, sizeof(__be16));
	const struct gpe_view *view = grp->latest;
	const struct gpe_w_replica *w;
	struct gpe_replica *replica;
	const u8 *timeline;
	u32 n;

	if (!count)
		return -EINVAL;
	n = get_unaligned_be16(count);
	if (!n)
		return 0;

	w = gpe_snap_pull(in, n * sizeof(*w));
	timeline = gpe_snap_pull(in, GPE_SNAP_TIMELINE);
	if (!w || !timeline || n > view->n)
		return -EINVAL;
	if (!gpe_xfer_group_get(grp))
		return -ENOMEM;

	for (; n; n--, w++) {
		u8 blocked = w->flags >> GPE_SNAP_BLOCKED_SHIFT;
		u32 at = be16_to_cpu(w->at);

		if (at >= view->n)
			return -EINVAL;

		/* If a replica is blocked, this is the reason why it gets no donor. */
		if (blocked && blocked != GPE_XFER_WAIT &&
		    blocked != GPE_XFER_CONFLICT)
			return -EINVAL;

		replica = gpe_replica_get(grp->xfer, &view->m[at].addr);
		if (!replica)
			return -ENOMEM;
		replica->synced = w->flags & GPE_SNAP_SYNCED;
		replica->receiving = w->flags & GPE_SNAP_RECEIVING;
		replica->can_donate = w->flags & GPE_SNAP_CAN_DONATE;
		replica->blocked = blocked;
	}

	grp->xfer->timeline = gpe_branch_decode(grp->xfer->ancestors, timeline);
	grp->xfer->standalone = timeline[GPE_LEN(branch)];
	return 0;
}

/*
 * Return true if the header @w of a group is valid, and @len more bytes can
 * hold its members and clients. That bounds what a short snapshot can allocate.
 */
static bool gpe_snap_group_ok(const struct gpe_w_group *w, u32 len)
{
	u32 clients = be32_to_cpu(w->n_clients);
	u32 n = be16_to_cpu(w->n);

	if (w->widespread > 1 || !gpe_props_ok(&w->props))
		return false;
	if (!n || n > GPE_MEMBERS_MAX || clients > GPE_CLIENTS_MAX)
		return false;
	return len >= (n + clients) * (GPE_LEN(member) + 1);
}

static int gpe_snap_get_group(struct gpe_snap_in *in, struct gpe_ctx *ctx)
{
	const struct gpe_w_group *w = gpe_snap_pull(in, sizeof(*w));
	char name[GPE_NAME_MAX + 1] = "";
	struct gpe_props props;
	struct gpe_group *grp;
	struct gpe_view *view;
	const u8 *w_name;
	u64 grp_id;
	int ret;

	if (!w)
		return -EINVAL;
	w_name = gpe_snap_pull(in, w->name_len);
	if (!w_name || !gpe_name_ok(w_name, w->name_len) ||
	    !gpe_snap_group_ok(w, in->len))
		return -EINVAL;

	/* Names and ids are unique. */
	memcpy(name, w_name, w->name_len);
	grp_id = be64_to_cpu(w->grp_id);
	if (gpe_group_by_name(ctx, name) || !gpe_grp_id_available(ctx, grp_id))
		return -EINVAL;

	view = gpe_view_new(be16_to_cpu(w->n), 0, be32_to_cpu(w->n_clients));
	if (!view)
		return -ENOMEM;
	view->id = gpe_vid_from_wire(w->id);
	view->stamp = gpe_vid_from_wire(w->stamp);
	ret = gpe_snap_get_members(in, ctx, view);
	if (ret) {
		gpe_view_put(view);
		return ret;
	}

	gpe_props_decode(&props, &w->props);
	grp = gpe_group_new(ctx, grp_id, name, &props);
	if (!grp) {
		gpe_view_put(view);
		return -ENOMEM;
	}
	gpe_group_set_view(ctx, grp, view);
	grp->widespread = w->widespread;

	return gpe_snap_get_replicas(in, grp);
}

/* The snapshot identifies nodes by their ranks in the closing epoch. */
static int gpe_snap_get_nodes(struct gpe_snap_in *in, struct gpe_ctx *ctx,
			      u32 n)
{
	const struct gpe_w_node *w = gpe_snap_pull(in, n * sizeof(*w));

	if (!w || n > GPE_NODES_MAX)
		return -EINVAL;

	for (ctx->ep.n = 0; ctx->ep.n < n; w++) {
		struct gpe_epoch_node *to = &ctx->ep.nodes[ctx->ep.n++];

		to->id = be32_to_cpu(w->id);
		to->inc = be64_to_cpu(w->inc);
		if (!to->id || !to->inc)
			return -EINVAL;

		/* Local members may enter groups only through log entries. */
		if (to->id == ctx->cfg.id && to->inc == ctx->inc)
			return -EINVAL;
	}

	/* The replay of log entries looks up the ranks of members. */
	gpe_epoch_index(ctx);
	return 0;
}

/*
 * Return the end of a wait with @remaining_ms, or 0 if it is over. The snapshot is older
 * than this step, so the wait becomes a little longer.
 */
static u64 gpe_snap_time_after(__be32 remaining_ms, u64 now)
{
	u32 ms = be32_to_cpu(remaining_ms);

	if (ms == GPE_SNAP_FOREVER)
		return GPE_FOREVER;
	return ms ? now + (u64)ms * GPE_MS : 0;
}

static int gpe_snap_get_overflow(struct gpe_snap_in *in,
				 struct gpe_overflow *set, u64 now)
{
	const struct gpe_w_overflow *head = gpe_snap_pull(in, sizeof(*head));
	const struct gpe_w_overflow_name *w;
	u32 n;

	if (!head)
		return -EINVAL;
	n = be16_to_cpu(head->n);
	w = gpe_snap_pull(in, n * sizeof(*w));
	if (!w || n > GPE_OVERFLOW_MAX)
		return -EINVAL;

	gpe_overflow_add_all(set, gpe_snap_time_after(head->all_ms, now));
	for (; n; n--, w++) {
		u64 until_ns = gpe_snap_time_after(w->remaining_ms, now);

		if (!gpe_overflow_add(set, be64_to_cpu(w->name_hash), until_ns))
			return -ENOMEM;
	}
	return 0;
}

static int gpe_snap_get_absent(struct gpe_snap_in *in, struct gpe_node *node,
			       u32 n)
{
	const struct gpe_w_absent *w = gpe_snap_pull(in, n * sizeof(*w));
	struct gpe_absent *absent = &node->dir.absent;
	u32 i;

	if (!w || n > GPE_ABSENT_MAX)
		return -EINVAL;

	gpe_absent_clear(node);
	for (i = 0; i < n; i++) {
		absent->donor[i].node = be32_to_cpu(w[i].node);
		absent->donor[i].name_hash = be64_to_cpu(w[i].name_hash);
	}
	absent->n = n;

	return gpe_snap_get_overflow(in, &absent->overflow, node->ctx.now);
}

static int gpe_snap_get_holds(struct gpe_snap_in *in, struct gpe_node *node)
{
	const struct gpe_w_holds *head = gpe_snap_pull(in, sizeof(*head));
	struct gpe_holds *holds = &node->dir.holds;
	const struct gpe_w_holder *w;
	u64 now = node->ctx.now;
	u32 n;

	if (!head)
		return -EINVAL;
	n = be16_to_cpu(head->n);
	w = gpe_snap_pull(in, n * sizeof(*w));
	if (!w || n > GPE_ABSENT_HOLDERS_MAX)
		return -EINVAL;

	holds->incomplete = head->incomplete;
	holds->formed_ns = now - be32_to_cpu(head->formed_ms) * (s64)GPE_MS;

	for (; n; n--, w++) {
		struct gpe_absent_holder rec = {
			.name_hash = be64_to_cpu(w->name_hash),
			.until_ns = gpe_snap_time_after(w->remaining_ms, now),
			.addr.node = be32_to_cpu(w->node.id),
			.addr.inc = be64_to_cpu(w->node.inc),
			.addr.port = be32_to_cpu(w->port),
			.pid = be32_to_cpu(w->pid),
			.count = be16_to_cpu(w->count),
			.waiver = w->waiver,
		};

		gpe_holds_add(node, &rec, GPE_SHARE_ALL);
	}
	return gpe_snap_get_overflow(in, &holds->overflow, now);
}

/* Apply the next log entry to the directory, which is as of log index *@index. */
static int gpe_snap_get_entry(struct gpe_snap_in *in, struct gpe_node *node,
			      u64 *index)
{
	const u8 *size = gpe_snap_pull(in, 1);
	const u8 *entry;

	if (!size)
		return -EINVAL;
	entry = gpe_snap_pull(in, *size);
	if (!entry)
		return -EINVAL;

	return gpe_log_replay(node, entry, *size, index);
}

int gpe_snapshot_load(struct gpe_node *node, const u8 *p, u32 len, u64 closing)
{
	struct gpe_snap_in in = { p, len };
	const struct gpe_w_dir *w = gpe_snap_pull(&in, sizeof(*w));
	struct gpe_ctx *ctx = &node->ctx;
	u64 index;
	int ret;
	u32 n;

	/* The node has dropped its own directory. */
	GPE_ASSERT(!ctx->ep.n);
	GPE_ASSERT(!ctx->groups.n);

	ctx->ep.epoch = closing;
	if (!w)
		return -EINVAL;

	ret = gpe_snap_get_nodes(&in, ctx, be16_to_cpu(w->n_nodes));
	if (ret)
		return ret;
	ret = gpe_snap_get_absent(&in, node, be16_to_cpu(w->n_absent));
	if (ret)
		return ret;

	ret = gpe_snap_get_holds(&in, node);
	if (ret)
		return ret;

	if (be32_to_cpu(w->n_groups) > GPE_CLUSTER_GROUPS_MAX)
		return -EINVAL;
	for (n = be32_to_cpu(w->n_groups); n; n--) {
		ret = gpe_snap_get_group(&in, ctx);
		if (ret)
			return ret;
	}

	/* Creating the groups has advanced next_grp_id, which must never decrease. */
	ctx->groups.next_grp_id = max_t(u64, ctx->groups.next_grp_id,
					be64_to_cpu(w->next_grp_id));

	index = be64_to_cpu(w->last_index);
	for (n = be32_to_cpu(w->n_entries); n; n--) {
		ret = gpe_snap_get_entry(&in, node, &index);
		if (ret)
			return ret;
	}

	/* Nothing may follow the last entry. */
	return in.len ? -EINVAL : 0;
}
