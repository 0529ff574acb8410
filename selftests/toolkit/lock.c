// SPDX-License-Identifier: GPL-2.0
/* Locks: no overlap including the stop times, increasing tokens, order, and progress. */
#include <errno.h>
#include <string.h>
#include <gsock/lock.h>
#include "sim.h"

#define LOCKS 3
#define USERS_MAX 12
#define SHARED GSOCK_LOCK_SHARED
/* A holder uses the resource this often. */
#define TICK_MS 10
/* Times other than the defaults. */
#define TOLERANCE_MS 6000
#define STOP_MS 3000
/* For how long the others wait for a holder with these times, without the margin. */
#define AWAITED_MS ((TOLERANCE_MS + STOP_MS) * 5 / 4)
#define ORPHANS_MAX 64
/* Long enough for an exclusion or a rejoin, and the wait for the default times. */
#define CHANGE_MS (5 * SIM_DETECT_MS)
/* Longer than a new cluster waits for earlier holders, so that a request is granted at once. */
#define FORMATION_MS 2000

static const char *const names[LOCKS] = { "a", "b", "/a long/path" };

/**
 * struct user - a process that takes locks
 * @proc: the process
 * @lock: its request
 * @specs: the locks of that request
 * @count: the requested count for each of @names, or 0
 * @n: entries in @specs
 * @timeout_ms: of the request
 * @state: the last state of the request
 * @until: its last gsock_lock_deadline(), until which the resources are in use even if
 *	the process does not run, as an address with a lifetime is; 0 after a release
 * @tolerance_ms: of the request, or 0
 * @stop_ms: likewise; if not 0, the resources outlive the process
 * @grants: counts its grants
 * @turn: the position of its last grant among all grants
 */
struct user {
	struct sim_proc *proc;
	struct gsock_lock *lock;
	struct gsock_lock_spec specs[LOCKS];
	uint32_t count[LOCKS];
	unsigned int n;
	int timeout_ms;
	int state;
	uint64_t until;
	uint32_t tolerance_ms;
	uint32_t stop_ms;
	int grants;
	int turn;
};

/*
 * @token has the highest token so far for each lock and for each of @counts. With
 * @crashes, the nodes may forget their epochs, and tokens may then fall. @orphan has the
 * last users that died while their resources were in use.
 */
static struct world {
	struct user user[USERS_MAX];
	struct user orphan[ORPHANS_MAX];
	int orphans;
	int users;
	int grants;
	bool holder_shown;
	int watch_state;
	bool crashes;
	char token[LOCKS][3][33];
} * w;

static const uint32_t counts[3] = { 1, 2, SHARED };

/* ---- the checker ---- */

static void check_against(const struct user *me, int lock, const struct user *u,
			  uint32_t *holders)
{
	if (u == me || u->until <= sim_ms() || !u->count[lock])
		return;
	if (u->count[lock] != me->count[lock] || ++*holders > me->count[lock])
		sim_fail("overlap: %s is in use on %s for another %ju ms",
			 names[lock], u->proc->node->name, u->until - sim_ms());
}

static void check_exclusion(const struct user *me, int lock)
{
	uint32_t holders = 1;
	int i;

	for (i = 0; i < w->users; i++)
		check_against(me, lock, &w->user[i], &holders);
	for (i = 0; i < ORPHANS_MAX; i++)
		check_against(me, lock, &w->orphan[i], &holders);
}

/* Go on using the resources for as long as the library permits. */
static void prolong(struct user *u)
{
	int lock;

	u->until = gsock_lock_deadline(u->lock) - kit_now(u->proc->loop) + sim_ms();
	for (lock = 0; lock < LOCKS; lock++)
		if (u->count[lock] && u->until > sim_ms())
			check_exclusion(u, lock);
}

static void check_token(int lock, uint32_t count, const char *token)
{
	char *highest;
	int i;

	SIM_CHECK(strlen(token) == 32);
	for (i = 0; i < 3 && !w->crashes; i++) {
		highest = w->token[lock][i];
		if ((count == 1 || count != counts[i]) &&
		    strcmp(token, highest) <= 0)
			sim_fail("token %s follows %s", token, highest);
		if (count == counts[i] && strcmp(token, highest) > 0)
			strcpy(highest, token);
	}
}

