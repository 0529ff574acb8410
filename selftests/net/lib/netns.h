/* SPDX-License-Identifier: GPL-2.0 */
/* For tests that need a node of their own. */
#ifndef NETNS_H
#define NETNS_H

#include <sched.h>
#include "confined.h"

/* Whether the nodes of new network namespaces are suspended, as on a host of a cluster. */
static inline bool host_is_clustered(void)
{
	FILE *file = fopen("/sys/module/gsock/parameters/standalone", "re");
	bool clustered;

	if (!file)
		return false;
	clustered = fgetc(file) == 'N';
	fclose(file);
	return clustered;
}

/* Move to a new network namespace, whose node works on its own. Return 0 on success. */
static inline int enter_new_netns(void)
{
	if (unshare(CLONE_NEWNET))
		return -1;
	if (in_guest() || !host_is_clustered())
		return 0;
	return system("gsockctl node set standalone on");
}

#endif /* NETNS_H */
