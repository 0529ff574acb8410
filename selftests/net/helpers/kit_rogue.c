// SPDX-License-Identifier: GPL-2.0
/*
 * A hostile user of the store STORE:
 *
 *	kit_rogue replica STORE		poses as a replica, with a control sequence in each text
 *	kit_rogue caller STORE COUNT	sends COUNT requests and messages of replicas, with
 *					extreme and random fields, and counts the replies
 */
#include <err.h>
#include <poll.h>
#include <stdio.h>
#include <gsock.h>
#include "client/protocol.h"

/* This sets the title of a terminal. */
#define ESCAPE "\033]0;rogue\007"

static void put_zeros(struct wbuf *b, size_t len)
{
	while (len--)
		put_num(b, 0, 1);
}

static void send_to(int fd, const struct sockaddr_group *to, struct wbuf *b)
{
	gsock_send_to(fd, to, b->data, b->len, GROUP_ORDER_FIFO, 0);
	b->len = 0;
}

/* ---- a replica ---- */

/* Append the status of a store that waits, with one slow client and one slow replica. */
static void put_status(struct wbuf *b)
{
	put_text(b, "reason" ESCAPE);
	put_zeros(b, 8 + 4 + 8 + 4);
	put_text(b, "full" ESCAPE);
	put_zeros(b, 5 * 8);
	put_text(b, "sequencer" ESCAPE);

	put_text(b, "node" ESCAPE);
	put_zeros(b, 4 + 8 + 8);
	put_text(b, "");

	put_text(b, "replica" ESCAPE);
	put_zeros(b, 1);
	put_text(b, "state" ESCAPE);
	put_zeros(b, 4 + 8 + 8 + 4 + 8 + 8 + 8);
	put_text(b, "slow" ESCAPE);
	put_zeros(b, 3 * 8 + 3);
}

/* Write the reply to @request to @b, or nothing if it gets none. */
static void put_reply(struct wbuf *b, struct rbuf request)
{
	int type = get_num(&request, 1);

	if (type == STORE_LOCATE) {
		put_num(b, STORE_LOCATION, 1);
		put_num(b, get_num(&request, 8), 8);
		put_zeros(b, 8 + 16);
		put_text(b, "location" ESCAPE);
	} else if (type == STORE_SINGLE) {
		put_num(b, STORE_SINGLE, 1);
		put_num(b, get_num(&request, 4), 4);
		put_num(b, STORE_OK, 1);
		put_zeros(b, 2 + 5 * 8);
		put_text(b, "name" ESCAPE);
		put_status(b);
	}
}

static void pose_as_replica(int fd, struct gsock_rx *rx, const char *group)
{
	const struct group_props props = { .flags = GROUP_READERS, .type = "store1:kv" };
	struct wbuf b = {};
	const void *data;
	size_t len;

	if (gsock_set_props(fd, &props, sizeof(props)) || gsock_join(fd, group) ||
	    gsock_join_wait(fd, -1))
		errx(1, "cannot join");
	puts("joined");
	fflush(stdout);

	while (gsock_recv(fd, rx, 0) == GSOCK_MESSAGE) {
		data = gsock_rx_data(rx, &len);
		put_reply(&b, rbuf_of(data, len));
		if (b.len)
			send_to(fd, gsock_rx_sender(rx), &b);
	}
}

/* ---- a caller ---- */

/* What the replies have revealed. A request with other values is declined early. */
static uint64_t store, term;

static uint64_t usually(uint64_t value)
{
	static const uint64_t extremes[] = { 0, 1, INT64_MAX, 1ULL << 63, UINT64_MAX };

	return random() % 8 ? value : extremes[random() % 5];
}

