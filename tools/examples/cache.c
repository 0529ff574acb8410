// SPDX-License-Identifier: MIT
/*
 * A cache in front of a database, whose instances invalidate each other's entries.
 *
 *	cc cache.c -o cache $(pkg-config --cflags --libs gsock)
 *	./cache GROUP DATABASE MAX_AGE_MS
 *
 * Each line of the input is "get KEY" or "set KEY VALUE", with numbers for both. In
 * this example the database is a file that all instances share.
 *
 * The rule: a member that has left may have done things that it never reported. So
 * every change of the membership empties the cache.
 * "Invalidating a cache" in group-examples(7) states the guarantees.
 */
#include <endian.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <gsock.h>

#define EVENTS (GROUP_EV_VIEW | GROUP_EV_SUSPENDED | GROUP_EV_RESUMED)
#define KEYS 1000

/* An entry is valid until now_ms() reaches @expires_ms. */
struct entry {
	long value;
	uint64_t expires_ms;
};

/**
 * struct cache - the state of this process
 * @fd: its socket
 * @rx: the last record that it has received
 * @database: the descriptor of the database
 * @max_age_ms: the lifetime of an entry, which must be the same for all members
 * @connected: it is a member and is not suspended, so invalidations reach it
 * @awaited: the number of replies that its own invalidation still lacks
 * @confirmed: the replies so far show that no member uses the old value
 * @entries: the cached values, indexed by key
 *
 * An invalidation is a query with the key, in 4 bytes of network byte order.
 */
struct cache {
	int fd;
	struct gsock_rx *rx;
	int database;
	int max_age_ms;
	bool connected;
	unsigned int awaited;
	bool confirmed;
	struct entry entries[KEYS];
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

	clock_gettime(CLOCK_BOOTTIME, &now);
	return now.tv_sec * UINT64_C(1000) + now.tv_nsec / 1000000;
}

/* ---- The database: put your own here ---- */

static long database_read(const struct cache *self, uint32_t key)
{
	long value = 0;
	ssize_t size = sizeof(value);

	if (pread(self->database, &value, size, key * size) < 0)
		err(1, "cannot read the database");
	return value;
}

/* A write that fails may still have taken effect. The exit tells the others. */
static void database_write(const struct cache *self, uint32_t key, long value)
{
	ssize_t size = sizeof(value);

	if (pwrite(self->database, &value, size, key * size) != size)
		err(1, "cannot write the database");
}

/* ---- The group ---- */

static void handle_event(struct cache *self, const struct group_event *ev)
{
	bool same_view = ev->type == GROUP_EV_RESUMED &&
			 ev->resumed == GROUP_RESUMED_SAME;
	bool connected = ev->type == GROUP_EV_VIEW || same_view;

	/* Whoever has left, or returns, may have written without telling us. */
	memset(self->entries, 0, sizeof(self->entries));

	if (connected != self->connected)
		puts(connected ? "connected" : "cut off");
	self->connected = connected;
}

static void handle_invalidation(struct cache *self)
{
	size_t len;
	const void *data = gsock_rx_data(self->rx, &len);
	uint32_t key = KEYS;

	if (len == sizeof(key)) {
		memcpy(&key, data, sizeof(key));
		key = be32toh(key);
	}
	if (key < KEYS)
		self->entries[key].expires_ms = 0;

	/* If this fails, the writer waits until the entry would have expired. */
	gsock_reply(self->fd, gsock_rx_query(self->rx), "", 0, 0);
}

static void handle_reply(struct cache *self, const struct group_reply *reply)
{
	self->awaited = reply->remaining;

	switch (reply->reason) {
	case GROUP_REASON_NONE: /* the member has dropped the entry */
	case GROUP_REASON_TIMEOUT: /* the entry has expired */
	case GROUP_REASON_DECLINED: /* the member is no cache */
	case GROUP_REASON_NODE_DOWN: /* the member was suspended first */
	case GROUP_REASON_NODE_LEFT:
	case GROUP_REASON_LEAVE:
	case GROUP_REASON_EXIT:
	case GROUP_REASON_KILLED:
	case GROUP_REASON_NO_MEMBERS:
		break;
	default: /* above all, this member was cut off itself */
		self->confirmed = false;
	}
}

