// SPDX-License-Identifier: LGPL-2.1-or-later
/* A request for locks: a join of each lock's group. */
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
static struct lock_slot *awaited(struct gsock_lock *lock)
{
	struct lock_slot *slot;

	for (slot = lock->slots; slot < lock->slots + lock->n; slot++)
		if (!slot->sock || !slot->turn || slot->suspended)
			return slot;
	return NULL;
}

static bool behind_holder(const struct lock_slot *slot)
{
	return slot && slot->sock && slot->head.count && !slot->suspended;
}

static void give_up(struct kit_timer *timer)
{
	struct gsock_lock *lock =
		container_of(timer, struct gsock_lock, deadline);
	const struct lock_slot *slot = awaited(lock);
	char node[GROUP_HOST_MAX + 1];
	int err;

	if (behind_holder(slot))
		err = kit_fail(lock->loop, -EAGAIN,
			       "%s is held by process %u on node %s",
			       slot->group, slot->head.pid,
			       kit_node_text(slot->head.node, slot->head.host,
					     node));
	else
		err = kit_fail(lock->loop, -ETIMEDOUT,
			       "timed out while the cluster was changing or "
			       "had no quorum; see 'gsockctl status'");
	lock_report(lock, err);
}

/* It is the request's turn in all queues. Return 0, -EINPROGRESS or an error. */
static int grant(struct gsock_lock *lock)
{
	unsigned int i;
	uint64_t age;
	int err;

	err = kit_check_quorum(lock->loop) ?: kit_view_age(lock->loop, &age);
	if (err)
		return err;
	/* L6: no view of this member need show the holder that a node took along. */
	if (age < LOCK_GUARD_MS) {
		kit_timer_start(lock->loop, &lock->guard, LOCK_GUARD_MS - age);
		return -EINPROGRESS;
	}
	/* L4: an unread event may void the grant. Reading it leads back here. */
	for (i = 0; i < lock->n; i++)
		if (kit_pending(lock->slots[i].sock))
			return -EINPROGRESS;
	/* Unread views would pile up at a busy holder, until it is evicted. */
	for (i = 0; i < lock->n; i++)
		kit_ignore_views(lock->slots[i].sock);
	lock->granted = true;
	return 0;
}

static void advance(struct gsock_lock *lock)
{
	struct lock_slot *slot = awaited(lock);
	int state = -EINPROGRESS;

	if (lock->state != -EINPROGRESS)
		return;
	if (!slot)
		state = grant(lock);
	else if (!slot->sock) /* L5: join one queue at a time */
		state = lock_open(slot, &request_ops) ?: -EINPROGRESS;
	else if (lock->no_wait && behind_holder(slot))
		give_up(&lock->deadline);
	if (state != -EINPROGRESS)
		lock_report(lock, state);
}

static void guard_expired(struct kit_timer *timer)
{
	advance(container_of(timer, struct gsock_lock, guard));
}

static void request_view(void *arg, const struct group_event *ev,
			 const struct group_member *members)
{
	struct lock_slot *slot = arg;

	slot->turn = ev->members &&
		     lock_scan(slot, members, ev->rank + 1, false);
	/* L2 */
	sprintf(slot->token, "%016" PRIx64 "%016" PRIx64,
		(uint64_t)ev->view.epoch, (uint64_t)ev->view.seq);
}

static void lose(struct lock_slot *slot, const char *why)
{
	struct gsock_lock *lock = slot->lock;

	if (!lock->state)
		lock_report(lock, kit_fail(lock->loop, -ENOLCK, "lost %s: %s",
					   slot->group, why));
}

static void request_event(void *arg, const struct group_event *ev,
			  const uint8_t *hint)
{
	struct lock_slot *slot = arg;

	/* L4 */
	slot->suspended = ev->type == GROUP_EV_SUSPENDED;
	if (slot->lock->granted) {
		lose(slot, "this node was out of touch with the quorum");
	} else if (ev->resumed == GROUP_RESUMED_REJOINED) {
		/* L5: the members have rejoined their queues in no particular order. */
		lock_close(slot->lock);
		advance(slot->lock);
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
		lose(slot, "the holder was evicted");
	else
		lock_report(slot->lock, err);
}

static const struct kit_sock_ops request_ops = {
	.view = request_view,
	.event = request_event,
	.flush = request_flush,
	.closed = request_closed,
};

static int set_spec(struct lock_slot *slot, const struct gsock_lock_spec *spec)
{
	struct gsock_loop *loop = slot->lock->loop;
	const char *value = spec->value ?: "";
	size_t len = 0;

	while (value[len] > ' ' && value[len] <= '~')
		len++;
	if (value[len] || len > GSOCK_LOCK_VALUE_MAX)
		return kit_fail(loop, -EINVAL,
				"a value has up to %d printable characters "
				"without spaces: announce more as a service",
				GSOCK_LOCK_VALUE_MAX);
	if (!spec->count || spec->count > GSOCK_LOCK_SHARED)
		return kit_fail(loop, -EINVAL, "a count is from 1 to %d",
				GSOCK_LOCK_SHARED);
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
	int err = 0;

	for (i = 0; i < lock->n && !err; i++)
		err = set_spec(&lock->slots[i], &specs[i]);
	/* L5 */
	qsort(lock->slots, lock->n, sizeof(*lock->slots), by_group);
	for (i = 1; i < lock->n && !err; i++)
		if (!by_group(&lock->slots[i - 1], &lock->slots[i]))
			err = kit_fail(lock->loop, -EINVAL, "%s is named twice",
				       lock->slots[i].group);
	return err;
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
	lock->deadline.fn = give_up;
	lock->guard.fn = guard_expired;
	err = set_specs(lock, specs) ?: kit_check_quorum(loop);
	err = err ?: lock_open(lock->slots, &request_ops);
	if (err) {
		gsock_lock_free(lock);
		return err;
	}
	if (timeout_ms >= 0)
		kit_timer_start(loop, &lock->deadline,
				timeout_ms ?: NO_WAIT_MS);
	*out = lock;
	return 0;
}

const struct lock_slot *lock_granted(const struct gsock_lock *lock,
				     unsigned int index)
{
	unsigned int i;

	for (i = 0; i < lock->n && lock->granted; i++)
		if (lock->slots[i].index == index)
			return &lock->slots[i];
	return NULL;
}

const char *gsock_lock_token(const struct gsock_lock *lock, unsigned int i)
{
	const struct lock_slot *slot = lock_granted(lock, i);

	return slot ? slot->token : "";
}
