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
#include "directory/log.h"

/*
 * Snapshot header. The absent donors and the groups follow, then the unapplied
 * directory log entries of the closing epoch, each with a length byte. The sender
 * cannot apply them itself until the node view change is decided.
 */
struct gpe_w_dir {
	__be64 next_grp_id;
	__be64 last_index;
	__be32 n_groups;
	__be32 n_entries;
	__be16 n_absent; /* or GPE_SNAP_UNKNOWN */
	__be16 n_nodes;
	struct gpe_w_node node[];	/* nodes of the closing epoch */
} __packed;

struct gpe_w_absent {
	__be32 node;
	__be32 name_hash;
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
	u8 zero;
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
	u8 rank;
	__be32 port;
} __packed;

/* Wire form of struct gpe_replica. */
struct gpe_w_replica {
	__be16 at;			/* index of the member in the view */
	u8 flags;
} __packed;

static_assert(GPE_MEMBERS_MAX <= U16_MAX);

#define GPE_SNAP_SAME	0xff
#define GPE_SNAP_SYNCED 1
#define GPE_SNAP_RECEIVING 2
#define GPE_SNAP_CAN_DONATE 4
#define GPE_SNAP_BLOCKED_SHIFT 3
#define GPE_SNAP_UNKNOWN U16_MAX
#define GPE_SNAP_TIMELINE (GPE_LEN(branch) + 1)

/* A full directory must fit in a snapshot, or no node could join the cluster. */
static_assert(GPE_LEN(dir) + GPE_NODES_MAX * GPE_LEN(node) +
		      GPE_ABSENT_MAX * GPE_LEN(absent) +
		      GPE_CLUSTER_GROUPS_MAX * (GPE_LEN(group) + GPE_NAME_MAX +
						2 + GPE_SNAP_TIMELINE) +
		      GPE_CLUSTER_MEMBERS_MAX *
			      (GPE_LEN(member) + GPE_IDENT_LEN +
			       GPE_LEN(replica)) +
		      GPE_WINDOW_CTL * (1 + GPE_INLINE_MAX) <=
	      GPE_BLOB_MAX);

/* ---- serializing ---- */

/* Return the first unapplied log entry, or NULL, and its stream in *@s. */
static struct gpe_msg *gpe_snap_log(struct gpe_node *node,
				    struct gpe_stream **s)
{
	struct gpe_region *rgn =
		gpe_region_find(&node->ctx, gpe_all(&node->ctx.ep), true);

	*s = rgn ? gpe_stream(rgn, 0) : NULL;
	return rgn ? gpe_msg_at(*s, (*s)->next) : NULL;
}

/* Return log entry @msg if it is within the epoch's agreed end, else NULL. */
static struct gpe_msg *gpe_snap_next(const struct gpe_stream *s,
				     struct gpe_msg *msg)
{
	if (msg && msg->first_seq > min(s->cum, s->cut))
		return NULL;
	return msg;
}

/* Serialize gpe_participant(@view, @i) at @p. Return the number of bytes written. */
static u32 gpe_snap_member(const struct gpe_node *node,
			   const struct gpe_view *view, u32 i,
			   struct gpe_rank_cache *cache, u8 *p)
{
	struct gpe_w_member *w = (void *)p;
	const struct gpe_member *m = gpe_participant(view, i);

	w->rank = gpe_rank_cached(&node->ctx, &m->addr, cache);
	w->port = cpu_to_be32(m->addr.port);
	p += GPE_LEN(member);
	if (i && m->ident && m->ident == gpe_participant(view, i - 1)->ident) {
		*p = GPE_SNAP_SAME;
		return GPE_LEN(member) + 1;
	}
	return GPE_LEN(member) + gpe_ident_encode(p, m->ident);
}

