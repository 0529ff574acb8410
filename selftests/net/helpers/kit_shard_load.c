// SPDX-License-Identifier: GPL-2.0
/*
 * kit_shard_load STORE WRITES PREFIX: write WRITES values of 64 bytes below PREFIX, one
 * after the other. Print the microseconds that this took.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <gsock/kv.h>

#define KEYS 1000

static struct gsock_loop *loop;
static struct gsock_kv *kv;
static const char *prefix;
static int left;

static void next(void *arg, const struct gsock_kv_result *result)
{
	static const char value[64];
	char key[100];
	struct gsock_kv_op put = { .type = GSOCK_KV_PUT, .key = key, .value = value,
				   .len = sizeof(value) };

	if (result && result->error)
		errx(1, "%s", gsock_loop_error(loop));
	left -= !!result;
	if (left <= 0)
		return;
	snprintf(key, sizeof(key), "%s%d", prefix, left % KEYS);
	if (gsock_kv_start(kv, &put, 1, 0, 20000, next, NULL))
		errx(1, "%s", gsock_loop_error(loop));
}

static long long now_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000000LL + now.tv_nsec / 1000;
}

int main(int argc, char **argv)
{
	long long start = now_us();

	if (argc != 4 || gsock_loop_new(&loop, NULL) ||
	    gsock_kv_new(loop, argv[1], &kv))
		errx(2, "usage: kit_shard_load STORE WRITES PREFIX");
	left = atoi(argv[2]);
	prefix = argv[3];
	next(NULL, NULL);
	while (left > 0)
		gsock_loop_step(loop, -1);
	printf("%lld\n", now_us() - start);
	return 0;
}
