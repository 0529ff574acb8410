// SPDX-License-Identifier: GPL-2.0
/*
 * on_terminal COMMAND...: run COMMAND in a session with a pseudoterminal, type standard
 * input there, and copy the screen to standard output. Exit with the command's status.
 */
#include <err.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

static int copy(int from, int to)
{
	char buf[256];
	ssize_t n = read(from, buf, sizeof(buf));

	return n > 0 && write(to, buf, n) == n;
}

int main(int argc, char **argv)
{
	struct pollfd p[2] = { { -1, POLLIN, 0 }, { STDIN_FILENO, POLLIN, 0 } };
	pid_t pid = forkpty(&p[0].fd, NULL, NULL, NULL);
	int status;

	if (pid < 0)
		err(125, "forkpty");
	if (!pid) {
		/* A shell starts its background jobs with this signal ignored. */
		signal(SIGINT, SIG_DFL);
		execvp(argv[1], argv + 1);
		err(127, "%s", argv[1]);
	}
	while (poll(p, 2, -1) > 0) {
		if (p[0].revents && !copy(p[0].fd, STDOUT_FILENO))
			break;
		if (p[1].revents && !copy(p[1].fd, p[0].fd))
			p[1].fd = -1;
	}
	waitpid(pid, &status, 0);
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
