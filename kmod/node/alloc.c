// SPDX-License-Identifier: GPL-2.0
/*
 * The engine's allocator. The engine allocates only under gn->lock, between
 * gsk_alloc_enter() and gsk_alloc_exit(). Its caller thereby states which node is
 * running, and who pays. Nothing here sleeps on behalf of the engine: what can be
 * allocated in advance, such as the node itself, is allocated by the caller.
 *
 * The directory snapshot for a joining node can take 32 MiB, which is too much to
 * allocate without sleeping, and a long-running machine may lack even a few
 * contiguous pages. Such a request fails, and a worker allocates the block with
 * kvzalloc() and keeps it in reserve; the protocol retries every step that needs
 * so much. One attempt may need several blocks, so each block taken is replaced,
 * until the engine has requested none for a minute. Each node has its own reserves.
 */
/* On PREEMPT_RT kernels, local_lock.h needs spinlock.h but may not include it. */
#include <linux/spinlock.h>
#include <linux/local_lock.h>
#include <linux/memcontrol.h>
#include <linux/mm.h>
#include <linux/sched/mm.h>
#include <linux/sizes.h>
#include <linux/slab.h>
#include "node/alloc.h"

#define GSK_RESERVES 8
#define GSK_RESERVE_TIMEOUT (60 * HZ)

/* Only allocations up to this size may use the kernel's emergency memory. */
#define GSK_ATOMIC_MAX (PAGE_SIZE << PAGE_ALLOC_COSTLY_ORDER)
/* Larger ones than this always come from the reserves. The largest view fits. */
#define GSK_DIRECT_MAX SZ_512K

static_assert(sizeof(struct gpe_view) +
		      sizeof(struct gpe_member) *
			      (GPE_MEMBERS_MAX + GPE_CLIENTS_MAX) <=
	      GSK_DIRECT_MAX);

u32 gsk_direct_max __read_mostly = GSK_DIRECT_MAX;

/**
 * struct gsk_reserve - a zeroed block that is kept for the engine
 * @size: its size in bytes; 0 if the slot is free
 * @mem: the block; NULL while the worker has yet to allocate it. Only the worker
 *	changes @size during that time
 */
struct gsk_reserve {
	size_t size;
	void *mem;
};

/**
 * struct gsk_reserves - the reserves of one node
 * @gn: the node, whose lock protects this structure
 * @memcg: pays for what remote nodes cause, see gsk_reserve_set_memcg(); or
 *	NULL
 * @last_request: jiffies of the engine's last request
 * @slot: the blocks
 * @work: allocates the blocks, and frees them when they expire
 */
struct gsk_reserves {
	struct gsk_net *gn;
	struct mem_cgroup *memcg;
	unsigned long last_request;
	struct gsk_reserve slot[GSK_RESERVES];
	struct delayed_work work;
};

/**
 * struct gsk_alloc_scope - the node whose engine is running on this CPU
 * @lock: held from gsk_alloc_enter() to gsk_alloc_exit(). On PREEMPT_RT,
 *	disabling softirqs does not exclude other tasks
 * @reserves: the reserves of that node
 * @old_memcg: the active memory cgroup to be restored
 */
struct gsk_alloc_scope {
	local_lock_t lock;
	struct gsk_reserves *reserves;
	struct mem_cgroup *old_memcg;
};

static DEFINE_PER_CPU(struct gsk_alloc_scope, gsk_alloc_scope) = {
	.lock = INIT_LOCAL_LOCK(lock),
};

/* ---- the reserves ---- */

/* Free the block of @slot if the reserves have expired. Return the size that it lacks. */
static size_t gsk_reserve_check(struct gsk_reserves *reserves,
				struct gsk_reserve *slot)
{
	void *expired = NULL;
	size_t missing;

	spin_lock_bh(&reserves->gn->lock);
	if (time_after_eq(jiffies,
			  reserves->last_request + GSK_RESERVE_TIMEOUT)) {
		expired = slot->mem;
		slot->mem = NULL;
		slot->size = 0;
	}
	missing = slot->mem ? 0 : slot->size;
	spin_unlock_bh(&reserves->gn->lock);

	kvfree(expired);
	return missing;
}

