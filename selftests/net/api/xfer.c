// SPDX-License-Identifier: GPL-2.0
/*
 * State transfer: the transfer descriptor, donor selection, buffering, and
 * eviction of slow consumers. One process owns all members. The "xfer"
 * tests run with donor and recipient on one node and on two nodes.
 * test_xfer_ipv6.sh creates the nodes n1 to n3.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/userfaultfd.h>
#include <net/if.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <gsock/admin.h>
#include "harness.h"
#include "nodes.h"
#include "sockets.h"

NEEDS_GUEST("it changes global settings")

#define SYSCTL "/proc/sys/net/group/"
#define MIB (1 << 20)

static char block[65536], name[32];
static struct group_props props;
static struct group_xfer state = { .flags = GROUP_XFER_DONATE };
static struct group_event event;
static uid_t uid;
static int home;

static int shell(const char *command)
{
	return setns(home, CLONE_NEWNET) || system(command);
}

/* Return the number after @key in a file (the first number if @key is empty), or -1. */
static long read_stat(const char *path, const char *key)
{
	FILE *f = fopen(path, "r");
	char token[64];
	long n = -1;

	while (f && *key && fscanf(f, "%63s", token) == 1 && strcmp(token, key))
		;
	if (f && fscanf(f, "%ld", &n) != 1)
		n = -1;
	if (f)
		fclose(f);
	return n;
}

/* Join on @node as @uid with @props and @state, and return a nonblocking socket. */
static int xfer_member(int node)
{
	int fd;

	enter(node);
	if (uid && seteuid(uid))
		abort();
	fd = socket(AF_GROUP, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);
	if (setsockopt(fd, SOL_GROUP, GROUP_PROPS, &props, sizeof(props)) ||
	    setsockopt(fd, SOL_GROUP, GROUP_XFER, &state, sizeof(state)) ||
	    try_join(fd, name) || (uid && seteuid(0)))
		abort();
	return fd;
}

/* Join on @node without state transfer and with loopback off. */
static int sender(int node)
{
	int fd;

	enter(node);
	fd = join(name);
	set_int(fd, GROUP_LOOPBACK, 0);
	return fd;
}

/* Read up to the next GROUP_EV_STATE. Return its GROUP_STATE_* kind, or -errno. */
static int next_state(int fd)
{
	int flags, n;

	do {
		n = next(fd, &event, sizeof(event), &flags);
	} while (n >= 0 &&
		 !(flags & MSG_NOTIFICATION && event.type == GROUP_EV_STATE));
	return n < 0 ? n : (int)event.state;
}

/*
 * Read both state events and accept the transfer on both sides. Return true on
 * success.
 */
static bool accept_both(int donor, int recipient, int *to, int *from)
{
	if (next_state(donor) != GROUP_STATE_DONOR ||
	    next_state(recipient) != GROUP_STATE_RECIPIENT ||
	    !(polled(donor, POLLPRI) & polled(recipient, POLLPRI) & POLLPRI))
		return false;
	*to = accept(donor, NULL, NULL);
	*from = accept(recipient, NULL, NULL);
	set_timeo(*to, SO_SNDTIMEO, 2 * DEADLINE_MS);
	set_timeo(*from, SO_RCVTIMEO, 2 * DEADLINE_MS);
	return *to >= 0 && *from >= 0;
}

/* Read a snapshot up to end of file. Return its size, or -errno. */
static long read_snapshot(int from)
{
	long sum = 0, n;

	while ((n = read(from, block, sizeof(block))) > 0)
		sum += n;
	return n ? -errno : sum;
}

/* Write and read a whole snapshot, without confirming it. */
static bool copy(int to, int from)
{
	return write(to, "state", 5) == 5 && !shutdown(to, SHUT_WR) &&
	       read_snapshot(from) == 5;
}

static bool finish(int to, int from)
{
	return copy(to, from) && !shutdown(from, SHUT_RD);
}

/* Write until an error occurs, and return its errno. */
static int write_all(int to)
{
	while (write(to, block, sizeof(block)) > 0)
		;
	return errno;
}

#define ERRNO(call) ((call) < 0 ? errno : 0)

static bool transfer(int donor, int recipient)
{
	int to, from;

	return accept_both(donor, recipient, &to, &from) && finish(to, from) &&
	       !close(to) && !close(from);
}

/*
 * Send up to @max bytes, and stop if the send is blocked for @ms. Drain @reader
 * meanwhile, unless it is -1. Return the number of bytes sent.
 */
static long flood(int fd, int reader, long max, int ms)
{
	struct pollfd p[2] = { { fd, POLLOUT, 0 }, { reader, POLLIN, 0 } };
	long sum = 0;

	while (sum < max && poll(p, 2, ms * time_scale()) > 0) {
		if (p[1].revents && !drain(reader))
			break;
		if (send(fd, block, sizeof(block), MSG_DONTWAIT) > 0)
			sum += sizeof(block);
	}
	return sum;
}

static struct group_status status(int fd)
{
	struct group_status st = { 0 };

	status_of(fd, &st);
	return st;
}

/*
 * @a, on node 1, is the donor and writes to @to. The recipient @b reads from
 * @from.
 */
FIXTURE(xfer)
{
	int a, b, to, from;
};
FIXTURE_VARIANT(xfer)
{
	int node;
};
FIXTURE_VARIANT_ADD(xfer, same_node) { .node = 1 };
FIXTURE_VARIANT_ADD(xfer, two_nodes) { .node = 2 };

