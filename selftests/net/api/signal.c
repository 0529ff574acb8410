// SPDX-License-Identifier: GPL-2.0
/*
 * Whom GROUP_HOLD_KILL and GROUP_SUSPEND_SIGNAL reach, and whom they must not reach.
 * In each scenario, a child takes a hold, requests a signal, and evicts itself.
 */
#define _GNU_SOURCE
#include <sched.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include "harness.h"
#include "holds.h"
#include "netns.h"
#include "ring.h"

#define ALICE 1001
#define BOB 1002
#define STOP_MS 50
/* The descriptor of the holder's socket, which is the same after execve(). */
#define HOLDER 100
/* A pipe, which the holder closes when it has changed its user and its program. */
#define CHANGING 101

/* The results of run(). */
#define SURVIVED 0
#define KILLED W_EXITCODE(0, SIGKILL)

/* Like ASSERT_TRUE(), for a scenario. */
#define REQUIRE(condition)							\
	do {									\
		if (!(condition)) {						\
			dprintf(2, "# line %d: %s\n", __LINE__, #condition);	\
			_exit(1);						\
		}								\
	} while (0)

/* Run @scenario in a child with @clone_flags, and return its wait status. */
static int run(void (*scenario)(void), int clone_flags)
{
	pid_t child = syscall(SYS_clone, clone_flags | SIGCHLD, 0, 0, 0, 0);
	int status;

	if (!child) {
		scenario();
		_exit(0);
	}
	return waitpid(child, &status, 0) == child ? status : -1;
}

static void take_hold(void)
{
	char name[32];

	/* The group of an earlier scenario may belong to another user. */
	snprintf(name, sizeof(name), "signal%llu.%u", (unsigned long long)now_ms(), geteuid());
	REQUIRE(dup2(join_as_holder(name, STOP_MS), HOLDER) == HOLDER);
}

static int request_kill(void)
{
	return set_hold(HOLDER, STOP_MS, GROUP_HOLD_HELD | GROUP_HOLD_KILL);
}

static int request_signal(int sig)
{
	return set_int(HOLDER, GROUP_SUSPEND_SIGNAL, sig);
}

/* Return when the member has left, which is after all signals. */
static void await_leave(void)
{
	REQUIRE(wait_for(HOLDER, 0) & POLLHUP);
}

static void lose_hold(void)
{
	REQUIRE(!evict_self(HOLDER));
	await_leave();
}

static void overstays(void)
{
	REQUIRE(!setuid(ALICE));
	take_hold();
	REQUIRE(!request_kill());
	lose_hold();
}

TEST(holder_is_killed)
{
	EXPECT_EQ(KILLED, run(overstays, 0));
	EXPECT_EQ(KILLED, run(overstays, CLONE_NEWPID));
}

#define EXPENSIVE_SIGNALS 200

/* As Bob, request signals, each of which calls 20,000 waiters. */
static void request_expensive_signals(void)
{
	enum { SIGNALFDS = 100, EPOLLS = 200 };
	struct group_props small = { .msg_max = 1 };
	int signalfds[SIGNALFDS], i;
	char name[32];
	sigset_t set;

	REQUIRE(!setuid(BOB));
	sigfillset(&set);
	sigprocmask(SIG_BLOCK, &set, NULL);
	for (i = 0; i < EXPENSIVE_SIGNALS; i++) {
		int fd;

		snprintf(name, sizeof(name), "expensive%d", i);
		fd = join_with(name, &small, 1);
		REQUIRE(!set_int(fd, GROUP_SUSPEND_SIGNAL, SIGRTMIN));
	}

	sigemptyset(&set);
	for (i = 0; i < SIGNALFDS; i++)
		signalfds[i] = signalfd(-1, &set, 0);
	for (i = 0; i < EPOLLS; i++) {
		struct epoll_event event = { .events = EPOLLIN };
		int epoll = epoll_create1(0);

		for (int j = 0; j < SIGNALFDS; j++)
			REQUIRE(!epoll_ctl(epoll, EPOLL_CTL_ADD, signalfds[j], &event));
	}
}

static void request_own_death(void)
{
	int fd = join("victim");

	REQUIRE(!set_int(fd, GROUP_SUSPEND_SIGNAL, SIGKILL));
}

/* Return a child that has run @prepare, and is stopped. */
static pid_t prepared_child(void (*prepare)(void))
{
	pid_t child = fork();
	int status;

	if (!child) {
		prepare();
		raise(SIGSTOP);
		_exit(0);
	}
	REQUIRE(waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status));
	return child;
}

/* Return the number of signals that are queued for the user of @pid. */
static int queued_signals(pid_t pid)
{
	char line[256];
	FILE *status;
	int n = -1;

	snprintf(line, sizeof(line), "/proc/%d/status", pid);
	REQUIRE(status = fopen(line, "r"));
	while (fgets(line, sizeof(line), status))
		sscanf(line, "SigQ: %d", &n);
	fclose(status);
	return n;
}

