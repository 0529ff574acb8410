// SPDX-License-Identifier: GPL-2.0
/*
 * Turns lockdep off until the next boot; the kernel has no switch for that. Under
 * KASAN it takes much of a guest's time. Each test runs with it in another guest,
 * mostly in that of KCSAN, whose kernel does not check the nesting of raw locks.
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
