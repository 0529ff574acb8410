// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The entry points of the compiler, its memory and errors, and the hash of a
 * program.
 *
 * The hash goes into the type tag of the group, so that members whose programs
 * would misread each other's rounds cannot meet.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include "lang/compiler.h"

#define NOWHERE ((struct flow_place){})

#define FNV_OFFSET_BASIS 0xcbf29ce484222325
#define FNV_PRIME 0x100000001b3

/* One allocation of flow_alloc(). */
struct flow_block {
	struct flow_block *next;
	max_align_t data[];
};

void flow_fail(struct flow_compiler *c, struct flow_place place,
	       const char *fmt, ...)
{
	struct gsock_flow_error *e = c->error;
	char text[sizeof(e->message) + sizeof(e->remedy)], *remedy = text;
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);

	/* Split the text at its newline. Zeroing @e terminates both copies. */
	strsep(&remedy, "\n");
	*e = (struct gsock_flow_error){ place.line, place.column };
	memcpy(e->message, text, strnlen(text, sizeof(e->message) - 1));
	if (remedy)
		memcpy(e->remedy, remedy,
		       strnlen(remedy, sizeof(e->remedy) - 1));

	if (!c->err)
		c->err = -EINVAL;
	longjmp(c->escape, 1);
}

void *flow_alloc(struct flow_compiler *c, size_t size)
{
	struct flow_block *b;

	c->allocated += size;
	if (c->allocated > FLOW_MEMORY_MAX)
		flow_fail(c, NOWHERE, "the text needs more than %d MiB",
			  FLOW_MEMORY_MAX >> 20);

	b = calloc(1, sizeof(*b) + size);
	if (!b) {
		c->err = -ENOMEM;
		flow_fail(c, NOWHERE, "out of memory");
	}

	b->next = c->memory;
	c->memory = b;
	return b->data;
}

static void free_blocks(struct flow_block *b)
{
	struct flow_block *next;

	for (; b; b = next) {
		next = b->next;
		free(b);
	}
}

/* ---- the hash ---- */

/* Add the eight bytes of @num to an FNV-1a hash, the lowest first. */
static void mix(uint64_t *hash, uint64_t num)
{
	for (int shift = 0; shift < 64; shift += 8)
		*hash = (*hash ^ (uint8_t)(num >> shift)) * FNV_PRIME;
}

static void mix_value(uint64_t *hash, const struct gsock_flow_value *v)
{
	size_t i;

	mix(hash, v->type);
	mix(hash, v->type == GSOCK_FLOW_SET ? v->count : v->num);
	for (i = 0; i < v->count; i++) {
		mix(hash, v->ranges[i].first);
		mix(hash, v->ranges[i].last);
	}
}

static void mix_expr(uint64_t *hash, const struct flow_expr *e)
{
	/* Zero stands for a missing operand, so the operators count from 1. */
	if (!e) {
		mix(hash, 0);
		return;
	}

	mix(hash, (e->op + 1) << 8 | e->fold);
	if (e->value)
		mix_value(hash, e->value);
	if (e->flow)
		mix(hash, e->flow->index);

	/* The guard of an aggregate is that of its flow. */
	if (e->op != FLOW_OP_AGGREGATE)
		mix_expr(hash, e->a);
	mix_expr(hash, e->b);
}

static uint64_t hash_of(const struct gsock_flow_program *p)
{
	uint64_t hash = FNV_OFFSET_BASIS;
	const struct flow *f;

	for (unsigned int i = 0; i < p->nflows; i++) {
		f = p->flows[i];

		/* Only the names of the inputs and outputs count. */
		if (i < p->nports)
			for (const char *name = f->port.name; *name; name++)
				mix(&hash, *name);

		mix(&hash, f->level << 24 | f->slot << 16 | f->kind << 8 |
				   f->port.qualifier << 4 | f->port.type);
		mix_value(&hash, &f->initial);
		mix_expr(&hash, f->guard);
		mix_expr(&hash, f->expr);
	}

	/* The order of the assignments determines the order of the operands. */
	for (f = p->first; f; f = f->next)
		if (f->kind != FLOW_INVARIANT)
			mix(&hash, f->index);
	return hash;
}

/* ---- programs ---- */

static struct gsock_flow_program *
compile_object(struct flow_compiler *c, const struct flow_syntax *object,
	       unsigned int levels, bool prove)
{
	struct gsock_flow_program *p = flow_expand(c, object, levels);

	if (prove)
		flow_prove(c, p);
	return p;
}

/*
 * Check all objects of the text. Return the program of the object @name, which may also
 * be one of the standard library, or for no @name, that of the last object.
 */
static struct gsock_flow_program *choose(struct flow_compiler *c,
					 const char *name, bool prove)
{
	struct gsock_flow_program *chosen = NULL, *p;
	const struct flow_syntax *o;

	for (o = c->objects; o; o = o->next) {
		if (flow_find_object(c->objects, o->text) != o)
			flow_fail(c, o->place,
				  "there already is an object '%s'", o->text);
		p = compile_object(c, o, 1, prove);

		/* One level shows only what follows "else", and two show all of the text. */
		if (p->own_parent)
			compile_object(c, o, 2, prove);
		if (!name || !strcmp(name, o->text))
			chosen = p;
	}
	if (chosen)
		return chosen;

	if (!name)
		flow_fail(c, NOWHERE, "the text has no object");
	return compile_object(c, flow_library_object(c, name, NOWHERE), 1,
			      prove);
}

