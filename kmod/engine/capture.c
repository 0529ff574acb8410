// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Serialisation of events and hashing of actions; gpe_capture.h has the format.
 *
 * The engine is deterministic: in each step it takes one event, and returns
 * actions. A capture records the events of a node, so that the simulator can
 * replay them, and a hash of each step's results, which shows where a replay
 * diverges. Addresses differ in a replay. So events are stored without
 * pointers, and the host's groups and sockets (cookies) are hashed through
 * struct gpe_capture_names.
 */
#include "gpe_capture.h"
#include "group/local.h"
#include "wire/item.h"

/* Parameters of the 64-bit FNV-1a hash (Fowler, Noll, Vo). */
#define GPE_FNV_BASIS 0xcbf29ce484222325ULL
#define GPE_FNV_PRIME 0x100000001b3ULL

void gpe_capture_head(u8 *p, const struct gpe_capture_args *args)
{
	struct gpe_capture_head head = {
		.magic = cpu_to_be32(GPE_CAPTURE_MAGIC),
		.version = cpu_to_be16(GPE_CAPTURE_VERSION),
		.wire = cpu_to_be16(GPE_VERSION_MAX),
		.event_size = sizeof(struct gpe_event),
		.args = *args,
	};

	memcpy(p, &head, sizeof(head));
}

/* Replace a member's handle by its port, which is 0 if it has been removed. */
static u32 gpe_take_port(struct gpe_local *const **handle)
{
	const struct gpe_local *loc = **handle;

	*handle = NULL;
	return loc ? loc->port : 0;
}

static u8 *gpe_put(u8 *p, const void *from, u32 len)
{
	if (len)
		memcpy(p, from, len);
	return p + len;
}

/*
 * Clear all pointers in the event of @step, and write to @p what the engine reads
 * through them. Return the end of that data.
 */
static u8 *gpe_put_indirect(u8 *p, struct gpe_capture_step *step)
{
	struct gpe_event *ev = &step->ev;

	switch (ev->type) {
	case GPE_EV_PACKET:
		p = gpe_put(p, ev->packet.hdr, ev->packet.hdr_len);
		ev->packet.hdr = NULL;
		ev->packet.buf = NULL;
		break;
	case GPE_EV_SUBMIT:
		step->port = gpe_take_port(&ev->submit.handle);
		if (ev->submit.dsts) {
			u32 len = ev->submit.n_dsts * sizeof(struct gpe_addr);

			p = gpe_put(p, ev->submit.dsts, len);
		} else if (ev->submit.anycast) {
			p = gpe_put(p, ev->submit.outstanding,
				    ev->submit.n_outstanding *
					    sizeof(struct gpe_addr));
		}
		ev->submit.dsts = NULL;
		ev->submit.outstanding = NULL;
		ev->submit.buf = NULL;
		ev->submit.view = NULL;
		break;
	case GPE_EV_JOIN:
		p += gpe_ident_encode(p, ev->join.ident);
		p = gpe_put(p, ev->join.name, strlen(ev->join.name));
		ev->join.ident = NULL;
		ev->join.name = NULL;
		ev->join.host = NULL;
		ev->join.cookie = NULL;
		ev->join.handle = NULL;
		break;
	case GPE_EV_LEAVE:
	case GPE_EV_XFER:
	case GPE_EV_PERM:
	case GPE_EV_GRANT:
	case GPE_EV_LIMIT:
	case GPE_EV_IDLE:
	case GPE_EV_HOLD:
	case GPE_EV_REJOIN:
		/* All of these begin with the handle. */
		step->port = gpe_take_port(&ev->leave.handle);
		break;
	case GPE_EV_CHAN:
		ev->chan.ptr = NULL;
		break;
	case GPE_EV_CONSUMED:
		ev->consumed = NULL;
		break;
	case GPE_EV_READ:
		ev->read.recs = NULL;
		break;
	case GPE_EV_RECORD:
		if (ev->record.rec) {
			u32 n = min_t(u32, ev->record.rec->n, GPE_HOSTS_MAX);

			p = gpe_put(p, ev->record.rec, gpe_record_size(n));
		}
		ev->record.rec = NULL;
		break;
	default:
		break;
	}
	return p;
}

