// SPDX-License-Identifier: GPL-2.0
/* SOL_GROUP socket options; see group(7). SOL_SOCKET is in sol_socket.c. */
#include <linux/cred.h>
#include <linux/uaccess.h>
#include <linux/slab.h>
#include "member/cred.h"
#include "member/dgram.h"
#include "member/queue.h"
#include "member/sockaddr.h"
#include "member/stable.h"
#include "member/wake.h"
#include "node/run.h"
#include "socket/chown.h"
#include "socket/signal.h"
#include "socket/sockopt.h"
#include "socket/sol_socket.h"

/* GROUP_EV_STATE is accepted in the mask, but is delivered regardless. */
#define GSK_EVENTS_ALL (BIT(GROUP_EV_VIEW) | BIT(GROUP_EV_SUSPENDED) | \
			BIT(GROUP_EV_RESUMED) | BIT(GROUP_EV_EVICTED) | \
			BIT(GROUP_EV_NODES) | BIT(GROUP_EV_STATE) | \
			BIT(GROUP_EV_STABLE))

static int gsk_set_order(struct gsk_sock *gsk, int val)
{
	if (val < 0 || val > GROUP_ORDER_LOSSY ||
	    (gsk_is_dgram(gsk) && val != GROUP_ORDER_LOSSY))
		return -EINVAL;
	/* sendmsg() reads the order without a lock. */
	WRITE_ONCE(gsk->opt.order, val);
	return 0;
}

static int gsk_set_bool(bool *option, int val)
{
	if (val != 0 && val != 1)
		return -EINVAL;
	/* recvmsg() reads some of these options without a lock. */
	WRITE_ONCE(*option, val);
	return 0;
}

static int gsk_set_int(struct gsk_sock *gsk, int opt, int val)
{
	struct gsk_net *gn = gsk->gn;
	int err = 0;

	spin_lock_bh(&gn->lock);
	switch (opt) {
	case GROUP_ORDER:
		err = gsk_set_order(gsk, val);
		break;
	case GROUP_EVENTS:
		if (val & ~GSK_EVENTS_ALL)
			err = -EINVAL;
		else if (gsk_is_dgram(gsk) && val & BIT(GROUP_EV_STABLE))
			err = -EOPNOTSUPP;
		else
			WRITE_ONCE(gsk->opt.events, val);
		break;
	case GROUP_LOOPBACK:
		err = gsk_set_bool(&gsk->opt.loopback, val);
		break;
	case GROUP_INFO:
		err = gsk_set_bool(&gsk->opt.info, val);
		break;
	case GROUP_PASSCRED:
		err = gsk_set_bool(&gsk->opt.passcred, val);
		break;
	case GROUP_CANCEL:
		err = gsk_query_cancel(gsk, val);
		break;
	default:
		err = -ENOPROTOOPT;
	}
	while (!err && opt != GROUP_CANCEL && !gsk_queue_apply_options(gsk))
		gsk_lock_yield(gn);
	spin_unlock_bh(&gn->lock);
	gsk_wake_flush(gn);
	return err;
}

/* Validate @props for SOCK_DGRAM, whose groups allow only best-effort messages. */
static int gsk_props_dgram(struct gpe_props *props)
{
	if ((props->order && props->order != GPE_LOSSY) ||
	    (props->orders && props->orders != BIT(GPE_LOSSY)) ||
	    props->msg_max > GROUP_LOSSY_MAX)
		return -EINVAL;
	props->order = gsk_dgram_props.order;
	props->orders = gsk_dgram_props.orders;
	return 0;
}

