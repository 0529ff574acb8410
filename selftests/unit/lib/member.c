// SPDX-License-Identifier: GPL-2.0
/* Applications of the test cluster: sockets, their records, and checks of them. */
#include "lib/cluster.h"

static struct host_group *group_of(struct u_node *n, const char *name)
{
	struct host_group *g;

	list_for_each_entry(g, &n->host.groups, link)
		if (!strcmp(g->name, name))
			return g;
	g = calloc(1, sizeof(*g));
	assert_non_null(g);
	host_add_group(&n->host, g, name);
	return g;
}

int u_try_join(struct u_net *net, u32 i, const char *name,
	       const struct gpe_props *props, u32 limit, struct u_sock **out)
{
	struct gpe_event ev = { .type = GPE_EV_JOIN };
	struct u_node *n = &net->node[i];
	struct u_sock *s = calloc(1, sizeof(*s));
	struct gpe_ident *ident;

	assert_non_null(s);
	s->node = n;
	host_add_sock(&n->host, &s->base);
	host_bind(&n->host, &s->base, group_of(n, name), net->client, &ev);
	if (props)
		ev.join.props = *props;
	ev.join.props.perm.uid = i;
	ev.join.props.perm.gid = 7;
	ev.join.props.perm.mode = GPE_MODES & ~net->umask;
	ev.join.cred = net->cred;
	ev.join.limit = limit ? limit : GPE_MSG_MAX + GPE_LIMIT_SLACK;
	ev.join.xfer_flags = net->xfer_flags;
	ident = gpe_ident_new(net->own_process ? s->base.port : 1, i,
			      net->gid ? net->gid : 7, "unit",
			      net->own_process ? s->base.port % 5 : 1);
	assert_non_null(ident);
	ident->hold = net->hold;
	ev.join.ident = ident;
	u_event(net, i, &ev);
	gpe_ident_put(ident);
	*out = s;
	if (ev.join.ret)
		s->base.bound = false;
	return ev.join.ret;
}

struct u_sock *u_join(struct u_net *net, u32 i, const char *name)
{
	struct u_sock *s;

	assert_int_equal(u_try_join(net, i, name, NULL, 0, &s), 0);
	return s;
}

struct u_sock *u_connect(struct u_net *net, u32 i, const char *name)
{
	struct u_sock *s;

	net->client = true;
	s = u_join(net, i, name);
	net->client = false;
	return s;
}

struct u_sock *u_member(struct u_net *net, u32 i, const char *name)
{
	struct u_sock *s = u_join(net, i, name);

	u_wait(net, s->base.attached, 2000);
	return s;
}

void u_leave(struct u_net *net, struct u_sock *s)
{
	struct gpe_event ev = { .type = GPE_EV_LEAVE };

	ev.leave.handle = &s->base.local;
	ev.leave.reason = GPE_REASON_LEAVE;
	u_event(net, s->node->index, &ev);
}

static int submit(struct u_net *net, struct u_sock *s, struct gpe_event *ev,
		  u64 tag)
{
	struct gpe_shim_buf *buf = gpe_shim_buf_new(ev->submit.len);
	u32 i;

	for (i = 0; i < ev->submit.len; i++)
		buf->data[i] = i < 8 ? tag >> (56 - 8 * i) : tag * 31 + i * 7;
	ev->type = GPE_EV_SUBMIT;
	ev->submit.sndbuf = U_SNDBUF;
	ev->submit.handle = &s->base.local;
	ev->submit.buf = buf;
	u_event(net, s->node->index, ev);
	gpe_buf_put(buf);
	s->block = ev->submit.block;
	s->vid = ev->submit.vid;
	s->n_queried = 0;
	if (ev->submit.view) {
		s->n_queried = ev->submit.view->n;
		gpe_view_put(ev->submit.view);
	}
	return ev->submit.ret;
}

int u_send(struct u_net *net, struct u_sock *s, u8 level, u32 len, u64 tag)
{
	struct gpe_event ev = { .submit = { .len = len, .level = level } };

	return submit(net, s, &ev, tag);
}

int u_send_more(struct u_net *net, struct u_sock *s, u8 level, u32 len, u64 tag)
{
	struct gpe_event ev = { .submit = { .len = len, .level = level } };

	ev.submit.more = true;
	return submit(net, s, &ev, tag);
}

