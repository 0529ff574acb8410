// SPDX-License-Identifier: GPL-2.0
/* gsock flow simulate: search for a run that fails, and print it as a timeline. */
#include <inttypes.h>
#include "flow.h"
#include "flow_model.h"

#define DEFAULT_MEMBERS 4
#define DEFAULT_RUNS 5000
/* A hierarchy needs several members in several groups, and its runs are longer. */
#define DEFAULT_NESTED_MEMBERS 6
#define DEFAULT_NESTED_RUNS 1000
/* The rounds after an action that are run with --endless, and shown if they are endless. */
#define FEW_ROUNDS 4

static void text_row(void *table, const char *member, uint64_t version,
		     const char *event, char *changes)
{
	table_cell(table, "%s", member);
	if (version)
		table_cell(table, "%" PRIu64, version);
	else
		table_cell(table, "-");
	table_cell(table, "%s", event);

	/* Skip the space before the first change. */
	table_cell(table, "%s", *changes ? changes + 1 : "");
}

static void json_row(void *list, const char *member, uint64_t version,
		     const char *event, char *changes)
{
	struct json_object *obj = json_object_new_object();
	struct json_object *flows = json_object_new_object();

	/* Each change is " FLOW=VALUE". */
	strsep(&changes, " ");
	while (changes) {
		const char *name = strsep(&changes, "=");
		const char *value = strsep(&changes, " ");

		json_add_text(flows, name, value);
	}

	json_add_text(obj, "member", member);
	json_add_num(obj, "version", version);
	json_add_text(obj, "event", event);
	json_object_object_add(obj, "changes", flows);
	json_object_array_add(list, obj);
}

static void print_timeline(struct model *model,
			   const struct model_script *script)
{
	struct table *table = table_new(4);

	table_cell(table, "MEMBER");
	table_cell(table, "VERSION");
	table_cell(table, "EVENT");
	table_cell(table, "CHANGES");

	model->row = text_row;
	model->arg = table;
	model_run(model, script);
	table_print(table);
}

static struct json_object *timeline_json(struct model *model,
					 const struct model_script *script)
{
	struct json_object *list = json_object_new_array();

	model->row = json_row;
	model->arg = list;
	model_run(model, script);
	return list;
}

static void print_failure(const struct cmd *cmd, struct model *model,
			  const struct model_script *script)
{
	struct json_object *obj;

	/* @model has the outcome of the search's last run, which was another script. */
	model_run(model, script);

	/* Of endless rounds, the timeline shows only the first few. */
	if (!model->culprit) {
		strcpy(model->error.remedy,
		       "let the shared flows come to rest, or pass --endless");
		model->rounds = FEW_ROUNDS;
		model->endless = true;
	}

	obj = flow_report(cmd, stdout, cmd->argv[0], &model->error);
	if (obj) {
		json_object_object_add(obj, "timeline",
				       timeline_json(model, script));
		json_line(obj);
	} else {
		print_timeline(model, script);
	}
}

int flow_simulate(struct cmd *cmd)
{
	struct model model = { .program = flow_read_nested(cmd, cmd->argv[0],
							   false) };
	unsigned int levels = model.program->nlevels;
	unsigned int members =
		cmd_num(cmd, "members", 1, MODEL_MEMBERS_MAX,
			levels > 1 ? DEFAULT_NESTED_MEMBERS : DEFAULT_MEMBERS);
	unsigned int runs =
		cmd_num(cmd, "runs", 1, UINT32_MAX,
			levels > 1 ? DEFAULT_NESTED_RUNS : DEFAULT_RUNS);
	uint32_t seed = cmd_num(cmd, "seed", 0, UINT32_MAX, 1);
	struct model_script script;

	model.endless = cmd_opt(cmd, "endless");
	model.rounds = model.endless ? FEW_ROUNDS : MODEL_ROUNDS_MAX;
	if (model_search(&model, members, runs, seed, &script)) {
		print_failure(cmd, &model, &script);
		return EXIT_REFUSED;
	}

	if (cmd->json)
		printf("{\"runs\":%u,\"members\":%u,\"levels\":%u}\n", runs,
		       members, levels);
	else if (levels > 1)
		printf("ok: no violation in %u runs of up to %u members on %u "
		       "levels\n",
		       runs, members, levels);
	else
		printf("ok: no violation in %u runs of up to %u members\n",
		       runs, members);
	return EXIT_OK;
}

const struct opt flow_simulate_opts[] = {
	FLOW_OBJECT_OPT,
	FLOW_LEVELS_OPT,
	{ "members", 'n', "N",
	  "the most members at a time, up to 8 (4, or 6)" },
	{ "runs", 'r', "N", "how many random runs to try (5000, or 1000)" },
	{ "seed", 0, "N", "choose other runs (1)" },
	{ "endless", 0, NULL, "allow rounds that never end" },
	{}
};
