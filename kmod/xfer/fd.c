// SPDX-License-Identifier: GPL-2.0
/*
 * The descriptor of a copy. It is an ordinary stream socket: TCP between nodes,
 * a unix socket within one. Some of its calls are the module's.
 *
 * A program that dies in the middle of its state must not look like one that has
 * written all of it. So both kinds are set up to tell the reader ECONNRESET when
 * the donor's end is closed, and shutdown(SHUT_WR) takes that back: TCP by
 * closing without lingering, a unix socket by a byte that the donor has not read.
 *
 * The taker's end decides how a copy has ended, once: when a read finds no more bytes,
 * when it is closed, or when no byte has come or was read for too long.
 */
#include <linux/net.h>
#include <linux/security.h>
#include <net/af_unix.h>
#include <net/tcp.h>
#include "core/sysctl.h"
#include "member/queue.h"
#include "member/slow_consumer.h"
#include "member/sockaddr.h"
#include "member/wake.h"
#include "node/run.h"
#include "xfer/fd.h"
#include "xfer/xfer.h"

/*
 * An end gives up when the other one confirms nothing for so long; a donor also
 * when the taker reads nothing.
 */
#define GSK_RECIPIENT_MS 10000
#define GSK_DONOR_MS	120000

/**
 * struct gsk_xfer_fd - the module's part of such a socket, in its sk_user_data
 * @gsk: the group's socket that accept() was called on, with a reference
 * @vid: names the copy
 * @other: the member at the other end
 * @name: its group
 * @takes: this end reads
 * @conn: the socket that the connection was made with. It has given away its
 *	struct sock, and holds the module of the protocol
 * @sock: the socket that has got it
 *
 * Only of a taker:
 * @lock: for @over and @got; taken before the lock of @sock
 * @over: the engine was told how the copy has ended
 * @got: the state was whole
 * @moved: jiffies when bytes came or were read last
 * @woken: in the wait queue of @sock, to see bytes come
 * @watch: gives up a copy that does not move
 */
struct gsk_xfer_fd {
	struct gsk_sock *gsk;
	struct gpe_vid vid;
	struct gpe_addr other;
	char name[GROUP_NAME_MAX + 1];
	bool takes;
	struct socket *conn;
	struct socket *sock;
	struct mutex lock;
	bool over;
	bool got;
	unsigned long moved;
	struct wait_queue_entry woken;
	struct delayed_work watch;
};

bool gsk_xfer_finish(struct gsk_sock *gsk, const struct gpe_vid *vid, bool got)
{
	struct gpe_event ev = { .type = GPE_EV_XFER };
	struct gsk_net *gn = gsk->gn;

	spin_lock_bh(&gn->lock);
	got &= gsk_xfer_rx_state_at(gsk, vid) == GSK_XFER_RX_ACTIVE;
	if (gsk_vid_equal(&gsk->xfer.rx_vid, vid))
		gsk->xfer.rx_state = got ? GSK_XFER_RX_DONE : GSK_XFER_RX_NONE;
	/* It reads no messages until it is given another copy, unless that has
	 * happened since.
	 */
	if (!got && gsk_vid_equal(&gsk->xfer.vid, vid))
		gsk->xfer.needs_state = true;
	while (!gsk_queue_apply_options(gsk)) {
		spin_unlock_bh(&gn->lock);
		cond_resched();
		spin_lock_bh(&gn->lock);
	}
	spin_unlock_bh(&gn->lock);
	gsk_wake_flush(gn);
	ev.xfer.handle = &gsk->local;
	ev.xfer.vid = *vid;
	ev.xfer.result = got ? GPE_XFER_COMPLETE : GPE_XFER_RETRY;
	gsk_run_task(gn, &ev);
	/* The engine has cancelled the transfer: fail it here, too. */
	return ev.xfer.ret ? gsk_xfer_finish(gsk, vid, false) : got;
}

/* The calls of each kind of socket, copied from the first one that is made. */
enum { GSK_XFER_FD_V4, GSK_XFER_FD_V6, GSK_XFER_FD_UNIX, GSK_XFER_FD_N };
static struct proto_ops gsk_xfer_fd_ops[GSK_XFER_FD_N];
static DEFINE_MUTEX(gsk_xfer_fd_lock);

static struct gsk_xfer_fd *gsk_xfer_fd(const struct socket *sock)
{
	return sock->sk->sk_user_data;
}

/*
 * Has the taker read all that the donor has written, and had that an end? TCP
 * sets SOCK_DONE when the other side has no more to say, and not when it is gone.
 * In a unix socket gsk_xfer_fd_disarm() does so.
 */
