// SPDX-License-Identifier: GPL-2.0
/* Shards, and transactions over several: rules S1 to S5 of toolkit.rst. */
#include <errno.h>
#include <sqlite3.h>
#include "client/protocol.h"
#include "kv_model.h"
#include "shard.h"

/* The calls of a client that has the map, for a transaction over two shards. */
enum {
	SENT_PREPARE = 1,
	SENT_PREPARES,
	SENT_DECIDE,
	SENT_DECIDES,
	SENT_FORGET
};

static struct sim_proc *mover;
static struct outcome moved;
static int stop_before, sends;

static bool says(const char *text)
{
	return strstr(gsock_loop_error(sim_self()->loop), text);
}

/* No shard may keep a vote or a decision for ever. */
static void check_idle(void)
{
	static const char *const paths[] = { "./bank/replica.db",
					     "./bank/1/replica.db",
					     "./bank/2/replica.db" };
	sqlite3_stmt *stmt;
	sqlite3 *db;
	int i;

	sim_run(12000);
	for (i = 0; i < bank.shards; i++) {
		db = sim_db_inspect(sim_node(0), paths[i]);
		SIM_CHECK(db &&
			  !sqlite3_prepare_v2(db, "SELECT * FROM kv_pending",
					      -1, &stmt, NULL));
		SIM_CHECK(sqlite3_step(stmt) == SQLITE_DONE);
		sqlite3_finalize(stmt);
		sqlite3_close(db);
	}
}

SIM_RANDOM(shard, transfers)
{
	int before;

	bank_open(2 + sim_random(2), sim_one_in(2) ? 50 : 0);
	bank_work(4);
	sim_nemesis(SIM_FAULTS | SIM_DISK | SIM_EVICT, 8000);
	sim_recover();
	before = bank.commits;
	SIM_AWAIT(bank.commits > before + 3, 60000);
	bank_close();
	check_idle();
}

/* ---- ranges ---- */

static void splitter(struct sim_proc *p)
{
	struct gsock_kv *kv = bank_client("bank"), *one = bank_client("bank/1");
	const struct shard_map good = { 3, { "", "b", "c" } };

	SIM_CHECK(TXN(one, PUT("b0", "1")).error == -ENXIO && says("no range"));
	SIM_CHECK(!TXN(kv, PUT("a0", "1"), PUT("b0", "2")).error);
	SIM_CHECK(bank_split(0, &good) == -EEXIST && says("has keys"));
	SIM_CHECK(!TXN(kv, DEL("b0")).error);
	SIM_CHECK(bank_split(0, &(struct shard_map){ 3, { "", "c", "b" } }) ==
		  -EINVAL);
	SIM_CHECK(bank_split(2, &(struct shard_map){ 2, { "", "b" } }) ==
		  -EINVAL);
	SIM_CHECK(!bank_split(0, &good) && !bank_split(0, &good));
	SIM_CHECK(bank_split(0, &(struct shard_map){ 2, { "", "b" } }) ==
		  -EEXIST);
	SIM_CHECK(TXN(kv, GET("b0")).error == -ENXIO && says("bank/1"));
	SIM_CHECK(!bank_split(1, &good));
	SIM_CHECK(!bank_split(2, &(struct shard_map){ 3, { "", "b", "d" } }));

	SIM_CHECK(!TXN(kv, PUT("b0", "3")).error);
	SIM_CHECK(TXN(one, GET("b0")).values[0] == 3);
	SIM_CHECK(TXN(one, PUT("a0", "4")).error == -EXDEV &&
		  says("belongs to shard 0"));
	SIM_CHECK(TXN(kv, PUT("c0", "5")).error == -EXDEV &&
		  says("other ranges"));
	SIM_CHECK(TXN(kv, PUT("a0", "5"), PUT("c0", "5")).error == -EXDEV);
	SIM_CHECK(TXN(kv, GET("a0")).values[0] == 1);
	gsock_kv_free(one);
	gsock_kv_free(kv);
}

SIM_SCENARIO(shard, ranges)
{
	bank_serve(3, 0);
	bank_run(splitter);
}

