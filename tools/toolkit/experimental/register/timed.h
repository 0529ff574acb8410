/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Timed quorums: the messages and the size of a quorum, which tests use too. */
#ifndef KIT_TIMED_H
#define KIT_TIMED_H

#include "register/register.h"

/* Above the largest quorum that valid options give for the largest group. */
#define TIMED_QUORUM_MAX 1024

enum timed_type {
	TIMED_QUERY = REGISTER_MSG_QUORUMS,
	TIMED_PROPAGATE,
	TIMED_REPLY,
	TIMED_CREATE,
};

/*
 * Return the least size at which two random quorums of @n servers are disjoint with a
 * probability of at most @miss, if the share @churn of the servers is replaced in between.
 */
unsigned int timed_quorum_size(unsigned int n, double churn, double miss);

#endif /* KIT_TIMED_H */
