// SPDX-License-Identifier: GPL-2.0
/* Replicas and clients of different versions: rules U1 to U5 of toolkit.rst. */
#include "consensus/follow.h"
#include "consensus/propose.h"
#include "replica/rsm.h"
#include "depot.h"
#include "disk/log.h"
#include "state/constants.h"
#include "state/peer.h"
#include "state/replica.h"

#define H(i) (&depot->host[i])
/* A version that could rise would have done so after this time. */
#define SETTLE_MS 8000

static void install(int i, unsigned int version)
{
	depot_run(i, version);
	depot_await(i);
	SIM_CHECK(!depot_call(DEPOT_ADD, 10));
}

static void expect_version(unsigned int version)
{
	sim_run(SETTLE_MS);
	SIM_CHECK(depot_read()->version == version);
	depot_check_equal();
}

/* Replica @i must stop because of its version, and its message must have @text. */
static void expect_refusal(int i, const char *text)
{
	SIM_AWAIT(H(i)->error, DEPOT_WAIT_MS);
	if (!strstr(H(i)->errmsg, text))
		sim_fail("the message is '%s'", H(i)->errmsg);
	SIM_AWAIT(!H(i)->proc->alive, 1000);
}

static void stop(int i)
{
	sim_stop(H(i)->proc);
	SIM_AWAIT(!H(i)->proc->alive, DEPOT_WAIT_MS);
}

/* ---- U1 and U2 ---- */

SIM_SCENARIO(upgrade, one_at_a_time)
{
	uint64_t checksum;
	int i;

	depot_start(0, 1);
	install(0, 2);
	install(1, 2);
	expect_version(1);

	/* The new builds must not know the new command yet. */
	checksum = depot_read()->checksum;
	SIM_CHECK(!depot_call(DEPOT_MARK, 0));
	SIM_CHECK(depot_read()->checksum == checksum);

	install(1, 1);
	install(2, 2);
	expect_version(1);
	install(1, 2);
	expect_version(2);
	SIM_CHECK(depot_read()->bytes == 50);

	checksum = depot_read()->checksum;
	SIM_CHECK(!depot_call(DEPOT_MARK, 0));
	for (i = 0; i < 3; i++)
		sim_kill(H(i)->proc);
	for (i = 0; i < 3; i++)
		depot_run(i, 2);
	expect_version(2);
	SIM_CHECK(depot_read()->checksum != checksum);
}

SIM_SCENARIO(upgrade, absent_voter)
{
	depot_start(0, 1);
	install(0, 2);
	install(1, 2);
	stop(2);
	expect_version(1);
	install(2, 1);
}

/* The new build of a replica hangs before the last replica is upgraded. */
SIM_SCENARIO(upgrade, silent_voter)
{
	depot_start(0, 1);
	install(0, 2);
	install(1, 2);
	install(2, 1);
	depot_run(3, 1);
	depot_await(3);
	install(2, 2);

	sim_pause(H(2)->proc);
	sim_run(SILENT_TICKS * TICK_MS + 1500);
	stop(3);
	sim_run(SETTLE_MS);
	sim_kill(H(2)->proc);
	install(2, 1);
	expect_version(1);
}

SIM_SCENARIO(upgrade, old_spare)
{
	int i;

	depot_start(0, 1);
	install(3, 1);
	for (i = 0; i < 3; i++)
		install(i, 2);
	expect_version(1);
	stop(3);
	expect_version(2);

	/* It misses the migration, and catches up through it. */
	install(3, 2);
	depot_check_equal();
}

SIM_SCENARIO(upgrade, operator_keeps_the_version)
{
	int i;

	depot_start(0, 1);
	H(1)->flags = GSOCK_REPLICA_KEEP_VERSION;
	for (i = 0; i < 3; i++)
		install(i, 2);
	expect_version(1);

	H(1)->flags = 0;
	install(1, 2);
	expect_version(2);
}

SIM_SCENARIO(upgrade, creation)
{
	unsigned int lowest = 1 + sim->seed / 2 % 2;

	depot_create(0);
	depot_run(0, 2);
	depot_run(1, lowest);
	depot_run(2, 2);
	SIM_CHECK(depot_read()->version == lowest);

	/* An empty disk has the oldest tables, and gets those of the store. */
	install(3, 2);
	expect_version(lowest);
}

