// SPDX-License-Identifier: GPL-2.0
/*
 * Alters the packets of the malicious node in transit. A real packet with one
 * wrong field passes most checks, and so reaches deep into the receiver.
 */
#include "wire/packet.h"
#include "group/table.h"
#include "step.h"

/**
 * struct tamper - a rule; the arguments of FUZZ_TAMPER
 * @type: packet type to match; 0: any
 * @skip: number of matching packets to leave unchanged first
 * @times: number of packets to alter
 * @off: offset of the field after the common header, modulo the header length
 * @how: see tamper_field(); the highest bit is bit 8 of @off
 * @value: see tamper_field()
 */
struct tamper {
	u8 type;
	u8 skip;
	u8 times;
	u8 off;
	u8 how;
	u8 value;
};

static struct tamper rules[8];
static u32 n_rules;

void tamper_reset(void)
{
	memset(rules, 0, sizeof(rules));
	n_rules = 0;
}

/* Add a rule, replacing the oldest if the table is full. */
void tamper_add(const struct fuzz_op *op)
{
	struct tamper *rule = &rules[n_rules++ % ARRAY_SIZE(rules)];

	memcpy(rule, op->arg, sizeof(*rule));
	rule->type %= GPE_PK_N;
	rule->skip %= 4;
	rule->times = 1 << rule->times % 6;
}

/* Return a number that is meaningful to @to, or a boundary value. */
static u64 known_number(const struct fuzz_host *to, u8 which)
{
	const struct gpe_ctx *ctx = &to->engine->ctx;
	const struct gpe_group *grp = gpe_group_after(ctx, 0);
	const u64 known[] = {
		0,
		U64_MAX,
		GPE_EPOCH_LIMIT - 1,
		GPE_MSG_MAX,
		ctx->ep.epoch,
		ctx->last_index,
		ctx->groups.next_grp_id,
		grp ? grp->grp_id : 1,
	};

	return known[which % ARRAY_SIZE(known)] + which / ARRAY_SIZE(known) % 3;
}

/**
 * tamper_field() - change a big-endian field
 * @to: the node that will read the field
 * @p: the field
 * @space: bytes from @p on that may change
 * @how: bits 0 and 1: log2 of the field's size; bits 2 to 4: the operation
 * @value: the operand
 */
void tamper_field(const struct fuzz_host *to, u8 *p, u32 space, u8 how,
		  u8 value)
{
	const struct gpe_ctx *named = &world.host[value % world.n].engine->ctx;
	const struct gpe_w_node node = { cpu_to_be32(named->cfg.id),
					 cpu_to_be64(named->inc) };
	u32 size = min_t(u32, 1 << (how & 3), space), i;
	u64 field = 0;

	for (i = 0; i < size; i++)
		field = field << 8 | p[i];
	switch (how >> 2 & 7) {
	case 0:
		field = value;
		break;
	case 1:
		field = value % 8;
		break;
	case 2:
		field += (s8)value;
		break;
	case 3:
	case 4:
		field += value & 1 ? 1 : -1;
		break;
	case 5:
		field ^= BIT_ULL(value % (8 * size));
		break;
	case 6:
		field = known_number(to, value);
		break;
	default:
		memcpy(p, &node, min(sizeof(node), space));
		return;
	}
	for (i = size; i--; field >>= 8)
		p[i] = field;
}

static bool rule_fires(struct tamper *rule, u8 type)
{
	if (!rule->times || (rule->type && rule->type != type))
		return false;
	if (rule->skip) {
		rule->skip--;
		return false;
	}
	rule->times--;
	return true;
}

/* Return a new buffer with the datagram that @to receives instead of @buf. */
struct gpe_shim_buf *tamper(const struct fuzz_host *to,
			    struct gpe_shim_buf *buf)
{
	const struct gpe_w_head *head = (const void *)buf->data;
	struct gpe_shim_buf *copy = gpe_shim_buf_new(buf->len);
	u32 len = be16_to_cpu(head->hdr_len), off, i;

	memcpy(copy->data, buf->data, buf->len);
	for (i = 0; i < ARRAY_SIZE(rules); i++) {
		struct tamper *rule = &rules[i];

		if (!rule_fires(rule, head->type))
			continue;
		off = (GPE_WIRE_HDR + (rule->how >> 7 << 8 | rule->off)) % len;
		tamper_field(to, copy->data + off, len - off, rule->how,
			     rule->value);
	}
	return copy;
}
