// SPDX-License-Identifier: GPL-2.0
/*
 * gsock store salvage: get what is intact out of damaged directories, and say what is
 * missing; see gsock-store(1). It uses no socket, and opens its input only for reading.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include "commit/disk.h"
#include "kv/salvage.h"
#include "salvage.h"

/* The output exists, but lacks something. */
#define EXIT_INCOMPLETE 3

enum kind { KIND_KV, KIND_PROGRAM, KIND_PARTICIPANT };

/**
 * struct input - a directory on the command line
 * @dir: its path
 * @kind: what it belongs to
 * @id: the id of its store, or 0 if that is unknown
 * @done: it has been salvaged
 */
struct input {
	const char *dir;
	enum kind kind;
	uint64_t id;
	bool done;
};

/**
 * struct job - a run of the command
 * @cmd: the command line
 * @inputs: the directories to read
 * @count: their number
 * @output: the directory to write
 * @time_ms: when the last of the input files was modified
 * @rebuild: collects the rows of one store
 * @paths: the directories of its sources, by place
 * @places: their number
 * @json: the result, with --json
 * @findings: its list of what is missing
 * @incomplete: something is missing, or cannot be verified
 */
struct job {
	struct cmd *cmd;
	struct input *inputs;
	int count;
	const char *output;
	uint64_t time_ms;
	struct rebuild *rebuild;
	char *paths[SOURCES_MAX];
	unsigned int places;
	struct json_object *json;
	struct json_object *findings;
	bool incomplete;
};

/* Print a line of the report, unless that is to be JSON. */
#define say(job, ...) ((job)->json ? 0 : printf(__VA_ARGS__))

static void add_number(struct job *job, const char *key, uint64_t num)
{
	if (job->json)
		json_add_num(job->json, key, num);
}

/* Note a loss of the kind @what. Return its JSON object, or NULL without --json. */
static struct json_object *add_finding(struct job *job, const char *what)
{
	struct json_object *finding;

	job->incomplete = true;
	if (!job->json)
		return NULL;

	finding = check_alloc(json_object_new_object());
	json_add_text(finding, "what", what);
	json_object_array_add(job->findings, finding);
	return finding;
}

/* ---- the directories ---- */

static int fail_errno(struct job *job, const char *action, const char *path)
{
	return kit_fail(job->cmd->loop, -errno, "cannot %s %s: %m", action,
			path);
}

/* Return whether another process has locked the file, as a replica does while it runs. */
static bool is_in_use(const char *path)
{
	struct flock lock = { .l_type = F_RDLCK };
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	bool locked;

	if (fd < 0)
		return false;

	locked = !fcntl(fd, F_GETLK, &lock) && lock.l_type != F_UNLCK;
	close(fd);
	return locked;
}

/* Note the age of the files in @dir. One that may not be read must not pass for lost. */
static int check_files(struct job *job, const char *dir)
{
	static const char *const files[] = {
		DB_FILE,	DB_FILE "-wal",	       STAMP_FILE,
		COMMIT_DB_FILE, COMMIT_DB_FILE "-wal", COMMIT_STAMP_FILE,
	};
	char path[PATH_MAX];
	struct stat st;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(files); i++) {
		snprintf(path, sizeof(path), "%s/%s", dir, files[i]);
		if (stat(path, &st) || access(path, R_OK)) {
			if (errno == ENOENT || errno == EIO)
				continue;
			return fail_errno(job, "read", path);
		}
		if (!S_ISREG(st.st_mode))
			return kit_fail(job->cmd->loop, -EINVAL,
					"%s is not a regular file", path);

		/* Files that change while they are read would look damaged, or complete. */
		if (is_in_use(path))
			return kit_fail(job->cmd->loop, -EBUSY,
					"%s is in use: stop its replica or "
					"participant first",
					path);

		job->time_ms = MAX(job->time_ms, st.st_mtime * UINT64_C(1000));
	}
	return 0;
}

/* Return whether the directory @dir is @ancestor, or lies below it. */
static bool is_within(const char *dir, const char *ancestor)
{
	char inner[PATH_MAX], outer[PATH_MAX];
	size_t len;

	if (!realpath(dir, inner) || !realpath(ancestor, outer))
		return false;
	len = strlen(outer);
	return !strncmp(inner, outer, len) &&
	       (!inner[len] || inner[len] == '/');
}

static bool has_entries(const char *dir)
{
	DIR *entries = opendir(dir);
	int count = 0;

	if (!entries)
		return errno != ENOENT;
	while (readdir(entries))
		count++;
	closedir(entries);

	/* The first two are "." and "..". */
	return count > 2;
}