static void prepare(void)
{
	home = open("/proc/self/ns/net", O_RDONLY);
	snprintf(name, sizeof(name), "xfer%d", getpid());
}

FIXTURE_SETUP(xfer)
{
	prepare();
}

FIXTURE_TEARDOWN(xfer)
{
	setns(home, CLONE_NEWNET);
	put_file(SYSCTL "max_state_idle_ms", "30000");
	put_file(SYSCTL "max_state_kbytes", "65536");
}

#define BEGIN()                                                      \
	do {                                                         \
		self->a = xfer_member(1);                            \
		ASSERT_EQ(GROUP_STATE_NONE, next_state(self->a));    \
		self->b = xfer_member(variant->node);                \
		ASSERT_TRUE(accept_both(self->a, self->b, &self->to, \
					&self->from));               \
	} while (0)

/* ---- the descriptor ---- */

TEST_F(xfer, descriptor_is_a_stream_that_pins_the_module)
{
	socklen_t len = sizeof(int);
	long refs = read_stat("/sys/module/gsock/refcnt", "");
	int type = 0;

	BEGIN();
	EXPECT_EQ(EINVAL, accept(self->a, NULL, NULL) < 0 ? errno : 0);
	EXPECT_EQ(EOPNOTSUPP, accept(self->to, NULL, NULL) < 0 ? errno : 0);
	EXPECT_EQ(EOPNOTSUPP, accept(self->from, NULL, NULL) < 0 ? errno : 0);
	getsockopt(self->to, SOL_SOCKET, SO_TYPE, &type, &len);
	EXPECT_EQ(SOCK_STREAM, type);
	getsockopt(self->to, SOL_SOCKET, SO_DOMAIN, &type, &len);
	EXPECT_EQ(AF_GROUP, type);
	EXPECT_EQ(EOPNOTSUPP, write(self->from, "x", 1) < 0 ? errno : 0);
	EXPECT_EQ(-EOPNOTSUPP, read_snapshot(self->to));
	/* The descriptors outlive the group sockets. The recipient's leave aborts. */
	close(self->a);
	close(self->b);
	EXPECT_EQ(refs + 2, read_stat("/sys/module/gsock/refcnt", ""));
	EXPECT_EQ(ECONNRESET, write_all(self->to));
	EXPECT_EQ(-ECONNRESET, read_snapshot(self->from));
	close(self->to);
	close(self->from);
	EXPECT_EQ(refs, read_stat("/sys/module/gsock/refcnt", ""));
}

/* Passing descriptors would bypass the limits and garbage collection of AF_UNIX. */
TEST_F(xfer, descriptor_passes_no_control_messages)
{
	struct {
		struct cmsghdr head;
		int fd;
	} ctl = { { CMSG_LEN(sizeof(int)), SOL_SOCKET, SCM_RIGHTS }, 0 };
	struct iovec iov = { block, 1 };
	struct msghdr msg = { NULL, 0, &iov, 1, &ctl, sizeof(ctl), 0 };

	BEGIN();
	EXPECT_EQ(EOPNOTSUPP, ERRNO(sendmsg(self->to, &msg, 0)));
}

TEST_F(xfer, credit_bounds_a_nonblocking_donor)
{
	long sent = 0, n;

	BEGIN();
	EXPECT_EQ(0, polled(self->from, POLLIN));
	EXPECT_EQ(EAGAIN, ERRNO(recv(self->from, block, 1, MSG_DONTWAIT)));
	ASSERT_EQ(POLLOUT, wait_for(self->to, POLLOUT));
	while ((n = send(self->to, block, sizeof(block), MSG_DONTWAIT)) > 0)
		sent += n;
	EXPECT_EQ(EAGAIN, errno);
	EXPECT_EQ(MIB, sent);
	EXPECT_EQ(0, polled(self->to, POLLOUT));
	ASSERT_EQ(POLLIN, wait_for(self->from, POLLIN));
	EXPECT_EQ(EFAULT, ERRNO(syscall(SYS_read, self->from, NULL, 1)));
	for (n = 0; n < MIB / 2; n += sizeof(block))
		ASSERT_EQ(sizeof(block),
			  recv(self->from, block, sizeof(block), MSG_WAITALL));
	EXPECT_EQ(POLLOUT, wait_for(self->to, POLLOUT));
	close(self->from);
	EXPECT_TRUE(wait_for(self->to, 0) & POLLERR);
}

TEST_F(xfer, child_donates_after_its_parent_has_left)
{
	int i, result;

	BEGIN();
	close(self->a);
	if (!fork()) {
		for (i = 0; i < 3 * MIB; i += sizeof(block))
			if (write(self->to, block, sizeof(block)) !=
			    sizeof(block))
				_exit(1);
		_exit(shutdown(self->to, SHUT_WR));
	}
	close(self->to);
	EXPECT_EQ(3 * MIB, read_snapshot(self->from));
	EXPECT_EQ(0, shutdown(self->from, SHUT_RD));
	wait(&result);
	EXPECT_EQ(0, result);
	EXPECT_TRUE(transfer(self->b, xfer_member(1)));
}

