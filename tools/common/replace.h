/* SPDX-License-Identifier: GPL-2.0 */
/* Replace a file atomically, so that a reader finds all of its old or of its new content. */
#ifndef TOOLS_REPLACE_H
#define TOOLS_REPLACE_H

#include <limits.h>
#include <stddef.h>
#include <sys/types.h>

/* The content and the name are on the disk before the call returns. Not for draft_open_at(). */
#define REPLACE_DURABLY 0x1
/* Only create the file: fail with -EEXIST if the name is in use. */
#define REPLACE_NOTHING 0x2

/*
 * Make @path a new file with the permissions @mode, which holds the @len bytes at @data.
 * Return 0 or -errno. After an error @path is unchanged, unless only its name is not durable.
 */
int replace_file(const char *path, mode_t mode, const void *data, size_t len,
		 unsigned int flags);

/**
 * struct draft - the steps of replace_file(), for a caller that needs the new file in between
 * @fd: the new file, open for writing
 * @dir: the directory to which @path and @temp are relative
 * @path: the file that it is to replace; the caller's string
 * @temp: its name until then
 */
struct draft {
	int fd;
	int dir;
	const char *path;
	char temp[PATH_MAX];
};

/*
 * Create an empty file with the permissions @mode, as @path followed by a random suffix. Return
 * -errno, or 0; then draft_commit() or draft_discard() must end @draft.
 */
int draft_open(struct draft *draft, const char *path, mode_t mode);
/*
 * The same for the only writer of the directory @dir. The file has the default permissions, and
 * the name @temp, by which the writer can remove it after a crash.
 */
int draft_open_at(struct draft *draft, int dir, const char *path,
		  const char *temp);
/* Append the @len bytes at @data, and give the file its name. Return 0 or -errno. */
int draft_commit(struct draft *draft, const void *data, size_t len,
		 unsigned int flags);
/* Delete the new file. */
void draft_discard(struct draft *draft);

/* Flush the directory that has the entry @path to its disk. Return 0 or -errno. */
int sync_entry(const char *path);
/* Return @mode without the bits of the umask. The process must have only one thread. */
mode_t masked_mode(mode_t mode);

#endif /* TOOLS_REPLACE_H */