static int gsk_set_props(struct gsk_sock *gsk, sockptr_t val, unsigned int len)
{
	struct group_props p;
	struct gpe_props props = {};
	int err = 0;

	if (len != sizeof(p))
		return -EINVAL;
	if (copy_from_sockptr(&p, val, sizeof(p)))
		return -EFAULT;
	if (p.pad || p.mode & ~GPE_MODES || p.order > GROUP_ORDER_LOSSY ||
	    p.msg_max > GROUP_MSG_MAX || p.slow_ms > S32_MAX ||
	    (p.orders & ~GPE_LEVELS) ||
	    p.max_recipients > GROUP_RECIPIENTS_MAX ||
	    p.slow_policy > GROUP_SLOW_RESYNC || (p.slow_policy && !p.slow_ms))
		return -EINVAL;
	props.order = p.order;
	props.orders = p.orders;
	props.msg_max = p.msg_max;
	props.slow_ms = p.slow_ms;
	props.resync = p.slow_policy == GROUP_SLOW_RESYNC;
	props.state_bytes = p.state_bytes;
	props.max_recipients = p.max_recipients;
	props.perm.mode = p.mode;
	if (gsk_is_dgram(gsk))
		err = gsk_props_dgram(&props);
	else if (p.order == GROUP_ORDER_LOSSY ||
		 (p.orders && !(p.orders & BIT(gpe_props_level(&props)))))
		err = -EINVAL;
	if (err)
		return err;
	if (gsk->bound)
		return -EISCONN;
	gsk->opt.props = props;
	if (p.order)
		WRITE_ONCE(gsk->opt.order, p.order);
	return 0;
}

#define GSK_XFER_ROLES (GROUP_XFER_RECEIVE | GROUP_XFER_DONATE)
#define GSK_XFER_OPTIONS \
	(GROUP_XFER_FORCE | GROUP_XFER_EXISTING | GROUP_XFER_DISCARD)

/* The engine's flags are those of the uapi, shifted by a byte. */
static_assert(GSK_XFER_ROLES >> 8 == (GPE_XFER_RECEIVE | GPE_XFER_DONATE) &&
	      GROUP_XFER_DISCARD >> 8 == GPE_XFER_RESET &&
	      GROUP_HINT_LEN == GPE_HINT_LEN);

/* Set the role in state transfer or, after bind, its options. The socket is locked. */
static int gsk_set_state(struct gsk_sock *gsk, sockptr_t val, unsigned int len)
{
	struct gpe_event ev = { .type = GPE_EV_XFER };
	struct group_state st;

	if (len != sizeof(st))
		return -EINVAL;
	if (copy_from_sockptr(&st, val, sizeof(st)))
		return -EFAULT;
	if (st.pad || st.flags & ~(GSK_XFER_ROLES | GSK_XFER_OPTIONS) ||
	    (!(st.flags & GSK_XFER_ROLES) && memchr_inv(&st, 0, sizeof(st))))
		return -EINVAL;
	if (gsk->bound &&
	    (!gsk->opt.xfer_flags ||
	     (st.flags ^ gsk->opt.xfer_flags << 8) & GSK_XFER_ROLES))
		return -EISCONN;
	if (gsk_is_dgram(gsk))
		return -EOPNOTSUPP;
	if (!gsk->bound) {
		gsk->opt.xfer_flags = (st.flags & ~GROUP_XFER_DISCARD) >> 8;
		memcpy(gsk->opt.hint, st.hint, sizeof(st.hint));
		return 0;
	}
	ev.xfer.handle = &gsk->local;
	ev.xfer.result = GPE_XFER_OPTIONS;
	ev.xfer.flags = st.flags >> 8;
	memcpy(ev.xfer.hint, st.hint, sizeof(st.hint));
	gsk_run_task(gsk->gn, &ev);
	return ev.xfer.ret;
}

/* Set the label, with or without a terminating NUL. The socket is locked. */
static int gsk_set_label(struct gsk_sock *gsk, sockptr_t val, unsigned int len)
{
	char label[GROUP_LABEL_MAX + 1] = "";
	size_t i, n;

	if (len > sizeof(label))
		return -ENAMETOOLONG;
	if (copy_from_sockptr(label, val, len))
		return -EFAULT;
	n = strnlen(label, sizeof(label));
	if (n == sizeof(label))
		return -ENAMETOOLONG;
	for (i = 0; i < sizeof(label); i++)
		if (i < n ? label[i] < 0x21 || label[i] > 0x7e : label[i])
			return -EINVAL;
	if (gsk->bound)
		return -EISCONN;
	memcpy(gsk->opt.label, label, sizeof(label));
	return 0;
}

