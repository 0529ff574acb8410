// SPDX-License-Identifier: GPL-2.0
/*
 * Leave reasons: the view reports whether a socket was closed or shut down, or
 * its process exited or was killed, and by which signal. This also holds when
 * another process closes the last descriptor.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <linux/io_uring.h>
#include "sockets.h"
#include "harness.h"

/* Read up to a view in which one member has left, and store that member's entry in @m. */
static int next_left(int fd, struct group_member *m)
{
	static char buf[4096];
	struct group_event ev;
	int flags;
	ssize_t n;

	do {
		n = next(fd, buf, sizeof(buf), &flags);
		if (n < (ssize_t)sizeof(ev) || !(flags & MSG_NOTIFICATION))
			return -1;
		memcpy(&ev, buf, sizeof(ev));
	} while (!ev.left);
	memcpy(m, buf + GROUP_ENTRY_OFFSET(&ev, ev.members), sizeof(*m));
	return ev.left == 1 && m->change == GROUP_LEFT && !m->rank ? 0 : -1;
}

#define EXPECT_LEFT(fd, expected, sig)            \
	do {                                      \
		struct group_member m_ = { 0 };   \
                                                  \
		ASSERT_EQ(0, next_left(fd, &m_)); \
		EXPECT_EQ(expected, m_.reason);   \
		EXPECT_EQ(sig, m_.signal);        \
	} while (0)

/* Fork a process that joins @group, calls @action if set, and waits to be killed. */
static pid_t member(const char *group, void (*action)(int fd))
{
	pid_t pid = fork();
	int fd;

	if (pid)
		return pid;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	fd = join(group);
	if (fd >= 0 && action)
		action(fd);
	for (;;)
		pause();
}

static void calls_close(int fd)
{
	close(fd);
}

static void calls_exit(int fd)
{
	(void)fd;
	exit(3);
}

static void faults(int fd)
{
	signal(SIGSEGV, SIG_DFL);
	raise(SIGSEGV + 0 * fd);
}

/* A close-on-exec counts as an ordinary close. */
static void calls_exec(int fd)
{
	fcntl(fd, F_SETFD, FD_CLOEXEC);
	execlp("sleep", "sleep", "1000", NULL);
}

TEST(view_reports_how_a_process_ended)
{
	int a = join_events("ends"), status;
	pid_t pid[5];
	unsigned int i;

	ASSERT_LE(0, a);
	pid[0] = member("ends", calls_close);
	EXPECT_LEFT(a, GROUP_REASON_LEAVE, 0);
	pid[1] = member("ends", calls_exit);
	EXPECT_LEFT(a, GROUP_REASON_EXIT, 0);
	pid[2] = member("ends", faults);
	EXPECT_LEFT(a, GROUP_REASON_KILLED, SIGSEGV);
	pid[3] = member("ends", calls_exec);
	EXPECT_LEFT(a, GROUP_REASON_LEAVE, 0);
	pid[4] = member("ends", NULL);
	do {
		struct group_event ev;

		ASSERT_EQ(0, next_view(a, &ev));
		if (ev.joined)
			break;
	} while (1);
	kill(pid[4], SIGTERM);
	EXPECT_LEFT(a, GROUP_REASON_KILLED, SIGTERM);
	for (i = 0; i < 5; i++) {
		kill(pid[i], SIGKILL);
		waitpid(pid[i], &status, 0);
	}
	close(a);
}

/*
 * Fork a child that inherits the socket and closes it last. The view must
 * report the fate of the parent, which used the socket; its exit status is
 * available until it is reaped.
 */
static void has_child(int fd)
{
	int life[2];
	char byte;

	if (pipe(life) || fork())
		return;
	/* read() returns when the parent, which holds the write end, has died. */
	close(life[1]);
	if (read(life[0], &byte, 1) == 0)
		close(fd);
	_exit(0);
}

