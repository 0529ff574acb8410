/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Flow control in one group (kmod/docs/protocol.rst, "Rules of flow control").
 *
 * Two nodes send K multicasts each to R receivers. A message costs 1 or LARGE.
 * Limits are cumulative, so the model keeps only their differences: credit is
 * offered, arrives, and is used by a message, which is delivered and read. All
 * of that takes any time. Requests are repeated, so a receiver sees them at any
 * time too. MOVES times, a receiver moves its loan to the other sender, or a
 * sender leaves the group and a new one takes its place.
 *
 * Rules, each of which -DNO_<rule> disables:
 *
 * BUDGET	unread and promised credit stay within the budget and the overdrafts
 * RECALL	a sender with more credit than its window gives it back
 * SERIAL	a sender ignores the offers that precede its return
 * IN_FLIGHT	messages in flight still count when their credit is given back,
 * DEPARTED	and when their sender has left
 * ONE_MESSAGE	a sender with nothing unread may exceed the budget by a message,
 * CEILING	unless the total would exceed it by more than LARGE for each sender
 *
 * With STALLED, the receiver reads only the messages of sender 0.
 *
 * Invariant BOUND: what is unread exceeds the budget by no more than the receiver
 * has recorded, which is at most LARGE for each sender.
 * Invariant PROGRESS: when nothing more can happen, no sender is blocked. With
 * STALLED, sender 0 is blocked only by the ceiling.
 */
#ifndef R
#define R 1
#endif
#ifndef K
#define K 2
#endif
#ifndef MOVES
#define MOVES 2
#endif
#define BUDGET 2
#define LARGE 3
#define CEILING (BUDGET + 2 * LARGE)

/* Indexed by PAIR(sender, receiver). */
#define PAIR(s, r) ((r) * 2 + (s))
byte offered[2 * R];		/* credit on its way to the sender */
byte credit[2 * R];
byte flight[2 * R];		/* messages on their way */
byte unread[2 * R];
byte promised[2 * R];		/* the receiver's count of the first three */
byte overdraft[2 * R];
bool returning[2 * R];		/* a return is on its way */

byte borrower[R];		/* the sender with the loan */
byte excess[R];			/* the most that was allowed beyond the budget */
byte late[R];			/* messages of departed senders, on their way */
byte orphaned[R];		/* likewise, unread */
byte need[2];			/* cost of the sender's next message, or 0 */
byte left[2] = K;
byte moves = MOVES;

hidden byte BOUND;
hidden byte PROGRESS;
hidden byte SEEN;
hidden byte i;

#define LAST (R - 1)
/* The windows add up to the budget. An idle sender without a loan has none. */
#define WINDOW(s, r) \
	(borrower[r] == (s) -> BUDGET - (need[1 - (s)] > 0) : (need[s] > 0))
#define OVERDRAFTS(r) (overdraft[PAIR(0, r)] + overdraft[PAIR(1, r)])
#define QUEUED(r) (unread[PAIR(0, r)] + unread[PAIR(1, r)] + orphaned[r])
#ifdef NO_DEPARTED
#define LATE(r) 0
#else
#define LATE(r) late[r]
#endif
#define TOTAL(r) (QUEUED(r) + promised[PAIR(0, r)] + promised[PAIR(1, r)] + LATE(r))
#ifdef NO_BUDGET
#define FITS(r, more) true
#else
#define FITS(r, more) (TOTAL(r) + (more) <= BUDGET + OVERDRAFTS(r))
#endif
#define LACKS(s, r) (credit[PAIR(s, r)] < need[s])
/* The receiver has nothing on its way that would meet the request. */
#define REFUSES(s, r) (credit[PAIR(s, r)] + offered[PAIR(s, r)] < need[s])
#define MISSING(s, r) (need[s] - credit[PAIR(s, r)] - offered[PAIR(s, r)])
#ifdef NO_CEILING
#define BELOW_CEILING(s, r) true
#else
#define BELOW_CEILING(s, r) (TOTAL(r) + MISSING(s, r) <= CEILING)
#endif
#define BOUNDED(r) (QUEUED(r) <= BUDGET + excess[r] && BUDGET + excess[r] <= CEILING)
#ifdef STALLED
#define READS(s) ((s) == 0)
#else
#define READS(s) true
#endif
#ifdef NO_RECALL
#define RECALLED(s, r) false
#else
#define RECALLED(s, r) (credit[PAIR(s, r)] + offered[PAIR(s, r)] > \
	WINDOW(s, r) + overdraft[PAIR(s, r)] && \
	!FITS(r, 1) && (REFUSES(0, r) || REFUSES(1, r)))
#endif

inline record(r, beyond)
{
	excess[r] = (beyond > excess[r] -> beyond : excess[r])
}

