// SPDX-License-Identifier: MIT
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
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>
#include <gsock.h>

#define EVENTS (GROUP_EV_VIEW | GROUP_EV_SUSPENDED | GROUP_EV_RESUMED)
#define WRITE_INTERVAL_MS 200

/* The contents of the disk: the view and the name of the last writer. */
struct block {
	struct group_view_id view;
	char name[32];
};

/**
 * struct member - the state of this process
 * @name: its name
 * @disk: the path of the disk
 * @block: what it writes as the leader, with the id of its current view
 * @first: it is the first member of that view
 * @may_lead: it is @first, and is not suspended
 * @leads: it has begun to write
 */
struct member {
	const char *name;
	const char *disk;
	struct block block;
	bool first;
	bool may_lead;
	bool leads;
};

static bool earlier(const struct group_view_id *a,
		    const struct group_view_id *b)
{
	if (a->epoch != b->epoch)
		return a->epoch < b->epoch;
	return a->seq < b->seq;
}

/*
 * Compare the token and write, atomically. Real storage does this with a reservation
 * or a conditional write. Return false if the write is rejected.
 */
static bool disk_write(const char *path, const struct block *new)
{
	struct block old = {};
	bool written = false;
	int fd;

	fd = open(path, O_RDWR | O_CREAT, 0644);
	if (fd < 0)
		return false;

	/* A disk that cannot be read may hold a later token. */
	if (flock(fd, LOCK_EX) == 0 && pread(fd, &old, sizeof(old), 0) >= 0 &&
	    !earlier(&new->view, &old.view))
		written = pwrite(fd, new, sizeof(*new), 0) == sizeof(*new);

	close(fd);
	return written;
}

/* Write to the disk once. If the disk refuses, step down until the next view. */
static void lead(struct member *self)
{
	if (!self->leads)
		printf("%s leads\n", self->name);

	self->leads = disk_write(self->disk, &self->block);
	if (!self->leads) {
		printf("refused: there is a later leader\n");
		self->first = false;
		self->may_lead = false;
	}
}

static void handle_event(struct member *self, const struct group_event *ev)
{
	if (ev->type == GROUP_EV_VIEW) {
		self->block.view = ev->view;
		self->first = ev->rank == 0;
	}

	/* This member was excluded, so its old rank is obsolete. */
	if (ev->type == GROUP_EV_RESUMED &&
	    ev->resumed == GROUP_RESUMED_REJOINED)
		self->first = false;

	self->may_lead = self->first && ev->type != GROUP_EV_SUSPENDED;
	if (!self->may_lead) {
		self->leads = false;
		printf("%s follows\n", self->name);
	}
}

/* Return the milliseconds until the next write, or -1 if none is planned. */
static int next_write_ms(const struct member *self)
{
	if (self->leads)
		return WRITE_INTERVAL_MS;
	return self->may_lead ? 0 : -1;
}

/* Return a socket that is a member of @group, or a negative errno. */
static int join(const char *group)
{
	int fd = gsock_open(0);
	int err;

	if (fd < 0)
		return fd;

	err = gsock_set_events(fd, EVENTS);
	if (!err)
		err = gsock_join(fd, group);
	if (err) {
		close(fd);
		return err;
	}
	return fd;
}

int main(int argc, char **argv)
{
	struct member self = {};
	struct gsock_rx *rx;
	int fd, err;

	if (argc != 4) {
		fprintf(stderr, "usage: leader GROUP NAME DISK\n");
		return 2;
	}
	self.name = argv[2];
	self.disk = argv[3];
	snprintf(self.block.name, sizeof(self.block.name), "%s", self.name);
	setvbuf(stdout, NULL, _IOLBF, 0);

	fd = join(argv[1]);
	err = fd < 0 ? fd : gsock_rx_new(&rx, 0);
	if (err) {
		fprintf(stderr, "leader: %s\n", strerror(-err));
		return 1;
	}

	for (;;) {
		struct pollfd pollfd = { .fd = fd, .events = POLLIN };
		const struct group_event *ev;

		/* Lead only while no event is pending: one may end the term. */
		if (poll(&pollfd, 1, next_write_ms(&self)) == 0) {
			lead(&self);
			continue;
		}

		if (gsock_recv(fd, rx, 0) <= 0)
			return 1;

		/* Skip messages, and events that this program does not know. */
		ev = gsock_rx_event(rx);
		if (ev && (ev->type & EVENTS))
			handle_event(&self, ev);
	}
}
