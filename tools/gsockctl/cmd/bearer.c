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

static bool any_has_device(const struct gsock_rec *rec)
{
	for (; rec; rec = gsock_rec_next(rec))
		if (*gsock_rec_str(rec, GSOCK_A_BEARER_DEV))
			return true;
	return false;
}

static void show_bearers(const struct gsock_rec *rec)
{
	bool with_device = any_has_device(rec);
	char buf[ADDR_TEXT_MAX];
	struct table *t;

	if (!rec)
		return;

	t = table_new(with_device ? 5 : 4);
	table_cell(t, "ADDRESS");
	table_cell(t, "PORT");
	table_cell(t, "DISCOVER");
	table_cell(t, "STATE");
	if (with_device)
		table_cell(t, "DEV");

	for (; rec; rec = gsock_rec_next(rec)) {
		bool discover = gsock_rec_num(rec, GSOCK_A_BEARER_DISCOVER);
		uint64_t state = gsock_rec_num(rec, GSOCK_A_BEARER_STATE);

		table_cell(t, "%s", addr_text(rec, buf));
		table_cell(t, "%u", gsock_rec_port(rec));
		table_cell(t, "%s", discover ? "on" : "off");
		table_cell(t, "%s", bearer_state_name(state));
		if (with_device)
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
