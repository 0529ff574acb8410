// SPDX-License-Identifier: GPL-2.0
/*
 * The engine's allocator. The engine allocates under gn->lock and cannot sleep.
 * Yet the directory snapshot for a joining node can take 32 MiB, which a
 * long-running machine no longer has contiguously. When a large atomic
 * allocation fails, a worker therefore allocates the block with kvzalloc() and
 * keeps it in reserve for the retry; the protocol retries every step that needs
 * so much. One attempt may need several blocks, so each block taken is
 * replaced, until the engine has requested none for a minute. Each node has its
 * own reserves.
 */
/* On PREEMPT_RT kernels, local_lock.h needs spinlock.h but may not include it. */
#include <linux/spinlock.h>
#include <linux/local_lock.h>
#include <linux/memcontrol.h>
#include <linux/mm.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include "node/alloc.h"

#define GSK_RESERVES 8
#define GSK_RESERVE_TIMEOUT (60 * HZ)

/**
 * struct gsk_reserves - zeroed blocks preallocated for one node
 * @gn: the node, whose lock protects this structure
 * @memcg: pays for what remote nodes cause, see gsk_reserve_set_memcg(); or
 *	NULL
 * @last_request: jiffies of the engine's last request
 * @size: requested size of each block; 0 in a free slot
 * @mem: each block; NULL until @work has allocated it
 * @work: allocates the blocks, and frees them when they expire
 */
struct gsk_reserves {
	struct gsk_net *gn;
	struct mem_cgroup *memcg;
	unsigned long last_request;
	size_t size[GSK_RESERVES];
	void *mem[GSK_RESERVES];
	struct delayed_work work;
};

/**
 * struct gsk_reserve_cpu - the node whose engine is running on this CPU
 * @lock: held from gsk_reserve_enter() to gsk_reserve_exit(). On PREEMPT_RT,
 *	disabling softirqs does not exclude other tasks
 * @reserves: the reserves of that node
 * @old_memcg: the active memory cgroup to be restored
 */
struct gsk_reserve_cpu {
	local_lock_t lock;
	struct gsk_reserves *reserves;
	struct mem_cgroup *old_memcg;
};

static DEFINE_PER_CPU(struct gsk_reserve_cpu, gsk_reserve_cpu) = {
	.lock = INIT_LOCAL_LOCK(lock),
};

static struct gsk_reserves *gsk_reserves_current(void)
{
	lockdep_assert_held(this_cpu_ptr(&gsk_reserve_cpu.lock));
	return this_cpu_read(gsk_reserve_cpu.reserves);
}

static void *gsk_reserve_alloc(const struct gsk_reserves *s, size_t size)
{
	struct mem_cgroup *old = set_active_memcg(READ_ONCE(s->memcg));
	void *mem = kvzalloc(size, GFP_KERNEL_ACCOUNT | __GFP_NOWARN);

	set_active_memcg(old);
	return mem;
}

/* Allocate the requested reserve blocks, or free them once they expire. */
static void gsk_reserve_work(struct work_struct *work)
{
	struct gsk_reserves *s =
		container_of(to_delayed_work(work), struct gsk_reserves, work);
	struct gsk_net *gn = s->gn;
	size_t size;
	void *mem;
	bool expired;
	int i;

	for (i = 0; i < GSK_RESERVES; i++) {
		spin_lock_bh(&gn->lock);
		expired = time_after_eq(jiffies,
					s->last_request + GSK_RESERVE_TIMEOUT);
		size = s->size[i];
		mem = s->mem[i];
		if (expired) {
			s->size[i] = 0;
			s->mem[i] = NULL;
		}
		spin_unlock_bh(&gn->lock);
		if (expired)
			kvfree(mem);
		if (expired || mem || !size)
			continue;
		mem = gsk_reserve_alloc(s, size);
		spin_lock_bh(&gn->lock);
		s->mem[i] = mem;
		spin_unlock_bh(&gn->lock);
	}
	spin_lock_bh(&gn->lock);
	if (!gn->dead && memchr_inv(s->size, 0, sizeof(s->size)))
		queue_delayed_work(gsk_wq, &s->work, GSK_RESERVE_TIMEOUT);
	spin_unlock_bh(&gn->lock);
}