u32 gpe_capture_event(u8 *p, u64 now, u32 need, const struct gpe_event *ev)
{
	struct gpe_capture_step step = { .now = now, .need = need, .ev = *ev };
	const u8 *ev_bytes = (const u8 *)&step.ev;
	u8 *data = p + GPE_CAPTURE_EVENT, *end;
	u32 ev_len = sizeof(step.ev), len;

	/* The data behind the event's pointers comes first. */
	end = gpe_put_indirect(data, &step);
	step.n_data = end - data;

	/* Most events use only the start of the union: omit trailing zeros. */
	while (ev_len && !ev_bytes[ev_len - 1])
		ev_len--;
	end = gpe_put(end, ev_bytes, ev_len);
	step.n_ev = ev_len;

	/* Now that the lengths are known, write the header. */
	len = end - p;
	step.len = cpu_to_be32(len);
	memcpy(p, &step, GPE_CAPTURE_EVENT);
	return len;
}

/* FNV-1a detects the divergence of a replay, but not tampering. */
static u64 gpe_hash_bytes(u64 h, const void *p, u32 len)
{
	const u8 *b = p;

	while (len--)
		h = (h ^ *b++) * GPE_FNV_PRIME;
	return h;
}

static u64 gpe_hash(u64 h, u64 val)
{
	return gpe_hash_bytes(h, &val, sizeof(val));
}

/* Hash two flags as one value. */
static u64 gpe_hash_flags(u64 h, bool bit0, bool bit1)
{
	u64 flags = 0;

	if (bit0)
		flags |= BIT(0);
	if (bit1)
		flags |= BIT(1);
	return gpe_hash(h, flags);
}

/* Hash the structure at @p, which has no padding. */
#define gpe_hash_all(h, p) gpe_hash_bytes(h, p, sizeof(*(p)))

static u64 gpe_hash_msg(u64 h, const struct gpe_rec *rec)
{
	struct gpe_msg_info info;

	gpe_msg_info(rec, &info);
	h = gpe_hash_all(h, &info.vid);
	h = gpe_hash_all(h, &info.sender);
	h = gpe_hash(h, info.position);
	h = gpe_hash(h, info.lamport);
	h = gpe_hash(h, rec->rpc);
	h = gpe_hash(h, info.query_id);
	h = gpe_hash(h, info.dst_port);
	h = gpe_hash(h, info.level);
	h = gpe_hash_flags(h, rec->holds_credit, rec->own_copy);
	return gpe_hash(h, info.len);
}

static u64 gpe_hash_view(u64 h, const struct gpe_view_rec *rec)
{
	const struct gpe_view *view = rec->view;
	u8 ident[GPE_IDENT_LEN];
	u32 i;

	h = gpe_hash_flags(h, rec->first, rec->clients_only);
	h = gpe_hash_all(h, &view->id);
	h = gpe_hash_all(h, &view->prev);
	h = gpe_hash(h, view->n);
	h = gpe_hash(h, view->n_left);

	for (i = 0; i < gpe_view_len(view); i++) {
		const struct gpe_member *m = &view->m[i];

		h = gpe_hash_all(h, &m->addr);
		h = gpe_hash(h, m->change);
		h = gpe_hash(h, m->reason);
		h = gpe_hash_bytes(h, ident, gpe_ident_encode(ident, m->ident));
	}
	return h;
}

static u64 gpe_hash_xfer(u64 h, const struct gpe_xfer_rec *rec)
{
	h = gpe_hash(h, rec->kind);
	h = gpe_hash_all(h, &rec->vid);
	h = gpe_hash(h, rec->forced);
	h = gpe_hash_bytes(h, rec->hint, GPE_HINT_LEN);
	h = gpe_hash_all(h, &rec->recipient);
	return gpe_hash_all(h, &rec->donor);
}

static u64 gpe_hash_nodes(u64 h, const struct gpe_nodes_rec *rec)
{
	const struct gpe_nodes *nodes = rec->nodes;

	h = gpe_hash(h, nodes->epoch);
	return gpe_hash_bytes(h, nodes->node,
			      nodes->n * sizeof(nodes->node[0]));
}

