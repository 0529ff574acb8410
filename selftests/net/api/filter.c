// SPDX-License-Identifier: GPL-2.0
/*
 * Socket filters. Messages begin with a letter, and the reader's filter lets one
 * letter through. The sender is on this node, or on that of the namespace that
 * the variable SENDER names.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/bpf.h>
#include <linux/filter.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include "harness.h"
#include "sockets.h"

static char buf[GROUP_MSG_MAX];

/* Lets messages through whose byte at @at is @letter. */
static int want(int fd, char letter, unsigned int at)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_B | BPF_ABS, at),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, letter, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 1),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog prog = { sizeof(code) / sizeof(*code), code };

	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &prog,
			  sizeof(prog)) ? -errno : 0;
}

static int sol(int fd, int opt, int val)
{
	return setsockopt(fd, SOL_SOCKET, opt, &val, sizeof(val)) ? -errno : 0;
}

/* A member on the sender's node that does not read its own messages. */
static int sender(const char *group)
{
	const char *name = getenv("SENDER");
	int fd, here = -1, there = -1;
	char path[64];

	if (name) {
		snprintf(path, sizeof(path), "/run/netns/%s", name);
		here = open("/proc/self/ns/net", O_RDONLY);
		there = open(path, O_RDONLY);
		if (setns(there, CLONE_NEWNET))
			return -1;
	}
	fd = join(group);
	if (name && setns(here, CLONE_NEWNET))
		return -1;
	close(here);
	close(there);
	return fd < 0 || set_int(fd, GROUP_LOOPBACK, 0) ? -1 : fd;
}

/* Sends a message of @len bytes that begins with @letter. */
static int say(int fd, char letter, size_t len)
{
	memset(buf, letter, len);
	return send(fd, buf, len, 0) == (ssize_t)len ? 0 : -errno;
}

/* The first letter of the next message, -EAGAIN: there is none now. */
static int heard(int fd)
{
	char c;

	return recv(fd, &c, 1, MSG_DONTWAIT) == 1 ? c : -errno;
}

static int hear(int fd)
{
	return wait_for(fd, POLLIN) & POLLIN ? heard(fd) : -ETIMEDOUT;
}

static long filtered(int fd)
{
	struct group_status st;

	return status_of(fd, &st) ? -1 : (long)st.filtered;
}

static long queued(int fd)
{
	struct group_status st;

	return status_of(fd, &st) ? -1 : (long)st.queued;
}

/* Waits until the filter has dropped @n messages. */
static bool dropped(int fd, long n)
{
	uint64_t end = now_ms() + DEADLINE_MS;

	while (filtered(fd) != n)
		if (now_ms() > end || usleep(1000))
			return false;
	return true;
}

FIXTURE(filter) {
	char name[32];
	int from;
	int to;
};

/* @to wants messages that begin with "y". */
FIXTURE_SETUP(filter)
{
	snprintf(self->name, sizeof(self->name), "filter%d", getpid());
	self->to = group_socket();
	ASSERT_EQ(0, want(self->to, 'y', 0));
	ASSERT_EQ(0, try_join(self->to, self->name));
	ASSERT_TRUE(wait_for(self->to, POLLOUT) & POLLOUT);
	self->from = sender(self->name);
	ASSERT_LE(0, self->from);
	set_timeo(self->from, SO_SNDTIMEO, DEADLINE_MS);
}

FIXTURE_TEARDOWN(filter)
{
	close(self->from);
	close(self->to);
}

TEST_F(filter, drops_before_a_reader_is_woken)
{
	ASSERT_EQ(0, say(self->from, 'n', 9));
	ASSERT_TRUE(dropped(self->to, 1));
	EXPECT_EQ(0, polled(self->to, POLLIN));
	EXPECT_EQ(-EAGAIN, heard(self->to));
	EXPECT_EQ(0, queued(self->to));
	ASSERT_EQ(0, say(self->from, 'n', 9));
	ASSERT_EQ(0, say(self->from, 'y', 9));
	EXPECT_EQ('y', hear(self->to));
	EXPECT_EQ(2, filtered(self->to));
	/* Without a byte the program has nothing to load. */
	ASSERT_EQ(0, send(self->from, "", 0, 0));
	EXPECT_TRUE(dropped(self->to, 3));
}

TEST_F(filter, is_for_own_messages_too_and_not_for_events)
{
	struct group_event ev;

	ASSERT_EQ(0, set_int(self->to, GROUP_EVENTS, 15));
	ASSERT_EQ(0, say(self->to, 'n', 1));
	ASSERT_EQ(0, say(self->to, 'y', 1));
	EXPECT_EQ('y', hear(self->to));
	EXPECT_EQ(1, filtered(self->to));
	close(self->from);
	self->from = -1;
	ASSERT_EQ(0, next_view(self->to, &ev));
	EXPECT_EQ(1, ev.members);
}

