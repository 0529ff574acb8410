// SPDX-License-Identifier: GPL-2.0
/*
 * The key-value store: watches and mirrors. Each transaction is a step of a random walk
 * that also increments a counter and records the number of the attempt, so that a gap, a
 * duplicate or a step that is undone shows.
 */
#include <math.h>
#include "kv_test.h"

/* The keys of a step, in their order: count, w/a, w/b and x. */
#define STEP_KEYS 4
#define STEPS_MAX 4096
#define READS_MAX 4096

/* A step as first observed, at the time @seen, by any client. */
struct step {
	int64_t revision;
	long long position;
	long long attempt;
	uint64_t seen;
};

/* A successful read of a mirror, when at most @started steps could have been made. */
struct read {
	const struct gsock_kv_bounds *bounds;
	uint64_t time;
	int started;
	struct step copy;
};

static struct walk {
	struct step step[STEPS_MAX];
	struct read read[READS_MAX];
	int started;
	int reads;
	bool ending;
} *walk;

static void observe(long long n, int64_t revision, long long position,
		    long long attempt)
{
	struct step *step;

	SIM_CHECK(n > 0 && n <= walk->started);
	step = &walk->step[n];
	if (!step->revision)
		*step = (struct step){ revision, position, attempt, sim_ms() };
	if (step->attempt != attempt)
		sim_fail("step %lld was observed as attempt %lld, and then as "
			 "%lld",
			 n, step->attempt, attempt);
	SIM_CHECK(step->revision == revision && step->position == position);
}

static void make_step(struct kvt_client *c)
{
	int64_t delta = sim_one_in(2) ? 1 : -1;
	int attempt = ++walk->started;
	struct kvt_result r;
	char text[16];

	SIM_CHECK(attempt < STEPS_MAX);
	sprintf(text, "%d", attempt);
	r = kvt_run(c,
		    KVT_OPS(ADD("count", 1), ADD("w/a", delta),
			    ADD("w/b", -delta), PUT("x", text)),
		    0, 5000);
	if (!r.error)
		observe(r.response[0].num, r.revision, r.response[1].num,
			attempt);
}

/* A stale read may be old, but what it shows must stay true. */
static void stale_reader_main(struct kvt_client *c)
{
	struct kvt_result r;

	while (!SIM_UNTIL(c->proc->stopping || walk->ending, sim_random(200))) {
		r = kvt_run(c, KVT_OPS(LIST("")), GSOCK_KV_STALE, 1000);
		if (r.error || !r.count)
			continue;
		SIM_CHECK(r.count == STEP_KEYS);
		SIM_CHECK(r.item[0].mod_revision == r.revision);
		observe(r.item[0].number, r.revision, r.item[1].number,
			r.item[3].number);
		sim_count("stale reads");
	}
}

static void writer_main(struct kvt_client *c)
{
	while (!SIM_UNTIL(c->proc->stopping || walk->ending, sim_random(150)))
		make_step(c);
}

static void walk_start(int nodes, uint64_t retain)
{
	kvt_start(nodes, retain);
	walk = sim_alloc(sizeof(*walk));
}

/* ---- watches ---- */

/* A watcher of all keys, which continues beyond @revision after a restart. */
struct watcher {
	int64_t revision;
	long long steps;
	int error;
};

static void steps_watched(void *arg, const struct gsock_kv_result *r)
{
	const struct gsock_kv_item *item = r->items;
	struct watcher *w = arg;
	size_t i;

	w->error = r->error;
	if (r->error)
		return;
	SIM_CHECK(r->count % STEP_KEYS == 0 && r->revision >= w->revision);
	for (i = 0; i < r->count; i += STEP_KEYS) {
		int64_t revision = item[i].mod_revision;

		SIM_CHECK(atoll(item[i].value) == ++w->steps);
		SIM_CHECK(revision > w->revision && revision <= r->revision);
		SIM_CHECK(item[i + 3].mod_revision == revision);
		observe(w->steps, revision, atoll(item[i + 1].value),
			atoll(item[i + 3].value));
		sim_count("steps watched");
	}
	w->revision = r->revision;
}

