// SPDX-License-Identifier: GPL-2.0
/*
 * json_check [PATH]: validate a sequence of JSON values (RFC 8259) on standard
 * input. With a PATH such as nodes.0.id, print the scalar at that path in each
 * value that has one. The parser is independent of json-c, which gsockctl uses,
 * so that it also detects errors of that library.
 */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEPTH_MAX 32
#define TEXT_MAX (16 << 20)

static char *text;
static const char *p, *end;

static void fail(const char *reason)
{
	fprintf(stderr, "json_check: byte %zu: %s\n", (size_t)(p - text),
		reason);
	exit(1);
}

static void skip_space(void)
{
	while (p < end && strchr(" \t\r\n", *p))
		p++;
}

static void expect(char c)
{
	skip_space();
	if (p == end || *p != c)
		fail("unexpected character");
	p++;
}

static bool accept_char(char c)
{
	skip_space();
	if (p == end || *p != c)
		return false;
	p++;
	return true;
}

/* Parse a string. Set @start to its contents, and return their length. */
static size_t string(const char **start)
{
	expect('"');
	for (*start = p; p < end && *p != '"'; p++) {
		if ((unsigned char)*p < 0x20)
			fail("control character in a string");
		if (*p != '\\')
			continue;
		if (++p == end || !strchr("\"\\/bfnrtu", *p))
			fail("bad escape");
		if (*p == 'u' && (end - p < 5 ||
				  strspn(p + 1, "0123456789abcdefABCDEF") < 4))
			fail("bad \\u escape");
	}
	if (p == end)
		fail("unterminated string");
	p++;
	return p - 1 - *start;
}

static void digits(void)
{
	if (p == end || *p < '0' || *p > '9')
		fail("digit expected");
	while (p < end && *p >= '0' && *p <= '9')
		p++;
}

static void number(void)
{
	if (*p == '-')
		p++;
	if (p < end && *p == '0')
		p++;
	else
		digits();
	if (p < end && *p == '.') {
		p++;
		digits();
	}
	if (p < end && (*p == 'e' || *p == 'E')) {
		p++;
		if (p < end && (*p == '+' || *p == '-'))
			p++;
		digits();
	}
}

static void literal(void)
{
	static const char *const literals[] = { "true", "false", "null" };
	size_t i, n;

	for (i = 0; i < 3; i++) {
		n = strlen(literals[i]);
		if ((size_t)(end - p) >= n && !memcmp(p, literals[i], n)) {
			p += n;
			return;
		}
	}
	fail("value expected");
}

/* Return the rest of @path after @key, or NULL if @path begins with another key. */
static const char *subpath(const char *path, const char *key, size_t len)
{
	if (!path || strncmp(path, key, len))
		return NULL;
	if (path[len] == '.')
		return path + len + 1;
	return path[len] ? NULL : path + len;
}

static void value(int depth, const char *path);

static void container(int depth, const char *path, char closer)
{
	const char *start;
	char key[16];
	size_t i, len;

	if (accept_char(closer))
		return;
	for (i = 0; !i || accept_char(','); i++) {
		if (closer == '}') {
			len = string(&start);
			expect(':');
		} else {
			len = snprintf(key, sizeof(key), "%zu", i);
			start = key;
		}
		value(depth, subpath(path, start, len));
	}
	expect(closer);
}

static void value(int depth, const char *path)
{
	const char *start;
	size_t len;

	if (depth > DEPTH_MAX)
		fail("too deep");
	if (accept_char('{')) {
		container(depth + 1, path, '}');
		return;
	}
	if (accept_char('[')) {
		container(depth + 1, path, ']');
		return;
	}
	skip_space();
	start = p;
	if (p < end && *p == '"') {
		len = string(&start);
	} else {
		if (p < end && (*p == '-' || (*p >= '0' && *p <= '9')))
			number();
		else
			literal();
		len = p - start;
	}
	if (path && !*path)
		printf("%.*s\n", (int)len, start);
}

int main(int argc, char **argv)
{
	size_t n;

	text = malloc(TEXT_MAX);
	if (!text)
		return 1;
	n = fread(text, 1, TEXT_MAX, stdin);
	p = text;
	end = text + n;
	skip_space();
	if (p == end)
		fail("no input");
	for (; p < end; skip_space())
		value(0, argc > 1 ? argv[1] : NULL);
	return 0;
}
