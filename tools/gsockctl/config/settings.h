/* SPDX-License-Identifier: GPL-2.0 */
/* The settings of a node, as "node set" gives them. */
#ifndef GSOCKCTL_CONFIG_SETTINGS_H
#define GSOCKCTL_CONFIG_SETTINGS_H

#include <stdio.h>
#include "gsockctl.h"

/* The kernel's limit of the setting epoch-floor. */
#define EPOCH_FLOOR_MAX (29ULL << 57)
/* The kernel demands a detection time of at least this many heartbeat intervals. */
#define DETECT_HEARTBEATS_MIN 3
/* Maximum number of nodes in a view. */
#define VIEW_NODES_MAX 256
/* The size of a cluster's name, with its NUL. */
#define CLUSTER_NAME_SIZE 64

/* The setting volatile is for gsockctl itself, so no attribute of the kernel has its index. */
#define SETTING_VOLATILE (GSOCK_A_NODE_MAX + 1)

/**
 * struct setting - one setting
 * @given: the setting is to be changed; otherwise the other fields are 0
 * @value: the value of its netlink attribute; 0 for the cluster's name
 * @line: the line that sets it, or 0 for a default
 */
struct setting {
	bool given;
	uint64_t value;
	int line;
};

/**
 * struct settings - changes to the settings; all zero if there is none
 * @attr: the settings, indexed by GSOCK_A_NODE_* or SETTING_VOLATILE
 * @cluster: the value of GSOCK_A_NODE_CLUSTER
 */
struct settings {
	struct setting attr[SETTING_VOLATILE + 1];
	char cluster[CLUSTER_NAME_SIZE];
};

/* Parse the arguments of "node set" into @settings. Return 0 or the exit status. */
int settings_parse(const struct cmd *cmd, struct settings *settings);
/* Parse @text as the value of the setting @attr. Return 0 or the exit status. */
int settings_parse_one(const struct cmd *cmd, int attr, const char *text,
		       struct settings *settings);
/* Give each setting that a configuration file determines the value of a new node. */
void settings_set_defaults(struct settings *settings);
/* Set the number @attr, on behalf of @line. */
void settings_put(struct settings *settings, int attr, uint64_t value,
		  int line);
/* Copy the settings that @from gives. */
void settings_merge(struct settings *to, const struct settings *from);
/*
 * Give the zeroed @settings those values of the node that a file determines at the next
 * boot: not its epochs, nor the times that it takes from its record. Return 0 or -errno.
 */
int settings_read(struct settings *settings, struct gsock_ctx *ctx);
/*
 * Print a statement for each setting that @own and @other both give, with different values.
 * Leave out a default that no line of @own states; the reverse call prints the other value.
 */
void settings_print_differing(const struct settings *own,
			      const struct settings *other, FILE *f);
/* Send @settings to the kernel, which accepts all or none. Return 0 or -errno. */
int settings_send(const struct settings *settings, struct gsock_ctx *ctx);
/* Like settings_send(), but print an error. Return 0 or the exit status. */
int settings_apply(const struct cmd *cmd, struct gsock_ctx *ctx,
		   const struct settings *settings);

/* Like settings_apply(), but omit heartbeat and detect if the node's record has others. */
int settings_restore(const struct cmd *cmd, struct gsock_ctx *ctx,
		     const struct settings *settings);

/* Get the number @attr of the node. Return 0 or the exit status. */
int node_num_get(const struct cmd *cmd, struct gsock_ctx *ctx, int attr,
		 uint64_t *value);
/* Change the setting @attr of the node. Return 0 or the exit status. */
int node_num_set(const struct cmd *cmd, struct gsock_ctx *ctx, int attr,
		 uint64_t value);

#endif /* GSOCKCTL_CONFIG_SETTINGS_H */
