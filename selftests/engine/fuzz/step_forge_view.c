// SPDX-License-Identifier: GPL-2.0
/* Forges packets of the failure detector and of Paxos, including their blobs. */
#include "wire/control.h"
#include "wire/value.h"
#include "stream/cut.h"
#include "detect/path.h"
#include "host/snapshot.h"
#include "cluster/paxos.h"
#include "step_forge.h"

enum {
	CUTS_MAX = 40,
	BLOB_MAX = 8192,
	/* Offsets in struct gpe_w_dir of directory/snapshot.c. */
	DIR_LAST_INDEX = 8,
	DIR_N_CHANGES = 20,
	DIR_NODES = 28,
};

struct blob {
	u32 len;
	u8 data[BLOB_MAX];
};

/* ---- the failure detector ---- */

/* Append the body of CHALLENGE or RESPONSE. With the key, nonces can be read. */
static void forge_challenge(struct forger *f)
{
	struct gpe_pkt_challenge c = { .version_min = GPE_VERSION_MIN,
				       .version_max = GPE_VERSION_MIN };

	c.nonce = about(f, forge_path(f)->proof.nonce ?: 1);
	c.addr_hash = about(f, forge_path(f)->mh.addr_hash);
	c.inc = draw(f, 2) * f->ctx->inc;
	c.highest = about(f, f->ctx->tx_number - 1);
	if (one_in(f, 8)) {
		c.version_min += draw(f, 3) - 1;
		c.version_max += draw(f, 3) - 1;
	}
	f->len += gpe_control_challenge(f->hdr + f->len, &c);
}

static void forge_hello(struct forger *f)
{
	u64 addr_hash[GPE_BEARERS_MAX];
	u32 n = draw(f, GPE_BEARERS_MAX + 1), i;

	for (i = 0; i < n; i++)
		addr_hash[i] = forge_path(f)->mh.addr_hash + draw(f, 2);
	f->len += gpe_control_hello(f->hdr + f->len, addr_hash, n);
}

void forge_validate(struct forger *f)
{
	const struct gpe_path *path = forge_path(f);
	struct gpe_w_head *head = (void *)f->hdr;
	enum gpe_pkt_type type;

	if (path->id == f->id && path->inc == f->inc &&
	    world.now < path->proof.expires_ns)
		return;
	/* The challenge prompts one in return, whose nonce the response needs. */
	for (type = GPE_PK_CHALLENGE; type <= GPE_PK_RESPONSE; type++) {
		forge_begin(f, type);
		head->dst_inc = cpu_to_be64(f->ctx->inc);
		forge_challenge(f);
		forge_send(f, 0, false);
	}
}

static void forge_heartbeat(struct forger *f)
{
	const struct gpe_path *path = forge_path(f);
	struct gpe_pkt_hb hb = { .rank = f->rank, .host = "evil" };
	u32 i;

	hb.max_epoch = about(f, f->ctx->ep.epoch);
	hb.nonce =
		draw(f, 2) * ((world.now - draw(f, 2) * GPE_MS) ^ path->salt);
	hb.lease_until = about(f, world.now >> 20);
	hb.lease_ms = draw(f, 2) * about(f, 800) % (U16_MAX + 1);
	hb.disk = one_in(f, 16);
	hb.record = gpe_record_id_of(f->node->record.rec);
	hb.record.cluster += one_in(f, 16);
	hb.record.generation += one_in(f, 16);
	hb.record.epoch = about(f, hb.record.epoch);
	hb.stored = draw(f, 2);
	hb.discovers = draw(f, 2);
	hb.bootstrap_hosts = about(f, world.n) % GPE_NODES_MAX;
	hb.lag_ms = about(f, 0);
	hb.response_ms = about(f, 0);
	hb.state = draw(f, GPE_ST_STOPPED + 1);
	hb.flags = draw(f, U8_MAX + 1);
	if (one_in(f, 4)) {
		hb.keys.keys.id[draw(f, GPE_KEYS_MAX)] = draw(f, 3);
		hb.keys.step_op = draw(f, GPE_KEY_DEL + 1);
	}
	hb.heard_inc = one_in(f, 8) ? 0 : f->ctx->inc;
	hb.echo = about(f, f->node->detect->lease.requested_ns >> 20);
	hb.excess = about(f, 0);
	hb.proxy = draw(f, 2) * about(f, hb.echo);
	hb.late = gpe_set_below(draw(f, f->ctx->ep.n + 2));
	hb.by_rank = one_in(f, 4);
	hb.ranks = gpe_set_below(draw(f, f->ctx->ep.n + 2));
	hb.last_id = U32_MAX;
	for (i = 0; i < world.n; i++) {
		hb.heard[hb.n].id = world.host[i].engine->ctx.cfg.id;
		hb.heard[hb.n].inc = world.host[i].engine->ctx.inc;
		hb.n += !one_in(f, 8);
	}
	f->len += gpe_control_hb(f->hdr + f->len, &hb);
}

