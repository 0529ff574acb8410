// SPDX-License-Identifier: GPL-2.0
/* Scripted failures of gsock_replica. The checkers of replica.c apply to all. */
#include <stdio.h>
#include "consensus/ack.h"
#include "consensus/damage.h"
#include "consensus/feed.h"
#include "disk/log.h"
#include "disk/roster.h"
#include "replica/rsm.h"
#include "state/quorum.h"
#include "state/view.h"
#include "replica.h"
#include "service/space.h"
#include "state/constants.h"
#include "state/peer.h"
#include "state/replica.h"

#define H(i) (&bed->host[i])
#define P(i) (bed->host[i].proc)

/* The store must refuse a read for a long time, and give @reason. */
static void expect_wait(const char *reason)
{
	struct job *job = start_read(10000);

	SIM_CHECK(await(job) == -ECONNREFUSED);
	if (!strstr(job->text, reason))
		sim_fail("the reason is '%s'", job->text);
}

static void kill_all(void)
{
	int i;

	for (i = 0; i < bed->hosts; i++)
		sim_kill(P(i));
}

/* Make replica 2 miss some writes, and stop all. */
static void leave_old_disk(void)
{
	bed_start(3, 3);
	writes(3);
	sim_kill(P(2));
	writes(3);
	kill_all();
}

/* ---- R1 and R2 ---- */

SIM_SCENARIO(replica, power_fails_at_the_reply)
{
	int i;

	bed_start(3, 3);
	for (i = 0; i < 3; i++)
		sim_node(i)->sync_us = 50000;
	writes(3);
	for (i = 0; i < 3; i++)
		sim_crash(sim_node(i));
	bed_finish();
}

static void send_forgeries(struct sim_proc *p)
{
	static const struct kit_sock_ops ops = {};
	const struct kit_sock_config config = { "store:s", .client = true };
	struct kit_dest dest = { .order = GROUP_ORDER_TOTAL, .query.id = 1 };
	struct kit_sock *sock;
	struct wbuf b = {};
	int i;

	SIM_CHECK(!kit_open(p->loop, &config, &ops, NULL, &sock));
	put_num(&b, STORE_WRITE, 1);
	put_num(&b, store_version_number(host_rsm(0)->disk->version), 4);
	for (i = 0; i < 25; i++)
		put_num(&b, 0, 1);
	put_num(&b, *(uint64_t *)p->arg, 8);
	for (i = 0; i < 4; i++)
		put_num(&b, 0, 8);
	put_command(&b, forbidden_write(), 0, 0);
	SIM_CHECK(!kit_send(sock, &dest, b.data, b.len));
	/* A hello from a forced store would fence the disks. */
	b.len = 0;
	rsm_message(host_rsm(0), &b, STORE_VOTE);
	for (i = 0; i < 6; i++)
		put_num(&b, 0, 8);
	disk_put(&b, &(struct disk){ .disk_id = 1,
				     .id = 1,
				     .parent = *(uint64_t *)p->arg });
	damage_record_put(&b, &host_rsm(0)->storage);
	put_num(&b, 0, 3);
	dest = (struct kit_dest){ .order = GROUP_ORDER_FIFO };
	SIM_CHECK(!kit_send(sock, &dest, b.data, b.len));
	sim_run(1000);
	kit_close(sock);
	free(b.data);
}

/* A client sends a write that names no open term, and poses as a replica. */
SIM_SCENARIO(replica, forged_messages)
{
	struct sim_proc *forger;

	bed_start(3, 3);
	forger = sim_spawn(sim_node(3), "forger", send_forgeries,
			   &host_rsm(0)->disk->id);
	SIM_AWAIT(!forger->alive, 5000);
	bed_finish();
}

/* The commit that has failed stays in the page cache, and later commits follow it. */
SIM_SCENARIO(replica, failed_sync_drops_data)
{
	bed_start(1, 1);
	writes(2);
	sim_break(P(0), SIM_AT_SYNC, 1);
	start_write(sim_random(20000), 100);
	SIM_AWAIT(P(0)->paused, 1000);
	sim_node(0)->disk_fault = SIM_DISK_EIO;
	sim_resume(P(0));
	SIM_AWAIT(strstr(H(0)->errmsg, "is damaged"), 1000);
	sim_node(0)->disk_fault = SIM_DISK_OK;
	writes(2);
	sim_crash(sim_node(0));
	bed_finish();
}

SIM_SCENARIO(replica, one_disk_is_no_majority)
{
	struct job *job;

	bed_start(3, 3);
	SIM_CHECK(!await(start_read(5000)));
	others_hang_at_next_entry(0);
	job = start_write(0, 1000);
	sim_run(500);
	/* R9 */
	SIM_CHECK(H(0)->durable <= 1);
	SIM_CHECK(await(job) == -ETIMEDOUT);
	kill_all();
	host_start(1);
	host_start(2);
	writes(2);
	/* Replica 0 has applied a write that the store lacks. */
	bed_finish();
}

/* The write that never becomes durable must leave the memory of a running process. */
SIM_SCENARIO(replica, memory_is_rolled_back)
{
	struct job *job;

	bed_start(3, 3);
	SIM_CHECK(!await(start_read(5000)));
	others_hang_at_next_entry(0);
	job = start_write(0, 500);
	SIM_CHECK(await(job) == -ETIMEDOUT);
	sim_cut(sim_node(0));
	sim_kill(P(1));
	sim_kill(P(2));
	host_start(1);
	host_start(2);
	writes(2);
	sim_heal(sim_node(0));
	SIM_AWAIT(H(0)->loads && H(0)->serves, RECOVERY_MS);
	sim_kill(P(1));
	writes(2);
	SIM_CHECK(P(0)->starts == 1);
	bed_finish();
}

/* ---- R3 to R6 ---- */

SIM_SCENARIO(replica, old_disk_first)
{
	leave_old_disk();
	host_start(2);
	expect_wait("n0 is absent; n1 is absent; 1 of 3");
	host_start(sim->seed % 2);
	SIM_CHECK(!await(start_read(5000)));
	bed_finish();
}

