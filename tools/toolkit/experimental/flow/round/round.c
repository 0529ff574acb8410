// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Rounds: parts are combined on their way to the root, the oldest member, which
 * multicasts the result. A ring is a tree with one child for each member. In sequenced
 * aggregation the parts are multicasts, and each member has all members as its children.
 *
 * Rounds run only on demand: a member whose part has changed sends a WAKE
 * towards the root, which multicasts a START. The rules F2 to F8 are in
 * experimental.rst.
 *
 * In a hierarchy, the members of a parent group stand for groups. Such a member keeps
 * nothing to itself: its group replicates a checkpoint of the parent's values, draws the
 * tickets, and computes the operands. So any delegate can continue (F12 to F14).
 */
#include <assert.h>
#include <errno.h>
#include "round/round.h"

#define TREE_FANOUT 4
/*
 * The ticks without progress at which a member probes its neighbour, and at which it
 * reports that the neighbour hangs. The first tick may come just after a round has begun.
 */
#define PROBE_TICKS 2
#define HUNG_TICKS 3
/* A higher version is not accepted from others, so that tickets cannot overflow. */
#define VERSION_MAX (INT64_MAX / FLOW_MEMBERS_MAX / 2)

enum msg_type {
	MSG_WAKE = FLOW_MSG_FIRST,
	MSG_START,
	MSG_PART,
	MSG_RESULT,
	MSG_PING,
	MSG_PONG,
	MSG_HUNG,
};

/* A checkpoint has only the number of its version. Any epoch but 0 marks that as valid. */
#define CHECKPOINT_EPOCH 1

/**
 * struct checkpoint - what a delegate hands down to its group (F12)
 * @version: the number of the parent's version; 0 if there is no checkpoint
 * @ticket: one that the group may draw in the parent, or 0
 * @shared: the parent's replicated values
 */
struct checkpoint {
	uint64_t version;
	uint64_t ticket;
	struct gsock_flow_value shared[FLOW_AGGREGATES_MAX];
};

/**
 * struct part - what one member gives to a round, or several members combined
 * @version: of @shared; zero if the part has no shared values
 * @shared: the values of a fresh member, in the first round of a view
 * @operands: one for each aggregate
 * @checkpoint: from the delegate
 */
struct part {
	struct gsock_flow_version version;
	struct gsock_flow_value shared[FLOW_AGGREGATES_MAX];
	struct gsock_flow_value operands[FLOW_AGGREGATES_MAX];
	struct checkpoint checkpoint;
};

struct child {
	struct kit_addr addr;
	bool arrived;
};

/**
 * struct flow_round - one member
 * @program: the program
 * @sequenced: parts are multicasts
 * @fanout: the most children of a member
 * @send: the owner's callback
 * @arg: its argument
 * @level: of the group
 * @below: above level 0, the delegate that this member belongs to
 * @above: in a delegate, its member of the parent group; otherwise NULL
 * @state: the flows
 * @committed: the latest flows that cannot be lost while any process of the group lives,
 *	or NULL if none are known yet. At level 0 this is not used, since @state is such.
 * @version: of the shared flows in @state
 * @stuck: see flow_round_stuck()
 * @view: the id of the view; the epoch is 0 while there is none
 * @rank: in that view
 * @self: this member
 * @root: the sender of results
 * @parent: the recipient of this member's parts; the root's is the root
 * @relay: the recipient of its WAKE messages, likewise
 * @children: the senders of the parts that it combines, by rank
 * @first_child: the rank of the first
 * @nchildren: their number
 * @arrived: how many of their parts are in @sum
 * @sum: those parts, combined
 * @last: the operands of this member's last part
 * @results: the results read in this view, and so the number of the current round
 * @given: the parts given in this view: @results, or one more
 * @running: the current round is known to have begun
 * @asked: another member wants the round in which this member gives its next part
 * @woke: this member has sent a WAKE or START for the current round
 * @ticks: since the last sign of progress
 * @probed: the recipient of the last PING
 * @hung: the member that has been found to hang, if @has_hung
 * @has_hung: see @hung
 */
