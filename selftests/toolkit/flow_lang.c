// SPDX-License-Identifier: GPL-2.0
/* The compiler of the flow language: errors, limits, hashes, evaluation and range sets. */
#include <stdio.h>
#include "lang/program.h"
#include "sim.h"

#define PORTS "object o(bool b, int i, set s) : int x "

static void run_body(struct sim_proc *p)
{
	((void (*)(void))p->arg)();
}

/* The simulator finds leaks only in a process. */
static void in_process(void (*body)(void))
{
	struct sim_proc *p;

	sim_cluster(1);
	p = sim_spawn(sim_node(0), "compiler", run_body, body);
	SIM_AWAIT(p->starts && !p->alive, 1000);
}

/* Define a test that has no chance in it, and so skips most seeds. */
#define ONCE(name)                               \
	static void name##_body(void);           \
	SIM_SCENARIO(lang, name)                 \
	{                                        \
		if (sim->seed % 100 == 1)        \
			in_process(name##_body); \
	}                                        \
	static void name##_body(void)

static struct gsock_flow_program *compile(const char *text, const char *object)
{
	struct gsock_flow_program *p;
	struct gsock_flow_error e;

	if (gsock_flow_compile(text, object, &p, &e))
		sim_fail("%u:%u: %s: %.200s", e.line, e.column, e.message,
			 text);
	return p;
}

static uint64_t hash(const char *text, const char *object)
{
	struct gsock_flow_program *p = compile(text, object);
	uint64_t result = p->hash;

	gsock_flow_program_free(p);
	return result;
}

static struct gsock_flow_value value(const char *text)
{
	struct gsock_flow_value v;
	struct gsock_flow_error e;

	if (gsock_flow_value_parse(text, &v, &e))
		sim_fail("%.200s: %s", text, e.message);
	return v;
}

static void is(const struct gsock_flow_value *v, const char *expected,
	       const char *context)
{
	char *text = gsock_flow_value_format(v);

	if (strcmp(text, expected))
		sim_fail("%s: %.99s instead of %s", context, text, expected);
	free(text);
}

static struct gsock_flow_error refused(const char *text, const char *message)
{
	struct gsock_flow_program *p;
	struct gsock_flow_error e = {};

	if (gsock_flow_compile(text, NULL, &p, &e) != -EINVAL ||
	    !strstr(e.message, message))
		sim_fail("%.200s: '%s' instead of '%s'", text, e.message,
			 message);
	return e;
}

/* ---- the compiler ---- */

/* These texts are the specification of the standard library. */
ONCE(library)
{
	static const char *const names[] = { "elect",  "lock",	 "stable",
					     "repair", "decide", "barrier",
					     "load" };
	static const char text[] =
		"object elect(up int candidate) : s-up int leader {\n"
		"  s-up int elected := 0;\n"
		"  where (fresh elected and elected <= candidate)\n"
		"    elected := min candidate;\n"
		"  leader := elected; }\n"
		"object lock(bool wants) : bool holds {\n"
		"  same int owner;  bool first;  bool granted;\n"
		"  where (wants) owner := elect(id);\n"
		"  first := wants and (owner = id);\n"
		"  granted := parent lock(any first) else true;\n"
		"  holds := first and granted;\n"
		"}\n"
		"object stable(up set received) : s-up set everywhere {\n"
		"  s-up set s := {};\n"
		"  where (fresh s and s <= received) s := inter received;\n"
		"  everywhere := parent stable(s) else s; }\n"
		"object repair(up set received) : set fetch, s-up set drop {\n"
		"  same set heard := {};\n"
		"  heard := union received;  fetch := heard - received;\n"
		"  drop := stable(received); }\n"
		"object decide(up set yes, up set no) : s-up set committed, "
		"s-up set aborted {\n"
		"  s-up set c := {};  s-up set a := {};\n"
		"  where (fresh c) { c := c | (inter yes - union no - a);  a "
		":= a | (union no - c); }\n"
		"  committed := c;  aborted := a; }\n"
		"object barrier(up int reached) : s-up int passed { passed := "
		"elect(reached); }\n"
		"object load(int mine) : same int mean, same int peak {"
		" mean := sum mine / sum 1;  peak := max mine; }\n";

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		SIM_CHECK(hash(text, names[i]) == hash("", names[i]));
	/* A user's object does not change the library. */
	SIM_CHECK(hash("object elect(int c) : int l { l := c; }", "lock") ==
		  hash("", "lock"));
}

ONCE(hash)
{
	static const char *const equal[] = {
		PORTS
		"{ int y; where (b and s <= {1..3}) y := min i; x := y; }",
		"# comment\nobject p(bool b,int i,set s):int x{int z;// more\n"
		"where((b)∧{3,1,2}⊇s){z:=min(i);}invariant z<=max i;x:=z;}",
	};
	static const char *const distinct[] = {
		PORTS "{ x := min i; }",
		PORTS "{ x := max i; }",
		PORTS "{ where (b) x := min i; }",
		PORTS "{ where (s = {1}) x := min i; }",
		PORTS "{ where (s = {1..2}) x := min i; }",
		PORTS "{ x := i - 1; }",
		PORTS "{ x := 1 - i; }",
		PORTS "{ x := i - 2; }",
		PORTS "{ x := i + 1; }",
		PORTS "{ x := i / 2; }",
		PORTS "{ x := i % 2; }",
		PORTS "{ x := min(i, 2); }",
		PORTS "{ x := max(i, 2); }",
		PORTS "{ x := if b then i else 2; }",
		PORTS "{ x := if b then i else 3; }",
		PORTS "{ x := if b then 2 else i; }",
		PORTS "{ x := if true then i else 2; }",
		PORTS "{ int k := 1; x := k; }",
		PORTS "{ int k := 2; x := k; }",
		PORTS "{ int k := 2; x := i; }",
		"object o(bool b, int i, set s) : int y { y := min i; }",
		"object o(bool b, up int i, set s) : int x { x := min i; }",
	};
	uint64_t seen[ARRAY_SIZE(distinct)];

	SIM_CHECK(hash(equal[0], NULL) == hash(equal[1], NULL));
	for (size_t i = 0; i < ARRAY_SIZE(distinct); i++) {
		seen[i] = hash(distinct[i], NULL);
		for (size_t j = 0; j < i; j++)
			SIM_CHECK(seen[i] != seen[j]);
	}
	/* Members of different releases must agree. */
	SIM_CHECK(hash("object lock(bool wants) : bool holds { same int owner;"
		       "where (wants) owner := elect(id);"
		       "holds := wants and (owner = id); }",
		       NULL) == 0xc92b2ef9043969df);
}

ONCE(errors)
{
	/* "^" marks the place of the error, and is removed. */
	static const char *const cases[][2] = {
		{ PORTS "{ x := 1 ^}", "expected ';' before '}'" },
		{ PORTS "{ x ^= 1; }", "expected ':='" },
		{ PORTS "{ x := (1 ^; }", "expected ')'" },
		{ PORTS "{ x := 1;^ ",
		  "expected a statement or '}' at the end" },
		{ PORTS "{ where (b ∧ ∅ ⊆ ^) x := 1; }", "expected a value" },
		{ PORTS "{ where (1 < i ^< 3) x := 1; }",
		  "expected ')' before '<'" },
		{ "object o(^float f) : int x {}", "expected 'bool', 'int'" },
		{ PORTS "{ x := -^i; }", "expected a number" },
		{ PORTS "{ ^if (b) x := 1; }", "there is no 'if' statement" },
		{ PORTS "{ where (b) x := 1; ^else x := 2; }",
		  "no 'else' statement" },
		{ PORTS "{ x := b ^? 1 : 2; }", "no operator '?'" },
		{ PORTS "{ x := if b ^1 else 2; }",
		  "expected 'then' before '1'" },
		{ PORTS "{ x := if b then 1^; }",
		  "expected 'else' before ';'" },
		{ PORTS "{ x := 1 + ^if b then 1 else 2; }",
		  "needs parentheses" },
		{ PORTS "{ x := sum ^if b then 1 else 2; }",
		  "needs parentheses" },
		{ PORTS "{ int ^then; }", "'then' is a reserved word" },
		{ PORTS "{ int ^if; }", "'if' is a reserved word" },
		{ PORTS "{ x := ^if i then 1 else 2; }",
		  "'if' needs the type bool, not int" },
		{ PORTS "{ x := if b then 1 ^else s; }",
		  "one type, not int and set" },
		{ PORTS "{ ^x := if b then s else s; }",
		  "needs the type int, not set" },
		{ PORTS "{ x := if ^b then max i else 0; }",
		  "outside its aggregates" },
		{ PORTS "{ x := if any b then 0 else ^i; }",
		  "outside its aggregates" },
		{ PORTS "{ x := max(^i, max i); }", "outside its aggregates" },
		{ PORTS "{ x := ^min(i, s); }",
		  "'min' needs the type int, not set" },
		{ PORTS "{ x := ^max(b, b); }",
		  "'max' needs the type int, not bool" },
		{ PORTS "{ x := ^max(1, 2, 3); }", "at most two operands" },
		{ PORTS "{ x := ^sum(1, 2); }", "has one operand" },
		{ PORTS "{ x := s ^% 2; }", "'%' needs the type int, not set" },
		{ "object o(up int i) : up int x { x := i ^% 2; }",
		  "may fall" },
		{ "object o(up bool b) : up int x { x := ^if b then 0 else 1; "
		  "}",
		  "may fall when the condition changes" },
		{ PORTS "{ ^/* c */ x := 1; }", "a comment begins" },
		{ PORTS "{ int ^max; }", "'max' is a reserved word" },
		{ PORTS "{ where (i ^== 1) x := 1; }", "no operator '=='" },
		{ PORTS "{ x := ^\x1b; }", "stray byte 0x1b" },
		{ PORTS "{ x := ^9223372036854775808; }", "64 bits" },
		{ PORTS "{ x := ^99999999999999999999999; }", "64 bits" },
		{ PORTS "{ set t := {1,^3..2}; }", "ends before" },
		{ PORTS "{ x := s-^upper; }", "'upper' is not declared" },
		{ PORTS "{ int ^i; }", "already declared" },
		{ PORTS "{ ^i := 1; }", "is an input, and" },
		{ PORTS "{ x := 1; ^x := 2; }", "already assigned" },
		{ "object o() : int ^x {}", "never assigned" },
		{ PORTS "{ ^x := b; }", "needs the type int, not bool" },
		{ PORTS "{ x := i ^+ s; }", "'+' needs the type int, not set" },
		{ PORTS "{ x := ^min s; }", "'min' needs the type int" },
		{ PORTS "{ ^where (i) x := 1; }", "needs the type bool" },
		{ PORTS "{ ^invariant i; }", "needs the type bool" },
		{ PORTS "{ int ^y := true; }", "needs the type int" },
		{ PORTS "{ int y := ^i; }", "must be a constant" },
		{ PORTS "{ int y := ^1; y := i; }", "cannot have an initial" },
		{ PORTS "{ x := ^x + 1; }", "before it is assigned" },
		{ PORTS "{ where (^x <= i) x := min i; }",
		  "before it has a value" },
		{ PORTS "{ x := min i + ^i; }", "outside its aggregates" },
		{ PORTS "{ x := min i + ^id; }", "outside its aggregates" },
		{ PORTS "{ bool y; y := any b and ^fresh y; x := 1; }",
		  "outside its aggregates" },
		{ PORTS "{ x := min ^max i; }", "an aggregate cannot contain" },
		{ PORTS "{ where (^any b) x := 1; }",
		  "a guard cannot contain" },
		{ PORTS "{ where (fresh ^i) x := 1; }", "needs a shared flow" },
		{ PORTS "{ x := ^nothing(i); }", "no object 'nothing'" },
		{ PORTS "{ x := ^o(b, i, s); }", "embeds itself" },
		{ "object p() : int y { y := o(); } object o() : int x { x := "
		  "^p(); }",
		  "embeds itself" },
		{ PORTS "{ x := ^parent o(any b, min i, union s); }", "cannot end" },
		{ PORTS "{ x := 1 + ^parent elect(1) else 0; }", "cannot be an operand" },
		{ PORTS "{ x := parent elect(1) else ^0, 1; }", "after 'else' is 2, not 1" },
		{ PORTS "{ x := parent elect(^i) else 0; }", "has its own 'i'" },
		{ PORTS "{ int y; where (b) y := 1; x := parent elect(^y) else 0; }",
		  "has its own 'y'" },
		{ PORTS "{ x := parent elect(^min i) else 0; }", "'elect.candidate' is up" },
		{ "object p(same int j) : int y { y := j; }" PORTS
		  "{ x := parent p(^min i) else 0; }",
		  "each group gives its own" },
		{ PORTS "{ x := ^elect(); }", "inputs of 'elect' is 1, not 0" },
		{ PORTS "{ x := ^load(i); }", "outputs of 'load' is 2, not 1" },
		{ PORTS "{ x := elect(^b); }",
		  "'candidate' needs the type int" },
		{ PORTS "{ x := elect(^i); }", "'elect.candidate' is up" },
		{ PORTS "{ s-up int y; x, y := ^load(i); }", "'y' is s-up" },
		{ PORTS "{ int y; x, y ^:= 1; }", "only an embedded object" },
		{ PORTS "{ invariant ^lock(b); }", "cannot embed" },
		{ PORTS "{ invariant ^id = 1; }", "first 'id'" },
		{ PORTS "{ x := 1; } object ^o() : int x {}",
		  "already is an object" },
		{ "object o(same int ^i) : int x { x := i; }",
		  "nothing makes" },
	};
	struct gsock_flow_error e;
	unsigned int column;
	char text[200], *at;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		sprintf(text, "# é\n\n%s", cases[i][0]);
		for (at = text + 6, column = 1; *at != '^'; at++)
			column += (*at & 0xc0) != 0x80;
		memmove(at, at + 1, strlen(at));
		e = refused(text, cases[i][1]);
		if (e.line != 3 || e.column != column)
			sim_fail("%s: the error is at %u:%u", cases[i][0],
				 e.line, e.column);
	}
	SIM_CHECK(!refused("", "no object").line);
}

