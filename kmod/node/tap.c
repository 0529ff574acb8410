// SPDX-License-Identifier: GPL-2.0
/*
 * Taps: SOCK_RAW sockets that get a copy of each record that is delivered to a group
 * on this node. The engine does not know of them, and a copy holds neither a record
 * nor credit, so no member can notice a tap.
 *
 * A tap is bound to a name, which successive groups with different owners may have;
 * grp_id tells them apart.
 */
#include <linux/module.h>
#include <linux/sizes.h>
#include "member/batch.h"
#include "member/memcg.h"
#include "member/order.h"
#include "member/principal.h"
#include "member/sockaddr.h"
#include "member/user.h"
#include "node/tap.h"

/* Taps of a node, which bound the work for a record, and those of one user. */
#define GSK_TAPS_MAX 8
#define GSK_TAPS_USER_MAX 4
/* Users cannot keep a privileged caller from getting one. */
#define GSK_TAPS_PRIVILEGED_MAX 16

/**
 * struct gsk_tap - a tap; the fields from @node on are under gn->lock
 * @sk: the socket, which holds the namespace
 * @wake: wakes the readers, whose number user space controls, outside gn->lock
 * @ref: the node
 * @who: its creator, who sees unicasts too if privileged; holds the credentials
 * @quota: the creator's, or NULL
 * @charge_sk: charges the creator's memory cgroup; under the socket lock
 * @limit: bytes of the queue, or 0; set under the socket lock while @node is unlinked
 * @node: in gn->taps once it is bound
 * @grp_id: the last group of that name, if the tap may read it, or 0
 * @name: name of the group
 */
struct gsk_tap {
	struct sock sk;
	struct work_struct wake;
	struct gsk_node_ref ref;
	struct gsk_principal who;
	struct gsk_quota *quota;
	struct sock *charge_sk;
	int limit;
	struct list_head node;
	u64 grp_id;
	char name[GROUP_NAME_MAX + 1];
};

static struct gsk_tap *gsk_tap_sk(struct sock *sk)
{
	return container_of(sk, struct gsk_tap, sk);
}

/* ---- delivery ---- */

/* Check access to the group that has the name now. Return false if it is denied. */
static bool gsk_tap_open(struct gsk_net *gn, struct gsk_tap *tap)
{
	struct gpe_group_info info;
	struct gpe_cred cred;

	tap->grp_id = 0;

	/* A tap may wait for a group that does not exist yet. */
	if (!gn->node || gpe_group_find(gn->node, tap->name, &info))
		return !gsk_principal_cred(gn, &tap->who, tap->name, &cred);

	if (gsk_principal_may_tap(gn, &tap->who, tap->name, &info.props))
		tap->grp_id = info.grp_id;
	return tap->grp_id != 0;
}

static struct group_member gsk_tap_member(const struct gpe_addr *addr)
{
	return (struct group_member){ addr->node, addr->port, addr->inc };
}

/* Describe @rec in @hdr. Return false if @tap is not to see it. */
static bool gsk_tap_header(const struct gsk_tap *tap, const struct gpe_rec *rec,
			   struct group_tap *hdr)
{
	bool readable = tap->grp_id;
	struct gpe_msg_info msg;
	struct gpe_vid vid;

	if (rec->type == GPE_REC_MSG) {
		gpe_msg_info(rec, &msg);
		/* Only a privileged tap sees unicasts. */
		readable = msg.grp_id == tap->grp_id && !msg.dst_port;
		vid = msg.vid;
		hdr->type = GROUP_TAP_MESSAGE + rec->rpc;
		hdr->from = gsk_tap_member(&msg.sender);
		hdr->to_port = msg.dst_port;
		hdr->query_id = msg.query_id;
		hdr->order = gsk_level_to_order(msg.level);
	} else if (rec->type == GPE_REC_VIEW && !gsk_rec_clients_only(rec)) {
		const struct gpe_view *view = gsk_rec_view(rec);

		vid = view->id;
		hdr->type = GROUP_TAP_VIEW;
		hdr->len = (view->n + view->n_left) * sizeof(hdr->from);
		hdr->entry_len = sizeof(struct group_member);
		hdr->members = view->n;
	} else if (rec->type == GPE_REC_SUSPENDED ||
		   rec->type == GPE_REC_RESUMED) {
		vid = container_of(rec, struct gpe_quorum_rec, rec)->vid;
		hdr->type = rec->type == GPE_REC_RESUMED ? GROUP_TAP_RESUMED :
							   GROUP_TAP_SUSPENDED;
	} else {
		return false;
	}

