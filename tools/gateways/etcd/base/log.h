/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Messages for the operator, on the standard error. */
#ifndef ETCD_LOG_H
#define ETCD_LOG_H

/* The exit status after a wrong setting, which a restart cannot fix. */
#define EXIT_USAGE 2

#define PRINTF_LIKE(fmt, args) __attribute__((format(printf, fmt, args)))

/* Print one line. */
void log_line(const char *fmt, ...) PRINTF_LIKE(1, 2);
/* Likewise, for what clients can cause at will: print at most a few lines a second. */
void log_limited(const char *fmt, ...) PRINTF_LIKE(1, 2);
/* Print one line, and exit with @status. */
_Noreturn void die(int status, const char *fmt, ...) PRINTF_LIKE(2, 3);

#endif /* ETCD_LOG_H */
