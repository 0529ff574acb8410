/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_PERNET_H
#define GSK_PERNET_H

#include "core/net.h"

int gsk_pernet_init(void);
void gsk_pernet_exit(void);

#endif /* GSK_PERNET_H */
