/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Protocols in the data-flow language of gsock-flow(7); see gsock-flow(3), and
 * <gsock/loop.h> for conventions.
 *
 * Experimental: any release may change this interface. Link with libgsock-experimental.
 */
#ifndef GSOCK_FLOW_H
#define GSOCK_FLOW_H

#include <gsock/loop.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- values ---- */

/* Ranges in a set. */
#define GSOCK_FLOW_RANGES_MAX 2048

/**
 * enum gsock_flow_type - the type of a flow or a value
 * @GSOCK_FLOW_NONE: no value, as under a guard that is false
 * @GSOCK_FLOW_BOOL: false or true
 * @GSOCK_FLOW_INT: a signed integer of 64 bits
 * @GSOCK_FLOW_SET: a set of such integers
 * @GSOCK_FLOW_UNDEFINED: the result of an overflow, of a division by zero, or of an
 *	operation whose set would have too many ranges
 */
enum gsock_flow_type {
	GSOCK_FLOW_NONE,
	GSOCK_FLOW_BOOL,
	GSOCK_FLOW_INT,
	GSOCK_FLOW_SET,
	GSOCK_FLOW_UNDEFINED,
};

/**
 * struct gsock_flow_range - consecutive integers
 * @first: the least
 * @last: the greatest; at least @first
 */
struct gsock_flow_range {
	int64_t first;
	int64_t last;
};

/**
 * struct gsock_flow_value - a value; zeroed memory is no value
 * @type: enum gsock_flow_type
 * @count: entries in @ranges; 0 for any type but a set
 * @num: the integer, or 0 for false and 1 for true
 * @ranges: the elements of a set. The library returns them in ascending order, with a
 *	gap after each range, and accepts them in any order and with overlaps.
 */
struct gsock_flow_value {
	uint32_t type;
	uint32_t count;
	int64_t num;
	struct gsock_flow_range *ranges;
};

/**
 * struct gsock_flow_error - why a text was refused
 * @line: the line, from 1; 0 if the error has no place in the text
 * @column: the character in that line, from 1; a tab counts as one
 * @message: the condition, and perhaps ": " and the reason for it
 * @remedy: what to change, or ""
 */
struct gsock_flow_error {
	uint32_t line;
	uint32_t column;
	char message[320];
	char remedy[320];
};

/**
 * gsock_flow_value_parse() - read a constant, such as "true", "-7" or "{1..3,5}"
 * @text: the constant
 * @value: receives the value, which the caller frees with gsock_flow_value_free()
 * @error: receives the reason for a failure
 *
 * Return: 0; -EINVAL; -ENOMEM.
 */
int gsock_flow_value_parse(const char *text, struct gsock_flow_value *value,
			   struct gsock_flow_error *error);

/**
 * gsock_flow_value_format() - write a value as a constant, "none" or "undefined"
 * @value: the value
 *
 * Return: a string that the caller frees with free(), or NULL without memory.
 */
char *gsock_flow_value_format(const struct gsock_flow_value *value);

/**
 * gsock_flow_value_free() - free the ranges of a value, and leave no value
 * @value: a value from gsock_flow_value_parse()
 */
void gsock_flow_value_free(struct gsock_flow_value *value);

/* ---- programs ---- */

/* Bytes in the text of a program. */
#define GSOCK_FLOW_TEXT_MAX 65536

/* The qualifiers of a flow. "s-up" is both. */
#define GSOCK_FLOW_SAME 1
#define GSOCK_FLOW_UP 2

/* A compiled object. It never changes, so any number of threads may use it. */
struct gsock_flow_program;

/**
 * struct gsock_flow_port - an input or output of a program
 * @name: the name
 * @type: GSOCK_FLOW_BOOL, GSOCK_FLOW_INT or GSOCK_FLOW_SET
 * @qualifier: GSOCK_FLOW_SAME, GSOCK_FLOW_UP, both or 0
 * @output: 1 for an output, 0 for an input
 */
struct gsock_flow_port {
	const char *name;
	uint32_t type;
	uint32_t qualifier;
	uint32_t output;
};

/**
 * gsock_flow_compile() - check all objects of a text, and compile one
 * @text: the source in UTF-8, which is copied; may be ""
 * @object: an object of @text or else of the standard library; NULL for the last
 *	object of @text
 * @program: receives the program, which the caller frees
 * @error: receives the first error
 *
 * Return: 0; -EINVAL; -ENOMEM.
 */
int gsock_flow_compile(const char *text, const char *object,
		       struct gsock_flow_program **program,
		       struct gsock_flow_error *error);

/**
 * gsock_flow_program_port() - list the inputs of a program, and then its outputs
 * @program: the program
 * @index: from 0
 *
 * Return: a port that belongs to @program, or NULL after the last.
 */
const struct gsock_flow_port *
gsock_flow_program_port(const struct gsock_flow_program *program,
			unsigned int index);

/**
 * gsock_flow_program_free() - free a program, after all that run it
 * @program: the program, or NULL
 */
void gsock_flow_program_free(struct gsock_flow_program *program);

/* ---- running a program ---- */

