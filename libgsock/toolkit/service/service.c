// SPDX-License-Identifier: LGPL-2.1-or-later
/* Service discovery: instances and searches are members, and searches query instances. */
#include <errno.h>
#include <stdio.h>
#include "lock/lock.h"
#include "port/wire.h"
#include "service/service.h"

#define INSTANCE_LABEL "instance"
/* The timeout of a query, and the pause after a failed one. */
#define QUERY_MS 1000
/* A member that has stopped reading, and blocks the others this long, is evicted. */
#define SLOW_MS 2000

/**
 * struct peer - an instance, as a search knows it
 * @link: in the order of the view
 * @search: the search
 * @addr: the member
 * @query: id of the outstanding query, or 0
 * @asked: when the last query was sent
 * @known: a query has ended
 * @listed: the instance matches, and has not expired
 * @poll: sends the next query
 * @expiry: ends the time to live
 * @entry: what the caller sees
 */
struct peer {
	TAILQ_ENTRY(peer) link;
	struct gsock_service *search;
	struct kit_addr addr;
	uint32_t query;
	uint64_t asked;
	bool known;
	bool listed;
	struct kit_timer poll;
	struct kit_timer expiry;
	struct gsock_service_entry entry;
};

/**
 * struct gsock_service - an instance or a search
 * @loop: the loop
 * @group: name of the group
 * @sock: the member; NULL after a failure, and while a search has no instance
 * @observer: of a search
 * @changed: the caller's callback, or NULL
 * @arg: its argument
 * @state: see gsock_service_state()
 * @error: describes a final @state
 * @attrs: the attributes of an instance, or those that a search requires
 * @ttl_ms: the time to live of an instance, or 0
 * @expires: when that time ends
 * @viewed: a search has read a view
 * @peers: the instances of that view
 * @queries: counts the queries
 * @publish: pending while @list is out of date
 * @list: see gsock_service_list()
 * @listed: entries in @list
 */
struct gsock_service {
	struct gsock_loop *loop;
	char group[GROUP_NAME_MAX + 1];
	struct kit_sock *sock;
	struct observer observer;
	void (*changed)(void *arg);
	void *arg;
	int state;
	char error[256];
	char attrs[GSOCK_SERVICE_ATTRS_MAX + 1];
	uint32_t ttl_ms;
	uint64_t expires;
	bool viewed;
	TAILQ_HEAD(, peer) peers;
	uint32_t queries;
	struct kit_timer publish;
	struct gsock_service_entry *list;
	unsigned int listed;
};

/* ---- attributes ---- */

static bool valid_attrs(const char *attrs)
{
	const char *line = attrs, *c;

	for (c = attrs; *c; c++) {
		if (*c != '\n' && ((uint8_t)*c < ' ' || *c == 0x7f))
			return false;
		if (*c == '\n' &&
		    (*line == '=' || !memchr(line, '=', c - line)))
			return false;
		if (*c == '\n')
			line = c + 1;
	}
	return c == line && c - attrs <= GSOCK_SERVICE_ATTRS_MAX;
}

bool service_matches(const char *attrs, const char *match)
{
	const char *line;
	size_t len;

	for (; *match; match += len) {
		len = strchr(match, '\n') + 1 - match;
		for (line = attrs; *line && strncmp(line, match, len);)
			line = strchr(line, '\n') + 1;
		if (!*line)
			return false;
	}
	return true;
}

bool service_decode(const void *data, size_t len, struct service_reply *reply)
{
	struct rbuf b = rbuf_of(data, len);

	reply->ttl_ms = get_num(&b, 4);
	reply->left_ms = get_num(&b, 4);
	reply->attrs = get_text(&b, GSOCK_SERVICE_ATTRS_MAX);
	return rbuf_done(&b) && valid_attrs(reply->attrs) &&
	       reply->left_ms <= reply->ttl_ms &&
	       (!reply->ttl_ms || reply->ttl_ms >= GSOCK_SERVICE_TTL_MIN_MS);
}

/* ---- both roles ---- */

static void peer_free(struct peer *p)
{
	kit_timer_stop(p->search->loop, &p->poll);
	kit_timer_stop(p->search->loop, &p->expiry);
	TAILQ_REMOVE(&p->search->peers, p, link);
	free(p);
}

static void stop(struct gsock_service *s)
{
	while (!TAILQ_EMPTY(&s->peers))
		peer_free(TAILQ_FIRST(&s->peers));
	kit_timer_stop(s->loop, &s->publish);
	observer_stop(&s->observer);
	kit_close(s->sock);
	s->sock = NULL;
	s->listed = 0;
}

static int join(struct gsock_service *s, const char *label,
		const struct kit_sock_ops *ops)
{
	struct kit_sock_config config = {
		.group = s->group,
		.type = "gsock-service-1",
		.label = label,
		.props = { .msg_max = 2 * GSOCK_SERVICE_ATTRS_MAX,
			   .slow_ms = SLOW_MS,
			   .slow_policy = GROUP_SLOW_EVICT },
	};

	return kit_open(s->loop, &config, ops, s, &s->sock);
}