struct flow_round {
	const struct gsock_flow_program *program;
	bool sequenced;
	uint32_t fanout;
	flow_send_fn *send;
	void *arg;
	unsigned int level;
	struct flow_round *below;
	struct flow_round *above;
	struct flow_state *state;
	struct flow_state *committed;
	struct gsock_flow_version version;
	const struct flow *stuck;
	struct group_view_id view;
	uint32_t rank;
	struct kit_addr self;
	struct kit_addr root;
	struct kit_addr parent;
	struct kit_addr relay;
	struct child *children;
	uint32_t first_child;
	uint32_t nchildren;
	uint32_t arrived;
	struct part sum;
	struct gsock_flow_value last[FLOW_AGGREGATES_MAX];
	uint64_t results;
	uint64_t given;
	bool running;
	bool asked;
	bool woke;
	unsigned int ticks;
	struct kit_addr probed;
	struct kit_addr hung;
	bool has_hung;
};

/* ---- a hierarchy of groups ---- */

static bool has_parent_group(const struct flow_round *r)
{
	return r->level + 1 < r->program->nlevels;
}

/* In a parent group, the first round of a view only finds the latest values (F13). */
static bool recovering(const struct flow_round *r)
{
	return r->below && r->results == 0;
}

/* Return the flows from which the delegate @r computes its operands in the parent (F14). */
static const struct flow_state *committed_state(const struct flow_round *r)
{
	return r->below ? r->committed : r->state;
}

/* Return the version of the checkpoint of @level in @s, which may have no value. */
static struct gsock_flow_value *checkpoint_version(struct flow_state *s,
						   unsigned int level)
{
	return &s->values[s->program->versions[level]];
}

/* Set "fresh" in @s, which has a result of @r. It also needs those of all groups above. */
static void update_fresh(const struct flow_round *r, struct flow_state *s)
{
	unsigned int top = r->program->nlevels - 1;

	s->fresh = !has_parent_group(r) ||
		   flow_present(checkpoint_version(s, top));
}

/* Copy the values that a group of @level has. Those of the groups below are left alone. */
static int copy_level(const struct gsock_flow_program *program,
		      unsigned int level, struct gsock_flow_value *to,
		      const struct gsock_flow_value *from)
{
	int err = 0;

	for (unsigned int i = 0; i < program->nshared && !err; i++)
		if (program->homes[i] >= level)
			err = flow_store(&to[i], flow_copy(&from[i]));
	return err;
}

/* Return whether the flows @s of the group below have a checkpoint of the values of @r. */
static bool has_checkpoint(const struct flow_state *s,
			   const struct flow_round *r)
{
	const struct gsock_flow_program *program = r->program;

	for (unsigned int i = 0; i < program->nshared; i++)
		if (program->homes[i] >= r->level &&
		    !flow_equal(&s->values[i], &r->state->values[i]))
			return false;
	return flow_present(&s->values[program->versions[r->level]]);
}

/* Return whether @r must hold back its part, until the group below has caught up (F12). */
static bool awaits_group_below(const struct flow_round *r)
{
	const struct flow_state *s;

	if (!r->below || recovering(r))
		return false;

	s = committed_state(r->below);
	return !has_checkpoint(s, r) || s->wants_ticket[r->level];
}

/*
 * Return whether the group of the delegate @r is to draw a ticket in its parent. No round
 * of the parent may end before the ticket counts, or a higher one could overtake it (F12).
 */
static bool needs_parent_ticket(const struct flow_round *r)
{
	const struct flow_round *above = r->above;
	bool owes_part = !recovering(above) && above->given == above->results;

	return owes_part && committed_state(r)->wants_ticket[above->level] &&
	       r->state->wants_ticket[above->level];
}

/* Return whether @r is a delegate that has something to hand down to its group. */
static bool needs_checkpoint(const struct flow_round *r)
{
	if (!r->above || !r->above->version.epoch || recovering(r))
		return false;
	return !has_checkpoint(r->state, r->above) || needs_parent_ticket(r);
}

/* Adopt the checkpoint @c, and draw its ticket. */
static int apply_checkpoint(struct flow_round *r, const struct checkpoint *c)
{
	unsigned int level = r->level + 1;
	int err = copy_level(r->program, level, r->state->values, c->shared);

	if (err)
		return err;

	*checkpoint_version(r->state, level) = FLOW_VALUE(INT, c->version);
	update_fresh(r, r->state);
	return flow_draw(r->state, level, c->ticket);
}

