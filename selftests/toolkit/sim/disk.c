// SPDX-License-Identifier: GPL-2.0
/*
 * Disks, as SQLite's default VFS. A file has the contents that processes see, and the
 * contents as of its last sync. After a power loss, each sector has either.
 */
#include <malloc.h>
#include <sqlite3.h>
#include "internal.h"

#define SECTOR SIM_SECTOR
#define SHM_REGIONS 64
#define PATH_LEN 512
/* As in some builds of SQLite, a connection maps this much of its file by default. */
#define MAPPING_BYTES ((sqlite3_int64)1 << 30)

struct bytes {
	uint8_t *data;
	size_t len;
	size_t size;
};

/**
 * struct file - a file
 * @path: its name
 * @now: what processes see
 * @synced: what is certainly on the disk
 * @dirty_from: @now and @synced differ only from this offset on
 * @dirty_to: and before this one, apart from their lengths
 * @durable: the file has been synchronized, so its name is on the disk
 * @deleted: it was deleted, but the directory has not been synchronized since
 * @shm: the WAL index, while a connection has it mapped
 * @inode: identifies the file, whatever its name
 * @has_bad_sector: reads of the sector at the offset @bad_sector fail
 * @bad_sector: see above
 * @armed: @fault will strike the next operation at the offset @fault_at
 * @fault: see above
 * @fault_at: see above; may be SIM_ANYWHERE
 * @next: on the disk, newest first
 */
struct file {
	char *path;
	struct bytes now;
	struct bytes synced;
	size_t dirty_from;
	size_t dirty_to;
	bool durable;
	bool deleted;
	void *shm[SHM_REGIONS];
	uint64_t inode;
	bool has_bad_sector;
	size_t bad_sector;
	bool armed;
	enum sim_damage fault;
	long fault_at;
	struct file *next;
};

struct sim_disk {
	struct file *files;
};

/* An open file. @shared and @exclusive are its locks on the WAL index. */
struct handle {
	sqlite3_file base;
	struct file *file;
	struct proc *proc;
	int lock;
	bool mapped;
	unsigned int shared;
	unsigned int exclusive;
	LIST_ENTRY(handle) link;
};

static LIST_HEAD(, handle) handles;
/* The disk of the script: the copy that sim_db_inspect() has made last. */
static struct sim_disk *inspected;
static int last_errno;
static uint64_t last_inode;
/* The files of sim_open(), by descriptor. */
static struct file **descriptors;
static int descriptor_count;

#define FOREACH_OTHER(other, h)             \
	LIST_FOREACH(other, &handles, link) \
		if (other != (h) && other->file == (h)->file)

/* ---- files ---- */

static void set_len(struct bytes *b, size_t len)
{
	if (len >= b->size) {
		b->size = 2 * len + SECTOR;
		b->data = sim_realloc(b->data, b->size);
	}
	if (len > b->len)
		memset(b->data + b->len, 0, len - b->len);
	b->len = len;
}

static void assign(struct bytes *b, const void *data, size_t len)
{
	set_len(b, len);
	if (len)
		memcpy(b->data, data, len);
}

static void mark_dirty(struct file *f, size_t from, size_t to)
{
	f->dirty_from = f->dirty_to ? MIN(f->dirty_from, from) : from;
	f->dirty_to = MAX(f->dirty_to, to);
}

static void sync_file(struct file *f)
{
	size_t to = MIN(f->dirty_to, f->now.len);

	set_len(&f->synced, f->now.len);
	if (f->dirty_from < to)
		memcpy(f->synced.data + f->dirty_from,
		       f->now.data + f->dirty_from, to - f->dirty_from);
	f->dirty_to = 0;
	f->durable = true;
}

static struct file *lookup(const struct sim_disk *disk, const char *path)
{
	struct file *f = disk ? disk->files : NULL;

	while (f && (f->deleted || strcmp(f->path, path)))
		f = f->next;
	return f;
}

static struct file *create(struct sim_disk *disk, const char *path)
{
	struct file *f = NEW(struct file,
			     strcpy(heap_keep(strlen(path) + 1), path),
			     .inode = ++last_inode, .next = disk->files);

	set_len(&f->now, 0);
	disk->files = f;
	return f;
}