/* The first disk to return cannot know what the others have logged in its last term. */
SIM_SCENARIO(replica, term_is_not_resumed)
{
	uint64_t term;
	int i;

	bed_start(3, 3);
	term = host_rsm(0)->disk->term;
	kill_all();
	sim_run(100);
	for (i = 0; i < 3; i++)
		host_start(i);
	writes(1);
	SIM_CHECK(host_rsm(await_sequencer())->disk->term > term);
}

/* Replica 0 has the longest log, but of an older term. */
SIM_SCENARIO(replica, longer_log_loses)
{
	struct peer *follower;
	int i;

	bed_start(3, 3);
	SIM_CHECK(!await(start_read(5000)));
	SIM_CHECK(await_sequencer() == 0);

	sim_pause(P(1));
	sim_pause(P(2));
	for (i = 0; i < 4; i++)
		SIM_CHECK(await(start_write(0, 50)) == -ETIMEDOUT);

	/* A follower has confirmed the writes, and dies before its commit. */
	follower = (struct peer *)roster_peer(host_rsm(0), "n1");
	follower->feed.received = follower->feed.sent;
	SIM_AWAIT(rsm_index(host_rsm(0)) > rsm_index(host_rsm(2)) + 2, 1000);
	sim_run(100);
	kill_all();
	host_start(1);
	host_start(2);
	writes(1);
	kill_all();
	host_start(0);
	host_start(1);
	writes(4);
	bed_finish();
}

SIM_SCENARIO(replica, old_and_empty_disk_wait)
{
	leave_old_disk();
	host_wipe(1);
	host_start(2);
	host_start(1);
	expect_wait("n0 is absent; n1 is empty; 1 of 3");
	bed_finish();
}

SIM_SCENARIO(replica, two_wiped_disks_wait)
{
	bed_start(3, 3);
	writes(3);
	sim_run(200);
	if (sim->seed % 2)
		sim_kill(P(0));
	host_wipe(1);
	host_wipe(2);
	/* Until replica 0 has seen both leave, it may still fill an empty disk. */
	sim_run(200);
	host_start(1);
	host_start(2);
	expect_wait(sim->seed % 2 ? "have no data" :
				    "n1 is empty; n2 is empty");
	host_start(0);
	expect_wait("acknowledged writes, run 'gsock store force s n0'");
	SIM_CHECK(!await(start_admin(STORE_FORCE, "n0", 5000)));
	SIM_CHECK(!await(start_admin(STORE_ADD, "n1", 5000)));
	bed_finish();
}

/* The loser of an election dies before it has caught up. */
SIM_SCENARIO(replica, loser_never_returns)
{
	leave_old_disk();
	host_start(0);
	host_start(2);
	SIM_AWAIT(host_rsm(0) && rsm_serving(host_rsm(0)), 5000);
	sim_kill(P(2));

	SIM_AWAIT(!rsm_serving(host_rsm(0)), 5000);
	expect_wait("n1 is absent; n2 is absent; 1 of 3");
	expect_wait("must: start n1 with disk");
	SIM_CHECK(!await(start_admin(STORE_FORCE, "n0", 5000)));
	writes(1);
}

SIM_SCENARIO(replica, creation)
{
	struct job *job;

	bed_create(3, 0);
	host_start(0);
	host_start(1);
	expect_wait("gsock store init s");
	job = start_admin(STORE_CREATE, "n0,n1,n2", 2000);
	SIM_CHECK(await(job) && strstr(job->text, "n2 is not running"));
	host_start(2);
	expect_wait("gsock store init s");
	SIM_CHECK(await(start_admin(STORE_CREATE, "n0,n0", 2000)) == -EINVAL);
	SIM_CHECK(await(start_admin(STORE_CREATE, "", 2000)) == -EINVAL);
	SIM_CHECK(!await(start_admin(STORE_CREATE, "n2,n0,n1", 5000)));
	writes(1);
	SIM_CHECK(await(start_admin(STORE_CREATE, "n0,n1,n2", 2000)) ==
		  -EINVAL);
	/* One disk suffices to refuse. */
	kill_all();
	host_wipe(1);
	host_start(0);
	host_start(1);
	expect_wait("n1 is empty");
	SIM_CHECK(await(start_admin(STORE_CREATE, "n1", 2000)) == -EINVAL);
	bed_finish();
}

SIM_SCENARIO(replica, concurrent_creations)
{
	struct job *a, *b;
	int i;

	bed_create(3, 0);
	for (i = 0; i < 3; i++)
		host_start(i);
	a = start_admin(STORE_CREATE, sim->seed % 2 ? "n0,n1" : "n0", 5000);
	b = start_admin(STORE_CREATE, "n1,n2", 5000);
	SIM_CHECK(await(a) + await(b) == -EINVAL);
	bed_finish();
}

/* No list of founders is complete while replica 0 may create a store of its own. */
SIM_SCENARIO(replica, founders_have_different_lists)
{
	int i;

	/* Replica 2 gets the lowest rank, so its list is the first candidate. */
	bed_create(3, 0);
	for (i = 2; i >= 0; i--) {
		host_start(i);
		expect_wait("gsock store init s");
	}
	sim_pause(P(0));
	SIM_CHECK(await(start_admin(STORE_CREATE, "n0,n1", 500)));
	SIM_CHECK(await(start_admin(STORE_CREATE, "n1,n2", 500)));
	SIM_CHECK(!strcmp(host_rsm(2)->disk->roster.text, "n1,n2"));
	SIM_CHECK(!host_rsm(1)->disk->term && !host_rsm(2)->disk->term);

	sim_resume(P(0));
	bed_finish();
}

/* All hosts start without their file systems, and then with them. */
SIM_SCENARIO(replica, all_disks_are_missing)
{
	struct sim_disk *disks[3];
	int i;

	bed_start(3, 3);
	writes(2);
	kill_all();
	for (i = 0; i < 3; i++) {
		disks[i] = sim_disk_copy(sim_node(i));
		host_wipe(i);
		host_start(i);
	}
	expect_wait("have no data");
	kill_all();
	for (i = 0; i < 3; i++)
		sim_disk_replace(sim_node(i), disks[i]);
	bed_finish();
}

