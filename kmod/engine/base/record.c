// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Lookups in a cluster record, and the two steps of a change: from a record to the joint
 * record, and from that to the final one. cluster/reconfig.c decides when they are taken.
 */
#include "base/record.h"

bool gpe_same_host(const struct gpe_host *a, const struct gpe_host *b)
{
	if (a->disk || b->disk)
		return a->disk == b->disk;
	if (a->node || b->node)
		return a->node == b->node;
	return !memcmp(a->name, b->name, sizeof(a->name));
}

u16 gpe_record_find(const struct gpe_record *rec, u64 disk, u32 node,
		    const char *name)
{
	u16 i, by_name = GPE_NO_HOST;

	for (i = 0; rec && i < rec->n; i++) {
		const struct gpe_host *host = &rec->host[i];

		if (host->disk != disk)
			continue;

		/* A node id is more specific than a name, which namespaces may share. */
		if (disk || host->node == node)
			return i;
		if (!host->node && !strcmp(host->name, name))
			by_name = i;
	}
	return by_name;
}

/*
 * The new configuration admits nobody. Until half of the votes have stored the joint
 * record, a formation may know nothing of an added host, and would not wait for its
 * lease or its locks.
 */
bool gpe_record_admits(const struct gpe_record *rec, u16 host)
{
	if (rec->params[GPE_OLD].open)
		return true;
	return host != GPE_NO_HOST && rec->host[host].listed[GPE_OLD];
}

u32 gpe_record_votes(const struct gpe_record *rec, enum gpe_side side)
{
	u32 i, votes = 0;

	for (i = 0; i < rec->n; i++)
		votes += rec->host[i].votes[side];
	return votes;
}

bool gpe_record_covered(const struct gpe_record *rec,
			const struct gpe_hosts *hosts)
{
	u32 i;

	for (i = 0; i < rec->n; i++)
		if (!test_bit(i, hosts->map))
			return false;
	return true;
}

bool gpe_side_majority(const struct gpe_record *rec, enum gpe_side side,
		       const struct gpe_hosts *hosts)
{
	u32 i, votes = 0;

	for (i = 0; i < rec->n; i++)
		if (test_bit(i, hosts->map))
			votes += rec->host[i].votes[side];
	return 2 * votes > gpe_record_votes(rec, side);
}

bool gpe_record_majority(const struct gpe_record *rec,
			 const struct gpe_hosts *hosts)
{
	return gpe_side_majority(rec, GPE_OLD, hosts) &&
	       gpe_side_majority(rec, GPE_NEW, hosts);
}

static bool gpe_params_equal(const struct gpe_params *a,
			     const struct gpe_params *b)
{
	return a->heartbeat_ms == b->heartbeat_ms &&
	       a->detect_ms == b->detect_ms && a->open == b->open;
}

bool gpe_record_is_joint(const struct gpe_record *rec)
{
	const struct gpe_host *host;

	for (host = rec->host; host < rec->host + rec->n; host++)
		if (host->listed[GPE_OLD] != host->listed[GPE_NEW] ||
		    host->votes[GPE_OLD] != host->votes[GPE_NEW])
			return true;

	return !gpe_params_equal(&rec->params[GPE_OLD], &rec->params[GPE_NEW]);
}

/* Return true if @a and @b, which have as many hosts, agree in one configuration. */
static bool gpe_side_equal(const struct gpe_record *a,
			   const struct gpe_record *b, enum gpe_side side)
{
	u32 i;

	for (i = 0; i < a->n; i++)
		if (!gpe_same_host(&a->host[i], &b->host[i]) ||
		    a->host[i].listed[side] != b->host[i].listed[side] ||
		    a->host[i].votes[side] != b->host[i].votes[side])
			return false;

	return gpe_params_equal(&a->params[side], &b->params[side]);
}

bool gpe_record_equal(const struct gpe_record *a, const struct gpe_record *b)
{
	if (a->id.cluster != b->id.cluster || gpe_record_id_cmp(&a->id, &b->id))
		return false;
	if (a->n != b->n || a->provisional != b->provisional ||
	    a->unlisted_holders != b->unlisted_holders)
		return false;

	return gpe_side_equal(a, b, GPE_OLD) && gpe_side_equal(a, b, GPE_NEW);
}

/* Return a copy of @rec that has room for @extra further hosts, or NULL. */
static struct gpe_record *gpe_record_grow(const struct gpe_record *rec,
					  u32 extra)
{
	struct gpe_record *copy = gpe_alloc(gpe_record_size(rec->n + extra));

	if (copy)
		memcpy(copy, rec, gpe_record_size(rec->n));
	return copy;
}

struct gpe_record *gpe_record_copy(const struct gpe_record *rec)
{
	return gpe_record_grow(rec, 0);
}

struct gpe_record *gpe_record_final(const struct gpe_record *rec)
{
	struct gpe_record *final = gpe_record_copy(rec);
	u32 i;

	if (!final)
		return NULL;

	final->provisional = false;
	final->params[GPE_OLD] = rec->params[GPE_NEW];

	final->n = 0;
	for (i = 0; i < rec->n; i++) {
		struct gpe_host host = rec->host[i];

		if (!host.listed[GPE_NEW])
			continue;

		host.listed[GPE_OLD] = true;
		host.votes[GPE_OLD] = host.votes[GPE_NEW];
		final->host[final->n++] = host;
	}
	return final;
}

/* Enter @host into the new configuration of @joint, which has room for it. */
static void gpe_joint_list(struct gpe_record *joint,
			   const struct gpe_host *host)
{
	struct gpe_host *entry = joint->host;

	while (entry < joint->host + joint->n && !gpe_same_host(entry, host))
		entry++;

	if (entry == joint->host + joint->n) {
		entry->disk = host->disk;
		entry->node = host->node;
		joint->n++;
	}

	memcpy(entry->name, host->name, sizeof(entry->name));
	entry->listed[GPE_NEW] = true;
	entry->votes[GPE_NEW] = host->votes[GPE_NEW];
}

struct gpe_record *gpe_record_joint(const struct gpe_record *from,
				    const struct gpe_record *to)
{
	struct gpe_record *joint = gpe_record_grow(from, to->n);
	u32 i;

	if (!joint)
		return NULL;

	joint->params[GPE_NEW] = to->params[GPE_NEW];
	for (i = 0; i < from->n; i++) {
		joint->host[i].listed[GPE_NEW] = false;
		joint->host[i].votes[GPE_NEW] = 0;
	}
	for (i = 0; i < to->n; i++)
		gpe_joint_list(joint, &to->host[i]);

	/* The flag must be on the disks before the first unlisted node can exist. */
	if (to->params[GPE_NEW].open)
		joint->unlisted_holders = true;
	for (i = 0; i < from->n; i++)
		if (!joint->host[i].listed[GPE_NEW])
			joint->unlisted_holders = true;

	return joint;
}
