// SPDX-License-Identifier: LGPL-2.1-or-later
/* The blocking calls of the key-value store's client. */
#include <errno.h>
#include "kv/client.h"
#include "port/loop.h"

/* A blocked caller. @result may be NULL. */
struct waiter {
	struct gsock_loop *loop;
	struct gsock_kv_result **result;
	bool done;
	int error;
};

static void wake(void *arg, const struct gsock_kv_result *result)
{
	struct wbuf records = {};
	struct waiter *w = arg;
	size_t i;

	if (w->done)
		return;

	w->done = true;
	w->error = result->error;
	if (w->error || !w->result)
		return;

	/* @result is valid only during this callback, so copy it. */
	for (i = 0; i < result->count; i++)
		kv_put_item(&records, &result->items[i]);
	w->error = kv_result_take(w->loop, result, &records, w->result);
}

int gsock_kv_txn(struct gsock_kv *kv, const struct gsock_kv_op *ops,
		 size_t count, unsigned int flags, int timeout_ms,
		 struct gsock_kv_result **result)
{
	struct waiter w = { .loop = kv->loop, .result = result };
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

int gsock_kv_list(struct gsock_kv *kv, const char *prefix, int timeout_ms,
		  struct gsock_kv_result **result)
{
	struct gsock_kv_bounds bounds =
		GSOCK_INIT(bounds, .delay_ms = UINT32_MAX);
	int64_t end = kit_now(kv->loop) + timeout_ms, left = timeout_ms;
	struct gsock_kv_mirror *mirror = NULL;
	struct waiter w = { .loop = kv->loop, .result = result };
	const char *errmsg;
	int err;

	/* The first result of a mirror is a snapshot of all its keys. */
	err = gsock_kv_mirror_new(kv, prefix, &bounds, wake, &w, &mirror);
	while (!err && !w.done && (timeout_ms < 0 || left > 0)) {
		err = gsock_loop_step(kv->loop, timeout_ms < 0 ? -1 : left);
		left = end - kit_now(kv->loop);
	}

	if (!err && !w.done) {
		errmsg = gsock_kv_errmsg(kv);
		err = kit_fail(kv->loop, -ETIMEDOUT, "timed out%s%s",
			       *errmsg ? ": " : "", errmsg);
	}

	gsock_kv_mirror_free(mirror);
	return err ? err : w.error;
}
