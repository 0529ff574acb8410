// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A participant of two-phase commit (Gray 1978) and three-phase commit (Skeen 1981).
 * "Atomic commit" in kmod/docs/toolkit.rst has the rules C1 to C8.
 *
 *	PREPARING --> PREPARED --> PRECOMMITTED --> COMMITTING --> COMMITTED
 *	    '------------'--------------'---------> ABORTING ----> ABORTED
 *
 * A participant writes each state to its disk, and then multicasts it. That one message
 * is the vote, the pre-commit, its acknowledgment, the decision and the inquiry.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include "commit/disk.h"
#include "port/sized.h"

#define TIMEOUT_MS 30000
/* The pause before a hook that has failed is repeated. */
#define RETRY_MS 1000
#define TEXT_SIZE (GSOCK_COMMIT_TEXT_MAX + 1)
/* A set of participants has a bit for each entry of gsock_commit.txn. */
#define FIRST UINT64_C(1)
/* Multiples of this number are far apart (Knuth, TAOCP 6.4). */
#define GOLDEN_RATIO UINT64_C(0x9e3779b97f4a7c15)

/**
 * struct gsock_commit - a participant
 * @loop: the loop
 * @config: the settings; its strings are valid only in gsock_commit_serve()
 * @name: the name of this participant
 * @listed: the names of @config.participants, without addresses and disks
 * @sock: the socket; NULL after an error
 * @disk: the database
 * @view: the members
 * @members: entries in @view
 * @addr: the address of this member
 * @next_serial: the serial of the next request, which is the same at all members
 * @request: the message that began the latest transaction
 * @txn: the same, decoded
 * @serial: the serial of that transaction
 * @state: the state of that transaction, as on the disk
 * @self: this participant, as a set
 * @intact: the participants that have been members without a break since @request;
 *	empty unless this participant is one of them
 * @voted: the participants that have reported PREPARED
 * @acked: the participants that have reported PRECOMMITTED
 * @blocked: the participants that have reported in this view that they are blocked
 * @running: the state whose hook has not ended, or 0
 * @failure: why the hook of @state has last failed, or ""
 * @conflict: the status of a member that has decided otherwise; void once it has left
 * @work: starts a hook
 * @deadline: pending until the votes are late
 * @error: the error that has stopped the participant, or 0
 * @error_text: describes @error
 */
struct gsock_commit {
	struct gsock_loop *loop;
	struct gsock_commit_config config;
	char name[GSOCK_COMMIT_NAME_MAX + 1];
	struct commit_msg listed;
	struct kit_sock *sock;
	struct commit_disk disk;
	struct kit_addr *view;
	unsigned int members;
	struct kit_addr addr;
	uint64_t next_serial;
	struct wbuf request;
	struct commit_msg txn;
	uint64_t serial;
	int state;
	uint64_t self;
	uint64_t intact;
	uint64_t voted;
	uint64_t acked;
	uint64_t blocked;
	int running;
	char failure[TEXT_SIZE];
	struct commit_peer conflict;
	struct kit_timer work;
	struct kit_timer deadline;
	int error;
	char error_text[2 * TEXT_SIZE];
};

/* Leave the group, which the others cannot tell from a crash. */
static void stop(void *arg, int err)
{
	struct gsock_commit *c = arg;

	c->error = err;
	snprintf(c->error_text, sizeof(c->error_text), "%s",
		 gsock_loop_error(c->loop));
	c->state = GSOCK_COMMIT_UNKNOWN;
	kit_close(c->sock);
	c->sock = NULL;
}

/* ---- sets of participants ---- */

static uint64_t everyone(const struct commit_msg *m)
{
	return m->count ? UINT64_MAX >> (64 - m->count) : 0;
}

static uint64_t lowest(uint64_t set)
{
	return set & -set;
}

static uint64_t with_disk(const struct commit_msg *m, uint64_t disk)
{
	uint64_t set = 0;
	unsigned int i;

	for (i = 0; i < m->count; i++)
		set |= (uint64_t)(m->peer[i].disk == disk) << i;
	return set;
}

