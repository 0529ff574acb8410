/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Replay window over the packet numbers of one incarnation (RFC 6479). */
#ifndef GPE_DETECT_REPLAY_H
#define GPE_DETECT_REPLAY_H

#include "gpe_env.h"

#define GPE_REPLAY_WORDS 32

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

/* Classify @number, and count it as seen from now on. */
static inline enum gpe_replay_result gpe_replay_update(struct gpe_replay *w,
						       u64 number)
{
	u64 word = number / 64, top_word = w->top / 64;
	u64 *seen = &w->seen[word % GPE_REPLAY_WORDS];
	u64 bit = BIT_ULL(number % 64);
	u32 i;

	if (likely(number > w->top)) {
		for (i = 0; top_word + i < word && i < GPE_REPLAY_WORDS; i++)
			w->seen[(word - i) % GPE_REPLAY_WORDS] = 0;
		w->top = number;
		*seen |= bit;
		return GPE_REPLAY_NEWEST;
	}
	if (top_word - word >= GPE_REPLAY_WORDS || (*seen & bit))
		return GPE_REPLAY_SEEN;
	*seen |= bit;
	return GPE_REPLAY_LATE;
}

/* Count the @n numbers behind @number, the highest so far, as seen. */
static inline void gpe_replay_advance(struct gpe_replay *w, u64 number, u32 n)
{
	while (n) {
		u32 bit = (number + 1) % 64, k = min(n, 64 - bit);

		number += k;
		n -= k;
		gpe_replay_update(w, number);
		w->seen[number / 64 % GPE_REPLAY_WORDS] |= U64_MAX >>
							   (64 - k) << bit;
	}
}

#endif /* GPE_DETECT_REPLAY_H */
