// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * gsock_replica: a state machine in the memory of a program. Its table is a snapshot of
 * that memory, and the log after the snapshot has the rest.
 */
#include "port/sized.h"
#include "replica/replica.h"

/* Bytes in a row of the snapshot, at most. */
#define PIECE (64 << 10)

/**
 * struct gsock_replica - a replica of a program's state
 * @rsm: the replica
 * @ops: the program's callbacks
 * @arg: their argument
 * @saved: the index of the snapshot
 * @rows: inserts or yields the rows of the snapshot, while a stream is open
 * @piece: the unread part of the current row
 * @at_end: @rows has no more rows
 * @error: the database has failed under the stream
 */
struct gsock_replica {
	struct rsm *rsm;
	struct gsock_replica_ops ops;
	void *arg;
	uint64_t saved;
	sqlite3_stmt *rows;
	struct rbuf piece;
	bool at_end;
	int error;
};

static ssize_t write_snapshot(void *cookie, const char *data, size_t len)
{
	struct gsock_replica *g = cookie;
	struct rbuf rest = rbuf_of(data, len);

	do {
		g->piece =
			get_bytes(&rest, rest.len < PIECE ? rest.len : PIECE);
		if (!g->error)
			g->error = db_step(&g->rsm->db, g->rows, "nb", g->saved,
					   g->piece);
	} while (rest.len);
	return g->error ? 0 : len;
}

static ssize_t read_snapshot(void *cookie, char *data, size_t len)
{
	struct gsock_replica *g = cookie;
	int ret;

	while (!g->piece.len && !g->at_end) {
		ret = db_step(&g->rsm->db, g->rows, "");
		if (ret > 0)
			g->piece = db_blob(g->rows, 0);
		if (g->piece.failed)
			ret = -ENOMEM;
		g->error = ret < 0 ? ret : 0;
		g->at_end = ret <= 0;
	}
	len = len < g->piece.len ? len : g->piece.len;
	memcpy(data, get_bytes(&g->piece, len).data, len);
	return g->error ? -1 : (ssize_t)len;
}

/* Have the program write the snapshot, or read it. */
static int stream(struct gsock_replica *g, bool save)
{
	const cookie_io_functions_t io = { read_snapshot, write_snapshot };
	const char *sql =
		save ? "INSERT INTO snapshot (idx, data) VALUES (?, ?)" :
		       "SELECT data FROM snapshot ORDER BY seq";
	FILE *file;
	int err = db_prepare(&g->rsm->db, sql, &g->rows);

	if (err)
		return err;
	g->piece = rbuf_of(NULL, 0);
	g->at_end = false;
	g->error = 0;
	/* An empty row records the index, even if the state is empty. */
	if (save)
		write_snapshot(g, NULL, 0);
	file = fopencookie(g, save ? "w" : "r", io);
	err = file ? (save ? g->ops.save : g->ops.load)(g->arg, file) : -ENOMEM;
	if (file && fclose(file) && err >= 0)
		err = -EIO;
	sqlite3_finalize(g->rows);
	return g->error ?: err;
}

static int save(struct gsock_replica *g)
{
	int err = db_exec(&g->rsm->db, "DELETE FROM snapshot", "");

	g->saved = rsm_index(g->rsm);
	return err ?: stream(g, true);
}

static int apply(void *arg, uint64_t index, bool submitted, struct rbuf command,
		 struct wbuf *result)
{
	struct gsock_replica *g = arg;
	const void *data = NULL;
	size_t len = 0;
	int err = g->ops.apply(g->arg, index, command.data, command.len, &data,
			       &len);

	if (err >= 0)
		put_bytes(result, data, len);
	return err;
}

/* Apply the command in @row. Return 1 if the result differs from the logged one. */
static int replay_row(struct gsock_replica *g, sqlite3_stmt *row)
{
	struct rbuf command = db_blob(row, 1), logged = db_blob(row, 2);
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
	return len != logged.len || (len && memcmp(data, logged.data, len));
}

static int program_changed(struct rsm *r, long long index)
{
	r->stopped = true;
	return kit_fail(r->loop, -EBADMSG,
			"%s: the command at index %lld now has another result: "
			"the program has changed, or is not deterministic. Run "
			"the former program, and close its replica; see "
			"gsock-replica(3)",
			r->db.path, index);
}

/* A changed program would silently build another state from the same log. */
static int replay(struct gsock_replica *g)
{
	struct rsm *r = g->rsm;
	sqlite3_stmt *log = NULL;
	bool differs = false;
	int ret;

	ret = db_prepare(&r->db,
			 "SELECT idx, data, result FROM log"
			 " WHERE idx > ? AND kind = 0",
			 &log);
	ret = ret ?: db_step(&r->db, log, "n", g->saved);
	while (ret > 0) {
		ret = replay_row(g, log);
		differs |= ret > 0;
		if (ret > 0 && !(r->flags & GSOCK_REPLICA_FORCE_REPLAY))
			ret = program_changed(r, sqlite3_column_int64(log, 0));
		if (ret >= 0)
			ret = db_step(&r->db, log, "");
	}
	sqlite3_finalize(log);
	/* The next start need not be forced. */
	return !ret && differs ? save(g) : ret;
}

static int load(void *arg, sqlite3 *sql)
{
	struct gsock_replica *g = arg;
	uint64_t next;
	int err =
		db_num(&g->rsm->db, &next, "SELECT idx + 1 FROM snapshot", "");

	if (err)
		return err;
	/* A log that has to be undone may begin at the initial state. */
	if (!next && !rsm_index(g->rsm))
		return save(g);
	if (next < rsm_first(g->rsm))
		return -EUCLEAN;
	g->saved = next - 1;
	err = stream(g, false);
	return err < 0 ? err : replay(g);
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

	return g->saved + 1 < index ? save(g) : 0;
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

	if (g->ops.changed)
		g->ops.changed(g->arg, error);
}

static const struct rsm_ops program_ops = {
	.type = "custom",
	.schema = "CREATE TABLE snapshot (seq INTEGER PRIMARY KEY, idx, data)",
	.tables = (const char *const[]){ "snapshot", NULL },
	.load = load,
	.apply = apply,
	.query = query,
	.durable = durable,
	.compact = compact,
	.changed = changed,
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
	g = malloc(sizeof(*g));
	if (!g)
		return kit_fail(loop, -ENOMEM, "out of memory");
	*g = (struct gsock_replica){ .ops = ops, .arg = arg };
	err = rsm_new(loop, &config, &program_ops, g, &g->rsm);
	if (err)
		free(g);
	else
		*replica = g;
	return err;
}

void gsock_replica_free(struct gsock_replica *g)
{
	if (g)
		rsm_free(g->rsm);
	free(g);
}

void gsock_replica_close(struct gsock_replica *g)
{
	struct rsm *r = g ? g->rsm : NULL;

	/* After a failure, closing the database rolls the transaction back. */
	if (r && !r->stopped && !r->install && g->saved < rsm_index(r) &&
	    !log_begin(r) && save(g) >= 0)
		log_commit(r);
	gsock_replica_free(g);
}

const char *gsock_replica_why(struct gsock_replica *g)
{
	return rsm_why(g->rsm);
}
