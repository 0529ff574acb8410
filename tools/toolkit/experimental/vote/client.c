// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The client of a service. Each operation consists of exchanges: a query to all replicas in
 * safe order, and the count of their replies.
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <sys/param.h>
#include "vote/ballot.h"

/* How long a cancelled query may take to name the members that have not replied. */
#define CANCEL_MS 100
/* The room for the list of claims in an error message. */
#define CLAIMS_TEXT_MAX 300

/**
 * struct claim - the longest state that the replicas of one node say they have
 * @addr: the replica that has it
 * @applied: the number of requests in it
 */
struct claim {
	struct kit_addr addr;
	uint64_t applied;
};

/**
 * struct gsock_vote_client - a client; the fields from @query on belong to the last exchange
 * @service: the settings
 * @sock: the socket, or NULL
 * @connected: @sock has connected
 * @closed: the error with which the last socket has ended, or 0
 * @timer: ends a wait
 * @query: the id of the query
 * @surveying: the query is a VOTE_SURVEY
 * @complete: its last reply has arrived
 * @ballot: its replies
 * @accepted: f + 1 nodes have voted for the reply with @digest
 * @digest: see @accepted
 * @reply_len: bytes in @reply
 * @reply: the accepted reply, and a null byte
 * @nclaims: entries in @claims
 * @claims: what a survey has found, at most one entry for each node
 * @nodes: the array of @result
 * @result: what gsock_vote_call() returns
 */
struct gsock_vote_client {
	struct vote_service service;
	struct kit_sock *sock;
	bool connected;
	int closed;
	struct kit_timer timer;
	uint32_t query;
	bool surveying;
	bool complete;
	struct ballot ballot;
	bool accepted;
	uint8_t digest[VOTE_DIGEST_LEN];
	size_t reply_len;
	uint8_t reply[VOTE_MSG_MAX + 1];
	unsigned int nclaims;
	struct claim claims[VOTE_NODES_MAX];
	struct gsock_vote_node nodes[VOTE_NODES_MAX];
	struct gsock_vote_result result;
};

/* ---- the socket ---- */

static void on_connected(void *arg)
{
	struct gsock_vote_client *c = arg;

	c->connected = true;
}

static void on_closed(void *arg, int err)
{
	struct gsock_vote_client *c = arg;

	kit_close(c->sock);
	c->sock = NULL;
	c->connected = false;
	c->closed = err;
}

static struct claim *claim_of(struct gsock_vote_client *c, uint32_t node)
{
	unsigned int i;

	for (i = 0; i < c->nclaims; i++)
		if (c->claims[i].addr.node == node)
			return &c->claims[i];
	return NULL;
}

static void record_claim(struct gsock_vote_client *c, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	uint8_t status = get_num(&b, 1);
	bool has_state = get_num(&b, 1);
	struct claim claim = { msg->from, get_num(&b, 8) };
	struct claim *earlier = claim_of(c, msg->from.node);

	if (msg->reply.reason || !rbuf_done(&b) || status != VOTE_OK ||
	    !has_state)
		return;

	if (earlier && claim.applied > earlier->applied)
		*earlier = claim;
	else if (!earlier && c->nclaims < VOTE_NODES_MAX)
		c->claims[c->nclaims++] = claim;
}

static void on_reply(void *arg, const struct kit_msg *msg)
{
	struct gsock_vote_client *c = arg;
	const struct voter *voter;

	if (msg->reply.id != c->query || msg->len > VOTE_MSG_MAX)
		return;

	c->complete = !msg->reply.remaining;
	if (c->surveying)
		record_claim(c, msg);

	voter = ballot_add(&c->ballot, msg);
	if (!voter || c->accepted ||
	    ballot_votes(&c->ballot, voter->digest) <= c->service.faults)
		return;

	c->accepted = true;
	memcpy(c->digest, voter->digest, sizeof(c->digest));
	c->reply_len = msg->len;
	memcpy(c->reply, msg->data, msg->len);
	c->reply[msg->len] = 0;
}

/* The waits below notice that the timer is no longer pending. */
static void on_timer(struct kit_timer *timer)
{
}

