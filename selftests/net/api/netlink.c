// SPDX-License-Identifier: GPL-2.0
/*
 * Generic netlink requests with invalid, missing and unknown attributes, built
 * without libnl. A rejected request returns an errno and an extended ACK with a
 * message and the offending attribute, and has no effect.
 */
#define _GNU_SOURCE
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <linux/genetlink.h>
#include <linux/group_netlink.h>
#include <linux/netlink.h>
#include "userns.h"
#include "harness.h"
#include "netns.h"

#ifndef NLMSGERR_ATTR_MISS_TYPE
#define NLMSGERR_ATTR_MISS_TYPE 5
#endif

/* A request under construction. */
struct req {
	struct nlmsghdr nlh;
	struct genlmsghdr genl;
	char attrs[32768];
};

struct response {
	int err; /* 0 or -errno */
	char text[256]; /* extended ACK message */
	int bad; /* type of the offending attribute, or 0 */
	int missing; /* type of the missing attribute, or 0 */
	int replies; /* messages other than the final status */
};

static int family;

static int nl_open(void)
{
	struct sockaddr_nl a = { .nl_family = AF_NETLINK };
	int one = 1, fd = socket(AF_NETLINK, SOCK_RAW, NETLINK_GENERIC);

	if (fd < 0 || bind(fd, (struct sockaddr *)&a, sizeof(a)))
		return -1;
	setsockopt(fd, SOL_NETLINK, NETLINK_EXT_ACK, &one, sizeof(one));
	/* Linux 6.1 and 6.12 validate dump headers only with this option. */
	setsockopt(fd, SOL_NETLINK, NETLINK_GET_STRICT_CHK, &one, sizeof(one));
	set_timeo(fd, SO_RCVTIMEO, DEADLINE_MS);
	return fd;
}

static void begin(struct req *r, int type, int cmd, int flags)
{
	memset(r, 0, sizeof(*r));
	r->nlh.nlmsg_len = NLMSG_LENGTH(GENL_HDRLEN);
	r->nlh.nlmsg_type = type;
	r->nlh.nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK | flags;
	r->nlh.nlmsg_seq = 7;
	r->genl.cmd = cmd;
	r->genl.version = 1;
}

static void put(struct req *r, int type, const void *data, int len)
{
	struct nlattr *a = (void *)((char *)r + r->nlh.nlmsg_len);

	a->nla_type = type;
	a->nla_len = NLA_HDRLEN + len;
	memcpy((char *)a + NLA_HDRLEN, data, len);
	r->nlh.nlmsg_len += NLA_ALIGN(a->nla_len);
}

static void put_u32(struct req *r, int type, uint32_t val)
{
	put(r, type, &val, sizeof(val));
}

/* Parse NLMSG_ERROR and its extended ACK: message, offending and missing attribute. */
static void read_error(const struct nlmsghdr *n, const struct req *r,
		       struct response *out)
{
	const struct nlmsgerr *e = NLMSG_DATA(n);
	int off = NLMSG_HDRLEN + sizeof(*e);

	out->err = e->error;
	if (!(n->nlmsg_flags & NLM_F_ACK_TLVS))
		return;
	if (!(n->nlmsg_flags & NLM_F_CAPPED))
		off += NLMSG_ALIGN(e->msg.nlmsg_len - NLMSG_HDRLEN);
	while (off + NLA_HDRLEN <= (int)n->nlmsg_len) {
		const struct nlattr *a = (void *)((char *)n + off);
		const void *data = (char *)a + NLA_HDRLEN;
		uint32_t at;

		if (a->nla_type == NLMSGERR_ATTR_MSG) {
			snprintf(out->text, sizeof(out->text), "%s",
				 (const char *)data);
		} else if (a->nla_type == NLMSGERR_ATTR_OFFS) {
			memcpy(&at, data, sizeof(at));
			out->bad = ((const struct nlattr *)
				    ((const char *)r + at))->nla_type;
		} else if (a->nla_type == NLMSGERR_ATTR_MISS_TYPE) {
			memcpy(&at, data, sizeof(at));
			out->missing = at;
		}
		off += NLA_ALIGN(a->nla_len);
	}
}

