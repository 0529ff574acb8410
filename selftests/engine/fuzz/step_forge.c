// SPDX-License-Identifier: GPL-2.0
/* Forges packets of streams, groups and the directory. */
#include "base/msg.h"
#include "wire/item.h"
#include "wire/value.h"
#include "stream/region.h"
#include "detect/path.h"
#include "group/credit.h"
#include "group/grant.h"
#include "group/stage.h"
#include "group/table.h"
#include "group/xfer.h"
#include "step_forge.h"

/*
 * Return a packet number that usually passes the replay window. The forger shares the
 * counter of its engine, which would otherwise conclude that it was rolled back.
 */
static u64 next_number(struct forger *f)
{
	struct gpe_ctx *own = &world.evil->engine->ctx;
	u64 top = forge_path(f)->window.top;

	if (one_in(f, 64))
		return top - draw(f, 1 << draw(f, 13));
	if (f->inc != own->inc)
		return about(f, top + 1);
	if (one_in(f, 64))
		own->tx_number += draw(f, 1 << draw(f, 13));
	return ++own->tx_number;
}

void forge_begin(struct forger *f, enum gpe_pkt_type type)
{
	struct gpe_w_head *head = (void *)f->hdr;
	const struct gpe_epoch_node *other;

	f->len = gpe_wire_open(f->ctx, f->hdr, type, 0);
	head->src = cpu_to_be32(f->id);
	head->clear.src_inc = cpu_to_be64(f->inc);
	head->clear.number = cpu_to_be64(next_number(f));
	if (!one_in(f, 32) || !f->ctx->ep.n)
		return;
	/* Ask the receiver to relay the packet, or pose as the relay of another node. */
	other = &f->ctx->ep.nodes[draw(f, f->ctx->ep.n)];
	head->hop = GPE_HOP_FIRST + draw(f, 2);
	head->dst_inc = cpu_to_be64(other->inc);
	if (head->hop == GPE_HOP_FIRST)
		return;
	head->dst_inc = cpu_to_be64(f->to->engine->ctx.inc);
	head->src = cpu_to_be32(other->id);
	head->clear.src_inc = cpu_to_be64(other->inc);
}

/* Deliver the forged packet immediately. @follows is gpe_ev_packet.more. */
void forge_send(struct forger *f, u32 payload, bool follows)
{
	struct gpe_shim_buf *buf = gpe_shim_buf_new(f->len + payload), *sent;

	gpe_wire_close(f->hdr, f->len);
	memcpy(buf->data, f->hdr, f->len);
	memset(buf->data + f->len, 0, payload);
	sent = tamper(f->to, buf);
	fuzz_packet(f->to, world.evil->index, sent, follows);
	gpe_buf_put(sent);
	gpe_buf_put(buf);
}

/* ---- objects of the receiver ---- */

static u32 some_rank(struct forger *f)
{
	return draw(f, f->ctx->ep.n + one_in(f, 16)) % GPE_NODES_MAX;
}

struct gpe_set forge_region(struct forger *f)
{
	struct gpe_set set = gpe_set_of(f->rank);

	if (one_in(f, 2))
		return gpe_all(&f->ctx->ep);
	gpe_set_add(&set, f->ctx->ep.self);
	while (one_in(f, 2))
		gpe_set_add(&set, some_rank(f));
	return set;
}

/* Return a random group, or a dummy if there is none. The next step may free it. */
static struct gpe_group *some_group(struct forger *f)
{
	static struct gpe_view empty;
	static struct gpe_group none = {
		.grp_id = 1,
		.latest = &empty,
		.name = "a",
		.stages = { &none.stages, &none.stages },
		.credit.entries = { &none.credit.entries,
				    &none.credit.entries },
	};
	struct gpe_group *grp = gpe_group_after(f->ctx, 0), *next;

	while (grp && one_in(f, 2) && (next = gpe_group_next_by_id(grp)))
		grp = next;
	return grp ? grp : &none;
}

static struct gpe_vid some_vid(struct forger *f, const struct gpe_group *grp)
{
	const struct gpe_stage *st = gpe_stage_current(f->ctx, grp);
	struct gpe_vid vid = st && one_in(f, 2) ? st->vid : grp->latest->stamp;

