// SPDX-License-Identifier: GPL-2.0
/*
 * Groups on this node. A group has one log of records in delivery order, and
 * each member has a cursor into it (queue.c).
 */
#include <linux/sched.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include "core/sysctl.h"
#include "member/consumed.h"
#include "member/group.h"
#include "member/query.h"
#include "member/queue.h"
#include "member/sock.h"
#include "member/stable.h"
#include "member/user.h"
#include "member/wake.h"

/* ---- delivery: under gn->lock, from run.c ---- */

/* Puts the group on the worker's list. */
static void gsk_group_due(struct gsk_net *gn, struct gsk_group *grp)
{
	lockdep_assert_held(&gn->lock);
	if (list_empty(&grp->changed_node))
		list_add_tail(&grp->changed_node, &gn->changed.groups);
	gsk_net_schedule_locked(gn);
}

/**
 * gsk_group_perm_changed() - the group has another owner or mode: see GPE_ACT_WAKE
 * @gn: the node, its lock held
 * @host: struct gsk_group
 */
void gsk_group_perm_changed(struct gsk_net *gn, void *host)
{
	struct gsk_group *grp = host;
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	/* It may be waited for in gsk_chown(). */
	list_for_each_entry(gsk, &grp->members, group_node)
		gsk_wake_sock(gsk, GSK_WAKE_STATE);
	/* Whether sysfs shows the group follows from its mode. */
	gsk_group_due(gn, grp);
}

/**
 * gsk_is_self() - is this an address of this very node?
 * @gn: the node, its lock held
 * @addr: a member
 *
 * Return: whether it is, in the node's present incarnation.
 */
bool gsk_is_self(struct gsk_net *gn, const struct gpe_addr *addr)
{
	lockdep_assert_held(&gn->lock);
	return gpe_is_self(gn->node, addr);
}

/* A group of this name may be another one than before. */
static void gsk_group_props(struct gsk_net *gn, struct gsk_group *grp)
{
	struct gpe_group_info info;

	if (gpe_group_find(gn->node, grp->name, &info))
		memset(&info.props, 0, sizeof(info.props));
	grp->slow_timeout = msecs_to_jiffies(info.props.slow_ms);
	grp->resync = info.props.resync;
	grp->state_bytes = info.props.state_bytes;
}

/*
 * The view lists this member or client. Attaches it, if it is of this node.
 * @left: it has left with the view.
 */
static void gsk_group_listed(struct gsk_net *gn, struct gsk_group *grp,
			     const struct gpe_rec *rec,
			     const struct gpe_member *m, bool left)
{
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	/* Most members of a large view are on other nodes. */
	if (!gsk_is_self(gn, &m->addr))
		return;
	gsk = xa_load(&gn->socks, m->addr.port);
	/* The port comes from another node and may be wrong. */
	if (!gsk || gsk->grp != grp || gsk->closed || !gsk->local)
		return;
	gsk->seen_gen = grp->view_gen;
	if (gsk->self.inc && gsk->self.inc != m->addr.inc)
		gsk_stable_lost(gsk);
	gsk->self = m->addr;
	if (left)
		return;
	/* A client reads no view that says that it is new. */
	if (gsk->client && gsk->joined && m->change == GROUP_JOINED)
		gsk->suspended = true;
	if (!gsk->rxq.attached)
		gsk_queue_attach(gsk, rec);
	else if (gsk->suspended && m->change == GROUP_JOINED)
		gsk_queue_rejoin(gsk, rec);
	/* gsk_connect_wait() reads it without the lock. */
	WRITE_ONCE(gsk->joined, true);
}

/*
 * Attaches the local members that the view lists as joined, and its new clients.
 * The first view of a group is compared with all local sockets: those that it
 * does not list are detached.
 */
static void gsk_group_view(struct gsk_net *gn, struct gsk_group *grp,
			   const struct gpe_rec *rec)
{
	const struct gpe_view *view = gsk_rec_view(rec);
	bool first = container_of(rec, const struct gpe_view_rec, rec)->first;
	u64 gen = ++grp->view_gen;
	struct gsk_sock *gsk;
	u32 i;

	lockdep_assert_held(&gn->lock);
	if (!gsk_rec_clients_only(rec))
		grp->view_bytes += gsk_view_truesize(view);
	gsk_view_charge_schedule(gn, grp);
	if (first)
		gsk_group_props(gn, grp);
	for (i = first ? 0 : view->n - view->n_joined;
	     i < view->n + view->n_left; i++)
		gsk_group_listed(gn, grp, rec, &view->m[i], i >= view->n);
	for (i = first ? 0 : view->n_clients - view->n_new_clients;
	     i < view->n_clients; i++)
		gsk_group_listed(gn, grp, rec, gpe_clients(view) + i, false);
	/* A first view comes also after the node was out of the cluster:
	 * members that it does not list have yet to join again.
	 */
	list_for_each_entry(gsk, &grp->members, group_node) {
		if (!first)
			break;
		if (gsk->rxq.attached && gsk->seen_gen != gen)
			gsk_queue_detach(gsk, gsk_rec_pos(rec));
	}
	gsk_group_due(gn, grp);
}

