// SPDX-License-Identifier: GPL-2.0
/*
 * gsock lock: run a command under locks. The rules L2 and L3 are in
 * tools/docs/toolkit.rst.
 *
 * The command and its descendants are the job. job_start() forks a supervisor, which
 * runs the command, and ends the job if a lock is lost (job.c). This process checks the
 * job's health, and renews the floating addresses and the watchdog. The kernel times
 * those two, and each renewal ends before the lock can pass on, so they need no
 * process to survive.
 *
 * With --follow, the check is that of a service which runs on all hosts. It then also runs
 * before the job, and the request is in the queue only while the check passes.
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
#include "address.h"
#include "health.h"
#include "job.h"
#include "lock_run.h"
#include "notify.h"
#include "parse.h"
#include "watchdog.h"

/* How long --store waits for the store. */
#define STORE_MS 10000
/* How often a request that waits checks what it is waiting for. */
#define WAIT_CHECK_MS 5000
/* Bytes in a token, with the space or NUL that follows it. */
#define TOKEN_MAX 33
/* How often the addresses are renewed and announced, and the watchdog is fed. */
#define RENEW_MS 1000
/*
 * The default stop time of a holder that has more to end than its processes. It is also
 * the least in which an address or a watchdog outlasts a renewal that is a second late.
 */
#define RESOURCE_STOP_MS 5000
/*
 * The times of --follow. The stop time just covers the shortest lifetime of an address, one
 * second, and the kernel's lateness in removing the address; see lifetime_for() in address.c.
 */
#define FOLLOW_STOP_MS 2800
#define FOLLOW_RENEW_MS 250
#define FOLLOW_TOLERANCE_MS 500
#define FOLLOW_TTL_MS 3000
/* SIGKILL precedes the end of the stop time by a quarter of that, but no more than this. */
#define KILL_MARGIN_MS 100
/* The time for feeding the watchdog, and for stopping it. */
#define WATCHDOG_MARGIN_MS 250
/* How long an unhealthy stand-by stays out of the queue. */
#define UNHEALTHY_PAUSE_MS 2000

/* How one turn as the holder has ended, besides the errors of the library. */
enum turn_end {
	TURN_COMPLETED,
	TURN_UNHEALTHY,
	/* Before the job was started, a stand-by was evicted, or its check has failed. */
	TURN_DECLINED,
	/* A message has been printed for these two. */
	TURN_SETUP_FAILED,
	TURN_RELEASE_FAILED,
};

/**
 * struct holder - a request for locks, and all that depends on them
 * @cmd: the command line
 * @follows: --follow was given
 * @specs: the locks, one for each argument
 * @times: the times that apply to all of them
 * @times.tolerance_ms: how long an outage may last
 * @times.stop_ms: the time from a loss until the next holder may start
 * @renew_ms: the interval of @renewal
 * @margin_ms: how long before the end of that time the job must have ended
 * @lock: the current request
 * @fds: its sockets, once it has been granted
 * @locks: what the job knows about it
 * @job: the job
 * @health: its health check
 * @healthy_at: when that has last succeeded, or when the job was started
 * @addresses: the floating addresses
 * @n_addresses: their number
 * @served_at: when all of them were last renewed on a working link
 * @announce_at: when they are announced next
 * @watchdog: the watchdog
 * @renewal: renews the addresses and the watchdog
 */
struct holder {
	struct cmd *cmd;
	bool follows;
	struct gsock_lock_spec specs[GSOCK_LOCK_MAX];
	struct {
		int tolerance_ms;
		int stop_ms;
	} times;
	int renew_ms;
	int margin_ms;
	struct gsock_lock *lock;
	int fds[GSOCK_LOCK_MAX];
	struct job_locks locks;
	struct job job;
	struct health health;
	uint64_t healthy_at;
	struct address *addresses;
	unsigned int n_addresses;
	uint64_t served_at;
	uint64_t announce_at;
	struct watchdog watchdog;
	struct kit_timer renewal;
};

