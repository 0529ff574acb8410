/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * An observer is a member of a group only while there is something to observe (rule L8
 * of toolkit.rst). Otherwise it would own the group, and keep other users out.
 */
#ifndef KIT_OBSERVER_H
#define KIT_OBSERVER_H

#include "port/port.h"

/* If a probe or a join takes this long, its node may be cut off, and the user is told. */
#define OBSERVER_OVERDUE_MS 2000

/**
 * struct observer - the user sets the fields up to @arg, and zeroes the others
 * @loop: the loop
 * @join: the group exists; open a member
 * @report: gets 0 if the group does not exist, -EINPROGRESS if that is unknown, or a
 *	final error
 * @group: name of the group
 * @arg: the argument of the callbacks
 * @probe: a client that finds out whether the group exists, or NULL
 * @timer: opens @probe, or notices that it is overdue
 * @absent: the user knows that the group does not exist
 * @premature: the node did not know all groups when @probe was opened
 */
struct observer {
	struct gsock_loop *loop;
	void (*join)(void *arg);
	void (*report)(void *arg, int state);
	const char *group;
	void *arg;
	struct kit_sock *probe;
	struct kit_timer timer;
	bool absent;
	bool premature;
};

/* Wait for the group to exist. @absent: the user has just left it, and knows that. */
void observer_start(struct observer *o, bool absent);
/* Like observer_start(), for a user that cannot tell yet: probe after a pause, and report. */
void observer_retry(struct observer *o);
/* Stop waiting. No callback follows. */
void observer_stop(struct observer *o);

#endif /* KIT_OBSERVER_H */
