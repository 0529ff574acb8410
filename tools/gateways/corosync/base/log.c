// SPDX-License-Identifier: GPL-2.0
/* The daemon's log; see log.h. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "base/log.h"

#define PROGRAM "gsock-corosync"
#define LINE_LEN 1024

/* Room for some hundred entries. */
#define QUEUE_BYTES (1 << 20)
#define THREAD_STACK_BYTES (128 << 10)
/* How long an exit waits for the entries that are queued. */
#define DRAIN_SECONDS 2

/**
 * struct entry - a message with its destinations, so that its writer needs no settings
 * @time: when it was logged
 * @priority: for syslog(3), with the facility
 * @to_stderr: it goes to the standard error output
 * @to_syslog: it goes to syslog(3)
 * @file: the descriptor to which it is appended, or -1
 * @text: the message
 */
struct entry {
	time_t time;
	int priority;
	bool to_stderr;
	bool to_syslog;
	int file;
	char text[LINE_LEN];
};

_Static_assert(sizeof(struct entry) <= PIPE_BUF, "a pipe keeps entries whole");

static struct log_settings current = { .to_stderr = true };
static char path[PATH_MAX];
/* This is replaced, but never closed, because queued entries refer to it. */
static int file = -1;

/* The pipe to the thread, if that runs, and the entries for which it had no room. */
static int queue[2] = { -1, -1 };
static pthread_t thread;
static unsigned int n_dropped;

/* ---- settings ---- */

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

static int open_file(const char *name)
{
	int fd = open(name, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
	int err;

	if (fd < 0)
		return -errno;
	if (file < 0) {
		file = fd;
		return 0;
	}

	err = dup3(fd, file, O_CLOEXEC) < 0 ? -errno : 0;
	close(fd);
	return err;
}

int log_configure(const struct log_settings *settings)
{
	int err = settings->file ? open_file(settings->file) : 0;

	if (err)
		return err;

	current = *settings;
	if (current.file)
		current.file =
			memmove(path, current.file, strlen(current.file) + 1);

	/* The journal would have each message twice. */
	if (current.to_syslog && stderr_is_journal())
		current.to_stderr = false;
	return 0;
}

int log_reopen(void)
{
	return log_configure(&current);
}

/* ---- output ---- */

/* This avoids stdio, whose streams exit(3) would flush even if they are blocked. */
static void write_line(int fd, const char *prefix, const char *text)
{
	char line[2 * LINE_LEN];
	int len = snprintf(line, sizeof(line), "%s: %s\n", prefix, text);

	/* There is nowhere to report a failure. */
	if (write(fd, line, MIN((size_t)len, sizeof(line) - 1)) < 0)
		return;
}

static void append_to_file(const struct entry *entry)
{
	char stamp[32], prefix[64];
	struct tm tm;

	strftime(stamp, sizeof(stamp), "%F %T", localtime_r(&entry->time, &tm));
	snprintf(prefix, sizeof(prefix), "%s " PROGRAM "[%d]", stamp, getpid());
	write_line(entry->file, prefix, entry->text);
}

static void write_entry(const struct entry *entry)
{
	if (entry->to_stderr)
		write_line(STDERR_FILENO, PROGRAM, entry->text);
	if (entry->to_syslog) {
		openlog(PROGRAM, LOG_PID, LOG_DAEMON);
		syslog(entry->priority, "%s", entry->text);
	}
	if (entry->file >= 0)
		append_to_file(entry);
}

/* ---- the thread ---- */

static void *write_entries(void *unused)
{
	struct entry entry;

	while (read(queue[0], &entry, sizeof(entry)) == sizeof(entry))
		write_entry(&entry);
	return NULL;
}

static void drain(void)
{
	struct timespec deadline;

	close(queue[1]);
	clock_gettime(CLOCK_REALTIME, &deadline);
	deadline.tv_sec += DRAIN_SECONDS;
	pthread_timedjoin_np(thread, NULL, &deadline);
}

int log_start_thread(void)
{
	pthread_attr_t attributes;
	sigset_t all_signals;
	int err;

	if (pipe2(queue, O_CLOEXEC))
		return -errno;
	fcntl(queue[1], F_SETFL, O_NONBLOCK);
	fcntl(queue[1], F_SETPIPE_SZ, QUEUE_BYTES);

	/* The daemon's memory is locked, so the default stack would be wasteful. */
	sigfillset(&all_signals);
	pthread_attr_init(&attributes);
	pthread_attr_setstacksize(&attributes, THREAD_STACK_BYTES);
	pthread_attr_setsigmask_np(&attributes, &all_signals);
	err = pthread_create(&thread, &attributes, write_entries, NULL);
	pthread_attr_destroy(&attributes);

	if (err) {
		close(queue[0]);
		close(queue[1]);
		queue[1] = -1;
		return -err;
	}
	atexit(drain);
	return 0;
}

/* ---- messages ---- */

/* Return false if the queue has no room for @text. */
static bool submit(int priority, const char *text)
{
	bool to_file = current.file && priority <= current.file_priority;
	struct entry entry = {
		.time = time(NULL),
		.priority = current.facility | priority,
		.to_stderr = current.to_stderr,
		.to_syslog = current.to_syslog &&
			     priority <= current.syslog_priority,
		.file = to_file ? file : -1,
	};

	strcpy(entry.text, text);
	if (queue[1] >= 0)
		return write(queue[1], &entry, sizeof(entry)) > 0;

	write_entry(&entry);
	return true;
}

void log_at(int priority, const char *format, ...)
{
	char text[LINE_LEN];
	va_list args;

	if (n_dropped) {
		snprintf(text, sizeof(text),
			 "the log was blocked, and lacks %u messages",
			 n_dropped);
		if (submit(LOG_WARNING, text))
			n_dropped = 0;
	}

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (!submit(priority, text))
		n_dropped++;
}
