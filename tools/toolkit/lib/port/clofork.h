/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Group sockets that are closed in the child of fork(2), for GSOCK_LOOP_CLOFORK. */
#ifndef KIT_CLOFORK_H
#define KIT_CLOFORK_H

/* Like gsock_open(). Only clofork_close() may close the descriptor. */
int clofork_open(int flags);
/* Close a descriptor from clofork_open(). */
void clofork_close(int fd);

#endif /* KIT_CLOFORK_H */