static void sync_directory(struct sim_disk *disk)
{
	for (struct file **at = &disk->files; *at;)
		if ((*at)->deleted)
			*at = (*at)->next;
		else
			at = &(*at)->next;
}

struct sim_disk *disk_new(void)
{
	return heap_keep(sizeof(struct sim_disk));
}

/* Keep none, all, or a random part of the unsynchronized sectors of @f. */
static void tear(struct file *f)
{
	int keep = sim_random(4) * sim_random(2);
	size_t at, n, end = MIN(f->dirty_to, f->now.len);

	set_len(&f->synced, keep ? f->now.len : f->synced.len);
	for (at = f->dirty_from / SECTOR * SECTOR; keep && at < end; at += n) {
		n = MIN(SECTOR, end - at);
		if (keep == 1 || !sim_one_in(keep == 2 ? 2 : 16))
			memcpy(f->synced.data + at, f->now.data + at, n);
	}
	assign(&f->now, f->synced.data, f->synced.len);
	f->dirty_to = 0;
}

void disk_lose_power(struct sim_disk *disk)
{
	for (struct file *f = disk->files; f; f = f->next) {
		if (f->deleted)
			f->deleted = !f->durable || lookup(disk, f->path) ||
				     sim_one_in(2);
		else if (!f->durable)
			f->deleted = sim_one_in(2);
		tear(f);
		f->durable = true;
	}
	sync_directory(disk);
}

static struct sim_disk *copy_disk(const struct sim_disk *disk, bool synced)
{
	struct sim_disk *copy = disk_new();

	for (struct file *f = disk ? disk->files : NULL; f; f = f->next) {
		const struct bytes *from = synced ? &f->synced : &f->now;
		struct file *to;

		if (f->deleted || (synced && !f->durable))
			continue;
		to = create(copy, f->path);
		assign(&to->now, from->data, from->len);
		assign(&to->synced, from->data, from->len);
		to->durable = true;
		to->inode = f->inode;
		to->has_bad_sector = f->has_bad_sector;
		to->bad_sector = f->bad_sector;
	}
	return copy;
}

struct sim_disk *sim_disk_copy(struct sim_node *node)
{
	return copy_disk(node->disk, false);
}

static void check_no_open_file(const struct sim_node *node)
{
	struct handle *h;

	LIST_FOREACH(h, &handles, link)
		SIM_CHECK(!h->proc || h->proc->pub.node != node);
}

void sim_disk_replace(struct sim_node *node, const struct sim_disk *disk)
{
	TRACE("%s DISK of %s", disk ? "RESTORE" : "WIPE", node->name);
	check_no_open_file(node);
	node->disk = copy_disk(disk, false);
}

void sim_disk_mount(struct sim_node *node, int number)
{
	struct sim_disk **disks = node_of(node)->disks;

	TRACE("MOUNT DISK %d of %s", number, node->name);
	check_no_open_file(node);
	disks[node->mounted] = node->disk;
	node->disk = disks[number] ?: disk_new();
	node->mounted = number;
}

uint8_t *sim_file(struct sim_node *node, const char *path, size_t *len)
{
	struct file *f = lookup(node->disk, path);

	if (!f)
		return NULL;
	*len = f->now.len;
	mark_dirty(f, 0, f->now.len);
	return f->now.data;
}

void sim_file_write(struct sim_node *node, const char *path, const void *data,
		    size_t len)
{
	struct file *f = lookup(node->disk, path) ?: create(node->disk, path);

	assign(&f->now, data, len);
	mark_dirty(f, 0, len);
	sync_file(f);
}

struct sqlite3 *sim_db_inspect(struct sim_node *node, const char *path)
{
	sqlite3 *db;

	SIM_CHECK(!current);
	inspected = copy_disk(node->disk, true);
	if (!sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL) &&
	    !sqlite3_exec(db, "PRAGMA schema_version", NULL, NULL, NULL))
		return db;
	sqlite3_close(db);
	return NULL;
}

size_t sim_file_size(struct sim_node *node, const char *path)
{
	const struct file *f = lookup(node->disk, path);

	return f ? f->now.len : 0;
}

void sim_file_resize(struct sim_node *node, const char *path, size_t len)
{
	struct file *f = lookup(node->disk, path) ?: create(node->disk, path);

	set_len(&f->now, len);
	sync_file(f);
}

