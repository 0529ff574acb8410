// SPDX-License-Identifier: GPL-2.0
/*
 * An unprivileged user abuses the data path, and exhausts what all users share. The
 * messages of another user must arrive intact. test_hostile.sh runs this on eleven nodes.
 */
#define _GNU_SOURCE
#include <linux/sockios.h>
#include <linux/userfaultfd.h>
#include <pthread.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include "nodes.h"
#include "seed.h"
#include "sockets.h"
#include "harness.h"

NEEDS_GUEST("it exhausts the limits of a user")

enum { NODES = 11, VICTIM = 1001, ATTACKER = 1002, BATCH = 8 };
#define PAGE 4096
#define AREA (GROUP_MSG_MAX + PAGE)
#define COUNT(array) (sizeof(array) / sizeof(*(array)))

/* Around the limits of a cell, a datagram, a page, a compound page and a GSO packet. */
static const size_t sizes[] = { 1,    64,   200,  1000,	 1300,	1500,  4064,
				4065, 4097, 9000, 32769, 65000, 70000, 300000 };
static char buf[AREA];

/* Join @name on @node with the credentials of @uid. */
static int join_as(uid_t uid, int node, const char *name, int mode)
{
	struct group_props props = { .mode = mode };
	int fd;

	enter(node);
	if (setegid(uid) || seteuid(uid))
		abort();
	fd = join_with(name, &props, 0);
	if (seteuid(0) || setegid(0))
		abort();
	set_int(fd, GROUP_LOOPBACK, 0);
	set_timeo(fd, SO_RCVTIMEO, DEADLINE_MS);
	set_timeo(fd, SO_SNDTIMEO, DEADLINE_MS);
	return fd;
}

/* The contents of all messages; message @nr begins at an offset of its own. */
static const char *text(unsigned int nr)
{
	static char all[AREA];

	for (size_t i = *all ? AREA : 0; i < AREA; i++)
		all[i] = random() | !i;
	return all + nr % PAGE;
}

/* Return @len bytes of memory that end at an inaccessible page. */
static char *before_hole(size_t len)
{
	static char *area;

	if (!area) {
		area = mmap(NULL, 2 * AREA, PROT_NONE,
			    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
		mprotect(area, AREA, PROT_READ | PROT_WRITE);
	}
	return area + AREA - len;
}

static bool arrives(int fd, unsigned int nr, size_t len)
{
	return recv(fd, buf, AREA, 0) == len && !memcmp(buf, text(nr), len);
}

static bool all_stable(int fd)
{
	int bytes = -1;

	return !set_int(fd, GROUP_FLUSH, DEADLINE_MS) &&
	       !ioctl(fd, SIOCOUTQ, &bytes) && !bytes;
}

static void vector(struct mmsghdr *m, struct iovec *iov)
{
	for (int i = 0; i < BATCH; i++)
		m[i].msg_hdr =
			(struct msghdr){ .msg_iov = &iov[i], .msg_iovlen = 1 };
}

/* Both users have a group on the nodes 1 and 2, and so share a region. */
FIXTURE(hostile)
{
	int from, to, victim_from, victim_to;
	pid_t child;
};

FIXTURE_SETUP(hostile)
{
	srandom(test_seed());
	ASSERT_EQ(0,
		  setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 65536, 65536 }));
	self->victim_to = join_as(VICTIM, 2, "victim", 0644);
	self->victim_from = join_as(VICTIM, 1, "victim", 0644);
	self->to = join_as(ATTACKER, 2, "attacker", 0600);
	self->from = join_as(ATTACKER, 1, "attacker", 0600);
	ASSERT_LE(0,
		  self->victim_to | self->victim_from | self->to | self->from);
	text(0);
}

FIXTURE_TEARDOWN(hostile)
{
	if (self->child > 0 && !kill(self->child, SIGKILL))
		waitpid(self->child, NULL, 0);
}

/* Pass a message of each size. Return the longest time in ms, or -1 on any failure. */
static long passes(int from, int to)
{
	long longest = 0;

	for (int i = 0; i < COUNT(sizes); i++) {
		uint64_t start = now_ms();

		if (send(from, text(i), sizes[i], 0) != sizes[i] ||
		    !arrives(to, i, sizes[i]))
			return -1;
		if (now_ms() - start > longest)
			longest = now_ms() - start;
	}
	return longest;
}

#define VICTIM_PASSES() passes(self->victim_from, self->victim_to)