/* Handle one record. Return false if MSG_DONTWAIT is set and there is none. */
static bool receive(struct cache *self, int flags)
{
	int kind = gsock_recv(self->fd, self->rx, flags);

	if (kind == -EAGAIN)
		return false;
	if (check(kind, "receive") == GSOCK_END)
		errx(1, "no longer a member");

	if (kind == GSOCK_EVENT)
		handle_event(self, gsock_rx_event(self->rx));
	else if (gsock_rx_query(self->rx))
		handle_invalidation(self);
	else if (gsock_rx_reply(self->rx))
		handle_reply(self, gsock_rx_reply(self->rx));
	return true;
}

static void receive_pending(struct cache *self)
{
	while (receive(self, MSG_DONTWAIT))
		;
}

/* Ask the others to drop the entry. Return true if none of them can use it now. */
static bool invalidate(struct cache *self, uint32_t key)
{
	/* The margin is for clocks that run at different rates. */
	struct group_query query = {
		.id = 1,
		.timeout_ms = self->max_age_ms + self->max_age_ms / 4U,
	};
	uint32_t message = htobe32(key);
	int result;

	result = gsock_query(self->fd, NULL, &query, sizeof(query), &message,
			     sizeof(message), GROUP_ORDER_FIFO, 0);
	if (result == -EDEADLK) {
		receive_pending(self);
		return false;
	}
	check(result, "invalidate");

	self->awaited = 1;
	self->confirmed = true;
	while (self->awaited)
		receive(self, 0);
	return self->confirmed;
}

/* ---- Requests ---- */

static void get(struct cache *self, uint32_t key)
{
	struct entry *entry = &self->entries[key];
	uint64_t now = now_ms();

	/* After a pause, a suspension may be waiting in the socket. */
	receive_pending(self);
	if (now < entry->expires_ms) {
		printf("%u is %ld (cached)\n", key, entry->value);
		return;
	}

	/* Receive nothing here: an invalidation must find the entry in place. */
	entry->value = database_read(self, key);
	if (self->connected)
		entry->expires_ms = now + self->max_age_ms;
	printf("%u is %ld\n", key, entry->value);
}

static void set(struct cache *self, uint32_t key, long value)
{
	receive_pending(self);
	if (!self->connected) {
		printf("%u is not set: cut off\n", key);
		return;
	}

	database_write(self, key, value);
	self->entries[key].expires_ms = 0;
	while (!invalidate(self, key))
		;
	printf("%u is set to %ld\n", key, value);
}

static void handle_request(struct cache *self)
{
	char line[100];
	uint32_t key;
	long value;

	if (!fgets(line, sizeof(line), stdin))
		exit(0);

	if (sscanf(line, "get %u", &key) == 1 && key < KEYS)
		get(self, key);
	else if (sscanf(line, "set %u %ld", &key, &value) == 2 && key < KEYS)
		set(self, key, value);
	else
		warnx("type \"get KEY\" or \"set KEY NUMBER\", with a key "
		      "below %d",
		      KEYS);
}

int main(int argc, char **argv)
{
	static struct cache self;

	if (argc == 4)
		self.max_age_ms = atoi(argv[3]);
	if (self.max_age_ms <= 0)
		errx(2, "usage: cache GROUP DATABASE MAX_AGE_MS");
	self.database = open(argv[2], O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	if (self.database < 0)
		err(1, "%s", argv[2]);

	/* poll() would not report the lines in a buffer of stdio. */
	setbuf(stdin, NULL);
	setlinebuf(stdout);

	check(gsock_rx_new(&self.rx, 0), "allocate a buffer");
	self.fd = check(gsock_open(SOCK_CLOEXEC), "open a socket");
	check(gsock_set_events(self.fd, EVENTS), "subscribe");
	check(gsock_set_loopback(self.fd, 0), "disable the loopback");
	check(gsock_join(self.fd, argv[1]), "join");

	/* Take requests only after the first view. */
	receive(&self, 0);
	for (;;) {
		struct pollfd fds[] = { { self.fd, POLLIN, 0 },
					{ STDIN_FILENO, POLLIN, 0 } };

		if (poll(fds, 2, -1) < 0)
			err(1, "poll");
		if (fds[1].revents)
			handle_request(&self);
		else
			receive_pending(&self);
	}
}
