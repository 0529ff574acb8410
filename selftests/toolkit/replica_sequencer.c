// SPDX-License-Identifier: GPL-2.0
/*
 * The sequencer and its followers: R20 to R26. The checkers of replica.c apply. Replica 0
 * is the sequencer of the first term.
 */
#include "consensus/ack.h"
#include "consensus/feed.h"
#include "consensus/term.h"
#include "disk/roster.h"
#include "replica/rsm.h"
#include "state/quorum.h"
#include "replica.h"
#include "state/constants.h"
#include "state/peer.h"
#include "state/replica.h"

#define H(i) (&bed->host[i])
#define P(i) (bed->host[i].proc)
/* A write of this size fills more than half of a follower's window. */
#define LARGE (FEED_WINDOW * 2 / 3)
/* A slow sequencer is replaced within this time. */
#define FAILOVER_MS 1500

/* Start a store on fast disks and links. */
static void start_fast(int hosts, uint32_t flags, uint64_t retain)
{
	int i;

	bed_create(hosts, hosts);
	sim_steady();
	for (i = 0; i < hosts; i++) {
		H(i)->config.flags = flags;
		H(i)->config.retain = retain;
		host_start(i);
	}
	writes(2);
	sim_run(200);
	SIM_CHECK(await_sequencer() == 0);
}

/* Return what replica @observer knows about replica @i. */
static struct peer *peer_at(int observer, int i)
{
	return (struct peer *)roster_peer(host_rsm(observer),
					  sim_node(i)->name);
}

static uint64_t term_counter(int i)
{
	return host_rsm(i)->disk->term >> TERM_COUNTER_SHIFT;
}

static void write_for(uint64_t ms)
{
	uint64_t end = sim_ms() + ms;

	while (sim_ms() < end) {
		writes(1);
		sim_run(30);
	}
}

static void expect_write_within(size_t pad, uint64_t ms)
{
	uint64_t began = sim_ms();

	SIM_CHECK(!await(start_write(pad, RECOVERY_MS)));
	if (sim_ms() - began > ms)
		sim_fail("a write has taken %lu ms", sim_ms() - began);
}

/* No replica may have needed a snapshot transfer, or have been outvoted. */
static void finish_without_transfers(void)
{
	int i;

	bed_finish();
	for (i = 0; i < bed->hosts; i++)
		SIM_CHECK(!rsm_received(host_rsm(i)) &&
			  !host_rsm(i)->storage.stamp.record.count);
}

/* ---- R4 ---- */

/* Replica 1 is the favourite, and stops at one of its messages: any from its hello to BEGIN. */
SIM_SCENARIO(sequencer, candidate_hangs)
{
	start_fast(5, 0, 0);
	sim_break(P(1), SIM_AT_SEND, 1 + sim_random(16));
	sim_kill(P(0));
	expect_write_within(0, FAILOVER_MS);
	bed_finish();
}

/* The others pass replica 1 over while it writes its vote. */
SIM_SCENARIO(sequencer, candidate_has_slow_disk)
{
	start_fast(5, 0, 0);
	sim_run(2 * TICK_MS);
	sim_node(1)->sync_min_ms = 1000;
	sim_kill(P(0));
	expect_write_within(0, 400);
	sim_run(3000);
	finish_without_transfers();
}

static void delay_at_hello(struct sim_proc *p, const struct kit_dest *dest,
			   const void *data, size_t len)
{
	if (dest->reply.id || *(const uint8_t *)data != STORE_VOTE)
		return;
	sim_set_link(sim_node(1), (struct sim_link){ .delay_ms = 300 });
	sim->on_send = NULL;
}

/* Replica 1 says hello, and stands, when the others have long begun their term. */
SIM_SCENARIO(sequencer, candidate_is_late)
{
	start_fast(5, 0, 0);
	sim->on_send = delay_at_hello;
	sim_kill(P(0));
	expect_write_within(0, 150);
	write_for(2000);
	SIM_CHECK(term_counter(2) == 2 && rsm_serving(host_rsm(1)));
	finish_without_transfers();
}

/* Each step of the election takes several times as long as the others wait for it at first. */
SIM_SCENARIO(sequencer, all_are_distant)
{
	int i;

	start_fast(5, 0, 0);
	for (i = 0; i < 5; i++)
		sim_set_link(sim_node(i), (struct sim_link){ .delay_ms = 200 });
	sim_kill(P(0));
	expect_write_within(0, 20000);
	bed_finish();
}

/* ---- R20 ---- */

