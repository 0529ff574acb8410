/* SPDX-License-Identifier: GPL-2.0 */
/* The directory in which a host keeps what its node must remember across a reboot. */
#ifndef GSOCKCTL_CONFIG_STATE_H
#define GSOCKCTL_CONFIG_STATE_H

#include <stdbool.h>
#include "replace.h"

#define STATE_PARENT "/var/lib"
#define STATE_DIR STATE_PARENT "/gsock"

/* Replace the file @path, which is in STATE_DIR, by @text, durably. Return 0 or -errno. */
int state_store(const char *path, const char *text);
/*
 * Overwrite the file @path by @text, durably. That needs no room, unless the file system copies
 * on write, and is atomic for up to 512 bytes. Return 0, -ERANGE if the file has another length
 * than @text, or another -errno.
 */
int state_overwrite(const char *path, const char *text);

/* The two steps of state_store(), for a text that depends on its own file; see struct draft. */
int state_draft_open(struct draft *draft, const char *path);
int state_draft_commit(struct draft *draft, const char *text);

/* Return true in a PID namespace other than the machine's initial one. */
bool state_in_container(void);
/**
 * state_is_own() - tell whether STATE_DIR belongs to the node of this network namespace
 * @of_machine: the directory is known to have been set up outside any container
 *
 * Each network namespace has a node, and many may see the same directory. Only one of them
 * may take its identity from there, or the others would be clones of the host.
 *
 * Return: true for that one namespace.
 */
bool state_is_own(bool of_machine);

/* Return true if both paths exist, and lead to the same file. */
bool is_same_file(const char *path, const char *other_path);

#endif /* GSOCKCTL_CONFIG_STATE_H */
