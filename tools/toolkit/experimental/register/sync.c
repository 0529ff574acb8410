// SPDX-License-Identifier: LGPL-2.1-or-later
/* The functions of registers that block. */
#include "port/loop.h"
#include "register/register.h"

/**
 * struct call - an operation for which the caller waits
 * @value: receives what was read; NULL for a write
 * @ret: the length of that, 0 after a write, or an error
 * @done: the operation has ended
 */
struct call {
	void *value;
	int ret;
	bool done;
};

static void on_result(void *arg, const struct gsock_register_result *result)
{
	struct call *call = arg;

	call->done = true;
	call->ret = result->error;
	if (call->value && !result->error) {
		memcpy(call->value, result->value, result->len);
		call->ret = result->len;
	}
}

static bool is_done(void *call)
{
	return ((struct call *)call)->done;
}

static int run(struct gsock_register *r, const char *key, const void *value,
	       size_t len, int timeout_ms, struct call *call)
{
	int err = gsock_register_start(r, key, value, len, timeout_ms,
				       on_result, call);

	if (!err)
		err = kit_wait(r->loop, is_done, call, -1);

	/* If the wait has failed, the operation must not outlive @call. */
	gsock_register_cancel(r, call);
	if (err)
		return err;
	return call->ret;
}

int gsock_register_get(struct gsock_register *r, const char *key, void *value,
		       int timeout_ms)
{
	return run(r, key, NULL, 0, timeout_ms, &(struct call){ value });
}

int gsock_register_put(struct gsock_register *r, const char *key,
		       const void *value, size_t len, int timeout_ms)
{
	/* Without a value, the operation would be a read. */
	if (!value) {
		value = "";
		len = 0;
	}
	return run(r, key, value, len, timeout_ms, &(struct call){});
}
