// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Functions that open a group socket, join, send and set options. Reading is in
 * core/recv.c. Nothing here needs netlink.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "gsock.h"

/* Where the module shows the family number that it was loaded with. */
#define FAMILY_FILE "/sys/module/gsock/parameters/family"

/*
 * Milliseconds after which gsock_join_wait() looks at the socket again. A new
 * member has nothing to read if it does not want events, and cannot send while
 * another member has no room; then poll() does not tell that it has joined.
 */
#define JOIN_LOOK_MS 100

/**
 * gsock_family() - number of the address family in use
 *
 * Reads it from /sys each time, since the module may be loaded again with
 * another number. In a container without /sys, gsock_node_get() returns it as
 * well (GSOCK_A_NODE_ADDR_FAMILY).
 *
 * Return: the number; -EAFNOSUPPORT when the module is not loaded; AF_GROUP
 * when /sys cannot be read.
 */
int gsock_family(void)
{
	char buf[16];
	ssize_t n;
	int saved = errno, fd = open(FAMILY_FILE, O_RDONLY | O_CLOEXEC);
	long num;

	if (fd < 0) {
		/* Is the module not loaded, or is there no /sys? */
		num = access("/sys/module", F_OK) ? AF_GROUP : -EAFNOSUPPORT;
		errno = saved;
		return num;
	}
	n = read(fd, buf, sizeof(buf) - 1);
	close(fd);
	errno = saved;
	if (n <= 0)
		return AF_GROUP;
	buf[n] = 0;
	num = strtol(buf, NULL, 10);
	return num > 0 && num < 256 ? num : AF_GROUP;
}

/**
 * gsock_open() - a new group socket, not yet in a group
 * @flags: 0 or a mask of SOCK_CLOEXEC, SOCK_NONBLOCK and SOCK_DGRAM
 *
 * Return: a file descriptor, to be closed by the caller; -EAFNOSUPPORT when
 * the module is not loaded; else -errno of socket(2).
 */
int gsock_open(int flags)
{
	int family = gsock_family(), saved = errno, fd;

	if (family < 0)
		return family;
	if (!(flags & ~(SOCK_CLOEXEC | SOCK_NONBLOCK)))
		flags |= SOCK_SEQPACKET;
	fd = socket(family, flags, 0);
	if (fd < 0)
		fd = -errno;
	errno = saved;
	return fd;
}

static int sock_family(int fd)
{
	socklen_t len = sizeof(int);
	int family;

	if (getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &len))
		return -errno;
	return family;
}

/* Gives the address of the group to @call: bind or connect. */
static int use_name(int fd, const char *name,
		    int (*call)(int, const struct sockaddr *, socklen_t))
{
	struct sockaddr_group a = { .sgr_kind = GROUP_ADDR_NAME };
	size_t len = strlen(name);
	int saved = errno, ret = sock_family(fd);

	if (ret < 0)
		goto out;
	a.sgr_family = ret;
	ret = -ENAMETOOLONG;
	if (len > GROUP_NAME_MAX)
		goto out;
	memcpy(a.sgr_name, name, len);
	ret = call(fd, (struct sockaddr *)&a, sizeof(a)) ? -errno : 0;
out:
	errno = saved;
	return ret;
}

/**
 * gsock_join() - join a group by its name
 * @fd: a socket of gsock_open()
 * @name: 1 to 63 bytes in the range 0x21 to 0x7e, without '/'
 *
 * Returns at once; gsock_join_wait() waits until the join is done. Set events,
 * properties and other options before.
 *
 * Return: 0; -EINVAL (a bad name, or joined already), -ENAMETOOLONG, and the
 * other errors that <linux/group.h> lists for bind.
 */
int gsock_join(int fd, const char *name)
{
	return use_name(fd, name, bind);
}

/**
 * gsock_connect() - become a client of a group
 * @fd: a socket of gsock_open()
 * @name: as for gsock_join()
 *
 * Return: 0; -ECONNREFUSED, -EUSERS, and the other errors that <linux/group.h>
 * lists for connect.
 */
int gsock_connect(int fd, const char *name)
{
	return use_name(fd, name, connect);
}

/**
 * gsock_leave() - leave the group
 * @fd: a socket that has joined
 *
 * Messages sent before are still delivered. The socket's queue can
 * still be read; after that gsock_recv() returns GSOCK_END. To close the socket
 * leaves the group as well.
 *
 * Return: 0; -ENOTCONN before gsock_join().
 */
