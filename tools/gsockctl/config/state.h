/* SPDX-License-Identifier: GPL-2.0 */
/* The numbers that a host remembers across a reboot, each in a file of its own. */
#ifndef GSOCKCTL_CONFIG_STATE_H
#define GSOCKCTL_CONFIG_STATE_H

#include <stdbool.h>
#include <stdint.h>

#define STATE_PARENT "/var/lib"
#define STATE_DIR STATE_PARENT "/gsock"

/*
 * Set *@value to the number in the file @path, or to 0 if there is no such file. Return 0,
 * -EBADMSG if the file has no number, or another -errno.
 */
int state_read(const char *path, uint64_t *value);
/* Replace the file @path, which is in STATE_DIR, by @value, durably. Return 0 or -errno. */
int state_store(const char *path, uint64_t value);
/*
 * Return true in a user namespace that may not write to STATE_DIR. The files there are
 * then those of the host's node, and the node of this namespace has none.
 */
bool state_is_foreign(void);

#endif /* GSOCKCTL_CONFIG_STATE_H */
