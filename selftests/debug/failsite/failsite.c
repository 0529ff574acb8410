// SPDX-License-Identifier: GPL-2.0
/*
 * Fault injection that fails each allocation path of one module once, in any
 * context.
 *
 * Kprobes on should_failslab() and should_fail_alloc_page() make the allocation
 * fail. A path is the call chain from the module to the allocator. The
 * parameter "nth" selects which use of each path fails (0: none).
 * failsite/paths in debugfs lists the paths seen. Paths are identified by
 * offsets into the module, so they survive a reload.
 *
 * The kernel's own fault injection is not enough: its stack trace filter is
 * unavailable on x86-64, and the per-task fail-nth does not reach softirqs and
 * workers.
 *
 * A probe can run in any context, like an NMI, so this code takes no locks.
 */
#include <linux/debugfs.h>
#include <linux/gfp.h>
#include <linux/hash.h>
#include <linux/kallsyms.h>
#include <linux/kprobes.h>
#include <linux/module.h>
#include <linux/seq_file.h>
#include <linux/slab.h>
#include <asm/unwind.h>

#define SITE_PATHS	(1 << 13)
#define SITE_FRAMES	64
/* Module frames that identify a path: allocation wrappers and their callers. */
#define SITE_DEPTH	3
#define SITE_NAME	96

static char *watch = "gsock";
module_param(watch, charp, 0444);
MODULE_PARM_DESC(watch, "name of the module whose allocations fail");
static unsigned int nth;
module_param(nth, uint, 0644);
MODULE_PARM_DESC(nth, "which use of each path fails; 0: none");

/**
 * struct site_path - a call chain from the module to an allocator
 * @key: hash of its addresses, set once; 0: the entry is free
 * @known: all other fields are set
 * @ignored: leads through one of site_tools[]: never fails, and is not shown
 * @softirq: its first use was in a softirq
 * @hits: number of uses
 * @failed: number of injected failures
 * @frame: the module's return addresses as text, innermost first
 * @callee: the kernel's function that the module called
 */
struct site_path {
	u64 key;
	bool known;
	bool ignored;
	bool softirq;
	atomic_t hits;
	atomic_t failed;
	char frame[SITE_DEPTH][SITE_NAME];
	char callee[SITE_NAME];
};

/**
 * struct site_walk - a stack, from the allocator up
 * @n: number of kernel frames between the allocator and the module
 * @n_mod: number of module frames that follow
 * @addr: return addresses of all these frames
 * @key: hash of @addr
 */
struct site_walk {
	unsigned int n;
	unsigned int n_mod;
	unsigned long addr[SITE_FRAMES];
	u64 key;
};

static struct site_path site_paths[SITE_PATHS];
static atomic_t site_overflows;
static struct module *site_mod;
static struct dentry *site_dir;

/*
 * Allocations made under these functions never fail. Debugging tools disable
 * themselves when they run out of memory. Softirqs run unrelated work on the
 * module's stack. The last two may leak a name if the allocation of
 * its directory fails.
 */
static const char *const site_tools[] = {
	"kmemleak", "__kmemleak", "kasan", "__kasan", "stack_depot",
	"__stack_depot", "debug_object", "__debug_object", "fill_pool",
	"ref_tracker", "lockdep", "__do_softirq", "save_stack",
	"handle_softirqs", "kset_register", "sysfs_slab_add",
};

/* Return the offset of @addr in the module plus 1, or 0 if it is outside. */
static unsigned long site_offset(unsigned long addr)
{
	const struct module *mod = READ_ONCE(site_mod);
	unsigned long core, init;

	if (!mod)
		return 0;
	core = addr - (unsigned long)mod->mem[MOD_TEXT].base;
	if (core < mod->mem[MOD_TEXT].size)
		return core + 1;
	init = addr - (unsigned long)mod->mem[MOD_INIT_TEXT].base;
	if (init < mod->mem[MOD_INIT_TEXT].size)
		return mod->mem[MOD_TEXT].size + init + 1;
	return 0;
}

static u64 site_mix(u64 key, u64 val)
{
	return hash_64(key ^ val, 64) + val;
}

