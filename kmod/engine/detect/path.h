/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Paths: which node is behind a remote address, and which path leads to a node.
 * Uses base/ and wire/ only. Seat: the place of a node in the current epoch;
 * its index is the rank.
 */
#ifndef GPE_DETECT_PATH_H
#define GPE_DETECT_PATH_H

#include "gpe.h"
#include "base/ctx.h"
#include "wire/packet.h"

struct gpe_pkt;

/**
 * struct gpe_path - a remote address, and the node that was heard there
 * @discovered: not configured, but found by a HELLO
 * @own_addr: it is an address of this very node
 * @up: its node is heard
 * @departed: its node said goodbye
 * @two_way: its last heartbeat lists our present incarnation as heard
 * @flap_in_view: its node had a seat when the current epoch began
 * @view_rank: rank of @id, @inc in the current epoch, or GPE_NO_PATH
 * @hb_state, @hb_rank, @hb_flags: from its last heartbeat, see struct gpe_pkt_hb
 * @dup_id, @dup_first_ns, @dup_last_ns: id that a node there has, and another node as well;
 *	since when that was seen again and again, and when last
 * @refuse_reason, @refuse_inc: reason of a refusal that is due, and for whom
 * @pmtu_route: bytes of the largest datagram that it carries, as the host says
 * @id: node last heard there, 0: none was ever heard
 * @config_id: not 0: paths with the same number were configured as one node
 * @hb_votes, @hb_expected, @hb_view_votes: from its last heartbeat
 * @hb_host: name of its host, from its last heartbeat
 * @heard_ns: when the last packet came from its node
 * @hb_rx_ns: when its last heartbeat came, 0: none since it is up
 * @rtt_smoothed_ns, @rtt_var_ns: round trip, smoothed, and how much it varies
 * @rtt_sampled_ns: when the latest probe was sent that was answered
 * @rtt_pauses: answers in a row that took long because of a pause, as it seems, each
 *	to a probe sent after the answer before had come
 * @rtt_paused_ns: when the last of these answers came
 * @hb_lag_ns: how late its node was lately, as it says
 * @hb_response_ns: how long the slowest answer to its node may take, as it says
 * @reaches: our paths whose nodes it hears as well
 * @aliases: paths where the same incarnation was heard, with this one
 * @hb_epoch: epoch of its node, from its last heartbeat
 * @hb_max_epoch: the highest epoch that its node knows of
 * @hb_joining_ns: since when its node is fresh and hears us, 0: it is not
 * @flap_joined_ns: when its node came into the node view
 * @salt: secret that makes the times in our probes unguessable
 * @echo_nonce: of its last probe, to be sent back with the answer
 * @claim_id, @claim_inc: a node that claims to be there, and has yet to prove it
 * @claim_ns: since when it claims that
 * @foreign_ns: since when its node goes on in another chain, 0: it does not
 * @flap_holdoff_ns: last hold-off of its node, see detect/flap.h
 * @flap_until: its node is not let in before
 * @lease_requested: its last probe asked for this node's word, see detect/lease.h
 * @lease_granted_ns: when this node last gave its word there
 * @lease_acked_ns: when the last probe was sent that was answered with a word
 * @added_ns: when the path was made
 * @hello_ns: when it was made, or a HELLO has last renewed it; see find.c
 * @pmtu_confirmed_ns: when a probe of full size was last answered, or the path came up
 * @pmtu_probe_ns: when the last probe of full size was sent
 * @pmtu_probes_lost: how many of them were lost since @pmtu_confirmed_ns, while the small probe
 *	that went with each was answered
 * @pmtu_clamp: datagrams larger than this are lost, 0: none are, as far as we know
 * @unreachable: the host says that nothing can be sent there now
 * @blackhole: streams lose data there, though heartbeats arrive. If all paths to a
 *	node are lame, it counts as not heard
 * @data_probing: trials are sent, see detect/failover.h
 * @holddown_until: until then another path to its node is used, if there is one
 * @stall_floor_ns: a stream that stands still does so since then at the earliest: the
 *	path became lame or whole, or its node took no data
 * @stall_seen_ns: when a stream that uses it was last seen to stand still
 * @data_probes_sent, @data_probes_acked: trials since @data_probe_start_ns, and how many were confirmed
 * @data_probe_nonce: of the last trial of the other side, to be confirmed
 */
