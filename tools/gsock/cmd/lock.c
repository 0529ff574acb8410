// SPDX-License-Identifier: GPL-2.0
/* gsock lock: run a command under locks, show the queue of a lock, or break a lock. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <gsock.h>
#include <gsock/kv.h>
#include <gsock/lock.h>
#include "job.h"
#include "parse.h"

/* How long show and break wait for a quorum, and --store for the store. */
#define CLUSTER_MS 10000
/* How often a request that waits checks for a quorum. */
#define QUORUM_CHECK_MS 5000
#define TOKEN_KEY "/gsock/lock-token"
#define TOKEN_MAX 33

/* Each of -x, -s and -c applies to the names that follow it. */
static int read_specs(const struct cmd *cmd, struct gsock_lock_spec *specs)
{
	char errbuf[PARSE_ERR_MAX];
	const struct given *g;
	const char *bad;
	uint32_t count;
	int i;

	for (i = 0; i < cmd->argc; i++)
		specs[i] = (struct gsock_lock_spec){
			.size = sizeof(*specs),
			.count = 1,
			.name = cmd->argv[i],
			.value = cmd_opt(cmd, "value"),
		};
	for (g = cmd->given; g->opt; g++) {
		if (!g->opt->letter || !strchr("xsc", g->opt->letter))
			continue;
		count = g->opt->letter == 's' ? GSOCK_LOCK_SHARED : 1;
		bad = g->opt->value ? parse_num(g->value, 1, GSOCK_LOCK_SHARED,
						&count, errbuf) :
				      NULL;
		if (bad)
			return cmd_error(cmd, EXIT_USAGE, "--count: '%s' %s",
					 g->value, bad);
		if (g->argc == cmd->argc)
			return cmd_error(cmd, EXIT_USAGE,
					 "--%s must precede its locks",
					 g->opt->name);
		for (i = g->argc; i < cmd->argc; i++)
			specs[i].count = count;
	}
	return 0;
}

/* L2: a token from a store is valid if the locks are still held after it was drawn. */
static int draw_token(struct cmd *cmd, const char *store, char token[TOKEN_MAX])
{
	struct gsock_kv_op op = { GSOCK_KV_ADD, .key = TOKEN_KEY, .num = 1 };
	struct gsock_kv_result *result;
	struct gsock_kv *kv = NULL;
	int err;

	err = gsock_kv_new(cmd->loop, store, &kv) ?:
		      gsock_kv_txn(kv, &op, 1, 0, CLUSTER_MS, &result);
	if (!err) {
		if (result->count)
			snprintf(token, TOKEN_MAX, "%s", result->items->value);
		else
			err = kit_fail(cmd->loop, -EPROTO,
				       "store %s has sent no token", store);
		free(result);
	}
	gsock_kv_free(kv);
	return err;
}

/* Prepare the sockets and GSOCK_TOKEN. Return 0 if the locks are still held then. */
static int prepare(struct cmd *cmd, struct gsock_lock *lock, int *fds)
{
	char tokens[GSOCK_LOCK_MAX * TOKEN_MAX], drawn[TOKEN_MAX],
		*end = tokens;
	const char *store = cmd_opt(cmd, "store");
	int err = store ? draw_token(cmd, store, drawn) : 0, i;

	for (i = 0; i < cmd->argc && !err; i++) {
		end += sprintf(end, "%s%s", i ? " " : "",
			       store ? drawn : gsock_lock_token(lock, i));
		fds[i] = gsock_lock_fd(lock, i);
		/* L3: a loss before the supervisor takes over continues this process. */
		err = gsock_set_suspend_signal(fds[i], SIGCONT);
		if (err)
			kit_fail(cmd->loop, err, "%s", strerror(-err));
	}
	if (!err && setenv("GSOCK_TOKEN", tokens, 1))
		err = kit_fail(cmd->loop, -ENOMEM, "out of memory");
	return gsock_lock_wait(lock, 0) ?: err;
}

