/* SPDX-License-Identifier: GPL-2.0 */
/* Waiting, for the verbs that run until SIGINT or SIGTERM comes. */
#ifndef GSOCKCTL_WAIT_H
#define GSOCKCTL_WAIT_H

#include <poll.h>
#include <stdbool.h>

/*
 * Returns a descriptor that becomes readable when SIGINT or SIGTERM comes, or
 * -errno. From then on these signals do not end the program. Call it once.
 */
int stop_fd(void);

/* poll(2) without a time limit; goes on after a signal. May return -errno. */
int wait_any(struct pollfd *fds, unsigned int n);

/*
 * Waits for @ms milliseconds, or until SIGINT or SIGTERM comes at @stop, a
 * descriptor of stop_fd(): then it returns true. @stop may be -1.
 */
bool wait_ms(int stop, int ms);

#endif /* GSOCKCTL_WAIT_H */