/* Parse NLMSG_DONE, which carries the status and extended ACK of a dump. */
static void read_done(const struct nlmsghdr *n, struct response *out)
{
	const char *end = (const char *)n + n->nlmsg_len;
	const struct nlattr *a = (void *)((char *)NLMSG_DATA(n) + 4);

	memcpy(&out->err, NLMSG_DATA(n), sizeof(out->err));
	if (!(n->nlmsg_flags & NLM_F_ACK_TLVS))
		return;
	for (; (const char *)a + NLA_HDRLEN <= end;
	     a = (void *)((char *)a + NLA_ALIGN(a->nla_len))) {
		const void *data = (char *)a + NLA_HDRLEN;
		uint32_t type;

		if (a->nla_type == NLMSGERR_ATTR_MSG) {
			snprintf(out->text, sizeof(out->text), "%s",
				 (const char *)data);
		} else if (a->nla_type == NLMSGERR_ATTR_MISS_TYPE) {
			memcpy(&type, data, sizeof(type));
			out->missing = type;
		}
	}
}

/* Send a request on @fd, collect the response, and close @fd. */
static struct response transact_on(int fd, struct req *r)
{
	struct response out = { .err = -ETIMEDOUT };
	char buf[65536] __attribute__((aligned(8)));
	ssize_t len;

	if (fd < 0 || send(fd, r, r->nlh.nlmsg_len, 0) < 0)
		goto end;
	while ((len = recv(fd, buf, sizeof(buf), 0)) > 0) {
		struct nlmsghdr *n = (void *)buf;

		for (; NLMSG_OK(n, len); n = NLMSG_NEXT(n, len)) {
			if (n->nlmsg_type == NLMSG_ERROR)
				read_error(n, r, &out);
			else if (n->nlmsg_type == NLMSG_DONE)
				read_done(n, &out);
			else
				out.replies++;
			if (n->nlmsg_type == NLMSG_ERROR ||
			    n->nlmsg_type == NLMSG_DONE)
				goto end;
		}
	}
end:
	close(fd);
	return out;
}

static struct response transact(struct req *r)
{
	return transact_on(nl_open(), r);
}

/* Return the generic netlink family id, or -1. */
static int resolve(void)
{
	char buf[8192] __attribute__((aligned(8)));
	struct req r;
	int fd = nl_open(), id = -1;
	struct nlattr *a;
	ssize_t len;

	begin(&r, GENL_ID_CTRL, CTRL_CMD_GETFAMILY, 0);
	put(&r, CTRL_ATTR_FAMILY_NAME, GSOCK_FAMILY_NAME,
	    sizeof(GSOCK_FAMILY_NAME));
	send(fd, &r, r.nlh.nlmsg_len, 0);
	len = recv(fd, buf, sizeof(buf), 0);
	close(fd);
	for (a = (void *)(buf + NLMSG_LENGTH(GENL_HDRLEN));
	     (char *)a + NLA_HDRLEN <= buf + len && a->nla_len;
	     a = (void *)((char *)a + NLA_ALIGN(a->nla_len)))
		if (a->nla_type == CTRL_ATTR_FAMILY_ID)
			id = *(uint16_t *)((char *)a + NLA_HDRLEN);
	return id;
}

FIXTURE(nl) { int unused; };

FIXTURE_SETUP(nl)
{
	family = resolve();
	ASSERT_LT(0, family);
	ASSERT_EQ(0, enter_new_netns());
}

FIXTURE_TEARDOWN(nl)
{
}

/* Expect errno @e with a message. @b is the offending attribute, or 0. */
#define REFUSED(r, e, b)                           \
	do {                                       \
		struct response got = transact(r); \
		EXPECT_EQ(-(e), got.err);          \
		EXPECT_EQ(b, got.bad);             \
		EXPECT_NE(0, strlen(got.text));    \
		EXPECT_EQ(0, got.replies);         \
	} while (0)

#define MISSING(r, m)                              \
	do {                                       \
		struct response got = transact(r); \
		EXPECT_EQ(-EINVAL, got.err);       \
		EXPECT_EQ(m, got.missing);         \
		EXPECT_NE(0, strlen(got.text));    \
		EXPECT_EQ(0, got.replies);         \
	} while (0)

TEST_F(nl, node_settings_out_of_range_are_refused)
{
	static const struct {
		int attr;
		uint32_t val;
	} bad[] = {
		{ GSOCK_A_NODE_ID, 0 },
		{ GSOCK_A_NODE_ID, 0x80000000 },
		{ GSOCK_A_NODE_BOOTSTRAP_EXPECT, 257 },
		{ GSOCK_A_NODE_HEARTBEAT_MS, 9 },
		{ GSOCK_A_NODE_HEARTBEAT_MS, 10001 },
		{ GSOCK_A_NODE_DETECT_MS, 299 },
		{ GSOCK_A_NODE_DETECT_MS, 60001 },
	};
	struct req r;
	size_t i;

	for (i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		begin(&r, family, GSOCK_CMD_NODE_SET, 0);
		put_u32(&r, bad[i].attr, bad[i].val);
		REFUSED(&r, ERANGE, bad[i].attr);
	}
}

