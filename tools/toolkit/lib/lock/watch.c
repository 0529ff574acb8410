// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Watching the queue of a lock, and breaking the lock. Both join the group without
 * a count, so that they receive its views without being in the queue.
 *
 * The queue is the other members, in the order of the view. To break a lock is
 * to evict its present holders, the victims. A victim lingers: it stays in the
 * view until it has stopped, for up to its stop time. While the group does not
 * exist, a watch waits outside it as an observer (observer.c).
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "lock/grant.h"
#include "lock/lock.h"

/* An eviction can be lost, so a break repeats it until its victims have left. */
#define EVICT_RETRY_MS 50
/* How often a watch looks whether a new cluster still waits for unknown holders. */
#define UNKNOWN_RETRY_MS 500

static void append(struct gsock_lock *lock, struct lock_ahead *ahead,
		   const struct gsock_lock_entry *entry, struct kit_addr addr)
{
	lock->addrs[lock->queued] = addr;
	lock->queue[lock->queued] = *entry;
	lock->queue[lock->queued++].holds = lock_queue_up(ahead, entry->count);
}

/* Append one entry, which has no address, for the holders that were lost with their nodes. */
static void append_absent(struct lock_slot *slot, struct lock_ahead *ahead)
{
	struct group_hold_status *status = &slot->status;
	struct gsock_lock_entry entry = {};

	kit_get_hold(slot->sock, status);
	if (!status->absent)
		return;

	entry.count = status->count;
	entry.node = status->node;
	entry.pid = status->pid;
	entry.uid = -1;
	strcpy(entry.host, status->host);
	append(slot->lock, ahead, &entry, (struct kit_addr){});
	ahead->n = status->absent;
}

static void append_members(struct lock_slot *slot, struct lock_ahead *ahead,
			   const struct group_member *members, unsigned int n,
			   enum lock_member kind)
{
	struct gsock_lock_entry entry;
	unsigned int i;

	for (i = 0; i < n; i++)
		if (lock_read_member(slot, &members[i], &entry) == kind)
			append(slot->lock, ahead, &entry,
			       kit_addr_of(&members[i]));
}

/* Mark the requests from index @first on whose turn has come as not granted yet. */
static void mark_next(struct gsock_lock *lock, unsigned int first)
{
	unsigned int i;

	for (i = first; i < lock->queued && lock->queue[i].holds; i++) {
		lock->queue[i].holds = 0;
		lock->queue[i].next = 1;
	}
}

static bool has_turn(const struct gsock_lock_entry *entry)
{
	return entry->holds || entry->next;
}

static bool has_next(const struct gsock_lock *lock)
{
	unsigned int i;

	for (i = 0; i < lock->queued; i++)
		if (lock->queue[i].next)
			return true;
	return false;
}

/*
 * Replace the queue by the requests among the first @n of @members. Return 1 if it
 * has changed or is the first, 0 if not, or -ENOMEM.
 */
static int read_queue(struct lock_slot *slot,
		      const struct group_member *members, unsigned int n)
{
	struct gsock_lock *lock = slot->lock;
	struct gsock_lock_entry *old = lock->queue;
	unsigned int old_len = lock->queued;
	struct lock_ahead ahead = {};
	unsigned int first_request;
	bool changed;

	/* The further entry is for absent holders. */
	free(lock->addrs);
	lock->queued = 0;
	lock->queue = calloc(n + 1, sizeof(*lock->queue));
	lock->addrs = calloc(n + 1, sizeof(*lock->addrs));
	if (!lock->queue || !lock->addrs) {
		free(old);
		return kit_fail(lock->loop, -ENOMEM, "out of memory");
	}

	append_absent(slot, &ahead);
	append_members(slot, &ahead, members, n, LOCK_RESUMED);

	/* Unless the holder is known by now, the first request may be only a waiter. */
	lock->unknown = !lock->queued &&
			slot->status.flags & GROUP_HOLD_IS_UNKNOWN &&
			kit_has_absent_holders(lock->loop);

	/*
	 * No request is granted while there may be a holder that nobody knows of (L6).
	 * Without a time to wait, the flag only says that this watcher is not a member.
	 */
	first_request = lock->queued;
	append_members(slot, &ahead, members, n, LOCK_REQUEST);
	if (slot->status.flags & GROUP_HOLD_IS_UNKNOWN && slot->status.wait_ms)
		mark_next(lock, first_request);

	changed = !old || lock->queued != old_len ||
		  memcmp(old, lock->queue, old_len * sizeof(*old));
	free(old);
	return changed ? 1 : 0;
}