/* Set the group's owner and mode. U32_MAX leaves a field unchanged, as in chown(2). */
static int gsk_set_owner(struct gsk_sock *gsk, sockptr_t val, unsigned int len)
{
	struct user_namespace *ns = current_user_ns();
	struct gpe_perm to = {};
	struct group_owner owner;
	u8 mask = 0;
	kuid_t uid;
	kgid_t gid;

	if (len != sizeof(owner))
		return -EINVAL;
	if (copy_from_sockptr(&owner, val, sizeof(owner)))
		return -EFAULT;
	uid = make_kuid(ns, owner.uid);
	gid = make_kgid(ns, owner.gid);
	if ((owner.uid != U32_MAX && !uid_valid(uid)) ||
	    (owner.gid != U32_MAX && !gid_valid(gid)) ||
	    (owner.mode != U32_MAX && owner.mode & ~GPE_MODES))
		return -EINVAL;
	if (owner.uid != U32_MAX) {
		to.uid = from_kuid(&init_user_ns, uid);
		mask |= GPE_PERM_UID;
	}
	if (owner.gid != U32_MAX) {
		to.gid = from_kgid(&init_user_ns, gid);
		mask |= GPE_PERM_GID;
	}
	if (owner.mode != U32_MAX) {
		to.mode = owner.mode;
		mask |= GPE_PERM_MODE;
	}
	return gsk_chown(gsk, mask, &to);
}

int gsk_setsockopt(struct socket *sock, int level, int opt, sockptr_t val,
		   unsigned int len)
{
	struct gsk_sock *gsk = gsk_sk(sock->sk);
	int num, err;

	if (level == SOL_SOCKET)
		return gsk_set_sol_socket(sock, opt, val, len);
	if (level != SOL_GROUP)
		return -ENOPROTOOPT;
	/* GROUP_FLUSH and GROUP_OWNER may sleep long: skip the socket lock. */
	if (opt == GROUP_FLUSH) {
		if (len != sizeof(num))
			return -EINVAL;
		if (copy_from_sockptr(&num, val, sizeof(num)))
			return -EFAULT;
		return gsk_stable_wait(gsk, num);
	}
	if (opt == GROUP_OWNER)
		return gsk_set_owner(gsk, val, len);
	lock_sock(sock->sk);
	if (opt == GROUP_PROPS)
		err = gsk_set_props(gsk, val, len);
	else if (opt == GROUP_STATE)
		err = gsk_set_state(gsk, val, len);
	else if (opt == GROUP_LABEL)
		err = gsk_set_label(gsk, val, len);
	else if ((opt < GROUP_EVENTS || opt > GROUP_INFO) &&
		 opt != GROUP_PASSCRED && opt != GROUP_SUSPEND_SIGNAL &&
		 opt != GROUP_CANCEL)
		err = -ENOPROTOOPT;
	else if (len != sizeof(num))
		err = -EINVAL;
	else if (copy_from_sockptr(&num, val, sizeof(num)))
		err = -EFAULT;
	else if (opt == GROUP_SUSPEND_SIGNAL)
		err = gsk_signal_set(gsk, num);
	else
		err = gsk_set_int(gsk, opt, num);
	release_sock(sock->sk);
	return err;
}

static u32 gsk_state(const struct gsk_sock *gsk)
{
	if (!gsk_is_bound(gsk))
		return GROUP_ST_UNBOUND;
	if (gsk->gone)
		return gsk->reason == GPE_REASON_OVERRUN ? GROUP_ST_EVICTED :
							   GROUP_ST_LEFT;
	if (gsk->leaving)
		return GROUP_ST_LEAVING;
	if (gsk->suspended)
		return GROUP_ST_SUSPENDED;
	if (!gsk->joined)
		return GROUP_ST_JOINING;
	return gsk->client ? GROUP_ST_CLIENT : GROUP_ST_JOINED;
}

