// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Turn the syntax tree of an object into a flat program. One walk over the tree resolves
 * the names, checks the types and the limits, copies the embedded objects in, and decides
 * which flows are shared and which are local (F1 in experimental.rst).
 *
 * A flow is shared if its assignment has an aggregate. To embed an object is to call it.
 *
 * "parent" embeds an object one level up, where the members are groups (F11). The topmost
 * level has the values after "else" instead, and so the expansion of a recursion ends.
 *
 * An invariant is an assertion, which only "gsock flow simulate" evaluates. Its
 * aggregates range over all members at one instant, without a round.
 */
#include <stdio.h>
#include "lang/compiler.h"

/* End the compilation with an error at @syntax. This does not return. */
#define FAIL(w, syntax, ...) \
	flow_fail((w)->x->c, place_of(w, syntax), __VA_ARGS__)

/**
 * struct binding - a name in one copy of an object
 * @flow: the flow that it names
 * @declaration: where it is declared
 * @used: its first use in an expression so far, or NULL
 * @fresh: its last use after "fresh", or NULL
 * @next: the binding that was declared before it
 */
struct binding {
	struct flow *flow;
	const struct flow_syntax *declaration;
	const struct flow_syntax *used;
	const struct flow_syntax *fresh;
	struct binding *next;
};

/**
 * struct scope - one copy of an object
 * @object: its syntax
 * @outer: the copy that embeds it, or NULL
 * @site: the innermost embedding in the user's text
 * @level: that of the group in which it runs
 * @bindings: its names so far
 * @ticket: its flow "id", or NULL before the first use
 */
struct scope {
	const struct flow_syntax *object;
	const struct scope *outer;
	struct flow_place site;
	unsigned int level;
	struct binding *bindings;
	struct flow *ticket;
};

/* The program under construction, the levels that it may use, and its use of each limit. */
struct expansion {
	struct flow_compiler *c;
	struct gsock_flow_program *p;
	struct flow **tail;
	unsigned int levels;
	unsigned int nodes;
	unsigned int depth;
	size_t part_bytes;
};

/**
 * struct where - the position of the walk
 * @x: the expansion
 * @scope: the object
 * @guard: the guards around the position
 * @inside: what forbids an aggregate here, or NULL
 * @invariant: the position is in an invariant
 * @aggregates: those of the current statement so far
 */
struct where {
	struct expansion *x;
	struct scope *scope;
	const struct flow_expr *guard;
	const char *inside;
	bool invariant;
	unsigned int aggregates;
};

static const struct gsock_flow_value yes = { .type = GSOCK_FLOW_BOOL,
					     .num = true };
/* The guard of a statement that is in no "where". */
static const struct flow_expr always = { .op = FLOW_OP_CONSTANT,
					 .type = GSOCK_FLOW_BOOL,
					 .value = &yes };

static struct flow_expr *expression(struct where *w,
				    const struct flow_syntax *s);
static void statement(const struct where *outer, const struct flow_syntax *s);

/* An error in the standard library is reported where the user has embedded it. */
static struct flow_place place_of(const struct where *w,
				  const struct flow_syntax *s)
{
	return s->place.line ? s->place : w->scope->site;
}

static void limit(const struct where *w, const struct flow_syntax *s,
		  size_t amount, size_t max, const char *unit)
{
	if (amount > max)
		FAIL(w,
		     s, "with the objects that it embeds, '%s' has more than %zu %s",
		     w->x->p->name, max, unit);
}

/* Enter @s. The caller lowers the depth again. */
static void descend(const struct where *w, const struct flow_syntax *s)
{
	limit(w, s, ++w->x->depth, FLOW_DEPTH_MAX, "levels of nesting");
	limit(w, s, ++w->x->nodes, FLOW_NODES_MAX,
	      "statements, operators and operands");
}

