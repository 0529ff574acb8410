// SPDX-License-Identifier: GPL-2.0
/*
 * The tracepoints, and the functions that collect their arguments. These are
 * called under gn->lock, and only while the tracepoint is enabled.
 *
 * A stall is the time for which a send is blocked.
 */
#include "member/group.h"
#include "member/sock.h"

#define CREATE_TRACE_POINTS
#include "member/trace.h"

void gsk_trace_deliver(struct gsk_net *gn, const struct gsk_group *grp,
		       const struct gpe_rec *rec)
{
	struct gpe_msg_info msg;

	if (rec->type != GPE_REC_MSG)
		return;
	gpe_msg_info(rec, &msg);
	trace_group_deliver(gn, grp->name, &msg);
}

/* The engine has refused @ev, or else the send buffer has no space for it. */
void gsk_trace_stall(struct gsk_sock *gsk, const struct gpe_ev_submit *ev)
{
	static const char *const reasons[] = {
		[GPE_BLOCK_NONE] = "sndbuf",
		[GPE_BLOCK_JOINING] = "joining",
		[GPE_BLOCK_VIEW] = "view",
		[GPE_BLOCK_SUSPENDED] = "suspended",
		[GPE_BLOCK_WINDOW] = "window",
		[GPE_BLOCK_CREDIT] = "credit",
		[GPE_BLOCK_SELF] = "credit",
	};

	lockdep_assert_held(&gsk->gn->lock);
	trace_group_stall_begin(gsk, reasons[ev->block],
				gpe_blocker(gsk->gn->node, ev));
}

/* ---- the hooks of gpe_env.h ---- */

void gpe_trace_send(void *cookie, const struct gpe_ev_submit *ev, u64 lamport)
{
	const struct gsk_sock *gsk = cookie;
	struct gpe_msg_info msg = {
		.sender = { .node = gpe_settings(gsk->gn->node)->id,
			    .port = gsk->port },
		.lamport = lamport,
		.len = ev->len,
		.dst_port = ev->unicast ? ev->dst.port : 0,
		.level = ev->level,
		.client = gsk->client,
	};

	trace_group_send(gsk->gn, gsk->grp->name, &msg);
}

/* Name the member with the fullest queue among those that withhold credit. */
void gpe_trace_backpressure(void *host, u32 sender_node)
{
	const struct gsk_sock *gsk, *slowest = NULL;
	const struct gsk_group *grp = host;
	const struct task_struct *task;

	if (!grp)
		return;

	list_for_each_entry(gsk, &grp->live, live_node) {
		if (!gsk->rxq.n_credited)
			continue;
		if (!slowest || gsk->rxq.bytes > slowest->rxq.bytes)
			slowest = gsk;
	}
	if (!slowest)
		return;

	rcu_read_lock();
	task = pid_task(slowest->task, PIDTYPE_TGID);
	trace_group_backpressure(slowest, task ? task->comm : "", sender_node);
	rcu_read_unlock();
}

void gpe_trace_retransmit(u32 node, u32 to, u32 origin, u64 seq, u32 items)
{
	if (items)
		trace_group_retransmit(node, to, origin, seq, items);
}

void gpe_trace_ballot(u32 node, u64 ballot, u64 epoch)
{
	trace_group_ballot(node, ballot, epoch);
}
