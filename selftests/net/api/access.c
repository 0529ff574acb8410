// SPDX-License-Identifier: GPL-2.0
/*
 * Access rules and attached containers, as a hostile user or container meets them.
 * test_access.sh provides two nodes. Each test has names of its own, and leaves its
 * rules behind.
 */
#define _GNU_SOURCE
#include <grp.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <linux/sockios.h>
#include <gsock/admin.h>
#include "harness.h"
#include "nodes.h"
#include "sockets.h"
#include "netns.h"

enum { APP = 990, APP_ELSEWHERE = 991, MALLORY = 1002, STAFF = 50 };

#define ERRNO(call) ((call) < 0 ? errno : 0)

/* Go on as @uid on @node, or in the same namespace if that is 0. */
static void become(int node, uid_t uid)
{
	if (seteuid(0))
		abort();
	if (node)
		enter(node);
	if (setegid(uid) || seteuid(uid))
		abort();
}

static int make(int mode, int flags)
{
	struct group_props props = { .mode = mode, .flags = flags, .msg_max = 64 };
	int fd = group_socket();

	setsockopt(fd, SOL_GROUP, GROUP_PROPS, &props, sizeof(props));
	setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){ 1 }, sizeof(int));
	set_int(fd, GROUP_LOOPBACK, 0);
	set_int(fd, GROUP_INFO, 1);
	set_timeo(fd, SO_RCVTIMEO, DEADLINE_MS);
	set_timeo(fd, SO_SNDTIMEO, DEADLINE_MS);
	return fd;
}

/* Join with the socket @fd. Return it, or -errno. */
static int join_by(int fd, const char *name)
{
	return try_join(fd, name) ?: gsock_join_wait(fd, DEADLINE_MS) ?: fd;
}

static int member(const char *name)
{
	return join_by(make(0, 0), name);
}

static int client(const char *name)
{
	int fd = make(0, 0);

	return gsock_connect(fd, name) ?: fd;
}

static int tap(const char *name)
{
	int fd = socket(AF_GROUP, SOCK_RAW | SOCK_NONBLOCK, 0);

	return try_join(fd, name) ?: fd;
}

/* Return true if the tap @fd has a record that contains @text. */
static bool tapped(int fd, const char *text)
{
	char buf[256];
	int n;

	while ((n = recv(fd, buf, sizeof(buf), 0)) > 0)
		if (memmem(buf, n, text, strlen(text)))
			return true;
	return false;
}

static int set_mode(int fd, int mode)
{
	struct group_owner owner = { -1, -1, mode };

	return gsock_set_owner(fd, &owner, sizeof(owner));
}

static struct gsock_ctx *context(void)
{
	struct gsock_ctx *ctx;

	if (gsock_ctx_new(&ctx))
		abort();
	return ctx;
}

/* Go on as root on @node, and reserve @name there with @role, if any, for @uid. */
static int reserve(int node, const char *name, int role, uid_t uid)
{
	struct gsock_grants *grants;

	become(node, 0);
	gsock_grants_new(&grants);
	if (role)
		gsock_grants_add_user(grants, role, uid);
	return gsock_rule_set(context(), name, NULL, grants);
}

static bool ended(int fd)
{
	return wait_for(fd, POLLRDHUP) & POLLRDHUP;
}

/* Receive a message, and return its GROUP_MSG_* flags, or -1. */
static int sender_flags(int fd)
{
	struct gsock_rx *rx;

	if (gsock_rx_new(&rx, 0) || gsock_recv(fd, rx, 0) != GSOCK_MESSAGE)
		return -1;
	return gsock_rx_info(rx)->flags;
}

/* ---- owner and mode ---- */

TEST(a_reader_has_no_place_in_a_group)
{
	int root, watcher;

	become(1, 0);
	ASSERT_LE(0, root = join_by(make(0644, 0), "public"));
	ASSERT_LE(0, member("public"));
	become(1, MALLORY);
	EXPECT_EQ(-EACCES, member("public"));
	EXPECT_EQ(-EACCES, client("public"));
	ASSERT_LE(0, watcher = tap("public"));
	ASSERT_EQ(4, send(root, "news", 4, 0));
	ASSERT_TRUE(wait_for(watcher, POLLIN));
	EXPECT_TRUE(tapped(watcher, "news"));
}