/* Return true if the request fails, and its echo in the error lacks @secret. */
static bool fails_and_wipes(struct req *r, const char *secret)
{
	char buf[4096] __attribute__((aligned(8)));
	struct nlmsghdr *n = (void *)buf;
	int fd = nl_open();
	ssize_t len;

	send(fd, r, r->nlh.nlmsg_len, 0);
	len = recv(fd, buf, sizeof(buf), 0);
	close(fd);
	return len > r->nlh.nlmsg_len && n->nlmsg_type == NLMSG_ERROR &&
	       ((struct nlmsgerr *)NLMSG_DATA(n))->error &&
	       !memmem(buf, len, secret, 16);
}

TEST_F(nl, errors_do_not_echo_a_secret)
{
	char secret[] = "a secret of thirty-two bytes: ..";
	struct req r;
	int i;

	begin(&r, family, GSOCK_CMD_KEY_ADD, 0);
	put(&r, GSOCK_A_KEY_SECRET, secret, GSOCK_KEY_LEN - 1);
	EXPECT_TRUE(fails_and_wipes(&r, secret));
	begin(&r, family, GSOCK_CMD_KEY_DERIVE, 0);
	put(&r, GSOCK_A_KEY_SECRET, secret, GSOCK_KEY_LEN);
	put_u32(&r, GSOCK_A_KEY_ID, 1);
	EXPECT_TRUE(fails_and_wipes(&r, secret));
	for (i = 0; i <= 4; i++) {
		secret[GSOCK_KEY_LEN - 1] = i;
		begin(&r, family, GSOCK_CMD_KEY_ADD, 0);
		put(&r, GSOCK_A_KEY_SECRET, secret, GSOCK_KEY_LEN);
		EXPECT_EQ(i < 4 ? 0 : -ENOSPC, transact(&r).err);
	}
	EXPECT_TRUE(fails_and_wipes(&r, secret));
}

TEST_F(nl, invalid_key_requests_are_refused)
{
	struct req r;

	begin(&r, family, GSOCK_CMD_KEY_ADD, 0);
	REFUSED(&r, EINVAL, 0);
	put_u32(&r, GSOCK_A_KEY_ID, 1);
	REFUSED(&r, EINVAL, 0);
	begin(&r, family, GSOCK_CMD_KEY_USE, 0);
	MISSING(&r, GSOCK_A_KEY_ID);
	put_u32(&r, GSOCK_A_KEY_ID, 1);
	REFUSED(&r, ENOKEY, 0);
	begin(&r, family, GSOCK_CMD_KEY_DEL, 0);
	put_u32(&r, GSOCK_A_KEY_ID, GSOCK_KEY_NONE);
	put_u32(&r, GSOCK_A_KEY_FORCE, 1);
	REFUSED(&r, EBUSY, 0);
}

TEST_F(nl, heartbeat_too_slow_for_the_detection_is_refused)
{
	struct req r;

	/* A heartbeat interval of 500 ms is too long for a detection time of 1,200 ms. */
	begin(&r, family, GSOCK_CMD_NODE_SET, 0);
	put_u32(&r, GSOCK_A_NODE_HEARTBEAT_MS, 500);
	REFUSED(&r, ERANGE, GSOCK_A_NODE_HEARTBEAT_MS);
	put_u32(&r, GSOCK_A_NODE_DETECT_MS, 1500);
	EXPECT_EQ(0, transact(&r).err);
}

TEST_F(nl, wrong_cluster_names_are_refused)
{
	static const char longest[65] =
		"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
	struct req r;

	begin(&r, family, GSOCK_CMD_NODE_SET, 0);
	put(&r, GSOCK_A_NODE_CLUSTER, "", 1);
	REFUSED(&r, EINVAL, GSOCK_A_NODE_CLUSTER);
	begin(&r, family, GSOCK_CMD_NODE_SET, 0);
	put(&r, GSOCK_A_NODE_CLUSTER, "a b", 4);
	REFUSED(&r, EINVAL, GSOCK_A_NODE_CLUSTER);
	begin(&r, family, GSOCK_CMD_NODE_SET, 0);
	put(&r, GSOCK_A_NODE_CLUSTER, longest, sizeof(longest));
	REFUSED(&r, EINVAL, GSOCK_A_NODE_CLUSTER);
	/* The terminating NUL is missing. */
	begin(&r, family, GSOCK_CMD_NODE_SET, 0);
	put(&r, GSOCK_A_NODE_CLUSTER, "abc", 3);
	REFUSED(&r, EINVAL, GSOCK_A_NODE_CLUSTER);
}

