// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Encoding and validation of control items and CREDIT packets.
 *
 * A control item travels in a reliable stream like a message, but is for the
 * protocol itself. Most concern the directory: nodes send requests to the
 * coordinator, which writes log entries. CREDIT is the flow control of groups.
 * packets.rst specifies the fields.
 *
 * Both join and connect enter a group (gpe_op_enters()).
 *
 * A branch is the id of a timeline (group/timeline.c) with the earlier
 * timelines from which it descends.
 */
#include "wire/item.h"
#include "wire/value.h"
#include "base/epoch.h"
#include "base/msg.h"
#include "wire/packet.h"

/* The highest signal number that fits into a wait status. */
#define GPE_SIGNAL_MAX 127
/* Length of an entry of gpe_cred.ids in a request. */
#define GPE_ID_LEN 4

static_assert(GPE_LEN(log) + GPE_LEN(props) + GPE_NAME_MAX +
		      GPE_LEN(port_range) + GPE_IDENT_LEN <=
	      GPE_INLINE_MAX);
static_assert(sizeof(struct gpe_log_entry) <= GPE_CELL_SIZE);
static_assert(GPE_LEN(xfer_request) <= GPE_INLINE_MAX);
static_assert(GPE_LEN(log) + 2 * GPE_LEN(port_range) + GPE_LEN(branch) <=
	      GPE_INLINE_MAX);
static_assert(GPE_LEN(request) + GPE_NAME_MAX + GPE_IDENT_LEN +
		      GPE_ID_LEN * GPE_CRED_IDS_MAX <=
	      GPE_INLINE_MAX);

int gpe_credit_decode(const u8 *p, u32 len, struct gpe_pkt *pkt)
{
	const struct gpe_w_credits *head = (const void *)p;
	const struct gpe_w_credit *w = head->entry;
	struct gpe_pkt_credit *body = &pkt->credit;
	u32 i;

	if (len < sizeof(*head) || !head->n || head->n > GPE_CREDITS_MAX ||
	    head->zero || head->zero2)
		return GPE_BAD(MALFORMED);
	body->n = head->n;
	if (len != sizeof(*head) + body->n * sizeof(*w))
		return GPE_BAD(SHORT);

	for (i = 0; i < body->n; i++, w++) {
		body->c[i].grp_id = be64_to_cpu(w->grp_id);
		body->c[i].since_index = be64_to_cpu(w->since_index);
		body->c[i].limit = be64_to_cpu(w->limit);
		body->c[i].serial = be32_to_cpu(w->serial);
		body->c[i].need = be32_to_cpu(w->need);
		body->c[i].kind = w->kind;
		body->c[i].idle = (s16)be16_to_cpu(w->idle);
		body->c[i].flags = w->flags;

		if (w->kind > GPE_CREDIT_RECALL || w->flags > GPE_CREDIT_SLOW ||
		    body->c[i].need > GPE_MSG_MAX + GPE_RECORD_COST)
			return GPE_BAD(MALFORMED);
	}
	return 0;
}

void gpe_props_encode(const struct gpe_props *props, struct gpe_w_props *w)
{
	u8 flags = 0;

	if (props->perm.assigned)
		flags |= GPE_W_PROPS_ASSIGNED;
	if (props->secure)
		flags |= GPE_W_PROPS_SECURE;
	if (props->readers)
		flags |= GPE_W_PROPS_READERS;
	if (props->perm.managed)
		flags |= GPE_W_PROPS_MANAGED;
	if (props->perm.closing)
		flags |= GPE_W_PROPS_CLOSING;

	w->order = props->order;
	w->orders = props->orders;
	w->flags = flags;
	w->max_recipients = props->max_recipients;
	w->state_bytes = cpu_to_be32(props->state_bytes);
	w->msg_max = cpu_to_be32(props->msg_max);
	w->uid = cpu_to_be32(props->perm.uid);
	w->gid = cpu_to_be32(props->perm.gid);
	w->mode = cpu_to_be16(props->perm.mode);
	w->slow_ms = cpu_to_be32(props->slow_ms);
	memcpy(w->type, props->type, sizeof(w->type));
}

