// SPDX-License-Identifier: GPL-2.0
/*
 * gsockctl save, restore and -b. The whole file is parsed before anything
 * changes. If the kernel then rejects a change, the earlier changes are rolled
 * back by restoring the previous configuration from the text that "save"
 * prints. The exception is restore on a node without a bearer, as at boot: a
 * rollback could make that node a cluster of its own.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "cmd/batch.h"
#include "addr.h"
#include "args.h"
#include "conf.h"
#include "confname.h"
#include "main.h"
#include "print.h"
#include "resolve.h"
#include "runstate.h"
#include "cmd/bearer.h"
#include "cmd/epoch.h"
#include "cmd/expel.h"
#include "cmd/node.h"
#include "cmd/peer.h"

/**
 * struct batch - a transaction in progress
 * @cmd: file name and line number for error messages
 * @ctx: netlink connection
 * @conf: the target configuration
 * @applied: number of accepted requests that a failure has to undo
 * @rollback: @conf is the configuration before a failed transaction
 */
struct batch {
	struct cmd cmd;
	struct gsock_ctx *ctx;
	struct conf conf;
	int applied;
	bool rollback;
};

/* ---- keys ---- */

static bool admits_plain(const struct keychange *keys)
{
	return keyset_has(&keys->to, GSOCK_KEY_NONE) &&
	       !keyset_has(&keys->from, GSOCK_KEY_NONE);
}

/* Attribute the following errors to the key lines. */
static const struct cmd *key_cmd(struct batch *b)
{
	snprintf(b->cmd.name, sizeof(b->cmd.name), "key");
	b->cmd.line = b->conf.use_line ?: b->conf.key_line;
	return &b->cmd;
}

/*
 * Load and check the keys before anything changes. @has_bearer: the node has a
 * bearer after the change.
 */
static int prepare_keys(struct batch *b, bool has_bearer)
{
	struct conf *conf = &b->conf;
	struct keychange *keys = &conf->keys;
	const struct cmd *cmd = key_cmd(b);
	int ret;

	if (!conf->key_line)
		return 0;
	if (!keyset_has(&keys->to, keys->to.used))
		return usage_error(cmd, "the key in use cannot be deleted");
	/* The same rule as for the command "key use". */
	if (!keys->online && conf->use_line && !conf->adds_plain)
		keyset_del(&keys->to, GSOCK_KEY_NONE);
	keys->online &= has_bearer;
	keys->force |= b->rollback || !keys->online;
	/* The file may date from the time when encryption was being turned on. */
	if (conf->restore && admits_plain(keys) && !keys->force)
		return refusal(cmd,
			       "this node refuses plain packets, and the file "
			       "admits them: if the file is outdated, gsockctl "
			       "save; to turn encryption off, first run "
			       "gsockctl key add none");
	ret = keychange_load(cmd, b->ctx, keys);
	return ret ? ret : keychange_check(cmd, b->ctx, keys);
}

static int set_keys(struct batch *b)
{
	return keychange_apply(key_cmd(b), b->ctx, &b->conf.keys, &b->applied);
}

static void warn_unstored(struct gsock_ctx *ctx, const struct keyset *keys)
{
	int i;

	for (i = 0; i < keys->n; i++)
		key_warn_unstored(ctx, keys->id[i]);
}

/* Warn of what a restored file has weakened, and of what a reboot would lose. */
static void warn_keys(struct batch *b)
{
	const struct keychange *keys = &b->conf.keys;
	char text[KEY_TEXT_MAX];

	key_text(keys->from.used, text);
	if (!b->conf.key_line && !keyset_is_plain(&keys->from))
		fputs("gsockctl: warning: the file has no key line; the keys "
		      "are kept, but a reboot loses them: gsockctl save\n",
		      stderr);
	if (admits_plain(keys))
		fputs("gsockctl: warning: this node accepts plain packets "
		      "again\n",
		      stderr);
	if (keys->from.used != GSOCK_KEY_NONE &&
	    keys->to.used != keys->from.used)
		fprintf(stderr,
			"gsockctl: note: this node no longer sends with key "
			"%s\n",
			text);
	warn_unstored(b->ctx, &keys->to);
}

/* ---- applying the changes ---- */

