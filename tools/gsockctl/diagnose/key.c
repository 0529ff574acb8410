// SPDX-License-Identifier: GPL-2.0
/* Checks of encryption: the keys of the cluster, and whether they survive a reboot. */
#include <stdlib.h>
#include "diagnose/key.h"
#include "config/file.h"
#include "diagnose/util.h"

bool check_key_rejected(struct report *r, const struct gsock_rec *rec,
			struct json_object *list, bool up)
{
	char at[ENDPOINT_TEXT_MAX], what[REASON_TEXT_MAX], used[KEY_TEXT_MAX];
	uint32_t claimed = gsock_rec_num(rec, GSOCK_A_REJECTED_KEY_ID);
	int reason = gsock_rec_num(rec, GSOCK_A_REJECTED_REASON);
	uint32_t own = r->now->keys.node[0].keys.used;

	if (!*key_rejection_text(rec, what))
		return false;
	endpoint_text(rec, at);
	key_text(own, used);
	if (reason == GSOCK_REJECT_REASON_TAG)
		add_msg(list, "%s %s: they are damaged or forged", at, what);
	else if (up)
		add_msg(r->notes,
			"%s %s, although its node is up: they are forged, or "
			"precede a change of keys",
			at, what);
	else if (reason == GSOCK_REJECT_REASON_PLAIN)
		add_msg(list,
			"%s %s: if it belongs here, gsockctl key use %s there",
			at, what, used);
	/* A quorum proves nothing: its nodes may have rebooted with outdated files. */
	else
		add_msg(list,
			"%s %s: if it belongs here, and %s, gsockctl key use "
			"%s there; otherwise, if that key is the current one, "
			"copy it to " KEY_DIR
			", and gsockctl key use %08x here",
			at, what,
			own == GSOCK_KEY_NONE ?
				"encryption was turned off on purpose" :
				"that key was replaced",
			used, claimed);
	return true;
}

static void check_plain(struct report *r)
{
	const struct keyring *ring = &r->now->keys;
	const struct keyset *own = &ring->node[0].keys;
	char nodes[NODES_TEXT_MAX];

	if (keyset_is_plain(own))
		add_msg(r->notes, "packets are not encrypted: gsockctl key "
				  "generate; see \"Keys\" in gsockctl(8)");
	else if (own->used == GSOCK_KEY_NONE)
		add_msg(r->problems,
			"packets are not encrypted, although this node has a "
			"key: on all nodes, gsockctl key use %08x, or gsockctl "
			"key del it",
			own->id[own->id[0] == GSOCK_KEY_NONE]);
	else if (*keyring_nodes_text(ring, 0, KEY_ACCEPTED, GSOCK_KEY_NONE,
				     nodes))
		add_msg(r->problems,
			"plain packets are still accepted by %s, so anybody "
			"can forge them: gsockctl key del none there",
			nodes);
}

/* Report a key that is accepted beside the one in use. It may be a leaked key. */
static void check_unfinished(struct report *r)
{
	const struct keyring *ring = &r->now->keys;
	uint32_t id, used = ring->node[0].keys.used;
	const struct node_keys *node;
	char nodes[NODES_TEXT_MAX];
	int i;

	for (node = ring->node; node < ring->node + ring->n; node++) {
		for (i = 0; i < node->keys.n; i++) {
			id = node->keys.id[i];
			if (id == used || id == GSOCK_KEY_NONE)
				continue;
			add_msg(r->notes,
				"a change of keys is unfinished: key %08x is "
				"accepted by %s: if it is the new key, "
				"gsockctl key use it on all nodes; if it is "
				"the old key, "
				"gsockctl key del %08x there; see \"Keys\" in "
				"gsockctl(8)",
				id,
				keyring_nodes_text(ring, 0, KEY_ACCEPTED, id,
						   nodes),
				id);
			return;
		}
	}
}

/* Report the keys of @set that restore could not load, except those of @skip. */
static void check_files(struct report *r, struct json_object *list,
			const struct keyset *set, const struct keyset *skip)
{
	char why[KEY_WHY_MAX];
	int i;

	for (i = 0; i < set->n; i++)
		if (set->id[i] != GSOCK_KEY_NONE &&
		    !(skip && keyset_has(skip, set->id[i])) &&
		    keyfile_check(r->now->ctx, set->id[i], why))
			add_msg(list,
				"key %08x cannot be restored, so this node "
				"cannot start at boot: %s",
				set->id[i], why);
}

/* Compare the keys of a node that has a bearer with those in the file, @saved. */
static void check_saved(struct report *r, const struct conf *saved)
{
	const struct keyset *own = &saved->keys.from;
	const struct keyset plain = { .n = 1, .id = { GSOCK_KEY_NONE } };
	const struct keyset *boot = saved->key_line ? &saved->keys.to : &plain;
	/* Otherwise the node may be configured in another way, as in a container. */
	bool in_file = conf_describes_node(saved);
	struct json_object *list = in_file ? r->problems : r->notes;
	/* Saving would overwrite a file that has been edited for the next step. */
	const char *newer = in_file && saved->key_line ?
				    "; but if the file has the newer keys, "
				    "gsockctl restore" :
				    "";

	if (own->used != GSOCK_KEY_NONE &&
	    (!in_file || own->used != boot->used))
		add_msg(list,
			"key %08x is in use but not saved: this node will not "
			"come back after a reboot: gsockctl save >" CONF_FILE
			"%s",
			own->used, newer);
	else if (in_file && !keyset_equal(own, boot))
		add_msg(list,
			"the keys differ from those that a reboot would "
			"restore: gsockctl save >" CONF_FILE "%s",
			newer);
	check_files(r, list, own, NULL);
	if (in_file)
		check_files(r, list, boot, own);
}

/* Report a file, @saved, with which this node would not start; see check_plain() in config/apply.c. */
static void check_unnamed(struct report *r, const struct conf *saved)
{
	bool bearers = r->now->bearers ? conf_describes_node(saved) :
					 saved->bearers.n;

	if (bearers && !saved->key_line && keyset_is_plain(&saved->keys.from) &&
	    keyfile_any())
		add_msg(r->problems,
			KEY_DIR " has a key, but " CONF_FILE
				" names none, so this node cannot start at "
				"boot: add the line \"key use ID\", or for "
				"plain packets \"key use none\"");
}

void check_keys(struct report *r)
{
	struct conf *saved = conf_new(CONF_RESTORE);
	bool known = conf_read_saved(r->now->ctx, saved);

	if (r->now->bearers) {
		check_plain(r);
		check_unfinished(r);
	}
	if (known)
		check_unnamed(r, saved);
	if (known && r->now->bearers)
		check_saved(r, saved);
	else if (known && !gsock_rec_num(r->now->node, GSOCK_A_NODE_STANDALONE))
		check_files(r, r->problems, &saved->keys.to, &saved->keys.from);
	conf_free(saved);
}
