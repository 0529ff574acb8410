// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Transactions, in two passes (KV1). The first changes nothing: it evaluates all
 * comparisons, and finds each reason to refuse. The second runs the operations in order,
 * so that reads see earlier writes, and cannot fail. The first pass can foresee the second
 * because a transaction changes each key at most once.
 */
#include "kv/state.h"
#include "replica/rsm.h"

/* What the first pass may examine. All replicas do so at once, and serve nobody else. */
#define KEYS_EXAMINED_MAX 1000000
#define BYTES_EXAMINED_MAX (64 << 20)
/* If kv_low_effort() holds, the limits are KV_READER_SCAN_MAX keys and this. */
#define READER_BYTES_EXAMINED_MAX (2 << 20)
/* The values that it may then keep. They are written again, but take no room in the request. */
#define LOW_EFFORT_BYTES_KEPT_MAX (64 << 10)
/* The bytes of items in the reply to a transaction. It is logged, and all replicas send it. */
#define FIRST_PAGES_BYTES (64 << 10)
/* The size of a 64-bit integer in decimal, with its sign and a null byte. */
#define DECIMAL_SIZE 21

static bool runs(const struct kv_plan *plan, const struct kv_op *op)
{
	return plan->path.runs[op - plan->txn->ops];
}

/* ---- the first pass ---- */

static bool examined_too_much(const struct kv_plan *plan)
{
	if (plan->low_effort)
		return plan->keys_examined > KV_READER_SCAN_MAX ||
		       plan->bytes_examined > READER_BYTES_EXAMINED_MAX ||
		       plan->bytes_kept > LOW_EFFORT_BYTES_KEPT_MAX;
	return plan->keys_examined > KEYS_EXAMINED_MAX ||
	       plan->bytes_examined > BYTES_EXAMINED_MAX;
}

static int compare_numbers(int64_t a, int64_t b)
{
	if (a == b)
		return 0;
	return a < b ? -1 : 1;
}

static int compare_value(struct kv *kv, struct kv_plan *plan,
			 const struct kv_op *op, const struct kv_change *c)
{
	bool needs_order = op->flags & (GSOCK_KV_LESS | GSOCK_KV_GREATER);

	/* A value of another length is unequal, and need not be read. */
	if (!needs_order && c->size != op->value.len)
		return compare_numbers(c->size, op->value.len);

	plan->bytes_examined += c->size;
	return kv_compare_bytes(kv_read_value(kv, c), op->value);
}

/* Return the order of the field of the key @c that @op names, and the operand of @op. */
static int compare_key(struct kv *kv, struct kv_plan *plan,
		       const struct kv_op *op, const struct kv_change *c)
{
	switch (op->type) {
	case GSOCK_KV_IF_VERSION:
		return compare_numbers(c->version, op->num);
	case GSOCK_KV_IF_CREATE_REVISION:
		return compare_numbers(c->created, op->num);
	case GSOCK_KV_IF_MOD_REVISION:
		return compare_numbers(c->revision, op->num);
	case GSOCK_KV_IF_LEASE:
		return compare_numbers(c->lease, op->num);
	default:
		return compare_value(kv, plan, op, c);
	}
}

static enum kv_outcome compare(struct kv *kv, struct kv_plan *plan,
			       const struct kv_op *op)
{
	struct kv_scan scan = kv_scan(kv, &op->keys, plan->position, 0);
	enum kv_outcome outcome = KV_NO_KEY;
	struct kv_change c;

	while (outcome != KV_VIOLATED && !examined_too_much(plan) &&
	       kv_scan_next(kv, &scan, &c)) {
		plan->keys_examined++;
		if (!kv_is_live(&c))
			continue;

		if (kit_kv_relation_holds(op, compare_key(kv, plan, op, &c)))
			outcome = KV_HOLDS;
		else
			outcome = KV_VIOLATED;
	}
	kv_reset(scan.rows);
	return outcome;
}

/* Add @addend to the value of the key @old. Return NULL, or why that is impossible. */
static const char *add(struct kv *kv, const struct kv_change *old,
		       int64_t addend, int64_t *sum)
{
	const char *no_number = "the value is not a decimal 64-bit integer";
	char text[KV_NUMBER_MAX + 1] = "0";
	size_t len = 1;
	int64_t number;
	char *end;

	if (kv_is_live(old)) {
		if (old->size > KV_NUMBER_MAX)
			return no_number;
		len = kv_read_value(kv, old).len;
		memcpy(text, kv_bytes(&kv->value).data, len);
		text[len] = 0;
	}

	errno = 0;
	number = strtoll(text, &end, 10);
	if (end == text || errno)
		return no_number;
	if (*end == '\n')
		end++;
	if (end != text + len)
		return no_number;

	if (__builtin_add_overflow(number, addend, sum))
		return "the sum does not fit into 64 bits";
	return NULL;
}

