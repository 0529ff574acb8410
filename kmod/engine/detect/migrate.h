/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Migration: a configured path follows its node to another port. */
#ifndef GPE_DETECT_MIGRATE_H
#define GPE_DETECT_MIGRATE_H

#include "gpe.h"

struct gpe_path;
struct gpe_pkt;

/**
 * struct gpe_path_migration - where a path leads
 * @addr, @home, @expected_id, @candidate: see struct gpe_ev_peer
 * @since: when the path got @addr
 * @direct_ns: the last sign of life that no relay has forwarded
 * @target: the other path of GPE_PATH_ACT_MIGRATE
 * @unproven: @addr has changed, and no node has responded there yet
 */
struct gpe_path_migration {
	struct gpe_endpoint addr;
	struct gpe_endpoint home;
	u32 expected_id;
	u64 since;
	u64 direct_ns;
	u16 target;
	bool candidate;
	bool unproven;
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
/* Expire candidates, and try the homes of silent paths. Called with each heartbeat. */
void gpe_migrate_tick(struct gpe_node *node);

#endif /* GPE_DETECT_MIGRATE_H */