static bool gsk_xfer_fd_whole(struct sock *sk)
{
	bool whole;

	lock_sock(sk);
	whole = sock_flag(sk, SOCK_DONE) &&
		(sk->sk_family == AF_UNIX ?
			 skb_queue_empty_lockless(&sk->sk_receive_queue) :
			 !tcp_inq(sk));
	release_sock(sk);
	return whole;
}

/* The taker reads no more bytes. Returns whether it has the state. */
static bool gsk_xfer_fd_finish(struct gsk_xfer_fd *end)
{
	mutex_lock(&end->lock);
	if (!end->over)
		end->got = gsk_xfer_finish(end->gsk, &end->vid,
					   gsk_xfer_fd_whole(end->sock->sk));
	end->over = true;
	mutex_unlock(&end->lock);
	return end->got;
}

/*
 * Makes the result of a taker's read out of that of its socket. A socket reports an
 * error once, and 0 from then on; here 0 always means that the state is whole.
 */
static ssize_t gsk_xfer_fd_read(struct gsk_xfer_fd *end, ssize_t ret, bool peek)
{
	switch (ret) {
	case 0:
	case -ECONNRESET:
	case -ECONNREFUSED:
	case -ETIMEDOUT:
	case -EHOSTUNREACH:
	case -ENETUNREACH:
	case -ENOTCONN:
	case -EPIPE:
		return gsk_xfer_fd_finish(end) ? 0 : -ECONNRESET;
	}
	if (ret > 0 && !peek)
		WRITE_ONCE(end->moved, jiffies);
	return ret;
}

/* ---- copies that do not move ---- */

static int gsk_xfer_fd_woken(struct wait_queue_entry *entry, unsigned int mode,
			     int flags, void *key)
{
	struct gsk_xfer_fd *end =
		container_of(entry, struct gsk_xfer_fd, woken);

	if (key_to_poll(key) & EPOLLIN)
		WRITE_ONCE(end->moved, jiffies);
	return 0;
}

/* Either program may be the one that stands still. The other one gets an error. */
static void gsk_xfer_fd_stalled(struct gsk_xfer_fd *end)
{
	struct gsk_sock *gsk = end->gsk;
	struct sock *sk = end->sock->sk;

	spin_lock_bh(&gsk->gn->lock);
	if (gsk_xfer_rx_state_at(gsk, &end->vid) == GSK_XFER_RX_ACTIVE)
		gsk_slow_abort_xfer(gsk);
	spin_unlock_bh(&gsk->gn->lock);
	if (sk->sk_family == AF_UNIX)
		end->conn->ops->shutdown(end->sock, SHUT_RDWR);
	else
		tcp_abort(sk, ECONNRESET);
}

static void gsk_xfer_fd_look(struct work_struct *work)
{
	struct gsk_xfer_fd *end =
		container_of(work, struct gsk_xfer_fd, watch.work);
	u32 ms = gsk_limit(end->gsk->gn, GSK_MAX_STATE_IDLE_MS);
	long left = READ_ONCE(end->moved) + msecs_to_jiffies(ms) - jiffies;

	if (left > 0)
		queue_delayed_work(gsk_wq, &end->watch, left);
	else if (gsk_xfer_fd_whole(end->sock->sk))
		gsk_xfer_fd_finish(end);
	else
		gsk_xfer_fd_stalled(end);
}

static void gsk_xfer_fd_watch(struct gsk_xfer_fd *end)
{
	mutex_init(&end->lock);
	end->moved = jiffies;
	init_waitqueue_func_entry(&end->woken, gsk_xfer_fd_woken);
	add_wait_queue(&end->sock->wq.wait, &end->woken);
	INIT_DELAYED_WORK(&end->watch, gsk_xfer_fd_look);
	queue_delayed_work(gsk_wq, &end->watch, 1);
}

/* ---- calls of the descriptor ---- */

static int gsk_xfer_fd_release(struct socket *sock)
{
	struct sock *sk = sock->sk;
	struct gsk_xfer_fd *end;

	/* accept() on the descriptor fails, and releases a socket with these calls. */
	if (!sk)
		return 0;
	end = gsk_xfer_fd(sock);
	/* Before the socket gives back the namespace, and with it the node. */
	if (end->takes) {
		cancel_delayed_work_sync(&end->watch);
		remove_wait_queue(&sock->wq.wait, &end->woken);
		gsk_xfer_fd_finish(end);
	} else {
		atomic_dec(&end->gsk->xfer.n_donor_fds);
	}
	lock_sock(sk);
	sk->sk_user_data = NULL;
	release_sock(sk);
	end->conn->ops->release(sock);
	sock->sk = NULL;
	sock_release(end->conn);
	sock_put(&end->gsk->sk);
	kfree(end);
	return 0;
}

