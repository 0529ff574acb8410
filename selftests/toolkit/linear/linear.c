// SPDX-License-Identifier: GPL-2.0
/*
 * The search of Wing and Gong (1993), with the memoisation of Lowe (2017). Keys that no
 * transaction connects are checked apart, since linearizability is local (Herlihy and
 * Wing 1990).
 *
 * Operations without an end are concurrent with everything later, and would make the
 * search exponential. So those that reads prove to have happened get an end, those that
 * nothing can have observed are dropped, and the search prefers to do without the rest.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "linear.h"

#define MEMORY_MAX ((size_t)512 << 20)
/* Using an operation without an end is as bad as being so many operations behind. */
#define OPEN_COST 8
#define WORD_LEN 128

/* @kind is 'r', 'n', 'w' or 'a'. */
struct step {
	char kind;
	int key;
	int64_t value;
};

/* @slot is the operation's bit in a state. */
struct op {
	uint64_t begin;
	uint64_t end;
	char *text;
	struct step *steps;
	int n_steps;
	bool writes;
	int slot;
};

/**
 * struct key - a key
 * @name: its name
 * @parent: toward the key that stands for its partition
 * @index: in the values of a state, or -1
 * @added: some step adds to the key, so a value that is read has no single source
 * @compared: some step needs the key to differ from a value
 */
struct key {
	char *name;
	int parent;
	int index;
	bool added;
	bool compared;
};

struct linear {
	struct op *ops;
	int n_ops;
	struct key *keys;
	int n_keys;
	char error[1024];
};

static void *must(void *ptr)
{
	if (!ptr)
		abort();
	return ptr;
}

/* Make room for element @n of an array that has grown only by this function. */
static void *grow(void *array, size_t n, size_t size)
{
	return n & (n - 1) ? array : must(realloc(array, 2 * (n + 1) * size));
}

/* ---- the history ---- */

struct linear *linear_new(void)
{
	return must(calloc(1, sizeof(struct linear)));
}

void linear_free(struct linear *h)
{
	for (int i = 0; i < h->n_ops; i++) {
		free(h->ops[i].text);
		free(h->ops[i].steps);
	}
	for (int i = 0; i < h->n_keys; i++)
		free(h->keys[i].name);
	free(h->ops);
	free(h->keys);
	free(h);
}

const char *linear_error(const struct linear *h)
{
	return h->error;
}

static int key_get(struct linear *h, const char *name)
{
	for (int i = 0; i < h->n_keys; i++)
		if (!strcmp(h->keys[i].name, name))
			return i;
	h->keys = grow(h->keys, h->n_keys, sizeof(*h->keys));
	h->keys[h->n_keys] = (struct key){ must(strdup(name)), h->n_keys, -1 };
	return h->n_keys++;
}

static int key_root(const struct linear *h, int key)
{
	while (h->keys[key].parent != key)
		key = h->keys[key].parent;
	return key;
}

static bool take_word(const char **text, char *word)
{
	size_t len;

	*text += strspn(*text, " \t\n");
	len = strcspn(*text, " \t\n");
	if (!len || len >= WORD_LEN)
		return false;
	memcpy(word, *text, len);
	word[len] = 0;
	*text += len;
	return true;
}

static bool take_number(const char **text, int64_t *value)
{
	char word[WORD_LEN], *end;

	if (!take_word(text, word))
		return false;
	errno = 0;
	*value = strtoll(word, &end, 10);
	return !errno && !*end;
}

static void add_step(struct op *op, struct step step)
{
	op->steps = grow(op->steps, op->n_steps, sizeof(step));
	op->steps[op->n_steps++] = step;
	op->writes |= step.kind == 'w' || step.kind == 'a';
}

static bool parse(struct linear *h, struct op *op, const char *text)
{
	char kind[WORD_LEN], key[WORD_LEN];

	while (take_word(&text, kind)) {
		struct step step = { *kind };

		if (kind[1] || !strchr("rnwadc", *kind) ||
		    !take_word(&text, key))
			return false;
		step.key = key_get(h, key);
		if (*kind != 'd' && !take_number(&text, &step.value))
			return false;
		if (*kind == 'c') {
			add_step(op,
				 (struct step){ 'r', step.key, step.value });
			if (!take_number(&text, &step.value))
				return false;
		}
		if (*kind == 'c' || *kind == 'd')
			step.kind = 'w';
		add_step(op, step);
	}
	return !*text;
}

