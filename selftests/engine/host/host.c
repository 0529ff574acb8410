// SPDX-License-Identifier: GPL-2.0
/* The user space host of the engine; see host.h. */
#include "host.h"
#include "wire/packet.h"

/* In larger views, sockets are looked up among the joins and leaves only. */
enum { LARGE_VIEW = 512 };

void host_refill(struct gpe_node *engine)
{
	u32 need = gpe_pool_need(engine);
	void *cell;

	while (need-- && (cell = gpe_alloc(GPE_CELL_SIZE)))
		gpe_pool_add(engine, cell);
}

struct gpe_shim_buf *host_datagram(const struct gpe_out *out,
				   const struct gpe_act_send *send)
{
	struct gpe_shim_buf *buf = gpe_shim_buf_new(send->len);
	u32 i, at = send->hdr_len;

	/* struct gsk_dgram has pages for GPE_DGRAM_MAX bytes. */
	GPE_ASSERT(send->len <= GPE_DGRAM_MAX && send->n_segs <= GPE_SEGS_MAX);
	GPE_ASSERT(send->hdr_len <= GPE_HDR_MAX && send->hdr >= out->arena &&
		   send->hdr + send->hdr_len <= out->arena + GPE_ARENA);
	memcpy(buf->data, send->hdr, send->hdr_len);
	for (i = 0; i < send->n_segs; i++) {
		const struct gpe_seg *seg = &send->segs[i];
		const struct gpe_shim_buf *from = seg->buf;

		GPE_ASSERT(from->refs && (u64)seg->off + seg->len <= from->len);
		memcpy(buf->data + at, from->data + seg->off, seg->len);
		at += seg->len;
	}
	GPE_ASSERT(at + send->pad == send->len);
	memset(buf->data + at, 0, send->pad);
	return buf;
}

struct gpe_event host_packet_event(u32 path, struct gpe_shim_buf *buf)
{
	struct gpe_event ev = { .type = GPE_EV_PACKET };

	ev.packet.path = path;
	ev.packet.hdr = buf->data;
	ev.packet.hdr_len = min(buf->len, GPE_HDR_MAX);
	ev.packet.len = buf->len;
	ev.packet.buf = buf;
	return ev;
}

bool host_may_merge(const struct gpe_shim_buf *first,
		    const struct gpe_shim_buf *next)
{
	return first->len == next->len && first->forked == next->forked &&
	       first->len > GPE_FRAG_MIN - GPE_FRAG_VEC &&
	       host_packet_type(first) == GPE_PK_DATA;
}

struct gpe_shim_buf *host_merge(struct gpe_shim_buf *const *bufs, u32 n)
{
	u32 len = bufs[0]->len, i;
	struct gpe_shim_buf *buf = gpe_shim_buf_new(n * len);

	buf->sent_ns = bufs[0]->sent_ns;
	buf->forked = bufs[0]->forked;
	buf->merged = true;
	for (i = 0; i < n; i++)
		memcpy(buf->data + i * len, bufs[i]->data, len);
	return buf;
}

void host_offer_run(struct gpe_ev_packet *ev, u32 off, u32 len)
{
	const struct gpe_shim_buf *buf = ev->buf;

	ev->following = (buf->len - off) / len - 1;
	ev->hdr = buf->data + off;
	ev->off = off;
	ev->len = len;
	ev->hdr_len = min(ev->hdr_len, len);
	ev->more = ev->following;
	ev->ends = true;
}

u8 host_packet_type(const struct gpe_shim_buf *buf)
{
	return ((const struct gpe_w_head *)buf->data)->type;
}

void host_log_free(struct gpe_node *engine, struct list_head *log)
{
	struct gpe_rec *rec, *next;

	list_for_each_entry_safe(rec, next, log, link) {
		list_del(&rec->link);
		gpe_rec_free(engine, rec);
	}
}

/* ---- groups and sockets ---- */

void host_init(struct host *h, const struct host_ops *ops, struct gpe_out *out)
{
	*h = (struct host){ .ops = ops, .out = out };
	INIT_LIST_HEAD(&h->groups);
}

void host_destroy(struct host *h)
{
	free(h->socks);
}

void host_add_group(struct host *h, struct host_group *g, const char *name)
{
	strscpy(g->name, name, sizeof(g->name));
	INIT_LIST_HEAD(&g->log);
	list_add(&g->link, &h->groups);
}

void host_add_sock(struct host *h, struct host_sock *s)
{
	/* Double the array whenever its length is 0 or a power of two. */
	if (!(h->n_socks & (h->n_socks - 1))) {
		h->socks = realloc(h->socks, (2 * h->n_socks + 1) * sizeof(s));
		GPE_ASSERT(h->socks);
	}
	h->socks[h->n_socks++] = s;
}

void host_bind(struct host *h, struct host_sock *s, struct host_group *g,
	       bool client, struct gpe_event *ev)
{
	*s = (struct host_sock){ .group = g,
				 .port = ++h->next_port,
				 .client = client,
				 .bound = true };
	ev->join.host = g;
	ev->join.cookie = s;
	ev->join.name = g->name;
	ev->join.port = s->port;
	ev->join.handle = &s->local;
	ev->join.client = client;
}

