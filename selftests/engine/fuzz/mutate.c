// SPDX-License-Identifier: GPL-2.0
/*
 * Custom mutator for the step fuzzer, which works on whole operations.
 * libFuzzer's own mutations would shift bytes, and so change all following
 * operations.
 */
#include "fuzz.h"

size_t LLVMFuzzerCustomMutator(u8 *data, size_t size, size_t max_size,
			       unsigned int seed);
size_t LLVMFuzzerCustomCrossOver(const u8 *a, size_t a_size, const u8 *b,
				 size_t b_size, u8 *to, size_t max_size,
				 unsigned int seed);

#define OP sizeof(struct fuzz_op)

static void random_op(struct fuzz_op *op, unsigned int *seed)
{
	static const u8 frequent[] = { FUZZ_RUN,   FUZZ_RUN,   FUZZ_SEND,
				       FUZZ_JOIN,  FUZZ_TAMPER, FUZZ_FORGE,
				       FUZZ_FORGE, FUZZ_FORGE, FUZZ_FORGE };
	u32 i;

	for (i = 0; i < OP; i++)
		((u8 *)op)[i] = rand_r(seed);
	if (rand_r(seed) % 3)
		op->code = frequent[op->code % ARRAY_SIZE(frequent)];
}

/* Mutate a script of @n operations with capacity @max_ops. Return its new length. */
static size_t mutate(struct fuzz_op *op, size_t n, size_t max_ops,
		     unsigned int *seed)
{
	size_t at = 1 + rand_r(seed) % n, len = 1 + rand_r(seed) % 8;
	struct fuzz_op copy = op[rand_r(seed) % n];
	u32 how = rand_r(seed) % 8;

	if (how < 2) {
		at = rand_r(seed) % (n * OP);
		((u8 *)op)[at] = rand_r(seed);
		return n;
	}
	if (how == 2 || n >= max_ops) {
		len = min(len, n - at);
		memmove(op + at, op + at + len, (n - at - len) * OP);
		return n - len;
	}
	/* Append: the state that made an input interesting is usually its last. */
	if (how == 3)
		at = n;
	memmove(op + at + 1, op + at, (n - at) * OP);
	op[at] = copy;
	if (how != 4)
		random_op(&op[at], seed);
	return n + 1;
}

size_t LLVMFuzzerCustomMutator(u8 *data, size_t size, size_t max_size,
			       unsigned int seed)
{
	size_t n = max(size / OP, 1), rounds = 1 + rand_r(&seed) % 4;

	if (size < OP)
		memset(data, 0, OP);
	while (rounds--)
		n = mutate((void *)data, n, max_size / OP, &seed);
	return n * OP;
}

/* Combine the head of script @a with the tail of @b. */
size_t LLVMFuzzerCustomCrossOver(const u8 *a, size_t a_size, const u8 *b,
				 size_t b_size, u8 *to, size_t max_size,
				 unsigned int seed)
{
	size_t head, tail;

	if (a_size < OP || b_size < OP)
		return 0;
	head = 1 + rand_r(&seed) % (a_size / OP);
	head = min(head, max_size / OP);
	tail = rand_r(&seed) % (b_size / OP);
	tail = min(tail, max_size / OP - head);
	memcpy(to, a, head * OP);
	memcpy(to + head * OP, b + (b_size / OP - tail) * OP, tail * OP);
	return (head + tail) * OP;
}
