// SPDX-License-Identifier: GPL-2.0
/*
 * gsock gossip: contribute values and offers to a gossip group, and read them
 * anywhere.
 *
 * An offer is a name with a text, by which others can find this member. Members
 * gossip once in each round, and an epoch is the rounds that compute one
 * result. get and find are only clients of the group.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <math.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>
#include <gsock/gossip.h>
#include "cmd.h"
#include "text.h"
#include "experiments.h"
#include "replace.h"

/*
 * The defaults of --timeout. With rounds of a second, GET_MS is longer than an
 * epoch, and so suffices for the first result of a new group.
 */
#define GET_MS 60000
#define FIND_MS 3000
/* After this time a command says what it waits for. */
#define NOTICE_MS 1000
/* How often a command that waits looks at the clock. */
#define POLL_MS 100
#define ROUND_DEFAULT_MS 1000
#define NO_QUORUM "a quorum; see 'gsockctl status'"

/* Exit status, as in gsock-kv(1). */
enum { EXIT_ABSENT = 3 };

/* Report the library's error @err, and return the exit status. */
static int failed(const struct cmd *cmd, int err)
{
	cmd_failed(cmd);

	switch (err) {
	case -ENOENT:
		return EXIT_ABSENT;
	case -EINVAL:
	case -ENOSPC:
		return EXIT_USAGE;
	default:
		return EX_OSERR;
	}
}

/* ---- printing ---- */

static void add_real(struct json_object *obj, const char *key, double real)
{
	char text[32];

	sprintf(text, "%.15g", real);
	json_object_object_add(obj, key, json_object_new_double_s(real, text));
}

static struct json_object *value_json(const struct gsock_gossip_value *v)
{
	struct json_object *obj = json_object_new_object();

	add_real(obj, "count", v->count);
	add_real(obj, "average", v->average);
	add_real(obj, "sum", v->sum);
	add_real(obj, "min", v->min);
	add_real(obj, "max", v->max);
	return obj;
}

static void print_json(const struct gsock_gossip_result *r)
{
	struct json_object *obj = json_object_new_object();
	struct json_object *values = json_object_new_object();
	const struct gsock_gossip_value *v;

	for (v = r->values; v < r->values + r->keys; v++)
		json_object_object_add(values, v->key, value_json(v));

	json_add_num(obj, "members", r->members);
	json_object_object_add(obj, "values", values);
	json_line(obj);
}

/* Round an estimate to four digits, which %g then prints without a needless exponent. */
static double rounded(double real)
{
	char text[32];

	sprintf(text, "%.4g", real);
	return strtod(text, NULL);
}

static void print_result(const struct cmd *cmd,
			 const struct gsock_gossip_result *r)
{
	const struct gsock_gossip_value *v;

	if (cmd->json) {
		print_json(r);
		return;
	}

	printf("members %u\n", r->members);
	for (v = r->values; v < r->values + r->keys; v++) {
		/* Rounding must not move the average beyond the extremes. */
		double average = MIN(MAX(rounded(v->average), v->min), v->max);

		printf("%s  average %.12g  min %.12g  max %.12g  sum %.12g  "
		       "count %.0f\n",
		       v->key, average, v->min, v->max, rounded(v->sum),
		       v->count);
	}
}

/* Replace the file @path with @r. Return 0 or -errno. */
static int write_result(const struct cmd *cmd, const char *path,
			const struct gsock_gossip_result *r)
{
	struct draft draft;
	int err = draft_open(&draft, path, 0644);

	if (err)
		return err;

	/* The verb has no other use for its standard output. */
	dup2(draft.fd, STDOUT_FILENO);
	print_result(cmd, r);

	if (fflush(stdout)) {
		err = -errno;
		draft_discard(&draft);
		return err;
	}
	return draft_commit(&draft, NULL, 0, 0);
}

/* ---- run ---- */

/*
 * Return the number that is the first word of the file @path, or NAN. If the file is no
 * text, set *@problem to the cause.
 */
