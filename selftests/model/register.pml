/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Reads and a write of one register during two reconfigurations of majorities
 * (tools/docs/experimental.rst, "Shared registers").
 *
 * The configurations are {0, 1, 2}, {1, 2, 3} and {0}. With -DRIVAL there is no
 * third, but {3} is also proposed as the second, and each server may see either
 * proposal first: the model does not rely on safe order. A server may learn of
 * an installation at any later time, or never, which also covers crashes.
 *
 * The register is 0 until the write stores 1. The reader reads again and again.
 * A request and its reply are one step, since a late reply only delays the end
 * of a phase.
 *
 * Rules, each of which -DNO_<rule> disables:
 *
 * WRITE_BACK		a read propagates what it has found,
 * STABLE_IS_QUORUM	unless a whole quorum has replied with that tag
 * ONE_VOTE		a server accepts one successor of a configuration
 * REFUSAL		a server that has voted refuses who does not know the vote
 * BOTH_QUORUMS		a phase needs a majority of the successor, too
 * RESTART		a phase drops its replies when it learns something new
 * COPY_MAJORITY	a new replica needs the registers of an old majority
 * INSTALL_MAJORITY	a majority of the new replicas must have them
 *
 * ATOMIC: a read returns 1 if it starts after an operation has ended with 1.
 * ONE_SUCCESSOR: only one configuration of each number is installed.
 */
#define HAS(set, i) ((set) >> (i) & 1)
#define COUNT(s) (HAS(s, 0) + HAS(s, 1) + HAS(s, 2) + HAS(s, 3))
#define MAJORITY(mask, set) (2 * COUNT((mask) & (set)) > COUNT(set))

/* A proposal is an index into these. */
#define SET(p) (p == 1 -> 14 : (p == 2 -> 8 : 1))
#define REPLACES(p) (p == 3 -> 2 : 1)
#define DONE(p) (installed[REPLACES(p) + 1] == SET(p))

byte installed[4] = { 0, 7, 0, 0 };	/* the replicas of each number */
byte number[4] = 1;		/* the last configuration that a server knows */
byte next[4];			/* its proposal, or 0 */
byte value;			/* mask of the servers that have 1 */
byte votes[4];			/* for each proposal, the mask of voters */
byte sent[4];			/* and of those whose vote has carried 1 */
byte copied[4];			/* and of the new replicas that have copied */
bit ended;			/* an operation has ended with 1 */

hidden byte ATOMIC;
hidden byte ONE_SUCCESSOR;
hidden byte SEEN;

#ifdef NO_ONE_VOTE
#define MAY_VOTE(i, p) (next[i] != p)
#else
#define MAY_VOTE(i, p) (!next[i])
#endif
#ifdef NO_COPY_MAJORITY
#define ENOUGH(donors, set) (donors)
#else
#define ENOUGH(donors, set) MAJORITY(donors, set)
#endif
#ifdef NO_INSTALL_MAJORITY
#define READY(p) (copied[p])
#else
#define READY(p) MAJORITY(copied[p], SET(p))
#endif
#ifdef NO_REFUSAL
#define REFUSES(i) (number[i] > known)
#else
#define REFUSES(i) (number[i] > known || \
		    (number[i] == known && next[i] && next[i] != proposal))
#endif
#ifdef NO_BOTH_QUORUMS
#define QUORUM(mask) MAJORITY(mask, installed[known])
#else
#define QUORUM(mask) (MAJORITY(mask, installed[known]) && \
		      (!proposal || MAJORITY(mask, SET(proposal))))
#endif
#if defined(NO_WRITE_BACK)
#define STABLE true
#elif defined(NO_STABLE_IS_QUORUM)
#define STABLE (!ones || COUNT(ones) > 1)
#else
#define STABLE (!ones || QUORUM(ones))
#endif

