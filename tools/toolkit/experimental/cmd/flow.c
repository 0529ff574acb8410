// SPDX-License-Identifier: GPL-2.0
/*
 * gsock flow: the verbs, loading a program, and reporting its errors.
 *
 * A program's ports are its inputs and outputs. Their qualifiers are promises
 * that the compiler proves: "same" at all members, "up" for never falling, and
 * "s-up" for both. See gsock-flow(7).
 */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include "flow.h"
#include "lang/program.h"
#include "text.h"
#include "experiments.h"

/* The file of the command line. One more byte than allowed shows that it is too long. */
static char text[GSOCK_FLOW_TEXT_MAX + 1];
static size_t text_len;

/* Return true if the UTF-8 character at @p is a control character other than a tab. */
static bool is_control(const unsigned char *p)
{
	bool is_c0 = *p < ' ' && *p != '\t';
	bool is_del = *p == 0x7f;
	bool is_c1 = p[0] == 0xc2 && p[1] < 0xa0;

	return is_c0 || is_del || is_c1;
}

/* Return the bytes in the character at @p. An invalid byte counts as a character. */
static size_t char_len(const unsigned char *p, const unsigned char *end)
{
	return utf8_len(p, end) ?: 1;
}

/* Print the line at @p, with "?" in place of what could affect the terminal. */
static void print_line(FILE *out, const unsigned char *p,
		       const unsigned char *end)
{
	while (p < end && *p != '\n' && *p != '\r') {
		size_t len = utf8_len(p, end);

		if (!len || is_control(p))
			fputc('?', out);
		else
			fwrite(p, 1, len, out);
		p += char_len(p, end);
	}
	fputc('\n', out);
}

/* Print a caret under @column of the line at @p. Copying its tabs keeps them aligned. */
static void print_caret(FILE *out, const unsigned char *p,
			const unsigned char *end, uint32_t column)
{
	while (--column && p < end) {
		fputc(*p == '\t' ? '\t' : ' ', out);
		p += char_len(p, end);
	}
	fputs("^\n", out);
}

/* Print @line of the file, and a caret under @column. Both count from 1. */
static void print_excerpt(FILE *out, uint32_t line, uint32_t column)
{
	const unsigned char *start = (const unsigned char *)text;
	const unsigned char *end = start + text_len;
	uint32_t current = 1;
	int margin;

	while (current < line)
		if (*start++ == '\n')
			current++;

	margin = fprintf(out, "%5u ", line);
	fputs("| ", out);
	print_line(out, start, end);

	fprintf(out, "%*s| ", margin, "");
	print_caret(out, start, end, column);
}

static struct json_object *error_json(const char *source,
				      const struct gsock_flow_error *e)
{
	struct json_object *obj = json_object_new_object();

	json_add_text(obj, "file", source);
	json_add_num(obj, "line", e->line);
	json_add_num(obj, "column", e->column);
	json_add_text(obj, "error", e->message);
	json_add_text(obj, "remedy", e->remedy);
	return obj;
}

struct json_object *flow_report(const struct cmd *cmd, FILE *out,
				const char *source,
				const struct gsock_flow_error *e)
{
	/* The message is the condition, and perhaps ": " and the reason. */
	const char *reason = strstr(e->message, ": ");
	int condition_len = reason ? reason - e->message :
				     (int)strlen(e->message);

	if (cmd->json)
		return error_json(source, e);

	fputs(source, out);
	if (e->line)
		fprintf(out, ":%u:%u", e->line, e->column);
	fprintf(out, ": error: %.*s\n", condition_len, e->message);

	if (e->line)
		print_excerpt(out, e->line, e->column);
	if (reason)
		fprintf(out, "reason%s\n", reason);
	if (*e->remedy)
		fprintf(out, "remedy: %s\n", e->remedy);
	return NULL;
}

static void read_text(const struct cmd *cmd, const char *path)
{
	FILE *file = fopen(path, "re");
	const char *bad;

	if (file)
		text_len = fread(text, 1, sizeof(text), file);
	if (!file || ferror(file))
		exit(cmd_error(cmd, EXIT_USAGE, "%s: %m", path));
	fclose(file);

	/* The compiler refuses a text that is too long, so that must keep its length. */
	bad = text_len < sizeof(text) ? text_accept(text, &text_len) : NULL;
	if (bad)
		exit(cmd_error(cmd, EXIT_USAGE, "%s %s", path, bad));
}

/* Compile the object @name of the standard library, or exit. */
static struct gsock_flow_program *compile_builtin(const struct cmd *cmd,
						  const char *name, bool prove)
{
	struct gsock_flow_program *program;
	struct gsock_flow_error error;

	if (cmd_opt(cmd, "object"))
		exit(cmd_error(cmd, EXIT_USAGE,
			       "--object needs a file; write './%s'", name));

	if (flow_compile("", 0, name, prove, &program, &error))
		exit(cmd_error(cmd, EXIT_USAGE,
			       "%s: %s; write './%s' for a file", error.message,
			       error.remedy, name));
	return program;
}

