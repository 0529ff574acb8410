// SPDX-License-Identifier: GPL-2.0
/* Simulated applications, which join, send, read and leave at random. */
#include "sim.h"
#include "group/local.h"

/* Choose the group for a new member on @n. Most groups span only some nodes. */
static bool pick_group(struct sim_node *n, u32 *group)
{
	u32 tries;

	for (*group = 0; *group < S.n_groups; ++*group)
		if (S.first_join[*group] & sim_bit(n->index)) {
			S.first_join[*group] = 0;
			return true;
		}
	for (tries = 0; tries < 8; tries++) {
		*group = sim_rand(S.n_groups);
		if (S.group_nodes[*group] & sim_bit(n->index))
			return true;
	}
	return false;
}

/*
 * Create the process identity of a socket. It is a function of node and port,
 * so that check_idents() can verify it; a process has up to four sockets. The
 * engine keeps the identity, so its memory is charged to the engine.
 */
static struct gpe_ident *ident_of(struct sim_node *n, u32 port)
{
	long bytes = gpe_shim_bytes;
	struct gpe_ident *ident =
		gpe_ident_new(port / 4, n->index, 0, "sim", port / 4 % 4);

	if (!ident)
		abort();
	n->bytes += gpe_shim_bytes - bytes;
	return ident;
}

/*
 * Decide whether the next socket is a client, and if so choose its *@group. Any
 * group will do, since clients also run on nodes without members.
 */
static bool draw_client(u32 *group)
{
	u32 any = sim_rand(S.n_groups);

	if (!sim_chance(S.mix.client) || S.first_join[any])
		return false;
	*group = any;
	return true;
}

void sim_join(struct sim_node *n, struct sim_sock *s, u32 group, bool client)
{
	struct gpe_event ev = { .type = GPE_EV_JOIN };
	long bytes;

	memset(s, 0, sizeof(*s));
	s->node = n;
	s->group = group;
	host_bind(&n->host, &s->base, &n->groups[s->group].base, client, &ev);
	s->member = check_join(s);
	sim_trace_group(s->group, "n%u-%u %s group %u", n->index + 1,
			s->base.port, s->base.client ? "connects to" : "joins",
			s->group);
	ev.join.limit = SIM_LIMIT;
	ev.join.props.perm.uid = n->index;
	ev.join.props.perm.gid = s->group;
	ev.join.props.perm.mode = GPE_MODES;
	ev.join.props.secure = S.secure;
	if (dgram_enabled(group)) {
		ev.join.props.order = GPE_LOSSY;
		ev.join.props.orders = BIT(GPE_LOSSY);
	}
	if (!s->base.client)
		xfer_join(s, &ev.join);
	ev.join.ident = ident_of(n, s->base.port);
	sim_node_step(n, &ev);
	bytes = gpe_shim_bytes;
	gpe_ident_put(ev.join.ident);
	n->bytes += gpe_shim_bytes - bytes;
	/* As after a failed bind(), the application retries later. */
	if (ev.join.ret && s->base.bound)
		sim_sock_free(s);
}

static void join(struct sim_node *n, struct sim_sock *s)
{
	u32 group;
	bool client = S.mix.client && draw_client(&group);

	if (client || pick_group(n, &group))
		sim_join(n, s, group, client);
}

void sim_leave(struct sim_sock *s)
{
	struct gpe_event ev = { .type = GPE_EV_LEAVE };

	s->closing = true;
	/*
	 * After close() an application reads nothing more. After shutdown() it
	 * reads up to its last view.
	 */
	s->shutdown = (s->base.port & 1) && !s->base.client && !s->evicted;
	s->base.closed = !s->shutdown;
	if (s->base.closed)
		check_left(s->member);
	sim_trace_group(s->group, "n%u-%u leaves", s->node->index + 1,
			s->base.port);
	ev.leave.handle = &s->base.local;
	ev.leave.reason = s->evicted ? GPE_REASON_EVICTED : GPE_REASON_LEAVE;
	sim_node_step(s->node, &ev);
}

