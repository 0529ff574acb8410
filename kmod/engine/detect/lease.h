/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The lease of the sequencer: it writes the total order only while a quorum
 * stands by it. Uses base/ and wire/ only. Word: a node's promise that for some
 * time it will vote for no view without the node that has asked for it.
 */
#ifndef GPE_DETECT_LEASE_H
#define GPE_DETECT_LEASE_H

#include "gpe.h"
#include "base/set.h"

struct gpe_epoch;
struct gpe_path;

/*
 * True if the epoch cannot have ended without a vote of one of these nodes.
 * False: it may be over.
 */
bool gpe_epoch_pinned_by(const struct gpe_epoch *ep, struct gpe_set mask);
/*
 * Called in each step. Has groups set gpe_ctx.sequencing, so that this node needs a
 * lease? Then it asks for one at once.
 */
void gpe_lease_poll(struct gpe_node *node);
/* A new epoch, or none: the words received in the one before do not count. */
void gpe_lease_reset(struct gpe_node *node);
/* The node at @p has given its word, in answer to the probe sent at @sent. */
void gpe_lease_rx_grant(struct gpe_node *node, struct gpe_path *p, u64 sent);
/*
 * Called now and then. Returns the paths on which to ask for a word, and sets
 * @soon if it has to be called again soon.
 */
u64 gpe_lease_renew(struct gpe_node *node, bool *soon);
/* Is a probe on this path to ask for a word? */
bool gpe_lease_should_request(const struct gpe_node *node,
			      const struct gpe_path *p);
/*
 * Called when a probe that came from @p is answered. True if the answer gives
 * this node's word: the probe has asked for it, and the node is free to give
 * it.
 */
bool gpe_lease_grant(struct gpe_node *node, struct gpe_path *p);
/*
 * Until when this node may not vote for @next, since it has given its word to a
 * node that is not in it. 0: there is no such node.
 */
u64 gpe_lease_granted_until(const struct gpe_node *node,
			    const struct gpe_epoch *next);

#endif /* GPE_DETECT_LEASE_H */
