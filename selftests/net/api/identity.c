// SPDX-License-Identifier: GPL-2.0
/*
 * Labels, identities and credentials of members, as other members see them.
 * test_identity.sh has the tests with several nodes.
 */
#define _GNU_SOURCE /* struct ucred */
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <linux/group.h>
#include "sockets.h"
#include "harness.h"

enum { USER = 1234, GROUP = 5678 };

static int set_label(int fd, const void *label, socklen_t len)
{
	return setsockopt(fd, SOL_GROUP, GROUP_LABEL, label, len) ? -errno : 0;
}

static int identity(int fd, const struct sockaddr_group *member,
		    struct group_identity *id)
{
	socklen_t len = sizeof(*id);

	memset(id, 0xee, sizeof(*id));
	id->member = *member;
	if (getsockopt(fd, SOL_GROUP, GROUP_IDENTITY, id, &len))
		return -errno;
	return len == sizeof(*id) ? 0 : -EPROTO;
}

static struct sockaddr_group self_of(int fd)
{
	struct sockaddr_group a = { 0 };
	socklen_t len = sizeof(a);

	getsockname(fd, (struct sockaddr *)&a, &len);
	return a;
}

TEST(label_is_set_before_bind)
{
	static const char longest[] = "0123456789012345678901234567890";
	char label[GROUP_LABEL_MAX + 1];
	int fd = group_socket();
	socklen_t len = sizeof(label);

	ASSERT_LE(0, fd);
	EXPECT_EQ(-ENAMETOOLONG,
		  set_label(fd, "01234567890123456789012345678901", 32));
	EXPECT_EQ(-ENAMETOOLONG, set_label(fd, longest, 33));
	EXPECT_EQ(-EINVAL, set_label(fd, "two words", 9));
	EXPECT_EQ(-EINVAL, set_label(fd, "a\0b", 3));
	EXPECT_EQ(-EINVAL, set_label(fd, "\xc3\xa4", 2));
	EXPECT_EQ(0, set_label(fd, longest, 31));
	ASSERT_EQ(0, getsockopt(fd, SOL_GROUP, GROUP_LABEL, label, &len));
	EXPECT_EQ(32, len);
	EXPECT_EQ(0, strcmp(label, longest));
	len = 31;
	EXPECT_EQ(-1, getsockopt(fd, SOL_GROUP, GROUP_LABEL, label, &len));
	EXPECT_EQ(EINVAL, errno);
	EXPECT_EQ(0, set_label(fd, "", 0));
	EXPECT_EQ(0, set_label(fd, "web/3", 6));
	ASSERT_EQ(0, try_join(fd, "labels"));
	EXPECT_EQ(-EISCONN, set_label(fd, "late", 4));
	len = sizeof(label);
	ASSERT_EQ(0, getsockopt(fd, SOL_GROUP, GROUP_LABEL, label, &len));
	EXPECT_EQ(0, strcmp(label, "web/3"));
	close(fd);
}

TEST(identity_of_a_non_member_is_rejected)
{
	int fd = group_socket(), other = join("others");
	struct group_identity id;
	struct sockaddr_group a = self_of(other);
	socklen_t len;

	ASSERT_LE(0, other);
	EXPECT_EQ(-ENOTCONN, identity(fd, &a, &id));
	close(fd);
	fd = join("identities");
	ASSERT_LE(0, fd);
	EXPECT_EQ(-EISCONN, identity(fd, &a, &id));
	a = self_of(fd);
	EXPECT_EQ(0, identity(fd, &a, &id));
	a.sgr_port++;
	EXPECT_EQ(-EHOSTUNREACH, identity(fd, &a, &id));
	a.sgr_pad = 1;
	EXPECT_EQ(-EINVAL, identity(fd, &a, &id));
	a = addr_of("identities");
	EXPECT_EQ(-EINVAL, identity(fd, &a, &id));
	a.sgr_family = AF_UNIX;
	EXPECT_EQ(-EAFNOSUPPORT, identity(fd, &a, &id));
	id.member = self_of(fd);
	len = sizeof(id.member) - 1;
	EXPECT_EQ(-1, getsockopt(fd, SOL_GROUP, GROUP_IDENTITY, &id, &len));
	EXPECT_EQ(EINVAL, errno);
	close(fd);
	close(other);
}

/* Join, and let all users join a new group. */
static int join_open(const char *name)
{
	return join_with(name, &(struct group_props){ .mode = 0666 }, 0);
}

