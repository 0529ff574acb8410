// SPDX-License-Identifier: GPL-2.0
/* Captures: serialisation of events, and the inputs of a step's hash. */
#include "lib/cluster.h"
#include "base/msg.h"
#include "gpe_capture.h"

static const struct gpe_capture_args args = {
	.cfg = {
		.id = 0x01020304, .cluster = 0x1112131415161718ULL,
		.votes = 3, .expected_votes = 7,
		.forced = true, .clustered = true, .epoch_floor = 1ULL << 40,
		.partition = GPE_PARTITION_NONE,
		.heartbeat_ns = 100 * U_MS, .detect_ns = 300 * U_MS,
		.host = "db3",
	},
	.inc = 0x2122232425262728ULL, .seed = 0x3132333435363738ULL,
	.now = 0x4142434445464748ULL, .wall = 0x5152535455565758ULL,
};

/* ---- header ---- */

static void gpe_capture_head_get__round_trip(void **state)
{
	struct gpe_capture_args got = { 0 };
	u8 p[GPE_CAPTURE_HEAD];
	u16 wire = 0;

	(void)state;
	gpe_capture_head(p, &args);
	assert_int_equal(gpe_capture_head_get(p, sizeof(p), &got, &wire), 0);
	assert_int_equal(wire, GPE_VERSION);
	assert_int_equal(got.cfg.id, args.cfg.id);
	assert_int_equal(got.cfg.cluster, args.cfg.cluster);
	assert_int_equal(got.cfg.votes, args.cfg.votes);
	assert_int_equal(got.cfg.expected_votes, args.cfg.expected_votes);
	assert_int_equal(got.cfg.partition, args.cfg.partition);
	assert_int_equal(got.cfg.heartbeat_ns, args.cfg.heartbeat_ns);
	assert_int_equal(got.cfg.detect_ns, args.cfg.detect_ns);
	assert_int_equal(got.cfg.epoch_floor, args.cfg.epoch_floor);
	assert_true(got.cfg.forced && got.cfg.clustered);
	assert_int_equal(got.inc, args.inc);
	assert_int_equal(got.seed, args.seed);
	assert_int_equal(got.now, args.now);
	assert_int_equal(got.wall, args.wall);
	assert_string_equal(got.cfg.host, "db3");
}

static void gpe_capture_head_get__rejects_other_formats(void **state)
{
	struct gpe_capture_args got;
	u8 p[GPE_CAPTURE_HEAD];
	u16 wire = 0;

	(void)state;
	gpe_capture_head(p, &args);
	assert_int_equal(gpe_capture_head_get(p, 7, &got, &wire), -EINVAL);
	assert_int_equal(gpe_capture_head_get(p, sizeof(p) - 1, &got, &wire),
			 -EINVAL);
	p[0] ^= 1;
	assert_int_equal(gpe_capture_head_get(p, sizeof(p), &got, &wire),
			 -EINVAL);
	gpe_capture_head(p, &args);
	p[5]++;
	assert_int_equal(gpe_capture_head_get(p, sizeof(p), &got, &wire),
			 -EPROTO);
	/* The version is returned even if the rest cannot be read. */
	gpe_capture_head(p, &args);
	put_unaligned_be16(GPE_VERSION + 1, p + 6);
	assert_int_equal(gpe_capture_head_get(p, 8, &got, &wire), -EPROTO);
	assert_int_equal(wire, GPE_VERSION + 1);
}

/* ---- events ---- */

/*
 * Serialise @ev and check the step header. Point *@p at the event's fields and
 * return their length.
 */
static u32 written(u8 *buf, const struct gpe_event *ev, const u8 **p)
{
	u32 len;

	memset(buf, 0xee, GPE_CAPTURE_MAX);
	len = gpe_capture_event(buf, 0x0102030405060708ULL, 0x0a0b, ev);
	assert_int_equal(get_unaligned_be32(buf), len);
	assert_int_equal(buf[4], ev->type);
	assert_int_equal(get_unaligned_be64(buf + 5), 0x0102030405060708ULL);
	assert_int_equal(get_unaligned_be16(buf + 13), 0x0a0b);
	assert_in_range(len, GPE_CAPTURE_EVENT, GPE_CAPTURE_MAX);
	if (len < GPE_CAPTURE_MAX)
		assert_int_equal(buf[len], 0xee);
	*p = buf + GPE_CAPTURE_EVENT;
	return len - GPE_CAPTURE_EVENT;
}

