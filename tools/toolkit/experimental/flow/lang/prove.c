// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The proofs of "same", "up" and "s-up"; rule F7 in experimental.rst.
 *
 * A function here returns a doubt: the first reason why a property may not hold, or no
 * doubt if it is proved. Only the qualifiers of inputs are assumed.
 *
 * A flow that is proved to be both "same" and "up" is a rising function of shared flows
 * that rise from version to version. So "s-up" needs no proof of its own.
 *
 * A joiner is not fresh, and has only the initial values. A test is a comparison or a
 * logical operator.
 */
#include <stdio.h>
#include "lang/compiler.h"

enum property {
	SAME,
	UP,
	/* No guard or ticket takes the value away. A test would then count it as false. */
	STEADY,
	PROPERTIES
};

/**
 * struct doubt - why a property could not be proved
 * @reason: the reason and, after a newline, the remedy; NULL if the property is proved
 * @place: of the expression at which the proof has failed
 * @name: what "%1$s" in @reason stands for
 */
struct doubt {
	const char *reason;
	struct flow_place place;
	const char *name;
};

#define PROVED ((struct doubt){})

static struct doubt doubt(const struct flow_expr *at, const struct flow *f,
			  const char *reason)
{
	return (struct doubt){ reason, at->place, f ? f->port.name : "" };
}

/* Both properties are needed, so return the first doubt. */
static struct doubt both(struct doubt a, struct doubt b)
{
	return a.reason ? a : b;
}

/* Return the value of @e if it is a constant or a copy of one, and otherwise NULL. */
static const struct gsock_flow_value *constant(const struct flow_expr *e)
{
	while (e->flow && e->flow->kind == FLOW_LOCAL)
		e = e->flow->expr;

	if (e->flow && e->flow->kind == FLOW_CONSTANT)
		return &e->flow->initial;
	return e->value;
}

/* Return whether @e is a constant that is not negative, or an aggregate of one. */
static bool not_negative(const struct flow_expr *e)
{
	const struct gsock_flow_value *v =
		constant(e->op == FLOW_OP_AGGREGATE ? e->b : e);

	return v && v->num >= 0;
}

/* ---- shared flows: the new value is at least the old one ---- */

/* Return whether two expressions without aggregates are written in the same way. */
static bool identical(const struct flow_expr *a, const struct flow_expr *b)
{
	if (!a || !b)
		return a == b;
	if (a->op != b->op || a->flow != b->flow)
		return false;
	if (a->value && !flow_equal(a->value, b->value))
		return false;
	return identical(a->a, b->a) && identical(a->b, b->b);
}

/* Return whether @guard implies "@x <= @e", or for no @e, "fresh @x". */
static bool implies(const struct flow_expr *guard, const struct flow *x,
		    const struct flow_expr *e)
{
	if (guard->op == FLOW_OP_WHERE || guard->op == FLOW_OP_AND)
		return implies(guard->a, x, e) || implies(guard->b, x, e);

	/* A member is fresh for all flows at once, so the name does not matter. */
	if (!e)
		return guard->op == FLOW_OP_FRESH;

	if (guard->op != FLOW_OP_LE && guard->op != FLOW_OP_LT)
		return false;
	return guard->a->flow == x && identical(guard->b, e);
}

static struct doubt at_least(const struct flow *x, const struct flow_expr *e,
			     bool inside);

/* Each aggregate but a sum is at least any lower bound of its operands. */
static struct doubt aggregate_at_least(const struct flow *x,
				       const struct flow_expr *e)
{
	bool operand_may_be_less;

	if (e->fold == FLOW_OP_ADD)
		return doubt(e, x,
			     "this sum falls when a member leaves\n"
			     "keep the last value: write 'max(%1$s, sum ...)'");

	/* The best remedy depends on the aggregate. */
	operand_may_be_less = at_least(x, e->b, true).reason;
	if (operand_may_be_less &&
	    (e->fold == FLOW_OP_UNION || e->fold == FLOW_OP_OR))
		return doubt(e, x,
			     "this aggregate may be less than the last value "
			     "of '%1$s'\n"
			     "keep that value: write '%1$s | union ...' or "
			     "'%1$s or any ...'");
	if (operand_may_be_less)
		return doubt(e, x,
			     "this aggregate may be less than the last value "
			     "of '%1$s'\n"
			     "guard it with 'where (fresh %1$s and %1$s <= "
			     "OPERAND)'");

	/* The operand is at least the member's copy of @x, which a joiner has not updated. */
	if (!implies(x->guard, x, NULL))
		return doubt(e, x,
			     "a joiner contributes before it knows the last "
			     "value of '%1$s'\n"
			     "add 'fresh %1$s' to the guard");
	return PROVED;
}

