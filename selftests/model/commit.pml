/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * One transaction of atomic commit (tools/docs/toolkit.rst, "Atomic commit") among
 * three participants, with three phases or, with -DTWO_PHASE, with two.
 *
 * The group is one log of multicasts and views, which each member reads at its own
 * pace. A participant writes its state in one step and sends it in a later step. Up to
 * FAULTS times, a participant crashes or is cut off. One that is cut off continues to
 * read up to the view that excludes it, and sends what it could not send when it has
 * rejoined. With -DWIPE, a crash may also empty the disk. Votes, inquiries and decisions
 * are not in the log: the coordinator sees a vote at once, and a member may adopt the
 * decision of another member at any time.
 *
 * Rules, each of which -DNO_<rule> disables:
 *
 * FIXED_COORDINATOR	C1: with two phases, nobody replaces the coordinator
 * PRESUMED_ABORT	C1: a coordinator that has restarted without a decision aborts
 * ALL_ACKS		C2: commit only when all intact participants have pre-committed
 * LOSS_ABORTS		C2: a successor that has not pre-committed aborts
 * SUCCESSOR		C2: the next intact participant takes over
 * ONLY_INTACT		C3: a participant that returns does not coordinate
 * ALL_DISKS		C3: without an intact participant, wait for all
 * RECOVERY		C3: when all are blocked, the first decides
 * INTACT_PRECOMMIT	C3: ignore the pre-commit of a participant that is not intact
 * ORIGINAL_DISK	C5: an empty disk does not mean abort
 *
 * AGREEMENT: no two decisions differ. VALIDITY: a commit implies that all have voted yes.
 * When nothing is left to do, NONBLOCKING: with three phases, all intact participants
 * have decided; and TERMINATION: all have, if all are back with their disks.
 */
#define N	3
#define ALL	7
#ifndef FAULTS
#define FAULTS	2
#endif
#define LOG	16

/* States. A participant without a record has not voted, and counts as aborted. */
#define PREPARING	0
#define PREPARED	1
#define PRECOMMITTED	2
#define COMMITTED	3
#define ABORTED		4
#define VIEW		5

/* A record is a kind, and either the members of a view or a sender with flags. */
#define RECORD(kind, arg)	((kind) << 5 | (arg))
#define KIND			(r >> 5)
#define FROM			(r & ALL)
#define BLOCKED			8

chan inbox[N] = [LOG] of { byte };	/* the part of the log that is not yet read */
byte state[N];
byte intact[N] = ALL;
byte acked[N], blocked[N];
byte unsent[N];				/* a record, or 0 */
byte members = ALL, cut, wiped, yes, faults;
byte outcome;
byte r;

hidden byte AGREEMENT, VALIDITY, NONBLOCKING, TERMINATION, SEEN, j;

#define ME		(1 << _pid)
/* A participant sends before it goes on, unless it is cut off. */
#define RUNS		(members & ME && !unsent[_pid] || cut & ME)
#define IN_DOUBT(i)	(state[i] == PREPARED || state[i] == PRECOMMITTED)
#define ASKS		(members & ME && !unsent[_pid] && IN_DOUBT(_pid))
#define LOWEST(s)	((s) & -(s))

#if defined(TWO_PHASE) && !defined(NO_FIXED_COORDINATOR) || defined(NO_SUCCESSOR)
#define COORDINATOR(i)	(intact[i] & 1)
#else
#define COORDINATOR(i)	LOWEST(intact[i])
#endif

#if defined(NO_PRESUMED_ABORT) || defined(NO_RECOVERY)
#define RECOVERS(i)	false
#elif defined(NO_ONLY_INTACT)
#define RECOVERS(i)	(!intact[i] && LOWEST(members) == 1 << i)
#elif defined(TWO_PHASE)
#define RECOVERS(i)	(!intact[i] && i == 0)
#elif defined(NO_ALL_DISKS)
#define RECOVERS(i)	(!intact[i] && i == 0 && blocked[i] & 6)
#else
#define RECOVERS(i)	(!intact[i] && i == 0 && (blocked[i] | 1) == ALL)
#endif

#define LEADS(i)		(IN_DOUBT(i) && (COORDINATOR(i) == 1 << i || RECOVERS(i)))

#ifdef NO_ALL_ACKS
#define ACKED(i)		true
#else
#define ACKED(i)		!(intact[i] & ~acked[i])
#endif

#ifdef NO_LOSS_ABORTS
#define MAY_PROCEED	(yes == ALL && intact[_pid])
#else
#define MAY_PROCEED	(yes == ALL && intact[_pid] == ALL)
#endif

#ifdef NO_INTACT_PRECOMMIT
#define BELIEVED	intact[_pid]
#else
#define BELIEVED	(FROM & intact[_pid])
#endif

#ifdef NO_ORIGINAL_DISK
#define ORIGINAL(i)	true
#else
#define ORIGINAL(i)	!(wiped & 1 << i)
#endif
#define KNOWS(i)	(members & 1 << i && state[i] >= COMMITTED && ORIGINAL(i))

#ifdef TWO_PHASE
#define NEXT		COMMITTED
#else
#define NEXT		PRECOMMITTED
#endif

