// SPDX-License-Identifier: GPL-2.0
/*
 * Checks of encryption: the keys of the cluster, and whether they survive a
 * reboot.
 *
 * A node sends with one key, and accepts all keys of its set. A plain node uses
 * GSOCK_KEY_NONE and accepts no key. The keyring has the sets of the nodes, with
 * this node's first. In a model of the saved file, "keys.from" is the running
 * set, and "keys.to" the one that a reboot would restore. A node without a bearer
 * sends nothing.
 */
#include <stdlib.h>
#include <string.h>
#include "diagnose/key.h"
#include "config/file.h"
#include "diagnose/util.h"
#include "key/file.h"

/* The source of the access rule with which gsock-corosync(8) reserves its group. */
#define COROSYNC_SOURCE "gsock-corosync"

/* A quorum proves nothing about the right key: its nodes may have outdated files. */
static void report_unknown_key(const struct report *r,
			       const struct gsock_rec *rec,
			       struct json_object *list)
{
	char at[ENDPOINT_TEXT_MAX], what[REASON_TEXT_MAX], used[KEY_TEXT_MAX];
	uint32_t claimed = gsock_rec_num(rec, GSOCK_A_REJECTED_KEY_ID);
	uint32_t own = r->now->keys.node[0].keys.used;

	if (own == GSOCK_KEY_NONE) {
		add_msg(list,
			"%s claims key %08x, but this node is not encrypted: "
			"if "
			"it belongs here, give both the same key line "
			"in " CONF_FILE ", and systemctl restart gsock",
			endpoint_text(rec, at), claimed);
		return;
	}
	add_msg(list,
		"%s %s: if it belongs here, and that key was replaced, "
		"gsockctl "
		"key use %s there; otherwise, if that key is the current one, "
		"copy it to " KEY_DIR ", and gsockctl key use %08x here",
		endpoint_text(rec, at), key_rejection_text(rec, what),
		key_text(own, used), claimed);
}

bool check_key_rejected(struct report *r, const struct gsock_rec *rec,
			struct json_object *list, bool up)
{
	char at[ENDPOINT_TEXT_MAX], what[REASON_TEXT_MAX], used[KEY_TEXT_MAX];
	int reason = gsock_rec_num(rec, GSOCK_A_REJECTED_REASON);

	if (!*key_rejection_text(rec, what))
		return false;

	endpoint_text(rec, at);
	key_text(r->now->keys.node[0].keys.used, used);
	if (reason == GSOCK_REJECT_REASON_TAG)
		add_msg(list, "%s %s: they are damaged or forged", at, what);
	else if (up)
		add_msg(r->notes,
			"%s %s, although its node is up: they are forged, or "
			"precede a change of keys",
			at, what);
	else if (reason == GSOCK_REJECT_REASON_PLAIN)
		add_msg(list,
			"%s %s: if it belongs here, write \"key use %s\" in "
			"its " CONF_FILE ", and systemctl restart gsock there",
			at, what, used);
	else
		report_unknown_key(r, rec, list);
	return true;
}

/* Report that packets are not encrypted. */
static void check_plain(struct report *r)
{
	const struct keyset *own = &r->now->keys.node[0].keys;

	if (own->used != GSOCK_KEY_NONE)
		return;

	if (fips_is_enabled())
		add_msg(r->notes, "packets are not encrypted, and FIPS mode "
				  "allows no key: "
				  "protect the links with IPsec");
	else if (keyset_is_plain(own))
		add_msg(r->notes, "packets are not encrypted: gsockctl key "
				  "generate; see \"Keys\" in gsockctl(8)");
	else
		add_msg(r->problems,
			"packets are not encrypted, although this node has a "
			"key: see \"Keys\" in gsockctl(8)");
}

/* Return a key that some node accepts beside the one in use, or GSOCK_KEY_NONE. */
static uint32_t find_unused_key(const struct keyring *ring)
{
	uint32_t used = ring->node[0].keys.used;

	for (int node = 0; node < ring->n; node++) {
		const struct keyset *set = &ring->node[node].keys;

		for (int i = 0; i < set->n; i++)
			if (set->id[i] != used && set->id[i] != GSOCK_KEY_NONE)
				return set->id[i];
	}
	return GSOCK_KEY_NONE;
}

/* Report a key that is accepted beside the one in use. It may be a leaked key. */
static void check_unfinished(struct report *r)
{
	const struct keyring *ring = &r->now->keys;
	uint32_t id = find_unused_key(ring);
	char nodes[NODES_TEXT_MAX];

	if (id == GSOCK_KEY_NONE || ring->node[0].keys.used == GSOCK_KEY_NONE)
		return;

	keyring_nodes_text(ring, 0, KEY_ACCEPTED, id, nodes);
	add_msg(r->notes,
		"a change of keys is unfinished: key %08x is accepted by %s: "
		"if it is the new key, gsockctl key use it on all nodes; if "
		"it is the old key, gsockctl key del %08x there; see \"Keys\" "
		"in gsockctl(8)",
		id, nodes, id);
}