static int fail_unknown(const struct lock_slot *slot, int err)
{
	return kit_fail(slot->lock->loop, err,
			"%s may be held on a host that is absent; %s",
			slot->group, LOCK_FORCE_ADVICE);
}

static void watch_report(void *arg, int state)
{
	struct lock_slot *slot = arg;

	slot->lock->unknown = false;
	lock_report(slot->lock, state);
}

static void watch_join(void *arg);

/* No view marks the end of an absent holder's time, so get the queue by a new join. */
static void watch_timer(struct kit_timer *timer)
{
	struct gsock_lock *lock = container_of(timer, struct gsock_lock, guard);

	lock_close(lock);
	watch_join(lock->slots);
}

/* The observer has found no group, or cannot tell. */
static void watch_no_group(void *arg, int state)
{
	struct lock_slot *slot = arg;
	struct gsock_lock *lock = slot->lock;

	if (state || !kit_has_absent_holders(lock->loop)) {
		watch_report(slot, state);
		return;
	}

	/*
	 * A holder that is out of touch is in no group. Only a member learns of it. If
	 * that was futile, have the observer report again after its next probe.
	 */
	if (lock->unknown)
		lock->observer.absent = false;
	else
		watch_timer(&lock->guard);
}

/* Publish the queue that was read, and tell the caller if there is any @news. */
static void watch_publish(struct lock_slot *slot, bool news)
{
	struct gsock_lock *lock = slot->lock;

	lock_enter(lock, lock->unknown ? fail_unknown(slot, -EINPROGRESS) : 0);

	if (slot->sock && (lock->unknown || has_next(lock)))
		kit_timer_start(lock->loop, &lock->guard, UNKNOWN_RETRY_MS);
	else if (slot->sock && slot->status.absent)
		kit_timer_start(lock->loop, &lock->guard, slot->status.wait_ms);

	/* This comes last, because the callback may free the watch. */
	if (news && lock->changed)
		lock->changed(lock->arg);
}

static bool has_request(struct lock_slot *slot,
			const struct group_member *members, unsigned int n)
{
	struct gsock_lock_entry entry;
	unsigned int i;

	for (i = 0; i < n; i++)
		if (lock_read_member(slot, &members[i], &entry) == LOCK_REQUEST)
			return true;
	return false;
}

/* Return for how many more ms the last node view keeps requests from being granted (L6). */
static uint64_t guard_remaining(struct gsock_loop *loop)
{
	uint64_t view_age;

	if (kit_view_age(loop, &view_age))
		return 0;
	return lock_guard_ms(view_age);
}

static void watch_view(void *arg, const struct group_event *ev,
		       const struct group_member *members)
{
	struct lock_slot *slot = arg;
	struct gsock_lock *lock = slot->lock;
	bool was_unknown = lock->unknown;
	uint64_t guard_ms = guard_remaining(lock->loop);
	int changed;

	/*
	 * A request that was granted before the node view looks like one that waits for
	 * the end of the guard time. Afterwards either of them holds, so read the queue then.
	 * A watch that has reported a queue must not wait, since that queue is now wrong.
	 */
	lock->deferred = lock->state == -EINPROGRESS && guard_ms &&
			 has_request(slot, members, ev->members);
	if (lock->deferred) {
		kit_timer_start(lock->loop, &lock->guard, guard_ms);
		return;
	}

	changed = read_queue(slot, members, ev->members);

	/*
	 * Leave a group without requests, and wait outside for the next one.
	 * Otherwise the watcher would keep the group alive under its present
	 * owner, and so keep the requests of other users out (L8).
	 */
	if (!lock->queued) {
		lock_close(lock);
		/* After a formation, the holders may still be rejoining. */
		if (changed >= 0 && kit_check_directory(lock->loop)) {
			lock->unknown = false;
			observer_start(&lock->observer, false);
			return;
		}
		observer_start(&lock->observer, !lock->unknown);
	}

	if (changed < 0)
		watch_report(slot, changed);
	else if (lock->unknown)
		watch_publish(slot, !was_unknown);
	else
		watch_publish(slot, changed || lock->state);
}