size_t sim_disk_used(const struct sim_node *node)
{
	size_t used = 0;

	for (struct file *f = node->disk->files; f; f = f->next)
		if (!f->deleted)
			used += f->now.len;
	return used;
}

/* ---- damage ---- */

static const char *const damage_names[SIM_DAMAGE_KINDS] = {
	[SIM_FLIPPED_BIT] = "flipped bits",
	[SIM_ZEROED_SECTOR] = "zeroed sectors",
	[SIM_JUNK_SECTOR] = "sectors of junk",
	[SIM_BAD_SECTOR] = "bad sectors",
	[SIM_TORN_WRITE] = "torn writes",
	[SIM_LOST_WRITE] = "lost writes",
	[SIM_MISDIRECTED_WRITE] = "misdirected writes",
	[SIM_FAILED_READ] = "failed reads",
	[SIM_FAILED_SYNC] = "failed syncs",
};

static void report_damage(const struct file *f, enum sim_damage kind, size_t at)
{
	TRACE("DAMAGE to %s at %zu: %s", f->path, at, damage_names[kind]);
	sim_count(damage_names[kind]);
}

static void damage_at_rest(struct file *f, enum sim_damage kind, size_t at)
{
	size_t from = at / SECTOR * SECTOR;
	size_t to = MIN(from + SECTOR, f->now.len);

	report_damage(f, kind, at);
	if (kind == SIM_BAD_SECTOR) {
		f->has_bad_sector = true;
		f->bad_sector = from;
		return;
	}

	if (kind == SIM_FLIPPED_BIT) {
		from = at;
		to = at + 1;
		f->now.data[at] ^= 1 << sim_random(8);
	} else {
		for (at = from; at < to; at++)
			f->now.data[at] =
				kind == SIM_JUNK_SECTOR ? sim_random(256) : 0;
	}
	for (at = from; at < MIN(to, f->synced.len); at++)
		f->synced.data[at] = f->now.data[at];
}

bool sim_damage(struct sim_node *node, const char *path, enum sim_damage kind,
		long offset)
{
	struct file *f = lookup(node->disk, path);

	if (!f)
		return false;
	if (kind >= SIM_TORN_WRITE) {
		f->armed = true;
		f->fault = kind;
		f->fault_at = offset;
		return true;
	}

	if (offset == SIM_ANYWHERE && f->now.len)
		offset = sim_random(f->now.len);
	if ((size_t)offset >= f->now.len)
		return false;
	damage_at_rest(f, kind, offset);
	node->damages++;
	return true;
}

void sim_disarm(struct sim_node *node)
{
	for (struct file *f = node->disk->files; f; f = f->next)
		f->armed = false;
}

long sim_file_find(struct sim_node *node, const char *path, const char *text,
		   long from)
{
	const struct file *f = lookup(node->disk, path);
	const uint8_t *found;

	if (!f || (size_t)from >= f->now.len)
		return -1;
	found = memmem(f->now.data + from, f->now.len - from, text,
		       strlen(text));
	return found ? found - f->now.data : -1;
}

int sim_damage_text(struct sim_node *node, const char *path,
		    enum sim_damage kind, const char *text)
{
	long at = -1;
	int count = 0;

	while ((at = sim_file_find(node, path, text, at + 1)) >= 0)
		count += sim_damage(node, path, kind, at);
	return count;
}

bool sim_damage_randomly(struct sim_node *node, const char *path,
			 const char *stamp)
{
	char wal[PATH_LEN];

	snprintf(wal, sizeof(wal), "%s-wal", path);
	if (stamp && sim_one_in(8))
		path = stamp;
	else if (sim_one_in(2))
		path = wal;
	return sim_damage(node, path, sim_random(SIM_DAMAGE_KINDS),
			  SIM_ANYWHERE);
}

/* Return whether the pending fault of @f is @kind, and strikes these bytes. */
static bool strikes(struct file *f, enum sim_damage kind, size_t at, size_t len)
{
	bool covered = f->fault_at == SIM_ANYWHERE ||
		       ((size_t)f->fault_at >= at &&
			(size_t)f->fault_at - at < len);

	if (!current || !f->armed || f->fault != kind || !covered)
		return false;
	f->armed = false;
	report_damage(f, kind, at);
	current->pub.node->damages++;
	return true;
}