static void unbind(struct host_sock *s)
{
	s->bound = false;
	s->attached = false;
	s->local = NULL;
}

void host_stop(struct host *h)
{
	struct host_group *g;
	u32 i;

	list_for_each_entry(g, &h->groups, link)
		host_log_free(h->engine, &g->log);
	gpe_node_free(h->engine);
	h->engine = NULL;
	h->more = false;
	for (i = 0; i < h->n_socks; i++)
		unbind(h->socks[i]);
}

/* ---- delivery ---- */

/* Return true if @s is one of the @n entries at @m. */
static bool listed(const struct host *h, const struct host_sock *s,
		   const struct gpe_member *m, u32 n)
{
	for (; n; n--, m++)
		if (m->addr.port == s->port && gpe_is_self(h->engine, &m->addr))
			return true;
	return false;
}

/* Attach or detach @s according to a view. Return true if @s receives the view. */
static bool apply_view(const struct host *h, struct host_sock *s,
		       const struct gpe_view_rec *rec)
{
	const struct gpe_view *view = rec->view;
	const struct gpe_member *end = view->m + view->n;
	bool left;

	/* The view that connects a client may have overtaken this one. */
	if (s->client) {
		if (rec->clients_only || rec->first)
			s->attached = listed(h, s, gpe_clients(view),
					     view->n_clients);
		return s->attached;
	}
	/* After a rejoin, a member is detached until its own view. */
	if (rec->clients_only) {
		if (rec->first)
			s->attached = false;
		return false;
	}
	left = s->attached && listed(h, s, end, view->n_left);
	if (view->n <= LARGE_VIEW || rec->first)
		s->attached = listed(h, s, view->m, view->n);
	else if (s->attached)
		s->attached = !left;
	else
		s->attached =
			listed(h, s, end - view->n_joined, view->n_joined);
	/* A member that has left still receives the view that excludes it. */
	return s->attached || left;
}

static void deliver(struct host *h, struct host_group *g, struct gpe_rec *rec)
{
	const struct gpe_view_rec *view_rec = NULL;
	u32 i;

	if (rec->type == GPE_REC_VIEW)
		view_rec = container_of(rec, struct gpe_view_rec, rec);
	list_add_tail(&rec->link, &g->log);
	for (i = 0; i < h->n_socks; i++) {
		struct host_sock *s = h->socks[i];

		if (!s->bound || s->group != g || s->closed ||
		    (s->client && rec->type == GPE_REC_MSG))
			continue;
		if (view_rec ? apply_view(h, s, view_rec) : s->attached)
			h->ops->receive(s, rec);
	}
}

static void deliver_one(struct host *h, struct host_sock *s,
			struct gpe_rec *rec)
{
	GPE_ASSERT(s->bound);
	list_add_tail(&rec->link, &s->group->log);
	if (s->attached && !s->closed)
		h->ops->receive(s, rec);
}

/* ---- steps ---- */

/* The module does this where it may sleep, so no failure is injected. */
void host_grow_paths(struct gpe_node *engine, u32 path)
{
	size_t size = gpe_paths_need(engine, path);
	bool (*fail)(void) = gpe_shim_fail;
	long fail_in = gpe_shim_fail_in;

	gpe_shim_fail = NULL;
	gpe_shim_fail_in = 0;
	if (size)
		gpe_paths_grow(engine, path, gpe_alloc(size));
	gpe_shim_fail = fail;
	gpe_shim_fail_in = fail_in;
}

void host_step(struct host *h, u64 now, struct gpe_event *ev)
{
	const struct gpe_out *out = h->out;
	u32 i;

	if (ev->type == GPE_EV_PEER_ADD)
		host_grow_paths(h->engine, ev->peer.path);
	gpe_step(h->engine, now, ev, h->out);
	GPE_ASSERT(out->n <= GPE_ACTS_MAX && out->used <= GPE_ARENA);
	h->more = out->more;
	/*
	 * The engine has freed these handles already, although records for
	 * their sockets may precede GPE_ACT_GONE.
	 */
	for (i = 0; i < out->n; i++) {
		struct host_sock *s;

		if (out->act[i].type != GPE_ACT_GONE)
			continue;
		s = out->act[i].gone.cookie;
		GPE_ASSERT(s->bound);
		s->local = NULL;
	}
}

static void execute(struct host *h, const struct gpe_act *act)
{
	struct gpe_shim_buf *buf;

	h->ops->act(h, act);
	switch (act->type) {
	case GPE_ACT_SEND:
		buf = host_datagram(h->out, &act->send);
		h->ops->send(h, &act->send, buf);
		gpe_buf_put(buf);
		break;
	case GPE_ACT_DELIVER:
		deliver(h, act->deliver.host, act->deliver.rec);
		break;
	case GPE_ACT_DELIVER_ONE:
		deliver_one(h, act->deliver.cookie, act->deliver.rec);
		break;
	case GPE_ACT_GONE:
		unbind(act->gone.cookie);
		break;
	case GPE_ACT_WAKE:
		((struct host_group *)act->wake.host)->wakes++;
		break;
	default:
		break;
	}
}

void host_execute(struct host *h)
{
	u32 i;

	for (i = 0; i < h->out->n; i++)
		execute(h, &h->out->act[i]);
}