TEST_F(hostile, a_fault_ends_a_batch_between_messages)
{
	struct mmsghdr m[BATCH];
	struct iovec iov[BATCH];
	int limit = 4 << 20;

	/* Nobody reads during a batch, so all of it must fit into the credit window. */
	ASSERT_EQ(0, setsockopt(self->to, SOL_SOCKET, SO_RCVBUFFORCE, &limit,
				sizeof(limit)));

	vector(m, iov);
	for (int round = 0; round < 4 * COUNT(sizes); round++) {
		size_t len = sizes[round / 4];
		int bad = len > 70000 ? round % 2 : random() % BATCH;

		for (int i = 0; i < BATCH; i++)
			iov[i] = (struct iovec){ (void *)text(round + i), len };
		iov[bad].iov_base =
			before_hole(round % 2 ? len - 1 : random() % len);
		ASSERT_EQ(bad ?: -1, sendmmsg(self->from, m, BATCH,
					      round & 2 ? MSG_MORE : 0));
		ASSERT_TRUE(bad || errno == EFAULT);
		for (int i = 0; i < bad; i++)
			ASSERT_TRUE(arrives(self->to, round + i, len));
	}
	EXPECT_TRUE(all_stable(self->from));
	EXPECT_EQ(0, drain(self->to));
	EXPECT_LE(0, VICTIM_PASSES());
}

TEST_F(hostile, bad_buffers_lose_no_message)
{
	for (int i = 0; i < 3 * COUNT(sizes); i++) {
		size_t len = sizes[i / 3], part = random() % len;
		char *end = before_hole(part);

		ASSERT_EQ(len, send(self->from, text(i), len, 0));
		ASSERT_EQ(-1, recv(self->to, end, len, i % 2 ? MSG_PEEK : 0));
		ASSERT_EQ(EFAULT, errno);
		ASSERT_EQ(len, recv(self->to, NULL, 0, MSG_PEEK | MSG_TRUNC));
		ASSERT_EQ(part, recv(self->to, end, part, MSG_PEEK));
		ASSERT_EQ(0, memcmp(end, text(i), part));
		if (i % 3) {
			memset(buf, 0, len + PAGE);
			ASSERT_TRUE(arrives(self->to, i, len));
			ASSERT_EQ(0, buf[len]);
		} else {
			ASSERT_EQ(len, recv(self->to, end, part, MSG_TRUNC));
		}
	}
	EXPECT_EQ(0, drain(self->to));
}

TEST_F(hostile, a_fault_in_recvmmsg_loses_no_message)
{
	struct mmsghdr m[BATCH];
	struct iovec iov[BATCH];

	vector(m, iov);
	for (int k = 0; sizes[k] <= 9000; k++) {
		size_t len = sizes[k];
		int bad = 1 + random() % (BATCH - 1);

		for (int i = 0; i < BATCH; i++) {
			ASSERT_EQ(len,
				  send(self->from, text(i), len, MSG_MORE));
			iov[i] = (struct iovec){ buf + i * len, len };
		}
		iov[bad].iov_base = before_hole(len - 1);
		ASSERT_EQ(bad, recvmmsg(self->to, m, BATCH, 0, NULL));
		for (int i = 0; i < bad; i++)
			ASSERT_EQ(0, memcmp(buf + i * len, text(i), len));
		/* The next call reports the error. */
		ASSERT_EQ(-1, recvmmsg(self->to, m, BATCH, 0, NULL));
		ASSERT_EQ(EFAULT, errno);
		for (int i = bad; i < BATCH; i++)
			ASSERT_TRUE(arrives(self->to, i, len));
		ASSERT_EQ(0, polled(self->to, POLLIN));
	}
}

static void on_signal(int sig)
{
}

static void interrupt_often(void)
{
	sigaction(SIGALRM, &(struct sigaction){ .sa_handler = on_signal },
		  NULL);
	ualarm(700, 700);
}

TEST_F(hostile, signals_lose_and_repeat_no_message)
{
	int n = 20 * COUNT(sizes), interrupted = 0, status;

	self->child = fork();
	interrupt_often();
	for (int i = 0; i < n;) {
		size_t len = sizes[i % COUNT(sizes)];

		errno = 0;
		if (self->child ? arrives(self->to, i, len) :
				  send(self->from, text(i), len, 0) == len)
			i++;
		else if (errno == EINTR)
			interrupted++;
		else
			break;
		/* Let the sender run out of credit. */
		for (int k = 0; self->child && i == n / 4 && k < 300; k++)
			pause();
		errno = 0;
	}
	ualarm(0, 0);
	if (!self->child)
		_exit(errno || !interrupted);
	ASSERT_EQ(0, errno);
	ASSERT_EQ(self->child, waitpid(self->child, &status, 0));
	self->child = 0;
	EXPECT_EQ(0, status);
	EXPECT_TRUE(all_stable(self->from));
	EXPECT_EQ(0, drain(self->to));
}

