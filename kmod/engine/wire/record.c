// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * Encoding and validation of cluster records. A record may come from the network, from
 * a disk or from the administrator, and gpe_record_ok() checks all three.
 */
#include "wire/record.h"
#include "base/epoch.h"
#include "wire/control.h"

/* The valid ranges of the heartbeat interval and the detection time. */
#define GPE_HEARTBEAT_MIN_NS (10 * GPE_MS)
#define GPE_HEARTBEAT_MAX_NS (10000 * GPE_MS)
#define GPE_DETECT_MIN_HEARTBEATS 3
#define GPE_DETECT_MAX_NS (60000 * GPE_MS)

/* gpe_w_record.flags */
#define GPE_RECORD_PROVISIONAL 1
#define GPE_RECORD_UNLISTED_HOLDERS 2
/* gpe_w_host.votes of a configuration that does not list the host */
#define GPE_VOTES_UNLISTED U8_MAX

/* The length of a record must fit into gpe_w_value.record_len. */
static_assert(GPE_LEN(record) +
		      GPE_HOSTS_MAX * (GPE_LEN(host) + GPE_HOST_MAX) <=
	      U16_MAX);

/* ---- validation ---- */

bool gpe_times_ok(u64 heartbeat_ns, u64 detect_ns)
{
	if (heartbeat_ns < GPE_HEARTBEAT_MIN_NS ||
	    heartbeat_ns > GPE_HEARTBEAT_MAX_NS)
		return false;

	return detect_ns >= GPE_DETECT_MIN_HEARTBEATS * heartbeat_ns &&
	       detect_ns <= GPE_DETECT_MAX_NS;
}

static bool gpe_side_ok(const struct gpe_record *rec, enum gpe_side side)
{
	const struct gpe_params *params = &rec->params[side];
	const struct gpe_host *host;
	u32 listed = 0;

	if (!gpe_times_ok(params->heartbeat_ms * GPE_MS,
			  params->detect_ms * GPE_MS))
		return false;

	for (host = rec->host; host < rec->host + rec->n; host++) {
		if (host->votes[side] > GPE_VOTES_MAX)
			return false;
		if (host->listed[side])
			listed++;
		else if (host->votes[side])
			return false;
	}
	return listed <= GPE_NODES_MAX && gpe_record_votes(rec, side);
}

/* Return true if the entry @index identifies a host that no earlier entry does. */
static bool gpe_entry_ok(const struct gpe_record *rec, u32 index)
{
	const struct gpe_host *host = &rec->host[index];
	u32 i;

	if (!host->listed[GPE_OLD] && !host->listed[GPE_NEW])
		return false;
	if (!gpe_host_ok(host->name) || (host->disk && host->node))
		return false;
	if (!host->disk && !host->node && !host->name[0])
		return false;

	/* Names are compared by words, which keeps the search for duplicates short. */
	for (i = strlen(host->name); i < sizeof(host->name); i++)
		if (host->name[i])
			return false;

	for (i = 0; i < index; i++)
		if (gpe_same_host(&rec->host[i], host))
			return false;
	return true;
}

bool gpe_record_ok(const struct gpe_record *rec)
{
	u32 i;

	if (!rec->id.cluster || rec->id.epoch >= GPE_EPOCH_LIMIT ||
	    rec->n > GPE_HOSTS_MAX)
		return false;
	if (!gpe_side_ok(rec, GPE_OLD) || !gpe_side_ok(rec, GPE_NEW))
		return false;

	for (i = 0; i < rec->n; i++)
		if (!gpe_entry_ok(rec, i))
			return false;

	return !rec->provisional || !gpe_record_is_joint(rec);
}

/* ---- encoding ---- */

void gpe_record_id_put(struct gpe_w_record_id *w,
		       const struct gpe_record_id *id)
{
	w->cluster = cpu_to_be64(id->cluster);
	w->generation = cpu_to_be32(id->generation);
	w->epoch = cpu_to_be64(id->epoch);
}

u32 gpe_record_len(const struct gpe_record *rec)
{
	u32 i, len = GPE_LEN(record);

	for (i = 0; i < rec->n; i++)
		len += GPE_LEN(host) + strlen(rec->host[i].name);
	return len;
}

/* Encode @host at @p, and return its size. */
static u32 gpe_host_put(u8 *p, const struct gpe_host *host)
{
	struct gpe_w_host *w = (void *)p;
	u32 side;

	w->disk = cpu_to_be64(host->disk);
	w->node = cpu_to_be32(host->node);
	gpe_for_each_side(side)
		w->votes[side] = host->listed[side] ? host->votes[side] :
						      GPE_VOTES_UNLISTED;

	w->name_len = strlen(host->name);
	memcpy(w->name, host->name, w->name_len);
	return sizeof(*w) + w->name_len;
}

