// SPDX-License-Identifier: GPL-2.0
/*
 * GROUP_EVICT and GROUP_EV_CLIENT_LEFT across nodes. test_departure.sh provides a
 * cluster of three nodes; the last test cuts off node 3.
 */
#define _GNU_SOURCE
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <linux/sockios.h>
#include "harness.h"
#include "nodes.h"
#include "sockets.h"

#define ALICE 1001
#define BOB 1002
#define DEPARTURES GROUP_EV_CLIENT_LEFT
#define SUSPENSIONS GROUP_EV_SUSPENDED
#define ORPHANS 100
#define RING_KBYTES 32 /* for the unread departures of a member */
#define SMALL 1000 /* msg_max, for small receive buffers */

struct event {
	struct group_event head;
	struct group_member m[4];
};

static int open_on(int node, int events)
{
	struct group_props props = { .msg_max = SMALL, .mode = 0666 };
	uid_t uid = geteuid();
	int fd;

	if (seteuid(0))
		abort();
	enter(node);
	if (seteuid(uid))
		abort();
	fd = group_socket();
	set_int(fd, GROUP_EVENTS, events);
	setsockopt(fd, SOL_GROUP, GROUP_PROPS, &props, sizeof(props));
	set_timeo(fd, SO_SNDTIMEO, DEADLINE_MS);
	return fd;
}

static int member_on(int node, const char *name, int events)
{
	int fd = open_on(node, events);

	return !try_join(fd, name) && wait_for(fd, POLLOUT) & POLLOUT ? fd : -1;
}

static int client_on(int node, const char *name)
{
	struct sockaddr_group a = addr_of(name);
	int fd = open_on(node, 0);

	return connect(fd, (struct sockaddr *)&a, sizeof(a)) ? -1 : fd;
}

static struct sockaddr_group self(int fd)
{
	struct sockaddr_group a = {};
	socklen_t len = sizeof(a);

	getsockname(fd, (struct sockaddr *)&a, &len);
	return a;
}

static int evict(int fd, struct sockaddr_group a)
{
	return setsockopt(fd, SOL_GROUP, GROUP_EVICT, &a, sizeof(a)) ? -errno :
								       0;
}

static int identify(int fd, struct sockaddr_group a)
{
	struct group_identity id = { .member = a };
	socklen_t len = sizeof(id);

	return getsockopt(fd, SOL_GROUP, GROUP_IDENTITY, &id, &len) ? -errno :
								      0;
}

/* Read up to the next event. Return the number of messages before it, or -1. */
static int next_event(int fd, struct event *ev)
{
	int flags = 0, n;

	for (n = 0; next(fd, ev, sizeof(*ev), &flags) > 0; n++)
		if (flags & MSG_NOTIFICATION)
			return n;
	return -1;
}

/* Return the reason for which @ev lists @a as the only one that left, or -1. */
static int left_reason(const struct event *ev, struct sockaddr_group a)
{
	const struct group_member *m = &ev->m[ev->head.members];

	if (ev->head.left != 1 || m->change != GROUP_LEFT ||
	    m->node != a.sgr_node || m->inc != a.sgr_inc ||
	    m->port != a.sgr_port)
		return -1;
	return m->reason;
}

/* Wait for GROUP_EV_CLIENT_LEFT, and return as left_reason(). */
static int next_departure(int fd, struct sockaddr_group a)
{
	struct event ev;

	if (next_event(fd, &ev) < 0 || ev.head.type != GROUP_EV_CLIENT_LEFT)
		return -1;
	return left_reason(&ev, a);
}

TEST(victim_is_signalled_before_the_view)
{
	int victim = member_on(2, "lock", GROUP_EV_EVICTED);
	int heir = member_on(1, "lock", GROUP_EV_VIEW);
	int admin = client_on(3, "lock");
	struct sockaddr_group a = self(victim);
	struct group_status st;
	struct event ev;
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGUSR1);
	sigprocmask(SIG_BLOCK, &set, NULL);
	ASSERT_EQ(0, set_int(victim, GROUP_SUSPEND_SIGNAL, SIGUSR1));
	ASSERT_EQ(0, next_event(heir, &ev));
	ASSERT_EQ(1, send(heir, "x", 1, 0));
	ASSERT_EQ(0, evict(admin, a));
	ASSERT_EQ(1, next_event(heir, &ev));
	sigpending(&set);
	EXPECT_EQ(1, sigismember(&set, SIGUSR1));
	EXPECT_EQ(GROUP_REASON_EVICTED, left_reason(&ev, a));
	/* The victim keeps its queue. */
	ASSERT_EQ(1, next_event(victim, &ev));
	EXPECT_EQ(GROUP_EV_EVICTED, ev.head.type);
	EXPECT_EQ(GROUP_REASON_EVICTED, ev.head.reason);
	EXPECT_EQ(-ECONNRESET, next(victim, &ev, sizeof(ev), NULL));
	ASSERT_EQ(0, status_of(victim, &st));
	EXPECT_EQ(GROUP_STATUS_EVICTED, st.state);
	EXPECT_EQ(-EHOSTUNREACH, evict(admin, a));
	EXPECT_EQ(-ENOTCONN, evict(victim, self(heir)));
	/* The request succeeds although it ends the group, and so the client. */
	EXPECT_EQ(0, evict(admin, self(heir)));
	EXPECT_EQ(POLLHUP | POLLERR, wait_for(admin, 0));
}

