// SPDX-License-Identifier: GPL-2.0
/* gsock kv: read, write and watch the keys of a store. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "kv.h"
#include "kv/codec.h"

#define TIMEOUT_MS 10000
/* Bytes in the text of a transaction; an escape takes four for one. */
#define TXN_TEXT_MAX (5 << 20)

struct gsock_kv *kv_open(struct cmd *cmd)
{
	struct gsock_kv *kv;

	kv_check(cmd, gsock_kv_new(cmd->loop, cmd->subject, &kv));
	return kv;
}

static int exit_status_of(int err)
{
	switch (err) {
	case -EINVAL:
		return EXIT_USAGE;
	case -ESRCH:
		return EXIT_NO;
	case -ERANGE:
		return EXIT_COMPACTED;
	default:
		return EXIT_REFUSED;
	}
}

void kv_check(const struct cmd *cmd, int err)
{
	if (!err)
		return;

	if (err == -ECONNREFUSED || err == -ETIMEDOUT)
		cmd_error(cmd, 0, "store %s: %s", cmd->subject,
			  gsock_loop_error(cmd->loop));
	else
		cmd_failed(cmd);
	exit(exit_status_of(err));
}

/* Return the timeout for the library, to which -1 means never. */
static int timeout(const struct cmd *cmd)
{
	int timeout_ms = cmd_time(cmd, "timeout", TIMEOUT_MS);

	return timeout_ms ? timeout_ms : -1;
}

static bool has_write(const struct gsock_kv_op *ops, size_t n)
{
	size_t i;

	for (i = 0; i < n; i++)
		if (ops[i].type > GSOCK_KV_GET &&
		    ops[i].type != GSOCK_KV_LEASES)
			return true;
	return false;
}

static struct gsock_kv_result *transact(struct cmd *cmd, struct gsock_kv *kv,
					const struct gsock_kv_op *ops, size_t n)
{
	unsigned int flags = cmd_opt(cmd, "stale") ? GSOCK_KV_STALE : 0;
	struct gsock_kv_result *result;
	bool unknown;
	int err;

	err = gsock_kv_txn(kv, ops, n, flags, timeout(cmd), &result);

	/* After these errors, a write may or may not have taken effect. */
	unknown = err == -ETIMEDOUT || err == -EBADMSG || err == -ENOMEM;
	if (unknown && has_write(ops, n))
		exit(cmd_error(cmd, EXIT_UNKNOWN, "the outcome is unknown: %s",
			       gsock_loop_error(cmd->loop)));

	kv_check(cmd, err);
	return result;
}

struct gsock_kv_result *kv_run(struct cmd *cmd, struct gsock_kv *kv,
			       struct gsock_kv_op op)
{
	uint64_t version = cmd_num(cmd, "if-version", 0, UINT64_MAX, 0);
	struct gsock_kv_op ops[] = {
		op,
		{ GSOCK_KV_IF_VERSION, 0, op.key, .num = version },
		{ GSOCK_KV_GET, GSOCK_KV_ELSE, op.key },
	};
	struct gsock_kv_result *r;

	/* With --if-version, add the comparison, and a read for the error message. */
	r = transact(cmd, kv, ops, cmd_opt(cmd, "if-version") ? 3 : 1);
	if (!r->failed)
		return r;

	if (cmd->json)
		kv_print_result(cmd, r);
	exit(cmd_error(cmd, EXIT_NO,
		       "'%s' has version %" PRIu64 ", not %" PRIu64, op.key,
		       r->count ? r->items->version : 0, version));
}

int kv_step(struct cmd *cmd, struct gsock_kv *kv)
{
	static char last[KIT_ERROR_MAX];
	int sig = cmd_step(cmd, -1);
	const char *errmsg = gsock_kv_errmsg(kv);

	if (*errmsg && strncmp(errmsg, last, sizeof(last) - 1))
		cmd_error(cmd, 0, "%s", errmsg);
	snprintf(last, sizeof(last), "%s", errmsg);
	return sig;
}

/* Run an operation that yields its one key if that exists, and print the value. */
static int run_on_key(struct cmd *cmd, struct gsock_kv_op op)
{
	struct gsock_kv_result *r = kv_run(cmd, kv_open(cmd), op);

	if (cmd->json || cmd_opt(cmd, "long")) {
		kv_print_result(cmd, r);
	} else if (r->count && op.type != GSOCK_KV_DEL) {
		fwrite(r->items->value, 1, r->items->len, stdout);
		if (op.type == GSOCK_KV_ADD || isatty(STDOUT_FILENO))
			putchar('\n');
	}

	if (!r->count)
		return cmd_error(cmd, EXIT_NO, "there is no key '%s'", op.key);
	return EXIT_OK;
}

/* Return true if @r spans shards, and is so large that it may have had several pages. */
static bool may_be_mixed(const struct gsock_kv_result *r)
{
	struct gsock_kv_op op = {};
	size_t i, size = 0;

	if (r->index)
		return false;

	for (i = 0; i < r->count; i++) {
		op.key = r->items[i].key;
		op.len = r->items[i].len;
		size += kv_record_size(&op);
	}
	return size > GSOCK_KV_VALUE_MAX;
}