/* Count a value of @type that each member sends in a round. */
static void count_part_bytes(const struct where *w, const struct flow_syntax *s,
			     int type)
{
	w->x->part_bytes += type == GSOCK_FLOW_SET ? FLOW_SET_BYTES :
						     FLOW_SCALAR_BYTES;

	/* Only sets can reach the limit, so the message counts in sets. */
	limit(w, s, w->x->part_bytes / FLOW_SET_BYTES,
	      FLOW_PART_BYTES_MAX / FLOW_SET_BYTES,
	      "shared flows and aggregates of type set");
}

static void expect(const struct where *w, const struct flow_syntax *s,
		   int wanted, int type)
{
	if (type != wanted)
		FAIL(w, s, "'%s' needs the type %s, not %s", s->text,
		     flow_type_name(wanted), flow_type_name(type));
}

static unsigned int length(const struct flow_syntax *list)
{
	unsigned int n = 0;

	for (; list; list = list->next)
		n++;
	return n;
}

/* ---- flows ---- */

/* Create a flow. It counts as a constant until define() gives it an assignment. */
static struct flow *new_flow(const struct where *w, const struct flow_syntax *s,
			     int type)
{
	struct flow *f = flow_alloc(w->x->c, sizeof(*f));
	struct gsock_flow_program *p = w->x->p;

	f->port = (struct gsock_flow_port){ s->text, type, s->qualifier };
	f->object = w->scope->outer ? w->scope->object->text : NULL;
	f->place = place_of(w, s);
	f->level = w->scope->level;
	/* False and the empty set are the least values. The integers have none. */
	f->initial.type = type == GSOCK_FLOW_INT ? GSOCK_FLOW_NONE : type;

	/* An invariant has no value to keep, and so is not in the array of flows. */
	if (w->invariant)
		return f;

	limit(w, s, p->nflows + 1, FLOW_FLOWS_MAX, "flows");
	f->index = p->nflows++;
	p->flows[f->index] = f;
	return f;
}

/* Give @f its place in the program order. */
static void define(const struct where *w, struct flow *f, enum flow_kind kind,
		   const struct flow_expr *e)
{
	f->kind = kind;
	f->guard = w->guard;
	f->expr = e;
	*w->x->tail = f;
	w->x->tail = &f->next;
}

static struct binding *find(const struct where *w, const char *name)
{
	struct binding *b = w->scope->bindings;

	while (b && strcmp(b->flow->port.name, name))
		b = b->next;
	return b;
}

static struct binding *lookup(const struct where *w,
			      const struct flow_syntax *name)
{
	struct binding *b = find(w, name->text);

	if (!b)
		FAIL(w, name,
		     "'%s' is not declared\ndeclare it above, as in 'int %s;'",
		     name->text, name->text);
	return b;
}

static struct binding *declare(const struct where *w,
			       const struct flow_syntax *s)
{
	struct binding *b = flow_alloc(w->x->c, sizeof(*b));
	const struct flow_syntax *initial = s->a;

	if (find(w, s->text))
		FAIL(w, s, "'%s' is already declared", s->text);

	b->flow = new_flow(w, s, s->type);
	b->declaration = s;
	b->next = w->scope->bindings;
	w->scope->bindings = b;
	if (!initial)
		return b;

	if (!flow_present(&initial->value))
		FAIL(w, initial,
		     "an initial value must be a constant\n"
		     "write two statements: '%s %s; %s := ...;'",
		     flow_type_name(s->type), s->text, s->text);
	expect(w, s, s->type, initial->value.type);
	b->flow->initial = initial->value;
	return b;
}

/* Give @f a slot among the values that rounds carry. Those of level @home change it. */
static void replicate(const struct where *w, const struct flow_syntax *at,
		      struct flow *f, unsigned int home)
{
	struct gsock_flow_program *p = w->x->p;

	/* A part may have a value of a higher level twice: as it is, and in a checkpoint. */
	count_part_bytes(w, at, f->port.type);
	if (f->level)
		count_part_bytes(w, at, f->port.type);
	limit(w, at, p->nshared + 1, FLOW_AGGREGATES_MAX, "shared flows");

