// SPDX-License-Identifier: GPL-2.0
/* gsock commit: a change on all hosts or on none; see gsock-commit(1). */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <gsock/commit.h>
#include "cmd.h"
#include "hook.h"

enum { EXIT_ABORTED = 3, EXIT_UNKNOWN };

#define REQUEST_TIMEOUT_MS 60000
#define ID_SIZE 17

static const char *const states[] = {
	"unknown",    "preparing", "prepared", "precommitted",
	"committing", "committed", "aborting", "aborted",
};

static char *id_text(uint64_t id, char *text)
{
	snprintf(text, ID_SIZE, "%016" PRIx64, id);
	return text;
}

/* ---- serve ---- */

/* A participant. @name and @id belong to its latest hook. */
struct server {
	struct cmd *cmd;
	struct gsock_commit *commit;
	struct hook hook;
	const char *name;
	char id[ID_SIZE];
};

static void hook_failed(struct server *s, const char *cause)
{
	char text[GSOCK_COMMIT_TEXT_MAX + 1];

	snprintf(text, sizeof(text), "the %s hook has failed: %s", s->name,
		 cause);
	cmd_error(s->cmd, 0, "transaction %s: %s", s->id, text);
	gsock_commit_done(s->commit, text);
}

static void start_hook(void *arg, int state, uint64_t id, const void *data,
		       size_t len)
{
	bool prepare = state == GSOCK_COMMIT_PREPARING;
	struct server *s = arg;
	const char *command;
	int err;

	s->name = state == GSOCK_COMMIT_COMMITTING ? "commit" : "abort";
	s->name = prepare ? "prepare" : s->name;
	command = cmd_opt(s->cmd, s->name);
	if (!command)
		return gsock_commit_done(s->commit, NULL);
	err = setenv("GSOCK_TRANSACTION", id_text(id, s->id), 1) ?
		      -errno :
		      hook_start(&s->hook, command, data, len, prepare);
	if (err)
		hook_failed(s, strerror(-err));
}

static void cancel_hook(void *arg)
{
	struct server *s = arg;

	kill(-s->hook.pid, SIGKILL);
}

static void reap_hook(struct server *s)
{
	char line[200];
	int status = hook_reap(&s->hook, line, sizeof(line));

	if (status > 0 && !*line)
		snprintf(line, sizeof(line), "exit status %d", status);
	if (status > 0)
		hook_failed(s, line);
	else if (!status)
		gsock_commit_done(s->commit, NULL);
}

static int serve(struct cmd *cmd)
{
	struct server s = { cmd };
	struct gsock_commit_config config = {
		.size = sizeof(config),
		.group = cmd->argv[0],
		.dir = cmd->argv[1],
		.name = cmd_opt(cmd, "name"),
		.participants = cmd_opt(cmd, "participants"),
		.timeout_ms = cmd_time(cmd, "timeout", 0),
		.hook = start_hook,
		.cancel = cancel_hook,
		.arg = &s,
	};

	if (!config.participants || !*(cmd_opt(cmd, "commit") ?: ""))
		return cmd_error(cmd, EXIT_USAGE,
				 "--participants and --commit are required");
	/* If the parent has left SIGCHLD ignored, the status of a hook would be lost. */
	signal(SIGCHLD, SIG_DFL);
	cmd_catch(cmd, SIGCHLD);
	if (gsock_commit_serve(&s.commit, cmd->loop, &config))
		return cmd_failed(cmd);
	while (!gsock_commit_error(s.commit))
		if (cmd_step(cmd, -1))
			reap_hook(&s);
	return cmd_failed(cmd);
}

/* ---- run, show, resolve ---- */

static void print_json(const struct gsock_commit_result *r)
{
	struct json_object *list = check_alloc(json_object_new_array()), *o;
	const struct gsock_commit_status *s;
	char id[ID_SIZE];

	for (s = r->status; s < r->status + r->count; s++) {
		o = check_alloc(json_object_new_object());
		json_object_object_add(o, "name",
				       json_object_new_string(s->name));
		json_object_object_add(
			o, "transaction",
			s->id ? json_object_new_string(id_text(s->id, id)) :
				NULL);
		json_object_object_add(
			o, "state", json_object_new_string(states[s->state]));
		json_object_object_add(o, "blocked",
				       json_object_new_boolean(s->blocked));
		json_bytes(o, s->text, strlen(s->text));
		json_object_array_add(list, o);
	}
	json_show(list);
}

