// SPDX-License-Identifier: GPL-2.0
/*
 * Leader election with fencing: only the leader writes to a shared disk.
 *
 *	cc leader.c -o leader $(pkg-config --cflags --libs gsock)
 *	./leader GROUP NAME DISK
 *
 * The first member of a view is the leader; all members agree on that without
 * exchanging messages. If its node is cut off, the leader reads GROUP_EV_SUSPENDED
 * before the others get a view without it, so there are never two leaders.
 *
 * But a leader can be paused just before a write, and resume after it has been
 * replaced. The view id therefore serves as a fencing token: the disk stores the view
 * of the latest write, and rejects writes from earlier views.
 * In this example the disk is a file.
 */
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>
#include <gsock.h>

#define EVENTS (GROUP_EV_VIEW | GROUP_EV_SUSPENDED | GROUP_EV_RESUMED)

/* The contents of the disk: the view and the name of the last writer. */
struct block {
	struct group_view_id view;
	char name[32];
};

static int earlier(const struct group_view_id *a, const struct group_view_id *b)
{
	return a->epoch != b->epoch ? a->epoch < b->epoch : a->seq < b->seq;
}

/*
 * Compare the token and write, atomically. Real storage does this with a reservation
 * or a conditional write. Return 0 if the write is rejected.
 */
static int disk_write(const char *path, const struct block *new)
{
	int fd = open(path, O_RDWR | O_CREAT, 0644), done = 0;
	struct block old = {};

	if (fd < 0 || flock(fd, LOCK_EX))
		return 0;
	if (pread(fd, &old, sizeof(old), 0) < 0 ||
	    !earlier(&new->view, &old.view))
		done = pwrite(fd, new, sizeof(*new), 0) == sizeof(*new);
	close(fd);
	return done;
}

int main(int argc, char **argv)
{
	int fd = gsock_open(0), first = 0, may_lead = 0, leads = 0;
	struct pollfd p = { .fd = fd, .events = POLLIN };
	struct block block = {};
	struct gsock_rx *rx;

	if (argc != 4)
		return fprintf(stderr, "usage: leader GROUP NAME DISK\n"), 2;
	setvbuf(stdout, NULL, _IOLBF, 0);
	snprintf(block.name, sizeof(block.name), "%s", argv[2]);
	if (fd < 0 || gsock_rx_new(&rx, 0) ||
	    gsock_set_events(fd, EVENTS) ||
	    gsock_join(fd, argv[1]))
		return perror("leader"), 1;
	for (;;) {
		const struct group_event *ev;

		/* Lead only while no event is pending: one may end the term. */
		if (!poll(&p, 1, leads ? 200 : may_lead ? 0 : -1)) {
			if (!leads)
				printf("%s leads\n", argv[2]);
			leads = disk_write(argv[3], &block);
			if (!leads) {
				printf("refused: there is a later leader\n");
				first = 0;
				may_lead = 0;
			}
			continue;
		}
		if (gsock_recv(fd, rx, 0) <= 0)
			return 1;
		ev = gsock_rx_event(rx);
		/* Skip messages, and events that this program does not know. */
		if (!ev || !(ev->type & EVENTS))
			continue;
		if (ev->type == GROUP_EV_VIEW) {
			block.view = ev->view;
			first = ev->rank == 0;
		}
		/* This member was excluded, so its old rank is obsolete. */
		if (ev->type == GROUP_EV_RESUMED &&
		    ev->resumed == GROUP_RESUMED_REJOINED)
			first = 0;
		may_lead = first && ev->type != GROUP_EV_SUSPENDED;
		if (!may_lead) {
			leads = 0;
			printf("%s follows\n", argv[2]);
		}
	}
}
