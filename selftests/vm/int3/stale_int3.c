// SPDX-License-Identifier: GPL-2.0
/*
 * Makes code patching work in QEMU's multi-threaded emulation (TCG).
 *
 * To switch a static key the kernel writes int3 over an instruction, then the rest of
 * the new instruction, then its first byte. QEMU 7.2 translates code without locking
 * its page. If one processor reads the int3 just before another overwrites it, the
 * translation misses the invalidation and stays in use: the processor executes an int3
 * that is no longer in memory, and the kernel dies with "Oops: int3".
 *
 * The keys cannot all be switched in advance: every DO_ONCE() of the network stack has
 * one, and others follow the first and the last socket with some option. So this module
 * completes the invalidation, and the processor executes what is in memory. An int3
 * that is in memory, and any other exception, remain fatal.
 */
#include <linux/kdebug.h>
#include <linux/module.h>
#include <linux/notifier.h>
#include <asm/processor-flags.h>
#include <asm/special_insns.h>
#include <asm/text-patching.h>
#include <asm/trapnr.h>

/*
 * A store makes QEMU drop its translations of the byte. The store is atomic and leaves
 * the value as it is, since the other processor may be patching it again. Kernel text
 * is read-only, and write_cr0() refuses to clear the write protection.
 */
static void invalidate(u8 *code)
{
	unsigned long cr0 = native_read_cr0();

	asm volatile("mov %1, %%cr0; lock orb $0, %0; mov %2, %%cr0"
		     : "+m"(*code)
		     : "r"(cr0 & ~X86_CR0_WP), "r"(cr0)
		     : "cc");
}

/* Runs in the exception handler, with interrupts off. */
static int stale_int3_notify(struct notifier_block *nb, unsigned long event,
			     void *data)
{
	struct pt_regs *regs = ((struct die_args *)data)->regs;
	u8 *code;

	if (event != DIE_INT3 || user_mode(regs))
		return NOTIFY_DONE;
	code = (u8 *)regs->ip - INT3_INSN_SIZE;
	/* "int $3" has two bytes, and raises the same exception. */
	if (READ_ONCE(*code) == INT3_INSN_OPCODE || *code == X86_TRAP_BP)
		return NOTIFY_DONE;
	invalidate(code);
	regs->ip = (unsigned long)code;
	pr_info("vm: dropped the emulator's stale translation of %pS\n", code);
	return NOTIFY_STOP;
}

static struct notifier_block stale_int3_notifier = {
	.notifier_call = stale_int3_notify,
};

static int __init stale_int3_init(void)
{
	return register_die_notifier(&stale_int3_notifier);
}

module_init(stale_int3_init);
MODULE_DESCRIPTION("Drops QEMU's stale translations of patched code");
MODULE_LICENSE("GPL");