static uint64_t with_addr(const struct commit_msg *m, struct kit_addr addr)
{
	uint64_t set = 0;
	unsigned int i;

	for (i = 0; i < m->count; i++)
		set |= (uint64_t)kit_addr_equal(m->peer[i].addr, addr) << i;
	return set;
}

static uint64_t with_name(const struct commit_msg *m, const char *name)
{
	uint64_t set = 0;
	unsigned int i;

	for (i = 0; i < m->count; i++)
		set |= (uint64_t)!strcmp(m->peer[i].status.name, name) << i;
	return set;
}

static bool is_member(const struct gsock_commit *c, struct kit_addr addr)
{
	unsigned int i;

	for (i = 0; i < c->members; i++)
		if (kit_addr_equal(c->view[i], addr))
			return true;
	return false;
}

static uint64_t in_view(const struct gsock_commit *c,
			const struct commit_msg *m)
{
	uint64_t set = 0;
	unsigned int i;

	for (i = 0; i < c->members; i++)
		set |= lowest(with_addr(m, c->view[i]));
	return set;
}

/* Return whether @m lists each member of the view once, and nobody else. */
static bool lists_view(const struct gsock_commit *c, const struct commit_msg *m)
{
	return m->count == c->members && in_view(c, m) == everyone(m);
}

/* Write @prefix and the names of those in @m that are in @set to @text; return @text. */
static char *names(char *text, const char *prefix, const struct commit_msg *m,
		   uint64_t set)
{
	int n = 0;

	for (; set && n < TEXT_SIZE; set &= set - 1, prefix = ", ")
		n += snprintf(text + n, TEXT_SIZE - n, "%s%s", prefix,
			      m->peer[__builtin_ctzll(set)].status.name);
	return text;
}

/* ---- status ---- */

static bool two_phase(const struct gsock_commit *c)
{
	return c->txn.type == GSOCK_COMMIT_RUN_TWO_PHASE;
}

static bool in_doubt(const struct gsock_commit *c)
{
	return c->state == GSOCK_COMMIT_PREPARED ||
	       c->state == GSOCK_COMMIT_PRECOMMITTED;
}

/* Return the participants whose disks suffice to decide when no coordinator is intact. */
static uint64_t needed(const struct gsock_commit *c)
{
	return two_phase(c) ? FIRST : everyone(&c->txn);
}

/* Return the intact coordinator, or the empty set (C1, C2). */
static uint64_t coordinator(const struct gsock_commit *c)
{
	return two_phase(c) ? c->intact & FIRST : lowest(c->intact);
}

/* Return the participants that this one, which is in doubt, has to hear from. */
static uint64_t awaited(const struct gsock_commit *c)
{
	if (!coordinator(c))
		return (needed(c) & ~c->blocked & ~c->self) ?: FIRST;
	if (coordinator(c) != c->self)
		return coordinator(c);
	return c->intact &
	       ~(c->state == GSOCK_COMMIT_PREPARED ? c->voted : c->acked);
}

static bool is_current(const struct gsock_commit *c,
		       const struct commit_peer *p)
{
	return p->status.id == c->txn.id && p->serial == c->serial;
}

/* C8: if a member has decided otherwise, say so in @text and return true. */
static bool in_conflict(const struct gsock_commit *c, char *text)
{
	const struct gsock_commit_status *s = &c->conflict.status;

	if (!is_member(c, c->conflict.addr))
		return false;
	snprintf(text, TEXT_SIZE,
		 "conflict: %s has %s %016" PRIx64
		 ": repair the hosts that are "
		 "wrong, and restart them with an empty directory",
		 s->name,
		 commit_is_committed(s->state) ? "committed" : "not committed",
		 s->id);
	return true;
}

/*
 * Send this participant's status of transaction @id with @serial, or with any if that is
 * 0. A @refusal replaces the text, and unless @dest declines a query, also says that the
 * transaction is aborted.
 */
