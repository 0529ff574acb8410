/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Event counters: identifier, name in sysfs and netlink, description.
 *
 * hb_late_* is a histogram of heartbeat lateness. A heartbeat is expected one
 * local heartbeat interval after its predecessor, and counts in the first
 * bucket whose bound exceeds its delay.
 */
#ifndef GPE_STATS_H
#define GPE_STATS_H

#define GPE_HB_LATE_N 16
#define GPE_COUNTERS(X)                                                        \
	X(RX_PACKETS, "rx_packets", "datagrams received")                      \
	X(TX_PACKETS, "tx_packets", "datagrams sent, once per path")           \
	X(RX_ITEMS, "rx_items", "new stream items received")                   \
	X(TX_ITEMS, "tx_items", "new stream items sent")                       \
	X(TX_RETRANSMITS, "tx_retransmits", "items retransmitted")             \
	X(TX_THROTTLED, "tx_throttled", "best-effort datagrams not sent")      \
	X(RATE_CUTS, "rate_cuts", "reductions of the rate to a node")          \
	X(TREE_FALLBACKS, "tree_fallbacks",                                    \
	  "streams that left a stalled tree")                                  \
	X(FLUSH_REPEATS, "flush_repeats", "flushes repeated: marker late")     \
	X(TX_IP_MULTICAST, "tx_ip_multicast", "stream datagrams multicast")    \
	X(RX_IP_MULTICAST, "rx_ip_multicast", "and those received")            \
	X(IP_MULTICAST_LOST, "ip_multicast_lost",                              \
	  "streams received by unicast again")                                 \
	X(TX_BULK_ITEMS, "tx_bulk_items", "new items sent in the bulk class")  \
	X(CLASS_CHANGES, "class_changes", "changes of a traffic class")        \
	X(BULK_PORT_REFUSED, "bulk_port_refused",                              \
	  "bulk packets from an unknown port")                                 \
	X(RX_DUPLICATES, "rx_duplicates", "duplicate items received")          \
	X(MSG_SENT, "msg_sent", "messages sent by local members")              \
	X(MSG_DELIVERED, "msg_delivered", "messages delivered")                \
	X(MSG_LOST, "msg_lost", "best-effort messages lost")                   \
	X(MSG_VOID, "msg_void", "messages discarded at a cut")                 \
	X(VIEW_CHANGES, "view_changes", "node views installed")                \
	X(NODES_JOINED, "nodes_joined", "other nodes new in a view")           \
	X(LOST_GOODBYE, "lost_goodbye", "nodes that left on purpose")          \
	X(LOST_RESTARTED, "lost_restarted", "nodes that restarted")            \
	X(LOST_TIMEOUT, "lost_timeout", "nodes excluded as silent")            \
	X(LOST_LINK, "lost_link", "nodes excluded for a faulty link")          \
	X(LOST_OTHER, "lost_other", "nodes excluded otherwise")                \
	X(SUSPENSIONS, "suspensions", "suspensions of this node")              \
	X(BALLOTS, "ballots", "Paxos ballots started")                         \
	X(SUSPICIONS, "suspicions", "nodes suspected")                         \
	X(PMTU_CLAMPED, "pmtu_clamped", "path MTU reductions")                 \
	X(BLACKHOLES, "blackholes", "paths that lost only stream data")        \
	X(RELAYED, "relayed", "datagrams forwarded for other nodes")           \
	X(LEASES_LOST, "leases_lost", "suspensions for lack of a lease")       \
	X(HB_64US, "hb_late_64us", "heartbeats in bucket")                     \
	X(HB_128US, "hb_late_128us", "heartbeats in bucket")                   \
	X(HB_256US, "hb_late_256us", "heartbeats in bucket")                   \
	X(HB_512US, "hb_late_512us", "heartbeats in bucket")                   \
	X(HB_1024US, "hb_late_1024us", "heartbeats in bucket")                 \
	X(HB_2048US, "hb_late_2048us", "heartbeats in bucket")                 \
	X(HB_4096US, "hb_late_4096us", "heartbeats in bucket")                 \
	X(HB_8192US, "hb_late_8192us", "heartbeats in bucket")                 \
	X(HB_16384US, "hb_late_16384us", "heartbeats in bucket")               \
	X(HB_32768US, "hb_late_32768us", "heartbeats in bucket")               \
	X(HB_65536US, "hb_late_65536us", "heartbeats in bucket")               \
	X(HB_131072US, "hb_late_131072us", "heartbeats in bucket")             \
	X(HB_262144US, "hb_late_262144us", "heartbeats in bucket")             \
	X(HB_524288US, "hb_late_524288us", "heartbeats in bucket")             \
	X(HB_1048576US, "hb_late_1048576us", "heartbeats in bucket")           \
	X(HB_LATER, "hb_late_more", "heartbeats delayed further")              \
	X(HB_DELAY_US, "hb_delay_us", "sum of the delays")                     \
	X(BLOCKED_CREDIT, "blocked_credit", "sends blocked by flow control")   \
	X(BLOCKED_WINDOW, "blocked_window", "sends blocked by the window")     \
	X(STATE_QUEUED, "state_queued", "transfers queued: donors busy")       \
	X(LIMIT_DIR, "limit_directory", "joins refused: directory quota")      \
	X(LIMIT_MEMBERS, "limit_members", "joins refused: max_members")        \
	X(LIMIT_USER, "limit_user", "joins refused: per-user limit")           \
	X(LIMIT_AUTOTUNE, "limit_autotune", "buffers that could not grow")     \
	X(LIMIT_QUERIES, "limit_queries", "queries that had to wait for room") \
	X(STATE_SENT, "state_sent", "transfers completed as donor")            \
	X(STATE_RECEIVED, "state_received", "and as recipient")                \
	X(STATE_FAILED, "state_failed", "transfers closed incomplete")         \
	X(STATE_STALLED, "state_stalled", "stalled transfers aborted")         \
	X(SLOW_EVICTED, "slow_evicted", "slow consumers evicted")              \
	X(DROP_SHORT, "drop_short", "truncated packet")                        \
	X(DROP_VERSION, "drop_version", "wrong magic or wire version")         \
	X(DROP_CLUSTER, "drop_cluster", "wrong cluster name")                  \
	X(DROP_TYPE, "drop_type", "unknown packet type")                       \
	X(DROP_MALFORMED, "drop_malformed", "field out of range")              \
	X(DROP_PATH, "drop_path", "unknown source address")                    \
	X(DROP_SELF, "drop_self", "sent by this node")                         \
	X(DROP_DUP_ID, "drop_dup_id", "duplicate node id")                     \
	X(DROP_RELAY, "drop_relay", "no link to relay it on")                  \
	X(DROP_INC, "drop_inc", "wrong incarnation")                           \
	X(DROP_EPOCH, "drop_epoch", "wrong epoch")                             \
	X(DROP_WEDGED, "drop_wedged", "stream data while wedged")              \
	X(DROP_REGION, "drop_region", "invalid region")                        \
	X(DROP_WINDOW, "drop_window", "beyond the receive window")             \
	X(DROP_MISMATCH, "drop_mismatch", "item inconsistent with state")      \
	X(DROP_NOMEM, "drop_nomem", "out of memory")                           \
	X(DROP_STATE, "drop_state", "unexpected control message")              \
	X(DROP_LIMIT, "drop_limit", "table full")                              \
	X(DROP_KEY, "drop_key", "unknown key")                                 \
	X(DROP_PLAIN, "drop_plain", "plain packet refused")                    \
	X(DROP_TAG, "drop_tag", "authentication failed")                       \
	X(DROP_REPLAY, "drop_replay", "packet number seen, or too old")        \
	X(DROP_UNVERIFIED, "drop_unverified", "path not validated")

enum gpe_counter {
#define GPE_X(id, name, text) GPE_CNT_##id,
	GPE_COUNTERS(GPE_X)
#undef GPE_X
		GPE_CNT_N
};

extern const char *const gpe_counter_names[GPE_CNT_N];

#endif /* GPE_STATS_H */