	hdr->view = (struct group_view_id){ vid.epoch, vid.seq };
	return readable || tap->who.privileged;
}

/*
 * Append the first @len bytes of the entries of @view. Those of the members that
 * left come first, so that truncation spares them.
 */
static void gsk_tap_copy_view(struct sk_buff *skb, const struct gpe_view *view,
			      u32 len)
{
	u32 i;

	for (i = 0; len; i++) {
		bool left = i < view->n_left;
		u32 rank = left ? 0 : i - view->n_left;
		const struct gpe_member *m =
			&view->m[left ? view->n + i : rank];
		struct group_member entry = gsk_tap_member(&m->addr);
		u32 n = min_t(u32, len, sizeof(entry));

		entry.rank = rank;
		entry.change = m->change;
		entry.reason = GPE_REASON(m->reason);
		entry.signal = GPE_REASON_SIGNAL(m->reason);

		skb_put_data(skb, &entry, n);
		len -= n;
	}
}

/* Queue a copy of the event @rec, or of its message @seg, for @tap, or count a drop. */
static void gsk_tap_queue(struct gsk_net *gn, struct gsk_tap *tap,
			  const struct gpe_rec *rec, const struct gpe_seg *seg,
			  struct group_tap *hdr)
{
	u32 len = min_t(u32, hdr->len, GROUP_TAP_SNAPLEN);
	struct sock *sk = &tap->sk;
	struct sk_buff *skb = NULL;

	if (sk_rmem_alloc_get(sk) < tap->limit)
		skb = alloc_skb(sizeof(*hdr) + len, GFP_NOWAIT | __GFP_NOWARN);
	if (!skb) {
		sk_drops_inc(sk);
		return;
	}

	hdr->dropped = sk_drops_read(sk);
	hdr->time_ns = ktime_get_real_ns();
	skb_put_data(skb, hdr, sizeof(*hdr));
	if (seg)
		gsk_buf_copy(seg->buf, seg->off, skb_put(skb, len), len);
	else if (rec->type == GPE_REC_VIEW)
		gsk_tap_copy_view(skb, gsk_rec_view(rec), len);
	gn->cost += skb->truesize;

	skb_set_owner_r(skb, sk);
	skb_queue_tail(&sk->sk_receive_queue, skb);
	queue_work(gsk_wq, &tap->wake);
}

/* Queue each message of the record @rec by itself. */
static void gsk_tap_queue_messages(struct gsk_net *gn, struct gsk_tap *tap,
				   const struct gpe_rec *rec,
				   struct group_tap *hdr)
{
	struct gpe_seg seg;
	u32 i;

	for (i = 0; i < gsk_rec_count(rec); i++) {
		/* Many taps could otherwise multiply the work of one delivery. */
		if (i && gsk_lock_budget_exhausted(gn)) {
			sk_drops_inc(&tap->sk);
			continue;
		}

		gsk_rec_message(rec, i, &seg);
		hdr->len = seg.len;
		gsk_tap_queue(gn, tap, rec, &seg, hdr);
	}
}

/*
 * Update what @tap may read before it gets @rec. Return false if it has lost its
 * access to @grp. gsk_tap_header() excludes the records of any other group.
 */
static bool gsk_tap_recheck(struct gsk_net *gn, struct gsk_tap *tap,
			    const struct gsk_group *grp,
			    const struct gpe_rec *rec)
{
	const struct gpe_props *props = &grp->props;
	struct gpe_group_info info;

	/* Another user may have created a new group under the name. */
	if (rec->type == GPE_REC_VIEW &&
	    (container_of(rec, struct gpe_view_rec, rec)->first ||
	     !grp->view_gen)) {
		gsk_tap_open(gn, tap);
		return true;
	}

	/*
	 * A tap cannot be evicted, so the current mode and rules apply to each
	 * record. Only the last records of a group that has ended use a copy.
	 */
	if (!gpe_group_find(gn->node, tap->name, &info) &&
	    info.grp_id == tap->grp_id)
		props = &info.props;
	return gsk_principal_may_tap(gn, &tap->who, tap->name, props);
}

