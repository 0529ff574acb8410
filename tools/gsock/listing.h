/* SPDX-License-Identifier: GPL-2.0 */
/* The verbs that list all locks or all services, from the node's directory of groups. */
#ifndef GSOCK_LISTING_H
#define GSOCK_LISTING_H

#include "cmd.h"

/* "gsock lock list" and "gsock service list". Return an exit status. */
int lock_list(struct cmd *cmd);
int service_list(struct cmd *cmd);

#endif /* GSOCK_LISTING_H */
