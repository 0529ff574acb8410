// SPDX-License-Identifier: GPL-2.0
/* Help texts and completions, from the tables of nouns, verbs and options. */
#include <stdio.h>
#include "help.h"

static void help_opts(const struct opt *o)
{
	int width;

	for (; o && o->name; o++) {
		width = o->letter ? printf("    -%c, ", o->letter) :
				    printf("        ");
		width += printf("--%s %s", o->name, o->value ?: "");
		printf("%*s %s\n", width < 29 ? 29 - width : 0, "", o->what);
	}
}

static void help_verb(const struct noun *n, const struct verb *v)
{
	printf("gsock %s%s%s%s%s%s %s\n    %s\n", n->name,
	       n->subject ? " " : "", n->subject ?: "", *v->name ? " " : "",
	       v->name, v->opts ? " [OPTION]..." : "", v->syntax, v->what);
	help_opts(v->opts);
	putchar('\n');
}

void help(const struct cmd *cmd, bool named)
{
	const struct noun *n = cmd->noun;
	const struct verb *v;

	if (n) {
		for (v = n->verbs; v->run; v++)
			if (!named || v == cmd->verb)
				help_verb(n, v);
	} else {
		puts("Usage: gsock NOUN ARGUMENT...\n\nNouns:");
		for_each_noun(n)
			printf("    %-10s %s\n", n->name, n->what);
		putchar('\n');
	}
	puts("Options of all commands:");
	help_opts(common_opts);
	if (cmd->noun)
		printf("\nSee gsock-%s(1).\n", cmd->noun->name);
	else
		puts("\nSee 'gsock NOUN --help', and gsock(1).");
}

static void complete_opts(const struct opt *o)
{
	for (; o && o->name; o++)
		printf("--%s\n", o->name);
}

void complete(const struct cmd *cmd, bool past_verb)
{
	const struct noun *n = cmd->noun;
	const struct verb *v;

	if (!n) {
		for_each_noun(n)
			puts(n->name);
	} else if (!past_verb && (cmd->subject || !n->subject)) {
		for (v = n->verbs; v->run; v++)
			if (*v->name)
				puts(v->name);
	}
	complete_opts(cmd->verb ? cmd->verb->opts : NULL);
	complete_opts(common_opts);
}
