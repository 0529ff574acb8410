// SPDX-License-Identifier: LGPL-2.1-or-later
/* Notifications: a socket that is subscribed to the family's multicast group. */
#include <errno.h>
#include <stdlib.h>
#include <netlink/genl/ctrl.h>
#include <netlink/genl/genl.h>
#include "netlink.h"

/* Receive buffer in bytes, sized for a burst of a few thousand notifications. */
#define MON_RCVBUF (4 << 20)

/* The context of a monitor sends no requests once it has subscribed. */
struct gsock_mon {
	struct gsock_ctx ctx;
};

static int on_notification(struct nl_msg *msg, void *arg)
{
	struct gsock_mon *mon = arg;
	struct nlmsghdr *nlh = nlmsg_hdr(msg);
	int ret;

	if (nlh->nlmsg_type != mon->ctx.family)
		return NL_SKIP;
	ret = gsock_recs_add(&mon->ctx.recs, nlh);
	if (ret && !mon->ctx.ret)
		mon->ctx.ret = ret;
	return NL_OK;
}

/* Disable the sequence number check, which does not apply to notifications. */
static int on_seq(struct nl_msg *msg, void *arg)
{
	(void)msg;
	(void)arg;
	return NL_OK;
}

/* Open the nonblocking socket of @mon, and join the multicast group of the events. */
static int mon_join(struct gsock_mon *mon)
{
	struct gsock_ctx *ctx = &mon->ctx;
	int family, group, private_group, ret;

	gsock_recs_init(&ctx->recs);
	ret = gsock_nl_open(ctx);
	if (ret)
		return ret;

	family = genl_ctrl_resolve(ctx->sk, GSOCK_FAMILY_NAME);
	if (family == -NLE_OBJ_NOTFOUND)
		return -EAFNOSUPPORT;
	if (family < 0)
		return gsock_nl_errno(family);
	ctx->family = family;

	group = genl_ctrl_resolve_grp(ctx->sk, GSOCK_FAMILY_NAME,
				      GSOCK_MCGRP_EVENTS);
	if (group < 0)
		return gsock_nl_errno(group);

	private_group = genl_ctrl_resolve_grp(ctx->sk, GSOCK_FAMILY_NAME,
					      GSOCK_MCGRP_PRIVATE);
	if (private_group < 0)
		return gsock_nl_errno(private_group);

	nl_socket_set_buffer_size(ctx->sk, MON_RCVBUF, 0);
	nl_cb_set(ctx->cb, NL_CB_SEQ_CHECK, NL_CB_CUSTOM, on_seq, NULL);
	nl_cb_set(ctx->cb, NL_CB_VALID, NL_CB_CUSTOM, on_notification, mon);

	ret = nl_socket_add_membership(ctx->sk, group);
	if (ret)
		return gsock_nl_errno(ret);

	/* This fails without CAP_NET_ADMIN. */
	nl_socket_add_membership(ctx->sk, private_group);

	return gsock_nl_errno(nl_socket_set_nonblocking(ctx->sk));
}

int gsock_mon_new(struct gsock_mon **out)
{
	struct gsock_mon *mon;
	int ret;

	*out = NULL;
	mon = calloc(1, sizeof(*mon));
	if (!mon)
		return -ENOMEM;

	ret = mon_join(mon);
	if (ret) {
		gsock_mon_free(mon);
		return ret;
	}

	*out = mon;
	return 0;
}

void gsock_mon_free(struct gsock_mon *mon)
{
	if (!mon)
		return;
	gsock_rec_free(mon->ctx.recs.head);
	nl_cb_put(mon->ctx.cb);
	nl_socket_free(mon->ctx.sk);
	free(mon);
}

int gsock_mon_fd(const struct gsock_mon *mon)
{
	return nl_socket_get_fd(mon->ctx.sk);
}

int gsock_mon_next(struct gsock_mon *mon, struct gsock_rec **rec)
{
	struct gsock_recs *recs = &mon->ctx.recs;
	int ret;

	*rec = NULL;
	mon->ctx.ret = 0;

	/* One read may yield several records, which later calls return. */
	if (!recs->head) {
		ret = nl_recvmsgs(mon->ctx.sk, mon->ctx.cb);
		/* libnl reports ENOBUFS as NLE_NOMEM. */
		if (ret == -NLE_NOMEM)
			return -ENOBUFS;
		if (ret < 0)
			return gsock_nl_errno(ret);
	}
	if (!recs->head)
		return mon->ctx.ret ? mon->ctx.ret : -EAGAIN;

	*rec = gsock_recs_pop(recs);
	return 0;
}
