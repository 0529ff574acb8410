// SPDX-License-Identifier: LGPL-2.1-or-later
/* A replica: its socket, its state machine, and the messages of clients. */
#include <assert.h>
#include <errno.h>
#include <stdarg.h>
#include <sys/param.h>
#include "port/sized.h"
#include "vote/replica.h"

#define APPLIED_LEN 8

static const struct kit_addr nobody;

/* ---- reporting and stopping ---- */

void replica_report(struct gsock_vote_replica *r, const char *fmt, ...)
{
	char text[ERRMSG_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (!strcmp(text, r->errmsg))
		return;

	strcpy(r->errmsg, text);
	if (r->ops.changed)
		r->ops.changed(r->arg, 0);
}

static void report_serving(struct gsock_vote_replica *r)
{
	replica_report(r, "%s", "");
}

/* Cease to be current (V3). The state is kept, since the owner may yet choose it. */
static void fall_behind(struct gsock_vote_replica *r)
{
	if (r->standing == CURRENT)
		r->standing = STALE;
	joiner_stop(r);
	donor_release(r, NULL);
}

/* The replica is out of the group, so it misses messages until its next view. */
static void lose_membership(struct gsock_vote_replica *r)
{
	fall_behind(r);
	r->self = nobody;
	r->surveyor = nobody;
}

static void disconnect(struct gsock_vote_replica *r)
{
	kit_close(r->sock);
	r->sock = NULL;
	kit_timer_stop(r->service.loop, &r->rejoin);
	lose_membership(r);
}

void replica_stop(struct gsock_vote_replica *r, int err)
{
	disconnect(r);
	snprintf(r->errmsg, sizeof(r->errmsg), "%s",
		 gsock_loop_error(r->service.loop));
	if (r->ops.changed)
		r->ops.changed(r->arg, err);
}

/* ---- the state machine ---- */

/* Describe the result @err of the callback @name, unless it is a success. */
static int check_callback(struct gsock_vote_replica *r, const char *name,
			  int err)
{
	if (err >= 0)
		return 0;
	return kit_fail(r->service.loop, err, "group %s: %s has failed: %s",
			r->service.group, name, strerror(-err));
}

int replica_save(struct gsock_vote_replica *r, char **data, size_t *size)
{
	FILE *out = open_memstream(data, size);
	uint64_t applied = htobe64(r->applied);
	int err;

	if (!out)
		return check_callback(r, "save", -ENOMEM);

	fwrite(&applied, APPLIED_LEN, 1, out);
	err = r->ops.save(r->arg, out);
	if (ferror(out))
		err = -ENOMEM;
	if (fclose(out))
		err = -ENOMEM;

	if (err < 0) {
		free(*data);
		*data = NULL;
	}
	return check_callback(r, "save", err);
}

static int load(struct gsock_vote_replica *r, struct rbuf snapshot)
{
	FILE *in;
	int err;

	r->applied = get_num(&snapshot, APPLIED_LEN);
	in = fmemopen((void *)snapshot.data, snapshot.len, "r");
	if (!in)
		return check_callback(r, "load", -ENOMEM);

	err = r->ops.load(r->arg, in);
	fclose(in);
	return check_callback(r, "load", err);
}

static int apply(struct gsock_vote_replica *r, struct rbuf request,
		 struct rbuf *answer)
{
	const void *data = NULL;
	size_t len = 0;
	int err;

	r->applied++;
	err = r->ops.apply(r->arg, request.data, request.len, &data, &len);
	*answer = rbuf_of(data, len);
	return check_callback(r, "apply", err);
}

static void become_current(struct gsock_vote_replica *r)
{
	joiner_stop(r);
	r->standing = CURRENT;
	report_serving(r);
}

void replica_install(struct gsock_vote_replica *r, struct rbuf snapshot,
		     struct rbuf log)
{
	struct rbuf answer;
	int err;

	assert(r->standing != CURRENT);

	err = load(r, snapshot);
	while (!err && log.len)
		err = apply(r, get_blob(&log), &answer);

	if (err)
		replica_stop(r, err);
	else
		become_current(r);
}

/* ---- replies ---- */

/* If a reply cannot be sent, the requester counts this replica as silent. */
void replica_answer(struct gsock_vote_replica *r, const struct kit_msg *msg,
		    const void *data, size_t len)
{
	if (msg->query && r->sock)
		kit_reply(r->sock, msg->from, msg->query, false, data, len);
}

void replica_decline(struct gsock_vote_replica *r, const struct kit_msg *msg)
{
	if (msg->query && r->sock)
		kit_reply(r->sock, msg->from, msg->query, true, NULL, 0);
}

static void answer_status(struct gsock_vote_replica *r,
			  const struct kit_msg *msg, uint8_t status)
{
	replica_answer(r, msg, &status, sizeof(status));
}

/* Answer @msg with @reply, and free that. */
static void answer_with(struct gsock_vote_replica *r, const struct kit_msg *msg,
			struct wbuf *reply)
{
	if (reply->failed)
		replica_decline(r, msg);
	else
		replica_answer(r, msg, reply->data, reply->len);
	free(reply->data);
}

/* ---- the messages of clients ---- */

static void take_request(struct gsock_vote_replica *r,
			 const struct kit_msg *msg, struct rbuf request)
{
	struct wbuf reply = {};
	struct rbuf answer;
	int err;

	if (r->standing != CURRENT) {
		replica_decline(r, msg);
		joiner_log(r, request);
		return;
	}

	err = apply(r, request, &answer);
	if (err) {
		replica_stop(r, err);
		return;
	}
	if (answer.len > GSOCK_VOTE_DATA_MAX) {
		answer_status(r, msg, VOTE_TOO_LONG);
		return;
	}

	put_num(&reply, VOTE_OK, 1);
	put_bytes(&reply, answer.data, answer.len);
	answer_with(r, msg, &reply);
}

static void take_survey(struct gsock_vote_replica *r, const struct kit_msg *msg)
{
	struct wbuf reply = {};

	if (!msg->owner) {
		answer_status(r, msg, VOTE_DENIED);
		return;
	}

	r->surveyor = msg->from;
	put_num(&reply, VOTE_OK, 1);
	put_num(&reply, r->standing != NO_STATE, 1);
	put_num(&reply, r->applied, 8);
	answer_with(r, msg, &reply);
}

/*
 * Begin a new history (V6). Only the sender of the last survey may do so, because an earlier
 * survey does not show what another owner has done since.
 */
static void take_init(struct gsock_vote_replica *r, const struct kit_msg *msg,
		      struct rbuf body)
{
	struct kit_addr trusted = nobody;

	if (body.len) {
		trusted.node = get_num(&body, 4);
		trusted.port = get_num(&body, 4);
		trusted.inc = get_num(&body, 8);
	}

	if (!msg->owner || !rbuf_done(&body)) {
		answer_status(r, msg, VOTE_DENIED);
		return;
	}
	if (!kit_addr_equal(msg->from, r->surveyor)) {
		replica_decline(r, msg);

		/* A replica that has joined after the survey cannot tell what the others do. */
		if (!r->surveyor.port) {
			fall_behind(r);
			joiner_start(r, nobody);
		}
		return;
	}

	answer_status(r, msg, VOTE_OK);
	fall_behind(r);

	if (!trusted.port)
		replica_install(r, rbuf_of(r->initial, r->initial_size),
				rbuf_of(NULL, 0));
	else if (kit_addr_equal(trusted, r->self) && r->standing == STALE)
		become_current(r);
	else
		joiner_start(r, trusted);
}

/* ---- the socket ---- */

static void on_message(void *arg, const struct kit_msg *msg)
{
	struct gsock_vote_replica *r = arg;
	struct rbuf body = rbuf_of(msg->data, msg->len);
	uint8_t type = get_num(&body, 1);

	/* Any other message may have reached only some replicas, or in another order (V2). */
	if (!msg->safe && type != VOTE_FETCH) {
		replica_decline(r, msg);
		return;
	}

	switch (type) {
	case VOTE_REQUEST:
		take_request(r, msg, body);
		break;
	case VOTE_CHECKPOINT:
		if (kit_addr_equal(msg->from, r->self))
			joiner_checkpoint(r, body);
		else
			donor_checkpoint(r, msg);
		break;
	case VOTE_FETCH:
		donor_fetch(r, msg, body);
		break;
	case VOTE_RELEASE:
		donor_release(r, &msg->from);
		break;
	case VOTE_SURVEY:
		take_survey(r, msg);
		break;
	case VOTE_INIT:
		take_init(r, msg, body);
		break;
	default:
		replica_decline(r, msg);
	}
}

static void on_reply(void *arg, const struct kit_msg *msg)
{
	joiner_reply(arg, msg);
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct gsock_vote_replica *r = arg;
	bool is_first = !r->self.port;
	unsigned int i;

	for (i = 0; i < ev->left; i++) {
		struct kit_addr left = kit_addr_of(&members[ev->members + i]);

		donor_release(r, &left);
		if (kit_addr_equal(left, r->joiner.trusted))
			r->joiner.trusted = nobody;
	}

	r->nmembers = MIN(ev->members, MEMBERS_MAX);
	for (i = 0; i < r->nmembers; i++)
		r->members[i] = kit_addr_of(&members[i]);

	r->self = kit_addr_of(&members[ev->rank]);
	if (is_first)
		joiner_start(r, nobody);
}

static void on_event(void *arg, const struct group_event *ev)
{
	struct gsock_vote_replica *r = arg;

	if (ev->type == GROUP_EV_SUSPENDED)
		replica_report(r,
			       "this node is cut off: see 'gsockctl status'");
	else if (ev->resumed == GROUP_RESUMED_REJOINED)
		lose_membership(r);
	else if (r->standing == CURRENT)
		report_serving(r);
}

/* The replica tries again after any failure, because ending would lose its state. */
static void on_closed(void *arg, int err)
{
	struct gsock_vote_replica *r = arg;
	const struct vote_service *s = &r->service;

	disconnect(r);
	kit_timer_start(s->loop, &r->rejoin, RETRY_MS);

	if (err == -EPROTOTYPE || err == -ENOSPC)
		replica_report(r, "%s; see 'gsockctl member show %s'",
			       gsock_loop_error(s->loop), s->group);
	else
		replica_report(r, "%s", gsock_loop_error(s->loop));
}

static int join(struct gsock_vote_replica *r)
{
	static const struct kit_sock_ops ops = { .view = on_view,
						 .event = on_event,
						 .message = on_message,
						 .reply = on_reply,
						 .closed = on_closed };

	return vote_open(&r->service, false, &ops, r, &r->sock);
}

static void rejoin_expired(struct kit_timer *timer)
{
	struct gsock_vote_replica *r =
		container_of(timer, struct gsock_vote_replica, rejoin);
	int err = join(r);

	if (err)
		on_closed(r, err);
}

/* ---- creating and freeing ---- */

static int start(struct gsock_vote_replica *r, struct gsock_loop *loop,
		 const struct gsock_vote_config *config,
		 const struct gsock_vote_ops *ops)
{
	int err;

	err = vote_service_init(&r->service, loop, config);
	if (err)
		return err;
	err = kit_copy_sized(loop, "gsock_vote_ops", &r->ops, sizeof(r->ops),
			     ops);
	if (err)
		return err;
	if (!r->ops.apply || !r->ops.save || !r->ops.load)
		return kit_fail(loop, -EINVAL,
				"a replica needs apply, save and load");

	err = replica_save(r, &r->initial, &r->initial_size);
	if (err)
		return err;
	return join(r);
}

int gsock_vote_replica_new(struct gsock_loop *loop,
			   const struct gsock_vote_config *config,
			   const struct gsock_vote_ops *ops, void *arg,
			   struct gsock_vote_replica **replica)
{
	struct gsock_vote_replica *r = calloc(1, sizeof(*r));
	int err;

	if (!r)
		return kit_fail(loop, -ENOMEM, "out of memory");
	r->arg = arg;
	r->rejoin.fn = rejoin_expired;
	strcpy(r->errmsg, "it has not joined yet: see 'gsockctl status'");

	err = start(r, loop, config, ops);
	if (err) {
		free(r->initial);
		free(r);
		return err;
	}

	*replica = r;
	return 0;
}

void gsock_vote_replica_free(struct gsock_vote_replica *r)
{
	if (!r)
		return;

	disconnect(r);
	free(r->initial);
	free(r);
}

const char *gsock_vote_errmsg(const struct gsock_vote_replica *r)
{
	return r->errmsg;
}
