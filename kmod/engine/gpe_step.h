/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Entry points of the engine: create a node, run a step, supply memory. */
#ifndef GPE_STEP_H
#define GPE_STEP_H

#include "gpe.h"

/**
 * gpe_node_alloc() - allocate the large parts of a node
 * @zalloc: returns zeroed memory that gpe_free() can free, or NULL; may sleep
 *
 * Return: memory that must be passed to gpe_node_init(), or NULL.
 */
struct gpe_node *gpe_node_alloc(void *(*zalloc)(size_t size));

/**
 * gpe_node_init() - start a node without bearers or peers
 * @node: from gpe_node_alloc()
 * @cfg: configuration
 * @inc: incarnation: random, never used before, not 0
 * @seed: secret random bits; see also gpe_event.random
 * @now_ns: time since boot, including suspend
 * @wall_ns: wall clock
 *
 * Context: that of a step, since this calls gpe_alloc().
 * Return: @node, owned by the caller; or NULL if out of memory, with @node freed.
 */
struct gpe_node *gpe_node_init(struct gpe_node *node, const struct gpe_cfg *cfg,
			       u64 inc, u64 seed, u64 now_ns, u64 wall_ns);

/* Allocate and start a node, for a host that can call gpe_alloc() at any time. */
static inline struct gpe_node *gpe_node_create(const struct gpe_cfg *cfg,
					       u64 inc, u64 seed, u64 now_ns,
					       u64 wall_ns)
{
	struct gpe_node *node = gpe_node_alloc(gpe_alloc);

	if (!node)
		return NULL;
	return gpe_node_init(node, cfg, inc, seed, now_ns, wall_ns);
}

/* Free a delivered record whose gpe_rec.holds_credit is not set. */
void gpe_rec_free(struct gpe_node *node, struct gpe_rec *rec);
/* Free @node. All delivered records must have been freed before. */
void gpe_node_free(struct gpe_node *node);

/**
 * gpe_step() - run the expired timers, then handle one event
 * @node: the node
 * @now_ns: time since boot, monotonic
 * @ev: the event; its result fields are written
 * @out: filled with the actions
 *
 * An event is handled completely or not at all. A packet that cannot be handled
 * is dropped and counted; other events report failure in their result field.
 */
void gpe_step(struct gpe_node *node, u64 now_ns, struct gpe_event *ev,
	      struct gpe_out *out);

/* Return the time by which the caller must send GPE_EV_TICK, or U64_MAX. */
u64 gpe_next_deadline(const struct gpe_node *node);

/*
 * The engine allocates messages from a pool of cells. Before each step the
 * caller adds cells of GPE_CELL_SIZE bytes, from the allocator behind
 * gpe_alloc(), until gpe_pool_need() returns 0. With too few cells, a step
 * drops its packet or fails its event with -ENOMEM.
 */
u32 gpe_pool_need(const struct gpe_node *node);
void gpe_pool_add(struct gpe_node *node, void *cell);

/*
 * The table of paths grows with the highest path. Before GPE_EV_PEER_ADD for @path,
 * the caller supplies the zeroed bytes that gpe_paths_need() asks for, unless that
 * returns 0, from the allocator behind gpe_alloc(). Otherwise the event is ignored.
 */
size_t gpe_paths_need(const struct gpe_node *node, u32 path);
void gpe_paths_grow(struct gpe_node *node, u32 path, void *mem);

#endif /* GPE_STEP_H */