TEST_F(filter, is_for_messages_to_one_member)
{
	struct sockaddr_group to;
	socklen_t len = sizeof(to);

	ASSERT_EQ(0, getsockname(self->to, (struct sockaddr *)&to, &len));
	to.sgr_kind = GROUP_ADDR_MEMBER;
	ASSERT_EQ(1, sendto(self->from, "n", 1, 0, (void *)&to, len));
	ASSERT_EQ(1, sendto(self->from, "y", 1, 0, (void *)&to, len));
	EXPECT_EQ('y', hear(self->to));
	EXPECT_EQ(1, filtered(self->to));
}

TEST_F(filter, sees_the_first_bytes_and_does_not_cut)
{
	struct sock_filter longer[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_LEN, 0),
		BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, 70000, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 1),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog prog = { 4, longer };

	ASSERT_EQ(0, want(self->to, 'y', GROUP_FILTER_MAX - 1));
	ASSERT_EQ(0, say(self->from, 'y', GROUP_FILTER_MAX - 1));
	ASSERT_TRUE(dropped(self->to, 1));
	ASSERT_EQ(0, say(self->from, 'y', 100000));
	EXPECT_EQ(100000, next(self->to, buf, sizeof(buf), NULL));
	ASSERT_EQ(0, want(self->to, 'y', GROUP_FILTER_MAX));
	ASSERT_EQ(0, say(self->from, 'y', 100000));
	ASSERT_TRUE(dropped(self->to, 2));
	ASSERT_EQ(0, setsockopt(self->to, SOL_SOCKET, SO_ATTACH_FILTER, &prog,
				sizeof(prog)));
	ASSERT_EQ(0, say(self->from, 'n', 70000));
	ASSERT_EQ(0, say(self->from, 'n', 70001));
	EXPECT_EQ(70001, next(self->to, buf, sizeof(buf), NULL));
	EXPECT_EQ(3, filtered(self->to));
}

/* Three times the limit from which on unread messages hold senders back. */
TEST_F(filter, dropped_messages_hold_no_sender_back)
{
	int i;

	ASSERT_EQ(0, say(self->from, 'y', 10));
	for (i = 0; i < 400; i++)
		ASSERT_EQ(0, say(self->from, 'n', 8000));
	ASSERT_EQ(0, say(self->from, 'y', 10));
	ASSERT_TRUE(dropped(self->to, 400));
	EXPECT_EQ('y', hear(self->to));
	EXPECT_EQ('y', hear(self->to));
	EXPECT_EQ(-EAGAIN, heard(self->to));
}

/*
 * More gaps between unread messages than the kernel notes. A second reader keeps
 * all messages in the log.
 */
TEST_F(filter, reads_the_right_messages_at_the_limit)
{
	int i, all = join(self->name), n = 300;

	ASSERT_LE(0, all);
	for (i = 0; i < n; i++) {
		ASSERT_EQ(0, say(self->from, 'n', 1));
		ASSERT_EQ(0, say(self->from, 'y', i + 1));
	}
	ASSERT_EQ(0, say(self->from, 'n', 1));
	for (i = 0; i < n; i++) {
		if (i == n / 2)
			ASSERT_EQ(0, say(self->from, 'n', 1));
		ASSERT_EQ(i + 1, next(self->to, buf, sizeof(buf), NULL));
		ASSERT_EQ('y', *buf);
	}
	ASSERT_TRUE(dropped(self->to, n + 2));
	EXPECT_EQ(0, polled(self->to, POLLIN));
	EXPECT_EQ(0, queued(self->to));
	for (i = 0; i < 2 * n + 2; i++)
		ASSERT_LT(0, hear(all));
	/* From here on it drops on delivery again. */
	ASSERT_EQ(0, say(self->from, 'y', 1));
	ASSERT_EQ(0, say(self->from, 'n', 1));
	ASSERT_TRUE(dropped(self->to, n + 3));
	EXPECT_EQ(1, queued(self->to));
	close(all);
}

TEST_F(filter, can_be_changed_removed_and_locked)
{
	/* A message that waits already is not filtered again. */
	ASSERT_EQ(0, say(self->from, 'y', 1));
	ASSERT_TRUE(wait_for(self->to, POLLIN) & POLLIN);
	ASSERT_EQ(0, want(self->to, 'z', 0));
	ASSERT_EQ(0, say(self->from, 'y', 1));
	ASSERT_EQ(0, say(self->from, 'z', 1));
	EXPECT_EQ('y', hear(self->to));
	EXPECT_EQ('z', hear(self->to));
	ASSERT_EQ(0, sol(self->to, SO_DETACH_FILTER, 0));
	EXPECT_EQ(-ENOENT, sol(self->to, SO_DETACH_FILTER, 0));
	ASSERT_EQ(0, say(self->from, 'n', 1));
	EXPECT_EQ('n', hear(self->to));
	ASSERT_EQ(0, want(self->to, 'y', 0));
	ASSERT_EQ(0, sol(self->to, SO_LOCK_FILTER, 1));
	EXPECT_EQ(-EPERM, sol(self->to, SO_LOCK_FILTER, 0));
	EXPECT_EQ(-EPERM, sol(self->to, SO_DETACH_FILTER, 0));
	EXPECT_EQ(-EPERM, want(self->to, 'z', 0));
}