TEST(readers_connect_only_where_members_expect_them)
{
	int server, fd, n = 0;

	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 8192, 8192 }));
	become(1, 0);
	ASSERT_LE(0, server = join_by(make(0644, GROUP_READERS), "served"));
	ASSERT_EQ(1, send(client("served"), "w", 1, 0));
	EXPECT_EQ(GROUP_MSG_OWNER, sender_flags(server));

	become(2, MALLORY);
	EXPECT_EQ(-EACCES, tap("served"));
	ASSERT_EQ(1, send(client("served"), "r", 1, 0));
	EXPECT_EQ(GROUP_MSG_READER, sender_flags(server));

	/* Readers cannot take the places of the other clients. */
	if (time_scale() > 1)
		SKIP(return, "thousands of clients take too long on a debug kernel");
	for (n = 0; n < GROUP_CLIENTS_MAX - 2; n++) {
		fd = make(0, 0);
		fcntl(fd, F_SETFL, O_NONBLOCK);
		gsock_connect(fd, "served");
	}
	EXPECT_EQ(-EUSERS, gsock_join_wait(fd, 4 * DEADLINE_MS));
	become(2, 0);
	EXPECT_LE(0, client("served"));
}

TEST(root_evicts_a_user_who_has_taken_all_places_for_clients)
{
	struct sockaddr_group addr;
	struct group_member victim;
	int squatter, fd, n;

	if (time_scale() > 1)
		SKIP(return, "thousands of clients take too long on a debug kernel");

	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 8192, 8192 }));
	become(2, MALLORY);
	ASSERT_LE(0, squatter = member("crowded"));
	ASSERT_EQ(0, gsock_self(squatter, &addr));
	for (n = 0; n <= GROUP_CLIENTS_MAX; n++) {
		/* Neither node lets one user have that many sockets. */
		if (n == GROUP_CLIENTS_MAX / 2)
			become(1, MALLORY);
		fd = make(0, 0);
		fcntl(fd, F_SETFL, O_NONBLOCK);
		gsock_connect(fd, "crowded");
	}
	gsock_join_wait(fd, 4 * DEADLINE_MS);
	ASSERT_EQ(-EUSERS, client("crowded"));

	become(1, 0);
	victim = (struct group_member){ .node = addr.sgr_node, .port = addr.sgr_port,
					.inc = addr.sgr_inc };
	EXPECT_EQ(0, gsock_member_evict(context(), "crowded", &victim));
	EXPECT_TRUE(ended(squatter));
}

TEST(root_enters_the_group_of_a_user_only_on_request)
{
	struct group_owner trusted = { MALLORY, -1, -1 };
	int fd;

	become(2, MALLORY);
	ASSERT_LE(0, join_by(make(0666, 0), "lure"));
	become(1, 0);
	EXPECT_EQ(-EADDRINUSE, member("lure"));
	EXPECT_EQ(-EADDRINUSE, client("lure"));
	fd = make(0, 0);
	ASSERT_EQ(0, gsock_set_owner(fd, &trusted, sizeof(trusted)));
	EXPECT_LE(0, join_by(fd, "lure"));
}

/* The user keeps a dead socket, and the node has no member while the mode changes. */
TEST(a_tap_does_not_outlive_its_permission)
{
	int owner, local, watcher, old;

	become(1, 0);
	ASSERT_LE(0, owner = join_by(make(0666, 0), "closed"));
	become(2, MALLORY);
	ASSERT_LE(0, watcher = tap("closed"));
	ASSERT_LE(0, old = member("closed"));
	ASSERT_EQ(0, shutdown(old, SHUT_WR));
	ASSERT_TRUE(wait_for(old, POLLHUP) & POLLHUP);

	become(2, 0);
	ASSERT_EQ(0, set_mode(owner, 0600));
	ASSERT_LE(0, local = member("closed"));
	ASSERT_EQ(8, send(owner, "password", 8, 0));
	ASSERT_EQ(0, sender_flags(local));
	EXPECT_FALSE(tapped(watcher, "password"));
}

static uint64_t ms_for_messages(int from, int to)
{
	uint64_t start = now_ms();
	char c;

	for (int i = 0; i < 2000; i++)
		if (send(from, "x", 1, 0) != 1 || recv(to, &c, 1, 0) != 1)
			abort();
	return now_ms() - start;
}

