// SPDX-License-Identifier: GPL-2.0
/*
 * gsock lock: run a command under locks, show the queue of a lock, or break a lock.
 * The rules L2 and L3 are in libgsock/docs/toolkit.rst.
 *
 * The command and its descendants are the job. job_start() forks a supervisor, which
 * runs the command, and ends the job if a lock is lost (job.c).
 *
 * The job gets a fencing token for each lock, with which its storage can refuse earlier
 * holders. A lock's own token is a view id, which can fall if a host reboots without its
 * stored epoch. One from --store rises for as long as the store keeps its data.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <gsock.h>
#include <gsock/kv.h>
#include <gsock/lock.h>
#include "job.h"
#include "listing.h"
#include "parse.h"

/* How long show and break wait for a quorum, and --store for the store. */
#define CLUSTER_MS 10000
/* How often a request that waits checks for a quorum. */
#define QUORUM_CHECK_MS 5000
/* Bytes in a token, with the space or NUL that follows it. */
#define TOKEN_MAX 33

/*
 * Apply the option @given, which is -x, -s or -c, to the names that follow it. Return 0
 * or EXIT_USAGE.
 */
static int apply_mode(const struct cmd *cmd, const struct given *given,
		      struct gsock_lock_spec *specs)
{
	uint32_t count = given->opt->letter == 's' ? GSOCK_LOCK_SHARED : 1;
	char errbuf[PARSE_ERR_MAX];
	const char *problem;
	int i;

	if (given->opt->letter == 'c') {
		problem = parse_num(given->value, 1, GSOCK_LOCK_SHARED, &count,
				    errbuf);
		if (problem)
			return cmd_error(cmd, EXIT_USAGE, "--count: '%s' %s",
					 given->value, problem);
	}

	if (given->argc == cmd->argc)
		return cmd_error(cmd, EXIT_USAGE, "--%s must precede its locks",
				 given->opt->name);

	for (i = given->argc; i < cmd->argc; i++)
		specs[i].count = count;
	return 0;
}

/* Fill in an entry of @specs for each argument. Return 0 or EXIT_USAGE. */
static int read_specs(const struct cmd *cmd, struct gsock_lock_spec *specs)
{
	const struct given *given;
	int i;

	for (i = 0; i < cmd->argc; i++)
		specs[i] = (struct gsock_lock_spec){
			.size = sizeof(*specs),
			.count = 1,
			.name = cmd->argv[i],
			.value = cmd_opt(cmd, "value"),
		};

	for (given = cmd->given; given->opt; given++) {
		char letter = given->opt->letter;
		bool is_mode = letter == 'x' || letter == 's' || letter == 'c';

		if (is_mode && apply_mode(cmd, given, specs))
			return EXIT_USAGE;
	}
	return 0;
}

/* Get a fencing token from @store, and return it as text in @token. */
static int draw_token(struct cmd *cmd, const char *store, char token[TOKEN_MAX])
{
	struct gsock_kv_op op = { .type = GSOCK_KV_TOKEN };
	struct gsock_kv_result *result;
	struct gsock_kv *kv = NULL;
	int err;

	err = gsock_kv_new(cmd->loop, store, &kv);
	if (err)
		goto out;

	err = gsock_kv_txn(kv, &op, 1, 0, CLUSTER_MS, &result);
	if (err)
		goto out;

	if (result->nresponses)
		snprintf(token, TOKEN_MAX, "%" PRId64, result->responses->num);
	else
		err = kit_fail(cmd->loop, -EPROTO, "store %s has sent no token",
			       store);
	free(result);
out:
	gsock_kv_free(kv);
	return err;
}

