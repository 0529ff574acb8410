/* SPDX-License-Identifier: GPL-2.0 */
/* gsockctl key. */
#ifndef GSOCKCTL_CMD_KEY_H
#define GSOCKCTL_CMD_KEY_H

#include "gsockctl.h"
#include "output.h"

int key_generate(struct cmd *cmd);
int key_show(struct cmd *cmd);

/* Return a JSON object with the key's @id. */
struct json_object *key_json(uint32_t id);

#endif /* GSOCKCTL_CMD_KEY_H */