TEST(refused_sockets_do_not_slow_a_group_down)
{
	uint64_t before;
	int from, to, fd;

	SKIP_UNLESS_GUEST("it measures time");
	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 8192, 8192 }));
	become(1, 0);
	ASSERT_LE(0, from = member("busy"));
	ASSERT_LE(0, to = member("busy"));
	before = ms_for_messages(from, to);

	become(1, MALLORY);
	for (int i = 0; i < 3000; i++)
		ASSERT_EQ(0, try_join(fd = make(0, 0), "busy"));
	ASSERT_EQ(-EACCES, gsock_join_wait(fd, DEADLINE_MS));
	become(1, 0);
	EXPECT_GT(2 * before, ms_for_messages(from, to));
}

/* ---- rules ---- */

TEST(the_longest_match_decides)
{
	struct gsock_grants *staff;

	ASSERT_EQ(0, reserve(1, "m*", GSOCK_ROLE_OWNER, MALLORY));
	ASSERT_EQ(0, reserve(1, "m.sys*", 0, 0));
	ASSERT_EQ(0, reserve(1, "m.sys.open", GSOCK_ROLE_CLIENT, MALLORY));
	ASSERT_LE(0, member("m.sys.open"));
	gsock_grants_new(&staff);
	gsock_grants_add_group(staff, GSOCK_ROLE_OWNER, STAFF);
	ASSERT_EQ(0, gsock_rule_set(context(), "m.staff", "daemon", staff));
	ASSERT_EQ(0, gsock_rule_set(context(), "m.sys*", "daemon", staff));
	ASSERT_EQ(0, setgroups(1, &(gid_t){ STAFF }));

	become(1, MALLORY);
	EXPECT_LE(0, member("m"));
	EXPECT_LE(0, member("m.sy"));
	EXPECT_LE(0, member("m.staff"));
	EXPECT_LE(0, client("m.sys.open"));
	EXPECT_EQ(-EACCES, try_join(make(0, 0), "m.sys.open"));
	EXPECT_EQ(-EACCES, try_join(make(0, 0), "m.sys"));
	EXPECT_EQ(-EACCES, try_join(make(0, 0), "m.sys.open2"));
	EXPECT_EQ(-EACCES, tap("m.sys.later"));
	EXPECT_EQ(-EPERM, gsock_rule_del(context(), "m.sys*", NULL));
}

TEST(account_numbers_may_differ_between_hosts)
{
	struct group_props props;
	int first;

	ASSERT_EQ(0, reserve(1, "app", GSOCK_ROLE_OWNER, APP));
	become(1, APP);
	ASSERT_LE(0, first = join_by(make(0666, 0), "app"));
	ASSERT_EQ(0, gsock_get_props(first, &props, sizeof(props)));
	EXPECT_EQ(GROUP_MANAGED, props.flags);
	EXPECT_EQ(-EPERM, set_mode(first, 0666));

	/* Without the rule, a node admits nobody. */
	become(2, APP);
	EXPECT_EQ(-EACCES, member("app"));
	ASSERT_EQ(0, reserve(2, "app", GSOCK_ROLE_OWNER, APP_ELSEWHERE));
	become(2, APP);
	EXPECT_EQ(-EACCES, client("app"));
	become(2, APP_ELSEWHERE);
	EXPECT_LE(0, member("app"));
}

static int evict(int fd, int victim)
{
	struct sockaddr_group addr;

	return gsock_self(victim, &addr) ?: gsock_evict(fd, &addr);
}

TEST(only_an_owner_by_rule_evicts)
{
	int first, second, caller, owner;

	ASSERT_EQ(0, reserve(1, "peers", GSOCK_ROLE_MEMBER, MALLORY));
	ASSERT_EQ(0, reserve(2, "peers", GSOCK_ROLE_OWNER, APP));
	become(1, MALLORY);
	ASSERT_LE(0, first = member("peers"));
	ASSERT_LE(0, caller = client("peers"));
	become(2, APP);
	ASSERT_LE(0, second = member("peers"));
	ASSERT_LE(0, owner = member("peers"));

	/* Creating the group has given no further rights. */
	become(1, MALLORY);
	EXPECT_EQ(-EPERM, evict(first, second));
	EXPECT_EQ(-EPERM, evict(caller, second));
	EXPECT_EQ(-EPERM, set_mode(first, 0666));
	ASSERT_EQ(1, send(caller, "x", 1, 0));
	EXPECT_EQ(0, sender_flags(second));

	become(2, APP);
	EXPECT_EQ(0, evict(owner, first));
	EXPECT_TRUE(ended(first));

	/* A socket that stays loses the right with the role. */
	ASSERT_EQ(0, reserve(2, "peers", GSOCK_ROLE_MEMBER, APP));
	become(2, APP);
	EXPECT_EQ(-EPERM, evict(owner, second));
	EXPECT_EQ(0, polled(owner, POLLRDHUP) | polled(second, POLLRDHUP));
}