	vid.seq = about(f, vid.seq);
	return vid;
}

/* Return a port that is probably in use, or will be soon. */
static u32 some_port(struct forger *f)
{
	return 1 + draw(f, f->to->ports + 2);
}

/* ---- the directory ---- */

static struct gpe_port_range some_user(struct forger *f,
				       const struct gpe_group *grp)
{
	struct gpe_port_range range = { .port = some_port(f),
					.rank = some_rank(f) };
	const struct gpe_addr *addr;

	if (!gpe_participants(grp->latest) || one_in(f, 4))
		return range;
	addr = &gpe_participant(grp->latest,
				draw(f, gpe_participants(grp->latest)))
			->addr;
	range.port = addr->port;
	range.rank = gpe_rank_of(f->ctx, addr->node, addr->inc) % GPE_NODES_MAX;
	return range;
}

static struct gpe_props some_props(struct forger *f)
{
	struct gpe_props props = { .perm.mode = GPE_MODES };

	if (one_in(f, 4)) {
		props.order = draw(f, GPE_LOSSY + 1);
		props.orders = draw(f, GPE_LEVELS + 1) & GPE_LEVELS;
		props.msg_max = draw(f, 2) * 100;
		props.max_recipients = draw(f, 3);
		props.secure = draw(f, 2);
		props.type[draw(f, GPE_TYPE_LEN)] = draw(f, 2);
		props.perm.mode &= draw(f, 01000);
	}
	return props;
}

/* Return a valid reason for range @i of a log entry, or for a request if @i is 0. */
static u16 some_reason(struct forger *f, u8 op, u32 i)
{
	static const u16 kinds[] = { GPE_XFER_FROM_DONOR,
				     GPE_XFER_WAIT, GPE_XFER_CONFLICT };
	static const u16 leaves[] = { GPE_REASON_LEAVE, GPE_REASON_OVERRUN,
				      GPE_REASON_EVICTED };

	switch (op) {
	case GPE_OP_JOIN:
		return one_in(f, 4) * GPE_REASON_MERGED |
		       one_in(f, 2) * GPE_JOIN_DONOR;
	case GPE_OP_LEAVE:
		return leaves[draw(f, ARRAY_SIZE(leaves))];
	case GPE_OP_XFER:
		return i % 2 ? 0 : kinds[draw(f, ARRAY_SIZE(kinds))];
	case GPE_OP_XFER_END:
		return draw(f, GPE_XFER_END_FAILED + 1);
	case GPE_OP_PERM:
		return GPE_PERM_REASON(1 + draw(f, GPE_PERM_MANAGE), draw(f, 3));
	default:
		return one_in(f, 4) ? GPE_REASON_MERGED : 0;
	}
}

/* Choose the name of a real group, or a name that is unique to @number. */
static void some_name(struct forger *f, char *name, u64 number)
{
	if (one_in(f, 2))
		strcpy(name, group_names[draw(f, FUZZ_GROUPS)]);
	else
		sprintf(name, "%x", (u32)number);
}

/* Choose a version on the current timeline of @grp, on an ancestor, or on neither. */
static struct gpe_version some_version(struct forger *f,
				       const struct gpe_group *grp)
{
	struct gpe_version ver = { .standalone = one_in(f, 4) };

	ver.history[0].id = draw(f, 2);
	if (grp->xfer && one_in(f, 2))
		ver.history[0].id = one_in(f, 2) ? grp->xfer->timeline :
						   grp->xfer->ancestors[0].id;
	ver.history[0].end.vid.epoch = about(f, f->ctx->ep.epoch);
	if (one_in(f, 2))
		ver.changed = ver.history[0].end;
	return ver;
}

/* Turn the transfers in @log into a bootstrap of the first recipient. */
static void make_bootstrap(struct forger *f, const struct gpe_group *grp,
			   struct gpe_log_entry *log)
{
	struct gpe_version ver = some_version(f, grp);

	log->n = 2;
	log->ident_len = gpe_branch_encode(log->ident, draw(f, 3), ver.history);
	log->range[0].reason = GPE_XFER_REASON(
		one_in(f, 2) ? GPE_XFER_KEEP : GPE_XFER_INITIAL, draw(f, 4));
}