/* Bearers use the same values for address and port as peers. */
TEST_F(nl, wrong_addresses_are_refused)
{
	static const int cmds[] = { GSOCK_CMD_BEARER_ADD, GSOCK_CMD_BEARER_DEL,
				    GSOCK_CMD_PEER_ADD, GSOCK_CMD_PEER_DEL };
	static const uint8_t v4[4] = { 127, 0, 0, 1 }, zero[16], six[6];
	static const uint8_t mcast4[4] = { 239, 0, 0, 1 };
	static const uint8_t mcast6[16] = { 0xff, 2, [15] = 1 };
	struct req r;
	int i;

	for (i = 0; i < 4; i++) {
		begin(&r, family, cmds[i], 0);
		MISSING(&r, GSOCK_A_PEER_ADDR);
		put_u32(&r, GSOCK_A_PEER_PORT, 7018);
		MISSING(&r, GSOCK_A_PEER_ADDR);
		begin(&r, family, cmds[i], 0);
		put(&r, GSOCK_A_PEER_ADDR, six, 6);
		REFUSED(&r, EINVAL, GSOCK_A_PEER_ADDR);
		begin(&r, family, cmds[i], 0);
		put(&r, GSOCK_A_PEER_ADDR, zero, 17 - 1);
		REFUSED(&r, EINVAL, GSOCK_A_PEER_ADDR);
		begin(&r, family, cmds[i], 0);
		put(&r, GSOCK_A_PEER_ADDR, mcast4, 4);
		REFUSED(&r, EINVAL, GSOCK_A_PEER_ADDR);
		begin(&r, family, cmds[i], 0);
		put(&r, GSOCK_A_PEER_ADDR, mcast6, 16);
		REFUSED(&r, EINVAL, GSOCK_A_PEER_ADDR);
		begin(&r, family, cmds[i], 0);
		put(&r, GSOCK_A_PEER_ADDR, zero, 3);
		REFUSED(&r, ERANGE, GSOCK_A_PEER_ADDR);
		begin(&r, family, cmds[i], 0);
		put(&r, GSOCK_A_PEER_ADDR, v4, 4);
		put_u32(&r, GSOCK_A_PEER_PORT, 65536);
		REFUSED(&r, ERANGE, GSOCK_A_PEER_PORT);
		begin(&r, family, cmds[i], 0);
		put(&r, GSOCK_A_PEER_ADDR, v4, 4);
		put_u32(&r, GSOCK_A_PEER_PORT, 0);
		REFUSED(&r, ERANGE, GSOCK_A_PEER_PORT);
		/* The port attribute is too short. */
		begin(&r, family, cmds[i], 0);
		put(&r, GSOCK_A_PEER_ADDR, v4, 4);
		put(&r, GSOCK_A_PEER_PORT, zero, 2);
		REFUSED(&r, EINVAL, GSOCK_A_PEER_PORT);
	}
}

/* All addresses of a multihomed peer are validated before any is added. */
TEST_F(nl, addresses_of_a_peer_are_added_together)
{
	static const uint8_t v4[4] = { 192, 0, 2, 1 };
	struct {
		struct nlattr head;
		uint8_t addr[4];
	} also = { { 8, GSOCK_A_PEER_ADDR }, { 192, 0, 2, 2 } };
	const int nest = GSOCK_A_PEER_ALT_ADDR | NLA_F_NESTED;
	struct response got;
	struct req r;
	int i;

	begin(&r, family, GSOCK_CMD_PEER_ADD, 0);
	put(&r, GSOCK_A_PEER_ADDR, v4, 4);
	put(&r, nest, &also, 0);
	MISSING(&r, GSOCK_A_PEER_ADDR);
	begin(&r, family, GSOCK_CMD_PEER_ADD, 0);
	put(&r, GSOCK_A_PEER_ADDR, v4, 4);
	also.head.nla_type = GSOCK_A_PEER_PATH;
	put(&r, nest, &also, sizeof(also));
	EXPECT_EQ(-EINVAL, transact(&r).err);
	also.head.nla_type = GSOCK_A_PEER_ADDR;
	begin(&r, family, GSOCK_CMD_PEER_ADD, 0);
	put(&r, GSOCK_A_PEER_ADDR, v4, 4);
	for (i = 0; i < 8; i++) {
		also.addr[3] = i + 2;
		put(&r, nest, &also, sizeof(also));
	}
	got = transact(&r);
	EXPECT_EQ(-E2BIG, got.err);
	EXPECT_NE(0, strlen(got.text));
	begin(&r, family, GSOCK_CMD_PEER_GET, NLM_F_DUMP);
	EXPECT_EQ(0, transact(&r).replies);
	begin(&r, family, GSOCK_CMD_PEER_ADD, 0);
	put(&r, GSOCK_A_PEER_ADDR, v4, 4);
	put(&r, nest, &also, sizeof(also));
	EXPECT_EQ(0, transact(&r).err);
	EXPECT_EQ(-EEXIST, transact(&r).err);
	begin(&r, family, GSOCK_CMD_PEER_GET, NLM_F_DUMP);
	EXPECT_EQ(2, transact(&r).replies);
}

