/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_CORE_RULES_H
#define GSK_CORE_RULES_H

#include <linux/rbtree.h>
#include <linux/uidgid.h>
#include <linux/group.h>
#include "gpe_access.h"

/* Rules of a node, and grants of a rule or of a container. */
#define GSK_RULES_MAX 1024
#define GSK_GRANTS_MAX 32

/* The enum gpe_role @role for the user or, with @is_group, the user group @id. */
struct gsk_grant {
	u32 id; /* in the initial user namespace */
	bool is_group;
	u8 role;
};

/**
 * struct gsk_rule - the roles for a name, or for all names with a prefix
 * @node: in a struct gsk_rules, by @name and then by @source
 * @name: the name, or the prefix and an asterisk
 * @source: the program that maintains the rule; empty for the administrator
 * @role: in the table of a container, the enum gpe_role of all its processes
 * @n_grants: entries in @grants
 * @grants: in the table of a node, the roles of its accounts
 *
 * A rule is constant while it is in a table.
 */
struct gsk_rule {
	struct rb_node node;
	char name[GROUP_NAME_MAX + 1];
	char source[GROUP_NAME_MAX + 1];
	u8 role;
	u32 n_grants;
	struct gsk_grant grants[];
};

/**
 * struct gsk_rules - a table of rules, under the lock of its node; zeroed if empty
 * @root: the rules
 * @n: their number
 * @prefix_lengths: bit i is set if the table has had a prefix of i characters
 */
struct gsk_rules {
	struct rb_root root;
	u32 n;
	u64 prefix_lengths;
};

struct gsk_rule *gsk_rules_find(const struct gsk_rules *rules, const char *name,
				const char *source);
struct gsk_rule *gsk_rules_after(const struct gsk_rules *rules,
				 const char *name, const char *source);
const struct gsk_rule *gsk_rules_match(const struct gsk_rules *rules,
				       const char *name);
u32 gsk_rule_specificity(const struct gsk_rule *rule);
struct gsk_rule *gsk_rules_insert(struct gsk_rules *rules,
				  struct gsk_rule *rule);
void gsk_rules_erase(struct gsk_rules *rules, struct gsk_rule *rule);
void gsk_rules_free(struct gsk_rules *rules);

#endif /* GSK_CORE_RULES_H */
