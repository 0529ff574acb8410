/* SPDX-License-Identifier: GPL-2.0 */
/*
 * A job is a command with all its descendants, none of which may outlive gsock or its
 * locks (rule L3 of toolkit.rst). The process that the user has started, the front, has
 * the sockets and the event loop. It forks a supervisor, which is the parent of the
 * command. Each kills the job when the other dies.
 */
#ifndef GSOCK_JOB_H
#define GSOCK_JOB_H

#include <signal.h>
#include "cmd.h"

/**
 * struct job - the state of the front, of which the supervisor has a copy
 * @cmd: the command line
 * @grace_ms: the time from SIGTERM to SIGKILL when the job is ended
 * @front: the front
 * @group: its process group
 * @terminal: it has a controlling terminal
 * @mask: the signal mask that gsock was started with
 * @tether: a socket pair. The job inherits end 0, whose queue holds references to the
 *	lock sockets. When end 1 closes, the kernel kills the job's process group.
 * @pid: the child, which is the supervisor or the command; 0 after it has ended
 * @status: its wait status
 * @stopping: the last SIGINT or SIGTERM that has asked gsock to end, or 0
 * @helper: a further child of the front, or 0 after it has ended
 * @helper_ok: that child has exited with status 0
 */
struct job {
	struct cmd *cmd;
	int grace_ms;
	pid_t front;
	pid_t group;
	bool terminal;
	sigset_t mask;
	int tether[2];
	pid_t pid;
	int status;
	int stopping;
	pid_t helper;
	bool helper_ok;
};

/* Prepare @job. Exit if this system cannot supervise a command. */
void job_init(struct job *job, struct cmd *cmd, int grace_ms);
/* Start @argv as @job->helper, in a process group of its own. Exit if fork(2) fails. */
void job_start_helper(struct job *job, char *const argv[]);
/*
 * Start the command. The job keeps the @n sockets @fds open, and ends when one of them
 * is suspended or evicted. Exit on failure.
 */
void job_start(struct job *job, const int *fds, unsigned int n);
/* Step the loop, and pass a signal on. Return false when job_end() is due. */
bool job_step(struct job *job, int timeout_ms);
/* End what is left of the job, and wait for that. */
void job_end(struct job *job);
/* After job_end(), react to signals as before job_start(). */
void job_reset(struct job *job);
/* After job_end(), return the command's exit status, or die of SIGINT as it did. */
int job_status(struct job *job);

#endif /* GSOCK_JOB_H */
