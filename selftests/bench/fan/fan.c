// SPDX-License-Identifier: GPL-2.0
/*
 * One sender and several receivers, each a process in the network namespace of its
 * node: n1, n2 and so on. kmod/docs/performance.rst describes the method.
 *
 *	bench_fan [-j] [-n NODES] [-g GROUPS] [-r RATE] [-t SECONDS] SYSTEM SIZE
 *
 * Prints the messages per second at the slowest receiver. With RATE, the sender offers
 * that many per second, and the highest median and 99th percentile of the receivers'
 * one-way latency follow, in microseconds. Fails if a message is lost or wrong.
 * With -j, all join at once, and it prints the milliseconds until the last is connected.
 */
#include <err.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "fan.h"

#define NODES_MAX 256
#define SAMPLES_MAX 65536
#define TIMEOUT_S 60
/* A sender reads its own messages after this many messages or bytes. */
#define OWN_BATCH 64
#define OWN_BYTES (2 << 20)
/* A phase has at least this many messages. */
#define PHASE_MIN 4

enum { WARM_UP, TIMED, PHASES };

/* Memory that all processes share. They share a clock too. */
static struct {
	atomic_uint arrived; /* sum of the calls of barrier() */
	_Atomic uint64_t end[PHASES]; /* messages up to the end of a phase; 0: unknown */
	double start;
	double sent_at[SAMPLES_MAX];
	struct {
		double end, median, tail;
	} node[NODES_MAX + 1];
} *shared;

struct run run = { .nodes = 3, .groups = 1 };
static const struct system *sys;
static double rate, seconds = 0.1;
static bool join_only;
static double latency[SAMPLES_MAX];
static uint64_t n_sent, n_received;

static void barrier(void)
{
	static unsigned int calls;

	calls++;
	shared->arrived++;
	while (shared->arrived < calls * run.nodes)
		usleep(10000);
}

void received(const void *msg, size_t len)
{
	if (len != run.size || !is_intact(msg, n_received, len))
		errx(1, "node %u: message %llu is wrong", run.node,
		     (unsigned long long)n_received);
	if (rate)
		latency[n_received] = now() - shared->sent_at[n_received];
	n_received++;
}

/*
 * Sleep until the time @due, and return the time from which latency counts. For a
 * sender that is late, that is @due: a user's message would have waited too.
 */
static double pace(double due)
{
	struct timespec t = { due, (due - (time_t)due) * 1e9 };

	if (now() >= due)
		return due;
	clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &t, NULL);
	return now();
}

static void send_phase(int phase, double duration)
{
	/* Reading the clock for each small message would slow it down. */
	unsigned int check = MAX(1, MIN(16, 65536 / run.size));
	unsigned int batch = MIN(OWN_BATCH, OWN_BYTES / run.size);
	double start = shared->start = now();
	bool last = false;
	uint64_t n;

	for (n = 1; !last; n++) {
		if (rate)
			shared->sent_at[n_sent] = pace(start + n / rate);
		last = n >= PHASE_MIN &&
		       (rate ? n >= duration * rate :
			       n % check == 0 && now() - start >= duration);
		if (last)
			shared->end[phase] = n_sent + 1;
		sys->send(message(n_sent++));
		if (sys->loopback && n % batch == 0)
			sys->recv(false);
	}
}

static int by_value(const void *a, const void *b)
{
	return (*(double *)a > *(double *)b) - (*(double *)a < *(double *)b);
}

static void summarize_latency(void)
{
	double *timed = latency + shared->end[WARM_UP];
	size_t n = n_received - shared->end[WARM_UP];

	qsort(timed, n, sizeof(*timed), by_value);
	shared->node[run.node].median = timed[n / 2];
	shared->node[run.node].tail = timed[n * 99 / 100];
}

static void enter_node(void)
{
	char path[32];

	snprintf(path, sizeof(path), "/run/netns/n%u", run.node);
	if (setns(open(path, O_RDONLY), CLONE_NEWNET))
		err(2, "%s", path);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	prctl(PR_SET_TIMERSLACK, 1);
	alarm(TIMEOUT_S + 2 * seconds);
}

