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

/* Return the experimental noun of @line, whose words are @argv, or NULL. */
static const struct noun *experiment_of(const struct cmdline *line, char **argv)
{
	bool may_be_hidden = line->begins_with_option && !line->verb_named &&
			     line->bad.error != OPTION_OK;
	char **word;

	if (line->noun && line->noun->experimental)
		return line->noun;

	/* Its options are unknown here, so the value of one may have been taken for the noun. */
	for (word = argv + 1; may_be_hidden && *word; word++) {
		const struct noun *noun = find_noun(line->program, *word);

		if (noun && noun->experimental && !strcmp(noun->name, *word))
			return noun;
	}
	return NULL;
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
	noun = experiment_of(&line, argv);
	if (noun)
		return hand_over(&cmd, noun, argv);

	/* Statistics take a mutex for each allocation, and nothing reads them. */
	sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
	return program_run(&cmd, &line);
}