SIM_SCENARIO(sequencer, is_killed)
{
	start_fast(sim->seed % 2 ? 3 : 5, 0, 0);
	bed_load(2);
	sim_run(sim_random(100));
	sim_kill(P(0));
	expect_write_within(0, 150);
	bed_finish();
}

static void forbid_closed_followers(struct sim_proc *p,
				    const struct kit_dest *dest,
				    const void *data, size_t len)
{
	unsigned int type = len ? *(const uint8_t *)data : 0;

	if (dest->reply.id || (type != STORE_RESULT && type != STORE_RECEIPT))
		return;

	/* The replies of the last batch leave before the hello. */
	if (peer_at(p->node->index, p->node->index)->hello)
		sim_fail("a replica follows after its hello");
}

/* The former sequencer goes on for a while, and its records arrive during the election. */
SIM_SCENARIO(sequencer, records_arrive_late)
{
	int i;

	start_fast(3, 0, 0);
	sim_node(1)->sync_min_ms = 5;
	sim_node(2)->sync_min_ms = 5;
	sim_set_link(sim_node(0), (struct sim_link){ .delay_ms = 100 });
	sim->on_send = forbid_closed_followers;
	for (i = 0; term_counter(1) == 1; i++) {
		SIM_CHECK(i < 1000);
		start_write(0, RECOVERY_MS);
		sim_run(7);
	}
	finish_without_transfers();
}

/* Have the sequencer omit a record for the follower that it serves second. */
static void omit_record(struct sim_proc *p, const struct kit_dest *dest,
			const void *data, size_t len)
{
	if (p != P(0) || *(const uint8_t *)data != STORE_FEED)
		return;

	peer_at(0, 1)->feed.next = NULL;
	peer_at(0, 2)->feed.next = NULL;
	sim->on_send = NULL;
}

SIM_SCENARIO(sequencer, record_is_missing)
{
	start_fast(3, 0, 0);
	sim->on_send = omit_record;
	writes(3);
	finish_without_transfers();
}

/* The replica that the operator wants to remove may be the slow one. */
SIM_SCENARIO(sequencer, operator_waits_for_no_follower)
{
	uint64_t began;

	start_fast(3, 0, 0);
	sim_set_link(sim_node(2), (struct sim_link){ .delay_ms = 500 });
	began = sim_ms();
	SIM_CHECK(!await(start_admin(STORE_REMOVE, "n2", 5000)));
	SIM_CHECK(sim_ms() - began < 200);
}

/* The sequencer cannot tell whether it has been replaced, so its roster may be out of date. */
SIM_SCENARIO(sequencer, operator_needs_majority)
{
	start_fast(3, 0, 0);
	SIM_CHECK(await(start_admin(STORE_ADD, "n1", 500)) == -EINVAL);
	sim_pause(P(1));
	sim_pause(P(2));
	SIM_CHECK(await(start_admin(STORE_ADD, "n1", 500)) == -ECONNREFUSED);
}

/* ---- R21 ---- */

#define OVERTAKING_CLIENT 77
/* So many clients with a retry fill the sequencer's table. */
#define RETRIES_MAX (2 * GROUP_CLIENTS_MAX)

/* An attempt at the first call of @client, which is the write @id. */
struct attempt {
	uint64_t client;
	uint32_t id;
	unsigned int number;
	uint64_t since;
	struct store_position seen;
};

/* Return the first attempt at a new write, by a client that is up to date. */
static struct attempt new_attempt(uint64_t client)
{
	const struct rsm *r = host_rsm(0);

	return (struct attempt){
		.client = client,
		.id = new_write(),
		.number = 1,
		.since = r->disk->index,
		.seen = { .store = rsm_store(r),
			  .term = r->disk->term,
			  .index = r->disk->index },
	};
}

static struct attempt retry_of(struct attempt attempt)
{
	attempt.number++;
	return attempt;
}

static void send_attempt(struct kit_sock *sock, struct attempt attempt)
{
	const struct rsm *r = host_rsm(0);
	const struct kit_dest dest = {
		.to = &r->stream.sequencer,
		.query.id = 2 * attempt.client + attempt.number,
	};
	struct wbuf b = {};

	put_num(&b, STORE_WRITE, 1);
	put_num(&b, store_version_number(r->disk->version), 4);
	put_num(&b, attempt.number > 1 ? STORE_RETRY : 0, 1);
	put_num(&b, attempt.client, 8);
	put_num(&b, 1, 8); /* the call */
	put_num(&b, attempt.since, 8);
	put_num(&b, attempt.seen.store, 8);
	put_num(&b, attempt.seen.term, 8);
	put_num(&b, attempt.seen.index, 8);
	put_num(&b, attempt.number, 8);
	put_num(&b, r->stream.term, 8);
	put_command(&b, attempt.id, 1, 0);
	SIM_CHECK(!kit_send(sock, &dest, b.data, b.len));
	free(b.data);
}

