// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * A client of atomic commit. It surveys the participants, sends its request together
 * with their replies, and repeats the survey until they have finished. A run first waits
 * until all are idle, and starts again with a new id if another run was faster. The
 * outcome does not depend on the client once the request has been sent.
 *
 * A round is one query with its replies. A run is a request for a new transaction. A
 * force is an operator's request to decide one that is blocked. The rules C1 to C8 are
 * in toolkit.rst.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>
#include "commit/msg.h"

/* How long a round waits for a participant that is alive but does not reply. */
#define REPLY_TIMEOUT_MS 5000
/* The pause between two surveys grows up to this. */
#define PAUSE_MAX_MS 100

/* The first rounds of a request. Each later one is a survey of its progress. */
enum {
	ROUND_NONE, /* nothing has been sent yet */
	ROUND_SURVEY, /* finds the participants */
	ROUND_COMMAND, /* sends the request, with the replies to the survey */
};

/**
 * struct gsock_commit_request - a request
 * @loop: the loop
 * @sock: the socket; NULL once the request has ended
 * @command: the request; its participants have the status that they have last reported
 * @data: the copy behind @command.data
 * @round: the number of the current query; see ROUND_NONE
 * @heard: a participant of @command has replied in this round
 * @busy: one of them has work left
 * @must_restart: a run has to start again after this round
 * @restarted: a run has started again
 * @pause: starts the next round
 * @deadline: ends the request
 * @result: the result; an error in it ends the request after this round
 * @text: describes that error
 */
struct gsock_commit_request {
	struct gsock_loop *loop;
	struct kit_sock *sock;
	struct commit_msg command;
	struct wbuf data;
	uint32_t round;
	bool heard;
	bool busy;
	bool must_restart;
	bool restarted;
	struct kit_timer pause;
	struct kit_timer deadline;
	struct gsock_commit_result result;
	char text[2 * GSOCK_COMMIT_TEXT_MAX];
};

static void __attribute__((format(printf, 3, 4)))
set_error(struct gsock_commit_request *r, int err, const char *fmt, ...)
{
	va_list args;

	r->result.error = err;
	va_start(args, fmt);
	vsnprintf(r->text, sizeof(r->text), fmt, args);
	va_end(args);
}

static bool command_was_sent(const struct gsock_commit_request *r)
{
	return r->round >= ROUND_COMMAND;
}

/* Return a status with a decision, if possible one with a reason, or NULL. */
static const struct gsock_commit_status *decision(const struct commit_msg *m)
{
	const struct gsock_commit_status *first = NULL;
	unsigned int i;

	for (i = 0; i < m->count; i++) {
		const struct gsock_commit_status *s = &m->peer[i].status;

		if (s->id != m->id || !commit_is_decided(s->state))
			continue;
		if (*s->text)
			return s;
		if (!first)
			first = s;
	}
	return first;
}

/* Set the result of a run or a force. A decision overrides any earlier error. */
static void set_outcome(struct gsock_commit_request *r)
{
	const struct gsock_commit_status *s = decision(&r->command);
	bool wants_commit = r->command.type != GSOCK_COMMIT_FORCE_ABORT;

	/* A client never presumes an abort (C5). Only a refusal rules out an effect. */
	if (!s) {
		if (command_was_sent(r) && r->result.error != -EPERM)
			set_error(r, -EINPROGRESS,
				  "the outcome of transaction %016" PRIx64
				  " is unknown: see 'gsock commit show'",
				  r->command.id);
		return;
	}

	if (commit_is_committed(s->state) == wants_commit)
		r->result.error = 0;
	else if (wants_commit && *s->text)
		set_error(r, -ECANCELED, "aborted by %s: %s", s->name, s->text);
	else
		set_error(r, -ECANCELED, "%s has %s transaction %016" PRIx64,
			  s->name, wants_commit ? "aborted" : "committed",
			  s->id);
}

static void finish(struct gsock_commit_request *r)
{
	unsigned int i;

	if (r->command.type != GSOCK_COMMIT_SHOW)
		set_outcome(r);

	r->result.id = r->command.id;
	r->result.count = r->command.count;
	for (i = 0; i < r->command.count; i++)
		r->result.status[i] = r->command.peer[i].status;

	kit_timer_stop(r->loop, &r->pause);
	kit_timer_stop(r->loop, &r->deadline);
	kit_close(r->sock);
	r->sock = NULL;
}

/* Turn the survey, which is about earlier transactions, into a new transaction. */
static void new_transaction(struct gsock_commit_request *r)
{
	struct commit_msg *m = &r->command;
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
	struct commit_msg survey = { .type = GSOCK_COMMIT_SHOW,
				     .id = r->command.id };
	uint32_t round = r->round + 1;
	struct kit_dest dest = {
		.order = GROUP_ORDER_SAFE,
		.query = { .id = round, .timeout_ms = REPLY_TIMEOUT_MS },
	};
	int err;

	if (round == ROUND_SURVEY)
		r->command.count = 0;
	if (round == ROUND_COMMAND && commit_is_run(r->command.type))
		new_transaction(r);

	r->heard = false;
	r->must_restart = false;
	r->busy = false;

	/* A round counts only after its send, so a failed command has no effect. */
	err = commit_send(r->sock, &dest,
			  round == ROUND_COMMAND ? &r->command : &survey);
	if (err) {
		set_error(r, err, "cannot send: %s", strerror(-err));
		finish(r);
	}
	r->round = round;
}

