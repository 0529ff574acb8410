// SPDX-License-Identifier: GPL-2.0
/*
 * Run a command so that none of its processes outlives gsock; see job.h.
 *
 * The job is the command with all its descendants. The front is the process
 * that the user has started, and has the event loop. Its child, the supervisor,
 * starts the command. Each is a subreaper and kills the job if the other dies,
 * since the death of a single process would release the locks while the job
 * runs on (L3 in toolkit.rst).
 *
 * The tether is a socket pair whose one end the job inherits. The lock sockets
 * are in flight in it, so they stay open for as long as the job runs. The grace
 * time is that from SIGTERM to SIGKILL. A helper is a further child of the
 * front, such as a health check.
 */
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
#define SIG_TERMINAL_INT SIGRTMIN
/* How often the job is searched for processes that have escaped SIGKILL. */
#define KILL_AGAIN_MS 10
#define SUPERVISOR_NAME "job-supervisor"
/* Shell scripts use the descriptors below this one. */
#define TETHER_FD_MIN 10

/* The signals that gsock passes on to the command. */
static const int forwarded[] = { SIGHUP,  SIGINT,  SIGQUIT,
				 SIGTERM, SIGUSR1, SIGUSR2 };

/* Copy the file @path to @out. A file that has vanished counts as empty. */
static void append_file(FILE *out, const char *path)
{
	FILE *in = fopen(path, "re");
	int c;

	if (!in)
		return;

	while ((c = getc(in)) != EOF)
		putc(c, out);
	fclose(in);
}

/* Return the process IDs of the children of @parent as a string to free. */
static char *children_of(pid_t parent)
{
	char pattern[64], *text;
	glob_t files = {};
	size_t len, i;
	FILE *out;

	out = check_alloc(open_memstream(&text, &len));

	/* Each thread has a list of its own. */
	sprintf(pattern, "/proc/%d/task/*/children", parent);
	glob(pattern, GLOB_NOSORT, NULL, &files);
	for (i = 0; i < files.gl_pathc; i++)
		append_file(out, files.gl_pathv[i]);
	globfree(&files);

	fclose(out);
	return check_alloc(text);
}

/* Send @sig to @pid. Warn once if a process runs as a user whom gsock may not signal. */
static void signal_process(pid_t pid, int sig)
{
	static bool warned;

	if (kill(pid, sig) && errno == EPERM && !warned) {
		warned = true;
		warnx("cannot signal process %d: run gsock as its user", pid);
	}
}

static void signal_children(int sig)
{
	char *list = children_of(getpid());
	char *next = list;
	pid_t pid;

	while ((pid = strtol(next, &next, 10)))
		signal_process(pid, sig);
	free(list);
}

/*
 * Signal the processes in @list and all their descendants. Free @list. Parents come
 * first, or a shell would run its next command. A process that hangs in the kernel does
 * not hand its children to the subreaper, so waiting for orphans would not do.
 */
static void signal_trees(char *list, int sig)
{
	char *next = list;
	pid_t pid;

	while ((pid = strtol(next, &next, 10))) {
		/* Read the children first, because the signal may orphan them. */
		char *children = children_of(pid);

		signal_process(pid, sig);
		signal_trees(children, sig);
	}
	free(list);
}

static void signal_descendants(int sig)
{
	signal_trees(children_of(getpid()), sig);
}

/*
 * Collect the children that have ended, and return whether any is left. A subreaper
 * without children has no descendants.
 */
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
			job->helper_ok = status == 0;
		}
	}

	/* Without any child, waitpid() fails. */
	return pid == 0;
}

/* Wait until a child ends, but for no longer than KILL_AGAIN_MS. */
static void await_child(void)
{
	const struct timespec pause = { .tv_nsec = KILL_AGAIN_MS * 1000000 };
	sigset_t child;

	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	sigtimedwait(&child, NULL, &pause);
}

/* Return true in a supervisor whose front is alive, and false in the front itself. */
static bool parent_is_front(const struct job *job)
{
	return getppid() == job->front;
}