TEST_F(nl, unknown_objects_and_commands_are_refused)
{
	static const uint8_t v4[4] = { 127, 0, 0, 1 };
	struct response got;
	struct req r;

	begin(&r, family, GSOCK_CMD_BEARER_DEL, 0);
	put(&r, GSOCK_A_PEER_ADDR, v4, 4);
	EXPECT_EQ(-ENOENT, transact(&r).err);
	EXPECT_NE(0, strlen(transact(&r).text));
	begin(&r, family, GSOCK_CMD_PEER_DEL, 0);
	put(&r, GSOCK_A_PEER_ADDR, v4, 4);
	EXPECT_EQ(-ENOENT, transact(&r).err);
	EXPECT_NE(0, strlen(transact(&r).text));
	begin(&r, family, GSOCK_CMD_GROUP_GET, 0);
	MISSING(&r, GSOCK_A_GROUP_NAME);
	put(&r, GSOCK_A_GROUP_NAME, "nobody", 7);
	REFUSED(&r, ENOENT, GSOCK_A_GROUP_NAME);
	begin(&r, family, GSOCK_CMD_MEMBER_GET, NLM_F_DUMP);
	/* Linux 6.1 puts only the message, not the attribute, into NLMSG_DONE. */
	got = transact(&r);
	EXPECT_EQ(-EINVAL, got.err);
	EXPECT_TRUE(got.missing == GSOCK_A_MEMBER_GROUP_NAME ||
		    strstr(got.text, "GROUP_NAME"));
	put(&r, GSOCK_A_MEMBER_GROUP_NAME, "nobody", 7);
	got = transact(&r);
	EXPECT_EQ(-ENOENT, got.err);
	EXPECT_STREQ("no such group", got.text);
	EXPECT_EQ(0, got.replies);
	/* Members can only be dumped. */
	begin(&r, family, GSOCK_CMD_MEMBER_GET, 0);
	put(&r, GSOCK_A_MEMBER_GROUP_NAME, "nobody", 7);
	EXPECT_EQ(-EOPNOTSUPP, transact(&r).err);
	begin(&r, family, __GSOCK_CMD_MAX + 5, 0);
	EXPECT_EQ(-EOPNOTSUPP, transact(&r).err);
	begin(&r, family, GSOCK_CMD_NODE_NTF, 0);
	EXPECT_EQ(-EOPNOTSUPP, transact(&r).err);
}

