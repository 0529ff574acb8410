// SPDX-License-Identifier: GPL-2.0
/* gsockctl bearer: the local addresses of this node. */
#include <stdio.h>
#include <stdlib.h>
#include "cmd/bearer.h"
#include "addr.h"
#include "args.h"
#include "conf.h"
#include "print.h"
#include "cmd/batch.h"

void bearer_warn_if_none(struct gsock_ctx *ctx)
{
	struct gsock_rec *bearers = NULL;

	if (!gsock_bearer_list(ctx, &bearers) && !bearers)
		fputs("gsockctl: note: this node is suspended until it has a "
		      "bearer again\n",
		      stderr);
	gsock_rec_free(bearers);
}

int bearer_check_plain(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	struct conf *saved = check_alloc(calloc(1, sizeof(*saved)));
	const struct keychange *keys = &saved->keys;
	const char *cause = NULL;
	int ret = 0;

	/* The lines before an invalid line still show what is intended. */
	batch_read_saved(ctx, saved);
	if (keys->to.used != GSOCK_KEY_NONE)
		cause = CONF_FILE " uses a key";
	else if (keyfile_any())
		cause = KEY_DIR " has a key";
	if (cause && !keys->online && keys->from.used == GSOCK_KEY_NONE)
		ret = refusal(
			cmd,
			"this node would send plain packets, although %s: %s",
			cause,
			cmd->file ? "add the line \"key use ID\", or for "
				    "plain packets \"key use none\"" :
				    "first run gsockctl key use ID, or use "
				    "--force");
	conf_free(saved);
	free(saved);
	return ret;
}

int bearer_add(struct cmd *cmd)
{
	struct gsock_ctx *ctx;
	struct inaddr addr;
	struct bearer_opts opts = {};
	int err, ret = addr_parse_args(cmd, &addr, &opts);

	if (!ret && *addr.name)
		return batch_run_cmd(cmd);
	if (!ret)
		ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;
	if (!cmd->force)
		ret = bearer_check_plain(cmd, ctx);
	if (!ret) {
		struct gsock_bearer_options options = GSOCK_INIT(
			options, .discover = opts.discover, .dev = opts.dev);

		err = gsock_bearer_add(ctx, addr.family, addr.bytes, addr.port,
				       &options);
		ret = err ? addr_error(cmd, ctx, &addr, err) : 0;
	}
	gsock_ctx_free(ctx);
	return ret;
}

int bearer_del(struct cmd *cmd)
{
	struct inaddr addr;
	int ret = addr_parse_args(cmd, &addr, NULL);

	if (!ret && *addr.name)
		return batch_run_cmd(cmd);
	return ret   ?:
		       addr_del(cmd, gsock_bearer_del, gsock_bearer_list,
				bearer_warn_if_none);
}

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
	int ret = args_count(cmd, 0, 0, "");

	return ret ? ret : show_records(cmd, get_bearers, print_bearers);
}