static int check_directories(struct job *job)
{
	char *parent = check_alloc(strdup(job->output));
	size_t len = strlen(parent);
	int i, err = 0;

	/* The output may not exist yet, so look at where it would be. */
	while (len > 1 && parent[len - 1] == '/')
		len--;
	while (len && parent[len - 1] != '/')
		len--;
	parent[len] = 0;

	for (i = 0; !err && i < job->count; i++) {
		const char *dir = job->inputs[i].dir;

		if (access(dir, R_OK | X_OK))
			err = fail_errno(job, "read the directory", dir);
		else if (is_within(*parent ? parent : ".", dir) ||
			 is_within(job->output, dir))
			err = kit_fail(job->cmd->loop, -EINVAL,
				       "%s is within %s: write the output "
				       "elsewhere, if possible to another disk",
				       job->output, dir);
		else
			err = check_files(job, dir);
	}
	free(parent);

	if (!err && has_entries(job->output))
		return kit_fail(job->cmd->loop, -EEXIST,
				"%s exists: the last argument must name a new "
				"or empty directory for the output",
				job->output);
	return err;
}

/* Create the file @name in the output. Return NULL after an error. */
static FILE *create_file(struct job *job, const char *name)
{
	char path[PATH_MAX];
	FILE *file = NULL;
	int fd;

	snprintf(path, sizeof(path), "%s/%s", job->output, name);
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd >= 0)
		file = check_alloc(fdopen(fd, "w"));
	else
		fail_errno(job, "create", path);
	return file;
}

static int close_file(struct job *job, FILE *file)
{
	bool failed = ferror(file);

	if (fclose(file) || failed)
		return kit_fail(job->cmd->loop, -EIO, "cannot write to %s: %m",
				job->output);
	return 0;
}

static int write_file(struct job *job, const char *name, struct rbuf data)
{
	FILE *file = create_file(job, name);

	if (!file)
		return -EIO;
	fwrite(data.data, 1, data.len, file);
	return close_file(job, file);
}

static int sync_output(struct job *job)
{
	int fd = open(job->output, O_RDONLY | O_CLOEXEC);
	int err = 0;

	if (fd < 0 || syncfs(fd))
		err = fail_errno(job, "write to", job->output);
	close(fd);
	return err;
}

/* ---- rebuilding ---- */

static void end_rebuild(struct job *job)
{
	rebuild_free(job->rebuild);
	job->rebuild = NULL;
	while (job->places)
		sqlite3_free(job->paths[--job->places]);
}

static int begin_rebuild(struct job *job, enum kind kind)
{
	/* The snapshot is opaque here, so the program's version does not matter. */
	const struct rsm_ops tables_of_program = {
		.type = program_ops.type,
		.schema = program_ops.schema,
		.tables = program_ops.tables,
		.local_tables = true,
		.version = UINT16_MAX,
	};
	int err;

	end_rebuild(job);
	err = rebuild_new(&job->rebuild, job->cmd->loop, job->output,
			  kind == KIND_KV ? &kv_ops : &tables_of_program, NULL);
	if (!err)
		job->rebuild->keeps_partial = true;
	return err;
}

/* The rows of a replica that was outvoted match their checksums, but some are wrong. */
static bool was_outvoted(const char *dir)
{
	struct stamp stamp;

	return !stamp_peek(dir, &stamp) && stamp.damaged == DAMAGE_OUTVOTED;
}

/* Add @dir and the damaged copies in it to the sources. */
static int add_sources(struct job *job, const char *dir)
{
	unsigned int n, flags;
	char *path;
	int err;

	for (n = 0; n < SOURCES_PER_REPLICA; n++) {
		path = source_path(dir, n);
		if (!path)
			break;
		if (job->places == SOURCES_MAX) {
			sqlite3_free(path);
			return kit_fail(
				job->cmd->loop, -E2BIG,
				"one store cannot have so many replicas");
		}

		flags = n ? SOURCE_COPY : 0;
		if (!was_outvoted(path))
			flags |= SOURCE_HEALTHY;
		rebuild_add(job->rebuild, job->places, flags);
		job->paths[job->places++] = path;
		err = check_files(job, path);
		if (err)
			return err;
	}
	return 0;
}