static double read_file_value(const char *path, const char **problem)
{
	char text[64] = "", *end;
	double value;
	size_t len;
	ssize_t n;
	int fd;

	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return NAN;
	n = read(fd, text, sizeof(text) - 1);
	close(fd);

	len = MAX(n, 0);
	*problem = text_accept(text, &len);
	if (*problem)
		return NAN;

	/* strchr() also matches the end of the text. */
	value = strtod(text, &end);
	if (end == text || !strchr(" \t\r\n", *end))
		return NAN;
	return value;
}

/* Return @source if it is a number, else the first word of that file; NAN on failure. */
static double read_value(const char *source, const char **problem)
{
	char *end;
	double value = strtod(source, &end);

	if (end != source && !*end)
		return value;
	return read_file_value(source, problem);
}

/* Set the value of the argument KEY=SOURCE. If it has none, withdraw it and return false. */
static bool set_value(struct gsock_gossip *g, const char *arg)
{
	const char *equals = strchrnul(arg, '=');
	char *key = check_alloc(strndup(arg, equals - arg));
	const char *problem;
	double value = *equals ? read_value(equals + 1, &problem) : NAN;
	bool ok;

	ok = !isnan(value) && gsock_gossip_set(g, key, value) == 0;
	if (!ok)
		gsock_gossip_set(g, key, NAN);

	free(key);
	return ok;
}

/* Set the values of all arguments. Return the first that is unusable, or NULL. */
static const char *set_values(const struct cmd *cmd, struct gsock_gossip *g)
{
	const char *bad = NULL;
	int i;

	/* In reverse, so that the library's last error also belongs to the first. */
	for (i = cmd->argc - 1; i > 0; i--)
		if (!set_value(g, cmd->argv[i]))
			bad = cmd->argv[i];
	return bad;
}

/* Make the offer NAME or NAME=TEXT. */
static int set_offer(struct gsock_gossip *g, const char *arg)
{
	const char *equals = strchrnul(arg, '=');
	char *name = check_alloc(strndup(arg, equals - arg));
	const char *text = *equals ? equals + 1 : "";
	int err;

	err = gsock_gossip_offer(g, name, text, strlen(text));
	free(name);
	return err;
}

static int set_offers(const struct cmd *cmd, struct gsock_gossip *g)
{
	const struct given *given;
	int err;

	for (given = cmd->given; given->opt; given++) {
		if (strcmp(given->opt->name, "offer"))
			continue;

		err = set_offer(g, given->value);
		if (err)
			return err;
	}
	return 0;
}

/**
 * struct output - the file of --output
 * @path: its name, or NULL
 * @serial: the serial number of the last result that was to be written
 * @err: 0, or the error of that attempt
 */
struct output {
	const char *path;
	uint32_t serial;
	int err;
};

/* Write @r if it is new. Report an error when it first occurs. */
static void update_output(const struct cmd *cmd, struct output *out,
			  const struct gsock_gossip_result *r)
{
	int err;

	if (!out->path || r->serial == out->serial)
		return;
	out->serial = r->serial;

	err = write_result(cmd, out->path, r);
	if (err && err != out->err)
		cmd_error(cmd, 0, "cannot write %s: %s", out->path,
			  strerror(-err));
	out->err = err;
}

/* Keep the values and the output file up to date. Report each fault when it begins. */
static int serve(struct cmd *cmd, struct gsock_gossip *g, int round_ms)
{
	struct output output = { .path = cmd_opt(cmd, "output") };
	uint64_t next_refresh = kit_now(cmd->loop) + NOTICE_MS;
	const char *bad, *reported = NULL;
	struct gsock_gossip_result r;
	bool first_refresh = true;
	int err;

	for (;;) {
		err = gsock_gossip_get(g, &r);
		if (!err)
			update_output(cmd, &output, &r);
		else if (err != -EINPROGRESS)
			return failed(cmd, err);

		if (cmd_step(cmd, round_ms))
			return EXIT_SIGNAL_BASE + cmd->signal;
		if (kit_now(cmd->loop) < next_refresh)
			continue;
		next_refresh = kit_now(cmd->loop) + round_ms;

		if (first_refresh && gsock_gossip_state(g) == -EINPROGRESS)
			cmd_error(cmd, 0, "waiting for " NO_QUORUM);
		first_refresh = false;

		/* Read the files again once per round. */
		bad = set_values(cmd, g);
		if (bad && bad != reported)
			cmd_error(cmd, 0,
				  "%s: no number; omitted until it has one",
				  bad);
		reported = bad;
	}
}

