/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Path validation: proof of liveness by challenge and response. */
#ifndef GPE_DETECT_VALIDATE_H
#define GPE_DETECT_VALIDATE_H

#include "gpe.h"

struct gpe_path;
struct gpe_pkt;

/**
 * struct gpe_path_proof - the proof that the incarnation at a path is alive
 * @expires_ns: end of the proof; 0 before the first
 * @slack_ns: the part of its lifetime that allows for a slow round trip
 * @alive_ns: the incarnation has run after this time, since it has responded to
 *	a challenge from then
 * @nonce: of the outstanding challenge; 0: none
 * @nonce_ns: when @nonce was first sent
 * @in_view_until: until then, an unverified sender claims to be in a view
 * @tick_top, @mcast_floor: the highest unicast one and two heartbeat ticks ago
 * @key_id: the key of the response
 * @prompted: a packet has prompted a challenge in this heartbeat interval
 * @challenge_direct: the next challenge is for another node that sends from the address
 * @reply_direct: the last challenge did not come through a relay
 * @reply_nonce: nonce of the last challenge received, for the response
 * @reply_inc: the incarnation that has sent it
 * @reply_hash: address hash of the bearer at which that challenge arrived
 */
struct gpe_path_proof {
	u64 expires_ns;
	u64 slack_ns;
	u64 alive_ns;
	u64 nonce;
	u64 nonce_ns;
	u64 in_view_until;
	u64 tick_top;
	u64 mcast_floor;
	u32 key_id;
	bool prompted;
	bool challenge_direct;
	bool reply_direct;
	u64 reply_nonce;
	u64 reply_inc;
	u64 reply_hash;
};

/* Handle CHALLENGE or RESPONSE. Their sender need not be verified. */
void gpe_validate_rx(struct gpe_node *node, struct gpe_pkt *pkt);
/* Schedule a challenge on @p because of a packet; once per heartbeat interval. */
void gpe_challenge_prompt(struct gpe_node *node, struct gpe_path *p);
/* Challenge the paths without a recent proof. Called once per heartbeat interval. */
void gpe_validate_tick(struct gpe_node *node);
/* End all proofs: drop each path's packets until its next RESPONSE. */
void gpe_validate_expire(struct gpe_node *node);
/* End the proofs that rest on the key @id, and discard all outstanding nonces. */
void gpe_validate_revoke(struct gpe_node *node, u32 id);
/* Send CHALLENGE or RESPONSE. Return false if the output is full. */
bool gpe_challenge_send(struct gpe_node *node, struct gpe_path *to);
bool gpe_response_send(struct gpe_node *node, const struct gpe_path *to);

#endif /* GPE_DETECT_VALIDATE_H */
