// SPDX-License-Identifier: LGPL-2.1-or-later
/* From JSON to Protocol Buffers. json-c parses the text. */
#include <ctype.h>
#include <errno.h>
#include <json.h>
#include <openssl/evp.h>
#include "rpc/json.h"

#define WIRE_TYPE_BITS 3
/* A length is written after its content, so it always takes this many bytes. */
#define LENGTH_BYTES 4
/* A repeated message takes two levels, an array and an object. */
#define JSON_DEPTH_MAX (2 * MESSAGE_DEPTH_MAX)
#define FIELD_NAME_MAX 32

/* ---- the output ---- */

static void put_varint(struct buffer *out, uint64_t value)
{
	for (; value > 0x7f; value >>= 7)
		*buffer_extend(out, 1) = (value & 0x7f) | 0x80;
	*buffer_extend(out, 1) = value;
}

static void put_number(struct buffer *out,
		       const ProtobufCFieldDescriptor *field, uint64_t value)
{
	put_varint(out,
		   field->id << WIRE_TYPE_BITS | PROTOBUF_C_WIRE_TYPE_VARINT);
	put_varint(out, value);
}

/* Begin a length-prefixed field. Return the offset of its content, for end_content(). */
static size_t begin_content(struct buffer *out,
			    const ProtobufCFieldDescriptor *field)
{
	put_varint(out, field->id << WIRE_TYPE_BITS |
				PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
	buffer_extend(out, LENGTH_BYTES);
	return out->len;
}

static void end_content(struct buffer *out, size_t start)
{
	uint8_t *byte = out->data + start - LENGTH_BYTES;
	size_t len = out->len - start;
	int i;

	for (i = 1; i < LENGTH_BYTES; i++, len >>= 7)
		*byte++ = (len & 0x7f) | 0x80;
	*byte = len;
}

/* ---- values; each function returns whether its input is valid ---- */

/* json-c clamps integers that are out of range, so they are parsed again as text. */
static bool convert_integer(struct buffer *out,
			    const ProtobufCFieldDescriptor *field,
			    struct json_object *value)
{
	bool is_signed = field->type == PROTOBUF_C_TYPE_INT64;
	const char *text = json_object_get_string(value);
	uint64_t number;
	char *end;

	if (!isdigit((unsigned char)*text) && !(is_signed && *text == '-'))
		return false;

	errno = 0;
	if (is_signed)
		number = strtoll(text, &end, 10);
	else
		number = strtoull(text, &end, 10);
	if (errno || *end)
		return false;

	put_number(out, field, number);
	return true;
}

static bool convert_enum(struct buffer *out,
			 const ProtobufCFieldDescriptor *field,
			 struct json_object *value)
{
	const ProtobufCEnumValue *named;

	if (json_object_is_type(value, json_type_int)) {
		put_number(out, field, json_object_get_int(value));
		return true;
	}

	named = protobuf_c_enum_descriptor_get_value_by_name(
		field->descriptor, json_object_get_string(value));
	if (named)
		put_number(out, field, named->value);
	return named != NULL;
}

/* Append @text with the standard alphabet and padding. proto3 also permits the URL-safe form. */
static void normalize_base64(struct buffer *out, const char *text, size_t len)
{
	uint8_t *copy = buffer_extend(out, len);
	size_t i;

	for (i = 0; i < len; i++) {
		if (text[i] == '-')
			*copy++ = '+';
		else if (text[i] == '_')
			*copy++ = '/';
		else if (text[i] != '\r' && text[i] != '\n')
			*copy++ = text[i];
	}

	out->len = copy - out->data;
	while (out->len % 4)
		buffer_puts(out, "=");
}

/* Decode base64 (RFC 4648). */
static bool decode_base64(struct buffer *out, const char *text, size_t len)
{
	EVP_ENCODE_CTX *decoder = check_alloc(EVP_ENCODE_CTX_new());
	struct buffer normal = { .account = out->account };
	size_t start = out->len;
	int first = 0, last = 0;
	uint8_t *bytes;
	bool valid;

	normalize_base64(&normal, text, len);
	bytes = buffer_extend(out, normal.len);

	EVP_DecodeInit(decoder);
	valid = EVP_DecodeUpdate(decoder, bytes, &first, normal.data,
				 normal.len) >= 0 &&
		EVP_DecodeFinal(decoder, bytes + first, &last) >= 0;
	out->len = start + first + last;

	EVP_ENCODE_CTX_free(decoder);
	buffer_clear(&normal);
	return valid;
}

static bool convert_bytes(struct buffer *out,
			  const ProtobufCFieldDescriptor *field,
			  struct json_object *value)
{
	size_t start = begin_content(out, field);

	if (!json_object_is_type(value, json_type_string) ||
	    !decode_base64(out, json_object_get_string(value),
			   json_object_get_string_len(value)))
		return false;

	end_content(out, start);
	return true;
}

/* No request has fields of other types. */
static bool convert_scalar(struct buffer *out,
			   const ProtobufCFieldDescriptor *field,
			   struct json_object *value)
{
	switch (field->type) {
	case PROTOBUF_C_TYPE_INT64:
	case PROTOBUF_C_TYPE_UINT64:
		return convert_integer(out, field, value);
	case PROTOBUF_C_TYPE_BOOL:
		put_number(out, field, json_object_get_boolean(value));
		return json_object_is_type(value, json_type_boolean);
	case PROTOBUF_C_TYPE_ENUM:
		return convert_enum(out, field, value);
	case PROTOBUF_C_TYPE_BYTES:
		return convert_bytes(out, field, value);
	default:
		return false;
	}
}

/* ---- messages ---- */

static const struct status *
convert_message(struct buffer *out, const ProtobufCMessageDescriptor *type,
		struct json_object *object);

static const struct status *invalid_field(const ProtobufCFieldDescriptor *field)
{
	if (field->type == PROTOBUF_C_TYPE_BYTES)
		return status_of(CODE_INVALID_ARGUMENT,
				 "the field \"%s\" must be a string in base64",
				 field->name);
	return status_of(CODE_INVALID_ARGUMENT,
			 "the field \"%s\" has an invalid value", field->name);
}

static const struct status *convert_value(struct buffer *out,
					  const ProtobufCFieldDescriptor *field,
					  struct json_object *value)
{
	const struct status *error;
	size_t start;

	if (!value)
		return invalid_field(field);
	if (field->type != PROTOBUF_C_TYPE_MESSAGE)
		return convert_scalar(out, field, value) ? NULL :
							   invalid_field(field);

	start = begin_content(out, field);
	error = convert_message(out, field->descriptor, value);
	end_content(out, start);
	return error;
}

static const struct status *convert_field(struct buffer *out,
					  const ProtobufCFieldDescriptor *field,
					  struct json_object *value)
{
	const struct status *error = NULL;
	size_t i;

	if (field->label != PROTOBUF_C_LABEL_REPEATED)
		return convert_value(out, field, value);
	if (!json_object_is_type(value, json_type_array))
		return invalid_field(field);

	for (i = 0; i < json_object_array_length(value) && !error; i++)
		error = convert_value(out, field,
				      json_object_array_get_idx(value, i));
	return error;
}

/* Return the value of the field @name, also if it is written in lowerCamelCase; or NULL. */
static struct json_object *find_field(struct json_object *object,
				      const char *name)
{
	struct json_object *value = json_object_object_get(object, name);
	char camel_case[FIELD_NAME_MAX];
	size_t len = 0;

	if (value || !strchr(name, '_'))
		return value;

	for (; *name && len < sizeof(camel_case) - 1; name++)
		camel_case[len++] = *name == '_' ? toupper(*++name) : *name;
	camel_case[len] = 0;
	return json_object_object_get(object, camel_case);
}

static const struct status *
convert_message(struct buffer *out, const ProtobufCMessageDescriptor *type,
		struct json_object *object)
{
	const struct status *error = NULL;
	struct json_object *value;
	unsigned int i;

	if (!json_object_is_type(object, json_type_object))
		return status_of(CODE_INVALID_ARGUMENT,
				 "a %s must be a JSON object",
				 type->short_name);

	for (i = 0; i < type->n_fields && !error; i++) {
		value = find_field(object, type->fields[i].name);
		if (value)
			error = convert_field(out, &type->fields[i], value);
	}
	return error;
}

/* ---- the text ---- */

/* json-c allocates some hundred bytes for a value, which can take two in the text. */
static bool has_too_many_values(struct rbuf text)
{
	size_t values = 0, i;

	for (i = 0; i < text.len; i++)
		if (text.data[i] == ',' || text.data[i] == '{' ||
		    text.data[i] == '[')
			values++;
	return values > MESSAGE_FIELDS_MAX;
}

static void skip_space(struct rbuf *text)
{
	while (text->len && isspace(*text->data))
		get_bytes(text, 1);
}

/* Take a value from @text. Return NULL, or why that is impossible. */
static const struct status *parse(struct rbuf *text, struct json_object **value)
{
	struct json_tokener *parser =
		check_alloc(json_tokener_new_ex(JSON_DEPTH_MAX));
	enum json_tokener_error error;

	*value = json_tokener_parse_ex(parser, (const char *)text->data,
				       text->len);
	error = json_tokener_get_error(parser);
	get_bytes(text, json_tokener_get_parse_end(parser));
	json_tokener_free(parser);

	if (error == json_tokener_success)
		return NULL;
	if (error == json_tokener_error_depth)
		return &status_too_many_ops;

	if (error == json_tokener_continue)
		error = json_tokener_error_parse_eof;
	return status_of(CODE_INVALID_ARGUMENT, "the request is not JSON: %s",
			 json_tokener_error_desc(error));
}

/* Take a request from @text, and add it to the input of @rpc. */
static const struct status *read_request(struct rpc *rpc, struct rbuf *text)
{
	struct buffer message = { .account = &rpc->client->account };
	uint8_t prefix[MESSAGE_PREFIX_BYTES];
	const struct status *error = NULL;
	struct json_object *object = NULL;

	if (text->len) {
		error = parse(text, &object);
		if (!error)
			error = convert_message(&message, rpc->method->request,
						object);
		json_object_put(object);
	}

	if (!error) {
		set_message_prefix(prefix, message.len);
		rpc_add_input(rpc, prefix, sizeof(prefix));
		rpc_add_input(rpc, message.data, message.len);
	}
	buffer_clear(&message);
	return error;
}

const struct status *json_read_requests(struct rpc *rpc, struct rbuf body)
{
	bool is_stream = rpc->method->run != NULL;
	const struct status *error;

	if (has_too_many_values(body))
		return &status_too_many_ops;

	skip_space(&body);
	do {
		error = read_request(rpc, &body);
		skip_space(&body);
	} while (!error && is_stream && body.len);

	rpc_end_input(rpc);
	return error;
}
