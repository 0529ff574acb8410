// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* Serialisation of events and hashing of actions; gpe_capture.h has the format. */
#include "gpe_capture.h"
#include "group/local.h"
#include "wire/control.h"
#include "wire/item.h"

static const u8 gpe_capture_magic[4] = { 'G', 'P', 'E', 'R' };

/* Fixed-size parts of a capture. */
struct gpe_capture_cfg {
	__be32 id;
	__be64 cluster;
	__be32 votes;
	__be32 expected_votes;
	__be32 partition;
	__be64 heartbeat_ns;
	__be64 detect_ns;
	__be64 epoch_floor;
	u8 forced;
	u8 clustered;
} __packed;

struct gpe_capture_head {
	u8 magic[4];
	__be16 version;
	__be16 wire;
	struct gpe_capture_cfg cfg;
	__be64 inc;
	__be64 seed;
	__be64 now;
	__be64 wall;
	char host[GPE_HOST_MAX + 1];
} __packed;

struct gpe_capture_step {
	__be32 len;
	u8 type;
	__be64 now;
	__be16 need;
} __packed;

struct gpe_capture_result {
	__be16 actions;
	u8 more;
	__be64 hash;
} __packed;

static_assert(sizeof(struct gpe_capture_head) == GPE_CAPTURE_HEAD);
static_assert(sizeof(struct gpe_capture_step) == GPE_CAPTURE_EVENT);
static_assert(sizeof(struct gpe_capture_result) == GPE_CAPTURE_RESULT);

static void gpe_put_cfg(struct gpe_capture_cfg *to, const struct gpe_cfg *cfg)
{
	to->id = cpu_to_be32(cfg->id);
	to->cluster = cpu_to_be64(cfg->cluster);
	to->votes = cpu_to_be32(cfg->votes);
	to->expected_votes = cpu_to_be32(cfg->expected_votes);
	to->partition = cpu_to_be32(cfg->partition);
	to->heartbeat_ns = cpu_to_be64(cfg->heartbeat_ns);
	to->detect_ns = cpu_to_be64(cfg->detect_ns);
	to->epoch_floor = cpu_to_be64(cfg->epoch_floor);
	to->forced = cfg->forced;
	to->clustered = cfg->clustered;
}

void gpe_capture_head(u8 *p, const struct gpe_capture_args *args)
{
	struct gpe_capture_head *head = (void *)p;

	memcpy(head->magic, gpe_capture_magic, sizeof(head->magic));
	head->version = cpu_to_be16(GPE_CAPTURE_VERSION);
	head->wire = cpu_to_be16(GPE_VERSION);
	gpe_put_cfg(&head->cfg, &args->cfg);
	head->inc = cpu_to_be64(args->inc);
	head->seed = cpu_to_be64(args->seed);
	head->now = cpu_to_be64(args->now);
	head->wall = cpu_to_be64(args->wall);
	memcpy(head->host, args->cfg.host, sizeof(head->host));
}

int gpe_capture_head_get(const u8 *p, u32 len, struct gpe_capture_args *args,
			 u16 *wire)
{
	const struct gpe_capture_head *head = (const void *)p;

	if (len < offsetof(struct gpe_capture_head, cfg) ||
	    memcmp(head->magic, gpe_capture_magic, sizeof(head->magic)))
		return -EINVAL;
	*wire = be16_to_cpu(head->wire);
	if (be16_to_cpu(head->version) != GPE_CAPTURE_VERSION ||
	    *wire != GPE_VERSION)
		return -EPROTO;
	if (len < GPE_CAPTURE_HEAD)
		return -EINVAL;
	args->cfg.id = be32_to_cpu(head->cfg.id);
	args->cfg.cluster = be64_to_cpu(head->cfg.cluster);
	args->cfg.votes = be32_to_cpu(head->cfg.votes);
	args->cfg.expected_votes = be32_to_cpu(head->cfg.expected_votes);
	args->cfg.partition = be32_to_cpu(head->cfg.partition);
	args->cfg.heartbeat_ns = be64_to_cpu(head->cfg.heartbeat_ns);
	args->cfg.detect_ns = be64_to_cpu(head->cfg.detect_ns);
	args->cfg.epoch_floor = be64_to_cpu(head->cfg.epoch_floor);
	args->cfg.forced = head->cfg.forced;
	args->cfg.clustered = head->cfg.clustered;
	args->inc = be64_to_cpu(head->inc);
	args->seed = be64_to_cpu(head->seed);
	args->now = be64_to_cpu(head->now);
	args->wall = be64_to_cpu(head->wall);
	memcpy(args->cfg.host, head->host, sizeof(args->cfg.host));
	return gpe_host_ok(args->cfg.host) ? 0 : -EINVAL;
}

