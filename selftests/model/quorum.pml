/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Quorum rules against split brain: which nodes may decide the successor of an
 * epoch, which may form a new primary component, and what a restart does
 * (kmod/docs/protocol.rst, "Rules of quorum" and "Rules of formation"). All hosts
 * have stored the same record, which lists them all; record.pml changes it. Member
 * messages are modeled in viewchange.pml; here the flush is reduced to READY.
 *
 * A ballot b belongs to a Paxos instance: the epoch that it closes, or a
 * formation. If b proposes its own value, that value opens epoch b; epoch 1
 * exists initially. Ballots start in numerical order. With -DANY_ORDER a number
 * only has to exceed those that its proposer knows.
 *
 * A packet can be received at any later time or never, and a node may stop at
 * any point. So any node may be suspended and join a formation at any time, and
 * safety rests on votes alone. A value is decided when the proposer has counted
 * the votes; from then on any node may learn it.
 *
 * Rules, each of which -DNO_<rule> disables:
 *
 * QUORUM_CLOSING	the successor of an epoch is promised and accepted by
 *			more than half of the votes
 * VOTES_OF_RECORD	of the record, and not merely of the closing view,
 * TIE_LOWEST_RANK	or by half with the lowest-ranked voting node,
 * HALF_ONLY_OF_TWO	if the record has exactly two votes; otherwise two
 *			components could have one half each
 * FORMATION_MAJORITY	a formation needs more than half of the votes
 * FORMATION_LEAVES_OLD	a node that accepts a formation stops voting in its
 *			old component,
 * LEFT_STAYS_OUT	enters no epoch of that component, even one that was
 *			decided earlier,
 * ACCEPTED_BINDS	and enters no formation that started earlier
 * NEW_INCARNATION	a restarted node has no vote in its former epoch
 * TAKE_HIGHEST_ACCEPTED a proposer adopts the value accepted for the epoch
 *
 * Invariants: AGREEMENT (an epoch has one successor) and V10: no two components
 * are quorate at the same time, and a superseded component never becomes
 * quorate again. A component is quorate while the nodes of its last epoch can
 * decide a successor. (An old component may still decide one epoch with votes
 * cast earlier, but too few nodes install it to decide another.)
 */
#ifndef N
#define N 3
#endif
#ifndef B
#define B 4			/* ballots 2 to B */
#endif
#ifndef RESTARTS
#define RESTARTS 2
#endif
#ifndef FIRST
#define FIRST 7			/* nodes of epoch 1; the others are joining */
#endif
#ifndef VOTES_2
#define VOTES_2 1		/* votes of node 2; all others have one */
#endif

#define BIT(i) (1 << (i))
#define VOTES(m) (((m) & 1) + (((m) >> 1) & 1) + \
		  (((m) >> 2) & 1) * VOTES_2 + (((m) >> 3) & 1))
#define TOTAL VOTES(BIT(N) - 1)	/* votes of the record */
#define EN(e, n) ((e) * N + (n))

#define UNUSED 0		/* instance: no ballot yet, */
#define FORMATION 100		/* a formation, */
#define ABORTED 101		/* aborted, or else the closing epoch */
#define NOBODY N

/* Node state. Only the record survives a restart. */
byte inc[N] = 1;
byte ep[N];			/* epoch, 0: joining */
byte rprom[N];			/* for the epoch: ballot promised */
byte racc[N];			/* and accepted */
byte fprom[N];			/* the same for a formation */
byte facc[N];
bit left[N];			/* has accepted a formation */
byte restarts;

/* Epochs */
byte einc[(B + 1) * N];		/* incarnation of its nodes, 0: not in it */
byte rank[(B + 1) * N];
byte nodes[B + 1];		/* its nodes, as bits */
byte lowest[B + 1];		/* its voting node that ranks first, as a bit */
byte before[B + 1];		/* epoch it closes, 0: none */
byte root[B + 1];		/* first epoch of its component */
byte succ[B + 1];		/* decided successor */
byte old[B + 1];		/* survivors of the previous epoch */
short decided = 2;		/* epochs, as bits */
byte primary = 1;		/* root of the latest quorate component */
byte superseded;			/* roots of superseded components, as bits */

