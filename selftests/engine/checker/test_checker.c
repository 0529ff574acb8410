// SPDX-License-Identifier: GPL-2.0
/*
 * Unit tests of the history checker: for each property, small histories that
 * satisfy or violate it. A history is a string of tokens:
 *
 *   a=2abc   member a installs view 2, with the members a, b and c
 *   a>5t     a sends message 5 with order f, c, t or s, and it is accepted
 *   a>5t?    the same with an unknown result; with "!" it is refused
 *   a>5t@b   a unicast to b
 *   b<5      b delivers message 5 in its view. Modifiers follow after commas:
 *            view=N level=L from=X place=N lamport=N broken
 *   a~ a^    a is suspended, resumed
 *   a# a/    a crashes, leaves
 *   a.       a is still present at the end
 *   E7-6:ab  epoch 7 with nodes a and b follows 6 (or 0); "*": too few votes
 *
 * A member joins when it is first named. A is a second member on the node of a.
 * Two-character tokens can be concatenated.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "checker.h"

enum { LETTERS = 128, MSGS = 64 };

/* State of one test. @found lists the violated properties, each followed by a space. */
struct history {
	struct checker *ck;
	struct checker_member *m[LETTERS];
	struct checker_vid vid[LETTERS];
	struct checker_send sent[MSGS];
	char sender[MSGS];
	char found[100];
	char text[300];
};

struct test_case {
	const char *name;
	const char *tokens;
	const char *property;	/* the expected violation, or NULL */
};

static void report(void *ctx, const struct checker_report *r)
{
	struct history *h = ctx;
	char mark[8];

	snprintf(mark, sizeof(mark), "%s ", r->property);
	if (!strstr(h->found, mark))
		strcat(h->found, mark);
	snprintf(h->text, sizeof(h->text), "%s", r->text);
}

static const struct checker_ops ops = { .report = report };

static struct checker_addr addr(char who)
{
	u32 node = tolower(who) - 'a' + 1;

	return (struct checker_addr){ .inc = 0x100 + node,
				      .node = node,
				      .port = who };
}

static struct checker_member *member(struct history *h, char who)
{
	char name[2] = { who, 0 };
	u32 i = (u8)who;

	assert_true(isalpha(who));
	if (!h->m[i])
		h->m[i] = checker_join(h->ck, 0, name);
	return h->m[i];
}

static enum checker_level level(char c)
{
	static const char short_tokens[] = "fcts";
	const char *p = strchr(short_tokens, c);

	assert_non_null(p);
	return CHECKER_FIFO + (p - short_tokens);
}

static void view(struct history *h, char who, char *tokens)
{
	struct checker_addr list[LETTERS];
	struct checker_view_line v = { .self = addr(who), .m = list };

	v.vid.epoch = 1;
	v.vid.seq = strtoul(tokens, &tokens, 10);
	for (; *tokens; tokens++)
		list[v.n++] = addr(*tokens);
	h->vid[(u8)who] = v.vid;
	checker_view(h->ck, member(h, who), &v);
}

static void send(struct history *h, char who, char *tokens)
{
	u32 id = strtoul(tokens, &tokens, 10);
	struct checker_send *s = &h->sent[id];

	s->len = 10;
	s->level = level(*tokens++);
	if (*tokens == '@') {
		s->unicast = true;
		s->dst = addr(tokens[1]);
		tokens += 2;
	}
	h->sender[id] = who;
	checker_send(h->ck, member(h, who), id, s);
	if (*tokens == '!')
		checker_refused(h->ck, id, false);
	else if (*tokens != '?')
		checker_sent(h->ck, id, h->vid[(u8)who]);
}