static void tell(struct gsock_commit *c, const struct kit_dest *dest,
		 uint64_t id, uint64_t serial, const char *refusal)
{
	struct commit_msg m = { .type = COMMIT_STATUS, .count = 1 };
	struct gsock_commit_status *s = &m.peer->status;
	int err;

	if (c->error)
		return;
	m.peer->disk = c->disk.id;
	m.peer->serial = serial;
	strcpy(s->name, c->name);
	s->id = id;
	err = commit_disk_get(&c->disk, m.peer);
	if (err)
		return stop(c, err);
	if (refusal && !dest->reply.reason)
		s->state = GSOCK_COMMIT_ABORTED;
	if (is_current(c, m.peer) && in_doubt(c)) {
		s->blocked = !coordinator(c);
		names(s->text, "waits for ", &c->txn, awaited(c));
	} else if (is_current(c, m.peer) && !in_conflict(c, s->text) &&
		   *c->failure) {
		strcpy(s->text, c->failure);
	}
	if (refusal)
		snprintf(s->text, sizeof(s->text), "%s", refusal);
	/* The destination of a unicast may have left, and asks again if it has not. */
	err = commit_send(c->sock, dest, &m);
	if (err && err != -EHOSTUNREACH && !dest->reply.id)
		stop(c,
		     kit_fail(c->loop, err, "cannot send: %s", strerror(-err)));
}

static void announce(struct gsock_commit *c)
{
	struct kit_dest all = { .order = GROUP_ORDER_SAFE };

	tell(c, &all, c->txn.id, c->serial, NULL);
}

/* ---- the protocol ---- */

/* Change the state: first on the disk, then for the others and the hooks (C4). */
static void enter(struct gsock_commit *c, int state, const char *reason)
{
	int err = commit_disk_set(&c->disk, c->txn.id, state, reason);

	if (err)
		return stop(c, err);
	c->state = state;
	*c->failure = 0;
	kit_timer_start(c->loop, &c->work, 0);
	if (!commit_is_idle(state))
		announce(c);
}

static void decide(struct gsock_commit *c, bool commit, const char *reason)
{
	enter(c, commit ? GSOCK_COMMIT_COMMITTING : GSOCK_COMMIT_ABORTING,
	      reason);
}

/* Take the step that this participant may take on its own authority, if there is one. */
static void advance(struct gsock_commit *c)
{
	uint64_t all = everyone(&c->txn);
	bool voting = c->state == GSOCK_COMMIT_PREPARING;
	/* C3: without an intact participant, it takes all the disks that are needed. */
	bool recovers = c->self == FIRST && !c->intact &&
			!(needed(c) & ~c->blocked & ~c->self);
	char text[TEXT_SIZE];

	if (!voting &&
	    !(in_doubt(c) && (coordinator(c) == c->self || recovers)))
		return;
	if (c->state == GSOCK_COMMIT_PRECOMMITTED) {
		if (!(c->intact & ~c->acked))
			decide(c, true, NULL);
	} else if (!c->intact) {
		decide(c, false, "restarted, or was cut off");
	} else if (c->intact != all) {
		/* C2: an earlier coordinator may have aborted, whatever the votes are. */
		decide(c, false,
		       names(text, "lost ", &c->txn, all & ~c->intact));
	} else if (c->voted == all) {
		enter(c,
		      two_phase(c) ? GSOCK_COMMIT_COMMITTING :
				     GSOCK_COMMIT_PRECOMMITTED,
		      NULL);
	} else if (!c->deadline.pending) {
		decide(c, false,
		       names(text, "no vote in time from ", &c->txn,
			     voting ? c->self : all & ~c->voted));
	}
}

/* Adopt the outcome that @p knows. C5: only an original disk can know of an abort. */
static void learn(struct gsock_commit *c, const struct commit_peer *p)
{
	bool original = with_disk(&c->txn, p->disk) ||
			with_addr(&c->txn, p->addr) & c->intact;
	int state = p->status.state;

	if (!original ||
	    !(commit_is_decided(state) || state == GSOCK_COMMIT_UNKNOWN))
		return;
	if (!commit_is_decided(c->state))
		decide(c, commit_is_committed(state), NULL);
	else if (commit_is_committed(state) != commit_is_committed(c->state))
		c->conflict = *p;
}

