// SPDX-License-Identifier: GPL-2.0
/*
 * The state machines and the test bed of depot.h. The checkers: no replica stops for
 * another reason than its version, and no two replicas return different results.
 */
#include <stdio.h>
#include "client/client.h"
#include "disk/roster.h"
#include "state/quorum.h"
#include "depot.h"

struct depot *depot;

/* The state, as both forms have it in memory. */
struct state {
	uint64_t version;
	uint64_t bytes;
	uint64_t checksum;
};

struct machine {
	struct depot_host *host;
	struct gsock_replica *replica;
	struct rsm *rsm;
	struct state state;
	struct wbuf result;
};

static uint64_t growth_of(struct rbuf command)
{
	return get_num(&command, 1) == DEPOT_ADD ? command.len : 0;
}

static void put_state(struct wbuf *result, const struct state *state)
{
	put_num(result, state->version, 1);
	put_num(result, state->bytes, 8);
	put_num(result, state->checksum, 8);
}

static void execute(struct state *state, struct rbuf command)
{
	unsigned int type = get_num(&command, 1);

	if (type == DEPOT_TOUCH || (type == DEPOT_MARK && state->version < 2))
		return;

	state->checksum = (state->checksum * 31 + type) % INT32_MAX;
	if (type == DEPOT_ADD)
		state->bytes += command.len;
	if (type == DEPOT_CLEAR)
		state->bytes = 0;
}

static void stopped(struct machine *m, int error)
{
	struct depot_host *h = m->host;

	h->error = error;
	snprintf(h->errmsg, sizeof(h->errmsg), "%s",
		 gsock_loop_error(h->proc->loop));
	if (error != -EPROTONOSUPPORT)
		sim_fail("a replica has stopped: %s", h->errmsg);
}

static void changed(void *arg, int error)
{
	if (error)
		stopped(arg, error);
}

static uint32_t oldest_client(void *arg, uint32_t version)
{
	return version == 2 ? depot->oldest_client : 1;
}

/* ---- the program ---- */

static int program_query(void *arg, const void *data, size_t len,
			 const void **result, size_t *result_len)
{
	struct machine *m = arg;

	SIM_CHECK(m->state.version == gsock_replica_version(m->replica));
	m->result.len = 0;
	put_state(&m->result, &m->state);
	*result = m->result.data;
	*result_len = m->result.len;
	return 0;
}

static int program_apply(void *arg, uint64_t index, const void *data,
			 size_t len, const void **result, size_t *result_len)
{
	struct machine *m = arg;

	execute(&m->state, rbuf_of(data, len));
	return program_query(m, data, len, result, result_len);
}

static int program_save(void *arg, FILE *out)
{
	static const char filler[4096];
	struct machine *m = arg;
	uint64_t n;

	fwrite(&m->state, sizeof(m->state), 1, out);
	for (n = 0; n < m->state.bytes; n += sizeof(filler))
		fwrite(filler, sizeof(filler), 1, out);
	return 0;
}

static int program_load(void *arg, FILE *in)
{
	struct machine *m = arg;

	SIM_CHECK(fread(&m->state, sizeof(m->state), 1, in) == 1);
	SIM_CHECK(m->state.version == gsock_replica_version(m->replica));
	return 0;
}

static int program_migrate(void *arg, uint32_t version)
{
	struct machine *m = arg;

	SIM_CHECK(m->state.version + 1 == version);
	m->state.version = version;
	return 0;
}

static uint64_t program_size(void *arg)
{
	return depot->hides_size ? 0 : ((struct machine *)arg)->state.bytes;
}

static uint64_t program_growth(void *arg, const void *data, size_t len)
{
	return growth_of(rbuf_of(data, len));
}