/* A wiped disk is named in a request, and votes in the first term of another store. */
SIM_SCENARIO(replica, founder_of_another_store)
{
	struct job *job;

	leave_old_disk();
	host_wipe(1);
	host_start(1);
	job = start_admin(STORE_CREATE, "n1", 1000);
	SIM_AWAIT(host_rsm(1) && host_rsm(1)->disk->current_term, 5000);
	sim_break(P(1), SIM_AT_SEND, 1);
	SIM_AWAIT(P(1)->paused, 1000);
	sim_kill(P(1));
	SIM_CHECK(await(job));
	host_start(1);
	host_start(2);
	expect_wait("n0 is absent; n1 is empty; 1 of 3");
	bed_finish();
}

SIM_SCENARIO(replica, sole_founder_is_wiped)
{
	bed_start(3, 1);
	writes(2);
	SIM_CHECK(!await(start_admin(STORE_ADD, "n1", 5000)));
	SIM_CHECK(!await(start_admin(STORE_ADD, "n2", 5000)));
	kill_all();
	host_wipe(0);
	host_start(0);
	expect_wait("have no data");
	bed_finish();
}

/* Create a store of three, whose first founder stops before it has the first term. */
static void create_with_stuck_founder(void)
{
	int i;

	bed_create(3, 3);
	for (i = 0; i < 3; i++)
		host_start(i);
	SIM_AWAIT(host_rsm(0) && host_rsm(0)->disk->roster.size, 5000);
	/* The first commit is the vote, and the second the term. Each has two syncs. */
	sim_break(P(0), SIM_AT_SYNC, 3);
	SIM_AWAIT(rsm_serving(host_rsm(1)) && rsm_serving(host_rsm(2)), 5000);
}

/* If the other two disks were lost now, the store could be created again. */
SIM_SCENARIO(replica, founder_without_term)
{
	create_with_stuck_founder();
	SIM_CHECK(await(start_write(0, 3000)) == -ECONNREFUSED);
	bed_finish();
}

/* A founder loses its disk before it has the first term. */
SIM_SCENARIO(replica, founder_is_replaced)
{
	create_with_stuck_founder();
	host_wipe(0);
	bed_finish();
}

/* A replica fails or hangs at one of the steps of an election, and never returns. */
static void fail_in_election(bool founding)
{
	int victim = sim_random(3), i;

	if (founding)
		bed_create(3, 3);
	else
		leave_old_disk();
	for (i = 0; i < 3; i++)
		host_start(i);
	sim_break(P(victim), SIM_AT_SEND | SIM_AT_SYNC,
		  1 + sim_random(founding ? 12 : 8));
	SIM_AWAIT(P(victim)->paused, RECOVERY_MS);
	if (sim_one_in(2))
		sim_crash(sim_node(victim));
	if (!founding)
		writes(2);
	bed_finish();
}

SIM_SCENARIO(replica, hangs_in_election)
{
	fail_in_election(false);
}

SIM_SCENARIO(replica, hangs_in_founding)
{
	fail_in_election(true);
}

/* Replica 0 begins a term alone. The next term must be higher, though it never knew. */
SIM_SCENARIO(replica, vote_outlives_process)
{
	bed_start(3, 3);
	kill_all();
	host_start(0);
	host_start(1);
	SIM_AWAIT(host_rsm(1) && host_rsm(1)->disk->current_term >> 32 == 2, 5000);
	sim_break(P(1), SIM_AT_RECV, 1);
	SIM_AWAIT(rsm_serving(host_rsm(0)), 5000);
	sim_run(100);
	kill_all();
	host_start(1);
	host_start(2);
	writes(2);
	kill_all();
	host_start(0);
	host_start(2);
	SIM_CHECK(!await(start_read(RECOVERY_MS)));
	bed_finish();
}

/* Such a vote comes from a view that the others have not been in. */
static void vote_in_higher_term(struct sim_proc *p)
{
	struct storage *st = &host_rsm(p->node->index)->storage;

	st->disk.current_term = st->disk.term + (5ULL << 32);
	SIM_CHECK(!log_begin(st) && !log_save(st) && !log_commit(st));
}

/* A disk that has voted in a higher term than the store's has that term closed. */
SIM_SCENARIO(replica, higher_vote_closes_term)
{
	uint64_t term;

	bed_start(3, 3);
	writes(1);
	term = host_rsm(2)->disk->term;
	SIM_CHECK(sim_call(P(2), vote_in_higher_term));
	sim_evict(P(2));
	SIM_AWAIT(host_rsm(0)->disk->term > term + (5ULL << 32), RECOVERY_MS);
	bed_finish();
}

/* Replica 0 hangs while it serves, or while it receives the state. The others restart. */
SIM_SCENARIO(replica, restart_beside_hung_replica)
{
	bed_start(3, 3);
	SIM_CHECK(!await(start_write(FEED_WINDOW / 2, 5000)));
	if (sim->seed % 2) {
		host_wipe(0);
		host_start(0);
		SIM_AWAIT(host_rsm(0) && host_rsm(0)->install, 5000);
	}

	sim_pause(P(0));
	sim_kill(P(1));
	sim_kill(P(2));
	host_start(1);
	host_start(2);
	SIM_CHECK(!await(start_write(0, MAJORITY_MS)));
	bed_finish();
}

SIM_SCENARIO(replica, hung_replica_under_load)
{
	int victim = sim->seed % 3, i;

	bed_start(3, 3);
	sim->rcvbuf = 100000;
	sim_pause(P(victim));
	for (i = 0; i < 20; i++)
		SIM_CHECK(!await(start_write(20000, 5000)));
	bed_finish();
	SIM_CHECK(P(victim)->starts == 1);
}