static u32 gpe_snap_members(const struct gpe_node *node,
			    const struct gpe_view *view)
{
	struct gpe_rank_cache cache = { .rank = -ENOENT };
	u8 p[GPE_LEN(member) + GPE_IDENT_LEN];
	u32 i, size = 0;

	for (i = 0; i < gpe_participants(view); i++)
		size += gpe_snap_member(node, view, i, &cache, p);
	return size;
}

/* Return the number of replicas in @grp. */
static u32 gpe_snap_replicas(const struct gpe_group *grp)
{
	const struct gpe_replica *replica;
	u32 n = 0;

	if (grp->xfer)
		list_for_each_entry(replica, &grp->xfer->replicas, list)
			n++;
	return n;
}

/* Return the size of a group's @n replicas, with their count and timeline. */
static u32 gpe_snap_replicas_len(u32 n)
{
	return 2 + (n ? n * GPE_LEN(replica) + GPE_SNAP_TIMELINE : 0);
}

/* Return the number of absent donors to serialize. */
static u32 gpe_snap_absent(const struct gpe_node *node)
{
	return node->dir.absent.unknown ? 0 : node->dir.absent.n;
}

static u32 gpe_snap_size(struct gpe_node *node, u32 *n_groups, u32 *n_entries)
{
	u32 size = GPE_LEN(dir) + node->ctx.ep.n * GPE_LEN(node) +
		   gpe_snap_absent(node) * GPE_LEN(absent);
	struct gpe_group *grp;
	struct gpe_stream *s;
	struct gpe_msg *msg;
	u64 grp_id = 0;

	*n_groups = 0;
	*n_entries = 0;
	while ((grp = gpe_group_after(&node->ctx, grp_id))) {
		grp_id = grp->grp_id;
		if (grp->dead)
			continue;
		size += GPE_LEN(group) + strlen(grp->name) +
			gpe_snap_members(node, grp->latest) +
			gpe_snap_replicas_len(gpe_snap_replicas(grp));
		++*n_groups;
	}
	msg = gpe_snap_log(node, &s);
	for (; s && (msg = gpe_snap_next(s, msg)); msg = gpe_msg_next(s, msg)) {
		size += 1 + msg->inl_len;
		++*n_entries;
	}
	return size;
}

/* Serialize the replicas of @grp at @p. Return the end of the data. */
static u8 *gpe_snap_replicas_put(const struct gpe_group *grp, u8 *p)
{
	const struct gpe_view *view = grp->latest;
	u32 n = gpe_snap_replicas(grp), i;
	const struct gpe_replica *replica;

	put_unaligned_be16(n, p);
	p += 2;
	if (!n)
		return p;
	list_for_each_entry(replica, &grp->xfer->replicas, list) {
		struct gpe_w_replica *w = (void *)p;

		for (i = 0; i < view->n; i++)
			if (gpe_addr_equal(&view->m[i].addr, &replica->addr))
				break;
		w->at = cpu_to_be16(i);
		w->flags = (replica->synced ? GPE_SNAP_SYNCED : 0) |
			   (replica->receiving ? GPE_SNAP_RECEIVING : 0) |
			   (replica->can_donate ? GPE_SNAP_CAN_DONATE : 0) |
			   replica->blocked << GPE_SNAP_BLOCKED_SHIFT;
		p += GPE_LEN(replica);
	}
	p += gpe_branch_encode(p, grp->xfer->timeline, grp->xfer->ancestors);
	*p++ = grp->xfer->standalone;
	return p;
}

static u8 *gpe_snap_put(const struct gpe_node *node,
			const struct gpe_group *grp, u8 *p)
{
	struct gpe_w_group *w = (void *)p;
	struct gpe_rank_cache cache = { .rank = -ENOENT };
	const struct gpe_view *view = grp->latest;
	u32 name_len = strlen(grp->name), i;

	w->grp_id = cpu_to_be64(grp->grp_id);
	w->id = gpe_vid_to_wire(view->id);
	w->name_len = name_len;
	w->n = cpu_to_be16(view->n);
	gpe_props_encode(&grp->props, &w->props);
	w->stamp = gpe_vid_to_wire(view->stamp);
	w->n_clients = cpu_to_be32(view->n_clients);
	p += GPE_LEN(group);
	memcpy(p, grp->name, name_len);
	p += name_len;
	for (i = 0; i < gpe_participants(view); i++)
		p += gpe_snap_member(node, view, i, &cache, p);
	return gpe_snap_replicas_put(grp, p);
}