bool linear_add(struct linear *h, uint64_t begin, uint64_t end,
		const char *text)
{
	struct op op = { begin, end };
	bool valid = begin <= end && parse(h, &op, text);

	if (!valid || !op.n_steps || (end == LINEAR_NO_END && !op.writes)) {
		free(op.steps);
		return valid;
	}
	for (const struct step *s = op.steps; s < op.steps + op.n_steps; s++) {
		h->keys[s->key].added |= s->kind == 'a';
		h->keys[s->key].compared |= s->kind == 'n';
		h->keys[key_root(h, s->key)].parent =
			key_root(h, op.steps->key);
	}
	op.text = must(strndup(text, strcspn(text, "\n")));
	h->ops = grow(h->ops, h->n_ops, sizeof(op));
	h->ops[h->n_ops++] = op;
	return true;
}

/* ---- operations without an end ---- */

/*
 * Look for the value that the step @put of @op writes. Lower *@end to the end of a read
 * that can have it from nowhere else. Return whether any step may have observed it.
 */
static bool observed(const struct linear *h, const struct op *op,
		     const struct step *put, uint64_t *end)
{
	const struct key *key = &h->keys[put->key];
	bool unique = put->value, seen = key->compared;
	uint64_t first = LINEAR_NO_END;

	if (key->added)
		return true;
	for (const struct op *o = h->ops; o < h->ops + h->n_ops; o++) {
		for (int i = 0; o != op && i < o->n_steps; i++) {
			const struct step *s = &o->steps[i];

			if (s->key != put->key || s->value != put->value)
				continue;
			unique &= s->kind != 'w';
			seen |= s->kind == 'r';
			if (s->kind == 'r' && o->end < first)
				first = o->end;
		}
	}
	if (unique && first < *end)
		*end = first < op->begin ? op->begin : first;
	return seen;
}

/* Give @op an end if it must have happened. Return false if it cannot matter. */
static bool resolve(const struct linear *h, struct op *op)
{
	bool matters = false;

	for (const struct step *s = op->steps; s < op->steps + op->n_steps; s++)
		if (s->kind == 'w' || s->kind == 'a')
			matters |= observed(h, op, s, &op->end);
	return matters;
}

/* ---- the search ---- */

/**
 * struct state - the result of a prefix of some order
 * @next: in its hash chain
 * @rank: the search continues from the state with the highest rank
 * @first: the first operation, by end, that has not taken effect; all earlier ones have
 * @words: the slots of the later operations that have taken effect, the values of the
 *	keys, and the bits of the operations without an end that have
 */
struct state {
	struct state *next;
	int rank;
	int first;
	uint64_t words[];
};

/**
 * struct search - the check of one partition
 * @h: the history
 * @ops: the operations, by end
 * @n_ended: those that have an end
 * @n_ops: all
 * @slots: the highest number of operations that are candidates at once
 * @candidates: for each value of state.first, the index in @ops for each slot, or -1
 * @values: offset of the values in state.words
 * @used: offset of the bits of the operations without an end
 * @size: bytes in a state
 * @table: the hash chains of all states
 * @buckets: entries in @table, a power of two
 * @n_states: states in @table
 * @heap: the states that have not been expanded, by rank
 * @n_heap: their number
 * @furthest: the highest state.first so far
 */
struct search {
	const struct linear *h;
	struct op **ops;
	int n_ended;
	int n_ops;
	int slots;
	int *candidates;
	size_t values;
	size_t used;
	size_t size;
	struct state **table;
	size_t buckets;
	size_t n_states;
	struct state **heap;
	size_t n_heap;
	int furthest;
};

static bool test_bit(const uint64_t *words, int bit)
{
	return words[bit / 64] >> bit % 64 & 1;
}

static void flip_bit(uint64_t *words, int bit)
{
	words[bit / 64] ^= UINT64_C(1) << bit % 64;
}

/*
 * An operation is a candidate from when @first ends no earlier than it begins, until it
 * is @first. Operations whose ranges do not overlap share a slot.
 */
