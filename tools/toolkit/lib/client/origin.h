/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Which history a store's numbers belong to; see "Numbers" in toolkit.rst. */
#ifndef KIT_CLIENT_ORIGIN_H
#define KIT_CLIENT_ORIGIN_H

#include <inttypes.h>
#include "port/wire.h"

/*
 * The highest number from which a store may continue. It leaves room below 2^53, up to
 * which every reader of JSON is exact. The time of day reaches it in the year 2223.
 */
#define STORE_NUMBER_MAX UINT64_C(8000000000000000)

/* The refusal of a number. The arguments are who has a higher one, that number, and the refused one. */
#define STORE_NUMBER_TOO_LOW                                                   \
	"%s has reached the number %" PRIu64 ", so the store cannot continue " \
	"from %" PRIu64 ". If the clock of this host is behind, set it. "      \
	"Otherwise give --number, with a number above all that the store "     \
	"may ever have handed out"

/* store_origin.holder of a store that was created on hold. */
#define STORE_NO_HOLDER_YET 1

/**
 * struct store_origin - when a store was last created or recovered
 * @id: the id of the store, as clients see it; each recovery draws a new one
 * @number: the number from which the store has continued, up to STORE_NUMBER_MAX
 * @holder: if not 0, the store is on hold, and executes only the writes of this client
 * @progress: a note of the holder, for the command that repeats an interrupted one
 */
struct store_origin {
	uint64_t id;
	uint64_t number;
	uint64_t holder;
	uint64_t progress;
};

/**
 * struct store_position - how much of a store's history a client has seen
 * @store: the id of the store, or 0 if the client has seen nothing
 * @term: a term that a majority has begun, or 0
 * @index: an index that was durable by the end of @term
 */
struct store_position {
	uint64_t store;
	uint64_t term;
	uint64_t index;
};

static inline bool store_origin_equal(const struct store_origin *a,
				      const struct store_origin *b)
{
	return !memcmp(a, b, sizeof(*a));
}

static inline void store_put_origin(struct wbuf *b,
				    const struct store_origin *origin)
{
	put_num(b, origin->id, 8);
	put_num(b, origin->number, 8);
	put_num(b, origin->holder, 8);
	put_num(b, origin->progress, 8);
}

/* Take a number from which a store is to continue. */
static inline uint64_t store_get_number(struct rbuf *b)
{
	uint64_t number = get_num(b, 8);

	if (number > STORE_NUMBER_MAX)
		b->failed = true;
	return number;
}

static inline void store_get_origin(struct rbuf *b, struct store_origin *origin)
{
	origin->id = get_num(b, 8);
	origin->number = store_get_number(b);
	origin->holder = get_num(b, 8);
	origin->progress = get_num(b, 8);
}

#endif /* KIT_CLIENT_ORIGIN_H */