TEST_F(xfer, child_donates_by_sendfile_and_splice)
{
	int file = memfd_create("state", 0), pipes[2], result;

	BEGIN();
	ASSERT_EQ(0, ftruncate(file, MIB) || pipe(pipes));
	if (!fork())
		_exit(sendfile(self->to, file, NULL, MIB) != MIB ||
		      write(pipes[1], "end", 3) != 3 ||
		      splice(pipes[0], NULL, self->to, NULL, 3, 0) != 3 ||
		      shutdown(self->to, SHUT_WR));
	close(self->to);
	EXPECT_EQ(MIB + 3, read_snapshot(self->from));
	EXPECT_EQ(0, splice(self->from, NULL, pipes[1], NULL, 1, 0));
	wait(&result);
	EXPECT_EQ(0, result);
}

TEST_F(xfer, partial_snapshot_never_reads_as_eof)
{
	int pipes[2];

	BEGIN();
	ASSERT_EQ(0, pipe(pipes));
	ASSERT_EQ(4, write(self->to, "half", 4));
	close(self->to);
	EXPECT_EQ(-ECONNRESET, read_snapshot(self->from));
	EXPECT_EQ(-ECONNRESET, read_snapshot(self->from));
	EXPECT_EQ(-1, splice(self->from, NULL, pipes[1], NULL, 1, 0));
	EXPECT_TRUE(transfer(self->a, self->b));
}

TEST_F(xfer, recipient_confirms_only_after_eof)
{
	BEGIN();
	EXPECT_EQ(ENOTCONN, ERRNO(shutdown(self->from, SHUT_RD)));
	ASSERT_TRUE(copy(self->to, self->from));
	EXPECT_EQ(EPIPE, ERRNO(write(self->to, "x", 1)));
	EXPECT_EQ(EOPNOTSUPP, ERRNO(shutdown(self->from, SHUT_WR)));
	EXPECT_EQ(0, shutdown(self->from, SHUT_RD));
	EXPECT_EQ(0, shutdown(self->from, SHUT_RD));
	EXPECT_EQ(0, read_snapshot(self->from));
}

/* A member that fails to install the state must not spread its old one. */
TEST_F(xfer, close_without_confirming_requests_the_state_again)
{
	int i;

	BEGIN();
	ASSERT_TRUE(copy(self->to, self->from));
	/* Donors rotate, so one of two further members would be assigned to @b. */
	state.flags = GROUP_XFER_RECEIVE;
	for (i = 0; i < 2; i++)
		ASSERT_TRUE(transfer(self->a, xfer_member(3)));
	ASSERT_EQ(3, send(sender(3), "old", 3, 0));
	close(self->from);
	ASSERT_EQ(GROUP_EV_STATE,
		  next(self->b, &event, sizeof(event), NULL) > 3 ? event.type :
								   -1);
	ASSERT_EQ(GROUP_STATE_RECIPIENT, event.state);
	ASSERT_EQ(GROUP_STATE_DONOR, next_state(self->a));
	EXPECT_TRUE(finish(accept(self->a, NULL, NULL),
			   accept(self->b, NULL, NULL)));
}

TEST_F(xfer, library_transfers_a_buffer)
{
	static char big[MIB / 2];
	void *data = NULL;
	size_t len = 0;

	memset(big + 70000, 'x', 70000);
	BEGIN();
	ASSERT_EQ(0, gsock_state_send(self->to, big, sizeof(big)));
	EXPECT_EQ(-EMSGSIZE, gsock_state_recv(self->from, 99999, &data, &len));
	EXPECT_EQ(-ENOTCONN, gsock_state_confirm(self->from));
	close(self->from);
	ASSERT_TRUE(accept_both(self->a, self->b, &self->to, &self->from));
	EXPECT_EQ(-EINVAL, gsock_state_accept(self->b));
	ASSERT_EQ(0, gsock_state_send(self->to, big, sizeof(big)));
	ASSERT_EQ(0, gsock_state_recv(self->from, sizeof(big), &data, &len));
	ASSERT_EQ(sizeof(big), len);
	EXPECT_EQ(0, memcmp(big, data, len));
	EXPECT_EQ(0, gsock_state_confirm(self->from));
}

TEST_F(xfer, library_refuses_the_group_socket)
{
	void *data;
	size_t len;

	BEGIN();
	EXPECT_EQ(-EINVAL, gsock_state_send(self->a, "state", 5));
	EXPECT_EQ(-EINVAL, gsock_state_recv(self->a, 99, &data, &len));
	EXPECT_EQ(-EINVAL, gsock_state_confirm(self->b));
	EXPECT_EQ(-EINVAL,
		  gsock_state_confirm(socket(AF_UNIX, SOCK_STREAM, 0)));
	EXPECT_EQ(GROUP_STATUS_JOINED, status(self->a).state);
	EXPECT_EQ(0, status(self->a).sent);
}

TEST_F(xfer, recipient_can_donate_before_it_closes)
{
	BEGIN();
	close(self->a);
	ASSERT_TRUE(finish(self->to, self->from));
	EXPECT_TRUE(transfer(self->b, xfer_member(1)));
}

TEST_F(xfer, donor_stalls)
{
	setns(home, CLONE_NEWNET);
	put_file(SYSCTL "max_state_idle_ms", "2000");
	BEGIN();
	EXPECT_EQ(-ECONNRESET, read_snapshot(self->from));
	EXPECT_TRUE(transfer(self->a, self->b));
}