/* Allocate the requested reserve blocks, or free them once they expire. */
static void gsk_reserve_work(struct work_struct *work)
{
	struct gsk_reserves *reserves =
		container_of(to_delayed_work(work), struct gsk_reserves, work);
	struct gsk_net *gn = reserves->gn;
	int i;

	for (i = 0; i < GSK_RESERVES; i++) {
		size_t size = gsk_reserve_check(reserves, &reserves->slot[i]);
		struct mem_cgroup *old;
		void *mem;

		if (!size)
			continue;

		old = set_active_memcg(READ_ONCE(reserves->memcg));
		mem = kvzalloc(size, GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
		set_active_memcg(old);

		spin_lock_bh(&gn->lock);
		reserves->slot[i].mem = mem;
		spin_unlock_bh(&gn->lock);
	}

	/* While any slot is in use, come back to check for expiry. */
	spin_lock_bh(&gn->lock);
	if (!gn->dead && memchr_inv(reserves->slot, 0, sizeof(reserves->slot)))
		queue_delayed_work(gsk_wq, &reserves->work,
				   GSK_RESERVE_TIMEOUT);
	spin_unlock_bh(&gn->lock);
}

/* Return the slot with the smallest allocated block of at least @size, or NULL. */
static struct gsk_reserve *gsk_reserve_find(struct gsk_reserves *reserves,
					    size_t size)
{
	struct gsk_reserve *best = NULL;
	int i;

	for (i = 0; i < GSK_RESERVES; i++) {
		struct gsk_reserve *slot = &reserves->slot[i];

		if (!slot->mem || slot->size < size)
			continue;
		if (!best || slot->size < best->size)
			best = slot;
	}
	return best;
}

/* Request a block for @size bytes from the worker. No allocated block is that large. */
static void gsk_reserve_order(struct gsk_reserves *reserves, size_t size)
{
	struct gsk_reserve *slot = NULL;
	int i;

	for (i = 0; i < GSK_RESERVES && !slot; i++)
		if (!reserves->slot[i].size)
			slot = &reserves->slot[i];

	/* Blocks that are too small must not keep the slots for ever. */
	if (!slot)
		slot = gsk_reserve_find(reserves, 0);
	if (!slot)
		return;
	kvfree(slot->mem);
	slot->mem = NULL;

	/* A snapshot or a view may have grown by the time of the retry. */
	slot->size = size + size / 4;
}

/* Take the best-fitting reserve block, or order one and return NULL. */
static void *gsk_reserve_take(struct gsk_reserves *reserves, size_t size)
{
	struct gsk_reserve *slot;
	void *mem = NULL;

	lockdep_assert_held(&reserves->gn->lock);

	/* A slot keeps its size, so the worker replaces the block. */
	slot = gsk_reserve_find(reserves, size);
	if (slot)
		swap(mem, slot->mem);
	else
		gsk_reserve_order(reserves, size);

	reserves->last_request = jiffies;
	mod_delayed_work(gsk_wq, &reserves->work, 0);
	return mem;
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
	struct gsk_reserves *reserves;

	reserves = kzalloc(sizeof(*reserves), GFP_KERNEL_ACCOUNT);
	if (!reserves)
		return NULL;

	reserves->gn = gn;
	INIT_DELAYED_WORK(&reserves->work, gsk_reserve_work);
	return reserves;
}

/* Free @reserves, which may be NULL. The engine must have stopped. May sleep. */
void gsk_reserve_free(struct gsk_reserves *reserves)
{
	int i;

	if (!reserves)
		return;

	cancel_delayed_work_sync(&reserves->work);
	for (i = 0; i < GSK_RESERVES; i++)
		kvfree(reserves->slot[i].mem);
	mem_cgroup_put(reserves->memcg);
	kfree(reserves);
}

/* ---- allocation by the engine ---- */

/**
 * gsk_alloc_enter() - let the engine of a node allocate, until gsk_alloc_exit()
 * @reserves: the reserves of that node, whose lock the caller holds
 * @payer: whose memory cgroup gpe_alloc() charges
 */
void gsk_alloc_enter(struct gsk_reserves *reserves, enum gsk_payer payer)
{
	struct mem_cgroup *memcg = NULL;

	lockdep_assert_held(&reserves->gn->lock);
	if (payer == GSK_PAYER_NODE)
		memcg = reserves->memcg;

	local_lock(&gsk_alloc_scope.lock);
	this_cpu_write(gsk_alloc_scope.reserves, reserves);
	this_cpu_write(gsk_alloc_scope.old_memcg, set_active_memcg(memcg));
}

void gsk_alloc_exit(void)
{
	set_active_memcg(this_cpu_read(gsk_alloc_scope.old_memcg));
	local_unlock(&gsk_alloc_scope.lock);
}

static struct gsk_reserves *gsk_reserves_current(void)
{
	lockdep_assert_held(this_cpu_ptr(&gsk_alloc_scope.lock));
	return this_cpu_read(gsk_alloc_scope.reserves);
}

/* Allocate zeroed memory. @account is __GFP_ACCOUNT or 0. */
static void *gsk_alloc(struct gsk_reserves *reserves, size_t size,
		       gfp_t account)
{
	gfp_t gfp = GFP_ATOMIC;
	void *mem = NULL;

	if (size > GSK_ATOMIC_MAX)
		gfp = GFP_NOWAIT | __GFP_NOMEMALLOC;
	if (size <= READ_ONCE(gsk_direct_max))
		mem = kzalloc(size, gfp | account | __GFP_NOWARN);

	/* If not even a page is free, the cause is not fragmentation. */
	if (mem || size <= PAGE_SIZE)
		return mem;

	return gsk_reserve_take(reserves, size);
}

/* Allocate memory that the current event needs, such as a group, and charge the payer. */
void *gpe_alloc(size_t size)
{
	return gsk_alloc(gsk_reserves_current(), size, __GFP_ACCOUNT);
}

/*
 * Allocate a membership view without charging the current task, since other
 * members can pin the view: member/view_charge.c charges the sockets that do.
 * If gsk_reserve_set_memcg() gave the node a memory cgroup, charge that one.
 */
void *gpe_alloc_shared(size_t size)
{
	struct gsk_reserves *reserves = gsk_reserves_current();
	struct mem_cgroup *old;
	void *mem;

	old = set_active_memcg(reserves->memcg);
	mem = gsk_alloc(reserves, size, reserves->memcg ? __GFP_ACCOUNT : 0);
	set_active_memcg(old);
	return mem;
}

void gpe_free(void *mem)
{
	kvfree(mem);
}
