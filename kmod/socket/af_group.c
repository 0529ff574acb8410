// SPDX-License-Identifier: GPL-2.0
/*
 * The AF_GROUP socket family: socket(), bind(), connect(), poll(), shutdown()
 * and close(). See struct gsk_sock for the references that keep a socket alive.
 *
 * bind() makes a socket a member of a group, and connect() makes it a client. A
 * SOCK_RAW socket is a tap, which only observes (node/tap.c).
 */
#include <linux/module.h>
#include <linux/poll.h>
#include <linux/slab.h>
#include <linux/termios.h>
#include "core/sysctl.h"
#include "member/dgram.h"
#include "member/memcg.h"
#include "member/query.h"
#include "member/queue.h"
#include "member/slow_consumer.h"
#include "member/sockaddr.h"
#include "member/wake.h"
#include "node/tap.h"
#include "socket/af_group.h"
#include "socket/chown.h"
#include "socket/consume.h"
#include "socket/hold.h"
#include "socket/join.h"
#include "socket/recvmsg.h"
#include "socket/sendmsg.h"
#include "socket/sockopt.h"
#include "xfer/accept.h"

/* The line of /proc/net/protocols. */
static struct proto gsk_proto = {
	.name = "GROUP",
	.owner = THIS_MODULE,
	.obj_size = sizeof(struct gsk_sock),
};

/*
 * What sockets are allocated from. It has no .owner: a closed socket must not pin the
 * module, because the protocol engine keeps it until the cluster agrees on its leave,
 * which never happens without a quorum. An open socket pins the module through gsk_ops.
 * Nor does it account memory, which member/memcg.c does.
 */
static struct proto gsk_sock_proto = {
	.name = "GROUP",
	.obj_size = sizeof(struct gsk_sock),
};

/* ---- bind and connect ---- */

static int gsk_bind(struct socket *sock, struct sockaddr_unsized *uaddr,
		    int len)
{
	struct sockaddr_group *addr = (struct sockaddr_group *)uaddr;
	struct gsk_sock *gsk = gsk_sk(sock->sk);
	int err = gsk_sockaddr_check_kind(addr, len, GROUP_ADDR_NAME);

	if (err)
		return err;

	lock_sock(sock->sk);
	if (gsk->bound)
		err = -EINVAL;
	else
		err = gsk_member_join(gsk, addr->sgr_name);
	release_sock(sock->sk);
	return err;
}

/*
 * Return the error with which the socket was refused or has ended, or 0. The caller
 * reports that error, so SO_ERROR does not repeat it.
 */
static int gsk_connect_error(struct gsk_sock *gsk)
{
	int err;

	spin_lock_bh(&gsk->gn->lock);
	err = gsk->gone ? gsk->error : 0;
	spin_unlock_bh(&gsk->gn->lock);

	if (err)
		sock_error(&gsk->sk);
	return err;
}

static int gsk_connect_wait(struct gsk_sock *gsk, int flags)
{
	struct sock *sk = &gsk->sk;
	long timeo = sock_sndtimeo(sk, flags & O_NONBLOCK);
	long left;

	left = wait_event_interruptible_timeout(
		*sk_sleep(sk), READ_ONCE(gsk->joined) || READ_ONCE(gsk->gone),
		timeo);
	if (left < 0)
		return sock_intr_errno(timeo);
	if (!left)
		return -EINPROGRESS;

	return gsk_connect_error(gsk);
}

/* Begin to connect. Return 0 if the caller is to wait for the result. */
static int gsk_connect_locked(struct gsk_sock *gsk, const char *name, int flags)
{
	int err;

	/* A repeated call, as after a signal, waits for the first attempt. */
	if (gsk->bound) {
		bool connecting = gsk->client && !gsk->joined && !gsk->gone;

		/* A loop that retries would take EISCONN for success. */
		err = gsk_connect_error(gsk);
		if (err)
			return err;
		if (!connecting || strcmp(name, gsk->grp->name))
			return -EISCONN;
		return flags & O_NONBLOCK ? -EALREADY : 0;
	}

	/* A client cannot take part in state transfer. */
	if (gsk->opt.xfer_flags)
		return -EINVAL;

	gsk->client = true;
	err = gsk_member_join(gsk, name);
	if (err)
		gsk->client = false;
	return err;
}

