/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * A set of nodes as bytes: a big-endian mask. With more than 64 nodes it takes
 * more than 8 bytes, which moves the fields behind it. Part of wire/, which
 * keeps no state and uses only base/.
 */
#ifndef GPE_WIRE_SET_H
#define GPE_WIRE_SET_H

#include "gpe.h"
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
