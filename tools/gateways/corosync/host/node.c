// SPDX-License-Identifier: GPL-2.0
/*
 * The kernel's node; see node.h. A derived configuration is applied by `gsockctl restore`,
 * which orders the changes safely, and makes either all of them or none.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "host/files.h"
#include "host/node.h"

#define NODE_FILE "/etc/gsock.conf"
/* gsockctl status recognizes the daemon by this name. */
#define RULE_SOURCE "gsock-corosync"

/* The shortest key that Corosync accepts, in bytes. */
#define KEY_MIN 128
/* Makes the kernel's key independent of whatever Corosync derives from the secret. */
#define KEY_CONTEXT "gsock-corosync node key 1"

#define HEARTBEATS_PER_DETECTION 40
#define HEARTBEAT_MIN_MS 100

/* ---- what the kernel knows ---- */

static bool fail(const struct node *node, const char *action, int err)
{
	const char *text = gsock_error_text(node->ctx);

	log_error("cannot %s: %s", action,
		  text && *text ? text : strerror(-err));
	return false;
}

uint32_t node_detect_ms(struct node *node)
{
	struct gsock_rec *rec;

	if (!gsock_node_get(node->ctx, &rec)) {
		node->detect_ms = gsock_rec_num(rec, GSOCK_A_NODE_DETECT_MS);
		gsock_rec_free(rec);
	}
	return node->detect_ms;
}

/*
 * A host on which no daemon has run yet lacks the access rule, so any user there can create
 * the group. A join ends such a group by itself only if it has no state.
 */
void node_take_group(struct node *node)
{
	struct gsock_rec *group;
	uint32_t owner;

	if (gsock_group_get(node->ctx, NODE_GROUP, &group))
		return;
	owner = gsock_rec_num(group, GSOCK_A_GROUP_UID);
	gsock_rec_free(group);

	if (owner && !gsock_group_take(node->ctx, NODE_GROUP))
		log_warning("taking the group " NODE_GROUP " from user %u",
			    owner);
}

/* Return the record of the list @recs that has @address, or NULL. */
static const struct gsock_rec *find_address(const struct gsock_rec *recs,
					    const struct ip_address *address)
{
	for (; recs; recs = gsock_rec_next(recs)) {
		struct ip_address other = {};
		const void *bytes = gsock_rec_addr(recs, &other.family);

		if (!bytes)
			continue;
		memcpy(other.bytes, bytes,
		       other.family == AF_INET ? sizeof(struct in_addr) :
						 sizeof(struct in6_addr));
		if (ip_address_equal(&other, address))
			return recs;
	}
	return NULL;
}

void node_get_links(struct node *node, const struct config_node *peer,
		    struct link_status status[CONFIG_LINKS_MAX])
{
	struct gsock_rec *peers;

	memset(status, 0, CONFIG_LINKS_MAX * sizeof(*status));
	if (gsock_peer_list(node->ctx, &peers))
		return;

	for (int i = 0; i < CONFIG_LINKS_MAX; i++) {
		const struct gsock_rec *rec =
			find_address(peers, &peer->links[i]);

		if (!rec)
			continue;
		status[i].connected = gsock_rec_num(rec, GSOCK_A_PEER_UP) ||
				      gsock_rec_num(rec, GSOCK_A_PEER_SELF);
		status[i].mtu = gsock_rec_num(rec, GSOCK_A_PEER_MTU);
	}
	gsock_rec_free(peers);
}

/* Return a record of @peers on which the heartbeats of @node arrive, or NULL. */
static const struct gsock_rec *find_live_link(const struct gsock_rec *peers,
					      const struct config_node *node)
{
	for (int i = 0; i < CONFIG_LINKS_MAX; i++) {
		const struct gsock_rec *link;

		if (!node->links[i].family)
			continue;
		link = find_address(peers, &node->links[i]);
		if (link && gsock_rec_num(link, GSOCK_A_PEER_UP))
			return link;
	}
	return NULL;
}

bool node_get_peers(struct node *node, const struct config *config,
		    struct peer_status status[CONFIG_NODES_MAX])
{
	struct gsock_rec *peers;
	int err = gsock_peer_list(node->ctx, &peers);

	if (err)
		return fail(node, "list the peers", err);