static struct kit_sock *connect_raw(struct sim_proc *p)
{
	static const struct kit_sock_ops ops = {};
	const struct kit_sock_config config = { "store:s", .client = true };
	struct kit_sock *sock;

	SIM_CHECK(!kit_open(p->loop, &config, &ops, NULL, &sock));
	return sock;
}

static void overtake_main(struct sim_proc *p)
{
	struct attempt first = new_attempt(OVERTAKING_CLIENT);
	struct kit_sock *sock = connect_raw(p);

	send_attempt(sock, retry_of(first));
	send_attempt(sock, first);
	sim_run(500);
	kit_close(sock);
}

/* The first attempt was on a client's former socket, and arrives after the second. */
SIM_SCENARIO(sequencer, attempt_is_overtaken)
{
	struct sim_proc *client;
	uint64_t index;

	start_fast(3, 0, 0);
	index = rsm_index(host_rsm(0));
	client = sim_spawn(sim_node(3), "client", overtake_main, NULL);
	SIM_AWAIT(!client->alive, 5000);
	SIM_CHECK(rsm_index(host_rsm(0)) == index + 1);
}

/* Fill the table with retries for another store, which leave the log as it is. */
static void send_foreign_retries(struct kit_sock *sock)
{
	struct attempt retry = retry_of(new_attempt(OVERTAKING_CLIENT));

	retry.seen.store++;
	while (retry.client++ < OVERTAKING_CLIENT + RETRIES_MAX)
		send_attempt(sock, retry);
}

static void overtake_across_fence_main(struct sim_proc *p)
{
	struct attempt first = new_attempt(OVERTAKING_CLIENT);
	struct kit_sock *sock = connect_raw(p);
	const struct rsm *r = host_rsm(0);

	send_attempt(sock, retry_of(first));
	sim_run(100);

	/* The client may have seen any entry that precedes the fence. */
	first.seen.index = r->disk->index;
	send_foreign_retries(sock);
	send_attempt(sock, first);
	while (kit_backlog(sock, &r->stream.sequencer))
		sim_run(10);
	sim_run(100);
	kit_close(sock);
}

/* The retries of many clients lie between the two attempts. They cause no failover. */
SIM_SCENARIO(sequencer, retries_are_forgotten)
{
	struct sim_proc *client;

	start_fast(3, 0, 0);
	client = sim_spawn(sim_node(3), "client", overtake_across_fence_main,
			   NULL);
	SIM_AWAIT(!client->alive, 20000);
	SIM_CHECK(host_rsm(0)->sequencer.fence_index);

	expect_write_within(0, 25);
	SIM_CHECK(term_counter(0) == 1);
	bed_finish();
}

/* The client may only read when it repeats a write that has been executed. */
SIM_SCENARIO(sequencer, retry_is_denied)
{
	struct job *job;
	int i;

	start_fast(3, 0, 0);
	others_hang_at_next_entry(0);
	job = start_write(0, RECOVERY_MS);
	SIM_AWAIT(bed_executed(job), 100);

	bed->client->uid = SIM_READER_UID;
	for (i = 0; i < 3; i++)
		sim_kill(P(i));
	sim_run(100);
	for (i = 0; i < 3; i++)
		host_start(i);
	SIM_CHECK(await(job) == -ETIMEDOUT);
}

/* ---- R22 ---- */

/* The sequencer is cut off with a call that no follower ever reads. */
SIM_SCENARIO(sequencer, logs_nothing_alone)
{
	int i;

	start_fast(3, 0, 0);
	sim_pause(P(1));
	sim_pause(P(2));
	SIM_CHECK(await(start_write(0, 200)) == -ETIMEDOUT);
	sim_cut(sim_node(0));
	for (i = 1; i < 3; i++) {
		sim_kill(P(i));
		host_start(i);
	}
	writes(2);
	finish_without_transfers();
}