static int gsk_connect(struct socket *sock, struct sockaddr_unsized *uaddr,
		       int len, int flags)
{
	struct sockaddr_group *addr = (struct sockaddr_group *)uaddr;
	struct gsk_sock *gsk = gsk_sk(sock->sk);
	int err = gsk_sockaddr_check_kind(addr, len, GROUP_ADDR_NAME);

	if (err)
		return err;

	lock_sock(sock->sk);
	err = gsk_connect_locked(gsk, addr->sgr_name, flags);
	release_sock(sock->sk);
	if (err)
		return err;

	return gsk_connect_wait(gsk, flags);
}

static int gsk_getname(struct socket *sock, struct sockaddr *uaddr, int peer)
{
	struct sockaddr_group *addr = (struct sockaddr_group *)uaddr;
	struct gsk_sock *gsk = gsk_sk(sock->sk);
	struct gpe_addr self;

	/*
	 * Some kernels call the listening socket's getname() for the accepted
	 * socket, which has other operations.
	 */
	if (sock->ops->getname != gsk_getname)
		return sock->ops->getname(sock, uaddr, peer);

	/* Only a client has a peer, which is its group. */
	if (peer) {
		if (!gsk_is_bound(gsk) || !gsk->client)
			return -ENOTCONN;
		return gsk_sockaddr_fill(addr, gsk->grp->name, NULL);
	}

	if (!gsk_is_bound(gsk))
		return gsk_sockaddr_fill(addr, NULL, NULL);

	spin_lock_bh(&gsk->gn->lock);
	self = gsk->self;
	/* Until a view lists the socket, use the node's current address. */
	if (!self.node)
		gpe_self(gsk->gn->node, &self);
	self.port = gsk->port;
	spin_unlock_bh(&gsk->gn->lock);

	return gsk_sockaddr_fill(addr, gsk->grp->name, &self);
}

/* ---- poll ---- */

/*
 * Wake senders that wait for flow control or for send buffer space, and readers
 * that wait for GROUP_EV_STABLE. All use the socket's own wait queue, because
 * AIO can only poll files that have a single queue.
 */
static void gsk_write_space(struct sock *sk)
{
	__poll_t events = EPOLLOUT | EPOLLWRNORM | EPOLLMSG;
	struct socket_wq *wq;

	if (gsk_wants(gsk_sk(sk), GROUP_EV_STABLE))
		events |= EPOLLIN | EPOLLRDNORM;

	rcu_read_lock();
	wq = rcu_dereference(sk->sk_wq);
	if (skwq_has_sleeper(wq))
		wake_up_interruptible_poll(&wq->wait, events);
	sk_wake_async(sk, SOCK_WAKE_SPACE, POLL_OUT);
	rcu_read_unlock();
}

static void gsk_write_space_deferred(struct sock *sk)
{
	gsk_wake_sock(gsk_sk(sk), GSK_WAKE_WRITE);
}

/* Return true for POLLOUT: the last send that blocked is worth retrying. */
static bool gsk_writable(const struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk->joined || gsk->suspended || gsk->snd.shut_down ||
	    gsk->snd.refused)
		return false;

	return gsk_acct_has_space(gsk->acct, READ_ONCE(gsk->snd.needed_node),
				  READ_ONCE(gsk->snd.needed),
				  READ_ONCE(gsk->sk.sk_sndbuf));
}

