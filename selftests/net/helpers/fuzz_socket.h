/* SPDX-License-Identifier: GPL-2.0 */
/* Part of fuzz_syscalls.c: random calls on group sockets. */
#ifndef FUZZ_SOCKET_H
#define FUZZ_SOCKET_H

#include <linux/sockios.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include "fuzz_syscalls.h"

/*
 * The last sender, view and query that each socket has received, so that
 * replies and unicast messages have valid destinations. Threads share this
 * without a lock: a torn value is just another random input.
 */
static struct last_received {
	struct sockaddr_group from;
	struct group_view_id view;
	uint32_t query;
} last_received[SOCKETS];

static int any_socket(void)
{
	return FD_SOCKET + below(SOCKETS);
}

static int set_option(int fd, int level, int opt, void *val, size_t len)
{
	maybe_corrupt(val, len);
	return setsockopt(fd, level, opt, val, fuzz_len(len));
}

static int set_number(int fd, int level, int opt, int val)
{
	return set_option(fd, level, opt, &val, sizeof(val));
}

/* No request is corrupted, since GROUP_HOLD_KILL would end the round. */
static int set_hold(int fd, struct group_hold *hold)
{
	return setsockopt(fd, SOL_GROUP, GROUP_HOLD, hold, fuzz_len(sizeof(*hold)));
}

/* The few values let call_hold() guess those of a contender. */
static struct group_hold any_hold(void)
{
	bool slow = one_in(2);

	return (struct group_hold){ .count = ONE_OF(1, SOCKETS, SOCKETS),
				    .tolerance_ms = slow ? 50 : 0,
				    .stop_ms = slow ? 20 : 0 };
}

static int request_hold(int fd)
{
	struct group_hold hold = any_hold();

	if (one_in(10))
		hold = (struct group_hold){ .flags = GROUP_HOLD_FORCE };
	return set_hold(fd, &hold);
}

/* Become a holder, or release the hold. Return true if a socket has become one. */
static bool call_hold(void)
{
	struct group_hold hold = any_hold();
	int fd;

	if (one_in(8)) {
		set_hold(any_socket(), &hold);
		return false;
	}

	hold.flags = GROUP_HOLD_HELD | ONE_OF(0, GROUP_HOLD_ON_CLOSE);
	for (fd = any_socket(); fd < FD_SOCKET + SOCKETS; fd++)
		if (!set_hold(fd, &hold))
			return true;
	return false;
}

/*
 * Set the options that must precede bind(). A group rejects sockets with
 * different properties, so the properties mostly depend on the name: "b" uses
 * state transfer, "c" has small queues and evicts slow consumers, and "h" has holds.
 * Unlike the private groups with other names, these admit other users.
 */
static void prepare(int fd, const char *name)
{
	struct group_props shared = { .msg_max = 20000,
				      .mode = 0666,
				      .slow_ms = 50,
				      .state_bytes = 1 << 20,
				      .flags = GROUP_READERS };
	struct group_props small = {
		.msg_max = 2000, .mode = 0664, .slow_ms = 20, .type = "small"
	};
	struct group_props lock = { .msg_max = 1, .mode = 0666 };
	struct group_xfer state = { ONE_OF(GROUP_XFER_RECEIVE,
					    GROUP_XFER_DONATE) };
	struct group_owner trusted = { .uid = below(3), .gid = -1, .mode = -1 };
	char label[GROUP_LABEL_MAX + 8] = "label";

	if (keyed || one_in(30))
		small.flags = GROUP_SECURE;
	if (*name == 'b' || *name == 'c')
		set_option(fd, SOL_GROUP, GROUP_PROPS, *name == 'b' ? &shared : &small,
			   sizeof(small));
	if (*name == 'b' || one_in(30))
		set_option(fd, SOL_GROUP, GROUP_XFER, &state, sizeof(state));
	if (one_in(2))
		set_option(fd, SOL_GROUP, GROUP_OWNER, &trusted, sizeof(trusted));
	if (*name == 'h')
		set_option(fd, SOL_GROUP, GROUP_PROPS, &lock, sizeof(lock));
	if (*name == 'h' || one_in(30))
		request_hold(fd);
	if (one_in(4))
		set_option(fd, SOL_GROUP, GROUP_LABEL, label, 5);
	if (*name == 'c' || one_in(4))
		set_number(fd, SOL_SOCKET, SO_RCVBUF, 1);
	set_number(fd, SOL_GROUP, GROUP_EVENTS, below(256));
	set_number(fd, SOL_GROUP, GROUP_INFO, below(2));
	set_number(fd, SOL_GROUP, GROUP_BATCH, below(2));
}

