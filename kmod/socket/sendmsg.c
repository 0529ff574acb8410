// SPDX-License-Identifier: GPL-2.0
/* send, sendto, sendmsg. */
#include <linux/err.h>
#include <linux/sched/signal.h>
#include <linux/slab.h>
#include <linux/uio.h>
#include "member/cred.h"
#include "member/memcg.h"
#include "member/query.h"
#include "member/queue.h"
#include "member/sockaddr.h"
#include "member/task.h"
#include "member/wake.h"
#include "node/run.h"
#include "socket/sendmsg.h"

/**
 * struct gsk_send - a message on its way to the engine
 * @ev: what the engine is asked, and its answer
 * @ask: if it is a question: which one
 * @gen: the socket's wake generation before it was asked
 * @timeo: jiffies left to wait
 * @began: jiffies when it had to wait first
 * @waited: it had to
 * @nonblock: do not wait
 * @own_full: the engine was not asked, since too many of this socket's own
 *	messages are unread
 * @blocked: counted in the group's n_blocked
 */
struct gsk_send {
	struct gpe_ev_submit *ev;
	struct group_query ask;
	u32 gen;
	long timeo;
	unsigned long began;
	bool waited;
	bool nonblock;
	bool own_full;
	bool blocked;
};

static int gsk_cmsg_query(const struct cmsghdr *cmsg, struct gsk_send *send)
{
	struct group_query *ask = &send->ask;

	if (cmsg->cmsg_len != CMSG_LEN(sizeof(*ask)))
		return -EINVAL;
	memcpy(ask, CMSG_DATA(cmsg), sizeof(*ask));
	if (!ask->id || ask->timeout_ms > S32_MAX || ask->pad || send->ev->rpc)
		return -EINVAL;
	send->ev->rpc = GPE_RPC_QUERY;
	return 0;
}

static int gsk_cmsg_reply(const struct cmsghdr *cmsg, struct gpe_ev_submit *ev)
{
	struct group_reply ans;

	if (cmsg->cmsg_len != CMSG_LEN(sizeof(ans)))
		return -EINVAL;
	memcpy(&ans, CMSG_DATA(cmsg), sizeof(ans));
	/* It goes to the one who has asked. */
	if (!ans.id || ans.remaining || ans.pad || ev->rpc || !ev->unicast ||
	    (ans.reason && ans.reason != GROUP_REASON_DECLINED))
		return -EINVAL;
	ev->rpc = ans.reason ? GPE_RPC_DECLINE : GPE_RPC_REPLY;
	ev->query_id = ans.id;
	return 0;
}

static_assert((int)GPE_DSTS_MAX == GROUP_TO_MAX);

/* The receivers of a message to some members, each of them once. */
static int gsk_send_list(const struct cmsghdr *cmsg, struct gpe_ev_submit *ev)
{
	u32 n = (cmsg->cmsg_len - CMSG_LEN(0)) / sizeof(struct group_member);
	struct gpe_addr *some;
	u32 i, k;

	if (!n || n > GROUP_TO_MAX ||
	    cmsg->cmsg_len != CMSG_LEN(n * sizeof(struct group_member)) ||
	    ev->dsts || ev->unicast || ev->anycast)
		return -EINVAL;
	some = kmalloc_array(n, sizeof(*some), GFP_KERNEL_ACCOUNT);
	if (!some)
		return -ENOMEM;
	ev->dsts = some;
	for (i = 0; i < n; i++) {
		struct group_member to;

		memcpy(&to, CMSG_DATA(cmsg) + i * sizeof(to), sizeof(to));
		some[ev->n_dsts] =
			(struct gpe_addr){ to.inc, to.node, to.port };
		for (k = 0; !gpe_addr_equal(&some[k], &some[ev->n_dsts]);)
			k++;
		/* If it is listed before, the next one takes its place. */
		ev->n_dsts += k == ev->n_dsts;
	}
	return 0;
}

static int gsk_send_field(const struct cmsghdr *cmsg, struct gsk_send *send)
{
	struct gpe_ev_submit *ev = send->ev;
	struct group_view_id id;
	int order;

	switch (cmsg->cmsg_type) {
	case GROUP_CMSG_ORDER:
		if (cmsg->cmsg_len != CMSG_LEN(sizeof(order)))
			return -EINVAL;
		memcpy(&order, CMSG_DATA(cmsg), sizeof(order));
		if (order < 0 || order > GROUP_ORDER_LOSSY)
			return -EINVAL;
		ev->level = order;
		return 0;
	case GROUP_CMSG_VIEW:
		if (cmsg->cmsg_len != CMSG_LEN(sizeof(id)))
			return -EINVAL;
		memcpy(&id, CMSG_DATA(cmsg), sizeof(id));
		ev->check_view = true;
		ev->vid.epoch = id.epoch;
		ev->vid.seq = id.seq;
		return 0;
	case GROUP_CMSG_QUERY:
		return gsk_cmsg_query(cmsg, send);
	case GROUP_CMSG_REPLY:
		return gsk_cmsg_reply(cmsg, ev);
	case GROUP_CMSG_TO:
		return gsk_send_list(cmsg, ev);
	}
	return -EINVAL;
}