void forge_detect(struct forger *f)
{
	enum gpe_pkt_type type =
		GPE_PK_HB + draw(f, 2) * draw(f, GPE_PK_RESPONSE);
	struct gpe_w_head *head = (void *)f->hdr;

	/* Claim another incarnation or node id at the same address. */
	if (one_in(f, 4)) {
		const struct gpe_ctx *as =
			&world.host[draw(f, world.n)].engine->ctx;

		f->id = about(f, as->cfg.id);
		f->inc = as->inc + draw(f, 2);
		if (!one_in(f, 4))
			forge_validate(f);
	}
	forge_begin(f, type);
	head->dst_inc = cpu_to_be64(f->ctx->inc);
	head->epoch = cpu_to_be64(about(f, f->ctx->ep.epoch));
	if (type == GPE_PK_HB)
		forge_heartbeat(f);
	else if (type == GPE_PK_PROBE)
		f->len += gpe_control_probe(f->hdr + f->len, 1, 0);
	else if (type == GPE_PK_HELLO)
		forge_hello(f);
	else if (type == GPE_PK_CHALLENGE || type == GPE_PK_RESPONSE)
		forge_challenge(f);
	else if (type == GPE_PK_REFUSE)
		f->len += gpe_control_refuse(f->hdr + f->len);
	forge_send(f, 0, false);
}

/* ---- blobs ---- */

/* Build a distorted copy of the receiver's cut, naming only @holders as holders. */
static u32 forge_cuts(struct forger *f, struct gpe_set holders,
		      struct gpe_cut *cut)
{
	u32 n = gpe_cut_report(f->ctx, cut, CUTS_MAX / 2), i, kept = 0;

	n = min_t(u32, n, CUTS_MAX / 2);
	for (; n < CUTS_MAX && one_in(f, 2); n++) {
		cut[n] = (struct gpe_cut){ .region.mask = forge_region(f),
					   .rank = f->rank };
		cut[n].marked_index = draw(f, 8);
		cut[n].seq = 1 + draw(f, 10);
	}
	qsort(cut, n, sizeof(*cut), gpe_cut_cmp);
	for (i = 0; i < n; i++) {
		cut[kept] = cut[i];
		cut[kept].holder = one_in(f, 2) ? f->rank : f->ctx->ep.self;
		cut[kept].seq = about(f, cut[i].seq);
		if (gpe_set_has(gpe_set_and(holders, cut[kept].region.mask),
				cut[kept].holder) &&
		    (!kept || gpe_cut_cmp(&cut[kept - 1], &cut[kept]) < 0))
			kept++;
	}
	return kept;
}

static void add_node(struct gpe_value *val, u32 id, u64 inc)
{
	struct gpe_epoch *ep = &val->next;
	u32 i;

	for (i = 0; i < ep->n; i++)
		if (ep->nodes[i].id == id)
			return;
	if (ep->n < GPE_NODES_MAX)
		ep->nodes[ep->n++] = (struct gpe_epoch_node){
			.id = id,
			.inc = inc,
			.host = gpe_record_find(val->record, 0, id, "fuzz"),
		};
}

/* Give @val a record, for free(): mostly of the receiver's cluster, and with its hosts. */
static void forge_record(struct forger *f, struct gpe_value *val)
{
	const struct gpe_record *own = f->node->record.rec;
	u8 hosts = one_in(f, 4) ? draw(f, U8_MAX) : BIT(world.n) - 1;
	struct gpe_record *rec = fuzz_record_new(hosts, draw(f, U8_MAX));

	if (own && !one_in(f, 16))
		rec->id = own->id;
	rec->id.generation += one_in(f, 16);
	rec->provisional = one_in(f, 16);
	rec->unlisted_holders = one_in(f, 4);
	if (rec->n && one_in(f, 4))
		rec->host[0].votes[GPE_NEW] = draw(f, 4);

	if (!val->closing) {
		val->renews = about(f, rec->id.epoch);
		val->blank = gpe_set_below(draw(f, world.n + 1));
		rec->id.epoch = val->next.epoch;
	}
	val->record = rec;
}

