// SPDX-License-Identifier: GPL-2.0
/* What a program and its clients see of a recovery: rules N1 to N3 of toolkit.rst. */
#include "backup/recovery.h"
#include "replica.h"

#define HOSTS 3

static void kill_all(void)
{
	int i;

	for (i = 0; i < HOSTS; i++)
		sim_kill(bed->host[i].proc);
}

static void start_all(void)
{
	int i;

	for (i = 0; i < HOSTS; i++)
		host_start(i);
}

/* Write once, and return the index. */
static uint64_t next_index(void)
{
	struct job *job = start_write(0, RECOVERY_MS);

	SIM_CHECK(!await(job));
	return job->index;
}

/* Run only the replica @i, and return the result of forcing it. */
static struct job *force(int i)
{
	struct job *job;

	kill_all();
	host_start(i);
	sim_run(3000);
	job = start_admin(STORE_FORCE, sim_node(i)->name, 5000);
	await(job);
	return job;
}

static void renumber_main(struct sim_proc *p)
{
	struct recovery_options options = { bed_next_number(), 10000 };

	*(int *)p->arg = store_renumber(p->loop, "s", &options);
}

static int *start_renumber(void)
{
	int *result = sim_alloc(sizeof(*result));

	*result = 1;
	sim_spawn(sim_node(HOSTS), "operator", renumber_main, result);
	return result;
}

static int renumber(void)
{
	int *result = start_renumber();

	SIM_AWAIT(*result != 1, RECOVERY_MS);
	return *result;
}

/* Each disk lacks what the store before it has handed out. */
SIM_SCENARIO(numbers, forced_twice)
{
	uint64_t last, index;
	int i;

	bed_start(HOSTS, HOSTS);
	writes(2);
	sim_kill(bed->host[2].proc);
	writes(5);
	last = next_index();
	bed->may_fail = bed->may_forget = true;

	for (i = 2; i > 0; i--) {
		SIM_CHECK(!force(i)->error);
		index = next_index();
		SIM_CHECK(index > last);
		writes(5);
		last = next_index();
		SIM_CHECK(bed->stale_errors == 3 - i);
	}
}

/* The request is repeated, and finds a copy of a disk that an earlier one has forced. */
SIM_SCENARIO(numbers, copy_of_a_forced_disk)
{
	struct job *job;
	uint64_t last;

	bed_start(HOSTS, HOSTS);
	bed->may_fail = bed->may_forget = true;
	SIM_CHECK(!force(0)->error);
	last = next_index();

	kill_all();
	sim_node(0)->files_copied = true;
	host_start(0);
	sim_run(3000);
	sim_pause(bed->host[0].proc);
	job = start_admin(STORE_FORCE, "n0", 20000);
	sim_run(100);
	kill_all();
	host_start(0);
	SIM_CHECK(!await(job) && next_index() > last);
}

SIM_SCENARIO(numbers, clock_is_behind)
{
	struct job *job;
	uint64_t last;

	bed_start(HOSTS, HOSTS);
	SIM_CHECK(!renumber());
	last = next_index();

	bed->clock_lag = 5000;
	SIM_CHECK(renumber() == -ERANGE);
	job = force(0);
	SIM_CHECK(job->error == -EINVAL && strstr(job->text, "--number"));

	bed->clock_lag = 0;
	SIM_CHECK(!force(0)->error && next_index() > last);
}

/* Other clients may have written so much that the index is higher than before. */
SIM_SCENARIO(numbers, rolled_back)
{
	struct sim_disk *copies[HOSTS];
	uint64_t last;
	int i;

	bed_start(HOSTS, HOSTS);
	writes(2);
	sim_run(200);
	for (i = 0; i < HOSTS; i++)
		copies[i] = sim_disk_copy(sim_node(i));

	/* The client's term is one that the copies have, or a later one. */
	if (sim->seed % 2) {
		kill_all();
		start_all();
	}
	writes(5);
	last = next_index();

	kill_all();
	bed->may_forget = true;
	for (i = 0; i < HOSTS; i++)
		sim_disk_replace(sim_node(i), copies[i]);
	start_all();
	if (sim->seed % 4 >= 2) {
		bed_load(2);
		SIM_AWAIT(bed->host[0].durable > last + 5, RECOVERY_MS);
	}
	writes(2);
	SIM_CHECK(bed->stale_errors == 1);

	last = next_index();
	SIM_CHECK(!renumber());
	SIM_CHECK(next_index() > last + 1000 && bed->stale_errors == 2);
}

/* A restart is no recovery, and no client gets an error for it. */
SIM_SCENARIO(numbers, restart_goes_unnoticed)
{
	int round;

	bed_start(HOSTS, HOSTS);
	for (round = 0; round < 3; round++) {
		writes(2);
		kill_all();
		start_all();
	}
	bed_finish();
	SIM_CHECK(!bed->stale_errors);
}

/* The very first call of a client is executed, and the store is gone before it replies. */
SIM_SCENARIO(numbers, first_call_is_not_repeated)
{
	struct job *job;
	int i;

	bed_start(HOSTS, HOSTS);
	for (i = 0; i < HOSTS; i++)
		sim_node(i)->sync_min_ms = 100;
	job = start_write(0, -1);
	SIM_AWAIT(bed_executed(job), 5000);
	sim_pause(bed->client);
	sim_cut(sim_node(HOSTS));

	bed->may_fail = bed->may_forget = true;
	for (i = 0; i < HOSTS; i++)
		host_wipe(i);
	start_all();
	create_store(sim_node(0), "s", "n0,n1,n2");
	SIM_AWAIT(bed->host[0].serves, RECOVERY_MS);

	sim_heal(sim_node(HOSTS));
	sim_resume(bed->client);
	SIM_AWAIT(job->error != 1, RECOVERY_MS);
	SIM_CHECK(job->error == -ETIMEDOUT && strstr(job->text, "recovered"));
}

static void renumber_later(void)
{
	if (bed->recoveries < 20)
		start_renumber();
}

/* Renumbering loses no call, repeats none, and fences no replica that has missed it. */
SIM_RANDOM(numbers, renumbered_under_faults)
{
	int i;

	bed_start(HOSTS, HOSTS);
	for (i = 0; i < HOSTS; i++)
		bed->host[i].proc->restart = true;
	bed_load(3);
	sim->fault = renumber_later;
	start_renumber();
	sim_nemesis(SIM_FAULTS, 10000);

	/* The last operator must have finished. */
	sim_recover();
	sim_run(25000);
	bed_finish();
}
