// SPDX-License-Identifier: GPL-2.0
/*
 * Connections that donors are to accept. While a member of this node can give
 * the state of its group, each bearer listens for TCP connections, on the number
 * of its UDP port. A taker connects, and says which copy it wants.
 *
 * Anybody may connect. The kernel keeps a connection to itself until its first
 * bytes are there (TCP_DEFER_ACCEPT). These have to name a copy that a member of
 * this node is to give now, by its token: a random number that went through the
 * log, which only the nodes know.
 *
 * A connection may be accepted before this hello is complete: the hello comes in
 * parts, or strangers have filled the kernel's queue, so that it uses SYN cookies.
 * Such a connection is unproven, and gets some more time. The number of these is
 * limited for each address, so that a stranger with few addresses pushes out only
 * its own.
 */
#include <linux/slab.h>
#include <linux/tcp.h>
#include <net/ipv6.h>
#include <net/tcp.h>
#include "member/wake.h"
#include "transport/addr.h"
#include "xfer/listen.h"
#include "xfer/xfer.h"

#define GSK_HELLO_MAGIC		0x67736f636b5f7374ULL
#define GSK_ANSWER_MAGIC	0x67736f636b5f6f6bULL
/* Connections that the kernel keeps for one listener. */
#define GSK_LISTEN_BACKLOG	1024
/* Seconds in which a new connection has to say what it is for. */
#define GSK_LISTEN_DEFER	3
/* Unproven connections of one address, and of all. One more closes the oldest. */
#define GSK_UNAUTH_EACH 8
#define GSK_UNAUTH_MAX 256
/* Jiffies between two checks of the unproven connections. */
#define GSK_UNAUTH_LOOK (HZ / 20)

/* New connections that are accepted before others have their turn. */
#define GSK_LISTEN_TURN		16

/* The first bytes that a taker sends: numbers are big-endian. */
struct gsk_hello {
	__be64 magic;
	__be64 token;
	__be64 taker_inc;
	__be32 taker_node;
	__be32 taker_port;
	__be32 donor_port;
	__be32 pad;
};

/**
 * struct gsk_xfer_conn - a connection that waits for a program of this node
 * @list: in gn->xfer.conns, under gn->lock; before that in gn->xfer.unauth
 * @cut: the copy that it is for
 * @taker: it is for the taker, else for the donor
 * @until: jiffies when it is closed
 * @conn: the connection
 */
struct gsk_xfer_conn {
	struct list_head list;
	struct gsk_xfer_id cut;
	bool taker;
	unsigned long until;
	struct socket *conn;
};

static void gsk_xfer_conn_free(struct gsk_xfer_conn *call)
{
	/* An error tells the other side that its state is not whole. */
	if (call->conn->sk->sk_family != AF_UNIX)
		sock_no_linger(call->conn->sk);
	sock_release(call->conn);
	kfree(call);
}

static bool gsk_xfer_id_equal(const struct gsk_xfer_id *a,
			      const struct gsk_xfer_id *b)
{
	return a->token == b->token &&
	       gpe_addr_equal(&a->recipient, &b->recipient);
}

static struct gsk_xfer_conn *gsk_xfer_conn_find(struct gsk_net *gn,
						const struct gsk_xfer_id *cut,
						bool taker)
{
	struct gsk_xfer_conn *call;

	lockdep_assert_held(&gn->lock);
	list_for_each_entry(call, &gn->xfer.conns, list)
		if (call->taker == taker && gsk_xfer_id_equal(&call->cut, cut))
			return call;
	return NULL;
}

bool gsk_xfer_conn_waits(struct gsk_net *gn, const struct gsk_xfer *copy)
{
	return gsk_xfer_conn_find(gn, &copy->id, copy->is_recipient);
}

/* Under gn->lock: takes the call off the list; its connection is the caller's. */
static struct socket *gsk_xfer_conn_end(struct gsk_net *gn,
					struct gsk_xfer_conn *call)
{
	struct socket *conn = call->conn;

	lockdep_assert_held(&gn->lock);
	list_del(&call->list);
	gn->xfer.n_conns--;
	call->conn = NULL;
	return conn;
}