static int gsk_send_cmsg(struct msghdr *msg, struct gsk_send *send)
{
	struct cmsghdr *cmsg;
	int err;

	for_each_cmsghdr(cmsg, msg) {
		if (!CMSG_OK(msg, cmsg))
			return -EINVAL;
		/* The receivers may be on other machines. */
		if (cmsg->cmsg_level == SOL_SOCKET &&
		    cmsg->cmsg_type == SCM_RIGHTS)
			return -EOPNOTSUPP;
		/* Credentials would not arrive either. */
		if (cmsg->cmsg_level != SOL_GROUP)
			return -EINVAL;
		err = gsk_send_field(cmsg, send);
		if (err)
			return err;
	}
	/* ask.c waits for one member, or for all. */
	return send->ev->dsts && send->ev->rpc ? -EOPNOTSUPP : 0;
}

static int gsk_send_addr(struct gsk_sock *gsk, const struct msghdr *msg,
			 struct gpe_ev_submit *ev)
{
	const struct sockaddr_group *addr = msg->msg_name;
	int err;

	if (!addr || !msg->msg_namelen)
		return 0;
	err = gsk_sockaddr_check(addr, msg->msg_namelen);
	if (err)
		return err;
	if (addr->sgr_name[0] && strcmp(addr->sgr_name, gsk->grp->name))
		return -EISCONN;
	if (addr->sgr_kind == GROUP_ADDR_NAME)
		return 0;
	ev->anycast = addr->sgr_kind == GROUP_ADDR_ANY;
	if (ev->anycast)
		return 0;
	ev->unicast = true;
	ev->dst.node = addr->sgr_node;
	ev->dst.inc = addr->sgr_inc;
	ev->dst.port = addr->sgr_port;
	return 0;
}

/* The errno of all further sends of this socket, since it has left; or 0. */
static int gsk_send_over(struct gsk_sock *gsk)
{
	int err = -EPIPE;

	if (likely(!READ_ONCE(gsk->gone) && !READ_ONCE(gsk->leaving)))
		return 0;
	spin_lock_bh(&gsk->gn->lock);
	if (gsk->gone && gsk->error && gsk->reason != GPE_REASON_OVERRUN)
		err = gsk->error;
	spin_unlock_bh(&gsk->gn->lock);
	return err;
}

/*
 * Is a send waiting for readers while no program reads from this socket? Then
 * it might wait for ever: either this socket's own unread messages are in the
 * way, or the members that it waits for may be waiting for this one to read
 * theirs. The send gets EDEADLK after a while; the next one gets it at once.
 */
static bool gsk_send_deadlocked(struct gsk_sock *gsk, struct gsk_send *send)
{
	/* A client that does not read holds up no sender. */
	bool readers = !gsk->client &&
		       (send->ev->block == GPE_BLOCK_CREDIT ||
			send->ev->block == GPE_BLOCK_SELF);

	lockdep_assert_held(&gsk->gn->lock);
	if (!send->own_full && !(readers && gsk->rxq.n_credited))
		return false;
	if (!gsk->snd.deadlocked &&
	    (time_before64(get_jiffies_64(),
			   gsk->rxq.last_read + GSK_DEADLOCK_TIME) ||
	     time_before(jiffies, send->began + GSK_DEADLOCK_TIME)))
		return false;
	gsk->snd.deadlocked = true;
	return true;
}

/*
 * The engine says that only members of this node are in the way. If the others
 * have room for the message, only this one is full: try again, and tell the
 * engine of that room.
 */
static bool gsk_send_apart(struct gsk_sock *gsk, struct gsk_send *send)
{
	bool looked = send->ev->local_space;

	send->ev->local_space = 0;
	if (send->own_full || send->ev->block != GPE_BLOCK_SELF || looked)
		return false;
	send->ev->local_space = gsk_queue_min_space(gsk);
	return send->ev->local_space > send->ev->len;
}

/*
 * Notes that a send was refused, so that POLLOUT is off until the message may
 * be sent. That may be so by now: then there is nothing to wait for.
 *
 * Return: 0: wait; 1: try again; -EDEADLK.
 */
