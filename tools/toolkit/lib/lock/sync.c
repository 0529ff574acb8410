// SPDX-License-Identifier: LGPL-2.1-or-later
/* The functions of locks that block, or need descriptors. */
#include <errno.h>
#include <gsock.h>
#include "lock/lock.h"
#include "port/loop.h"

/* How long gsock_lock_release() waits for the cluster, for all locks together. */
#define RELEASE_MS 1000

static bool state_is_settled(void *arg)
{
	struct gsock_lock *lock = arg;
	bool held = lock->granted && !lock->state;

	/* An unread event may end the lock. */
	if (held && lock_has_unread_events(lock))
		return false;
	return lock->state != -EINPROGRESS;
}

int gsock_lock_wait(struct gsock_lock *lock, int timeout_ms)
{
	int err;

	if (!lock->granted) {
		err = kit_wait(lock->loop, state_is_settled, lock, timeout_ms);
		if (err)
			return err;
	}

	/*
	 * A holder reads all its events in any case. They are there already, so it
	 * must not sleep: a failed test for events counts as an event, too.
	 */
	while (lock->granted && !state_is_settled(lock)) {
		err = gsock_loop_step(lock->loop, 0);
		if (err)
			return err;
	}

	return gsock_lock_state(lock);
}

int gsock_lock_fd(const struct gsock_lock *lock, unsigned int i)
{
	const struct lock_slot *slot = lock_granted(lock, i);

	return slot ? kit_sock_fd(slot->sock) : -EBADF;
}

/* Leave the groups of a request that was granted, and wait for the cluster. */
static void leave_groups(struct gsock_lock *lock)
{
	uint64_t now, deadline = kit_now(lock->loop) + RELEASE_MS;
	unsigned int i;

	for (i = 0; i < lock->n; i++)
		gsock_leave(gsock_lock_fd(lock, i));

	/* A holder that has lost its locks may be suspended, and get no POLLHUP. */
	if (lock->state)
		return;

	/* POLLHUP reports that the leave is complete. */
	for (i = 0; i < lock->n; i++) {
		now = kit_now(lock->loop);
		gsock_poll(gsock_lock_fd(lock, i), 0,
			   now < deadline ? deadline - now : 0);
	}
}

void gsock_lock_release(struct gsock_lock *lock)
{
	if (lock && lock->granted)
		leave_groups(lock);
	gsock_lock_free(lock);
}
