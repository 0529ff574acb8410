// SPDX-License-Identifier: GPL-2.0
/*
 * Run a command on a disk whose syncs can be made slow.
 *
 *	slow_sync [-w] FILE COMMAND...
 *
 * Each fsync() and fdatasync() of COMMAND takes so many more milliseconds as FILE says at
 * that moment, or none if there is no FILE. COMMAND keeps the process ID. The calls are
 * intercepted with seccomp_unotify(2), so this also works for static programs and for Go.
 * With -w, one pwrite() in WRITES_PER_DELAY is delayed instead, as when the kernel throttles
 * a process that dirties pages faster than the disk takes them.
 */
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <linux/filter.h>
#include <linux/seccomp.h>

#define WRITES_PER_DELAY 800

static bool delays_writes;

/* Return a descriptor that reports two system calls of this process, which then waits. */
static int intercept(int call, int other_call)
{
	struct sock_filter filter[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
			 offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 2, 0),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, other_call, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
	};
	struct sock_fprog program = { sizeof(filter) / sizeof(*filter), filter };
	/* As with a real disk, only a fatal signal interrupts the wait. */
	int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER |
		    SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
	int fd;

	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
		err(1, "prctl");
	fd = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
	if (fd < 0)
		err(1, "seccomp");
	return fd;
}

static unsigned int delay_ms(const char *path)
{
	FILE *file = fopen(path, "r");
	unsigned int ms;

	if (!file)
		return 0;
	if (fscanf(file, "%u", &ms) != 1)
		ms = 0;
	fclose(file);
	return ms;
}

static void delay_next_call(int listener, const char *path)
{
	struct seccomp_notif_resp response = {
		.flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE,
	};
	struct seccomp_notif request = {};
	static unsigned int writes;
	unsigned int ms;

	/* Either call fails with ENOENT if the caller has been interrupted or killed. */
	if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &request)) {
		if (errno != ENOENT && errno != EINTR)
			err(1, "cannot receive a notification");
		return;
	}

	ms = delay_ms(path);
	if (ms && (!delays_writes || ++writes % WRITES_PER_DELAY == 0))
		usleep(ms * 1000);

	response.id = request.id;
	if (ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &response) &&
	    errno != ENOENT)
		err(1, "cannot reply to a notification");
}

int main(int argc, char **argv)
{
	pid_t command = getpid(), child;
	int listener;

	delays_writes = argc > 1 && !strcmp(argv[1], "-w");
	if (delays_writes) {
		argc--;
		argv++;
	}
	if (argc < 3)
		errx(2, "usage: slow_sync [-w] FILE COMMAND...");

	if (delays_writes)
		listener = intercept(SYS_pwrite64, SYS_pwritev);
	else
		listener = intercept(SYS_fsync, SYS_fdatasync);
	child = fork();
	if (child < 0)
		err(1, "fork");
	if (child) {
		close(listener);
		execvp(argv[2], argv + 2);
		err(127, "%s", argv[2]);
	}

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	while (getppid() == command)
		delay_next_call(listener, argv[1]);
	return 0;
}
