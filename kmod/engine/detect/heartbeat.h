/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Failure detector: heartbeats, probes and suspicion of silent nodes. */
#ifndef GPE_DETECT_HEARTBEAT_H
#define GPE_DETECT_HEARTBEAT_H

#include "gpe.h"

struct gpe_path;
struct gpe_pkt;
struct gpe_timer;

/* What the last heartbeat on a path reported about its sender. */
struct gpe_path_hb {
	u8 state; /* enum gpe_state */
	u16 rank; /* the sender's rank in its own epoch */
	u8 flags; /* GPE_HBF_* */
	u8 version; /* protocol version of @epoch */
	u64 number; /* its packet number, or 0 */
	u64 seq_ns; /* arrival of that heartbeat or a later probe, or 0 */
	u64 queue_until; /* until then, heartbeats count as queued behind data */
	u64 disk; /* see struct gpe_pkt_hb, also for the next four */
	struct gpe_record_id record;
	bool stored;
	bool discovers;
	u16 bootstrap_hosts;
	bool listed; /* this node's record has the sender's host, at @host_index */
	u16 host_index;
	u64 epoch;
	u64 max_epoch; /* highest epoch known to the sender */
	u64 lag_ns; /* the sender's recent scheduling lag */
	u64 response_ns; /* largest RTO of the sender's paths */
	u32 quorum_loss; /* the sender's gpe_loss_advertised() */
	u64 lease_ns; /* length of the lease that it requests */
	u64 rx_ns; /* arrival of the last periodic heartbeat, or 0 */
	u64 joining_ns; /* since when the sender is ready to join, or 0 */
	u64 echo_nonce; /* nonce of its last probe, for our reply */
	u16 echo_via; /* the path on which that probe has arrived */
	u32 next_id; /* where the list in our next heartbeat begins */
	char host[GPE_HOST_MAX + 1];
};

/* When each kind of request was last sent on a path, or 0; see "Backoff". */
struct gpe_path_backoff {
	u64 heartbeat_ns;
	u64 probe_ns;
	u64 trial_ns;
	u64 challenge_ns;
};

/* The lowest bit of a probe's timestamp marks a PMTU probe. */
#define GPE_PROBE_PMTU 1ULL

/* Return the timestamp of a small probe that is sent at time @ns. */
static inline u64 gpe_probe_time(u64 ns)
{
	return ns & ~GPE_PROBE_PMTU;
}

/* Return the index of the host at @p in this node's record, or GPE_NO_HOST. */
u16 gpe_path_host(const struct gpe_path *p);
/* Look that index up again, after the record or the host has changed. */
void gpe_path_find_host(const struct gpe_node *node, struct gpe_path *p);

void gpe_detect_init(struct gpe_node *node);
/*
 * Check that a decoded packet is from a verified sender and is no replay. If it
 * is a sign of life, record that and set @pkt->fresh. Handle path validation.
 * Return false if the packet must be dropped; the drop is already counted.
 */
bool gpe_detect_check_sender(struct gpe_node *node, struct gpe_pkt *pkt);
/* Handle one of the failure detector's packets from a verified sender. */
void gpe_detect_rx(struct gpe_node *node, struct gpe_pkt *pkt);
/* Handle the expiry of the heartbeat timer or of the check timer. */
void gpe_detect_timer(struct gpe_node *node, struct gpe_timer *tm);
/*
 * Probe the node at @to. Padding of @pad bytes makes this a PMTU probe. Return
 * false if the output is full.
 */
bool gpe_probe_send(struct gpe_node *node, const struct gpe_path *to, u32 pad);
/* Probe @path, which is below GPE_PATHS_MAX, and time the reply to that probe. */
void gpe_detect_ping(struct gpe_node *node, u32 path);
/* Send the packets in gpe_detect.due, until the output is full. */
void gpe_detect_output(struct gpe_node *node);
/*
 * Record this node's scheduling lag. @gap is the time since the last step, and
 * exceeds half a heartbeat interval.
 */
void gpe_detect_check_lag(struct gpe_node *node, u64 gap);
/* Add or update (@add) a configured or discovered path, or remove the path. */
void gpe_detect_update_peer(struct gpe_node *node, const struct gpe_ev_peer *ev,
			    bool add);
/* Clear all suspicions and remap paths to ranks after the epoch has changed. */
void gpe_detect_new_epoch(struct gpe_node *node);
/* Send heartbeats on all paths now, after a change of this node's state. */
void gpe_detect_restart(struct gpe_node *node);
/* Queue a heartbeat on every path that is up, without moving the timer. */
void gpe_detect_announce(struct gpe_node *node);

#endif /* GPE_DETECT_HEARTBEAT_H */
