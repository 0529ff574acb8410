// SPDX-License-Identifier: GPL-2.0
/*
 * access_races SECONDS: threads of an ordinary user make random calls on shared
 * descriptors, on the node and in containers. Meanwhile root changes the rules, attaches
 * and detaches those containers, and takes the names. Two more threads race with the
 * timer of a hold. The kernel's log, and its count of objects, are the verdict; the program
 * fails only if the calls have had too little effect to prove anything.
 */
#define _GNU_SOURCE
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <gsock/admin.h>
#include "seed.h"
#include "sockets.h"

#define USER 65534
#define WORKERS 3
/* The threads share SLOTS descriptors of each kind, from these numbers on. */
enum { SOCKETS = 100, TRANSFERS = 110, TAPS = 120, CONTAINERS = 130, HOLDER = 140, SLOTS = 6 };

static _Atomic long calls, received, transfers, revoked, contained, holds, changes;
static __thread unsigned int seed;
static _Atomic bool stop;
static int host;

static unsigned int below(unsigned int n)
{
	return rand_r(&seed) % n;
}

static const char *some_name(void)
{
	return below(2) ? "ra" : "rb";
}

/* Put @fd into @slot. That closes the old descriptor, which others may be using. */
static void replace(int slot, int fd)
{
	dup2(fd, slot);
	close(fd);
}

/* Change only this thread; seteuid() would change all. */
static void thread_euid(uid_t uid)
{
	syscall(SYS_setresuid, -1, uid, -1);
}

static void move_to_some_namespace(void)
{
	thread_euid(0);
	setns(below(2) ? host : CONTAINERS + (int)below(2), CLONE_NEWNET);
	thread_euid(USER);
}

static void reopen(int slot)
{
	struct group_props props = { .mode = 0666, .msg_max = 4096, .flags = GROUP_READERS };
	struct group_xfer xfer = {
		.flags = below(4) ? GROUP_XFER_DONATE | GROUP_XFER_FORCE : 0
	};
	int fd = socket(AF_GROUP, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);

	gsock_set_props(fd, &props, sizeof(props));
	gsock_set_xfer(fd, &xfer, sizeof(xfer));
	set_int(fd, GROUP_EVENTS, below(256));
	set_int(fd, GROUP_INFO, 1);
	setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){ !below(8), 1 },
		   sizeof(struct linger));
	replace(slot, fd);

	if (xfer.flags || below(2))
		try_join(slot, some_name());
	else
		gsock_connect(slot, some_name());
}

static void ignore_socket(const struct group_diag_msg *msg, const struct sockaddr_group *addr,
			  const struct group_status *status, void *arg)
{
}

static void inspect(void)
{
	struct gsock_rec *rec = NULL;
	struct gsock_ctx *ctx;

	if (gsock_ctx_new(&ctx))
		return;
	if (below(2))
		gsock_member_list(ctx, some_name(), &rec);
	else if (!gsock_node_get(ctx, &rec))
		contained += gsock_rec_has(rec, GSOCK_A_NODE_CONTAINER);
	gsock_rec_free(rec);
	gsock_ctx_free(ctx);
	gsock_socket_dump(ignore_socket, NULL);
}

static void call(int fd, int xfer, int tap)
{
	struct group_owner owner = { -1, -1, below(2) ? 0666 : 0600 };
	struct sockaddr_group addr;
	char buf[4096] = "";
	int accepted;

	switch (below(48)) {
	case 0 ... 3:
		reopen(fd);
		break;
	case 4:
		move_to_some_namespace();
		break;
	case 5:
		replace(tap, socket(AF_GROUP, SOCK_RAW | SOCK_NONBLOCK, 0));
		try_join(tap, some_name());
		break;
	case 6:
		if (below(2))
			gsock_set_owner(fd, &owner, sizeof(owner));
		else if (!getsockname(SOCKETS + below(SLOTS), (void *)&addr,
				      &(socklen_t){ sizeof(addr) }))
			gsock_evict(fd, &addr);
		break;
	case 7:
		inspect();
		break;
	case 8 ... 13:
		revoked += send(fd, buf, below(sizeof(buf)), 0) < 0 && errno == EACCES;
		recv(tap, buf, sizeof(buf), 0);
		break;
	case 14 ... 21:
		if (send(xfer, buf, sizeof(buf), 0) > 0 || !recv(xfer, buf, sizeof(buf), 0))
			shutdown(xfer, SHUT_RDWR);
		break;
	default:
		received += recv(fd, buf, sizeof(buf), 0) > 0;
		accepted = accept4(fd, NULL, NULL, SOCK_NONBLOCK);
		if (accepted >= 0) {
			replace(xfer, accepted);
			transfers++;
		}
	}
}

static void *work(void *arg)
{
	seed = test_seed() + (long)arg + WORKERS * getpid();
	thread_euid(USER);
	for (; !stop; calls++)
		call(SOCKETS + below(SLOTS), TRANSFERS + below(SLOTS), TAPS + below(3));
	return NULL;
}