static void watcher_main(struct kvt_client *c)
{
	struct watcher *w = c->arg;
	struct gsock_kv_op keys = LIST("", .revision = w->revision + 1);
	struct gsock_kv_watch *watch;

	SIM_CHECK(!gsock_kv_watch_new(c->kv, &keys, steps_watched, w, &watch));
	SIM_UNTIL(c->proc->stopping, SIM_FOREVER);
	gsock_kv_watch_free(watch);
}

static struct watcher *watcher(int node)
{
	return kvt_client(node, watcher_main, sim_alloc(sizeof(struct watcher)))
		->arg;
}

/* End the walk, and compare all observations with the final history. */
static long long walk_end(void)
{
	struct kvt_client *c = kvt_client(0, NULL, NULL);
	struct watcher *w;
	long long steps;

	walk->ending = true;
	sim_recover();
	SIM_CHECK(!KVT(c, GET("count")).error);
	sim_run(6000);
	steps = KVT(c, GET("count")).item[0].number;
	SIM_CHECK(steps >= 0);
	w = watcher(0);
	SIM_AWAIT(w->steps >= steps, 30000);
	SIM_CHECK(!walk->step[(w->error ? steps : w->steps) + 1].revision);
	return steps;
}

static void run_watches(enum victims victims)
{
	struct watcher *w[3];
	long long steps;
	int i;

	kvt_start_random(0, victims);
	walk = sim_alloc(sizeof(*walk));
	for (i = 0; i < 3; i++) {
		kvt_client(i, writer_main, NULL);
		kvt_client(i, stale_reader_main, NULL);
		w[i] = watcher(i);
	}
	sim_run(2000);
	if (!kvt_nemesis(SIM_FAULTS | SIM_DISK, 8000))
		return;
	steps = walk_end();
	for (i = 0; i < 3; i++)
		SIM_AWAIT(w[i]->steps >= steps, 30000);
	kvt_finish();
}

SIM_RANDOM(kv, watches)
{
	run_watches(VICTIMS_NONE);
}

SIM_RANDOM(faults, watches)
{
	run_watches(VICTIMS_MINORITY);
}

static void step_main(struct kvt_client *c)
{
	make_step(c);
}

/* Only one replica logs a step, and the others go on without that step. */
SIM_SCENARIO(kv, watch_lost_write)
{
	struct kvt_client *c, *doomed;
	int i;

	walk_start(3, 0);
	c = kvt_client(1, NULL, NULL);
	SIM_CHECK(!KVT(c, GET("count")).error);
	make_step(c);
	for (i = 0; i < 8; i++) {
		watcher(0);
		kvt_client(0, stale_reader_main, NULL);
	}
	sim_run(500);
	sim_break(kvt_store.proc[1], SIM_AT_WRITE, 1);
	sim_break(kvt_store.proc[2], SIM_AT_WRITE, 1);
	doomed = kvt_client(0, step_main, NULL);
	doomed->proc->restart = false;
	sim_run(8000);
	for (i = 0; i < 3; i++)
		sim_crash(sim_node(i));
	sim_boot(sim_node(1));
	sim_boot(sim_node(2));
	SIM_CHECK(KVT(c, GET("count")).item[0].number == 1);
	make_step(c);
	walk_end();
}

/* Counts the changes of the keys with the prefix "big". */
struct tally {
	int64_t first;
	int changes;
	int error;
};

static void tally_changes(void *arg, const struct gsock_kv_result *r)
{
	struct tally *t = arg;

	t->error = r->error;
	t->changes += r->count;
}

static void tally_main(struct kvt_client *c)
{
	struct tally *t = c->arg;
	struct gsock_kv_op keys = LIST("big", .revision = t->first);
	struct gsock_kv_watch *watch;

	SIM_CHECK(!gsock_kv_watch_new(c->kv, &keys, tally_changes, t, &watch));
	SIM_UNTIL(c->proc->stopping, SIM_FOREVER);
	gsock_kv_watch_free(watch);
}

static struct tally *tally(int64_t first)
{
	struct tally *t = sim_alloc(sizeof(*t));

	t->first = first;
	kvt_client(1, tally_main, t);
	return t;
}

