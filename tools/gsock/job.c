// SPDX-License-Identifier: GPL-2.0
/* Run a command so that none of its processes outlives gsock; see job.h. */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>
#include <gsock/lock.h>
#include "job.h"

/* From the front: the terminal has sent SIGINT to the command itself. */
#define SIG_TYPED SIGRTMIN
/* How often the job is searched for processes that have escaped SIGKILL. */
#define KILL_AGAIN_MS 10
/* Shell scripts use the descriptors below this one. */
#define TETHER_FD_MIN 10

static const int forwarded[] = { SIGHUP,  SIGINT,  SIGQUIT,
				 SIGTERM, SIGUSR1, SIGUSR2 };

/* Return the process IDs of the children of @parent as a string to free. */
static char *children_of(pid_t parent)
{
	char pattern[64], *text;
	glob_t files = {};
	FILE *in, *out;
	size_t len, i;
	int c;

	out = check_alloc(open_memstream(&text, &len));
	sprintf(pattern, "/proc/%d/task/*/children", parent);
	glob(pattern, GLOB_NOSORT, NULL, &files);
	for (i = 0; i < files.gl_pathc; i++) {
		in = fopen(files.gl_pathv[i], "re");
		while (in && (c = getc(in)) != EOF)
			putc(c, out);
		if (in)
			fclose(in);
	}
	globfree(&files);
	fclose(out);
	return check_alloc(text);
}

/*
 * Signal the processes in @list and, with @all, their descendants. Free @list. Parents
 * come first, or a shell would run its next command. A process that hangs in the kernel
 * does not hand its children to the subreaper, so waiting for orphans would not do.
 */
static void signal_list(char *list, int sig, bool all)
{
	char *next = list, *below;
	static bool warned;
	pid_t pid;

	while ((pid = strtol(next, &next, 10))) {
		below = all ? children_of(pid) : NULL;
		if (kill(pid, sig) && errno == EPERM && !warned) {
			warned = true;
			warnx("cannot signal process %d: run gsock as its user",
			      pid);
		}
		if (below)
			signal_list(below, sig, true);
	}
	free(list);
}

static int exit_status(int status)
{
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* Return whether a child is left. A subreaper without children has no descendants. */
static bool reap(struct job *job)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG | __WALL)) > 0) {
		if (pid == job->pid) {
			job->pid = 0;
			job->status = exit_status(status);
		} else if (pid == job->helper) {
			job->helper = 0;
			job->helper_ok = !status;
		}
	}
	return !pid;
}

void job_end(struct job *job, int grace_ms)
{
	const struct timespec pause = { .tv_nsec = KILL_AGAIN_MS * 1000000 };
	uint64_t end = kit_now(job->cmd->loop) + grace_ms;
	sigset_t child;
	char byte;

	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	if (grace_ms && getppid() == job->front && reap(job))
		signal_list(children_of(getpid()), SIGTERM, true);
	while (reap(job)) {
		if (kit_now(job->cmd->loop) >= end || getppid() != job->front)
			signal_list(children_of(getpid()), SIGKILL, true);
		sigtimedwait(&child, NULL, &pause);
	}
	/* Reading without a control buffer drops the references to the sockets. */
	fcntl(job->tether[0], F_SETFL, 0);
	recv(job->tether[0], &byte, 1, MSG_DONTWAIT);
}

/* Pass signals on to @supervisor, and end as it does. */
static void run_front(struct job *job, pid_t supervisor, const sigset_t *caught)
{
	int status, sig, running = 0;
	bool interrupted = false;
	siginfo_t info;

	close(job->tether[1]);
	while (!waitpid(supervisor, &status, WNOHANG)) {
		sig = sigwaitinfo(caught, &info);
		interrupted |= sig == SIGINT;
		if (sig == SIGINT && info.si_code == SI_KERNEL)
			kill(supervisor, SIG_TYPED);
		else if (sig > 0 && sig != SIGCHLD &&
			 (sig != SIGQUIT || info.si_code != SI_KERNEL))
			kill(supervisor, sig);
	}
	ioctl(job->tether[0], FIONREAD, &running);
	if (running)
		job_end(job, 0);
	/* A shell ends its script only if the child has died of the SIGINT. */
	if (interrupted && exit_status(status) == 128 + SIGINT) {
		sigprocmask(SIG_SETMASK, &job->mask, NULL);
		raise(SIGINT);
	}
	exit(exit_status(status));
}

/* Have the kernel send @sig when @parent dies, which may have happened already. */
static void follow_parent(pid_t parent, int sig)
{
	prctl(PR_SET_PDEATHSIG, sig);
	if (getppid() != parent)
		_exit(EX_OSERR);
}

void job_reset(struct job *job)
{
	follow_parent(job->front, SIGKILL);
	setpgid(0, job->group);
	sigprocmask(SIG_SETMASK, &job->mask, NULL);
	signal(SIG_TYPED, SIG_IGN);
}

