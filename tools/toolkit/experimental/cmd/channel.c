// SPDX-License-Identifier: GPL-2.0
/*
 * gsock channel: send the lines of standard input, and print the messages that
 * are delivered.
 *
 * A channel's type is a flow program that defines its guarantees. With a type
 * that has votes, each member votes on each message, which is then delivered or
 * aborted. A gap is the event that this member was cut off, and has missed
 * messages.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>
#include <gsock/channel.h>
#include "flow.h"
#include "hook.h"
#include "experiments.h"

/* How long lines wait for members before that is reported. */
#define REPORT_MS 2000
/* The greatest value of --members. */
#define MEMBERS_MAX 4096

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
	ssize_t n;

	n = read(STDIN_FILENO, c->input + c->len, sizeof(c->input) - c->len);
	if (n > 0) {
		c->len += n;
		return;
	}
	if (n < 0 && errno == EAGAIN)
		return;

	if (n < 0)
		c->status = cmd_error(c->cmd, EXIT_REFUSED,
				      "cannot read standard input: %m");
	c->eof = true;
}

/* Send the complete lines. A line that is refused ends the input, so that none is skipped. */
static void send_lines(struct cat *c)
{
	while (c->len && gsock_channel_members(c->channel) >= c->members) {
		char *newline = memchr(c->input, '\n', c->len);
		size_t len = newline ? (size_t)(newline - c->input) : c->len;
		int err;

		/* Wait for the rest of the line, unless it is already too long. */
		if (!newline && !c->eof && len <= GSOCK_CHANNEL_MSG_MAX)
			return;

		err = gsock_channel_send(c->channel, c->input, len);
		if (err == -EAGAIN)
			return;
		if (err) {
			c->status = cmd_failed(c->cmd);
			c->eof = true;
			c->keep = false;
			c->len = 0;
			return;
		}

		if (newline)
			len++;
		c->len -= len;
		memmove(c->input, c->input + len, c->len);
	}
}

/* ---- events ---- */

static void print_json(const struct gsock_channel_event *e)
{
	static const char *const kinds[] = {
		[GSOCK_CHANNEL_DELIVER] = "deliver",
		[GSOCK_CHANNEL_VOTE] = "vote",
		[GSOCK_CHANNEL_ABORT] = "abort",
		[GSOCK_CHANNEL_GAP] = "gap",
	};
	struct json_object *obj = json_object_new_object();

	json_add_text(obj, "event", kinds[e->kind]);
	if (e->kind != GSOCK_CHANNEL_GAP) {
		json_add_num(obj, "node", e->node);
		json_add_num(obj, "port", e->port);
		json_add_bool(obj, "own", e->own);
		json_bytes(obj, e->data, e->len);
	}
	json_line(obj);
}

/* Print an event. One that means the loss of a line also sets the exit status. */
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

/*
 * Pass the message to the script as a line. Without a script the vote is yes, and if the
 * script cannot run it is no.
 */
static void start_vote(struct cat *c, const struct gsock_channel_event *e)
{
	char line[GSOCK_CHANNEL_MSG_MAX + 1];
	int err;

	if (!c->script) {
		gsock_channel_vote(c->channel, e->id, true);
		return;
	}

	memcpy(line, e->data, e->len);
	line[e->len] = '\n';

	err = hook_start(&c->hook, c->script, line, e->len + 1, false);
	if (err) {
		cmd_error(c->cmd, 0, "cannot run --vote: %s", strerror(-err));
		gsock_channel_vote(c->channel, e->id, false);
	}
}

/* If the script has ended, vote according to its exit status. */
static void finish_vote(struct cat *c)
{
	char unused;
	int status = hook_reap(&c->hook, &unused, sizeof(unused));

	if (status >= 0)
		gsock_channel_vote(c->channel, c->event.id, status == 0);
}