/*
 * Record the result @err of the request for command @name on @line, which is
 * about @addr unless that is NULL. Return the exit status.
 */
static int record_result(struct batch *b, const char *name, int line,
			 const struct inaddr *addr, int err)
{
	if (!err) {
		b->applied++;
		return 0;
	}
	snprintf(b->cmd.name, sizeof(b->cmd.name), "%s", name);
	b->cmd.line = line;
	return addr ? addr_error(&b->cmd, b->ctx, addr, err) :
		      kernel_error(&b->cmd, b->ctx, err);
}

static int set_node(struct batch *b)
{
	if (!b->conf.set_line && !b->conf.restore)
		return 0;
	return record_result(b, "node set", b->conf.set_line, NULL,
			     gsock_node_set(b->ctx, b->conf.set));
}

static int add_bearer(struct batch *b, const struct endpoint *p)
{
	struct gsock_bearer_options options = GSOCK_INIT(
		options, .discover = p->opts.discover, .dev = p->opts.dev);
	int err;

	/* The lookup has reported the cause. */
	if (is_placeholder(&p->addr))
		return EXIT_REFUSED;
	err = gsock_bearer_add(b->ctx, p->addr.family, p->addr.bytes,
			       p->addr.port, &options);
	if (err && b->cmd.quiet)
		return EXIT_REFUSED;
	return record_result(b, "bearer add", p->line, &p->addr, err);
}

/* Try all new bearers: one network may be up while another is not. */
static int add_bearers(struct batch *b)
{
	struct endpoints *all = &b->conf.bearers;
	int usable = endpoint_count(all, ENDPOINT_KEPT), ret = 0, failed = 0;
	struct endpoint *p;

	for (p = all->at; p < all->at + all->n; p++) {
		int status = p->state == ENDPOINT_NEW ? add_bearer(b, p) : 0;

		usable += p->state == ENDPOINT_NEW && !status;
		p->late = status;
		failed = status ?: failed;
		if (status && !confname_may_be_late(&b->conf, p))
			ret = status;
	}
	if (ret || !usable)
		return failed;
	if (failed && !b->cmd.quiet)
		fputs("gsockctl: warning: the node runs on its other bearers; "
		      "gsock-retry.service adds the rest when it can\n",
		      stderr);
	return 0;
}

/* Add @n addresses as one node. It is not an error if they already are one. */
static int add_node(struct batch *b, const struct inaddr *addr, int n, int line)
{
	int err = peer_add_addrs(b->ctx, addr, n);

	return err == -EEXIST ? 0 :
				record_result(b, "peer add", line, addr, err);
}

/* Add the new address of a name as an alias of the old one, so that no vote is added. */
static int add_moved_peers(struct batch *b)
{
	struct endpoints *all = &b->conf.peers;
	const struct endpoint *p, *old;
	int ret = 0;

	for (p = all->at; !ret && p < all->at + all->n; p++) {
		old = endpoint_named(all, &p->addr, true);
		if (old && p->state == ENDPOINT_NEW)
			ret = add_node(b,
				       (struct inaddr[]){ p->addr, old->addr },
				       2, p->line);
	}
	return ret;
}

static int add_peers(struct batch *b)
{
	const struct endpoints *all = &b->conf.peers;
	const struct endpoint *end = all->at + all->n, *p, *q;
	struct inaddr addr[ADDRS_MAX];
	int n, ret = add_moved_peers(b);

	/* Visit each node once, when @p is its first address. */
	for (p = all->at; !ret && p < end; p++) {
		for (q = all->at;
		     q->state == ENDPOINT_DELETED || q->node != p->node; q++)
			if (q == p)
				break;
		if (q != p || p->state == ENDPOINT_DELETED)
			continue;
		for (n = 0; !ret && q < end; q++) {
			if (q->state == ENDPOINT_DELETED || q->node != p->node)
				continue;
			if (n == ADDRS_MAX) {
				ret = add_node(b, addr, n, p->line);
				n = 1;
			}
			addr[n++] = q->addr;
		}
		if (!ret)
			ret = add_node(b, addr, n, p->line);
	}
	return ret;
}

/*
 * Delete the bearers or peers that are marked for deletion. Unless @all, delete
 * only as many as needed before the new ones can be added.
 */
