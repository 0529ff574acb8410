// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A request for locks. It joins the group of each lock in turn, and is granted
 * when its turn has come in all of them. The callbacks of the sockets only record
 * what they read; advance() acts on it once a socket has nothing more to read.
 *
 * The view of a lock's group is its queue, and a request's turn has come when
 * no earlier member excludes it (queue.c). A slot is the request's socket in
 * one such group. A holder loses its locks if it is evicted, or if its node is
 * suspended for lack of a quorum. It must then stop within the grace time,
 * which a successor waits out. The rules L1 to L8 are in toolkit.rst.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lock/lock.h"
#include "port/sized.h"

/* How long a request that does not wait for holders waits for the cluster. */
#define NO_WAIT_MS 3000
/* A lost holder's grace time, plus a margin for scheduling and for killing it. */
#define LOCK_GUARD_MS (GSOCK_LOCK_GRACE_MS + 100)

static const struct kit_sock_ops request_ops;

/* Return the first lock whose turn has not come, or NULL. */
static struct lock_slot *awaited_slot(struct gsock_lock *lock)
{
	struct lock_slot *slot;

	/* The last view of a suspended member may be obsolete (L4). */
	for (slot = lock->slots; slot < lock->slots + lock->n; slot++)
		if (!slot->sock || !slot->turn || slot->suspended)
			return slot;
	return NULL;
}

/* Return whether the awaited @slot waits for a holder, and not for the cluster. */
static bool behind_holder(const struct lock_slot *slot)
{
	bool has_view = slot->sock && slot->head.count;

	return has_view && !slot->suspended;
}

/* End the request with an error that says what it was waiting for. */
static void give_up(struct gsock_lock *lock)
{
	const struct lock_slot *slot = awaited_slot(lock);
	char node[GROUP_HOST_MAX + 1];
	int err;

	if (slot && behind_holder(slot)) {
		kit_node_text(slot->head.node, slot->head.host, node);
		err = kit_fail(lock->loop, -EAGAIN,
			       "%s is held by process %u on node %s",
			       slot->group, slot->head.pid, node);
	} else {
		err = kit_fail(lock->loop, -ETIMEDOUT,
			       "timed out while the cluster was changing or "
			       "had no quorum; see 'gsockctl status'");
	}
	lock_report(lock, err);
}

static void deadline_expired(struct kit_timer *timer)
{
	give_up(container_of(timer, struct gsock_lock, deadline));
}

/*
 * Grant a request whose turn has come in all queues, if that is safe now. Return
 * the next state of the request: 0, -EINPROGRESS or an error.
 */
static int try_grant(struct gsock_lock *lock)
{
	uint64_t view_age;
	unsigned int i;
	int err;

	/* The quorum rule may have been removed since the request was made. */
	err = kit_check_quorum(lock->loop);
	if (err)
		return err;

	/*
	 * A holder on a node that was just excluded may still be stopping, and
	 * may be in none of our views. Wait out its grace time (L6).
	 */
	err = kit_view_age(lock->loop, &view_age);
	if (err)
		return err;
	if (view_age < LOCK_GUARD_MS) {
		kit_timer_start(lock->loop, &lock->guard,
				LOCK_GUARD_MS - view_age);
		return -EINPROGRESS;
	}

	/*
	 * If this process was stopped, an unread event may say that its turn has
	 * passed (L4). Reading the event leads back here.
	 */
	if (lock_has_unread_events(lock))
		return -EINPROGRESS;

	/* Unread views would pile up at a busy holder, until it is evicted. */
	for (i = 0; i < lock->n; i++)
		kit_ignore_views(lock->slots[i].sock);

	lock->granted = true;
	return 0;
}

/* Take the next step of a request that is waiting, if there is one to take. */
static void advance(struct gsock_lock *lock)
{
	struct lock_slot *slot = awaited_slot(lock);
	int state, err;

	if (lock->state != -EINPROGRESS)
		return;

	if (!slot) {
		state = try_grant(lock);
		if (state != -EINPROGRESS)
			lock_report(lock, state);
		return;
	}

	/*
	 * Join a queue only when the turn has come in all earlier ones. Otherwise
	 * two requests could each be ahead of the other in one queue (L5).
	 */
	if (!slot->sock) {
		err = lock_open(slot, &request_ops);
		if (err)
			lock_report(lock, err);
		return;
	}

	if (lock->no_wait && behind_holder(slot))
		give_up(lock);
}

static void guard_expired(struct kit_timer *timer)
{
	advance(container_of(timer, struct gsock_lock, guard));
}

static void request_view(void *arg, const struct group_event *ev,
			 const struct group_member *members)
{
	struct lock_slot *slot = arg;

	/* Only this request and those before it decide whose turn it is. */
	slot->turn = ev->members &&
		     lock_scan(slot, members, ev->rank + 1, false);

	/*
	 * The fencing token is the id of the view in which the lock is granted.
	 * A conflicting successor is granted in a view without this holder, and
	 * so gets a higher token (L2).
	 */
	sprintf(slot->token, "%016" PRIx64 "%016" PRIx64,
		(uint64_t)ev->view.epoch, (uint64_t)ev->view.seq);
}

/* Tell a holder that it has lost its locks, unless it knows that already. */
static void report_loss(struct lock_slot *slot, const char *reason)
{
	struct gsock_lock *lock = slot->lock;
	int err;

	if (lock->state)
		return;

	err = kit_fail(lock->loop, -ENOLCK, "lost %s: %s", slot->group, reason);
	lock_report(lock, err);
}