static u8 *gpe_put32(u8 *p, u32 val)
{
	put_unaligned_be32(val, p);
	return p + 4;
}

static u8 *gpe_put64(u8 *p, u64 val)
{
	put_unaligned_be64(val, p);
	return p + 8;
}

/* Return the port of the member behind @handle, or 0 if it has been removed. */
static u32 gpe_port_at(struct gpe_local *const *handle)
{
	return *handle ? (*handle)->port : 0;
}

static u8 *gpe_put_packet(u8 *p, const struct gpe_ev_packet *pkt)
{
	p = gpe_put32(p, pkt->path | (u32)pkt->more << 31);
	p = gpe_put32(p, pkt->len);
	p = gpe_put32(p, pkt->hdr_len);
	memcpy(p, pkt->hdr, pkt->hdr_len);
	return p + pkt->hdr_len;
}

static u8 *gpe_put_addr(u8 *p, const struct gpe_addr *addr)
{
	p = gpe_put64(p, addr->inc);
	p = gpe_put32(p, addr->node);
	return gpe_put32(p, addr->port);
}

static u8 *gpe_put_submit(u8 *p, const struct gpe_ev_submit *sub)
{
	static const struct gpe_addr none;
	u32 i;

	p = gpe_put32(p, gpe_port_at(sub->handle));
	p = gpe_put32(p, sub->len);
	*p++ = sub->level;
	*p++ = sub->unicast | sub->check_view << 1 | sub->own_copy << 2 |
	       sub->other_user << 3 | sub->anycast << 4;
	*p++ = sub->rpc;
	p = gpe_put32(p, sub->query_id);
	p = gpe_put32(p, sub->local_space);
	p = gpe_put_addr(p, sub->unicast ? &sub->dst : &none);
	p = gpe_put64(p, sub->check_view ? sub->vid.epoch : 0);
	p = gpe_put64(p, sub->check_view ? sub->vid.seq : 0);
	*p++ = sub->dsts ? sub->n_dsts : 0;
	for (i = 0; sub->dsts && i < sub->n_dsts; i++)
		p = gpe_put_addr(p, &sub->dsts[i]);
	return p;
}

static u8 *gpe_put_cred(u8 *p, const struct gpe_cred *cred)
{
	u32 i;

	*p++ = cred->privileged | cred->truncated << 1;
	*p++ = cred->n_groups;
	for (i = 0; i < cred->n_groups; i++)
		p = gpe_put32(p, cred->groups[i]);
	return p;
}

static u8 *gpe_put_join(u8 *p, const struct gpe_ev_join *join)
{
	u32 len = strlen(join->name);

	p = gpe_put32(p, join->port);
	p = gpe_put32(p, join->limit);
	p = gpe_put32(p, join->props.order);
	p = gpe_put32(p, join->props.orders);
	p = gpe_put32(p, join->props.msg_max);
	p = gpe_put32(p, join->props.slow_ms);
	p = gpe_put32(p, join->props.state_bytes);
	*p++ = join->props.max_recipients;
	*p++ = join->props.resync;
	p = gpe_put32(p, join->props.perm.uid);
	p = gpe_put32(p, join->props.perm.gid);
	p = gpe_put32(p, join->props.perm.mode);
	p = gpe_put_cred(p, &join->cred);
	*p++ = join->xfer_flags | join->client << 7;
	memcpy(p, join->hint, GPE_HINT_LEN);
	p += GPE_HINT_LEN;
	p += gpe_ident_encode(p, join->ident);
	memcpy(p, join->name, len);
	return p + len;
}