static __attribute__((noreturn)) void
refuse(const struct cmd *cmd, const char *source,
       const struct gsock_flow_error *error)
{
	struct json_object *obj = flow_report(cmd, stderr, source, error);

	if (obj)
		json_line(obj);
	exit(EXIT_REFUSED);
}

/* Compile the file @path, or exit. */
static struct gsock_flow_program *compile_file(const struct cmd *cmd,
					       const char *path, bool prove)
{
	const char *object = cmd_opt(cmd, "object");
	struct gsock_flow_program *program;
	struct gsock_flow_error error;

	read_text(cmd, path);
	if (flow_compile(text, text_len, object, prove, &program, &error))
		refuse(cmd, path, &error);
	return program;
}

struct gsock_flow_program *flow_read(const struct cmd *cmd, const char *source,
				     bool prove)
{
	if (strpbrk(source, "./"))
		return compile_file(cmd, source, prove);
	return compile_builtin(cmd, source, prove);
}

struct gsock_flow_program *flow_read_nested(const struct cmd *cmd,
					    const char *source, bool prove)
{
	struct gsock_flow_program *flat = flow_read(cmd, source, prove),
				  *nested;
	unsigned int levels = cmd_num(cmd, "levels", 1, FLOW_LEVELS_MAX,
				      flat->own_parent ? 2 : 1);
	struct gsock_flow_error error;

	if (levels == 1)
		return flat;
	if (!flat->recursive)
		exit(cmd_error(cmd, EXIT_USAGE,
			       "--levels: '%s' has no 'parent', and so runs in "
			       "one group",
			       flat->name));

	if (flow_nest(flat, levels, prove, &nested, &error))
		refuse(cmd, source, &error);
	gsock_flow_program_free(flat);
	return nested;
}

static struct json_object *ports_json(const struct gsock_flow_program *program,
				      bool output)
{
	struct json_object *list = json_object_new_array(), *obj;
	const struct gsock_flow_port *port;
	unsigned int i;

	for (i = 0; (port = gsock_flow_program_port(program, i)); i++) {
		if (port->output != output)
			continue;

		obj = json_object_new_object();
		json_add_text(obj, "name", port->name);
		json_add_text(obj, "type", flow_type_name(port->type));
		json_add_text(obj, "qualifier",
			      flow_qualifier_name(port->qualifier));
		json_object_array_add(list, obj);
	}
	return list;
}

/* Print the outputs or the inputs, as a program declares them. */
static void print_ports(const struct gsock_flow_program *program, bool output)
{
	const struct gsock_flow_port *port;
	const char *separator = "";
	unsigned int i;

	for (i = 0; (port = gsock_flow_program_port(program, i)); i++) {
		if (port->output != output)
			continue;

		printf("%s%s%s%s %s", separator,
		       flow_qualifier_name(port->qualifier),
		       port->qualifier ? " " : "", flow_type_name(port->type),
		       port->name);
		separator = ", ";
	}
}

static int flow_check(struct cmd *cmd)
{
	struct gsock_flow_program *program =
		flow_read_nested(cmd, cmd->argv[0], true);
	struct json_object *obj;
	char hash[17];

	if (!cmd->json) {
		printf("ok: %s(", program->name);
		print_ports(program, false);
		printf(") : ");
		print_ports(program, true);
		putchar('\n');
		return EXIT_OK;
	}

	sprintf(hash, "%016" PRIx64, program->hash);
	obj = json_object_new_object();
	json_add_text(obj, "object", program->name);
	json_add_text(obj, "hash", hash);
	json_object_object_add(obj, "inputs", ports_json(program, false));
	json_object_object_add(obj, "outputs", ports_json(program, true));
	json_line(obj);
	return EXIT_OK;
}

static const struct opt check_opts[] = { FLOW_OBJECT_OPT, FLOW_LEVELS_OPT, {} };

static const struct verb verbs[] = {
	{ "run", flow_run, "PROGRAM NAME [INPUT=VALUE]...",
	  "Run a program with the other members of a group.", 2, INT_MAX,
	  flow_run_opts },
	{ "check", flow_check, "PROGRAM",
	  "Compile a program, and prove its qualifiers.", 1, 1, check_opts },
	{ "simulate", flow_simulate, "PROGRAM",
	  "Search for a run that breaks a qualifier or an invariant.", 1, 1,
	  flow_simulate_opts },
	{}
};

EXPERIMENT(flow, verbs);