/* Encode a random log entry with the given @index at @p. Return its length. */
u8 forge_log_entry(struct forger *f, u64 index, u8 *p)
{
	struct gpe_log_entry log = { .op = 1 + draw(f, GPE_OP_FLOOR),
				     .index = index };
	const struct gpe_group *grp = some_group(f);
	bool large = one_in(f, 12);
	u32 i;

	if (log.op >= GPE_OP_BARRIER) {
		log.grp_id = draw(f, GPE_BARRIER_FORCED + 1);
		return gpe_log_encode(&log, p);
	}
	log.grp_id = grp->grp_id;
	log.props = some_props(f);
	log.n = 1 + draw(f, log.op == GPE_OP_PERM ? 2 : large ? 16 : 3);
	if (log.op == GPE_OP_PERM || (log.op == GPE_OP_JOIN && one_in(f, 2)))
		some_name(f, log.name, index);
	if (log.op == GPE_OP_JOIN && *log.name)
		log.grp_id = one_in(f, 2) ? index :
					    f->ctx->groups.next_grp_id + index;
	if (log.op == GPE_OP_XFER) {
		log.n += log.n % 2;
		log.ident_len = GPE_HINT_LEN;
	}
	for (i = 0; i < log.n; i++) {
		log.range[i] = some_user(f, grp);
		log.range[i].reason = some_reason(f, log.op, i);
		if (gpe_op_enters(log.op))
			log.range[i].port = some_port(f) + large * 256 * i;
		if (log.op != GPE_OP_XFER)
			log.range[i].extra = large ? U8_MAX : draw(f, 2) * 3;
	}
	if (log.op == GPE_OP_XFER && one_in(f, 3))
		make_bootstrap(f, grp, &log);
	return gpe_log_encode(&log, p);
}

static u8 forge_request(struct forger *f, u64 seq, u8 *p)
{
	struct gpe_request req = { .op = 1 + draw(f, GPE_OP_FLOOR) };

	if (req.op >= GPE_OP_BARRIER) {
		req.reason = draw(f, 2);
		return gpe_request_encode(&req, p);
	}
	req.port = one_in(f, 2) ? some_port(f) : seq;
	if (req.op == GPE_OP_XFER) {
		const struct gpe_group *grp = some_group(f);

		req.reason = draw(f, 2 * GPE_REQ_UPDATE);
		req.grp_id = grp->grp_id;
		req.version = some_version(f, grp);
		return gpe_request_encode(&req, p);
	}
	req.reason = some_reason(f, req.op, 0);
	req.props = some_props(f);
	if (req.op == GPE_OP_PERM) {
		const struct gpe_view *view = some_group(f)->latest;
		u32 n = gpe_participants(view);

		if (n)
			req.victim = gpe_participant(view, draw(f, n))->addr;
	}
	some_name(f, req.name, seq);
	return gpe_request_encode(&req, p);
}

/* ---- items ---- */

/* Return the end of a channel that a socket of the receiver probably has. */
static struct gpe_chan_id some_chan(struct forger *f)
{
	u32 first = draw(f, FUZZ_SOCKS), i;

	for (i = 0; i < FUZZ_SOCKS; i++) {
		const struct sock *s = f->to->sock[(first + i) % FUZZ_SOCKS];

		if (s && s->chan.port)
			return s->chan;
	}
	return (struct gpe_chan_id){ .port = some_port(f),
				     .vid = some_vid(f, some_group(f)),
				     .peer.port = some_port(f) };
}

static void forge_chan(struct forger *f, struct gpe_msg *msg)
{
	struct gpe_w_chan *w = (void *)msg->inl;
	struct gpe_chan_id id = some_chan(f);

	w->op = 1 + draw(f, GPE_W_CHAN_ABORT);
	w->blocks = cpu_to_be16(BIT(draw(f, 17)) - 1);
	w->vid = gpe_vid_to_wire(id.vid);
	w->port = cpu_to_be32(id.peer.port);
	w->dst_port = cpu_to_be32(id.port);
	msg->inl_len = sizeof(*w);
}