void job_init(struct job *job, struct cmd *cmd)
{
	char path[64];
	sigset_t caught;
	pid_t pid;
	size_t i;

	*job = (struct job){ .cmd = cmd,
			     .front = getpid(),
			     .group = getpgrp() };
	sprintf(path, "/proc/self/task/%d/children", job->front);
	if (access(path, R_OK))
		err(EX_OSERR, "cannot supervise a command without %s", path);
	sigemptyset(&caught);
	sigaddset(&caught, SIGCHLD);
	for (i = 0; i < ARRAY_SIZE(forwarded); i++)
		sigaddset(&caught, forwarded[i]);
	sigprocmask(SIG_BLOCK, &caught, &job->mask);
	signal(SIGCHLD, SIG_DFL);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, job->tether))
		err(EX_OSERR, "cannot create a socket pair");
	pid = fork();
	if (pid < 0)
		err(EX_OSERR, "cannot fork");
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	if (pid)
		run_front(job, pid, &caught);
	/* With a name of its own, the supervisor survives "killall -9 gsock". */
	prctl(PR_SET_NAME, "job-supervisor");
	job_reset(job);
}

/*
 * The job inherits the tether, so the locks last while any of its processes has that
 * descriptor. When the supervisor's end closes, the kernel kills the job's process group,
 * unless that is the group of gsock's caller.
 */
static void tie_tether(const struct job *job)
{
	bool callers = getpgrp() == job->group && job->group != job->front;
	int fd = fcntl(job->tether[0], F_DUPFD, TETHER_FD_MIN);

	if (fd < 0 || fcntl(fd, F_SETOWN, callers ? getpid() : -getpgrp()) ||
	    fcntl(fd, F_SETSIG, SIGKILL) || fcntl(fd, F_SETFL, O_ASYNC))
		err(EX_OSERR, "cannot tie the command to its locks");
}

pid_t job_spawn(struct job *job, char *const argv[], pid_t group)
{
	pid_t parent = getpid(), pid = fork();

	if (pid < 0)
		err(EX_OSERR, "cannot fork");
	if (pid)
		return pid;
	follow_parent(parent, SIGKILL);
	setpgid(0, group);
	if (argv == job->cmd->command)
		tie_tether(job);
	signal(SIG_TYPED, SIG_DFL);
	sigprocmask(SIG_SETMASK, &job->mask, NULL);
	execvp(argv[0], argv);
	_exit(cmd_error(job->cmd, EX_UNAVAILABLE, "cannot run %s: %s", argv[0],
			strerror(errno)));
}

/* In flight, the sockets stay open, but the job cannot read them or shut them down. */
static void send_sockets(struct job *job, const int *fds, unsigned int n)
{
	struct {
		struct cmsghdr head;
		int fds[GSOCK_LOCK_MAX];
	} ctl = { { CMSG_LEN(n * sizeof(int)), SOL_SOCKET, SCM_RIGHTS } };
	struct iovec iov = { "", 1 };
	struct msghdr msg = { NULL, 0, &iov, 1, &ctl, ctl.head.cmsg_len };

	while (n--)
		ctl.fds[n] = fds[n];
	if (sendmsg(job->tether[1], &msg, MSG_NOSIGNAL) < 0)
		err(EX_OSERR, "cannot tie the command to its locks");
}

void job_start(struct job *job, const int *fds, unsigned int n)
{
	int terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	size_t i;

	for (i = 0; i < ARRAY_SIZE(forwarded); i++)
		cmd_catch(job->cmd, forwarded[i]);
	cmd_catch(job->cmd, SIG_TYPED);
	cmd_catch(job->cmd, SIGCHLD);
	cmd_catch(job->cmd, SIGTTOU);
	/* SIGCONT also reaches a supervisor that is stopped. */
	cmd_catch(job->cmd, SIGCONT);
	follow_parent(job->front, SIGCONT);
	send_sockets(job, fds, n);
	/* Step aside from signals to the caller's process group. */
	setpgid(0, 0);
	/* To use the terminal, the command has to be in that group. */
	job->pid = job_spawn(job, job->cmd->command,
			     terminal < 0 ? 0 : job->group);
	if (terminal >= 0)
		close(terminal);
}

bool job_step(struct job *job, int timeout_ms)
{
	int sig = cmd_step(job->cmd, timeout_ms);
	bool commanded = job->pid;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(forwarded); i++)
		if (sig == forwarded[i])
			signal_list(children_of(getpid()), sig, false);
	job->stopping |= sig == SIGTERM || sig == SIGINT || sig == SIG_TYPED;
	if (!reap(job) || getppid() != job->front)
		return false;
	if (job->pid)
		return true;
	/* The daemons of a command that has succeeded carry on in its place. */
	return commanded ? !job->status && !job->stopping : sig != SIG_TYPED;
}
