# SPDX-License-Identifier: GPL-2.0
# `make module` builds a copy of the sources for each kernel with this file.
obj-m := gsock.o

# src is relative to the directory that make runs in, which differs between kernels.
gsock-dir := $(abspath $(src))
gsock-src := $(wildcard $(addprefix $(gsock-dir)/kmod/,*.c */*.c engine/*/*.c))
gsock-y := $(patsubst $(gsock-dir)/%.c,%.o,$(gsock-src))

ccflags-y := -I$(gsock-dir)/uapi -I$(gsock-dir)/kmod \
	     -I$(gsock-dir)/kmod/engine -Wframe-larger-than=1024 \
	     -include $(gsock-dir)/kmod/compat/compat.h $(GSOCK_CFLAGS)

# CONFIG_GSOCK_DEBUG=y checks assertions (GPE_ASSERT), and adds test hooks in debugfs.
ifeq ($(CONFIG_GSOCK_DEBUG),y)
ccflags-y += -DCONFIG_GSOCK_DEBUG
else
gsock-y := $(filter-out kmod/node/debugfs.o,$(gsock-y))
endif

# Probe the kernel's headers for interface changes. Version numbers are unreliable,
# since stable kernels receive backports.
gsock-has = $(if $(shell grep -E '$(1)' $(srctree)/include/$(2) 2>/dev/null),-D$(3))
ccflags-y += $(call gsock-has,get_unaligned,linux/unaligned.h,GSK_HAVE_LINUX_UNALIGNED)
ccflags-y += $(call gsock-has,struct genl_info info;,net/genetlink.h,GSK_HAVE_DUMP_INFO)
ccflags-y += $(call gsock-has,GENL_MCAST_CAP_NET_ADMIN,net/genetlink.h,GSK_HAVE_MCAST_CAP)
ccflags-y += $(call gsock-has,namespace..const struct device,linux/device/class.h,GSK_HAVE_CONST_CLASS)
ccflags-y += $(call gsock-has,register_net_sysctl_sz,net/net_namespace.h,GSK_HAVE_SYSCTL_SZ)
ccflags-y += $(call gsock-has,SOCK_CUSTOM_SOCKOPT,linux/net.h,GSK_HAVE_CUSTOM_SOCKOPT)
ccflags-y += $(call gsock-has,struct proto_accept_arg;,linux/net.h,GSK_HAVE_ACCEPT_ARG)
ccflags-y += $(call gsock-has,define cmp_int,linux/sort.h,GSK_HAVE_CMP_INT)
ccflags-y += $(call gsock-has,define timer_container_of,linux/timer.h,GSK_HAVE_TIMER_CONTAINER_OF)
ccflags-y += $(call gsock-has,void hrtimer_setup.struct,linux/hrtimer.h,GSK_HAVE_HRTIMER_SETUP)
ccflags-y += $(call gsock-has,void sk_drops_inc,net/sock.h,GSK_HAVE_SK_DROPS_INC)
ccflags-y += $(call gsock-has,kernel_bind.*sockaddr_unsized,linux/net.h,GSK_HAVE_SOCKADDR_UNSIZED)
ccflags-y += $(call gsock-has,ns_common ...namespace,linux/device/class.h,GSK_HAVE_NS_COMMON_TAG)
ccflags-y += $(call gsock-has,u16 ipcb_flags,net/udp_tunnel.h,GSK_HAVE_IPCB_FLAGS)
ccflags-y += $(call gsock-has,u16 ip6cb_flags,net/udp_tunnel.h,GSK_HAVE_IP6CB_FLAGS)
ccflags-y += $(call gsock-has,setup_udp_tunnel_sock.*struct sock .sk,net/udp_tunnel.h,GSK_HAVE_TUNNEL_SK)
ccflags-y += $(call gsock-has,ipv6_dst_lookup_flow,net/ipv6_stubs.h,GSK_HAVE_IPV6_STUB)
ccflags-y += $(call gsock-has,struct module .owner,linux/sock_diag.h,GSK_HAVE_DIAG_OWNER)
ccflags-y += $(call gsock-has,sk_bypass_prot_mem,net/sock.h,GSK_HAVE_BYPASS_PROT_MEM)
ccflags-y += $(call gsock-has,void blake2s.const u8 .key,crypto/blake2s.h,GSK_HAVE_BLAKE2S_KEY_FIRST)
ccflags-y += $(call gsock-has,system_bh_highpri_wq,linux/workqueue.h,GSK_HAVE_BH_WORKQUEUE)
ccflags-y += $(call gsock-has,kuid_t sk_uid.const struct sock,net/sock.h,GSK_HAVE_SK_UID)
ccflags-y += $(call gsock-has,bool mem_cgroup_sk_enabled,net/sock.h,GSK_HAVE_MEM_CGROUP_FROM_SK)
