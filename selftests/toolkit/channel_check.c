// SPDX-License-Identifier: GPL-2.0
/* Typed channels: users that send, receive and vote, and a checker of each type's guarantees. */
#include "channel.h"

#define MESSAGES_MAX 2048
#define STAYS_MAX 256
#define DEADLINE_MS 60000

enum outcome { NO_OUTCOME, DELIVERED, ABORTED };

/* What one stay knows of one message. @position counts the stay's outcomes, from 1. */
struct entry {
	uint8_t outcome;
	bool asked;
	bool yes;
	bool no;
	int position;
	uint64_t id;
};

/**
 * struct stay - the time of a user from a start or gap to the next gap or its death
 * @joined: the number of messages that had been sent when it became a member, or -1
 * @sent: counts its messages
 * @dropped: how many of them had been sent when none was last pending
 * @outcomes: counts its deliveries and aborts
 * @open_votes: the votes that it owes
 * @last: by the index of a sender's stay, the count of its last message with an outcome
 * @entries: by message
 */
struct stay {
	int joined;
	int sent;
	int dropped;
	int outcomes;
	int open_votes;
	int last[STAYS_MAX];
	struct entry entries[MESSAGES_MAX];
};

/* The payload is the index of the message, repeated. @count is from 1 for each sender. */
struct message {
	int sender;
	int count;
	uint32_t node;
	uint32_t len;
	uint8_t outcome;
	bool refused;
};

static struct world {
	enum level level;
	struct user users[USERS_MAX];
	int nusers;
	struct stay *stays[STAYS_MAX];
	int nstays;
	struct message messages[MESSAGES_MAX];
	int nmessages;
	uint64_t last_send_ms;
} * w;

/* ---- the users ---- */

static void begin_stay(struct user *u)
{
	SIM_CHECK(w->nstays < STAYS_MAX);
	u->stay = sim_alloc(sizeof(*u->stay));
	u->stay->joined = -1;
	w->stays[w->nstays++] = u->stay;
}

static void fill(uint8_t *data, uint16_t index, size_t len)
{
	for (size_t i = 0; i < len; i++)
		data[i] = index >> i % 2 * 8;
}

static bool send_one(struct user *u)
{
	uint32_t len = sim_one_in(20) ? GSOCK_CHANNEL_MSG_MAX :
					2 + sim_random(9);
	uint8_t data[GSOCK_CHANNEL_MSG_MAX];
	int index = w->nmessages, sender = 0, err;

	SIM_CHECK(index < MESSAGES_MAX);
	while (w->stays[sender] != u->stay)
		sender++;
	/* The process can be paused or killed within the call, so record the message first. */
	w->messages[w->nmessages++] =
		(struct message){ sender, ++u->stay->sent,
				  u->proc->node->index + 1, len };
	fill(data, index, len);
	/* After a final error, the message may have been sent. */
	err = gsock_channel_send(u->channel, data, len);
	if (err != -EAGAIN)
		return !err;
	u->stay->sent--;
	w->nmessages--;
	return false;
}

/* Integrity: the event has a message that was sent. Return its index. */
static int identify(const struct user *u, const struct gsock_channel_event *e)
{
	int index = e->data[0] | e->data[1] << 8;
	uint8_t data[GSOCK_CHANNEL_MSG_MAX];
	const struct message *m;

	SIM_CHECK(e->len >= 2 && index < w->nmessages);
	m = &w->messages[index];
	fill(data, index, m->len);
	SIM_CHECK(e->len == m->len && !memcmp(e->data, data, m->len));
	SIM_CHECK(e->node == m->node);
	SIM_CHECK(e->own == (w->stays[m->sender] == u->stay));
	return index;
}

static void record_outcome(struct user *u, int index, enum outcome outcome)
{
	struct entry *entry = &u->stay->entries[index];
	struct message *m = &w->messages[index];
	int *last = &u->stay->last[m->sender];

	/* The sender's order, at most once; from reliable on, without gaps. */
	SIM_CHECK(m->count > *last);
	SIM_CHECK(w->level < RELIABLE || !*last || m->count == *last + 1);
	*last = m->count;
	/* One outcome everywhere. Only a no aborts, and a member's own yes is needed. */
	SIM_CHECK(!m->outcome || m->outcome == outcome);
	SIM_CHECK(outcome == DELIVERED || m->refused);
	if (w->level == TRANSACTIONAL)
		SIM_CHECK(outcome == DELIVERED ? entry->yes : entry->asked);
	m->outcome = outcome;
	entry->outcome = outcome;
	entry->position = ++u->stay->outcomes;
	u->delivered += outcome == DELIVERED;
	u->aborted += outcome == ABORTED;
}