void gpe_props_decode(struct gpe_props *props, const struct gpe_w_props *w)
{
	memset(props, 0, sizeof(*props));
	props->order = w->order;
	props->orders = w->orders;
	props->max_recipients = w->max_recipients;
	props->state_bytes = be32_to_cpu(w->state_bytes);
	props->msg_max = be32_to_cpu(w->msg_max);
	props->perm.uid = be32_to_cpu(w->uid);
	props->perm.gid = be32_to_cpu(w->gid);
	props->perm.mode = be16_to_cpu(w->mode);
	props->perm.assigned = w->flags & GPE_W_PROPS_ASSIGNED;
	props->perm.managed = w->flags & GPE_W_PROPS_MANAGED;
	props->perm.closing = w->flags & GPE_W_PROPS_CLOSING;
	props->secure = w->flags & GPE_W_PROPS_SECURE;
	props->readers = w->flags & GPE_W_PROPS_READERS;
	props->slow_ms = be32_to_cpu(w->slow_ms);
	memcpy(props->type, w->type, sizeof(w->type));
}

static struct gpe_w_position gpe_position_to_wire(struct gpe_position pos)
{
	return (struct gpe_w_position){ gpe_vid_to_wire(pos.vid),
					cpu_to_be64(pos.n_safe) };
}

static struct gpe_position gpe_position_from_wire(struct gpe_w_position w)
{
	return (struct gpe_position){ gpe_vid_from_wire(w.vid),
				      be64_to_cpu(w.n_safe) };
}

static void gpe_history_encode(struct gpe_w_timeline *w,
			       const struct gpe_timeline *history)
{
	u32 i;

	for (i = 0; i < GPE_ANCESTORS; i++) {
		w[i].id = cpu_to_be64(history[i].id);
		w[i].end = gpe_position_to_wire(history[i].end);
	}
}

static void gpe_history_decode(struct gpe_timeline *history,
			       const struct gpe_w_timeline *w)
{
	u32 i;

	for (i = 0; i < GPE_ANCESTORS; i++) {
		history[i].id = be64_to_cpu(w[i].id);
		history[i].end = gpe_position_from_wire(w[i].end);
	}
}

u8 gpe_branch_encode(u8 *p, u64 id, const struct gpe_timeline *ancestors)
{
	struct gpe_w_branch *w = (void *)p;

	w->id = cpu_to_be64(id);
	gpe_history_encode(w->ancestors, ancestors);
	return sizeof(*w);
}

u64 gpe_branch_decode(struct gpe_timeline *ancestors, const u8 *p)
{
	const struct gpe_w_branch *w = (const void *)p;

	gpe_history_decode(ancestors, w->ancestors);
	return be64_to_cpu(w->id);
}

static u8 gpe_xfer_request_encode(const struct gpe_request *req,
				  struct gpe_w_xfer_request *w)
{
	w->op = req->op;
	w->flags = req->reason;
	if (req->version.standalone)
		w->flags |= GPE_REQ_STANDALONE;
	w->port = cpu_to_be32(req->port);
	w->grp_id = cpu_to_be64(req->grp_id);
	memcpy(w->hint, req->hint, sizeof(w->hint));
	w->n_msgs = cpu_to_be16(req->version.n_msgs);
	w->changed = gpe_position_to_wire(req->version.changed);
	gpe_history_encode(w->history, req->version.history);
	return sizeof(*w);
}

static void gpe_xfer_request_decode(struct gpe_request *req,
				    const struct gpe_w_xfer_request *w)
{
	req->reason = w->flags & ~GPE_REQ_STANDALONE;
	req->port = be32_to_cpu(w->port);
	req->grp_id = be64_to_cpu(w->grp_id);
	memcpy(req->hint, w->hint, sizeof(w->hint));
	req->version.standalone = w->flags & GPE_REQ_STANDALONE;
	req->version.n_msgs = be16_to_cpu(w->n_msgs);
	req->version.changed = gpe_position_from_wire(w->changed);
	gpe_history_decode(req->version.history, w->history);
}

