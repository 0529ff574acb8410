/* SPDX-License-Identifier: GPL-2.0 */
/* The tables of nouns, verbs and options, with their help texts. */
#ifndef GSOCKCTL_COMMANDS_H
#define GSOCKCTL_COMMANDS_H

#include "cmdline.h"

extern const struct program gsockctl;
/* The option "-b FILE", among the common options. */
extern const struct opt *const batch_option;

#endif /* GSOCKCTL_COMMANDS_H */
