// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The state machine on its database. Whenever the tables are opened, replaced or rolled back,
 * the state machine must load them again, so the steps of both alternate here.
 */
#include <inttypes.h>
#include "db/db.h"
#include "disk/log.h"
#include "disk/scrub.h"
#include "disk/stamp.h"
#include "disk/volume.h"
#include "port/port.h"
#include "service/machine.h"
#include "state/replica.h"

int machine_check(struct rsm *r, int err)
{
	int code;

	if (err >= 0)
		return r->result.failed ? rsm_nomem(r) : 0;

	/* The callback has described the error itself. */
	if (r->stopped || r->damage.outvoted)
		return err;

	/* Later calls of SQLite may have overwritten this error. */
	if (db_is_full(&r->storage.db))
		return kit_fail(r->loop, -ENOSPC, "%s: the disk is full",
				r->storage.db.path);

	/* If a call of SQLite has failed, its error says more than @err. */
	if (db_check_damage(&r->storage.db))
		return -EUCLEAN;
	code = sqlite3_errcode(r->storage.db.sql);
	if (code != SQLITE_OK && code != SQLITE_ROW && code != SQLITE_DONE)
		return db_fail(&r->storage.db);

	if (err == -EUCLEAN)
		return kit_fail(r->loop, err,
				"%s is corrupt: a row fails the check of the "
				"state machine",
				r->storage.db.path);
	return kit_fail(r->loop, err, "%s: the state machine has failed: %s",
			r->storage.db.path, strerror(-err));
}

int machine_outvoted(struct rsm *r, uint64_t index)
{
	r->damage.outvoted = true;
	return kit_fail(r->loop, -EUCLEAN,
			"its state differs from that of a majority at index "
			"%" PRIu64,
			index);
}

int machine_load(struct rsm *r)
{
	int err;

	err = log_load(&r->storage);
	if (err)
		return err;

	r->space.quota_index = r->disk->index;
	return machine_check(r, r->ops->load(r->arg, r->storage.db.sql));
}

void machine_unload(struct rsm *r)
{
	if (r->ops->unload)
		r->ops->unload(r->arg);
}

int machine_open(struct rsm *r)
{
	bool empty = false;
	int err;

	err = log_examine(&r->storage, &empty);
	if (err)
		return err;

	/* No check of the files shows that a majority has another state (R16). */
	if (r->storage.stamp.damaged == DAMAGE_OUTVOTED && r->disk->index)
		return machine_outvoted(r, r->disk->index);

	err = log_activate(&r->storage, empty);
	if (err)
		return err;
	err = log_begin(&r->storage);
	if (err)
		return err;
	err = machine_load(r);
	if (err)
		return err;
	err = log_adopt(&r->storage);
	if (err)
		return err;

	scrub_start(&r->storage, false);
	return volume_measure(&r->storage);
}

void machine_close(struct rsm *r)
{
	machine_unload(r);

	/* The files of a full disk are intact, and a checkpoint frees the write-ahead log. */
	log_close(&r->storage, r->damage.kind != DAMAGE_FULL);
}

int machine_roll_back(struct rsm *r)
{
	int err;

	err = log_roll_back(&r->storage);
	if (err)
		return err;
	r->result.len = 0;

	err = log_begin(&r->storage);
	if (err)
		return err;
	err = machine_load(r);
	if (err)
		return err;
	return log_commit(&r->storage);
}

int machine_compact(struct rsm *r, uint64_t first)
{
	int err;

	if (r->ops->compact) {
		err = machine_check(r, r->ops->compact(r->arg, first));
		if (err)
			return err;
	}

	r->compacting = false;
	return log_delete_before(&r->storage, first);
}
