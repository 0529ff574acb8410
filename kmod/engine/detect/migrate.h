/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Migration: a configured path follows its node to another address. */
#ifndef GPE_DETECT_MIGRATE_H
#define GPE_DETECT_MIGRATE_H

#include "gpe.h"

struct gpe_path;
struct gpe_pkt;

/**
 * struct gpe_path_migration - where a path leads, and where else it may
 * @addr, @home, @expected_id, @candidate, @invited: see struct gpe_ev_peer
 * @confirmed_addr: the last address that the node has confirmed
 * @wanted: the address of GPE_PATH_ACT_TRY
 * @since: when the path got @addr; a candidate's last response also counts
 * @direct_ns: the last sign of life that no relay has forwarded
 * @retry_ns: when a path that has long been silent next tries its other addresses
 * @exchange: the other path of GPE_PATH_ACT_EXCHANGE
 * @referral: the path whose address GPE_TX_REFERRAL names
 * @migrated: the path has had another address
 * @unproven: no node has responded since then
 * @try_confirmed: the next address to try is @confirmed_addr, and not @home
 */
struct gpe_path_migration {
	struct gpe_endpoint addr;
	struct gpe_endpoint home;
	struct gpe_endpoint confirmed_addr;
	struct gpe_endpoint wanted;
	u32 expected_id;
	u64 since;
	u64 direct_ns;
	u64 retry_ns;
	u16 exchange;
	u16 referral;
	bool candidate;
	bool invited;
	bool migrated;
	bool unproven;
	bool try_confirmed;
};

/* Take the addresses of @p from @ev. Call this before anything else changes @p. */
void gpe_migrate_configure(struct gpe_node *node, struct gpe_path *p,
			   const struct gpe_ev_peer *ev);
/* Return true if the unknown source address of @pkt should become a candidate. */
bool gpe_migrate_worth_trying(const struct gpe_node *node,
			      const struct gpe_pkt *pkt);
/*
 * Handle a valid RESPONSE that comes from a candidate, or from the address of another
 * node. Return false if it is neither, and so may identify its sender on its path.
 */
bool gpe_migrate_response(struct gpe_node *node, struct gpe_pkt *pkt);
/* Expire candidates, try other addresses, and refer. Called with each heartbeat. */
void gpe_migrate_tick(struct gpe_node *node);
void gpe_referral_rx(struct gpe_node *node, const struct gpe_pkt *pkt);
/* Return false if the output is full. */
bool gpe_referral_send(struct gpe_node *node, const struct gpe_path *to);

#endif /* GPE_DETECT_MIGRATE_H */
