/* SPDX-License-Identifier: GPL-2.0 */
/* The options of corosync.conf(5), and which of their values are supported. */
#ifndef CONFIG_OPTIONS_H
#define CONFIG_OPTIONS_H

#include <stdbool.h>

/**
 * struct option_type - an option, or several that are treated alike
 * @path: a pattern of fnmatch(3) for the names of its sections and its own
 * @type: the CMAP_VALUETYPE_* that Corosync gives it
 * @values: the values that are supported, separated by blanks; NULL for all
 * @may_ignore: any other value gets a warning, and is no error
 */
struct option_type {
	const char *path;
	int type;
	const char *values;
	bool may_ignore;
};

/* Return the option with @path, such as "nodelist.node.nodeid". Every path has one. */
const struct option_type *option_find(const char *path);
bool option_supports(const struct option_type *option, const char *value);

#endif /* CONFIG_OPTIONS_H */