/* Make @path show no members. Return 0, or the status of a failure. */
static int clear_output(const struct cmd *cmd, const char *path)
{
	int err = write_result(cmd, path, &(struct gsock_gossip_result){});

	if (err)
		return cmd_error(cmd, EX_CANTCREAT, "cannot write %s: %s", path,
				 strerror(-err));
	return 0;
}

/* Like serve(), but leave no result in @path that would pass for a current one. */
static int serve_file(struct cmd *cmd, struct gsock_gossip *g, int round_ms,
		      const char *path)
{
	sigset_t former;
	int status;

	/* This replaces the result of an earlier run, and proves that the path works. */
	status = clear_output(cmd, path);
	if (status)
		return status;

	sigprocmask(SIG_BLOCK, NULL, &former);
	cmd_catch(cmd, SIGINT);
	cmd_catch(cmd, SIGTERM);
	status = serve(cmd, g, round_ms);
	clear_output(cmd, path);

	/* To a service manager, only the death by its signal is an orderly end. */
	sigprocmask(SIG_SETMASK, &former, NULL);
	if (cmd->signal)
		raise(cmd->signal);
	return status;
}

/* Report the argument @arg, which set_values() has returned. */
static int bad_value(const struct cmd *cmd, const char *arg)
{
	const char *problem = gsock_loop_error(cmd->loop);
	const char *equals = strchr(arg, '=');
	const char *encoding = NULL;

	if (equals)
		read_value(equals + 1, &encoding);
	if (encoding)
		return cmd_error(cmd, EXIT_USAGE, "%s %s", equals + 1,
				 encoding);

	if (!*problem)
		problem = "write KEY=NUMBER, or KEY=FILE for a file that "
			  "begins with a number";
	return cmd_error(cmd, EXIT_USAGE, "%s: %s", arg, problem);
}

static int gossip_run(struct cmd *cmd)
{
	int round_ms = cmd_time(cmd, "round", ROUND_DEFAULT_MS) ?: 1;
	const char *path = cmd_opt(cmd, "output");
	const char *group = cmd->argv[0];
	struct gsock_gossip *g;
	const char *bad;
	int err;

	if (strchr(group, '='))
		return cmd_error(cmd, EXIT_USAGE,
				 "expected the GROUP before '%s'", group);

	err = gsock_gossip_join(cmd->loop, group, round_ms, &g);
	if (!err)
		err = set_offers(cmd, g);
	if (err)
		return failed(cmd, err);

	bad = set_values(cmd, g);
	if (bad)
		return bad_value(cmd, bad);

	return path ? serve_file(cmd, g, round_ms, path) :
		      serve(cmd, g, round_ms);
}

/* ---- get and find ---- */

/* Return the value of --timeout in milliseconds. The user's 0 means no limit. */
static int timeout_ms(const struct cmd *cmd, int absent)
{
	return cmd_time(cmd, "timeout", absent) ?: INT_MAX;
}

static const char *awaited(struct gsock_gossip *g)
{
	if (gsock_gossip_state(g))
		return NO_QUORUM;
	return "a result; a new group needs 13 to 31 rounds";
}

/* Wait for the first result, and store it in @r. Return the exit status. */
static int await_result(struct cmd *cmd, struct gsock_gossip *g, int wait_ms,
			struct gsock_gossip_result *r)
{
	uint64_t start = kit_now(cmd->loop);
	bool reported = false;

	for (;;) {
		int err = gsock_gossip_get(g, r);
		const char *what;
		uint64_t waited;

		if (!err && r->serial)
			return EXIT_OK;
		if (err && err != -EINPROGRESS)
			return failed(cmd, err);

		waited = kit_now(cmd->loop) - start;
		what = awaited(g);
		if (waited > (uint64_t)wait_ms)
			return cmd_error(cmd, EX_TEMPFAIL,
					 "timed out waiting for %s", what);
		if (waited > NOTICE_MS && !reported) {
			cmd_error(cmd, 0, "waiting for %s", what);
			reported = true;
		}

		cmd_step(cmd, POLL_MS);
	}
}