static bool reports(struct kvt_client *c, const char *text)
{
	return strstr(gsock_kv_errmsg(c->kv), text);
}

static void for_each_replica_process(void (*fn)(struct sim_proc *p))
{
	for (int i = 0; i < kvt_store.replicas; i++)
		fn(kvt_store.proc[i]);
}

/* A watch without changes reports each outage, and the end of it. */
SIM_SCENARIO(kv, watch_reports_outages)
{
	struct tally *t = sim_alloc(sizeof(*t));
	struct kvt_client *c;

	walk_start(4, 0);
	sim_steady();
	c = kvt_client(3, tally_main, t);
	sim_run(10000);

	for (int i = 0; i < 2; i++) {
		SIM_CHECK(!*gsock_kv_errmsg(c->kv));
		sim_cut(sim_node(3));
		SIM_AWAIT(reports(c, "no quorum"), 8000);
		sim_run(sim_random(20000));
		SIM_CHECK(reports(c, "no quorum"));
		sim_heal(sim_node(3));
		sim_run(10000);
	}

	for_each_replica_process(sim_pause);
	SIM_AWAIT(reports(c, "has not replied"), 8000);
	for_each_replica_process(sim_resume);
	SIM_AWAIT(!*gsock_kv_errmsg(c->kv), 8000);

	/* A minority that hangs is no outage. */
	sim_run(10000);
	sim_pause(kvt_store.proc[1]);
	sim_run(10000);
	for (int i = 0; i < 100; i++) {
		SIM_CHECK(!*gsock_kv_errmsg(c->kv));
		sim_run(100);
	}
	SIM_CHECK(!t->error);
}

/* Replies have a size limit, the history has a beginning, and a watch can wait for the future. */
SIM_SCENARIO(kv, watch_history)
{
	char *big = kvt_text('x', 400000);
	struct tally *quiet, *future, *t;
	struct kvt_client *c;
	int64_t revision;
	int i;

	walk_start(3, 20);
	c = kvt_client(0, NULL, NULL);
	for (i = 0; i < 4; i++)
		revision = KVT(c, PUT("big", big)).revision;
	quiet = tally(1);
	SIM_AWAIT(quiet->changes == 4, 5000);
	future = tally(revision + 100);
	SIM_CHECK(!KVT(c, PUT("big", "early")).error);
	for (i = 0; i < 200; i++) {
		make_step(c);
		sim_run(50);
	}
	t = tally(revision + 1);
	SIM_AWAIT(t->error == -ERANGE, 5000);
	SIM_CHECK(!KVT(c, DEL("big")).error);
	SIM_AWAIT(quiet->changes == 6 && future->changes == 1, 5000);
}

/* The revisions of a store that is created again have nothing to do with the old ones. */
SIM_SCENARIO(kv, watch_other_store)
{
	struct kvt_client *c;
	struct tally *t;
	int i;

	walk_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	SIM_CHECK(!KVT(c, PUT("big", "1")).error);
	t = tally(1);
	SIM_AWAIT(t->changes == 1, 5000);
	for (i = 0; i < KVT_REPLICAS; i++) {
		sim_kill(kvt_store.proc[i]);
		sim_disk_replace(sim_node(i), NULL);
	}
	create_store(sim_node(0), "s", "n0,n1,n2");

	/* The former client could not tell which store has got its write. */
	c = kvt_client(0, NULL, NULL);
	SIM_CHECK(!KVT(c, PUT("big", "2")).error);
	SIM_AWAIT(t->error == -ERANGE, 10000);
}

/* ---- mirrors ---- */

struct mirror {
	struct gsock_kv_bounds bounds;
	struct gsock_kv_mirror *mirror;
	struct sim_proc *proc;
	/* The copy as the callbacks describe it. */
	long long position;
	bool readable;
	int updates;
	int requests;
	/* The interval of the process's own reads, or 0. */
	uint64_t read_ms;
};

static void read_mirror(struct mirror *m)
{
	struct gsock_kv_result *r;

	if (walk->reads == READS_MAX ||
	    gsock_kv_mirror_get(m->mirror, "w/a", 0, &r))
		return;
	SIM_CHECK(!r->count || atoll(r->items->value) == m->position);
	walk->read[walk->reads++] =
		(struct read){ &m->bounds,
			       sim_ms(),
			       walk->started,
			       { r->revision, r->count ? m->position : 0 } };
	sim_count("mirror reads");
	free(r);
}