int gsock_leave(int fd)
{
	int saved = errno, ret = shutdown(fd, SHUT_WR) ? -errno : 0;

	errno = saved;
	return ret;
}

/**
 * gsock_self() - a socket's own address as a member
 * @fd: a socket that has joined
 * @addr: filled in. The incarnation changes when the node joins its cluster
 *	anew, the node id when it is set to another one.
 *
 * Return: 0 or -errno of getsockname(2).
 */
int gsock_self(int fd, struct sockaddr_group *addr)
{
	socklen_t len = sizeof(*addr);
	int saved = errno, ret;

	memset(addr, 0, sizeof(*addr));
	ret = getsockname(fd, (struct sockaddr *)addr, &len) ? -errno : 0;
	errno = saved;
	return ret;
}

/**
 * gsock_member_addr() - the address of a member that a view lists
 * @fd: a socket in the same group
 * @member: an entry of gsock_rx_members() or gsock_get_view()
 * @addr: filled in, as gsock_send_to() takes it
 *
 * Return: 0; -ENOTCONN before gsock_join().
 */
int gsock_member_addr(int fd, const struct group_member *member,
		      struct sockaddr_group *addr)
{
	int ret = gsock_self(fd, addr);

	if (ret)
		return ret;
	if (!*addr->sgr_name)
		return -ENOTCONN;
	addr->sgr_kind = GROUP_ADDR_MEMBER;
	addr->sgr_node = member->node;
	addr->sgr_inc = member->inc;
	addr->sgr_port = member->port;
	return 0;
}

/* ---- options ---- */

static int set_opt(int fd, int opt, const void *val, socklen_t len)
{
	int saved = errno;
	int ret = setsockopt(fd, SOL_GROUP, opt, val, len) ? -errno : 0;

	errno = saved;
	return ret;
}

static int get_opt(int fd, int opt, void *val, socklen_t len)
{
	int saved = errno;
	int ret = getsockopt(fd, SOL_GROUP, opt, val, &len) ? -errno :
							      (int)len;

	errno = saved;
	return ret;
}

/**
 * gsock_set_events() - choose the events to be read
 * @fd: the socket
 * @mask: 1 << GROUP_EV_* for each event wanted, added up; 0: messages only
 *
 * Return: 0; -EINVAL for a bit that stands for no event.
 */
int gsock_set_events(int fd, unsigned int mask)
{
	return set_opt(fd, GROUP_EVENTS, &mask, sizeof(mask));
}

/**
 * gsock_set_order() - choose the default order of messages that this socket
 *	sends
 * @fd: the socket
 * @order: GROUP_ORDER_*
 *
 * Return: 0 or -EINVAL.
 */
int gsock_set_order(int fd, int order)
{
	return set_opt(fd, GROUP_ORDER, &order, sizeof(order));
}

/**
 * gsock_set_loopback() - choose whether the socket reads its own messages
 * @fd: the socket
 * @on: 0 or 1; 1 is the default
 *
 * Return: 0 or -EINVAL.
 */
int gsock_set_loopback(int fd, int on)
{
	return set_opt(fd, GROUP_LOOPBACK, &on, sizeof(on));
}

/**
 * gsock_set_info() - choose whether messages come with gsock_rx_info()
 * @fd: the socket
 * @on: 0 or 1; 0 is the default
 *
 * Return: 0 or -EINVAL.
 */
int gsock_set_info(int fd, int on)
{
	return set_opt(fd, GROUP_INFO, &on, sizeof(on));
}

/**
 * gsock_set_props() - ask for properties of the group; before gsock_join()
 * @fd: the socket
 * @props: 0 in a field: whatever the group has, or the default if it is new
 *
 * Return: 0; -EINVAL, -EISCONN (joined already).
 */
int gsock_set_props(int fd, const struct group_props *props)
{
	return set_opt(fd, GROUP_PROPS, props, sizeof(*props));
}

/**
 * gsock_get_props() - the properties of the socket's group
 * @fd: the socket
 * @props: filled in. As long as the socket is not a member: what it asks for,
 *	0 where it asks for nothing.
 *
 * Return: 0 or -errno.
 */
int gsock_get_props(int fd, struct group_props *props)
{
	int ret = get_opt(fd, GROUP_PROPS, props, sizeof(*props));

	return ret < 0 ? ret : 0;
}