/* Add the frame that returns to @addr. Return false if the path is complete. */
static bool site_add_frame(struct site_walk *w, unsigned long addr)
{
	unsigned long off = site_offset(addr);

	if (!off && w->n_mod)
		return false;

	w->addr[w->n + w->n_mod] = addr;
	w->key = site_mix(w->key, off ? off : addr);
	if (off)
		w->n_mod++;
	else
		w->n++;
	return w->n_mod < SITE_DEPTH && w->n + w->n_mod < SITE_FRAMES;
}

/* Unwind the stack into @w. Return false if it has no frame of the module. */
static bool site_walk(struct pt_regs *regs, struct site_walk *w)
{
	struct unwind_state state;
	bool is_first = true;

	w->n = 0;
	w->n_mod = 0;
	w->key = 1;

	/*
	 * The probed function has no frame yet, so the unwinder skips its caller,
	 * whose address is on top of the stack. That may be the module itself.
	 */
	site_add_frame(w, regs->ip);
	site_add_frame(w, *(unsigned long *)regs->sp);

	for (unwind_start(&state, current, regs, NULL); !unwind_done(&state);
	     unwind_next_frame(&state)) {
		unsigned long addr = unwind_get_return_address(&state);

		/* Stop at an interrupt: the interrupted code did not allocate. */
		if (!is_first && unwind_get_entry_regs(&state, NULL))
			break;
		if (!addr || !site_add_frame(w, addr))
			break;
		is_first = false;
	}
	return w->n_mod;
}

static bool site_is_tool(const char *name)
{
	int i;

	for (i = 0; i < ARRAY_SIZE(site_tools); i++)
		if (!strncmp(name, site_tools[i], strlen(site_tools[i])))
			return true;
	return false;
}

/* Store the symbol name of @addr, truncated to SITE_NAME bytes. */
static void site_name(char *to, unsigned long addr, bool offset)
{
	char name[KSYM_SYMBOL_LEN];

	if (offset)
		sprint_symbol(name, addr);
	else
		sprint_symbol_no_offset(name, addr);
	strscpy(to, name, SITE_NAME);
}

static void site_init_path(struct site_path *p, const struct site_walk *w)
{
	unsigned int i;

	p->softirq = in_serving_softirq();
	for (i = 0; i < w->n; i++) {
		site_name(p->callee, w->addr[i], false);
		if (site_is_tool(p->callee))
			p->ignored = true;
	}
	for (i = 0; i < w->n_mod; i++)
		site_name(p->frame[i], w->addr[w->n + i], true);
	smp_store_release(&p->known, true);
}

static struct site_path *site_find(const struct site_walk *w)
{
	u32 at = hash_64(w->key, 13), i;

	for (i = 0; i < SITE_PATHS; i++) {
		struct site_path *p = &site_paths[(at + i) % SITE_PATHS];
		u64 was = cmpxchg64(&p->key, 0, w->key);

		if (!was)
			site_init_path(p, w);
		if (!was || was == w->key)
			return p;
	}
	atomic_inc(&site_overflows);
	return NULL;
}

static bool site_should_fail(struct pt_regs *regs)
{
	unsigned int when = READ_ONCE(nth);
	struct site_path *p;
	struct site_walk w;

	if (!READ_ONCE(site_mod) || !site_walk(regs, &w))
		return false;
	p = site_find(&w);
	if (!p || !smp_load_acquire(&p->known) || p->ignored)
		return false;
	if (atomic_inc_return(&p->hits) != when)
		return false;
	atomic_inc(&p->failed);
	return true;
}

/* Skip the probed function, and return @val to its caller. */
static int site_return(struct pt_regs *regs, unsigned long val)
{
	regs->ax = val;
	regs->ip = *(unsigned long *)regs->sp;
	regs->sp += sizeof(unsigned long);
	return 1;
}

static int site_slab(struct kprobe *kp, struct pt_regs *regs)
{
	gfp_t gfp = regs->si;

	if (gfp & __GFP_NOFAIL)
		return 0;
	return site_should_fail(regs) ? site_return(regs, -ENOMEM) : 0;
}

