// SPDX-License-Identifier: GPL-2.0
/*
 * The descriptor of a state transfer, its limits, and slow readers that take the state
 * again. One process is all members. Each test runs with donor and taker on one node,
 * and on two. test_xfer_ipv6.sh makes the nodes n1 to n3.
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

/* The number behind the word @key in a file, or -1. */
static long figure(const char *path, const char *key)
{
	FILE *f = fopen(path, "r");
	char word[64];
	long n = -1;

	while (f && *key && fscanf(f, "%63s", word) == 1 && strcmp(word, key))
		;
	if (f && fscanf(f, "%ld", &n) != 1)
		n = -1;
	if (f)
		fclose(f);
	return n;
}

/* A member with @props and @state. Its calls do not wait. */
static int sharer(int node)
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

/* A member without a state that reads nothing. */
static int sender(int node)
{
	int fd;

	enter(node);
	fd = join(name);
	set_int(fd, GROUP_LOOPBACK, 0);
	return fd;
}

/* Reads up to the next event about the state: GROUP_STATE_*, or a negative errno. */
static int told(int fd)
{
	int flags, n;

	do {
		n = next(fd, &event, sizeof(event), &flags);
	} while (n >= 0 &&
		 !(flags & MSG_NOTIFICATION && event.type == GROUP_EV_STATE));
	return n < 0 ? n : (int)event.state;
}

/* Donor and taker read their events, and accept. Returns whether both have an end. */
static bool meet(int donor, int taker, int *to, int *from)
{
	struct pollfd p[2] = { { donor, POLLPRI, 0 }, { taker, POLLPRI, 0 } };
	int *end[2] = { to, from }, i;

	if (told(donor) != GROUP_STATE_DONOR ||
	    told(taker) != GROUP_STATE_RECIPIENT)
		return false;
	while ((p[0].fd >= 0 || p[1].fd >= 0) && poll(p, 2, DEADLINE_MS) > 0) {
		i = !p[0].revents;
		*end[i] = accept(p[i].fd, NULL, NULL);
		if (*end[i] < 0 && errno != EAGAIN)
			return false;
		if (*end[i] < 0)
			continue;
		p[i].fd = -1;
		set_timeo(*end[i], i ? SO_RCVTIMEO : SO_SNDTIMEO,
			  2 * DEADLINE_MS);
	}
	return p[0].fd < 0 && p[1].fd < 0;
}

/* Reads a state: its bytes, or a negative errno. */
static long slurp(int from)
{
	long sum = 0, n;

	while ((n = read(from, block, sizeof(block))) > 0)
		sum += n;
	return n ? -errno : sum;
}

static bool finish(int to, int from)
{
	return write(to, "state", 5) == 5 && !shutdown(to, SHUT_WR) &&
	       slurp(from) == 5;
}

static bool transfer(int donor, int taker)
{
	int to, from;

	return meet(donor, taker, &to, &from) && finish(to, from) &&
	       !close(to) && !close(from);
}

/*
 * Sends up to @most bytes, until it has had to wait for @ms; @reader reads them, unless
 * it is -1. Returns the bytes sent.
 */
