/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The tracepoints group:*; troubleshooting.rst describes their fields. Each names the
 * node on which it fires, since one machine can have a node in every namespace.
 */
#undef TRACE_SYSTEM
#define TRACE_SYSTEM group

#if !defined(GSK_MEMBER_TRACE_H) || defined(TRACE_HEADER_MULTI_READ)
#define GSK_MEMBER_TRACE_H

#include <linux/tracepoint.h>
#include "member/order.h"
#include "member/sock.h"

/* clang-format off */

/* Names are padded arrays, like a task's comm, so that BPF can use them as keys. */
#define gsk_trace_group_field() \
	__field(u32, node) __array(char, group, GROUP_NAME_MAX + 1)
#define gsk_trace_group_assign(gn, name) ({				\
	__entry->node = gpe_settings((gn)->node)->id;			\
	strscpy_pad(__entry->group, name, sizeof(__entry->group));	\
})

#define gsk_trace_order(order)						\
	__print_symbolic(order,						\
		{ GROUP_ORDER_FIFO, "fifo" },				\
		{ GROUP_ORDER_CAUSAL, "causal" }, { GROUP_ORDER_TOTAL, "total" }, \
		{ GROUP_ORDER_SAFE, "safe" }, { GROUP_ORDER_LOSSY, "lossy" })

DECLARE_EVENT_CLASS(group_message,
	TP_PROTO(const struct gsk_net *gn, const char *name,
		 const struct gpe_msg_info *msg),
	TP_ARGS(gn, name, msg),
	TP_STRUCT__entry(
		gsk_trace_group_field()
		__field(u32, sender_node)
		__field(u64, lamport)
		__field(u32, sender_port)
		__field(u32, dst_port)
		__field(u32, len)
		__field(u8, order)
		__field(u8, client)
	),
	TP_fast_assign(
		gsk_trace_group_assign(gn, name);
		__entry->sender_node = msg->sender.node;
		__entry->lamport = msg->lamport;
		__entry->sender_port = msg->sender.port;
		__entry->dst_port = msg->dst_port;
		__entry->len = msg->len;
		__entry->order = gsk_level_to_order(msg->level);
		__entry->client = msg->client;
	),
	TP_printk("node=%u group=%s sender_node=%u sender_port=%u lamport=%llu dst_port=%u len=%u order=%s client=%u",
		  __entry->node, __entry->group, __entry->sender_node,
		  __entry->sender_port, __entry->lamport, __entry->dst_port,
		  __entry->len, gsk_trace_order(__entry->order), __entry->client)
);

DEFINE_EVENT(group_message, group_send,
	TP_PROTO(const struct gsk_net *gn, const char *name,
		 const struct gpe_msg_info *msg),
	TP_ARGS(gn, name, msg)
);

DEFINE_EVENT(group_message, group_deliver,
	TP_PROTO(const struct gsk_net *gn, const char *name,
		 const struct gpe_msg_info *msg),
	TP_ARGS(gn, name, msg)
);

TRACE_EVENT(group_retransmit,
	TP_PROTO(u32 node, u32 to, u32 origin, u64 seq, u32 items),
	TP_ARGS(node, to, origin, seq, items),
	TP_STRUCT__entry(
		__field(u32, node)
		__field(u32, to)
		__field(u32, origin)
		__field(u32, items)
		__field(u64, seq)
	),
	TP_fast_assign(
		__entry->node = node;
		__entry->to = to;
		__entry->origin = origin;
		__entry->items = items;
		__entry->seq = seq;
	),
	TP_printk("node=%u to=%u origin=%u seq=%llu items=%u", __entry->node,
		  __entry->to, __entry->origin, __entry->seq, __entry->items)
);

TRACE_DEFINE_ENUM(GPE_FAULT_REASON_GOODBYE);
TRACE_DEFINE_ENUM(GPE_FAULT_REASON_TIMEOUT);
TRACE_DEFINE_ENUM(GPE_FAULT_REASON_REPLACED);

TRACE_EVENT_CONDITION(group_suspect,
	TP_PROTO(const struct gsk_net *gn, const struct gpe_fault *fault),
	TP_ARGS(gn, fault),
	TP_CONDITION(fault->type == GPE_FAULT_TYPE_SUSPECTED),
	TP_STRUCT__entry(
		__field(u32, node)
		__field(u32, suspect)
		__field(u32, silent_ms)
		__field(u8, reason)
	),
	TP_fast_assign(
		__entry->node = gpe_settings(gn->node)->id;
		__entry->suspect = fault->node;
		__entry->silent_ms = fault->silent_ms;
		__entry->reason = fault->reason;
	),
	TP_printk("node=%u suspect=%u reason=%s silent_ms=%u", __entry->node,
		  __entry->suspect,
		  __print_symbolic(__entry->reason,
				   { GPE_FAULT_REASON_GOODBYE, "goodbye" },
				   { GPE_FAULT_REASON_TIMEOUT, "timeout" },
				   { GPE_FAULT_REASON_REPLACED, "replaced" }),
		  __entry->silent_ms)
);