static void assign_slots(struct search *s)
{
	int *from = must(calloc(s->n_ended + 1, sizeof(int)));
	int *free_below = must(calloc(s->n_ended + 1, sizeof(int)));
	size_t size;

	for (int i = s->n_ended - 1, slot; i >= 0; i--) {
		for (from[i] = i;
		     from[i] && s->ops[from[i] - 1]->end >= s->ops[i]->begin;)
			from[i]--;
		for (slot = 0; slot < s->slots && free_below[slot] <= i;)
			slot++;
		s->slots += slot == s->slots;
		s->ops[i]->slot = slot;
		free_below[slot] = from[i];
	}
	size = ((size_t)s->n_ended * s->slots + 1) * sizeof(int);
	s->candidates = memset(must(malloc(size)), -1, size);
	for (int i = 0; i < s->n_ended; i++)
		for (size_t first = from[i]; first <= (size_t)i; first++)
			s->candidates[first * s->slots + s->ops[i]->slot] = i;
	for (int i = s->n_ended; i < s->n_ops; i++)
		s->ops[i]->slot = i - s->n_ended;
	free(free_below);
	free(from);
}

static struct state **chain(const struct search *s, const struct state *state)
{
	uint64_t hash = state->first;

	for (size_t i = 0; i < s->used; i++)
		hash = (hash ^ hash >> 29 ^ state->words[i]) *
		       0x9e3779b97f4a7c15;
	return &s->table[hash >> 32 & (s->buckets - 1)];
}

static void rehash(struct search *s)
{
	struct state **old = s->table, *state;
	size_t n = s->buckets;

	s->buckets = n ? 4 * n : 256;
	s->table = must(calloc(s->buckets, sizeof(*old)));
	while (n--) {
		while ((state = old[n])) {
			old[n] = state->next;
			state->next = *chain(s, state);
			*chain(s, state) = state;
		}
	}
	free(old);
}

/* Return whether @a is like @b, and has used no operation without an end that @b has not. */
static bool dominates(const struct search *s, const struct state *a,
		      const struct state *b)
{
	size_t words = (s->size - sizeof(*a)) / sizeof(a->words[0]);

	if (a->first != b->first ||
	    memcmp(a->words, b->words, s->used * sizeof(a->words[0])))
		return false;
	for (size_t i = s->used; i < words; i++)
		if (a->words[i] & ~b->words[i])
			return false;
	return true;
}

/* Add a copy of @state to the table and the heap, unless it offers nothing new. */
static void visit(struct search *s, const struct state *state)
{
	struct state *copy;
	size_t at;

	if (s->n_states >= s->buckets)
		rehash(s);
	for (copy = *chain(s, state); copy; copy = copy->next)
		if (dominates(s, copy, state))
			return;
	copy = memcpy(must(malloc(s->size)), state, s->size);
	copy->next = *chain(s, copy);
	*chain(s, copy) = copy;
	s->heap = grow(s->heap, s->n_states++, sizeof(copy));
	for (at = s->n_heap++; at && s->heap[(at - 1) / 2]->rank <= copy->rank;
	     at = (at - 1) / 2)
		s->heap[at] = s->heap[(at - 1) / 2];
	s->heap[at] = copy;
	if (copy->first > s->furthest)
		s->furthest = copy->first;
}

static struct state *pop(struct search *s)
{
	struct state *top = s->heap[0], *last = s->heap[--s->n_heap];
	size_t at = 0, child;

	for (; (child = 2 * at + 1) < s->n_heap; at = child) {
		if (child + 1 < s->n_heap &&
		    s->heap[child + 1]->rank > s->heap[child]->rank)
			child++;
		if (s->heap[child]->rank <= last->rank)
			break;
		s->heap[at] = s->heap[child];
	}
	s->heap[at] = last;
	return top;
}

static bool apply(const struct search *s, const struct op *op, uint64_t *values)
{
	bool compares = false, differs = false;

	for (const struct step *p = op->steps; p < op->steps + op->n_steps;
	     p++) {
		uint64_t *value = &values[s->h->keys[p->key].index];
		bool equal = *value == (uint64_t)p->value;

		if (p->kind == 'r' && !equal)
			return false;
		compares |= p->kind == 'n';
		differs |= p->kind == 'n' && !equal;
		if (p->kind == 'w' || p->kind == 'a')
			*value = p->value + (p->kind == 'a' ? *value : 0);
	}
	return differs == compares;
}

