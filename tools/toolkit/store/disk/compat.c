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
#include "port/port.h"
#include "replica/replica.h"

/* The formats that this build supports: of its tables, entries and messages. */
#define FORMAT_OLDEST 1
#define FORMAT_NEWEST 1

struct store_version compat_oldest(const struct rsm *r)
{
	return (struct store_version){ FORMAT_OLDEST, r->ops->min_version };
}

struct store_version compat_newest(const struct rsm *r)
{
	return (struct store_version){ FORMAT_NEWEST, r->ops->version };
}

static bool is_supported(const struct rsm *r, struct store_version version)
{
	return store_version_within(compat_oldest(r), version) &&
	       store_version_within(version, compat_newest(r));
}

int compat_check(struct rsm *r, const char *what, struct store_version version)
{
	struct store_version oldest = compat_oldest(r);
	struct store_version newest = compat_newest(r);
	const char *remedy = "upgrade the program on this host; a store "
			     "cannot return to an earlier version";

	if (is_supported(r, version))
		return 0;

	if (store_version_within(version, newest))
		remedy = "first run a release that supports it on all "
			 "replicas, until the version has risen";
	return kit_fail(r->loop, -EPROTONOSUPPORT,
			"%s has version %u.%u, but this build supports %u.%u "
			"to %u.%u: %s",
			what, version.format, version.machine, oldest.format,
			oldest.machine, newest.format, newest.machine, remedy);
}

int compat_check_database(struct rsm *r)
{
	uint64_t number;
	int err;

	/* No version may rename this column. A new database has no row yet. */
	err = db_num(&r->db, &number, "SELECT version FROM replica", "");
	if (err || !number)
		return err;

	err = compat_check(r, r->db.path, store_version_of(number));
	if (err)
		db_decline(&r->db);
	return err;
}