/* Return @head, then @n times @unit with %1$d as a counter and %2$d as the next, and @tail. */
static char *repeat(const char *head, const char *unit, int n, const char *tail)
{
	char *text = sim_alloc(strlen(head) + (strlen(unit) + 20) * n + 20);
	char *end = stpcpy(text, head);

	for (int i = 0; i < n; i++)
		end += sprintf(end, unit, 2 * i, 2 * i + 2);
	strcpy(end, tail);
	return text;
}

ONCE(limits)
{
	refused(repeat(PORTS "{ x := ", "(", 9000, ""), "nested too deeply");
	refused(repeat(PORTS, "{", 9000, ""), "nested too deeply");
	refused(repeat(PORTS "{ x := 1", "+1", 9000, "; }"),
		"levels of nesting");
	refused(repeat(PORTS "{ x := ", "if b then 1 else ", 3000, "0; }"),
		"nested too deeply");
	refused(repeat(PORTS "{", "{}", 5000, "}"), "4096 statements");
	refused(repeat(PORTS "{", "int a%d;", 300, "}"), "256 flows");
	refused(repeat(PORTS "{", "int a%1$d; a%1$d := min i;", 65, "}"),
		"64 aggregates");
	refused(repeat(PORTS "{", "set a%1$d; a%1$d := union s;", 16, "}"),
		"30 shared flows and aggregates");
	hash(repeat(PORTS "{", "set a%1$d; a%1$d := union s;", 15, "x := 1; }"),
	     NULL);
	refused(repeat(PORTS "{ set a := {", "%d,", 2048, "-2}; }"),
		"2048 ranges");
	refused(repeat(PORTS "{ int ", "a", 64, ""), "63 characters");
	refused(repeat("", " ", GSOCK_FLOW_TEXT_MAX + 1, ""), "longer than");
	/* Each object is twice as large as the last. */
	refused(repeat("object a0() : int x { x := 1; }",
		       "object a%2$d() : int x { x := a%1$d() + a%1$d(); }", 64,
		       ""),
		"256 flows");
	refused(repeat("object a0() : int x { x := 1; }",
		       "object a%2$d() : int x { x := a%1$d(); }", 200, ""),
		"levels of nesting");
	/* Each object is within the limits, but not all of them together. */
	refused(repeat(repeat("object b() : int x { x := 1;",
			      "invariant 1 = 1;", 900, "}"),
		       "object a%d() : int x { x := b(); }", 100, ""),
		"16 MiB");
}

