/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Rules R3 to R6 of kmod/docs/toolkit.rst, for three replicas.
 *
 * The group is reduced to its guarantees. All members see one sequence of views, hellos
 * and promises, so these are variables of the group. The calls of a term are a sequence
 * too, of which each replica has committed a prefix. Writes are numbered in the order in
 * which they are sent, so a log is a set of bits. A replica that is cut off is modelled
 * as one that crashes: it returns with a new socket, and has only its disk.
 *
 * NO_LOSS: a majority that serves in one term has every acknowledged write. A read or
 * write succeeds only then, so no call is lost and no older state is served.
 *
 * Replicas crash any number of times. The random half of a term is left out: the rules
 * must not depend on it.
 *
 * Options: WIPES, WRITES and TERMS bound the run. FOUNDED starts with a store
 * that exists. FORK lets replicas move between two clusters that each have the group,
 * which is more than the kernel allows; a move takes longer than the second for which a
 * new term waits for its majority. Each NO_* removes a rule. The refusal of an older
 * state matters only within that second, for which NO_CLOSE_IN_MINORITY stands.
 */
#ifndef WIPES
#define WIPES 1
#endif
#ifndef WRITES
#define WRITES 2
#endif
#ifndef TERMS
#define TERMS 3
#endif

/* The names of the properties appear in the message of a failed assertion. */
#define PROPERTY(name, cond) assert(name || (cond))
hidden byte NO_LOSS, SEEN;

#define DOWN 0
#define JOINING 1
#define CLOSED 2
#define WON 3 /* has read the decision, and not yet written the term */
#define SERVING 4

typedef Replica {
	byte phase;
	byte promised;
	byte term;
	byte log;
	byte vote; /* in this view */
	bool hello; /* in this view */
	bit group;
}
typedef Group {
	byte term; /* 0 if closed */
	byte log;
	byte voters[WRITES]; /* the replicas that have replied to each write */
	bool established;
}

Replica r[3];
Group g[2];
byte acked, writes, wipes;
bool founded; /* all founders have had a term */
hidden byte j, k, best, top;

#define G g[r[i].group]
#define MATE(x) (r[x].phase != DOWN && r[x].group == r[i].group)
#define COUNT(f) (f(0) + f(1) + f(2))
#define SYNCED(x) (MATE(x) && r[x].phase >= CLOSED)
#define SERVES(x) (MATE(x) && r[x].phase == SERVING)
#define HELLO(x) (MATE(x) && r[x].hello)
#define HAS_TERM(x) (HELLO(x) && r[x].term > 0)
#define UNHEARD(x) (MATE(x) && !r[x].hello)
#define SAME_VOTE(x) (HELLO(x) && r[x].vote == r[i].vote)
#define SIZE(log) ((log & 1) + (log >> 1 & 1) + (log >> 2 & 1))
#define FOUNDING (!HAS_TERM(0) && !HAS_TERM(1) && !HAS_TERM(2))

#ifdef NO_TERM_FIRST
#define RANK(log, term) (SIZE(log) * 16 + term)
#else
#define RANK(log, term) (term * 4 + SIZE(log))
#endif
#define DISK(x) RANK(r[x].log, r[x].term)

#ifdef NO_EMPTY_ABSTAINS
#define VOTER(x) HELLO(x)
#else
#define VOTER(x) (HELLO(x) && (r[x].promised > 0 || FOUNDING))
#endif
#ifdef NO_ALL_FOUND
#define NEEDED 2
#else
#define NEEDED (FOUNDING -> 3 : 2)
#endif

/* The replicas that stay read all calls before they read why the term ends. */
inline close() {
	for (j : 0 .. 2) {
		if
		:: MATE(j) && r[j].phase >= WON ->
			r[j].phase = CLOSED;
			r[j].promised = G.term;
			r[j].term = G.term;
			r[j].log = G.log
		:: else
		fi
	}
	G.term = 0;
	G.log = 0;
	G.established = false;
	for (j : 0 .. WRITES - 1) {
		G.voters[j] = 0
	}
	skip
}

inline new_view() {
	for (j : 0 .. 2) {
		if
		:: r[j].group == r[i].group -> r[j].hello = false; r[j].vote = 0
		:: else
		fi
	}
	skip
}

inline close_minority(at_once) {
	if
#ifdef NO_CLOSE_IN_MINORITY
	:: COUNT(SYNCED) == 0 -> close()
#else
	:: COUNT(SYNCED) == 0 || (COUNT(MATE) < 2 && at_once) -> close()
#endif
	:: else
	fi
}

inline served() {
	founded = founded || COUNT(SERVES) == 3;
	G.established = G.established || COUNT(SERVES) >= 2;
	PROPERTY(NO_LOSS, COUNT(SERVES) < 2 || !founded || (acked & ~G.log) == 0);
#ifdef SEE_RECOVERED
	PROPERTY(SEEN, !(COUNT(SERVES) == 2 && acked && wipes && G.term == 3))
#endif
}

/* R4 */
inline promise(term_) {
	r[i].vote = term_;
#ifndef NO_PROMISE_ON_DISK
	r[i].promised = term_
#endif
}