/* Make @shared the committed values: every group below has a checkpoint of them (F14). */
static int commit(struct flow_round *r, const struct gsock_flow_value *shared)
{
	int err;

	if (!r->committed)
		r->committed = flow_state_new(r->program);
	if (!r->committed)
		return -ENOMEM;

	err = copy_level(r->program, r->level, r->committed->values, shared);
	if (err)
		return err;

	update_fresh(r, r->committed);
	return flow_evaluate(r->committed, 0);
}

/* ---- parts and messages ---- */

static void part_clear(const struct flow_round *r, struct part *p)
{
	p->version = (struct gsock_flow_version){};
	flow_values_clear(p->shared, r->program->nshared);
	flow_values_clear(p->operands, r->program->naggregates);
	p->checkpoint.version = 0;
	flow_values_clear(p->checkpoint.shared, r->program->nshared);
}

/*
 * All members of a view that have read a result have equal shared values. But a new
 * delegate has a checkpoint, which may be older, so the highest version counts (F13).
 */
static int part_add(struct flow_round *r, struct gsock_flow_version version,
		    const struct gsock_flow_value *shared,
		    const struct gsock_flow_value *operands)
{
	int err;

	if (version.number > r->sum.version.number) {
		r->sum.version = version;
		err = flow_values_copy(r->sum.shared, shared,
				       r->program->nshared);
		if (err)
			return err;
	}

	return flow_combine(r->program, r->sum.operands, operands);
}

static void put_part(const struct flow_round *r, struct wbuf *b,
		     struct gsock_flow_version version,
		     const struct gsock_flow_value *shared,
		     const struct gsock_flow_value *operands)
{
	put_num(b, version.epoch, 8);
	if (version.epoch) {
		put_num(b, version.seq, 8);
		put_num(b, version.number, 8);
		flow_values_put(b, shared, r->program->nshared);
	}
	flow_values_put(b, operands, r->program->naggregates);
}

static int get_checkpoint(const struct flow_round *r, struct rbuf *b,
			  struct checkpoint *c)
{
	c->version = get_num(b, 8);
	if (!c->version)
		return 0;

	c->ticket = get_num(b, 8);
	if (c->version > VERSION_MAX || c->ticket > INT64_MAX)
		return -EBADMSG;
	return flow_values_get(b, c->shared, r->program->shared_types,
			       r->program->nshared);
}

static int get_part(const struct flow_round *r, struct rbuf *b, struct part *p)
{
	const struct gsock_flow_program *program = r->program;
	int err;

	p->version.epoch = get_num(b, 8);
	if (p->version.epoch) {
		p->version.seq = get_num(b, 8);
		p->version.number = get_num(b, 8);
		err = flow_values_get(b, p->shared, program->shared_types,
				      program->nshared);
		if (err)
			return err;
	}

	err = flow_values_get(b, p->operands, program->aggregate_types,
			      program->naggregates);
	if (!err && has_parent_group(r))
		err = get_checkpoint(r, b, &p->checkpoint);
	if (err)
		return err;

	if (!rbuf_done(b) || p->version.number > VERSION_MAX)
		return -EBADMSG;
	return 0;
}

static struct wbuf header(const struct flow_round *r, enum msg_type type)
{
	struct wbuf b = {};

	put_num(&b, type, 1);
	put_num(&b, r->view.epoch, 8);
	put_num(&b, r->view.seq, 8);
	put_num(&b, r->results, 8);
	put_num(&b, r->rank, 4);
	return b;
}

/* Send @b and free it. If @to has left, the next view abandons the round anyway. */
static int transmit(struct flow_round *r, const struct kit_addr *to,
		    struct wbuf b)
{
	int err = b.failed ? -ENOMEM : r->send(r->arg, to, b.data, b.len);

	free(b.data);
	return err == -EHOSTUNREACH ? 0 : err;
}

/* ---- the course of a round ---- */

static void clear_sum(struct flow_round *r)
{
	part_clear(r, &r->sum);
	r->arrived = 0;
	for (uint32_t i = 0; i < r->nchildren; i++)
		r->children[i].arrived = false;
}

static void enter_round(struct flow_round *r, uint64_t number, bool running)
{
	r->results = number;
	r->given = number;
	r->running = running;
	r->woke = false;
	r->ticks = 0;
	r->has_hung = false;
}

/*
 * Return the ticket that this member may draw in the current round. It exceeds all tickets
 * of earlier rounds, so that a lock starves no member (F6).
 */
