/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Replay window over the packet numbers of one incarnation (RFC 6479). */
#ifndef GPE_DETECT_REPLAY_H
#define GPE_DETECT_REPLAY_H

#include "gpe_env.h"

#define GPE_REPLAY_WORDS 32
/* The most packet numbers that a window spans. */
#define GPE_REPLAY_SPAN (64 * GPE_REPLAY_WORDS)

/**
 * struct gpe_replay - the packet numbers that a path has accepted
 * @top: the highest
 * @seen: ring of bits for the numbers in the word of @top and in the words
 *	before it, which are 1,985 to 2,048 numbers. Lower ones count as seen
 */
struct gpe_replay {
	u64 top;
	u64 seen[GPE_REPLAY_WORDS];
};

enum gpe_replay_result {
	GPE_REPLAY_SEEN,
	GPE_REPLAY_LATE, /* not seen before, but overtaken by a higher number */
	GPE_REPLAY_NEWEST,
};

/* Count exactly the numbers up to @top as seen. */
static inline void gpe_replay_reset(struct gpe_replay *w, u64 top)
{
	w->top = top;
	memset(w->seen, 0xff, sizeof(w->seen));
	w->seen[top / 64 % GPE_REPLAY_WORDS] = U64_MAX >> (63 - top % 64);
}

/* Return true if @number is below the window, which no longer knows about it. */
static inline bool gpe_replay_passed(const struct gpe_replay *w, u64 number)
{
	return number / 64 + GPE_REPLAY_WORDS <= w->top / 64;
}

/* Count @number, which is higher than all before, as seen. */
static __always_inline void gpe_replay_push(struct gpe_replay *w, u64 number)
{
	u64 word = number / 64;

	/* Slide the window: clear the words that the ring reuses. */
	if (unlikely((number ^ w->top) >= 64)) {
		u32 n = min_t(u64, word - w->top / 64, GPE_REPLAY_WORDS);

		while (n--)
			w->seen[(word - n) % GPE_REPLAY_WORDS] = 0;
	}

	w->top = number;
	w->seen[word % GPE_REPLAY_WORDS] |= BIT_ULL(number % 64);
}

/* Classify @number, and count it as seen from now on. */
static inline enum gpe_replay_result gpe_replay_update(struct gpe_replay *w,
						       u64 number)
{
	u64 *seen = &w->seen[number / 64 % GPE_REPLAY_WORDS];
	u64 bit = BIT_ULL(number % 64);

	if (likely(number > w->top)) {
		gpe_replay_push(w, number);
		return GPE_REPLAY_NEWEST;
	}

	if (gpe_replay_passed(w, number) || (*seen & bit))
		return GPE_REPLAY_SEEN;

	*seen |= bit;
	return GPE_REPLAY_LATE;
}

/* Count the @n numbers that follow @number, the highest so far, as seen. */
static inline void gpe_replay_advance(struct gpe_replay *w, u64 number, u32 n)
{
	/* Each round sets the bits that fall into one word. */
	while (n) {
		u32 first = (number + 1) % 64;
		u32 count = min(n, 64 - first);
		u64 bits = U64_MAX >> (64 - count) << first;

		number += count;
		n -= count;
		gpe_replay_push(w, number);
		w->seen[number / 64 % GPE_REPLAY_WORDS] |= bits;
	}
}

#endif /* GPE_DETECT_REPLAY_H */
