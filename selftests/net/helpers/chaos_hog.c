// SPDX-License-Identifier: GPL-2.0
/*
 * Exhaust a resource for SECONDS:
 *
 *	chaos_hog cpu COUNT SECONDS	run COUNT busy loops
 *	chaos_hog mem all SECONDS	trigger the OOM killer repeatedly
 *	chaos_hog udp ADDRESS SECONDS	flood ADDRESS with UDP datagrams
 *
 * or measure the worst wakeup latency of a task with the highest real-time
 * priority on each CPU. A long latency means that the host paused the guest,
 * which no guest kernel can prevent:
 *
 *	chaos_hog watch MS SECONDS	exit with 1 if the latency exceeded MS
 *
 * SECONDS may be fractional. The program exits on time even if its parent is
 * killed.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "confined.h"

NEEDS_GUEST("it exhausts memory or processors")

#define CHUNK (1 << 20)

static double now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

static int hog_cpu(int n, double end)
{
	int i;

	for (i = 0; i < n; i++) {
		if (fork())
			continue;
		/* Die with the parent. */
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		while (now() < end)
			;
		return 0;
	}
	while (wait(NULL) > 0)
		;
	return 0;
}

/* Fork one child after another that allocates memory until it is OOM-killed. */
static int hog_mem(double end)
{
	FILE *f = fopen("/proc/self/oom_score_adj", "w");
	double grace = 30;

	/*
	 * Be the OOM killer's first victim, and run at high priority so that
	 * memory really runs out.
	 */
	if (f) {
		fputs("1000", f);
		fclose(f);
	}
	setpriority(PRIO_PROCESS, 0, -20);

	/*
	 * khugepaged has the lowest priority, and locks the address space while it
	 * works. A victim could then not exit, and the OOM killer would take the test.
	 */
	prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);

	/* On a slow host, allow extra time until the first OOM kill. */
	while (now() < end + grace) {
		pid_t pid = fork();
		int status = 0;

		if (!pid) {
			prctl(PR_SET_PDEATHSIG, SIGKILL);
			while (now() < end + grace &&
			       mmap(NULL, CHUNK, PROT_READ | PROT_WRITE,
				    MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE,
				    -1, 0) != MAP_FAILED)
				;
			_exit(0);
		}
		waitpid(pid, &status, 0);
		if (WIFSIGNALED(status))
			grace = 0;
	}
	return 0;
}

static int hog_udp(const char *address, double end)
{
	struct sockaddr_in to = {
		.sin_family = AF_INET,
		.sin_port = htons(9),
	};
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	static char data[1400];

	if (fd < 0 || inet_pton(AF_INET, address, &to.sin_addr) != 1) {
		fprintf(stderr, "chaos_hog: invalid address: %s\n", address);
		return 2;
	}
	/* Ignore errors: the queue may be full, or the port may be closed. */
	while (now() < end)
		if (sendto(fd, data, sizeof(data), 0, (struct sockaddr *)&to,
			   sizeof(to)) < 0)
			usleep(100);
	return 0;
}

static int watch_cpu(int cpu, long limit_ms, double end)
{
	struct sched_param prio = { .sched_priority = 99 };
	struct timespec period = { .tv_nsec = 10000000 };
	double before = now(), longest = 0, t;
	cpu_set_t set;

	CPU_ZERO(&set);
	CPU_SET(cpu, &set);
	if (sched_setaffinity(0, sizeof(set), &set) ||
	    sched_setscheduler(0, SCHED_FIFO, &prio)) {
		perror("chaos_hog");
		return 2;
	}
	while (before < end) {
		nanosleep(&period, NULL);
		t = now();
		if (t - before > longest)
			longest = t - before;
		before = t;
	}
	printf("# CPU %d was paused for at most %.0f ms\n", cpu,
	       longest * 1e3 - 10);
	return longest * 1e3 - 10 > limit_ms;
}

static int hog_watch(long limit_ms, double end)
{
	long i, n = sysconf(_SC_NPROCESSORS_ONLN);
	int status, worst = 0;

	for (i = 0; i < n; i++)
		if (!fork())
			return watch_cpu(i, limit_ms, end);
	while (wait(&status) > 0)
		if (WEXITSTATUS(status) > worst)
			worst = WEXITSTATUS(status);
	return worst;
}

int main(int argc, char **argv)
{
	double end = now() + (argc == 4 ? atof(argv[3]) : 0);

	if (argc == 4 && !strcmp(argv[1], "cpu"))
		return hog_cpu(atoi(argv[2]), end);
	if (argc == 4 && !strcmp(argv[1], "mem"))
		return hog_mem(end);
	if (argc == 4 && !strcmp(argv[1], "udp"))
		return hog_udp(argv[2], end);
	if (argc == 4 && !strcmp(argv[1], "watch"))
		return hog_watch(atol(argv[2]), end);
	fprintf(stderr,
		"usage: chaos_hog {cpu COUNT | mem all | udp ADDRESS | watch MS} SECONDS\n");
	return 2;
}