/* Return whether a source is of a program, by its summary or else by its schema. */
static bool is_of_program(const struct job *job, const struct source_state *s)
{
	struct rbuf summary = rbuf_of(s->summary.data, s->summary.len);
	const char *schema = program_ops.schema, *type = program_ops.type;
	uint8_t page[DB_PAGE_BYTES];
	struct db_row row;

	if (db_row_get(&summary, &row) && row.columns)
		return row.value[0].bytes.len == strlen(type) &&
		       !memcmp(row.value[0].bytes.data, type, strlen(type));

	return !db_peek(job->paths[s->place], DB_FILE, 0, page, sizeof(page)) &&
	       memmem(page, sizeof(page), schema, strlen(schema));
}

/* Forget the damaged copies that stem from an earlier store in the same directory. */
static void drop_foreign_copies(struct rebuild *rb)
{
	unsigned int i, kept = 0;
	uint64_t id = 0;

	for (i = 0; i < rb->count && !id; i++)
		if (!(rb->sources[i].flags & SOURCE_COPY))
			id = rb->sources[i].id;

	for (i = 0; i < rb->count; i++) {
		struct source_state s = rb->sources[i];

		if (id && s.id && s.id != id)
			continue;
		rb->sources[i] = rb->sources[kept];
		rb->sources[kept++] = s;
	}
	rb->count = kept;
}

static int describe_sources(struct job *job)
{
	int err = rebuild_run(job->rebuild, job->paths);

	if (!err)
		drop_foreign_copies(job->rebuild);
	return err;
}

/* Find out what @input belongs to. */
static int identify(struct job *job, struct input *input)
{
	const struct source_state *best;
	int err;

	if (db_exists(input->dir, COMMIT_DB_FILE) ||
	    db_exists(input->dir, COMMIT_STAMP_FILE)) {
		input->kind = KIND_PARTICIPANT;
		return 0;
	}

	err = begin_rebuild(job, KIND_KV);
	if (!err)
		err = add_sources(job, input->dir);
	if (!err)
		err = describe_sources(job);
	if (err)
		return err;

	if (!job->rebuild->count)
		return kit_fail(job->cmd->loop, -ENOENT,
				"%s has no " DB_FILE ": name the directories "
				"of the replicas, and then the output",
				input->dir);

	best = job->rebuild->sources;
	input->id = best->id;
	input->kind = is_of_program(job, best) ? KIND_PROGRAM : KIND_KV;
	return 0;
}

/* Ask all inputs of the store of @first, and those of an unknown one, what they have. */
static int describe_store(struct job *job, const struct input *first)
{
	struct input *input;
	int err;

	err = begin_rebuild(job, first->kind);
	for (input = job->inputs; input < job->inputs + job->count; input++) {
		if (err || (input->id && input->id != first->id))
			continue;
		input->done = true;
		err = add_sources(job, input->dir);
	}
	if (err)
		return err;
	return describe_sources(job);
}

static int copy_state(struct job *job, struct source_state *base)
{
	struct rebuild *rb = job->rebuild;
	const struct source_state *s;
	int err;

	/* Any summary will do for the store's name and version. */
	for (s = rb->sources; s < rb->sources + rb->count; s++)
		if (!base->summary.len)
			put_bytes(&base->summary, s->summary.data,
				  s->summary.len);

	err = rebuild_copy(rb, base);
	if (err)
		return err;
	return rebuild_run(rb, job->paths);
}

/* Get the name and the id under which clients know the store, as far as they are known. */
static int read_identity(struct job *job, char name[GROUP_NAME_MAX + 1],
			 uint64_t *id)
{
	struct db *db = &job->rebuild->r.db;
	sqlite3_stmt *row = NULL;
	struct roster roster;
	struct rbuf bytes;
	int ret;

	strcpy(name, "unknown");
	*id = job->rebuild->base->id;

	ret = db_prepare(db, "SELECT store, roster FROM replica", &row);
	if (!ret)
		ret = db_step(db, row, "");
	if (ret > 0) {
		bytes = db_blob(row, 0);
		snprintf(name, GROUP_NAME_MAX + 1, "%.*s", (int)bytes.len,
			 bytes.data);

		bytes = db_blob(row, 1);
		roster_get(&bytes, &roster);
		if (rbuf_done(&bytes))
			*id = roster.origin.id;
	}
	sqlite3_finalize(row);
	return MIN(ret, 0);
}

