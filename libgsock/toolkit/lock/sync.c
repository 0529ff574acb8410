// SPDX-License-Identifier: LGPL-2.1-or-later
/* The functions of locks that block, or need descriptors. */
#include <errno.h>
#include <gsock.h>
#include "lock/lock.h"
#include "port/loop.h"

#define RELEASE_MS 1000

/* A holder must also have read any event that ends its lock. */
static bool settled(void *arg)
{
	struct gsock_lock *lock = arg;
	unsigned int i;

	for (i = 0; i < lock->n && lock->granted && !lock->state; i++)
		if (kit_pending(lock->slots[i].sock))
			return false;
	return lock->state != -EINPROGRESS;
}

int gsock_lock_wait(struct gsock_lock *lock, int timeout_ms)
{
	int err = 0;

	if (!lock->granted)
		err = kit_wait(lock->loop, settled, lock, timeout_ms);
	if (!err && lock->granted)
		err = kit_wait(lock->loop, settled, lock, -1);
	return err ?: gsock_lock_state(lock);
}

int gsock_lock_fd(const struct gsock_lock *lock, unsigned int i)
{
	const struct lock_slot *slot = lock_granted(lock, i);

	return slot ? kit_sock_fd(slot->sock) : -EBADF;
}

void gsock_lock_release(struct gsock_lock *lock)
{
	uint64_t now, end = lock ? kit_now(lock->loop) + RELEASE_MS : 0;
	unsigned int i, n = lock && lock->granted ? lock->n : 0;

	for (i = 0; i < n; i++)
		gsock_leave(gsock_lock_fd(lock, i));
	/* Wait for POLLHUP, which a suspended member would not get. */
	for (i = 0; i < n && !lock->state; i++) {
		now = kit_now(lock->loop);
		gsock_poll(gsock_lock_fd(lock, i), 0,
			   now < end ? end - now : 0);
	}
	gsock_lock_free(lock);
}