/* Serialize the nodes and the absent donors. Return the end of the data. */
static u8 *gpe_snap_nodes(const struct gpe_node *node, struct gpe_w_dir *w)
{
	const struct gpe_absent *absent = &node->dir.absent;
	struct gpe_w_absent *to = (void *)(w->node + node->ctx.ep.n);
	u32 i;

	w->n_nodes = cpu_to_be16(node->ctx.ep.n);
	for (i = 0; i < node->ctx.ep.n; i++) {
		w->node[i].id = cpu_to_be32(node->ctx.ep.nodes[i].id);
		w->node[i].inc = cpu_to_be64(node->ctx.ep.nodes[i].inc);
	}
	w->n_absent =
		cpu_to_be16(absent->unknown ? GPE_SNAP_UNKNOWN : absent->n);
	for (i = 0; i < gpe_snap_absent(node); i++, to++) {
		to->node = cpu_to_be32(absent->donor[i].node);
		to->name_hash = cpu_to_be32(absent->donor[i].name_hash);
	}
	return (u8 *)to;
}

u8 *gpe_snapshot_create(struct gpe_node *node, u32 *len)
{
	u32 n_groups, n_entries;
	u32 size = gpe_snap_size(node, &n_groups, &n_entries);
	struct gpe_group *grp;
	struct gpe_stream *s;
	struct gpe_msg *msg;
	u64 grp_id = 0;
	struct gpe_w_dir *w;
	u8 *buf, *p;

	buf = size <= GPE_BLOB_MAX ? gpe_alloc(size) : NULL;
	if (!buf)
		return NULL;
	w = (void *)buf;
	w->next_grp_id = cpu_to_be64(node->ctx.groups.next_grp_id);
	w->last_index = cpu_to_be64(node->ctx.last_index);
	w->n_groups = cpu_to_be32(n_groups);
	w->n_entries = cpu_to_be32(n_entries);
	p = gpe_snap_nodes(node, w);
	while ((grp = gpe_group_after(&node->ctx, grp_id))) {
		grp_id = grp->grp_id;
		if (!grp->dead)
			p = gpe_snap_put(node, grp, p);
	}
	msg = gpe_snap_log(node, &s);
	for (; s && (msg = gpe_snap_next(s, msg)); msg = gpe_msg_next(s, msg)) {
		*p++ = msg->inl_len;
		memcpy(p, msg->inl, msg->inl_len);
		p += msg->inl_len;
	}
	*len = size;
	return buf;
}

/* ---- loading ---- */

/* Parse member or client @i of @view. Return the bytes consumed or a negative errno. */
static int gpe_snap_member_get(const struct gpe_node *node,
			       struct gpe_view *view, u32 i, const u8 *p,
			       u32 len)
{
	const struct gpe_w_member *w = (const void *)p;
	struct gpe_ident *last = i ? view->m[i - 1].ident : NULL;
	struct gpe_member *m = &view->m[i];
	u32 n = 1;

	if (len <= GPE_LEN(member) || w->rank >= node->ctx.ep.n)
		return -EINVAL;
	m->addr.node = node->ctx.ep.nodes[w->rank].id;
	m->addr.inc = node->ctx.ep.nodes[w->rank].inc;
	m->addr.port = be32_to_cpu(w->port);
	p += GPE_LEN(member);
	if (*p == GPE_SNAP_SAME) {
		m->ident = gpe_ident_get(last);
	} else if (*p) {
		n = gpe_ident_check(p, len - GPE_LEN(member));
		if (!n)
			return -EINVAL;
		m->ident = gpe_ident_decode(p, last);
		if (!m->ident)
			return -ENOMEM;
	}
	return GPE_LEN(member) + n;
}