SIM_SCENARIO(replica, foreign_disk)
{
	struct sim_disk *foreign;
	int i;

	bed_start(3, 3);
	bed->may_fail = bed->may_forget = true;
	writes(5);
	kill_all();
	foreign = sim_disk_copy(sim_node(2));
	for (i = 0; i < 3; i++)
		host_wipe(i);
	for (i = 0; i < 3; i++)
		host_start(i);
	SIM_CHECK(!await(start_admin(STORE_CREATE, "n0,n1,n2", 5000)));
	writes(1);
	kill_all();
	sim_disk_replace(sim_node(2), foreign);
	host_start(0);
	host_start(2);
	expect_wait("is foreign");
	host_start(1);
	SIM_AWAIT(H(2)->error == -EMEDIUMTYPE, RECOVERY_MS);
	host_wipe(2);
	bed_finish();
}

/* The disk of another store is a majority by itself, and has the higher term. */
SIM_SCENARIO(replica, foreign_sole_voter)
{
	bed_create(2, 0);
	bed->may_fail = true;
	bed->may_forget = true;
	host_start(1);
	SIM_CHECK(!await(start_admin(STORE_CREATE, "n1", 5000)));
	sim_kill(P(1));
	host_start(0);
	SIM_CHECK(!await(start_admin(STORE_CREATE, "n0", 5000)));

	sim_pause(P(0));
	host_start(1);
	sim_run(TICK_MS / 2);
	sim_resume(P(0));
	SIM_AWAIT(H(1)->error == -EMEDIUMTYPE, 5000);
	SIM_CHECK(H(0)->serves);
}

/* Replica 2 keeps its disk, which the first store lists, through two forced stores. */
SIM_SCENARIO(replica, foreign_disk_is_listed)
{
	int i;

	leave_old_disk();
	bed->may_forget = true;

	/* The first store gets the higher term, so that its disk is not the older one. */
	for (i = 0; i < 4; i++) {
		host_start(0);
		host_start(1);
		writes(1);
		kill_all();
	}

	host_start(2);
	for (i = 0; i < 2; i++) {
		expect_wait("force s n2");
		SIM_CHECK(!await(start_admin(STORE_FORCE, "n2", 5000)));
		host_wipe(1);
		host_start(1);
		SIM_CHECK(!await(start_admin(STORE_ADD, "n1", 5000)));
		sim_kill(P(1));
	}
	sim_kill(P(2));
	host_start(0);
	sim_run(100);
	host_start(2);
	expect_wait("disks can vote");
	SIM_CHECK(strstr(H(0)->errmsg, "n2 is foreign; 1 of 3"));
}

/* The disks of a majority are present, so nothing may advise the operator to force the store. */
SIM_SCENARIO(replica, hello_is_late)
{
	bed_start(3, 3);
	writes(1);
	sim_run(2 * TICK_MS);

	sim_pause(P(1));
	sim_kill(P(0));
	expect_wait("n1 is joining; the store is recovering");

	/* After a restart, a replica does not even know which disk the other has. */
	sim_kill(P(2));
	host_start(2);
	sim_run(5 * TICK_MS);
	SIM_CHECK(!strstr(H(2)->errmsg, "store force"));
	bed_finish();
}

/* Replica 1 is restored from a copy, and replica 2 is out of date. */
static void restore_copy(uint32_t flags)
{
	struct sim_disk *copy;
	int i;

	bed_start(3, 3);
	writes(2);
	copy = sim_disk_copy(sim_node(1));
	sim_kill(P(2));
	writes(3);
	sim_run(2500);
	kill_all();
	sim_disk_replace(sim_node(1), copy);
	for (i = 0; i < 3; i++)
		H(i)->config.flags = flags;
	host_start(1);
	host_start(2);
}

SIM_SCENARIO(replica, restored_copy_waits_for_all)
{
	restore_copy(GSOCK_REPLICA_WAIT_ALL);
	expect_wait("wait for all");
	bed_finish();
}

/* The majority has forgotten. The only disk that remembers must not be overwritten. */
SIM_SCENARIO(replica, restored_copy_is_detected)
{
	restore_copy(0);
	bed->may_fail = bed->may_forget = true;
	writes(sim->seed % 2 ? 1 : 6);
	host_start(0);
	SIM_AWAIT(H(0)->error == -ESTALE, RECOVERY_MS);
	kill_all();
	host_start(0);
	expect_wait("force s n0");
	SIM_CHECK(!await(start_admin(STORE_FORCE, "n0", 5000)));
	SIM_CHECK(!await(start_read(5000)) && host_rsm(0)->disk->index > 6);
}

/* ---- R7 ---- */

static uint64_t highest_index(void)
{
	uint64_t index = 0;
	int i;

	for (i = 0; i < bed->hosts; i++)
		if (rsm_index(host_rsm(i)) > index)
			index = rsm_index(host_rsm(i));
	return index;
}

/* The client's node is cut off after its write was executed, for @more other writes. */
static struct job *lose_reply(int more)
{
	struct job *job;
	uint64_t index;
	int i;

	bed_create(3, 3);
	for (i = 0; i < 3; i++) {
		H(i)->config.retain = 50;
		sim_node(i)->sync_us = 50000;
		host_start(i);
	}
	writes(1);
	index = highest_index();
	job = start_write(0, -1);
	SIM_AWAIT(highest_index() > index, 5000);
	sim_cut(sim_node(3));
	sim_run(3000);
	if (more)
		bed_load(6);
	SIM_AWAIT(rsm_index(host_rsm(0)) > index + more, 10 * RECOVERY_MS);
	for (i = 0; i < 3 && more; i++)
		SIM_AWAIT(rsm_first(host_rsm(i)) > index + 1, RECOVERY_MS);
	sim_heal(sim_node(3));
	return job;
}

SIM_SCENARIO(replica, lost_reply)
{
	SIM_CHECK(!await(lose_reply(0)));
	bed_finish();
}

SIM_SCENARIO(replica, lost_reply_expires)
{
	struct job *job = lose_reply(100);

	SIM_CHECK(await(job) == -ETIMEDOUT && strstr(job->text, "moved on"));
	bed_finish();
}

/* The log has moved on while the client was idle, and its next write meets a failover. */
SIM_SCENARIO(replica, idle_client_meets_failover)
{
	uint64_t index;
	int i;

	bed_create(3, 3);
	for (i = 0; i < 3; i++) {
		H(i)->config.retain = 20;
		host_start(i);
	}
	writes(1);
	index = highest_index();

	bed_load(2);
	SIM_AWAIT(rsm_first(host_rsm(0)) > index + 1, RECOVERY_MS);
	sim_kill_all("client");
	sim_run(PAST_TICKS * TICK_MS);

	sim_pause(P(await_sequencer()));
	writes(1);
	bed_finish();
}