static void other_user(struct sim_proc *p)
{
	const struct shard_map map = { 2, { "", "b" } };
	struct gsock_kv *kv = bank_client("bank");
	struct wbuf b = {};

	p->uid = 1000;
	SIM_CHECK(bank_split(0, &map) == -EACCES && says("only root"));
	put_num(&b, SHARD_SPLIT, 1);
	kit_shard_put_map(&b, &map);
	SIM_CHECK(bank_request(0, b.data, b.len, 0) == -EINVAL);
	SIM_CHECK(!TXN(kv, PUT("b0", "1")).error);
	gsock_kv_free(kv);
	/* This is the name of the group of bank/1. */
	SIM_CHECK(gsock_kv_new(p->loop, "bank:1", &kv) == -EINVAL);
	free(b.data);
}

SIM_SCENARIO(shard, only_the_owner_splits)
{
	bank_serve(1, 0);
	bank_run(other_user);
}

static void check_results(struct gsock_kv *kv)
{
	struct outcome o;

	o = TXN(kv, GET("c1"), LIST(""), ADD("a0", 1), GET("b9"), GET("b0"));
	SIM_CHECK(!strcmp(o.keys, "c1 a0 a1 b0 b1 c0 c1 b0 "));
	SIM_CHECK(o.nums[2] == 1001 && !o.more && !o.failed);

	/* An error counts only in the branch that is taken, and then for all shards. */
	SIM_CHECK(!TXN(kv, PUT("a1", "text")).error);
	o = TXN(kv, OP(IF_VERSION, .key = "c0"), ADD("a1", 1), OP(ELSE),
		ADD("a0", 1));
	SIM_CHECK(!o.error && o.failed && o.nums[0] == 1002);
	SIM_CHECK(TXN(kv, ADD("a1", 1), ADD("c0", 1)).error == -EDOM);
	SIM_CHECK(TXN(kv, GET("c0")).values[0] == 1000);

	/* These cannot span shards. */
	SIM_CHECK(TXN(kv, ADD("a0", 1), LIST("")).error == -EXDEV);
	SIM_CHECK(TXN(kv, LIST("", .revision = 1)).error == -EXDEV);
	SIM_CHECK(TXN(kv, GET("a0"), PUT("c0", "1", .num = 1000)).error ==
		  -EXDEV);

	o = TXN(kv, LIST("", .num = 5));
	SIM_CHECK(!strcmp(o.keys, "a0 a1 b0 b1 c0 ") && o.more);
	o = TXN(kv, DEL("a", .end = "b1", .flags = GSOCK_KV_PREV));
	SIM_CHECK(!strcmp(o.keys, "a0 a1 b0 ") && !o.more);
	o = TXN(kv, LIST("", .num = 3));
	SIM_CHECK(!strcmp(o.keys, "b1 c0 c1 ") && !o.more);
}

static void check_leases(struct gsock_kv *kv)
{
	int64_t lease = TXN(kv, PUT("c2", "1", .num = 60000)).lease;

	SIM_CHECK(lease && !TXN(kv, OP(RENEW, .lease = lease)).error);
	SIM_CHECK(!TXN(kv, PUT("c3", "1", .lease = lease)).error);
	SIM_CHECK(TXN(kv, PUT("b3", "1", .lease = lease)).error == -EXDEV &&
		  says("lease"));
	SIM_CHECK(!strcmp(TXN(kv, LIST("", .lease = lease)).keys, "c2 c3 "));
	SIM_CHECK(!TXN(kv, OP(REVOKE, .lease = lease)).error);
	SIM_CHECK(!strcmp(TXN(kv, LIST("c")).keys, "c0 c1 "));
}

static void observed(void *arg, const struct gsock_kv_result *result)
{
	struct outcome *o = arg;

	o->done = true;
	o->error = result->error;
	o->count += result->count;
}

static void check_watches(struct gsock_kv *kv)
{
	const struct gsock_kv_op last_shard = LIST("c"), all_shards = LIST("");
	struct outcome narrow = {}, wide = {}, copy = {};
	struct gsock_kv_bounds bounds = GSOCK_INIT(bounds, .delay_ms = 500);
	struct gsock_kv_watch *one, *all;
	struct gsock_kv_mirror *mirror;
	int i;

	/* The revision of the first shard must not be taken for that of the last. */
	for (i = 0; i < 30; i++)
		SIM_CHECK(!TXN(kv, PUT("a0", "1")).error);
	SIM_CHECK(
		!gsock_kv_watch_new(kv, &last_shard, observed, &narrow, &one));
	SIM_CHECK(!gsock_kv_watch_new(kv, &all_shards, observed, &wide, &all));
	SIM_CHECK(!gsock_kv_mirror_new(kv, &last_shard, &bounds, observed,
				       &copy, &mirror));
	SIM_AWAIT(narrow.done && wide.error == -EXDEV && copy.count == 2, 5000);
	SIM_CHECK(!TXN(kv, PUT("a0", "7"), PUT("c0", "7")).error);
	SIM_AWAIT(narrow.count == 1 && copy.count == 3, 5000);
	SIM_CHECK(!SIM_UNTIL(copy.error || narrow.error, 2000));
	gsock_kv_mirror_free(mirror);
	gsock_kv_watch_free(all);
	gsock_kv_watch_free(one);
	gsock_kv_free(kv);
}