TEST(only_the_owner_evicts)
{
	struct sockaddr_group a;
	int owner, other, client;

	ASSERT_EQ(0, seteuid(ALICE));
	owner = member_on(1, "owned", 0);
	ASSERT_EQ(0, seteuid(0) || seteuid(BOB));
	other = member_on(2, "owned", 0);
	client = client_on(3, "owned");
	a = self(owner);
	EXPECT_EQ(-EPERM, evict(other, a));
	EXPECT_EQ(-EPERM, evict(client, a));
	/* The caller counts, not the user who opened the socket. */
	EXPECT_EQ(-EPERM, evict(owner, self(other)));
	ASSERT_EQ(0, seteuid(0) || seteuid(ALICE));
	a.sgr_inc++;
	EXPECT_EQ(-EHOSTUNREACH, evict(owner, a));
	EXPECT_EQ(-EINVAL, evict(owner, addr_of("owned")));
	a.sgr_name[0]++;
	EXPECT_EQ(-EISCONN, evict(owner, a));
	EXPECT_EQ(0, evict(client, self(other)));
	EXPECT_EQ(POLLHUP | POLLERR, wait_for(other, 0));
	EXPECT_EQ(0, polled(owner, 0));
}

TEST(departure_follows_all_messages)
{
	int member = member_on(1, "order", DEPARTURES), node, i, size;
	int other = member_on(1, "order", 0);
	struct sockaddr_group to = self(member), a;
	struct event ev;

	for (node = 1; node <= 3; node++) {
		int client = client_on(node, "order");

		a = self(client);
		for (i = 0; i < 50; i++) {
			ASSERT_EQ(1, send(client, "m", 1, 0));
			ASSERT_EQ(1,
				  sendto(client, "u", 1, 0,
					 (struct sockaddr *)&to, sizeof(to)));
		}
		close(client);
		ASSERT_EQ(100, next_event(member, &ev));
		EXPECT_EQ(GROUP_REASON_LEAVE, ev.head.reason);
		EXPECT_EQ(GROUP_REASON_LEAVE, left_reason(&ev, a));
		EXPECT_EQ(-EHOSTUNREACH, identify(member, a));
		EXPECT_EQ(50, drain(other));
	}
	/* Subscribing works after the join, too. */
	ASSERT_EQ(0, set_int(other, GROUP_EVENTS, DEPARTURES));
	close(client_on(2, "order"));
	ASSERT_EQ(POLLIN, wait_for(other, POLLIN));
	ASSERT_EQ(0, ioctl(other, SIOCINQ, &size));
	EXPECT_EQ(sizeof(ev.head) + sizeof(ev.m[0]), size);
	EXPECT_EQ(size, recv(other, &ev, sizeof(ev), MSG_PEEK));
	EXPECT_EQ(1, drain(other));
}

TEST(departure_tells_of_a_kill_or_eviction)
{
	int member = member_on(1, "reasons", DEPARTURES), client;
	struct sockaddr_group a;
	struct event ev;

	if (!fork()) {
		send(client_on(2, "reasons"), "x", 1, 0);
		raise(SIGKILL);
	}
	wait(NULL);
	ASSERT_EQ(1, next_event(member, &ev));
	EXPECT_EQ(GROUP_REASON_KILLED, ev.m[0].reason);
	EXPECT_EQ(SIGKILL, ev.m[0].signal);
	client = client_on(3, "reasons");
	a = self(client);
	ASSERT_EQ(0, evict(member, a));
	EXPECT_EQ(GROUP_REASON_EVICTED, next_departure(member, a));
	EXPECT_EQ(POLLHUP | POLLERR, wait_for(client, 0));
}

