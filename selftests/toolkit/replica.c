// SPDX-License-Identifier: GPL-2.0
/*
 * The workload and the random tests for gsock_replica. The checkers:
 *
 * - The history of the calls is linearizable.
 * - No state contains a write twice, or a write that has failed with "no effect".
 * - The state has a hash of all its commands. Once an index is acknowledged or reported
 *   as durable, every such report must have the same hash for it.
 * - The program loads nothing but what it has saved.
 * - Each change of the roster adds or removes one disk.
 * - After the faults have ended, calls succeed and all replicas catch up.
 */
#include <sqlite3.h>
#include "disk/roster.h"
#include "disk_faults.h"
#include "replica.h"
#include "state/constants.h"
#include "state/replica.h"

#define KEYS 3
#define WRITES_MAX 16384
#define INDEX_MAX 65536

struct bed *bed;

/* What the checkers know. */
static struct {
	uint32_t writes;
	bool executed[WRITES_MAX];
	bool forbidden[WRITES_MAX];
	uint64_t hash[INDEX_MAX];
	struct gsock_client *client;
	struct job *job;
} *known;

/* ---- replicas ---- */

/**
 * struct machine - the memory of a replica
 * @host: the replica
 * @state: what is saved and loaded
 * @hash: the hash after each index that was applied since the last load
 * @result: the last result
 */
struct machine {
	struct host *host;
	struct {
		uint64_t hash;
		uint32_t value[KEYS];
		uint8_t contains[WRITES_MAX / 8];
	} state;
	uint64_t hash[INDEX_MAX];
	struct wbuf result;
};

static void fix_hash(uint64_t index, uint64_t hash)
{
	SIM_CHECK(index < INDEX_MAX);
	if (known->hash[index] && known->hash[index] != hash &&
	    !bed->may_forget)
		sim_fail("index %lu was durable, and has changed", index);
	known->hash[index] = hash;
}

static int reply(struct machine *m, uint32_t value, struct rbuf pad,
		 const void **result, size_t *result_len)
{
	m->result.len = 0;
	put_num(&m->result, m->state.hash + m->host->lies, 8);
	put_num(&m->result, value, 4);
	put_bytes(&m->result, pad.data, pad.len);
	*result = m->result.data;
	*result_len = m->result.len;
	return m->result.failed ? -ENOMEM : 0;
}

static int apply(void *arg, uint64_t index, const void *data, size_t len,
		 const void **result, size_t *result_len)
{
	struct rbuf b = rbuf_of(data, len);
	uint32_t id = get_num(&b, 4), key = get_num(&b, 1), old;
	struct machine *m = arg;

	SIM_CHECK(id < WRITES_MAX && key < KEYS && index < INDEX_MAX);
	if (m->state.contains[id / 8] & 1 << id % 8 && !bed->may_forget)
		sim_fail("write %u is executed twice", id);
	if (known->forbidden[id])
		sim_fail("write %u was to have no effect", id);
	known->executed[id] = true;
	m->state.contains[id / 8] |= 1 << id % 8;
	m->state.hash = (m->state.hash * 1000003 + id + (index << 32)) | 1;
	m->hash[index] = m->state.hash;
	old = m->state.value[key];
	m->state.value[key] = id;
	return reply(m, old, b, result, result_len);
}

static int query(void *arg, const void *data, size_t len, const void **result,
		 size_t *result_len)
{
	struct rbuf b = rbuf_of(data, len);
	struct machine *m = arg;

	if (bed->query_us)
		sim_work(bed->query_us);
	return reply(m, m->state.value[get_num(&b, 1) % KEYS], rbuf_of(NULL, 0),
		     result, result_len);
}

static int save(void *arg, FILE *out)
{
	struct machine *m = arg;

	if (m->host->stream_ms)
		sim_sleep(m->host->stream_ms);

	fwrite(&m->state, sizeof(m->state), 1, out);
	for (size_t n = 0; n < bed->filler_bytes; n += strlen(FILLER))
		fputs(FILLER, out);
	return ferror(out) ? -EIO : 0;
}

static int load_filler(FILE *in)
{
	char text[sizeof(FILLER)] = {};

	for (size_t n = 0; n < bed->filler_bytes; n += strlen(FILLER)) {
		if (fread(text, strlen(FILLER), 1, in) != 1)
			return -EIO;
		if (strcmp(text, FILLER))
			sim_fail("the program has loaded a damaged snapshot");
	}
	return 0;
}

