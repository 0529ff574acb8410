// SPDX-License-Identifier: GPL-2.0
/* Access rules: their syntax, and the names of accounts; see rule.h. */
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include "rule.h"
#include "args.h"

/* A grant is "ROLE user|group ACCOUNT". */
#define GRANT_WORDS 3

static const struct {
	const char *word;
	int role;
} roles[] = {
	{ "owner", GSOCK_ROLE_OWNER },
	{ "member", GSOCK_ROLE_MEMBER },
	{ "client", GSOCK_ROLE_CLIENT },
	{ "reader", GSOCK_ROLE_READER },
};

const char *role_word(int role)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(roles); i++)
		if (roles[i].role == role)
			return roles[i].word;
	return "unknown";
}

int role_parse(const struct cmd *cmd, const char *word, int *role)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(roles); i++) {
		if (!strcmp(word, roles[i].word)) {
			*role = roles[i].role;
			return 0;
		}
	}
	return usage_error(
		cmd, "'%s' is not a role: owner, member, client or reader",
		word);
}

/* ---- names and prefixes ---- */

size_t pattern_specificity(const char *pattern)
{
	size_t last = strlen(pattern) - 1;

	return pattern[last] == '*' ? last : GROUP_NAME_MAX;
}

bool pattern_covers(const char *pattern, const char *name)
{
	size_t len = pattern_specificity(pattern);

	return !strncmp(pattern, name, len);
}

int pattern_parse(const struct cmd *cmd, const char *word,
		  char pattern[GROUP_NAME_MAX + 1])
{
	size_t len = strlen(word);
	bool quoted = cmd->file && len >= 2 && strchr("'\"", *word) &&
		      word[len - 1] == *word;
	char *text =
		check_alloc(quoted ? strndup(word + 1, len - 2) : strdup(word));
	const char *asterisk = strchr(text, '*');
	const char *bad = parse_group(text);

	if (!bad && asterisk && asterisk[1])
		bad = "has an asterisk before its end: only prefixes can match";
	if (!bad)
		strcpy(pattern, text);
	free(text);
	return bad ? usage_error(cmd, "'%s' %s", word, bad) : 0;
}

/* ---- rules ---- */

static int grant_parse(const struct cmd *cmd, char **words, int n,
		       struct grant *grant)
{
	int ret;

	ret = role_parse(cmd, words[0], &grant->role);
	if (ret)
		return ret;

	grant->is_group = n > 1 && !strcmp(words[1], "group");
	if (n < GRANT_WORDS || (!grant->is_group && strcmp(words[1], "user")))
		return usage_error(cmd,
				   "'%s' must be followed by 'user USER' or "
				   "'group GROUP'",
				   words[0]);

	if (!*words[2] || strlen(words[2]) >= ACCOUNT_MAX)
		return usage_error(cmd, "'%s' is not the name of a %s",
				   words[2], words[1]);
	strcpy(grant->account, words[2]);
	return 0;
}

int rule_parse(const struct cmd *cmd, struct rule *rule)
{
	int i, ret;

	if (!cmd->argc)
		return usage_error(cmd, "a name or prefix is missing");
	ret = pattern_parse(cmd, cmd->argv[0], rule->name);
	if (ret)
		return ret;

	for (i = 1; i < cmd->argc; i += GRANT_WORDS) {
		if (rule->n_grants == GRANTS_MAX)
			return usage_error(cmd,
					   "a rule has at most %d grants: use "
					   "a user group",
					   GRANTS_MAX);
		ret = grant_parse(cmd, cmd->argv + i, cmd->argc - i,
				  &rule->grants[rule->n_grants++]);
		if (ret)
			return ret;
	}
	return 0;
}

int grant_lookup(const struct grant *grant, uint32_t *id)
{
	char errbuf[PARSE_ERR_MAX];
	const struct passwd *user;
	const struct group *group;

	if (!parse_num(grant->account, 0, UINT32_MAX - 1, id, errbuf))
		return 0;

	errno = 0;
	if (grant->is_group) {
		group = getgrnam(grant->account);
		if (!group)
			return errno ? -errno : -ENOENT;
		*id = group->gr_gid;
		return 0;
	}

	user = getpwnam(grant->account);
	if (!user)
		return errno ? -errno : -ENOENT;
	*id = user->pw_uid;
	return 0;
}

