/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The tokens of gsock-flow(7). parser.y includes the output of flex. */
%option reentrant prefix="flow_yy" extra-type="struct flow_compiler *"
%option 8bit nodefault never-interactive warn
%option noyywrap noinput nounput noyyalloc noyyrealloc noyyfree

%{
#define YY_DECL static int next_token(yyscan_t yyscanner)
#define YY_USER_ACTION advance(yyextra, yytext, yyleng);
#define YY_FATAL_ERROR(text)                                             \
	((void)yy_fatal_error, flow_fail(flow_yyget_extra(yyscanner),    \
					 (struct flow_place){}, "%s", text))

#define THIS (yyextra->token)
#define TOKEN(token, ...) return (__VA_ARGS__), (token)
#define OPERATOR(token, name) TOKEN(token, THIS->op = FLOW_OP_##name)
#define FOLD(name, of) \
	TOKEN(AGGREGATE, THIS->fold = FLOW_OP_##name, THIS->type = GSOCK_FLOW_##of)
#define FAIL(...) flow_fail(yyextra, THIS->place, __VA_ARGS__)

/* Make @text the current token, and move past it. The library has no places. */
static void advance(struct flow_compiler *c, const char *text, size_t len)
{
	c->token = flow_alloc(c, sizeof(*c->token) + len + 1);
	c->token->place = c->place;
	memcpy(c->token->text, text, len);
	if (!c->place.line)
		return;

	for (size_t i = 0; i < len; i++) {
		bool utf8_continuation = (text[i] & 0xc0) == 0x80;

		if (text[i] == '\n')
			c->place = (struct flow_place){ c->place.line + 1, 1 };
		else if (!utf8_continuation)
			c->place.column++;
	}
}
%}

%%

[ \t\r\n]+|("#"|"//").*	;

object		return OBJECT;
where		return WHERE;
invariant	return INVARIANT;
parent		return PARENT;
id		TOKEN(ID, THIS->kind = FLOW_SYNTAX_ID);
same		TOKEN(QUALIFIER, THIS->qualifier = GSOCK_FLOW_SAME);
up		TOKEN(QUALIFIER, THIS->qualifier = GSOCK_FLOW_UP);
s-up/[^A-Za-z0-9_] TOKEN(QUALIFIER, THIS->qualifier = GSOCK_FLOW_SAME | GSOCK_FLOW_UP);
bool		TOKEN(TYPE, THIS->type = GSOCK_FLOW_BOOL);
int		TOKEN(TYPE, THIS->type = GSOCK_FLOW_INT);
set		TOKEN(TYPE, THIS->type = GSOCK_FLOW_SET);

true		TOKEN(LITERAL, THIS->value = FLOW_VALUE(BOOL, 1));
false		TOKEN(LITERAL, THIS->value = FLOW_VALUE(BOOL, 0));
"∅"		TOKEN(LITERAL, THIS->value = FLOW_VALUE(SET, 0));
[0-9]+		return NUMBER;

min		FOLD(MIN, INT);
max		FOLD(MAX, INT);
sum		FOLD(ADD, INT);
all		FOLD(AND, BOOL);
any		FOLD(OR, BOOL);
union		FOLD(UNION, SET);
inter		FOLD(INTER, SET);

fresh		OPERATOR(FRESH, FRESH);
if		OPERATOR(IF, IF);
then		return THEN;
else		OPERATOR(ELSE, BRANCHES);
not|"¬"		OPERATOR(NOT, NOT);
or|"∨"		OPERATOR(OR, OR);
and|"∧"		OPERATOR(AND, AND);
"="		OPERATOR(COMPARE, EQ);
"!="|"≠"	OPERATOR(COMPARE, NE);
"<"|"⊂"		OPERATOR(COMPARE, LT);
"<="|"≤"|"⊆"	OPERATOR(COMPARE, LE);
">"|"⊃"		OPERATOR(CONVERSE, LT);
">="|"≥"|"⊇"	OPERATOR(CONVERSE, LE);
"+"		OPERATOR(PLUS, ADD);
"-"		OPERATOR('-', SUB);
"|"|"∪"		OPERATOR(PLUS, UNION);
"*"		OPERATOR(TIMES, MUL);
"/"		OPERATOR(TIMES, DIV);
"%"		OPERATOR(TIMES, MOD);
"&"|"∩"		OPERATOR(TIMES, INTER);

"/*"		FAIL("a comment begins with '#' or '//'");

":="		return ASSIGN;
".."		return DOTS;
[(){}:;,]	return *yytext;

[A-Za-z_][A-Za-z0-9_]* {
	if (yyleng > FLOW_NAME_MAX)
		FAIL("a name has at most %d characters", FLOW_NAME_MAX);
	OPERATOR(NAME, NAME);
}

"=="|"&&"|"||"|"!" FAIL("there is no operator '%s'\nwrite '=', 'and', 'or' or 'not'", yytext);
"?"		FAIL("there is no operator '?'\nwrite 'if CONDITION then A else B'");
[!-~]		FAIL("stray '%s'", yytext);
.		FAIL("stray byte 0x%02x", (uint8_t)*yytext);
<<EOF>> {
	/* An error at the end belongs to the last line that has something on it. */
	if (THIS && strchr(" \t\r\n", *THIS->text))
		yyextra->place = THIS->place;
	TOKEN(0, advance(yyextra, "", 0));
}

%%

void *flow_yyalloc(yy_size_t size, yyscan_t scanner)
{
	return flow_alloc(flow_yyget_extra(scanner), size);
}

/* Only a stack of buffers, or input from a file, would need this. */
void *flow_yyrealloc(void *old, yy_size_t size, yyscan_t scanner)
{
	return NULL;
}

void flow_yyfree(void *old, yyscan_t scanner)
{
}
