/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Which paths lead to one and the same node: these are its kin. Votes belong to
 * nodes, not to addresses. Uses base/ and wire/ only.
 */
#ifndef GPE_DETECT_MULTIHOME_H
#define GPE_DETECT_MULTIHOME_H

#include "gpe.h"

struct gpe_pkt;

/* Result of gpe_multihome_check_id(). */
enum gpe_id_status { GPE_ID_FREE, GPE_ID_UNDECIDED, GPE_ID_IN_USE };

/* All paths that lead to the same node as @path, with @path itself. */
u64 gpe_multihome_aliases(const struct gpe_node *node, u32 path);
/* Counts the other nodes that were configured: node->n_told. */
void gpe_multihome_count_nodes(struct gpe_node *node);
/*
 * Another node is at @path now, or none: it is no kin of the other paths any
 * more.
 */
void gpe_multihome_unlink(struct gpe_node *node, u32 path);
/*
 * The node at @path is known now (id and incarnation are set). Finds the other
 * paths where the same incarnation was heard.
 */
void gpe_multihome_learn(struct gpe_node *node, u32 path);
/*
 * A packet with our own identity came from a path. If it is a probe that we
 * sent there, that path is an address of this node. False: send a probe there
 * to find out.
 */
bool gpe_multihome_check_own(struct gpe_node *node, const struct gpe_pkt *pkt);
/**
 * gpe_multihome_check_id() - may the sender of a heartbeat have its node id?
 * @node: the node that has received it
 * @pkt: from an incarnation that is not yet known at its path
 *
 * A node that restarts is heard at one of its addresses first. At the others
 * its old incarnation was heard a moment ago. Only if that one is heard for
 * longer are there two nodes with one id.
 *
 * Return: GPE_ID_FREE; GPE_ID_UNDECIDED if it is too early to tell; GPE_ID_IN_USE if
 * another living node uses the id.
 */
enum gpe_id_status gpe_multihome_check_id(const struct gpe_node *node,
					  const struct gpe_pkt *pkt);

/* Votes of the whole cluster, as far as known here; 0: none are expected. */
u32 gpe_expected_votes(const struct gpe_node *node);

#endif /* GPE_DETECT_MULTIHOME_H */