static void report(void *arg, int state)
{
	struct gsock_service *s = arg;

	s->state = state;
	if (state) {
		snprintf(s->error, sizeof(s->error), "%s",
			 gsock_loop_error(s->loop));
		stop(s);
	}
	if (s->changed)
		s->changed(s->arg);
}

/* ---- an instance ---- */

static void instance_view(void *arg, const struct group_event *ev,
			  const struct group_member *members)
{
	struct gsock_service *s = arg;

	kit_ignore_views(s->sock);
	report(s, 0);
}

/* If the reply cannot be sent, the search repeats its query. */
static void instance_message(void *arg, const struct kit_msg *msg)
{
	struct gsock_service *s = arg;
	uint64_t now = kit_now(s->loop);
	struct wbuf b = {};

	put_num(&b, s->ttl_ms, 4);
	put_num(&b, s->expires > now ? s->expires - now : 0, 4);
	put_text(&b, s->attrs);
	if (msg->query && !b.failed)
		kit_reply(s->sock, msg->from, msg->query, false, b.data, b.len);
	free(b.data);
}

void gsock_service_renew(struct gsock_service *s)
{
	s->expires = kit_now(s->loop) + s->ttl_ms;
}

/* ---- a search ---- */

static void publish(struct kit_timer *timer)
{
	struct gsock_service *s =
		container_of(timer, struct gsock_service, publish);
	unsigned int n = 0;
	struct peer *p;

	TAILQ_FOREACH(p, &s->peers, link) {
		/* The first list is complete. */
		if (!p->known && s->state)
			return;
		n += p->listed;
	}
	free(s->list);
	s->list = calloc(n + 1, sizeof(*s->list));
	s->listed = 0;
	TAILQ_FOREACH(p, &s->peers, link)
		if (p->listed && s->list)
			s->list[s->listed++] = p->entry;
	report(s, s->list ? 0 : kit_fail(s->loop, -ENOMEM, "out of memory"));
}

static void set_listed(struct peer *p, bool listed)
{
	if (p->listed != listed || p->search->state)
		kit_timer_start(p->search->loop, &p->search->publish, 0);
	p->listed = listed;
}

static void peer_expired(struct kit_timer *timer)
{
	set_listed(container_of(timer, struct peer, expiry), false);
}

static void peer_poll(struct kit_timer *timer)
{
	struct peer *p = container_of(timer, struct peer, poll);
	struct gsock_service *s = p->search;
	struct kit_dest dest = { .to = &p->addr, .order = GROUP_ORDER_FIFO };
	int err;

	s->queries = s->queries + 1 ?: 1;
	p->query = s->queries;
	p->asked = kit_now(s->loop);
	dest.query = (struct group_query){ p->query, 1, QUERY_MS };
	err = kit_send(s->sock, &dest, NULL, 0);
	if (err == -EACCES)
		report(s, kit_fail(s->loop, err,
				   "a search needs write permission: create "
				   "the service with --mode 0660 or 0666"));
	else if (err)
		kit_timer_start(s->loop, &p->poll, QUERY_MS);
}

static void search_reply(void *arg, const struct kit_msg *msg)
{
	struct gsock_service *s = arg;
	struct service_reply reply;
	uint64_t waited;
	struct peer *p;

	TAILQ_FOREACH(p, &s->peers, link)
		if (p->query == msg->reply.id)
			break;
	if (!p)
		return;
	p->query = 0;
	p->known = true;
	if (msg->reply.reason || !service_decode(msg->data, msg->len, &reply)) {
		kit_timer_start(s->loop, &p->poll, QUERY_MS);
		set_listed(p, p->listed);
		return;
	}
	if (!service_matches(reply.attrs, s->attrs)) {
		set_listed(p, false);
		return;
	}
	strcpy(p->entry.attrs, reply.attrs);
	/* SV1: the time runs from the query, so a late reply does not extend it. */
	waited = kit_now(s->loop) - p->asked;
	set_listed(p, !reply.ttl_ms || reply.left_ms > waited);
	if (reply.ttl_ms)
		kit_timer_start(s->loop, &p->poll, reply.ttl_ms / 4);
	if (reply.left_ms > waited)
		kit_timer_start(s->loop, &p->expiry, reply.left_ms - waited);
}

