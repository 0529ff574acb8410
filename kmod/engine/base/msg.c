// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Lifetime and accessors of messages, views and identities.
 *
 * A record (struct gpe_rec) is the part of a message that the engine hands to
 * sockets. The array of a view has the members, those that have just left, and
 * the clients. A struct gpe_nodes is a copy of the cluster's node list for
 * programs.
 */
#include "base/msg.h"
#include "base/epoch.h"
#include "base/ctx.h"

static_assert(sizeof(struct gpe_msg) <= GPE_CELL_SIZE);
static_assert(sizeof(struct gpe_vec) <= GPE_FRAG_VEC);

struct gpe_msg *gpe_msg_new(struct gpe_ctx *ctx, u8 type)
{
	/* For speed, the union at the end is not zeroed. */
	struct gpe_msg *msg = gpe_cell_get(ctx, offsetof(struct gpe_msg, inl));

	if (!msg)
		return NULL;

	msg->refs = 1;
	msg->type = type;
	msg->n_frags = 1;
	msg->rec.type = GPE_REC_MSG;
	INIT_LIST_HEAD(&msg->q);
	INIT_LIST_HEAD(&msg->tq);
	return msg;
}

void gpe_msg_free(struct gpe_ctx *ctx, struct gpe_msg *msg)
{
	gpe_msg_uncharge(ctx, msg);
	if (msg->buf)
		gpe_buf_put(msg->buf);
	if (msg->vec)
		gpe_cell_put(ctx, msg->vec);
	if (msg->ident)
		gpe_ident_put(msg->ident);
	if (msg->have)
		gpe_cell_put(ctx, msg->have);
	gpe_cell_put(ctx, msg);
}

void gpe_msgs_drop(struct gpe_ctx *ctx, struct list_head *list)
{
	struct gpe_msg *msg, *next;

	list_for_each_entry_safe(msg, next, list, q) {
		list_del_init(&msg->q);
		gpe_msg_put(ctx, msg);
	}
}

static const struct gpe_msg *gpe_rec_msg(const struct gpe_rec *rec)
{
	return container_of(rec, const struct gpe_msg, rec);
}

void gpe_msg_info(const struct gpe_rec *rec, struct gpe_msg_info *info)
{
	const struct gpe_msg *msg = gpe_rec_msg(rec);

	info->grp_id = msg->grp_id;
	info->sender = msg->sender;
	info->vid = msg->user_vid;
	info->position = msg->position;
	info->len = msg->len;
	info->dst_port = msg->dst_port;
	info->level = msg->level;
	info->extra = rec->extra;
	info->other_user = msg->flags & GPE_MSG_OTHER_USER;
	info->query_id = msg->flags & GPE_MSG_RPC ? msg->query_id : 0;
	info->client = msg->flags & GPE_MSG_CLIENT;
	info->ident = msg->ident;
	info->lamport = msg->lamport;
}

u32 gpe_msg_len(const struct gpe_rec *rec, u32 *port)
{
	*port = gpe_rec_msg(rec)->sender.port;
	return gpe_rec_msg(rec)->len;
}

bool gpe_msg_payload(const struct gpe_rec *rec, void **buf, u32 *off, u32 *len)
{
	const struct gpe_msg *msg = gpe_rec_msg(rec);

	*buf = msg->buf;
	*off = msg->off;
	*len = msg->len;
	return msg->len;
}

struct gpe_view *gpe_view_get(struct gpe_view *view)
{
	if (view)
		refcount_inc(&view->refs);
	return view;
}

void gpe_view_put(struct gpe_view *view)
{
	u32 i;

	if (!view || !refcount_dec_and_test(&view->refs))
		return;

	for (i = 0; i < gpe_view_len(view); i++)
		gpe_ident_put(view->m[i].ident);
	gpe_free(view);
}

struct gpe_view *gpe_view_new(u32 n, u32 n_left, u32 n_clients)
{
	u32 all = n + n_left + n_clients;
	struct gpe_view *view =
		gpe_alloc_shared(sizeof(*view) + all * sizeof(view->m[0]));

	if (!view)
		return NULL;

	refcount_set(&view->refs, 1);
	view->n = n;
	view->n_left = n_left;
	view->n_clients = n_clients;
	return view;
}

void gpe_ident_init(struct gpe_ident *ident, u32 pid, u32 uid, u32 gid,
		    const char *label, u32 len)
{
	refcount_set(&ident->refs, 1);
	ident->pid = pid;
	ident->uid = uid;
	ident->gid = gid;
	memcpy(ident->label, label, len);
}

struct gpe_ident *gpe_ident_new(u32 pid, u32 uid, u32 gid, const char *label,
				u32 len)
{
	struct gpe_ident *ident = gpe_alloc_shared(gpe_ident_size(len));

	if (ident)
		gpe_ident_init(ident, pid, uid, gid, label, len);
	return ident;
}

struct gpe_ident *gpe_ident_get(struct gpe_ident *ident)
{
	if (ident)
		refcount_inc(&ident->refs);
	return ident;
}

void gpe_ident_put(struct gpe_ident *ident)
{
	if (ident && refcount_dec_and_test(&ident->refs))
		gpe_free(ident);
}

struct gpe_nodes *gpe_nodes_new(const struct gpe_epoch *ep)
{
	struct gpe_nodes *nodes = gpe_alloc_shared(
		sizeof(*nodes) + ep->n * sizeof(nodes->node[0]));
	u32 i;

	if (!nodes)
		return NULL;

	refcount_set(&nodes->refs, 1);
	nodes->epoch = ep->epoch;

	nodes->n = ep->n;
	for (i = 0; i < ep->n; i++) {
		nodes->node[i].id = ep->nodes[i].id;
		nodes->node[i].inc = ep->nodes[i].inc;
		nodes->node[i].votes = ep->nodes[i].votes[GPE_OLD];
	}
	return nodes;
}

struct gpe_nodes *gpe_nodes_get(struct gpe_nodes *nodes)
{
	if (nodes)
		refcount_inc(&nodes->refs);
	return nodes;
}

void gpe_nodes_put(struct gpe_nodes *nodes)
{
	if (nodes && refcount_dec_and_test(&nodes->refs))
		gpe_free(nodes);
}
