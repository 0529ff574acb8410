// SPDX-License-Identifier: GPL-2.0
/*
 * Reports what applications see to the history checker, writes it to the
 * history file if requested, and checks what histories cannot express. The
 * checker gets no line numbers, since the trace has the time of each event.
 */
#define _GNU_SOURCE /* strerrorname_np() */
#include <stdarg.h>
#include "base/node.h"
#include "checker.h"
#include "sim.h"
#include "history.h"
#include "check/view_diff.h"

/* A member or client. The entry outlives its socket. */
struct sim_member {
	struct sim_member *next;
	struct checker_member *m;
	struct sim_node *node;
	u32 group;
	u32 port;
	u64 inc;		/* node incarnation in its last view */
	bool out;
	bool suspended;
	struct gpe_vid first;	/* the first view that it has read */
	u64 position;		/* of its last message in this view, or 0 */
	u64 extra;		/* sum of gpe_msg_info.extra in this view */
	struct sim_tracker each; /* reads every view */
	struct sim_tracker some; /* skips some views */
	char name[24];
};

/* The position at which the first member of a group received a node view event. */
struct sim_place {
	u64 epoch;
	u32 group;
	struct gpe_vid vid;
	u64 position;
};

enum { PLACES = 512 };

/* @ended: the run is over, so further events of members are ignored */
struct sim_check {
	struct checker *checker;
	struct sim_member *members;
	struct sim_place place[PLACES];	/* ring of the latest */
	u32 n_places;
	bool ended;
};

static const char *const levels[] = {
	[GPE_FIFO] = "fifo", "causal", "total", "safe"
};

/* Write an event of @m to the history. @fmt formats additional fields. */
static void note(const struct sim_member *m, const char *event,
		 const char *fmt, ...) __attribute__((format(printf, 3, 4)));

static void note(const struct sim_member *m, const char *event,
		 const char *fmt, ...)
{
	char more[400];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(more, sizeof(more), fmt, ap);
	va_end(ap);
	sim_hist("{\"e\":\"%s\",\"m\":\"%s\"%s}", event, m->name, more);
}

/* Without a history, skip the costly evaluation of the arguments. */
#define note(...) (sim_hist_active() ? note(__VA_ARGS__) : (void)0)

static const char *addr_text(const struct gpe_addr *addr)
{
	static char buf[4][48];
	static u32 next;
	char *text = buf[next++ % 4];

	snprintf(text, sizeof(buf[0]), "%u:%llx:%u", addr->node, addr->inc,
		 addr->port);
	return text;
}

static void report(void *ctx, const struct checker_report *r)
{
	(void)ctx;
	sim_violation(r->property, "%s", r->text);
}

static const struct checker_ops ops = { .report = report };

void check_init(void)
{
	S.check = calloc(1, sizeof(*S.check));
	if (!S.check)
		abort();
	S.check->checker = checker_new(&ops, NULL);
	sim_hist_start();
}

void check_free(void)
{
	struct sim_member *m;

	sim_hist_stop();
	checker_free(S.check->checker);
	while ((m = S.check->members)) {
		S.check->members = m->next;
		sim_tracker_free(&m->each);
		sim_tracker_free(&m->some);
		free(m);
	}
	free(S.check);
	S.check = NULL;
}

static struct checker_vid vid_of(const struct gpe_vid *vid)
{
	return (struct checker_vid){ vid->epoch, vid->seq };
}

static struct checker_addr addr_of(const struct gpe_addr *addr)
{
	return (struct checker_addr){ addr->inc, addr->node, addr->port };
}

struct sim_member *check_join(const struct sim_sock *s)
{
	struct sim_member *m = calloc(1, sizeof(*m));

	if (!m)
		abort();
	m->node = s->node;
	m->group = s->group;
	m->port = s->base.port;
	snprintf(m->name, sizeof(m->name), "n%u-%u", s->node->index + 1,
		 s->base.port);
	m->m = checker_join(S.check->checker, s->group, m->name);
	m->next = S.check->members;
	S.check->members = m;
	note(m, "join", ",\"g\":\"group%u\"", m->group);
	return m;
}

