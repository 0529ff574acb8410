// SPDX-License-Identifier: GPL-2.0
/*
 * Memory for the engine. The engine allocates under its node's lock, where it
 * cannot wait for memory. The directory of many groups, which a node that joins
 * gets in one piece, may take 4 MiB, and a machine that has run for long has no
 * such piece left. So if a large allocation fails, a worker gets the memory: it
 * can wait, and need not have it in one piece. It keeps the memory for the next
 * try, since nodes repeat all steps that need so much. One try may need several
 * pieces, so each that is taken is replaced, until the engine has not asked for
 * a minute.
 *
 * Each node has its own places for such memory, so none takes another one's.
 * If the node has a tenant, its memory cgroup is charged.
 */
#include <linux/local_lock.h>
#include <linux/memcontrol.h>
#include <linux/mm.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include "node/alloc.h"

#define GSK_RESERVES 8
#define GSK_RESERVE_KEPT (60 * HZ)

/**
 * struct gsk_reserves - memory got beforehand for one node, zeroed
 * @gn: the node, whose lock guards the rest
 * @tenant: see gsk_reserve_set_memcg(); or NULL
 * @asked: jiffies of when the engine asked last
 * @size: bytes wanted, 0: a free place
 * @mem: the memory, NULL until @work has got it
 * @work: gets it, and gives it back when its time is over
 */
struct gsk_reserves {
	struct gsk_net *gn;
	struct mem_cgroup *tenant;
	unsigned long asked;
	size_t size[GSK_RESERVES];
	void *mem[GSK_RESERVES];
	struct delayed_work work;
};

/**
 * struct gsk_reserve_cpu - the node whose engine runs on this processor now
 * @lock: held from gsk_reserve_enter() to gsk_reserve_exit(). On PREEMPT_RT, disabling
 *	softirqs does not keep other tasks off a processor
 * @spares: of that node
 * @memcg: the active memory cgroup before the engine ran
 */
struct gsk_reserve_cpu {
	local_lock_t lock;
	struct gsk_reserves *spares;
	struct mem_cgroup *memcg;
};

static DEFINE_PER_CPU(struct gsk_reserve_cpu, gsk_reserve_cpu) = {
	.lock = INIT_LOCAL_LOCK(lock),
};

static struct gsk_reserves *gsk_reserves_now(void)
{
	lockdep_assert_held(this_cpu_ptr(&gsk_reserve_cpu.lock));
	return this_cpu_read(gsk_reserve_cpu.spares);
}

static void *gsk_reserve_get(const struct gsk_reserves *s, size_t size)
{
	struct mem_cgroup *old = set_active_memcg(READ_ONCE(s->tenant));
	void *mem = kvzalloc(size, GFP_KERNEL_ACCOUNT | __GFP_NOWARN);

	set_active_memcg(old);
	return mem;
}

/* Only this worker puts memory into a place, or frees one. */
static void gsk_reserve_work(struct work_struct *work)
{
	struct gsk_reserves *s =
		container_of(to_delayed_work(work), struct gsk_reserves, work);
	struct gsk_net *gn = s->gn;
	size_t size;
	void *mem;
	bool over;
	int i;

	for (i = 0; i < GSK_RESERVES; i++) {
		spin_lock_bh(&gn->lock);
		over = time_after_eq(jiffies, s->asked + GSK_RESERVE_KEPT);
		size = s->size[i];
		mem = s->mem[i];
		if (over) {
			s->size[i] = 0;
			s->mem[i] = NULL;
		}
		spin_unlock_bh(&gn->lock);
		if (over)
			kvfree(mem);
		if (over || mem || !size)
			continue;
		mem = gsk_reserve_get(s, size);
		spin_lock_bh(&gn->lock);
		s->mem[i] = mem;
		spin_unlock_bh(&gn->lock);
	}
	spin_lock_bh(&gn->lock);
	if (!gn->dead && memchr_inv(s->size, 0, sizeof(s->size)))
		queue_delayed_work(gsk_wq, &s->work, GSK_RESERVE_KEPT);
	spin_unlock_bh(&gn->lock);
}

static void *gsk_reserve_take(struct gsk_reserves *s, size_t size)
{
	int i, best = -1, free = -1;
	void *mem = NULL;

	lockdep_assert_held(&s->gn->lock);
	for (i = 0; i < GSK_RESERVES; i++) {
		if (!s->size[i])
			free = i;
		if (s->mem[i] && s->size[i] >= size &&
		    (best < 0 || s->size[i] < s->size[best]))
			best = i;
	}
	if (best >= 0)
		swap(mem, s->mem[best]);
	else if (free >= 0)
		s->size[free] = size;
	s->asked = jiffies;
	mod_delayed_work(gsk_wq, &s->work, 0);
	return mem;
}

