// SPDX-License-Identifier: GPL-2.0
/*
 * busy_threads COUNT: compute in COUNT threads of normal priority, as the user nobody,
 * until killed. Prints "ready" once all of them exist. The caller must have real-time
 * priority, or the first threads would delay the creation of the others.
 */
#define _GNU_SOURCE
#include <err.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "confined.h"

NEEDS_GUEST("it exhausts the processors")

enum { NOBODY = 65534, STACK_BYTES = 128 << 10 };

static void *compute(void *unused)
{
	/* In virtual time, these instructions pass the time at almost no cost to the host. */
	for (;;)
		asm volatile(".rept 400; nop; .endr");
	return unused;
}

int main(int argc, char **argv)
{
	struct sched_param param;
	pthread_attr_t attr;
	pthread_t thread;
	int left;

	if (argc != 2)
		errx(2, "usage: busy_threads COUNT");
	if (sched_getparam(0, &param) ||
	    sched_setscheduler(0, SCHED_FIFO | SCHED_RESET_ON_FORK, &param))
		err(1, "real-time priority");
	if (setuid(NOBODY))
		err(1, "setuid");

	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, STACK_BYTES);
	for (left = atoi(argv[1]); left > 0; left--)
		if (pthread_create(&thread, &attr, compute, NULL))
			errx(1, "cannot create a thread");

	puts("ready");
	fflush(stdout);
	return pause();
}
