// SPDX-License-Identifier: GPL-2.0
/*
 * sim --replay FILE: feeds the capture of a live node (kmod/node/debugfs.c) to
 * this binary's engine, and reports the first step whose actions differ from
 * the kernel's.
 */
#include "sim.h"
#include "gpe_capture.h"

enum { SOCKS = 4096, RECS_MAX = 1 << 20 };

struct replay_group {
	struct replay_group *next;
	char name[GPE_NAME_MAX + 1];
};

struct replay_sock {
	struct gpe_local *local;
	u32 port;
};

static struct {
	struct gpe_node *engine;
	struct gpe_out *out;
	struct replay_group *groups;
	struct replay_sock sock[SOCKS];
	u32 n_socks;
	struct gpe_rec *rec[RECS_MAX]; /* unread records, by number */
	u32 n_recs;
	u64 steps;
	u64 scarce;	/* steps in which the kernel's cell pool was short */
	const u8 *p;	/* read position in the current entry */
	const u8 *end;
} R;

static const char *host_name(const void *host)
{
	return ((const struct replay_group *)host)->name;
}

static u32 cookie_port(const void *cookie)
{
	return ((const struct replay_sock *)cookie)->port;
}

static const struct gpe_capture_names names = { host_name, cookie_port };

/* ---- fields ---- */

static const u8 *get(u32 n)
{
	static const u8 zero[GPE_HDR_MAX + 64];
	const u8 *p = R.p;

	if (n > (u32)(R.end - R.p)) {
		R.p = R.end;
		return zero;
	}
	R.p += n;
	return p;
}

static u32 get32(void)
{
	return get_unaligned_be32(get(4));
}

static u64 get64(void)
{
	return get_unaligned_be64(get(8));
}

static struct replay_group *group_of(const char *name, u32 len)
{
	struct replay_group *g;

	for (g = R.groups; g; g = g->next)
		if (strlen(g->name) == len && !memcmp(g->name, name, len))
			return g;
	g = calloc(1, sizeof(*g));
	if (!g)
		abort();
	memcpy(g->name, name, min_t(u32, len, GPE_NAME_MAX));
	g->next = R.groups;
	R.groups = g;
	return g;
}

/* Return the socket with this port, allocating an entry if there is none. */
static struct replay_sock *sock_of(u32 port)
{
	struct replay_sock *none = NULL;
	u32 i;

	for (i = 0; i < R.n_socks; i++) {
		if (R.sock[i].port == port && port)
			return &R.sock[i];
		if (!R.sock[i].local && !none)
			none = &R.sock[i];
	}
	if (!none && R.n_socks < SOCKS)
		none = &R.sock[R.n_socks++];
	if (!none)
		abort();
	none->local = NULL;
	none->port = port;
	return none;
}

/* ---- events ---- */

static void get_packet(struct gpe_event *ev, struct gpe_shim_buf **buf)
{
	u32 path = get32(), len = get32(), hdr_len = get32();

	if (hdr_len > GPE_HDR_MAX || len < hdr_len || len > GPE_DGRAM_MAX * 2)
		hdr_len = len = 0;
	*buf = gpe_shim_buf_new(len);
	memcpy((*buf)->data, get(hdr_len), hdr_len);
	ev->packet.path = path & ~BIT(31);
	ev->packet.more = path & BIT(31);
	ev->packet.hdr = (*buf)->data;
	ev->packet.hdr_len = hdr_len;
	ev->packet.len = len;
	ev->packet.buf = *buf;
}

static void get_addr(struct gpe_addr *addr)
{
	addr->inc = get64();
	addr->node = get32();
	addr->port = get32();
}

