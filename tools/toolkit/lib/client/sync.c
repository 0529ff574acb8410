// SPDX-License-Identifier: LGPL-2.1-or-later
/* The blocking form of a call. */
#include <errno.h>
#include "client/client.h"
#include "port/port.h"
#include "port/wire.h"

struct outcome {
	bool done;
	int error;
	struct wbuf data;
};

static void keep_outcome(void *arg, const struct gsock_result *result)
{
	struct outcome *outcome = arg;

	outcome->done = true;
	outcome->error = result->error;

	/* The caller gets the result with a null byte after it. */
	put_bytes(&outcome->data, result->data, result->len);
	put_num(&outcome->data, 0, 1);
}

/* Run the loop until the call of @outcome has ended, and return its error. */
static int wait_for_outcome(struct gsock_client *client,
			    struct outcome *outcome)
{
	struct gsock_loop *loop = kit_client_loop(client);
	int err;

	while (!outcome->done) {
		err = gsock_loop_step(loop, -1);
		if (err) {
			gsock_call_cancel(client, outcome);
			return err;
		}
	}

	if (outcome->error)
		return outcome->error;
	if (outcome->data.failed)
		return kit_fail(loop, -ENOMEM, "out of memory");
	return 0;
}

int gsock_call(struct gsock_client *client, const void *data, size_t len,
	       unsigned int flags, int timeout_ms, void **result,
	       size_t *result_len)
{
	struct outcome outcome = {};
	int err;

	err = gsock_call_start(client, data, len, flags, timeout_ms,
			       keep_outcome, &outcome);
	if (err)
		return err;

	err = wait_for_outcome(client, &outcome);
	if (err) {
		free(outcome.data.data);
		return err;
	}

	*result = outcome.data.data;
	*result_len = outcome.data.len - 1;
	return 0;
}
