// SPDX-License-Identifier: GPL-2.0
/* gsockctl access. The administrator's rules are statements; see cmd/config.c. */
#include <stdlib.h>
#include <string.h>
#include "cmd/access.h"
#include "args.h"
#include "cmd/config.h"
#include "config/parse.h"
#include "config/rules.h"
#include "print.h"

/* Return the record of the rule in @list that applies to @name, or NULL. */
static const struct gsock_rec *rule_for(const struct gsock_rec *list,
					const char *name)
{
	const struct gsock_rec *best = NULL;
	size_t best_specificity = 0;

	/* Among the rules of one name, the kernel lists the one that applies first. */
	for (; list; list = gsock_rec_next(list)) {
		const char *pattern = gsock_rec_str(list, GSOCK_A_RULE_NAME);
		size_t specificity = pattern_specificity(pattern);

		if (!pattern_covers(pattern, name))
			continue;
		if (!best || specificity > best_specificity) {
			best = list;
			best_specificity = specificity;
		}
	}
	return best;
}

/* Set *@reserved if a rule of this node matches @name. Return 0 or -errno. */
static int is_reserved(struct gsock_ctx *ctx, const char *name, bool *reserved)
{
	struct gsock_rec *list;
	int err = gsock_rule_list(ctx, &list);

	*reserved = rule_for(list, name);
	gsock_rec_free(list);
	return err;
}

/* Carry out @statement, whose rule belongs to a program. */
static int change_program_rule(const struct cmd *cmd, struct gsock_ctx *ctx,
			       const struct statement *statement)
{
	const struct rule *rule = &statement->rule;
	bool reserved = false;
	int err = 0;

	if (statement->type == STATEMENT_ACCESS_DEL) {
		err = gsock_rule_del(ctx, rule->name, rule->source);
		return err ? kernel_error(cmd, ctx, err) : 0;
	}

	if (cmd_opt(cmd, "if-free"))
		err = is_reserved(ctx, rule->name, &reserved);
	if (err)
		return kernel_error(cmd, ctx, err);
	return reserved ? 0 : rule_send(cmd, ctx, rule, 0);
}

int access_change(struct cmd *cmd)
{
	const char *source = cmd_opt(cmd, "source");
	struct statement statement;
	struct gsock_ctx *ctx;
	const char *bad;
	int ret;

	if (!source && cmd_opt(cmd, "if-free"))
		return usage_error(cmd, "--if-free needs --source");
	if (!source)
		return change_run(cmd);

	bad = parse_group(source);
	if (bad)
		return usage_error(cmd, "--source: '%s' %s", source, bad);
	ret = statement_parse_command(cmd, &statement);
	if (ret)
		return ret;
	strcpy(statement.rule.source, source);

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;
	ret = change_program_rule(cmd, ctx, &statement);
	gsock_ctx_free(ctx);
	return ret;
}

/* ---- show ---- */

static struct json_object *rule_json(const struct rule *rule)
{
	struct json_object *obj = check_alloc(json_object_new_object());
	struct json_object *grants = check_alloc(json_object_new_array());
	int i;

	for (i = 0; i < rule->n_grants; i++) {
		struct json_object *item =
			check_alloc(json_object_new_object());
		const struct grant *grant = &rule->grants[i];

		json_add_str(item, "role", role_word(grant->role));
		json_add_str(item, grant->is_group ? "group" : "user",
			     grant->account);
		json_object_array_add(grants, item);
	}

	json_add_str(obj, "name", rule->name);
	json_add_str(obj, "source", rule->source);
	json_object_object_add(obj, "grants", grants);
	return obj;
}

static void add_row(struct table *t, const struct rule *rule)
{
	char *text = NULL;
	size_t size;
	FILE *f = check_alloc(open_memstream(&text, &size));

	rule_print_grants(rule, f);
	check_alloc(fclose(f) ? NULL : text);

	table_cell(t, "%s", rule->name);
	table_cell(t, "%s", *rule->source ? rule->source : "-");
	table_cell(t, "%s", *text ? text + 1 : "only root");
	free(text);
}

static void print_rules(const struct cmd *cmd, const struct gsock_rec *list)
{
	static const char *const headers[] = { "NAME", "SOURCE", "ROLES" };
	struct json_object *array = check_alloc(json_object_new_array());
	struct table *t = table_with_headers(headers, ARRAY_SIZE(headers));
	const struct gsock_rec *first = list, *rec;
	struct rule rule;

	if (cmd->argc)
		first = rule_for(list, cmd->argv[0]);
	for (rec = first; rec; rec = cmd->argc ? NULL : gsock_rec_next(rec)) {
		rule_from_rec(&rule, rec);
		json_object_array_add(array, rule_json(&rule));
		add_row(t, &rule);
	}

	if (cmd->json)
		json_show(array);
	else
		json_object_put(array);
	if (first && !cmd->json)
		table_print(t);
	else
		table_free(t);
}

static int get_rules(struct gsock_ctx *ctx, const struct cmd *cmd,
		     struct gsock_rec **recs)
{
	(void)cmd;
	return gsock_rule_list(ctx, recs);
}

int access_show(struct cmd *cmd)
{
	return show_records(cmd, get_rules, print_rules);
}
