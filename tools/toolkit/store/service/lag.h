/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Measuring how fast replicas and clients respond, and naming the slow ones for the status. */
#ifndef STORE_SERVICE_LAG_H
#define STORE_SERVICE_LAG_H

#include "port/port.h"

struct peer;
struct rbuf;
struct rsm;
struct wbuf;

/* The clients that a replica measures at a time, and the slow ones that it reports. */
#define PROBED_CLIENTS_MAX 64
#define SLOW_CLIENTS_MAX 4

/* The replies to the client at @addr wait for @response_ms, and have for @slow_ms. */
struct slow_client {
	struct kit_addr addr;
	uint64_t response_ms;
	uint64_t slow_ms;
};

/**
 * struct lag_report - what a replica has observed of itself, its clients and the recipient
 * @starved_percent: the share of the last tick in which it waited for a processor
 * @late_ms: the longest delay of its probe timer in the last two ticks
 * @nclients: the entries in @clients
 * @clients: its slowest clients
 * @recipient_slow_ms: for how long it has found the recipient slow, or 0
 * @recipient_round_trip_ms: its last round trip to the recipient
 */
struct lag_report {
	unsigned int starved_percent;
	uint64_t late_ms;
	unsigned int nclients;
	struct slow_client clients[SLOW_CLIENTS_MAX];
	uint64_t recipient_slow_ms;
	uint64_t recipient_round_trip_ms;
};

/**
 * struct probed_client - a client that is being measured; times are those of kit_now()
 * @addr: its address
 * @used: this entry is in use
 * @probing: it owes the echo of a probe
 * @probed_at: when the last probe was sent
 * @round_trip_ms: of the last probe that has returned
 * @slow_probes: so many in a row were slow
 * @slow_since: when the first of them was sent
 */
struct probed_client {
	struct kit_addr addr;
	bool used;
	bool probing;
	uint64_t probed_at;
	uint64_t round_trip_ms;
	unsigned int slow_probes;
	uint64_t slow_since;
};

/**
 * struct lag - the observations behind this replica's struct lag_report
 * @ticked_at: kit_now() at the last tick
 * @waited_ms: db_processor_wait_ms() at that tick
 * @starved_percent: as in the report
 * @late_ms: the longest delay of the probe timer in this tick, and in the one before
 * @commit_ms: the shorter of the last two commits
 * @last_commit_ms: the last one
 * @committed_at: when it ended
 * @clients: the clients that are being measured
 */
struct lag {
	uint64_t ticked_at;
	uint64_t waited_ms;
	unsigned int starved_percent;
	uint64_t late_ms[2];
	uint64_t commit_ms;
	uint64_t last_commit_ms;
	uint64_t committed_at;
	struct probed_client clients[PROBED_CLIENTS_MAX];
};

/* A commit of log entries has taken @ms. */
void lag_note_commit(struct rsm *r, uint64_t ms);

/* Return how long a commit takes here, or 0 if there has been no recent one. */
uint64_t lag_commit_ms(const struct rsm *r);

/* Return for how long @p has owed an echo. */
uint64_t peer_silence_ms(const struct rsm *r, const struct peer *p);

/* Return how long @p needs to receive, commit and confirm a call. Silence counts. */
uint64_t peer_response_ms(const struct rsm *r, const struct peer *p);

/* Measure the delays of this process, and forget the clients that need no watching. */
void lag_tick(struct rsm *r);

/* Note how late @timer runs. Call this first in its function. */
void lag_note_timer(struct rsm *r, const struct kit_timer *timer);

/* Measure the client at @addr, at most once in a tick. It must be reading its socket. */
void lag_probe_client(struct rsm *r, struct kit_addr addr);

/* Handle STORE_CLIENT_ECHO. */
void lag_take_echo(struct rsm *r, struct kit_addr from);

/* Append this replica's report to a STORE_PROBE or STORE_ECHO for @to. */
void lag_put_report(struct wbuf *b, const struct rsm *r, const struct peer *to);

/* Parse what lag_put_report() has written. An invalid report sets @b->failed. */
struct lag_report lag_get_report(struct rbuf *b);

/*
 * Append to the status in @r->result: "cause:text slow_ms:8 response_ms:8 commit_ms:8
 * starved_percent:1" for @p, which may be NULL. The cause is empty unless @p is slow.
 */
void lag_put_replica(struct rsm *r, const struct peer *p);

/* Likewise "node:text pid:4 response_ms:8 slow_ms:8" for each slow client, and then "". */
void lag_put_clients(struct rsm *r);

#endif /* STORE_SERVICE_LAG_H */
