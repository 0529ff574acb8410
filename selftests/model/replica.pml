/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Rules R3 to R6, R11, R22 and R25 of libgsock/docs/toolkit.rst, for three replicas.
 *
 * The group is reduced to its guarantees. All members see one sequence of views. Hellos and
 * promises are variables of the group too, and the decision is one step; election.pml has
 * their messages. The calls of a term are a sequence,
 * of which each replica has committed a prefix. Writes and changes of the roster are
 * numbered in the order in which they are sent, so a log is a set of bits. So is a roster,
 * with a bit for each disk. A replica that is cut off is modelled as one that crashes: it
 * returns with a new socket, and has only its disk.
 *
 * NO_LOSS: a majority that serves in one term has every acknowledged write. A read or
 * write succeeds only then, so no call is lost and no older state is served.
 *
 * Replicas crash any number of times. The random half of a term is left out: the rules
 * must not depend on it.
 *
 * Options: WIPES, WRITES, CHANGES (of the roster) and TERMS bound the run. FOUNDED starts
 * with a store that exists. RETURNS gives replica 1 a second disk, and lets it start with
 * either, any number of times. FORK lets replicas move between two clusters that each
 * have the group, which is more than the kernel allows; a move takes longer than the
 * second for which a new term waits for its majority. Each NO_* removes a rule. The
 * refusal of an older state matters only within that second, for which
 * NO_CLOSE_IN_MINORITY stands. With CHANGES, only one replica may have a second disk.
 *
 * Without LAG, the replicas that stay have executed the whole stream when a term ends, and
 * a joiner gets all of it at once. With LAG, each executes any prefix, and goes on until it
 * reads the first hello, even while the next term serves. A joiner catches up entry by
 * entry, and a term may end at any time, which stands for the failure of its sequencer
 * and for a failover. LAG excludes CHANGES.
 */
#ifndef WIPES
#define WIPES 1
#endif
#ifndef WRITES
#define WRITES 2
#endif
#ifndef CHANGES
#define CHANGES 0
#endif
#define ENTRIES (WRITES + CHANGES) /* at most 5 */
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
	byte id; /* of the disk, as a bit */
	byte promised;
	byte term;
	byte log;
	byte roster;
	byte vote; /* in this view */
	bool hello; /* in this view */
	bit group;
#ifdef LAG
	byte stream; /* of the last term, while its records may still arrive */
#endif
}
typedef Group {
	byte term; /* 0 if closed */
	byte log;
	byte roster; /* at the end of the log; if closed, of the most recent hello */
	byte confirmed; /* the disks that have the last roster entry of this term */
	byte voters[ENTRIES]; /* the disks that have replied to each write */
	bool established;
#ifdef LAG
	byte base; /* the log with which the term began */
#endif
}

Replica r[3];
Group g[2];
#ifdef RETURNS
Replica away; /* the disk of replica 1 that is not mounted */
#endif
byte roster_at[ENTRIES]; /* the roster that is in force after each entry */
#ifdef LAG
byte term_at[ENTRIES]; /* the term of each entry */
byte replied[ENTRIES]; /* like Group.voters, but it outlasts the term */
#endif
byte changes; /* the entries that change the roster */
byte acked, entries, wipes;
bool founded; /* all founders have had a term */
hidden byte j, k, best, top;

#define G g[r[i].group]
#define MATE(x) (r[x].phase != DOWN && r[x].group == r[i].group)
#define COUNT(f) (f(0) + f(1) + f(2))
#define DISKS(f) (f(0) * r[0].id | f(1) * r[1].id | f(2) * r[2].id)
#define ANY(x) 1
#define SYNCED(x) (MATE(x) && r[x].phase >= CLOSED)
#define SERVES(x) (MATE(x) && r[x].phase == SERVING)
#define HELLO(x) (MATE(x) && r[x].hello)
#define HAS_TERM(x) (HELLO(x) && r[x].term > 0)
#define UNHEARD(x) (MATE(x) && !r[x].hello)
#define SAME_VOTE(x) (HELLO(x) && r[x].vote == r[i].vote)
#define SIZE(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1) + ((set) >> 3 & 1) + \
		   ((set) >> 4 & 1))
