// SPDX-License-Identifier: GPL-2.0
/*
 * gsockctl save, restore and -b. All lines of a file are read before anything
 * changes. If the kernel then refuses one of the changes, those before it are
 * undone: the configuration of before is restored from the text that `save`
 * prints.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "conf.h"

#define CONF_FILE "/etc/gsock.conf"

/**
 * struct batch - changes that are being made
 * @call: names the file and the line in error messages
 * @ctx: the node
 * @conf: its configuration, with all changes
 * @made: how many requests the kernel has accepted
 */
struct batch {
	struct call call;
	struct gsock_ctx *ctx;
	struct conf conf;
	int made;
};

/* ---- the changes ---- */

/* Notes the result of a request that @line has asked for by the command @name. */
static int made(struct batch *b, const char *name, int line, int err)
{
	if (!err) {
		b->made++;
		return 0;
	}
	snprintf(b->call.name, sizeof(b->call.name), "%s", name);
	b->call.line = line;
	return refused(&b->call, b->ctx, err);
}

static int set_node(struct batch *b)
{
	if (!b->conf.set_line)
		return 0;
	return made(b, "node set", b->conf.set_line,
		    gsock_node_set(b->ctx, b->conf.set));
}

static int add_bearers(struct batch *b)
{
	const struct places *all = &b->conf.bearers;
	const struct place *p;
	int ret = 0, err;

	for (p = all->at; !ret && p < all->at + all->n; p++) {
		if (p->state != PLACE_NEW)
			continue;
		err = (p->discover ? gsock_bearer_discover : gsock_bearer_add)(
			b->ctx, p->addr.family, p->addr.bytes, p->addr.port);
		ret = made(b, "bearer add", p->line, err);
	}
	return ret;
}

/* Names these addresses as one node. If they are that already, nothing changes. */
static int add_together(struct batch *b, const struct inaddr *addr, int n,
			int line)
{
	int err = add_peer(b->ctx, addr, n);

	return err == -EEXIST ? 0 : made(b, "peer add", line, err);
}

static int add_peers(struct batch *b)
{
	const struct places *all = &b->conf.peers;
	const struct place *end = all->at + all->n, *p, *q;
	struct inaddr addr[ADDRS_MAX];
	int n, ret = 0;

	/* For each node @p is its first address. */
	for (p = all->at; !ret && p < end; p++) {
		for (q = all->at; q->state == PLACE_GONE || q->node != p->node;
		     q++)
			if (q == p)
				break;
		if (q != p || p->state == PLACE_GONE)
			continue;
		for (n = 0; !ret && q < end; q++) {
			if (q->state == PLACE_GONE || q->node != p->node)
				continue;
			if (n == ADDRS_MAX) {
				ret = add_together(b, addr, n, p->line);
				n = 1;
			}
			addr[n++] = q->addr;
		}
		if (!ret)
			ret = add_together(b, addr, n, p->line);
	}
	return ret;
}

/*
 * Deletes bearers or peers. @all: all that are to go; else only as many as have
 * to go before others can be added.
 */
static int del_places(struct batch *b, struct places *places, bool all)
{
	bool bearers = places == &b->conf.bearers;
	struct place *p = places->at;
	int ret, err;

	while (p < places->at + places->n) {
		if (p->state != PLACE_GONE ||
		    (!all && places->n <= places->max &&
		     !place_find(places, &p->addr, false))) {
			p++;
			continue;
		}
		err = (bearers ? gsock_bearer_del : gsock_peer_del)(
			b->ctx, p->addr.family, p->addr.bytes, p->addr.port);
		ret = made(b, bearers ? "bearer del" : "peer del", p->line,
			   err);
		if (ret)
			return ret;
		/* Also if it is added again: the node is alone until then. */
		if (bearers)
			warn_if_alone(b->ctx);
		place_remove(places, p);
	}
	return 0;
}

/*
 * A node without a bearer gets its settings first: with its first bearer it
 * looks for its cluster, and needs the name. A node that is in a cluster gets
 * them after its bearers, which may be refused: with another name or id it
 * leaves its cluster. Bearers that go are deleted last, since a node without any
 * leaves its cluster, too.
 */
static int change(struct batch *b)
{
	struct places *bearers = &b->conf.bearers, *peers = &b->conf.peers;
	bool alone = true;
	int i, ret = 0;

	for (i = 0; i < bearers->n; i++)
		alone &= bearers->at[i].state == PLACE_NEW;
	if (alone)
		ret = set_node(b);
	ret = ret ? ret : del_places(b, peers, false);
	ret = ret ? ret : add_peers(b);
	ret = ret ? ret : del_places(b, bearers, false);
	ret = ret ? ret : add_bearers(b);
	if (!alone)
		ret = ret ? ret : set_node(b);
	ret = ret ? ret : del_places(b, bearers, true);
	return ret ? ret : del_places(b, peers, true);
}

