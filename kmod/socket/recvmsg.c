// SPDX-License-Identifier: GPL-2.0
/*
 * recv, recvfrom, recvmsg. A reader holds rd_lock while it copies, and has the
 * record pinned (queue.c).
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

/* The next thing to read. */
enum gsk_recv_kind {
	GSK_NOTHING,
	GSK_CAPTURE,
	GSK_RESUME, /* a resumed event that precedes a view */
	GSK_REASON, /* why an answer does not come */
	GSK_STABLE, /* the event GROUP_EV_STABLE */
	GSK_LOST, /* the event GROUP_STATE_LOST */
	GSK_EVICTED, /* the last record of a member that was evicted */
	GSK_XFER_FD,
};

/* The next thing to read. @rec is the next record of the queue, or NULL. */
static enum gsk_recv_kind gsk_next(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	/* The record at the cursor may not be readable yet. */
	const struct gpe_rec *first = rec || gsk->rxq.purged ? rec :
							       gsk->rxq.cursor;

	lockdep_assert_held(&gsk->gn->lock);
	if ((gsk->opt.events & BIT(GROUP_EV_STABLE)) &&
	    gsk_stable_event_pending(gsk, false))
		return GSK_STABLE;
	if (gsk_has_queries(gsk) &&
	    gsk_query_next_failure(gsk, first ? gsk_rec_pos(first) : U64_MAX,
				   NULL, false))
		return GSK_REASON;
	if (unlikely(gsk->xfer.discarding) && !gsk->rxq.skipping)
		return GSK_LOST;
	if (rec)
		return gsk_queue_resumes_at(gsk, rec) &&
				       (gsk->opt.events &
					BIT(GROUP_EV_RESUMED)) ?
			       GSK_RESUME :
			       GSK_CAPTURE;
	if (!gsk->gone || gsk->rxq.skipping || gsk->filter.unfiltered_unicast)
		return GSK_NOTHING;
	return gsk->rxq.evicted_pending &&
			       (gsk->opt.events & BIT(GROUP_EV_EVICTED)) ?
		       GSK_EVICTED :
		       GSK_XFER_FD;
}

/**
 * gsk_recv_ready() - does recvmsg() return at once?
 * @gsk: the socket; gn->lock held
 *
 * Return: whether it does.
 */
bool gsk_recv_ready(struct gsk_sock *gsk)
{
	return gsk_next(gsk, gsk_queue_peek(gsk)) != GSK_NOTHING;
}

/*
 * Finds the next thing to read. With @pin the caller ends with
 * gsk_queue_read_end() if that is a record.
 */
