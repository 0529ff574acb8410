/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The source files of gsockctl:
 *
 *	gsockctl.c  reads the command line and finds the verb
 *	help.c      all nouns and verbs, with their help texts
 *	args.c      reads the words after the verb; error messages
 *	parse.c     numbers, names, addresses, words with typing errors
 *	print.c     tables and JSON
 *	names.c     names of members, for cat
 *	wait.c      waiting for descriptors and signals
 *	conf.c      the configuration, with changes that are not made yet
 *	report.c    the diagnosis of status
 *	status.c why.c node.c addr.c group.c socket.c monitor.c cat.c batch.c
 *	            the verbs
 */
#ifndef GSOCKCTL_H
#define GSOCKCTL_H

#include <stdbool.h>
#include <stddef.h>
#include <gsock.h>
#include "parse.h"

/* Exit status of the program, and of gsockctl status. */
enum { EXIT_OK, EXIT_REFUSED, EXIT_USAGE };
enum { STATUS_WELL, STATUS_DEGRADED, STATUS_NO_QUORUM, STATUS_UNKNOWN };

struct conf;

/**
 * struct call - a command line, as a verb gets it
 * @name: noun and verb, for error messages
 * @argc: number of words after them
 * @argv: these words
 * @status: the verb is status: each error ends the program with STATUS_UNKNOWN
 * @json: -j was given
 * @details: -d was given
 * @watch: -w was given
 * @all: -a was given
 * @keep: -k was given
 * @order: value of -o, GSOCK_ORDER_DEFAULT without it
 * @file: the file that this command is from, for error messages; NULL: none
 * @line: the line there, 0: none
 * @conf: where the verb notes its change, NULL: it makes the change
 */
struct call {
	char name[64];
	int argc;
	char **argv;
	bool status;
	bool json;
	bool details;
	bool watch;
	bool all;
	bool keep;
	int order;
	const char *file;
	int line;
	struct conf *conf;
};

/**
 * struct verb - the second word of a command, as "add" in "peer add"
 * @name: the word; NULL: the noun needs no verb
 * @run: runs the command; returns the exit status
 * @options: letters of the options that it takes, besides -d and -j
 * @syntax: the words and options after it, for the help text
 * @what: what the command does, for the help text
 * @example: a command line, for the help text
 */
struct verb {
	const char *name;
	int (*run)(struct call *call);
	const char *options;
	const char *syntax;
	const char *what;
	const char *example;
};

/**
 * struct noun - the first word of a command, as "peer" in "peer add"
 * @name: the word
 * @what: what it stands for, for the help text
 * @n: number of its verbs
 * @verb: its verbs
 */
struct noun {
	const char *name;
	const char *what;
	size_t n;
	const struct verb *verb;
};

extern const struct noun nouns[];
extern const size_t n_nouns;

/* ---- gsockctl.c ---- */

/* Runs the command of these words, none of which is an option. */
int run_words(struct call *call, char **words, int n);

/* ---- help.c ---- */

void help_all(void);
void help_noun(const struct noun *noun);
void help_verb(const struct noun *noun, const struct verb *verb);

/* ---- args.c ---- */

/**
 * struct keyword - a word that is followed by a value, as "port" in "port 7018"
 * @word: the word
 * @given: it was on the command line
 * @value: the value
 */
struct keyword {
	const char *word;
	bool given;
	const char *value;
};

/*
 * Each prints an error message that begins with "gsockctl: NAME: ", and returns
 * the exit status: EXIT_USAGE or EXIT_REFUSED.
 */
int usage(const struct call *call, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
int unknown_word(const struct call *call, const struct words *words,
		 const char *word, const char *what);
int refused(const struct call *call, const struct gsock_ctx *ctx, int err);
int failed(const struct call *call, int err);

/* Gets the records that a verb shows. Returns 0 or -errno of the library. */
typedef int get_fn(struct gsock_ctx *ctx, const struct call *call,
		   struct gsock_rec **recs);
/* Prints these records, as text or as JSON. */
typedef void say_fn(const struct call *call, const struct gsock_rec *recs);
/* Runs a verb that shows records. Returns the exit status. */
int show(const struct call *call, get_fn *get, say_fn *say);

/*
 * These return 0, or the exit status if they have printed an error message.
 * take_keywords(): the words from @from on are pairs of keyword and value.
 */
int take_keywords(const struct call *call, int from, struct keyword *words,
		  size_t n);
int take_num(const struct call *call, const char *word, const char *text,
	     uint32_t min, uint32_t max, uint32_t *num);
/* Are there @min to @max words? @what says what is missing if not. */
int take_words(const struct call *call, int min, int max, const char *what);
int take_ctx(const struct call *call, struct gsock_ctx **ctx);

/* Returns @p. If it is NULL there is no memory: ends the program. */
void *need(void *p);

/* ---- verbs ---- */

int status(struct call *call);
int why(struct call *call);
int node_show(struct call *call);
int node_set(struct call *call);
int bearer_add(struct call *call);
int bearer_del(struct call *call);
int bearer_show(struct call *call);
int peer_add(struct call *call);
int peer_del(struct call *call);
int peer_show(struct call *call);
int group_show(struct call *call);
int group_set(struct call *call);
int member_show(struct call *call);
int counters_show(struct call *call);
int socket_show(struct call *call);
int monitor(struct call *call);
int cat(struct call *call);
int save(struct call *call);
int restore(struct call *call);

/* ---- batch.c, conf.c ---- */

/*
 * Makes the changes of a file, all or none. "-" is standard input. @whole: the
 * file is the whole configuration: bearers and peers that it does not name are
 * deleted.
 */
int run_file(struct call *call, const char *file, bool whole);

/* Notes in @call->conf what the verb @run would change. */
int plan(struct call *call, int (*run)(struct call *call));

/* ---- node.c, addr.c: the words of a verb, also in a batch ---- */

/* The kernel takes at most so many addresses of a node in one request. */
#define ADDRS_MAX 8

int take_settings(const struct call *call, struct gsock_set *set);
/* An address with its port. @discover: NULL: the verb does not have that word. */
int take_addr(const struct call *call, struct inaddr *addr, bool *discover);
/* The addresses of a peer, ADDRS_MAX at most. */
int take_peer(const struct call *call, struct inaddr *addr, int *n);
/* Sends them to the kernel. Returns 0 or -errno. */
int add_peer(struct gsock_ctx *ctx, const struct inaddr *addr, int n);

/* After bearers were deleted: warns if none is left, and this node has members. */
void warn_if_alone(struct gsock_ctx *ctx);

#endif /* GSOCKCTL_H */