static bool check_put(struct kv *kv, struct kv_plan *plan,
		      const struct kv_op *op, struct wbuf *reply)
{
	struct kv_change old;

	plan->growth += kv_quota_charge(op->keys.key.len, op->value.len);
	if (op->flags & (GSOCK_KV_IGNORE_VALUE | GSOCK_KV_IGNORE_LEASE)) {
		kv_read_newest(kv, &op->keys, &old);
		if (!kv_is_live(&old)) {
			kv_refuse(reply, ENOENT,
				  "a key whose value or lease is to be kept "
				  "does not exist");
			return false;
		}
		if (op->flags & GSOCK_KV_IGNORE_VALUE) {
			plan->bytes_examined += old.size;
			plan->bytes_kept += old.size;
			plan->growth += old.size;
		}
	}
	return !op->lease || kv_lease_check(kv, op, reply);
}

static bool check_add(struct kv *kv, struct kv_plan *plan,
		      const struct kv_op *op, struct wbuf *reply)
{
	struct kv_change old;
	const char *problem;
	int64_t sum;

	plan->growth += kv_quota_charge(op->keys.key.len, DECIMAL_SIZE);
	kv_read_newest(kv, &op->keys, &old);
	problem = add(kv, &old, op->num, &sum);
	if (problem)
		kv_refuse(reply, EDOM, "%s", problem);
	return !problem;
}

static bool repeats_deletion(const struct kv_plan *plan, const struct kv_op *op)
{
	const struct kv_op *earlier;

	for (earlier = plan->txn->ops; earlier != op; earlier++)
		if (earlier->type == GSOCK_KV_DEL && runs(plan, earlier) &&
		    kv_ranges_overlap(&earlier->keys, &op->keys))
			return true;
	return false;
}

/* Count the keys in @keys as examined; with a @lease, only those that have it. */
static void charge_keys(struct kv *kv, struct kv_plan *plan,
			const struct kv_range *keys, int64_t lease)
{
	struct kv_scan scan = kv_scan(kv, keys, plan->position, lease);
	struct kv_change c;

	while (!examined_too_much(plan) && kv_scan_next(kv, &scan, &c))
		plan->keys_examined++;
	kv_reset(scan.rows);
}

/*
 * Disjoint deletions pass each key once, so they count only against the lower limits. Others
 * could pass all keys a thousand times.
 */
static void charge_deletion(struct kv *kv, struct kv_plan *plan,
			    const struct kv_op *op)
{
	bool always_counts = plan->low_effort &&
			     !kv_range_is_one_key(&op->keys);

	if (always_counts || repeats_deletion(plan, op))
		charge_keys(kv, plan, &op->keys, 0);
}

static bool check_revocation(struct kv *kv, struct kv_plan *plan,
			     const struct kv_op *op, struct wbuf *reply)
{
	struct kv_range all_keys = { rbuf_of(NULL, 0), kit_kv_no_end() };

	if (!kv_lease_check(kv, op, reply))
		return false;

	if (plan->low_effort)
		charge_keys(kv, plan, &all_keys, op->lease);
	return true;
}

static bool check_compaction(struct kv *kv, int64_t revision,
			     struct wbuf *reply)
{
	if (!revision)
		return true;

	/* As in etcd, it is an error to repeat a compaction. */
	if (revision == kv->history.compacted) {
		kv_refuse(reply, ERANGE,
			  "the history has been compacted to revision %" PRId64
			  " already",
			  revision);
		return false;
	}
	return kv_check_revision(kv, revision, kv->revision, reply);
}

/* Return whether @op can run. If not, set @reply. */
static bool check_op(struct kv *kv, struct kv_plan *plan,
		     const struct kv_op *op, struct wbuf *reply)
{
	switch (op->type) {
	case GSOCK_KV_GET:
		return !op->revision ||
		       kv_check_revision(kv, op->revision, plan->revision,
					 reply);
	case GSOCK_KV_PUT:
		return check_put(kv, plan, op, reply);
	case GSOCK_KV_ADD:
		return check_add(kv, plan, op, reply);
	case GSOCK_KV_DEL:
		charge_deletion(kv, plan, op);
		return true;
	case GSOCK_KV_GRANT:
		plan->growth += KV_CHANGE_OVERHEAD;
		return !op->lease || kv_lease_check(kv, op, reply);
	case GSOCK_KV_REVOKE:
		return check_revocation(kv, plan, op, reply);
	case GSOCK_KV_RENEW:
	case GSOCK_KV_TIME_TO_LIVE:
		return kv_lease_check(kv, op, reply);
	case GSOCK_KV_COMPACT:
		return check_compaction(kv, op->revision, reply);
	default:
		return true;
	}
}