static void report_base(struct job *job, const char *name)
{
	const struct source_state *base = job->rebuild->base;

	if (!(base->flags & SOURCE_HEALTHY)) {
		add_finding(job, "outvoted");
		say(job,
		    "A majority has outvoted %s, so any of its data may be "
		    "wrong: leave it out if you have other directories.\n",
		    job->paths[base->place]);
	}
	if (job->json)
		return;

	printf("store ");
	print_safe(name, strlen(name));
	if (base->term)
		printf(" as of index %" PRIu64 ", which %s has reached\n",
		       base->index, job->paths[base->place]);
	else
		printf(": neither a stamp nor a log tells its last index\n");
}

/* Return the first input that is left, preferring one whose store is known, or NULL. */
static const struct input *next_input(const struct job *job)
{
	const struct input *input, *unknown = NULL;

	for (input = job->inputs; input < job->inputs + job->count; input++) {
		if (!input->done && input->id)
			return input;
		if (!input->done && !unknown)
			unknown = input;
	}
	return unknown;
}

static int fail_mixed(struct job *job, const struct input *input)
{
	return kit_fail(job->cmd->loop, -EMEDIUMTYPE,
			"%s belongs to another store than the directories "
			"before it: salvage it separately",
			input->dir);
}

/* ---- key-value stores ---- */

static void report_key(void *arg, const struct kv_finding *f)
{
	static const char *const words[KV_LOSSES] = {
		[KV_MISSING] = "missing",
		[KV_OUTDATED] = "outdated",
		[KV_UNCONFIRMED] = "unconfirmed",
	};
	struct json_object *finding = add_finding(arg, words[f->loss]);
	struct json_object *key;

	if (finding) {
		key = check_alloc(json_object_new_object());
		json_bytes(key, f->key.data, f->key.len);
		json_object_object_add(finding, "key", key);
		json_add_num(finding, "revision", f->revision);
		json_add_num(finding, "older_revision", f->older);
		json_add_bool(finding, "deleted", f->deleted);
		return;
	}

	printf("%s: ", words[f->loss]);
	print_safe(f->key.data, f->key.len);
	if (f->loss == KV_UNCONFIRMED)
		printf(" (%s at revision %" PRIu64
		       "; a later change may be lost)\n",
		       f->deleted ? "deleted" : "set", f->revision);
	else if (f->loss == KV_OUTDATED)
		printf(" (has the value of revision %" PRIu64 ", not %" PRIu64
		       ")\n",
		       f->older, f->revision);
	else if (f->older)
		printf(" (revision %" PRIu64 "; --older takes that of %" PRIu64
		       ")\n",
		       f->revision, f->older);
	else
		printf(" (revision %" PRIu64 ")\n", f->revision);
}

static void report_keys(struct job *job, const struct kv_salvage *s,
			const struct backup_info *info)
{
	if (s->incomplete) {
		add_finding(job, "key list");
		say(job, "The list of keys is damaged: further keys may be "
			 "missing, or have an outdated value.\n");
	}
	if (s->shards > info->count) {
		add_finding(job, "shards");
		say(job, "The store has %u shards, and only %u are given.\n",
		    s->shards, info->count);
	}
	if (s->pending) {
		add_finding(job, "transactions");
		say(job, "Transactions over several shards were in progress, "
			 "and may have taken effect in only some.\n");
	}

	add_number(job, "keys", s->keys);
	add_number(job, "leased", s->leased);
	say(job,
	    "%" PRIu64 " keys are in %s; %" PRIu64 " are missing, %" PRIu64
	    " outdated and %" PRIu64 " unconfirmed.\n",
	    s->keys, job->output, s->losses[KV_MISSING], s->losses[KV_OUTDATED],
	    s->losses[KV_UNCONFIRMED]);
	if (s->leased)
		say(job, "%" PRIu64 " keys with a lease are left out.\n",
		    s->leased);
	say(job,
	    "To use them, start the replicas with empty directories, and run\n"
	    "'gsock store create STORE REPLICA,... --hold' and\n"
	    "'gsock backup restore %s STORE'.\n",
	    job->output);
}

/* Return the number of the shard @name, and cut that off the name. */
static unsigned int split_shard_name(char *name)
{
	char *slash = strrchr(name, '/');
	size_t digits = slash ? strspn(slash + 1, "0123456789") : 0;

	if (!digits || digits > 2 || slash[1 + digits])
		return 0;
	*slash = 0;
	return atoi(slash + 1);
}

/* Add the keys of the store of @input to @b. @seen has a bit for each shard in it. */
static int salvage_shard(struct job *job, const struct input *input,
			 struct backup *b, struct kv_salvage *s, uint64_t *seen)
{
	struct backup_info *info = &b->info;
	char name[GROUP_NAME_MAX + 1];
	uint64_t shard;
	int err;