static void request_event(void *arg, const struct group_event *ev,
			  const uint8_t *hint)
{
	struct lock_slot *slot = arg;
	struct gsock_lock *lock = slot->lock;

	slot->suspended = ev->type == GROUP_EV_SUSPENDED;

	/*
	 * The other nodes may give the lock to a successor while this one is
	 * suspended. So the holder has lost it, even if its node resumes (L4).
	 */
	if (lock->granted) {
		report_loss(slot, "this node was out of touch with the quorum");
		return;
	}

	/*
	 * The members have rejoined their queues in no particular order, which
	 * could deadlock. Leave all queues, and start again with the first (L5).
	 */
	if (ev->resumed == GROUP_RESUMED_REJOINED) {
		lock_close(lock);
		advance(lock);
	}
}

static void request_flush(void *arg, bool empty)
{
	struct lock_slot *slot = arg;

	if (empty)
		advance(slot->lock);
}

static void request_closed(void *arg, int err)
{
	struct lock_slot *slot = arg;

	if (slot->lock->granted)
		report_loss(slot, "the holder was evicted");
	else
		lock_report(slot->lock, err);
}

static const struct kit_sock_ops request_ops = {
	.view = request_view,
	.event = request_event,
	.flush = request_flush,
	.closed = request_closed,
};

static bool value_is_valid(const char *value)
{
	size_t len;

	for (len = 0; value[len]; len++)
		if (value[len] <= ' ' || value[len] > '~')
			return false;
	return len <= GSOCK_LOCK_VALUE_MAX;
}

/* Check @spec, and set the label and the group of @slot from it. */
static int set_spec(struct lock_slot *slot, const struct gsock_lock_spec *spec)
{
	struct gsock_loop *loop = slot->lock->loop;
	const char *value = spec->value ?: "";

	if (!value_is_valid(value))
		return kit_fail(loop, -EINVAL,
				"a value has up to %d printable characters "
				"without spaces: announce more as a service",
				GSOCK_LOCK_VALUE_MAX);
	if (!spec->count || spec->count > GSOCK_LOCK_SHARED)
		return kit_fail(loop, -EINVAL,
				"the count of a lock is %u: "
				"set it from 1 (exclusive) to %d",
				spec->count, GSOCK_LOCK_SHARED);

	snprintf(slot->label, sizeof(slot->label), "%u:%s", spec->count, value);
	return kit_group_name(loop, "lock", spec->name, slot->group);
}

static int by_group(const void *a, const void *b)
{
	const struct lock_slot *x = a, *y = b;

	return strcmp(x->group, y->group);
}

static int set_specs(struct gsock_lock *lock,
		     const struct gsock_lock_spec *specs)
{
	unsigned int i;
	int err;

	for (i = 0; i < lock->n; i++) {
		err = set_spec(&lock->slots[i], &specs[i]);
		if (err)
			return err;
	}

	/* All requests take locks in the same order, so none deadlocks (L5). */
	qsort(lock->slots, lock->n, sizeof(*lock->slots), by_group);

	for (i = 1; i < lock->n; i++)
		if (!by_group(&lock->slots[i - 1], &lock->slots[i]))
			return kit_fail(lock->loop, -EINVAL,
					"%s is named twice",
					lock->slots[i].group);
	return 0;
}

/* Copy the caller's array, whose elements may have the size of another release. */
static int copy_specs(struct gsock_loop *loop, struct gsock_lock_spec *specs,
		      const struct gsock_lock_spec *given, unsigned int n)
{
	const char *next = (const char *)given;
	unsigned int i;
	int err;

	for (i = 0; i < n; i++) {
		err = kit_copy_sized(loop, "gsock_lock_spec", &specs[i],
				     sizeof(specs[i]), next);
		if (err)
			return err;
		if (!specs[i].name)
			return kit_fail(loop, -EINVAL, "a lock has no name");
		next += specs[i].size;
	}
	return 0;
}

int gsock_lock_request(struct gsock_loop *loop,
		       const struct gsock_lock_spec *given, unsigned int n,
		       int timeout_ms, void (*changed)(void *arg), void *arg,
		       struct gsock_lock **out)
{
	struct gsock_lock_spec specs[GSOCK_LOCK_MAX];
	struct gsock_lock *lock;
	int err;

	if (!n || n > GSOCK_LOCK_MAX)
		return kit_fail(loop, -EINVAL, "name 1 to %d locks",
				GSOCK_LOCK_MAX);
	err = copy_specs(loop, specs, given, n);
	if (err)
		return err;

	lock = lock_new(loop, n, changed, arg);
	if (!lock)
		return kit_fail(loop, -ENOMEM, "out of memory");
	lock->no_wait = !timeout_ms;
	lock->deadline.fn = deadline_expired;
	lock->guard.fn = guard_expired;

	err = set_specs(lock, specs);
	if (err)
		goto free_lock;

	/* If each side of a partition went on, each could have a holder. */
	err = kit_check_quorum(loop);
	if (err)
		goto free_lock;

	err = lock_open(&lock->slots[0], &request_ops);
	if (err)
		goto free_lock;

	if (lock->no_wait)
		kit_timer_start(loop, &lock->deadline, NO_WAIT_MS);
	else if (timeout_ms > 0)
		kit_timer_start(loop, &lock->deadline, timeout_ms);

	*out = lock;
	return 0;

free_lock:
	gsock_lock_free(lock);
	return err;
}

const struct lock_slot *lock_granted(const struct gsock_lock *lock,
				     unsigned int index)
{
	unsigned int i;

	if (!lock->granted)
		return NULL;

	for (i = 0; i < lock->n; i++)
		if (lock->slots[i].index == index)
			return &lock->slots[i];
	return NULL;
}

const char *gsock_lock_token(const struct gsock_lock *lock, unsigned int i)
{
	const struct lock_slot *slot = lock_granted(lock, i);

	return slot ? slot->token : "";
}