static bool check_effort(const struct kv_plan *plan, struct wbuf *reply)
{
	if (!examined_too_much(plan))
		return true;

	if (plan->low_effort) {
		kv_refuse(reply, E2BIG,
			  "a user who may only read can compare at most %d "
			  "keys and 2 MiB of values: split the transaction",
			  KV_READER_SCAN_MAX);
		return false;
	}

	kv_refuse(reply, E2BIG,
		  "a transaction compares or repeatedly deletes more than a "
		  "million keys, or compares and keeps more than 64 MiB of "
		  "values: split it");
	return false;
}

bool kv_check(struct kv *kv, struct kv_plan *plan, struct wbuf *reply)
{
	const struct kv_txn *txn = plan->txn;
	const struct kv_op *op;

	/* Other shards may have contributed to the outcomes already. */
	kv_for_each_op(op, txn) {
		uint8_t *outcome = &plan->outcomes.of[op - txn->ops];
		enum kv_outcome here;

		if (!kv_is_comparison(op))
			continue;
		here = compare(kv, plan, op);
		if (here > *outcome)
			*outcome = here;
	}
	if (!check_effort(plan, reply))
		return false;

	kit_kv_find_path(txn, &plan->outcomes, &plan->path);
	kv_for_each_op(op, txn)
		if (runs(plan, op) && !check_op(kv, plan, op, reply))
			return false;
	return check_effort(plan, reply);
}

/* ---- the second pass ---- */

/**
 * struct run - the second pass
 * @kv: the replica
 * @plan: the result of the first pass
 * @budget: what is left for the first pages
 * @reply: the reply so far
 */
struct run {
	struct kv *kv;
	const struct kv_plan *plan;
	struct kv_budget budget;
	struct wbuf *reply;
};

/* Return the state that the next operation sees. */
static uint64_t position_now(const struct run *run)
{
	return run->kv->revising ? run->kv->last : run->plan->position;
}

static int64_t revision_now(const struct run *run)
{
	return run->kv->revising ? run->kv->revision : run->plan->revision;
}

static void run_put(struct run *run, const struct kv_op *op,
		    struct gsock_kv_response *res)
{
	struct rbuf value = op->value;
	struct kv *kv = run->kv;
	int64_t lease = op->lease;
	struct kv_change old;

	if (run->plan->dry_run)
		return;

	if (op->num) {
		kv_lease_grant(kv, 0, op->num, res);
		lease = res->lease;
	}

	kv_read_newest(kv, &op->keys, &old);
	if (op->flags & GSOCK_KV_IGNORE_LEASE)
		lease = old.lease;
	if (op->flags & GSOCK_KV_IGNORE_VALUE)
		value = kv_read_value(kv, &old);
	kv_put(kv, &old, value, lease);
}

static void run_add(struct run *run, const struct kv_op *op,
		    struct gsock_kv_response *res)
{
	char text[DECIMAL_SIZE];
	struct kv_change old;
	int len;

	kv_read_newest(run->kv, &op->keys, &old);
	add(run->kv, &old, op->num, &res->num);
	if (run->plan->dry_run)
		return;

	len = snprintf(text, sizeof(text), "%" PRId64, res->num);
	kv_put(run->kv, &old, rbuf_of(text, len), old.lease);
}

static int64_t run_delete(struct run *run, const struct kv_op *op)
{
	struct kv_change c;
	struct kv_scan scan;
	int64_t count = 0;

	if (!run->plan->dry_run)
		return kv_delete(run->kv, &op->keys, 0);

	scan = kv_scan(run->kv, &op->keys, position_now(run), 0);
	while (kv_scan_next(run->kv, &scan, &c))
		if (kv_is_live(&c))
			count++;
	return count;
}

static void run_compaction(struct kv *kv, int64_t revision)
{
	if (revision)
		kv_compact(kv, revision, revision);
	else
		kv_compact(kv, kv->revision, kv->revision + 1);
}

/* Make the changes of @op, and set the fields of @res that depend on its type. */
static void run_op(struct run *run, const struct kv_op *op,
		   struct gsock_kv_response *res)
{
	struct kv *kv = run->kv;

	switch (op->type) {
	case GSOCK_KV_TXN:
		res->failed = run->plan->path.failed[res->op + 1];
		break;
	case GSOCK_KV_PUT:
		run_put(run, op, res);
		break;
	case GSOCK_KV_ADD:
		run_add(run, op, res);
		break;
	case GSOCK_KV_DEL:
		res->keys = run_delete(run, op);
		break;
	case GSOCK_KV_GRANT:
		kv_lease_grant(kv, op->lease, op->num, res);
		break;
	case GSOCK_KV_RENEW:
		kv_lease_get(kv, op->lease, res);
		kv_lease_grant(kv, op->lease, res->ttl_ms, res);
		break;
	case GSOCK_KV_REVOKE:
		res->keys = kv_lease_revoke(kv, op->lease);
		break;
	case GSOCK_KV_TIME_TO_LIVE:
		kv_lease_get(kv, op->lease, res);
		break;
	case GSOCK_KV_COMPACT:
		run_compaction(kv, op->revision);
		break;
	case GSOCK_KV_TOKEN:
		res->num = kv_next_serial(kv);
		break;
	}
}

