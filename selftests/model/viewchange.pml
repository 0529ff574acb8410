/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * One view change: the nodes of an epoch send, crash, flush, and agree on the
 * next epoch's nodes and on the cut (kmod/docs/protocol.rst, "Rules of node
 * views").
 *
 * Each receiver can read a sent message at any later time, repeatedly or never.
 * This models loss, delay, duplication and reordering without channels, also
 * after the sender has crashed. A crashed node takes no more steps; after a
 * restart it is a new incarnation outside this epoch. A loss matters only if a
 * live node needs the message: MAY_COMPLETE.
 *
 * Rules, each of which -DNO_<rule> disables:
 *
 * WEDGE		a node that has promised receives and delivers nothing
 *			until INSTALL, except repairs up to the cut
 * EPOCH_CLOSED		after INSTALL nothing of the old epoch is received
 * REPORT_ALL		a promise lists all messages that the node holds,
 *			except those known to be stable,
 * REPORT_ACCEPTED	and the last accepted value
 * CUT_LONGEST_PREFIX	the cut has the longest prefix of each stream that a
 *			survivor holds
 * VOID_WITHOUT_CAUSE	all nodes drop a message of the cut whose causal
 *			predecessor is outside the cut
 * STABLE_IS_ALL	a message is stable when every node of the region has
 *			it, not just a quorum
 * SAFE_WHEN_STABLE	a safe message is delivered only when all nodes hold it
 * PROMISE_HIGHER	a node that has promised a ballot ignores lower ones
 * TAKE_HIGHEST_ACCEPTED a proposer adopts a value that a promise reports as
 *			accepted,
 * TAKE_THE_HIGHEST	of several values that of the highest ballot,
 * TAKEN_UNCHANGED	and changes neither its nodes nor its cut
 * QUORUM_CLOSING	promises and votes come from a quorum of the closing
 *			view
 * FLUSH_BEFORE_VOTE	ACCEPT is sent when all proposed nodes hold the cut
 * READY_NAMES_BALLOT	READY counts only for the ballot that it names
 * DIRECTORY_OF_CUT	a newcomer is ready when it has the directory snapshot
 *			for the cut of this very proposal
 * OLD_OR_OUT		a node that is not in the value rejoins
 * NEW_INCARNATION	a node that has lost its memory is a different node
 * With -DLIVE also
 * ACCEPT_BY_ANY	every node of the closing view votes, proposed or not
 * INSTALL_REPLIES	a node that knows a decision replies with it
 * NEXT_BALLOT		after a flush timeout a higher ballot follows, without
 *			the nodes that were not ready
 *
 * Invariants: AGREEMENT (all decided ballots have one value), V2 (all nodes
 * that install have delivered the same messages), NOT_BEYOND (none of them has
 * delivered a message outside the cut), MAY_COMPLETE (a live node of a decided
 * value holds the whole cut), V6 (causal order) and V8 (safe messages are in
 * every cut that a member installs). With -DLIVE: all live nodes terminate once
 * faults stop.
 */
#ifndef N
#define N 3			/* nodes of the epoch; rank is number */
#endif
#ifndef B
#define B 2			/* ballots */
#endif
#ifndef S
#define S 1			/* nodes 0 to S - 1 send */
#endif
#ifndef K
#define K 2			/* messages each, at most 2 */
#endif
#ifndef CRASHES
#define CRASHES 2
#endif
#ifndef VOTES_2
#define VOTES_2 1		/* votes of node 2; all others have one */
#endif

#define BIT(i) (1 << (i))
#define COUNT(m) (((m) & 1) + (((m) >> 1) & 1) + (((m) >> 2) & 1) + \
		  (((m) >> 3) & 1))
#define VOTES(m) (COUNT(m) + (((m) >> 2) & 1) * (VOTES_2 - 1))
#ifdef NO_QUORUM_CLOSING
#define QUORUM(m) ((m) != 0)
#else
#define QUORUM(m) (2 * VOTES(m) > VOTES((1 << N) - 1))
#endif

/* Messages are bits. PREFIX() is the contiguous prefix of a mask. */
#define PREFIX(m) (((m) & 1) * (m))

