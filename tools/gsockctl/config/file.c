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
 */
#include <errno.h>
#include <fcntl.h>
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

#define STAMP_PATH_MAX 128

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
	if (access(CONF_FILE, F_OK))
		return errno == ENOENT;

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

/*
 * Set @path to the stamp for the present version of CONF_FILE. Return 0 or -errno. The
 * stamp is an empty file, whose name the toolkit's port/loop.c derives in the same way.
 */
static int stamp_path(char *path)
{
	struct stat st;

	if (stat(CONF_FILE, &st))
		return -errno;

	snprintf(path, STAMP_PATH_MAX, RUN_DIR "/standalone-%ju-%jd-%jd.%ld",
		 (uintmax_t)st.st_ino, (intmax_t)st.st_size,
		 (intmax_t)st.st_mtim.tv_sec, (long)st.st_mtim.tv_nsec);
	return 0;
}

bool conf_file_is_pending(void)
{
	char path[STAMP_PATH_MAX];
	int err = stamp_path(path);

	if (err)
		return err != -ENOENT;
	return access(path, F_OK);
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
	char path[STAMP_PATH_MAX];
	int err, fd;

	/* The version is noted before the text is read, so it is never the newer one. */
	err = stamp_path(path);
	if (err)
		return err == -ENOENT ? 0 : err;
	if (!access(path, F_OK) || may_describe_cluster(ctx))
		return 0;

	runstate_make_dir();
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	if (fd < 0)
		return -errno;
	close(fd);
	return 0;
}