static void get_submit(struct gpe_event *ev, struct gpe_shim_buf **buf)
{
	static struct gpe_addr dsts[GPE_DSTS_MAX];
	u32 flags, i;

	ev->submit.handle = &sock_of(get32())->local;
	ev->submit.len = get32();
	ev->submit.level = *get(1);
	flags = *get(1);
	ev->submit.unicast = flags & 1;
	ev->submit.check_view = flags & 2;
	ev->submit.own_copy = flags & 4;
	ev->submit.other_user = flags & 8;
	ev->submit.anycast = flags & 16;
	ev->submit.rpc = *get(1);
	ev->submit.query_id = get32();
	ev->submit.local_space = get32();
	get_addr(&ev->submit.dst);
	ev->submit.vid.epoch = get64();
	ev->submit.vid.seq = get64();
	ev->submit.n_dsts = min_t(u32, *get(1), GPE_DSTS_MAX);
	ev->submit.dsts = ev->submit.n_dsts ? dsts : NULL;
	for (i = 0; i < ev->submit.n_dsts; i++)
		get_addr(&dsts[i]);
	*buf = gpe_shim_buf_new(min_t(u32, ev->submit.len, 16 * GPE_MSG_MAX));
	ev->submit.buf = *buf;
}

static struct gpe_ident *get_ident(const u8 *p, u32 len)
{
	struct gpe_ident *ident =
		len < 12 ? NULL : gpe_ident_new(get_unaligned_be32(p),
						get_unaligned_be32(p + 4),
						get_unaligned_be32(p + 8),
						(const char *)p + 12, len - 12);

	if (!ident)
		abort();
	return ident;
}

static void get_cred(struct gpe_cred *cred)
{
	u8 flags = *get(1), n = *get(1);

	cred->privileged = flags & 1;
	cred->truncated = flags & 2;
	cred->n_groups = min_t(u32, n, GPE_CRED_GROUPS_MAX);
	for (n = 0; n < cred->n_groups; n++)
		cred->groups[n] = get32();
}

static void get_join(struct gpe_event *ev, char *name)
{
	struct replay_sock *s = sock_of(get32());
	u32 len;

	ev->join.cookie = s;
	ev->join.handle = &s->local;
	ev->join.port = s->port;
	ev->join.limit = get32();
	ev->join.props.order = get32();
	ev->join.props.orders = get32();
	ev->join.props.msg_max = get32();
	ev->join.props.slow_ms = get32();
	ev->join.props.state_bytes = get32();
	ev->join.props.max_recipients = *get(1);
	ev->join.props.resync = *get(1);
	ev->join.props.perm.uid = get32();
	ev->join.props.perm.gid = get32();
	ev->join.props.perm.mode = get32();
	get_cred(&ev->join.cred);
	ev->join.xfer_flags = *get(1);
	ev->join.client = ev->join.xfer_flags >> 7;
	ev->join.xfer_flags &= 0x7f;
	memcpy(ev->join.hint, get(GPE_HINT_LEN), GPE_HINT_LEN);
	len = *get(1);
	if (len)
		ev->join.ident = get_ident(get(len), len);
	len = min_t(u32, R.end - R.p, GPE_NAME_MAX);
	memcpy(name, get(len), len);
	name[len] = '\0';
	ev->join.name = name;
	ev->join.host = group_of(name, len);
}

static void get_config(struct gpe_event *ev)
{
	ev->config.cfg.id = get32();
	ev->config.cfg.cluster = get64();
	ev->config.cfg.votes = get32();
	ev->config.cfg.expected_votes = get32();
	ev->config.cfg.partition = get32();
	ev->config.cfg.heartbeat_ns = get64();
	ev->config.cfg.detect_ns = get64();
	ev->config.cfg.epoch_floor = get64();
	ev->config.cfg.forced = *get(1);
	ev->config.cfg.clustered = *get(1);
	ev->config.wall_ns = get64();
	memcpy(ev->config.cfg.host, get(GPE_HOST_MAX + 1), GPE_HOST_MAX + 1);
}

static void get_chan(struct gpe_ev_chan *chan, struct gpe_shim_buf **buf)
{
	u8 op = *get(1);

	chan->op = op >> 1;
	chan->id.donor = op & 1;
	chan->id.port = get32();
	chan->len = get32();
	chan->id.vid.epoch = get64();
	chan->id.vid.seq = get64();
	get_addr(&chan->id.peer);
	/* The buffer also serves as a cookie, which is never dereferenced. */
	*buf = gpe_shim_buf_new(min_t(u32, chan->len, GPE_CHUNK_MAX));
	chan->ptr = *buf;
}

