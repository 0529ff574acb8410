// SPDX-License-Identifier: GPL-2.0
/* The program gsock. It runs the nouns of cmd/, and hands the experimental ones over. */
#include <errno.h>
#include <sqlite3.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>
#include "experiments.h"
#include "program.h"

/* The name of the other program, and of its package. */
#define EXPERIMENTAL "gsock-experimental"

static const struct verb no_verbs[] = { {} };

EXPERIMENT(channel, no_verbs);
EXPERIMENT(file, no_verbs);
EXPERIMENT(flow, no_verbs);
EXPERIMENT(gossip, no_verbs);
EXPERIMENT(register, no_verbs);

/*
 * Return the noun that @line is meant to have, or NULL. The options of an experiment may precede
 * its noun, and are unknown here, so the parser may have taken the value of one for the noun.
 */
static const struct noun *meant_noun(const struct cmdline *line, char **argv)
{
	char **word;

	if (line->bad.error == OPTION_OK)
		return line->noun;

	for (word = argv + 1; *word; word++) {
		const struct noun *noun = find_noun(line->program, *word);

		if (noun && (noun == line->noun || !strcmp(noun->name, *word)))
			return noun;
	}
	return line->noun;
}

/* Execute the other program with the same arguments. Return the exit status if that fails. */
static int hand_over(struct cmd *cmd, const struct noun *noun, char **argv)
{
	char path[PATH_MAX];
	int err;

	execvp(program_companion(EXPERIMENTAL, path), argv);
	err = errno;

	cmd_set_name(cmd, noun->name, "");
	if (err == ENOENT)
		return cmd_error(cmd, EX_UNAVAILABLE,
				 "the experimental commands are not installed; "
				 "install the package " EXPERIMENTAL);
	return cmd_error(cmd, EX_UNAVAILABLE, "cannot run " EXPERIMENTAL ": %s",
			 strerror(err));
}

int main(int argc, char **argv)
{
	static struct cmdline line;
	static struct cmd cmd;
	const struct noun *noun;

	program_begin(&cmd, &line, argc, argv);
	noun = meant_noun(&line, argv);
	if (noun && noun->experimental)
		return hand_over(&cmd, noun, argv);

	/* Statistics take a mutex for each allocation, and nothing reads them. */
	sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
	return program_run(&cmd, &line);
}
