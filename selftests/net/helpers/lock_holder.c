// SPDX-License-Identifier: GPL-2.0
/*
 * lock_holder GROUP: hold a lock while this is the first member of GROUP. Print
 * "acquired" and "released" with the monotonic time in microseconds, and the
 * kind of each resumption. Only GROUP_SUSPEND_SIGNAL releases the lock.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <poll.h>
#include <time.h>
#include <unistd.h>
#include <gsock.h>

static void set_held(int now)
{
	static int held;
	struct timespec t;

	if (held == now)
		return;
	held = now;
	clock_gettime(CLOCK_MONOTONIC, &t);
	printf("%s %lld\n", held ? "acquired" : "released",
	       t.tv_sec * 1000000LL + t.tv_nsec / 1000);
}

static void handle(const struct group_event *ev)
{
	static int first;

	if (ev->type == GROUP_EV_VIEW) {
		first = ev->rank == 0;
		printf("rank %u of %u\n", ev->rank, ev->members);
	} else if (ev->type == GROUP_EV_SUSPENDED) {
		return;
	} else {
		first &= ev->resumed != GROUP_RESUMED_REJOINED;
		printf("resumed: %s\n", gsock_resumed_name(ev->resumed));
	}
	set_held(first);
}

int main(int argc, char **argv)
{
	struct pollfd p[2] = { { .events = POLLIN }, { .events = POLLIN } };
	struct signalfd_siginfo info;
	struct gsock_rx *rx;
	sigset_t set;
	int fd, err;

	if (argc != 2)
		return 2;
	setvbuf(stdout, NULL, _IOLBF, 0);
	sigemptyset(&set);
	sigaddset(&set, SIGUSR1);
	sigprocmask(SIG_BLOCK, &set, NULL);
	fd = gsock_open(0);
	p[0].fd = signalfd(-1, &set, 0);
	p[1].fd = fd;

	err = gsock_set_suspend_signal(fd, SIGUSR1);
	if (err) {
		fprintf(stderr, "lock_holder: %s\n", strerror(-err));
		return 1;
	}

	if (gsock_rx_new(&rx, 0) ||
	    gsock_set_events(fd, GROUP_EV_VIEW | GROUP_EV_SUSPENDED | GROUP_EV_RESUMED) ||
	    gsock_join(fd, argv[1])) {
		perror("lock_holder");
		return 1;
	}
	while (poll(p, 2, -1) > 0) {
		if (p[0].revents && read(p[0].fd, &info, sizeof(info)) > 0)
			set_held(0);
		else if (gsock_recv(fd, rx, 0) > 0 && gsock_rx_event(rx))
			handle(gsock_rx_event(rx));
		else
			break;
	}
	return 1;
}