/* Reply to the multicast of a member, unless this participant can only agree. */
static void inform(struct gsock_commit *c, const struct commit_peer *p)
{
	struct kit_dest back = { .to = &p->addr, .order = GROUP_ORDER_FIFO };

	if (!is_current(c, p) || (commit_is_decided(c->state) &&
				  !commit_is_decided(p->status.state)))
		tell(c, &back, p->status.id, p->serial, NULL);
}

/* @p is about the current transaction. */
static void on_status(struct gsock_commit *c, const struct commit_peer *p)
{
	uint64_t from = with_disk(&c->txn, p->disk);
	int state = p->status.state;

	if (p->status.blocked)
		c->blocked |= from;
	if (state == GSOCK_COMMIT_PREPARED)
		c->voted |= from;
	/* C3: a coordinator that was cut off may send its pre-commit when it returns. */
	if (state == GSOCK_COMMIT_PRECOMMITTED && from & c->intact) {
		c->acked |= from;
		if (c->state == GSOCK_COMMIT_PREPARED)
			enter(c, GSOCK_COMMIT_PRECOMMITTED, NULL);
	}
	if (!c->error)
		learn(c, p);
	advance(c);
}

/* ---- requests; each returns the reason for a refusal, or NULL ---- */

static const char *check_list(const struct gsock_commit *c,
			      const struct commit_msg *m, char *text)
{
	uint64_t self = with_addr(m, c->addr), known = 0, present = 0, set;
	unsigned int i;

	if (with_disk(m, c->disk.id) != self || !(with_name(m, c->name) & self))
		return "another participant has a copy of this one's directory";
	for (i = 0; i < c->listed.count; i++) {
		set = with_name(m, c->listed.peer[i].status.name);
		if (set != lowest(set))
			return names(text, "two participants are named ", m,
				     lowest(set));
		known |= set;
		present |= (uint64_t)(set != 0) << i;
	}
	if (present != everyone(&c->listed))
		return names(text, "not running: ", &c->listed,
			     everyone(&c->listed) & ~present);
	if (known != everyone(m))
		return names(text, "not in the list of participants: ", m,
			     everyone(m) & ~known);
	return NULL;
}

/* Make the transaction of @c->request the current one. */
static bool load_request(struct gsock_commit *c)
{
	if (!commit_decode(&c->txn, c->request.data, c->request.len))
		return false;
	c->self = with_disk(&c->txn, c->disk.id);
	return c->self;
}

static const char *begin(struct gsock_commit *c, const struct kit_msg *msg,
			 const struct commit_msg *m, char *text)
{
	struct commit_peer known = { .status.id = m->id };
	const char *refusal = in_conflict(c, text) ? text :
						     check_list(c, m, text);
	struct wbuf request = {};
	int err = commit_disk_get(&c->disk, &known);

	if (err)
		stop(c, err);
	/* A refusal would contradict the record of an id that was used before. */
	if (err || known.status.state != GSOCK_COMMIT_UNKNOWN)
		return NULL;
	if (refusal)
		return refusal;
	put_bytes(&request, msg->data, msg->len);
	if (request.failed)
		return "out of memory";
	if (commit_disk_begin(&c->disk, m, c->next_serial,
			      rbuf_of(msg->data, msg->len))) {
		free(request.data);
		snprintf(text, TEXT_SIZE, "%s", gsock_loop_error(c->loop));
		return text;
	}
	free(c->request.data);
	c->request = request;
	load_request(c);
	c->serial = c->next_serial;
	c->state = GSOCK_COMMIT_PREPARING;
	c->intact = everyone(m);
	c->voted = c->acked = c->blocked = 0;
	kit_timer_start(c->loop, &c->work, 0);
	kit_timer_start(c->loop, &c->deadline,
			c->config.timeout_ms ?: TIMEOUT_MS);
	return NULL;
}

