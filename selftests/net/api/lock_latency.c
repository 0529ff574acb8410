// SPDX-License-Identifier: GPL-2.0
/*
 * Latency isolation: all groups of a node share one lock. These tests measure
 * the added latency in one group while another group keeps the node busy. The
 * bounds are times, so they hold only in guests whose clock counts instructions
 * (VMICOUNT=2).
 */
#define _GNU_SOURCE
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <sys/resource.h>
#include "sockets.h"
#include "harness.h"

NEEDS_GUEST("it uses real-time priority")

/* Permitted latency increase over an idle node, in microseconds. */
enum { MEAN_US = 1000, WORST_US = 10000 };

/**
 * struct probe - a member that sends itself a message every millisecond
 * @thread: has real-time priority, so that it waits only for the kernel and not
 *	for another task's time slice
 * @fd: the member's socket
 * @stop: set to terminate @thread
 * @n: number of messages received
 * @sum_us: total latency, measured from each message's scheduled send time
 * @worst_us: maximum latency
 */
struct probe {
	pthread_t thread;
	int fd;
	bool stop;
	long n;
	long sum_us;
	long worst_us;
};

static long now_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000000L + t.tv_nsec / 1000;
}

static void *probe_run(void *arg)
{
	struct probe *p = arg;
	char c = 0;

	do {
		long due = now_us() + 1000, late;

		usleep(1000);
		if (send(p->fd, &c, 1, 0) != 1 || recv(p->fd, &c, 1, 0) != 1)
			return arg;
		late = now_us() - due;
		p->n++;
		p->sum_us += late;
		p->worst_us = late > p->worst_us ? late : p->worst_us;
	} while (!__atomic_load_n(&p->stop, __ATOMIC_RELAXED) || p->n < 20);
	return NULL;
}

static void probe_start(struct __test_metadata *_metadata, struct probe *p)
{
	struct sched_param prio = { .sched_priority = 50 };

	*p = (struct probe){ .fd = join("probe") };
	ASSERT_LE(0, p->fd);
	ASSERT_EQ(0, pthread_create(&p->thread, NULL, probe_run, p));
	ASSERT_EQ(0, pthread_setschedparam(p->thread, SCHED_FIFO, &prio));
}

static void probe_stop(struct __test_metadata *_metadata, struct probe *p)
{
	void *failed;

	__atomic_store_n(&p->stop, true, __ATOMIC_RELAXED);
	pthread_join(p->thread, &failed);
	ASSERT_EQ(NULL, failed);
	close(p->fd);
}

FIXTURE(delay)
{
	struct probe alone;
	struct probe beside;
};

FIXTURE_SETUP(delay)
{
	struct rlimit lim = { 4096, 4096 };

	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &lim));
	probe_start(_metadata, &self->alone);
	probe_stop(_metadata, &self->alone);
}

FIXTURE_TEARDOWN(delay)
{
}

static void check_latency(struct __test_metadata *_metadata,
			  FIXTURE_DATA(delay) *self)
{
	const struct probe *a = &self->alone, *b = &self->beside;

	probe_stop(_metadata, &self->beside);
	TH_LOG("mean %ld us, worst %ld us, of %ld; alone %ld and %ld us",
	       b->sum_us / b->n, b->worst_us, b->n, a->sum_us / a->n, a->worst_us);
	EXPECT_GT(MEAN_US, b->sum_us / b->n - a->sum_us / a->n);
	EXPECT_GT(WORST_US, b->worst_us - a->worst_us);
}

/* Join with the smallest possible receive buffer. */
static int join_small(const char *name)
{
	struct group_props p = { .msg_max = 1 };

	return join_with(name, &p, 1);
}

TEST_F(delay, churn_in_a_large_group)
{
	int i;

	for (i = 0; i < 1500 && join_small("crowd") >= 0; i++)
		;
	ASSERT_EQ(1500, i);
	probe_start(_metadata, &self->beside);
	for (i = 0; i < 100 && !close(join_small("crowd")); i++)
		;
	EXPECT_EQ(100, i);
	check_latency(_metadata, self);
}

/* The member has left with a long queue, which close() has to free. */
TEST_F(delay, close_with_a_long_queue)
{
	int i, fd = join("late");

	for (i = 0; i < 100000 && send(fd, "x", 1, 0) == 1; i++)
		;
	ASSERT_EQ(100000, i);
	ASSERT_EQ(0, shutdown(fd, SHUT_WR));
	ASSERT_TRUE(wait_for(fd, POLLHUP) & POLLHUP);
	probe_start(_metadata, &self->beside);
	close(fd);
	check_latency(_metadata, self);
}

TEST_HARNESS_MAIN
