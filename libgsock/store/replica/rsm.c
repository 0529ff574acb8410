// SPDX-License-Identifier: LGPL-2.1-or-later
/* The life of a replica: its settings, its socket, and the dispatch of what it reads. */
#include <stdio.h>
#include "replica/replica.h"

#define RETAIN_DEFAULT 100000
#define REJOIN_MS 20
/* The former socket of this replica may still be in the view; try so many times. */
#define CONFLICTS_MAX 100
/* How long a replica that does not read may block the clients. */
#define SLOW_MS 2000
/* Calls that may queue up behind a state transfer before the clients block. */
#define STATE_BYTES (64 << 20)

/* Stop all activity. A transaction may remain open. */
static void disconnect(struct rsm *r)
{
	install_stop(r, false);
	donate_stop(r);
	kit_close(r->sock);
	r->sock = NULL;
	r->phase = JOINING;
	r->suspended = false;
	r->npeers = 0;
	calls_expire(r, true);
	r->replies.len = 0;
	kit_timer_stop(r->loop, &r->rejoin);
	kit_timer_stop(r->loop, &r->tick);
	kit_timer_stop(r->loop, &r->patient);
	kit_timer_stop(r->loop, &r->lazy);
}

static void report(struct rsm *r)
{
	unsigned int role = rsm_serving(r) + rsm_senior(r);
	char why[WHY_MAX];

	r->dirty = false;
	admin_why(r, why);
	if (role == r->role && !strcmp(why, r->why))
		return;
	r->role = role;
	strcpy(r->why, why);
	r->ops->changed(r->arg, 0);
}

void rsm_check(struct rsm *r, int err)
{
	if (!err)
		return;
	if (err == REJOIN)
		err = calls_flush(r) ?: install_stop(r, true);
	disconnect(r);
	if (!err) {
		kit_timer_start(r->loop, &r->rejoin, REJOIN_MS);
		report(r);
		return;
	}
	/* R8: a replica that cannot write leaves the group. */
	r->stopped = true;
	snprintf(r->why, sizeof(r->why), "%s", gsock_loop_error(r->loop));
	sqlite3_exec(r->db.sql, "ROLLBACK", NULL, NULL, NULL);
	r->ops->changed(r->arg, err);
}

void rsm_settle(struct rsm *r, int err)
{
	/* The second flush sends the results of polls. */
	err = err ?: calls_flush(r) ?: ack_settle(r) ?: calls_flush(r);
	if (err)
		rsm_check(r, err);
	else if (r->dirty)
		report(r);
}

int rsm_multicast(struct rsm *r, struct wbuf *msg)
{
	const struct kit_dest dest = { .order = GROUP_ORDER_SAFE };
	bool failed = msg->failed ||
		      kit_send(r->sock, &dest, msg->data, msg->len);

	free(msg->data);
	return failed ? REJOIN : 0;
}

int rsm_propose(struct rsm *r, enum entry_kind kind, const void *data,
		size_t len)
{
	struct wbuf b = {};

	put_num(&b, STORE_PROPOSE, 1);
	put_num(&b, kind, 1);
	put_num(&b, r->disk.term, 8);
	put_num(&b, r->disk.roster_index, 8);
	put_bytes(&b, data, len);
	return rsm_multicast(r, &b);
}

int rsm_propose_roster(struct rsm *r, const struct roster *roster)
{
	struct wbuf b = {};
	int err = REJOIN;

	roster_put(&b, roster);
	if (!b.failed)
		err = rsm_propose(r, ENTRY_ROSTER, b.data, b.len);
	free(b.data);
	return err;
}

/* ---- the socket ---- */

static int take_proposal(struct rsm *r, struct rbuf b)
{
	struct entry entry = { r->disk.term, get_num(&b, 1) };
	uint64_t term = get_num(&b, 8), roster_index = get_num(&b, 8);

	entry.data = b;
	if (b.failed || r->phase != SERVING || term != r->disk.term ||
	    entry.kind == ENTRY_CALL || entry.kind > ENTRY_COMPACT)
		return 0;
	/* R8: of the changes that were proposed for one roster, the first applies. */
	if (entry.kind == ENTRY_ROSTER && roster_index != r->disk.roster_index)
		return 0;
	return log_begin(r) ?: log_append(r, &entry);
}

static struct peer *find_peer(struct rsm *r, struct kit_addr addr)
{
	struct peer *p;

	for_each_peer(p, r)
		if (kit_addr_equal(p->addr, addr))
			return p;
	return NULL;
}