static void run_program(struct sim_proc *p, struct machine *m,
			const struct gsock_replica_config *config)
{
	struct depot_host *h = m->host;
	const struct gsock_replica_ops ops = GSOCK_INIT(
		ops, .apply = program_apply, .query = program_query,
		.save = program_save, .load = program_load, .changed = changed,
		.version = h->version, .min_version = h->min_version,
		.migrate = program_migrate, .oldest_client = oldest_client,
		.state_size = program_size, .growth = program_growth);
	int err;

	m->state.version = h->min_version;
	err = gsock_replica_new(p->loop, config, &ops, m, &m->replica);
	if (err) {
		stopped(m, err);
		return;
	}

	/* The internals are first in struct gsock_replica. */
	h->rsm = *(struct rsm **)m->replica;
	SIM_UNTIL(p->stopping || h->error, SIM_FOREVER);
	h->rsm = NULL;
	gsock_replica_free(m->replica);
}

/* ---- the tables: version 2 moves the checksum to a new one, and adds a column ---- */

#define SCHEMA_1                                          \
	"CREATE TABLE item(id INTEGER PRIMARY KEY, data);" \
	"CREATE TABLE state(id INTEGER PRIMARY KEY, checksum);"
#define MIGRATION_2                                             \
	"CREATE TABLE state2(id INTEGER PRIMARY KEY, checksum);" \
	"INSERT INTO state2 SELECT * FROM state;"               \
	"DELETE FROM state;"                                    \
	"ALTER TABLE item ADD COLUMN size;"                     \
	"UPDATE item SET size = length(data);"

static int tables_load(void *arg, sqlite3 *sql)
{
	struct machine *m = arg;
	struct db *db = &m->rsm->storage.db;
	bool old = rsm_version(m->rsm) == 1;
	int err;

	m->state.version = rsm_version(m->rsm);
	err = db_num(db, &m->state.bytes,
		     old ? "SELECT sum(length(data)) FROM item" :
			   "SELECT sum(size) FROM item",
		     "");
	if (err)
		return err;
	return db_num(db, &m->state.checksum,
		      old ? "SELECT checksum FROM state" :
			    "SELECT checksum FROM state2",
		      "");
}

static int tables_apply(void *arg, uint64_t index, bool submitted,
			struct rbuf command, struct wbuf *result)
{
	struct machine *m = arg;
	struct db *db = &m->rsm->storage.db;
	bool old = rsm_version(m->rsm) == 1;
	unsigned int type;
	int err = 0;

	if (!rsm_admit(m->rsm, growth_of(command)))
		return 0;
	execute(&m->state, command);
	put_state(result, &m->state);

	type = get_num(&command, 1);
	if (type == DEPOT_CLEAR)
		err = db_exec(db, "DELETE FROM item", "");
	if (type == DEPOT_ADD)
		err = db_exec(db,
			      old ? "INSERT INTO item VALUES (?, ?)" :
				    "INSERT INTO item VALUES (?, ?2, length(?2))",
			      "nb", index, command);
	if (err)
		return err;
	return db_exec(db,
		       old ? "REPLACE INTO state VALUES (1, ?)" :
			     "REPLACE INTO state2 VALUES (1, ?)",
		       "n", m->state.checksum);
}

static int tables_query(void *arg, struct rbuf request, struct wbuf *result)
{
	put_state(result, &((struct machine *)arg)->state);
	return 0;
}

static int tables_migrate(void *arg, sqlite3 *sql, unsigned int version)
{
	return sqlite3_exec(sql, MIGRATION_2, NULL, NULL, NULL) ? -EIO : 0;
}

static void tables_usage(void *arg, struct rsm_usage *usage)
{
	usage->live = program_size(arg);
}

