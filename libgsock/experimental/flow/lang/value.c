// SPDX-License-Identifier: LGPL-2.1-or-later
/* Values and range sets, and their encoding; see value.h. */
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
	struct gsock_flow_value v = { GSOCK_FLOW_SET, count };

	v.ranges = count ? reallocarray(NULL, count, sizeof(*v.ranges)) : NULL;
	return count && !v.ranges ? FLOW_VALUE(UNDEFINED, ENOMEM) : v;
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
	return a->type == b->type && a->num == b->num && a->count == b->count &&
	       (!a->count ||
		!memcmp(a->ranges, b->ranges, a->count * sizeof(*a->ranges)));
}

/* ---- sets ---- */

/*
 * Return whether @set contains @x, and lower *@end to where that changes next. *@i is a
 * cursor for a rising @x.
 */
static bool probe(const struct gsock_flow_value *set, size_t *i, int64_t x,
		  int64_t *end)
{
	const struct gsock_flow_range *r;

	while (*i < set->count && set->ranges[*i].last < x)
		++*i;
	if (*i == set->count)
		return false;
	r = &set->ranges[*i];
	*end = MIN(*end, r->first <= x ? r->last : r->first - 1);
	return r->first <= x;
}

/* Return the number of ranges of the result, and write them unless @out is NULL. */
static size_t sweep(enum flow_set_op op, const struct gsock_flow_value *a,
		    const struct gsock_flow_value *b,
		    struct gsock_flow_range *out)
{
	size_t i = 0, j = 0, n = 0;
	bool in, was_in = false;
	int64_t x, end;

	for (x = INT64_MIN;; x = end + 1) {
		end = INT64_MAX;
		in = op >> (2 * probe(a, &i, x, &end) + probe(b, &j, x, &end)) &
		     1;
		n += in && !was_in;
		if (out && in && !was_in)
			out[n - 1].first = x;
		if (out && in)
			out[n - 1].last = end;
		if (end == INT64_MAX)
			return n;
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
	return a->type == GSOCK_FLOW_SET ? !sweep(FLOW_SET_MINUS, a, b, NULL) :
					   a->num <= b->num;
}

/* Return whether @b begins after @a, with at least one integer between them. */
static bool apart(const struct gsock_flow_range *a,
		  const struct gsock_flow_range *b)
{
	return a->last < b->first && a->last + 1 < b->first;
}

static int by_first(const void *left, const void *right)
{
	const struct gsock_flow_range *a = left, *b = right;

	return (a->first > b->first) - (a->first < b->first);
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

char *gsock_flow_value_format(const struct gsock_flow_value *value)
{
	const struct gsock_flow_range *r = value->ranges;
	struct wbuf b = {};
	size_t i;

	if (value->type == GSOCK_FLOW_BOOL)
		return strdup(value->num ? "true" : "false");
	if (value->type == GSOCK_FLOW_INT) {
		put_decimal(&b, "", value->num);
	} else if (value->type == GSOCK_FLOW_SET) {
		put_num(&b, '{', 1);
		for (i = 0; i < value->count; i++) {
			put_decimal(&b, i ? "," : "", r[i].first);
			if (r[i].last != r[i].first)
				put_decimal(&b, "..", r[i].last);
		}
		put_num(&b, '}', 1);
	} else {
		return strdup(value->type ? "undefined" : "none");
	}
	put_num(&b, 0, 1);
	if (b.failed)
		free(b.data);
	return b.failed ? NULL : (char *)b.data;
}

/* ---- arrays ---- */

void flow_values_clear(struct gsock_flow_value *v, size_t n)
{
	while (n--)
		gsock_flow_value_free(v++);
}

int flow_values_copy(struct gsock_flow_value *to,
		     const struct gsock_flow_value *from, size_t n)
{
	int err = 0;

	while (n-- && !err)
		err = flow_store(to++, flow_copy(from++));
	return err;
}

bool flow_values_equal(const struct gsock_flow_value *a,
		       const struct gsock_flow_value *b, size_t n)
{
	while (n--)
		if (!flow_equal(a++, b++))
			return false;
	return true;
}

void flow_values_put(struct wbuf *b, const struct gsock_flow_value *v, size_t n)
{
	size_t i;

	for (; n--; v++) {
		put_num(b, v->type, 1);
		if (v->type == GSOCK_FLOW_SET)
			put_num(b, v->count, 2);
		else if (flow_present(v))
			put_num(b, v->num, v->type == GSOCK_FLOW_INT ? 8 : 1);
		for (i = 0; i < v->count; i++) {
			put_num(b, v->ranges[i].first, 8);
			put_num(b, v->ranges[i].last, 8);
		}
	}
}

static struct gsock_flow_value get_set(struct rbuf *b)
{
	size_t count = get_num(b, 2), i;
	struct gsock_flow_range *r;
	struct gsock_flow_value v;

	b->failed |= count > GSOCK_FLOW_RANGES_MAX || 16 * count > b->len;
	v = new_set(b->failed ? 0 : count);
	for (i = 0, r = v.ranges; i < v.count; i++, r++) {
		r->first = get_num(b, 8);
		r->last = get_num(b, 8);
		b->failed |= r->first > r->last || (i && !apart(r - 1, r));
	}
	return v;
}

static struct gsock_flow_value get_value(struct rbuf *b, uint8_t type)
{
	struct gsock_flow_value v = { get_num(b, 1) };

	if (!flow_present(&v))
		return v;
	b->failed |= v.type != type;
	if (type == GSOCK_FLOW_SET)
		return get_set(b);
	v.num = get_num(b, type == GSOCK_FLOW_INT ? 8 : 1);
	b->failed |= type == GSOCK_FLOW_BOOL && v.num > 1;
	return v;
}

int flow_values_get(struct rbuf *b, struct gsock_flow_value *v,
		    const uint8_t *types, size_t n)
{
	while (n--)
		if (flow_store(v++, get_value(b, *types++)))
			return -ENOMEM;
	return b->failed ? -EBADMSG : 0;
}
