// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/* The contents of control items and CREDIT packets as bytes. */
#include "wire/item.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "wire/packet.h"

/* The highest signal that the exit status of a process can name. */
#define GPE_SIGNAL_MAX		127

static_assert(GPE_LOG_HEAD + GPE_PROPS_LEN + GPE_NAME_MAX + GPE_LOG_RUN +
		      GPE_IDENT_LEN <=
	      GPE_INLINE_MAX);
static_assert(sizeof(struct gpe_log) <= GPE_CELL_SIZE);
static_assert(GPE_REQ_FIXED + GPE_REQ_HAD + GPE_NAME_MAX <= GPE_INLINE_MAX);
static_assert(GPE_REQ_FIXED + GPE_NAME_MAX + GPE_IDENT_LEN + 4 * GPE_ALSO_MAX <=
	      GPE_INLINE_MAX);

int gpe_credit_decode(const u8 *p, u32 len, struct gpe_pkt *pkt)
{
	struct gpe_pkt_credit *body = &pkt->credit;
	u32 i;

	if (len < 4 || !p[0] || p[0] > GPE_CREDITS_MAX || p[1] || p[2] || p[3])
		return GPE_CNT_DROP_MALFORMED + 1;
	body->n = p[0];
	if (len != 4u + body->n * GPE_CREDIT_LEN)
		return GPE_CNT_DROP_SHORT + 1;
	p += 4;
	for (i = 0; i < body->n; i++, p += GPE_CREDIT_LEN) {
		body->c[i].gid = get_unaligned_be64(p);
		body->c[i].change = get_unaligned_be64(p + 8);
		body->c[i].limit = get_unaligned_be64(p + 16);
		body->c[i].serial = get_unaligned_be32(p + 24);
		body->c[i].want = get_unaligned_be32(p + 28);
		body->c[i].ask = p[32];
		if (p[32] > GPE_CREDIT_HELD || p[33] || p[34] || p[35] ||
		    body->c[i].want > GPE_MSG_MAX + GPE_RECORD_COST)
			return GPE_CNT_DROP_MALFORMED + 1;
	}
	return 0;
}

void gpe_props_encode(const struct gpe_props *props, u8 *p)
{
	put_unaligned_be32(props->order, p);
	put_unaligned_be32(props->orders, p + 4);
	put_unaligned_be32(props->msg_max, p + 8);
	put_unaligned_be32(props->perm.uid, p + 12);
	put_unaligned_be32(props->perm.gid, p + 16);
	put_unaligned_be16(props->perm.mode, p + 20);
	put_unaligned_be32(props->slow_ms, p + 22);
}

void gpe_props_decode(struct gpe_props *props, const u8 *p)
{
	memset(props, 0, sizeof(*props));
	props->order = get_unaligned_be32(p);
	props->orders = get_unaligned_be32(p + 4);
	props->msg_max = get_unaligned_be32(p + 8);
	props->perm.uid = get_unaligned_be32(p + 12);
	props->perm.gid = get_unaligned_be32(p + 16);
	props->perm.mode = get_unaligned_be16(p + 20);
	props->slow_ms = get_unaligned_be32(p + 22);
}

/* Where the name begins in a request for @op. */
static u32 gpe_req_name(u8 op)
{
	return GPE_REQ_FIXED + (op == GPE_OP_COPY ? GPE_REQ_HAD :
				op == GPE_OP_PERM ? GPE_REQ_UID :
						    0);
}

/* Does a request for @op say which groups its process is in? */
static bool gpe_req_who(u8 op)
{
	return gpe_op_enters(op) || op == GPE_OP_PERM;
}

