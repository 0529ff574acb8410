/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The grammar of gsock-flow(7). Each token is already a node; the rules link them. */
%require "3.6"
%define api.prefix {flow_yy}
%define api.pure full
%define api.value.type {struct flow_syntax *}
%define parse.error custom
%define parse.lac full
%param {struct flow_compiler *c} {void *scanner}
%parse-param {struct flow_syntax **result}

/* Bison counts errors in a variable that nothing reads, of which Clang warns. */
%initial-action { (void)yynerrs; }

%code top {
#include "lang/compiler.h"

/* The stack never grows, so the parser allocates nothing. */
#define YYINITDEPTH (5 * FLOW_DEPTH_MAX)
#define YYMAXDEPTH YYINITDEPTH
}

%code {
static int flow_yylex(struct flow_syntax **token, struct flow_compiler *c,
		      void *scanner);

/* Syntax errors have their own function, so the stack is full. */
static void flow_yyerror(struct flow_compiler *c, void *scanner,
			 struct flow_syntax **result, const char *text)
{
	flow_fail(c, c->token->place, "the text is nested too deeply");
}

static struct flow_syntax *node(struct flow_syntax *token,
				enum flow_syntax_kind kind,
				struct flow_syntax *a, struct flow_syntax *b)
{
	token->kind = kind;
	token->a = a;
	token->b = b;
	return token;
}

#define NODE(token, kind, a, b) node(token, FLOW_SYNTAX_##kind, a, b)

static struct flow_syntax *append(struct flow_syntax *list,
				  struct flow_syntax *item)
{
	if (!list)
		return item;

	if (list->last)
		list->last->next = item;
	else
		list->next = item;
	list->last = item;
	return list;
}

/* Make the @token of an aggregate the operator of "min(A, B)" or "max(A, B)". */
static void min_or_max(struct flow_compiler *c, struct flow_syntax *token,
		       struct flow_syntax *first, struct flow_syntax *others)
{
	if (token->fold != FLOW_OP_MIN && token->fold != FLOW_OP_MAX)
		flow_fail(c, token->place,
			  "'%s' is an aggregate, and has one operand\n"
			  "combine two values with an operator, such as '+', 'and' or '|'",
			  token->text);
	if (others->next)
		flow_fail(c, token->place,
			  "'%1$s' has at most two operands\nwrite '%1$s(A, %1$s(B, C))'",
			  token->text);

	token->op = token->fold;
	NODE(token, OPERATOR, first, others);
}

/* Give @token the value of @digits; @token is @digits or a minus sign. */
static struct flow_syntax *integer(struct flow_compiler *c,
				   struct flow_syntax *token,
				   const struct flow_syntax *digits)
{
	uint64_t num = strtoull(digits->text, NULL, 10);
	bool negative = token != digits;
	uint64_t max = negative ? (uint64_t)INT64_MAX + 1 : INT64_MAX;

	if (num > max)
		flow_fail(c, token->place, "the integer does not fit into 64 bits");

	token->op = FLOW_OP_CONSTANT;
	token->value = FLOW_VALUE(INT, negative ? -num : num);
	return token;
}

/* Give @token the value of a list of integers, whose @b is the end of a range. */
static void set(struct flow_compiler *c, struct flow_syntax *token,
		const struct flow_syntax *list)
{
	struct gsock_flow_value *v = &token->value;
	const struct flow_syntax *s;
	struct gsock_flow_range *r;

	v->type = GSOCK_FLOW_SET;
	for (s = list; s; s = s->next)
		v->count++;
	v->ranges = flow_alloc(c, v->count * sizeof(*r));

	for (s = list, r = v->ranges; s; s = s->next, r++) {
		r->first = s->value.num;
		r->last = s->b ? s->b->value.num : r->first;
		if (r->first > r->last)
			flow_fail(c, s->place, "the range ends before it begins");
	}

	v->count = flow_normalize(v->ranges, v->count);
	if (v->count > GSOCK_FLOW_RANGES_MAX)
		flow_fail(c, token->place, "a set has at most %d ranges",
			  GSOCK_FLOW_RANGES_MAX);
}
}

/* A syntax error names the first of these tokens that could have come next. */
%token LITERAL "a value"
%token NUMBER "a number"
%token WHERE "a statement or '}'"
%token TYPE "'bool', 'int' or 'set'"
%token THEN "'then'"
%token ELSE "'else'"
%token ';' ')' '}' '{' '(' ':'
%token ASSIGN "':='"
%token NAME "a name"
%token OBJECT "'object'"