int u_send_slept(struct u_net *net, struct u_sock *s, u8 level, u32 len,
		 u64 tag)
{
	struct gpe_event ev = { .submit = { .len = len, .level = level } };

	ev.submit.slept = true;
	return submit(net, s, &ev, tag);
}

int u_send_streaming(struct u_net *net, struct u_sock *s, u8 level, u32 len,
		     u64 tag)
{
	struct gpe_event ev = { .submit = { .len = len, .level = level } };

	ev.submit.streaming = true;
	return submit(net, s, &ev, tag);
}

int u_send_preempted(struct u_net *net, struct u_sock *s, u8 level, u32 len,
		     u64 tag)
{
	struct gpe_event ev = { .submit = { .len = len, .level = level } };

	ev.submit.preempted = true;
	return submit(net, s, &ev, tag);
}

int u_send_in(struct u_net *net, struct u_sock *s, const struct gpe_vid *vid)
{
	struct gpe_event ev = { .submit = { .len = 8, .level = GPE_FIFO } };

	ev.submit.check_view = true;
	ev.submit.vid = *vid;
	return submit(net, s, &ev, 1);
}

int u_send_to(struct u_net *net, struct u_sock *s, const struct gpe_addr *to,
	      u32 len, u64 tag)
{
	struct gpe_event ev = { .submit = { .len = len, .level = GPE_FIFO } };

	ev.submit.unicast = true;
	ev.submit.dst = *to;
	return submit(net, s, &ev, tag);
}

int u_send_some(struct u_net *net, struct u_sock *s, const struct gpe_addr *to,
		u32 n, u8 level, u32 len, u64 tag)
{
	struct gpe_event ev = { .submit = { .len = len, .level = level } };

	ev.submit.dsts = to;
	ev.submit.n_dsts = n;
	return submit(net, s, &ev, tag);
}

int u_decline(struct u_net *net, struct u_sock *s, const struct gpe_addr *to,
	      u32 len)
{
	struct gpe_event ev = { .submit = { .len = len, .level = GPE_FIFO } };

	ev.submit.unicast = true;
	ev.submit.dst = *to;
	ev.submit.rpc = GPE_RPC_DECLINE;
	ev.submit.query_id = 1;
	return submit(net, s, &ev, 1);
}

int u_query(struct u_net *net, struct u_sock *s, bool any, u32 number, u32 len,
	    u64 tag)
{
	struct gpe_event ev = { .submit = { .len = len, .level = GPE_FIFO } };

	ev.submit.anycast = any;
	ev.submit.rpc = GPE_RPC_QUERY;
	ev.submit.query_id = number;
	return submit(net, s, &ev, tag);
}

int u_anycast(struct u_net *net, struct u_sock *s,
	      const struct gpe_addr *outstanding, u32 n, u32 len, u64 tag)
{
	struct gpe_event ev = { .submit = { .len = len, .level = GPE_FIFO } };

	ev.submit.anycast = true;
	ev.submit.outstanding = outstanding;
	ev.submit.n_outstanding = n;
	return submit(net, s, &ev, tag);
}

void u_fill(struct u_net *net,
	    struct u_sock *(*join)(struct u_net *, u32, const char *), u32 max,
	    int err)
{
	struct u_sock *s = NULL, *first = NULL;
	u32 i;

	net->quiet = true;
	for (i = 0; i < max; i++) {
		s = join(net, 0, "g");
		first = first ? first : s;
	}
	u_wait(net, s->base.attached, 1000);
	s = join(net, 0, "g");
	u_wait(net, !s->base.bound, 1000);
	assert_int_equal(s->error, err);
	u_leave(net, first);
	u_wait(net, !first->base.bound, 1000);
	s = join(net, 0, "g");
	u_wait(net, s->base.attached, 1000);
}

struct gpe_addr u_addr(const struct u_sock *s)
{
	struct gpe_addr addr;

	gpe_self(s->node->host.engine, &addr);
	addr.port = s->base.port;
	return addr;
}

void u_push(struct u_net *net, struct u_sock *s, u8 level, u32 len, u64 tag)
{
	for (;;) {
		u32 wakes = s->base.group->wakes;
		int ret = u_send(net, s, level, len, tag);

		if (!ret)
			return;
		assert_int_equal(ret, -EAGAIN);
		if (!u_until(net, s->base.group->wakes != wakes, 10000))
			fail_msg("no wake: node %u len %u block %d state %d",
				 s->node->index, len, s->block,
				 s->node->host.engine->ctx.state);
	}
}