static int gsk_get_status(struct gsk_sock *gsk, char __user *val, int len)
{
	struct group_status st = {};

	/* Older applications may pass a shorter structure. */
	if (len < (int)offsetofend(struct group_status, received))
		return -EINVAL;
	len = min_t(int, len, sizeof(st));
	spin_lock_bh(&gsk->gn->lock);
	st.state = gsk_state(gsk);
	st.error = -gsk->error;
	st.queued = gsk->rxq.len;
	st.own_bytes = gsk->rxq.own_bytes;
	st.queued_bytes = gsk->rxq.bytes;
	st.limit_bytes = gsk->rxq.limit;
	st.sent = atomic64_read(&gsk->snd.sent);
	st.received = gsk->rxq.received;
	st.filtered = gsk->filter.dropped;
	st.missed = gsk->dgram.missed;
	spin_unlock_bh(&gsk->gn->lock);
	return copy_to_user(val, &st, len) ? -EFAULT : len;
}

/*
 * Return the properties of the socket's group with defaults filled in, or the
 * requested properties if the socket has not joined yet. The socket is locked.
 */
static struct gpe_props gsk_group_props(struct gsk_sock *gsk)
{
	struct gpe_props props = gsk->opt.props;
	struct gsk_net *gn = gsk->gn;
	struct gpe_group_info info;

	spin_lock_bh(&gn->lock);
	if (gsk->joined && gsk->local &&
	    !gpe_group_find(gn->node, gsk->grp->name, &info)) {
		props = info.props;
		props.order = gpe_props_level(&info.props);
		props.orders = info.props.orders ? info.props.orders :
						   GPE_LEVELS;
		props.msg_max = info.props.msg_max ? info.props.msg_max :
				gsk_is_dgram(gsk) ? GROUP_LOSSY_MAX :
						    GROUP_MSG_MAX;
		props.max_recipients = gpe_props_max_recipients(&info.props);
	}
	spin_unlock_bh(&gn->lock);
	return props;
}

static int gsk_get_props(struct gsk_sock *gsk, char __user *val, int len)
{
	struct gpe_props props = gsk_group_props(gsk);
	struct group_props p = {
		.order = props.order,
		.orders = props.orders,
		.msg_max = props.msg_max,
		.mode = props.perm.mode,
		.slow_ms = props.slow_ms,
		.slow_policy = props.resync ? GROUP_SLOW_RESYNC :
					      GROUP_SLOW_EVICT,
		.state_bytes = props.state_bytes,
		.max_recipients = props.max_recipients,
	};

	if (len < sizeof(p))
		return -EINVAL;
	return copy_to_user(val, &p, sizeof(p)) ? -EFAULT : sizeof(p);
}

static int gsk_get_owner(struct gsk_sock *gsk, char __user *val, int len)
{
	struct user_namespace *ns = current_user_ns();
	struct group_owner owner;
	struct gpe_perm perm;

	/* Older applications may pass a structure without the mode. */
	if (len < (int)offsetofend(struct group_owner, gid))
		return -EINVAL;
	len = min_t(int, len, sizeof(owner));
	if (gsk_state(gsk) != GROUP_ST_JOINED)
		return -ENOTCONN;
	perm = gsk_group_props(gsk).perm;
	owner.uid = from_kuid_munged(ns, KUIDT_INIT(perm.uid));
	owner.gid = from_kgid_munged(ns, KGIDT_INIT(perm.gid));
	owner.mode = perm.mode;
	return copy_to_user(val, &owner, len) ? -EFAULT : len;
}

static int gsk_put_view(struct gsk_sock *gsk, const struct gpe_view *view,
			char __user *val, int len)
{
	struct group_view head = {
		.id = { view->id.epoch, view->id.seq },
		.members = view->n,
	};
	u32 node = gsk_sockaddr_node_id(gsk), i;
	int used = sizeof(head);

	for (i = 0; i < view->n; i++) {
		const struct gpe_member *m = &view->m[i];
		struct group_member entry = {
			.node = m->addr.node,
			.port = m->addr.port,
			.inc = m->addr.inc,
			.rank = i,
			.change = m->change,
			.reason = m->change ? m->reason : 0,
		};

		if (entry.port == gsk->port && entry.node == node)
			head.rank = i;
		if (used + (int)sizeof(entry) > len)
			continue;
		if (copy_to_user(val + used, &entry, sizeof(entry)))
			return -EFAULT;
		used += sizeof(entry);
	}
	return copy_to_user(val, &head, sizeof(head)) ? -EFAULT : used;
}