static void run_tables(struct sim_proc *p, struct machine *m,
		       const struct gsock_replica_config *config)
{
	struct depot_host *h = m->host;
	const char *tables[] = { "item", "state",
				 h->version == 2 ? "state2" : NULL, NULL };
	const struct rsm_ops ops = {
		.type = "custom",
		.schema = h->min_version == 1 ? SCHEMA_1 : SCHEMA_1 MIGRATION_2,
		.tables = tables,
		.load = tables_load,
		.apply = tables_apply,
		.query = tables_query,
		.changed = changed,
		.version = h->version,
		.min_version = h->min_version,
		.migrate = tables_migrate,
		.oldest_request = oldest_client,
		.usage = tables_usage,
	};
	int err;

	err = rsm_new(p->loop, config, &ops, m, &m->rsm);
	if (err) {
		stopped(m, err);
		return;
	}

	h->rsm = m->rsm;
	SIM_UNTIL(p->stopping || h->error, SIM_FOREVER);
	h->rsm = NULL;
	rsm_free(m->rsm);
}

/* ---- replicas ---- */

static void replica_main(struct sim_proc *p)
{
	struct machine m = { .host = p->arg };
	const struct gsock_replica_config config = GSOCK_INIT(
		config, .flags = m.host->flags, .store = "s", .dir = "/data");

	m.host->error = 0;
	m.host->machine = &m;
	if (depot->tables)
		run_tables(p, &m, &config);
	else
		run_program(p, &m, &config);
	free(m.result.data);
}

static void replica_died(struct sim_proc *p)
{
	((struct depot_host *)p->arg)->rsm = NULL;
}

void depot_run(int i, unsigned int version)
{
	struct depot_host *h = &depot->host[i];

	if (h->proc && h->proc->alive) {
		sim_stop(h->proc);
		SIM_AWAIT(!h->proc->alive, DEPOT_WAIT_MS);
	}

	h->version = version;
	h->error = 0;
	if (!h->proc)
		h->proc = sim_spawn(sim_node(i), "replica", replica_main, h);
	h->proc->on_death = replica_died;
	sim_start(h->proc);
}

static bool serves(const struct rsm *r)
{
	return r && rsm_serving(r) && roster_settled(r) &&
	       r->disk->commit_index == r->disk->index;
}

void depot_await(int i)
{
	SIM_AWAIT(serves(depot->host[i].rsm), DEPOT_WAIT_MS);
}

/* ---- the client ---- */

/* The call that the client is to start. */
static struct {
	struct gsock_client *client;
	struct depot_call *call;
	struct wbuf data;
	unsigned int flags;
	int timeout_ms;
} next;

static void done(void *arg, const struct gsock_result *result)
{
	struct rbuf b = rbuf_of(result->data, result->len);
	struct depot_call *call = arg;

	call->error = result->error;
	call->version = get_num(&b, 1);
	call->bytes = get_num(&b, 8);
	call->checksum = get_num(&b, 8);
	if (!call->error)
		return;

	snprintf(call->text, sizeof(call->text), "%s",
		 gsock_loop_error(sim_self()->loop));
	sim_trace("error %d: %s", call->error, call->text);
	if (call->error == -EBADMSG)
		sim_fail("%s", call->text);
}

void depot_start_call(struct gsock_client *client, const void *data, size_t len,
		      struct depot_call *call)
{
	call->error = 1;
	SIM_CHECK(!gsock_call_start(client, data, len, 0, -1, done, call));
}

static void client_main(struct sim_proc *p)
{
	SIM_CHECK(!gsock_client_new(p->loop, "s", &next.client));
	SIM_UNTIL(p->stopping, SIM_FOREVER);
	gsock_client_free(next.client);
}

static void start_next(struct sim_proc *p)
{
	SIM_CHECK(!gsock_client_set_version(next.client,
					    depot->client_version));
	SIM_CHECK(!gsock_call_start(next.client, next.data.data, next.data.len,
				    next.flags, next.timeout_ms, done,
				    next.call));
}

/* Start a call with @next.data, and free that. */
static struct depot_call *begin(unsigned int flags, int timeout_ms)
{
	next.call = sim_alloc(sizeof(*next.call));
	next.call->error = 1;
	next.flags = flags;
	next.timeout_ms = timeout_ms;
	SIM_CHECK(sim_call(depot->client, start_next));