SIM_SCENARIO(replica, results_differ)
{
	bed_start(2, 2);
	bed->may_fail = H(1)->lies = true;
	SIM_CHECK(await(start_write(0, 5000)) == -EBADMSG);
}

/* Five large replies to each of several calls exceed the client's receive buffer. */
SIM_SCENARIO(replica, large_results)
{
	struct job *job[3];
	int i;

	bed_start(5, 5);
	for (i = 0; i < 3; i++)
		job[i] = start_write(GSOCK_CALL_MAX - 16, RECOVERY_MS);
	bed->client->step_us = 100000;
	for (i = 0; i < 3; i++)
		SIM_CHECK(!await(job[i]));
	SIM_CHECK(await(start_write(GSOCK_CALL_MAX - 8, 5000)) == -EOVERFLOW);
}

/* ---- R8 ---- */

SIM_SCENARIO(replica, concurrent_changes)
{
	struct job *a, *b;

	bed_start(5, 3);
	sim_run(2000);
	a = start_admin(STORE_ADD, "n3", 5000);
	b = start_admin(STORE_REMOVE, "n0", 5000);
	SIM_CHECK(!await(a) && !await(b));
	/* The changes are durable, but replica 1 need not be part of that majority. */
	SIM_AWAIT(!strcmp(host_rsm(1)->disk->roster.text, "n1,n2,n3"), 5000);
	bed_finish();
}

static bool is_operators_request(struct sim_proc *p, const void *data,
				 size_t len)
{
	return p == bed->client && len && *(const uint8_t *)data == STORE_ADMIN;
}

/* Return whether the first three replicas have confirmed @n requests to change the roster. */
static bool requests_are_confirmed(unsigned int n)
{
	const struct rsm *r = host_rsm(0);
	int i;

	if (r->sequencer.nroster_requests < n)
		return false;
	for (i = 0; i < 3; i++)
		if (roster_peer(r, sim_node(i)->name)->match_index <=
		    r->sequencer.roster_requests[n - 1].index)
			return false;
	return true;
}

/* Stop the client until the next attempts of its @n requests can change the roster. */
static void confirm_requests(unsigned int n)
{
	SIM_AWAIT(host_rsm(0)->sequencer.nroster_requests == n, 1000);
	sim_pause(bed->client);
	SIM_AWAIT(requests_are_confirmed(n), 1000);
}

static void pause_all_at_request(struct sim_proc *p,
				 const struct kit_dest *dest, const void *data,
				 size_t len)
{
	int i;

	if (!is_operators_request(p, data, len))
		return;
	for (i = 0; i < bed->hosts; i++)
		sim_pause(P(i));
	sim->on_send = NULL;
}

/* A voter leaves after a change was proposed, and the new roster has no majority. */
SIM_SCENARIO(replica, voter_leaves_before_change)
{
	bed_start(3, 3);
	sim_run(200);
	start_admin(STORE_REMOVE, "n1", 1000);
	confirm_requests(1);
	sim->on_send = pause_all_at_request;
	sim_resume(bed->client);
	sim_run(1100);
	sim_kill(P(2));
	sim_run(200);
	sim_resume(P(0));
	sim_resume(P(1));
	SIM_AWAIT(host_rsm(1)->disk->roster.size == 2, 5000);
	expect_wait("n2 is absent; 1 of 2 disks can vote");
	bed_finish();
}

/* The last heartbeat of replica 2 is recent, but without replica 1 no majority would remain. */
SIM_SCENARIO(replica, removal_follows_a_failure)
{
	bed_start(3, 3);
	writes(1);
	sim_run(200);
	SIM_CHECK(await_sequencer() == 0);

	sim_pause(P(2));
	SIM_CHECK(await(start_admin(STORE_REMOVE, "n1", 1000)));
	SIM_CHECK(host_rsm(0)->disk->roster.size == 3);
	sim_kill(P(2));
	writes(1);
}

static int requests_sent;

/* Both requests have passed their probes. Hold the second back until the first is logged. */
static void delay_second_request(struct sim_proc *p,
				 const struct kit_dest *dest, const void *data,
				 size_t len)
{
	if (!is_operators_request(p, data, len))
		return;

	requests_sent++;
	if (requests_sent == 1)
		sim_pause(P(1));
	else if (requests_sent == 2)
		sim_sleep(100);
}

/* A change that only one disk has must not be followed by another. */
SIM_SCENARIO(replica, change_waits_for_last)
{
	struct job *a, *b;

	bed_start(5, 3);
	sim_run(200);
	a = start_admin(STORE_REMOVE, "n2", 3500);
	b = start_admin(STORE_REMOVE, "n1", 3500);
	confirm_requests(2);
	others_hang_at_next_entry(0);
	requests_sent = 0;
	sim->on_send = delay_second_request;
	sim_resume(bed->client);

	/* Replica 1 confirms all that was proposed meanwhile, and commits none of it. */
	sim_run(300);
	sim_resume(P(1));
	SIM_CHECK(await(a) && await(b));
	SIM_CHECK(host_rsm(0)->disk->roster.size == 2);
	bed_finish();
}

SIM_SCENARIO(replica, invalid_changes)
{
	bed_start(3, 3);
	SIM_CHECK(await(start_admin(STORE_FORCE, "n0", 5000)) == -EINVAL);
	SIM_CHECK(await(start_admin(STORE_REMOVE, "n7", 5000)) == -EINVAL);
	SIM_CHECK(await(start_admin(STORE_ADD, "n7", 500)) != 0);
}

/* The request arrives after a view, and before the hello of a more recent disk. */
SIM_SCENARIO(replica, force_waits_for_hellos)
{
	struct job *job;

	leave_old_disk();
	host_start(2);
	expect_wait("force s n2");
	host_start(0);
	sim_break(P(0), SIM_AT_SEND, 1);
	SIM_AWAIT(P(0)->paused, 5000);
	job = start_admin(STORE_FORCE, "n2", 10000);
	sim_run(500);
	sim_resume(P(0));
	SIM_CHECK(await(job) == -EINVAL);
	bed_finish();
}

