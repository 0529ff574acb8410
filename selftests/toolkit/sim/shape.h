/* SPDX-License-Identifier: GPL-2.0 */
#ifndef KIT_SIM_SHAPE_H
#define KIT_SIM_SHAPE_H

#include "port/wire.h"
#include "sim.h"

/* Forget the logs of the last run. */
void shape_reset(void);
/* A socket with @config, whose callbacks get @owner, is about to send @message. */
void shape_check(const struct kit_sock_config *config, const void *owner,
		 struct rbuf message);

#endif /* KIT_SIM_SHAPE_H */