/* Return the output events of a socket that is bound and not gone. */
static __poll_t gsk_poll_out(struct gsk_sock *gsk)
{
	bool writable = gsk_writable(gsk);
	__poll_t mask = 0;

	/* Test again, since space may have been freed just before the request. */
	if (!writable) {
		gsk_wake_request_space(gsk);
		writable = gsk_writable(gsk);
	}
	if (writable)
		mask |= EPOLLOUT | EPOLLWRNORM;

	/*
	 * No GROUP_OWNER or GROUP_EVICT is in progress. This is not EPOLLWRBAND,
	 * which select() would take for room to send.
	 */
	if (gsk->joined && gsk_request_result(gsk) != -EINPROGRESS)
		mask |= EPOLLMSG;
	return mask;
}

static __poll_t gsk_poll(struct file *file, struct socket *sock,
			 poll_table *wait)
{
	struct gsk_sock *gsk = gsk_sk(sock->sk);
	__poll_t mask = 0;

	sock_poll_wait(file, sock, wait);
	if (!gsk_is_bound(gsk))
		return EPOLLOUT | EPOLLHUP;

	spin_lock_bh(&gsk->gn->lock);
	if (gsk_recv_ready(gsk))
		mask |= EPOLLIN | EPOLLRDNORM;
	else if (poll_requested_events(wait) & EPOLLIN)
		gsk_slow_wait_begin(gsk);

	/* A state transfer can be accepted. */
	if (gsk->xfer.pending)
		mask |= EPOLLPRI;
	if (gsk->evicting)
		mask |= EPOLLRDHUP;

	if (gsk->gone) {
		mask |= EPOLLIN | EPOLLRDNORM | EPOLLHUP | EPOLLRDHUP;
		if (gsk->error)
			mask |= EPOLLERR;
	} else {
		mask |= gsk_poll_out(gsk);
	}
	spin_unlock_bh(&gsk->gn->lock);
	return mask;
}

/* The core passes both commands on from 32-bit programs, too. */
static int gsk_ioctl(struct socket *sock, unsigned int cmd, unsigned long arg)
{
	struct gsk_sock *gsk = gsk_sk(sock->sk);
	int val;

	switch (cmd) {
	case TIOCOUTQ:
		val = gsk_acct_bytes(gsk->acct);
		break;
	case FIONREAD:
		val = gsk_recv_next_len(gsk);
		if (val < 0)
			return val;
		break;
	default:
		return -ENOIOCTLCMD;
	}
	return put_user(val, (int __user *)arg);
}

/* ---- shutdown, close and creation ---- */

/* End the sending of a client, which stays connected to receive its replies. */
static void gsk_half_close(struct gsk_sock *gsk)
{
	spin_lock_bh(&gsk->gn->lock);
	WRITE_ONCE(gsk->snd.shut_down, true);
	gsk_wake_senders(gsk);
	spin_unlock_bh(&gsk->gn->lock);
	gsk_wake_flush(gsk->gn);
}

static int gsk_shutdown(struct socket *sock, int how)
{
	struct gsk_sock *gsk = gsk_sk(sock->sk);

	if (how == SHUT_RD)
		return -EOPNOTSUPP;
	if (how != SHUT_WR && how != SHUT_RDWR)
		return -EINVAL;
	if (!gsk_is_bound(gsk))
		return -ENOTCONN;

	if (gsk->client && how == SHUT_WR)
		gsk_half_close(gsk);
	else
		gsk_member_leave(gsk, false);
	return 0;
}

static void gsk_destruct(struct sock *sk)
{
	struct gsk_sock *gsk = gsk_sk(sk);

	gsk_memcg_destruct(gsk);
	gsk_acct_put(gsk->acct);
	put_cred(gsk->who.cred);
	gsk_container_put(gsk->who.container);
	put_pid(gsk->task);
	gsk_obj_destroyed(GSK_OBJ_SOCK);
}