/*
 * Run the loop until *@goal is true, the query is complete, the socket has ended, or the
 * clock has reached @deadline. Return 0, or an error of gsock_loop_step().
 */
static int run_until(struct gsock_vote_client *c, const bool *goal,
		     uint64_t deadline)
{
	struct gsock_loop *loop = c->service.loop;
	uint64_t now = kit_now(loop);
	int err = 0;

	kit_timer_start(loop, &c->timer, deadline - MIN(now, deadline));
	while (!err && !*goal && !c->complete && c->sock && c->timer.pending)
		err = gsock_loop_step(loop, -1);
	kit_timer_stop(loop, &c->timer);
	return err;
}

static int fail_unsent(struct gsock_vote_client *c)
{
	return kit_fail(c->service.loop, -EAGAIN,
			"group %s: the request was not sent, because this node "
			"has no quorum or the group is blocked; see 'gsockctl "
			"status'",
			c->service.group);
}

static int ensure_connected(struct gsock_vote_client *c, uint64_t deadline)
{
	static const struct kit_sock_ops ops = { .connected = on_connected,
						 .reply = on_reply,
						 .closed = on_closed };
	int err;

	/* The socket may have ended since the last call. */
	err = gsock_loop_step(c->service.loop, 0);
	if (err)
		return err;
	if (!c->sock) {
		err = vote_open(&c->service, true, &ops, c, &c->sock);
		if (err)
			return err;
	}

	err = run_until(c, &c->connected, deadline);
	if (err)
		return err;
	if (!c->sock)
		return c->closed;
	return c->connected ? 0 : fail_unsent(c);
}

/* ---- exchanges ---- */

static void begin_exchange(struct gsock_vote_client *c, enum vote_type type)
{
	/* The id 0 stands for no query. */
	if (!++c->query)
		c->query++;
	c->surveying = type == VOTE_SURVEY;
	c->complete = false;
	c->ballot.count = 0;
	c->accepted = false;
}

/*
 * Send a query with @type and the @len bytes of @data, and count its replies until
 * @deadline. Return 0 if it may have been sent, even if no reply was accepted.
 */
static int exchange(struct gsock_vote_client *c, enum vote_type type,
		    const void *data, size_t len, uint64_t deadline)
{
	struct gsock_loop *loop = c->service.loop;
	struct kit_dest dest = { .order = GROUP_ORDER_SAFE };
	struct wbuf msg = {};
	uint64_t grace_ms;
	int err;

	begin_exchange(c, type);
	err = ensure_connected(c, deadline);
	if (err)
		return err;

	put_num(&msg, type, 1);
	put_bytes(&msg, data, len);
	dest.query.id = c->query;
	err = vote_send(c->sock, &dest, &msg);
	if (err) {
		on_closed(c, err);
		return kit_fail(loop, err,
				"group %s: the request was not sent: %s",
				c->service.group, strerror(-err));
	}

	/* A survey needs every reply, and the others only to report dissent. */
	grace_ms = c->surveying ? INT_MAX : MIN(c->service.grace_ms, INT_MAX);
	err = run_until(c, &c->accepted, deadline);
	if (!err) {
		uint64_t grace_end = kit_now(loop) + grace_ms;

		err = run_until(c, &c->complete, MIN(deadline, grace_end));
	}

	if (c->sock && !c->complete) {
		if (kit_cancel(c->sock, c->query))
			return fail_unsent(c);
		run_until(c, &c->complete, kit_now(loop) + CANCEL_MS);
	}

	/* A signal must not hide that the request has taken effect. */
	return c->accepted ? 0 : err;
}

static enum gsock_vote_verdict verdict_of(const struct gsock_vote_client *c,
					  const struct voter *voter)
{
	if (!voter->voted)
		return voter->declined ? GSOCK_VOTE_DECLINED :
					 GSOCK_VOTE_SILENT;
	if (!c->accepted)
		return GSOCK_VOTE_UNCONFIRMED;
	if (voter->equivocated || !voted_for(voter, c->digest))
		return GSOCK_VOTE_DISSENTED;
	return GSOCK_VOTE_AGREED;
}