/* Turn the forged message @msg into a chunk. */
static void forge_chunk(struct forger *f, struct gpe_msg *msg)
{
	struct gpe_chan_id id = some_chan(f);

	msg->type = GPE_IT_CHUNK;
	msg->level = 0;
	msg->flags = 0;
	msg->grp_id = 0;
	msg->vid = id.vid;
	msg->sender.port = id.peer.port;
	msg->dst_port = id.port;
}

static void forge_control(struct forger *f, struct gpe_msg *msg)
{
	static const u8 types[] = { GPE_IT_ORDER,  GPE_IT_MARK, GPE_IT_OPEN,
				    GPE_IT_REJECT, GPE_IT_CHAN, GPE_IT_FLUSHED,
				    GPE_IT_RECEIPT };
	const struct gpe_group *grp = some_group(f);
	struct gpe_w_order *order = (void *)msg->inl;
	struct gpe_w_reject *reply = (void *)msg->inl;
	struct gpe_w_open *open = (void *)msg->inl;

	msg->type = types[draw(f, ARRAY_SIZE(types))];
	if (msg->type == GPE_IT_ORDER) {
		order->rank = cpu_to_be16(some_rank(f));
		order->n = cpu_to_be16(about(f, 1));
		msg->inl_len = sizeof(*order);
	} else if (msg->type == GPE_IT_MARK) {
		put_unaligned_be64(about(f, f->ctx->last_index), msg->inl);
		msg->inl_len = sizeof(__be64);
	} else if (msg->type == GPE_IT_OPEN) {
		open->grp_id = cpu_to_be64(grp->grp_id);
		open->index = cpu_to_be64(some_vid(f, grp).seq);
		msg->inl_len = sizeof(*open);
	} else if (msg->type == GPE_IT_FLUSHED) {
		struct gpe_cut cut = { .region = grp->region,
				       .rank = f->rank,
				       .holder = f->rank };

		cut.marked_index = about(f, f->ctx->last_index);
		gpe_cuts_put(msg->inl, &cut, 1);
		msg->inl_len = gpe_cuts_len(&cut, 1);
	} else if (msg->type == GPE_IT_RECEIPT) {
		struct gpe_w_receipt *receipt = (void *)msg->inl;

		receipt->grp_id = cpu_to_be64(grp->grp_id);
		receipt->route = gpe_vid_to_wire(grp->forward.route.stamp);
		receipt->lamport = cpu_to_be64(about(f, f->ctx->lamport));
		receipt->refused = draw(f, 2);
		msg->inl_len = sizeof(*receipt);
	} else if (msg->type == GPE_IT_CHAN) {
		forge_chan(f, msg);
	} else {
		reply->port = cpu_to_be32(some_port(f));
		reply->error = cpu_to_be32(about(f, ECONNREFUSED));
		reply->reason = cpu_to_be32(draw(f, 2) *
					    some_reason(f, GPE_OP_PERM, 0));
		msg->inl_len = sizeof(*reply);
	}
}

/* Make @msg the multicast of a client, or the request to forward one. */
static void forge_origin(struct forger *f, const struct gpe_group *grp,
			 struct gpe_msg *msg)
{
	u32 rank = one_in(f, 2) ? f->rank : some_rank(f);

	msg->flags &= ~GPE_MSG_NO_CREDIT;
	msg->rec.rpc = GPE_RPC_QUERY;
	msg->sender = gpe_addr_at(f->ctx, rank % GPE_NODES_MAX, msg->sender.port);
	msg->sent = some_vid(f, grp);
	msg->lamport = draw(f, 8);
	msg->in_doubt = draw(f, 2);
}

