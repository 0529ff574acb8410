// SPDX-License-Identifier: GPL-2.0
/*
 * Copies of a group's state, from the event to accept(). The taker's accept()
 * connects to the donor's node, and the donor's takes what comes from there
 * (listen.c). Within one node, the first of the two makes a pair of sockets.
 *
 * A copy that fails is asked for anew when the program learns of that: when
 * accept() or read() says so, or when it closes a descriptor that it has not read to
 * the end.
 */
#include <linux/slab.h>
#include <net/tcp.h>
#include "member/sockaddr.h"
#include "member/wake.h"
#include "transport/addr.h"
#include "xfer/accept.h"
#include "xfer/fd.h"
#include "xfer/listen.h"
#include "xfer/xfer.h"

/* ---- the taker's connection ---- */

static void gsk_dial_changed(struct sock *sk)
{
	struct gsk_sock *gsk;

	read_lock_bh(&sk->sk_callback_lock);
	gsk = __locked_read_sk_user_data_with_flags(sk, 0);
	if (gsk)
		gsk->sk.sk_state_change(&gsk->sk);
	read_unlock_bh(&sk->sk_callback_lock);
}

/* Takes the connection from @copy, which hears of it no more. */
static struct socket *gsk_dial_end(struct gsk_xfer *copy)
{
	struct socket *conn = copy->conn;

	if (!conn)
		return NULL;
	write_lock_bh(&conn->sk->sk_callback_lock);
	rcu_assign_sk_user_data(conn->sk, NULL);
	conn->sk->sk_state_change = copy->changed;
	conn->sk->sk_data_ready = copy->ready;
	write_unlock_bh(&conn->sk->sk_callback_lock);
	copy->conn = NULL;
	return conn;
}

/*
 * Finds the next address at which the donor's node is heard. False: there is no
 * other.
 */
static bool gsk_dial_next(struct gsk_net *gn, struct gsk_xfer *copy,
			  struct gsk_addr *addr)
{
	struct gpe_peer_info info;
	bool found = false;

	mutex_lock(&gn->cfg_lock);
	for (; copy->path < GPE_PATHS_MAX && !found; copy->path++) {
		const struct gsk_peer *peer = &gn->bearers->peer[copy->path];

		if (!peer->used)
			continue;
		spin_lock_bh(&gn->lock);
		found = !gpe_peer_info(gn->node, copy->path, &info) &&
			info.up && info.node == copy->id.donor.node &&
			info.inc == copy->id.donor.inc;
		spin_unlock_bh(&gn->lock);
		*addr = peer->addr;
	}
	mutex_unlock(&gn->cfg_lock);
	return found;
}

static int gsk_dial_connect(struct socket *conn, const struct gsk_addr *addr)
{
	struct sockaddr_storage to;
	int len = gsk_addr_to_sockaddr(addr, &to);

	return kernel_connect(conn, (struct sockaddr_unsized *)&to, len,
			      O_NONBLOCK);
}

/*
 * Begins a connection to the donor's node. It is made by the program that will
 * use it, so its memory is charged to that one. False: no address is left.
 */
static bool gsk_dial(struct gsk_sock *gsk, struct gsk_xfer *copy)
{
	struct gsk_addr addr;
	struct socket *conn;
	int err;

	while (gsk_dial_next(gsk->gn, copy, &addr)) {
		if (__sock_create(gsk->gn->net, addr.family, SOCK_STREAM,
				  IPPROTO_TCP, &conn, 0))
			continue;
		tcp_sock_set_user_timeout(conn->sk, GROUP_XFER_ACCEPT_MS / 4);
		write_lock_bh(&conn->sk->sk_callback_lock);
		copy->changed = conn->sk->sk_state_change;
		copy->ready = conn->sk->sk_data_ready;
		conn->sk->sk_state_change = gsk_dial_changed;
		conn->sk->sk_data_ready = gsk_dial_changed;
		rcu_assign_sk_user_data(conn->sk, gsk);
		write_unlock_bh(&conn->sk->sk_callback_lock);
		copy->conn = conn;
		copy->said = false;
		err = gsk_dial_connect(conn, &addr);
		if (!err || err == -EINPROGRESS)
			return true;
		sock_release(gsk_dial_end(copy));
	}
	return false;
}