/* Return the offset of the group name in a request for @op. */
static u32 gpe_req_name_off(u8 op)
{
	return GPE_LEN(request) + (op == GPE_OP_PERM ? GPE_LEN(perm) : 0);
}

/*
 * Return the length of the identity, which a join has in the high byte of its
 * reason.
 */
static u32 gpe_req_ident_len(const struct gpe_w_request *w)
{
	return gpe_op_enters(w->op) ? be16_to_cpu(w->reason) >> 8 : 0;
}

/* Return the reason of a request, without that length. */
static u16 gpe_req_reason(const struct gpe_w_request *w)
{
	u16 reason = be16_to_cpu(w->reason);

	return gpe_op_enters(w->op) ? GPE_REASON(reason) : reason;
}

u8 gpe_request_encode(const struct gpe_request *req, u8 *p)
{
	struct gpe_w_request *w = (void *)p;
	u32 name_len, ident_len, at, i;

	if (req->op == GPE_OP_XFER)
		return gpe_xfer_request_encode(req, (void *)p);

	name_len = strlen(req->name);
	ident_len = *req->ident ? 1 + *req->ident : 0;
	w->op = req->op;
	w->name_len = name_len;
	w->reason = cpu_to_be16(req->reason | ident_len << 8);
	w->port = cpu_to_be32(req->port);
	gpe_props_encode(&req->props, &w->props);

	w->n_ids = req->cred.n_ids;
	w->trusted_uid = cpu_to_be32(req->cred.trusted_uid);
	w->cred_flags = req->cred.grant << GPE_W_CRED_GRANT_SHIFT;
	if (req->cred.reserved)
		w->cred_flags |= GPE_W_CRED_RESERVED;
	if (req->cred.privileged)
		w->cred_flags |= GPE_W_CRED_PRIVILEGED;
	if (req->cred.truncated)
		w->cred_flags |= GPE_W_CRED_TRUNCATED;

	if (req->op == GPE_OP_PERM) {
		struct gpe_w_perm *perm = (void *)(w + 1);

		perm->uid = cpu_to_be32(req->uid);
		perm->node.id = cpu_to_be32(req->victim.node);
		perm->node.inc = cpu_to_be64(req->victim.inc);
		perm->port = cpu_to_be32(req->victim.port);
	}

	at = gpe_req_name_off(req->op);
	memcpy(p + at, req->name, name_len);
	at += name_len;
	memcpy(p + at, req->ident, ident_len);
	at += ident_len;
	for (i = 0; i < req->cred.n_ids; i++, at += GPE_ID_LEN)
		put_unaligned_be32(req->cred.ids[i], p + at);
	return at;
}

void gpe_request_decode(struct gpe_request *req, const u8 *p)
{
	const struct gpe_w_request *w = (const void *)p;
	u32 ident_len, at, i;

	memset(req, 0, sizeof(*req));
	req->op = w->op;
	if (req->op == GPE_OP_XFER) {
		gpe_xfer_request_decode(req, (const void *)p);
		return;
	}

	req->reason = gpe_req_reason(w);
	req->port = be32_to_cpu(w->port);
	gpe_props_decode(&req->props, &w->props);
	req->cred.privileged = w->cred_flags & GPE_W_CRED_PRIVILEGED;
	req->cred.truncated = w->cred_flags & GPE_W_CRED_TRUNCATED;
	req->cred.reserved = w->cred_flags & GPE_W_CRED_RESERVED;
	req->cred.grant = w->cred_flags >> GPE_W_CRED_GRANT_SHIFT;
	req->cred.trusted_uid = be32_to_cpu(w->trusted_uid);
	req->cred.n_ids = w->n_ids;

	if (req->op == GPE_OP_PERM) {
		const struct gpe_w_perm *perm = (const void *)(w + 1);

		req->uid = be32_to_cpu(perm->uid);
		req->victim.node = be32_to_cpu(perm->node.id);
		req->victim.inc = be64_to_cpu(perm->node.inc);
		req->victim.port = be32_to_cpu(perm->port);
	}

	ident_len = gpe_req_ident_len(w);
	at = gpe_req_name_off(w->op);
	memcpy(req->name, p + at, w->name_len);
	at += w->name_len;
	memcpy(req->ident, p + at, ident_len);
	at += ident_len;
	for (i = 0; i < req->cred.n_ids; i++, at += GPE_ID_LEN)
		req->cred.ids[i] = get_unaligned_be32(p + at);
}

