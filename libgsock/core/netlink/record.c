// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Records: the attributes of a reply. Applications use accessor functions
 * instead of structure fields, so a new attribute does not change the ABI.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <netinet/in.h>
#include <netlink/attr.h>
#include <netlink/genl/genl.h>
#include "netlink.h"

/**
 * struct gsock_rec - a reply, an entry of a dump, or a nested attribute of
 * either
 * @next: the next record in the list
 * @nested: the nested records
 * @cmd: GSOCK_CMD_*
 * @len: length of @data
 * @data: the raw attributes
 */
struct gsock_rec {
	struct gsock_rec *next;
	struct gsock_recs nested;
	int cmd;
	int len;
	char data[] __attribute__((aligned(NLA_ALIGNTO)));
};

void gsock_recs_init(struct gsock_recs *recs)
{
	recs->head = NULL;
	recs->tail = &recs->head;
}

static int rec_add(struct gsock_recs *recs, int cmd, const void *data, int len)
{
	struct gsock_rec *rec = calloc(1, sizeof(*rec) + len);

	if (!rec)
		return -ENOMEM;

	rec->cmd = cmd;
	rec->len = len;
	memcpy(rec->data, data, len);
	gsock_recs_init(&rec->nested);

	*recs->tail = rec;
	recs->tail = &rec->next;
	return 0;
}

/* Make a record of each nested attribute of @rec. */
static int add_nests(struct gsock_rec *rec)
{
	struct nlattr *a;
	int left, ret;

	nla_for_each_attr(a, (struct nlattr *)rec->data, rec->len, left) {
		if (!nla_is_nested(a))
			continue;
		ret = rec_add(&rec->nested, rec->cmd, nla_data(a), nla_len(a));
		if (ret)
			return ret;
	}
	return 0;
}

int gsock_recs_add(struct gsock_recs *recs, struct nlmsghdr *nlh)
{
	struct gsock_rec **added = recs->tail;
	struct genlmsghdr *header;
	int ret;

	if (!genlmsg_valid_hdr(nlh, 0))
		return -EBADMSG;

	header = nlmsg_data(nlh);
	ret = rec_add(recs, header->cmd, genlmsg_attrdata(header, 0),
		      genlmsg_attrlen(header, 0));
	if (ret)
		return ret;

	return add_nests(*added);
}

struct gsock_rec *gsock_recs_pop(struct gsock_recs *recs)
{
	struct gsock_rec *rec = recs->head;

	recs->head = rec->next;
	if (!recs->head)
		recs->tail = &recs->head;
	rec->next = NULL;
	return rec;
}

void gsock_rec_free(struct gsock_rec *rec)
{
	while (rec) {
		struct gsock_rec *next = rec->next;

		/* Records nest only one level deep, which bounds the recursion. */
		gsock_rec_free(rec->nested.head);
		free(rec);
		rec = next;
	}
}

struct gsock_rec *gsock_rec_next(const struct gsock_rec *rec)
{
	return rec->next;
}

struct gsock_rec *gsock_rec_nested(const struct gsock_rec *rec)
{
	return rec->nested.head;
}

int gsock_rec_cmd(const struct gsock_rec *rec)
{
	return rec->cmd;
}

static const struct nlattr *rec_find(const struct gsock_rec *rec, int attr)
{
	return nla_find((const struct nlattr *)rec->data, rec->len, attr);
}

int gsock_rec_has(const struct gsock_rec *rec, int attr)
{
	return !!rec_find(rec, attr);
}

uint64_t gsock_rec_num(const struct gsock_rec *rec, int attr)
{
	const struct nlattr *a = rec_find(rec, attr);

	if (a && nla_len(a) == sizeof(uint32_t))
		return nla_get_u32(a);
	if (a && nla_len(a) == sizeof(uint64_t))
		return nla_get_u64(a);
	return 0;
}

int gsock_rec_nums(const struct gsock_rec *rec, int attr, uint32_t *values,
		   unsigned int max)
{
	unsigned int n = 0;
	struct nlattr *a;
	int left;

	nla_for_each_attr(a, (struct nlattr *)rec->data, rec->len, left)
		if (n < max && nla_type(a) == attr &&
		    nla_len(a) == sizeof(uint32_t))
			values[n++] = nla_get_u32(a);
	return n;
}

const char *gsock_rec_str(const struct gsock_rec *rec, int attr)
{
	const struct nlattr *a = rec_find(rec, attr);

	if (!a || !memchr(nla_data(a), 0, nla_len(a)))
		return "";
	return nla_data(a);
}

const void *gsock_rec_bytes(const struct gsock_rec *rec, int attr, size_t len)
{
	const struct nlattr *a = rec_find(rec, attr);

	return a && (size_t)nla_len(a) == len ? nla_data(a) : NULL;
}

/* In the records of other commands, the numbers of address and port mean something else. */
static bool has_addr(const struct gsock_rec *rec)
{
	return rec->cmd == GSOCK_CMD_BEARER_GET ||
	       rec->cmd == GSOCK_CMD_PEER_GET ||
	       rec->cmd == GSOCK_CMD_PEER_NTF ||
	       rec->cmd == GSOCK_CMD_REJECTED_GET;
}

unsigned int gsock_rec_port(const struct gsock_rec *rec)
{
	return has_addr(rec) ? gsock_rec_num(rec, GSOCK_A_PEER_PORT) : 0;
}

const void *gsock_rec_addr(const struct gsock_rec *rec, int *family)
{
	const struct nlattr *a = rec_find(rec, GSOCK_A_PEER_ADDR);

	if (!has_addr(rec) || !a)
		return NULL;

	if (nla_len(a) == sizeof(struct in_addr))
		*family = AF_INET;
	else if (nla_len(a) == sizeof(struct in6_addr))
		*family = AF_INET6;
	else
		return NULL;
	return nla_data(a);
}

const char *gsock_node_state_name(int state)
{
	switch (state) {
	case GSOCK_NODE_STATE_JOINING:
		return "joining";
	case GSOCK_NODE_STATE_NORMAL:
		return "normal";
	case GSOCK_NODE_STATE_CHANGING:
		return "changing";
	case GSOCK_NODE_STATE_SUSPENDED:
		return "suspended";
	case GSOCK_NODE_STATE_STOPPED:
		return "stopped";
	default:
		return "unknown";
	}
}
