// SPDX-License-Identifier: GPL-2.0
/*
 * State transfer (V12). A state that lacks a message or includes one twice
 * differs from the other members' states from then on.
 */
#include "internal.h"

/* The first state that was reported for a view. */
struct checker_sum {
	const struct checker_member *m;
	u64 sum;
	u32 at;
};

void checker_state(struct checker *ck, struct checker_member *m,
		   struct checker_vid vid, u64 sum)
{
	struct checker_key key = { { m->group, vid.epoch, vid.seq } };
	struct checker_sum *first = checker_find(&ck->states, key);

	m->state_vid = vid;
	if (!first) {
		first = checker_alloc(sizeof(*first));
		*first = (struct checker_sum){ m, sum, ck->at };
		checker_put(&ck->states, key, first);
	}
	if (first->sum != sum)
		checker_violation(
			ck, "V12", first->at, 0,
			"%s has a different state than %s in view %llu.%llu",
			m->name, first->m->name, vid.epoch, vid.seq);
}

void checker_donor(struct checker *ck, struct checker_member *m,
		   struct checker_vid vid)
{
	if (!checker_vid_equal(&m->state_vid, &vid))
		checker_violation(ck, "V12", 0, 0,
				  "%s is asked to donate the state of view "
				  "%llu.%llu, which it does not have",
				  m->name, vid.epoch, vid.seq);
}