/* Prove that @e is at least @x. The guard says nothing unless @e is @inside an aggregate. */
static struct doubt at_least(const struct flow *x, const struct flow_expr *e,
			     bool inside)
{
	struct doubt a, b;

	if (e->flow == x || (inside && implies(x->guard, x, e)))
		return PROVED;

	switch (e->op) {
	case FLOW_OP_AGGREGATE:
		return aggregate_at_least(x, e);
	case FLOW_OP_IF:
		return at_least(x, e->b, inside);
	case FLOW_OP_BRANCHES:
	case FLOW_OP_MIN:
	case FLOW_OP_AND:
	case FLOW_OP_INTER:
		/* The result can be as low as either operand. */
		return both(at_least(x, e->a, inside),
			    at_least(x, e->b, inside));
	case FLOW_OP_MAX:
	case FLOW_OP_OR:
	case FLOW_OP_UNION:
		/* The result is at least each operand, so one is enough. */
		a = at_least(x, e->a, inside);
		b = at_least(x, e->b, inside);
		return a.reason ? b : PROVED;
	case FLOW_OP_ADD:
		if (not_negative(e->b))
			return at_least(x, e->a, inside);
		if (not_negative(e->a))
			return at_least(x, e->b, inside);
		break;
	default:
		break;
	}
	return doubt(e, x,
		     "this may be less than the last value of '%1$s'\n"
		     "write 'max(%1$s, ...)', '%1$s | ...' or '%1$s or ...', "
		     "or an aggregate under "
		     "'where (fresh %1$s and %1$s <= OPERAND)'");
}

/* ---- local flows; @known has the doubts about each flow so far ---- */

typedef struct doubt doubts[PROPERTIES];

static struct doubt about_name(doubts *known, const struct flow_expr *e,
			       enum property p)
{
	const struct flow *f = e->flow;
	bool input = f->kind == FLOW_INPUT;
	bool ticket = f->kind == FLOW_TICKET;

	/* A group has one copy of the flows of its parent, and gives it one argument (F11). */
	if (p == SAME && f->level > e->level)
		return PROVED;
	if (p == SAME && f->level < e->level)
		return doubt(
			e, f,
			"each group gives its own '%1$s' to the parent\n"
			"use an aggregate of '%1$s', or remove the qualifier");

	if (p == UP && input && !(f->port.qualifier & GSOCK_FLOW_UP))
		return doubt(
			e, f,
			"the input '%1$s' may fall\ndeclare '%1$s' with 'up'");
	if (p == SAME && (input || ticket) &&
	    !(f->port.qualifier & GSOCK_FLOW_SAME))
		return doubt(
			e, f,
			"each member has its own '%1$s'\n"
			"use an aggregate of '%1$s', or remove the qualifier");
	if (p == STEADY && ticket)
		return doubt(e, f,
			     "a member can lose its 'id', and a test of no "
			     "value is false\n"
			     "remove the qualifier");

	return known[f->index][p];
}

/* Return whether @e rises if its operands do, and falls in no other way. */
static bool monotonic(const struct flow_expr *e)
{
	switch (e->op) {
	case FLOW_OP_ADD:
	case FLOW_OP_MIN:
	case FLOW_OP_MAX:
	case FLOW_OP_UNION:
	case FLOW_OP_INTER:
	case FLOW_OP_AND:
	case FLOW_OP_OR:
		return true;
	case FLOW_OP_SUB:
		return constant(e->b);
	case FLOW_OP_MUL:
		return not_negative(e->a) || not_negative(e->b);
	case FLOW_OP_DIV:
		return not_negative(e->b);
	case FLOW_OP_LT:
	case FLOW_OP_LE:
		return constant(e->a);
	default:
		return false;
	}
}