static_assert(GPE_LEN(hold) + GPE_HOLD_LABEL_MAX == GPE_LABEL_MAX);

static u32 gpe_hold_encode(struct gpe_w_hold *w, const struct gpe_hold *hold)
{
	u16 head = GPE_W_HOLD | hold->count;

	if (!hold->count && !hold->forces)
		return 0;

	if (hold->resumed)
		head |= GPE_W_HOLD_RESUMED;
	if (hold->forces)
		head |= GPE_W_HOLD_FORCES;
	w->head = cpu_to_be16(head);
	w->guard = cpu_to_be16(hold->guard);
	return sizeof(*w);
}

/* Return the size of the hold in the identity at @p, whose length is valid; 0: none. */
static u32 gpe_ident_hold_len(const u8 *p)
{
	bool fits = *p >= GPE_IDENT_FIXED + GPE_LEN(hold);

	if (fits && get_unaligned_be16(p + GPE_LEN(ident)) & GPE_W_HOLD)
		return GPE_LEN(hold);
	return 0;
}

static struct gpe_hold gpe_hold_decode(const u8 *p)
{
	const struct gpe_w_hold *w = (const void *)(p + GPE_LEN(ident));

	if (!gpe_ident_hold_len(p))
		return (struct gpe_hold){};

	return (struct gpe_hold){
		.count = be16_to_cpu(w->head) & GPE_W_HOLD_COUNT,
		.guard = be16_to_cpu(w->guard),
		.resumed = be16_to_cpu(w->head) & GPE_W_HOLD_RESUMED,
		.forces = be16_to_cpu(w->head) & GPE_W_HOLD_FORCES,
	};
}

u32 gpe_ident_encode(u8 *p, const struct gpe_ident *ident)
{
	struct gpe_w_ident *w = (void *)p;
	u32 hold_len, label_len;

	*p = 0;
	if (!ident)
		return 1;

	w->pid = cpu_to_be32(ident->pid);
	w->uid = cpu_to_be32(ident->uid);
	w->gid = cpu_to_be32(ident->gid);
	w->role = ident->role;
	hold_len = gpe_hold_encode((void *)w->label, &ident->hold);
	label_len = strlen(ident->label);
	memcpy(w->label + hold_len, ident->label, label_len);

	*p = GPE_IDENT_FIXED + hold_len + label_len;
	return 1 + *p;
}

void gpe_ident_mark_resumed(u8 *p)
{
	struct gpe_w_hold *w = (void *)(p + GPE_LEN(ident));

	if (gpe_ident_hold_len(p))
		w->head |= cpu_to_be16(GPE_W_HOLD_RESUMED);
}

u32 gpe_ident_check(const u8 *p, u32 len)
{
	u32 size, label_at;

	if (!len)
		return 0;

	/* The first byte counts those that follow. */
	size = 1 + p[0];
	if (size > len || size < GPE_LEN(ident) || size > GPE_IDENT_LEN)
		return 0;
	if (((const struct gpe_w_ident *)p)->role > GPE_ROLE_OWNER)
		return 0;

	label_at = GPE_LEN(ident) + gpe_ident_hold_len(p);
	if (!gpe_printable(p + label_at, size - label_at))
		return 0;
	return size;
}

struct gpe_ident *gpe_ident_decode(const u8 *p, struct gpe_ident *last)
{
	const struct gpe_w_ident *w = (const void *)p;
	u32 hold_len = gpe_ident_hold_len(p);
	struct gpe_ident *ident;
	u8 prev[GPE_IDENT_LEN];

	/*
	 * Successive members are often of one process, and share its identity.
	 */
	if (gpe_ident_encode(prev, last) == 1u + *p && !memcmp(prev, p, 1 + *p))
		return gpe_ident_get(last);

