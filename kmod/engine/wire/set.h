/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Wire form of a node set: a big-endian bitmap. More than 64 nodes would widen
 * it and move the fields that follow.
 */
#ifndef GPE_WIRE_SET_H
#define GPE_WIRE_SET_H

#include "base/set.h"

struct gpe_w_set {
	__be64 bits;
} __packed;

static inline struct gpe_w_set gpe_set_to_wire(struct gpe_set set)
{
	return (struct gpe_w_set){ cpu_to_be64(set.bits) };
}

static inline struct gpe_set gpe_set_from_wire(struct gpe_w_set w)
{
	return (struct gpe_set){ be64_to_cpu(w.bits) };
}

#endif /* GPE_WIRE_SET_H */
