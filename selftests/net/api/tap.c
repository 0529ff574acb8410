// SPDX-License-Identifier: GPL-2.0
/* Taps: what they see, who may use them, and that members cannot notice them. */
#define _GNU_SOURCE
#include <grp.h>
#include <sys/stat.h>
#include <linux/group.h>
#include <linux/sock_diag.h>
#include "sockets.h"
#include "harness.h"

enum { USER = 1234 };

static struct {
	struct group_tap hdr;
	union {
		char text[GROUP_TAP_SNAPLEN];
		struct group_member member[2];
	};
} rec;

/* Return a tap that @uid has created, or -errno. */
static int tap_as(uid_t uid, const char *name)
{
	int fd, err;

	if (setgroups(0, NULL) || setegid(uid) || seteuid(uid))
		return -errno;
	fd = socket(AF_GROUP, SOCK_RAW | SOCK_NONBLOCK, 0);
	if (seteuid(0) || setegid(0) || fd < 0)
		return -errno;
	err = try_join(fd, name);
	if (err)
		close(fd);
	return err ?: fd;
}

/* Read the next record into rec. Return its type, or -1 if there is none. */
static int take(int tap)
{
	memset(&rec, 0, sizeof(rec));
	return recv(tap, &rec, sizeof(rec), 0) < 0 ? -1 : (int)rec.hdr.type;
}

static int await(int tap)
{
	return wait_for(tap, POLLIN) ? take(tap) : -1;
}

static int join_mode(const char *name, unsigned int mode)
{
	return join_with(name, &(struct group_props){ .mode = mode }, 0);
}

static int anycast(int fd, const char *name, const char *text)
{
	struct sockaddr_group to = addr_of(name);

	to.sgr_kind = GROUP_ADDR_ANY;
	return sendto(fd, text, strlen(text), 0, (void *)&to, sizeof(to));
}

TEST(views_and_messages_are_copied)
{
	static char big[100000] = "big";
	int tap = tap_as(0, "seen"), a = join("seen"), b = join("seen");

	ASSERT_LE(0, tap);
	EXPECT_EQ(GROUP_TAP_VIEW, await(tap));
	EXPECT_EQ(GROUP_TAP_VIEW, await(tap));
	EXPECT_EQ(2, rec.hdr.members);
	EXPECT_EQ(GROUP_JOINED, rec.member[1].change);
	ASSERT_EQ(sizeof(big), send(a, big, sizeof(big), 0));
	EXPECT_EQ(GROUP_TAP_MESSAGE, await(tap));
	EXPECT_EQ(sizeof(big), rec.hdr.len);
	EXPECT_EQ(0, memcmp(rec.text, big, GROUP_TAP_SNAPLEN));
	close(b);
	EXPECT_EQ(GROUP_TAP_VIEW, await(tap));
	EXPECT_EQ(GROUP_LEFT, rec.member[0].change);
	EXPECT_EQ(GROUP_REASON_LEAVE, rec.member[0].reason);
	EXPECT_EQ(-1, send(tap, "x", 1, 0));
	EXPECT_EQ(-EINVAL, try_join(tap, "other"));
	close(a);
	close(tap);
}

TEST(members_get_no_view_and_all_anycasts)
{
	int a = join_mode("any", 0644), b = join_events("any"), root, user, i;
	struct group_event ev;
	char buf[8];

	ASSERT_EQ(0, next_view(b, &ev));
	root = tap_as(0, "any");
	user = tap_as(USER, "any");
	ASSERT_LE(0, user);
	for (i = 0; i < 10; i++) {
		ASSERT_EQ(3, anycast(a, "any", "job"));
		EXPECT_EQ(3, recv(b, buf, sizeof(buf), 0));
		EXPECT_EQ(GROUP_TAP_MESSAGE, await(root));
		EXPECT_NE(0, rec.hdr.to_port);
	}
	/* Only privilege shows unicasts. */
	ASSERT_EQ(3, send(a, "all", 3, 0));
	EXPECT_EQ(GROUP_TAP_MESSAGE, await(user));
	EXPECT_EQ(0, strcmp(rec.text, "all"));
	close(root);
	close(user);
	close(a);
	close(b);
}