#define TOP2(a, b) (a > b -> a : b)
#define P(x) (HELLO(x) -> r[x].promised : 0)
#define V(x) (HELLO(x) -> r[x].vote : 0)
#define TOP_PROMISE TOP2(TOP2(P(0), P(1)), P(2))
#define TOP_VOTE TOP2(TOP2(V(0), V(1)), V(2))
#define MAY_VOTE (r[i].phase == CLOSED && VOTER(i) && COUNT(VOTER) >= NEEDED && \
		  !(FOUNDING && COUNT(UNHEARD) > 0))

/* R5 */
inline decide() {
	best = i;
#ifndef NO_NEWEST_WINS
	for (j : 0 .. 2) {
		best = (HELLO(j) && DISK(j) > DISK(best) -> j : best)
	}
#endif
	founded = founded && !(FOUNDING && acked == 0);
	G.term = r[i].vote;
	G.log = r[best].log;
	top = r[best].term;
	for (j : 0 .. 2) {
		if
		:: SYNCED(j) ->
			r[j].phase = (r[j].term == top && r[j].log == G.log &&
				      r[j].promised <= G.term -> WON : JOINING)
		:: else
		fi
	}
	new_view();
	close_minority(false)
}

inline adopt() {
	r[i].phase = SERVING;
	r[i].promised = G.term;
	r[i].term = G.term;
	r[i].log = G.log;
#if defined(NO_ALL_BEGIN) || defined(NO_ALL_FOUND)
	founded = true;
#endif
	served()
}

/* In a fork, the other cluster may be serving at the time of the acknowledgment. */
inline served_elsewhere() {
	for (j : 0 .. 2) {
		k = (j + 1) % 3;
		PROPERTY(NO_LOSS, r[j].phase != SERVING || r[k].phase != SERVING ||
				  r[j].group != r[k].group ||
				  (acked & ~g[r[j].group].log) == 0)
	}
	skip
}

/* R1 and R2: commit the next write, and reply. */
inline commit() {
	k = 0;
	do
	:: (G.log & ~r[i].log) >> k & 1 -> break
	:: else -> k++
	od;
	r[i].log = r[i].log | 1 << k;
	G.voters[k] = G.voters[k] | (founded -> 1 << i : 0);
	acked = acked | (SIZE(G.voters[k]) >= 2 -> 1 << k : 0);
	served_elsewhere()
}

proctype replica(byte i)
{
end:	do
	:: d_step { r[i].phase == DOWN -> r[i].phase = JOINING; new_view() }
	:: d_step { r[i].phase != DOWN ->
		r[i].phase = DOWN;
		new_view();
		close_minority(G.established)
	}
#if WIPES
	:: d_step { r[i].phase == DOWN && r[i].promised && wipes < WIPES ->
		wipes++;
		r[i].promised = 0;
		r[i].term = 0;
		r[i].log = 0
	}
#endif
#ifdef FORK
	:: d_step { r[i].phase == DOWN ->
		close_minority(true);
		r[i].group = !r[i].group
	}
#endif
	/* R3: GROUP_STATE_NONE */
	:: d_step { r[i].phase == JOINING && COUNT(SYNCED) == 0 ->
		r[i].phase = CLOSED;
#ifdef NO_CLOSE_AT_BOOTSTRAP
		G.term = r[i].term;
		G.log = r[i].log;
		r[i].phase = (r[i].term -> SERVING : CLOSED)
#endif
	}
	/* A transfer from a closed group. */
	:: d_step { r[i].phase == JOINING && COUNT(SYNCED) > 0 && !G.term ->
		r[i].phase = CLOSED;
		new_view()
	}
	/* R5: a transfer from a replica that serves. */
	:: d_step { r[i].phase == JOINING && COUNT(SERVES) > 0 ->
		if
#ifndef NO_REFUSAL
		:: r[i].promised > G.term -> close(); r[i].phase = CLOSED
#endif
		:: else -> adopt()
		fi
	}
	/* The wait of a new term for its majority ends. */
	:: d_step { r[i].phase == SERVING && COUNT(MATE) < 2 -> close_minority(true) }
	:: d_step { r[i].phase == CLOSED && !r[i].hello -> r[i].hello = true }
	:: d_step { MAY_VOTE && (TOP_VOTE == 0 || TOP_VOTE < TOP_PROMISE) &&
		    TOP_PROMISE < TERMS ->
		top = TOP_PROMISE + 1;
		promise(top)
	}
	:: d_step { MAY_VOTE && TOP_VOTE >= TOP_PROMISE &&
		    TOP_VOTE > TOP2(r[i].promised, r[i].vote) ->
		top = TOP_VOTE;
		promise(top)
	}
	:: d_step { r[i].vote && COUNT(SAME_VOTE) >= NEEDED -> decide() }
	:: d_step { r[i].phase == WON -> adopt() }
	:: d_step { r[i].phase == SERVING && writes < WRITES ->
		G.log = G.log | 1 << writes;
		writes++
	}
	:: d_step { r[i].phase == SERVING && r[i].log != G.log -> commit() }
	od
}

init {
	atomic {
#ifdef FOUNDED
		for (j : 0 .. 2) {
			r[j].phase = SERVING;
			r[j].promised = 1;
			r[j].term = 1
		}
		g[0].term = 1;
		g[0].established = true;
		founded = true;
#endif
		run replica(0);
		run replica(1);
		run replica(2)
	}
}