SIM_SCENARIO(upgrade, waits_for_space)
{
	int i;

	depot_start(4 << 20, 1);
	for (i = 0; i < 25; i++)
		SIM_CHECK(!depot_call(DEPOT_ADD, 20000));
	sim_run(2000);

	/* Leave room for the database, its write-ahead log and the reserve, but no copy. */
	for (i = 0; i < 3; i++)
		sim_file_resize(sim_node(i), "/other",
				(4 << 20) - H(i)->rsm->storage.volume.used - (850 << 10));
	for (i = 0; i < 3; i++) {
		depot_run(i, 2);
		depot_await(i);
	}
	expect_version(1);

	for (i = 0; i < 3; i++)
		sim_file_resize(sim_node(i), "/other", 0);
	expect_version(2);
}

/* ---- U3 ---- */

static uint64_t hash_of_file(int i, const char *path)
{
	size_t len = 0;
	const uint8_t *data = sim_file(sim_node(i), path, &len);

	return data ? db_hash(0, data, len) : 0;
}

static uint64_t hash_of_files(int i)
{
	return hash_of_file(i, DEPOT_DB) ^ hash_of_file(i, DEPOT_DB "-wal");
}

SIM_SCENARIO(upgrade, database_is_too_new)
{
	uint64_t before;

	depot_start(0, 2);
	SIM_CHECK(!depot_call(DEPOT_ADD, 10));
	if (sim->seed / 2 % 2)
		sim_kill(H(0)->proc);
	else
		stop(0);

	before = hash_of_files(0);
	depot_run(0, 1);
	expect_refusal(0, DEPOT_DB " has version 1.2");
	SIM_CHECK(hash_of_files(0) == before);
	install(0, 2);
}

SIM_SCENARIO(upgrade, store_is_too_new)
{
	int i;

	depot_start(0, 1);
	install(3, 1);
	stop(3);
	for (i = 0; i < 3; i++)
		install(i, 2);
	expect_version(2);

	depot_run(3, 1);
	expect_refusal(3, "the running store has version 1.2");
	sim_disk_replace(sim_node(3), NULL);
	depot_run(3, 1);
	expect_refusal(3, "the running store has version 1.2");

	/* Likewise if it is the first to start after an outage. */
	for (i = 0; i < 3; i++)
		stop(i);
	depot_run(3, 1);
	sim_run(1000);
	for (i = 0; i < 3; i++)
		depot_run(i, 2);
	expect_refusal(3, "the running store has version 1.2");
	expect_version(2);
}

/* A build that has skipped a release is the first to start, with an empty disk. */
SIM_SCENARIO(upgrade, build_is_too_new)
{
	int i;

	depot_start(0, 1);
	for (i = 0; i < 3; i++)
		stop(i);

	H(3)->min_version = 2;
	depot_run(3, 2);
	sim_run(1000);
	for (i = 0; i < 3; i++)
		depot_run(i, 1);
	expect_refusal(3, "first run a release");

	expect_version(1);
	for (i = 0; i < 3; i++)
		SIM_CHECK(!H(i)->error);
}

static void propose_unknown(struct sim_proc *p)
{
	SIM_CHECK(!rsm_propose(H(0)->rsm, 99, "", 0));
}

static void propose_version(struct sim_proc *p)
{
	SIM_CHECK(!rsm_propose(H(0)->rsm, ENTRY_VERSION, "\0\1\0\2", 4));
}

SIM_SCENARIO(upgrade, unknown_entry)
{
	uint64_t index;
	int i;

	depot_start(0, 1);
	index = rsm_index(H(0)->rsm);
	sim_call(H(0)->proc, propose_unknown);
	expect_refusal(1, "kind 99");
	expect_refusal(2, "kind 99");

	/* The loss of both followers can end the term before the sequencer reaches the entry. */
	SIM_AWAIT(H(0)->error || !rsm_serving(H(0)->rsm), DEPOT_WAIT_MS);
	if (H(0)->error)
		expect_refusal(0, "kind 99");
	else
		SIM_CHECK(rsm_index(H(0)->rsm) == index);

	for (i = 0; i < 3; i++)
		depot_run(i, 1);
	expect_version(1);
}