/*
 * Detaches the local members that the view lists as left. It is their last
 * record.
 */
static void gsk_group_view_left(struct gsk_net *gn, struct gsk_group *grp,
				const struct gpe_rec *rec)
{
	const struct gpe_view *view = gsk_rec_view(rec);
	u32 i;

	lockdep_assert_held(&gn->lock);
	for (i = view->n; i < view->n + view->n_left; i++) {
		const struct gpe_addr *a = &view->m[i].addr;
		struct gsk_sock *gsk = xa_load(&gn->socks, a->port);

		if (gsk && gsk->grp == grp && gsk_is_self(gn, a))
			gsk_queue_detach(gsk, gsk_rec_pos(rec) + 1);
	}
}

static bool gsk_rec_members(const struct gpe_rec *rec)
{
	return rec->type == GPE_REC_VIEW && !gsk_rec_clients_only(rec);
}

/* The view @rec has been appended. If it follows another one, members may drop that. */
static void gsk_group_coalesce_view(struct gsk_net *gn, struct gsk_group *grp,
				    struct gpe_rec *rec)
{
	struct gpe_rec *old = list_prev_entry(rec, link);
	struct gsk_sock *gsk;

	if (list_is_first(&rec->link, &grp->log) || !gsk_rec_members(rec) ||
	    !gsk_rec_members(old))
		return;
	gsk_rec_cb(old)->superseded = true;
	gsk_rec_cb(old)->refs++;
	list_for_each_entry(gsk, &grp->members, group_node)
		if (gsk->rxq.attached)
			gsk_queue_coalesce_view(gsk, old);
	grp->last_superseded = gsk_rec_pos(old);
	gsk_queue_rec_done(gn, grp, old);
}

/* A state transfer begins on this node: members get more room with their next read. */
static void gsk_group_room(struct gsk_net *gn, struct gsk_group *grp)
{
	u32 most = gsk_limit(gn, GSK_MAX_STATE_KBYTES) * SZ_1K;

	WRITE_ONCE(grp->xfer_limit, min(grp->state_bytes, most));
	grp->xfer_limit_max = max(grp->xfer_limit_max, grp->xfer_limit);
}

/* Compares the socket's questions with a view: now, or when its cursor gets there. */
static void gsk_group_asks(struct gsk_sock *gsk, const struct gpe_rec *rec)
{
	bool behind = gsk->rxq.cursor &&
		      gsk_rec_pos(gsk->rxq.cursor) <= gsk->query.unchecked_view;
	int ret = behind ? -EAGAIN : gsk_query_check_view(gsk, rec);

	if (ret < 0)
		gsk->query.unchecked_view = gsk_rec_pos(rec);
	else if (ret)
		gsk_wake_sock(gsk, GSK_WAKE_READ);
}

/**
 * gsk_group_deliver() - a record for all local members: GPE_ACT_DELIVER
 * @gn: the node, its lock held
 * @host: struct gsk_group
 * @rec: the record, the glue's from here on
 */
void gsk_group_deliver(struct gsk_net *gn, void *host, struct gpe_rec *rec)
{
	struct gsk_group *grp = host;
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	gsk_queue_rec_init(grp, rec, grp->next_pos++, gn->now);
	list_add_tail(&rec->link, &grp->log);
	if (rec->type == GPE_REC_VIEW) {
		gsk_group_view(gn, grp, rec);
		gsk_group_coalesce_view(gn, grp, rec);
	} else if (rec->type == GPE_REC_XFER) {
		gsk_group_room(gn, grp);
	}
	list_for_each_entry(gsk, &grp->members, group_node) {
		if (!gsk->rxq.attached)
			continue;
		if (rec->type == GPE_REC_SUSPENDED)
			gsk->suspended = true;
		if (rec->type == GPE_REC_RESUMED) {
			gsk->suspended = false;
			gsk_wake_sock(gsk, GSK_WAKE_WRITE);
		}
		if (gsk_has_queries(gsk) && rec->type == GPE_REC_VIEW)
			gsk_group_asks(gsk, rec);
		gsk_queue_deliver(gsk, rec);
	}
	if (rec->type == GPE_REC_VIEW)
		gsk_group_view_left(gn, grp, rec);
	gsk_queue_rec_done(gn, grp, rec);
	/* Readers return credit as they read. The worker returns the rest. */
	if (gn->consumed.n > GSK_BATCH || gn->consumed.bytes > SZ_64K)
		gsk_net_schedule_locked(gn);
}

