// SPDX-License-Identifier: GPL-2.0
/* Give process 1 the default actions of signals; see init.h. */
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
