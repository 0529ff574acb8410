// SPDX-License-Identifier: LGPL-2.1-or-later
/* The evaluation of a compiled program; see program.h. */
#include <sys/param.h>
#include "lang/program.h"

/* What an expression can read. */
struct context {
	const struct gsock_flow_value *values;
	const struct gsock_flow_value *operands;
	bool fresh;
};

/* Apply a binary operator, other than a comparison, to values that are present. */
static struct gsock_flow_value calculate(enum flow_op op,
					 const struct gsock_flow_value *a,
					 const struct gsock_flow_value *b)
{
	bool undefined = false;
	int64_t num = 0;

	switch (op) {
	case FLOW_OP_UNION:
		return flow_set_op(FLOW_SET_UNION, a, b);
	case FLOW_OP_INTER:
		return flow_set_op(FLOW_SET_INTER, a, b);
	case FLOW_OP_SUB:
		if (a->type == GSOCK_FLOW_SET)
			return flow_set_op(FLOW_SET_MINUS, a, b);
		undefined = __builtin_sub_overflow(a->num, b->num, &num);
		break;
	case FLOW_OP_ADD:
		undefined = __builtin_add_overflow(a->num, b->num, &num);
		break;
	case FLOW_OP_MUL:
		undefined = __builtin_mul_overflow(a->num, b->num, &num);
		break;
	case FLOW_OP_DIV:
		undefined = !b->num || (a->num == INT64_MIN && b->num == -1);
		num = undefined ? 0 : a->num / b->num;
		break;
	case FLOW_OP_MOD:
		undefined = !b->num;
		/* A remainder by -1 is 0, but computing that of INT64_MIN would trap. */
		if (!undefined && b->num != -1)
			num = a->num % b->num;
		break;
	default:
		num = op == FLOW_OP_MIN ? MIN(a->num, b->num) :
					  MAX(a->num, b->num);
	}
	return undefined ? FLOW_VALUE(UNDEFINED, 0) : FLOW_VALUE(INT, num);
}

static struct gsock_flow_value apply(enum flow_op op,
				     const struct gsock_flow_value *a,
				     const struct gsock_flow_value *b)
{
	bool present = flow_present(a) && flow_present(b);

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
	if (op == FLOW_OP_AND || op == FLOW_OP_WHERE)
		return !flow_true(a);
	return op == FLOW_OP_NOT || (op == FLOW_OP_OR && flow_true(a));
}

static struct gsock_flow_value eval(const struct context *c,
				    const struct flow_expr *e)
{
	struct gsock_flow_value a, b = {}, result;

	switch (e->op) {
	case FLOW_OP_CONSTANT:
		return flow_copy(e->value);
	case FLOW_OP_NAME:
		return flow_copy(e->flow->kind == FLOW_CONSTANT ?
					 &e->flow->initial :
					 &c->values[e->flow->slot]);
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

/* An undefined guard must not pass for a false one, which would leave a member out. */
static struct gsock_flow_value guarded(const struct flow_state *s,
				       const struct flow_expr *guard,
				       const struct flow_expr *e,
				       const struct gsock_flow_value *operands)
{
	struct context c = { s->values, operands, s->fresh };
	struct gsock_flow_value holds = eval(&c, guard);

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

int flow_input(struct flow_state *s, const struct flow *input,
	       const struct gsock_flow_value *value)
{
	struct gsock_flow_value *old = &s->values[input->slot], v;
	int err = 0;
	size_t i;

	if (value->type != input->port.type ||
	    (value->type == GSOCK_FLOW_BOOL && (uint64_t)value->num > 1))
		return -EINVAL;
	v = flow_copy(value);
	if (flow_nomem(&v))
		return -ENOMEM;
	for (i = 0; i < v.count; i++)
		if (v.ranges[i].first > v.ranges[i].last)
			err = -EINVAL;
	v.count = flow_normalize(v.ranges, v.count);
	if (!err && v.count > GSOCK_FLOW_RANGES_MAX)
		err = -E2BIG;
	if (!err && input->port.qualifier & GSOCK_FLOW_UP &&
	    flow_present(old) && !flow_at_most(old, &v))
		err = -ERANGE;
	if (err)
		free(v.ranges);
	return err ?: flow_store(old, v);
}

static int keep_ticket(struct flow_state *s, const struct flow *id,
		       int64_t ticket)
{
	struct context c = { s->values, NULL, s->fresh };
	struct gsock_flow_value holds = eval(&c, id->guard);
	struct gsock_flow_value *v = &s->values[id->slot];

	if (!s->fresh || !flow_true(&holds))
		*v = FLOW_VALUE(NONE, 0);
	else if (!flow_present(v) && ticket)
		*v = FLOW_VALUE(INT, ticket);
	else if (!flow_present(v))
		s->wants_ticket = true;
	return flow_nomem(&holds) ? -ENOMEM : 0;
}

int flow_evaluate(struct flow_state *s, int64_t ticket)
{
	const struct flow *f;
	int err = 0;

	s->wants_ticket = false;
	for (f = s->program->first; f && !err; f = f->next) {
		if (f->kind == FLOW_TICKET)
			err = keep_ticket(s, f, ticket);
		else if (f->kind == FLOW_LOCAL)
			err = flow_store(&s->values[f->slot],
					 guarded(s, f->guard, f->expr, NULL));
	}
	return err;
}

/* ---- rounds ---- */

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

int flow_operands(const struct flow_state *s, struct gsock_flow_value *operands)
{
	const struct gsock_flow_program *p = s->program;
	unsigned int i;
	int err = 0;

	for (i = 0; i < p->naggregates && !err; i++)
		err = flow_store(&operands[i], operand(s, p->aggregates[i]));
	return err;
}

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
	const struct flow *f;
	int err = 0;

	for (f = program->first; f && !err; f = f->next)
		if (f->kind == FLOW_SHARED)
			err = flow_store(&shared[f->slot],
					 flow_copy(&f->initial));
	return err;
}

/* Return whether @e has an aggregate to which no member has contributed. */
static bool has_empty(const struct flow_expr *e,
		      const struct gsock_flow_value *operands)
{
	if (e && e->op == FLOW_OP_AGGREGATE)
		return operands[e->index].type == GSOCK_FLOW_NONE;
	return e && (has_empty(e->a, operands) || has_empty(e->b, operands));
}

int flow_assign(const struct gsock_flow_program *program,
		struct gsock_flow_value *shared,
		const struct gsock_flow_value *operands,
		const struct flow **stuck)
{
	struct gsock_flow_value next[FLOW_AGGREGATES_MAX] = {};
	struct context c = { shared, operands };
	const struct flow *f, *undefined = NULL;
	unsigned int i;
	int err = 0;

	for (f = program->first; f && !err; f = f->next) {
		if (f->kind != FLOW_SHARED || has_empty(f->expr, operands))
			continue;
		err = flow_store(&next[f->slot], eval(&c, f->expr));
		if (next[f->slot].type == GSOCK_FLOW_UNDEFINED)
			undefined = f;
	}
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

	if (e && e->op == FLOW_OP_AGGREGATE) {
		v = operand(s, e);
		fold(e, &operands[e->index], &v);
		free(v.ranges);
	} else if (e) {
		contribute(s, e->a, operands);
		contribute(s, e->b, operands);
	}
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
	return v.type == GSOCK_FLOW_BOOL && !v.num;
}