/* Pass a descriptor over a UNIX socket. */
static void send_fd(int unix_fd, int fd)
{
	union {
		char buf[CMSG_SPACE(sizeof(int))];
		struct cmsghdr align;
	} c = { .buf = "" };
	struct iovec iov = { "x", 1 };
	struct msghdr m = { .msg_iov = &iov, .msg_iovlen = 1,
			    .msg_control = &c, .msg_controllen = sizeof(c) };
	struct cmsghdr *cm = CMSG_FIRSTHDR(&m);

	cm->cmsg_level = SOL_SOCKET;
	cm->cmsg_type = SCM_RIGHTS;
	cm->cmsg_len = CMSG_LEN(sizeof(fd));
	memcpy(CMSG_DATA(cm), &fd, sizeof(fd));
	if (sendmsg(unix_fd, &m, 0) != 1)
		perror("sendmsg");
}

static int sent_to[2];

static void passes_fd(int fd)
{
	send_fd(sent_to[1], fd);
	raise(SIGKILL);
}

/*
 * Leave the last reference in an io_uring, so that a kernel worker releases the
 * socket.
 */
static void registers_in_ring(int fd)
{
	struct io_uring_params p = { 0 };
	int ring = syscall(__NR_io_uring_setup, 4, &p);

	if (ring < 0 || syscall(__NR_io_uring_register, ring,
				IORING_REGISTER_FILES, &fd, 1))
		perror("io_uring");
	close(fd);
	raise(SIGKILL);
}

TEST(reason_follows_the_last_user_of_the_socket)
{
	int a = join_events("last"), b, status;
	pid_t pid;

	ASSERT_LE(0, a);
	pid = member("last", has_child);
	for (;;) {
		struct group_event ev;

		ASSERT_EQ(0, next_view(a, &ev));
		if (ev.members == 2)
			break;
	}
	kill(pid, SIGUSR1);
	EXPECT_LEFT(a, GROUP_REASON_KILLED, SIGUSR1);
	waitpid(pid, &status, 0);

	ASSERT_EQ(0, socketpair(AF_UNIX, SOCK_STREAM, 0, sent_to));
	pid = member("last", passes_fd);
	waitpid(pid, &status, 0);
	/*
	 * The process that used the socket has been reaped, so its exit status
	 * is unknown.
	 */
	close(sent_to[0]);
	close(sent_to[1]);
	EXPECT_LEFT(a, GROUP_REASON_EXIT, 0);

	pid = member("last", registers_in_ring);
	EXPECT_LEFT(a, GROUP_REASON_KILLED, SIGKILL);
	waitpid(pid, &status, 0);

	/* The converse: the last holder is killed, but never used the socket. */
	b = join("last");
	pid = fork();
	if (!pid)
		for (;;)
			pause();
	close(b);
	kill(pid, SIGKILL);
	EXPECT_LEFT(a, GROUP_REASON_LEAVE, 0);
	waitpid(pid, &status, 0);
	close(a);
}

TEST(last_member_reads_an_empty_view)
{
	struct group_event ev;
	struct group_member m;
	char buf[256];
	int flags, fd = join_events("alone");

	ASSERT_LE(0, fd);
	ASSERT_EQ(0, next_view(fd, &ev));
	ASSERT_EQ(0, shutdown(fd, SHUT_WR));
	ASSERT_EQ((ssize_t)(sizeof(ev) + sizeof(m)),
		  next(fd, buf, sizeof(buf), &flags));
	memcpy(&ev, buf, sizeof(ev));
	memcpy(&m, buf + ev.header_len, sizeof(m));
	EXPECT_EQ(GROUP_EV_VIEW, ev.type);
	EXPECT_EQ(0, ev.members);
	EXPECT_EQ(GROUP_NO_RANK, ev.rank);
	EXPECT_EQ(1, ev.left);
	EXPECT_EQ(GROUP_LEFT, m.change);
	EXPECT_EQ(GROUP_REASON_LEAVE, m.reason);
	EXPECT_EQ(0, next(fd, buf, sizeof(buf), &flags));
	EXPECT_FALSE(flags & MSG_EOR);
	close(fd);
}

TEST_HARNESS_MAIN
