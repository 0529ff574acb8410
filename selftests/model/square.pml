/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * One register of SQUARE (tools/docs/experimental.rst, "Registers on a torus") while zones
 * split and merge, and while their owners fail and return.
 *
 * The model has three members and one column of three points, which every row crosses.
 * Views and zone tables form one log, which each member reads at its own pace. Up to
 * CLAIMS times, a member claims some points, whoever owns them; this includes splits,
 * merges and takeovers. Up to FAULTS times, a member is excluded. It continues with the
 * table that it has read, and may rejoin with its registers.
 *
 * One value is propagated in both directions, by a write or by the second phase of a
 * read. A request visits one point in each step, at any member that owns the point in
 * its own table. This includes all routes, delays and losses.
 *
 * Rules, each of which -DNO_<rule> disables:
 *
 * BOTH_WAYS	SQ2: a value is stable when its two requests have covered the column
 * SAME_VIEW	SQ3: a request is valid only in the view in which it began
 * LEASE	SQ3: an excluded member receives no query that begins afterwards
 * FIRST_WINS	SQ4: a claim is valid only in the table in which it began
 * OLD_OWNER	SQ5: a claim needs the registers of the previous owner
 * FREEZE	SQ5: a donor serves no request until the table changes
 * SAME_TABLE	SQ5: a donor has read the table of the claim
 * COLUMN	SQ6: a dead point needs the registers of a live point of its column,
 *		unless its last owner claims it (SQ7)
 *
 * CURRENT: once the value is stable, so that an operation may have returned, each member
 * that would serve a query at a point of the column has the value.
 */
#define N	3
#define POINTS	3
#ifndef CLAIMS
#define CLAIMS	2
#endif
#ifndef FAULTS
#define FAULTS	1
#endif
#define LOG	(1 + CLAIMS + 2 * FAULTS)

/* The owner of point p in entry t of the log is a member, perhaps with DEAD. */
#define DEAD		4
#define OWNER(t, p)	owner[POINTS * (t) + (p)]
#define BIT(i)		(1 << (i))

/* The log. At first, member 0 owns one point, member 1 two, and member 2 is a spare. */
byte owner[POINTS * LOG] = { 0, 1, 1, 0 };
byte view[LOG], last;
byte table[N];				/* the entry that a member has read */
byte has, frozen, excluded;		/* sets of members */
byte claimant, donors;			/* of the claim that has won, likewise */
byte zone;				/* its points */
bool copied;				/* a donor has sent the value */
byte claims, faults;

/* For each direction: the points covered so far, and when each member last saw it. */
byte covered[2], met[2 * N];
byte put_view, put_start;
bool putting, stable;

hidden byte CURRENT, p;

#define ME		BIT(_pid)
#define MINE		table[_pid]
#define SERVES(p)	(OWNER(MINE, p) == _pid && !(frozen & ME))

#ifdef NO_SAME_VIEW
#define IN_VIEW		true
#else
#define IN_VIEW		(view[MINE] == put_view)
#endif
#ifdef NO_LEASE
#define REACHABLE	true
#else
#define REACHABLE	!(excluded & ME)
#endif
#ifdef NO_SAME_TABLE
#define AGREES		true
#else
#define AGREES		(MINE == last)
#endif
#ifdef NO_BOTH_WAYS
#define ENOUGH		1
#else
#define ENOUGH		POINTS
#endif

/* The claimant has the registers of the live owner of a point. */
#define GOT(p)		((donors | ME) & BIT(OWNER(MINE, p)))
#define WAS_MINE(p)	(OWNER(MINE, p) == (_pid | DEAD))
#ifdef NO_OLD_OWNER
#define LIVE_OK(p)	true
#else
#define LIVE_OK(p)	GOT(p)
#endif
#ifdef NO_COLUMN
#define DEAD_OK(p)	true
#else
#define DEAD_OK(p)	(GOT(0) || GOT(1) || GOT(2) || WAS_MINE(p))
#endif
#define OK(p)		(!(zone & BIT(p)) || \
			 (OWNER(MINE, p) < DEAD -> LIVE_OK(p) : DEAD_OK(p)))

#define NEXT(way)	((put_start + (way -> 2 * POINTS - 1 - covered[1] : covered[0])) % POINTS)
#define PUT(way)	(putting && !stable && IN_VIEW && SERVES(NEXT(way)))

inline end_claim()
{
	claimant = 0;
	donors = 0;
	zone = 0;
	copied = false
}

/* Append an entry, in which @who owns the @points, and the points of @dead are dead. */
inline append(views, points, who, dead)
{
	for (p : 0 .. POINTS - 1) {
		OWNER(last + 1, p) = ((points) & BIT(p) -> who : OWNER(last, p)) |
				     (OWNER(last, p) == dead -> DEAD : 0)
	}
#ifndef NO_FIRST_WINS
	end_claim();
#endif
	last++;
	view[last] = view[last - 1] + views
}

inline enter(entry)
{
	MINE = entry;
	frozen = frozen & ~ME
}

inline propagate(way)
{
	has = has | ME;
	covered[way]++;
	met[2 * _pid + way] = covered[way];
	stable = met[2 * _pid] + met[2 * _pid + 1] >= ENOUGH;
	/* Forget what no longer matters, so that more states coincide. */
	for (p : 0 .. 2 * N - 1) {
		met[p] = (stable -> 0 : met[p]);
		covered[p % 2] = (stable -> 0 : covered[p % 2])
	}
	put_start = (stable -> 0 : put_start);
	put_view = (stable -> 0 : put_view)
}

active [N] proctype member()
{
end:	do
	:: d_step { MINE < last && !(excluded & ME) -> enter(MINE + 1) }
	:: d_step {
		faults < FAULTS && !(excluded & ME) ->
		faults++;
		excluded = excluded | ME;
		append(1, 0, 0, _pid)
	}
	:: d_step {
		excluded & ME ->
		excluded = excluded & ~ME;
		append(1, 0, 0, N);
		enter(last)
	}
	:: atomic {
		claims < CLAIMS && !claimant && MINE == last && !(excluded & ME) ->
		claimant = ME;
		if
		:: zone = 1
		:: zone = 4
		:: zone = 6
		:: zone = 7
		fi
	}
	:: d_step {
		claimant & ~ME && !(donors & ME) && !(excluded & ME) && AGREES ->
#ifndef NO_FREEZE
		frozen = frozen | ME;
#endif
		donors = donors | ME;
		copied = copied || has & ME
	}
	:: d_step {
		claimant & ME && !(excluded & ME) && OK(0) && OK(1) && OK(2) ->
		claims++;
		has = has | (copied -> ME : 0);
		append(0, zone, _pid, N);
		end_claim()
	}
	:: atomic {
		!putting ->
		putting = true;
		put_view = view[MINE];
		select (put_start : 0 .. 1)
	}
	:: d_step { PUT(0) -> propagate(0) }
	:: d_step { PUT(1) -> propagate(1) }
	:: d_step {
		stable && REACHABLE && (SERVES(0) || SERVES(1) || SERVES(2)) ->
		assert(CURRENT || has & ME)
	}
	od
}
