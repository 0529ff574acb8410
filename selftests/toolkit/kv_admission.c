// SPDX-License-Identifier: GPL-2.0
/*
 * All replicas of a key-value store must admit the same writes (SP1 and SP3 in toolkit.rst),
 * also after a restore or a repair.
 */
#include "backup/backup.h"
#include "backup/recovery.h"
#include "client/call.h"
#include "client/client.h"
#include "consensus/propose.h"
#include "disk/roster.h"
#include "kv/state.h"
#include "replica/rsm.h"
#include "kv_ops.h"
#include "kv_test.h"
#include "service/space.h"
#include "state/replica.h"

#define OPERATOR sim_node(KVT_REPLICAS)
#define CLOCK_US UINT64_C(1000000000000)
#define QUOTA 10000
#define RECOVERY_MS 60000
/* The offset of the client's id in a request. */
#define CLIENT_OFFSET 6

/* A command of the operator: the one key of its backup, and its result. */
static struct {
	struct backup_key key;
	int error;
} command;

static struct rsm *rsm_of(int replica)
{
	return kv_rsm(kvt_store.kv[replica]);
}

static int run_command(void (*main)(struct sim_proc *p))
{
	command.error = 1;
	sim_spawn(OPERATOR, "operator", main, NULL);
	SIM_AWAIT(command.error != 1, RECOVERY_MS);
	return command.error;
}

static int call_store(struct gsock_client *client, struct wbuf *request,
		      unsigned int flags)
{
	void *reply = NULL;
	size_t len;
	int err;

	err = gsock_call(client, request->data, request->len, flags, 5000,
			 &reply, &len);
	free(reply);
	free(request->data);
	gsock_client_free(client);
	return err;
}

static void quota_main(struct sim_proc *p)
{
	struct gsock_client *client;
	struct wbuf request = {};
	char text[16];

	snprintf(text, sizeof(text), "%d", QUOTA);
	put_num(&request, STORE_QUOTA, 1);
	put_text(&request, text);
	SIM_CHECK(!kit_client_new(p->loop, "s", "kv", &client));
	command.error = call_store(client, &request, KIT_CALL_ADMIN);
}

static struct kvt_client *start_with_quota(void)
{
	struct kvt_client *c;

	kvt_start(KVT_REPLICAS + 1, 0);
	c = kvt_client(KVT_REPLICAS, NULL, NULL);
	SIM_CHECK(!KVT(c, PUT("a", "1")).error);
	SIM_CHECK(!run_command(quota_main));
	sim_run(2000);
	return c;
}

static bool all_are_equal(void)
{
	for (int i = 0; i < KVT_REPLICAS; i++)
		if (*rsm_errmsg(rsm_of(i)) ||
		    rsm_of(i)->disk->hash != rsm_of(0)->disk->hash)
			return false;
	return true;
}

/* ---- restores ---- */

static void restore_main(struct sim_proc *p)
{
	struct recovery_options options = { CLOCK_US, 10000 };
	struct backup_info info = { .epoch = 1, .count = 1 };
	struct backup b;

	SIM_CHECK(!backup_open(&b, p->loop, "far") && !backup_begin(&b));
	SIM_CHECK(!backup_put(&b, &command.key) && !backup_commit(&b, &info));
	command.error = backup_restore(&b, "far", "s", &options, true);
	backup_close(&b);
}

static int restore_key(uint64_t revision, uint64_t version)
{
	command.key = (struct backup_key){ rbuf_of("b", 1), rbuf_of("2", 1), 1,
					   revision, version };
	return run_command(restore_main);
}

/* A replica that restarts measures its tables, and the others go on counting. */
SIM_SCENARIO(restore, sizes_are_counted)
{
	struct kvt_client *c = start_with_quota();
	struct rsm_usage counted, measured;

	SIM_CHECK(!KVT(c, PUT("leased", "1", .num = 600000)).error);
	SIM_CHECK(!restore_key(2, 1));
	sim_kill(kvt_store.proc[1]);
	sim_run(5000);

	counted = space_usage(rsm_of(0));
	measured = space_usage(rsm_of(1));
	SIM_CHECK(!memcmp(&counted, &measured, sizeof(counted)));
}

/* The description of the backup does not admit to the numbers of its key. */
SIM_SCENARIO(restore, key_is_ahead_of_the_clock)
{
	struct kvt_client *c = start_with_quota();

	SIM_CHECK(restore_key(STORE_NUMBER_MAX, 1) == -ERANGE);
	SIM_CHECK(restore_key(2, INT64_MAX) == -ERANGE);
	SIM_CHECK(KVT(c, GET("a")).count == 1);
}