	f->replicated = true;
	f->slot = p->nshared++;
	p->shared_types[f->slot] = f->port.type;
	p->homes[f->slot] = home;
}

static void add_shared(const struct where *w, const struct flow_syntax *at,
		       const struct binding *b)
{
	struct flow *f = b->flow;

	/* A guard such as "x <= e" would keep x without a value for ever. */
	if (b->used && !flow_present(&f->initial))
		FAIL(w, b->used,
		     "'%s' is used before it has a value\n"
		     "declare 'int %s := 0;' in the body; an output "
		     "can be a copy of that",
		     f->port.name, f->port.name);

	replicate(w, at, f, f->level);
}

/* A local flow has no memory, so nothing may refer to an earlier value of it. */
static void check_local(const struct where *w, const struct binding *b)
{
	const struct flow_syntax *initial = b->declaration->a;
	const char *name = b->flow->port.name;

	if (b->used)
		FAIL(w, b->used,
		     "the local flow '%s' is used before it is assigned\n"
		     "assign it first; only a flow with an aggregate keeps an "
		     "old value",
		     name);
	if (initial)
		FAIL(w, initial,
		     "the local flow '%s' cannot have an initial value\n"
		     "remove it; only a flow with an aggregate keeps an old "
		     "value",
		     name);
}

/* Assign @e, which @w has just expanded. Errors point to @at. */
static void assign(const struct where *w, const struct flow_syntax *at,
		   const struct binding *b, const struct flow_expr *e)
{
	const struct flow_syntax *inputs = w->scope->object->a;
	struct flow *f = b->flow;
	const char *name = f->port.name;
	bool assigned = f->kind != FLOW_CONSTANT;

	if (assigned && flow_find_object(inputs, name))
		FAIL(w, at, "'%s' is an input, and cannot be assigned", name);
	if (assigned)
		FAIL(w, at,
		     "'%s' is already assigned\n"
		     "use a flow for each statement, even if their guards "
		     "differ",
		     name);
	if (e->type != f->port.type)
		FAIL(w, at, "'%s' needs the type %s, not %s", name,
		     flow_type_name(f->port.type), flow_type_name(e->type));

	/* An aggregate on the right side makes a flow shared (F1). */
	if (w->aggregates) {
		define(w, f, FLOW_SHARED, e);
		add_shared(w, at, b);
	} else {
		define(w, f, FLOW_LOCAL, e);
		check_local(w, b);
	}
}

/* ---- objects ---- */

const struct flow_syntax *flow_find_object(const struct flow_syntax *objects,
					   const char *name)
{
	while (objects && strcmp(objects->text, name))
		objects = objects->next;
	return objects;
}

const struct flow_syntax *flow_library_object(struct flow_compiler *c,
					      const char *name,
					      struct flow_place place)
{
	const struct flow_syntax *o = flow_find_object(c->library, name);
	char names[sizeof(c->error->remedy)] = "";
	size_t len = 0;

	if (o)
		return o;

	for (o = c->library; o && len < sizeof(names); o = o->next)
		len += snprintf(names + len, sizeof(names) - len, "%s%s",
				len ? ", " : "", o->text);
	flow_fail(c, place,
		  "there is no object '%.*s'\nthe standard library has %s",
		  FLOW_NAME_MAX, name, names);
}

/* Expand the object of @w, whose inputs have been declared. */
static void body(const struct where *w)
{
	const struct flow_syntax *s;
	const struct binding *b;

	for (s = w->scope->object->b; s; s = s->next)
		declare(w, s)->flow->port.output = true;
	statement(w, w->scope->object->body);

	/* Only now is the kind of each flow known. */
	for (b = w->scope->bindings; b; b = b->next) {
		s = b->declaration;
		if (b->flow->kind == FLOW_CONSTANT && !s->a)
			FAIL(w, s, "'%s' is never assigned", s->text);
		if (b->fresh && b->flow->kind != FLOW_SHARED)
			FAIL(w, b->fresh,
			     "'fresh' needs a shared flow, but '%s' is not "
			     "assigned an aggregate",
			     s->text);
	}
}

