// SPDX-License-Identifier: GPL-2.0
/* Keep a copy of a shared file on disk; see file_copy.h. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include "db/db.h"
#include "file.h"
#include "file_copy.h"

/*
 * The record file has two halves, which are overwritten in turn. So an update does not extend
 * the file, and a torn one leaves the former record. A half has a checksum and a blob.
 *
 * Every later format must keep that much. Its blob begins with RECORD_LATER in the place of
 * the serial number, and then has the number of the format as a u32. Format 1 states none.
 */
#define RECORD_HALF 16384
#define RECORD_SEED 1
#define RECORD_LATER UINT64_MAX
/* An incoming file goes to the disk in steps of so many bytes, so its last sync is short. */
#define WRITE_BEHIND (8 << 20)
#define FULL_DISK_RETRY_US 500000
#define NS_PER_S 1000000000ULL

#define OPEN_FLAGS (O_NOFOLLOW | O_CLOEXEC)
#define HASHES_NAME "hashes"
#define SLOT_NAME_SIZE sizeof("incoming.4294967295." HASHES_NAME)

static void verify(const struct copy *copy, bool blank);

long copy_check(const struct copy *copy, long ret, const char *action)
{
	if (ret < 0)
		exit(cmd_error(copy->cmd, EXIT_REFUSED, "%s: cannot %s: %s",
			       copy->path, action, strerror(errno)));
	return ret;
}

static void refuse(const struct copy *copy, const char *problem)
{
	exit(cmd_error(copy->cmd, FILE_EXIT_UNUSABLE,
		       "%s %s; " FILE_START_AFRESH, copy->path, problem));
}

static void refuse_format(const struct copy *copy, const char *name)
{
	exit(cmd_error(copy->cmd, FILE_EXIT_UNUSABLE,
		       "%s" FILE_DIR_SUFFIX "/%s has the format of a later "
		       "release; run that release, or, " FILE_START_AFRESH,
		       copy->path, name));
}

int write_at(int fd, const void *data, size_t len, uint64_t offset)
{
	size_t done;
	ssize_t n;

	for (done = 0; done < len; done += n) {
		n = pwrite(fd, (const char *)data + done, len - done,
			   offset + done);
		if (n < 0)
			return -1;
	}
	return 0;
}

/* Read exactly @len bytes at @offset of @fd, which is the copy or an incoming file. */
static void copy_read(const struct copy *copy, int fd, void *data, size_t len,
		      uint64_t offset)
{
	ssize_t n = copy_check(copy, pread(fd, data, len, offset), "read");

	if ((size_t)n != len)
		refuse(copy, "cannot be read to its end");
}

/* ---- incoming files ---- */

static const char *slot_name(unsigned int slot, char name[SLOT_NAME_SIZE])
{
	sprintf(name, "incoming.%u", slot);
	return name;
}

static const char *slot_hashes_name(unsigned int slot,
				    char name[SLOT_NAME_SIZE])
{
	slot_name(slot, name);
	return strcat(name, "." HASHES_NAME);
}

/* Create the file @name with room for @size bytes. Return its descriptor, or -errno. */
static int reserve(const struct copy *copy, const char *name, uint64_t size)
{
	int fd = openat(copy->dir, name, O_RDWR | O_CREAT | O_EXCL | OPEN_FLAGS,
			0600);
	int err;

	if (fd < 0)
		return -errno;

	err = size ? posix_fallocate(fd, 0, size) : 0;
	if (!err)
		return fd;
	close(fd);
	return -err;
}

int incoming_open(const struct copy *copy, struct incoming *in)
{
	const struct change *change = &in->change;
	bool replaces = change->kind == CHANGE_REPLACE;
	char name[SLOT_NAME_SIZE];
	int fd;

	in->done = 0;
	in->fd = reserve(copy, slot_name(change->slot, name), change->size);
	if (in->fd < 0)
		return in->fd;

	fd = reserve(copy, slot_hashes_name(change->slot, name),
		     hashes_file_size(replaces ? change->size : copy->size));
	if (fd < 0)
		return fd;
	close(fd);

	hashes_reset(&in->hashes,
		     chunk_count(change->offset % FILE_CHUNK + change->size));
	return 0;
}

