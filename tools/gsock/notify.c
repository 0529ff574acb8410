// SPDX-License-Identifier: GPL-2.0
/* Report to the service manager; see notify.h. */
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include "notify.h"

#define REPORTS_PER_TIMEOUT 4

static struct {
	struct gsock_loop *loop;
	struct kit_timer timer;
	int interval_ms;
} keepalive;

/* Return whether @text was sent. A manager that hangs must not block the holder of a lock. */
static bool send_report(const char *text)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	const char *path = getenv("NOTIFY_SOCKET");
	ssize_t sent;
	int fd;

	if (!path || strlen(path) >= sizeof(addr.sun_path))
		return false;

	/* "@" stands for the null byte that begins an abstract address. */
	strcpy(addr.sun_path, path);
	if (*path == '@')
		addr.sun_path[0] = 0;

	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	sent = sendto(fd, text, strlen(text), MSG_DONTWAIT | MSG_NOSIGNAL,
		      (struct sockaddr *)&addr,
		      offsetof(struct sockaddr_un, sun_path) + strlen(path));
	close(fd);
	return sent >= 0;
}

static void report_alive(struct kit_timer *timer)
{
	send_report("WATCHDOG=1");
	kit_timer_start(keepalive.loop, timer, keepalive.interval_ms);
}

void notify_start(struct cmd *cmd)
{
	const char *usec = getenv("WATCHDOG_USEC");
	const char *pid = getenv("WATCHDOG_PID");
	unsigned long long interval_ms;

	if (!usec || (pid && atoi(pid) != getpid()))
		return;

	interval_ms = strtoull(usec, NULL, 10) / 1000 / REPORTS_PER_TIMEOUT;
	if (!interval_ms || interval_ms > INT_MAX)
		return;

	keepalive.loop = cmd->loop;
	keepalive.interval_ms = interval_ms;
	keepalive.timer.fn = report_alive;
	report_alive(&keepalive.timer);
}

void notify_status(const char *status, const char *detail)
{
	static char reported[KIT_ERROR_MAX];
	char text[sizeof(reported)];

	snprintf(text, sizeof(text), "READY=1\nSTATUS=%s%s%s", status,
		 detail ? ": " : "", detail ?: "");
	if (strcmp(text, reported) && send_report(text))
		strcpy(reported, text);
}