#define MAJORITY(disks, roster) (2 * SIZE((disks) & (roster)) > SIZE(roster))
#define FOUNDING (!HAS_TERM(0) && !HAS_TERM(1) && !HAS_TERM(2))

#ifdef NO_TERM_FIRST
#define RANK(log, term) (SIZE(log) * 16 + term)
#else
#define RANK(log, term) (term * 8 + SIZE(log))
#endif
#define DISK(x) RANK(r[x].log, r[x].term)

/* R11. NO_DISK_ID makes a voter of each name whose disk is not empty. */
#ifdef NO_DISK_ID
#define NEW_ID(x, n) (1 << x)
#else
#define NEW_ID(x, n) (8 << n)
#endif
#if defined(NO_DISK_ID) && !defined(NO_EMPTY_ABSTAINS)
#define VOTER(x) (HELLO(x) && (FOUNDING || r[x].promised > 0))
#else
#define VOTER(x) (HELLO(x) && (FOUNDING || (r[x].id & G.roster) != 0))
#endif
#ifdef NO_ALL_FOUND
#define FOUNDERS 2
#else
#define FOUNDERS 3
#endif
#define ENOUGH(f) (FOUNDING -> COUNT(f) >= FOUNDERS : MAJORITY(DISKS(f), G.roster))

inline close() {
	for (j : 0 .. 2) {
		if
		:: MATE(j) && r[j].phase >= WON ->
			r[j].phase = CLOSED;
			r[j].promised = G.term;
			r[j].term = G.term;
#ifdef LAG
			r[j].stream = (G.log & ~r[j].log -> G.log : 0);
#else
			r[j].log = G.log;
#endif
			r[j].roster = G.roster
		:: else
		fi
	}
#ifdef LAG
	G.base = 0;
#endif
	G.term = 0;
	G.log = 0;
	G.roster = 0;
	G.confirmed = 0;
	G.established = false;
	for (j : 0 .. ENTRIES - 1) {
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
	G.roster = (G.term -> G.roster : 0)
}

/* A view with two names may lack a majority too, but that is known only later. */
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
	G.established = G.established || MAJORITY(DISKS(SERVES), G.roster);
	PROPERTY(NO_LOSS, !MAJORITY(DISKS(SERVES), G.roster) || !founded ||
			  (acked & ~G.log) == 0);
#ifdef SEE_RECOVERED
	PROPERTY(SEEN, !(COUNT(SERVES) == 2 && acked && wipes && G.term == 3))
#endif
#ifdef SEE_REPLACED
	PROPERTY(SEEN, !(DISKS(SERVES) == 9 && G.roster == 13 && acked && G.term == 2))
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
#define MAY_VOTE (r[i].phase == CLOSED && VOTER(i) && ENOUGH(VOTER) && \
		  !(FOUNDING && COUNT(UNHEARD) > 0))

inline find_best() {
	best = i;
	for (j : 0 .. 2) {
		best = (HELLO(j) && DISK(j) > DISK(best) -> j : best)
	}
	skip
}

#ifdef LAG
#define DROP_STREAM(x) r[x].stream = 0
#else
#define DROP_STREAM(x) skip
#endif

inline say_hello() {
#ifndef NO_STOP_AT_HELLO
	DROP_STREAM(i); /* R22 */
#endif
	r[i].hello = true;
	find_best();
	G.roster = r[best].roster
}