/* ---- copies that were read of ---- */

static bool gsk_xfer_here(const struct gsk_xfer *copy)
{
	return copy->id.recipient.node == copy->id.donor.node;
}

static void gsk_xfer_free(struct gsk_xfer *copy)
{
	struct socket *conn = gsk_dial_end(copy);

	if (conn)
		sock_release(conn);
	kfree(copy);
}

int gsk_xfer_read(struct gsk_sock *gsk, const struct gpe_xfer_rec *rec)
{
	struct gsk_xfer *copy, *next;
	LIST_HEAD(old);

	if (rec->kind != GPE_XFER_FROM_DONOR)
		return 0;
	copy = kzalloc(sizeof(*copy), GFP_KERNEL_ACCOUNT);
	if (!copy)
		return -ENOMEM;
	copy->id.vid = rec->vid;
	copy->id.recipient = rec->recipient;
	copy->id.donor = rec->donor;
	copy->is_recipient = rec->recipient.port == gsk->port &&
			     rec->recipient.node == gsk_sockaddr_node_id(gsk);
	copy->id.token = rec->token;
	copy->until = jiffies + GSK_XFER_CONN_TIME;
	spin_lock_bh(&gsk->gn->lock);
	/* A member that takes the state has none to give, whatever it was told. */
	while (gsk->xfer.n_pending >=
	       (copy->is_recipient ? 1 : GSK_XFERS_MAX)) {
		list_move(gsk->xfer.pending.next, &old);
		gsk->xfer.n_pending--;
	}
	list_add_tail(&copy->list, &gsk->xfer.pending);
	gsk->xfer.n_pending++;
	gsk_wake_sock(gsk, GSK_WAKE_STATE);
	spin_unlock_bh(&gsk->gn->lock);
	gsk_wake_flush(gsk->gn);
	sk_reset_timer(&gsk->sk, &gsk->sk.sk_timer,
		       jiffies + GSK_XFER_CONN_TIME + 1);
	list_for_each_entry_safe(copy, next, &old, list)
		gsk_xfer_free(copy);
	return 0;
}

void gsk_xfer_timeout(struct timer_list *t)
{
	struct sock *sk = timer_container_of(sk, t, sk_timer);

	sk->sk_state_change(sk);
	sock_put(sk);
}

/* Under gn->lock: does the taker still wait for this very copy? */
static bool gsk_xfer_is_current(struct gsk_sock *gsk,
				const struct gsk_xfer *copy)
{
	lockdep_assert_held(&gsk->gn->lock);
	return gpe_xfer_is_current(gsk->gn->node, gsk->grp->name,
				   &copy->id.recipient, copy->id.token);
}

/* Has the donor's node accepted, answered, or hung up? */
static bool gsk_dial_due(const struct gsk_xfer *copy)
{
	struct sock *sk = copy->conn->sk;

	return sk->sk_state == TCP_ESTABLISHED ? !copy->said || tcp_inq(sk) :
						 sk->sk_state != TCP_SYN_SENT;
}

/* Under gn->lock: is there anything to do for accept()? */
static bool gsk_xfer_due(struct gsk_sock *gsk, const struct gsk_xfer *copy)
{
	lockdep_assert_held(&gsk->gn->lock);
	if (gsk_xfer_here(copy) || time_after(jiffies, copy->until))
		return true;
	if (copy->is_recipient)
		return !copy->conn || gsk_dial_due(copy);
	return gsk_xfer_conn_waits(gsk->gn, copy) ||
	       !gsk_xfer_is_current(gsk, copy);
}

bool gsk_xfer_ready(struct gsk_sock *gsk)
{
	struct gsk_xfer *copy = list_first_entry_or_null(&gsk->xfer.pending,
							 struct gsk_xfer, list);

	return copy && gsk_xfer_due(gsk, copy);
}

void gsk_xfers_drop(struct gsk_sock *gsk)
{
	struct gsk_xfer *copy, *next;

	sk_stop_timer(&gsk->sk, &gsk->sk.sk_timer);
	list_for_each_entry_safe(copy, next, &gsk->xfer.pending, list)
		gsk_xfer_free(copy);
	INIT_LIST_HEAD(&gsk->xfer.pending);
}

/* ---- accept ---- */

