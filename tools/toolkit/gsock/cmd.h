/* SPDX-License-Identifier: GPL-2.0 */
/*
 * What the subcommands of gsock and gsock-experimental share. A file in cmd/ defines a noun
 * with NOUN(); parsing, help and completion all work from those tables.
 */
#ifndef GSOCK_CMD_H
#define GSOCK_CMD_H

#include <stdbool.h>
#include <stdint.h>
#include "command.h"
#include "output.h"
#include "port/loop.h"

/* Define a noun; the arguments initialize a struct noun. The linker collects them. */
#define NOUN(...) NAMED_NOUN(this_noun, __VA_ARGS__)
/* The same for a file with several nouns, each in a @variable of its own. */
#define NAMED_NOUN(variable, ...)                      \
	static const struct noun variable              \
		__attribute__((used, section("nouns"), \
			       aligned(sizeof(void *)))) = { __VA_ARGS__ }

/* Print gsock_loop_error(), and return EXIT_REFUSED. */
int cmd_failed(const struct cmd *cmd);

/*
 * Print gsock_loop_error() for the library's error @err. Return EXIT_USAGE if the
 * library has rejected an argument, and otherwise EX_OSERR.
 */
int cmd_failed_with(const struct cmd *cmd, int err);

/*
 * The next two return the value of an option, or @absent. They exit with a usage error if
 * the value is invalid, so call them before changing anything. A time is a decimal
 * number with the unit ms, s (the default), m or h, and is returned in milliseconds.
 */
uint64_t cmd_num(const struct cmd *cmd, const char *name, uint64_t min,
		 uint64_t max, uint64_t absent);
int cmd_time(const struct cmd *cmd, const char *name, int absent);
/* Like cmd_time(), for the argument @text. */
int cmd_time_argument(const struct cmd *cmd, const char *text);

/*
 * Block signal @sig, and have cmd_step() return it. A child process inherits the
 * signal mask, and must clear it before it runs a command.
 */
void cmd_catch(struct cmd *cmd, int sig);
/* Run gsock_loop_step(). Return a caught signal that has arrived, or 0. */
int cmd_step(struct cmd *cmd, int timeout_ms);

/* A shell reports the death of a process by a signal as this plus the signal. */
#define EXIT_SIGNAL_BASE 128

/* Convert the status from waitpid(2) to an exit status, as a shell does. */
int shell_status(int wait_status);

/* Print the name of a host, or "node-ID" if @host is empty. */
void print_host(const char *host, uint32_t node);

static inline void json_add_text(struct json_object *obj, const char *key,
				 const char *text)
{
	json_object_object_add(obj, key, json_object_new_string(text));
}

static inline void json_add_num(struct json_object *obj, const char *key,
				uint64_t num)
{
	json_object_object_add(obj, key, json_num(num));
}

static inline void json_add_bool(struct json_object *obj, const char *key,
				 bool value)
{
	json_object_object_add(obj, key, json_object_new_boolean(value));
}

#endif /* GSOCK_CMD_H */