/* Set GSOCK_TOKEN for the command, and store the sockets of the locks in @fds. */
static int prepare_job(struct cmd *cmd, struct gsock_lock *lock, int *fds)
{
	const char *store = cmd_opt(cmd, "store");
	char tokens[GSOCK_LOCK_MAX * TOKEN_MAX];
	char drawn[TOKEN_MAX];
	char *end = tokens;
	int err, i;

	/* One token from the store serves for all locks. */
	if (store) {
		err = draw_token(cmd, store, drawn);
		if (err)
			return err;
	}

	for (i = 0; i < cmd->argc; i++) {
		const char *token = store ? drawn : gsock_lock_token(lock, i);

		end += sprintf(end, "%s%s", i ? " " : "", token);
		fds[i] = gsock_lock_fd(lock, i);

		/*
		 * Until the supervisor takes over, the loss of a lock must wake this
		 * process if it is stopped, so that it ends the job (L3).
		 */
		err = gsock_set_suspend_signal(fds[i], SIGCONT);
		if (err)
			return kit_fail(cmd->loop, err, "%s", strerror(-err));
	}

	if (setenv("GSOCK_TOKEN", tokens, 1))
		return kit_fail(cmd->loop, -ENOMEM, "out of memory");
	return 0;
}

/* Wait for the outcome of the request, and return it. Report a missing quorum once. */
static int await_grant(struct cmd *cmd, struct gsock_lock *lock)
{
	uint64_t next_check = kit_now(cmd->loop) + QUORUM_CHECK_MS;
	bool reported = false;

	while (gsock_lock_state(lock) == -EINPROGRESS) {
		if (!reported && kit_now(cmd->loop) >= next_check) {
			next_check = kit_now(cmd->loop) + QUORUM_CHECK_MS;
			reported = kit_lacks_quorum(cmd->loop);
			if (reported)
				cmd_error(cmd, 0,
					  "waiting for a quorum; see 'gsockctl "
					  "status'");
		}
		cmd_step(cmd, reported ? -1 : QUORUM_CHECK_MS);
	}

	return gsock_lock_state(lock);
}

/* Run the job under the granted @lock. Return 0 if it was held throughout, or -errno. */
static int run_job(struct job *job, struct gsock_lock *lock)
{
	int fds[GSOCK_LOCK_MAX];
	int err, lost;

	err = prepare_job(job->cmd, lock, fds);

	/*
	 * A token from a store is valid only if the locks are still held after it was
	 * drawn. It could otherwise be higher than the token of the next holder (L2).
	 */
	lost = gsock_lock_wait(lock, 0);
	if (lost)
		return lost;
	if (err)
		return err;

	job_start(job, fds, job->cmd->argc);
	while (job_step(job, -1) && !gsock_lock_state(lock))
		;
	job_end(job);

	/* The command may have run into a loss that has not been read yet. */
	return gsock_lock_wait(lock, 0);
}

/* Acquire the locks, run the job and release them. Return 0 or the state of the locks. */
static int run_once(struct job *job, const struct gsock_lock_spec *specs,
		    int timeout_ms)
{
	struct cmd *cmd = job->cmd;
	struct gsock_lock *lock;
	int err;

	err = gsock_lock_request(cmd->loop, specs, cmd->argc, timeout_ms, NULL,
				 NULL, &lock);
	if (err)
		return err;

	err = await_grant(cmd, lock);
	if (!err)
		err = run_job(job, lock);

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
	for (;;) {
		err = run_once(&job, specs, timeout);
		if (err != -ENOLCK)
			break;

		/* A lock was lost. With --stand-by, queue for it again. */
		cmd_failed(cmd);
		if (!cmd_opt(cmd, "stand-by") || job.stopping)
			return EX_TEMPFAIL;
		job_reset(&job);
	}

	/* Like flock(1), be silent about a conflict: cron would mail the message. */
	if (err == -EAGAIN) {
		if (cmd_opt(cmd, "verbose"))
			cmd_failed(cmd);
		return conflict;
	}
	if (err)
		return cmd_failed_with(cmd, err);
	return job_status(&job);
}

/* In the following functions, @holder_state is the word that describes a holder. */

