// SPDX-License-Identifier: GPL-2.0
/* Run a command so that none of its processes outlives gsock; see job.h. */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>
#include <gsock.h>
#include <gsock/lock.h>
#include "job.h"

/* From the front: the terminal has sent SIGINT to the command itself. */
#define SIG_TYPED SIGRTMIN
/* How often the job is searched for processes that have escaped SIGKILL. */
#define KILL_AGAIN_MS 10
#define SUPERVISOR_NAME "job-supervisor"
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
			job->status = status;
		} else if (pid == job->helper) {
			job->helper = 0;
			job->helper_ok = !status;
		}
	}
	return !pid;
}

/* Wait until a child ends, or briefly. */
static void await_child(void)
{
	const struct timespec pause = { .tv_nsec = KILL_AGAIN_MS * 1000000 };
	sigset_t child;

	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	sigtimedwait(&child, NULL, &pause);
}

/* End all descendants. Only a supervisor whose front lives gives them the grace time. */
static void end_descendants(struct job *job)
{
	uint64_t end = kit_now(job->cmd->loop) + job->grace_ms;

	if (job->grace_ms && getppid() == job->front && reap(job))
		signal_list(children_of(getpid()), SIGTERM, true);
	while (reap(job)) {
		if (kit_now(job->cmd->loop) >= end || getppid() != job->front)
			signal_list(children_of(getpid()), SIGKILL, true);
		await_child();
	}
}

static bool is_forwarded(int sig)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(forwarded); i++)
		if (sig == forwarded[i])
			return true;
	return false;
}

/* Have the kernel send @sig when @parent dies, which may have happened already. */
static void follow_parent(pid_t parent, int sig)
{
	prctl(PR_SET_PDEATHSIG, sig);
	if (getppid() != parent)
		_exit(EX_OSERR);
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
	sigprocmask(SIG_SETMASK, &job->mask, NULL);
	execvp(argv[0], argv);
	_exit(cmd_error(job->cmd, EX_UNAVAILABLE, "cannot run %s: %s", argv[0],
			strerror(errno)));
}

/* ---- the supervisor ---- */

/* With a name and a command line of its own, it survives "pkill -9 -f gsock". */
static void rename_supervisor(char **command)
{
	char *line = program_invocation_name;

	while (command[1])
		command++;
	strncpy(line, SUPERVISOR_NAME, strchr(*command, 0) - line);
	program_invocation_short_name = "gsock";
	prctl(PR_SET_NAME, SUPERVISOR_NAME);
}

/* Wait for a signal, and pass it on. Return false when the job must be ended. */
static bool supervise_step(struct job *job, const sigset_t *caught)
{
	bool commanded = job->pid;
	siginfo_t info;
	int sig = sigwaitinfo(caught, &info);

	if (is_forwarded(sig))
		signal_list(children_of(getpid()), sig, false);
	if (sig == SIGTERM || sig == SIGINT || sig == SIG_TYPED)
		job->stopping = sig;
	/* The kernel and the front use SIGCONT, because it also ends a stop. */
	if (sig == SIGCONT && (info.si_code > 0 || info.si_pid == job->front))
		return false;
	if (!reap(job) || getppid() != job->front)
		return false;
	if (job->pid)
		return true;
	/* The daemons of a command that has succeeded carry on in its place. */
	return commanded ? !job->status && !job->stopping : sig != SIG_TYPED;
}

static void supervise(struct job *job, const int *fds, unsigned int n)
{
	sigset_t all;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	follow_parent(job->front, SIGCONT);
	/* Step aside from signals to the caller's process group. */
	setpgid(0, 0);
	/* Job control can stop the front again and again, so do not depend on it. */
	while (n--)
		if (fcntl(fds[n], F_SETOWN, getpid()) ||
		    gsock_set_suspend_signal(fds[n], SIGCONT))
			err(EX_OSERR, "cannot tie the command to its locks");
	/* To use the terminal, the command has to be in the caller's group. */
	job->pid = job_spawn(job, job->cmd->command,
			     job->terminal ? job->group : 0);
	rename_supervisor(job->cmd->command);
	while (supervise_step(job, &all))
		;
	end_descendants(job);
	fcntl(job->tether[0], F_SETFL, 0);
	/* A front that stayed stopped would keep the locks. */
	if (getppid() == job->front)
		kill(job->front, SIGCONT);
	_exit(exit_status(job->status));
}

/* ---- the front ---- */

void job_init(struct job *job, struct cmd *cmd, int grace_ms)
{
	int tty = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	char path[64];

	*job = (struct job){ cmd, grace_ms, getpid(), getpgrp(), tty >= 0 };
	close(tty);
	sprintf(path, "/proc/self/task/%d/children", job->front);
	if (access(path, R_OK))
		err(EX_OSERR, "cannot supervise a command without %s", path);
	sigprocmask(SIG_BLOCK, NULL, &job->mask);
	signal(SIGCHLD, SIG_DFL);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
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
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, job->tether) ||
	    sendmsg(job->tether[1], &msg, MSG_NOSIGNAL) < 0)
		err(EX_OSERR, "cannot tie the command to its locks");
}

void job_start(struct job *job, const int *fds, unsigned int n)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(forwarded); i++)
		cmd_catch(job->cmd, forwarded[i]);
	cmd_catch(job->cmd, SIGCHLD);
	/* The supervisor must have this blocked from its start. */
	cmd_catch(job->cmd, SIG_TYPED);
	send_sockets(job, fds, n);
	job->pid = fork();
	if (job->pid < 0)
		err(EX_OSERR, "cannot fork");
	if (!job->pid)
		supervise(job, fds, n);
	close(job->tether[0]);
	/* A front in the job's process group must survive the supervisor. */
	if (job->terminal && job->group == job->front)
		return;
	close(job->tether[1]);
	job->tether[1] = -1;
}

bool job_step(struct job *job, int timeout_ms)
{
	int sig = cmd_step(job->cmd, timeout_ms);
	bool typed = job->cmd->signal_code == SI_KERNEL;

	if (sig == SIGTERM || sig == SIGINT)
		job->stopping = sig;
	if (sig == SIGINT && typed)
		kill(job->pid, SIG_TYPED);
	else if (is_forwarded(sig) && (sig != SIGQUIT || !typed))
		kill(job->pid, sig);
	return reap(job) && job->pid;
}

void job_end(struct job *job)
{
	while (job->pid) {
		kill(job->pid, SIGCONT);
		await_child();
		reap(job);
	}
	if (WIFSIGNALED(job->status))
		end_descendants(job);
	close(job->tether[1]);
}

void job_reset(struct job *job)
{
	sigprocmask(SIG_SETMASK, &job->mask, NULL);
}

int job_status(struct job *job)
{
	/* A shell ends its script only if the child has died of the SIGINT. */
	if (job->stopping == SIGINT &&
	    exit_status(job->status) == 128 + SIGINT) {
		job_reset(job);
		raise(SIGINT);
	}
	return exit_status(job->status);
}