static void changed(void *arg)
{
	struct user *u = arg;
	unsigned int i;
	int lock;

	u->state = gsock_lock_state(u->lock);
	sim_trace("state %d", u->state);
	if (u->state == -ENOLCK)
		sim_count("losses");
	if (u->state)
		return;
	if (u->proc->node->suspended)
		sim_fail("void grant: the node is suspended");
	for (i = 0; i < u->n; i++) {
		for (lock = 0; names[lock] != u->specs[i].name;)
			lock++;
		check_token(lock, u->count[lock], gsock_lock_token(u->lock, i));
	}
	prolong(u);
	SIM_CHECK(u->until == sim_ms() + (u->stop_ms ?: GSOCK_LOCK_STOP_MS));
	u->grants++;
	u->turn = ++w->grants;
	sim_count("grants");
}

static void died(struct sim_proc *p)
{
	struct user *u = p->arg;

	if (u->stop_ms && u->until > sim_ms() && p->node->up)
		w->orphan[w->orphans++ % ORPHANS_MAX] = *u;
	u->until = 0;
}

/* ---- processes ---- */

/* Take the locks, and hold them for @ms or until told to stop. Use all the stop time. */
static void take(struct user *u, uint64_t ms)
{
	struct sim_proc *p = u->proc;
	uint64_t end;

	for (unsigned int i = 0; i < u->n; i++) {
		u->specs[i].tolerance_ms = u->tolerance_ms;
		u->specs[i].stop_ms = u->stop_ms;
	}
	u->state = gsock_lock_request(p->loop, u->specs, u->n, u->timeout_ms,
				      changed, u, &u->lock);
	if (u->state)
		return;
	u->state = -EINPROGRESS;
	SIM_UNTIL(u->state != -EINPROGRESS || p->stopping, SIM_FOREVER);
	end = sim_ms() + ms;
	while (u->until > sim_ms() &&
	       (u->state || (sim_ms() < end && !p->stopping))) {
		sim_run(TICK_MS);
		prolong(u);
	}
	u->until = 0;
	gsock_lock_free(u->lock);
}

static void want(struct user *u, int lock, uint32_t count)
{
	u->count[lock] = count;
	u->specs[u->n++] = (struct gsock_lock_spec)GSOCK_INIT(
		*u->specs, .count = count, .name = names[lock], .value = "v");
}

static void holder(struct sim_proc *p)
{
	take(p->arg, SIM_FOREVER);
}

static void visitor(struct sim_proc *p)
{
	take(p->arg, 50);
}

static void random_user(struct sim_proc *p)
{
	static const int timeouts[] = { -1, -1, -1, 0, 700 };
	struct user *u = p->arg;
	int first, i;

	while (!p->stopping) {
		memset(u->count, 0, sizeof(u->count));
		u->n = 0;
		first = sim_random(LOCKS);
		for (i = 0; i < LOCKS; i++)
			if (!i || sim_one_in(4))
				want(u, (first + i) % LOCKS,
				     counts[sim_one_in(2) ? 0 : sim_random(3)]);
		u->tolerance_ms = sim_one_in(3) ? sim_random(TOLERANCE_MS) : 0;
		u->stop_ms = sim_one_in(3) ? sim_random(STOP_MS) : 0;
		u->timeout_ms = timeouts[sim_random(ARRAY_SIZE(timeouts))];
		take(u, sim_random(sim_one_in(4) ? 2000 : 100));
		sim_run(sim_random(500) + 1);
	}
}

/* Break lock "a", and free the operation only when it has ended. */
static void breaker(struct sim_proc *p)
{
	struct gsock_lock *lock;

	SIM_CHECK(!gsock_lock_break(p->loop, names[0], NULL, NULL, &lock));
	SIM_UNTIL(gsock_lock_state(lock) != -EINPROGRESS, SIM_FOREVER);
	gsock_lock_free(lock);
}

static void forcer(struct sim_proc *p)
{
	struct gsock_lock *lock;

	SIM_CHECK(!gsock_lock_force(p->loop, names[0], NULL, NULL, &lock));
	SIM_UNTIL(gsock_lock_state(lock) != -EINPROGRESS, SIM_FOREVER);
	SIM_CHECK(!gsock_lock_state(lock));
	gsock_lock_free(lock);
}

