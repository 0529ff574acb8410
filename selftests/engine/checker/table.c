// SPDX-License-Identifier: GPL-2.0
/* Hash table and allocation helpers. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "internal.h"

void *checker_alloc(size_t size)
{
	void *p = calloc(1, size ? size : 1);

	if (!p) {
		fprintf(stderr, "checker: out of memory\n");
		abort();
	}
	return p;
}

void *checker_grow(void *p, u32 n, u32 *size, size_t one)
{
	u32 more = *size ? *size : 16;

	if (n < *size)
		return p;
	while (more <= n)
		more *= 2;
	p = realloc(p, more * one);
	if (!p) {
		fprintf(stderr, "checker: out of memory\n");
		abort();
	}
	memset((char *)p + *size * one, 0, (more - *size) * one);
	*size = more;
	return p;
}

static u64 hash(const struct checker_key *key)
{
	u64 h = 0;
	u32 i;

	for (i = 0; i < 3; i++) {
		h = (h ^ key->w[i]) * 0x9e3779b97f4a7c15ULL;
		h ^= h >> 29;
	}
	return h;
}

static struct checker_slot *lookup(const struct checker_table *t,
				   const struct checker_key *key)
{
	u32 i = hash(key) & (t->size - 1);

	while (t->slot[i].value && memcmp(&t->slot[i].key, key, sizeof(*key)))
		i = (i + 1) & (t->size - 1);
	return &t->slot[i];
}

void *checker_find(const struct checker_table *t, struct checker_key key)
{
	return t->size ? lookup(t, &key)->value : NULL;
}

/* Store @value under @key. Return true if the key is new. */
static bool put(struct checker_table *t, const struct checker_key *key,
		void *value)
{
	struct checker_slot *slot = lookup(t, key);
	bool new = !slot->value;

	slot->key = *key;
	slot->value = value;
	return new;
}

void checker_put(struct checker_table *t, struct checker_key key, void *value)
{
	struct checker_table old = *t;
	u32 i;

	if (2 * (t->n + 1) > t->size) {
		t->size = t->size ? 2 * t->size : 64;
		t->slot = checker_alloc(t->size * sizeof(*t->slot));
		for (i = 0; i < old.size; i++)
			if (old.slot[i].value)
				put(t, &old.slot[i].key, old.slot[i].value);
		free(old.slot);
	}
	t->n += put(t, &key, value);
}
