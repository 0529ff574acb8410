/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* Encoding and validation of cluster records. */
#ifndef GPE_WIRE_RECORD_H
#define GPE_WIRE_RECORD_H

#include "base/record.h"
#include "wire/format.h"

/* Return true if a heartbeat interval and a detection time are within their ranges. */
bool gpe_times_ok(u64 heartbeat_ns, u64 detect_ns);
/* Return true if @rec is valid. Each record from outside the engine must pass this. */
bool gpe_record_ok(const struct gpe_record *rec);

void gpe_record_id_put(struct gpe_w_record_id *w,
		       const struct gpe_record_id *id);
struct gpe_record_id gpe_record_id_get(const struct gpe_w_record_id *w);

/* Return the encoded size of @rec. */
u32 gpe_record_len(const struct gpe_record *rec);
/* Encode @rec into gpe_record_len() bytes. */
void gpe_record_put(u8 *p, const struct gpe_record *rec);
/*
 * Decode and validate the record that fills the @len bytes at @p. Return 0, -EINVAL or
 * -ENOMEM. On success the caller must release *@rec by gpe_free().
 */
int gpe_record_get(const u8 *p, u32 len, struct gpe_record **rec);

#endif /* GPE_WIRE_RECORD_H */
