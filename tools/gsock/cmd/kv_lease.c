// SPDX-License-Identifier: GPL-2.0
/* gsock kv lease and gsock kv hold: grant, renew and revoke leases. */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "kv.h"

#define HOLD_TTL_MS 10000
#define RENEW_RETRY_MS 100
#define REVOKE_TIMEOUT_MS 2000

/* Renews a lease after each third of its time to live, until an @error. */
struct keeper {
	struct cmd *cmd;
	struct gsock_kv *kv;
	struct gsock_kv_op renew;
	struct kit_timer timer;
	int error;
};

static void renewed(void *arg, const struct gsock_kv_result *result)
{
	struct keeper *k = arg;

	/* The outcome is unknown, but a second renewal does no harm. */
	if (result->error == -ETIMEDOUT) {
		kit_timer_start(k->cmd->loop, &k->timer, RENEW_RETRY_MS);
		return;
	}

	k->error = result->error;
	if (result->count)
		kit_timer_start(k->cmd->loop, &k->timer,
				result->items->version / 3 + 1);
}

static void renew(struct kit_timer *timer)
{
	struct keeper *k = container_of(timer, struct keeper, timer);

	k->error = gsock_kv_start(k->kv, &k->renew, 1, 0, -1, renewed, k);
}

/* Begin to renew the lease that @granted returns. */
static void keep(struct keeper *k, const struct gsock_kv_result *granted)
{
	k->renew.type = GSOCK_KV_RENEW;
	k->renew.lease = granted->count ? granted->items->lease : 0;
	k->timer.fn = renew;
	renewed(k, granted);
}

/* Return the operation for a verb of "gsock kv lease", or 0 if there is no such verb. */
static int lease_op_type(const char *verb)
{
	if (!strcmp(verb, "grant"))
		return GSOCK_KV_GRANT;
	if (!strcmp(verb, "renew") || !strcmp(verb, "keep"))
		return GSOCK_KV_RENEW;
	if (!strcmp(verb, "revoke"))
		return GSOCK_KV_REVOKE;
	if (!strcmp(verb, "list"))
		return GSOCK_KV_LEASES;
	return 0;
}

static void print_leases(const struct cmd *cmd, int type,
			 const struct gsock_kv_result *r)
{
	size_t i;

	if (cmd->json) {
		kv_print_result(cmd, r);
		return;
	}

	/* The version of a lease is its remaining time, in milliseconds. */
	for (i = 0; i < r->count; i++) {
		if (type == GSOCK_KV_GRANT)
			printf("%" PRIu64 "\n", r->items[i].lease);
		else if (type == GSOCK_KV_LEASES)
			printf("%" PRIu64 " %.1fs\n", r->items[i].lease,
			       r->items[i].version / 1e3);
	}
}

int kv_verb_lease(struct cmd *cmd)
{
	const char *verb = cmd->argv[0];
	const char *value = cmd->argv[1];
	int type = lease_op_type(verb);
	struct opt opt = { type == GSOCK_KV_GRANT ? "ttl" : "lease" };
	struct given given[2] = { { value ? &opt : NULL, value } };
	struct keeper k = { cmd, kv_open(cmd) };
	struct cmd argument = *cmd;
	struct gsock_kv_result *r;

	if (!type || (type != GSOCK_KV_LEASES && !value))
		return cmd_error(cmd, EXIT_USAGE, "expected %s",
				 cmd->verb->syntax);

	/* Parse the argument like the option of put that has the same meaning. */
	argument.given = given;
	r = kv_run(cmd, k.kv, kv_make_op(&argument, type, "", NULL));
	print_leases(cmd, type, r);

	if (!strcmp(verb, "keep")) {
		keep(&k, r);
		while (!k.error && !fflush(stdout))
			kv_step(cmd, k.kv);
	}
	kv_check(cmd, k.error);
	return EXIT_OK;
}

/* Run the command, and end it if the lease ends. Return its exit status. */
static int supervise(struct keeper *k)
{
	struct cmd *cmd = k->cmd;
	bool lost = false;
	pid_t pid = fork();
	int status, sig;
	sigset_t none;

	if (pid < 0)
		return cmd_error(cmd, EXIT_REFUSED, "cannot fork: %m");
	if (!pid) {
		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL);
		execvp(cmd->command[0], cmd->command);
		_exit(cmd_error(cmd, errno == ENOENT ? 127 : 126,
				"cannot run '%s': %m", cmd->command[0]));
	}

	/* Pass signals on to the command, and terminate it once if the lease is lost. */
	while (waitpid(pid, &status, WNOHANG) != pid) {
		sig = kv_step(cmd, k->kv);
		if (sig && sig != SIGCHLD)
			kill(pid, sig);
		if (k->error && !lost) {
			lost = true;
			cmd_failed(cmd);
			kill(pid, SIGTERM);
		}
	}

	if (lost)
		return EXIT_NO;
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int kv_verb_hold(struct cmd *cmd)
{
	struct gsock_kv_op op =
		kv_make_op(cmd, GSOCK_KV_PUT, cmd->argv[0], cmd->argv[1]);
	struct keeper k = { cmd, kv_open(cmd) };
	int status;

	if (!op.num)
		op.num = HOLD_TTL_MS;
	keep(&k, kv_run(cmd, k.kv, op));

	/* An ignored SIGCHLD is inherited, and would discard the exit status. */
	signal(SIGCHLD, SIG_DFL);
	cmd_catch(cmd, SIGCHLD);
	cmd_catch(cmd, SIGHUP);
	cmd_catch(cmd, SIGINT);
	cmd_catch(cmd, SIGTERM);
	status = supervise(&k);

	kit_timer_stop(cmd->loop, &k.timer);
	gsock_kv_cancel(k.kv, &k);

	/* If this fails, the lease still ends by itself. */
	k.renew.type = GSOCK_KV_REVOKE;
	gsock_kv_txn(k.kv, &k.renew, 1, 0, REVOKE_TIMEOUT_MS, NULL);
	return status;
}
