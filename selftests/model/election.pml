/* SPDX-License-Identifier: GPL-2.0 */
/*
 * The consensus of a store, as in "Durable replicas" of tools/docs/toolkit.rst: elections
 * (R4, R5), followers that lag (R9, R20, R23), changes of the roster (R8, R11), and a disk that
 * forgets (R10), in any combination. Each process is a disk. The first term has begun.
 *
 * Each ballot and each entry is read in a step of its own, at any later time or never, and a
 * candidate counts its votes in another.
 * Hellos, views and timers only decide who stands and when a term closes, so they are left out:
 * any disk may stand at any time, and may follow any term that its current term allows. A crash or a
 * partition is then a disk that takes no step. The random half of a term is left out too.
 *
 * Disk 0 commits in one step, and synchronizes its stamp and sends its message in the next. At
 * any time, and repeatedly, its database may lose commits. A damaged disk never
 * returns; the spare stands for the new disk of its replica.
 *
 * Not modelled: reads, retries, state hashes, space, forcing, a roster of one disk, damage to
 * the stamp, and liveness.
 *
 * ONE_SEQUENCER: no term is begun twice.
 * NO_LOSS: a term begins with every entry that becomes durable in an earlier term, at any time.
 * ONE_STORE: of two requests with disjoint founders, at most one creates a store (R6).
 *
 * Options: DISKS (up to 4), of which VOTERS are in the first roster; TERMS (up to 4); WRITES and
 * CHANGES of the roster (together up to 3). With SOUND no disk forgets. ROLLBACK lets the stamp
 * forget too, which no rule covers. FOUNDING selects the creation of a store by three replicas
 * instead of all the above. Each NO_* removes a rule. That can break both of the first
 * properties, so ONLY_ONE_SEQUENCER and ONLY_NO_LOSS select one.
 */
#ifndef DISKS
#define DISKS 3
#endif
#ifndef VOTERS
#define VOTERS DISKS
#endif
#ifndef TERMS
#define TERMS 3
#endif
#ifndef WRITES
#define WRITES 1
#endif
#ifndef CHANGES
#define CHANGES 1
#endif

/* The names of the properties appear in the message of a failed assertion. */
#define PROPERTY(name, cond) assert(name || (cond))
hidden byte ONE_SEQUENCER, NO_LOSS, ONE_STORE, SEEN;
hidden byte j, k;

#define OTHER(n) ((i + n) % DISKS)
#if TERMS == 2
#define FOR_LATER_TERMS(step) step(2)
#elif TERMS == 3
#define FOR_LATER_TERMS(step) step(2) step(3)
#else
#define FOR_LATER_TERMS(step) step(2) step(3) step(4)
#endif
#define FOR_TERMS(step) step(1) FOR_LATER_TERMS(step)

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
/*
 * Each term has four numbers for its entries, so the more recent of two disks has the higher
 * last entry (R5). A log is a set of such numbers, and a roster a set of disks.
 */
#define FIRST(t) (4 * ((t) - 1))
#define TERM(entry) ((entry) / 4 + 1)
#define UP_TO(entry) ((2 << (entry)) - 1)
#define HAS(set, n) ((set) >> (n) & 1)
#define SIZE(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3))
#define MAJORITY(set, voters) (2 * SIZE((set) & (voters)) > SIZE(voters))

typedef Disk {
	byte current_term = 1;
	byte last;
	byte ballot; /* the term for which it stands, or 0 */
	byte votes /* the disks that support that ballot */
}

Disk d[DISKS];
int stream[TERMS + 1]; /* the log of each term, which may be ahead of its sequencer's disk */
byte newest[TERMS + 1]; /* its last entry */
byte last_roster[TERMS + 1]; /* its last roster entry, which may be its first entry */
byte roster[4 * TERMS]; /* as of each entry */
byte acks[4 * TERMS]; /* the disks that have acknowledged each entry, until it is durable */
int durable; /* the entries that a majority has acknowledged in their own terms */
byte writes, changes;

/* Disk 0: its stamp, and the message that waits for the stamp. */
mtype = { NOTHING, GRANT, BEGIN, ACK };
byte stamp_current_term = 1, stamp_last;
mtype pending = NOTHING;
byte pending_for;
bool damaged;

#define LOG(n) (stream[TERM(d[n].last)] & UP_TO(d[n].last))
#define READY(n) (n != 0 || (pending == NOTHING && !damaged))

