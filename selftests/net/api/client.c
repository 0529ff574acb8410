// SPDX-License-Identifier: GPL-2.0
/*
 * Clients: connect(), unicast responses, and the operations that are denied to
 * a client.
 */
#include <stdlib.h>
#include "harness.h"
#include "sockets.h"

static int try_connect(int fd, const char *name)
{
	struct sockaddr_group a = addr_of(name);

	return connect(fd, (struct sockaddr *)&a, sizeof(a)) ? -errno : 0;
}

static struct group_view view_of(int fd)
{
	struct group_view view = { .members = 0 };
	socklen_t len = sizeof(view);

	getsockopt(fd, SOL_GROUP, GROUP_VIEW, &view, &len);
	return view;
}

static int error_of(int fd)
{
	socklen_t len = sizeof(int);
	int err = -1;

	getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &len);
	return err;
}

TEST(client_sends_and_receives_a_response)
{
	int member = join_events("clients"), fd = group_socket();
	struct sockaddr_group a = addr_of("clients"), b;
	struct group_view before;
	socklen_t len = sizeof(b);
	struct group_event ev;
	char buf[10];

	ASSERT_LE(0, member);
	ASSERT_EQ(sizeof(ev) + sizeof(struct group_member),
		  recv(member, &ev, sizeof(ev), MSG_TRUNC));
	before = view_of(member);
	ASSERT_EQ(0, try_connect(fd, "clients"));
	EXPECT_EQ(0, getpeername(fd, (struct sockaddr *)&b, &len));
	EXPECT_EQ(0, memcmp(&a, &b, sizeof(a)));
	EXPECT_EQ(POLLOUT, polled(fd, POLLIN | POLLOUT));
	ASSERT_EQ(3, send(fd, "get", 3, 0));
	/* The client caused no event: its message is the member's next record. */
	ASSERT_EQ(3, recvfrom(member, buf, sizeof(buf), 0,
			      (struct sockaddr *)&b, &len));
	EXPECT_EQ(6, sendto(member, "result", 6, 0, (struct sockaddr *)&b,
			    sizeof(b)));
	ASSERT_EQ(6, recvfrom(fd, buf, sizeof(buf), 0, (struct sockaddr *)&b,
			      &len));
	/* A client can send a unicast. */
	EXPECT_EQ(2, sendto(fd, "ok", 2, 0, (struct sockaddr *)&b, sizeof(b)));
	EXPECT_EQ(2, recv(member, buf, sizeof(buf), 0));
	/* A client receives no multicasts, not even its own. */
	EXPECT_EQ(3, send(member, "all", 3, 0));
	EXPECT_EQ(3, recv(member, buf, sizeof(buf), 0));
	EXPECT_EQ(-1, recv(fd, buf, sizeof(buf), MSG_DONTWAIT));
	EXPECT_EQ(EAGAIN, errno);
	close(fd);
	EXPECT_EQ(1, view_of(member).members);
	EXPECT_EQ(before.id.seq, view_of(member).id.seq);
	close(member);
}

TEST(bytes_after_a_name_are_ignored)
{
	struct sockaddr_group used = addr_of("a much longer/name"), clean = addr_of("short"), peer;
	int member = group_socket(), fd = group_socket();
	socklen_t len = sizeof(peer);
	char byte;

	strcpy(used.sgr_name, "short");
	ASSERT_EQ(0, bind(member, (struct sockaddr *)&used, sizeof(used)));
	ASSERT_EQ(POLLOUT, wait_for(member, POLLOUT));

	used.sgr_name[GROUP_NAME_MAX] = 'x';
	ASSERT_EQ(0, connect(fd, (struct sockaddr *)&used, sizeof(used)));
	EXPECT_EQ(1, sendto(fd, "x", 1, 0, (struct sockaddr *)&used, sizeof(used)));
	EXPECT_EQ(1, next(member, &byte, 1, NULL));

	EXPECT_EQ(0, getpeername(fd, (struct sockaddr *)&peer, &len));
	EXPECT_EQ(0, memcmp(&clean, &peer, sizeof(peer)));
}

TEST(connect_to_an_empty_group_is_refused)
{
	int fd = group_socket();

	EXPECT_EQ(-ECONNREFUSED, try_connect(fd, "nobody"));
	EXPECT_EQ(POLLHUP | POLLERR, polled(fd, 0));
	EXPECT_EQ(-ECONNREFUSED, try_connect(fd, "nobody"));
	close(fd);
}

TEST(client_is_reset_when_the_last_member_leaves)
{
	int member = join("ending"), fd = group_socket();
	char byte;

	ASSERT_LE(0, member);
	ASSERT_EQ(0, try_connect(fd, "ending"));
	close(member);
	EXPECT_EQ(POLLHUP | POLLERR, wait_for(fd, 0));
	EXPECT_EQ(-1, send(fd, "x", 1, MSG_NOSIGNAL));
	EXPECT_EQ(ECONNRESET, errno);
	EXPECT_EQ(ECONNRESET, error_of(fd));
	EXPECT_EQ(-1, recv(fd, &byte, 1, 0));
	EXPECT_EQ(ECONNRESET, errno);
	close(fd);
}

