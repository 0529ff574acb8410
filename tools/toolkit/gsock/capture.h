/* SPDX-License-Identifier: GPL-2.0 */
/* Programs that run in the background until a deadline, and whose output is collected. */
#ifndef GSOCK_CAPTURE_H
#define GSOCK_CAPTURE_H

#include <sys/types.h>
#include "cmd.h"

/* The status of a program that was killed at the deadline. */
#define CAPTURE_TIMED_OUT (-1)

/**
 * struct capture - one run of a program; capture_finish() sets the last three fields
 * @name: what messages call the program
 * @pid: its process
 * @output_fd: a file with its standard output
 * @error_fd: a file with its standard error
 * @status: its exit status, or CAPTURE_TIMED_OUT
 * @output: its standard output, which the caller frees
 * @error: a line that explains a failure
 */
struct capture {
	const char *name;
	pid_t pid;
	int output_fd;
	int error_fd;
	int status;
	char *output;
	char error[KIT_ERROR_MAX];
};

/* Start @path, which may be a name in PATH. @argv[0] must outlast @run. Exit on failure. */
void capture_start(struct capture *run, struct cmd *cmd, const char *path,
		   const char *const argv[]);
/* Wait for the program, and kill it at @deadline, which is on the clock of kit_now(). */
void capture_finish(struct capture *run, struct cmd *cmd, uint64_t deadline);

#endif /* GSOCK_CAPTURE_H */