/* After a withdrawal of its outputs, a member has this long to stop acting on them. */
#define GSOCK_FLOW_GRACE_MS 200

/**
 * enum gsock_flow_aggregation - how the operands of n members are collected
 * @GSOCK_FLOW_TREE: up a tree; a constant load on each member, and log n delays
 * @GSOCK_FLOW_RING: from member to member; the least load, and n delays
 * @GSOCK_FLOW_SEQUENCED: by a multicast from each member; the fewest delays, and n
 *	messages at each member
 */
enum gsock_flow_aggregation {
	GSOCK_FLOW_TREE,
	GSOCK_FLOW_RING,
	GSOCK_FLOW_SEQUENCED,
};

/**
 * struct gsock_flow_version - identifies the values of the shared flows
 * @epoch: with @seq, the execution: the id of the view in which the shared flows last
 *	had to start from their initial values, because no member knew them. Never 0.
 * @seq: see @epoch
 * @number: grows with each round and each view of that execution
 *
 * Compared field by field, versions grow as view ids do; see group(7).
 */
struct gsock_flow_version {
	uint64_t epoch;
	uint64_t seq;
	uint64_t number;
};

/* A member of a group that runs a program. */
struct gsock_flow;

/**
 * gsock_flow_aggregation_parse() - look up an aggregation
 * @text: "tree", "ring" or "sequenced"
 *
 * Return: an enum gsock_flow_aggregation, or -EINVAL.
 */
int gsock_flow_aggregation_parse(const char *text);

/**
 * gsock_flow_run() - join a group, and run a program with its other members
 * @loop: the loop. While it is not stepped, the rounds of all members wait.
 * @name: any string but ""; the group is "flow:NAME". For a recursive program, a name
 *	with slashes is a place in a hierarchy; see "RECURSION" in gsock-flow(7).
 * @program: must outlive @flow
 * @aggregation: like @program, the same at all members
 * @changed: runs when an output, the execution, gsock_flow_state() or gsock_flow_errmsg()
 *	may have changed; may be NULL
 * @arg: the argument of @changed
 * @flow: receives the member, which the caller frees
 *
 * Inputs that are set before the next step of @loop count in the member's first round.
 *
 * Return: 0; -EINVAL; -ENOMEM; an error of
 * bind(2).
 */
int gsock_flow_run(struct gsock_loop *loop, const char *name,
		   const struct gsock_flow_program *program,
		   enum gsock_flow_aggregation aggregation,
		   void (*changed)(void *arg), void *arg,
		   struct gsock_flow **flow);

/**
 * gsock_flow_set() - change an input
 * @flow: the member
 * @input: the name of the input
 * @value: the value, which is copied
 *
 * Local outputs follow at once. A round sees all the changes between two steps of the
 * loop together, and may miss a value that is replaced before it begins.
 *
 * Return: 0; -ENOENT if there is no such input; -EINVAL for another type; -E2BIG for
 * too many ranges; -ERANGE if an "up" input would fall. These change nothing. Any other
 * error is final, as in gsock_flow_state().
 */
int gsock_flow_set(struct gsock_flow *flow, const char *input,
		   const struct gsock_flow_value *value);

/**
 * gsock_flow_get() - get an output
 * @flow: the member
 * @output: the name of the output
 *
 * Return: NULL if there is no such output. Otherwise a value that is valid until the next
 * gsock_flow_set() or step of the loop. Its type is GSOCK_FLOW_NONE unless the state is 0.
 */
const struct gsock_flow_value *gsock_flow_get(const struct gsock_flow *flow,
					      const char *output);

/**
 * gsock_flow_state() - get the state as of the last step of the loop
 * @flow: the member
 *
 * Return: 0 while the member has outputs; -EINPROGRESS before its first round has ended,
 * and while its node has no quorum; or a final error, which also sets
 * gsock_loop_error(). -EPROTOTYPE: the group runs another program or aggregation,
 * or the hierarchy has other levels.
 * -ECONNRESET: evicted. -EACCES: the group's mode excludes the caller. -EPERM: its owner
 * is not trusted; see <gsock/loop.h>.
 */
int gsock_flow_state(struct gsock_flow *flow);

/**
 * gsock_flow_version() - get the version that the outputs are computed from
 * @flow: the member
 *
 * Return: the version; all zero unless the state is 0.
 */
struct gsock_flow_version gsock_flow_version(const struct gsock_flow *flow);

/**
 * gsock_flow_errmsg() - describe what keeps the outputs from following the inputs
 * @flow: the member
 *
 * Return: "", or a line with the condition and its remedy: a lost quorum, a member that
 * hangs, a group without a delegate, an invalid message, an overflow, or the final error.
 * It is valid until the next step of the loop.
 */
const char *gsock_flow_errmsg(const struct gsock_flow *flow);

/**
 * gsock_flow_free() - leave the group, without blocking
 * @flow: the member, or NULL. No callback follows.
 */
void gsock_flow_free(struct gsock_flow *flow);

#ifdef __cplusplus
}
#endif

#endif /* GSOCK_FLOW_H */
