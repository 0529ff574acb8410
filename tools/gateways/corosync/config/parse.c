// SPDX-License-Identifier: GPL-2.0
/*
 * The syntax of corosync.conf(5), and the keys that its options have in cmap_keys(7).
 * A line is empty, a comment, "SECTION {", "NAME: VALUE" or "}".
 *
 * Three sections can be repeated, and their keys contain an index. That may come from
 * any line of the section, so the options are collected before they are stored.
 */
#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "config/config.h"
#include "config/options.h"

#define LINE_SIZE 512
#define SETTINGS_MAX 4096
#define DEPTH_MAX 8

#define NODE_SECTION "nodelist.node"
#define LINK_SECTION "totem.interface"
#define LOGGER_SECTION "logging.logger_subsys"

/**
 * struct setting - a line "NAME: VALUE"
 * @path: the names of its sections and its own, separated by dots
 * @name: the last part of @path
 * @value: the value
 * @line: its number
 * @section_line: the number of the line that opens its innermost section, or 0
 * @node: in a section "node", the index of that
 */
struct setting {
	char path[MAP_KEY_SIZE];
	const char *name;
	char value[LINE_SIZE];
	int line;
	int section_line;
	unsigned int node;
};

/* A section that is open, with the length of the path outside it. */
struct section {
	int line;
	size_t outer_len;
};

struct parser {
	struct config *config;
	const struct config_host *host;
	const char *file;
	int line;
	/* The names of the open sections, each followed by a dot. */
	char path[MAP_KEY_SIZE];
	struct section sections[DEPTH_MAX];
	int depth;
	struct table settings;
};

__attribute__((format(printf, 2, 3))) static bool fail(struct parser *parser,
						       const char *format, ...)
{
	char cause[CONFIG_ERROR_SIZE / 2];
	va_list args;

	va_start(args, format);
	vsnprintf(cause, sizeof(cause), format, args);
	va_end(args);

	snprintf(parser->config->error, CONFIG_ERROR_SIZE, "%s:%d: %s",
		 parser->file, parser->line, cause);
	return false;
}

/* ---- lines ---- */

static char *trim(char *text)
{
	size_t len = strlen(text);

	while (len && isspace((unsigned char)text[len - 1]))
		text[--len] = '\0';
	return text + strspn(text, " \t");
}

static bool check_name(struct parser *parser, const char *name)
{
	if (!*name || strchr(name, '.'))
		return fail(parser, "expected a name without dots");
	if (strlen(parser->path) + strlen(name) + 1 >= MAP_KEY_SIZE)
		return fail(parser, "the name is too long");
	return true;
}

static bool open_section(struct parser *parser, const char *name)
{
	struct config *config = parser->config;

	if (!check_name(parser, name))
		return false;
	if (parser->depth == DEPTH_MAX)
		return fail(parser, "the sections are nested too deeply");

	parser->sections[parser->depth++] = (struct section){
		.line = parser->line,
		.outer_len = strlen(parser->path),
	};
	strcat(strcat(parser->path, name), ".");

	if (!strcmp(parser->path, NODE_SECTION ".") &&
	    ++config->n_node_sections > CONFIG_NODES_MAX)
		return fail(parser, "a cluster has at most %d nodes",
			    CONFIG_NODES_MAX);
	return true;
}

static bool close_section(struct parser *parser)
{
	if (!parser->depth)
		return fail(parser, "this brace closes no section");

	parser->path[parser->sections[--parser->depth].outer_len] = '\0';
	return true;
}

static bool add_setting(struct parser *parser, const char *name,
			const char *value)
{
	struct setting *setting;

	if (!check_name(parser, name))
		return false;
	if (parser->settings.n == SETTINGS_MAX)
		return fail(parser, "the file has too many options");

	setting = zalloc(sizeof(*setting));
	setting->name = strcpy(stpcpy(setting->path, parser->path), name);
	strcpy(setting->value, value);
	setting->line = parser->line;
	if (parser->depth)
		setting->section_line =
			parser->sections[parser->depth - 1].line;
	setting->node = parser->config->n_node_sections - 1;
	table_insert(&parser->settings, parser->settings.n, setting);
	return true;
}

static bool parse_line(struct parser *parser, char *line)
{
	char *brace, *colon;

	line = trim(line);
	if (!*line || *line == '#')
		return true;
	if (!strcmp(line, "}"))
		return close_section(parser);

	brace = strchr(line, '{');
	if (brace && brace[1])
		return fail(parser, "a line must end after '{'");
	if (brace) {
		line[strcspn(line, ":{")] = '\0';
		return open_section(parser, trim(line));
	}

	colon = strchr(line, ':');
	if (!colon)
		return fail(parser,
			    "expected 'NAME: VALUE', 'SECTION {' or '}'");
	*colon = '\0';
	return add_setting(parser, trim(line), trim(colon + 1));
}

static bool parse_lines(struct parser *parser, const char *text, size_t len)
{
	char line[LINE_SIZE];

	for (size_t start = 0; start < len;) {
		const char *end = memchr(text + start, '\n', len - start);
		size_t line_len = end ? (size_t)(end - text) - start :
					len - start;

		parser->line++;
		if (line_len >= sizeof(line))
			return fail(parser, "the line is too long");
		if (memchr(text + start, '\0', line_len))
			return fail(parser, "the line has a null byte");

		memcpy(line, text + start, line_len);
		line[line_len] = '\0';
		if (!parse_line(parser, line))
			return false;
		start += line_len + 1;
	}

	if (!parser->depth)
		return true;
	parser->line = parser->sections[parser->depth - 1].line;
	return fail(parser, "this section is not closed");
}

/* ---- keys ---- */

