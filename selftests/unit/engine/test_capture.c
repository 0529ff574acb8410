// SPDX-License-Identifier: GPL-2.0
/* Captures: serialisation of events, and the inputs of a step's hash. */
#include "lib/cluster.h"
#include "base/msg.h"
#include "gpe_capture.h"

static const struct gpe_capture_args args = {
	.cfg = {
		.id = 0x01020304, .cluster = 0x1112131415161718ULL,
		.bootstrap_expect = 7, .clustered = true, .epoch_floor = 1ULL << 40,
		.heartbeat_ns = 100 * U_MS, .detect_ns = 300 * U_MS,
		.host = "db3",
	},
	.inc = 0x2122232425262728ULL, .seed = 0x3132333435363738ULL,
	.now = 0x4142434445464748ULL, .wall = 0x5152535455565758ULL,
};

/* ---- header ---- */

static void gpe_capture_head__identifies_the_format(void **state)
{
	struct gpe_capture_head head;

	(void)state;
	gpe_capture_head((u8 *)&head, &args);
	assert_memory_equal(&head, "GPER", 4);
	assert_int_equal(be16_to_cpu(head.wire), GPE_VERSION_MAX);
	assert_int_equal(head.event_size, sizeof(struct gpe_event));
	assert_int_equal(head.args.wall, args.wall);
	assert_string_equal(head.args.cfg.host, "db3");
}

/* ---- events ---- */

static u8 entry[GPE_CAPTURE_MAX];
static const u8 *const data = entry + GPE_CAPTURE_EVENT;

/* Serialise @ev into @entry, and return the step as a reader would find it. */
static struct gpe_capture_step written(const struct gpe_event *ev)
{
	u32 len = gpe_capture_event(entry, 1234, 56, ev);
	struct gpe_capture_step step = { 0 };

	memcpy(&step, entry, GPE_CAPTURE_EVENT);
	assert_int_equal(be32_to_cpu(step.len), len);
	assert_int_equal(len, GPE_CAPTURE_EVENT + step.n_data + step.n_ev);
	memcpy(&step.ev, data + step.n_data, step.n_ev);
	assert_int_equal(step.ev.type, ev->type);
	assert_int_equal(step.now, 1234);
	assert_int_equal(step.need, 56);
	return step;
}

static void gpe_capture_event__packet(void **state)
{
	u8 hdr[GPE_HDR_MAX];
	struct gpe_event ev = { .type = GPE_EV_PACKET,
				.packet = { 5, sizeof(hdr), hdr, .buf = hdr } };
	struct gpe_capture_step step;

	(void)state;
	memset(hdr, 0x5a, sizeof(hdr));
	step = written(&ev);
	assert_int_equal(step.ev.packet.path, 5);
	assert_true(!step.ev.packet.hdr && !step.ev.packet.buf);
	assert_int_equal(step.n_data, sizeof(hdr));
	assert_memory_equal(data, hdr, sizeof(hdr));
}

static void gpe_capture_event__submit(void **state)
{
	struct gpe_local local = { .port = 9 }, *at = &local;
	struct gpe_event ev = { .type = GPE_EV_SUBMIT,
				.submit = { &at, entry, 77,
					    .n_dsts = GPE_DSTS_MAX } };
	struct gpe_addr dsts[GPE_DSTS_MAX];
	struct gpe_capture_step step = written(&ev);

	(void)state;
	assert_int_equal(step.port, 9);
	assert_int_equal(step.ev.submit.len, 77);
	assert_int_equal(step.n_data, 0);
	memset(dsts, 0x5a, sizeof(dsts));
	ev.submit.dsts = dsts;
	at = NULL;
	step = written(&ev);
	assert_int_equal(step.port, 0);
	assert_true(!step.ev.submit.handle && !step.ev.submit.buf &&
		    !step.ev.submit.dsts);
	assert_int_equal(step.n_data, sizeof(dsts));
	assert_memory_equal(data, dsts, sizeof(dsts));
}

