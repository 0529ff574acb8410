// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The commands. Each returns 0 or -errno of the kernel; gsock_error_text() and
 * gsock_error_attr() say more about an error. All commands may return
 * -EAFNOSUPPORT, if the module is not loaded, and -ENOMEM; those that change
 * something also -EPERM, without CAP_NET_ADMIN.
 *
 * Lists belong to the caller, who frees them by gsock_rec_free(). An empty list
 * is NULL; that is not an error.
 */
#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <netlink/attr.h>
#include "netlink.h"

/* Room for more settings than a node has. */
#define SET_MAX 16

/**
 * struct gsock_set - settings that are changed together
 * @n: how many
 * @item: the settings; @str is NULL for a number
 */
struct gsock_set {
	int n;
	struct {
		int attr;
		uint32_t num;
		char *str;
	} item[SET_MAX];
};

/**
 * gsock_set_new() - an empty set of settings
 * @set: set to the new object; free it by gsock_set_free()
 *
 * Return: 0 or -ENOMEM.
 */
int gsock_set_new(struct gsock_set **set)
{
	*set = calloc(1, sizeof(**set));
	return *set ? 0 : -ENOMEM;
}

/**
 * gsock_set_free() - free a set of settings
 * @set: may be NULL
 */
void gsock_set_free(struct gsock_set *set)
{
	int i;

	if (!set)
		return;
	for (i = 0; i < set->n; i++)
		free(set->item[i].str);
	free(set);
}

static int set_add(struct gsock_set *set, int attr, uint32_t num, char *str)
{
	int i;

	for (i = 0; i < set->n; i++)
		if (set->item[i].attr == attr)
			break;
	if (i == SET_MAX) {
		free(str);
		return -ENOSPC;
	}
	if (i == set->n)
		set->n++;
	free(set->item[i].str);
	set->item[i].attr = attr;
	set->item[i].num = num;
	set->item[i].str = str;
	return 0;
}

/**
 * gsock_set_num() - add a number to the settings
 * @set: the settings
 * @attr: GSOCK_A_* of type u32; one that is there already is replaced
 * @value: the number, in the unit of <linux/group_netlink.h>
 *
 * Return: 0 or -ENOSPC (16 settings).
 */
int gsock_set_num(struct gsock_set *set, int attr, uint32_t value)
{
	return set_add(set, attr, value, NULL);
}

/**
 * gsock_set_str() - add a text to the settings
 * @set: the settings
 * @attr: GSOCK_A_* of type string; one that is there already is replaced
 * @value: copied
 *
 * Return: 0, -ENOMEM or -ENOSPC (16 settings).
 */
int gsock_set_str(struct gsock_set *set, int attr, const char *value)
{
	char *str = strdup(value);

	return str ? set_add(set, attr, 0, str) : -ENOMEM;
}

/* ---- the node ---- */

static int ask(struct gsock_ctx *ctx, int cmd, int flags,
	       struct gsock_rec **out)
{
	*out = NULL;
	return gsock_nl_request(ctx, gsock_nl_msg(ctx, cmd, flags), out);
}

/**
 * gsock_node_get() - this node and its view
 * @ctx: the context
 * @node: set to one record with GSOCK_A_NODE_*. The nodes of the view are
 *	nested in it.
 *
 * Return: 0 or -errno, see the head of this file.
 */
int gsock_node_get(struct gsock_ctx *ctx, struct gsock_rec **node)
{
	return ask(ctx, GSOCK_CMD_NODE_GET, 0, node);
}

/**
 * gsock_node_set() - change settings of the node, all of them or none
 * @ctx: the context
 * @set: any of GSOCK_A_NODE_ID, _CLUSTER, _VOTES, _EXPECTED_VOTES,
 *	_PARTITION, _HEARTBEAT_MS, _DETECT_MS. The caller still has to free it.
 *
 * Return: 0; -ERANGE, -EINVAL, and see the head of this file.
 */