static void user(struct sim_proc *p)
{
	struct gsock_kv *kv = bank_client("bank");

	check_results(kv);
	check_leases(kv);
	gsock_kv_free(kv);
	check_watches(bank_client("bank"));
}

SIM_SCENARIO(shard, operations)
{
	bank_open(3, 0);
	bank_run(user);
	check_idle();
}

static void watch_across_split(struct sim_proc *p)
{
	const struct gsock_kv_op stays = LIST("a"), moves = LIST("c");
	const struct shard_map map = { 2, { "", "b" } };
	struct outcome kept = {}, moved_away = {}, copy = {};
	struct gsock_kv *kv = bank_client("bank");
	struct gsock_kv_watch *first, *second;
	struct gsock_kv_mirror *mirror;

	SIM_CHECK(!gsock_kv_watch_new(kv, &stays, observed, &kept, &first));
	SIM_CHECK(!gsock_kv_watch_new(kv, &moves, observed, &moved_away,
				      &second));
	SIM_CHECK(!gsock_kv_mirror_new(kv, &moves, NULL, observed, &copy,
				       &mirror));
	SIM_AWAIT(kept.done && moved_away.done && copy.done, 10000);

	SIM_CHECK(!bank_split(1, &map) && !bank_split(0, &map));
	SIM_CHECK(!TXN(kv, PUT("a0", "1"), PUT("c0", "1")).error);
	SIM_AWAIT(kept.count == 1 && moved_away.error == -EXDEV, 10000);
	SIM_AWAIT(copy.count == 1, 10000);
	SIM_CHECK(!kept.error && !copy.error);

	gsock_kv_mirror_free(mirror);
	gsock_kv_watch_free(second);
	gsock_kv_watch_free(first);
	gsock_kv_free(kv);
}

/* A watch whose keys go to another shard must end, or it would miss their changes. */
SIM_SCENARIO(shard, split_under_watches)
{
	bank_serve(2, 0);
	bank_run(watch_across_split);
}

static void count_generations(struct sim_proc *p)
{
	struct gsock_kv *kv = bank_client("bank");

	while (!p->stopping) {
		TXN(kv, ADD("a1", 1), ADD("b1", 1), ADD("c1", 1));
		sim_run(sim_random(10));
	}
	gsock_kv_free(kv);
}

static void read_snapshots(struct sim_proc *p)
{
	struct gsock_kv *kv = bank_client("bank");
	const size_t len = 200000;
	char *large = memset(sim_alloc(len + 1), 'x', len);
	struct outcome o;
	int first = 0;

	/* In each shard, two pages precede the key that changes. */
	SIM_CHECK(!TXN(kv, PUT("a", large), PUT("b", large), PUT("c", large))
			   .error);
	SIM_CHECK(!TXN(kv, PUT("a0", large), PUT("b0", large), PUT("c0", large))
			   .error);

	p->step_us = 10000;
	for (int i = 0; i < 3; i++) {
		o = TXN(kv, LIST(""));
		SIM_CHECK(!strcmp(o.keys, "a a0 a1 b b0 b1 c c0 c1 "));
		SIM_CHECK(o.values[2] == o.values[5]);
		SIM_CHECK(o.values[2] == o.values[8]);
		first = first ?: o.values[2];
	}
	SIM_CHECK(o.values[2] > first);
	gsock_kv_free(kv);
}

/* The pages of all shards show the same instant, although they are read without locks. */
SIM_SCENARIO(shard, snapshot_of_many_pages)
{
	bank_open(3, 0);
	sim_spawn(sim_node(0), "writer", count_generations, NULL);
	bank_run(read_snapshots);
}

/* ---- a transaction that is interrupted ---- */

/* The flags of a request follow its type and its version. */
static bool is_retry(struct rbuf request)
{
	get_num(&request, 1);
	get_num(&request, 4);
	return get_num(&request, 1) & STORE_RETRY;
}

