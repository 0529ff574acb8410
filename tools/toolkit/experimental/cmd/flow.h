/* SPDX-License-Identifier: GPL-2.0 */
/* What the verbs of "gsock flow" share. */
#ifndef EXPERIMENTAL_CMD_FLOW_H
#define EXPERIMENTAL_CMD_FLOW_H

#include <stdio.h>
#include <gsock/flow.h>
#include "cmd.h"

/* The option that flow_load() reads. */
#define FLOW_OBJECT_OPT \
	{ "object", 'o', "NAME", "the object of the file (its last)" }
/* The option that flow_read_nested() also reads. */
#define FLOW_LEVELS_OPT       \
	{ "levels", 'l', "N", \
	  "as for a name of N parts, such as site/rack; up to 4" }

/*
 * Compile @source: a file if it contains "." or "/", and otherwise an object of the
 * standard library. After an error, print it as a compiler does, and exit. Without
 * @prove, the qualifiers are taken on trust.
 */
struct gsock_flow_program *flow_read(const struct cmd *cmd, const char *source,
				     bool prove);
#define flow_load(cmd, source) flow_read(cmd, source, true)
/* Likewise for the levels of --levels: by default 2 if @source has "parent", and else 1. */
struct gsock_flow_program *flow_read_nested(const struct cmd *cmd,
					    const char *source, bool prove);
/* Print an error in the @source of flow_read() to @out, or with --json return it. */
struct json_object *flow_report(const struct cmd *cmd, FILE *out,
				const char *source,
				const struct gsock_flow_error *e);

int flow_run(struct cmd *cmd);
extern const struct opt flow_run_opts[];
int flow_simulate(struct cmd *cmd);
extern const struct opt flow_simulate_opts[];

#endif /* EXPERIMENTAL_CMD_FLOW_H */