int gsock_node_set(struct gsock_ctx *ctx, const struct gsock_set *set)
{
	struct nl_msg *msg = gsock_nl_msg(ctx, GSOCK_CMD_NODE_SET, 0);
	int i, ret = 0;

	for (i = 0; msg && i < set->n; i++) {
		if (set->item[i].str)
			ret = nla_put_string(msg, set->item[i].attr,
					     set->item[i].str);
		else
			ret = nla_put_u32(msg, set->item[i].attr,
					  set->item[i].num);
		if (ret) {
			nlmsg_free(msg);
			return gsock_nl_errno(ret);
		}
	}
	return gsock_nl_request(ctx, msg, NULL);
}

/* ---- bearers and peers ---- */

/* @flag: an attribute that is added with the value 1; 0: none */
static int addr_do(struct gsock_ctx *ctx, int cmd, int family,
		   const void *addr, uint16_t port, int flag)
{
	struct nl_msg *msg;
	int ret, len = family == AF_INET ? 4 : 16;

	if (family != AF_INET && family != AF_INET6)
		return -EINVAL;
	msg = gsock_nl_msg(ctx, cmd, 0);
	if (!msg)
		return -ENOMEM;
	ret = nla_put(msg, GSOCK_A_PEER_ADDR, len, addr);
	if (!ret && port)
		ret = nla_put_u32(msg, GSOCK_A_PEER_PORT, port);
	if (!ret && flag)
		ret = nla_put_u32(msg, flag, 1);
	if (ret) {
		nlmsg_free(msg);
		return gsock_nl_errno(ret);
	}
	return gsock_nl_request(ctx, msg, NULL);
}

/**
 * gsock_bearer_add() - have the node send and listen at an address of this host
 * @ctx: the context
 * @family: AF_INET or AF_INET6
 * @addr: 4 or 16 bytes in network byte order
 * @port: in host byte order; 0: GSOCK_PORT_DEFAULT
 *
 * Return: 0; -EEXIST, -EADDRINUSE, -EADDRNOTAVAIL, -ENOSPC, -EINVAL, and see
 * the head of this file.
 */
int gsock_bearer_add(struct gsock_ctx *ctx, int family, const void *addr,
		     uint16_t port)
{
	return addr_do(ctx, GSOCK_CMD_BEARER_ADD, family, addr, port, 0);
}

/**
 * gsock_bearer_discover() - add a bearer that finds nodes on its link by
 *	multicast
 * @ctx: the context
 * @family: as for gsock_bearer_add()
 * @addr: as for gsock_bearer_add()
 * @port: as for gsock_bearer_add(); the nodes that are found use it, too
 *
 * Return: as gsock_bearer_add(); -EADDRINUSE also if another bearer already
 * finds nodes on the same device and port.
 */
int gsock_bearer_discover(struct gsock_ctx *ctx, int family, const void *addr,
			  uint16_t port)
{
	return addr_do(ctx, GSOCK_CMD_BEARER_ADD, family, addr, port,
		       GSOCK_A_BEARER_DISCOVER);
}

/**
 * gsock_bearer_del() - close a bearer
 * @ctx: the context
 * @family: as for gsock_bearer_add()
 * @addr: as for gsock_bearer_add()
 * @port: as for gsock_bearer_add()
 *
 * Return: 0; -ENOENT, and see the head of this file.
 */
int gsock_bearer_del(struct gsock_ctx *ctx, int family, const void *addr,
		     uint16_t port)
{
	return addr_do(ctx, GSOCK_CMD_BEARER_DEL, family, addr, port, 0);
}

/**
 * gsock_bearer_list() - all bearers
 * @ctx: the context
 * @bearers: set to records with GSOCK_A_ADDR, _PORT, _BEARER_DISCOVER and
 *	_BEARER_STATE
 *
 * Return: 0 or -errno, see the head of this file.
 */
