// SPDX-License-Identifier: LGPL-2.1-or-later
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include "base/log.h"

#define LINE_BYTES 2048
#define LINES_PER_SECOND 5

static void print_line(const char *fmt, va_list args)
{
	char line[LINE_BYTES];

	vsnprintf(line, sizeof(line), fmt, args);
	fprintf(stderr, "gsock-etcd: %s\n", line);
}

void log_line(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	print_line(fmt, args);
	va_end(args);
}

void log_limited(const char *fmt, ...)
{
	static unsigned int lines;
	static time_t second;
	time_t now = time(NULL);
	va_list args;

	if (now != second)
		lines = 0;
	second = now;
	if (lines == LINES_PER_SECOND)
		return;
	lines++;

	va_start(args, fmt);
	print_line(fmt, args);
	va_end(args);
}

void die(int status, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	print_line(fmt, args);
	va_end(args);
	exit(status);
}