/* The state is complete: from now on the end of the donor's bytes is an end. */
static void gsk_xfer_fd_disarm(struct socket *sock)
{
	struct msghdr msg = { .msg_flags = MSG_DONTWAIT };
	struct sock *peer;
	struct kvec vec;
	u8 byte;

	if (sock->sk->sk_family != AF_UNIX) {
		lock_sock(sock->sk);
		sock_reset_flag(sock->sk, SOCK_LINGER);
		release_sock(sock->sk);
		return;
	}
	vec.iov_base = &byte;
	vec.iov_len = 1;
	iov_iter_kvec(&msg.msg_iter, ITER_DEST, &vec, 1, 1);
	gsk_xfer_fd(sock)->conn->ops->recvmsg(sock, &msg, 1, MSG_DONTWAIT);
	unix_state_lock(sock->sk);
	peer = unix_sk(sock->sk)->peer;
	if (peer)
		sock_hold(peer);
	unix_state_unlock(sock->sk);
	if (!peer)
		return;
	unix_state_lock(peer);
	sock_set_flag(peer, SOCK_DONE);
	unix_state_unlock(peer);
	sock_put(peer);
}

static int gsk_xfer_fd_shutdown(struct socket *sock, int how)
{
	struct gsk_xfer_fd *end = gsk_xfer_fd(sock);

	if (!end->takes && (how == SHUT_WR || how == SHUT_RDWR))
		gsk_xfer_fd_disarm(sock);
	return end->conn->ops->shutdown(sock, how);
}

static int gsk_xfer_fd_getname(struct socket *sock, struct sockaddr *uaddr,
			       int peer)
{
	struct gsk_xfer_fd *end = gsk_xfer_fd(sock);

	if (!peer)
		return end->conn->ops->getname(sock, uaddr, peer);
	gsk_sockaddr_fill((struct sockaddr_group *)uaddr, end->name,
			  &end->other);
	return sizeof(struct sockaddr_group);
}

/* A donor has nothing to read: the byte in a unix socket is not for it. */
static int gsk_xfer_fd_recvmsg(struct socket *sock, struct msghdr *msg,
			       size_t len, int flags)
{
	struct gsk_xfer_fd *end = gsk_xfer_fd(sock);

	if (!end->takes || flags & (MSG_OOB | MSG_ERRQUEUE))
		return -EOPNOTSUPP;
	if (!len)
		return 0;
	return gsk_xfer_fd_read(end,
				end->conn->ops->recvmsg(sock, msg, len, flags),
				flags & MSG_PEEK);
}

static ssize_t gsk_xfer_fd_splice_read(struct socket *sock, loff_t *pos,
				       struct pipe_inode_info *pipe, size_t len,
				       unsigned int flags)
{
	struct gsk_xfer_fd *end = gsk_xfer_fd(sock);

	if (!end->takes)
		return -EOPNOTSUPP;
	if (!len)
		return 0;
	return gsk_xfer_fd_read(
		end, end->conn->ops->splice_read(sock, pos, pipe, len, flags),
		false);
}

/* No SIGPIPE: any member could kill a donor by closing its end. */
static int gsk_xfer_fd_sendmsg(struct socket *sock, struct msghdr *msg,
			       size_t len)
{
	struct gsk_xfer_fd *end = gsk_xfer_fd(sock);

	if (end->takes)
		return -EOPNOTSUPP;
	msg->msg_flags |= MSG_NOSIGNAL;
	return end->conn->ops->sendmsg(sock, msg, len);
}

#ifdef GSK_HAVE_SENDPAGE
static ssize_t gsk_xfer_fd_sendpage(struct socket *sock, struct page *page,
				    int off, size_t len, int flags)
{
	struct gsk_xfer_fd *end = gsk_xfer_fd(sock);

	if (end->takes)
		return -EOPNOTSUPP;
	return end->conn->ops->sendpage(sock, page, off, len,
					flags | MSG_NOSIGNAL);
}
#endif

/*
 * Two options would give the socket other calls than these: it would not be
 * released as it has to be.
 */
static int gsk_xfer_fd_setsockopt(struct socket *sock, int level, int opt,
				  sockptr_t val, unsigned int len)
{
	struct gsk_xfer_fd *end = gsk_xfer_fd(sock);

	if (!end->conn->ops->setsockopt || (level == SOL_TCP && opt == TCP_ULP) ||
	    (level == SOL_IPV6 && opt == IPV6_ADDRFORM))
		return -EOPNOTSUPP;
	return end->conn->ops->setsockopt(sock, level, opt, val, len);
}