/**
 * gsock_get_status() - state and figures of a socket
 * @fd: the socket
 * @status: filled in; see struct group_status for the units
 *
 * Return: 0 or -errno.
 */
int gsock_get_status(int fd, struct group_status *status)
{
	int ret = get_opt(fd, GROUP_STATUS, status, sizeof(*status));

	return ret < 0 ? ret : 0;
}

/**
 * gsock_get_view() - the view that this socket has read last
 * @fd: the socket
 * @view: filled in; @view->members counts all members, also those for which
 *	there is no room
 * @members: filled in rank order as far as there is room; may be NULL
 * @room: entries that fit into @members
 *
 * Return: how many entries were filled in; -ENOTCONN as long as the socket has
 * not got past its first view; -ENOMEM.
 */
int gsock_get_view(int fd, struct group_view *view,
		   struct group_member *members, unsigned int room)
{
	size_t len = sizeof(*view);
	char *buf;
	int ret;

	if (members)
		len += (size_t)room * sizeof(*members);
	if (len > INT32_MAX)
		return -EINVAL;
	buf = malloc(len);
	if (!buf)
		return -ENOMEM;
	ret = get_opt(fd, GROUP_VIEW, buf, len);
	if (ret >= (int)sizeof(*view)) {
		memcpy(view, buf, sizeof(*view));
		ret -= sizeof(*view);
		if (ret)
			memcpy(members, buf + sizeof(*view), ret);
		ret /= (int)sizeof(*members);
	}
	free(buf);
	return ret;
}

/**
 * gsock_get_owner() - owner and mode of the socket's group
 * @fd: a socket that has joined
 * @owner: filled in
 *
 * Return: 0; -ENOTCONN when it is not a member.
 */
int gsock_get_owner(int fd, struct group_owner *owner)
{
	int ret = get_opt(fd, GROUP_OWNER, owner, sizeof(*owner));

	return ret < 0 ? ret : 0;
}

/**
 * gsock_set_owner() - give the socket's group another owner or mode
 * @fd: a member or client of the group
 * @owner: UINT32_MAX in a field: that stays as it is
 *
 * Members of the group keep their rights. Waits until the change is made, for
 * SO_SNDTIMEO at most.
 *
 * Return: 0; -EPERM: the owner of the group may change its mode, and hand it to
 * another group of users that he is in, all else needs CAP_NET_ADMIN; -EINVAL: no
 * such user, or no such mode; -EAGAIN, -EINTR: it may still change.
 */
int gsock_set_owner(int fd, const struct group_owner *owner)
{
	return set_opt(fd, GROUP_OWNER, owner, sizeof(*owner));
}

/**
 * gsock_set_label() - give the socket a label; before gsock_join()
 * @fd: the socket
 * @label: up to 31 bytes in the range 0x21 to 0x7e
 *
 * Return: 0; -EINVAL, -ENAMETOOLONG, -EISCONN (joined already).
 */
int gsock_set_label(int fd, const char *label)
{
	return set_opt(fd, GROUP_LABEL, label, strlen(label));
}

/**
 * gsock_get_identity() - the process that a member belongs to
 * @fd: a socket in the same group
 * @member: address of the member
 * @identity: filled in; see struct group_identity
 *
 * Return: 0; -EHOSTUNREACH when the view that this socket has read last does not
 * name the member; -ENOTCONN before the first view.
 */
int gsock_get_identity(int fd, const struct sockaddr_group *member,
		       struct group_identity *identity)
{
	struct group_identity id = { .member = *member };
	int ret = get_opt(fd, GROUP_IDENTITY, &id, sizeof(id));

	if (ret < 0)
		return ret;
	*identity = id;
	return 0;
}

/**
 * gsock_get_nodes() - the node view at the place that this socket has read up to
 * @fd: the socket
 * @view: filled in; @view->nodes counts all nodes
 * @nodes: filled in rank order as far as there is room; may be NULL
 * @room: entries that fit into @nodes
 *
 * Return: how many entries were filled in; -ENOTCONN before the first view.
 */
int gsock_get_nodes(int fd, struct group_nodes *view, struct group_node *nodes,
		    unsigned int room)
{
	struct {
		struct group_nodes head;
		struct group_node node[64];
	} buf;
	int ret = get_opt(fd, GROUP_NODES, &buf, sizeof(buf));
	unsigned int n;

	if (ret < 0)
		return ret;
	*view = buf.head;
	n = nodes ? (ret - sizeof(buf.head)) / sizeof(*nodes) : 0;
	if (n > room)
		n = room;
	if (n)
		memcpy(nodes, buf.node, n * sizeof(*nodes));
	return n;
}

