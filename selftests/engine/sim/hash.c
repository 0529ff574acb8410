// SPDX-License-Identifier: GPL-2.0
/*
 * sim --hash: a hash of all actions of all engines, with their contents. Two
 * versions of the engine with equal hashes behave identically on those seeds,
 * which verifies refactoring commits. Addresses differ between runs, so a group
 * is hashed as its name, and a socket as its port.
 */
#include "sim.h"
#include "wire/item.h"

static void add(u64 val)
{
	S.hash = (S.hash ^ val) * 0x100000001b3ULL;
	S.hash ^= S.hash >> 29;
}

static void add_bytes(const void *bytes, u32 len)
{
	const u8 *p = bytes;
	u64 word;

	for (; len >= 8; len -= 8, p += 8) {
		memcpy(&word, p, 8);
		add(word);
	}
	while (len--)
		add(*p++);
}

static void add_payload(const struct gpe_shim_buf *buf, u32 off, u32 len)
{
	add_bytes(buf->data + off, len);
}

/* Hash the structure at @p, which has no padding. */
#define add_all(p) add_bytes(p, sizeof(*(p)))

static void add_msg(const struct gpe_rec *rec)
{
	struct gpe_msg_info info;
	u32 off, len;
	void *buf;

	gpe_msg_info(rec, &info);
	add_all(&info.vid);
	add_all(&info.sender);
	add(info.position);
	add(info.lamport);
	add(rec->rpc);
	add(info.query_id);
	add(info.dst_port);
	add(info.level);
	add(rec->holds_credit);
	add(rec->own_copy);
	add(info.len);
	if (gpe_msg_payload(rec, &buf, &off, &len))
		add_payload(buf, off, len);
}

static void add_view(const struct gpe_view_rec *rec)
{
	const struct gpe_view *view = rec->view;
	u8 ident[GPE_IDENT_LEN];
	u32 i;

	add(rec->first);
	add(rec->clients_only);
	add_all(&view->id);
	add_all(&view->prev);
	add(view->n);
	add(view->n_left);

	for (i = 0; i < gpe_view_len(view); i++) {
		const struct gpe_member *m = &view->m[i];

		add_all(&m->addr);
		add(m->change);
		add(m->reason);
		add_bytes(ident, gpe_ident_encode(ident, m->ident));
	}
}

static void add_xfer(const struct gpe_xfer_rec *rec)
{
	add(rec->kind);
	add_all(&rec->vid);
	add(rec->forced);
	add_bytes(rec->hint, GPE_HINT_LEN);
	add_all(&rec->recipient);
	add_all(&rec->donor);
}

static void add_nodes(const struct gpe_nodes_rec *rec)
{
	const struct gpe_nodes *nodes = rec->nodes;

	add(nodes->epoch);
	add_bytes(nodes->node, nodes->n * sizeof(nodes->node[0]));
}

static void add_quorum(const struct gpe_quorum_rec *rec)
{
	add(rec->new_view);
	add_all(&rec->vid);
}

#define rec_as(type, ptr) container_of(ptr, struct type, rec)

static void add_rec(const struct gpe_rec *rec)
{
	add(rec->type);

	switch ((enum gpe_rec_type)rec->type) {
	case GPE_REC_MSG:
		add_msg(rec);
		break;
	case GPE_REC_VIEW:
		add_view(rec_as(gpe_view_rec, rec));
		break;
	case GPE_REC_XFER:
		add_xfer(rec_as(gpe_xfer_rec, rec));
		break;
	case GPE_REC_NODES:
		add_nodes(rec_as(gpe_nodes_rec, rec));
		break;
	case GPE_REC_SUSPENDED:
	case GPE_REC_RESUMED:
		add_quorum(rec_as(gpe_quorum_rec, rec));
		break;
	}
}

static void add_group(const struct host_group *group)
{
	add_bytes(group->name, strlen(group->name));
}

static void add_sock(const struct host_sock *sock)
{
	add(sock->port);
}

static void add_send(const struct gpe_act *act)
{
	u32 i;

	add_bytes(act->send.to.path, act->send.to.n * sizeof(u16));
	add(act->send.mcast);
	add(act->send.port_probe);
	add(act->send.pad);
	add(act->send.len);
	add_bytes(act->send.hdr, act->send.hdr_len);

	for (i = 0; i < act->send.n_segs; i++)
		add_payload(act->send.segs[i].buf, act->send.segs[i].off,
			    act->send.segs[i].len);
}

static void add_act(const struct gpe_act *act)
{
	add(act->type);

	switch (act->type) {
	case GPE_ACT_SEND:
		add_send(act);
		break;
	case GPE_ACT_DELIVER_ONE:
		add_sock(act->deliver.cookie);
		fallthrough;
	case GPE_ACT_DELIVER:
		add_group(act->deliver.host);
		add_rec(act->deliver.rec);
		break;
	case GPE_ACT_GONE:
		add_sock(act->gone.cookie);
		add(act->gone.error);
		add(act->gone.reason);
		break;
	case GPE_ACT_WAKE:
		add_group(act->wake.host);
		break;
	case GPE_ACT_CLIENT_LEFT:
		add_all(&act->client.addr);
		add(act->client.reason);
		break;
	case GPE_ACT_PMTU_CLAMP:
		add(act->clamp.path);
		add(act->clamp.mtu);
		break;
	case GPE_ACT_PORT_OFFERED:
		add(act->port.path);
		add(act->port.number);
		break;
	case GPE_ACT_PORT_WORKS:
		add(act->port.path);
		add(act->port.valid_ns);
		break;
	case GPE_ACT_PEER_EXPIRED:
	case GPE_ACT_PEER_TRY:
		add(act->peer.path);
		break;
	case GPE_ACT_PEER_MIGRATE:
		add(act->peer.path);
		add(act->peer.other);
		break;
	case GPE_ACT_PEER:
		add(act->peer.path);
		add(act->peer.up);
		break;
	case GPE_ACT_FAULT:
		add(act->fault.node);
		add(act->fault.type);
		add(act->fault.reason);
		break;
	case GPE_ACT_NODE:
	case GPE_ACT_CHAN:
		break;
	}
}

/* Hash the results that the engine has written to @ev. */
static void add_event_result(const struct gpe_event *ev)
{
	switch (ev->type) {
	case GPE_EV_SUBMIT:
		add(ev->submit.ret);
		add(ev->submit.block);
		break;
	case GPE_EV_PACKET:
		add(ev->packet.discovered);
		break;
	case GPE_EV_JOIN:
		add(ev->join.ret);
		break;
	case GPE_EV_CHAN:
		add(ev->chan.ret);
		break;
	case GPE_EV_CONFIG:
		add(ev->config.ret);
		break;
	case GPE_EV_RECORD:
		add(ev->record.ret);
		break;
	default:
		break;
	}
}

/* Hash a step. Call this before its actions are executed. */
void sim_hash(const struct sim_node *n, const struct gpe_event *ev,
	      const struct gpe_out *out)
{
	u32 i;

	add(S.now + n->index + ev->type);
	add_event_result(ev);

	add(out->n);
	add(out->more);
	for (i = 0; i < out->n; i++)
		add_act(&out->act[i]);
}