static const struct proto_ops *gsk_xfer_fd_get_ops(const struct socket *conn)
{
	int kind = conn->sk->sk_family == AF_INET  ? GSK_XFER_FD_V4 :
		   conn->sk->sk_family == AF_INET6 ? GSK_XFER_FD_V6 :
						     GSK_XFER_FD_UNIX;
	struct proto_ops *ops = &gsk_xfer_fd_ops[kind];

	mutex_lock(&gsk_xfer_fd_lock);
	if (!ops->owner) {
		*ops = *conn->ops;
		ops->release = gsk_xfer_fd_release;
		ops->shutdown = gsk_xfer_fd_shutdown;
		ops->getname = gsk_xfer_fd_getname;
		ops->recvmsg = gsk_xfer_fd_recvmsg;
		ops->sendmsg = gsk_xfer_fd_sendmsg;
#ifdef GSK_HAVE_SENDPAGE
		ops->sendpage = gsk_xfer_fd_sendpage;
#endif
		ops->splice_read = gsk_xfer_fd_splice_read;
		ops->setsockopt = gsk_xfer_fd_setsockopt;
		/* It is connected once and for all. */
		ops->bind = sock_no_bind;
		ops->connect = sock_no_connect;
		ops->listen = sock_no_listen;
		ops->accept = sock_no_accept;
		/* accept() has taken a reference for the group's socket, which
		 * has the same owner.
		 */
		ops->owner = THIS_MODULE;
	}
	mutex_unlock(&gsk_xfer_fd_lock);
	return ops;
}

/*
 * The taker's end notices within seconds that the donor's node is gone, though it
 * has nothing to send. A donor waits for longer: the taker may be busy with what
 * it has read.
 */
static void gsk_xfer_fd_keepalive(struct sock *sk, bool takes)
{
	sock_set_keepalive(sk);
	tcp_sock_set_keepidle(sk, 2);
	tcp_sock_set_keepintvl(sk, 1);
	tcp_sock_set_keepcnt(sk, 5);
	tcp_sock_set_user_timeout(sk, takes ? GSK_RECIPIENT_MS : GSK_DONOR_MS);
}

/* The taker has its connection. False: too late, the copy was given up. */
static bool gsk_xfer_fd_accepted(struct gsk_sock *gsk,
				 const struct gpe_vid *vid)
{
	bool offered;

	spin_lock_bh(&gsk->gn->lock);
	offered = gsk_xfer_rx_state_at(gsk, vid) == GSK_XFER_RX_OFFERED;
	if (offered)
		gsk->xfer.rx_state = GSK_XFER_RX_ACTIVE;
	spin_unlock_bh(&gsk->gn->lock);
	return offered;
}

int gsk_xfer_fd_graft(struct gsk_sock *gsk, const struct gsk_xfer *copy,
		      struct socket *newsock, struct socket *conn)
{
	struct gsk_xfer_fd *end = kzalloc(sizeof(*end), GFP_KERNEL_ACCOUNT);
	struct sock *sk = conn->sk;

	if (!end)
		return -ENOMEM;
	if (copy->is_recipient && !gsk_xfer_fd_accepted(gsk, &copy->id.vid)) {
		kfree(end);
		return -ECONNABORTED;
	}
	sock_hold(&gsk->sk);
	end->gsk = gsk;
	end->vid = copy->id.vid;
	end->other = copy->is_recipient ? copy->id.donor : copy->id.recipient;
	end->takes = copy->is_recipient;
	strscpy_pad(end->name, gsk->grp->name, sizeof(end->name));
	end->conn = conn;
	end->sock = newsock;
	if (sk->sk_family != AF_UNIX) {
		gsk_xfer_fd_keepalive(sk, end->takes);
		gsk_net_hold(sk);
	}
	newsock->type = SOCK_STREAM;
	newsock->state = SS_CONNECTED;
	newsock->ops = gsk_xfer_fd_get_ops(conn);
	lock_sock(sk);
	sk->sk_user_data = end;
	conn->sk = NULL;
	sock_graft(sk, newsock);
	release_sock(sk);
	if (end->takes)
		gsk_xfer_fd_watch(end);
	else
		atomic_inc(&gsk->xfer.n_donor_fds);
	return 0;
}

int gsk_xfer_fd_pair(struct net *net, struct socket **taker,
		     struct socket **donor)
{
	struct msghdr msg = { .msg_flags = MSG_DONTWAIT };
	struct kvec vec = { .iov_base = "", .iov_len = 1 };
	int err;

	err = __sock_create(net, AF_UNIX, SOCK_STREAM, 0, taker, 0);
	if (err)
		return err;
	err = __sock_create(net, AF_UNIX, SOCK_STREAM, 0, donor, 0);
	if (err)
		goto no_donor;
	err = security_socket_socketpair(*taker, *donor);
	if (!err)
		err = (*taker)->ops->socketpair(*taker, *donor);
	if (!err)
		err = kernel_sendmsg(*taker, &msg, &vec, 1, 1);
	if (err > 0)
		return 0;
	sock_release(*donor);
no_donor:
	sock_release(*taker);
	return err ? err : -EIO;
}
