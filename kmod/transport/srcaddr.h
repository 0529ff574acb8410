/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_TRANSPORT_SRCADDR_H
#define GSK_TRANSPORT_SRCADDR_H

#include "transport/transport.h"

struct gsk_bearer *gsk_srcaddr_select(struct gsk_bearers *b,
				      struct gsk_peer *peer);

#endif /* GSK_TRANSPORT_SRCADDR_H */
