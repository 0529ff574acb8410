/* SPDX-License-Identifier: GPL-2.0 */
/* Batches: several messages in one record. */
#ifndef GSK_MEMBER_BATCH_H
#define GSK_MEMBER_BATCH_H

#include "member/record.h"

static_assert(GROUP_BATCH_MAX == GPE_BATCH_MAX);

/* Return the number of messages in the message record @rec. */
static inline u32 gsk_rec_count(const struct gpe_rec *rec)
{
	return 1 + rec->extra;
}

/* Return the bytes that a record of @count messages has before the first one. */
static inline u32 gsk_batch_table_len(u32 count)
{
	return count > 1 ? count * GPE_BATCH_ENTRY : 0;
}

int gsk_batch_table(__be32 *table, const u32 *lens, u32 count, u32 total);
void gsk_batch_narrow(const struct gpe_rec *rec, u32 i, struct gpe_seg *seg);
u32 gsk_batch_extend(const struct gpe_rec *rec, u32 first, u32 max,
		     size_t space, struct gpe_seg *seg, u32 *lens);

/* Get the payload of message @i of @rec, which need not be a batch, in @seg. */
static inline void gsk_rec_message(const struct gpe_rec *rec, u32 i,
				   struct gpe_seg *seg)
{
	gpe_msg_payload(rec, &seg->buf, &seg->off, &seg->len);
	if (rec->extra)
		gsk_batch_narrow(rec, i, seg);
}

#endif /* GSK_MEMBER_BATCH_H */