void sim_close(struct sim_node *n, u32 group)
{
	struct sim_sock *s;

	for (s = n->sock; s < n->sock + S.n_socks && !S.failed; s++)
		if (s->base.attached && !s->closing && !s->pending &&
		    (group == SIM_GROUPS || s->group == group))
			sim_leave(s);
}

/* Request a new owner for the socket's group. */
static void change_owner(struct sim_sock *s)
{
	struct gpe_event ev = { .type = GPE_EV_PERM };

	if (!s->base.local || gpe_perm_result(s->base.local) == -EAGAIN)
		return;
	/* Close the previous request. */
	ev.perm.handle = &s->base.local;
	sim_node_step(s->node, &ev);
	if (!s->base.bound)
		return;
	ev.perm.mask = GPE_PERM_UID;
	ev.perm.to.uid = 1000 + sim_rand(1000);
	/* An unprivileged request is rejected unless it comes from the owner. */
	ev.perm.cred.privileged = sim_rand(4);
	ev.perm.uid = s->node->index;
	sim_trace_group(s->group, "n%u-%u requests the group's owner %u",
			s->node->index + 1, s->base.port, ev.perm.to.uid);
	sim_node_step(s->node, &ev);
}

/* Request the eviction of the socket's peer, as root or as a user who owns nothing. */
static void evict_peer(struct sim_sock *s)
{
	const struct gpe_addr victim = s->peer; /* a step may change the peer */
	struct sim_node *at = &S.node[sim_index(victim.node)];
	struct gpe_event ev = { .type = GPE_EV_PERM };
	u32 i;

	if (!s->base.local || gpe_perm_result(s->base.local) == -EAGAIN)
		return;
	ev.perm.handle = &s->base.local;
	sim_node_step(s->node, &ev);
	if (!s->base.bound)
		return;
	ev.perm.mask = GPE_PERM_EVICT;
	ev.perm.victim = victim;
	ev.perm.cred.privileged = sim_rand(4);
	ev.perm.uid = 5000;
	for (i = 0; i < S.n_socks; i++)
		if (at->sock[i].base.port == victim.port)
			at->sock[i].may_be_evicted |= ev.perm.cred.privileged;
	sim_trace_group(s->group, "n%u-%u requests to evict %u:%u%s",
			s->node->index + 1, s->base.port, victim.node,
			victim.port,
			ev.perm.cred.privileged ? ", as root" : "");
	sim_node_step(s->node, &ev);
}

/* Return true if @s is a client whose user has owned the group, and no longer does. */
static bool lost_ownership(const struct sim_sock *s)
{
	const struct gpe_local *loc = s->base.local;

	if (!s->base.client || !loc || !loc->revoked)
		return false;

	/* If it has rejoined before it could leave, it has its new role already. */
	return loc->role == GPE_ROLE_OWNER ||
	       (loc->rejoining && loc->props.perm.assigned);
}

/* Make the evicted sockets leave, as the module's worker does. */
static void run_evictions(struct sim_node *n)
{
	struct sim_sock *s;

	for (s = n->sock; s < n->sock + S.n_socks && !S.failed; s++) {
		if (!s->evicted || s->closing)
			continue;
		if (!s->may_be_evicted && !lost_ownership(s))
			sim_violation("eviction",
				      "n%u-%u is evicted without permission",
				      n->index + 1, s->base.port);
		sim_leave(s);
	}
}

enum { PERIOD = 8191 };

/* Return the payload pattern of message @id. Consecutive ids get different patterns. */
const u8 *sim_payload(u64 id)
{
	static u8 *table;
	u64 x = 88172645463325252ULL;
	u32 i;

	if (!table) {
		table = malloc(GPE_MSG_MAX + PERIOD);
		if (!table)
			abort();
		for (i = 0; i < GPE_MSG_MAX + PERIOD; i++) {
			x ^= x << 13;
			x ^= x >> 7;
			x ^= x << 17;
			table[i] = x >> 32;
		}
	}
	return table + id * 31 % PERIOD;
}

static struct gpe_shim_buf *content(u64 id, u32 len)
{
	struct gpe_shim_buf *buf = gpe_shim_buf_new(len);

