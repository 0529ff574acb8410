// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Encoding, decoding and the socket, for participants and clients.
 *
 * All messages have one format: a type, a transaction id, a list of participants,
 * and data. A participant normally sends only COMMIT_STATUS. A client sends the
 * result of its survey with its request.
 */
#include <errno.h>
#include <stdio.h>
#include "commit/msg.h"

#define ASCII_DEL 0x7f

const char *commit_state_name(unsigned int state)
{
	static const char *const names[] = {
		[GSOCK_COMMIT_UNKNOWN] = "unknown",
		[GSOCK_COMMIT_PREPARING] = "preparing",
		[GSOCK_COMMIT_PREPARED] = "prepared",
		[GSOCK_COMMIT_PRECOMMITTED] = "precommitted",
		[GSOCK_COMMIT_COMMITTING] = "committing",
		[GSOCK_COMMIT_COMMITTED] = "committed",
		[GSOCK_COMMIT_ABORTING] = "aborting",
		[GSOCK_COMMIT_ABORTED] = "aborted",
	};

	return names[state < ARRAY_SIZE(names) ? state : GSOCK_COMMIT_UNKNOWN];
}

/* Texts are printed, so control characters are replaced. */
static void get_printable(struct rbuf *b, char *text, size_t max)
{
	char *c;

	strcpy(text, get_text(b, max));
	for (c = text; *c; c++)
		if ((unsigned char)*c < ' ' || *c == ASCII_DEL)
			*c = '?';
}

static void get_peer(struct rbuf *b, struct commit_peer *p)
{
	p->addr.node = get_num(b, 4);
	p->addr.port = get_num(b, 4);
	p->addr.inc = get_num(b, 8);
	p->disk = get_num(b, 8);
	p->serial = get_num(b, 8);

	memset(&p->status, 0, sizeof(p->status));
	p->status.id = get_num(b, 8);
	p->status.state = get_num(b, 1);
	p->status.blocked = get_num(b, 1);
	get_printable(b, p->status.name, GSOCK_COMMIT_NAME_MAX);
	get_printable(b, p->status.text, GSOCK_COMMIT_TEXT_MAX);

	if (p->status.state > GSOCK_COMMIT_ABORTED || p->status.blocked > 1)
		b->failed = true;
}

static bool header_is_valid(const struct commit_msg *m)
{
	if (m->type > COMMIT_FETCH || m->count > ARRAY_SIZE(m->peer))
		return false;

	/* A participant speaks only for itself. */
	if (m->type == COMMIT_STATUS)
		return m->count == 1;

	/* Only a survey need not name its transaction. */
	return m->id || m->type == GSOCK_COMMIT_SHOW;
}

bool commit_decode(struct commit_msg *m, const void *data, size_t len)
{
	struct rbuf b = rbuf_of(data, len);
	unsigned int i;

	m->type = get_num(&b, 1);
	m->id = get_num(&b, 8);
	m->count = get_num(&b, 1);
	if (!header_is_valid(m))
		return false;

	for (i = 0; i < m->count; i++)
		get_peer(&b, &m->peer[i]);
	m->data = get_blob(&b);

	return rbuf_done(&b) && m->data.len <= GSOCK_COMMIT_DATA_MAX;
}

static void put_peer(struct wbuf *b, const struct commit_peer *p)
{
	put_num(b, p->addr.node, 4);
	put_num(b, p->addr.port, 4);
	put_num(b, p->addr.inc, 8);
	put_num(b, p->disk, 8);
	put_num(b, p->serial, 8);

	put_num(b, p->status.id, 8);
	put_num(b, p->status.state, 1);
	put_num(b, p->status.blocked, 1);
	put_text(b, p->status.name);
	put_text(b, p->status.text);
}

int commit_send(struct kit_sock *sock, const struct kit_dest *dest,
		const struct commit_msg *m)
{
	struct wbuf b = {};
	unsigned int i;
	int err;

	put_num(&b, m->type, 1);
	put_num(&b, m->id, 8);
	put_num(&b, m->count, 1);
	for (i = 0; i < m->count; i++)
		put_peer(&b, &m->peer[i]);
	put_blob(&b, m->data.data, m->data.len);

	err = b.failed ? -ENOMEM : kit_send(sock, dest, b.data, b.len);
	free(b.data);
	return err;
}

static bool name_is_valid(const char *name, size_t max)
{
	const char *c;

	for (c = name; *c; c++) {
		bool printable = *c > ' ' && *c < ASCII_DEL;

		if (!printable || *c == ',' || *c == '/')
			return false;
	}
	return *name && strlen(name) <= max;
}

int commit_check_name(struct gsock_loop *loop, const char *name, size_t max)
{
	if (!name_is_valid(name, max))
		return kit_fail(loop, -EINVAL,
				"'%s' is not a name: use 1 to %zu ASCII "
				"characters, without space, comma and slash",
				name, max);
	return 0;
}

int commit_open(struct gsock_loop *loop, const char *group,
		const struct kit_sock_ops *ops, void *arg,
		struct kit_sock **sock)
{
	char name[GROUP_NAME_MAX + 1];
	struct kit_sock_config config = {
		.group = name,
		.type = "commit 2",
		.client = !ops->view,
		.owner_joins = true,
		.readers = true,
	};

	snprintf(name, sizeof(name), "commit:%s", group);
	return kit_open(loop, &config, ops, arg, sock);
}