/* Return the index of the hash of the piece of @change that follows @done bytes. */
static size_t piece_index(const struct change *change, uint64_t done)
{
	return (change->offset % FILE_CHUNK + done) / FILE_CHUNK;
}

int incoming_append(struct incoming *in, const void *data, size_t len)
{
	/* Wait for the previous step, and start the next. */
	const int flags = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE;
	uint64_t step = in->done / WRITE_BEHIND;

	if (!len || len != change_piece(&in->change, in->done))
		return -EMSGSIZE;
	if (write_at(in->fd, data, len, in->done))
		return -errno;
	hashes_set(&in->hashes, piece_index(&in->change, in->done), data, len);
	in->done += len;

	if (in->done / WRITE_BEHIND != step &&
	    sync_file_range(in->fd, 0, 0, flags))
		return -errno;
	return 0;
}

int incoming_sync(const struct copy *copy, struct incoming *in)
{
	if (in->done != in->change.size)
		return -ENODATA;
	if (fsync(in->fd) || fsync(copy->dir))
		return -errno;
	return 0;
}

static void delete_slot(const struct copy *copy, unsigned int slot)
{
	char name[SLOT_NAME_SIZE];

	unlinkat(copy->dir, slot_name(slot, name), 0);
	unlinkat(copy->dir, slot_hashes_name(slot, name), 0);
}

void incoming_discard(const struct copy *copy, struct incoming *in)
{
	if (in->fd >= 0)
		close(in->fd);
	in->fd = -1;
	hashes_free(&in->hashes);
	delete_slot(copy, in->change.slot);
}

/* ---- the hashes ---- */

/* Write the hashes of the copy to the file of @slot, and make its contents durable. */
static void stage_hashes(const struct copy *copy, unsigned int slot)
{
	const char *action = "write its hashes";
	char name[SLOT_NAME_SIZE];
	struct wbuf out = {};
	int fd;

	put_hashes(&out, &copy->hashes, history_head(&copy->history));
	check_message(&out);

	fd = openat(copy->dir, slot_hashes_name(slot, name),
		    O_WRONLY | O_CREAT | OPEN_FLAGS, 0600);
	copy_check(copy, fd, action);
	copy_check(copy, write_at(fd, out.data, out.len, 0), action);
	copy_check(copy, ftruncate(fd, out.len), action);
	copy_check(copy, fdatasync(fd), action);
	close(fd);
	free(out.data);
}

static void install_hashes(const struct copy *copy, unsigned int slot)
{
	char name[SLOT_NAME_SIZE];
	int ret = renameat(copy->dir, slot_hashes_name(slot, name), copy->dir,
			   HASHES_NAME);

	/* If the file is gone, it was renamed before a crash, or 0.10 began the change. */
	if (!ret || errno != ENOENT)
		copy_check(copy, ret, "write its hashes");
	copy_check(copy, fsync(copy->dir), "write its hashes");
}

static void mark_hashes_damaged(struct copy *copy)
{
	strcpy(copy->damage, "the hashes of this copy are damaged");
}

/* Load the hashes of the version that the record names, which includes a pending change. */
static void load_hashes(struct copy *copy)
{
	struct timeline head = history_head(&copy->history);
	char staged[SLOT_NAME_SIZE];
	enum hashes_state state;

	state = hashes_load(&copy->hashes, copy->dir, HASHES_NAME, head);
	if (state == HASHES_TOO_NEW)
		refuse_format(copy, HASHES_NAME);

	if (copy->pending.kind != CHANGE_NONE) {
		slot_hashes_name(copy->pending.slot, staged);
		if (hashes_load(&copy->hashes, copy->dir, staged, head) ==
		    HASHES_VALID)
			return;
		unlinkat(copy->dir, staged, 0);
	}

	if (state == HASHES_DAMAGED && copy->history.count)
		mark_hashes_damaged(copy);
}

size_t copy_read_chunk(struct copy *copy, uint64_t offset,
		       char data[FILE_CHUNK])
{
	size_t len = chunk_rest(offset, copy->size);
	bool readable = pread(copy->fd, data, len, offset) == (ssize_t)len;

	if (readable &&
	    hashes_match(&copy->hashes, offset / FILE_CHUNK, data, len))
		return len;

	/* Damage gets overwritten, but the work of another program must not. */
	copy_verify(copy);
	snprintf(copy->damage, sizeof(copy->damage),
		 "this copy is damaged in the %zu bytes at offset %" PRIu64,
		 len, offset);
	return 0;
}

