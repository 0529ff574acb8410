// SPDX-License-Identifier: GPL-2.0
/*
 * Integrity (V3), sending view delivery (V4), self delivery (V9) and no silent
 * loss (V13).
 */
#include <stdlib.h>
#include "internal.h"

enum { PAGE_BITS = 4096 };

bool checker_seen(const struct checker_member *m, const struct checker_msg *msg)
{
	u32 page = msg->nr / PAGE_BITS, bit = msg->nr % PAGE_BITS;

	return page < m->size_seen && m->seen[page] &&
	       m->seen[page][bit / 64] >> (bit % 64) & 1;
}

static void mark_seen(struct checker_member *m, const struct checker_msg *msg)
{
	u32 page = msg->nr / PAGE_BITS, bit = msg->nr % PAGE_BITS;

	m->seen = checker_grow(m->seen, page, &m->size_seen, sizeof(u64 *));
	if (!m->seen[page])
		m->seen[page] = checker_alloc(PAGE_BITS / 8);
	m->seen[page][bit / 64] |= 1ULL << (bit % 64);
}

/* ---- sent ---- */

void checker_send(struct checker *ck, struct checker_member *m, u32 id,
		  const struct checker_send *send)
{
	struct checker_msg *msg;

	ck->msg = checker_grow(ck->msg, id, &ck->size_msgs, sizeof(*ck->msg));
	if (id >= ck->n_msgs)
		ck->n_msgs = id + 1;
	msg = &ck->msg[id];
	if (!msg->sender) {
		msg->nr = ck->group[m->group].n_msgs++;
		ck->counts.messages++;
	}
	msg->sender = m;
	msg->state = CHECKER_SUBMITTED;
	msg->len = send->len;
	msg->level = send->level;
	msg->unicast = send->unicast;
	msg->dst = send->dst;
	msg->n_breaks = m->n_breaks;
	msg->sent_at = ck->at;
	checker_order_send(ck, m, id);
}

/* Return true if @msg, which was sent in view @sent, may be delivered in @vid. */
static bool view_permitted(const struct checker_msg *msg,
			   const struct checker_vid *sent,
			   const struct checker_vid *vid)
{
	/* A client has received no view that its unicast would have to follow. */
	if (msg->unicast && msg->sender->client)
		return true;
	if (msg->unicast || msg->sender->client)
		return !checker_vid_before(vid, sent);
	return checker_vid_equal(vid, sent);
}

void checker_sent(struct checker *ck, u32 id, struct checker_vid vid)
{
	struct checker_msg *msg = &ck->msg[id];

	msg->state = CHECKER_ACCEPTED;
	if (!vid.epoch)
		return;
	/* A local delivery may precede the return from the system call. */
	if (msg->vid.epoch && !view_permitted(msg, &vid, &msg->vid))
		checker_violation(ck, "V4", msg->sent_at, 0,
				  "message %s is stamped %llu.%llu but was "
				  "delivered in %llu.%llu",
				  checker_msg_name(ck, id), vid.epoch, vid.seq,
				  msg->vid.epoch, msg->vid.seq);
	msg->vid = vid;
}

void checker_refused(struct checker *ck, u32 id, bool unknown)
{
	struct checker_msg *msg = &ck->msg[id];

	msg->state = unknown ? CHECKER_UNKNOWN : CHECKER_REFUSED;
	if (!unknown && msg->vid.epoch)
		checker_violation(ck, "V3", msg->sent_at, 0,
				  "message %s was refused, and delivered",
				  checker_msg_name(ck, id));
}

/* ---- delivered ---- */

/* Check that a unicast reaches only its destination, and not before its sending view. */
static void check_unicast(struct checker *ck, struct checker_member *m, u32 id,
			  const struct checker_deliver *d)
{
	struct checker_msg *msg = &ck->msg[id];
	struct checker_member *owner = checker_owner(ck, &msg->dst);

	/* The address may be from the member's current view or from an earlier one. */
	if (owner != m)
		checker_violation(ck, "V3", msg->sent_at, 0,
				  "message %s is not for %s",
				  checker_msg_name(ck, id), m->name);
	if (m->client)
		return;
	if (!m->in)
		checker_violation(ck, "V4", msg->sent_at, 0,
				  "message %s at %s, which is in no view",
				  checker_msg_name(ck, id), m->name);
	else if (checker_vid_before(&m->view->vid, &d->vid))
		checker_violation(
			ck, "V4", msg->sent_at, m->view->at,
			"message %s of view %llu.%llu at %s in view %llu.%llu",
			checker_msg_name(ck, id), d->vid.epoch, d->vid.seq,
			m->name, m->view->vid.epoch, m->view->vid.seq);
}

static void append_delivery(struct checker *ck, struct checker_member *m,
			    u32 id)
{
	m->delivered = checker_grow(m->delivered, m->n_delivered,
				    &m->size_delivered, sizeof(*m->delivered));
	m->delivered[m->n_delivered++] =
		(struct checker_delivery){ id, ck->at };
}

