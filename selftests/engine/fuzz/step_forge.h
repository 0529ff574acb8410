/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Packet forging. Forged packets are well formed, and most fields match the
 * receiver's state, which the forger reads. A seed selects the fields that do
 * not.
 */
#ifndef FUZZ_STEP_FORGE_H
#define FUZZ_STEP_FORGE_H

#include "wire/packet.h"
#include "detect/path.h"
#include "step.h"

/**
 * struct forger - state of one call of forge()
 * @to: the receiver @node, @ctx: the receiver's engine @id, @inc: the malicious
 *	node, as the receiver knows it
 * @rank: that node's rank at the receiver; 0 if it has none
 * @rng: state of draw()
 * @hdr: the @len header bytes written so far
 */
struct forger {
	struct fuzz_host *to;
	struct gpe_node *node;
	struct gpe_ctx *ctx;
	u32 id;
	u64 inc;
	u32 rank;
	u64 rng;
	u32 len;
	u8 hdr[2 * GPE_HDR_MAX];
};

/* Return a random number below @n, or 0 if @n is 0. */
static inline u32 draw(struct forger *f, u32 n)
{
	f->rng = f->rng * 6364136223846793005ULL + 1442695040888963407ULL;
	return (f->rng >> 32) * n >> 32;
}

static inline bool one_in(struct forger *f, u32 n)
{
	return !draw(f, n);
}

/* Return @right in most cases, otherwise a nearby or an extreme value. */
static inline u64 about(struct forger *f, u64 right)
{
	if (!one_in(f, 8))
		return right;
	return one_in(f, 4) ? BIT_ULL(draw(f, 62)) : right + draw(f, 5) - 2;
}

/* Return the receiver's path on which forged packets arrive. */
static inline const struct gpe_path *forge_path(const struct forger *f)
{
	return &f->node->path[world.evil->index];
}

/* step_forge.c */
void forge_begin(struct forger *f, enum gpe_pkt_type type);
void forge_send(struct forger *f, u32 payload, bool follows);
struct gpe_set forge_region(struct forger *f);
u8 forge_log_entry(struct forger *f, u64 index, u8 *p);

/* step_forge_view.c */
/* Get the forger's identity verified on its path, unless it is already. */
void forge_validate(struct forger *f);
void forge_detect(struct forger *f);
void forge_ballot(struct forger *f);
void forge_admission(struct forger *f);

#endif /* FUZZ_STEP_FORGE_H */
