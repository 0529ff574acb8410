// SPDX-License-Identifier: GPL-2.0
/*
 * stall_workload WORKLOAD SIZE: measure how long an unprivileged user can make
 * the module keep other tasks off the CPU.
 *
 * The workload runs as UID 65534, with the default limits. Meanwhile a
 * real-time process wakes up every 200,000 instructions. With one CPU and full
 * preemption, the longest interval between its wakeups is an upper bound on the
 * hold time of the node lock and on the duration of a softirq. The program
 * fails if that interval exceeds 5 million instructions, or if the workload did
 * not have its intended effect.
 *
 * The guest must run in virtual time, where an instruction takes 2^ICOUNT ns.
 * The members are on the local node; most messages come from the node in the
 * namespace SENDER.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <error.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include "sockets.h"

#define ARRAY_SIZE(a) (sizeof(a) / sizeof(*(a)))
#define MUST(ok)                                                              \
	do {                                                                  \
		if (!(ok))                                                    \
			error(2, errno, "line %d: %s failed", __LINE__, #ok); \
		*line = __LINE__;                                             \
	} while (0)
/* Wait for @cond. The largest workloads may need minutes. */
#define AWAIT(cond)                                                   \
	for (uint64_t end = now_ms() + (120000ULL << shift); !(cond); \
	     usleep(2000))                                            \
	MUST(now_ms() < end)

enum { LIMIT = 5000000, PERIOD = 200000, MEMBERS_MAX = 4096, BURST = 64 };

static int shift, member[MEMBERS_MAX], remote;
/* Last source line that the workload has passed; shared with the measuring process. */
static volatile int *line;
static char buf[GROUP_MSG_MAX];

/* ---- members and messages ---- */

static void set_sol_socket(int fd, int opt, int val)
{
	MUST(!setsockopt(fd, SOL_SOCKET, opt, &val, sizeof(val)));
}

static struct group_status status(int fd)
{
	struct group_status st;

	MUST(!status_of(fd, &st));
	return st;
}

/* Size the socket so that 4,096 fit into a user's limit, and each holds two bursts. */
static int make_small(int fd)
{
	struct group_props props = { .msg_max = 64, .mode = 0644 };

	MUST(!setsockopt(fd, SOL_GROUP, GROUP_PROPS, &props, sizeof(props)));
	set_sol_socket(fd, SO_RCVBUF, 48 << 10);
	return fd;
}

static void await_join(int fd)
{
	AWAIT(status(fd).state != GROUP_STATUS_JOINING);
	MUST(!status(fd).error);
}

static void join_remote(void)
{
	MUST(!try_join(make_small(remote), "stall"));
	MUST(!set_int(remote, GROUP_LOOPBACK, 0));
	await_join(remote);
}

/* Join with the remote socket and @n local ones. Call @prepare, if set, before bind(). */
static void join_members(int n, void (*prepare)(int fd))
{
	join_remote();
	for (int i = 0; i < n; i++) {
		member[i] = make_small(group_socket());
		if (prepare)
			prepare(member[i]);
		MUST(!try_join(member[i], "stall"));
	}
	await_join(member[n - 1]);
}

static struct sockaddr_group name_of(int fd)
{
	struct sockaddr_group a;
	socklen_t len = sizeof(a);

	MUST(!getsockname(fd, (struct sockaddr *)&a, &len));
	a.sgr_kind = GROUP_ADDR_MEMBER;
	return a;
}

/* Send one byte with a control message, to all members if @to is NULL. */
static void send_with(int fd, struct sockaddr_group *to, int type,
		      const void *data, size_t len)
{
	struct cmsghdr *c = calloc(1, CMSG_SPACE(len));
	struct iovec iov = { "n", 1 };
	struct msghdr m = { to, to ? sizeof(*to) : 0, &iov, 1,
			    c,	CMSG_SPACE(len),      0 };

	*c = (struct cmsghdr){ CMSG_LEN(len), SOL_GROUP, type };
	memcpy(CMSG_DATA(c), data, len);
	MUST(sendmsg(fd, &m, 0) == 1);
	free(c);
}

