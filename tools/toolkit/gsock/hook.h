/* SPDX-License-Identifier: GPL-2.0 */
/* Shell commands that run in the background, and do not outlive gsock. */
#ifndef GSOCK_HOOK_H
#define GSOCK_HOOK_H

#include <stdbool.h>
#include <sys/types.h>

/**
 * struct hook - a running command
 * @pid: the leader of its process group, or 0 if no command is running
 * @errors: a file that collects its standard error, or -1
 */
struct hook {
	pid_t pid;
	int errors;
};

/*
 * Start @command with @data on its standard input; return 0 or -errno. With @capture,
 * its standard error is held back until it ends.
 */
int hook_start(struct hook *h, const char *command, const void *data,
	       size_t len, bool capture);
/*
 * Return the exit status of the command, or -1 if it has not ended. @line receives the
 * last line that was captured, in up to @size bytes.
 */
int hook_reap(struct hook *h, char *line, size_t size);

#endif /* GSOCK_HOOK_H */
