// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The hash function for all checksums of the store: XXH3, from the xxHash library. It
 * detects accidents, not attacks. Its values are part of the formats on disk, and have
 * been fixed since xxHash 0.8.0.
 */
#define XXH_INLINE_ALL
#include <xxhash.h>
#include "db/db.h"

uint64_t db_hash(uint64_t seed, const void *data, size_t len)
{
	return XXH3_64bits_withSeed(data, len, seed);
}

uint64_t db_hash_number(uint64_t seed, uint64_t num)
{
	/* With a constant length, a third of the instructions remain. */
	num = htole64(num);
	return XXH3_64bits_withSeed(&num, sizeof(num), seed);
}
