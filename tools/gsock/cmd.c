// SPDX-License-Identifier: GPL-2.0
/* Error messages, option values and signals for the subcommands; see cmd.h. */
#include <err.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include "cmd.h"
#include "parse.h"

int cmd_error(const struct cmd *cmd, int status, const char *fmt, ...)
{
	const char *verb = cmd->verb ? cmd->verb->name : "";
	char text[2 * KIT_ERROR_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	fprintf(stderr, "gsock%s%s%s%s: %s\n", cmd->noun ? " " : "",
		cmd->noun ? cmd->noun->name : "", *verb ? " " : "", verb, text);
	return status;
}

int cmd_failed(const struct cmd *cmd)
{
	return cmd_error(cmd, EXIT_REFUSED, "%s", gsock_loop_error(cmd->loop));
}

const char *cmd_opt(const struct cmd *cmd, const char *name)
{
	return given_value(cmd->given, name);
}

uint64_t cmd_num(const struct cmd *cmd, const char *name, uint64_t min,
		 uint64_t max, uint64_t absent)
{
	const char *text = cmd_opt(cmd, name), *bad;
	char errbuf[PARSE_ERR_MAX];
	uint64_t num = absent;

	bad = text ? parse_num64(text, min, max, &num, errbuf) : NULL;
	if (bad)
		exit(cmd_error(cmd, EXIT_USAGE, "--%s: '%s' %s", name, text,
			       bad));
	return num;
}

int cmd_time(const struct cmd *cmd, const char *name, int absent)
{
	static const struct {
		const char *name;
		double ms;
	} units[] = { { "", 1e3 },
		      { "ms", 1 },
		      { "s", 1e3 },
		      { "m", 60e3 },
		      { "h", 3600e3 } };
	const char *text = cmd_opt(cmd, name);
	char *unit;
	double num;
	size_t i;

	if (!text)
		return absent;
	num = strtod(text, &unit);
	for (i = 0; i < ARRAY_SIZE(units) && unit != text; i++)
		if (!strcmp(unit, units[i].name) && num >= 0 &&
		    num * units[i].ms < INT_MAX)
			return num * units[i].ms + 0.999;
	exit(cmd_error(cmd, EXIT_USAGE,
		       "--%s: '%s' is not a time of up to 596h: write 500ms, "
		       "1.5s, 10m or 2h",
		       name, text));
}

static void signal_ready(struct kit_watch *watch, uint32_t events)
{
	struct cmd *cmd = container_of(watch, struct cmd, signals);
	struct signalfd_siginfo info;

	if (read(watch->fd, &info, sizeof(info)) != sizeof(info))
		return;
	cmd->signal = info.ssi_signo;
	cmd->signal_code = info.ssi_code;
}

void cmd_catch(struct cmd *cmd, int sig)
{
	struct kit_watch *watch = &cmd->signals;
	static sigset_t caught;

	sigaddset(&caught, sig);
	sigprocmask(SIG_BLOCK, &caught, NULL);
	watch->fd = signalfd(watch->fn ? watch->fd : -1, &caught,
			     SFD_NONBLOCK | SFD_CLOEXEC);
	watch->fn = signal_ready;
	if (watch->fd < 0 || kit_watch(cmd->loop, watch, EPOLLIN))
		err(EXIT_REFUSED, "cannot catch signals");
}

int cmd_step(struct cmd *cmd, int timeout_ms)
{
	cmd->signal = 0;
	gsock_loop_step(cmd->loop, timeout_ms);
	return cmd->signal;
}
