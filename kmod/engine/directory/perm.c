// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
#include "directory/perm.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "base/node.h"
#include "wire/item.h"
#include "group/local.h"
#include "group/table.h"
#include "directory/batch.h"

void gpe_perm_ask(struct gpe_node *node, struct gpe_ev_perm *ev)
{
	struct gpe_local *loc = *ev->local_at;
	struct gpe_wish *wish;

	ev->ret = 0;
	if (!ev->what) {
		if (loc) {
			gpe_free(loc->wish);
			loc->wish = NULL;
		}
		return;
	}
	ev->ret = -ENOTCONN;
	if (!loc || loc->state != GPE_LS_IN)
		return;
	ev->ret = -EALREADY;
	if (loc->wish)
		return;
	ev->ret = -ENOMEM;
	wish = gpe_alloc(sizeof(*wish));
	if (!wish)
		return;
	wish->to = ev->to;
	wish->uid = ev->uid;
	wish->who = ev->who;
	wish->why = GPE_PERM_WHY(ev->what, ++loc->wishes);
	wish->error = -EAGAIN;
	loc->wish = wish;
	gpe_local_work(&node->run, loc);
	ev->ret = 0;
}

int gpe_perm_result(const struct gpe_local *loc)
{
	return loc->wish ? loc->wish->error : 0;
}

bool gpe_perm_due(const struct gpe_local *loc)
{
	const struct gpe_wish *wish = loc->wish;

	return wish && !wish->sent && wish->error == -EAGAIN;
}

void gpe_perm_request(const struct gpe_local *loc, struct gpe_request *req)
{
	const struct gpe_wish *wish = loc->wish;

	req->op = GPE_OP_PERM;
	req->why = wish->why;
	req->props.perm = wish->to;
	req->uid = wish->uid;
	req->who = wish->who;
}

int gpe_perm_check(const struct gpe_node *node, const struct gpe_group *grp,
		   u32 rank, const struct gpe_request *req)
{
	const struct gpe_seat *seat = &node->run.ep.seat[rank];
	const struct gpe_addr addr = { .node = seat->id,
				       .inc = seat->inc,
				       .port = req->port };

	if (gpe_user_find(grp->latest, &addr) == gpe_users(grp->latest))
		return -ENOTCONN;
	return gpe_may_change(&grp->props.perm, &req->props.perm,
			      GPE_PERM_WHAT(req->why), req->uid, &req->who) ?
		       0 :
		       -EPERM;
}

bool gpe_perm_write(struct gpe_node *node, struct gpe_group *grp, u32 rank,
		    const struct gpe_request *req)
{
	struct gpe_log log = {
		.op = GPE_OP_PERM,
		.n = 1,
		.gid = grp->gid,
		.props = req->props,
		.run[0] = { .port = req->port, .why = req->why, .rank = rank },
	};

	memcpy(log.name, req->name, sizeof(log.name));
	return gpe_log_write(node, &log);
}

void gpe_perm_apply(struct gpe_node *node, struct gpe_group *grp,
		    const struct gpe_log *log)
{
	const struct gpe_ports *run = &log->run[0];

	if (log->op != GPE_OP_PERM)
		return;
	gpe_perm_set(&grp->props.perm, &log->props.perm,
		     GPE_PERM_WHAT(run->why));
	gpe_local_perm(&node->run, grp);
	if (run->rank == node->run.ep.self)
		gpe_wish_end(&node->run,
			     gpe_local_by_port(&node->run, run->port),
			     run->why, 0);
}