static bool bind_or_connect(int fd, const char *name)
{
	struct sockaddr_group addr[2] = { addr_of(name) };

	maybe_corrupt(addr, sizeof(*addr));
	if (one_in(8))
		return !connect(fd, (struct sockaddr *)addr, fuzz_len(sizeof(*addr)));
	return !bind(fd, (struct sockaddr *)addr, fuzz_len(sizeof(*addr)));
}

/* Return true if @fd is not a member or client, and is not becoming one. */
static bool is_unusable(int fd)
{
	struct group_status status;

	return status_of(fd, &status) || status.error || status.state == GROUP_STATUS_UNBOUND ||
	       status.state == GROUP_STATUS_LEFT;
}

/*
 * Join with a new socket. Prefer to replace an unusable one, so that members
 * live long enough to fill their queues.
 */
static bool call_join(void)
{
	const char *name = any_group();
	int type = *name == 'd' ? SOCK_DGRAM : SOCK_SEQPACKET, fd = any_socket(), tries;

	for (tries = 0; tries < 4 && !is_unusable(fd); tries++)
		fd = any_socket();
	if (tries == 4 && !one_in(4))
		return false;
	if (one_in(8))
		type = SOCK_RAW;
	if (!move_fd(socket(AF_GROUP, type | (one_in(4) ? 0 : SOCK_NONBLOCK), 0), fd))
		return false;
	prepare(fd, name);
	return bind_or_connect(fd, name);
}

static bool call_bind(void)
{
	return bind_or_connect(any_socket(), any_group());
}

static bool call_leave(void)
{
	return !(one_in(2) ? close(any_socket()) : shutdown(any_socket(), below(4)));
}

/* Append a control message. The buffer of @msg must be large enough. */
static void add_cmsg(struct msghdr *msg, int type, void *data, size_t len)
{
	struct cmsghdr *cmsg = (void *)((char *)msg->msg_control + msg->msg_controllen);

	*cmsg = (struct cmsghdr){ CMSG_LEN(len), SOL_GROUP, type };
	memcpy(CMSG_DATA(cmsg), data, len);
	msg->msg_controllen += CMSG_SPACE(len);
}

/* Address the message to some members of the current view of @fd. */
static void add_receivers(struct msghdr *msg, int fd)
{
	struct {
		struct group_view head;
		struct group_member member[SOCKETS];
	} view = {};
	socklen_t len = sizeof(view);

	getsockopt(fd, SOL_GROUP, GROUP_VIEW, &view, &len);
	add_cmsg(msg, GROUP_CMSG_TO, view.member,
		 (1 + below(1 + view.head.members % SOCKETS)) * sizeof(*view.member));
}

/* Divide the @len bytes of the message into a batch. */
static void add_lengths(struct msghdr *msg, size_t len)
{
	unsigned int i, n = ONE_OF(1, 2, 5, GROUP_BATCH_MAX, below(GROUP_BATCH_MAX + 2));
	uint32_t lens[GROUP_BATCH_MAX + 1];

	for (i = 0; i < n; i++) {
		lens[i] = i + 1 < n ? below(2 * len / (n - i) + 1) : len;
		len -= lens[i];
	}
	add_cmsg(msg, GROUP_CMSG_BATCH, lens, n * sizeof(*lens));
}