/* A replica was rolled back just after it had announced its support. */
SIM_SCENARIO(upgrade, unknown_version)
{
	depot_start(0, 1);
	install(0, 2);
	install(1, 2);
	sim_call(H(0)->proc, propose_version);
	expect_refusal(2, "the running store has version 1.2");
	install(2, 2);
	expect_version(2);
}

/* ---- U4 ---- */

SIM_SCENARIO(upgrade, client_is_too_new)
{
	struct depot_call *call;
	uint64_t checksum;

	depot_start(0, 1);
	install(0, 2);
	install(1, 2);
	depot_check_equal();
	checksum = depot_read()->checksum;

	depot->client_version = 2;
	call = depot_begin(DEPOT_MARK, 0, 5000);
	SIM_CHECK(depot_end(call) == -EPROTONOSUPPORT);
	SIM_CHECK(strstr(call->text, "upgrade all its replicas"));

	/* The call is in the log, and has no effect under the next version either. */
	depot_run(2, 2);
	sim_run(SETTLE_MS);
	SIM_CHECK(depot_read()->checksum == checksum);
	SIM_CHECK(!depot_call(DEPOT_MARK, 0));
}

SIM_SCENARIO(upgrade, client_is_too_old)
{
	struct depot_call *call;

	depot_start(0, 1);
	depot->oldest_client = 2;
	install(0, 2);
	install(1, 2);
	depot_run(2, 2);
	sim_run(SETTLE_MS);

	call = depot_begin(DEPOT_ADD, 1, 5000);
	SIM_CHECK(depot_end(call) == -EPROTONOSUPPORT);
	SIM_CHECK(strstr(call->text, "upgrade this program"));

	/* The operator's commands work with any state machine. */
	depot_set_quota(1 << 20);
}

/* The status of the sequencer's reply to the current request of send_unknown(), or -1. */
static int reply_status;

static void note_reply(void *arg, const struct kit_msg *msg)
{
	reply_status = *(const uint8_t *)msg->data;
}

/* Send requests with every kind of unknown type, flag and version. */
static void send_unknown(struct sim_proc *p)
{
	static const struct {
		unsigned int type, flags, format, machine, status;
	} requests[] = {
		{ 99, 0, 1, 1, STORE_REFUSED },
		{ STORE_PROPOSE, 0, 1, 1, STORE_REFUSED },
		{ STORE_WRITE, 0x80, 1, 1, STORE_REFUSED },
		{ STORE_WRITE, 0x80, 2, 1, STORE_REJECTED },
		{ 99, 0, 2, 1, STORE_REJECTED },
		{ STORE_WRITE, 0, 0, 1, STORE_REJECTED },
		{ STORE_READ, 0, 1, 2, STORE_REJECTED },
		{ STORE_ADMIN, 0, 1, 2, STORE_REFUSED },
	};
	static const struct kit_sock_ops ops = { .reply = note_reply };
	const struct kit_sock_config config = { "store:s", .client = true };
	const struct stream *stream = &H(0)->rsm->stream;
	struct kit_dest dest = { .to = &stream->sequencer };
	struct kit_sock *sock;
	struct wbuf b = {};
	unsigned int i, j;

	SIM_CHECK(!kit_open(p->loop, &config, &ops, NULL, &sock));
	for (i = 0; i < sizeof(requests) / sizeof(*requests); i++) {
		b.len = 0;
		put_num(&b, requests[i].type, 1);
		put_num(&b, requests[i].format, 2);
		put_num(&b, requests[i].machine, 2);
		put_num(&b, requests[i].flags, 1);
		for (j = 0; j < 3; j++)
			put_num(&b, 0, 8);
		put_num(&b, rsm_store(H(0)->rsm), 8);
		for (j = 0; j < 3; j++)
			put_num(&b, 0, 8);
		put_num(&b, stream->term, 8);

		/* This is neither a command nor an operator's request. */
		put_num(&b, UINT64_MAX, 8);

		reply_status = -1;
		dest.query.id++;
		SIM_CHECK(!kit_send(sock, &dest, b.data, b.len));
		SIM_AWAIT(reply_status >= 0, 5000);
		SIM_CHECK(reply_status == (int)requests[i].status);
	}
	kit_close(sock);
	free(b.data);
}

