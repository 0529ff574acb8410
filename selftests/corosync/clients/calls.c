// SPDX-License-Identifier: GPL-2.0
/*
 * cs_calls
 *
 * Calls the functions of the five libraries in the states of their handles, also with bad
 * arguments, and prints each result and callback. It runs on node 1 of three that are up.
 */
#include <arpa/inet.h>
#include <pthread.h>
#include "client.h"

/* Releases of the library differ in their text for success. */
static const char *result_name(cs_error_t error)
{
	return error == CS_OK ? "CS_OK" : cs_strerror(error);
}

/* Print @call and its result. */
#define show(call) printf("%s: %s\n", #call, result_name(retry(call)))
/* Likewise, with more on success. */
#define show_with(call, format, ...)                         \
	do {                                                 \
		cs_error_t error = retry(call);              \
		printf("%s: %s", #call, result_name(error)); \
		if (error == CS_OK)                          \
			printf(", " format, __VA_ARGS__);    \
		puts("");                                    \
	} while (0)

/* ---- cpg ---- */

static unsigned char data[8 << 20];
static unsigned int n_callbacks;

static void on_message(cpg_handle_t handle, const struct cpg_name *group,
		       uint32_t node, uint32_t pid, void *message, size_t len)
{
	printf("  message of node %u, %zu bytes, %s\n", node, len,
	       memcmp(message, data, len) ? "damaged" : "intact");
	n_callbacks++;
}

static void on_members(cpg_handle_t handle, const struct cpg_name *group,
		       const struct cpg_address *members, size_t n_members,
		       const struct cpg_address *left, size_t n_left,
		       const struct cpg_address *joined, size_t n_joined)
{
	printf("  %zu members of a name of %u bytes after %s\n", n_members,
	       group->length, reason_name((n_left ? left : joined)->reason));
	n_callbacks++;
}

static void await_callback(cpg_handle_t handle)
{
	for (unsigned int before = n_callbacks; n_callbacks == before;)
		must(cpg_dispatch(handle, CS_DISPATCH_ONE));
}

static void iterate(cpg_handle_t handle, cpg_iteration_type_t type,
		    const struct cpg_name *group)
{
	struct cpg_iteration_description_t entry;
	cpg_iteration_handle_t iterator;
	unsigned int n = 0, nodes = 0;
	cs_error_t error;

	must(cpg_iteration_initialize(handle, type, group, &iterator));
	while ((error = cpg_iteration_next(iterator, &entry)) == CS_OK) {
		nodes += entry.nodeid;
		n++;
	}
	printf("iteration %d: %u entries, sum of nodes %u, %s\n", type, n,
	       nodes, result_name(error));
	show(cpg_iteration_finalize(iterator));
}

static void call_mcast(cpg_handle_t handle)
{
	static const size_t lengths[] = { 0,	       1,	65536,
					  1047552,     1047553, 1 << 20,
					  sizeof(data) };

	for (size_t i = 0; i < sizeof(data); i += 509)
		data[i] = i / 509;
	for (size_t i = 0; i < sizeof(lengths) / sizeof(*lengths); i++) {
		must(multicast(handle, data, lengths[i]));
		await_callback(handle);
	}
}

static void call_cpg(void)
{
	struct cpg_name name = group_name("a /\xff"), other = { .length = 128 };
	cpg_callbacks_t callbacks = { on_message, on_members };
	struct cpg_address members[CPG_MEMBERS_MAX];
	cpg_flow_control_state_t flow;
	cpg_handle_t first, second;
	unsigned int node;
	int n;

	must(cpg_initialize(&first, &callbacks));
	must(cpg_initialize(&second, &callbacks));
	show_with(cpg_local_get(first, &node), "%u", node);
	show_with(cpg_flow_control_state_get(first, &flow), "%d", flow);
	show(cpg_leave(first, &name));
	show(multicast(first, data, 1));
	show(multicast(first, data, sizeof(data)));
	show_with(cpg_membership_get(first, &name, members, &n), "%d", n);

	show(cpg_join(first, &name));
	show(multicast(first, data, 2));
	await_callback(first);
	await_callback(first);
	show(cpg_join(first, &name));
	show(cpg_join(first, &other));
	show(cpg_join(second, &name));
	show(cpg_join(second, &other));
	await_callback(second);
	show_with(cpg_membership_get(second, &name, members, &n),
		  "%d on node %u", n, members[0].nodeid);

	iterate(first, CPG_ITERATION_NAME_ONLY, NULL);
	iterate(first, CPG_ITERATION_ONE_GROUP, &other);
	iterate(first, CPG_ITERATION_ALL, NULL);
	call_mcast(first);

	show(cpg_leave(first, &name));
	await_callback(first);
	show(cpg_leave(first, &name));
	printf("a handle that has left joins again: %s\n",
	       result_name(cpg_join(first, &name)));
	show(cpg_finalize(first));
	show(cpg_join(first, &name));
	show(cpg_finalize(second));
}

/* ---- quorum and votequorum ---- */

static void on_quorum(quorum_handle_t handle, uint32_t quorate, uint64_t seq,
		      uint32_t n, uint32_t *nodes)
{
	printf("  quorate %u with %u nodes, the last is %u\n", quorate, n,
	       nodes[n - 1]);
}

static void call_quorum(void)
{
	quorum_callbacks_t callbacks = { on_quorum };
	quorum_handle_t handle;
	uint32_t type;
	int quorate;

	show_with(quorum_initialize(&handle, &callbacks, &type), "%u", type);
	show_with(quorum_getquorate(handle, &quorate), "%d", quorate);
	show(quorum_trackstop(handle));
	show(quorum_trackstart(handle, CS_TRACK_CURRENT));
	show(quorum_dispatch(handle, CS_DISPATCH_ONE));
	show(quorum_trackstart(handle, CS_TRACK_CHANGES_ONLY));
	show(quorum_trackstart(handle, CS_TRACK_CHANGES_ONLY));
	show(quorum_dispatch(handle, CS_DISPATCH_ALL));
	show(quorum_trackstop(handle));
	show(quorum_finalize(handle));
}

static void on_expected(votequorum_handle_t handle, uint64_t context,
			uint32_t expected)
{
	printf("  %u votes expected, context %lu\n", expected,
	       (unsigned long)context);
}

static void show_info(votequorum_handle_t handle, unsigned int node)
{
	struct votequorum_info info;

	show_with(votequorum_getinfo(handle, node, &info),
		  "node %u state %u votes %u expected %u %u total %u quorum %u "
		  "flags %#x device %u '%s'",
		  info.node_id, info.node_state, info.node_votes,
		  info.node_expected_votes, info.highest_expected,
		  info.total_votes, info.quorum, info.flags, info.qdevice_votes,
		  info.qdevice_name);
}

/*
 * Corosync responds to a change of the votes before it is ordered, and has no callback for
 * it. But a later join is ordered after it.
 */
static void await_votes(void)
{
	cpg_callbacks_t callbacks = {};
	cpg_handle_t handle = join_group("barrier", &callbacks, NULL);

	must(cpg_dispatch(handle, CS_DISPATCH_ONE));
	must(cpg_finalize(handle));
}

static void call_votequorum(void)
{
	votequorum_callbacks_t callbacks = { NULL, on_expected, NULL };
	votequorum_ring_id_t ring = {};
	votequorum_handle_t handle;

	must(votequorum_initialize(&handle, &callbacks));
	show_info(handle, 0);
	show_info(handle, 3);
	show_info(handle, 9);
	show(votequorum_trackstop(handle));
	show(votequorum_trackstart(handle, 77, CS_TRACK_CHANGES_ONLY));
	show(votequorum_trackstart(handle, 78, CS_TRACK_CHANGES_ONLY));

	show(votequorum_setexpected(handle, 2));
	show(votequorum_setexpected(handle, 6));
	show(votequorum_setexpected(handle, 5));
	show(votequorum_dispatch(handle, CS_DISPATCH_ONE));
	show(votequorum_setvotes(handle, 9, 1));
	show(votequorum_setvotes(handle, 2, 0));
	show(votequorum_setvotes(handle, 2, 2));
	await_votes();
	show_info(handle, 2);
	show(votequorum_setvotes(handle, 2, 1));
	await_votes();
	show(votequorum_setexpected(handle, 3));
	show(votequorum_dispatch(handle, CS_DISPATCH_ONE));
	show_info(handle, 2);
	show(votequorum_trackstop(handle));

	show(votequorum_qdevice_poll(handle, "device", 1, ring));
	show(votequorum_qdevice_update(handle, "device", "other"));
	show(votequorum_qdevice_master_wins(handle, "device", 1));
	show(votequorum_qdevice_unregister(handle, "device"));
	printf("a device that is not configured registers: %s\n",
	       result_name(votequorum_qdevice_register(handle, "device")));
	votequorum_qdevice_unregister(handle, "device");
	show(votequorum_finalize(handle));
}

/* ---- cmap ---- */

static void on_change(cmap_handle_t handle, cmap_track_handle_t tracker,
		      int32_t event, const char *key,
		      struct cmap_notify_value new,
		      struct cmap_notify_value old, void *context)
{
	printf("  event %d for %s: %zu bytes of type %d after %zu of type %d\n",
	       event, key, new.len, new.len ? (int)new.type : 0, old.len,
	       old.len ? (int)old.type : 0);
}

static void call_values(cmap_handle_t handle)
{
	cmap_value_types_t type;
	uint32_t u32;
	uint8_t u8;
	int64_t i64;
	double real;
	size_t len;
	char *text;

	show(cmap_set_uint8(handle, "test.u8", 255));
	show(cmap_inc(handle, "test.u8"));
	show_with(cmap_get_uint8(handle, "test.u8", &u8), "%u", u8);
	show(cmap_get_uint32(handle, "test.u8", &u32));
	show(cmap_set_int64(handle, "test.i64", 0));
	show(cmap_dec(handle, "test.i64"));
	show_with(cmap_get_int64(handle, "test.i64", &i64), "%ld", (long)i64);
	show(cmap_set_double(handle, "test.real", 0.5));
	show_with(cmap_get_double(handle, "test.real", &real), "%g", real);
	show(cmap_inc(handle, "test.real"));
	show(cmap_inc(handle, "test.none"));

	show(cmap_set_string(handle, "test.text", "words"));
	show_with(cmap_get_string(handle, "test.text", &text), "%s", text);
	show_with(cmap_get(handle, "test.text", NULL, &len, &type), "%zu %d",
		  len, type);
	len = 2;
	show(cmap_get(handle, "test.text", data, &len, &type));
	show(cmap_set(handle, "test.large", data, 16384,
		      CMAP_VALUETYPE_BINARY));
	show(cmap_set(handle, "test.large", data, 16385,
		      CMAP_VALUETYPE_BINARY));
	show(cmap_set(handle, "test.bad", data, 3, CMAP_VALUETYPE_UINT32));
	show(cmap_set(handle, "test.bad", data, 4, 99));
	show(cmap_set_uint8(handle, "ab", 1));
	show(cmap_set_uint8(handle, "test.a b", 1));
	show(cmap_get_uint8(handle, "test.none", &u8));
	show(cmap_delete(handle, "test.none"));

	show(cmap_set_string(handle, "totem.cluster_name", "other"));
	show(cmap_delete(handle, "nodelist.node.0.nodeid"));
	show(cmap_set_uint32(handle, "totem.max_messages", 17));
	cmap_delete(handle, "totem.max_messages");
}

static void call_cmap(void)
{
	const int all = CMAP_TRACK_ADD | CMAP_TRACK_MODIFY | CMAP_TRACK_DELETE;
	cmap_track_handle_t by_prefix, by_key;
	char key[CMAP_KEYNAME_MAXLEN + 1];
	cmap_iter_handle_t iterator;
	cmap_handle_t handle, stats;
	cmap_value_types_t type;
	size_t len;

	must(cmap_initialize(&handle));
	call_values(handle);

	show(cmap_track_add(handle, "test.", 64, on_change, NULL, &by_key));
	show(cmap_track_add(handle, "test.t", all | CMAP_TRACK_PREFIX,
			    on_change, NULL, &by_prefix));
	show(cmap_track_add(handle, "test.u8", CMAP_TRACK_DELETE, on_change,
			    NULL, &by_key));
	must(cmap_set_uint16(handle, "test.two", 1));
	must(cmap_set_uint16(handle, "test.two", 1));
	must(cmap_set_string(handle, "test.two", "two"));
	must(cmap_inc(handle, "test.u8"));

	must(cmap_iter_init(handle, "test.", &iterator));
	while (cmap_iter_next(handle, iterator, key, &len, &type) == CS_OK) {
		printf("key %s, %zu bytes of type %d\n", key, len, type);
		must(cmap_delete(handle, key));
	}
	show(cmap_iter_finalize(handle, iterator));
	show(cmap_iter_next(handle, iterator, key, &len, &type));
	show(cmap_dispatch(handle, CS_DISPATCH_ALL));
	show(cmap_track_delete(handle, by_prefix));
	show(cmap_track_delete(handle, by_prefix));
	show(cmap_finalize(handle));

	show(cmap_initialize_map(&stats, 9));
	show(cmap_initialize_map(&stats, CMAP_MAP_STATS));
	show(cmap_iter_init(stats, NULL, &iterator));
	printf("the first statistic: %s\n",
	       result_name(cmap_iter_next(stats, iterator, key, &len, &type)));
}

/* ---- cfg ---- */

static void on_shutdown(corosync_cfg_handle_t handle,
			corosync_cfg_shutdown_flags_t flags)
{
	printf("  asked to shut down with flags %d\n", flags);
	corosync_cfg_replyto_shutdown(handle, COROSYNC_CFG_SHUTDOWN_FLAG_NO);
}

static void *object_once(void *handle)
{
	corosync_cfg_dispatch(*(corosync_cfg_handle_t *)handle,
			      CS_DISPATCH_ONE);
	return NULL;
}

static void call_shutdown(corosync_cfg_handle_t handle)
{
	corosync_cfg_callbacks_t callbacks = { on_shutdown };
	corosync_cfg_handle_t tracker;
	pthread_t thread;

	must(corosync_cfg_initialize(&tracker, &callbacks));
	show(corosync_cfg_trackstart(tracker, 0));
	pthread_create(&thread, NULL, object_once, &tracker);
	show(corosync_cfg_try_shutdown(handle,
				       COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST));
	pthread_join(thread, NULL);

	/* Nobody dispatches now, and silence is a refusal. */
	show(corosync_cfg_try_shutdown(handle,
				       COROSYNC_CFG_SHUTDOWN_FLAG_REQUEST));
	show(corosync_cfg_trackstop(tracker));
}

static void call_cfg(void)
{
	struct corosync_cfg_node_status_v1 status;
	const struct corosync_knet_link_status_v1 *link = status.link_status;
	corosync_cfg_node_address_t addresses[2];
	const struct sockaddr_in *in = (void *)addresses[0].address;
	corosync_cfg_handle_t handle;
	unsigned int node, n_links;
	char **names, **states;
	int n;

	must(corosync_cfg_initialize(&handle, NULL));
	show_with(corosync_cfg_local_get(handle, &node), "%u", node);
	show_with(corosync_cfg_get_node_addrs(handle, 2, 2, &n, addresses),
		  "%d, %s", n, inet_ntoa(in->sin_addr));
	show(corosync_cfg_get_node_addrs(handle, 9, 2, &n, addresses));
	show_with(corosync_cfg_ring_status_get(handle, &names, &states,
					       &n_links),
		  "%u, '%s' '%s'", n_links, names[0], states[0]);
	show_with(corosync_cfg_node_status_get(handle, 2, 1, &status),
		  "reachable %u, link %u %u from %s to %s", status.reachable,
		  link->enabled, link->connected, link->src_ipaddr,
		  link->dst_ipaddr);
	show(corosync_cfg_node_status_get(handle, 9, 1, &status));
	show(corosync_cfg_kill_node(handle, 9, "a test"));
	show(corosync_cfg_reopen_log_files(handle));
	show(corosync_cfg_reload_config(handle));
	call_shutdown(handle);
	show(corosync_cfg_finalize(handle));
}

int main(void)
{
	setlinebuf(stdout);
	call_cpg();
	call_quorum();
	call_votequorum();
	call_cmap();
	call_cfg();
	return 0;
}