/* ---- evaluation ---- */

static void set_input(struct flow_state *s, const char *name, const char *text,
		      int expected)
{
	struct gsock_flow_value v = value(text);

	SIM_CHECK(flow_input(s, flow_find(s->program, name, false), &v) ==
		  expected);
	SIM_CHECK(!flow_evaluate(s, 0));
	gsock_flow_value_free(&v);
}

static void output_is(const struct flow_state *s, const char *name,
		      const char *expected)
{
	is(flow_value(s, flow_find(s->program, name, true)), expected, name);
}

ONCE(expressions)
{
	/* The input i has no value, and neither has the bool n. */
	static const char *const cases[][3] = {
		{ "int", "1 + 2 * 3 - 8 / 4 - 1", "4" },
		{ "int", "-7 / 2", "-3" },
		{ "int", "1 -1", "0" },
		{ "int", "-9223372036854775808", "-9223372036854775808" },
		{ "int", "9223372036854775807 + 1", "undefined" },
		{ "int", "-9223372036854775808 - 1", "undefined" },
		{ "int", "4294967296 * 2147483648", "undefined" },
		{ "int", "-9223372036854775808 / -1", "undefined" },
		{ "int", "1 / 0", "undefined" },
		{ "int", "1 + 17 % 5 * 2", "5" },
		{ "int", "-7 % 2", "-1" },
		{ "int", "7 % -2", "1" },
		{ "int", "1 % 0", "undefined" },
		{ "int", "-9223372036854775808 % -1", "0" },
		{ "int", "i % 2", "none" },
		{ "int", "min(3, -4) * max(1 + 1, min(5, 6))", "-20" },
		{ "int", "min(i, 1)", "none" },
		{ "int", "max(1, i)", "none" },
		{ "int", "max(1, 1 / 0)", "undefined" },
		{ "int", "if true then 1 else 2 + 3", "1" },
		{ "int", "(if true then 1 else 2) + 3", "4" },
		{ "int", "if b then 1 else if 1 < 2 then 2 else 3", "2" },
		{ "int", "if true then if b then 1 else 2 else 3", "2" },
		{ "int", "if n then 1 else 2", "2" },
		{ "int", "if true then i else 2", "none" },
		{ "int", "if true then 1 else 1 / 0", "1" },
		{ "int", "if b then 1 / 0 else 2", "2" },
		{ "int", "if 1 / 0 = 1 then 1 else 1", "undefined" },
		{ "bool", "if b then false else 1 < 2", "true" },
		{ "set", "if b then {1} else {2} | {3}", "{2..3}" },
		{ "int", "i + 1", "none" },
		{ "int", "i + 1 / 0", "undefined" },
		{ "bool", "i = i or i != 1 or i < 1 or i >= 1", "false" },
		{ "bool", "not n", "true" },
		{ "bool", "n or true", "true" },
		{ "bool", "n and true", "false" },
		{ "bool", "1 / 0 = 1", "undefined" },
		{ "bool", "not (1 / 0 = 1) or true", "undefined" },
		{ "bool", "false and 1 / 0 = 1", "false" },
		{ "bool", "true or 1 / 0 = 1", "true" },
		{ "bool", "true or true and false", "true" },
		{ "bool", "false < true ∧ 2 > 1 ∧ 1 ≥ 1 ∧ ¬(1 ≠ 1) ∧ 1 ≤ 2",
		  "true" },
		{ "bool", "{1} ⊂ {1,2} and not ({1} < {1}) and s = ∅", "true" },
		{ "bool", "{1} <= {2} ∨ {1} >= {2} ∨ b", "false" },
		{ "set", "{1..3,5..6} ∩ {2..4,6} & {1..6}", "{2..3,6}" },
		{ "set", "{1} ∪ {2..9} & {4} | {-5..-3} - {-4}",
		  "{-5,-3,1,4}" },
		{ "set", "{9,1..4,2,5}", "{1..5,9}" },
	};
	struct gsock_flow_program *p;
	struct flow_state *s;
	char text[300];

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		sprintf(text,
			"object o(bool b, int i, set s) : %s x {"
			"bool n; where (b) n := true; x := %s; }",
			cases[i][0], cases[i][1]);
		p = compile(text, NULL);
		s = flow_state_new(p);
		SIM_CHECK(!flow_evaluate(s, 0));
		is(flow_value(s, flow_find(p, "x", true)), cases[i][2],
		   cases[i][1]);
		flow_state_free(s);
		gsock_flow_program_free(p);
	}
}