/* The follower that gets each record at once stops, or becomes slow. */
SIM_SCENARIO(sequencer, fastest_follower_fails)
{
	uint64_t began;
	int prompt;

	start_fast(3, 0, 0);
	writes(5);
	SIM_AWAIT(peer_at(0, 1)->feed.deferred || peer_at(0, 2)->feed.deferred,
		  100);
	prompt = peer_at(0, 1)->feed.deferred ? 2 : 1;
	if (sim->seed % 2)
		sim_pause(P(prompt));
	else
		sim_node(prompt)->sync_min_ms = 100;

	expect_write_within(0, 25);
	began = sim_ms();
	writes(50);
	SIM_CHECK(sim_ms() - began < 50 * 4);

	/*
	 * The first burst must end the deferral, or every burst would wait for a batch.
	 * Random delays break most series of writes, so allow many.
	 */
	for (int i = 0; peer_at(0, 3 - prompt)->feed.deferred; i++) {
		SIM_CHECK(i < 2000);
		writes(1);
	}
}

/* A write outside a burst reaches the surplus follower without the deferral. */
SIM_SCENARIO(sequencer, lone_write_reaches_all)
{
	start_fast(3, 0, 0);
	writes(5);
	SIM_AWAIT(peer_at(0, 1)->feed.deferred || peer_at(0, 2)->feed.deferred,
		  100);
	sim_run(100);

	writes(1);
	SIM_AWAIT(rsm_index(host_rsm(1)) == rsm_index(host_rsm(2)), 5);
}

/* ---- R23 ---- */

/* A follower stops for longer than the log is to be kept, and stays in the view. */
SIM_SCENARIO(sequencer, follower_catches_up)
{
	struct group_view_id view;
	const struct feed *feed;
	int i;

	start_fast(3, 0, 8);
	view = host_rsm(0)->view;
	feed = &peer_at(0, 2)->feed;

	sim_pause(P(2));
	for (i = 0; i < 30; i++) {
		expect_write_within(i < 6 ? LARGE : 0, 100);
		SIM_CHECK(feed->sent_bytes - feed->received_bytes <
			  2 * FEED_WINDOW);
		sim_run(20);
	}

	finish_without_transfers();
	SIM_CHECK(host_rsm(0)->view.seq == view.seq);
	SIM_AWAIT(rsm_first(host_rsm(0)) > 20, 5000);
}

/* Keep the window of replica @i closed, so that it lags although it is healthy. */
static void starve(int i)
{
	peer_at(0, i)->feed.sent_bytes += 2 * FEED_WINDOW;
}

/* The loser of an election gets the missing entries without a change of the view. */
SIM_SCENARIO(sequencer, loser_catches_up)
{
	struct kit_addr addr;

	start_fast(3, 0, 0);
	addr = rsm_self(host_rsm(2))->addr;
	starve(2);
	writes(5);
	sim_kill(P(0));
	expect_write_within(0, 150);
	SIM_CHECK(kit_addr_equal(addr, rsm_self(host_rsm(2))->addr));
	finish_without_transfers();
}

/* A follower has logged a call, but its receipt was lost with its process. */
SIM_SCENARIO(sequencer, follower_is_ahead)
{
	uint64_t index;

	start_fast(3, 0, 0);
	index = rsm_index(host_rsm(0));
	starve(1);
	sim_pause(P(2));
	start_write(0, RECOVERY_MS);
	sim_run(20);
	peer_at(0, 2)->feed.sent = 0;
	sim_resume(P(2));
	sim_run(20);
	SIM_CHECK(rsm_index(host_rsm(2)) > index);
	SIM_CHECK(rsm_index(host_rsm(0)) == index);

	sim_kill(P(2));
	host_start(2);
	SIM_AWAIT(H(2)->serves, 1000);
	SIM_CHECK(term_counter(2) == 1 && !rsm_received(host_rsm(2)));
}

/* Writes go on during a snapshot transfer, which takes longer than the log is to be kept. */
SIM_SCENARIO(sequencer, transfer_ends_under_load)
{
	int i;

	start_fast(3, 0, 8);
	SIM_CHECK(!await(start_write(LARGE, RECOVERY_MS)));
	host_wipe(2);
	sim_set_link(sim_node(2), (struct sim_link){ .kbit = 2000 });
	host_start(2);
	for (i = 0; !H(2)->serves; i++) {
		SIM_CHECK(i < 200);
		expect_write_within(0, 100);
		sim_run(30);
	}

	/* A second transfer would lack the large entry. */
	SIM_CHECK(term_counter(2) == 1 && rsm_received(host_rsm(2)) > LARGE);
}

/* A replica that catches up is silent for the 12 s in which one entry crosses its link. */
SIM_SCENARIO(sequencer, large_entry_on_slow_link)
{
	start_fast(3, 0, 0);
	sim_kill(P(2));
	SIM_CHECK(!await(start_write(LARGE, RECOVERY_MS)));

	sim_set_link(sim_node(2), (struct sim_link){ .kbit = LARGE * 8 / 12000 });
	host_start(2);
	SIM_AWAIT(H(2)->serves, 20000);
	SIM_CHECK(!rsm_received(host_rsm(2)));
}