/* Packets of a ballot */
byte inst[B + 1];
byte lead[B + 1] = NOBODY;
byte pm[B + 1];			/* PROMISE: nodes that gave it, */
byte pacc[(B + 1) * N];		/* what each has accepted, */
byte pep[(B + 1) * N];		/* for a formation: its epoch */
byte pinc[(B + 1) * N];		/* and its incarnation */
byte val[B + 1];		/* PROPOSE: this epoch */
byte rdy[B + 1];		/* READY: its senders */
bit asked[B + 1];		/* ACCEPT */
byte voted[B + 1];		/* ACCEPTED: nodes that voted; */
bit counts[B + 1];		/* the proposer still counts votes */

hidden byte i;
hidden byte k;
hidden byte x;
hidden byte best;
hidden byte top;
hidden byte bound;

/* Never set: they name the property in an assertion that fails. */
hidden byte AGREEMENT;
hidden byte V10;
hidden byte SEEN;

/* ---- quorums ---- */

#ifdef NO_VOTES_OF_RECORD
#define BASE(e) VOTES(nodes[e])
#else
#define BASE(e) TOTAL
#endif
#ifdef NO_HALF_ONLY_OF_TWO
#define HALF(e, m) (2 * VOTES((m) & nodes[e]) == BASE(e))
#else
#define HALF(e, m) (BASE(e) == 2 && VOTES((m) & nodes[e]) == 1)
#endif
#ifdef NO_TIE_LOWEST_RANK
#define TIE(e, m) HALF(e, m)
#else
#define TIE(e, m) (HALF(e, m) && ((m) & lowest[e]))
#endif
#ifdef NO_QUORUM_CLOSING
#define QUORUM(e, m) ((m) != 0)
#else
#define QUORUM(e, m) (2 * VOTES((m) & nodes[e]) > BASE(e) || TIE(e, m))
#endif

#ifdef NO_FORMATION_MAJORITY
#define MAJORITY(m) (2 * VOTES(m) >= TOTAL)
#else
#define MAJORITY(m) (2 * VOTES(m) > TOTAL)
#endif

#define IS_IN(n, e) (ep[n] == (e) && !left[n])
#if N == 3
#define ACTIVE(e) (IS_IN(0, e) + 2 * IS_IN(1, e) + 4 * IS_IN(2, e))
#define ANY(what, x) (what(0, x) || what(1, x) || what(2, x))
#else
#define ACTIVE(e) (IS_IN(0, e) + 2 * IS_IN(1, e) + 4 * IS_IN(2, e) + \
		   8 * IS_IN(3, e))
#define ANY(what, x) (what(0, x) || what(1, x) || what(2, x) || what(3, x))
#endif
#define QUORATE(e) QUORUM(e, ACTIVE(e))

/* ---- reachability checks, one per run ---- */

#define SAW(what) assert(SEEN || !(what));

#ifdef SEE_TIE			/* half of the votes win by the lowest rank */
#define SAW_DECISION(v) SAW(before[v] && HALF(before[v], old[v]))
#elif defined(SEE_FORMED_LATE)	/* a superseded component decides once more */
#define SAW_DECISION(v) SAW(before[v] && root[v] != primary)
#else
#define SAW_DECISION(v)
#endif

#ifdef SEE_NEWCOMER		/* a restarted node is readmitted */
#define SAW_QUORATE(e) SAW(before[e] && (nodes[e] & ~old[e] & FIRST))
#elif defined(SEE_MIXED)	/* a suspended node and a restarted one form */
#define SAW_QUORATE(e) \
	SAW(!before[e] && (nodes[e] & old[e]) && (nodes[e] & ~old[e]))
