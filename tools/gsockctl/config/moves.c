// SPDX-License-Identifier: GPL-2.0
/*
 * A new address is not a new node. A peer whose address changes is moved, and not
 * deleted and added, so the expected votes stay the same and no quorum is needed.
 *
 * A substitute is an address of this host that replaces a bearer's lost one. The peers
 * follow it by themselves ("Rules of migration" in protocol.rst). The bearer keeps its
 * configured name or address as its name, so "save" prints that, and the bearer returns
 * there when it can.
 */
#include <string.h>
#include "config/moves.h"
#include "resolve.h"

/* ---- peers ---- */

/* Return the peer of the kernel that @addr stands for, if its address may differ. */
static struct endpoint *find_same_node(struct conf *conf,
				       const struct inaddr *addr)
{
	struct endpoint *p = endpoint_named(&conf->peers, addr, true);

	if (p || endpoint_find(&conf->peers, addr, true))
		return p;

	/* The file follows a node that has proved its move, or follows this host. */
	for_each_endpoint(p, &conf->peers) {
		if (p->state != ENDPOINT_DELETED)
			continue;
		if (same_addr(&p->moved, addr))
			return p;
		if (p->self && local_has(NULL, addr) &&
		    !local_has(NULL, &p->addr))
			return p;
	}
	return NULL;
}

static void set_addr(struct conf *conf, struct endpoint *peer,
		     const struct inaddr *addr)
{
	struct endpoint *entry =
		endpoint_named(&conf->recorded, &peer->addr, false);

	if (entry && !entry->bearer)
		copy_ip(&entry->addr, addr);
	copy_ip(&peer->addr, addr);
	peer->addr.port = addr->port;
}

void conf_move_peer(struct conf *conf, const struct inaddr *addr)
{
	struct endpoint *peer = find_same_node(conf, addr), *other;

	if (!peer || same_addr(&peer->addr, addr) ||
	    endpoint_find(&conf->peers, addr, false) ||
	    conf->n_moves == PEERS_MAX)
		return;

	conf->moves[conf->n_moves++] = (struct move){
		.from = peer->addr,
		.to = *addr,
		.node_id = peer->expected_id,
	};

	/* As in the kernel, a peer that has the new address gets the old one. */
	other = endpoint_find(&conf->peers, addr, true);
	if (other)
		set_addr(conf, other, &peer->addr);
	set_addr(conf, peer, addr);
}

/* ---- this host ---- */

static bool source_for_peer(const struct conf *conf,
			    const struct endpoint *peer, struct inaddr *found)
{
	const struct inaddr *at = endpoint_present_addr(peer);

	if (peer->self || peer->node == conf->own_node || is_placeholder(at))
		return false;
	return local_source(at, found);
}

bool conf_find_substitute(const struct conf *conf, const char *dev,
			  struct inaddr *found)
{
	const struct endpoint *p;

	if (*dev)
		return local_first(dev, found);

	for_each_endpoint(p, &conf->peers)
		if (source_for_peer(conf, p, found))
			return true;
	return local_first(NULL, found);
}

/*
 * Return true if this host has run with @bearer. An address that it never had is a
 * mistake, as in a file that was copied from another host.
 */
static bool was_in_use(struct conf *conf, const struct endpoint *bearer)
{
	char ip[INET6_ADDRSTRLEN];
	struct inaddr configured = bearer->addr;

	strcpy(configured.name, inaddr_host_text(&bearer->addr, ip));
	return bearer->state == ENDPOINT_KEPT ||
	       endpoint_named(&conf->bearers, &configured, true) ||
	       stored_find(&conf->stored, bearer);
}

/* Replace the bearer @lost by one that has the address @addr. */
static int substitute(const struct cmd *cmd, struct conf *conf,
		      struct endpoint *lost, const struct inaddr *addr)
{
	const struct endpoint *own =
		endpoint_find(&conf->peers, &lost->addr, false);
	struct endpoint new = *lost;
	char ip[INET6_ADDRSTRLEN];

	/* The peer with the lost address must not turn into another node. */
	if (own && !conf->own_node)
		conf->own_node = own->node;
	conf->substituted = true;

	strcpy(new.addr.name, inaddr_host_text(&lost->addr, ip));
	copy_ip(&new.addr, addr);
	new.state = ENDPOINT_NEW;
	if (lost->state == ENDPOINT_NEW)
		endpoint_remove(&conf->bearers, lost);
	else
		lost->state = ENDPOINT_DELETED;
	return conf_add_bearer(cmd, conf, &new);
}

/* A peer may have moved to the other IP version, in which "self" then needs a bearer. */
static int add_other_family(const struct cmd *cmd, struct conf *conf,
			    struct endpoint new)
{
	const struct endpoint *p;

	for_each_live_endpoint(p, &conf->peers) {
		if (conf_has_bearer_of_family(
			    conf, endpoint_present_addr(p)->family) ||
		    !source_for_peer(conf, p, &new.addr))
			continue;
		new.state = ENDPOINT_NEW;
		return conf_add_bearer(cmd, conf, &new);
	}
	return 0;
}

int conf_substitute_bearers(const struct cmd *cmd, struct conf *conf)
{
	bool keyed = conf->keys.to.used != GSOCK_KEY_NONE;
	struct endpoint *p, *first = NULL;
	bool any_present = false;
	struct inaddr addr = {};
	int ret;

	if (!conf_is_restore(conf))
		return 0;

	for_each_live_endpoint(p, &conf->bearers) {
		if (!first)
			first = p;
		if (p->ready || !local_lacks(&p->addr))
			any_present = true;
	}
	if (!first || !was_in_use(conf, first))
		return 0;

	/* Without a key, the peers can follow only a name. */
	if (!any_present && (keyed || *first->addr.name) &&
	    conf_find_substitute(conf, first->opts.dev, &addr)) {
		ret = substitute(cmd, conf, first, &addr);
		if (ret)
			return ret;
	}

	first = endpoint_named(&conf->bearers,
			       &(struct inaddr){ .name = NAME_SELF }, false);
	return first ? add_other_family(cmd, conf, *first) : 0;
}
