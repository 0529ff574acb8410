// SPDX-License-Identifier: GPL-2.0
/*
 * Time the calls of a client of a key-value store.
 *
 *	kit_pauses STORE put|stale FILE
 *
 * This writes the key "pause", or makes a stale read of it, twenty times a second. It prints
 * "ready" after the first call. When FILE exists, it prints the time of the slowest of the
 * other calls in milliseconds, and exits.
 */
#include <err.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <gsock/kv.h>
#include "port/port.h"

#define TIMEOUT_MS 30000
#define GAP_US 50000

static struct gsock_loop *loop;
static struct gsock_kv *kv;

static uint64_t time_call(bool stale)
{
	struct gsock_kv_op op = { .type = stale ? GSOCK_KV_GET : GSOCK_KV_PUT,
				  .key = "pause" };
	uint64_t began = kit_now(loop);

	if (gsock_kv_txn(kv, &op, 1, stale ? GSOCK_KV_STALE : 0, TIMEOUT_MS, NULL))
		errx(1, "%s", gsock_loop_error(loop));
	return kit_now(loop) - began;
}

int main(int argc, char **argv)
{
	uint64_t longest = 0, ms;
	bool stale;

	if (argc != 4)
		errx(2, "see the head of the source for the usage");
	stale = !strcmp(argv[2], "stale");
	if (gsock_loop_new(&loop, NULL) || gsock_kv_new(loop, argv[1], &kv))
		errx(1, "cannot create a client");

	time_call(stale);
	puts("ready");
	fflush(stdout);

	do {
		usleep(GAP_US);
		ms = time_call(stale);
		if (ms > longest)
			longest = ms;
	} while (access(argv[3], F_OK));

	printf("%llu\n", (unsigned long long)longest);
	return 0;
}