TEST(expensive_signals_delay_no_other_user)
{
	pid_t bob, victim;
	int sent;

	SKIP_UNLESS_GUEST("it keeps softirqs busy");
	ASSERT_EQ(0, enter_new_netns());
	bob = prepared_child(request_expensive_signals);
	victim = prepared_child(request_own_death);

	ASSERT_EQ(0, system("gsockctl node set standalone off"));
	waitpid(victim, NULL, 0);
	sent = queued_signals(bob);
	TH_LOG("the victim has died after %d of Bob's signals", sent);
	EXPECT_LT(0, sent);
	EXPECT_GT(EXPENSIVE_SIGNALS, sent);

	kill(bob, SIGKILL);
	waitpid(bob, NULL, 0);
}

static int suspend_signal;

static void gets_signal(void)
{
	take_hold();
	REQUIRE(!request_signal(suspend_signal));
	lose_hold();
}

static void blocks_signal(void)
{
	sigset_t set;

	sigfillset(&set);
	sigprocmask(SIG_BLOCK, &set, NULL);
	gets_signal();
	REQUIRE(!sigpending(&set) && sigismember(&set, suspend_signal));
}

static void handles_signal(void)
{
	signal(suspend_signal, _exit);
	gets_signal();
}

TEST(process_1_dies_only_of_a_fatal_suspend_signal)
{
	suspend_signal = SIGKILL;
	EXPECT_EQ(KILLED, run(gets_signal, CLONE_NEWPID));

	suspend_signal = SIGTERM;
	EXPECT_EQ(W_EXITCODE(0, SIGTERM), run(gets_signal, 0));
	EXPECT_EQ(KILLED, run(gets_signal, CLONE_NEWPID));
	EXPECT_EQ(SURVIVED, run(blocks_signal, CLONE_NEWPID));
	EXPECT_EQ(W_EXITCODE(SIGTERM, 0), run(handles_signal, CLONE_NEWPID));

	suspend_signal = SIGCONT;
	EXPECT_EQ(SURVIVED, run(gets_signal, CLONE_NEWPID));
}

static void cannot_request_stop(void)
{
	take_hold();
	REQUIRE(request_signal(SIGSTOP) == -EPERM);
}

TEST(process_1_cannot_request_sigstop)
{
	EXPECT_EQ(SURVIVED, run(cannot_request_stop, CLONE_NEWPID));
}

static void makes_parent_the_owner(void)
{
	take_hold();
	REQUIRE(!fcntl(HOLDER, F_SETOWN, getppid()));
	REQUIRE(!(suspend_signal ? request_signal(suspend_signal) : request_kill()));
	lose_hold();
}

TEST(owner_of_the_socket_is_not_signalled)
{
	EXPECT_EQ(KILLED, run(makes_parent_the_owner, 0));

	suspend_signal = SIGKILL;
	EXPECT_EQ(KILLED, run(makes_parent_the_owner, 0));
}

static void takes_over(void)
{
	REQUIRE(!request_kill());
	lose_hold();
}

static void passes_descriptor(void)
{
	take_hold();
	REQUIRE(!request_kill());
	REQUIRE(run(takes_over, 0) == KILLED);
}

TEST(last_process_to_request_the_kill_gets_it)
{
	EXPECT_EQ(SURVIVED, run(passes_descriptor, 0));
}

/* SOCKET_URING_OP_SETSOCKOPT of Linux 6.7. Older headers also lack the names of its fields. */
#define URING_SETSOCKOPT 3

/* Like request_signal(), with an io_uring @personality or 0. Return 0 or -errno. */
static int request_signal_by_ring(struct ring *ring, int sig, int personality)
{
	const uint32_t option[2] = { SOL_GROUP, GROUP_SUSPEND_SIGNAL };
	struct io_uring_sqe sqe = {
		.opcode = IORING_OP_URING_CMD,
		.cmd_op = URING_SETSOCKOPT,
		.fd = HOLDER,
		.personality = personality,
		.addr3 = (uintptr_t)&sig,
		.file_index = sizeof(sig),
	};

	memcpy(&sqe.addr, option, sizeof(option));
	ring_submit_sqe(ring, sqe);
	return ring_wait(ring, IORING_OP_URING_CMD);
}

/* Request @sig with the credentials of a child that has all capabilities in a user namespace. */
static int request_signal_as_other(int sig)
{
	struct ring ring;
	int status;

	REQUIRE(ring_new(&ring));
	if (!fork()) {
		if (unshare(CLONE_NEWUSER))
			_exit(0);
		_exit(syscall(SYS_io_uring_register, ring.fd,
			      IORING_REGISTER_PERSONALITY, NULL, 0));
	}
	REQUIRE(wait(&status) > 0 && WEXITSTATUS(status));
	return request_signal_by_ring(&ring, sig, WEXITSTATUS(status));
}