/* ---- the options; these functions return 0 or an exit status ---- */

/* Apply the option @given, which is -x, -s or -c, to the names that follow it. */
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

/* Fill in an entry of @specs for each argument. */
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

static int read_follow(struct holder *holder)
{
	const struct cmd *cmd = holder->cmd;

	holder->follows = cmd_opt(cmd, "follow");
	if (!holder->follows)
		return 0;

	if (!cmd_opt(cmd, "check"))
		return cmd_error(cmd, EXIT_USAGE, "--follow needs --check");
	if (cmd_opt(cmd, "nonblock") || cmd_opt(cmd, "wait"))
		return cmd_error(
			cmd, EXIT_USAGE,
			"--follow waits without a limit: omit -n and -w");
	return 0;
}

static int read_times(struct holder *holder)
{
	const struct cmd *cmd = holder->cmd;
	bool kernel_ends = cmd_opt(cmd, "address") || cmd_opt(cmd, "watchdog");
	bool has_resource = kernel_ends || cmd_opt(cmd, "on-release");
	int tolerance_ms = holder->follows ? FOLLOW_TOLERANCE_MS :
					     GSOCK_LOCK_TOLERANCE_MS;
	int resource_stop_ms = RESOURCE_STOP_MS;
	int stop_ms, i;

	if (holder->follows && !cmd_opt(cmd, "watchdog"))
		resource_stop_ms = FOLLOW_STOP_MS;

	tolerance_ms = cmd_time(cmd, "tolerance", tolerance_ms);
	stop_ms = has_resource ? resource_stop_ms : GSOCK_LOCK_STOP_MS;
	stop_ms = cmd_time(cmd, "stop-time", stop_ms);
	if (!tolerance_ms || !stop_ms)
		return cmd_error(cmd, EXIT_USAGE,
				 "--tolerance and --stop-time must not be 0");
	if (kernel_ends && stop_ms < resource_stop_ms)
		return cmd_error(cmd, EXIT_USAGE,
				 "--address and --watchdog need a stop time of "
				 "at least %g s",
				 resource_stop_ms / 1e3);

	holder->times.tolerance_ms = tolerance_ms;
	holder->times.stop_ms = stop_ms;
	holder->renew_ms = stop_ms < RESOURCE_STOP_MS ? FOLLOW_RENEW_MS :
							RENEW_MS;
	holder->margin_ms = stop_ms / 4;
	if (holder->margin_ms > KILL_MARGIN_MS)
		holder->margin_ms = KILL_MARGIN_MS;

	/* Only a stop time that is stated keeps the locks after the death of gsock. */
	for (i = 0; i < cmd->argc; i++) {
		holder->specs[i].tolerance_ms = tolerance_ms;
		if (has_resource || cmd_opt(cmd, "stop-time"))
			holder->specs[i].stop_ms = stop_ms;
	}
	return 0;
}

static bool has_exclusive_lock(const struct holder *holder)
{
	int i;

	for (i = 0; i < holder->cmd->argc; i++)
		if (holder->specs[i].count == 1)
			return true;
	return false;
}

static int read_addresses(struct holder *holder)
{
	const struct cmd *cmd = holder->cmd;
	const struct given *given;
	int status;

	if (cmd_opt(cmd, "address") && !has_exclusive_lock(holder))
		return cmd_error(cmd, EXIT_USAGE,
				 "--address needs an exclusive lock");

	for (given = cmd->given; given->opt; given++) {
		unsigned int n = holder->n_addresses;

		if (strcmp(given->opt->name, "address"))
			continue;

		holder->addresses = check_alloc(reallocarray(
			holder->addresses, n + 1, sizeof(*holder->addresses)));
		status = address_init(&holder->addresses[n], cmd, given->value);
		if (status)
			return status;
		holder->n_addresses++;
	}
	return 0;
}