static int gsk_send_refused(struct gsk_sock *gsk, struct gsk_send *send)
{
	struct gsk_net *gn = gsk->gn;
	int ret = 0;

	if (!send->waited)
		send->began = jiffies;
	send->waited = true;
	spin_lock_bh(&gn->lock);
	if (gsk->wake.gen != send->gen || gsk_send_apart(gsk, send)) {
		ret = 1;
	} else if (!send->nonblock && gsk_send_deadlocked(gsk, send)) {
		ret = -EDEADLK;
	} else {
		gsk->snd.refused = true;
		sk_set_bit(SOCKWQ_ASYNC_NOSPACE, &gsk->sk);
		gsk->snd.own_full |= send->own_full;
		/* Replaces the size of a message that the send buffer had no
		 * room for before.
		 */
		WRITE_ONCE(gsk->snd.needed, send->ev->len);
		/* So that the next local member that has read its queue wakes
		 * this sender.
		 */
		send->blocked = send->ev->block == GPE_BLOCK_SELF;
		gsk->snd.n_blocked += send->blocked;
		gsk->grp->n_blocked += send->blocked;
		/* The credit of messages that were read here lets other members
		 * send meanwhile.
		 */
		if (gn->consumed.n)
			gsk_net_schedule_locked(gn);
	}
	spin_unlock_bh(&gn->lock);
	return ret;
}

static void gsk_send_unblocked(struct gsk_sock *gsk, struct gsk_send *send)
{
	if (!send->blocked)
		return;
	send->blocked = false;
	spin_lock_bh(&gsk->gn->lock);
	gsk->snd.n_blocked--;
	gsk->grp->n_blocked--;
	spin_unlock_bh(&gsk->gn->lock);
}

/* Sleeps until it is woken: 0, or an errno if the send is to end. */
static int gsk_send_sleep(struct gsk_sock *gsk, struct gsk_send *send)
{
	bool vain = false;
	long left;

	do {
		long slice = min_t(long, send->timeo, GSK_DEADLOCK_TIME / 4);

		left = wait_event_interruptible_timeout(
			*sk_sleep(&gsk->sk),
			READ_ONCE(gsk->wake.gen) != send->gen, slice);
		if (left < 0)
			return sock_intr_errno(send->timeo);
		if (send->timeo != MAX_SCHEDULE_TIMEOUT)
			send->timeo -= slice - left;
		if (left)
			return 0;
		spin_lock_bh(&gsk->gn->lock);
		vain = gsk_send_deadlocked(gsk, send);
		spin_unlock_bh(&gsk->gn->lock);
	} while (!vain && send->timeo);
	return vain ? -EDEADLK : -EAGAIN;
}

/*
 * Waits until a refused message may be sent: 0, or an errno if the send is to
 * end.
 */
static int gsk_send_wait(struct gsk_sock *gsk, struct gsk_send *send)
{
	int ret = gsk_send_refused(gsk, send);

	if (ret)
		return ret < 0 ? ret : 0;
	ret = send->nonblock || !send->timeo ? -EAGAIN :
					       gsk_send_sleep(gsk, send);
	gsk_send_unblocked(gsk, send);
	return ret;
}

static int gsk_send_submit(struct gsk_sock *gsk, struct gpe_event *ev,
			   struct gsk_send *send)
{
	int err;

	for (;;) {
		send->gen = READ_ONCE(gsk->wake.gen);
		/* Pairs with the lock under which @own_bytes falls. */
		smp_rmb();
		err = gsk_send_over(gsk);
		if (err)
			return err;
		send->own_full = READ_ONCE(gsk->rxq.own_bytes) >= GROUP_OWN_MAX;
		ev->submit.ret = send->own_full ? -EAGAIN : -EPIPE;
		if (!send->own_full)
			gsk_run_task(gsk->gn, ev);
		if (ev->submit.ret != -EAGAIN)
			return ev->submit.ret;
		err = gsk_send_wait(gsk, send);
		if (err)
			return err;
	}
}

static int gsk_send_query(struct gsk_sock *gsk, struct gpe_event *ev,
			  struct gsk_send *send)
{
	int err = gsk_query_new(gsk, &send->ask, &ev->submit);

	if (err)
		return err;
	err = gsk_send_submit(gsk, ev, send);
	if (err)
		gsk_query_cancel(gsk, ev->submit.query_id);
	return err;
}

/* ---- the send buffer ---- */

static bool gsk_send_ended(const struct gsk_sock *gsk)
{
	return READ_ONCE(gsk->gone) || READ_ONCE(gsk->leaving);
}

/*
 * Takes room for @len bytes, which may be 0, in the send buffer, if there is
 * any.
 */
static bool gsk_send_charge(struct gsk_sock *gsk, u32 len)
{
	return !len || gsk_acct_charge(gsk->acct, len,
				       READ_ONCE(gsk->sk.sk_sndbuf));
}