/* Send or receive on the descriptor, whichever socket it stands for at the time. */
static void *use(void *arg)
{
	int fd = (long)arg / 2;

	for (;;) {
		size_t len = sizes[random() % COUNT(sizes)];
		char *at = before_hole(random() % 8 ? len : len / 2);
		int more = random() % 2, n;

		if ((long)arg % 2)
			n = send(fd, at, len, MSG_NOSIGNAL | more * MSG_MORE);
		else
			n = recv(fd, at, len, more * MSG_PEEK);
		if (n <= 0)
			usleep(1000);
	}
	return NULL;
}

TEST_F(hostile, sockets_are_closed_while_threads_use_them)
{
	int fds[] = { self->from, self->to };
	pthread_t thread;

	before_hole(0);
	for (long i = 0; i < 8; i++)
		pthread_create(&thread, NULL, use,
			       (void *)(2L * fds[i % 2] + i / 4));
	for (int i = 0; i < 30; i++) {
		int fd = join_as(ATTACKER, 1 + i % 2, "attacker", 0600);

		ASSERT_LE(0, fd);
		set_timeo(fd, SO_RCVTIMEO, 20);
		set_timeo(fd, SO_SNDTIMEO, 20);
		if (i % 3 || i < 2)
			shutdown(fds[i % 2], i < 2 ? SHUT_RDWR : random() % 3);
		dup2(fd, fds[i % 2]);
		close(fd);
		usleep(random() % 20000);
		if (i % 10 == 9)
			ASSERT_LE(0, VICTIM_PASSES());
	}
}

static char *stuck_page;

static void *stuck_read(void *fd)
{
	return (void *)recv((long)fd, stuck_page, 2 * PAGE, 0);
}

static void *stuck_send(void *fd)
{
	return (void *)send((long)fd, stuck_page, 2 * PAGE, 0);
}