static int load(void *arg, FILE *in)
{
	struct machine *m = arg;

	if (m->host->stream_ms)
		sim_sleep(m->host->stream_ms);
	m->host->loads++;
	memset(m->hash, 0, sizeof(m->hash));

	if (fread(&m->state, sizeof(m->state), 1, in) != 1)
		return -EIO;
	return load_filler(in);
}

static void durable(void *arg, uint64_t index)
{
	struct machine *m = arg;

	SIM_CHECK(index > m->host->durable && index < INDEX_MAX);
	while (m->host->durable < index)
		if (m->hash[++m->host->durable])
			fix_hash(m->host->durable, m->hash[m->host->durable]);
}

static void note(struct host *h, int error, const char *errmsg)
{
	h->error = error;
	h->serves = !*errmsg;
	snprintf(h->errmsg, sizeof(h->errmsg), "%s", errmsg);
	sim_trace("error %d: %s", error, h->serves ? "serves" : errmsg);
	if (error && sim->on_exit_error)
		sim->on_exit_error(h->proc->node, error, errmsg);
	if (error && error != -EIO && error != -ENOSPC && error != -ENOMEM &&
	    !bed->may_fail)
		sim_fail("a replica has stopped: %s", errmsg);
}

static void changed(void *arg, int error)
{
	struct host *h = ((struct machine *)arg)->host;

	note(h, error, gsock_replica_errmsg(h->replica));
}

static void replica_main(struct sim_proc *p)
{
	static const struct gsock_replica_ops ops = {
		sizeof(ops), apply, query, save, load, durable, changed,
	};
	struct machine *m = calloc(1, sizeof(*m));
	struct host *h = p->arg;
	int err;

	if (!m)
		return;
	m->host = h;
	h->error = 0;
	err = gsock_replica_new(p->loop, &h->config, &ops, m, &h->replica);
	if (err)
		note(h, err, gsock_loop_error(p->loop));
	SIM_UNTIL(p->stopping || h->error, SIM_FOREVER);
	if (bed->closes)
		gsock_replica_close(h->replica);
	else
		gsock_replica_free(h->replica);
	free(m->result.data);
	free(m);
}

static void replica_died(struct sim_proc *p)
{
	struct host *h = p->arg;

	h->serves = false;
	h->replica = NULL;
	h->durable = 0;
}

void host_start(int i)
{
	struct host *h = &bed->host[i];

	h->error = 0;
	*h->errmsg = 0;
	if (!h->proc)
		h->proc = sim_spawn(sim_node(i), "replica", replica_main, h);
	h->proc->on_death = replica_died;
	sim_start(h->proc);
}

void host_wipe(int i)
{
	sim_kill(bed->host[i].proc);
	sim_disk_replace(sim_node(i), NULL);
}

static void ignore_send(struct sim_proc *p, const struct kit_dest *dest,
			const void *data, size_t len)
{
}

void others_hang_at_next_entry(int i)
{
	int k, sequencer;

	/* While messages are observed, none stays in the backlog of a process that will hang. */
	if (!sim->on_send)
		sim->on_send = ignore_send;

	/* An idle replica writes its commit index once more. */
	sim_run(2 * TICK_MS + 100);
	sequencer = await_sequencer();
	for (k = 0; k < bed->hosts; k++) {
		if (k == i)
			continue;

		/* If @i is a follower, the sequencer must not be able to defer it. */
		if (sequencer == i || sequencer == k)
			sim_break(bed->host[k].proc, SIM_AT_WRITE, 1);
		else
			sim_pause(bed->host[k].proc);
	}
}

/* The internals of a replica are first in struct gsock_replica. */
struct rsm *host_rsm(int i)
{
	struct gsock_replica *replica = bed->host[i].replica;

	return replica ? *(struct rsm **)replica : NULL;
}

/* Return the sequencer of the highest term, or -1. */
static int find_sequencer(void)
{
	int i, found = -1;

	for (i = 0; i < bed->hosts; i++) {
		const struct rsm *r = host_rsm(i);

		if (r && rsm_sequencer(r) &&
		    (found < 0 || r->disk->term > host_rsm(found)->disk->term))
			found = i;
	}
	return found;
}

