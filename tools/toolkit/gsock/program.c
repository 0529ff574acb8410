// SPDX-License-Identifier: GPL-2.0
/* What gsock and gsock-experimental do before and after a verb; see program.h. */
#include <libgen.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>
#include "frontend.h"
#include "program.h"

/* A group's mode permits reading and writing, at least to its owner. */
#define MODE_MIN 0600UL
#define MODE_MAX 0666UL

static const struct opt common_opts[] = {
	{ "json", 'j', NULL, "print JSON" },
	{ "mode", 0, "MODE", "permissions of a new group (0600)" },
	{ "owner", 0, "USER", "also trust the groups of this user" },
	{ "secure", 0, NULL, "run only while all packets are encrypted" },
	{ "help", 'h', NULL, "print help" },
	{ "version", 'V', NULL, "print the version", .alone = true },
	{}
};

static const char *const gsockctl_nouns[] = {
	"access", "bearer", "cat",    "cluster", "container", "counters",
	"group",  "key",    "member", "metrics", "monitor",   "node",
	"peer",	  "perf",   "ping",   "restore", "save",      "socket",
	"tap",	  "top",    "why",    NULL
};

/* The linker places each NOUN() between these. */
extern const struct noun __start_nouns[];
extern const struct noun __stop_nouns[];

static struct program program = {
	.name = "gsock",
	.what = "Usage: gsock NOUN [VERB] [OPTION]... [ARGUMENT]...",
	.section = 1,
	.page_per_noun = true,
	.opts = common_opts,
	.arguments_are_data = true,
	.errors_begin_with_command = true,
	.sibling = "gsockctl",
	.sibling_nouns = gsockctl_nouns,
};

/* ---- the common options ---- */

static int parse_mode(const struct cmd *cmd, struct gsock_loop_options *options)
{
	const char *text = cmd_opt(cmd, "mode");
	unsigned long mode;
	char *end;

	options->mode = MODE_MIN;
	if (!text)
		return 0;

	mode = strtoul(text, &end, 8);
	if (*end || (mode & ~MODE_MAX) || (mode & MODE_MIN) != MODE_MIN)
		return cmd_error(
			cmd, EXIT_USAGE,
			"--mode: '%s' is not an octal mode from 0600 to 0666",
			text);
	options->mode = mode;
	return 0;
}

static int parse_owner(const struct cmd *cmd,
		       struct gsock_loop_options *options)
{
	const char *text = cmd_opt(cmd, "owner");
	const struct passwd *user;

	if (!text)
		return 0;

	user = getpwnam(text);
	if (user) {
		options->owner = user->pw_uid;
		return 0;
	}

	if (text[strspn(text, "0123456789")])
		return cmd_error(cmd, EXIT_USAGE,
				 "--owner: there is no user '%s'", text);
	options->owner = cmd_num(cmd, "owner", 0, UINT32_MAX - 1, 0);
	return 0;
}

static void report_unconfigured(void)
{
	fputs("gsock: waiting: " KIT_NOT_CONFIGURED "\n", stderr);
}

static int open_loop(struct cmd *cmd)
{
	struct gsock_loop_options options = GSOCK_INIT(options);
	int status, err;

	if (cmd_opt(cmd, "secure"))
		options.flags |= GSOCK_LOOP_SECURE;
	status = parse_mode(cmd, &options);
	if (status)
		return status;
	status = parse_owner(cmd, &options);
	if (status)
		return status;

	err = gsock_loop_new(&cmd->loop, &options);
	if (err)
		return cmd_error(cmd, EXIT_REFUSED, "%s", strerror(-err));
	cmd->loop->on_unconfigured = report_unconfigured;
	return 0;
}

/* ---- running the command ---- */

static int compare_nouns(const void *a, const void *b)
{
	return strcmp(((const struct noun *)a)->name,
		      ((const struct noun *)b)->name);
}

/* The order of the nouns decides what an abbreviation means, so the linker must not choose it. */
static void collect_nouns(void)
{
	size_t n = __stop_nouns - __start_nouns;
	struct noun *nouns = check_alloc(calloc(n, sizeof(*nouns)));

	memcpy(nouns, __start_nouns, n * sizeof(*nouns));
	qsort(nouns, n, sizeof(*nouns), compare_nouns);
	program.nouns = nouns;
	program.n_nouns = n;
}

void program_begin(struct cmd *cmd, struct cmdline *line, int argc, char **argv)
{
	collect_nouns();
	frontend_begin(cmd, line, &program, argc, argv);
}

static int run(struct cmd *cmd, const struct cmdline *line)
{
	int status;

	if (!frontend_accepts(cmd, line, &status))
		return status;

	status = open_loop(cmd);
	if (status)
		return status;
	return cmd->verb->run(cmd);
}

int program_run(struct cmd *cmd, const struct cmdline *line)
{
	int status = run(cmd, line);

	/* The status must still tell whether a change has been made. */
	if (!frontend_flush(cmd) && !status)
		return EX_IOERR;
	return status;
}

const char *program_companion(const char *name, char path[PATH_MAX])
{
	char self[PATH_MAX];

	if (!realpath(PROGRAM_SELF, self))
		return name;

	snprintf(path, PATH_MAX, "%s/%s", dirname(self), name);
	return access(path, F_OK) ? name : path;
}
