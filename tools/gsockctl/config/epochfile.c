// SPDX-License-Identifier: GPL-2.0
/*
 * EPOCH_FILE has one decimal number and a newline. Another host may be waiting for this one
 * to store an epoch, so the file is overwritten in place, which works on a full disk. It
 * lies within one sector, so a power failure leaves either the old or the new number.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include "config/epochfile.h"
#include "args.h"
#include "config/host.h"

#define EPOCH_TEXT_MAX 32

/* Like epochfile_read(), but without regard to the record. */
static int read_number(uint64_t *epoch)
{
	char text[EPOCH_TEXT_MAX] = "", errbuf[PARSE_ERR_MAX];
	FILE *f = fopen(EPOCH_FILE, "re");

	*epoch = 0;
	if (!f)
		return errno == ENOENT ? 0 : -errno;

	if (!fgets(text, sizeof(text), f))
		*text = 0;
	fclose(f);

	text[strcspn(text, "\n")] = 0;
	return parse_num64(text, 0, INT64_MAX, epoch, errbuf) ? EPOCH_LOST : 0;
}

int epochfile_read(uint64_t *epoch)
{
	struct gsock_cluster record;
	uint64_t record_epoch;
	int err;

	/* The tracker stores a record after its epoch, so read them in the opposite order. */
	record_epoch = host_read_stored(&record) ? 0 : record.epoch;
	err = read_number(epoch);
	if (err)
		return err;

	return *epoch < record_epoch ? EPOCH_LOST : 0;
}

int epochfile_write(uint64_t epoch)
{
	char text[EPOCH_TEXT_MAX];
	uint64_t present;

	/* A directory that was mounted after the node's start may have a higher number. */
	if (!read_number(&present))
		epoch = MAX(epoch, present);
	snprintf(text, sizeof(text), "%" PRIu64 "\n", epoch);

	/* The creator of the file may have failed before its name was on the disk. */
	if (!state_overwrite(EPOCH_FILE, text))
		return sync_entry(EPOCH_FILE);

	/* The file is absent, or has another length. All dates since 2001 have 19 digits. */
	return state_store(EPOCH_FILE, text);
}

const char *epochfile_error(int err)
{
	if (err == EPOCH_LOST)
		return "has lost its epoch, so this host waits until a quorum "
		       "of others admits it, which repairs the file. If they "
		       "have none: start all hosts, check their clocks, and "
		       "run gsockctl node repair here";
	return strerror(-err);
}
