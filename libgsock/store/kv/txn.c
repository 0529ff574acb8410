// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The execution of transactions. A transaction is first evaluated without writing, and
 * only then are its changes written. So a refusal needs no rollback.
 */
#include <errno.h>
#include <stdio.h>
#include "kv/state.h"
#include "replica/rsm.h"

/* Read the next row of KV_SQL_GET or KV_SQL_RANGE, which stays valid until a reset. */
static bool next_key(struct kv *kv, sqlite3_stmt *stmt,
		     struct gsock_kv_op *item)
{
	struct rbuf value;

	*item = (struct gsock_kv_op){ .key = "" };
	if (!kv_row(kv, stmt))
		return false;
	value = kv_blob(kv, stmt, 3);
	item->key = kv_text(kv, stmt, 0);
	item->num = sqlite3_column_int64(stmt, 1);
	item->lease = sqlite3_column_int64(stmt, 2);
	item->value = value.data;
	item->len = value.len;
	return true;
}

bool kv_compare(struct kv *kv, struct rbuf ops)
{
	struct gsock_kv_op op;
	sqlite3_stmt *stmt;
	bool equal;

	while (kit_kv_get(&ops, &op)) {
		if (op.type >= GSOCK_KV_GET)
			continue;
		stmt = kv_bind(kv, KV_SQL_COMPARE, "tb", op.key, op.value,
			       op.len);
		if (!kv_row(kv, stmt))
			equal = op.type == GSOCK_KV_IF_VERSION && !op.num;
		else if (op.type == GSOCK_KV_IF_VERSION)
			equal = (uint64_t)sqlite3_column_int64(stmt, 0) ==
				op.num;
		else
			equal = sqlite3_column_int(stmt, 1);
		kv_reset(stmt);
		if (equal == !!(op.flags & GSOCK_KV_NOT))
			return false;
	}
	return true;
}

void kv_plan_add(struct kv_plan *p, struct wbuf *to,
		 const struct gsock_kv_op *record)
{
	if (p->refused)
		return;
	if (kv_fits(to, record))
		kit_kv_put(to, record);
	else
		kv_plan_refuse(p, E2BIG,
			       "the result or the changes would exceed 1 MB: "
			       "use a limit, or split the transaction");
}

sqlite3_stmt *kv_range(struct kv *kv, const char *from, const char *prefix)
{
	size_t len = strlen(prefix);

	memcpy(kv->last, prefix, len);
	memset(kv->last + len, 0xff, GSOCK_KV_KEY_MAX - len);
	return kv_bind(kv, KV_SQL_RANGE, "tt", from, kv->last);
}

/* Evaluate GET or DEL. */
static void plan_range(struct kv_plan *p, const struct gsock_kv_op *op)
{
	const char *after = op->value;
	struct gsock_kv_op item;
	sqlite3_stmt *stmt;
	uint64_t count = 0;

	if (op->flags & GSOCK_KV_PREFIX)
		stmt = kv_range(p->kv,
				strcmp(after, op->key) > 0 ? after : op->key,
				op->key);
	else
		stmt = kv_bind(p->kv, KV_SQL_GET, "t", op->key);
	while (!p->refused && next_key(p->kv, stmt, &item)) {
		p->work += item.len;
		if (p->work > KV_WORK_MAX && !(op->num && count))
			kv_plan_refuse(
				p, E2BIG,
				"the transaction would read or delete more "
				"than 64 MiB: use a limit, or split it");
		if (!strcmp(item.key, after))
			continue;
		if (op->type == GSOCK_KV_DEL)
			item = (struct gsock_kv_op){ GSOCK_KV_DEL,
						     GSOCK_KV_DELETED, item.key,
						     .num = p->index };
		if (op->num && (count++ == op->num || p->work > KV_WORK_MAX ||
				!kv_fits(p->reply, &item))) {
			p->flags |= KV_MORE;
			break;
		}
		if (op->type == GSOCK_KV_DEL)
			kv_plan_add(p, p->changes, &item);
		item.type = p->position;
		kv_plan_add(p, p->reply, &item);
	}
	kv_reset(stmt);
}