/* Restart replica 2 with a log that is too old, and stop it in the middle of its snapshot. */
static void stop_in_snapshot(void)
{
	uint64_t index;
	int i;

	start_fast(3, 0, 8);
	index = rsm_index(host_rsm(2));
	sim_kill(P(2));
	while (rsm_first(host_rsm(0)) <= index)
		writes(1);
	for (i = 0; i < 2; i++)
		SIM_CHECK(!await(start_write(LARGE, RECOVERY_MS)));

	host_start(2);
	SIM_AWAIT(host_rsm(2) && host_rsm(2)->install, 1000);
	sim_pause(P(2));
}

SIM_SCENARIO(sequencer, snapshot_outlasts_a_stall)
{
	uint64_t view;

	stop_in_snapshot();
	view = host_rsm(0)->view.seq;
	expect_write_within(0, 100);
	sim_run(18000);
	SIM_CHECK(host_rsm(0)->view.seq == view);
	SIM_CHECK(peer_at(0, 2)->feed.state == FEED_SNAPSHOT);

	sim_resume(P(2));
	SIM_AWAIT(H(2)->serves, 1000);
}

/* A snapshot keeps the write-ahead log from being emptied, so it must not last for ever. */
SIM_SCENARIO(sequencer, snapshot_is_given_up)
{
	stop_in_snapshot();
	SIM_AWAIT(LIST_EMPTY(&host_rsm(0)->snapshots),
		  (EVICT_TICKS + 5) * TICK_MS);
	bed_finish();
}

/* The next term needs the vote of the recipient, which has to return to its former state. */
SIM_SCENARIO(sequencer, fails_during_snapshot)
{
	stop_in_snapshot();
	sim_break(P(0), SIM_AT_XFER, 1);
	sim_resume(P(2));
	SIM_AWAIT(P(0)->paused, 1000);
	if (sim->seed % 2)
		sim_kill(P(0));

	expect_write_within(0, MAJORITY_MS);
	bed_finish();
}

/* ---- R24 ---- */

SIM_SCENARIO(sequencer, failover_waits_not_for_all)
{
	start_fast(3, GSOCK_REPLICA_WAIT_ALL, 0);
	sim_kill(P(1));
	host_start(1);
	SIM_AWAIT(H(1)->serves, 1000);
	sim_kill(P(0));
	expect_write_within(0, 150);
}

static void hang_before_feeding(struct sim_proc *p, const struct kit_dest *dest,
				const void *data, size_t len)
{
	if (p == P(1) && *(const uint8_t *)data == STORE_FOLLOW)
		sim_pause(P(0));
}

/* Replica 1 was rolled back, and the sequencer dies before it has caught up. */
SIM_SCENARIO(sequencer, rolled_back_follower_waits)
{
	struct sim_disk *copy;
	struct job *job;

	start_fast(3, GSOCK_REPLICA_WAIT_ALL, 0);
	copy = sim_disk_copy(sim_node(1));
	starve(2);
	writes(3);

	sim_kill(P(1));
	sim_disk_replace(sim_node(1), copy);
	sim->on_send = hang_before_feeding;
	host_start(1);
	SIM_AWAIT(P(0)->paused, 1000);
	sim->on_send = NULL;
	sim_kill(P(0));

	job = start_read(3000);
	SIM_CHECK(await(job) == -ECONNREFUSED);
	bed_finish();
}

/* ---- R25 ---- */

static void make_slow(int i, unsigned int kind)
{
	if (kind == 0)
		sim_node(i)->sync_min_ms = 50;
	else if (kind == 1)
		sim_set_link(sim_node(i), (struct sim_link){ .delay_ms = 30 });
	else
		sim_pause(P(i));
}

static void replace_slow_sequencer(unsigned int kind)
{
	int i;

	start_fast(sim->seed % 2 ? 3 : 5, 0, 0);
	make_slow(0, kind);
	write_for(FAILOVER_MS);
	for (i = 0; i < 20; i++) {
		expect_write_within(0, 25);
		sim_run(50);
	}
	SIM_CHECK(term_counter(1) == 2);
	finish_without_transfers();
}

SIM_SCENARIO(sequencer, has_slow_disk)
{
	replace_slow_sequencer(0);
}

SIM_SCENARIO(sequencer, has_slow_link)
{
	replace_slow_sequencer(1);
}

