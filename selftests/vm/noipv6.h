/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Build the module as if the kernel had no IPv6. This file is included after
 * the kernel's configuration and before all other headers. It also undefines
 * the dependent options that headers test.
 */
#undef CONFIG_IPV6
#undef CONFIG_IPV6_MODULE
#undef CONFIG_IPV6_MIP6
#undef CONFIG_IPV6_MROUTE
#undef CONFIG_IPV6_MROUTE_MULTIPLE_TABLES
#undef CONFIG_IPV6_MULTIPLE_TABLES
#undef CONFIG_IPV6_NDISC_NODETYPE
#undef CONFIG_IPV6_OPTIMISTIC_DAD
#undef CONFIG_IPV6_ROUTER_PREF
#undef CONFIG_IPV6_ROUTE_INFO
#undef CONFIG_IPV6_SEG6_HMAC
#undef CONFIG_IPV6_SEG6_LWTUNNEL
#undef CONFIG_IPV6_SIT_6RD
#undef CONFIG_IPV6_SUBTREES