/* ---- received records ---- */

u32 u_recs(const struct u_sock *s, enum gpe_rec_type type)
{
	u32 i, n = 0;

	for (i = 0; i < s->n_recs; i++)
		n += s->rec[i].type == type;
	return n;
}

u32 u_msgs(const struct u_sock *s)
{
	return u_recs(s, GPE_REC_MSG);
}

const struct u_rec *u_msg(const struct u_sock *s, u32 nr)
{
	u32 i;

	for (i = 0; i < s->n_recs; i++)
		if (s->rec[i].type == GPE_REC_MSG && !nr--)
			return &s->rec[i];
	return NULL;
}

const struct u_rec *u_last_view(const struct u_sock *s)
{
	u32 i;

	for (i = s->n_recs; i; i--)
		if (s->rec[i - 1].type == GPE_REC_VIEW)
			return &s->rec[i - 1];
	return NULL;
}

struct u_net *u_group(u32 n, struct u_sock **s)
{
	struct u_net *net = u_cluster(n);
	u32 i;

	for (i = 0; i < n; i++)
		s[i] = u_join(net, i, "g");
	for (i = 0; i < n; i++)
		u_wait(net, u_members(s[i]) == n, 2000);
	u_run(net, 500 * U_MS);
	return net;
}

u32 u_at_rank(const struct u_net *net, u32 rank)
{
	return net->node[0].host.engine->ctx.ep.nodes[rank].id - 1;
}

u32 u_members(const struct u_sock *s)
{
	const struct u_rec *r = u_last_view(s);

	return r ? r->view->n : 0;
}

bool u_got(const struct u_sock *s, u64 tag)
{
	u32 i;

	for (i = 0; i < s->n_recs; i++)
		if (s->rec[i].type == GPE_REC_MSG && s->rec[i].tag == tag)
			return true;
	return false;
}

/* ---- checks of all sockets ---- */

static bool same_addr(const struct gpe_addr *a, const struct gpe_addr *b)
{
	return a->node == b->node && a->inc == b->inc && a->port == b->port;
}

/* Return the index of the next record after @i that is no message, or n_recs. */
static u32 next_mark(const struct u_sock *s, u32 i)
{
	for (i++; i < s->n_recs; i++)
		if (s->rec[i].type != GPE_REC_MSG)
			return i;
	return s->n_recs;
}

static void check_one(const struct u_sock *s)
{
	struct gpe_vid vid = { 0, 0 };
	u32 i, k;

	for (i = 0; i < s->n_recs; i++) {
		const struct u_rec *r = &s->rec[i];

		if (r->type == GPE_REC_VIEW) {
			/* V1: view ids increase. */
			assert_true(gpe_vid_cmp(&vid, &r->vid) < 0);
			vid = r->vid;
		}
		if (r->type != GPE_REC_MSG)
			continue;
		/*
		 * V4: a multicast is delivered in its sending view. V3, V5: the
		 * tags of one sender increase.
		 */
		if (r->position)
			assert_int_equal(gpe_vid_cmp(&vid, &r->vid), 0);
		for (k = i; k && r->tag != U64_MAX; k--) {
			const struct u_rec *q = &s->rec[k - 1];

			if (q->type != GPE_REC_MSG || q->tag == U64_MAX ||
			    !same_addr(&q->sender, &r->sender) ||
			    !q->position != !r->position)
				continue;
			assert_true(q->tag < r->tag);
			break;
		}
	}
}

static void same_view(const struct gpe_view *a, const struct gpe_view *b)
{
	u32 i;

	assert_int_equal(a->n, b->n);
	for (i = 0; i < a->n; i++) {
		const struct gpe_ident *x = a->m[i].ident, *y = b->m[i].ident;

		assert_true(same_addr(&a->m[i].addr, &b->m[i].addr));
		if (!x && !y)
			continue;
		assert_true(x && y && x->pid == y->pid && x->uid == y->uid &&
			    x->gid == y->gid && !strcmp(x->label, y->label));
	}
}

static u32 find_view(const struct u_sock *s, const struct gpe_vid *vid)
{
	u32 i;

	for (i = 0; i < s->n_recs; i++)
		if (s->rec[i].type == GPE_REC_VIEW &&
		    !gpe_vid_cmp(&s->rec[i].vid, vid))
			return i;
	return s->n_recs;
}

