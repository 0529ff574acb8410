// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A client of atomic commit. It surveys the participants, sends its request together
 * with their replies, and repeats the survey until they have finished. A run first waits
 * until all are idle, and starts again with a new id if another run was faster. The
 * outcome does not depend on the client once the request has been sent.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include "commit/msg.h"

/* How long a round waits for a participant that is alive but does not reply. */
#define REPLY_TIMEOUT_MS 5000
/* The pause between two surveys grows up to this. */
#define PAUSE_MAX_MS 100

/**
 * struct gsock_commit_request - a request
 * @loop: the loop
 * @sock: the socket; NULL once the request has ended
 * @order: the request; its participants have the status that they have last reported
 * @data: the copy behind @order.data
 * @round: the number of the current query: 1 is the survey, and 2 is @order
 * @heard: a participant of @order has replied in this round
 * @busy: one of them has work left
 * @again: a run has to start again after this round
 * @waited: a run has started again
 * @pause: starts the next round
 * @deadline: ends the request
 * @result: the result; an error in it ends the request after this round
 * @text: describes that error
 */
struct gsock_commit_request {
	struct gsock_loop *loop;
	struct kit_sock *sock;
	struct commit_msg order;
	struct wbuf data;
	uint32_t round;
	bool heard;
	bool busy;
	bool again;
	bool waited;
	struct kit_timer pause;
	struct kit_timer deadline;
	struct gsock_commit_result result;
	char text[2 * GSOCK_COMMIT_TEXT_MAX];
};

#define set_error(r, err, ...)      \
	((r)->result.error = (err), \
	 snprintf((r)->text, sizeof((r)->text), __VA_ARGS__))

/* Return a status with a decision, if possible one with a reason, or NULL. */
static const struct gsock_commit_status *decision(const struct commit_msg *m)
{
	const struct gsock_commit_status *best = NULL;
	const struct commit_peer *p;

	for (p = m->peer; p < m->peer + m->count; p++)
		if (p->status.id == m->id &&
		    commit_is_decided(p->status.state) &&
		    (!best || (!*best->text && *p->status.text)))
			best = &p->status;
	return best;
}

static void finish(struct gsock_commit_request *r)
{
	const struct gsock_commit_status *s = decision(&r->order);
	bool abort = r->order.type == GSOCK_COMMIT_FORCE_ABORT;
	unsigned int i;

	if (r->order.type == GSOCK_COMMIT_SHOW)
		;
	else if (s && commit_is_committed(s->state) != abort)
		r->result.error = 0;
	else if (s && (abort || !*s->text))
		set_error(r, -ECANCELED, "%s has %s transaction %016" PRIx64,
			  s->name, abort ? "committed" : "aborted", s->id);
	else if (s)
		set_error(r, -ECANCELED, "aborted by %s: %s", s->name, s->text);
	else if (r->round > 1 && r->result.error != -EPERM)
		set_error(r, -EINPROGRESS,
			  "the outcome of transaction %016" PRIx64
			  " is unknown: see 'gsock commit show'",
			  r->order.id);
	r->result.id = r->order.id;
	r->result.count = r->order.count;
	for (i = 0; i < r->order.count; i++)
		r->result.status[i] = r->order.peer[i].status;
	kit_timer_stop(r->loop, &r->pause);
	kit_timer_stop(r->loop, &r->deadline);
	kit_close(r->sock);
	r->sock = NULL;
}

/* Turn the survey, which is about earlier transactions, into a new transaction. */
static void new_transaction(struct gsock_commit_request *r)
{
	struct commit_msg *m = &r->order;
	struct commit_peer *p;

	m->id = kit_random(r->loop) ?: 1;
	for (p = m->peer; p < m->peer + m->count; p++) {
		p->status.id = m->id;
		p->status.state = GSOCK_COMMIT_UNKNOWN;
		*p->status.text = 0;
	}
}

static void next_round(struct kit_timer *timer)
{
	struct gsock_commit_request *r =
		container_of(timer, struct gsock_commit_request, pause);
	struct commit_msg survey = { GSOCK_COMMIT_SHOW, r->order.id };
	struct kit_dest dest = {
		.order = GROUP_ORDER_SAFE,
		.query = { r->round + 1, 0, REPLY_TIMEOUT_MS },
	};
	int err;

	if (!r->round)
		r->order.count = 0;
	else if (r->round == 1 && commit_is_run(r->order.type))
		new_transaction(r);
	r->heard = false;
	r->again = false;
	r->busy = false;
	err = commit_send(r->sock, &dest, r->round == 1 ? &r->order : &survey);
	if (err) {
		set_error(r, err, "cannot send: %s", strerror(-err));
		finish(r);
	}
	r->round++;
}

static int by_name(const void *a, const void *b)
{
	const struct commit_peer *x = a, *y = b;

	return strcmp(x->status.name, y->status.name);
}

static void end_survey(struct gsock_commit_request *r)
{
	struct commit_msg *m = &r->order;

	qsort(m->peer, m->count, sizeof(*m->peer), by_name);
	if (r->result.error)
		return;
	if (!m->count)
		set_error(r, -ECONNREFUSED, "no participant has replied");
	else if (m->type >= GSOCK_COMMIT_FORCE_COMMIT && !r->busy &&
		 !decision(m))
		set_error(
			r, -ENOENT,
			"no running participant knows transaction %016" PRIx64,
			m->id);
}