SIM_SCENARIO(sequencer, is_stopped)
{
	replace_slow_sequencer(2);
}

/* Even a few milliseconds would take most of the rate. */
SIM_SCENARIO(sequencer, is_a_little_slow)
{
	start_fast(3, 0, 0);
	sim_node(0)->sync_min_ms = 8;
	write_for(2 * FAILOVER_MS);
	SIM_CHECK(term_counter(1) == 2 && await_sequencer() != 0);
}

static int remaining_follower;

static void recover_at_hello(struct sim_proc *p, const struct kit_dest *dest,
			     const void *data, size_t len)
{
	if (dest->reply.id || *(const uint8_t *)data != STORE_VOTE)
		return;

	remaining_follower = p->node->index;
	sim_pause(P(3 - remaining_follower));
	sim_node(0)->sync_min_ms = 0;
	sim->on_send = NULL;
}

/* The slow disk is fast just during the election, which also needs its hello. */
SIM_SCENARIO(sequencer, is_not_chosen_again)
{
	start_fast(3, 0, 0);
	make_slow(0, 0);
	sim->on_send = recover_at_hello;
	write_for(FAILOVER_MS);
	SIM_CHECK(term_counter(0) == 2 &&
		  await_sequencer() == remaining_follower);
}

/* Between two commits, the sequencer returns each probe at once. */
SIM_SCENARIO(sequencer, is_rarely_written)
{
	int i;

	start_fast(3, 0, 0);
	make_slow(0, 0);
	for (i = 0; i < 4; i++) {
		writes(1);
		sim_run(700);
	}
	SIM_CHECK(term_counter(1) == 2);
}

SIM_SCENARIO(sequencer, minority_cannot_depose)
{
	start_fast(3, 0, 0);
	SIM_AWAIT(!peer_at(1, 0)->timing.probing, 1000);

	/* Replica 1 waits for the echo of a probe that it has never sent. */
	peer_at(1, 0)->timing.probing = true;
	write_for(3000);
	SIM_CHECK(peer_at(1, 0)->timing.slow_since && term_counter(1) == 1);
}

SIM_SCENARIO(sequencer, all_are_slow)
{
	int i;

	start_fast(3, 0, 0);
	for (i = 0; i < 3; i++)
		make_slow(i, sim->seed % 2);
	write_for(5000);
	SIM_CHECK(term_counter(1) == 1);
}

/* The links need longer for one of these writes than an attempt usually may take. */
SIM_SCENARIO(sequencer, large_writes_on_slow_links)
{
	const struct sim_link link = { .delay_ms = 5,
				       .kbit = 8000 >> sim->seed % 4 };
	const size_t size = 1000000;
	const uint64_t copy_ms = 8 * size / link.kbit;

	start_fast(3, 0, 0);
	for (int i = 0; i < 3; i++)
		sim_set_link(sim_node(i), link);

	/* An attempt takes three copies: to the sequencer, and to each follower. */
	for (int i = 0; i < 3; i++)
		SIM_CHECK(!await(start_write(size, 30 * copy_ms)));
}

#define TRANSFER_MS 700

/*
 * A large record holds up the echoes of its sender, and no others. A slow link of the simulator
 * cannot show that, since all senders share its queue.
 */
static void delay_large_feed(struct sim_proc *p, const struct kit_dest *dest,
			     const void *data, size_t len)
{
	if (len > LARGE && !dest->reply.id &&
	    *(const uint8_t *)data == STORE_FEED)
		sim_sleep(TRANSFER_MS);
}

SIM_SCENARIO(sequencer, echoes_wait_for_records)
{
	start_fast(3, 0, 0);

	/* The second failover shows that further ones would not help. */
	sim->on_send = delay_large_feed;
	for (int i = 0; i < 5; i++) {
		SIM_CHECK(!await(start_write(LARGE, RECOVERY_MS)));
		write_for(3 * TRANSFER_MS);
	}
	SIM_CHECK(term_counter(1) == 3);

	/* A sequencer that hangs is still replaced, and after a while as fast as before. */
	sim->on_send = NULL;
	if (sim->seed % 2) {
		sim_pause(P(await_sequencer()));
		expect_write_within(0, 8 * TRANSFER_MS);
	} else {
		sim_run(64 * TRANSFER_MS);
		sim_pause(P(await_sequencer()));
		expect_write_within(0, FAILOVER_MS);
	}
}