static u64 gpe_hash_quorum(u64 h, const struct gpe_quorum_rec *rec)
{
	h = gpe_hash(h, rec->new_view);
	return gpe_hash_all(h, &rec->vid);
}

#define gpe_rec_as(type, ptr) container_of(ptr, struct type, rec)

static u64 gpe_hash_rec(u64 h, const struct gpe_rec *rec)
{
	h = gpe_hash(h, rec->type);

	switch ((enum gpe_rec_type)rec->type) {
	case GPE_REC_MSG:
		return gpe_hash_msg(h, rec);
	case GPE_REC_VIEW:
		return gpe_hash_view(h, gpe_rec_as(gpe_view_rec, rec));
	case GPE_REC_XFER:
		return gpe_hash_xfer(h, gpe_rec_as(gpe_xfer_rec, rec));
	case GPE_REC_NODES:
		return gpe_hash_nodes(h, gpe_rec_as(gpe_nodes_rec, rec));
	case GPE_REC_SUSPENDED:
	case GPE_REC_RESUMED:
		return gpe_hash_quorum(h, gpe_rec_as(gpe_quorum_rec, rec));
	}
	return h;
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
		h = gpe_hash_bytes(h, act->send.to.path,
				   act->send.to.n * sizeof(u16));
		h = gpe_hash(h, act->send.mcast);
		h = gpe_hash(h, act->send.port_probe);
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
	case GPE_ACT_CLIENT_LEFT:
		h = gpe_hash_all(h, &act->client.addr);
		return gpe_hash(h, act->client.reason);
	case GPE_ACT_PMTU_CLAMP:
		h = gpe_hash(h, act->clamp.path);
		return gpe_hash(h, act->clamp.mtu);
	case GPE_ACT_PORT_OFFERED:
		h = gpe_hash(h, act->port.path);
		return gpe_hash(h, act->port.number);
	case GPE_ACT_PORT_WORKS:
		h = gpe_hash(h, act->port.path);
		return gpe_hash(h, act->port.valid_ns);
	case GPE_ACT_PEER_EXPIRED:
	case GPE_ACT_PEER_TRY:
		return gpe_hash(h, act->peer.path);
	case GPE_ACT_PEER_MIGRATE:
		h = gpe_hash(h, act->peer.path);
		return gpe_hash(h, act->peer.other);
	case GPE_ACT_PEER:
		h = gpe_hash(h, act->peer.path);
		return gpe_hash(h, act->peer.up);
	case GPE_ACT_FAULT:
		h = gpe_hash(h, act->fault.node);
		h = gpe_hash(h, act->fault.type);
		return gpe_hash(h, act->fault.reason);
	case GPE_ACT_NODE:
	case GPE_ACT_CHAN:
		break;
	}
	return h;
}

/* Hash the results that the engine has written to @ev. */
static u64 gpe_hash_event_result(u64 h, const struct gpe_event *ev)
{
	switch (ev->type) {
	case GPE_EV_SUBMIT:
		h = gpe_hash(h, (u32)ev->submit.ret);
		return gpe_hash(h, ev->submit.block);
	case GPE_EV_PACKET:
		return gpe_hash(h, ev->packet.discovered);
	case GPE_EV_JOIN:
		return gpe_hash(h, (u32)ev->join.ret);
	case GPE_EV_CHAN:
		return gpe_hash(h, (u32)ev->chan.ret);
	case GPE_EV_CONFIG:
		return gpe_hash(h, (u32)ev->config.ret);
	case GPE_EV_RECORD:
		return gpe_hash(h, (u32)ev->record.ret);
	default:
		return h;
	}
}

void gpe_capture_result(u8 *p, const struct gpe_event *ev,
			const struct gpe_out *out,
			const struct gpe_capture_names *names)
{
	u64 h = gpe_hash_event_result(GPE_FNV_BASIS, ev);
	u32 i;

	for (i = 0; i < out->n; i++)
		h = gpe_hash_act(h, &out->act[i], names);

	/* These are the GPE_CAPTURE_RESULT bytes. */
	put_unaligned_be16(out->n, p);
	p[2] = out->more;
	put_unaligned_be64(h, p + 3);
}