/* An attribute of another command is rejected, and the extended ACK names it. */
TEST_F(nl, attributes_of_other_commands_are_refused)
{
	static const struct {
		int cmd, flags, attr;
	} bad[] = {
		{ GSOCK_CMD_NODE_GET, 0, GSOCK_A_NODE_ID },
		{ GSOCK_CMD_NODE_SET, 0, GSOCK_A_NODE_EPOCH },
		{ GSOCK_CMD_NODE_SET, 0, GSOCK_A_NODE_INC },
		{ GSOCK_CMD_NODE_SET, 0, GSOCK_A_NODE_VOTES },
		{ GSOCK_CMD_RECORD_GET, NLM_F_DUMP, GSOCK_A_RECORD_GENERATION },
		{ GSOCK_CMD_RECORD_LOAD, 0, GSOCK_A_RECORD_STORED },
		{ GSOCK_CMD_RECORD_CHANGE, 0, GSOCK_A_RECORD_DETECT_MS },
		{ GSOCK_CMD_RECORD_FORCE, 0, GSOCK_A_RECORD_GENERATION },
		{ GSOCK_CMD_BEARER_ADD, 0, GSOCK_A_BEARER_STATE },
		{ GSOCK_CMD_BEARER_DEL, 0, GSOCK_A_BEARER_DISCOVER },
		{ GSOCK_CMD_PEER_ADD, 0, GSOCK_A_PEER_PATH },
		{ GSOCK_CMD_BEARER_GET, NLM_F_DUMP, GSOCK_A_BEARER_PORT },
		{ GSOCK_CMD_PEER_GET, NLM_F_DUMP, GSOCK_A_PEER_PORT },
		{ GSOCK_CMD_GROUP_GET, 0, GSOCK_A_GROUP_ID },
		{ GSOCK_CMD_MEMBER_GET, NLM_F_DUMP, GSOCK_A_MEMBER_RANK },
		{ GSOCK_CMD_COUNTERS_GET, 0, GSOCK_A_COUNTERS_COUNTER },
		{ GSOCK_CMD_COUNTERS_GET, 0, GSOCK_A_COUNTERS_MAX + 1 },
		{ GSOCK_CMD_NODE_SET, 0, GSOCK_A_NODE_MAX + 3 },
	};
	struct req r;
	size_t i;

	for (i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		begin(&r, family, bad[i].cmd, bad[i].flags);
		put_u32(&r, bad[i].attr, 1);
		REFUSED(&r, EINVAL, bad[i].attr);
	}
}

/* Add @n volatile hosts, with the node ids from 1 on, and a vote in both configurations. */
static void put_hosts(struct req *r, uint32_t n)
{
	struct {
		struct nlattr head;
		uint32_t value;
	} host[] = {
		{ { sizeof(host[0]), GSOCK_A_HOST_NODE }, 1 },
		{ { sizeof(host[0]), GSOCK_A_HOST_VOTES }, 1 },
		{ { sizeof(host[0]), GSOCK_A_HOST_NEW_VOTES }, 1 },
	};

	for (; host[0].value <= n; host[0].value++)
		put(r, GSOCK_A_RECORD_HOST | NLA_F_NESTED, host, sizeof(host));
}

static void begin_record_load(struct req *r, uint32_t hosts)
{
	const uint64_t cluster_id = 1;

	begin(r, family, GSOCK_CMD_RECORD_LOAD, 0);
	put(r, GSOCK_A_RECORD_CLUSTER_ID, &cluster_id, sizeof(cluster_id));
	put_u32(r, GSOCK_A_RECORD_HEARTBEAT_MS, 100);
	put_u32(r, GSOCK_A_RECORD_DETECT_MS, 1200);
	put_u32(r, GSOCK_A_RECORD_NEW_HEARTBEAT_MS, 100);
	put_u32(r, GSOCK_A_RECORD_NEW_DETECT_MS, 1200);
	put_hosts(r, hosts);
}

TEST_F(nl, malformed_records_are_refused)
{
	const int nest = GSOCK_A_RECORD_HOST | NLA_F_NESTED;
	const struct nlattr too_long = { 200, GSOCK_A_HOST_NAME };
	const struct nlattr too_short = { NLA_HDRLEN, GSOCK_A_HOST_ID };
	const uint64_t revision = 0;
	struct req r;

	begin(&r, family, GSOCK_CMD_RECORD_STORED, 0);
	MISSING(&r, GSOCK_A_RECORD_REVISION);
	begin(&r, family, GSOCK_CMD_RECORD_FORCE, 0);
	MISSING(&r, GSOCK_A_RECORD_REVISION);
	put(&r, GSOCK_A_RECORD_REVISION, &revision, sizeof(revision));
	MISSING(&r, GSOCK_A_RECORD_NEW_HEARTBEAT_MS);

	/* A request cannot set the votes of the current configuration. */
	put_hosts(&r, 1);
	REFUSED(&r, EINVAL, GSOCK_A_HOST_VOTES);

	/* The cluster id is missing. */
	begin(&r, family, GSOCK_CMD_RECORD_LOAD, 0);
	put_hosts(&r, 1);
	REFUSED(&r, EINVAL, 0);

	begin_record_load(&r, 1);
	put(&r, nest, &too_long, sizeof(too_long));
	REFUSED(&r, EINVAL, 0);
	begin_record_load(&r, 1);
	put(&r, nest, &too_short, sizeof(too_short));
	EXPECT_NE(0, transact(&r).err);
	begin_record_load(&r, GSOCK_HOSTS_MAX + 1);
	REFUSED(&r, E2BIG, nest);

	begin(&r, family, GSOCK_CMD_RECORD_GET, NLM_F_DUMP);
	EXPECT_EQ(1, transact(&r).replies);
}