static struct json_object *entry_json(const struct gsock_lock_entry *e,
				      const char *holder_state)
{
	struct json_object *obj = json_object_new_object();

	json_add_text(obj, "state", e->holds ? holder_state : "waits");
	json_add_text(obj, "host", e->host);
	json_add_num(obj, "node", e->node);
	json_add_num(obj, "pid", e->pid);
	json_add_num(obj, "uid", e->uid);
	json_add_num(obj, "count", e->count);
	json_add_text(obj, "value", e->value);
	return obj;
}

static void print_entry(const struct gsock_lock_entry *e,
			const char *holder_state)
{
	printf("%s  ", e->holds ? holder_state : "waits");
	print_host(e->host, e->node);
	printf("  pid %u  ", e->pid);

	if (e->count == 1)
		printf("exclusive");
	else if (e->count == GSOCK_LOCK_SHARED)
		printf("shared");
	else
		printf("count=%u", e->count);

	if (*e->value)
		printf("  %s", e->value);
	putchar('\n');
}

static void print_queue(const struct cmd *cmd, const struct gsock_lock *lock,
			const char *holder_state)
{
	const struct gsock_lock_entry *entries;
	unsigned int n = gsock_lock_queue(lock, &entries);
	struct json_object *obj, *queue;
	unsigned int i;

	if (!cmd->json) {
		if (!n)
			puts("free");
		for (i = 0; i < n; i++)
			print_entry(&entries[i], holder_state);
		return;
	}

	obj = json_object_new_object();
	queue = json_object_new_array();
	json_object_object_add(obj, "queue", queue);
	for (i = 0; i < n; i++)
		json_object_array_add(queue,
				      entry_json(&entries[i], holder_state));
	json_line(obj);
}

/* Wait for the first result of a watch or break, and print it. */
static int print_first_result(struct cmd *cmd, struct gsock_lock *lock,
			      const char *holder_state)
{
	int err;

	do {
		err = gsock_lock_wait(lock, CLUSTER_MS);
	} while (err == -EINTR);

	if (err == -EINPROGRESS)
		return cmd_error(cmd, EXIT_REFUSED,
				 "there is no quorum; see 'gsockctl status'");
	if (err)
		return cmd_failed(cmd);

	print_queue(cmd, lock, holder_state);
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
		return print_first_result(cmd, lock, "holds");

	/* Print the queue at each change, until the output fails. */
	while (fflush(stdout) == 0) {
		changed = false;
		while (!changed)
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
	bool force = cmd_opt(cmd, "force");
	struct gsock_lock *lock;
	int err;

	if (force)
		err = gsock_lock_force(cmd->loop, cmd->argv[0], NULL, NULL,
				       &lock);
	else
		err = gsock_lock_break(cmd->loop, cmd->argv[0], NULL, NULL,
				       &lock);
	if (err)
		return cmd_failed(cmd);

	/* A victim that hangs leaves only after its stop time, which may be long. */
	while (gsock_lock_wait(lock, CLUSTER_MS) == -EINPROGRESS) {
		if (kit_lacks_quorum(cmd->loop))
			return cmd_error(
				cmd, EXIT_REFUSED,
				"there is no quorum; see 'gsockctl status'");
		cmd_error(
			cmd,
			0, "waiting for the holder to stop; --force ends the wait");
	}
	if (force && !gsock_lock_state(lock))
		return EXIT_OK;
	return print_first_result(cmd, lock, "evicted");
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

static const struct opt break_opts[] = {
	{ "force", 'f', NULL,
	  "the holders have stopped: let nobody wait for them" },
	{}
};

static const struct verb verbs[] = {
	{ "", lock_run, "NAME... -- COMMAND...",
	  "Run a command while holding the locks.", 1, GSOCK_LOCK_MAX,
	  run_opts },
	{ "show", lock_show, "NAME", "List the holders and waiters of a lock.",
	  1, 1, show_opts },
	{ "break", lock_break, "NAME", "Take a lock away from its holders.", 1,
	  1, break_opts },
	{ "list", lock_list, "", "List the locks that are held.", 0, 0 },
	{}
};

NOUN("lock", NULL, "cluster-wide locks and elections", verbs);