SIM_SCENARIO(upgrade, unknown_requests)
{
	struct sim_proc *sender;

	depot_start(0, 1);
	install(0, 2);
	sim_run(2000);
	sender = sim_spawn(sim_node(DEPOT_CLIENT_NODE), "sender", send_unknown,
			   NULL);
	SIM_AWAIT(!sender->alive, DEPOT_WAIT_MS);
	expect_version(1);
}

/* ---- U5 ---- */

/* While any such hook is set, the messages of a process that is about to stop leave at once. */
static void send_at_once(struct sim_proc *p, const struct kit_dest *dest,
			 const void *data, size_t len)
{
}

/* Stop the other replicas when one proposes a version, so that it logs that alone. */
static void pause_the_others(struct sim_proc *p, const struct kit_dest *dest,
			     const void *data, size_t len)
{
	struct depot_host *sender = p->arg;
	int i;

	if (strcmp(p->name, "replica") || !sender->rsm->upgrading)
		return;

	sim->on_send = send_at_once;
	for (i = 0; i < 3; i++)
		if (H(i) != sender)
			sim_break(H(i)->proc, SIM_AT_WRITE, 1);
}

SIM_SCENARIO(upgrade, version_is_undone)
{
	int i, alone = 0;

	depot_start(0, 1);
	install(0, 2);
	install(1, 2);
	sim->on_send = pause_the_others;
	depot_run(2, 2);
	SIM_AWAIT(sim->on_send == send_at_once, DEPOT_WAIT_MS);
	sim_run(1000);

	while (H(alone)->proc->paused)
		alone++;
	SIM_CHECK(rsm_version(H(alone)->rsm) == 2);
	for (i = 0; i < 3; i++)
		sim_kill(H(i)->proc);

	/* The others go on without the entry, and are rolled back. */
	for (i = 0; i < 3; i++)
		if (i != alone)
			depot_run(i, 1);
	SIM_CHECK(!depot_call(DEPOT_ADD, 10));
	install(alone, 2);
	expect_version(1);

	for (i = 0; i < 3; i++)
		install(i, 2);
	expect_version(2);
}

/* ---- random upgrades and rollbacks ---- */

static void change_a_build(void)
{
	struct depot_host *h = H(sim_random(3));

	h->version = sim_one_in(4) ? 1 : 2;
	sim_kill(h->proc);
}

static void write_for_ever(struct sim_proc *p)
{
	static const uint8_t commands[] = { DEPOT_ADD, DEPOT_MARK };
	struct gsock_client *client;
	struct depot_call *call = p->arg;

	if (gsock_client_new(p->loop, "s", &client))
		return;
	while (!p->stopping) {
		depot_start_call(client, commands + sim_random(2), 1, call);
		SIM_UNTIL(p->stopping || call->error != 1, SIM_FOREVER);
		SIM_UNTIL(p->stopping, sim_random(300));
	}
	gsock_client_free(client);
}

SIM_RANDOM(upgrade, chaos)
{
	struct sim_proc *writer;
	int i;

	depot_start(0, 1);
	for (i = 0; i < 3; i++)
		H(i)->proc->restart = true;
	depot->client->restart = true;
	writer = sim_spawn(sim_node(DEPOT_CLIENT_NODE), "writer",
			   write_for_ever, sim_alloc(sizeof(struct depot_call)));
	writer->restart = true;

	sim->fault = change_a_build;
	sim_nemesis(SIM_FAULTS, 20000);
	sim_recover();
	writer->restart = false;
	sim_kill(writer);

	for (i = 0; i < 3; i++) {
		H(i)->proc->restart = false;
		depot_run(i, 2);
	}
	SIM_AWAIT(depot->client->alive, 5000);
	sim_run(SETTLE_MS);
	expect_version(2);
}
