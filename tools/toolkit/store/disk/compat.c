// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The versions that this build supports: rules U1 and U3 of toolkit.rst.
 *
 * A version has two numbers, one for the formats of this library and one for the state
 * machine. A build supports a range of each, and touches no data of another version.
 */
#include "client/protocol.h"
#include "db/db.h"
#include "disk/compat.h"
#include "disk/storage.h"
#include "port/port.h"

/* The formats that this build supports: of its tables, entries and messages. */
#define FORMAT_OLDEST 1
#define FORMAT_NEWEST 1

struct store_version compat_oldest(const struct storage *st)
{
	return (struct store_version){ FORMAT_OLDEST, st->schema.min_version };
}

struct store_version compat_newest(const struct storage *st)
{
	return (struct store_version){ FORMAT_NEWEST, st->schema.version };
}

static bool is_supported(const struct storage *st, struct store_version version)
{
	return store_version_within(compat_oldest(st), version) &&
	       store_version_within(version, compat_newest(st));
}

int compat_check(const struct storage *st, const char *what,
		 struct store_version version)
{
	struct store_version oldest = compat_oldest(st);
	struct store_version newest = compat_newest(st);
	const char *remedy = "upgrade the program on this host; a store "
			     "cannot return to an earlier version";

	if (is_supported(st, version))
		return 0;

	if (store_version_within(version, newest))
		remedy = "first run a release that supports it on all "
			 "replicas, until the version has risen";
	return kit_fail(st->loop, -EPROTONOSUPPORT,
			"%s has version %u.%u, but this build supports %u.%u "
			"to %u.%u: %s",
			what, version.format, version.machine, oldest.format,
			oldest.machine, newest.format, newest.machine, remedy);
}

int compat_check_database(struct storage *st)
{
	uint64_t number;
	int err;

	/* No version may rename this column. A new database has no row yet. */
	err = db_num(&st->db, &number, "SELECT version FROM replica", "");
	if (err || !number)
		return err;

	err = compat_check(st, st->db.path, store_version_of(number));
	if (err)
		db_decline(&st->db);
	return err;
}
