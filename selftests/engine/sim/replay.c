// SPDX-License-Identifier: GPL-2.0
/*
 * sim --replay FILE: feeds the capture of a live node (kmod/node/debugfs.c) to
 * this binary's engine, and reports the first step whose actions differ from
 * the kernel's.
 */
#include "wire/item.h"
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

static void get_packet(struct gpe_ev_packet *pkt, struct gpe_shim_buf **buf)
{
	if (pkt->hdr_len > GPE_HDR_MAX || pkt->len < pkt->hdr_len ||
	    pkt->len > GPE_DGRAM_MAX * 2)
		pkt->hdr_len = pkt->len = 0;
	*buf = gpe_shim_buf_new(pkt->len);
	memcpy((*buf)->data, get(pkt->hdr_len), pkt->hdr_len);
	pkt->hdr = (*buf)->data;
	pkt->buf = *buf;
	pkt->off = 0;
}

static void get_submit(struct gpe_ev_submit *sub, struct gpe_shim_buf **buf)
{
	static struct gpe_addr addrs[GPE_DSTS_MAX];
	u32 n = min_t(u32, (R.end - R.p) / sizeof(addrs[0]), GPE_DSTS_MAX);

	memcpy(addrs, R.p, n * sizeof(addrs[0]));
	sub->n_outstanding = sub->anycast ? n : 0;
	sub->outstanding = addrs;
	sub->n_dsts = sub->anycast ? 0 : n;
	sub->dsts = sub->n_dsts ? addrs : NULL;
	*buf = gpe_shim_buf_new(min_t(u32, sub->len, 16 * GPE_MSG_MAX));
	sub->buf = *buf;
}

static struct gpe_ident *get_ident(const u8 *p, u32 len)
{
	u8 encoded[1 + U8_MAX] = { len };
	struct gpe_ident *ident = NULL;

	memcpy(encoded + 1, p, encoded[0]);
	if (gpe_ident_check(encoded, sizeof(encoded)))
		ident = gpe_ident_decode(encoded, NULL);
	if (!ident)
		abort();
	return ident;
}

static void get_join(struct gpe_event *ev, char *name)
{
	struct replay_sock *s = sock_of(ev->join.port);
	u32 len;

	ev->join.cookie = s;
	ev->join.handle = &s->local;
	len = *get(1);
	if (len)
		ev->join.ident = get_ident(get(len), len);
	len = min_t(u32, R.end - R.p, GPE_NAME_MAX);
	memcpy(name, get(len), len);
	name[len] = '\0';
	ev->join.name = name;
	ev->join.host = group_of(name, len);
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
	read->n = 0;
	while (R.p < R.end) {
		u64 nr = get64();

		if (nr && nr <= R.n_recs && R.rec[nr])
			recs[read->n++] = R.rec[nr];
	}
}

/* Return the cluster record of GPE_EV_RECORD, or NULL if the event has none. */
static const struct gpe_record *get_record(void)
{
	static u64 aligned[GPE_CAPTURE_DATA_MAX / sizeof(u64)];
	u32 len = min_t(u32, R.end - R.p, sizeof(aligned));

	if (!len)
		return NULL;
	memset(aligned, 0, sizeof(aligned));
	return memcpy(aligned, get(len), len);
}

/* Restore the pointers of the event of @step from its data, which R.p refers to. */
static void get_pointers(struct gpe_capture_step *step, struct list_head *list,
			 struct gpe_shim_buf **buf, char *name)
{
	struct gpe_event *ev = &step->ev;

	switch (ev->type) {
	case GPE_EV_PACKET:
		get_packet(&ev->packet, buf);
		break;
	case GPE_EV_SUBMIT:
		ev->submit.handle = &sock_of(step->port)->local;
		get_submit(&ev->submit, buf);
		break;
	case GPE_EV_JOIN:
		get_join(ev, name);
		break;
	case GPE_EV_LEAVE:
	case GPE_EV_XFER:
	case GPE_EV_PERM:
	case GPE_EV_GRANT:
	case GPE_EV_LIMIT:
	case GPE_EV_IDLE:
	case GPE_EV_HOLD:
	case GPE_EV_REJOIN:
		ev->leave.handle = &sock_of(step->port)->local;
		break;
	case GPE_EV_CHAN:
		/* The buffer also serves as a cookie, which is never dereferenced. */
		*buf = gpe_shim_buf_new(
			min_t(u32, ev->chan.len, GPE_CHUNK_MAX));
		ev->chan.ptr = *buf;
		break;
	case GPE_EV_CONSUMED:
		get_consumed(list);
		ev->consumed = list;
		break;
	case GPE_EV_READ:
		get_read(&ev->read);
		break;
	case GPE_EV_RECORD:
		ev->record.rec = get_record();
		break;
	default:
		break;
	}
}

