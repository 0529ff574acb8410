// SPDX-License-Identifier: GPL-2.0
/* sock_diag and /proc/net/protocols. Each test has a network namespace of its own. */
#define _GNU_SOURCE
#include <sched.h>
#include <sys/stat.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <linux/group_diag.h>
#include "harness.h"
#include "netns.h"
#include "sockets.h"

#define MANY 600
#define ALL (~0u)

static struct entry {
	struct group_diag_msg msg;
	struct sockaddr_group addr;
	struct group_status status;
	int attrs;
} list[2 * MANY];
static int n_listed;

static int diag_socket(void)
{
	return socket(AF_NETLINK, SOCK_RAW, NETLINK_SOCK_DIAG);
}

static int request(int nl, struct group_diag_req req, int flags, size_t len)
{
	struct {
		struct nlmsghdr nlh;
		struct group_diag_req req;
	} m = { { NLMSG_LENGTH(len), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | flags,
		  0, 0 },
		req };

	n_listed = 0;
	m.req.sdiag_family = AF_GROUP;
	return send(nl, &m, m.nlh.nlmsg_len, 0) < 0 ? -1 : nl;
}

static int dump_begin(uint32_t states)
{
	struct group_diag_req req = { .gdiag_states = states };

	return request(diag_socket(), req, NLM_F_DUMP, sizeof(req));
}

static void add_entry(struct nlmsghdr *nlh)
{
	struct entry *e = memset(&list[n_listed++], 0, sizeof(*e));
	struct rtattr *a = (void *)((char *)NLMSG_DATA(nlh) + sizeof(e->msg));
	int len = NLMSG_PAYLOAD(nlh, sizeof(e->msg));

	memcpy(&e->msg, NLMSG_DATA(nlh), sizeof(e->msg));
	for (; RTA_OK(a, len); a = RTA_NEXT(a, len), e->attrs++) {
		if (a->rta_type == GROUP_DIAG_ADDR)
			memcpy(&e->addr, RTA_DATA(a), sizeof(e->addr));
		if (a->rta_type == GROUP_DIAG_STATUS)
			memcpy(&e->status, RTA_DATA(a), sizeof(e->status));
	}
}

/* Read one datagram into the list. Return 1 if more follow, 0 or a negative errno. */
static int dump_step(int nl)
{
	static uint32_t buf[1024];
	struct nlmsghdr *nlh = (void *)buf;
	int len = recv(nl, buf, sizeof(buf), 0);

	for (; NLMSG_OK(nlh, len); nlh = NLMSG_NEXT(nlh, len)) {
		if (nlh->nlmsg_type != SOCK_DIAG_BY_FAMILY)
			return *(int *)NLMSG_DATA(nlh);
		add_entry(nlh);
	}
	return len ? -EIO : 1;
}

/* Return the number of sockets, or a negative errno. */
static int dump_end(int nl)
{
	int ret;

	while ((ret = dump_step(nl)) > 0)
		;
	close(nl);
	return ret ? ret : n_listed;
}

static int dump(uint32_t states)
{
	return dump_end(dump_begin(states));
}

/* Return the entry of @fd, or NULL unless there is exactly one. */
static struct entry *entry_of(int fd)
{
	struct entry *found = NULL;
	struct stat st;
	int i, n = 0;

	fstat(fd, &st);
	for (i = 0; i < n_listed; i++)
		if (list[i].msg.gdiag_ino == st.st_ino && ++n)
			found = &list[i];
	return n == 1 ? found : NULL;
}

FIXTURE(diag){};

FIXTURE_SETUP(diag)
{
	ASSERT_EQ(0, enter_new_netns());
}

FIXTURE_TEARDOWN(diag)
{
}

TEST_F(diag, describes_sockets_as_they_describe_themselves)
{
	int unbound = socket(AF_GROUP, SOCK_DGRAM, 0), a, b;
	struct sockaddr_group addr;
	struct group_status status;
	socklen_t len = sizeof(addr);
	struct entry *e;
	uint64_t cookie;

	/* The namespace has no node yet. */
	ASSERT_EQ(1, dump(ALL));
	ASSERT_NE(NULL, entry_of(unbound));
	EXPECT_EQ(SOCK_DGRAM, list[0].msg.gdiag_type);
	EXPECT_EQ(GROUP_STATUS_UNBOUND, list[0].msg.gdiag_state);
	EXPECT_EQ(0, list[0].attrs);
	a = join("diag");
	b = join("diag");
	drain(a);
	drain(b);
	ASSERT_EQ(5, send(a, "hello", 5, 0));
	ASSERT_TRUE(wait_for(b, POLLIN));
	ASSERT_EQ(2, dump(1 << GROUP_STATUS_JOINED));
	e = entry_of(b);
	ASSERT_NE(NULL, e);
	EXPECT_EQ(AF_GROUP, e->msg.gdiag_family);
	EXPECT_EQ(5 + 256, e->msg.gdiag_rqueue);
	/* An own message counts as for GROUP_OWN_MAX. */
	EXPECT_EQ(5 + 512, entry_of(a)->msg.gdiag_rqueue);
	getsockname(b, (struct sockaddr *)&addr, &len);
	EXPECT_EQ(0, memcmp(&addr, &e->addr, sizeof(addr)));
	status_of(b, &status);
	EXPECT_EQ(0, memcmp(&status, &e->status, sizeof(status)));
	len = sizeof(cookie);
	getsockopt(b, SOL_SOCKET, SO_COOKIE, &cookie, &len);
	EXPECT_EQ(cookie, e->msg.gdiag_cookie[0] |
				  (uint64_t)e->msg.gdiag_cookie[1] << 32);
	close(a);
	EXPECT_EQ(2, dump(ALL));
	ASSERT_EQ(0, enter_new_netns());
	EXPECT_EQ(0, dump(ALL));
}

