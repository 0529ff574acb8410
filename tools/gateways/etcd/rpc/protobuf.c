// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * protobuf-c decodes recursively without a limit, so a small message could overflow the
 * stack. It also allocates many times the size of a small field. So a first pass checks
 * the depth and the number of the fields.
 */
#include "port/wire.h"
#include "rpc/protobuf.h"

#define WIRE_TYPE_BITS 3
#define WIRE_TYPE_MASK 7

enum shape { SHAPE_OK, SHAPE_MALFORMED, SHAPE_TOO_COMPLEX };

static uint64_t get_varint(struct rbuf *b)
{
	uint64_t value = 0, byte;
	unsigned int shift;

	for (shift = 0; shift < 64; shift += 7) {
		byte = get_num(b, 1);
		value |= (byte & 0x7f) << shift;
		if (!(byte & 0x80))
			return value;
	}
	b->failed = true;
	return 0;
}

/* Take the value of a field. Return its content if it is length-prefixed, or else nothing. */
static struct rbuf take_value(struct rbuf *b, unsigned int wire_type)
{
	uint64_t len;

	switch (wire_type) {
	case PROTOBUF_C_WIRE_TYPE_VARINT:
		get_varint(b);
		break;
	case PROTOBUF_C_WIRE_TYPE_64BIT:
		get_bytes(b, sizeof(uint64_t));
		break;
	case PROTOBUF_C_WIRE_TYPE_32BIT:
		get_bytes(b, sizeof(uint32_t));
		break;
	case PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED:
		len = get_varint(b);
		if (len <= b->len)
			return get_bytes(b, len);
		b->failed = true;
		break;
	default:
		b->failed = true;
		break;
	}
	return rbuf_of(NULL, 0);
}

/* Check the message @b, and add the number of its fields to *@fields. */
static enum shape check_shape(struct rbuf b,
			      const ProtobufCMessageDescriptor *type,
			      unsigned int depth, size_t *fields)
{
	const ProtobufCFieldDescriptor *field;
	struct rbuf content;
	enum shape shape;
	uint64_t tag;

	if (depth > MESSAGE_DEPTH_MAX)
		return SHAPE_TOO_COMPLEX;

	while (b.len) {
		tag = get_varint(&b);
		content = take_value(&b, tag & WIRE_TYPE_MASK);

		/* protobuf-c would truncate a larger tag, and so see another field. */
		if (b.failed || tag > UINT32_MAX)
			return SHAPE_MALFORMED;
		if (++*fields > MESSAGE_FIELDS_MAX)
			return SHAPE_TOO_COMPLEX;

		field = protobuf_c_message_descriptor_get_field(
			type, tag >> WIRE_TYPE_BITS);
		if (!field || field->type != PROTOBUF_C_TYPE_MESSAGE)
			continue;

		shape = check_shape(content, field->descriptor, depth + 1,
				    fields);
		if (shape != SHAPE_OK)
			return shape;
	}
	return SHAPE_OK;
}

static void *allocate(void *arena, size_t size)
{
	return arena_alloc(arena, size);
}

static void keep(void *arena, void *block)
{
}

const struct status *protobuf_decode(struct arena *arena,
				     const ProtobufCMessageDescriptor *type,
				     const uint8_t *data, size_t len,
				     void **message)
{
	ProtobufCAllocator allocator = { allocate, keep, arena };
	size_t fields = 0;
	enum shape shape;

	*message = NULL;
	shape = check_shape(rbuf_of(data, len), type, 1, &fields);
	if (shape == SHAPE_TOO_COMPLEX)
		return &status_too_many_ops;

	if (shape == SHAPE_OK)
		*message =
			protobuf_c_message_unpack(type, &allocator, len, data);
	if (!*message)
		return status_of(CODE_INTERNAL, "the request is not a valid %s",
				 type->short_name);
	return NULL;
}

void *protobuf_new(struct arena *arena, const ProtobufCMessageDescriptor *type)
{
	void *message = arena_alloc(arena, type->sizeof_message);

	protobuf_c_message_init(type, message);
	return message;
}
