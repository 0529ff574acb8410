// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * gsock_replica: a state machine in the memory of a program. Its table is a snapshot of
 * that memory, and the log after the snapshot has the rest.
 *
 * The log has each command with its result. A start loads the snapshot, and
 * replays the later commands. Compaction, the deletion of old entries, takes a
 * new snapshot if it would otherwise leave a gap after the old one. state/ops.h
 * specifies the callbacks of the state machine.
 */
#include <sys/param.h>
#include "db/db.h"
#include "disk/log.h"
#include "disk/stamp.h"
#include "port/port.h"
#include "port/sized.h"
#include "port/wire.h"
#include "replica/rsm.h"
#include "replica/salvage.h"
#include "service/machine.h"
#include "state/ops.h"
#include "state/replica.h"

/* Bytes in a row of the snapshot, at most. */
#define PIECE (64 << 10)

/**
 * struct gsock_replica - a replica of a program's state
 * @rsm: the replica
 * @machine: the callbacks of this file, with the program's versions
 * @ops: the program's callbacks
 * @arg: their argument
 * @saved: the index of the snapshot
 * @may_have_shrunk: a command without growth has followed it
 * @reclaiming: a new one has been asked for
 * @rows: inserts or yields the rows of the snapshot, while a stream is open
 * @piece: the unread part of the current row
 * @at_end: @rows has no more rows
 * @error: the database has failed under the stream
 */
struct gsock_replica {
	struct rsm *rsm;
	struct rsm_ops machine;
	struct gsock_replica_ops ops;
	void *arg;
	uint64_t saved;
	bool may_have_shrunk;
	bool reclaiming;
	sqlite3_stmt *rows;
	struct rbuf piece;
	bool at_end;
	int error;
};

/* ---- the snapshot, as a stream of fopencookie(3) ---- */

static ssize_t write_snapshot(void *cookie, const char *data, size_t len)
{
	struct gsock_replica *g = cookie;
	struct rbuf rest = rbuf_of(data, len);

	/* The program need not see an error, from which the replica may recover. */
	if (g->error)
		return len;

	/* Even a write of no bytes inserts a row. */
	do {
		g->piece = get_bytes(&rest, MIN(rest.len, PIECE));
		g->error = db_step(&g->rsm->storage.db, g->rows, "nb", g->saved,
				   g->piece);
	} while (rest.len && !g->error);

	g->rsm->storage.batch_bytes += len;
	return len;
}

/* Move @g->piece to the next row, or set @g->at_end. */
static void next_piece(struct gsock_replica *g)
{
	int found = db_step(&g->rsm->storage.db, g->rows, "");

	if (found <= 0) {
		g->error = found;
		g->at_end = true;
		return;
	}

	g->piece = db_blob(g->rows, 0);
	if (g->piece.failed) {
		g->error = -ENOMEM;
		g->at_end = true;
	}
}

static ssize_t read_snapshot(void *cookie, char *data, size_t len)
{
	struct gsock_replica *g = cookie;

	while (!g->piece.len && !g->at_end)
		next_piece(g);
	if (g->error)
		return -1;

	len = MIN(len, g->piece.len);
	memcpy(data, get_bytes(&g->piece, len).data, len);
	return len;
}

/* Prepare the rows of a stream, which run_stream() releases. */
static int prepare_stream(struct gsock_replica *g, const char *sql)
{
	g->piece = rbuf_of(NULL, 0);
	g->at_end = false;
	g->error = 0;
	return db_prepare(&g->rsm->storage.db, sql, &g->rows);
}

/* Open the stream with @mode, and pass it to the program's @callback. */
static int run_stream(struct gsock_replica *g, const char *mode,
		      int (*callback)(void *arg, FILE *file))
{
	const cookie_io_functions_t io = { .read = read_snapshot,
					   .write = write_snapshot };
	FILE *file = fopencookie(g, mode, io);
	int err = -ENOMEM;

	if (file) {
		err = callback(g->arg, file);
		if (fclose(file) && err >= 0)
			err = -EIO;
	}
	sqlite3_finalize(g->rows);

	/* An error of the database is the cause of what the program has seen. */
	return g->error ?: err;
}

/* Replace the snapshot by the program's present state, in the open transaction. */
static int save_snapshot(struct gsock_replica *g)
{
	int err;

	g->saved = rsm_index(g->rsm);
	g->may_have_shrunk = false;
	err = db_exec(&g->rsm->storage.db, "DELETE FROM snapshot", "");
	if (err)
		return err;

	err = prepare_stream(g,
			     "INSERT INTO snapshot (idx, data) VALUES (?, ?)");
	if (err)
		return err;

	/* An empty row records the index, even if the state is empty. */
	write_snapshot(g, NULL, 0);
	return run_stream(g, "w", g->ops.save);
}

static int load_snapshot(struct gsock_replica *g)
{
	int err;

	err = prepare_stream(g, "SELECT data FROM snapshot ORDER BY seq");
	if (err)
		return err;
	return run_stream(g, "r", g->ops.load);
}

/* ---- the state machine ---- */

