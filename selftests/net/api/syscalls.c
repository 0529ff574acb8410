// SPDX-License-Identifier: GPL-2.0
/*
 * System calls and options beyond send() and recv(): query errors, GROUP_FLUSH,
 * sendmmsg() and recvmmsg(), io_uring, timestamps, and unsupported features.
 */
#define _GNU_SOURCE
#include <time.h>
#include <linux/errqueue.h>
#include <linux/net_tstamp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include "harness.h"
#include "ring.h"
#include "sockets.h"

static int set_sol(int fd, int opt, int val)
{
	return setsockopt(fd, SOL_SOCKET, opt, &val, sizeof(val)) ? -errno : 0;
}

static int get_sol(int fd, int opt, int *val)
{
	socklen_t len = sizeof(*val);

	return getsockopt(fd, SOL_SOCKET, opt, val, &len) ? -errno : 0;
}

static uint32_t state_of(int fd)
{
	struct group_status st = { 0 };

	status_of(fd, &st);
	return st.state;
}

/* ---- queries and GROUP_FLUSH ---- */

static int send_rpc(int fd, int kind, int type, const void *data, size_t len)
{
	char ctl[CMSG_SPACE(sizeof(struct group_query))] = { 0 };
	struct sockaddr_group to = { .sgr_family = AF_GROUP,
				     .sgr_name = "rpc",
				     .sgr_kind = kind };
	struct iovec iov = { "?", 1 };
	struct msghdr msg = { .msg_name = &to, .msg_namelen = sizeof(to),
			      .msg_iov = &iov, .msg_iovlen = 1,
			      .msg_control = ctl,
			      .msg_controllen = CMSG_SPACE(len) };
	struct cmsghdr *cmsg = CMSG_FIRSTHDR(&msg);

	cmsg->cmsg_level = SOL_GROUP;
	cmsg->cmsg_type = type;
	cmsg->cmsg_len = CMSG_LEN(len);
	memcpy(CMSG_DATA(cmsg), data, len);
	return sendmsg(fd, &msg, 0) < 0 ? -errno : 0;
}

static int query(int fd, int kind, __u32 id, __u32 timeout, __u32 pad)
{
	struct group_query in = { id, 0, timeout, pad };

	return send_rpc(fd, kind, GROUP_CMSG_QUERY, &in, sizeof(in));
}

TEST(invalid_queries_are_rejected)
{
	struct group_reply reply = { .id = 1 };
	int i, fd = join("rpc");

	EXPECT_EQ(-EINVAL, query(fd, 0, 0, 0, 0));
	EXPECT_EQ(-EINVAL, query(fd, 0, 1, 0, 1));
	EXPECT_EQ(-EINVAL, query(fd, 0, 1, 1U << 31, 0));
	EXPECT_EQ(-EINVAL, send_rpc(fd, 0, GROUP_CMSG_QUERY, &i, sizeof(i)));
	EXPECT_EQ(-EINVAL,
		  send_rpc(fd, 0, GROUP_CMSG_REPLY, &reply, sizeof(reply)));
	/* There is no other member. */
	EXPECT_EQ(-EHOSTUNREACH, query(fd, GROUP_ADDR_ANY, 1, 0, 0));
	for (i = 1; i <= GROUP_QUERIES_MAX; i++)
		ASSERT_EQ(0, query(fd, 0, i, 0, 0));
	EXPECT_EQ(-EALREADY, query(fd, 0, 1, 0, 0));
	EXPECT_EQ(-EDEADLK, query(fd, 0, i, 0, 0));
	close(fd);
}

/*
 * recvmmsg() checks sk_err before it reads. The client's ECONNRESET must not
 * overtake the negative reply.
 */