static void gpe_capture_event__packet(void **state)
{
	u8 buf[GPE_CAPTURE_MAX], hdr[GPE_HDR_MAX];
	struct gpe_event ev = {
		.type = GPE_EV_PACKET,
		.packet = {
			.path = 5, .hdr = hdr, .hdr_len = sizeof(hdr),
			.len = 4000,
		},
	};
	const u8 *p;

	(void)state;
	memset(hdr, 0x5a, sizeof(hdr));
	assert_int_equal(written(buf, &ev, &p), 12 + sizeof(hdr));
	assert_int_equal(get_unaligned_be32(p), 5);
	assert_int_equal(get_unaligned_be32(p + 4), 4000);
	assert_int_equal(get_unaligned_be32(p + 8), sizeof(hdr));
	assert_memory_equal(p + 12, hdr, sizeof(hdr));
}

static void gpe_capture_event__submit(void **state)
{
	struct gpe_local local = { .port = 9 }, *at = &local;
	struct gpe_addr dsts[GPE_DSTS_MAX];
	u8 buf[GPE_CAPTURE_MAX];
	struct gpe_event ev = {
		.type = GPE_EV_SUBMIT,
		.submit = {
			.handle = &at, .len = 77, .level = GPE_SAFE,
			.dst = { .inc = 11, .node = 12, .port = 13 },
			.vid = { 14, 15 }, .local_space = 16,
			.rpc = GPE_RPC_QUERY, .query_id = 17,
		},
	};
	const u8 *p;
	u32 i;

	(void)state;
	assert_int_equal(written(buf, &ev, &p), 52);
	assert_int_equal(get_unaligned_be32(p), 9);
	assert_int_equal(get_unaligned_be32(p + 4), 77);
	assert_int_equal(p[8], GPE_SAFE);
	/* Fields that the engine ignores are captured as 0. */
	assert_int_equal(p[9], 0);
	assert_int_equal(p[10], GPE_RPC_QUERY);
	assert_int_equal(get_unaligned_be32(p + 11), 17);
	assert_int_equal(get_unaligned_be32(p + 15), 16);
	assert_int_equal(get_unaligned_be64(p + 19), 0);
	assert_int_equal(get_unaligned_be64(p + 43), 0);
	ev.submit.unicast = true;
	ev.submit.check_view = true;
	ev.submit.own_copy = true;
	ev.submit.anycast = true;
	at = NULL;
	assert_int_equal(written(buf, &ev, &p), 52);
	assert_int_equal(get_unaligned_be32(p), 0);
	assert_int_equal(p[9], 23);
	assert_int_equal(get_unaligned_be64(p + 19), 11);
	assert_int_equal(get_unaligned_be32(p + 27), 12);
	assert_int_equal(get_unaligned_be32(p + 31), 13);
	assert_int_equal(get_unaligned_be64(p + 35), 14);
	assert_int_equal(get_unaligned_be64(p + 43), 15);
	assert_int_equal(p[51], 0);
	/* The longest destination list. */
	for (i = 0; i < GPE_DSTS_MAX; i++)
		dsts[i] = (struct gpe_addr){ 100 + i, 200 + i, 300 + i };
	ev.submit.dsts = dsts;
	ev.submit.n_dsts = GPE_DSTS_MAX;
	assert_int_equal(written(buf, &ev, &p), 52 + 16 * GPE_DSTS_MAX);
	assert_int_equal(p[51], GPE_DSTS_MAX);
	p += 52 + 16 * (GPE_DSTS_MAX - 1);
	assert_int_equal(get_unaligned_be64(p), 163);
	assert_int_equal(get_unaligned_be32(p + 8), 263);
	assert_int_equal(get_unaligned_be32(p + 12), 363);
}