/* Return the object that @call embeds at @level, to assign its outputs to @n flows. */
static const struct flow_syntax *callee(const struct where *w,
					const struct flow_syntax *call,
					unsigned int level, unsigned int n)
{
	bool in_library = call->place.line == 0;
	struct flow_compiler *c = w->x->c;
	const struct flow_syntax *o = NULL;
	const struct scope *s;

	/* The user's objects hide those of the library, but not from the library itself. */
	if (!in_library)
		o = flow_find_object(c->objects, call->text);
	if (!o)
		o = flow_library_object(c, call->text, place_of(w, call));

	for (s = w->scope; s; s = s->outer)
		if (s->object == o && s->level == level)
			FAIL(w, call,
			     "'%s' embeds itself, so its expansion cannot end\n"
			     "embed it one level up: 'x := parent %s(...) else "
			     "VALUE;'",
			     o->text, o->text);
	if (length(call->a) != length(o->a))
		FAIL(w, call, "the number of inputs of '%s' is %u, not %u",
		     o->text, length(o->a), length(call->a));
	if (w->invariant)
		FAIL(w, call,
		     "an invariant cannot embed an object\nassign the output "
		     "to a flow");
	if (n != length(o->b))
		FAIL(w, call,
		     "the number of outputs of '%s' is %u, not %u\n"
		     "name a flow for each, as in 'a, b := %s(...);'",
		     call->text, length(o->b), n, call->text);
	return o;
}

static struct flow_expr *new_expr(const struct where *w,
				  const struct flow_syntax *s, enum flow_op op,
				  int type)
{
	struct flow_expr *e = flow_alloc(w->x->c, sizeof(*e));

	*e = (struct flow_expr){ op, type, place_of(w, s) };
	e->level = w->scope->level;
	return e;
}

static struct flow_expr *reference(const struct where *w,
				   const struct flow_syntax *s,
				   const struct flow *f)
{
	struct flow_expr *e = new_expr(w, s, FLOW_OP_NAME, f->port.type);

	e->flow = f;
	return e;
}

/*
 * Copy an object in, and return the array of its @n outputs. The copy is under the guards
 * of @w; otherwise a member that does not want a lock would be a candidate for it (F1).
 */
static struct flow **embed(const struct where *w,
			   const struct flow_syntax *call, unsigned int n)
{
	unsigned int level = w->scope->level;
	struct scope scope = { callee(w, call, level, n), w->scope,
			       place_of(w, call), level };
	const struct flow_syntax *input = scope.object->a, *arg;
	struct where inner = { w->x, &scope, w->guard };
	struct gsock_flow_program *p = w->x->p;
	const struct flow_expr *e;
	struct flow **outputs;

	/* Each input becomes a flow, to which its argument is assigned. */
	for (arg = call->a; arg; arg = arg->next, input = input->next) {
		struct where outer = { w->x, w->scope, w->guard };

		e = expression(&outer, arg);
		assign(&outer, arg, declare(&inner, input), e);
	}

	/* The outputs are the first flows that body() declares. */
	outputs = &p->flows[p->nflows];
	body(&inner);
	return outputs;
}

/* ---- expressions ---- */

/* The guards around the first "id" of an object decide when a member has a ticket. */
static struct flow *ticket(const struct where *w, const struct flow_syntax *s)
{
	if (w->scope->ticket)
		return w->scope->ticket;
	if (w->invariant)
		FAIL(w, s, "the first 'id' cannot be in an invariant");

	w->scope->ticket = new_flow(w, s, GSOCK_FLOW_INT);
	define(w, w->scope->ticket, FLOW_TICKET, NULL);

