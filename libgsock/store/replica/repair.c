// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The repair of a damaged replica while no majority serves (R19 and R20 in toolkit.rst).
 * There is then nobody to remove its disk and refill it, so it rebuilds its database from
 * the intact rows of all members, and returns as the same disk:
 *
 *	damaged replica                    each member, in any phase, and itself
 *	   |-- FETCH: what do you have? --->|
 *	   |-- FETCH: the rows of a range ->|  reads its files, and its damaged copies
 *	   |<------------------- FETCHED ---|
 *	   |  verify the sums, swap the files, and join the recovery
 *
 * After protocol-aware recovery (R. Alagappan et al., FAST 2018).
 */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include "replica/rebuild.h"

/* How long a damaged replica waits for a majority to serve, before it rebuilds. */
#define START_TICKS 2
/* How long it waits for absent replicas, before it gives up rows that it does not need. */
#define ABSENCE_TICKS 10
/* A query is repeated after the first time, and its source given up after the second. */
#define REPEAT_TICKS 3
#define REPLY_TICKS 8
/* That time, and the pause between two attempts, are doubled at most so often. */
#define BACKOFF_MAX 8
/* The pause after a full disk does not grow, since nothing announces that space is free. */
#define FULL_DISK_TICKS 10

/**
 * struct repair - the part of a replica in repairs, its own and those of others
 * @sources: its own files, while queries arrive
 * @changes: the value of sqlite3_total_changes() when they were opened
 * @asked_recently: a query has arrived since the last tick
 * @rebuild: the current attempt, or NULL
 * @members: the view at its start. The place of a source is SOURCES_PER_REPLICA times
 *	its member's rank, plus its number.
 * @silent: the members that the attempt has given up, as a bit for each rank
 * @view_changed: the view has changed since its start
 * @query: the number of the last query
 * @waited_ticks: ticks since that was first sent
 * @idle_ticks: ticks for which this replica has been damaged, and no majority has served
 * @pause_ticks: ticks until the next attempt
 * @failures: attempts that have failed
 * @obstacle: why the last one has, or ""
 * @lacks_rows: that is because a needed row is nowhere
 */
struct repair {
	struct source sources[SOURCES_PER_REPLICA];
	int changes;
	bool asked_recently;

	struct rebuild *rebuild;
	struct kit_addr members[PEERS_MAX];
	unsigned int silent;
	bool view_changed;
	uint32_t query;
	unsigned int waited_ticks;
	unsigned int idle_ticks;
	unsigned int pause_ticks;
	unsigned int failures;
	char obstacle[CAUSE_MAX];
	bool lacks_rows;
};

static struct repair *repair_of(struct rsm *r)
{
	if (!r->repair)
		r->repair = calloc(1, sizeof(*r->repair));
	return r->repair;
}

/* Send @msg to one member, and free it. If it is lost, the query is repeated. */
static void send_to(struct rsm *r, struct kit_addr to, struct wbuf *msg)
{
	struct kit_dest dest = { .to = &to, .order = GROUP_ORDER_FIFO };

	if (!msg->failed)
		kit_send(r->sock, &dest, msg->data, msg->len);
	free(msg->data);
}

/* ---- replying ---- */

static void close_sources(struct repair *repair)
{
	int i;

	for (i = 0; i < SOURCES_PER_REPLICA; i++)
		source_close(&repair->sources[i]);
}

void repair_take_query(struct rsm *r, struct peer *p, struct rbuf msg)
{
	uint32_t query = get_num(&msg, 4);
	unsigned int n = get_num(&msg, 1);
	struct repair *repair = repair_of(r);
	int changes = r->db.sql ? sqlite3_total_changes(r->db.sql) : 0;
	struct wbuf reply = {};
	char *path;

	if (!repair || msg.failed || n >= SOURCES_PER_REPLICA)
		return;

	/* A reader knows only the frames that the write-ahead log had when it was opened. */
	if (changes != repair->changes)
		source_close(&repair->sources[0]);
	repair->changes = changes;
	repair->asked_recently = true;

	put_num(&reply, STORE_FETCHED, 1);
	put_num(&reply, query, 4);

	/* The rows of a replica that was outvoted match their checksums, but are wrong. */
	path = source_path(r->dir, n);
	if (path && r->damage.kind != DAMAGE_OUTVOTED)
		source_reply(&repair->sources[n], path, msg, &reply);
	sqlite3_free(path);
	send_to(r, p->addr, &reply);
}