/* A SIGPIPE would kill this test. */
TEST_F(xfer, recipient_stalls)
{
	int file = memfd_create("state", 0);

	setns(home, CLONE_NEWNET);
	put_file(SYSCTL "max_state_idle_ms", "2000");
	BEGIN();
	EXPECT_EQ(ECONNRESET, write_all(self->to));
	ASSERT_EQ(0, ftruncate(file, 1));
	EXPECT_EQ(-1, sendfile(self->to, file, NULL, 1));
	shutdown(self->to, SHUT_WR);
	EXPECT_EQ(-ECONNRESET, read_snapshot(self->from));
	EXPECT_TRUE(transfer(self->a, self->b));
}

/* ---- donor selection and scheduling ---- */

TEST_F(xfer, first_message_is_in_the_first_state)
{
	self->a = xfer_member(1);
	ASSERT_TRUE(wait_for(self->a, POLLOUT));
	ASSERT_EQ(5, send(sender(variant->node), "early", 5, 0));
	EXPECT_EQ(GROUP_STATE_NONE, next_state(self->a));
	EXPECT_EQ(5, next(self->a, block, sizeof(block), NULL));
}

TEST_F(xfer, max_recipients_queues_further_recipients)
{
	struct pollfd p = { .events = POLLIN };
	int lazy;

	props.max_recipients = 1;
	self->a = xfer_member(1);
	ASSERT_EQ(GROUP_STATE_NONE, next_state(self->a));
	state.flags = GROUP_XFER_RECEIVE;
	lazy = xfer_member(variant->node);
	ASSERT_EQ(GROUP_STATE_DONOR, next_state(self->a));
	p.fd = xfer_member(variant->node);
	EXPECT_EQ(0, poll(&p, 1, 1000));
	/* The first recipient misses the accept() deadline, and so declines. */
	ASSERT_EQ(1, poll(&p, 1, 3 * DEADLINE_MS));
	EXPECT_EQ(ECONNABORTED, accept(self->a, NULL, NULL) < 0 ? errno : 0);
	EXPECT_TRUE(transfer(self->a, p.fd));
	ASSERT_EQ(GROUP_STATE_RECIPIENT, next_state(lazy));
	EXPECT_EQ(ECONNABORTED, accept(lazy, NULL, NULL) < 0 ? errno : 0);
	EXPECT_TRUE(transfer(self->a, lazy));
}

/* ---- offers that are not accepted ---- */

/* Call accept() while no descriptor is free, and return its errno. */
static int accept_without_descriptors(int fd)
{
	struct rlimit limit;
	int err;

	getrlimit(RLIMIT_NOFILE, &limit);
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 0, limit.rlim_max });
	err = ERRNO(accept(fd, NULL, NULL));
	setrlimit(RLIMIT_NOFILE, &limit);
	return err;
}

/* Return true if @fd becomes readable once the time to accept an offer has passed. */
static bool readable_after_deadline(int fd)
{
	struct pollfd p = { fd, POLLIN, 0 };

	return poll(&p, 1, GROUP_ACCEPT_MS + DEADLINE_MS) == 1;
}

/* @a reads its offer to donate to @b. Later members do not donate. */
#define OFFER()                                                    \
	do {                                                       \
		self->a = xfer_member(1);                          \
		ASSERT_EQ(GROUP_STATE_NONE, next_state(self->a));  \
		state.flags = GROUP_XFER_RECEIVE;                  \
		self->b = xfer_member(variant->node);              \
		ASSERT_EQ(GROUP_STATE_DONOR, next_state(self->a)); \
	} while (0)

TEST_F(xfer, offer_follows_a_failed_accept_of_the_donor)
{
	OFFER();
	ASSERT_EQ(EMFILE, accept_without_descriptors(self->a));
	ASSERT_EQ(GROUP_STATE_RECIPIENT, next_state(self->b));
	EXPECT_EQ(-ECONNRESET, read_snapshot(accept(self->b, NULL, NULL)));
	EXPECT_TRUE(transfer(self->a, self->b));
}

TEST_F(xfer, offer_follows_a_failed_accept_of_the_recipient)
{
	OFFER();
	ASSERT_LE(0, accept(self->a, NULL, NULL));
	ASSERT_EQ(GROUP_STATE_RECIPIENT, next_state(self->b));
	ASSERT_EQ(EMFILE, accept_without_descriptors(self->b));
	ASSERT_TRUE(readable_after_deadline(self->b));
	EXPECT_TRUE(transfer(self->a, self->b));
}

TEST_F(xfer, offer_is_repeated_only_to_a_recipient_that_reads)
{
	OFFER();
	ASSERT_FALSE(readable_after_deadline(self->a));

	/* The recipient continues, and skips the offer that has expired. */
	ASSERT_EQ(GROUP_STATE_RECIPIENT, next_state(self->b));
	ASSERT_TRUE(readable_after_deadline(self->b));
	EXPECT_TRUE(transfer(self->a, self->b));
}

/* With the later snapshot, @b would apply the messages between the two offers twice. */
TEST_F(xfer, offer_that_was_skipped_gets_no_later_snapshot)
{
	OFFER();
	ASSERT_EQ(GROUP_STATE_RECIPIENT, next_state(self->b));
	self->from = accept(self->b, NULL, NULL);
	set_timeo(self->from, SO_RCVTIMEO, GROUP_ACCEPT_MS / 2);

	EXPECT_TRUE(transfer(self->a, xfer_member(3)));
	ASSERT_EQ(-ECONNRESET, read_snapshot(self->from));
	EXPECT_TRUE(transfer(self->a, self->b));
}