u8 gpe_request_encode(const struct gpe_request *req, u8 *p)
{
	u32 name_len = strlen(req->name), at = gpe_req_name(req->op), i;
	u32 ident_len = *req->ident ? 1 + *req->ident : 0;

	p[0] = req->op;
	p[1] = name_len;
	put_unaligned_be16(req->why | ident_len << 8, p + 2);
	put_unaligned_be32(req->port, p + 4);
	gpe_props_encode(&req->props, p + 8);
	p[GPE_REQ_FIXED - 2] = req->who.any | req->who.more << 1;
	p[GPE_REQ_FIXED - 1] = req->who.n;
	if (req->op == GPE_OP_COPY) {
		put_unaligned_be64(req->had.vid.epoch, p + GPE_REQ_FIXED);
		put_unaligned_be64(req->had.vid.seq, p + GPE_REQ_FIXED + 8);
		put_unaligned_be64(req->had.position, p + GPE_REQ_FIXED + 16);
	}
	if (req->op == GPE_OP_PERM)
		put_unaligned_be32(req->uid, p + GPE_REQ_FIXED);
	memcpy(p + at, req->name, name_len);
	at += name_len;
	memcpy(p + at, req->ident, ident_len);
	at += ident_len;
	for (i = 0; i < req->who.n; i++, at += 4)
		put_unaligned_be32(req->who.also[i], p + at);
	return at;
}

void gpe_request_decode(struct gpe_request *req, const u8 *p)
{
	const u8 *also = p + gpe_req_name(p[0]) + p[1] +
			 (gpe_op_enters(p[0]) ? p[2] : 0);
	u32 i;

	memset(req, 0, sizeof(*req));
	req->op = p[0];
	req->why = gpe_op_enters(p[0]) ? p[3] : get_unaligned_be16(p + 2);
	req->port = get_unaligned_be32(p + 4);
	gpe_props_decode(&req->props, p + 8);
	req->who.any = p[GPE_REQ_FIXED - 2] & 1;
	req->who.more = p[GPE_REQ_FIXED - 2] >> 1;
	req->who.n = p[GPE_REQ_FIXED - 1];
	for (i = 0; i < req->who.n; i++)
		req->who.also[i] = get_unaligned_be32(also + 4 * i);
	if (req->op == GPE_OP_COPY) {
		req->had.vid.epoch = get_unaligned_be64(p + GPE_REQ_FIXED);
		req->had.vid.seq = get_unaligned_be64(p + GPE_REQ_FIXED + 8);
		req->had.position = get_unaligned_be64(p + GPE_REQ_FIXED + 16);
	}
	if (req->op == GPE_OP_PERM)
		req->uid = get_unaligned_be32(p + GPE_REQ_FIXED);
	memcpy(req->name, p + gpe_req_name(req->op), p[1]);
	if (gpe_op_enters(p[0]))
		memcpy(req->ident, p + GPE_REQ_FIXED + p[1], p[2]);
}

u32 gpe_ident_encode(u8 *p, const struct gpe_ident *ident)
{
	u32 len = ident ? GPE_IDENT_FIXED + strlen(ident->label) : 0;

	*p++ = len;
	if (!len)
		return 1;
	put_unaligned_be32(ident->pid, p);
	put_unaligned_be32(ident->uid, p + 4);
	put_unaligned_be32(ident->gid, p + 8);
	memcpy(p + GPE_IDENT_FIXED, ident->label, len - GPE_IDENT_FIXED);
	return 1 + len;
}

u32 gpe_ident_check(const u8 *p, u32 len)
{
	u32 i;

	if (!len || *p >= len || *p < GPE_IDENT_FIXED || *p >= GPE_IDENT_LEN)
		return 0;
	for (i = 1 + GPE_IDENT_FIXED; i <= *p; i++)
		if (p[i] < 0x21 || p[i] > 0x7e)
			return 0;
	return 1 + *p;
}

struct gpe_ident *gpe_ident_decode(const u8 *p, struct gpe_ident *last)
{
	u8 was[GPE_IDENT_LEN];

	if (gpe_ident_encode(was, last) == 1u + *p && !memcmp(was, p, 1 + *p))
		return gpe_ident_get(last);
	return gpe_ident_new(get_unaligned_be32(p + 1),
			     get_unaligned_be32(p + 5),
			     get_unaligned_be32(p + 9),
			     (const char *)p + 1 + GPE_IDENT_FIXED,
			     *p - GPE_IDENT_FIXED);
}