void copy_accept(struct copy *copy)
{
	static char data[FILE_CHUNK];
	uint64_t offset;
	size_t len;

	hashes_reset(&copy->hashes, chunk_count(copy->size));
	for (offset = 0; offset < copy->size; offset += len) {
		len = chunk_rest(offset, copy->size);
		copy_read(copy, copy->fd, data, len, offset);
		hashes_set(&copy->hashes, offset / FILE_CHUNK, data, len);
	}
	copy_verify(copy);
	*copy->damage = '\0';
}

void copy_scrub(struct copy *copy)
{
	static char data[FILE_CHUNK];
	uint64_t offset;

	if (!copy->history.count || copy_is_damaged(copy))
		return;

	if (!copy->hashes.values) {
		copy_accept(copy);
		stage_hashes(copy, 0);
		install_hashes(copy, 0);
		return;
	}

	if (copy->hashes.count != chunk_count(copy->size)) {
		mark_hashes_damaged(copy);
		return;
	}
	for (offset = 0; offset < copy->size; offset += FILE_CHUNK)
		if (!copy_read_chunk(copy, offset, data))
			return;
}

/* Hash the chunk of which the piece of @in after @done bytes overwrites only a part. */
static bool hash_overlay(struct copy *copy, const struct incoming *in,
			 uint64_t done)
{
	uint64_t offset = in->change.offset + done;
	size_t len = change_piece(&in->change, done);
	static char data[FILE_CHUNK];
	char *piece = data + offset % FILE_CHUNK;
	size_t chunk_len;

	chunk_len = copy_read_chunk(copy, offset - offset % FILE_CHUNK, data);
	if (!chunk_len)
		return false;

	copy_read(copy, in->fd, piece, len, done);
	if (!hashes_match(&in->hashes, piece_index(&in->change, done), piece,
			  len))
		exit(cmd_error(copy->cmd, EXIT_REFUSED,
			       "%s: the data of a write was damaged on the "
			       "disk; check the disk, and start again",
			       copy->path));

	hashes_set(&copy->hashes, offset / FILE_CHUNK, data, chunk_len);
	return true;
}

bool copy_hash_write(struct copy *copy, const struct incoming *in)
{
	const struct change *change = &in->change;
	uint64_t done;
	size_t len;

	for (done = 0; done < change->size; done += len) {
		uint64_t chunk = (change->offset + done) / FILE_CHUNK;

		len = change_piece(change, done);
		if (len == chunk_rest(chunk * FILE_CHUNK, copy->size))
			copy->hashes.values[chunk] =
				in->hashes.values[piece_index(change, done)];
		else if (!hash_overlay(copy, in, done))
			return false;
	}
	return true;
}

/* ---- the record ---- */

/*
 * Make @half durable. A file system that copies on write needs space for that, so wait for
 * it, as for a slow disk. Each attempt writes again, because a failed sync drops the data.
 */
static void write_half(const struct copy *copy, const struct wbuf *half)
{
	off_t offset = copy->serial % 2 * RECORD_HALF;
	bool has_reported = false;

	while (write_at(copy->record, half->data, half->len, offset) ||
	       fdatasync(copy->record)) {
		if (errno != ENOSPC)
			copy_check(copy, -1, "write its record");

		if (!has_reported)
			cmd_error(copy->cmd, 0,
				  "%s: the disk has no room for its record; "
				  "free some space",
				  copy->path);
		has_reported = true;
		usleep(FULL_DISK_RETRY_US);
	}
}

void copy_save(struct copy *copy)
{
	struct wbuf body = {}, half = {};

	put_num(&body, ++copy->serial, 8);
	put_text(&body, copy->cmd->argv[0]);
	put_num(&body, copy->id, 8);
	put_history(&body, &copy->history);
	put_cohort(&body, &copy->cohort);
	put_num(&body, copy->pending.kind, 1);
	put_num(&body, copy->pending.slot, 1);
	put_num(&body, copy->pending.offset, 8);
	put_num(&body, copy->pending.size, 8);
	put_num(&body, copy->size, 8);
	put_num(&body, copy->mtime, 8);
	check_message(&body);

	put_num(&half, db_hash(RECORD_SEED, body.data, body.len), 8);
	put_blob(&half, body.data, body.len);
	check_message(&half);
	assert(half.len <= RECORD_HALF);

	write_half(copy, &half);
	free(body.data);
	free(half.data);
}

