/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Path failover: select the path for a node's streams, and detect black holes
 * (paths that deliver heartbeats but lose data) with data probes.
 */
#ifndef GPE_DETECT_FAILOVER_H
#define GPE_DETECT_FAILOVER_H

#include "gpe.h"

struct gpe_path;
struct gpe_pkt;

struct gpe_path_failover {
	bool unreachable; /* the local link or the route is down */
	bool blackhole; /* heartbeats arrive, but stream data is lost */
	bool probing; /* data probes are being sent */
	u64 holddown_until; /* other paths are preferred until this time */
	u64 stall_floor_ns; /* stall time before this is ignored */
	u64 stall_seen_ns; /* when a stream on this path was last stalled */
	u32 probes_sent; /* data probes since @probe_start_ns */
	u32 probes_acked;
	u64 probe_start_ns;
	u64 probe_nonce; /* nonce to echo in the ACK of a data probe */
	u64 direct_until; /* D/2 after the last reply to a direct probe */
	u64 detour_end_ns; /* when the last detour on this path ended, or 0 */
	u64 relaying_until; /* D/2 after a detour from here through this node */
	u32 detours; /* those that have begun on this path */
	u16 via; /* the path for GPE_TX_TRIAL: this one, or a relay's */
	u16 trials; /* selects the next relay to try */
};

/*
 * Return true if @p is strictly better than @than, a path to the same node. Of
 * two paths in hold-down, the one whose hold-down ends first is better.
 */
bool gpe_failover_prefer(const struct gpe_node *node, const struct gpe_path *p,
			 const struct gpe_path *than);
/*
 * Avoid a path for a while (hold-down) if it misses heartbeats that arrive on
 * another path of the same node. Return true if a hold-down has newly begun.
 */
bool gpe_failover_check_silent(struct gpe_node *node);
/*
 * Fail over, probe or clamp the paths to the nodes in gpe_ctx.stalled,
 * depending on how long their ACKs have stalled, and clear that set. The stream
 * layer sets it again for as long as a stream remains stalled.
 */
void gpe_failover_check_stalled(struct gpe_node *node);
/* Periodically schedule data probes, and restore paths that pass them. */
void gpe_failover_tick(struct gpe_node *node);
/* Handle a data probe or its ACK. Return false if @pkt is neither. */
bool gpe_failover_rx(struct gpe_node *node, const struct gpe_pkt *pkt);
/*
 * Send a data probe (a dummy DATA packet), or the ACK for the last one received.
 * Return false if the output is full.
 */
bool gpe_data_probe_send(struct gpe_node *node, struct gpe_path *to);
bool gpe_data_probe_ack_send(struct gpe_node *node, const struct gpe_path *to);
/* Return the reason for which @p is degraded, if any. */
enum gpe_peer_reason gpe_failover_reason(const struct gpe_node *node,
					 const struct gpe_path *p);
/* Like gpe_detect_check_sender(), for a packet with a hop. Forward it if it asks. */
bool gpe_relay_rx(struct gpe_node *node, struct gpe_ev_packet *ev,
		  struct gpe_pkt *pkt);
/* End the detour of @p, if it has one. */
void gpe_detour_end(struct gpe_node *node, struct gpe_path *p);
/* End the detours that are broken or needless, and try the direct paths. */
void gpe_detours_check(struct gpe_node *node);
/* If the node at @p is silent on all paths, probe it through the next relay. */
void gpe_relay_search(struct gpe_node *node, struct gpe_path *p);

#endif /* GPE_DETECT_FAILOVER_H */
