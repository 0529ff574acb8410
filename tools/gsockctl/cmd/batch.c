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
#include "main.h"
#include "cmd/bearer.h"
#include "cmd/epoch.h"
#include "cmd/node.h"
#include "cmd/peer.h"

#define CONF_FILE "/etc/gsock.conf"

/**
 * struct batch - a transaction in progress
 * @cmd: file name and line number for error messages
 * @ctx: netlink connection
 * @conf: the target configuration
 * @applied: number of accepted requests that a failure has to undo
 */
struct batch {
	struct cmd cmd;
	struct gsock_ctx *ctx;
	struct conf conf;
	int applied;
};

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

/* Try all new bearers: one network may be up while another is not. */
static int add_bearers(struct batch *b)
{
	const struct endpoints *all = &b->conf.bearers;
	const struct endpoint *p;
	int ret = 0, err;

	for (p = all->at; p < all->at + all->n; p++) {
		if (p->state != ENDPOINT_NEW)
			continue;
		err = gsock_bearer_add_dev(b->ctx, p->addr.family,
					   p->addr.bytes, p->addr.port,
					   p->opts.dev, p->opts.discover);
		ret = record_result(b, "bearer add", p->line, &p->addr, err) ?:
			      ret;
	}
	return ret;
}

/* Add @n addresses as one node. It is not an error if they already are one. */
static int add_node(struct batch *b, const struct inaddr *addr, int n, int line)
{
	int err = peer_add_addrs(b->ctx, addr, n);

	return err == -EEXIST ? 0 :
				record_result(b, "peer add", line, addr, err);
}

static int add_peers(struct batch *b)
{
	const struct endpoints *all = &b->conf.peers;
	const struct endpoint *end = all->at + all->n, *p, *q;
	struct inaddr addr[ADDRS_MAX];
	int n, ret = 0;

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

/*
 * Configure a node that has no bearer. The bearers come last, because the first
 * one starts the search for a cluster.
 */
static int apply_offline(struct batch *b)
{
	int ret = del_endpoints(b, &b->conf.peers, true);

	ret = ret ? ret : set_node(b);
	ret = ret ? ret : add_peers(b);
	ret = ret ? ret : check_weight(b);
	ret = ret ? ret : add_bearers(b);
	if (b->conf.restore)
		b->applied = 0;
	return ret;
}

/*
 * Reconfigure a node in the order that disturbs its cluster least. Additions,
 * which may be rejected, come first. Obsolete bearers are deleted after them,
 * because a node without any bearer leaves its cluster, and before the peers,
 * because a node that is to leave must not count fewer votes first. The settings
 * precede the deletions, unless the kernel has to check them against the result.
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
	if (!ret && leaves && !b->conf.standalone_line)
		bearer_warn_if_none(b->ctx);
	return ret;
}

static int apply(struct batch *b)
{
	const struct endpoints *bearers = &b->conf.bearers,
			       *peers = &b->conf.peers;
	bool has_bearer = endpoint_count(bearers, ENDPOINT_DELETED) <
			  bearers->n;
	bool has_peer = endpoint_count(peers, ENDPOINT_DELETED) < peers->n;
	int ret = 0;

	b->cmd.name[0] = 0;
	b->cmd.line = b->conf.standalone_line;
	if (b->conf.standalone_line && (has_bearer || has_peer))
		return usage_error(&b->cmd, "a standalone node has no bearers "
					    "or peers; delete this line");
	if (has_bearer && !b->conf.force && conf_changes_nodes(&b->conf))
		ret = node_check_quorum(&b->cmd, b->ctx);
	if (!ret && b->conf.restore && (has_bearer || b->conf.standalone_line))
		ret = epoch_restore(&b->cmd, b->ctx);
	if (!ret)
		ret = endpoint_count(bearers, ENDPOINT_NEW) == bearers->n ?
			      apply_offline(b) :
			      apply_online(b);
	if (!ret)
		node_warn_votes(b->ctx);
	return ret;
}

/* ---- parsing the file ---- */

/* Parse one line and apply its command to the configuration model. */
static int parse_line(struct batch *b, char *text, int line)
{
	char **words =
		check_alloc(calloc(strlen(text) / 2 + 2, sizeof(*words)));
	char *word;
	int n = 0, ret = 0;

	while ((word = strsep(&text, " \t\r")))
		if (*word)
			words[n++] = word;
	b->cmd.line = line;
	b->cmd.name[0] = 0;
	if (n && *words[0] != '#')
		ret = run_words(&b->cmd, words, n);
	free(words);
	return ret;
}

/*
 * Execute the commands in @text. With @restore, @text is the whole
 * configuration. Set *@applied to the number of changes made; it is not 0 on
 * entry for a rollback, which needs no quorum.
 */
static int run_text(const char *file, struct gsock_ctx *ctx, char *text,
		    bool restore, int *applied)
{
	struct batch *b = check_alloc(calloc(1, sizeof(*b)));
	int line = 0, ret;
	char *next;

	b->ctx = ctx;
	b->cmd.file = file;
	b->cmd.conf = &b->conf;
	ret = conf_read(&b->conf, ctx, restore);
	b->conf.force = *applied;
	if (ret)
		ret = kernel_error(&b->cmd, ctx, ret);
	if (!ret && restore)
		ret = node_default_settings(&b->cmd, b->conf.set);
	while (!ret && (next = strsep(&text, "\n")))
		ret = parse_line(b, next, ++line);
	if (!ret)
		ret = apply(b);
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

int batch_run_file(struct cmd *cmd, const char *file, bool whole)
{
	char *text, *before = NULL;
	struct gsock_ctx *ctx = NULL;
	int applied = 0, ret = read_text(cmd, file, &text);

	if (!ret)
		ret = open_ctx(cmd, &ctx);
	if (!ret) {
		before = save_text(cmd, ctx);
		ret = before ? run_text(strcmp(file, "-") ? file :
							    "standard input",
					ctx, text, whole, &applied) :
			       EXIT_REFUSED;
	}
	if (ret && applied && run_text("rollback", ctx, before, true, &applied))
		fputs("gsockctl: the earlier changes could not be rolled back; "
		      "see gsockctl save\n",
		      stderr);
	gsock_ctx_free(ctx);
	free(before);
	free(text);
	return ret;
}

/*
 * Suspend a standalone node whose configuration has failed. It may be meant for
 * a cluster, and must not confirm messages on its own.
 */
static void end_standalone(void)
{
	struct gsock_rec *node = NULL;
	struct gsock_set *set;
	struct gsock_ctx *ctx;

	check_alloc(gsock_set_new(&set) ? NULL : set);
	if (!gsock_ctx_new(&ctx) && !gsock_node_get(ctx, &node) &&
	    gsock_rec_num(node, GSOCK_A_NODE_STANDALONE) &&
	    !gsock_set_num(set, GSOCK_A_NODE_STANDALONE, 0) &&
	    !gsock_node_set(ctx, set))
		fputs("gsockctl: this node is suspended until it is "
		      "configured; to run it alone: gsockctl node set "
		      "standalone on\n",
		      stderr);
	gsock_rec_free(node);
	gsock_ctx_free(ctx);
	gsock_set_free(set);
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
	char *text;

	if (!ret && cmd->json)
		ret = usage_error(cmd, "prints text, not JSON");
	if (!ret)
		ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;
	text = save_text(cmd, ctx);
	gsock_ctx_free(ctx);
	if (!text)
		return EXIT_REFUSED;
	fputs(text, stdout);
	free(text);
	return EXIT_OK;
}
