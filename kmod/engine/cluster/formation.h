/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Formations: which nodes may start a lineage, and with which record. */
#ifndef GPE_CLUSTER_FORMATION_H
#define GPE_CLUSTER_FORMATION_H

#include "base/node.h"

struct gpe_value;

/**
 * struct gpe_founder - a node that takes part in a formation
 * @host: its index in this node's record, or GPE_NO_HOST
 * @blank: it has no record
 * @disk: its host has a disk
 * @bootstrap_hosts: its gpe_founding_hosts()
 */
struct gpe_founder {
	u16 host;
	bool blank;
	bool disk;
	u16 bootstrap_hosts;
};

/**
 * struct gpe_founders - a tally of such nodes; a zeroed one is empty
 * @present: their hosts
 * @recorded: those of @present that are not blank
 * @n: their number
 * @bootstrap_hosts: the highest that one of them has
 * @has_disk: one of them has a disk
 * @has_marked: one of them has a disk, and would found a cluster
 * @marked: the number of nodes that were added before the first such one; else 0
 */
struct gpe_founders {
	struct gpe_hosts present;
	struct gpe_hosts recorded;
	u32 n;
	u32 bootstrap_hosts;
	bool has_disk;
	bool has_marked;
	u32 marked;
};

/* Set whether this host, while it is blank and has a disk, only joins; and tell the peers. */
void gpe_formation_set_join_only(struct gpe_node *node, bool join_only);
/* After a heartbeat on @p: a blank host that hears of a record only joins from then on. */
void gpe_formation_rx_hb(struct gpe_node *node, const struct gpe_path *p);

/* Describe the node at @p, or this node if @p is NULL. */
struct gpe_founder gpe_founder_at(const struct gpe_node *node,
				  const struct gpe_path *p);
void gpe_founders_add(struct gpe_founders *founders,
		      struct gpe_founder founder);
/* Return true if @founders may form a cluster from this node's record, or a first one. */
bool gpe_founders_suffice(const struct gpe_node *node,
			  const struct gpe_founders *founders);

/* Return true if the node at @p can form a cluster with a newer record than this node. */
bool gpe_formation_is_newer(const struct gpe_node *node,
			    const struct gpe_path *p);
/* Set @paths to one path to each node that this node would include in a formation. */
void gpe_formation_paths(const struct gpe_node *node, struct gpe_paths *paths);
/* Return true if this node may propose a formation with the nodes at @paths. */
bool gpe_formation_possible(const struct gpe_node *node,
			    const struct gpe_paths *paths);
/* Return true if this node, which has a record, and those linked to it can renew it. */
bool gpe_formation_in_reach(const struct gpe_node *node);
/*
 * Give the formation @val, which has its nodes and its epoch, a record. @founders is the
 * tally of those nodes by rank, and suffices. Return 0, -ENOMEM, or -EAGAIN if two nodes have
 * one host id.
 */
int gpe_formation_record(struct gpe_node *node,
			 const struct gpe_founders *founders,
			 struct gpe_value *val);
/* Return true if this node's record permits a vote for the formation @val. */
bool gpe_formation_acceptable(const struct gpe_node *node,
			      const struct gpe_value *val);
/*
 * Return the first record of a cluster, which lists @n nodes of @ep: that of the rank @marked,
 * and the first of the others. Return NULL if memory is short. The caller frees the record by
 * gpe_free().
 */
struct gpe_record *gpe_first_record(struct gpe_node *node,
				    const struct gpe_epoch *ep, u32 n,
				    u32 marked);

#endif /* GPE_CLUSTER_FORMATION_H */
