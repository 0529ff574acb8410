// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * The coordinator moves groups between the normal and the bulk traffic class; see
 * "Class of a group" in kmod/docs/protocol.rst.
 *
 * A node knows only what its own sockets send. So each node with a bulk sender
 * repeats its request, and the group stays in the bulk class for as long as any
 * node does. Only the changes are logged.
 */
#include "directory/class.h"
#include "wire/item.h"
#include "group/table.h"
#include "directory/batch.h"

/* Response times by which a request lasts longer than GPE_BULK_KEEP_NS. */
#define GPE_CLASS_KEEP_RESPONSES 4

static bool gpe_class_log(struct gpe_node *node, const struct gpe_group *grp,
			  enum gpe_dir_op op)
{
	struct gpe_log_entry entry = { .op = op, .grp_id = grp->grp_id };

	return gpe_log_write(node, &entry);
}

bool gpe_class_request(struct gpe_node *node, struct gpe_group *grp)
{
	struct gpe_ctx *ctx = &node->ctx;

	if (list_empty(&grp->class.link) &&
	    !gpe_class_log(node, grp, GPE_OP_BULK))
		return false;

	/*
	 * Each change begins a flush, so on a slow network they must be further apart than
	 * two of those take. The list is in the order of expiry, but for changes of the RTO.
	 */
	grp->class.expires = ctx->now + GPE_BULK_KEEP_NS +
			     GPE_CLASS_KEEP_RESPONSES * node->response_max_ns;
	list_move_tail(&grp->class.link, &ctx->groups.bulk);
	gpe_timer_reduce(ctx, &node->dir.timer, grp->class.expires);
	return true;
}

void gpe_class_output(struct gpe_node *node)
{
	struct gpe_ctx *ctx = &node->ctx;

	while (!list_empty(&ctx->groups.bulk)) {
		struct gpe_group *grp = list_first_entry(
			&ctx->groups.bulk, struct gpe_group, class.link);

		if (ctx->now < grp->class.expires) {
			gpe_timer_reduce(ctx, &node->dir.timer,
					 grp->class.expires);
			return;
		}

		/* Nothing waits for this entry, so a retry need not be soon. */
		if (!gpe_data_enabled(ctx) ||
		    (!grp->dead && !gpe_class_log(node, grp, GPE_OP_NORMAL))) {
			gpe_timer_reduce(ctx, &node->dir.timer,
					 ctx->now + ctx->cfg.heartbeat_ns);
			return;
		}
		list_del_init(&grp->class.link);
	}
}