/* ---- waiting for the join ---- */

/* 0: it is a member; 1: it is joining; else why it is no member. */
static int join_state(int fd)
{
	struct group_status st;
	int ret = gsock_get_status(fd, &st);

	if (ret)
		return ret;
	if (st.error)
		return -st.error;
	switch (st.state) {
	case GROUP_ST_UNBOUND:
		return -ENOTCONN;
	case GROUP_ST_JOINING:
		return 1;
	case GROUP_ST_JOINED:
	case GROUP_ST_CLIENT:
	case GROUP_ST_SUSPENDED:
		return 0;
	default:
		return -EPIPE;
	}
}

static int64_t now_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * INT64_C(1000) + t.tv_nsec / 1000000;
}

/**
 * gsock_join_wait() - wait until the join is done
 * @fd: a socket for which gsock_join() was called
 * @timeout_ms: how long at most; -1: as long as it takes
 *
 * Return: 0 when the socket is a member. If the join was refused: -EPROTOTYPE,
 * -ENOSPC and others that <linux/group.h> lists for bind as late. -ETIMEDOUT and
 * -EINTR: the join goes on, and this function may be called again. -ENOTCONN
 * before gsock_join(), -EPIPE after gsock_leave().
 */
int gsock_join_wait(int fd, int timeout_ms)
{
	struct pollfd p = { .fd = fd, .events = POLLIN | POLLOUT };
	int64_t end = now_ms() + timeout_ms, left = JOIN_LOOK_MS;
	int saved = errno, ret;

	while ((ret = join_state(fd)) == 1) {
		if (timeout_ms >= 0)
			left = end - now_ms();
		if (left <= 0) {
			ret = -ETIMEDOUT;
			break;
		}
		if (left > JOIN_LOOK_MS)
			left = JOIN_LOOK_MS;
		if (poll(&p, 1, left) < 0) {
			ret = -errno;
			break;
		}
	}
	errno = saved;
	return ret;
}

/* ---- send ---- */

static void add_cmsg(struct msghdr *msg, int type, const void *val,
		     size_t len)
{
	struct cmsghdr *c = (struct cmsghdr *)((char *)msg->msg_control +
					       msg->msg_controllen);

	c->cmsg_level = SOL_GROUP;
	c->cmsg_type = type;
	c->cmsg_len = CMSG_LEN(len);
	memcpy(CMSG_DATA(c), val, len);
	msg->msg_controllen += CMSG_SPACE(len);
}

/* A control message besides the order, @type 0: none. */
struct extra {
	int type;
	const void *val;
	size_t len;
};

static int send_msg(int fd, const struct sockaddr_group *to, struct extra extra,
		    const void *data, size_t len, int order, int flags)
{
	union {
		struct cmsghdr align;
		char room[CMSG_SPACE(sizeof(int)) +
			  CMSG_SPACE(GROUP_TO_MAX * sizeof(struct group_member))];
	} ctl = {};
	struct iovec iov = { (void *)data, len };
	struct msghdr msg = {
		.msg_name = (void *)to,
		.msg_namelen = to ? sizeof(*to) : 0,
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = &ctl,
	};
	int saved = errno, ret;

	if (order != GSOCK_ORDER_DEFAULT)
		add_cmsg(&msg, GROUP_CMSG_ORDER, &order, sizeof(order));
	if (extra.type)
		add_cmsg(&msg, extra.type, extra.val, extra.len);
	if (!msg.msg_controllen)
		msg.msg_control = NULL;
	ret = sendmsg(fd, &msg, flags | MSG_NOSIGNAL) < 0 ? -errno : 0;
	errno = saved;
	return ret;
}

/**
 * gsock_send() - send one message to all members of the current view
 * @fd: a socket that has joined
 * @data: the message; the caller may reuse the memory after the call
 * @len: its length in bytes, 0 to GROUP_MSG_MAX
 * @order: GROUP_ORDER_*, or GSOCK_ORDER_DEFAULT
 * @flags: 0 or MSG_DONTWAIT
 *
 * Either the whole message is sent or nothing. The call raises no SIGPIPE.
 *
 * Return: 0; -EAGAIN (poll for POLLOUT), -EMSGSIZE, -EPIPE (left, evicted),
 * and the other errors that <linux/group.h> lists for send.
 */
