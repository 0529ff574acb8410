/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The status of a store as a whole, for the programs that show it. */
#ifndef KIT_CLIENT_SUMMARY_H
#define KIT_CLIENT_SUMMARY_H

#include "client/protocol.h"

/**
 * struct store_summary - the beginning of the result of STORE_STATUS
 * @reason: why the store does not serve, or ""
 * @id: its ID
 * @term: its term
 * @index: that of its last log entry
 * @version: its version
 * @full: why it is full, or ""
 * @data_bytes: the size of its current state
 * @history_bytes: the size of the former states that it keeps
 * @log_bytes: the size of the replica's log
 * @quota_bytes: its quota, or 0
 * @capacity_bytes: the largest quota that is sure to fit the file systems of its voters
 */
struct store_summary {
	const char *reason;
	uint64_t id;
	uint32_t term;
	uint64_t index;
	struct store_version version;
	const char *full;
	uint64_t data_bytes;
	uint64_t history_bytes;
	uint64_t log_bytes;
	uint64_t quota_bytes;
	uint64_t capacity_bytes;
};

/* Take a summary, whose texts point into @b. */
static inline struct store_summary store_get_summary(struct rbuf *b)
{
	struct store_summary summary;

	summary.reason = get_text(b, STORE_ERRMSG_MAX);
	summary.id = get_num(b, 8);
	summary.term = get_num(b, 4);
	summary.index = get_num(b, 8);
	summary.version = store_version_of(get_num(b, 4));
	summary.full = get_text(b, STORE_ERRMSG_MAX);
	summary.data_bytes = get_num(b, 8);
	summary.history_bytes = get_num(b, 8);
	summary.log_bytes = get_num(b, 8);
	summary.quota_bytes = get_num(b, 8);
	summary.capacity_bytes = get_num(b, 8);
	return summary;
}

#endif /* KIT_CLIENT_SUMMARY_H */
