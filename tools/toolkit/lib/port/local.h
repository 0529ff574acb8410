/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Groups that exist only within one loop, and need no module. Such a group has one member
 * and any number of clients, which is enough for a store with a single replica. It has
 * no holds, and its messages are never lost or delayed.
 */
#ifndef KIT_LOCAL_H
#define KIT_LOCAL_H

#include "port/port.h"

struct local_sock;

/* Make all sockets of @loop local. Call this before the loop has an object. */
void kit_make_local(struct gsock_loop *loop);

/*
 * The functions of port.h pass local sockets on to these, which have the same semantics.
 * local_open() fails with -EUSERS if the group has a member already, and describes no error.
 */
int local_open(struct gsock_loop *loop, const struct kit_sock_config *config,
	       const struct kit_sock_ops *ops, void *arg,
	       struct local_sock **sock);
void local_close(struct local_sock *sock);
int local_send(struct local_sock *sock, const struct kit_dest *dest,
	       const void *data, size_t len);
bool local_pending(const struct local_sock *sock);
int local_members(const struct local_sock *sock, struct kit_addr *members,
		  int max);
int local_identity(const struct local_sock *sock, struct kit_addr addr,
		   struct group_identity *identity);

#endif /* KIT_LOCAL_H */
