/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The syntax of the configuration. A statement is a line of a file, or the same words
 * on the command line. Parsing needs neither the kernel nor a name server.
 */
#ifndef GSOCKCTL_CONFIG_PARSE_H
#define GSOCKCTL_CONFIG_PARSE_H

#include "config/settings.h"
#include "endpoint.h"
#include "rule.h"

/* Maximum number of addresses in one "peer add", and in one request. */
#define ADDRS_MAX 8

enum statement_type {
	/* An empty line, or a comment. */
	STATEMENT_NONE,
	STATEMENT_NODE_SET,
	STATEMENT_BEARER_ADD,
	STATEMENT_BEARER_DEL,
	STATEMENT_PEER_ADD,
	STATEMENT_PEER_DEL,
	STATEMENT_KEY_ADD,
	STATEMENT_KEY_USE,
	STATEMENT_KEY_DEL,
	STATEMENT_ACCESS_ADD,
	STATEMENT_ACCESS_DEL,
};

/**
 * struct statement - one change of the configuration
 * @type: the noun and verb
 * @force: --force was given
 * @settings: the arguments of "node set"
 * @addr: the address of a bearer, or the addresses of a peer; each has a port
 * @n_addrs: the number of entries in @addr
 * @opts: the options of "bearer add"
 * @key_file: the file that has the key, or NULL. Only a command can name one.
 * @key: the id of the key. With @key_file, conf_edit() sets it.
 * @rule: the arguments of "access add", or the name of "access del"
 */
struct statement {
	enum statement_type type;
	bool force;
	struct settings settings;
	struct inaddr addr[ADDRS_MAX];
	int n_addrs;
	struct bearer_opts opts;
	const char *key_file;
	uint32_t key;
	struct rule rule;
};

/* Return true if an address of @statement is a name. */
bool statement_has_name(const struct statement *statement);
/* Return true if any line of @text is more than a comment, whether it is valid or not. */
bool text_has_statement(const char *text);

/* The following return 0, or print an error and return the exit status. */

/* Parse the command line @cmd, whose noun and verb must be those of a statement. */
int statement_parse_command(struct cmd *cmd, struct statement *statement);
/* Parse, and overwrite, the @text of line @cmd->line. Set @cmd->name for later errors. */
int statement_parse_line(struct cmd *cmd, char *text,
			 struct statement *statement);
/* Refuse a secret among the @n @words before an error message can repeat it. */
int check_no_secret(const struct cmd *cmd, char **words, int n);

#endif /* GSOCKCTL_CONFIG_PARSE_H */
