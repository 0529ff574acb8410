// SPDX-License-Identifier: GPL-2.0
/*
 * Write to a key-value store as fast as it allows.
 *
 *	kit_load STORE PREFIX KEYS WRITES BYTES [PARALLEL [BATCH]]
 *
 * This makes WRITES transactions, PARALLEL at a time. Each puts BATCH values of BYTES, to
 * the next of KEYS keys with PREFIX. It prints "W written, R rejected", and counts a put
 * as rejected if it gets ENOSPC. It goes on after a call that has expired (R7), and then
 * exits with status 3. Any other failure ends it at once.
 */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <gsock/kv.h>

#define TIMEOUT_MS 30000
#define KEY_SIZE 64
#define EXIT_EXPIRED 3

static struct gsock_loop *loop;
static int outstanding, written, rejected, expired;

static void done(void *arg, const struct gsock_kv_result *result)
{
	outstanding--;
	if (!result->error)
		written++;
	else if (result->error == -ENOSPC)
		rejected++;
	else if (result->error == -ETIMEDOUT &&
		 strstr(gsock_loop_error(loop), "the log has moved on"))
		expired++;
	else
		errx(1, "%s", gsock_loop_error(loop));
}

int main(int argc, char **argv)
{
	static struct gsock_kv_op ops[GSOCK_KV_OPS_MAX];
	static char names[GSOCK_KV_OPS_MAX][KEY_SIZE];
	int keys, writes, bytes, parallel, batch, next = 0, i;
	struct gsock_kv *kv;
	char *value;

	if (argc < 6)
		errx(2, "see the head of the source for the usage");
	keys = atoi(argv[3]);
	writes = atoi(argv[4]);
	bytes = atoi(argv[5]);
	parallel = argc > 6 ? atoi(argv[6]) : 1;
	batch = argc > 7 ? atoi(argv[7]) : 1;

	value = calloc(1, bytes + 1);
	if (gsock_loop_new(&loop, NULL) || gsock_kv_new(loop, argv[1], &kv))
		errx(1, "cannot create a client");

	while (writes || outstanding) {
		if (!writes || outstanding == parallel) {
			gsock_loop_step(loop, -1);
			continue;
		}

		for (i = 0; i < batch; i++) {
			snprintf(names[i], KEY_SIZE, "%s%06d", argv[2],
				 next++ % keys);
			ops[i] = (struct gsock_kv_op){ .type = GSOCK_KV_PUT,
						       .key = names[i],
						       .value = value,
						       .len = bytes };
		}
		if (gsock_kv_start(kv, ops, batch, 0, TIMEOUT_MS, done, NULL))
			errx(1, "%s", gsock_loop_error(loop));
		outstanding++;
		writes--;
	}

	printf("%d written, %d rejected\n", written * batch, rejected * batch);
	if (expired)
		errx(EXIT_EXPIRED, "the outcome of %d calls is unknown", expired);
	return 0;
}