TEST_F(xfer, offer_ends_recvmmsg)
{
	struct iovec iov = { block, sizeof(block) };
	struct mmsghdr one = { .msg_hdr = { .msg_iov = &iov, .msg_iovlen = 1 } };
	struct mmsghdr two[] = { one, one };

	self->a = xfer_member(1);
	ASSERT_EQ(GROUP_STATE_NONE, next_state(self->a));
	xfer_member(variant->node);
	xfer_member(variant->node);

	ASSERT_EQ(0, fcntl(self->a, F_SETFL, 0));
	for (int i = 0; i < 2; i++) {
		ASSERT_EQ(1, recvmmsg(self->a, two, 2, 0, NULL));
		EXPECT_LE(0, accept(self->a, NULL, NULL));
	}
}

/* ---- messages during a transfer ---- */

/* Send @fd a multicast and a unicast from @from, and wait until both are queued. */
static bool queue_two(int from, int fd)
{
	uint64_t end = now_ms() + DEADLINE_MS;
	struct sockaddr_group to;

	if (gsock_self(fd, &to) || send(from, "all", 3, 0) != 3 ||
	    gsock_send_to(from, &to, "u", 1, GROUP_ORDER_DEFAULT, 0))
		return false;
	while (status(fd).queued < 2 && now_ms() < end)
		poll(NULL, 0, 1);
	return status(fd).queued == 2;
}

TEST_F(xfer, recipient_reads_nothing_until_it_confirms)
{
	struct epoll_event ev = { .events = EPOLLIN | EPOLLET };
	int ep = epoll_create1(0), len = -1;

	BEGIN();
	ASSERT_TRUE(queue_two(self->a, self->b));
	ASSERT_TRUE(copy(self->to, self->from));
	ASSERT_EQ(0, epoll_ctl(ep, EPOLL_CTL_ADD, self->b, &ev));
	EXPECT_EQ(0, epoll_wait(ep, &ev, 1, 0));
	EXPECT_EQ(0, ioctl(self->b, FIONREAD, &len) || len);
	EXPECT_EQ(EAGAIN, ERRNO(recv(self->b, block, 9, 0)));
	ASSERT_EQ(0, shutdown(self->from, SHUT_RD));
	EXPECT_EQ(1, epoll_wait(ep, &ev, 1, DEADLINE_MS));
	EXPECT_EQ(2, drain(self->b));
}

TEST_F(xfer, recipient_that_leaves_skips_the_multicasts)
{
	BEGIN();
	ASSERT_TRUE(queue_two(self->a, self->b));
	ASSERT_EQ(0, shutdown(self->b, SHUT_WR));
	ASSERT_EQ(0, fcntl(self->b, F_SETFL, 0));
	set_timeo(self->b, SO_RCVTIMEO, DEADLINE_MS);
	EXPECT_EQ(1, recv(self->b, block, 9, 0));
	EXPECT_EQ(0, recv(self->b, block, 9, 0));
}

TEST_F(xfer, state_bytes_bounds_queued_messages)
{
	uint64_t end = now_ms() + DEADLINE_MS;
	long sent;
	int c;

	props.state_bytes = 16 * MIB;
	setns(home, CLONE_NEWNET);
	put_file(SYSCTL "max_state_kbytes", "8192");
	BEGIN();
	c = sender(3);
	sent = flood(c, -1, 32 * MIB, 500);
	EXPECT_GT(sent, MIB + MIB / 8);
	EXPECT_LE(sent, 8 * MIB);
	EXPECT_EQ(8 * MIB, status(self->b).limit_bytes);
	ASSERT_TRUE(finish(self->to, self->from));
	EXPECT_EQ(sent / sizeof(block), drain(self->b));
	while (status(self->b).limit_bytes > 2 * MIB && now_ms() < end) {
		drain(self->a);
		send(c, "", 1, 0);
		next(self->b, block, 1, NULL);
	}
	EXPECT_LT(status(self->b).limit_bytes, 2 * MIB);
}

TEST_F(xfer, slow_ms_bounds_a_recipient_that_stops_reading)
{
	uint64_t began;

	props.slow_ms = 1000 * time_scale();
	BEGIN();
	began = now_ms();
	ASSERT_EQ(ECONNRESET, write_all(self->to));
	EXPECT_GE(now_ms() - began, props.slow_ms);
	EXPECT_LT(now_ms() - began, 2 * props.slow_ms);
	EXPECT_EQ(3 * MIB, flood(sender(3), self->a, 3 * MIB, 500));

	/* The recipient continues. */
	EXPECT_EQ(-ECONNRESET, read_snapshot(self->from));
	EXPECT_TRUE(transfer(self->a, self->b));
}

TEST_F(xfer, no_eviction_while_a_transfer_progresses)
{
	int c, i;

	props.slow_ms = 100;
	setns(home, CLONE_NEWNET);
	put_file(SYSCTL "max_state_idle_ms", "3000");
	BEGIN();
	c = sender(3);
	for (i = 0; i < 10; i++) {
		flood(c, -1, 32 * MIB, 500 / time_scale());
		ASSERT_EQ(1, write(self->to, "x", 1));
		ASSERT_EQ(1, read(self->from, block, 1));
	}
	EXPECT_EQ(GROUP_STATUS_JOINED, status(self->a).state);
	EXPECT_EQ(GROUP_STATUS_JOINED, status(self->b).state);
	ASSERT_TRUE(finish(self->to, self->from));
	EXPECT_EQ(3 * MIB, flood(c, -1, 3 * MIB, 5000));
	EXPECT_EQ(GROUP_STATUS_EVICTED, status(self->b).state);
}