/* Name the account @id in @grant, by its number unless a name leads back to that. */
static void grant_set_account(struct grant *grant, uint32_t id)
{
	const struct passwd *user = grant->is_group ? NULL : getpwuid(id);
	const struct group *group = grant->is_group ? getgrgid(id) : NULL;
	const char *name = "";
	uint32_t found;

	if (user)
		name = user->pw_name;
	if (group)
		name = group->gr_name;
	snprintf(grant->account, ACCOUNT_MAX, "%s", name);

	if (!*name || strpbrk(name, " \t#") || grant_lookup(grant, &found) ||
	    found != id)
		snprintf(grant->account, ACCOUNT_MAX, "%u", id);
}

void rule_from_rec(struct rule *rule, const struct gsock_rec *rec)
{
	const struct gsock_rec *nest = gsock_rec_nested(rec);

	rule->n_grants = 0;
	snprintf(rule->name, sizeof(rule->name), "%s",
		 gsock_rec_str(rec, GSOCK_A_RULE_NAME));
	snprintf(rule->source, sizeof(rule->source), "%s",
		 gsock_rec_str(rec, GSOCK_A_RULE_SOURCE));

	for (; nest && rule->n_grants < GRANTS_MAX;
	     nest = gsock_rec_next(nest)) {
		struct grant *grant = &rule->grants[rule->n_grants++];
		int attr = GSOCK_A_GRANT_UID;

		grant->role = gsock_rec_num(nest, GSOCK_A_GRANT_ROLE);
		grant->is_group = gsock_rec_has(nest, GSOCK_A_GRANT_GID);
		if (grant->is_group)
			attr = GSOCK_A_GRANT_GID;
		grant_set_account(grant, gsock_rec_num(nest, attr));
	}
}

void rule_print_grants(const struct rule *rule, FILE *f)
{
	const struct grant *grant;

	for (grant = rule->grants; grant < rule->grants + rule->n_grants;
	     grant++)
		fprintf(f, " %s %s %s", role_word(grant->role),
			grant->is_group ? "group" : "user", grant->account);
}

void rule_print(const struct rule *rule, FILE *f)
{
	/* The quotes protect a name that begins like a comment. */
	fprintf(f, "access add '%s'", rule->name);
	rule_print_grants(rule, f);
	fputc('\n', f);
}

/* The grants of a rule, with the numbers of their accounts. */
struct resolved_grants {
	int n;
	struct resolved_grant {
		const struct grant *grant;
		uint32_t id;
	} at[GRANTS_MAX];
};

/* Look each account up once. Like restore, omit those that this host does not know. */
static void resolve_grants(const struct rule *rule, struct resolved_grants *all)
{
	const struct grant *grant;
	uint32_t id;

	all->n = 0;
	for (grant = rule->grants; grant < rule->grants + rule->n_grants;
	     grant++)
		if (!grant_lookup(grant, &id))
			all->at[all->n++] =
				(struct resolved_grant){ grant, id };
}

static bool has_grant(const struct resolved_grants *all,
		      const struct resolved_grant *wanted)
{
	const struct resolved_grant *p;

	for (p = all->at; p < all->at + all->n; p++)
		if (p->id == wanted->id &&
		    p->grant->role == wanted->grant->role &&
		    p->grant->is_group == wanted->grant->is_group)
			return true;
	return false;
}

static bool has_grants(const struct resolved_grants *all,
		       const struct resolved_grants *wanted)
{
	int i;

	for (i = 0; i < wanted->n; i++)
		if (!has_grant(all, &wanted->at[i]))
			return false;
	return true;
}

bool rule_grants_equal(const struct rule *a, const struct rule *b)
{
	struct resolved_grants of_a, of_b;

	resolve_grants(a, &of_a);
	resolve_grants(b, &of_b);
	return has_grants(&of_a, &of_b) && has_grants(&of_b, &of_a);
}