static int64_t current_ticket(const struct flow_round *r)
{
	return r->version.number * FLOW_MEMBERS_MAX + r->rank + 1;
}

/* Append to a part or a result what this member hands down, if it is the delegate. */
static void put_checkpoint(const struct flow_round *r, struct wbuf *b)
{
	if (!needs_checkpoint(r)) {
		put_num(b, 0, 8);
		return;
	}

	put_num(b, r->above->version.number, 8);
	put_num(b, needs_parent_ticket(r) ? current_ticket(r->above) : 0, 8);
	flow_values_put(b, r->above->state->values, r->program->nshared);
}

/* Replace @operands by those that this member would give now. */
static int own_operands(const struct flow_round *r,
			struct gsock_flow_value *operands)
{
	if (!r->below)
		return flow_operands(r->state, 0, operands);
	if (!recovering(r))
		return flow_operands(committed_state(r->below), r->level,
				     operands);

	flow_values_clear(operands, r->program->naggregates);
	return 0;
}

/*
 * Send this member's operands as they are now, combined with the parts of its children
 * (F2). At the root, that is the result.
 */
static int give(struct flow_round *r)
{
	struct gsock_flow_version carried = {};

	struct wbuf b;
	int err;

	/* In a parent group, tickets are drawn by the groups below. */
	err = flow_evaluate(r->state, r->below ? 0 : current_ticket(r));
	if (err)
		return err;
	err = own_operands(r, r->last);
	if (err)
		return err;

	/*
	 * Only the first round of a view can have members that are not fresh. Its
	 * parts carry the shared values, so that joiners need no state transfer (F5).
	 */
	if (r->results == 0)
		carried = r->version;

	if (r->sequenced) {
		b = header(r, MSG_PART);
		put_part(r, &b, carried, r->state->values, r->last);
	} else {
		err = part_add(r, carried, r->state->values, r->last);
		if (err)
			return err;

		b = header(r, r->rank == 0 ? MSG_RESULT : MSG_PART);
		put_part(r, &b, r->sum.version, r->sum.shared, r->sum.operands);
		/* Parts of the next round may now overtake the result. */
		clear_sum(r);
	}
	if (has_parent_group(r))
		put_checkpoint(r, &b);

	r->given++;
	r->running = true;
	r->asked = false;
	return transmit(r, flow_round_parent(r), b);
}

/* Assign the shared flows from the result @p, and begin the next round (F2). */
static int conclude(struct flow_round *r, struct part *p)
{
	struct gsock_flow_value *shared = r->state->values;
	unsigned int n = r->program->nshared;
	bool changed;
	int err;

	/* Adopt the values that the result carries. Either way, @p then has the old values. */
	if (p->version.epoch) {
		r->version = p->version;
		err = flow_values_copy(shared, p->shared, n);
	} else {
		err = flow_values_copy(p->shared, shared, n);
	}

	/* If no member is fresh, a new execution begins from the initial values (F5). */
	if (!r->version.epoch)
		r->version = (struct gsock_flow_version){ r->view.epoch,
							  r->view.seq };

	if (!err && r->below && !recovering(r))
		err = commit(r, p->shared);

	/* A ticket belongs to the old values, with which the delegate has asked for it. */
	if (!err && p->checkpoint.version)
		err = apply_checkpoint(r, &p->checkpoint);
	if (!err)
		err = flow_assign(r->program, shared, p->operands, &r->stuck);
	r->version.number++;
	update_fresh(r, r->state);

	/* A change starts the next round. All members see it, so none sends a WAKE (F3). */
	changed = !flow_values_equal(shared, p->shared, n);
	enter_round(r, r->results + 1, changed || recovering(r));
	if (err)
		return err;

	return flow_evaluate(r->state, 0);
}

/* Find out whether this member needs a round: for a ticket, a checkpoint or a changed part. */
static int needs_round(struct flow_round *r, bool *needed)
{
	struct gsock_flow_value now[FLOW_AGGREGATES_MAX] = {};
	unsigned int n = r->program->naggregates;
	bool wants_ticket = !r->below && r->state->wants_ticket[0];
	int err = own_operands(r, now);

	if (!err)
		*needed = wants_ticket || needs_checkpoint(r) ||
			  !flow_values_equal(now, r->last, n);
	flow_values_clear(now, n);
	return err;
}

