// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Clients are outside the group: they are in no stage, and their arrival and
 * departure flush nothing. See "Rules of clients" in kmod/docs/protocol.rst.
 * group/forward.c handles their multicasts.
 *
 * What a local client receives bypasses the stages, which hold back messages for
 * the sake of members. It passes through an inbox only because the output of a
 * step is bounded.
 *
 * Members learn of a departure after all messages of that client. These have
 * arrived by the time of its log entry, but may still be held back. So the report
 * waits for a grace period, as in sleepable RCU: the messages of clients are
 * counted in one of two phases, a grace period begins by switching the phase, and
 * it ends when the stages have no message of the previous phase.
 */
#include "group/client.h"
#include "base/ctx.h"
#include "base/msg.h"
#include "group/credit.h"
#include "group/deliver.h"
#include "group/local.h"
#include "group/lossy.h"
#include "group/table.h"
#include "group/unread.h"

/**
 * struct gpe_departure - clients that have left with one log entry or epoch
 * @list: on gpe_group_clients.departures
 * @credit: promised to the nodes that have left the group with them
 * @in_grace: its grace period has begun
 * @n_reported: the members know of so many of them
 * @n: number of clients
 * @client: the clients, each with a reference to its identity
 */
struct gpe_departure {
	struct list_head list;
	u64 credit;
	bool in_grace;
	u32 n_reported;
	u32 n;
	struct gpe_member client[];
};

void gpe_clients_init(struct gpe_group *grp)
{
	INIT_LIST_HEAD(&grp->clients.inbox);
	INIT_LIST_HEAD(&grp->clients.connecting);
	INIT_LIST_HEAD(&grp->clients.departures);
}

void gpe_clients_free(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_departure *dep, *next;

	/* The stages have been freed. */
	GPE_ASSERT(!grp->clients.queued[0]);
	GPE_ASSERT(!grp->clients.queued[1]);

	list_for_each_entry_safe(dep, next, &grp->clients.departures, list)
		gpe_departure_free(ctx, dep);
	gpe_recs_drop(ctx, &grp->clients.inbox);
	gpe_view_put(grp->clients.last_view);
}

/* ---- departures ---- */

static u32 gpe_departure_size(u32 n)
{
	return sizeof(struct gpe_departure) + n * sizeof(struct gpe_member);
}

struct gpe_departure *gpe_departure_new(struct gpe_ctx *ctx,
					const struct gpe_member *left, u32 n)
{
	struct gpe_departure *dep = gpe_alloc(gpe_departure_size(n));
	u32 i;

	if (!dep)
		return NULL;

	INIT_LIST_HEAD(&dep->list);
	dep->n = n;
	for (i = 0; i < n; i++)
		gpe_member_copy(&dep->client[i], &left[i]);

	ctx->backlog += gpe_departure_size(n);
	return dep;
}

void gpe_departure_free(struct gpe_ctx *ctx, struct gpe_departure *dep)
{
	u32 i;

	if (!dep)
		return;

	for (i = 0; i < dep->n; i++)
		gpe_ident_put(dep->client[i].ident);
	GPE_ASSERT(ctx->backlog >= gpe_departure_size(dep->n));
	ctx->backlog -= gpe_departure_size(dep->n);
	list_del(&dep->list);
	gpe_free(dep);
}

void gpe_departure_queue(struct gpe_group *grp, struct gpe_departure *dep,
			 u64 credit)
{
	dep->credit = credit;
	list_add_tail(&dep->list, &grp->clients.departures);
}

/* Begin one grace period for all queued departures. */
static void gpe_grace_period_begin(struct gpe_group_clients *clients)
{
	struct gpe_departure *dep;

	/* The previous grace period has ended. */
	GPE_ASSERT(!clients->queued[!clients->phase]);

	clients->phase = !clients->phase;
	list_for_each_entry(dep, &clients->departures, list)
		dep->in_grace = true;
}

/* Tell the local members of @dep. Return false if the output is full. */
static bool gpe_departure_report(struct gpe_ctx *ctx, struct gpe_group *grp,
				 struct gpe_departure *dep)
{
	GPE_ASSERT(dep->in_grace);

	/* Members that have yet to rejoin may have been told in their earlier cluster. */
	if (list_empty(&grp->locals) || !grp->view_delivered)
		return true;

	for (; dep->n_reported < dep->n; dep->n_reported++) {
		const struct gpe_member *client = &dep->client[dep->n_reported];
		struct gpe_act *act;

		if (gpe_work_exhausted(ctx))
			return false;
		act = gpe_act_new(ctx, GPE_ACT_CLIENT_LEFT);
		if (!act)
			return false;

		act->client.host = grp->host;
		act->client.addr = client->addr;
		act->client.reason = client->reason;
		gpe_work_add(ctx, grp->n_local);
	}
	return true;
}

bool gpe_departures_report(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct gpe_group_clients *clients = &grp->clients;
	struct gpe_departure *dep, *next;

	list_for_each_entry_safe(dep, next, &clients->departures, list) {
		if (!dep->in_grace)
			gpe_grace_period_begin(clients);
		if (clients->queued[!clients->phase])
			break;

		if (!gpe_departure_report(ctx, grp, dep))
			return false;
		gpe_credit_release(ctx, grp, dep->credit);
		gpe_departure_free(ctx, dep);
	}
	return true;
}

/* ---- the sender of a message ---- */

const struct gpe_member *gpe_member_find(struct gpe_ctx *ctx,
					 const struct gpe_member *m, u32 n,
					 const struct gpe_addr *addr)
{
	u32 i;

	gpe_work_add(ctx, n / GPE_WORK_ENTRIES);
	for (i = 0; i < n; i++)
		if (gpe_addr_equal(&m[i].addr, addr))
			return &m[i];
	return NULL;
}

