// SPDX-License-Identifier: GPL-2.0
/*
 * gsock kv mirror: a mirror as files. The name of a key's file never has a slash or a
 * leading dot, so no key can leave the directory or replace the mirror's own files.
 *
 * An empty directory would say that there are no keys. So while the mirror has no valid
 * copy, the directory is hidden: it has another name.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include "db/db.h"
#include "kv.h"
#include "replace.h"

/* Marks a directory whose files the mirror may remove. It is locked while that runs. */
#define MARKER ".gsock-mirror"
#define TEMPORARY ".gsock-new"
#define HIDDEN_SUFFIX ".stale"
#define HASH_SUFFIX_LEN 18 /* "%%" and 16 digits */

/*
 * A mirror's directory. The names of its files omit the first @prefix_len bytes of the
 * keys. @status becomes the exit status at the first error. The directory is at @hidden_path
 * if it is @hidden, and otherwise at @path.
 */
struct files {
	struct cmd *cmd;
	size_t prefix_len;
	DIR *dir;
	int status;
	char path[PATH_MAX];
	char hidden_path[PATH_MAX + sizeof(HIDDEN_SUFFIX)];
	bool hidden;
};

static int fail(struct files *f, const char *what)
{
	f->status = cmd_error(f->cmd, EXIT_REFUSED, "%s: cannot %s: %m",
			      f->cmd->argv[1], what);
	return f->status;
}

/* Return the name of the next file that could be a key's, or NULL. */
static const char *next_file(struct files *f)
{
	const struct dirent *entry;

	do
		entry = readdir(f->dir);
	while (entry && entry->d_name[0] == '.');
	return entry ? entry->d_name : NULL;
}

static void remove_file(struct files *f, const char *name)
{
	if (unlinkat(dirfd(f->dir), name, 0) && errno != ENOENT)
		fail(f, "remove a file");
}

static void remove_files(struct files *f)
{
	const char *name;

	rewinddir(f->dir);
	for (name = next_file(f); name; name = next_file(f))
		remove_file(f, name);
	remove_file(f, TEMPORARY);
}

/* Remove what an earlier mirror has left, if somebody has since created a new directory. */
static void remove_abandoned(const char *path)
{
	int dir = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
	int marker = openat(dir, MARKER, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);

	if (marker >= 0 && !flock(marker, LOCK_EX | LOCK_NB) &&
	    !unlinkat(dir, MARKER, 0))
		rmdir(path);
	close(marker);
	close(dir);
}

/* A mirror that cannot hide its directory must not run, since readers would find no keys. */
static void hide(struct files *f)
{
	remove_abandoned(f->hidden_path);
	f->hidden = !renameat2(AT_FDCWD, f->path, AT_FDCWD, f->hidden_path,
			       RENAME_NOREPLACE);
	if (!f->hidden && !f->status)
		f->status = cmd_error(
			f->cmd, EXIT_REFUSED,
			"cannot rename %s to %s (%m), so it would seem to have "
			"no keys during an outage: name a directory below it",
			f->path, f->hidden_path);
}

static void withdraw(struct files *f)
{
	if (!f->hidden)
		hide(f);
	remove_files(f);
}

static void reveal(struct files *f)
{
	if (f->hidden && rename(f->hidden_path, f->path))
		fail(f, "rename the directory");
	else
		f->hidden = false;
}

static bool needs_escape(char c, bool first)
{
	return c == '/' || c == '%' || (uint8_t)c < ' ' || (first && c == '.');
}

/*
 * Encode what follows the prefix. A name that would be too long ends with "%%" and a hash of
 * all of it. No other name has that pair.
 */
static void file_name(const struct files *f, const struct gsock_kv_item *item,
		      char name[NAME_MAX + 4])
{
	const char *rest = item->key + f->prefix_len;
	size_t i, rest_len = item->key_len - f->prefix_len, len = 0;

	/* This name remains for the key that equals the prefix. */
	strcpy(name, "%");

	for (i = 0; i < rest_len && len <= NAME_MAX; i++) {
		if (needs_escape(rest[i], len == 0))
			len += sprintf(name + len, "%%%02X", (uint8_t)rest[i]);
		else
			len += sprintf(name + len, "%c", rest[i]);
	}

	if (len > NAME_MAX)
		sprintf(name + NAME_MAX - HASH_SUFFIX_LEN, "%%%%%016" PRIX64,
			db_hash(0, rest, rest_len));
}

/* Replace the file atomically, so that a reader sees a whole value. */
static void write_file(struct files *f, const char *name,
		       const struct gsock_kv_item *item)
{
	struct draft draft;
	int err = draft_open_at(&draft, dirfd(f->dir), name, TEMPORARY);

	if (!err)
		err = draft_commit(&draft, item->value, item->len, 0);
	if (err) {
		errno = -err;
		fail(f, "write a file");
	}
}