static void gpe_capture_event__join(void **state)
{
	struct gpe_local *local;
	struct gpe_event ev = { .type = GPE_EV_JOIN,
				.join = { entry, entry, "name", .port = 9,
					  .handle = &local } };
	struct gpe_capture_step step = written(&ev);

	(void)state;
	assert_int_equal(step.ev.join.port, 9);
	assert_int_equal(step.n_data, 5);
	assert_memory_equal(data, "\0name", 5);
	ev.join.ident = gpe_ident_new(1, 2, 3, "web-3", 5);
	step = written(&ev);
	assert_memory_equal(data + step.n_data - 9, "web-3name", 9);
	assert_true(!step.ev.join.host && !step.ev.join.cookie &&
		    !step.ev.join.name && !step.ev.join.ident &&
		    !step.ev.join.handle);
	gpe_ident_put(ev.join.ident);
}

static void gpe_capture_event__record(void **state)
{
	size_t size = gpe_record_size(GPE_HOSTS_MAX);
	struct gpe_record *rec = test_calloc(1, size);
	struct gpe_event ev = { .type = GPE_EV_RECORD, .record.disk = 7 };
	struct gpe_capture_step step = written(&ev);

	(void)state;
	assert_int_equal(step.ev.record.disk, 7);
	assert_int_equal(step.n_data, 0);

	rec->n = GPE_HOSTS_MAX;
	rec->host[GPE_HOSTS_MAX - 1].disk = 9;
	ev.record.rec = rec;
	step = written(&ev);
	assert_null(step.ev.record.rec);
	assert_int_equal(step.n_data, size);
	assert_memory_equal(data, rec, size);
	test_free(rec);
}

static void gpe_capture_event__handle_becomes_port(void **state)
{
	struct gpe_local local = { .port = 9 }, *at = &local;
	const struct gpe_event evs[] = {
		{ GPE_EV_LEAVE, .leave.handle = &at },
		{ GPE_EV_XFER, .xfer.handle = &at },
		{ GPE_EV_PERM, .perm.handle = &at },
		{ GPE_EV_LIMIT, .limit.handle = &at },
		{ GPE_EV_IDLE, .idle.handle = &at },
		{ GPE_EV_REJOIN, .rejoin.handle = &at },
	};
	u32 i;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(evs); i++)
		assert_int_equal(written(&evs[i]).port, 9);
}

/* Only the type remains of an event that has nothing but a pointer. */
static void gpe_capture_event__has_no_addresses(void **state)
{
	static struct gpe_rec *recs[1];
	static struct list_head list;
	static const struct gpe_event evs[] = {
		{ .type = GPE_EV_TICK },
		{ GPE_EV_CHAN, .chan.ptr = entry },
		{ GPE_EV_CONSUMED, .consumed = &list },
		{ GPE_EV_READ, .read.recs = recs },
	};
	u32 i;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(evs); i++)
		assert_in_range(written(&evs[i]).n_ev, 0, sizeof(evs[i].type));
}

/* ---- results ---- */

static const char *host_name(const void *host)
{
	return host;
}

static u32 cookie_port(const void *cookie)
{
	return *(const u32 *)cookie;
}

static const struct gpe_capture_names names = { host_name, cookie_port };

/* All inputs of a step's hash. @view has space for MEMBERS entries. */
struct step {
	struct gpe_event ev;
	struct gpe_out *out;
	struct gpe_msg msg;
	struct gpe_quorum_rec note;
	struct gpe_view_rec view_rec;
	struct gpe_view *view;
	u32 cookie;
	u8 hdr[4];
};

enum { MEMBERS = 2 };

static void setup(struct step *s)
{
	memset(s, 0, sizeof(*s));
	s->out = test_calloc(1, sizeof(*s->out));
	s->view = test_calloc(1, sizeof(*s->view) +
				 MEMBERS * sizeof(s->view->m[0]));
	s->view->n = 1;
	s->view->n_left = 1;
	s->view_rec.rec.type = GPE_REC_VIEW;
	s->view_rec.view = s->view;
	s->msg.rec.type = GPE_REC_MSG;
	s->note.rec.type = GPE_REC_SUSPENDED;
	s->out->n = 1;
}

static void teardown(struct step *s)
{
	test_free(s->view);
	test_free(s->out);
}

static u64 hash(const struct step *s)
{
	u8 p[GPE_CAPTURE_RESULT + 1];

	p[GPE_CAPTURE_RESULT] = 0xee;
	gpe_capture_result(p, &s->ev, s->out, &names);
	assert_int_equal(get_unaligned_be16(p), s->out->n);
	assert_int_equal(p[2], s->out->more);
	assert_int_equal(p[GPE_CAPTURE_RESULT], 0xee);
	return get_unaligned_be64(p + 3);
}