/* Have a round begun if this member, or one behind it in the tree, needs one (F3). */
static int request_round(struct flow_round *r)
{
	bool needed = r->asked;
	int err;

	/* One WAKE speaks for all members behind this one. */
	if (r->woke)
		return 0;

	if (!needed) {
		err = needs_round(r, &needed);
		if (err)
			return err;
	}
	if (!needed)
		return 0;

	/* A part that is multicast tells all members that the round has begun. */
	if (r->sequenced)
		return give(r);

	r->woke = true;
	if (r->rank == 0)
		return transmit(r, NULL, header(r, MSG_START));
	return transmit(r, &r->relay, header(r, MSG_WAKE));
}

int flow_round_step(struct flow_round *r)
{
	bool awaits_result = r->given > r->results;

	if (!r->view.epoch || awaits_result || awaits_group_below(r))
		return 0;
	if (!r->running)
		return request_round(r);

	/* In a tree or a ring, a part includes those of all children (F2). */
	if (!r->sequenced && r->arrived != r->nchildren)
		return 0;
	return give(r);
}

static int read_part(struct flow_round *r, const struct kit_msg *msg,
		     uint32_t rank, struct part *p)
{
	/* A rank below that of the first child wraps around, and so is refused too. */
	uint32_t i = rank - r->first_child;
	int err;

	/* A part counts only once, and only from the child that owes it (F2). */
	if (i >= r->nchildren || r->children[i].arrived)
		return -EBADMSG;
	if (!kit_addr_equal(msg->from, r->children[i].addr) ||
	    msg->safe != r->sequenced)
		return -EBADMSG;

	/* Only the delegate hands down. It has rank 0, and so gives parts only in multicasts. */
	if (p->checkpoint.version) {
		if (rank != 0)
			return -EBADMSG;
		r->sum.checkpoint = p->checkpoint;
		p->checkpoint = (struct checkpoint){};
	}

	r->children[i].arrived = true;
	r->arrived++;
	err = part_add(r, p->version, p->shared, p->operands);
	if (err || !r->sequenced)
		return err;

	/* In sequenced aggregation the first part begins the round, and the last ends it. */
	r->running = true;
	if (r->arrived < r->nchildren)
		return 0;

	err = conclude(r, &r->sum);
	clear_sum(r);
	return err;
}

/*
 * A result counts only in safe order, even at the root. Otherwise a member that is being
 * cut off could act on a version that the others never get (F4).
 */
static int read_result(struct flow_round *r, const struct kit_msg *msg,
		       struct part *p)
{
	bool expected = !r->sequenced && r->given != r->results;

	if (!expected || !msg->safe || !kit_addr_equal(msg->from, r->root))
		return -EBADMSG;
	return conclude(r, p);
}

/* ---- finding a member that hangs (F8) ---- */

/* Return the neighbour that must act next, or that has taken over from this member. */
static struct kit_addr awaited(const struct flow_round *r)
{
	bool collecting = r->sequenced || r->given == r->results;

	if (!r->running)
		return r->relay;
	if (!collecting)
		return r->parent;

	for (uint32_t i = 0; i < r->nchildren; i++)
		if (!r->children[i].arrived)
			return r->children[i].addr;
	return r->parent;
}

int flow_round_tick(struct flow_round *r)
{
	struct wbuf b;

	if (!flow_round_busy(r) || r->has_hung)
		return 0;

	r->ticks++;
	if (r->ticks == PROBE_TICKS) {
		r->probed = awaited(r);
		return transmit(r, &r->probed, header(r, MSG_PING));
	}
	if (r->ticks != HUNG_TICKS)
		return 0;

	/* No PONG has reset the count, so name the neighbour to all members. */
	b = header(r, MSG_HUNG);
	put_num(&b, r->probed.node, 4);
	put_num(&b, r->probed.port, 4);
	put_num(&b, r->probed.inc, 8);
	return transmit(r, NULL, b);
}

static void read_pong(struct flow_round *r, struct kit_addr from)
{
	if (r->has_hung && kit_addr_equal(from, r->hung)) {
		r->has_hung = false;
		r->ticks = 0;
	}
	if (kit_addr_equal(from, r->probed))
		r->ticks = 0;
}

