/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* What groups and sockets record about their traffic class; see group/bulk.c. */
#ifndef GPE_GROUP_LOAD_H
#define GPE_GROUP_LOAD_H

#include "base/set.h"

/**
 * struct gpe_load - a leaky bucket whose clock is the round trip of a stream
 * @round_end: the current round trip ends when this item is acknowledged
 * @round_start: when it began
 * @level: bytes, at most GPE_BULK_BURST. Each round trip drains GPE_BULK_ROUND
 */
struct gpe_load {
	u64 round_end;
	u64 round_start;
	u32 level;
};

/**
 * struct gpe_group_class - the class of a group's multicasts in this epoch
 * @bulk: the log has moved the group to the bulk class
 * @load: the multicasts of all local senders
 * @renew_at: earliest time of this node's next request for the bulk class
 * @hold_until: local senders wait until then for the result of the last request
 * @link: coordinator: on gpe_group_table.bulk while the group is to be in that class
 * @expires: coordinator: when it returns to the normal class, unless a node renews
 */
struct gpe_group_class {
	bool bulk;
	struct gpe_load load;
	u64 renew_at;
	u64 hold_until;
	struct list_head link;
	u64 expires;
};

/**
 * struct gpe_unicast_class - the classes of a socket's unicasts in this epoch
 * @load: its unicasts to all nodes
 * @rank: the node to whose stream @load.round_end refers
 * @bulk: the nodes to which it sends in the bulk class
 * @wanted: the nodes to which it should
 * @expires: when @wanted is cleared, unless @load overflows again
 */
struct gpe_unicast_class {
	struct gpe_load load;
	u32 rank;
	struct gpe_set bulk;
	struct gpe_set wanted;
	u64 expires;
};

#endif /* GPE_GROUP_LOAD_H */