static void gpe_capture_event__members(void **state)
{
	struct gpe_local local = { .port = 9 }, *at = &local;
	u8 buf[GPE_CAPTURE_MAX];
	struct gpe_event ev = {
		.type = GPE_EV_JOIN,
		.join = {
			.name = "name", .port = 9, .limit = 1000,
			.props = { .order = 1, .orders = 2,
				   .msg_max = 3, .slow_ms = 4, .state_bytes = 5,
				   .perm = { 21, 22, .mode = 0644 } },
			.cred = { .truncated = true, .n_groups = 1, .groups = { 23 } },
			.xfer_flags = GPE_XFER_DONATE,
			.hint = { [GPE_HINT_LEN - 1] = 6 },
		},
	};
	const u8 *p;

	(void)state;
	assert_int_equal(written(buf, &ev, &p), 78);
	assert_int_equal(get_unaligned_be32(p), 9);
	assert_int_equal(get_unaligned_be32(p + 4), 1000);
	assert_int_equal(get_unaligned_be32(p + 8), 1);
	assert_int_equal(get_unaligned_be32(p + 12), 2);
	assert_int_equal(get_unaligned_be32(p + 16), 3);
	assert_int_equal(get_unaligned_be32(p + 20), 4);
	assert_int_equal(get_unaligned_be32(p + 24), 5);
	assert_int_equal(get_unaligned_be32(p + 30), 21);
	assert_int_equal(get_unaligned_be32(p + 34), 22);
	assert_int_equal(get_unaligned_be32(p + 38), 0644);
	assert_int_equal(p[42], 2);
	assert_int_equal(p[43], 1);
	assert_int_equal(get_unaligned_be32(p + 44), 23);
	assert_int_equal(p[48], GPE_XFER_DONATE);
	assert_int_equal(get_unaligned_be64(p + 65), 6);
	assert_memory_equal(p + 73, "\0name", 5);
	ev.join.ident = gpe_ident_new(1, 2, 3, "web-3", 5);
	assert_non_null(ev.join.ident);
	assert_int_equal(written(buf, &ev, &p), 95);
	assert_int_equal(get_unaligned_be32(p + 74), 1);
	assert_int_equal(get_unaligned_be32(p + 78), 2);
	assert_int_equal(get_unaligned_be32(p + 82), 3);
	assert_memory_equal(p + 86, "web-3name", 9);
	gpe_ident_put(ev.join.ident);

	ev = (struct gpe_event){
		.type = GPE_EV_LEAVE,
		.leave = { &at, GPE_REASON_OVERRUN },
	};
	assert_int_equal(written(buf, &ev, &p), 8);
	assert_int_equal(get_unaligned_be32(p), 9);
	assert_int_equal(get_unaligned_be32(p + 4), GPE_REASON_OVERRUN);

	ev = (struct gpe_event){
		.type = GPE_EV_XFER,
		.xfer = { &at, { 4, 5 }, true },
	};
	assert_int_equal(written(buf, &ev, &p), 22 + GPE_HINT_LEN);
	assert_int_equal(get_unaligned_be32(p), 9);
	assert_int_equal(p[4], 1);
	assert_int_equal(get_unaligned_be64(p + 13), 5);

	ev = (struct gpe_event){
		.type = GPE_EV_PERM,
		.perm = { &at,
			  5,
			  { 100, 50, 0640 },
			  1000,
			  { .privileged = true } },
	};
	assert_int_equal(written(buf, &ev, &p), 23);
	assert_int_equal(get_unaligned_be32(p), 9);
	assert_int_equal(p[4], 5);
	assert_int_equal(get_unaligned_be32(p + 5), 100);
	assert_int_equal(get_unaligned_be32(p + 13), 0640);
	assert_int_equal(get_unaligned_be32(p + 17), 1000);
	assert_int_equal(p[21], 1);

	ev = (struct gpe_event){
		.type = GPE_EV_LIMIT, .limit = { &at, 2000 },
	};
	assert_int_equal(written(buf, &ev, &p), 8);
	assert_int_equal(get_unaligned_be32(p), 9);
	assert_int_equal(get_unaligned_be32(p + 4), 2000);

	ev = (struct gpe_event){ .type = GPE_EV_IDLE, .idle = { &at, -3 } };
	assert_int_equal(written(buf, &ev, &p), 8);
	assert_int_equal(get_unaligned_be32(p), 9);
	assert_int_equal(get_unaligned_be32(p + 4), (u32)-3);
}