static int site_page(struct kprobe *kp, struct pt_regs *regs)
{
	gfp_t gfp = regs->di;

	if (gfp & __GFP_NOFAIL)
		return 0;
	return site_should_fail(regs) ? site_return(regs, true) : 0;
}

/* Per-CPU memory has no such hook, so the allocator itself returns NULL. */
static int site_percpu(struct kprobe *kp, struct pt_regs *regs)
{
	return site_should_fail(regs) ? site_return(regs, 0) : 0;
}

/*
 * An empty post handler keeps the kprobe from being optimized into a jump. An
 * optimized probe would ignore the change of regs->ip in site_return().
 */
static void site_after(struct kprobe *kp, struct pt_regs *regs,
		       unsigned long flags)
{
}

static struct kprobe site_probes[] = {
	{
		.symbol_name = "should_failslab",
		.pre_handler = site_slab,
		.post_handler = site_after,
	},
	{
		.symbol_name = "should_fail_alloc_page",
		.pre_handler = site_page,
		.post_handler = site_after,
	},
	{
		.symbol_name = "pcpu_alloc_noprof",
		.pre_handler = site_percpu,
		.post_handler = site_after,
	},
};

static int site_module(struct notifier_block *nb, unsigned long what, void *mod)
{
	if (strcmp(((struct module *)mod)->name, watch))
		return NOTIFY_DONE;
	if (what == MODULE_STATE_COMING)
		WRITE_ONCE(site_mod, mod);
	else if (what == MODULE_STATE_GOING)
		WRITE_ONCE(site_mod, NULL);
	return NOTIFY_DONE;
}

static struct notifier_block site_notifier = { .notifier_call = site_module };

static int paths_show(struct seq_file *m, void *unused)
{
	unsigned int i, k;

	seq_printf(m, "lost %d\n", atomic_read(&site_overflows));
	for (i = 0; i < SITE_PATHS; i++) {
		struct site_path *p = &site_paths[i];

		if (!smp_load_acquire(&p->known) || p->ignored)
			continue;
		seq_printf(m, "%d %d %s %s", atomic_read(&p->hits),
			   atomic_read(&p->failed),
			   p->softirq ? "softirq" : "task", p->callee);
		for (k = 0; k < SITE_DEPTH && *p->frame[k]; k++)
			seq_printf(m, " %s", p->frame[k]);
		seq_putc(m, '\n');
	}
	return 0;
}
DEFINE_SHOW_ATTRIBUTE(paths);

/* Reset the use count of every path. */
static ssize_t again_write(struct file *file, const char __user *buf,
			   size_t len, loff_t *pos)
{
	unsigned int i;

	for (i = 0; i < SITE_PATHS; i++)
		atomic_set(&site_paths[i].hits, 0);
	return len;
}

static const struct file_operations again_fops = {
	.owner = THIS_MODULE,
	.write = again_write,
};

static int __init site_init(void)
{
	int err, i;

	site_dir = debugfs_create_dir("failsite", NULL);
	debugfs_create_file("paths", 0400, site_dir, NULL, &paths_fops);
	debugfs_create_file("again", 0200, site_dir, NULL, &again_fops);
	err = register_module_notifier(&site_notifier);
	if (err)
		goto err_dir;
	for (i = 0; i < ARRAY_SIZE(site_probes); i++) {
		err = register_kprobe(&site_probes[i]);
		if (err)
			goto err_probes;
	}
	return 0;

err_probes:
	while (i--)
		unregister_kprobe(&site_probes[i]);
	unregister_module_notifier(&site_notifier);
err_dir:
	debugfs_remove(site_dir);
	return err;
}

static void __exit site_exit(void)
{
	int i;

	for (i = 0; i < ARRAY_SIZE(site_probes); i++)
		unregister_kprobe(&site_probes[i]);
	unregister_module_notifier(&site_notifier);
	debugfs_remove(site_dir);
}

module_init(site_init);
module_exit(site_exit);
MODULE_DESCRIPTION("Fails each allocation of a module once");
MODULE_LICENSE("GPL");
