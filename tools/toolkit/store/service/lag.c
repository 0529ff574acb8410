// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Measuring how fast the parts of a store respond, and naming the slow ones for its status.
 *
 * consensus/failover.c decides which replicas are slow. To tell why one is, each replica
 * observes its own process, and adds a report to its probes and echoes. A report can be older
 * than the delay, so what it does not explain need not be caused by the link.
 *
 * A replica also probes those clients that must be reading their sockets: the ones that
 * poll, and the ones for which replies pile up. A probe queues behind the replies, so its
 * round trip is how far the client lags. The report has the slowest of them.
 */
#include <sys/param.h>
#include "client/protocol.h"
#include "db/db.h"
#include "port/port.h"
#include "port/wire.h"
#include "service/lag.h"
#include "state/constants.h"
#include "state/peer.h"
#include "state/replica.h"
#include "state/service.h"

/* A process that waits for a processor for this share of the time is starved. */
#define STARVED_PERCENT 50
/* A replica is silent if its echo is overdue by a tick, and by this factor. */
#define SILENCE_FACTOR 4
/* A probe may wait for so many syncs, since a checkpoint has several. */
#define COMMITS_PER_RESPONSE 8
/* A commit up to this time is never the cause. */
#define FAST_COMMIT_MS 5
/* A client is slow if so many probes in a row have taken longer than CLIENT_SLOW_MS. */
#define CLIENT_SLOW_PROBES 2
#define CLIENT_SLOW_MS 50
/* A silent client that is owed nothing may have ended its watch, so it is forgotten. */
#define CLIENT_SILENCE_MS 60000

#define for_each_client(c, r)                                                 \
	for (c = (r)->lag.clients; c < (r)->lag.clients + PROBED_CLIENTS_MAX; \
	     c++)

/* ---- response times ---- */

void lag_note_commit(struct rsm *r, uint64_t ms)
{
	struct lag *lag = &r->lag;

	/* A single long commit is usually a checkpoint. */
	lag->commit_ms = MIN(ms, lag->last_commit_ms);
	lag->last_commit_ms = ms;
	lag->committed_at = kit_now(r->loop);
}

uint64_t lag_commit_ms(const struct rsm *r)
{
	const struct lag *lag = &r->lag;

	if (kit_now(r->loop) - lag->committed_at > TICK_MS)
		return 0;
	return lag->commit_ms;
}

uint64_t peer_silence_ms(const struct rsm *r, const struct peer *p)
{
	return p->timing.probing ? kit_now(r->loop) - p->timing.probed_at : 0;
}

uint64_t peer_response_ms(const struct rsm *r, const struct peer *p)
{
	if (p == rsm_self(r))
		return lag_commit_ms(r);
	return MAX(p->timing.round_trip_ms, peer_silence_ms(r, p)) +
	       p->timing.commit_ms;
}

/* ---- this replica's own process ---- */

static void observe_process(struct rsm *r)
{
	uint64_t now = kit_now(r->loop), waited_ms = db_processor_wait_ms();
	struct lag *lag = &r->lag;
	uint64_t elapsed_ms = now - lag->ticked_at;

	if (lag->ticked_at && elapsed_ms && waited_ms >= lag->waited_ms)
		lag->starved_percent = MIN(
			100, 100 * (waited_ms - lag->waited_ms) / elapsed_ms);
	lag->ticked_at = now;
	lag->waited_ms = waited_ms;

	lag->late_ms[1] = lag->late_ms[0];
	lag->late_ms[0] = 0;
}

void lag_note_timer(struct rsm *r, const struct kit_timer *timer)
{
	uint64_t late_ms = kit_now(r->loop) - timer->expires;

	r->lag.late_ms[0] = MAX(r->lag.late_ms[0], late_ms);
}

/* ---- clients ---- */

static uint64_t client_response_ms(const struct rsm *r,
				   const struct probed_client *c)
{
	uint64_t silence_ms = c->probing ? kit_now(r->loop) - c->probed_at : 0;

	return MAX(c->round_trip_ms, silence_ms);
}

static bool client_is_slow(const struct rsm *r, const struct probed_client *c)
{
	if (!c->used)
		return false;
	return c->slow_probes >= CLIENT_SLOW_PROBES ||
	       (c->probing && kit_now(r->loop) - c->probed_at > TICK_MS);
}

static struct probed_client *find_client(struct rsm *r, struct kit_addr addr)
{
	struct probed_client *c;

	for_each_client(c, r)
		if (c->used && kit_addr_equal(c->addr, addr))
			return c;
	return NULL;
}

