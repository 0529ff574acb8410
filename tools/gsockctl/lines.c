// SPDX-License-Identifier: GPL-2.0
/* Standard input as lines. Unlike stdio, this never hides buffered input from poll(2). */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <gsock.h>
#include "lines.h"
#include "output.h"

/* Holds the longest line with its newline, plus read-ahead. */
#define BUF_SIZE (GROUP_MSG_MAX + 65536)

void lines_init(struct lines *in)
{
	*in = (struct lines){ .buf = check_alloc(malloc(BUF_SIZE)) };
}

void lines_free(struct lines *in)
{
	free(in->buf);
}

static void find_line(struct lines *in)
{
	const char *at = lines_current(in);
	size_t buffered = in->to - in->from;
	const char *end = memchr(at, '\n', buffered);

	in->complete = end || (in->eof && buffered);
	in->len = end ? (size_t)(end - at) : buffered;
}

int lines_read(struct lines *in)
{
	ssize_t n;

	if (in->from) {
		memmove(in->buf, lines_current(in), in->to - in->from);
		in->to -= in->from;
		in->from = 0;
	}

	n = read(STDIN_FILENO, in->buf + in->to, BUF_SIZE - in->to);
	if (n < 0)
		return errno == EINTR || errno == EAGAIN ? 0 : -errno;

	in->to += n;
	in->eof = !n;
	find_line(in);
	return 0;
}

void lines_next(struct lines *in)
{
	/* Skip the line, and its newline if it has one. */
	in->from += in->len;
	if (in->from < in->to)
		in->from++;
	find_line(in);
}

void lines_discard(struct lines *in)
{
	*in = (struct lines){ .buf = in->buf, .eof = true };
}

bool lines_too_long(const struct lines *in)
{
	return !in->complete && in->to - in->from > GROUP_MSG_MAX;
}