static u8 *gpe_put_config(u8 *p, const struct gpe_ev_config *config)
{
	gpe_put_cfg((void *)p, &config->cfg);
	p = gpe_put64(p + sizeof(struct gpe_capture_cfg), config->wall_ns);
	memcpy(p, config->cfg.host, sizeof(config->cfg.host));
	return p + sizeof(config->cfg.host);
}

static u8 *gpe_put_fields(u8 *p, const struct gpe_event *ev)
{
	switch (ev->type) {
	case GPE_EV_PACKET:
		return gpe_put_packet(p, &ev->packet);
	case GPE_EV_SUBMIT:
		return gpe_put_submit(p, &ev->submit);
	case GPE_EV_JOIN:
		return gpe_put_join(p, &ev->join);
	case GPE_EV_LEAVE:
		p = gpe_put32(p, gpe_port_at(ev->leave.handle));
		return gpe_put32(p, ev->leave.reason);
	case GPE_EV_XFER:
		p = gpe_put32(p, gpe_port_at(ev->xfer.handle));
		*p++ = ev->xfer.result;
		p = gpe_put64(p, ev->xfer.vid.epoch);
		p = gpe_put64(p, ev->xfer.vid.seq);
		*p++ = ev->xfer.flags;
		memcpy(p, ev->xfer.hint, GPE_HINT_LEN);
		return p + GPE_HINT_LEN;
	case GPE_EV_CHAN:
		*p++ = ev->chan.op << 1 | ev->chan.id.donor;
		p = gpe_put32(gpe_put32(p, ev->chan.id.port), ev->chan.len);
		p = gpe_put64(gpe_put64(p, ev->chan.id.vid.epoch),
			      ev->chan.id.vid.seq);
		return gpe_put_addr(p, &ev->chan.id.peer);
	case GPE_EV_PERM:
		p = gpe_put32(p, gpe_port_at(ev->perm.handle));
		*p++ = ev->perm.mask;
		p = gpe_put32(p, ev->perm.to.uid);
		p = gpe_put32(p, ev->perm.to.gid);
		p = gpe_put32(p, ev->perm.to.mode);
		p = gpe_put32(p, ev->perm.uid);
		return gpe_put_cred(p, &ev->perm.cred);
	case GPE_EV_LIMIT:
		p = gpe_put32(p, gpe_port_at(ev->limit.handle));
		return gpe_put32(p, ev->limit.limit);
	case GPE_EV_IDLE:
		p = gpe_put32(p, gpe_port_at(ev->idle.handle));
		return gpe_put32(p, ev->idle.balance);
	case GPE_EV_CONFIG:
		return gpe_put_config(p, &ev->config);
	case GPE_EV_BEARERS:
		p = gpe_put32(p, ev->bearers.count);
		p = gpe_put32(p, ev->bearers.discovering);
		return gpe_put64(p, ev->bearers.wall_ns);
	case GPE_EV_PEER_ADD:
	case GPE_EV_PEER_DEL:
		p = gpe_put32(p, ev->peer.path);
		p = gpe_put32(p,
			      ev->peer.discovered | ev->peer.unreachable << 1);
		p = gpe_put32(p, ev->peer.config_id);
		return gpe_put32(p, ev->peer.mtu);
	case GPE_EV_TICK:
	case GPE_EV_CONSUMED:
	case GPE_EV_READ:
	case GPE_EV_GOODBYE:
	case GPE_EV_FORGET:
		break;
	}
	return p;
}

