/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Member names as gsockctl cat prints them:
 *
 *	HOST/PORT		PORT is the port of the member's socket
 *	HOST#NODE/PORT		if HOST alone does not identify the node
 *	NODE/PORT		if the host name is unknown
 *
 * The member's label, if it has one, is a prefix: LABEL@HOST/PORT.
 */
#ifndef GSOCKCTL_NAMES_H
#define GSOCKCTL_NAMES_H

#include <stdbool.h>
#include <gsock.h>

/* LABEL@HOST#NODE/PORT */
#define NAME_TEXT_MAX (GROUP_LABEL_MAX + GROUP_HOST_MAX + 32)

/**
 * struct name - the address and name of a member
 * @node: node id
 * @port: port of the member's socket
 * @inc: incarnation of the node
 * @host: host name of the node, or ""
 * @label: label set by the application, or ""
 * @ambiguous: @host alone does not identify the node
 */
struct name {
	uint32_t node;
	uint32_t port;
	uint64_t inc;
	char host[GROUP_HOST_MAX + 1];
	char label[GROUP_LABEL_MAX + 1];
	bool ambiguous;
};

/**
 * struct names - the members of the last view read, and those that left with it
 * @fd: the socket that reads the views
 * @n: number of entries in @name
 * @name: the members, sorted by address
 * @other: the most recent sender that is not in @name
 */
struct names {
	int fd;
	size_t n;
	struct name *name;
	struct name other;
};

/* Update the cache from the view in @rx. Only new members cost a system call. */
void names_update(struct names *names, const struct gsock_rx *rx);
/* Replace the cache with the @n entries of @name, from malloc(), which it takes over. */
void names_replace(struct names *names, struct name *name, size_t n);
void names_free(struct names *names);
/* Return the name of a member. It is valid until the next call with @names. */
const struct name *names_lookup(struct names *names, uint32_t node,
				uint64_t inc, uint32_t port);
/* Format @name into @buf, which has NAME_TEXT_MAX bytes. */
const char *name_text(const struct name *name, char *buf);

#endif /* GSOCKCTL_NAMES_H */