static int read_watchdog(struct holder *holder)
{
	struct watchdog *dog = &holder->watchdog;
	int earliest_reset_ms;

	dog->fd = -1;
	dog->path = cmd_opt(holder->cmd, "watchdog");
	if (!dog->path)
		return 0;

	/*
	 * The reset must precede the end of the stop time. An orderly stop must in turn
	 * precede the reset, even if the last feeding was long before the loss.
	 */
	dog->timeout_s =
		(holder->times.stop_ms - 2 * WATCHDOG_MARGIN_MS) / 1000;
	earliest_reset_ms = dog->timeout_s * 1000 - RENEW_MS;
	holder->margin_ms =
		holder->times.stop_ms - earliest_reset_ms + WATCHDOG_MARGIN_MS;

	/* A stand-by must not find out only at a failover that the device is unfit. */
	if (!watchdog_arm(dog, holder->cmd))
		return EX_OSERR;
	watchdog_disarm(dog);
	return 0;
}

static int read_options(struct holder *holder)
{
	int status;

	status = read_specs(holder->cmd, holder->specs);
	if (status)
		return status;
	status = read_follow(holder);
	if (status)
		return status;
	status = read_times(holder);
	if (status)
		return status;

	health_init(&holder->health, holder->cmd,
		    holder->follows ? FOLLOW_TTL_MS : HEALTH_TTL_MS);
	job_init(&holder->job, holder->cmd, holder->times.stop_ms);

	status = read_addresses(holder);
	if (status)
		return status;
	return read_watchdog(holder);
}

/* ---- the addresses and the watchdog ---- */

/* Return how long the holder may certainly go on acting; 0 if it has lost a lock. */
static int time_left(const struct holder *holder)
{
	uint64_t deadline = gsock_lock_deadline(holder->lock);
	uint64_t now = kit_now(holder->cmd->loop);

	if (gsock_lock_state(holder->lock) || deadline < now)
		return 0;
	return deadline - now;
}

static int renew_address(const struct holder *holder, struct address *addr)
{
	int err = address_locate(addr);

	if (err)
		return err;

	/* Each request to the kernel may block, so the time is read last. */
	return address_renew(addr, time_left(holder));
}

/* Renew what the time allows. Return 0, or an error and its address in *@failed. */
static int renew(struct holder *holder, const struct address **failed)
{
	int reset_ms = holder->watchdog.timeout_s * 1000 + WATCHDOG_MARGIN_MS;
	uint64_t now = kit_now(holder->cmd->loop);
	bool announces = now >= holder->announce_at;
	int err, result = 0;
	unsigned int i;

	/* Half an interval keeps jitter from postponing the announcement by a whole one. */
	if (announces)
		holder->announce_at = now + RENEW_MS - holder->renew_ms / 2;

	if (time_left(holder) >= reset_ms)
		watchdog_feed(&holder->watchdog);

	for (i = 0; i < holder->n_addresses; i++) {
		err = renew_address(holder, &holder->addresses[i]);
		if (!err && announces)
			address_announce(&holder->addresses[i]);
		if (err) {
			*failed = &holder->addresses[i];
			result = err;
		}
	}

	if (!result)
		holder->served_at = kit_now(holder->cmd->loop);
	return result;
}

static void report_address(const struct cmd *cmd, const struct address *addr,
			   int err)
{
	cmd_error(cmd, 0, "giving up the lock: cannot serve %s on %s: %s",
		  addr->text, addr->device, strerror(-err));
}

static void renewal_due(struct kit_timer *timer)
{
	struct holder *holder = container_of(timer, struct holder, renewal);
	struct gsock_loop *loop = holder->cmd->loop;
	const struct address *failed;
	uint64_t outage_ms;
	int err;

	kit_timer_start(loop, timer, holder->renew_ms);
	err = renew(holder, &failed);
	if (!err || err == -ETIME || job_reason(&holder->job))
		return;

	/* The cluster may use another link, so the lock alone would not move the address. */
	outage_ms = kit_now(loop) - holder->served_at;
	if (outage_ms > (uint64_t)holder->times.tolerance_ms + RENEW_MS) {
		report_address(holder->cmd, failed, err);
		job_stop(&holder->job, JOB_UNHEALTHY, JOB_NO_DEADLINE);
	}
}