TEST_F(xfer, evicted_slow_consumer_joins_again_and_gets_the_state)
{
	int c;

	props.slow_ms = 300 * time_scale();
	BEGIN();
	ASSERT_TRUE(finish(self->to, self->from));

	/* Only the donor reads, and the sender continues without the other member. */
	c = sender(3);
	EXPECT_EQ(3 * MIB, flood(c, self->a, 3 * MIB, 5000));
	drain(self->a);
	EXPECT_EQ(-ECONNRESET, next_state(self->b));
	EXPECT_EQ(GROUP_STATUS_EVICTED, status(self->b).state);

	close(self->b);
	self->b = xfer_member(variant->node);
	ASSERT_TRUE(transfer(self->a, self->b));
	ASSERT_EQ(4, send(c, "next", 4, 0));
	EXPECT_EQ(4, next(self->b, block, sizeof(block), NULL));
}

/* ---- transfers between nodes only ---- */

FIXTURE(remote)
{
	int a, b, to, from;
};
FIXTURE_VARIANT(remote)
{
	int node;
};
FIXTURE_VARIANT_ADD(remote, two_nodes){ .node = 2 };
FIXTURE_SETUP(remote)
{
	prepare();
}
FIXTURE_TEARDOWN(remote)
{
	setns(home, CLONE_NEWNET);
	put_file(SYSCTL "max_state_idle_ms", "30000");
}

TEST_F(remote, buffer_is_charged_to_the_donor)
{
	long before;

	mkdir("/tmp/cg2", 0700);
	mount("none", "/tmp/cg2", "cgroup2", 0, NULL);
	put_file("/tmp/cg2/cgroup.subtree_control", "+memory");
	mkdir("/tmp/cg2/donor", 0700);
	ASSERT_EQ(0, put_file("/tmp/cg2/donor/cgroup.procs", "0"));
	self->a = xfer_member(1);
	ASSERT_EQ(0, put_file("/tmp/cg2/cgroup.procs", "0"));
	ASSERT_EQ(GROUP_STATE_NONE, next_state(self->a));
	before = read_stat("/tmp/cg2/donor/memory.current", "");
	ASSERT_TRUE(
		accept_both(self->a, xfer_member(2), &self->to, &self->from));
	EXPECT_GT(read_stat("/tmp/cg2/donor/memory.current", ""), before + MIB);
	rmdir("/tmp/cg2/donor");
}

/* Return a socket that listens on TCP port @port of @node, for IPv4 and IPv6. */
static int tcp_listen(int node, int port)
{
	struct sockaddr_in6 addr = { AF_INET6, .sin6_port = htons(port) };
	int fd;

	enter(node);
	fd = socket(AF_INET6, SOCK_STREAM, 0);
	return bind(fd, (void *)&addr, sizeof(addr)) || listen(fd, 8) ? -1 : fd;
}

/* Any user can listen on the TCP port with the number of the bearer's UDP port. */
TEST_F(remote, tcp_listener_is_not_contacted)
{
	int squatter = tcp_listen(1, GSOCK_PORT_DEFAULT);

	ASSERT_LE(0, squatter);
	BEGIN();
	EXPECT_TRUE(finish(self->to, self->from));
	EXPECT_EQ(0, polled(squatter, POLLIN));
}

/* A page whose faults are never resolved. An ordinary page precedes it. */
static char *stuck;

/* The core reads the first int of an option before it locks the socket, and the rest after. */
static void *hold_socket_lock(void *fd)
{
	setsockopt(*(int *)fd, SOL_SOCKET, SO_LINGER, stuck - sizeof(int), sizeof(struct linger));
	return NULL;
}

static void *hold_read_lock(void *fd)
{
	return (void *)read(*(int *)fd, stuck, 1);
}

