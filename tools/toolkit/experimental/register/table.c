// SPDX-License-Identifier: LGPL-2.1-or-later
/* The registers of a server, and their encoding. */
#include "register/register.h"

int register_tag_cmp(struct register_tag a, struct register_tag b)
{
	if (a.counter != b.counter)
		return a.counter < b.counter ? -1 : 1;
	if (a.writer != b.writer)
		return a.writer < b.writer ? -1 : 1;
	return 0;
}

void register_put_entry(struct wbuf *b, const struct register_entry *e)
{
	put_num(b, strlen(e->key), 1);
	put_bytes(b, e->key, strlen(e->key));
	put_num(b, e->tag.counter, 8);
	put_num(b, e->tag.writer, 8);
	put_num(b, e->len, 2);
	put_bytes(b, e->value, e->len);
}

static bool valid_key(struct rbuf key)
{
	return key.len && key.len <= GSOCK_REGISTER_KEY_MAX &&
	       !memchr(key.data, 0, key.len);
}

void register_get_entry(struct rbuf *b, struct register_entry *e)
{
	struct rbuf key, value;

	*e = (struct register_entry){};
	key = get_bytes(b, get_num(b, 1));
	e->tag.counter = get_num(b, 8);
	e->tag.writer = get_num(b, 8);
	value = get_bytes(b, get_num(b, 2));

	/* Without a bound, one forged counter could end all writes (RG6). */
	if (!valid_key(key) || value.len > GSOCK_REGISTER_VALUE_MAX ||
	    e->tag.counter > register_counter_max())
		b->failed = true;
	if (b->failed)
		return;

	memcpy(e->key, key.data, key.len);
	memcpy(e->value, value.data, value.len);
	e->len = value.len;
}

struct register_entry *register_lookup(const struct register_table *t,
				       const char *key)
{
	unsigned int i;

	for (i = 0; i < t->count; i++)
		if (!strcmp(t->entries[i]->key, key))
			return t->entries[i];
	return NULL;
}

void register_load(const struct register_table *t, struct register_entry *e)
{
	const struct register_entry *held = register_lookup(t, e->key);

	if (held && register_tag_cmp(held->tag, e->tag) > 0)
		*e = *held;
}

/* Add a copy of @e. Each entry has its own allocation, so that it stays in place. */
static bool append(struct register_table *t, const struct register_entry *e)
{
	struct register_entry **grown, *copy;

	if (t->count == REGISTER_TABLE_MAX)
		return false;

	grown = reallocarray(t->entries, t->count + 1, sizeof(*grown));
	if (!grown)
		return false;
	t->entries = grown;

	copy = malloc(sizeof(*copy));
	if (!copy)
		return false;
	*copy = *e;
	t->entries[t->count++] = copy;
	return true;
}

bool register_store(struct register_table *t, const struct register_entry *e)
{
	struct register_entry *held = register_lookup(t, e->key);
	int cmp;

	if (!held) {
		/* A register that was never written needs no entry. */
		if (!e->tag.counter)
			return true;
		return append(t, e);
	}

	cmp = register_tag_cmp(e->tag, held->tag);
	if (cmp > 0)
		*held = *e;
	else if (cmp == 0 && e->stable)
		held->stable = true;
	return true;
}

void register_put_table(struct wbuf *b, const struct register_table *t)
{
	unsigned int i;

	for (i = 0; i < t->count; i++)
		register_put_entry(b, t->entries[i]);
}

bool register_merge_table(struct rbuf *b, struct register_table *t)
{
	struct register_entry e;

	while (b->len) {
		register_get_entry(b, &e);
		if (b->failed || !register_store(t, &e))
			return false;
	}
	return !b->failed;
}

void register_clear(struct register_table *t)
{
	while (t->count)
		free(t->entries[--t->count]);
	free(t->entries);
	t->entries = NULL;
}
