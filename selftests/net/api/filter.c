// SPDX-License-Identifier: GPL-2.0
/*
 * Socket filters. Each message begins with a letter, and the receiver's filter
 * accepts one letter. The sender is on this node, or in the network namespace
 * that the environment variable SENDER names.
 */
#define _GNU_SOURCE
#include <linux/bpf.h>
#include <linux/filter.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include "harness.h"
#include "sender.h"

static char buf[GROUP_MSG_MAX];

static int sol(int fd, int opt, int val)
{
	return setsockopt(fd, SOL_SOCKET, opt, &val, sizeof(val)) ? -errno : 0;
}

/* Send a message of @len bytes, all of which are @letter. */
static int send_letter(int fd, char letter, size_t len)
{
	memset(buf, letter, len);
	return send(fd, buf, len, 0) == (ssize_t)len ? 0 : -errno;
}

/* Return the first byte of the next message, or -EAGAIN if the queue is empty. */
static int try_recv_letter(int fd)
{
	char c;

	return recv(fd, &c, 1, MSG_DONTWAIT) == 1 ? c : -errno;
}

static int recv_letter(int fd)
{
	return wait_for(fd, POLLIN) & POLLIN ? try_recv_letter(fd) : -ETIMEDOUT;
}

static long queued(int fd)
{
	struct group_status st;

	return status_of(fd, &st) ? -1 : (long)st.queued;
}

FIXTURE(filter) {
	char name[32];
	int from;
	int to;
};

/* The filter of @to accepts messages that begin with "y". */
FIXTURE_SETUP(filter)
{
	snprintf(self->name, sizeof(self->name), "filter%d", getpid());
	self->to = group_socket();
	ASSERT_EQ(0, attach_filter(self->to, 'y', 0));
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
	ASSERT_EQ(0, send_letter(self->from, 'n', 9));
	ASSERT_TRUE(dropped(self->to, 1));
	EXPECT_EQ(0, polled(self->to, POLLIN));
	EXPECT_EQ(-EAGAIN, try_recv_letter(self->to));
	EXPECT_EQ(0, queued(self->to));
	ASSERT_EQ(0, send_letter(self->from, 'n', 9));
	ASSERT_EQ(0, send_letter(self->from, 'y', 9));
	EXPECT_EQ('y', recv_letter(self->to));
	EXPECT_EQ(2, filtered(self->to));
	/* An empty message is dropped, because the load is out of bounds. */
	ASSERT_EQ(0, send(self->from, "", 0, 0));
	EXPECT_TRUE(dropped(self->to, 3));
}

TEST_F(filter, applies_to_own_messages_but_not_to_events)
{
	struct group_event ev;

	ASSERT_EQ(0, set_int(self->to, GROUP_EVENTS, 15));
	ASSERT_EQ(0, send_letter(self->to, 'n', 1));
	ASSERT_EQ(0, send_letter(self->to, 'y', 1));
	EXPECT_EQ('y', recv_letter(self->to));
	EXPECT_EQ(1, filtered(self->to));
	close(self->from);
	self->from = -1;
	ASSERT_EQ(0, next_view(self->to, &ev));
	EXPECT_EQ(1, ev.members);
}

TEST_F(filter, applies_to_unicasts)
{
	struct sockaddr_group to;
	socklen_t len = sizeof(to);

	ASSERT_EQ(0, getsockname(self->to, (struct sockaddr *)&to, &len));
	to.sgr_kind = GROUP_ADDR_MEMBER;
	ASSERT_EQ(1, sendto(self->from, "n", 1, 0, (void *)&to, len));
	ASSERT_EQ(1, sendto(self->from, "y", 1, 0, (void *)&to, len));
	EXPECT_EQ('y', recv_letter(self->to));
	EXPECT_EQ(1, filtered(self->to));
}

TEST_F(filter, sees_the_first_bytes_and_does_not_truncate)
{
	struct sock_filter longer[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_LEN, 0),
		BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, 70000, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, 1),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};
	struct sock_fprog prog = { 4, longer };

	ASSERT_EQ(0, attach_filter(self->to, 'y', GROUP_FILTER_MAX - 1));
	ASSERT_EQ(0, send_letter(self->from, 'y', GROUP_FILTER_MAX - 1));
	ASSERT_TRUE(dropped(self->to, 1));
	ASSERT_EQ(0, send_letter(self->from, 'y', 100000));
	EXPECT_EQ(100000, next(self->to, buf, sizeof(buf), NULL));
	ASSERT_EQ(0, attach_filter(self->to, 'y', GROUP_FILTER_MAX));
	ASSERT_EQ(0, send_letter(self->from, 'y', 100000));
	ASSERT_TRUE(dropped(self->to, 2));
	ASSERT_EQ(0, setsockopt(self->to, SOL_SOCKET, SO_ATTACH_FILTER, &prog,
				sizeof(prog)));
	ASSERT_EQ(0, send_letter(self->from, 'n', 70000));
	ASSERT_EQ(0, send_letter(self->from, 'n', 70001));
	EXPECT_EQ(70001, next(self->to, buf, sizeof(buf), NULL));
	EXPECT_EQ(3, filtered(self->to));
}

/* The dropped messages amount to three times the receive buffer. */
TEST_F(filter, dropped_messages_hold_no_credit)
{
	int i;

	ASSERT_EQ(0, send_letter(self->from, 'y', 10));
	for (i = 0; i < 400; i++)
		ASSERT_EQ(0, send_letter(self->from, 'n', 8000));
	ASSERT_EQ(0, send_letter(self->from, 'y', 10));
	ASSERT_TRUE(dropped(self->to, 400));
	EXPECT_EQ('y', recv_letter(self->to));
	EXPECT_EQ('y', recv_letter(self->to));
	EXPECT_EQ(-EAGAIN, try_recv_letter(self->to));
}