static long flood(int fd, int reader, long most, int ms)
{
	struct pollfd p[2] = { { fd, POLLOUT, 0 }, { reader, POLLIN, 0 } };
	long sum = 0;

	while (sum < most && poll(p, 2, ms * time_scale()) > 0) {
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

/* @a on node 1 is the donor, and writes to @to. @b reads from @from. */
FIXTURE(copy) { int a, b, to, from; };
FIXTURE_VARIANT(copy) { int node; };
FIXTURE_VARIANT_ADD(copy, near) { .node = 1 };
FIXTURE_VARIANT_ADD(copy, far) { .node = 2 };

static void prepare(void)
{
	home = open("/proc/self/ns/net", O_RDONLY);
	snprintf(name, sizeof(name), "copy%d", getpid());
}

FIXTURE_SETUP(copy) { prepare(); }

FIXTURE_TEARDOWN(copy)
{
	setns(home, CLONE_NEWNET);
	put_file(SYSCTL "max_state_idle_ms", "30000");
	put_file(SYSCTL "max_state_kbytes", "65536");
}

#define BEGIN() do {							\
	self->a = sharer(1);						\
	ASSERT_EQ(GROUP_STATE_NONE, told(self->a));			\
	self->b = sharer(variant->node);				\
	ASSERT_TRUE(meet(self->a, self->b, &self->to, &self->from));	\
} while (0)

/* ---- the descriptor ---- */

TEST_F(copy, is_a_stream_that_holds_the_module)
{
	socklen_t len = sizeof(int);
	long refs = figure("/sys/module/gsock/refcnt", "");
	int type = 0;

	BEGIN();
	EXPECT_EQ(EINVAL, accept(self->a, NULL, NULL) < 0 ? errno : 0);
	EXPECT_EQ(EOPNOTSUPP, accept(self->to, NULL, NULL) < 0 ? errno : 0);
	EXPECT_EQ(EOPNOTSUPP, accept(self->from, NULL, NULL) < 0 ? errno : 0);
	getsockopt(self->to, SOL_SOCKET, SO_TYPE, &type, &len);
	EXPECT_EQ(SOCK_STREAM, type);
	EXPECT_EQ(EOPNOTSUPP, write(self->from, "x", 1) < 0 ? errno : 0);
	EXPECT_EQ(-EOPNOTSUPP, slurp(self->to));
	/* The transfer goes on without its members. */
	close(self->a);
	close(self->b);
	EXPECT_EQ(refs + 2, figure("/sys/module/gsock/refcnt", ""));
	EXPECT_TRUE(finish(self->to, self->from));
	close(self->to);
	close(self->from);
	EXPECT_EQ(refs, figure("/sys/module/gsock/refcnt", ""));
}

TEST_F(copy, child_gives_by_sendfile_and_splice)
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
	EXPECT_EQ(MIB + 3, slurp(self->from));
	EXPECT_EQ(0, splice(self->from, NULL, pipes[1], NULL, 1, 0));
	wait(&result);
	EXPECT_EQ(0, result);
}

TEST_F(copy, half_a_state_never_reads_as_0)
{
	int pipes[2];

	BEGIN();
	ASSERT_EQ(0, pipe(pipes));
	ASSERT_EQ(4, write(self->to, "half", 4));
	close(self->to);
	EXPECT_EQ(-ECONNRESET, slurp(self->from));
	EXPECT_EQ(-ECONNRESET, slurp(self->from));
	EXPECT_EQ(-1, splice(self->from, NULL, pipes[1], NULL, 1, 0));
	EXPECT_TRUE(transfer(self->a, self->b));
}

TEST_F(copy, taker_can_give_before_it_has_closed)
{
	BEGIN();
	close(self->a);
	ASSERT_TRUE(finish(self->to, self->from));
	EXPECT_TRUE(transfer(self->b, sharer(1)));
}

TEST_F(copy, donor_stalls)
{
	setns(home, CLONE_NEWNET);
	put_file(SYSCTL "max_state_idle_ms", "2000");
	BEGIN();
	EXPECT_EQ(-ECONNRESET, slurp(self->from));
	EXPECT_TRUE(transfer(self->a, self->b));
}

/* SIGPIPE would end this test. */
TEST_F(copy, taker_stalls)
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
	EXPECT_EQ(-ECONNRESET, slurp(self->from));
	EXPECT_TRUE(transfer(self->a, self->b));
}

/* ---- who gives, and when ---- */

TEST_F(copy, member_that_has_kept_most_begins)
{
	state.view.epoch = 5;
	self->b = sharer(1);
	state.position = 1;
	self->a = sharer(variant->node);
	EXPECT_EQ(GROUP_STATE_NONE, told(self->a));
	EXPECT_TRUE(transfer(self->a, self->b));
}

TEST_F(copy, first_message_is_in_the_first_state)
{
	self->a = sharer(1);
	ASSERT_TRUE(wait_for(self->a, POLLOUT));
	ASSERT_EQ(5, send(sender(variant->node), "early", 5, 0));
	EXPECT_EQ(GROUP_STATE_NONE, told(self->a));
	EXPECT_EQ(5, next(self->a, block, sizeof(block), NULL));
}