static void send_letter(int fd, const char *letter, int n)
{
	while (n--)
		MUST(send(fd, letter, 1, 0) == 1);
}

static uint32_t view_size(int fd)
{
	struct group_view view;
	socklen_t len = sizeof(view);

	MUST(!getsockopt(fd, SOL_GROUP, GROUP_VIEW, &view, &len));
	return view.members;
}

/* ---- walks over the delivery log ---- */

/* Walk over @n unread own messages twice: to release their credit, and to skip them. */
static void backlog(int n)
{
	int fd = join("stall");

	send_letter(fd, "n", n);
	MUST(!shutdown(fd, SHUT_WR));
	MUST(wait_for(fd, POLLHUP));
	MUST(status(fd).queued >= n);

	MUST(!set_int(fd, GROUP_LOOPBACK, 0));
	MUST(!status(fd).own_bytes);
}

/* ---- fan-out ---- */

static void bursts(int n)
{
	join_members(n, NULL);
	send_letter(remote, "n", BURST);
	AWAIT(status(member[n - 1]).queued >= BURST);
}

static void lossy(int n)
{
	join_members(n, NULL);
	MUST(!set_int(remote, GROUP_ORDER, GROUP_ORDER_LOSSY));
	/* A best-effort message is dropped unless both nodes are in one view. */
	AWAIT((send_letter(remote, "n", 1), status(member[n - 1]).queued > 1));
	send_letter(remote, "n", BURST);
	AWAIT(status(member[n - 1]).queued >= BURST);
}

static void *reader(void *fd)
{
	char c;

	MUST(recv(*(int *)fd, &c, 1, 0) == 1);
	return NULL;
}

/* Wake one thread per member with a single message. */
static void readers(int n)
{
	static pthread_t thread[MEMBERS_MAX];
	pthread_attr_t attr;

	join_members(n, NULL);
	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, 64 << 10);
	for (int i = 0; i < n; i++)
		MUST(!pthread_create(&thread[i], &attr, reader, &member[i]));
	send_letter(remote, "n", 1);
	for (int i = 0; i < n; i++)
		pthread_join(thread[i], NULL);
}

/* Deliver past members that have left, which stay in the group until they are closed. */
static void left(int n)
{
	join_members(n, NULL);
	send_letter(remote, "n", 8);
	AWAIT(status(member[n - 1]).queued >= 8);
	for (int i = 1; i < n; i++)
		MUST(!shutdown(member[i], SHUT_WR));
	MUST(wait_for(member[n - 1], POLLHUP));
	drain(member[0]);
	send_letter(remote, "n", BURST);
	AWAIT(status(member[0]).queued >= BURST);
}

/* Send from the last of @n clients; each message needs a lookup among all clients. */
static void clients(int n)
{
	struct sockaddr_group a = addr_of("stall");

	join_remote();
	for (int i = 0; i < n; i++) {
		member[i] = make_small(group_socket());
		fcntl(member[i], F_SETFL, O_NONBLOCK);
		MUST(!connect(member[i], (struct sockaddr *)&a, sizeof(a)) ||
		     errno == EINPROGRESS);
	}
	await_join(member[n - 1]);
	fcntl(member[n - 1], F_SETFL, 0);
	send_letter(member[n - 1], "n", BURST);
	AWAIT(status(remote).queued >= BURST);
}

/*
 * Receive messages of the maximum size from the other node, then close a socket
 * with @n unread ones of its own.
 */
static void large(int n)
{
	MUST(!try_join(remote, "stall"));
	await_join(remote);
	MUST(!set_int(remote, GROUP_LOOPBACK, 0));
	member[0] = join("stall");
	for (int i = 0; i < 4; i++) {
		MUST(send(remote, buf, sizeof(buf), 0) == sizeof(buf));
		MUST(next(member[0], buf, sizeof(buf), NULL) == sizeof(buf));
	}
	member[1] = join("own");
	for (int i = 0; i < n; i++)
		MUST(send(member[1], buf, sizeof(buf), 0) == sizeof(buf));
	close(member[1]);
}