inline check_terms() {
#ifndef ONLY_ONE_SEQUENCER
	for (j : 2 .. TERMS) {
		PROPERTY(NO_LOSS, !stream[j] || !(durable & UP_TO(FIRST(j)) & ~stream[j]))
	}
#endif
#ifdef SEE_COMBINED
	/* A later term has a durable write that disk 1 lacks, and removes the damaged disk. */
	PROPERTY(SEEN, !(damaged && HAS(durable, FIRST(2) + 1) && d[1].last == FIRST(2) &&
			 roster[FIRST(2) + 1] == 7 && roster[FIRST(2) + 2] == 6));
#endif
#ifdef SEE_REPLACED
	PROPERTY(SEEN, !(damaged && HAS(durable, FIRST(2)) && roster[FIRST(2)] == 14));
#endif
	skip
}

/* ---- messages, each of which follows a commit ---- */

/* R4: a vote counts only for the ballot that it names. */
inline send_vote(c) {
#ifdef NO_NAMED_CANDIDATE
	for (k : 0 .. DISKS - 1) {
		d[k].votes = d[k].votes | (d[k].ballot == d[i].current_term -> 1 << i : 0)
	}
	skip
#else
	d[c].votes = d[c].votes | (d[c].ballot == d[i].current_term -> 1 << i : 0)
#endif
}

/* The first entry of a term is a further commit, for the sequencer too. */
inline begin_term(t) {
	stream[t] = LOG(i) | 1 << FIRST(t);
	newest[t] = FIRST(t);
	last_roster[t] = FIRST(t);
	roster[FIRST(t)] = roster[d[i].last];
	check_terms()
}

inline send_begin(t) {
#ifdef ONLY_NO_LOSS
	if
	:: !stream[t] -> begin_term(t)
	:: else
	fi
#else
	PROPERTY(ONE_SEQUENCER, !stream[t]);
	begin_term(t)
#endif
}

/* R9: a follower acknowledges nothing until it has an entry of the term that it follows. */
#ifdef NO_ACK_IN_TERM
#define SERVES(t) true
#else
#define SERVES(t) (TERM(d[i].last) == t)
#endif

/* A client counts by the roster of its entry, and a replica by any later one that it has. */
inline count_acks(t) {
	for (k : FIRST(t) .. newest[t]) {
		for (j : k .. newest[t]) {
			durable = durable | (MAJORITY(acks[k], roster[j]) -> 1 << k : 0)
		}
		acks[k] = (HAS(durable, k) -> 0 : acks[k])
	}
	check_terms()
}

inline send_ack(t) {
	acks[d[i].last] = acks[d[i].last] | (SERVES(t) -> 1 << i : 0);
	count_acks(TERM(d[i].last))
}

/* Each commit ends a candidacy. The disks that never forget need no step for their stamps. */
#ifdef SOUND
#define COMMIT(message, send, argument) send(argument); d[i].ballot = 0; d[i].votes = 0
#else
#define COMMIT(message, send, argument) \
	if \
	:: i == 0 -> pending = message; pending_for = argument \
	:: else -> send(argument) \
	fi; \
	d[i].ballot = 0; \
	d[i].votes = 0
#endif

/* ---- the election ---- */

#define MAY_SUPPORT(n, t) (t > d[n].current_term && t > d[n].ballot && READY(n))

inline stand(c, t) {
	d[c].votes = (d[c].ballot == t -> d[c].votes : 1 << c);
	d[c].ballot = t
}

/* R5: the disk of the candidate must be at least as recent as that of the voter. */
#ifdef NO_COMPARISON
#define IS_RECENT(c) true
#else
#define IS_RECENT(c) (d[c].last >= d[i].last)
#endif

/* A ballot has no effect until it is read, so a candidate stands only then, to save states. */
#define STANDS(c, t) (d[c].ballot == t || MAY_SUPPORT(c, t))
#define ACCEPTS(c, t) (MAY_SUPPORT(i, t) && STANDS(c, t) && IS_RECENT(c) && \
		       HAS(roster[d[c].last], i))

inline grant_vote(c, t) {
	stand(c, t);
	d[i].current_term = t;
	COMMIT(GRANT, send_vote, c)
}

/* The candidate writes its own vote last, but before it announces the term. */
inline win() {
#ifndef NO_OWN_VOTE
	d[i].current_term = d[i].ballot;
#endif
	COMMIT(BEGIN, send_begin, d[i].ballot)
}

/* ---- replication ---- */

#ifdef NO_REFUSAL
#define MAY_FOLLOW(t) (READY(i) && stream[t] > UP_TO(d[i].last))
#else
#define MAY_FOLLOW(t) (READY(i) && stream[t] > UP_TO(d[i].last) && t >= d[i].current_term)
#endif

/*
 * Take the next more recent entry of the term's log. If that log lacks the last entry of the
 * disk, this is a snapshot. A batch, or a later snapshot, is several such steps.
 */
inline follow(t) {
	d[i].last++;
	do
	:: HAS(stream[t], d[i].last) -> break
	:: else -> d[i].last++
	od;
	d[i].current_term = (t > d[i].current_term -> t : d[i].current_term);
	COMMIT(ACK, send_ack, t)
}

