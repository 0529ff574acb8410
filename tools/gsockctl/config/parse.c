// SPDX-License-Identifier: GPL-2.0
/* The parser of statements, which is the only code that knows the syntax of the file. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "config/parse.h"
#include "args.h"
#include "key/file.h"
#include "key/ring.h"

#define BLANKS " \t\r"
#define COMMENT '#'

/* ---- the arguments of each statement; each function fills @cmd->statement ---- */

/* Most statements have no check that could be overridden. */
static int report_force(const struct cmd *cmd)
{
	return usage_error(cmd, "takes no option --force");
}

static int parse_node_set(struct cmd *cmd)
{
	if (cmd->force)
		return report_force(cmd);

	cmd->statement->type = STATEMENT_NODE_SET;
	return settings_parse(cmd, &cmd->statement->settings);
}

/* The keywords after an address. Only "bearer add" has more than the first. */
enum { KEYWORD_PORT, KEYWORD_DISCOVER, KEYWORD_DEV, BEARER_KEYWORDS };

/* Complete @addr with the value of the keyword @port, or with the default. */
static int parse_port(const struct cmd *cmd, const struct keyword *port,
		      struct inaddr *addr)
{
	uint32_t number = GSOCK_PORT_DEFAULT;
	int ret = 0;

	if (port->given && addr->port)
		return usage_error(cmd, "'port' is given twice");
	if (is_self(addr) && (port->given || addr->port))
		return usage_error(cmd, NAME_SELF " has the ports of its peer");
	if (addr->port)
		return 0;

	if (port->given)
		ret = args_num(cmd, "port", port->value, 1, UINT16_MAX,
			       &number);
	addr->port = number;
	return ret;
}

/* Parse one address, followed by the @n keywords @words. */
static int parse_endpoint(const struct cmd *cmd, struct keyword *words,
			  size_t n)
{
	struct inaddr *addr = &cmd->statement->addr[0];
	const char *bad;
	int ret;

	if (!cmd->argc)
		return usage_error(cmd, "an address is missing");
	bad = parse_addr(cmd->argv[0], addr);
	if (bad)
		return usage_error(cmd, "'%s' %s", cmd->argv[0], bad);
	cmd->statement->n_addrs = 1;

	ret = args_keywords(cmd, 1, words, n);
	if (ret)
		return ret;
	return parse_port(cmd, &words[KEYWORD_PORT], addr);
}

static int parse_bearer_add(struct cmd *cmd)
{
	struct keyword words[BEARER_KEYWORDS] = {
		[KEYWORD_PORT] = { .word = "port" },
		[KEYWORD_DISCOVER] = { .word = "discover" },
		[KEYWORD_DEV] = { .word = "dev", .value = "" },
	};
	struct bearer_opts *opts = &cmd->statement->opts;
	const char *dev;
	int ret;

	cmd->statement->type = STATEMENT_BEARER_ADD;
	ret = parse_endpoint(cmd, words, BEARER_KEYWORDS);
	if (ret)
		return ret;

	dev = words[KEYWORD_DEV].value;
	if (strlen(dev) >= sizeof(opts->dev))
		return usage_error(cmd, "dev: '%s' is longer than 15 bytes",
				   dev);
	strcpy(opts->dev, dev);

	if (!words[KEYWORD_DISCOVER].given)
		return 0;
	return args_bool(cmd, "discover", words[KEYWORD_DISCOVER].value,
			 &opts->discover);
}

static int parse_bearer_del(struct cmd *cmd)
{
	struct keyword port = { .word = "port" };

	if (cmd->force)
		return report_force(cmd);

	cmd->statement->type = STATEMENT_BEARER_DEL;
	return parse_endpoint(cmd, &port, 1);
}

