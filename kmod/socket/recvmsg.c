// SPDX-License-Identifier: GPL-2.0
/*
 * recvmsg(): converts records into messages and events. While it copies, a
 * reader holds rd_lock and has the record pinned (member/queue.c).
 */
#include <linux/sched/signal.h>
#include <linux/timekeeping.h>
#include <linux/uio.h>
#include "member/cred.h"
#include "member/deferred.h"
#include "member/filter.h"
#include "member/memcg.h"
#include "member/query.h"
#include "member/queue.h"
#include "member/sockaddr.h"
#include "member/stable.h"
#include "member/task.h"
#include "member/wake.h"
#include "node/run.h"
#include "socket/consume.h"
#include "socket/recvmsg.h"
#include "xfer/accept.h"
#include "xfer/fd.h"

/* What the next read returns. */
enum gsk_recv_kind {
	GSK_RECV_NONE,
	GSK_RECV_RECORD, /* the next record of the receive queue */
	GSK_RECV_RESUMED, /* GROUP_EV_RESUMED, before a rejoin's view */
	GSK_RECV_FAILURE, /* a target of a query will not reply */
	GSK_RECV_STABLE, /* GROUP_EV_STABLE: all sent messages arrived */
	GSK_RECV_LOST, /* GROUP_STATE_LOST: the queue was discarded */
	GSK_RECV_EVICTED, /* GROUP_EV_EVICTED, the last event of an evicted member */
	GSK_RECV_EOF, /* the member has left: end of file, or its error */
};

/* Classify the next read. @rec is the next readable record of the queue, or NULL. */
static enum gsk_recv_kind gsk_recv_classify(struct gsk_sock *gsk,
					    const struct gpe_rec *rec)
{
	/*
	 * Query failures must not overtake a record that is not yet readable.
	 */
	const struct gpe_rec *first = rec || gsk->rxq.purged ? rec :
							       gsk->rxq.cursor;

	lockdep_assert_held(&gsk->gn->lock);
	if ((gsk->opt.events & BIT(GROUP_EV_STABLE)) &&
	    gsk_stable_event_pending(gsk, false))
		return GSK_RECV_STABLE;
	if (gsk_has_queries(gsk) &&
	    gsk_query_failure_pos(gsk) < (first ? gsk_rec_pos(first) : U64_MAX))
		return GSK_RECV_FAILURE;
	if (unlikely(gsk->xfer.discarding) && !gsk->rxq.skipping)
		return GSK_RECV_LOST;
	if (rec)
		return gsk_queue_resumes_at(gsk, rec) &&
				       (gsk->opt.events &
					BIT(GROUP_EV_RESUMED)) ?
			       GSK_RECV_RESUMED :
			       GSK_RECV_RECORD;
	if (!gsk->gone || gsk->rxq.skipping || gsk->filter.unfiltered_unicast)
		return GSK_RECV_NONE;
	return gsk->rxq.evicted_pending &&
			       (gsk->opt.events & BIT(GROUP_EV_EVICTED)) ?
		       GSK_RECV_EVICTED :
		       GSK_RECV_EOF;
}

/* Return true if recvmsg() would not block. The caller holds gn->lock. */
bool gsk_recv_ready(struct gsk_sock *gsk)
{
	return gsk_recv_classify(gsk, gsk_queue_peek(gsk)) != GSK_RECV_NONE;
}

/*
 * Classify the next read and get its record. If @pin and the result is
 * GSK_RECV_RECORD or GSK_RECV_RESUMED, the caller must call gsk_recv_done().
 */
static enum gsk_recv_kind gsk_recv_peek(struct gsk_sock *gsk,
					struct gpe_rec **rec, bool pin)
{
	enum gsk_recv_kind kind;

	spin_lock_bh(&gsk->gn->lock);
	*rec = gsk_queue_peek(gsk);
	kind = gsk_recv_classify(gsk, *rec);
	if (pin && (kind == GSK_RECV_RECORD || kind == GSK_RECV_RESUMED))
		gsk_queue_read_begin(gsk, *rec);
	else if (kind == GSK_RECV_NONE)
		gsk_slow_wait_begin(gsk);
	spin_unlock_bh(&gsk->gn->lock);
	return kind;
}