/* Load the half of the record at @data, if it is intact and the later one so far. */
static void load_half(struct copy *copy, const uint8_t *data)
{
	struct rbuf half = rbuf_of(data, RECORD_HALF);
	uint64_t checksum = get_num(&half, 8);
	struct rbuf body = get_blob(&half);
	uint64_t serial;

	if (checksum != db_hash(RECORD_SEED, body.data, body.len))
		return;
	serial = get_num(&body, 8);
	if (serial == RECORD_LATER)
		refuse_format(copy, "record");
	if (serial <= copy->serial)
		return;

	copy->serial = serial;
	if (strcmp(get_text(&body, GROUP_NAME_MAX), copy->cmd->argv[0]))
		refuse(copy, "belongs to a shared file of another name");
	copy->id = get_num(&body, 8);
	get_history(&body, &copy->history);
	get_cohort(&body, &copy->cohort);
	copy->pending.kind = get_num(&body, 1);
	copy->pending.slot = get_num(&body, 1);
	copy->pending.offset = get_num(&body, 8);
	copy->pending.size = get_num(&body, 8);
	copy->size = get_num(&body, 8);
	copy->mtime = get_num(&body, 8);
	if (!rbuf_done(&body) || copy->pending.kind > CHANGE_REPLACE)
		refuse(copy, "has an invalid record");
}

static void open_record(struct copy *copy)
{
	static const uint8_t unwritten[RECORD_HALF];
	uint8_t data[2 * RECORD_HALF] = {};

	copy->record = openat(copy->dir, "record",
			      O_RDWR | O_CREAT | OPEN_FLAGS, 0600);
	copy_check(copy, copy->record, "open its record");
	if (flock(copy->record, LOCK_EX | LOCK_NB))
		exit(cmd_error(copy->cmd, EXIT_REFUSED,
			       "%s has a server already", copy->path));

	copy_check(copy, pread(copy->record, data, sizeof(data), 0),
		   "read its record");
	load_half(copy, data);
	load_half(copy, data + RECORD_HALF);
	if (copy->serial)
		return;

	/* The first update goes to the second half, so only that can be torn in a new record. */
	if (memcmp(data, unwritten, RECORD_HALF))
		refuse(copy,
		       "has a record that is damaged, or of an unknown format");

	/* Without a record, the copy is blank. */
	verify(copy, true);
	copy->id = kit_random(copy->cmd->loop);
	copy_check(copy, write_at(copy->record, data, sizeof(data), 0),
		   "write its record");
	copy_save(copy);
	copy_check(copy, fsync(copy->dir), "write its record");
	copy_check(copy, fsync(copy->parent), "write its record");
}

/* ---- applying a change ---- */

uint64_t mtime_of(const struct stat *st)
{
	return st->st_mtim.tv_sec * NS_PER_S + st->st_mtim.tv_nsec;
}

static void open_data(struct copy *copy)
{
	if (copy->fd >= 0)
		close(copy->fd);
	copy->fd = open(copy->path, O_RDWR | OPEN_FLAGS);
	if (copy->fd < 0 && errno == ENOENT)
		refuse(copy, "has been deleted");
	copy_check(copy, copy->fd, "open");
	copy_check(copy, fchmod(copy->fd, copy->mode), "set its mode");
}

static void redo_write(struct copy *copy, const char *name)
{
	const struct change *change = &copy->pending;
	int source = openat(copy->dir, name, O_RDONLY | OPEN_FLAGS);
	static char data[FILE_CHUNK];
	uint64_t done;
	size_t len;

	copy_check(copy, source, "open the data of a write");
	if (copy->fd < 0)
		open_data(copy);

	for (done = 0; done < change->size; done += len) {
		len = MIN(sizeof(data), change->size - done);
		copy_read(copy, source, data, len, done);
		copy_check(copy,
			   write_at(copy->fd, data, len, change->offset + done),
			   "write");
	}
	close(source);
}