static void mirror_changed(void *arg, const struct gsock_kv_result *r)
{
	struct mirror *m = arg;
	long long other = -m->position;
	size_t i;

	SIM_CHECK(!r->error || r->error == -ESTALE);
	if (r->error)
		sim_count("mirrors stale");
	for (i = 0; i < r->count; i++)
		if (!strcmp(r->items[i].key, "w/a"))
			m->position = atoll(r->items[i].value);
		else if (!strcmp(r->items[i].key, "w/b"))
			other = atoll(r->items[i].value);
	SIM_CHECK(m->position == -other);
	m->readable = !r->error;
	m->updates++;
	if (m->read_ms)
		read_mirror(m);
}

static void mirror_main(struct kvt_client *c)
{
	const struct gsock_kv_op keys = LIST("w/");
	struct mirror *m = c->arg;

	m->readable = false;
	SIM_CHECK(!gsock_kv_mirror_new(c->kv, &keys, &m->bounds, mirror_changed,
				       m, &m->mirror));
	while (!SIM_UNTIL(c->proc->stopping, m->read_ms ?: SIM_FOREVER))
		read_mirror(m);
	gsock_kv_mirror_free(m->mirror);
}

static struct mirror *mirror(int node, struct gsock_kv_bounds bounds,
			     int read_ms)
{
	struct mirror *m = sim_alloc(sizeof(*m));

	bounds.size = sizeof(bounds);
	*m = (struct mirror){ bounds, .read_ms = read_ms };
	m->proc = kvt_client(node, mirror_main, m)->proc;
	return m;
}

/* Return the last step that someone had observed @ms before @time. */
static int step_before(uint64_t time, uint64_t ms)
{
	int n, last = 0;

	for (n = 1; walk->step[n].revision; n++)
		if (walk->step[n].seen + ms < time)
			last = n;
	return last;
}

/* The copy was once true, and met the conditions at some instant within the delay. */
static void check_read(const struct read *r)
{
	const struct gsock_kv_bounds *b = r->bounds;
	int copy = 0, n = step_before(r->time, b->delay_ms), held, given;
	bool near = false;

	while (walk->step[copy + 1].revision &&
	       walk->step[copy + 1].revision <= r->copy.revision)
		copy++;
	SIM_CHECK(walk->step[copy].position == r->copy.position);
	if (copy >= n)
		return;
	given = !!b->versions + !!b->period_ms + !!b->diff;
	held = b->versions && n - copy <= (int)b->versions;
	held += b->period_ms &&
		step_before(r->time, b->delay_ms + b->period_ms) <= copy;
	for (; n <= r->started && walk->step[n].revision; n++)
		near |= llabs(walk->step[n].position - r->copy.position) <=
			b->diff;
	held += b->diff && near;
	if (!held || (!b->any && held < given))
		sim_fail("the read at %d ms of step %d breaks its bounds",
			 (int)r->time, copy);
	sim_count("mirror reads that needed a bound");
}

static void check_reads(void)
{
	int i;

	for (i = 0; i < walk->reads; i++)
		check_read(&walk->read[i]);
}

SIM_RANDOM(kv, mirrors)
{
	struct gsock_kv_bounds b;
	struct mirror *m[3];
	int i;

	walk_start(3, 0);
	for (i = 0; i < 3; i++) {
		kvt_client(i, writer_main, NULL);
		b.delay_ms = 300 + sim_random(2000);
		b.period_ms = sim_one_in(2) ? 0 : 200 + sim_random(2000);
		b.versions = sim_one_in(2) ? 0 : sim_random(60);
		b.diff = sim_one_in(2) ? 0 : sim_random(6);
		b.any = sim_one_in(2);
		m[i] = mirror(i, b, 60);
	}
	sim_run(5000);
	sim_nemesis(SIM_FAULTS, 8000);
	walk_end();
	for (i = 0; i < 3; i++)
		SIM_AWAIT(m[i]->readable, 60000);
	check_reads();
}