static void changed(void *arg, const struct gsock_kv_result *r)
{
	const struct gsock_kv_item *item;
	char name[NAME_MAX + 4];
	struct files *f = arg;

	if (r->error) {
		withdraw(f);
		cmd_failed(f->cmd);
		if (r->error != -ESTALE)
			f->status = EXIT_REFUSED;
		return;
	}

	/* Keys without a revision span shards, so the refusal of the mirror follows. */
	if (!r->revision)
		return;

	for (item = r->items; item < r->items + r->count && !f->status;
	     item++) {
		file_name(f, item, name);
		if (item->flags & GSOCK_KV_DELETED)
			remove_file(f, name);
		else
			write_file(f, name, item);
	}

	if (!f->status)
		reveal(f);
}

static bool is_foreign(const struct stat *st)
{
	return st->st_uid != 0 && st->st_uid != geteuid();
}

/* Derive both names from @path. Return the one at which the directory is, or is to be. */
static const char *locate(struct files *f, const char *path)
{
	size_t len = strlen(path);
	struct stat st;

	while (len > 1 && path[len - 1] == '/')
		len--;
	snprintf(f->path, sizeof(f->path), "%.*s", (int)len, path);
	snprintf(f->hidden_path, sizeof(f->hidden_path), "%s" HIDDEN_SUFFIX,
		 f->path);

	f->hidden = len && lstat(f->path, &st) && errno == ENOENT;
	return f->hidden ? f->hidden_path : f->path;
}

/* Open and lock the directory. It must be empty, or have been a mirror's. */
static int claim(struct files *f, const char *path)
{
	struct stat st;
	int fd;

	if (!mkdir(path, 0700) || errno == EEXIST)
		f->dir = opendir(path);
	if (!f->dir || fstat(dirfd(f->dir), &st))
		return fail(f, "open the directory");

	/* Whoever has made the directory first could read and forge the values. */
	if (is_foreign(&st) || st.st_mode & (S_IWGRP | S_IWOTH))
		return cmd_error(f->cmd, EXIT_REFUSED,
				 "another user can write to %s: run as its "
				 "owner, and run 'chmod go-w' on it",
				 path);

	/*
	 * Create the marker only in an empty directory. Any user who could open it
	 * could take its lock, and so keep the next mirror from starting.
	 */
	fd = openat(dirfd(f->dir), MARKER,
		    O_RDONLY | O_NOFOLLOW | (next_file(f) ? 0 : O_CREAT), 0600);
	if (fd < 0 && errno == ENOENT)
		return cmd_error(
			f->cmd, EXIT_REFUSED,
			"%s has other files: name an empty or new directory",
			path);
	if (fd < 0 || fstat(fd, &st))
		return fail(f, "open " MARKER);

	/* The other files are replaced, whoever owns them. */
	if (is_foreign(&st))
		return cmd_error(f->cmd, EXIT_REFUSED,
				 "another user can write to %s/" MARKER
				 ": name an empty or new directory",
				 path);

	/* The descriptor stays open, and so holds the lock until the process ends. */
	if (flock(fd, LOCK_EX | LOCK_NB))
		return cmd_error(f->cmd, EXIT_REFUSED,
				 "%s is in use by another mirror", path);
	return 0;
}

int kv_verb_mirror(struct cmd *cmd)
{
	struct gsock_kv_bounds bounds = {
		.size = sizeof(bounds),
		.delay_ms = cmd_time(cmd, "delay", 0),
		.period_ms = cmd_time(cmd, "every", 0),
		.versions = cmd_num(cmd, "versions", 1, UINT32_MAX, 0),
		.any = !!cmd_opt(cmd, "any"),
	};
	struct gsock_kv_op keys = kv_key_op(cmd, GSOCK_KV_GET);
	const char *diff = cmd_opt(cmd, "diff");
	struct gsock_kv *kv = kv_open(cmd);
	struct gsock_kv_mirror *mirror;
	struct files f = { cmd, keys.key_len };
	bool valid = true;
	char *end;

	if (diff) {
		bounds.diff = strtod(diff, &end);
		valid = !*end && bounds.diff > 0;
	}
	if (cmd_opt(cmd, "delay") && !bounds.delay_ms)
		valid = false;
	if (cmd_opt(cmd, "every") && !bounds.period_ms)
		valid = false;
	if (!valid)
		return cmd_error(
			cmd, EXIT_USAGE,
			"--diff, --delay and --every must be numbers above 0");

	keys.flags = GSOCK_KV_PREFIX;
	kv_exit_on_error(cmd, gsock_kv_mirror_new(kv, &keys, &bounds, changed,
						  &f, &mirror));
	if (claim(&f, locate(&f, cmd->argv[1])))
		return EXIT_REFUSED;

	signal(SIGPIPE, SIG_IGN);
	cmd_catch(cmd, SIGHUP);
	cmd_catch(cmd, SIGINT);
	cmd_catch(cmd, SIGTERM);

	/* Files exist only while the mirror keeps them within the bounds. */
	withdraw(&f);
	while (!f.status && !kv_step(cmd, kv))
		continue;
	withdraw(&f);
	return f.status;
}
