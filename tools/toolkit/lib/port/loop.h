/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The port on Linux: for code that has descriptors, and so is not a state machine. */
#ifndef KIT_LOOP_H
#define KIT_LOOP_H

#include <sys/epoll.h>
#include "port/port.h"

#define KIT_ERROR_MAX 512
#define KIT_READY_MAX 64
#define KIT_NO_MODULE "the module is not loaded: run 'modprobe gsock'"

/**
 * struct kit_watch - a descriptor that the loop polls, level-triggered
 * @fd: the descriptor; set by the owner
 * @fn: runs with the EPOLL* events that have occurred; set by the owner
 * @events: the events that are polled now; initially 0
 */
struct kit_watch {
	int fd;
	void (*fn)(struct kit_watch *watch, uint32_t events);
	uint32_t events;
};

/**
 * struct gsock_loop - an event loop
 * @options: the settings, with defaults filled in
 * @epoll: polls all watches
 * @ready: the events of the last poll; each step handles one. The pointer is NULL
 *	if the watch has changed since.
 * @nready: the number of entries in @ready
 * @next: the first of them that has not been handled
 * @alarm: a timerfd that makes @epoll readable when a timer is due
 * @armed: when @alarm expires, which is no later than the first timer; or UINT64_MAX
 * @timers: the pending timers, by expiry
 * @serial: counts the starts of timers
 * @stepping: gsock_loop_step() is running
 * @local: the groups exist only within this loop; see port/local.h
 * @local_socks: the sockets of such a loop
 * @local_ports: the number of the last of them
 * @on_unconfigured: NULL, or called when the first socket has to wait for the node to be
 *	configured, so that a command can tell its user
 * @rx: the receive buffer of all sockets
 * @error: the text of gsock_loop_error()
 */
struct gsock_loop {
	struct gsock_loop_options options;
	int epoll;
	struct epoll_event ready[KIT_READY_MAX];
	int nready;
	int next;
	struct kit_watch alarm;
	uint64_t armed;
	TAILQ_HEAD(kit_timers, kit_timer) timers;
	uint64_t serial;
	bool stepping;
	bool local;
	LIST_HEAD(, local_sock) local_socks;
	uint32_t local_ports;
	void (*on_unconfigured)(void);
	struct gsock_rx *rx;
	char error[KIT_ERROR_MAX];
};

/* Poll @watch for the EPOLL* @events. Pass 0 before closing the descriptor. */
int kit_watch(struct gsock_loop *loop, struct kit_watch *watch,
	      uint32_t events);

/* Return whether the last poll has found events that later steps have yet to handle. */
static inline bool kit_has_ready_events(const struct gsock_loop *loop)
{
	return loop->next < loop->nready;
}

/* Step @loop until @done or the timeout, which may be -1. Return as gsock_loop_step(). */
int kit_wait(struct gsock_loop *loop, bool (*done)(void *arg), void *arg,
	     int timeout_ms);
/* Return the descriptor of @sock, which is nonblocking and close-on-exec. */
int kit_sock_fd(const struct kit_sock *sock);

#endif /* KIT_LOOP_H */
