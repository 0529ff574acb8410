// SPDX-License-Identifier: GPL-2.0
/* Errors of the library, option values, signals and output for the subcommands; see cmd.h. */
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>
#include "cmd.h"
#include "parse.h"

/* The most whole hours whose milliseconds fit into an int. */
#define TIME_MAX_MS (596 * 3600 * 1000)

int cmd_failed(const struct cmd *cmd)
{
	return cmd_error(cmd, EXIT_REFUSED, "%s", gsock_loop_error(cmd->loop));
}

int cmd_failed_with(const struct cmd *cmd, int err)
{
	cmd_failed(cmd);
	return err == -EINVAL ? EXIT_USAGE : EX_OSERR;
}

uint64_t cmd_num(const struct cmd *cmd, const char *name, uint64_t min,
		 uint64_t max, uint64_t absent)
{
	const char *text = cmd_opt(cmd, name);
	char errbuf[PARSE_ERR_MAX];
	const char *problem;
	uint64_t num;

	if (!text)
		return absent;

	problem = parse_num64(text, min, max, &num, errbuf);
	if (problem)
		exit(cmd_error(cmd, EXIT_USAGE, "--%s: '%s' %s", name, text,
			       problem));
	return num;
}

int cmd_time(const struct cmd *cmd, const char *name, int absent)
{
	int ms = absent;
	int status = cmd_opt_time(cmd, name, 0, TIME_MAX_MS, &ms);

	if (status)
		exit(status);
	return ms;
}

int cmd_time_argument(const struct cmd *cmd, const char *text)
{
	char errbuf[PARSE_ERR_MAX];
	const char *problem;
	uint64_t ms;

	problem = parse_time(text, 0, TIME_MAX_MS, &ms, errbuf);
	if (problem)
		exit(cmd_error(cmd, EXIT_USAGE, "'%s' %s", text, problem));
	return ms;
}

/* The signalfd of the process, and the command that is told of its signals. */
static struct kit_watch signals;
static struct cmd *catcher;

static void signal_ready(struct kit_watch *watch, uint32_t events)
{
	struct signalfd_siginfo info;

	if (read(watch->fd, &info, sizeof(info)) != sizeof(info))
		return;

	catcher->signal = info.ssi_signo;
	catcher->signal_code = info.ssi_code;
}

void cmd_catch(struct cmd *cmd, int sig)
{
	struct kit_watch *watch = &signals;
	int existing_fd = watch->fn ? watch->fd : -1;
	static sigset_t caught;

	catcher = cmd;
	sigaddset(&caught, sig);
	sigprocmask(SIG_BLOCK, &caught, NULL);

	/* The first call creates the signalfd, and later calls extend its mask. */
	watch->fd = signalfd(existing_fd, &caught, SFD_NONBLOCK | SFD_CLOEXEC);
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

int shell_status(int wait_status)
{
	if (WIFEXITED(wait_status))
		return WEXITSTATUS(wait_status);
	return EXIT_SIGNAL_BASE + WTERMSIG(wait_status);
}

void print_host(const char *host, uint32_t node)
{
	if (*host)
		print_safe(host, strlen(host));
	else
		printf("node-%u", node);
}