/* The user before and after the change, and whether the change includes execve(). */
static uid_t first_uid, second_uid;
static bool executes;
/* The suspend signal is requested with the credentials of another process. */
static bool borrows;

/*
 * O_CLOEXEC cannot report the change, because execve() closes such descriptors while the
 * process still counts as the old program, which may signal itself.
 */
static void end_change_and_await_leave(void)
{
	REQUIRE(!close(CHANGING));
	await_leave();
}

/* The saved user ID 0 stands in for a set-user-ID program such as su. */
static void changes_user(void)
{
	int changed[2];
	char byte;

	REQUIRE(!setresuid(first_uid, first_uid, 0));
	take_hold();
	if (borrows)
		REQUIRE(!request_signal_as_other(suspend_signal));
	else if (suspend_signal)
		REQUIRE(!request_signal(suspend_signal));
	else
		REQUIRE(!request_kill());

	/* A child remains the group's owner, and evicts the member after the change. */
	REQUIRE(!pipe(changed));
	if (!fork()) {
		close(changed[1]);
		_exit(read(changed[0], &byte, 1) || evict_self(HOLDER));
	}
	REQUIRE(dup2(changed[1], CHANGING) == CHANGING && !close(changed[1]));

	REQUIRE(!seteuid(0) && !setuid(second_uid));
	if (executes)
		REQUIRE(!execl("/proc/self/exe", "api_signal", "await-leave", NULL));
	end_change_and_await_leave();
}

static int run_as(uid_t first, uid_t second, int clone_flags)
{
	first_uid = first;
	second_uid = second;
	return run(changes_user, clone_flags);
}

TEST(same_program_is_killed_as_any_user)
{
	EXPECT_EQ(KILLED, run_as(ALICE, BOB, 0));
}

TEST(next_program_is_killed_only_with_permission)
{
	executes = true;
	EXPECT_EQ(SURVIVED, run_as(ALICE, 0, 0));
	EXPECT_EQ(SURVIVED, run_as(ALICE, 0, CLONE_NEWPID));
	EXPECT_EQ(KILLED, run_as(ALICE, ALICE, CLONE_NEWPID));
	EXPECT_EQ(KILLED, run_as(0, ALICE, CLONE_NEWPID));
}

TEST(own_suspend_signal_survives_a_change_of_user)
{
	suspend_signal = SIGKILL;
	EXPECT_EQ(KILLED, run_as(ALICE, BOB, 0));

	suspend_signal = SIGTERM;
	EXPECT_EQ(W_EXITCODE(0, SIGTERM), run_as(ALICE, BOB, 0));
	signal(SIGTERM, _exit);
	EXPECT_EQ(W_EXITCODE(SIGTERM, 0), run_as(ALICE, BOB, 0));
	EXPECT_EQ(W_EXITCODE(SIGTERM, 0), run_as(ALICE, BOB, CLONE_NEWPID));

	executes = true;
	EXPECT_EQ(SURVIVED, run_as(ALICE, 0, 0));
}

TEST(borrowed_credentials_give_no_permission)
{
	struct ring ring;

	ASSERT_EQ(HOLDER, dup2(group_socket(), HOLDER));
	if (!ring_new(&ring) || request_signal_by_ring(&ring, 0, 0))
		SKIP(return, "io_uring cannot set socket options");

	suspend_signal = SIGKILL;
	borrows = true;
	executes = true;
	EXPECT_EQ(SURVIVED, run_as(ALICE, 0, 0));
	EXPECT_EQ(KILLED, run_as(ALICE, ALICE, 0));
}

/* Real-time signals are queued, so the next program can count them. */
static void executes_with_blocked_signal(void)
{
	sigset_t set;

	REQUIRE(!setuid(ALICE));
	sigfillset(&set);
	sigprocmask(SIG_BLOCK, &set, NULL);
	take_hold();
	REQUIRE(!request_signal(SIGRTMIN));
	REQUIRE(!execl("/proc/self/exe", "api_signal", "count-signals", NULL));
}

TEST(next_program_gets_the_suspend_signal_once)
{
	EXPECT_EQ(SURVIVED, run(executes_with_blocked_signal, 0));
}

static void __attribute__((constructor)) continue_after_exec(int argc, char **argv)
{
	if (argc == 2 && !strcmp(argv[1], "count-signals")) {
		int before = queued_signals(getpid());

		lose_hold();
		REQUIRE(queued_signals(getpid()) == before + 1);
		_exit(0);
	}
	if (argc == 2 && !strcmp(argv[1], "await-leave")) {
		end_change_and_await_leave();
		_exit(0);
	}
}

TEST_HARNESS_MAIN