static void watch_event(void *arg, const struct group_event *ev)
{
	struct lock_slot *slot = arg;
	struct gsock_lock *lock = slot->lock;

	if (ev->type == GROUP_EV_SUSPENDED) {
		watch_report(slot, -EINPROGRESS);
		return;
	}

	/* After any other kind of resumption, a view follows and is reported. */
	if (ev->resumed != GROUP_RESUMED_SAME)
		return;

	/* The suspension has stopped the timer. */
	if (lock->deferred) {
		kit_timer_start(lock->loop, &lock->guard, 0);
		return;
	}
	if (!lock->queued)
		return;

	/* The wait for a holder that is in no view may have ended meanwhile. */
	if (slot->status.absent || slot->status.flags & GROUP_HOLD_IS_UNKNOWN)
		kit_timer_start(lock->loop, &lock->guard, 0);
	else
		watch_report(slot, 0);
}

/* A socket that is still joining is not told of a suspension. */
static void watch_overdue(struct kit_timer *timer)
{
	struct gsock_lock *lock =
		container_of(timer, struct gsock_lock, deadline);

	watch_report(lock->slots, -EINPROGRESS);
}

static void watch_join(void *arg)
{
	static const struct kit_sock_ops ops = { .view = watch_view,
						 .event = watch_event,
						 .closed = watch_report };
	struct lock_slot *slot = arg;
	struct gsock_lock *lock = slot->lock;
	int err = lock_open(slot, &ops);

	if (err)
		watch_report(slot, err);
	else if (!lock->state)
		kit_timer_start(lock->loop, &lock->deadline,
				OBSERVER_OVERDUE_MS);
}

/*
 * A socket has one request at a time, and a victim can linger for long. Begin
 * each attempt with another victim, so that they all linger at the same time.
 */
static void rotate_victims(struct gsock_lock *lock)
{
	struct kit_addr first = lock->addrs[0];

	memmove(lock->addrs, lock->addrs + 1,
		(lock->victims - 1) * sizeof(first));
	lock->addrs[lock->victims - 1] = first;
}

/* Evict the victims that are still in the view. If there is none, end the break. */
static void break_timer(struct kit_timer *timer)
{
	struct gsock_lock *lock = container_of(timer, struct gsock_lock, guard);
	struct lock_slot *slot = &lock->slots[0];
	unsigned int i;
	int err;

	if (!lock->victims) {
		lock_close(lock);
		lock_report(lock, 0);
		return;
	}

	for (i = 0; i < lock->victims; i++) {
		err = kit_evict(slot->sock, lock->addrs[i]);
		if (err == -EPERM) {
			kit_fail(lock->loop, err,
				 "cannot break %s: run as its owner, or as "
				 "root; an access rule must give the role "
				 "'owner'",
				 slot->group);
			lock_report(lock, err);
			return;
		}
		/* The cluster has yet to decide, so leave the others for later. */
		if (err == -EAGAIN) {
			rotate_victims(lock);
			break;
		}
	}

	kit_timer_start(lock->loop, timer, EVICT_RETRY_MS);
}

/* Make the holders among the first @n of @members the victims. 0 or -errno. */
static int choose_victims(struct lock_slot *slot,
			  const struct group_member *members, unsigned int n)
{
	struct gsock_lock *lock = slot->lock;

	if (read_queue(slot, members, n) < 0)
		return -ENOMEM;

	/* Drop the waiters, which follow the holders. */
	while (lock->queued && !has_turn(&lock->queue[lock->queued - 1]))
		lock->queued--;
	lock->victims = lock->queued;

	if (lock->unknown)
		return fail_unknown(slot, -EBUSY);
	if (slot->status.absent)
		return kit_fail(lock->loop, -EBUSY,
				"a holder of %s is out of touch, and must have "
				"stopped in %u s; %s",
				slot->group,
				(slot->status.wait_ms + 999) / 1000,
				LOCK_FORCE_ADVICE);
	return 0;
}