/**
 * gsk_group_deliver_unicast() - a message to one member: GPE_ACT_DELIVER_ONE
 * @gn: the node, its lock held
 * @host: struct gsk_group
 * @cookie: struct gsk_sock
 * @rec: the message, the glue's from here on
 */
void gsk_group_deliver_unicast(struct gsk_net *gn, void *host, void *cookie,
			       struct gpe_rec *rec)
{
	struct gsk_group *grp = host;
	struct gsk_sock *gsk = cookie;

	lockdep_assert_held(&gn->lock);
	gsk_queue_rec_init(grp, rec, grp->next_pos, gn->now);
	INIT_LIST_HEAD(&rec->link);
	if (gsk->rxq.attached && !gsk->closed)
		gsk_queue_deliver_unicast(gsk, rec);
	gsk_queue_rec_done(gn, grp, rec);
}

/* ---- coming and going ---- */

static void gsk_group_free(struct gsk_net *gn, struct gsk_group *grp)
{
	lockdep_assert_held(&gn->lock);
	/* Each member has passed all its records before it was unlinked. */
	WARN_ON_ONCE(!list_empty(&grp->log));
	list_del(&grp->changed_node);
	list_del(&grp->charge_node);
	rb_erase(&grp->node, &gn->groups);
	kfree(grp);
	gsk_obj_destroyed(GSK_OBJ_GROUP);
}

static void gsk_view_forget(struct gpe_view **view)
{
	if (*view)
		gpe_view_put(*view);
	*view = NULL;
}

/**
 * gsk_sock_put_views() - let go of the views that a socket has passed
 * @gsk: the socket; gn->lock held, and it will pass no more records
 */
void gsk_sock_put_views(struct gsk_sock *gsk)
{
	lockdep_assert_held(&gsk->gn->lock);
	/* A reader uses them while it copies a record. */
	if (gsk->rxq.reading)
		return;
	gsk_view_forget(&gsk->rxq.view);
	gsk_view_forget(&gsk->rxq.view_read);
	gsk_view_forget(&gsk->rxq.view_read_prev);
}

/**
 * gsk_sock_unlink() - take a socket out of its group, if all is over
 * @gsk: the socket; gn->lock held
 *
 * That is: it is closed, the engine has let go of it, and it has passed all its
 * records. The last one to go takes the group along.
 */
void gsk_sock_unlink(struct gsk_sock *gsk)
{
	struct gsk_group *grp = gsk->grp;
	struct gsk_net *gn = gsk->gn;

	lockdep_assert_held(&gn->lock);
	if (!grp || !gsk->closed || gsk->local || gsk->rxq.cursor ||
	    !list_empty(&gsk->rxq.unicast))
		return;
	gsk_queue_detach(gsk, grp->next_pos);
	xa_erase(&gn->socks, gsk->port);
	gsk_user_leave(gsk);
	list_del_init(&gsk->group_node);
	list_del_init(&gsk->view_charge.detached_node);
	if (gsk->view_charge.share)
		gsk_view_charge_schedule(gn, grp);
	gn->n_members--;
	gsk->grp = NULL;
	gsk_sock_put_views(gsk);
	gpe_nodes_put(gsk->rxq.nodes);
	gsk->rxq.nodes = NULL;
	if (!list_empty(&grp->members))
		return;
	/* The worker removes the group from sysfs before it frees it. */
	if (grp->in_sysfs || !list_empty(&grp->changed_node))
		gsk_group_due(gn, grp);
	else
		gsk_group_free(gn, grp);
}

/**
 * gsk_group_member_gone() - the engine has let go of a member: GPE_ACT_GONE
 * @gn: the node, its lock held
 * @cookie: struct gsk_sock; the engine's reference to it is dropped
 * @error: 0 if it left as asked, else a negative errno
 * @why: reason, see GPE_REASON()
 */