static int read_hung(struct flow_round *r, struct rbuf *b, uint64_t round)
{
	struct kit_addr addr;

	addr.node = get_num(b, 4);
	addr.port = get_num(b, 4);
	addr.inc = get_num(b, 8);
	if (!rbuf_done(b))
		return -EBADMSG;

	if (round != r->results || r->has_hung)
		return 0;
	r->hung = addr;
	r->has_hung = true;

	/* A member that was only slow clears its name. */
	if (kit_addr_equal(addr, r->self))
		return transmit(r, NULL, header(r, MSG_PONG));
	return 0;
}

/* ---- the interface ---- */

/* Read the rest @b of a PART or a RESULT from the member @rank. */
static int read_values(struct flow_round *r, const struct kit_msg *msg,
		       struct rbuf *b, enum msg_type type, uint32_t rank)
{
	struct part p = {};
	int err = get_part(r, b, &p);

	if (!err)
		err = type == MSG_PART ? read_part(r, msg, rank, &p) :
					 read_result(r, msg, &p);
	part_clear(r, &p);
	return err;
}

int flow_round_message(struct flow_round *r, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	enum msg_type type = get_num(&b, 1);
	uint64_t epoch = get_num(&b, 8), seq = get_num(&b, 8);
	uint64_t round = get_num(&b, 8);
	uint32_t rank = get_num(&b, 4);

	if (b.failed || !epoch)
		return -EBADMSG;

	/* A view abandons the round that runs, so ignore the messages of other views (F3). */
	if (epoch != r->view.epoch || seq != r->view.seq)
		return 0;

	/*
	 * A unicast can overtake the last result. So it belongs to the round of this
	 * member's next part, while a multicast belongs to that of the next result.
	 */
	switch (type) {
	case MSG_WAKE:
		if (round == r->given)
			r->asked = true;
		return 0;
	case MSG_START:
		if (round == r->results && msg->safe)
			r->running = true;
		return 0;
	case MSG_PART:
	case MSG_RESULT:
		if (round != (msg->safe ? r->results : r->given))
			return -EBADMSG;
		return read_values(r, msg, &b, type, rank);
	case MSG_PING:
		/* Whoever can send a PING must not be able to make this member fail. */
		transmit(r, &msg->from, header(r, MSG_PONG));
		return 0;
	case MSG_PONG:
		read_pong(r, msg->from);
		return 0;
	case MSG_HUNG:
		return read_hung(r, &b, round);
	}
	return -EBADMSG;
}

/* The root is its own parent. */
static struct kit_addr parent_of(const struct group_member *members,
				 uint32_t rank, uint32_t fanout)
{
	return kit_addr_of(&members[rank ? (rank - 1) / fanout : 0]);
}

static int find_children(struct flow_round *r,
			 const struct group_member *members, uint32_t n)
{
	uint64_t first = r->sequenced ? 0 : (uint64_t)r->rank * r->fanout + 1;
	uint32_t count = first < n ? n - first : 0;
	struct child *children;

	if (count > r->fanout)
		count = r->fanout;

	/* The extra entry avoids a size of 0, for which calloc() may return NULL. */
	children = calloc(count + 1, sizeof(*children));
	if (!children)
		return -ENOMEM;
	for (uint32_t i = 0; i < count; i++)
		children[i].addr = kit_addr_of(&members[first + i]);

	free(r->children);
	r->children = children;
	r->first_child = first;
	r->nchildren = count;
	return 0;
}

int flow_round_view(struct flow_round *r, const struct group_event *ev,
		    const struct group_member *members)
{
	/* The last view of a member that leaves can be empty. */
	if (!ev->members)
		return 0;

	r->view = ev->view;
	r->rank = ev->rank;
	r->self = kit_addr_of(&members[r->rank]);
	r->root = kit_addr_of(members);
	r->parent = parent_of(members, r->rank, r->fanout);
	/* A WAKE need not travel the whole ring. */
	r->relay = parent_of(members, r->rank,
			     r->fanout > 1 ? r->fanout : TREE_FANOUT);

	/*
	 * Skip a version. Otherwise a member could draw the ticket that another has
	 * drawn at the same rank in the abandoned round (F3). In a parent group the
	 * recovery does that, and a checkpoint must not seem newer than it is (F13).
	 */
	if (r->version.epoch && !r->below)
		r->version.number++;

	/* Each view begins with a round. */
	clear_sum(r);
	enter_round(r, 0, true);
	return find_children(r, members, ev->members);
}