/* A user can get such a page from FUSE. */
TEST_F(hostile, a_copy_that_never_ends_stops_no_other_user)
{
	struct uffdio_register area = { .mode = UFFDIO_REGISTER_MODE_MISSING };
	struct uffdio_api api = { .api = UFFD_API };
	int faults = syscall(SYS_userfaultfd, 0);
	struct uffd_msg fault;
	pthread_t thread;

	if (faults < 0)
		SKIP(return, "this kernel has no userfaultfd");
	stuck_page = mmap(NULL, 2 * PAGE, PROT_READ | PROT_WRITE,
			  MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	*stuck_page = 1;
	area.range = (struct uffdio_range){ (long)stuck_page + PAGE, PAGE };
	ASSERT_EQ(0, ioctl(faults, UFFDIO_API, &api) ||
			     ioctl(faults, UFFDIO_REGISTER, &area));
	ASSERT_EQ(9000, send(self->from, text(0), 9000, 0));
	pthread_create(&thread, NULL, stuck_read, (void *)(long)self->to);
	ASSERT_EQ(sizeof(fault), read(faults, &fault, sizeof(fault)));
	pthread_create(&thread, NULL, stuck_send, (void *)(long)self->from);
	ASSERT_EQ(sizeof(fault), read(faults, &fault, sizeof(fault)));
	for (int i = 0; i < 12; i++)
		ASSERT_LE(0, VICTIM_PASSES());
	/* The reader must still get its message. */
	close(faults);
	while (memcmp(stuck_page, text(0), 2 * PAGE))
		usleep(1000);
}

static size_t bulk_len;

static void *bulk(void *arg)
{
	int fd = (long)arg / 2;

	while (((long)arg % 2 ? recv(fd, NULL, 0, 0) :
				send(fd, buf, bulk_len, 0)) >= 0 ||
	       errno == EAGAIN)
		;
	abort();
}

/* Keep 16 senders of the region blocked, each in a group of its own. */
static void saturate(int ready, size_t len)
{
	pthread_t thread;
	char name[16];
	int fd[32];

	bulk_len = len;
	for (int i = 0; i < 32; i++) {
		sprintf(name, "bulk%d", i / 2);
		fd[i] = join_as(ATTACKER, 1 + i % 2, name, 0600);
	}
	if (setuid(ATTACKER))
		abort();
	for (int i = 0; i < 32; i++)
		pthread_create(&thread, NULL, bulk,
			       (void *)(2L * fd[i] + i % 2));
	usleep(300000);
	if (write(ready, "", 1) == 1)
		pause();
	abort();
}

TEST_F(hostile, a_full_send_window_only_delays_others)
{
	static const size_t lens[] = { 0, 1000, GROUP_MSG_MAX };
	int ready[2];
	long ms;

	ASSERT_EQ(0, pipe(ready));
	/* With a slow link, the window stays full. */
	enter(1);
	ASSERT_EQ(0,
		  system("/usr/bin/tc qdisc add dev eth0 root tbf rate 100mbit "
			 "burst 70k latency 20ms"));
	TH_LOG("alone: at most %ld ms", VICTIM_PASSES());
	for (int i = 0; i < COUNT(lens); i++) {
		self->child = fork();
		if (!self->child)
			saturate(ready[1], lens[i]);
		ASSERT_EQ(1, read(ready[0], buf, 1));
		ms = VICTIM_PASSES();
		TH_LOG("beside %zu bytes: at most %ld ms", lens[i], ms);
		EXPECT_LE(0, ms);
		/* The link needs 220 ms for the window and the message that exceeds it. */
		if (time_scale() == 1)
			EXPECT_GT(800, ms);
		EXPECT_LE(0, close(join_as(VICTIM, 2, "new", 0600)));
		kill(self->child, SIGKILL);
		waitpid(self->child, NULL, 0);
	}
	self->child = 0;
	enter(1);
	EXPECT_EQ(0, system("/usr/bin/tc qdisc del dev eth0 root"));
}

TEST_F(hostile, unread_messages_leave_memory_for_others)
{
	long sent = 0;
	char name[16];
	int i, fd;

	for (i = 0; i < 64; i++) {
		sprintf(name, "unread%d", i);
		if (join_as(ATTACKER, 2, name, 0600) < 0)
			break;
		fd = join_as(ATTACKER, 1, name, 0600);
		set_int(fd, GROUP_LOOPBACK, 1);
		sent += fill(fd, 60000);
		/* Own messages need no credit, and a socket may have 64 MiB of them. */
		sprintf(name, "own%d", i);
		fd = join_as(ATTACKER, 1, name, 0600);
		set_int(fd, GROUP_LOOPBACK, 1);
		sent += fill(fd, 60000);
	}
	TH_LOG("%ld MB sent in %d groups", sent * 60000 / 1000000, 2 * i);
	EXPECT_LE(0, VICTIM_PASSES());
	EXPECT_LE(0, passes(join_as(VICTIM, 1, "new", 0600),
			    join_as(VICTIM, 2, "new", 0600)));
}

static long unreclaimable_kb(void)
{
	FILE *f = fopen("/proc/meminfo", "r");
	long kb = 0;

	while (fgets(buf, 100, f) && sscanf(buf, "SUnreclaim: %ld", &kb) != 1)
		;
	fclose(f);
	return kb;
}

static long items_at(int node)
{
	long n = 0;
	FILE *f;

	enter(node);
	f = popen("gsockctl counters show", "r");
	while (fgets(buf, 100, f))
		sscanf(buf, "rx_items %ld", &n);
	pclose(f);
	return n;
}

/* There are 1,536 regions, and 1,804 sets of two to seven nodes. This takes minutes. */
TEST_F(hostile, others_need_no_free_region)
{
	struct group_props props = { .mode = 0600, .msg_max = 1 };
	int groups = 0, fd[3], last = -1;
	long kb = unreclaimable_kb(), before;
	char name[16];

	if (time_scale() > 1)
		SKIP(return, "too slow for a debug kernel");
	for (int set = 1; set < 1 << NODES; set++) {
		if (__builtin_popcount(set) < 2 ||
		    __builtin_popcount(set) > 7 || set == 7 << 2)
			continue;
		sprintf(name, "set%d", set);
		for (int node = 1; node <= NODES; node++) {
			if (!(set >> (node - 1) & 1))
				continue;
			enter(node);
			ASSERT_EQ(0, seteuid(ATTACKER + set % 2));
			last = group_socket();
			setsockopt(last, SOL_SOCKET, SO_RCVBUF, &(int){ 1 },
				   sizeof(int));
			setsockopt(last, SOL_GROUP, GROUP_PROPS, &props,
				   sizeof(props));
			ASSERT_EQ(0, try_join(last, name));
			ASSERT_EQ(0, seteuid(0));
		}
		ASSERT_EQ(1, send(last, "", 1, 0));
		groups++;
	}
	TH_LOG("%d groups, %ld kB", groups, unreclaimable_kb() - kb);
	for (int i = 0; i < 3; i++)
		fd[i] = join_as(VICTIM, 3 + i, "new", 0644);
	/* The member on node 4 must not block the sender. */
	self->child = fork();
	if (!self->child) {
		while (recv(fd[1], buf, 1, 0) > 0)
			;
		_exit(0);
	}
	/* Node 11 is not in the group, but in the region that it has to take. */
	before = items_at(NODES);
	EXPECT_LE(0, passes(fd[0], fd[2]));
	EXPECT_LT(before + 300, items_at(NODES));
	EXPECT_LE(0, VICTIM_PASSES());
}

TEST_HARNESS_MAIN
