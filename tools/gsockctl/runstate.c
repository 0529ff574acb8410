// SPDX-License-Identifier: GPL-2.0
/*
 * The run state is a file for each network namespace, with lines of the form
 *
 *	peer|bearer|late ADDRESS PORT =NAME =DEVICE DISCOVER
 *
 * /etc/gsock.conf cannot take its place: that file may have been edited since.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include "output.h"
#include "replace.h"
#include "runstate.h"
#include "resolve.h"

#define RUN_PATH_MAX 64

static const char *run_path(const char *suffix, char *buf)
{
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	uint64_t cookie = 0;

	getsockopt(fd, SOL_SOCKET, SO_NETNS_COOKIE, &cookie,
		   &(socklen_t){ sizeof(cookie) });
	close(fd);
	snprintf(buf, RUN_PATH_MAX, RUN_DIR "/%" PRIu64 "%s", cookie, suffix);
	return buf;
}

static bool read_entry(FILE *f, struct endpoint *p)
{
	char kind[8], ip[48], name[ADDR_NAME_MAX + 1], dev[IF_NAMESIZE + 1];
	unsigned int port, discover;

	*p = (struct endpoint){};
	if (fscanf(f, "%7s %47s %u %254s %16s %u", kind, ip, &port, name, dev,
		   &discover) != 6)
		return false;
	if (parse_addr(ip, &p->addr))
		return false;

	p->bearer = strcmp(kind, "peer");
	p->late = !strcmp(kind, "late");
	p->addr.port = port;
	/* These two fields begin with '=', so that they are never empty. */
	strcpy(p->addr.name, name + 1);
	strcpy(p->opts.dev, dev + 1);
	p->opts.discover = discover;
	return true;
}

void runstate_read(struct endpoints *entries)
{
	char path[RUN_PATH_MAX];
	FILE *f = fopen(run_path("", path), "re");

	entries->n = 0;
	if (!f)
		return;

	while (entries->n < ENDPOINTS_MAX &&
	       read_entry(f, &entries->at[entries->n]))
		entries->n++;
	fclose(f);
}

static void write_entry(FILE *f, const struct endpoint *p)
{
	const char *kind = p->bearer ? "bearer" : "peer";
	char ip[INET6_ADDRSTRLEN];

	inet_ntop(p->addr.family, p->addr.bytes, ip, sizeof(ip));
	fprintf(f, "%s %s %u =%s =%s %d\n", p->late ? "late" : kind, ip,
		p->addr.port, p->addr.name, p->opts.dev, p->opts.discover);
}

/* Return true if @all, which may be NULL, has anything that the kernel does not know. */
static bool needs_file(const struct endpoints *all)
{
	const struct endpoint *p;

	if (!all)
		return false;
	for_each_live_endpoint(p, all)
		if (*p->addr.name || p->late)
			return true;
	return false;
}

/* Any user may inspect the node, whatever the umask of the writer is. */
#define PUBLIC_UMASK 022

void runstate_make_dir(void)
{
	mode_t mask = umask(PUBLIC_UMASK);

	mkdir(RUN_DIR, 0755);
	umask(mask);
}

/* Return the content of the run state, which the caller frees. */
static char *format_entries(const struct endpoints *peers,
			    const struct endpoints *bearers,
			    const struct endpoints *earlier)
{
	const struct endpoint *p;
	char *text;
	size_t len;
	FILE *f = check_alloc(open_memstream(&text, &len));

	for_each_live_endpoint(p, peers)
		write_entry(f, p);
	for_each_live_endpoint(p, bearers)
		write_entry(f, p);
	if (earlier) {
		for_each_endpoint(p, earlier)
			if (p->late)
				write_entry(f, p);
	}
	return check_alloc(fclose(f) ? NULL : text);
}

void runstate_write(const struct endpoints *peers,
		    const struct endpoints *bearers,
		    const struct endpoints *earlier)
{
	char path[RUN_PATH_MAX];
	char *text;
	int err;

	run_path("", path);
	if (!needs_file(peers) && !needs_file(bearers) &&
	    !needs_file(earlier)) {
		unlink(path);
		return;
	}

	runstate_make_dir();
	text = format_entries(peers, bearers, earlier);
	err = replace_file(path, DEFFILEMODE & ~PUBLIC_UMASK, text,
			   strlen(text), 0);
	free(text);

	if (err)
		fprintf(stderr,
			"gsockctl: warning: %s: %s: save will print addresses "
			"instead of names, and nothing is retried\n",
			path, strerror(-err));
}

void runstate_set_yielding(bool yielding)
{
	char path[RUN_PATH_MAX];

	run_path(".yielding", path);
	if (yielding)
		mknod(path, S_IFREG | 0600, 0);
	else
		unlink(path);
}

bool runstate_is_yielding(void)
{
	char path[RUN_PATH_MAX];

	return !access(run_path(".yielding", path), F_OK);
}

static int lock_file(const char *suffix)
{
	char path[RUN_PATH_MAX];
	int fd;

	runstate_make_dir();
	fd = open(run_path(suffix, path), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd >= 0)
		flock(fd, LOCK_EX);
	return fd;
}

int runstate_lock(void)
{
	return lock_file(".lock");
}

int runstate_lock_host(void)
{
	return lock_file(".host.lock");
}

void runstate_unlock(int lock)
{
	if (lock >= 0)
		close(lock);
}

/* Return the name of the peer at @addr or, if that is NULL, of the node @id. */
static const char *find_name(const struct inaddr *addr, uint32_t id)
{
	static struct endpoints all;
	const struct endpoint *p;

	runstate_read(&all);
	for_each_endpoint(p, &all) {
		bool matches = addr ? same_addr(&p->addr, addr) :
				      derive_node_id(&p->addr) == id;

		if (matches && !p->bearer)
			return p->addr.name;
	}
	return "";
}

const char *runstate_peer_name(const struct gsock_rec *peer)
{
	struct inaddr addr;

	return rec_addr(peer, &addr) ? find_name(&addr, 0) : "";
}

const char *runstate_node_name(uint32_t id)
{
	return find_name(NULL, id);
}
