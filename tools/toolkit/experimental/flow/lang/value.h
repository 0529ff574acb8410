/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Values and range sets, and their encoding.
 *
 * A value owns its ranges, and gsock_flow_value_free() frees them. A function that
 * returns a value cannot fail: without memory it returns an undefined value that
 * flow_nomem() recognizes. So a computation is checked once, at its end.
 */
#ifndef FLOW_VALUE_H
#define FLOW_VALUE_H

#include <errno.h>
#include <gsock/flow.h>
#include "port/wire.h"

/* The most bytes in the encoding of a range, of a set, and of any other value. */
#define FLOW_RANGE_BYTES 16
#define FLOW_SET_BYTES (3 + FLOW_RANGE_BYTES * GSOCK_FLOW_RANGES_MAX)
#define FLOW_SCALAR_BYTES 9

#define FLOW_VALUE(t, n) \
	((struct gsock_flow_value){ .type = GSOCK_FLOW_##t, .num = (n) })

static inline bool flow_nomem(const struct gsock_flow_value *v)
{
	return v->type == GSOCK_FLOW_UNDEFINED && v->num == ENOMEM;
}

static inline bool flow_true(const struct gsock_flow_value *v)
{
	return v->type == GSOCK_FLOW_BOOL && v->num;
}

/* Return whether @v is a bool, an int or a set. */
static inline bool flow_present(const struct gsock_flow_value *v)
{
	return v->type != GSOCK_FLOW_NONE && v->type != GSOCK_FLOW_UNDEFINED;
}

/* Free *@to, and move @v there. Return 0, or -ENOMEM if flow_nomem(). */
int flow_store(struct gsock_flow_value *to, struct gsock_flow_value v);
struct gsock_flow_value flow_copy(const struct gsock_flow_value *v);
bool flow_equal(const struct gsock_flow_value *a,
		const struct gsock_flow_value *b);
/* Return whether @a <= @b; on sets, inclusion. Both are present, and of one type. */
bool flow_at_most(const struct gsock_flow_value *a,
		  const struct gsock_flow_value *b);

enum flow_set_op {
	FLOW_SET_UNION,
	FLOW_SET_INTER,
	FLOW_SET_MINUS,
};

/*
 * Combine two sets in linear time. The result is undefined if it has more than
 * GSOCK_FLOW_RANGES_MAX ranges. The operands may have more, and need not own theirs.
 */
struct gsock_flow_value flow_set_op(enum flow_set_op op,
				    const struct gsock_flow_value *a,
				    const struct gsock_flow_value *b);
/* Sort and merge @count ranges in place. Return how many are left. */
size_t flow_normalize(struct gsock_flow_range *ranges, size_t count);

/* ---- arrays of @n values; zeroed memory is such an array ---- */

void flow_values_clear(struct gsock_flow_value *v, size_t n);
/* Return 0 or -ENOMEM. */
int flow_values_copy(struct gsock_flow_value *to,
		     const struct gsock_flow_value *from, size_t n);
bool flow_values_equal(const struct gsock_flow_value *a,
		       const struct gsock_flow_value *b, size_t n);
void flow_values_put(struct wbuf *b, const struct gsock_flow_value *v,
		     size_t n);
/*
 * Replace @v by values from @b. Each has its entry of @types, or is not present.
 * Return 0, -ENOMEM, or -EBADMSG with @b->failed. After an error, clear @v.
 */
int flow_values_get(struct rbuf *b, struct gsock_flow_value *v,
		    const uint8_t *types, size_t n);

#endif /* FLOW_VALUE_H */