/* Count the calls of the mover. A slow replica can cause a retry, which is no new step. */
static void count_send(struct sim_proc *p, const struct kit_dest *dest,
		       const void *data, size_t len)
{
	if (p != mover || !dest->query.id || is_retry(rbuf_of(data, len)))
		return;
	if (++sends == stop_before)
		sim_pause(p);
}

static void move_money(struct sim_proc *p)
{
	struct gsock_kv *kv = bank_client("bank");

	/* Get the map, and connect. */
	SIM_CHECK(!TXN(kv, GET("b0")).error && !TXN(kv, GET("c0")).error);
	sim->on_send = count_send;
	moved = bank_txn(kv,
			 (struct gsock_kv_op[]){ ADD("b0", -5), ADD("c0", 5) },
			 2, -1);
	gsock_kv_free(kv);
}

/* Start a transfer of 5 from b0 to c0, and pause it before its call number @step. */
static void move_until(int step)
{
	moved = (struct outcome){};
	stop_before = step;
	sends = 0;
	sim->on_send = NULL;
	mover = sim_spawn(sim_node(BANK_REPLICAS), "mover", move_money, NULL);
	SIM_AWAIT(mover->paused, 10000);
}

static void read_both(struct sim_proc *p)
{
	struct gsock_kv *kv = bank_client("bank");
	struct outcome c = TXN(kv, GET("c0")), b = TXN(kv, GET("b0"));

	SIM_CHECK(!b.error && !c.error && b.values[0] + c.values[0] == 2000);
	bank.final[0] = c.values[0];
	gsock_kv_free(kv);
}

static int balance(void)
{
	bank_run(read_both);
	return bank.final[0];
}

SIM_SCENARIO(shard, client_dies)
{
	int step, expected = 1000;
	uint64_t death;

	bank_open(3, 0);
	for (step = SENT_PREPARE; step <= SENT_FORGET; step++) {
		move_until(step);
		sim_kill(mover);
		death = sim_ms();
		expected += step > SENT_DECIDE ? 5 : 0;
		SIM_CHECK(balance() == expected && sim_ms() < death + 3000);
	}
	check_idle();
}

SIM_SCENARIO(shard, client_is_overtaken)
{
	int step;

	bank_open(3, 0);
	for (step = SENT_PREPARE; step <= SENT_FORGET; step++) {
		move_until(step);
		sim_run(3000);
		sim_resume(mover);
		SIM_AWAIT(!mover->alive, 10000);
		SIM_CHECK(!moved.error && moved.nums[1] == 1000 + 5 * step);
		SIM_CHECK(balance() == 1000 + 5 * step);
	}
	check_idle();
}

static void set_running(int shard, bool running)
{
	int i;

	for (i = 0; i < BANK_REPLICAS; i++) {
		bank.replicas[shard][i]->restart = running;
		(running ? sim_start : sim_kill)(bank.replicas[shard][i]);
	}
}

SIM_SCENARIO(shard, participant_is_down)
{
	bank_open(3, 0);
	move_until(SENT_DECIDES);
	sim_kill(mover);
	set_running(2, false);
	sim_run(10000);
	set_running(2, true);
	SIM_CHECK(balance() == 1005);
	check_idle();
}

static void lease_holder(struct sim_proc *p)
{
	struct gsock_kv *kv = bank_client("bank");
	int64_t lease = TXN(kv, PUT("c0", "1000", .num = 2000)).lease;

	SIM_CHECK(!TXN(kv, PUT("c", "1", .lease = lease),
		       PUT("c2", "1", .lease = lease))
			   .error);
	SIM_CHECK(!TXN(kv, PUT("c3", "1", .num = 2000)).error);
	gsock_kv_free(kv);
}

static void blocked_user(struct sim_proc *p)
{
	struct gsock_kv *kv = bank_client("bank");

	SIM_CHECK(TXN(kv, GET("c0")).error == -ECONNREFUSED && says("locked"));
	SIM_CHECK(TXN(kv, LIST("c")).error == -ECONNREFUSED);
	SIM_CHECK(
		!strcmp(TXN(kv, GET("c"), GET("c2"), GET("c3")).keys, "c c2 "));
	SIM_CHECK(!TXN(kv, PUT("a0", "1"), PUT("c1", "1")).error);
	gsock_kv_free(kv);
}

static void lease_ended(struct sim_proc *p)
{
	struct gsock_kv *kv = bank_client("bank");
	struct outcome o = TXN(kv, GET("c0"));

	SIM_CHECK(!o.error && !o.count);
	gsock_kv_free(kv);
}