/*
 * The two members are on this node: the first one to come makes both ends, and
 * leaves one for the other.
 */
static struct socket *gsk_xfer_pair(struct gsk_sock *gsk,
				    const struct gsk_xfer *copy)
{
	struct socket *conn = gsk_xfer_conn_take(gsk->gn, copy);
	struct socket *taker, *donor, *theirs;
	int err;

	if (conn)
		return conn;
	err = gsk_xfer_fd_pair(gsk->gn->net, &taker, &donor);
	if (err)
		return ERR_PTR(err);
	theirs = gsk_xfer_conn_leave(gsk->gn, copy,
				     copy->is_recipient ? donor : taker);
	if (!theirs)
		return copy->is_recipient ? taker : donor;
	/* The other one was quicker, or has left. */
	sock_release(taker);
	sock_release(donor);
	return theirs;
}

/* The connection of a taker. -EAGAIN: it is not made yet. */
static struct socket *gsk_xfer_dialled(struct gsk_sock *gsk,
				       struct gsk_xfer *copy)
{
	struct socket *conn = copy->conn;
	int err = -ECONNABORTED;

	if (conn && !gsk_dial_due(copy))
		return ERR_PTR(-EAGAIN);
	if (conn && !copy->said && conn->sk->sk_state == TCP_ESTABLISHED) {
		copy->said = true;
		if (!gsk_xfer_conn_hello(conn, &copy->id))
			return ERR_PTR(-EAGAIN);
	} else if (conn && copy->said) {
		err = gsk_xfer_conn_acked(conn);
		if (!err)
			return gsk_dial_end(copy);
		if (err == -EAGAIN)
			return ERR_PTR(err);
	}
	if (conn)
		sock_release(gsk_dial_end(copy));
	/* Another address of that node may do, if it has not hung up. */
	if (!copy->said && gsk_dial(gsk, copy))
		err = -EAGAIN;
	return ERR_PTR(err);
}

/*
 * The worker has accepted @sk, so it belongs to no memory cgroup: gives it that of the
 * donor. False: it holds memory, which that cgroup would get back without having paid
 * for it. A taker sends nothing behind its first bytes, so that is no taker.
 */
static bool gsk_xfer_charge(struct gsk_sock *gsk, struct sock *sk)
{
	bool empty;

	lock_sock(sk);
	sk_mem_reclaim(sk);
	empty = !sk->sk_forward_alloc && !sk_rmem_alloc_get(sk);
#ifdef CONFIG_MEMCG
	if (empty && !sk->sk_memcg && gsk->sk.sk_memcg) {
		css_get(&gsk->sk.sk_memcg->css);
		sk->sk_memcg = gsk->sk.sk_memcg;
	}
#endif
	release_sock(sk);
	return empty;
}

/* The connection that a taker has made. -EAGAIN: none has come yet. */
static struct socket *gsk_xfer_called(struct gsk_sock *gsk,
				      const struct gsk_xfer *copy)
{
	struct socket *conn = gsk_xfer_conn_take(gsk->gn, copy);
	bool stands;

	if (!conn) {
		spin_lock_bh(&gsk->gn->lock);
		stands = gsk_xfer_is_current(gsk, copy);
		spin_unlock_bh(&gsk->gn->lock);
		return ERR_PTR(stands ? -EAGAIN : -ECONNABORTED);
	}
	/* If this end is closed before all is said, that is an error. */
	sock_no_linger(conn->sk);
	if (gsk_xfer_charge(gsk, conn->sk) && !gsk_xfer_conn_ack(conn))
		return conn;
	sock_release(conn);
	return ERR_PTR(-ECONNABORTED);
}

static struct socket *gsk_xfer_get_conn(struct gsk_sock *gsk,
					struct gsk_xfer *copy)
{
	struct socket *conn;

	if (gsk_xfer_here(copy))
		conn = gsk_xfer_pair(gsk, copy);
	else if (copy->is_recipient)
		conn = gsk_xfer_dialled(gsk, copy);
	else
		conn = gsk_xfer_called(gsk, copy);
	if (conn == ERR_PTR(-EAGAIN) && time_after(jiffies, copy->until))
		return ERR_PTR(-ECONNABORTED);
	return conn;
}