/* One sequencer that pauses before a large record says nothing about the links. */
SIM_SCENARIO(sequencer, pauses_before_a_record)
{
	start_fast(3, 0, 0);
	sim_break(P(0), SIM_AT_SEND, 1);
	SIM_CHECK(!await(start_write(LARGE, RECOVERY_MS)));
	sim_run(3000);
	sim_resume(P(0));
	write_for(3000);

	sim_pause(P(await_sequencer()));
	expect_write_within(0, FAILOVER_MS);
}

/* The former sequencer may still be sending a large record, but not for ever. */
SIM_SCENARIO(sequencer, deposed_is_evicted_late)
{
	start_fast(3, 0, 0);
	sim_pause(P(0));
	writes(1);

	sim_run((EVICT_TICKS - 10) * TICK_MS);
	SIM_CHECK(peer_at(1, 0));
	sim_run(30 * TICK_MS);
	SIM_CHECK(!peer_at(1, 0));
	bed_finish();
}

/* For each call, the sequencer computes and then waits for so long. */
static uint64_t call_work_ms, call_wait_ms;

static void work_on_call(struct sim_proc *p, const struct kit_dest *dest,
			 const void *data, size_t len)
{
	if (!dest->reply.id || p != P(0))
		return;

	sim_work(call_work_ms * 1000);
	if (call_wait_ms)
		sim_sleep(call_wait_ms);
}

static void busy_write(uint64_t work_ms, uint64_t wait_ms)
{
	call_work_ms = work_ms;
	call_wait_ms = wait_ms;
	sim->on_send = work_on_call;

	/* The followers complete the call while the sequencer is still working. */
	writes(1);
	sim_run(work_ms + wait_ms + 10);
}

/* Probes wait behind the calls, and would at any other sequencer. */
SIM_SCENARIO(sequencer, is_busy)
{
	start_fast(3, 0, 0);
	for (int i = 0; i < 40; i++)
		busy_write(sim->seed % 2 ? 40 : 240, 0);
	SIM_CHECK(term_counter(1) == 1);
}

/* One brief wait, as for a slow sync, does not make the work of a long call count as a delay. */
SIM_SCENARIO(sequencer, is_busy_and_waits)
{
	start_fast(3, 0, 0);

	/* After an idle time, a probe starts with the call, and so waits for all of it. */
	sim_run(2500);
	busy_write(240, 8);
	busy_write(200, 0);
	SIM_CHECK(term_counter(1) == 1);
}

#define PREEMPTION_MAX_MS 120

static uint64_t preemption_gap_max_ms;

static void preempt_main(struct sim_proc *p)
{
	struct sim_proc *victim = p->arg;

	for (;;) {
		sim_run(sim_random(preemption_gap_max_ms));
		sim_pause(victim);
		sim_run(sim_random(PREEMPTION_MAX_MS));
		sim_resume(victim);
	}
}

/* Have other programs take the processor of each host, at intervals of up to @gap_max_ms. */
static void load_hosts(uint64_t gap_max_ms)
{
	preemption_gap_max_ms = gap_max_ms;
	for (int i = 0; i < bed->hosts; i++)
		sim_spawn(sim_node(i), "load", preempt_main, P(i));
}

SIM_SCENARIO(sequencer, hosts_are_loaded)
{
	start_fast(3, 0, 0);
	load_hosts(2 * PREEMPTION_MAX_MS);
	write_for(60000);
	SIM_CHECK(term_counter(1) == 1);
}

/* By chance, one host often has a series of stalls while the others have none. */
SIM_SCENARIO(sequencer, hosts_stall_now_and_then)
{
	uint64_t term;

	start_fast(3, 0, 0);
	load_hosts(4000);

	/* Without a history, the first series looks like a fault. */
	write_for(20000);
	term = term_counter(1);
	for (int i = 0; i < 600; i++) {
		writes(1);
		sim_run(500);
	}
	SIM_CHECK(term_counter(1) == term);
}

/* Whichever replica is the sequencer is slow, so no failover helps. */
SIM_SCENARIO(sequencer, role_is_slow)
{
	uint64_t end;
	int i, slow;

	start_fast(3, 0, 0);
	for (end = sim_ms() + 12000; sim_ms() < end; write_for(100)) {
		slow = await_sequencer();
		for (i = 0; i < 3; i++)
			sim_node(i)->sync_min_ms = i == slow ? 50 : 0;
	}
	SIM_CHECK(term_counter(1) > 2 && term_counter(1) <= 6);
}

