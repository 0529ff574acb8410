// SPDX-License-Identifier: GPL-2.0
/* gsock channel: send the lines of standard input, and print the messages that are delivered. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>
#include <gsock/channel.h>
#include "cmd/flow.h"
#include "hook.h"

/* How long lines wait for members before that is reported. */
#define REPORT_MS 2000

/**
 * struct cat - the state of the command
 * @cmd: the command line
 * @channel: the member
 * @members: nothing is sent while the channel has fewer
 * @keep: stay after the end of the input
 * @script: the shell command that votes, or NULL
 * @hook: runs @script; no further event is read meanwhile
 * @event: the last event
 * @input: unsent lines
 * @len: bytes in @input
 * @eof: no more input will be read
 * @errmsg: the last gsock_channel_errmsg()
 * @too_few: reports that lines wait for @members
 * @reported: @too_few has been started for this wait
 * @status: the exit status so far
 */
struct cat {
	struct cmd *cmd;
	struct gsock_channel *channel;
	int members;
	bool keep;
	char *script;
	struct hook hook;
	struct gsock_channel_event event;
	char input[8 * GSOCK_CHANNEL_MSG_MAX];
	size_t len;
	bool eof;
	char errmsg[KIT_ERROR_MAX];
	struct kit_timer too_few;
	bool reported;
	int status;
};

/* ---- input ---- */

static void read_input(struct cat *c)
{
	ssize_t n = read(STDIN_FILENO, c->input + c->len,
			 sizeof(c->input) - c->len);

	if (n < 0 && errno == EAGAIN)
		return;
	if (n < 0)
		c->status = cmd_error(c->cmd, EXIT_REFUSED,
				      "cannot read standard input: %m");
	c->eof = n <= 0;
	c->len += c->eof ? 0 : n;
}

/* Send the complete lines. A line that is refused ends the input, so that none is skipped. */
static void send_lines(struct cat *c)
{
	while (c->len && gsock_channel_members(c->channel) >= c->members) {
		char *end = memchr(c->input, '\n', c->len);
		size_t len = end ? (size_t)(end - c->input) : c->len;
		int err;

		if (!end && !c->eof && len <= GSOCK_CHANNEL_MSG_MAX)
			return;
		err = gsock_channel_send(c->channel, c->input, len);
		if (err == -EAGAIN)
			return;
		if (err) {
			c->status = cmd_failed(c->cmd);
			c->eof = true;
			c->keep = false;
		}
		len = err ? c->len : len + !!end;
		c->len -= len;
		memmove(c->input, c->input + len, c->len);
	}
}

/* ---- events ---- */

static void print_json(const struct gsock_channel_event *e)
{
	static const char *const kinds[] = { "deliver", "vote", "abort",
					     "gap" };
	struct json_object *obj = json_object_new_object();

	json_add_text(obj, "event", kinds[e->kind]);
	if (e->kind != GSOCK_CHANNEL_GAP) {
		json_object_object_add(obj, "node", json_num(e->node));
		json_object_object_add(obj, "port", json_num(e->port));
		json_object_object_add(obj, "own",
				       json_object_new_boolean(e->own));
		json_bytes(obj, e->data, e->len);
	}
	json_line(obj);
}

static void report(struct cat *c, const struct gsock_channel_event *e)
{
	if (e->kind == GSOCK_CHANNEL_GAP)
		c->status = cmd_error(c->cmd, EXIT_REFUSED,
				      "the others have continued without this "
				      "node: lines to and from it may be lost");
	if (e->kind == GSOCK_CHANNEL_ABORT && e->own)
		c->status = cmd_error(c->cmd, EXIT_REFUSED, "aborted: %.*s",
				      (int)e->len, e->data);
	if (c->cmd->json) {
		print_json(e);
	} else if (e->kind == GSOCK_CHANNEL_DELIVER) {
		if (isatty(STDOUT_FILENO))
			print_safe(e->data, e->len);
		else
			fwrite(e->data, 1, e->len, stdout);
		putchar('\n');
	}
}

/* Pass the message to the script as a line. If the script cannot run, the vote is no. */
static void start_vote(struct cat *c, const struct gsock_channel_event *e)
{
	char line[GSOCK_CHANNEL_MSG_MAX + 1];
	int err = 0;

	memcpy(line, e->data, e->len);
	line[e->len] = '\n';
	if (c->script)
		err = hook_start(&c->hook, c->script, line, e->len + 1, false);
	if (err)
		cmd_error(c->cmd, 0, "cannot run --vote: %s", strerror(-err));
	if (!c->hook.pid)
		gsock_channel_vote(c->channel, e->id, !err);
}

/* Return 0 while a vote runs, and otherwise the error of gsock_channel_recv(). */
static int read_events(struct cat *c)
{
	char unused;
	int status = hook_reap(&c->hook, &unused, 1), err = 0;

	if (status >= 0)
		gsock_channel_vote(c->channel, c->event.id, !status);
	while (!c->hook.pid &&
	       !(err = gsock_channel_recv(c->channel, &c->event))) {
		if (c->event.kind == GSOCK_CHANNEL_VOTE)
			start_vote(c, &c->event);
		else
			report(c, &c->event);
	}
	return err;
}