/* Append @res to the reply, with the first page of @read, or with no keys for NULL. */
static void respond(struct run *run, struct gsock_kv_response *res,
		    const struct kv_read *read)
{
	res->revision = revision_now(run);
	kit_kv_put_response(run->reply, res);

	if (read)
		kv_put_page(run->kv, read, &run->budget, run->reply);
	else
		kit_kv_put_page(run->reply, &(struct kv_page){});
}

static void list_leases(struct run *run, const struct kv_op *op,
			unsigned int position)
{
	struct gsock_kv_response res = { .op = position }, next = res;
	bool found = kv_lease_next(run->kv, op->lease, &next);
	size_t count, limit = MIN(GSOCK_KV_LEASES_MAX, kv_scan_max(run->kv));

	for (count = 1; found && !res.more; count++) {
		res = next;
		found = kv_lease_next(run->kv, res.lease, &next);
		res.more = found && count == limit;
		respond(run, &res, NULL);
	}
}

static void run_and_respond(struct run *run, const struct kv_op *op)
{
	struct gsock_kv_response res = { .op = op - run->plan->txn->ops };
	bool returns_keys = op->type == GSOCK_KV_GET ||
			    op->flags & GSOCK_KV_PREV;
	struct kv_read read = kit_kv_read_of(op);

	if (op->type == GSOCK_KV_LEASES) {
		list_leases(run, op, res.op);
		return;
	}

	/* The previous keys of a write are a read of the state just before it. */
	read.position = position_now(run);
	if (op->type == GSOCK_KV_GET && op->revision)
		read.position = kv_position_of(run->kv, op->revision);

	run_op(run, op, &res);
	respond(run, &res, returns_keys ? &read : NULL);
}

void kv_run(struct kv *kv, const struct kv_plan *plan, struct wbuf *reply)
{
	struct kv_budget budget = { FIRST_PAGES_BYTES, kv_scan_max(kv) };
	struct run run = { kv, plan, budget, reply };
	unsigned int flags = plan->path.failed[0] ? KV_FAILED : 0;
	const struct kv_op *op;
	size_t len;

	kv_accept(reply, flags, 0, 0);
	kv_for_each_op(op, plan->txn)
		if (runs(plan, op))
			run_and_respond(&run, op);

	/* Now that the revision is known, write the head again. */
	len = reply->len;
	kv_accept(reply, flags, revision_now(&run), kv->history.oldest);
	reply->len = len;
}

/* ---- requests ---- */

bool kv_decode(struct kv *kv, struct rbuf raw, struct kv_txn *txn,
	       struct wbuf *reply)
{
	const char *problem;
	int err = kit_kv_decode(raw, txn, &problem);

	if (err == -EINVAL)
		kv_refuse(reply, EINVAL, "%s", problem);
	else if (err)
		kv_fail(kv, err);
	return !err;
}

void kv_plan_init(struct kv *kv, struct kv_plan *plan, const struct kv_txn *txn)
{
	*plan = (struct kv_plan){
		.txn = txn,
		.position = kv->last,
		.revision = kv->revision,
		.low_effort = kv_low_effort(kv),
	};
}

static void execute(struct kv *kv, const struct kv_txn *txn, bool stale,
		    struct wbuf *reply)
{
	struct kv_plan plan;

	if (txn->writes && !kv->entry) {
		kv_refuse(reply, EINVAL, "a read must not write");
		return;
	}

	/* Leases have no history, and what is durable differs between the replicas. */
	if (stale && (!txn->only_gets || kv->entry)) {
		kv_refuse(reply, EINVAL,
			  "a stale transaction can only get keys");
		return;
	}
	if (kv->shard.active && !shard_admit(kv, txn, reply))
		return;

	/* One replica alone cannot tell whether its last entries will stay (KV2). */
	kv_plan_init(kv, &plan, txn);
	if (stale) {
		plan.position = kv_durable_position(kv);
		plan.revision = kv_revision_at(kv, plan.position);
	}

	if (kv_check(kv, &plan, reply) && rsm_admit(kv->rsm, plan.growth))
		kv_run(kv, &plan, reply);
}

void kv_txn_request(struct kv *kv, struct rbuf request, struct wbuf *reply)
{
	unsigned int flags = get_num(&request, 1);
	struct kv_txn txn;

	kv->request_flags = flags;
	if (kv_decode(kv, request, &txn, reply))
		execute(kv, &txn, flags & KV_DURABLE_ONLY, reply);
	free(txn.ops);
}
