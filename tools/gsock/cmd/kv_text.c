// SPDX-License-Identifier: GPL-2.0
/* gsock kv: operations from the command line, and from the text of a transaction. */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "kv.h"

#define BLANKS " \t"

char *kv_read_input(const struct cmd *cmd, size_t max, size_t *len)
{
	char *text = check_alloc(malloc(max + 1));

	*len = fread(text, 1, max + 1, stdin);
	if (ferror(stdin))
		exit(cmd_error(cmd, EXIT_REFUSED,
			       "cannot read standard input: %m"));
	if (*len > max)
		exit(cmd_error(cmd, EXIT_USAGE,
			       "the input is longer than %zu bytes", max));

	text[*len] = 0;
	return text;
}

struct gsock_kv_op kv_make_op(const struct cmd *cmd, int type, const char *key,
			      const char *word)
{
	struct gsock_kv_op op = { type, .key = key };
	char *end;

	op.flags = cmd_opt(cmd, "prefix") ? GSOCK_KV_PREFIX : 0;
	op.lease = cmd_num(cmd, "lease", 1, INT64_MAX, 0);
	op.num = cmd_time(cmd, "ttl", 0);
	if (!op.num && cmd_opt(cmd, "ttl"))
		exit(cmd_error(cmd, EXIT_USAGE, "--ttl must not be 0"));

	/* @word is a value, except for the two types that take a number. */
	if (type != GSOCK_KV_ADD && type != GSOCK_KV_IF_VERSION) {
		op.value = word;
		op.len = word ? strlen(word) : 0;
		return op;
	}

	errno = 0;
	op.num = strtoll(word, &end, 10);
	if (errno || end == word || end[strspn(end, BLANKS)])
		exit(cmd_error(cmd, EXIT_USAGE, "'%s' is not a 64-bit integer",
			       word));
	return op;
}

/* The parser's place in the text of a transaction. */
struct line {
	const struct cmd *cmd;
	unsigned int number;
	char *rest;
};

static void expect(const struct line *l, bool found, const char *what)
{
	if (!found)
		exit(cmd_error(l->cmd, EXIT_USAGE, "line %u: expected %s",
			       l->number, what));
}

/* Take a word and the one blank after it. Return "" at the end of the line. */
static char *next_word(struct line *l)
{
	char *word = l->rest + strspn(l->rest, BLANKS);

	l->rest = word + strcspn(word, BLANKS);
	if (*l->rest)
		*l->rest++ = 0;
	return word;
}

/* Replace each \xNN in place, and return the new length. */
static size_t unescape(const struct line *l, char *text)
{
	unsigned char *from = (unsigned char *)text;
	size_t len = 0;

	for (; *from; from++, len++) {
		if (*from != '\\') {
			text[len] = *from;
			continue;
		}
		expect(l,
		       from[1] == 'x' && isxdigit(from[2]) && isxdigit(from[3]),
		       "\\xNN after a backslash, which itself is \\x5c");
		text[len] = strtol((char[]){ from[2], from[3], 0 }, NULL, 16);
		from += 3;
	}
	text[len] = 0;
	return len;
}

/* Make an operation from @key, the rest of the line, and the options in @cmd. */
static struct gsock_kv_op end_op(struct line *l, const struct cmd *cmd,
				 int type, char *key)
{
	size_t len = unescape(l, key);
	struct gsock_kv_op op;

	expect(l, len && len == strlen(key), "a key without null bytes");
	if (type == GSOCK_KV_GET || type == GSOCK_KV_DEL)
		expect(l, !*next_word(l), "nothing after the key");

	op = kv_make_op(cmd, type, key, l->rest);
	if (op.len)
		op.len = unescape(l, l->rest);
	return op;
}

static struct gsock_kv_op parse_comparison(struct line *l)
{
	char *key = next_word(l), *field = next_word(l), *sign = next_word(l);
	bool version = !strcmp(field, "version"), equal = !strcmp(sign, "=");
	struct gsock_kv_op op;

	expect(l, version || !strcmp(field, "value"),
	       "version or value after the key");
	expect(l, equal || !strcmp(sign, "!="), "= or !=");

	op = end_op(l, l->cmd,
		    version ? GSOCK_KV_IF_VERSION : GSOCK_KV_IF_VALUE, key);
	op.flags = equal ? 0 : GSOCK_KV_NOT;
	return op;
}

static bool takes_option(int type, const char *option)
{
	if (type == GSOCK_KV_PUT)
		return !strcmp(option, "--ttl") || !strcmp(option, "--lease");
	return type != GSOCK_KV_ADD && !strcmp(option, "--prefix");
}

static struct gsock_kv_op parse_operation(struct line *l, const char *verb)
{
	static const char *const verbs[] = { "get", "put", "del", "add" };
	int type = GSOCK_KV_GET;
	char *word = next_word(l);
	struct given given[2] = {};
	struct cmd cmd = *l->cmd;
	struct opt opt = {};

	while (type <= GSOCK_KV_ADD && strcmp(verb, verbs[type - GSOCK_KV_GET]))
		type++;
	expect(l, type <= GSOCK_KV_ADD, "if, else, get, put, del or add");

	/* An option on the line is parsed as if it were on the command line. */
	cmd.given = given;
	if (!strncmp(word, "--", 2)) {
		opt.name = word + 2;
		expect(l, takes_option(type, word),
		       "--ttl or --lease with put, --prefix with get or del");
		given->opt = &opt;
		given->value = type == GSOCK_KV_PUT ? next_word(l) : "";
		word = next_word(l);
		expect(l, strncmp(word, "--", 2), "a key after one option");
	}
	return end_op(l, &cmd, type, word);
}

size_t kv_parse_txn(const struct cmd *cmd, char *text,
		    struct gsock_kv_op ops[GSOCK_KV_OPS_MAX])
{
	struct line l = { cmd, 1 };
	unsigned int branch = 0;
	bool comparing = true;
	size_t n = 0;
	char *word;

	for (; (l.rest = strsep(&text, "\n")); l.number++) {
		word = next_word(&l);
		if (!*word || *word == '#')
			continue;

		if (strcmp(word, "if"))
			comparing = false;
		if (!strcmp(word, "else")) {
			expect(&l, !branch && !*next_word(&l),
			       "one else, on a line of its own");
			branch = GSOCK_KV_ELSE;
			continue;
		}

		expect(&l, comparing || strcmp(word, "if"),
		       "all comparisons before the operations");
		expect(&l, n < GSOCK_KV_OPS_MAX, "at most 1,000 operations");
		if (comparing)
			ops[n] = parse_comparison(&l);
		else
			ops[n] = parse_operation(&l, word);
		ops[n++].flags |= branch;
	}
	return n;
}
