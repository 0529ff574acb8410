// SPDX-License-Identifier: GPL-2.0
/*
 * kit_registers MEMORY ID THINK_MS: read and write two registers until SIGTERM, and print
 * the input of `linearizable`. ID must be unique among the processes. At SIGUSR1 and at
 * the end, standard error gets the successful and the failed operations since the last
 * such line, and the microseconds that the longest has taken.
 *
 * kit_registers MEMORY: fill the memory with values of the greatest length.
 */
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
#include <gsock/register.h>

#include "seed.h"

#define TIMEOUT_MS 2000

static struct gsock_loop *loop;
static struct gsock_register *reg;
static unsigned int done, failed;
static uint64_t longest;

static uint64_t now_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * UINT64_C(1000000) + t.tv_nsec / 1000;
}

/* Write @number, or read if it is 0. */
static void operate(const char *key, long number)
{
	char value[GSOCK_REGISTER_VALUE_MAX + 1] = "0";
	uint64_t begin = now_us(), end;
	int ret;

	if (number)
		ret = gsock_register_put(reg, key, value,
					 sprintf(value, "%ld", number),
					 TIMEOUT_MS);
	else
		ret = gsock_register_get(reg, key, value, TIMEOUT_MS);
	end = now_us();
	if (end - begin > longest)
		longest = end - begin;
	if (ret >= 0 || ret == -ENOENT) {
		printf("%" PRIu64 " %" PRIu64 " %c %s %s\n", begin, end,
		       number ? 'w' : 'r', key, value);
		done++;
		return;
	}
	if (ret == -ETIMEDOUT)
		printf("%" PRIu64 " ? w %s %s\n", begin, key, value);
	else if (ret != -ECONNREFUSED)
		errx(1, "%s", gsock_loop_error(loop));
	failed++;
}

static void fill(void)
{
	static const char value[GSOCK_REGISTER_VALUE_MAX];
	char key[GSOCK_REGISTER_KEY_MAX + 1];
	int ret = 0;

	for (int i = 0; !ret; i++) {
		sprintf(key, "%0*d", GSOCK_REGISTER_KEY_MAX, i);
		ret = gsock_register_put(reg, key, value, sizeof(value),
					 TIMEOUT_MS);
	}
	errx(ret != -ENOSPC, "%s", gsock_loop_error(loop));
}

int main(int argc, char **argv)
{
	struct timespec think = {};
	sigset_t signals;
	long serial;
	int sig = 0;

	if (argc != 2 && argc != 4)
		errx(2, "usage: kit_registers MEMORY [ID THINK_MS]");
	if (gsock_loop_new(&loop, NULL) ||
	    gsock_register_open(loop, argv[1], &reg))
		errx(1, "cannot create the client");
	if (argc == 2)
		fill();
	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGUSR1);
	sigprocmask(SIG_BLOCK, &signals, NULL);
	setlinebuf(stdout);
	serial = atol(argv[2]) * 10000000;
	think.tv_nsec = atol(argv[3]) * 1000000;
	srandom(test_seed() + serial);
	while (sig != SIGTERM) {
		operate(random() % 2 ? "a" : "b", random() % 2 ? ++serial : 0);
		sig = sigtimedwait(&signals, NULL, &think);
		if (sig < 0)
			continue;
		fprintf(stderr, "%u %u %" PRIu64 "\n", done, failed, longest);
		done = 0;
		failed = 0;
		longest = 0;
	}
	return 0;
}