TEST(negative_reply_precedes_econnreset)
{
	struct sockaddr_group a = addr_of("rpc");
	struct iovec iov = { &a, sizeof(a) };
	struct mmsghdr m = { .msg_hdr = { .msg_iov = &iov, .msg_iovlen = 1 } };
	int member = join("rpc"), fd = group_socket();

	ASSERT_EQ(0, connect(fd, (struct sockaddr *)&a, sizeof(a)));
	ASSERT_EQ(0, query(fd, 0, 1, 0, 0));
	ASSERT_EQ(1, recv(member, &a, sizeof(a), 0));
	close(member);
	ASSERT_TRUE(wait_for(fd, 0) & POLLHUP);
	ASSERT_EQ(GROUP_STATUS_LEFT, state_of(fd));
	ASSERT_EQ(1, recvmmsg(fd, &m, 1, MSG_DONTWAIT, NULL));
	EXPECT_EQ(0, m.msg_len);
	EXPECT_TRUE(m.msg_hdr.msg_flags & MSG_EOR);
	EXPECT_EQ(-1, recvmmsg(fd, &m, 1, MSG_DONTWAIT, NULL));
	EXPECT_EQ(ECONNRESET, errno);
	close(fd);
}

static int flush(int fd, int ms)
{
	return setsockopt(fd, SOL_GROUP, GROUP_FLUSH, &ms, sizeof(ms)) ?
		       -errno : 0;
}

TEST(flush_waits_for_stability)
{
	int fd = socket(AF_GROUP, SOCK_SEQPACKET, 0);

	EXPECT_EQ(-ENOTCONN, flush(fd, 0));
	close(fd);
	fd = join("flush");
	EXPECT_EQ(-EINVAL, flush(fd, -2));
	ASSERT_EQ(1, send(fd, "x", 1, 0));
	EXPECT_EQ(0, flush(fd, -1));
	close(fd);
}

/* ---- slow consumers ---- */

/* Send more than the slow consumer can queue; without eviction the sender would hang. */
TEST(slow_consumer_is_evicted)
{
	struct group_props p = { .msg_max = 10000, .slow_ms = 300 };
	int i, slow, off = 0, fd = socket(AF_GROUP, SOCK_SEQPACKET, 0);
	static char text[10000];

	ASSERT_EQ(0, setsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, sizeof(p)));
	setsockopt(fd, SOL_GROUP, GROUP_LOOPBACK, &off, sizeof(off));
	ASSERT_EQ(0, try_join(fd, "slow"));
	slow = join("slow");
	ASSERT_EQ(1, send(slow, "x", 1, 0));
	ASSERT_EQ(1, recv(fd, text, sizeof(text), 0));
	for (i = 0; i < 100; i++)
		ASSERT_EQ(10000, send(fd, text, sizeof(text), 0));
	EXPECT_EQ(GROUP_STATUS_EVICTED, state_of(slow));
	EXPECT_EQ(GROUP_STATUS_JOINED, state_of(fd));
	close(slow);
	close(fd);
}

/* ---- sendmmsg() and recvmmsg() ---- */

TEST(several_messages_in_one_call)
{
	char text[] = "123", got[5][4];
	struct iovec out[3], in[5];
	struct mmsghdr m[5] = { 0 };
	int i, fd = join("several");

	for (i = 0; i < 3; i++) {
		out[i] = (struct iovec){ text, i + 1 };
		m[i].msg_hdr.msg_iov = &out[i];
		m[i].msg_hdr.msg_iovlen = 1;
	}
	ASSERT_EQ(3, sendmmsg(fd, m, 3, 0));
	for (i = 0; i < 5; i++) {
		in[i] = (struct iovec){ got[i], sizeof(got[i]) };
		m[i].msg_hdr.msg_iov = &in[i];
		m[i].msg_hdr.msg_iovlen = 1;
	}
	ASSERT_EQ(3, recvmmsg(fd, m, 5, MSG_DONTWAIT, NULL));
	for (i = 0; i < 3; i++) {
		EXPECT_EQ(i + 1, m[i].msg_len);
		EXPECT_EQ(MSG_EOR, m[i].msg_hdr.msg_flags);
		EXPECT_EQ(0, memcmp(text, got[i], i + 1));
	}
	EXPECT_EQ(-1, recvmmsg(fd, m, 5, MSG_DONTWAIT, NULL));
	EXPECT_EQ(EAGAIN, errno);
	close(fd);
}