static int gsk_recv_head(struct msghdr *msg, size_t len,
			 struct group_event *ev)
{
	if (len < sizeof(*ev))
		return -EMSGSIZE;
	msg->msg_flags |= MSG_NOTIFICATION | MSG_EOR;
	msg->msg_namelen = 0;
	return copy_to_iter(ev, sizeof(*ev), &msg->msg_iter) == sizeof(*ev) ?
		       0 : -EFAULT;
}

static void gsk_member_entry(const struct gpe_member *m, u32 rank,
			     struct group_member *entry)
{
	memset(entry, 0, sizeof(*entry));
	entry->node = m->addr.node;
	entry->port = m->addr.port;
	entry->inc = m->addr.inc;
	entry->rank = m->change == GROUP_LEFT ? 0 : rank;
	entry->change = m->change;
	entry->signal = GPE_REASON_SIGNAL(m->reason);
	entry->reason = GPE_REASON(m->reason);
}

static u32 gsk_view_rank(const struct gsk_sock *gsk,
			 const struct gpe_view *view)
{
	u32 node = gsk_sockaddr_node_id(gsk), i;

	for (i = 0; i < view->n; i++)
		if (view->m[i].addr.port == gsk->port &&
		    view->m[i].addr.node == node)
			return i;
	return 0;
}

/*
 * Initialise @diff to iterate over the changes from the last view that the
 * application read to the view in @rec, and count joins and leaves in @ev.
 * rd_lock protects the last view read.
 */
static void gsk_view_diff(struct gsk_sock *gsk, const struct gpe_rec *rec,
			  struct gpe_diff *diff, struct group_event *ev)
{
	const struct gpe_view *view = gsk_rec_view(rec);
	struct gpe_member m;
	bool rejoined;

	spin_lock_bh(&gsk->gn->lock);
	rejoined = gsk_queue_rejoined(gsk, rec);
	spin_unlock_bh(&gsk->gn->lock);
	gpe_diff_begin(diff, gsk->rxq.view_read, view, rejoined);
	ev->joined = view->n_joined;
	ev->left = view->n_left;
	if (!diff->consecutive) {
		ev->joined = 0;
		ev->left = 0;
		while (gpe_diff_next(diff, &m)) {
			ev->joined += m.change == GROUP_JOINED;
			ev->left += m.change == GROUP_LEFT;
			cond_resched();
		}
		gpe_diff_begin(diff, gsk->rxq.view_read, view, rejoined);
	}
	ev->len = sizeof(*ev) +
		  (view->n + ev->left) * sizeof(struct group_member);
}

static int gsk_recv_view(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			 int flags, const struct gpe_rec *rec)
{
	const struct gpe_view *view = gsk_rec_view(rec);
	struct group_event ev = {
		.type = GROUP_EV_VIEW,
		.view = { view->id.epoch, view->id.seq },
		.members = view->n,
		.rank = gsk_view_rank(gsk, view),
	};
	struct group_member entry;
	struct gpe_diff diff;
	struct gpe_member m;
	int err;
	u32 i;

	gsk_view_diff(gsk, rec, &diff, &ev);
	err = gsk_recv_head(msg, len, &ev);
	for (i = 0; !err && gpe_diff_next(&diff, &m); i++) {
		if (msg_data_left(msg) < sizeof(entry)) {
			msg->msg_flags |= MSG_TRUNC;
			break;
		}
		gsk_member_entry(&m, i, &entry);
		if (copy_to_iter(&entry, sizeof(entry), &msg->msg_iter) !=
		    sizeof(entry))
			err = -EFAULT;
		cond_resched();
	}
	if (err)
		return err;
	return flags & MSG_TRUNC ? ev.len : sizeof(ev) + i * sizeof(entry);
}

/* Copy out an event that has no member list. */
static int gsk_recv_event(struct msghdr *msg, size_t len,
			  const struct gpe_vid *vid, struct group_event *ev)
{
	int err;

	ev->len = sizeof(*ev);
	if (vid) {
		ev->view.epoch = vid->epoch;
		ev->view.seq = vid->seq;
	}
	err = gsk_recv_head(msg, len, ev);
	return err ? err : sizeof(*ev);
}

static int gsk_recv_quorum(struct msghdr *msg, size_t len,
			   const struct gpe_rec *rec)
{
	const struct gpe_quorum_rec *quorum =
		container_of(rec, const struct gpe_quorum_rec, rec);
	struct group_event ev = { .type = GROUP_EV_SUSPENDED };

	if (rec->type == GPE_REC_RESUMED) {
		ev.type = GROUP_EV_RESUMED;
		ev.resumed = quorum->new_view ? GROUP_RESUMED_NEXT :
						GROUP_RESUMED_SAME;
	}
	return gsk_recv_event(msg, len, &quorum->vid, &ev);
}