/* Run a round of @a and @b, and give the result to @a. Return whether a flow is stuck. */
static bool one_round(struct flow_state *a, struct flow_state *b)
{
	struct gsock_flow_value sum[FLOW_AGGREGATES_MAX] = {};
	struct gsock_flow_value part[FLOW_AGGREGATES_MAX] = {};
	const struct flow *stuck;

	SIM_CHECK(!flow_operands(a, 0, sum) && !flow_operands(b, 0, part));
	SIM_CHECK(!flow_combine(a->program, sum, part));
	SIM_CHECK(!flow_assign(a->program, a->values, sum, &stuck));
	SIM_CHECK(!flow_evaluate(a, 0));
	flow_values_clear(sum, FLOW_AGGREGATES_MAX);
	flow_values_clear(part, FLOW_AGGREGATES_MAX);
	return stuck;
}

ONCE(aggregates)
{
	struct gsock_flow_program *p = compile(
		"object o(int i, up set s) : int total, int last, int guarded, "
		"bool b, set u {"
		" total := sum i; last := total + min 0; where (6 / i > 0) "
		"guarded := max i;"
		" b := true or any (i > 0) and max i > 0; u := union s; }",
		NULL);
	struct flow_state *a = flow_state_new(p), *b = flow_state_new(p);

	SIM_CHECK(!one_round(a, b));
	output_is(a, "b", "false");
	set_input(a, "i", "2", 0);
	set_input(b, "i", "3", 0);
	SIM_CHECK(!one_round(a, b));
	output_is(a, "total", "5");
	output_is(a, "last", "none");
	output_is(a, "b", "true");
	/* An undefined guard does not leave the member out. */
	set_input(b, "i", "0", 0);
	SIM_CHECK(one_round(a, b));
	output_is(a, "last", "5");
	output_is(a, "guarded", "3");
	set_input(b, "i", "9223372036854775807", 0);
	SIM_CHECK(one_round(a, b));
	output_is(a, "total", "2");

	set_input(b, "i", "1", 0);
	set_input(b, "i", "true", -EINVAL);
	set_input(b, "s", "{-2}", 0);
	set_input(b, "s", "{-3}", -ERANGE);
	SIM_CHECK(!one_round(a, b));
	set_input(a, "s", repeat("{", "%d,", 2047, "9999}"), 0);
	SIM_CHECK(one_round(a, b));
	output_is(a, "u", "{-2}");
	flow_state_free(a);
	flow_state_free(b);
	gsock_flow_program_free(p);
}