static int del_endpoints(struct batch *b, struct endpoints *endpoints, bool all)
{
	bool bearers = endpoints == &b->conf.bearers;
	struct endpoint *p = endpoints->at;
	int ret, err;

	while (p < endpoints->at + endpoints->n) {
		if (p->state != ENDPOINT_DELETED ||
		    (!all && endpoints->n <= endpoints->max &&
		     !endpoint_find(endpoints, &p->addr, false))) {
			p++;
			continue;
		}
		err = (bearers ? gsock_bearer_del : gsock_peer_del)(
			b->ctx, p->addr.family, p->addr.bytes, p->addr.port);
		ret = record_result(b, bearers ? "bearer del" : "peer del",
				    p->line, &p->addr, err);
		if (ret)
			return ret;
		endpoint_remove(endpoints, p);
	}
	return 0;
}

/* The kernel has checked the votes before it knew the peers. */
static int check_weight(struct batch *b)
{
	if (!b->conf.bearers.n)
		return 0;
	b->cmd.name[0] = 0;
	b->cmd.line = b->conf.set_line;
	return node_check_weight(&b->cmd, b->ctx, &b->conf);
}

/* Take the id that the own peer implies. It never changes while the node runs. */
static int set_self_id(struct batch *b)
{
	int err = 0;

	if (b->conf.restore && b->conf.self_id)
		err = gsock_settings_put_num(b->conf.set, GSOCK_A_NODE_ID,
					     b->conf.self_id);
	return err ? errno_error(&b->cmd, err) : 0;
}

/*
 * Configure a node that has no bearer. The bearers come last, because the first
 * one starts the search for a cluster.
 */
static int apply_offline(struct batch *b)
{
	int ret = set_keys(b);

	ret = ret ? ret : del_endpoints(b, &b->conf.peers, true);
	ret = ret ? ret : set_self_id(b);
	ret = ret ? ret : set_node(b);
	ret = ret ? ret : add_peers(b);
	ret = ret ? ret : check_weight(b);
	ret = ret ? ret : add_bearers(b);
	if (b->conf.restore) {
		b->applied = 0;
		if (ret)
			runstate_write(&b->conf);
	}
	return ret;
}

/*
 * Reconfigure a node in the order that disturbs its cluster least. Additions,
 * which may be rejected, come first. Obsolete bearers are deleted after them,
 * because a node without any bearer leaves its cluster, and before the peers,
 * because a node that is to leave must not count fewer votes first. The settings
 * precede the deletions, unless the kernel has to check them against the result.
 * The keys come last, because a deleted key may have no file for a rollback.
 */
static int apply_online(struct batch *b)
{
	struct endpoints *bearers = &b->conf.bearers, *peers = &b->conf.peers;
	bool leaves = endpoint_count(bearers, ENDPOINT_DELETED) == bearers->n;
	bool late = leaves || endpoint_count(peers, ENDPOINT_DELETED);
	int ret = del_endpoints(b, peers, false);

	ret = ret ? ret : add_peers(b);
	ret = ret ? ret : del_endpoints(b, bearers, false);
	ret = ret ? ret : add_bearers(b);
	ret = ret || late ? ret : set_node(b);
	ret = ret ? ret : del_endpoints(b, bearers, true);
	ret = ret ? ret : del_endpoints(b, peers, true);
	ret = ret || !late ? ret : set_node(b);
	ret = ret ? ret : set_keys(b);
	if (!ret && leaves && !b->conf.standalone_line)
		bearer_warn_if_none(b->ctx);
	return ret;
}

static bool any_remains(const struct endpoints *endpoints)
{
	return endpoint_count(endpoints, ENDPOINT_DELETED) < endpoints->n;
}