/* End all descendants. Only a supervisor whose front lives gives them the grace time. */
static void end_descendants(struct job *job)
{
	uint64_t grace_end = kit_now(job->cmd->loop) + job->grace_ms;

	if (job->grace_ms && parent_is_front(job) && reap(job))
		signal_descendants(SIGTERM);

	/* SIGKILL is repeated, because a process may fork while the tree is being read. */
	while (reap(job)) {
		bool grace_over = kit_now(job->cmd->loop) >= grace_end;

		if (grace_over || !parent_is_front(job))
			signal_descendants(SIGKILL);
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

/* Have the kernel send @sig when @parent dies. Exit if that has happened already. */
static void follow_parent(pid_t parent, int sig)
{
	prctl(PR_SET_PDEATHSIG, sig);
	if (getppid() != parent)
		_exit(EX_OSERR);
}

/*
 * The job inherits the tether, so the locks last while any of its processes has that
 * descriptor. When the supervisor's end closes, the kernel sends SIGKILL in place of
 * SIGIO to the job's process group. If that is the group of gsock's caller, which must
 * survive, it kills only the command.
 */
static void tie_tether(const struct job *job)
{
	bool in_callers_group = getpgrp() == job->group &&
				job->group != job->front;
	pid_t victim = in_callers_group ? getpid() : -getpgrp();
	int fd;

	/* Unlike the original, the duplicate stays open across exec. */
	fd = fcntl(job->tether[0], F_DUPFD, TETHER_FD_MIN);
	if (fd < 0 || fcntl(fd, F_SETOWN, victim) ||
	    fcntl(fd, F_SETSIG, SIGKILL) || fcntl(fd, F_SETFL, O_ASYNC))
		err(EX_OSERR, "cannot tie the command to its locks");
}

/*
 * Fork a child that dies with this process, and that enters the process group @group,
 * or a new one for 0. Return its process ID, or 0 in the child.
 */
static pid_t fork_child(pid_t group)
{
	pid_t parent = getpid();
	pid_t pid = fork();

	if (pid < 0)
		err(EX_OSERR, "cannot fork");
	if (pid)
		return pid;

	follow_parent(parent, SIGKILL);
	setpgid(0, group);
	return 0;
}

/* Run @argv with the signal mask that gsock was started with. */
static __attribute__((noreturn)) void exec_child(const struct job *job,
						 char *const argv[])
{
	sigprocmask(SIG_SETMASK, &job->mask, NULL);
	execvp(argv[0], argv);
	_exit(cmd_error(job->cmd, EX_UNAVAILABLE, "cannot run %s: %s", argv[0],
			strerror(errno)));
}

/* ---- the supervisor ---- */

static void start_command(struct job *job)
{
	/* To use the terminal, the command has to be in the caller's group. */
	job->pid = fork_child(job->terminal ? job->group : 0);
	if (job->pid)
		return;

	tie_tether(job);
	exec_child(job, job->cmd->command);
}

/* With a name and a command line of its own, the supervisor survives "pkill -9 -f gsock". */
static void rename_supervisor(char **command)
{
	char *line = program_invocation_name;

	/* The arguments are contiguous, and end with the last word of @command. */
	while (command[1])
		command++;
	strncpy(line, SUPERVISOR_NAME, strchr(*command, 0) - line);

	/* The name in messages pointed into the text that was overwritten. */
	program_invocation_short_name = "gsock";
	prctl(PR_SET_NAME, SUPERVISOR_NAME);
}

/*
 * The kernel and the front ask for the end of the job with SIGCONT, because that signal
 * also wakes a stopped supervisor (L3). A SIGCONT from anybody else is job control.
 */
static bool is_end_request(const struct job *job, int sig,
			   const siginfo_t *info)
{
	bool from_kernel;

	if (sig != SIGCONT)
		return false;

	from_kernel = info->si_code > 0;
	return from_kernel || info->si_pid == job->front;
}

/* Wait for a signal, and pass it on. Return false when the job must be ended. */
static bool supervise_step(struct job *job, const sigset_t *caught)
{
	bool command_was_running = job->pid != 0;
	siginfo_t info;
	int sig;

	sig = sigwaitinfo(caught, &info);
	if (is_forwarded(sig))
		signal_children(sig);
	if (sig == SIGTERM || sig == SIGINT || sig == SIG_TERMINAL_INT)
		job->stopping = sig;
	if (is_end_request(job, sig, &info))
		return false;

	if (!reap(job) || !parent_is_front(job))
		return false;
	if (job->pid)
		return true;

	/* The daemons of a command that has succeeded carry on in its place. */
	if (command_was_running)
		return job->status == 0 && !job->stopping;

	/* The terminal's SIGINT may not reach those daemons, so it ends the job. */
	return sig != SIG_TERMINAL_INT;
}

/* The main function of the supervisor. @fds are the @n sockets of the locks. */
static __attribute__((noreturn)) void supervise(struct job *job, const int *fds,
						unsigned int n)
{
	sigset_t all;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);

	/* Adopt the orphans of the job, and wake up if the front dies. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	follow_parent(job->front, SIGCONT);

	/* A signal to the caller's process group must not kill both processes of gsock. */
	setpgid(0, 0);

	/*
	 * Have the kernel report the loss of a lock directly to this process, because job
	 * control can stop the front again and again.
	 */
	while (n--)
		if (fcntl(fds[n], F_SETOWN, getpid()) ||
		    gsock_set_suspend_signal(fds[n], SIGCONT))
			err(EX_OSERR, "cannot tie the command to its locks");

	start_command(job);
	rename_supervisor(job->cmd->command);
	while (supervise_step(job, &all))
		;
	end_descendants(job);

	/* Disarm the tether, or this exit would kill the process group of the job. */
	fcntl(job->tether[0], F_SETFL, 0);

	/* A front that stayed stopped would keep the locks. */
	if (parent_is_front(job))
		kill(job->front, SIGCONT);
	_exit(shell_status(job->status));
}

/* ---- the front ---- */

static bool has_terminal(void)
{
	int fd = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return false;

	close(fd);
	return true;
}

void job_init(struct job *job, struct cmd *cmd, int grace_ms)
{
	char path[64];

	*job = (struct job){
		.cmd = cmd,
		.grace_ms = grace_ms,
		.front = getpid(),
		.group = getpgrp(),
		.terminal = has_terminal(),
	};

	/* children_of() needs /proc, and a kernel with CONFIG_PROC_CHILDREN. */
	sprintf(path, "/proc/self/task/%d/children", job->front);
	if (access(path, R_OK))
		err(EX_OSERR, "cannot supervise a command without %s", path);

	sigprocmask(SIG_BLOCK, NULL, &job->mask);

	/* If the caller has left SIGCHLD ignored, the status of a child would be lost. */
	signal(SIGCHLD, SIG_DFL);

	/* If the supervisor dies, the front adopts the job. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
}

void job_start_helper(struct job *job, char *const argv[])
{
	job->helper = fork_child(0);
	if (!job->helper)
		exec_child(job, argv);
}

/*
 * Create the tether, and queue the @n sockets @fds in it. In flight, the sockets stay
 * open, but the job cannot read them or shut them down.
 */
static void send_sockets(struct job *job, const int *fds, unsigned int n)
{
	struct {
		struct cmsghdr head;
		int fds[GSOCK_LOCK_MAX];
	} control = {
		.head.cmsg_len = CMSG_LEN(n * sizeof(int)),
		.head.cmsg_level = SOL_SOCKET,
		.head.cmsg_type = SCM_RIGHTS,
	};
	struct iovec iov = { .iov_base = "", .iov_len = 1 };
	struct msghdr msg = {
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = control.head.cmsg_len,
	};
	unsigned int i;

	for (i = 0; i < n; i++)
		control.fds[i] = fds[i];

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
	cmd_catch(job->cmd, SIG_TERMINAL_INT);

	send_sockets(job, fds, n);

	job->pid = fork();
	if (job->pid < 0)
		err(EX_OSERR, "cannot fork");
	if (!job->pid)
		supervise(job, fds, n);

	close(job->tether[0]);

	/*
	 * If the front leads the process group of the job, it keeps end 1 open. The
	 * supervisor's death would otherwise kill the front, which has to clean up.
	 */
	if (job->terminal && job->group == job->front)
		return;
	close(job->tether[1]);
	job->tether[1] = -1;
}

/* Pass on the signal @sig, which cmd_step() has returned, to the supervisor. */
static void forward_signal(const struct job *job, int sig)
{
	bool from_terminal = job->cmd->signal_code == SI_KERNEL;

	/* The terminal signals the command too, which must not get the signal twice. */
	if (from_terminal && sig == SIGQUIT)
		return;

	if (from_terminal && sig == SIGINT)
		kill(job->pid, SIG_TERMINAL_INT);
	else if (is_forwarded(sig))
		kill(job->pid, sig);
}

bool job_step(struct job *job, int timeout_ms)
{
	int sig = cmd_step(job->cmd, timeout_ms);

	if (sig == SIGTERM || sig == SIGINT)
		job->stopping = sig;
	forward_signal(job, sig);

	return reap(job) && job->pid;
}

void job_end(struct job *job)
{
	/* SIGCONT from the front asks the supervisor to end the job. */
	while (job->pid) {
		kill(job->pid, SIGCONT);
		await_child();
		reap(job);
	}

	/* A supervisor that was killed has left the job to the front. */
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
	int status = shell_status(job->status);

	/* A shell ends its script only if the child has died of the SIGINT. */
	if (job->stopping == SIGINT && status == EXIT_SIGNAL_BASE + SIGINT) {
		job_reset(job);
		raise(SIGINT);
	}
	return status;
}