#elif defined(SEE_TOTAL)	/* all have restarted, and form again */
#define SAW_QUORATE(e) SAW(!before[e] && nodes[e] == 7 && !old[e])
#elif defined(SEE_FORMED_SUCC)	/* a formed component changes its view */
#define SAW_QUORATE(e) SAW(before[e] && root[e] != 1)
#elif defined(SEE_TWICE)	/* the first component changes views twice */
#define SAW_QUORATE(e) SAW(before[e] && before[before[e]])
#elif defined(SEE_REFORMED)	/* a third component supersedes a second */
#define SAW_QUORATE(e) SAW((superseded & ~2) != 0)
#else
#define SAW_QUORATE(e)
#endif

/* ---- what is decided ---- */

inline decide(v)
{
	if
	:: decided & BIT(v)
	:: else ->
		printf("decided: epoch %d after %d, nodes %d\n", v, before[v],
		       nodes[v]);
		SAW_DECISION(v)
		decided = decided | BIT(v);
		if
		:: before[v] ->
			assert(AGREEMENT || !succ[before[v]]);
			succ[before[v]] = v
		:: else
		fi
	fi
}

/* ---- aborting a ballot discards its promises ---- */

inline forget(b)
{
	pm[b] = 0;
	k = 0;
	do
	:: k < N -> pacc[EN(b, k)] = 0; pep[EN(b, k)] = 0; k++
	:: else -> break
	od
}

/*
 * Abort the ballots of n below b in instance w, or in any instance if w is 0.
 */
inline abort_below(n, b, w)
{
	i = 2;
	do
	:: i < b ->
		if
		:: lead[i] == n && !val[i] && (w == 0 || inst[i] == w) ->
			forget(i);
			k = 0;
			do
			:: k < N -> pinc[EN(i, k)] = 0; k++
			:: else -> break
			od;
			lead[i] = NOBODY;
			inst[i] = ABORTED
		:: lead[i] == n && val[i] && (w == 0 || inst[i] == w) ->
			counts[i] = 0
		:: else
		fi;
		i++
	:: else -> break
	od
}

/* ---- ballots ---- */

inline promise(n, b)
{
	printf("%d.%d promises ballot %d of instance %d\n", n, inc[n], b,
	       inst[b]);
	abort_below(n, b, inst[b]);
	if
	:: inst[b] == FORMATION ->
		fprom[n] = b;
		if
		:: !val[b] ->
			pacc[EN(b, n)] = facc[n];
			pep[EN(b, n)] = ep[n]
		:: else
		fi
	:: else ->
		rprom[n] = b;
		if
		:: !val[b] -> pacc[EN(b, n)] = racc[n]
		:: else
		fi
	fi;
	if
	:: !val[b] -> pm[b] = pm[b] | BIT(n)
	:: else
	fi
}

inline begin(n, b, w)
{
	printf("%d.%d leads ballot %d\n", n, inc[n], b);
	abort_below(n, B + 1, 0);
	lead[b] = n;
	counts[b] = 1;
	inst[b] = w;
	if	/* note the present incarnation of each node */
	:: w == FORMATION ->
		k = 0;
		do
		:: k < N -> pinc[EN(b, k)] = inc[k]; k++
		:: else -> break
		od
	:: else
	fi;
	promise(n, b)
}

/* Set best to the highest accepted ballot and top to the highest epoch in p. */
inline highest(b, p)
{
	i = 0;
	best = 0;
	top = 0;
	do
	:: i < N ->
		if
		:: (p) & BIT(i) ->
			best = (pacc[EN(b, i)] > best -> pacc[EN(b, i)] : best);
			top = (pep[EN(b, i)] > top -> pep[EN(b, i)] : top)
		:: else
		fi;
		i++
	:: else -> break
	od
}

