// SPDX-License-Identifier: GPL-2.0
/*
 * Disable lockdep until the next boot; the kernel has no switch for that. Under
 * KASAN, lockdep takes much of a guest's time. Each test also runs with lockdep
 * in another guest, usually the KCSAN one, which does not check raw lock
 * nesting.
 */
#include <linux/debug_locks.h>
#include <linux/module.h>

static int __init nolockdep_init(void)
{
	__debug_locks_off();
	return 0;
}

module_init(nolockdep_init);
MODULE_DESCRIPTION("Turns lockdep off");
MODULE_LICENSE("GPL");