struct socket *gsk_xfer_conn_take(struct gsk_net *gn,
				  const struct gsk_xfer *copy)
{
	struct socket *conn = NULL;
	struct gsk_xfer_conn *call;

	spin_lock_bh(&gn->lock);
	call = gsk_xfer_conn_find(gn, &copy->id, copy->is_recipient);
	if (call)
		conn = gsk_xfer_conn_end(gn, call);
	spin_unlock_bh(&gn->lock);
	kfree(call);
	return conn;
}

static u32 gsk_xfer_conn_port(const struct gsk_xfer_conn *call)
{
	return call->taker ? call->cut.recipient.port : call->cut.donor.port;
}

/*
 * Under gn->lock: the socket of the program that @call is for; NULL if there is
 * none, or if the taker does not wait for this copy.
 */
static struct gsk_sock *gsk_xfer_conn_sock(struct gsk_net *gn,
					   const struct gsk_xfer_conn *call)
{
	struct gsk_sock *gsk = xa_load(&gn->socks, gsk_xfer_conn_port(call));

	lockdep_assert_held(&gn->lock);
	return gsk && gsk->local && !gsk->closed &&
			       gpe_xfer_is_current(gn->node, gsk->grp->name,
						   &call->cut.recipient,
						   call->cut.token) ?
		       gsk :
		       NULL;
}

/*
 * Keeps a call for its program, and wakes that. False: there is no such program,
 * or too many calls wait.
 */
static bool gsk_xfer_conn_keep(struct gsk_net *gn, struct gsk_xfer_conn *call)
{
	struct gsk_sock *gsk = gsk_xfer_conn_sock(gn, call);

	lockdep_assert_held(&gn->lock);
	if (!gsk || gn->xfer.n_conns == GSK_XFER_CONNS_MAX || gn->dead ||
	    gsk_xfer_conn_find(gn, &call->cut, call->taker))
		return false;
	call->until = jiffies + GSK_XFER_CONN_TIME;
	list_add_tail(&call->list, &gn->xfer.conns);
	gn->xfer.n_conns++;
	gsk_wake_sock(gsk, GSK_WAKE_STATE);
	queue_delayed_work(gsk_wq, &gn->xfer.work, HZ);
	return true;
}

struct socket *gsk_xfer_conn_leave(struct gsk_net *gn,
				   const struct gsk_xfer *copy,
				   struct socket *conn)
{
	struct gsk_xfer_conn *call = kzalloc(sizeof(*call), GFP_KERNEL_ACCOUNT);
	struct socket *theirs = NULL;
	struct gsk_xfer_conn *other;
	bool kept = false;

	if (!call)
		return ERR_PTR(-ENOMEM);
	call->cut = copy->id;
	call->taker = !copy->is_recipient;
	call->conn = conn;
	spin_lock_bh(&gn->lock);
	other = gsk_xfer_conn_find(gn, &copy->id, copy->is_recipient);
	if (other)
		theirs = gsk_xfer_conn_end(gn, other);
	else
		kept = gsk_xfer_conn_keep(gn, call);
	spin_unlock_bh(&gn->lock);
	gsk_wake_flush(gn);
	kfree(other);
	if (kept)
		return NULL;
	call->conn = NULL;
	kfree(call);
	return theirs ? theirs : ERR_PTR(-ECONNABORTED);
}

/* The send buffer of a new connection has room for it. */
static int gsk_xfer_conn_say(struct socket *conn, void *text, size_t len)
{
	struct kvec vec = { .iov_base = text, .iov_len = len };
	struct msghdr msg = { .msg_flags = MSG_DONTWAIT | MSG_NOSIGNAL };

	return kernel_sendmsg(conn, &msg, &vec, 1, len) == len ? 0 : -EPIPE;
}

int gsk_xfer_conn_ack(struct socket *conn)
{
	__be64 magic = cpu_to_be64(GSK_ANSWER_MAGIC);

	return gsk_xfer_conn_say(conn, &magic, sizeof(magic));
}

