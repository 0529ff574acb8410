// SPDX-License-Identifier: GPL-2.0
/* The operator who creates the store of a test. */
#include <errno.h>
#include "client/client.h"
#include "client/protocol.h"
#include "create.h"

static void request_done(void *error, const struct gsock_result *result)
{
	*(int *)error = result->error;
}

static void operator_main(struct sim_proc *p)
{
	struct creation *c = p->arg;
	struct gsock_client *client;
	struct wbuf b = {};
	int err = 1;

	if (kit_client_new(p->loop, c->store, NULL, &client))
		return;
	put_num(&b, STORE_CREATE, 1);
	put_text(&b, c->founders);
	put_num(&b, c->number, 8);
	put_num(&b, c->on_hold, 1);
	if (!b.failed &&
	    !gsock_call_start(client, b.data, b.len, KIT_CALL_ADMIN, -1,
			      request_done, &err))
		SIM_UNTIL(p->stopping || err != 1, SIM_FOREVER);
	/* After a crash of this process, the store may exist already. */
	c->done = !err || err == -EINVAL;
	p->restart = !c->done;
	gsock_client_free(client);
	free(b.data);
}

struct creation *create_store(struct sim_node *node, const char *store,
			      const char *founders)
{
	struct creation *c = sim_alloc(sizeof(*c));

	*c = (struct creation){ store, founders };
	sim_spawn(node, "operator", operator_main, c)->restart = true;
	return c;
}
