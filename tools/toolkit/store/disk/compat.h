/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The versions that this build supports. */
#ifndef STORE_DISK_COMPAT_H
#define STORE_DISK_COMPAT_H

#include "client/protocol.h"

struct storage;

/* Return the oldest and the newest version that this build supports. */
struct store_version compat_oldest(const struct storage *st);
struct store_version compat_newest(const struct storage *st);

/* Fail with -EPROTONOSUPPORT unless this build supports the @version that @what has. */
int compat_check(const struct storage *st, const char *what,
		 struct store_version version);

/* Likewise for the database, after db_examine(). A failure leaves it unchanged. */
int compat_check_database(struct storage *st);

#endif /* STORE_DISK_COMPAT_H */
