// SPDX-License-Identifier: GPL-2.0
/* Run a shell command in the background; see hook.h. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "hook.h"

static int exit_status(int status)
{
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void kill_group(int sig)
{
	kill(0, SIGKILL);
}

/*
 * If gsock dies, this process kills the shell and its children. They would otherwise
 * run at the same time as the commands of the next gsock.
 */
static int supervise(const char *command, pid_t parent, int input, int errors)
{
	sigset_t none;

	setpgid(0, 0);
	signal(SIGTERM, kill_group);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	if (prctl(PR_SET_PDEATHSIG, SIGTERM) || getppid() != parent ||
	    dup2(input, 0) < 0 || (errors >= 0 && dup2(errors, 2) < 0))
		return 127;
	return exit_status(system(command));
}

int hook_start(struct hook *h, const char *command, const void *data,
	       size_t len, bool capture)
{
	int input = memfd_create("input", MFD_CLOEXEC), err;
	pid_t parent = getpid(), pid = -1;

	h->errors = capture ? memfd_create("errors", MFD_CLOEXEC) : -1;
	/* A short write sets no error number. */
	errno = ENOMEM;
	if (input >= 0 && (h->errors >= 0 || !capture) &&
	    pwrite(input, data, len, 0) == (ssize_t)len)
		pid = fork();
	if (!pid)
		_exit(supervise(command, parent, input, h->errors));
	err = -errno;
	close(input);
	if (pid < 0) {
		close(h->errors);
		return err;
	}
	setpgid(pid, pid);
	h->pid = pid;
	return 0;
}

int hook_reap(struct hook *h, char *line, size_t size)
{
	char text[BUFSIZ];
	int status;
	FILE *f;

	if (!h->pid || waitpid(h->pid, &status, WNOHANG) != h->pid)
		return -1;
	/* A supervisor that was killed leaves the command running. */
	if (WIFSIGNALED(status))
		kill(-h->pid, SIGKILL);
	h->pid = 0;
	*line = 0;
	f = fdopen(h->errors, "r");
	if (!f) {
		close(h->errors);
		return exit_status(status);
	}
	for (rewind(f); fgets(text, sizeof(text), f);) {
		fputs(text, stderr);
		if (*text != '\n')
			snprintf(line, size, "%.*s", (int)strcspn(text, "\n"),
				 text);
	}
	fclose(f);
	return exit_status(status);
}