#define AT(n, s) ((n) * S + (s))
#define BN(b, n) ((b) * N + (n))
#define BNS(b, n, s) (((b) * N + (n)) * S + (s))
#define BS(b, s) ((b) * S + (s))

#define NORMAL 0
#define WEDGED 1
#define INSTALLED 2
#define OUT 3
#define DOWN 4
#define IN_EPOCH(n) (st[n] <= WEDGED)
#define ALIVE(n) (st[n] != DOWN)

#define NOBODY N

byte st[N];
byte prom[N];			/* ballot promised */
byte acc[N];			/* ballot accepted */
byte sent[S];
byte held[N * S];
byte del[N * S];		/* delivered */
byte crashes;
#ifdef CAUSAL
bit cause;			/* node 1 sent after it delivered one of 0 */
#endif
#ifdef SAFE
bit safe_seen;			/* message 1 of stream 0 was delivered */
#endif
#ifdef STABLE
byte stab[N * S];		/* known to be held by all */
#endif

/* Packets, by ballot. Ballot 0 is none. */
byte lead[B + 1] = NOBODY;
byte pm[B + 1];			/* PROMISE: nodes that gave it, */
byte pacc[(B + 1) * N];		/* the ballot that each has accepted, */
byte phas[(B + 1) * N * S];	/* its prefixes */
byte vold[B + 1];		/* PROPOSE: survivors, */
byte vcut[(B + 1) * S];		/* and the cut */
byte rdy[B + 1];		/* READY: its senders */
bit asked[B + 1];		/* ACCEPT */
byte voted[B + 1];		/* ACCEPTED: nodes that voted */
byte chose;			/* first ballot that a quorum accepted */
bit known;			/* DECISION */
#ifdef NEWCOMER
bit vnew[B + 1];		/* a newcomer is in the proposal too */
bit nrdy[B + 1];		/* its READY */
byte nprop;			/* ballot whose proposal it has */
byte ndir;			/* ballot whose snapshot it has */
bit nin;			/* it has installed */
#endif
#ifdef LIVE
bit stabilized;		/* no more faults */
#endif
#ifdef SEE_ADOPTED
bit adopted;
#endif

/* Scratch variables, each used within one step only. */
hidden byte i;
hidden byte s;
hidden byte x;
hidden byte best;

/* Never set: they name the property in an assertion that fails. */
hidden byte AGREEMENT;
hidden byte V2;
hidden byte V6;
hidden byte V8;
hidden byte NOT_BEYOND;
hidden byte MAY_COMPLETE;
hidden byte SEEN;

/* ---- reachability checks, one per run ---- */

#define SAW(what) assert(SEEN || !(what));

#ifdef SEE_REPAIRED		/* the last two install what one of them fetched */
#define SAW_REPAIRED SAW(COUNT(vold[chose]) == 2 && (x & ~del[AT(n, s)]))
#else
#define SAW_REPAIRED
#endif
#ifdef SEE_VOID			/* a message in the cut is dropped */
#define SAW_VOID SAW(best && !x)
#else
#define SAW_VOID
#endif
#ifdef SEE_SAFE			/* a safe message was delivered in time */
#define SAW_INSTALL SAW(safe_seen && chose == B)
#elif defined(SEE_ADOPTED)	/* an adopted value is decided */
#define SAW_INSTALL SAW(adopted)
#elif defined(SEE_LAST)		/* the last ballot decides */
#define SAW_INSTALL SAW(chose == B)
#elif defined(SEE_ALONE)	/* all others have crashed meanwhile */
#define SAW_INSTALL SAW(!ALIVE((n + 1) % N) && !ALIVE((n + 2) % N))
#elif defined(SEE_STABLE)	/* the cut is what all know to be stable */
#define SAW_INSTALL SAW(stab[n] && !vcut[BS(chose, 0)])
#else
#define SAW_INSTALL
#endif
#ifdef SEE_OUT			/* an excluded node delivered a void message */
#define SAW_END SAW(st[n] == OUT && (del[AT(n, 0)] & ~vcut[BS(chose, 0)]))
#else
#define SAW_END
#endif

/* ---- invariants of a decision ---- */

#ifdef CAUSAL
#define VOID_1(a, b) (((b) & 1) && cause && !((a) & 1))
#endif