static int gsk_release(struct socket *sock)
{
	struct sock *sk = sock->sk;
	struct gsk_sock *gsk = gsk_sk(sk);
	struct net *net;

	if (!sk)
		return 0;
	net = gsk->gn->net;

	/* If gsk_create() has failed, the index may belong to another socket. */
	xa_cmpxchg_bh(&gsk->gn->open, gsk->index, sk, NULL, 0);
	sock_prot_inuse_add(sock_net(sk), &gsk_proto, -1);

	/* Nobody is to be woken or signalled any more. */
	gsk_acct_set_sock(gsk->acct, NULL);
	sock_orphan(sk);
	sock->sk = NULL;
	gsk_signal_close(gsk);

	gsk_query_purge(gsk);
	if (gsk->bound) {
		gsk_member_leave(gsk, true);
		/* The socket is closed, so these timers are not restarted. */
		sk_stop_timer_sync(sk, &gsk->slow.timer);
		sk_stop_timer_sync(sk, &sk->sk_timer);
		sk_stop_timer_sync(sk, &gsk->xfer.accept_timer);
	}

	gsk_departure_free(gsk);
	gsk_memcg_uncharge(gsk);

	/* The engine may hold the socket until the cluster agrees on its leave. */
	sock_put(sk);
	put_net(net);
	return 0;
}

static struct proto_ops gsk_ops __ro_after_init = {
	.family = PF_GROUP,
	.owner = THIS_MODULE,
	.release = gsk_release,
	.bind = gsk_bind,
	.connect = gsk_connect,
	.socketpair = sock_no_socketpair,
	.accept = gsk_xfer_accept,
	.getname = gsk_getname,
	.poll = gsk_poll,
	.ioctl = gsk_ioctl,
	.listen = sock_no_listen,
	.shutdown = gsk_shutdown,
	.setsockopt = gsk_setsockopt,
	.getsockopt = gsk_getsockopt,
	.sendmsg = gsk_sendmsg,
	.recvmsg = gsk_recvmsg,
	.mmap = sock_no_mmap,
};

/* Initialise the fields of a new, zeroed socket that need no allocation. */
static void gsk_init_fields(struct gsk_sock *gsk)
{
	mutex_init(&gsk->rd_lock);
	if (gsk_is_dgram(gsk))
		gsk->opt.props = gsk_dgram_props;
	gsk->opt.loopback = true;
	gsk->wake.sk = &gsk->sk;
	gsk->wake.gen = GSK_GEN_INITIAL;

	INIT_LIST_HEAD(&gsk->group_node);
	INIT_LIST_HEAD(&gsk->live_node);
	INIT_LIST_HEAD(&gsk->evict_node);
	spin_lock_init(&gsk->signal.lock);
	INIT_LIST_HEAD(&gsk->signal.pending_node);
	gsk_queue_init(gsk);
	gsk_hold_init(gsk);
	INIT_LIST_HEAD(&gsk->query.list);
	INIT_LIST_HEAD(&gsk->query.declines);
	INIT_LIST_HEAD(&gsk->query.declines_node);

	timer_setup(&gsk->query.timer, gsk_query_timeout, 0);
	timer_setup(&gsk->slow.timer, gsk_consume_timer, 0);
	timer_setup(&gsk->xfer.accept_timer, gsk_xfer_accept_timer, 0);
}

