// SPDX-License-Identifier: MIT
/*
 * Divide periodic jobs among the members of a group, so that none runs twice.
 *
 *	cc scheduler.c -o scheduler $(pkg-config --cflags --libs gsock)
 *	./scheduler GROUP PERIOD_MS
 *
 * The rule: act on a message, not on a view and a clock. The oldest member announces
 * each period, and a member runs its share of the jobs when it reads the announcement.
 * "Dividing work among the members" in group-examples(7) states the guarantees.
 */
#include <endian.h>
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <gsock.h>

#define EVENTS (GROUP_EV_VIEW | GROUP_EV_SUSPENDED | GROUP_EV_RESUMED)
#define JOBS 12
/* The clocks of any two hosts must differ by less than this. */
#define CLOCK_SKEW_MS 1000

/**
 * struct worker - the state of this process
 * @fd: its socket
 * @period_ms: the length of a period, which must be the same for all members
 * @view: the last view that it has read
 * @members: the size of that view, or 0 while the process is joining or rejoining
 * @rank: its place in that view
 * @announced: the last period that any member may have announced
 *
 * Periods are numbered from 1970. An announcement is such a number, in 8 bytes of
 * network byte order.
 */
struct worker {
	int fd;
	int period_ms;
	struct group_view_id view;
	unsigned int members;
	unsigned int rank;
	uint64_t announced;
};

/* Exit if @result is a negative errno, and otherwise return it. */
static int check(int result, const char *action)
{
	if (result < 0)
		errx(1, "cannot %s: %s", action, strerror(-result));
	return result;
}

static uint64_t now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec * UINT64_C(1000) + now.tv_nsec / 1000000;
}

/* Put your work here. If it takes long, pass it to another thread. */
static void run_job(uint64_t period, unsigned int job)
{
	printf("period %" PRIu64 " job %u\n", period, job);
}

static void run_share(const struct worker *self, uint64_t period)
{
	for (unsigned int job = self->rank; job < JOBS; job += self->members)
		run_job(period, job);
}

static void note_announced(struct worker *self, uint64_t period)
{
	if (period > self->announced)
		self->announced = period;
}

/* As the oldest member, announce the current period unless somebody has. */
static void announce(struct worker *self)
{
	uint64_t period = now_ms() / self->period_ms;
	uint64_t message = htobe64(period);

	if (!self->members || self->rank != 0 || period <= self->announced)
		return;

	/* After a failure, the next event or period brings another attempt. */
	if (!gsock_send_in_view(self->fd, &self->view, &message,
				sizeof(message), GROUP_ORDER_SAFE,
				MSG_DONTWAIT))
		note_announced(self, period);
}

static void handle_message(struct worker *self, const void *data, size_t len)
{
	uint64_t message;

	if (len != sizeof(message))
		return;
	memcpy(&message, data, sizeof(message));

	note_announced(self, be64toh(message));
	run_share(self, be64toh(message));
}

static void handle_event(struct worker *self, const struct group_event *ev)
{
	if (ev->type == GROUP_EV_RESUMED &&
	    ev->resumed == GROUP_RESUMED_REJOINED)
		self->members = 0;
	if (ev->type != GROUP_EV_VIEW)
		return;

	/* A new member has missed the announcements up to now, on any clock. */
	if (!self->members)
		note_announced(self,
			       (now_ms() + CLOCK_SKEW_MS) / self->period_ms);

	self->view = ev->view;
	self->members = ev->members;
	self->rank = ev->rank;
}

static void receive(struct worker *self, struct gsock_rx *rx)
{
	int kind = check(gsock_recv(self->fd, rx, 0), "receive");
	const void *data;
	size_t len;

	if (kind == GSOCK_END)
		errx(1, "no longer a member");
	if (kind == GSOCK_EVENT) {
		handle_event(self, gsock_rx_event(rx));
		return;
	}

	data = gsock_rx_data(rx, &len);
	handle_message(self, data, len);
}

int main(int argc, char **argv)
{
	struct worker self = {};
	struct gsock_rx *rx;

	if (argc == 3)
		self.period_ms = atoi(argv[2]);
	if (self.period_ms <= 0)
		errx(2, "usage: scheduler GROUP PERIOD_MS");
	setlinebuf(stdout);

	check(gsock_rx_new(&rx, 0), "allocate a buffer");
	self.fd = check(gsock_open(SOCK_CLOEXEC), "open a socket");
	check(gsock_set_events(self.fd, EVENTS), "subscribe");
	check(gsock_join(self.fd, argv[1]), "join");

	for (;;) {
		int rest_ms = self.period_ms - now_ms() % self.period_ms;

		announce(&self);
		if (gsock_poll(self.fd, POLLIN, rest_ms) != -ETIMEDOUT)
			receive(&self, rx);
	}
}