	for (unsigned int i = 0; i < config->n_nodes; i++) {
		const struct gsock_rec *link =
			find_live_link(peers, &config->nodes[i]);

		if (!link)
			continue;
		status[i].is_up = true;
		status[i].quorate = gsock_rec_num(link, GSOCK_A_PEER_EPOCH);
		status[i].expected =
			gsock_rec_num(link, GSOCK_A_PEER_EXPECTED_VOTES);
	}
	gsock_rec_free(peers);
	return true;
}

/* ---- a node that /etc/gsock.conf configures ---- */

static bool is_peer(const struct gsock_rec *peers,
		    const struct config_node *node)
{
	for (int i = 0; i < CONFIG_LINKS_MAX; i++)
		if (find_address(peers, &node->links[i]))
			return true;
	return false;
}

static bool check_peers(struct node *node, const struct config *config)
{
	const struct config_node *missing = NULL;
	struct gsock_rec *peers;
	int err = gsock_peer_list(node->ctx, &peers);

	if (err)
		return fail(node, "list the peers", err);

	for (unsigned int i = 0; i < config->n_nodes; i++)
		if (&config->nodes[i] != config->self &&
		    !is_peer(peers, &config->nodes[i]))
			missing = &config->nodes[i];
	gsock_rec_free(peers);

	if (missing)
		log_error("node %u of %s is not a peer of the kernel's node; "
			  "add it to " NODE_FILE ", and reload gsock.service",
			  missing->id, config->file);
	return !missing;
}

/* With other votes, a ring could have Corosync's quorum and yet be unable to form. */
static bool check_settings(struct node *node, const struct config *config)
{
	uint32_t expected, votes;
	struct gsock_rec *rec;
	int err = gsock_node_get(node->ctx, &rec);

	if (err)
		return fail(node, "read the node's settings", err);

	if (!gsock_rec_num(rec, GSOCK_A_NODE_CONFIGURED)) {
		log_error(NODE_FILE
			  " has not been applied; start gsock.service");
		gsock_rec_free(rec);
		return false;
	}

	expected = gsock_rec_num(rec, GSOCK_A_NODE_EXPECTED_LOCAL);
	votes = gsock_rec_num(rec, GSOCK_A_NODE_VOTES);
	gsock_rec_free(rec);

	if (expected != config->node_votes || votes != config->self->votes) {
		log_error("the kernel's node has %u of %u votes, but %s gives "
			  "it %u of %u; make " NODE_FILE " agree, and reload "
			  "gsock.service",
			  votes, expected, config->file, config->self->votes,
			  config->node_votes);
		return false;
	}

	if (node_detect_ms(node) < config->detect_ms)
		log_warning(
			"an outage of %u ms removes a node; for Corosync's "
			"tolerance, add 'node set detect %ums' to " NODE_FILE,
			node->detect_ms, config->detect_ms);
	return true;
}

static bool check_node(struct node *node, const struct config *config)
{
	return check_settings(node, config) && check_peers(node, config);
}

/* ---- a derived configuration ---- */

/* Hash Corosync's secret, with BLAKE2b (RFC 7693), into a key for the kernel. */
static bool derive_key(const struct config *config, uint8_t key[GSOCK_KEY_LEN])
{
	struct buffer secret = {};
	bool is_valid = false;
	int err = 0;

	if (config->key)
		put_bytes(&secret, config->key, strlen(config->key));
	else
		err = read_file(config->key_file, &secret);

	if (err)
		log_error("cannot read %s: %s", config->key_file,
			  strerror(-err));
	else if (secret.len < KEY_MIN)
		log_error("the key has fewer than %d bytes; see "
			  "corosync-keygen(8)",
			  KEY_MIN);
	else
		is_valid = sodium_init() >= 0 &&
			   !crypto_generichash(key, GSOCK_KEY_LEN, secret.data,
					       secret.len,
					       (const uint8_t *)KEY_CONTEXT,
					       strlen(KEY_CONTEXT));

	sodium_memzero(secret.data, secret.len);
	free(secret.data);
	return is_valid;
}

/* Set *@id to that of the key of @config, or to 0. With @add, the node accepts the key. */
static bool identify_key(struct node *node, const struct config *config,
			 bool add, uint32_t *id)
{
	uint8_t key[GSOCK_KEY_LEN];
	int err;

	*id = 0;
	if (!config->encrypted)
		return true;
	if (!derive_key(config, key))
		return false;

	err = gsock_key_derive(node->ctx, key, id);
	if (!err && add)
		err = gsock_key_add(node->ctx, key);
	sodium_memzero(key, sizeof(key));
	return !err || fail(node, "add the key", err);
}