/* Parse all members and clients. Return the bytes consumed or a negative errno. */
static int gpe_snap_members_get(const struct gpe_node *node,
				struct gpe_view *view, const u8 *p, u32 len)
{
	u32 i, used = 0;

	for (i = 0; i < gpe_participants(view); i++) {
		int ret = gpe_snap_member_get(node, view, i, p + used,
					      len - used);

		if (ret < 0)
			return ret;
		used += ret;
	}
	return used;
}

/* Parse the replicas of @grp. Return the bytes consumed or a negative errno. */
static int gpe_snap_replicas_get(struct gpe_group *grp, const u8 *p, u32 len)
{
	const struct gpe_view *view = grp->latest;
	struct gpe_xfer_group *xfer;
	struct gpe_replica *replica;
	u32 n, i;

	if (len < 2)
		return -EINVAL;
	n = get_unaligned_be16(p);
	if (n > view->n || len < gpe_snap_replicas_len(n))
		return -EINVAL;
	if (!n)
		return gpe_snap_replicas_len(0);
	xfer = gpe_xfer_group_get(grp);
	if (!xfer)
		return -ENOMEM;
	for (i = 0, p += 2; i < n; i++, p += GPE_LEN(replica)) {
		const struct gpe_w_replica *w = (const void *)p;
		u8 blocked = w->flags >> GPE_SNAP_BLOCKED_SHIFT;
		u32 at = be16_to_cpu(w->at);

		if (at >= view->n || (blocked && blocked != GPE_XFER_WAIT &&
				      blocked != GPE_XFER_CONFLICT))
			return -EINVAL;
		replica = gpe_replica_get(xfer, &view->m[at].addr);
		if (!replica)
			return -ENOMEM;
		replica->synced = w->flags & GPE_SNAP_SYNCED;
		replica->receiving = w->flags & GPE_SNAP_RECEIVING;
		replica->can_donate = w->flags & GPE_SNAP_CAN_DONATE;
		replica->blocked = blocked;
	}
	xfer->timeline = gpe_branch_decode(xfer->ancestors, p);
	xfer->standalone = p[GPE_LEN(branch)];
	return gpe_snap_replicas_len(n);
}

/* Parse and create one group. Return the bytes consumed or a negative errno. */
static int gpe_snap_group(struct gpe_node *node, const u8 *p, u32 len)
{
	const struct gpe_w_group *w = (const void *)p;
	struct gpe_props props;
	struct gpe_group *grp;
	struct gpe_view *view;
	u32 n, clients, name_len, head;
	char name[GPE_NAME_MAX + 1] = "";
	int used;

	if (len < GPE_LEN(group))
		return -EINVAL;
	n = be16_to_cpu(w->n);
	name_len = w->name_len;
	clients = be32_to_cpu(w->n_clients);
	head = GPE_LEN(group) + name_len;
	if (w->zero || !n || n > GPE_MEMBERS_MAX || clients > GPE_CLIENTS_MAX ||
	    len < head + (n + clients) * (GPE_LEN(member) + 1) ||
	    !gpe_name_ok(p + GPE_LEN(group), name_len) ||
	    !gpe_props_ok(&w->props))
		return -EINVAL;
	memcpy(name, p + GPE_LEN(group), name_len);
	if (gpe_group_by_name(&node->ctx, name) ||
	    !gpe_grp_id_available(&node->ctx, be64_to_cpu(w->grp_id)))
		return -EINVAL;
	gpe_props_decode(&props, &w->props);
	view = gpe_view_new(n, 0, clients);
	if (!view)
		return -ENOMEM;
	used = gpe_snap_members_get(node, view, p + head, len - head);
	grp = used < 0 ? NULL :
			 gpe_group_new(&node->ctx, be64_to_cpu(w->grp_id), name,
				       &props);
	if (!grp) {
		gpe_view_put(view);
		return used < 0 ? used : -ENOMEM;
	}
	view->id = gpe_vid_from_wire(w->id);
	view->stamp = gpe_vid_from_wire(w->stamp);
	gpe_group_set_view(&node->ctx, grp, view);
	head += used;
	used = gpe_snap_replicas_get(grp, p + head, len - head);
	return used < 0 ? used : (int)head + used;
}