/* Return the value of the option @name in the section of @setting, or @otherwise. */
static const char *sibling(const struct parser *parser,
			   const struct setting *setting, const char *name,
			   const char *otherwise)
{
	for (size_t i = 0; i < parser->settings.n; i++) {
		const struct setting *other = parser->settings.items[i];

		if (other->section_line == setting->section_line &&
		    !strcmp(other->name, name))
			return other->value;
	}
	return otherwise;
}

/* Return true if the option only provides the index of its section. */
static bool is_index(const struct setting *setting)
{
	return !strcmp(setting->path, LINK_SECTION ".linknumber") ||
	       !strcmp(setting->path, LINK_SECTION ".ringnumber");
}

/* Write the key of @setting to the @size bytes at @key, as far as it fits. */
static void make_key(const struct parser *parser, const struct setting *setting,
		     char *key, size_t size)
{
	const char *index;

	if (has_prefix(setting->path, NODE_SECTION ".")) {
		snprintf(key, size, NODE_SECTION ".%u.%s", setting->node,
			 setting->path + strlen(NODE_SECTION "."));
	} else if (has_prefix(setting->path, LINK_SECTION ".")) {
		index = sibling(parser, setting, "ringnumber", "0");
		index = sibling(parser, setting, "linknumber", index);
		snprintf(key, size, LINK_SECTION ".%s.%s", index,
			 setting->path + strlen(LINK_SECTION "."));
	} else if (has_prefix(setting->path, LOGGER_SECTION ".")) {
		index = sibling(parser, setting, "subsys", "");
		snprintf(key, size, LOGGER_SECTION ".%s.%s", index,
			 setting->path + strlen(LOGGER_SECTION "."));
	} else {
		snprintf(key, size, "%s", setting->path);
	}
}

static bool parse_number(const char *text, int type, uint64_t *number)
{
	uint64_t max = UINT64_MAX >> (64 - 8 * map_type_size(type));
	char *end;

	errno = 0;
	*number = strtoull(text, &end, 10);
	return isdigit((unsigned char)*text) && !*end && !errno &&
	       *number <= max;
}

/* Store an option of the section "uidgid", whose value becomes a part of the key. */
static bool store_account(struct parser *parser, const struct setting *setting)
{
	bool is_group = !strcmp(setting->name, "gid");
	char key[MAP_KEY_SIZE];
	uint64_t number;
	uint32_t id;

	if (parse_number(setting->value, CMAP_VALUETYPE_UINT32, &number))
		id = number;
	else if (!parser->host->find_account(setting->value, is_group, &id))
		return fail(parser, "there is no %s '%s' on this host",
			    is_group ? "group" : "user", setting->value);

	snprintf(key, sizeof(key), "uidgid.config.%s.%u", setting->name, id);
	if (map_set_number(&parser->config->map, key, CMAP_VALUETYPE_UINT8,
			   1) != CS_OK)
		return fail(parser, "there are too many options");
	return true;
}

static bool store_value(struct parser *parser, const struct setting *setting,
			int type)
{
	struct map *map = &parser->config->map;
	char key[2 * LINE_SIZE];
	cs_error_t error;
	uint64_t number;

	make_key(parser, setting, key, sizeof(key));
	if (type == CMAP_VALUETYPE_STRING)
		error = map_set_string(map, key, setting->value);
	else if (parse_number(setting->value, type, &number))
		error = map_set_number(map, key, type, number);
	else
		return fail(parser, "%s must be an unsigned number of %zu bits",
			    setting->path, 8 * map_type_size(type));

	if (error != CS_OK)
		return fail(parser, "'%s' is not a valid key of cmap", key);
	map_find(map, key)->line = setting->line;
	return true;
}

/* Warn of a @setting that is not supported, or fail if @option must not be ignored. */
static bool ignore_setting(struct parser *parser, const struct setting *setting,
			   const struct option_type *option)
{
	struct table *warnings = &parser->config->warnings;
	char *warning;

	if (!option->may_ignore && *option->values)
		return fail(parser, "%s: '%s' is not supported, only: %s",
			    setting->path, setting->value, option->values);
	if (!option->may_ignore)
		return fail(parser,
			    "%s is not supported; see gsock-corosync(8)",
			    setting->path);

	warning = zalloc(CONFIG_ERROR_SIZE);
	snprintf(warning, CONFIG_ERROR_SIZE, "%s:%d: %s has no effect",
		 parser->file, setting->line, setting->path);
	table_insert(warnings, warnings->n, warning);
	return true;
}

static bool store_setting(struct parser *parser, const struct setting *setting)
{
	const struct option_type *option = option_find(setting->path);
	bool is_main_file = !strcmp(parser->file, parser->config->file);

	parser->line = setting->line;
	if (!option_supports(option, setting->value) &&
	    !ignore_setting(parser, setting, option))
		return false;

	if (has_prefix(setting->path, "uidgid."))
		return store_account(parser, setting);
	if (!is_main_file)
		return fail(parser,
			    "this file may only have 'uidgid' sections");
	if (is_index(setting))
		return true;
	return store_value(parser, setting, option->type);
}

bool config_parse(struct config *config, const struct config_host *host,
		  const char *file, const char *text, size_t len)
{
	struct parser parser = { .config = config, .host = host, .file = file };
	bool ok = parse_lines(&parser, text, len);
	size_t i;

	for (i = 0; ok && i < parser.settings.n; i++)
		ok = store_setting(&parser, parser.settings.items[i]);

	for (i = 0; i < parser.settings.n; i++)
		free(parser.settings.items[i]);
	free(parser.settings.items);
	return ok;
}

void config_log_ignored(const struct config *config)
{
	for (size_t i = 0; i < config->warnings.n; i++)
		log_warning("%s", (const char *)config->warnings.items[i]);
}