/* List all keys with @prefix, as one snapshot if possible. */
static int list_snapshot(struct cmd *cmd, struct gsock_kv *kv,
			 const char *prefix)
{
	struct gsock_kv_result *r;

	kv_check(cmd, gsock_kv_list(kv, prefix, timeout(cmd), &r));
	kv_print_result(cmd, r);
	if (may_be_mixed(r))
		cmd_error(cmd, 0,
			  "this list spans shards and exceeds 1 MB, so "
			  "it may not be a snapshot");
	return EXIT_OK;
}

static int list(struct cmd *cmd)
{
	uint64_t left = cmd_num(cmd, "limit", 1, UINT64_MAX, UINT64_MAX);
	struct gsock_kv_op op = { GSOCK_KV_GET, GSOCK_KV_PREFIX,
				  cmd->argv[0] ?: "" };
	const char *after = cmd_opt(cmd, "after");
	struct gsock_kv_result *r, *last = NULL;
	struct gsock_kv *kv = kv_open(cmd);
	bool mixed = false;

	if (left == UINT64_MAX && !after && !cmd_opt(cmd, "stale"))
		return list_snapshot(cmd, kv, op.key);

	/* Each page begins after the last key of the previous one. */
	op.value = after ? after : "";
	do {
		if (last)
			op.value = last->items[last->count - 1].key;
		op.len = strlen(op.value);
		op.num = left;
		r = kv_run(cmd, kv, op);
		kv_print_result(cmd, r);

		/* A page that spans shards has the index 0. */
		if (last && (last->index != r->index || !r->index))
			mixed = true;

		free(last);
		last = r;
		left -= r->count;
	} while (r->more && r->count && left);

	if (mixed)
		cmd_error(cmd, 0,
			  "the store may have changed meanwhile, so this list "
			  "is not a snapshot");
	return EXIT_OK;
}

static int get(struct cmd *cmd)
{
	if (cmd_opt(cmd, "prefix"))
		return list(cmd);
	return run_on_key(cmd,
			  kv_make_op(cmd, GSOCK_KV_GET, cmd->argv[0], NULL));
}

static int put(struct cmd *cmd)
{
	struct gsock_kv_op op =
		kv_make_op(cmd, GSOCK_KV_PUT, cmd->argv[0], cmd->argv[1]);
	struct gsock_kv_result *r;

	if (!cmd->argv[1])
		op.value = kv_read_input(cmd, GSOCK_KV_VALUE_MAX, &op.len);

	r = kv_run(cmd, kv_open(cmd), op);
	if (cmd->json)
		kv_print_result(cmd, r);
	return EXIT_OK;
}

static int del(struct cmd *cmd)
{
	struct gsock_kv_op op =
		kv_make_op(cmd, GSOCK_KV_DEL, cmd->argv[0], NULL);
	struct gsock_kv_result *r;

	if (cmd_opt(cmd, op.flags ? "if-version" : "limit"))
		return cmd_error(cmd, EXIT_USAGE,
				 "--limit needs --prefix, and --if-version a "
				 "single key");
	if (!op.flags)
		return run_on_key(cmd, op);

	op.num = cmd_num(cmd, "limit", 1, UINT64_MAX, 0);
	r = kv_run(cmd, kv_open(cmd), op);
	if (cmd->json)
		kv_print_result(cmd, r);
	else
		printf("%zu\n", r->count);
	return EXIT_OK;
}

static int add(struct cmd *cmd)
{
	return run_on_key(cmd, kv_make_op(cmd, GSOCK_KV_ADD, cmd->argv[0],
					  cmd->argv[1] ?: "1"));
}

static int txn(struct cmd *cmd)
{
	static struct gsock_kv_op ops[GSOCK_KV_OPS_MAX];
	struct gsock_kv_result *r;
	size_t len;
	char *text = kv_read_input(cmd, TXN_TEXT_MAX, &len);

	if (strlen(text) != len)
		return cmd_error(
			cmd, EXIT_USAGE,
			"the input has a null byte: write it as \\x00");

	r = transact(cmd, kv_open(cmd), ops, kv_parse_txn(cmd, text, ops));
	kv_print_result(cmd, r);
	if (r->failed)
		return cmd_error(cmd, EXIT_NO, "a comparison is false");
	return EXIT_OK;
}

/* A running watch, and the number of changes after which it ends. */
struct watcher {
	struct cmd *cmd;
	uint64_t left;
};

static void print_changes(void *arg, const struct gsock_kv_result *result)
{
	struct watcher *w = arg;
	size_t i;

	kv_check(w->cmd, result->error);
	for (i = 0; i < result->count && w->left; i++, w->left--)
		kv_print_change(w->cmd, &result->items[i]);
}