	ident = gpe_ident_new(be32_to_cpu(w->pid), be32_to_cpu(w->uid),
			      be32_to_cpu(w->gid), w->label + hold_len,
			      *p - GPE_IDENT_FIXED - hold_len);
	if (!ident)
		return NULL;

	ident->role = w->role;
	ident->hold = gpe_hold_decode(p);
	return ident;
}

bool gpe_name_ok(const u8 *p, u32 len)
{
	return len && len <= GPE_NAME_MAX && gpe_printable(p, len) &&
	       !memchr(p, '/', len);
}

bool gpe_props_ok(const struct gpe_w_props *w)
{
	return w->order <= GPE_LOSSY && !(w->orders & ~GPE_LEVELS) &&
	       !(w->flags & ~GPE_W_PROPS_FLAGS) &&
	       w->max_recipients <= GPE_RECIPIENTS_MAX &&
	       be32_to_cpu(w->msg_max) <= GPE_MSG_MAX &&
	       !(be16_to_cpu(w->mode) & ~GPE_MODES);
}

/*
 * Return true if @reason is valid for @op. GPE_REASON_NODE_DOWN and
 * GPE_REASON_NODE_LEFT are never sent: each node derives them from the new
 * epoch.
 */
static bool gpe_reason_ok(u8 op, u16 reason)
{
	u8 signal = GPE_REASON_SIGNAL(reason);

	switch (op) {
	case GPE_OP_JOIN:
		reason &= ~GPE_JOIN_DONOR;
		return !reason || reason == GPE_REASON_MERGED;
	case GPE_OP_CONNECT:
		return !reason || reason == GPE_REASON_MERGED;
	case GPE_OP_LEAVE:
		if (GPE_REASON(reason) == GPE_REASON_KILLED)
			return signal && signal <= GPE_SIGNAL_MAX;
		return reason == GPE_REASON_LEAVE || gpe_is_eviction(reason) ||
		       reason == GPE_REASON_EXIT;
	case GPE_OP_XFER_END:
		return reason <= GPE_XFER_END_FAILED;
	case GPE_OP_PERM:
		return GPE_PERM_MASK(reason);
	case GPE_OP_BULK:
		return !reason;
	}
	return false;
}

/* Validate a request without a group. It has only its op and a reason. */
static bool gpe_global_request_ok(const struct gpe_w_request *w)
{
	struct gpe_w_request bare = { .op = w->op, .reason = w->reason };

	return gpe_op_is_global(w->op) &&
	       be16_to_cpu(w->reason) <= GPE_BARRIER_REQ_FORGET &&
	       !memcmp(w, &bare, sizeof(bare));
}

/* Validate the credentials of a request. Only joins and GPE_OP_PERM have any. */
static bool gpe_req_cred_ok(const struct gpe_w_request *w)
{
	if (!gpe_op_enters(w->op) && w->op != GPE_OP_PERM)
		return !w->cred_flags && !w->n_ids && !w->trusted_uid;

	return w->cred_flags >> GPE_W_CRED_GRANT_SHIFT <= GPE_ROLE_OWNER &&
	       w->n_ids <= GPE_CRED_IDS_MAX;
}

static bool gpe_request_check(const u8 *p, u32 len)
{
	const struct gpe_w_request *w = (const void *)p;
	const struct gpe_w_xfer_request *xfer = (const void *)p;
	u32 name_off, ident_off, ident_len;

	if (len < GPE_LEN(request))
		return false;
	if (len == GPE_LEN(request))
		return gpe_global_request_ok(w);
	if (w->op == GPE_OP_XFER)
		return len == sizeof(*xfer) && xfer->port;

	if (!w->port || !gpe_reason_ok(w->op, gpe_req_reason(w)))
		return false;
	if (!gpe_props_ok(&w->props) || !gpe_req_cred_ok(w))
		return false;

	/* The name, the identity and the ids must fill the rest exactly. */
	name_off = gpe_req_name_off(w->op);
	ident_off = name_off + w->name_len;
	ident_len = gpe_req_ident_len(w);
	if (len != ident_off + ident_len + GPE_ID_LEN * w->n_ids)
		return false;

	if (ident_len && gpe_ident_check(p + ident_off, ident_len) != ident_len)
		return false;
	return gpe_name_ok(p + name_off, w->name_len);
}

