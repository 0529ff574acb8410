/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Messages in JSON, as etcd reads and writes them: the mapping of proto3, with the original
 * names of the fields in the output. The descriptors of protobuf-c drive the conversion.
 */
#ifndef ETCD_JSON_H
#define ETCD_JSON_H

#include "port/wire.h"
#include "rpc/rpc.h"

/**
 * json_read_requests() - convert the body of an HTTP request into the input of a call
 * @rpc: the call
 * @body: the text: an object, or for a stream any number of them
 *
 * Unknown fields are ignored. If @body has only white space, that is an empty request.
 *
 * Return: NULL, or why the body is refused.
 */
const struct status *json_read_requests(struct rpc *rpc, struct rbuf body);
/* Append @message to @out, without the fields that have their default values. */
void json_put_message(struct buffer *out, const ProtobufCMessage *message);
/* Append @text as a JSON string. */
void json_put_string(struct buffer *out, const char *text);

#endif /* ETCD_JSON_H */
