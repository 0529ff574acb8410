// SPDX-License-Identifier: GPL-2.0
/*
 * The side file contains its own inode number and birth time, which no copy of a file keeps,
 * and the marks of its machine, which a copy of a whole disk does not keep.
 *
 * Only the host's id ties it to the host file. So either file can be replaced without the
 * other, as by a crash between two writes, or by release 0.10, which knows no side file.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "config/side.h"

#define NS_PER_S 1000000000ULL

/* Set the inode number and the birth time in @file to those of @fd. Return 0 or -errno. */
static int identify(int fd, struct sidefile *file)
{
	struct statx st;

	if (statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &st))
		return -errno;

	file->inode = st.stx_ino;
	file->birth_ns = 0;
	if (st.stx_mask & STATX_BTIME)
		file->birth_ns =
			st.stx_btime.tv_sec * NS_PER_S + st.stx_btime.tv_nsec;
	return 0;
}

/* ---- reading ---- */

/*
 * On overlayfs, all containers of an image share the inode of its file. Opening that for writing
 * makes it the copy that it is.
 */
static int open_file(void)
{
	int fd = open(SIDE_FILE, O_RDWR | O_CLOEXEC);

	if (fd < 0 && (errno == EACCES || errno == EPERM || errno == EROFS))
		fd = open(SIDE_FILE, O_RDONLY | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

/*
 * Fill @stored with the content of the file, and @actual with its inode number and birth time.
 * Return 0, -ENOENT if the host has no side file, or an error of sidefile_parse() or of a read.
 */
static int read_file(uint64_t host_id, struct sidefile *stored,
		     struct sidefile *actual)
{
	char text[SIDEFILE_BYTES_MAX + 1];
	int fd = open_file();
	ssize_t len;
	int err;

	if (fd < 0)
		return fd;
	len = read(fd, text, SIDEFILE_BYTES_MAX);
	err = len < 0 ? -errno : identify(fd, actual);
	close(fd);
	if (err)
		return err;

	text[len] = 0;
	err = sidefile_parse(text, len, stored);
	if (err)
		return err;
	return stored->host_id == host_id ? 0 : -ENOENT;
}

static enum origin_kind compare(const struct sidefile *stored,
				const struct sidefile *actual)
{
	/* Inode numbers are reused at once. A newer kernel may begin to tell birth times. */
	bool has_births = stored->birth_ns && actual->birth_ns;
	bool has_firmware = stored->machine.firmware &&
			    actual->machine.firmware;

	if (stored->inode != actual->inode)
		return ORIGIN_COPY;
	if (has_births && stored->birth_ns != actual->birth_ns)
		return ORIGIN_COPY;

	if (has_firmware &&
	    stored->machine.firmware != actual->machine.firmware)
		return ORIGIN_OTHER_MACHINE;
	if (has_firmware ||
	    machine_has_same_name(&stored->machine, &actual->machine))
		return ORIGIN_HERE;
	return ORIGIN_OTHER_NAME;
}

/* Like side_judge(), but also fill @stored, with zeros unless the host has an intact file. */
static int examine(uint64_t host_id, struct sidefile *stored,
		   struct origin *origin)
{
	struct sidefile actual = { .machine = machine_read() };
	int err = read_file(host_id, stored, &actual);

	*origin = (struct origin){ .kind = ORIGIN_UNBOUND };
	if (err == -EBADMSG)
		origin->kind = ORIGIN_DAMAGED;
	if (err) {
		*stored = (struct sidefile){};
		return err == -ENOENT || err == -EBADMSG ? 0 : err;
	}

	origin->kind = compare(stored, &actual);
	origin->renamed =
		!machine_has_same_name(&stored->machine, &actual.machine);
	strcpy(origin->name, stored->machine.name);

	/* Each copy of a founder could found a cluster of its own. */
	if (origin->kind != ORIGIN_HERE)
		stored->facts.founder = false;
	return 0;
}

int side_judge(uint64_t host_id, struct origin *origin)
{
	struct sidefile stored;

	return examine(host_id, &stored, origin);
}

int side_read(uint64_t host_id, struct side_facts *facts)
{
	struct sidefile stored;
	struct origin origin;
	int err = examine(host_id, &stored, &origin);

	*facts = stored.facts;
	return err;
}

/* ---- writing ---- */

/* Replace the file by @file, which gets the present marks of the machine and of the new inode. */
static int rebind_file(uint64_t host_id, struct sidefile *file)
{
	uint64_t last_firmware = file->machine.firmware;
	char text[SIDEFILE_BYTES_MAX];
	struct draft draft;
	int err;

	/* A boot that hides the firmware id must not blind the later ones. */
	file->host_id = host_id;
	file->machine = machine_read();
	if (!file->machine.firmware)
		file->machine.firmware = last_firmware;

	err = state_draft_open(&draft, SIDE_FILE);
	if (err)
		return err;

	err = identify(draft.fd, file);
	if (err) {
		draft_discard(&draft);
		return err;
	}
	return state_draft_commit(&draft, sidefile_format(file, text));
}

int side_bind(uint64_t host_id)
{
	struct sidefile file;
	struct origin origin;
	int err = examine(host_id, &file, &origin);

	return err ? err : rebind_file(host_id, &file);
}

int side_write(uint64_t host_id, const struct side_facts *facts)
{
	char text[SIDEFILE_BYTES_MAX];
	struct sidefile file;
	struct origin origin;
	int err = examine(host_id, &file, &origin);

	if (err)
		return err;

	file.facts = *facts;
	if (!file.host_id)
		return rebind_file(host_id, &file);
	return state_overwrite(SIDE_FILE, sidefile_format(&file, text));
}