/* The holders in a watcher's queue come first, and may hold the lock together. */
static void watcher(struct sim_proc *p)
{
	const struct gsock_lock_entry *e;
	struct gsock_lock *lock;
	unsigned int n, i;

	SIM_CHECK(!gsock_lock_watch(p->loop, names[0], NULL, NULL, &lock));
	while (!p->stopping && sim_step(SIM_FOREVER)) {
		n = gsock_lock_queue(lock, &e);
		SIM_CHECK(!n || e->holds != e->next);
		for (i = 1; i < n; i++)
			SIM_CHECK(!e[i].holds ||
				  (e[i - 1].holds && e[i].count == e->count &&
				   i < e->count));
	}
	gsock_lock_free(lock);
}

/* ---- scripts ---- */

static void begin(int nodes)
{
	w = sim_alloc(sizeof(*w));
	sim_cluster(nodes);
	sim_run(FORMATION_MS);
}

/* Start a user that wants lock "a" with @count, unless that is 0. */
static struct user *spawn(int node, void (*main)(struct sim_proc *p),
			  uint32_t count)
{
	struct user *u = &w->user[w->users++];

	u->proc = sim_spawn(sim_node(node), "user", main, u);
	u->proc->on_death = died;
	u->state = -EINPROGRESS;
	u->timeout_ms = -1;
	if (count)
		want(u, 0, count);
	return u;
}

/* Likewise, and give it the time to join its queue. */
static struct user *enqueue(int node, void (*main)(struct sim_proc *p),
			    uint32_t count)
{
	struct user *u = spawn(node, main, count);

	sim_run(1000);
	return u;
}

/* Start a holder of lock "a" that has long times. */
static struct user *slow_holder(int node)
{
	struct user *u = spawn(node, holder, 1);

	u->tolerance_ms = TOLERANCE_MS;
	u->stop_ms = STOP_MS;
	SIM_AWAIT(u->grants, 1000);
	sim_run(100);
	return u;
}

static bool all_granted(void)
{
	int i;

	for (i = 0; i < w->users; i++)
		if (!w->user[i].grants)
			return false;
	return true;
}

SIM_SCENARIO(lock, order)
{
	struct user *first, *u;
	uint32_t before;

	begin(3);
	sim_spawn(sim_node(0), "watcher", watcher, NULL);
	sim_run(1000);
	first = enqueue(0, holder, counts[sim_random(3)]);
	SIM_CHECK(first->grants);
	while (w->users < USERS_MAX)
		enqueue(sim_random(3), visitor,
			w->users == 1 ? 1 : counts[sim_random(3)]);
	SIM_CHECK(w->grants == 1);
	sim_stop(first->proc);
	SIM_AWAIT(all_granted(), 10000);
	/* First come, first served, unless the two may hold the lock together. */
	for (u = first + 1; u < w->user + w->users; u++) {
		before = u[-1].count[0];
		SIM_CHECK(u[-1].turn < u->turn ||
			  (before == u->count[0] && before > 1));
	}
}

SIM_SCENARIO(lock, counts)
{
	struct user *first, *third, *other;

	begin(3);
	first = enqueue(0, holder, 2);
	other = spawn(1, visitor, SHARED);
	other->timeout_ms = 0;
	SIM_AWAIT(other->state == -EAGAIN, 1000);
	SIM_CHECK(enqueue(1, holder, 2)->grants);
	third = enqueue(2, holder, 2);
	SIM_CHECK(!third->grants);
	sim_kill(first->proc);
	SIM_AWAIT(third->grants, 1000);
}

/*
 * The successor has shorter times than the holder. It sees the holder's node go, comes
 * when the group is gone too, or comes on a node that has rebooted since.
 */
SIM_SCENARIO(lock, cut)
{
	struct user *first, *next = NULL;

	begin(5);
	first = slow_holder(0);
	if (sim->seed % 3 == 0)
		next = enqueue(1, holder, 1);
	sim_cut(sim_node(0));
	SIM_AWAIT(!sim_node(0)->in_view, CHANGE_MS);
	if (sim->seed % 3 == 1) {
		sim_crash(sim_node(1));
		sim_boot(sim_node(1));
	}
	next = next ?: spawn(1, holder, 1);
	SIM_AWAIT(next->grants, AWAITED_MS + 500);
	SIM_CHECK(first->state == -ENOLCK);
}

