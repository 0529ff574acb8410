/* SPDX-License-Identifier: GPL-2.0 */
/* The seed for the random choices of test programs. */
#ifndef SEED_H
#define SEED_H

#include <stdlib.h>

/* Return VMSEED from the environment, or its default. */
static inline unsigned int test_seed(void)
{
	const char *text = getenv("VMSEED");

	return text ? strtoull(text, NULL, 10) : 1;
}

#endif /* SEED_H */
