/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The election of a sequencer: rules R4 to R6 of libgsock/docs/toolkit.rst, for three
 * replicas whose messages are not ordered. replica.pml takes an election as one step.
 *
 * A message that was sent can be read at any later time, or never. Hellos and timers only
 * decide who stands for which term, so they are left out: any closed replica may stand for
 * any term, and a voter may promise any ballot. A crash closes the replica's term, which it
 * may do at any time anyway. Writes are numbered, so a log is a set of bits.
 *
 * ONE_SEQUENCER: no two replicas announce the same term.
 * NO_LOSS: a term begins with every write that an earlier term acknowledges, at any time.
 * ONE_STORE: of two requests with disjoint founders, at most one creates a store.
 *
 * Options: WRITES bounds the run. FOUNDING selects the creation of a store. Each NO_*
 * removes a rule.
 */
#define TERMS 3 /* as in FOR_TERMS */
#ifndef WRITES
#define WRITES 1
#endif

/* The names of the properties appear in the message of a failed assertion. */
#define PROPERTY(name, cond) assert(name || (cond))
hidden byte ONE_SEQUENCER, NO_LOSS, ONE_STORE, SEEN;
hidden byte j, k;

#define SIZE(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1))
#define OTHER(n) ((i + n) % 3)
#define FOR_TERMS(step) step(1) step(2) step(3)

#ifdef FOUNDING
/* Replica 0 has been asked to found a store alone, and replicas 1 and 2 to found another. */
#define FOUNDERS (i == 0 -> 1 : 6)

byte ballot[3]; /* the term that each replica supports, in its memory */
byte candidate[3];
byte support[3 * (TERMS + 1)]; /* for each ballot, the replicas that have sent theirs */
byte founded; /* the replicas that have begun a first term */

#define SUPPORT(c, t) support[(c) * (TERMS + 1) + t]
#ifdef NO_ALL_SUPPORT
#define NEEDED FOUNDERS
#else
#define NEEDED 7
#endif

#define MAY_SUPPORT(t) (t > ballot[i] && !(founded >> i & 1))
#define ADOPT(c, t) ballot[i] = t; candidate[i] = c; SUPPORT(c, t) = SUPPORT(c, t) | 1 << i
#define SECOND(c, t) :: d_step { MAY_SUPPORT(t) && SUPPORT(c, t) -> ADOPT(c, t) }
#define STEPS(t) :: d_step { MAY_SUPPORT(t) -> ADOPT(i, t) } \
		 SECOND(OTHER(1), t) SECOND(OTHER(2), t)

proctype replica(byte i)
{
end:	do
	FOR_TERMS(STEPS)
	:: d_step { ballot[i] && candidate[i] == i && !(founded >> i & 1) &&
		    (SUPPORT(i, ballot[i]) & NEEDED) == NEEDED ->
		PROPERTY(ONE_STORE, !founded);
		founded = founded | 1 << i
	}
	od
}
#else
typedef Replica {
	byte promised;
	byte term; /* of the last entry */
	byte log;
	byte open; /* the term that it follows, or 0 */
	byte granted; /* the terms above its own promise that another has promised to it */
}
typedef Term {
	bool begun;
	byte sequencer;
	byte base; /* the log with which it began */
	byte stream; /* that log, and the writes of the term */
	byte acked; /* the writes that a majority has returned in it */
}

Replica r[3];
Term terms[TERMS + 1];
byte replied[WRITES]; /* the replicas that have returned each write */
byte writes;

/* This orders disks by the term and the index of their last entries. */
#define RANK(x) (r[x].term * 4 + SIZE(r[x].log))
#define OPEN terms[r[i].open]

inline check_terms() {
	for (j : 1 .. TERMS) {
		for (k : 1 .. j - 1) {
			PROPERTY(NO_LOSS, !terms[j].begun || (terms[k].acked & ~terms[j].base) == 0)
		}
	}
	skip
}

/* R4: a voter promises each term once, to one candidate, and only while it is closed. */
#ifdef NO_STOP_AT_HELLO
#define MAY_PROMISE(t) (t > r[i].promised)
#else
#define MAY_PROMISE(t) (t > r[i].promised && !r[i].open)
#endif

/* R5: the disk of the candidate must be at least as recent as that of the voter. */
#ifdef NO_COMPARISON
#define ACCEPTS(c, t) MAY_PROMISE(t)
#else
#define ACCEPTS(c, t) (MAY_PROMISE(t) && RANK(c) >= RANK(i))
#endif

/* Forgetting the promises that can no longer be used saves states. */
inline raise(t) {
	r[i].promised = t;
	r[i].granted = r[i].granted & ~((2 << t) - 1)
}

#define GRANT(c, t) r[c].granted = r[c].granted | (t > r[c].promised -> 1 << t : 0)

inline promise(c, t) {
	raise(t);
#ifdef NO_NAMED_CANDIDATE
	GRANT(OTHER(1), t);
	GRANT(OTHER(2), t)
#else
	GRANT(c, t)
#endif
}

#define WINS(t) (!r[i].open && r[i].granted >> t & 1)

/* The candidate writes its own promise last, but before it announces the term. */
inline announce(t) {
#ifndef NO_OWN_PROMISE
	raise(t);
#endif
	PROPERTY(ONE_SEQUENCER, !terms[t].begun || terms[t].sequencer == i);
	terms[t].sequencer = i;
	terms[t].begun = true;
	terms[t].base = r[i].log;
	terms[t].stream = r[i].log;
#ifdef SEE_PASSED_OVER
	PROPERTY(SEEN, !(terms[1].acked && RANK(OTHER(1)) > RANK(i)));
#endif
	check_terms()
}

/* The first entry of a term is a further commit, for the sequencer too. */
#ifdef NO_REFUSAL
#define MAY_FOLLOW(t) (terms[t].begun && !r[i].open && t >= r[i].term)
#else
#define MAY_FOLLOW(t) (terms[t].begun && !r[i].open && t >= r[i].promised)
#endif

inline follow(t) {
	r[i].log = (r[i].term == t -> r[i].log : terms[t].base);
	k = (t > r[i].promised -> t : r[i].promised);
	raise(k);
	r[i].term = t;
	r[i].open = t
}

/* R1 and R2: commit the next write of the stream, and reply. */
inline execute() {
	k = 0;
	do
	:: (OPEN.stream & ~r[i].log) >> k & 1 -> break
	:: else -> k++
	od;
	r[i].log = r[i].log | 1 << k;
	replied[k] = replied[k] | 1 << i;
	OPEN.acked = OPEN.acked | (SIZE(replied[k]) >= 2 -> 1 << k : 0);
	check_terms()
}

#define STEPS(t) :: d_step { ACCEPTS(OTHER(1), t) -> promise(OTHER(1), t) } \
		 :: d_step { ACCEPTS(OTHER(2), t) -> promise(OTHER(2), t) } \
		 :: d_step { WINS(t) -> announce(t) } \
		 :: d_step { MAY_FOLLOW(t) -> follow(t) }

proctype replica(byte i)
{
end:	do
	FOR_TERMS(STEPS)
	:: d_step { r[i].open -> r[i].open = 0 }
	:: d_step { r[i].open && writes < WRITES ->
		OPEN.stream = OPEN.stream | 1 << writes;
		writes++
	}
	:: d_step { r[i].open && OPEN.stream & ~r[i].log -> execute() }
	od
}
#endif

init {
	atomic {
		run replica(0);
		run replica(1);
		run replica(2)
	}
}