static bool gsk_xfer_is_donor(const struct gsk_sock *gsk,
			      const struct gpe_xfer_rec *xfer)
{
	return xfer->kind == GPE_XFER_FROM_DONOR &&
	       xfer->donor.port == gsk->port &&
	       xfer->donor.node == gsk->self.node;
}

/* Return the length of the GROUP_EV_STATE event for @xfer. */
static u32 gsk_xfer_len(const struct gsk_sock *gsk,
			const struct gpe_xfer_rec *xfer)
{
	if (xfer->kind != GPE_XFER_FROM_DONOR)
		return sizeof(struct group_event);
	return sizeof(struct group_event) + sizeof(struct group_member) +
	       (gsk_xfer_is_donor(gsk, xfer) ? GROUP_HINT_LEN : 0);
}

/*
 * Copy out GROUP_EV_STATE. For a donor or recipient, a struct group_member for
 * the other side follows the event, and for a donor then the recipient's hint.
 */
static int gsk_recv_xfer(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			 int flags, const struct gpe_rec *rec)
{
	const struct gpe_xfer_rec *xfer = gsk_rec_xfer(rec);
	bool donor = gsk_xfer_is_donor(gsk, xfer);
	struct group_event ev = {
		.type = GROUP_EV_STATE,
		.len = gsk_xfer_len(gsk, xfer),
		.view = { xfer->vid.epoch, xfer->vid.seq },
		.members = xfer->kind == GPE_XFER_FROM_DONOR,
		.state = donor ? GROUP_STATE_DONOR : xfer->kind,
	};
	struct gpe_member other = { .addr = donor ? xfer->recipient :
						    xfer->donor };
	struct {
		struct group_member entry;
		u8 hint[GROUP_HINT_LEN];
	} tail;
	int ret, err = gsk_recv_head(msg, len, &ev);
	size_t n;

	if (err)
		return err;
	gsk_member_entry(&other, 0, &tail.entry);
	memcpy(tail.hint, xfer->hint, sizeof(tail.hint));
	/* Copy whole entries only; the hint is as long as one. */
	n = rounddown(min_t(size_t, len, ev.len) - sizeof(ev),
		      sizeof(tail.entry));
	if (copy_to_iter(&tail, n, &msg->msg_iter) != n)
		return -EFAULT;
	ret = sizeof(ev) + n;
	if (ret < ev.len)
		msg->msg_flags |= MSG_TRUNC;
	/* Call gsk_xfer_read() last, since it marks the event as read. */
	err = flags & MSG_PEEK ? 0 : gsk_xfer_read(gsk, xfer);
	return err ? err : flags & MSG_TRUNC ? ev.len : ret;
}

/* Return the length of the GROUP_EV_NODES event for @rec. */
static u32 gsk_nodes_len(const struct gpe_rec *rec)
{
	return sizeof(struct group_event) +
	       gsk_rec_nodes(rec)->n * sizeof(struct group_node);
}

static int gsk_recv_nodes(struct msghdr *msg, size_t len, int flags,
			  const struct gpe_rec *rec)
{
	const struct gpe_nodes *nodes = gsk_rec_nodes(rec);
	struct group_event ev = {
		.type = GROUP_EV_NODES,
		.len = gsk_nodes_len(rec),
		.view = { .epoch = nodes->epoch },
		.members = nodes->n,
		.reason = gsk_nodes_partition(nodes),
	};
	int err = gsk_recv_head(msg, len, &ev);
	u32 i;

	if (err)
		return err;
	for (i = 0; i < nodes->n; i++) {
		struct group_node entry = gsk_nodes_entry(nodes, i);

		if (msg_data_left(msg) < sizeof(entry)) {
			msg->msg_flags |= MSG_TRUNC;
			break;
		}
		if (copy_to_iter(&entry, sizeof(entry), &msg->msg_iter) !=
		    sizeof(entry))
			return -EFAULT;
	}
	return flags & MSG_TRUNC ? ev.len :
				   sizeof(ev) + i * sizeof(struct group_node);
}

