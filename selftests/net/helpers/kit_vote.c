// SPDX-License-Identifier: GPL-2.0
/*
 * Companions of the example tally.c, for test_kit_vote.sh.
 *
 *	kit_vote FAULT SOCKETS TOTAL	a faulty replica, on the bare socket
 *	kit_vote bulk			a correct replica whose snapshot has many chunks
 *	kit_vote load CALLS BYTES	a client; a request of 1 byte adds 1, and others are invalid
 *
 * A faulty replica believes that TOTAL requests have each added 1. Its FAULT is one of:
 *
 *	follow		none, apart from what it believes
 *	lie		it answers 666, and offers a state with that total
 *	evict		it also tries to evict the others
 *	meddle		it also sends requests as unicasts, and the owner's messages
 *	silent		it reads, and never replies
 *	deaf		it does not read
 *	squat		it creates the group with a slow_ms of 1
 *	forge		it votes for the right snapshot, and sends another
 *	stall		it votes for the right snapshot, and sends nothing
 *	endless		it votes for the right snapshot, and sends a full chunk for every offset
 */
#include <err.h>
#include <errno.h>
#include <poll.h>
#include <unistd.h>
#include <gsock.h>
#include "vote/protocol.h"

#define GROUP "vote:tally"
#define SOCKETS_MAX 64
#define LIE 666
#define BULK_LINES 400000

static const struct gsock_vote_config config = { .size = sizeof(config), .name = "tally" };
static struct gsock_loop *loop;
static const char *fault;
static unsigned long long total;

static int must(int ret)
{
	if (ret < 0)
		errx(1, "%s; %s", strerror(-ret), gsock_loop_error(loop));
	return ret;
}

/* ---- the faulty replica ---- */

static bool is(const char *name)
{
	return !strcmp(fault, name);
}

static unsigned long long claimed_total(void)
{
	return is("lie") || is("evict") || is("meddle") ? LIE : total;
}

static void put_total(struct wbuf *b, const char *format, unsigned long long value)
{
	char text[24];

	put_bytes(b, text, sprintf(text, format, value));
}

static struct wbuf snapshot_of(unsigned long long value)
{
	struct wbuf b = {};

	put_num(&b, total, 8);
	put_total(&b, "%llu\n", value);
	return b;
}

static void put_vote(struct wbuf *reply)
{
	struct wbuf snapshot = snapshot_of(claimed_total());
	uint8_t digest[VOTE_DIGEST_LEN];

	vote_digest(digest, snapshot.data, snapshot.len);
	put_num(reply, snapshot.len, 8);
	put_bytes(reply, digest, sizeof(digest));
	free(snapshot.data);
}

static void put_chunk(struct wbuf *reply)
{
	/* The forged total has as many digits as the right one. */
	*reply = snapshot_of(is("forge") ? total ^ 1 : claimed_total());
	while (is("endless") && reply->len < VOTE_CHUNK_LEN)
		put_num(reply, '\n', 1);
}

static void answer(int fd, const struct gsock_rx *rx, bool counts)
{
	const struct gsock_request *query = gsock_rx_query(rx);
	struct wbuf reply = {};
	size_t len;
	const uint8_t *msg = gsock_rx_data(rx, &len);

	if (!query || !len || is("silent") || (is("stall") && *msg == VOTE_FETCH))
		return;

	switch (*msg) {
	case VOTE_REQUEST:
		if (counts)
			total++;
		put_num(&reply, VOTE_OK, 1);
		put_total(&reply, "%llu", claimed_total());
		break;
	case VOTE_CHECKPOINT:
		put_vote(&reply);
		break;
	case VOTE_FETCH:
		put_chunk(&reply);
		break;
	case VOTE_SURVEY:
		put_num(&reply, VOTE_OK, 1);
		put_num(&reply, true, 1);
		put_num(&reply, total, 8);
		break;
	default:
		put_num(&reply, VOTE_OK, 1);
	}
	gsock_reply(fd, query, reply.data, reply.len, 0);
	free(reply.data);
}

static int open_socket(void)
{
	const struct group_props props = {
		.order = GROUP_ORDER_SAFE,
		.orders = 1 << GROUP_ORDER_SAFE | 1 << GROUP_ORDER_FIFO,
		.msg_max = VOTE_MSG_MAX,
		.slow_ms = is("squat") ? 1 : VOTE_SLOW_MS,
		.type = "gsock-vote-1/1",
	};
	int fd = must(gsock_open(0));

	must(gsock_set_props(fd, &props, sizeof(props)));
	return fd;
}

static void send_type(int fd, uint8_t type)
{
	must(gsock_send(fd, &type, sizeof(type), GROUP_ORDER_SAFE, 0));
}

