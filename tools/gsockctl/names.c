// SPDX-License-Identifier: GPL-2.0
/*
 * Cache of member names. The kernel knows the host and label of a member only
 * while the member is in the view or has just left it. Both are therefore
 * fetched when the member joins, and cached until it has left.
 *
 * All members of a group read the same views, so a member has the same name on
 * all nodes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "names.h"
#include "args.h"

static int by_address(const void *a, const void *b)
{
	const struct name *x = a, *y = b;

	if (x->node != y->node)
		return x->node < y->node ? -1 : 1;
	if (x->inc != y->inc)
		return x->inc < y->inc ? -1 : 1;
	if (x->port != y->port)
		return x->port < y->port ? -1 : 1;
	return 0;
}

static int by_host(const void *a, const void *b)
{
	const struct name *x = a, *y = b;
	int c = strcmp(x->host, y->host);

	return c ? c : by_address(a, b);
}

static struct name *find(const struct names *names, const struct name *key)
{
	if (!names->n)
		return NULL;
	return bsearch(key, names->name, names->n, sizeof(*key), by_address);
}

/* Fetch the host and label. They stay empty if the kernel does not know the member. */
static void fetch_identity(const struct names *names, struct name *name)
{
	struct group_member m = { .node = name->node,
				  .port = name->port,
				  .inc = name->inc };
	struct group_identity id;
	struct sockaddr_group addr;

	if (gsock_member_addr(names->fd, &m, &addr) ||
	    gsock_get_identity(names->fd, &addr, &id, sizeof(id)))
		return;
	memcpy(name->host, id.host, sizeof(name->host));
	memcpy(name->label, id.label, sizeof(name->label));
}

/*
 * Return true if @host can only be read as a host name. A host may have any
 * name, including one that looks like a node id or like another member.
 */
static bool is_plain(const char *host)
{
	static const char digits[] = "0123456789";

	return host[strspn(host, digits)] &&
	       !host[strspn(host, "abcdefghijklmnopqrstuvwxyz"
				  "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				  "0123456789.-_")];
}

/* Mark the names whose host does not identify a single node, and sort by address. */
static void mark_ambiguous(struct name *name, size_t n)
{
	size_t i, from, to;

	if (!n)
		return;

	/* Sorted by host, the members from @from to before @to share a host name. */
	qsort(name, n, sizeof(*name), by_host);
	for (from = 0; from < n; from = to) {
		bool ambiguous = !is_plain(name[from].host);

		for (to = from; to < n; to++) {
			if (strcmp(name[to].host, name[from].host))
				break;
			if (name[to].node != name[from].node)
				ambiguous = true;
		}
		for (i = from; i < to; i++)
			name[i].ambiguous = ambiguous;
	}

	qsort(name, n, sizeof(*name), by_address);
}

static void fill_name(const struct names *names, const struct group_member *m,
		      struct name *to)
{
	const struct name *cached;

	memset(to, 0, sizeof(*to));
	to->node = m->node;
	to->port = m->port;
	to->inc = m->inc;

	cached = find(names, to);
	if (cached)
		*to = *cached;
	/* The host name is unknown until a heartbeat of that node has arrived. */
	if (!*to->host)
		fetch_identity(names, to);
}

void names_replace(struct names *names, struct name *name, size_t n)
{
	mark_ambiguous(name, n);

	free(names->name);
	names->name = name;
	names->n = n;
	memset(&names->other, 0, sizeof(names->other));
}

void names_update(struct names *names, const struct gsock_rx *rx)
{
	unsigned int i, n, n_left;
	const struct group_member *m = gsock_rx_members(rx, &n);
	const struct group_member *left = gsock_rx_left(rx, &n_left);
	struct name *name = check_alloc(calloc(n + n_left + 1, sizeof(*name)));

	for (i = 0; i < n; i++)
		fill_name(names, &m[i], &name[i]);
	for (i = 0; i < n_left; i++)
		fill_name(names, &left[i], &name[n + i]);
	names_replace(names, name, n + n_left);
}

void names_free(struct names *names)
{
	free(names->name);
	names->name = NULL;
	names->n = 0;
}

/* Return true if a member in @names has the host name of @name, but another node. */
static bool host_is_shared(const struct names *names, const struct name *name)
{
	for (size_t i = 0; i < names->n; i++)
		if (names->name[i].node != name->node &&
		    !strcmp(names->name[i].host, name->host))
			return true;
	return false;
}

const struct name *names_lookup(struct names *names, uint32_t node,
				uint64_t inc, uint32_t port)
{
	struct name key = { .node = node, .port = port, .inc = inc };
	const struct name *name = find(names, &key);

	if (name)
		return name;

	/* The sender is a client, which views do not list. Only the last one is cached. */
	if (names->other.node && !by_address(&names->other, &key))
		return &names->other;

	fetch_identity(names, &key);
	key.ambiguous = !is_plain(key.host) || host_is_shared(names, &key);
	names->other = key;
	return &names->other;
}

const char *name_text(const struct name *name, char *buf)
{
	char node[16] = "";

	if (!*name->host)
		snprintf(node, sizeof(node), "%u", name->node);
	else if (name->ambiguous)
		snprintf(node, sizeof(node), "#%u", name->node);
	snprintf(buf, NAME_TEXT_MAX, "%s%s%s%s/%u", name->label,
		 *name->label ? "@" : "", name->host, node, name->port);
	return buf;
}