/* ---- the end of an attempt ---- */

static bool roster_is_present(const struct rsm *r, const struct roster *roster)
{
	int i;

	for (i = 0; i < roster->size; i++)
		if (!roster_peer(r, roster->name[i]))
			return false;
	return true;
}

/* Give the summary of the base the identity and the promise of this disk. */
static int claim_summary(struct rsm *r, struct rebuild *rb)
{
	uint64_t promised = MAX(r->stamp.promised, rb->base->term);

	if (rb->base->flags & SOURCE_OWN)
		return db_exec(&rb->r.db,
			       "UPDATE replica SET promised = max(promised, ?)",
			       "n", promised);

	return db_exec(&rb->r.db,
		       "UPDATE replica SET name = ?, disk_id = ?, promised = ?,"
		       " copied = 0",
		       "tnn", r->name, r->stamp.disk_id, promised);
}

/* After a power failure, the stamp may not have recorded the end of the log. */
static int check_end_of_log(struct rebuild *rb)
{
	uint64_t later;
	int err;

	err = db_num(&rb->r.db, &later, "SELECT 1 FROM terms WHERE idx > ?",
		     "n", rb->base->index);
	if (err)
		return err;
	if (later || rb->r.disk.roster_index > rb->base->index ||
	    rb->r.disk.durable > rb->base->index)
		return rebuild_lacks(rb, "the end of the log");
	return 0;
}

/*
 * Replace the log by one entry without an effect, at the same term and index. It records
 * the sums of what is left, and so has another hash (R20).
 */
static int trim_log(struct rebuild *rb)
{
	static const uint64_t nothing;
	const struct entry entry = { .term = rb->base->term,
				     .kind = ENTRY_COMPACT,
				     .data = rbuf_of(&nothing,
						     sizeof(nothing)) };
	struct rsm *r = &rb->r;
	int err;

	err = db_exec(&r->db, "DELETE FROM log", "");
	if (err)
		return err;

	/* Without the record of a term, earlier entries count as not included (R12). */
	if (!rebuild_is_complete(rb, "terms")) {
		err = db_exec(&r->db, "DELETE FROM terms", "");
		if (err)
			return err;
		r->disk.term = 0;
	}

	r->disk.index--;
	return log_append(r, &entry);
}

/* Return whether all tables that the hash of the state covers are complete. */
static bool hash_is_unchanged(const struct rebuild *rb)
{
	if (!rebuild_is_complete(rb, "log") ||
	    !rebuild_is_complete(rb, "terms"))
		return false;
	return rb->r.ops->local_tables || !rebuild_incomplete(rb, "");
}

/* Make a valid state of what has been collected, or fail with -ENODATA (R20). */
static int do_without_lost_rows(struct rsm *r, struct rebuild *rb)
{
	int err;

	err = check_end_of_log(rb);
	if (err)
		return err;
	err = rebuild_remove_foreign_entries(rb);
	if (err)
		return err;
	if (r->ops->recover)
		err = r->ops->recover(r->arg, rb);
	else if (rebuild_incomplete(rb, ""))
		err = rebuild_lacks(rb, "all rows of the table %s",
				    rebuild_incomplete(rb, ""));
	if (err)
		return err;
	if (hash_is_unchanged(rb))
		return 0;

	/* A member that has just left may have been repaired, and return with the rows. */
	if ((r->repair->silent || !roster_is_present(r, &rb->r.disk.roster)) &&
	    r->repair->idle_ticks < ABSENCE_TICKS)
		return kit_fail(r->loop, -EAGAIN,
				"an absent replica may have the damaged rows");
	return trim_log(rb);
}