static void check_multicast(struct checker *ck, struct checker_member *m,
			    u32 id, const struct checker_deliver *d)
{
	struct checker_msg *msg = &ck->msg[id];

	if (!m->in) {
		checker_violation(ck, "V4", msg->sent_at, 0,
				  "message %s at %s, which is in no view",
				  checker_msg_name(ck, id), m->name);
		return;
	}
	if (!checker_vid_equal(&d->vid, &m->view->vid))
		checker_violation(
			ck, "V4", msg->sent_at, m->view->at,
			"message %s of view %llu.%llu at %s in view %llu.%llu",
			checker_msg_name(ck, id), d->vid.epoch, d->vid.seq,
			m->name, m->view->vid.epoch, m->view->vid.seq);
	if (msg->vid.epoch && !view_permitted(msg, &msg->vid, &d->vid))
		checker_violation(
			ck, "V4", msg->sent_at,
			0, "message %s of view %llu.%llu is stamped %llu.%llu at %s",
			checker_msg_name(ck, id), msg->vid.epoch, msg->vid.seq,
			d->vid.epoch, d->vid.seq, m->name);
	append_delivery(ck, m, id);
	if (d->pos && d->pos != m->n_delivered && !m->misplaced_by) {
		m->misplaced = m->delivered[m->n_delivered - 1];
		m->misplaced_by = d->pos - m->n_delivered;
	}
}

static void check_sender(struct checker *ck, struct checker_member *m, u32 id,
			 const struct checker_deliver *d)
{
	struct checker_msg *msg = &ck->msg[id];
	struct checker_member *owner = checker_owner(ck, &d->from);

	if ((owner && owner != msg->sender) ||
	    (msg->from.node && !checker_addr_equal(&msg->from, &d->from))) {
		checker_violation(ck, "V3", msg->sent_at, 0,
				  "message %s of %s names another sender at %s",
				  checker_msg_name(ck, id), msg->sender->name,
				  m->name);
		return;
	}
	msg->from = d->from;
}

/* Check that the delivered message equals the sent one. */
static void check_content(struct checker *ck, struct checker_member *m, u32 id,
			  const struct checker_deliver *d)
{
	struct checker_msg *msg = &ck->msg[id];
	const char *what = NULL;

	if (msg->state == CHECKER_REFUSED)
		what = "was refused";
	else if (msg->level != d->level || msg->unicast != d->unicast)
		what = "has a different order level or destination";
	else if (msg->len != d->len || !d->ok)
		what = "has a different payload";
	if (what)
		checker_violation(ck, "V3", msg->sent_at, 0,
				  "message %s at %s %s",
				  checker_msg_name(ck, id), m->name, what);
	check_sender(ck, m, id, d);
}

void checker_deliver(struct checker *ck, struct checker_member *m, u32 id,
		     const struct checker_deliver *d)
{
	struct checker_msg *msg;

	ck->counts.delivered++;
	if (id >= ck->n_msgs || !ck->msg[id].sender) {
		checker_violation(ck, "V3", 0, 0,
				  "%s delivered a message that was never sent",
				  m->name);
		return;
	}
	msg = &ck->msg[id];
	if (d->group != m->group || d->group != msg->sender->group) {
		checker_violation(ck, "V3", msg->sent_at, 0,
				  "message %s of another group at %s",
				  checker_msg_name(ck, id), m->name);
		return;
	}
	check_content(ck, m, id, d);
	if (checker_seen(m, msg)) {
		checker_violation(ck, "V3", msg->sent_at, 0,
				  "message %s twice at %s",
				  checker_msg_name(ck, id), m->name);
		return;
	}
	if (m->suspended)
		checker_violation(ck, "V4", msg->sent_at, 0,
				  "message %s at %s, which is suspended",
				  checker_msg_name(ck, id), m->name);
	checker_order_deliver(ck, m, id, d);
	mark_seen(m, msg);
	if (msg->unicast)
		check_unicast(ck, m, id, d);
	else
		check_multicast(ck, m, id, d);
	if (!msg->sender->client || !msg->vid.epoch)
		msg->vid = d->vid;
}

void checker_early(struct checker *ck, struct checker_member *m, u32 id)
{
	ck->counts.delivered++;
	checker_violation(ck, "V3", 0, 0, "message %s at %s before it was sent",
			  checker_msg_name(ck, id), m->name);
}

/* ---- final checks ---- */

static struct checker_key node_key(const struct checker_addr *addr)
{
	return (struct checker_key){ { addr->inc, addr->node, 0 } };
}

/*
 * Map each node incarnation to its earliest member that was never suspended.
 * That member shows since when the node has been in the primary component
 * without a break.
 */
static struct checker_table surviving_nodes(const struct checker *ck)
{
	struct checker_member *m, *have;
	struct checker_table t = { 0 };

