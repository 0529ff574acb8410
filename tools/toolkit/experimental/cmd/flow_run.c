// SPDX-License-Identifier: GPL-2.0
/*
 * gsock flow run: inputs come from the arguments and standard input, outputs
 * are printed.
 *
 * A port is an input or an output of the program. An execution is one run of
 * the program from its initial values, and is named by the view in which it
 * began. Another begins if all members that had its values are gone, so that
 * even an "up" output can then fall.
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>
#include "flow.h"
#include "text.h"

/* Has room for a name, and a set of the most ranges of the longest numbers. */
#define LINE_BYTES (64 * GSOCK_FLOW_RANGES_MAX)

/**
 * struct run - the state of the command
 * @cmd: the command line
 * @program: the program
 * @flow: the member
 * @in: standard input
 * @out: standard output, which is polled only for the end of its reader
 * @line: the incomplete line of @in
 * @len: its length, which may exceed what @line holds
 * @execution: the last execution that was printed
 * @printed: for each port, the last value that was printed; NULL for an input
 * @errmsg: the last gsock_flow_errmsg()
 */
struct run {
	struct cmd *cmd;
	const struct gsock_flow_program *program;
	struct gsock_flow *flow;
	struct kit_watch in;
	struct kit_watch out;
	char line[LINE_BYTES];
	size_t len;
	char execution[33];
	char **printed;
	char errmsg[KIT_ERROR_MAX];
};

/* ---- inputs ---- */

/* Apply "INPUT=VALUE". Return false after a message. */
static bool assign(struct run *run, char *text)
{
	struct gsock_flow_error error;
	struct gsock_flow_value value;
	char *name = strsep(&text, "=");
	size_t len = strlen(name);
	int err;

	while (len && name[len - 1] == ' ')
		name[--len] = 0;

	if (!text) {
		cmd_error(run->cmd, 0, "expected INPUT=VALUE, not '%.60s'",
			  name);
		return false;
	}
	if (gsock_flow_value_parse(text, &value, &error)) {
		cmd_error(run->cmd, 0, "%.60s: %s%s%s", name, error.message,
			  *error.remedy ? ": " : "", error.remedy);
		return false;
	}

	err = gsock_flow_set(run->flow, name, &value);
	if (err)
		cmd_failed(run->cmd);

	gsock_flow_value_free(&value);
	return !err;
}

static void apply_line(struct run *run)
{
	const char *bad = text_accept(run->line, &run->len);
	char *start;

	if (bad) {
		cmd_error(run->cmd, 0, "the input %s", bad);
		return;
	}

	run->line[run->len] = 0;
	start = run->line + strspn(run->line, " \t\r");
	if (*start)
		assign(run, start);
}

/* A bad line is skipped: leaving would release whatever the member holds. */
static void end_line(struct run *run)
{
	if (run->len >= LINE_BYTES)
		cmd_error(run->cmd, 0, "a line has more than %d bytes",
			  LINE_BYTES - 1);
	else
		apply_line(run);
	run->len = 0;
}

/* Read some input. Return false at its end. */
static bool read_input(struct run *run)
{
	char data[PIPE_BUF];
	ssize_t n = read(run->in.fd, data, sizeof(data));

	if (n < 0 && errno == EAGAIN)
		return true;

	/* The last line need not have a newline. */
	if (n <= 0) {
		end_line(run);
		return false;
	}

	for (ssize_t i = 0; i < n; i++) {
		if (data[i] == '\n') {
			end_line(run);
			continue;
		}

		/* Excess bytes are only counted, so that end_line() rejects the line. */
		if (run->len < LINE_BYTES)
			run->line[run->len] = data[i];
		run->len++;
	}
	return true;
}

static void input_ready(struct kit_watch *watch, uint32_t events)
{
	struct run *run = container_of(watch, struct run, in);

	if (!read_input(run))
		kit_watch(run->cmd->loop, watch, 0);
}

/* ---- outputs ---- */

static void output_closed(struct kit_watch *watch, uint32_t events)
{
	exit(EXIT_OK);
}

/* Like json_num(), use a string where floating point would lose digits. */
static struct json_object *int_json(int64_t num)
{
	const int64_t exact_max = INT64_C(1) << 53;
	char text[24];

	if (num >= -exact_max && num <= exact_max)
		return json_object_new_int64(num);

	sprintf(text, "%" PRId64, num);
	return json_object_new_string(text);
}

/* Return a set as an array of its ranges, each of which is [first, last]. */
static struct json_object *set_json(const struct gsock_flow_value *v)
{
	struct json_object *set = json_object_new_array();

	for (uint32_t i = 0; i < v->count; i++) {
		struct json_object *range = json_object_new_array();

		json_object_array_add(range, int_json(v->ranges[i].first));
		json_object_array_add(range, int_json(v->ranges[i].last));
		json_object_array_add(set, range);
	}
	return set;
}

static struct json_object *value_json(const struct gsock_flow_value *v)
{
	switch (v->type) {
	case GSOCK_FLOW_BOOL:
		return json_object_new_boolean(v->num);
	case GSOCK_FLOW_INT:
		return int_json(v->num);
	case GSOCK_FLOW_SET:
		return set_json(v);
	default:
		return NULL;
	}
}

