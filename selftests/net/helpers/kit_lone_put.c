// SPDX-License-Identifier: GPL-2.0
/*
 * kit_lone_put STORE KEY VALUE PID...: stop the replicas PID, and then send a write to
 * the others. Succeed if its outcome is unknown.
 *
 * "gsock kv" cannot do that, because a new client sends no write until a majority has
 * told it the ID of the store.
 */
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <gsock/kv.h>

#define READ_TIMEOUT_MS 20000
#define WRITE_TIMEOUT_MS 1000

int main(int argc, char **argv)
{
	struct gsock_kv_op put = { .type = GSOCK_KV_PUT };
	struct gsock_loop *loop;
	struct gsock_kv *kv;
	int ret;

	if (argc < 5 || gsock_loop_new(&loop, NULL) || gsock_kv_new(loop, argv[1], &kv))
		errx(2, "usage: kit_lone_put STORE KEY VALUE PID...");
	if (gsock_kv_txn(kv, NULL, 0, 0, READ_TIMEOUT_MS, NULL))
		errx(1, "%s", gsock_loop_error(loop));

	for (int i = 4; i < argc; i++)
		if (kill(atoi(argv[i]), SIGSTOP))
			err(1, "cannot stop %s", argv[i]);

	put.key = argv[2];
	put.value = argv[3];
	put.len = strlen(argv[3]);
	ret = gsock_kv_txn(kv, &put, 1, 0, WRITE_TIMEOUT_MS, NULL);
	if (ret != -ETIMEDOUT)
		errx(1, "the write has returned %d: %s", ret, gsock_loop_error(loop));
	return 0;
}
