/* SPDX-License-Identifier: GPL-2.0 */
/* Event loop helpers for the verbs that run until SIGINT or SIGTERM. */
#ifndef GSOCKCTL_WAIT_H
#define GSOCKCTL_WAIT_H

#include <poll.h>
#include <stdbool.h>
#include <stdint.h>

/* Return the time of CLOCK_MONOTONIC in milliseconds. */
int64_t now_ms(void);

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

/*
 * Wait until the node is configured, or this container is attached to one that is, and tell
 * the user if that takes a wait. Call this before stop_fd(), so that a signal ends the
 * process, and before opening a socket, which would not follow an attachment.
 * Give up after about @timeout_ms, unless that is -1.
 */
void wait_until_configured(int timeout_ms);

#endif /* GSOCKCTL_WAIT_H */
