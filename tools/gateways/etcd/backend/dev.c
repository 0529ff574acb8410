// SPDX-License-Identifier: LGPL-2.1-or-later
#include <inttypes.h>
#include <stdio.h>
#include "backend/dev.h"
#include "base/log.h"
#include "base/options.h"
#include "client/client.h"
#include "client/protocol.h"
#include "kv/kv.h"
#include "port/local.h"
#include "replica/rsm.h"

#define REPLICA_NAME "dev"
/* A replica that does not serve after this time is not merely starting. */
#define START_MS 500

static struct gsock_loop *loop;
static struct kv *replica;
static struct gsock_client *admin;
static struct kit_timer start_timer;

static void replica_changed(void *arg, int error)
{
	if (error)
		die(EXIT_FAILURE, "%s", gsock_loop_error(loop));
}

static void send_and_free(struct wbuf *b, gsock_result_fn *done)
{
	if (b->failed || gsock_call_start(admin, b->data, b->len,
					  KIT_CALL_ADMIN, -1, done, NULL))
		die(EXIT_FAILURE, "out of memory");
	free(b->data);
}

/* Do what 'gsock store init' or 'gsock store force' would. */
static void request(enum store_admin op, gsock_result_fn *done)
{
	const bool on_hold = false;
	struct wbuf b = {};

	put_num(&b, op, 1);
	put_text(&b, REPLICA_NAME);
	put_num(&b, kit_wall_us(), 8);
	if (op == STORE_CREATE)
		put_num(&b, on_hold, 1);

	send_and_free(&b, done);
}

static void created(void *arg, const struct gsock_result *result)
{
	if (result->error)
		die(EXIT_FAILURE, "%s", gsock_loop_error(loop));
}

/* The replica refuses to be forced if it can serve as it is. That is no failure. */
static void forced(void *arg, const struct gsock_result *result)
{
	if (!result->error)
		log_line("%s is a copy or was rolled back, so its revisions "
			 "continue from the time of day",
			 options.dev_dir);
}

/* A copy of a directory waits for the replicas that might know better. Here are none. */
static void force_if_waiting(struct kit_timer *timer)
{
	if (!rsm_serving(kv_rsm(replica)))
		request(STORE_FORCE, forced);
}

static void quota_was_set(void *arg, const struct gsock_result *result)
{
	if (result->error)
		log_line("cannot set the quota: %s", gsock_loop_error(loop));
}

/* 'gsock store quota' cannot reach this store, so each start fits the quota to the disk. */
static void fit_quota(void)
{
	uint64_t capacity = rsm_capacity(kv_rsm(replica));
	struct wbuf b = {};
	char text[24];

	if (!capacity)
		return;

	snprintf(text, sizeof(text), "%" PRIu64, capacity);
	put_num(&b, STORE_QUOTA, 1);
	put_text(&b, text);
	send_and_free(&b, quota_was_set);
}

void dev_start(struct gsock_loop *event_loop)
{
	const struct gsock_replica_config config = {
		.size = sizeof(config),
		.store = options.store,
		.dir = options.dev_dir,
		.name = REPLICA_NAME,
	};

	loop = event_loop;
	kit_make_local(loop);
	if (kv_serve(loop, &config, replica_changed, NULL, &replica) ||
	    kit_client_new(loop, options.store, NULL, &admin))
		die(EXIT_FAILURE, "%s", gsock_loop_error(loop));

	if (rsm_store(kv_rsm(replica))) {
		start_timer.fn = force_if_waiting;
		kit_timer_start(loop, &start_timer, START_MS);
		fit_quota();
	} else {
		request(STORE_CREATE, created);
	}
}

void dev_stop(void)
{
	kit_timer_stop(loop, &start_timer);
	gsock_client_free(admin);
	kv_free(replica);
}
