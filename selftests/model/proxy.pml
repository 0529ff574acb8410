/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The lease that one node, X, gets through the coordinator R (kmod/docs/protocol.rst,
 * "Lease by proxy"). lease.pml has the change of the epoch.
 *
 * R, A and B have one vote each, and X has none. So A and B can omit X without R.
 * Each of the three can restart, and vote for a formation, which omits X too. A
 * grantor's grant to R is left out: R can end it at any time, so nothing may rest on
 * it. Time and messages are as in lease.pml.
 *
 * Rules, each of which -DNO_<rule> disables:
 *
 * PROXY_BINDS		who grants a request of R also grants to the nodes that it covers
 * PROXY_VOTER_STOPS	but not after a vote
 * PROXY_BOUNDED	R passes on no more than its own lease,
 * PROXY_COVERED	and only if that ends after all requests that did not cover X,
 * PROXY_OWN_GRANT	and no more than it has granted to X itself
 * PROXY_CONFIRMED	after a release, X waits until each node has granted directly
 * RELEASE_SUSPENDS	a release only suspends a grant, until the next request
 *
 * Invariant V15: X has no lease once a view without X is decided.
 */
#define LEASE 2			/* ticks */

#define R 0
#define A 1
#define B 2

bool member[3] = 1;		/* the node has not restarted */
bool voted[3];			/* for a view without X */
byte grant[3];			/* ticks until the node's grant to X ends */
bool released[3];		/* X has released that grant */
bool release[3];		/* a release is in flight to the node */
bool confirmed[3];		/* it has granted a request since X's last release */
byte offer[3];			/* ticks of lease that it has echoed to R */
byte own;			/* ticks of R's lease */
byte uncovered;			/* ticks of R's last request that did not cover X */
byte request;			/* ticks of the last request of X that R has granted */
byte proxy;			/* ticks of lease that R has passed on */
byte lease;			/* ticks until X suspends its members */

hidden byte V15;
hidden byte SEEN;

#define DOWN(t) t = (t > 0 -> t - 1 : 0)
#define MIN(a, b) (a < b -> a : b)
#define MAX(a, b) (a > b -> a : b)
#define GRANTS(i) (member[i] && !voted[i])

#ifdef NO_PROXY_VOTER_STOPS
#define ECHOES(i) member[i]
#else
#define ECHOES(i) GRANTS(i)
#endif
#ifdef NO_PROXY_BOUNDED
#define BOUND LEASE
#else
#define BOUND own
#endif
#ifdef NO_PROXY_COVERED
#define COVERED (own > 0)
#else
#define COVERED (own > uncovered)
#endif
#ifdef NO_PROXY_OWN_GRANT
#define GRANTED LEASE
#else
#define GRANTED request
#endif
#ifdef NO_PROXY_CONFIRMED
#define CONFIRMED true
#else
#define CONFIRMED (confirmed[R] && confirmed[A] && confirmed[B])
#endif

/*
 * A request of X arrives at i. It may ask for less than R does, so only R's grant is
 * counted on. A release that it has overtaken is ignored.
 */
inline direct(i)
{
	grant[i] = (i == R -> LEASE : grant[i]);
	request = (i == R -> LEASE : request);
	released[i] = false;
	release[i] = false;
	confirmed[i] = true
}

/* A request of R that covers X arrives at i. */
inline covering(i)
{
#ifndef NO_PROXY_BINDS
	grant[i] = LEASE;
#endif
	offer[i] = LEASE
}

inline released_at(i)
{
	release[i] = false;
#ifdef NO_RELEASE_SUSPENDS
	grant[i] = 0;
#endif
	released[i] = true
}

inline start(i)
{
	member[i] = false;
	release[i] = false;
	released[i] = false;
	grant[i] = LEASE
}

/* X suspends its members, voids its requests, and releases all grants. */
inline resign()
{
	lease = 0; request = 0; proxy = 0;
	confirmed[R] = false; confirmed[A] = false; confirmed[B] = false;
	release[R] = member[R]; release[A] = member[A]; release[B] = member[B]
}

#define NODE(i) \
	:: d_step { GRANTS(i) -> direct(i) } \
	:: d_step { release[i] -> released_at(i) } \
	:: d_step { !voted[i] && (released[i] || !grant[i]) -> voted[i] = true } \
	:: d_step { GRANTS(i) -> start(i) }

#define GRANTOR(i) \
	:: d_step { member[R] && ECHOES(i) -> covering(i) } \
	:: d_step { member[R] && ECHOES(i) -> uncovered = LEASE; offer[i] = LEASE } \
	:: d_step { GRANTS(R) && offer[i] > own -> own = offer[i] }

active proctype cluster()
{
	do
	:: d_step {
		DOWN(lease); DOWN(proxy); DOWN(request);
		DOWN(own); DOWN(uncovered); DOWN(offer[A]); DOWN(offer[B]);
		DOWN(grant[R]); DOWN(grant[A]); DOWN(grant[B])
	}
	NODE(R)
	NODE(A)
	NODE(B)
	GRANTOR(A)
	GRANTOR(B)
	:: d_step { resign() }
	:: d_step { GRANTS(R) && COVERED -> proxy = MAX(proxy, MIN(BOUND, GRANTED)) }
	:: d_step { CONFIRMED && proxy > lease -> lease = proxy }
	:: d_step { voted[R] + voted[A] + voted[B] > 1 -> assert(V15 || lease == 0) }
#ifdef SEE_PROXY_OUTLASTS	/* X has a lease although R has restarted and A has voted */
	:: d_step { assert(SEEN || !(lease && !member[R] && voted[A])) }
#endif
	od
}
