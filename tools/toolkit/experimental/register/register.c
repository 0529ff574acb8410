// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The handle of a memory: its sockets, and the reports of servers. "Shared registers"
 * in tools/docs/experimental.rst has the rules RG1 and following.
 *
 * The era keeps the contents of a lost memory apart from those of its replacement
 * (RG3).
 */
#include <errno.h>
#include <stdio.h>
#include "lock/lock.h"
#include "register/register.h"

/* The time between a client's first probes. */
#define PROBE_MS 10
/* A server that has stopped reading, and blocks the others this long, is evicted. */
#define SLOW_MS 2000

/* The first is the default. */
static const struct register_quorums *const systems[] = {
	&majority_quorums,
	&square_quorums,
	&timed_quorums,
};

/* Return the quorum system @name, the default for no @name, or NULL. */
static const struct register_quorums *find_quorums(const char *name)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(systems); i++)
		if (!name || !strcmp(name, systems[i]->name))
			return systems[i];
	return NULL;
}

/* Return false without memory. */
static bool set_quorums(struct gsock_register *r,
			const struct register_quorums *quorums)
{
	r->state = calloc(1, quorums->size);
	if (!r->state)
		return false;

	r->quorums = quorums;
	r->resend_ms = quorums->resend_ms;
	return true;
}

/* ---- datagrams ---- */

struct wbuf register_datagram(const struct gsock_register *r, unsigned int type)
{
	struct wbuf b = {};

	put_num(&b, type, 1);
	put_num(&b, r->era, 8);
	return b;
}

/* A datagram that cannot be sent is as good as lost. */
static void transmit(struct gsock_register *r, const struct kit_addr *to,
		     bool any, struct wbuf *b)
{
	struct kit_dest dest = { .to = to,
				 .any = any,
				 .order = GROUP_ORDER_LOSSY };

	if (!b->failed && r->dgram)
		kit_send(r->dgram, &dest, b->data, b->len);
	free(b->data);
}

void register_send(struct gsock_register *r, const struct kit_addr *to,
		   struct wbuf *b)
{
	transmit(r, to, false, b);
}

void register_send_any(struct gsock_register *r, struct wbuf *b)
{
	transmit(r, NULL, true, b);
}

void register_describe(struct gsock_register *r, struct register_info *info)
{
	*info = (struct register_info){ .quorums = r->quorums,
					.era = r->era,
					.registers = r->table.count };
	r->quorums->describe(r, info);
}

static void send_info(struct gsock_register *r, struct kit_addr to)
{
	struct wbuf b = register_datagram(r, REGISTER_MSG_INFO);
	struct register_info info;

	register_describe(r, &info);
	put_text(&b, r->quorums->name);
	put_num(&b, info.replica, 1);
	put_num(&b, info.available, 1);
	put_num(&b, info.changing, 1);
	put_num(&b, info.registers, 2);
	put_text(&b, info.text);
	register_send(r, &to, &b);
}

static void receive_info(struct gsock_register *r, struct kit_addr from,
			 uint64_t era, struct rbuf *b)
{
	struct register_info info = { .era = era };

	info.quorums = find_quorums(get_text(b, GROUP_LABEL_MAX));
	info.replica = get_num(b, 1);
	info.available = get_num(b, 1);
	info.changing = get_num(b, 1);
	info.registers = get_num(b, 2);
	strcpy(info.text, get_text(b, sizeof(info.text) - 1));
	if (!rbuf_done(b) || !info.quorums)
		return;

	/* A client learns the quorum system from the first report. */
	if (!r->quorums && !set_quorums(r, info.quorums))
		return;
	r->reported = era;

	/* A client keeps its first era, since a later one may lack writes (RG3). */
	if (!r->server && !r->era && era && info.quorums == r->quorums) {
		r->era = era;
		register_restart_all(r);
	}

	if (r->on_info)
		r->on_info(r, from, &info);
	if (era)
		register_init_reported(r, &info);
}

static void receive_init(struct gsock_register *r, struct rbuf *b)
{
	uint64_t era = get_num(b, 8);
	unsigned int replicas = get_num(b, 1);

	if (!rbuf_done(b) || !era || replicas > GSOCK_REGISTER_REPLICAS_MAX)
		return;

	if (era != r->era && r->quorums->init)
		r->quorums->init(r, era, replicas);
}

static void on_datagram(void *arg, const struct kit_msg *msg)
{
	struct rbuf b = rbuf_of(msg->data, msg->len);
	unsigned int type = get_num(&b, 1);
	uint64_t era = get_num(&b, 8);
	struct gsock_register *r = arg;
	bool same_era = era == r->era;

	if (r->server && r->quorums->foreign && r->quorums->foreign(r, msg))
		return;
	if (b.failed)
		return;

	if (type == REGISTER_MSG_INFO) {
		receive_info(r, msg->from, era, &b);
		return;
	}

	/* The messages of operations count only within one era (RG3). */
	if (type >= REGISTER_MSG_REQUEST && era && same_era) {
		if (type < REGISTER_MSG_QUORUMS)
			register_proxy(r, msg->from, type, &b);
		else if (r->quorums->datagram &&
			 (r->server || r->quorums->direct))
			r->quorums->datagram(r, msg->from, type, &b);
		return;
	}

	/* To all other datagrams, including probes, a server replies with its report. */
	if (!r->server)
		return;
	if (type == REGISTER_MSG_INIT && same_era)
		receive_init(r, &b);
	if (!r->error)
		send_info(r, msg->from);
}

/* ---- opening and closing ---- */

static void on_connected(void *arg)
{
	register_restart_all(arg);
}