/* Only the first participant needs to know who is blocked, and none that has decided. */
inline append(record)
{
	for (j : 0 .. N - 1) {
		if
		:: members & 1 << j && state[j] < COMMITTED &&
		   (j == 0 || (record) >> 5 != PREPARED) ->
			assert(nfull(inbox[j]));
			inbox[j]!record
		:: else
		fi
	}
	skip
}

inline forget()
{
	do
	:: inbox[_pid]?_
	:: empty(inbox[_pid]) -> break
	od;
	intact[_pid] = 0;
	acked[_pid] = 0;
	blocked[_pid] = 0
}

inline announce()
{
	unsent[_pid] = RECORD(state[_pid], ME | (COORDINATOR(_pid) -> 0 : BLOCKED))
}

inline enter(new)
{
	state[_pid] = new;
	if
	:: state[_pid] >= COMMITTED ->
		assert(AGREEMENT || !outcome || outcome == state[_pid]);
		assert(VALIDITY || state[_pid] == ABORTED || yes == ALL);
		outcome = state[_pid];
		unsent[_pid] = 0;
		forget()
	:: else -> announce()
	fi
}

inline leave()
{
	faults++;
	members = members & ~ME;
	append(RECORD(VIEW, members))
}

inline receive()
{
	inbox[_pid]?r;
	if
	:: KIND == VIEW ->
		intact[_pid] = intact[_pid] & FROM;
		blocked[_pid] = 0;
		if
		:: IN_DOUBT(_pid) && !COORDINATOR(_pid) -> announce()
		:: else
		fi
	:: else ->
		blocked[_pid] = blocked[_pid] | (r & BLOCKED && _pid == 0 -> FROM : 0);
		if
#ifndef TWO_PHASE
		:: KIND == PRECOMMITTED && BELIEVED ->
			acked[_pid] = acked[_pid] | FROM;
			if
			:: state[_pid] == PREPARED -> enter(PRECOMMITTED)
			:: else
			fi
#endif
		:: else
		fi
	fi;
	r = 0
}

active [N] proctype participant()
{
end:	do
	:: d_step { unsent[_pid] && members & ME ->
		append(unsent[_pid]);
		unsent[_pid] = 0 }
	:: d_step { RUNS && nempty(inbox[_pid]) -> receive() }
	:: d_step { ASKS && KNOWS(0) -> enter(state[0]) }
	:: d_step { ASKS && KNOWS(1) -> enter(state[1]) }
	:: d_step { ASKS && KNOWS(2) -> enter(state[2]) }
	/* The vote. Until then, a participant may abort for any reason. */
	:: d_step { state[_pid] == PREPARING && RUNS && intact[_pid] == ALL ->
		yes = yes | ME;
		state[_pid] = PREPARED }
	:: d_step { state[_pid] == PREPARING && RUNS ->
		enter(ABORTED) }
	/* The coordinator, which may time out as long as it has not pre-committed. */
	:: d_step { RUNS && LEADS(_pid) &&
		    state[_pid] == PREPARED && MAY_PROCEED -> enter(NEXT) }
	:: d_step { RUNS && LEADS(_pid) &&
		    state[_pid] == PREPARED -> enter(ABORTED) }
#ifndef TWO_PHASE
	:: d_step { RUNS && LEADS(_pid) &&
		    state[_pid] == PRECOMMITTED && ACKED(_pid) -> enter(COMMITTED) }
#endif
	/* A cut, a crash, and the return from either. */
	:: d_step { faults < FAULTS && members & ME && state[_pid] < COMMITTED ->
		leave();
		cut = cut | ME }
	:: atomic { faults < FAULTS && members & ME ->
		d_step {
			leave();
			forget();
			unsent[_pid] = 0
		}
#ifdef WIPE
		if
		:: wiped = wiped | ME; state[_pid] = ABORTED
		:: skip
		fi
#endif
		}
	:: d_step { !(members & ME) ->
		forget();
		cut = cut & ~ME;
		members = members | ME;
		append(RECORD(VIEW, members)) }
	od
}

#define QUIET(i)	(!(members & 1 << i) || \
			 !len(inbox[i]) && !unsent[i] && state[i] != PREPARING && \
			 !(LEADS(i) && (state[i] == PREPARED || ACKED(i))))
#define ALL_QUIET	(QUIET(0) && QUIET(1) && QUIET(2) && \
			 !KNOWS(0) && !KNOWS(1) && !KNOWS(2))
#define WAITS(i)	(members & 1 << i && IN_DOUBT(i))
#define INTACT_WAITS	(WAITS(0) && intact[0] || WAITS(1) && intact[1] || \
			 WAITS(2) && intact[2])

active proctype checker()
{
end:	do
	:: d_step { ALL_QUIET && (WAITS(0) || WAITS(1) || WAITS(2)) ->
		assert(TERMINATION || members != ALL || wiped);
#ifndef TWO_PHASE
		assert(NONBLOCKING || !INTACT_WAITS);
#endif
#ifdef SEE_BLOCKED
		assert(SEEN || !INTACT_WAITS);
#endif
		}
	od
}