/* Copy @rec, which is about to be delivered to @grp, to the group's taps. */
void gsk_tap_deliver(struct gsk_net *gn, const struct gsk_group *grp,
		     const struct gpe_rec *rec)
{
	struct gsk_tap *tap;

	lockdep_assert_held(&gn->lock);
	list_for_each_entry(tap, &gn->taps, node) {
		struct group_tap hdr = { .header_len = sizeof(hdr) };

		if (strcmp(tap->name, grp->name))
			continue;
		if (!gsk_tap_recheck(gn, tap, grp, rec) ||
		    !gsk_tap_header(tap, rec, &hdr))
			continue;

		if (rec->type == GPE_REC_MSG)
			gsk_tap_queue_messages(gn, tap, rec, &hdr);
		else
			gsk_tap_queue(gn, tap, rec, NULL, &hdr);
	}
}

static void gsk_tap_wake(struct work_struct *work)
{
	struct sock *sk = &container_of(work, struct gsk_tap, wake)->sk;

	sk->sk_data_ready(sk);
}

/* ---- system calls ---- */

/* Charge for the queue, in whole pages, since delivery cannot. Lowering never fails. */
static int gsk_tap_set_limit(struct gsk_tap *tap, int limit)
{
	int delta = limit - tap->limit;

	if (gsk_quota_charge(tap->quota, delta / SZ_1K))
		return -EDQUOT;
	if (gsk_memcg_add(tap->charge_sk, delta)) {
		gsk_quota_charge(tap->quota, -delta / SZ_1K);
		return -ENOMEM;
	}

	tap->limit = limit;
	return 0;
}

/* Attach @tap to the group @name. Return 0, -ENOSPC or -EACCES. */
static int gsk_tap_link(struct gsk_net *gn, struct gsk_tap *tap,
			const char *name)
{
	u32 max = tap->who.privileged ? GSK_TAPS_PRIVILEGED_MAX : GSK_TAPS_MAX;
	const struct gsk_tap *other;
	u32 all = 0, same_user = 0;

	lockdep_assert_held(&gn->lock);
	list_for_each_entry(other, &gn->taps, node) {
		all++;
		if (other->quota == tap->quota)
			same_user++;
	}
	if (all >= max)
		return -ENOSPC;
	if (!tap->who.privileged && same_user >= GSK_TAPS_USER_MAX)
		return -ENOSPC;

	strscpy_pad(tap->name, name, sizeof(tap->name));
	if (!gsk_tap_open(gn, tap))
		return -EACCES;

	list_add_tail(&tap->node, &gn->taps);
	return 0;
}

static int gsk_tap_bind(struct socket *sock, struct sockaddr_unsized *uaddr,
			int len)
{
	struct sockaddr_group *addr = (struct sockaddr_group *)uaddr;
	int limit = PAGE_ALIGN(min(READ_ONCE(sock->sk->sk_rcvbuf), SZ_1G));
	struct gsk_tap *tap = gsk_tap_sk(sock->sk);
	struct gsk_net *gn = tap->ref.gn;
	int err;

	err = gsk_sockaddr_check_kind(addr, len, GROUP_ADDR_NAME);
	if (err)
		return err;

	/* Only a bound tap has a limit. */
	lock_sock(sock->sk);
	err = tap->limit ? -EINVAL : gsk_tap_set_limit(tap, limit);
	if (err)
		goto unlock;

	spin_lock_bh(&gn->lock);
	err = gsk_tap_link(gn, tap, addr->sgr_name);
	spin_unlock_bh(&gn->lock);
	if (err)
		gsk_tap_set_limit(tap, 0);
unlock:
	release_sock(sock->sk);
	return err;
}