static int small_member(void)
{
	struct group_props p = { .msg_max = 1000 };
	int fd = group_socket();

	set_sol(fd, SO_RCVBUF, 1);
	setsockopt(fd, SOL_GROUP, GROUP_PROPS, &p, sizeof(p));
	set_int(fd, GROUP_EVENTS, 15);
	if (try_join(fd, "left-over") || !(wait_for(fd, POLLOUT) & POLLOUT))
		return -1;
	return fd;
}

/*
 * recvmmsg() checks sk_err before it reads, so sk_err must stay 0 until the
 * queue is empty.
 */
TEST(queue_is_read_before_the_error)
{
	static char buf[65536];
	struct iovec iov = { buf, sizeof(buf) };
	struct mmsghdr m = { .msg_hdr = { .msg_iov = &iov, .msg_iovlen = 1 } };
	int i, err = -1, fd = small_member();

	ASSERT_LE(0, fd);
	for (i = 0; i < 500 && state_of(fd) != GROUP_STATUS_EVICTED; i++)
		close(small_member());
	ASSERT_EQ(GROUP_STATUS_EVICTED, state_of(fd));
	ASSERT_EQ(0, get_sol(fd, SO_ERROR, &err));
	EXPECT_EQ(0, err);
	for (i = 0; recvmmsg(fd, &m, 1, 0, NULL) == 1; i++)
		ASSERT_TRUE(m.msg_hdr.msg_flags & MSG_EOR);
	EXPECT_EQ(ECONNRESET, errno);
	EXPECT_LT(10, i);
	EXPECT_EQ(GROUP_EV_EVICTED, ((struct group_event *)buf)->type);
	close(fd);
}

/* ---- io_uring ---- */

TEST(io_uring_waits_and_reads_one_record)
{
	int fd = join("ring");
	char buf[10] = "";
	struct ring r;

	ASSERT_TRUE(ring_new(&r));
	ring_submit(&r, IORING_OP_RECV, fd, buf, sizeof(buf));
	EXPECT_EQ(0, polled(r.fd, POLLIN));
	ASSERT_EQ(3, send(fd, "one", 3, 0));
	EXPECT_EQ(3, ring_wait(&r, IORING_OP_RECV));
	EXPECT_STREQ("one", buf);
	ring_submit(&r, IORING_OP_SEND, fd, "two", 3);
	EXPECT_EQ(3, ring_wait(&r, IORING_OP_SEND));
	ring_submit(&r, IORING_OP_RECV, fd, buf, sizeof(buf));
	EXPECT_EQ(3, ring_wait(&r, IORING_OP_RECV));
	EXPECT_STREQ("two", buf);
	close(r.fd);
	close(fd);
}

TEST(io_uring_send_waits_for_credit)
{
	int fd = join("credit"), slow = join("credit");
	static char buf[1000];
	struct ring r;

	ASSERT_TRUE(ring_new(&r));
	ASSERT_EQ(0, set_int(fd, GROUP_LOOPBACK, 0));
	ASSERT_LT(0, fill(fd, sizeof(buf)));
	ring_submit(&r, IORING_OP_SEND, fd, buf, sizeof(buf));
	EXPECT_EQ(0, polled(r.fd, POLLIN));
	ASSERT_LT(0, drain(slow));
	EXPECT_EQ((int)sizeof(buf), ring_wait(&r, IORING_OP_SEND));
	close(r.fd);
	close(slow);
	close(fd);
}

/* ---- timestamps ---- */

static int64_t real_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	return t.tv_sec * 1000000000LL + t.tv_nsec;
}

/* Read a message and return its timestamp in ns, or -1 if it has none of @type. */
static int64_t stamp_of(int fd, int type)
{
	char control[CMSG_SPACE(sizeof(struct scm_timestamping))], c;
	struct iovec iov = { &c, 1 };
	struct msghdr m = {
		.msg_iov = &iov, .msg_iovlen = 1,
		.msg_control = control, .msg_controllen = sizeof(control),
	};
	struct cmsghdr *cmsg;
	struct timespec t;

	if (recvmsg(fd, &m, 0) != 1)
		return -1;
	cmsg = CMSG_FIRSTHDR(&m);
	if (!cmsg || cmsg->cmsg_level != SOL_SOCKET || cmsg->cmsg_type != type)
		return -1;
	memcpy(&t, CMSG_DATA(cmsg), sizeof(t));
	if (type == SO_TIMESTAMP)
		t.tv_nsec *= 1000;
	return t.tv_sec * 1000000000LL + t.tv_nsec;
}

