// SPDX-License-Identifier: GPL-2.0
/* Typed channels: scenarios for rules CH1 to CH10, and random runs. */
#include "channel.h"

#define WAIT_MS 30000

static struct user *users;

static void begin(enum level level, int n)
{
	users = users_begin(level, n);
	users_await_members();
}

/* One of the types that recover losses. */
static enum level recovering(void)
{
	return RELIABLE + sim->seed / 3 % 3;
}

static int outcomes(const struct user *u)
{
	return u->delivered + u->aborted;
}

/* Have @u send @n messages, of which each receiver misses @loss per cent. */
static void send_lossy(struct user *u, int n, int loss)
{
	sim->loss = loss;
	user_send(u, n);
	SIM_AWAIT(!u->to_send, WAIT_MS);
}

/* No later message shows the loss. At first, all repairs are lost too. */
SIM_SCENARIO(channel, last_message)
{
	struct user *sender;

	begin(recovering(), 7);
	sender = &users[sim_random(7)];
	send_lossy(sender, 1, 100);
	sim_run(1000);
	SIM_CHECK(gsock_channel_pending(sender->channel) == 1);
	sim->loss = 30;
	users_check();
	SIM_CHECK(outcomes(users) == 1);
}

SIM_SCENARIO(channel, several_senders)
{
	begin(recovering(), 4);
	sim->loss = 10;
	for (int i = 0; i < 4; i++) {
		users[i].proc->step_us = i * 2000;
		user_send(&users[i], 40);
	}
	users_check();
	SIM_CHECK(outcomes(users) == 160);
}

/* Each message has reached some survivors, or none. */
SIM_SCENARIO(channel, sender_dies)
{
	begin(recovering(), 4);
	send_lossy(&users[3], 6, 60);
	sim_run(sim_random(10));
	sim_kill(users[3].proc);
	sim_run(sim_random(100));
	sim->loss = 10;
	user_send(users, 1);
	users_check();
}

/* An atomic channel delivers nothing that only the sender has. */
SIM_SCENARIO(channel, uniform)
{
	begin(ATOMIC, 3);
	send_lossy(users, 1, 100);
	sim_run(1000);
	sim_kill(users->proc);
	users_check();
}

/* The joiner gets no earlier message, and does not keep the others from finishing. */
SIM_SCENARIO(channel, joiner)
{
	struct user *joiner;

	begin(recovering(), 3);
	send_lossy(users, 5, 100);
	joiner = users_add();
	sim_run(1000);
	SIM_CHECK(!joiner->members);
	user_send(&users[1], 3);
	sim->loss = 10;
	users_check();
	SIM_CHECK(outcomes(&users[2]) == 8 && outcomes(joiner) == 3);
}

/* The youngest member of the session lacks a message, and only joiners follow it. */
SIM_SCENARIO(channel, many_joiners)
{
	begin(recovering(), 4);
	send_lossy(&users[sim_random(4)], 1, 100);
	for (int i = 0; i < 4; i++)
		users_add();
	sim_run(1000);
	sim->loss = 0;
	users_check();
}

/* Without loss, best effort delivers even the first message of a session. */
SIM_SCENARIO(channel, first_message)
{
	users = users_begin(BEST_EFFORT, 5);
	users->min_members = 5;
	users->to_send = 1;
	for (int i = 1; i < 5; i++)
		users[i].proc->step_us = 5000;
	users_check();
	for (int i = 0; i < 5; i++)
		SIM_CHECK(users[i].delivered == 1);
}

/* Best effort continues after more losses in a row than there are slots. */
SIM_SCENARIO(channel, long_loss)
{
	begin(BEST_EFFORT, 2);
	send_lossy(users, 3 * CHANNEL_SLOTS, 100);
	sim_run(5000);
	send_lossy(users, 1, 0);
	users_check();
	SIM_CHECK(users[1].delivered == 1);
}

