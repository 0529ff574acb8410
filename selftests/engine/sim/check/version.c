// SPDX-License-Identifier: GPL-2.0
/*
 * Checks the "Rules of protocol versions" of protocol.rst.
 * All versions have the same format
 * here, so a wrong one does no damage that another checker could see.
 *
 * A ballot may rest on an old heartbeat. So a node counts as permitting every
 * version that it has permitted at any time since its start.
 */
#include "base/node.h"
#include "wire/packet.h"
#include "sim.h"

static struct epoch_version {
	u64 epoch;
	u8 version;
} * epochs;
static u32 n_epochs;

/* For each node, since its start. */
static struct past {
	u8 permitted; /* the highest version that its setting has permitted */
	bool set; /* it has had a setting */
	u8 used; /* the highest version of its epochs */
} past[SIM_NODES];
/* For each node: the highest of the lower ends of its ranges. */
static u8 highest_min[SIM_NODES];

void version_reset(void)
{
	free(epochs);
	epochs = NULL;
	n_epochs = 0;
	memset(past, 0, sizeof(past));
	memset(highest_min, 0, sizeof(highest_min));
}

void version_start(const struct sim_node *n)
{
	past[n->index] = (struct past){};
	highest_min[n->index] = max(highest_min[n->index], n->proto.min);
}

void version_check_packet(const struct sim_node *from, u32 path,
			  const struct gpe_shim_buf *buf)
{
	const struct sim_node *to = &S.node[sim_path_node(path)];
	u8 version = ((const struct gpe_w_clear *)buf->data)->version;
	const struct gpe_w_head *head = (const void *)buf->data;
	u8 type = host_packet_type(buf);
	struct gpe_peer_info peer;

	if (type == GPE_PK_HELLO || type == GPE_PK_CHALLENGE ||
	    type == GPE_PK_RESPONSE) {
		if (version != GPE_VERSION_FIRST)
			sim_violation("version",
				      "node %u negotiates in version %u",
				      from->index, version);
		return;
	}
	if (!gpe_speaks(&S.node[from->index].proto, version))
		sim_violation("version", "node %u sends type %u in version %u",
			      from->index, type, version);
	/* REFUSE has the version of the refused incarnation, not that of the path. */
	if (type == GPE_PK_REFUSE && to->host.engine &&
	    be64_to_cpu(head->dst_inc) != to->host.engine->ctx.inc)
		return;
	/* IP multicast also reaches the nodes outside the epoch. */
	if (head->clear.flags & GPE_CLEAR_MCAST)
		return;
	/* A sender cannot know that its peer has just restarted, or has moved. */
	if (S.migration)
		path = address_find_path(from, address_of(path));
	if (gpe_speaks(&to->proto, version) || !to->host.engine ||
	    gpe_peer_info(from->host.engine, path, &peer) ||
	    peer.inc != to->host.engine->ctx.inc)
		return;
	/* A relayed packet is for the far end, and a restarted relay drops it anyway. */
	if (head->hop == GPE_HOP_FIRST && !peer.in_view)
		return;
	sim_violation("version",
		      "node %u sends type %u in version %u to node %u, which "
		      "speaks %u to %u",
		      from->index, type, version, to->index, to->proto.min,
		      to->proto.max);
}

static u8 version_of(u64 epoch)
{
	u32 i;

	for (i = n_epochs; i; i--)
		if (epochs[i - 1].epoch == epoch)
			return epochs[i - 1].version;
	return 0;
}

/* Return true if a host of @rec outside the mask @in might be locked out above @version. */
static bool absent_matters(const struct gpe_record *rec, struct gpe_set in,
			   u8 version)
{
	const struct sim_node *n;

	for_each_present(n) {
		const struct gpe_host *entry = record_entry(rec, n);

		if (entry && entry->listed[GPE_OLD] &&
		    !gpe_set_has(in, n->index) &&
		    highest_min[n->index] <= version)
			return true;
	}
	return false;
}

/* Check the version of a new epoch, whose predecessor had @before, or 0. */
static void check_choice(const struct gpe_record *rec,
			 const struct gpe_node_info *info, u8 before)
{
	u8 base = before, permitted = U8_MAX, used = 0;
	bool all_set = true;
	struct gpe_set in = GPE_SET_NONE;
	u32 i;

	for (i = 0; i < info->n_nodes; i++) {
		const struct sim_node *n =
			&S.node[sim_index(info->nodes[i].id)];

		if (!n->host.engine ||
		    n->host.engine->ctx.inc != info->nodes[i].inc)
			return;
		if (!gpe_speaks(&n->proto, info->version))
			sim_violation("version",
				      "node %u is in a view of version %u",
				      n->index, info->version);
		gpe_set_add(&in, n->index);
		base = max(base, n->proto.min);
		permitted = min(permitted, past[n->index].permitted);
		all_set &= past[n->index].set;
		used = max(used, past[n->index].used);
	}
	if (info->version <= base)
		return;
	if (info->version > permitted)
		sim_violation("version", "version %u is chosen, but %u is set",
			      info->version, permitted);
	if (all_set || (!before && info->version <= used))
		return;
	if (absent_matters(rec, in, before ?: U8_MAX))
		sim_violation("version",
			      "version %u is chosen by only %u nodes",
			      info->version, gpe_set_count(in));
}

static void check_new_epoch(const struct gpe_record *rec,
			    const struct gpe_node_info *info)
{
	u8 before = version_of(info->prev_epoch);

	if (info->version < before)
		sim_violation("version", "the version falls from %u to %u",
			      before, info->version);
	if (before || !info->prev_epoch)
		check_choice(rec, info, before);
	epochs = sim_grow(epochs, n_epochs, sizeof(*epochs));
	epochs[n_epochs++] =
		(struct epoch_version){ info->epoch, info->version };
}

void version_observe(const struct sim_node *n, const struct gpe_node_info *info)
{
	struct past *p = &past[n->index];

	p->permitted = max_t(u8, p->permitted, n->proto.set ?: n->proto.max);
	p->set |= n->proto.set != 0;
	if (!info->epoch || info->epoch == n->last_epoch ||
	    !info->cfg.clustered || !record_of(n))
		return;
	if (!version_of(info->epoch))
		check_new_epoch(record_of(n), info);
	if (version_of(info->epoch) != info->version)
		sim_violation("version",
			      "epoch %llu has the versions %u and %u",
			      info->epoch, version_of(info->epoch),
			      info->version);
	p->used = max(p->used, info->version);
}

bool version_settled(const struct gpe_node_info *info)
{
	u8 due = U8_MAX;
	bool all_set = true;
	u32 i;

	for (i = 0; i < S.n_nodes; i++) {
		const struct gpe_proto *proto = &S.node[i].proto;

		if (!S.node[i].host.engine)
			continue;
		due = min_t(u8, due, proto->set ?: proto->max);
		all_set &= proto->set != 0;
	}
	return info->version >= due ||
	       (!all_set && sim_alive() < sim_present());
}
