/* SPDX-License-Identifier: GPL-2.0 */
#ifndef SIM_VIEW_DIFF_H
#define SIM_VIEW_DIFF_H

#include "gpe.h"
#include "gpe_view_diff.h"

/**
 * struct sim_follow - a program that keeps a list of members
 * @told: the view that it has read last, a copy
 * @away: its node was out of the cluster since
 * @wrong: its list has differed from that of a view
 * @n: members in @list
 * @news: of the last view: @n_joined members that joined, then @n_left that
 *	left
 */
struct sim_follow {
	struct gpe_view *told;
	bool away;
	bool wrong;
	u32 n;
	struct gpe_addr *list;
	u32 n_joined;
	u32 n_left;
	struct gpe_addr *news;
};

void sim_follow_read(struct sim_follow *f, const struct gpe_view *v);
void sim_follow_free(struct sim_follow *f);

#endif /* SIM_VIEW_DIFF_H */