static void gpe_capture_event__node(void **state)
{
	struct gpe_event ev = {
		.type = GPE_EV_CONFIG,
		.config = { .cfg = args.cfg, .wall_ns = 21 },
	};
	u8 buf[GPE_CAPTURE_MAX];
	const u8 *p;

	(void)state;
	assert_int_equal(written(buf, &ev, &p), 58 + GPE_HOST_MAX + 1);
	assert_int_equal(get_unaligned_be32(p), args.cfg.id);
	assert_int_equal(get_unaligned_be64(p + 4), args.cfg.cluster);
	assert_int_equal(get_unaligned_be32(p + 12), args.cfg.votes);
	assert_int_equal(get_unaligned_be32(p + 16), args.cfg.expected_votes);
	assert_int_equal(get_unaligned_be32(p + 20), args.cfg.partition);
	assert_int_equal(get_unaligned_be64(p + 24), args.cfg.heartbeat_ns);
	assert_int_equal(get_unaligned_be64(p + 32), args.cfg.detect_ns);
	assert_int_equal(get_unaligned_be64(p + 40), args.cfg.epoch_floor);
	assert_true(p[48] && p[49]);
	assert_int_equal(get_unaligned_be64(p + 50), 21);
	assert_string_equal((const char *)p + 58, "db3");

	ev = (struct gpe_event){
		.type = GPE_EV_BEARERS, .bearers = { 2, 1, 22 },
	};
	assert_int_equal(written(buf, &ev, &p), 16);
	assert_int_equal(get_unaligned_be32(p), 2);
	assert_int_equal(get_unaligned_be32(p + 4), 1);
	assert_int_equal(get_unaligned_be64(p + 8), 22);
}

static void gpe_capture_event__peers_and_empty_events(void **state)
{
	static const enum gpe_ev_type bare[] = {
		GPE_EV_TICK, GPE_EV_CONSUMED, GPE_EV_GOODBYE, GPE_EV_READ,
	};
	struct gpe_event ev = { .type = GPE_EV_PEER_ADD, .peer = { 3, 1472, true, 9 } };
	u8 buf[GPE_CAPTURE_MAX];
	const u8 *p;
	u32 i;

	(void)state;
	assert_int_equal(written(buf, &ev, &p), 16);
	assert_int_equal(get_unaligned_be32(p), 3);
	assert_int_equal(get_unaligned_be32(p + 4), true);
	assert_int_equal(get_unaligned_be32(p + 8), 9);
	assert_int_equal(get_unaligned_be32(p + 12), 1472);
	ev.type = GPE_EV_PEER_DEL;
	assert_int_equal(written(buf, &ev, &p), 16);
	for (i = 0; i < ARRAY_SIZE(bare); i++) {
		ev.type = bare[i];
		assert_int_equal(written(buf, &ev, &p), 0);
	}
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
	s.ev = (struct gpe_event){ .type = GPE_EV_PACKET };
	TOGGLES(&s, s.ev.packet.discovered);
	s.out->more = true;
	hash(&s);
	teardown(&s);
}

static void gpe_capture_result__datagrams(void **state)
{
	struct gpe_act_send *send;
	struct step s;

	(void)state;
	setup(&s);
	s.out->act[0].type = GPE_ACT_SEND;
	send = &s.out->act[0].send;
	send->hdr = s.hdr;
	send->hdr_len = sizeof(s.hdr);
	CHANGES(&s, send->paths);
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
		cmocka_unit_test(gpe_capture_head_get__round_trip),
		cmocka_unit_test(gpe_capture_head_get__rejects_other_formats),
		cmocka_unit_test(gpe_capture_event__packet),
		cmocka_unit_test(gpe_capture_event__submit),
		cmocka_unit_test(gpe_capture_event__members),
		cmocka_unit_test(gpe_capture_event__node),
		cmocka_unit_test(gpe_capture_event__peers_and_empty_events),
		cmocka_unit_test(gpe_capture_result__event_results),
		cmocka_unit_test(gpe_capture_result__datagrams),
		cmocka_unit_test(gpe_capture_result__messages),
		cmocka_unit_test(gpe_capture_result__views),
		cmocka_unit_test(gpe_capture_result__nodes_and_transfers),
		cmocka_unit_test(gpe_capture_result__others),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
