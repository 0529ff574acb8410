/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * What requests, watches and breaks of locks share.
 *
 * The queue of a lock is the view of the group "lock:NAME". A request joins the
 * group, a release leaves it, and no message is ever sent. The hold of each
 * member says what it requests. "Locks" in toolkit.rst has the rules L1 to L10.
 */
#ifndef KIT_LOCK_H
#define KIT_LOCK_H

#include <gsock/lock.h>
#include "lock/observer.h"

/* A fencing token is a view id in hexadecimal. */
#define LOCK_TOKEN_LEN 32

/*
 * The remedy for a holder that is, or may be, on an absent host. A host that has returned must
 * not meet its condition, because a holder that could not rejoin may still be stopping there.
 */
#define LOCK_FORCE_ADVICE                                                 \
	"wait, or run 'gsock lock break --force NAME' if all hosts that " \
	"went missing are still switched off, and not just out of reach"

/**
 * struct lock_slot - a place in the queue of one lock
 * @lock: the object that has this slot
 * @sock: the member, or NULL
 * @group: name of the lock's group
 * @label: the value of the request
 * @hold: its count and times; a watcher has no count
 * @held_flags: the GROUP_HOLD_* of a holder
 * @status: the last result of kit_get_hold()
 * @index: position among the caller's specs
 * @has_view: the member has read a view
 * @turn: no earlier request of the last view conflicts with this one
 * @suspended: the member is suspended, so that view may be obsolete
 * @token: the fencing token, which is the id of that view
 */
struct lock_slot {
	struct gsock_lock *lock;
	struct kit_sock *sock;
	char group[GROUP_NAME_MAX + 1];
	char label[GROUP_HOLD_LABEL_MAX + 1];
	struct group_hold hold;
	uint32_t held_flags;
	struct group_hold_status status;
	unsigned int index;
	bool has_view;
	bool turn;
	bool suspended;
	char token[LOCK_TOKEN_LEN + 1];
};

/**
 * struct gsock_lock - a request, a watch or a break
 * @loop: the loop
 * @changed: the caller's callback, or NULL
 * @arg: its argument
 * @state: see gsock_lock_state()
 * @error: describes a final @state, or what a request waits for
 * @no_wait: the request fails instead of waiting for a holder
 * @granted: the request has been granted, and may have been lost since
 * @unknown: the lock of a watch or break may be held on a host that a new cluster lacks
 * @deferred: a watch has skipped the last view, and reads the queue when @guard expires
 * @deadline: the request's timeout; of a watch, the timeout of a join
 * @guard: of a request whose turn has come, until it looks at its rivals again; of a
 *	watch, while a holder may be absent; of a break, until the next attempt to evict
 * @observer: of a watch
 * @queue: see gsock_lock_queue()
 * @addrs: the member of each entry of @queue; for a break, its victims
 * @queued: entries in @queue
 * @victims: holders that a break evicts, and that are still in the view
 * @n: number of @slots
 * @slots: sorted by group
 */
struct gsock_lock {
	struct gsock_loop *loop;
	void (*changed)(void *arg);
	void *arg;
	int state;
	char error[512];
	bool no_wait;
	bool granted;
	bool unknown;
	bool deferred;
	struct kit_timer deadline;
	struct kit_timer guard;
	struct observer observer;
	struct gsock_lock_entry *queue;
	struct kit_addr *addrs;
	unsigned int queued;
	unsigned int victims;
	unsigned int n;
	struct lock_slot slots[];
};

enum lock_member {
	LOCK_WATCHER,
	LOCK_REQUEST,
	LOCK_RESUMED, /* a holder that has rejoined, and keeps its turn */
};

/* Store "@kind:@name" in @group; hash a name that a group cannot have. 0 or -EINVAL. */
int kit_group_name(struct gsock_loop *loop, const char *kind, const char *name,
		   char group[GROUP_NAME_MAX + 1]);
/* Allocate an object with @n slots that are not open. Return NULL without memory. */
struct gsock_lock *lock_new(struct gsock_loop *loop, unsigned int n,
			    void (*changed)(void *arg), void *arg);
/* Join the group of @slot, which becomes the argument of @ops. */
int lock_open(struct lock_slot *slot, const struct kit_sock_ops *ops);
/* Leave all queues. */
void lock_close(struct gsock_lock *lock);
/* Return whether @state is an error. A request never leaves such a state. */
bool lock_state_is_error(int state);
/* Enter @state, and stop the timers. An error takes its text from gsock_loop_error(). */
void lock_enter(struct gsock_lock *lock, int state);
/* Enter @state and run the caller's callback, which may free @lock. */
void lock_report(struct gsock_lock *lock, int state);
/*
 * Fill in @entry for @member, except for @entry->holds and @entry->next. Return the
 * member's kind; a watcher has no entry.
 */
enum lock_member lock_read_member(struct lock_slot *slot,
				  const struct group_member *member,
				  struct gsock_lock_entry *entry);
/* Return whether any socket of a request has an event that was not read yet. */
bool lock_has_unread_events(const struct gsock_lock *lock);
/* Return the slot for spec @index of a request that was granted, or NULL. */
const struct lock_slot *lock_granted(const struct gsock_lock *lock,
				     unsigned int index);

#endif /* KIT_LOCK_H */