inline give_back(s, r)
{
	credit[PAIR(s, r)] = 0;
#ifndef NO_SERIAL
	offered[PAIR(s, r)] = 0;
#endif
	returning[PAIR(s, r)] = true
}

inline depart(s, r)
{
	late[r] = late[r] + flight[PAIR(s, r)];
	orphaned[r] = orphaned[r] + unread[PAIR(s, r)];
	offered[PAIR(s, r)] = 0;
	credit[PAIR(s, r)] = 0;
	flight[PAIR(s, r)] = 0;
	unread[PAIR(s, r)] = 0;
	promised[PAIR(s, r)] = 0;
	overdraft[PAIR(s, r)] = 0;
	returning[PAIR(s, r)] = false
}

/* What happens between sender @s and receiver @r. */
proctype pair(byte s; byte r)
{
	byte p = PAIR(s, r);

end:	do
	:: d_step {
		!returning[p] && FITS(r, 1) && REFUSES(s, r) &&
		promised[p] + unread[p] < WINDOW(s, r) + overdraft[p] ->
		offered[p]++;
		promised[p]++
	}
	/* A window and an overdraft are also refilled without a request. */
	:: d_step {
		R == 1 && left[s] && !need[s] && !returning[p] && FITS(r, 1) &&
		!REFUSES(1 - s, r) &&
		promised[p] + unread[p] < WINDOW(s, r) + overdraft[p] ->
		offered[p]++;
		promised[p]++
	}
	:: d_step {
		need[s] == LARGE && REFUSES(s, r) && !returning[p] &&
		overdraft[p] < LARGE ->
		overdraft[p] = LARGE;
		record(r, OVERDRAFTS(r))
	}
#ifndef NO_ONE_MESSAGE
	:: d_step {
		!returning[p] && REFUSES(s, r) && !unread[p] && !flight[p] &&
		!FITS(r, MISSING(s, r)) && BELOW_CEILING(s, r) ->
		promised[p] = promised[p] + MISSING(s, r);
		offered[p] = offered[p] + MISSING(s, r);
		record(r, TOTAL(r) - BUDGET)
	}
#endif
	:: d_step {
		offered[p] ->
		credit[p] = credit[p] + offered[p];
		offered[p] = 0
	}
	:: d_step { !returning[p] && RECALLED(s, r) -> give_back(s, r) }
	:: d_step {
		returning[p] ->
		returning[p] = false;
#ifdef NO_IN_FLIGHT
		promised[p] = 0;
#else
		promised[p] = flight[p];
#endif
	}
	:: d_step {
		flight[p] ->
		promised[p] = (promised[p] > flight[p] -> promised[p] - flight[p] : 0);
		unread[p] = unread[p] + flight[p];
		flight[p] = 0;
		assert(BOUND || BOUNDED(r))
	}
	/* Reading repays the overdraft, and a large message renews it. */
	:: d_step {
		unread[p] && READS(s) ->
		if
		:: unread[p] >= LARGE -> overdraft[p] = LARGE
		:: else ->
			overdraft[p] = (overdraft[p] > unread[p] -> overdraft[p] - unread[p] : 0)
		fi;
		record(r, OVERDRAFTS(r));
		unread[p] = 0
	}
	od
}

proctype sender(byte s)
{
end:	do
	:: d_step { !need[s] && left[s] -> left[s]--; need[s] = 1 }
	:: d_step { !need[s] && left[s] -> left[s]--; need[s] = LARGE }
	:: d_step {
		need[s] && !LACKS(s, 0) && !LACKS(s, LAST) ->
		for (i : 0 .. LAST) {
			credit[PAIR(s, i)] = credit[PAIR(s, i)] - need[s];
			flight[PAIR(s, i)] = flight[PAIR(s, i)] + need[s]
		}
		need[s] = 0
	}
	:: d_step {
		moves && R == 1 -> moves--;
		depart(s, 0)
	}
	:: d_step { moves && borrower[0] != s -> moves--; borrower[0] = s }
	od
}

init
{
	atomic {
		for (i : 0 .. LAST) {
			run pair(0, i);
			run pair(1, i)
		}
		run sender(0);
		run sender(1)
	}
	do
	:: d_step {
		late[0] ->
		orphaned[0] = orphaned[0] + late[0];
		late[0] = 0;
		assert(BOUND || BOUNDED(0))
	}
#ifndef STALLED
	:: d_step { orphaned[0] -> orphaned[0] = 0 }
#endif
#ifdef SEE_BOTH_LARGE
	:: unread[0] >= LARGE && unread[1] >= LARGE -> assert(SEEN || false)
#endif
	:: timeout -> break
	od;
#ifdef STALLED
	assert(PROGRESS || !need[0] || !BELOW_CEILING(0, 0))
#else
	assert(PROGRESS || (!need[0] && !need[1]))
#endif
}