	free(next.data.data);
	next.data = (struct wbuf){};
	return next.call;
}

struct depot_call *depot_begin(enum depot_command command, size_t size,
			       int timeout_ms)
{
	next.data = (struct wbuf){ sim_alloc(1 + size), 1 + size };
	*next.data.data = command;
	return begin(0, timeout_ms);
}

int depot_end(struct depot_call *call)
{
	SIM_AWAIT(call->error != 1, 2 * DEPOT_WAIT_MS);
	return call->error;
}

int depot_call(enum depot_command command, size_t size)
{
	return depot_end(depot_begin(command, size, DEPOT_WAIT_MS));
}

struct depot_call *depot_read(void)
{
	struct depot_call *call = begin(GSOCK_CALL_READ, DEPOT_WAIT_MS);

	SIM_CHECK(!depot_end(call));
	return call;
}

void depot_set_quota(uint64_t bytes)
{
	char text[24];

	snprintf(text, sizeof(text), "%lu", bytes);
	put_num(&next.data, STORE_QUOTA, 1);
	put_text(&next.data, text);
	SIM_CHECK(!depot_end(begin(KIT_CALL_ADMIN, DEPOT_WAIT_MS)));
}

int depot_force(const char *name)
{
	put_num(&next.data, STORE_FORCE, 1);
	put_text(&next.data, name);
	put_num(&next.data, UINT32_MAX, 8);
	return depot_end(begin(KIT_CALL_ADMIN, DEPOT_WAIT_MS));
}

/* ---- the test bed ---- */

void depot_check_equal(void)
{
	struct depot_call *state = depot_read();
	const struct machine *m;
	uint64_t index = 0;
	int i;

	for (i = 0; i < DEPOT_HOSTS; i++)
		if (depot->host[i].rsm && rsm_index(depot->host[i].rsm) > index)
			index = rsm_index(depot->host[i].rsm);

	for (i = 0; i < DEPOT_HOSTS; i++) {
		if (!depot->host[i].rsm)
			continue;
		depot_await(i);

		/* The read has needed only a majority, so a follower may lag, or restart. */
		SIM_AWAIT(depot->host[i].rsm &&
				  rsm_index(depot->host[i].rsm) >= index,
			  DEPOT_WAIT_MS);

		m = depot->host[i].machine;
		SIM_CHECK(m->state.version == state->version);
		SIM_CHECK(m->state.bytes == state->bytes);
		SIM_CHECK(m->state.checksum == state->checksum);
	}
}

void depot_create(size_t disk_size)
{
	int i;

	depot = sim_alloc(sizeof(*depot));
	depot->tables = sim->seed % 2;
	depot->client_version = 1;
	depot->oldest_client = 1;
	next.data = (struct wbuf){};

	sim_cluster(DEPOT_HOSTS + 1);
	for (i = 0; i < DEPOT_HOSTS; i++) {
		depot->host[i].min_version = 1;
		sim_node(i)->disk_size = disk_size;
	}
	sim_node(DEPOT_HOSTS - 1)->votes = 0;
	sim_node(DEPOT_CLIENT_NODE)->votes = 0;

	depot->creation =
		create_store(sim_node(DEPOT_CLIENT_NODE), "s", "n0,n1,n2");
	depot->client = sim_spawn(sim_node(DEPOT_CLIENT_NODE), "script",
				  client_main, NULL);
	depot->client->immune = true;
}

void depot_start(size_t disk_size, unsigned int version)
{
	int i;

	depot_create(disk_size);
	for (i = 0; i < 3; i++)
		depot_run(i, version);
	SIM_AWAIT(depot->creation->done, DEPOT_WAIT_MS);
	for (i = 0; i < 3; i++)
		depot_await(i);
}
