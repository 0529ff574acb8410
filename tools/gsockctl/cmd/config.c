// SPDX-License-Identifier: GPL-2.0
/* gsockctl save and restore, and the commands that are statements of the file. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "cmd/config.h"
#include "args.h"
#include "cmd/key.h"
#include "config/save.h"
#include "config/transaction.h"

/* Report the result of a statement about a key, if it is one. */
static void report_key(const struct cmd *cmd, struct gsock_ctx *ctx,
		       const struct statement *statement)
{
	bool adds = statement->type == STATEMENT_KEY_ADD ||
		    statement->type == STATEMENT_KEY_USE;

	if (adds)
		key_warn_unstored(ctx, statement->key);
	if (cmd->json && (adds || statement->type == STATEMENT_KEY_DEL))
		json_show(key_json(statement->key));
}

int change_run(struct cmd *cmd)
{
	struct statement statement;
	struct gsock_ctx *ctx;
	int ret;

	ret = statement_parse_command(cmd, &statement);
	if (ret)
		return ret;
	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	ret = transact_statement(cmd, ctx, &statement);
	if (!ret)
		report_key(cmd, ctx, &statement);
	gsock_ctx_free(ctx);
	return ret;
}

int restore_run(struct cmd *cmd)
{
	const char *file = cmd->argc ? cmd->argv[0] : CONF_FILE;

	/* A wrong name on the command line must not suspend the node, as a bad file does. */
	if (cmd->argc && strcmp(file, "-") && access(file, F_OK))
		return usage_error(cmd, "%s: %s", file, strerror(errno));
	return transact_restore(cmd, file);
}

/* Print the configuration. Return 0 or -errno. */
static int save(struct conf *conf, struct gsock_ctx *ctx)
{
	char *text;
	int err;

	err = conf_read(conf, ctx);
	if (err)
		return err;
	err = conf_to_text(conf, &text);
	if (err)
		return err;

	keyset_warn_unstored(ctx, &conf->keys.from);
	if (!conf->bearers.n && strstr(text, "standalone off"))
		fputs("gsockctl: warning: this node has no bearer, so this "
		      "configuration leaves it suspended. If gsock.service is "
		      "stopped, keep the old file\n",
		      stderr);

	fputs(text, stdout);
	free(text);
	return 0;
}

int save_run(struct cmd *cmd)
{
	struct gsock_ctx *ctx;
	struct conf *conf;
	int err, ret;

	if (cmd->json)
		return usage_error(cmd, "prints text, not JSON");
	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	conf = conf_new(CONF_BATCH);
	err = save(conf, ctx);
	if (err)
		ret = kernel_error(cmd, ctx, err);

	conf_free(conf);
	gsock_ctx_free(ctx);
	return ret;
}