/*
 * Remove the addresses, and stop the watchdog. If the resource may still be in use, the
 * watchdog is left to reset the machine.
 */
static void withdraw(struct job_locks *locks, bool released)
{
	struct holder *holder = container_of(locks, struct holder, locks);
	unsigned int i;
	int err;

	kit_timer_stop(holder->cmd->loop, &holder->renewal);

	for (i = 0; i < holder->n_addresses; i++) {
		err = address_remove(&holder->addresses[i]);

		/* Without a release of the locks, the next holder waits for its expiry. */
		if (err)
			exit(cmd_error(
				holder->cmd, EX_OSERR, "cannot remove %s: %s",
				holder->addresses[i].text, strerror(-err)));
	}

	if (released)
		watchdog_disarm(&holder->watchdog);
}

/* Arm the watchdog, and add the addresses. Return 0 or an enum turn_end. */
static int take_over(struct holder *holder)
{
	const struct address *failed;
	int err;

	if (!holder->n_addresses && !holder->watchdog.path)
		return 0;
	if (!watchdog_arm(&holder->watchdog, holder->cmd))
		return TURN_SETUP_FAILED;

	holder->announce_at = 0;
	err = renew(holder, &failed);
	if (err) {
		report_address(holder->cmd, failed, err);
		withdraw(&holder->locks, true);
		return TURN_UNHEALTHY;
	}

	holder->renewal.fn = renewal_due;
	kit_timer_start(holder->cmd->loop, &holder->renewal, holder->renew_ms);
	return 0;
}

/* ---- the check of a stand-by, with --follow ---- */

/* Return the result of a run that has ended, or else step the loop once. */
static enum health_result step_check(struct holder *holder)
{
	uint64_t now = kit_now(holder->cmd->loop);
	enum health_result result;
	int timeout_ms;

	result = health_step(&holder->health, &holder->job, now, &timeout_ms);
	if (result == HEALTH_NO_RESULT)
		job_step_helper(&holder->job, timeout_ms);
	return result;
}

static bool next_check_passes(struct holder *holder)
{
	enum health_result result;

	do {
		result = step_check(holder);
	} while (result == HEALTH_NO_RESULT);
	return result == HEALTH_PASSED;
}

/* Stay out of the queue until the check passes. */
static void await_health(struct holder *holder)
{
	/* The service may start only after this process has reported to systemd. */
	notify_status("stand-by", "not queued until the check passes");
	job_catch_helper(&holder->job);
	if (next_check_passes(holder))
		return;

	cmd_error(holder->cmd, 0,
		  "the check fails; not queueing until it passes");
	while (!next_check_passes(holder))
		;
	cmd_error(holder->cmd, 0, "the check passes; queueing");
}

/* Check again after the grant, since the holder's fault may have hit this host too. */
static bool confirm_health(struct holder *holder)
{
	bool passes;

	health_restart(&holder->health, &holder->job);
	passes = next_check_passes(holder);

	/* The supervisor must not inherit a further run. */
	if (passes)
		health_restart(&holder->health, &holder->job);
	return passes;
}

/* ---- one turn as the holder ---- */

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

	err = gsock_kv_txn(kv, &op, 1, 0, STORE_MS, &result);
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

/* Return what @lock waits for if an operator could end that wait, and otherwise NULL. */
static const char *unusual_wait(struct cmd *cmd, struct gsock_lock *lock)
{
	const char *text = gsock_lock_waits_for(lock);

	/* The loop has reported that already. */
	if (!strcmp(text, KIT_NOT_CONFIGURED))
		return NULL;
	if (kit_lacks_quorum(cmd->loop))
		return "waiting for a quorum; see 'gsockctl status'";
	return strstr(text, "break --force") ? text : NULL;
}