static int gsk_recv_payload(struct msghdr *msg, const struct gpe_rec *rec)
{
	u32 i, off, n;
	void *buf;

	for (i = 0; gpe_msg_seg(rec, i, &buf, &off, &n); i++) {
		if (n > msg_data_left(msg))
			n = msg_data_left(msg);
		if (!n)
			break;
		if (gsk_buf_to_user(buf, off, n, &msg->msg_iter))
			return -EFAULT;
	}
	return 0;
}

/*
 * Add the delivery timestamp in the format that the socket's options select.
 * sock_recv_timestamp() knows all formats, but needs an skb.
 */
static void gsk_recv_timestamp(struct gsk_sock *gsk, struct msghdr *msg,
			       const struct gpe_rec *rec)
{
	struct sk_buff *skb = alloc_skb(0, GFP_KERNEL | __GFP_NOWARN);
	ktime_t at = ns_to_ktime(gsk_rec_cb(rec)->tstamp);

	if (!skb)
		return;
	at = ktime_sub(at, ktime_mono_to_any(0, TK_OFFS_BOOT));
	skb->tstamp = ktime_mono_to_real(at);
	sock_recv_timestamp(msg, &gsk->sk, skb);
	consume_skb(skb);
}

/* Add the control message of a query or a reply. */
static void gsk_recv_rpc(struct gsk_sock *gsk, struct msghdr *msg, bool consume,
			 u8 rpc, u32 id)
{
	struct group_query query = { .id = id };
	struct group_reply reply = {};

	if (rpc == GPE_RPC_QUERY) {
		put_cmsg(msg, SOL_GROUP, GROUP_CMSG_QUERY, sizeof(query),
			 &query);
		return;
	}
	if (rpc == GPE_RPC_DECLINE)
		reply.reason = GROUP_REASON_DECLINED;
	spin_lock_bh(&gsk->gn->lock);
	gsk_query_reply_read(gsk, id, consume, &reply);
	spin_unlock_bh(&gsk->gn->lock);
	put_cmsg(msg, SOL_GROUP, GROUP_CMSG_REPLY, sizeof(reply), &reply);
}

/* Return an empty message, with a reason, in place of a missing RPC reply. */
static int gsk_recv_failure(struct gsk_sock *gsk, struct msghdr *msg,
			    bool consume)
{
	struct group_reply reply = {};
	struct gpe_addr from;

	spin_lock_bh(&gsk->gn->lock);
	from = gsk_query_failure_read(gsk, consume, &reply);
	if (consume)
		gsk_queue_progress(gsk);
	if (gsk->gone && consume)
		gsk_queue_set_error(gsk);
	spin_unlock_bh(&gsk->gn->lock);
	gsk_wake_flush(gsk->gn);
	msg->msg_flags |= MSG_EOR;
	if (msg->msg_name) {
		gsk_sockaddr_fill(msg->msg_name, gsk->grp->name,
				  from.port ? &from : NULL);
		msg->msg_namelen = sizeof(struct sockaddr_group);
	}
	put_cmsg(msg, SOL_GROUP, GROUP_CMSG_REPLY, sizeof(reply), &reply);
	return 0;
}

/* Add SO_RXQ_OVFL, the number of messages missed so far, as in udp(7). */
static void gsk_recv_missed(struct gsk_sock *gsk, struct msghdr *msg)
{
	u32 missed;

	spin_lock_bh(&gsk->gn->lock);
	missed = gsk->dgram.missed;
	spin_unlock_bh(&gsk->gn->lock);
	if (missed)
		put_cmsg(msg, SOL_SOCKET, SO_RXQ_OVFL, sizeof(missed), &missed);
}