static void read_event(struct user *u, const struct gsock_channel_event *e)
{
	struct entry *entry;
	int index;

	if (e->kind == GSOCK_CHANNEL_GAP) {
		sim_count("gaps");
		u->gaps++;
		begin_stay(u);
		return;
	}
	index = identify(u, e);
	entry = &u->stay->entries[index];
	sim_trace("event %u of message %d, id %jx", e->kind, index, e->id);
	SIM_CHECK(!entry->outcome && (!entry->asked || entry->id == e->id));
	if (e->kind == GSOCK_CHANNEL_VOTE) {
		SIM_CHECK(!entry->asked);
		*entry = (struct entry){ .asked = true, .id = e->id };
		u->stay->open_votes++;
	} else {
		record_outcome(u, index,
			       e->kind == GSOCK_CHANNEL_ABORT ? ABORTED :
								DELIVERED);
	}
}

/* Random votes come late and in any order, and are followed by the opposite vote. */
static void cast_votes(struct user *u)
{
	for (int i = 0; u->stay->open_votes && i < w->nmessages; i++) {
		struct entry *entry = &u->stay->entries[i];
		bool random = u->vote == VOTE_RANDOM;

		if (!entry->asked || entry->yes || entry->no ||
		    u->vote == VOTE_LATER || (random && sim_one_in(3)))
			continue;
		entry->no = u->vote == VOTE_NO || (random && sim_one_in(10)) ||
			    (u->vote == VOTE_ALTERNATE && i % 2);
		entry->yes = !entry->no;
		w->messages[i].refused |= entry->no;
		u->stay->open_votes--;
		gsock_channel_vote(u->channel, entry->id, entry->yes);
		if (random)
			gsock_channel_vote(u->channel, entry->id, entry->no);
	}
}

static void check_bounds(const struct gsock_channel *ch)
{
	unsigned int senders = 0, ranges;

	for (const struct channel_stream *s = ch->streams; s; s = s->next)
		senders++;
	SIM_CHECK(gsock_channel_pending(ch) <= GSOCK_CHANNEL_WINDOW);
	SIM_CHECK(ch->nevents <=
		  GSOCK_CHANNEL_QUEUE + USERS_MAX * CHANNEL_SLOTS);
	/* If all members sent, the sets would still fit. */
	ranges = senders * (GSOCK_FLOW_RANGES_MAX / (ch->members ?: 1));
	SIM_CHECK(channel_get(ch, PORT_RECEIVED)->count <= senders);
	SIM_CHECK(channel_get(ch, PORT_YES)->count <= ranges);
	SIM_CHECK(!flow_round_stuck(ch->round));
}

static void serve(struct user *u)
{
	struct gsock_channel_event e;

	u->members = gsock_channel_members(u->channel);
	if (u->members >= 0)
		check_bounds(u->channel);
	if (u->not_reading)
		return;
	while (!gsock_channel_recv(u->channel, &e))
		read_event(u, &e);
	if (u->members <= 0)
		return;
	if (u->stay->joined < 0)
		u->stay->joined = w->nmessages;
	if (!gsock_channel_pending(u->channel))
		u->stay->dropped = u->stay->sent;
	cast_votes(u);
	while (u->to_send && u->members >= u->min_members && send_one(u))
		u->to_send--;
	u->members = gsock_channel_members(u->channel);
}

static void user_main(struct sim_proc *p)
{
	struct gsock_flow_program *type;
	struct gsock_flow_error error;
	struct user *u = p->arg;
	int err;

	begin_stay(u);
	u->members = 0;
	err = gsock_flow_compile(u->text, u->type, &type, &error);
	if (!err) {
		err = gsock_channel_open(p->loop, "c", type, &u->options,
					 &u->channel);
		gsock_flow_program_free(type);
	}
	if (err) {
		u->members = err;
		return;
	}
	while (!p->stopping && u->members >= 0) {
		bool owes = u->stay->open_votes && u->vote != VOTE_LATER;

		sim_step(sim_ms() + (owes ? 5 : SIM_FOREVER));
		if (u->after_step)
			u->after_step(u);
		serve(u);
	}
	SIM_CHECK(u->members >= 0 || u->members == -ECONNRESET ||
		  u->members == -ENOMEM || u->members == -EPROTOTYPE);
	gsock_channel_free(u->channel);
}