int gsock_send(int fd, const void *data, size_t len, int order, int flags)
{
	return send_msg(fd, NULL, (struct extra){}, data, len, order, flags);
}

/**
 * gsock_send_to() - send one message to one member
 * @fd: a socket that has joined
 * @member: its address, as gsock_rx_sender() gives it
 * @data: the message
 * @len: its length in bytes
 * @order: as for gsock_send()
 * @flags: as for gsock_send()
 *
 * Return: as gsock_send(); -EHOSTUNREACH when no member of the current view
 * has this address.
 */
int gsock_send_to(int fd, const struct sockaddr_group *member,
		  const void *data, size_t len, int order, int flags)
{
	return send_msg(fd, member, (struct extra){}, data, len, order, flags);
}

/**
 * gsock_send_subset() - send one message to some members, or to none of them
 * @fd: a socket that has joined
 * @to: the members, as a view lists them
 * @n: how many they are, 1 to GROUP_TO_MAX
 * @data: the message
 * @len: its length in bytes
 * @order: as for gsock_send()
 * @flags: as for gsock_send()
 *
 * Return: as gsock_send_to(); -EINVAL when there are too many members, or none.
 */
int gsock_send_subset(int fd, const struct group_member *to, unsigned int n,
		      const void *data, size_t len, int order, int flags)
{
	struct extra extra = { GROUP_CMSG_TO, to, n * sizeof(*to) };

	if (n > GROUP_TO_MAX)
		return -EINVAL;
	return send_msg(fd, NULL, extra, data, len, order, flags);
}

/**
 * gsock_send_in_view() - send one message, but only if a view is still current
 * @fd: a socket that has joined
 * @view: the view that must be the current one
 * @data: the message
 * @len: its length in bytes
 * @order: as for gsock_send()
 * @flags: as for gsock_send()
 *
 * Return: as gsock_send(); -ESTALE when @view is not current any more.
 */
int gsock_send_in_view(int fd, const struct group_view_id *view,
		       const void *data, size_t len, int order, int flags)
{
	struct extra extra = { GROUP_CMSG_VIEW, view, sizeof(*view) };

	return send_msg(fd, NULL, extra, data, len, order, flags);
}

/**
 * gsock_flush() - wait until every node of the group has all that was sent
 * @fd: a socket that has joined
 * @timeout_ms: how long at most; -1: as long as it takes
 *
 * Return: 0; -EAGAIN when the time is over; -EINTR; -ECONNRESET when the node was
 * cut off, and the others went on without it.
 */
int gsock_flush(int fd, int timeout_ms)
{
	return set_opt(fd, GROUP_FLUSH, &timeout_ms, sizeof(timeout_ms));
}

/* ---- questions ---- */

/**
 * gsock_query() - ask other members
 * @fd: a socket that has joined
 * @to: one member, or an address of kind GROUP_ADDR_ANY; NULL: all others
 * @ask: number of the question, how many answers it wants, and how long it waits
 * @data: the question
 * @len: its length in bytes
 * @flags: 0 or MSG_DONTWAIT
 *
 * Return: as gsock_send(); -EALREADY, -ENOBUFS, -EHOSTUNREACH.
 */
int gsock_query(int fd, const struct sockaddr_group *to,
		const struct group_query *ask, const void *data, size_t len,
		int flags)
{
	struct extra extra = { GROUP_CMSG_QUERY, ask, sizeof(*ask) };

	return send_msg(fd, to, extra, data, len, GSOCK_ORDER_DEFAULT, flags);
}

/**
 * gsock_reply() - answer a question
 * @fd: the socket that it was read from
 * @rx: the question
 * @data: the answer; NULL: none, so that the other one need not wait for it
 * @len: its length in bytes
 * @flags: 0 or MSG_DONTWAIT
 *
 * Return: as gsock_send_to(); -EINVAL when @rx is no question.
 */
int gsock_reply(int fd, const struct gsock_rx *rx, const void *data, size_t len,
		int flags)
{
	struct group_reply answer = {
		.id = gsock_rx_query_id(rx),
		.reason = data ? 0 : GROUP_REASON_DECLINED,
	};
	struct extra extra = { GROUP_CMSG_REPLY, &answer, sizeof(answer) };

	if (!answer.id)
		return -EINVAL;
	return send_msg(fd, gsock_rx_sender(rx), extra, data, data ? len : 0,
			GSOCK_ORDER_DEFAULT, flags);
}
