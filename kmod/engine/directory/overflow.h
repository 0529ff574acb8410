/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The names of the groups whose absent donors or lock holders have got no record. */
#ifndef GPE_DIRECTORY_OVERFLOW_H
#define GPE_DIRECTORY_OVERFLOW_H

#include "base/node.h"

struct gpe_group;

/* The end of a wait that only a log entry can end. */
#define GPE_FOREVER U64_MAX

/* Return the share of the member @m of @grp in a table of records. */
enum gpe_share gpe_record_share(const struct gpe_group *grp,
				const struct gpe_member *m);

/*
 * Make the group with @name_hash wait at least until @until_ns. If @set is full or
 * memory is lacking, make all groups wait instead, and return false.
 */
bool gpe_overflow_add(struct gpe_overflow *set, u64 name_hash, u64 until_ns);
/* Make all groups wait at least until @until_ns. */
void gpe_overflow_add_all(struct gpe_overflow *set, u64 until_ns);
/* Return the end of the wait that @set has under @name_hash, or 0. */
u64 gpe_overflow_find(const struct gpe_overflow *set, u64 name_hash);
void gpe_overflow_del(struct gpe_overflow *set, u64 name_hash);
/* Remove the waits that end by @time; with GPE_FOREVER, that empties @set. */
void gpe_overflow_prune(struct gpe_overflow *set, u64 time);
/* Return true if @set leaves room for a further group of a process with @share. */
bool gpe_overflow_allows(const struct gpe_overflow *set, enum gpe_share share,
			 u64 now);

/* Return the entry of @set after @prev, or with NULL the first; NULL at the end. */
struct gpe_overflow_name *
gpe_overflow_next(const struct gpe_overflow *set,
		  const struct gpe_overflow_name *prev);

#endif /* GPE_DIRECTORY_OVERFLOW_H */