ONCE(conditional_aggregates)
{
	struct gsock_flow_program *p = compile(
		"object o(int i) : int evens, int peak, int share, int late {"
		" s-up int record := 0; record := max(record, max i); peak := "
		"record;"
		" evens := sum (if i % 2 = 0 then i else 0);"
		" share := if all (i != 0) then sum (6 / i) else -1;"
		" late := if any true then 1 else max i; }",
		NULL);
	struct flow_state *a = flow_state_new(p), *b = flow_state_new(p);

	/* An empty aggregate holds the flow up, even in the branch that is not chosen. */
	SIM_CHECK(!one_round(a, b));
	output_is(a, "late", "none");

	set_input(a, "i", "2", 0);
	set_input(b, "i", "3", 0);
	SIM_CHECK(!one_round(a, b));
	output_is(a, "late", "1");
	output_is(a, "evens", "2");
	output_is(a, "share", "5");

	/* An undefined one does not. */
	set_input(b, "i", "0", 0);
	SIM_CHECK(!one_round(a, b));
	output_is(a, "share", "-1");
	output_is(a, "peak", "3");

	flow_state_free(a);
	flow_state_free(b);
	gsock_flow_program_free(p);
}

ONCE(tickets)
{
	struct gsock_flow_program *p =
		compile("object t(bool b) : int x { where (b) x := id; }"
			"object o(bool a, bool b) : int x, int y { x := t(a); "
			"y := t(b); }",
			NULL);
	struct flow_state *s = flow_state_new(p);

	set_input(s, "b", "true", 0);
	SIM_CHECK(!s->wants_ticket[0] && !flow_evaluate(s, 5));
	output_is(s, "y", "none");
	s->fresh = true;
	SIM_CHECK(!flow_evaluate(s, 0) && s->wants_ticket[0]);
	SIM_CHECK(!flow_evaluate(s, 6) && !s->wants_ticket[0]);
	set_input(s, "a", "true", 0);
	SIM_CHECK(!flow_evaluate(s, 7));
	output_is(s, "x", "7");
	output_is(s, "y", "6");
	set_input(s, "b", "false", 0);
	set_input(s, "b", "true", 0);
	output_is(s, "y", "none");
	flow_state_free(s);
	gsock_flow_program_free(p);
}