static void apply_modifier(struct checker_deliver *d, char *token)
{
	char *val = strchr(token, '=');
	u32 n = val ? strtoul(val + 1, NULL, 10) : 0;

	if (!strncmp(token, "view=", 5))
		d->vid.seq = n;
	else if (!strncmp(token, "level=", 6))
		d->level = level(val[1]);
	else if (!strncmp(token, "from=", 5))
		d->from = addr(val[1]);
	else if (!strncmp(token, "place=", 6))
		d->pos = n;
	else if (!strncmp(token, "lamport=", 8))
		d->lamport = n;
	else if (!strcmp(token, "broken"))
		d->ok = false;
	else
		fail_msg("unknown token \"%s\"", token);
}

/* Parse a delivery: the message number, followed by comma-separated modifiers. */
static void deliver(struct history *h, char who, char *tokens)
{
	u32 id = strtoul(tokens, &tokens, 10);
	struct checker_send *s = &h->sent[id];
	struct checker_deliver d = {
		.vid = h->vid[(u8)who],
		.len = s->len,
		.level = s->level,
		.unicast = s->unicast,
		.ok = true,
		.from = addr(h->sender[id] ? h->sender[id] : 'z'),
	};
	char *save = NULL, *token;

	for (token = strtok_r(tokens, ",", &save); token;
	     token = strtok_r(NULL, ",", &save))
		apply_modifier(&d, token);
	checker_deliver(h->ck, member(h, who), id, &d);
}

static void epoch(struct history *h, char *tokens)
{
	struct checker_node list[LETTERS];
	struct checker_epoch_line e = { .node = list, .timed = true };

	e.epoch = strtoul(tokens, &tokens, 10);
	e.prev = strtoul(tokens + 1, &tokens, 10);
	for (tokens++; *tokens && *tokens != '*'; tokens++) {
		list[e.n].id = addr(*tokens).node;
		list[e.n++].inc = addr(*tokens).inc;
	}
	e.no_quorum = *tokens == '*';
	checker_epoch(h->ck, &e);
}

static void short_tokens(struct history *h, char *token)
{
	for (; *token; token += 2) {
		struct checker_member *m = member(h, token[0]);

		switch (token[1]) {
		case '~':
			checker_suspended(h->ck, m);
			break;
		case '^':
			checker_resumed(h->ck, m);
			break;
		case '#':
			checker_exit(h->ck, m, CHECKER_CRASHED);
			break;
		case '/':
			checker_exit(h->ck, m, CHECKER_LEFT);
			break;
		case '.':
			checker_still_member(h->ck, m);
			break;
		default:
			fail_msg("unknown token \"%s\"", token);
		}
	}
}

static void feed_token(struct history *h, char *token)
{
	if (token[0] == 'E')
		epoch(h, token + 1);
	else if (token[1] == '=')
		view(h, token[0], token + 2);
	else if (token[1] == '>')
		send(h, token[0], token + 2);
	else if (token[1] == '<')
		deliver(h, token[0], token + 2);
	else
		short_tokens(h, token);
}

static void run_case(void **state)
{
	const struct test_case *t = *state;
	struct history h = { 0 };
	char *tokens = strdup(t->tokens), *save = NULL, *token,
	     expected[8] = "";

	h.ck = checker_new(&ops, &h);
	for (token = strtok_r(tokens, " ", &save); token;
	     token = strtok_r(NULL, " ", &save))
		feed_token(&h, token);
	checker_finish(h.ck);
	if (t->property)
		snprintf(expected, sizeof(expected), "%s ", t->property);
	if (strcmp(h.found, expected))
		print_error("found %s(%s), not %s\n", h.found, h.text,
			    expected);
	assert_string_equal(h.found, expected);
	checker_free(h.ck);
	free(tokens);
}

#define AB "a=1ab b=1ab "
#define ABC "a=1abc b=1abc c=1abc "