/* R5 */
inline decide() {
#ifdef NO_NEWEST_WINS
	best = i;
#else
	find_best();
#endif
	G.roster = (FOUNDING -> DISKS(ANY) : r[best].roster);
	founded = founded && !(FOUNDING && acked == 0);
	G.term = r[i].vote;
	G.log = r[best].log;
#ifdef LAG
	G.base = G.log;
#endif
	top = r[best].term;
	for (j : 0 .. 2) {
		if
		:: SYNCED(j) ->
			r[j].phase = (r[j].term == top && r[j].log == G.log &&
				      r[j].promised <= G.term -> WON : JOINING);
#if defined(LAG) && !defined(NO_STOP_AT_HELLO)
			r[j].stream = (r[j].phase == WON -> 0 : r[j].stream)
#endif
		:: else
		fi
	}
	new_view();
	close_minority(false)
}

/* Which majority has the last roster entry does not matter; that saves states. */
inline confirm(disk) {
	G.confirmed = G.confirmed | disk;
	G.confirmed = (MAJORITY(G.confirmed, G.roster) -> G.roster : G.confirmed & G.roster)
}

inline adopt() {
	r[i].phase = SERVING;
#ifdef LAG
	r[i].log = (r[i].term == G.term -> r[i].log : G.base);
	DROP_STREAM(i);
#else
	r[i].log = G.log;
#endif
	r[i].promised = G.term;
	r[i].term = G.term;
	r[i].roster = G.roster;
#if CHANGES
	confirm(r[i].id);
#endif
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
				  !MAJORITY(r[j].id | r[k].id, g[r[j].group].roster) ||
				  (acked & ~g[r[j].group].log) == 0)
	}
	skip
}

/* Log the first entry of @source that this disk lacks, and leave its number in k. */
inline log_next(source) {
	k = 0;
	do
	:: (source & ~r[i].log) >> k & 1 -> break
	:: else -> k++
	od;
	r[i].log = r[i].log | 1 << k;
	r[i].roster = roster_at[k]
}

#ifdef LAG
/* R1, R2 and R22: commit the next record of a stream, and reply. */
inline execute(source) {
	log_next(source);
	replied[k] = replied[k] | (founded -> r[i].id : 0);
	acked = acked | (MAJORITY(replied[k], roster_at[k]) -> 1 << k : 0);
	replied[k] = (acked >> k & 1 -> 0 : replied[k]);
	served_elsewhere()
}

/*
 * R25: the log of replica i is a prefix of that with which the term began. Each entry that
 * it gets is a commit of its own, and keeps its term.
 */
#define LACKS (G.base & ~r[i].log)
#define MAY_CATCH_UP (r[i].phase == JOINING && COUNT(SERVES) > 0 && r[i].term && \
		      r[i].promised <= G.term && (r[i].log & ~G.base) == 0 && \
		      (LACKS & -LACKS) > r[i].log)

inline catch_up() {
	DROP_STREAM(i);
	r[i].promised = G.term;
	log_next(G.base);
#ifdef NO_TERM_OF_ENTRY
	r[i].term = G.term
#else
	r[i].term = term_at[k]
#endif
}
#endif

/* R1 and R2: commit the next entry, and reply or acknowledge. */
inline commit() {
	log_next(G.log);
	if
#if CHANGES
	:: changes >> k & 1 ->
		confirm((changes & G.log & ~r[i].log -> 0 : r[i].id))
#endif
	:: (changes >> k & 1) == 0 ->
		G.voters[k] = G.voters[k] | (founded -> r[i].id : 0);
		acked = acked | (MAJORITY(G.voters[k], roster_at[k]) -> 1 << k : 0);
		G.voters[k] = (acked >> k & 1 -> 0 : G.voters[k])
	fi;
	served_elsewhere()
}

inline send_entry() {
	G.log = G.log | 1 << entries;
	roster_at[entries] = G.roster;
#ifdef LAG
	term_at[entries] = G.term;
#endif
	entries++
}

/*
 * R11: replica i serves with a disk that is not listed. Add it if its position is
 * vacant, and otherwise remove the old disk of its name.
 */