/* The others are excluded before they hear of the holder, which so has no tolerance. */
SIM_SCENARIO(lock, unrecorded)
{
	struct user *first, *next;

	begin(3);
	first = spawn(0, holder, 1);
	if (sim->seed & 1)
		first->stop_ms = STOP_MS;

	/* A grant that waited for anything but the join's record would not test the rule. */
	SIM_AWAIT(first->grants, 50);
	sim_cut(sim_node(0));
	next = spawn(1, holder, 1);
	SIM_AWAIT(next->grants, CHANGE_MS + STOP_MS);
}

/* The default times suffice for an outage that changes no view. */
SIM_SCENARIO(lock, short_outage)
{
	struct user *first;

	begin(3);
	first = enqueue(0, holder, 1);
	enqueue(1, holder, 1);
	sim_cut(sim_node(0));
	SIM_AWAIT(sim_node(0)->suspended, CHANGE_MS);
	sim_heal(sim_node(0));
	sim_run(CHANGE_MS);
	SIM_CHECK(!first->state && w->grants == 1);
}

/* The holder rejoins behind the waiter, keeps the lock, and passes it on at once. */
SIM_SCENARIO(lock, ride_through)
{
	struct user *first, *next;

	begin(3);
	first = slow_holder(0);
	next = enqueue(1, holder, 1);
	sim_cut(sim_node(0));
	sim_run(TOLERANCE_MS - 100);
	sim_heal(sim_node(0));
	sim_run(sim->seed & 1 ? 1000 : 2 * TOLERANCE_MS);
	SIM_CHECK(!first->state && !next->grants);
	sim_stop(first->proc);
	SIM_AWAIT(next->grants, 500);
}

/* The holder is back within its tolerance, but the lock was given to another. */
SIM_SCENARIO(lock, not_confirmed)
{
	struct user *first, *next;

	begin(3);
	first = slow_holder(0);
	next = enqueue(1, visitor, 1);
	sim_cut(sim_node(0));
	SIM_AWAIT(!sim_node(0)->in_view, CHANGE_MS);

	/* The administrator is mistaken, and the checker must not mind. */
	first->count[0] = 0;
	sim_spawn(sim_node(2), "forcer", forcer, NULL);
	SIM_AWAIT(next->grants, 1000);
	sim_heal(sim_node(0));
	SIM_AWAIT(first->state == -ENOLCK, 1000);
}

/* The holder is killed, and its resource lives on. The successor waits, or comes later. */
SIM_SCENARIO(lock, death)
{
	struct user *first, *next = NULL;

	begin(3);
	first = slow_holder(0);
	if (sim->seed & 1)
		next = enqueue(1, holder, 1);
	sim_kill(first->proc);
	sim_run(500);
	next = next ?: spawn(1, holder, 1);
	SIM_AWAIT(next->grants, STOP_MS);
}

/* Neither a release, nor the loss of a waiter or of another lock's holder, is waited out. */
SIM_SCENARIO(lock, no_needless_wait)
{
	struct user *first, *lost, *other, *next;

	begin(3);
	first = slow_holder(0);
	lost = spawn(2, holder, 1);
	other = spawn(2, holder, 0);
	want(other, 1, 1);
	lost->stop_ms = other->stop_ms = STOP_MS;
	sim_run(1000);
	next = enqueue(1, holder, 1);
	sim_cut(sim_node(2));
	SIM_AWAIT(!sim_node(2)->in_view, CHANGE_MS);
	sim_stop(first->proc);
	SIM_AWAIT(next->grants, 500);
}

/*
 * The other nodes reboot and form a cluster without the holder's. The successor's own node
 * was down when the lock was granted.
 */