/* Check that the hash is deterministic and depends on @what. */
#define CHANGES(s, what) do {				\
	u64 was = hash(s);				\
							\
	assert_int_equal(hash(s), was);			\
	(what)++;					\
	assert_int_not_equal(hash(s), was);		\
	(what)--;					\
	assert_int_equal(hash(s), was);			\
} while (0)

/* The same for a bool. */
#define TOGGLES(s, what)                            \
	do {                                        \
		u64 was = hash(s);                  \
                                                    \
		(what) = !(what);                   \
		assert_int_not_equal(hash(s), was); \
		(what) = !(what);                   \
		assert_int_equal(hash(s), was);     \
	} while (0)

static void gpe_capture_result__event_results(void **state)
{
	struct step s;

	(void)state;
	setup(&s);
	s.out->n = 0;
	s.ev.type = GPE_EV_SUBMIT;
	CHANGES(&s, s.ev.submit.ret);
	CHANGES(&s, s.ev.submit.block);
	s.ev = (struct gpe_event){ .type = GPE_EV_JOIN };
	CHANGES(&s, s.ev.join.ret);
	s.ev = (struct gpe_event){ .type = GPE_EV_CONFIG };
	CHANGES(&s, s.ev.config.ret);
	s.ev = (struct gpe_event){ .type = GPE_EV_RECORD };
	CHANGES(&s, s.ev.record.ret);
	s.ev = (struct gpe_event){ .type = GPE_EV_PACKET };
	TOGGLES(&s, s.ev.packet.discovered);
	s.out->more = true;
	hash(&s);
	teardown(&s);
}

static void gpe_capture_result__datagrams(void **state)
{
	struct gpe_act_send *send;
	u16 path = 0;
	struct step s;

	(void)state;
	setup(&s);
	s.out->act[0].type = GPE_ACT_SEND;
	send = &s.out->act[0].send;
	send->hdr = s.hdr;
	send->hdr_len = sizeof(s.hdr);
	send->to.path = &path;
	CHANGES(&s, send->to.n);
	send->to.n = 1;
	CHANGES(&s, path);
	CHANGES(&s, send->len);
	CHANGES(&s, send->pad);
	TOGGLES(&s, send->mcast);
	CHANGES(&s, s.hdr[0]);
	CHANGES(&s, s.hdr[3]);
	teardown(&s);
}

static void gpe_capture_result__messages(void **state)
{
	struct gpe_act *act;
	struct step s;
	char name[] = "group";
	u64 multicast;

	(void)state;
	setup(&s);
	act = &s.out->act[0];
	act->type = GPE_ACT_DELIVER;
	act->deliver.host = name;
	act->deliver.cookie = &s.cookie;
	act->deliver.rec = &s.msg.rec;
	CHANGES(&s, name[4]);
	CHANGES(&s, s.msg.user_vid.epoch);
	CHANGES(&s, s.msg.user_vid.seq);
	CHANGES(&s, s.msg.sender.inc);
	CHANGES(&s, s.msg.sender.port);
	CHANGES(&s, s.msg.position);
	CHANGES(&s, s.msg.lamport);
	CHANGES(&s, s.msg.dst_port);
	CHANGES(&s, s.msg.rec.rpc);
	s.msg.flags = GPE_MSG_RPC;
	CHANGES(&s, s.msg.query_id);
	CHANGES(&s, s.msg.len);
	multicast = hash(&s);
	act->type = GPE_ACT_DELIVER_ONE;
	assert_int_not_equal(hash(&s), multicast);
	CHANGES(&s, s.cookie);
	CHANGES(&s, s.msg.len);
	teardown(&s);
}

