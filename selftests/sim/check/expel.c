// SPDX-License-Identifier: GPL-2.0
/*
 * The property "expelled". A node that knows of its own expulsion is in no view, and
 * no node enters a view with one of S.expelled, which a scenario sets.
 */
#include "sim.h"

void expel_observe(const struct sim_node *n, const struct gpe_node_info *info)
{
	const struct gpe_expulsions *list = gpe_expulsions(n->host.engine);
	u32 i;

	for (i = 0; i < list->n && info->epoch && n->bearer; i++)
		if (gpe_is_expelled(&list->entry[i]) &&
		    !strcmp(list->entry[i].host, info->cfg.host))
			sim_violation("expelled",
				      "node %u is expelled, and in a view",
				      n->index);
	for (i = 0; i < info->n_nodes && info->epoch != n->last_epoch; i++)
		if (n->bearer &&
		    (S.expelled & sim_bit(sim_index(info->nodes[i].id))))
			sim_violation("expelled",
				      "node %u enters a view with node %u",
				      n->index, sim_index(info->nodes[i].id));
}