static int parse_peer_add(struct cmd *cmd)
{
	struct statement *statement = cmd->statement;
	char errbuf[PARSE_ERR_MAX];
	const char *bad;
	int i, at;

	if (cmd->force)
		return report_force(cmd);
	if (!cmd->argc)
		return usage_error(cmd, "an address is missing");

	statement->type = STATEMENT_PEER_ADD;
	statement->n_addrs = ADDRS_MAX;
	bad = parse_addrs(cmd->argc, cmd->argv, statement->addr,
			  &statement->n_addrs, &at, errbuf);
	if (bad)
		return usage_error(cmd, "'%s' %s", cmd->argv[at], bad);

	for (i = 0; i < statement->n_addrs; i++)
		if (!statement->addr[i].port)
			statement->addr[i].port = GSOCK_PORT_DEFAULT;
	return 0;
}

static int parse_peer_del(struct cmd *cmd)
{
	struct keyword port = { .word = "port" };

	if (cmd->force)
		return report_force(cmd);

	cmd->statement->type = STATEMENT_PEER_DEL;
	return parse_endpoint(cmd, &port, 1);
}

/* Return true if @word names a file. A mistyped id, or a part of a secret, does not. */
static bool names_key_file(const char *word)
{
	bool hexadecimal = !word[strspn(word, "0123456789abcdefABCDEF")];

	return !hexadecimal && strcmp(word, "none");
}

static int parse_key(struct cmd *cmd, enum statement_type type)
{
	struct statement *statement = cmd->statement;
	bool may_be_file = !cmd->file && type != STATEMENT_KEY_DEL;
	int ret;

	statement->type = type;
	ret = args_count(cmd, 1, 1, "a key");
	if (ret)
		return ret;

	if (may_be_file && names_key_file(cmd->argv[0])) {
		statement->key_file = cmd->argv[0];
		return 0;
	}
	/* The argument is not printed, because it may be a part of a secret. */
	if (!key_parse(cmd->argv[0], &statement->key))
		return usage_error(cmd, "the key must be given by its id of 8 "
					"hexadecimal digits");
	if (statement->key == GSOCK_KEY_NONE && type != STATEMENT_KEY_USE)
		return usage_error(cmd, "none is no key: encryption is turned "
					"on and off with key use");
	return 0;
}

static int parse_key_add(struct cmd *cmd)
{
	return parse_key(cmd, STATEMENT_KEY_ADD);
}

static int parse_key_use(struct cmd *cmd)
{
	return parse_key(cmd, STATEMENT_KEY_USE);
}

static int parse_key_del(struct cmd *cmd)
{
	return parse_key(cmd, STATEMENT_KEY_DEL);
}

static int parse_access_add(struct cmd *cmd)
{
	cmd->statement->type = STATEMENT_ACCESS_ADD;
	return rule_parse(cmd, &cmd->statement->rule);
}

static int parse_access_del(struct cmd *cmd)
{
	int ret = args_count(cmd, 1, 1, "a name or prefix");

	if (ret)
		return ret;
	cmd->statement->type = STATEMENT_ACCESS_DEL;
	return rule_parse(cmd, &cmd->statement->rule);
}

/* ---- nouns and verbs ---- */

static const struct verb node_verbs[] = {
	{ .name = "set", .run = parse_node_set },
	{},
};

static const struct verb bearer_verbs[] = {
	{ .name = "add", .run = parse_bearer_add },
	{ .name = "del", .run = parse_bearer_del, .destructive = true },
	{},
};

static const struct verb peer_verbs[] = {
	{ .name = "add", .run = parse_peer_add },
	{ .name = "del", .run = parse_peer_del, .destructive = true },
	{},
};

static const struct verb key_verbs[] = {
	{ .name = "add", .run = parse_key_add },
	{ .name = "use", .run = parse_key_use },
	{ .name = "del", .run = parse_key_del, .destructive = true },
	{},
};

static const struct verb access_verbs[] = {
	{ .name = "add", .run = parse_access_add },
	{ .name = "del", .run = parse_access_del, .destructive = true },
	{},
};

static const struct noun nouns[] = {
	{ .name = "node", .verbs = node_verbs },
	{ .name = "bearer", .verbs = bearer_verbs },
	{ .name = "peer", .verbs = peer_verbs },
	{ .name = "key", .verbs = key_verbs },
	{ .name = "access", .verbs = access_verbs },
};