/* ---- I/O methods ---- */

static struct sim_disk *own_disk(void)
{
	return current ? current->pub.node->disk : inspected;
}

/* Return whether the disk has @fault or a worse one. */
static bool broken(enum sim_disk_fault fault)
{
	enum sim_disk_fault has = current ? current->pub.node->disk_fault : 0;

	if (has >= fault)
		last_errno = has == SIM_DISK_FULL ? ENOSPC : EIO;
	return has >= fault;
}

/* Return whether the disk lacks the space for @f to have @len bytes. */
static bool lacks_space(const struct file *f, size_t len)
{
	const struct sim_node *node = current ? current->pub.node : NULL;

	if (len <= f->now.len)
		return false;
	if (broken(SIM_DISK_FULL))
		return true;
	if (!node || !node->disk_size ||
	    sim_disk_used(node) + len - f->now.len <= node->disk_size)
		return false;
	last_errno = ENOSPC;
	return true;
}

static int read_file(struct file *f, void *data, size_t len, size_t at)
{
	size_t n = at < f->now.len ? MIN(len, f->now.len - at) : 0;
	bool bad = f->has_bad_sector && n && at < f->bad_sector + SECTOR &&
		   f->bad_sector < at + n;

	if (broken(SIM_DISK_DEAD))
		return SQLITE_IOERR_READ;
	if (bad || strikes(f, SIM_FAILED_READ, at, len)) {
		last_errno = EIO;
		return SQLITE_IOERR_READ;
	}

	if (n)
		memcpy(data, f->now.data + at, n);
	memset((char *)data + n, 0, len - n);
	return n < len ? SQLITE_IOERR_SHORT_READ : SQLITE_OK;
}

static int write_file(struct file *f, const void *data, size_t len, size_t at)
{
	size_t end = at + len;

	if (broken(SIM_DISK_EIO))
		return SQLITE_IOERR_WRITE;
	if (lacks_space(f, end))
		return SQLITE_FULL;

	/* The file system extends the file even if the data goes astray. */
	mark_dirty(f, MIN(at, f->now.len), end);
	set_len(&f->now, MAX(end, f->now.len));

	if (strikes(f, SIM_LOST_WRITE, at, len))
		return SQLITE_OK;
	if (strikes(f, SIM_TORN_WRITE, at, len))
		len = len > SECTOR ? SECTOR * (1 + sim_random((len - 1) / SECTOR)) :
				     len / 2;
	if (strikes(f, SIM_MISDIRECTED_WRITE, at, len)) {
		at = len * sim_random(f->now.len / len);
		mark_dirty(f, at, at + len);
		current->pub.node->damages++;
	}

	if (at < f->bad_sector + SECTOR && f->bad_sector < at + len)
		f->has_bad_sector = false;
	memcpy(f->now.data + at, data, len);
	return SQLITE_OK;
}

static void wait_for_sync(void)
{
	proc_block(sim->now_us + current->pub.node->sync_min_ms * MS +
		   random_delay(current->pub.node->sync_us));
	proc_point(SIM_AT_SYNC);
}

static bool sync_fails(struct file *f)
{
	if (strikes(f, SIM_FAILED_SYNC, 0, SIZE_MAX))
		last_errno = EIO;
	else if (!broken(SIM_DISK_EIO))
		return false;

	/* Linux marks the pages as clean, so no later sync writes them. */
	f->dirty_to = 0;
	return true;
}

static int io_read(sqlite3_file *file, void *data, int len, sqlite3_int64 at)
{
	return read_file(((struct handle *)file)->file, data, len, at);
}

static int io_write(sqlite3_file *file, const void *data, int len,
		    sqlite3_int64 at)
{
	proc_point(SIM_AT_WRITE);
	return write_file(((struct handle *)file)->file, data, len, at);
}

static int io_truncate(sqlite3_file *file, sqlite3_int64 len)
{
	struct file *f = ((struct handle *)file)->file;

	proc_point(SIM_AT_WRITE);
	if (broken(SIM_DISK_EIO))
		return SQLITE_IOERR_TRUNCATE;
	if ((size_t)len > f->now.len)
		mark_dirty(f, f->now.len, len);
	set_len(&f->now, len);
	return SQLITE_OK;
}

