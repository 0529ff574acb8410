// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Writes the directory as bytes, and reads it at a newcomer. */
#include "directory/snapshot.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "wire/item.h"
#include "stream/region.h"
#include "stream/store.h"
#include "group/copy.h"
#include "group/table.h"
#include "directory/log.h"

/*
 * Format: numbers are big-endian, sizes in bytes.
 *
 *	next gid 8 | last change applied 8 | groups 4 | changes 4 | nodes 4
 *	for each node of the closing epoch: id 4 | incarnation 8
 *	for each group: see gpe_snap_put(), gpe_snap_member() and
 *	gpe_snap_holders_put()
 *	for each change up to the cut that is not applied: length 1 | change
 *
 * The node that writes a snapshot is wedged, so it cannot apply these changes
 * itself.
 */
#define GPE_SNAP_HEAD	28
#define GPE_SNAP_NODE	12
/* Where a group's properties end, and its bytes without name and users. */
#define GPE_SNAP_STAMP	(28 + GPE_PROPS_LEN)
#define GPE_SNAP_GROUP	(GPE_SNAP_STAMP + 20)
/*
 * Bytes of a member before its identity; and the length of an identity that is
 * that of the member before.
 */
#define GPE_SNAP_MEMBER	5
#define GPE_SNAP_SAME	0xff

/* Bytes of a member that takes part in state transfer: place in the view 2 |
 * flags 1, see struct gpe_holder.
 */
#define GPE_SNAP_HOLDER	3
#define GPE_SNAP_HAS	1
#define GPE_SNAP_TAKES	2
#define GPE_SNAP_GIVES	4

/* A full directory can be sent: else no node could join its cluster. */
static_assert(GPE_SNAP_HEAD + GPE_NODES_MAX * GPE_SNAP_NODE +
		      GPE_GROUPS_ALL * (GPE_SNAP_GROUP + GPE_NAME_MAX + 2) +
		      GPE_MEMBERS_ALL * (GPE_SNAP_MEMBER + GPE_IDENT_LEN +
					 GPE_SNAP_HOLDER) +
		      GPE_WINDOW_CTL * (1 + GPE_INLINE_MAX) <=
	      GPE_BLOB_MAX);

/* ---- write ---- */

/* The first change of the log that is not applied, or NULL. */
static struct gpe_msg *gpe_snap_log(struct gpe_node *node,
				    struct gpe_stream **s)
{
	struct gpe_region *rgn =
		gpe_region_find(&node->run, gpe_all(&node->run.ep), true);

	*s = rgn ? gpe_stream(rgn, 0) : NULL;
	return rgn ? gpe_msg_at(*s, (*s)->next) : NULL;
}

/* @msg, or NULL if it is not in the cut. */
static struct gpe_msg *gpe_snap_next(const struct gpe_stream *s,
				     struct gpe_msg *msg)
{
	if (msg && msg->first_seq > min(s->cum, s->cut))
		return NULL;
	return msg;
}

/*
 * Writes user @i of a view, see gpe_user(): rank of its node in the closing epoch
 * 1 | port 4 | identity. Returns the bytes written.
 */
static u32 gpe_snap_member(const struct gpe_node *node,
			   const struct gpe_view *view, u32 i,
			   struct gpe_near *near, u8 *p)
{
	const struct gpe_member *m = gpe_user(view, i);

	p[0] = gpe_rank_near(&node->run, &m->addr, near);
	put_unaligned_be32(m->addr.port, p + 1);
	p += GPE_SNAP_MEMBER;
	if (i && m->ident && m->ident == gpe_user(view, i - 1)->ident) {
		*p = GPE_SNAP_SAME;
		return GPE_SNAP_MEMBER + 1;
	}
	return GPE_SNAP_MEMBER + gpe_ident_encode(p, m->ident);
}

static u32 gpe_snap_members(const struct gpe_node *node,
			    const struct gpe_view *view)
{
	struct gpe_near near = { .rank = -ENOENT };
	u8 p[GPE_SNAP_MEMBER + GPE_IDENT_LEN];
	u32 i, size = 0;

	for (i = 0; i < gpe_users(view); i++)
		size += gpe_snap_member(node, view, i, &near, p);
	return size;
}

