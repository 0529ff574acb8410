// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The program of a channel: the type, embedded in an object that ends the
 * sessions.
 *
 * A session is closed when all members have stopped sending and are idle: the
 * type has dropped all their messages. The input "member" is false at a joiner,
 * which so stays out of the type until the next session.
 */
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
/* Room for the names of all inputs, or of all outputs, with commas between them. */
#define LIST_MAX 32

static bool valid_port(const struct gsock_flow_port *port)
{
	static const char *const inputs[] = { "received", "seen", "yes", "no",
					      NULL };
	static const char *const outputs[] = { "fetch", "drop", "deliver",
					       NULL };
	const char *const *names = port->output ? outputs : inputs;

	for (size_t i = 0; names[i]; i++)
		if (!strcmp(port->name, names[i]))
			return port->type == GSOCK_FLOW_SET;
	return false;
}

/* @port is the name of the invalid port, or NULL if an output is missing. */
static int refuse_type(struct gsock_channel *ch,
		       const struct gsock_flow_program *type, const char *port)
{
	return kit_fail(
		ch->loop, -EINVAL,
		"'%s' is not a channel's type, because of %s%s: a type "
		"has the outputs fetch, drop and deliver, and any of the "
		"inputs received, seen, yes and no, all as sets",
		type->name, port ? "its port " : "a missing output",
		port ?: "");
}

/*
 * Check the ports of @type, and append their names to @inputs and @outputs. The compiler
 * allows no name twice, so they fit.
 */
static int list_ports(struct gsock_channel *ch,
		      const struct gsock_flow_program *type,
		      char inputs[LIST_MAX], char outputs[LIST_MAX])
{
	unsigned int noutputs = 0;

	for (unsigned int i = 0; i < type->nports; i++) {
		const struct gsock_flow_port *port = &type->flows[i]->port;
		char *list = port->output ? outputs : inputs;

		if (!valid_port(port))
			return refuse_type(ch, type, port->name);

		if (*list)
			strcat(list, ", ");
		strcat(list, port->name);
		if (port->output)
			noutputs++;
	}

	if (noutputs != TYPE_OUTPUTS)
		return refuse_type(ch, type, NULL);
	return 0;
}

int channel_compile(struct gsock_channel *ch,
		    const struct gsock_flow_program *type)
{
	char inputs[LIST_MAX] = "", outputs[LIST_MAX] = "", *text;
	struct gsock_flow_error error;
	int err;

	err = list_ports(ch, type, inputs, outputs);
	if (err)
		return err;

	/* A type of the standard library is compiled from an empty text. */
	ch->custom = *type->text != '\0';
	ch->votes = flow_find(type, "yes", false) ||
		    flow_find(type, "no", false);

	/* The compiler chooses the last object of a text, which is the session. */
	if (asprintf(&text, "%s\n" SESSION_OBJECT, type->text, outputs,
		     type->name, inputs) < 0)
		return kit_fail(ch->loop, -ENOMEM, "out of memory");
	err = gsock_flow_compile(text, NULL, &ch->program, &error);
	free(text);
	if (err)
		return kit_fail(ch->loop, err,
				"'%s' cannot be a channel's type: %s",
				type->name, error.message);
	return 0;
}
