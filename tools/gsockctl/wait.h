/* SPDX-License-Identifier: GPL-2.0 */
/* Event loop helpers for the verbs that run until SIGINT or SIGTERM. */
#ifndef GSOCKCTL_WAIT_H
#define GSOCKCTL_WAIT_H

#include <poll.h>
#include <stdbool.h>

/*
 * Block SIGINT and SIGTERM and return a signalfd for them, or -errno. Call this
 * only once.
 */
int stop_fd(void);

/* Call poll(2) without a timeout, restarting on EINTR. Return its result or -errno. */
int wait_any(struct pollfd *fds, unsigned int n);

/*
 * Sleep for @ms milliseconds. Return true early if @stop, a descriptor from
 * stop_fd() or -1, reports a signal.
 */
bool wait_ms(int stop, int ms);

#endif /* GSOCKCTL_WAIT_H */