static void time_join(void)
{
	barrier();
	if (run.node == 1)
		shared->start = now() + 0.05;
	barrier();
	pace(shared->start);
	sys->open(sys->arg);
	if (sys->connect)
		sys->connect();
	shared->node[run.node].end = now();
	barrier();
	exit(0);
}

static void member(void)
{
	int phase;

	enter_node();
	if (join_only)
		time_join();
	/* Page faults are no part of the measurement. */
	memset(buf, 0, run.size);
	sys->open(sys->arg);
	barrier();
	if (sys->connect)
		sys->connect();
	for (phase = 0; phase < PHASES; phase++) {
		barrier();
		if (run.node == 1) {
			/* Let the receivers leave the barrier. */
			usleep(20000);
			send_phase(phase, phase == TIMED ? seconds : seconds / 4);
		}
		while ((run.node > 1 || sys->loopback) &&
		       (!shared->end[phase] || n_received < shared->end[phase]))
			sys->recv(true);
		shared->node[run.node].end = now();
	}
	barrier();
	if (rate && run.node > 1)
		summarize_latency();
	exit(0);
}

static void report(void)
{
	double end = 0, median = 0, tail = 0;
	unsigned int i;

	for (i = 2; i <= run.nodes; i++) {
		end = MAX(end, shared->node[i].end);
		median = MAX(median, shared->node[i].median);
		tail = MAX(tail, shared->node[i].tail);
	}
	if (join_only) {
		printf("%.1f\n",
		       (MAX(end, shared->node[1].end) - shared->start) * 1000);
		return;
	}
	printf("%.1f", (shared->end[TIMED] - shared->end[WARM_UP]) /
			       (end - shared->start));
	if (rate)
		printf(" %.1f %.1f", median * 1e6, tail * 1e6);
	putchar('\n');
}

static const struct system *find(const struct system *table, const char *name)
{
	while (table->name && strcmp(table->name, name))
		table++;
	return table->name ? table : NULL;
}

static void parse(int argc, char **argv)
{
	int c;

	while ((c = getopt(argc, argv, "jn:g:r:t:")) != -1) {
		if (c == 'j')
			join_only = true;
		else if (c == 'n')
			run.nodes = atoi(optarg);
		else if (c == 'g')
			run.groups = atoi(optarg);
		else if (c == 'r')
			rate = atof(optarg);
		else if (c == 't')
			seconds = atof(optarg);
		else
			exit(2);
	}
	if (argc != optind + 2)
		errx(2, "usage: [-j] [-n NODES] [-g GROUPS] [-r RATE] [-t "
			"SECONDS] SYSTEM SIZE");
	sys = find(socket_systems, argv[optind]) ?: find(cpg_systems, argv[optind]);
	if (!sys)
		errx(2, "unknown system %s", argv[optind]);
	run.size = atol(argv[optind + 1]);
	if (run.size < sizeof(n_sent) || run.size > GROUP_MSG_MAX)
		errx(2, "SIZE must be from 8 to %d", GROUP_MSG_MAX);
	if (run.nodes < 2 || run.nodes > NODES_MAX || !run.groups)
		errx(2, "NODES must be from 2 to %d, and GROUPS at least 1", NODES_MAX);
	if (rate)
		seconds = MIN(seconds, SAMPLES_MAX / 2 / rate);
}

int main(int argc, char **argv)
{
	int status;

	parse(argc, argv);
	run.id = getpid();
	pattern_init(run.size);
	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE,
		      MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (shared == MAP_FAILED)
		err(2, "mmap");
	for (run.node = 1; run.node <= run.nodes; run.node++) {
		pid_t pid = fork();

		if (pid < 0)
			err(2, "fork");
		if (!pid)
			member();
	}
	while (wait(&status) > 0)
		if (status)
			errx(1, "%s: %s", sys->name,
			     WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) :
						   "a process has failed");
	report();
	return 0;
}