static int io_sync(sqlite3_file *file, int flags)
{
	struct file *f = ((struct handle *)file)->file;

	if (!current)
		return SQLITE_OK;
	wait_for_sync();
	if (sync_fails(f))
		return SQLITE_IOERR_FSYNC;
	TRACE("syncs %s", f->path);
	if (!f->durable)
		sync_directory(own_disk());
	sync_file(f);
	proc_point(SIM_AT_SYNCED);
	return SQLITE_OK;
}

static int io_size(sqlite3_file *file, sqlite3_int64 *len)
{
	*len = ((struct handle *)file)->file->now.len;
	return SQLITE_OK;
}

static int others_lock(const struct handle *h)
{
	struct handle *other;
	int lock = SQLITE_LOCK_NONE;

	FOREACH_OTHER(other, h)
	lock = MAX(lock, other->lock);
	return lock;
}

static int io_lock(sqlite3_file *file, int lock)
{
	struct handle *h = (struct handle *)file;
	int others = others_lock(h);

	if (lock <= h->lock)
		return SQLITE_OK;
	if (others >= (lock == SQLITE_LOCK_SHARED ? SQLITE_LOCK_PENDING :
						    SQLITE_LOCK_RESERVED))
		return SQLITE_BUSY;
	h->lock = lock == SQLITE_LOCK_EXCLUSIVE && others ?
			  SQLITE_LOCK_PENDING :
			  lock;
	return h->lock == lock ? SQLITE_OK : SQLITE_BUSY;
}

static int io_unlock(sqlite3_file *file, int lock)
{
	struct handle *h = (struct handle *)file;

	h->lock = MIN(h->lock, lock);
	return SQLITE_OK;
}

static int io_reserved(sqlite3_file *file, int *reserved)
{
	struct handle *h = (struct handle *)file;

	*reserved = MAX(h->lock, others_lock(h)) >= SQLITE_LOCK_RESERVED;
	return SQLITE_OK;
}

static int io_control(sqlite3_file *file, int op, void *arg)
{
	return SQLITE_NOTFOUND;
}

static int io_sector_size(sqlite3_file *file)
{
	return SECTOR;
}

static int io_characteristics(sqlite3_file *file)
{
	return SQLITE_IOCAP_POWERSAFE_OVERWRITE;
}

static int shm_map(sqlite3_file *file, int region, int size, int extend,
		   void volatile **memory)
{
	struct handle *h = (struct handle *)file;

	if (region >= SHM_REGIONS)
		return SQLITE_IOERR_SHMSIZE;
	h->mapped = true;
	if (!h->file->shm[region] && extend)
		h->file->shm[region] = sim_alloc(size);
	*memory = h->file->shm[region];
	return SQLITE_OK;
}

static int shm_lock(sqlite3_file *file, int first, int n, int flags)
{
	struct handle *h = (struct handle *)file, *other;
	unsigned int mask = ((1U << n) - 1) << first, taken = 0;
	bool exclusive = flags & SQLITE_SHM_EXCLUSIVE;

	if (flags & SQLITE_SHM_UNLOCK) {
		h->shared &= ~mask;
		h->exclusive &= ~mask;
		return SQLITE_OK;
	}
	FOREACH_OTHER(other, h)
	taken |= other->exclusive | (exclusive ? other->shared : 0);
	if (taken & mask)
		return SQLITE_BUSY;
	*(exclusive ? &h->exclusive : &h->shared) |= mask;
	return SQLITE_OK;
}

static void shm_barrier(sqlite3_file *file)
{
}

/* As on Linux, the first connection after the last has gone rebuilds the index. */
static int shm_unmap(sqlite3_file *file, int delete)
{
	struct handle *h = (struct handle *)file, *other;
	bool used = false;

	h->mapped = false;
	h->shared = h->exclusive = 0;
	FOREACH_OTHER(other, h)
	used |= other->mapped;
	for (int i = 0; !used && i < SHM_REGIONS; i++) {
		free(h->file->shm[i]);
		h->file->shm[i] = NULL;
	}
	return SQLITE_OK;
}