static void forget_victim(struct gsock_lock *lock, struct kit_addr addr)
{
	unsigned int i;

	for (i = 0; i < lock->victims; i++) {
		if (kit_addr_equal(lock->addrs[i], addr)) {
			lock->addrs[i] = lock->addrs[--lock->victims];
			return;
		}
	}
}

static void break_view(void *arg, const struct group_event *ev,
		       const struct group_member *members)
{
	const struct group_member *left = members + ev->members;
	struct lock_slot *slot = arg;
	struct gsock_lock *lock = slot->lock;
	bool first_view = !lock->queue;
	unsigned int i;
	int err;

	/* A break evicts the holders of its first view, not their successors. */
	if (first_view) {
		err = choose_victims(slot, members, ev->rank);
		if (err) {
			lock_report(lock, err);
			return;
		}
		kit_timer_start(lock->loop, &lock->guard, 0);
	}

	for (i = 0; i < ev->left; i++)
		forget_victim(lock, kit_addr_of(&left[i]));
}

/* Allocate a watch or a break of the lock @name. It has not joined yet. */
static int watcher_new(struct gsock_loop *loop, const char *name,
		       void (*changed)(void *arg), void *arg,
		       struct gsock_lock **out)
{
	struct gsock_lock *lock = lock_new(loop, 1, changed, arg);
	struct lock_slot *slot;
	int err;

	if (!lock)
		return kit_fail(loop, -ENOMEM, "out of memory");

	slot = &lock->slots[0];
	strcpy(slot->label, "watch");
	err = kit_group_name(loop, "lock", name, slot->group);
	if (err) {
		gsock_lock_free(lock);
		return err;
	}

	*out = lock;
	return 0;
}

int gsock_lock_watch(struct gsock_loop *loop, const char *name,
		     void (*changed)(void *arg), void *arg,
		     struct gsock_lock **out)
{
	struct gsock_lock *lock = NULL;
	int err;

	err = watcher_new(loop, name, changed, arg, &lock);
	if (err)
		return err;

	/* A watch joins only once the group exists, so that it never owns it (L8). */
	lock->observer = (struct observer){
		.loop = loop,
		.join = watch_join,
		.report = watch_no_group,
		.group = lock->slots[0].group,
		.arg = &lock->slots[0],
	};
	lock->guard.fn = watch_timer;
	lock->deadline.fn = watch_overdue;
	observer_start(&lock->observer, false);

	*out = lock;
	return 0;
}

int gsock_lock_break(struct gsock_loop *loop, const char *name,
		     void (*changed)(void *arg), void *arg,
		     struct gsock_lock **out)
{
	static const struct kit_sock_ops ops = { .view = break_view,
						 .closed = watch_report };
	struct gsock_lock *lock = NULL;
	int err;

	err = watcher_new(loop, name, changed, arg, &lock);
	if (err)
		return err;

	lock->guard.fn = break_timer;
	err = lock_open(&lock->slots[0], &ops);
	if (err) {
		gsock_lock_free(lock);
		return err;
	}

	*out = lock;
	return 0;
}

/* The join has ended the waits on all nodes, so there is nothing left to do (L7). */
static void force_view(void *arg, const struct group_event *ev,
		       const struct group_member *members)
{
	struct lock_slot *slot = arg;

	lock_close(slot->lock);
	lock_report(slot->lock, 0);
}

int gsock_lock_force(struct gsock_loop *loop, const char *name,
		     void (*changed)(void *arg), void *arg,
		     struct gsock_lock **out)
{
	static const struct kit_sock_ops ops = { .view = force_view,
						 .closed = watch_report };
	struct gsock_lock *lock = NULL;
	int err;

	err = watcher_new(loop, name, changed, arg, &lock);
	if (err)
		return err;

	lock->slots[0].hold.flags = GROUP_HOLD_FORCE;
	err = lock_open(&lock->slots[0], &ops);
	if (err == -EPERM)
		kit_fail(loop, err, "cannot force %s: run as root",
			 lock->slots[0].group);
	if (err) {
		gsock_lock_free(lock);
		return err;
	}

	*out = lock;
	return 0;
}

unsigned int gsock_lock_queue(const struct gsock_lock *lock,
			      const struct gsock_lock_entry **entries)
{
	*entries = lock->queue;
	return lock->state ? 0 : lock->queued;
}
