/* SPDX-License-Identifier: GPL-2.0 */
/* Argument parsing and error reporting shared by all verbs. */
#ifndef GSOCKCTL_ARGS_H
#define GSOCKCTL_ARGS_H

#include "gsockctl.h"
#include "output.h"

/* A keyword that is followed by a value, such as "port" in "port 7018". */
struct keyword {
	const char *word;
	bool given;
	const char *value;
};

/* These print an error, and return the exit status. The first adds the extended ACK of @ctx. */
int kernel_error(const struct cmd *cmd, const struct gsock_ctx *ctx, int err);
int errno_error(const struct cmd *cmd, int err);
/* Like errno_error(), for the -EACCES of a socket for @group. It names the cause. */
int access_error(const struct cmd *cmd, const char *group);

/* Fetch the records that a verb shows. Return 0 or -errno. */
typedef int get_fn(struct gsock_ctx *ctx, const struct cmd *cmd,
		   struct gsock_rec **recs);
/* Print the records as text or JSON. */
typedef void print_fn(const struct cmd *cmd, const struct gsock_rec *recs);
/* Run a "show" verb. Return the exit status. */
int show_records(const struct cmd *cmd, get_fn *get, print_fn *print);

/* The following return 0, or print an error and return the exit status. */

/* Parse the arguments from index @from on as pairs of keyword and value. */
int args_keywords(const struct cmd *cmd, int from, struct keyword *words,
		  size_t n);
/* Parse @text, the value of keyword @word, as a number from @min to @max. */
int args_num(const struct cmd *cmd, const char *word, const char *text,
	     uint32_t min, uint32_t max, uint32_t *num);
/* The same for "on" or "off". */
int args_bool(const struct cmd *cmd, const char *word, const char *text,
	      bool *on);
/* Parse the name or number of a user, that of a user group, and the mode of a group. */
int args_uid(const struct cmd *cmd, const char *text, uint32_t *uid);
int args_gid(const struct cmd *cmd, const char *text, uint32_t *gid);
int args_mode(const struct cmd *cmd, const char *text, uint32_t *mode);
/* Like cmd_opt_time(), for the usual range of 2 ms to an hour. */
int args_time(const struct cmd *cmd, const char *name, int *ms);
/* Parse the option --order, if it was given. It must name a reliable order. */
#define NOT_AN_ORDER "is not an order: fifo, causal, total or safe"
int args_order(const struct cmd *cmd, int *order);
/* Check that there are @min to @max arguments. @what names a missing one. */
int args_count(const struct cmd *cmd, int min, int max, const char *what);
/* Ask on the standard input whether to do @what, unless --yes is given. */
int ask_confirmation(const struct cmd *cmd, const char *what);
int open_ctx(const struct cmd *cmd, struct gsock_ctx **ctx);

#endif /* GSOCKCTL_ARGS_H */