static void become_user(struct sim_proc *p, uint32_t uid)
{
	sim_kill(p);
	p->uid = uid;
	sim_start(p);
	sim_run(100);
}

static void expect_denial(enum store_admin op, const char *name)
{
	struct job *job = start_admin(op, name, 5000);

	SIM_CHECK(await(job) == -EACCES && strstr(job->text, "only root"));
}

SIM_SCENARIO(replica, other_user_changes_nothing)
{
	int i;

	bed_start(4, 3);
	kill_all();
	/* Root's group must end first, or it would keep its owner. */
	sim_run(1000);
	for (i = 0; i < 4; i++)
		become_user(P(i), 1000);
	become_user(bed->client, 1001);
	writes(1);
	SIM_CHECK(!await(start_admin(STORE_STATUS, "", 5000)));
	expect_denial(STORE_ADD, "n3");
	expect_denial(STORE_REMOVE, "n0");
	sim_kill(P(1));
	sim_kill(P(2));
	expect_wait("force s");
	expect_denial(STORE_FORCE, "n0");
	host_start(1);
	become_user(bed->client, 1000);
	SIM_CHECK(!await(start_admin(STORE_ADD, "n3", 5000)));
	become_user(bed->client, 0);
	SIM_CHECK(!await(start_admin(STORE_REMOVE, "n2", 5000)));
	bed_finish();
}

SIM_SCENARIO(replica, reader_cannot_write)
{
	bed_start(3, 3);
	writes(1);
	become_user(bed->client, SIM_READER_UID);
	SIM_CHECK(!await(start_read(5000)));
	SIM_CHECK(await(start_write(0, 5000)) == -EACCES);
	become_user(bed->client, 0);
	bed_finish();
}

SIM_SCENARIO(replica, force_fences)
{
	leave_old_disk();
	bed->may_fail = bed->may_forget = true;
	host_start(2);
	expect_wait("force s n2");
	SIM_CHECK(!await(start_admin(STORE_FORCE, "n2", 5000)));
	writes(1);
	/* The former store runs while the forced one is down, until the two meet. */
	if (sim->seed % 2)
		sim_kill(P(2));
	host_start(0);
	host_start(1);
	sim_run(3000);
	host_start(2);
	SIM_AWAIT(H(0)->error == -ESTALE && H(1)->error == -ESTALE,
		  RECOVERY_MS);
	writes(1);
	kill_all();
	host_start(0);
	host_start(1);
	expect_wait("no replica is running");
}

SIM_SCENARIO(replica, failing_disk)
{
	bed_start(3, 3);
	sim_node(0)->disk_fault = SIM_DISK_EIO + sim->seed % 2;
	writes(3);
	SIM_AWAIT(strstr(H(0)->errmsg, "n0 is damaged"), 1000);
	SIM_CHECK(strstr(H(0)->errmsg, DB_PATH));
	bed_finish();
}

SIM_SCENARIO(replica, majority_of_disks_is_full)
{
	int i;

	bed_start(3, 3);
	writes(2);
	for (i = 0; i < 2; i++) {
		sim_node(i)->disk_fault = SIM_DISK_FULL;
		P(i)->restart = true;
	}
	for (i = 0; i < 3; i++)
		SIM_CHECK(await(start_write(20000, 3000)));
	bed_finish();
}

/* ---- R11 ---- */

static void restart_with_disk(int i, int number)
{
	sim_kill(P(i));
	sim_disk_mount(sim_node(i), number);
	host_start(i);
}

/* The store must wait, and ask for the disk with @disk_id of replica @i. */
static void expect_wait_for_disk(int i, uint64_t disk_id)
{
	char reason[64];

	snprintf(reason, sizeof(reason), "n%d with disk %016lx", i, disk_id);
	expect_wait(reason);
}

/* Return true if the roster of replica @i has the disk @disk_id. */
static bool knows_disk(int i, uint64_t disk_id)
{
	const struct roster *roster = &host_rsm(i)->disk->roster;
	int k;

	for (k = 0; k < roster->size; k++)
		if (roster->disk_id[k] == disk_id)
			return true;
	return false;
}

/* Only replica 0 and the second disk of replica 1 have the last writes. */
SIM_SCENARIO(replica, earlier_disk_returns)
{
	uint64_t second;

	bed_start(3, 3);
	writes(2);
	restart_with_disk(1, 1);
	SIM_AWAIT(H(1)->serves, 5000);
	second = host_rsm(1)->disk->disk_id;

	/* Replica 2 must have logged the second disk, or it cannot name it later. */
	SIM_AWAIT(knows_disk(2, second), 5000);
	writes(1);
	sim_kill(P(2));
	writes(2);

	kill_all();
	restart_with_disk(1, 0);
	host_start(2);
	expect_wait("n0 is absent; n1 has another disk; 1 of 3");
	expect_wait_for_disk(1, second);

	/* Either disk ends the wait. With replica 0, the first disk regains its vote. */
	if (sim->seed % 2)
		restart_with_disk(1, 1);
	else
		host_start(0);
	SIM_AWAIT(H(1)->serves, RECOVERY_MS);
	sim_kill(P(0));
	writes(1);
	bed_finish();
}

/* Pretend that replica 2 received all further records just before it stopped. */
static void assume_receipts_of_replica_2(void)
{
	struct peer *p = (struct peer *)roster_peer(host_rsm(0), "n2");

	p->feed.received = UINT64_MAX;
}

/* Replica 2 confirms the removal of a disk to the sequencer, but never logs it. */
static void hang_at_removal(struct sim_proc *p, const struct kit_dest *dest,
			    const void *data, size_t len)
{
	if (p == P(2) && *(const uint8_t *)data == STORE_RECEIPT)
		sim_break(P(2), SIM_AT_WRITE, 1);
}