	err = describe_store(job, input);
	if (!err)
		err = copy_state(job, job->rebuild->sources);
	if (!err)
		err = read_identity(job, name, &s->shard.store);
	if (err)
		return err;
	report_base(job, name);

	shard = UINT64_C(1) << split_shard_name(name) % SHARDS_MAX;
	if (info->count && (strcmp(name, info->name) || *seen & shard))
		return fail_mixed(job, input);
	*seen |= shard;
	strcpy(info->name, name);

	err = kv_salvage(job->rebuild, b, s);
	info->shards[info->count++] = s->shard;
	return err;
}

static int salvage_keys(struct job *job)
{
	struct kv_salvage s = {
		.takes_older = cmd_opt(job->cmd, "older"),
		.found = report_key,
		.arg = job,
	};
	const struct input *input;
	struct backup_info info;
	uint64_t seen = 0;
	struct backup b;
	int err;

	err = backup_open(&b, job->cmd->loop, job->output);
	if (!err)
		err = backup_begin(&b);
	while (!err && (input = next_input(job)))
		err = input->kind == KIND_KV ?
			      salvage_shard(job, input, &b, &s, &seen) :
			      fail_mixed(job, input);

	/* An empty backup must not pass for that of an empty store. */
	if (!err && s.incomplete && !s.keys)
		err = kit_fail(job->cmd->loop, -ENODATA,
			       "no key is intact: restore a backup");

	info = b.info;
	info.epoch = 1;
	info.time_ms = job->time_ms;
	if (!err)
		err = backup_commit(&b, &info);
	backup_close(&b);

	if (err)
		db_remove(job->output, BACKUP_FILE);
	else
		report_keys(job, &s, &info);
	return err;
}

/* ---- programs ---- */

/* Copy the most recent state whose snapshot is intact, or else the most recent one. */
static int copy_program(struct job *job)
{
	struct rebuild *rb = job->rebuild;
	struct source_state *s;
	int err;

	for (s = rb->sources; s < rb->sources + rb->count; s++) {
		err = copy_state(job, s);
		if (err || rebuild_is_complete(rb, "snapshot"))
			return err;
	}
	return copy_state(job, rb->sources);
}

static int write_snapshot(struct job *job, uint64_t *index)
{
	struct db *db = &job->rebuild->r.db;
	sqlite3_stmt *rows = NULL;
	struct rbuf piece;
	FILE *file;
	int ret;

	file = create_file(job, "snapshot");
	if (!file)
		return -EIO;

	ret = db_prepare(db, "SELECT idx, data FROM snapshot ORDER BY seq",
			 &rows);
	while (ret >= 0 && (ret = db_step(db, rows, "")) > 0) {
		*index = sqlite3_column_int64(rows, 0);
		piece = db_blob(rows, 1);
		check_alloc(piece.failed ? NULL : (void *)piece.data);
		fwrite(piece.data, 1, piece.len, file);
	}
	sqlite3_finalize(rows);

	add_number(job, "snapshot", *index);
	say(job, "%s/snapshot has the state at index %" PRIu64 ".\n",
	    job->output, *index);
	return close_file(job, file) ?: ret;
}

static void report_entries(struct job *job, uint64_t first, uint64_t last)
{
	struct json_object *finding;

	if (first > last)
		return;

	finding = add_finding(job, "entries");
	if (finding) {
		json_add_num(finding, "first", first);
		json_add_num(finding, "last", last);
	}
	say(job, "missing: the log entries %" PRIu64 " to %" PRIu64 "\n", first,
	    last);
}

/* Write each command after the index @saved to a file, and report the gaps up to @end. */
static int write_commands(struct job *job, uint64_t saved, uint64_t end)
{
	struct db *db = &job->rebuild->r.db;
	uint64_t index, commands = 0;
	sqlite3_stmt *rows = NULL;
	char name[32];
	int ret;

	ret = db_prepare(db, "SELECT idx, kind, data, rejection FROM log",
			 &rows);
	while (!ret && (ret = db_step(db, rows, "")) > 0) {
		ret = 0;
		index = sqlite3_column_int64(rows, 0);
		if (index <= saved)
			continue;

		report_entries(job, saved + 1, index - 1);
		saved = index;
		if (sqlite3_column_int(rows, 1) != ENTRY_CALL ||
		    sqlite3_column_int(rows, 3))
			continue;

		commands++;
		snprintf(name, sizeof(name), "command-%020" PRIu64, index);
		ret = write_file(job, name, db_blob(rows, 2));
	}
	sqlite3_finalize(rows);
	if (ret)
		return ret;

	report_entries(job, saved + 1, end);
	add_number(job, "commands", commands);
	say(job, "%" PRIu64 " later commands are in %s/command-INDEX.\n",
	    commands, job->output);
	return 0;
}