static void gpe_capture_result__views(void **state)
{
	struct gpe_ident *ident = gpe_ident_new(1, 2, 3, "a", 1);
	struct gpe_act *act;
	struct step s;
	u64 suspended;

	(void)state;
	setup(&s);
	act = &s.out->act[0];
	act->type = GPE_ACT_DELIVER;
	act->deliver.host = "group";
	act->deliver.rec = &s.view_rec.rec;
	CHANGES(&s, s.view->id.epoch);
	CHANGES(&s, s.view->id.seq);
	CHANGES(&s, s.view->m[0].addr.inc);
	CHANGES(&s, s.view->m[0].addr.port);
	CHANGES(&s, s.view->m[0].change);
	CHANGES(&s, s.view->m[1].addr.port);
	s.view->m[1].ident = ident;
	CHANGES(&s, ident->pid);
	CHANGES(&s, ident->gid);
	CHANGES(&s, ident->label[0]);
	gpe_ident_put(ident);
	act->deliver.rec = &s.note.rec;
	CHANGES(&s, s.note.vid.epoch);
	CHANGES(&s, s.note.vid.seq);
	suspended = hash(&s);
	s.note.rec.type = GPE_REC_RESUMED;
	assert_int_not_equal(hash(&s), suspended);
	teardown(&s);
}

static void gpe_capture_result__nodes_and_transfers(void **state)
{
	struct gpe_nodes *nodes =
		gpe_alloc(sizeof(*nodes) + sizeof(nodes->node[0]));
	struct gpe_nodes_rec nodes_rec = { .rec.type = GPE_REC_NODES,
					   .nodes = nodes };
	struct gpe_xfer_rec xfer = { .rec.type = GPE_REC_XFER };
	struct gpe_act *act;
	struct step s;

	(void)state;
	setup(&s);
	act = &s.out->act[0];
	act->type = GPE_ACT_DELIVER;
	act->deliver.host = "group";
	act->deliver.rec = &nodes_rec.rec;
	nodes->n = 1;
	CHANGES(&s, nodes->epoch);
	CHANGES(&s, nodes->node[0].votes);
	act->deliver.rec = &xfer.rec;
	CHANGES(&s, xfer.kind);
	CHANGES(&s, xfer.vid.seq);
	CHANGES(&s, xfer.recipient.port);
	CHANGES(&s, xfer.donor.inc);
	gpe_free(nodes);
	teardown(&s);
}

static void gpe_capture_result__others(void **state)
{
	struct gpe_act *act;
	char name[] = "group";
	struct step s;

	(void)state;
	setup(&s);
	act = &s.out->act[0];
	act->type = GPE_ACT_GONE;
	act->gone.cookie = &s.cookie;
	CHANGES(&s, s.cookie);
	CHANGES(&s, act->gone.error);
	CHANGES(&s, act->gone.reason);
	*act = (struct gpe_act){ .type = GPE_ACT_WAKE, .wake = { name } };
	CHANGES(&s, name[0]);
	*act = (struct gpe_act){ .type = GPE_ACT_PEER };
	CHANGES(&s, act->peer.path);
	act->peer.up = true;
	hash(&s);
	*act = (struct gpe_act){ .type = GPE_ACT_PEER_EXPIRED };
	CHANGES(&s, act->peer.path);
	*act = (struct gpe_act){ .type = GPE_ACT_PMTU_CLAMP };
	CHANGES(&s, act->clamp.path);
	CHANGES(&s, act->clamp.mtu);
	*act = (struct gpe_act){ .type = GPE_ACT_FAULT };
	CHANGES(&s, act->fault.node);
	CHANGES(&s, act->fault.type);
	CHANGES(&s, act->fault.reason);
	*act = (struct gpe_act){ .type = GPE_ACT_NODE };
	CHANGES(&s, act->type);
	/* The hash covers the actions after the first, too. */
	s.out->n = 2;
	s.out->act[1].type = GPE_ACT_PEER;
	CHANGES(&s, s.out->act[1].peer.path);
	teardown(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(gpe_capture_head__identifies_the_format),
		cmocka_unit_test(gpe_capture_event__packet),
		cmocka_unit_test(gpe_capture_event__submit),
		cmocka_unit_test(gpe_capture_event__join),
		cmocka_unit_test(gpe_capture_event__record),
		cmocka_unit_test(gpe_capture_event__handle_becomes_port),
		cmocka_unit_test(gpe_capture_event__has_no_addresses),
		cmocka_unit_test(gpe_capture_result__event_results),
		cmocka_unit_test(gpe_capture_result__datagrams),
		cmocka_unit_test(gpe_capture_result__messages),
		cmocka_unit_test(gpe_capture_result__views),
		cmocka_unit_test(gpe_capture_result__nodes_and_transfers),
		cmocka_unit_test(gpe_capture_result__others),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
