/* SPDX-License-Identifier: GPL-2.0 */
/* A small io_uring, for tests that submit one request at a time. */
#ifndef SELFTESTS_RING_H
#define SELFTESTS_RING_H

#include <linux/io_uring.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include "sockets.h"

struct ring {
	struct io_uring_params p;
	struct io_uring_sqe *sqe;
	char *map;
	int fd;
};

static inline bool ring_new(struct ring *r)
{
	memset(r, 0, sizeof(*r));
	r->fd = syscall(SYS_io_uring_setup, 4, &r->p);
	if (r->fd < 0)
		return false;
	/* One mapping has both queues since Linux 5.4. */
	r->map = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, r->fd,
		      IORING_OFF_SQ_RING);
	r->sqe = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, r->fd,
		      IORING_OFF_SQES);
	return r->map != MAP_FAILED && (void *)r->sqe != MAP_FAILED;
}

static inline void ring_submit_sqe(struct ring *r, struct io_uring_sqe sqe)
{
	unsigned int *tail = (void *)(r->map + r->p.sq_off.tail);
	unsigned int i = *tail % r->p.sq_entries;

	sqe.user_data = sqe.opcode;
	r->sqe[i] = sqe;
	((unsigned int *)(r->map + r->p.sq_off.array))[i] = i;
	__atomic_store_n(tail, *tail + 1, __ATOMIC_RELEASE);
	syscall(SYS_io_uring_enter, r->fd, 1, 0, 0, NULL, 0);
}

static inline void ring_submit(struct ring *r, int op, int fd, void *buf,
			       unsigned int n)
{
	struct io_uring_sqe sqe = {
		.opcode = op, .fd = fd, .addr = (uintptr_t)buf, .len = n
	};

	ring_submit_sqe(r, sqe);
}

/* Return the result of the next completion, which must belong to @op. */
static inline int ring_wait(struct ring *r, int op)
{
	struct io_uring_cqe *cqe = (void *)(r->map + r->p.cq_off.cqes);
	unsigned int *head = (void *)(r->map + r->p.cq_off.head);

	if (!(wait_for(r->fd, POLLIN) & POLLIN))
		return -ETIMEDOUT;
	cqe += *head % r->p.cq_entries;
	__atomic_store_n(head, *head + 1, __ATOMIC_RELEASE);
	return cqe->user_data == (unsigned int)op ? cqe->res : -EPROTO;
}

#endif /* SELFTESTS_RING_H */