static int gsk_recv_msg(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			int flags, const struct gpe_rec *rec)
{
	struct gpe_msg_info info;
	int err;

	gpe_msg_info(rec, &info);
	err = gsk_recv_payload(msg, rec);
	if (err)
		return err;
	msg->msg_flags |= MSG_EOR;
	if (info.len > len)
		msg->msg_flags |= MSG_TRUNC;
	if (msg->msg_name) {
		gsk_sockaddr_fill(msg->msg_name, gsk->grp->name, &info.sender);
		msg->msg_namelen = sizeof(struct sockaddr_group);
	}
	/* setsockopt() may change the option concurrently. */
	if (READ_ONCE(gsk->opt.info)) {
		struct group_msg_info out = {
			.view = { info.vid.epoch, info.vid.seq },
			.position = info.position,
			.lamport = info.lamport,
			.order = info.level,
			.flags = gsk->rxq.after_gap ? GROUP_MSG_GAP : 0,
		};

		put_cmsg(msg, SOL_GROUP, GROUP_CMSG_INFO, sizeof(out), &out);
	}
	if (unlikely(rec->rpc))
		gsk_recv_rpc(gsk, msg, !(flags & MSG_PEEK), rec->rpc,
			     info.query_id);
	if (unlikely(sock_flag(&gsk->sk, SOCK_RCVTSTAMP) ||
		     READ_ONCE(gsk->sk.sk_tsflags)))
		gsk_recv_timestamp(gsk, msg, rec);
	if (unlikely(sock_flag(&gsk->sk, SOCK_RXQ_OVFL)))
		gsk_recv_missed(gsk, msg);
	if (READ_ONCE(gsk->opt.passcred))
		gsk_cred_put_cmsg(gsk, msg, &info);
	if (flags & MSG_TRUNC)
		return info.len;
	return min_t(size_t, info.len, len);
}

static int gsk_recv_rec(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			int flags, struct gpe_rec *rec)
{
	switch ((enum gpe_rec_type)rec->type) {
	case GPE_REC_MSG:
		return gsk_recv_msg(gsk, msg, len, flags, rec);
	case GPE_REC_VIEW:
		return gsk_recv_view(gsk, msg, len, flags, rec);
	case GPE_REC_XFER:
		return gsk_recv_xfer(gsk, msg, len, flags, rec);
	case GPE_REC_NODES:
		return gsk_recv_nodes(msg, len, flags, rec);
	default:
		return gsk_recv_quorum(msg, len, rec);
	}
}

/* Copy out the GROUP_EV_RESUMED that precedes the view @rec of a rejoin. */
static int gsk_recv_resume(struct msghdr *msg, size_t len,
			   const struct gpe_rec *rec)
{
	struct group_event ev = { .type = GROUP_EV_RESUMED,
				  .resumed = GROUP_RESUMED_REJOINED };

	return gsk_recv_event(msg, len, &gsk_rec_view(rec)->id, &ev);
}

/* Copy out GROUP_EV_STABLE: all nodes have all messages sent so far. */
static int gsk_recv_stable(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			   bool consume)
{
	struct group_event ev = { .type = GROUP_EV_STABLE };
	int ret = gsk_recv_event(msg, len, NULL, &ev);

	if (ret > 0 && consume) {
		spin_lock_bh(&gsk->gn->lock);
		gsk_stable_event_pending(gsk, true);
		spin_unlock_bh(&gsk->gn->lock);
	}
	return ret;
}

/*
 * Copy out GROUP_STATE_LOST. Reading it shows that the application is running
 * again, so request a new state transfer.
 */
static int gsk_recv_lost(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			 bool consume)
{
	struct group_event ev = { .type = GROUP_EV_STATE,
				  .state = GROUP_STATE_LOST };
	int ret = gsk_recv_event(msg, len, NULL, &ev);
	struct gpe_event truncated = {
		.type = GPE_EV_XFER,
		.xfer = { .handle = &gsk->local, .result = GPE_XFER_TRUNCATED },
	};
	struct gpe_vid xfer_vid;

	if (ret < 0 || !consume)
		return ret;
	/* Lower the member's version before it can read GROUP_STATE_KEEP. */
	gsk_run_task(gsk->gn, &truncated);
	spin_lock_bh(&gsk->gn->lock);
	gsk_queue_state_lost_read(gsk);
	xfer_vid = gsk->xfer.vid;
	spin_unlock_bh(&gsk->gn->lock);
	gsk_xfer_finish(gsk, &xfer_vid, false);
	return ret;
}

/* Copy out GROUP_EV_EVICTED. */
static int gsk_recv_evicted(struct gsk_sock *gsk, struct msghdr *msg,
			    size_t len, bool consume)
{
	struct group_event ev = { .type = GROUP_EV_EVICTED };
	struct gpe_vid vid = {};
	int ret;

	spin_lock_bh(&gsk->gn->lock);
	ev.reason = gsk->reason;
	if (gsk->rxq.view)
		vid = gsk->rxq.view->id;
	spin_unlock_bh(&gsk->gn->lock);
	ret = gsk_recv_event(msg, len, &vid, &ev);
	if (ret > 0 && consume) {
		spin_lock_bh(&gsk->gn->lock);
		gsk->rxq.evicted_pending = false;
		gsk_queue_set_error(gsk);
		spin_unlock_bh(&gsk->gn->lock);
	}
	return ret;
}