u32 gpe_capture_event(u8 *p, u64 now, u32 need, const struct gpe_event *ev)
{
	struct gpe_capture_step *step = (void *)p;
	u32 len = gpe_put_fields(p + sizeof(*step), ev) - p;

	step->len = cpu_to_be32(len);
	step->type = ev->type;
	step->now = cpu_to_be64(now);
	step->need = cpu_to_be16(need);
	return len;
}

/* FNV-1a (Fowler, Noll, Vo): detects divergence, not tampering. */
static u64 gpe_hash_bytes(u64 h, const void *p, u32 len)
{
	const u8 *b = p;

	while (len--)
		h = (h ^ *b++) * 0x100000001b3ULL;
	return h;
}

static u64 gpe_hash(u64 h, u64 val)
{
	u8 b[8];

	put_unaligned_be64(val, b);
	return gpe_hash_bytes(h, b, 8);
}

static u64 gpe_hash_vid(u64 h, const struct gpe_vid *vid)
{
	return gpe_hash(gpe_hash(h, vid->epoch), vid->seq);
}

static u64 gpe_hash_addr(u64 h, const struct gpe_addr *addr)
{
	return gpe_hash(gpe_hash(gpe_hash(h, addr->inc), addr->node),
			addr->port);
}

static u64 gpe_hash_msg(u64 h, const struct gpe_rec *rec)
{
	struct gpe_msg_info info;

	gpe_msg_info(rec, &info);
	h = gpe_hash_vid(h, &info.vid);
	h = gpe_hash_addr(h, &info.sender);
	h = gpe_hash(h, info.position);
	h = gpe_hash(h, info.lamport);
	h = gpe_hash(gpe_hash(h, rec->rpc), info.query_id);
	h = gpe_hash(h, info.dst_port);
	h = gpe_hash(h, info.level);
	h = gpe_hash(h, rec->holds_credit | rec->own_copy << 1);
	return gpe_hash(h, info.len);
}

static u64 gpe_hash_view(u64 h, const struct gpe_view_rec *rec)
{
	const struct gpe_view *view = rec->view;
	u8 ident[GPE_IDENT_LEN];
	u32 i;

	h = gpe_hash(h, rec->first | rec->clients_only << 1);
	h = gpe_hash_vid(h, &view->id);
	h = gpe_hash_vid(h, &view->prev);
	h = gpe_hash(gpe_hash(h, view->n), view->n_left);
	for (i = 0; i < gpe_view_len(view); i++) {
		h = gpe_hash_addr(h, &view->m[i].addr);
		h = gpe_hash(h, view->m[i].change);
		h = gpe_hash(h, view->m[i].reason);
		h = gpe_hash_bytes(h, ident,
				   gpe_ident_encode(ident, view->m[i].ident));
	}
	return h;
}

static u64 gpe_hash_xfer(u64 h, const struct gpe_xfer_rec *rec)
{
	h = gpe_hash_vid(gpe_hash(h, rec->kind), &rec->vid);
	h = gpe_hash_bytes(gpe_hash(h, rec->forced), rec->hint, GPE_HINT_LEN);
	return gpe_hash_addr(gpe_hash_addr(h, &rec->recipient), &rec->donor);
}

static u64 gpe_hash_nodes(u64 h, const struct gpe_nodes *nodes)
{
	u32 i;

	h = gpe_hash(gpe_hash(h, nodes->epoch), nodes->minority_of);
	for (i = 0; i < nodes->n; i++) {
		h = gpe_hash(h, nodes->node[i].id);
		h = gpe_hash(h, nodes->node[i].inc);
		h = gpe_hash(h, nodes->node[i].votes);
	}
	return h;
}