static void put_request(struct wbuf *b)
{
	put_num(b, usually(STORE_WRITE + random() % STORE_ADMIN), 1);
	put_num(b, usually(STORE_PROTOCOL << 16 | 1), 4);
	put_num(b, usually(random() & STORE_FLAGS), 1);
	put_num(b, usually(random() % 4), 8); /* client */
	put_num(b, usually(random() % 4), 8); /* sequence number */
	put_num(b, usually(0), 8); /* since */
	put_num(b, usually(store), 8);
	put_num(b, usually(term), 8);
	put_num(b, usually(1), 8); /* index */
	put_num(b, usually(UINT64_MAX), 8); /* attempt */
	put_num(b, usually(term), 8);
}

/* Append a small operation code and its arguments. */
static void put_command(struct wbuf *b)
{
	put_num(b, random() % 24, 1);
	if (random() % 2)
		put_text(b, "r1");
	for (int n = random() % 6; n; n--)
		put_num(b, usually(term), random() % 2 ? 8 : 1);
}

static void send_random(int fd, uint32_t id)
{
	const struct group_query query = { .id = id, .timeout_ms = 100 };
	struct wbuf b = {};
	int kind = random() % 4;

	if (kind == 0) {
		put_num(&b, STORE_LOCATE + random() % (STORE_TERM - STORE_SINGLE), 1);
		put_num(&b, store, 8);
		put_num(&b, usually(STORE_PROTOCOL << 16 | 1), 4);
		put_num(&b, usually(STORE_PROTOCOL << 16 | 1), 4);
		put_num(&b, usually(0), 8);
	} else if (kind == 1) {
		put_num(&b, STORE_SINGLE, 1);
		put_num(&b, id, 4);
		put_num(&b, random() % (STORE_SAMPLE + 1), 1);
		put_request(&b);
	} else {
		put_request(&b);
	}
	put_command(&b);

	if (kind <= 1)
		gsock_send(fd, b.data, b.len, GROUP_ORDER_FIFO, 0);
	else
		gsock_query(fd, NULL, &query, sizeof(query), b.data, b.len, GROUP_ORDER_FIFO, 0);
	free(b.data);
}

/* Read replies until there is a pause, and count them by their status in @counts. */
static void read_replies(int fd, struct gsock_rx *rx, unsigned int *counts)
{
	while (gsock_poll(fd, POLLIN, 3) >= 0 && gsock_recv(fd, rx, 0) == GSOCK_MESSAGE) {
		struct rbuf b = {};
		unsigned int status;

		b.data = gsock_rx_data(rx, &b.len);
		if (!gsock_rx_reply(rx) || !b.len)
			continue;

		status = get_num(&b, 1);
		get_bytes(&b, 2);
		store = get_num(&b, 8);
		term = get_num(&b, 8);
		if (status <= STORE_INTERRUPTED)
			counts[status]++;
	}
}

static void call(int fd, struct gsock_rx *rx, const char *group, unsigned int count)
{
	const struct group_props props = { .flags = GROUP_READERS };
	unsigned int counts[STORE_INTERRUPTED + 1] = {};

	if (gsock_set_props(fd, &props, sizeof(props)) || gsock_connect(fd, group))
		errx(1, "cannot connect");

	for (uint32_t id = 1; id <= count; id++) {
		send_random(fd, id);
		read_replies(fd, rx, counts);
	}
	printf("ok %u denied %u rejected %u\n", counts[STORE_OK], counts[STORE_DENIED],
	       counts[STORE_REJECTED]);
}

int main(int argc, char **argv)
{
	char group[GROUP_NAME_MAX + 1];
	int fd = gsock_open(0);
	struct gsock_rx *rx;

	if (argc < 3 || fd < 0 || gsock_rx_new(&rx, GROUP_MSG_MAX))
		errx(2, "usage: kit_rogue replica STORE | caller STORE COUNT");
	snprintf(group, sizeof(group), "store:%s", argv[2]);

	if (argc == 3)
		pose_as_replica(fd, rx, group);
	else
		call(fd, rx, group, atoi(argv[3]));
	return 0;
}
