/* SPDX-License-Identifier: GPL-2.0 */
/*
 * A job is a command with all its descendants, none of which may outlive gsock or its
 * locks (rule L3 of toolkit.rst). The process that the user has started, the front, has
 * the sockets and the event loop. It forks a supervisor, which is the parent of the
 * command. Each ends the job when the other dies.
 *
 * A verb calls job_init() and job_start(), and then job_step() until that returns false.
 * All times are in milliseconds, on the clock of kit_now().
 */
#ifndef GSOCK_JOB_H
#define GSOCK_JOB_H

#include <signal.h>
#include "cmd.h"

/* The option that job_init() reads, for the table of each verb that runs a job. */
#define JOB_GRACE_OPT \
	{ "grace", 0, "TIME", "time from SIGTERM to SIGKILL (10s)" }

#define JOB_NO_DEADLINE UINT64_MAX

/* Why a job ends. The first reason stays, except that a loss replaces any other. */
enum job_reason {
	JOB_RUNS,
	/* The command has ended by itself. */
	JOB_EXITED,
	/* It has ended after gsock had got SIGINT or SIGTERM. */
	JOB_STOPPED,
	/* The health check has failed, or an address cannot be served. */
	JOB_UNHEALTHY,
	/* The lock, the lease or the listing was lost. */
	JOB_LOST,
	/* The front or the supervisor has died. */
	JOB_KILLED,
};

/**
 * struct job_locks - the locks under which a job runs
 * @fds: their sockets, which the job keeps open
 * @n: the number of @fds, up to GSOCK_LOCK_MAX
 * @stop_ms: the time from the loss of a lock until the job and @on_release must have ended
 * @on_release: a shell command that runs when the job has ended, or NULL. It gets the
 *	second half of @stop_ms.
 * @deadline: after the loss of a lock, returns when that time ends; runs in both processes
 * @cleanup: runs after @on_release, in the front, or in the supervisor if the front has
 *	died; or NULL. It can run twice.
 */
struct job_locks {
	const int *fds;
	unsigned int n;
	int stop_ms;
	const char *on_release;
	uint64_t (*deadline)(struct job_locks *locks);
	void (*cleanup)(struct job_locks *locks, bool released);
};

/**
 * struct job - the state of the front, of which the supervisor has a copy
 * @cmd: the command line
 * @grace_ms: the time from SIGTERM to SIGKILL, unless a deadline comes earlier
 * @front: the front
 * @group: its process group; 0 if the leader is outside this PID namespace
 * @terminal: it has a controlling terminal
 * @mask: the signal mask that gsock was started with
 * @locks: the argument of job_start()
 * @shared: the state that both processes change
 * @tether: a socket pair. The job inherits end 0, whose queue holds references to the
 *	lock sockets. When end 1 closes, the kernel kills the job's process group.
 * @trigger: a pipe. The release command starts when it has a line, or no writer.
 * @pid: the child, which is the supervisor or the command; 0 after it has ended
 * @status: its wait status
 * @stopping: the last SIGINT or SIGTERM that has asked gsock to end, or 0
 * @helper: a further child of the front, or 0 after it has ended
 * @helper_ok: that child has exited with status 0
 * @helper_group: its process group, or 0 after job_end_helper()
 * @helper_tether: when this descriptor closes, the kernel kills that group
 */
struct job {
	struct cmd *cmd;
	int grace_ms;
	pid_t front;
	pid_t group;
	bool terminal;
	sigset_t mask;
	struct job_locks *locks;
	struct job_shared *shared;
	int tether[2];
	int trigger[2];
	pid_t pid;
	int status;
	int stopping;
	pid_t helper;
	bool helper_ok;
	pid_t helper_group;
	int helper_tether;
};

/*
 * Prepare @job. Without --grace, the grace time is 10 s, or @min_grace_ms if that is
 * longer. Exit if the option is invalid, or if this system cannot supervise a command.
 */
void job_init(struct job *job, struct cmd *cmd, int min_grace_ms);
/* From now on, hold back the signals that are passed on, until the command can get them. */
void job_catch_signals(struct job *job);
/* Start the command. @locks may be NULL, and must outlast the job. Exit on failure. */
void job_start(struct job *job, struct job_locks *locks);
/* Step the loop, and pass a signal on. Return false when all of the job has ended. */
bool job_step(struct job *job, int timeout_ms);
/*
 * Send SIGTERM to the job, unless it is already ending. It and its release command are
 * to have ended by @deadline, which a later call can only bring forward.
 */
void job_stop(struct job *job, enum job_reason reason, uint64_t deadline);
/* Return why the job is ending or has ended, or JOB_RUNS. */
enum job_reason job_reason(const struct job *job);

/* Start the shell command @script as @job->helper. Exit if fork(2) fails. */
void job_start_helper(struct job *job, const char *script);
/* Before job_start(): prepare for job_step_helper(). Other signals keep their effect. */
void job_catch_helper(struct job *job);
/* Before job_start(): step the loop, and collect a helper that has ended. */
void job_step_helper(struct job *job, int timeout_ms);
/* Kill the process group of the helper, if there is one. */
void job_end_helper(struct job *job);

/* After the end of the job: return false if the release command has failed. */
bool job_released(const struct job *job);
/* After the end of the job: forget its reason, and react to signals as at first. */
void job_reset(struct job *job);
/* After the end of the job: return the command's exit status, or die of SIGINT as it did. */
int job_status(struct job *job);

#endif /* GSOCK_JOB_H */
