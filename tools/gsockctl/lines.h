/* SPDX-License-Identifier: GPL-2.0 */
/* Standard input as lines, each of which becomes a message. */
#ifndef GSOCKCTL_LINES_H
#define GSOCKCTL_LINES_H

#include <stdbool.h>
#include <stddef.h>

/**
 * struct lines - buffered input
 * @buf: the buffer, which holds the longest message and some read-ahead
 * @from: offset in @buf of the current line
 * @to: offset in @buf of the end of the input
 * @len: length of the current line without its newline, if it is @complete
 * @complete: the current line has been read to its end
 * @eof: no more input will be read
 */
struct lines {
	char *buf;
	size_t from;
	size_t to;
	size_t len;
	bool complete;
	bool eof;
};

void lines_init(struct lines *in);
void lines_free(struct lines *in);
/*
 * Call read(2) once, when the current line is neither complete nor too long. Return 0
 * or -errno. The last line may lack its newline.
 */
int lines_read(struct lines *in);
/* Go on to the line after the current one, which is complete. */
void lines_next(struct lines *in);
/* Discard all input, as if it had ended. */
void lines_discard(struct lines *in);
/* Return true if the current line is incomplete, and exceeds GROUP_MSG_MAX already. */
bool lines_too_long(const struct lines *in);

static inline const char *lines_current(const struct lines *in)
{
	return in->buf + in->from;
}

#endif /* GSOCKCTL_LINES_H */