/* Wait for the grant, and report each unusual wait once. Return 0, TURN_DECLINED or -errno. */
static int await_grant(struct holder *holder)
{
	struct gsock_lock *lock = holder->lock;
	struct cmd *cmd = holder->cmd;
	uint64_t next_check = kit_now(cmd->loop) + WAIT_CHECK_MS;
	bool reported = false;
	const char *wait;

	notify_status("stand-by", NULL);
	while (gsock_lock_state(lock) == -EINPROGRESS) {
		if (kit_now(cmd->loop) >= next_check) {
			next_check = kit_now(cmd->loop) + WAIT_CHECK_MS;
			wait = unusual_wait(cmd, lock);
			notify_status("stand-by", wait);
			if (wait && !reported)
				cmd_error(cmd, 0, "%s", wait);
			reported = wait;
		}

		if (!holder->follows)
			cmd_step(cmd, WAIT_CHECK_MS);
		else if (step_check(holder) == HEALTH_FAILED)
			return TURN_DECLINED;
	}

	if (holder->follows && !gsock_lock_state(lock) &&
	    !confirm_health(holder))
		return TURN_DECLINED;
	return gsock_lock_state(lock);
}

/* Return when the job must have ended, now that a lock is lost. */
static uint64_t job_deadline(struct job_locks *locks)
{
	struct holder *holder = container_of(locks, struct holder, locks);
	uint64_t deadline = gsock_lock_deadline(holder->lock);
	uint64_t margin = holder->margin_ms;

	return deadline > margin ? deadline - margin : 0;
}

/* Stop the job if no check has succeeded for a time to live. Return the next timeout. */
static int check_health(struct holder *holder)
{
	struct health *health = &holder->health;
	uint64_t now = kit_now(holder->cmd->loop);
	enum health_result result;
	int timeout_ms;

	result = health_step(health, &holder->job, now, &timeout_ms);
	if (result == HEALTH_PASSED)
		holder->healthy_at = now;

	if (result == HEALTH_FAILED &&
	    now >= holder->healthy_at + health->ttl_ms) {
		cmd_error(holder->cmd, 0,
			  "giving up the lock: no check has succeeded for %g s",
			  health->ttl_ms / 1e3);
		job_stop(&holder->job, JOB_UNHEALTHY, JOB_NO_DEADLINE);
	}
	return timeout_ms;
}

static void run_job(struct holder *holder)
{
	struct job *job = &holder->job;

	job_start(job, &holder->locks);
	holder->healthy_at = kit_now(holder->cmd->loop);

	do {
		if (gsock_lock_state(holder->lock))
			job_stop(job, JOB_LOST, job_deadline(&holder->locks));
		notify_status(job_reason(job) ? "stopping" : "primary", NULL);
	} while (job_step(job, check_health(holder)));

	/* A run from this turn says nothing about the next. */
	health_restart(&holder->health, job);
}

/* Use the locks that have been granted. Return an enum turn_end, or -errno. */
static int hold(struct holder *holder)
{
	struct job *job = &holder->job;
	int err, lost;

	err = prepare_job(holder->cmd, holder->lock, holder->fds);

	/*
	 * A token from a store is valid only if the locks are still held after it was
	 * drawn. It could otherwise be higher than the token of the next holder (L2).
	 */
	lost = gsock_lock_wait(holder->lock, 0);
	if (lost)
		return lost;
	if (err)
		return err;

	/* A signal must not leave an address behind, or the watchdog armed. */
	job_catch_signals(job);
	err = take_over(holder);
	if (err)
		return err;

	run_job(holder);
	if (!job_released(job))
		return cmd_error(holder->cmd, TURN_RELEASE_FAILED,
				 "the release command has failed, so the next "
				 "holder waits for the stop time");

	/* The command may have run into a loss that has not been read yet. */
	lost = gsock_lock_wait(holder->lock, 0);
	if (lost)
		return lost;
	return job_reason(job) == JOB_UNHEALTHY ? TURN_UNHEALTHY :
						  TURN_COMPLETED;
}

