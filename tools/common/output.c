// SPDX-License-Identifier: GPL-2.0
/* Output that gsockctl and gsock share: JSON, escaped text and tables. */
#define _GNU_SOURCE
#include <err.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "output.h"
#include "parse.h"

void *check_alloc(void *p)
{
	if (!p)
		errx(EXIT_FAILURE, "out of memory");
	return p;
}

/* ---- JSON ---- */

struct json_object *json_id(uint64_t num)
{
	char buf[24];

	snprintf(buf, sizeof(buf), "%" PRIu64, num);
	return json_object_new_string(buf);
}

struct json_object *json_num(uint64_t num)
{
	return num > 1ULL << 53 ? json_id(num) : json_object_new_uint64(num);
}

static bool is_utf8(const unsigned char *p, size_t len)
{
	const unsigned char *end = p + len;
	size_t n;

	for (; p < end; p += n) {
		n = utf8_len(p, end);
		if (!n)
			return false;
	}
	return true;
}

void json_bytes(struct json_object *obj, const void *data, size_t len)
{
	static const char digits[] = "0123456789abcdef";
	const unsigned char *p = data;
	char *hex;
	size_t i;

	if (is_utf8(p, len)) {
		json_object_object_add(obj, "text",
				       json_object_new_string_len(data, len));
		return;
	}
	hex = check_alloc(malloc(2 * len + 1));
	for (i = 0; i < len; i++) {
		hex[2 * i] = digits[p[i] >> 4];
		hex[2 * i + 1] = digits[p[i] & 15];
	}
	json_object_object_add(obj, "hex",
			       json_object_new_string_len(hex, 2 * len));
	free(hex);
}

/* json-c does not escape DEL and U+0080 to U+009f, which are controls to a terminal. */
static void json_print(struct json_object *obj, int flags)
{
	const unsigned char *p =
		check_alloc((char *)json_object_to_json_string_ext(
			obj, flags | JSON_C_TO_STRING_NOSLASHESCAPE));

	for (; *p; p++) {
		if (*p == 0x7f)
			printf("\\u%04x", *p);
		else if (*p == 0xc2 && p[1] >= 0x80 && p[1] < 0xa0)
			printf("\\u%04x", *++p);
		else
			putchar(*p);
	}
	putchar('\n');
	json_object_put(obj);
}

void json_show(struct json_object *obj)
{
	json_print(obj, JSON_C_TO_STRING_PRETTY);
}

void json_line(struct json_object *obj)
{
	json_print(obj, JSON_C_TO_STRING_PLAIN);
}

/* ---- text ---- */

const char *ago_text(uint64_t ms, char *buf)
{
	if (ms < 5000)
		snprintf(buf, AGO_TEXT_MAX, "%" PRIu64 " ms", ms);
	else
		snprintf(buf, AGO_TEXT_MAX, "%" PRIu64 " s", ms / 1000);
	return buf;
}

void print_safe(const void *data, size_t len)
{
	const unsigned char *p = data, *end = p + len;
	size_t n;

	for (; p < end; p += n) {
		n = utf8_len(p, end);
		/* Terminals interpret U+0080 to U+009f as control characters. */
		if (!n || (*p < 0x20 && *p != '\t') || *p == 0x7f ||
		    (*p == 0xc2 && p[1] < 0xa0)) {
			printf("\\x%02x", *p);
			n = 1;
		} else {
			fwrite(p, 1, n, stdout);
		}
	}
}

/* ---- tables ---- */

/**
 * struct table - a text table
 * @columns: cells per row
 * @n: cells filled
 * @capacity: cells allocated
 * @cell: the cells, in row-major order
 */
struct table {
	unsigned int columns;
	size_t n;
	size_t capacity;
	char **cell;
};

struct table *table_new(unsigned int columns)
{
	struct table *t = check_alloc(calloc(1, sizeof(*t)));

	t->columns = columns;
	return t;
}

void table_cell(struct table *t, const char *fmt, ...)
{
	va_list args;
	int n;

	if (t->n == t->capacity) {
		t->capacity = t->capacity ? 2 * t->capacity : 64;
		t->cell = check_alloc(
			realloc(t->cell, t->capacity * sizeof(*t->cell)));
	}
	va_start(args, fmt);
	n = vasprintf(&t->cell[t->n], fmt, args);
	va_end(args);
	check_alloc(n < 0 ? NULL : t->cell[t->n]);
	t->n++;
}

void table_free(struct table *t)
{
	size_t i;

	for (i = 0; i < t->n; i++)
		free(t->cell[i]);
	free(t->cell);
	free(t);
}

/* Return true if all cells after cell @i in its row are empty. */
static bool table_rest_empty(const struct table *t, size_t i)
{
	for (; (i + 1) % t->columns; i++)
		if (*t->cell[i + 1])
			return false;
	return true;
}

static size_t table_width(const struct table *t, unsigned int column)
{
	size_t i, width = 0;

	for (i = column; i < t->n; i += t->columns)
		if (strlen(t->cell[i]) > width)
			width = strlen(t->cell[i]);
	return width;
}

void table_print(struct table *t)
{
	size_t *width = check_alloc(calloc(t->columns, sizeof(*width)));
	size_t i, before = 0;

	for (i = 0; i < t->columns; i++) {
		width[i] = table_width(t, i);
		before += i < t->columns - 1 ? width[i] + 2 : 0;
	}
	for (i = 0; i < t->n; i++) {
		bool last = i % t->columns == t->columns - 1;

		if (last && before + strlen(t->cell[i]) > COLUMNS &&
		    i > t->columns)
			printf("\n    %s\n", t->cell[i]);
		else if (last)
			puts(t->cell[i]);
		else if (table_rest_empty(t, i))
			fputs(t->cell[i], stdout);
		else
			printf("%-*s  ", (int)width[i % t->columns],
			       t->cell[i]);
	}
	free(width);
	table_free(t);
}