static int gsk_tap_getname(struct socket *sock, struct sockaddr *addr, int peer)
{
	struct gsk_tap *tap = gsk_tap_sk(sock->sk);
	struct gsk_net *gn = tap->ref.gn;

	spin_lock_bh(&gn->lock);
	gsk_sockaddr_fill((struct sockaddr_group *)addr,
			  list_empty(&tap->node) ? NULL : tap->name, NULL);
	spin_unlock_bh(&gn->lock);
	return peer ? -ENOTCONN : sizeof(struct sockaddr_group);
}

static int gsk_tap_recvmsg(struct socket *sock, struct msghdr *msg, size_t len,
			   int flags)
{
	struct sk_buff *skb;
	int ret;

	skb = skb_recv_datagram(sock->sk, flags, &ret);
	if (!skb)
		return ret;

	if (len < skb->len)
		msg->msg_flags |= MSG_TRUNC;
	len = min_t(size_t, len, skb->len);

	ret = skb_copy_datagram_msg(skb, 0, msg, len);
	if (!ret)
		ret = flags & MSG_TRUNC ? skb->len : len;

	skb_free_datagram(sock->sk, skb);
	return ret;
}

static int gsk_tap_release(struct socket *sock)
{
	struct gsk_tap *tap = gsk_tap_sk(sock->sk);
	struct gsk_net *gn;

	/* accept() on a tap fails, and releases a socket with these calls. */
	if (!sock->sk)
		return 0;

	/* Once the tap is unlinked, nothing adds to its queue or schedules @wake. */
	gn = tap->ref.gn;
	spin_lock_bh(&gn->lock);
	list_del(&tap->node);
	spin_unlock_bh(&gn->lock);
	cancel_work_sync(&tap->wake);
	skb_queue_purge(&tap->sk.sk_receive_queue);

	gsk_tap_set_limit(tap, 0);
	sk_free(tap->charge_sk);
	gsk_quota_put(tap->quota);
	put_cred(tap->who.cred);
	gsk_node_put(&tap->ref);

	sock_orphan(&tap->sk);
	sock->sk = NULL;
	sock_put(&tap->sk);
	return 0;
}

static const struct proto_ops gsk_tap_ops = {
	.family = PF_GROUP,
	.owner = THIS_MODULE,
	.release = gsk_tap_release,
	.bind = gsk_tap_bind,
	.connect = sock_no_connect,
	.socketpair = sock_no_socketpair,
	.accept = sock_no_accept,
	.getname = gsk_tap_getname,
	.poll = datagram_poll,
	.ioctl = sock_no_ioctl,
	.listen = sock_no_listen,
	.shutdown = sock_no_shutdown,
	.sendmsg = sock_no_sendmsg,
	.recvmsg = gsk_tap_recvmsg,
	.mmap = sock_no_mmap,
};

static struct proto gsk_tap_proto = {
	.name = "GROUP",
	.owner = THIS_MODULE,
	.obj_size = sizeof(struct gsk_tap),
};

/* Make @sock, which is in @net, the caller's tap on the node @ref. Return 0 or -ENOMEM. */
int gsk_tap_create(struct net *net, struct socket *sock,
		   const struct gsk_node_ref *ref, int kern)
{
	struct sock *charge_sk, *sk;
	struct gsk_quota *quota;
	struct gsk_tap *tap;

	charge_sk = gsk_memcg_sock_alloc(net, gsk_family);
	if (!charge_sk)
		return -ENOMEM;
	if (gsk_quota_get_current(ref->container, &quota))
		goto err_free;

	sk = sk_alloc(net, gsk_family, GFP_KERNEL_ACCOUNT, &gsk_tap_proto,
		      kern);
	if (!sk)
		goto err_free;
	gsk_sock_init_data(sock, sk);
	sock->ops = &gsk_tap_ops;

	tap = gsk_tap_sk(sk);
	INIT_LIST_HEAD(&tap->node);
	INIT_WORK(&tap->wake, gsk_tap_wake);
	tap->ref = *ref;
	gsk_node_hold(ref);
	tap->who = gsk_principal_current(ref->gn, ref->container);
	get_cred(tap->who.cred);
	tap->quota = quota;
	tap->charge_sk = charge_sk;
	return 0;

err_free:
	sk_free(charge_sk);
	gsk_quota_put(quota);
	return -ENOMEM;
}