/* No timer or worker waits for a lock that a program can hold in a page fault. */
TEST_F(remote, locked_descriptor_times_out)
{
	struct uffdio_register area = { .mode = UFFDIO_REGISTER_MODE_MISSING };
	int faults = syscall(SYS_userfaultfd, 0), i;
	struct uffdio_api api = { .api = UFFD_API };
	struct uffd_msg fault;
	pthread_t thread;

	if (faults < 0)
		SKIP(return, "this kernel has no userfaultfd");
	stuck = mmap(NULL, 2 * getpagesize(), PROT_READ | PROT_WRITE,
		     MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	stuck += getpagesize();
	area.range = (struct uffdio_range){ (long)stuck, getpagesize() };
	ASSERT_EQ(0, ioctl(faults, UFFDIO_API, &api) ||
			     ioctl(faults, UFFDIO_REGISTER, &area));
	put_file(SYSCTL "max_state_idle_ms", "2000");
	BEGIN();
	ASSERT_EQ(1, write(self->to, "x", 1));
	for (i = 0; i < 2; i++) {
		pthread_create(&thread, NULL,
			       i ? hold_socket_lock : hold_read_lock,
			       &self->from);
		ASSERT_EQ(sizeof(fault), read(faults, &fault, sizeof(fault)));
	}
	EXPECT_EQ(ECONNRESET, write_all(self->to));
	EXPECT_TRUE(transfer(self->a, xfer_member(2)));
}

/* Set the limit of all namespaces together, and those of nodes 1 and 2. */
static int set_user_kbytes(long kbytes)
{
	char text[24];
	int node, err;

	sprintf(text, "%ld", kbytes);
	err = setns(home, CLONE_NEWNET) ||
	      put_file(SYSCTL "max_user_kbytes", text);
	for (node = 1; node <= 2; node++) {
		enter(node);
		err |= put_file(SYSCTL "max_user_kbytes", text);
	}
	return err;
}

/* Transfers have no common table. Only the user's own memory limit bounds them. */
TEST_F(remote, one_user_cannot_exhaust_transfers)
{
	long limit = read_stat(SYSCTL "max_user_kbytes", "");
	int recipient[81], i;

	props.msg_max = 64;
	uid = 65534;
	ASSERT_EQ(0, set_user_kbytes(4 * MIB));
	for (i = 0; i < ARRAY_SIZE(recipient); i++) {
		snprintf(name, sizeof(name), "hog%d", i);
		ASSERT_EQ(GROUP_STATE_NONE, next_state(xfer_member(1)));
		recipient[i] = xfer_member(2);
		ASSERT_EQ(GROUP_STATE_RECIPIENT, next_state(recipient[i]));
		if (i == ARRAY_SIZE(recipient) - 1)
			set_user_kbytes(1024);
		ASSERT_EQ(i < ARRAY_SIZE(recipient) - 1 ? 0 : EDQUOT,
			  ERRNO(accept(recipient[i], NULL, NULL)));
	}
	uid = 0;
	strcpy(name, "victim");
	self->a = xfer_member(1);
	ASSERT_EQ(GROUP_STATE_NONE, next_state(self->a));
	EXPECT_TRUE(transfer(self->a, xfer_member(2)));
	set_user_kbytes(limit);
}

/* A descriptor pins memory, also after its member has been closed. */
TEST_F(remote, descriptor_outlives_its_member_but_not_its_charge)
{
	long limit = read_stat(SYSCTL "max_user_kbytes", "");
	int conn = 0, i;

	props.msg_max = 64;
	props.mode = 0666;
	self->a = xfer_member(1);
	ASSERT_EQ(GROUP_STATE_NONE, next_state(self->a));
	uid = 65533;
	ASSERT_EQ(0, set_user_kbytes(16 * 1024));
	for (i = 0; i < 20 && conn >= 0; i++) {
		int fd = socket(AF_GROUP, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);

		ASSERT_EQ(0, seteuid(uid));
		ASSERT_EQ(0, setsockopt(fd, SOL_GROUP, GROUP_XFER, &state,
					sizeof(state)));
		conn = try_join(fd, name);
		ASSERT_EQ(0, seteuid(0));
		if (!conn && next_state(fd) == GROUP_STATE_RECIPIENT)
			conn = -ERRNO(accept(fd, NULL, NULL));
		close(fd);
	}
	set_user_kbytes(limit);
	EXPECT_GT(i, 1);
	EXPECT_EQ(-EDQUOT, conn);
}

#define SPEED_BYTES (32 * MIB)
#define TCP_RUNS 4

/* Return the time in ms that SPEED_BYTES take from @to to @from, or -1. */
static long time_copy(int to, int from)
{
	uint64_t start = now_ms();
	long n;

	if (!fork()) {
		for (n = 0; n < SPEED_BYTES; n += sizeof(block))
			if (write(to, block, sizeof(block)) != sizeof(block))
				_exit(1);
		_exit(shutdown(to, SHUT_WR));
	}
	n = read_snapshot(from);
	wait(NULL);
	return n == SPEED_BYTES ? now_ms() - start : -1;
}

TEST_F(remote, speed_compared_with_tcp)
{
	struct sockaddr_in6 n2 = { AF_INET6, htons(9),
				   .sin6_addr.s6_addr = { 0xfd, [15] = 2 } };
	int listener = tcp_listen(2, 9), fd, i;
	long tcp_ms = 0, xfer_ms;

	enter(1);
	/* Single runs of TCP differ by up to a fifth. */
	for (i = 0; i < TCP_RUNS; i++) {
		fd = socket(AF_INET6, SOCK_STREAM, 0);
		ASSERT_EQ(0, connect(fd, (void *)&n2, sizeof(n2)));
		tcp_ms += time_copy(fd, accept(listener, NULL, NULL));
	}
	tcp_ms /= TCP_RUNS;
	BEGIN();
	xfer_ms = time_copy(self->to, self->from);
	TH_LOG("32 MiB: TCP %ld ms, state transfer %ld ms", tcp_ms, xfer_ms);
	ASSERT_LT(0, xfer_ms);
	/* TCP handles 64 KiB at once here, the engine each datagram. Debug kernels differ. */
	if (time_scale() == 1)
		EXPECT_LE(xfer_ms, 5 * tcp_ms);
}

TEST_F(remote, anycast_avoids_a_recipient)
{
	struct sockaddr_group any = { AF_GROUP, .sgr_kind = GROUP_ADDR_ANY };
	int i, d;

	BEGIN();
	d = sender(2);
	for (i = 0; i < 4; i++) {
		ASSERT_EQ(1, sendto(d, "?", 1, 0, (void *)&any, sizeof(any)));
		ASSERT_EQ(1, next(self->a, block, 9, NULL));
	}
}

TEST_F(remote, recipient_ignores_its_event)
{
	uint64_t end = now_ms() + 4 * DEADLINE_MS;
	int unreported;

	self->a = xfer_member(1);
	ASSERT_EQ(GROUP_STATE_NONE, next_state(self->a));
	self->b = xfer_member(2);
	ASSERT_EQ(GROUP_STATE_RECIPIENT, next_state(self->b));
	ASSERT_TRUE(queue_two(self->a, self->b));
	/* At the deadline the multicast is dropped, and the unicast is released. */
	EXPECT_EQ(0, polled(self->b, POLLIN));
	ASSERT_EQ(1, poll(&(struct pollfd){ self->b, POLLIN, 0 }, 1,
			  2 * DEADLINE_MS));
	EXPECT_EQ(1, recv(self->b, block, 9, 0));
	/* Only the next offer follows. It stays unread, so it is the last. */
	ASSERT_EQ(POLLIN, wait_for(self->b, POLLIN));
	ASSERT_EQ(sizeof(event), recv(self->b, &event, sizeof(event), MSG_PEEK));
	EXPECT_EQ(GROUP_STATE_RECIPIENT, event.state);
	do
		unreported = system(
			"gsockctl status | grep -q 'node n2.*has no state'");
	while (unreported && now_ms() < end && !poll(NULL, 0, 2000));
	EXPECT_EQ(0, unreported);
}

/* The program has not noticed that its first transfer has failed. */
TEST_F(remote, next_transfer_replaces_an_unfinished_one)
{
	BEGIN();
	ASSERT_EQ(3, send(self->a, "old", 3, 0));
	ASSERT_EQ(3, next(self->a, block, 9, NULL));
	/* A flush waits only on a blocking socket. */
	ASSERT_EQ(0, fcntl(self->a, F_SETFL, 0));
	ASSERT_EQ(0, gsock_flush(self->a, DEADLINE_MS));
	ASSERT_EQ(0, fcntl(self->a, F_SETFL, O_NONBLOCK));
	set_int(self->a, GROUP_EVENTS, GROUP_EV_VIEW);
	ASSERT_EQ(0, shell("/usr/bin/ip link set v2 down"));
	EXPECT_EQ(0, next_view(self->a, &event));
	ASSERT_EQ(0, shell("/usr/bin/ip link set v2 up"));
	ASSERT_EQ(GROUP_STATE_DONOR, next_state(self->a));
	ASSERT_EQ(sizeof(event), next(self->b, &event, sizeof(event), NULL));
	EXPECT_EQ(GROUP_STATE_RECIPIENT, event.state);
}

/* Regression: a rejoined member without view events lost its state at each later view. */
TEST_F(remote, state_is_transferred_once_after_a_rejoin)
{
	int c, d;

	BEGIN();
	state.flags = GROUP_XFER_RECEIVE;
	c = xfer_member(3);
	ASSERT_TRUE(transfer(self->a, c));
	set_int(self->a, GROUP_EVENTS, GROUP_EV_VIEW);
	ASSERT_EQ(0, shell("/usr/bin/ip link set v3 down"));
	EXPECT_EQ(0, next_view(self->a, &event));
	/* A transfer between the two other nodes is not affected. */
	EXPECT_TRUE(finish(self->to, self->from));
	close(self->b);
	ASSERT_EQ(0, shell("/usr/bin/ip link set v3 up"));
	ASSERT_TRUE(transfer(self->a, c));
	ASSERT_EQ(1, send(self->a, "1", 1, 0));
	d = sender(3);
	ASSERT_EQ(2, send(d, "22", 2, 0));
	EXPECT_EQ(1, next(c, block, 9, NULL));
	EXPECT_EQ(2, next(c, block, 9, NULL));
}

/* The detection time that lib.sh sets, and a margin. */
#define FAILURE_MS ((600 + 200) * time_scale())

/* Cut the link of @node, and return the time. */
static uint64_t cut(int node)
{
	struct ifreq req = { .ifr_name = { 'v', '0' + node } };

	if (setns(home, CLONE_NEWNET) ||
	    ioctl(socket(AF_INET, SOCK_DGRAM, 0), SIOCSIFFLAGS, &req))
		abort();
	return now_ms();
}

TEST_F(remote, recipient_node_fails)
{
	uint64_t start;

	BEGIN();
	start = cut(2);
	EXPECT_EQ(ECONNRESET, write_all(self->to));
	TH_LOG("the donor failed after %d ms", (int)(now_ms() - start));
	EXPECT_LE(now_ms() - start, FAILURE_MS);
	EXPECT_EQ(-ECONNRESET, read_snapshot(self->from));
	ASSERT_EQ(0, shell("/usr/bin/ip link set v2 up"));
	EXPECT_TRUE(transfer(self->a, self->b));
}

/* Must run last: it deletes node 1, whose namespace only the donor's descriptor pins. */
TEST_F(remote, donor_node_fails)
{
	uint64_t start;

	BEGIN();
	close(self->a);
	ASSERT_EQ(0, shell("/usr/bin/ip netns del n1"));
	EXPECT_EQ(0, poll(&(struct pollfd){ self->from, POLLIN, 0 }, 1, 3000));
	ASSERT_EQ(1, write(self->to, "x", 1));
	ASSERT_EQ(1, read(self->from, block, 1));
	start = cut(1);
	EXPECT_EQ(-ECONNRESET, read_snapshot(self->from));
	TH_LOG("the recipient failed after %d ms", (int)(now_ms() - start));
	EXPECT_LE(now_ms() - start, FAILURE_MS);
	EXPECT_EQ(GROUP_STATE_NONE, next_state(self->b));
}

TEST_HARNESS_MAIN
