// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The evaluation of a compiled program; see program.h.
 *
 * Shared flows change only in rounds: each member whose guard holds gives an
 * operand to each aggregate, and all assign the shared flows from the combined
 * operands.
 *
 * An operand without a value is left out of an aggregate. An undefined one, as
 * after an overflow, spreads instead, and the shared flow then keeps its old
 * value.
 */
#include <sys/param.h>
#include "lang/program.h"

/* What an expression can read. */
struct context {
	const struct gsock_flow_value *values;
	const struct gsock_flow_value *operands;
	bool fresh;
};

/* Apply an operator on integers. An overflow or a division by zero is undefined. */
static struct gsock_flow_value arithmetic(enum flow_op op, int64_t a, int64_t b)
{
	bool undefined = false;
	int64_t result = 0;

	switch (op) {
	case FLOW_OP_ADD:
		undefined = __builtin_add_overflow(a, b, &result);
		break;
	case FLOW_OP_SUB:
		undefined = __builtin_sub_overflow(a, b, &result);
		break;
	case FLOW_OP_MUL:
		undefined = __builtin_mul_overflow(a, b, &result);
		break;
	case FLOW_OP_DIV:
		undefined = b == 0 || (a == INT64_MIN && b == -1);
		if (!undefined)
			result = a / b;
		break;
	case FLOW_OP_MOD:
		undefined = b == 0;
		/* A remainder by -1 is 0, but computing that of INT64_MIN would trap. */
		if (!undefined && b != -1)
			result = a % b;
		break;
	case FLOW_OP_MIN:
		result = MIN(a, b);
		break;
	default:
		result = MAX(a, b);
	}
	return undefined ? FLOW_VALUE(UNDEFINED, 0) : FLOW_VALUE(INT, result);
}

/* Apply a binary operator, other than a test, to values that are present. */
static struct gsock_flow_value calculate(enum flow_op op,
					 const struct gsock_flow_value *a,
					 const struct gsock_flow_value *b)
{
	if (op == FLOW_OP_UNION)
		return flow_set_op(FLOW_SET_UNION, a, b);
	if (op == FLOW_OP_INTER)
		return flow_set_op(FLOW_SET_INTER, a, b);
	if (op == FLOW_OP_SUB && a->type == GSOCK_FLOW_SET)
		return flow_set_op(FLOW_SET_MINUS, a, b);
	return arithmetic(op, a->num, b->num);
}

/* Apply any unary or binary operator. A test takes a missing value as false. */
static struct gsock_flow_value apply(enum flow_op op,
				     const struct gsock_flow_value *a,
				     const struct gsock_flow_value *b)
{
	bool present = flow_present(a) && flow_present(b);

	/* Return the operand itself, since it may stand for a lack of memory. */
	if (a->type == GSOCK_FLOW_UNDEFINED)
		return *a;
	if (b->type == GSOCK_FLOW_UNDEFINED)
		return *b;

	switch (op) {
	case FLOW_OP_NOT:
		return FLOW_VALUE(BOOL, !flow_true(a));
	case FLOW_OP_WHERE:
	case FLOW_OP_AND:
		return FLOW_VALUE(BOOL, flow_true(a) && flow_true(b));
	case FLOW_OP_OR:
		return FLOW_VALUE(BOOL, flow_true(a) || flow_true(b));
	case FLOW_OP_EQ:
		return FLOW_VALUE(BOOL, present && flow_equal(a, b));
	case FLOW_OP_NE:
		return FLOW_VALUE(BOOL, present && !flow_equal(a, b));
	case FLOW_OP_LT:
		return FLOW_VALUE(BOOL, present && !flow_equal(a, b) &&
						flow_at_most(a, b));
	case FLOW_OP_LE:
		return FLOW_VALUE(BOOL, present && flow_at_most(a, b));
	default:
		return present ? calculate(op, a, b) : FLOW_VALUE(NONE, 0);
	}
}

/* Return whether the left operand @a alone decides the result of @op. */
static bool decides(enum flow_op op, const struct gsock_flow_value *a)
{
	switch (op) {
	case FLOW_OP_NOT:
		return true;
	case FLOW_OP_WHERE:
	case FLOW_OP_AND:
		return !flow_true(a);
	case FLOW_OP_OR:
		return flow_true(a);
	default:
		return false;
	}
}