static void on_message(void *arg, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	unsigned int type = get_num(&b, 1);
	struct rsm *r = arg;
	struct peer *p;

	if (msg->query) {
		rsm_check(r, calls_receive(r, msg, type, b));
		return;
	}
	p = find_peer(r, msg->from);
	if (!p || !msg->safe || r->phase == JOINING)
		return;
	r->dirty = true;
	if (type == STORE_ACK)
		rsm_check(r, ack_receive(r, p, b));
	else if (type == STORE_VOTE)
		rsm_check(r, recover_vote(r, p, b));
	else if (type == STORE_PROPOSE)
		rsm_check(r, take_proposal(r, b));
}

/* The members that have stayed keep their order, and precede those that have joined. */
static int update_peers(struct rsm *r, const struct group_event *ev,
			const struct group_member *members)
{
	unsigned int i, n = ev->members < PEERS_MAX ? ev->members : PEERS_MAX;
	struct group_identity id;
	struct peer *p, *old;

	for (i = 0, p = r->peers; i < n; i++, p++) {
		old = find_peer(r, kit_addr_of(&members[i]));
		if (old) {
			memmove(p, old, sizeof(*p));
		} else if (kit_identity(r->sock, kit_addr_of(&members[i]),
					&id)) {
			return REJOIN;
		} else {
			*p = (struct peer){ kit_addr_of(&members[i]) };
			memcpy(p->name, id.label, REPLICA_NAME_MAX);
		}
		p->hello = false;
		p->vote = 0;
	}
	r->npeers = n;
	r->rank = ev->rank;
	return r->rank < n ? 0 : REJOIN;
}

static int take_view(struct rsm *r, const struct group_event *ev,
		     const struct group_member *members)
{
	unsigned int i;
	int err;

	if (ev->rank >= PEERS_MAX)
		return kit_fail(r->loop, -EUSERS,
				"store %s has %d replicas and spares already",
				r->store, PEERS_MAX);
	err = update_peers(r, ev, members);
	for (i = ev->members; i < ev->members + ev->left && !err; i++)
		if (members[i].reason == GROUP_REASON_NODE_DOWN)
			err = kit_check_quorum(r->loop);
	if (err)
		return err;
	if (roster_peer(r, r->name) != &r->peers[r->rank]) {
		if (++r->conflicts < CONFLICTS_MAX)
			return REJOIN;
		return kit_fail(r->loop, -EEXIST,
				"another process is running as replica %s of "
				"store %s; see 'gsockctl member show %s'",
				r->name, r->store, r->group.name);
	}
	r->conflicts = 0;
	r->view = ev->view;
	r->nonce = 0;
	r->decided = false;
	return recover_view(r);
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct rsm *r = arg;

	r->dirty = true;
	rsm_check(r, take_view(r, ev, members));
}

static int take_state_event(struct rsm *r, const struct group_event *ev,
			    const uint8_t *hint)
{
	const struct group_member *peer = (const void *)(ev + 1);

	if (ev->state == GROUP_STATE_DONOR)
		return r->phase == JOINING ? REJOIN : donate_start(r, hint);
	if (r->phase != JOINING)
		return REJOIN;
	switch (ev->state) {
	case GROUP_STATE_WAIT:
		return 0;
	case GROUP_STATE_RECIPIENT:
		return install_stop(r, true) ?: install_start(r, peer);
	case GROUP_STATE_NONE:
	case GROUP_STATE_KEEP:
		/* R3: the kernel knows nothing about the disks. */
		return install_stop(r, true) ?: recover_close(r);
	}
	return REJOIN;
}

static void on_event(void *arg, const struct group_event *ev,
		     const uint8_t *hint)
{
	struct rsm *r = arg;

	r->dirty = true;
	if (ev->type == GROUP_EV_STATE) {
		rsm_check(r, take_state_event(r, ev, hint));
		return;
	}
	r->suspended = ev->type == GROUP_EV_SUSPENDED;
	/* R3. A new socket has a current hint, and no state that the kernel would resume. */
	if (!r->suspended && ev->resumed == GROUP_RESUMED_REJOINED)
		rsm_check(r, REJOIN);
}

static void on_flush(void *arg, bool empty)
{
	rsm_settle(arg, 0);
}

static void on_closed(void *arg, int err)
{
	rsm_check(arg, err == -ECONNRESET ? REJOIN : err);
}

static const struct kit_sock_ops sock_ops = {
	.view = on_view,
	.event = on_event,
	.message = on_message,
	.flush = on_flush,
	.closed = on_closed,
};

