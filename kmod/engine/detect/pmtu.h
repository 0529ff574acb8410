/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * How large a datagram may be on each path. Uses base/ and wire/ only. Full
 * size: as large as the host says the path carries. A narrow path loses such
 * datagrams.
 */
#ifndef GPE_DETECT_PMTU_H
#define GPE_DETECT_PMTU_H

#include "gpe.h"

struct gpe_path;

/*
 * Called with each heartbeat. Decides which paths to probe at full size, and
 * which ones are narrow.
 */
void gpe_pmtu_tick(struct gpe_node *node);
/*
 * Forgets the probes of full size that were lost: the path is up, or carries
 * them.
 */
void gpe_pmtu_confirm(struct gpe_node *node, struct gpe_path *p);
/*
 * A probe was answered. @sent is the time that it carried; an odd value marks
 * one of full size. An answer to that proves that the path carries it.
 */
void gpe_pmtu_probe_acked(struct gpe_node *node, struct gpe_path *p, u64 sent);
/* Sends probes of full size that are due. */
void gpe_pmtu_pump(struct gpe_node *node);
/*
 * Paths came, went or changed. Sets node->run.frag_len so that a fragment fits into
 * one datagram on each of them, but not below GPE_FRAG_MIN.
 */
void gpe_pmtu_update_frag_len(struct gpe_node *node);
/* Bytes of the largest datagram that the path is used for. */
u32 gpe_pmtu_size(const struct gpe_path *p);
/*
 * Datagrams larger than @size are lost there. Tells the host to cut them,
 * unless it does so already.
 */
void gpe_pmtu_clamp(struct gpe_node *node, struct gpe_path *p, u32 size);

#endif /* GPE_DETECT_PMTU_H */