static void hold_main(struct sim_proc *p)
{
	struct recovery_options options = { CLOCK_US, 10000 };
	struct store_origin origin;
	struct recovery rec;

	SIM_CHECK(!recovery_open(&rec, p->loop, "s", &options));
	origin = rec.shards->origin;
	origin.holder = STORE_NO_HOLDER_YET;
	command.error = recovery_set_origin(&rec, rec.shards, &origin);
	recovery_close(&rec);
}

static void forge_client_id(struct sim_proc *p, const struct kit_dest *dest,
			    const void *data, size_t len)
{
	uint64_t id = htobe64(STORE_NO_HOLDER_YET);

	if (p->uid && *(const uint8_t *)data == STORE_WRITE)
		memcpy((uint8_t *)data + CLIENT_OFFSET, &id, sizeof(id));
}

static void intruder_main(struct sim_proc *p)
{
	struct gsock_client *client;
	struct wbuf request = {};

	p->uid = 1000;
	sim->on_send = forge_client_id;
	SIM_CHECK(!kit_client_new(p->loop, "s", "kv", &client));

	/* A client without a recent reply of the store would probe first, and wait. */
	client->seen.store = rsm_store(rsm_of(0));
	client->confirmed_at = kit_now(p->loop);
	put_num(&request, SHARD_CLEAR, 1);
	command.error = call_store(client, &request, 0);
}

/* A holder may load keys with any revision, and a client chooses its own id. */
SIM_SCENARIO(restore, nobody_passes_for_the_holder)
{
	start_with_quota();
	SIM_CHECK(!run_command(hold_main));
	SIM_CHECK(run_command(intruder_main));
	SIM_CHECK(kvt_store.kv[0]->live_keys == 1);
}

static void false_operator_main(struct sim_proc *p)
{
	struct gsock_client *client;
	struct wbuf request = {};

	p->uid = 1000;
	SIM_CHECK(!kit_client_new(p->loop, "s", "kv", &client));
	kit_client_bypass_hold(client);
	put_num(&request, SHARD_CLEAR, 1);
	command.error = call_store(client, &request, GSOCK_CALL_READ);
}

/* A store that is half restored must not be read by its clients. */
SIM_SCENARIO(restore, client_is_no_operator)
{
	start_with_quota();
	SIM_CHECK(!run_command(hold_main));
	SIM_CHECK(run_command(false_operator_main) == -EACCES);
}

/* ---- replicas that decide differently ---- */

/* Write a value that exceeds the quota, and let @deviant alone admit it. */
static void admit_alone(struct kvt_client *c, struct rsm *deviant)
{
	bool is_sequencer = rsm_sequencer(deviant);
	int err;

	deviant->disk->quota = 0;
	err = KVT(c, PUT("b", kvt_text('x', QUOTA))).error;

	/*
	 * A sequencer numbers the retry of a call that it has executed as a lookup. The
	 * others find no such call, so the client learns only that the outcome is unknown.
	 */
	SIM_CHECK(err == -ENOSPC || (is_sequencer && err == -ETIMEDOUT));
}

SIM_SCENARIO(damage, admits_alone)
{
	struct kvt_client *c = start_with_quota();

	admit_alone(c, rsm_of(sim->seed % KVT_REPLICAS));
	sim_run(15000);
	SIM_CHECK(!KVT(c, GET("b")).count);
	SIM_AWAIT(all_are_equal(), RECOVERY_MS);
}

/* The files pass all checks, so the replica would serve until it is outvoted again. */
SIM_SCENARIO(damage, outvoted_and_restarted)
{
	struct kvt_client *c = start_with_quota();
	struct sim_proc *p = kvt_store.proc[0];
	uint64_t index = rsm_index(rsm_of(0));

	admit_alone(c, rsm_of(0));
	SIM_AWAIT(rsm_index(rsm_of(0)) != index, 5000);

	/* The next write corrects the stamp, whose quota would reveal the damage. */
	rsm_of(0)->disk->quota = QUOTA;
	SIM_CHECK(!KVT(c, ADD("a", 1)).error);
	SIM_AWAIT(rsm_of(0)->phase == DAMAGED, 5000);

	sim_kill(p);
	sim_run(10000);
	SIM_CHECK(KVT(c, GET("a")).item[0].number == 2);
	SIM_CHECK(!KVT(c, GET("b")).count);
	SIM_AWAIT(all_are_equal(), RECOVERY_MS);
	SIM_CHECK(rsm_of(0)->storage.stamp.record.count == 1);
}

static int find_sequencer(void)
{
	for (int i = 0; i < KVT_REPLICAS; i++)
		if (rsm_sequencer(rsm_of(i)))
			return i;
	sim_fail("there is no sequencer");
}

