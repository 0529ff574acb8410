// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The proofs of "same", "up" and "s-up"; rule F7 in toolkit.rst.
 *
 * A function here returns a doubt: the first reason why a property may not hold, or no
 * doubt if it is proved. Only the qualifiers of inputs are assumed.
 *
 * A flow that is proved to be both "same" and "up" is a rising function of shared flows
 * that rise from version to version. So "s-up" needs no proof of its own.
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

/* @why has the reason and, after a newline, the remedy. "%1$s" in it is @name. */
struct doubt {
	const char *why;
	struct flow_place place;
	const char *name;
};

#define PROVED ((struct doubt){})

static struct doubt doubt(const struct flow_expr *at, const struct flow *f,
			  const char *why)
{
	return (struct doubt){ why, at->place, f ? f->port.name : "" };
}

static struct doubt both(struct doubt a, struct doubt b)
{
	return a.why ? a : b;
}

/* Return the value of @e if it is a constant or a copy of one, and otherwise NULL. */
static const struct gsock_flow_value *constant(const struct flow_expr *e)
{
	while (e->flow && e->flow->kind == FLOW_LOCAL)
		e = e->flow->expr;
	return e->flow && e->flow->kind == FLOW_CONSTANT ? &e->flow->initial :
							   e->value;
}

static bool not_negative(const struct flow_expr *e)
{
	const struct gsock_flow_value *v =
		constant(e->op == FLOW_OP_AGGREGATE ? e->b : e);

	return v && v->num >= 0;
}

/* ---- shared flows: the new value is at least the old one ---- */

static bool identical(const struct flow_expr *a, const struct flow_expr *b)
{
	if (!a || !b)
		return a == b;
	return a->op == b->op && a->flow == b->flow &&
	       (!a->value || flow_equal(a->value, b->value)) &&
	       identical(a->a, b->a) && identical(a->b, b->b);
}

/* Return whether @guard implies "@x <= @e", or for no @e, "fresh @x". */
static bool implies(const struct flow_expr *guard, const struct flow *x,
		    const struct flow_expr *e)
{
	if (guard->op == FLOW_OP_WHERE || guard->op == FLOW_OP_AND)
		return implies(guard->a, x, e) || implies(guard->b, x, e);
	if (!e)
		return guard->op == FLOW_OP_FRESH;
	return (guard->op == FLOW_OP_LE || guard->op == FLOW_OP_LT) &&
	       guard->a->flow == x && identical(guard->b, e);
}

static struct doubt at_least(const struct flow *x, const struct flow_expr *e,
			     bool inside);

/* Each aggregate but a sum is at least any lower bound of its operands. */
static struct doubt aggregate_at_least(const struct flow *x,
				       const struct flow_expr *e)
{
	if (e->fold == FLOW_OP_ADD)
		return doubt(e, x,
			     "this sum falls when a member leaves\n"
			     "keep the last value: write 'max(%1$s, sum ...)'");
	if (at_least(x, e->b, true).why &&
	    (e->fold == FLOW_OP_UNION || e->fold == FLOW_OP_OR))
		return doubt(e, x,
			     "this aggregate may be less than the last value "
			     "of '%1$s'\n"
			     "keep that value: write '%1$s | union ...' or "
			     "'%1$s or any ...'");
	if (at_least(x, e->b, true).why)
		return doubt(e, x,
			     "this aggregate may be less than the last value "
			     "of '%1$s'\n"
			     "guard it with 'where (fresh %1$s and %1$s <= "
			     "OPERAND)'");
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
		return both(at_least(x, e->a, inside),
			    at_least(x, e->b, inside));
	case FLOW_OP_MAX:
	case FLOW_OP_OR:
	case FLOW_OP_UNION:
		a = at_least(x, e->a, inside);
		b = at_least(x, e->b, inside);
		return a.why ? b : PROVED;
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

	if (f->kind == FLOW_INPUT && p == UP &&
	    !(f->port.qualifier & GSOCK_FLOW_UP))
		return doubt(
			e, f,
			"the input '%1$s' may fall\ndeclare '%1$s' with 'up'");
	if ((f->kind == FLOW_INPUT || f->kind == FLOW_TICKET) && p == SAME &&
	    !(f->port.qualifier & GSOCK_FLOW_SAME))
		return doubt(
			e, f,
			"each member has its own '%1$s'\n"
			"use an aggregate of '%1$s', or remove the qualifier");
	if (f->kind == FLOW_TICKET && p == STEADY)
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

static struct doubt about(doubts *known, const struct flow_expr *e,
			  enum property p)
{
	struct doubt d;

	if (e && e->flow)
		return about_name(known, e, p);
	/* Qualifiers describe the members that are fresh, so "fresh" is a constant. */
	if (!e || !e->a || (p == STEADY && flow_tests(e->op)))
		return PROVED;
	if (e->op == FLOW_OP_IF)
		return about_conditional(known, e, p);
	if (p == UP && !monotonic(e))
		return doubt(
			e, NULL,
			"the result of this operator may fall while its "
			"operands rise\n"
			"remove the qualifier, or see PROOFS in gsock-flow(7)");
	d = both(about(known, e->a, p), about(known, e->b, p));
	if (!flow_tests(e->op))
		return d;
	return both(d, both(about(known, e->a, STEADY),
			    about(known, e->b, STEADY)));
}

static void check(struct flow_compiler *c, const struct flow *f,
		  const struct doubt *d)
{
	char why[sizeof(*c->error)];

	if (!d->why)
		return;
	snprintf(why, sizeof(why), d->why, d->name);
	flow_fail(c, d->place, "cannot prove that '%s%s%s' is %s: %s",
		  f->object ?: "", f->object ? "." : "", f->port.name,
		  flow_qualifier_name(f->port.qualifier), why);
}

void flow_prove(struct flow_compiler *c, const struct gsock_flow_program *p)
{
	doubts *known = flow_alloc(c, p->nflows * sizeof(*known));
	const struct flow *f;
	int i;

	/* A shared flow can be used above its assignment. */
	for (f = p->first; f; f = f->next)
		if (f->kind == FLOW_SHARED)
			known[f->index][UP] = at_least(f, f->expr, false);
	for (f = p->first; f; f = f->next) {
		for (i = 0; i < PROPERTIES && f->kind == FLOW_LOCAL; i++)
			known[f->index][i] = about(known, f->expr, i);
		if (f->kind == FLOW_LOCAL && f->guard->op == FLOW_OP_WHERE)
			known[f->index][STEADY] =
				doubt(f->guard, f,
				      "'%1$s' has no value where this guard is "
				      "false, "
				      "and a test of no value is false\n"
				      "assign '%1$s' without a guard, or "
				      "remove the qualifier");
		if (f->port.qualifier & GSOCK_FLOW_SAME)
			check(c, f, &known[f->index][SAME]);
		if (f->port.qualifier & GSOCK_FLOW_UP)
			check(c, f, &known[f->index][UP]);
	}
}
