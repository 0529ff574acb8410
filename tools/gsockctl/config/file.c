// SPDX-License-Identifier: GPL-2.0
/* Reading and writing configuration files. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "config/file.h"
#include "args.h"
#include "config/check.h"
#include "config/edit.h"
#include "config/state.h"
#include "replace.h"
#include "text.h"

#define NEW_FILE_MODE 0644
/* The size of a file. This has room for RULES_MAX rules with GRANTS_MAX grants each. */
#define FILE_MIB_MAX 4
#define FILE_BYTES_MAX (FILE_MIB_MAX << 20)

/* ---- reading ---- */

/* A dangling link counts as a file: its target may not be mounted yet. */
bool conf_file_is_absent(void)
{
	struct stat st;

	return lstat(CONF_FILE, &st) && errno == ENOENT;
}

const char *conf_file_label(const char *file)
{
	return strcmp(file, "-") ? file : "standard input";
}

static int read_stream(const struct cmd *cmd, const char *file, FILE *f,
		       char **text)
{
	const char *bad;
	size_t len;

	/* One more byte reveals a file that is too large, and another ends the text. */
	*text = check_alloc(calloc(1, FILE_BYTES_MAX + 2));
	len = fread(*text, 1, FILE_BYTES_MAX + 1, f);
	if (ferror(f))
		return usage_error(cmd, "%s: %s", file, strerror(errno));
	if (len > FILE_BYTES_MAX)
		return usage_error(
			cmd,
			"%s: is larger than %d MiB: remove comments, "
			"or join rules by a prefix",
			file, FILE_MIB_MAX);

	bad = text_accept(*text, &len);
	if (bad)
		return usage_error(cmd, "%s: %s", file, bad);
	if (strlen(*text) != len)
		return usage_error(cmd, "%s: contains a NUL byte", file);
	return 0;
}

int conf_file_read(const struct cmd *cmd, const char *file, char **text)
{
	struct cmd reader = *cmd;
	FILE *f;
	int ret;

	/* Each message names the file itself. */
	reader.file = NULL;

	*text = NULL;
	if (!strcmp(file, "-"))
		return read_stream(&reader, conf_file_label(file), stdin, text);

	f = fopen(file, "re");
	if (!f)
		return usage_error(&reader, "%s: %s", file, strerror(errno));
	ret = read_stream(&reader, file, f, text);
	fclose(f);
	return ret;
}

/* Apply the lines of @file to the model @conf, and check them as a whole. */
static int edit_by_file(struct cmd *cmd, struct conf *conf, const char *file)
{
	char *text;
	int ret;

	ret = conf_file_read(cmd, file, &text);
	if (!ret)
		ret = conf_edit_text(cmd, conf, text);
	if (!ret)
		ret = conf_check_lines(cmd, conf);
	free(text);
	return ret;
}

int conf_file_test(const char *file)
{
	struct cmd cmd = { .file = conf_file_label(file) };
	struct conf *conf = conf_new(CONF_RESTORE);
	int ret;

	conf->lookup = LOOKUP_NONE;
	ret = edit_by_file(&cmd, conf, file);
	conf_free(conf);
	return ret;
}

bool conf_read_saved(struct gsock_ctx *ctx, struct conf *conf,
		     enum lookup lookup)
{
	struct cmd cmd = {
		.file = CONF_FILE,
		.quiet = true,
		.error = conf->error,
	};
	int ret;

	if (conf_read(conf, ctx))
		return false;
	if (conf_file_is_absent())
		return true;

	conf->lookup = lookup;
	ret = edit_by_file(&cmd, conf, CONF_FILE);
	if (ret)
		conf->error_line = cmd.line;
	return !ret;
}

/* ---- writing ---- */

/* Replace the file @old at @path by one with its owner and mode. Return 0 or -errno. */
static int rewrite_file(const char *path, const struct stat *old,
			const char *text)
{
	struct draft draft;
	int err = draft_open(&draft, path, S_IRUSR | S_IWUSR);

	if (err)
		return err;

	/* A change of the owner may clear bits of the mode, so it comes first. */
	if (fchown(draft.fd, old->st_uid, old->st_gid) ||
	    fchmod(draft.fd, old->st_mode & ALLPERMS)) {
		err = -errno;
		draft_discard(&draft);
		return err;
	}
	return draft_commit(&draft, text, strlen(text), REPLACE_DURABLY);
}

int conf_file_write(const struct cmd *cmd, const char *file, const char *text)
{
	char target[PATH_MAX];
	struct stat old;
	int err;

	/* A dangling link is an error, since its target may not be mounted yet. */
	if (lstat(file, &old) && errno == ENOENT)
		err = replace_file(file, NEW_FILE_MODE, text, strlen(text),
				   REPLACE_DURABLY);
	else if (stat(file, &old))
		err = -errno;
	else if (!S_ISREG(old.st_mode))
		return refusal(cmd, "%s: not a regular file", file);
	else if (!realpath(file, target))
		err = -errno;
	else
		err = rewrite_file(target, &old, text);

	return err ? refusal(cmd, "%s: %s", file, strerror(-err)) : 0;
}