	/* A group's ticket must outlast its delegate, so the group replicates it (F12). */
	if (w->scope->level)
		replicate(w, s, w->scope->ticket, w->scope->level - 1);
	return w->scope->ticket;
}

/* Give the aggregate @e its place among the operands of a round. */
static void add_aggregate(struct where *w, const struct flow_syntax *s,
			  struct flow_expr *e)
{
	struct gsock_flow_program *p = w->x->p;

	/* Each invariant numbers its own aggregates, since they are not part of a round. */
	e->index = w->invariant ? w->aggregates : p->naggregates;
	limit(w, s, e->index + 1, FLOW_AGGREGATES_MAX, "aggregates");
	w->aggregates++;
	if (w->invariant)
		return;

	count_part_bytes(w, s, e->type);
	p->aggregate_types[e->index] = e->type;
	p->aggregates[p->naggregates++] = e;
}

static struct flow_expr *aggregate(struct where *w, const struct flow_syntax *s)
{
	struct flow_expr *e = new_expr(w, s, s->op, s->type);
	bool counts_bools;

	if (w->inside)
		FAIL(w, s,
		     "%s cannot contain an aggregate\nassign '%s ...' to a "
		     "flow, and use that",
		     w->inside, s->text);

	w->inside = "an aggregate";
	e->fold = s->fold;
	e->a = w->guard;
	e->b = expression(w, s->b);
	w->inside = NULL;

	counts_bools = s->fold == FLOW_OP_ADD && e->b->type == GSOCK_FLOW_BOOL;
	if (!counts_bools)
		expect(w, s, s->type, e->b->type);

	add_aggregate(w, s, e);
	return e;
}

/* Return the type of the operands of @op, whose left operand has the type @left. */
static int operand_type(enum flow_op op, int left)
{
	switch (op) {
	case FLOW_OP_NOT ... FLOW_OP_OR:
		return GSOCK_FLOW_BOOL;
	case FLOW_OP_EQ ... FLOW_OP_LE:
		return left;
	case FLOW_OP_UNION ... FLOW_OP_INTER:
		return GSOCK_FLOW_SET;
	case FLOW_OP_SUB:
		return left == GSOCK_FLOW_SET ? left : GSOCK_FLOW_INT;
	default:
		return GSOCK_FLOW_INT;
	}
}

/* Expand the operands of the unary or binary operator @s into @e, and give @e its type. */
static void expand_operands(struct where *w, const struct flow_syntax *s,
			    struct flow_expr *e)
{
	int type;

	e->a = expression(w, s->a);
	if (s->b)
		e->b = expression(w, s->b);

	type = operand_type(s->op, e->a->type);
	expect(w, s, type, e->a->type);
	if (e->b)
		expect(w, s, type, e->b->type);
	e->type = flow_tests(s->op) ? GSOCK_FLOW_BOOL : type;
}

static struct flow_expr *operation(struct where *w, const struct flow_syntax *s)
{
	struct flow_expr *e = new_expr(w, s, s->op, GSOCK_FLOW_BOOL);
	struct binding *b;

	switch (s->op) {
	case FLOW_OP_CONSTANT:
		e->value = &s->value;
		e->type = s->value.type;
		break;
	case FLOW_OP_FRESH:
		/* body() checks that the flow turns out to be shared. */
		lookup(w, s->a)->fresh = s->a;
		break;
	case FLOW_OP_NAME:
		b = lookup(w, s);
		if (!b->used)
			b->used = s;
		e->flow = b->flow;
		e->type = b->flow->port.type;
		break;
	default:
		expand_operands(w, s, e);
	}
	return e;
}