/* Read the rest of a dump from @fd. Return true if it has NLM_F_DUMP_INTR. */
static bool dump_is_interrupted(int fd)
{
	char buf[8192] __attribute__((aligned(8)));
	int flags = 0;
	ssize_t len;

	while ((len = recv(fd, buf, sizeof(buf), 0)) > 0) {
		struct nlmsghdr *n = (void *)buf;

		for (; NLMSG_OK(n, len); n = NLMSG_NEXT(n, len)) {
			flags |= n->nlmsg_flags;
			if (n->nlmsg_type == NLMSG_DONE)
				return flags & NLM_F_DUMP_INTR;
		}
	}
	abort();
}

/* The kernel writes the first part of a dump at once, and the next when that is read. */
TEST_F(nl, new_record_interrupts_its_dump)
{
	static const uint32_t hosts_afterwards[] = { 255, 1 };
	struct req load, dump;
	int i, fd;

	ASSERT_EQ(0, unshare(CLONE_NEWNET));
	ASSERT_LE(0, fd = nl_open());
	begin(&dump, family, GSOCK_CMD_RECORD_GET, NLM_F_DUMP);

	for (i = 0; i < 2; i++) {
		begin_record_load(&load, 256);
		ASSERT_EQ(0, transact(&load).err);
		ASSERT_LT(0, send(fd, &dump, dump.nlh.nlmsg_len, 0));
		EXPECT_FALSE(dump_is_interrupted(fd));

		ASSERT_LT(0, send(fd, &dump, dump.nlh.nlmsg_len, 0));
		begin_record_load(&load, hosts_afterwards[i]);
		ASSERT_EQ(0, transact(&load).err);
		EXPECT_TRUE(dump_is_interrupted(fd));
	}
}

/* An unprivileged process can read the configuration but not change it. */
TEST_F(nl, changes_need_a_privilege)
{
	static const int cmds[] = { GSOCK_CMD_NODE_SET, GSOCK_CMD_BEARER_ADD,
				    GSOCK_CMD_BEARER_DEL, GSOCK_CMD_PEER_ADD,
				    GSOCK_CMD_PEER_DEL };
	static const uint8_t v4[4] = { 127, 0, 0, 1 };
	struct response got;
	struct req r;
	int i;

	ASSERT_EQ(0, setresuid(65534, 65534, 65534));
	for (i = 0; i < 5; i++) {
		begin(&r, family, cmds[i], 0);
		if (i)
			put(&r, GSOCK_A_PEER_ADDR, v4, 4);
		EXPECT_EQ(-EPERM, transact(&r).err);
	}
	begin(&r, family, GSOCK_CMD_NODE_GET, 0);
	got = transact(&r);
	EXPECT_EQ(0, got.err);
	EXPECT_EQ(1, got.replies);
	begin(&r, family, GSOCK_CMD_COUNTERS_GET, 0);
	EXPECT_EQ(0, transact(&r).err);
	/*
	 * A new user namespace grants privilege only over the network
	 * namespaces it owns.
	 */
	ASSERT_EQ(0, unshare(CLONE_NEWUSER));
	begin(&r, family, GSOCK_CMD_NODE_SET, 0);
	put_u32(&r, GSOCK_A_NODE_ID, 5);
	EXPECT_EQ(-EPERM, transact(&r).err);
	SKIP_UNLESS_GUEST("it needs a node in a user namespace");
	ASSERT_EQ(0, unshare(CLONE_NEWNET));
	EXPECT_EQ(0, transact(&r).err);
	ASSERT_EQ(0, transact(&r).err);
}

/* Models a set-user-ID program whose standard output is its caller's netlink socket. */
TEST_F(nl, opener_of_the_socket_decides_what_is_shown)
{
	static const int how[][2] = { { GSOCK_CMD_GROUP_GET, 0 },
				      { GSOCK_CMD_GROUP_GET, NLM_F_DUMP },
				      { GSOCK_CMD_MEMBER_GET, NLM_F_DUMP } };
	struct group_props props = { .mode = 0600 };
	struct req r;
	int i, fd;

	ASSERT_LE(0, join_with("private", &props, 0));
	for (i = 0; i < 3; i++) {
		begin(&r, family, how[i][0], how[i][1]);
		put(&r, i < 2 ? GSOCK_A_GROUP_NAME : GSOCK_A_MEMBER_GROUP_NAME,
		    "private", sizeof("private"));
		EXPECT_EQ(1, transact(&r).replies);
		ASSERT_EQ(0, seteuid(65534));
		fd = nl_open();
		ASSERT_EQ(0, seteuid(0));
		EXPECT_EQ(0, transact_on(fd, &r).replies);
	}
}

