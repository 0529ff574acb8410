// SPDX-License-Identifier: GPL-2.0
/*
 * Generate random scripts, and shrink those that fail. Each script has a size, values
 * and rates of its own (swarm testing; Groce et al., ISSTA 2012).
 *
 * A script is a list of joins, crashes and changes of inputs, which
 * flow_model.c runs. A slot is a place for one member at a time. After each
 * action, messages are delivered until none is left (MODEL_SETTLE), or only
 * some of them, so that the next action overlaps a round. An order of 0
 * delivers them in a fixed order, and any other seeds a random one.
 */
#include "flow_model.h"

#define NUMBERS_MAX 32
/* The most groups of level 0 in one script. More would rarely have a second member. */
#define GROUPS_MAX 4
/* The search ends when it has shrunk this many scripts. */
#define FAILURES_MAX 30
/* The low bits of the generator's initial state, as srand48(3) sets them. */
#define RAND48_LOW 0x330e

/**
 * struct search - the state of a search
 * @model: the model
 * @random: the state of nrand48(3), whose sequence POSIX specifies
 * @inputs: how many the program has
 * @count: entries in @numbers
 * @numbers: what inputs are set to, the simplest first
 */
struct search {
	struct model *model;
	unsigned short random[3];
	unsigned int inputs;
	unsigned int count;
	int64_t numbers[NUMBERS_MAX];
};

/* Return a random number from 0 to @n - 1. */
static unsigned int below(struct search *s, unsigned int n)
{
	return nrand48(s->random) % n;
}

/* Return the position of @num in @s->numbers, or @s->count if it is absent. */
static unsigned int number_index(const struct search *s, int64_t num)
{
	unsigned int i = 0;

	while (i < s->count && s->numbers[i] != num)
		i++;
	return i;
}

/* Add @num and its neighbours, since a comparison with @num changes there. */
static void add_numbers(struct search *s, uint64_t num)
{
	/* The arithmetic is unsigned, so that it wraps at the ends of the range. */
	const int64_t candidates[] = { num - 1, num, num + 1 };
	size_t i;

	for (i = 0; i < sizeof(candidates) / sizeof(*candidates); i++) {
		bool is_new = number_index(s, candidates[i]) == s->count;

		if (is_new && s->count < NUMBERS_MAX)
			s->numbers[s->count++] = candidates[i];
	}
}

/* Add the value of an integer, or the least and the greatest element of a set. */
static void add_constants(struct search *s, const struct gsock_flow_value *v)
{
	if (!v)
		return;

	if (v->type == GSOCK_FLOW_INT)
		add_numbers(s, v->num);
	if (v->count) {
		add_numbers(s, v->ranges[0].first);
		add_numbers(s, v->ranges[v->count - 1].last);
	}
}

/* Add the constants of @e, and the initial values of the flows that it uses. */
static void scan(struct search *s, const struct flow_expr *e)
{
	if (!e)
		return;

	add_constants(s, e->flow ? &e->flow->initial : e->value);
	scan(s, e->a);
	scan(s, e->b);
}

/*
 * Choose what inputs are set to, the simplest first: 1 to 3, then 0, then what
 * matters to the program, and last -1.
 */
static void collect_numbers(struct search *s)
{
	const struct flow *f;

	add_numbers(s, 2);
	add_numbers(s, 1);
	for (f = s->model->program->first; f; f = f->next) {
		scan(s, f->guard);
		scan(s, f->expr);
	}
	add_numbers(s, 0);
}

/**
 * struct profile - the parameters of one random script
 * @slots: the most members at a time
 * @overlap: of 4 actions, how many have only a limited number of deliveries after them
 * @numbers: inputs are set to this many of the simplest numbers
 * @crashes: of 8 actions of a live member, how many are crashes
 * @ngroups: entries in @groups; 0 without a hierarchy
 * @groups: those that members join
 */
struct profile {
	unsigned int slots;
	unsigned int overlap;
	unsigned int numbers;
	unsigned int crashes;
	unsigned int ngroups;
	unsigned int groups[GROUPS_MAX];
};

/* Draw an action. @alive tells which slots have a member, and is updated. */
static void generate_action(struct search *s, const struct profile *p,
			    bool *alive, struct model_action *a)
{
	a->slot = below(s, p->slots);
	if (!alive[a->slot])
		a->verb = MODEL_JOIN;
	else if (!s->inputs || below(s, 8) < p->crashes)
		a->verb = MODEL_CRASH;
	else
		a->verb = MODEL_SET;
	alive[a->slot] = a->verb != MODEL_CRASH;

	a->group = p->ngroups ? p->groups[below(s, p->ngroups)] : 0;
	a->input = below(s, s->inputs ?: 1);
	a->num = s->numbers[below(s, p->numbers)];

	/* An action that overlaps is followed by the next at once, or after a few messages. */
	a->deliveries = MODEL_SETTLE;
	if (below(s, 4) < p->overlap)
		a->deliveries =
			below(s, 2) ?
				below(s, 6 * p->slots * model_scale(s->model)) :
				0;
	a->order = below(s, INT32_MAX);
}

