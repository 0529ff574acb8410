// SPDX-License-Identifier: GPL-2.0
/* Argument parsing and error reporting shared by all verbs. */
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "args.h"

#define TIME_MIN_MS 2
#define TIME_MAX_MS (3600 * 1000)

int ask_confirmation(const struct cmd *cmd, const char *what)
{
	char answer[sizeof("yes\n")];

	if (cmd_opt(cmd, "yes"))
		return 0;

	fprintf(stderr, "Type yes to %s: ", what);
	if (!fgets(answer, sizeof(answer), stdin))
		fputc('\n', stderr);
	else if (!strcmp(answer, "yes\n"))
		return 0;
	return refusal(
		cmd,
		"not confirmed, so nothing was changed; a script needs --yes");
}

/* Report a failure of the system, which even a quiet @cmd must not hide. */
static int system_error(const struct cmd *cmd, const char *subject,
			const char *text, const char *cause)
{
	struct cmd loud = *cmd;

	loud.quiet = false;
	return refusal(&loud, "%s%s%s%s%s", subject, *subject ? ": " : "", text,
		       *cause ? ": " : "", cause);
}

static const char *errno_text(int err)
{
	bool denied = err == -EACCES || err == -EPERM || err == -EAFNOSUPPORT;
	const char *denial = denied ? gsock_denial() : NULL;

	if (denial)
		return denial;
	if (err == -EAFNOSUPPORT)
		return "the gsock module is not loaded: modprobe gsock, as "
		       "root";
	if (err == -ENETDOWN)
		return NOT_CONFIGURED_TEXT;
	if (err == -EDQUOT)
		return "this user has reached a limit: see the host's sysctls "
		       "net.group.max_user_*";
	return strerror(-err);
}

int errno_error(const struct cmd *cmd, int err)
{
	return system_error(cmd, "", errno_text(err), "");
}

int access_error(const struct cmd *cmd, const char *group)
{
	struct gsock_ctx *ctx;
	int ret;

	if (gsock_denial() || gsock_ctx_new(&ctx))
		return errno_error(cmd, -EACCES);

	ret = refusal(cmd, "%s: %s", group, gsock_group_denial(ctx, group));
	gsock_ctx_free(ctx);
	return ret;
}

int kernel_error(const struct cmd *cmd, const struct gsock_ctx *ctx, int err)
{
	const char *text = gsock_error_text(ctx);
	const char *attr = gsock_error_attr_name(ctx);

	/* A verb that takes a group name has it as its first argument. */
	if (!strcmp(attr, "group") && cmd->argc)
		attr = cmd->argv[0];
	if (err == -EPERM && !*text)
		text = "needs CAP_NET_ADMIN";
	if (err == -EAFNOSUPPORT || (!*text && !*attr))
		return errno_error(cmd, err);

	/* For these errors the kernel's text names only the step that failed. */
	if (*text && (err == -ENOMEM || err == -ENOBUFS))
		return system_error(cmd, attr, text, strerror(-err));
	return system_error(cmd, attr, *text ? text : strerror(-err), "");
}

static const char *keyword_at(const void *table, size_t i)
{
	return ((const struct keyword *)table)[i].word;
}

int args_keywords(const struct cmd *cmd, int from, struct keyword *words,
		  size_t n)
{
	struct words list = { n, keyword_at, words };
	int i, k;

	for (i = from; i < cmd->argc; i += 2) {
		k = find_word(&list, cmd->argv[i]);
		if (k < 0)
			return unknown_word(cmd, &list, cmd->argv[i],
					    "keyword");
		if (words[k].given)
			return usage_error(cmd, "'%s' is given twice",
					   words[k].word);
		if (i + 1 == cmd->argc)
			return usage_error(cmd, "'%s' needs a value",
					   words[k].word);

		words[k].given = true;
		words[k].value = cmd->argv[i + 1];
	}
	return 0;
}

int args_num(const struct cmd *cmd, const char *word, const char *text,
	     uint32_t min, uint32_t max, uint32_t *num)
{
	char errbuf[PARSE_ERR_MAX];
	const char *bad = parse_num(text, min, max, num, errbuf);

	return bad ? usage_error(cmd, "%s: '%s' %s", word, text, bad) : 0;
}

int args_bool(const struct cmd *cmd, const char *word, const char *text,
	      bool *on)
{
	*on = !strcmp(text, "on");
	if (*on || !strcmp(text, "off"))
		return 0;
	return usage_error(cmd, "%s: '%s' is not on or off", word, text);
}

int args_time(const struct cmd *cmd, const char *name, int *ms)
{
	return cmd_opt_time(cmd, name, TIME_MIN_MS, TIME_MAX_MS, ms);
}

int args_order(const struct cmd *cmd, int *order)
{
	const char *text = cmd_opt(cmd, "order");

	if (!text)
		return 0;

	/* The verbs wait for all their messages, and a best-effort one may be lost. */
	*order = gsock_order_from_name(text);
	if (*order <= GROUP_ORDER_DEFAULT || *order == GROUP_ORDER_LOSSY)
		return usage_error(cmd, "--order: '%s' " NOT_AN_ORDER, text);
	return 0;
}

int args_count(const struct cmd *cmd, int min, int max, const char *what)
{
	if (cmd->argc < min)
		return usage_error(cmd, "%s is missing", what);
	if (cmd->argc > max)
		return usage_error(cmd, "too many arguments: '%s'",
				   cmd->argv[max]);
	return 0;
}

int open_ctx(const struct cmd *cmd, struct gsock_ctx **ctx)
{
	int err = gsock_ctx_new(ctx);

	return err ? errno_error(cmd, err) : 0;
}

int show_records(const struct cmd *cmd, get_fn *get, print_fn *print)
{
	struct gsock_rec *recs;
	struct gsock_ctx *ctx;
	int ret = open_ctx(cmd, &ctx);

	if (ret)
		return ret;

	ret = get(ctx, cmd, &recs);
	if (ret) {
		ret = kernel_error(cmd, ctx, ret);
	} else {
		print(cmd, recs);
		gsock_rec_free(recs);
	}
	gsock_ctx_free(ctx);
	return ret;
}

/* Parse @text, which is no known name, as the number of a user or group (@what). */
static int parse_id(const struct cmd *cmd, const char *what, const char *text,
		    uint32_t *id)
{
	if (*text < '0' || *text > '9')
		return usage_error(cmd, "%s: there is no %s '%s' on this host",
				   what, what, text);
	return args_num(cmd, what, text, 0, UINT32_MAX - 1, id);
}

int args_uid(const struct cmd *cmd, const char *text, uint32_t *uid)
{
	const struct passwd *user = getpwnam(text);

	if (!user)
		return parse_id(cmd, "user", text, uid);
	*uid = user->pw_uid;
	return 0;
}

int args_gid(const struct cmd *cmd, const char *text, uint32_t *gid)
{
	const struct group *group = getgrnam(text);

	if (!group)
		return parse_id(cmd, "group", text, gid);
	*gid = group->gr_gid;
	return 0;
}

int args_mode(const struct cmd *cmd, const char *text, uint32_t *mode)
{
	char *end;
	unsigned long num = strtoul(text, &end, 8);
	bool is_octal = *text >= '0' && *text <= '7' && !*end;

	if (!is_octal || (num & ~0666UL))
		return usage_error(
			cmd,
			"mode: '%s' is not a mode: three digits, each 0, 2 "
			"(connect), 4 (read) or 6 (join), as 660",
			text);
	*mode = num;
	return 0;
}