/* How many members of @grp take part in state transfer. */
static u32 gpe_snap_holders(const struct gpe_group *grp)
{
	const struct gpe_holder *h;
	u32 n = 0;

	if (grp->copies)
		list_for_each_entry(h, &grp->copies->holders, list)
			n++;
	return n;
}

static u32 gpe_snap_size(struct gpe_node *node, u32 *n_groups, u32 *n_changes)
{
	u32 size = GPE_SNAP_HEAD + node->run.ep.n * GPE_SNAP_NODE;
	struct gpe_group *grp;
	struct gpe_stream *s;
	struct gpe_msg *msg;
	u64 gid = 0;

	*n_groups = 0;
	*n_changes = 0;
	while ((grp = gpe_group_after(&node->run, gid))) {
		gid = grp->gid;
		if (grp->dead)
			continue;
		size += GPE_SNAP_GROUP + strlen(grp->name) +
			gpe_snap_members(node, grp->latest) + 2 +
			gpe_snap_holders(grp) * GPE_SNAP_HOLDER;
		++*n_groups;
	}
	msg = gpe_snap_log(node, &s);
	for (; s && (msg = gpe_snap_next(s, msg)); msg = gpe_msg_next(s, msg)) {
		size += 1 + msg->inl_len;
		++*n_changes;
	}
	return size;
}

/* Writes which members have the state of the group: their number 2 | each. */
static u8 *gpe_snap_holders_put(const struct gpe_group *grp, u8 *p)
{
	const struct gpe_view *view = grp->latest;
	u32 n = gpe_snap_holders(grp), i;
	const struct gpe_holder *h;

	put_unaligned_be16(n, p);
	p += 2;
	if (!n)
		return p;
	list_for_each_entry(h, &grp->copies->holders, list) {
		for (i = 0; i < view->n; i++)
			if (gpe_same_addr(&view->m[i].addr, &h->addr))
				break;
		put_unaligned_be16(i, p);
		p[2] = (h->has ? GPE_SNAP_HAS : 0) |
		       (h->takes ? GPE_SNAP_TAKES : 0) |
		       (h->gives ? GPE_SNAP_GIVES : 0);
		p += GPE_SNAP_HOLDER;
	}
	return p;
}

static u8 *gpe_snap_put(const struct gpe_node *node,
			const struct gpe_group *grp, u8 *p)
{
	struct gpe_near near = { .rank = -ENOENT };
	const struct gpe_view *view = grp->latest;
	u32 name_len = strlen(grp->name), i;

	put_unaligned_be64(grp->gid, p);
	put_unaligned_be64(view->id.epoch, p + 8);
	put_unaligned_be64(view->id.seq, p + 16);
	put_unaligned_be32(view->n | name_len << 24, p + 24);
	gpe_props_encode(&grp->props, p + 28);
	put_unaligned_be64(view->stamp.epoch, p + GPE_SNAP_STAMP);
	put_unaligned_be64(view->stamp.seq, p + GPE_SNAP_STAMP + 8);
	put_unaligned_be32(view->n_clients, p + GPE_SNAP_STAMP + 16);
	p += GPE_SNAP_GROUP;
	memcpy(p, grp->name, name_len);
	p += name_len;
	for (i = 0; i < gpe_users(view); i++)
		p += gpe_snap_member(node, view, i, &near, p);
	return gpe_snap_holders_put(grp, p);
}

static u8 *gpe_snap_seats(const struct gpe_node *node, u8 *p)
{
	u32 i;

	for (i = 0; i < node->run.ep.n; i++, p += GPE_SNAP_NODE) {
		put_unaligned_be32(node->run.ep.seat[i].id, p);
		put_unaligned_be64(node->run.ep.seat[i].inc, p + 4);
	}
	return p;
}