int flow_round_rejoin(struct flow_round *r)
{
	int err;

	assert(!r->below && !r->above);

	/* The member has missed results, so it is no longer fresh (F5). */
	r->state->fresh = false;
	r->version = (struct gsock_flow_version){};
	r->view = (struct group_view_id){};
	r->stuck = NULL;
	enter_round(r, 0, false);

	err = flow_initial(r->program, r->state->values);
	if (err)
		return err;
	return flow_evaluate(r->state, 0);
}

int flow_round_reset(struct flow_round *r)
{
	struct flow_state *state = flow_state_new(r->program);

	if (!state)
		return -ENOMEM;
	state->fresh = r->state->fresh;
	flow_state_free(r->state);
	r->state = state;
	return flow_evaluate(state, 0);
}

int flow_round_set(struct flow_round *r, const struct flow *input,
		   const struct gsock_flow_value *value)
{
	int err = flow_input(r->state, input, value);

	if (err)
		return err;
	return flow_evaluate(r->state, 0);
}

struct flow_state *flow_round_state(struct flow_round *r)
{
	return r->state;
}

bool flow_round_busy(const struct flow_round *r)
{
	return r->running || r->woke;
}

const struct kit_addr *flow_round_hung(const struct flow_round *r)
{
	return r->has_hung ? &r->hung : NULL;
}

const struct flow *flow_round_stuck(const struct flow_round *r)
{
	return r->stuck;
}

struct gsock_flow_version flow_round_version(const struct flow_round *r)
{
	return r->version;
}

const struct kit_addr *flow_round_parent(const struct flow_round *r)
{
	return r->rank && !r->sequenced ? &r->parent : NULL;
}

static uint32_t fanout_of(enum gsock_flow_aggregation aggregation)
{
	switch (aggregation) {
	case GSOCK_FLOW_RING:
		return 1;
	case GSOCK_FLOW_TREE:
		return TREE_FANOUT;
	default:
		return FLOW_MEMBERS_MAX;
	}
}

struct flow_round *flow_round_new(const struct gsock_flow_program *program,
				  enum gsock_flow_aggregation aggregation,
				  flow_send_fn *send, void *arg)
{
	struct flow_round *r = calloc(1, sizeof(*r));

	if (!r)
		return NULL;

	r->program = program;
	r->sequenced = aggregation == GSOCK_FLOW_SEQUENCED;
	r->fanout = fanout_of(aggregation);
	r->send = send;
	r->arg = arg;

	r->state = flow_state_new(program);
	if (!r->state || flow_evaluate(r->state, 0)) {
		flow_round_free(r);
		return NULL;
	}
	return r;
}

bool flow_round_is_delegate(const struct flow_round *r)
{
	if (!has_parent_group(r) || r->rank != 0)
		return false;
	return r->below ? r->committed != NULL : r->version.epoch != 0;
}

/*
 * Continue from the latest checkpoint of the group below. It need not be committed, since
 * some processes may already have seen its outputs (F13).
 */
static int restore(struct flow_round *r)
{
	struct flow_state *from = r->below->state;
	const struct gsock_flow_value *version =
		checkpoint_version(from, r->level);

	if (!flow_present(version))
		return 0;

	r->version.epoch = CHECKPOINT_EPOCH;
	r->version.number = version->num;
	r->state->fresh = from->fresh;
	return copy_level(r->program, r->level, r->state->values, from->values);
}

struct flow_round *flow_round_new_above(struct flow_round *child,
					flow_send_fn *send, void *arg)
{
	struct flow_round *r =
		flow_round_new(child->program, GSOCK_FLOW_TREE, send, arg);

	assert(flow_round_is_delegate(child) && !child->above);
	if (!r)
		return NULL;

	r->sequenced = child->sequenced;
	r->fanout = child->fanout;
	r->level = child->level + 1;
	r->below = child;
	child->above = r;

	if (restore(r)) {
		flow_round_free(r);
		return NULL;
	}
	return r;
}

void flow_round_free(struct flow_round *r)
{
	if (!r)
		return;

	assert(!r->above);
	if (r->below)
		r->below->above = NULL;

	flow_state_free(r->committed);
	part_clear(r, &r->sum);
	flow_values_clear(r->last, r->program->naggregates);
	flow_state_free(r->state);
	free(r->children);
	free(r);
}
