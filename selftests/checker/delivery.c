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

static void see(struct checker_member *m, const struct checker_msg *msg)
{
	u32 page = msg->nr / PAGE_BITS, bit = msg->nr % PAGE_BITS;

	m->seen = checker_grow(m->seen, page, &m->size_seen, sizeof(u64 *));
	if (!m->seen[page])
		m->seen[page] = checker_alloc(PAGE_BITS / 8);
	m->seen[page][bit / 64] |= 1ULL << (bit % 64);
}

/* ---- sent ---- */

void checker_send(struct checker *j, struct checker_member *m, u32 id,
		  const struct checker_send *send)
{
	struct checker_msg *msg;

	j->msg = checker_grow(j->msg, id, &j->size_msgs, sizeof(*j->msg));
	if (id >= j->n_msgs)
		j->n_msgs = id + 1;
	msg = &j->msg[id];
	if (!msg->sender) {
		msg->nr = j->group[m->group].n_msgs++;
		j->counts.messages++;
	}
	msg->sender = m;
	msg->state = CHECKER_SUBMITTED;
	msg->len = send->len;
	msg->level = send->level;
	msg->to_one = send->to_one;
	msg->dst = send->dst;
	msg->outs = m->outs;
	msg->sent_at = j->at;
	checker_order_send(j, m, id);
}

void checker_sent(struct checker *j, u32 id, struct checker_vid vid)
{
	struct checker_msg *msg = &j->msg[id];

	msg->state = CHECKER_ACCEPTED;
	if (!vid.epoch)
		return;
	/* A local delivery may precede the return from the system call. */
	if (msg->vid.epoch && !checker_vid_equal(&msg->vid, &vid))
		checker_violation(j, "V4", msg->sent_at, 0,
				  "message %s is stamped %llu.%llu but was "
				  "delivered in %llu.%llu",
				  checker_msg_name(j, id), vid.epoch, vid.seq,
				  msg->vid.epoch, msg->vid.seq);
	msg->vid = vid;
}

void checker_refused(struct checker *j, u32 id, bool unknown)
{
	struct checker_msg *msg = &j->msg[id];

	msg->state = unknown ? CHECKER_UNKNOWN : CHECKER_REFUSED;
	if (!unknown && msg->vid.epoch)
		checker_violation(j, "V3", msg->sent_at, 0,
				  "message %s was refused, and delivered",
				  checker_msg_name(j, id));
}

/* ---- delivered ---- */

/* Check that a unicast reaches only its destination, and not before its sending view. */
static void check_one(struct checker *j, struct checker_member *m, u32 id,
		      const struct checker_deliver *d)
{
	struct checker_msg *msg = &j->msg[id];
	struct checker_member *owner = checker_owner(j, &msg->dst);

	/* The address may be from the member's current view or from an earlier one. */
	if (owner != m)
		checker_violation(j, "V3", msg->sent_at, 0,
				  "message %s is not for %s",
				  checker_msg_name(j, id), m->name);
	if (m->client)
		return;
	if (!m->in)
		checker_violation(j, "V4", msg->sent_at, 0,
				  "message %s at %s, which is in no view",
				  checker_msg_name(j, id), m->name);
	else if (checker_before(&m->view->vid, &d->vid))
		checker_violation(
			j, "V4", msg->sent_at, m->view->at,
			"message %s of view %llu.%llu at %s in view %llu.%llu",
			checker_msg_name(j, id), d->vid.epoch, d->vid.seq,
			m->name, m->view->vid.epoch, m->view->vid.seq);
}

static void got(struct checker *j, struct checker_member *m, u32 id)
{
	m->got = checker_grow(m->got, m->n_got, &m->size_got, sizeof(*m->got));
	m->got[m->n_got++] = (struct checker_delivery){ id, j->at };
}