bool gpe_item_check(u8 type, const u8 *inl, u32 len)
{
	struct gpe_cut cut;

	switch (type) {
	case GPE_IT_FLUSHED:
		return len && gpe_cut_get(inl, len, &cut) == len;
	case GPE_IT_ORDER:
		return len && !(len % GPE_LEN(order));
	case GPE_IT_MARK:
		return len == sizeof(__be64);
	case GPE_IT_OPEN:
		return len == GPE_LEN(open);
	case GPE_IT_RECEIPT:
		return len == GPE_LEN(receipt) &&
		       ((const struct gpe_w_receipt *)inl)->refused <= 1;
	case GPE_IT_LOG:
		return gpe_log_check(inl, len);
	case GPE_IT_REQ:
		return gpe_request_check(inl, len);
	case GPE_IT_REJECT:
		return len == GPE_LEN(reject);
	case GPE_IT_CHAN:
		return len == GPE_LEN(chan) && *inl && *inl <= GPE_W_CHAN_ABORT;
	}
	return false;
}

u8 gpe_log_encode(const struct gpe_log_entry *log, u8 *p)
{
	struct gpe_w_log *w = (void *)p;
	u32 name_len = strlen(log->name), i;
	u8 *at = p + GPE_LEN(log);

	w->op = log->op;
	w->name_len = name_len;
	w->n = log->n;
	w->ident_len = log->ident_len;
	w->index = cpu_to_be64(log->index);
	w->grp_id = cpu_to_be64(log->grp_id);

	if (name_len) {
		gpe_props_encode(&log->props, (void *)at);
		memcpy(at + GPE_LEN(props), log->name, name_len);
		at += GPE_LEN(props) + name_len;
	}

	for (i = 0; i < log->n; i++, at += GPE_LEN(port_range)) {
		struct gpe_w_port_range *range = (void *)at;

		range->port = cpu_to_be32(log->range[i].port);
		range->rank = cpu_to_be16(log->range[i].rank);
		range->extra = log->range[i].extra;
		range->reason = cpu_to_be16(log->range[i].reason);
	}

	memcpy(at, log->ident, log->ident_len);
	return at - p + log->ident_len;
}

void gpe_log_decode(struct gpe_log_entry *log, const u8 *p)
{
	const struct gpe_w_log *w = (const void *)p;
	const u8 *at = p + GPE_LEN(log);
	u32 i;

	memset(log, 0, sizeof(*log));
	log->op = w->op;
	log->n = w->n;
	log->ident_len = w->ident_len;
	log->index = be64_to_cpu(w->index);
	log->grp_id = be64_to_cpu(w->grp_id);

	if (w->name_len) {
		gpe_props_decode(&log->props, (const void *)at);
		memcpy(log->name, at + GPE_LEN(props), w->name_len);
		at += GPE_LEN(props) + w->name_len;
	}

	for (i = 0; i < log->n; i++, at += GPE_LEN(port_range)) {
		const struct gpe_w_port_range *range = (const void *)at;

		log->range[i].port = be32_to_cpu(range->port);
		log->range[i].rank = be16_to_cpu(range->rank);
		log->range[i].extra = range->extra;
		log->range[i].reason = be16_to_cpu(range->reason);
		log->members += log->range[i].extra + 1;
	}

	memcpy(log->ident, at, log->ident_len);
}

/*
 * Return true if the @len bytes at @p are a sequence of valid identities, and
 * @ref is 0 or refers to the start of one; see gpe_log_ident().
 */
static bool gpe_idents_ok(const u8 *p, u32 len, u8 ref)
{
	bool found = !ref;
	u32 at, n;

	for (at = 0; at < len; at += n) {
		if (ref == at + 1)
			found = true;
		n = gpe_ident_check(p + at, len - at);
		if (!n)
			return false;
	}
	return found;
}