/* ---- views ---- */

/* Close all members except the first @keep, interleaved to maximize the changes. */
static void close_interleaved(int n, int keep)
{
	for (int odd = 0; odd < 2; odd++)
		for (int i = n - 1 - odd; i >= keep; i -= 2)
			close(member[i]);
}

static void churn(int n)
{
	join_members(n, NULL);
	close_interleaved(n, 1);
	AWAIT(view_size(member[0]) == 2);
}

static void request_state(int fd)
{
	struct group_xfer st = { .flags = GROUP_XFER_RECEIVE };
	static int n;

	/* Unread view events pin their views, which count towards the user's limit. */
	for (int i = 0; n % 128 == 0 && i < n; i++)
		drain(member[i]);
	n++;
	MUST(!setsockopt(fd, SOL_GROUP, GROUP_XFER, &st, sizeof(st)));
}

/* There is no donor, so all members wait for the state. */
static void state(int n)
{
	join_members(n, request_state);
	AWAIT(polled(member[n - 1], POLLIN));
	close_interleaved(n, 0);
	AWAIT(view_size(remote) == 1);
}

/* Read until @n negative replies have arrived, all of which must have @reason. */
static void await_reasons(int fd, int n, uint32_t reason)
{
	struct {
		struct cmsghdr head;
		struct group_reply reply;
	} c;

	while (n) {
		struct msghdr m = { .msg_control = &c,
				    .msg_controllen = sizeof(c) };

		c.head.cmsg_type = 0;
		AWAIT(recvmsg(fd, &m, MSG_DONTWAIT) >= 0);
		if (c.head.cmsg_type != GROUP_CMSG_REPLY)
			continue;
		MUST(c.reply.reason == reason);
		n--;
	}
}

static void large_rcvbuf(int fd)
{
	set_sol_socket(fd, SO_RCVBUF, 72 << 10);
}

/*
 * Send the maximum number of queries to all members. Some time out; then
 * members leave.
 */
static void query_all(int n)
{
	join_members(n, large_rcvbuf);
	close(remote);
	AWAIT(view_size(member[0]) == n);
	for (int i = 0; i < 256; i++) {
		struct group_query query = { .id = i + 1 };

		query.replies = i < GROUP_QUERIES_MAX ? 1 : 0;
		query.timeout_ms = query.replies * 1000;
		send_with(member[i / GROUP_QUERIES_MAX], NULL, GROUP_CMSG_QUERY,
			  &query, sizeof(query));
	}
	await_reasons(member[0], GROUP_QUERIES_MAX, GROUP_REASON_TIMEOUT);
	/* Drain first, so that no work is deferred until the members read. */
	for (int i = 1; i < 4; i++)
		drain(member[i]);
	for (int i = 4; i < 36; i++)
		close(member[i]);
	for (int i = 1; i < 4; i++)
		await_reasons(member[i], 32 * GROUP_QUERIES_MAX,
			      GROUP_REASON_LEAVE);
}

/*
 * Half of the members send the maximum number of queries to the other half,
 * which leaves.
 */
static void query_one(int n)
{
	join_members(n, NULL);
	for (int i = 0; i < n / 2; i++) {
		struct sockaddr_group to = name_of(member[n / 2 + i]);
		struct group_query query = {};

		while (query.id++ < GROUP_QUERIES_MAX)
			send_with(member[i], &to, GROUP_CMSG_QUERY, &query,
				  sizeof(query));
		drain(member[n / 2 + i]);
	}
	for (int i = n / 2; i < n; i++)
		close(member[i]);
	await_reasons(member[0], GROUP_QUERIES_MAX, GROUP_REASON_LEAVE);
	await_reasons(member[n / 2 - 1], GROUP_QUERIES_MAX, GROUP_REASON_LEAVE);
}

/*
 * Create groups of four members, then run the command in the environment
 * variable THEN.
 */
