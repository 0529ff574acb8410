// SPDX-License-Identifier: GPL-2.0
/*
 * kit_shard_load STORE WRITES DEPTH PREFIX...: write WRITES values of 64 bytes below each
 * PREFIX, with DEPTH writes outstanding for each. Print the microseconds that this took.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <gsock/kv.h>

#define KEYS 1000

struct stream {
	const char *prefix;
	int left;
};

static struct gsock_loop *loop;
static struct gsock_kv *kv;
static int outstanding;

static void next(void *arg, const struct gsock_kv_result *result)
{
	static const char value[64];
	struct stream *s = arg;
	char key[100];
	struct gsock_kv_op put = { GSOCK_KV_PUT, 0, key, value, sizeof(value) };

	if (result && result->error)
		errx(1, "%s", gsock_loop_error(loop));
	outstanding -= !!result;
	if (!s->left)
		return;
	snprintf(key, sizeof(key), "%s%d", s->prefix, s->left-- % KEYS);
	if (gsock_kv_start(kv, &put, 1, 0, 20000, next, s))
		errx(1, "%s", gsock_loop_error(loop));
	outstanding++;
}

static long long now_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000000LL + now.tv_nsec / 1000;
}

int main(int argc, char **argv)
{
	struct stream *streams = calloc(argc, sizeof(*streams));
	long long start = now_us();
	int i, j;

	if (argc < 5 || !streams || gsock_loop_new(&loop, NULL) ||
	    gsock_kv_new(loop, argv[1], &kv))
		errx(2, "usage: kit_shard_load STORE WRITES DEPTH PREFIX...");
	for (i = 4; i < argc; i++) {
		streams[i] = (struct stream){ argv[i], atoi(argv[2]) };
		for (j = atoi(argv[3]); j > 0; j--)
			next(&streams[i], NULL);
	}
	while (outstanding)
		gsock_loop_step(loop, -1);
	printf("%lld\n", now_us() - start);
	return 0;
}