/* The condition is no guard: it does not apply to aggregates or objects in a branch. */
static struct flow_expr *conditional(struct where *w,
				     const struct flow_syntax *s)
{
	const struct flow_expr *condition, *then, *otherwise;
	struct flow_expr *branches, *e;

	condition = expression(w, s->a);
	expect(w, s, GSOCK_FLOW_BOOL, condition->type);

	then = expression(w, s->b->a);
	otherwise = expression(w, s->b->b);
	if (then->type != otherwise->type)
		FAIL(w, s->b,
		     "the branches of 'if' need one type, not %s and %s",
		     flow_type_name(then->type),
		     flow_type_name(otherwise->type));

	branches = new_expr(w, s->b, FLOW_OP_BRANCHES, then->type);
	branches->a = then;
	branches->b = otherwise;

	e = new_expr(w, s, FLOW_OP_IF, then->type);
	e->a = condition;
	e->b = branches;
	return e;
}

static struct flow_expr *expression(struct where *w,
				    const struct flow_syntax *s)
{
	struct flow_expr *e;

	descend(w, s);
	if (s->kind == FLOW_SYNTAX_ID)
		e = reference(w, s, ticket(w, s));
	else if (s->kind == FLOW_SYNTAX_EMBED)
		e = reference(w, s, *embed(w, s, 1));
	else if (s->op == FLOW_OP_AGGREGATE)
		e = aggregate(w, s);
	else if (s->op == FLOW_OP_IF)
		e = conditional(w, s);
	else
		e = operation(w, s);
	w->x->depth--;
	return e;
}

/* ---- the parent group (F11) ---- */

/* Create a flow @name that the text does not declare, for the embedding of @object. */
static struct flow *hidden_flow(const struct where *w,
				const struct flow_syntax *at,
				const struct flow_syntax *object,
				const char *name, int type)
{
	struct flow *f = new_flow(w, at, type);

	f->port.name = name;
	f->object = object->text;
	return f;
}

/* Enter the level of @inner into the program, unless another "parent" has done so. */
static void add_level(const struct where *inner, const struct flow_syntax *at)
{
	struct gsock_flow_program *p = inner->x->p;
	unsigned int level = inner->scope->level;
	struct flow *version;

	if (level < p->nlevels)
		return;

	version = hidden_flow(inner, at, inner->scope->object, "version",
			      GSOCK_FLOW_INT);
	version->kind = FLOW_VERSION;
	replicate(inner, at, version, level - 1);
	p->versions[level] = version->slot;
	p->nlevels++;
}

/*
 * Return the guard for @inner, one level above @w: it holds for a group if that of @w
 * holds at any member. Otherwise a group would keep a lock that no member asks for.
 */
static const struct flow_expr *lift_guard(const struct where *w,
					  const struct where *inner,
					  const struct flow_syntax *at)
{
	struct where unguarded = { w->x, w->scope, &always };
	struct flow_expr *any, *guard;
	struct flow *f;

	if (w->guard == &always)
		return &always;

	any = new_expr(w, at, FLOW_OP_AGGREGATE, GSOCK_FLOW_BOOL);
	any->fold = FLOW_OP_OR;
	any->a = &always;
	any->b = w->guard;
	add_aggregate(&unguarded, at, any);

	f = hidden_flow(w, at, inner->scope->object, "where", GSOCK_FLOW_BOOL);
	define(&unguarded, f, FLOW_SHARED, any);
	replicate(w, at, f, f->level);

	guard = new_expr(inner, at, FLOW_OP_WHERE, GSOCK_FLOW_BOOL);
	guard->a = &always;
	guard->b = reference(inner, at, f);
	return guard;
}

/* Return a flow of the level of @w that holds the argument @arg for @input of @object. */
static struct flow *argument(const struct where *w,
			     const struct flow_syntax *arg,
			     const struct flow_syntax *object,
			     const struct flow_syntax *input)
{
	struct where outer = { w->x, w->scope, w->guard };
	const struct flow_expr *e = expression(&outer, arg);
	struct flow *f = hidden_flow(w, arg, object, input->text, e->type);

	f->argument = true;
	if (outer.aggregates) {
		define(&outer, f, FLOW_SHARED, e);
		replicate(w, arg, f, f->level);
	} else {
		/* The group has this value, even at a member whose guard is false. */
		outer.guard = &always;
		define(&outer, f, FLOW_LOCAL, e);
	}
	return f;
}