void check_send(struct sim_member *m, u64 id, const struct gpe_ev_submit *sub)
{
	struct checker_send send = {
		.len = sub->len,
		.unicast = sub->unicast,
		.level = (enum checker_level)sub->level,
	};

	if (sub->unicast)
		send.dst = addr_of(&sub->dst);
	checker_send(S.check->checker, m->m, id, &send);
	sim_hist_attempt();
	note(m, "send",
	     ",\"g\":\"group%u\",\"id\":\"%llu\",\"order\":\"%s\",\"len\":%u%s%"
	     "s%s",
	     m->group, id, levels[sub->level], sub->len,
	     sub->unicast ? ",\"to\":\"" : "",
	     sub->unicast ? addr_text(&sub->dst) : "",
	     sub->unicast ? "\"" : "");
}

void check_sent(struct sim_member *m, u64 id, const struct gpe_ev_submit *sub)
{
	if (sub->ret == -EAGAIN) {
		sim_hist_retract();
	} else if (sub->ret) {
		note(m, "refused", ",\"id\":\"%llu\",\"errno\":\"%s\"", id,
		     strerrorname_np(-sub->ret));
	} else {
		note(m, "sent", ",\"id\":\"%llu\",\"view\":\"%llu.%llu\"", id,
		     sub->vid.epoch, sub->vid.seq);
	}
	if (sub->ret)
		checker_refused(S.check->checker, id, false);
	else
		checker_sent(S.check->checker, id, vid_of(&sub->vid));
}

/* Format a list of addresses as JSON strings. The caller frees the result. */
static char *list_text(const struct checker_addr *addr, u32 n)
{
	char *list = calloc(n + 1, 64);
	u32 i, at = 0;

	if (!list)
		abort();
	for (i = 0; i < n; i++)
		at += sprintf(list + at, "%s\"%u:%llx:%u\"", i ? "," : "",
			      addr[i].node, addr[i].inc, addr[i].port);
	return list;
}

static void note_view(const struct sim_member *m, const struct gpe_addr *self,
		      const struct checker_view_line *line)
{
	char *members, *joined, *left;

	if (!sim_hist_active())
		return;
	members = list_text(line->m, line->n);
	joined = list_text(line->joined, line->n_joined);
	left = list_text(line->left, line->n_left);
	sim_hist("{\"e\":\"view\",\"m\":\"%s\",\"g\":\"group%u\",\"view\":\"%llu.%llu\",\"self\":\"%s\",\"members\":[%s],\"joined\":[%s],\"left\":[%s]}",
		 m->name, m->group, line->vid.epoch, line->vid.seq,
		 addr_text(self), members, joined, left);
	free(members);
	free(joined);
	free(left);
}

/* Pass a view to both trackers of @m; one of them skips two views out of three. */
static void track(struct sim_member *m, const struct gpe_view *v)
{
	m->each.rejoined |= m->suspended;
	m->some.rejoined |= m->suspended;
	sim_tracker_read(&m->each, v);
	if ((v->id.epoch + 7 * v->id.seq + m->port) % 3)
		return;
	sim_tracker_read(&m->some, v);
	if (m->some.wrong)
		sim_violation("V1",
			      "%s has %u members by joins and leaves, not the "
			      "%u of view %llu.%llu",
			      m->name, m->some.n, v->n, v->id.epoch, v->id.seq);
}

/* Check that a RESUMED record states correctly whether a new view follows. */
void check_resume_view(const struct sim_member *m,
		       const struct gpe_quorum_rec *note)
{
	const struct gpe_vid *had = &m->each.last->id;
	bool same = had->epoch == note->vid.epoch && had->seq == note->vid.seq;

	if (same == note->new_view)
		sim_violation("V1",
			      "%s resumes in view %llu.%llu after %llu.%llu, "
			      "reported as %s",
			      m->name, note->vid.epoch, note->vid.seq,
			      had->epoch, had->seq,
			      note->new_view ? "a new view" : "the same view");
}

/*
 * Check that all members receive a node view event after the same number of
 * messages of their view. V2 checks that the messages are the same.
 */
void check_nodes(struct sim_member *m, const struct gpe_nodes *nodes)
{
	struct sim_place at = { .epoch = nodes->epoch, .group = m->group,
				.position = m->position };
	u32 i;

	if (!m->each.last)
		return;
	at.vid = m->each.last->id;
	for (i = 0; i < PLACES; i++) {
		const struct sim_place *p = &S.check->place[i];

		if (p->epoch != at.epoch || p->group != at.group ||
		    memcmp(&p->vid, &at.vid, sizeof(at.vid)))
			continue;
		if (p->position != at.position)
			sim_violation("node-view",
				      "%s gets node view %llu after %llu "
				      "messages, another member after %llu",
				      m->name, at.epoch, at.position,
				      p->position);
		return;
	}
	S.check->place[S.check->n_places++ % PLACES] = at;
}

