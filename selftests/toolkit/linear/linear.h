/* SPDX-License-Identifier: GPL-2.0 */
/*
 * A linearizability checker for key-value histories. An operation is a list of steps
 * that take effect together, so for transactions this is strict serializability.
 *
 *	r KEY VALUE	the key had this value		w KEY VALUE	put
 *	n KEY VALUE	it had another value		d KEY		delete
 *	c KEY OLD NEW	compare-and-set succeeded	a KEY DELTA	add
 *
 * Keys are words, and values are 64-bit integers. An absent key has the value 0. Of the
 * "n" steps of an operation, which are the comparisons that failed together, one must
 * hold. An operation without an end may take effect at any time after its begin at which
 * its steps hold, or never. Operations with a time in common are concurrent.
 *
 * The functions abort if memory runs out.
 */
#ifndef KIT_LINEAR_H
#define KIT_LINEAR_H

#include <stdbool.h>
#include <stdint.h>

#define LINEAR_NO_END UINT64_MAX

enum linear_result {
	LINEAR_OK,
	LINEAR_VIOLATION,
	LINEAR_UNDECIDED, /* the search has reached its limit */
};

struct linear;

struct linear *linear_new(void);
void linear_free(struct linear *history);
/* Add an operation. Return false if it is malformed. */
bool linear_add(struct linear *history, uint64_t begin, uint64_t end,
		const char *steps);
enum linear_result linear_check(struct linear *history);
/* After a check that failed, name the first operation that no order gets past. */
const char *linear_error(const struct linear *history);

#endif /* KIT_LINEAR_H */