TEST(withdrawn_access_ends_at_once)
{
	struct linger linger = { 1, 1 };
	int root, user, caller, watcher;
	char buf[8];

	ASSERT_EQ(0, reserve(2, "gone", GSOCK_ROLE_OWNER, APP));
	ASSERT_LE(0, root = member("gone"));
	become(2, APP);
	ASSERT_LE(0, user = member("gone"));
	ASSERT_LE(0, caller = client("gone"));
	ASSERT_LE(0, watcher = tap("gone"));
	setsockopt(user, SOL_SOCKET, SO_LINGER, &linger, sizeof(linger));

	ASSERT_EQ(0, reserve(2, "gone", 0, 0));
	EXPECT_EQ(EACCES, ERRNO(send(user, "x", 1, 0)));
	EXPECT_EQ(EACCES, ERRNO(send(caller, "x", 1, 0)));
	ASSERT_EQ(6, send(root, "secret", 6, 0));
	ASSERT_EQ(0, gsock_flush(root, DEADLINE_MS));
	EXPECT_TRUE(ended(user) && ended(caller));
	EXPECT_GT(1, recv(user, buf, sizeof(buf), MSG_DONTWAIT));
	EXPECT_FALSE(tapped(watcher, "secret"));
	EXPECT_EQ(0, polled(root, POLLRDHUP));
}

static int replica(const char *name)
{
	struct group_xfer xfer = { .flags = GROUP_XFER_DONATE | GROUP_XFER_FORCE };
	int fd = make(0, 0);

	return gsock_set_xfer(fd, &xfer, sizeof(xfer)) ?: join_by(fd, name);
}

/* Read the events of @fd until it can accept a transfer. Return that, or -1. */
static int accept_transfer(int fd)
{
	uint64_t end = now_ms() + DEADLINE_MS;
	char event[512];

	while (!(polled(fd, POLLPRI) & POLLPRI) && now_ms() < end)
		if (recv(fd, event, sizeof(event), MSG_DONTWAIT) < 0)
			poll(NULL, 0, 10);
	return accept(fd, NULL, NULL);
}

/* A transfer survives the leave of its donor, which then cannot be evicted. */
TEST(a_donor_that_has_left_loses_its_access_too)
{
	int donor, recipient, to, from;
	char buf[512];

	ASSERT_EQ(0, reserve(2, "donated", GSOCK_ROLE_OWNER, APP));
	become(2, APP);
	ASSERT_LE(0, donor = replica("donated"));
	ASSERT_LT(0, recv(donor, buf, sizeof(buf), 0));
	become(1, 0);
	ASSERT_LE(0, recipient = replica("donated"));
	ASSERT_LE(0, to = accept_transfer(donor));
	ASSERT_LE(0, from = accept_transfer(recipient));
	set_timeo(from, SO_RCVTIMEO, DEADLINE_MS);

	ASSERT_EQ(0, shutdown(donor, SHUT_WR));
	ASSERT_TRUE(wait_for(donor, POLLHUP) & POLLHUP);
	close(donor);
	ASSERT_EQ(4, write(to, "good", 4));
	ASSERT_EQ(4, read(from, buf, sizeof(buf)));

	ASSERT_EQ(0, reserve(2, "donated", 0, 0));
	EXPECT_EQ(ECONNRESET, ERRNO(write(to, "evil", 4)));
	EXPECT_EQ(ECONNRESET, ERRNO(shutdown(to, SHUT_WR)));
	EXPECT_EQ(ECONNRESET, ERRNO(read(from, buf, sizeof(buf))));
}

TEST(a_deleted_rule_leaves_only_root)
{
	int root, user;

	ASSERT_EQ(0, reserve(1, "dropped", GSOCK_ROLE_OWNER, APP));
	ASSERT_LE(0, root = member("dropped"));
	become(1, APP);
	ASSERT_LE(0, user = member("dropped"));
	become(1, 0);
	ASSERT_EQ(0, gsock_rule_del(context(), "dropped", NULL));
	EXPECT_EQ(EACCES, ERRNO(send(user, "x", 1, 0)));
	EXPECT_EQ(1, send(root, "x", 1, 0));
}