static int by_name(const void *a, const void *b)
{
	const struct commit_peer *x = a, *y = b;

	return strcmp(x->status.name, y->status.name);
}

static void end_survey(struct gsock_commit_request *r)
{
	struct commit_msg *m = &r->command;
	bool known;

	/* The first participant of this list will coordinate. */
	qsort(m->peer, m->count, sizeof(*m->peer), by_name);
	if (r->result.error)
		return;

	known = r->busy || decision(m);
	if (!m->count)
		set_error(r, -ECONNREFUSED, "no participant has replied");
	else if (commit_is_force(m->type) && !known)
		set_error(
			r, -ENOENT,
			"no running participant knows transaction %016" PRIx64,
			m->id);
}

static void add_participant(struct gsock_commit_request *r,
			    const struct commit_peer *from)
{
	struct commit_msg *m = &r->command;

	if (m->count == ARRAY_SIZE(m->peer))
		set_error(r, -E2BIG, "there are more than %u participants",
			  m->count);
	else
		m->peer[m->count++] = *from;
}

/* Note the status @from, if the survey has found its disk. */
static void update_participant(struct gsock_commit_request *r,
			       const struct commit_peer *from)
{
	struct commit_msg *m = &r->command;
	struct commit_peer *p;

	for (p = m->peer; p < m->peer + m->count; p++) {
		if (p->disk != from->disk)
			continue;

		r->heard = true;
		if (!commit_is_idle(from->status.state))
			r->busy = true;

		/* A participant keeps no record of a transaction that it refuses. */
		if (command_was_sent(r) &&
		    from->status.state != GSOCK_COMMIT_UNKNOWN)
			p->status = from->status;
	}
}

static void take_status(struct gsock_commit_request *r,
			const struct kit_msg *msg, struct commit_peer *from)
{
	bool declined = msg->reply.reason == GROUP_REASON_DECLINED;
	bool surveying = r->round == ROUND_SURVEY;
	bool busy = !commit_is_idle(from->status.state);

	from->addr = msg->from;
	if (surveying)
		add_participant(r, from);
	update_participant(r, from);

	/* A run waits for other transactions. Any other request just fails. */
	if (commit_is_run(r->command.type)) {
		if (declined || (surveying && busy))
			r->must_restart = true;
	} else if (declined) {
		set_error(r, -EPERM, "refused by %s: %s", from->status.name,
			  from->status.text);
	}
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

/* All replies to a query have arrived. End the request, or schedule the next round. */
static void end_round(struct gsock_commit_request *r)
{
	uint64_t pause_ms = MIN(r->round - ROUND_SURVEY, PAUSE_MAX_MS);
	bool complete;

	if (r->round == ROUND_SURVEY)
		end_survey(r);

	/* A transaction that one participant has declined cannot commit. */
	if (r->must_restart) {
		r->command.id = 0;
		r->round = ROUND_NONE;
		r->restarted = true;
		pause_ms = PAUSE_MAX_MS;
	}

	complete = r->command.type == GSOCK_COMMIT_SHOW ||
		   (command_was_sent(r) && r->heard && !r->busy);
	if (complete || r->result.error)
		finish(r);
	else
		kit_timer_start(r->loop, &r->pause, pause_ms);
}

static void on_reply(void *arg, const struct kit_msg *msg)
{
	bool timed_out = msg->reply.reason == GROUP_REASON_TIMEOUT;
	struct gsock_commit_request *r = arg;
	struct commit_msg m;

	if (commit_decode(&m, msg->data, msg->len) && m.type == COMMIT_STATUS)
		take_status(r, msg, &m.peer[0]);
	else if (timed_out && r->round == ROUND_SURVEY)
		report_silent(r, msg->from);

	if (!msg->reply.remaining)
		end_round(r);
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

	if (r->restarted)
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

	if (op < 0 || op >= COMMIT_STATUS || (commit_is_force(op) && !id))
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
	r->command.type = op;
	r->command.id = commit_is_run(op) ? 0 : id;
	r->command.data = rbuf_of(r->data.data, r->data.len);
	r->pause.fn = next_round;
	r->deadline.fn = on_deadline;

	if (r->data.failed)
		err = kit_fail(loop, -ENOMEM, "out of memory");
	else
		err = commit_open(loop, group, &ops, r, &r->sock);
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
	if (r->sock)
		return NULL;

	if (r->result.error)
		kit_fail(r->loop, 0, "%s", r->text);
	return &r->result;
}

void gsock_commit_request_free(struct gsock_commit_request *r)
{
	if (!r)
		return;
	finish(r);
	free(r->data.data);
	free(r);
}
