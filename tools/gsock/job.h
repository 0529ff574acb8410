/* SPDX-License-Identifier: GPL-2.0 */
/*
 * A job is a command with all its descendants, none of which may outlive gsock or its
 * locks (rule L3 of toolkit.rst). The process that the user has started, the front,
 * forks a supervisor, which does the work. Each kills the job when the other dies.
 */
#ifndef GSOCK_JOB_H
#define GSOCK_JOB_H

#include <signal.h>
#include "cmd.h"

/**
 * struct job - the supervisor's state
 * @cmd: the command line
 * @front: the parent process
 * @group: its process group
 * @mask: the signal mask that gsock was started with
 * @tether: a socket pair. The front and the job share end 0, whose queue holds
 *	references to the lock sockets. Only the supervisor has end 1.
 * @pid: the command, or 0 after it has ended
 * @status: its exit status, or 128 plus the signal
 * @stopping: a signal has asked gsock to end
 * @helper: a further child of the caller, or 0 after it has ended
 * @helper_ok: that child has exited with status 0
 */
struct job {
	struct cmd *cmd;
	pid_t front;
	pid_t group;
	sigset_t mask;
	int tether[2];
	pid_t pid;
	int status;
	bool stopping;
	pid_t helper;
	bool helper_ok;
};

/* Fork. Only the supervisor returns, and the front ends with its exit status. */
void job_init(struct job *job, struct cmd *cmd);
/* Run @argv in process group @group, or in its own for 0. Exit if fork(2) fails. */
pid_t job_spawn(struct job *job, char *const argv[], pid_t group);
/* Start the command. The job keeps the @n sockets @fds open. Exit on failure. */
void job_start(struct job *job, const int *fds, unsigned int n);
/* Step the loop, and pass a signal on. Return false when job_end() is due. */
bool job_step(struct job *job, int timeout_ms);
/* End what is left of the job: SIGTERM, and after @grace_ms SIGKILL. Wait for that. */
void job_end(struct job *job, int grace_ms);
/* After job_end(), react to signals as before job_start(). */
void job_reset(struct job *job);

#endif /* GSOCK_JOB_H */
