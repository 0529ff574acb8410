/* SPDX-License-Identifier: GPL-2.0 */
/* The daemon's log. Until log_configure(), messages go to the standard error output. */
#ifndef BASE_LOG_H
#define BASE_LOG_H

#include <stdbool.h>
#include <syslog.h>

/**
 * struct log_settings - where messages go
 * @to_stderr: to the standard error output
 * @to_syslog: to syslog(3)
 * @facility: for syslog(3), a value such as LOG_DAEMON
 * @syslog_priority: the least important priority for syslog(3), such as LOG_INFO
 * @file_priority: the same for @file
 * @file: the path of a file to which they are appended, or NULL
 */
struct log_settings {
	bool to_stderr;
	bool to_syslog;
	int facility;
	int syslog_priority;
	int file_priority;
	const char *file;
};

/* Apply @settings. Return 0, or -errno and change nothing. */
int log_configure(const struct log_settings *settings);
/* Open the file again, as after its rotation. Return 0 or -errno. */
int log_reopen(void);
/*
 * From now on, a thread writes the messages, so that a disk or a journal that hangs does not
 * stop the caller. If too many wait, further ones are dropped. The thread blocks all signals,
 * and only the caller may use this interface. Return 0 or -errno.
 */
int log_start_thread(void);

__attribute__((format(printf, 2, 3))) void log_at(int priority,
						  const char *format, ...);

#define log_error(...) log_at(LOG_ERR, __VA_ARGS__)
#define log_warning(...) log_at(LOG_WARNING, __VA_ARGS__)
#define log_notice(...) log_at(LOG_NOTICE, __VA_ARGS__)
#define log_info(...) log_at(LOG_INFO, __VA_ARGS__)

#endif /* BASE_LOG_H */