	put_unaligned_be64(id, buf->data);
	memcpy(buf->data + 8, sim_payload(id) + 8, len - 8);
	return buf;
}

static u32 draw_len(void)
{
	if (S.mix.huge && sim_chance(S.mix.huge))
		return GPE_MSG_MAX - sim_rand(1000);
	if (sim_chance(S.mix.big))
		return 8 + sim_rand(sim_chance(100) ? GPE_MSG_MAX - 7 : 20000);
	return 8 + sim_rand(300);
}

static void trace_sent(const struct sim_sock *s, u64 id,
		       const struct gpe_ev_submit *sub)
{
	static const char * const levels[] = {
		[GPE_FIFO] = "fifo", "causal", "total", "safe", "lossy"
	};
	char to[40] = "multicast";

	if (!S.trace)
		return;
	if (sub->dsts)
		snprintf(to, sizeof(to), "to %u members", sub->n_dsts);
	else if (sub->unicast)
		snprintf(to, sizeof(to), "to %u:%u", sub->dst.node,
			 sub->dst.port);
	if (sub->ret)
		sim_trace_group(s->group, "n%u-%u: %llu refused: %s",
				s->node->index + 1, s->base.port, id,
				strerror(-sub->ret));
	else
		sim_trace_group(s->group,
				"n%u-%u has sent %llu, %s, %u bytes, %s, in "
				"view %llu.%llu",
				s->node->index + 1, s->base.port, id,
				levels[sub->level], sub->len, to,
				sub->vid.epoch, sub->vid.seq);
}

/*
 * The checker treats a multi-destination send as one unicast per destination,
 * with consecutive ids. All copies carry the payload of the first id.
 */
static struct {
	u32 n;
	struct gpe_addr to[SIM_DSTS];
} multi_dst[SIM_MSGS];

u64 sim_dst_msg_id(const struct sim_sock *s, u64 id)
{
	u32 i;

	for (i = 0; id < SIM_MSGS && i < multi_dst[id].n; i++)
		if (multi_dst[id].to[i].port == s->base.port &&
		    sim_index(multi_dst[id].to[i].node) == s->node->index)
			return id + i;
	return id;
}

/* Report a message to the checker: before submitting it, or (@sent) the result. */
static void report_send(struct sim_member *m, u64 id,
			const struct gpe_ev_submit *sub, bool sent)
{
	struct gpe_ev_submit one = *sub;
	u32 i = 0;

	do {
		if (sub->dsts) {
			one.unicast = true;
			one.dst = sub->dsts[i];
		}
		if (sent)
			check_sent(m, id + i, &one);
		else
			check_send(m, id + i, &one);
	} while (++i < sub->n_dsts);
}

void sim_retry(struct sim_sock *s)
{
	struct gpe_event ev = { .type = GPE_EV_SUBMIT, .submit = s->submit };
	struct gpe_shim_buf *buf = s->submit.buf;
	struct sim_member *m = s->member;
	struct sim_node *n = s->node;
	struct sim_sock was = *s;
	u64 id = s->submit_id;
	u32 group = s->group;
	bool lossy = s->submit.level == GPE_LOSSY;

	/* Report the send first, since the step may already deliver the message. */
	lossy_send(s, id);
	if (!lossy)
		report_send(m, id, &s->submit, false);
	s->pending = false;
	s->woken = false;
	s->submit.buf = NULL;
	sim_node_step(n, &ev);
	S.at_group = group + 1;
	if (lossy)
		lossy_sent(id, &ev.submit);
	else
		report_send(m, id, &ev.submit, true);
	S.at_group = 0;
	if (!ev.submit.ret)
		s->capacity = ev.submit.capacity;
	trace_sent(&was, id, &ev.submit);
	dgram_sent(&was, s, &ev.submit);
	if (!ev.submit.ret && !dgram_enabled(group))
		lease_check(n, "sends");
	if (ev.submit.ret == -EAGAIN && s->base.bound && !s->closing) {
		s->submit.buf = buf;
		s->submit.block = ev.submit.block;
		s->pending = true;
		/* The wake-up came in the same step as -EAGAIN. */
		if (s->woken)
			sim_schedule(S.now, SIM_EV_WAKE, n->index, 0, NULL);
		return;
	}
	gpe_buf_put(buf);
}