/* Waits until there is something to do for @copy: 0, -EAGAIN or a signal. */
static int gsk_xfer_wait(struct gsk_sock *gsk, struct gsk_xfer *copy, int flags)
{
	long left = copy->until + 1 - jiffies;
	struct gsk_net *gn = gsk->gn;
	bool due;

	if (flags & O_NONBLOCK)
		return -EAGAIN;
	left = wait_event_interruptible_timeout(*sk_sleep(&gsk->sk), ({
			spin_lock_bh(&gn->lock);
			due = gsk_xfer_due(gsk, copy);
			spin_unlock_bh(&gn->lock);
			due;
		}), max(left, 1L));
	return left < 0 ? -ERESTARTSYS : 0;
}

static struct gsk_xfer *gsk_xfer_first(struct gsk_sock *gsk)
{
	struct gsk_xfer *copy;

	spin_lock_bh(&gsk->gn->lock);
	copy = list_first_entry_or_null(&gsk->xfer.pending, struct gsk_xfer,
					list);
	if (copy) {
		list_del(&copy->list);
		gsk->xfer.n_pending--;
	}
	spin_unlock_bh(&gsk->gn->lock);
	return copy;
}

/*
 * No connection could be made. If the donor's node is heard all the same, something
 * lets only UDP through, and the operator has to be told.
 */
static void gsk_xfer_unreached(struct gsk_net *gn, struct gsk_xfer *copy)
{
	struct sockaddr_storage to;
	struct gsk_addr addr;

	copy->path = 0;
	if (!gsk_dial_next(gn, copy, &addr))
		return;
	gsk_addr_to_sockaddr(&addr, &to);
	pr_info_ratelimited("gsock: node %u: cannot fetch a group's state from "
			    "node %u at %pISc: is TCP port %u open there?\n",
			    copy->id.recipient.node, copy->id.donor.node, &to,
			    ntohs(addr.port));
}

/* The socket's accept_lock is held. */
static int gsk_xfer_accept_next(struct gsk_sock *gsk, struct socket *newsock,
				int flags)
{
	struct gsk_xfer *copy = gsk_xfer_first(gsk);
	struct socket *conn;
	int err = 0;
	bool late;

	if (!copy)
		return -EINVAL;
	/* Then the program itself is the reason why there is no connection. */
	late = time_after(jiffies, copy->until) && !copy->conn;
	do {
		conn = gsk_xfer_get_conn(gsk, copy);
		if (conn == ERR_PTR(-EAGAIN))
			err = gsk_xfer_wait(gsk, copy, flags);
	} while (conn == ERR_PTR(-EAGAIN) && !err);
	if (!err)
		err = PTR_ERR_OR_ZERO(conn);
	if (!err) {
		err = gsk_xfer_fd_graft(gsk, copy, newsock, conn);
		if (err)
			sock_release(conn);
	}
	if (err == -EAGAIN || err == -ERESTARTSYS) {
		spin_lock_bh(&gsk->gn->lock);
		list_add(&copy->list, &gsk->xfer.pending);
		gsk->xfer.n_pending++;
		spin_unlock_bh(&gsk->gn->lock);
		return err;
	}
	if (err && copy->is_recipient) {
		gsk_xfer_finish(gsk, &copy->id.vid, false);
		if (!copy->said && !late && !gsk_xfer_here(copy))
			gsk_xfer_unreached(gsk->gn, copy);
	}
	gsk_xfer_free(copy);
	return err;
}

/**
 * gsk_xfer_accept() - accept()
 * @gsk: a socket of a group
 * @newsock: the socket that accept() is about to return
 * @flags: O_NONBLOCK
 *
 * Return: 0, or a negative errno as group(7) lists them.
 */
int gsk_xfer_accept(struct gsk_sock *gsk, struct socket *newsock, int flags)
{
	int err;

	if (!(flags & O_NONBLOCK))
		err = mutex_lock_interruptible(&gsk->xfer.accept_lock) ?
			      -ERESTARTSYS :
			      0;
	else
		err = mutex_trylock(&gsk->xfer.accept_lock) ? 0 : -EAGAIN;
	if (err)
		return err;
	err = gsk_xfer_accept_next(gsk, newsock, flags);
	mutex_unlock(&gsk->xfer.accept_lock);
	return err;
}
