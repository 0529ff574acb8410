// SPDX-License-Identifier: GPL-2.0
/* The first steps of a command; see init.h. */
#include <fcntl.h>
#include <signal.h>
#include <stddef.h>
#include <unistd.h>
#include "init.h"

static void exit_on_signal(int sig)
{
	_exit(128 + sig);
}

void end_on_signals_as_init(void)
{
	static const int fatal[] = { SIGHUP,  SIGINT,  SIGQUIT,
				     SIGPIPE, SIGALRM, SIGTERM,
				     SIGUSR1, SIGUSR2, 0 };
	const int *sig;

	if (getpid() != 1)
		return;

	for (sig = fatal; *sig; sig++)
		if (signal(*sig, exit_on_signal) == SIG_IGN)
			signal(*sig, SIG_IGN);
}

bool reserve_standard_streams(void)
{
	int fd;

	for (fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
		int direction = fd == STDIN_FILENO ? O_WRONLY : O_RDONLY;

		if (fcntl(fd, F_GETFD) < 0 &&
		    open("/dev/null", direction | O_CLOEXEC) < 0)
			return false;
	}
	return true;
}