/*
 * Return the next multicast in [*@i, @end), or NULL. With @total, skip those
 * that are not totally ordered.
 */
static const struct u_rec *next_msg(const struct u_sock *s, u32 *i, u32 end,
				    bool total)
{
	while (*i < end) {
		const struct u_rec *r = &s->rec[(*i)++];

		if (r->type == GPE_REC_MSG && r->position &&
		    (!total || r->level >= GPE_TOTAL))
			return r;
	}
	return NULL;
}

/*
 * V2, V7: @a and @b have installed the same two consecutive views, the first at
 * the indexes @i and @k. Check that they have delivered the same multicasts
 * between them, and the total ones in the same order.
 */
static void check_span(const struct u_sock *a, u32 i, u32 a_end,
		       const struct u_sock *b, u32 k, u32 b_end)
{
	const struct u_rec *r, *q;
	u32 x = i, y = k, at;

	do {
		r = next_msg(a, &x, a_end, true);
		q = next_msg(b, &y, b_end, true);
		assert_int_equal(!r, !q);
		if (r)
			assert_true(same_addr(&r->sender, &q->sender) &&
				    r->hash == q->hash && r->len == q->len);
	} while (r);
	for (x = i; (r = next_msg(a, &x, a_end, false));) {
		for (at = k; (q = next_msg(b, &at, b_end, false));)
			if (same_addr(&r->sender, &q->sender) &&
			    r->hash == q->hash)
				break;
		assert_non_null(q);
	}
}

static void check_pair(const struct u_sock *a, const struct u_sock *b)
{
	u32 i;

	for (i = 0; i < a->n_recs; i++) {
		u32 k, a_end, b_end;

		if (a->rec[i].type != GPE_REC_VIEW)
			continue;
		k = find_view(b, &a->rec[i].vid);
		if (k == b->n_recs)
			continue;
		same_view(a->rec[i].view, b->rec[k].view);
		a_end = next_mark(a, i);
		b_end = next_mark(b, k);
		if (a_end < a->n_recs && b_end < b->n_recs &&
		    a->rec[a_end].type == GPE_REC_VIEW &&
		    b->rec[b_end].type == GPE_REC_VIEW &&
		    !gpe_vid_cmp(&a->rec[a_end].vid, &b->rec[b_end].vid))
			check_span(a, i, a_end, b, k, b_end);
	}
}

/* Check the coordinator's per-node counts of members and groups. */
static void check_quotas(const struct gpe_node *node)
{
	struct gpe_quotas s = { 0 };
	struct gpe_group *grp;
	u64 grp_id = 0;
	u32 i;

	if (!gpe_is_coordinator(&node->ctx) || !node->ctx.ep.n ||
	    node->ctx.opening.active)
		return;
	while ((grp = gpe_group_after(&node->ctx, grp_id))) {
		const struct gpe_view *view = grp->latest;

		grp_id = grp->grp_id;
		if (view->n)
			s.node[gpe_addr_rank(&node->ctx, &view->m[0].addr)]
				.groups++;
		for (i = 0; i < gpe_participants(view); i++, s.members++) {
			const struct gpe_addr *addr =
				&gpe_participant(view, i)->addr;

			s.node[gpe_rank_of(&node->ctx, addr->node, addr->inc)]
				.members++;
		}
		for (i = GPE_OP_JOIN; i <= GPE_OP_CONNECT; i++)
			if (grp->batch[i - 1])
				s.joining += grp->batch[i - 1]->members;
	}
	assert_memory_equal(&s, &node->dir.quotas, sizeof(s));
}

/* Compare @a with the other sockets of its group on node @n. */
static void check_pairs(const struct u_sock *a, const struct u_node *n)
{
	u32 k;

	for (k = 0; k < n->host.n_socks; k++) {
		const struct u_sock *b = u_sock_at(n, k);

		if (a != b && !strcmp(a->base.group->name, b->base.group->name))
			check_pair(a, b);
	}
}

void u_check(struct u_net *net)
{
	const struct u_node *n, *other, *end = net->node + net->n;
	u32 k;

	for (n = net->node; n < end; n++) {
		if (n->host.engine)
			check_quotas(n->host.engine);
		for (k = 0; k < n->host.n_socks; k++) {
			check_one(u_sock_at(n, k));
			for (other = net->node; other < end; other++)
				check_pairs(u_sock_at(n, k), other);
		}
	}
}