void gpe_record_put(u8 *p, const struct gpe_record *rec)
{
	struct gpe_w_record *w = (void *)p;
	u32 side, i;

	gpe_record_id_put(&w->id, &rec->id);
	w->n = cpu_to_be16(rec->n);

	w->flags = 0;
	if (rec->provisional)
		w->flags |= GPE_RECORD_PROVISIONAL;
	if (rec->unlisted_holders)
		w->flags |= GPE_RECORD_UNLISTED_HOLDERS;

	gpe_for_each_side(side) {
		const struct gpe_params *params = &rec->params[side];

		w->params[side].heartbeat_ms =
			cpu_to_be16(params->heartbeat_ms);
		w->params[side].detect_ms = cpu_to_be16(params->detect_ms);
		w->params[side].open = params->open;
	}

	p += sizeof(*w);
	for (i = 0; i < rec->n; i++)
		p += gpe_host_put(p, &rec->host[i]);
}

/* ---- decoding ---- */

struct gpe_record_id gpe_record_id_get(const struct gpe_w_record_id *w)
{
	return (struct gpe_record_id){
		.cluster = be64_to_cpu(w->cluster),
		.generation = be32_to_cpu(w->generation),
		.epoch = be64_to_cpu(w->epoch),
	};
}

/* Decode the first of @len bytes into the zeroed @host. Return its size, or 0. */
static u32 gpe_host_get(const u8 *p, u32 len, struct gpe_host *host)
{
	const struct gpe_w_host *w = (const void *)p;
	u32 side;

	if (len < sizeof(*w) || w->name_len > len - sizeof(*w) ||
	    w->name_len > GPE_HOST_MAX)
		return 0;

	host->disk = be64_to_cpu(w->disk);
	host->node = be32_to_cpu(w->node);
	gpe_for_each_side(side) {
		host->listed[side] = w->votes[side] != GPE_VOTES_UNLISTED;
		if (host->listed[side])
			host->votes[side] = w->votes[side];
	}

	/* The name must not contain a NUL. */
	memcpy(host->name, w->name, w->name_len);
	if (strlen(host->name) != w->name_len)
		return 0;
	return sizeof(*w) + w->name_len;
}

/* Decode all but the hosts. Return false if a field has bits without a meaning. */
static bool gpe_record_head_get(const struct gpe_w_record *w,
				struct gpe_record *rec)
{
	u32 side;

	rec->id = gpe_record_id_get(&w->id);
	rec->provisional = w->flags & GPE_RECORD_PROVISIONAL;
	rec->unlisted_holders = w->flags & GPE_RECORD_UNLISTED_HOLDERS;

	gpe_for_each_side(side) {
		struct gpe_params *params = &rec->params[side];

		params->heartbeat_ms =
			be16_to_cpu(w->params[side].heartbeat_ms);
		params->detect_ms = be16_to_cpu(w->params[side].detect_ms);
		params->open = w->params[side].open;
		if (w->params[side].open > 1)
			return false;
	}

	return !(w->flags &
		 ~(GPE_RECORD_PROVISIONAL | GPE_RECORD_UNLISTED_HOLDERS));
}

/* Decode the @len bytes at @p into @rec, whose number of hosts is set. */
static bool gpe_record_decode(const u8 *p, u32 len, struct gpe_record *rec)
{
	u32 i, at = GPE_LEN(record);

	if (!gpe_record_head_get((const void *)p, rec))
		return false;

	for (i = 0; i < rec->n; i++) {
		u32 size = gpe_host_get(p + at, len - at, &rec->host[i]);

		if (!size)
			return false;
		at += size;
	}
	return at == len;
}

int gpe_record_get(const u8 *p, u32 len, struct gpe_record **rec)
{
	const struct gpe_w_record *w = (const void *)p;
	struct gpe_record *new;

	if (len < sizeof(*w) || be16_to_cpu(w->n) > GPE_HOSTS_MAX)
		return -EINVAL;

	new = gpe_alloc(gpe_record_size(be16_to_cpu(w->n)));
	if (!new)
		return -ENOMEM;
	new->n = be16_to_cpu(w->n);

	if (!gpe_record_decode(p, len, new) || !gpe_record_ok(new)) {
		gpe_free(new);
		return -EINVAL;
	}
	*rec = new;
	return 0;
}