static void list_nodes(struct gsock_vote_client *c)
{
	const struct voter *voter;

	for_each_voter(voter, &c->ballot) {
		struct gsock_vote_node *node = &c->nodes[c->result.count++];

		node->id = voter->addr.node;
		node->verdict = verdict_of(c, voter);
		vote_host(c->sock, voter->addr, node->host);
	}
}

/* Return 0 if the exchange has accepted a reply with VOTE_OK, or a described error. */
static int check_reply(struct gsock_vote_client *c)
{
	const struct vote_service *s = &c->service;

	if (!c->accepted || !c->reply_len)
		return kit_fail(s->loop, -ETIMEDOUT,
				"group %s: no %u nodes agree, and %u have "
				"answered; the request may have taken effect",
				s->group, s->faults + 1,
				ballot_votes(&c->ballot, NULL));

	switch (c->reply[0]) {
	case VOTE_OK:
		return 0;
	case VOTE_DENIED:
		return kit_fail(s->loop, -EPERM,
				"group %s: only root and the group's owner may "
				"decide on its state",
				s->group);
	default:
		return kit_fail(s->loop, -EOVERFLOW,
				"group %s: the request has taken effect, but "
				"its answer exceeds %d bytes",
				s->group, GSOCK_VOTE_DATA_MAX);
	}
}

int gsock_vote_call(struct gsock_vote_client *c, const void *request,
		    size_t len, int timeout_ms,
		    const struct gsock_vote_result **result)
{
	struct gsock_loop *loop = c->service.loop;
	int err;

	c->result = (struct gsock_vote_result){ .nodes = c->nodes };
	*result = &c->result;
	if (timeout_ms < 1)
		return kit_fail(loop, -EINVAL, "a call needs a timeout");
	if (len > GSOCK_VOTE_DATA_MAX)
		return kit_fail(loop, -EMSGSIZE,
				"a request has at most %d bytes",
				GSOCK_VOTE_DATA_MAX);

	err = exchange(c, VOTE_REQUEST, request, len,
		       kit_now(loop) + timeout_ms);
	list_nodes(c);
	if (!err)
		err = check_reply(c);
	if (err)
		return err;

	c->result.answer = c->reply + 1;
	c->result.len = c->reply_len - 1;
	return 0;
}

/* ---- deciding on the state ---- */

/* Ask all replicas for their claims. Return 0 if f + 1 nodes have answered. */
static int survey(struct gsock_vote_client *c, uint64_t deadline)
{
	const struct vote_service *s = &c->service;
	unsigned int answers;
	int err;

	c->nclaims = 0;
	err = exchange(c, VOTE_SURVEY, NULL, 0, deadline);
	if (!err && c->accepted)
		err = check_reply(c);
	if (err)
		return err;

	answers = ballot_votes(&c->ballot, NULL);
	if (answers <= s->faults)
		return kit_fail(s->loop, -EAGAIN,
				"group %s: %u of %u nodes have answered: start "
				"the other replicas",
				s->group, answers, 2 * s->faults + 1);
	return 0;
}

/*
 * Describe all claims, and return -EEXIST. If the owner saw only one, a liar could pass the
 * service off as empty, or an old state could be chosen in place of a newer one.
 */
static int fail_with_claims(struct gsock_vote_client *c)
{
	char host[GROUP_HOST_MAX + 1], list[CLAIMS_TEXT_MAX] = "";
	const struct voter *voter;
	size_t len = 0;

	for_each_voter(voter, &c->ballot) {
		const struct claim *claim = claim_of(c, voter->addr.node);

		if (!claim || len >= sizeof(list))
			continue;
		len += snprintf(list + len, sizeof(list) - len,
				"%s%s has %" PRIu64, len ? ", " : "",
				vote_host(c->sock, claim->addr, host),
				claim->applied);
	}

	return kit_fail(c->service.loop, -EEXIST,
			"group %s: replicas claim to have a state: keep that "
			"of a host that you trust, or discard all; the numbers "
			"of requests: %s%s",
			c->service.group, list,
			len >= sizeof(list) ? "..." : "");
}