static void resume(struct sim_member *m, bool missed)
{
	m->suspended = false;
	note(m, "resumed", ",\"missed\":%s", missed ? "true" : "false");
	if (!missed)
		checker_continued(S.check->checker, m->m);
	checker_resumed(S.check->checker, m->m);
}

void check_resumed(struct sim_member *m)
{
	resume(m, true);
}

void check_continued(struct sim_member *m)
{
	sim_trace_group(m->group, "%s resumes", m->name);
	resume(m, false);
}

/*
 * Check the process identity of each member of @v. The uid, which is the node's
 * index, can be verified only while that incarnation is running.
 */
static void check_idents(const struct sim_member *m, const struct gpe_view *v)
{
	struct gpe_addr self = { 0 };
	u32 i, k = 0;

	for (i = 0; i < v->n; i++) {
		const struct gpe_member *a = &v->m[i];

		if (self.inc != a->addr.inc)
			for (k = 0; k < S.n_nodes; k++) {
				if (!S.node[k].host.engine)
					continue;
				gpe_self(S.node[k].host.engine, &self);
				if (self.inc == a->addr.inc)
					break;
			}
		if (!a->ident || a->ident->pid != a->addr.port / 4 ||
		    strlen(a->ident->label) != a->addr.port / 4 % 4 ||
		    (k < S.n_nodes && a->ident->uid != k))
			sim_violation("identity",
				      "%s sees a wrong process identity for %s",
				      m->name, addr_text(&a->addr));
	}
}

/*
 * Check that a join is marked as merged exactly if the member has been in a
 * view before. If its first view is of a later epoch than @v, it may have read
 * that view since, in another partition.
 */
static void check_merged(const struct gpe_view *v, const struct gpe_member *a)
{
	const struct sim_member *m;
	bool merged = a->reason == GPE_REASON_MERGED;

	for (m = S.check->members; m; m = m->next)
		if (a->ident && m->node->index == a->ident->uid &&
		    m->port == a->addr.port)
			break;
	if (!m)
		return;
	if (merged ? !m->first.epoch || m->first.epoch == v->id.epoch :
		     m->first.epoch && m->first.epoch < v->id.epoch)
		sim_violation("identity", "%s joins in view %llu.%llu as %s",
			      m->name, v->id.epoch, v->id.seq,
			      merged ? "merged" : "new");
}

void check_view(struct sim_member *m, const struct gpe_view *v)
{
	struct checker_view_line line = { .vid = vid_of(&v->id),
					  .n = v->n,
					  .has_diff = true };
	struct checker_addr *list;
	struct gpe_addr self;
	u32 i, n_changes;

	sim_trace_group(m->group, "%s of group %u: view %llu.%llu, %u members",
			m->name, m->group, v->id.epoch, v->id.seq, v->n);
	check_idents(m, v);
	for (i = 0; i < v->n; i++)
		if (v->m[i].change == 1)
			check_merged(v, &v->m[i]);
	if (!m->first.epoch)
		m->first = v->id;
	m->position = 0;
	m->extra = 0;
	track(m, v);
	n_changes = m->each.n_joined + m->each.n_left;
	gpe_self(m->node->host.engine, &self);
	self.port = m->port;
	/* After a suspension, a view may repeat the same members. */
	if (!n_changes && m->inc == self.inc && !m->suspended &&
	    !xfer_enabled(m->group))
		sim_violation("V1",
			      "%s gets view %llu.%llu, which changes nothing",
			      m->name, v->id.epoch, v->id.seq);
	list = calloc(v->n + n_changes + 1, sizeof(*list));
	if (!list)
		abort();
	for (i = 0; i < v->n; i++)
		list[i] = addr_of(&v->m[i].addr);
	for (i = 0; i < n_changes; i++)
		list[v->n + i] = addr_of(&m->each.changes[i]);
	m->inc = self.inc;
	line.self = addr_of(&self);
	line.m = list;
	line.joined = list + v->n;
	line.n_joined = m->each.n_joined;
	line.left = line.joined + line.n_joined;
	line.n_left = m->each.n_left;
	/* The module reports RESUMED before the view. */
	if (m->suspended)
		check_resumed(m);
	note_view(m, &self, &line);
	checker_view(S.check->checker, m->m, &line);
	free(list);
}