int gsock_bearer_list(struct gsock_ctx *ctx, struct gsock_rec **bearers)
{
	return ask(ctx, GSOCK_CMD_BEARER_GET, NLM_F_DUMP, bearers);
}

/**
 * gsock_peer_add() - name the address where another node listens
 * @ctx: the context
 * @family: as for gsock_bearer_add()
 * @addr: as for gsock_bearer_add()
 * @port: as for gsock_bearer_add()
 *
 * An address of this node itself is accepted and ignored, so that all nodes can
 * be given the same list.
 *
 * Return: 0; -EEXIST, -ENOSPC, and see the head of this file.
 */
int gsock_peer_add(struct gsock_ctx *ctx, int family, const void *addr,
		   uint16_t port)
{
	return addr_do(ctx, GSOCK_CMD_PEER_ADD, family, addr, port, 0);
}

static int put_sockaddr(struct nl_msg *msg, const struct sockaddr *addr)
{
	const struct sockaddr_in6 *v6 = (const void *)addr;
	const struct sockaddr_in *v4 = (const void *)addr;
	in_port_t port;
	int ret;

	switch (addr->sa_family) {
	case AF_INET:
		ret = nla_put(msg, GSOCK_A_PEER_ADDR, 4, &v4->sin_addr);
		port = v4->sin_port;
		break;
	case AF_INET6:
		ret = nla_put(msg, GSOCK_A_PEER_ADDR, 16, &v6->sin6_addr);
		port = v6->sin6_port;
		break;
	default:
		return -EINVAL;
	}
	if (!ret && port)
		ret = nla_put_u32(msg, GSOCK_A_PEER_PORT, ntohs(port));
	return gsock_nl_errno(ret);
}

/**
 * gsock_peer_add_node() - name all addresses where another node listens
 * @ctx: the context
 * @addrs: each a struct sockaddr_in or sockaddr_in6; port 0: GSOCK_PORT_DEFAULT
 * @n: how many, 1 to 8
 *
 * The addresses count as one node, even before it is heard at any of them. An
 * address that is a peer already is put together with the others.
 *
 * Return: 0; -EEXIST (nothing is new), -EINVAL, -E2BIG, -ENOSPC, and see the
 * head of this file.
 */
int gsock_peer_add_node(struct gsock_ctx *ctx,
			const struct sockaddr *const addrs[], size_t n)
{
	struct nl_msg *msg = n ? gsock_nl_msg(ctx, GSOCK_CMD_PEER_ADD, 0) :
				 NULL;
	struct nlattr *nest;
	int ret = 0;
	size_t i;

	if (!msg)
		return n ? -ENOMEM : -EINVAL;
	ret = put_sockaddr(msg, addrs[0]);
	for (i = 1; !ret && i < n; i++) {
		nest = nla_nest_start(msg,
				      GSOCK_A_PEER_ALT_ADDR | NLA_F_NESTED);
		ret = nest ? put_sockaddr(msg, addrs[i]) : -EMSGSIZE;
		if (!ret)
			nla_nest_end(msg, nest);
	}
	if (ret) {
		nlmsg_free(msg);
		return ret;
	}
	return gsock_nl_request(ctx, msg, NULL);
}

/**
 * gsock_peer_del() - forget a peer
 * @ctx: the context
 * @family: as for gsock_bearer_add()
 * @addr: as for gsock_bearer_add()
 * @port: as for gsock_bearer_add()
 *
 * Return: 0; -ENOENT, and see the head of this file.
 */
int gsock_peer_del(struct gsock_ctx *ctx, int family, const void *addr,
		   uint16_t port)
{
	return addr_do(ctx, GSOCK_CMD_PEER_DEL, family, addr, port, 0);
}

/**
 * gsock_peer_list() - all peers
 * @ctx: the context
 * @peers: set to records with GSOCK_A_ADDR, GSOCK_A_PORT and GSOCK_A_PEER_*
 *
 * Return: 0 or -errno, see the head of this file.
 */
