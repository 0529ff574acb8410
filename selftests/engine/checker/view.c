// SPDX-License-Identifier: GPL-2.0
/* Views (V1): self inclusion, increasing ids, and agreement on the members. */
#include <string.h>
#include "internal.h"

static struct checker_key vid_key(u32 group, const struct checker_vid *vid)
{
	return (struct checker_key){ { group, vid->epoch, vid->seq } };
}

static struct checker_key addr_key(const struct checker_addr *addr)
{
	return (struct checker_key){ { addr->inc, addr->node, addr->port } };
}

struct checker_view *checker_find_view(const struct checker *ck, u32 group,
				       const struct checker_vid *vid)
{
	return checker_find(&ck->by_vid, vid_key(group, vid));
}

struct checker_member *checker_owner(const struct checker *ck,
				     const struct checker_addr *addr)
{
	return checker_find(&ck->by_addr, addr_key(addr));
}

static struct checker_view *new_view(struct checker *ck, u32 group,
				     const struct checker_view_line *line)
{
	struct checker_view *v = checker_alloc(sizeof(*v));

	v->group = group;
	v->vid = line->vid;
	v->at = ck->at;
	v->n = line->n;
	v->m = checker_alloc(line->n * sizeof(v->m[0]));
	memcpy(v->m, line->m, line->n * sizeof(v->m[0]));
	v->next = ck->views;
	ck->views = v;
	checker_put(&ck->by_vid, vid_key(group, &v->vid), v);
	ck->counts.views++;
	return v;
}

static struct checker_view *agreed(struct checker *ck, struct checker_member *m,
				   const struct checker_view_line *line)
{
	struct checker_view *v = checker_find_view(ck, m->group, &line->vid);
	u32 i;

	if (!v)
		return new_view(ck, m->group, line);
	if (v->n != line->n) {
		checker_violation(ck, "V1", v->at, 0,
				  "view %llu.%llu has %u and %u members",
				  v->vid.epoch, v->vid.seq, v->n, line->n);
		return v;
	}
	for (i = 0; i < v->n; i++) {
		if (checker_addr_equal(&v->m[i], &line->m[i]))
			continue;
		checker_violation(ck, "V1", v->at, 0,
				  "view %llu.%llu differs at rank %u",
				  v->vid.epoch, v->vid.seq, i);
		break;
	}
	return v;
}

/* Check self inclusion. Return false if the view reports the member's own departure. */
static bool check_self(struct checker *ck, struct checker_member *m,
		       const struct checker_view_line *line)
{
	struct checker_member *owner = checker_owner(ck, &line->self);
	u32 i, mine = 0;

	for (i = 0; i < line->n; i++)
		mine += checker_addr_equal(&line->m[i], &line->self);
	if (mine > 1 || (!mine && !m->first.epoch))
		checker_violation(ck, "V1", 0, 0,
				  "%s is in its view %llu.%llu %u times",
				  m->name, line->vid.epoch, line->vid.seq,
				  mine);
	if (!mine && m->first.epoch)
		return false;
	if (!owner)
		checker_put(&ck->by_addr, addr_key(&line->self), m);
	else if (owner != m)
		checker_violation(ck, "V1", 0, 0, "%s has the address of %s",
				  m->name, owner->name);
	m->self = line->self;
	if (!m->first.epoch)
		m->first = line->vid;
	return true;
}

/*
 * Return the index of @addr in the member list of @m, or the length of the
 * list. The search starts at @at, since most members keep their order.
 */
static u32 find_in_list(const struct checker_member *m,
			const struct checker_addr *addr, u32 at)
{
	u32 i;

	for (i = at; i < m->n_list; i++)
		if (checker_addr_equal(&m->list[i], addr))
			return i;
	for (i = 0; i < at && i < m->n_list; i++)
		if (checker_addr_equal(&m->list[i], addr))
			return i;
	return m->n_list;
}

static void add_to_list(struct checker_member *m,
			const struct checker_addr *addr)
{
	m->list = checker_grow(m->list, m->n_list, &m->size_list,
			       sizeof(*m->list));
	m->list[m->n_list++] = *addr;
}

/* Apply the reported leaves and joins to the member list. Return the number of errors. */
static u32 apply_diff(struct checker_member *m,
		      const struct checker_view_line *line)
{
	u32 i, at = 0, wrong = 0;

	for (i = 0; i < line->n_left; i++) {
		at = find_in_list(m, &line->left[i], at);
		if (at == m->n_list) {
			wrong++;
			continue;
		}
		m->n_list--;
		memmove(&m->list[at], &m->list[at + 1],
			(m->n_list - at) * sizeof(*m->list));
	}
	for (i = 0; i < line->n_joined; i++) {
		wrong += find_in_list(m, &line->joined[i], 0) < m->n_list;
		add_to_list(m, &line->joined[i]);
	}
	return wrong;
}

/* Check that the reported joins and leaves lead to the members of the view. */
static void check_list(struct checker *ck, struct checker_member *m,
		       const struct checker_view_line *line)
{
	u32 i, at = 0, wrong = 0;

	if (m->view && line->has_diff)
		wrong = apply_diff(m, line);
	else
		for (i = m->n_list = 0; i < line->n; i++)
			add_to_list(m, &line->m[i]);
	for (i = 0; i < line->n; i++, at++) {
		at = find_in_list(m, &line->m[i], at);
		wrong += at == m->n_list;
	}
	if (!wrong && m->n_list == line->n)
		return;
	checker_violation(ck, "V1", 0, 0,
			  "%s has %u members by joins and leaves, not the %u "
			  "of view %llu.%llu",
			  m->name, m->n_list, line->n, line->vid.epoch,
			  line->vid.seq);
	for (i = m->n_list = 0; i < line->n; i++)
		add_to_list(m, &line->m[i]);
}

void checker_client(struct checker *ck, struct checker_member *m,
		    const struct checker_addr *self, struct checker_vid vid)
{
	struct checker_member *owner = checker_owner(ck, self);

	if (!owner)
		checker_put(&ck->by_addr, addr_key(self), m);
	else if (owner != m)
		checker_violation(ck, "V1", 0, 0, "%s has the address of %s",
				  m->name, owner->name);
	if (!m->first.epoch)
		m->first = vid;
	m->client = true;
	m->self = *self;
	m->suspended = false;
}

void checker_view(struct checker *ck, struct checker_member *m,
		  const struct checker_view_line *line)
{
	struct checker_view *v = agreed(ck, m, line);
	bool continues;

	check_list(ck, m, line);
	if (m->in && !checker_vid_before(&m->view->vid, &line->vid))
		checker_violation(ck, "V1", m->view->at, 0,
				  "%s installs view %llu.%llu after %llu.%llu",
				  m->name, line->vid.epoch, line->vid.seq,
				  m->view->vid.epoch, m->view->vid.seq);
	continues = check_self(ck, m, line);
	if (!m->in || m->interrupted)
		m->since = line->vid;
	if (m->in)
		checker_close(ck, m, continues && !m->interrupted ? v : NULL);
	m->in = continues;
	m->interrupted = false;
	m->suspended = false;
	m->view = v;
	checker_order_view(m);
}