/* Turn the rows that were collected into this replica's database, and verify that. */
static int complete_database(struct rsm *r, struct rebuild *rb)
{
	struct rsm *new = &rb->r;
	struct sums collected = new->sums;
	int err;

	err = claim_summary(r, rb);
	if (err)
		return err;
	err = log_read_summary(new);
	if (err)
		return err;
	new->sums = collected;
	new->disk.term = rb->base->term;
	new->disk.index = rb->base->index;

	if (!hash_is_unchanged(rb) || rebuild_incomplete(rb, "")) {
		err = do_without_lost_rows(r, rb);
		if (err)
			return err;
	}

	err = sums_check_tracking(new);
	if (err)
		return err;
	err = log_save(new);
	if (err)
		return err;

	/* This is the check of each start. It must pass while the old files are in place. */
	new->stamp = r->stamp;
	return log_verify(new);
}

static int install_database(struct rsm *r, struct rebuild *rb)
{
	bool lost_rows;
	int err;

	err = db_exec(&rb->r.db, "BEGIN", "");
	if (err)
		return err;
	err = complete_database(r, rb);
	if (err)
		return err;
	err = db_exec(&rb->r.db, "COMMIT", "");
	if (err)
		return err;
	lost_rows = !hash_is_unchanged(rb);

	close_sources(r->repair);
	log_finalize(&rb->r);
	err = db_rebuild_end(&rb->r.db, r->dir, DB_FILE);
	if (err)
		return err;

	db_warn("replica %s of store %s is repaired at index %" PRIu64 ", from "
		"the intact rows of all replicas.%s Its damaged files are in "
		"%s/" DB_ORIGINAL_DIR
		", and can be deleted once the store serves",
		r->name, r->store, rb->base->index,
		lost_rows ? " Old rows that no replica has were compacted." :
			    "",
		r->dir);
	return 0;
}

/* ---- an attempt ---- */

static void end_attempt(struct repair *repair)
{
	rebuild_free(repair->rebuild);
	repair->rebuild = NULL;
}

/* End the attempt after @err. Return @err if the replica has to stop. */
static int fail_attempt(struct rsm *r, int err)
{
	struct repair *repair = r->repair;

	if (err == -ESTALE || err == -EMEDIUMTYPE || err == -EBADMSG ||
	    err == -EPROTONOSUPPORT)
		return err;

	repair->lacks_rows = err == -ENODATA;
	snprintf(repair->obstacle, sizeof(repair->obstacle), "%s",
		 gsock_loop_error(r->loop));
	end_attempt(repair);

	if (repair->view_changed) {
		repair->pause_ticks = 0;
	} else if (err == -EAGAIN) {
		repair->pause_ticks = ABSENCE_TICKS - repair->idle_ticks;
	} else if (err == -ENOSPC) {
		repair->pause_ticks = FULL_DISK_TICKS;
	} else {
		repair->pause_ticks = START_TICKS << repair->failures;
		repair->failures = MIN(repair->failures + 1, BACKOFF_MAX);
	}
	return 0;
}

/* Return whether this disk may return with the state of @s (R19). */
static bool may_be_base(const struct rsm *r, const struct rebuild *rb,
			const struct source_state *s)
{
	struct disk has = { .term = s->term, .index = s->index };
	struct disk had = { .term = r->stamp.term, .index = r->stamp.index };
	const struct source_state *own;

	if (!s->found || !s->term || !s->summary.len || s->flags & SOURCE_COPY)
		return false;
	if (s->flags & SOURCE_OWN)
		return !disk_newer(&had, &has);

	/* Without a stamp, the disk has no vote that another state could take over. */
	if (!r->stamp.id || s->id != r->stamp.id || s->fenced)
		return false;

	/* The disk must forget neither an entry that it has acknowledged, nor its fence. */
	for (own = rb->sources; own < rb->sources + rb->count; own++) {
		struct disk logged = { .term = own->term, .index = own->index };

		if (!(own->flags & SOURCE_OWN))
			continue;
		if (own->fenced)
			return false;
		if (disk_newer(&logged, &had))
			had = logged;
	}
	return !disk_newer(&had, &has);
}