/* Apply the @n log entries that follow the groups. Return 0 or a negative errno. */
static int gpe_snap_entries(struct gpe_node *node, const u8 *p, u32 len, u32 n,
			    u64 index)
{
	u32 off = 0;
	int ret;

	for (; n; n--) {
		if (off >= len || p[off] > len - off - 1)
			return -EINVAL;
		ret = gpe_log_replay(node, p + off + 1, p[off], &index);
		if (ret)
			return ret;
		off += 1 + p[off];
	}
	return off == len ? 0 : -EINVAL;
}

/* Parse @n absent donors. Return the bytes consumed or -EINVAL. */
static int gpe_snap_absent_get(struct gpe_node *node, const u8 *p, u32 len,
			       u32 n)
{
	struct gpe_absent *absent = &node->dir.absent;
	const struct gpe_w_absent *w = (const void *)p;

	if (n == GPE_SNAP_UNKNOWN)
		return 0;
	if (n > GPE_ABSENT_MAX || len < n * GPE_LEN(absent))
		return -EINVAL;
	absent->unknown = false;
	for (absent->n = 0; absent->n < n; w++)
		absent->donor[absent->n++] =
			(struct gpe_absent_donor){ be32_to_cpu(w->node),
						   be32_to_cpu(w->name_hash) };
	return n * GPE_LEN(absent);
}

int gpe_snapshot_load(struct gpe_node *node, const u8 *p, u32 len, u64 closing)
{
	const struct gpe_w_dir *w = (const void *)p;
	u32 n, off = GPE_LEN(dir);
	u64 next_grp_id;
	int ret;

	if (len < GPE_LEN(dir))
		return -EINVAL;
	next_grp_id = be64_to_cpu(w->next_grp_id);
	n = be16_to_cpu(w->n_nodes);
	if (n > GPE_NODES_MAX || len < GPE_LEN(dir) + n * GPE_LEN(node))
		return -EINVAL;
	/* The snapshot identifies nodes by their ranks in the closing epoch. */
	node->ctx.ep.epoch = closing;
	for (node->ctx.ep.n = 0; node->ctx.ep.n < n; off += GPE_LEN(node)) {
		const struct gpe_w_node *from = &w->node[node->ctx.ep.n];
		struct gpe_epoch_node *epoch_node =
			&node->ctx.ep.nodes[node->ctx.ep.n++];

		epoch_node->id = be32_to_cpu(from->id);
		epoch_node->inc = be64_to_cpu(from->inc);
		/* Local members may enter groups only through log entries. */
		if (!epoch_node->id || !epoch_node->inc ||
		    (epoch_node->id == node->ctx.cfg.id &&
		     epoch_node->inc == node->ctx.inc))
			return -EINVAL;
	}
	ret = gpe_snap_absent_get(node, p + off, len - off,
				  be16_to_cpu(w->n_absent));
	n = be32_to_cpu(w->n_groups);
	if (ret < 0 || n > GPE_CLUSTER_GROUPS_MAX)
		return -EINVAL;
	off += ret;
	for (; n; n--) {
		ret = gpe_snap_group(node, p + off, len - off);
		if (ret < 0)
			return ret;
		off += ret;
	}
	/* Creating the groups has advanced next_grp_id, which must never decrease. */
	node->ctx.groups.next_grp_id =
		max(node->ctx.groups.next_grp_id, next_grp_id);
	return gpe_snap_entries(node, p + off, len - off,
				be32_to_cpu(w->n_entries),
				be64_to_cpu(w->last_index));
}
