/* SPDX-License-Identifier: GPL-2.0 */
/* What the files of "gsock kv" share. Functions exit with a message on errors. */
#ifndef GSOCK_CMD_KV_H
#define GSOCK_CMD_KV_H

#include <gsock/kv.h>
#include "cmd.h"

/* Exit status, as in gsock-kv(1). */
enum { EXIT_NO = 3, EXIT_UNKNOWN, EXIT_COMPACTED };

/* ---- kv.c ---- */

struct gsock_kv *kv_open(struct cmd *cmd);
/* Print gsock_loop_error(), and exit with the status for @err; unless @err is 0. */
void kv_check(const struct cmd *cmd, int err);
/* Run @op, if the key has the version of --if-version. The caller frees the result. */
struct gsock_kv_result *kv_run(struct cmd *cmd, struct gsock_kv *kv,
			       struct gsock_kv_op op);
/* Like cmd_step() without a timeout, but report on standard error what @kv waits for. */
int kv_step(struct cmd *cmd, struct gsock_kv *kv);

/* ---- kv_text.c ---- */

/*
 * Return an operation on @key with the options --prefix, --ttl and --lease of @cmd.
 * @word is its value or number, or NULL.
 */
struct gsock_kv_op kv_make_op(const struct cmd *cmd, int type, const char *key,
			      const char *word);
/* Read all of standard input, and append a null byte. */
char *kv_read_input(const struct cmd *cmd, size_t max, size_t *len);
/* Parse @text, into which @ops then point. Return the number of @ops. */
size_t kv_parse_txn(const struct cmd *cmd, char *text,
		    struct gsock_kv_op ops[GSOCK_KV_OPS_MAX]);

/* ---- kv_print.c ---- */

void kv_print_result(const struct cmd *cmd,
		     const struct gsock_kv_result *result);
void kv_print_change(const struct cmd *cmd, const struct gsock_kv_item *item);

/* ---- verbs in kv_lease.c and kv_mirror.c ---- */

int kv_verb_lease(struct cmd *cmd);
int kv_verb_hold(struct cmd *cmd);
int kv_verb_mirror(struct cmd *cmd);

#endif /* GSOCK_CMD_KV_H */