/* Undo the raised queue limit once no state transfer involves this node. */
static void gsk_recv_check_xfer_limit(struct gsk_sock *gsk)
{
	struct gsk_group *grp = gsk->grp;

	/* Rate-limit the check, since the engine scans all members. */
	if (time_in_range(jiffies, grp->xfer_checked, grp->xfer_checked + 1) ||
	    !gsk->local)
		return;
	grp->xfer_checked = jiffies;
	if (!gpe_xfer_status(gsk->gn->node, gsk->local, GPE_XFER_NODE_ACTIVE))
		WRITE_ONCE(grp->xfer_limit, 0);
}

/* Unpin the record that gsk_recv_peek() pinned, and advance past it if @consume. */
static void gsk_recv_done(struct gsk_sock *gsk, enum gsk_recv_kind kind,
			  const struct gpe_rec *rec, bool consume)
{
	struct gsk_net *gn = gsk->gn;
	bool done;

	spin_lock_bh(&gn->lock);
	if (consume && kind == GSK_RECV_RESUMED)
		gsk_queue_resumed_read(gsk, rec);
	if (consume && kind == GSK_RECV_RECORD && rec->type == GPE_REC_MSG)
		gsk->rxq.received++;
	done = gsk_queue_read_end(gsk, consume && kind == GSK_RECV_RECORD);
	/* After a peek or an error, the worker returns flow-control credit. */
	if (!consume && gn->consumed.n)
		gsk_net_schedule_locked(gn);
	while (!done) {
		gsk_lock_yield(gn);
		done = gsk_queue_skip(gsk);
	}
	if (unlikely(gsk->grp->xfer_limit))
		gsk_recv_check_xfer_limit(gsk);
	if (unlikely(gsk->gone) && consume)
		gsk_queue_set_error(gsk);
	spin_unlock_bh(&gn->lock);
	/* Wake the senders that were blocked by this queue. */
	if (!llist_empty(&gn->wake_list))
		gsk_wake_flush(gn);
}

static int gsk_recv_one(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			int flags, enum gsk_recv_kind kind, struct gpe_rec *rec)
{
	int ret;

	switch (kind) {
	case GSK_RECV_RECORD:
	case GSK_RECV_RESUMED:
		ret = kind == GSK_RECV_RECORD ?
			      gsk_recv_rec(gsk, msg, len, flags, rec) :
			      gsk_recv_resume(msg, len, rec);
		gsk_recv_done(gsk, kind, rec, ret >= 0 && !(flags & MSG_PEEK));
		return ret;
	case GSK_RECV_FAILURE:
		return gsk_recv_failure(gsk, msg, !(flags & MSG_PEEK));
	case GSK_RECV_STABLE:
		return gsk_recv_stable(gsk, msg, len, !(flags & MSG_PEEK));
	case GSK_RECV_LOST:
		return gsk_recv_lost(gsk, msg, len, !(flags & MSG_PEEK));
	case GSK_RECV_EVICTED:
		return gsk_recv_evicted(gsk, msg, len, !(flags & MSG_PEEK));
	default:
		msg->msg_namelen = 0;
		return READ_ONCE(gsk->error);
	}
}

static int gsk_recv_wait(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			 int flags, long *timeo)
{
	struct sock *sk = &gsk->sk;
	enum gsk_recv_kind kind;
	struct gpe_rec *rec;
	long left;
	int ret = 0;

	for (;;) {
		if (unlikely(!list_empty(&gsk->rxq.deferred_node)))
			gsk_deferred_run_sock(gsk);
		/* rd_lock serialises readers while one record is copied. */
		if (mutex_lock_interruptible(&gsk->rd_lock))
			return sock_intr_errno(*timeo);
		kind = gsk_recv_peek(gsk, &rec, true);
		if (kind != GSK_RECV_NONE)
			ret = gsk_recv_one(gsk, msg, len, flags, kind, rec);
		mutex_unlock(&gsk->rd_lock);
		if (kind != GSK_RECV_NONE)
			return ret;
		if (!*timeo)
			return -EAGAIN;
		left = wait_event_interruptible_timeout(
			*sk_sleep(sk),
			gsk_recv_peek(gsk, &rec, false) != GSK_RECV_NONE,
			*timeo);
		if (left < 0)
			return sock_intr_errno(*timeo);
		if (!left)
			return -EAGAIN;
		if (*timeo != MAX_SCHEDULE_TIMEOUT)
			*timeo = left;
	}
}