/* ---- for scripts ---- */

static void note_send(struct sim_proc *p, const struct kit_dest *dest,
		      const void *data, size_t len)
{
	w->last_send_ms = sim_ms();
}

struct user *users_add(void)
{
	static const char *const types[] = { "best_effort", "reliable",
					     "atomic", "transactional" };
	struct user *u = &w->users[w->nusers];

	*u = (struct user){ .type = types[w->level],
			    .text = "",
			    .options.aggregation = sim->seed % 3 };
	u->proc = sim_spawn(sim_node(w->nusers++ % sim->nodes), "user",
			    user_main, u);
	return u;
}

struct user *users_begin(enum level level, int n)
{
	w = sim_alloc(sizeof(*w));
	w->level = level;
	sim_cluster(3);
	sim->on_send = note_send;
	while (n--)
		users_add();
	return w->users;
}

void user_send(struct user *u, int n)
{
	u->to_send += n;
	sim_wake(u->proc);
}

#define for_each_live(u)                                  \
	for (u = w->users; u < w->users + w->nusers; u++) \
		if (u->proc->alive)

static bool all_joined(void)
{
	const struct user *u;
	int n = 0;

	for_each_live(u) n++;
	for (u = w->users; u < w->users + w->nusers; u++)
		if (u->proc->alive ? u->members != n : u->proc->restart)
			return false;
	return true;
}

/* The longest pause of a channel that has work is a delayed acknowledgement or a retry. */
static bool is_silent(void)
{
	return all_joined() && sim_ms() > w->last_send_ms + 3 * SIM_DETECT_MS;
}

void users_await_members(void)
{
	for (int waited = 0; !is_silent(); waited += 500) {
		SIM_CHECK(waited < DEADLINE_MS);
		sim_run(500);
	}
}

/* ---- the history ---- */

static void check_empty(const struct user *u)
{
	SIM_CHECK(!u->to_send && !gsock_channel_pending(u->channel));
	SIM_CHECK(!*gsock_channel_errmsg(u->channel));
	for (const struct channel_stream *s = u->channel->streams; s;
	     s = s->next)
		for (int i = 0; i < CHANNEL_SLOTS; i++)
			SIM_CHECK(!s->slots[i]);
}

/* Return why the message @index must have an outcome at all that stayed, or NULL. */
static const char *obligation(int index)
{
	const struct message *m = &w->messages[index];
	const struct user *u;

	if (m->count <= w->stays[m->sender]->dropped)
		return "its sender has dropped it";
	for_each_live(u) if (u->stay->entries[index]
				     .outcome) return "another survivor has it";
	return w->level >= ATOMIC && m->outcome ? "a former member had it" :
						  NULL;
}

static void check_survivor(const struct user *u)
{
	for (int i = u->stay->joined; i < w->nmessages; i++)
		if (!u->stay->entries[i].outcome && obligation(i))
			sim_fail("user %td lacks message %d, although %s",
				 u - w->users, i, obligation(i));
}

static void check_order(const struct stay *a)
{
	int *log = sim_alloc((a->outcomes + 1) * sizeof(*log));

	for (int i = 0; i < w->nmessages; i++)
		log[a->entries[i].position] = i;
	for (int s = 0; s < w->nstays; s++) {
		for (int i = 1, last = 0; i <= a->outcomes; i++) {
			int position = w->stays[s]->entries[log[i]].position;

			if (position && position < last)
				sim_fail("message %d is out of order", log[i]);
			last = position ?: last;
		}
	}
}

void users_check(void)
{
	const struct user *u;

	sim_run(SIM_DETECT_MS);
	users_await_members();
	for_each_live(u)
	{
		check_empty(u);
		if (w->level >= RELIABLE)
			check_survivor(u);
	}
	for (int i = 0; i < w->nstays && w->level >= ATOMIC; i++)
		check_order(w->stays[i]);
	for (int i = 0; i < w->nmessages; i++)
		sim_count(w->messages[i].outcome == DELIVERED ? "delivered" :
			  w->messages[i].outcome == ABORTED   ? "aborted" :
								"lost");
}