/* No read of a mapping can be verified, so a file whose reads are intercepted must have none. */
static int io_fetch(sqlite3_file *file, sqlite3_int64 at, int len, void **data)
{
	if (file->pMethods->xRead != io_read)
		sim_fail("%s is mapped", ((struct handle *)file)->file->path);
	*data = NULL;
	return SQLITE_OK;
}

static int io_unfetch(sqlite3_file *file, sqlite3_int64 at, void *data)
{
	return SQLITE_OK;
}

static int io_close(sqlite3_file *file)
{
	shm_unmap(file, 0);
	LIST_REMOVE((struct handle *)file, link);
	return SQLITE_OK;
}

void disk_release(const struct proc *p)
{
	struct handle *h, *next;

	for (h = LIST_FIRST(&handles); h; h = next) {
		next = LIST_NEXT(h, link);
		if (h->proc == p)
			io_close(&h->base);
	}
}

static const sqlite3_io_methods methods = {
	.iVersion = 3,
	.xClose = io_close,
	.xRead = io_read,
	.xWrite = io_write,
	.xTruncate = io_truncate,
	.xSync = io_sync,
	.xFileSize = io_size,
	.xLock = io_lock,
	.xUnlock = io_unlock,
	.xCheckReservedLock = io_reserved,
	.xFileControl = io_control,
	.xSectorSize = io_sector_size,
	.xDeviceCharacteristics = io_characteristics,
	.xShmMap = shm_map,
	.xShmLock = shm_lock,
	.xShmBarrier = shm_barrier,
	.xShmUnmap = shm_unmap,
	.xFetch = io_fetch,
	.xUnfetch = io_unfetch,
};

/* ---- files outside SQLite ---- */

int sim_open(const char *path, uint64_t *inode)
{
	struct sim_node *node = current->pub.node;
	struct file *f = lookup(node->disk, path);

	if (!f && broken(SIM_DISK_EIO))
		return -EIO;
	if (!f) {
		f = create(node->disk, path);
		sync_file(f);
	}

	if (node->files_copied)
		f->inode = ++last_inode;
	node->files_copied = false;
	*inode = f->inode;

	descriptors = sim_realloc(descriptors,
				  (descriptor_count + 1) * sizeof(*descriptors));
	descriptors[descriptor_count] = f;
	return descriptor_count++;
}

int sim_read(int fd, void *data, size_t len, size_t at)
{
	int code = read_file(descriptors[fd], data, len, at);

	return code == SQLITE_IOERR_READ ? -EIO : 0;
}

int sim_write(int fd, const void *data, size_t len, size_t at, bool sync)
{
	struct file *f = descriptors[fd];

	if (write_file(f, data, len, at))
		return -last_errno;
	if (!sync)
		return 0;

	wait_for_sync();
	if (sync_fails(f))
		return -last_errno;
	TRACE("syncs %s", f->path);
	sync_file(f);
	return 0;
}

int sim_rename(const char *from, const char *to)
{
	struct file *f, *replaced;

	proc_point(SIM_AT_WRITE);
	f = lookup(own_disk(), from);
	replaced = lookup(own_disk(), to);
	if (!f)
		return -ENOENT;
	if (broken(SIM_DISK_EIO))
		return -EIO;

	if (replaced)
		replaced->deleted = true;
	f->path = strcpy(heap_keep(strlen(to) + 1), to);
	f->durable = true;
	sync_directory(own_disk());
	return 0;
}

int sim_unlink(const char *path)
{
	struct file *f;

	proc_point(SIM_AT_WRITE);
	f = lookup(own_disk(), path);
	if (!f)
		return -ENOENT;
	if (broken(SIM_DISK_EIO))
		return -EIO;

	f->deleted = true;
	sync_directory(own_disk());
	return 0;
}

const char *sim_list(struct sim_node *node, const char *prefix, int n)
{
	for (struct file *f = node->disk->files; f; f = f->next)
		if (!f->deleted && !strncmp(f->path, prefix, strlen(prefix)) &&
		    !n--)
			return f->path;
	return NULL;
}

/* ---- the VFS ---- */