/* Return the length of the next record for FIONREAD: 0 if none, or -ERESTARTSYS. */
int gsk_recv_next_len(struct gsk_sock *gsk)
{
	struct group_event ev = { .len = sizeof(ev) };
	enum gsk_recv_kind kind;
	struct gpe_diff diff;
	struct gpe_rec *rec;

	if (!gsk_is_bound(gsk))
		return 0;
	if (mutex_lock_interruptible(&gsk->rd_lock))
		return -ERESTARTSYS;
	kind = gsk_recv_peek(gsk, &rec, true);
	if (kind == GSK_RECV_RECORD && rec->type == GPE_REC_MSG)
		ev.len = gsk_rec_cb(rec)->cost - GPE_RECORD_COST;
	else if (kind == GSK_RECV_RECORD && rec->type == GPE_REC_VIEW)
		gsk_view_diff(gsk, rec, &diff, &ev);
	else if (kind == GSK_RECV_RECORD && rec->type == GPE_REC_XFER)
		ev.len = gsk_xfer_len(gsk, gsk_rec_xfer(rec));
	else if (kind == GSK_RECV_RECORD && rec->type == GPE_REC_NODES)
		ev.len = gsk_nodes_len(rec);
	if (kind == GSK_RECV_RECORD || kind == GSK_RECV_RESUMED)
		gsk_recv_done(gsk, kind, rec, false);
	mutex_unlock(&gsk->rd_lock);
	return kind == GSK_RECV_NONE || kind == GSK_RECV_FAILURE ||
			       kind == GSK_RECV_EOF ?
		       0 :
		       ev.len;
}

/*
 * Apply a receive queue limit that SO_RCVBUF or a state transfer has changed.
 * It affects only the credit that senders get from now on. If the memory for a
 * higher limit cannot be charged, keep the old limit.
 */
static void gsk_recv_update_limit(struct gsk_sock *gsk)
{
	struct gpe_event ev = { .type = GPE_EV_LIMIT };
	u32 limit;

	lock_sock(&gsk->sk);
	limit = gsk_sock_rcvbuf_limit(gsk);
	if (limit != gsk->rxq.limit && !gsk_memcg_charge_rcvbuf(gsk, limit)) {
		spin_lock_bh(&gsk->gn->lock);
		/* gsk_recvmsg() reads the limit without the lock. */
		WRITE_ONCE(gsk->rxq.limit, limit);
		gsk->rxq.limit_max = max(gsk->rxq.limit_max, limit);
		spin_unlock_bh(&gsk->gn->lock);
		ev.limit.handle = &gsk->local;
		ev.limit.limit = limit;
		gsk_run_task(gsk->gn, &ev);
	}
	release_sock(&gsk->sk);
}

int gsk_recvmsg(struct socket *sock, struct msghdr *msg, size_t len, int flags)
{
	struct sock *sk = sock->sk;
	struct gsk_sock *gsk = gsk_sk(sk);
	long timeo = sock_rcvtimeo(sk, flags & MSG_DONTWAIT);
	int ret;

	if (flags & (MSG_OOB | MSG_ERRQUEUE))
		return -EOPNOTSUPP;
	if (!gsk_is_bound(gsk))
		return -ENOTCONN;
	gsk_task_update(gsk);
	if (gsk_filter_attached(gsk) && !READ_ONCE(gsk->filter.ranges.range))
		gsk_filter_alloc_ranges(gsk);
	ret = gsk_recv_wait(gsk, msg, len, flags, &timeo);
	if (ret < 0 || (flags & MSG_PEEK))
		return ret;
	if (gsk_sock_rcvbuf_limit(gsk) != READ_ONCE(gsk->rxq.limit))
		gsk_recv_update_limit(gsk);
	gsk_consume_after_read(gsk);
	if (unlikely(READ_ONCE(gsk->charge.xfer)) && !READ_ONCE(gsk->rxq.len) &&
	    !READ_ONCE(gsk->grp->xfer_limit))
		gsk_memcg_uncharge_xfer(gsk);
	if (READ_ONCE(gsk->charge.own) && !READ_ONCE(gsk->rxq.own_bytes))
		gsk_memcg_uncharge_own(gsk);
	return ret;
}
