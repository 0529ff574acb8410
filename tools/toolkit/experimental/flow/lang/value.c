// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Values and range sets, and their encoding; see value.h.
 *
 * A set is an array of ascending, inclusive ranges with gaps between them. An
 * undefined value stands for an overflow or a set of too many ranges or, with
 * ENOMEM as its number, for a lack of memory. So operators need no other way to
 * fail.
 */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include "lang/value.h"

void gsock_flow_value_free(struct gsock_flow_value *value)
{
	free(value->ranges);
	*value = FLOW_VALUE(NONE, 0);
}

int flow_store(struct gsock_flow_value *to, struct gsock_flow_value v)
{
	free(to->ranges);
	*to = v;
	return flow_nomem(to) ? -ENOMEM : 0;
}

/* Return a set with room for @count ranges. */
static struct gsock_flow_value new_set(size_t count)
{
	struct gsock_flow_value v = { .type = GSOCK_FLOW_SET, .count = count };

	if (!count)
		return v;

	v.ranges = reallocarray(NULL, count, sizeof(*v.ranges));
	return v.ranges ? v : FLOW_VALUE(UNDEFINED, ENOMEM);
}

struct gsock_flow_value flow_copy(const struct gsock_flow_value *v)
{
	struct gsock_flow_value copy = { .type = v->type, .num = v->num };

	if (v->type == GSOCK_FLOW_SET)
		copy = new_set(v->count);
	if (copy.count)
		memcpy(copy.ranges, v->ranges, v->count * sizeof(*v->ranges));
	return copy;
}

bool flow_equal(const struct gsock_flow_value *a,
		const struct gsock_flow_value *b)
{
	if (a->type != b->type || a->num != b->num || a->count != b->count)
		return false;

	return !a->count ||
	       !memcmp(a->ranges, b->ranges, a->count * sizeof(*a->ranges));
}

/* ---- sets ---- */

/*
 * Return whether @set contains @x, and lower *@end to the last integer up to which that
 * stays so. *@cursor is the index of a range; it makes a series of rising @x linear.
 */
static bool probe(const struct gsock_flow_value *set, size_t *cursor, int64_t x,
		  int64_t *end)
{
	const struct gsock_flow_range *range;
	bool contained;

	while (*cursor < set->count && set->ranges[*cursor].last < x)
		++*cursor;
	if (*cursor == set->count)
		return false;

	range = &set->ranges[*cursor];
	contained = range->first <= x;
	*end = MIN(*end, contained ? range->last : range->first - 1);
	return contained;
}

static bool in_result(enum flow_set_op op, bool in_a, bool in_b)
{
	switch (op) {
	case FLOW_SET_UNION:
		return in_a || in_b;
	case FLOW_SET_INTER:
		return in_a && in_b;
	default:
		return in_a && !in_b;
	}
}

/*
 * Walk over all integers, in segments within which neither @a nor @b changes. Return the
 * number of ranges of the result, and write them unless @out is NULL.
 */
static size_t sweep(enum flow_set_op op, const struct gsock_flow_value *a,
		    const struct gsock_flow_value *b,
		    struct gsock_flow_range *out)
{
	size_t cursor_a = 0, cursor_b = 0, count = 0;
	int64_t start = INT64_MIN;
	bool was_in = false;

	for (;;) {
		int64_t end = INT64_MAX;
		bool in_a = probe(a, &cursor_a, start, &end);
		bool in_b = probe(b, &cursor_b, start, &end);
		bool in = in_result(op, in_a, in_b);

		/* Adjacent segments of the result form one range. */
		if (in && !was_in) {
			if (out)
				out[count].first = start;
			count++;
		}
		if (in && out)
			out[count - 1].last = end;

		if (end == INT64_MAX)
			return count;
		start = end + 1;
		was_in = in;
	}
}

struct gsock_flow_value flow_set_op(enum flow_set_op op,
				    const struct gsock_flow_value *a,
				    const struct gsock_flow_value *b)
{
	size_t count = sweep(op, a, b, NULL);
	struct gsock_flow_value v;

	if (count > GSOCK_FLOW_RANGES_MAX)
		return FLOW_VALUE(UNDEFINED, 0);
	v = new_set(count);
	if (v.count)
		sweep(op, a, b, v.ranges);
	return v;
}

bool flow_at_most(const struct gsock_flow_value *a,
		  const struct gsock_flow_value *b)
{
	if (a->type == GSOCK_FLOW_SET)
		return sweep(FLOW_SET_MINUS, a, b, NULL) == 0;
	return a->num <= b->num;
}

/* Return whether @b begins after @a, with at least one integer between them. */
static bool apart(const struct gsock_flow_range *a,
		  const struct gsock_flow_range *b)
{
	/* The first comparison keeps the sum from overflowing. */
	return a->last < b->first && a->last + 1 < b->first;
}

