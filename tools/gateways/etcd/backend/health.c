// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Times are counted in ticks, and not read from the clock. So a gateway that was itself
 * stalled does not blame the store.
 */
#include "backend/health.h"
#include "backend/store.h"
#include "base/options.h"
#include "kv/client.h"
#include "port/loop.h"

/* How often the node is asked for its quorum. */
#define TICK_MS 200
/* A gateway that serves reads the status of the store this often. */
#define PROBE_TICKS (1000 / TICK_MS)
/* This outlasts a failover with the default detection time, but not a request. */
#define SILENCE_TICKS (5000 / TICK_MS)

static struct gsock_loop *loop;
static struct kit_timer timer;
static struct kv_poller probe;
static enum health state;
static char reason[KIT_ERROR_MAX];
static unsigned int ticks, silent_ticks;
static uint64_t successes;

static void set_serving(void)
{
	if (state != HEALTH_SERVING)
		log_line("store %s is available", options.store);
	state = HEALTH_SERVING;
	*reason = 0;
}

static void set_unavailable(const char *cause)
{
	if (strncmp(cause, reason, sizeof(reason) - 1))
		log_line("store %s is unavailable: %s", options.store, cause);
	state = HEALTH_UNAVAILABLE;
	snprintf(reason, sizeof(reason), "%s", cause);
}

static void probe_replied(struct kv_poller *poller,
			  const struct gsock_kv_result *result)
{
	silent_ticks = 0;
	if (result->error == -EAFNOSUPPORT)
		die(EXIT_FAILURE, KIT_NO_MODULE ", or try --dev DIR");
	if (result->error) {
		set_unavailable(gsock_loop_error(loop));
		return;
	}

	store_note(result);
	set_serving();
}

/* The probe is outstanding. Under load it waits behind transactions, which count too. */
static void check_silence(void)
{
	const char *cause = gsock_kv_errmsg(store_client());

	if (successes != store_successes())
		silent_ticks = 0;
	successes = store_successes();

	if (silent_ticks < SILENCE_TICKS)
		silent_ticks++;
	else if (*cause)
		set_unavailable(cause);
	else
		set_unavailable("it does not reply; see 'gsock store status'");
}

static void tick(struct kit_timer *unused)
{
	kit_timer_start(loop, &timer, TICK_MS);
	ticks++;

	if (kit_lacks_quorum(loop)) {
		if (kit_is_unconfigured(loop))
			set_unavailable(KIT_NOT_CONFIGURED);
		else
			set_unavailable("the node has no quorum; see 'gsockctl "
					"status'");

		/* Only a later probe shows that the store can be reached again. */
		kv_poll_stop(&probe);
		silent_ticks = 0;
	} else if (probe.busy) {
		check_silence();
	} else if (state != HEALTH_SERVING || ticks % PROBE_TICKS == 0) {
		if (kv_poll_status(&probe))
			set_unavailable(gsock_loop_error(loop));
	}
}

void health_start(struct gsock_loop *event_loop)
{
	loop = event_loop;
	probe = (struct kv_poller){ .kv = store_client(), .fn = probe_replied };
	timer.fn = tick;
	kit_timer_start(loop, &timer, 0);
}

void health_stop(void)
{
	kit_timer_stop(loop, &timer);
	kv_poll_stop(&probe);
	state = HEALTH_UNAVAILABLE;
	strcpy(reason, "the gateway is stopping");
}

enum health health_state(void)
{
	return state;
}

const char *health_reason(void)
{
	return reason;
}