/* Make @sock, which is in @net, an unbound socket of the node @ref. */
static int gsk_sock_create(struct net *net, struct socket *sock,
			   const struct gsk_node_ref *ref)
{
	struct sock *sk, *tasks_sk, *worker_sk;
	struct gsk_acct *acct;
	struct gsk_sock *gsk;

	acct = gsk_acct_new();
	if (!acct)
		return -ENOMEM;
	tasks_sk = gsk_memcg_sock_alloc(ref->gn->net, gsk_family);
	if (!tasks_sk)
		goto err_acct;
	worker_sk = gsk_memcg_sock_alloc(ref->gn->net, gsk_family);
	if (!worker_sk)
		goto err_tasks_sk;

	/*
	 * Allocate a kernel socket, since a user socket would pin the namespace
	 * until it is freed, which without a quorum may never happen. Instead,
	 * the namespace is held until close, and briefly after (join.c).
	 * The socket of a container must pin its own, since only the exit of the
	 * node's namespace frees the closed sockets.
	 */
	sk = sk_alloc(net, gsk_family, GFP_KERNEL_ACCOUNT, &gsk_sock_proto,
		      !ref->container);
	if (!sk)
		goto err_worker_sk;

	gsk_sock_init_data(sock, sk);
	sock->ops = &gsk_ops;
	gsk_set_custom_sockopt(sock);
	sk->sk_destruct = gsk_destruct;
	sk->sk_write_space = gsk_write_space;

	/* From here on, gsk_release() undoes everything. */
	gsk = gsk_sk(sk);
	gsk->gn = ref->gn;
	gsk->who.container = ref->container;
	gsk_node_hold(ref);
	gsk->acct = acct;
	gsk->charge.tasks.sk = tasks_sk;
	mutex_init(&gsk->charge.tasks.lock);
	gsk->charge.worker.sk = worker_sk;
	mutex_init(&gsk->charge.worker.lock);
	acct->gfp = mem_cgroup_sk_enabled(sk) ? 0 : __GFP_ACCOUNT;
	acct->write_space_deferred = gsk_write_space_deferred;
	gsk_acct_set_sock(acct, sk);
	gsk_init_fields(gsk);
	gsk_obj_created(GSK_OBJ_SOCK);
	sock_prot_inuse_add(net, &gsk_proto, 1);

	/* Make the socket visible to sock_diag. */
	if (xa_alloc_bh(&gsk->gn->open, &gsk->index, gsk, xa_limit_31b,
			GFP_KERNEL)) {
		gsk_release(sock);
		return -ENOMEM;
	}
	return 0;

err_worker_sk:
	sk_free(worker_sk);
err_tasks_sk:
	sk_free(tasks_sk);
err_acct:
	gsk_acct_put(acct);
	return -ENOMEM;
}

static int gsk_create(struct net *net, struct socket *sock, int protocol,
		      int kern)
{
	struct gsk_node_ref ref;
	int err;

	if (sock->type != SOCK_SEQPACKET && sock->type != SOCK_DGRAM &&
	    sock->type != SOCK_RAW)
		return -ESOCKTNOSUPPORT;
	if (protocol)
		return -EPROTONOSUPPORT;

	ref = gsk_node_get(net);
	if (!ref.container && gsk_userns_barred(net->user_ns))
		err = -EPERM;
	else if (sock->type == SOCK_RAW)
		err = gsk_tap_create(net, sock, &ref, kern);
	else
		err = gsk_sock_create(net, sock, &ref);
	gsk_node_put(&ref);
	return err;
}

static struct net_proto_family gsk_family_ops = {
	.create = gsk_create,
	.owner = THIS_MODULE,
};

int gsk_proto_init(void)
{
	/* sock_register() would use even a negative family as an array index. */
	if (gsk_family <= AF_UNSPEC || gsk_family >= AF_MAX) {
		pr_err("gsock: address family %d is out of range; load with "
		       "family=1..%d\n",
		       gsk_family, AF_MAX - 1);
		return -EINVAL;
	}
	if (gsk_sol_group <= 0 || gsk_sol_group == SOL_SOCKET) {
		pr_err("gsock: level %d is invalid; load with level=%d\n",
		       gsk_sol_group, SOL_GROUP);
		return -EINVAL;
	}

	gsk_memcg_proto_init(&gsk_proto);
	return proto_register(&gsk_proto, 0);
}

void gsk_proto_exit(void)
{
	proto_unregister(&gsk_proto);
}

/*
 * Register the family. If its number is in use, return -EBUSY instead of
 * -EEXIST, which modprobe would take for "already loaded" and report as
 * success.
 */
int gsk_sock_init(void)
{
	int err;

	gsk_family_ops.family = gsk_family;
	gsk_ops.family = gsk_family;
	err = sock_register(&gsk_family_ops);
	if (!err)
		return 0;
	pr_err("gsock: address family %d is in use; load with a different "
	       "family=N\n",
	       gsk_family);
	return err == -EEXIST ? -EBUSY : err;
}

void gsk_sock_exit(void)
{
	sock_unregister(gsk_family);
}