/* Return the u32 attribute @type of the next group notification, or -1. */
static long notified(int fd, int type)
{
	struct req r;
	struct nlattr *a;

	do {
		if (recv(fd, &r, sizeof(r), 0) <= 0)
			return -1;
	} while (r.nlh.nlmsg_type != family || r.genl.cmd != GSOCK_CMD_GROUP_NTF);
	for (a = (void *)r.attrs; (char *)a < (char *)&r + r.nlh.nlmsg_len;
	     a = (void *)((char *)a + NLA_ALIGN(a->nla_len)))
		if (a->nla_type == type)
			return *(uint32_t *)(a + 1);
	return -1;
}

TEST_F(nl, notification_has_the_user_ids_of_the_container)
{
	int fd, group;

	SKIP_UNLESS_GUEST("it needs a node in a user namespace");
	ASSERT_EQ(0, become_tenant(1234));
	ASSERT_EQ(0, enter_new_netns());
	ASSERT_LE(0, fd = nl_open());
	/* Subscribe to all low multicast group ids, which include the family's. */
	for (group = 1; group < 64; group++)
		setsockopt(fd, SOL_NETLINK, NETLINK_ADD_MEMBERSHIP, &group, sizeof(group));
	ASSERT_LE(0, join("ours"));
	EXPECT_EQ(0, notified(fd, GSOCK_A_GROUP_UID));
}

TEST_F(nl, bearer_in_a_user_namespace_needs_the_sysctl)
{
	static const uint8_t v4[4] = { 127, 0, 0, 1 };
	struct response got;
	struct req r;
	int sysctl;

	SKIP_UNLESS_GUEST("it changes global settings");
	ASSERT_EQ(0, setns(open("/proc/1/ns/net", O_RDONLY), CLONE_NEWNET));
	ASSERT_LE(0, sysctl = open("/proc/sys/net/group/userns_bearers", O_WRONLY));
	begin(&r, family, GSOCK_CMD_BEARER_ADD, 0);
	put(&r, GSOCK_A_PEER_ADDR, v4, 4);
	ASSERT_EQ(1, pwrite(sysctl, "0", 1, 0));
	if (!fork()) {
		if (become_tenant(65534) || unshare(CLONE_NEWNET) ||
		    !access("/proc/sys/net/group/userns_bearers", F_OK))
			_exit(2);
		got = transact(&r);
		_exit(got.err != -EPERM ||
		      !strstr(got.text, "net.group.userns_bearers"));
	}
	wait(&got.err);
	EXPECT_EQ(1, pwrite(sysctl, "1", 1, 0));
	EXPECT_EQ(0, got.err);
}

TEST_F(nl, refused_request_changes_nothing)
{
	struct req r;
	struct response got;
	int fd = join("same");
	struct sockaddr_group before, after;
	socklen_t len = sizeof(before);

	ASSERT_EQ(0, getsockname(fd, (struct sockaddr *)&before, &len));
	begin(&r, family, GSOCK_CMD_NODE_SET, 0);
	put_u32(&r, GSOCK_A_NODE_ID, 99);
	put_u32(&r, GSOCK_A_NODE_DSCP, 64);
	REFUSED(&r, ERANGE, GSOCK_A_NODE_DSCP);
	begin(&r, family, GSOCK_CMD_NODE_SET, 0);
	put_u32(&r, GSOCK_A_NODE_ID, 99);
	put(&r, GSOCK_A_NODE_CLUSTER, "a b", 4);
	REFUSED(&r, EINVAL, GSOCK_A_NODE_CLUSTER);
	ASSERT_EQ(0, getsockname(fd, (struct sockaddr *)&after, &len));
	EXPECT_EQ(0, memcmp(&before, &after, sizeof(before)));
	begin(&r, family, GSOCK_CMD_GROUP_GET, NLM_F_DUMP);
	got = transact(&r);
	EXPECT_EQ(0, got.err);
	EXPECT_EQ(1, got.replies);
	close(fd);
}

TEST_HARNESS_MAIN