/* Only the keys of the transaction are blocked, and only their lease is prolonged. */
SIM_SCENARIO(shard, coordinator_is_down)
{
	bank_open(3, 0);
	bank_run(lease_holder);
	move_until(SENT_DECIDES);
	sim_kill(mover);
	set_running(1, false);
	bank_run(blocked_user);
	set_running(1, true);
	check_idle();
	bank_run(lease_ended);
}

static struct gsock_kv_op random_op(void)
{
	static const char *const keys[] = { "b",   "b1", "b11",
					    "b12", "b2", "b\xff" };
	struct gsock_kv_op op = GET(keys[sim_random(ARRAY_SIZE(keys))]);

	if (sim_one_in(3))
		op.type = GSOCK_KV_DEL;
	if (sim_one_in(4))
		op.flags = GSOCK_KV_PREFIX;
	else if (sim_one_in(4))
		op.end = keys[sim_random(ARRAY_SIZE(keys))];
	return op;
}

/* Prepare a transaction of @op, which the first shard would have to decide. */
static bool prepares(uint64_t id, const struct gsock_kv_op *op)
{
	struct wbuf b = {};
	int status;

	put_num(&b, SHARD_PREPARE, 1);
	put_num(&b, id, 8);
	kit_kv_put_outcomes(&b, &(struct kv_outcomes){});
	kit_shard_put_map(&b, &(struct shard_map){ 2, { "", "b" } });
	kit_kv_put_op(&b, &(struct gsock_kv_op)GET("a0"));
	kit_kv_put_op(&b, op);
	status = bank_request(1, b.data, b.len, 0);
	free(b.data);
	SIM_CHECK(!status || status == -SHARD_AGAIN);
	return !status;
}

/* Compare the index of the locks with a test of all pairs. */
static void locker(struct sim_proc *p)
{
	struct gsock_kv_op held[12], op, *h;
	size_t count = 0, i;
	bool conflict;

	for (i = 0; i < ARRAY_SIZE(held); i++) {
		op = random_op();
		for (conflict = false, h = held; h < held + count; h++)
			conflict |= (op.type == GSOCK_KV_DEL ||
				     h->type == GSOCK_KV_DEL) &&
				    kvm_overlap(&op, h);
		SIM_CHECK(prepares(i, &op) == !conflict);
		if (!conflict)
			held[count++] = op;
	}
}

SIM_SCENARIO(shard, nested_locks)
{
	int i;

	bank_open(2, 0);
	for (i = 0; i < 3; i++) {
		set_running(0, false);
		bank_run(locker);
		set_running(0, true);
		check_idle();
	}
}

static void plain_user(struct sim_proc *p)
{
	struct gsock_kv *kv = bank_client("bank");

	/* Without this, the client would first have to ask for the id of the store. */
	SIM_CHECK(!TXN(kv, GET("a0")).error);

	mover = p;
	sends = stop_before = 0;
	sim->on_send = count_send;
	SIM_CHECK(!TXN(kv, ADD("a0", 1), ADD("c0", 1)).error && sends == 1);
	gsock_kv_free(kv);
}

SIM_SCENARIO(shard, unsplit_store_takes_one_call)
{
	bank_open(1, 0);
	bank_run(plain_user);
}

/* Append the fields of a valid PREPARE or DECIDE, which the fuzzer would hardly find. */
static void put_fuzzed_fields(struct wbuf *b, int type, struct rbuf in)
{
	static const char *const keys[] = { "", "a", "a0", "b", "b0", "c0" };
	struct shard_decision decision = {};

	put_num(b, get_num(&in, 1) % 4, 8);
	decision.commit = get_num(&in, 1) % 4;
	for (int i = 0; i < 3; i++)
		decision.outcomes.of[i] = get_num(&in, 1) % 4;
	if (type == SHARD_DECIDE) {
		decision.epoch = get_num(&in, 8);
		shard_put_decision(b, &decision);
	}
	if (type != SHARD_PREPARE)
		return;

	kit_kv_put_outcomes(b, &decision.outcomes);
	kit_shard_put_map(b, &(struct shard_map){ 2, { "", "b" } });
	for (int n = get_num(&in, 1) % 4; n >= 0; n--) {
		struct gsock_kv_op op = { 1 + get_num(&in, 1) % GSOCK_KV_ADD };

		if (op.type <= GSOCK_KV_IF_VALUE || op.type >= GSOCK_KV_GET) {
			op.flags = get_num(&in, 1) & GSOCK_KV_PREFIX;
			op.key = keys[get_num(&in, 1) % ARRAY_SIZE(keys)];
		}
		kit_kv_put_op(b, &op);
	}
}