static void get_consumed(struct list_head *list)
{
	while (R.p < R.end) {
		u64 nr = get64();

		if (!nr || nr > R.n_recs || !R.rec[nr])
			continue;
		list_add_tail(&R.rec[nr]->link, list);
		R.rec[nr] = NULL;
	}
}

/* Parse GPE_EV_READ: the records return their credit, but the host keeps them. */
static void get_read(struct gpe_ev_read *read)
{
	static struct gpe_rec *recs[RECS_MAX];

	read->recs = recs;
	while (R.p < R.end) {
		u64 nr = get64();

		if (nr && nr <= R.n_recs && R.rec[nr])
			recs[read->n++] = R.rec[nr];
	}
}

static void get_event(struct gpe_event *ev, struct list_head *list,
		      struct gpe_shim_buf **buf, char *name)
{
	u32 flags;

	switch (ev->type) {
	case GPE_EV_PACKET:
		get_packet(ev, buf);
		break;
	case GPE_EV_SUBMIT:
		get_submit(ev, buf);
		break;
	case GPE_EV_JOIN:
		get_join(ev, name);
		break;
	case GPE_EV_XFER:
		ev->xfer.handle = &sock_of(get32())->local;
		ev->xfer.result = *get(1);
		ev->xfer.vid.epoch = get64();
		ev->xfer.vid.seq = get64();
		ev->xfer.flags = *get(1);
		memcpy(ev->xfer.hint, get(GPE_HINT_LEN), GPE_HINT_LEN);
		break;
	case GPE_EV_CHAN:
		get_chan(&ev->chan, buf);
		break;
	case GPE_EV_LEAVE:
		ev->leave.handle = &sock_of(get32())->local;
		ev->leave.reason = get32();
		break;
	case GPE_EV_PERM:
		ev->perm.handle = &sock_of(get32())->local;
		ev->perm.mask = *get(1);
		ev->perm.to.uid = get32();
		ev->perm.to.gid = get32();
		ev->perm.to.mode = get32();
		ev->perm.uid = get32();
		get_cred(&ev->perm.cred);
		break;
	case GPE_EV_LIMIT:
		ev->limit.handle = &sock_of(get32())->local;
		ev->limit.limit = get32();
		break;
	case GPE_EV_IDLE:
		ev->idle.handle = &sock_of(get32())->local;
		ev->idle.balance = get32();
		break;
	case GPE_EV_CONFIG:
		get_config(ev);
		break;
	case GPE_EV_BEARERS:
		ev->bearers.count = get32();
		ev->bearers.discovering = get32();
		ev->bearers.wall_ns = get64();
		break;
	case GPE_EV_PEER_ADD:
	case GPE_EV_PEER_DEL:
		ev->peer.path = get32();
		flags = get32();
		ev->peer.discovered = flags & 1;
		ev->peer.unreachable = flags & 2;
		ev->peer.config_id = get32();
		ev->peer.mtu = get32();
		break;
	case GPE_EV_CONSUMED:
		get_consumed(list);
		ev->consumed = list;
		break;
	case GPE_EV_READ:
		get_read(&ev->read);
		break;
	case GPE_EV_TICK:
	case GPE_EV_GOODBYE:
	case GPE_EV_FORGET:
		break;
	}
}

/* ---- steps ---- */

static void track_actions(void)
{
	u32 i;

	for (i = 0; i < R.out->n; i++) {
		const struct gpe_act *act = &R.out->act[i];

		if (act->type == GPE_ACT_GONE)
			((struct replay_sock *)act->gone.cookie)->local = NULL;
		if (act->type != GPE_ACT_DELIVER &&
		    act->type != GPE_ACT_DELIVER_ONE)
			continue;
		if (++R.n_recs == RECS_MAX)
			abort();
		R.rec[R.n_recs] = act->deliver.rec;
	}
}