/* Set x to the messages of stream s that node n delivers on installation. */
inline final(n, cut)
{
	x = cut;
#ifdef CAUSAL
#ifndef NO_VOID_WITHOUT_CAUSE
	if
	:: s == 1 && VOID_1(vcut[BS(chose, 0)], vcut[BS(chose, 1)]) -> x = 0
	:: else
	fi;
#endif
#endif
}

/*
 * No live node of a decided value may lack a message of the cut. Without a
 * flush it may, as long as some live node can still retransmit the message.
 */
inline may_complete()
{
	if
	:: chose ->
		i = 0;
		do
		:: i < N ->
			s = 0;
			do
			:: s < S ->
				if
				:: IN_EPOCH(i) && (vold[chose] & BIT(i)) ->
					x = vcut[BS(chose, s)] & ~held[AT(i, s)]
				:: else -> x = 0
				fi;
#ifdef NO_FLUSH_BEFORE_VOTE
				best = 0;
				do
				:: best < N ->
					if
					:: ALIVE(best) ->
						x = x & ~held[AT(best, s)]
					:: else
					fi;
					best++
				:: else -> break
				od;
#endif
				assert(MAY_COMPLETE || x == 0);
				s++
			:: else -> break
			od;
			i++
		:: else -> break
		od
	:: else
	fi
}

/* A quorum has accepted b. */
inline decided(b)
{
	if
	:: chose == 0 -> chose = b
	:: else ->
		assert(AGREEMENT || vold[chose] == vold[b]);
#ifdef NEWCOMER
		assert(AGREEMENT || vnew[chose] == vnew[b]);
#endif
		s = 0;
		do
		:: s < S ->
			assert(AGREEMENT ||
			       vcut[BS(chose, s)] == vcut[BS(b, s)]);
			s++
		:: else -> break
		od
	fi
}

/* ---- the epoch while it is open ---- */

inline send(n)
{
	printf("%d sends\n", n);
	sent[n] = (sent[n] << 1) | 1;
	held[AT(n, n)] = sent[n];
	del[AT(n, n)] = sent[n];
#ifdef CAUSAL
	if
	:: n == 1 && (del[AT(1, 0)] & 1) -> cause = 1
	:: else
	fi;
#endif
}

inline deliver(n)
{
	s = 0;
	do
	:: s < S ->
		x = PREFIX(held[AT(n, s)]);
#ifdef CAUSAL
		if
		:: s == 1 && VOID_1(del[AT(n, 0)], x) -> x = 0
		:: else
		fi;
#endif
		del[AT(n, s)] = del[AT(n, s)] | x;
		s++
	:: else -> break
	od
}

inline receive(n, from, m)
{
	printf("%d receives message %d of %d\n", n, m, from);
	held[AT(n, from)] = held[AT(n, from)] | (m);
	deliver(n)
}

/* ---- aborting a ballot discards its promises ---- */

inline forget(b)
{
	pm[b] = 0;
	rdy[b] = 0;
	i = 0;
	do
	:: i < N ->
		pacc[BN(b, i)] = 0;
		s = 0;
		do
		:: s < S -> phas[BNS(b, i, s)] = 0; s++
		:: else -> break
		od;
		i++
	:: else -> break
	od
}

inline abort_below(n, b)
{
	best = 1;
	do
	:: best < b ->
		if
		:: lead[best] == n && !asked[best] -> forget(best)
		:: else
		fi;
		best++
	:: else -> break
	od
}

/* ---- promise ---- */

inline report(n, b)
{
	s = 0;
	do
	:: s < S ->
		x = PREFIX(held[AT(n, s)]);
#ifdef NO_REPORT_ALL
		if	/* for example without the node's own stream */
		:: s == n -> x = 0
		:: else
		fi;
#endif
#ifdef STABLE
		if
		:: x == stab[AT(n, s)] -> x = 0
		:: else
		fi;
#endif
		phas[BNS(b, n, s)] = x;
		s++
	:: else -> break
	od;
	pacc[BN(b, n)] = acc[n];
#ifdef NO_REPORT_ACCEPTED
	pacc[BN(b, n)] = 0;
#endif
	pm[b] = pm[b] | BIT(n)
}

