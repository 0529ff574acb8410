// SPDX-License-Identifier: GPL-2.0
/*
 * Key files. Secrets bypass stdio, whose buffers cannot be wiped, and a process
 * that holds a secret dumps no core.
 */
#define _GNU_SOURCE
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <linux/magic.h>
#include "key/file.h"
#include "replace.h"
#include "text.h"

/* The version of the format follows the tag. */
#define TAG "gsock-key-"
#define TAG_LEN (sizeof(TAG) - 1)
#define PREFIX TAG "1:"
#define PREFIX_LEN (sizeof(PREFIX) - 1)
#define LINE_LEN (PREFIX_LEN + 2 * GSOCK_KEY_LEN)

static const char digits[] = "0123456789abcdef";

bool keyfile_is_secret(const char *word)
{
	size_t len = strspn(word, "0123456789abcdefABCDEF");

	return strstr(word, PREFIX) || (len == 2 * GSOCK_KEY_LEN && !word[len]);
}

const char *keyfile_path(uint32_t id, char *buf)
{
	snprintf(buf, KEY_PATH_MAX, KEY_DIR "/%08x.key", id);
	return buf;
}

bool keyfile_any(void)
{
	glob_t files;

	if (glob(KEY_DIR "/*.key", GLOB_NOSORT, NULL, &files))
		return false;
	globfree(&files);
	return true;
}

/* Describe the error @err of @path with @text, or else with strerror(). Return -@err. */
static int fail(char *errbuf, const char *path, int err, const char *text)
{
	snprintf(errbuf, KEY_ERR_MAX, "%.300s: %s", path,
		 text ? text : strerror(err));
	return -err;
}

/* Have the kernel derive the id, so that gsockctl needs no cryptography. */
static int derive_id(struct gsock_ctx *ctx, struct key *key, char *errbuf)
{
	int err = gsock_key_derive(ctx, key->secret, &key->id);

	if (err)
		snprintf(errbuf, KEY_ERR_MAX, "cannot derive the key's id: %s",
			 *gsock_error_text(ctx) ? gsock_error_text(ctx) :
						  strerror(-err));
	return err;
}

/* ---- reading ---- */

/* Check that the key which is read from @fd is hidden from other users. */
static int check_private(int fd, const char *path, char *errbuf)
{
	struct statfs fs;
	struct stat st;
	bool named_pipe;

	if (fstat(fd, &st) || fstatfs(fd, &fs))
		return fail(errbuf, path, errno, NULL);
	if (isatty(fd))
		return fail(errbuf, path, EINVAL,
			    "a terminal would display the key: use a file or "
			    "a pipe");

	/* Other users can open a named pipe like a file, but no anonymous one. */
	named_pipe = S_ISFIFO(st.st_mode) && fs.f_type != PIPEFS_MAGIC;
	if (!S_ISREG(st.st_mode) && !named_pipe)
		return 0;

	if (st.st_mode & 077)
		return fail(errbuf, path, EPERM,
			    "other users have access to this file: chmod 600 "
			    "it, or generate a new key if they may have read "
			    "it");
	if (st.st_uid && st.st_uid != geteuid())
		return fail(errbuf, path, EPERM,
			    "another user owns this file: chown root it");
	return 0;
}

/* Return the value of the hexadecimal digit @c, or -1. */
static int hex_value(unsigned char c)
{
	const char *digit = memchr(digits, tolower(c), 16);

	return digit ? digit - digits : -1;
}

static bool parse_line(const char *line, size_t len, unsigned char *secret)
{
	const char *hex = line + PREFIX_LEN;

	while (len && isspace((unsigned char)line[len - 1]))
		len--;
	if (len != LINE_LEN || memcmp(line, PREFIX, PREFIX_LEN))
		return false;

	for (size_t i = 0; i < GSOCK_KEY_LEN; i++) {
		int high = hex_value(hex[2 * i]),
		    low = hex_value(hex[2 * i + 1]);

		if (high < 0 || low < 0)
			return false;
		secret[i] = high << 4 | low;
	}
	return true;
}

static bool has_later_version(const char *line, size_t len)
{
	return len >= PREFIX_LEN && !memcmp(line, TAG, TAG_LEN) &&
	       isdigit((unsigned char)line[TAG_LEN]) && line[TAG_LEN] != '0' &&
	       memcmp(line, PREFIX, PREFIX_LEN) && memchr(line, ':', len);
}

