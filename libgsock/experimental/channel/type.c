// SPDX-License-Identifier: LGPL-2.1-or-later
/* The program of a channel: the type, embedded in an object that ends the sessions. */
#include <stdio.h>
#include "channel/channel.h"

/* The ports are in the order of enum channel_port. */
#define SESSION_OBJECT                                                   \
	"object channel_session(bool member, bool stopped, bool idle,\n" \
	"    up set received, up set seen, up set yes, up set no)\n"     \
	"    : same bool open, same bool closing, same bool closed,\n"   \
	"      set fetch, set drop, set deliver {\n"                     \
	"  open := all (not stopped);\n"                                 \
	"  closing := any stopped;\n"                                    \
	"  closed := all (stopped and idle);\n"                          \
	"  where (member) %s := %s(%s);\n"                               \
	"}\n"
#define TYPE_OUTPUTS 3
#define LIST_MAX 32

static bool valid_port(const struct gsock_flow_port *port)
{
	static const char *const names[2][5] = {
		{ "received", "seen", "yes", "no" },
		{ "fetch", "drop", "deliver" },
	};

	for (const char *const *name = names[port->output]; *name; name++)
		if (!strcmp(port->name, *name))
			return port->type == GSOCK_FLOW_SET;
	return false;
}

/*
 * Write the names of the inputs and of the outputs of @type; the compiler allows no
 * repeats. Return NULL, the name of an invalid port, or "" if an output is missing.
 */
static const char *list_ports(const struct gsock_flow_program *type,
			      char lists[2][LIST_MAX])
{
	unsigned int outputs = 0;

	for (unsigned int i = 0; i < type->nports; i++) {
		const struct gsock_flow_port *port = &type->flows[i]->port;
		char *list = lists[port->output];

		if (!valid_port(port))
			return port->name;
		strcat(strcat(list, *list ? ", " : ""), port->name);
		outputs += port->output;
	}
	return outputs == TYPE_OUTPUTS ? NULL : "";
}

int channel_compile(struct gsock_channel *ch,
		    const struct gsock_flow_program *type)
{
	char lists[2][LIST_MAX] = {}, *text;
	const char *invalid = list_ports(type, lists);
	struct gsock_flow_error error;
	int err;

	if (invalid)
		return kit_fail(
			ch->loop, -EINVAL,
			"'%s' is not a channel's type, because of %s%s: a type "
			"has the "
			"outputs fetch, drop and deliver, and any of the "
			"inputs received, seen, yes and no, all as sets",
			type->name, *invalid ? "its port " : "a missing output",
			invalid);
	ch->custom = *type->text;
	ch->votes = flow_find(type, "yes", false) ||
		    flow_find(type, "no", false);
	if (asprintf(&text, "%s\n" SESSION_OBJECT, type->text, lists[1],
		     type->name, lists[0]) < 0)
		return kit_fail(ch->loop, -ENOMEM, "out of memory");
	err = gsock_flow_compile(text, NULL, &ch->program, &error);
	free(text);
	if (err)
		kit_fail(ch->loop, err, "'%s' cannot be a channel's type: %s",
			 type->name, error.message);
	return err;
}
