/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * One group view change (kmod/docs/protocol.rst, "Rules of group views").
 *
 * The old view has the sequencer Q and the nodes A and B. A log entry adds N. A may
 * send a total message in the old view, and sends a message in the new view, which is
 * safe with -DSAFE. Each variable is the set of nodes that hold an item. At any
 * time the epoch ends with any set of survivors, and the cut is what they hold.
 *
 * Rules, each of which -DNO_<rule> disables:
 *
 * ALL_FLUSHED		the marker waits for FLUSHED from the subtree or from each node
 * SUBTREE		B, the parent of A, speaks for both only when A has flushed
 * OWN_STABLE		a node has flushed only when its earlier items are stable
 * RECORDS_FIRST	the marker follows the order records of the old view
 * MARKER_STABLE	an old node installs the view when the marker is stable
 * OPEN			a new node installs it when one old node has
 * LOST_MARKER		without the marker in the cut, later messages of failed
 *			nodes are void
 * APPLIED		the commit point covers a message only when all nodes have
 *			applied the entry of its view
 * ALL_FINISHED		the log entry for the floor waits for all old nodes to
 *			install the view. A node that applies it frees the old region
 * BELOW_FLOOR		a marker below the floor of the cut is not lost, although
 *			no promise lists it
 *
 * V2: survivors deliver what a node delivered before it installed the view, and what
 * another survivor has delivered. V5: no survivor of the old view delivers the
 * second message without the first. V8: survivors can deliver a safe message.
 */
#define Q 1
#define A 2
#define B 4
#define N 8
#define OLD (Q | A | B)
#define ALL (OLD | N)

byte applied;			/* the log entry */
byte first;			/* A's message in the old view */
byte record;			/* its order record */
byte flushed;			/* senders of the FLUSHED items that Q has */
byte reported;			/* senders of the FLUSHED packets that have arrived */
byte marker;
byte installed;
byte second;			/* A's message in the new view */
byte delivered;			/* that message */
byte floor;			/* the log entry for the floor */
byte survivors;

hidden byte V2;
hidden byte V5;
hidden byte V8;
hidden byte SEEN;

#ifdef NO_ALL_FLUSHED
#define FLUSHED true
#else
#define FLUSHED ((reported & B) || flushed == (A | B))
#endif
#ifdef NO_SUBTREE
#define CHILDREN(n) true
#else
#define CHILDREN(n) ((n) == A || (reported & A))
#endif
#ifdef NO_OWN_STABLE
#define STABLE(n) true
#else
#define STABLE(n) ((n) != A || !first || first == OLD)
#endif
#ifdef NO_RECORDS_FIRST
#define ORDERED true
#else
#define ORDERED (!(first & Q) || record)
#endif
#ifdef NO_MARKER_STABLE
#define MARKED(n) (marker & (n))
#else
#define MARKED(n) (marker == OLD)
#endif
#ifdef NO_OPEN
#define OPENED true
#else
#define OPENED (installed & Q)
#endif
#if defined(SAFE) && defined(NO_APPLIED)
#define HELD (second == ALL)
#elif defined(SAFE)
#define HELD ((second & applied) == ALL)
#else
#define HELD true
#endif
#ifdef NO_ALL_FINISHED
#define FINISHED (installed & Q)
#else
#define FINISHED ((installed & OLD) == OLD)
#endif
/* The survivors that still have an item of the old region, and promise it. */
#define PROMISED(item) (survivors & (item) & ~floor)
#ifdef NO_BELOW_FLOOR
#define LOST (!PROMISED(marker))
#else
#define LOST (!PROMISED(marker) && !(survivors & floor))
#endif
#ifdef NO_LOST_MARKER
#define VOID false
#else
#define VOID (!(survivors & A) && (survivors & OLD) && LOST)
#endif
#define LACKS(set, n) (!((set) & (n)))

bool before;			/* the record precedes the marker */

active [4] proctype node()
{
	byte n = 1 << _pid;

end:	do
	:: d_step { LACKS(applied, n) -> applied = applied | n }
	:: d_step { n == A && LACKS(applied, A) && !first -> first = A }
	:: d_step { n != N && first && LACKS(first, n) -> first = first | n }
	:: d_step { n == Q && (first & Q) && !record -> record = Q; before = !marker }
	:: d_step { n != N && record && LACKS(record, n) -> record = record | n }
	:: d_step {
		(n & (A | B)) && (applied & n) && STABLE(n) && LACKS(flushed, n) ->
		flushed = flushed | n
	}
	:: d_step {
		(n & (A | B)) && (applied & n) && STABLE(n) && CHILDREN(n) &&
		LACKS(reported, n) -> reported = reported | n
	}
	:: d_step { n == Q && (applied & Q) && FLUSHED && ORDERED && !marker -> marker = Q }
	/* The marker and the record are in one stream. */
	:: d_step {
		n != N && marker && LACKS(marker, n) && (!before || (record & n)) ->
		marker = marker | n
	}
	:: d_step {
		(applied & n) && LACKS(installed, n) &&
		(n == N -> OPENED : MARKED(n) && (LACKS(first, n) || (record & n))) ->
		installed = installed | n
	}
	:: d_step { n == A && (applied & A) && !second -> second = A }
	:: d_step { second && LACKS(second, n) -> second = second | n }
	:: d_step {
		(installed & second & n) && HELD && LACKS(delivered, n) ->
		delivered = delivered | n
	}
	:: d_step { n == Q && FINISHED && !floor -> floor = Q }
	:: d_step { floor && (applied & n) && LACKS(floor, n) -> floor = floor | n }
	od
}

active proctype cut()
{
	atomic {
		select (survivors : 1 .. 15);
		assert(V2 || !(installed & first) || !(survivors & OLD & ~installed) ||
		       (PROMISED(first) && PROMISED(record)));
		assert(V2 || !(installed & OLD & ~first) || !(survivors & first & ~A) ||
		       !first);
		assert(V2 || !(delivered & survivors) || !VOID);
		assert(V5 || !(survivors & second) || !(survivors & OLD) ||
		       !(survivors & applied) || VOID || !first || (survivors & first));
#ifdef SAFE
		assert(V8 || !delivered || (!VOID && (survivors & applied)));
#endif
#ifdef SEE_VOID
		assert(SEEN || !(survivors & second) || !VOID);
#endif
		survivors = 0
	}
}