/* Only the servers of the two configurations take part in a proposal. */
#define ACCEPT(i, p) \
	:: d_step { \
		number[i] == REPLACES(p) && MAY_VOTE(i, p) && \
		HAS(installed[number[i]] | SET(p), i) -> \
		next[i] = p; \
		votes[p] = votes[p] | \
			   (DONE(p) -> 0 : installed[number[i]] & 1 << i); \
		sent[p] = sent[p] | votes[p] & value & 1 << i \
	}
/* With 0 if enough votes have carried 0, or with 1 if any has carried 1. */
#define COPY(i, p) \
	:: d_step { \
		next[i] == p && HAS(SET(p) & ~copied[p], i) && \
		ENOUGH(votes[p] & ~sent[p], installed[number[i]]) -> \
		copied[p] = copied[p] | 1 << i \
	} \
	:: d_step { \
		next[i] == p && HAS(SET(p) & ~copied[p], i) && sent[p] && \
		ENOUGH(votes[p], installed[number[i]]) -> \
		value = value | 1 << i; \
		copied[p] = copied[p] | 1 << i \
	}
#define LEARN(i) \
	:: d_step { \
		number[i] < 3 && installed[number[i] + 1] -> \
		number[i]++; \
		next[i] = 0 \
	}
/* Later copies are left out, since they only spread the write further. */
#define INSTALL(p) \
	:: d_step { \
		READY(p) -> \
		assert(ONE_SUCCESSOR || !installed[REPLACES(p) + 1]); \
		installed[REPLACES(p) + 1] = SET(p); \
		votes[p] = 0; \
		sent[p] = 0; \
		copied[p] = 0 \
	}

active proctype servers()
{
end:	do
	ACCEPT(0, 1) ACCEPT(1, 1) ACCEPT(2, 1) ACCEPT(3, 1)
	COPY(1, 1) COPY(2, 1) COPY(3, 1) INSTALL(1)
#ifdef RIVAL
	ACCEPT(0, 2) ACCEPT(1, 2) ACCEPT(2, 2) ACCEPT(3, 2)
	COPY(3, 2) INSTALL(2)
#else
	ACCEPT(0, 3) ACCEPT(1, 3) ACCEPT(2, 3) ACCEPT(3, 3)
	COPY(0, 3) INSTALL(3)
#endif
	LEARN(0) LEARN(1) LEARN(2) LEARN(3)
	od
}

#ifdef NO_RESTART
#define RESTART skip
#else
#define RESTART replied = 0; ones = 0
#endif
#define ASKED (installed[known] | (proposal -> SET(proposal) : 0))
#define REQUEST(i) \
	:: d_step { \
		REFUSES(i) && (number[i] > known || !proposal) -> \
		known = number[i]; \
		proposal = next[i]; \
		RESTART \
	} \
	:: d_step { \
		!REFUSES(i) && HAS(ASKED & ~replied, i) -> \
		value = value | propagate << i; \
		replied = replied | 1 << i; \
		ones = ones | (propagate -> 0 : value & 1 << i) \
	}

/*
 * A write that is in progress has reached any servers, so the write and the
 * reads need not overlap otherwise: one client runs the write to any point, and
 * then abandons or completes it. The reader starts without any knowledge.
 */
active proctype client()
{
	byte known = 1, proposal, replied, ones;
	bit propagate = 1, expected;

end:	do
	REQUEST(0) REQUEST(1) REQUEST(2) REQUEST(3)
	:: d_step {
		!propagate && QUORUM(replied) ->
		assert(ATOMIC || ones || !expected);
#ifdef SEE_FAST_READ
		assert(SEEN || !(ones && STABLE && known == 2 && proposal));
#endif
		ended = ended || (ones && STABLE);
		propagate = !STABLE;
		expected = ended && !propagate;
		replied = 0;
		ones = 0
	}
	:: d_step {
		propagate ->
		ended = ended || QUORUM(replied);
		known = 1;
		proposal = 0;
		replied = 0;
		propagate = 0;
		expected = ended
	}
	:: d_step {
		!propagate && !ended && !replied -> propagate = 1
	}
	od
}