static int apply(struct batch *b)
{
	const struct endpoints *bearers = &b->conf.bearers;
	bool has_bearer = any_remains(bearers);
	int ret = prepare_keys(b, has_bearer);

	if (!ret && has_bearer && !b->conf.use_line && !b->conf.force_plain)
		ret = bearer_check_plain(key_cmd(b), b->ctx);
	if (ret)
		return ret;
	b->cmd.name[0] = 0;
	b->cmd.line = 0;
	if (has_bearer && !b->conf.force && !b->rollback &&
	    conf_changes_nodes(&b->conf))
		ret = node_check_quorum(&b->cmd, b->ctx);
	if (!ret && b->conf.restore && (has_bearer || b->conf.standalone_line))
		ret = epoch_restore(&b->cmd, b->ctx) ?:
			      expel_restore(&b->cmd, b->ctx);
	if (!ret && b->conf.restore && b->conf.standalone_line)
		ret = epoch_reserve(&b->cmd, b->ctx);
	if (!ret)
		ret = endpoint_count(bearers, ENDPOINT_NEW) == bearers->n ?
			      apply_offline(b) :
			      apply_online(b);
	if (!ret)
		node_warn_votes(b->ctx);
	if (!ret && b->conf.restore && has_bearer && !b->rollback)
		warn_keys(b);
	return ret;
}

/* ---- parsing the file ---- */

/* Parse one line and apply its command to the model @cmd->conf. */
static int parse_line(struct cmd *cmd, char *text, int line)
{
	char **words =
		check_alloc(calloc(strlen(text) / 2 + 2, sizeof(*words)));
	char *word;
	int n = 0, ret = 0;

	/* A cluster's name may begin with '#'. */
	while ((word = strsep(&text, " \t\r")) &&
	       (*word != '#' || (n && !strcmp(words[n - 1], "cluster"))))
		if (*word)
			words[n++] = word;
	cmd->line = line;
	cmd->name[0] = 0;
	if (n)
		ret = run_words(cmd, words, n);
	free(words);
	return ret;
}

int batch_parse(struct cmd *cmd, const char *text)
{
	char *copy = check_alloc(strdup(text)), *rest = copy, *next;
	int line = 0, ret = 0;

	while (!ret && (next = strsep(&rest, "\n")))
		ret = parse_line(cmd, next, ++line);
	free(copy);
	return ret ?: confname_finish(cmd);
}

/* Check the lines of @cmd->conf against each other. Set @cmd->line to that of the error. */
static int check_consistent(struct cmd *cmd)
{
	const struct conf *conf = cmd->conf;

	cmd->name[0] = 0;
	cmd->line = conf->standalone_line;
	if (conf->standalone_line &&
	    (any_remains(&conf->bearers) || any_remains(&conf->peers)))
		return usage_error(cmd, "a standalone node has no bearers "
					"or peers; delete this line");
	if (!conf->restore)
		return 0;
	cmd->line = conf->id_line;
	if (conf->id_line && conf->self_id)
		return usage_error(
			cmd, "with \"bearer add " NAME_SELF "\", each "
			     "node has an id of its own; delete this one");
	cmd->line = conf->key_line;
	if (conf->key_line && !conf->use_line)
		return usage_error(
			cmd, "key: no line sets the key in use: add \"key use "
			     "ID\", or for plain packets \"key use none\"");
	return node_check_settings(cmd);
}

/*
 * Suspend a standalone node whose configuration has failed, or is incomplete. It
 * may be meant for a cluster, and must not confirm messages on its own, even if
 * its host leaves a cluster later.
 */
static void end_standalone(void)
{
	struct gsock_rec *node = NULL;
	struct gsock_settings *set;
	struct gsock_ctx *ctx;

	check_alloc(gsock_settings_new(&set) ? NULL : set);
	if (!gsock_ctx_new(&ctx) && !gsock_node_get(ctx, &node) &&
	    (gsock_rec_num(node, GSOCK_A_NODE_STANDALONE) ||
	     suspended_by_host(node)) &&
	    !gsock_settings_put_num(set, GSOCK_A_NODE_STANDALONE,
				    GSOCK_STANDALONE_OFF) &&
	    !gsock_node_set(ctx, set))
		fputs("gsockctl: this node is suspended until it is "
		      "configured; to run it alone: gsockctl node set "
		      "standalone on\n",
		      stderr);
	gsock_rec_free(node);
	gsock_ctx_free(ctx);
	gsock_settings_free(set);
}

/*
 * Execute the commands in @text. With @restore, @text is the whole
 * configuration. Set *@applied to the number of changes made; it is not 0 on
 * entry for a rollback, which needs no quorum.
 */
