/* SPDX-License-Identifier: GPL-2.0 */
/* An access rule, in the words of the configuration and as the kernel has it. */
#ifndef GSOCKCTL_RULE_H
#define GSOCKCTL_RULE_H

#include <stdio.h>
#include "gsockctl.h"

/* The kernel's limits. */
#define RULES_MAX 1024
#define GRANTS_MAX 32

#define ACCOUNT_MAX 64

/* The enum gsock_role @role for a user or user group, by its name or number. */
struct grant {
	int role;
	bool is_group;
	char account[ACCOUNT_MAX];
};

/**
 * struct rule - the roles for a name, or for all names with a prefix
 * @name: the name, or the prefix and an asterisk
 * @source: the program that maintains the rule; "" for the administrator
 * @n_grants: entries in @grants
 * @grants: the roles of accounts. Root needs none
 */
struct rule {
	char name[GROUP_NAME_MAX + 1];
	char source[GROUP_NAME_MAX + 1];
	int n_grants;
	struct grant grants[GRANTS_MAX];
};

/* Return the word for a role that can be granted. */
const char *role_word(int role);
/* Return true if @pattern, the name of a rule, matches all that @name does. */
bool pattern_covers(const char *pattern, const char *name);
/* Return a number that is higher for the more specific of two patterns. */
size_t pattern_specificity(const char *pattern);

/* Fill @rule from a record of gsock_rule_list(), with this host's names of accounts. */
void rule_from_rec(struct rule *rule, const struct gsock_rec *rec);
/* Print the grants of @rule as in a statement, each after a blank. */
void rule_print_grants(const struct rule *rule, FILE *f);
/* Print the statement that adds @rule. */
void rule_print(const struct rule *rule, FILE *f);
/* Return true if @a and @b give each account that this host knows the same role. */
bool rule_grants_equal(const struct rule *a, const struct rule *b);
/* Set *@id for the account of @grant. Return 0, -ENOENT, or the error of the lookup. */
int grant_lookup(const struct grant *grant, uint32_t *id);

/* The following return 0, or print an error and return the exit status. */

/* Parse @word as a name or prefix. A file may have it in quotes, as a shell needs. */
int pattern_parse(const struct cmd *cmd, const char *word,
		  char pattern[GROUP_NAME_MAX + 1]);
/* Parse "owner", "member", "client" or "reader" as a GROUP_ROLE_*. */
int role_parse(const struct cmd *cmd, const char *word, int *role);
/* Parse the arguments of @cmd as "NAME [ROLE user|group ACCOUNT]...". */
int rule_parse(const struct cmd *cmd, struct rule *rule);

#endif /* GSOCKCTL_RULE_H */