static void forge_message(struct forger *f, const struct gpe_group *grp,
			  struct gpe_msg *msg, struct gpe_vec *vec)
{
	msg->type = one_in(f, 4) ? GPE_IT_UNICAST : GPE_IT_DATA;
	msg->level = GPE_FIFO + draw(f, GPE_SAFE);
	msg->flags = draw(f, 256) & GPE_MSG_FLAGS;
	if (msg->type == GPE_IT_DATA)
		msg->flags &= ~GPE_MSG_NO_CREDIT;
	msg->rec.rpc = 1 + draw(f, msg->type == GPE_IT_UNICAST ? 3 : 1);
	msg->query_id = 1;
	msg->grp_id = grp->grp_id;
	msg->vid = some_vid(f, grp);
	msg->sender.port = some_port(f);
	if (msg->type == GPE_IT_UNICAST &&
	    (!(msg->flags & GPE_MSG_CLIENT) || one_in(f, 2)))
		msg->dst_port = some_port(f);
	if (gpe_msg_is_client_multicast(msg))
		forge_origin(f, grp, msg);
	msg->dep_rec = about(f, 0);
	msg->len = one_in(f, 32) ? GPE_FRAG_MAX : draw(f, 20);
	if (one_in(f, 5)) {
		msg->n_frags = 2 + draw(f, one_in(f, 4) ? 60 : 2);
		msg->frag_len = GPE_FRAG_MIN;
		msg->shift = draw(f, 2) * 44;
		msg->len = msg->n_frags * msg->frag_len - msg->shift;
	}
	if (one_in(f, 4) && !msg->dst_port)
		msg->rec.extra = draw(f, one_in(f, 4) ? GPE_BATCH_MAX : 3);
	if (one_in(f, 4)) {
		u32 rank = some_rank(f);

		vec->n = 1;
		vec->entry[0] =
			cpu_to_be64(GPE_VEC_ENTRY(rank, 1 + draw(f, 8)));
		msg->vec = vec;
	}
	if (one_in(f, 6))
		forge_chunk(f, msg);
}

/* Return the sequence number that the receiver expects next from @origin. */
static u64 next_seq(struct forger *f, struct gpe_set region, u64 tag,
		    u32 origin)
{
	struct gpe_region *rgn = gpe_region_find(f->ctx, region, tag);

	if (!rgn || !gpe_set_has(region, origin))
		return 1;
	return gpe_stream(rgn, origin)->cum + 1;
}

/*
 * Append up to @n items from @seq on, and add their bytes to *@payload. Return
 * the number of items.
 */
static u32 forge_items(struct forger *f, u8 what, const struct gpe_group *grp,
		       u64 seq, u32 n, u32 *payload)
{
	u64 index = about(f, f->ctx->last_index + 1), rng = f->rng;
	bool alike = one_in(f, 2);
	struct gpe_msg msg = { .n_frags = 0 }, prev;
	u32 i, idx = 0, len;
	struct gpe_vec vec;

	for (i = 0; i < n; i++, idx++) {
		prev = msg;
		if (idx == msg.n_frags) {
			f->rng = alike ? rng + 1 : f->rng;
			msg = (struct gpe_msg){ .n_frags = 1 };
			idx = 0;
			if (what == FUZZ_FORGE_MESSAGES) {
				forge_message(f, grp, &msg, &vec);
			} else if (what == FUZZ_FORGE_CONTROL) {
				forge_control(f, &msg);
			} else if (what == FUZZ_FORGE_REQUESTS) {
				msg.type = GPE_IT_REQ;
				msg.inl_len = forge_request(f, seq + i, msg.inl);
			} else {
				msg.type = GPE_IT_LOG;
				msg.inl_len =
					forge_log_entry(f, index + i, msg.inl);
			}
		}
		len = msg.n_frags > 1 ? msg.frag_len - !idx * msg.shift :
					msg.len;
		if (f->len + gpe_wire_item_len(&msg, idx) > GPE_HDR_MAX ||
		    *payload + len > GPE_FRAG_MAX)
			break;
		if (i && gpe_wire_can_shorten(&msg, &prev))
			f->len += gpe_wire_short(f->hdr + f->len, &msg, &prev);
		else
			f->len += gpe_wire_item(f->hdr + f->len, &msg, idx);
		*payload += len;
	}
	return i;
}