static void print_json(struct run *run, struct gsock_flow_version version)
{
	struct json_object *obj = json_object_new_object();
	struct json_object *outputs = json_object_new_object();
	const struct gsock_flow_value *value;
	const struct gsock_flow_port *port;

	for (int i = 0; (port = gsock_flow_program_port(run->program, i));
	     i++) {
		if (!port->output)
			continue;

		value = gsock_flow_get(run->flow, port->name);
		json_object_object_add(outputs, port->name, value_json(value));
	}

	if (version.epoch)
		json_add_text(obj, "execution", run->execution);
	else
		json_object_object_add(obj, "execution", NULL);
	json_add_num(obj, "version", version.number);
	json_object_object_add(obj, "outputs", outputs);
	json_add_text(obj, "why", run->errmsg);
	json_line(obj);
}

/* Print OUTPUT=VALUE for each output that differs from what was last printed. */
static void print_changes(struct run *run)
{
	const struct gsock_flow_value *value;
	const struct gsock_flow_port *port;
	char *text;

	for (int i = 0; (port = gsock_flow_program_port(run->program, i));
	     i++) {
		if (!port->output)
			continue;

		value = gsock_flow_get(run->flow, port->name);
		text = check_alloc(gsock_flow_value_format(value));
		if (!run->printed[i] || strcmp(text, run->printed[i]))
			printf("%s=%s\n", port->name, text);

		free(run->printed[i]);
		run->printed[i] = text;
	}
}

static void changed(void *arg)
{
	struct run *run = arg;
	struct gsock_flow_version version = gsock_flow_version(run->flow);
	const char *errmsg = gsock_flow_errmsg(run->flow);
	char execution[sizeof(run->execution)];

	if (*errmsg && strcmp(errmsg, run->errmsg))
		cmd_error(run->cmd, 0, "%s", errmsg);
	snprintf(run->errmsg, sizeof(run->errmsg), "%s", errmsg);

	/* Qualifiers hold only within an execution, so the reader must learn of a new one. */
	sprintf(execution, "%016" PRIx64 "%016" PRIx64, version.epoch,
		version.seq);
	if (version.epoch && strcmp(execution, run->execution)) {
		strcpy(run->execution, execution);
		if (!run->cmd->json)
			printf("@execution=%s\n", execution);
	}

	if (run->cmd->json)
		print_json(run, version);
	else if (*run->execution)
		print_changes(run);
}

/* ---- the verb ---- */

/* Join the group, and set the inputs. Return 0 or the exit status. */
static int start(struct run *run)
{
	struct cmd *cmd = run->cmd;
	const char *name = cmd_opt(cmd, "aggregation") ?: "tree";
	int aggregation = gsock_flow_aggregation_parse(name);
	const char *group = cmd->argv[1];
	int err;

	if (aggregation < 0)
		return cmd_error(cmd, EXIT_USAGE,
				 "--aggregation: '%s' is not tree, ring or "
				 "sequenced",
				 name);
	if (strchr(group, '='))
		return cmd_error(cmd, EXIT_USAGE,
				 "expected the group's NAME before '%s'",
				 group);

	err = gsock_flow_run(cmd->loop, group, run->program, aggregation,
			     changed, run, &run->flow);
	if (err)
		return cmd_failed_with(cmd, err);

	for (int i = 2; i < cmd->argc; i++)
		if (!assign(run, cmd->argv[i]))
			return EXIT_USAGE;

	/* In the background, reading a terminal would stop this process and all rounds. */
	signal(SIGTTIN, SIG_IGN);

	/* epoll rejects a regular file, which can be read to its end at once. */
	if (kit_watch(cmd->loop, &run->in, EPOLLIN))
		while (read_input(run))
			;
	kit_watch(cmd->loop, &run->out, EPOLLERR);
	return 0;
}

/* Report that the member has failed, and return the exit status. */
static int finish(struct run *run)
{
	if (strcmp(gsock_flow_errmsg(run->flow), run->errmsg))
		changed(run);
	fflush(stdout);

	/* A member that has never had an execution has had no outputs. */
	if (!*run->execution)
		return EX_OSERR;

	/*
	 * The member stays in the view for the grace time, so that the reader can act on
	 * the withdrawal of the outputs before another member takes its place (F9).
	 */
	poll(NULL, 0, GSOCK_FLOW_GRACE_MS);
	return EX_TEMPFAIL;
}

int flow_run(struct cmd *cmd)
{
	static struct run run = {
		.in = { .fd = STDIN_FILENO, .fn = input_ready },
		.out = { .fd = STDOUT_FILENO, .fn = output_closed },
	};
	unsigned int ports = 0;
	int status, err;

	run.cmd = cmd;
	run.program = flow_load(cmd, cmd->argv[0]);
	while (gsock_flow_program_port(run.program, ports))
		ports++;
	run.printed = check_alloc(calloc(ports + 1, sizeof(*run.printed)));

	status = start(&run);
	if (status)
		return status;

	for (;;) {
		bool output_failed;

		cmd_step(cmd, -1);
		err = gsock_flow_state(run.flow);
		output_failed = fflush(stdout) != 0;

		if (err && err != -EINPROGRESS)
			return finish(&run);
		if (output_failed)
			return EX_IOERR;
	}
}

const struct opt flow_run_opts[] = {
	{ "aggregation", 'a', "KIND", "tree (default), ring or sequenced" },
	FLOW_OBJECT_OPT,
	{},
};
