// SPDX-License-Identifier: GPL-2.0
/*
 * gsockctl save, restore and -b. The whole file is parsed before anything
 * changes. If the kernel then rejects a change, the earlier changes are rolled
 * back by restoring the previous configuration from the text that "save"
 * prints.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "cmd/batch.h"
#include "args.h"
#include "conf.h"
#include "main.h"
#include "cmd/bearer.h"
#include "cmd/peer.h"

#define CONF_FILE "/etc/gsock.conf"

/**
 * struct batch - a transaction in progress
 * @cmd: file name and line number for error messages
 * @ctx: netlink connection
 * @conf: the target configuration
 * @applied: number of requests that the kernel has accepted
 */
struct batch {
	struct cmd cmd;
	struct gsock_ctx *ctx;
	struct conf conf;
	int applied;
};

/* ---- applying the changes ---- */

/*
 * Record the result @err of the request for command @name on @line. Return the
 * exit status.
 */
static int record_result(struct batch *b, const char *name, int line, int err)
{
	if (!err) {
		b->applied++;
		return 0;
	}
	snprintf(b->cmd.name, sizeof(b->cmd.name), "%s", name);
	b->cmd.line = line;
	return kernel_error(&b->cmd, b->ctx, err);
}

static int set_node(struct batch *b)
{
	if (!b->conf.set_line)
		return 0;
	return record_result(b, "node set", b->conf.set_line,
			     gsock_node_set(b->ctx, b->conf.set));
}

static int add_bearers(struct batch *b)
{
	const struct endpoints *all = &b->conf.bearers;
	const struct endpoint *p;
	int ret = 0, err;

	for (p = all->at; !ret && p < all->at + all->n; p++) {
		if (p->state != ENDPOINT_NEW)
			continue;
		err = (p->discover ? gsock_bearer_discover : gsock_bearer_add)(
			b->ctx, p->addr.family, p->addr.bytes, p->addr.port);
		ret = record_result(b, "bearer add", p->line, err);
	}
	return ret;
}

/* Add @n addresses as one node. It is not an error if they already are one. */
static int add_node(struct batch *b, const struct inaddr *addr, int n, int line)
{
	int err = peer_add_addrs(b->ctx, addr, n);

	return err == -EEXIST ? 0 : record_result(b, "peer add", line, err);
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
				    p->line, err);
		if (ret)
			return ret;
		/*
		 * Warn even if the bearer is added again: the node is isolated
		 * until then.
		 */
		if (bearers)
			bearer_warn_if_none(b->ctx);
		endpoint_remove(endpoints, p);
	}
	return 0;
}

/*
 * Apply the changes in an order that disturbs the cluster least. A node without
 * a bearer gets its settings first, because its first bearer starts the search
 * for a cluster of that name. A node that is in a cluster gets its settings
 * after its bearers, which may be rejected, because a new name or id makes it
 * leave the cluster. Obsolete bearers are deleted last, because a node without
 * any bearer also leaves its cluster.
 */
static int apply(struct batch *b)
{
	struct endpoints *bearers = &b->conf.bearers, *peers = &b->conf.peers;
	bool no_bearer = true;
	int i, ret = 0;

	for (i = 0; i < bearers->n; i++)
		no_bearer &= bearers->at[i].state == ENDPOINT_NEW;
	if (no_bearer)
		ret = set_node(b);
	ret = ret ? ret : del_endpoints(b, peers, false);
	ret = ret ? ret : add_peers(b);
	ret = ret ? ret : del_endpoints(b, bearers, false);
	ret = ret ? ret : add_bearers(b);
	if (!no_bearer)
		ret = ret ? ret : set_node(b);
	ret = ret ? ret : del_endpoints(b, bearers, true);
	return ret ? ret : del_endpoints(b, peers, true);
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
 * configuration. Set *@applied to the number of changes made.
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
	if (ret)
		ret = kernel_error(&b->cmd, ctx, ret);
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

int restore_run(struct cmd *cmd)
{
	int ret = args_count(cmd, 0, 1, "");

	return ret ? ret :
		     batch_run_file(cmd, cmd->argc ? cmd->argv[0] : CONF_FILE,
				    true);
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