static enum gsk_recv_kind gsk_find(struct gsk_sock *gsk, struct gpe_rec **rec,
			       bool pin)
{
	enum gsk_recv_kind found;

	spin_lock_bh(&gsk->gn->lock);
	*rec = gsk_queue_peek(gsk);
	found = gsk_next(gsk, *rec);
	if (pin && (found == GSK_CAPTURE || found == GSK_RESUME))
		gsk_queue_read_begin(gsk, *rec);
	spin_unlock_bh(&gsk->gn->lock);
	return found;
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

static void gsk_member_line(const struct gpe_member *m, u32 rank,
			    struct group_member *line)
{
	memset(line, 0, sizeof(*line));
	line->node = m->addr.node;
	line->port = m->addr.port;
	line->inc = m->addr.inc;
	line->rank = m->change == GROUP_LEFT ? 0 : rank;
	line->change = m->change;
	line->signal = GPE_REASON_SIGNAL(m->reason);
	line->reason = GPE_REASON(m->reason);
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
 * Finds out which members joined and left since the view that this member was
 * told last, and counts them. That view is changed only by readers, one at a
 * time.
 */
static void gsk_view_diff(struct gsk_sock *gsk, const struct gpe_rec *rec,
			  struct gpe_diff *diff, struct group_event *ev)
{
	const struct gpe_view *view = gsk_rec_view(rec);
	struct gpe_member m;
	bool away;

	spin_lock_bh(&gsk->gn->lock);
	away = gsk_queue_rejoined(gsk, rec);
	spin_unlock_bh(&gsk->gn->lock);
	gpe_diff_begin(diff, gsk->rxq.view_read, view, away);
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
		gpe_diff_begin(diff, gsk->rxq.view_read, view, away);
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
	struct group_member line;
	struct gpe_diff diff;
	struct gpe_member m;
	int err;
	u32 i;

	gsk_view_diff(gsk, rec, &diff, &ev);
	err = gsk_recv_head(msg, len, &ev);
	for (i = 0; !err && gpe_diff_next(&diff, &m); i++) {
		if (msg_data_left(msg) < sizeof(line)) {
			msg->msg_flags |= MSG_TRUNC;
			break;
		}
		gsk_member_line(&m, i, &line);
		if (copy_to_iter(&line, sizeof(line), &msg->msg_iter) !=
		    sizeof(line))
			err = -EFAULT;
		cond_resched();
	}
	if (err)
		return err;
	return flags & MSG_TRUNC ? ev.len : sizeof(ev) + i * sizeof(line);
}

/* An event without a list of members. */
static int gsk_recv_plain(struct msghdr *msg, size_t len,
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

static int gsk_recv_note(struct msghdr *msg, size_t len,
			 const struct gpe_rec *rec)
{
	const struct gpe_quorum_rec *note =
		container_of(rec, const struct gpe_quorum_rec, rec);
	struct group_event ev = { .type = GROUP_EV_SUSPENDED };

	if (rec->type == GPE_REC_RESUMED) {
		ev.type = GROUP_EV_RESUMED;
		ev.resumed = note->new_view ? GROUP_RESUMED_NEXT :
					      GROUP_RESUMED_SAME;
	}
	return gsk_recv_plain(msg, len, &note->vid, &ev);
}

/*
 * The member is to take the state of the group, to give it, or to begin with one
 * of its own. The other member is named behind the event.
 */
static int gsk_recv_xfer(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			 int flags, const struct gpe_rec *rec)
{
	const struct gpe_xfer_rec *copy = gsk_rec_xfer(rec);
	struct group_event ev = {
		.type = GROUP_EV_STATE,
		.len = sizeof(ev),
		.view = { copy->vid.epoch, copy->vid.seq },
		.state = copy->kind,
	};
	struct gpe_member other = { .addr = copy->donor };
	struct group_member line;
	int err, ret;

	if (copy->kind == GPE_XFER_FROM_DONOR) {
		ev.members = 1;
		ev.len += sizeof(line);
		if (copy->donor.port == gsk->port &&
		    copy->donor.node == gsk->self.node) {
			ev.state = GROUP_STATE_DONOR;
			other.addr = copy->recipient;
		}
	}
	err = gsk_recv_head(msg, len, &ev);
	if (err)
		return err;
	ret = sizeof(ev);
	if (ev.members && msg_data_left(msg) >= sizeof(line)) {
		gsk_member_line(&other, 0, &line);
		if (copy_to_iter(&line, sizeof(line), &msg->msg_iter) !=
		    sizeof(line))
			return -EFAULT;
		ret = ev.len;
	} else if (ev.members) {
		msg->msg_flags |= MSG_TRUNC;
	}
	/* Last: from here on the event is read. */
	err = flags & MSG_PEEK ? 0 : gsk_xfer_read(gsk, copy);
	return err ? err : flags & MSG_TRUNC ? ev.len : ret;
}

/* Bytes of the event that tells a node view. */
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
		struct group_node line = gsk_nodes_entry(nodes, i);

		if (msg_data_left(msg) < sizeof(line)) {
			msg->msg_flags |= MSG_TRUNC;
			break;
		}
		if (copy_to_iter(&line, sizeof(line), &msg->msg_iter) !=
		    sizeof(line))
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
 * Adds the time when the message was delivered, in the form that the socket's
 * options ask for. The core knows all forms, and takes the time from a packet.
 */
static void gsk_recv_stamp(struct gsk_sock *gsk, struct msghdr *msg,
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

/* The number of a question; or of an answer, and how many come after it. */
static void gsk_recv_rpc(struct gsk_sock *gsk, struct msghdr *msg, bool pass,
			 u8 talk, u32 number)
{
	struct group_query ask = { .id = number };
	struct group_reply answer = {};

	if (talk == GPE_RPC_QUERY) {
		put_cmsg(msg, SOL_GROUP, GROUP_CMSG_QUERY, sizeof(ask), &ask);
		return;
	}
	if (talk == GPE_RPC_DECLINE)
		answer.reason = GROUP_REASON_DECLINED;
	spin_lock_bh(&gsk->gn->lock);
	gsk_query_reply_read(gsk, number, pass, &answer);
	spin_unlock_bh(&gsk->gn->lock);
	put_cmsg(msg, SOL_GROUP, GROUP_CMSG_REPLY, sizeof(answer), &answer);
}

/* An answer does not come: an empty message from that member, with the reason. */
static int gsk_recv_reason(struct gsk_sock *gsk, struct msghdr *msg, bool pass)
{
	struct gsk_query_failure why = {};

	spin_lock_bh(&gsk->gn->lock);
	gsk_query_next_failure(gsk, U64_MAX, &why, pass);
	if (gsk->gone && pass)
		gsk_queue_set_error(gsk);
	spin_unlock_bh(&gsk->gn->lock);
	msg->msg_flags |= MSG_EOR;
	if (msg->msg_name) {
		gsk_sockaddr_fill(msg->msg_name, gsk->grp->name,
				  why.from.port ? &why.from : NULL);
		msg->msg_namelen = sizeof(struct sockaddr_group);
	}
	put_cmsg(msg, SOL_GROUP, GROUP_CMSG_REPLY, sizeof(why.reply),
		 &why.reply);
	return 0;
}

/* How many messages the socket did not get so far: SO_RXQ_OVFL, as with udp(7). */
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
	/* The option may be changed at the same time. */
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
		gsk_recv_stamp(gsk, msg, rec);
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
		return gsk_recv_note(msg, len, rec);
	}
}

/* The resumed event that is read before the view at the cursor. */
static int gsk_recv_resume(struct msghdr *msg, size_t len,
			   const struct gpe_rec *rec)
{
	struct group_event ev = { .type = GROUP_EV_RESUMED,
				  .resumed = GROUP_RESUMED_REJOINED };

	return gsk_recv_plain(msg, len, &gsk_rec_view(rec)->id, &ev);
}

/* All that was sent is stable. */
static int gsk_recv_stable(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			   bool pass)
{
	struct group_event ev = { .type = GROUP_EV_STABLE };
	int ret = gsk_recv_plain(msg, len, NULL, &ev);

	if (ret > 0 && pass) {
		spin_lock_bh(&gsk->gn->lock);
		gsk_stable_event_pending(gsk, true);
		spin_unlock_bh(&gsk->gn->lock);
	}
	return ret;
}

/* The member's queue was dropped. Its program runs again, so it can take the state. */
static int gsk_recv_lost(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			 bool pass)
{
	struct group_event ev = { .type = GROUP_EV_STATE,
				  .state = GROUP_STATE_LOST };
	int ret = gsk_recv_plain(msg, len, NULL, &ev);
	struct gpe_vid cut;

	if (ret < 0 || !pass)
		return ret;
	spin_lock_bh(&gsk->gn->lock);
	gsk_queue_state_lost_read(gsk);
	cut = gsk->xfer.vid;
	spin_unlock_bh(&gsk->gn->lock);
	gsk_xfer_finish(gsk, &cut, false);
	return ret;
}

/* The last record of a member that was evicted. */
static int gsk_recv_evicted(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			    bool pass)
{
	struct group_event ev = { .type = GROUP_EV_EVICTED };
	struct gpe_vid vid = {};
	int ret;

	spin_lock_bh(&gsk->gn->lock);
	ev.reason = gsk->reason;
	if (gsk->rxq.view)
		vid = gsk->rxq.view->id;
	spin_unlock_bh(&gsk->gn->lock);
	ret = gsk_recv_plain(msg, len, &vid, &ev);
	if (ret > 0 && pass) {
		spin_lock_bh(&gsk->gn->lock);
		gsk->rxq.evicted_pending = false;
		gsk_queue_set_error(gsk);
		spin_unlock_bh(&gsk->gn->lock);
	}
	return ret;
}

/* Under gn->lock: ends the room for state transfer, when none is left on this node. */
static void gsk_recv_room(struct gsk_sock *gsk)
{
	struct gsk_group *grp = gsk->grp;

	/* Not with each read, since the engine looks at all members for the answer. */
	if (time_in_range(jiffies, grp->xfer_checked, grp->xfer_checked + 1) ||
	    !gsk->local)
		return;
	grp->xfer_checked = jiffies;
	if (!gpe_xfer_status(gsk->gn->node, gsk->local, GPE_XFER_NODE_ACTIVE))
		WRITE_ONCE(grp->xfer_limit, 0);
}

/* Done with the record that gsk_find() pinned. */
static void gsk_recv_done(struct gsk_sock *gsk, enum gsk_recv_kind found,
			  const struct gpe_rec *rec, bool pass)
{
	struct gsk_net *gn = gsk->gn;
	bool done;

	spin_lock_bh(&gn->lock);
	if (pass && found == GSK_RESUME)
		gsk_queue_resumed_read(gsk, rec);
	if (pass && found == GSK_CAPTURE && rec->type == GPE_REC_MSG)
		gsk->rxq.received++;
	done = gsk_queue_read_end(gsk, pass && found == GSK_CAPTURE);
	/* A reader that does not pass a record does not return credit: the
	 * worker does.
	 */
	if (!pass && gn->consumed.n)
		gsk_net_schedule_locked(gn);
	while (!done) {
		gsk_lock_yield(gn);
		done = gsk_queue_skip(gsk);
	}
	if (unlikely(gsk->grp->xfer_limit))
		gsk_recv_room(gsk);
	if (unlikely(gsk->gone) && pass)
		gsk_queue_set_error(gsk);
	spin_unlock_bh(&gn->lock);
	/* Wakes senders that waited for this queue to be read. */
	gsk_wake_flush(gn);
}

static int gsk_recv_found(struct gsk_sock *gsk, struct msghdr *msg, size_t len,
			  int flags, enum gsk_recv_kind found,
			  struct gpe_rec *rec)
{
	int ret;

	switch (found) {
	case GSK_CAPTURE:
	case GSK_RESUME:
		ret = found == GSK_CAPTURE ?
			      gsk_recv_rec(gsk, msg, len, flags, rec) :
			      gsk_recv_resume(msg, len, rec);
		gsk_recv_done(gsk, found, rec,
			      ret >= 0 && !(flags & MSG_PEEK));
		return ret;
	case GSK_REASON:
		return gsk_recv_reason(gsk, msg, !(flags & MSG_PEEK));
	case GSK_STABLE:
		return gsk_recv_stable(gsk, msg, len, !(flags & MSG_PEEK));
	case GSK_LOST:
		return gsk_recv_lost(gsk, msg, len, !(flags & MSG_PEEK));
	case GSK_EVICTED:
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
	enum gsk_recv_kind found;
	struct gpe_rec *rec;
	long left;
	int ret = 0;

	for (;;) {
		if (unlikely(!list_empty(&gsk->rxq.deferred_node)))
			gsk_deferred_run_sock(gsk);
		/* Held for as long as one record is copied. */
		if (mutex_lock_interruptible(&gsk->rd_lock))
			return sock_intr_errno(*timeo);
		found = gsk_find(gsk, &rec, true);
		if (found != GSK_NOTHING)
			ret = gsk_recv_found(gsk, msg, len, flags, found, rec);
		mutex_unlock(&gsk->rd_lock);
		if (found != GSK_NOTHING)
			return ret;
		if (!*timeo)
			return -EAGAIN;
		left = wait_event_interruptible_timeout(
			*sk_sleep(sk),
			gsk_find(gsk, &rec, false) != GSK_NOTHING, *timeo);
		if (left < 0)
			return sock_intr_errno(*timeo);
		if (!left)
			return -EAGAIN;
		if (*timeo != MAX_SCHEDULE_TIMEOUT)
			*timeo = left;
	}
}

/**
 * gsk_recv_next_len() - bytes of the record that is to be read next
 * @gsk: the socket
 *
 * Return: 0 if there is none; -ERESTARTSYS.
 */
int gsk_recv_next_len(struct gsk_sock *gsk)
{
	struct group_event ev = { .len = sizeof(ev) };
	enum gsk_recv_kind found;
	struct gpe_diff diff;
	struct gpe_rec *rec;

	/* Pairs with smp_store_release() in gsk_bind(). */
	if (!smp_load_acquire(&gsk->bound))
		return 0;
	if (mutex_lock_interruptible(&gsk->rd_lock))
		return -ERESTARTSYS;
	found = gsk_find(gsk, &rec, true);
	if (found == GSK_CAPTURE && rec->type == GPE_REC_MSG)
		ev.len = gsk_rec_cb(rec)->cost - GPE_RECORD_COST;
	else if (found == GSK_CAPTURE && rec->type == GPE_REC_VIEW)
		gsk_view_diff(gsk, rec, &diff, &ev);
	else if (found == GSK_CAPTURE && rec->type == GPE_REC_XFER &&
		 gsk_rec_xfer(rec)->kind == GPE_XFER_FROM_DONOR)
		ev.len += sizeof(struct group_member);
	else if (found == GSK_CAPTURE && rec->type == GPE_REC_NODES)
		ev.len = gsk_nodes_len(rec);
	if (found == GSK_CAPTURE || found == GSK_RESUME)
		gsk_recv_done(gsk, found, rec, false);
	mutex_unlock(&gsk->rd_lock);
	return found == GSK_NOTHING || found == GSK_REASON ||
			       found == GSK_XFER_FD ?
		       0 :
		       ev.len;
}

/*
 * The limit has changed, by SO_RCVBUF or for a state transfer. It counts for what
 * senders are granted from now on.
 * If a higher limit cannot be charged, the old one stays.
 */
static void gsk_recv_relimit(struct gsk_sock *gsk)
{
	struct gpe_event ev = { .type = GPE_EV_LIMIT };
	u32 limit;

	lock_sock(&gsk->sk);
	limit = gsk_sock_rcvbuf_limit(gsk);
	if (limit != gsk->rxq.limit && !gsk_memcg_charge_rcvbuf(gsk, limit)) {
		spin_lock_bh(&gsk->gn->lock);
		/* gsk_recvmsg() reads it without the lock. */
		WRITE_ONCE(gsk->rxq.limit, limit);
		gsk->rxq.limit_max = max(gsk->rxq.limit_max, limit);
		spin_unlock_bh(&gsk->gn->lock);
		ev.limit.handle = &gsk->local;
		ev.limit.limit = limit;
		gsk_run_task(gsk->gn, &ev);
	}
	release_sock(&gsk->sk);
}

/**
 * gsk_recvmsg() - recv, recvfrom, recvmsg
 * @sock: the socket
 * @msg: where to
 * @len: bytes of room
 * @flags: MSG_*
 *
 * Return: bytes, or a negative errno as uapi/linux/group.h lists them.
 */
int gsk_recvmsg(struct socket *sock, struct msghdr *msg, size_t len, int flags)
{
	struct sock *sk = sock->sk;
	struct gsk_sock *gsk = gsk_sk(sk);
	long timeo = sock_rcvtimeo(sk, flags & MSG_DONTWAIT);
	int ret;

	if (flags & (MSG_OOB | MSG_ERRQUEUE))
		return -EOPNOTSUPP;
	/* Pairs with smp_store_release() in gsk_bind(). */
	if (!smp_load_acquire(&gsk->bound))
		return -ENOTCONN;
	gsk_task_update(gsk);
	if (gsk_filter_attached(gsk) && !READ_ONCE(gsk->filter.ranges))
		gsk_filter_alloc_ranges(gsk);
	ret = gsk_recv_wait(gsk, msg, len, flags, &timeo);
	if (ret < 0 || (flags & MSG_PEEK))
		return ret;
	if (gsk_sock_rcvbuf_limit(gsk) != READ_ONCE(gsk->rxq.limit))
		gsk_recv_relimit(gsk);
	gsk_consume_after_read(gsk);
	if (unlikely(READ_ONCE(gsk->charge.xfer)) && !READ_ONCE(gsk->rxq.len) &&
	    !READ_ONCE(gsk->grp->xfer_limit))
		gsk_memcg_uncharge_xfer(gsk);
	if (READ_ONCE(gsk->charge.own) && !READ_ONCE(gsk->rxq.n_own))
		gsk_memcg_uncharge_own(gsk);
	return ret;
}
