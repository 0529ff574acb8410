// SPDX-License-Identifier: GPL-2.0
/* Received messages as gsockctl cat prints them. */
#include <stdio.h>
#include "message.h"
#include "print.h"

void json_add_name(struct json_object *obj, const struct name *name)
{
	json_add_num(obj, "node", name->node);
	json_add_str(obj, "host", name->host);
	json_add_num(obj, "port", name->port);
	json_add_str(obj, "label", name->label);
	json_add_id(obj, "incarnation", name->inc);
}

const struct name *message_sender(struct names *names,
				  const struct gsock_rx *rx)
{
	const struct sockaddr_group *from = gsock_rx_sender(rx);

	return names_lookup(names, from->sgr_node, from->sgr_inc,
			    from->sgr_port);
}

void message_print(struct names *names, const struct gsock_rx *rx)
{
	char buf[NAME_TEXT_MAX];
	size_t len;
	const void *data = gsock_rx_data(rx, &len);

	printf("%s: ", name_text(message_sender(names, rx), buf));
	print_safe(data, len);
	putchar('\n');
}

struct json_object *message_json(struct names *names, const struct gsock_rx *rx,
				 const char *event)
{
	const struct group_msg_info *info = gsock_rx_info(rx);
	struct json_object *obj = json_object_new_object();
	size_t len;
	const void *data = gsock_rx_data(rx, &len);

	json_add_str(obj, "event", event);
	json_add_name(obj, message_sender(names, rx));
	if (info) {
		json_add_id(obj, "epoch", info->view.epoch);
		json_add_num(obj, "seq", info->view.seq);
		json_add_num(obj, "position", info->position);
		json_add_str(obj, "order", gsock_order_name(info->order));
	}
	json_bytes(obj, data, len);
	return obj;
}