static void check_to_all(struct checker *j, struct checker_member *m, u32 id,
			 const struct checker_deliver *d)
{
	struct checker_msg *msg = &j->msg[id];

	if (!m->in) {
		checker_violation(j, "V4", msg->sent_at, 0,
				  "message %s at %s, which is in no view",
				  checker_msg_name(j, id), m->name);
		return;
	}
	if (!checker_vid_equal(&d->vid, &m->view->vid))
		checker_violation(
			j, "V4", msg->sent_at, m->view->at,
			"message %s of view %llu.%llu at %s in view %llu.%llu",
			checker_msg_name(j, id), d->vid.epoch, d->vid.seq,
			m->name, m->view->vid.epoch, m->view->vid.seq);
	if (msg->vid.epoch && !checker_vid_equal(&d->vid, &msg->vid))
		checker_violation(
			j, "V4", msg->sent_at,
			0, "message %s of view %llu.%llu is stamped %llu.%llu at %s",
			checker_msg_name(j, id), msg->vid.epoch, msg->vid.seq,
			d->vid.epoch, d->vid.seq, m->name);
	got(j, m, id);
	if (d->pos && d->pos != m->n_got && !m->misplaced_by) {
		m->misplaced = m->got[m->n_got - 1];
		m->misplaced_by = d->pos - m->n_got;
	}
}

static void check_sender(struct checker *j, struct checker_member *m, u32 id,
			 const struct checker_deliver *d)
{
	struct checker_msg *msg = &j->msg[id];
	struct checker_member *owner = checker_owner(j, &d->from);

	if ((owner && owner != msg->sender) ||
	    (msg->from.node && !checker_addr_equal(&msg->from, &d->from))) {
		checker_violation(j, "V3", msg->sent_at, 0,
				  "message %s of %s names another sender at %s",
				  checker_msg_name(j, id), msg->sender->name,
				  m->name);
		return;
	}
	msg->from = d->from;
}

/* Check that the delivered message equals the sent one. */
static void check_content(struct checker *j, struct checker_member *m, u32 id,
			  const struct checker_deliver *d)
{
	struct checker_msg *msg = &j->msg[id];
	const char *what = NULL;

	if (msg->state == CHECKER_REFUSED)
		what = "was refused";
	else if (msg->level != d->level || msg->to_one != d->to_one)
		what = "was sent in another order, or to others";
	else if (msg->len != d->len || !d->ok)
		what = "has other bytes";
	if (what)
		checker_violation(j, "V3", msg->sent_at, 0,
				  "message %s at %s %s",
				  checker_msg_name(j, id), m->name, what);
	check_sender(j, m, id, d);
}

void checker_deliver(struct checker *j, struct checker_member *m, u32 id,
		     const struct checker_deliver *d)
{
	struct checker_msg *msg;

	j->counts.delivered++;
	if (id >= j->n_msgs || !j->msg[id].sender) {
		checker_violation(j, "V3", 0, 0,
				  "%s got bytes that nobody sent", m->name);
		return;
	}
	msg = &j->msg[id];
	if (d->group != m->group || d->group != msg->sender->group) {
		checker_violation(j, "V3", msg->sent_at, 0,
				  "message %s of another group at %s",
				  checker_msg_name(j, id), m->name);
		return;
	}
	check_content(j, m, id, d);
	if (checker_seen(m, msg)) {
		checker_violation(j, "V3", msg->sent_at, 0,
				  "message %s twice at %s",
				  checker_msg_name(j, id), m->name);
		return;
	}
	if (m->away)
		checker_violation(j, "V4", msg->sent_at, 0,
				  "message %s at %s, which is suspended",
				  checker_msg_name(j, id), m->name);
	checker_order_deliver(j, m, id, d);
	see(m, msg);
	if (msg->to_one)
		check_one(j, m, id, d);
	else
		check_to_all(j, m, id, d);
	msg->vid = d->vid;
}

