/* SPDX-License-Identifier: GPL-2.0 */
/* Checks of the configuration file. */
#ifndef GSOCKCTL_DIAGNOSE_FILE_H
#define GSOCKCTL_DIAGNOSE_FILE_H

#include "diagnose/diagnose.h"

/* Report that the next boot would fail, or would configure this node otherwise. */
void check_file(struct report *r);

#endif /* GSOCKCTL_DIAGNOSE_FILE_H */
