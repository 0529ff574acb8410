/* SPDX-License-Identifier: GPL-2.0 */
/* How the majority of a store relates to the quorum of its cluster. */
#ifndef GSOCK_STORE_QUORUM_H
#define GSOCK_STORE_QUORUM_H

#include <stdbool.h>

/**
 * store_needs_other_hosts - find out whether hosts without a replica can stop a store
 * @group: the name of the store's group
 * @voters: the names of the replicas that vote
 * @count: their number, at most GSOCK_REPLICAS_MAX
 *
 * Return: true if other hosts have votes, and some majority of @voters runs on hosts that
 * have no more than half of the cluster's votes. False also if this node cannot tell.
 */
bool store_needs_other_hosts(const char *group, const char *const *voters,
			     int count);

#endif /* GSOCK_STORE_QUORUM_H */