int gsk_xfer_conn_acked(struct socket *conn)
{
	__be64 magic = 0;
	struct kvec vec = { .iov_base = &magic, .iov_len = sizeof(magic) };
	struct msghdr msg = {};
	int ret = kernel_recvmsg(conn, &msg, &vec, 1, sizeof(magic),
				 MSG_DONTWAIT);

	if (ret == -EAGAIN)
		return ret;
	return ret == sizeof(magic) && magic == cpu_to_be64(GSK_ANSWER_MAGIC) ?
		       0 : -ECONNABORTED;
}

int gsk_xfer_conn_hello(struct socket *conn, const struct gsk_xfer_id *cut)
{
	struct gsk_hello hello = {
		.magic = cpu_to_be64(GSK_HELLO_MAGIC),
		.token = cpu_to_be64(cut->token),
		.taker_inc = cpu_to_be64(cut->recipient.inc),
		.taker_node = cpu_to_be32(cut->recipient.node),
		.taker_port = cpu_to_be32(cut->recipient.port),
		.donor_port = cpu_to_be32(cut->donor.port),
	};

	return gsk_xfer_conn_say(conn, &hello, sizeof(hello));
}

/* Reads what the connection is for. No byte behind that is read. */
static bool gsk_xfer_conn_hear(struct socket *conn, struct gsk_xfer_id *cut)
{
	struct gsk_hello hello;
	struct kvec vec = { .iov_base = &hello, .iov_len = sizeof(hello) };
	struct msghdr msg = {};

	if (kernel_recvmsg(conn, &msg, &vec, 1, sizeof(hello), MSG_DONTWAIT) !=
	    sizeof(hello) || hello.magic != cpu_to_be64(GSK_HELLO_MAGIC))
		return false;
	cut->token = be64_to_cpu(hello.token);
	cut->recipient.inc = be64_to_cpu(hello.taker_inc);
	cut->recipient.node = be32_to_cpu(hello.taker_node);
	cut->recipient.port = be32_to_cpu(hello.taker_port);
	cut->donor.port = be32_to_cpu(hello.donor_port);
	return true;
}

/* ---- listeners ---- */

static void gsk_listen_ready(struct sock *sk)
{
	struct gsk_net *gn;

	read_lock_bh(&sk->sk_callback_lock);
	gn = __locked_read_sk_user_data_with_flags(sk, 0);
	/* A new connection has this callback too, and no user data. */
	if (gn)
		mod_delayed_work(gsk_wq, &gn->xfer.work, 0);
	read_unlock_bh(&sk->sk_callback_lock);
}

void gsk_listen_close(struct gsk_bearer *brr)
{
	struct sock *sk;

	if (!brr->listener)
		return;
	sk = brr->listener->sk;
	write_lock_bh(&sk->sk_callback_lock);
	rcu_assign_sk_user_data(sk, NULL);
	sk->sk_data_ready = brr->listener_ready;
	write_unlock_bh(&sk->sk_callback_lock);
	sock_release(brr->listener);
	brr->listener = NULL;
}

static int gsk_listen_bind(struct socket *sock, const struct gsk_addr *addr)
{
	struct sockaddr_storage to;
	int len = gsk_addr_to_sockaddr(addr, &to);
	int defer = GSK_LISTEN_DEFER;
	int err;

	sock_set_reuseaddr(sock->sk);
	if (addr->family == AF_INET6)
		ip6_sock_set_v6only(sock->sk);
	err = kernel_bind(sock, (struct sockaddr_unsized *)&to, len);
	if (err)
		return err;
	err = sock->ops->setsockopt(sock, SOL_TCP, TCP_DEFER_ACCEPT,
				    KERNEL_SOCKPTR(&defer), sizeof(defer));
	return err ? err : kernel_listen(sock, GSK_LISTEN_BACKLOG);
}

static bool gsk_listen_open(struct gsk_bearer *brr)
{
	struct socket *sock;
	struct sock *sk;

	if (sock_create_kern(brr->gn->net, brr->addr.family, SOCK_STREAM,
			     IPPROTO_TCP, &sock))
		return false;
	sk = sock->sk;
	write_lock_bh(&sk->sk_callback_lock);
	brr->listener_ready = sk->sk_data_ready;
	sk->sk_data_ready = gsk_listen_ready;
	/* Connections do not inherit it. */
	__rcu_assign_sk_user_data_with_flags(sk, brr->gn,
					     SK_USER_DATA_NOCOPY);
	write_unlock_bh(&sk->sk_callback_lock);
	brr->listener = sock;
	if (!gsk_listen_bind(sock, &brr->addr))
		return true;
	pr_warn_once("gsock: no TCP port for state transfer: another program has it, or the address is not ready\n");
	gsk_listen_close(brr);
	return false;
}