int gsock_peer_list(struct gsock_ctx *ctx, struct gsock_rec **peers)
{
	return ask(ctx, GSOCK_CMD_PEER_GET, NLM_F_DUMP, peers);
}

/* ---- groups ---- */

static int ask_name(struct gsock_ctx *ctx, int cmd, int flags, int attr,
		    const char *name, struct gsock_rec **out)
{
	struct nl_msg *msg = gsock_nl_msg(ctx, cmd, flags);
	int ret;

	*out = NULL;
	ret = msg ? nla_put_string(msg, attr, name) : 0;
	if (ret) {
		nlmsg_free(msg);
		return gsock_nl_errno(ret);
	}
	return gsock_nl_request(ctx, msg, out);
}

/**
 * gsock_group_get() - one group
 * @ctx: the context
 * @name: its name
 * @group: set to one record with GSOCK_A_GROUP_*
 *
 * Return: 0; -ENOENT, and see the head of this file.
 */
int gsock_group_get(struct gsock_ctx *ctx, const char *name,
		    struct gsock_rec **group)
{
	return ask_name(ctx, GSOCK_CMD_GROUP_GET, 0, GSOCK_A_GROUP_NAME, name,
			group);
}

/**
 * gsock_group_list() - all groups of the directory
 * @ctx: the context
 * @groups: set to records with GSOCK_A_GROUP_*
 *
 * Return: 0 or -errno, see the head of this file.
 */
int gsock_group_list(struct gsock_ctx *ctx, struct gsock_rec **groups)
{
	return ask(ctx, GSOCK_CMD_GROUP_GET, NLM_F_DUMP, groups);
}

/**
 * gsock_member_list() - the members of a group, in rank order
 * @ctx: the context
 * @group: its name
 * @members: set to records with GSOCK_A_MEMBER_*, all of one view
 *
 * Return: 0; -ENOENT; -EBUSY (the view changed each time it was read), and
 * see the head of this file.
 */
int gsock_member_list(struct gsock_ctx *ctx, const char *group,
		      struct gsock_rec **members)
{
	return ask_name(ctx, GSOCK_CMD_MEMBER_GET, NLM_F_DUMP,
			GSOCK_A_MEMBER_GROUP_NAME, group, members);
}

/**
 * gsock_counters_get() - all counters of the node
 * @ctx: the context
 * @counters: set to one record. Nested in it is a record for each counter, with
 *	GSOCK_A_COUNTER_NAME and _VALUE.
 *
 * Return: 0 or -errno, see the head of this file.
 */
int gsock_counters_get(struct gsock_ctx *ctx, struct gsock_rec **counters)
{
	return ask(ctx, GSOCK_CMD_COUNTERS_GET, 0, counters);
}

/**
 * gsock_rejected_list() - nodes that are heard, but whose datagrams are not taken
 * @ctx: the context
 * @strangers: set to records with GSOCK_A_ADDR, GSOCK_A_PORT and
 *	GSOCK_A_REJECTED_REASON, of the last ten seconds
 *
 * Return: 0 or -errno, see the head of this file.
 */
int gsock_rejected_list(struct gsock_ctx *ctx, struct gsock_rec **strangers)
{
	return ask(ctx, GSOCK_CMD_REJECTED_GET, NLM_F_DUMP, strangers);
}

/**
 * gsock_fault_list() - nodes that were suspected or lost, and why
 * @ctx: the context
 * @losses: set to records with GSOCK_A_NODE_ID, GSOCK_A_NODE_INC and
 *	GSOCK_A_LOSS_*, at most one for each node
 *
 * Return: 0 or -errno, see the head of this file.
 */
int gsock_fault_list(struct gsock_ctx *ctx, struct gsock_rec **losses)
{
	return ask(ctx, GSOCK_CMD_FAULT_GET, NLM_F_DUMP, losses);
}