#define OTHER(x) (x != i)
#define OLD_DISK (G.roster & ~DISKS(OTHER))
#ifdef NO_DURABLE_REMOVAL
#define SETTLED (G.established)
#else
#define SETTLED MAJORITY(G.confirmed, G.roster)
#endif
#define MAY_REPLACE (r[i].phase == SERVING && (r[i].id & G.roster) == 0 && founded && \
		     SETTLED && SIZE(changes) < CHANGES)

inline replace() {
#ifdef NO_TWO_ENTRIES
	G.roster = G.roster & ~OLD_DISK | r[i].id;
#else
	G.roster = (OLD_DISK -> G.roster & ~OLD_DISK : G.roster | r[i].id);
#endif
	G.confirmed = 0;
	changes = changes | 1 << entries;
	send_entry()
}

#define EXCHANGE(field) top = r[i].field; r[i].field = away.field; away.field = top

proctype replica(byte i)
{
end:	do
	:: d_step { r[i].phase == DOWN -> r[i].phase = JOINING; new_view() }
	:: d_step { r[i].phase != DOWN ->
		r[i].phase = DOWN;
		DROP_STREAM(i);
		new_view();
		close_minority(G.established)
	}
#if WIPES
	:: d_step { r[i].phase == DOWN && r[i].promised && wipes < WIPES ->
		r[i].id = NEW_ID(i, wipes);
		wipes++;
		r[i].promised = 0;
		r[i].term = 0;
		r[i].log = 0;
		r[i].roster = 0
	}
#endif
#ifdef RETURNS
	:: d_step { r[i].phase == DOWN && i == 1 ->
		EXCHANGE(id);
		EXCHANGE(promised);
		EXCHANGE(term);
		EXCHANGE(log);
		EXCHANGE(roster)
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
		G.roster = r[i].roster;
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
	/* The wait of a new term for its majority ends, or an ACK names another disk. */
#ifndef NO_CLOSE_IN_MINORITY
	:: d_step { r[i].phase == SERVING && !MAJORITY(DISKS(MATE), G.roster) -> close() }
#endif
	:: d_step { r[i].phase == CLOSED && !r[i].hello -> say_hello() }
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
	:: d_step { r[i].vote && ENOUGH(SAME_VOTE) -> decide() }
	:: d_step { r[i].phase == WON -> adopt() }
	:: d_step { r[i].phase == SERVING && entries - SIZE(changes) < WRITES ->
		send_entry()
	}
#if CHANGES
	:: d_step { MAY_REPLACE -> replace() }
#endif
#ifdef LAG
	:: d_step { r[i].phase == SERVING && G.log & ~r[i].log -> execute(G.log) }
	:: d_step { r[i].stream & ~r[i].log -> execute(r[i].stream) }
	:: d_step { MAY_CATCH_UP -> catch_up() }
	:: d_step { r[i].phase == SERVING && G.term < TERMS -> close() }
#ifdef NO_ONE_SEQUENCER
	/* Another replica continues the term from its own log. */
	:: d_step { r[i].phase == SERVING -> G.log = r[i].log; served() }
#endif
#else
	:: d_step { r[i].phase == SERVING && r[i].log != G.log -> commit() }
#endif
	od
}

init {
	atomic {
		r[0].id = 1;
		r[1].id = 2;
		r[2].id = 4;
#ifdef RETURNS
		away.id = NEW_ID(1, WIPES);
#endif
#ifdef FOUNDED
		for (j : 0 .. 2) {
			r[j].phase = SERVING;
			r[j].promised = 1;
			r[j].term = 1;
			r[j].roster = 7
		}
		g[0].term = 1;
		g[0].roster = 7;
		g[0].confirmed = (CHANGES -> 7 : 0);
		g[0].established = true;
		founded = true;
#endif
		run replica(0);
		run replica(1);
		run replica(2)
	}
}