static void propose_hold(struct sim_proc *p)
{
	struct rsm *r = rsm_of(p->node->index);
	struct roster roster = r->disk->roster;

	roster.origin.holder = STORE_NO_HOLDER_YET;
	SIM_CHECK(!rsm_propose_roster(r, &roster));
}

/* The write arrives when the hold has been numbered, but not yet executed. */
SIM_SCENARIO(restore, write_follows_a_queued_hold)
{
	struct kvt_client *c = start_with_quota();
	int sequencer = find_sequencer();

	SIM_CHECK(!KVT(c, GET("a")).error);
	for (int i = 0; i < KVT_REPLICAS; i++)
		if (i != sequencer)
			sim_pause(kvt_store.proc[i]);
	SIM_CHECK(sim_call(kvt_store.proc[sequencer], propose_hold));
	kvt_begin(c, KVT_OPS(PUT("b", "1")), 0, 1000);
	sim_run(200);

	for (int i = 0; i < KVT_REPLICAS; i++)
		sim_resume(kvt_store.proc[i]);
	sim_run(2000);
	SIM_CHECK(rsm_on_hold(rsm_of(0)) && kvt_store.kv[0]->live_keys == 1);
}

/* Return a follower, which stays one as long as the sequencer runs. */
static struct rsm *some_follower(void)
{
	sim_steady();
	return rsm_of((find_sequencer() + 1 + sim_random(2)) % KVT_REPLICAS);
}

/* The replica that has executed the write may win the election. */
SIM_SCENARIO(damage, rejection_outlasts_the_sequencer)
{
	struct kvt_client *c = start_with_quota();
	struct sim_proc *sequencer = kvt_store.proc[find_sequencer()];

	some_follower()->disk->quota = 0;
	SIM_CHECK(KVT(c, PUT("b", kvt_text('x', QUOTA))).error == -ENOSPC);
	sim_kill(sequencer);
	sim_run(15000);
	SIM_AWAIT(all_are_equal(), RECOVERY_MS);
	SIM_CHECK(!KVT(c, GET("b")).count);
}

static void expect_additions_run_once(struct kvt_client *c)
{
	const int additions = 8;

	for (int i = 0; i < additions; i++)
		SIM_CHECK(!KVT(c, ADD("sum", 1)).error);
	sim_run(1000);
	SIM_CHECK(KVT(c, GET("sum")).item[0].number == additions);
}

SIM_SCENARIO(damage, rejects_alone)
{
	struct kvt_client *c = start_with_quota();

	rsm_of(sim->seed % KVT_REPLICAS)->disk->quota = 1;
	expect_additions_run_once(c);
	SIM_AWAIT(all_are_equal(), RECOVERY_MS);
}

SIM_SCENARIO(damage, holds_back_alone)
{
	struct kvt_client *c = start_with_quota();

	some_follower()->disk->roster.origin.holder = STORE_NO_HOLDER_YET;
	expect_additions_run_once(c);
}

SIM_SCENARIO(damage, has_another_version_alone)
{
	struct kvt_client *c = start_with_quota();

	some_follower()->disk->version.machine = 0;
	expect_additions_run_once(c);
}

static struct gsock_loop *liar;

static void deny_execution(struct sim_proc *p, const struct kit_dest *dest,
			   const void *data, size_t len)
{
	const size_t status_offset = 1 + 8;
	uint8_t *bytes = (uint8_t *)data;

	if (p->loop == liar && !dest->reply.id && *bytes == STORE_RESULT)
		bytes[status_offset] = STORE_CHANGED;
}

SIM_SCENARIO(damage, follower_denies_execution)
{
	struct kvt_client *c = start_with_quota();

	liar = some_follower()->loop;
	sim->on_send = deny_execution;
	expect_additions_run_once(c);
}

static void change_values(struct sim_proc *p)
{
	struct db *db = &rsm_of(p->node->index)->storage.db;

	SIM_CHECK(!db_exec(db, "UPDATE kv_history SET value = x'32'", ""));
}

/* One replica finds damage in the call that all reject. It must forget that rejection. */
SIM_SCENARIO(damage, found_by_a_rejected_call)
{
	struct kvt_client *c = start_with_quota();
	struct rsm *r = rsm_of(2);

	sim_call(kvt_store.proc[2], change_values);
	SIM_CHECK(KVT(c, IF_VALUE("a", "0"), OP(ELSE),
		      PUT("b", kvt_text('x', QUOTA))).error == -ENOSPC);
	SIM_AWAIT(r->phase == DAMAGED, 1000);
	SIM_AWAIT(all_are_equal(), RECOVERY_MS);
	SIM_CHECK(r->storage.stamp.record.count == 1);
}
