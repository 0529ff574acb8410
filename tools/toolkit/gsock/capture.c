// SPDX-License-Identifier: GPL-2.0
/* Run a program, and collect its output; see capture.h. */
#include <err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>
#include "capture.h"

static __attribute__((noreturn)) void
run_child(const struct capture *run, const char *path, const char *const argv[])
{
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	dup2(run->output_fd, STDOUT_FILENO);
	dup2(run->error_fd, STDERR_FILENO);

	execvp(path, (char *const *)argv);
	dprintf(STDERR_FILENO, "cannot run %s: %m\n", run->name);
	_exit(EX_UNAVAILABLE);
}

void capture_start(struct capture *run, struct cmd *cmd, const char *path,
		   const char *const argv[])
{
	/* If the caller has left SIGCHLD ignored, the status of a child would be lost. */
	signal(SIGCHLD, SIG_DFL);
	cmd_catch(cmd, SIGCHLD);

	/* Unlike pipes, files never make the program wait. */
	*run = (struct capture){
		.name = argv[0],
		.output_fd = memfd_create("output", MFD_CLOEXEC),
		.error_fd = memfd_create("errors", MFD_CLOEXEC),
	};
	if (run->output_fd < 0 || run->error_fd < 0)
		err(EX_OSERR, "cannot run %s", run->name);

	run->pid = fork();
	if (run->pid < 0)
		err(EX_OSERR, "cannot run %s", run->name);
	if (!run->pid)
		run_child(run, path, argv);
}

static int await_exit(pid_t pid, struct cmd *cmd, uint64_t deadline)
{
	int status;

	while (waitpid(pid, &status, WNOHANG) != pid) {
		uint64_t now = kit_now(cmd->loop);

		/* The program may hang in the kernel, so do not wait for its death. */
		if (now >= deadline) {
			kill(pid, SIGKILL);
			return CAPTURE_TIMED_OUT;
		}
		cmd_step(cmd, deadline - now);
	}
	return shell_status(status);
}

/* Close the file @fd, and return its contents as a string to free. */
static char *take_text(int fd)
{
	off_t size = lseek(fd, 0, SEEK_END);
	char *text = check_alloc(calloc(size + 1, 1));

	if (pread(fd, text, size, 0) < 0)
		err(EX_OSERR, "cannot read the output of a program");
	close(fd);
	return text;
}

void capture_finish(struct capture *run, struct cmd *cmd, uint64_t deadline)
{
	size_t size = sizeof(run->error);
	char *errors;

	run->status = await_exit(run->pid, cmd, deadline);
	run->output = take_text(run->output_fd);
	errors = take_text(run->error_fd);

	if (run->status == CAPTURE_TIMED_OUT)
		snprintf(run->error, size, "%s has not replied in time",
			 run->name);
	else if (*errors)
		snprintf(run->error, size, "%.*s", (int)strcspn(errors, "\n"),
			 errors);
	else
		snprintf(run->error, size, "%s has ended with status %d",
			 run->name, run->status);
	free(errors);
}