/* Replay one entry of @len bytes. Return true if the result equals the captured one. */
static bool replay_step(const u8 *p, u32 len)
{
	struct gpe_event ev = { .type = p[4] };
	u64 now = get_unaligned_be64(p + 5);
	u8 got[GPE_CAPTURE_RESULT];
	char name[GPE_NAME_MAX + 1];
	struct gpe_shim_buf *buf = NULL;
	struct list_head list;

	INIT_LIST_HEAD(&list);
	R.scarce += !!get_unaligned_be16(p + 13);
	R.p = p + GPE_CAPTURE_EVENT;
	R.end = p + len;
	get_event(&ev, &list, &buf, name);
	host_refill(R.engine);
	gpe_step(R.engine, now, &ev, R.out);
	if (ev.type == GPE_EV_JOIN)
		gpe_ident_put(ev.join.ident);
	gpe_capture_result(got, &ev, R.out, &names);
	if (ev.type == GPE_EV_CHAN && ev.chan.op == GPE_CHAN_READ &&
	    ev.chan.ret > 0)
		gpe_rec_free(R.engine, ev.chan.ptr);
	if (buf)
		gpe_buf_put(buf);
	track_actions();
	R.steps++;
	if (!memcmp(got, p + len, GPE_CAPTURE_RESULT))
		return true;
	printf("sim: step %llu, event %u at %llu: %u actions, hash %016llx; the kernel: %u, %016llx\n",
	       R.steps, p[4], now, get_unaligned_be16(got),
	       (u64)get_unaligned_be64(got + 3), get_unaligned_be16(p + len),
	       (u64)get_unaligned_be64(p + len + 3));
	return false;
}

static u8 *load(const char *path, u32 *len)
{
	FILE *f = fopen(path, "rb");
	u32 size = 0, n;
	u8 *p = NULL;

	*len = 0;
	if (!f)
		return NULL;
	do {
		if (*len == size) {
			size = size ? 2 * size : 1 << 20;
			p = realloc(p, size);
			if (!p)
				abort();
		}
		n = fread(p + *len, 1, size - *len, f);
		*len += n;
	} while (n);
	fclose(f);
	return p;
}

static int begin(const char *path, const u8 *p, u32 len)
{
	struct gpe_capture_args args;
	u16 wire = 0;
	int ret = p ? gpe_capture_head_get(p, len, &args, &wire) : -ENOENT;

	if (ret == -EPROTO)
		fprintf(stderr, "sim: %s: made by an engine of wire version %u, this one has %u\n",
			path, wire, GPE_VERSION);
	else if (ret)
		fprintf(stderr, "sim: %s: %s\n", path,
			p ? "not a capture" : "cannot be read");
	if (ret)
		return ret;
	R.engine = gpe_node_create(&args.cfg, args.inc, args.seed, args.now,
				   args.wall);
	R.out = malloc(sizeof(*R.out));
	if (!R.engine || !R.out)
		abort();
	return 0;
}

static void finish(void)
{
	struct replay_group *g;
	u32 i;

	for (i = 1; i <= R.n_recs; i++)
		if (R.rec[i])
			gpe_rec_free(R.engine, R.rec[i]);
	gpe_node_free(R.engine);
	free(R.out);
	while ((g = R.groups)) {
		R.groups = g->next;
		free(g);
	}
}

/*
 * Replay the capture @path. Return the exit status: 0 if all actions are equal,
 * 1 if not, 2 if the file is not a usable capture.
 */
int sim_replay(const char *path)
{
	u32 len, at = GPE_CAPTURE_HEAD;
	u8 *p = load(path, &len);
	bool same = true;

	if (begin(path, p, len)) {
		free(p);
		return 2;
	}
	while (same && len - at >= GPE_CAPTURE_EVENT + GPE_CAPTURE_RESULT) {
		u32 n = get_unaligned_be32(p + at);

		if (n < GPE_CAPTURE_EVENT || n > len - at ||
		    len - at - n < GPE_CAPTURE_RESULT)
			break;
		same = replay_step(p + at, n);
		at += n + GPE_CAPTURE_RESULT;
	}
	if (same && at != len) {
		fprintf(stderr, "sim: %s: truncated or corrupt at byte %u\n",
			path, at);
		same = false;
	}
	printf("sim: replayed %llu steps, %u records delivered, %llu with a "
	       "short cell pool: %s\n",
	       R.steps, R.n_recs, R.scarce,
	       same ? "all actions equal" : "not equal");
	finish();
	free(p);
	return !same;
}