TEST(nonblocking_connect)
{
	int member = join("later"), fd = socket(AF_GROUP, SOCK_SEQPACKET |
						SOCK_NONBLOCK, 0);
	int err = try_connect(fd, "later");

	EXPECT_TRUE(!err || err == -EINPROGRESS);
	EXPECT_EQ(POLLOUT, wait_for(fd, POLLOUT));
	EXPECT_EQ(0, error_of(fd));
	EXPECT_EQ(-EISCONN, try_connect(fd, "later"));
	close(fd);
	fd = socket(AF_GROUP, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);
	err = try_connect(fd, "nobody");
	EXPECT_TRUE(err == -ECONNREFUSED || err == -EINPROGRESS);
	EXPECT_EQ(POLLHUP | POLLERR, wait_for(fd, 0));
	EXPECT_EQ(err == -EINPROGRESS ? ECONNREFUSED : 0, error_of(fd));
	EXPECT_EQ(-ECONNREFUSED, try_connect(fd, "nobody"));
	close(fd);
	close(member);
}

TEST(client_is_not_a_member)
{
	struct group_xfer state = { .flags = GROUP_XFER_RECEIVE };
	int member = join("strict"), fd = group_socket();

	EXPECT_EQ(-EISCONN, try_connect(member, "strict"));
	ASSERT_EQ(0, setsockopt(fd, SOL_GROUP, GROUP_XFER, &state,
				sizeof(state)));
	EXPECT_EQ(-EINVAL, try_connect(fd, "strict"));
	state.flags = 0;
	ASSERT_EQ(0, setsockopt(fd, SOL_GROUP, GROUP_XFER, &state,
				sizeof(state)));
	ASSERT_EQ(0, try_connect(fd, "strict"));
	EXPECT_EQ(-EINVAL, try_join(fd, "strict"));
	EXPECT_EQ(1, view_of(fd).members);
	EXPECT_EQ(-1, accept(fd, NULL, NULL));
	EXPECT_EQ(EINVAL, errno);
	close(fd);
	close(member);
}

/* A client that does not read is evicted instead of blocking the sender. */
TEST(client_that_does_not_read_is_evicted)
{
	static char big[GROUP_MSG_MAX];
	int member = join("slow"), fd = group_socket(), i;
	struct sockaddr_group a;
	socklen_t len = sizeof(a);

	ASSERT_EQ(0, try_connect(fd, "slow"));
	ASSERT_EQ(1, send(fd, "x", 1, 0));
	ASSERT_EQ(1, recvfrom(member, big, 1, 0, (struct sockaddr *)&a, &len));
	for (i = 0; i < 100; i++)
		if (sendto(member, big, sizeof(big), 0, (struct sockaddr *)&a,
			   sizeof(a)) < 0)
			break;
	EXPECT_LT(i, 100);
	EXPECT_EQ(EHOSTUNREACH, errno);
	EXPECT_EQ(POLLHUP | POLLERR, wait_for(fd, 0));
	close(fd);
	close(member);
}

static int connect_with(const char *name, struct group_props props)
{
	int fd = group_socket(), err;

	setsockopt(fd, SOL_GROUP, GROUP_PROPS, &props, sizeof(props));
	err = try_connect(fd, name);
	close(fd);
	return err;
}

TEST(client_requests_only_the_type)
{
	struct group_props props = { .msg_max = 5000, .slow_ms = 1000 };
	struct group_props request = {};
	int typed, plain;

	/* The type fills its field, and so has no terminator. */
	memcpy(props.type, "0123456789abcdef", GROUP_TYPE_LEN);
	memcpy(request.type, props.type, GROUP_TYPE_LEN);
	typed = join_with("typed", &props, 0);
	plain = join("plain");

	EXPECT_EQ(0, connect_with("typed", (struct group_props){}));
	EXPECT_EQ(0, connect_with("typed", request));
	EXPECT_EQ(-EPROTOTYPE, connect_with("plain", request));
	request.msg_max = 5000;
	EXPECT_EQ(0, connect_with("typed", request));
	request.type[GROUP_TYPE_LEN - 1]++;
	EXPECT_EQ(-EPROTOTYPE, connect_with("typed", request));
	EXPECT_EQ(-1, join_with("typed", &request, 0));
	EXPECT_EQ(0, system("gsockctl -d group show typed | "
			    "grep -q 'type 0123456789abcdef'"));
	close(typed);
	close(plain);
}

TEST(client_reads_the_owner)
{
	struct group_props props = { .mode = 0600 };
	int member = join_with("owned", &props, 0), fd = group_socket();
	struct group_owner owner = { -1, -1, -1 };
	socklen_t len = sizeof(owner);

	ASSERT_EQ(0, try_connect(fd, "owned"));
	ASSERT_EQ(0, getsockopt(fd, SOL_GROUP, GROUP_OWNER, &owner, &len));
	EXPECT_EQ(geteuid(), owner.uid);
	EXPECT_EQ(0600, owner.mode);
	close(fd);
	close(member);
}

TEST_HARNESS_MAIN