/* A member that does not read stops the sender, which says so, and loses nothing. */
SIM_SCENARIO(channel, slow_reader)
{
	begin(RELIABLE, 2);
	users[1].not_reading = true;
	user_send(users, 1500);
	SIM_AWAIT(strstr(gsock_channel_errmsg(users->channel), "does not read"),
		  WAIT_MS);
	SIM_CHECK(users->to_send);
	users[1].not_reading = false;
	sim_wake(users[1].proc);
	users_check();
}

static void read_when_stopped(struct user *u)
{
	u->not_reading = !u->channel->stopped && u->not_reading;
}

/* A member with a full queue has a dead sender's message, and reads after its last part. */
SIM_SCENARIO(channel, late_reader)
{
	struct user *late;

	begin(RELIABLE, 2);
	late = users_add();
	users_await_members();
	late->not_reading = true;
	send_lossy(users, GSOCK_CHANNEL_QUEUE, 0);
	SIM_AWAIT(!gsock_channel_pending(users->channel), WAIT_MS);
	late->after_step = read_when_stopped;
	sim_pause(users[1].proc);
	send_lossy(users, 1, 50);
	sim_kill(users->proc);
	sim_resume(users[1].proc);
	users_check();
}

/* Each message adds a range to the votes. */
SIM_SCENARIO(channel, alternating_votes)
{
	begin(TRANSACTIONAL, 8);
	for (int i = 0; i < 8; i++)
		users[i].vote = i == 1 ? VOTE_ALTERNATE : VOTE_YES;
	user_send(users, 530);
	users_check();
	SIM_CHECK(users->delivered == 265 && users->aborted == 265);
}

/* The outcome waits for each member's vote, or for its death. */
SIM_SCENARIO(channel, missing_vote)
{
	begin(TRANSACTIONAL, 3);
	for (int i = 0; i < 3; i++)
		users[i].vote = i ? VOTE_YES : VOTE_LATER;
	user_send(&users[1], 1);
	SIM_AWAIT(strstr(gsock_channel_errmsg(users[1].channel), "or vote"),
		  WAIT_MS);
	SIM_CHECK(!outcomes(&users[1]));
	sim_kill(users->proc);
	users_check();
	SIM_CHECK(users[1].delivered == 1);
}

/* The node is cut off until it is excluded; both sides have sent meanwhile. */
SIM_SCENARIO(channel, rejoin)
{
	begin(recovering(), 3);
	sim_cut(sim_node(2));
	user_send(&users[2], 3);
	user_send(users, 3);
	SIM_AWAIT(users->members == 2, WAIT_MS);
	user_send(&users[1], 3);
	sim_heal(sim_node(2));
	SIM_AWAIT(users[2].gaps, WAIT_MS);
	user_send(&users[2], 3);
	users_check();
	SIM_CHECK(outcomes(users) >= 9 && !users->gaps);
}

/* The sender's socket has rejoined, and the sender has not read that yet. */
SIM_SCENARIO(channel, stale_sender)
{
	struct user *stale;

	begin(RELIABLE, 1);
	users_add();
	users_await_members();
	users_add();
	users_await_members();
	stale = users;
	sim_break(stale->proc, SIM_AT_SEND, 1);
	user_send(stale, 1);
	SIM_AWAIT(stale->proc->paused, WAIT_MS);
	sim_cut(sim_node(0));
	SIM_AWAIT(users[2].members == 2, WAIT_MS);
	sim_heal(sim_node(0));
	SIM_AWAIT(users[2].channel->view_members == 3, WAIT_MS);
	sim_resume(stale->proc);
	users_check();
	SIM_CHECK(!users[2].delivered);
}

/* Multicast @len bytes that begin like a packet of the session. */
static void forge(int type, uint32_t number, size_t len)
{
	const struct gsock_channel *ch = users->channel;
	struct wbuf b = {};

	put_num(&b, type, 1);
	put_num(&b, ch->view.epoch, 4);
	put_num(&b, ch->view.seq, 4);
	put_num(&b, ch->view_sessions, 2);
	put_num(&b, number, 4);
	while (b.len < len)
		put_num(&b, 0xff, 1);
	SIM_CHECK(!kit_send(ch->sock,
			    &(struct kit_dest){ .order = GROUP_ORDER_FIFO },
			    b.data, len));
	free(b.data);
}