/* Like embed(), but one level up. */
static struct flow **embed_above(const struct where *w,
				 const struct flow_syntax *call, unsigned int n)
{
	unsigned int level = w->scope->level + 1;
	struct scope scope = { callee(w, call, level, n), w->scope,
			       place_of(w, call), level };
	const struct flow_syntax *input = scope.object->a, *arg;
	struct where inner = { w->x, &scope };
	struct gsock_flow_program *p = w->x->p;
	struct flow **outputs;

	add_level(&inner, call);
	inner.guard = lift_guard(w, &inner, call);

	for (arg = call->a; arg; arg = arg->next, input = input->next) {
		const struct flow *f = argument(w, arg, scope.object, input);

		assign(&inner, arg, declare(&inner, input),
		       reference(&inner, arg, f));
	}

	outputs = &p->flows[p->nflows];
	body(&inner);
	return outputs;
}

/* Expand "@names := parent ... else ...;", whose right side is @s. */
static void parent_assignment(const struct where *w,
			      const struct flow_syntax *names,
			      const struct flow_syntax *s)
{
	bool topmost = w->scope->level + 1 == w->x->levels;
	const struct flow_syntax *name, *value = s->b;
	struct flow **output;

	w->x->p->recursive = true;
	if (s->place.line)
		w->x->p->own_parent = true;
	if (length(value) != length(names))
		FAIL(w, value,
		     "the number of values after 'else' is %u, not %u\n"
		     "write one for each flow that is assigned",
		     length(value), length(names));

	if (topmost) {
		for (name = names; name;
		     name = name->next, value = value->next) {
			struct where own = { w->x, w->scope, w->guard };

			assign(&own, name, lookup(w, name),
			       expression(&own, value));
		}
		return;
	}

	output = embed_above(w, s->a, length(names));
	for (name = names; name; name = name->next, output++)
		assign(w, name, lookup(w, name), reference(w, s, *output));
}

/*
 * Return a part of @e that each member of its group has for itself, or NULL. @own tells,
 * by index, which local flows depend on such a part.
 */
static const struct flow_expr *members_own(const struct flow_expr *e,
					   const bool *own)
{
	const struct flow *f;

	if (!e || e->op == FLOW_OP_FRESH)
		return e;

	f = e->flow;
	if (!f)
		return members_own(e->a, own) ?: members_own(e->b, own);

	/* A flow of the level below is the input of one member. */
	if (f->level != e->level)
		return f->level < e->level ? e : NULL;
	if (f->kind == FLOW_INPUT || f->kind == FLOW_TICKET || own[f->index])
		return e;
	return NULL;
}

/* Any member can become the delegate, so all must have the same arguments of "parent". */
static void check_arguments(struct flow_compiler *c,
			    const struct gsock_flow_program *p)
{
	bool own[FLOW_FLOWS_MAX] = {};
	const struct flow_expr *e;

	for (const struct flow *f = p->first; f; f = f->next) {
		if (f->kind != FLOW_LOCAL)
			continue;

		e = members_own(f->expr, own) ?: members_own(f->guard, own);
		own[f->index] = e;
		if (e && f->argument)
			flow_fail(c, e->place,
				  "a group gives one value to its parent, but "
				  "each member has its own '%s'\n"
				  "pass an aggregate, such as 'any', 'min' or "
				  "'inter', or a shared flow",
				  e->flow ? e->flow->port.name : "fresh");
	}
}

/* ---- statements ---- */

