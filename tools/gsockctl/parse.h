/* SPDX-License-Identifier: GPL-2.0 */
/* Words, numbers, names and addresses as people write them. */
#ifndef GSOCKCTL_PARSE_H
#define GSOCKCTL_PARSE_H

#include <stddef.h>
#include <stdint.h>

/* Results of find_word() in place of an index. */
#define WORD_UNKNOWN	(-1)
#define WORD_AMBIGUOUS	(-2)

/**
 * struct words - the words that are allowed at some place
 * @n: how many
 * @at: returns word number @i of @table
 * @table: a table of any type, as @at knows it
 */
struct words {
	size_t n;
	const char *(*at)(const void *table, size_t i);
	const void *table;
};

/**
 * struct inaddr - an IP address and a port
 * @family: AF_INET or AF_INET6
 * @port: in host byte order, 0: none was given
 * @bytes: 4 or 16 of them, network byte order
 */
struct inaddr {
	int family;
	uint16_t port;
	unsigned char bytes[16];
};

/*
 * Index of @word. It may be shortened, if only one of the words begins like
 * that. Else WORD_UNKNOWN or WORD_AMBIGUOUS.
 */
int find_word(const struct words *words, const char *word);
/*
 * Index of the word with the fewest typing errors from @word. WORD_UNKNOWN if more
 * than half of the letters would be wrong.
 */
int closest_word(const struct words *words, const char *word);
/* How many letters have to be added, dropped, changed or swapped to get @b
 * from @a.
 */
unsigned int edit_distance(const char *a, const char *b);

/*
 * Each returns NULL, or the error, as a phrase to be printed after the word:
 * "is empty". The phrase is a constant, or is written to @why, which has
 * PARSE_WHY_MAX bytes.
 */
#define PARSE_WHY_MAX 128
const char *parse_num(const char *text, uint32_t min, uint32_t max,
		      uint32_t *num, char *why);
const char *parse_addr(const char *text, struct inaddr *addr);
/*
 * Reads addresses and ports. "port N" is for all addresses before it, back to
 * the port before. *@n: in: room in @addr, out: how many addresses there are.
 * *@at: out: after an error, the index of the wrong word.
 */
const char *parse_addrs(int argc, char **argv, struct inaddr *addr, int *n,
			int *at, char *why);
const char *parse_cluster(const char *text);
const char *parse_group(const char *text);

/* Length of the UTF-8 character at @p, before @end; 0 if there is none. */
size_t utf8_len(const unsigned char *p, const unsigned char *end);

#endif /* GSOCKCTL_PARSE_H */