static bool stands_by(struct cmd *cmd)
{
	return cmd_opt(cmd, "stand-by") || cmd_opt(cmd, "follow");
}

/* Acquire the locks, use them and release them. Return an enum turn_end, or -errno. */
static int take_turn(struct holder *holder, int timeout_ms)
{
	struct cmd *cmd = holder->cmd;
	int result;

	if (holder->follows)
		await_health(holder);

	result = gsock_lock_request(cmd->loop, holder->specs, cmd->argc,
				    timeout_ms, NULL, NULL, &holder->lock);
	if (result)
		return result;

	result = await_grant(holder);
	if (!result) {
		result = hold(holder);
	} else if (result == -ECONNRESET && stands_by(cmd)) {
		/* An evicted holder queues again, and must not be left without a stand-by. */
		cmd_failed(cmd);
		result = TURN_DECLINED;
	}

	/* A release asserts that the resource is no longer in use. */
	if (result != TURN_RELEASE_FAILED)
		gsock_lock_release(holder->lock);
	return result;
}

/* Keep a lone host from restarting its command without a break. */
static void pause_unhealthy(struct cmd *cmd)
{
	uint64_t end = kit_now(cmd->loop) + UNHEALTHY_PAUSE_MS;
	uint64_t now;

	notify_status("stand-by", "has just given the lock up");
	while ((now = kit_now(cmd->loop)) < end)
		cmd_step(cmd, end - now);
}

int lock_run(struct cmd *cmd)
{
	int timeout = cmd_opt(cmd, "nonblock") ? 0 : cmd_time(cmd, "wait", -1);
	int conflict = cmd_num(cmd, "conflict-exit-code", 0, 255, 1);
	static struct holder holder;
	int result;

	holder.cmd = cmd;
	result = read_options(&holder);
	if (result)
		return result;

	holder.locks = (struct job_locks){
		.fds = holder.fds,
		.n = cmd->argc,
		.stop_ms = holder.times.stop_ms - holder.margin_ms,
		.on_release = cmd_opt(cmd, "on-release"),
		.deadline = job_deadline,
		.cleanup = withdraw,
	};
	notify_start(cmd);

	for (;;) {
		result = take_turn(&holder, timeout);
		if (result == TURN_DECLINED)
			continue;
		if (result == -ENOLCK)
			cmd_failed(cmd);
		else if (result != TURN_UNHEALTHY)
			break;

		/* The locks were lost or given up. With --stand-by, queue for them again. */
		if (!stands_by(cmd) || holder.job.stopping)
			return EX_TEMPFAIL;
		job_reset(&holder.job);
		if (result == TURN_UNHEALTHY)
			pause_unhealthy(cmd);
	}

	switch (result) {
	case TURN_COMPLETED:
		return job_status(&holder.job);
	case TURN_SETUP_FAILED:
		return EX_OSERR;
	case TURN_RELEASE_FAILED:
		return EX_SOFTWARE;
	case -EAGAIN:
		/* Like flock(1), be silent about a conflict: cron would mail the message. */
		if (cmd_opt(cmd, "verbose"))
			cmd_failed(cmd);
		return conflict;
	default:
		return cmd_failed_with(cmd, result);
	}
}

const struct opt lock_run_opts[] = {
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
	{ "tolerance", 0, "TIME", "keep the lock through an outage (1s)" },
	{ "stop-time", 0, "TIME", "time to stop after losing the lock" },
	JOB_GRACE_OPT,
	{ "check", 0, "SCRIPT", "give the lock up unless this succeeds" },
	{ "follow", 0, NULL,
	  "stand by, but queue only while the check passes" },
	{ "ttl", 0, "TIME", "how long a successful check lasts (10s)" },
	{ "on-release", 0, "SCRIPT", "run this however the command ends" },
	{ "address", 0, "ADDRESS", "have this IP address while holding" },
	{ "watchdog", 0, "DEVICE", "reset the machine if the holder hangs" },
	{}
};
