// SPDX-License-Identifier: LGPL-2.1-or-later
/* The blocking call of the key-value store's client. */
#include <errno.h>
#include "kv/client.h"
#include "port/loop.h"

/* A blocked caller. @result may be NULL. */
struct waiter {
	struct gsock_kv *kv;
	struct gsock_kv_result **result;
	bool done;
	int error;
};

static void wake(void *arg, const struct gsock_kv_result *result)
{
	struct waiter *w = arg;

	w->done = true;
	w->error = result->error;
	if (w->error || !w->result)
		return;

	*w->result = w->kv->result;
	w->kv->result = NULL;
}

int gsock_kv_txn(struct gsock_kv *kv, const struct gsock_kv_op *ops,
		 size_t count, unsigned int flags, int timeout_ms,
		 struct gsock_kv_result **result)
{
	struct waiter w = { .kv = kv, .result = result };
	int err;

	/* A callback must not block. The nested step fails with the error for that. */
	if (kv->loop->stepping)
		return gsock_loop_step(kv->loop, 0);

	err = gsock_kv_start(kv, ops, count, flags, timeout_ms, wake, &w);
	while (!err && !w.done)
		err = gsock_loop_step(kv->loop, -1);
	if (err) {
		gsock_kv_cancel(kv, &w);
		return err;
	}
	return w.error;
}