static int add_peer(struct gsock_service *s, const struct group_member *m)
{
	struct group_identity id;
	struct peer *p;

	if (kit_identity(s->sock, kit_addr_of(m), &id) ||
	    strcmp(id.label, INSTANCE_LABEL))
		return 0;
	p = malloc(sizeof(*p));
	if (!p)
		return kit_fail(s->loop, -ENOMEM, "out of memory");
	*p = (struct peer){ .search = s,
			    .addr = kit_addr_of(m),
			    .poll.fn = peer_poll,
			    .expiry.fn = peer_expired,
			    .entry = { m->node, id.pid, id.uid } };
	strcpy(p->entry.host, id.host);
	TAILQ_INSERT_TAIL(&s->peers, p, link);
	kit_timer_start(s->loop, &p->poll, 0);
	return 0;
}

static void remove_peer(struct gsock_service *s, const struct group_member *m)
{
	struct peer *p;

	TAILQ_FOREACH(p, &s->peers, link) {
		if (kit_addr_equal(p->addr, kit_addr_of(m))) {
			set_listed(p, false);
			peer_free(p);
			return;
		}
	}
}

/* The service has no instance, unless @state says that this is unknown. */
static void search_absent(void *arg, int state)
{
	struct gsock_service *s = arg;

	if (!state && s->state)
		kit_timer_start(s->loop, &s->publish, 0);
}

static void search_view(void *arg, const struct group_event *ev,
			const struct group_member *members)
{
	struct gsock_service *s = arg;
	unsigned int i;
	int err = 0;

	for (i = 0; i < ev->left; i++)
		remove_peer(s, &members[ev->members + i]);
	for (i = 0; i < ev->members && !err; i++)
		if (!s->viewed || members[i].change == GROUP_JOINED)
			err = add_peer(s, &members[i]);
	s->viewed = true;
	if (err) {
		report(s, err);
	} else if (TAILQ_EMPTY(&s->peers)) {
		/* L8 */
		kit_close(s->sock);
		s->sock = NULL;
		observer_start(&s->observer, true);
		search_absent(s, 0);
	}
}

static void search_join(void *arg)
{
	static const struct kit_sock_ops ops = { .view = search_view,
						 .reply = search_reply,
						 .closed = report };
	struct gsock_service *s = arg;
	int err = join(s, "search", &ops);

	s->viewed = false;
	if (err)
		report(s, err);
}

/* ---- the interface ---- */

/* Start an instance with @ops, or else a search. */
static int start(struct gsock_service *init, const char *name,
		 const char *attrs, const struct kit_sock_ops *ops,
		 struct gsock_service **out)
{
	struct gsock_service *s;
	int err;

	if (!valid_attrs(attrs))
		return kit_fail(
			init->loop, -EINVAL,
			"attributes have the form KEY=VALUE, no control "
			"characters, and up to %d bytes together",
			GSOCK_SERVICE_ATTRS_MAX);
	s = malloc(sizeof(*s));
	if (!s)
		return kit_fail(init->loop, -ENOMEM, "out of memory");
	*s = *init;
	s->state = -EINPROGRESS;
	s->publish.fn = publish;
	strcpy(s->attrs, attrs);
	TAILQ_INIT(&s->peers);
	s->observer = (struct observer){ s->loop, search_join, search_absent,
					 s->group, s };
	err = kit_group_name(s->loop, "service", name, s->group);
	if (!err && ops)
		err = join(s, INSTANCE_LABEL, ops);
	else if (!err)
		observer_start(&s->observer, false);
	if (err)
		free(s);
	else
		*out = s;
	return err;
}

int gsock_service_add(struct gsock_loop *loop, const char *name,
		      const char *attrs, uint32_t ttl_ms,
		      void (*changed)(void *arg), void *arg,
		      struct gsock_service **service)
{
	static const struct kit_sock_ops ops = { .view = instance_view,
						 .message = instance_message,
						 .closed = report };
	struct gsock_service init = {
		.loop = loop, .changed = changed, .arg = arg, .ttl_ms = ttl_ms
	};

	if (ttl_ms && ttl_ms < GSOCK_SERVICE_TTL_MIN_MS)
		return kit_fail(loop, -EINVAL,
				"a time to live is at least %d ms",
				GSOCK_SERVICE_TTL_MIN_MS);
	return start(&init, name, attrs, &ops, service);
}

int gsock_service_find(struct gsock_loop *loop, const char *name,
		       const char *match, void (*changed)(void *arg), void *arg,
		       struct gsock_service **service)
{
	struct gsock_service init = { .loop = loop,
				      .changed = changed,
				      .arg = arg };

	return start(&init, name, match, NULL, service);
}

int gsock_service_state(struct gsock_service *s)
{
	if (s->state && s->state != -EINPROGRESS)
		kit_fail(s->loop, 0, "%s", s->error);
	return s->state;
}

unsigned int gsock_service_list(const struct gsock_service *s,
				const struct gsock_service_entry **entries)
{
	*entries = s->list;
	return s->listed;
}

struct gsock_loop *service_loop(const struct gsock_service *s)
{
	return s->loop;
}

void gsock_service_free(struct gsock_service *s)
{
	if (!s)
		return;
	stop(s);
	free(s->list);
	free(s);
}