TEST(a_rule_is_rolled_out_without_an_eviction)
{
	int first, second;

	become(1, APP);
	ASSERT_LE(0, first = member("rollout"));
	become(2, APP);
	ASSERT_LE(0, second = member("rollout"));

	ASSERT_EQ(0, reserve(1, "rollout", GSOCK_ROLE_MEMBER, APP));
	EXPECT_LE(0, member("rollout"));
	become(2, APP);
	EXPECT_LE(0, member("rollout"));
	ASSERT_EQ(0, reserve(2, "rollout", GSOCK_ROLE_MEMBER, APP));
	ASSERT_EQ(1, send(first, "x", 1, 0));
	EXPECT_EQ(0, sender_flags(second));
	EXPECT_EQ(0, polled(first, POLLRDHUP) | polled(second, POLLRDHUP));
}

TEST(users_leave_room_on_a_node)
{
	int n = 0;

	become(2, 0);
	ASSERT_EQ(0, enter_new_netns());
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_members", "16"));
	for (become(0, MALLORY); !try_join(make(0, 0), "crowd"); n++)
		;
	EXPECT_EQ(12, n);
	become(0, 0);
	EXPECT_EQ(0, try_join(make(0, 0), "root"));
}

/* ---- containers ---- */

/* Attach a new namespace to node 1 with @role for @pattern, and go on in it as uid 0. */
static int contain(const char *name, int role, const char *pattern)
{
	struct gsock_grants *grants;
	struct gsock_ctx *host;
	int fd, err;

	become(1, 0);
	host = context();
	if (unshare(CLONE_NEWNET))
		abort();
	fd = open("/proc/self/ns/net", O_RDONLY);

	gsock_grants_new(&grants);
	gsock_grants_add_name(grants, role, pattern);
	err = gsock_container_attach(host, name, fd, grants);
	close(fd);
	return err;
}

static bool is_attached(const char *name)
{
	struct gsock_ctx *ctx = context();
	struct gsock_rec *rec;

	gsock_container_list(ctx, &rec);
	gsock_ctx_free(ctx);
	while (rec && strcmp(gsock_rec_str(rec, GSOCK_A_CONTAINER_NAME), name))
		rec = gsock_rec_next(rec);
	return rec;
}

TEST(root_in_a_container_is_not_root)
{
	struct group_identity id;
	struct sockaddr_group addr;
	struct stat own, of_socket;
	struct gsock_rec *rec;
	int host, inside;

	ASSERT_EQ(0, reserve(1, "c.sys", 0, 0));
	ASSERT_LE(0, join_by(make(0666, 0), "hosts"));
	become(2, MALLORY);
	ASSERT_LE(0, member("c.private"));
	become(2, 0);
	ASSERT_LE(0, host = member("c.web"));

	ASSERT_EQ(0, contain("web", GSOCK_ROLE_OWNER, "c.*"));
	ASSERT_LE(0, inside = member("c.web"));
	EXPECT_EQ(-EACCES, member("hosts"));
	EXPECT_EQ(-EACCES, tap("hosts"));
	EXPECT_EQ(-EACCES, member("c.sys"));
	EXPECT_EQ(-EADDRINUSE, member("c.private"));
	EXPECT_EQ(-EACCES, tap("c.private"));
	EXPECT_EQ(-EPERM, set_mode(inside, 0666));

	EXPECT_EQ(0, gsock_node_get(context(), &rec));
	EXPECT_EQ(1, gsock_rec_num(rec, GSOCK_A_NODE_ID));
	EXPECT_EQ(-EACCES, gsock_member_list(context(), "hosts", &rec));
	EXPECT_EQ(-EPERM, gsock_rule_set(context(), "hosts", NULL, NULL));
	EXPECT_EQ(-EPERM, gsock_group_del(context(), "hosts"));
	EXPECT_EQ(-EPERM, gsock_node_forget(context()));
	EXPECT_EQ(-EPERM, gsock_peer_list(context(), &rec));

	/* The socket is no way into the host's network namespace. */
	ASSERT_EQ(0, fstat(ioctl(inside, SIOCGSKNS), &of_socket));
	ASSERT_EQ(0, stat("/proc/self/ns/net", &own));
	EXPECT_EQ(own.st_ino, of_socket.st_ino);

	ASSERT_EQ(1, send(inside, "x", 1, 0));
	ASSERT_EQ(0, sender_flags(host));
	ASSERT_EQ(0, getsockname(inside, (void *)&addr, &(socklen_t){ sizeof(addr) }));
	ASSERT_EQ(0, gsock_get_identity(host, &addr, &id, sizeof(id)));
	EXPECT_EQ(65534, id.uid);
}