static bool call_send(void)
{
	int fd = any_socket(), order = below(GROUP_ORDER_LOSSY + 1);
	struct last_received last = last_received[fd - FD_SOCKET];
	struct sockaddr_group any = { AF_GROUP, GROUP_ADDR_ANY };
	struct group_query query = { 1 + below(100), below(3), ONE_OF(0, 1, 50) };
	struct group_reply reply = { last.query,
				     ONE_OF(0, GROUP_REASON_DECLINED) };
	size_t len = any_length(), head = below(len + 1);
	struct iovec iov[] = { { area, head }, { any_buffer(len - head), len - head } };
	uint64_t control[128];
	struct msghdr msg = { .msg_namelen = fuzz_len(sizeof(any)), .msg_iov = iov,
			      .msg_iovlen = 2, .msg_control = control };

	if (one_in(3))
		msg.msg_name = one_in(3) ? &any : &last.from;
	if (one_in(2))
		add_cmsg(&msg, GROUP_CMSG_ORDER, &order, sizeof(order));
	if (one_in(16))
		add_cmsg(&msg, GROUP_CMSG_VIEW, &last.view, sizeof(last.view));
	if (msg.msg_name == &last.from && one_in(2))
		add_cmsg(&msg, GROUP_CMSG_REPLY, &reply, sizeof(reply));
	else if (one_in(5))
		add_cmsg(&msg, GROUP_CMSG_QUERY, &query, sizeof(query));
	else if (one_in(10))
		add_receivers(&msg, fd);
	if (one_in(msg.msg_name ? 20 : 3))
		add_lengths(&msg, len);
	maybe_corrupt(&last.from, sizeof(last.from));
	maybe_corrupt(control, msg.msg_controllen);
	return sendmsg(fd, &msg, one_in(50) ? any_number() : 0) >= 0;
}

static void remember(struct last_received *last, struct msghdr *msg)
{
	struct cmsghdr *c;

	if (msg->msg_namelen)
		memcpy(&last->from, msg->msg_name, sizeof(last->from));
	for (c = CMSG_FIRSTHDR(msg); c; c = CMSG_NXTHDR(msg, c)) {
		if (c->cmsg_level != SOL_GROUP || c->cmsg_len < CMSG_LEN(sizeof(last->view)))
			continue;
		if (c->cmsg_type == GROUP_CMSG_INFO)
			memcpy(&last->view, CMSG_DATA(c), sizeof(last->view));
		if (c->cmsg_type == GROUP_CMSG_QUERY)
			memcpy(&last->query, CMSG_DATA(c), sizeof(last->query));
	}
}

static bool call_receive(void)
{
	int fd = any_socket(), n, max = ONE_OF(1, 4, 30);

	for (n = 0; n < max; n++) {
		int flags = ONE_OF(0, 0, 0, MSG_PEEK, MSG_TRUNC, one_in(8) ? any_number() : 0);
		size_t len = one_in(4) ? any_length() : GROUP_MSG_MAX;
		struct iovec iov = { any_buffer(len), len };
		struct sockaddr_group from = {};
		uint64_t control[64];
		struct msghdr msg = { &from, fuzz_len(sizeof(from) - 8) + 8, &iov, 1, control,
				      one_in(8) ? below(sizeof(control)) : sizeof(control) };

		if (recvmsg(fd, &msg, flags | (one_in(20) ? 0 : MSG_DONTWAIT)) < 0)
			break;
		remember(&last_received[fd - FD_SOCKET], &msg);
	}
	return n;
}