int await_sequencer(void)
{
	SIM_AWAIT(find_sequencer() >= 0, RECOVERY_MS);
	return find_sequencer();
}

/* ---- clients ---- */

uint32_t new_write(void)
{
	SIM_CHECK(known->writes < WRITES_MAX - 1);
	return ++known->writes;
}

uint32_t forbidden_write(void)
{
	known->forbidden[new_write()] = true;
	return known->writes;
}

void put_command(struct wbuf *b, uint32_t id, int key, size_t pad)
{
	put_num(b, id, 4);
	put_num(b, key, 1);
	for (; pad >= 8; pad -= 8)
		put_num(b, pad, 8);
}

static void record(struct job *job, const struct gsock_result *result)
{
	struct rbuf b = rbuf_of(result->data, result->len);
	uint64_t hash = get_num(&b, 8);

	job->value = get_num(&b, 4);
	SIM_CHECK(!b.failed && b.len == job->pad / 8 * 8);
	bed->acked++;
	if (job->id)
		fix_hash(result->index, hash);
	if (job->op < 0)
		return;
	if (job->id)
		sim_op_end(job->op, "c k%d %u %u", job->key, job->value,
			   job->id);
	else
		sim_op_end(job->op, "r k%d %u", job->key, job->value);
}

static void done(void *arg, const struct gsock_result *result)
{
	struct job *job = arg;

	job->error = result->error;
	job->index = result->index;
	snprintf(job->text, sizeof(job->text), "%s",
		 job->error ? gsock_loop_error(sim_self()->loop) : "");
	sim_trace("call %u: error %d, index %lu %s", job->id, job->error,
		  job->index, job->text);
	if (job->error == -EBADMSG && !bed->may_fail)
		sim_fail("%s", job->text);
	if (job->error == -ESTALE && !bed->recoveries && !bed->may_forget)
		sim_fail("without a recovery: %s", job->text);
	if (job->name)
		return;
	if (!job->error) {
		record(job, result);
	} else if (job->error == -ETIMEDOUT) {
		sim_count("calls with an unknown outcome");
	} else if (job->error != -EBADMSG && job->error != -EOVERFLOW &&
		   job->id) {
		sim_count("calls without effect");
		SIM_CHECK(!known->executed[job->id]);
		known->forbidden[job->id] = true;
		if (job->op >= 0)
			sim_op_end(job->op, "%s", "");
	}
}

uint64_t bed_next_number(void)
{
	/* The checkers have room for few indexes, so this clock is slow. */
	return INDEX_MAX / 2 + 1000 * ++bed->recoveries - bed->clock_lag;
}

static void start(struct gsock_client *client, struct job *job)
{
	struct wbuf b = {};

	job->error = 1;
	job->op = -1;
	if (job->name) {
		put_num(&b, job->admin, 1);
		put_text(&b, job->name);
		if (job->admin == STORE_FORCE)
			put_num(&b, bed_next_number(), 8);
		if (job->admin == STORE_CREATE) {
			bed->recoveries++;
			put_num(&b, 0, 8);
			put_num(&b, false, 1);
		}
	} else if (job->flags) {
		put_num(&b, job->key, 1);
	} else {
		job->id = new_write();
		put_command(&b, job->id, job->key, job->pad);
	}
	if (b.failed || gsock_call_start(client, b.data, b.len, job->flags,
					 job->timeout_ms, done, job))
		job->error = -ENOMEM;
	else if (job->id && !bed->may_forget)
		job->op = sim_op_begin("w k%d %u", job->key, job->id);
	else if (job->flags == GSOCK_CALL_READ && !bed->may_forget)
		job->op = sim_op_begin("%s", "");
	free(b.data);
}

static void script_client_main(struct sim_proc *p)
{
	SIM_CHECK(!gsock_client_new(p->loop, "s", &known->client));
	SIM_UNTIL(p->stopping, SIM_FOREVER);
	gsock_client_free(known->client);
}

static void start_job(struct sim_proc *p)
{
	start(known->client, known->job);
}

static struct job *submit(struct job job)
{
	known->job = sim_alloc(sizeof(job));
	*known->job = job;
	SIM_CHECK(sim_call(bed->client, start_job));
	return known->job;
}

struct job *start_write(size_t pad, int timeout_ms)
{
	return submit((struct job){ .timeout_ms = timeout_ms, .pad = pad });
}

