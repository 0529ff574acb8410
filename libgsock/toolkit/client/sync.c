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

static void keep(void *arg, const struct gsock_result *result)
{
	struct outcome *outcome = arg;

	outcome->done = true;
	outcome->error = result->error;
	put_bytes(&outcome->data, result->data, result->len);
	put_num(&outcome->data, 0, 1);
}

int gsock_call(struct gsock_client *client, const void *data, size_t len,
	       unsigned int flags, int timeout_ms, void **result,
	       size_t *result_len)
{
	struct gsock_loop *loop = kit_client_loop(client);
	struct outcome outcome = {};
	int err = gsock_call_start(client, data, len, flags, timeout_ms, keep,
				   &outcome);

	while (!err && !outcome.done)
		err = gsock_loop_step(loop, -1);
	gsock_call_cancel(client, &outcome);
	err = err ?: outcome.error;
	if (!err && outcome.data.failed)
		err = kit_fail(loop, -ENOMEM, "out of memory");
	if (err) {
		free(outcome.data.data);
		return err;
	}
	*result = outcome.data.data;
	*result_len = outcome.data.len - 1;
	return 0;
}