/* Report the application's state at the start of view @vid. */
void check_state(struct sim_member *m, const struct gpe_vid *vid, u64 sum)
{
	/* JSON has no larger numbers. */
	sum &= BIT_ULL(53) - 1;
	note(m, "state", ",\"view\":\"%llu.%llu\",\"sum\":%llu", vid->epoch,
	     vid->seq, sum);
	checker_state(S.check->checker, m->m, vid_of(vid), sum);
}

void check_donor(struct sim_member *m, const struct gpe_vid *vid)
{
	note(m, "donor", ",\"view\":\"%llu.%llu\"", vid->epoch, vid->seq);
	checker_donor(S.check->checker, m->m, vid_of(vid));
}

/*
 * Report that a client has connected or reconnected, or that the members have
 * changed. @v is the current view at its node.
 */
void check_client(struct sim_member *m, const struct gpe_view *v)
{
	struct checker_vid vid = vid_of(&v->id);
	struct checker_addr self;
	struct gpe_addr addr;

	gpe_self(m->node->host.engine, &addr);
	addr.port = m->port;
	self = addr_of(&addr);
	/* A new address means that its node has rejoined, which it learns only now. */
	if (m->inc && m->inc != addr.inc && !m->suspended)
		check_suspended(m);
	m->inc = addr.inc;
	if (m->suspended)
		check_resumed(m);
	checker_client(S.check->checker, m->m, &self, vid);
}

/*
 * Check that a client's multicast carries the client's process identity. That can be
 * lost with the client's node, if no survivor has the log entry of its connect.
 */
void check_sender(const struct sim_member *m, const struct gpe_msg_info *info)
{
	const struct gpe_ident *ident = info->ident;

	if (!info->client || info->dst_port)
		return;
	if (ident ? ident->pid != info->sender.port / 4 :
		    gpe_addr_rank(&m->node->host.engine->ctx, &info->sender) >= 0)
		sim_violation("identity",
			      "%s sees a wrong process identity for client %s",
			      m->name, addr_text(&info->sender));
}

/* The checker takes a batch for one message. Return its position as counted there. */
static u64 checker_position(const struct sim_member *m,
			    const struct gpe_msg_info *info)
{
	return info->position ? info->position - m->extra - info->extra : 0;
}

static void note_deliver(const struct sim_member *m,
			 const struct gpe_msg_info *info, u64 id)
{
	char name[24] = "corrupt";

	if (id != U64_MAX)
		snprintf(name, sizeof(name), "%llu", id);
	note(m, "deliver",
	     ",\"g\":\"group%u\",\"id\":\"%s\",\"from\":\"%s\",\"view\":\"%llu.%llu\",\"order\":\"%s\",\"pos\":%llu,\"len\":%u,\"ok\":%s%s,\"lamport\":%llu",
	     m->group, name, addr_text(&info->sender), info->vid.epoch,
	     info->vid.seq, levels[info->level], checker_position(m, info),
	     info->len,
	     id == U64_MAX ? "false" : "true",
	     info->dst_port ? ",\"to_one\":true" : "", info->lamport);
}

/* Report a delivery. @id is U64_MAX if the payload is corrupt. */
void check_deliver(struct sim_member *m, const struct gpe_msg_info *info,
		   u64 id)
{
	struct checker_deliver d = {
		.from = addr_of(&info->sender),
		.vid = vid_of(&info->vid),
		.pos = checker_position(m, info),
		.lamport = info->lamport,
		.len = info->len,
		.ok = true,
		.level = (enum checker_level)info->level,
		.unicast = info->dst_port != 0,
		.group = m->group,
	};

	if (d.unicast && info->dst_port != m->port)
		sim_violation("V3", "message %llu for another member at %s", id,
			      m->name);
	sim_trace_group(m->group, "%s gets %llu from %u:%u", m->name, id,
			info->sender.node, info->sender.port);
	note_deliver(m, info, id);
	if (info->position)
		m->position = info->position;
	m->extra += info->extra;
	checker_deliver(S.check->checker, m->m, id < U32_MAX ? id : U32_MAX,
			&d);
}

bool check_is_suspended(const struct sim_member *m)
{
	return m->suspended;
}

