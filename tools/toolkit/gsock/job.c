// SPDX-License-Identifier: GPL-2.0
/*
 * Run a command so that none of its processes outlives gsock; see job.h.
 *
 * The job is the command with all its descendants. The front is the process
 * that the user has started, and has the event loop. Its child, the supervisor,
 * starts the command. Each is a subreaper and kills the job if the other dies,
 * since the death of a single process would release the locks while the job
 * runs on (L3 in toolkit.rst). The supervisor takes the job through its phases;
 * these are in shared memory, so that the front can continue in its place.
 *
 * The tether is a socket pair whose one end the job inherits. The lock sockets
 * are in flight in it, so they stay open for as long as the job runs. The grace
 * time is that from SIGTERM to SIGKILL. A helper is a further child of the
 * front, such as a health check.
 *
 * The shell of the release command is started before the job, and waits on a
 * pipe. So it runs even if both processes of gsock are killed at once.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>
#include <gsock.h>
#include <gsock/lock.h>
#include "job.h"

/* From the front: the terminal has sent SIGINT to the command itself. */
#define SIG_TERMINAL_INT SIGRTMIN
#define GRACE_DEFAULT_MS 10000
/* How often the job is searched for processes that have escaped SIGKILL. */
#define KILL_AGAIN_MS 10
/* How often the front continues a supervisor that has to end the job. */
#define CONTINUE_AGAIN_MS 20
#define SUPERVISOR_NAME "job-supervisor"
/* Shell scripts use the descriptors below this one. */
#define TETHER_FD_MIN 10

/*
 * The shell of the release command. Its arguments are the reason and the time that
 * apply if the pipe ends without a line. The command is in the environment, because a
 * pattern for pkill(1) could match it in the command line.
 */
#define RELEASE_SCRIPT                                \
	"trap '' HUP INT TERM; "                      \
	"if read -r line; then set -- $line; fi; "    \
	"trap - HUP INT TERM; "                       \
	"export GSOCK_REASON=$1 GSOCK_TIME_LEFT=$2; " \
	"eval \"$JOB_RELEASE\" </dev/null"

enum job_phase {
	PHASE_RUNNING,
	/* The job has got SIGTERM. */
	PHASE_ENDING,
	/* The job is gone, and the release command runs. */
	PHASE_RELEASING,
	PHASE_DONE,
};

/**
 * struct job_shared - what the front and the supervisor share
 * @reason: an enum job_reason; both set it
 * @deadline: when the job and its release command must have ended; both lower it
 * @unkillable: gsock was not permitted to kill a process of the job; both set it
 * @phase: how far the end of the job has come
 * @phase_end: when the processes of that phase get SIGKILL at the latest
 * @release: the shell of the release command, or 0 if there is none at present
 * @released: it has exited with status 0
 *
 * The last four belong to the supervisor, and to the front once that has ended.
 */
struct job_shared {
	atomic_int reason;
	_Atomic uint64_t deadline;
	atomic_bool unkillable;
	enum job_phase phase;
	uint64_t phase_end;
	pid_t release;
	bool released;
};

/* The values of GSOCK_REASON. */
static const char *const reason_names[] = {
	[JOB_EXITED] = "exited",       [JOB_STOPPED] = "stopped",
	[JOB_UNHEALTHY] = "unhealthy", [JOB_LOST] = "lost",
	[JOB_KILLED] = "killed",
};

/* The signals that gsock passes on to the command. */
static const int forwarded[] = { SIGHUP,  SIGINT,  SIGQUIT,
				 SIGTERM, SIGUSR1, SIGUSR2 };