static u8 draw_level(void)
{
	u32 i, sum = 0, at;

	for (i = 0; i < ARRAY_SIZE(S.mix.level); i++)
		sum += S.mix.level[i];
	at = sim_rand(sum);
	for (i = 0; at >= S.mix.level[i]; i++)
		at -= S.mix.level[i];
	return i;
}

/* Turn the pending unicast into a multi-destination send. */
static void set_dsts(struct sim_sock *s, u64 id)
{
	multi_dst[id].n = s->n_dsts;
	memcpy(multi_dst[id].to, s->dsts, sizeof(s->dsts));
	s->submit.unicast = false;
	s->submit.dsts = multi_dst[id].to;
	s->submit.n_dsts = s->n_dsts;
	S.n_msgs += s->n_dsts - 1;
}

static void send_random(struct sim_sock *s)
{
	u64 id = S.n_msgs;
	u32 len = draw_len();

	if (id + SIM_DSTS > SIM_MSGS)
		return;
	S.n_msgs++;
	multi_dst[id].n = 0;
	memset(&s->submit, 0, sizeof(s->submit));
	s->submit.handle = &s->base.local;
	s->submit.len = len;
	s->submit.level = draw_level();
	if (s->peer.port && sim_chance(S.mix.unicast)) {
		s->submit.unicast = true;
		s->submit.dst = s->peer;
	}
	if (s->submit.unicast && s->n_dsts && id % 4 == 0)
		set_dsts(s, id);
	if (dgram_enabled(s->group) ||
	    (S.mix.lossy && sim_chance(S.mix.lossy))) {
		s->submit.level = GPE_LOSSY;
		s->submit.len = len = min_t(u32, len, GPE_LOSSY_MAX);
	}
	s->submit.more = sim_chance(S.mix.more);
	s->submit.slept = id % 4 == 0;
	s->submit.sndbuf = 212992;
	s->submit.preempted = id % 8 < 2;
	s->submit.streaming = id % 4 > 1;
	if (!s->submit.unicast && !s->submit.dsts &&
	    s->submit.level != GPE_LOSSY && id % 5 == 0)
		s->submit.batch =
			min_t(u32, len / GPE_BATCH_ENTRY, GPE_BATCH_MAX);
	s->submit.buf = content(id, len);
	s->submit_id = id;
	sim_retry(s);
}

enum dest { TO_ALL, TO_PEER, TO_ANY };

static void send_message(struct sim_sock *s, u8 level, u32 len, enum dest to)
{
	if (S.n_msgs == SIM_MSGS)
		return;
	s->submit_id = S.n_msgs++;
	multi_dst[s->submit_id].n = 0;
	s->submit = (struct gpe_ev_submit){ .handle = &s->base.local,
					    .buf = content(s->submit_id, len),
					    .len = len,
					    .level = level,
					    .unicast = to == TO_PEER,
					    .anycast = to == TO_ANY,
					    .dst = s->peer };
	sim_retry(s);
}

void sim_multicast(struct sim_sock *s, u8 level, u32 len)
{
	send_message(s, level, len, TO_ALL);
}

void sim_unicast(struct sim_sock *s, u32 len)
{
	send_message(s, dgram_enabled(s->group) ? GPE_LOSSY : GPE_FIFO, len,
		     TO_PEER);
}

void sim_anycast(struct sim_sock *s, u32 len)
{
	send_message(s, GPE_LOSSY, len, TO_ANY);
}

/*
 * Let the applications of @n read their logs. Unless @all is set, slow
 * consumers skip some groups.
 */
void sim_read(struct sim_node *n, bool all)
{
	struct gpe_event ev = { .type = GPE_EV_CONSUMED };
	struct list_head list;
	u32 i;

	INIT_LIST_HEAD(&list);
	for (i = 0; i < S.n_groups; i++) {
		if (!all && sim_node_chance(n, S.mix.slow_consumer))
			continue;
		list_splice_tail_init(&n->groups[i].base.log, &list);
		n->groups[i].unread = 0;
	}
	ev.consumed = &list;
	if (!list_empty(&list))
		sim_node_step(n, &ev);
}

