// SPDX-License-Identifier: GPL-2.0
/*
 * file_reader PATH: map a copy of a shared file, knowing only "READING A COPY" in gsock-file(1).
 *
 * At each change, print "current" or "stale", the version, and the byte that fills the file.
 * The tests write uniform contents, so "mixed" in place of that byte reveals half a change.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

/* No event tells that the copy has become stale. */
#define INTERVAL_MS 100

static const struct {
	_Atomic uint64_t sequence, version, replaced, size, current_until;
} *status;
static int status_fd;

static char *data;
static size_t size;

static bool is_current(void)
{
	struct flock lock = { .l_type = F_WRLCK };
	struct timespec now;

	if (fcntl(status_fd, F_OFD_GETLK, &lock) || lock.l_type == F_UNLCK)
		return false;
	clock_gettime(CLOCK_BOOTTIME, &now);
	return now.tv_sec * 1000ULL + now.tv_nsec / 1000000 < status->current_until;
}

static void map_again(const char *path)
{
	int fd = open(path, O_RDONLY);

	if (fd < 0)
		err(1, "%s", path);
	if (size)
		munmap(data, size);
	size = lseek(fd, 0, SEEK_END);
	if (size)
		data = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);
	if (data == MAP_FAILED)
		err(1, "mmap");
	close(fd);
}

/* Describe the contents in @text. Return false if a change has interfered. */
static bool read_copy(const char *path, char text[64])
{
	static uint64_t replaced;
	uint64_t sequence = status->sequence;
	uint64_t version = status->version;
	char contents[64];

	if (sequence % 2)
		return false;
	if (replaced != status->replaced) {
		replaced = status->replaced;
		map_again(path);
	}

	if (!size)
		sprintf(contents, "%" PRIu64 " empty", version);
	else if (memcmp(data, data + 1, size - 1))
		sprintf(contents, "%" PRIu64 " mixed", version);
	else
		sprintf(contents, "%" PRIu64 " %c", version, *data);

	atomic_thread_fence(memory_order_acquire);
	if (status->sequence != sequence)
		return false;
	strcpy(text, contents);
	return true;
}

int main(int argc, char **argv)
{
	struct pollfd changes = { .fd = inotify_init1(IN_NONBLOCK), .events = POLLIN };
	char path[PATH_MAX], text[64] = "", line[80], printed[80] = "";
	bool announced = true;
	char events[4096];

	if (argc != 2)
		errx(2, "usage: file_reader PATH");
	snprintf(path, sizeof(path), "%s.gsock/status", argv[1]);
	status_fd = open(path, O_RDONLY);
	status = mmap(NULL, sizeof(*status), PROT_READ, MAP_SHARED, status_fd, 0);
	if (status == MAP_FAILED || inotify_add_watch(changes.fd, path, IN_ATTRIB) < 0)
		err(1, "%s", path);
	setlinebuf(stdout);

	for (;;) {
		if (announced)
			announced = !read_copy(argv[1], text);
		sprintf(line, "%s %s", is_current() ? "current" : "stale", text);
		if (strcmp(line, printed))
			puts(line);
		strcpy(printed, line);

		poll(&changes, 1, INTERVAL_MS);
		if (read(changes.fd, events, sizeof(events)) > 0)
			announced = true;
	}
}