/* Write each address of @node, the first after @first and the others after @further. */
static void write_addresses(int fd, const struct config *config,
			    const struct config_node *node, const char *first,
			    const char *further)
{
	char text[INET6_ADDRSTRLEN];
	const char *command = first;

	for (int i = 0; i < CONFIG_LINKS_MAX; i++) {
		if (!node->links[i].family)
			continue;
		dprintf(fd, "%s %s port %u", command,
			ip_address_text(&node->links[i], text),
			config->ports[i]);
		command = further;
	}
}

/*
 * The votes and the peers are forced, because Corosync's rules decide which changes are
 * permitted. New votes of a reload follow through node_set_votes(), when the ring has them.
 */
static void write_commands(int fd, const struct node *node,
			   const struct config *config)
{
	uint32_t heartbeat_ms = MAX(
		config->detect_ms / HEARTBEATS_PER_DETECTION, HEARTBEAT_MIN_MS);

	/* Corosync has larger ids than the kernel, which then keeps a random one. */
	if (config->self->id <= INT32_MAX)
		dprintf(fd, "node set id %u\n", config->self->id);
	dprintf(fd, "node set cluster %s\n", config->cluster);
	dprintf(fd, "node set votes %u expected-votes %u --force\n",
		node->votes, node->expected);
	dprintf(fd, "node set heartbeat %ums detect %ums\n", heartbeat_ms,
		config->detect_ms);

	if (node->key_id)
		dprintf(fd, "key use %08x\n", node->key_id);
	else
		dprintf(fd, "key use none\n");

	write_addresses(fd, config, config->self, "bearer add", "\nbearer add");
	dprintf(fd, "\n");
	for (unsigned int i = 0; i < config->n_nodes; i++) {
		write_addresses(fd, config, &config->nodes[i], "peer add",
				" alias");
		dprintf(fd, " --force\n");
	}
}

/* Run `gsockctl restore` on the file @input, with its messages in the file @output. */
static int spawn_restore(int input, int output, pid_t *pid)
{
	char *const argv[] = { "gsockctl", "restore", "-", NULL };
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t no_signals;
	int err;

	sigemptyset(&no_signals);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigmask(&attributes, &no_signals);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);

	err = posix_spawnp(pid, argv[0], &actions, &attributes, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	posix_spawnattr_destroy(&attributes);
	return -err;
}

static void log_lines(int fd)
{
	char text[2048], *rest = text, *line;
	ssize_t len = pread(fd, text, sizeof(text) - 1, 0);

	text[MAX(len, 0)] = '\0';
	while ((line = strsep(&rest, "\n")))
		if (*line)
			log_warning("%s", line);
}

static bool run_restore(int input, int output)
{
	int status, err;
	pid_t pid;

	lseek(input, 0, SEEK_SET);
	err = spawn_restore(input, output, &pid);
	if (err) {
		log_error("cannot run gsockctl: %s", strerror(-err));
		return false;
	}
	if (waitpid(pid, &status, 0) < 0)
		return false;

	/* Its warnings are about /etc/gsock.conf and the next boot, and do not apply. */
	if (WIFEXITED(status) && !WEXITSTATUS(status))
		return true;

	log_lines(output);
	return false;
}

/* Make the node's configuration that of @config, or remove it if that is NULL. */
static bool restore(const struct node *node, const struct config *config)
{
	int input = memfd_create("commands", MFD_CLOEXEC);
	int output = memfd_create("messages", MFD_CLOEXEC);
	bool ok = input >= 0 && output >= 0;

	if (ok && config)
		write_commands(input, node, config);
	ok = ok && run_restore(input, output);
	if (!ok)
		log_error("cannot configure the kernel's node");

	if (input >= 0)
		close(input);
	if (output >= 0)
		close(output);
	return ok;
}

/* A node that was configured by hand may be serving other programs in another cluster. */
static bool check_unused(struct node *node, const struct config *config)
{
	struct gsock_rec *bearers, *rec;
	bool is_foreign;
	int err;

	err = gsock_bearer_list(node->ctx, &bearers);
	if (err)
		return fail(node, "list the bearers", err);
	if (!bearers)
		return true;
	gsock_rec_free(bearers);

	err = gsock_node_get(node->ctx, &rec);
	if (err)
		return fail(node, "read the node's settings", err);

	is_foreign = strcmp(gsock_rec_str(rec, GSOCK_A_NODE_CLUSTER),
			    config->cluster);
	if (is_foreign)
		log_error("the kernel's node is in the cluster %s; save it "
			  "to " NODE_FILE ", or run gsockctl restore /dev/null",
			  gsock_rec_str(rec, GSOCK_A_NODE_CLUSTER));
	gsock_rec_free(rec);
	return !is_foreign;
}

