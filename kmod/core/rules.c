// SPDX-License-Identifier: GPL-2.0
/*
 * Tables of access rules. A lookup costs one search of the tree for each length of
 * prefix in use, because a dump of the groups makes thousands under the node lock.
 */
#include <linux/bits.h>
#include <linux/slab.h>
#include <linux/string.h>
#include "core/rules.h"

static_assert(GROUP_NAME_MAX <= BITS_PER_TYPE(u64));

static struct gsk_rule *gsk_rule_of(const struct rb_node *node)
{
	return rb_entry_safe(node, struct gsk_rule, node);
}

static int gsk_rule_cmp(const struct gsk_rule *rule, const char *name,
			const char *source)
{
	return strcmp(rule->name, name) ?: strcmp(rule->source, source);
}

static bool gsk_rule_less(struct rb_node *a, const struct rb_node *b)
{
	const struct gsk_rule *other = gsk_rule_of(b);

	return gsk_rule_cmp(gsk_rule_of(a), other->name, other->source) < 0;
}

/* Return the first rule that does not precede @name and @source, or NULL. */
static struct gsk_rule *gsk_rules_from(const struct gsk_rules *rules,
				       const char *name, const char *source)
{
	const struct rb_node *node = rules->root.rb_node;
	struct gsk_rule *found = NULL;

	while (node) {
		if (gsk_rule_cmp(gsk_rule_of(node), name, source) < 0) {
			node = node->rb_right;
		} else {
			found = gsk_rule_of(node);
			node = node->rb_left;
		}
	}
	return found;
}

/* Return the rule with exactly this @name and @source, or NULL. */
struct gsk_rule *gsk_rules_find(const struct gsk_rules *rules, const char *name,
				const char *source)
{
	struct gsk_rule *rule = gsk_rules_from(rules, name, source);

	return rule && !gsk_rule_cmp(rule, name, source) ? rule : NULL;
}

/* Return the rule that follows @name and @source, or NULL. Empty strings give the first. */
struct gsk_rule *gsk_rules_after(const struct gsk_rules *rules,
				 const char *name, const char *source)
{
	struct gsk_rule *rule = gsk_rules_from(rules, name, source);

	if (rule && !gsk_rule_cmp(rule, name, source))
		return gsk_rule_of(rb_next(&rule->node));
	return rule;
}

/* Return the rule for @pattern, or NULL. The administrator's sorts first, and so wins. */
static const struct gsk_rule *gsk_rules_lookup(const struct gsk_rules *rules,
					       const char *pattern)
{
	const struct gsk_rule *rule = gsk_rules_from(rules, pattern, "");

	return rule && !strcmp(rule->name, pattern) ? rule : NULL;
}

/* Return the most specific rule that matches the group @name, or NULL. */
const struct gsk_rule *gsk_rules_match(const struct gsk_rules *rules,
				       const char *name)
{
	const struct gsk_rule *rule = NULL;
	char pattern[GROUP_NAME_MAX + 2];
	int len;

	if (!rules->n)
		return NULL;

	/* A name that ends with an asterisk must not pass for a prefix. */
	len = strscpy(pattern, name, GROUP_NAME_MAX + 1);
	if (len > 0 && name[len - 1] != '*')
		rule = gsk_rules_lookup(rules, name);

	for (; !rule && len >= 0; len--) {
		if (!(rules->prefix_lengths & BIT_ULL(len)))
			continue;
		pattern[len] = '*';
		pattern[len + 1] = '\0';
		rule = gsk_rules_lookup(rules, pattern);
	}
	return rule;
}

/* Return the length of the prefix of @rule, or more than any such length for a name. */
u32 gsk_rule_specificity(const struct gsk_rule *rule)
{
	u32 last = strlen(rule->name) - 1;

	return rule->name[last] == '*' ? last : GROUP_NAME_MAX;
}

/* Add @rule, whose name is not empty. Return the rule that it replaces, or NULL. */
struct gsk_rule *gsk_rules_insert(struct gsk_rules *rules,
				  struct gsk_rule *rule)
{
	struct gsk_rule *old = gsk_rules_find(rules, rule->name, rule->source);
	u32 specificity = gsk_rule_specificity(rule);

	if (old)
		gsk_rules_erase(rules, old);

	rb_add(&rule->node, &rules->root, gsk_rule_less);
	rules->n++;
	if (specificity < GROUP_NAME_MAX)
		rules->prefix_lengths |= BIT_ULL(specificity);
	return old;
}

/* Remove @rule, which the caller then frees. */
void gsk_rules_erase(struct gsk_rules *rules, struct gsk_rule *rule)
{
	rb_erase(&rule->node, &rules->root);
	rules->n--;
}

/* Free all rules of a table that nobody else can reach. */
void gsk_rules_free(struct gsk_rules *rules)
{
	struct gsk_rule *rule, *next;

	rbtree_postorder_for_each_entry_safe(rule, next, &rules->root, node)
		kfree(rule);
	*rules = (struct gsk_rules){};
}
