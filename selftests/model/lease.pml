/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The lease of one node, X (kmod/docs/protocol.rst, "Rules of the lease").
 *
 * Epoch 1 has the nodes X, A and B, with one vote each. Its successor either
 * omits X, or is epoch 2, which adds P with so many votes that P can then omit
 * X alone. While no node has voted for epoch 2, A and B can also restart or
 * rejoin, and form a new cluster. Paxos is reduced to its result: a value is
 * decided when a quorum has voted for it, and any node may learn it later or
 * never.
 *
 * Time passes in ticks, at any point. A request reaches the grantor at once,
 * which is the worst case, since the lease starts with the request and the
 * grant with its arrival. Grants and releases take any time. Clocks do not
 * drift, so a grant is only as long as a lease.
 *
 * Rules, each of which -DNO_<rule> disables:
 *
 * GRANT_BINDS		no vote for a view without X while a grant lasts
 * VOTER_STOPS		a node that has voted grants nothing in that epoch
 * SAME_EPOCH		only grants from the holder's own epoch count
 * ENTRY_GRANT		a node that enters an epoch has granted to all its nodes
 * START_GRANT		a node that starts has granted to all
 * REJOIN_KEEPS		a new incarnation keeps the grants of the previous one
 * RELEASE_DROPS	X gives up its lease before it releases the grants,
 * RELEASE_VOIDS	and does not use those that are still in flight
 * RELEASE_IN_ORDER	a release that a request has overtaken is ignored,
 * RELEASE_SAME_EPOCH	and so is one from another epoch
 *
 * Invariant V15: X has no lease once a view without X is decided.
 */
#define LEASE 2			/* ticks */

#define X 0
#define A 1
#define B 2
#define P 3

#define KEEP 1			/* votes: for epoch 2 */
#define OMIT 2			/* for a view without X */

byte epoch[4] = { 1, 1, 1, 0 };	/* 0: in none */
byte vote[4];
byte grant[4];			/* ticks until the node's grant ends */
byte offer[4];			/* ticks of lease in its last heartbeat */
byte offer_epoch[4];		/* the epoch of that heartbeat */
byte release[4];		/* epoch of a release in flight to the node, or 0 */
byte lease;			/* ticks until X suspends its members */
byte decided;			/* the successor of epoch 1 */

hidden byte V15;
hidden byte SEEN;

#define DOWN(t) t = (t > 0 -> t - 1 : 0)
#define VOTES(v) ((epoch[X] == 1 && vote[X] == v) + \
		  (epoch[A] == 1 && vote[A] == v) + \
		  (epoch[B] == 1 && vote[B] == v))

#ifdef NO_GRANT_BINDS
#define FREE(i) true
#else
#define FREE(i) (grant[i] == 0)
#endif
#ifdef NO_VOTER_STOPS
#define GRANTS(i) true
#else
#define GRANTS(i) (vote[i] == 0)
#endif
#ifdef NO_SAME_EPOCH
#define CURRENT(i) true
#else
#define CURRENT(i) (offer_epoch[i] == epoch[X])
#endif
#ifdef NO_RELEASE_SAME_EPOCH
#define RELEASED(i) (release[i] && epoch[i])
#else
#define RELEASED(i) (release[i] && release[i] == epoch[i])
#endif

inline omitted()
{
	assert(V15 || lease == 0)
#ifdef SEE_OMITTED_LATER	/* X holds a lease in epoch 2, and is omitted */
	; assert(SEEN || !(epoch[X] == 2 && offer_epoch[P] == 2))
#endif
}

/* X suspends its members, and releases all grants. */
inline resign()
{
#ifndef NO_RELEASE_DROPS
	lease = 0;
#endif
#ifndef NO_RELEASE_VOIDS
	offer[A] = 0; offer[B] = 0; offer[P] = 0;
#endif
	release[A] = epoch[X]; release[B] = epoch[X]; release[P] = epoch[X]
}

inline enter(i)
{
	epoch[i] = 2;
	vote[i] = 0
#ifndef NO_ENTRY_GRANT
	; grant[i] = (i == X -> 0 : LEASE)
#endif
}

/* What the grantor i can do. */
#define GRANTOR(i) \
	:: d_step { epoch[i] && GRANTS(i) && vote[X] != OMIT -> \
		request(i) } \
	:: d_step { RELEASED(i) -> release[i] = 0; grant[i] = 0 } \
	:: d_step { decided == KEEP && epoch[i] == (i != P) -> enter(i) }

/* What A and B can do besides, as nodes of epoch 1. */
#define FOUNDER(i) \
	:: d_step { epoch[X] == 1 && CURRENT(i) && GRANTS(X) && \
		    offer[i] > lease -> lease = offer[i] } \
	:: d_step { epoch[i] == 1 && !vote[i] -> vote[i] = KEEP } \
	:: d_step { epoch[i] < 2 && !vote[i] && FREE(i) -> vote[i] = OMIT } \
	:: d_step { epoch[i] == 1 && !vote[i] -> start(i) } \
	:: d_step { epoch[i] == 1 && !vote[i] -> rejoin(i) }

/* A request of X arrives at i, which grants it. */
inline request(i)
{
	grant[i] = LEASE;
	offer[i] = LEASE;
	offer_epoch[i] = epoch[i]
#ifndef NO_RELEASE_IN_ORDER
	; release[i] = 0
#endif
}

inline start(i)
{
	epoch[i] = 0;
	release[i] = 0;
#ifdef NO_START_GRANT
	grant[i] = 0
#else
	grant[i] = LEASE
#endif
}

inline rejoin(i)
{
	epoch[i] = 0;
	release[i] = 0
#ifdef NO_REJOIN_KEEPS
	; grant[i] = 0
#endif
}

active proctype cluster()
{
	do
	:: d_step {
		DOWN(lease);
		DOWN(grant[A]); DOWN(grant[B]); DOWN(grant[P]);
		DOWN(offer[A]); DOWN(offer[B]); DOWN(offer[P])
	}
	GRANTOR(A)
	GRANTOR(B)
	GRANTOR(P)
	FOUNDER(A)
	FOUNDER(B)
	:: d_step { resign() }
	:: d_step { epoch[X] == 1 && !vote[X] -> vote[X] = KEEP }
	:: d_step { epoch[X] == 1 && !vote[X] -> resign(); vote[X] = OMIT }
	:: d_step { !decided && VOTES(KEEP) > 1 -> decided = KEEP }
	:: d_step { !decided && VOTES(OMIT) > 1 -> decided = OMIT; omitted() }
	:: d_step { decided == KEEP && epoch[X] == 1 -> enter(X) }
	/* A formation; nodes that are still in epoch 1 take part as suspended. */
	:: d_step { !decided && vote[A] == OMIT && vote[B] == OMIT ->
		decided = OMIT; omitted() }
	/* In epoch 2, P is a quorum, and no quorum lacks P. */
	:: d_step { epoch[X] == 2 && CURRENT(P) && offer[P] > lease ->
		lease = offer[P] }
	:: d_step { epoch[P] == 2 && !vote[P] && FREE(P) -> vote[P] = OMIT }
	:: d_step { decided == OMIT || vote[P] == OMIT -> omitted() }
	od
}
