/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * What the passes of the compiler share: parser.y builds a syntax tree, expand.c turns
 * an object into a program, and prove.c proves its qualifiers.
 *
 * The first error ends the compilation by longjmp(). This leaks nothing, since all
 * memory, including that of the lexer, comes from flow_alloc().
 */
#ifndef FLOW_COMPILER_H
#define FLOW_COMPILER_H

#include <setjmp.h>
#include "lang/program.h"

#define FLOW_NAME_MAX 63
/* Bytes that one compilation may allocate. This also bounds its time. */
#define FLOW_MEMORY_MAX (16 << 20)

/* The comments name the children of a node. */
enum flow_syntax_kind {
	FLOW_SYNTAX_OPERATOR, /* @a, @b: the operands of @op */
	FLOW_SYNTAX_ID,
	FLOW_SYNTAX_EMBED, /* @a: the arguments */
	FLOW_SYNTAX_PARENT, /* @a: an embedding; @b: the values after "else" */
	FLOW_SYNTAX_DECLARE, /* @a: the initial value, or NULL */
	FLOW_SYNTAX_ASSIGN, /* @a: the names; @b: the expression */
	FLOW_SYNTAX_WHERE, /* @a: the condition; @b: the statement */
	FLOW_SYNTAX_BLOCK, /* @a: the statements */
	FLOW_SYNTAX_INVARIANT, /* @a: the condition */
	FLOW_SYNTAX_OBJECT, /* @a: the inputs; @b: the outputs; @body */
};

/**
 * struct flow_syntax - a token, which the parser makes a node of the syntax tree
 * @kind: what the node is
 * @place: its line is 0 in the standard library
 * @op: of an operator
 * @fold: of an aggregate
 * @type: of a declaration or an aggregate
 * @qualifier: of a declaration
 * @value: of a constant
 * @a: see enum flow_syntax_kind
 * @b: likewise
 * @body: likewise
 * @next: the next node of a list
 * @last: in the first node of a list, its last node; NULL if that is the first
 * @text: the token as it was written
 */
struct flow_syntax {
	enum flow_syntax_kind kind;
	struct flow_place place;
	enum flow_op op;
	enum flow_op fold;
	uint8_t type;
	uint8_t qualifier;
	struct gsock_flow_value value;
	struct flow_syntax *a;
	struct flow_syntax *b;
	struct flow_syntax *body;
	struct flow_syntax *next;
	struct flow_syntax *last;
	char text[];
};

/**
 * struct flow_compiler - one compilation
 * @escape: where an error continues
 * @error: receives the error
 * @err: -EINVAL or -ENOMEM after an error
 * @memory: all allocations
 * @allocated: their bytes
 * @place: where the lexer is
 * @token: the last token
 * @start: a token that precedes the text and selects the grammar, or 0
 * @objects: the objects of the user's text
 * @library: the objects of the standard library
 */
struct flow_compiler {
	jmp_buf escape;
	struct gsock_flow_error *error;
	int err;
	struct flow_block *memory;
	size_t allocated;
	struct flow_place place;
	struct flow_syntax *token;
	int start;
	const struct flow_syntax *objects;
	const struct flow_syntax *library;
};

/* Return whether @op is logical or a comparison, and so treats no value as false. */
static inline bool flow_tests(enum flow_op op)
{
	return op >= FLOW_OP_WHERE && op <= FLOW_OP_LE;
}

/* Return zeroed memory, or end the compilation. */
void *flow_alloc(struct flow_compiler *c, size_t size);
/* End the compilation. A newline in @fmt separates the condition from the remedy. */
__attribute__((noreturn, format(printf, 3, 4))) void
flow_fail(struct flow_compiler *c, struct flow_place place, const char *fmt,
	  ...);

/* Return the list of objects of a text, or of the standard library. */
struct flow_syntax *flow_parse(struct flow_compiler *c, const char *text,
			       size_t len);
struct flow_syntax *flow_parse_library(struct flow_compiler *c);
struct flow_syntax *flow_parse_constant(struct flow_compiler *c,
					const char *text);

/* Return the first of @objects that is called @name, or NULL. */
const struct flow_syntax *flow_find_object(const struct flow_syntax *objects,
					   const char *name);
/* Return the object @name of the standard library, or fail at @place. */
const struct flow_syntax *flow_library_object(struct flow_compiler *c,
					      const char *name,
					      struct flow_place place);
/* Check names and types, and copy the embedded objects in, for a name of @levels parts. */
struct gsock_flow_program *flow_expand(struct flow_compiler *c,
				       const struct flow_syntax *object,
				       unsigned int levels);
/* Prove the qualifiers of @p, assuming those of its inputs. */
void flow_prove(struct flow_compiler *c, const struct gsock_flow_program *p);

#endif /* FLOW_COMPILER_H */