/* Take the best-fitting reserve block, or order one and return NULL. */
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
	s->last_request = jiffies;
	mod_delayed_work(gsk_wq, &s->work, 0);
	return mem;
}

/* Allocate zeroed memory. @account is __GFP_ACCOUNT or 0. */
static void *gsk_alloc(size_t size, gfp_t account)
{
	void *mem;

	/* Node creation and bind allocate outside of gn->lock, and may sleep. */
	if (!softirq_count())
		return kvzalloc(size, GFP_KERNEL | account | __GFP_NOWARN);
	mem = kzalloc(size, GFP_ATOMIC | account | __GFP_NOWARN);
	return mem || size <= PAGE_SIZE ?
		       mem :
		       gsk_reserve_take(gsk_reserves_current(), size);
}

/* Charge the current task for memory that its own request needs, such as a group. */
void *gpe_alloc(size_t size)
{
	return gsk_alloc(size, __GFP_ACCOUNT);
}

/*
 * Allocate a membership view without charging the current task, since other
 * members can pin the view: member/view_charge.c charges the sockets that do.
 * If gsk_reserve_set_memcg() gave the node a memory cgroup, charge that one.
 */
void *gpe_alloc_shared(size_t size)
{
	struct mem_cgroup *memcg, *old;
	void *mem;

	memcg = softirq_count() ? gsk_reserves_current()->memcg : NULL;
	old = set_active_memcg(memcg);
	mem = gsk_alloc(size, memcg ? __GFP_ACCOUNT : 0);
	set_active_memcg(old);
	return mem;
}

void gpe_free(void *mem)
{
	kvfree(mem);
}

/* Attribute this CPU's engine allocations to @gn until gsk_reserve_exit(). */
void gsk_reserve_enter(struct gsk_net *gn)
{
	struct gsk_reserves *s = gn->reserves;
	struct mem_cgroup *old;

	lockdep_assert_held(&gn->lock);
	local_lock(&gsk_reserve_cpu.lock);
	old = set_active_memcg(in_task() && current->mm ? NULL : s->memcg);
	this_cpu_write(gsk_reserve_cpu.reserves, s);
	this_cpu_write(gsk_reserve_cpu.old_memcg, old);
}

void gsk_reserve_exit(void)
{
	set_active_memcg(this_cpu_read(gsk_reserve_cpu.old_memcg));
	local_unlock(&gsk_reserve_cpu.lock);
}

/*
 * Charge the node's future allocations to the memory cgroup of the caller, who
 * is adding a bearer or peer. Remote nodes make views and the group directory
 * grow outside of any system call, and the owner of a user namespace can
 * connect nodes at will. The machine's administrator is exempt, or the cgroup
 * of a short-lived command would pay for the whole cluster.
 */
void gsk_reserve_set_memcg(struct gsk_net *gn)
{
	struct mem_cgroup *memcg;

	lockdep_assert_held(&gn->cfg_lock);
	if (gn->reserves->memcg ||
	    ns_capable_noaudit(&init_user_ns, CAP_NET_ADMIN))
		return;
	memcg = get_mem_cgroup_from_mm(current->mm);
	spin_lock_bh(&gn->lock);
	WRITE_ONCE(gn->reserves->memcg, memcg);
	spin_unlock_bh(&gn->lock);
}

struct gsk_reserves *gsk_reserve_new(struct gsk_net *gn)
{
	struct gsk_reserves *s = kzalloc(sizeof(*s), GFP_KERNEL_ACCOUNT);

	if (!s)
		return NULL;
	s->gn = gn;
	INIT_DELAYED_WORK(&s->work, gsk_reserve_work);
	return s;
}

/* Free @s, which may be NULL. If it was in use, gn->dead must be set. May sleep. */
void gsk_reserve_free(struct gsk_reserves *s)
{
	int i;

	if (!s)
		return;
	cancel_delayed_work_sync(&s->work);
	for (i = 0; i < GSK_RESERVES; i++)
		kvfree(s->mem[i]);
	mem_cgroup_put(s->memcg);
	kfree(s);
}