static const struct program grammar = {
	.nouns = nouns,
	.n_nouns = sizeof(nouns) / sizeof(nouns[0]),
};

/* Parse the statement with these two first words, and with the arguments of @cmd. */
static int parse_statement(struct cmd *cmd, const char *noun_word,
			   const char *verb_word, struct statement *statement)
{
	const struct noun *noun = find_noun(&grammar, noun_word);
	const struct words names = noun_words(&grammar);
	const struct verb *verb;
	const char *full;
	int ret;

	if (!noun)
		return unknown_word(cmd, &names, noun_word, "noun");

	verb = find_verb(noun, verb_word);
	cmd_set_name(cmd, noun->name, verb ? verb->name : verb_word);
	full = refused_abbreviation(&grammar, noun, verb_word);
	if (!verb && full)
		return usage_error(cmd, WRITE_IN_FULL, full);
	if (!verb)
		return usage_error(
			cmd,
			"not allowed in a file: only node set, key use, and "
			"add and del of a key, bearer, peer or access rule "
			"are");

	*statement = (struct statement){ .force = cmd->force };
	cmd->statement = statement;
	ret = verb->run(cmd);
	cmd->statement = NULL;
	return ret;
}

int statement_parse_command(struct cmd *cmd, struct statement *statement)
{
	/* To the model, a command is line 1. Without a file, messages have no number. */
	cmd->line = 1;
	return parse_statement(cmd, cmd->noun->name, cmd->verb->name,
			       statement);
}

bool statement_has_name(const struct statement *statement)
{
	int i;

	for (i = 0; i < statement->n_addrs; i++)
		if (*statement->addr[i].name)
			return true;
	return false;
}

/* ---- lines ---- */

int check_no_secret(const struct cmd *cmd, char **words, int n)
{
	int i;

	for (i = 0; i < n; i++)
		if (keyfile_is_secret(words[i]))
			return usage_error(
				cmd,
				"a secret key is accepted only in a key file, "
				"because other users may see %s: generate a "
				"new key, and name its id",
				cmd->file ? "this file" : "a command line");
	return 0;
}

bool text_has_statement(const char *text)
{
	for (;;) {
		text += strspn(text, BLANKS "\n");
		if (*text != COMMENT)
			return *text;
		text += strcspn(text, "\n");
	}
}

/* Split @text into @words, up to a comment. Return their number. */
static int split_words(char *text, char **words)
{
	int n = 0;

	while (text) {
		char *word = strsep(&text, BLANKS);
		bool names_cluster = n && !strcmp(words[n - 1], "cluster");

		/* A cluster's name may begin like a comment. */
		if (*word == COMMENT && !names_cluster)
			break;
		if (*word)
			words[n++] = word;
	}
	return n;
}

static int parse_words(struct cmd *cmd, char **words, int n,
		       struct statement *statement)
{
	int ret;

	ret = check_no_secret(cmd, words, n);
	if (ret)
		return ret;

	/* Of the options, a file has only this one, as the last word. */
	cmd->force = n > 1 && !strcmp(words[n - 1], "--force");
	if (cmd->force)
		n--;

	if (n == 1)
		return parse_statement(cmd, words[0], "", statement);
	cmd->argc = n - 2;
	cmd->argv = words + 2;
	return parse_statement(cmd, words[0], words[1], statement);
}

int statement_parse_line(struct cmd *cmd, char *text,
			 struct statement *statement)
{
	/* Each word but the last takes at least two bytes. */
	size_t capacity = strlen(text) / 2 + 1;
	char **words = check_alloc(calloc(capacity, sizeof(*words)));
	int n = split_words(text, words);
	int ret = 0;

	cmd_set_name(cmd, "", "");
	statement->type = STATEMENT_NONE;
	if (n)
		ret = parse_words(cmd, words, n, statement);

	cmd->argc = 0;
	cmd->argv = NULL;
	free(words);
	return ret;
}