/* C6: @m has what all members have just said about the transaction. */
static const char *force(struct gsock_commit *c, const struct kit_msg *msg,
			 const struct commit_msg *m)
{
	struct group_identity client, own;
	uint64_t present = 0, blocked = 0;
	const struct commit_peer *p;

	if (m->id != c->txn.id || !in_doubt(c))
		return NULL;
	if (kit_identity(c->sock, msg->from, &client) ||
	    kit_identity(c->sock, c->addr, &own) ||
	    (client.uid && client.uid != own.uid))
		return "only root and the user of the participants may force "
		       "an outcome";
	if (!lists_view(c, m))
		return "a participant has just started or stopped; try again";
	for (p = m->peer; p < m->peer + m->count; p++) {
		present |= with_disk(&c->txn, p->disk);
		blocked |= p->status.blocked ? with_disk(&c->txn, p->disk) : 0;
	}
	if (present != blocked || !(needed(c) & ~present))
		return "the transaction is not blocked";
	decide(c, m->type == GSOCK_COMMIT_FORCE_COMMIT, "forced");
	return NULL;
}

/* ---- callbacks ---- */

static void on_message(void *arg, const struct kit_msg *msg)
{
	struct kit_dest reply = { .to = &msg->from,
				  .order = GROUP_ORDER_FIFO,
				  .reply.id = msg->query };
	struct gsock_commit *c = arg;
	const char *refusal = NULL;
	char text[TEXT_SIZE];
	struct commit_msg m;
	bool valid = commit_decode(&m, msg->data, msg->len);

	if (valid && m.type == COMMIT_STATUS && is_member(c, msg->from)) {
		m.peer->addr = msg->from;
		if (msg->safe)
			inform(c, m.peer);
		if (is_current(c, m.peer))
			on_status(c, m.peer);
		return;
	}
	if (!msg->query)
		return;
	/* A request that only some participants receive would split them. */
	if (!valid || !msg->safe || m.type == COMMIT_STATUS) {
		kit_reply(c->sock, msg->from, msg->query, true, NULL, 0);
		return;
	}
	if (m.type >= GSOCK_COMMIT_FORCE_COMMIT) {
		refusal = force(c, msg, &m);
		reply.reply.reason = refusal ? GROUP_REASON_DECLINED : 0;
	} else if (commit_is_run(m.type)) {
		c->next_serial++;
		/* The survey is out of date, and the client starts again. */
		if (!commit_is_idle(c->state) || !lists_view(c, &m))
			reply.reply.reason = GROUP_REASON_DECLINED;
		else
			refusal = begin(c, msg, &m, text);
	}
	tell(c, &reply, m.id ?: c->txn.id, 0, refusal);
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct gsock_commit *c = arg;
	unsigned int i;

	free(c->view);
	c->view = calloc(ev->members, sizeof(*c->view));
	c->members = c->view ? ev->members : 0;
	if (!c->members)
		return stop(c, kit_fail(c->loop, -ENOMEM, "out of memory"));
	for (i = 0; i < c->members; i++)
		c->view[i] = kit_addr_of(&members[i]);
	c->addr = c->view[ev->rank];
	/* C7: no client can reach the serials of another view by counting. */
	c->next_serial =
		(ev->view.epoch * GOLDEN_RATIO + ev->view.seq) * GOLDEN_RATIO;
	c->intact &= in_view(c, &c->txn);
	if (!(c->intact & c->self))
		c->intact = 0;
	c->blocked = 0;
	advance(c);
	if (c->state != GSOCK_COMMIT_UNKNOWN)
		announce(c);
}

static void on_event(void *arg, const struct group_event *ev,
		     const uint8_t *hint)
{
	struct gsock_commit *c = arg;

	/* C3: the member has missed messages, even if it keeps its address. */
	if (ev->type == GROUP_EV_RESUMED &&
	    ev->resumed == GROUP_RESUMED_REJOINED)
		c->intact = 0;
}

static void on_work(struct kit_timer *timer)
{
	struct gsock_commit *c = container_of(timer, struct gsock_commit, work);

	advance(c);
	if (c->running || in_doubt(c) || commit_is_idle(c->state))
		return;
	c->running = c->state;
	c->config.hook(c->config.arg, c->state, c->txn.id, c->txn.data.data,
		       c->txn.data.len);
}

static void on_deadline(struct kit_timer *timer)
{
	struct gsock_commit *c =
		container_of(timer, struct gsock_commit, deadline);

	advance(c);
	if (c->running == GSOCK_COMMIT_PREPARING && c->config.cancel)
		c->config.cancel(c->config.arg);
}