struct job *start_read(int timeout_ms)
{
	return submit((struct job){ .flags = GSOCK_CALL_READ,
				    .timeout_ms = timeout_ms });
}

struct job *start_admin(enum store_admin op, const char *name, int timeout_ms)
{
	return submit((struct job){ .flags = KIT_CALL_ADMIN,
				    .timeout_ms = timeout_ms,
				    .admin = op,
				    .name = name });
}

static void repeat(struct job *job)
{
	known->job = job;
	SIM_CHECK(sim_call(bed->client, start_job));
	SIM_AWAIT(job->error != 1, 2 * RECOVERY_MS);
}

int await(struct job *job)
{
	SIM_AWAIT(job->error != 1, 2 * RECOVERY_MS);

	/* An attempt got no reply before the client learned of a recovery. */
	if (job->error == -ETIMEDOUT && strstr(job->text, "then recovered"))
		repeat(job);
	if (job->error == -ESTALE) {
		bed->stale_errors++;
		repeat(job);
	}
	return job->error;
}

const char *bed_client_errmsg(void)
{
	return gsock_client_errmsg(known->client);
}

bool bed_executed(const struct job *job)
{
	return known->executed[job->id];
}

void writes(int n)
{
	while (n--)
		SIM_CHECK(!await(start_write(0, RECOVERY_MS)));
}

static struct job random_job(void)
{
	struct job job = {
		.timeout_ms = sim_one_in(8) ? (int)sim_random(3000) : -1,
		.key = sim_random(KEYS),
	};

	if (sim_one_in(3))
		job.flags = sim_one_in(5) ? GSOCK_CALL_STALE : GSOCK_CALL_READ;
	else if (sim_one_in(30))
		job.pad = sim_random(20000);
	return job;
}

/* Make two calls at a time, and now and then become a new client. */
static void load_main(struct sim_proc *p)
{
	struct gsock_client *client = NULL;
	struct job a, b;

	while (!p->stopping) {
		if (!client && gsock_client_new(p->loop, "s", &client))
			return;
		a = random_job();
		b = random_job();
		start(client, &a);
		start(client, &b);
		SIM_UNTIL(p->stopping || (a.error != 1 && b.error != 1),
			  SIM_FOREVER);
		if (p->stopping || sim_one_in(10)) {
			gsock_client_free(client);
			client = NULL;
		}
		SIM_UNTIL(p->stopping, sim_one_in(2) ? 0 : sim_random(600));
	}
	gsock_client_free(client);
}

void bed_load(int n)
{
	while (n--)
		sim_spawn(sim_node(sim_random(sim->nodes)), "client", load_main,
			  NULL)
			->restart = true;
}

static void admin_main(struct sim_proc *p)
{
	struct gsock_client *client;
	struct job job;

	if (gsock_client_new(p->loop, "s", &client))
		return;
	while (!p->stopping) {
		job = (struct job){
			.flags = KIT_CALL_ADMIN,
			.timeout_ms = 2000,
			.admin = sim_random(STORE_FORCE),
			.name = sim_node(sim_random(bed->hosts))->name,
		};
		start(client, &job);
		SIM_UNTIL(job.error != 1, SIM_FOREVER);
		if (!job.error && job.admin != STORE_STATUS)
			sim_count("reconfigurations");
		SIM_UNTIL(p->stopping, sim_random(500));
	}
	gsock_client_free(client);
}

void bed_reconfigure(void)
{
	sim_spawn(sim_node(sim_random(sim->nodes)), "admin", admin_main, NULL)
		->restart = true;
}

/* ---- the test bed ---- */

void bed_create(int hosts, int founders)
{
	static const char *const lists[] = { "n0", "n0,n1", "n0,n1,n2",
					     "n0,n1,n2,n3", "n0,n1,n2,n3,n4" };
	int i;

	bed = sim_alloc(sizeof(*bed));
	known = sim_alloc(sizeof(*known));
	bed->hosts = hosts;
	sim_cluster(hosts + 1);
	sim_node(hosts)->votes = 0;
	for (i = 0; i < hosts; i++)
		bed->host[i].config = (struct gsock_replica_config)GSOCK_INIT(
			bed->host[i].config, .store = "s", .dir = "/data");
	if (founders)
		bed->creation =
			create_store(sim_node(hosts), "s", lists[founders - 1]);
	bed->client =
		sim_spawn(sim_node(hosts), "script", script_client_main, NULL);
	bed->client->restart = true;
	bed->client->immune = true;
}