	for (m = ck->members; m; m = m->next) {
		if (!m->ended || m->n_breaks || !m->first.epoch)
			continue;
		have = checker_find(&t, node_key(&m->self));
		if (!have || checker_vid_before(&m->first, &have->first))
			checker_put(&t, node_key(&m->self), m);
	}
	return t;
}

/*
 * Check a message that its sender does not deliver, because the sender has left
 * (but its node has survived). All members that continued from the sending view
 * must have delivered it.
 */
static void check_others(struct checker *ck, const struct checker_msg *msg,
			 u32 id)
{
	const struct checker_view *v;
	const struct checker_interval *iv;

	v = checker_find_view(ck, msg->sender->group, &msg->vid);
	for (iv = v ? v->continued : NULL; iv; iv = iv->next)
		if (!checker_seen(iv->m, msg))
			checker_violation(ck, "V13", msg->sent_at, iv->at,
					  "message %s of %s, which does not "
					  "read it, never arrived at %s",
					  checker_msg_name(ck, id),
					  msg->sender->name, iv->m->name);
}

/*
 * Check the multicast of a client, which may be delivered in a later view. All members
 * that have stayed from the sending view to the end must have delivered it.
 */
static void check_stayers(struct checker *ck, const struct checker_msg *msg,
			  u32 id)
{
	const struct checker_view *v;
	const struct checker_member *m;
	u32 i;

	v = checker_find_view(ck, msg->sender->group, &msg->vid);
	for (i = 0; v && i < v->n; i++) {
		m = checker_owner(ck, &v->m[i]);
		if (m && m->ended && !checker_vid_before(&msg->vid, &m->since) &&
		    !checker_seen(m, msg))
			checker_violation(ck, "V13", msg->sent_at, 0,
					  "message %s of the client %s never "
					  "arrived at %s",
					  checker_msg_name(ck, id),
					  msg->sender->name, m->name);
	}
}

/*
 * Return true if @msg must not be lost: its sender, or the node of a sender
 * that has left, survives until the end.
 */
static bool must_arrive(const struct checker_table *nodes,
			const struct checker_msg *msg)
{
	const struct checker_member *m = msg->sender, *other;

	if (m->n_breaks != msg->n_breaks)
		return false;
	if (!m->left)
		return m->ended;
	other = checker_find(nodes, node_key(&m->self));
	return other && msg->vid.epoch &&
	       !checker_vid_before(&msg->vid, &other->first);
}

/* Check that an accepted message has arrived, unless its sender has failed since. */
static void check_arrived(struct checker *ck, const struct checker_table *nodes,
			  u32 id)
{
	const struct checker_msg *msg = &ck->msg[id];
	struct checker_member *m = msg->sender, *dst;

	if (!m || msg->state != CHECKER_ACCEPTED || !must_arrive(nodes, msg))
		return;
	if (msg->unicast) {
		dst = checker_owner(ck, &msg->dst);
		if (dst && dst->ended && !dst->n_breaks &&
		    !checker_seen(dst, msg))
			checker_violation(ck, "V13", msg->sent_at, 0,
					  "message %s to %s never arrived",
					  checker_msg_name(ck, id), dst->name);
	} else if (m->client) {
		check_stayers(ck, msg, id);
	} else if (m->left) {
		check_others(ck, msg, id);
	} else if (!checker_seen(m, msg)) {
		checker_violation(ck, "V9", msg->sent_at, 0,
				  "%s never delivered its own message %s",
				  m->name, checker_msg_name(ck, id));
	}
}

/* Check a message's source address, now that all addresses are known. */
static void check_address(struct checker *ck, u32 id)
{
	const struct checker_msg *msg = &ck->msg[id];
	struct checker_member *owner;

	if (!msg->sender || !msg->from.node)
		return;
	owner = checker_owner(ck, &msg->from);
	if (owner ? owner != msg->sender : msg->sender->ended)
		checker_violation(ck, "V3", msg->sent_at, 0,
				  "message %s names a sender that is not %s",
				  checker_msg_name(ck, id), msg->sender->name);
}

/*
 * Report wrong positions last, because a missing message also shifts the
 * positions after it, and is the more useful report.
 */
static void check_positions(struct checker *ck)
{
	const struct checker_member *m;

	for (m = ck->members; m; m = m->next)
		if (m->misplaced_by)
			checker_violation(ck, "V4", m->misplaced.at, 0,
					  "message %s at %s reports a position "
					  "that is off by %lld",
					  checker_msg_name(ck, m->misplaced.id),
					  m->name, m->misplaced_by);
}

void checker_finish_msgs(struct checker *ck)
{
	struct checker_table nodes = surviving_nodes(ck);
	u32 id;

	check_positions(ck);
	for (id = 0; id < ck->n_msgs; id++) {
		check_address(ck, id);
		check_arrived(ck, &nodes, id);
	}
	free(nodes.slot);
}