static int gsk_get_view(struct gsk_sock *gsk, char __user *val, int len)
{
	struct gpe_view *view;
	int ret;

	if (len < sizeof(struct group_view))
		return -EINVAL;
	spin_lock_bh(&gsk->gn->lock);
	view = gsk->rxq.view;
	if (view)
		gpe_view_get(view);
	spin_unlock_bh(&gsk->gn->lock);
	if (!view)
		return -ENOTCONN;
	ret = gsk_put_view(gsk, view, val, len);
	gpe_view_put(view);
	return ret;
}

static int gsk_get_label(struct gsk_sock *gsk, char __user *val, int len)
{
	char label[GROUP_LABEL_MAX + 1];
	int n = strscpy(label, gsk->opt.label, sizeof(label)) + 1;

	if (len < n)
		return -EINVAL;
	/* Hardened usercopy forbids copying directly from the socket. */
	return copy_to_user(val, label, n) ? -EFAULT : n;
}

static int gsk_get_nodes(struct gsk_sock *gsk, char __user *val, int len)
{
	struct group_nodes head = {};
	int used = sizeof(head), ret = 0;
	struct gpe_nodes *nodes;
	u32 i;

	if (len < used)
		return -EINVAL;
	spin_lock_bh(&gsk->gn->lock);
	nodes = gpe_nodes_get(gsk->rxq.nodes);
	spin_unlock_bh(&gsk->gn->lock);
	if (!nodes)
		return -ENOTCONN;
	head.epoch = nodes->epoch;
	head.nodes = nodes->n;
	head.partition = gsk_nodes_partition(nodes);
	for (i = 0; !ret && i < nodes->n; i++) {
		struct group_node entry = gsk_nodes_entry(nodes, i);

		if (used + (int)sizeof(entry) > len)
			break;
		if (copy_to_user(val + used, &entry, sizeof(entry)))
			ret = -EFAULT;
		used += sizeof(entry);
	}
	gpe_nodes_put(nodes);
	if (ret || copy_to_user(val, &head, sizeof(head)))
		return -EFAULT;
	return used;
}

/* ---- GROUP_IDENTITY ---- */

/*
 * Look up @id->member in the socket's current view, then in the previous one,
 * then among the clients of @latest, the node's newest view. Any view may be
 * NULL.
 */
static int gsk_fill_identity(const struct gpe_view *view,
			     const struct gpe_view *prev,
			     const struct gpe_view *latest,
			     struct group_identity *id)
{
	struct user_namespace *ns = current_user_ns();
	struct gpe_addr addr = { .node = id->member.sgr_node,
				 .inc = id->member.sgr_inc,
				 .port = id->member.sgr_port };
	const struct gpe_member *m = gsk_view_find_member(view, &addr);

	if (!view)
		return -ENOTCONN;
	if (!m)
		m = gsk_view_find_member(prev, &addr);
	if (!m) {
		m = gsk_view_find_member(latest, &addr);
		/*
		 * Accept only clients: new members appear once their view is
		 * read.
		 */
		if (m && m < gpe_clients(latest))
			m = NULL;
	}
	if (!m || !m->ident)
		return -EHOSTUNREACH;
	id->pid = m->ident->pid;
	id->uid = from_kuid_munged(ns, KUIDT_INIT(m->ident->uid));
	id->gid = from_kgid_munged(ns, KGIDT_INIT(m->ident->gid));
	strscpy(id->label, m->ident->label, sizeof(id->label));
	return 0;
}