/* The same. If there is none, the socket is woken when some is given back. */
static bool gsk_send_charge_or_await(struct gsk_sock *gsk, u32 len)
{
	if (gsk_send_charge(gsk, len))
		return true;
	gsk_wake_request_space(gsk);
	return gsk_send_charge(gsk, len);
}

/*
 * Takes room in the send buffer, or waits for it. A message needs room there
 * until it is stable.
 */
static int gsk_send_memory(struct gsk_sock *gsk, size_t len,
			   struct gsk_send *send)
{
	bool charged = gsk_send_charge(gsk, len);
	long left;
	int err;

	if (charged)
		return 0;
	/* POLLOUT is off until so much fits in. */
	WRITE_ONCE(gsk->snd.needed, len);
	if (send->nonblock || !send->timeo)
		return gsk_send_charge_or_await(gsk, len) ? 0 : -EAGAIN;
	left = wait_event_interruptible_timeout(
		*sk_sleep(&gsk->sk),
		(charged = gsk_send_charge_or_await(gsk, len)) ||
			gsk_send_ended(gsk),
		send->timeo);
	if (charged)
		return 0;
	err = gsk_send_over(gsk);
	if (err)
		return err;
	return left < 0 ? sock_intr_errno(send->timeo) : -EAGAIN;
}

/* All is known but the payload: takes that, and sends the message. */
static int gsk_send_data(struct gsk_sock *gsk, struct msghdr *msg,
			 struct gpe_event *ev, struct gsk_send *send)
{
	u32 len = ev->submit.len;
	struct gsk_buf *buf = NULL;
	int err = gsk_send_memory(gsk, len, send);

	if (err)
		return err;
	/* Only now: other threads may have sent while this one waited. */
	err = gsk_memcg_charge_own(gsk);
	if (err) {
		gsk_acct_uncharge(gsk->acct, len);
		return err;
	}
	if (len) {
		buf = gsk_buf_from_user(&msg->msg_iter, len, gsk->acct);
		if (IS_ERR(buf))
			return PTR_ERR(buf);
		if (ev->submit.dsts)
			gsk_buf_set_copies(buf, ev->submit.n_dsts);
	}
	ev->submit.buf = buf;
	if (ev->submit.rpc == GPE_RPC_QUERY)
		err = gsk_send_query(gsk, ev, send);
	else
		err = gsk_send_submit(gsk, ev, send);
	if (buf)
		gpe_buf_put(buf);
	if (!err) {
		WRITE_ONCE(gsk->snd.needed, 0);
		atomic64_inc(&gsk->snd.sent);
		/* It may be stable by now. */
		if (unlikely(READ_ONCE(gsk->opt.events) & BIT(GROUP_EV_STABLE)))
			gsk->sk.sk_write_space(&gsk->sk);
	} else {
		/* io_uring tries again with the same iterator. */
		iov_iter_revert(&msg->msg_iter, len);
	}
	return err;
}

static int gsk_send_msg(struct gsk_sock *gsk, struct msghdr *msg, size_t len)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT };
	struct gsk_send send = { .ev = &ev.submit };
	int err;

	ev.submit.handle = &gsk->local;
	/* A client does not read what it sends. */
	ev.submit.own_copy = !gsk->client;
	ev.submit.other_user = gsk_cred_changed(gsk);
	ev.submit.len = len;
	/* The option may be changed at the same time. */
	ev.submit.level = READ_ONCE(gsk->opt.order);
	send.nonblock = msg->msg_flags & MSG_DONTWAIT;
	send.timeo = sock_sndtimeo(&gsk->sk, send.nonblock);
	err = gsk_send_addr(gsk, msg, &ev.submit);
	if (!err && msg->msg_controllen)
		err = gsk_send_cmsg(msg, &send);
	if (!err)
		err = gsk_send_data(gsk, msg, &ev, &send);
	kfree(ev.submit.dsts);
	return err;
}

/**
 * gsk_sendmsg() - send, sendto, sendmsg
 * @sock: the socket
 * @msg: the message, and its address
 * @len: bytes
 *
 * Return: @len, or a negative errno as uapi/linux/group.h lists them.
 */
int gsk_sendmsg(struct socket *sock, struct msghdr *msg, size_t len)
{
	struct sock *sk = sock->sk;
	struct gsk_sock *gsk = gsk_sk(sk);
	int err;

	if (msg->msg_flags & MSG_OOB)
		return -EOPNOTSUPP;
	/* Pairs with smp_store_release() in gsk_bind(). */
	if (!smp_load_acquire(&gsk->bound))
		return -ENOTCONN;
	gsk_task_update(gsk);
	if (len > GROUP_MSG_MAX)
		return -EMSGSIZE;
	err = gsk_send_msg(gsk, msg, len);
	if (err == -EPIPE && !(msg->msg_flags & MSG_NOSIGNAL))
		send_sig(SIGPIPE, current, 0);
	return err ? err : len;
}
