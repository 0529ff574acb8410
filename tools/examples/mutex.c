// SPDX-License-Identifier: MIT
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
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <gsock.h>

#define PROCESSES_MAX 64
/* The rank of the oldest member. */
#define OLDEST 0

enum type { REQUEST, GRANT, RELEASE, DONE };

/* @from is the rank of the sender, and @num is the timestamp of a REQUEST. */
struct message {
	uint32_t type;
	uint32_t from;
	uint32_t num;
};

/* @start runs once all have joined. @handle gets each message but DONE. */
struct algorithm {
	const char *name;
	void (*start)(void);
	void (*handle)(const struct message *m);
};

static struct sockaddr_group member[PROCESSES_MAX]; /* indexed by rank */
static unsigned int processes;
static unsigned int self; /* the rank of this process */
static unsigned int entries_left;
static unsigned int sent; /* messages of the algorithm */
static int fd, file;

static void check_sent(int ret)
{
	/* The token may be passed to a member that has finished. */
	if (ret && ret != -EHOSTUNREACH)
		errx(1, "cannot send: %s", strerror(-ret));
}

static void send_to(unsigned int to, enum type type, uint32_t num)
{
	struct message m = { htonl(type), htonl(self), htonl(num) };

	check_sent(gsock_send_to(fd, &member[to], &m, sizeof(m),
				 GROUP_ORDER_FIFO, 0));
	sent++;
}

static void announce_done(void)
{
	struct message m = { htonl(DONE), htonl(self), 0 };

	check_sent(gsock_send(fd, &m, sizeof(m), GROUP_ORDER_FIFO, 0));
}

static void critical_section(void)
{
	dprintf(file, "%u.%u\n", self, entries_left);
	usleep(5000);
	dprintf(file, "%u.%u\n", self, entries_left);
	entries_left--;
}

/* ---- coordinator ---- */

static void coordinator_request(void)
{
	if (entries_left)
		send_to(OLDEST, REQUEST, 0);
}

static void coordinator_handle(const struct message *m)
{
	/* The coordinator's ring buffer of requests. The holder is at its head. */
	static unsigned int queue[PROCESSES_MAX], head, tail;

	switch (m->type) {
	case REQUEST:
		queue[tail++ % PROCESSES_MAX] = m->from;
		if (tail - head == 1)
			send_to(m->from, GRANT, 0);
		break;
	case GRANT:
		critical_section();
		send_to(OLDEST, RELEASE, 0);
		coordinator_request();
		break;
	case RELEASE:
		head++;
		if (head != tail)
			send_to(queue[head % PROCESSES_MAX], GRANT, 0);
		break;
	}
}

/* ---- token ---- */

static void token_use(void)
{
	if (entries_left)
		critical_section();
	send_to((self + 1) % processes, GRANT, 0);
}

/* The oldest member creates the token. */
static void token_start(void)
{
	if (self == OLDEST)
		token_use();
}

/* The token is the only message. */
static void token_handle(const struct message *m)
{
	(void)m;
	token_use();
}

/* ---- timestamp ---- */

static uint32_t lamport_clock;
static uint32_t own_timestamp; /* of this process's request */
static uint32_t missing_grants; /* for that request; 0 if there is none */
static bool deferred[PROCESSES_MAX]; /* requests that wait for this process */

/* Grant the deferred requests, and make the next request of this process. */
static void timestamp_next(void)
{
	own_timestamp = ++lamport_clock;

	for (unsigned int i = 0; i < processes; i++) {
		if (deferred[i])
			send_to(i, GRANT, 0);
		deferred[i] = false;

		if (entries_left && i != self) {
			send_to(i, REQUEST, own_timestamp);
			missing_grants++;
		}
	}
}

/* The lower timestamp has priority, and the lower rank breaks a tie. */
static bool own_request_precedes(const struct message *request)
{
	if (!missing_grants)
		return false;
	if (own_timestamp != request->num)
		return own_timestamp < request->num;
	return self < request->from;
}

static void timestamp_handle(const struct message *m)
{
	if (m->type == REQUEST) {
		if (m->num > lamport_clock)
			lamport_clock = m->num;

		deferred[m->from] = own_request_precedes(m);
		if (!deferred[m->from])
			send_to(m->from, GRANT, 0);
		return;
	}

	missing_grants--;
	if (missing_grants)
		return;

	critical_section();
	timestamp_next();
}

/* ---- none ---- */

static void none_start(void)
{
	while (entries_left)
		critical_section();
}

static void none_handle(const struct message *m)
{
	(void)m;
}

/* ---- the program ---- */

static const struct algorithm *find_algorithm(const char *name)
{
	static const struct algorithm algorithms[] = {
		{ "coordinator", coordinator_request, coordinator_handle },
		{ "token", token_start, token_handle },
		{ "timestamp", timestamp_next, timestamp_handle },
		{ "none", none_start, none_handle },
	};

	for (size_t i = 0; i < sizeof(algorithms) / sizeof(*algorithms); i++)
		if (!strcmp(algorithms[i].name, name))
			return &algorithms[i];
	return NULL;
}

/* Wait until all processes have joined, and note their addresses. */
static void gather(struct gsock_rx *rx)
{
	const struct group_member *members;
	unsigned int n;

	do {
		if (gsock_recv(fd, rx, 0) <= 0)
			errx(1, "cannot join");
		members = gsock_rx_members(rx, &n);
	} while (!members || n != processes);

	self = gsock_rx_event(rx)->rank;
	for (unsigned int i = 0; i < n; i++)
		gsock_member_addr(fd, &members[i], &member[i]);
}

/* Return the next message, in host byte order. Exit at a view change or a suspension. */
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
static void run(const struct algorithm *algorithm, struct gsock_rx *rx)
{
	unsigned int done = 0;
	bool announced = false;
	struct message m;

	algorithm->start();
	while (done < processes) {
		if (!entries_left && !announced) {
			announce_done();
			announced = true;
		}

		m = receive(rx);
		if (m.type == DONE)
			done++;
		else
			algorithm->handle(&m);
	}
}

static void usage(void)
{
	errx(2, "usage: mutex coordinator|token|timestamp|none GROUP "
		"PROCESSES ENTRIES FILE");
}

int main(int argc, char **argv)
{
	const struct algorithm *algorithm;
	struct gsock_rx *rx;
	int entries;

	if (argc != 6)
		usage();
	algorithm = find_algorithm(argv[1]);
	processes = atoi(argv[3]);
	entries = atoi(argv[4]);
	if (!algorithm || processes < 2 || processes > PROCESSES_MAX ||
	    entries < 1)
		usage();
	entries_left = entries;

	file = open(argv[5], O_WRONLY | O_APPEND | O_CREAT, 0644);
	if (file < 0)
		err(1, "%s", argv[5]);

	fd = gsock_open(0);
	if (fd < 0 || gsock_rx_new(&rx, 0) ||
	    gsock_set_events(fd, GROUP_EV_VIEW) || gsock_join(fd, argv[2]))
		errx(1, "cannot join");
	gather(rx);

	run(algorithm, rx);
	printf("%u messages sent, %d entries\n", sent, entries);
	return 0;
}