/* ---- the interface ---- */

void gsock_commit_done(struct gsock_commit *c, const char *error)
{
	bool current = c->running && c->running == c->state;

	c->running = 0;
	if (!current) {
		kit_timer_start(c->loop, &c->work, 0);
	} else if (!error) {
		enter(c, c->state + 1, NULL);
	} else if (c->state == GSOCK_COMMIT_PREPARING) {
		decide(c, false, error);
	} else {
		snprintf(c->failure, sizeof(c->failure), "%s", error);
		kit_timer_start(c->loop, &c->work, RETRY_MS);
	}
}

/* Take this participant's name and the list of all from the settings. */
static int parse_names(struct gsock_commit *c)
{
	const char *list = c->config.participants;
	char name[2 * GSOCK_COMMIT_NAME_MAX];
	struct commit_msg *m = &c->listed;
	size_t len;

	do {
		len = strcspn(list, ",");
		snprintf(name, sizeof(name), "%.*s", (int)len, list);
		if (commit_check_name(c->loop, name, GSOCK_COMMIT_NAME_MAX))
			return -EINVAL;
		if (m->count == ARRAY_SIZE(m->peer))
			return kit_fail(c->loop, -EINVAL,
					"there are more than %u participants",
					m->count);
		strcpy(m->peer[m->count++].status.name, name);
		list += len;
	} while (*list++);
	db_host_name(name);
	if (!with_name(m, c->config.name ?: name))
		return kit_fail(c->loop, -EINVAL,
				"'%s' is not in the list of participants: add "
				"it, or choose another name",
				c->config.name ?: name);
	c->config.name = strcpy(c->name, c->config.name ?: name);
	return 0;
}

static int load(struct gsock_commit *c)
{
	int err = commit_disk_open(&c->disk, c->loop, &c->config, &c->request);
	struct commit_peer own = {};

	if (err || !c->request.len)
		return err;
	if (load_request(c)) {
		own.status.id = c->txn.id;
		err = commit_disk_get(&c->disk, &own);
	}
	c->serial = own.serial;
	c->state = own.status.state;
	if (!err && c->state == GSOCK_COMMIT_UNKNOWN)
		return kit_fail(c->loop, -EUCLEAN, "%s: the file is corrupt",
				c->disk.db.path);
	return err;
}

int gsock_commit_serve(struct gsock_commit **commit, struct gsock_loop *loop,
		       const struct gsock_commit_config *given)
{
	static const struct kit_sock_ops ops = { .view = on_view,
						 .event = on_event,
						 .message = on_message,
						 .closed = stop };
	struct gsock_commit_config config;
	struct gsock_commit *c;
	int err;

	err = kit_copy_sized(loop, "gsock_commit_config", &config,
			     sizeof(config), given);
	if (err)
		return err;
	if (!config.group || !config.dir || !config.participants ||
	    !config.hook || config.timeout_ms < 0)
		return kit_fail(loop, -EINVAL,
				"a setting is missing or invalid");
	c = calloc(1, sizeof(*c));
	if (!c)
		return kit_fail(loop, -ENOMEM, "out of memory");
	c->loop = loop;
	c->config = config;
	c->work.fn = on_work;
	c->deadline.fn = on_deadline;
	err = parse_names(c);
	err = err ?: commit_check_name(loop, config.group, COMMIT_GROUP_MAX);
	err = err ?: kit_check_quorum(loop);
	err = err ?: load(c);
	err = err ?: commit_open(loop, config.group, &ops, c, &c->sock);
	if (err) {
		gsock_commit_free(c);
		return err;
	}
	kit_timer_start(loop, &c->work, 0);
	*commit = c;
	return 0;
}

int gsock_commit_error(const struct gsock_commit *c)
{
	return c->error ? kit_fail(c->loop, c->error, "%s", c->error_text) : 0;
}

void gsock_commit_free(struct gsock_commit *c)
{
	if (!c)
		return;
	kit_timer_stop(c->loop, &c->work);
	kit_timer_stop(c->loop, &c->deadline);
	kit_close(c->sock);
	db_close(&c->disk.db);
	free(c->view);
	free(c->request.data);
	free(c);
}