/* @account: __GFP_ACCOUNT or 0 */
static void *gsk_alloc(size_t size, gfp_t account)
{
	void *mem;

	/* For a node that is being made, or in bind: the task can wait. */
	if (!softirq_count())
		return kvzalloc(size, GFP_KERNEL | account | __GFP_NOWARN);
	mem = kzalloc(size, GFP_ATOMIC | account | __GFP_NOWARN);
	return mem || size <= PAGE_SIZE ?
		       mem :
		       gsk_reserve_take(gsk_reserves_now(), size);
}

/* A task is charged for memory that its own request needs, such as a group's. */
void *gpe_alloc(size_t size)
{
	return gsk_alloc(size, __GFP_ACCOUNT);
}

/*
 * The task that causes a view is not charged for it, since other members could keep it.
 * Sockets are charged for the views that they keep (lists.c). A tenant pays for the
 * views of its node, as for all that other nodes cause.
 */
void *gpe_alloc_shared(size_t size)
{
	struct mem_cgroup *tenant, *usual;
	void *mem;

	tenant = softirq_count() ? gsk_reserves_now()->tenant : NULL;
	usual = set_active_memcg(tenant);
	mem = gsk_alloc(size, tenant ? __GFP_ACCOUNT : 0);
	set_active_memcg(usual);
	return mem;
}

void gpe_free(void *mem)
{
	kvfree(mem);
}

/**
 * gsk_reserve_enter() - attribute the engine's allocations to a node
 * @gn: the node, its lock held until after gsk_reserve_exit()
 */
void gsk_reserve_enter(struct gsk_net *gn)
{
	struct gsk_reserves *s = gn->reserves;
	struct mem_cgroup *old;

	lockdep_assert_held(&gn->lock);
	local_lock(&gsk_reserve_cpu.lock);
	old = set_active_memcg(in_task() && current->mm ? NULL : s->tenant);
	this_cpu_write(gsk_reserve_cpu.spares, s);
	this_cpu_write(gsk_reserve_cpu.memcg, old);
}

/**
 * gsk_reserve_exit() - undo gsk_reserve_enter()
 */
void gsk_reserve_exit(void)
{
	set_active_memcg(this_cpu_read(gsk_reserve_cpu.memcg));
	local_unlock(&gsk_reserve_cpu.lock);
}

/**
 * gsk_reserve_set_memcg() - the calling task adds a bearer or a peer
 * @gn: the node, cfg_lock held
 *
 * Views and directory also grow by what other nodes do, outside of any system call.
 * The owner of a user namespace can connect nodes at will, so its cgroup is charged
 * for that. The host's administrator is not: the cgroup of a short command would pay
 * for the whole cluster.
 */
void gsk_reserve_set_memcg(struct gsk_net *gn)
{
	struct mem_cgroup *memcg;

	lockdep_assert_held(&gn->cfg_lock);
	if (gn->reserves->tenant ||
	    ns_capable_noaudit(&init_user_ns, CAP_NET_ADMIN))
		return;
	memcg = get_mem_cgroup_from_mm(current->mm);
	spin_lock_bh(&gn->lock);
	WRITE_ONCE(gn->reserves->tenant, memcg);
	spin_unlock_bh(&gn->lock);
}

/**
 * gsk_reserve_new() - places for a node that is being made
 * @gn: the node
 *
 * Context: process; the task's memory cgroup will be charged.
 * Return: the places, or NULL without memory.
 */
struct gsk_reserves *gsk_reserve_new(struct gsk_net *gn)
{
	struct gsk_reserves *s = kzalloc(sizeof(*s), GFP_KERNEL_ACCOUNT);

	if (!s)
		return NULL;
	s->gn = gn;
	INIT_DELAYED_WORK(&s->work, gsk_reserve_work);
	return s;
}

/**
 * gsk_reserve_free() - free the places and the memory in them
 * @s: the places, or NULL; their node, if it was in use, is dead
 *
 * Context: process.
 */
void gsk_reserve_free(struct gsk_reserves *s)
{
	int i;

	if (!s)
		return;
	cancel_delayed_work_sync(&s->work);
	for (i = 0; i < GSK_RESERVES; i++)
		kvfree(s->mem[i]);
	mem_cgroup_put(s->tenant);
	kfree(s);
}
