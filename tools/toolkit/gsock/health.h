/* SPDX-License-Identifier: GPL-2.0 */
/* The health check of a job: the options --check and --ttl. */
#ifndef GSOCK_HEALTH_H
#define GSOCK_HEALTH_H

#include "job.h"

#define HEALTH_TTL_MS 10000

/**
 * struct health - a script that runs as the helper of a job, three times per time to live
 * @script: the shell command, or NULL
 * @ttl_ms: how long a success lasts, which is also the time limit of a run
 * @running: a run has been started, and its result has not been returned
 * @started: when the last run was started
 * @due: when to kill the current run, or to start the next
 */
struct health {
	const char *script;
	int ttl_ms;
	bool running;
	uint64_t started;
	uint64_t due;
};

enum health_result { HEALTH_NO_RESULT, HEALTH_PASSED, HEALTH_FAILED };

/* Read the options. Exit with EXIT_USAGE if they are invalid. */
void health_init(struct health *health, const struct cmd *cmd,
		 int default_ttl_ms);
/* Discard the current run, so that the next result is that of a run which starts later. */
void health_restart(struct health *health, struct job *job);
/*
 * Finish, kill or start a run as needed; call this before each job_step(). Return the
 * result of a run that has just ended. Set *@timeout_ms to the time until the next call,
 * or to -1. No check runs once the job has been asked to end. @now is from kit_now(); a caller
 * that compares the result with a deadline of its own must use the same reading.
 */
enum health_result health_step(struct health *health, struct job *job,
			       uint64_t now, int *timeout_ms);

#endif /* GSOCK_HEALTH_H */
