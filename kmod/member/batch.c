// SPDX-License-Identifier: GPL-2.0
/*
 * Batches. The messages of one sendmsg() with GROUP_CMSG_BATCH are one message to
 * the engine, and one record in the delivery log, much as a GSO packet is one skb.
 * So they share the cost of sequencing, flow control and queueing. Only readers
 * and taps take the record apart.
 *
 * The payload of a batch begins with a table. For each message it has a __be32, the
 * offset at which that ends, counted from the end of the table. The engine has
 * checked that the table is complete, but its entries come from another node. So
 * they are clamped where they are used, which makes any table safe to read.
 */
#include "member/batch.h"

/**
 * gsk_batch_table() - build the table of a batch
 * @table: receives @count entries
 * @lens: the lengths of the messages, from user space
 * @count: their number
 * @total: the bytes that the program has passed
 *
 * Return: 0, or -EINVAL if the lengths do not add up to @total.
 */
int gsk_batch_table(__be32 *table, const u32 *lens, u32 count, u32 total)
{
	u64 end = 0;
	u32 i;

	for (i = 0; i < count; i++) {
		end += lens[i];
		table[i] = cpu_to_be32(end);
	}
	return end == total ? 0 : -EINVAL;
}

/* Narrow @seg from the whole payload of the batch @rec to its message @i. */
void gsk_batch_narrow(const struct gpe_rec *rec, u32 i, struct gpe_seg *seg)
{
	u32 table_len = gsk_batch_table_len(gsk_rec_count(rec));
	u32 data_len = seg->len - table_len;
	__be32 bounds[2] = {};
	u32 start, end;

	/* A message starts where its predecessor ends. */
	if (i)
		gsk_buf_copy(seg->buf, seg->off + (i - 1) * GPE_BATCH_ENTRY,
			     bounds, sizeof(bounds));
	else
		gsk_buf_copy(seg->buf, seg->off, &bounds[1], sizeof(bounds[1]));

	start = min(be32_to_cpu(bounds[0]), data_len);
	end = clamp(be32_to_cpu(bounds[1]), start, data_len);
	seg->off += table_len + start;
	seg->len = end - start;
}

/**
 * gsk_batch_extend() - add the following messages of a batch to one of them
 * @rec: the batch
 * @first: the number of the message in @seg
 * @max: the most messages to take, including that one; 1 to the number that are left
 * @space: the most bytes to take. The first message is taken even if it is longer
 * @seg: from gsk_rec_message(); is extended over the further messages
 * @lens: an array of @max entries; receives the length of each message taken
 *
 * In a forged table, a message may not begin where its predecessor ends. It is then
 * left for the next call.
 *
 * Return: the number of messages taken.
 */
u32 gsk_batch_extend(const struct gpe_rec *rec, u32 first, u32 max,
		     size_t space, struct gpe_seg *seg, u32 *lens)
{
	__be32 ends[GPE_BATCH_MAX];
	u32 data_off, data_len, at, n;
	struct gpe_seg all;

	gpe_msg_payload(rec, &all.buf, &all.off, &all.len);
	data_off = all.off + gsk_batch_table_len(gsk_rec_count(rec));
	data_len = all.off + all.len - data_off;
	gsk_buf_copy(all.buf, all.off + first * GPE_BATCH_ENTRY, ends,
		     max * GPE_BATCH_ENTRY);

	lens[0] = seg->len;
	at = seg->off + seg->len - data_off;
	for (n = 1; n < max; n++) {
		u32 len = clamp(be32_to_cpu(ends[n]), at, data_len) - at;

		/* Every reader must get the messages that gsk_batch_narrow() yields. */
		if (be32_to_cpu(ends[n - 1]) != at)
			break;
		if (seg->len + len > space)
			break;

		lens[n] = len;
		seg->len += len;
		at += len;
	}
	return n;
}