/* Return NULL if the table is full. Each tick frees the entries of the fast clients. */
static struct probed_client *add_client(struct rsm *r, struct kit_addr addr)
{
	struct probed_client *c;

	for_each_client(c, r) {
		if (!c->used) {
			*c = (struct probed_client){ .addr = addr,
						     .used = true };
			return c;
		}
	}
	return NULL;
}

void lag_probe_client(struct rsm *r, struct kit_addr addr)
{
	struct kit_dest dest = { .to = &addr,
				 .order = GROUP_ORDER_FIFO,
				 .response = true };
	struct probed_client *c = find_client(r, addr) ?: add_client(r, addr);
	const uint8_t probe = STORE_CLIENT_PROBE;
	uint64_t now = kit_now(r->loop);

	if (!c || c->probing || (c->probed_at && now - c->probed_at < TICK_MS))
		return;

	c->probed_at = now;
	if (!c->slow_probes)
		c->slow_since = now;
	c->probing = !kit_send(r->sock, &dest, &probe, sizeof(probe));
}

void lag_take_echo(struct rsm *r, struct kit_addr from)
{
	struct probed_client *c = find_client(r, from);

	if (!c || !c->probing)
		return;

	c->round_trip_ms = kit_now(r->loop) - c->probed_at;
	c->probing = false;
	if (c->round_trip_ms <= CLIENT_SLOW_MS)
		c->slow_probes = 0;
	else if (c->slow_probes < CLIENT_SLOW_PROBES)
		c->slow_probes++;
}

/* Return whether @c is fast, has gone, or no longer uses this replica. */
static bool may_forget(struct rsm *r, const struct probed_client *c)
{
	uint64_t age_ms = kit_now(r->loop) - c->probed_at;
	struct group_identity identity;

	if (!c->probing)
		return !c->slow_probes ||
		       age_ms > c->round_trip_ms + 3 * STORE_ATTEMPT_MS;
	if (!r->sock || kit_identity(r->sock, c->addr, &identity))
		return true;
	return age_ms > CLIENT_SILENCE_MS && !kit_backlog(r->sock, &c->addr);
}

void lag_tick(struct rsm *r)
{
	struct probed_client *c;

	observe_process(r);

	for_each_client(c, r)
		if (c->used && may_forget(r, c))
			c->used = false;
}

/* ---- reports ---- */

/* Insert @client into @report, which is sorted with the slowest first. */
static void report_client(struct lag_report *report, struct slow_client client)
{
	unsigned int i;

	for (i = 0; i < report->nclients; i++) {
		if (client.response_ms > report->clients[i].response_ms) {
			struct slow_client faster = report->clients[i];

			report->clients[i] = client;
			client = faster;
		}
	}
	if (report->nclients < SLOW_CLIENTS_MAX)
		report->clients[report->nclients++] = client;
}

static struct lag_report own_report(const struct rsm *r)
{
	const struct lag *lag = &r->lag;
	struct lag_report report = {
		.starved_percent = lag->starved_percent,
		.late_ms = MAX(lag->late_ms[0], lag->late_ms[1]),
	};
	const struct probed_client *c;

	for_each_client(c, r) {
		struct slow_client slow = { .addr = c->addr };

		if (!client_is_slow(r, c))
			continue;
		slow.response_ms = client_response_ms(r, c);
		slow.slow_ms = kit_now(r->loop) - c->slow_since;
		report_client(&report, slow);
	}
	return report;
}

/* Return for how long @p has been slow, which is not 0 if it is. */
static uint64_t slow_for_ms(const struct rsm *r, const struct peer *p)
{
	if (!p->timing.slow_since)
		return 0;
	return kit_now(r->loop) - p->timing.slow_since + 1;
}

void lag_put_report(struct wbuf *b, const struct rsm *r, const struct peer *to)
{
	struct lag_report report = own_report(r);
	const struct slow_client *c;

	put_num(b, slow_for_ms(r, to), 8);
	put_num(b, to->timing.round_trip_ms, 8);
	put_num(b, report.starved_percent, 1);
	put_num(b, report.late_ms, 8);
	put_num(b, report.nclients, 1);
	for (c = report.clients; c < report.clients + report.nclients; c++) {
		store_put_addr(b, c->addr);
		put_num(b, c->response_ms, 8);
		put_num(b, c->slow_ms, 8);
	}
}

struct lag_report lag_get_report(struct rbuf *b)
{
	struct lag_report report = {};
	struct slow_client *c;