%token INVARIANT PARENT ID QUALIFIER AGGREGATE FRESH NOT IF DOTS
%token START_PROGRAM START_CONSTANT
%left OR
%left AND
%nonassoc COMPARE CONVERSE
%left PLUS '-'
%left TIMES

%%

start	: START_PROGRAM objects		{ *result = $2; }
	| START_CONSTANT constant	{ *result = $2; }
	;

objects	: %empty			{ $$ = NULL; }
	| objects OBJECT NAME '(' inputs ')' ':' params block {
		$$ = append($1, NODE($3, OBJECT, $5, $8));
		$3->body = $9;
	}
	;

inputs	: %empty			{ $$ = NULL; }
	| params
	;

params	: param
	| params ',' param		{ $$ = append($1, $3); }
	;

param	: TYPE NAME			{ $$ = NODE($2, DECLARE, NULL, NULL); $$->type = $1->type; }
	| QUALIFIER TYPE NAME {
		$$ = NODE($3, DECLARE, NULL, NULL);
		$$->qualifier = $1->qualifier;
		$$->type = $2->type;
	}
	;

block	: '{' stmts '}'			{ NODE($1, BLOCK, $2, NULL); }
	;

stmts	: %empty			{ $$ = NULL; }
	| stmts stmt			{ $$ = append($1, $2); }
	;

	/* expand.c requires a constant here, and can explain that. */
stmt	: param ASSIGN expr ';'		{ $1->a = $3; }
	| param ';'
	| names ASSIGN expr ';'		{ $$ = NODE($2, ASSIGN, $1, $3); }
	| names ASSIGN PARENT call ELSE args ';' {
		$$ = NODE($2, ASSIGN, $1, NODE($3, PARENT, $4, $6));
	}
	| names ASSIGN PARENT call ';' {
		flow_fail(c, $3->place,
			  "the topmost group has no parent, so the expansion cannot end there\n"
			  "add the value for that group: 'parent %s(...) else VALUE'",
			  $4->text);
	}
	| WHERE '(' expr ')' stmt	{ NODE($1, WHERE, $3, $5); }
	| INVARIANT expr ';'		{ NODE($1, INVARIANT, $2, NULL); }
	| block
	;

names	: NAME
	| names ',' NAME		{ $$ = append($1, $3); }
	;

expr	: IF expr THEN expr ELSE expr	{ NODE($1, OPERATOR, $2, NODE($5, OPERATOR, $4, $6)); }
	| binary
	;

binary	: binary OR binary		{ $$ = NODE($2, OPERATOR, $1, $3); }
	| binary AND binary		{ $$ = NODE($2, OPERATOR, $1, $3); }
	| binary COMPARE binary		{ $$ = NODE($2, OPERATOR, $1, $3); }
	| binary CONVERSE binary	{ $$ = NODE($2, OPERATOR, $3, $1); }
	| binary PLUS binary		{ $$ = NODE($2, OPERATOR, $1, $3); }
	| binary '-' binary		{ $$ = NODE($2, OPERATOR, $1, $3); }
	| binary TIMES binary		{ $$ = NODE($2, OPERATOR, $1, $3); }
	| unary
	;

unary	: AGGREGATE unary		{ $1->op = FLOW_OP_AGGREGATE; $1->b = $2; }
	| AGGREGATE '(' expr ',' args ')' { min_or_max(c, $1, $3, $5); }
	| NOT unary			{ $1->a = $2; }
	| FRESH NAME			{ $1->a = $2; }
	| call
	| '(' expr ')'			{ $$ = $2; }
	| NAME
	| ID
	| constant
	;

call	: NAME '(' args ')'		{ NODE($1, EMBED, $3, NULL); }
	| NAME '(' ')'			{ NODE($1, EMBED, NULL, NULL); }
	;

args	: expr
	| args ',' expr			{ $$ = append($1, $3); }
	;

constant: '{' ranges '}'		{ set(c, $1, $2); }
	| '{' '}'			{ set(c, $1, NULL); }
	| integer
	| LITERAL
	;

ranges	: range
	| ranges ',' range		{ $$ = append($1, $3); }
	;

range	: integer
	| integer DOTS integer		{ $1->b = $3; }
	;

