// SPDX-License-Identifier: GPL-2.0
/*
 * Probes for ../receive.sh, which work on an unchanged gsock.ko. Load the module with
 * one of its first two parameters. The counters need no atomic operations, because the
 * processors of that guest run in turn.
 */
#include <linux/kprobes.h>
#include <linux/module.h>
#include <linux/nsproxy.h>
#include <net/net_namespace.h>

static unsigned int decrypt_ns;
module_param(decrypt_ns, uint, 0444);
MODULE_PARM_DESC(decrypt_ns, "delay decryption by so many ns for each byte");

static unsigned int netns;
module_param(netns, uint, 0444);
MODULE_PARM_DESC(netns, "count locks in the network namespace with this inode");

static unsigned long delayed_ns;
module_param(delayed_ns, ulong, 0444);
MODULE_PARM_DESC(delayed_ns, "the sum of the delays so far");

static unsigned long locks;
module_param(locks, ulong, 0444);
MODULE_PARM_DESC(locks, "calls of spin_lock_bh() by the tasks of netns");

/*
 * In counted time, QEMU runs the processors in turn, so work takes as long on several as
 * on one. Waits for the clock do overlap. cpu_relax() passes the turn on, which is slow.
 */
static int delay_decryption(struct kprobe *probe, struct pt_regs *regs)
{
	u64 bytes = regs_get_kernel_argument(regs, 2);
	u64 start = ktime_get_ns();

	while (ktime_get_ns() - start < bytes * decrypt_ns) {
		for (int i = 0; i < 300; i++)
			barrier();
		cpu_relax();
	}
	delayed_ns += ktime_get_ns() - start;
	return 0;
}

static int count_lock(struct kprobe *probe, struct pt_regs *regs)
{
	const struct nsproxy *ns = current->nsproxy;

	if (!in_serving_softirq() && ns && ns->net_ns->ns.inum == netns)
		locks++;
	return 0;
}

static struct kprobe probe;

static int __init receive_probe_init(void)
{
	if (decrypt_ns) {
		probe.symbol_name = "xchacha20poly1305_decrypt";
		probe.pre_handler = delay_decryption;
	} else {
		probe.symbol_name = "_raw_spin_lock_bh";
		probe.pre_handler = count_lock;
	}
	return register_kprobe(&probe);
}

static void __exit receive_probe_exit(void)
{
	unregister_kprobe(&probe);
}

module_init(receive_probe_init);
module_exit(receive_probe_exit);
MODULE_DESCRIPTION("Probes for the receive benchmark of AF_GROUP");
MODULE_LICENSE("GPL");