TEST(slow_member_misses_departures_but_stays)
{
	int slow = member_on(1, "churn", DEPARTURES), i, client;
	int fast = member_on(1, "churn", DEPARTURES);
	struct sockaddr_group a;
	struct event ev;

	for (i = 0; i < GROUP_DEPARTURES_MAX + 10; i++) {
		client = client_on(1, "churn");
		a = self(client);
		close(client);
		ASSERT_EQ(GROUP_REASON_LEAVE, next_departure(fast, a));
	}
	/* Further departures do not add to the losses that the member reads of. */
	for (i = 1; i < GROUP_DEPARTURES_MAX; i++) {
		ASSERT_EQ(0, next_event(slow, &ev));
		ASSERT_EQ(GROUP_REASON_LEAVE, ev.head.reason);
		if (i > 10)
			continue;
		close(client_on(1, "churn"));
		ASSERT_EQ(0, next_event(fast, &ev));
	}
	ASSERT_EQ(sizeof(ev.head), recv(slow, &ev, sizeof(ev), 0));
	EXPECT_EQ(0, ev.head.left);
	EXPECT_EQ(GROUP_REASON_MISSED, ev.head.reason);
	EXPECT_EQ(POLLOUT, polled(slow, POLLIN | POLLOUT));
	client = client_on(1, "churn");
	a = self(client);
	close(client);
	EXPECT_EQ(GROUP_REASON_LEAVE, next_departure(slow, a));
}

/* Return the owner of the group, or a negative errno. */
static int owner_of(int fd)
{
	struct group_owner owner;
	socklen_t len = sizeof(owner);

	if (getsockopt(fd, SOL_GROUP, GROUP_OWNER, &owner, &len))
		return -errno;
	return owner.uid;
}

/* Return the KiB of kmalloc() and vmalloc(). */
static long kernel_kbytes(void)
{
	FILE *f = fopen("/proc/meminfo", "r");
	long sum = 0, n;
	char line[80];

	while (fgets(line, sizeof(line), f))
		if (sscanf(line, "SUnreclaim: %ld", &n) == 1 ||
		    sscanf(line, "VmallocUsed: %ld", &n) == 1)
			sum += n;
	fclose(f);
	return sum;
}

/* Until node 3 has been excluded, its silence stalls the groups that it is in. */
TEST(node_fails)
{
	int member = member_on(1, "failure", DEPARTURES), i;
	struct sockaddr_group a = self(client_on(3, "failure"));
	struct sockaddr_group lost = self(member_on(3, "lost", 0));
	int victim = client_on(1, "lost"), squatter, client, orphans[ORPHANS];
	uint64_t end;
	char name[16];
	long kbytes;

	SKIP_UNLESS_GUEST("it measures the machine's memory");
	ASSERT_EQ(0, seteuid(ALICE));
	squatter = member_on(1, "ending", 0);
	ASSERT_EQ(0, seteuid(0));
	client = client_on(1, "ending");
	ASSERT_LE(0, client_on(3, "ending"));
	for (i = 0; i < ORPHANS; i++) {
		snprintf(name, sizeof(name), "orphan%d", i);
		orphans[i] = member_on(3, name, DEPARTURES | SUSPENSIONS);
	}
	ASSERT_EQ(0, system("ip link set eth0 down"));

	/* The victim's group ends while its leave waits for this unicast. */
	ASSERT_EQ(1, sendto(victim, "u", 1, 0, (void *)&lost, sizeof(lost)));
	EXPECT_EQ(0, evict(victim, self(victim)));
	/* A group that has ended, but still has a client, keeps its owner. */
	close(squatter);
	end = now_ms() + DEADLINE_MS;
	while (owner_of(client) == ALICE && now_ms() < end)
		poll(NULL, 0, 1);
	EXPECT_EQ(-ENOTCONN, owner_of(client));
	EXPECT_EQ(POLLHUP | POLLERR, wait_for(victim, 0));
	EXPECT_EQ(GROUP_REASON_NODE_DOWN, next_departure(member, a));

	/* A closed socket stays without a quorum, but is no longer charged. */
	ASSERT_EQ(POLLIN, wait_for(orphans[0], POLLIN));
	kbytes = kernel_kbytes();
	for (i = 0; i < ORPHANS; i++)
		close(orphans[i]);
	EXPECT_LT(ORPHANS * RING_KBYTES / 2, kbytes - kernel_kbytes());
}

TEST_HARNESS_MAIN