/* Check that the timestamp is the delivery time: after the send and before the read. */
static bool stamps(int fd, int opt, int val)
{
	int64_t sent, readable, stamp;

	if (set_sol(fd, opt, val))
		return false;
	sent = real_ns();
	if (send(fd, "x", 1, 0) != 1 || !(wait_for(fd, POLLIN) & POLLIN))
		return false;
	readable = real_ns();
	stamp = stamp_of(fd, opt);
	if (set_sol(fd, opt, 0))
		return false;
	/* SO_TIMESTAMP has only microsecond resolution. */
	return stamp > sent - 1000 && stamp <= readable + 1;
}

TEST(timestamp_is_the_delivery_time)
{
	int soft = SOF_TIMESTAMPING_RX_SOFTWARE | SOF_TIMESTAMPING_SOFTWARE;
	int fd = join("stamps");
	struct utsname u;

	EXPECT_TRUE(stamps(fd, SO_TIMESTAMP, 1));
	EXPECT_TRUE(stamps(fd, SO_TIMESTAMPNS, 1));
	EXPECT_TRUE(stamps(fd, SO_TIMESTAMPING, soft));
	ASSERT_EQ(1, send(fd, "x", 1, 0));
	EXPECT_EQ(-1, stamp_of(fd, SO_TIMESTAMPING));
	uname(&u);
	/* Linux 6.1 does not pass this option to the address family. */
	if (strverscmp(u.release, "6.12") >= 0)
		EXPECT_EQ(-EOPNOTSUPP, set_sol(fd, SO_TIMESTAMPING,
					       SOF_TIMESTAMPING_TX_SOFTWARE));
	close(fd);
}

/* ---- unsupported features ---- */

TEST(descriptors_cannot_be_sent)
{
	union {
		char buf[CMSG_SPACE(sizeof(int))];
		struct cmsghdr head;
	} c = { .head = { CMSG_LEN(sizeof(int)), SOL_SOCKET, SCM_RIGHTS } };
	struct iovec iov = { "x", 1 };
	struct msghdr m = {
		.msg_iov = &iov, .msg_iovlen = 1,
		.msg_control = &c, .msg_controllen = sizeof(c),
	};
	int fd = join("rights");

	EXPECT_EQ(-1, sendmsg(fd, &m, 0));
	EXPECT_EQ(EOPNOTSUPP, errno);
	EXPECT_EQ(0, polled(fd, POLLIN));
	close(fd);
}

TEST(peek_offset_is_unsupported)
{
	int fd = join("peek"), val;

	EXPECT_EQ(-EOPNOTSUPP, set_sol(fd, SO_PEEK_OFF, 1));
	EXPECT_EQ(-EOPNOTSUPP, set_sol(fd, SO_PEEK_OFF, 0));
	EXPECT_EQ(-EOPNOTSUPP, get_sol(fd, SO_PEEK_OFF, &val));
	close(fd);
}

/* epoll reports a socket only after a wake-up. The timer must supply that. */
TEST(msg_more_wakes_the_reader_although_nothing_follows)
{
	int i, fd = join("more"), ep = epoll_create1(0), slow = 0;
	struct epoll_event ev = { .events = EPOLLIN | EPOLLET };
	char buf[2];

	ASSERT_EQ(0, epoll_ctl(ep, EPOLL_CTL_ADD, fd, &ev));
	for (i = 0; i < 20; i++) {
		uint64_t start = now_ms();

		ASSERT_EQ(1, send(fd, "x", 1, MSG_MORE));
		ASSERT_EQ(1, epoll_wait(ep, &ev, 1, DEADLINE_MS));
		slow += now_ms() - start > 20;
		ASSERT_EQ(1, recv(fd, buf, sizeof(buf), 0));
	}
	/* Heartbeats would wake the reader too, but much later. */
	EXPECT_LT(slow, 10);
	close(ep);
	close(fd);
}

TEST_HARNESS_MAIN