TEST(a_full_tap_counts_its_drops)
{
	enum { N = 5000 };
	int a = join_mode("flood", 0644), tap = tap_as(USER, "flood");
	int i, kept = 0;
	uint32_t info[SK_MEMINFO_VARS];
	socklen_t len = sizeof(info);
	char buf[1000] = "";

	for (i = 0; i < N; i++) {
		ASSERT_EQ(sizeof(buf), send(a, buf, sizeof(buf), MSG_DONTWAIT));
		ASSERT_EQ(sizeof(buf), recv(a, buf, sizeof(buf), 0));
	}
	ASSERT_EQ(0, getsockopt(tap, SOL_SOCKET, SO_MEMINFO, info, &len));
	EXPECT_LE(info[SK_MEMINFO_RMEM_ALLOC], info[SK_MEMINFO_RCVBUF] + 4096);
	while (take(tap) >= 0)
		kept++;
	EXPECT_EQ(N, kept + info[SK_MEMINFO_DROPS]);
	ASSERT_EQ(1, send(a, "x", 1, 0));
	EXPECT_EQ(GROUP_TAP_MESSAGE, await(tap));
	EXPECT_EQ(N - kept, rec.hdr.dropped);
	close(tap);
	close(a);
}

TEST(read_permission_is_needed_for_each_group_of_the_name)
{
	int user = tap_as(USER, "vault"), root = tap_as(0, "vault"), a;

	a = join_mode("vault", 0644);
	EXPECT_EQ(GROUP_TAP_VIEW, await(user));
	close(a);
	EXPECT_EQ(GROUP_TAP_VIEW, await(user));
	EXPECT_EQ(0, rec.hdr.members);
	a = join_mode("vault", 0640);
	ASSERT_EQ(6, send(a, "secret", 6, 0));
	while (await(root) == GROUP_TAP_VIEW)
		;
	EXPECT_EQ(0, strcmp(rec.text, "secret"));
	EXPECT_EQ(-1, take(user));
	EXPECT_EQ(-EACCES, tap_as(USER, "vault"));
	close(user);
	close(root);
	close(a);
}

TEST(a_change_of_the_mode_ends_the_copies)
{
	int a = join_mode("shut", 0644), root = tap_as(0, "shut");
	struct group_owner owner = { .mode = 0600 };
	int user = tap_as(USER, "shut");

	ASSERT_LE(0, user);
	ASSERT_EQ(0, setsockopt(a, SOL_GROUP, GROUP_OWNER, &owner,
				sizeof(owner)));
	ASSERT_EQ(6, send(a, "secret", 6, 0));
	while (await(root) == GROUP_TAP_VIEW)
		;
	EXPECT_EQ(0, strcmp(rec.text, "secret"));
	while (take(user) >= 0)
		EXPECT_EQ(GROUP_TAP_VIEW, rec.hdr.type);
	close(user);
	close(root);
	close(a);
}

TEST(users_cannot_take_all_taps)
{
	int fd[16], i;

	for (i = 0; i < 16; i++) {
		if (i == 4 || i == 8)
			EXPECT_EQ(-ENOSPC, tap_as(i == 4 ? USER : 99, "many"));
		fd[i] = tap_as(i < 8 ? USER + i / 4 : 0, "many");
		EXPECT_LE(0, fd[i]);
	}
	EXPECT_EQ(-ENOSPC, tap_as(0, "many"));
	while (i--)
		close(fd[i]);
}

/* The socket core then releases a socket that has no struct sock. */
TEST(accept_fails)
{
	int tap = tap_as(USER, "accept");

	ASSERT_LE(0, tap);
	EXPECT_EQ(-1, accept(tap, NULL, NULL));
	EXPECT_EQ(EOPNOTSUPP, errno);
	close(tap);
}

TEST_HARNESS_MAIN