static int vfs_open(sqlite3_vfs *vfs, const char *path, sqlite3_file *file,
		    int flags, int *out_flags)
{
	bool temporary = !path || flags & SQLITE_OPEN_DELETEONCLOSE;
	struct sim_disk *disk = temporary ? disk_new() : own_disk();
	struct file *f = temporary ? NULL : lookup(disk, path);
	struct handle *h = (struct handle *)file;

	file->pMethods = NULL;
	last_errno = ENOENT;
	if (!f && disk && flags & SQLITE_OPEN_CREATE && !broken(SIM_DISK_EIO))
		f = create(disk, path ?: "");
	if (!f)
		return SQLITE_CANTOPEN;
	*h = (struct handle){ { &methods }, f, current };
	LIST_INSERT_HEAD(&handles, h, link);
	if (out_flags)
		*out_flags = flags;
	return SQLITE_OK;
}

static int vfs_delete(sqlite3_vfs *vfs, const char *path, int sync)
{
	struct file *f = lookup(own_disk(), path);

	proc_point(SIM_AT_WRITE);
	if (!f)
		return SQLITE_IOERR_DELETE_NOENT;
	if (broken(SIM_DISK_EIO))
		return SQLITE_IOERR_DELETE;
	f->deleted = true;
	if (sync)
		sync_directory(own_disk());
	return SQLITE_OK;
}

/* As on Linux, an empty file does not count. */
static int vfs_access(sqlite3_vfs *vfs, const char *path, int flags, int *ok)
{
	const struct file *f = lookup(own_disk(), path);

	*ok = f && (f->now.len || flags != SQLITE_ACCESS_EXISTS);
	return SQLITE_OK;
}

static int vfs_full_path(sqlite3_vfs *vfs, const char *path, int size,
			 char *out)
{
	return snprintf(out, size, "%s", path) < size ? SQLITE_OK :
							SQLITE_CANTOPEN;
}

static int vfs_random(sqlite3_vfs *vfs, int len, char *out)
{
	for (int i = 0; i < len; i++)
		out[i] = sim_random(0);
	return len;
}

static int vfs_sleep(sqlite3_vfs *vfs, int us)
{
	if (current)
		proc_block(sim->now_us + us);
	return us;
}

/* The run starts at the Unix epoch, which is this Julian day. */
static int vfs_time(sqlite3_vfs *vfs, double *day)
{
	*day = 2440587.5 + sim->now_us / 86400e6;
	return SQLITE_OK;
}

static int vfs_errno(sqlite3_vfs *vfs, int size, char *text)
{
	return last_errno;
}

/* SQLite is a shared library, whose own calls of malloc() heap.c would not see. */
static void *mem_alloc(int size)
{
	return malloc(size);
}

static void *mem_realloc(void *old, int size)
{
	return realloc(old, size);
}

static int mem_size(void *ptr)
{
	return malloc_usable_size(ptr);
}

static int mem_round(int size)
{
	return (size + 7) & ~7;
}

static int mem_init(void *arg)
{
	return SQLITE_OK;
}

/* Without mutexes and statistics, a killed connection leaves nothing global behind. */
void disks_reset(void)
{
	static const sqlite3_mem_methods mem = { mem_alloc,   free,
						 mem_realloc, mem_size,
						 mem_round,   mem_init };
	static sqlite3_vfs vfs = {
		.iVersion = 1,
		.szOsFile = sizeof(struct handle),
		.mxPathname = PATH_LEN,
		.zName = "sim",
		.xOpen = vfs_open,
		.xDelete = vfs_delete,
		.xAccess = vfs_access,
		.xFullPathname = vfs_full_path,
		.xRandomness = vfs_random,
		.xSleep = vfs_sleep,
		.xCurrentTime = vfs_time,
		.xGetLastError = vfs_errno,
	};
	static bool ready;

	if (!ready && (sqlite3_config(SQLITE_CONFIG_SINGLETHREAD) ||
		       sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0) ||
		       sqlite3_config(SQLITE_CONFIG_MALLOC, &mem) ||
		       sqlite3_config(SQLITE_CONFIG_MMAP_SIZE, MAPPING_BYTES,
				      MAPPING_BYTES) ||
		       sqlite3_vfs_register(&vfs, 1)))
		abort();
	ready = true;
	/* This makes SQLite seed its generator again, from vfs_random(). */
	sqlite3_randomness(0, NULL);
	LIST_INIT(&handles);
	inspected = NULL;
	last_errno = 0;
	last_inode = 0;
	descriptors = NULL;
	descriptor_count = 0;
}