/* Decide whether a process with many sockets starts or exits now. */
static bool draw_mass_change(struct sim_node *n)
{
	sim_rng_select(SIM_LEAVE, n->index, n->work_rounds, SIM_SOCKS);
	return sim_chance(S.mix.mass_change) &&
	       sim_enabled(SIM_LEAVE, n->index, n->work_rounds, SIM_SOCKS);
}

/* Send messages that have a datagram each, of one size, unless the MTU is large. */
static void send_uniform(struct sim_sock *s)
{
	u32 len = 800 + sim_rand(200), n = 1 + sim_rand(40);
	u8 level = draw_level();

	while (n-- && s->base.bound && !s->pending)
		sim_multicast(s, level, len);
}

/* Run socket @i for one round. With @all it joins or leaves unconditionally. */
static void work_sock(struct sim_node *n, u32 i, bool all)
{
	struct sim_sock *s = &n->sock[i];
	u32 burst;

	if (!s->base.bound) {
		sim_rng_select(SIM_JOIN, n->index, n->work_rounds, i);
		if ((sim_chance(100) || all) &&
		    sim_enabled(SIM_JOIN, n->index, 0, i))
			join(n, s);
		return;
	}
	if (s->closing || s->pending)
		return;
	sim_rng_select(SIM_LEAVE, n->index, n->work_rounds, i);
	if (s->base.attached && (sim_chance(S.mix.leave) || all) &&
	    sim_enabled(SIM_LEAVE, n->index, n->work_rounds, i)) {
		sim_leave(s);
		return;
	}
	sim_rng_select(SIM_EVICT, n->index, n->work_rounds, i);
	if (S.mix.leave && s->peer.port && sim_chance(2))
		evict_peer(s);
	sim_rng_select(SIM_CHOWN, n->index, n->work_rounds, i);
	if (sim_chance(2))
		change_owner(s);
	sim_rng_select(SIM_SEND, n->index, n->work_rounds, i << 8);
	if (S.uniform && !dgram_enabled(s->group) &&
	    sim_chance(S.mix.send / 10) &&
	    sim_enabled(SIM_SEND, n->index, n->work_rounds, i << 8))
		send_uniform(s);
	for (burst = sim_rand(4) + 1; burst && s->base.bound && !s->pending;
	     burst--) {
		sim_rng_select(SIM_SEND, n->index, n->work_rounds,
			       i << 8 | burst);
		if (sim_chance(S.mix.send) &&
		    sim_enabled(SIM_SEND, n->index, n->work_rounds,
				i << 8 | burst))
			send_random(s);
	}
}

void sim_wake(struct sim_node *n)
{
	u32 i;

	if (!n->host.engine || (S.stopped & sim_bit(n->index)))
		return;
	for (i = 0; i < S.n_socks && !S.failed; i++) {
		struct sim_sock *s = &n->sock[i];

		if (s->base.bound && s->pending && s->woken && !s->closing)
			sim_retry(s);
	}
}

/*
 * Run one round of the node's applications, and schedule the next. @start
 * identifies the boot of the node that they belong to; they do not survive a
 * crash.
 */
void sim_work(struct sim_node *n, u32 start)
{
	u64 was = S.rng;
	bool all;
	u32 i;

	if (!n->host.engine || start != n->starts)
		return;
	n->work_rounds++;
	run_evictions(n);
	if (!(S.stopped & sim_bit(n->index))) {
		all = draw_mass_change(n);
		for (i = 0; S.working && i < S.n_socks && !S.failed; i++)
			work_sock(n, i, all);
		if (slow_may_read(n))
			sim_read(n, !S.faults);
		xfer_work(n);
		chan_work(n);
		if (S.holders)
			locks_work(n);
	}
	sim_rng_select(SIM_WORK, n->index, n->work_rounds, 0);
	sim_schedule(S.now + (5 + sim_rand(20)) * SIM_MS, SIM_EV_WORK, n->index,
		     start, NULL);
	S.rng = was;
}
