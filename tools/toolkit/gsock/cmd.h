/* SPDX-License-Identifier: GPL-2.0 */
/*
 * What the subcommands of gsock share. Each file in cmd/ defines one noun with NOUN();
 * parsing, help and completion all work from those tables.
 */
#ifndef GSOCK_CMD_H
#define GSOCK_CMD_H

#include <stdbool.h>
#include <stdint.h>
#include "cmdline.h"
#include "output.h"
#include "port/loop.h"

/* Exit status, as in gsock(1). A verb that runs a command may also return its status. */
enum { EXIT_OK, EXIT_REFUSED, EXIT_USAGE };

/* Define a noun; the arguments initialize a struct noun. The linker collects them. */
#define NOUN(...)                                      \
	static const struct noun this_noun             \
		__attribute__((used, section("nouns"), \
			       aligned(sizeof(void *)))) = { __VA_ARGS__ }
extern const struct noun __start_nouns[];
extern const struct noun __stop_nouns[];

/**
 * struct cmd - a parsed command line, as passed to the handler of its verb
 * @noun: the noun, or NULL
 * @verb: the verb, or NULL
 * @subject: the first argument if @noun has a subject, or NULL; it is not in @argv
 * @argc: number of arguments; within the limits of @verb
 * @argv: the arguments, without options
 * @command: the command after "--", null-terminated, or NULL
 * @given: the options in their order, ending with a NULL @opt
 * @json: --json was given
 * @input_line: the line of the input that is being parsed, which messages name; or 0
 * @loop: the event loop, with the common options applied
 * @signals: the signalfd of cmd_catch()
 * @signal: the signal that the current cmd_step() has read
 * @signal_code: its si_code
 */
struct cmd {
	const struct noun *noun;
	const struct verb *verb;
	const char *subject;
	int argc;
	char **argv;
	char **command;
	struct given *given;
	bool json;
	unsigned int input_line;
	struct gsock_loop *loop;
	struct kit_watch signals;
	int signal;
	int signal_code;
};

/* Print "gsock NOUN VERB: " and the message to standard error. Return @status. */
int cmd_error(const struct cmd *cmd, int status, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Print gsock_loop_error(), and return EXIT_REFUSED. */
int cmd_failed(const struct cmd *cmd);

/*
 * Print gsock_loop_error() for the library's error @err. Return EXIT_USAGE if the
 * library has rejected an argument, and otherwise EX_OSERR.
 */
int cmd_failed_with(const struct cmd *cmd, int err);

/* Return the last value of the option with the long form @name, or NULL. */
const char *cmd_opt(const struct cmd *cmd, const char *name);
/*
 * The next two return the value of an option, or @absent. They exit with EXIT_USAGE if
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