static void print_table(const struct gsock_commit_result *r)
{
	const struct gsock_commit_status *s;
	struct table *t = table_new(4);
	char id[ID_SIZE];

	for (s = r->status; s < r->status + r->count; s++) {
		table_cell(t, "%s", s->name);
		table_cell(t, "%s", s->id ? id_text(s->id, id) : "-");
		table_cell(t, "%s", s->id ? states[s->state] : "idle");
		table_cell(t, "%s%s", s->blocked ? "blocked: " : "", s->text);
	}
	table_print(t);
}

static int request(struct cmd *cmd, int op, uint64_t id, const void *data,
		   size_t len)
{
	const struct gsock_commit_result *r;
	struct gsock_commit_request *req;
	int status = EXIT_OK;
	unsigned int i;

	if (gsock_commit_start(&req, cmd->loop, cmd->argv[0], op, id, data, len,
			       cmd_time(cmd, "timeout", REQUEST_TIMEOUT_MS)))
		return cmd_failed(cmd);
	while (!(r = gsock_commit_result(req)))
		cmd_step(cmd, -1);
	if (r->count)
		(cmd->json ? print_json : print_table)(r);
	fflush(stdout);
	for (i = 0; i < r->count && !r->status[i].blocked; i++)
		;
	if (i < r->count)
		cmd_error(cmd, 0,
			  "blocked: start the missing participants with their "
			  "old directories; if one is lost, see 'gsock commit "
			  "resolve'");
	if (r->error)
		status = cmd_failed(cmd);
	if (r->error == -ECANCELED || r->error == -EINPROGRESS)
		status = r->error == -ECANCELED ? EXIT_ABORTED : EXIT_UNKNOWN;
	gsock_commit_request_free(req);
	return status;
}

static int run(struct cmd *cmd)
{
	static char data[GSOCK_COMMIT_DATA_MAX + 1];
	size_t len = fread(data, 1, sizeof(data), stdin);

	if (ferror(stdin))
		return cmd_error(cmd, EXIT_REFUSED,
				 "cannot read standard input: %m");
	return request(cmd,
		       cmd_opt(cmd, "two-phase") ? GSOCK_COMMIT_RUN_TWO_PHASE :
						   GSOCK_COMMIT_RUN,
		       0, data, len);
}

static uint64_t parse_id(const struct cmd *cmd, const char *text)
{
	if (strlen(text) != ID_SIZE - 1 ||
	    text[strspn(text, "0123456789abcdef")])
		exit(cmd_error(cmd, EXIT_USAGE,
			       "'%s' is not an id of 16 hexadecimal digits",
			       text));
	return strtoull(text, NULL, 16);
}

static int show(struct cmd *cmd)
{
	return request(cmd, GSOCK_COMMIT_SHOW,
		       cmd->argc > 1 ? parse_id(cmd, cmd->argv[1]) : 0, NULL,
		       0);
}

static int resolve(struct cmd *cmd)
{
	bool commit = !strcmp(cmd->argv[2], "commit");

	if (!commit && strcmp(cmd->argv[2], "abort"))
		return cmd_error(cmd, EXIT_USAGE,
				 "'%s' is neither commit nor abort",
				 cmd->argv[2]);
	return request(cmd,
		       commit ? GSOCK_COMMIT_FORCE_COMMIT :
				GSOCK_COMMIT_FORCE_ABORT,
		       parse_id(cmd, cmd->argv[1]), NULL, 0);
}

static const struct opt serve_opts[] = {
	{ "participants", 'p', "NAME,...", "all participants (required)" },
	{ "prepare", 0, "COMMAND", "check the data; exit status 0 votes yes" },
	{ "commit", 0, "COMMAND", "make the change (required)" },
	{ "abort", 0, "COMMAND", "undo what prepare has done" },
	{ "name", 0, "NAME", "name of this participant (the host name)" },
	{ "timeout", 't', "TIME", "time limit for the votes (30s)" },
	{}
};

static const struct opt run_opts[] = {
	{ "two-phase", 0, NULL, "use two phases, which can block" },
	{ "timeout", 't', "TIME", "how long to wait (60s)" },
	{}
};

static const struct verb verbs[] = {
	{ "serve", serve, "GROUP DIR", "be a participant", 2, 2, serve_opts },
	{ "run", run, "GROUP", "commit standard input at all participants", 1,
	  1, run_opts },
	{ "show", show, "GROUP [ID]", "show the state of each participant", 1,
	  2, run_opts + 1 },
	{ "resolve", resolve, "GROUP ID commit|abort",
	  "force the outcome of a blocked transaction", 3, 3, run_opts + 1 },
	{}
};

NOUN("commit", NULL, "make a change on all hosts or on none", verbs);
