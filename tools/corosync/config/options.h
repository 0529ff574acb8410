/* SPDX-License-Identifier: GPL-2.0 */
/* The options of corosync.conf(5) that are accepted. Any other one is an error. */
#ifndef CONFIG_OPTIONS_H
#define CONFIG_OPTIONS_H

#include <stdbool.h>

/**
 * struct option_type - an option, or several that are treated alike
 * @path: a pattern of fnmatch(3) for the names of its sections and its own
 * @type: the CMAP_VALUETYPE_* that Corosync gives it
 * @values: the values that are supported, separated by blanks; NULL for all
 * @ignored: it tunes a mechanism of Corosync that does not exist here
 */
struct option_type {
	const char *path;
	int type;
	const char *values;
	bool ignored;
};

/* Return the option with @path, such as "nodelist.node.nodeid", or NULL. */
const struct option_type *option_find(const char *path);
bool option_supports(const struct option_type *option, const char *value);

#endif /* CONFIG_OPTIONS_H */