static void assignment(struct where *w, const struct flow_syntax *s)
{
	const struct flow_syntax *name = s->a, *right = s->b;
	const struct binding *b = lookup(w, name);
	struct flow **output;

	if (right->kind == FLOW_SYNTAX_PARENT) {
		parent_assignment(w, name, right);
		return;
	}
	if (!name->next) {
		assign(w, name, b, expression(w, right));
		return;
	}

	if (right->kind != FLOW_SYNTAX_EMBED)
		FAIL(w, s, "only an embedded object can assign several flows");
	output = embed(w, right, length(name));
	for (; name; name = name->next, output++)
		assign(w, name, lookup(w, name), reference(w, right, *output));
}

static void statement(const struct where *outer, const struct flow_syntax *s)
{
	struct where w = { outer->x, outer->scope, outer->guard };
	const struct flow_syntax *item;
	struct flow_expr *e;

	descend(&w, s);
	switch (s->kind) {
	case FLOW_SYNTAX_DECLARE:
		declare(&w, s);
		break;
	case FLOW_SYNTAX_ASSIGN:
		assignment(&w, s);
		break;
	case FLOW_SYNTAX_WHERE:
		w.inside = "a guard";
		e = new_expr(&w, s, FLOW_OP_WHERE, GSOCK_FLOW_BOOL);
		e->a = w.guard;
		e->b = expression(&w, s->a);
		expect(&w, s, GSOCK_FLOW_BOOL, e->b->type);
		w.guard = e;
		statement(&w, s->b);
		break;
	case FLOW_SYNTAX_INVARIANT:
		w.invariant = true;
		e = expression(&w, s->a);
		expect(&w, s, GSOCK_FLOW_BOOL, e->type);
		define(&w, new_flow(&w, s, e->type), FLOW_INVARIANT, e);
		break;
	default: /* a block */
		for (item = s->a; item; item = item->next)
			statement(&w, item);
	}
	w.x->depth--;
}

/*
 * Outside its aggregates, the right side @e of the shared flow @f may use only shared flows
 * and constants. Otherwise members would compute different values from one result (F1).
 */
static void check_shared(struct flow_compiler *c, const struct flow *f,
			 const struct flow_expr *e)
{
	bool member_flow;

	if (!e || e->op == FLOW_OP_AGGREGATE)
		return;

	member_flow = e->flow && e->flow->kind != FLOW_SHARED &&
		      e->flow->kind != FLOW_CONSTANT;
	if (member_flow || e->op == FLOW_OP_FRESH)
		flow_fail(c, e->place,
			  "'%s' is shared, so outside its aggregates it cannot "
			  "use '%s', which each member has for itself\n"
			  "assign the aggregate to a flow of its own, and use "
			  "that here",
			  f->port.name, e->flow ? e->flow->port.name : "fresh");

	check_shared(c, f, e->a);
	check_shared(c, f, e->b);
}

struct gsock_flow_program *flow_expand(struct flow_compiler *c,
				       const struct flow_syntax *object,
				       unsigned int levels)
{
	struct gsock_flow_program *p = flow_alloc(c, sizeof(*p));
	struct expansion x = {
		.c = c, .p = p, .tail = &p->first, .levels = levels
	};
	struct scope scope = { .object = object };
	struct where w = { .x = &x, .scope = &scope, .guard = &always };
	const struct flow_syntax *s;
	unsigned int i, slot;

	p->name = object->text;
	p->nlevels = 1;
	p->nports = length(object->a) + length(object->b);
	for (s = object->a; s; s = s->next)
		declare(&w, s)->flow->kind = FLOW_INPUT;
	body(&w);

	/* The replicated flows already have the first slots. The others follow them. */
	slot = p->nshared;
	for (i = 0; i < p->nflows; i++) {
		if (p->flows[i]->kind == FLOW_SHARED)
			check_shared(c, p->flows[i], p->flows[i]->expr);
		if (!p->flows[i]->replicated)
			p->flows[i]->slot = slot++;
	}
	check_arguments(c, p);
	return p;
}