/* Wait for the outcome of the request. Report once if it waits for a quorum. */
static void await_grant(struct cmd *cmd, struct gsock_lock *lock)
{
	uint64_t check = kit_now(cmd->loop) + QUORUM_CHECK_MS;
	bool reported = false;

	while (gsock_lock_state(lock) == -EINPROGRESS) {
		if (!reported && kit_now(cmd->loop) >= check) {
			check = kit_now(cmd->loop) + QUORUM_CHECK_MS;
			reported = kit_lacks_quorum(cmd->loop);
			if (reported)
				cmd_error(cmd, 0,
					  "waiting for a quorum; see 'gsockctl "
					  "status'");
		}
		cmd_step(cmd, reported ? -1 : QUORUM_CHECK_MS);
	}
}

/* Acquire the locks, run the job and release them. Return 0 or the state of the locks. */
static int run_once(struct job *job, const struct gsock_lock_spec *specs,
		    int timeout_ms)
{
	struct cmd *cmd = job->cmd;
	struct gsock_lock *lock;
	int fds[GSOCK_LOCK_MAX];
	int err;

	err = gsock_lock_request(cmd->loop, specs, cmd->argc, timeout_ms, NULL,
				 NULL, &lock);
	if (err)
		return err;
	await_grant(cmd, lock);
	err = gsock_lock_state(lock) ?: prepare(cmd, lock, fds);
	if (!err) {
		job_start(job, fds, cmd->argc);
		while (job_step(job, -1) && !gsock_lock_state(lock))
			;
		job_end(job);
		/* The command may have run into a loss that has not been read yet. */
		err = gsock_lock_wait(lock, 0);
	}
	gsock_lock_release(lock);
	return err;
}

static int lock_run(struct cmd *cmd)
{
	int timeout = cmd_opt(cmd, "nonblock") ? 0 : cmd_time(cmd, "wait", -1);
	int conflict = cmd_num(cmd, "conflict-exit-code", 0, 255, 1);
	int grace = cmd_time(cmd, "grace", GSOCK_LOCK_GRACE_MS);
	struct gsock_lock_spec specs[GSOCK_LOCK_MAX];
	struct job job;
	int err;

	if (read_specs(cmd, specs))
		return EXIT_USAGE;
	if (grace > GSOCK_LOCK_GRACE_MS)
		return cmd_error(cmd, EXIT_USAGE,
				 "--grace: the next holder waits only %d ms",
				 GSOCK_LOCK_GRACE_MS);
	job_init(&job, cmd, grace);
	while ((err = run_once(&job, specs, timeout)) == -ENOLCK) {
		cmd_failed(cmd);
		if (!cmd_opt(cmd, "stand-by") || job.stopping)
			return EX_TEMPFAIL;
		job_reset(&job);
	}
	if (!err)
		return job_status(&job);
	/* Like flock(1), be silent about a conflict: cron would mail the message. */
	if (err != -EAGAIN || cmd_opt(cmd, "verbose"))
		cmd_failed(cmd);
	if (err == -EAGAIN)
		return conflict;
	return err == -EINVAL ? EXIT_USAGE : EX_OSERR;
}

static struct json_object *entry_json(const struct gsock_lock_entry *e,
				      const char *state)
{
	struct json_object *obj = json_object_new_object();

	json_object_object_add(obj, "state", json_object_new_string(state));
	json_object_object_add(obj, "host", json_object_new_string(e->host));
	json_object_object_add(obj, "node", json_num(e->node));
	json_object_object_add(obj, "pid", json_num(e->pid));
	json_object_object_add(obj, "uid", json_num(e->uid));
	json_object_object_add(obj, "count", json_num(e->count));
	json_object_object_add(obj, "value", json_object_new_string(e->value));
	return obj;
}

static void print_entry(const struct gsock_lock_entry *e, const char *state)
{
	printf("%s  ", state);
	if (*e->host)
		print_safe(e->host, strlen(e->host));
	else
		printf("node-%u", e->node);
	printf("  pid %u  ", e->pid);
	if (e->count == 1 || e->count == GSOCK_LOCK_SHARED)
		printf(e->count == 1 ? "exclusive" : "shared");
	else
		printf("count=%u", e->count);
	printf("%s%s\n", *e->value ? "  " : "", e->value);
}

