/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Measuring how fast replicas and clients respond, and naming the slow ones for the status. */
#ifndef STORE_SERVICE_LAG_H
#define STORE_SERVICE_LAG_H

#include "port/port.h"
#include "state/peer.h"

struct rbuf;
struct rsm;
struct wbuf;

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