static int by_first(const void *left, const void *right)
{
	const struct gsock_flow_range *a = left, *b = right;

	if (a->first == b->first)
		return 0;
	return a->first < b->first ? -1 : 1;
}

size_t flow_normalize(struct gsock_flow_range *ranges, size_t count)
{
	size_t i, n = 0;

	if (!count)
		return 0;
	qsort(ranges, count, sizeof(*ranges), by_first);
	for (i = 1; i < count; i++) {
		if (apart(&ranges[n], &ranges[i]))
			ranges[++n] = ranges[i];
		else
			ranges[n].last = MAX(ranges[n].last, ranges[i].last);
	}
	return n + 1;
}

/* ---- text ---- */

static void put_decimal(struct wbuf *b, const char *before, int64_t num)
{
	char text[24];

	put_bytes(b, text, sprintf(text, "%s%" PRId64, before, num));
}

static void put_set_text(struct wbuf *b, const struct gsock_flow_value *set)
{
	put_num(b, '{', 1);
	for (size_t i = 0; i < set->count; i++) {
		const struct gsock_flow_range *range = &set->ranges[i];

		put_decimal(b, i ? "," : "", range->first);
		if (range->last != range->first)
			put_decimal(b, "..", range->last);
	}
	put_num(b, '}', 1);
}

char *gsock_flow_value_format(const struct gsock_flow_value *value)
{
	struct wbuf b = {};

	switch (value->type) {
	case GSOCK_FLOW_NONE:
		return strdup("none");
	case GSOCK_FLOW_BOOL:
		return strdup(value->num ? "true" : "false");
	case GSOCK_FLOW_INT:
		put_decimal(&b, "", value->num);
		break;
	case GSOCK_FLOW_SET:
		put_set_text(&b, value);
		break;
	default:
		return strdup("undefined");
	}

	put_num(&b, '\0', 1);
	if (b.failed) {
		free(b.data);
		return NULL;
	}
	return (char *)b.data;
}

/* ---- arrays ---- */

void flow_values_clear(struct gsock_flow_value *v, size_t n)
{
	for (size_t i = 0; i < n; i++)
		gsock_flow_value_free(&v[i]);
}

int flow_values_copy(struct gsock_flow_value *to,
		     const struct gsock_flow_value *from, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		int err = flow_store(&to[i], flow_copy(&from[i]));

		if (err)
			return err;
	}
	return 0;
}

bool flow_values_equal(const struct gsock_flow_value *a,
		       const struct gsock_flow_value *b, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!flow_equal(&a[i], &b[i]))
			return false;
	return true;
}

static void put_value(struct wbuf *b, const struct gsock_flow_value *v)
{
	put_num(b, v->type, 1);
	if (v->type == GSOCK_FLOW_SET)
		put_num(b, v->count, 2);
	else if (flow_present(v))
		put_num(b, v->num, v->type == GSOCK_FLOW_INT ? 8 : 1);

	for (size_t i = 0; i < v->count; i++) {
		put_num(b, v->ranges[i].first, 8);
		put_num(b, v->ranges[i].last, 8);
	}
}

void flow_values_put(struct wbuf *b, const struct gsock_flow_value *v, size_t n)
{
	for (size_t i = 0; i < n; i++)
		put_value(b, &v[i]);
}

static struct gsock_flow_value get_set(struct rbuf *b)
{
	size_t count = get_num(b, 2);
	struct gsock_flow_value set;

	/* Allocate only for ranges that the message really has. */
	if (count > GSOCK_FLOW_RANGES_MAX || FLOW_RANGE_BYTES * count > b->len)
		b->failed = true;
	set = new_set(b->failed ? 0 : count);

	/* Ranges ascend with gaps between them, so that a set has only one encoding. */
	for (size_t i = 0; i < set.count; i++) {
		struct gsock_flow_range *range = &set.ranges[i];

		range->first = get_num(b, 8);
		range->last = get_num(b, 8);
		if (range->first > range->last)
			b->failed = true;
		if (i > 0 && !apart(range - 1, range))
			b->failed = true;
	}
	return set;
}

static struct gsock_flow_value get_value(struct rbuf *b, uint8_t type)
{
	struct gsock_flow_value v = { .type = get_num(b, 1) };

	if (!flow_present(&v))
		return v;
	if (v.type != type)
		b->failed = true;

	if (type == GSOCK_FLOW_SET)
		return get_set(b);

	v.num = get_num(b, type == GSOCK_FLOW_INT ? 8 : 1);
	if (type == GSOCK_FLOW_BOOL && v.num > 1)
		b->failed = true;
	return v;
}

int flow_values_get(struct rbuf *b, struct gsock_flow_value *v,
		    const uint8_t *types, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (flow_store(&v[i], get_value(b, types[i])))
			return -ENOMEM;
	return b->failed ? -EBADMSG : 0;
}