SIM_SCENARIO(lock, new_cluster)
{
	struct user *next;

	begin(3);
	sim_crash(sim_node(1));
	sim_run(CHANGE_MS);
	slow_holder(0);
	sim_cut(sim_node(0));
	sim_crash(sim_node(2));
	sim_boot(sim_node(1));
	sim_boot(sim_node(2));
	w->crashes = true;
	next = spawn(1, holder, 1);
	if (sim->seed & 1) {
		sim_run(3000);
		sim_heal(sim_node(0));
		SIM_AWAIT(next->grants, TOLERANCE_MS + STOP_MS);
	}
	SIM_AWAIT(next->grants, 55000);
}

/* Return when a watch names a holder. */
static void await_holder(struct sim_proc *p)
{
	const struct gsock_lock_entry *e;
	struct gsock_lock *lock;

	SIM_CHECK(!gsock_lock_watch(p->loop, names[0], NULL, NULL, &lock));
	SIM_UNTIL(gsock_lock_queue(lock, &e) && e->holds, SIM_FOREVER);
	w->holder_shown = true;
	gsock_lock_free(lock);
}

/* A watch names no holder while a new cluster, or a new node view, delays the grant. */
SIM_SCENARIO(lock, shown_when_granted)
{
	int rebooted = sim->seed & 1 ? 3 : 1;
	struct user *u;
	int i;

	begin(3);
	for (i = 0; i < rebooted; i++)
		sim_crash(sim_node(i));
	sim_run(CHANGE_MS);
	for (i = 0; i < rebooted; i++)
		sim_boot(sim_node(i));
	SIM_AWAIT(sim_node(0)->in_view, CHANGE_MS);

	u = spawn(1, holder, 1);
	sim_run(50);
	sim_spawn(sim_node(2), "watcher", await_holder, NULL);
	SIM_AWAIT(w->holder_shown, CHANGE_MS);

	/* The nodes install a view at slightly different times. */
	SIM_AWAIT(u->grants, 50);
}

static void follow_state(struct sim_proc *p)
{
	struct gsock_lock *lock;

	SIM_CHECK(!gsock_lock_watch(p->loop, names[0], NULL, NULL, &lock));
	do
		w->watch_state = gsock_lock_state(lock);
	while (!p->stopping && sim_step(SIM_FOREVER));
	gsock_lock_free(lock);
}

/* A watch is cut off just before it joins again, at the end of an absent holder's time. */
SIM_SCENARIO(lock, watch_cut_off)
{
	begin(3);
	slow_holder(0);
	sim_spawn(sim_node(1), "watcher", follow_state, NULL);
	sim_run(500);
	sim_cut(sim_node(0));
	SIM_AWAIT(!sim_node(0)->in_view, CHANGE_MS);
	sim_run(AWAITED_MS - 50);
	SIM_CHECK(!w->watch_state);

	sim_cut(sim_node(1));
	SIM_AWAIT(w->watch_state == -EINPROGRESS, CHANGE_MS);
}

SIM_SCENARIO(lock, stopped_waiter)
{
	struct user *first, *stopped, *next;

	begin(3);
	first = enqueue(0, holder, 1);
	stopped = enqueue(1, holder, 1);
	next = enqueue(2, visitor, 1);
	sim_pause(stopped->proc);
	sim_stop(first->proc);
	SIM_AWAIT(next->grants, GROUP_TURN_MS + 500);
	sim_resume(stopped->proc);
	SIM_AWAIT(stopped->grants, 1000);
}

/* A waiter that runs keeps its turn, however long the holder is absent. */
SIM_SCENARIO(lock, turn_is_kept)
{
	struct user *second;

	begin(3);
	slow_holder(0);
	second = enqueue(1, holder, 1);
	while (w->users < USERS_MAX)
		enqueue(2, holder, 1);
	sim_crash(sim_node(0));
	SIM_AWAIT(w->grants == 2, CHANGE_MS + AWAITED_MS);
	SIM_CHECK(second->grants);
}

/* The waiter reads its grant only after its node was excluded. */
SIM_SCENARIO(lock, void_grant)
{
	struct user *first, *late, *next;

	begin(5);
	first = enqueue(0, holder, 1);
	late = enqueue(1, holder, 1);
	next = enqueue(2, holder, 1);
	sim_pause(late->proc);
	sim_kill(first->proc);
	sim_run(500);
	sim_cut(sim_node(1));
	SIM_AWAIT(next->grants, CHANGE_MS);
	sim_resume(late->proc);
	sim_run(500);
	sim_heal(sim_node(1));
	sim_stop(next->proc);
	SIM_AWAIT(late->grants, CHANGE_MS);
}