static int join(struct rsm *r)
{
	const uint64_t hint[] = { htobe64(r->disk.id), htobe64(r->disk.term),
				  htobe64(r->disk.index) };
	struct kit_sock_config config = {
		.group = r->group.name,
		.type = r->group.type,
		.label = r->name,
		.owner_joins = true,
		.props = { .slow_ms = SLOW_MS,
			   .slow_policy = GROUP_SLOW_EVICT,
			   .state_bytes = STATE_BYTES },
		.state.flags = GROUP_XFER_DONATE | GROUP_XFER_FORCE,
	};
	int err = kit_check_quorum(r->loop);

	memcpy(config.state.hint, hint, sizeof(hint));
	kit_timer_start(r->loop, &r->tick, TICK_MS);
	r->view = (struct group_view_id){};
	r->dirty = true;
	return err ?: kit_open(r->loop, &config, &sock_ops, r, &r->sock);
}

static void rejoin_timer(struct kit_timer *timer)
{
	struct rsm *r = container_of(timer, struct rsm, rejoin);

	rsm_check(r, join(r));
}

static void tick_timer(struct kit_timer *timer)
{
	struct rsm *r = container_of(timer, struct rsm, tick);

	r->dirty = true;
	calls_expire(r, false);
	install_tick(r);
	kit_timer_start(r->loop, &r->tick, TICK_MS);
	rsm_settle(r, ack_tick(r));
}

/* ---- the interface ---- */

static int configure(struct rsm *r, const struct gsock_replica_config *config)
{
	char host[DB_HOST_MAX + 1];
	const char *name = config->name ?: host;
	int err;

	if (!config->store || !config->dir || !*config->dir ||
	    config->flags &
		    ~(GSOCK_REPLICA_WAIT_ALL | GSOCK_REPLICA_FORCE_REPLAY))
		return kit_fail(
			r->loop, -EINVAL,
			"a replica needs a store, a directory and valid flags");
	err = kit_store_group(r->loop, config->store, r->ops->type, &r->group);
	if (err)
		return err;
	db_host_name(host);
	if (!roster_valid_name(name, strlen(name)))
		return kit_fail(r->loop, -EINVAL,
				"'%s' cannot name a replica: use 1 to %d "
				"letters, digits and characters of '._-'",
				name, REPLICA_NAME_MAX);
	strcpy(r->name, name);
	strcpy(r->store, config->store);
	r->retain = config->retain ?: RETAIN_DEFAULT;
	r->flags = config->flags;
	return 0;
}

int rsm_new(struct gsock_loop *loop, const struct gsock_replica_config *config,
	    const struct rsm_ops *ops, void *arg, struct rsm **rsm)
{
	struct rsm *r = calloc(1, sizeof(*r));
	int err;

	*rsm = r;
	if (!r)
		return kit_fail(loop, -ENOMEM, "out of memory");
	r->loop = loop;
	r->ops = ops;
	r->arg = arg;
	r->stamp_fd = -1;
	r->rejoin.fn = rejoin_timer;
	r->tick.fn = tick_timer;
	r->patient.fn = recover_timer;
	r->lazy.fn = ack_timer;
	err = configure(r, config) ?: log_open(r, config->dir) ?: join(r);
	if (err) {
		rsm_free(r);
		*rsm = NULL;
	} else {
		admin_why(r, r->why);
	}
	return err;
}

void rsm_free(struct rsm *r)
{
	int i;

	if (!r)
		return;
	disconnect(r);
	for (i = 0; i < SQL_COUNT; i++)
		sqlite3_finalize(r->sql[i]);
	db_close(&r->db);
	db_stamp_close(r->stamp_fd);
	free(r->result.data);
	free(r->replies.data);
	free(r);
}

int rsm_submit(struct rsm *r, const void *data, size_t len)
{
	if (len > GSOCK_CALL_MAX)
		return -EMSGSIZE;
	if (!rsm_serving(r) || rsm_propose(r, ENTRY_SUBMITTED, data, len))
		return -EAGAIN;
	return 0;
}

const char *rsm_why(const struct rsm *r)
{
	return r->why;
}

bool rsm_serving(const struct rsm *r)
{
	return r->phase == SERVING && !r->suspended;
}

uint64_t rsm_index(const struct rsm *r)
{
	return r->disk.index;
}

uint64_t rsm_first(const struct rsm *r)
{
	return r->first;
}

uint64_t rsm_durable(const struct rsm *r)
{
	return r->disk.durable;
}

uint64_t rsm_store(const struct rsm *r)
{
	return r->disk.id;
}

uint64_t rsm_received(const struct rsm *r)
{
	return r->received;
}
