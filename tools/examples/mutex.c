// SPDX-License-Identifier: GPL-2.0
/*
 * Three textbook algorithms for mutual exclusion, and what they cost in messages.
 *
 *	cc mutex.c -o mutex $(pkg-config --cflags --libs gsock)
 *	./mutex coordinator|token|timestamp|none GROUP PROCESSES ENTRIES FILE
 *
 * Start PROCESSES copies. Each enters the critical section ENTRIES times, and appends
 * two equal lines to FILE there. With "none", the pairs get mixed up.
 *
 *	coordinator	The oldest member queues the requests: 3 messages per entry.
 *	token		A token circles the members (Le Lann, 1977): 1 message per entry
 *			if all compete, and more when they do not.
 *	timestamp	A member enters when all others have agreed, and the older of two
 *			requests wins (Ricart and Agrawala, 1981): 2 (n - 1) messages.
 *
 * As published, none survives the failure of a process, and this program then stops.
 * gsock-lock(1) does survive it and sends no message, because the view is its queue.
 */
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <gsock.h>

#define PROCESSES_MAX 64

enum type { REQUEST, GRANT, RELEASE, DONE };

/* @num is the timestamp of a REQUEST. */
struct message {
	uint32_t type;
	uint32_t from;
	uint32_t num;
};

static struct sockaddr_group member[PROCESSES_MAX];
static unsigned int processes, self, entries_left, sent;
static int fd, file;

static void tell(unsigned int to, enum type type, uint32_t num)
{
	struct message m = { htonl(type), htonl(self), htonl(num) };
	int ret;

	if (type == DONE)
		ret = gsock_send(fd, &m, sizeof(m), GROUP_ORDER_FIFO, 0);
	else
		ret = gsock_send_to(fd, &member[to], &m, sizeof(m),
				    GROUP_ORDER_FIFO, 0);
	/* The token may be passed to a member that has finished. */
	if (ret && ret != -EHOSTUNREACH)
		errx(1, "cannot send: %s", strerror(-ret));
	sent += type != DONE;
}

static void critical_section(void)
{
	dprintf(file, "%u.%u\n", self, entries_left);
	usleep(5000);
	dprintf(file, "%u.%u\n", self, entries_left);
	entries_left--;
}

/* Each algorithm is called with NULL at the start, and then with each message. */

static void coordinator(const struct message *m)
{
	static unsigned int queue[PROCESSES_MAX], head, tail;

	if (!m || m->type == GRANT) {
		if (m) {
			critical_section();
			tell(0, RELEASE, 0);
		}
		if (entries_left)
			tell(0, REQUEST, 0);
	} else if (m->type == REQUEST) {
		queue[tail++ % PROCESSES_MAX] = m->from;
		if (tail - head == 1)
			tell(m->from, GRANT, 0);
	} else if (++head != tail) {
		tell(queue[head % PROCESSES_MAX], GRANT, 0);
	}
}

static void token(const struct message *m)
{
	/* The oldest member creates the token. */
	if (!m && self)
		return;
	if (entries_left)
		critical_section();
	tell((self + 1) % processes, GRANT, 0);
}

static void timestamp(const struct message *m)
{
	static uint32_t clock, mine, missing;
	static char deferred[PROCESSES_MAX];
	unsigned int i;

	if (m && m->type == REQUEST) {
		clock = m->num > clock ? m->num : clock;
		deferred[m->from] =
			missing &&
			(mine != m->num ? mine < m->num : self < m->from);
		if (!deferred[m->from])
			tell(m->from, GRANT, 0);
		return;
	}
	if (m && --missing)
		return;
	if (m)
		critical_section();
	mine = ++clock;
	for (i = 0; i < processes; i++) {
		if (deferred[i])
			tell(i, GRANT, 0);
		deferred[i] = 0;
		if (entries_left && i != self) {
			tell(i, REQUEST, mine);
			missing++;
		}
	}
}

static void none(const struct message *m)
{
	while (!m && entries_left)
		critical_section();
}

/* Wait until all processes have joined, and note their addresses. */
static void gather(struct gsock_rx *rx)
{
	const struct group_member *m = NULL;
	unsigned int n = 0;

	while (!m || n != processes) {
		if (gsock_recv(fd, rx, 0) <= 0)
			errx(1, "cannot join");
		m = gsock_rx_members(rx, &n);
	}
	self = gsock_rx_event(rx)->rank;
	while (n--)
		gsock_member_addr(fd, &m[n], &member[n]);
}

static struct message receive(struct gsock_rx *rx)
{
	struct message m;
	unsigned int n;
	size_t len;

	do {
		if (gsock_recv(fd, rx, 0) <= 0 || gsock_rx_members(rx, &n))
			errx(1, "the membership has changed");
	} while (gsock_rx_event(rx));

	memcpy(&m, gsock_rx_data(rx, &len), sizeof(m));
	m = (struct message){ ntohl(m.type), ntohl(m.from), ntohl(m.num) };
	if (len != sizeof(m) || m.type > DONE || m.from >= processes)
		errx(1, "invalid message");
	return m;
}

/* Run the algorithm, and serve the others until all have finished. */
static void run(void (*algorithm)(const struct message *m), struct gsock_rx *rx)
{
	unsigned int done = 0, announced = 0;
	struct message m;

	algorithm(NULL);
	while (done < processes) {
		if (!entries_left && !announced++)
			tell(0, DONE, 0);
		m = receive(rx);
		if (m.type == DONE)
			done++;
		else
			algorithm(&m);
	}
}

int main(int argc, char **argv)
{
	static const struct {
		const char *name;
		void (*run)(const struct message *m);
	} algorithms[] = { { "coordinator", coordinator },
			   { "token", token },
			   { "timestamp", timestamp },
			   { "none", none },
			   {} },
	  *a = algorithms;
	struct gsock_rx *rx;
	int entries = 0;

	if (argc == 6) {
		while (a->name && strcmp(a->name, argv[1]))
			a++;
		processes = atoi(argv[3]);
		entries = atoi(argv[4]);
	}
	if (!a->name || processes < 2 || processes > PROCESSES_MAX ||
	    entries < 1)
		errx(2, "usage: mutex coordinator|token|timestamp|none GROUP "
			"PROCESSES ENTRIES FILE");
	entries_left = entries;
	file = open(argv[5], O_WRONLY | O_APPEND | O_CREAT, 0644);
	if (file < 0)
		err(1, "%s", argv[5]);
	fd = gsock_open(0);
	if (fd < 0 || gsock_rx_new(&rx, 0) ||
	    gsock_set_events(fd, GROUP_EV_VIEW) || gsock_join(fd, argv[2]))
		errx(1, "cannot join");
	gather(rx);
	run(a->run, rx);
	printf("%u messages sent, %d entries\n", sent, entries);
	return 0;
}
