/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Packing of messages of varying size into datagrams of one size. */
#ifndef GPE_STREAM_PACK_H
#define GPE_STREAM_PACK_H

#include "base/msg.h"
#include "wire/packet.h"
#include "stream/region.h"

/* Return the length up to which a datagram is filled with items. */
static inline u32 gpe_datagram_max(const struct gpe_ctx *ctx)
{
	return ctx->frag_len + GPE_FRAG_HDR;
}

/* Note the size of @msg, which is appended next. Return true if it is to be packed. */
static inline bool gpe_pack_wanted(struct gpe_region *rgn,
				   const struct gpe_msg *msg)
{
	struct gpe_packing *packing = &rgn->packing;

	if (msg->type != GPE_IT_DATA && msg->type != GPE_IT_UNICAST)
		return false;

	if (msg->len != packing->last_len) {
		/* The first message of a stream differs from none. */
		if (packing->last_len && rgn->n > 1)
			packing->mixed = GPE_PACK_KEEP;
		packing->last_len = msg->len;
	} else if (packing->mixed) {
		packing->mixed--;
	}
	return packing->mixed;
}

/* Divide @msg, which is appended next, into fragments that leave no datagram short. */
void gpe_pack(const struct gpe_ctx *ctx, struct gpe_region *rgn,
	      struct gpe_msg *msg);

/* Return the padding for a packed datagram of @len bytes that another follows. */
static inline u32 gpe_pack_pad(const struct gpe_ctx *ctx, u32 len)
{
	u32 max_len = gpe_datagram_max(ctx);

	if (len >= max_len || len + GPE_PACK_PAD_MAX < max_len)
		return 0;
	return max_len - len;
}

#endif /* GPE_STREAM_PACK_H */
