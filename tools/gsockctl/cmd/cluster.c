// SPDX-License-Identifier: GPL-2.0
/* gsockctl cluster: the configuration file that all nodes share. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "cmd/cluster.h"
#include "args.h"
#include "resolve.h"
#include "config/edit.h"
#include "config/file.h"

/* In the text of host_lines(), the first host follows the line of the bearer. */
#define FIRST_HOST_LINE 2

/* The names that the shipped units use. */
#define UNIT_RULES                                           \
	"access add 'store:*' member user gsock\n"           \
	"access add 'register:*' member user gsock\n"        \
	"access add 'register-config:*' member user gsock\n" \
	"access add 'lock:failover.*' member user root\n"

/* Refuse to replace a configuration. A file that has only comments is none. */
static int check_no_file(const struct cmd *cmd)
{
	char *text;
	int ret = 0;

	if (access(CONF_FILE, F_OK) && errno == ENOENT)
		return 0;

	if (conf_file_read(cmd, CONF_FILE, &text))
		ret = EXIT_REFUSED;
	else if (text_has_statement(text))
		ret = refusal(cmd, CONF_FILE
			      " has a configuration, and is not overwritten: "
			      "to add a node, edit it; for a new cluster, "
			      "move it away");
	free(text);
	return ret;
}

static bool module_is_missing(void)
{
	struct gsock_rec *node = NULL;
	struct gsock_ctx *ctx;
	int err;

	err = gsock_ctx_new(&ctx);
	if (!err)
		err = gsock_node_get(ctx, &node);
	gsock_rec_free(node);
	gsock_ctx_free(ctx);
	return err == -EAFNOSUPPORT;
}

/* Load the module as gsock.service does. The next request reports a failure. */
static void load_module(void)
{
	char *argv[] = { "modprobe", "gsock", "standalone=0", NULL };
	pid_t pid;

	if (!posix_spawnp(&pid, argv[0], NULL, NULL, argv, environ))
		waitpid(pid, NULL, 0);
}

/* Print the line for one argument, in which commas separate the addresses. */
static void print_peer_line(const char *host, FILE *f)
{
	fputs("peer add ", f);
	for (; *host; host++) {
		if (*host == ',')
			fputs(" alias ", f);
		else if (*host > ' ')
			fputc(*host, f);
		else
			/* A blank would begin a new word or line; make the name invalid. */
			fputc('?', f);
	}
	fputc('\n', f);
}

/* Return the bearer and peer lines for the arguments, which the caller frees. */
static char *host_lines(const struct cmd *cmd)
{
	char *text = NULL;
	size_t size;
	FILE *f = check_alloc(open_memstream(&text, &size));
	int i;

	fputs("bearer add " NAME_SELF "\n", f);
	for (i = 0; i < cmd->argc; i++)
		print_peer_line(cmd->argv[i], f);

	/* Without other peers, only this setting lets the node form a cluster. */
	if (cmd->argc == 1)
		fputs("node set expected-votes 1\n", f);
	return check_alloc(fclose(f) ? NULL : text);
}

/* Apply @lines to the model @conf, to see whether they would work on this host. */
static int check_lines(const struct cmd *cmd, struct gsock_ctx *ctx,
		       struct conf *conf, const char *lines)
{
	const struct endpoint *p;
	struct cmd line = {};
	int ret;

	ret = conf_read(conf, ctx);
	if (ret)
		return kernel_error(cmd, ctx, ret);
	if (conf->bearers.n)
		return refusal(cmd, "this node is in a cluster: to leave it, "
				    "systemctl stop gsock");

	/* A new cluster owes nothing to one in which this host has been. */
	conf->known_id = conf->stored.id = conf->stored.endpoints.n = 0;
	conf->may_wait = cmd->force;
	ret = conf_edit_text(&line, conf, lines);
	if (ret)
		return ret;

	for_each_live_endpoint(p, &conf->peers) {
		if (is_placeholder(&p->addr) ||
		    conf_has_bearer_of_family(conf, p->addr.family))
			continue;
		return refusal(
			cmd,
			"%s and this host have addresses of different "
			"IP versions: name all hosts by addresses of one",
			cmd->argv[p->line - FIRST_HOST_LINE]);
	}
	return 0;
}

/* Replace the file atomically and durably. */
static int write_file(const struct cmd *cmd, uint32_t key, const char *lines)
{
	char temp[] = CONF_FILE ".XXXXXX";
	int dir = open("/etc", O_RDONLY | O_CLOEXEC);
	int fd = mkostemp(temp, O_CLOEXEC);
	bool written;
	int ret = 0;

	written = fd >= 0 && !fchmod(fd, 0644) &&
		  dprintf(fd,
			  "# The same file on all nodes; see gsockctl(8).\n"
			  "key use %08x\n" UNIT_RULES "%s",
			  key, lines) >= 0;
	if (!written || fsync(fd) || rename(temp, CONF_FILE) || fsync(dir)) {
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

	/* Each host is reached at the first address of its line. */
	for_each_live_endpoint(p, &conf->peers) {
		if (p->line == line)
			continue;
		line = p->line;
		if (derive_node_id(&p->addr) != conf->self_id)
			printf("  tar -C / -c %s %s | ssh %s tar -C / -x\n",
			       &CONF_FILE[1], key_file + 1,
			       inaddr_host_text(&p->addr, ip));
	}

	printf("Allow UDP port %u between the hosts. Then, on each:\n"
	       "  systemctl enable --now gsock\n",
	       conf->bearers.at[0].addr.port);
}

/* Write a new key, and the file with @lines, or neither. */
static int create_files(const struct cmd *cmd, const struct conf *conf,
			const char *lines)
{
	char reason[KEY_ERR_MAX], key_file[KEY_PATH_MAX];
	uint32_t key;
	int ret;

	if (keyfile_generate(conf->ctx, NULL, &key, reason))
		return refusal(cmd, "%s", reason);
	keyfile_path(key, key_file);

	/* The lookups may have taken long, so check again. */
	ret = check_no_file(cmd);
	if (!ret)
		ret = write_file(cmd, key, lines);
	if (ret) {
		unlink(key_file);
		return ret;
	}

	print_steps(conf, key_file);
	return EXIT_OK;
}

int cluster_init(struct cmd *cmd)
{
	struct gsock_ctx *ctx;
	struct conf *conf;
	char *lines;
	int ret;

	if (cmd->argc > VIEW_NODES_MAX)
		return usage_error(cmd,
				   "%d hosts, but a cluster has at most %d",
				   cmd->argc, VIEW_NODES_MAX);
	if (cmd->json)
		return usage_error(cmd, "prints text, not JSON");
	ret = check_no_file(cmd);
	if (ret)
		return ret;

	/* The module derives the id of a key. */
	if (module_is_missing())
		load_module();
	ret = open_ctx(cmd, &ctx);
	if (ret)
		return ret;

	conf = conf_new(CONF_RESTORE);
	lines = host_lines(cmd);
	ret = check_lines(cmd, ctx, conf, lines);
	if (!ret)
		ret = create_files(cmd, conf, lines);

	free(lines);
	conf_free(conf);
	gsock_ctx_free(ctx);
	return ret;
}
