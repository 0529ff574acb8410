/* SPDX-License-Identifier: GPL-2.0 */
/* Output: tables for people, JSON for programs. */
#ifndef GSOCKCTL_PRINT_H
#define GSOCKCTL_PRINT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <json-c/json.h>
#include <gsock.h>

enum field_kind {
	FIELD_NUM,
	FIELD_ID,	/* a number that may have 20 digits: a string in JSON */
	FIELD_BOOL,
	FIELD_STR,
	FIELD_ADDR,
	FIELD_MODE,	/* as ls shows it: "rw-r--r--" */
	FIELD_ORDER,	/* GROUP_ORDER_* by its word */
	FIELD_STATE,	/* enum gsock_node_state by its word */
	FIELD_PARTITION, /* enum gsock_partition by its word */
	FIELD_BEARER,	/* enum gsock_bearer_state by its word */
	FIELD_NODE_REASON,	/* enum gsock_node_reason, by name */
	FIELD_NODE_TEXT,	/* the same as a description */
	FIELD_PEER_REASON,	/* enum gsock_peer_reason, by name */
	FIELD_PEER_TEXT,	/* the same as a description */
	FIELD_FAULT_TYPE,	/* enum gsock_fault_type, by name */
	FIELD_FAULT_REASON,	/* enum gsock_fault_reason, by name */
	FIELD_FAULT_TEXT	/* the whole fault as a description */
};

/**
 * struct field - an attribute and its key in JSON; a table ends with key NULL
 */
struct field {
	const char *key;
	int attr;
	enum field_kind kind;
};

/*
 * Programs that keep numbers as floating point lose digits of those above 2^53,
 * so json_num() makes a string of them. json_id() always does, for numbers that
 * are often as large.
 */
struct json_object *json_num(uint64_t num);
struct json_object *json_id(uint64_t num);
/* A record as a JSON object, which the caller frees by json_object_put(). */
struct json_object *rec_json(const struct gsock_rec *rec,
			     const struct field *fields);
/* Adds the fields of a record to an object. */
void rec_json_add(struct json_object *obj, const struct gsock_rec *rec,
		  const struct field *fields);
/* Prints all fields of the records, with their keys. */
void recs_details(const struct gsock_rec *recs, const struct field *fields);
/* A list of records as an array. */
struct json_object *recs_json(const struct gsock_rec *recs,
			      const struct field *fields);
/* Adds bytes to an object: as "text", or as "hex" if they are not UTF-8. */
void json_bytes(struct json_object *obj, const void *data, size_t len);
/* Print an object and free it: json_line() on one line, json_show() on many. */
void json_show(struct json_object *obj);
void json_line(struct json_object *obj);

/* Prints bytes; control characters as \xNN, so that a terminal ignores them. */
void print_safe(const void *data, size_t len);
/* A mode as ls shows it, into @buf of MODE_TEXT_MAX bytes; returns that. */
#define MODE_TEXT_MAX 10
const char *mode_text(uint64_t mode, char *buf);
/* The address of a record, into @buf of ADDR_TEXT_MAX bytes. */
#define ADDR_TEXT_MAX 48
const char *addr_text(const struct gsock_rec *rec, char *buf);

/* Tables and details have at most so many columns of text. */
#define COLUMNS 100
/*
 * A table whose columns are as wide as their widest cell. Where a row is too
 * long, its last cell goes to a line of its own.
 */
struct table;
struct table *table_new(unsigned int columns);
void table_cell(struct table *t, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* Prints and frees. */
void table_print(struct table *t);
void table_free(struct table *t);

/* "350 ms" or "12 s", into @buf of AGO_TEXT_MAX bytes. */
#define AGO_TEXT_MAX 32
const char *ago_text(uint64_t ms, char *buf);
/*
 * The name of a process, into @buf of PROCESS_TEXT_MAX bytes, with ? for each
 * byte that is not printable: a process chooses its name itself.
 */
#define PROCESS_TEXT_MAX 32
const char *process_text(unsigned int pid, char *buf);
/* The name of the record's host, "-" if it is not known. */
const char *host_text(const struct gsock_rec *rec, int attr);
/* "3 on db3", or "3" if its host is not known, into @buf of NODE_TEXT_MAX bytes. */
#define NODE_TEXT_MAX 96
const char *node_text(uint64_t id, const char *host, char *buf);
/* "2 of 3 votes here, 2 needed" if @of is 3, into @buf of VOTES_TEXT_MAX bytes. */
#define VOTES_TEXT_MAX 80
const char *votes_text(const struct gsock_rec *node, unsigned int of, char *buf);
/* Size of the buffer for the next two functions. */
#define REASON_TEXT_MAX 256
/* Describe why @node is not operating normally; "" if it is. Return @buf. */
const char *node_reason_text(const struct gsock_rec *node, char *buf);
/* Describe the type, reason and details of a fault record. Return @buf. */
const char *fault_text(const struct gsock_rec *fault, char *buf);
/* The word for enum gsock_partition. */
const char *partition_name(uint64_t partition);
/* The word for enum gsock_bearer_state. */
const char *bearer_state_name(uint64_t state);

#endif /* GSOCKCTL_PRINT_H */