/* Join as another user, send one byte, and wait to be killed. */
static void run_member(void)
{
	int fd = group_socket();

	if (!setgid(GROUP) && !setuid(USER) && !set_label(fd, "web-3", 5) &&
	    !try_join(fd, "processes"))
		send(fd, "x", 1, 0);
	pause();
}

/* Return true if @id may belong to @pid. In the sandbox, its id on the host is unknown. */
static bool is_process(const struct group_identity *id, pid_t pid)
{
	const ino_t initial_pid_namespace = 0xeffffffc;
	struct stat ns;

	if (!stat("/proc/self/ns/pid", &ns) && ns.st_ino != initial_pid_namespace)
		return id->pid != 0;
	return id->pid == (uint32_t)pid;
}

TEST(identity_is_that_of_the_other_process)
{
	struct sockaddr_group from = { 0 };
	int fd = join_open("processes"), status;
	socklen_t len = sizeof(from);
	struct group_identity id;
	struct group_event ev;
	pid_t child = fork();
	char byte;

	if (!child)
		run_member();
	ASSERT_LE(0, fd);
	ASSERT_TRUE(wait_for(fd, POLLIN));
	ASSERT_EQ(1, recvfrom(fd, &byte, 1, 0, (struct sockaddr *)&from, &len));
	ASSERT_EQ(0, identity(fd, &from, &id));
	EXPECT_EQ(0, memcmp(&id.member, &from, sizeof(from)));
	EXPECT_TRUE(is_process(&id, child));
	EXPECT_EQ(USER, id.uid);
	EXPECT_EQ(GROUP, id.gid);
	EXPECT_EQ(GROUP_ROLE_MEMBER, id.role);
	EXPECT_EQ(0, strcmp(id.label, "web-3"));
	EXPECT_EQ('\0', id.label[GROUP_LABEL_MAX]);
	/* The identity is still available after the member has left. */
	ASSERT_EQ(0, set_int(fd, GROUP_EVENTS, GROUP_EV_VIEW));
	kill(child, SIGKILL);
	ASSERT_EQ(child, waitpid(child, &status, 0));
	ASSERT_EQ(0, next_view(fd, &ev));
	ASSERT_EQ(1, ev.members);
	ASSERT_EQ(0, identity(fd, &from, &id));
	EXPECT_TRUE(is_process(&id, child));
	close(fd);
}

/* Return the credentials of the next message, which must be @byte; all zero if none. */
static struct ucred creds_of(int fd, char byte)
{
	union {
		char buf[CMSG_SPACE(sizeof(struct ucred))];
		struct cmsghdr align;
	} c = { .buf = "" };
	char got = 0;
	struct iovec iov = { &got, 1 };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1,
			    .msg_control = &c, .msg_controllen = sizeof(c) };
	struct cmsghdr *cm;
	struct ucred creds = { 0 };

	if (wait_for(fd, POLLIN) && recvmsg(fd, &m, 0) == 1 && got == byte) {
		cm = CMSG_FIRSTHDR(&m);
		if (cm && cm->cmsg_level == SOL_SOCKET &&
		    cm->cmsg_type == SCM_CREDENTIALS)
			memcpy(&creds, CMSG_DATA(cm), sizeof(creds));
	}
	return creds;
}

TEST(messages_have_credentials_on_request)
{
	int fd = join_open("processes"), status;
	struct ucred creds;
	pid_t child;

	ASSERT_LE(0, fd);
	ASSERT_EQ(0, set_int(fd, GROUP_PASSCRED, 1));
	child = fork();
	if (!child)
		run_member();
	creds = creds_of(fd, 'x');
	EXPECT_EQ(child, creds.pid);
	EXPECT_EQ(USER, creds.uid);
	EXPECT_EQ(GROUP, creds.gid);
	kill(child, SIGKILL);
	ASSERT_EQ(child, waitpid(child, &status, 0));
	/* The sending user differs from the user who joined. */
	child = fork();
	if (!child)
		_exit(setgid(GROUP) || setuid(USER) || send(fd, "y", 1, 0) != 1);
	ASSERT_EQ(child, waitpid(child, &status, 0));
	ASSERT_EQ(0, status);
	creds = creds_of(fd, 'y');
	EXPECT_EQ(65534, creds.uid);
	EXPECT_EQ(65534, creds.gid);
	ASSERT_EQ(1, send(fd, "z", 1, 0));
	creds = creds_of(fd, 'z');
	EXPECT_EQ(getpid(), creds.pid);
	EXPECT_EQ(0, creds.uid);
	close(fd);
}

TEST_HARNESS_MAIN
