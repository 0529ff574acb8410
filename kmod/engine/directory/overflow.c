// SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause
/*
 * A node view can remove more donors or lock holders than the directory has records for. The
 * directory then keeps only the name of the group, which waits as if any absent node had
 * such members. No other group is affected. See "Overflow" in kmod/docs/protocol.rst.
 *
 * A set must have room for the names of all groups that exist. Names can outlast their
 * groups, so the coordinator lets users create no more groups while a set is nearly half
 * full.
 */
#include "directory/overflow.h"
#include "group/table.h"

static_assert(GPE_OVERFLOW_MAX == 2 * GPE_CLUSTER_GROUPS_MAX);

enum gpe_share gpe_record_share(const struct gpe_group *grp,
				const struct gpe_member *m)
{
	if (m->ident && m->ident->uid == 0)
		return GPE_SHARE_ALL;
	return grp->props.perm.managed ? GPE_SHARE_HIGH : GPE_SHARE_LOW;
}

static struct gpe_overflow_name *gpe_overflow_entry(const struct rb_node *at)
{
	return at ? rb_entry(at, struct gpe_overflow_name, rb) : NULL;
}

static int gpe_overflow_cmp(const void *key, const struct rb_node *at)
{
	u64 other = gpe_overflow_entry(at)->name_hash;
	u64 name_hash = *(const u64 *)key;

	if (name_hash == other)
		return 0;
	return name_hash < other ? -1 : 1;
}

static bool gpe_overflow_less(struct rb_node *a, const struct rb_node *b)
{
	return gpe_overflow_cmp(&gpe_overflow_entry(a)->name_hash, b) < 0;
}

static struct gpe_overflow_name *
gpe_overflow_lookup(const struct gpe_overflow *set, u64 name_hash)
{
	return gpe_overflow_entry(
		rb_find(&name_hash, &set->names, gpe_overflow_cmp));
}

/* Return the entry for @name_hash, which may be new, or NULL if there is no room. */
static struct gpe_overflow_name *gpe_overflow_get(struct gpe_overflow *set,
						  u64 name_hash)
{
	struct gpe_overflow_name *name = gpe_overflow_lookup(set, name_hash);

	if (name || set->n == GPE_OVERFLOW_MAX)
		return name;

	name = gpe_alloc(sizeof(*name));
	if (!name)
		return NULL;

	name->name_hash = name_hash;
	rb_add(&name->rb, &set->names, gpe_overflow_less);
	set->n++;
	return name;
}

static void gpe_overflow_erase(struct gpe_overflow *set,
			       struct gpe_overflow_name *name)
{
	GPE_ASSERT(set->n);

	rb_erase(&name->rb, &set->names);
	set->n--;
	gpe_free(name);
}

void gpe_overflow_add_all(struct gpe_overflow *set, u64 until_ns)
{
	set->all_until_ns = max(set->all_until_ns, until_ns);
	set->last_until_ns = max(set->last_until_ns, until_ns);
}

bool gpe_overflow_add(struct gpe_overflow *set, u64 name_hash, u64 until_ns)
{
	struct gpe_overflow_name *name = gpe_overflow_get(set, name_hash);

	if (!name) {
		gpe_overflow_add_all(set, until_ns);
		return false;
	}

	name->until_ns = max(name->until_ns, until_ns);
	set->last_until_ns = max(set->last_until_ns, until_ns);
	return true;
}

u64 gpe_overflow_find(const struct gpe_overflow *set, u64 name_hash)
{
	const struct gpe_overflow_name *name =
		gpe_overflow_lookup(set, name_hash);

	return name ? name->until_ns : 0;
}

void gpe_overflow_del(struct gpe_overflow *set, u64 name_hash)
{
	struct gpe_overflow_name *name = gpe_overflow_lookup(set, name_hash);

	if (name)
		gpe_overflow_erase(set, name);
}

struct gpe_overflow_name *
gpe_overflow_next(const struct gpe_overflow *set,
		  const struct gpe_overflow_name *prev)
{
	return gpe_overflow_entry(prev ? rb_next(&prev->rb) :
					 rb_first(&set->names));
}

void gpe_overflow_prune(struct gpe_overflow *set, u64 time)
{
	struct gpe_overflow_name *name, *next;

	for (name = gpe_overflow_next(set, NULL); name; name = next) {
		GPE_ASSERT(name->until_ns <= set->last_until_ns);
		next = gpe_overflow_next(set, name);
		if (name->until_ns <= time)
			gpe_overflow_erase(set, name);
	}

	if (set->all_until_ns <= time)
		set->all_until_ns = 0;
	if (set->last_until_ns <= time)
		set->last_until_ns = 0;

	GPE_ASSERT(set->all_until_ns <= set->last_until_ns);
	GPE_ASSERT(set->last_until_ns || !set->n);
}

bool gpe_overflow_allows(const struct gpe_overflow *set, enum gpe_share share,
			 u64 now)
{
	/* Expired names are pruned before the next node view adds any. */
	if (share == GPE_SHARE_ALL || set->last_until_ns <= now)
		return true;
	return set->n < gpe_share_of(GPE_CLUSTER_GROUPS_MAX, share);
}