/* Read the entry of @len bytes at @p into @step, and point R.p at its data. */
static void get_step(const u8 *p, u32 len, struct gpe_capture_step *step)
{
	const u8 *data;
	u32 n;

	R.p = p;
	R.end = p + len;
	memcpy(step, get(GPE_CAPTURE_EVENT), GPE_CAPTURE_EVENT);
	n = min_t(u32, step->n_data, R.end - R.p);
	data = get(n);
	step->n_ev = min_t(u32, step->n_ev, sizeof(step->ev));
	memcpy(&step->ev, get(step->n_ev), step->n_ev);
	/* An event has either such data or record numbers, which follow here. */
	if (n) {
		R.p = data;
		R.end = data + n;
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
	struct gpe_capture_step step = { 0 };
	struct gpe_event *ev = &step.ev;
	u8 got[GPE_CAPTURE_RESULT];
	char name[GPE_NAME_MAX + 1];
	struct gpe_shim_buf *buf = NULL;
	struct list_head list;

	INIT_LIST_HEAD(&list);
	get_step(p, len, &step);
	get_pointers(&step, &list, &buf, name);
	R.scarce += !!step.need;
	host_refill(R.engine);
	if (ev->type == GPE_EV_PEER_ADD)
		host_grow_paths(R.engine, ev->peer.path);
	gpe_step(R.engine, step.now, ev, R.out);
	if (ev->type == GPE_EV_JOIN)
		gpe_ident_put(ev->join.ident);
	gpe_capture_result(got, ev, R.out, &names);
	if (ev->type == GPE_EV_CHAN && ev->chan.op == GPE_CHAN_READ &&
	    ev->chan.ret > 0)
		gpe_rec_free(R.engine, ev->chan.ptr);
	if (buf)
		gpe_buf_put(buf);
	track_actions();
	R.steps++;
	if (!memcmp(got, p + len, GPE_CAPTURE_RESULT))
		return true;
	printf("sim: step %llu, event %u at %llu: %u actions, hash %016llx; "
	       "the kernel: %u, %016llx\n",
	       R.steps, ev->type, step.now, get_unaligned_be16(got),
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

/* Return true if this binary can replay the capture; otherwise print why not. */
static bool get_head(const char *path, const u8 *p, u32 len,
		     struct gpe_capture_head *head)
{
	if (p)
		memcpy(head, p, min_t(u32, len, sizeof(*head)));
	if (len < sizeof(*head) ||
	    be32_to_cpu(head->magic) != GPE_CAPTURE_MAGIC)
		fprintf(stderr, "sim: %s: %s\n", path,
			p ? "not a capture" : "cannot be read");
	else if (be16_to_cpu(head->wire) != GPE_VERSION_MAX)
		fprintf(stderr,
			"sim: %s: made by an engine of wire version %u, this "
			"one has %u\n",
			path, be16_to_cpu(head->wire), GPE_VERSION_MAX);
	else if (be16_to_cpu(head->version) != GPE_CAPTURE_VERSION ||
		 head->event_size != sizeof(struct gpe_event))
		fprintf(stderr,
			"sim: %s: made from other sources, or for another word "
			"size or byte order\n",
			path);
	else
		return true;
	return false;
}

static int begin(const char *path, const u8 *p, u32 len)
{
	struct gpe_capture_head head;
	struct gpe_capture_args *args = &head.args;

	if (!get_head(path, p, len, &head))
		return -EINVAL;
	args->cfg.host[GPE_HOST_MAX] = '\0';
	R.engine = gpe_node_create(&args->cfg, args->inc, args->seed, args->now,
				   args->wall);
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