inline promise(n, b)
{
	printf("%d promises ballot %d of %d\n", n, b, lead[b]);
	prom[n] = b;
	st[n] = WEDGED;
	abort_below(n, b);
	if	/* else no step uses the report */
	:: !vold[b] && ALIVE(lead[b]) && prom[lead[b]] == b ->
		report(n, b)
	:: else
	fi
}

/* ---- proposal ---- */

/* Compute the cut of ballot b from the promises of the nodes in p. */
inline make_cut(b, p)
{
	s = 0;
	do
	:: s < S ->
		i = 0;
		best = 0;
		x = 0;
		do
		:: i < N ->
			if
			:: ((p) & BIT(i)) ->
#ifdef NO_CUT_LONGEST_PREFIX
				if
				:: x == 0 || phas[BNS(b, i, s)] < best ->
					best = phas[BNS(b, i, s)];
				:: else
				fi;
				x = 1;
#else
				if
				:: phas[BNS(b, i, s)] > best ->
					best = phas[BNS(b, i, s)]
				:: else
				fi;
#endif
			:: else
			fi;
			i++
		:: else -> break
		od;
		vcut[BS(b, s)] = best;
		printf("cut of ballot %d: stream %d: %d\n", b, s, vcut[BS(b, s)]);
		s++
	:: else -> break
	od;
}

/* Set best to the highest ballot that a node in p has accepted. */
inline highest(b, p)
{
	i = 0;
	best = 0;
	do
	:: i < N ->
		if
		:: ((p) & BIT(i)) && pacc[BN(b, i)] ->
#ifdef NO_TAKE_THE_HIGHEST
			if
			:: best == 0 || pacc[BN(b, i)] < best ->
				best = pacc[BN(b, i)]
			:: else
			fi
#else
			if
			:: pacc[BN(b, i)] > best -> best = pacc[BN(b, i)]
			:: else
			fi
#endif
		:: else
		fi;
		i++
	:: else -> break
	od
#ifdef NO_TAKE_HIGHEST_ACCEPTED
	;
	best = 0
#endif
}

/* Node n proposes in ballot b with the promises of p, a quorum including n. */
inline propose(n, b, p, w)
{
	printf("%d proposes in ballot %d nodes %d\n", n, b, p);
	highest(b, p);
	if
	:: best ->
		vold[b] = vold[best];
#ifdef NEWCOMER
		vnew[b] = vnew[best];
#endif
#ifdef SEE_ADOPTED
		adopted = 1;
#endif
#ifdef NO_TAKEN_UNCHANGED
		make_cut(b, p);
#else
		s = 0;
		do
		:: s < S ->
			vcut[BS(b, s)] = vcut[BS(best, s)];
			s++
		:: else -> break
		od;
#endif
		/* The flush was complete when this value was accepted. */
		asked[b] = 1;
	:: else ->
		vold[b] = p;
#ifdef NEWCOMER
		vnew[b] = w;
#endif
		make_cut(b, p);
	fi;
	forget(b)
}

/* ---- flush ---- */

/* Messages of stream s that n lacks and that are in the cut it has promised. */
#define MISSING(n, s) (vcut[BS(prom[n], s)] & ~held[AT(n, s)])
#define IN_PROPOSAL(n, b) ((vold[b] & BIT(n)) && prom[n] == (b))

#if S == 1
#define LACKS(n) MISSING(n, 0)
#elif S == 2
#define LACKS(n) (MISSING(n, 0) | MISSING(n, 1))
#else
#define LACKS(n) (MISSING(n, 0) | MISSING(n, 1) | MISSING(n, 2))
#endif

#ifdef STABLE
/* A stream that the cut does not name ends where it is stable. */
#define CUT_AT(n, b, s) (vcut[BS(b, s)] -> vcut[BS(b, s)] : stab[AT(n, s)])
#else
#define CUT_AT(n, b, s) vcut[BS(b, s)]
#endif

#ifdef LIVE
#define HOLDER(s, m) \
	((ALIVE(0) && (held[AT(0, s)] & (m))) || \
	 (ALIVE(1) && (held[AT(1, s)] & (m))) || \
	 (ALIVE(2) && (held[AT(2, s)] & (m))))
#else
#define HOLDER(s, m) true	/* a late packet of the sender will do */
#endif

