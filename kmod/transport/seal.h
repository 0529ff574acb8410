/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_SEAL_H
#define GSK_TRANSPORT_SEAL_H

#include "transport/transport.h"

/* Return the key id of the @len bytes at @dgram; 0 if they have no valid header. */
static inline u32 gsk_dgram_key_id(const void *dgram, u32 len)
{
	const struct gpe_w_clear *clear = dgram;

	if (len < sizeof(*clear) || clear->magic != htons(GPE_MAGIC))
		return 0;
	return be32_to_cpu(clear->key_id);
}

void gsk_seal(const struct gsk_key *key, u8 *dgram, u32 len);
bool __must_check gsk_open(const struct gsk_key *key, u8 *dgram, u32 len);
int gsk_seal_selftest(void);

#endif /* GSK_TRANSPORT_SEAL_H */
