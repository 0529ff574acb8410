/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of the stored epoch, and of the waits for it. */
#ifndef GSOCKCTL_DIAGNOSE_EPOCH_H
#define GSOCKCTL_DIAGNOSE_EPOCH_H

#include "diagnose/diagnose.h"

/* The remedy for a wait that may be caused by the disk of another node. */
#define OTHER_DISK_TEXT                                                      \
	"gsockctl status on each node shows whether it can store epochs. "   \
	"To go on, although fencing tokens could then fall after a reboot, " \
	"run on those that cannot: gsockctl node set epoch-limit 0"

/* Return true if this node is in a view that may have to store a newcomer's epoch. */
bool admission_may_await_disks(const struct report *r);
/* Report what keeps this node from storing epochs. Call check_joining() first. */
void check_stored_epoch(struct report *r);

#endif /* GSOCKCTL_DIAGNOSE_EPOCH_H */