/* Return the client @addr, if it is connected or its departure is not reported. */
static const struct gpe_member *gpe_client_find(struct gpe_ctx *ctx,
						const struct gpe_group *grp,
						const struct gpe_addr *addr)
{
	const struct gpe_view *view = grp->clients.last_view ?: grp->latest;
	const struct gpe_member *client;
	const struct gpe_departure *dep;

	client = gpe_member_find(ctx, gpe_clients(view), view->n_clients, addr);
	if (client)
		return client;

	list_for_each_entry(dep, &grp->clients.departures, list) {
		client = gpe_member_find(ctx, dep->client, dep->n, addr);
		if (client)
			return client;
	}
	return NULL;
}

/*
 * The epoch ends with a multicast of the client @addr in its cut, but without the
 * log entry that connected it. So its node has failed, and no later view will list
 * it as having left. Report that from here. Without memory for the report, the members
 * must not get the multicast either, so the node has to leave the view.
 */
static void gpe_client_lost(struct gpe_ctx *ctx, struct gpe_group *grp,
			    const struct gpe_addr *addr)
{
	const struct gpe_member client = { .addr = *addr,
					   .reason = GPE_REASON_NODE_DOWN };
	struct gpe_departure *dep = gpe_departure_new(ctx, &client, 1);

	if (dep)
		gpe_departure_queue(grp, dep, 0);
	else
		ctx->opening.out_of_memory = true;
}

void gpe_client_identify(struct gpe_ctx *ctx, struct gpe_group *grp,
			 struct gpe_msg *msg)
{
	const struct gpe_view *view = grp->latest;
	const struct gpe_member *sender;

	if (msg->ident)
		return;

	if (msg->flags & GPE_MSG_CLIENT)
		sender = gpe_client_find(ctx, grp, &msg->sender);
	else
		sender = gpe_member_find(ctx, view->m, view->n + view->n_left,
					 &msg->sender);

	if (sender)
		msg->ident = gpe_ident_get(sender->ident);
	else if (ctx->draining && gpe_msg_is_forwarded(msg))
		gpe_client_lost(ctx, grp, &msg->sender);
}

/* ---- delivery to local clients ---- */

void gpe_client_receive(struct gpe_ctx *ctx, struct gpe_group *grp,
			struct gpe_msg *msg)
{
	/* The client may not have received the view that lists the sender yet. */
	gpe_client_identify(ctx, grp, msg);
	msg->user_vid = grp->latest->id;

	gpe_msg_get(msg);
	list_add_tail(&msg->rec.link, &grp->clients.inbox);
	gpe_group_schedule(ctx, grp);
}

/* Deliver the view in which local clients connect. False if the output is full. */
static bool gpe_clients_connect(struct gpe_ctx *ctx, struct gpe_group *grp,
				struct gpe_view_rec *rec)
{
	struct gpe_local *loc, *next;

	if (!gpe_deliver_rec(ctx, grp->host, NULL, &rec->rec))
		return false;
	list_del_init(&rec->rec.link);
	gpe_work_add(ctx, grp->n_local);

	rec->first = !grp->view_delivered;
	grp->view_delivered = true;

	/* No stage gives a view to a node that has just entered the group. */
	if (list_empty(&grp->stages) || rec->first)
		gpe_lossy_set_view(ctx, grp, rec->view);

	list_for_each_entry_safe(loc, next, &grp->clients.connecting,
				 first_view_link) {
		if (gpe_vid_cmp(&loc->first_vid, &rec->view->stamp) > 0)
			break;
		GPE_ASSERT(loc->client);
		GPE_ASSERT(loc->awaits_view);
		list_del_init(&loc->first_view_link);
		loc->awaits_view = false;
		gpe_group_wake(ctx, grp);
	}
	return true;
}

/* Deliver the unicast @msg, or drop it if its client is gone. False if the output is full. */
static bool gpe_client_deliver(struct gpe_ctx *ctx, struct gpe_group *grp,
			       struct gpe_msg *msg)
{
	struct gpe_local *loc = gpe_local_by_port(ctx, msg->dst_port);
	bool has_reader = loc && loc->grp == grp && !loc->awaits_view;

	if (has_reader && !gpe_deliver_rec(ctx, grp->host, loc, &msg->rec))
		return false;
	list_del_init(&msg->rec.link);
	gpe_work_add(ctx, 1);
	ctx->lamport = max(ctx->lamport, msg->lamport);

	if (!has_reader) {
		gpe_msg_put(ctx, msg);
		return true;
	}

	grp->delivered++;
	grp->delivered_bytes += msg->len;
	gpe_count(ctx, GPE_CNT_MSG_DELIVERED);
	return true;
}

bool gpe_clients_deliver(struct gpe_ctx *ctx, struct gpe_group *grp)
{
	struct list_head *inbox = &grp->clients.inbox;
	struct gpe_rec *rec, *next;

	if (!grp->host) {
		gpe_recs_drop(ctx, inbox);
		INIT_LIST_HEAD(inbox);
		return true;
	}

	list_for_each_entry_safe(rec, next, inbox, link) {
		bool delivered;

		if (gpe_work_exhausted(ctx))
			return false;

		if (rec->type == GPE_REC_VIEW)
			delivered = gpe_clients_connect(
				ctx, grp,
				container_of(rec, struct gpe_view_rec, rec));
		else
			delivered = gpe_client_deliver(
				ctx, grp,
				container_of(rec, struct gpe_msg, rec));
		if (!delivered)
			return false;
	}

	gpe_lossy_update_clients(grp);
	return true;
}