/* Return the program of the object @name for @levels. The text has been checked before. */
static struct gsock_flow_program *
nest(struct flow_compiler *c, const char *name, unsigned int levels, bool prove)
{
	const struct flow_syntax *o = flow_find_object(c->objects, name);

	if (!o)
		o = flow_library_object(c, name, NOWHERE);
	return compile_object(c, o, levels, prove);
}

/* An application sets the inputs of the outermost object, so they cannot be "same". */
static void check_inputs(struct flow_compiler *c,
			 const struct gsock_flow_program *p)
{
	/* The inputs come first, and at least one output follows them. */
	for (unsigned int i = 0; p->flows[i]->kind == FLOW_INPUT; i++) {
		const struct flow *input = p->flows[i];

		if (input->port.qualifier & GSOCK_FLOW_SAME)
			flow_fail(
				c, input->place,
				"nothing makes the input '%s' equal at all "
				"members\n"
				"remove '%s', or embed '%s' in another object",
				input->port.name,
				flow_qualifier_name(input->port.qualifier),
				p->name);
	}
}

/*
 * Return NULL after an error. This is a function of its own because longjmp() leaves the
 * local variables of the caller of setjmp() undefined, and @c must survive.
 */
static struct gsock_flow_program *compile(struct flow_compiler *c,
					  const char *text, size_t len,
					  const char *object,
					  unsigned int levels, bool prove)
{
	struct gsock_flow_program *p;

	if (setjmp(c->escape))
		return NULL;
	if (len > GSOCK_FLOW_TEXT_MAX)
		flow_fail(c, NOWHERE, "the text is longer than %d bytes",
			  GSOCK_FLOW_TEXT_MAX);

	c->library = flow_parse_library(c);
	c->objects = flow_parse(c, text, len);
	p = levels > 1 ? nest(c, object, levels, prove) :
			 choose(c, object, prove);
	check_inputs(c, p);

	/* The program takes over all memory of the compilation, so this comes last. */
	p->text = memcpy(flow_alloc(c, len + 1), text, len);
	p->len = len;
	p->hash = hash_of(p);
	p->memory = c->memory;
	return p;
}

int flow_compile(const char *text, size_t len, const char *object, bool prove,
		 struct gsock_flow_program **program,
		 struct gsock_flow_error *error)
{
	struct flow_compiler c = { .error = error };

	*program = compile(&c, text, len, object, 1, prove);
	if (!*program)
		free_blocks(c.memory);
	return c.err;
}

int flow_nest(const struct gsock_flow_program *program, unsigned int levels,
	      bool prove, struct gsock_flow_program **nested,
	      struct gsock_flow_error *error)
{
	struct flow_compiler c = { .error = error };

	*nested = compile(&c, program->text, program->len, program->name,
			  levels, prove);
	if (!*nested)
		free_blocks(c.memory);
	return c.err;
}

int gsock_flow_compile(const char *text, const char *object,
		       struct gsock_flow_program **program,
		       struct gsock_flow_error *error)
{
	return flow_compile(text, strlen(text), object, true, program, error);
}

void gsock_flow_program_free(struct gsock_flow_program *program)
{
	if (program)
		free_blocks(program->memory);
}

const struct gsock_flow_port *
gsock_flow_program_port(const struct gsock_flow_program *program,
			unsigned int index)
{
	return index < program->nports ? &program->flows[index]->port : NULL;
}

const struct flow *flow_find(const struct gsock_flow_program *program,
			     const char *name, bool output)
{
	unsigned int i;

	for (i = 0; i < program->nports; i++)
		if (program->flows[i]->port.output == output &&
		    !strcmp(program->flows[i]->port.name, name))
			return program->flows[i];
	return NULL;
}

const char *flow_type_name(enum gsock_flow_type type)
{
	static const char *const names[] = { "", "bool", "int", "set" };

	return names[type];
}

const char *flow_qualifier_name(unsigned int qualifier)
{
	static const char *const names[] = { "", "same", "up", "s-up" };

	return names[qualifier];
}

/* ---- constants ---- */

static void parse_value(struct flow_compiler *c, const char *text,
			struct gsock_flow_value *value)
{
	const struct flow_syntax *constant;

	if (setjmp(c->escape))
		return;

	constant = flow_parse_constant(c, text);
	c->err = flow_store(value, flow_copy(&constant->value));
	if (c->err)
		flow_fail(c, NOWHERE, "out of memory");
}

int gsock_flow_value_parse(const char *text, struct gsock_flow_value *value,
			   struct gsock_flow_error *error)
{
	struct flow_compiler c = { .error = error };

	*value = FLOW_VALUE(NONE, 0);
	parse_value(&c, text, value);
	free_blocks(c.memory);
	return c.err;
}
