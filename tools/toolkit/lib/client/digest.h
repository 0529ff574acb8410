/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The hash by which a client compares the results of the replicas. */
#ifndef KIT_CLIENT_DIGEST_H
#define KIT_CLIENT_DIGEST_H

#include <stdint.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

/* Return the XXH3 hash of a result, which stands for it in a STORE_OMITTED reply. */
static inline uint64_t store_digest(const void *result, size_t len)
{
	return XXH3_64bits(result, len);
}

#endif /* KIT_CLIENT_DIGEST_H */
