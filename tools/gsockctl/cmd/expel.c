// SPDX-License-Identifier: GPL-2.0
/* gsockctl node expel and node readmit. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "cmd/expel.h"
#include "args.h"
#include "lookup.h"
#include "print.h"
#include "wait.h"
#include "config/expelled.h"

enum { POLL_MS = 50, STORE_MS = 2000, CONFIRM_MS = 10000 };

/* Return true if two nodes that are up, this one included, have the name @host. */
static bool is_shared(const struct known *k, const char *host)
{
	const struct gsock_rec *p;
	uint64_t id = 0;

	if (!strcmp(gsock_rec_str(k->node, GSOCK_A_NODE_HOST), host))
		id = gsock_rec_num(k->node, GSOCK_A_NODE_ID);
	for (p = k->peers; p; p = gsock_rec_next(p)) {
		if (!gsock_rec_num(p, GSOCK_A_PEER_UP) ||
		    strcmp(gsock_rec_str(p, GSOCK_A_PEER_HOST), host))
			continue;
		if (id && id != gsock_rec_num(p, GSOCK_A_PEER_NODE))
			return true;
		id = gsock_rec_num(p, GSOCK_A_PEER_NODE);
	}
	return false;
}

/* Set @host to the host name that the argument means. Return 0 or the exit status. */
static int find_host(const struct cmd *cmd, const struct known *k, bool expel,
		     char *host)
{
	const char *word = cmd->argv[0];
	const char *name = known_host(k, known_id(k, word));

	if (is_expelled(k->expulsions, word) || (!name && cmd->force))
		name = word;
	if (!name || strlen(name) > GROUP_HOST_MAX)
		return unknown_node(cmd, word);
	strcpy(host, name);

	if (!expel && !is_expelled(k->expulsions, host))
		return refusal(cmd, "%s is not expelled", word);
	if (!expel)
		return 0;

	if (!*host || is_shared(k, host))
		return refusal(cmd,
			       "%s has no host name of its own, by which it "
			       "could be recognized after a restart: set one "
			       "there, and restart gsock.service",
			       word);
	return 0;
}

/* Return a peer that is up and lacks this node's list, or NULL. */
static const struct gsock_rec *find_unsynced(const struct gsock_rec *p)
{
	while (p && (!gsock_rec_num(p, GSOCK_A_PEER_UP) ||
		     gsock_rec_num(p, GSOCK_A_PEER_EXPULSIONS_SYNCED)))
		p = gsock_rec_next(p);
	return p;
}

/* Return true if this node is in a working view together with an expelled one. */
static bool view_has_expelled(const struct known *k)
{
	const struct gsock_rec *e = gsock_rec_nested(k->node);

	while (e &&
	       !is_expelled(k->expulsions, gsock_rec_str(e, GSOCK_A_NODE_HOST)))
		e = gsock_rec_next(e);
	return e && gsock_rec_num(k->node, GSOCK_A_NODE_QUORATE);
}

/* Wait until the decision has spread and is stored. Return 0 or the exit status. */
static int confirm(const struct cmd *cmd, struct gsock_ctx *ctx,
		   struct known *k)
{
	char addr[ADDR_TEXT_MAX];
	const struct gsock_rec *late;
	int ms, err;

	for (ms = 0;; ms += POLL_MS) {
		err = known_read(k, ctx);
		if (err)
			return kernel_error(cmd, ctx, err);

		late = find_unsynced(k->peers);
		if (!late && !view_has_expelled(k) &&
		    (ms >= STORE_MS || expelled_is_stored(k->expulsions)))
			break;
		if (ms >= CONFIRM_MS)
			return refusal(cmd,
				       "in force on this node, but %s has not "
				       "confirmed it within 10 seconds: see "
				       "gsockctl status",
				       late ? addr_text(late, addr) :
					      "the cluster");
		wait_ms(-1, POLL_MS);
	}

	if (!find_num(k->peers, GSOCK_A_PEER_UP, 1))
		fputs("gsockctl: warning: no other node is up; they learn of "
		      "this when they reach this node\n",
		      stderr);
	if (!expelled_is_stored(k->expulsions))
		fputs("gsockctl: warning: " EXPELLED_FILE
		      " was not updated, so "
		      "a reboot of all nodes may undo this: start "
		      "gsock-epoch.service on all nodes\n",
		      stderr);
	return 0;
}

static int decide(const struct cmd *cmd, struct gsock_ctx *ctx, struct known *k,
		  bool expel)
{
	char host[GROUP_HOST_MAX + 1];
	int err, ret;

	err = known_read(k, ctx);
	if (err)
		return kernel_error(cmd, ctx, err);
	ret = find_host(cmd, k, expel, host);
	if (ret)
		return ret;

	if (expel)
		err = gsock_node_expel(ctx, host, cmd->force);
	else
		err = gsock_node_readmit(ctx, host);
	if (err)
		return kernel_error(cmd, ctx, err);
	return confirm(cmd, ctx, k);
}

static int run(const struct cmd *cmd, bool expel)
{
	struct gsock_ctx *ctx;
	struct known k = {};
	int ret;

	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	ret = decide(cmd, ctx, &k, expel);
	known_free(&k);
	gsock_ctx_free(ctx);
	return ret;
}

int expel_run(struct cmd *cmd)
{
	return run(cmd, true);
}

int readmit_run(struct cmd *cmd)
{
	return run(cmd, false);
}