static void forge_data(struct forger *f, u8 what)
{
	const struct gpe_group *grp = some_group(f);
	bool dir = (what == FUZZ_FORGE_LOG) != one_in(f, 16);
	bool repair = f->ctx->state != GPE_ST_NORMAL;
	struct gpe_set region = one_in(f, 4) ? forge_region(f) :
					       grp->region.mask;
	u64 tag = dir ? GPE_TAG_DIR : grp->region.tag;
	u32 origin = repair ? some_rank(f) : f->rank, payload = 0, n;
	u32 pad = one_in(f, 8) ? draw(f, 256) : 0;
	u64 seq, stable;

	if (dir)
		region = gpe_all(&f->ctx->ep);
	seq = next_seq(f, region, tag, origin);
	seq += one_in(f, 4) ? draw(f, 4) : 0;
	stable = draw(f, 2) * U64_MAX;
	n = one_in(f, 4) ? GPE_ITEMS_MAX : 1 + draw(f, 3);
	forge_begin(f, GPE_PK_DATA);
	f->len += gpe_wire_body_len(region, tag);
	n = forge_items(f, what, grp, seq, n, &payload);
	gpe_wire_body(f->hdr + GPE_WIRE_HDR, &(struct gpe_stream_body){
		.mask = &region, .tag = tag, .seq = seq, .upto = stable,
		.nr = origin, .items = n, .pad = pad, .repair = repair });
	if (one_in(f, 8)) {
		gpe_wire_by_tree(f->hdr + GPE_WIRE_HDR, 0);
		((struct gpe_w_clear *)f->hdr)->flags =
			draw(f, 2) * GPE_CLEAR_MCAST;
	}
	forge_send(f, payload + pad, one_in(f, 4));
}

/* ---- other packets ---- */

static void forge_stream(struct forger *f)
{
	enum gpe_pkt_type type = GPE_PK_ACK + draw(f, 3);
	bool dir = one_in(f, 4);
	struct gpe_set region = dir ? gpe_all(&f->ctx->ep) : forge_region(f);
	u32 rank = type == GPE_PK_ACK	 ? f->ctx->ep.self :
		   type == GPE_PK_STATUS ? f->rank :
					   some_rank(f);
	u64 last = about(f, next_seq(f, region, dir, rank) - 1);
	u64 from = last - draw(f, min_t(u64, last, 4));
	u32 n = draw(f, 2) * draw(f, GPE_NACKS_MAX + 1);
	bool by_tree = one_in(f, 8);

	if (type == GPE_PK_ACK && one_in(f, 4))
		type = GPE_PK_FLUSHED;
	if (type != GPE_PK_ACK)
		n = 0;
	forge_begin(f, type);
	if (type == GPE_PK_REPAIR) {
		f->len += gpe_wire_body(f->hdr + f->len, &(struct gpe_stream_body){
			.mask = &region, .tag = dir, .seq = from,
			.upto = last, .nr = rank });
	} else {
		last = n ? from : last;
		f->len += gpe_wire_body(f->hdr + f->len, &(struct gpe_stream_body){
			.mask = &region, .tag = dir, .seq = last,
			.upto = draw(f, 2) * last, .nr = by_tree ? rank : n });
		if (by_tree) {
			gpe_wire_by_tree(f->hdr + GPE_WIRE_HDR, n);
			gpe_wire_listeners(f->hdr + GPE_WIRE_HDR, one_in(f, 4),
					   one_in(f, 2));
		}

		/* In an ACK, the same flag says that a delivery waits. */
		if (one_in(f, 2))
			gpe_wire_ack_now(f->hdr + GPE_WIRE_HDR);
		if (type == GPE_PK_ACK)
			f->len += gpe_wire_applied(f->hdr + f->len, draw(f, 2) ? from : last);
		while (n--)
			f->len += gpe_wire_range(f->hdr + f->len, from + n + 1,
						 about(f, from + n + 1));
	}
	forge_send(f, 0, false);
}