/*
 * Replica 2 hangs, so the old disk of replica 1 cannot be removed durably. Together
 * with replica 2, that disk is still a majority, and must not miss a write.
 */
SIM_SCENARIO(replica, new_disk_waits_for_removal)
{
	uint64_t durable;

	bed_start(3, 3);
	sim_steady();
	writes(2);
	sim_run(200);
	durable = rsm_commit_index(host_rsm(0));
	sim->on_send = hang_at_removal;
	restart_with_disk(1, 1);
	SIM_AWAIT(roster_voters(&host_rsm(0)->disk->roster) == 2, RECOVERY_MS);

	assume_receipts_of_replica_2();
	SIM_CHECK(await(start_write(0, 2000)) == -ETIMEDOUT);
	SIM_CHECK(rsm_commit_index(host_rsm(0)) == durable);

	kill_all();
	sim->on_send = NULL;
	restart_with_disk(1, 0);
	host_start(2);
	writes(1);
	bed_finish();
}

/* The other voter hangs, so replica 0 fills the new disk, but cannot give it a vote. */
SIM_SCENARIO(replica, unlisted_disk_does_not_count)
{
	uint64_t durable;

	bed_start(3, 3);
	writes(2);
	sim_run(200);
	durable = rsm_commit_index(host_rsm(0));
	sim_pause(P(2));
	sim_kill(P(1));
	sim_run((SILENT_TICKS + 1) * TICK_MS);

	restart_with_disk(1, 1);
	SIM_AWAIT(host_rsm(1) && rsm_serving(host_rsm(1)), 5000);

	assume_receipts_of_replica_2();
	SIM_CHECK(await(start_write(0, 2000)) == -ETIMEDOUT);
	SIM_CHECK(rsm_commit_index(host_rsm(0)) == durable);

	/* The view now has two of the names, but only one of the disks. */
	sim_kill(P(2));
	expect_wait("n1 has another disk; n2 is absent; 1 of 3");
	bed->may_fail = true;
	SIM_CHECK(!await(start_admin(STORE_FORCE, "n0", 5000)));
	writes(1);
}

/* The new disk is known only from its first ACK, after the view that lacks a majority. */
SIM_SCENARIO(replica, unlisted_disk_closes_term)
{
	bed_start(3, 3);
	writes(2);
	sim_run(200);
	restart_with_disk(1, 1);
	SIM_AWAIT(host_rsm(1) && host_rsm(1)->install, 5000);
	sim_pause(P(1));
	sim_kill(P(2));
	sim_run(200);
	sim_resume(P(1));
	expect_wait("force s");
	bed_finish();
}

/* All hosts lose power at one of the steps of a replacement. */
SIM_SCENARIO(replica, replacement_is_interrupted)
{
	int victim = sim_random(3), i;

	bed_start(3, 3);
	bed_load(1);
	restart_with_disk(1, 1);
	SIM_AWAIT(host_rsm(1) && rsm_serving(host_rsm(1)), 5000);
	sim_break(P(victim), SIM_AT_SEND | SIM_AT_SYNC, 1 + sim_random(8));
	SIM_AWAIT(P(victim)->paused, 5000);
	for (i = 0; i < 3; i++)
		sim_crash(sim_node(i));
	sim_disk_mount(sim_node(1), sim_random(SIM_DISKS));
	bed_finish();

	SIM_AWAIT(H(1)->serves, RECOVERY_MS);
	sim_kill(P(0));
	writes(1);
}

SIM_SCENARIO(replica, two_of_five_disks_are_replaced)
{
	bed_start(5, 5);
	restart_with_disk(0, 1);
	restart_with_disk(3, 1);
	SIM_AWAIT(H(0)->serves && H(3)->serves, RECOVERY_MS);
	sim_kill(P(1));
	sim_kill(P(2));
	writes(1);
	bed_finish();
}

/* With one or two replicas, no majority remains that could replace a disk. */
SIM_SCENARIO(replica, small_store_waits_for_its_disk)
{
	int voters = 1 + sim->seed % 2;
	uint64_t first;

	/* With one voter, replica 1 is a spare. */
	bed_start(2, voters);
	writes(2);
	SIM_AWAIT(host_rsm(1) && rsm_serving(host_rsm(1)), 5000);
	first = host_rsm(0)->disk->disk_id;
	restart_with_disk(0, 1);
	expect_wait_for_disk(0, first);
	expect_wait("force s n1");
	restart_with_disk(0, 0);
	bed_finish();
}

/* Replica 1 returns from a copy of its files, which lacks writes, as does replica 2. */
SIM_SCENARIO(replica, copy_is_another_disk)
{
	struct sim_disk *copy;

	bed_start(3, 3);
	copy = sim_disk_copy(sim_node(1));
	sim_kill(P(2));
	writes(2);
	kill_all();
	sim_disk_replace(sim_node(1), copy);
	sim_node(1)->files_copied = true;
	host_start(1);
	host_start(2);
	expect_wait("n0 is absent; n1 is copied; 1 of 3");
	bed_finish();
}

/* Replica 1 is installed again from an image that was made before the store existed. */
SIM_SCENARIO(replica, image_has_unused_database)
{
	struct sim_disk *image;
	int i;

	bed_create(3, 3);
	host_start(1);
	expect_wait("have no data");
	image = sim_disk_copy(sim_node(1));
	for (i = 0; i < 3; i++)
		host_start(i);
	writes(1);
	sim_kill(P(2));
	writes(2);
	kill_all();
	sim_disk_replace(sim_node(1), image);
	host_start(1);
	host_start(2);
	expect_wait("n0 is absent; n1 is empty; 1 of 3");
	bed_finish();
}

/* A rolled-back disk is only noticed if the store waits for each listed disk. */
SIM_SCENARIO(replica, wait_all_counts_disks)
{
	restore_copy(GSOCK_REPLICA_WAIT_ALL);
	restart_with_disk(0, 1);
	expect_wait("wait for all disks: start n0 with disk");
	restart_with_disk(0, 0);
	bed_finish();
}

/* ---- R12 ---- */

/* Write until the log of replica @i no longer has the entries up to @index. */
static void compact_beyond(int i, uint64_t index)
{
	while (rsm_first(host_rsm(i)) <= index)
		writes(1);
}

