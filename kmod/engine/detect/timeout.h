/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * How long to wait for an answer, and for a node that is silent. Uses base/ and
 * wire/ only. A late node did not run when it should have.
 */
#ifndef GPE_DETECT_TIMEOUT_H
#define GPE_DETECT_TIMEOUT_H

#include "gpe.h"

struct gpe_path;

/* Detection times that lateness may add. */
#define GPE_SUSPECT_SLACK 2

/* A probe on @p was answered after @rtt ns. */
void gpe_rtt_update(struct gpe_path *p, u64 rtt);
/**
 * gpe_rtt_skewed_by_pause() - did an answer take so long because of a pause?
 * @node: the node that sent the probe
 * @p: the path
 * @rtt: time from the probe to its answer, ns
 *
 * Such a round trip must not be measured. Otherwise, after a pause of seconds,
 * this node would wait for many times as long, although the network is as fast
 * as before.
 *
 * A pause delays only answers to probes that were sent before its end. So if one
 * answer after the other takes long, the network is slow.
 *
 * Return: true if the answer took longer than usual, and the two nodes were
 * late by as much.
 */
bool gpe_rtt_skewed_by_pause(const struct gpe_node *node, struct gpe_path *p,
			     u64 rtt);
/* The probe that was sent on @p at @sent is answered now. */
void gpe_rtt_probe_acked(struct gpe_node *node, struct gpe_path *p, u64 sent);
/* How long an answer on @p may take, ns. 0: no probe was answered yet. */
u64 gpe_rtt_rto(const struct gpe_path *p);
/*
 * Is the round trip unknown, or does it vary much? Then it is measured with
 * each heartbeat.
 */
bool gpe_rtt_unstable(const struct gpe_node *node, const struct gpe_path *p);
/* How long to wait before the same packet is sent to @path again, ns. */
u64 gpe_path_rto(const struct gpe_node *node, u8 path);
/* Copies the times of the path to @rank into its seat, where streams find them. */
void gpe_rtt_publish(struct gpe_node *node, u32 rank);
/*
 * Finds the slowest path. Sets node->slow_own_ns, how long an answer to this
 * node may take, and node->slow_ns, the same between any two nodes. All nodes
 * of the view count, and all others that are heard, since they may soon be in
 * it.
 */
void gpe_rtt_update_response_max(struct gpe_node *node);
/*
 * Writes up to @size bytes of text for people: why this node waits, or what is
 * wrong with its settings.
 */
void gpe_reason(const struct gpe_node *node, char *text, size_t size);
/*
 * How long a ballot may make no progress, ns. That is enough for a question and
 * its answer, also if one of them is lost.
 */
u64 gpe_ballot_timeout(const struct gpe_node *node);
/* This node has run @late ns later than it should have. */
void gpe_lag_record(struct gpe_node *node, u64 late);
/* How late this node was at worst, in the last ten to twenty seconds, ns. */
u64 gpe_lag_max(const struct gpe_node *node);
/*
 * How long the node at @p may be silent before it is suspected, ns. Never less
 * than the detection time.
 */
u64 gpe_suspect_timeout(const struct gpe_node *node, const struct gpe_path *p);

#endif /* GPE_DETECT_TIMEOUT_H */