static void forge_credit(struct forger *f)
{
	const struct gpe_group *grp = some_group(f);
	const struct gpe_credit *cr = gpe_credit_find(grp, f->id, f->inc);
	struct gpe_w_credits *body = (void *)(f->hdr + GPE_WIRE_HDR);
	struct gpe_w_credit *entry = body->entry;

	forge_begin(f, GPE_PK_CREDIT);
	*body = (struct gpe_w_credits){ .n = 1 };
	*entry = (struct gpe_w_credit){ .grp_id = cpu_to_be64(grp->grp_id) };
	entry->since_index =
		cpu_to_be64(cr && one_in(f, 2) ? cr->rx_since.seq : 0);
	entry->limit = cpu_to_be64(BIT_ULL(draw(f, 64)) - 1);
	entry->serial = cpu_to_be32(about(f, cr ? cr->tx_serial : 0));
	entry->need = cpu_to_be32(BIT(draw(f, 21)) - 1);
	entry->kind = draw(f, GPE_CREDIT_RECALL + 1);
	entry->flags = draw(f, 2 * GPE_CREDIT_SLOW);
	entry->idle = cpu_to_be16(be32_to_cpu(entry->need));
	f->len += sizeof(*body) + sizeof(*entry);
	forge_send(f, 0, false);
}

static void forge_lossy(struct forger *f)
{
	const struct gpe_group *grp = some_group(f);
	struct gpe_lossy lossy = { .grp_id = grp->grp_id,
				   .vid = some_vid(f, grp) };

	lossy.nr = about(f, world.steps);
	lossy.lamport = about(f, world.steps);
	lossy.sender.port = some_port(f);
	lossy.dst_port = draw(f, 2) * some_port(f);
	lossy.flags = draw(f, 2) * GPE_MSG_CLIENT;
	forge_begin(f, GPE_PK_LOSSY);
	f->len += gpe_wire_lossy(f->hdr + f->len, &lossy);
	forge_send(f, draw(f, 20), one_in(f, 4));
}

static void forge_report(struct forger *f)
{
	/* A node between two epochs has no counters. */
	static const struct gpe_pace none;
	const struct gpe_pace *pace = f->ctx->pace ? &f->ctx->pace[f->rank] :
						     &none;
	struct gpe_report report;

	report.sent_ns = about(f, f->ctx->now - draw(f, 100 * GPE_MS));
	report.tx_bytes = about(f, pace->tx_bytes);
	report.lossy_bytes = about(f, pace->lossy_bytes);
	report.rx_bytes = about(f, pace->tx_bytes >> draw(f, 64));
	forge_begin(f, GPE_PK_REPORT);
	f->len += gpe_wire_report(f->hdr + f->len, &report);
	forge_send(f, 0, false);
}

static void forge_port(struct forger *f)
{
	enum gpe_port_kind kind = GPE_PORT_OFFER + draw(f, 3);

	forge_begin(f, GPE_PK_PORT);
	if (one_in(f, 2))
		gpe_wire_set_bulk(f->hdr);
	f->len += gpe_wire_port(f->hdr + f->len, kind, draw(f, 4));
	forge_send(f, 0, false);
}

/* Send a forgery (enum fuzz_forgery) to @to. Repeating @seed continues a stream. */
void forge(struct fuzz_host *to, u8 what, u32 seed)
{
	const struct gpe_path *path = &to->engine->path[world.evil->index];
	struct forger f;

	f.to = to;
	f.node = to->engine;
	f.ctx = &to->engine->ctx;
	f.id = path->id ? path->id : world.evil->engine->ctx.cfg.id;
	f.inc = path->id ? path->inc : world.evil->engine->ctx.inc;
	f.rank = max(gpe_rank_of(f.ctx, f.id, f.inc), 0);
	f.rng = seed * 0x9e3779b97f4a7c15ULL;
	forge_validate(&f);
	if (what <= FUZZ_FORGE_LOG)
		forge_data(&f, what);
	else if (what == FUZZ_FORGE_STREAM)
		forge_stream(&f);
	else if (what == FUZZ_FORGE_CREDIT)
		forge_credit(&f);
	else if (what == FUZZ_FORGE_LOSSY && one_in(&f, 3))
		forge_report(&f);
	else if (what == FUZZ_FORGE_LOSSY && one_in(&f, 8))
		forge_port(&f);
	else if (what == FUZZ_FORGE_LOSSY)
		forge_lossy(&f);
	else if (what == FUZZ_FORGE_DETECT)
		forge_detect(&f);
	else if (what == FUZZ_FORGE_BALLOT)
		forge_ballot(&f);
	else
		forge_admission(&f);
}