/* The waiter was evicted from its first queue, but reads the grant of the second first. */
SIM_SCENARIO(lock, void_first_lock)
{
	struct user *other, *late, *next;

	begin(3);
	other = spawn(0, holder, 0);
	want(other, 1, 1);
	sim_run(1000);
	late = spawn(1, holder, 1);
	want(late, 1, 1);
	sim_run(1000);
	sim_pause(late->proc);
	sim_kill(other->proc);
	sim_run(500);
	sim_spawn(sim_node(0), "breaker", breaker, NULL);
	next = enqueue(2, holder, 1);
	SIM_AWAIT(next->grants, CHANGE_MS);
	sim_resume(late->proc);
	SIM_AWAIT(late->state == -ECONNRESET, 1000);
}

SIM_SCENARIO(lock, opposite_orders)
{
	struct user *first, *u;

	begin(3);
	first = spawn(0, holder, 1);
	want(first, 1, 1);
	sim_run(1000);
	want(spawn(1, visitor, 1), 1, 1);
	u = spawn(2, visitor, 0);
	want(u, 1, 1);
	want(u, 0, 1);
	sim_run(1000);
	sim_stop(first->proc);
	SIM_AWAIT(all_granted(), 5000);
}

/* A rejoin puts a waiter last in its first queue, but ahead of others in its second. */
SIM_SCENARIO(lock, rejoin)
{
	struct user *of_a, *of_b;

	begin(3);
	of_b = spawn(1, holder, 0);
	want(of_b, 1, 1);
	sim_run(1000);
	want(spawn(0, visitor, 1), 1, 1);
	sim_run(1000);
	of_a = enqueue(1, holder, 1);
	want(spawn(2, visitor, 1), 1, 1);
	sim_cut(sim_node(0));
	SIM_AWAIT(of_a->grants, CHANGE_MS);
	sim_heal(sim_node(0));
	sim_run(CHANGE_MS);
	sim_stop(of_a->proc);
	sim_stop(of_b->proc);
	SIM_AWAIT(all_granted(), 5000);
}

/* The successor sees the eviction, or comes just after it. */
SIM_SCENARIO(lock, eviction)
{
	struct user *first, *next;
	bool newcomer = sim->seed & 1;

	begin(3);
	first = slow_holder(0);
	next = newcomer ? NULL : enqueue(1, holder, 1);
	if (sim->seed & 2)
		sim_evict(first->proc);
	else
		sim_spawn(sim_node(2), "breaker", breaker, NULL);
	SIM_AWAIT(first->state == -ENOLCK, CHANGE_MS);
	next = next ?: spawn(1, holder, 1);
	SIM_AWAIT(next->grants, CHANGE_MS);
}

SIM_SCENARIO(lock, hung_holder)
{
	struct user *next;

	begin(3);
	sim_pause(enqueue(0, holder, 1)->proc);
	next = enqueue(1, holder, 1);
	sim_spawn(sim_node(2), "breaker", breaker, NULL);
	SIM_AWAIT(next->grants, 2000);
}

static void break_now(void)
{
	sim_spawn(sim_node(sim_random(sim->nodes)), "breaker", breaker, NULL)
		->immune = true;
}

SIM_RANDOM(lock, chaos)
{
	int users = 2 + sim_random(USERS_MAX - 4), i;

	begin(3 + 2 * sim_random(2));
	for (i = 0; i < users; i++)
		spawn(sim_random(sim->nodes), random_user, 0)->proc->restart =
			true;
	sim_spawn(sim_node(0), "watcher", watcher, NULL)->restart = true;
	sim->fault = break_now;
	w->crashes = sim_one_in(2);
	sim_nemesis((SIM_FAULTS | SIM_EVICT) &
			    ~(w->crashes ? 0 : SIM_CRASH | SIM_BLACKOUT),
		    20000);
	sim_recover();
	for (i = 0; i < users; i++)
		w->user[i].grants = 0;
	SIM_AWAIT(all_granted(), 120000);
}