static int run_text(const char *file, struct gsock_ctx *ctx, const char *text,
		    bool restore, int *applied)
{
	struct batch *b = check_alloc(calloc(1, sizeof(*b)));
	int ret;

	b->ctx = ctx;
	b->cmd.file = file;
	b->cmd.conf = &b->conf;
	ret = conf_read(&b->conf, ctx, restore);
	b->rollback = *applied;
	b->conf.lookup = b->rollback ? LOOKUP_NONE : LOOKUP_ALL;
	b->conf.may_wait = restore && !b->conf.bearers.n;
	if (ret)
		ret = kernel_error(&b->cmd, ctx, ret);
	if (!ret && restore)
		ret = node_default_settings(&b->cmd, b->conf.set);
	if (!ret)
		ret = batch_parse(&b->cmd, text);
	/* "save" may print no key line for a node that has no key. */
	if (!ret && b->rollback && !b->conf.key_line)
		ret = parse_line(&b->cmd, (char[]){ "key use none" }, 1);
	if (!ret && !b->rollback)
		ret = check_consistent(&b->cmd);
	if (!ret)
		ret = apply(b);
	if (!ret)
		runstate_write(&b->conf);
	/* A power failure during "save" can leave the file empty, or without its end. */
	if (!ret && restore && !strcmp(file, CONF_FILE) &&
	    !b->conf.standalone_line)
		end_standalone();
	*applied = b->applied;
	conf_free(&b->conf);
	free(b);
	return ret;
}

/* Return the current configuration as text, which the caller frees, or NULL on error. */
static char *save_text(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	struct conf *conf = check_alloc(calloc(1, sizeof(*conf)));
	struct gsock_rec *node = NULL;
	char *text = NULL;
	size_t size;
	FILE *f;
	int err;

	err = gsock_node_get(ctx, &node);
	if (!err)
		err = conf_read(conf, ctx, false);
	if (err) {
		kernel_error(cmd, ctx, err);
	} else {
		f = check_alloc(open_memstream(&text, &size));
		conf_print(conf, node, f);
		check_alloc(fclose(f) ? NULL : text);
	}
	gsock_rec_free(node);
	conf_free(conf);
	free(conf);
	return text;
}

/*
 * Read @file, which must not contain a NUL byte, into *@text. The caller frees
 * the text.
 */
static int read_text(const struct cmd *cmd, const char *file, char **text)
{
	FILE *f = strcmp(file, "-") ? fopen(file, "re") : stdin;
	size_t capacity = 0;
	ssize_t len;
	int ret = 0;

	*text = NULL;
	if (!f)
		return usage_error(cmd, "%s: %s", file, strerror(errno));
	len = getdelim(text, &capacity, 0, f);
	if (ferror(f))
		ret = usage_error(cmd, "%s: %s", file, strerror(errno));
	else if (len > 0 && !(*text)[len - 1])
		ret = usage_error(cmd, "%s: contains a NUL byte", file);
	else if (len <= 0)
		**text = 0;
	if (f != stdin)
		fclose(f);
	return ret;
}

/* Apply all of @text, or nothing. @file is for error messages, and may be NULL. */
static int transact(const struct cmd *cmd, const char *file, const char *text,
		    bool whole)
{
	struct gsock_ctx *ctx;
	int applied = 0, lock, ret = open_ctx(cmd, &ctx);
	char *before;

	if (ret)
		return ret;
	lock = runstate_lock();
	before = save_text(cmd, ctx);
	ret = before ? run_text(file, ctx, text, whole, &applied) :
		       EXIT_REFUSED;
	if (ret && applied && run_text("rollback", ctx, before, true, &applied))
		fputs("gsockctl: the earlier changes could not be rolled back; "
		      "see gsockctl save\n",
		      stderr);
	close(lock);
	gsock_ctx_free(ctx);
	free(before);
	return ret;
}

int batch_run_file(struct cmd *cmd, const char *file, bool whole)
{
	char *text;
	int ret = read_text(cmd, file, &text);

	if (!ret)
		ret = transact(cmd, strcmp(file, "-") ? file : "standard input",
			       text, whole);
	free(text);
	return ret;
}

