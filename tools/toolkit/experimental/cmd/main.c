// SPDX-License-Identifier: GPL-2.0
/* The program gsock-experimental, which gsock executes for the nouns of this folder. */
#include <sys/prctl.h>
#include "program.h"

int main(int argc, char **argv)
{
	static struct cmdline line;
	static struct cmd cmd;

	/* Users have started "gsock", and look for that with ps(1) and pkill(1). */
	prctl(PR_SET_NAME, "gsock");

	program_begin(&cmd, &line, argc, argv);
	return program_run(&cmd, &line);
}