/* Find the lowest-ranked voting node of epoch e. */
inline name_lowest(e)
{
	k = 0;
	do
	:: k < N ->
		if
		:: (nodes[e] & BIT(k)) && VOTES(BIT(k)) &&
		   (lowest[e] == 0 || rank[EN(e, k)] < x) ->
			lowest[e] = BIT(k);
			x = rank[EN(e, k)]
		:: else
		fi;
		k++
	:: else -> break
	od
}

inline give_ranks(b, p, j)
{
	i = 0;
	do
	:: i < N ->
		x = 0;
		k = 0;
		do
		:: k < N ->
			if
			:: ((p) & BIT(i)) && ((p) & BIT(k)) ->
				x = x + (rank[EN(inst[b], k)] <
					 rank[EN(inst[b], i)])
			:: ((j) & BIT(i)) && (((p) & BIT(k)) ||
			   (((j) & BIT(k)) && k < i)) -> x++
			:: else
			fi;
			k++
		:: else -> break
		od;
		if
		:: ((p) | (j)) & BIT(i) -> rank[EN(b, i)] = x
		:: else
		fi;
		i++
	:: else -> break
	od
}

/* Propose the survivors p, which have promised, and the newcomers j. */
inline propose(n, b, p, j)
{
	highest(b, p);
#ifdef NO_TAKE_HIGHEST_ACCEPTED
	best = 0;
#endif
	if
	:: best -> val[b] = val[best]; asked[b] = 1
	:: else ->
		val[b] = b;
		before[b] = inst[b];
		root[b] = root[inst[b]];
		old[b] = p;
		give_ranks(b, p, j);
		i = 0;
		do
		:: i < N ->
			if
			:: (p) & BIT(i) -> einc[EN(b, i)] = einc[EN(inst[b], i)]
			:: (j) & BIT(i) -> einc[EN(b, i)] = inc[i]
			:: else
			fi;
			i++
		:: else -> break
		od;
		nodes[b] = (p) | (j);
		name_lowest(b)
	fi;
	printf("%d.%d proposes in ballot %d epoch %d\n", n, inc[n], b, val[b]);
	forget(b)
}

/* True if k ranks before i: by later epoch, then lower rank, then lower id. */
#define FORMED_BEFORE(b, k, i) \
	(pep[EN(b, k)] > pep[EN(b, i)] || (pep[EN(b, k)] == pep[EN(b, i)] && \
	 ((pep[EN(b, k)] && rank[EN(pep[EN(b, k)], k)] < \
	   rank[EN(pep[EN(b, i)], i)]) || (!pep[EN(b, k)] && k < i))))

/*
 * An accepted formation does not bind the proposer if a promising node is in
 * its epoch or a later one, or if it contains no promising node. (V10 holds
 * even without adoption, which only spares its nodes another formation.)
 */
inline form(n, b, p)
{
	highest(b, p);
	bound = 0;
	if
	:: best && val[best] > top ->
		i = 0;
		do
		:: i < N ->
			if
			:: ((p) & BIT(i)) &&
			   einc[EN(val[best], i)] == pinc[EN(b, i)] -> bound = 1
			:: else
			fi;
			i++
		:: else -> break
		od
	:: else
	fi;
	if
	:: bound -> val[b] = val[best]
	:: else ->
		val[b] = b;
		root[b] = b;
		i = 0;
		do
		:: i < N ->
			x = 0;
			k = 0;
			do
			:: k < N ->
				if
				:: ((p) & BIT(k)) && FORMED_BEFORE(b, k, i) -> x++
				:: else
				fi;
				k++
			:: else -> break
			od;
			if
			:: (p) & BIT(i) ->
				rank[EN(b, i)] = x;
				einc[EN(b, i)] = pinc[EN(b, i)];
				old[b] = old[b] | (pep[EN(b, i)] -> BIT(i) : 0)
			:: else
			fi;
			i++
		:: else -> break
		od;
		nodes[b] = p;
		name_lowest(b)
	fi;
	printf("%d.%d forms in ballot %d epoch %d\n", n, inc[n], b, val[b]);
	asked[b] = 1;
	forget(b)
}

