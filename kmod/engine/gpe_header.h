/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/* The part of the wire format that the engine's caller needs to seal datagrams. */
#ifndef GPE_HEADER_H
#define GPE_HEADER_H

#include "gpe_env.h"

/* The first two bytes of every packet. */
#define GPE_MAGIC 0x4753
/* In gpe_w_clear.flags: the datagram has items of a stream, for IP multicast. */
#define GPE_CLEAR_MCAST 1
/* Likewise: the datagram belongs to the bulk traffic class. */
#define GPE_CLEAR_BULK 2

/*
 * The start of every datagram, in all versions. It is never encrypted, and is the
 * associated data of a sealed datagram. The last three fields are its nonce.
 */
struct gpe_w_clear {
	__be16 magic;
	u8 version;
	u8 flags;
	__be32 key_id; /* 0: plain */
	__be64 src_inc;
	__be64 number; /* packet number, from 1 */
	__le64 salt; /* written by the engine's caller when it seals; else 0 */
} __packed;

#endif /* GPE_HEADER_H */