static int read_secret(int fd, const char *path, unsigned char *secret,
		       char *errbuf)
{
	char line[2 * LINE_LEN];
	const char *bad;
	size_t len = 0;
	bool too_long;
	ssize_t n;
	int err = 0;

	prctl(PR_SET_DUMPABLE, 0);
	while ((n = read(fd, line + len, sizeof(line) - len)) > 0)
		len += n;
	too_long = len == sizeof(line);
	bad = text_accept(line, &len);

	if (n < 0)
		err = fail(errbuf, path, errno, NULL);
	else if (has_later_version(line, len))
		err = fail(errbuf, path, EINVAL,
			   "the key has a newer version than this gsockctl "
			   "knows: install the release that has generated it");
	else if (bad)
		err = fail(errbuf, path, EINVAL, bad);
	else if (too_long || !parse_line(line, len, secret))
		err = fail(errbuf, path, EINVAL,
			   "not a key: expected one line with " PREFIX
			   " and 64 hexadecimal digits");
	explicit_bzero(line, sizeof(line));
	return err;
}

int keyfile_read(struct gsock_ctx *ctx, const char *path, struct key *key,
		 char *errbuf)
{
	bool is_stdin = !strcmp(path, "-");
	int fd = is_stdin ? dup(STDIN_FILENO) :
			    open(path, O_RDONLY | O_NOCTTY | O_CLOEXEC);
	int err;

	if (is_stdin)
		path = "standard input";
	if (fd < 0)
		return fail(errbuf, path, errno, NULL);

	err = check_private(fd, path, errbuf);
	if (!err)
		err = read_secret(fd, path, key->secret, errbuf);
	close(fd);
	if (err)
		return err;

	return derive_id(ctx, key, errbuf);
}

int keyfile_load(struct gsock_ctx *ctx, uint32_t id, struct key *key,
		 char *errbuf)
{
	char path[KEY_PATH_MAX], text[96];
	int err = keyfile_read(ctx, keyfile_path(id, path), key, errbuf);

	if (err == -ENOENT)
		return fail(errbuf, path, ENOENT,
			    "no such file: copy the key there, with mode 600");
	if (err || key->id == id)
		return err;

	snprintf(text, sizeof(text),
		 "contains another key, %08x: copy the file again", key->id);
	return fail(errbuf, path, EINVAL, text);
}

int keyfile_check(struct gsock_ctx *ctx, uint32_t id, char *errbuf)
{
	struct key key;
	int err = keyfile_load(ctx, id, &key, errbuf);

	explicit_bzero(&key, sizeof(key));
	return err == -EACCES ? 0 : err;
}

/* ---- writing ---- */

/* Create the directory @path unless it exists. Return 0 or an errno. */
static int make_dir(const char *path, mode_t mode)
{
	if (mkdir(path, mode))
		return errno == EEXIST ? 0 : errno;
	return -sync_entry(path);
}

/* Return 0 or an errno. */
static int create_file(const char *path, const unsigned char *secret)
{
	char line[LINE_LEN + 1] = PREFIX;
	size_t i;
	int err;

	for (i = 0; i < GSOCK_KEY_LEN; i++) {
		line[PREFIX_LEN + 2 * i] = digits[secret[i] >> 4];
		line[PREFIX_LEN + 2 * i + 1] = digits[secret[i] & 15];
	}
	line[LINE_LEN] = '\n';

	err = replace_file(path, S_IRUSR | S_IWUSR, line, sizeof(line),
			   REPLACE_DURABLY | REPLACE_NOTHING);
	explicit_bzero(line, sizeof(line));
	return -err;
}

/* Return 0 or an errno. */
static int make_key_dir(void)
{
	int err = make_dir("/etc/gsock", 0755);

	if (err)
		return err;
	return make_dir(KEY_DIR, 0700);
}

/* Write @key to the new file @path or, if that is NULL, to its place in KEY_DIR. */
static int store(const char *path, const struct key *key, char *errbuf)
{
	char default_path[KEY_PATH_MAX];
	int err = 0;

	if (!path) {
		path = keyfile_path(key->id, default_path);
		err = make_key_dir();
	}
	if (!err)
		err = create_file(path, key->secret);

	if (err == EEXIST)
		return fail(
			errbuf, path, err,
			"exists, and is not overwritten: choose another name");
	if (err)
		return fail(errbuf, path, err, NULL);
	return 0;
}

bool fips_is_enabled(void)
{
	FILE *file = fopen("/proc/sys/crypto/fips_enabled", "re");
	bool enabled;

	if (!file)
		return false;

	enabled = fgetc(file) == '1';
	fclose(file);
	return enabled;
}

int keyfile_generate(struct gsock_ctx *ctx, const char *path, uint32_t *id,
		     char *errbuf)
{
	struct key key = {};
	int err;

	if (fips_is_enabled())
		return fail(errbuf, "FIPS mode allows no key", EOPNOTSUPP,
			    "protect the links with IPsec, and write the "
			    "configuration with 'key use none'");

	prctl(PR_SET_DUMPABLE, 0);
	if (getrandom(key.secret, GSOCK_KEY_LEN, 0) != GSOCK_KEY_LEN)
		err = fail(errbuf, "getrandom", errno, NULL);
	else
		err = derive_id(ctx, &key, errbuf);
	if (!err)
		err = store(path, &key, errbuf);

	*id = key.id;
	explicit_bzero(&key, sizeof(key));
	return err;
}
