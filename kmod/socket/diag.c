// SPDX-License-Identifier: GPL-2.0
/*
 * sock_diag: dump the open sockets of a namespace. A dump resumes at an index of
 * gn->open, so it lists every socket that stays open exactly once. It holds a lock
 * for one socket at a time, and netlink holds the module until it ends.
 */
#include <linux/module.h>
#include <linux/sock_diag.h>
#include <linux/group_diag.h>
#include "member/cred.h"
#include "member/extensible.h"
#include "member/sockaddr.h"
#include "socket/diag.h"
#include "socket/sockopt.h"

/* Return true if the caller may learn the address and status of a bound socket. */
static bool gsk_diag_may_inspect(const struct gsk_node_ref *ref,
				 struct gsk_sock *gsk)
{
	struct gpe_group_info info;

	if (gsk->who.container == ref->container &&
	    uid_eq(sk_uid(&gsk->sk), current_euid()))
		return true;
	if (gsk_principal_current(ref->gn, ref->container).privileged)
		return true;
	return gsk_user_find_group(ref, gsk->grp->name, &info) == 0;
}

/* Fill @addr, and return true, if the socket is bound and the caller may know more. */
static bool gsk_diag_addr(const struct gsk_node_ref *ref, struct gsk_sock *gsk,
			  struct sockaddr_group *addr)
{
	struct gpe_addr self = gsk->self;

	lockdep_assert_held(&gsk->gn->lock);
	if (!gsk_is_bound(gsk) || !gsk->grp || !gsk_diag_may_inspect(ref, gsk))
		return false;

	/* The socket has a port even before a view lists it. */
	self.port = gsk->port;
	gsk_sockaddr_fill(addr, gsk->grp->name, &self);
	return true;
}

static int gsk_diag_fill(struct sk_buff *skb, struct netlink_callback *cb,
			 const struct gsk_node_ref *ref, struct gsk_sock *gsk)
{
	const struct group_diag_req *req = nlmsg_data(cb->nlh);
	struct group_status status = {};
	struct sock *sk = &gsk->sk;
	struct sockaddr_group addr;
	struct group_diag_msg msg;
	struct nlmsghdr *nlh;
	bool details;

	/* The host sees all sockets of its node, and a container only its own. */
	if (ref->container && ref->container != gsk->who.container)
		return 0;

	spin_lock_bh(&gsk->gn->lock);
	details = gsk_diag_addr(ref, gsk, &addr);
	if (gsk_is_bound(gsk))
		status = gsk_get_status(gsk);
	spin_unlock_bh(&gsk->gn->lock);
	if (!(req->gdiag_states & BIT(status.state)))
		return 0;

	msg = (struct group_diag_msg){
		.gdiag_family = gsk_family,
		.gdiag_type = sk->sk_type,
		.gdiag_state = status.state,
		.gdiag_uid = from_kuid_munged(
			sk_user_ns(NETLINK_CB(cb->skb).sk), sk_uid(sk)),
		.gdiag_rqueue = min_t(
			u64, status.queued_bytes + status.own_bytes, U32_MAX),
		.gdiag_wqueue = gsk_acct_bytes(gsk->acct),
		.gdiag_ino = sock_i_ino(sk),
	};
	sock_diag_save_cookie(sk, msg.gdiag_cookie);

	nlh = nlmsg_put(skb, NETLINK_CB(cb->skb).portid, cb->nlh->nlmsg_seq,
			SOCK_DIAG_BY_FAMILY, sizeof(msg), NLM_F_MULTI);
	if (!nlh)
		return -EMSGSIZE;
	memcpy(nlmsg_data(nlh), &msg, sizeof(msg));

	if (details) {
		if (nla_put(skb, GROUP_DIAG_ADDR, sizeof(addr), &addr))
			goto err_cancel;
		if (nla_put_64bit(skb, GROUP_DIAG_STATUS, sizeof(status),
				  &status, GROUP_DIAG_PAD))
			goto err_cancel;
	}

	nlmsg_end(skb, nlh);
	return 0;

err_cancel:
	nlmsg_cancel(skb, nlh);
	return -EMSGSIZE;
}

static int gsk_diag_dump(struct sk_buff *skb, struct netlink_callback *cb)
{
	struct gsk_node_ref ref = gsk_node_get(sock_net(skb->sk));
	struct gsk_net *gn = ref.gn;
	const struct cred *old = gsk_user_as_opener(cb->skb);
	unsigned long index = cb->args[0];
	struct gsk_sock *gsk;
	int err = 0;

	while (!err) {
		xa_lock_bh(&gn->open);
		gsk = xa_find(&gn->open, &index, ULONG_MAX, XA_PRESENT);
		if (gsk)
			sock_hold(&gsk->sk);
		xa_unlock_bh(&gn->open);
		if (!gsk)
			break;

		err = gsk_diag_fill(skb, cb, &ref, gsk);
		sock_put(&gsk->sk);

		/* A socket that did not fit begins the next part of the dump. */
		if (!err)
			index++;
		cb->args[0] = index;
		cond_resched();
	}

	revert_creds(old);
	gsk_node_put(&ref);
	return skb->len ?: err;
}

static int gsk_diag_request(struct sk_buff *skb, struct nlmsghdr *nlh)
{
	struct netlink_dump_control control = { .dump = gsk_diag_dump };
	struct group_diag_req req;
	int err;

	err = gsk_read_struct(&req, gdiag_states,
			      KERNEL_SOCKPTR(nlmsg_data(nlh)), nlmsg_len(nlh));
	if (err)
		return err;
	if (req.sdiag_protocol || req.pad)
		return -EINVAL;
	if (!(nlh->nlmsg_flags & NLM_F_DUMP))
		return -EOPNOTSUPP;

	return netlink_dump_start(sock_net(skb->sk)->diag_nlsk, skb, nlh,
				  &control);
}

static struct sock_diag_handler gsk_diag_handler __ro_after_init = {
#ifdef GSK_HAVE_DIAG_OWNER
	.owner = THIS_MODULE,
#endif
	.dump = gsk_diag_request,
};

/* The module cannot fail to load any more, since sockets may exist already. */
void gsk_diag_init(void)
{
	gsk_diag_handler.family = gsk_family;
	if (!sock_diag_register(&gsk_diag_handler))
		return;
	gsk_diag_handler.family = AF_UNSPEC;
	pr_warn("gsock: sock_diag is in use for family %d\n", gsk_family);
}

void gsk_diag_exit(void)
{
	if (gsk_diag_handler.family)
		sock_diag_unregister(&gsk_diag_handler);
}
