/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_REJECTED_H
#define GSK_TRANSPORT_REJECTED_H

#include "transport/transport.h"

void gsk_rejected_flush(struct gsk_net *gn);
void gsk_rejected_record(struct gsk_net *gn, const struct gsk_addr *from,
			 const u8 *hdr, u32 reason, bool is_peer);

#endif /* GSK_TRANSPORT_REJECTED_H */