/* Visit the state after @op, if its steps hold in @from. @to is scratch space. */
static bool try(struct search *s, const struct state *from, const struct op *op,
		struct state *to)
{
	memcpy(to, from, s->size);
	if (!apply(s, op, to->words + s->values))
		return false;
	if (op->end == LINEAR_NO_END) {
		flip_bit(to->words + s->used, op->slot);
		to->rank -= OPEN_COST;
	} else {
		flip_bit(to->words, op->slot);
		to->rank++;
	}
	while (to->first < s->n_ended &&
	       test_bit(to->words, s->ops[to->first]->slot))
		flip_bit(to->words, s->ops[to->first++]->slot);
	visit(s, to);
	return true;
}

static void expand(struct search *s, const struct state *from, struct state *to)
{
	const int *candidates = &s->candidates[(size_t)from->first * s->slots];

	/* Nothing is gained by putting off a read that holds now. */
	for (int writes = 0; writes < 2; writes++)
		for (int i = 0; i < s->slots; i++)
			if (candidates[i] >= 0 && !test_bit(from->words, i) &&
			    s->ops[candidates[i]]->writes == writes &&
			    try(s, from, s->ops[candidates[i]], to) && !writes)
				return;
	for (int i = s->n_ended; i < s->n_ops; i++) {
		const struct op *op = s->ops[i], *before = s->ops[i - 1];

		if (op->begin > s->ops[from->first]->end ||
		    test_bit(from->words + s->used, op->slot))
			continue;
		/* Of equal operations, the earliest can stand in for any other. */
		if (i == s->n_ended || strcmp(op->text, before->text) ||
		    test_bit(from->words + s->used, before->slot))
			try(s, from, op, to);
	}
}

static enum linear_result search(struct search *s, int n_keys)
{
	enum linear_result result = LINEAR_OK;
	struct state *scratch;

	assign_slots(s);
	s->values = s->slots / 64 + 1;
	s->used = s->values + n_keys;
	s->size = sizeof(*scratch) + (s->used + (s->n_ops - s->n_ended) / 64 +
				      1) * sizeof(uint64_t);
	scratch = must(calloc(1, s->size));
	visit(s, scratch);
	while (s->furthest < s->n_ended && !result) {
		if (!s->n_heap)
			result = LINEAR_VIOLATION;
		else if (s->n_states * (s->size + 4 * sizeof(scratch)) >
			 MEMORY_MAX)
			result = LINEAR_UNDECIDED;
		else
			expand(s, pop(s), scratch);
	}
	free(scratch);
	for (size_t i = 0; i < s->buckets; i++) {
		while ((scratch = s->table[i])) {
			s->table[i] = scratch->next;
			free(scratch);
		}
	}
	free(s->table);
	free(s->heap);
	free(s->candidates);
	return result;
}

/* By end; equal operations without an end are adjacent, and ordered by begin. */
static int compare_ops(const void *x, const void *y)
{
	const struct op *a = *(struct op **)x, *b = *(struct op **)y;

	if (a->end != b->end)
		return a->end < b->end ? -1 : 1;
	return strcmp(a->text, b->text) ?:
		       (a->begin > b->begin) - (a->begin < b->begin);
}

static enum linear_result check_partition(struct linear *h, int root)
{
	struct search s = { h, must(calloc(h->n_ops + 1, sizeof(*s.ops))) };
	enum linear_result result;
	int n_keys = 0;

	for (int i = 0; i < h->n_keys; i++)
		if (key_root(h, i) == root)
			h->keys[i].index = n_keys++;
	for (struct op *op = h->ops; op < h->ops + h->n_ops; op++) {
		if (key_root(h, op->steps->key) != root ||
		    (op->end == LINEAR_NO_END && !resolve(h, op)))
			continue;
		s.ops[s.n_ops++] = op;
		s.n_ended += op->end != LINEAR_NO_END;
	}
	qsort(s.ops, s.n_ops, sizeof(*s.ops), compare_ops);
	result = search(&s, n_keys);
	if (result)
		snprintf(h->error, sizeof(h->error),
			 "%s: no order gets past the operation %" PRIu64
			 " %" PRIu64 " %s",
			 result == LINEAR_VIOLATION ?
				 "not linearizable" :
				 "undecided at the search's limit",
			 s.ops[s.furthest]->begin, s.ops[s.furthest]->end,
			 s.ops[s.furthest]->text);
	free(s.ops);
	return result;
}

enum linear_result linear_check(struct linear *h)
{
	enum linear_result result = LINEAR_OK;

	for (int key = 0; key < h->n_keys && !result; key++)
		if (key_root(h, key) == key)
			result = check_partition(h, key);
	return result;
}
