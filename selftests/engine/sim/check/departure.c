// SPDX-License-Identifier: GPL-2.0
/*
 * The property "departure": a member receives nothing from a client after
 * GPE_ACT_CLIENT_LEFT, and gets that action for every client that it has heard from,
 * unless the client is still connected or the member has rejoined.
 */
#include "sim.h"

/* A client that a member has heard from, or whose departure was reported. */
struct sim_client {
	struct gpe_addr addr;
	bool left;
};

static struct sim_client *client_of(struct sim_sock *s,
				    const struct gpe_addr *addr)
{
	u32 i;

	for (i = 0; i < s->n_clients; i++)
		if (gpe_addr_equal(&s->clients[i].addr, addr))
			return &s->clients[i];
	s->clients = sim_grow(s->clients, s->n_clients++, sizeof(*s->clients));
	s->clients[i] = (struct sim_client){ .addr = *addr };
	return &s->clients[i];
}

static void violation(const struct sim_sock *s, const char *what,
		      const struct gpe_addr *addr)
{
	S.at_group = s->group + 1;
	sim_violation("departure", "n%u-%u %s client %u:%u", s->node->index + 1,
		      s->base.port, what, addr->node, addr->port);
}

static bool is_reading_member(const struct sim_sock *s)
{
	return s->base.attached && !s->base.closed && !s->base.client;
}

void departure_message(struct sim_sock *s, const struct gpe_msg_info *info)
{
	if (info->client && !s->base.client &&
	    client_of(s, &info->sender)->left)
		violation(s, "gets a message of the departed", &info->sender);
}

void departure_report(struct sim_node *n, const struct gpe_act *act)
{
	struct sim_client *client;
	struct sim_sock *s;

	for (s = n->sock; s < n->sock + S.n_socks; s++) {
		if (!is_reading_member(s) || s->base.group != act->client.host)
			continue;
		client = client_of(s, &act->client.addr);
		if (client->left)
			violation(s, "is told twice about", &client->addr);
		client->left = true;
	}
}

void departure_forget(struct sim_sock *s)
{
	free(s->clients);
	s->clients = NULL;
	s->n_clients = 0;
}

static bool is_connected(const struct sim_sock *s, const struct gpe_addr *addr)
{
	struct gpe_group_info info;
	u32 i;

	if (gpe_group_find(s->node->host.engine, s->base.group->name, &info))
		return false;
	for (i = 0; i < info.view->n_clients; i++)
		if (gpe_addr_equal(&gpe_clients(info.view)[i].addr, addr))
			return true;
	return false;
}

void departure_quiescent(const struct sim_node *n)
{
	const struct sim_client *c;
	const struct sim_sock *s;
	u32 i;

	for (s = n->sock; s < n->sock + S.n_socks; s++) {
		for (i = 0; is_reading_member(s) && i < s->n_clients; i++) {
			c = &s->clients[i];
			if (c->left == is_connected(s, &c->addr))
				violation(s, "is misinformed about", &c->addr);
		}
	}
}