static void record(struct gsock_commit_request *r, const struct kit_msg *msg,
		   struct commit_peer *from)
{
	struct commit_msg *m = &r->order;
	bool declined = msg->reply.reason == GROUP_REASON_DECLINED;
	struct commit_peer *p;

	from->addr = msg->from;
	if (r->round == 1 && m->count == ARRAY_SIZE(m->peer))
		set_error(r, -E2BIG, "there are more than %u participants",
			  m->count);
	else if (r->round == 1)
		m->peer[m->count++] = *from;
	for (p = m->peer; p < m->peer + m->count; p++) {
		if (p->disk != from->disk)
			continue;
		r->heard = true;
		r->busy |= !commit_is_idle(from->status.state);
		/* A participant keeps no record of a transaction that it refuses. */
		if (r->round > 1 && from->status.state != GSOCK_COMMIT_UNKNOWN)
			p->status = from->status;
	}
	if (commit_is_run(m->type) &&
	    (declined ||
	     (r->round == 1 && !commit_is_idle(from->status.state))))
		r->again = true;
	else if (declined)
		set_error(r, -EPERM, "refused by %s: %s", from->status.name,
			  from->status.text);
}

static void report_silent(struct gsock_commit_request *r, struct kit_addr from)
{
	char node[GROUP_HOST_MAX + 1];
	struct group_identity id;

	if (kit_identity(r->sock, from, &id))
		*id.host = 0;
	set_error(r, -ETIMEDOUT,
		  "the participant on node %s does not reply: restart it",
		  kit_node_text(from.node, id.host, node));
}

static void on_reply(void *arg, const struct kit_msg *msg)
{
	struct gsock_commit_request *r = arg;
	struct commit_msg m;

	if (commit_decode(&m, msg->data, msg->len) && m.type == COMMIT_STATUS)
		record(r, msg, m.peer);
	else if (r->round == 1 && msg->reply.reason == GROUP_REASON_TIMEOUT)
		report_silent(r, msg->from);
	if (msg->reply.remaining)
		return;
	if (r->round == 1)
		end_survey(r);
	/* A transaction that one participant has declined cannot commit. */
	if (r->again) {
		r->order.id = 0;
		r->round = 0;
		r->waited = true;
	}
	if (r->result.error || r->order.type == GSOCK_COMMIT_SHOW ||
	    (r->round > 1 && r->heard && !r->busy))
		finish(r);
	else
		kit_timer_start(r->loop, &r->pause,
				r->again ? PAUSE_MAX_MS :
					   MIN(r->round - 1, PAUSE_MAX_MS));
}

static void on_closed(void *arg, int err)
{
	struct gsock_commit_request *r = arg;

	set_error(r, err, "%s", gsock_loop_error(r->loop));
	finish(r);
}

static void on_deadline(struct kit_timer *timer)
{
	struct gsock_commit_request *r =
		container_of(timer, struct gsock_commit_request, deadline);

	if (r->waited)
		set_error(r, -EBUSY,
			  "another transaction is in progress: see 'gsock "
			  "commit show'");
	else
		set_error(r, -ETIMEDOUT,
			  "the participants have not replied in time: see "
			  "'gsockctl status'");
	finish(r);
}

int gsock_commit_start(struct gsock_commit_request **request,
		       struct gsock_loop *loop, const char *group, int op,
		       uint64_t id, const void *data, size_t len,
		       int timeout_ms)
{
	static const struct kit_sock_ops ops = { .reply = on_reply,
						 .closed = on_closed };
	struct gsock_commit_request *r;
	int err;

	if (op < 0 || op >= COMMIT_STATUS ||
	    (op >= GSOCK_COMMIT_FORCE_COMMIT && !id))
		return kit_fail(loop, -EINVAL, "invalid operation or id");
	if (len > GSOCK_COMMIT_DATA_MAX)
		return kit_fail(loop, -EMSGSIZE, "the data exceeds %u bytes",
				GSOCK_COMMIT_DATA_MAX);
	err = commit_check_name(loop, group, COMMIT_GROUP_MAX);
	if (err)
		return err;
	r = calloc(1, sizeof(*r));
	if (!r)
		return kit_fail(loop, -ENOMEM, "out of memory");
	put_bytes(&r->data, data, len);
	r->loop = loop;
	r->order.type = op;
	r->order.id = commit_is_run(op) ? 0 : id;
	r->order.data = rbuf_of(r->data.data, r->data.len);
	r->pause.fn = next_round;
	r->deadline.fn = on_deadline;
	err = r->data.failed ? kit_fail(loop, -ENOMEM, "out of memory") :
			       commit_open(loop, group, &ops, r, &r->sock);
	if (err) {
		gsock_commit_request_free(r);
		return err;
	}
	kit_timer_start(loop, &r->pause, 0);
	if (timeout_ms >= 0)
		kit_timer_start(loop, &r->deadline, timeout_ms);
	*request = r;
	return 0;
}

const struct gsock_commit_result *
gsock_commit_result(const struct gsock_commit_request *r)
{
	if (!r->sock && r->result.error)
		kit_fail(r->loop, 0, "%s", r->text);
	return r->sock ? NULL : &r->result;
}

void gsock_commit_request_free(struct gsock_commit_request *r)
{
	if (!r)
		return;
	finish(r);
	free(r->data.data);
	free(r);
}
