/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Shared by the netlink files of the library; not installed. */
#ifndef GSOCK_NETLINK_H
#define GSOCK_NETLINK_H

#include <netlink/netlink.h>
#include <netlink/msg.h>
#include "gsock.h"

#define GSOCK_TEXT_MAX 256

/* Bearers, peers and rejected senders share the code for their addresses. */
_Static_assert((int)GSOCK_A_BEARER_ADDR == (int)GSOCK_A_PEER_ADDR &&
	       (int)GSOCK_A_BEARER_PORT == (int)GSOCK_A_PEER_PORT &&
	       (int)GSOCK_A_REJECTED_ADDR == (int)GSOCK_A_PEER_ADDR &&
	       (int)GSOCK_A_REJECTED_PORT == (int)GSOCK_A_PEER_PORT,
	       "see gsock.yaml");

/* Records in the order in which they came; the next one goes to *@tail. */
struct gsock_recs {
	struct gsock_rec *head;
	struct gsock_rec **tail;
};

/**
 * struct gsock_ctx - a netlink socket, and the result of the last request
 * @sk: the socket
 * @cb: its callbacks
 * @family: number of the generic netlink family; 0: not known yet
 * @req: the request under way: an error names the attribute at fault by its
 *	offset in it
 * @recs: the records of its answer
 * @ret: 0 or -errno of the kernel
 * @done: the answer is complete
 * @interrupted: the answer is a dump that changed while it was read
 * @cmd: the command of the last request, which determines its attribute set
 * @attr: the attribute at fault, 0: none named
 * @text: the kernel's error text; ours if the module is not loaded
 */
struct gsock_ctx {
	struct nl_sock *sk;
	struct nl_cb *cb;
	int family;
	struct nl_msg *req;
	struct gsock_recs recs;
	int ret;
	int done;
	int interrupted;
	int cmd;
	int attr;
	char text[GSOCK_TEXT_MAX];
};

void gsock_recs_init(struct gsock_recs *recs);
/* Appends a message as a record. 0, -ENOMEM, or -EBADMSG: it is malformed. */
int gsock_recs_add(struct gsock_recs *recs, struct nlmsghdr *nlh);
/* Takes the first record out of a list that is not empty. */
struct gsock_rec *gsock_recs_pop(struct gsock_recs *recs);

/* Turns what a function of libnl has returned into 0 or -errno. */
int gsock_nl_errno(int nle);
/* A new request without attributes; NULL without memory. */
struct nl_msg *gsock_nl_msg(struct gsock_ctx *ctx, int cmd, int flags);
/* Sends the request, frees it, waits for the whole answer. */
int gsock_nl_request(struct gsock_ctx *ctx, struct nl_msg *req,
		     struct gsock_rec **out);
/* Opens the socket of @ctx and makes its callbacks. */
int gsock_nl_open(struct gsock_ctx *ctx);

#endif /* GSOCK_NETLINK_H */