/* Let each allocation of a compilation, of a constant and of a round fail in turn. */
ONCE(no_memory)
{
	struct gsock_flow_value part[FLOW_AGGREGATES_MAX] = {}, v;
	struct gsock_flow_program *p;
	struct gsock_flow_error e;
	struct flow_state *s;
	uint32_t nth = 0;
	int err;

	do {
		/* Most allocations are tokens of the library, which are all alike. */
		sim_self()->fail_alloc = nth += 1 + nth / 100;
		err = gsock_flow_compile("", "repair", &p, &e);
		SIM_CHECK(err == (sim_self()->fail_alloc ? 0 : -ENOMEM));
	} while (err);
	nth = 0;
	do {
		sim_self()->fail_alloc = ++nth;
		err = gsock_flow_value_parse("{1,3}", &v, &e);
		s = err ? NULL : flow_state_new(p);
		err = s ? flow_input(s, p->flows[0], &v) : -ENOMEM;
		err = err ?: flow_evaluate(s, 0) ?: flow_operands(s, 0, part);
		err = err ?: flow_combine(p, part, part);
		err = err ?: flow_assign(p, s->values, part, NULL);
		err = err ?: flow_evaluate(s, 0);
		SIM_CHECK(err == (sim_self()->fail_alloc ? 0 : -ENOMEM));
		flow_values_clear(part, FLOW_AGGREGATES_MAX);
		flow_state_free(s);
		gsock_flow_value_free(&v);
	} while (err);
	gsock_flow_program_free(p);
}