inline ready(n, b)
{
	printf("%d.%d is ready for ballot %d\n", n, inc[n], b);
	rdy[b] = rdy[b] | BIT(n);
	if
	:: (rdy[b] & nodes[b]) == nodes[b] -> asked[b] = 1; rdy[b] = 0
	:: else
	fi
}

inline accept(n, b)
{
	printf("%d.%d accepts ballot %d\n", n, inc[n], b);
	abort_below(n, b, inst[b]);
	voted[b] = voted[b] | BIT(n);
	if
	:: inst[b] == FORMATION ->
		facc[n] = b;
		fprom[n] = b;
#ifndef NO_FORMATION_LEAVES_OLD
		if
		:: ep[n] -> left[n] = 1; racc[n] = 0
		:: else
		fi
#endif
	:: else ->
		racc[n] = b;
		rprom[n] = b
	fi
}

/* ---- installation and restart ---- */

inline enter(n, e)
{
	printf("%d.%d installs epoch %d\n", n, inc[n], e);
	abort_below(n, B + 1, 0);
	ep[n] = e;
	rprom[n] = 0;
	racc[n] = 0;
	facc[n] = 0;
	left[n] = 0;
	if
	:: QUORATE(e) ->
		assert(V10 || !(superseded & BIT(root[e])));
		i = 1;
		do
		:: i <= B ->
			x = root[i] != root[e] && QUORATE(i);
			assert(V10 || !x);
			i++
		:: else -> break
		od;
		if
		:: primary != root[e] ->
			superseded = superseded | BIT(primary);
			primary = root[e]
		:: else
		fi;
		SAW_QUORATE(e)
	:: else
	fi
}

inline restart(n)
{
	printf("%d.%d restarts\n", n, inc[n]);
	restarts++;
	abort_below(n, B + 1, 0);
#ifndef NO_NEW_INCARNATION
	inc[n] = inc[n] + 1;
	ep[n] = 0;
#endif
	rprom[n] = 0;
	racc[n] = 0;
	fprom[n] = 0;
	facc[n] = 0;
	left[n] = 0
}

/* Count the votes. A proposer that has left the component meanwhile rejoins. */
inline count(n, b)
{
	decide(val[b]);
	counts[b] = 0;
	if
	:: inst[b] != FORMATION && left[n] -> restart(n)
	:: else
	fi
}

/* ---- guards ---- */

#ifdef NO_LEFT_STAYS_OUT
#define FOLLOWS(n) true
#else
#define FOLLOWS(n) (!left[n])
#endif

#define OPEN(n, b) (inst[b] == ep[n] && ep[n] && !left[n])

#ifdef ANY_ORDER
#define NEXT(b) (inst[b] == UNUSED)
#else
#define NEXT(b) (inst[b] == UNUSED && inst[b - 1] != UNUSED)
#endif

/* A survivor must promise before it is ready; a newcomer need not. */
#define IS_READY(n, b) \
	(((old[b] & BIT(n)) && OPEN(n, b) && rprom[n] == b) || \
	 (!(old[b] & BIT(n)) && einc[EN(b, n)] == inc[n] && ep[n] == 0))

#ifdef NO_ACCEPTED_BINDS
#define FREE(n, v) true
#else
#define FREE(n, v) (facc[n] == 0 || val[facc[n]] == (v) || facc[n] < (v))
#endif

#define MAY_ACCEPT(n, b) \
	((OPEN(n, b) && rprom[n] <= b && racc[n] < b) || \
	 (inst[b] == FORMATION && fprom[n] <= b && facc[n] < b && \
	  pinc[EN(b, n)] == inc[n]))