TEST_F(diag, hides_private_groups_from_other_users)
{
	struct group_props private = { .mode = 0600 };
	int secret = join_with("secret", &private, 0), open, own;

	open = join_with("open", &(struct group_props){ .mode = 0644 }, 0);
	ASSERT_EQ(0, setresgid(1000, 1000, 1000));
	ASSERT_EQ(0, seteuid(1000));
	own = join_with("own", &private, 0);
	ASSERT_EQ(3, dump(ALL));
	EXPECT_EQ(0, entry_of(secret)->attrs);
	EXPECT_EQ(0, entry_of(secret)->msg.gdiag_uid);
	EXPECT_STREQ("open", entry_of(open)->addr.sgr_name);
	EXPECT_STREQ("own", entry_of(own)->addr.sgr_name);
	EXPECT_EQ(1000, entry_of(own)->msg.gdiag_uid);
	ASSERT_EQ(0, seteuid(0));
	ASSERT_EQ(3, dump(ALL));
	EXPECT_STREQ("own", entry_of(own)->addr.sgr_name);
}

/* A set-user-ID program can be made to write a request to another user's socket. */
TEST_F(diag, shows_what_the_opener_of_the_socket_may_see)
{
	struct group_diag_req req = { .gdiag_states = ALL };
	struct group_props private = { .mode = 0600 };
	int secret = join_with("secret", &private, 0), nl;

	ASSERT_EQ(0, setresgid(1000, 1000, 1000));
	ASSERT_EQ(0, seteuid(1000));
	nl = diag_socket();
	ASSERT_EQ(0, seteuid(0));
	ASSERT_EQ(1, dump_end(request(nl, req, NLM_F_DUMP, sizeof(req))));
	EXPECT_EQ(0, entry_of(secret)->attrs);
}

TEST_F(diag, resumes_while_sockets_come_and_go)
{
	int fd[MANY], nl, i;

	for (i = 0; i < MANY; i++)
		fd[i] = group_socket();
	nl = dump_begin(ALL);
	ASSERT_EQ(1, dump_step(nl));
	ASSERT_GT(MANY / 2, n_listed);
	for (i = 0; i < MANY; i += 2)
		close(fd[i]);
	for (i = 0; i < 10; i++)
		ASSERT_LE(0, group_socket());
	ASSERT_LT(0, dump_end(nl));
	for (i = 1; i < MANY; i += 2)
		ASSERT_NE(NULL, entry_of(fd[i]));
}

static int module_refs(void)
{
	FILE *f = fopen("/sys/module/gsock/refcnt", "r");
	int n = -1;

	if (fscanf(f, "%d", &n) != 1)
		n = -1;
	fclose(f);
	return n;
}

TEST_F(diag, an_unfinished_dump_holds_the_module)
{
	int fd[MANY], before = module_refs(), nl, i;

	SKIP_UNLESS_GUEST("it counts the module's users");
	for (i = 0; i < MANY; i++)
		fd[i] = group_socket();
	nl = dump_begin(ALL);
	for (i = 0; i < MANY; i++)
		close(fd[i]);
	EXPECT_EQ(before + 1, module_refs());
	EXPECT_LT(0, dump_end(nl));
	EXPECT_EQ(before, module_refs());
}

TEST_F(diag, refuses_bad_requests)
{
	struct group_diag_req req = { .gdiag_states = ALL };

	EXPECT_EQ(-EOPNOTSUPP,
		  dump_end(request(diag_socket(), req, 0, sizeof(req))));
	EXPECT_EQ(-EINVAL,
		  dump_end(request(diag_socket(), req, NLM_F_DUMP, 4)));
	req.pad = 1;
	EXPECT_EQ(-EINVAL, dump_end(request(diag_socket(), req, NLM_F_DUMP,
					    sizeof(req))));
}

static struct protocol {
	int sockets;
	long pages;
	char module[16];
} protocol(void)
{
	FILE *f = fopen("/proc/self/net/protocols", "r");
	struct protocol p = { .sockets = -1 };
	char line[256];

	while (fgets(line, sizeof(line), f))
		sscanf(line, "GROUP %*u %d %ld %*s %*u %*s %15s", &p.sockets,
		       &p.pages, p.module);
	fclose(f);
	return p;
}

/* Each member is charged 1 MiB. The kernel's sum lags by up to 1 MiB for each CPU. */
TEST_F(diag, proc_net_protocols)
{
	long mib = (1 << 20) / getpagesize(), before = protocol().pages;
	int fd[32], i;

	EXPECT_EQ(0, strcmp("gsock", protocol().module));
	EXPECT_EQ(0, protocol().sockets);
	for (i = 0; i < 32; i++)
		fd[i] = join("protocols");
	EXPECT_EQ(32, protocol().sockets);
	EXPECT_LT(before + 24 * mib, protocol().pages);
	EXPECT_GT(before + 40 * mib, protocol().pages);
	for (i = 0; i < 32; i++)
		close(fd[i]);
	EXPECT_EQ(0, protocol().sockets);
	EXPECT_GT(before + 8 * mib, protocol().pages);
}

TEST_HARNESS_MAIN
