/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The engine of "gsock flow simulate". flow_model.c runs one script on the library's
 * round protocol and a model of a group. flow_search.c looks for a short script that fails.
 */
#ifndef EXPERIMENTAL_CMD_FLOW_MODEL_H
#define EXPERIMENTAL_CMD_FLOW_MODEL_H

#include "lang/program.h"

#define MODEL_MEMBERS_MAX 8
/* Each join takes a letter, and a script has fewer than 26 joins. */
#define MODEL_ACTIONS_MAX 40
/* After this many rounds without an action, a program counts as endless. */
#define MODEL_ROUNDS_MAX 64
/* In a hierarchy, the most children of a group, and so the most groups of level 0. */
#define MODEL_CHILDREN 3
#define MODEL_GROUPS_MAX (MODEL_CHILDREN * MODEL_CHILDREN * MODEL_CHILDREN)
/* model_action.deliveries: until no message is left. */
#define MODEL_SETTLE UINT32_MAX

enum model_verb { MODEL_JOIN, MODEL_SET, MODEL_CRASH };

/**
 * struct model_action - something that happens to a member. One that is impossible is
 *	skipped, so that every part of a script is a script too.
 * @verb: what happens
 * @slot: the member; after its crash, a new member can join in the same slot
 * @group: the one of level 0 that it joins. The parent of group g is g / MODEL_CHILDREN.
 * @input: the index of the input to set
 * @num: the new integer, or the element that a set gains or loses. A bool is inverted.
 * @deliveries: how many views and messages are read before the next action
 * @order: the seed that chooses their readers; with 0, the lowest slot goes first
 */
struct model_action {
	enum model_verb verb;
	uint32_t slot;
	uint32_t group;
	uint32_t input;
	int64_t num;
	uint32_t deliveries;
	uint32_t order;
};

struct model_script {
	enum gsock_flow_aggregation aggregation;
	unsigned int length;
	struct model_action actions[MODEL_ACTIONS_MAX];
};

/**
 * struct model - what to simulate, and the outcome of the last run
 * @program: the program
 * @rounds: the most rounds after one action, if the program has one level
 * @endless: reaching @rounds is no failure
 * @row: receives each line of the timeline, or is NULL. @version is 0 unless the member
 *	is fresh. @changes has " FLOW=VALUE" for each flow that has changed.
 * @arg: the argument of @row
 * @culprit: the flow or invariant that has failed, or NULL if the rounds were endless.
 *	The next run shows this flow even if it belongs to an embedded object.
 * @error: the failure
 */
struct model {
	const struct gsock_flow_program *program;
	unsigned int rounds;
	bool endless;
	void (*row)(void *arg, const char *member, uint64_t version,
		    const char *event, char *changes);
	void *arg;
	const struct flow *culprit;
	struct gsock_flow_error error;
};

/* Return how many rounds of level 0 one round of the topmost group may cause. */
static inline unsigned int model_scale(const struct model *model)
{
	/* A checkpoint takes two rounds, and a ticket two more. */
	return 1U << 2 * (model->program->nlevels - 1);
}

/* Return 0 if @script passes, and otherwise the number of actions up to the failure. */
unsigned int model_run(struct model *model, const struct model_script *script);
/*
 * Try @runs random scripts with up to @members at a time. Return whether one has failed,
 * with the shortest in @best.
 */
bool model_search(struct model *model, unsigned int members, uint64_t runs,
		  uint32_t seed, struct model_script *best);

#endif /* EXPERIMENTAL_CMD_FLOW_MODEL_H */