void gsk_listen_sync(struct gsk_net *gn)
{
	bool gives = READ_ONCE(gn->xfer.n_donors);
	int i;

	lockdep_assert_held(&gn->cfg_lock);
	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		struct gsk_bearer *brr = &gn->bearers->bearer[i];

		if (!gives || !gsk_bearer_used(brr))
			gsk_listen_close(brr);
		else if (!brr->listener &&
			 brr->state == GSOCK_BEARER_STATE_READY &&
			 !gsk_listen_open(brr))
			/* The port may be free then, or there may be memory. */
			queue_delayed_work(gsk_wq, &gn->xfer.work, HZ);
	}
}

/* ---- new connections ---- */

/* Closes @conn with an error, so that a taker asks for another donor. */
static void gsk_listen_refuse(struct gsk_net *gn, struct socket *conn)
{
	spin_lock_bh(&gn->lock);
	gsk_inc_stat(gn, GPE_CNT_STATE_REFUSED);
	spin_unlock_bh(&gn->lock);
	sock_no_linger(conn->sk);
	sock_release(conn);
}

/*
 * Is it worth waiting for the rest of the hello? Not if the caller has hung up, or
 * sends bytes out of order: these would hold memory that no cgroup is charged for.
 */
static bool gsk_unauth_waits(const struct gsk_xfer_conn *call)
{
	struct sock *sk = call->conn->sk;
	bool waits;

	lock_sock(sk);
	waits = sk->sk_state == TCP_ESTABLISHED &&
		tcp_inq(sk) < (int)sizeof(struct gsk_hello) &&
		RB_EMPTY_ROOT(&tcp_sk(sk)->out_of_order_queue);
	release_sock(sk);
	return waits && time_before(jiffies, call->until);
}

/* Keeps an unproven connection for the donor that it names, or refuses it. */
static void gsk_unauth_end(struct gsk_net *gn, struct gsk_xfer_conn *call)
{
	bool kept = false;

	list_del(&call->list);
	if (gsk_xfer_conn_hear(call->conn, &call->cut)) {
		spin_lock_bh(&gn->lock);
		kept = gsk_xfer_conn_keep(gn, call);
		spin_unlock_bh(&gn->lock);
		gsk_wake_flush(gn);
	}
	if (kept)
		return;
	gsk_listen_refuse(gn, call->conn);
	kfree(call);
}

static bool gsk_same_caller(const struct sock *a, const struct sock *b)
{
	if (a->sk_family != b->sk_family)
		return false;
#if IS_ENABLED(CONFIG_IPV6)
	if (a->sk_family == AF_INET6)
		return ipv6_addr_equal(&a->sk_v6_daddr, &b->sk_v6_daddr);
#endif
	return a->sk_daddr == b->sk_daddr;
}

/* Ends the oldest connection of @sk's address, or of all, if there are too many. */
static void gsk_unauth_limit(struct gsk_net *gn, const struct sock *sk)
{
	u32 all = 0, same = 0;
	struct gsk_xfer_conn *call;

	list_for_each_entry_reverse(call, &gn->xfer.unauth, list) {
		same += gsk_same_caller(call->conn->sk, sk);
		if (same > GSK_UNAUTH_EACH || ++all > GSK_UNAUTH_MAX) {
			gsk_unauth_end(gn, call);
			return;
		}
	}
}

static void gsk_unauth_look(struct gsk_net *gn)
{
	struct gsk_xfer_conn *call, *next;

	list_for_each_entry_safe(call, next, &gn->xfer.unauth, list)
		if (!gsk_unauth_waits(call))
			gsk_unauth_end(gn, call);
}