/* A confirmation that reaches the mirror late is worthless. */
SIM_SCENARIO(kv, mirror_late_confirmation)
{
	struct gsock_kv_bounds bounds = { .delay_ms = 1000 };
	struct kvt_client *c;
	struct mirror *m;

	walk_start(3, 0);
	c = kvt_client(0, NULL, NULL);
	SIM_CHECK(!KVT(c, GET("count")).error);
	make_step(c);
	m = mirror(1, bounds, 1);
	SIM_AWAIT(m->readable, 5000);
	sim_run(100);
	sim_break(m->proc, SIM_AT_RECV, 1);
	SIM_AWAIT(m->proc->paused, 5000);
	sim_run(200);
	make_step(c);
	sim_run(200);
	make_step(c);
	sim_run(1100);
	sim_resume(m->proc);
	sim_run(2000);
	SIM_CHECK(m->readable);
	check_reads();
}

/* The keys w/a and w/b are on different pages, and change between them. */
SIM_SCENARIO(kv, mirror_pages)
{
	char *big = kvt_text('x', 600000);
	struct kvt_client *c;
	struct mirror *m;
	int i;

	walk_start(3, 20);
	c = kvt_client(0, NULL, NULL);
	SIM_CHECK(!KVT(c, PUT("w/a1", big)).error &&
		  !KVT(c, PUT("w/a2", big)).error);
	make_step(c);
	m = mirror(1, (struct gsock_kv_bounds){ .versions = 1000 }, 0);
	while (!m->readable) {
		sim_break(m->proc, SIM_AT_SEND, 1);
		sim_resume(m->proc);
		SIM_AWAIT(m->proc->paused || m->readable, 5000);
		make_step(c);
	}

	/* A mirror that compaction has overtaken lists the keys again. */
	sim_break(m->proc, 0, 0);
	sim_pause(m->proc);
	for (i = 0; i < 200; i++)
		SIM_CHECK(!KVT(c, ADD("w/a", 1), ADD("w/b", -1)).error);
	sim_run(8000);
	sim_resume(m->proc);
	SIM_AWAIT(m->readable && m->position == c->result.response[0].num,
		  20000);
}

static struct mirror *counted[11];

static void count_request(struct sim_proc *p, const struct kit_dest *dest,
			  const void *data, size_t len)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(counted); i++)
		counted[i]->requests += counted[i]->proc == p;
}

/*
 * The figure in toolkit.rst: what mirrors with different bounds cost during a random
 * walk. The store pushes an update when a bound breaks, long before the delay is over.
 */
SIM_SCENARIO(kv, mirror_savings)
{
	static const int bounds[] = { 0, 1, 3, 9, 29, 99, 1, 2, 4, 8, 16 };
	struct gsock_kv_bounds b = {};
	struct kvt_client *c;
	int i, n;

	walk_start(3, 0);
	sim->latency_us = 100;
	c = kvt_client(0, NULL, NULL);
	SIM_CHECK(!KVT(c, GET("count")).error);
	make_step(c);
	for (i = 0; i < 11; i++) {
		b.versions = i < 6 ? bounds[i] : 0;
		b.diff = i < 6 ? 0 : bounds[i];
		counted[i] = mirror(1, b, 0);
	}
	sim->on_send = count_request;
	for (n = 2; n <= 1001; n++) {
		make_step(c);
		sim_run(10);
		for (i = 6; i < 11; i++)
			SIM_AWAIT(llabs(counted[i]->position -
					walk->step[n].position) <= bounds[i],
				  1000);
	}
	sim_run(1000);
	for (i = 0; i < 11; i++) {
		sim_trace("figure: %s %d: %d updates, %d requests",
			  i < 6 ? "versions" : "diff", bounds[i],
			  counted[i]->updates - 1, counted[i]->requests);
		SIM_CHECK(i >= 6 ||
			  counted[i]->updates <= 1000 / (bounds[i] + 1) + 3);
		SIM_CHECK(i >= 6 ||
			  counted[i]->updates >= 500 / (bounds[i] + 1));
		SIM_CHECK(i < 6 ||
			  counted[i]->updates <= 1000 / (bounds[i] + 1));
	}
}
