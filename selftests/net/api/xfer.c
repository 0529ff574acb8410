// SPDX-License-Identifier: GPL-2.0
/*
 * State transfer: the transfer descriptor, donor selection, buffering, and
 * resynchronization of slow consumers. One process owns all members. The "xfer"
 * tests run with donor and recipient on one node and on two nodes.
 * test_xfer_ipv6.sh creates the nodes n1 to n3.
 */
#define _GNU_SOURCE
#include <stdio.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include "harness.h"
#include "nodes.h"
#include "sockets.h"

#define SYSCTL "/proc/sys/net/group/"
#define MIB (1 << 20)

static char block[65536], name[32];
static struct group_props props;
static struct group_state state = { .flags = GROUP_XFER_DONATE };
static struct group_event event;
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

/* Join on @node with @props and @state, and return a nonblocking socket. */
static int xfer_member(int node)
{
	int fd;

	enter(node);
	fd = socket(AF_GROUP, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);
	if (setsockopt(fd, SOL_GROUP, GROUP_PROPS, &props, sizeof(props)) ||
	    setsockopt(fd, SOL_GROUP, GROUP_STATE, &state, sizeof(state)) ||
	    try_join(fd, name))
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
	struct pollfd p[2] = { { donor, POLLPRI, 0 },
			       { recipient, POLLPRI, 0 } };
	int *conn[2] = { to, from }, i;

	if (next_state(donor) != GROUP_STATE_DONOR ||
	    next_state(recipient) != GROUP_STATE_RECIPIENT)
		return false;
	while ((p[0].fd >= 0 || p[1].fd >= 0) && poll(p, 2, DEADLINE_MS) > 0) {
		i = !p[0].revents;
		*conn[i] = accept(p[i].fd, NULL, NULL);
		if (*conn[i] < 0 && errno != EAGAIN)
			return false;
		if (*conn[i] < 0)
			continue;
		p[i].fd = -1;
		set_timeo(*conn[i], i ? SO_RCVTIMEO : SO_SNDTIMEO,
			  2 * DEADLINE_MS);
	}
	return p[0].fd < 0 && p[1].fd < 0;
}

/* Read a snapshot up to end of file. Return its size, or -errno. */
static long read_snapshot(int from)
{
	long sum = 0, n;

	while ((n = read(from, block, sizeof(block))) > 0)
		sum += n;
	return n ? -errno : sum;
}

static bool finish(int to, int from)
{
	return write(to, "state", 5) == 5 && !shutdown(to, SHUT_WR) &&
	       read_snapshot(from) == 5;
}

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
	EXPECT_EQ(EOPNOTSUPP, write(self->from, "x", 1) < 0 ? errno : 0);
	EXPECT_EQ(-EOPNOTSUPP, read_snapshot(self->to));
	/* The transfer continues after both group sockets are closed. */
	close(self->a);
	close(self->b);
	EXPECT_EQ(refs + 2, read_stat("/sys/module/gsock/refcnt", ""));
	EXPECT_TRUE(finish(self->to, self->from));
	close(self->to);
	close(self->from);
	EXPECT_EQ(refs, read_stat("/sys/module/gsock/refcnt", ""));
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
	while (write(self->to, block, sizeof(block)) > 0)
		;
	EXPECT_TRUE(errno == EPIPE || errno == ECONNRESET);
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
	fcntl(lazy, F_SETFL, 0);
	EXPECT_EQ(ECONNABORTED, accept(lazy, NULL, NULL) < 0 ? errno : 0);
	fcntl(lazy, F_SETFL, O_NONBLOCK);
	EXPECT_TRUE(transfer(self->a, lazy));
}

/* ---- messages during a transfer ---- */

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
	EXPECT_EQ(GROUP_ST_JOINED, status(self->a).state);
	EXPECT_EQ(GROUP_ST_JOINED, status(self->b).state);
	ASSERT_TRUE(finish(self->to, self->from));
	EXPECT_EQ(3 * MIB, flood(c, -1, 3 * MIB, 5000));
	EXPECT_EQ(GROUP_ST_EVICTED, status(self->b).state);
}

TEST_F(xfer, slow_consumer_is_resynchronized)
{
	int c;

	props.slow_ms = 300 * time_scale();
	props.slow_policy = GROUP_SLOW_RESYNC;
	BEGIN();
	ASSERT_TRUE(finish(self->to, self->from));
	set_int(self->b, GROUP_EVENTS, 1 << GROUP_EV_VIEW);
	c = sender(3);
	EXPECT_EQ(3 * MIB, flood(c, self->a, 3 * MIB, 5000));
	EXPECT_EQ(0, status(self->b).queued);
	enter(3);
	EXPECT_EQ(0, system("gsockctl status | grep -q 'has lost the state'"));
	/* Senders keep waiting for the last replica, which must not be discarded. */
	EXPECT_GT(3 * MIB, flood(c, -1, 3 * MIB, 1500));
	drain(self->a);
	EXPECT_EQ(GROUP_STATE_LOST, next_state(self->b));
	/* The next view event includes the changes of the discarded view. */
	ASSERT_EQ(0, next_view(self->b, &event));
	EXPECT_EQ(3, event.members);
	ASSERT_TRUE(transfer(self->a, self->b));
	ASSERT_EQ(4, send(c, "next", 4, 0));
	EXPECT_EQ(4, next(self->b, block, sizeof(block), NULL));
}

