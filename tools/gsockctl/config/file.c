// SPDX-License-Identifier: GPL-2.0
/*
 * Configuration files.
 *
 * A host on which CONF_FILE exists must grant nothing until that file has been applied.
 * No other program parses the file. modprobe.conf only tests that it exists, and then
 * loads the module with a suspended node. If the module was loaded earlier or in
 * another way, the node is standalone. The toolkit then refuses to run unless it finds
 * a stamp, by which gsockctl vouches that this version of the file describes no cluster.
 *
 * A standalone node is a cluster of its own. It would grant locks that the real
 * cluster grants too, whereas a suspended node grants nothing.
 *
 * The stamp is a symbolic link, because that appears with its value at once, and any user
 * can read it. The value has two parts. The inode number of the module in sysfs differs
 * each time that the module is loaded, and so loses its settings. The FNV-1a hash of the
 * text identifies the version, which the file's size and times do not: archives and
 * images preserve them. The toolkit's port/loop.c derives the value in the same way.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "config/file.h"
#include "args.h"
#include "runstate.h"
#include "config/check.h"
#include "config/edit.h"

#define STAMP RUN_DIR "/standalone"
#define STAMP_MAX 48
#define FNV_OFFSET_BASIS UINT64_C(0xcbf29ce484222325)
#define FNV_PRIME UINT64_C(0x100000001b3)

/* A dangling link counts as a file: its target may not be mounted yet. */
bool conf_file_is_absent(void)
{
	struct stat st;

	return lstat(CONF_FILE, &st) && errno == ENOENT;
}

static int read_stream(const struct cmd *cmd, const char *file, FILE *f,
		       char **text)
{
	size_t capacity = 0;
	ssize_t len = getdelim(text, &capacity, '\0', f);

	if (ferror(f))
		return usage_error(cmd, "%s: %s", file, strerror(errno));
	if (len > 0 && !(*text)[len - 1])
		return usage_error(cmd, "%s: contains a NUL byte", file);

	if (len <= 0) {
		free(*text);
		*text = check_alloc(strdup(""));
	}
	return 0;
}

int conf_file_read(const struct cmd *cmd, const char *file, char **text)
{
	FILE *f;
	int ret;

	*text = NULL;
	if (!strcmp(file, "-"))
		return read_stream(cmd, file, stdin, text);

	f = fopen(file, "re");
	if (!f)
		return usage_error(cmd, "%s: %s", file, strerror(errno));
	ret = read_stream(cmd, file, f, text);
	fclose(f);
	return ret;
}

bool conf_read_saved(struct gsock_ctx *ctx, struct conf *conf)
{
	struct cmd cmd = {
		.file = CONF_FILE,
		.quiet = true,
		.error = conf->error,
	};
	char *text;
	int ret;

	if (conf_read(conf, ctx))
		return false;
	if (conf_file_is_absent())
		return true;

	conf->lookup = LOOKUP_NONE;
	ret = conf_file_read(&cmd, CONF_FILE, &text);
	if (!ret)
		ret = conf_edit_text(&cmd, conf, text);
	if (!ret)
		ret = conf_check_lines(&cmd, conf);
	free(text);

	if (ret == EXIT_USAGE)
		conf->error_line = cmd.line;
	return !ret;
}

/* ---- the stamp ---- */

/* Set @stamp to the value for the present module and CONF_FILE. Return 0 or -errno. */
static int expected_stamp(char *stamp)
{
	uint64_t hash = FNV_OFFSET_BASIS;
	FILE *f = fopen(CONF_FILE, "re");
	struct stat module;
	int c, err;

	if (!f)
		return -errno;
	while ((c = getc(f)) != EOF)
		hash = (hash ^ c) * FNV_PRIME;
	err = ferror(f) ? -errno : 0;
	fclose(f);

	if (stat("/sys/module/gsock", &module))
		module.st_ino = 0;
	snprintf(stamp, STAMP_MAX, "%ju-%" PRIx64, (uintmax_t)module.st_ino,
		 hash);
	return err;
}

bool conf_file_is_pending(void)
{
	char expected[STAMP_MAX], found[STAMP_MAX] = "";

	if (conf_file_is_absent())
		return false;
	if (expected_stamp(expected))
		return true;
	if (readlink(STAMP, found, sizeof(found) - 1) < 0)
		return true;
	return strcmp(found, expected) != 0;
}

/* An invalid file may be meant for a cluster. */
static bool may_describe_cluster(struct gsock_ctx *ctx)
{
	struct conf *saved = conf_new(CONF_RESTORE);
	bool cluster = !conf_read_saved(ctx, saved) ||
		       endpoint_count_live(&saved->bearers) ||
		       endpoint_count_live(&saved->peers);

	conf_free(saved);
	return cluster;
}

int conf_file_permit_standalone(struct gsock_ctx *ctx)
{
	char stamp[STAMP_MAX];

	/* The version is noted before the text is parsed, so it is never the newer one. */
	if (expected_stamp(stamp) || may_describe_cluster(ctx))
		return 0;

	runstate_make_dir();
	unlink(STAMP);

	/* If the stamp exists again, a concurrent command has just written it. */
	if (symlink(stamp, STAMP) && errno != EEXIST)
		return -errno;
	return 0;
}

void conf_file_forbid_standalone(void)
{
	unlink(STAMP);
}
