/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * A compiled program, and its evaluation at one member. gsock-flow(7) defines the
 * language. All embedded objects have been copied in, so a program is a flat list of
 * flows, each with one guard and one expression. That includes the objects that "parent"
 * embeds in the groups above, whose flows have a higher level.
 */
#ifndef FLOW_PROGRAM_H
#define FLOW_PROGRAM_H

#include "lang/value.h"

/* Limits of an object, including the objects that it embeds. */
#define FLOW_FLOWS_MAX 256
#define FLOW_AGGREGATES_MAX 64
#define FLOW_NODES_MAX 4096
#define FLOW_DEPTH_MAX 100
/* The most levels of a hierarchy of groups. Processes are the members of level 0. */
#define FLOW_LEVELS_MAX 4
/* The shared values and the operands together, encoded, always fit into a message. */
#define FLOW_PART_BYTES_MAX 1000000

/* A place in the user's text, as in struct gsock_flow_error. */
struct flow_place {
	uint32_t line;
	uint32_t column;
};

/* The parser turns ">" and ">=" around. The order is part of a program's hash. */
enum flow_op {
	FLOW_OP_CONSTANT,
	FLOW_OP_NAME,
	FLOW_OP_FRESH,
	FLOW_OP_AGGREGATE,
	FLOW_OP_WHERE, /* a guard: like "and" of the outer guard and the condition */
	FLOW_OP_NOT,
	FLOW_OP_AND,
	FLOW_OP_OR,
	FLOW_OP_EQ,
	FLOW_OP_NE,
	FLOW_OP_LT,
	FLOW_OP_LE,
	FLOW_OP_ADD,
	FLOW_OP_SUB,
	FLOW_OP_MUL,
	FLOW_OP_DIV,
	FLOW_OP_UNION,
	FLOW_OP_INTER,
	FLOW_OP_MIN,
	FLOW_OP_MAX,
	FLOW_OP_MOD,
	FLOW_OP_IF, /* @a: the condition; @b: a FLOW_OP_BRANCHES */
	FLOW_OP_BRANCHES, /* @a: the value after "then"; @b: that after "else" */
};

/**
 * struct flow_expr - a node of an expression
 * @op: the operator
 * @type: enum gsock_flow_type
 * @place: of the operator; for a node of the standard library, of the embedding
 * @a: the left or only operand; for an aggregate, the guard
 * @b: the right operand; for an aggregate, the operand
 * @value: of FLOW_OP_CONSTANT
 * @flow: of FLOW_OP_NAME
 * @fold: the operator with which an aggregate combines two operands
 * @index: of an aggregate, in the array of operands
 * @level: of the object that contains the expression
 */
struct flow_expr {
	enum flow_op op;
	uint8_t type;
	struct flow_place place;
	const struct flow_expr *a;
	const struct flow_expr *b;
	const struct gsock_flow_value *value;
	const struct flow *flow;
	enum flow_op fold;
	unsigned int index;
	unsigned int level;
};

enum flow_kind {
	FLOW_CONSTANT, /* has an initial value, and no assignment */
	FLOW_INPUT,
	FLOW_LOCAL,
	FLOW_SHARED,
	FLOW_TICKET, /* "id"; each embedded object has its own */
	FLOW_INVARIANT, /* only gsock flow simulate evaluates it */
	FLOW_VERSION, /* the version of the checkpoint of a level above 0 */
};

/**
 * struct flow - a flow
 * @port: name, type and declared qualifier
 * @object: the embedded object that declares it, or NULL
 * @place: of the declaration
 * @kind: how it gets its value
 * @index: in the program's @flows
 * @slot: in a state's @values
 * @level: that of the group in which its object runs
 * @replicated: rounds carry it, so @slot is below the program's @nshared
 * @argument: it holds an argument of "parent"
 * @initial: the value at the start of an execution
 * @guard: the guards around the assignment; a constant if there are none
 * @expr: the right side of the assignment
 * @next: the next local flow, shared flow, ticket or invariant in program order
 */
struct flow {
	struct gsock_flow_port port;
	const char *object;
	struct flow_place place;
	enum flow_kind kind;
	unsigned int index;
	unsigned int slot;
	unsigned int level;
	bool replicated;
	bool argument;
	struct gsock_flow_value initial;
	const struct flow_expr *guard;
	const struct flow_expr *expr;
	struct flow *next;
};

/**
 * struct gsock_flow_program - a compiled object
 * @name: of the object
 * @text: the source, for flow_nest(), and for a channel to embed the object in another
 * @len: bytes in @text
 * @recursive: it contains "parent", if only in an object of the standard library
 * @own_parent: it contains a "parent" of the user's text
 * @nlevels: the levels in which it runs; 1 unless it comes from flow_nest()
 * @hash: FNV-1a of the ports, and of the structure of all flows. Comments, spacing,
 *	invariants, and the names of objects and of inner flows do not count.
 * @nports: inputs and outputs
 * @nflows: all flows
 * @nshared: the replicated flows, whose slots are 0 to @nshared - 1: the shared flows, and
 *	the tickets and the versions of the levels above 0
 * @naggregates: aggregates, without those of invariants
 * @flows: the inputs, the outputs, and then the other flows
 * @first: the start of the list through &flow.next
 * @aggregates: their nodes
 * @shared_types: by slot, for flow_values_get()
 * @aggregate_types: likewise
 * @homes: by slot, the level whose rounds change the value. The levels below have copies.
 * @versions: by level from 1, the slot of its FLOW_VERSION
 * @memory: the allocations of the compiler, which hold all of the above
 */
