// SPDX-License-Identifier: GPL-2.0
/* gsockctl counters */
#include <inttypes.h>
#include "cmd/counters.h"
#include "args.h"

static int get_counters(struct gsock_ctx *ctx, const struct cmd *cmd,
			struct gsock_rec **recs)
{
	(void)cmd;
	return gsock_counters_get(ctx, recs);
}

static void print_counters(const struct cmd *cmd, const struct gsock_rec *recs)
{
	const struct gsock_rec *rec = gsock_rec_nested(recs);
	struct json_object *obj = json_object_new_object();
	struct table *t = table_new(2);

	for (; rec; rec = gsock_rec_next(rec)) {
		const char *name = gsock_rec_str(rec, GSOCK_A_COUNTER_NAME);
		uint64_t num = gsock_rec_num(rec, GSOCK_A_COUNTER_VALUE);

		if (!num && !cmd_opt(cmd, "all"))
			continue;
		table_cell(t, "%s", name);
		table_cell(t, "%" PRIu64, num);
		json_object_object_add(obj, name, json_num(num));
	}

	if (cmd->json) {
		json_show(obj);
		table_free(t);
	} else {
		json_object_put(obj);
		table_print(t);
	}
}

int counters_show(struct cmd *cmd)
{
	return show_records(cmd, get_counters, print_counters);
}
