/* SPDX-License-Identifier: GPL-2.0 */
/* The administrator's access rules in the model of the configuration. */
#ifndef GSOCKCTL_CONFIG_RULES_H
#define GSOCKCTL_CONFIG_RULES_H

#include "rule.h"

/**
 * struct rule_edit - a rule, and its pending change
 * @rule: the rule
 * @line: the line that adds, replaces or deletes it; 0 if there is none
 * @exists: the kernel has a rule of that name
 * @deleted: @line deletes it
 */
struct rule_edit {
	struct rule rule;
	int line;
	bool exists;
	bool deleted;
};

/* The rules of the kernel that have no source, and those that statements add. */
struct rules {
	struct rule_edit *at;
	int n;
};

#define for_each_edit(edit, rules) \
	for (edit = (rules)->at; edit < (rules)->at + (rules)->n; edit++)

/* How rules_apply() treats the rules that no line names, and unknown accounts. */
enum {
	/* Delete those rules. */
	RULES_REPLACE = 1,
	/* Omit the grants of accounts that this host lacks, with a warning. */
	RULES_SHARED = 2,
	/* Likewise if the lookup fails. */
	RULES_BOOT = 4,
};

/* Read the kernel's rules into the zeroed @rules. Return 0 or -errno. */
int rules_read(struct rules *rules, struct gsock_ctx *ctx);
void rules_free(struct rules *rules);
/* Return the entry for the name or prefix @name, or NULL. */
struct rule_edit *rules_find(const struct rules *rules, const char *name);
/* Print the statements that recreate the rules that were read. */
void rules_print(const struct rules *rules, FILE *f);

/* The following return 0, or print an error and return the exit status. */

/* Apply the statement @cmd to the model. */
int rules_add(const struct cmd *cmd, struct rules *rules,
	      const struct rule *rule);
int rules_del(const struct cmd *cmd, struct rules *rules, const char *name);
/* Check that rules_apply() would find the accounts. @flags are RULES_*. */
int rules_check(struct cmd cmd, const struct rules *rules, int flags);
/* Make the changes in the kernel, and add their number to *@changes. */
int rules_apply(struct cmd cmd, struct gsock_ctx *ctx, struct rules *rules,
		int flags, int *changes);
/* Add or replace the one @rule in the kernel. */
int rule_send(const struct cmd *cmd, struct gsock_ctx *ctx,
	      const struct rule *rule, int flags);

#endif /* GSOCKCTL_CONFIG_RULES_H */