struct gsock_flow_program {
	const char *name;
	const char *text;
	size_t len;
	bool recursive;
	bool own_parent;
	unsigned int nlevels;
	uint64_t hash;
	unsigned int nports;
	unsigned int nflows;
	unsigned int nshared;
	unsigned int naggregates;
	struct flow *flows[FLOW_FLOWS_MAX];
	struct flow *first;
	const struct flow_expr *aggregates[FLOW_AGGREGATES_MAX];
	uint8_t shared_types[FLOW_AGGREGATES_MAX];
	uint8_t aggregate_types[FLOW_AGGREGATES_MAX];
	uint8_t homes[FLOW_AGGREGATES_MAX];
	uint8_t versions[FLOW_LEVELS_MAX];
	struct flow_block *memory;
};

/* As gsock_flow_compile(), for @len bytes. Without @prove, qualifiers are not proved. */
int flow_compile(const char *text, size_t len, const char *object, bool prove,
		 struct gsock_flow_program **program,
		 struct gsock_flow_error *error);
/*
 * Compile the object of @program again, for a name of 1 to FLOW_LEVELS_MAX @levels. The
 * result has the same ports, and may use fewer levels. Return as flow_compile().
 */
int flow_nest(const struct gsock_flow_program *program, unsigned int levels,
	      bool prove, struct gsock_flow_program **nested,
	      struct gsock_flow_error *error);
/* Return the output, or without @output the input, that is called @name, or NULL. */
const struct flow *flow_find(const struct gsock_flow_program *program,
			     const char *name, bool output);
/* Return "bool", "int" or "set". */
const char *flow_type_name(enum gsock_flow_type type);
/* Return "same", "up", "s-up" or "". */
const char *flow_qualifier_name(unsigned int qualifier);

/* ---- evaluation; a function that returns int returns 0 or -ENOMEM ---- */

/**
 * struct flow_state - the flows of one member
 * @program: the program
 * @fresh: the value of "fresh"; set by the owner
 * @wants_ticket: by level: flow_evaluate() has found a guard of "id" true, and no ticket
 * @values: by slot. The owner changes the first @program->nshared.
 */
struct flow_state {
	const struct gsock_flow_program *program;
	bool fresh;
	bool wants_ticket[FLOW_LEVELS_MAX];
	struct gsock_flow_value values[];
};

/* Create a state with the initial values, not yet evaluated. NULL without memory. */
struct flow_state *flow_state_new(const struct gsock_flow_program *program);
void flow_state_free(struct flow_state *s);

static inline const struct gsock_flow_value *
flow_value(const struct flow_state *s, const struct flow *flow)
{
	return &s->values[flow->slot];
}

/*
 * Copy @value to @input. -EINVAL: the value is invalid or of another type. -E2BIG: it has
 * too many ranges. -ERANGE: the input is "up", and would fall. A failure changes nothing.
 */
int flow_input(struct flow_state *s, const struct flow *input,
	       const struct gsock_flow_value *value);
/*
 * Compute the local flows. Call this after each change of an input, since a ticket is
 * lost as soon as its guard is false, and after each change of @s->fresh or of a shared
 * value. A member that is not fresh loses its tickets. If @ticket is not 0, each "id"
 * of @level that wants a ticket takes this one.
 */
int flow_draw(struct flow_state *s, unsigned int level, int64_t ticket);

/* Likewise for level 0. */
static inline int flow_evaluate(struct flow_state *s, int64_t ticket)
{
	return flow_draw(s, 0, ticket);
}

/*
 * Replace @operands, @naggregates values, by those of the evaluated state @s. The
 * aggregates of other levels than @level get no value.
 */
int flow_operands(const struct flow_state *s, unsigned int level,
		  struct gsock_flow_value *operands);
/*
 * Add @from to @into, both operands or results of this function. Zeroed memory is
 * neutral. The order matters only to whether a result near a bound is undefined.
 */
int flow_combine(const struct gsock_flow_program *program,
		 struct gsock_flow_value *into,
		 const struct gsock_flow_value *from);
/* Replace @shared, @nshared values, by the initial values. */
int flow_initial(const struct gsock_flow_program *program,
		 struct gsock_flow_value *shared);
/*
 * Assign all of @shared at once, from their old values and the combined @operands. A flow
 * whose new value would be undefined keeps its value. @stuck, unless NULL, receives such
 * a flow or NULL.
 */
int flow_assign(const struct gsock_flow_program *program,
		struct gsock_flow_value *shared,
		const struct gsock_flow_value *operands,
		const struct flow **stuck);
/*
 * Return whether the @invariant is violated at @members[@self]. Its aggregates range
 * over the @n @members at this instant.
 */
bool flow_violates(const struct flow *invariant,
		   const struct flow_state *const *members, unsigned int n,
		   unsigned int self);

#endif /* FLOW_PROGRAM_H */
