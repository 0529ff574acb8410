// SPDX-License-Identifier: GPL-2.0
/* Lists of bearers and peers, each with a pending change. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include "endpoint.h"
#include "resolve.h"

bool same_options(const struct endpoint *a, const struct endpoint *b)
{
	return a->opts.discover == b->opts.discover &&
	       !strcmp(a->opts.dev, b->opts.dev);
}

bool is_self(const struct inaddr *addr)
{
	return !strcmp(addr->name, NAME_SELF);
}

bool same_name(const struct inaddr *a, const struct inaddr *b)
{
	if (!*a->name || strcmp(a->name, b->name))
		return false;
	return a->port == b->port || is_self(a);
}

static bool is_deleted(const struct endpoint *endpoint)
{
	return endpoint->state == ENDPOINT_DELETED;
}

struct endpoint *endpoint_find(struct endpoints *all, const struct inaddr *addr,
			       bool deleted)
{
	struct endpoint *p;

	for_each_endpoint(p, all)
		if (is_deleted(p) == deleted && same_addr(&p->addr, addr))
			return p;
	return NULL;
}

struct endpoint *endpoint_named(struct endpoints *all,
				const struct inaddr *addr, bool deleted)
{
	struct endpoint *p;

	for_each_endpoint(p, all)
		if (is_deleted(p) == deleted && same_name(&p->addr, addr))
			return p;
	return NULL;
}

int endpoint_count(const struct endpoints *all, enum endpoint_state state)
{
	const struct endpoint *p;
	int n = 0;

	for_each_endpoint(p, all)
		if (p->state == state)
			n++;
	return n;
}

int endpoint_count_live(const struct endpoints *all)
{
	return all->n - endpoint_count(all, ENDPOINT_DELETED);
}

void endpoint_remove(struct endpoints *all, struct endpoint *endpoint)
{
	size_t later = all->at + all->n - (endpoint + 1);

	memmove(endpoint, endpoint + 1, later * sizeof(*endpoint));
	all->n--;
}

const char *inaddr_host_text(const struct inaddr *addr, char *buf)
{
	if (*addr->name)
		return addr->name;
	return inet_ntop(addr->family, addr->bytes, buf, INET6_ADDRSTRLEN);
}

const char *inaddr_text(const struct inaddr *addr, char *buf)
{
	inet_ntop(addr->family, addr->bytes, buf, INET6_ADDRSTRLEN);
	if (addr->port != GSOCK_PORT_DEFAULT)
		sprintf(buf + strlen(buf), " port %u", addr->port);
	return buf;
}