static int apply(void *arg, uint64_t index, bool submitted, struct rbuf command,
		 struct wbuf *result)
{
	struct gsock_replica *g = arg;
	const void *data = NULL;
	uint64_t growth = MAX(command.len, 1);
	size_t len = 0;
	int err;

	/* Only reclaim() submits a command, and the program gets none of them. */
	if (submitted) {
		g->reclaiming = false;
		return save_snapshot(g);
	}

	if (g->ops.growth)
		growth = g->ops.growth(g->arg, command.data, command.len);
	if (!rsm_admit(g->rsm, growth))
		return 0;
	if (!growth)
		g->may_have_shrunk = true;

	err = g->ops.apply(g->arg, index, command.data, command.len, &data,
			   &len);
	if (err >= 0)
		put_bytes(result, data, len);
	return err;
}

/* Apply the command in @row. Return 1 if the result differs from the logged one. */
static int replay_row(struct gsock_replica *g, sqlite3_stmt *row)
{
	struct rbuf command = db_blob(row, 1);
	struct rbuf logged = db_blob(row, 2);
	const void *data = NULL;
	size_t len = 0;
	int err;

	if (command.failed || logged.failed)
		return -ENOMEM;

	err = g->ops.apply(g->arg, sqlite3_column_int64(row, 0), command.data,
			   command.len, &data, &len);
	if (err < 0)
		return err;

	/* The log has only the beginning of a result that was too big. */
	if (len > GSOCK_CALL_MAX)
		len = GSOCK_CALL_MAX + 1;
	if (len != logged.len)
		return 1;
	if (len && memcmp(data, logged.data, len))
		return 1;
	return 0;
}

static int program_changed(struct rsm *r, long long index)
{
	/* It is the logged result that is wrong, and the replica waits for its refill. */
	if (r->storage.stamp.damaged == DAMAGE_OUTVOTED)
		return machine_outvoted(r, index);

	r->stopped = true;
	return kit_fail(r->loop, -EBADMSG,
			"%s: the command at index %lld now has another result: "
			"the program has changed, or is not deterministic. Run "
			"the former program, and close its replica; see "
			"gsock-replica(3)",
			r->storage.db.path, index);
}

/*
 * Apply the commands that @log yields, which machine_load() has verified. A changed program
 * would silently build another state from them, so a different result is an error unless
 * the replay is forced. Then it only sets *@differs.
 */
static int replay_rows(struct gsock_replica *g, sqlite3_stmt *log,
		       bool *differs)
{
	struct rsm *r = g->rsm;
	bool forced = r->flags & GSOCK_REPLICA_FORCE_REPLAY;
	int found, ret;

	found = db_step(&r->storage.db, log, "n", g->saved);
	while (found > 0) {
		ret = replay_row(g, log);
		if (ret < 0)
			return ret;
		if (ret && !forced)
			return program_changed(r, sqlite3_column_int64(log, 0));
		if (ret)
			*differs = true;

		found = db_step(&r->storage.db, log, "");
	}
	return found;
}

/* Apply the calls that follow the snapshot. "kind = 0" selects ENTRY_CALL. */
static int replay(struct gsock_replica *g)
{
	sqlite3_stmt *log = NULL;
	bool differs = false;
	int err;

	err = db_prepare(&g->rsm->storage.db,
			 "SELECT idx, data, result FROM log"
			 " WHERE idx > ? AND kind = 0 AND rejection = 0",
			 &log);
	if (err)
		return err;

	err = replay_rows(g, log, &differs);
	sqlite3_finalize(log);
	if (err)
		return err;

	/* With a new snapshot, the next start need not be forced. */
	return differs ? save_snapshot(g) : 0;
}

static int load(void *arg, sqlite3 *sql)
{
	struct gsock_replica *g = arg;
	uint64_t next; /* the first index after the snapshot; 0 without a snapshot */
	int err;

	err = db_num(&g->rsm->storage.db, &next, "SELECT idx + 1 FROM snapshot",
		     "");
	if (err)
		return err;

	/*
	 * Save the initial state of a new database. If its first entries have to
	 * be undone, the program is taken back to that state.
	 */
	if (!next && !rsm_index(g->rsm))
		return save_snapshot(g);

	/* The log must continue where the snapshot ends. */
	if (next < rsm_first(g->rsm))
		return -EUCLEAN;

	g->saved = next - 1;
	err = load_snapshot(g);
	if (err < 0)
		return err;

	g->may_have_shrunk = g->saved < rsm_index(g->rsm);
	return replay(g);
}

static int query(void *arg, struct rbuf request, struct wbuf *result)
{
	struct gsock_replica *g = arg;
	const void *data = NULL;
	size_t len = 0;
	int err = 0;

	if (g->ops.query)
		err = g->ops.query(g->arg, request.data, request.len, &data,
				   &len);
	if (err >= 0)
		put_bytes(result, data, len);
	return err;
}

static int compact(void *arg, uint64_t index)
{
	struct gsock_replica *g = arg;

	/* A snapshot is useless without all the entries that follow it. */
	if (g->saved + 1 < index)
		return save_snapshot(g);
	return 0;
}

