// SPDX-License-Identifier: GPL-2.0
/*
 * Priority inversion: a user who is preempted or throttled in a system call must not
 * delay the node's work for others. stall.sh runs this with preempt=full, on one CPU
 * and in virtual time.
 */
#define _GNU_SOURCE
#include <glob.h>
#include <netinet/in.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <gsock/admin.h>
#include "harness.h"
#include "holds.h"

NEEDS_GUEST("it creates cgroups, and uses real-time priority")

#define CGROUPS "/tmp/cg2"
#define THROTTLED CGROUPS "/throttled"
#define NOBODY 65534
/* An inversion lasts for most of a second, and the work itself for a few ms. */
#define DELAY_MAX_MS 100
/* The user stops at an arbitrary instruction, so one round may miss a fault. */
#define ROUNDS 16

static struct gsock_ctx *user_ctx;
static int user_fd;

/* Start an unprivileged process that repeats @call until it is killed. */
static pid_t start_user(void (*call)(void))
{
	pid_t pid = fork();

	if (pid)
		return pid;
	if (setuid(NOBODY) || gsock_ctx_new(&user_ctx))
		_exit(1);
	for (;;)
		call();
}

/* Kill a child. Return false if it had ended by itself. */
static bool stop(pid_t pid)
{
	int status;

	kill(pid, SIGKILL);
	return waitpid(pid, &status, 0) == pid && status == W_EXITCODE(0, SIGKILL);
}

static int give_priority(pid_t pid, int priority)
{
	struct sched_param param = { priority };

	return sched_setscheduler(pid, SCHED_FIFO | SCHED_RESET_ON_FORK, &param);
}

static int set_realtime(int priority)
{
	return give_priority(0, priority);
}

static void set_option(void)
{
	set_int(user_fd, GROUP_INFO, 0);
}

/* Start a process that preempts whoever wakes it through @fd, and keeps the CPU. */
static pid_t start_busy_reader(int fd)
{
	pid_t pid = fork();
	uint64_t end;

	if (pid)
		return pid;
	if (set_realtime(1) || !wait_for(fd, POLLIN))
		_exit(1);

	end = now_ms() + 2 * DELAY_MAX_MS;
	while (now_ms() < end)
		;
	pause();
	_exit(1);
}

/*
 * MSG_MORE leaves the wake-ups to the next caller, who is the user. In either order of
 * the wake-ups, a busy reader comes before the urgent one.
 */
TEST(wake_up_does_not_wait_for_a_preempted_user)
{
	pid_t first = start_busy_reader(join("wake"));
	int urgent = join("wake");
	pid_t last = start_busy_reader(join("wake"));
	int sender = join("wake");
	uint64_t start;
	pid_t user;

	user_fd = group_socket();
	user = start_user(set_option);
	EXPECT_EQ(0, set_realtime(2));

	/* The urgent reader must be asleep when the message is sent. */
	start = now_ms() + 50;
	if (!fork()) {
		set_realtime(1);
		poll(NULL, 0, 50);
		send(sender, "x", 1, MSG_MORE);
		poll(NULL, 0, 50);
		_exit(0);
	}
	EXPECT_EQ(POLLIN, wait_for(urgent, POLLIN));
	EXPECT_GT(start + DELAY_MAX_MS, now_ms());

	kill(first, SIGKILL);
	EXPECT_TRUE(stop(last));
	EXPECT_TRUE(stop(first));
	EXPECT_TRUE(stop(user));
}

static void send_datagram(void)
{
	send(user_fd, "x", 1, 0);
}

static void receive_datagram(void)
{
	recv(user_fd, NULL, 0, 0);
}