/* Remove all values but that of @key from @r. Return false if it has none. */
static bool select_key(struct gsock_gossip_result *r, const char *key)
{
	unsigned int i;

	for (i = 0; i < r->keys; i++) {
		if (!strcmp(r->values[i].key, key)) {
			r->values[0] = r->values[i];
			r->keys = 1;
			return true;
		}
	}
	return false;
}

static int gossip_get(struct cmd *cmd)
{
	int wait_ms = timeout_ms(cmd, GET_MS);
	struct gsock_gossip_result r = {};
	const char *key = cmd->argv[1];
	struct gsock_gossip *g;
	int err, status;

	err = gsock_gossip_connect(cmd->loop, cmd->argv[0], &g);
	if (err)
		return failed(cmd, err);

	status = await_result(cmd, g, wait_ms, &r);
	if (status)
		return status;

	if (key && !select_key(&r, key))
		return cmd_error(cmd, EXIT_ABSENT,
				 "the last result has no key '%s'", key);

	print_result(cmd, &r);
	return EXIT_OK;
}

static void print_item(const struct cmd *cmd,
		       const struct gsock_gossip_item *item)
{
	const struct gsock_gossip_peer *owner = &item->owner;
	struct json_object *obj;

	if (!cmd->json) {
		print_safe(owner->host, strlen(owner->host));
		printf("  pid %u  ", owner->pid);
		print_safe(item->data, item->len);
		putchar('\n');
		return;
	}

	obj = json_object_new_object();
	json_add_text(obj, "host", owner->host);
	json_add_num(obj, "node", owner->node);
	json_add_num(obj, "pid", owner->pid);
	json_bytes(obj, item->data, item->len);
	json_line(obj);
}

/* A lookup of the command. @status is the exit status, once it is @done. */
struct search {
	struct cmd *cmd;
	bool done;
	int status;
};

static void search_done(void *arg, const struct gsock_gossip_item *item)
{
	struct search *s = arg;

	s->done = true;
	if (item->error) {
		s->status = failed(s->cmd, item->error);
		return;
	}

	print_item(s->cmd, item);
	s->status = EXIT_OK;
}

static int gossip_find(struct cmd *cmd)
{
	int wait_ms = timeout_ms(cmd, FIND_MS);
	uint64_t deadline = kit_now(cmd->loop) + wait_ms;
	struct search s = { .cmd = cmd };
	struct gsock_gossip *g;
	int err;

	err = gsock_gossip_connect(cmd->loop, cmd->argv[0], &g);
	if (err)
		return failed(cmd, err);

	while (gsock_gossip_state(g) == -EINPROGRESS) {
		if (kit_now(cmd->loop) > deadline)
			return cmd_error(cmd, EX_TEMPFAIL,
					 "timed out waiting for " NO_QUORUM);
		cmd_step(cmd, POLL_MS);
	}

	err = gsock_gossip_find(g, cmd->argv[1], wait_ms, search_done, &s);
	if (err)
		return failed(cmd, err);

	while (!s.done)
		cmd_step(cmd, -1);
	return s.status;
}

static const struct opt run_opts[] = {
	{ "offer", 0, "NAME[=TEXT]", "let others find this name here" },
	{ "output", 'o', "FILE", "keep the last result in this file" },
	{ "round", 0, "TIME", "length of a round, the same everywhere (1s)" },
	{}
};

static const struct opt wait_opts[] = {
	{ "timeout", 't', "TIME", "give up after this time; 0: never" }, {}
};

static const struct verb verbs[] = {
	{ "run", gossip_run, "GROUP [KEY=NUMBER|KEY=FILE]...",
	  "Be a member that contributes these values.", 1, INT_MAX, run_opts },
	{ "get", gossip_get, "GROUP [KEY]",
	  "Print the number of members, and the aggregates of their values.", 1,
	  2, wait_opts },
	{ "find", gossip_find, "GROUP NAME",
	  "Print a member that offers a name, and its text.", 2, 2, wait_opts },
	{}
};

EXPERIMENT(gossip, verbs);