#define VOTE(n, t) :: d_step { ACCEPTS(OTHER(n), t) -> grant_vote(OTHER(n), t) }
#if DISKS == 3
#define VOTES(t) VOTE(1, t) VOTE(2, t)
#else
#define VOTES(t) VOTE(1, t) VOTE(2, t) VOTE(3, t)
#endif
#define FOLLOW(t) :: d_step { MAY_FOLLOW(t) -> follow(t) }

proctype replica(byte i)
{
end:	do
	FOR_LATER_TERMS(VOTES)
	:: d_step { d[i].ballot && MAJORITY(d[i].votes, roster[d[i].last]) -> win() }
	FOR_TERMS(FOLLOW)
	od
}

/* R8: the last roster entry, which may be the first entry of the term, must be durable. */
#if defined(NO_DURABLE_FIRST_ENTRY)
#define SETTLED (HAS(durable, last_roster[t]) || last_roster[t] == FIRST(t))
#elif defined(NO_DURABLE_CHANGE)
#define SETTLED HAS(durable, FIRST(t))
#else
#define SETTLED HAS(durable, last_roster[t])
#endif

/* Append an entry that adds or removes the set @disks, which is empty for a write. */
inline append(disks) {
	roster[newest[t] + 1] = roster[newest[t]] ^ disks;
	newest[t]++;
	stream[t] = stream[t] | 1 << newest[t];
	count_acks(t)
}

#define CHANGE(disks) :: d_step { \
	stream[t] && changes < CHANGES && SETTLED && SIZE(roster[newest[t]] ^ disks) > 1 -> \
	changes++; append(disks); last_roster[t] = newest[t] }

/* A sequencer may go on for ever, since it need not learn that it has been replaced. */
proctype sequencer(byte t)
{
end:	do
#if WRITES > 0
	:: d_step { stream[t] && writes < WRITES -> writes++; append(0) }
#endif
#if CHANGES > 0
	CHANGE(1)
	CHANGE(2)
/* Equal disks are interchangeable, so two changes need to choose among only two. */
#if !defined(SOUND) || VOTERS < DISKS || CHANGES > 2
	CHANGE(4)
#if DISKS > 3
	CHANGE(8)
#endif
#endif
#endif
#ifdef NO_SINGLE_CHANGE
	CHANGE(9)
#endif
	od
}

/* ---- the disk that forgets ---- */

inline write_stamp() {
	stamp_current_term = d[0].current_term;
	stamp_last = d[0].last
}

#if defined(NO_ENTRY_IN_STAMP)
#define BEHIND_STAMP (d[0].current_term < stamp_current_term)
#elif defined(NO_VOTE_IN_STAMP)
#define BEHIND_STAMP (d[0].last < stamp_last)
#else
#define BEHIND_STAMP (d[0].current_term < stamp_current_term || d[0].last < stamp_last)
#endif

/* R10: a database that is behind its stamp is damaged, and gives up its state. */
inline restart() {
#ifdef ROLLBACK
	write_stamp();
#endif
	if
	:: BEHIND_STAMP ->
#ifndef NO_NEW_DISK_ID
		damaged = true;
#endif
		d[0].current_term = 1;
		d[0].last = 0
	:: else
	fi;
	write_stamp();
	d[0].ballot = 0;
	d[0].votes = 0;
	pending = NOTHING;
	pending_for = 0
}

#ifndef SOUND
proctype storage(byte i)
{
end:	do
	:: d_step { pending != NOTHING ->
#ifndef NO_SYNCED_STAMP
		write_stamp();
#endif
		if
		:: pending == GRANT -> send_vote(pending_for)
		:: pending == BEGIN -> send_begin(pending_for)
		:: pending == ACK -> send_ack(pending_for)
		fi;
		pending = NOTHING;
		pending_for = 0
	}
	/* The power fails, and the database keeps all, loses its last commit, or loses more. */
	:: d_step { !damaged -> restart() }
	:: d_step { !damaged -> d[0].current_term = stamp_current_term; d[0].last = stamp_last; restart() }
	:: d_step { d[0].current_term > TERM(d[0].last) -> d[0].current_term--; restart() }
	:: d_step { d[0].last > 0 -> d[0].last = 0; restart() }
	od
}
#endif
#endif

init {
	byte n;

	atomic {
#ifndef FOUNDING
		stream[1] = 1;
		durable = 1;
		roster[0] = (1 << VOTERS) - 1;
#ifndef SOUND
		run storage(0);
#endif
		for (n : 1 .. TERMS) {
			run sequencer(n)
		}
#endif
		for (n : 0 .. DISKS - 1) {
			run replica(n)
		}
	}
}