TEST(the_users_of_a_container_share_one_quota)
{
	int n = 0;

	become(1, 0);
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_members", "3"));
	EXPECT_EQ(0, contain("many", GSOCK_ROLE_OWNER, "many.users"));
	for (; n < 9 && member("many.users") >= 0; n++)
		become(0, 2000 + n);
	EXPECT_EQ(3, n);
	become(1, 0);
	ASSERT_EQ(0, put_file("/proc/sys/net/group/max_user_members", "4096"));
}

TEST(a_container_ends_with_a_detach_or_with_its_namespace)
{
	uint64_t end = now_ms() + DEADLINE_MS;
	int fd;

	ASSERT_EQ(0, contain("detached", GSOCK_ROLE_OWNER, "d"));
	ASSERT_LE(0, fd = member("d"));
	become(1, 0);
	ASSERT_EQ(0, gsock_container_detach(context(), "detached"));
	EXPECT_EQ(EACCES, ERRNO(send(fd, "x", 1, 0)));
	EXPECT_TRUE(ended(fd));

	ASSERT_EQ(0, contain("ended", GSOCK_ROLE_OWNER, "e"));
	ASSERT_LE(0, fd = member("e"));
	become(1, 0);
	EXPECT_TRUE(is_attached("ended"));
	close(fd);
	while (is_attached("ended") && now_ms() < end)
		poll(NULL, 0, 20);
	EXPECT_FALSE(is_attached("ended"));
}

/* Its programs would get locks of their own, beside the holders in the cluster. */
TEST(a_detached_container_is_not_standalone)
{
	struct gsock_ctx *host;
	struct gsock_rec *node;
	int fd;

	/* The namespace is created outside of any cluster, and has a node already. */
	ASSERT_EQ(0, unshare(CLONE_NEWNET));
	fd = open("/proc/self/ns/net", O_RDONLY);
	ASSERT_EQ(0, gsock_node_get(context(), &node));
	become(1, 0);
	host = context();
	ASSERT_EQ(0, gsock_container_attach(host, "former", fd, NULL));
	ASSERT_EQ(0, gsock_container_detach(host, "former"));

	ASSERT_EQ(0, setns(fd, CLONE_NEWNET));
	ASSERT_EQ(0, gsock_node_get(context(), &node));
	EXPECT_EQ(0, gsock_rec_num(node, GSOCK_A_NODE_STANDALONE));
	EXPECT_EQ(-ENETDOWN, try_join(make(0, 0), "local"));
}

TEST(only_an_unused_namespace_is_attached_by_its_administrator)
{
	struct gsock_ctx *host;
	int own, early, fd;

	become(1, 0);
	host = context();
	own = open("/proc/self/ns/net", O_RDONLY);
	EXPECT_EQ(-EINVAL, gsock_container_attach(host, "self", own, NULL));
	EXPECT_EQ(-EINVAL, gsock_container_attach(host, "file", STDOUT_FILENO, NULL));
	fd = open("/run/netns/n2", O_RDONLY);
	EXPECT_EQ(-EBUSY, gsock_container_attach(host, "node", fd, NULL));

	ASSERT_EQ(0, unshare(CLONE_NEWNET));
	fd = open("/proc/self/ns/net", O_RDONLY);
	early = make(0, 0);
	ASSERT_EQ(0, gsock_container_attach(host, "once", fd, NULL));
	EXPECT_EQ(-EEXIST, gsock_container_attach(host, "twice", fd, NULL));
	EXPECT_EQ(-ESTALE, try_join(early, "local"));

	/* A user who has a node cannot attach the namespace of another. */
	ASSERT_EQ(0, unshare(CLONE_NEWNET));
	fd = open("/proc/self/ns/net", O_RDONLY);
	ASSERT_EQ(0, unshare(CLONE_NEWUSER | CLONE_NEWNET));
	EXPECT_EQ(-EPERM, gsock_container_attach(context(), "lured", fd, NULL));
}

TEST_HARNESS_MAIN
