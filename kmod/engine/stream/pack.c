// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Packing; see that rule in kmod/docs/protocol.rst.
 *
 * Only datagrams of one length can share a GSO packet. Messages of one size give
 * such datagrams by themselves. When sizes vary, the first fragment of a message
 * fills the rest of the previous message's datagram, and further fragments have
 * the full size.
 *
 * Fragments get their sequence numbers when the message is queued, before any
 * datagram is built. So this file predicts what gpe_datagram_fill() will do. A wrong
 * prediction only makes a datagram shorter, and ends at the next divided message,
 * whose second fragment always begins a datagram.
 */
#include "stream/pack.h"
#include "stream/store.h"

/* Payload bytes below which a first fragment is not worth its header. */
#define GPE_PACK_HEAD_MIN 64

static_assert(GPE_LEN(msg) + GPE_LEN(frag) + GPE_LEN(ext) + GPE_PACK_HEAD_MIN <=
	      GPE_PACK_PAD_MAX);
static_assert(GPE_PACK_PAD_MAX <= U8_MAX);

/* Return the bytes that a datagram of @rgn has for items and their headers. */
static u32 gpe_pack_room(const struct gpe_ctx *ctx,
			 const struct gpe_region *rgn)
{
	u32 headers = GPE_WIRE_HDR + gpe_wire_body_len(rgn->mask, rgn->tag);

	return min_t(u32, gpe_datagram_max(ctx) - headers,
		     GPE_LEN(cont) + GPE_FRAG_MAX);
}

/* Add @msg to the last datagram as one item. Return false if that exceeds @room. */
static bool gpe_pack_whole(struct gpe_region *rgn, const struct gpe_msg *msg,
			   u32 room)
{
	struct gpe_packing *packing = &rgn->packing;
	u32 bytes = packing->bytes + msg->len;

	if (packing->items && gpe_wire_can_shorten(msg, gpe_msg_last(rgn->own)))
		bytes += GPE_LEN(short);
	else
		bytes += gpe_wire_item_len(msg, 0);
	if (bytes > room)
		return false;

	packing->bytes = bytes;
	packing->items++;
	return true;
}

static void gpe_pack_new_datagram(struct gpe_packing *packing)
{
	packing->bytes = 0;
	packing->items = 0;
}

void gpe_pack(const struct gpe_ctx *ctx, struct gpe_region *rgn,
	      struct gpe_msg *msg)
{
	struct gpe_packing *packing = &rgn->packing;
	bool all_sent = rgn->tx_next > rgn->own->top;
	u32 room = gpe_pack_room(ctx, rgn);
	u32 first_hdr, first_len, last_off;

	if (all_sent || packing->items == GPE_ITEMS_MAX)
		gpe_pack_new_datagram(packing);

	msg->n_frags = 1;
	if (gpe_pack_whole(rgn, msg, room))
		return;

	/* Leave a small rest of the datagram to padding. */
	first_hdr = gpe_wire_item_len(msg, 0) + GPE_LEN(frag);
	if (packing->bytes + first_hdr + GPE_PACK_HEAD_MIN > room) {
		gpe_pack_new_datagram(packing);
		if (gpe_pack_whole(rgn, msg, room))
			return;
	}

	GPE_ASSERT(packing->bytes + first_hdr < room);
	first_len = room - packing->bytes - first_hdr;
	msg->frag_len = room - GPE_LEN(cont);
	msg->shift = msg->frag_len - first_len;
	msg->n_frags = DIV_ROUND_UP(msg->len + msg->shift, msg->frag_len);
	GPE_ASSERT(msg->n_frags > 1);

	/* The last fragment begins the datagram that the next message continues. */
	last_off = gpe_frag_off(msg->n_frags - 1, msg->frag_len, msg->shift);
	packing->bytes = GPE_LEN(cont) + msg->len - last_off;
	packing->items = 1;
}