void checker_early(struct checker *j, struct checker_member *m, u32 id)
{
	j->counts.delivered++;
	checker_violation(j, "V3", 0, 0, "message %s at %s before it was sent",
			  checker_msg_name(j, id), m->name);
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
static struct checker_table lasting(const struct checker *j)
{
	struct checker_member *m, *have;
	struct checker_table t = { 0 };

	for (m = j->members; m; m = m->next) {
		if (!m->ended || m->outs || !m->first.epoch)
			continue;
		have = checker_find(&t, node_key(&m->self));
		if (!have || checker_before(&m->first, &have->first))
			checker_put(&t, node_key(&m->self), m);
	}
	return t;
}

/*
 * Check a message that its sender does not deliver, because the sender has left
 * (but its node has survived) or is a client. All members that continued from
 * the sending view must have delivered it.
 */
static void check_others(struct checker *j, const struct checker_msg *msg,
			 u32 id)
{
	const struct checker_view *v;
	const struct checker_residence *st;

	v = checker_find_view(j, msg->sender->group, &msg->vid);
	for (st = v ? v->went : NULL; st; st = st->next)
		if (!checker_seen(st->m, msg))
			checker_violation(j, "V13", msg->sent_at, st->at,
					  "message %s of %s, which does not "
					  "read it, never arrived at %s",
					  checker_msg_name(j, id),
					  msg->sender->name, st->m->name);
}

/*
 * Return true if @msg must not be lost: its sender, or the node of a sender
 * that has left, survives until the end.
 */
static bool lasts(const struct checker_table *nodes,
		  const struct checker_msg *msg)
{
	const struct checker_member *m = msg->sender, *other;

	if (m->outs != msg->outs)
		return false;
	if (!m->left)
		return m->ended;
	other = checker_find(nodes, node_key(&m->self));
	return other && msg->vid.epoch &&
	       !checker_before(&msg->vid, &other->first);
}

/* Check that an accepted message has arrived, unless its sender has failed since. */
static void check_arrived(struct checker *j, const struct checker_table *nodes,
			  u32 id)
{
	const struct checker_msg *msg = &j->msg[id];
	struct checker_member *m = msg->sender, *dst;

	if (!m || msg->state != CHECKER_ACCEPTED || !lasts(nodes, msg))
		return;
	if (msg->to_one) {
		dst = checker_owner(j, &msg->dst);
		if (dst && dst->ended && !dst->outs && !checker_seen(dst, msg))
			checker_violation(
				j, "V13", msg->sent_at, 0,
				"message %s to %s alone never arrived",
				checker_msg_name(j, id), dst->name);
	} else if (m->left || m->client) {
		check_others(j, msg, id);
	} else if (!checker_seen(m, msg)) {
		checker_violation(j, "V9", msg->sent_at, 0,
				  "%s never saw its own message %s", m->name,
				  checker_msg_name(j, id));
	}
}

/* Check a message's source address, now that all addresses are known. */
static void check_address(struct checker *j, u32 id)
{
	const struct checker_msg *msg = &j->msg[id];
	struct checker_member *owner;

	if (!msg->sender || !msg->from.node)
		return;
	owner = checker_owner(j, &msg->from);
	if (owner ? owner != msg->sender : msg->sender->ended)
		checker_violation(j, "V3", msg->sent_at, 0,
				  "message %s names a sender that is not %s",
				  checker_msg_name(j, id), msg->sender->name);
}

/*
 * Report wrong positions last, because a missing message also shifts the
 * positions after it, and is the more useful report.
 */
static void check_places(struct checker *j)
{
	const struct checker_member *m;

	for (m = j->members; m; m = m->next)
		if (m->misplaced_by)
			checker_violation(j, "V4", m->misplaced.at, 0,
					  "message %s at %s names a place in "
					  "the view that is wrong by %lld",
					  checker_msg_name(j, m->misplaced.id),
					  m->name, m->misplaced_by);
}

void checker_finish_msgs(struct checker *j)
{
	struct checker_table nodes = lasting(j);
	u32 id;

	check_places(j);
	for (id = 0; id < j->n_msgs; id++) {
		check_address(j, id);
		check_arrived(j, &nodes, id);
	}
	free(nodes.slot);
}