/* ---- the votes of a derived node ---- */

static int force_votes(struct node *node, uint32_t votes, uint32_t expected)
{
	struct gsock_settings *settings;
	int err = gsock_settings_new(&settings);

	if (err)
		return err;

	err = gsock_settings_put_num(settings, GSOCK_A_NODE_VOTES, votes);
	if (!err)
		err = gsock_settings_put_num(
			settings, GSOCK_A_NODE_EXPECTED_VOTES, expected);
	if (!err)
		err = gsock_settings_put_num(settings, GSOCK_A_NODE_FORCE, 1);
	if (!err)
		err = gsock_node_set(node->ctx, settings);
	gsock_settings_free(settings);
	return err;
}

void node_set_votes(struct node *node, uint32_t votes, uint32_t expected)
{
	int err;

	if (votes == node->votes && expected == node->expected)
		return;

	err = force_votes(node, votes, expected);
	if (err) {
		fail(node, "set the votes of the kernel's node", err);
		return;
	}
	node->votes = votes;
	node->expected = expected;
}

static bool waits_in_larger_view(struct node *node)
{
	struct gsock_rec *rec;
	uint32_t decided;
	bool quorate;

	if (gsock_node_get(node->ctx, &rec))
		return false;

	decided = gsock_rec_num(rec, GSOCK_A_NODE_EXPECTED_DECIDED);
	quorate = gsock_rec_num(rec, GSOCK_A_NODE_QUORATE);
	gsock_rec_free(rec);
	return !quorate && decided > node->expected;
}

/*
 * Whatever is set, a suspended node expects the votes of its last view. It leaves that view
 * with its last bearer, as in "Changing the nodes" in gsockctl(8).
 */
void node_leave_larger_view(struct node *node, const struct config *config)
{
	const struct ip_address *links = config->self->links;
	int err;

	if (!waits_in_larger_view(node))
		return;

	log_notice("the kernel's node joins again, and expects %u votes",
		   node->expected);

	/* If a bearer remains, adding it fails, and is reported. */
	for (int i = 0; i < CONFIG_LINKS_MAX; i++)
		if (links[i].family)
			gsock_bearer_del(node->ctx, links[i].family,
					 links[i].bytes, config->ports[i]);

	for (int i = 0; i < CONFIG_LINKS_MAX; i++) {
		if (!links[i].family)
			continue;
		err = gsock_bearer_add(node->ctx, links[i].family,
				       links[i].bytes, config->ports[i], NULL);
		if (err)
			log_error("cannot use link %d again: %s; repair it, "
				  "and run corosync-cfgtool -R",
				  i, strerror(-err));
	}
}

/* ---- start and stop ---- */

bool node_start(struct node *node, const struct config *config)
{
	struct stat unused;
	int err;

	*node = (struct node){};
	err = gsock_ctx_new(&node->ctx);
	if (err) {
		log_error("cannot reach the module gsock: %s; is it loaded?",
			  strerror(-err));
		return false;
	}

	/* With a source, the rule outlasts a reload of gsock.service. */
	err = gsock_rule_set(node->ctx, NODE_GROUP, RULE_SOURCE, NULL);
	if (err)
		return fail(node, "reserve the group " NODE_GROUP, err);

	if (!lstat(NODE_FILE, &unused))
		return check_node(node, config);

	node->votes = config->self->votes;
	node->expected = config->node_votes;
	node->is_derived = check_unused(node, config) &&
			   identify_key(node, config, true, &node->key_id) &&
			   restore(node, config);
	return node->is_derived;
}

bool node_reload(struct node *node, const struct config *config)
{
	uint32_t key_id;

	if (!node->is_derived)
		return check_node(node, config);

	if (!identify_key(node, config, false, &key_id))
		return false;
	if (key_id != node->key_id) {
		log_error("a reload cannot change the key; restart all nodes");
		return false;
	}
	return restore(node, config);
}

void node_stop(struct node *node)
{
	if (node->is_derived)
		restore(node, NULL);
	gsock_ctx_free(node->ctx);
}
