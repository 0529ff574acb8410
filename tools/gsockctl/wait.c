// SPDX-License-Identifier: GPL-2.0
/* Event loop helpers for the verbs that run until SIGINT or SIGTERM. */
#include <errno.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/signalfd.h>
#include <time.h>
#include "wait.h"
#include "gsockctl.h"

#define CONFIGURED_POLL_MS 200

int64_t now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

int stop_fd(void)
{
	sigset_t set;
	int fd;

	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	if (sigprocmask(SIG_BLOCK, &set, NULL))
		return -errno;
	fd = signalfd(-1, &set, SFD_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

int wait_any(struct pollfd *fds, unsigned int n)
{
	int ret;

	do {
		ret = poll(fds, n, -1);
	} while (ret < 0 && errno == EINTR);
	return ret < 0 ? -errno : ret;
}

bool wait_ms(int stop, int ms)
{
	struct pollfd fd = { .fd = stop, .events = POLLIN };

	return poll(&fd, 1, ms) > 0;
}

/* An error counts as false: the caller's own socket reports it, or needs no netlink. */
static bool is_unconfigured(void)
{
	struct gsock_rec *node = NULL;
	struct gsock_ctx *ctx = NULL;
	bool unconfigured;

	unconfigured = !gsock_ctx_new(&ctx) && !gsock_node_get(ctx, &node) &&
		       !gsock_rec_num(node, GSOCK_A_NODE_CONFIGURED);
	gsock_rec_free(node);
	gsock_ctx_free(ctx);
	return unconfigured;
}

void wait_until_configured(int timeout_ms)
{
	int64_t waited_ms = 0;

	if (!is_unconfigured())
		return;

	fputs("gsockctl: waiting: " NOT_CONFIGURED_TEXT "\n", stderr);
	while (is_unconfigured()) {
		if (timeout_ms >= 0 && waited_ms >= timeout_ms)
			return;
		wait_ms(-1, CONFIGURED_POLL_MS);
		waited_ms += CONFIGURED_POLL_MS;
	}
}