/* Members whose filters drop every message, and use up the budget of its delivery. */
static bool crowd_joins(const char *name, int *fd, int n)
{
	static struct sock_filter code[400];
	struct sock_fprog prog = { ARRAY_SIZE(code), code };
	int i;

	for (i = 0; i < prog.len; i++)
		code[i] = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
						       SKF_AD_OFF + SKF_AD_PAY_OFFSET);
	code[prog.len - 1] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0);
	for (i = 0; i < n; i++) {
		fd[i] = join(name);
		if (setsockopt(fd[i], SOL_SOCKET, SO_ATTACH_FILTER, &prog, sizeof(prog)))
			return false;
	}
	return true;
}

/* Sends "n" to the members @fd, in this order. */
static int say_to(int from, const int *fd, int n)
{
	char control[CMSG_SPACE(GROUP_TO_MAX * sizeof(struct group_member))]
		__attribute__((aligned(8))) = {};
	struct iovec iov = { "n", 1 };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1, .msg_control = control,
			    .msg_controllen = CMSG_SPACE(n * sizeof(struct group_member)) };
	struct cmsghdr *c = CMSG_FIRSTHDR(&m);
	struct group_member *to = (void *)CMSG_DATA(c);
	int i;

	*c = (struct cmsghdr){ CMSG_LEN(n * sizeof(*to)), SOL_GROUP, GROUP_CMSG_TO };
	for (i = 0; i < n; i++) {
		struct sockaddr_group a;
		socklen_t len = sizeof(a);

		getsockname(fd[i], (struct sockaddr *)&a, &len);
		to[i].node = a.sgr_node;
		to[i].port = a.sgr_port;
		to[i].inc = a.sgr_inc;
	}
	return sendmsg(from, &m, 0) == 1 ? 0 : -errno;
}

/* The youngest member comes last in each delivery, so the worker runs its filter. */
TEST_F(filter, has_the_same_effect_when_it_is_deferred)
{
	enum { CROWD = 16 };
	int i, all[CROWD + 1], fd = group_socket();

	ASSERT_TRUE(crowd_joins(self->name, all, CROWD));
	all[CROWD] = fd;
	ASSERT_EQ(0, want(fd, 'y', 0));
	ASSERT_EQ(0, try_join(fd, self->name));
	ASSERT_TRUE(wait_for(fd, POLLOUT) & POLLOUT);
	ASSERT_EQ(0, say(self->from, 'n', 1));
	ASSERT_EQ(0, say_to(self->from, all, CROWD + 1));
	EXPECT_EQ(0, polled(fd, POLLIN));
	EXPECT_EQ(-EAGAIN, heard(fd));
	for (i = 1; i <= 8; i++) {
		ASSERT_EQ(0, say(self->from, 'y', i));
		ASSERT_EQ(0, say(self->from, 'n', 1));
		ASSERT_EQ(0, say_to(self->from, all, CROWD + 1));
	}
	/* Dropped messages leave the queue although nothing is read. */
	ASSERT_TRUE(dropped(fd, 2 + 16));
	for (i = 1; i <= 8; i++)
		ASSERT_EQ(i, next(fd, buf, sizeof(buf), NULL));
	EXPECT_EQ(0, queued(fd));
	close(fd);
	for (i = 0; i < CROWD; i++) {
		EXPECT_TRUE(dropped(all[i], 2 + 24));
		EXPECT_EQ(0, polled(all[i], POLLIN));
		close(all[i]);
	}
}

/* r0 = the first byte of the message is "y" */
static int program_new(void)
{
	struct bpf_insn code[] = {
		{ .code = BPF_ALU64 | BPF_MOV | BPF_X, .dst_reg = 6, .src_reg = 1 },
		{ .code = BPF_LD | BPF_ABS | BPF_B },
		{ .code = BPF_JMP | BPF_JEQ | BPF_K, .imm = 'y', .off = 1 },
		{ .code = BPF_ALU64 | BPF_MOV | BPF_K },
		{ .code = BPF_JMP | BPF_EXIT },
	};
	union bpf_attr attr = {
		.prog_type = BPF_PROG_TYPE_SOCKET_FILTER,
		.insns = (uintptr_t)code,
		.insn_cnt = sizeof(code) / sizeof(*code),
		.license = (uintptr_t)"GPL",
	};

	return syscall(SYS_bpf, BPF_PROG_LOAD, &attr, sizeof(attr));
}

TEST_F(filter, may_be_a_program_of_bpf)
{
	int prog = program_new();

	ASSERT_LE(0, prog);
	EXPECT_EQ(-EINVAL, sol(self->to, SO_ATTACH_BPF, self->from));
	ASSERT_EQ(0, sol(self->to, SO_ATTACH_BPF, prog));
	close(prog);
	ASSERT_EQ(0, say(self->from, 'n', 1));
	ASSERT_EQ(0, say(self->from, 'y', 1));
	EXPECT_EQ('y', hear(self->to));
	EXPECT_EQ(1, filtered(self->to));
}

TEST_HARNESS_MAIN
