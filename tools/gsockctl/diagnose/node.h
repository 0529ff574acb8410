/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of the local node: quorum, bearers and expected votes. */
#ifndef GSOCKCTL_DIAGNOSE_NODE_H
#define GSOCKCTL_DIAGNOSE_NODE_H

#include "diagnose/diagnose.h"

/* Return the number of votes of which the next view needs a majority. */
unsigned int quorum_base(const struct snapshot *snap);

/*
 * How the expected votes of another node differ from ours. A node without an explicit
 * setting counts its peers, and peers are added to one node after the other.
 */
enum votes_difference {
	/* It expects fewer than we counted, which is normal while peers are added. */
	VOTES_BELOW_COUNTED,
	/* Any other difference. It matters, because the highest value applies. */
	VOTES_CONFLICTING,
};

/* Report why this node is in no view, or why its groups are suspended. */
void check_node(struct report *r);
void check_bearer(struct report *r, const struct gsock_rec *bearer);
/* Report the names that have no address, and the late bearers. */
void check_incomplete(struct report *r);
void check_no_bearer(struct report *r);
/* Report more nodes than a view can have. */
void check_size(struct report *r);
/* Note timing settings that keep a large view from limiting heartbeats to neighbors. */
void check_heartbeats(struct report *r);
void check_alone(struct report *r);
/* Report the nodes whose expected votes differ from ours by @kind, once per value. */
void check_expected_votes(struct report *r, enum votes_difference kind);
void check_cluster_size(struct report *r);
void check_joining(struct report *r);

#endif /* GSOCKCTL_DIAGNOSE_NODE_H */