void bed_start(int hosts, int founders)
{
	int i;

	bed_create(hosts, founders);
	for (i = 0; i < hosts; i++)
		host_start(i);
	for (i = 0; i < founders; i++)
		SIM_AWAIT(bed->host[i].serves, 5000);
	SIM_AWAIT(bed->creation->done, 5000);
}

/* Return the number of disks that @a lists, and @b does not. */
static int disks_only_in(const struct roster *a, const struct roster *b)
{
	int i, n = 0;

	for (i = 0; i < a->size; i++)
		if (a->disk_id[i] &&
		    !roster_lists(b, a->name[i], a->disk_id[i]))
			n++;
	return n;
}

static void check_rosters(void)
{
	sqlite3 *db = sim_db_inspect(sim_node(0), DB_PATH);
	struct roster old = {}, new;
	int64_t term = 0;
	sqlite3_stmt *row;
	struct rbuf data;
	int changes;

	SIM_CHECK(!sqlite3_prepare_v2(
		db, "SELECT data, term FROM log WHERE kind = 2", -1, &row,
		NULL));
	for (; sqlite3_step(row) == SQLITE_ROW; old = new) {
		data = db_blob(row, 0);
		roster_get(&data, &new);
		SIM_CHECK(rbuf_done(&data));
		changes = disks_only_in(&old, &new) + disks_only_in(&new, &old);
		/* A forced store begins a term with a roster of one. */
		if (term == sqlite3_column_int64(row, 1) && changes > 1)
			sim_fail("from %s to %s, %d disks have changed at once",
				 old.text, new.text, changes);
		term = sqlite3_column_int64(row, 1);
	}
	sqlite3_finalize(row);
	sqlite3_close(db);
}

/* End all faults, and wait until every replica has a new write. */
static void await_service(void)
{
	struct job *job;
	int i;

	sim_recover();
	for (i = 0; i < bed->hosts; i++) {
		host_start(i);
		bed->host[i].proc->restart = true;
	}
	SIM_AWAIT(bed->client->alive, 5000);
	SIM_CHECK(!await(start_read(RECOVERY_MS)));
	job = start_write(0, RECOVERY_MS);
	SIM_CHECK(!await(job));
	for (i = 0; i < bed->hosts; i++)
		SIM_AWAIT(bed->host[i].durable >= job->index, RECOVERY_MS);
}

void bed_finish(void)
{
	await_service();
	check_rosters();
}

/* ---- random tests ---- */

/**
 * struct summary - what the mounted disk of a host has synchronized
 * @disk_id: its id, or 0 if it has no database
 * @has_log: it has an entry
 * @roster: its roster
 */
struct summary {
	uint64_t disk_id;
	bool has_log;
	struct roster roster;
};

static struct summary inspect(int host)
{
	static const char sql[] = "SELECT disk_id, roster, EXISTS (SELECT 1 "
				  "FROM log) FROM replica";
	sqlite3 *db = sim_db_inspect(sim_node(host), DB_PATH);
	struct summary summary = {};
	sqlite3_stmt *row = NULL;
	struct rbuf roster;

	if (db && !sqlite3_prepare_v2(db, sql, -1, &row, NULL) &&
	    sqlite3_step(row) == SQLITE_ROW) {
		summary.disk_id = sqlite3_column_int64(row, 0);
		roster = db_blob(row, 1);
		roster_get(&roster, &summary.roster);
		summary.has_log = sqlite3_column_int(row, 2);
	}
	sqlite3_finalize(row);
	sqlite3_close(db);
	return summary;
}

/* Return whether replica @i finds its files corrupt. It has no vote, whatever the rosters say. */
static bool awaits_refill(int i)
{
	return host_rsm(i) && host_rsm(i)->damage.kind == DAMAGE_CORRUPT;
}

/*
 * Wipe a disk only if all others have the state and a vote. More wipes would be safe
 * too, but the store would rightly wait for ever.
 */
static bool may_wipe(struct sim_node *node)
{
	struct summary disks[HOSTS_MAX];
	int i, j;

	for (i = 0; i < bed->hosts; i++)
		disks[i] = inspect(i);
	for (i = 0; i < bed->hosts; i++) {
		if (i == node->index)
			continue;
		if (!disks[i].has_log || awaits_refill(i))
			return false;
		for (j = 0; j < bed->hosts; j++)
			if (j != node->index &&
			    !roster_lists(&disks[i].roster, sim_node(j)->name,
					  disks[j].disk_id))
				return false;
	}
	return true;
}

