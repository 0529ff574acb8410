/* SPDX-License-Identifier: GPL-2.0 */
/* Common code of fuzz_syscalls.c: random values, and the table of descriptors. */
#ifndef FUZZ_SYSCALLS_H
#define FUZZ_SYSCALLS_H

#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include "sockets.h"

#define ARRAY_SIZE(a) (sizeof(a) / sizeof((a)[0]))

#define NODES		3
#define SOCKETS		16
#define NETLINKS	4
#define CONTAINERS	2

/*
 * Descriptors have fixed numbers and are replaced with dup2(). A thread can
 * thus close a descriptor that others are using, without their hitting one of
 * another kind.
 */
enum {
	FD_SOCKET = 100,			/* group sockets, state transfers */
	FD_NETLINK = FD_SOCKET + SOCKETS,
	FD_NETNS = FD_NETLINK + NETLINKS,
	FD_CONTAINER = FD_NETNS + NODES,	/* namespaces to attach */
	FD_WIRE = FD_CONTAINER + CONTAINERS,	/* see fuzz_network.h */
};

#define UNLOADED	1	/* leaves no socket open, so it also runs during unloading */
#define DISRUPTS	2	/* often breaks up the cluster, which stops all traffic */

/**
 * struct action - an operation that a fuzzing thread may choose
 * @name: label in the statistics
 * @weight: frequency relative to the other actions
 * @run: perform the operation; returns true if the kernel accepted the call
 * @flags: UNLOADED, DISRUPTS
 */
struct action {
	const char *name;
	unsigned int weight;
	bool (*run)(void);
	unsigned int flags;
};

/* The nodes of this round start with key 1, and group "c" is secure. */
static bool keyed;

static __thread unsigned short random_state[3];

static inline void random_seed(unsigned int seed, unsigned int thread)
{
	random_state[0] = thread;
	random_state[1] = seed;
	random_state[2] = seed >> 16;
	nrand48(random_state);
}

static inline uint32_t below(uint32_t n)
{
	return nrand48(random_state) % n;
}

static inline bool one_in(uint32_t n)
{
	return !below(n);
}

#define ONE_OF(...)						\
	({							\
		const long values[] = { __VA_ARGS__ };		\
								\
		values[below(ARRAY_SIZE(values))];		\
	})

/* Return a random number, usually small or next to a power of two. */
static inline uint32_t any_number(void)
{
	if (one_in(2))
		return below(8);
	return one_in(4) ? jrand48(random_state) : (1ULL << below(33)) - below(2);
}

/* Occasionally overwrite a byte or a 32-bit word of a valid argument. */
static inline void maybe_corrupt(void *arg, size_t len)
{
	uint32_t word = any_number();

	if (len < sizeof(word) || !one_in(16))
		return;
	if (one_in(2))
		((char *)arg)[below(len)] = word;
	else
		memcpy((char *)arg + below(len / 4) * 4, &word, sizeof(word));
}

/* Return @len, or occasionally a random length below @len + 8. */
static inline size_t fuzz_len(size_t len)
{
	return one_in(32) ? below(len + 8) : len;
}

/* Payload buffer of all threads, followed by a guard page. */
#define AREA_SIZE (GROUP_MSG_MAX + 4096)
static char *area;

/*
 * Return a buffer of @len <= AREA_SIZE bytes, which occasionally crosses the
 * guard page.
 */
static inline void *any_buffer(size_t len)
{
	return one_in(32) ? area + AREA_SIZE - below(len + 1) : area;
}

static inline size_t any_length(void)
{
	if (one_in(100))
		return ONE_OF(GROUP_MSG_MAX, GROUP_MSG_MAX + 1, below(GROUP_MSG_MAX));
	return below(ONE_OF(2, 100, 100, 2000, 20000));
}

static inline const char *any_group(void)
{
	static const char *const names[] = { "a", "a", "a", "b", "b", "c", "c", "d", "h", "h" };

	return names[below(ARRAY_SIZE(names))];
}

/* Move @fd to the descriptor number @slot, which closes the previous file there. */
static inline bool move_fd(int fd, int slot)
{
	if (fd < 0)
		return false;
	dup2(fd, slot);
	close(fd);
	return true;
}

/* Enter the network namespace of @node, for this thread only. */
static inline bool enter_node(int node)
{
	return !setns(FD_NETNS + node, CLONE_NEWNET);
}

#endif /* FUZZ_SYSCALLS_H */