/* Begin to copy the next state that may do. Return 1, 0 if there is none, or an error. */
static int try_next_base(struct rsm *r, struct rebuild *rb)
{
	const struct source_state *s = rb->base ? rb->base + 1 : rb->sources;

	for (; s < rb->sources + rb->count; s++)
		if (may_be_base(r, rb, s))
			return rebuild_copy(rb, s) ?: 1;
	return 0;
}

static unsigned int asked_rank(const struct repair *repair)
{
	return repair->rebuild->asked->place / SOURCES_PER_REPLICA;
}

static void send_query(struct rsm *r)
{
	struct repair *repair = r->repair;
	struct wbuf b = {};

	put_num(&b, STORE_FETCH, 1);
	put_num(&b, repair->query, 4);
	put_num(&b, repair->rebuild->asked->place % SOURCES_PER_REPLICA, 1);
	rebuild_put_query(repair->rebuild, &b);
	send_to(r, repair->members[asked_rank(repair)], &b);
}

static bool asked_member_is_gone(struct rsm *r)
{
	struct repair *repair = r->repair;
	unsigned int rank = asked_rank(repair);
	const struct peer *p;

	for_each_peer(p, r)
		if (kit_addr_equal(p->addr, repair->members[rank]))
			return repair->silent & 1U << rank;

	repair->silent |= 1U << rank;
	return true;
}

/* The rebuild has no query. Return 1 if it goes on, 0 if it has succeeded, or an error. */
static int conclude(struct rsm *r, struct rebuild *rb)
{
	int err, ret;

	if (rb->stage == REBUILD_DESCRIBED) {
		ret = try_next_base(r, rb);
		if (ret)
			return ret;
		return rebuild_lacks(rb,
				     "an intact summary and a log that "
				     "reaches index %" PRIu64,
				     r->stamp.index);
	}

	/* Another state may lack nothing. -EUCLEAN says that this one is inconsistent. */
	err = install_database(r, rb);
	if (err != -ENODATA && err != -EUCLEAN)
		return err;
	ret = try_next_base(r, rb);
	if (ret)
		return ret;
	return err;
}

/* Take the attempt to its next query, or to its end. */
static int proceed(struct rsm *r)
{
	struct repair *repair = r->repair;
	struct rebuild *rb = repair->rebuild;
	int ret;

	for (;;) {
		if (!rebuild_asks(rb)) {
			ret = conclude(r, rb);
			if (!ret)
				break;
		} else if (asked_member_is_gone(r)) {
			ret = rebuild_take_reply(rb, rbuf_of(NULL, 0));
		} else {
			repair->query++;
			repair->waited_ticks = 0;
			send_query(r);
			return 0;
		}
		if (ret < 0)
			return fail_attempt(r, ret);
	}

	repair_stop(r);
	return damage_reopen(r);
}

static int start_attempt(struct rsm *r)
{
	struct repair *repair = r->repair;
	unsigned int rank, n, flags;
	struct rebuild *rb;
	int err;

	err = rebuild_new(&repair->rebuild, r->loop, r->dir, r->ops, r->arg);
	if (err)
		return fail_attempt(r, err);
	rb = repair->rebuild;
	strcpy(rb->r.store, r->store);
	strcpy(rb->r.name, r->name);
	rb->r.flags = r->flags;

	repair->silent = 0;
	repair->view_changed = false;
	for (rank = 0; rank < r->npeers; rank++) {
		repair->members[rank] = r->peers[rank].addr;

		flags = r->peers[rank].damaged ? 0 : SOURCE_HEALTHY;
		rebuild_add(rb, rank * SOURCES_PER_REPLICA,
			    rank == r->rank ? SOURCE_OWN : flags);
		for (n = 1; n < SOURCES_PER_REPLICA; n++)
			rebuild_add(rb, rank * SOURCES_PER_REPLICA + n,
				    SOURCE_COPY);
	}
	return proceed(r);
}

