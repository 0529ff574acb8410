// SPDX-License-Identifier: GPL-2.0
/*
 * Validation and construction of struct sockaddr_group.
 *
 * An address names a group, one member, or any one member (GROUP_ADDR_ANY).
 * That of a member has its node's id and incarnation, and a port, which numbers
 * the socket within the node.
 */
#include <linux/module.h>
#include "member/sockaddr.h"

int gsk_family = AF_GROUP;
module_param_named(family, gsk_family, int, 0444);
MODULE_PARM_DESC(family, "address family number, 18 by default");

int gsk_sol_group = SOL_GROUP;
module_param_named(level, gsk_sol_group, int, 0444);
MODULE_PARM_DESC(
	level, "level of socket options and control messages, 318 by default");

/*
 * Check that the @size bytes at @name are printable ASCII without spaces, padded
 * with at least one NUL. Return 0, -ENAMETOOLONG or -EINVAL.
 */
int gsk_name_check(const char *name, size_t size)
{
	size_t i, n = strnlen(name, size);

	if (n == size)
		return -ENAMETOOLONG;

	for (i = 0; i < n; i++)
		if (name[i] < '!' || name[i] > '~')
			return -EINVAL;

	return memchr_inv(name + n, 0, size - n) ? -EINVAL : 0;
}

/*
 * Validate the @len bytes at @addr, which may be a struct sockaddr_storage whose
 * rest is zero. Return 0, -EINVAL, -E2BIG, -ENAMETOOLONG or -EAFNOSUPPORT.
 */
int gsk_sockaddr_check(const struct sockaddr_group *addr, int len)
{
	int err;

	if (len < (int)sizeof(addr->sgr_family))
		return -EINVAL;
	if (addr->sgr_family != gsk_family)
		return -EAFNOSUPPORT;
	if (len < (int)sizeof(*addr))
		return -EINVAL;
	if (memchr_inv(addr + 1, 0, len - sizeof(*addr)))
		return -E2BIG;

	if (addr->sgr_pad || addr->sgr_pad2 || addr->sgr_kind > GROUP_ADDR_ANY)
		return -EINVAL;

	/* As in the path of an AF_UNIX address, the bytes after the NUL are ignored. */
	err = gsk_name_check(addr->sgr_name,
			     strnlen(addr->sgr_name, GROUP_NAME_MAX) + 1);
	if (err)
		return err;
	if (strchr(addr->sgr_name, '/'))
		return -EINVAL;
	if (!addr->sgr_name[0] && addr->sgr_kind != GROUP_ADDR_ANY)
		return -EINVAL;

	/* Only the address of a member has a node, an incarnation and a port. */
	if (addr->sgr_kind != GROUP_ADDR_MEMBER &&
	    (addr->sgr_node || addr->sgr_inc || addr->sgr_port))
		return -EINVAL;
	return 0;
}

/* Like gsk_sockaddr_check(), and require the GROUP_ADDR_* @kind. */
int gsk_sockaddr_check_kind(const struct sockaddr_group *addr, int len, u8 kind)
{
	int err = gsk_sockaddr_check(addr, len);

	if (err)
		return err;
	return addr->sgr_kind == kind ? 0 : -EINVAL;
}

/*
 * Fill all of @addr with the address of @member in the group @name, which is
 * zero-padded to GROUP_NAME_MAX + 1 bytes. Without @member it addresses the
 * group, and without @name it has only the family. Return the size of @addr.
 */
int gsk_sockaddr_fill(struct sockaddr_group *addr, const char *name,
		      const struct gpe_addr *member)
{
	memset(addr, 0, sizeof(*addr));
	addr->sgr_family = gsk_family;
	if (name)
		memcpy(addr->sgr_name, name, sizeof(addr->sgr_name));
	if (member) {
		addr->sgr_kind = GROUP_ADDR_MEMBER;
		addr->sgr_node = member->node;
		addr->sgr_inc = member->inc;
		addr->sgr_port = member->port;
	}
	return sizeof(*addr);
}