static void forge_all(struct sim_proc *p)
{
	for (size_t len = 0; len < 23; len++) {
		forge(PACKET_DATA, 0, len);
		forge(PACKET_REQUEST, 0, len);
	}
	forge(PACKET_DATA, 0, 24 + GSOCK_CHANNEL_MSG_MAX);
	forge(PACKET_DATA, 3 << CHANNEL_SEQ_BITS, 30);
	forge(PACKET_DATA, users->channel->quota, 30);
	forge(PACKET_DATA, UINT32_MAX, 30);
	forge(PACKET_REQUEST, 0, 4011);
	forge(PACKET_REQUEST + 1, 0, 30);
	forge(FLOW_MSG_FIRST, 0, 30);
}

/* Packets that are cut short, too long, or about numbers that cannot exist have no effect. */
SIM_SCENARIO(channel, invalid_packets)
{
	begin(sim->seed % 4, 3);
	sim_call(users->proc, forge_all);
	sim_run(100);
	user_send(&users[1], 3);
	users_check();
	SIM_CHECK(outcomes(&users[2]) == 3);
}

SIM_SCENARIO(channel, other_type)
{
	struct user *other;

	begin(ATOMIC, 2);
	other = users_add();
	if (sim->seed / 3 % 2)
		other->type = "reliable";
	else
		other->options.aggregation = (sim->seed + 1) % 3;
	SIM_AWAIT(other->members, WAIT_MS);
	SIM_CHECK(other->members == -EPROTOTYPE);
	user_send(users, 1);
	users_check();
}

/* The type of gsock-channel(1): one yes is enough. */
SIM_SCENARIO(channel, own_type)
{
	users = users_begin(ATOMIC, 3);
	for (int i = 0; i < 3; i++) {
		users[i].type = NULL;
		users[i].text =
			"object any_yes(up set received, up set yes, up set "
			"no)\n"
			"    : set fetch, set drop, set deliver {\n"
			"  set everywhere;  set refused;  set approved;\n"
			"  fetch, everywhere := repair(received);\n"
			"  refused, approved := decide(no, yes);\n"
			"  deliver := everywhere & approved;\n"
			"  drop := everywhere & (approved | refused);\n"
			"} # no newline";
		users[i].vote = i ? VOTE_NO : VOTE_ALTERNATE;
	}
	users_await_members();
	send_lossy(&users[1], 10, 10);
	users_check();
	SIM_CHECK(users[2].delivered == 5 && users[2].aborted == 5);
}

/* The seed selects the type, and the aggregation. */
SIM_RANDOM(channel, chaos)
{
	int n = 2 + sim_random(5);

	users = users_begin(sim->seed % 4, n);
	sim->loss = sim_random(3) * 10;
	for (int i = 0; i < n; i++) {
		users[i].proc->restart = true;
		users[i].options.ack_ms = sim_one_in(4) ? 200 : 0;
	}
	for (int i = 0; i < 16; i++) {
		user_send(&users[sim_random(n)], 1 + sim_random(10));
		user_send(&users[sim_random(n)], 1 + sim_random(3));
		sim_run(sim_random(10));
		if (sim_one_in(4))
			sim_kill(users[sim_random(n)].proc);
		else if (sim_one_in(8))
			sim_cut(sim_node(sim_random(3)));
		else if (sim_one_in(2))
			sim_heal(sim_node(sim_random(3)));
		sim_nemesis(SIM_FAULTS | SIM_LOSS | SIM_EVICT | SIM_NOMEM,
			    sim_one_in(2) ? 20 : 1500);
	}
	sim_recover();
	users_check();
}

/* Few processes start, so the fuzzer spends its time on packets instead of compiling. */
SIM_RANDOM(channel, brief)
{
	users = users_begin(sim->seed % 4, 3);
	sim->loss = 20;
	for (int i = 0; i < 3; i++)
		user_send(&users[i], 5);
	SIM_UNTIL(users[0].delivered > 5, 3000);
	sim_kill(users[sim_random(3)].proc);
	sim_recover();
	users_check();
}
