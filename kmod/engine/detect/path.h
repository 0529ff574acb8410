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
 * @found: not configured, but found by a HELLO
 * @own: it is an address of this very node
 * @up: its node is heard
 * @bye: its node said goodbye
 * @hears_me: its last heartbeat lists our present incarnation as heard
 * @was_in: its node had a seat when the current epoch began
 * @seat: rank of @id, @inc in the current epoch, or GPE_NO_PATH
 * @state, @rank, @flags: from its last heartbeat, see struct gpe_pkt_beat
 * @twin_id, @twin_since, @twin_ns: id that a node there has, and another node as well;
 *	since when that was seen again and again, and when last
 * @refuse_why, @refuse_inc: reason of a refusal that is due, and for whom
 * @mtu: bytes of the largest datagram that it carries, as the host says
 * @id: node last heard there, 0: none was ever heard
 * @of: not 0: paths with the same number were configured as one node
 * @votes, @expected, @view_votes: from its last heartbeat
 * @host: name of its host, from its last heartbeat
 * @heard_ns: when the last packet came from its node
 * @beat_ns: when its last heartbeat came, 0: none since it is up
 * @rtt_ns, @rtt_var_ns: round trip, smoothed, and how much it varies
 * @answered_ns: when the latest probe was sent that was answered
 * @pauses: answers in a row that took long because of a pause, as it seems, each
 *	to a probe sent after the answer before had come
 * @paused_ns: when the last of these answers came
 * @late_ns: how late its node was lately, as it says
 * @slow_ns: how long the slowest answer to its node may take, as it says
 * @hears: our paths whose nodes it hears as well
 * @kin: paths where the same incarnation was heard, with this one
 * @beat_epoch: epoch of its node, from its last heartbeat
 * @max_epoch: the highest epoch that its node knows of
 * @fresh_ns: since when its node is fresh and hears us, 0: it is not
 * @in_ns: when its node came into the node view
 * @salt: secret that makes the times in our probes unguessable
 * @echo_nonce: of its last probe, to be sent back with the answer
 * @new_id, @new_inc: a node that claims to be there, and has yet to prove it
 * @new_ns: since when it claims that
 * @foreign_ns: since when its node goes on in another chain, 0: it does not
 * @flap_ns: last hold-off of its node, see detect/flap.h
 * @hold_until: its node is not let in before
 * @ask: its last probe asked for this node's word, see detect/lease.h
 * @word_ns: when this node last gave its word there
 * @backed_ns: when the last probe was sent that was answered with a word
 * @added_ns: when the path was made
 * @hello_ns: when it was made, or a HELLO has last renewed it; see find.c
 * @big_ok_ns: when a probe of full size was last answered, or the path came up
 * @big_ns: when the last probe of full size was sent
 * @big_lost: how many of them were lost since @big_ok_ns, while the small probe
 *	that went with each was answered
 * @narrow: datagrams larger than this are lost, 0: none are, as far as we know
 * @cut: the host says that nothing can be sent there now
 * @lame: streams lose data there, though heartbeats arrive. If all paths to a
 *	node are lame, it counts as not heard
 * @trying: trials are sent, see detect/failover.h
 * @shun_until: until then another path to its node is used, if there is one
 * @turn_ns: a stream that stands still does so since then at the earliest: the
 *	path became lame or whole, or its node took no data
 * @still_ns: when a stream that uses it was last seen to stand still
 * @trials, @trials_ok: trials since @trial_ns, and how many were confirmed
 * @trial_nonce: of the last trial of the other side, to be confirmed
 */