/* Report the keys of @set that restore could not load, except those of @skip. */
static void check_files(struct report *r, struct json_object *list,
			const struct keyset *set, const struct keyset *skip)
{
	char errbuf[KEY_ERR_MAX];

	for (int i = 0; i < set->n; i++) {
		uint32_t id = set->id[i];

		if (id == GSOCK_KEY_NONE || (skip && keyset_has(skip, id)))
			continue;
		if (keyfile_check(r->now->ctx, id, errbuf))
			add_msg(list,
				"key %08x cannot be restored, so this node "
				"cannot start at boot: %s",
				id, errbuf);
	}
}

/* Compare the keys of a node that has a bearer with those in the file, @saved. */
static void check_saved(struct report *r, const struct conf *saved)
{
	const struct keyset *own = &saved->keys.from;
	const struct keyset plain = { .n = 1, .id = { GSOCK_KEY_NONE } };
	const struct keyset *boot = saved->key_line ? &saved->keys.to : &plain;
	bool in_file = conf_describes_node(saved);
	bool used_is_saved = in_file && own->used == boot->used;
	/* A node that is not in the file may be configured otherwise, as in a container. */
	struct json_object *list = in_file ? r->problems : r->notes;
	bool needs_restart = (own->used == GSOCK_KEY_NONE) !=
			     (boot->used == GSOCK_KEY_NONE);
	const char *caution = "";

	/* Saving would overwrite a file that has been edited for the next step. */
	if (in_file && saved->key_line && needs_restart)
		caution = "; but if the file is right, systemctl restart gsock";
	else if (in_file && saved->key_line)
		caution = "; but if the file has the newer keys, gsockctl "
			  "restore";

	if (own->used != GSOCK_KEY_NONE && !used_is_saved)
		add_msg(list,
			"key %08x is in use but not saved: this node will not "
			"come back after a reboot: gsockctl save >" CONF_FILE
			"%s",
			own->used, caution);
	else if (in_file && !keyset_equal(own, boot))
		add_msg(list,
			"the keys differ from those that a reboot would "
			"restore: gsockctl save >" CONF_FILE "%s",
			caution);

	check_files(r, list, own, NULL);
	if (in_file)
		check_files(r, list, boot, own);
}

/*
 * Report a file, @saved, that names no key although the host has one. Restore refuses
 * to start a bearer from such a file, lest the node send plain packets by mistake.
 */
static void check_key_line_missing(struct report *r, const struct conf *saved)
{
	bool starts_bearer = r->now->bearers ? conf_describes_node(saved) :
					       saved->bearers.n > 0;

	if (!starts_bearer || saved->key_line)
		return;
	if (!keyset_is_plain(&saved->keys.from) || !keyfile_any())
		return;

	add_msg(r->problems,
		KEY_DIR " has a key, but " CONF_FILE
			" names none, so this node cannot start at "
			"boot: add the line \"key use ID\", or for "
			"plain packets \"key use none\"");
}

/*
 * Return true if gsock-corosync derives the node's key from corosync.conf at each start,
 * as it does without CONF_FILE. Its rule outlasts the daemon, but it stores no key, so a
 * key file shows that the node has since been configured by hand.
 */
static bool keys_come_from_corosync(const struct report *r)
{
	struct gsock_rec *rules, *rule;
	bool has_rule = false;

	if (!r->now->bearers || !conf_file_is_absent() || keyfile_any())
		return false;
	if (gsock_rule_list(r->now->ctx, &rules))
		return false;

	for (rule = rules; rule && !has_rule; rule = gsock_rec_next(rule))
		has_rule = !strcmp(gsock_rec_str(rule, GSOCK_A_RULE_SOURCE),
				   COROSYNC_SOURCE);
	gsock_rec_free(rules);
	return has_rule;
}

static void check_corosync_keys(struct report *r)
{
	if (r->now->keys.node[0].keys.used == GSOCK_KEY_NONE)
		add_msg(r->notes,
			"packets are not encrypted: set crypto_cipher and "
			"crypto_hash in corosync.conf; see gsock-corosync(8)");
	check_unfinished(r);
}

static void check_own_keys(struct report *r)
{
	struct conf *saved = conf_new(CONF_RESTORE);
	bool have_file = conf_read_saved(r->now->ctx, saved);

	if (r->now->bearers) {
		check_plain(r);
		check_unfinished(r);
	}

	if (have_file) {
		check_key_line_missing(r, saved);
		if (r->now->bearers)
			check_saved(r, saved);
		else if (!node_num(r, GSOCK_A_NODE_STANDALONE))
			check_files(r, r->problems, &saved->keys.to,
				    &saved->keys.from);
	}
	conf_free(saved);
}

void check_keys(struct report *r)
{
	if (keys_come_from_corosync(r))
		check_corosync_keys(r);
	else
		check_own_keys(r);
}