/* Return the value of @e, which the caller owns. */
static struct gsock_flow_value eval(const struct context *c,
				    const struct flow_expr *e)
{
	struct gsock_flow_value a, b = {}, result;

	switch (e->op) {
	case FLOW_OP_CONSTANT:
		return flow_copy(e->value);
	case FLOW_OP_NAME:
		/* In flow_assign(), @c has only the values of the shared flows. */
		if (e->flow->kind == FLOW_CONSTANT)
			return flow_copy(&e->flow->initial);
		return flow_copy(&c->values[e->flow->slot]);
	case FLOW_OP_FRESH:
		return FLOW_VALUE(BOOL, c->fresh);
	case FLOW_OP_AGGREGATE:
		return flow_copy(&c->operands[e->index]);
	case FLOW_OP_IF:
		/* Only the chosen branch can make the result undefined. */
		a = eval(c, e->a);
		if (a.type == GSOCK_FLOW_UNDEFINED)
			return a;
		return eval(c, flow_true(&a) ? e->b->a : e->b->b);
	default:
		a = eval(c, e->a);
		if (!decides(e->op, &a))
			b = eval(c, e->b);
		result = apply(e->op, &a, &b);
		free(a.ranges);
		free(b.ranges);
		return result;
	}
}

/* Return the value of @e at the member @s, or no value if @guard is false there. */
static struct gsock_flow_value guarded(const struct flow_state *s,
				       const struct flow_expr *guard,
				       const struct flow_expr *e,
				       const struct gsock_flow_value *operands)
{
	struct context c = { s->values, operands, s->fresh };
	struct gsock_flow_value holds = eval(&c, guard);

	/* An undefined guard must not pass for a false one, which leaves a member out (F1). */
	if (holds.type == GSOCK_FLOW_UNDEFINED)
		return holds;
	return flow_true(&holds) ? eval(&c, e) : FLOW_VALUE(NONE, 0);
}

/* ---- one member ---- */

struct flow_state *flow_state_new(const struct gsock_flow_program *program)
{
	struct flow_state *s;
	unsigned int i;

	s = calloc(1, sizeof(*s) + program->nflows * sizeof(*s->values));
	if (!s)
		return NULL;

	s->program = program;
	for (i = 0; i < program->nflows; i++) {
		const struct flow *f = program->flows[i];

		if (flow_store(&s->values[f->slot], flow_copy(&f->initial))) {
			flow_state_free(s);
			return NULL;
		}
	}
	return s;
}

void flow_state_free(struct flow_state *s)
{
	if (s)
		flow_values_clear(s->values, s->program->nflows);
	free(s);
}

/* Bring a set from the user into its normal form. Other values need nothing. */
static int normalize_input(struct gsock_flow_value *v)
{
	for (size_t i = 0; i < v->count; i++)
		if (v->ranges[i].first > v->ranges[i].last)
			return -EINVAL;

	v->count = flow_normalize(v->ranges, v->count);
	return v->count > GSOCK_FLOW_RANGES_MAX ? -E2BIG : 0;
}

int flow_input(struct flow_state *s, const struct flow *input,
	       const struct gsock_flow_value *value)
{
	struct gsock_flow_value *old = &s->values[input->slot], copy;
	bool must_not_fall = (input->port.qualifier & GSOCK_FLOW_UP) &&
			     flow_present(old);
	int err;

	if (value->type != input->port.type)
		return -EINVAL;
	if (value->type == GSOCK_FLOW_BOOL && value->num != 0 &&
	    value->num != 1)
		return -EINVAL;

	copy = flow_copy(value);
	if (flow_nomem(&copy))
		return -ENOMEM;

	/* The proofs assume that an "up" input never falls (F7). */
	err = normalize_input(&copy);
	if (!err && must_not_fall && !flow_at_most(old, &copy))
		err = -ERANGE;
	if (err) {
		free(copy.ranges);
		return err;
	}

	return flow_store(old, copy);
}

/*
 * A fresh member keeps its ticket while the guard of @id holds, and no longer. Otherwise
 * a former owner of a lock that asks again would hold it at once (F6). @ticket is the
 * one to draw, or 0 outside a round.
 */
static int update_ticket(struct flow_state *s, const struct flow *id,
			 int64_t ticket)
{
	struct context c = { .values = s->values, .fresh = s->fresh };
	struct gsock_flow_value holds = eval(&c, id->guard);
	struct gsock_flow_value *v = &s->values[id->slot];

	if (!s->fresh || !flow_true(&holds)) {
		*v = FLOW_VALUE(NONE, 0);
	} else if (!flow_present(v)) {
		if (ticket)
			*v = FLOW_VALUE(INT, ticket);
		else
			s->wants_ticket[id->level] = true;
	}
	return flow_nomem(&holds) ? -ENOMEM : 0;
}

int flow_draw(struct flow_state *s, unsigned int level, int64_t ticket)
{
	const struct flow *f;
	int err = 0;

	memset(s->wants_ticket, 0, sizeof(s->wants_ticket));
	for (f = s->program->first; f && !err; f = f->next) {
		if (f->kind == FLOW_TICKET)
			err = update_ticket(s, f,
					    f->level == level ? ticket : 0);
		else if (f->kind == FLOW_LOCAL)
			err = flow_store(&s->values[f->slot],
					 guarded(s, f->guard, f->expr, NULL));
	}
	return err;
}