static bool any_disk(struct sim_node *node)
{
	return true;
}

static void start_restarting(int hosts, int founders)
{
	bed_create(hosts, founders);
	for (int i = 0; i < hosts; i++) {
		bed->host[i].config.retain = sim_one_in(2) ? 0 :
							     1 + sim_random(60);
		host_start(i);
		bed->host[i].proc->restart = true;
	}
}

static void chaos(int hosts, int founders, unsigned int faults,
		  bool (*wipes)(struct sim_node *node))
{
	int i;

	start_restarting(hosts, founders);
	/* A request that outlasted all disks would create the store again. */
	if (wipes == any_disk || faults & SIM_REMOUNT)
		SIM_AWAIT(bed->creation->done, 5000);
	sim->may_wipe = wipes;
	bed_load(3);
	for (i = 0; i < 2 && hosts > founders; i++)
		bed_reconfigure();
	sim_nemesis(faults, 20000);
}

SIM_RANDOM(replica, chaos)
{
	int hosts = sim_one_in(4) ? 5 : 3;

	chaos(hosts, hosts,
	      SIM_FAULTS | SIM_DISK | SIM_WIPE | SIM_EVICT | SIM_NOMEM,
	      may_wipe);
	bed_finish();
}

static void run_with_disk_faults(enum victims victims)
{
	int hosts = sim_one_in(4) ? 5 : 3;
	const struct faulty_store store = { hosts, victims, "/data", host_rsm };

	start_restarting(hosts, hosts);
	if (victims == VICTIMS_ROLLED_BACK)
		for (int i = 0; i < hosts; i++)
			bed->host[i].config.flags = GSOCK_REPLICA_WAIT_ALL;
	bed->closes = sim_one_in(2);
	bed_load(2);
	if (!disk_faults_run(store, SIM_FAULTS | SIM_EVICT, 10000))
		return;
	await_service();

	/* Until the scrub has passed, the files may have damage that no replica has met. */
	if (disk_faults_finish())
		check_rosters();
}

SIM_RANDOM(faults, program)
{
	run_with_disk_faults(VICTIMS_MINORITY);
}

/* No replica can detect a rollback, so only the wait for all disks prevents a loss. */
SIM_RANDOM(faults, rollback)
{
	run_with_disk_faults(VICTIMS_ROLLED_BACK);
}

SIM_RANDOM(repair, faults_program)
{
	run_with_disk_faults(VICTIMS_ALL);
}

SIM_RANDOM(replica, reconfiguration)
{
	chaos(5, 1 + sim_random(3), SIM_FAULTS | SIM_DISK | SIM_EVICT, NULL);
	bed_finish();
}

/* Give replica @i a fault that lasts, at once or at one of its next steps. */
static void fail_for_good(int i)
{
	enum { HANGS, CRASHES, IS_CUT_OFF, DISK_IS_FULL, DISK_FAILS, FATES };
	struct sim_proc *p = bed->host[i].proc;

	/* A replica with a new disk may fail while it receives the state. */
	if (sim_one_in(3)) {
		host_wipe(i);
		host_start(i);
	}
	if (!sim_one_in(3)) {
		sim_break(p, SIM_AT_SEND | SIM_AT_RECV | SIM_AT_SYNC,
			  1 + sim_random(40));
		SIM_AWAIT(p->paused || !p->alive, RECOVERY_MS);
		sim_resume(p);
		sim_start(p);
	}

	switch (sim_one_in(2) ? HANGS : sim_random(FATES)) {
	case HANGS:
		sim_pause(p);
		break;
	case CRASHES:
		sim_crash(p->node);
		break;
	case IS_CUT_OFF:
		sim_cut(p->node);
		break;
	case DISK_IS_FULL:
		p->node->disk_fault = SIM_DISK_FULL;
		break;
	case DISK_FAILS:
		p->node->disk_fault = SIM_DISK_EIO;
		break;
	}
}

static void do_nothing(struct sim_proc *p)
{
}

