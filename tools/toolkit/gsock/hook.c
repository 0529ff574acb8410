// SPDX-License-Identifier: GPL-2.0
/*
 * Run a shell command in the background; see hook.h.
 *
 * A hook is a command of the user that gets data on its standard input, such as
 * a step of a transaction. Its supervisor is a child of gsock that waits for
 * it.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "cmd.h"
#include "hook.h"

/* The exit status of a shell that cannot run its command. */
#define EXIT_CANNOT_RUN 127

static void kill_group(int sig)
{
	kill(0, SIGKILL);
}

/*
 * Run @command in a new process group, and return its exit status. If gsock dies, this
 * process kills the shell and its children. They would otherwise run at the same time
 * as the commands of the next gsock.
 */
static int supervise(const char *command, pid_t parent, int input, int errors)
{
	sigset_t none;

	setpgid(0, 0);
	signal(SIGTERM, kill_group);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);

	/* The parent may have died before prctl(). */
	if (prctl(PR_SET_PDEATHSIG, SIGTERM) || getppid() != parent)
		return EXIT_CANNOT_RUN;

	if (dup2(input, STDIN_FILENO) < 0)
		return EXIT_CANNOT_RUN;
	if (errors >= 0 && dup2(errors, STDERR_FILENO) < 0)
		return EXIT_CANNOT_RUN;

	return shell_status(system(command));
}

/* Write @data to the file @input, and fork the supervisor. Return its ID, or -errno. */
static pid_t spawn(const char *command, const void *data, size_t len, int input,
		   int errors)
{
	pid_t parent = getpid();
	ssize_t written;
	pid_t pid;

	written = pwrite(input, data, len, 0);
	if (written < 0)
		return -errno;
	if ((size_t)written != len)
		return -ENOMEM;

	pid = fork();
	if (pid < 0)
		return -errno;
	if (!pid)
		_exit(supervise(command, parent, input, errors));
	return pid;
}

int hook_start(struct hook *h, const char *command, const void *data,
	       size_t len, bool capture)
{
	pid_t pid;
	int input;

	/* Unlike pipes, files never make gsock or the command wait. */
	input = memfd_create("input", MFD_CLOEXEC);
	h->errors = -1;
	if (input < 0)
		return -errno;

	if (capture)
		h->errors = memfd_create("errors", MFD_CLOEXEC);
	if (capture && h->errors < 0)
		pid = -errno;
	else
		pid = spawn(command, data, len, input, h->errors);

	close(input);
	if (pid < 0) {
		close(h->errors);
		return pid;
	}

	/* The child does this too, but the caller may signal the group before then. */
	setpgid(pid, pid);
	h->pid = pid;
	return 0;
}

/* Copy the file @fd to standard error, and close it. Store its last nonempty line. */
static void relay_errors(int fd, char *line, size_t size)
{
	FILE *file = fdopen(fd, "r");
	char text[BUFSIZ];

	*line = 0;
	if (!file) {
		close(fd);
		return;
	}

	rewind(file);
	while (fgets(text, sizeof(text), file)) {
		int len = strcspn(text, "\n");

		fputs(text, stderr);
		if (*text != '\n')
			snprintf(line, size, "%.*s", len, text);
	}
	fclose(file);
}

int hook_reap(struct hook *h, char *line, size_t size)
{
	int status;

	if (!h->pid || waitpid(h->pid, &status, WNOHANG) != h->pid)
		return -1;

	/* A supervisor that was killed leaves the command running. */
	if (WIFSIGNALED(status))
		kill(-h->pid, SIGKILL);
	h->pid = 0;

	relay_errors(h->errors, line, size);
	return shell_status(status);
}