#define MAY_ENTER(n, v) \
	((decided & BIT(v)) && v > ep[n] && einc[EN(v, n)] == inc[n] && \
	 (before[v] -> \
	  (ep[n] == before[v] && FOLLOWS(n)) || \
	  (ep[n] == 0 && !(old[v] & BIT(n))) : FREE(n, v)))

/* ---- state space reduction: clear dead variables ---- */

#define NAMES(n, b) (racc[n] == (b) || facc[n] == (b))
#define REPORTED(n, b) (pacc[EN(k, n)] == (b))
#define IN_IT(n, e) (ep[n] == (e))

inline tidy_ballot(b)
{
	x = 0;			/* nodes that can still send READY or vote */
	k = 0;
	do
	:: k < N ->
		if
		:: !asked[b] && (rdy[b] & BIT(k) || IS_READY(k, b)) ->
			x = x | BIT(k)
		:: asked[b] && MAY_ACCEPT(k, b) -> x = x | BIT(k)
		:: else
		fi;
		k++
	:: else -> break
	od;
	bound = ANY(NAMES, b);
	k = 2;
	do
	:: k <= B -> bound = bound || ANY(REPORTED, b); k++
	:: else -> break
	od;
	if
	:: !asked[b] ->
		if
		:: (nodes[b] & ~x) || !counts[b] -> val[b] = 0
		:: else
		fi
	:: else ->
		top = x | voted[b];
		if
		:: (decided & BIT(val[b])) || !counts[b] ||
		   (inst[b] == FORMATION && !MAJORITY(top)) ||
		   (inst[b] != FORMATION && !QUORUM(inst[b], top)) ->
			voted[b] = 0;
			counts[b] = 0
		:: else
		fi;
		if
		:: x == 0 && !counts[b] ->
			lead[b] = NOBODY;
			k = 0;
			do
			:: k < N -> pinc[EN(b, k)] = 0; k++
			:: else -> break
			od;
			val[b] = (bound -> val[b] : 0)
		:: else
		fi
	fi;
	if
	:: val[b] == 0 ->
		inst[b] = ABORTED;
		lead[b] = NOBODY;
		asked[b] = 0;
		counts[b] = 0;
		rdy[b] = 0
	:: else
	fi
}

inline tidy()
{
	i = 2;
	do
	:: i <= B ->
		if
		:: val[i] -> tidy_ballot(i)
		:: else
		fi;
		i++
	:: else -> break
	od;
	/* Epochs that no node is in, can enter or proposes. */
	i = 1;
	do
	:: i <= B ->
		x = ANY(IN_IT, i) || ANY(MAY_ENTER, i);
		k = 2;
		do
		:: k <= B -> x = x || val[k] == i; k++
		:: else -> break
		od;
		k = 0;
		do
		:: !x && k < N -> einc[EN(i, k)] = 0; rank[EN(i, k)] = 0; k++
		:: else -> break
		od;
		if
		:: !x ->
			nodes[i] = 0;
			lowest[i] = 0;
			old[i] = 0;
			before[i] = 0;
			root[i] = 0
		:: else
		fi;
		i++
	:: else -> break
	od
}

/* ---- a node ---- */

#define LEADS(n, b) (lead[b] == (n) && !val[b] && \
	(inst[b] == FORMATION -> fprom[n] : rprom[n]) == (b))
#define BELOW(b, q, n) (!((q) & BIT(n)) || pep[EN(b, n)] < b)
#if N == 3
#define NEW(b, q) (BELOW(b, q, 0) && BELOW(b, q, 1) && BELOW(b, q, 2))
#else
#define NEW(b, q) (BELOW(b, q, 0) && BELOW(b, q, 1) && BELOW(b, q, 2) && \
		   BELOW(b, q, 3))
#endif

