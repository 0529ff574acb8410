// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Changing the owner or mode of a group; see directory/perm.h. */
#include "directory/perm.h"
#include "gpe_info.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "wire/item.h"
#include "group/local.h"
#include "group/table.h"
#include "directory/batch.h"

void gpe_perm_submit(struct gpe_node *node, struct gpe_ev_perm *ev)
{
	struct gpe_local *loc = *ev->handle;
	struct gpe_perm_req *wish;

	ev->ret = 0;
	if (!ev->mask) {
		if (loc) {
			gpe_free(loc->perm_req);
			loc->perm_req = NULL;
		}
		return;
	}
	ev->ret = -ENOTCONN;
	if (!loc || loc->state != GPE_LS_JOINED)
		return;
	ev->ret = -EALREADY;
	if (loc->perm_req)
		return;
	ev->ret = -ENOMEM;
	wish = gpe_alloc(sizeof(*wish));
	if (!wish)
		return;
	wish->to = ev->to;
	wish->uid = ev->uid;
	wish->cred = ev->cred;
	wish->tag = GPE_PERM_REASON(ev->mask, ++loc->perm_serial);
	wish->error = -EAGAIN;
	loc->perm_req = wish;
	gpe_local_schedule(&node->ctx, loc);
	ev->ret = 0;
}

int gpe_perm_result(const struct gpe_local *loc)
{
	return loc->perm_req ? loc->perm_req->error : 0;
}

bool gpe_perm_due(const struct gpe_local *loc)
{
	const struct gpe_perm_req *wish = loc->perm_req;

	return wish && !wish->sent && wish->error == -EAGAIN;
}

void gpe_perm_fill_request(const struct gpe_local *loc, struct gpe_request *req)
{
	const struct gpe_perm_req *wish = loc->perm_req;

	req->op = GPE_OP_PERM;
	req->reason = wish->tag;
	req->props.perm = wish->to;
	req->uid = wish->uid;
	req->cred = wish->cred;
}

int gpe_perm_check(const struct gpe_node *node, const struct gpe_group *grp,
		   u32 rank, const struct gpe_request *req)
{
	const struct gpe_epoch_node *seat = &node->ctx.ep.nodes[rank];
	const struct gpe_addr addr = { .node = seat->id,
				       .inc = seat->inc,
				       .port = req->port };

	if (gpe_user_find(grp->latest, &addr) == gpe_users(grp->latest))
		return -ENOTCONN;
	return gpe_may_change(&grp->props.perm, &req->props.perm,
			      GPE_PERM_MASK(req->reason), req->uid,
			      &req->cred) ?
		       0 :
		       -EPERM;
}

bool gpe_perm_write(struct gpe_node *node, struct gpe_group *grp, u32 rank,
		    const struct gpe_request *req)
{
	struct gpe_log_entry log = {
		.op = GPE_OP_PERM,
		.n = 1,
		.gid = grp->gid,
		.props = req->props,
		.range[0] = { .port = req->port,
			      .reason = req->reason,
			      .rank = rank },
	};

	memcpy(log.name, req->name, sizeof(log.name));
	return gpe_log_write(node, &log);
}

void gpe_perm_apply(struct gpe_node *node, struct gpe_group *grp,
		    const struct gpe_log_entry *log)
{
	const struct gpe_port_range *run = &log->range[0];

	if (log->op != GPE_OP_PERM)
		return;
	gpe_perm_set(&grp->props.perm, &log->props.perm,
		     GPE_PERM_MASK(run->reason));
	gpe_local_perm_changed(&node->ctx, grp);
	if (run->rank == node->ctx.ep.self)
		gpe_local_perm_done(&node->ctx,
				    gpe_local_by_port(&node->ctx, run->port),
				    run->reason, 0);
}