/* After the faults only a majority is healthy, and it must serve without the others. */
SIM_RANDOM(replica, majority_heals)
{
	int hosts = sim_one_in(3) ? 5 : 3;
	int first = sim_random(hosts), i;
	struct job *job;

	start_restarting(hosts, hosts);
	SIM_AWAIT(bed->creation->done, 5000);
	bed_load(2);
	sim_nemesis(SIM_FAULTS | SIM_EVICT, 1000 + sim_random(8000));

	sim_recover();
	for (i = 0; i < hosts; i++)
		host_start(i);
	for (i = 0; i < hosts / 2; i++)
		fail_for_good((first + i) % hosts);

	/* Some of the healthy replicas restart, so that they must find each other again. */
	for (; i < hosts; i++) {
		struct sim_proc *p = bed->host[(first + i) % hosts].proc;

		if (p->stopping || sim_one_in(2))
			sim_kill(p);

		/* A sync that began during the faults can still last for seconds. */
		sim_call(p, do_nothing);
		sim_start(p);
	}

	/* The outcome of a write could expire from the shortest logs, so a read comes first. */
	sim_start(bed->client);
	job = start_read(MAJORITY_MS);
	if (await(job))
		sim_fail("a healthy majority does not serve: %s", job->text);
	SIM_CHECK(!await(start_write(0, MAJORITY_MS)));
}

/* Disks are wiped while the roster changes. The store may stop, but must not forget. */
SIM_RANDOM(replica, wipes)
{
	chaos(5, 1 + sim_random(3), SIM_WIPE | SIM_KILL | SIM_PAUSE | SIM_CUT,
	      any_disk);
	sim_recover();
	sim_run(5000);
}

/* If @errmsg asks for one of the disks of @host, mount that. Otherwise change nothing. */
static void mount_wanted_disk(int host, const char *errmsg)
{
	struct sim_node *node = sim_node(host);
	char wanted[64];
	int i;

	snprintf(wanted, sizeof(wanted), "%s with disk", node->name);
	if (!strstr(errmsg, wanted))
		return;

	/* The crash leaves only what inspect() can see. */
	sim_crash(node);
	for (i = 0; i < SIM_DISKS; i++) {
		sim_disk_mount(node, (node->mounted + 1) % SIM_DISKS);
		snprintf(wanted, sizeof(wanted), "%s with disk %016lx",
			 node->name, inspect(host).disk_id);
		if (strstr(errmsg, wanted))
			break;
	}
	sim_boot(node);
}

/* Do what a waiting store asks of its operator, short of force, until it serves. */
static void return_disks(void)
{
	struct job *job;
	int round, i;

	for (round = 0; round < 20; round++) {
		SIM_AWAIT(bed->client->alive, 5000);
		job = start_read(8000);
		if (!await(job))
			return;
		sim_count("waits for a disk");
		for (i = 0; i < bed->hosts; i++) {
			mount_wanted_disk(i, job->text);
			if (!strstr(job->text, "have no data"))
				continue;
			sim_crash(sim_node(i));
			sim_disk_mount(sim_node(i), 0);
			sim_boot(sim_node(i));
		}
	}
	sim_fail("the store still waits: %s", job->text);
}

/* Hosts return with new disks and with earlier ones. No disk is destroyed. */
SIM_RANDOM(replica, returning_disks)
{
	int hosts = sim_one_in(4) ? 5 : 3;
	int founders = sim_one_in(4) ? 1 + (int)sim_random(hosts) : hosts;

	chaos(hosts, founders, SIM_REMOUNT | SIM_KILL | SIM_CUT | SIM_CRASH,
	      NULL);
	sim_recover();
	return_disks();
	bed_finish();
}

/* Start a replica on a database in which the input has changed bytes. */
SIM_FUZZER(replica, database)
{
	struct rbuf b = rbuf_of(sim->input, sim->input_len);
	size_t len, offset;
	uint8_t *file;

	bed_start(1, 1);
	writes(3);
	sim_stop(bed->host[0].proc);
	SIM_AWAIT(!bed->host[0].proc->alive, 1000);
	file = sim_file(sim_node(0), DB_PATH, &len);
	/* SQLite fills a page from its end. */
	while (b.len >= 3) {
		offset = get_num(&b, 1) * 4096;
		offset += 4095 - get_num(&b, 1);
		file[offset % len] = get_num(&b, 1);
	}
	bed->may_fail = bed->may_forget = true;
	host_start(0);
	await(start_write(0, 500));
}