TEST_F(copy, takers_wait_their_turn)
{
	struct pollfd p = { .events = POLLIN };
	int lazy;

	props.max_recipients = 1;
	self->a = sharer(1);
	ASSERT_EQ(GROUP_STATE_NONE, told(self->a));
	state.flags = GROUP_XFER_RECEIVE;
	lazy = sharer(variant->node);
	ASSERT_EQ(GROUP_STATE_DONOR, told(self->a));
	p.fd = sharer(variant->node);
	EXPECT_EQ(0, poll(&p, 1, 1000));
	/* The first one does not accept, so it has declined. */
	ASSERT_EQ(1, poll(&p, 1, 3 * DEADLINE_MS));
	EXPECT_EQ(ECONNABORTED, accept(self->a, NULL, NULL) < 0 ? errno : 0);
	EXPECT_TRUE(transfer(self->a, p.fd));
	ASSERT_EQ(GROUP_STATE_RECIPIENT, told(lazy));
	fcntl(lazy, F_SETFL, 0);
	EXPECT_EQ(ECONNABORTED, accept(lazy, NULL, NULL) < 0 ? errno : 0);
	fcntl(lazy, F_SETFL, O_NONBLOCK);
	EXPECT_TRUE(transfer(self->a, lazy));
}

/* ---- messages meanwhile ---- */

TEST_F(copy, messages_wait_within_a_bound_of_their_own)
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

TEST_F(copy, nobody_is_evicted_for_a_transfer_that_moves)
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

TEST_F(copy, slow_reader_takes_the_state_again)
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
	/* The last member that has the state is waited for. */
	EXPECT_GT(3 * MIB, flood(c, -1, 3 * MIB, 1500));
	drain(self->a);
	EXPECT_EQ(GROUP_STATE_LOST, told(self->b));
	/* The next view makes up for the one that was dropped. */
	ASSERT_EQ(0, next_view(self->b, &event));
	EXPECT_EQ(3, event.members);
	ASSERT_TRUE(transfer(self->a, self->b));
	ASSERT_EQ(4, send(c, "next", 4, 0));
	EXPECT_EQ(4, next(self->b, block, sizeof(block), NULL));
}

TEST_F(copy, one_of_two_slow_readers_keeps_the_state)
{
	props.slow_ms = 300;
	props.slow_policy = GROUP_SLOW_RESYNC;
	BEGIN();
	ASSERT_TRUE(finish(self->to, self->from));
	EXPECT_GT(3 * MIB, flood(sender(3), -1, 3 * MIB, 2000));
	EXPECT_EQ(1, !status(self->a).queued + !status(self->b).queued);
}

/* The kernel declines for a member without the state, though the asker has no room. */
TEST_F(copy, question_is_declined_later)
{
	struct {
		struct cmsghdr head;
		struct group_query ask;
	} ctl = { { sizeof(ctl), SOL_GROUP, GROUP_CMSG_QUERY }, { .id = 1 } };
	struct msghdr msg = { .msg_control = &ctl,
			      .msg_controllen = sizeof(ctl) };

	state.flags = GROUP_XFER_RECEIVE;
	self->a = sharer(1);
	ASSERT_EQ(GROUP_STATE_NONE, told(self->a));
	self->b = sharer(variant->node);
	ASSERT_EQ(GROUP_STATE_WAIT, told(self->b));
	set_int(self->a, GROUP_LOOPBACK, 0);
	flood(self->b, -1, 32 * MIB, 200);
	do {
		poll(NULL, 0, 200);
	} while (fill(self->b, 0));
	ASSERT_EQ(0, sendmsg(self->a, &msg, 0));
	poll(NULL, 0, 200);
	do {
		ASSERT_TRUE(wait_for(self->a, POLLIN));
		msg.msg_controllen = sizeof(ctl);
	} while (!recvmsg(self->a, &msg, 0) && !msg.msg_controllen);
	EXPECT_EQ(GROUP_CMSG_REPLY, ctl.head.cmsg_type);
}

/* ---- between nodes only ---- */

FIXTURE(tcp) { int a, b, to, from; };
FIXTURE_VARIANT(tcp) { int node; };
FIXTURE_VARIANT_ADD(tcp, far) { .node = 2 };
FIXTURE_SETUP(tcp) { prepare(); }
FIXTURE_TEARDOWN(tcp) {}

TEST_F(tcp, donor_pays_for_its_end)
{
	long before;

	mkdir("/tmp/cg2", 0700);
	mount("none", "/tmp/cg2", "cgroup2", 0, NULL);
	put_file("/tmp/cg2/cgroup.subtree_control", "+memory");
	mkdir("/tmp/cg2/donor", 0700);
	ASSERT_EQ(0, put_file("/tmp/cg2/donor/cgroup.procs", "0"));
	self->a = sharer(1);
	ASSERT_EQ(0, put_file("/tmp/cg2/cgroup.procs", "0"));
	ASSERT_EQ(GROUP_STATE_NONE, told(self->a));
	ASSERT_TRUE(meet(self->a, sharer(2), &self->to, &self->from));
	before = figure("/tmp/cg2/donor/memory.current", "");
	setsockopt(self->to, SOL_SOCKET, SO_SNDBUFFORCE, &(int){ 2 * MIB },
		   sizeof(int));
	fill(self->to, sizeof(block));
	EXPECT_GT(figure("/tmp/cg2/donor/memory.current", ""), before + MIB);
	rmdir("/tmp/cg2/donor");
}

