/* SPDX-License-Identifier: GPL-2.0 */
/* Initializers of a struct gsock_kv_op. Further arguments are designated fields. */
#ifndef KIT_KV_OPS_H
#define KIT_KV_OPS_H

#include <string.h>
#include <gsock/kv.h>

/* clang-format off */
#define OP(name, ...)	{ .type = GSOCK_KV_##name, __VA_ARGS__ }
#define GET(k, ...)	OP(GET, .key = (k), __VA_ARGS__)
#define LIST(k, ...)	GET(k, .flags = GSOCK_KV_PREFIX, __VA_ARGS__)
#define PUT(k, text, ...) \
	OP(PUT, .key = (k), .value = (text), .len = strlen(text), __VA_ARGS__)
#define DEL(k, ...)	OP(DEL, .key = (k), __VA_ARGS__)
#define ADD(k, n)	OP(ADD, .key = (k), .num = (n))
#define IF_VALUE(k, text) \
	OP(IF_VALUE, .key = (k), .value = (text), .len = strlen(text))
/* clang-format on */

#endif /* KIT_KV_OPS_H */