static struct doubt about(doubts *known, const struct flow_expr *e,
			  enum property p);

/* Return whether the conditional @e rises when its condition becomes true. */
static bool steps_up(const struct flow_expr *e)
{
	const struct gsock_flow_value *then = constant(e->b->a);
	const struct gsock_flow_value *otherwise = constant(e->b->b);

	return then && otherwise && flow_at_most(otherwise, then);
}

static struct doubt about_conditional(doubts *known, const struct flow_expr *e,
				      enum property p)
{
	struct doubt condition, branches;

	if (p == UP && !steps_up(e))
		return doubt(e, NULL,
			     "the result may fall when the condition changes\n"
			     "use constants, with the greater one after "
			     "'then'; or use "
			     "'min' or 'max' of two values");

	/* A condition without a value selects a branch, so the result has one. */
	branches = both(about(known, e->b->a, p), about(known, e->b->b, p));
	if (p == STEADY)
		return branches;

	/* The condition is a test: if it lost its value, it would turn false. */
	condition = both(about(known, e->a, p), about(known, e->a, STEADY));
	return both(condition, branches);
}

/* Prove that the expression @e of a local flow has the property @p. @e may be NULL. */
static struct doubt about(doubts *known, const struct flow_expr *e,
			  enum property p)
{
	struct doubt operands, steady;

	if (!e)
		return PROVED;
	if (e->flow)
		return about_name(known, e, p);
	if (e->op == FLOW_OP_IF)
		return about_conditional(known, e, p);

	/* Qualifiers describe the members that are fresh, so "fresh" is a constant. */
	if (e->op == FLOW_OP_CONSTANT || e->op == FLOW_OP_FRESH)
		return PROVED;

	/* A test has a value even if its operands have none. */
	if (p == STEADY && flow_tests(e->op))
		return PROVED;

	if (p == UP && !monotonic(e))
		return doubt(
			e, NULL,
			"the result of this operator may fall while its "
			"operands rise\n"
			"remove the qualifier, or see PROOFS in gsock-flow(7)");

	operands = both(about(known, e->a, p), about(known, e->b, p));
	if (!flow_tests(e->op))
		return operands;

	/* A test would turn false at just those members where an operand loses its value. */
	steady = both(about(known, e->a, STEADY), about(known, e->b, STEADY));
	return both(operands, steady);
}

/* Record the doubts about each property of the local flow @f. */
static void examine_local(doubts *known, const struct flow *f)
{
	for (enum property p = 0; p < PROPERTIES; p++)
		known[f->index][p] = about(known, f->expr, p);

	if (f->guard->op == FLOW_OP_WHERE)
		known[f->index][STEADY] =
			doubt(f->guard, f,
			      "'%1$s' has no value where this guard is "
			      "false, and a test of no value is false\n"
			      "assign '%1$s' without a guard, or "
			      "remove the qualifier");
}

/* End the compilation if @d is a doubt about the qualifier of @f. */
static void check(struct flow_compiler *c, const struct flow *f,
		  const struct doubt *d)
{
	char reason[sizeof(*c->error)];

	if (!d->reason)
		return;

	snprintf(reason, sizeof(reason), d->reason, d->name);
	flow_fail(c, d->place, "cannot prove that '%s%s%s' is %s: %s",
		  f->object ?: "", f->object ? "." : "", f->port.name,
		  flow_qualifier_name(f->port.qualifier), reason);
}

void flow_prove(struct flow_compiler *c, const struct gsock_flow_program *p)
{
	/* Zeroed memory means proved. That is right for constants, and for "same" if shared. */
	doubts *known = flow_alloc(c, p->nflows * sizeof(*known));
	const struct flow *f;

	/* Shared flows come first, because they can be used above their assignment. */
	for (f = p->first; f; f = f->next)
		if (f->kind == FLOW_SHARED)
			known[f->index][UP] = at_least(f, f->expr, false);

	for (f = p->first; f; f = f->next) {
		if (f->kind == FLOW_LOCAL)
			examine_local(known, f);

		if (f->port.qualifier & GSOCK_FLOW_SAME)
			check(c, f, &known[f->index][SAME]);
		if (f->port.qualifier & GSOCK_FLOW_UP)
			check(c, f, &known[f->index][UP]);
	}
}
