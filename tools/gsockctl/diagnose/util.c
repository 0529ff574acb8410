// SPDX-License-Identifier: GPL-2.0
/* Helpers shared by the checks of "gsockctl status". */
#define _GNU_SOURCE
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "diagnose/util.h"
#include "args.h"
#include "lookup.h"
#include "runstate.h"

void add_msg(struct json_object *list, const char *fmt, ...)
{
	va_list args;
	char *text;
	int n;

	va_start(args, fmt);
	n = vasprintf(&text, fmt, args);
	va_end(args);
	check_alloc(n < 0 ? NULL : text);
	json_object_array_add(list, json_object_new_string(text));
	free(text);
}

const char *endpoint_text(const struct gsock_rec *rec, char *buf)
{
	addr_text(rec, buf);
	if (gsock_rec_port(rec) != GSOCK_PORT_DEFAULT)
		sprintf(buf + strlen(buf), " port %u", gsock_rec_port(rec));
	return buf;
}

const char *named_peer_text(const struct gsock_rec *peer, char *buf)
{
	const char *name = runstate_peer_name(peer);
	char at[ENDPOINT_TEXT_MAX];

	snprintf(buf, NAMED_PEER_MAX, "%s%s%s", name, *name ? " at " : "",
		 endpoint_text(peer, at));
	return buf;
}

const char *loss_text(const struct gsock_rec *peer, char *buf)
{
	unsigned int lost = gsock_rec_num(peer, GSOCK_A_PEER_PROBES_LOST);
	unsigned int sent = gsock_rec_num(peer, GSOCK_A_PEER_PROBES);

	/* An outage that is too short for a suspicion costs up to two. */
	if (lost < 3)
		return "";
	snprintf(buf, REASON_TEXT_MAX, "%u of the last %u probes were lost",
		 lost, sent);
	return buf;
}

const struct gsock_rec *find_addr(const struct gsock_rec *list,
				  const struct gsock_rec *rec,
				  unsigned int port)
{
	int family = 0, other = 0;
	const void *addr = gsock_rec_addr(rec, &family), *at;

	for (; list; list = gsock_rec_next(list)) {
		at = gsock_rec_addr(list, &other);
		if (addr && at && family == other &&
		    !memcmp(addr, at, family == AF_INET ? 4 : 16) &&
		    (!port || gsock_rec_port(list) == port))
			return list;
	}
	return NULL;
}

bool discovers(const struct report *r)
{
	return find_num(r->now->bearers, GSOCK_A_BEARER_DISCOVER, 1);
}

bool has_left(const struct report *r, unsigned int node)
{
	const struct gsock_rec *fault = r->now->faults;

	while (fault && gsock_rec_num(fault, GSOCK_A_FAULT_NODE) != node)
		fault = gsock_rec_next(fault);
	return fault && gsock_rec_num(fault, GSOCK_A_FAULT_REASON) ==
				GSOCK_FAULT_REASON_GOODBYE;
}
