// SPDX-License-Identifier: GPL-2.0
/*
 * The file has a line "host =NAME ID", and then lines of the form
 *
 *	bearer|peer CONFIGURED PORT ID ADDRESS PORT
 *
 * CONFIGURED is the name or address in the configuration. The file only helps to find
 * nodes, so a missing or damaged one is no error. It counts only under the host name that
 * has written it. Otherwise each copy of a disk would claim the identity of its original.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "config/stored.h"
#include "output.h"
#include "config/epoch.h"

#define STORED_FILE STATE_DIR "/addresses"

static bool read_entry(FILE *f, struct endpoint *p)
{
	char kind[8], ip[48];

	*p = (struct endpoint){};
	if (fscanf(f, "%7s %253s %hu %u %47s %hu", kind, p->addr.name,
		   &p->addr.port, &p->seen_id, ip, &p->moved.port) != 6)
		return false;

	p->bearer = !strcmp(kind, "bearer");
	p->moved.family = strchr(ip, ':') ? AF_INET6 : AF_INET;
	return inet_pton(p->moved.family, ip, p->moved.bytes) == 1;
}

void stored_read(struct stored *stored)
{
	char own[HOST_NAME_MAX + 1] = "", host[HOST_NAME_MAX + 2];
	struct endpoints *all = &stored->endpoints;
	FILE *f = fopen(STORED_FILE, "re");
	uint32_t id;

	stored->id = 0;
	all->n = 0;
	if (!f)
		return;

	gethostname(own, sizeof(own));
	if (fscanf(f, "host %65s %u", host, &id) == 2 && !strcmp(host + 1, own))
		stored->id = id;
	while (stored->id && all->n < ENDPOINTS_MAX &&
	       read_entry(f, &all->at[all->n]))
		all->n++;
	fclose(f);
}

const struct endpoint *stored_find(const struct stored *stored,
				   const struct endpoint *endpoint)
{
	char ip[INET6_ADDRSTRLEN];
	const char *text = inaddr_host_text(&endpoint->addr, ip);
	const struct endpoint *p;

	for_each_endpoint(p, &stored->endpoints)
		if (p->bearer == endpoint->bearer &&
		    p->addr.port == endpoint->addr.port &&
		    !strcmp(p->addr.name, text))
			return p;
	return NULL;
}

static void print_entry(FILE *f, const struct stored *old,
			const struct endpoint *p)
{
	const struct endpoint *known = stored_find(old, p);
	char text[INET6_ADDRSTRLEN], ip[INET6_ADDRSTRLEN];
	const struct inaddr *at;

	if (!known || p->seen_id || p->bearer)
		known = p;
	at = endpoint_present_addr(known);

	inet_ntop(at->family, at->bytes, ip, sizeof(ip));
	fprintf(f, "%s %s %u %u %s %u\n", p->bearer ? "bearer" : "peer",
		inaddr_host_text(&p->addr, text), p->addr.port, known->seen_id,
		ip, at->port);
}

static bool file_has(const char *text)
{
	FILE *f = fopen(STORED_FILE, "re");
	char *old = NULL;
	size_t size;
	bool same;

	if (!f)
		return false;
	same = getdelim(&old, &size, '\0', f) > 0 && !strcmp(old, text);
	free(old);
	fclose(f);
	return same;
}

int stored_write(const struct cmd *cmd, const struct stored *old, uint32_t id,
		 const struct endpoints *bearers, const struct endpoints *peers)
{
	char host[HOST_NAME_MAX + 1] = "", *text = NULL;
	const struct endpoint *p;
	size_t size;
	FILE *f = check_alloc(open_memstream(&text, &size));
	int ret;

	gethostname(host, sizeof(host));
	fprintf(f, "host =%s %u\n", host, id);
	for_each_endpoint(p, bearers)
		print_entry(f, old, p);
	for_each_endpoint(p, peers)
		print_entry(f, old, p);
	check_alloc(fclose(f) ? NULL : text);

	ret = file_has(text) ? 0 : state_store(cmd, STORED_FILE, text);
	free(text);
	return ret;
}