/* Return 0 while a vote runs, and otherwise the error of gsock_channel_recv(). */
static int read_events(struct cat *c)
{
	finish_vote(c);

	while (!c->hook.pid) {
		int err = gsock_channel_recv(c->channel, &c->event);

		if (err)
			return err;

		if (c->event.kind == GSOCK_CHANNEL_VOTE)
			start_vote(c, &c->event);
		else
			report(c, &c->event);
	}
	return 0;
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

/* Start the timer when lines begin to wait for members, and stop it when that ends. */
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

/* Print what the channel waits for, if that has changed. */
static void report_errmsg(struct cat *c)
{
	const char *errmsg = gsock_channel_errmsg(c->channel);

	if (*errmsg && strcmp(errmsg, c->errmsg))
		cmd_error(c->cmd, 0, "%s", errmsg);
	snprintf(c->errmsg, sizeof(c->errmsg), "%s", errmsg);
}

/* Wait for the event loop, for input, or for the end of the output's reader. */
static void step(struct cat *c)
{
	enum { LOOP, INPUT, OUTPUT };
	bool wants_input = !c->eof && c->len < sizeof(c->input);
	struct pollfd fds[] = {
		[LOOP] = { gsock_loop_fd(c->cmd->loop), POLLIN },
		[INPUT] = { wants_input ? STDIN_FILENO : -1, POLLIN },
		[OUTPUT] = { c->keep ? STDOUT_FILENO : -1, 0 },
	};

	report_errmsg(c);
	watch_members(c);

	poll(fds, ARRAY_SIZE(fds), -1);
	if (fds[INPUT].revents)
		read_input(c);
	if (fds[OUTPUT].revents)
		c->keep = false;

	cmd_step(c->cmd, 0);
}

/* Return true if the input has ended, and each of its lines has had its outcome. */
static bool is_finished(const struct cat *c)
{
	if (!c->eof || c->len || c->keep)
		return false;

	return gsock_channel_members(c->channel) > 0 &&
	       !gsock_channel_pending(c->channel);
}

static int run(struct cat *c)
{
	for (;;) {
		int err;

		send_lines(c);
		err = read_events(c);
		if (fflush(stdout))
			return c->status;

		if (err && err != -EAGAIN) {
			cmd_failed(c->cmd);
			return EX_OSERR;
		}
		if (err == -EAGAIN && is_finished(c))
			return c->status;

		step(c);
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
	const char *aggregation = cmd_opt(cmd, "aggregation") ?: "tree";
	const char *source = cmd_opt(cmd, "type") ?: "atomic";
	const char *script = cmd_opt(cmd, "vote");
	struct gsock_flow_program *type = flow_load(cmd, source);
	struct gsock_channel_options options = {
		.aggregation = gsock_flow_aggregation_parse(aggregation),
		.ack_ms = cmd_time(cmd, "ack-delay", 0),
	};
	struct cat c = {
		.cmd = cmd,
		.members = cmd_num(cmd, "members", 1, MEMBERS_MAX, 1),
		.keep = cmd_opt(cmd, "keep"),
		.too_few.fn = report_too_few,
	};
	int err;

	if (script && !has_votes(type))
		return cmd_error(cmd, EXIT_USAGE,
				 "this type has no votes: add --type "
				 "transactional, or omit --vote");

	/* Standard output has only messages, so the script writes to standard error. */
	if (script && asprintf(&c.script, "exec >&2; %s", script) < 0)
		check_alloc(NULL);
	cmd_catch(cmd, SIGCHLD);

	/* In the background, reading a terminal would stop this process and the channel. */
	signal(SIGTTIN, SIG_IGN);

	err = gsock_channel_open(cmd->loop, cmd->argv[0], type, &options,
				 &c.channel);
	if (err)
		return cmd_failed_with(cmd, err);
	return run(&c);
}

static const struct opt opts[] = {
	{ "type", 't', "TYPE",
	  "best_effort, reliable, atomic (default), transactional or a file" },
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

EXPERIMENT(channel, verbs);