/* Parse a decimal integer, which a newline may follow. */
static bool parse_integer(const struct gsock_kv_op *item, long long *num)
{
	char text[KV_NUMBER_MAX + 1] = "", *end;

	if (item->len > KV_NUMBER_MAX)
		return false;
	memcpy(text, item->value, item->len);
	errno = 0;
	*num = strtoll(text, &end, 10);
	return !errno && end != text &&
	       end + (*end == '\n') == text + item->len;
}

static void plan_add(struct kv_plan *p, const struct gsock_kv_op *op)
{
	sqlite3_stmt *stmt = kv_bind(p->kv, KV_SQL_GET, "t", op->key);
	char text[KV_NUMBER_MAX];
	struct gsock_kv_op item;
	long long num = 0;

	if (next_key(p->kv, stmt, &item) && !parse_integer(&item, &num))
		kv_plan_refuse(p, EDOM, "the value is not a 64-bit integer");
	else if (__builtin_add_overflow(num, (int64_t)op->num, &num))
		kv_plan_refuse(p, EDOM, "the sum would overflow 64 bits");
	kv_reset(stmt);
	item.type = GSOCK_KV_PUT;
	item.key = op->key;
	item.value = text;
	item.len = sprintf(text, "%lld", num);
	item.num = p->index;
	kv_plan_add(p, p->changes, &item);
	item.type = p->position;
	kv_plan_add(p, p->reply, &item);
}

static void plan_op(struct kv_plan *p, struct gsock_kv_op *op)
{
	switch (op->type) {
	case GSOCK_KV_GET:
	case GSOCK_KV_DEL:
		plan_range(p, op);
		break;
	case GSOCK_KV_ADD:
		plan_add(p, op);
		break;
	case GSOCK_KV_PUT:
		if (op->num || op->lease)
			op->lease = kv_lease_plan(p, op);
		op->flags = 0;
		kv_plan_add(p, p->changes, op);
		break;
	default:
		kv_lease_plan(p, op);
	}
}

bool kv_plan(struct kv *kv, uint64_t index, struct rbuf ops, bool failed,
	     struct wbuf *reply, struct wbuf *changes)
{
	struct kv_plan p = { kv, index, 0, reply, changes };
	struct gsock_kv_op op;

	changes->len = 0;
	kv_accept(reply, 0, 0);
	for (; !p.refused && kit_kv_get(&ops, &op); p.position++)
		if (op.type >= GSOCK_KV_GET &&
		    failed == !!(op.flags & GSOCK_KV_ELSE))
			plan_op(&p, &op);
	if (reply->failed || changes->failed)
		kv->error = -ENOMEM;
	else if (p.refused)
		changes->len = 0;
	else
		reply->data[1] = p.flags | (failed ? KV_FAILED : 0);
	return !p.refused;
}

/*
 * Keep @changes for watches. The changes of plain puts are the records of the request,
 * which is in the log already; a single byte stands for them.
 */
static void record(struct kv *kv, struct rbuf changes)
{
	if (changes.len + 1 == kv->command.len &&
	    !memcmp(changes.data, kv->command.data + 1, changes.len))
		changes.len = 1;
	rsm_keep(kv->rsm, changes);
}

void kv_write(struct kv *kv, uint64_t index, struct rbuf changes)
{
	struct rbuf rest = changes;
	struct gsock_kv_op c;
	bool keys = false;

	while (kit_kv_get(&rest, &c)) {
		if (c.type == GSOCK_KV_PUT)
			kv_row(kv, kv_bind(kv, KV_SQL_PUT, "tnnb", c.key, index,
					   c.lease, c.value, c.len));
		else if (c.type == GSOCK_KV_DEL)
			kv_row(kv, kv_bind(kv, KV_SQL_DEL, "t", c.key));
		else
			kv_lease_write(kv, &c);
		keys |= !!*c.key;
	}
	if (keys)
		record(kv, changes);
}