static void start_with_short_logs(void)
{
	int i;

	bed_create(3, 3);
	for (i = 0; i < 3; i++) {
		H(i)->config.retain = 8;
		host_start(i);
	}
	writes(2);
	SIM_AWAIT(H(0)->serves && H(1)->serves && H(2)->serves, 5000);
}

/* The last warning of replica @i must name a copy of only the entry at @index. */
static void expect_copy(int i, uint64_t index)
{
	const char *dir = strstr(sim_node(i)->warning, "/data/saved-");
	sqlite3_stmt *row;
	char path[128];
	sqlite3 *db;

	SIM_CHECK(dir);
	snprintf(path, sizeof(path), "%.*s/entries.db", (int)strcspn(dir, "."),
		 dir);
	db = sim_db_inspect(sim_node(i), path);
	SIM_CHECK(db && !sqlite3_prepare_v2(db, "SELECT sum(idx) FROM log", -1,
					    &row, NULL));
	SIM_CHECK(sqlite3_step(row) == SQLITE_ROW);
	SIM_CHECK((uint64_t)sqlite3_column_int64(row, 0) == index);
	sqlite3_finalize(row);
	sqlite3_close(db);
}

/* Only replica 0 has logged a write. It may lose power while it makes the copy. */
SIM_SCENARIO(replica, lacking_entries_are_copied)
{
	uint64_t index;

	start_with_short_logs();
	others_hang_at_next_entry(0);
	SIM_CHECK(await(start_write(0, 500)) == -ETIMEDOUT);
	index = rsm_index(host_rsm(0));
	kill_all();
	host_start(1);
	host_start(2);
	writes(1);
	if (sim->seed % 2)
		compact_beyond(1, index);

	host_start(0);
	SIM_AWAIT(host_rsm(0) && host_rsm(0)->phase == CATCHING_UP, 5000);

	/* The commit index may lag, and the entries that the store has must not be copied. */
	host_rsm(0)->disk->commit_index = index - 2;

	SIM_AWAIT(host_rsm(0)->install, 5000);
	sim_break(P(0), SIM_AT_SYNC | SIM_AT_SYNCED, 1 + sim_random(30));
	SIM_AWAIT(P(0)->paused || H(0)->serves, 5000);
	sim_crash(sim_node(0));
	bed_finish();
	expect_copy(0, index);
}

/* A snapshot transfer to a disk that is merely old loses nothing. */
SIM_SCENARIO(replica, old_disk_is_not_copied)
{
	uint64_t index;

	start_with_short_logs();
	index = rsm_index(host_rsm(2));
	sim_kill(P(2));
	compact_beyond(0, index);
	compact_beyond(1, index);
	bed_finish();
	SIM_CHECK(!*sim_node(2)->warning);
}

/* Like restored_copy_is_detected, but no log reaches back to the forgotten writes. */
SIM_SCENARIO(replica, forgotten_entries_are_compacted)
{
	int i;

	restore_copy(0);
	bed->may_fail = bed->may_forget = true;
	kill_all();
	for (i = 1; i < 3; i++) {
		H(i)->config.retain = 8;
		host_start(i);
	}
	writes(1);
	compact_beyond(1, 20);
	compact_beyond(2, 20);
	host_start(0);
	SIM_AWAIT(H(0)->error == -ESTALE, RECOVERY_MS);
}

/* ---- transfers ---- */

/* The winner begins each term with two syncs, while the loser waits for its state. */
SIM_SCENARIO(replica, slow_snapshot)
{
	leave_old_disk();
	sim_node(0)->sync_min_ms = sim->seed % 2 ? 4500 : 7500;
	sim_node(2)->sync_min_ms = sim_random(3) * 2000;
	host_start(0);
	host_start(2);
	SIM_AWAIT(H(0)->serves && H(2)->serves, 3 * RECOVERY_MS);
	SIM_CHECK(!await(start_write(0, RECOVERY_MS)));
}

/* A write can wait for several slow steps in turn: two saves, or the syncs of its retries. */
static void slow_writes(int n)
{
	while (n--)
		SIM_CHECK(!await(start_write(0, 2 * RECOVERY_MS)));
}

/* Evicting a replica that the majority needs would close the term at each write. */
SIM_SCENARIO(replica, slow_replica_is_needed)
{
	uint64_t term;

	bed_start(3, 3);
	writes(1);
	sim_kill(P(2));
	term = host_rsm(0)->disk->term;
	sim_node(1)->sync_min_ms = 9000;
	slow_writes(3);

	sim_pause(P(1));
	sim_run((EVICT_TICKS + 10) * TICK_MS);
	SIM_CHECK(host_rsm(0)->npeers == 2);
	SIM_CHECK(host_rsm(0)->disk->term == term);
}

/* The program needs longer for save and load than any timeout allows. */
SIM_SCENARIO(replica, slow_save_and_load)
{
	int i;

	bed_create(3, 3);
	for (i = 0; i < 3; i++) {
		H(i)->config.retain = 8;
		host_start(i);
	}
	writes(1);
	sim_kill(P(2));
	for (i = 0; i < 3; i++)
		H(i)->stream_ms = sim->seed % 2 ? 40000 : 4000 * (i + 1);
	slow_writes(12);
	host_start(2);
	SIM_AWAIT(H(2)->serves, 3 * RECOVERY_MS);
	sim_kill(P(0));
	slow_writes(12);
}

SIM_SCENARIO(replica, restart_gets_only_the_missing)
{
	int i;

	bed_start(3, 3);
	for (i = 0; i < 4; i++)
		SIM_CHECK(!await(start_write(250000, 5000)));
	sim_run(100);
	sim_kill(P(2));
	writes(100);
	host_start(2);
	SIM_AWAIT(H(2)->serves, 5000);
	SIM_CHECK(rsm_received(host_rsm(2)) < 10000);
	/* After an outage, equal disks need no transfer. */
	kill_all();
	bed_finish();
	for (i = 0; i < 3; i++)
		SIM_CHECK(!rsm_received(host_rsm(i)));
}
