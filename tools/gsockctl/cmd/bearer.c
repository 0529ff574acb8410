// SPDX-License-Identifier: GPL-2.0
/* gsockctl bearer show: the local addresses of this node. */
#include "cmd/bearer.h"
#include "args.h"
#include "print.h"

static const struct field bearer_fields[] = {
	{ "address", GSOCK_A_BEARER_ADDR, FIELD_ADDR },
	{ "port", GSOCK_A_BEARER_PORT, FIELD_NUM },
	{ "discover", GSOCK_A_BEARER_DISCOVER, FIELD_BOOL },
	{ "state", GSOCK_A_BEARER_STATE, FIELD_BEARER },
	{ "dev", GSOCK_A_BEARER_DEV, FIELD_STR },
	{}
};

static void show_bearers(const struct gsock_rec *rec)
{
	const struct gsock_rec *bound = rec;
	char buf[ADDR_TEXT_MAX];
	struct table *t;

	while (bound && !*gsock_rec_str(bound, GSOCK_A_BEARER_DEV))
		bound = gsock_rec_next(bound);
	t = table_new(bound ? 5 : 4);
	if (rec) {
		table_cell(t, "ADDRESS");
		table_cell(t, "PORT");
		table_cell(t, "DISCOVER");
		table_cell(t, "STATE");
	}
	if (bound)
		table_cell(t, "DEV");
	for (; rec; rec = gsock_rec_next(rec)) {
		table_cell(t, "%s", addr_text(rec, buf));
		table_cell(t, "%u", gsock_rec_port(rec));
		table_cell(t, "%s",
			   gsock_rec_num(rec, GSOCK_A_BEARER_DISCOVER) ? "on" :
									 "off");
		table_cell(t, "%s",
			   bearer_state_name(
				   gsock_rec_num(rec, GSOCK_A_BEARER_STATE)));
		if (bound)
			table_cell(t, "%s",
				   gsock_rec_str(rec, GSOCK_A_BEARER_DEV));
	}
	table_print(t);
}

static int get_bearers(struct gsock_ctx *ctx, const struct cmd *cmd,
		       struct gsock_rec **recs)
{
	(void)cmd;
	return gsock_bearer_list(ctx, recs);
}

static void print_bearers(const struct cmd *cmd, const struct gsock_rec *recs)
{
	if (cmd->json)
		json_show(recs_json(recs, bearer_fields));
	else if (cmd->details)
		recs_details(recs, bearer_fields);
	else
		show_bearers(recs);
}

int bearer_show(struct cmd *cmd)
{
	return show_records(cmd, get_bearers, print_bearers);
}