static u64 gpe_hash_rec(u64 h, const struct gpe_rec *rec)
{
	const struct gpe_quorum_rec *note;

	h = gpe_hash(h, rec->type);
	switch ((enum gpe_rec_type)rec->type) {
	case GPE_REC_MSG:
		return gpe_hash_msg(h, rec);
	case GPE_REC_VIEW:
		return gpe_hash_view(h, container_of(rec, struct gpe_view_rec,
						     rec));
	case GPE_REC_XFER:
		return gpe_hash_xfer(h, container_of(rec, struct gpe_xfer_rec,
						     rec));
	case GPE_REC_NODES:
		return gpe_hash_nodes(h, container_of(rec, struct gpe_nodes_rec,
						      rec)->nodes);
	case GPE_REC_SUSPENDED:
	case GPE_REC_RESUMED:
		break;
	}
	note = container_of(rec, struct gpe_quorum_rec, rec);
	return gpe_hash_vid(gpe_hash(h, note->new_view), &note->vid);
}

static u64 gpe_hash_name(u64 h, const struct gpe_capture_names *names,
			 const void *host)
{
	const char *name = names->host(host);

	return gpe_hash_bytes(h, name, strlen(name));
}

static u64 gpe_hash_act(u64 h, const struct gpe_act *act,
			const struct gpe_capture_names *names)
{
	h = gpe_hash(h, act->type);
	switch (act->type) {
	case GPE_ACT_SEND:
		h = gpe_hash(h, act->send.paths);
		h = gpe_hash(h, act->send.mcast);
		h = gpe_hash(h, act->send.pad);
		h = gpe_hash(h, act->send.len);
		return gpe_hash_bytes(h, act->send.hdr, act->send.hdr_len);
	case GPE_ACT_DELIVER_ONE:
		h = gpe_hash(h, names->cookie(act->deliver.cookie));
		fallthrough;
	case GPE_ACT_DELIVER:
		h = gpe_hash_name(h, names, act->deliver.host);
		return gpe_hash_rec(h, act->deliver.rec);
	case GPE_ACT_GONE:
		h = gpe_hash(h, names->cookie(act->gone.cookie));
		h = gpe_hash(h, (u32)act->gone.error);
		return gpe_hash(h, act->gone.reason);
	case GPE_ACT_WAKE:
		return gpe_hash_name(h, names, act->wake.host);
	case GPE_ACT_PMTU_CLAMP:
		return gpe_hash(gpe_hash(h, act->clamp.path), act->clamp.mtu);
	case GPE_ACT_PEER_EXPIRED:
		return gpe_hash(h, act->peer.path);
	case GPE_ACT_PEER:
		h = gpe_hash(h, act->peer.path);
		return gpe_hash(h, act->peer.up);
	case GPE_ACT_FAULT:
		h = gpe_hash(h, act->fault.node);
		return gpe_hash(gpe_hash(h, act->fault.type),
				act->fault.reason);
	case GPE_ACT_NODE:
	case GPE_ACT_CHAN:
		break;
	}
	return h;
}

void gpe_capture_result(u8 *p, const struct gpe_event *ev,
			const struct gpe_out *out,
			const struct gpe_capture_names *names)
{
	struct gpe_capture_result *result = (void *)p;
	u64 h = 0xcbf29ce484222325ULL;
	u32 i;

	if (ev->type == GPE_EV_SUBMIT)
		h = gpe_hash(gpe_hash(h, (u32)ev->submit.ret),
			     ev->submit.block);
	if (ev->type == GPE_EV_PACKET)
		h = gpe_hash(h, ev->packet.discovered);
	if (ev->type == GPE_EV_JOIN)
		h = gpe_hash(h, (u32)ev->join.ret);
	if (ev->type == GPE_EV_CHAN)
		h = gpe_hash(h, (u32)ev->chan.ret);
	if (ev->type == GPE_EV_CONFIG)
		h = gpe_hash(h, (u32)ev->config.ret);
	for (i = 0; i < out->n; i++)
		h = gpe_hash_act(h, &out->act[i], names);
	result->actions = cpu_to_be16(out->n);
	result->more = out->more;
	result->hash = cpu_to_be64(h);
}