int batch_run_cmd(const struct cmd *cmd)
{
	char *text = NULL;
	size_t size;
	FILE *f = check_alloc(open_memstream(&text, &size));
	int i, ret;

	fputs(cmd->name, f);
	for (i = 0; i < cmd->argc; i++)
		fprintf(f, " %s", cmd->argv[i]);
	fputs(cmd->force ? " --force" : "", f);
	ret = transact(cmd, NULL, check_alloc(fclose(f) ? NULL : text), false);
	free(text);
	return ret;
}

/* Apply the bearers and peers of @text, and leave the settings and keys alone. */
static int retry_text(struct batch *b, const char *text)
{
	int ret;

	b->conf.lookup = LOOKUP_MISSING;
	b->cmd.quiet = true;
	/* Status reports a name that is still wrong. */
	if (batch_parse(&b->cmd, text))
		return 0;
	ret = del_endpoints(b, &b->conf.peers, false) ?:
		      add_peers(b)		      ?:
		      add_bearers(b)		      ?:
		      del_endpoints(b, &b->conf.peers, true);
	if (!ret)
		runstate_write(&b->conf);
	return ret;
}

int batch_retry(const struct cmd *cmd, struct gsock_ctx *ctx, bool *done)
{
	struct batch *b = check_alloc(calloc(1, sizeof(*b)));
	int lock = runstate_lock(), ret = conf_read(&b->conf, ctx, true);
	char *text = NULL;
	size_t size;
	FILE *f = check_alloc(open_memstream(&text, &size));

	b->ctx = ctx;
	b->cmd.conf = &b->conf;
	conf_print_endpoints(&b->conf, f);
	check_alloc(fclose(f) ? NULL : text);
	*done = !b->conf.bearers.n || !conf_is_incomplete(&b->conf);
	if (ret)
		ret = kernel_error(cmd, ctx, ret);
	else if (!*done)
		ret = retry_text(b, text);
	close(lock);
	conf_free(&b->conf);
	free(text);
	free(b);
	return ret;
}

bool batch_read_saved(struct gsock_ctx *ctx, struct conf *conf)
{
	struct cmd cmd = { .file = CONF_FILE,
			   .conf = conf,
			   .quiet = true,
			   .error = conf->error };
	char *text;
	int ret;

	if (conf_read(conf, ctx, true))
		return false;
	conf->lookup = LOOKUP_NONE;
	if (access(CONF_FILE, F_OK))
		return errno == ENOENT;
	ret = read_text(&cmd, CONF_FILE, &text);
	ret = ret ? ret : node_default_settings(&cmd, conf->set);
	ret = ret ? ret : batch_parse(&cmd, text);
	ret = ret ? ret : check_consistent(&cmd);
	if (ret == EXIT_USAGE)
		conf->error_line = cmd.line;
	free(text);
	return !ret;
}

int restore_run(struct cmd *cmd)
{
	const char *file = cmd->argc ? cmd->argv[0] : CONF_FILE;
	int ret = args_count(cmd, 0, 1, "");

	if (ret)
		return ret;
	/* A wrong name on the command line is no fault of the configuration. */
	if (cmd->argc && strcmp(file, "-") && access(file, F_OK))
		return usage_error(cmd, "%s: %s", file, strerror(errno));
	ret = batch_run_file(cmd, file, true);
	if (ret)
		end_standalone();
	return ret;
}

int save_run(struct cmd *cmd)
{
	struct gsock_ctx *ctx;
	int ret = args_count(cmd, 0, 0, "");
	struct keyring ring;
	char *text;

	if (!ret && cmd->json)
		ret = usage_error(cmd, "prints text, not JSON");
	if (!ret)
		ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;
	text = save_text(cmd, ctx);
	if (!keyring_read(&ring, ctx))
		warn_unstored(ctx, &ring.node[0].keys);
	gsock_ctx_free(ctx);
	if (!text)
		return EXIT_REFUSED;
	if (!strstr(text, "bearer add ") && strstr(text, "standalone off"))
		fputs("gsockctl: warning: this node has no bearer, so this "
		      "configuration leaves it suspended. If gsock.service is "
		      "stopped, keep the old file\n",
		      stderr);
	fputs(text, stdout);
	free(text);
	return EXIT_OK;
}