/* Print the queue; @held is the word for a holder. */
static void print_queue(const struct cmd *cmd, const struct gsock_lock *lock,
			const char *held)
{
	struct json_object *obj = json_object_new_object();
	struct json_object *queue = json_object_new_array();
	const struct gsock_lock_entry *e;
	unsigned int n = gsock_lock_queue(lock, &e);

	json_object_object_add(obj, "queue", queue);
	if (!n && !cmd->json)
		puts("free");
	for (; n; n--, e++) {
		const char *state = e->holds ? held : "waits";

		json_object_array_add(queue, entry_json(e, state));
		if (!cmd->json)
			print_entry(e, state);
	}
	if (cmd->json)
		json_line(obj);
	else
		json_object_put(obj);
}

/* Wait for the first result of a watch or break, and print it. */
static int first_result(struct cmd *cmd, struct gsock_lock *lock,
			const char *held)
{
	int err;

	do
		err = gsock_lock_wait(lock, CLUSTER_MS);
	while (err == -EINTR);
	if (err == -EINPROGRESS)
		return cmd_error(cmd, EXIT_REFUSED,
				 "there is no quorum; see 'gsockctl status'");
	if (err)
		return cmd_failed(cmd);
	print_queue(cmd, lock, held);
	return EXIT_OK;
}

static void set_flag(void *flag)
{
	*(bool *)flag = true;
}

static int lock_show(struct cmd *cmd)
{
	struct gsock_lock *lock;
	bool changed;
	int err;

	if (gsock_lock_watch(cmd->loop, cmd->argv[0], set_flag, &changed,
			     &lock))
		return cmd_failed(cmd);
	if (!cmd_opt(cmd, "watch"))
		return first_result(cmd, lock, "holds");
	while (!fflush(stdout)) {
		for (changed = false; !changed;)
			cmd_step(cmd, -1);
		err = gsock_lock_state(lock);
		if (err == -EINPROGRESS)
			puts(cmd->json ? "{\"queue\":null}" : "no quorum");
		else if (err)
			return cmd_failed(cmd);
		else
			print_queue(cmd, lock, "holds");
		if (!cmd->json)
			putchar('\n');
	}
	return EXIT_REFUSED;
}

static int lock_break(struct cmd *cmd)
{
	struct gsock_lock *lock;

	if (gsock_lock_break(cmd->loop, cmd->argv[0], NULL, NULL, &lock))
		return cmd_failed(cmd);
	return first_result(cmd, lock, "evicted");
}

static const struct opt run_opts[] = {
	{ "exclusive", 'x', NULL,
	  "the following locks have one holder (default)" },
	{ "shared", 's', NULL, "the following locks are shared" },
	{ "count", 'c', "N", "the following locks have up to N holders" },
	{ "nonblock", 'n', NULL, "fail rather than wait for a holder" },
	{ "wait", 'w', "TIME", "fail after waiting this long" },
	{ "conflict-exit-code", 'E', "N", "exit status of such a failure (1)" },
	{ "verbose", 0, NULL, "name the holder after such a failure" },
	{ "stand-by", 0, NULL, "after losing the lock, queue and run again" },
	{ "value", 0, "TEXT", "what 'show' prints for this request" },
	{ "store", 0, "STORE", "draw the fencing token from this store" },
	{ "grace", 0, "TIME", "time from SIGTERM to SIGKILL (200ms at most)" },
	{}
};

static const struct opt show_opts[] = {
	{ "watch", 'w', NULL, "print the queue again at each change" }, {}
};

static const struct verb verbs[] = {
	{ "", lock_run, "NAME... -- COMMAND...",
	  "Run a command while holding the locks.", 1, GSOCK_LOCK_MAX,
	  run_opts },
	{ "show", lock_show, "NAME", "List the holders and waiters of a lock.",
	  1, 1, show_opts },
	{ "break", lock_break, "NAME", "Take a lock away from its holders.", 1,
	  1 },
	{}
};

NOUN("lock", NULL, "cluster-wide locks and elections", verbs);