bool gpe_name_ok(const u8 *p, u32 len)
{
	u32 i;

	if (!len || len > GPE_NAME_MAX)
		return false;
	for (i = 0; i < len; i++)
		if (p[i] < 0x21 || p[i] > 0x7e || p[i] == '/')
			return false;
	return true;
}

bool gpe_props_ok(const u8 *p)
{
	return get_unaligned_be32(p) <= GPE_LOSSY &&
	       get_unaligned_be32(p + 4) <= GPE_LEVELS &&
	       get_unaligned_be32(p + 8) <= GPE_MSG_MAX &&
	       !(get_unaligned_be16(p + 20) & ~GPE_MODES);
}

/*
 * May a request have this reason? Not that a node is gone: each node finds that
 * out by itself when an epoch begins.
 */
static bool gpe_why_ok(u8 op, u16 why)
{
	u8 signal = GPE_WHY_SIGNAL(why);

	if (gpe_op_enters(op))
		return !why || why == GPE_WHY_MERGED;
	if (op == GPE_OP_GOT)
		return !why;
	if (op == GPE_OP_COPY)
		return why <= 1;
	if (op == GPE_OP_PERM)
		return GPE_PERM_WHAT(why);
	if (op != GPE_OP_LEAVE)
		return false;
	if (GPE_WHY(why) == GPE_WHY_KILLED)
		return signal && signal <= GPE_SIGNAL_MAX;
	return why == GPE_WHY_LEAVE || why == GPE_WHY_OVERRUN ||
	       why == GPE_WHY_EXIT;
}

static bool gpe_request_check(const u8 *p, u32 len)
{
	u32 ident, also, at;

	if (len <= GPE_REQ_FIXED)
		return false;
	also = p[GPE_REQ_FIXED - 1];
	if (p[GPE_REQ_FIXED - 2] > 3 || also > GPE_ALSO_MAX ||
	    (!gpe_req_who(p[0]) && (p[GPE_REQ_FIXED - 2] || also)))
		return false;
	ident = gpe_op_enters(p[0]) ? p[2] : 0;
	at = gpe_req_name(p[0]) + p[1];
	if (len != at + ident + 4 * also ||
	    (ident && gpe_ident_check(p + at, ident) != ident))
		return false;
	return gpe_why_ok(p[0], get_unaligned_be16(p + 2) - (ident << 8)) &&
	       get_unaligned_be32(p + 4) && gpe_props_ok(p + 8) &&
	       gpe_name_ok(p + gpe_req_name(p[0]), p[1]);
}

bool gpe_item_check(u8 type, const u8 *inl, u32 len)
{
	switch (type) {
	case GPE_IT_ORDER:
		return len && len <= 3 * GPE_NODES_MAX && !(len % 3);
	case GPE_IT_MARK:
		return len == 8;
	case GPE_IT_OPEN:
		return len == 16;
	case GPE_IT_LOG:
		return gpe_log_check(inl, len);
	case GPE_IT_REQ:
		return gpe_request_check(inl, len);
	case GPE_IT_REPLY:
		return len == GPE_REPLY_LEN;
	}
	return false;
}

u64 gpe_inl_u64(const u8 *p)
{
	return get_unaligned_be64(p);
}

u8 gpe_log_encode(const struct gpe_log *log, u8 *p)
{
	u32 name_len = strlen(log->name), i;
	u8 *at = p + GPE_LOG_HEAD;

	p[0] = log->op;
	p[1] = name_len;
	p[2] = log->n;
	p[3] = log->ident_len;
	put_unaligned_be64(log->change, p + 4);
	put_unaligned_be64(log->gid, p + 12);
	if (name_len) {
		gpe_props_encode(&log->props, at);
		memcpy(at + GPE_PROPS_LEN, log->name, name_len);
		at += GPE_PROPS_LEN + name_len;
	}
	for (i = 0; i < log->n; i++, at += GPE_LOG_RUN) {
		put_unaligned_be32(log->run[i].port, at);
		at[4] = log->run[i].rank;
		at[5] = log->run[i].more;
		put_unaligned_be16(log->run[i].why, at + 6);
	}
	memcpy(at, log->ident, log->ident_len);
	return at - p + log->ident_len;
}

