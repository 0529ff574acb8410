// SPDX-License-Identifier: GPL-2.0
/*
 * A replicated map and its client, for the linearizability test:
 *
 *	map_member serve GROUP		hold a replica, and reply to clients
 *	map_member use GROUP SECONDS	issue random reads and writes
 *
 * The client prints "begin end r|w key value" for each operation, with times in
 * microseconds. It sends every operation to all members with safe delivery.
 * Every member replies, and the client uses the first reply.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <sys/socket.h>
#include <unistd.h>
#include <linux/group.h>

#include "seed.h"

enum { KEYS = 3 };

struct op {
	unsigned int nr;
	unsigned int write;
	unsigned int key;
	unsigned int value;
};

static long long now_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000000LL + t.tv_nsec / 1000;
}

static int serve(int fd)
{
	unsigned int map[KEYS] = { 0 };
	struct sockaddr_group from;
	socklen_t len = sizeof(from);
	struct op op;

	while (recvfrom(fd, &op, sizeof(op), 0, (struct sockaddr *)&from,
			&len) == sizeof(op)) {
		if (op.write)
			map[op.key] = op.value;
		op.value = map[op.key];
		/* Ignore errors: the client may have exited. */
		sendto(fd, &op, sizeof(op), 0, (struct sockaddr *)&from, len);
	}
	return 1;
}

/* Send @op, and wait for the first reply to it. Return 0 or -1. */
static int request(int fd, const struct op *op, struct op *reply)
{
	struct group_event ev;
	ssize_t n;

	if (send(fd, op, sizeof(*op), 0) < 0)
		return -1;
	do {
		n = recv(fd, &ev, sizeof(ev), 0);
		if (n <= 0)
			return -1;
		/* The node was excluded, so the request may have been lost. */
		if (n == sizeof(ev) && ev.resumed == GROUP_RESUMED_REJOINED) {
			fprintf(stderr, "rejoined, retrying\n");
			return request(fd, op, reply);
		}
		memcpy(reply, &ev, sizeof(*reply));
	} while (n != sizeof(*reply) || reply->nr != op->nr);
	return 0;
}

static int run_client(int fd, int seconds)
{
	long long start = now_us(), from = start;
	struct op op = { 0 }, reply;

	srand(test_seed() + getpid());
	setlinebuf(stdout);
	for (; from < start + seconds * 1000000LL; from = now_us()) {
		op.nr++;
		op.write = rand() % 2;
		op.key = rand() % KEYS;
		op.value = op.write ? getpid() << 16 | op.nr : 0;
		if (request(fd, &op, &reply))
			return 1;
		printf("%lld %lld %c %u %u\n", from, now_us(),
		       op.write ? 'w' : 'r', op.key, reply.value);
	}
	return 0;
}

int main(int argc, char **argv)
{
	struct sockaddr_group a = { .sgr_family = AF_GROUP };
	int fd = socket(AF_GROUP, SOCK_SEQPACKET, 0), safe = GROUP_ORDER_SAFE;
	int ret, resumed = GROUP_EV_RESUMED;

	if (argc < 3 || setsockopt(fd, SOL_GROUP, GROUP_ORDER, &safe,
				   sizeof(safe)))
		return 2;
	strncpy(a.sgr_name, argv[2], GROUP_NAME_MAX);
	if (strcmp(argv[1], "serve"))
		ret = setsockopt(fd, SOL_GROUP, GROUP_EVENTS, &resumed,
				 sizeof(resumed)) ||
				      connect(fd, (struct sockaddr *)&a,
					      sizeof(a)) ?
			      1 :
			      run_client(fd, atoi(argv[3]));
	else
		ret = bind(fd, (struct sockaddr *)&a, sizeof(a)) ? 1 : serve(fd);
	if (ret)
		perror(argv[1]);
	return ret;
}