/* Add random survivors of the closing epoch to @val. Return their old ranks. */
static struct gpe_set add_survivors(struct forger *f, struct gpe_value *val)
{
	const struct gpe_epoch *ep = &f->ctx->ep;
	struct gpe_set stay = GPE_SET_NONE;
	u32 rank;

	for (rank = 0; rank < ep->n; rank++) {
		if (rank != f->rank && one_in(f, 4))
			continue;
		val->old_rank[val->next.n] = rank;
		add_node(val, ep->nodes[rank].id,
			 ep->nodes[rank].inc);
		gpe_set_add(&stay, rank);
	}
	if (!ep->n)
		add_node(val, f->id, f->inc);
	val->survivors = gpe_all(&val->next);
	return stay;
}

static void forge_value(struct forger *f, u64 closing, struct blob *blob)
{
	struct gpe_value val = { .closing = closing };
	struct gpe_cut cut[CUTS_MAX];
	u32 i, ghosts;

	val.next.epoch = about(f, max(closing, f->node->max_epoch) + 1);
	forge_record(f, &val);
	val.next.version = GPE_VERSION_MAX + one_in(f, 32);
	val.cut = cut;
	if (closing)
		val.n_cut = forge_cuts(f, add_survivors(f, &val), cut);
	if (one_in(f, 2))
		add_node(&val, f->id, f->inc);
	if (!closing || !f->ctx->ep.n)
		add_node(&val, f->ctx->cfg.id, f->ctx->inc);
	for (i = 0; i < world.n; i++)
		if (one_in(f, 2) && &world.host[i] != f->to)
			add_node(&val, world.host[i].engine->ctx.cfg.id,
				 world.host[i].engine->ctx.inc);
	for (ghosts = one_in(f, 8) << draw(f, 7); ghosts; ghosts--)
		add_node(&val, 100 + ghosts, 1);
	blob->len = gpe_value_len(&val);
	gpe_value_put(blob->data, &val);
	free(val.record);
}

static void forge_promise(struct forger *f, u64 closing, struct blob *blob)
{
	struct gpe_promise pr = { .epoch = about(f, f->ctx->ep.epoch) };
	struct gpe_cut cut[CUTS_MAX];
	struct blob value;

	pr.max_epoch = about(f, pr.epoch);
	pr.n_cut = forge_cuts(f, gpe_all(&f->ctx->ep), cut);
	if (one_in(f, 2)) {
		forge_value(f, closing, &value);
		pr.accepted = (struct gpe_ballot){ 1, f->id };
		pr.value = value.data;
		pr.value_len = value.len;
	}
	pr.cuts_len = gpe_cuts_len(cut, pr.n_cut);
	blob->len = gpe_promise_len(&pr);
	gpe_cuts_put(gpe_promise_put(blob->data, &pr), cut, pr.n_cut);
}

/* Build the malicious node's snapshot, with extra log entries and wrong fields. */
static void forge_directory(struct forger *f, struct blob *blob)
{
	u8 *dir = host_snapshot(world.evil->engine, &blob->len);
	u8 *p = blob->data, how;
	u32 n, off;

	blob->len = min_t(u32, blob->len, BLOB_MAX / 2);
	memcpy(p, dir, blob->len);
	gpe_free(dir);
	for (n = get_unaligned_be32(p + DIR_N_CHANGES); n < 8 && one_in(f, 2);) {
		u64 index = get_unaligned_be64(p + DIR_LAST_INDEX) + ++n;

		p[blob->len] = forge_log_entry(f, index, p + blob->len + 1);
		blob->len += 1 + p[blob->len];
		put_unaligned_be32(n, p + DIR_N_CHANGES);
	}
	while (one_in(f, 2)) {
		off = draw(f, blob->len);
		how = draw(f, 256);
		if (one_in(f, 3)) {
			off = (DIR_NODES + draw(f, world.n) * GPE_LEN(node)) %
			      blob->len;
			how = TAMPER_NODE;
		}
		tamper_field(f->to, p + off, blob->len - off, how, draw(f, 256));
	}
}