static void groups(int n)
{
	for (int i = 0; i < n; i++) {
		char name[32];

		snprintf(name, sizeof(name), "stall%d", i / 4);
		member[i] = make_small(group_socket());
		set_sol_socket(member[i], SO_RCVBUF, 1);
		MUST(!set_int(member[i], GROUP_EVENTS, GROUP_EV_RESUMED));
		MUST(!try_join(member[i], name));
	}
	await_join(member[n - 1]);
	MUST(!system(getenv("THEN")));
}

static const struct {
	const char *name;
	void (*run)(int size);
} workloads[] = {
	{ "backlog", backlog },	    { "bursts", bursts },
	{ "lossy", lossy },	    { "readers", readers },
	{ "left", left },	    { "clients", clients },
	{ "large", large },	    { "churn", churn },
	{ "state", state },	    { "query_all", query_all },
	{ "query_one", query_one }, { "groups", groups },
};

/* ---- the measurement ---- */

/* Do the privileged setup, drop privileges, and run the workload. */
static void run_as_user(void (*run)(int size), int size)
{
	struct rlimit files = { 2 * MEMBERS_MAX, 2 * MEMBERS_MAX };
	int here = open("/proc/self/ns/net", O_RDONLY);

	snprintf(buf, sizeof(buf), "/run/netns/%s", getenv("SENDER"));
	MUST(!setns(open(buf, O_RDONLY), CLONE_NEWNET));
	remote = group_socket();
	MUST(!setns(here, CLONE_NEWNET));
	MUST(!setrlimit(RLIMIT_NOFILE, &files));
	MUST(!setresgid(65534, 65534, 65534));
	MUST(!setresuid(65534, 65534, 65534));
	run(size);
	exit(0);
}

static uint64_t instructions(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (t.tv_sec * 1000000000ULL + t.tv_nsec) >> shift;
}

/* This reads only the start of the directory, since the probe must not delay itself. */
static bool sysfs_has_groups(void)
{
	int fd = open("/sys/class/group", O_RDONLY | O_DIRECTORY);
	char entries[128] = "";

	MUST(fd >= 0);
	MUST(getdents64(fd, entries, sizeof(entries)) > 0);
	close(fd);
	return memmem(entries, sizeof(entries), "group", strlen("group"));
}

/*
 * Return the longest interval between wakeups, in instructions, until @child
 * has exited and its groups are gone. Store the workload's source line at that
 * time in @at.
 */
static uint64_t longest_pause(pid_t child, int *status, int *at)
{
	struct sched_param prio = { .sched_priority = 99 };
	uint64_t last, longest = 0, now;
	int idle = 0, after = 0;

	MUST(!sched_setscheduler(0, SCHED_FIFO, &prio));
	for (last = instructions(); idle < 100; last = now) {
		usleep((PERIOD / 1000) << shift);
		now = instructions();
		if (now - last > longest) {
			longest = now - last;
			*at = child ? *line : 0;
		}
		if (child && waitpid(child, status, WNOHANG))
			child = 0;
		if (!child && ++after == 50000)
			error(2, 0,
			      "the groups of the workload do not go away");
		if (!child && !sysfs_has_groups())
			idle++;
	}
	return longest;
}

int main(int argc, char **argv)
{
	uint64_t longest;
	int status, at = 0, i;
	pid_t child;

	for (i = 0; argc == 3 && i < ARRAY_SIZE(workloads); i++)
		if (!strcmp(argv[1], workloads[i].name))
			break;
	if (argc != 3 || i == ARRAY_SIZE(workloads) || !getenv("ICOUNT") ||
	    !getenv("SENDER"))
		error(2, 0,
		      "usage: ICOUNT=n SENDER=netns stall_workload WORKLOAD SIZE");
	shift = atoi(getenv("ICOUNT"));
	line = mmap(NULL, sizeof(*line), PROT_READ | PROT_WRITE,
		    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	child = fork();
	if (!child)
		run_as_user(workloads[i].run, atoi(argv[2]));
	longest = longest_pause(child, &status, &at);
	printf("%s %s: %.1f million instructions, after line %d\n", argv[1],
	       argv[2], longest / 1e6, at);
	return status || longest > LIMIT;
}
