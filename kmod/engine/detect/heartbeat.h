/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Heartbeats and probes: which nodes are alive, and whether this node itself
 * was stopped. Uses base/ and wire/ only. Suspected: silent for too long. In
 * doubt: this node has not run for a while, so its epoch may be over.
 */
#ifndef GPE_DETECT_HEARTBEAT_H
#define GPE_DETECT_HEARTBEAT_H

#include "gpe.h"

struct gpe_pkt;
struct gpe_timer;

/* Allocates the state of the detector, and the paths. 0 or -ENOMEM. */
int gpe_detect_init(struct gpe_node *node);
void gpe_detect_destroy(struct gpe_node *node);
/*
 * Checks the sender of a packet that was decoded, and notes that it was heard.
 * False: drop the packet, it is counted already.
 */
bool gpe_detect_check_sender(struct gpe_node *node, struct gpe_pkt *pkt);
/* BEAT, PROBE, GOODBYE or REFUSE that has passed gpe_detect_check_sender(). */
void gpe_detect_rx(struct gpe_node *node, struct gpe_pkt *pkt);
/* Sends heartbeats, or looks for silent nodes: @tm tells which. */
void gpe_detect_timer(struct gpe_node *node, struct gpe_timer *tm);
/* Sends heartbeats, answers, probes and refusals that are due. */
void gpe_detect_pump(struct gpe_node *node);
/*
 * Called first in each step. False: this node has not run for half the
 * detection time. Then the caller has to call gpe_detect_paused().
 */
bool gpe_detect_on_time(struct gpe_node *node);
/*
 * The node is in doubt from now on, if others may have ended its epoch. @voted:
 * it has accepted a value in a ballot, so that may be so even if it holds a
 * quorum alone.
 */
void gpe_detect_paused(struct gpe_node *node, bool voted);
/* A remote address was configured or found, has changed (@add), or is gone. */
void gpe_detect_update_peer(struct gpe_node *node, const struct gpe_ev_peer *ev,
			    bool add);
/*
 * A new epoch has begun, or the node is in none any more. Ends all suspicions,
 * and finds out again which path leads to which rank.
 */
void gpe_detect_new_epoch(struct gpe_node *node);
/*
 * Identity, state or bearers of this node have changed. Sends heartbeats to all
 * paths at once, and does not wait for the timer.
 */
void gpe_detect_restart(struct gpe_node *node);
/* Sends a heartbeat to all nodes that are up, in this step. */
void gpe_detect_announce(struct gpe_node *node);

#endif /* GPE_DETECT_HEARTBEAT_H */
