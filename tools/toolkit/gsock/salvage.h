/* SPDX-License-Identifier: GPL-2.0 */
/* The verb "gsock store salvage". */
#ifndef GSOCK_SALVAGE_H
#define GSOCK_SALVAGE_H

#include "cmd.h"

int store_salvage(struct cmd *cmd);

#endif /* GSOCK_SALVAGE_H */
