// SPDX-License-Identifier: LGPL-2.1-or-later
/* Linux lacks the SOCK_CLOFORK of POSIX, so a fork handler closes a list of sockets. */
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/queue.h>
#include <unistd.h>
#include <gsock.h>
#include "port/clofork.h"

struct clofork_fd {
	LIST_ENTRY(clofork_fd) link;
	int fd;
};

/*
 * The lock protects the list. It is also held while a listed socket is opened or
 * closed, and during fork(), so the list of a child matches its descriptors.
 */
static pthread_mutex_t fds_lock = PTHREAD_MUTEX_INITIALIZER;
static LIST_HEAD(, clofork_fd) fds;

static pthread_once_t handlers_once = PTHREAD_ONCE_INIT;
static int handlers_error;

static void lock_fds(void)
{
	pthread_mutex_lock(&fds_lock);
}

static void unlock_fds(void)
{
	pthread_mutex_unlock(&fds_lock);
}

static void close_in_child(void)
{
	struct clofork_fd *entry, *next;

	for (entry = LIST_FIRST(&fds); entry; entry = next) {
		next = LIST_NEXT(entry, link);
		close(entry->fd);
		free(entry);
	}
	LIST_INIT(&fds);
	unlock_fds();
}

static void install_handlers(void)
{
	handlers_error = -pthread_atfork(lock_fds, unlock_fds, close_in_child);
}

int clofork_open(int flags)
{
	struct clofork_fd *entry;
	int fd;

	pthread_once(&handlers_once, install_handlers);
	if (handlers_error)
		return handlers_error;

	entry = malloc(sizeof(*entry));
	if (!entry)
		return -ENOMEM;

	lock_fds();
	fd = gsock_open(flags);
	entry->fd = fd;
	if (fd >= 0)
		LIST_INSERT_HEAD(&fds, entry, link);
	else
		free(entry);
	unlock_fds();
	return fd;
}

void clofork_close(int fd)
{
	struct clofork_fd *entry;

	lock_fds();
	LIST_FOREACH(entry, &fds, link) {
		if (entry->fd == fd) {
			LIST_REMOVE(entry, link);
			free(entry);
			break;
		}
	}
	close(fd);
	unlock_fds();
}