static void gsk_listen_take(struct gsk_bearer *brr, struct socket *conn)
{
	struct gsk_xfer_conn *call = kzalloc(sizeof(*call), GFP_KERNEL_ACCOUNT);
	struct gsk_net *gn = brr->gn;
	struct sock *sk = conn->sk;

	write_lock_bh(&sk->sk_callback_lock);
	sk->sk_data_ready = brr->listener_ready;
	write_unlock_bh(&sk->sk_callback_lock);
	if (!call) {
		gsk_listen_refuse(gn, conn);
		return;
	}
	call->conn = conn;
	call->until = jiffies + GSK_LISTEN_DEFER * HZ;
	list_add_tail(&call->list, &gn->xfer.unauth);
	if (gsk_unauth_waits(call))
		gsk_unauth_limit(gn, sk);
	else
		gsk_unauth_end(gn, call);
}

/* Closes connections that no program has accepted in time. */
static void gsk_xfer_conns_expire(struct gsk_net *gn, bool all)
{
	struct gsk_xfer_conn *call;

	for (;;) {
		spin_lock_bh(&gn->lock);
		call = list_first_entry_or_null(&gn->xfer.conns,
						struct gsk_xfer_conn, list);
		if (call && !all && time_before(jiffies, call->until)) {
			/* No later: a failed listener is retried by this work. */
			queue_delayed_work(gsk_wq, &gn->xfer.work,
					   min_t(long, call->until - jiffies,
						 HZ));
			call = NULL;
		}
		if (call) {
			list_del(&call->list);
			gn->xfer.n_conns--;
		}
		spin_unlock_bh(&gn->lock);
		if (!call)
			return;
		gsk_xfer_conn_free(call);
	}
}

void gsk_xfer_conns_leave(struct gsk_sock *gsk)
{
	struct gsk_xfer_conn *call, *next;
	struct gsk_net *gn = gsk->gn;
	struct list_head gone;

	INIT_LIST_HEAD(&gone);
	spin_lock_bh(&gn->lock);
	list_for_each_entry_safe(call, next, &gn->xfer.conns, list) {
		if (gsk_xfer_conn_port(call) != gsk->port)
			continue;
		list_move(&call->list, &gone);
		gn->xfer.n_conns--;
	}
	spin_unlock_bh(&gn->lock);
	list_for_each_entry_safe(call, next, &gone, list)
		gsk_xfer_conn_free(call);
}

static void gsk_xfer_conns_work(struct work_struct *work)
{
	struct gsk_net *gn =
		container_of(to_delayed_work(work), struct gsk_net, xfer.work);
	struct socket *conn;
	bool more = false;
	int i, n;

	mutex_lock(&gn->cfg_lock);
	gsk_listen_sync(gn);
	for (i = 0; i < GSK_BEARERS_MAX; i++) {
		struct gsk_bearer *brr = &gn->bearers->bearer[i];

		for (n = 0; brr->listener && n < GSK_LISTEN_TURN &&
			    !kernel_accept(brr->listener, &conn, O_NONBLOCK);
		     n++)
			gsk_listen_take(brr, conn);
		more |= n == GSK_LISTEN_TURN;
	}
	mutex_unlock(&gn->cfg_lock);
	gsk_unauth_look(gn);
	gsk_xfer_conns_expire(gn, false);
	if (more || !list_empty(&gn->xfer.unauth))
		mod_delayed_work(gsk_wq, &gn->xfer.work,
				 more ? 1 : GSK_UNAUTH_LOOK);
}

void gsk_xfer_conns_init(struct gsk_net *gn)
{
	INIT_LIST_HEAD(&gn->xfer.conns);
	INIT_LIST_HEAD(&gn->xfer.unauth);
	INIT_DELAYED_WORK(&gn->xfer.work, gsk_xfer_conns_work);
}

void gsk_xfer_conns_exit(struct gsk_net *gn)
{
	struct gsk_xfer_conn *call, *next;

	cancel_delayed_work_sync(&gn->xfer.work);
	list_for_each_entry_safe(call, next, &gn->xfer.unauth, list) {
		list_del(&call->list);
		gsk_xfer_conn_free(call);
	}
	gsk_xfer_conns_expire(gn, true);
}
