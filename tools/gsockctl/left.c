// SPDX-License-Identifier: GPL-2.0
/* Output of the members that have left a group. */
#include <inttypes.h>
#include <stdio.h>
#include "left.h"

static const struct field left_fields[] = {
	{ "name", GSOCK_A_MEMBER_GROUP_NAME, FIELD_STR },
	{ "epoch", GSOCK_A_MEMBER_EPOCH, FIELD_ID },
	{ "seq", GSOCK_A_MEMBER_SEQ, FIELD_NUM },
	{ "node", GSOCK_A_MEMBER_NODE, FIELD_NUM },
	{ "host", GSOCK_A_MEMBER_HOST, FIELD_STR },
	{ "port", GSOCK_A_MEMBER_PORT, FIELD_NUM },
	{ "process", GSOCK_A_MEMBER_PID, FIELD_NUM },
	{ "label", GSOCK_A_MEMBER_LABEL, FIELD_STR },
	{ "age_ms", GSOCK_A_MEMBER_AGE_MS, FIELD_NUM },
	{ "signal", GSOCK_A_MEMBER_SIGNAL, FIELD_NUM },
	{}
};

static const char *reason_name(const struct gsock_rec *rec)
{
	return gsock_reason_name(gsock_rec_num(rec, GSOCK_A_MEMBER_REASON));
}

void left_print(const struct gsock_rec *rec)
{
	const char *label = gsock_rec_str(rec, GSOCK_A_MEMBER_LABEL);
	const char *host = gsock_rec_str(rec, GSOCK_A_MEMBER_HOST);
	uint64_t signal = gsock_rec_num(rec, GSOCK_A_MEMBER_SIGNAL);
	char view[VIEW_TEXT_MAX];

	view_text(gsock_rec_num(rec, GSOCK_A_MEMBER_EPOCH),
		  gsock_rec_num(rec, GSOCK_A_MEMBER_SEQ), view);
	printf("group %s: view %s: ",
	       gsock_rec_str(rec, GSOCK_A_MEMBER_GROUP_NAME), view);

	if (*label)
		printf("%s@", label);
	if (*host)
		fputs(host, stdout);
	else
		printf("%" PRIu64, gsock_rec_num(rec, GSOCK_A_MEMBER_NODE));
	printf("/%" PRIu64 ", process %" PRIu64 ", left: %s",
	       gsock_rec_num(rec, GSOCK_A_MEMBER_PORT),
	       gsock_rec_num(rec, GSOCK_A_MEMBER_PID), reason_name(rec));
	if (signal)
		printf(" by signal %" PRIu64, signal);
}

struct json_object *left_json(const struct gsock_rec *rec)
{
	struct json_object *obj = rec_json(rec, left_fields);

	json_add_str(obj, "reason", reason_name(rec));
	return obj;
}