static uint64_t job_now(const struct job *job)
{
	return kit_now(job->cmd->loop);
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* ---- the tree of processes ---- */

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

/* This process has been denied the permission to send a SIGKILL. */
static bool kill_denied;

/* Send @sig to @pid. Warn once if a process runs as a user whom gsock may not signal. */
static void signal_process(pid_t pid, int sig)
{
	static bool warned;

	if (!kill(pid, sig) || errno != EPERM)
		return;

	if (sig == SIGKILL)
		kill_denied = true;
	if (!warned) {
		warned = true;
		warnx("cannot signal process %d: run gsock as its user", pid);
	}
}

/* Signal the children of this process, except @spared. */
static void signal_children(int sig, pid_t spared)
{
	char *list = children_of(getpid());
	char *next = list;
	pid_t pid;

	while ((pid = strtol(next, &next, 10)))
		if (pid != spared)
			signal_process(pid, sig);
	free(list);
}

/* Return whether there is a child besides @spared. A subreaper inherits all orphans. */
static bool has_children(pid_t spared)
{
	char *list = children_of(getpid());
	char *next = list;
	pid_t pid;

	do {
		pid = strtol(next, &next, 10);
	} while (pid && pid == spared);
	free(list);
	return pid != 0;
}

/*
 * Signal the processes in @list and their descendants, except the tree of @spared. Free
 * @list. Parents come first, or a shell would run its next command. A process that hangs
 * in the kernel does not hand its children to the subreaper, so waiting for orphans would
 * not do.
 */
static void signal_trees(char *list, int sig, pid_t spared)
{
	char *next = list;
	pid_t pid;

	while ((pid = strtol(next, &next, 10))) {
		char *children;

		if (pid == spared)
			continue;

		/* Read the children first, because the signal may orphan them. */
		children = children_of(pid);
		signal_process(pid, sig);
		signal_trees(children, sig, spared);
	}
	free(list);
}

static void signal_descendants(int sig, pid_t spared)
{
	signal_trees(children_of(getpid()), sig, spared);
}

/* Collect the children that have ended. */
static void reap(struct job *job)
{
	struct job_shared *shared = job->shared;
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG | __WALL)) > 0) {
		if (pid == job->pid) {
			job->pid = 0;
			job->status = status;
		} else if (pid == job->helper) {
			job->helper = 0;
			job->helper_ok = status == 0;
		} else if (pid == shared->release) {
			shared->released = status == 0;
			shared->release = 0;
		}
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
 * Keep @fd open across exec. When its other end closes, the kernel sends SIGKILL in
 * place of SIGIO to @victim, which is a process ID or a negated process group.
 */
static void tie(int fd, pid_t victim)
{
	/* Unlike the original, the duplicate is not close-on-exec. */
	fd = fcntl(fd, F_DUPFD, TETHER_FD_MIN);
	if (fd < 0 || fcntl(fd, F_SETOWN, victim) ||
	    fcntl(fd, F_SETSIG, SIGKILL) || fcntl(fd, F_SETFL, O_ASYNC))
		err(EX_OSERR, "cannot tie the command to gsock");
}

static pid_t fork_or_exit(void)
{
	pid_t pid = fork();

	if (pid < 0)
		err(EX_OSERR, "cannot fork");
	return pid;
}

/* Fork a child that dies with this process. Return its process ID, or 0 in the child. */
static pid_t fork_child(void)
{
	pid_t parent = getpid();
	pid_t pid = fork_or_exit();

	if (!pid)
		follow_parent(parent, SIGKILL);
	return pid;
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

/* ---- the end of a job, in the supervisor or in the front that has survived it ---- */

void job_stop(struct job *job, enum job_reason reason, uint64_t deadline)
{
	struct job_shared *shared = job->shared;
	uint64_t present = shared->deadline;
	int runs = JOB_RUNS;

	/* The deadline comes first, because the other process acts on the reason. */
	while (deadline < present &&
	       !atomic_compare_exchange_weak(&shared->deadline, &present,
					     deadline))
		;

	if (reason == JOB_LOST)
		shared->reason = JOB_LOST;
	else
		atomic_compare_exchange_strong(&shared->reason, &runs, reason);
}

/* A process of gsock has died, which is to be as abrupt for the job. */
static void revoke_grace(struct job *job)
{
	struct job_shared *shared = job->shared;

	job_stop(job, JOB_KILLED, JOB_NO_DEADLINE);
	if (shared->phase <= PHASE_ENDING) {
		shared->phase_end = 0;
		shared->phase = PHASE_ENDING;
	}
}

/* Start the shell of the release command, which waits for trigger_release(). */
static void prepare_release(struct job *job)
{
	char time_left[16];
	char *argv[] = { "/bin/sh",    "-c",	 RELEASE_SCRIPT,
			 "on-release", "killed", time_left,
			 NULL };
	pid_t pid = fork_or_exit();

	if (pid) {
		job->shared->release = pid;
		return;
	}

	/* The shell outlives the other process groups, and keeps the locks until it ends. */
	setpgid(0, 0);
	sprintf(time_left, "%d", job->locks->stop_ms);
	if (fcntl(job->tether[0], F_DUPFD, TETHER_FD_MIN) < 0 ||
	    dup2(job->trigger[0], STDIN_FILENO) < 0 ||
	    setenv("JOB_RELEASE", job->locks->on_release, 1))
		err(EX_OSERR, "cannot prepare the release command");
	exec_child(job, argv);
}

static void trigger_release(struct job *job, uint64_t now)
{
	struct job_shared *shared = job->shared;
	uint64_t end = earlier(shared->deadline, now + job->locks->stop_ms);

	/* Somebody may have killed the shell while it was waiting. */
	if (!shared->release)
		prepare_release(job);
	dprintf(job->trigger[1], "%s %" PRIu64 "\n",
		reason_names[shared->reason], end > now ? end - now : 0);
}

/* Return when the job gets SIGKILL, so that the release command still has its time. */
static uint64_t kill_time(const struct job *job)
{
	uint64_t deadline = job->shared->deadline;

	if (job->locks->on_release)
		deadline -= earlier(deadline, job->locks->stop_ms / 2);
	return earlier(deadline, job->shared->phase_end);
}

/*
 * Kill the descendants but @spared if @when has come, and return the time until the next
 * call. SIGKILL is repeated, because a process may fork while the tree is being read.
 */
static int kill_when_due(const struct job *job, uint64_t when, pid_t spared)
{
	uint64_t now = job_now(job);

	if (now < when)
		return earlier(when - now, INT_MAX);

	signal_descendants(SIGKILL, spared);
	job->shared->unkillable = kill_denied;
	return KILL_AGAIN_MS;
}

/*
 * Take the next step towards the end of a job that has a reason to end. Return the time
 * until the next call, unless a child ends earlier, or 0 when no process is left.
 */
static int end_step(struct job *job)
{
	struct job_shared *shared = job->shared;
	uint64_t now = job_now(job);

	if (shared->phase == PHASE_RUNNING) {
		shared->phase_end = now + job->grace_ms;
		shared->phase = PHASE_ENDING;

		/* A process that is stopped could not handle SIGTERM. */
		signal_descendants(SIGTERM, shared->release);
		signal_descendants(SIGCONT, shared->release);
	}

	if (shared->phase == PHASE_ENDING) {
		if (has_children(shared->release))
			return kill_when_due(job, kill_time(job),
					     shared->release);

		/* A late release is better than none, so the deadline does not cut it short. */
		shared->phase_end = now + job->locks->stop_ms + job->grace_ms;
		if (job->locks->on_release)
			trigger_release(job, now);
		shared->phase = PHASE_RELEASING;
	}

	if (!has_children(0)) {
		shared->phase = PHASE_DONE;
		return 0;
	}

	/* What the release command has left behind is killed at once. */
	return kill_when_due(job, shared->release ? shared->phase_end : 0, 0);
}

static void clean_up(struct job *job)
{
	if (job->locks->cleanup)
		job->locks->cleanup(job->locks, job_released(job));
}

/* When process 1 exits, the kernel kills its whole PID namespace, whatever the users. */
static bool must_end_container(const struct job *job)
{
	return job->front == 1 && job->shared->unkillable;
}

/* ---- the supervisor ---- */

static bool front_is_alive(const struct job *job)
{
	return getppid() == job->front;
}

/* SIGCONT continues a front that is stopped, and ends the current step of its loop. */
static void wake_front(const struct job *job)
{
	if (front_is_alive(job))
		kill(job->front, SIGCONT);
}

/*
 * The job inherits the tether, so the locks last while any of its processes has that
 * descriptor. When the supervisor's end closes, the kernel kills the job's process group.
 * If that is the group of gsock's caller, which must survive, it kills only the command.
 */
static void start_command(struct job *job)
{
	bool in_callers_group = job->terminal && job->group != job->front;

	job->pid = fork_child();
	if (job->pid)
		return;

	/* To use the terminal, the command has to stay in the caller's group. */
	if (!job->terminal)
		setpgid(0, 0);
	tie(job->tether[0], in_callers_group ? getpid() : -getpgrp());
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

static bool has_lost_lock(const struct job_locks *locks)
{
	unsigned int i;

	for (i = 0; i < locks->n; i++) {
		struct pollfd sock = { locks->fds[i], POLLRDHUP };

		if (poll(&sock, 1, 0) > 0 && (sock.revents & POLLRDHUP))
			return true;
	}
	return false;
}

/* Wait for a signal for up to @timeout_ms. Return it, or -1. */
static int await_signal(int timeout_ms)
{
	struct timespec timeout = { timeout_ms / 1000,
				    timeout_ms % 1000 * 1000000 };
	sigset_t all;

	sigfillset(&all);
	return sigtimedwait(&all, NULL, &timeout);
}

/* Return whether the job is over, now that the signal @sig has been handled. */
static bool command_has_ended(const struct job *job, bool was_running, int sig)
{
	if (job->pid)
		return false;
	if (!has_children(job->shared->release))
		return true;

	/* The daemons of a command that has succeeded carry on in its place. */
	if (was_running)
		return job->status != 0 || job->stopping;

	/* The terminal's SIGINT may not reach those daemons, so it ends the job. */
	return sig == SIG_TERMINAL_INT;
}

/* Wait for a signal, pass it on, and record any reason for ending the job. */
static void supervise_step(struct job *job, int timeout_ms)
{
	bool was_running = job->pid != 0;
	int sig = await_signal(timeout_ms);

	if (is_forwarded(sig) && job->shared->phase != PHASE_RELEASING)
		signal_children(sig, job->shared->release);
	if (sig == SIGTERM || sig == SIGINT || sig == SIG_TERMINAL_INT)
		job->stopping = sig;

	if (has_lost_lock(job->locks))
		job_stop(job, JOB_LOST, job->locks->deadline(job->locks));
	if (!front_is_alive(job))
		revoke_grace(job);

	reap(job);
	if (!job_reason(job) && command_has_ended(job, was_running, sig)) {
		job_stop(job, job->stopping ? JOB_STOPPED : JOB_EXITED,
			 JOB_NO_DEADLINE);
		wake_front(job);
	}
}

/* The main function of the supervisor. */
static __attribute__((noreturn)) void supervise(struct job *job)
{
	const struct job_locks *locks = job->locks;
	int timeout_ms = 0;
	unsigned int i;
	sigset_t all;

	sigfillset(&all);
	sigprocmask(SIG_BLOCK, &all, NULL);

	/* Adopt the orphans of the job, and wake up if the front dies. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	follow_parent(job->front, SIGCONT);

	/*
	 * Have the kernel report the loss of a lock directly to this process, because job
	 * control can stop the front again and again. Of all signals, only SIGCONT also
	 * wakes a supervisor that is stopped (L3).
	 */
	for (i = 0; i < locks->n; i++)
		if (gsock_set_suspend_signal(locks->fds[i], SIGCONT))
			err(EX_OSERR, "cannot tie the command to its locks");

	if (locks->on_release)
		prepare_release(job);
	start_command(job);

	/* A signal to the caller's process group must not kill both processes of gsock. */
	setpgid(0, 0);
	rename_supervisor(job->cmd->command);

	/* The first step does not wait, because a lock may have been lost already. */
	do {
		supervise_step(job, timeout_ms);
		timeout_ms = job_reason(job) ? end_step(job) : INT_MAX;
		if (must_end_container(job))
			wake_front(job);
	} while (timeout_ms);

	if (!front_is_alive(job))
		clean_up(job);

	/* Disarm the tether, or this exit would kill the process group of the job. */
	fcntl(job->tether[0], F_SETFL, 0);

	/* A front that stayed stopped would keep the locks. */
	wake_front(job);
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

void job_init(struct job *job, struct cmd *cmd, int min_grace_ms)
{
	int grace_ms = GRACE_DEFAULT_MS;
	char path[64];

	if (grace_ms < min_grace_ms)
		grace_ms = min_grace_ms;

	*job = (struct job){
		.cmd = cmd,
		.grace_ms = cmd_time(cmd, "grace", grace_ms),
		.front = getpid(),
		.group = getpgrp(),
		.terminal = has_terminal(),
	};

	job->shared = mmap(NULL, sizeof(*job->shared), PROT_READ | PROT_WRITE,
			   MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (job->shared == MAP_FAILED)
		err(EX_OSERR, "cannot supervise a command");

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

void job_start_helper(struct job *job, const char *script)
{
	char *argv[] = { "/bin/sh", "-c", (char *)script, NULL };
	int tether[2];

	if (pipe2(tether, O_CLOEXEC))
		err(EX_OSERR, "cannot run a check");

	job->helper = fork_child();
	if (!job->helper) {
		setpgid(0, 0);
		tie(tether[0], -getpid());
		exec_child(job, argv);
	}

	/* The child does this too, but the group may be killed before then. */
	setpgid(job->helper, job->helper);
	job->helper_group = job->helper;
	job->helper_tether = tether[1];
	close(tether[0]);
}

void job_catch_helper(struct job *job)
{
	sigset_t mask = job->mask;

	/* cmd_catch() also blocks the signals that were caught for an earlier job. */
	cmd_catch(job->cmd, SIGCHLD);
	sigaddset(&mask, SIGCHLD);
	sigprocmask(SIG_SETMASK, &mask, NULL);
}

void job_step_helper(struct job *job, int timeout_ms)
{
	cmd_step(job->cmd, timeout_ms);
	reap(job);
}

void job_end_helper(struct job *job)
{
	if (!job->helper_group)
		return;

	kill(-job->helper_group, SIGKILL);
	close(job->helper_tether);
	job->helper_group = 0;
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

void job_catch_signals(struct job *job)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(forwarded); i++)
		cmd_catch(job->cmd, forwarded[i]);
	cmd_catch(job->cmd, SIGCHLD);
	cmd_catch(job->cmd, SIGCONT);
	/* The supervisor must have this blocked from its start. */
	cmd_catch(job->cmd, SIG_TERMINAL_INT);
}

void job_start(struct job *job, struct job_locks *locks)
{
	static struct job_locks no_locks;

	job->locks = locks ?: &no_locks;
	*job->shared = (struct job_shared){ .deadline = JOB_NO_DEADLINE };
	job_catch_signals(job);

	send_sockets(job, job->locks->fds, job->locks->n);
	if (pipe2(job->trigger, O_CLOEXEC))
		err(EX_OSERR, "cannot supervise a command");

	job->pid = fork_or_exit();
	if (!job->pid)
		supervise(job);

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

	if (!job->pid)
		return;

	/* The terminal signals the command too, which must not get the signal twice. */
	if (from_terminal && sig == SIGQUIT)
		return;

	if (from_terminal && sig == SIGINT)
		kill(job->pid, SIG_TERMINAL_INT);
	else if (is_forwarded(sig))
		kill(job->pid, sig);
}

/* Return the shorter of the timeout @timeout_ms, which may be -1, and @limit_ms. */
static int limit_timeout(int timeout_ms, int limit_ms)
{
	return timeout_ms >= 0 && timeout_ms < limit_ms ? timeout_ms : limit_ms;
}

/* Finish a job of which no process is left. */
static void finish(struct job *job)
{
	job_end_helper(job);
	clean_up(job);

	/* Disarm the tether, which a supervisor that was killed has not done. */
	fcntl(job->tether[0], F_SETFL, 0);
	close(job->tether[0]);
	close(job->tether[1]);
	close(job->trigger[0]);
	close(job->trigger[1]);
}

static __attribute__((noreturn)) void end_container(struct job *job)
{
	clean_up(job);
	warnx("cannot kill the command, so ending the container: give it "
	      "CAP_KILL");
	_exit(job_reason(job) == JOB_LOST ? EX_TEMPFAIL : EX_OSERR);
}

bool job_step(struct job *job, int timeout_ms)
{
	int sig;

	/* Somebody may keep stopping the supervisor, and SIGSTOP discards a SIGCONT. */
	if (job_reason(job)) {
		if (job->pid)
			kill(job->pid, SIGCONT);
		timeout_ms = limit_timeout(timeout_ms, CONTINUE_AGAIN_MS);
	}

	sig = cmd_step(job->cmd, timeout_ms);
	if (sig == SIGTERM || sig == SIGINT)
		job->stopping = sig;
	forward_signal(job, sig);

	if (must_end_container(job))
		end_container(job);

	reap(job);
	if (job->pid)
		return true;

	/* A supervisor that has died, or has failed early, has left the job to the front. */
	if (job->shared->phase != PHASE_DONE) {
		revoke_grace(job);
		if (end_step(job))
			return true;
	}

	finish(job);
	return false;
}

enum job_reason job_reason(const struct job *job)
{
	return job->shared->reason;
}

bool job_released(const struct job *job)
{
	return !job->locks->on_release || job->shared->released;
}

void job_reset(struct job *job)
{
	job->shared->reason = JOB_RUNS;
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