/* ---- range sets ---- */

/* Bits 0 to 31 stand for the least integers, and the others for the greatest. */
static struct gsock_flow_value set_of(uint64_t bits)
{
	struct gsock_flow_value v = { GSOCK_FLOW_SET };
	int64_t x;

	v.ranges = calloc(64, sizeof(*v.ranges));
	for (int n = 0, i; n < 64; n++) {
		i = n * 37 % 64;
		x = i < 32 ? INT64_MIN + i : INT64_MAX - (63 - i);
		if (bits >> i & 1)
			v.ranges[v.count++] = (struct gsock_flow_range){ x, x };
	}
	v.count = flow_normalize(v.ranges, v.count);
	return v;
}

static void set_is(struct gsock_flow_value v, uint64_t bits)
{
	struct gsock_flow_value expected = set_of(bits), copy;
	char *text = gsock_flow_value_format(&v);
	const uint8_t type = GSOCK_FLOW_SET;
	struct wbuf out = {};
	struct rbuf in;

	copy = value(text);
	SIM_CHECK(flow_equal(&v, &expected) && flow_equal(&copy, &expected));
	flow_values_put(&out, &v, 1);
	in = rbuf_of(out.data, out.len);
	SIM_CHECK(!flow_values_get(&in, &copy, &type, 1) && rbuf_done(&in));
	SIM_CHECK(flow_equal(&copy, &expected));
	free(v.ranges);
	free(expected.ranges);
	free(copy.ranges);
	free(out.data);
	free(text);
}