static const struct test_case cases[] = {
	{ "V1: views increase and agree", AB "a=2a a.b#", NULL },
	{ "V1: not in its own view", "a=1b", "V1" },
	{ "V1: not in its last view", AB "a>1f a<1 b<1 a=2b b=2b a/b.", NULL },
	{ "V4: a message in a view without the receiver",
	  AB "a=2b b=2b b>1f a<1 b<1", "V4" },
	{ "V1: twice in its own view", "a=1aa", "V1" },
	{ "V1: the id decreases", "a=2ab a=1ab", "V1" },
	{ "V1: the id decreases across a suspension", "a=2ab a~a^ a=1ab",
	  "V1" },
	{ "V1: different numbers of members", "a=1ab b=1abc", "V1" },
	{ "V1: different ranks", "a=1ab b=1ba", "V1" },

	{ "V2: the same set in another order",
	  AB "a>1f b>2f a<1 a<2 b<2 b<1 a=2ab b=2ab a.b.", NULL },
	{ "V2: a member lacks a message", AB "a>1f b<1 a=2ab b=2ab", "V2" },
	{ "V2: a member that continues lacks a message",
	  ABC "c>1f a<1 c# a=2ab b=2ab a.b.", "V2" },
	{ "V2: a member that stays to the end lacks a message",
	  ABC "c>1f a<1 c# a.b.", "V2" },
	{ "V2: exempts a member that was suspended",
	  ABC "c>1f a<1 c# b~b^ a=2ab b=2ab a.b.", NULL },
	{ "V2: exempts a member that crashed", AB "a>1f a<1 b# a.", NULL },

	{ "V3: it was never sent", AB "a<9", "V3" },
	{ "V3: refused", AB "a>1f! b<1", "V3" },
	{ "V3: refused, then sent", AB "a>1f! a>1f a<1 b<1 a.b.", NULL },
	{ "V3: delivered, then refused", AB "a>1f? b<1 a>1f!", "V3" },
	{ "V3: twice", AB "a>1f b<1 b<1", "V3" },
	{ "V3: corrupt payload", AB "a>1f b<1,broken", "V3" },
	{ "V3: wrong order level", AB "a>1f b<1,level=t", "V3" },
	{ "V3: wrong sender", AB "a>1f b<1,from=b", "V3" },
	{ "V3: a sender that does not exist", AB "a>1f a<1 b<1,from=z a.b.",
	  "V3" },
	{ "V3: unicast at its destination", AB "a>1f@b b<1 a.b.", NULL },
	{ "V3: unicast at another member", ABC "a>1f@b c<1 a.b#c.", "V3" },

	{ "V4: stamped with a future view", AB "a=2ab a>1f b<1,view=2", "V4" },
	{ "V4: stamped with another view", AB "a>1f a=2ab b=2ab b<1", "V4" },
	{ "V4: stamped when it was delivered already",
	  AB "a>1f? b<1 a=2ab a>1f?", NULL },
	{ "V4: in no view", "a=1ab a>1f b<1,view=1", "V4" },
	{ "V4: unicast, later", AB "a>1f@b a=2ab b=2ab b<1,view=1 a.b.", NULL },
	{ "V4: unicast, too early", AB "a=2ab a>1f@b b<1,view=2", "V4" },
	{ "V4: while suspended", AB "a>1f b~ b<1", "V4" },
	{ "V4: resumed", AB "a>1f b~b^ b<1", NULL },
	{ "V4: its position is right", AB "a>1f a<1,place=1 b<1,place=1",
	  NULL },
	{ "V4: its position is wrong", AB "a>1f a<1,place=2 b<1,place=1",
	  "V4" },

	{ "V5: in order, whatever the levels", AB "a>1f a>2t a>3c b<1 b<2 b<3",
	  NULL },
	{ "V5: late", AB "a>1f a>2t b<2 b<1", "V5" },
	{ "V5: a gap", AB "a>1f a>2f b<2", "V5" },
	{ "V5: unicast, late", AB "a>1f@b a>2f@b b<2 b<1", "V5" },
	{ "V5: unicasts and multicasts are independent",
	  AB "a>1f@b a>2f b<2 b<1", NULL },
	{ "V5: a gap in the previous view", AB "a>1f a=2ab b=2ab a>2f b<2 a#b.",
	  "V5" },
	{ "V5: a gap two views before",
	  AB "a>1f a=2ab b=2ab a=3ab b=3ab a>2f b<2 a#b.", "V5" },
	{ "V5: a gap in a view without the receiver",
	  "a=1a a>1f a<1 a=2ab b=2ab a>2f b<2 a#b.", NULL },
	{ "V5: a gap of a sender with another address",
	  AB "a>1f b=2abc a>2f? b<2,from=c a#b#", NULL },
	{ "V5: a gap at a receiver that was suspended",
	  AB "a>1f b~b^ a=2ab b=2ab a>2f b<2 a#b.", NULL },
	{ "V5: a gap of a sender that was suspended",
	  AB "a>1f a~a^ a=2ab b=2ab a>2f b<2 a#b.", NULL },

	{ "V6: an effect after its cause", ABC "a>1c b<1 b>2c c<1 c<2", NULL },
	{ "V6: an effect without its cause", ABC "a>1c b<1 b>2c c<2", "V6" },
	{ "V6: an indirect cause",
	  "a=1abcd b=1abcd c=1abcd d=1abcd "
	  "a>1c b<1 b>2c c<1 c<2 c>3c d<1 d<3",
	  "V6" },
	{ "V6: total and safe too", ABC "a>1t b<1 b>2s c<2", "V6" },
	{ "V6: a reply of order fifo", ABC "a>1f b<1 b>2f c<2 c<1", NULL },
	{ "V6: a reply to a unicast", ABC "a>1c@b b<1 b>2c c<2", NULL },
	{ "V6: delivered after it was sent", ABC "a>1c b>2c b<1 c<2 c<1",
	  NULL },
	{ "V6: a cause in the previous view",
	  "a=1abc b=1abc a>1c a<1 b<1 a=2abcd b=2abcd d=2abcd b>2c d<2", NULL },
	{ "V6: Lamport timestamps increase",
	  ABC "a>1c b<1,lamport=4 b>2c c<1,lamport=4 c<2,lamport=5", NULL },
	{ "V6: a Lamport timestamp does not increase",
	  ABC "a>1c b<1,lamport=4 b>2c c<1,lamport=4 c<2,lamport=4", "V6" },
	{ "V6: a sender's own Lamport timestamps do not increase",
	  AB "a>1c a>2c b<1,lamport=4 b<2,lamport=3", "V6" },
	{ "V6: a Lamport timestamp differs",
	  ABC "a>1c b<1,lamport=4 c<1,lamport=5", "V6" },

	{ "V7: the same total order",
	  AB "a>1t b>2t a<2 a<1 b<2 b<1 a=2ab b=2ab", NULL },
	{ "V7: different total orders",
	  AB "a>1t b>2t a<1 a<2 b<2 b<1 a=2ab b=2ab", "V7" },
	{ "V7: fifo messages may interleave anywhere",
	  AB "a>1t b>2t a>3f a<1 a<2 a<3 b<1 b<3 b<2 a.b.", NULL },
	{ "V7: another order at a crashed member",
	  AB "a>1t b>2t a<1 a<2 b<2 b<1 b# a.", NULL },
	{ "V7: another order before a safe message",
	  AB "a>1t b>2t b>3s a<1 a<2 a<3 b<2 b<1 b<3 b# a.", "V7" },
	{ "V7: a gap before a safe message", AB "a>1t b>3s a<1 a<3 b<3 b# a.",
	  "V7" },
	{ "V7: another order after the last safe message",
	  AB "b>3s a>1t b>2t a<3 a<1 a<2 b<3 b<2 b<1 b# a.", NULL },

	{ "V8: safe, delivered by all that continue",
	  AB "b>1s b<1 b# a<1 a=2a a.", NULL },
	{ "V8: safe, delivered only by a crashed member",
	  AB "b>1s b<1 b# a=2a a.", "V8" },
	{ "V8: total, delivered only by a crashed member",
	  AB "b>1t b<1 b# a=2a a.", NULL },
	{ "V8: exempts a member that was suspended", AB "b>1s b<1 a~a^ a=2a b#",
	  NULL },

	{ "V9: its own message is delivered", AB "a>1f a<1 b<1 a.b.", NULL },
	{ "V9: its own message is lost", "a=1a a>1f a.", "V9" },
	{ "V9: sent before a suspension", "a=1a a>1f a~a^ a=2a a.", NULL },
	{ "V9: sent after a suspension", "a=1a a~a^ a=2a a>1f a.", "V9" },
	{ "V9: it is unknown whether it was sent", "a=1a a>1f? a.", NULL },

	{ "V10: one lineage", "E5-0:ab E5-0:ab E6-5:a E6-5:a", NULL },
	{ "V10: two views of one epoch", "E5-0:ab E5-0:abc", "V10" },
	{ "V10: an epoch with two successors", "E5-0:ab E6-5:a E7-5:b", "V10" },
	{ "V10: an epoch with two predecessors",
	  "E5-0:ab E6-0:cd E7-5:abcd E7-6:abcd", "V10" },
	{ "V10: an old lineage continues", "E5-0:ab E9-0:cd E6-5:ab E7-6:ab",
	  "V10" },
	{ "V10: one late epoch of an old lineage", "E5-0:ab E9-0:cd E6-5:ab",
	  NULL },
	{ "V10: a new singleton does not count",
	  "E5-0:abc E9-0:c E6-5:ab E7-6:ab", NULL },
	{ "V10: each partition continues without a quorum",
	  "E5-0:abcd* E9-0:cd* E6-5:ab* E7-6:ab*", NULL },
	{ "V10: two partitions use the same number",
	  "E5-0:abcd* E9-0:cd* E9-5:ab*", "V10" },
	{ "V10: one epoch at the end", AB "E5-0:ab E6-5:ab a.b.", NULL },
	{ "V10: two epochs at the end", AB "E5-0:ab E6-5:a a.b.", "V10" },
	{ "V10: the other epoch's member is suspended",
	  AB "E5-0:ab E6-5:a b~ a.b#", NULL },
	{ "V10: a view with two successors", AB "a=2ab b=3ab", "V10" },

	{ "V11: one view at the end", AB "a=2ab b=2ab a.b.", NULL },
	{ "V11: two views at the end", AB "a=2ab a.b.", "V11" },
	{ "V11: no view at the end", "a=1a b.", "V11" },
	{ "V11: suspended at the end", AB "a.b~b.", "V11" },
	{ "V11: resumed in its view", AB "b~b^a.b.", NULL },
	{ "V11: resumed in an old view", AB "b~b^ a=2ab a.b.", "V11" },

	{ "V13: unicast", AB "a>1f@b b<1 a.b.", NULL },
	{ "V13: unicast is lost", AB "a>1f@b a.b.", "V13" },
	{ "V13: unicast to a suspended member",
	  AB "a>1f@b b~b^ a=2ab b=2ab a.b.", NULL },
	{ "V13: unicast to a member that left", AB "a>1f@b b/ a.", NULL },
	{ "V13: sender left, alone on its node", AB "a>1f a/ b.", NULL },
	{ "V13: sender left",
	  "a=1aAb A=1aAb b=1aAb a>1f a/ A<1 b<1 A=2Ab b=2Ab A.b.", NULL },
	{ "V13: sender left, message is lost",
	  "a=1aAb A=1aAb b=1aAb a>1f a/ A=2Ab b=2Ab A.b.", "V13" },
	{ "V13: sender left, at a node that was suspended",
	  "a=1aAb A=1aAb b=1aAb a>1f a/ A~A^ A=2Ab b=2Ab A.b.", NULL },
};

int main(void)
{
	struct CMUnitTest tests[sizeof(cases) / sizeof(cases[0])];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		tests[i] = (struct CMUnitTest){
			.name = cases[i].name,
			.test_func = run_case,
			.initial_state = (void *)&cases[i],
		};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