/* The enabled steps with their ballots; spin picks one. */
#define MAY(when, a, w) :: d_step { (when) -> what = a; b = w }
#define BALLOT(w) \
	MAY(NEXT(w) && ep[me] && !left[me] && ep[me] < w && rprom[me] < w, \
	    LEAD, w) \
	MAY(NEXT(w) && ep[me] < w && fprom[me] < w, LEAD_FORMATION, w) \
	MAY(lead[w] != NOBODY && OPEN(me, w) && rprom[me] < w, PROMISE, w) \
	MAY(lead[w] != NOBODY && inst[w] == FORMATION && fprom[me] < w && \
	    pinc[EN(w, me)] == inc[me], PROMISE, w) \
	MAY(LEADS(me, w) && OPEN(me, w) && QUORUM(inst[w], pm[w]), PROPOSE, w) \
	MAY(LEADS(me, w) && inst[w] == FORMATION && MAJORITY(pm[w]), FORM, w) \
	MAY(val[w] && !asked[w] && IS_READY(me, w) && !(rdy[w] & BIT(me)), \
	    READY, w) \
	MAY(val[w] && lead[w] != NOBODY && asked[w] && MAY_ACCEPT(me, w), \
	    ACCEPT, w) \
	MAY(val[w] && lead[w] == me && counts[w] && \
	    (inst[w] == FORMATION -> MAJORITY(voted[w]) : \
	     QUORUM(inst[w], voted[w])), COUNT_VOTES, w) \
	MAY(MAY_ENTER(me, w), ENTER, w)

/* Any promising node may survive, and any joining node may be admitted. */
#define PICK(n) \
	if \
	:: what != PROPOSE && what != FORM \
	:: (what == PROPOSE || what == FORM) && (pm[b] & BIT(n)) -> \
		p = p | BIT(n) \
	:: what == PROPOSE && ep[n] == 0 -> j = j | BIT(n) \
	:: what == PROPOSE || what == FORM -> skip \
	fi;

mtype = { LEAD, LEAD_FORMATION, PROMISE, PROPOSE, FORM, READY, ACCEPT,
	  COUNT_VOTES, ENTER, RESTART };

proctype node(byte me)
{
	mtype what;
	byte b, p, j;

end:	do
	:: atomic {
		if
		BALLOT(2)
#if B > 2
		BALLOT(3)
#endif
#if B > 3
		BALLOT(4)
#endif
#if B > 4
		BALLOT(5)
#endif
		MAY(restarts < RESTARTS, RESTART, 0)
		fi;
		PICK(0) PICK(1) PICK(2)
#if N > 3
		PICK(3)
#endif
		d_step {
			if
			:: what == LEAD -> begin(me, b, ep[me])
			:: what == LEAD_FORMATION -> begin(me, b, FORMATION)
			:: what == PROMISE -> promise(me, b)
			:: what == PROPOSE && (p & BIT(me)) &&
			   QUORUM(inst[b], p) -> propose(me, b, p, j)
			:: what == FORM && (p & BIT(me)) && MAJORITY(p) &&
			   NEW(b, p) -> form(me, b, p)
			:: what == READY -> ready(me, b)
			:: what == ACCEPT -> accept(me, b)
			:: what == COUNT_VOTES -> count(me, b)
			:: what == ENTER -> enter(me, b)
			:: what == RESTART -> restart(me)
			:: else
			fi;
			tidy();
			what = 0;
			b = 0;
			p = 0;
			j = 0
		}
	}
	od
}

init {
	d_step {
		root[1] = 1;
		inst[1] = ABORTED;
		i = 0;
		do
		:: i < N ->
			rank[EN(1, i)] = i;
			if
			:: FIRST & BIT(i) -> einc[EN(1, i)] = 1; ep[i] = 1
			:: else
			fi;
			i++
		:: else -> break
		od;
		nodes[1] = FIRST;
		name_lowest(1)
	};
	atomic {
		run node(0);
		run node(1);
		run node(2);
#if N > 3
		run node(3)
#endif
	}
}