static int salvage_program(struct job *job, const struct input *input)
{
	char name[GROUP_NAME_MAX + 1];
	uint64_t id, saved = 0;
	int err;

	err = describe_store(job, input);
	if (err)
		return err;
	if (next_input(job))
		return fail_mixed(job, next_input(job));

	err = copy_program(job);
	if (!err)
		err = read_identity(job, name, &id);
	if (!err)
		err = rebuild_remove_foreign_entries(job->rebuild);
	if (err)
		return err;
	report_base(job, name);

	if (rebuild_is_complete(job->rebuild, "snapshot")) {
		err = write_snapshot(job, &saved);
	} else {
		add_finding(job, "snapshot");
		say(job, "missing: the snapshot\n");
	}
	if (err)
		return err;
	return write_commands(job, saved, job->rebuild->sources->index);
}

/* ---- participants of atomic commit ---- */

static void report_record(struct job *job, const struct commit_record *record,
			  struct json_object *list)
{
	const char *state = commit_state_name(record->field[RECORD_STATE]);
	struct json_object *obj;
	char id[17];

	snprintf(id, sizeof(id), "%016" PRIx64, record->field[RECORD_ID]);
	say(job, "%s  %s\n", id, state);
	if (!list)
		return;

	obj = check_alloc(json_object_new_object());
	json_add_text(obj, "transaction", id);
	json_add_text(obj, "state", state);
	json_object_array_add(list, obj);
}

static int salvage_participant(struct job *job)
{
	struct json_object *list = NULL;
	struct commit_salvage s;
	struct commit_msg request;
	size_t i;
	int err;

	if (job->count > 1)
		return kit_fail(job->cmd->loop, -EINVAL,
				"salvage one participant at a time");

	err = commit_salvage(&s, job->cmd->loop, job->inputs->dir, job->output);
	if (err)
		goto out;

	if (job->json) {
		list = check_alloc(json_object_new_array());
		json_object_object_add(job->json, "transactions", list);
	}
	for (i = 0; i < s.count; i++)
		report_record(job, &s.records[i], list);
	if (!s.complete) {
		add_finding(job, "records");
		say(job, "Records are missing, or may be out of date. One that "
			 "is not listed proves no abort.\n");
	}

	if (commit_decode(&request, s.request.data, s.request.len)) {
		err = write_file(job, "data", request.data);
		say(job, "%s/data has the data of %016" PRIx64 ".\n",
		    job->output, request.id);
	} else if (s.count) {
		add_finding(job, "data");
		say(job, "missing: the data of the latest transaction\n");
	}
out:
	free(s.records);
	free(s.request.data);
	return err;
}

/* ---- the command ---- */

static int salvage(struct job *job)
{
	const struct input *first;
	int i, err;

	err = check_directories(job);
	for (i = 0; !err && i < job->count; i++)
		err = identify(job, &job->inputs[i]);
	if (err)
		return err;

	for (i = 0; i < job->count; i++)
		if (job->inputs[i].kind == KIND_PARTICIPANT)
			return salvage_participant(job);

	first = next_input(job);
	if (first->kind == KIND_PROGRAM)
		return salvage_program(job, first);
	return salvage_keys(job);
}

int store_salvage(struct cmd *cmd)
{
	struct job job = {
		.cmd = cmd,
		.inputs = check_alloc(calloc(cmd->argc, sizeof(*job.inputs))),
		.count = cmd->argc - 1,
		.output = cmd->argv[cmd->argc - 1],
	};
	int i, err;

	for (i = 0; i < job.count; i++)
		job.inputs[i].dir = cmd->argv[i];
	if (cmd->json) {
		job.json = check_alloc(json_object_new_object());
		job.findings = check_alloc(json_object_new_array());
		json_object_object_add(job.json, "findings", job.findings);
	}

	err = salvage(&job);
	end_rebuild(&job);
	free(job.inputs);
	if (err || sync_output(&job)) {
		json_object_put(job.json);
		return cmd_failed(cmd);
	}

	if (job.json) {
		json_add_bool(job.json, "complete", !job.incomplete);
		json_show(job.json);
	}
	return job.incomplete ? EXIT_INCOMPLETE : EXIT_OK;
}