#ifdef NO_READY_NAMES_BALLOT
byte once_ready;
#define ALL_READY(b) ((vold[b] & ~once_ready) == 0)
#else
#define ALL_READY(b) ((vold[b] & ~rdy[b]) == 0)
#endif

inline fetch(n, s, m)
{
	printf("%d fetches message %d of %d\n", n, m, s);
	held[AT(n, s)] = held[AT(n, s)] | (m)
}

inline ready(n, b)
{
	printf("%d is ready for ballot %d\n", n, b);
#ifdef NO_READY_NAMES_BALLOT
	once_ready = once_ready | BIT(n);
#endif
	rdy[b] = rdy[b] | BIT(n)
}

/* ---- vote and installation ---- */

#ifdef NO_PROMISE_HIGHER
#define MAY_VOTE(n, b) (acc[n] != (b))
#else
#define MAY_VOTE(n, b) (prom[n] <= (b) && acc[n] < (b))
#endif
#ifdef NO_ACCEPT_BY_ANY
#define VOTER(n, b) (vold[b] & BIT(n))
#else
#define VOTER(n, b) true
#endif

inline vote(n, b)
{
	printf("%d accepts ballot %d\n", n, b);
	abort_below(n, b);
	st[n] = WEDGED;
	prom[n] = b;
	acc[n] = b;
	voted[b] = voted[b] | BIT(n);
	if
	:: QUORUM(voted[b]) -> decided(b)
	:: else
	fi;
	may_complete()
}

#define LED(n, b) (lead[b] == n && asked[b] && QUORUM(voted[b]) && \
		   prom[n] == (b))
#if B == 1
#define LED_ANY(n) LED(n, 1)
#elif B == 2
#define LED_ANY(n) (LED(n, 1) || LED(n, 2))
#else
#define LED_ANY(n) (LED(n, 1) || LED(n, 2) || LED(n, 3))
#endif

#ifdef LIVE
#ifdef NO_INSTALL_REPLIES
#define LEARNABLE false
#else
#define KNOWER(n) (st[n] == INSTALLED || st[n] == OUT)
#define LEARNABLE (KNOWER(0) || KNOWER(1) || KNOWER(2))
#endif
#else
#define LEARNABLE known
#endif

inline install(n)
{
	printf("%d learns the decision of ballot %d\n", n, chose);
	known = 1;
	if
#ifdef NO_OLD_OR_OUT
	:: true ->
#else
	:: !(vold[chose] & BIT(n)) -> st[n] = OUT
	:: else ->
#endif
		st[n] = INSTALLED;
		s = 0;
		do
		:: s < S ->
			best = CUT_AT(n, chose, s);
			final(n, best);
			SAW_REPAIRED
			SAW_VOID
#ifndef NO_FLUSH_BEFORE_VOTE
			assert(MAY_COMPLETE || !(best & ~held[AT(n, s)]));
#endif
			assert(NOT_BEYOND || !(del[AT(n, s)] & ~x));
			del[AT(n, s)] = x;
			i = 0;
			do
			:: i < N ->
				assert(V2 || st[i] != INSTALLED ||
				       del[AT(i, s)] == x);
				i++
			:: else -> break
			od;
			s++
		:: else -> break
		od;
#ifdef CAUSAL
		assert(V6 || !VOID_1(del[AT(n, 0)], del[AT(n, 1)]));
#endif
#ifdef SAFE
		assert(V8 || !safe_seen || (del[AT(n, 0)] & 1));
#endif
		SAW_INSTALL
	fi;
	SAW_END
}

inline crash(n)
{
	printf("%d crashes\n", n);
	crashes++;
#ifdef NO_NEW_INCARNATION
	/* The node restarts at once, with no memory. */
	st[n] = NORMAL;
	prom[n] = 0;
	acc[n] = 0;
	s = 0;
	do
	:: s < S -> held[AT(n, s)] = 0; del[AT(n, s)] = 0; s++
	:: else -> break
	od;
#else
	st[n] = DOWN;
#endif
	abort_below(n, B + 1);
	may_complete()
}

/* ---- a node ---- */