bool check_is_running(const struct sim_node *n)
{
	u32 i;

	for (i = 0; i < S.n_socks; i++)
		if (n->sock[i].base.bound && n->sock[i].base.attached &&
		    !n->sock[i].base.closed && !n->sock[i].member->suspended &&
		    !dgram_enabled(n->sock[i].group))
			return true;
	return false;
}

const struct gpe_view *check_last_view(const struct sim_member *m)
{
	return m->each.last;
}

void check_suspended(struct sim_member *m)
{
	sim_trace_group(m->group, "%s suspended", m->name);
	m->suspended = true;
	S.suspended |= sim_bit(m->node->index);
	note(m, "suspended", "%s", "");
	checker_suspended(S.check->checker, m->m);
}

void check_left(struct sim_member *m)
{
	m->out = true;
	note(m, "left", "%s", "");
	checker_exit(S.check->checker, m->m, CHECKER_LEFT);
}

/* Report a crash or eviction, unless the member has left already. */
void check_gone(struct sim_member *m)
{
	if (m->out || S.check->ended)
		return;
	m->out = true;
	note(m, "crash", "%s", "");
	checker_exit(S.check->checker, m->m, CHECKER_CRASHED);
}

/*
 * Return true if epochs may be ahead of the clocks by a floor that later nodes lack.
 * check/primary.c knows the records, and checks the order where it holds even then.
 */
static bool may_lose_floors(void)
{
	return S.disks && (S.disks != U64_MAX || S.operator);
}

static void note_epoch(const struct gpe_node_info *info)
{
	char list[GPE_NODES_MAX * 40] = "", time[32] = "";
	u32 i, at = 0;

	if (!sim_hist_active())
		return;
	for (i = 0; i < info->n_nodes; i++)
		at += snprintf(list + at, sizeof(list) - at, "%s\"%u:%llx\"",
			       i ? "," : "", info->nodes[i].id,
			       info->nodes[i].inc);
	if (!S.mix.wall && !S.mix.jump && !may_lose_floors())
		snprintf(time, sizeof(time), ",\"at\":%llu", S.now);
	sim_hist("{\"e\":\"epoch\",\"n\":%u,\"inc\":\"%llx\",\"epoch\":%llu,"
		 "\"before\":%llu,\"nodes\":[%s]%s%s}",
		 info->cfg.id, info->inc, info->epoch, info->prev_epoch, list,
		 time, S.two_quorums ? ",\"quorum\":false" : "");
}

/*
 * Report a node view. With S.two_quorums, there are several lineages,
 * and epoch numbers need only be distinct.
 */
void check_epoch(const struct gpe_node_info *info)
{
	struct checker_node node[GPE_NODES_MAX];
	struct checker_epoch_line line = {
		.epoch = info->epoch,
		.prev = info->prev_epoch,
		.n = info->n_nodes,
		.node = node,
		/*
		 * If clocks jump or are rolled back, and all other nodes restart,
		 * a later epoch may have a lower number.
		 */
		.timed = !S.mix.wall && !S.mix.jump && !S.rolled_back &&
			 !may_lose_floors(),
		.no_quorum = S.two_quorums,
	};
	u32 i;

	for (i = 0; i < info->n_nodes; i++) {
		node[i].id = info->nodes[i].id;
		node[i].inc = info->nodes[i].inc;
	}
	note_epoch(info);
	checker_epoch(S.check->checker, &line);
}

/* Write an "end" event for each remaining member. */
static void note_ends(void)
{
	const struct sim_member *m;

	for (m = S.check->members; m; m = m->next)
		if (!m->out)
			note(m, "end", "%s", "");
	S.check->ended = true;
}

void check_end(void)
{
	struct sim_member *m;

	note_ends();
	for (m = S.check->members; m; m = m->next)
		if (!m->out)
			checker_still_member(S.check->checker, m->m);
	checker_finish(S.check->checker);
}

/*
 * End the history of a run that has not converged, so that build/checker can
 * show what is missing.
 */
void check_unsettled(void)
{
	note_ends();
}

/* Returns the member's group + 1, or 0 if there is no such member. */
u32 check_group(u32 node, u32 port)
{
	const struct sim_member *m;

	for (m = S.check->members; m; m = m->next)
		if (m->node->index + 1 == node && m->port == port)
			return m->group + 1;
	return 0;
}
