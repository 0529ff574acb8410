// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Waiting for a group to exist, without creating it; see observer.h.
 *
 * An observer is a watcher of a lock or a search of a service. If it created
 * the group, it would own it, and keep the requests of other users out. So it
 * probes by connecting as a client, which is refused while the group has no
 * member, and joins only after that has succeeded.
 */
#include <errno.h>
#include "lock/observer.h"

/* The pause between two probes of a group that does not exist. */
#define PROBE_INTERVAL_MS 250

static void probe_closed(void *arg, int err)
{
	struct observer *o = arg;
	bool absent = err == -ECONNREFUSED || err == -ECONNRESET;
	bool already_reported = o->absent;

	observer_stop(o);

	/* After any other error, the join succeeds or describes the cause. */
	if (!absent) {
		o->join(o->arg);
		return;
	}

	if (already_reported) {
		observer_start(o, true);
		return;
	}

	/* After a formation, the members may still be rejoining. */
	err = kit_check_directory(o->loop);
	if (!err && o->premature)
		err = -EINPROGRESS;

	if (!err)
		observer_start(o, true);
	else
		observer_retry(o);
	o->report(o->arg, err);
}

static void probe_connected(void *arg)
{
	probe_closed(arg, 0);
}

static void probe_timer(struct kit_timer *timer)
{
	static const struct kit_sock_ops ops = { .connected = probe_connected,
						 .closed = probe_closed };
	struct observer *o = container_of(timer, struct observer, timer);
	struct kit_sock_config config = { .group = o->group, .client = true };
	int err;

	/* The last probe is overdue. It stays open, and may still succeed. */
	if (o->probe) {
		o->absent = false;
		o->report(o->arg, -EINPROGRESS);
		return;
	}

	/* A refusal proves nothing if the members were still rejoining at that time. */
	o->premature = !o->absent && kit_check_directory(o->loop);

	/* Unlike a join, a client's connection does not create the group. */
	kit_timer_start(o->loop, timer, OBSERVER_OVERDUE_MS);
	err = kit_open(o->loop, &config, &ops, o, &o->probe);
	if (err)
		probe_closed(o, err);
}

void observer_start(struct observer *o, bool absent)
{
	o->absent = absent;
	o->timer.fn = probe_timer;
	kit_timer_start(o->loop, &o->timer, absent ? PROBE_INTERVAL_MS : 0);
}

void observer_retry(struct observer *o)
{
	observer_stop(o);
	observer_start(o, true);
	o->absent = false;
}

void observer_stop(struct observer *o)
{
	kit_timer_stop(o->loop, &o->timer);
	kit_close(o->probe);
	o->probe = NULL;
}
