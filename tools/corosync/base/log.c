// SPDX-License-Identifier: GPL-2.0
/* The daemon's log; see log.h. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "base/log.h"

#define PROGRAM "gsock-corosync"
#define LINE_LEN 1024

static struct log_settings current = { .to_stderr = true };
static char path[PATH_MAX];
static int file = -1;

/* systemd names the stream in this variable; see systemd.exec(5). */
static bool stderr_is_journal(void)
{
	const char *stream = getenv("JOURNAL_STREAM");
	struct stat status;
	char name[64];

	if (!stream || fstat(STDERR_FILENO, &status))
		return false;

	snprintf(name, sizeof(name), "%ju:%ju", (uintmax_t)status.st_dev,
		 (uintmax_t)status.st_ino);
	return !strcmp(stream, name);
}

int log_configure(const struct log_settings *settings)
{
	int flags = O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC;
	int fd = -1;

	if (settings->file) {
		fd = open(settings->file, flags, 0640);
		if (fd < 0)
			return -errno;
	}
	if (file >= 0)
		close(file);
	file = fd;

	current = *settings;
	if (current.file)
		current.file =
			memmove(path, current.file, strlen(current.file) + 1);
	if (current.to_syslog)
		openlog(PROGRAM, LOG_PID, current.facility);

	/* The journal would have each message twice. */
	if (current.to_syslog && stderr_is_journal())
		current.to_stderr = false;
	return 0;
}

int log_reopen(void)
{
	return log_configure(&current);
}

static void append_to_file(const char *text)
{
	time_t now = time(NULL);
	char stamp[32];
	struct tm tm;

	strftime(stamp, sizeof(stamp), "%F %T", localtime_r(&now, &tm));
	dprintf(file, "%s " PROGRAM "[%d]: %s\n", stamp, getpid(), text);
}

void log_at(int priority, const char *format, ...)
{
	char text[LINE_LEN];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);

	if (current.to_stderr)
		fprintf(stderr, PROGRAM ": %s\n", text);
	if (current.to_syslog && priority <= current.syslog_priority)
		syslog(priority, "%s", text);
	if (file >= 0 && priority <= current.file_priority)
		append_to_file(text);
}