/* ---- the lines ---- */

/* Notes the command of a line in the configuration. */
static int take_line(struct batch *b, char *text, int line)
{
	char **words = need(calloc(strlen(text) / 2 + 2, sizeof(*words)));
	char *word;
	int n = 0, ret = 0;

	while ((word = strsep(&text, " \t\r")))
		if (*word)
			words[n++] = word;
	b->call.line = line;
	b->call.name[0] = 0;
	if (n && *words[0] != '#')
		ret = run_words(&b->call, words, n);
	free(words);
	return ret;
}

/*
 * Makes the changes of a text. @restore: it is the whole configuration. *@made
 * says whether anything has changed.
 */
static int run_text(const char *file, struct gsock_ctx *ctx, char *text,
		    bool restore, int *made)
{
	struct batch *b = need(calloc(1, sizeof(*b)));
	int line = 0, ret;
	char *next;

	b->ctx = ctx;
	b->call.file = file;
	b->call.conf = &b->conf;
	ret = conf_read(&b->conf, ctx, restore);
	if (ret)
		ret = refused(&b->call, ctx, ret);
	while (!ret && (next = strsep(&text, "\n")))
		ret = take_line(b, next, ++line);
	if (!ret)
		ret = change(b);
	*made = b->made;
	conf_free(&b->conf);
	free(b);
	return ret;
}

/* The present configuration as text, which the caller frees; NULL: an error. */
static char *save_text(const struct call *call, struct gsock_ctx *ctx)
{
	struct conf *conf = need(calloc(1, sizeof(*conf)));
	struct gsock_rec *node = NULL;
	char *text = NULL;
	size_t size;
	FILE *f;
	int err;

	err = gsock_node_get(ctx, &node);
	if (!err)
		err = conf_read(conf, ctx, false);
	if (err) {
		refused(call, ctx, err);
	} else {
		f = need(open_memstream(&text, &size));
		conf_print(conf, node, f);
		need(fclose(f) ? NULL : text);
	}
	gsock_rec_free(node);
	conf_free(conf);
	free(conf);
	return text;
}

/* Reads a file, which must not have a zero byte. The caller frees the text. */
static int read_text(const struct call *call, const char *file, char **text)
{
	FILE *f = strcmp(file, "-") ? fopen(file, "re") : stdin;
	size_t room = 0;
	ssize_t len;
	int ret = 0;

	*text = NULL;
	if (!f)
		return usage(call, "%s: %s", file, strerror(errno));
	len = getdelim(text, &room, 0, f);
	if (ferror(f))
		ret = usage(call, "%s: %s", file, strerror(errno));
	else if (len > 0 && !(*text)[len - 1])
		ret = usage(call, "%s: has a zero byte, so it is no text",
			    file);
	else if (len <= 0)
		**text = 0;
	if (f != stdin)
		fclose(f);
	return ret;
}

int run_file(struct call *call, const char *file, bool whole)
{
	char *text, *before = NULL;
	struct gsock_ctx *ctx = NULL;
	int made = 0, ret = read_text(call, file, &text);

	if (!ret)
		ret = take_ctx(call, &ctx);
	if (!ret) {
		before = save_text(call, ctx);
		ret = before ? run_text(strcmp(file, "-") ? file :
							    "standard input",
					ctx, text, whole, &made) :
			       EXIT_REFUSED;
	}
	if (ret && made && run_text("undo", ctx, before, true, &made))
		fputs("gsockctl: the changes before that could not be undone; "
		      "see gsockctl save\n",
		      stderr);
	gsock_ctx_free(ctx);
	free(before);
	free(text);
	return ret;
}

int restore(struct call *call)
{
	int ret = take_words(call, 0, 1, "");

	return ret ? ret :
		     run_file(call, call->argc ? call->argv[0] : CONF_FILE,
			      true);
}

int save(struct call *call)
{
	struct gsock_ctx *ctx;
	int ret = take_words(call, 0, 0, "");
	char *text;

	if (!ret && call->json)
		ret = usage(call, "prints text, not JSON");
	if (!ret)
		ret = take_ctx(call, &ctx);
	if (ret)
		return ret;
	text = save_text(call, ctx);
	gsock_ctx_free(ctx);
	if (!text)
		return EXIT_REFUSED;
	fputs(text, stdout);
	free(text);
	return EXIT_OK;
}