static void durable(void *arg, uint64_t index)
{
	struct gsock_replica *g = arg;

	if (g->ops.durable)
		g->ops.durable(g->arg, index);
}

static void changed(void *arg, int error)
{
	struct gsock_replica *g = arg;

	/* What was submitted may have been lost with the term. */
	g->reclaiming = false;

	if (g->ops.changed)
		g->ops.changed(g->arg, error);
}

static int migrate(void *arg, sqlite3 *sql, unsigned int version)
{
	struct gsock_replica *g = arg;
	uint64_t has_state;
	int err;

	/* The table is empty before a transfer, which brings a state of its own. */
	if (sql != g->rsm->storage.db.sql)
		return 0;
	err = db_num(&g->rsm->storage.db, &has_state, "SELECT 1 FROM snapshot",
		     "");
	if (err || !has_state)
		return err;

	if (g->ops.migrate) {
		err = g->ops.migrate(g->arg, version);
		if (err < 0)
			return err;
	}

	/* With this snapshot, no command is ever replayed under another version. */
	return save_snapshot(g);
}

static unsigned int oldest_request(void *arg, unsigned int version)
{
	struct gsock_replica *g = arg;

	return g->ops.oldest_client ? g->ops.oldest_client(g->arg, version) : 1;
}

static void usage(void *arg, struct rsm_usage *usage)
{
	struct gsock_replica *g = arg;

	if (g->ops.state_size)
		usage->live = g->ops.state_size(g->arg);
}

/* What the program has deleted stays on the disk until the next snapshot. */
static void reclaim(void *arg, uint64_t keep)
{
	struct gsock_replica *g = arg;

	if (g->may_have_shrunk && !g->reclaiming)
		g->reclaiming = !rsm_submit(g->rsm, "", 0);
}

const struct rsm_ops program_ops = {
	.type = "custom",
	.schema = "CREATE TABLE snapshot (seq INTEGER PRIMARY KEY, idx, data)",
	.tables = (const char *const[]){ "snapshot", NULL },
	.local_tables = true,
	.load = load,
	.apply = apply,
	.query = query,
	.durable = durable,
	.compact = compact,
	.changed = changed,
	.migrate = migrate,
	.oldest_request = oldest_request,
	.usage = usage,
	.reclaim = reclaim,
};

int gsock_replica_new(struct gsock_loop *loop,
		      const struct gsock_replica_config *given_config,
		      const struct gsock_replica_ops *given_ops, void *arg,
		      struct gsock_replica **replica)
{
	struct gsock_replica_config config;
	struct gsock_replica_ops ops;
	struct gsock_replica *g;
	int err;

	*replica = NULL;
	err = kit_copy_sized(loop, "gsock_replica_config", &config,
			     sizeof(config), given_config);
	if (err)
		return err;
	err = kit_copy_sized(loop, "gsock_replica_ops", &ops, sizeof(ops),
			     given_ops);
	if (err)
		return err;
	if (!ops.apply || !ops.save || !ops.load)
		return kit_fail(loop, -EINVAL,
				"a replica needs apply, save and load");

	ops.version = ops.version ?: 1;
	ops.min_version = ops.min_version ?: 1;
	if (ops.min_version > ops.version ||
	    ops.version > GSOCK_STORE_VERSION_MAX)
		return kit_fail(loop, -EINVAL,
				"the version must be from min_version to %d",
				GSOCK_STORE_VERSION_MAX);

	g = malloc(sizeof(*g));
	if (!g)
		return kit_fail(loop, -ENOMEM, "out of memory");
	*g = (struct gsock_replica){ .machine = program_ops,
				     .ops = ops,
				     .arg = arg };
	g->machine.version = ops.version;
	g->machine.min_version = ops.min_version;

	*replica = g;
	err = rsm_new(loop, &config, &g->machine, g, &g->rsm);
	if (err) {
		free(g);
		*replica = NULL;
	}
	return err;
}

void gsock_replica_free(struct gsock_replica *g)
{
	if (g)
		rsm_free(g->rsm);
	free(g);
}

/* Take a snapshot if one is due, so that the next start has no command to replay. */
static void save_before_close(struct gsock_replica *g)
{
	struct rsm *r = g->rsm;

	/* In these cases the program's memory need not match the log. */
	if (r->stopped || r->install || r->phase == DAMAGED)
		return;
	if (g->saved >= rsm_index(r))
		return;

	/* After a failure, closing the database rolls the transaction back. */
	if (log_begin(&r->storage) || save_snapshot(g) < 0)
		return;
	log_commit(&r->storage);
}

void gsock_replica_close(struct gsock_replica *g)
{
	if (g)
		save_before_close(g);
	gsock_replica_free(g);
}

uint32_t gsock_replica_version(const struct gsock_replica *g)
{
	return rsm_version(g->rsm);
}

const char *gsock_replica_errmsg(struct gsock_replica *g)
{
	return rsm_errmsg(g->rsm);
}