/* ---- ballots ---- */

static void send_ballot(struct forger *f, enum gpe_pkt_type type,
			const struct gpe_pkt_ballot *v)
{
	forge_begin(f, type);
	f->len += gpe_control_ballot(f->hdr + f->len, v);
	forge_send(f, 0, false);
}

/* Send the first part of @blob as @type, and the rest as unsolicited PARTs. */
static void send_blob(struct forger *f, enum gpe_pkt_type type,
		      struct gpe_pkt_ballot v, u8 kind, const struct blob *blob)
{
	v.kind = kind;
	v.total = blob->len;
	for (; v.off < v.total; v.off += GPE_BLOB_PART) {
		v.part = blob->data + v.off;
		v.len = min_t(u32, v.total - v.off, GPE_BLOB_PART);
		send_ballot(f, v.off ? GPE_PK_PART : type, &v);
	}
}

/* Return a ballot of the malicious node that the receiver is likely to promise. */
static struct gpe_pkt_ballot own_ballot(struct forger *f)
{
	struct gpe_pkt_ballot v = { .ballot.id = f->id };

	if (!one_in(f, 4))
		v.closing = f->ctx->ep.n ? f->ctx->ep.epoch :
					   f->node->max_epoch;
	v.ballot.nr = gpe_acceptor(f->node, v.closing)->promised.nr + draw(f, 2);
	v.ballot.nr = about(f, v.ballot.nr);
	return v;
}

/* Forge a reply or a GET in the ballot that the receiver is running. */
static void forge_reply(struct forger *f, enum gpe_pkt_type type)
{
	const struct gpe_proposer *proposer = &f->node->cluster->proposer;
	struct gpe_pkt_ballot v = { .closing = proposer->closing,
				    .ballot = proposer->ballot };
	struct blob blob;

	v.nonce = about(f, v.ballot.nr);
	if (type == GPE_PK_PROMISE && !one_in(f, 4)) {
		forge_promise(f, v.closing, &blob);
		send_blob(f, type, v, GPE_BK_PROMISE, &blob);
		return;
	}
	if (type == GPE_PK_PROMISE) {
		v.flags = GPE_VF_NAK;
	} else if (type == GPE_PK_READY) {
		v.flags = draw(f, 2) * GPE_VF_DONE;
	} else if (type == GPE_PK_GET) {
		v.kind = 1 + draw(f, GPE_BK_N - 1);
		v.parts = 1 + draw(f, U8_MAX);
		v.off = draw(f, 2) * GPE_BLOB_PART;
	} else if (type == GPE_PK_PART) {
		v.closing = f->ctx->ep.epoch;
		v.kind = GPE_BK_DECISION;
		v.flags = GPE_VF_GONE;
	}
	send_ballot(f, type, &v);
}

void forge_ballot(struct forger *f)
{
	enum gpe_pkt_type type =
		GPE_PK_PREPARE + draw(f, GPE_PK_PART - GPE_PK_PREPARE + 1);
	struct gpe_pkt_ballot v = own_ballot(f);
	struct blob blob;

	switch (type) {
	case GPE_PK_PREPARE:
		send_ballot(f, type, &v);
		break;
	case GPE_PK_PROPOSE:
	case GPE_PK_ACCEPT:
	case GPE_PK_INSTALL:
		forge_value(f, v.closing, &blob);
		send_blob(f, type, v,
			  type == GPE_PK_INSTALL ? GPE_BK_DECISION : GPE_BK_VALUE,
			  &blob);
		break;
	default:
		forge_reply(f, type);
	}
}

/* Forge a view change. If it excludes the receiver, forge another that admits it. */
void forge_admission(struct forger *f)
{
	struct blob value, dir;
	u32 round = 0;

	do {
		struct gpe_pkt_ballot v = own_ballot(f);

		forge_value(f, v.closing, &value);
		send_blob(f, GPE_PK_PROPOSE, v, GPE_BK_VALUE, &value);
		if (f->node->cluster->prop.newcomer) {
			forge_directory(f, &dir);
			send_blob(f, GPE_PK_PART, v, GPE_BK_DIR, &dir);
		}
		send_blob(f, GPE_PK_INSTALL, v, GPE_BK_DECISION, &value);
	} while (!round++ && f->ctx->state == GPE_ST_JOINING);
}