	report.recipient_slow_ms = get_num(b, 8);
	report.recipient_round_trip_ms = get_num(b, 8);
	report.starved_percent = get_num(b, 1);
	report.late_ms = get_num(b, 8);
	report.nclients = get_num(b, 1);
	if (report.nclients > SLOW_CLIENTS_MAX) {
		b->failed = true;
		return (struct lag_report){};
	}

	for (c = report.clients; c < report.clients + report.nclients; c++) {
		c->addr = store_get_addr(b);
		c->response_ms = get_num(b, 8);
		c->slow_ms = get_num(b, 8);
	}
	return report;
}

/* ---- the status ---- */

/**
 * struct verdict - how slow a replica is
 * @slow_ms: for how long it has been slow, or 0 if it is not
 * @response_ms: as from peer_response_ms()
 * @round_trip_ms: of the last probe that has returned
 * @commit_ms: how long its commits take
 * @report: what it has observed itself
 */
struct verdict {
	uint64_t slow_ms;
	uint64_t response_ms;
	uint64_t round_trip_ms;
	uint64_t commit_ms;
	struct lag_report report;
};

/* A slow replica suspects nobody, and only the others can tell it that it is slow. */
static struct verdict own_verdict(const struct rsm *r)
{
	struct verdict v = {
		.commit_ms = peer_response_ms(r, rsm_self(r)),
		.report = own_report(r),
	};
	const struct peer *p;

	for_each_peer(p, r) {
		const struct lag_report *report = &p->timing.report;

		if (!p->timing.slow_since &&
		    report->recipient_slow_ms > v.slow_ms) {
			v.slow_ms = report->recipient_slow_ms;
			v.round_trip_ms = report->recipient_round_trip_ms;
		}
	}
	v.response_ms = v.round_trip_ms + v.commit_ms;
	return v;
}

static struct verdict verdict_on(const struct rsm *r, const struct peer *p)
{
	if (!p || !rsm_term_is_open(r))
		return (struct verdict){};
	if (p == rsm_self(r))
		return own_verdict(r);

	return (struct verdict){
		.slow_ms = slow_for_ms(r, p),
		.response_ms = peer_response_ms(r, p),
		.round_trip_ms = p->timing.round_trip_ms,
		.commit_ms = p->timing.commit_ms,
		.report = p->timing.report,
	};
}

/* Return why a replica is slow, or "". gsock-store(1) explains the words. */
static const char *slow_cause(const struct verdict *v)
{
	uint64_t last_ms = v->round_trip_ms + v->commit_ms;

	if (!v->slow_ms)
		return "";

	/* The last report is from before the silence, and says nothing about it. */
	if (v->response_ms > TICK_MS &&
	    v->response_ms > SILENCE_FACTOR * last_ms)
		return "silent";

	/* A starved process also commits slowly, and a slow commit also delays timers. */
	if (v->report.starved_percent >= STARVED_PERCENT)
		return "processor";
	if (v->commit_ms > FAST_COMMIT_MS &&
	    COMMITS_PER_RESPONSE * v->commit_ms >= last_ms)
		return "disk";
	if (2 * v->report.late_ms > v->round_trip_ms)
		return "process";
	return "unknown";
}

void lag_put_replica(struct rsm *r, const struct peer *p)
{
	struct verdict v = verdict_on(r, p);

	put_text(&r->result, slow_cause(&v));
	put_num(&r->result, v.slow_ms, 8);
	put_num(&r->result, v.response_ms, 8);
	put_num(&r->result, v.commit_ms, 8);
	put_num(&r->result, v.report.starved_percent, 1);
}

static void put_clients_of(struct rsm *r, const struct lag_report *report)
{
	const struct slow_client *c;
	struct group_identity identity;
	char node[GROUP_HOST_MAX + 1];

	for (c = report->clients; c < report->clients + report->nclients; c++) {
		if (kit_identity(r->sock, c->addr, &identity))
			continue;

		put_text(&r->result,
			 kit_node_text(c->addr.node, identity.host, node));
		put_num(&r->result, identity.pid, 4);
		put_num(&r->result, c->response_ms, 8);
		put_num(&r->result, c->slow_ms, 8);
	}
}

void lag_put_clients(struct rsm *r)
{
	const struct peer *p;

	for_each_peer(p, r) {
		struct verdict v = verdict_on(r, p);

		/* To a slow replica, all clients seem slow. */
		if (!v.slow_ms)
			put_clients_of(r, &v.report);
	}
	put_text(&r->result, "");
}