static int watch(struct cmd *cmd)
{
	uint64_t after = cmd_num(cmd, "after", 0, INT64_MAX, GSOCK_KV_NOW);
	struct watcher w = { cmd,
			     cmd_num(cmd, "count", 1, UINT64_MAX, UINT64_MAX) };
	unsigned int flags = cmd_opt(cmd, "exact") ? 0 : GSOCK_KV_PREFIX;
	struct gsock_kv_op op = { GSOCK_KV_GET, 0, cmd->argv[0] ?: "" };
	struct gsock_kv *kv = kv_open(cmd);
	struct gsock_kv_watch *handle;
	struct gsock_kv_result *r;
	int err;

	if (cmd_opt(cmd, "list")) {
		if (after != GSOCK_KV_NOW)
			return cmd_error(
				cmd, EXIT_USAGE,
				"--list and --after exclude each other");

		if (flags & GSOCK_KV_PREFIX)
			err = gsock_kv_list(kv, op.key, TIMEOUT_MS, &r);
		else
			err = gsock_kv_txn(kv, &op, 1, 0, TIMEOUT_MS, &r);
		kv_check(cmd, err);

		print_changes(&w, r);
		after = r->index;
		free(r);
	}

	kv_check(cmd, gsock_kv_watch_new(kv, op.key, flags, after,
					 print_changes, &w, &handle));
	while (w.left && !fflush(stdout))
		kv_step(cmd, kv);
	return EXIT_OK;
}

/* clang-format off */
#define TIMEOUT	{ "timeout", 't', "TIME", "give up after this time (10s); 0: never" }
#define STALE	{ "stale", 0, NULL, "read from any one replica" }
#define LONG	{ "long", 'l', NULL, "print version, lease, key and value" }
#define PREFIX	{ "prefix", 'p', NULL, "all keys that begin with KEY" }
#define LIMIT	{ "limit", 0, "N", "at most N keys" }
#define IF	{ "if-version", 0, "N", "only if the key has this version; 0: is absent" }

static const struct opt get_opts[] = { PREFIX, LONG, STALE, TIMEOUT, {} };
static const struct opt put_opts[] = {
	IF,
	{ "ttl", 0, "TIME", "delete the key after this time" },
	{ "lease", 0, "ID", "delete the key when this lease ends" },
	TIMEOUT, {}
};
static const struct opt del_opts[] = { IF, PREFIX, LIMIT, TIMEOUT, {} };
static const struct opt list_opts[] = {
	LONG, LIMIT,
	{ "after", 0, "KEY", "only the keys that sort after KEY" },
	STALE, TIMEOUT, {}
};
static const struct opt add_opts[] = { IF, TIMEOUT, {} };
static const struct opt txn_opts[] = { LONG, STALE, TIMEOUT, {} };
static const struct opt watch_opts[] = {
	{ "after", 0, "INDEX", "begin after this index instead of now" },
	{ "list", 0, NULL, "first print the existing keys" },
	{ "prefix", 'p', NULL, "all keys that begin with PREFIX (default)" },
	{ "exact", 0, NULL, "only the key that equals PREFIX" },
	{ "count", 'c', "N", "exit after N lines" },
	{}
};
static const struct opt lease_opts[] = { TIMEOUT, {} };
static const struct opt hold_opts[] = {
	IF,
	{ "ttl", 0, "TIME", "how long the key outlives a crash (10s)" },
	TIMEOUT, {}
};
static const struct opt mirror_opts[] = {
	{ "delay", 0, "TIME", "remove the files if unconfirmed for this long (10s)" },
	{ "versions", 0, "N", "may lack N transactions" },
	{ "every", 0, "TIME", "may be this old" },
	{ "diff", 0, "NUMBER", "numbers may differ by this much" },
	{ "any", 0, NULL, "one of the last three bounds suffices" },
	{}
};

static const struct verb verbs[] = {
	{ "get", get, "KEY", "Print the value of a key.", 1, 1, get_opts },
	{ "put", put, "KEY [VALUE]", "Set a key to VALUE, or to standard input.", 1, 2, put_opts },
	{ "del", del, "KEY", "Delete a key.", 1, 1, del_opts },
	{ "list", list, "[PREFIX]", "Print keys and their values.", 0, 1, list_opts },
	{ "add", add, "KEY [N]", "Add N, or 1, to a number, and print the sum.", 1, 2, add_opts },
	{ "txn", txn, "<FILE", "Run a transaction.", 0, 0, txn_opts },
	{ "watch", watch, "[PREFIX]", "Print changes as they become durable.", 0, 1, watch_opts },
	{ "lease", kv_verb_lease, "grant TIME | renew ID | keep ID | revoke ID | list [ID]",
	  "Manage the leases that keys can share.", 1, 2, lease_opts },
	{ "hold", kv_verb_hold, "KEY VALUE -- COMMAND...",
	  "Keep a key for as long as a command runs.", 2, 2, hold_opts },
	{ "mirror", kv_verb_mirror, "PREFIX DIRECTORY",
	  "Keep a copy of the keys as files.", 2, 2, mirror_opts },
	{}
};
/* clang-format on */

NOUN("kv", "STORE", "read, write, watch and mirror the keys of a store", verbs);
