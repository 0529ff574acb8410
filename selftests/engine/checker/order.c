// SPDX-License-Identifier: GPL-2.0
/*
 * FIFO order (V5) and causal order (V6): a message is delivered only after its
 * predecessors.
 *
 * A message's vector clock holds, for each sender, the last message that the
 * application had delivered in this view at the time of sending. Indirect
 * predecessors are omitted, since they were checked when the direct ones were
 * delivered. At each receiver, a sender's messages are checked once, up to the
 * highest that any clock names, so a gap is reported as soon as a dependent
 * message arrives. Only messages of the current view count. For the sender of
 * the message itself, earlier views that the receiver was in count as well.
 */
#include "internal.h"

static struct checker_from *from(struct checker_member *m, u32 index)
{
	m->from = checker_grow(m->from, index, &m->size_from, sizeof(*m->from));
	return &m->from[index];
}

/* ---- sent ---- */

static const struct checker_clock *clock_of(struct checker *ck,
					    struct checker_member *m)
{
	struct checker_clock *c = m->clock;
	u32 i;

	if (c && !m->stale)
		return c;
	c = checker_alloc(sizeof(*c) + m->n_active * sizeof(c->e[0]));
	c->n = m->n_active;
	for (i = 0; i < c->n; i++) {
		c->e[i].sender = m->active[i];
		c->e[i].seq = m->from[m->active[i]].causal;
	}
	c->next = ck->clocks;
	ck->clocks = c;
	m->clock = c;
	m->stale = false;
	return c;
}

void checker_order_send(struct checker *ck, struct checker_member *m, u32 id)
{
	struct checker_msg *msg = &ck->msg[id];

	msg->clock = NULL;
	msg->after = 0;
	if (msg->unicast) {
		msg->seq = ++m->n_unicasts;
		return;
	}
	m->sends =
		checker_grow(m->sends, m->n_sends, &m->size_sends, sizeof(u32));
	m->sends[m->n_sends++] = id;
	msg->seq = m->n_sends;
	if (msg->level >= CHECKER_CAUSAL) {
		msg->clock = clock_of(ck, m);
		msg->after = m->lamport;
	}
}

/* ---- delivered ---- */

static bool listed(const struct checker_view *v,
		   const struct checker_addr *addr)
{
	u32 i;

	for (i = 0; i < v->n; i++)
		if (checker_addr_equal(&v->m[i], addr))
			return true;
	return false;
}

/*
 * Return true if @m should have delivered @msg in an earlier view, before
 * @later of the same sender. That requires both to have been in that view with
 * their current addresses; a suspended sender has a new address even before its
 * application knows. A client is in no view, but was connected throughout.
 */
static bool due_before(const struct checker *ck, const struct checker_member *m,
		       const struct checker_msg *msg,
		       const struct checker_msg *later)
{
	const struct checker_view *v;

	if (msg->sender != later->sender || msg->n_breaks != later->n_breaks ||
	    checker_vid_before(&msg->vid, &m->since) ||
	    !checker_vid_before(&msg->vid, &m->view->vid))
		return false;
	v = checker_find_view(ck, m->group, &msg->vid);
	return v && listed(v, &m->self) &&
	       (later->sender->client || listed(v, &later->from));
}

/*
 * Return true if @m has delivered the multicast that a client sent before its @seq-th.
 * The next one is then due, even if it was sent before @m joined.
 */
static bool follows_seen(const struct checker *ck,
			 const struct checker_member *m,
			 const struct checker_msg *msg, u32 seq)
{
	const struct checker_msg *prev;

	if (!msg->sender->client || m->n_breaks)
		return false;

	/* Skip the attempts that were refused. */
	while (--seq) {
		prev = &ck->msg[msg->sender->sends[seq - 1]];
		if (prev->seq == seq && prev->state != CHECKER_REFUSED)
			return prev->n_breaks == msg->n_breaks &&
			       checker_seen(m, prev);
	}
	return false;
}

/*
 * Return true if @m lacks @msg although it was due. A message that was refused
 * and sent again counts only at its later position.
 */
static bool lost(const struct checker *ck, const struct checker_member *m,
		 const struct checker_msg *msg, u32 seq,
		 const struct checker_msg *later)
{
	return msg->seq == seq && msg->state != CHECKER_REFUSED &&
	       !checker_seen(m, msg) &&
	       (checker_vid_equal(&msg->vid, &m->view->vid) ||
		due_before(ck, m, msg, later) ||
		follows_seen(ck, m, msg, seq));
}