/* The backoff after futile failovers must not protect a sequencer that later turns slow. */
SIM_SCENARIO(sequencer, backoff_ends)
{
	uint64_t term;
	int i, slow;

	start_fast(3, 0, 0);
	while (term_counter(1) < 4) {
		slow = await_sequencer();
		for (i = 0; i < 3; i++)
			sim_node(i)->sync_min_ms = i == slow ? 50 : 0;
		write_for(100);
	}
	for (i = 0; i < 3; i++)
		sim_node(i)->sync_min_ms = 0;
	write_for(4000);

	term = term_counter(1);
	make_slow(await_sequencer(), 0);
	write_for(FAILOVER_MS);
	SIM_CHECK(term_counter(1) == term + 1);
}

/* Each stall is too short for a failover, and the sequencer is fast in between. */
SIM_SCENARIO(sequencer, flaps)
{
	const struct sim_link link = { .down_ms = 180, .up_ms = 850 };
	int i;

	start_fast(sim->seed % 2 ? 3 : 5, 0, 0);
	sim_set_link(sim_node(0), link);
	if (bed->hosts == 5)
		sim_set_link(sim_node(1), link);

	write_for(5000);
	for (i = 0; i < 100; i++) {
		expect_write_within(0, 100);
		sim_run(30);
	}
	SIM_CHECK(term_counter(2) == 2);
}

/* Most probes are fast, but a client that waits for each call loses most of its rate. */
SIM_SCENARIO(sequencer, has_lossy_link)
{
	start_fast(3, 0, 0);
	sim_set_link(sim_node(0), (struct sim_link){ .loss = 10 });
	write_for(9000);
	SIM_CHECK(term_counter(1) == 2 && await_sequencer() != 0);
}

/* Stalls that the others share, or that lie far apart, are no reason for a failover. */
SIM_SCENARIO(sequencer, flaps_harmlessly)
{
	struct sim_link link = { .down_ms = 180, .up_ms = 850 };

	start_fast(3, 0, 0);
	if (sim->seed % 2)
		sim_set_link(sim_node(1), link);
	else
		link.up_ms = 5500;
	sim_set_link(sim_node(0), link);
	write_for(13000);
	SIM_CHECK(term_counter(2) == 1);
}

/* The restarted follower gets nothing from the sequencer. */
SIM_SCENARIO(sequencer, is_stopped_while_follower_restarts)
{
	struct job *job;

	start_fast(sim->seed % 2 ? 3 : 5, 0, 0);
	sim_pause(P(0));
	sim_kill(P(1));
	if (bed->hosts == 5 && sim->seed % 4)
		sim_kill(P(2));
	job = start_write(0, RECOVERY_MS);
	sim_run(300);
	host_start(1);
	SIM_AWAIT(!job->error, FAILOVER_MS);
	bed_finish();
}

/* Two attempts of a read reach only the follower that hangs, while the other one restarts. */
SIM_SCENARIO(sequencer, read_misses_its_majority)
{
	struct job *job;

	start_fast(3, 0, 0);
	sim_pause(P(1));
	sim_kill(P(2));
	job = start_read(MAJORITY_MS);
	sim_run(200);
	host_start(2);
	SIM_CHECK(!await(job));
}

SIM_SCENARIO(sequencer, is_removed)
{
	start_fast(3, 0, 0);
	SIM_CHECK(!await(start_admin(STORE_REMOVE, "n0", 5000)));
	SIM_AWAIT(rsm_sequencer(host_rsm(1)) || rsm_sequencer(host_rsm(2)),
		  200);
	bed_finish();
}

/* ---- R26 ---- */

/* The client has waited for so long that it asks only twice a second. */
SIM_SCENARIO(sequencer, client_is_told)
{
	struct job *job;

	start_fast(3, 0, 0);
	sim_pause(P(0));
	sim_pause(P(1));
	job = start_write(0, RECOVERY_MS);
	sim_run(600 + sim_random(50));
	sim_resume(P(1));

	SIM_AWAIT(term_counter(1) == 2 && term_counter(2) == 2, FAILOVER_MS);
	SIM_AWAIT(!job->error, 30);
	bed_finish();
}

static int large_replies;

static void count_large_replies(struct sim_proc *p, const struct kit_dest *dest,
				const void *data, size_t len)
{
	bool to_client = dest->to && dest->to->node > (uint32_t)bed->hosts;

	if (to_client && len > LARGE / 2)
		large_replies++;
}

SIM_SCENARIO(sequencer, large_result_comes_once)
{
	start_fast(5, 0, 0);
	large_replies = 0;
	sim->on_send = count_large_replies;
	SIM_CHECK(!await(start_write(LARGE, RECOVERY_MS)));
	sim_run(100);
	SIM_CHECK(large_replies == 1);
}