static int request_hold(const struct group_hold *hold)
{
	struct group_props props = { .msg_max = 1 };
	int fd = socket(AF_GROUP, SOCK_SEQPACKET | SOCK_NONBLOCK, 0);

	gsock_set_props(fd, &props, sizeof(props));
	setsockopt(fd, SOL_GROUP, GROUP_HOLD, hold, sizeof(*hold));
	if (!try_join(fd, "rhold"))
		gsock_join_wait(fd, 20);
	return fd;
}

/* Replace the holder, and evict it, which starts its timer. A chmod makes that expire. */
static void *hold(void *arg)
{
	struct sockaddr_group addr;

	seed = test_seed() + getpid();
	thread_euid(USER);
	while (!stop) {
		struct group_hold hold = { .count = 4096, .stop_ms = below(200) };

		move_to_some_namespace();
		replace(HOLDER, request_hold(&hold));
		hold.flags = GROUP_HOLD_HELD | (below(2) ? GROUP_HOLD_ON_CLOSE : 0);
		if (setsockopt(HOLDER, SOL_GROUP, GROUP_HOLD, &hold, sizeof(hold)))
			continue;

		holds++;
		if (!getsockname(HOLDER, (void *)&addr, &(socklen_t){ sizeof(addr) }))
			gsock_evict(HOLDER, &addr);
		for (int i = 0; i < 50; i++)
			gsock_set_owner(HOLDER, &(struct group_owner){ -1, -1, 0600 },
					sizeof(struct group_owner));
	}
	return NULL;
}

/* Each of these calls sets the timer of the holder, whose callback may be running. */
static void *ask_for_hold(void *arg)
{
	struct group_hold_status status;

	while (!stop)
		for (int i = 0; i < 100; i++)
			getsockopt(HOLDER, SOL_GROUP, GROUP_HOLD, &status,
				   &(socklen_t){ sizeof(status) });
	return NULL;
}

static void new_container(int slot)
{
	unshare(CLONE_NEWNET);
	replace(slot, open("/proc/thread-self/ns/net", O_RDONLY));
	setns(host, CLONE_NEWNET);
}

static int administer(struct gsock_ctx *ctx, struct gsock_grants *grants)
{
	static const int roles[] = { GSOCK_ROLE_READER, GSOCK_ROLE_CLIENT, GSOCK_ROLE_MEMBER,
				     GSOCK_ROLE_OWNER, GSOCK_ROLE_OWNER };
	const char *pattern = below(2) ? "r*" : some_name();
	int role = roles[below(5)], which = below(2);
	const char *container = which ? "one" : "zero";

	switch (below(9)) {
	case 0 ... 1:
		gsock_grants_add_user(grants, role, USER);
		return gsock_rule_set(ctx, pattern, NULL, grants);
	case 2 ... 3:
		return gsock_rule_del(ctx, pattern, NULL);
	case 4 ... 5:
		gsock_grants_add_name(grants, role, pattern);
		return gsock_container_attach(ctx, container, CONTAINERS + which, grants);
	case 6:
		return gsock_container_detach(ctx, container);
	case 7:
		new_container(CONTAINERS + which);
		return 0;
	default:
		return gsock_group_del(ctx, some_name());
	}
}

static bool had_all_effects(void)
{
	return received && transfers && revoked && contained && holds;
}

/* A slow machine goes on until the calls have had all effects, for up to ten times @ms. */
static bool is_over(uint64_t began, uint64_t ms)
{
	uint64_t elapsed = now_ms() - began;

	return elapsed >= 10 * ms || (elapsed >= ms && had_all_effects());
}

int main(int argc, char **argv)
{
	pthread_t threads[WORKERS + 2];
	struct gsock_grants *grants;
	uint64_t began = now_ms();
	struct gsock_ctx *ctx;

	if (argc != 2 || gsock_ctx_new(&ctx))
		return 2;
	signal(SIGPIPE, SIG_IGN);
	seed = test_seed() + getpid();
	host = open("/proc/self/ns/net", O_RDONLY);
	new_container(CONTAINERS);
	new_container(CONTAINERS + 1);

	for (long i = 0; i < WORKERS; i++)
		pthread_create(&threads[i], NULL, work, (void *)i);
	pthread_create(&threads[WORKERS], NULL, hold, NULL);
	pthread_create(&threads[WORKERS + 1], NULL, ask_for_hold, NULL);
	while (!is_over(began, 1000 * atoi(argv[1])) && !gsock_grants_new(&grants)) {
		changes += !administer(ctx, grants);
		gsock_grants_free(grants);
		poll(NULL, 0, below(40 * time_scale()));
	}
	stop = true;
	for (int i = 0; i < WORKERS + 2; i++)
		pthread_join(threads[i], NULL);

	printf("# %ld calls and %ld changes: %ld records, %ld transfer ends, %ld revoked sends, "
	       "%ld requests from containers, %ld holds\n",
	       calls, changes, received, transfers, revoked, contained, holds);
	return !had_all_effects();
}
