// SPDX-License-Identifier: GPL-2.0
/* Report to the service manager; see notify.h. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "notify.h"
#include "manager.h"

#define REPORTS_PER_TIMEOUT 4

static struct {
	struct gsock_loop *loop;
	struct kit_timer timer;
	int interval_ms;
} keepalive;

static void report_alive(struct kit_timer *timer)
{
	manager_report("WATCHDOG=1");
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
	if (strcmp(text, reported) && manager_report(text))
		strcpy(reported, text);
}
