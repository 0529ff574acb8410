// SPDX-License-Identifier: GPL-2.0
/* Run the health check of a job; see health.h. */
#include <stdlib.h>
#include "health.h"

#define TTL_MIN_MS 100
#define CHECKS_PER_TTL 3

void health_init(struct health *health, const struct cmd *cmd,
		 int default_ttl_ms)
{
	*health = (struct health){ .script = cmd_opt(cmd, "check") };

	if (!health->script) {
		if (cmd_opt(cmd, "ttl"))
			exit(cmd_error(cmd, EXIT_USAGE, "--ttl needs --check"));
		return;
	}

	health->ttl_ms = cmd_time(cmd, "ttl", default_ttl_ms);
	if (health->ttl_ms < TTL_MIN_MS)
		exit(cmd_error(cmd, EXIT_USAGE, "--ttl must be at least %d ms",
			       TTL_MIN_MS));
}

/* End the current run, including the processes that it has left behind. */
static void end_run(struct health *health, struct job *job)
{
	job_end_helper(job);
	health->running = false;
	health->due = health->started + health->ttl_ms / CHECKS_PER_TTL;
}

void health_restart(struct health *health, struct job *job)
{
	end_run(health, job);
	health->due = 0;
}

enum health_result health_step(struct health *health, struct job *job,
			       uint64_t now, int *timeout_ms)
{
	enum health_result result = HEALTH_NO_RESULT;

	*timeout_ms = -1;
	if (!health->script || job_reason(job) || job->stopping) {
		end_run(health, job);
		return HEALTH_NO_RESULT;
	}

	if (health->running && !job->helper) {
		result = job->helper_ok ? HEALTH_PASSED : HEALTH_FAILED;
		end_run(health, job);
	} else if (health->running && now >= health->due) {
		/* The script may hang in the kernel, so do not wait for its death. */
		result = HEALTH_FAILED;
		end_run(health, job);
	}

	if (!health->running && now >= health->due) {
		job_start_helper(job, health->script);
		health->running = true;
		health->started = now;
		health->due = now + health->ttl_ms;
	}

	*timeout_ms = health->due - now;
	return result;
}