TRACE_EVENT(group_ballot,
	TP_PROTO(u32 node, u64 ballot, u64 epoch),
	TP_ARGS(node, ballot, epoch),
	TP_STRUCT__entry(
		__field(u64, ballot)
		__field(u64, epoch)
		__field(u32, node)
	),
	TP_fast_assign(
		__entry->ballot = ballot;
		__entry->epoch = epoch;
		__entry->node = node;
	),
	TP_printk("node=%u ballot=%llu epoch=%llu", __entry->node,
		  __entry->ballot, __entry->epoch)
);

TRACE_EVENT(group_view,
	TP_PROTO(const struct gsk_net *gn, const char *name,
		 const struct gpe_view *view),
	TP_ARGS(gn, name, view),
	TP_STRUCT__entry(
		gsk_trace_group_field()
		__field(u32, local)
		__field(u32, members)
		__field(u64, epoch)
		__field(u64, seq)
		__field(u32, joined)
		__field(u32, left)
	),
	TP_fast_assign(
		gsk_trace_group_assign(gn, name);
		__entry->local = 0;
		for (u32 i = 0; i < view->n; i++) {
			if (view->m[i].addr.node == __entry->node)
				__entry->local++;
		}
		__entry->members = view->n;
		__entry->epoch = view->id.epoch;
		__entry->seq = view->id.seq;
		__entry->joined = view->n_joined;
		__entry->left = view->n_left;
	),
	TP_printk("node=%u group=%s epoch=%llu seq=%llu local=%u members=%u joined=%u left=%u",
		  __entry->node, __entry->group, __entry->epoch, __entry->seq,
		  __entry->local, __entry->members, __entry->joined, __entry->left)
);

TRACE_EVENT(group_stall_begin,
	TP_PROTO(const struct gsk_sock *gsk, const char *reason, u32 blocker),
	TP_ARGS(gsk, reason, blocker),
	TP_STRUCT__entry(
		gsk_trace_group_field()
		__field(u32, port)
		__field(u32, blocker)
		__array(char, reason, 12)
	),
	TP_fast_assign(
		gsk_trace_group_assign(gsk->gn, gsk->grp->name);
		__entry->port = gsk->port;
		__entry->blocker = blocker;
		strscpy_pad(__entry->reason, reason, sizeof(__entry->reason));
	),
	TP_printk("node=%u group=%s port=%u reason=%s blocker=%u", __entry->node,
		  __entry->group, __entry->port, __entry->reason,
		  __entry->blocker)
);

TRACE_EVENT(group_stall_end,
	TP_PROTO(const struct gsk_sock *gsk),
	TP_ARGS(gsk),
	TP_STRUCT__entry(
		gsk_trace_group_field()
		__field(u32, port)
	),
	TP_fast_assign(
		gsk_trace_group_assign(gsk->gn, gsk->grp->name);
		__entry->port = gsk->port;
	),
	TP_printk("node=%u group=%s port=%u", __entry->node, __entry->group,
		  __entry->port)
);

TRACE_EVENT(group_backpressure,
	TP_PROTO(const struct gsk_sock *gsk, const char *comm, u32 sender_node),
	TP_ARGS(gsk, comm, sender_node),
	TP_STRUCT__entry(
		gsk_trace_group_field()
		__field(u32, sender_node)
		__field(u64, unread)
		__field(u32, port)
		__field(pid_t, pid)
		__array(char, comm, TASK_COMM_LEN)
	),
	TP_fast_assign(
		gsk_trace_group_assign(gsk->gn, gsk->grp->name);
		__entry->sender_node = sender_node;
		__entry->unread = gsk->rxq.bytes;
		__entry->port = gsk->port;
		__entry->pid = pid_nr(gsk->task);
		strscpy_pad(__entry->comm, comm, sizeof(__entry->comm));
	),
	TP_printk("node=%u group=%s sender_node=%u port=%u pid=%d comm=%s unread=%llu",
		  __entry->node, __entry->group, __entry->sender_node,
		  __entry->port, __entry->pid, __entry->comm, __entry->unread)
);

TRACE_EVENT(group_transfer,
	TP_PROTO(const struct gsk_net *gn, const char *name,
		 const struct gpe_chan_id *id, u64 bytes, const char *state),
	TP_ARGS(gn, name, id, bytes, state),
	TP_STRUCT__entry(
		gsk_trace_group_field()
		__field(u32, port)
		__field(u64, bytes)
		__field(u32, peer_node)
		__field(u8, donor)
		__array(char, state, 11)
	),
	TP_fast_assign(
		gsk_trace_group_assign(gn, name);
		__entry->port = id->port;
		__entry->bytes = bytes;
		__entry->peer_node = id->peer.node;
		__entry->donor = id->donor;
		strscpy_pad(__entry->state, state, sizeof(__entry->state));
	),
	TP_printk("node=%u group=%s port=%u donor=%u peer_node=%u bytes=%llu state=%s",
		  __entry->node, __entry->group, __entry->port, __entry->donor,
		  __entry->peer_node, __entry->bytes, __entry->state)
);

/* clang-format on */

void gsk_trace_deliver(struct gsk_net *gn, const struct gsk_group *grp,
		       const struct gpe_rec *rec);
void gsk_trace_stall(struct gsk_sock *gsk, const struct gpe_ev_submit *ev);

#endif /* GSK_MEMBER_TRACE_H */

#undef TRACE_INCLUDE_PATH
#undef TRACE_INCLUDE_FILE
#define TRACE_INCLUDE_PATH member
#define TRACE_INCLUDE_FILE trace
#include <trace/define_trace.h>