SIM_SCENARIO(lang, sets)
{
	struct gsock_flow_value a, b;
	uint64_t x, y;

	for (int i = 0; i < 20; i++) {
		x = sim_random(0) & (i & 1 ? sim_random(0) : ~0ULL);
		y = sim_random(0) | (i & 2 ? x : 0);
		a = set_of(x);
		b = set_of(y);
		set_is(flow_set_op(FLOW_SET_UNION, &a, &b), x | y);
		set_is(flow_set_op(FLOW_SET_INTER, &a, &b), x & y);
		set_is(flow_set_op(FLOW_SET_MINUS, &a, &b), x & ~y);
		SIM_CHECK(flow_at_most(&a, &b) == !(x & ~y));
	}
}

/* ---- fuzzing; a failed SIM_CHECK() would merely end the run ---- */

/* The decoder accepts only the one encoding of a valid value. */
SIM_FUZZER(lang, wire)
{
	struct rbuf in = rbuf_of(sim->input, sim->input_len);
	const uint8_t type = 1 + sim->seed % 3;
	struct gsock_flow_value v = {}, normal;
	struct wbuf out = {};

	if (flow_values_get(&in, &v, &type, 1))
		return;
	normal = v.count ? flow_set_op(FLOW_SET_UNION, &v, &v) : v;
	flow_values_put(&out, &normal, 1);
	if (out.len != sim->input_len - in.len ||
	    memcmp(out.data, sim->input, out.len))
		abort();
}

/* A byte from 0x80 on stands for a phrase, which the fuzzer would take long to find. */
static void put_phrases(struct wbuf *b, const uint8_t *input, size_t len)
{
	static const char *const phrases[] = {
		"object ",
		"where (",
		"invariant ",
		"same ",
		"up ",
		"s-up ",
		"bool ",
		"int ",
		"set ",
		"true",
		"∅",
		"min ",
		"sum ",
		"all ",
		"union ",
		"inter ",
		"fresh ",
		"not ",
		" or ",
		" and ",
		" <= ",
		"if ",
		" then ",
		" else ",
		"max(i, ",
		" ⊇ ",
		" := ",
		"..",
		"id",
		"elect(",
		"repair(",
		"{1..3}",
		"x := ",
		"y := ",
		"z := ",
		"; ",
		"where (b) ",
		"i + ",
		"s | ",
		"-1",
		"9223372036854775807",
		"x := max i;",
		"int v := 0;",
		"set w;",
		"} object p(up int i) : int x {",
		"where (fresh z and z <= s) ",
	};
	const char *phrase;

	for (; len--; input++) {
		phrase = phrases[*input % ARRAY_SIZE(phrases)];
		if (*input >= 0x80)
			put_bytes(b, phrase, strlen(phrase));
		else
			put_num(b, *input, 1);
	}
}

/* The input is a program, a constant, or in a frame, statements or an expression. */
SIM_FUZZER(lang, parser)
{
	static const char *const frames[][2] = {
		{ "", "" },
		{ PORTS "{ bool y := true; set z := {}; ", " }" },
		{ PORTS "{ s-up set z; z := ", "; x := 1; }" },
		{ PORTS "{ s-up bool y; y := ", "; x := 1; }" },
		{ PORTS "{ x := ", "; }" },
	};
	const char *const *frame = frames[sim->seed % ARRAY_SIZE(frames)];
	struct gsock_flow_program *p;
	struct gsock_flow_value v;
	struct gsock_flow_error e;
	struct flow_state *s;
	struct wbuf b = {};
	uint32_t lines = 1;

	put_bytes(&b, frame[0], strlen(frame[0]));
	if (sim->seed < 0x80)
		put_phrases(&b, sim->input, sim->input_len);
	else
		put_bytes(&b, sim->input, sim->input_len);
	put_bytes(&b, frame[1], strlen(frame[1]) + 1);
	gsock_flow_value_parse((char *)b.data, &v, &e);
	if (flow_compile((char *)b.data, b.len - 1, NULL, true, &p, &e)) {
		/* The command relies on the line to exist. */
		while (b.len--)
			lines += b.data[b.len] == '\n';
		if (!*e.message || e.line > lines || !e.line != !e.column)
			abort();
		return;
	}
	s = flow_state_new(p);
	for (int i = 0; i < 3; i++) {
		flow_evaluate(s, i);
		one_round(s, s);
		s->fresh = true;
	}
}