/* Return 0 if the survey shows that starting afresh loses nothing. */
static int check_no_state(struct gsock_vote_client *c)
{
	const struct vote_service *s = &c->service;
	char host[GROUP_HOST_MAX + 1];
	const struct voter *voter;

	if (c->nclaims)
		return fail_with_claims(c);

	for_each_voter(voter, &c->ballot)
		if (voter->silent || !voter->voted)
			return kit_fail(s->loop, -EAGAIN,
					"group %s: a replica on %s does not "
					"answer, and may have a state: repair "
					"it, or discard all states",
					s->group,
					vote_host(c->sock, voter->addr, host));

	if (c->ballot.count <= 2 * s->faults)
		return kit_fail(s->loop, -EAGAIN,
				"group %s: only %u of %u nodes have a replica, "
				"and an absent one may have a state: start it, "
				"or discard all states",
				s->group, c->ballot.count, 2 * s->faults + 1);
	return 0;
}

static bool is_on_host(struct gsock_vote_client *c, struct kit_addr addr,
		       const char *host)
{
	char text[GROUP_HOST_MAX + 1];

	return !strcmp(host, vote_host(c->sock, addr, text)) ||
	       !strcmp(host, kit_node_text(addr.node, "", text));
}

/* Append the address of the replica that has a state on @host to @body. */
static int put_trusted(struct gsock_vote_client *c, const char *host,
		       struct wbuf *body)
{
	const struct vote_service *s = &c->service;
	const struct voter *voter, *named = NULL;
	const struct claim *claim;

	/* Host names need not be unique, and the other node may be the faulty one. */
	for_each_voter(voter, &c->ballot) {
		if (!is_on_host(c, voter->addr, host))
			continue;
		if (named)
			return kit_fail(s->loop, -ENOTUNIQ,
					"group %s: %s names both node %u and "
					"node %u: give the id of one",
					s->group, host, named->addr.node,
					voter->addr.node);
		named = voter;
	}

	claim = named ? claim_of(c, named->addr.node) : NULL;
	if (!claim)
		return kit_fail(s->loop, -ENOENT,
				"group %s: no replica on %s has a state",
				s->group, host);

	put_num(body, claim->addr.node, 4);
	put_num(body, claim->addr.port, 4);
	put_num(body, claim->addr.inc, 8);
	return body->failed ? kit_fail(s->loop, -ENOMEM, "out of memory") : 0;
}

int gsock_vote_init(struct gsock_vote_client *c, const char *host,
		    unsigned int flags, int timeout_ms)
{
	struct gsock_loop *loop = c->service.loop;
	uint64_t start = kit_now(loop);
	struct wbuf body = {};
	int err;

	if (timeout_ms < 2)
		return kit_fail(loop, -EINVAL, "a call needs a timeout");
	if (flags & ~GSOCK_VOTE_DISCARD || (flags && host))
		return kit_fail(loop, -EINVAL,
				"either name a host, or discard all states");

	/* A silent replica makes the survey use all its time. */
	err = survey(c, start + timeout_ms / 2);
	if (err)
		return err;

	if (host)
		err = put_trusted(c, host, &body);
	else if (!(flags & GSOCK_VOTE_DISCARD))
		err = check_no_state(c);

	if (!err)
		err = exchange(c, VOTE_INIT, body.data, body.len,
			       start + timeout_ms);
	free(body.data);
	return err ? err : check_reply(c);
}

/* ---- creating and freeing ---- */

int gsock_vote_client_new(struct gsock_loop *loop,
			  const struct gsock_vote_config *config,
			  struct gsock_vote_client **client)
{
	struct gsock_vote_client *c = calloc(1, sizeof(*c));
	int err;

	if (!c)
		return kit_fail(loop, -ENOMEM, "out of memory");
	err = vote_service_init(&c->service, loop, config);
	if (err) {
		free(c);
		return err;
	}

	c->timer.fn = on_timer;
	*client = c;
	return 0;
}

void gsock_vote_client_free(struct gsock_vote_client *c)
{
	if (!c)
		return;

	kit_close(c->sock);
	free(c);
}
