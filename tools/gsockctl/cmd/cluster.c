// SPDX-License-Identifier: GPL-2.0
/* gsockctl cluster: the configuration file that all nodes share. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "cmd/cluster.h"
#include "args.h"
#include "conf.h"
#include "resolve.h"
#include "wait.h"
#include "cmd/batch.h"

#define RETRY_MS 2000

/* Refuse to replace a configuration. The installed file has only comments. */
static int check_no_file(const struct cmd *cmd)
{
	FILE *f = fopen(CONF_FILE, "re");
	char first = '#';

	if (!f && errno != ENOENT)
		return refusal(cmd, CONF_FILE ": %s", strerror(errno));
	while (f && first == '#' && fscanf(f, " %c%*[^\n]", &first) == 1)
		;
	if (f)
		fclose(f);
	return first == '#' ? 0 :
			      refusal(cmd, CONF_FILE
				      " has a configuration, and is not "
				      "overwritten: to add a node, edit it; "
				      "for a new cluster, move it away");
}

/* The module derives the id of a key. Load it as gsock.service does. */
static int open_module(const struct cmd *cmd, struct gsock_ctx **ctx)
{
	char *argv[] = { "modprobe", "gsock", "standalone=0", NULL };
	int err = gsock_ctx_new(ctx);
	struct gsock_rec *node = NULL;
	pid_t pid;

	if (!err)
		err = gsock_node_get(*ctx, &node);
	gsock_rec_free(node);
	gsock_ctx_free(*ctx);
	*ctx = NULL;
	if (err == -EAFNOSUPPORT &&
	    !posix_spawnp(&pid, *argv, NULL, NULL, argv, environ))
		waitpid(pid, NULL, 0);
	return open_ctx(cmd, ctx);
}

/* Return the bearer and peer lines for the arguments, which the caller frees. */
static char *host_lines(const struct cmd *cmd)
{
	char *text = NULL;
	const char *c;
	size_t size;
	FILE *f = check_alloc(open_memstream(&text, &size));
	int i;

	fputs("bearer add " NAME_SELF "\n", f);
	for (i = 0; i < cmd->argc; i++) {
		fputs("peer add ", f);
		for (c = cmd->argv[i]; *c; c++)
			if (*c == ',')
				fputs(" alias ", f);
			else
				fputc(*c > ' ' ? *c : '?', f);
		fputc('\n', f);
	}
	return check_alloc(fclose(f) ? NULL : text);
}

/* Apply @lines to the model @conf, to see whether they would work on this host. */
static int check_lines(const struct cmd *cmd, struct gsock_ctx *ctx,
		       struct conf *conf, const char *lines)
{
	struct cmd line = { .conf = conf };
	const struct endpoint *p;
	int ret = conf_read(conf, ctx, true);

	if (ret)
		return kernel_error(cmd, ctx, ret);
	if (conf->bearers.n)
		return refusal(cmd, "this node is in a cluster: to leave it, "
				    "systemctl stop gsock");
	conf->may_wait = cmd->force;
	ret = batch_parse(&line, lines);
	for (p = conf->peers.at; !ret && p < conf->peers.at + conf->peers.n;
	     p++) {
		const struct endpoint *b = conf->bearers.at;

		while (b < conf->bearers.at + conf->bearers.n &&
		       b->addr.family != p->addr.family)
			b++;
		if (b == conf->bearers.at + conf->bearers.n &&
		    p->state != ENDPOINT_DELETED && !is_placeholder(&p->addr))
			ret = refusal(cmd,
				      "%s and this host have addresses of "
				      "different IP versions: name all hosts "
				      "by addresses of one",
				      cmd->argv[p->line - 2]);
	}
	return ret;
}

/* Replace the file atomically and durably. */
static int write_file(const struct cmd *cmd, uint32_t key, const char *lines)
{
	char temp[] = CONF_FILE ".XXXXXX";
	int fd = mkostemp(temp, O_CLOEXEC), ret = 0;
	int dir = open("/etc", O_RDONLY | O_CLOEXEC);

	if (fd < 0 || fchmod(fd, 0644) ||
	    dprintf(fd,
		    "# The same file on all nodes; see gsockctl(8).\n"
		    "key use %08x\n%s",
		    key, lines) < 0 ||
	    fsync(fd) || rename(temp, CONF_FILE) || fsync(dir)) {
		ret = refusal(cmd, CONF_FILE ": %s", strerror(errno));
		unlink(temp);
	}
	close(fd);
	close(dir);
	return ret;
}

static void print_steps(const struct conf *conf, const char *key_file)
{
	const struct endpoint *p;
	char ip[INET6_ADDRSTRLEN];
	int line = 0;

	printf("Wrote " CONF_FILE " and the secret key %s.\n"
	       "Copy both to the other hosts:\n",
	       key_file);
	for (p = conf->peers.at; p < conf->peers.at + conf->peers.n; p++) {
		if (p->state == ENDPOINT_DELETED || p->line == line)
			continue;
		line = p->line;
		inet_ntop(p->addr.family, p->addr.bytes, ip, sizeof(ip));
		if (derive_node_id(&p->addr) != conf->self_id)
			printf("  tar -C / -c %s %s | ssh %s tar -C / -x\n",
			       &CONF_FILE[1], key_file + 1,
			       *p->addr.name ? p->addr.name : ip);
	}
	printf("Allow UDP port %u between the hosts. Then, on each:\n"
	       "  systemctl enable --now gsock\n",
	       conf->bearers.at[0].addr.port);
}

int cluster_init(struct cmd *cmd)
{
	char why[KEY_WHY_MAX], key_file[KEY_PATH_MAX], *lines;
	int ret = args_count(cmd, 2, INT_MAX, "a second host");
	struct gsock_ctx *ctx = NULL;
	struct conf *conf;
	uint32_t key;

	if (!ret && cmd->argc > VIEW_NODES_MAX)
		ret = usage_error(cmd, "%d hosts, but a cluster has at most %d",
				  cmd->argc, VIEW_NODES_MAX);
	if (!ret && cmd->json)
		ret = usage_error(cmd, "prints text, not JSON");
	ret = ret ?: check_no_file(cmd) ?: open_module(cmd, &ctx);
	if (ret)
		return ret;
	conf = check_alloc(calloc(1, sizeof(*conf)));
	lines = host_lines(cmd);
	ret = check_lines(cmd, ctx, conf, lines);
	if (!ret && keyfile_generate(ctx, NULL, &key, why))
		ret = refusal(cmd, "%s", why);
	if (!ret) {
		keyfile_path(key, key_file);
		ret = check_no_file(cmd) ?: write_file(cmd, key, lines);
		if (ret)
			unlink(key_file);
		else
			print_steps(conf, key_file);
	}
	conf_free(conf);
	free(conf);
	free(lines);
	gsock_ctx_free(ctx);
	return ret;
}

int cluster_retry(struct cmd *cmd)
{
	int ret = args_count(cmd, 0, 0, "");
	struct gsock_ctx *ctx;
	bool done = false;

	if (!ret)
		ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;
	while (!(ret = batch_retry(cmd, ctx, &done)) && !done)
		wait_ms(-1, RETRY_MS);
	gsock_ctx_free(ctx);
	return ret;
}