static void fuzzed_user(struct sim_proc *p)
{
	static const unsigned int flags[] = { 0, GSOCK_CALL_READ };
	struct rbuf input = rbuf_of(sim->input, sim->input_len), part;
	struct wbuf b = {};
	int how, type;

	for (; input.len && !input.failed; b.len = 0) {
		how = get_num(&input, 1);
		part = get_bytes(&input, get_num(&input, 1) % 64);
		type = SHARD_SPLIT + (how & 7);
		put_num(&b, type, 1);
		if (how & 0x20)
			put_fuzzed_fields(&b, type, part);
		else
			put_bytes(&b, part.data, part.len);
		bank_request(how >> 3 & 1, b.data, b.len, flags[how >> 4 & 1]);
	}
	free(b.data);
}

/* No request may stop a replica. */
SIM_FUZZER(shard, requests)
{
	bank_open(2, 0);
	bank_run(fuzzed_user);
	sim_run(2500);
	if (bank.replicas[0][0]->starts + bank.replicas[1][0]->starts > 2 ||
	    !bank.replicas[0][0]->alive || !bank.replicas[1][0]->alive)
		abort();
}

/* ---- space ---- */

static void fail_on_full_disk(struct sim_node *node, const char *warning)
{
	if (strstr(warning, "the disk is full"))
		sim_fail("a commit has failed: %s", warning);
}

/* Run @user on three shards that share small disks. */
static void run_on_small_disks(void (*user)(struct sim_proc *p))
{
	bank_serve(3, 0);
	for (int i = 0; i < BANK_REPLICAS; i++)
		sim_node(i)->disk_size = 8 << 20;
	sim->on_warning = fail_on_full_disk;
	sim_run(2000);
	bank_run(user);
}

/* Put @count keys of @len bytes into each shard. Return the error. */
static int put_into_all_shards(struct gsock_kv *kv, int first, int count,
			       int len)
{
	struct gsock_kv_op *ops = sim_alloc(3 * count * sizeof(*ops));

	for (int i = 0; i < 3 * count; i++) {
		char *key = sim_alloc(len + 1);

		snprintf(key, len + 1, "%c%0*d", 'a' + i % 3, len - 1,
			 first + i / 3);
		ops[i] = (struct gsock_kv_op)PUT(key, "");
	}
	return bank_txn(kv, ops, 3 * count, 20000).error;
}

static void fill_shards(struct sim_proc *p)
{
	struct shard_map map = { 3, { "", "b", "c" } };
	struct gsock_kv *kv = bank_client("bank");
	int i, err, keys = 0;

	/* A repeated split must not divide the quota again. */
	for (i = 5; i >= 0; i--)
		SIM_CHECK(!bank_split(i % 3, &map));

	/* Each key counts 10 kB, and a shard has a third of about 1 MB. */
	SIM_CHECK(put_into_all_shards(kv, 0, 200, 1000) == -ENOSPC);
	while (!(err = put_into_all_shards(kv, keys, 5, 1000)))
		keys += 5;
	SIM_CHECK(err == -ENOSPC && keys >= 25 && keys <= 45);
	gsock_kv_free(kv);
}

SIM_SCENARIO(shard, shards_share_the_quota)
{
	run_on_small_disks(fill_shards);
}

static void split_and_write(struct sim_proc *p)
{
	struct shard_map map = { 3, { "", "b", "c" } };
	struct gsock_kv *kv = bank_client("bank");

	for (int i = 2; i >= 0; i--)
		SIM_CHECK(!bank_split(i, &map));
	SIM_CHECK(!put_into_all_shards(kv, 0, 1, 2));
	gsock_kv_free(kv);
}

static void read_all_shards(struct sim_proc *p)
{
	struct gsock_kv *kv = bank_client("bank");
	struct outcome found = TXN(kv, GET("a0"), GET("b0"), GET("c0"));

	SIM_CHECK(!found.error && found.count == 3);
	gsock_kv_free(kv);
}

/* The log still has the entry of the undivided quota, which is no sign of damage. */
SIM_SCENARIO(shard, restart_after_split)
{
	run_on_small_disks(split_and_write);
	for (int i = 0; i < bank.shards; i++)
		for (int j = 0; j < BANK_REPLICAS; j++)
			sim_kill(bank.replicas[i][j]);
	bank_run(read_all_shards);
}