/* Validate the @reason of a recipient in the GPE_OP_XFER entry @w. */
static bool gpe_recipient_ok(const struct gpe_w_log *w, u16 reason)
{
	const u8 flags = GPE_BOOTSTRAP_FORCED | GPE_BOOTSTRAP_STANDALONE;

	/* A bootstrap has one recipient, and carries the new timeline. */
	if (w->ident_len == GPE_LEN(branch))
		return w->n == 2 && gpe_is_bootstrap(GPE_XFER_KIND(reason)) &&
		       !(GPE_XFER_FLAGS(reason) & ~flags);

	if (w->ident_len != GPE_HINT_LEN)
		return false;
	return reason == GPE_XFER_FROM_DONOR || reason == GPE_XFER_WAIT ||
	       reason == GPE_XFER_CONFLICT;
}

/*
 * Validate @range, number @i of the log entry @w, which has its identities at
 * @idents.
 */
static bool gpe_port_range_ok(const struct gpe_w_log *w,
			      const struct gpe_w_port_range *range, u32 i,
			      const u8 *idents)
{
	u16 reason = be16_to_cpu(range->reason);
	u32 port = be32_to_cpu(range->port);

	if (!port || port > U32_MAX - range->extra ||
	    be16_to_cpu(range->rank) >= GPE_NODES_MAX)
		return false;

	/* The high byte of a join's reason refers to its identity. */
	if (gpe_op_enters(w->op))
		return gpe_idents_ok(idents, w->ident_len, reason >> 8) &&
		       gpe_reason_ok(w->op, GPE_REASON(reason));
	if (w->op != GPE_OP_XFER)
		return gpe_reason_ok(w->op, reason);

	/*
	 * A transfer is a pair of single members: the recipient, then the
	 * donor.
	 */
	if (range->extra)
		return false;
	return i % 2 ? !reason : gpe_recipient_ok(w, reason);
}

/* Return true if the log entry @w has only the parts that its op permits. */
static bool gpe_op_ok(const struct gpe_w_log *w)
{
	switch (w->op) {
	case GPE_OP_JOIN:
		return true;
	case GPE_OP_CONNECT:
		return !w->name_len;
	case GPE_OP_LEAVE:
	case GPE_OP_XFER_END:
		return !w->name_len && !w->ident_len;
	case GPE_OP_XFER:
		return !w->name_len && !(w->n % 2);
	case GPE_OP_PERM:
		return w->name_len && w->n <= 2 && !w->ident_len;
	}
	return false;
}

/* Validate a log entry that consists of only its header @w. */
static bool gpe_bare_entry_ok(const struct gpe_w_log *w)
{
	if (w->name_len || w->n || w->ident_len)
		return false;
	if (gpe_op_is_class(w->op))
		return true;

	/* An entry without a group has the barrier's result in place of its id. */
	return gpe_op_is_global(w->op) &&
	       be64_to_cpu(w->grp_id) <= GPE_BARRIER_FORCED;
}

bool gpe_log_check(const u8 *p, u32 len)
{
	const struct gpe_w_log *w = (const void *)p;
	const struct gpe_w_port_range *range;
	u32 at = GPE_LEN(log), i;

	if (len < GPE_LEN(log) || len > GPE_INLINE_MAX)
		return false;

	if (len == GPE_LEN(log))
		return gpe_bare_entry_ok(w);

	if (!w->n || w->n > GPE_PORT_RANGES_MAX || !gpe_op_ok(w))
		return false;

	if (w->name_len) {
		const u8 *name = p + at + GPE_LEN(props);

		at += GPE_LEN(props) + w->name_len;
		if (len < at || !gpe_props_ok((const void *)(w + 1)) ||
		    !gpe_name_ok(name, w->name_len))
			return false;
	}

	/* The ranges and the identities must fill the rest exactly. */
	if (len != at + w->n * GPE_LEN(port_range) + w->ident_len)
		return false;

	range = (const void *)(p + at);
	for (i = 0; i < w->n; i++)
		if (!gpe_port_range_ok(w, &range[i], i, p + len - w->ident_len))
			return false;
	return true;
}