struct gpe_path {
	bool used;
	bool found;
	bool own;
	bool up;
	bool bye;
	bool hears_me;
	bool was_in;
	u8 seat;
	u8 state;
	u8 rank;
	u8 flags;
	u8 refuse_why;
	u32 mtu;
	u32 id;
	u32 of;
	u32 votes;
	u32 expected;
	u32 view_votes;
	u64 inc;
	u64 heard_ns;
	u64 beat_ns;
	u64 rtt_ns;
	u64 rtt_var_ns;
	u64 answered_ns;
	u32 pauses;
	u64 paused_ns;
	u64 late_ns;
	u64 slow_ns;
	u64 hears;
	u64 kin;
	u64 beat_epoch;
	u64 max_epoch;
	u64 fresh_ns;
	u64 in_ns;
	u64 salt;
	u64 echo_nonce;
	u64 refuse_inc;
	u32 twin_id;
	u64 twin_since;
	u64 twin_ns;
	u32 new_id;
	u64 new_inc;
	u64 new_ns;
	u64 foreign_ns;
	u64 flap_ns;
	u64 hold_until;
	bool ask;
	u64 word_ns;
	u64 backed_ns;
	u64 added_ns;
	u64 hello_ns;
	u64 big_ok_ns;
	u64 big_ns;
	u32 big_lost;
	u32 narrow;
	bool cut;
	bool lame;
	bool trying;
	u64 shun_until;
	u64 turn_ns;
	u64 still_ns;
	u32 trials;
	u32 trials_ok;
	u64 trial_ns;
	u64 trial_nonce;
	char host[GPE_HOST_MAX + 1];
};

/**
 * struct gpe_detect - state of the detector, besides the paths
 * @beat_tm: next heartbeat
 * @check_tm: next look for silent nodes
 * @beat_due, @probe_due, @echo_due, @refuse_due: paths to which a heartbeat, a
 *	probe, the answer to one, or a refusal is due
 * @new_due: paths where a new incarnation has to answer a probe
 * @floor_ns: silence before this does not count: a new epoch, or a pause
 * @doubt_ns: when the doubt began; only answers to later probes count
 * @word_ns: the latest gpe_path.word_ns of the paths that were removed, or that
 *	lead to another node now
 * @silent: ranks that were silent for too long
 * @gone: ranks whose node has restarted: another incarnation is there
 * @bye: ranks that said goodbye
 * @answers: ranks that have answered since the doubt began
 * @beats: heartbeats sent
 * @orders: gpe_run.orders in the step before
 * @doubt_on: a doubt ended while the epoch was closing, so it begins again with
 *	the next one
 * @by_id: hash table of the paths by their node's id, a mask for each bucket.
 *	A path that has lost its node stays in its bucket until it gets another one
 * @beat: scratch, too large for the stack
 */
struct gpe_detect {
	struct gpe_timer beat_tm;
	struct gpe_timer check_tm;
	u64 beat_due;
	u64 probe_due;
	u64 echo_due;
	u64 refuse_due;
	u64 new_due;
	u64 floor_ns;
	u64 doubt_ns;
	u64 word_ns;
	struct gpe_set silent;
	struct gpe_set gone;
	struct gpe_set bye;
	struct gpe_set answers;
	u64 beats;
	bool orders;
	bool doubt_on;
	u64 by_id[GPE_PATHS_MAX];
	struct gpe_pkt_beat beat;
};

/* Ranks of the current epoch that are silent, have restarted or said goodbye. */
struct gpe_set gpe_detect_suspects(const struct gpe_node *node);
/* Ranks of the current epoch that said goodbye. */
struct gpe_set gpe_detect_byes(const struct gpe_node *node);
/*
 * Paths have become better or worse. Finds out again which rank is behind each
 * of them, and the best path to each rank.
 */
void gpe_seats_refresh(struct gpe_node *node);
/* All paths to a node, as a mask. */
u64 gpe_paths_to(const struct gpe_node *node, u32 id, u64 inc);
/* The best path to a node, GPE_NO_PATH if there is none. */
u8 gpe_detect_path(const struct gpe_node *node, u32 id, u64 inc);
/* The sender of @pkt has the id of another node, or of this one. */
void gpe_path_twin(struct gpe_node *node, const struct gpe_pkt *pkt);
/*
 * Is that so now? A node that comes back at another address has its own id twice, until
 * it is silent at the old one.
 */
bool gpe_path_has_twin(const struct gpe_node *node, const struct gpe_path *p);
/*
 * A heartbeat says which node is behind its path. False: ignore it. That node
 * may not be there, or has yet to answer a probe.
 */
bool gpe_path_identify(struct gpe_node *node, struct gpe_pkt *pkt);
/* The node at @path is heard again (@up), or not any more. */
void gpe_path_up(struct gpe_node *node, u32 path, bool up);

#endif /* GPE_DETECT_PATH_H */