#ifdef LIVE
/* Once faults have stopped, the first live node proposes the last ballot. */
#ifdef NO_NEXT_BALLOT
#define MAY_LEAD(n, b) (b != B)
#else
#define MAY_LEAD(n, b) ((b == B) == stabilized && (b < B || FIRST(n)))
#endif
#define FIRST(n) ((n) == 0 || (!ALIVE(0) && ((n) == 1 || !ALIVE(1))))
#define LIVING ((ALIVE(0) * 1) | (ALIVE(1) * 2) | (ALIVE(2) * 4))
#define REACHED(b, p) (b < B || (p) == LIVING)
#else
#define MAY_LEAD(n, b) true
#define REACHED(b, p) true
#endif

/* An atomic guarded step. */
#define STEP(when, what) :: d_step { (when) -> what; skip }

#define LEADS(n, b) (IN_EPOCH(n) && lead[b] == (n) && prom[n] == (b))

#define PROPOSE_WITH(b, p, w) \
	STEP(LEADS(_pid, b) && !vold[b] && QUORUM(p) && ((p) & BIT(_pid)) && \
	     (pm[b] & (p)) == (p) && REACHED(b, p), propose(_pid, b, p, w))
#ifdef NEWCOMER
#define PROPOSE(b, p) PROPOSE_WITH(b, p, 0) PROPOSE_WITH(b, p, 1)
#else
#define PROPOSE(b, p) PROPOSE_WITH(b, p, 0)
#endif

#if defined(NO_QUORUM_CLOSING) || VOTES_2 > 1
#define PROPOSE_FEW(b) PROPOSE(b, 1) PROPOSE(b, 2) PROPOSE(b, 4)
#else
#define PROPOSE_FEW(b)
#endif
#if N == 3
#define PROPOSE_MORE(b)
#else
#define PROPOSE_MORE(b) \
	PROPOSE(b, 11) PROPOSE(b, 13) PROPOSE(b, 14) PROPOSE(b, 15)
#endif

#ifdef NO_FLUSH_BEFORE_VOTE
#define FLUSHED(b) true
#elif defined(NEWCOMER)
#define FLUSHED(b) (ALL_READY(b) && (!vnew[b] || nrdy[b]))
#else
#define FLUSHED(b) ALL_READY(b)
#endif

#define BALLOT(b) \
	STEP(IN_EPOCH(_pid) && lead[b] == NOBODY && prom[_pid] < b && \
	     MAY_LEAD(_pid, b), lead[b] = _pid; promise(_pid, b)) \
	STEP(IN_EPOCH(_pid) && lead[b] != NOBODY && prom[_pid] < b, \
	     promise(_pid, b)) \
	PROPOSE(b, 3) PROPOSE(b, 5) PROPOSE(b, 6) PROPOSE(b, 7) \
	PROPOSE_FEW(b) PROPOSE_MORE(b) \
	STEP(IN_EPOCH(_pid) && IN_PROPOSAL(_pid, b) && !asked[b] && \
	     !(rdy[b] & BIT(_pid)) && LACKS(_pid) == 0, ready(_pid, b)) \
	STEP(LEADS(_pid, b) && vold[b] && !asked[b] && FLUSHED(b), \
	     asked[b] = 1; rdy[b] = 0) \
	STEP(IN_EPOCH(_pid) && asked[b] && MAY_VOTE(_pid, b) && \
	     VOTER(_pid, b), vote(_pid, b))

#ifdef NO_WEDGE
#define OPEN(n) (st[n] == NORMAL || st[n] == WEDGED)
#elif defined(NO_EPOCH_CLOSED)
#define OPEN(n) (st[n] == NORMAL || st[n] == INSTALLED)
#else
#define OPEN(n) (st[n] == NORMAL)
#endif

#define ITEM(s, m) \
	STEP(OPEN(_pid) && (sent[s] & (m)) && !(held[AT(_pid, s)] & (m)), \
	     receive(_pid, s, m)) \
	STEP(st[_pid] == WEDGED && IN_PROPOSAL(_pid, prom[_pid]) && \
	     (MISSING(_pid, s) & (m)) && HOLDER(s, m), fetch(_pid, s, m))