static void choose_groups(struct search *s, struct profile *p)
{
	unsigned int all = 1;

	for (unsigned int i = 1; i < s->model->program->nlevels; i++)
		all *= MODEL_CHILDREN;
	if (all == 1)
		return;

	p->ngroups = 2 + below(s, GROUPS_MAX - 1);
	for (unsigned int i = 0; i < p->ngroups; i++)
		p->groups[i] = below(s, all);
}

static void generate(struct search *s, unsigned int members,
		     struct model_script *script)
{
	bool alive[MODEL_MEMBERS_MAX] = {};
	struct profile profile = {};
	unsigned int i;

	profile.slots = 1 + below(s, members);
	profile.overlap = below(s, 5);
	profile.numbers = 1 + below(s, s->count);
	profile.crashes = below(s, 4);
	choose_groups(s, &profile);

	script->aggregation = below(s, GSOCK_FLOW_SEQUENCED + 1);
	script->length = 1 + below(s, MODEL_ACTIONS_MAX);
	for (i = 0; i < script->length; i++)
		generate_action(s, &profile, alive, &script->actions[i]);
}

/* ---- shrinking ---- */

/* Each of these outweighs all that follow it, summed over the longest script. */
#define COST_ACTION (UINT64_C(1) << 32)
#define COST_OVERLAP (UINT64_C(1) << 20)
#define COST_RANDOM_ORDER (UINT64_C(1) << 12)

/* Rank scripts by length, then by how much their timing matters, then by their values. */
static uint64_t cost(const struct search *s, const struct model_script *script)
{
	uint64_t sum = 0;
	unsigned int i;

	for (i = 0; i < script->length; i++) {
		const struct model_action *a = &script->actions[i];

		/* A user rarely wants to hear first what a negative input does. */
		sum += a->num < 0 ? 4 * COST_ACTION : COST_ACTION;
		if (a->deliveries != MODEL_SETTLE)
			sum += COST_OVERLAP;
		if (a->order)
			sum += COST_RANDOM_ORDER;
		sum += number_index(s, a->num);
	}
	return sum;
}

/* Replace @script by @variant if that fails too, and is simpler. */
static void attempt(struct search *s, struct model_script *script,
		    struct model_script variant)
{
	if (cost(s, &variant) >= cost(s, script))
		return;

	/* The actions after the failure are dropped. */
	variant.length = model_run(s->model, &variant);
	if (variant.length)
		*script = variant;
}

/* Return @script without action @i, if it has one. */
static struct model_script without(struct model_script script, unsigned int i)
{
	if (i >= script.length)
		return script;

	script.length--;
	memmove(&script.actions[i], &script.actions[i + 1],
		(script.length - i) * sizeof(*script.actions));
	return script;
}

/* Try simpler forms of action @i. */
static void simplify(struct search *s, struct model_script *script,
		     unsigned int i)
{
	struct model_script variant;
	unsigned int j;

	attempt(s, script, without(*script, i));

	/* A crash and the next join in its slot, for example, go only together. */
	for (j = i; j < script->length; j++)
		attempt(s, script, without(without(*script, i), j));

	variant = *script;
	variant.actions[i].deliveries = MODEL_SETTLE;
	attempt(s, script, variant);

	variant = *script;
	variant.actions[i].order = 0;
	attempt(s, script, variant);

	for (j = 0; j < s->count; j++) {
		variant = *script;
		variant.actions[i].num = s->numbers[j];
		attempt(s, script, variant);
	}
}

/* Simplify the actions from the last to the first, until a pass gains nothing. */
static void shrink(struct search *s, struct model_script *script)
{
	unsigned int i;
	uint64_t before;

	do {
		before = cost(s, script);

		/* One simplification may remove several actions. */
		for (i = script->length; i--;)
			if (i < script->length)
				simplify(s, script, i);
	} while (cost(s, script) < before);
}

bool model_search(struct model *model, unsigned int members, uint64_t runs,
		  uint32_t seed, struct model_script *best)
{
	struct search s = {
		.model = model,
		.random = { RAND48_LOW, seed, seed >> 16 },
	};
	struct model_script script;
	unsigned int failures = 0;

	/* The inputs are the first flows of a program. */
	while (model->program->flows[s.inputs]->kind == FLOW_INPUT)
		s.inputs++;
	collect_numbers(&s);

	while (runs-- && failures < FAILURES_MAX) {
		generate(&s, members, &script);
		script.length = model_run(model, &script);
		if (!script.length)
			continue;

		shrink(&s, &script);
		if (!failures || cost(&s, &script) < cost(&s, best))
			*best = script;
		failures++;
	}
	return failures > 0;
}