/* Return a UDP socket that is connected to itself, or -1. */
static int udp_loop(void)
{
	struct sockaddr_in addr = { AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	socklen_t len = sizeof(addr);

	if (bind(fd, (struct sockaddr *)&addr, len) ||
	    getsockname(fd, (struct sockaddr *)&addr, &len) ||
	    connect(fd, (struct sockaddr *)&addr, len))
		return -1;
	return fd;
}

#define STOP_MS 50

/* Start a process that loses a hold at once, and has asked to be killed after STOP_MS. */
static pid_t start_overstaying_holder(int round)
{
	pid_t pid = fork();
	char name[32];
	int fd;

	if (pid) {
		give_priority(pid, 3);
		return pid;
	}

	snprintf(name, sizeof(name), "overstay%d", round);
	fd = join_as_holder(name, STOP_MS);
	if (set_hold(fd, STOP_MS, GROUP_HOLD_HELD | GROUP_HOLD_KILL) || evict_self(fd))
		_exit(1);
	pause();
	_exit(1);
}

/*
 * A softirq that wakes a more urgent task leaves further softirqs to ksoftirqd. Before
 * Linux 6.5, soft timers then wait for that task, which the sender keeps from running.
 */
TEST(kill_does_not_wait_for_ksoftirqd)
{
	pid_t holder, sender, reader;
	int round, status;
	uint64_t start;

	user_fd = udp_loop();
	ASSERT_LE(0, user_fd);
	ASSERT_EQ(0, set_realtime(4));

	sender = start_user(send_datagram);
	reader = start_user(receive_datagram);
	EXPECT_EQ(0, give_priority(sender, 1));
	EXPECT_EQ(0, give_priority(reader, 2));

	for (round = 0; round < ROUNDS; round++) {
		start = now_ms();
		holder = start_overstaying_holder(round);
		EXPECT_EQ(holder, waitpid(holder, &status, 0));
		EXPECT_GT(STOP_MS + DELAY_MAX_MS, now_ms() - start);
		EXPECT_EQ(W_EXITCODE(0, SIGKILL), status);
	}

	EXPECT_TRUE(stop(sender));
	EXPECT_TRUE(stop(reader));
}

static void dump_peers(void)
{
	struct gsock_rec *peers;

	if (gsock_peer_list(user_ctx, &peers))
		_exit(1);
	gsock_rec_free(peers);
}

static void get_node(void)
{
	struct gsock_rec *node;

	if (gsock_node_get(user_ctx, &node))
		_exit(1);
	gsock_rec_free(node);
}

static void read_sysfs(void)
{
	char text[16];

	if (pread(user_fd, text, sizeof(text), 0) < 0 && errno != ENODEV && errno != ENOENT)
		_exit(1);
}

/* Wait until sysfs has @n groups. Open a file of the first, or return 0 if @n is 0. */
static int await_sysfs_groups(size_t n)
{
	uint64_t end = now_ms() + DEADLINE_MS;
	int fd = -1;

	while (fd < 0 && now_ms() < end) {
		glob_t files = {};

		poll(NULL, 0, 5);
		glob("/sys/class/group/group*/members", 0, NULL, &files);
		if (files.gl_pathc == n)
			fd = n ? open(files.gl_pathv[0], O_RDONLY) : 0;
		globfree(&files);
	}
	return fd;
}

/* Let @pid run until it has used up a CPU limit of 1 ms in a second. */
static int throttle(pid_t pid)
{
	char text[16];

	snprintf(text, sizeof(text), "%d", pid);
	if (put_file(THROTTLED "/cpu.max", "1000 1000000") ||
	    put_file(THROTTLED "/cgroup.procs", text))
		return -1;
	return poll(NULL, 0, 30);
}

FIXTURE(throttled) { struct gsock_ctx *admin; };
FIXTURE_VARIANT(throttled) { void (*call)(void); };
FIXTURE_VARIANT_ADD(throttled, netlink_dump) { dump_peers };
FIXTURE_VARIANT_ADD(throttled, netlink_get) { get_node };
FIXTURE_VARIANT_ADD(throttled, sysfs_read) { read_sysfs };

FIXTURE_SETUP(throttled)
{
	mkdir(CGROUPS, 0755);
	if (access(CGROUPS "/cgroup.procs", F_OK)) {
		ASSERT_EQ(0, mount("none", CGROUPS, "cgroup2", 0, NULL));
	}
	ASSERT_EQ(0, put_file(CGROUPS "/cgroup.subtree_control", "+cpu"));
	ASSERT_EQ(0, mkdir(THROTTLED, 0755));
	ASSERT_EQ(0, gsock_ctx_new(&self->admin));
}

FIXTURE_TEARDOWN(throttled)
{
	gsock_ctx_free(self->admin);
	rmdir(THROTTLED);
}

TEST_F(throttled, user_delays_neither_evictions_nor_the_administrator)
{
	static const unsigned char no_peer[4] = { 192, 0, 2, 1 };

	for (int round = 0; round < ROUNDS; round++) {
		uint64_t start, delay_ms;
		int shown, victim;
		pid_t user;

		ASSERT_EQ(0, await_sysfs_groups(0));
		ASSERT_LE(0, shown = join("shown"));
		ASSERT_LE(0, user_fd = await_sysfs_groups(1));
		user = start_user(variant->call);
		EXPECT_EQ(0, throttle(user));

		/* The directory that the user may be reading is removed first. */
		start = now_ms();
		EXPECT_EQ(0, shutdown(shown, SHUT_WR));
		poll(NULL, 0, 5);
		victim = join("victim");
		EXPECT_EQ(0, evict_self(victim));
		EXPECT_TRUE(wait_for(victim, 0) & POLLHUP);
		EXPECT_EQ(-ENOENT, gsock_peer_del(self->admin, AF_INET, no_peer, 0));
		delay_ms = now_ms() - start;

		EXPECT_EQ(0, put_file(THROTTLED "/cpu.max", "max"));
		EXPECT_TRUE(stop(user));
		close(user_fd);
		close(shown);
		close(victim);
		ASSERT_GT(DELAY_MAX_MS, delay_ms) TH_LOG("in round %d", round);
	}
}

TEST_HARNESS_MAIN
