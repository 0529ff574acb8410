// SPDX-License-Identifier: GPL-2.0
/*
 * A new address is not a new node. A peer whose address changes is moved, and not
 * deleted and added, so that a first formation never needs fewer hosts meanwhile.
 */
#include "config/moves.h"
#include "resolve.h"

/* Return the peer of the kernel that @addr stands for, if its address may differ. */
static struct endpoint *find_same_node(struct conf *conf,
				       const struct inaddr *addr)
{
	struct endpoint *p = endpoint_named(&conf->peers, addr, true);

	if (p || endpoint_find(&conf->peers, addr, true))
		return p;

	/* The file follows a node to its new port, or follows this host. */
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