struct gpe_path {
	bool used;
	bool discovered;
	bool own_addr;
	bool up;
	bool departed;
	bool two_way;
	bool flap_in_view;
	u8 view_rank;
	u8 hb_state;
	u8 hb_rank;
	u8 hb_flags;
	u8 refuse_reason;
	u32 pmtu_route;
	u32 id;
	u32 config_id;
	u32 hb_votes;
	u32 hb_expected;
	u32 hb_view_votes;
	u64 inc;
	u64 heard_ns;
	u64 hb_rx_ns;
	u64 rtt_smoothed_ns;
	u64 rtt_var_ns;
	u64 rtt_sampled_ns;
	u32 rtt_pauses;
	u64 rtt_paused_ns;
	u64 hb_lag_ns;
	u64 hb_response_ns;
	u64 reaches;
	u64 aliases;
	u64 hb_epoch;
	u64 hb_max_epoch;
	u64 hb_joining_ns;
	u64 flap_joined_ns;
	u64 salt;
	u64 echo_nonce;
	u64 refuse_inc;
	u32 dup_id;
	u64 dup_first_ns;
	u64 dup_last_ns;
	u32 claim_id;
	u64 claim_inc;
	u64 claim_ns;
	u64 foreign_ns;
	u64 flap_holdoff_ns;
	u64 flap_until;
	bool lease_requested;
	u64 lease_granted_ns;
	u64 lease_acked_ns;
	u64 added_ns;
	u64 hello_ns;
	u64 pmtu_confirmed_ns;
	u64 pmtu_probe_ns;
	u32 pmtu_probes_lost;
	u32 pmtu_clamp;
	bool unreachable;
	bool blackhole;
	bool data_probing;
	u64 holddown_until;
	u64 stall_floor_ns;
	u64 stall_seen_ns;
	u32 data_probes_sent;
	u32 data_probes_acked;
	u64 data_probe_start_ns;
	u64 data_probe_nonce;
	char hb_host[GPE_HOST_MAX + 1];
};

/**
 * struct gpe_detect - state of the detector, besides the paths
 * @hb_timer: next heartbeat
 * @check_timer: next look for silent nodes
 * @hb_due, @probe_due, @echo_due, @refuse_due: paths to which a heartbeat, a
 *	probe, the answer to one, or a refusal is due
 * @challenge_due: paths where a new incarnation has to answer a probe
 * @silence_floor_ns: silence before this does not count: a new epoch, or a pause
 * @revalidate_ns: when the doubt began; only answers to later probes count
 * @orphan_grant_ns: the latest gpe_path.lease_granted_ns of the paths that were removed, or that
 *	lead to another node now
 * @silent: ranks that were silent for too long
 * @restarted: ranks whose node has restarted: another incarnation is there
 * @departed: ranks that said goodbye
 * @revalidate_acks: ranks that have answered since the doubt began
 * @hb_count: heartbeats sent
 * @was_sequencer: gpe_ctx.sequencing in the step before
 * @revalidate_again: a doubt ended while the epoch was closing, so it begins again with
 *	the next one
 * @by_id: hash table of the paths by their node's id, a mask for each bucket.
 *	A path that has lost its node stays in its bucket until it gets another one
 * @hb: scratch, too large for the stack
 */
struct gpe_detect {
	struct gpe_timer hb_timer;
	struct gpe_timer check_timer;
	u64 hb_due;
	u64 probe_due;
	u64 echo_due;
	u64 refuse_due;
	u64 challenge_due;
	u64 silence_floor_ns;
	u64 revalidate_ns;
	u64 orphan_grant_ns;
	struct gpe_set silent;
	struct gpe_set restarted;
	struct gpe_set departed;
	struct gpe_set revalidate_acks;
	u64 hb_count;
	bool was_sequencer;
	bool revalidate_again;
	u64 by_id[GPE_PATHS_MAX];
	struct gpe_pkt_hb hb;
};

/* Ranks of the current epoch that are silent, have restarted or said goodbye. */
struct gpe_set gpe_detect_suspects(const struct gpe_node *node);
/* Ranks of the current epoch that said goodbye. */
struct gpe_set gpe_detect_departed(const struct gpe_node *node);
/*
 * Paths have become better or worse. Finds out again which rank is behind each
 * of them, and the best path to each rank.
 */
void gpe_path_update_ranks(struct gpe_node *node);
/* All paths to a node, as a mask. */
u64 gpe_paths_to(const struct gpe_node *node, u32 id, u64 inc);
/* The best path to a node, GPE_NO_PATH if there is none. */
u8 gpe_path_lookup(const struct gpe_node *node, u32 id, u64 inc);
/* The sender of @pkt has the id of another node, or of this one. */
void gpe_path_note_dup_id(struct gpe_node *node, const struct gpe_pkt *pkt);
/*
 * Is that so now? A node that comes back at another address has its own id twice, until
 * it is silent at the old one.
 */
bool gpe_path_has_dup_id(const struct gpe_node *node, const struct gpe_path *p);
/*
 * A heartbeat says which node is behind its path. False: ignore it. That node
 * may not be there, or has yet to answer a probe.
 */
bool gpe_path_identify(struct gpe_node *node, struct gpe_pkt *pkt);
/* The node at @path is heard again (@up), or not any more. */
void gpe_path_set_up(struct gpe_node *node, u32 path, bool up);

#endif /* GPE_DETECT_PATH_H */