u8 *gpe_dir_snapshot(struct gpe_node *node, u32 *len)
{
	u32 n_groups, n_changes;
	u32 size = gpe_snap_size(node, &n_groups, &n_changes);
	struct gpe_group *grp;
	struct gpe_stream *s;
	struct gpe_msg *msg;
	u64 gid = 0;
	u8 *buf, *p;

	buf = size <= GPE_BLOB_MAX ? gpe_alloc(size) : NULL;
	if (!buf)
		return NULL;
	put_unaligned_be64(node->run.next_gid, buf);
	put_unaligned_be64(node->run.last_change, buf + 8);
	put_unaligned_be32(n_groups, buf + 16);
	put_unaligned_be32(n_changes, buf + 20);
	put_unaligned_be32(node->run.ep.n, buf + 24);
	p = gpe_snap_seats(node, buf + GPE_SNAP_HEAD);
	while ((grp = gpe_group_after(&node->run, gid))) {
		gid = grp->gid;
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

/* ---- load ---- */

/*
 * Loads user @i of a view, as gpe_snap_member() has written it. Returns the
 * bytes used, or a negative errno.
 */
static int gpe_snap_member_get(const struct gpe_node *node,
			       struct gpe_view *view, u32 i, const u8 *p,
			       u32 len)
{
	struct gpe_ident *last = i ? view->m[i - 1].ident : NULL;
	struct gpe_member *m = &view->m[i];
	u32 n = 1;

	if (len <= GPE_SNAP_MEMBER || p[0] >= node->run.ep.n)
		return -EINVAL;
	m->addr.node = node->run.ep.seat[p[0]].id;
	m->addr.inc = node->run.ep.seat[p[0]].inc;
	m->addr.port = get_unaligned_be32(p + 1);
	p += GPE_SNAP_MEMBER;
	if (*p == GPE_SNAP_SAME) {
		m->ident = gpe_ident_get(last);
	} else if (*p) {
		n = gpe_ident_check(p, len - GPE_SNAP_MEMBER);
		if (!n)
			return -EINVAL;
		m->ident = gpe_ident_decode(p, last);
		if (!m->ident)
			return -ENOMEM;
	}
	return GPE_SNAP_MEMBER + n;
}

/* Loads all of them. Returns the bytes used, or a negative errno. */
static int gpe_snap_members_get(const struct gpe_node *node,
				struct gpe_view *view, const u8 *p, u32 len)
{
	u32 i, used = 0;

	for (i = 0; i < gpe_users(view); i++) {
		int ret = gpe_snap_member_get(node, view, i, p + used,
					      len - used);

		if (ret < 0)
			return ret;
		used += ret;
	}
	return used;
}

/*
 * Loads which members have the state of the group. Returns the bytes used, or a
 * negative errno.
 */
static int gpe_snap_holders_get(struct gpe_group *grp, const u8 *p, u32 len)
{
	const struct gpe_view *view = grp->latest;
	struct gpe_copies *copies;
	struct gpe_holder *h;
	u32 n, i;

	if (len < 2)
		return -EINVAL;
	n = get_unaligned_be16(p);
	if (n > view->n || len < 2 + n * GPE_SNAP_HOLDER)
		return -EINVAL;
	copies = n ? gpe_copies_get(grp) : NULL;
	if (n && !copies)
		return -ENOMEM;
	for (i = 0, p += 2; i < n; i++, p += GPE_SNAP_HOLDER) {
		u32 at = get_unaligned_be16(p);

		if (at >= view->n ||
		    p[2] > (GPE_SNAP_HAS | GPE_SNAP_TAKES | GPE_SNAP_GIVES))
			return -EINVAL;
		h = gpe_holder_get(copies, &view->m[at].addr);
		if (!h)
			return -ENOMEM;
		h->has = p[2] & GPE_SNAP_HAS;
		h->takes = p[2] & GPE_SNAP_TAKES;
		h->gives = p[2] & GPE_SNAP_GIVES;
	}
	return 2 + n * GPE_SNAP_HOLDER;
}

/* Loads one group. Returns the bytes used, or a negative errno. */
static int gpe_snap_group(struct gpe_node *node, const u8 *p, u32 len)
{
	struct gpe_props props;
	struct gpe_group *grp;
	struct gpe_view *view;
	u32 n, clients, name_len, head;
	char name[GPE_NAME_MAX + 1] = "";
	int used;

	if (len < GPE_SNAP_GROUP)
		return -EINVAL;
	n = get_unaligned_be32(p + 24);
	name_len = n >> 24;
	n &= 0xffffff;
	clients = get_unaligned_be32(p + GPE_SNAP_STAMP + 16);
	head = GPE_SNAP_GROUP + name_len;
	if (!n || n > GPE_MEMBERS_MAX || clients > GPE_CLIENTS_MAX ||
	    len < head + (n + clients) * (GPE_SNAP_MEMBER + 1) ||
	    !gpe_name_ok(p + GPE_SNAP_GROUP, name_len) || !gpe_props_ok(p + 28))
		return -EINVAL;
	memcpy(name, p + GPE_SNAP_GROUP, name_len);
	if (gpe_group_by_name(&node->run, name) ||
	    !gpe_gid_free(&node->run, get_unaligned_be64(p)))
		return -EINVAL;
	gpe_props_decode(&props, p + 28);
	view = gpe_view_new(n, 0, clients);
	if (!view)
		return -ENOMEM;
	used = gpe_snap_members_get(node, view, p + head, len - head);
	grp = used < 0 ? NULL :
			 gpe_group_new(&node->run, get_unaligned_be64(p), name,
				       &props);
	if (!grp) {
		gpe_view_put(view);
		return used < 0 ? used : -ENOMEM;
	}
	view->id.epoch = get_unaligned_be64(p + 8);
	view->id.seq = get_unaligned_be64(p + 16);
	view->stamp.epoch = get_unaligned_be64(p + GPE_SNAP_STAMP);
	view->stamp.seq = get_unaligned_be64(p + GPE_SNAP_STAMP + 8);
	gpe_view_put(grp->latest);
	grp->latest = view;
	head += used;
	used = gpe_snap_holders_get(grp, p + head, len - head);
	return used < 0 ? used : (int)head + used;
}

/* Applies the changes behind the groups. Returns 0 or a negative errno. */
static int gpe_snap_changes(struct gpe_node *node, const u8 *p, u32 len, u32 n,
			    u64 change)
{
	u32 off = 0;
	int ret;

	for (; n; n--) {
		if (off >= len || p[off] > len - off - 1)
			return -EINVAL;
		ret = gpe_log_replay(node, p + off + 1, p[off], &change);
		if (ret)
			return ret;
		off += 1 + p[off];
	}
	return off == len ? 0 : -EINVAL;
}

int gpe_dir_load(struct gpe_node *node, const u8 *p, u32 len, u64 closing)
{
	u32 n, off = GPE_SNAP_HEAD;
	u64 next_gid;
	int ret;

	if (len < GPE_SNAP_HEAD)
		return -EINVAL;
	next_gid = get_unaligned_be64(p);
	n = get_unaligned_be32(p + 24);
	if (n > GPE_NODES_MAX || len < GPE_SNAP_HEAD + n * GPE_SNAP_NODE)
		return -EINVAL;
	/* Changes name members by ranks of the closing epoch. */
	node->run.ep.epoch = closing;
	for (node->run.ep.n = 0; node->run.ep.n < n; off += GPE_SNAP_NODE) {
		struct gpe_seat *seat = &node->run.ep.seat[node->run.ep.n++];

		seat->id = get_unaligned_be32(p + off);
		seat->inc = get_unaligned_be64(p + off + 4);
	}
	n = get_unaligned_be32(p + 16);
	if (n > GPE_GROUPS_ALL)
		return -EINVAL;
	for (; n; n--) {
		ret = gpe_snap_group(node, p + off, len - off);
		if (ret < 0)
			return ret;
		off += ret;
	}
	/* Loading has moved next_gid beyond all groups: never go back. */
	node->run.next_gid = max(node->run.next_gid, next_gid);
	return gpe_snap_changes(node, p + off, len - off,
				get_unaligned_be32(p + 20),
				get_unaligned_be64(p + 8));
}