#ifdef STABLE
#if N != 3
#error STABLE is for three nodes
#endif
#ifdef NO_STABLE_IS_ALL
#define COMMON(s) (PREFIX(held[AT(0, s)]) & PREFIX(held[AT(1, s)]))
#else
#define COMMON(s) (PREFIX(held[AT(0, s)]) & PREFIX(held[AT(1, s)]) & \
		   PREFIX(held[AT(2, s)]))
#endif
#define STREAM_STABLE(s) \
	STEP(st[_pid] == NORMAL && stab[AT(_pid, s)] != COMMON(s), \
	     stab[AT(_pid, s)] = COMMON(s))
#else
#define STREAM_STABLE(s)
#endif

#define HOLDERS ((held[AT(0, 0)] & 1) | (held[AT(1, 0)] & 1) << 1 | \
		 (held[AT(2, 0)] & 1) << 2)
#ifdef NO_SAFE_WHEN_STABLE
#define HELD true
#else
#define HELD (COUNT(HOLDERS) == N)
#endif

#if K == 1
#define STREAM(s) ITEM(s, 1) STREAM_STABLE(s)
#else
#define STREAM(s) ITEM(s, 1) ITEM(s, 2) STREAM_STABLE(s)
#endif

#ifdef LIVE
#define FAULTS !stabilized
#else
#define FAULTS true
#endif

active [N] proctype node()
{
end:	do
	STEP(_pid < S && OPEN(_pid) && st[_pid] != INSTALLED &&
	     sent[_pid] < (1 << K) - 1, send(_pid))
	STREAM(0)
#if S > 1
	STREAM(1)
#endif
#if S > 2
	STREAM(2)
#endif
	BALLOT(1)
#if B > 1
	BALLOT(2)
#endif
#if B > 2
	BALLOT(3)
#endif
#ifdef SAFE
	STEP(st[_pid] == NORMAL && (held[AT(_pid, 0)] & 1) && !safe_seen &&
	     HELD, safe_seen = 1)
#endif
	STEP(IN_EPOCH(_pid) && chose && (LEARNABLE || LED_ANY(_pid)), install(_pid))
	STEP(ALIVE(_pid) && crashes < CRASHES && FAULTS, crash(_pid))
	od
}

#ifdef NEWCOMER
#if S != 1
#error NEWCOMER is for one stream, the log
#endif
/* Follow the newest proposal, and drop a snapshot of a different cut. */
inline follow_proposal(b)
{
	printf("newcomer takes the proposal of ballot %d\n", b);
	nprop = b;
#ifndef NO_DIRECTORY_OF_CUT
	if
	:: ndir && (vold[ndir] != vold[b] || vcut[ndir] != vcut[b]) -> ndir = 0
	:: else
	fi
#endif
}

inline fetch_snapshot(b)
{
	printf("newcomer is ready for ballot %d\n", b);
	if
	:: ndir == 0 -> ndir = b
	:: else
	fi;
	nrdy[b] = 1
}

inline newcomer_install()
{
	printf("newcomer installs\n");
	nin = 1;
	assert(MAY_COMPLETE || ndir);
	assert(V2 || vcut[ndir] == vcut[chose]);
#ifdef SEE_NEWCOMER
	SAW(chose == B && vcut[chose])
#endif
}

#define NEWCOMER_BALLOT(b) \
	STEP(!nin && vold[b] && vnew[b] && nprop < b, follow_proposal(b)) \
	STEP(!nin && nprop == b && !nrdy[b] && !asked[b] && \
	     (ndir || (rdy[b] & BIT(lead[b]))), fetch_snapshot(b))

active proctype newcomer()
{
end:	do
	NEWCOMER_BALLOT(1)
#if B > 1
	NEWCOMER_BALLOT(2)
#endif
#if B > 2
	NEWCOMER_BALLOT(3)
#endif
	STEP(!nin && known && vnew[chose], newcomer_install())
	od
}
#endif

#ifdef LIVE
/* Packets are lost for an arbitrary finite time, and always retransmitted. */
active proctype network()
{
end:	do
	:: chose <= B		/* always */
	:: !stabilized -> stabilized = 1
	od
}

#define DONE(n) (!IN_EPOCH(n))
ltl eventually_decided { [] (stabilized -> <> (DONE(0) && DONE(1) && DONE(2))) }
#endif
