/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The sockets on which the gateway listens. */
#ifndef ETCD_LISTENER_H
#define ETCD_LISTENER_H

#include <gsock/loop.h>

/* Listen on the addresses of the options, but accept nothing yet. Exit on failure. */
void listeners_open(struct gsock_loop *loop);
/* Pass all connections to the server, from now on. */
void listeners_accept(void);
/* Log the addresses. This comes last in the start, so that no error follows it. */
void listeners_log(void);
void listeners_close(void);
/* Return the URLs to advertise, separated by commas. The caller frees the string. */
char *listeners_urls(void);

#endif /* ETCD_LISTENER_H */
