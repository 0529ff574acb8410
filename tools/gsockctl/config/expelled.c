// SPDX-License-Identifier: GPL-2.0
/*
 * The stored list of expulsions. The nodes pass that list on to each other. For the case
 * that all of them reboot, "node track" stores it, and "restore" loads it before the
 * node has a bearer. Each line of the file has the form
 *
 *	expelled|readmitted HOST STAMP
 *
 * The stamp of an expulsion is odd, and that of a readmission is even.
 *
 * An expulsion is an operator's decision to keep a host out of the cluster. Of
 * two decisions about one host, that with the higher stamp wins. So
 * readmissions are stored too, or an old expulsion could return from another
 * node.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "config/expelled.h"
#include "args.h"

static const char *decision_word(bool expelled)
{
	return expelled ? "expelled" : "readmitted";
}

/* Return the file's content for the list @rec. The caller frees it. */
static char *list_text(const struct gsock_rec *rec)
{
	char *text = NULL;
	size_t size;
	FILE *f = check_alloc(open_memstream(&text, &size));

	for (; rec; rec = gsock_rec_next(rec))
		fprintf(f, "%s %s %" PRIu64 "\n",
			decision_word(
				gsock_rec_num(rec, GSOCK_A_EXPULSION_EXPELLED)),
			gsock_rec_str(rec, GSOCK_A_EXPULSION_HOST),
			gsock_rec_num(rec, GSOCK_A_EXPULSION_STAMP));
	return check_alloc(fclose(f) ? NULL : text);
}

bool expelled_is_stored(const struct gsock_rec *list)
{
	FILE *f = fopen(EXPELLED_FILE, "re");
	char *text, *stored = NULL;
	size_t size = 0;
	bool same = !list;

	if (!f)
		return same;

	if (getdelim(&stored, &size, '\0', f) > 0) {
		text = list_text(list);
		same = !strcmp(text, stored);
		free(text);
	}
	free(stored);
	fclose(f);
	return same;
}

int expelled_store(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	struct gsock_rec *list;
	int err, ret = 0;

	err = gsock_expulsion_list(ctx, &list);
	if (err)
		return kernel_error(cmd, ctx, err);

	if (list && !expelled_is_stored(list)) {
		char *text = list_text(list);

		ret = state_store(cmd, EXPELLED_FILE, text);
		free(text);
	}
	gsock_rec_free(list);
	return ret;
}

/* Pass each line of @f to the kernel. Return 0 or -errno; -EINVAL if @f is damaged. */
static int restore_lines(FILE *f, struct gsock_ctx *ctx)
{
	char word[16], host[GROUP_HOST_MAX + 1];
	uint64_t stamp;
	int fields, err;

	for (;;) {
		fields = fscanf(f, "%15s %63s %" SCNu64, word, host, &stamp);
		if (fields == EOF && !ferror(f))
			return 0;
		if (fields != 3 || !stamp ||
		    strcmp(word, decision_word(stamp & 1)))
			return -EINVAL;

		err = gsock_expulsion_restore(ctx, host, stamp);
		if (err)
			return err;
	}
}

int expelled_restore(const struct cmd *cmd, struct gsock_ctx *ctx)
{
	FILE *f = fopen(EXPELLED_FILE, "re");
	int err;

	if (!f && errno == ENOENT)
		return 0;
	if (!f)
		return refusal(cmd, EXPELLED_FILE ": %s", strerror(errno));

	err = restore_lines(f, ctx);
	fclose(f);

	if (err == -EINVAL)
		return refusal(cmd, EXPELLED_FILE ": is damaged; copy it from "
						  "another node, or delete it");
	return err ? kernel_error(cmd, ctx, err) : 0;
}