/* Attack each member on another node, from the member @fd. */
static void attack(int fd)
{
	static const uint8_t add_one[] = { VOTE_REQUEST, '1' };
	struct group_member members[2 * SOCKETS_MAX];
	struct sockaddr_group self, addr;
	struct group_view view;
	char byte;
	int n;

	/* This skips the first view, which makes that available. */
	recv(fd, &byte, 1, MSG_DONTWAIT | MSG_PEEK);
	n = must(gsock_get_view(fd, &view, sizeof(view), members, ARRAY_SIZE(members)));
	must(gsock_self(fd, &self));

	for (int i = 0; i < n; i++) {
		if (members[i].node == self.sgr_node)
			continue;
		must(gsock_member_addr(fd, &members[i], &addr));
		if (is("evict"))
			printf("evict: %s\n", strerror(-gsock_evict(fd, &addr)));
		else
			must(gsock_send_to(fd, &addr, add_one, sizeof(add_one),
					   GROUP_ORDER_FIFO, 0));
	}
}

/* Try to reset the state, and take every snapshot that the replicas will give. */
static void meddle(const struct pollfd *fds, int sockets)
{
	int client = open_socket();

	must(gsock_connect(client, GROUP));
	send_type(client, VOTE_SURVEY);
	send_type(client, VOTE_INIT);
	must(gsock_flush(client, -1));

	for (int i = 0; i < sockets; i++) {
		send_type(fds[i].fd, VOTE_CHECKPOINT);
		must(gsock_flush(fds[i].fd, -1));
	}
}

static int faulty(int sockets)
{
	struct pollfd fds[SOCKETS_MAX];
	struct gsock_rx *rx;

	must(gsock_rx_new(&rx, 0));
	for (int i = 0; i < sockets; i++) {
		fds[i] = (struct pollfd){ open_socket(), POLLIN };
		must(gsock_join(fds[i].fd, GROUP));
		must(gsock_join_wait(fds[i].fd, -1));
	}

	if (is("evict") || is("meddle"))
		attack(fds[0].fd);
	if (is("meddle"))
		meddle(fds, sockets);
	puts("ready");
	if (is("deaf"))
		pause();

	while (poll(fds, sockets, -1) > 0)
		for (int i = 0; i < sockets; i++)
			if (fds[i].revents && must(gsock_recv(fds[i].fd, rx, 0)) == GSOCK_MESSAGE)
				answer(fds[i].fd, rx, i == 0);
	return 1;
}

/* ---- a correct replica with a large state ---- */

static struct gsock_vote_replica *replica;

static int apply(void *arg, const void *request, size_t len, const void **result,
		 size_t *result_len)
{
	static char text[GSOCK_VOTE_DATA_MAX + 1];

	/* The answer to any other request is one byte longer than that. */
	*result = text;
	if (len != 1) {
		memcpy(text, request, len);
		text[len] = 0;
		*result_len = len + 1;
		return 0;
	}
	*result_len = sprintf(text, "%llu", ++total);
	return 0;
}

static int save(void *arg, FILE *out)
{
	for (unsigned long long i = 0; i < BULK_LINES; i++)
		fwrite(&(unsigned long long){ total + i }, sizeof(i), 1, out);
	return 0;
}

static int load(void *arg, FILE *in)
{
	unsigned long long i, value;

	for (i = 0; fread(&value, sizeof(value), 1, in); i++) {
		if (!i)
			total = value;
		if (value != total + i)
			return -EINVAL;
	}
	return i == BULK_LINES ? 0 : -EINVAL;
}

static void changed(void *arg, int error)
{
	const char *errmsg = gsock_vote_errmsg(replica);

	must(error);
	puts(*errmsg ? errmsg : "serving");
}

static int bulk(void)
{
	const struct gsock_vote_ops ops = { sizeof(ops), apply, save, load, changed };

	must(gsock_vote_replica_new(loop, &config, &ops, NULL, &replica));
	while (!gsock_loop_step(loop, -1))
		;
	return 1;
}

/* ---- a client that makes many calls ---- */

static int load_service(long calls, size_t len)
{
	static char request[GSOCK_VOTE_DATA_MAX + 1];
	const struct gsock_vote_result *result;
	struct gsock_vote_client *client;

	memset(request, '1', sizeof(request));
	must(gsock_vote_client_new(loop, &config, &client));
	for (long i = 0; i < calls; i++) {
		must(gsock_vote_call(client, request, len, 4 * VOTE_SLOW_MS, &result));
		if (!i)
			puts("calling");
	}
	return 0;
}

int main(int argc, char **argv)
{
	setlinebuf(stdout);
	if (gsock_loop_new(&loop, NULL))
		return 1;

	if (argc == 2 && !strcmp(argv[1], "bulk"))
		return bulk();
	if (argc != 4)
		errx(2, "see the head of kit_vote.c for the usage");
	if (!strcmp(argv[1], "load"))
		return load_service(atol(argv[2]), atol(argv[3]));

	fault = argv[1];
	total = atoll(argv[3]);
	if (atoi(argv[2]) < 1 || atoi(argv[2]) > SOCKETS_MAX)
		errx(2, "1 to %d sockets", SOCKETS_MAX);
	return faulty(atoi(argv[2]));
}