/* Other users can only be clients, and so cannot change who the replicas are. */
static struct kit_sock_config sock_config(const struct gsock_register *r,
					  const char *group)
{
	return (struct kit_sock_config){
		.group = group,
		.type = r->server ? r->quorums->type : NULL,
		.client = !r->server,
		.owner_joins = true,
	};
}

static void open_ordered(struct gsock_register *r)
{
	struct kit_sock_config config = sock_config(r, r->ordered_name);
	int err;

	config.props.slow_ms = SLOW_MS;
	err = kit_open(r->loop, &config, r->quorums->ordered, r, &r->ordered);
	if (err)
		register_closed(r, err);
}

void register_rejoin(struct gsock_register *r)
{
	kit_close(r->ordered);
	r->ordered = NULL;
	open_ordered(r);
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct gsock_register *r = arg;

	if (r->quorums->view)
		r->quorums->view(r, ev, members);
	else
		kit_ignore_views(r->dgram);

	/*
	 * Join the ordinary group only as a member of the datagram group. Otherwise the
	 * server could become a replica that requests do not reach (RG8).
	 */
	if (r->server && !r->error && r->quorums->ordered && !r->ordered)
		open_ordered(r);
}

static void stop(struct gsock_register *r)
{
	if (r->server && r->quorums->stop)
		r->quorums->stop(r);
	kit_close(r->dgram);
	kit_close(r->ordered);
	r->dgram = NULL;
	r->ordered = NULL;
}

void register_closed(void *arg, int err)
{
	struct gsock_register *r = arg;

	if (r->error)
		return;

	r->error = err;
	snprintf(r->reason, sizeof(r->reason), "%s",
		 err == -ESHUTDOWN ? "the handle has left the memory" :
				     gsock_loop_error(r->loop));
	stop(r);
	register_expire_all(r);
}

static int open_dgram(struct gsock_register *r, const char *name)
{
	static const struct kit_sock_ops ops = { .connected = on_connected,
						 .view = on_view,
						 .message = on_datagram,
						 .closed = register_closed };
	char group[GROUP_NAME_MAX + 1] = "";
	struct kit_sock_config config = sock_config(r, group);
	int err = kit_group_name(r->loop, "register", name, group);

	if (err)
		return err;

	kit_group_name(r->loop, "register-config", name, r->ordered_name);
	config.dgram = true;
	return kit_open(r->loop, &config, &ops, r, &r->dgram);
}

static int start(struct gsock_register *r, const char *name,
		 const struct gsock_register_options *options)
{
	if (r->server && r->quorums->start) {
		int err = r->quorums->start(r, options);

		if (err)
			return err;
	}

	return open_dgram(r, name);
}

/* Create a server of @quorums, or a client if that is NULL. */
static int create(struct gsock_loop *loop, const char *name,
		  const struct register_quorums *quorums,
		  const struct gsock_register_options *options,
		  struct gsock_register **out)
{
	struct gsock_register *r = calloc(1, sizeof(*r));
	int err;

	if (!r || (quorums && !set_quorums(r, quorums))) {
		free(r);
		return kit_fail(loop, -ENOMEM, "out of memory");
	}

	r->loop = loop;
	r->server = quorums != NULL;
	TAILQ_INIT(&r->ops);

	/*
	 * The id, never 0, names the handle as a replica and in the tags of its writes.
	 * A restarted process gets a new one, since it has lost its registers (RG3).
	 */
	r->id = kit_random(loop) ?: 1;

	/* Serials identify attempts, and must differ from those of other handles too. */
	r->serial = kit_random(loop);

	/* A quorum system that needs no initialization has only one era. */
	if (r->server && !quorums->init)
		r->era = REGISTER_FIXED_ERA;

	/* A client probes until a report names the quorum system, which has its own time. */
	if (!r->resend_ms)
		r->resend_ms = PROBE_MS;

	err = start(r, name, options);
	if (err) {
		gsock_register_free(r);
		return err;
	}

	*out = r;
	return 0;
}

int gsock_register_open(struct gsock_loop *loop, const char *name,
			struct gsock_register **reg)
{
	return create(loop, name, NULL, NULL, reg);
}

int gsock_register_serve(struct gsock_loop *loop, const char *name,
			 const struct gsock_register_options *options,
			 struct gsock_register **reg)
{
	static const struct gsock_register_options defaults;
	const struct register_quorums *quorums;

	if (!options)
		options = &defaults;

	quorums = find_quorums(options->quorums);
	if (!quorums)
		return kit_fail(loop, -EINVAL,
				"there is no quorum system '%s': choose "
				"majority, square or timed",
				options->quorums);
	if (quorums != &square_quorums && options->capacity)
		return kit_fail(loop, -EINVAL,
				"capacity is a setting of square quorums");
	if (quorums != &timed_quorums &&
	    (options->miss || options->churn || options->refresh_ms))
		return kit_fail(loop, -EINVAL,
				"miss, churn and refresh are settings of timed "
				"quorums");

	return create(loop, name, quorums, options, reg);
}

void gsock_register_leave(struct gsock_register *r)
{
	if (!r->error && r->server && r->quorums->leave)
		r->quorums->leave(r);
	else
		register_closed(r, -ESHUTDOWN);
}

int gsock_register_state(struct gsock_register *r)
{
	return r->error ? kit_fail(r->loop, r->error, "%s", r->reason) : 0;
}

void gsock_register_free(struct gsock_register *r)
{
	if (!r)
		return;
	if (!r->error)
		stop(r);
	register_free_ops(r);
	register_clear(&r->table);
	free(r->state);
	free(r);
}