static int gsk_get_identity(struct gsk_sock *gsk, char __user *val, int len)
{
	struct gsk_net *gn = gsk->gn;
	struct group_identity id = {};
	struct gpe_view *view, *prev, *latest = NULL;
	struct gpe_group_info info;
	int err;

	if (len < sizeof(id))
		return -EINVAL;
	if (copy_from_user(&id.member, val, sizeof(id.member)))
		return -EFAULT;
	err = gsk_sockaddr_check_kind(&id.member, sizeof(id.member),
				      GROUP_ADDR_MEMBER);
	if (err)
		return err;
	if (!gsk_is_bound(gsk))
		return -ENOTCONN;
	if (strcmp(id.member.sgr_name, gsk->grp->name))
		return -EISCONN;
	spin_lock_bh(&gn->lock);
	view = gsk->rxq.view;
	if (view)
		gpe_view_get(view);
	prev = gsk->rxq.view_read_prev;
	if (prev)
		gpe_view_get(prev);
	if (gn->node)
		strscpy(id.host,
			gpe_host_of(gn->node, id.member.sgr_node,
				    id.member.sgr_inc),
			sizeof(id.host));
	if (gn->node && !gpe_group_find(gn->node, gsk->grp->name, &info)) {
		latest = info.view;
		gpe_view_get(latest);
	}
	spin_unlock_bh(&gn->lock);
	err = gsk_fill_identity(view, prev, latest, &id);
	if (latest)
		gpe_view_put(latest);
	if (view)
		gpe_view_put(view);
	if (prev)
		gpe_view_put(prev);
	if (err)
		return err;
	return copy_to_user(val, &id, sizeof(id)) ? -EFAULT : sizeof(id);
}

static int gsk_get_int(struct gsk_sock *gsk, int opt, char __user *val,
		       int len)
{
	struct gpe_props props;
	int num;

	switch (opt) {
	case GROUP_EVENTS:
		num = gsk->opt.events;
		break;
	case GROUP_ORDER:
		num = gsk->opt.order;
		if (num == GPE_LEVEL_DEFAULT) {
			props = gsk_group_props(gsk);
			num = gpe_props_level(&props);
		}
		break;
	case GROUP_LOOPBACK:
		num = gsk->opt.loopback;
		break;
	case GROUP_INFO:
		num = gsk->opt.info;
		break;
	case GROUP_PASSCRED:
		num = gsk->opt.passcred;
		break;
	case GROUP_SUSPEND_SIGNAL:
		num = gsk->opt.suspend_signal;
		break;
	default:
		return -ENOPROTOOPT;
	}
	if (len < sizeof(num))
		return -EINVAL;
	return copy_to_user(val, &num, sizeof(num)) ? -EFAULT : sizeof(num);
}

int gsk_getsockopt(struct socket *sock, int level, int opt, char __user *val,
		   int __user *optlen)
{
	struct gsk_sock *gsk = gsk_sk(sock->sk);
	int len, ret;

	if (level != SOL_GROUP)
		return -ENOPROTOOPT;
	if (get_user(len, optlen))
		return -EFAULT;
	if (len < 0)
		return -EINVAL;
	switch (opt) {
	case GROUP_VIEW:
		ret = gsk_get_view(gsk, val, len);
		break;
	case GROUP_PROPS:
		lock_sock(sock->sk);
		ret = gsk_get_props(gsk, val, len);
		release_sock(sock->sk);
		break;
	case GROUP_OWNER:
		lock_sock(sock->sk);
		ret = gsk_get_owner(gsk, val, len);
		release_sock(sock->sk);
		break;
	case GROUP_STATUS:
		ret = gsk_get_status(gsk, val, len);
		break;
	case GROUP_LABEL:
		lock_sock(sock->sk);
		ret = gsk_get_label(gsk, val, len);
		release_sock(sock->sk);
		break;
	case GROUP_NODES:
		ret = gsk_get_nodes(gsk, val, len);
		break;
	case GROUP_IDENTITY:
		ret = gsk_get_identity(gsk, val, len);
		break;
	default:
		lock_sock(sock->sk);
		ret = gsk_get_int(gsk, opt, val, len);
		release_sock(sock->sk);
	}
	if (ret < 0)
		return ret;
	return put_user(ret, optlen) ? -EFAULT : 0;
}