/* Connects from @node to the port of the donor's end @to, and sends @len bytes. */
static int stranger(int node, int to, int len)
{
	struct sockaddr_storage port;
	socklen_t size = sizeof(port);
	int fd;

	getsockname(to, (void *)&port, &size);
	enter(node);
	fd = socket(port.ss_family, SOCK_STREAM, 0);
	return connect(fd, (void *)&port, size) || write(fd, block, len) != len ? -1 : fd;
}

TEST_F(tcp, strangers_get_nothing_and_hold_up_nobody)
{
	int i, fd = -1;

	BEGIN();
	for (i = 0; i < 100; i++) {
		fd = stranger(3, self->to, 0);
		ASSERT_LE(0, fd);
	}
	/* The last one begins as a taker does, and has no token. */
	strcpy(block, "gsock_st");
	ASSERT_EQ(40, write(fd, block, 40));
	EXPECT_EQ(-ECONNRESET, slurp(fd));
	EXPECT_TRUE(transfer(self->a, sharer(3)));
	EXPECT_TRUE(wait_for(fd - 1, POLLIN) || wait_for(fd - 1, POLLIN));
}

TEST_F(tcp, message_to_any_avoids_a_member_that_takes_the_state)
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

TEST_F(tcp, stranger_pushes_out_only_its_own_connections)
{
	struct pollfd other = { .events = POLLIN };
	int i, first;

	BEGIN();
	other.fd = stranger(2, self->to, 1);
	ASSERT_LE(0, other.fd);
	first = stranger(3, self->to, 1);
	for (i = 0; i < 8; i++)
		ASSERT_LE(0, stranger(3, self->to, 1));
	EXPECT_EQ(-ECONNRESET, slurp(first));
	EXPECT_EQ(0, poll(&other, 1, 0));
	EXPECT_EQ(-ECONNRESET, slurp(other.fd));
}

/* With SYN cookies the listener gets a connection before its first bytes. */
TEST_F(tcp, taker_is_served_while_strangers_fill_the_queue)
{
	static const char cookies[] = "/proc/sys/net/ipv4/tcp_syncookies";
	int c;

	BEGIN();
	enter(1);
	if (put_file(cookies, "2"))
		SKIP(return, "this kernel has no SYN cookies");
	ASSERT_EQ(0, shell("/usr/bin/tc qdisc add dev v1 root netem rate 200kbit"));
	c = sharer(3);
	EXPECT_TRUE(meet(self->a, c, &self->to, &self->from));
	shell("/usr/bin/tc qdisc del dev v1 root");
	enter(1);
	put_file(cookies, "1");
}

/* It reads no views, and used to lose its state with each view after its return. */
TEST_F(tcp, node_is_cut_off_and_comes_back)
{
	int c, d;

	BEGIN();
	state.flags = GROUP_XFER_RECEIVE;
	c = sharer(3);
	ASSERT_TRUE(transfer(self->a, c));
	set_int(self->a, GROUP_EVENTS, 1 << GROUP_EV_VIEW);
	ASSERT_EQ(0, shell("/usr/bin/ip link set v3 down"));
	EXPECT_EQ(0, next_view(self->a, &event));
	/* A transfer between two other nodes goes on. */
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

/* Last, since it ends node 1. The donor's end is all that holds the namespace. */
TEST_F(tcp, node_of_the_donor_goes)
{
	BEGIN();
	close(self->a);
	ASSERT_EQ(0, shell("/usr/bin/ip netns del n1"));
	EXPECT_EQ(0, poll(&(struct pollfd){ self->from, POLLIN, 0 }, 1, 3000));
	ASSERT_EQ(1, write(self->to, "x", 1));
	ASSERT_EQ(1, read(self->from, block, 1));
	ASSERT_EQ(0, shell("/usr/bin/ip link set v1 down"));
	EXPECT_EQ(-ECONNRESET, slurp(self->from));
	EXPECT_EQ(GROUP_STATE_NONE, told(self->b));
}

TEST_HARNESS_MAIN