integer	: NUMBER			{ integer(c, $1, $1); }
	| '-' NUMBER			{ integer(c, $1, $2); }
	;

%%

#include "lexer.inc"

/* The files of tools/toolkit/experimental/flow/std. */
static const unsigned char library[] = {
#include "std.inc"
};

static int flow_yylex(struct flow_syntax **token, struct flow_compiler *c,
		      void *scanner)
{
	int kind = c->start ?: next_token(scanner);

	c->start = 0;
	*token = c->token;
	return kind;
}

static bool expects(const yysymbol_kind_t *tokens, int count, yysymbol_kind_t kind)
{
	for (int i = 0; i < count; i++)
		if (tokens[i] == kind)
			return true;
	return false;
}

/*
 * Choose which of the @count possible @tokens an error names. They are in the order of
 * their declarations, and the first is preferred. @text is what came instead.
 */
static yysymbol_kind_t best_expected(const yysymbol_kind_t *tokens, int count,
				     const char *text)
{
	/* Where ':=' may follow, a '=' was meant to be that. */
	if (!strcmp(text, "=") && expects(tokens, count, YYSYMBOL_ASSIGN))
		return YYSYMBOL_ASSIGN;

	for (int i = 0; i < count; i++)
		if (tokens[i] != YYSYMBOL_YYEOF)
			return tokens[i];
	return YYSYMBOL_YYEOF;
}

static int yyreport_syntax_error(const yypcontext_t *context,
				 struct flow_compiler *c, void *scanner,
				 struct flow_syntax **result)
{
	struct flow_place place = c->token->place;
	const char *text = c->token->text, *expected;
	yysymbol_kind_t tokens[YYNTOKENS];
	int count = yypcontext_expected_tokens(context, tokens, YYNTOKENS);
	yysymbol_kind_t best = best_expected(tokens, count, text);
	bool is_if = !strcmp(text, "if");
	bool is_word = *text >= 'a' && *text <= 'z';

	/* Some mistakes are common enough to have a remedy. */
	if (best == YYSYMBOL_WHERE && (is_if || !strcmp(text, "else")))
		flow_fail(c, place,
			  "there is no '%s' statement\n"
			  "write 'where (CONDITION) STATEMENT', or "
			  "'x := if CONDITION then A else B;'", text);
	if (is_if && expects(tokens, count, YYSYMBOL_AGGREGATE))
		flow_fail(c, place,
			  "a conditional expression that is an operand needs parentheses\n"
			  "write '(if CONDITION then A else B)'");
	if (!strcmp(text, "parent") && expects(tokens, count, YYSYMBOL_AGGREGATE))
		flow_fail(c, place,
			  "'parent' cannot be an operand\n"
			  "assign it to a flow: 'x := parent OBJECT(...) else VALUE;'");
	if (best == YYSYMBOL_NAME && is_word)
		flow_fail(c, place, "'%s' is a reserved word\nchoose another name", text);

	expected = best == YYSYMBOL_YYEOF ? "the end" : yysymbol_name(best);
	if (!*text)
		flow_fail(c, place, "expected %s at the end", expected);
	flow_fail(c, place, "expected %s before '%.*s'", expected, FLOW_NAME_MAX, text);
}

static struct flow_syntax *parse(struct flow_compiler *c, int start,
				 const char *text, size_t len, bool places)
{
	struct flow_syntax *result = NULL;
	yyscan_t scanner;

	c->start = start;
	c->token = NULL;
	c->place = places ? (struct flow_place){ 1, 1 } : (struct flow_place){};

	flow_yylex_init_extra(c, &scanner);
	flow_yy_scan_bytes(text, len, scanner);
	flow_yyparse(c, scanner, &result);
	return result;
}

struct flow_syntax *flow_parse(struct flow_compiler *c, const char *text,
			       size_t len)
{
	return parse(c, START_PROGRAM, text, len, true);
}

struct flow_syntax *flow_parse_library(struct flow_compiler *c)
{
	return parse(c, START_PROGRAM, (const char *)library, sizeof(library),
		     false);
}

struct flow_syntax *flow_parse_constant(struct flow_compiler *c,
					const char *text)
{
	/* flow_alloc() refuses a text that is cut off here. */
	return parse(c, START_CONSTANT, text, strnlen(text, FLOW_MEMORY_MAX),
		     true);
}
