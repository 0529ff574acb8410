/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Protocol Buffers, on top of protobuf-c. Requests in JSON are converted to this encoding
 * too, so protobuf_decode() is the one place where a request becomes a structure.
 */
#ifndef ETCD_PROTOBUF_H
#define ETCD_PROTOBUF_H

#include "base/memory.h"
#include "etcd.pb-c.h"
#include "rpc/status.h"

/* Messages within each other. A nested transaction takes two, and etcd permits 128. */
#define MESSAGE_DEPTH_MAX 260
/* Fields in a request. The largest transaction that the store takes has fewer. */
#define MESSAGE_FIELDS_MAX 20000

/* Return a message of the type whose functions begin with etcd__@type, with default values. */
#define NEW_MESSAGE(arena, type) \
	protobuf_new(arena, &etcd__##type##__descriptor)

void *protobuf_new(struct arena *arena, const ProtobufCMessageDescriptor *type);

/**
 * protobuf_decode() - decode a message from a client
 * @arena: gets all memory of the message, also after a failure
 * @type: the type of the message
 * @data: its encoding, which is not needed afterwards
 * @len: bytes in @data
 * @message: receives the message
 *
 * Return: NULL, or why the message is refused.
 */
const struct status *protobuf_decode(struct arena *arena,
				     const ProtobufCMessageDescriptor *type,
				     const uint8_t *data, size_t len,
				     void **message);

/* Refer to @len bytes at @data, for a message that is only read. */
static inline ProtobufCBinaryData protobuf_bytes(const void *data, size_t len)
{
	return (ProtobufCBinaryData){ .data = (uint8_t *)data, .len = len };
}

#endif /* ETCD_PROTOBUF_H */