/* Accept a state transfer. Other actions then use its descriptor like a group socket. */
static bool call_accept(void)
{
	int listener = any_socket(), fd, tries;

	for (tries = 0; tries < 8 && !(polled(listener, POLLPRI) & POLLPRI); tries++)
		listener = any_socket();
	if (tries == 8 && !one_in(8))
		return false;
	fd = accept4(listener, NULL, NULL, ONE_OF(0, SOCK_NONBLOCK));
	/* Most transfers complete, so that recipients proceed to read messages. */
	if (fd >= 0 && !one_in(4)) {
		set_timeo(fd, SO_SNDTIMEO, 20);
		set_timeo(fd, SO_RCVTIMEO, 20);
		if (write(fd, area, below(5000)) < 0)
			while (read(fd, area, 5000) > 0)
				;
		shutdown(fd, SHUT_RDWR);
	}
	return move_fd(fd, FD_SOCKET + SOCKETS - 1 - below(3));
}

/* The signal goes to this process, so it must be harmless or invalid. */
static int set_suspend_signal(int fd)
{
	int sig = ONE_OF(0, SIGURG, SIGALRM, -1, SIGRTMAX + 1);

	return setsockopt(fd, SOL_GROUP, GROUP_SUSPEND_SIGNAL, &sig, fuzz_len(sizeof(sig)));
}

static int set_any_group_option(int fd)
{
	int opt = below(20);

	if (opt == GROUP_SUSPEND_SIGNAL)
		return set_suspend_signal(fd);
	return set_number(fd, SOL_GROUP, opt, any_number());
}

static bool call_set(void)
{
	struct group_owner owner = { ONE_OF(-1, 0, 1), ONE_OF(-1, 0, 1),
				     ONE_OF(-1, 0600, 0644, 0666) };
	int fd = any_socket();

	switch (below(6)) {
	case 0:
		return !set_option(fd, SOL_GROUP, GROUP_OWNER, &owner, sizeof(owner));
	case 1:
		return !set_number(fd, SOL_SOCKET, ONE_OF(SO_RCVBUF, SO_SNDBUF), any_length());
	case 2:
		return !set_number(fd, SOL_SOCKET, below(90), any_number());
	case 3:
		return !set_option(fd, SOL_GROUP, GROUP_EVICT,
				   &last_received[fd - FD_SOCKET].from,
				   sizeof(struct sockaddr_group));
	default:
		return !set_any_group_option(fd);
	}
}

static bool call_get(void)
{
	int fd = any_socket();
	struct group_identity id[8] = { { last_received[fd - FD_SOCKET].from } };
	socklen_t len = one_in(2) ? sizeof(id) : below(sizeof(id));
	void *to = one_in(8) ? any_buffer(len) : id;

	switch (below(8)) {
	case 0:
		return !getsockname(fd, to, &len);
	case 1:
		return !getpeername(fd, to, &len);
	case 2:
		return !ioctl(fd, ONE_OF(SIOCINQ, SIOCOUTQ, FIONBIO, FIOASYNC, SIOCGSTAMP_OLD), to);
	case 3:
		/* Skip the newer options, some of which return a new descriptor. */
		return !getsockopt(fd, SOL_SOCKET, below(SO_RCVMARK), to, &len);
	default:
		return !getsockopt(fd, SOL_GROUP, below(20), to, &len);
	}
}

static bool call_poll(void)
{
	struct pollfd p = { any_socket(), POLLIN | POLLOUT | POLLPRI };

	return poll(&p, 1, below(2)) > 0;
}

/* Splice user pages into a socket, or one socket into another through a pipe. */
static bool call_splice(void)
{
	int flags = SPLICE_F_NONBLOCK | ONE_OF(0, SPLICE_F_MORE, SPLICE_F_MOVE), p[2];
	size_t len = any_length();
	struct iovec iov = { any_buffer(len), len };
	ssize_t n;

	if (pipe2(p, O_NONBLOCK))
		return false;
	if (one_in(2))
		n = vmsplice(p[1], &iov, 1, SPLICE_F_NONBLOCK);
	else
		n = splice(any_socket(), NULL, p[1], NULL, len, flags);
	if (n > 0)
		n = splice(p[0], NULL, any_socket(), NULL, fuzz_len(n), flags);
	close(p[0]);
	close(p[1]);
	return n > 0;
}

#endif /* FUZZ_SOCKET_H */