/* Check that @m has delivered the first @upto messages of @sender before @id. */
static void check_upto(struct checker *ck, struct checker_member *m, u32 id,
		       const char *property, struct checker_member *sender,
		       u32 upto)
{
	struct checker_from *f = from(m, sender->index);
	u32 n_breaks = ck->msg[id].n_breaks;

	if (sender != ck->msg[id].sender && upto)
		n_breaks = ck->msg[sender->sends[upto - 1]].n_breaks;
	for (; f->upto < upto; f->upto++) {
		u32 first = sender->sends[f->upto];

		/* A client may reconnect within one view after a suspension. */
		if (sender->client && ck->msg[first].n_breaks != n_breaks)
			continue;

		/*
		 * Skip the member's own messages: a late one is reported on
		 * delivery, and a missing one by V9.
		 */
		if (sender != m && m->in &&
		    lost(ck, m, &ck->msg[first], f->upto + 1, &ck->msg[id]))
			checker_violation(ck, property, ck->msg[id].sent_at,
					  ck->msg[first].sent_at,
					  "message %s of %s at %s without "
					  "message %s of %s, which precedes it",
					  checker_msg_name(ck, id),
					  ck->msg[id].sender->name, m->name,
					  checker_msg_name(ck, first),
					  sender->name);
	}
}

static void check_clock(struct checker *ck, struct checker_member *m, u32 id)
{
	const struct checker_clock *c = ck->msg[id].clock;
	u32 i;

	for (i = 0; i < c->n; i++)
		check_upto(ck, m, id, "V6",
			   ck->group[m->group].member[c->e[i].sender],
			   c->e[i].seq);
}

static void check_lamport(struct checker *ck, struct checker_member *m, u32 id,
			  u64 lamport)
{
	struct checker_msg *msg = &ck->msg[id];

	if (!lamport)
		return;
	if (msg->lamport && msg->lamport != lamport)
		checker_violation(ck, "V6", msg->sent_at, 0,
				  "message %s has Lamport timestamp %llu at "
				  "%s, %llu elsewhere",
				  checker_msg_name(ck, id), lamport, m->name,
				  msg->lamport);
	else if (!msg->lamport && lamport <= msg->after)
		checker_violation(ck, "V6", msg->sent_at, 0,
				  "message %s has Lamport timestamp %llu, but "
				  "a predecessor has %llu",
				  checker_msg_name(ck, id), lamport,
				  msg->after);
	msg->lamport = lamport;
	if (m->lamport < lamport)
		m->lamport = lamport;
}

/* Add @msg to the vector clock of the future messages of @m. */
static void note_causal(struct checker_member *m, const struct checker_msg *msg)
{
	u32 index = msg->sender->index;
	struct checker_from *f = from(m, index);

	if (!f->causal) {
		m->active = checker_grow(m->active, m->n_active,
					 &m->size_active, sizeof(u32));
		m->active[m->n_active++] = index;
	}
	f->causal = msg->seq;
	m->stale = true;
}

void checker_order_deliver(struct checker *ck, struct checker_member *m, u32 id,
			   const struct checker_deliver *d)
{
	struct checker_msg *msg = &ck->msg[id];
	struct checker_from *f = from(m, msg->sender->index);
	u32 *last = msg->unicast ? &f->last_unicast : &f->last;

	if (msg->seq < *last)
		checker_violation(ck, "V5", msg->sent_at, 0,
				  "message %s of %s at %s after a later one",
				  checker_msg_name(ck, id), msg->sender->name,
				  m->name);
	else
		*last = msg->seq;
	if (msg->unicast || *last != msg->seq)
		return;
	if (msg->seq <= f->upto)
		checker_violation(
			ck, "V6", msg->sent_at, 0,
			"message %s of %s at %s after what depends on it",
			checker_msg_name(ck, id), msg->sender->name, m->name);
	check_upto(ck, m, id, "V5", msg->sender, msg->seq - 1);
	if (f->upto < msg->seq)
		f->upto = msg->seq;
	if (msg->level < CHECKER_CAUSAL)
		return;
	check_clock(ck, m, id);
	check_lamport(ck, m, id, d->lamport);
	note_causal(m, msg);
}

void checker_order_view(struct checker_member *m)
{
	u32 i;

	for (i = 0; i < m->n_active; i++)
		m->from[m->active[i]].causal = 0;
	m->n_active = 0;
	m->stale = true;
}

void checker_order_suspended(struct checker_member *m)
{
	checker_order_view(m);
	m->lamport = 0;
}

/* ---- final checks ---- */

/*
 * Check that the Lamport timestamps of each member's messages increase, even if
 * the member has not delivered all of them.
 */
void checker_finish_order(struct checker *ck)
{
	const struct checker_msg *msg, *last;
	struct checker_member *m;
	u32 i;

	for (m = ck->members; m; m = m->next) {
		for (last = NULL, i = 0; i < m->n_sends; i++) {
			msg = &ck->msg[m->sends[i]];
			if (msg->seq != i + 1 || !msg->lamport)
				continue;
			if (last && last->n_breaks == msg->n_breaks &&
			    last->lamport >= msg->lamport)
				checker_violation(ck, "V6", last->sent_at,
						  msg->sent_at,
						  "%s sent with Lamport "
						  "timestamp %llu after %llu",
						  m->name, msg->lamport,
						  last->lamport);
			last = msg;
		}
	}
}
