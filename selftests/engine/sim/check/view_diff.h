/* SPDX-License-Identifier: GPL-2.0 */
#ifndef SIM_VIEW_DIFF_H
#define SIM_VIEW_DIFF_H

#include "gpe.h"
#include "gpe_view_diff.h"

/**
 * struct sim_tracker - an application's member list
 * @last: copy of the last view that the application has read
 * @rejoined: its node has been suspended since then
 * @wrong: the list has differed from a view
 * @n: number of members in @list
 * @changes: of the last view: @n_joined joins, followed by @n_left leaves
 */
struct sim_tracker {
	struct gpe_view *last;
	bool rejoined;
	bool wrong;
	u32 n;
	struct gpe_addr *list;
	u32 n_joined;
	u32 n_left;
	struct gpe_addr *changes;
};

void sim_tracker_read(struct sim_tracker *f, const struct gpe_view *v);
void sim_tracker_free(struct sim_tracker *f);

#endif /* SIM_VIEW_DIFF_H */