static void redo_replace(struct copy *copy, const char *name)
{
	int ret = fchmodat(copy->dir, name, copy->mode, 0);

	/* If the file is gone, it was renamed before a crash. */
	if (!ret || errno != ENOENT)
		copy_check(copy,
			   renameat(copy->dir, name, AT_FDCWD, copy->path),
			   "replace");
	copy_check(copy, fsync(copy->parent), "replace");
	open_data(copy);
}

/* Apply the pending change. A crash may have interrupted an earlier attempt anywhere. */
static void redo(struct copy *copy)
{
	unsigned int slot = copy->pending.slot;
	char name[SLOT_NAME_SIZE];
	struct stat st;

	if (copy->pending.kind == CHANGE_WRITE)
		redo_write(copy, slot_name(slot, name));
	else
		redo_replace(copy, slot_name(slot, name));
	copy_check(copy, fsync(copy->fd), "write");
	copy_check(copy, fstat(copy->fd, &st), "examine");
	install_hashes(copy, slot);

	copy->size = st.st_size;
	copy->mtime = mtime_of(&st);
	copy->pending = (struct change){};
	copy_save(copy);
	delete_slot(copy, slot);
}

/* Refuse a file at the path that this program has not left there. */
static void verify(const struct copy *copy, bool blank)
{
	struct stat st;

	if (lstat(copy->path, &st)) {
		if (errno != ENOENT)
			copy_check(copy, -1, "examine");
		if (!blank)
			refuse(copy, "has been deleted");
		return;
	}

	if (blank)
		exit(cmd_error(
			copy->cmd, FILE_EXIT_UNUSABLE,
			"%s exists, and is no copy of a shared file; move "
			"it away, and share it with 'gsock file put'",
			copy->path));
	if ((uint64_t)st.st_size != copy->size || mtime_of(&st) != copy->mtime)
		refuse(copy, "has been changed by another program");
}

void copy_verify(const struct copy *copy)
{
	verify(copy, copy->fd < 0);
}

void copy_apply(struct copy *copy, struct incoming *in)
{
	assert(in->done == in->change.size);
	copy_verify(copy);
	close(in->fd);
	in->fd = -1;

	if (in->change.kind == CHANGE_REPLACE) {
		hashes_free(&copy->hashes);
		copy->hashes = in->hashes;
		in->hashes = (struct hashes){};
		*copy->damage = '\0';
	}
	hashes_free(&in->hashes);
	stage_hashes(copy, in->change.slot);

	copy->pending = in->change;
	copy_save(copy);
	redo(copy);
}

/* ---- opening ---- */

static void open_directories(struct copy *copy)
{
	char *parent = check_alloc(strdup(copy->path));
	char *dir = file_beside(copy->path, "");
	struct stat st;

	copy->parent = open(dirname(parent), O_DIRECTORY | O_CLOEXEC);
	copy_check(copy, copy->parent, "open its directory");

	if (access(dir, F_OK)) {
		verify(copy, true);
		copy_check(copy, mkdir(dir, 0700),
			   "create its directory " FILE_DIR_SUFFIX);
	}
	copy->dir = open(dir, O_DIRECTORY | OPEN_FLAGS);
	copy_check(copy, copy->dir, "open its directory " FILE_DIR_SUFFIX);

	/* In a place like /tmp, another user may have prepared the directory. */
	copy_check(copy, fstat(copy->dir, &st), "examine");
	if (st.st_uid != geteuid())
		exit(cmd_error(copy->cmd, FILE_EXIT_UNUSABLE,
			       "%s belongs to another user; run the server as "
			       "that user, or choose another path",
			       dir));
	copy_check(copy, fchmod(copy->dir, (st.st_mode & S_ISGID) | 0711),
		   "set its mode");
	free(parent);
	free(dir);
}

void copy_open(struct copy *copy, struct cmd *cmd, const char *path,
	       mode_t mode)
{
	unsigned int slot;

	*copy = (struct copy){
		.cmd = cmd, .path = path, .mode = mode, .fd = -1
	};
	open_directories(copy);
	open_record(copy);
	load_hashes(copy);

	if (copy->pending.kind != CHANGE_NONE)
		redo(copy);
	for (slot = 0; slot < FILE_CHANGES_MAX; slot++)
		delete_slot(copy, slot);

	verify(copy, !copy->history.count);
	if (copy->history.count)
		open_data(copy);
}