/*
 * Create more dropped ranges between unread messages than the kernel tracks
 * (256). A second member keeps all messages in the shared log.
 */
TEST_F(filter, is_correct_beyond_the_range_limit)
{
	int i, all = join(self->name), n = 300;

	ASSERT_LE(0, all);
	for (i = 0; i < n; i++) {
		ASSERT_EQ(0, send_letter(self->from, 'n', 1));
		ASSERT_EQ(0, send_letter(self->from, 'y', i + 1));
	}
	ASSERT_EQ(0, send_letter(self->from, 'n', 1));
	for (i = 0; i < n; i++) {
		if (i == n / 2)
			ASSERT_EQ(0, send_letter(self->from, 'n', 1));
		ASSERT_EQ(i + 1, next(self->to, buf, sizeof(buf), NULL));
		ASSERT_EQ('y', *buf);
	}
	ASSERT_TRUE(dropped(self->to, n + 2));
	EXPECT_EQ(0, polled(self->to, POLLIN));
	EXPECT_EQ(0, queued(self->to));
	for (i = 0; i < 2 * n + 2; i++)
		ASSERT_LT(0, recv_letter(all));
	/* With the ranges freed, filtering happens at delivery again. */
	ASSERT_EQ(0, send_letter(self->from, 'y', 1));
	ASSERT_EQ(0, send_letter(self->from, 'n', 1));
	ASSERT_TRUE(dropped(self->to, n + 3));
	EXPECT_EQ(1, queued(self->to));
	close(all);
}

TEST_F(filter, can_be_changed_removed_and_locked)
{
	/* A message that is already queued is not filtered again. */
	ASSERT_EQ(0, send_letter(self->from, 'y', 1));
	ASSERT_TRUE(wait_for(self->to, POLLIN) & POLLIN);
	ASSERT_EQ(0, attach_filter(self->to, 'z', 0));
	ASSERT_EQ(0, send_letter(self->from, 'y', 1));
	ASSERT_EQ(0, send_letter(self->from, 'z', 1));
	EXPECT_EQ('y', recv_letter(self->to));
	EXPECT_EQ('z', recv_letter(self->to));
	ASSERT_EQ(0, sol(self->to, SO_DETACH_FILTER, 0));
	EXPECT_EQ(-ENOENT, sol(self->to, SO_DETACH_FILTER, 0));
	ASSERT_EQ(0, send_letter(self->from, 'n', 1));
	EXPECT_EQ('n', recv_letter(self->to));
	ASSERT_EQ(0, attach_filter(self->to, 'y', 0));
	ASSERT_EQ(0, sol(self->to, SO_LOCK_FILTER, 1));
	EXPECT_EQ(-EPERM, sol(self->to, SO_LOCK_FILTER, 0));
	EXPECT_EQ(-EPERM, sol(self->to, SO_DETACH_FILTER, 0));
	EXPECT_EQ(-EPERM, attach_filter(self->to, 'z', 0));
}

/* Join @n members whose filters drop everything and exhaust a delivery's time budget. */
static bool join_slow_filters(const char *name, int *fd, int n)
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

/* Send "n" as a subset message to the members @fd, in that order. */
static int send_subset(int from, const int *fd, int n)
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

/*
 * The youngest member is last in each delivery, so its filter is deferred to
 * the worker.
 */
TEST_F(filter, has_the_same_effect_when_it_is_deferred)
{
	enum { N_SLOW = 16 };
	int i, all[N_SLOW + 1], fd = group_socket();

	ASSERT_TRUE(join_slow_filters(self->name, all, N_SLOW));
	all[N_SLOW] = fd;
	ASSERT_EQ(0, attach_filter(fd, 'y', 0));
	ASSERT_EQ(0, try_join(fd, self->name));
	ASSERT_TRUE(wait_for(fd, POLLOUT) & POLLOUT);
	ASSERT_EQ(0, send_letter(self->from, 'n', 1));
	ASSERT_EQ(0, send_subset(self->from, all, N_SLOW + 1));
	EXPECT_EQ(0, polled(fd, POLLIN));
	EXPECT_EQ(-EAGAIN, try_recv_letter(fd));
	for (i = 1; i <= 8; i++) {
		ASSERT_EQ(0, send_letter(self->from, 'y', i));
		ASSERT_EQ(0, send_letter(self->from, 'n', 1));
		ASSERT_EQ(0, send_subset(self->from, all, N_SLOW + 1));
	}
	/* Dropped messages leave the queue without a read. */
	ASSERT_TRUE(dropped(fd, 2 + 16));
	for (i = 1; i <= 8; i++)
		ASSERT_EQ(i, next(fd, buf, sizeof(buf), NULL));
	EXPECT_EQ(0, queued(fd));
	close(fd);
	for (i = 0; i < N_SLOW; i++) {
		EXPECT_TRUE(dropped(all[i], 2 + 24));
		EXPECT_EQ(0, polled(all[i], POLLIN));
		close(all[i]);
	}
}

/* Load an eBPF filter that accepts messages whose first byte is "y". */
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

TEST_F(filter, accepts_an_ebpf_program)
{
	int prog = program_new();

	ASSERT_LE(0, prog);
	EXPECT_EQ(-EINVAL, sol(self->to, SO_ATTACH_BPF, self->from));
	ASSERT_EQ(0, sol(self->to, SO_ATTACH_BPF, prog));
	close(prog);
	ASSERT_EQ(0, send_letter(self->from, 'n', 1));
	ASSERT_EQ(0, send_letter(self->from, 'y', 1));
	EXPECT_EQ('y', recv_letter(self->to));
	EXPECT_EQ(1, filtered(self->to));
}

TEST_HARNESS_MAIN