/* ---- rounds ---- */

/* Return what the member @s contributes to @aggregate. */
static struct gsock_flow_value operand(const struct flow_state *s,
				       const struct flow_expr *aggregate)
{
	struct gsock_flow_value v =
		guarded(s, aggregate->a, aggregate->b, NULL);

	/* A sum of bools counts those that are true. */
	if (v.type == GSOCK_FLOW_BOOL)
		v.type = aggregate->type;
	return v;
}

int flow_operands(const struct flow_state *s, unsigned int level,
		  struct gsock_flow_value *operands)
{
	const struct gsock_flow_program *p = s->program;
	unsigned int i;
	int err = 0;

	flow_values_clear(operands, p->naggregates);
	for (i = 0; i < p->naggregates && !err; i++)
		if (p->aggregates[i]->level == level)
			err = flow_store(&operands[i],
					 operand(s, p->aggregates[i]));
	return err;
}

/* Combine two operands of @aggregate. One without a value is left out. */
static int fold(const struct flow_expr *aggregate,
		struct gsock_flow_value *into,
		const struct gsock_flow_value *from)
{
	if (from->type == GSOCK_FLOW_NONE)
		return 0;
	if (into->type == GSOCK_FLOW_NONE)
		return flow_store(into, flow_copy(from));
	return flow_store(into, apply(aggregate->fold, into, from));
}

int flow_combine(const struct gsock_flow_program *program,
		 struct gsock_flow_value *into,
		 const struct gsock_flow_value *from)
{
	unsigned int i;
	int err = 0;

	for (i = 0; i < program->naggregates && !err; i++)
		err = fold(program->aggregates[i], &into[i], &from[i]);
	return err;
}

int flow_initial(const struct gsock_flow_program *program,
		 struct gsock_flow_value *shared)
{
	int err = 0;

	for (unsigned int i = 0; i < program->nflows && !err; i++) {
		const struct flow *f = program->flows[i];

		if (f->replicated)
			err = flow_store(&shared[f->slot],
					 flow_copy(&f->initial));
	}
	return err;
}

/* Return whether @e has an aggregate to which no member has contributed. */
static bool has_empty(const struct flow_expr *e,
		      const struct gsock_flow_value *operands)
{
	if (!e)
		return false;
	if (e->op == FLOW_OP_AGGREGATE)
		return operands[e->index].type == GSOCK_FLOW_NONE;
	return has_empty(e->a, operands) || has_empty(e->b, operands);
}

int flow_assign(const struct gsock_flow_program *program,
		struct gsock_flow_value *shared,
		const struct gsock_flow_value *operands,
		const struct flow **stuck)
{
	struct gsock_flow_value next[FLOW_AGGREGATES_MAX] = {};
	struct context c = { .values = shared, .operands = operands };
	const struct flow *f, *undefined = NULL;
	unsigned int i;
	int err = 0;

	/*
	 * Compute all new values from the old ones, before any is stored. A flow
	 * with an empty aggregate gets none, and so keeps its value (F2).
	 */
	for (f = program->first; f && !err; f = f->next) {
		if (f->kind != FLOW_SHARED || has_empty(f->expr, operands))
			continue;
		err = flow_store(&next[f->slot], eval(&c, f->expr));
		if (next[f->slot].type == GSOCK_FLOW_UNDEFINED)
			undefined = f;
	}

	/* Without memory for one of them, none is stored. */
	for (i = 0; i < program->nshared; i++) {
		if (!err && flow_present(&next[i]))
			flow_store(&shared[i], next[i]);
		else
			free(next[i].ranges);
	}

	if (stuck)
		*stuck = undefined;
	return err;
}

/* ---- invariants ---- */

/* Add what @s contributes to the aggregates of @e. */
static void contribute(const struct flow_state *s, const struct flow_expr *e,
		       struct gsock_flow_value *operands)
{
	struct gsock_flow_value v;

	if (!e)
		return;
	if (e->op != FLOW_OP_AGGREGATE) {
		contribute(s, e->a, operands);
		contribute(s, e->b, operands);
		return;
	}

	v = operand(s, e);
	fold(e, &operands[e->index], &v);
	free(v.ranges);
}

bool flow_violates(const struct flow *invariant,
		   const struct flow_state *const *members, unsigned int n,
		   unsigned int self)
{
	struct gsock_flow_value operands[FLOW_AGGREGATES_MAX] = {}, v = {};

	while (n--)
		contribute(members[n], invariant->expr, operands);

	if (!has_empty(invariant->expr, operands))
		v = guarded(members[self], invariant->guard, invariant->expr,
			    operands);
	flow_values_clear(operands, FLOW_AGGREGATES_MAX);

	/* An invariant that has no value, or is undefined, holds. */
	return v.type == GSOCK_FLOW_BOOL && !v.num;
}