void gsk_group_member_gone(struct gsk_net *gn, void *cookie, int error, u16 why)
{
	struct gsk_sock *gsk = cookie;

	lockdep_assert_held(&gn->lock);
	gsk->local = NULL;
	gsk->error = error;
	gsk->reason = why;
	gsk->rxq.evicted_pending = why == GPE_REASON_OVERRUN;
	/* gsk_send_over() reads it without the lock. */
	WRITE_ONCE(gsk->gone, true);
	gsk_queue_set_error(gsk);
	gsk_orphan_del(gsk);
	if (gsk->grp) {
		gsk_queue_detach(gsk, gsk->grp->next_pos);
		gsk_view_charge_schedule(gn, gsk->grp);
	}
	if (gsk->grp && !gsk_queue_release_begin(gsk) && !gsk->closed)
		gsk_queue_schedule_evict(gsk);
	gsk_wake_senders(gsk);
	gsk_wake_sock(gsk, GSK_WAKE_READ | GSK_WAKE_STATE);
	gsk_sock_unlink(gsk);
	sock_put(&gsk->sk);
}

/**
 * gsk_group_destroy_all() - the namespace ends: as if the engine had let go of all
 *	members
 * @gn: the node, its lock held, @dead set; gsk_wake_flush() to come
 *
 * Context: process. Drops the lock again and again.
 */
void gsk_group_destroy_all(struct gsk_net *gn)
{
	struct rb_node *p, *next;

	lockdep_assert_held(&gn->lock);
	for (p = rb_first(&gn->groups); p; p = next) {
		struct gsk_group *grp = rb_entry(p, struct gsk_group, node);
		struct gsk_sock *gsk, *tmp;

		next = rb_next(p);
		/* So that gsk_sock_unlink() does not free the group with its
		 * last socket.
		 */
		grp->in_sysfs = true;
		list_for_each_entry_safe(gsk, tmp, &grp->members, group_node) {
			/* No socket is open and no worker runs: the lists stay. */
			gsk_lock_yield(gn);
			if (gsk->local)
				gsk_group_member_gone(gn, gsk, -ESHUTDOWN,
						      GPE_REASON_NODE_LEFT);
		}
		if (list_empty(&grp->members))
			gsk_group_free(gn, grp);
	}
}

/**
 * gsk_group_next_changed() - take the next group that changed off the list
 * @gn: the node
 * @name: out, its name: GROUP_NAME_MAX + 1 bytes
 * @last: out, it has no member any more, and is freed
 *
 * Context: the worker, which shows the group or takes it away after this.
 * Return: false if there is none.
 */
bool gsk_group_next_changed(struct gsk_net *gn, char *name, bool *last)
{
	struct gsk_group *grp;

	spin_lock_bh(&gn->lock);
	/* gsk_net_stop() waits for the worker and removes all groups itself. */
	grp = gn->dead ?
		      NULL :
		      list_first_entry_or_null(&gn->changed.groups,
					       struct gsk_group, changed_node);
	if (grp) {
		list_del_init(&grp->changed_node);
		strscpy(name, grp->name, sizeof(grp->name));
		*last = list_empty(&grp->members);
		grp->in_sysfs = !*last;
		if (*last)
			gsk_group_free(gn, grp);
	}
	spin_unlock_bh(&gn->lock);
	return grp;
}

/**
 * gsk_group_stats() - queues of a group's local members
 * @gn: the node, its lock held
 * @host: as the engine names the group; NULL: no local members
 * @f: out
 *
 * @host is valid: the engine forgets it before the group is freed.
 *
 * Return: whether there are any.
 */
bool gsk_group_stats(struct gsk_net *gn, void *host, struct gsk_group_stats *f)
{
	struct gsk_group *grp = host;
	struct gsk_sock *gsk;

	lockdep_assert_held(&gn->lock);
	memset(f, 0, sizeof(*f));
	if (!grp)
		return false;
	list_for_each_entry(gsk, &grp->members, group_node) {
		/* A socket that has left may have unread messages, but holds up nobody. */
		if (gsk->client || gsk->gone)
			continue;
		f->locals++;
		if (gsk->rxq.len && gsk->rxq.bytes >= f->queued_bytes) {
			f->reader_pid = pid_vnr(gsk->task);
			f->idle_ms = jiffies64_to_msecs(get_jiffies_64() -
							gsk->rxq.last_read);
		}
		f->queued = max(f->queued, gsk->rxq.len);
		f->queued_bytes = max(f->queued_bytes, gsk->rxq.bytes);
	}
	return true;
}