TEST_F(xfer, one_of_two_slow_consumers_keeps_the_state)
{
	props.slow_ms = 300;
	props.slow_policy = GROUP_SLOW_RESYNC;
	BEGIN();
	ASSERT_TRUE(finish(self->to, self->from));
	EXPECT_GT(3 * MIB, flood(sender(3), -1, 3 * MIB, 2000));
	EXPECT_EQ(1, !status(self->a).queued + !status(self->b).queued);
}

/* ---- transfers between nodes only ---- */

FIXTURE(tcp) { int a, b, to, from; };
FIXTURE_VARIANT(tcp) { int node; };
FIXTURE_VARIANT_ADD(tcp, two_nodes) { .node = 2 };
FIXTURE_SETUP(tcp) { prepare(); }
FIXTURE_TEARDOWN(tcp) {}

TEST_F(tcp, connection_is_charged_to_the_donor)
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
	ASSERT_TRUE(
		accept_both(self->a, xfer_member(2), &self->to, &self->from));
	before = read_stat("/tmp/cg2/donor/memory.current", "");
	setsockopt(self->to, SOL_SOCKET, SO_SNDBUFFORCE, &(int){ 2 * MIB },
		   sizeof(int));
	fill(self->to, sizeof(block));
	EXPECT_GT(read_stat("/tmp/cg2/donor/memory.current", ""), before + MIB);
	rmdir("/tmp/cg2/donor");
}

/*
 * Connect from @node to the TCP port of the donor's descriptor @to, and send
 * @len bytes.
 */
static int connect_unauth(int node, int to, int len)
{
	struct sockaddr_storage port;
	socklen_t size = sizeof(port);
	int fd;

	getsockname(to, (void *)&port, &size);
	enter(node);
	fd = socket(port.ss_family, SOCK_STREAM, 0);
	return connect(fd, (void *)&port, size) || write(fd, block, len) != len ? -1 : fd;
}

TEST_F(tcp, unauthenticated_connections_are_harmless)
{
	int i, fd = -1;

	BEGIN();
	for (i = 0; i < 100; i++) {
		fd = connect_unauth(3, self->to, 0);
		ASSERT_LE(0, fd);
	}
	/* The last connection sends the handshake's magic, but no valid token. */
	strcpy(block, "gsock_st");
	ASSERT_EQ(40, write(fd, block, 40));
	EXPECT_EQ(-ECONNRESET, read_snapshot(fd));
	EXPECT_TRUE(transfer(self->a, xfer_member(3)));
	EXPECT_TRUE(wait_for(fd - 1, POLLIN) || wait_for(fd - 1, POLLIN));
}

TEST_F(tcp, anycast_avoids_a_recipient)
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

TEST_F(tcp, unauthenticated_limit_is_per_address)
{
	struct pollfd other = { .events = POLLIN };
	int i, first;

	BEGIN();
	other.fd = connect_unauth(2, self->to, 1);
	ASSERT_LE(0, other.fd);
	first = connect_unauth(3, self->to, 1);
	for (i = 0; i < 8; i++)
		ASSERT_LE(0, connect_unauth(3, self->to, 1));
	EXPECT_EQ(-ECONNRESET, read_snapshot(first));
	EXPECT_EQ(0, poll(&other, 1, 0));
	EXPECT_EQ(-ECONNRESET, read_snapshot(other.fd));
}

/* With SYN cookies, the listener accepts a connection before its first bytes arrive. */
TEST_F(tcp, recipient_is_served_with_syn_cookies)
{
	static const char cookies[] = "/proc/sys/net/ipv4/tcp_syncookies";
	int c;

	BEGIN();
	enter(1);
	if (put_file(cookies, "2"))
		SKIP(return, "this kernel has no SYN cookies");
	ASSERT_EQ(0, shell("/usr/bin/tc qdisc add dev v1 root netem rate 200kbit"));
	c = xfer_member(3);
	EXPECT_TRUE(accept_both(self->a, c, &self->to, &self->from));
	shell("/usr/bin/tc qdisc del dev v1 root");
	enter(1);
	put_file(cookies, "1");
}

/* Regression: a rejoined member without view events lost its state at each later view. */
TEST_F(tcp, state_is_transferred_once_after_a_rejoin)
{
	int c, d;

	BEGIN();
	state.flags = GROUP_XFER_RECEIVE;
	c = xfer_member(3);
	ASSERT_TRUE(transfer(self->a, c));
	set_int(self->a, GROUP_EVENTS, 1 << GROUP_EV_VIEW);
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

/* Must run last: it deletes node 1, whose namespace only the donor's descriptor pins. */
TEST_F(tcp, donor_node_fails)
{
	BEGIN();
	close(self->a);
	ASSERT_EQ(0, shell("/usr/bin/ip netns del n1"));
	EXPECT_EQ(0, poll(&(struct pollfd){ self->from, POLLIN, 0 }, 1, 3000));
	ASSERT_EQ(1, write(self->to, "x", 1));
	ASSERT_EQ(1, read(self->from, block, 1));
	ASSERT_EQ(0, shell("/usr/bin/ip link set v1 down"));
	EXPECT_EQ(-ECONNRESET, read_snapshot(self->from));
	EXPECT_EQ(GROUP_STATE_NONE, next_state(self->b));
}

TEST_HARNESS_MAIN
