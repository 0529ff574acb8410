// SPDX-License-Identifier: GPL-2.0
/*
 * V12: state transfer. A state that lacks a message, or has one twice, differs from
 * that of the other members from then on.
 */
#include "internal.h"

/* The state of the first member that had one in a view. */
struct judge_sum {
	const struct judge_member *m;
	u64 sum;
	u32 at;
};

void judge_state(struct judge *j, struct judge_member *m, struct judge_vid vid,
		 u64 sum)
{
	struct judge_key key = { { m->group, vid.epoch, vid.seq } };
	struct judge_sum *first = judge_find(&j->states, key);

	m->stated = vid;
	if (!first) {
		first = judge_alloc(sizeof(*first));
		*first = (struct judge_sum){ m, sum, j->at };
		judge_put(&j->states, key, first);
	}
	if (first->sum != sum)
		judge_bad(j, "V12", first->at, 0,
			  "%s has another state than %s in view %llu.%llu",
			  m->name, first->m->name, vid.epoch, vid.seq);
}

void judge_gives(struct judge *j, struct judge_member *m, struct judge_vid vid)
{
	if (!judge_same(&m->stated, &vid))
		judge_bad(j, "V12", 0, 0,
			  "%s is to give the state of view %llu.%llu, which it "
			  "does not have",
			  m->name, vid.epoch, vid.seq);
}