void gpe_log_decode(struct gpe_log *log, const u8 *p)
{
	const u8 *at = p + GPE_LOG_HEAD;
	u32 i;

	memset(log, 0, sizeof(*log));
	log->op = p[0];
	log->n = p[2];
	log->ident_len = p[3];
	log->change = get_unaligned_be64(p + 4);
	log->gid = get_unaligned_be64(p + 12);
	if (p[1]) {
		gpe_props_decode(&log->props, at);
		memcpy(log->name, at + GPE_PROPS_LEN, p[1]);
		at += GPE_PROPS_LEN + p[1];
	}
	for (i = 0; i < log->n; i++, at += GPE_LOG_RUN) {
		log->run[i].port = get_unaligned_be32(at);
		log->run[i].rank = at[4];
		log->run[i].more = at[5];
		log->run[i].why = get_unaligned_be16(at + 6);
		log->members += log->run[i].more + 1;
	}
	memcpy(log->ident, at, log->ident_len);
}

/*
 * Are the @len bytes at @p identities, one after the other, and does one begin
 * @want is? See gpe_log_ident().
 */
static bool gpe_idents_ok(const u8 *p, u32 len, u8 want)
{
	bool found = !want;
	u32 at, n;

	for (at = 0; at < len; at += n) {
		found |= want == at + 1;
		n = gpe_ident_check(p + at, len - at);
		if (!n)
			return false;
	}
	return found;
}

/* Is entry @i of a change well formed, apart from its node and port? */
static bool gpe_run_ok(u8 op, u32 i, u8 more, u16 why)
{
	u8 how = GPE_COPY_HOW(why);

	if (op != GPE_OP_COPY)
		return gpe_why_ok(op, why);
	if (more || i % 2)
		return !more && !why;
	return how && how < GPE_COPY_N && why < GPE_COPY_WHY(0, 2);
}

static bool gpe_op_ok(const u8 *p)
{
	switch (p[0]) {
	case GPE_OP_JOIN:
		return true;
	case GPE_OP_CONNECT:
		return !p[1];
	case GPE_OP_LEAVE:
	case GPE_OP_GOT:
		return !p[1] && !p[3];
	case GPE_OP_COPY:
		return !p[1] && p[3] == GPE_TOKEN_LEN && !(p[2] % 2);
	case GPE_OP_PERM:
		return p[1] && p[2] == 1 && !p[3];
	}
	return false;
}

bool gpe_log_check(const u8 *p, u32 len)
{
	u32 at = GPE_LOG_HEAD, i;

	if (len < GPE_LOG_HEAD || len > GPE_INLINE_MAX || !p[2] ||
	    p[2] > GPE_RUNS_MAX)
		return false;
	if (!gpe_op_ok(p))
		return false;
	if (p[1]) {
		at += GPE_PROPS_LEN + p[1];
		if (len < at || !gpe_props_ok(p + GPE_LOG_HEAD) ||
		    !gpe_name_ok(p + at - p[1], p[1]))
			return false;
	}
	if (len != at + p[2] * GPE_LOG_RUN + p[3])
		return false;
	for (i = 0; i < p[2]; i++, at += GPE_LOG_RUN) {
		u32 port = get_unaligned_be32(p + at);
		u16 why = get_unaligned_be16(p + at + 6);

		if (!port || port > U32_MAX - p[at + 5] ||
		    p[at + 4] >= GPE_NODES_MAX)
			return false;
		if (gpe_op_enters(p[0])) {
			if (!gpe_idents_ok(p + len - p[3], p[3], why >> 8))
				return false;
			why = GPE_WHY(why);
		}
		if (!gpe_run_ok(p[0], i, p[at + 5], why))
			return false;
	}
	return true;
}

bool gpe_ports_addr(const struct gpe_epoch *ep, const struct gpe_ports *run,
		    struct gpe_addr *addr)
{
	if (run->rank >= ep->n)
		return false;
	addr->node = ep->seat[run->rank].id;
	addr->inc = ep->seat[run->rank].inc;
	addr->port = run->port;
	return true;
}