/* ---- the command ---- */

static void report_too_few(struct kit_timer *timer)
{
	struct cat *c = container_of(timer, struct cat, too_few);

	cmd_error(c->cmd, 0,
		  "waiting for %d members, and %d are present: start the "
		  "others, or lower --members",
		  c->members, gsock_channel_members(c->channel));
}

static void watch_members(struct cat *c)
{
	int members = gsock_channel_members(c->channel);
	bool waits = c->len && members > 0 && members < c->members;

	if (!waits)
		kit_timer_stop(c->cmd->loop, &c->too_few);
	else if (!c->reported)
		kit_timer_start(c->cmd->loop, &c->too_few, REPORT_MS);
	c->reported = waits;
}

static void step(struct cat *c)
{
	bool room = !c->eof && c->len < sizeof(c->input);
	struct pollfd fds[] = { { gsock_loop_fd(c->cmd->loop), POLLIN },
				{ room ? STDIN_FILENO : -1, POLLIN },
				{ c->keep ? STDOUT_FILENO : -1 } };
	const char *errmsg = gsock_channel_errmsg(c->channel);

	if (*errmsg && strcmp(errmsg, c->errmsg))
		cmd_error(c->cmd, 0, "%s", errmsg);
	snprintf(c->errmsg, sizeof(c->errmsg), "%s", errmsg);
	watch_members(c);
	poll(fds, ARRAY_SIZE(fds), -1);
	if (fds[1].revents)
		read_input(c);
	/* The output has no reader any more. */
	if (fds[2].revents)
		c->keep = false;
	cmd_step(c->cmd, 0);
}

static int run(struct cat *c)
{
	for (;; step(c)) {
		int err;

		send_lines(c);
		err = read_events(c);
		if (fflush(stdout))
			return c->status;
		if (err && err != -EAGAIN) {
			cmd_failed(c->cmd);
			return EX_OSERR;
		}
		if (err && c->eof && !c->len && !c->keep &&
		    gsock_channel_members(c->channel) > 0 &&
		    !gsock_channel_pending(c->channel))
			return c->status;
	}
}

static bool has_votes(const struct gsock_flow_program *type)
{
	const struct gsock_flow_port *port;

	for (int i = 0; (port = gsock_flow_program_port(type, i)); i++)
		if (!strcmp(port->name, "yes") || !strcmp(port->name, "no"))
			return true;
	return false;
}

static int channel_cat(struct cmd *cmd)
{
	const char *script = cmd_opt(cmd, "vote");
	struct gsock_flow_program *type =
		flow_load(cmd, cmd_opt(cmd, "type") ?: "reliable");
	struct gsock_channel_options options = {
		gsock_flow_aggregation_parse(cmd_opt(cmd, "aggregation") ?:
						     "tree"),
		cmd_time(cmd, "ack-delay", 0)
	};
	struct cat c = { .cmd = cmd,
			 .members = cmd_num(cmd, "members", 1, 4096, 1),
			 .keep = cmd_opt(cmd, "keep"),
			 .too_few.fn = report_too_few };
	int err;

	if (script && !has_votes(type))
		return cmd_error(cmd, EXIT_USAGE,
				 "this type has no votes: add --type "
				 "transactional, or omit --vote");
	/* Standard output has only messages. */
	if (script && asprintf(&c.script, "exec >&2; %s", script) < 0)
		check_alloc(NULL);
	cmd_catch(cmd, SIGCHLD);
	/* In the background, reading a terminal would stop this process and the channel. */
	signal(SIGTTIN, SIG_IGN);
	err = gsock_channel_open(cmd->loop, cmd->argv[0], type, &options,
				 &c.channel);
	if (!err)
		return run(&c);
	cmd_failed(cmd);
	return err == -EINVAL ? EXIT_USAGE : EX_OSERR;
}

static const struct opt opts[] = {
	{ "type", 't', "TYPE",
	  "best_effort, reliable (default), atomic, transactional or a file" },
	FLOW_OBJECT_OPT,
	{ "keep", 'k', NULL, "stay after the end of the input" },
	{ "members", 'm', "N", "send only while the channel has N members" },
	{ "vote", 0, "SCRIPT", "vote yes on a line only if this succeeds" },
	{ "aggregation", 'a', "KIND", "tree (default), ring or sequenced" },
	{ "ack-delay", 0, "TIME", "acknowledge up to this late (0)" },
	{}
};

static const struct verb verbs[] = {
	{ "", channel_cat, "NAME",
	  "Send the lines of standard input, and print the channel's messages.",
	  1, 1, opts },
	{}
};

NOUN("channel", NULL, "multicast lines with the guarantees of a type", verbs);
