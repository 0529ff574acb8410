/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Names of members, as gsockctl cat prints them:
 *
 *	HOST/PORT		PORT is the number of the member's socket there
 *	HOST#NODE/PORT		HOST alone does not tell which node it is
 *	NODE/PORT		the name of the host is not known
 *
 * If the program has given the member a label, that comes first: LABEL@HOST/PORT.
 */
#ifndef GSOCKCTL_NAMES_H
#define GSOCKCTL_NAMES_H

#include <stdbool.h>
#include <gsock.h>

/* LABEL@HOST#NODE/PORT */
#define NAME_TEXT_MAX (GROUP_LABEL_MAX + GROUP_HOST_MAX + 32)

/**
 * struct name - a member, and where it runs
 * @node: node id
 * @port: number of its socket there
 * @inc: incarnation of the node
 * @host: name of the node's host, or ""
 * @label: given by its program, or ""
 * @vague: @host alone does not tell which node it is
 */
struct name {
	uint32_t node;
	uint32_t port;
	uint64_t inc;
	char host[GROUP_HOST_MAX + 1];
	char label[GROUP_LABEL_MAX + 1];
	bool vague;
};

/**
 * struct names - the members of the view that was read last, and those who left with it
 * @fd: the socket that reads the views
 * @n: how many there are
 * @name: sorted by address
 * @other: the last sender that was not among them
 */
struct names {
	int fd;
	size_t n;
	struct name *name;
	struct name other;
};

/* A view was read into @rx. Only members that are new in it cost a system call. */
void names_view(struct names *names, const struct gsock_rx *rx);
void names_free(struct names *names);
/* The name of a member. It is valid until the next call with @names. */
const struct name *name_of(struct names *names, uint32_t node, uint64_t inc,
			   uint32_t port);
/* Writes it to @buf, which has NAME_TEXT_MAX bytes. */
const char *name_text(const struct name *name, char *buf);

#endif /* GSOCKCTL_NAMES_H */
