/* SPDX-License-Identifier: GPL-2.0 */
/* For tests that need a node of their own. */
#ifndef NETNS_H
#define NETNS_H

#include <errno.h>
#include <sched.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include <linux/genetlink.h>
#include <linux/group_netlink.h>
#include "confined.h"

/* Send a generic netlink request with one attribute, of at most GENL_NAMSIZ bytes. */
static inline void genl_send(int fd, int family, int cmd, int type, const void *value,
			     size_t len)
{
	struct {
		struct nlmsghdr head;
		struct genlmsghdr genl;
		struct nlattr attr;
		char value[GENL_NAMSIZ];
	} request = {
		.head.nlmsg_len = NLMSG_LENGTH(GENL_HDRLEN + NLA_HDRLEN + NLA_ALIGN(len)),
		.head.nlmsg_type = family,
		.head.nlmsg_flags = NLM_F_REQUEST,
		.genl = { .cmd = cmd, .version = 1 },
		.attr = { .nla_len = NLA_HDRLEN + len, .nla_type = type },
	};

	memcpy(request.value, value, len);
	send(fd, &request, request.head.nlmsg_len, 0);
}

/* Do as "gsockctl node set standalone on", without the library. Return 0, or -1 with errno. */
static inline int make_standalone(void)
{
	/* The reply of the controller begins with the name and the id of the family. */
	struct {
		struct nlmsghdr head;
		struct genlmsghdr genl;
		struct nlattr name_attr;
		char name[NLA_ALIGN(sizeof(GSOCK_FAMILY_NAME))];
		struct nlattr id_attr;
		uint16_t id;
	} family = {};
	struct {
		struct nlmsghdr head;
		int error;
	} failure = {};
	int fd = socket(AF_NETLINK, SOCK_RAW, NETLINK_GENERIC);
	const uint32_t on = 1;

	genl_send(fd, GENL_ID_CTRL, CTRL_CMD_GETFAMILY, CTRL_ATTR_FAMILY_NAME,
		  GSOCK_FAMILY_NAME, sizeof(GSOCK_FAMILY_NAME));
	recv(fd, &family, sizeof(family), MSG_DONTWAIT);
	if (family.id_attr.nla_type != CTRL_ATTR_FAMILY_ID) {
		close(fd);
		errno = EAFNOSUPPORT;
		return -1;
	}

	/* The kernel handles the request within send(), and replies only to a failure. */
	genl_send(fd, family.id, GSOCK_CMD_NODE_SET, GSOCK_A_NODE_STANDALONE, &on, sizeof(on));
	recv(fd, &failure, sizeof(failure), MSG_DONTWAIT);
	close(fd);
	errno = -failure.error;
	return errno ? -1 : 0;
}

/* Move to a new network namespace, whose node works on its own. Return 0, or -1 with errno. */
static inline int enter_new_netns(void)
{
	return unshare(CLONE_NEWNET) ? -1 : make_standalone();
}

#endif /* NETNS_H */