int repair_take_reply(struct rsm *r, struct peer *p, struct rbuf msg)
{
	struct repair *repair = r->repair;
	uint32_t query = get_num(&msg, 4);
	int err;

	if (!repair || !repair->rebuild || query != repair->query ||
	    !kit_addr_equal(p->addr, repair->members[asked_rank(repair)]))
		return 0;

	err = rebuild_take_reply(repair->rebuild, msg);
	return err ? fail_attempt(r, err) : proceed(r);
}

static int await_reply(struct rsm *r)
{
	struct repair *repair = r->repair;

	/* A member that is only slow gets more time in the next attempt. */
	repair->waited_ticks++;
	if (repair->waited_ticks > (unsigned int)REPLY_TICKS
					   << repair->failures)
		repair->silent |= 1U << asked_rank(repair);
	if (asked_member_is_gone(r))
		return proceed(r);

	if (repair->waited_ticks % REPEAT_TICKS == 0)
		send_query(r);
	return 0;
}

/* A replica whose writes fail cannot rebuild, and one that a majority can refill need not. */
static bool needs_rebuild(const struct rsm *r)
{
	const struct damage *d = &r->damage;

	return r->phase == DAMAGED && d->kind != DAMAGE_FAILING &&
	       !d->store_serves;
}

int repair_tick(struct rsm *r)
{
	struct repair *repair = r->repair;
	int err;

	if (repair && !repair->asked_recently)
		close_sources(repair);
	if (repair)
		repair->asked_recently = false;

	if (!needs_rebuild(r)) {
		if (repair && repair->idle_ticks)
			repair_stop(r);
		return 0;
	}

	repair = repair_of(r);
	if (!repair || r->suspended || !r->npeers)
		return 0;

	repair->idle_ticks++;
	if (repair->rebuild)
		return await_reply(r);

	if (repair->pause_ticks)
		repair->pause_ticks--;
	if (repair->idle_ticks < START_TICKS || repair->pause_ticks ||
	    r->damage.delay_ticks)
		return 0;

	/*
	 * The damage may have been a read that failed for a while, so try what a restart
	 * would. Closing a source later would release the lock on the database.
	 */
	if (repair->failures && r->damage.kind != DAMAGE_OUTVOTED) {
		close_sources(repair);
		err = damage_reopen(r);
		if (err || !needs_rebuild(r))
			return err;
	}
	return start_attempt(r);
}

void repair_view(struct rsm *r)
{
	/* A new member may have what was missing, so do not let the backoff delay that. */
	if (r->repair && !r->repair->rebuild)
		r->repair->pause_ticks = 0;
	else if (r->repair)
		r->repair->view_changed = true;
}

void repair_stop(struct rsm *r)
{
	if (!r->repair)
		return;

	end_attempt(r->repair);
	close_sources(r->repair);
	free(r->repair);
	r->repair = NULL;
}

void repair_explain(const struct rsm *r, char *text, size_t size)
{
	const struct repair *repair = r->repair;

	if (!repair || !*repair->obstacle)
		snprintf(text, size,
			 "No majority serves, so it is being rebuilt from the "
			 "intact rows of all replicas");
	else if (!repair->lacks_rows)
		snprintf(text, size, "It cannot be rebuilt yet: %s",
			 repair->obstacle);
	else
		snprintf(text, size,
			 "It cannot be rebuilt, since %s. Start all replicas. "
			 "If they run, restore a backup, or get out what is "
			 "intact with 'gsock store salvage'",
			 repair->obstacle);
}
