// SPDX-License-Identifier: GPL-2.0
/*
 * Fuzzes a daemon with the requests of clients and the records of its socket, which
 * include the hellos and messages of other daemons. The input is a sequence of steps.
 *
 * Besides the sanitizers, this checks that every request gets one response, and that no
 * event would make Corosync's libraries, which check nothing, overrun a buffer.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include "fixture.h"
#include "service/service.h"

#define N_CLIENTS (2 * N_SERVICES)
#define N_PEERS 4
#define OWN_PORT 0
#define HELLO_MAGIC 0x48454c4f

/* A client. @assembly is libcpg's state for the sender of the last first fragment. */
struct fuzz_client {
	struct client client;
	bool is_connected;
	bool was_dropped;
	unsigned int unresponded;
	struct ipc_cpg_deliver_fragment assembly;
};

static struct {
	struct daemon daemon;
	struct fuzz_client clients[N_CLIENTS];
	int64_t now;
	/* The record that the socket has, if any, and the own multicasts that will return. */
	struct ring_record record;
	bool has_record;
	struct table in_flight;
} fuzz;

#define require(condition)                                       \
	do {                                                     \
		if (!(condition)) {                              \
			fprintf(stderr, "not " #condition "\n"); \
			abort();                                 \
		}                                                \
	} while (0)

/* ---- the clients ---- */

static void check_fragment(struct fuzz_client *client,
			   const struct ipc_cpg_deliver_fragment *event)
{
	struct ipc_cpg_deliver_fragment *assembly = &client->assembly;

	if (event->type == FRAGMENT_FIRST)
		*assembly = *event;
	else if (event->node == assembly->node && event->pid == assembly->pid)
		assembly->len += event->len;
	require(assembly->len <= assembly->total);
}

static void check_cpg_event(struct fuzz_client *client, int id,
			    const void *body, size_t len)
{
	const struct ipc_cpg_deliver_fragment *fragment = body;
	const struct ipc_cpg_confchg *confchg = body;
	const struct ipc_cpg_deliver *message = body;
	const struct ipc_cpg_ring *ring = body;

	if (id == CPG_EVENT_CONFCHG) {
		require(confchg->n_members <= CPG_MEMBERS_MAX);
		require(confchg->n_left + confchg->n_joined <= CPG_MEMBERS_MAX);
	} else if (id == CPG_EVENT_RING) {
		require(len == SIZE_WITH(*ring, nodes, ring->n));
	} else if (id == CPG_EVENT_DELIVER) {
		require(len == sizeof(*message) + message->len);
	} else {
		require(len == sizeof(*fragment) + fragment->len);
		check_fragment(client, fragment);
	}
}

static void notify(struct client *client, const struct iovec *iov, int n)
{
	size_t len;
	struct qb_ipc_response_header *event = fixture_gather(iov, n, &len);

	require((size_t)event->size == len && len <= IPC_MESSAGE_MAX);
	if (client->service == SERVICE_CPG)
		check_cpg_event((struct fuzz_client *)client, event->id,
				event + 1, len - sizeof(*event));
	free(event);
}

static void respond(struct client *client, const struct iovec *iov, int n)
{
	size_t len;

	require(((struct fuzz_client *)client)->unresponded-- > 0);
	free(fixture_gather(iov, n, &len));
}

static void disconnect(struct client *client, const char *reason)
{
	((struct fuzz_client *)client)->was_dropped = true;
}

static struct config *make_config(uint8_t choice)
{
	static const char *const quorum[] = { "", "two_node: 1",
					      "device {\nmodel: net\n}" };
	unsigned int kind = choice % ARRAY_SIZE(quorum);

	return fixture_config(1, kind ? 2 : 5, "", quorum[kind]);
}

static struct config *reload(struct daemon *daemon)
{
	return fuzz.now % 4 ? make_config(fuzz.now) : NULL;
}

static void get_links(struct daemon *daemon, const struct config_node *node,
		      struct link_status status[CONFIG_LINKS_MAX])
{
	memset(status, 0, CONFIG_LINKS_MAX * sizeof(*status));
}

/* The input sets the time, and so what the second node reports. */
static bool get_peers(struct daemon *daemon,
		      struct peer_status status[CONFIG_NODES_MAX])
{
	status[1].is_up = fuzz.now % 3;
	status[1].quorate = fuzz.now % 5 == 0;
	return fuzz.now % 7;
}

/* The time also decides how many hosts of the file the record has. */
static bool get_record(struct daemon *daemon, struct kernel_record *record)
{
	kernel_record_of_config(daemon->config, record);
	record->n -= fuzz.now % record->n;
	record->is_changing = fuzz.now % 11 == 0;
	return fuzz.now % 13;
}

/* The kernel refuses a record without votes, with too many, or with a host twice. */
static void change_record(struct daemon *daemon,
			  const struct kernel_record *record)
{
	require(record->n && record->n <= CONFIG_NODES_MAX);
	for (unsigned int i = 0; i < record->n; i++) {
		const struct kernel_host *host = &record->hosts[i];

		require(host->votes && host->votes <= CONFIG_VOTES_MAX);
		for (unsigned int earlier = 0; earlier < i; earlier++)
			require(record->hosts[earlier].id != host->id);
	}
}

static bool force_record(struct daemon *daemon,
			 const struct kernel_record *record)
{
	change_record(daemon, record);
	return fuzz.now % 2;
}

static const struct daemon_host host = {
	.respond = respond,
	.notify = notify,
	.disconnect = disconnect,
	.reload = reload,
	.get_links = get_links,
	.get_peers = get_peers,
	.get_record = get_record,
	.change_record = change_record,
	.force_record = force_record,
};

/* ---- the socket ---- */

static struct buffer *take_in_flight(void)
{
	struct buffer *message = fuzz.in_flight.items[0];

	table_remove(&fuzz.in_flight, 0);
	return message;
}

static void free_message(struct buffer *message)
{
	free(message->data);
	free(message);
}

static int reopen(struct ring_socket *socket, const struct group_props *props)
{
	while (fuzz.in_flight.n)
		free_message(take_in_flight());
	return 0;
}

static bool receive(struct ring_socket *socket, struct ring_record *record)
{
	bool has_record = fuzz.has_record;

	*record = fuzz.record;
	fuzz.has_record = false;
	return has_record;
}

static int multicast(struct ring_socket *socket,
		     const struct group_view_id *view, const void *data,
		     size_t len)
{
	struct buffer *message = zalloc(sizeof(*message));

	require(len <= GROUP_MSG_MAX);
	put_bytes(message, data, len);
	table_insert(&fuzz.in_flight, fuzz.in_flight.n, message);
	return 0;
}

static int send_to_member(struct ring_socket *socket,
			  const struct group_member *to, uint32_t number)
{
	return fuzz.now % 2 ? 0 : -EAGAIN;
}

static void evict(struct ring_socket *socket, const struct group_member *member)
{
}

static uint32_t detect_ms(struct ring_socket *socket)
{
	return 1200;
}

static struct ring_socket socket_ops = { reopen,	 receive,
					 multicast,	 send_to_member,
					 send_to_member, evict,
					 detect_ms };

static void pass_record(struct ring_record record)
{
	fuzz.record = record;
	fuzz.has_record = true;
	daemon_run(&fuzz.daemon, fuzz.now);
	fuzz.has_record = false;
}

static void pass_message(uint32_t port, const struct buffer *message)
{
	pass_record((struct ring_record){ RECORD_MESSAGE, .from.port = port,
					  .data = message->data,
					  .len = message->len });
}

static void return_own_messages(void)
{
	while (fuzz.in_flight.n) {
		struct buffer *message = take_in_flight();

		pass_message(OWN_PORT, message);
		free_message(message);
	}
}

/* ---- steps ---- */

/* Append up to 255 bytes of @input. */
static void copy_input(struct buffer *to, struct reader *input)
{
	size_t len = get_u8(input);

	len = MIN(len, input->len);
	put_bytes(to, get_bytes(input, len), len);
}

static void close_client(struct fuzz_client *client)
{
	if (client->is_connected)
		daemon_disconnect(&client->client);
	*client = (struct fuzz_client){};
}

/* The client @index uses the service @index % N_SERVICES, and connects when needed. */
static void send_request(unsigned int index, int id, const void *body,
			 size_t len)
{
	struct fuzz_client *client = &fuzz.clients[index];
	enum service_id service = index % N_SERVICES;

	if (client->was_dropped)
		close_client(client);
	if (!client->is_connected)
		daemon_connect(&fuzz.daemon, &client->client, service);
	client->is_connected = true;
	if (client_is_throttled(&client->client))
		return;

	if (service != SERVICE_CPG || id != CPG_REQUEST_MCAST)
		client->unresponded++;
	fixture_request(&client->client, fuzz.now, id, body, len, NULL, 0);
}

/* A body is mostly zeros, so the input has its length, and the places of some bytes. */
static void step_request(struct reader *input)
{
	static const size_t sizes[] = { 0,   8,	  16,  24,  40,	 136, 144, 152,
					256, 264, 272, 280, 281, 288, 512, 9 };
	unsigned int index = get_u8(input) % N_CLIENTS;
	uint8_t choice = get_u8(input), shape = get_u8(input);
	size_t len = sizes[shape % ARRAY_SIZE(sizes)] + choice / 16;
	int id = choice % 16 - 1;
	uint8_t *body = zalloc(len + 1);

	for (int i = 0; len && i < shape / 16; i++) {
		uint8_t place = get_u8(input);

		/* Most fields are aligned, and names follow their lengths. */
		body[(place < 128 ? 4 * place : place - 128) % len] =
			get_u8(input);
	}

	send_request(index, id, body, len);
	free(body);
}

/* A request that begins with two small numbers, such as a handle, or votes and a node. */
static void step_numeric_request(struct reader *input)
{
	unsigned int index = get_u8(input) % N_CLIENTS;
	int id = get_u8(input) % 16;
	uint8_t numbers = get_u8(input);
	uint32_t body[128] = { numbers % 8, numbers / 64 };

	send_request(index, id, body, sizeof(body));
}

/* A join, a multicast or a fragment whose lengths agree, which chance rarely yields. */
static void step_cpg_request(struct reader *input)
{
	uint8_t choice = get_u8(input), shape = get_u8(input);
	unsigned int index = SERVICE_CPG + choice % 2 * N_SERVICES;
	size_t data_len = shape % 4;
	union {
		struct ipc_cpg_join join;
		struct ipc_cpg_mcast mcast;
		struct ipc_cpg_fragment fragment;
	} body;

	memset(&body, 0, sizeof(body));
	switch (choice / 2 % 3) {
	case 0:
		body.join.group.len = shape % 2;
		body.join.pid = shape / 2 % 2;
		body.join.flags = shape / 4 % 2;
		send_request(index, CPG_REQUEST_JOIN, &body, sizeof(body.join));
		break;
	case 1:
		body.mcast.len = data_len;
		send_request(index, CPG_REQUEST_MCAST, &body,
			     sizeof(body.mcast) + data_len);
		break;
	default:
		body.fragment.len = data_len;
		body.fragment.type = shape / 4 % 4;
		body.fragment.total = shape / 16;
		send_request(index, CPG_REQUEST_FRAGMENT, &body,
			     sizeof(body.fragment) + data_len);
	}
}

/* A request with a valid key. The other requests read their fields from an item's. */
static void step_cmap_request(struct reader *input)
{
	static const char *const keys[] = { "app.a", "app.b", "app.",
					    "totem.token",
					    "quorum.cancel_wait_for_all" };
	uint8_t choice = get_u8(input), shape = get_u8(input);
	unsigned int index = SERVICE_CMAP + choice % 2 * N_SERVICES;
	const char *key = keys[get_u8(input) % ARRAY_SIZE(keys)];
	size_t value_len = shape % 16;
	struct ipc_cmap_item *item = zalloc(sizeof(*item) + value_len);

	item->key.len = strlen(key);
	strcpy(item->key.text, key);
	item->len = value_len;
	item->type = shape / 16;
	memset(item->value, get_u8(input), value_len);

	send_request(index, choice / 2 % (CMAP_REQUEST_TRACK_ADD + 1), item,
		     sizeof(*item) + value_len);
	free(item);
}

/* Write a name that is mostly the same, and sometimes different, empty or unterminated. */
static void choose_device_name(char name[DEVICE_NAME_SIZE], uint8_t choice)
{
	switch (choice % 8) {
	case 0:
		memset(name, 'x', DEVICE_NAME_SIZE);
		break;
	case 1:
		strcpy(name, "");
		break;
	case 2:
		strcpy(name, "other");
		break;
	default:
		strcpy(name, "Qdevice");
	}
}

/* A request of the quorum device. Each begins with the name that it has registered. */
static void step_device_request(struct reader *input)
{
	const int n_requests = VOTES_REQUEST_DEVICE_MASTER_WINS -
			       VOTES_REQUEST_DEVICE_REGISTER + 1;
	int id = VOTES_REQUEST_DEVICE_REGISTER + get_u8(input) % n_requests;
	struct ipc_ring_id ring = ring_id(&fuzz.daemon);
	uint8_t shape = get_u8(input);
	union {
		struct ipc_device_name device;
		struct ipc_device_update update;
		struct ipc_device_poll poll;
		struct ipc_device_master_wins master_wins;
	} body;
	size_t len = sizeof(body.device);

	memset(&body, 0, sizeof(body));
	choose_device_name(body.device.name, get_u8(input));

	switch (id) {
	case VOTES_REQUEST_DEVICE_UPDATE:
		choose_device_name(body.update.new_name, shape);
		len = sizeof(body.update);
		break;
	case VOTES_REQUEST_DEVICE_POLL:
		body.poll.cast_vote = shape % 2;
		body.poll.ring.nodeid = ring.node;
		body.poll.ring.seq = ring.seq - shape / 128;
		len = sizeof(body.poll);
		break;
	case VOTES_REQUEST_DEVICE_MASTER_WINS:
		body.master_wins.allow = shape % 2;
		len = sizeof(body.master_wins);
		break;
	}

	send_request(SERVICE_VOTEQUORUM, id, &body, len);
}

static void step_view(struct reader *input)
{
	struct group_member members[N_PEERS + 1] = {};
	struct ring_record view = { RECORD_VIEW, .members = members };
	uint8_t choice = get_u8(input);

	/* The kernel delivers own messages in the view in which they were sent. */
	return_own_messages();

	for (uint32_t port = 1; port <= N_PEERS; port++)
		if (choice & 1 << port)
			members[view.n_members++].port = port;
	view.rank = (choice >> 5) % ++view.n_members;
	members[view.n_members - 1] = members[view.rank];
	members[view.rank].port = OWN_PORT;
	pass_record(view);
	return_own_messages();
}

/* Append the part of a hello that precedes the state of the services. */
static void put_hello_header(struct buffer *hello, uint64_t seq, uint32_t node)
{
	put_u32(hello, HELLO_MAGIC);
	put_u64(hello, seq);
	put_u8(hello, true);
	put_counted(hello, "corosync", strlen("corosync"));
	put_u32(hello, node);
	put_u64(hello, 0);
}

/* The peer at @port has the state of this daemon, but for one byte if @flip is not 0. */
static void pass_valid_hello(uint32_t port, uint8_t place, uint8_t flip)
{
	const struct ring *ring = &fuzz.daemon.ring;
	struct buffer hello = {};
	size_t header_len;

	put_hello_header(&hello, ring->proposed_seq, port + 1);
	header_len = hello.len;
	ring->listener->write_state(ring->context, &hello);
	hello.data[header_len + place % (hello.len - header_len)] ^= flip;

	pass_message(port, &hello);
	free(hello.data);
}

/*
 * A view whose members all join the ring. Only then are their messages delivered, and
 * chance rarely yields a hello from each of them.
 */
static void step_merge(struct reader *input)
{
	uint8_t place = get_u8(input), choice = get_u8(input);
	uint8_t flip = choice < 128 ? 0 : choice - 127;

	step_view(input);
	for (uint32_t port = 1; port <= N_PEERS; port++)
		if (fuzz.daemon.ring.hellos_missing)
			pass_valid_hello(port, place, flip);
	return_own_messages();
}

/* The frames of a hello and of a batch would take the fuzzer long to find. */
static void step_message(struct reader *input)
{
	struct buffer message = {}, content = {};
	uint8_t choice = get_u8(input);
	uint32_t port = 1 + choice % N_PEERS;
	uint64_t seq = choice & 32 ? choice : fuzz.daemon.ring.proposed_seq;
	bool is_raw = choice >= 240;

	copy_input(&content, input);
	if (!is_raw && fuzz.daemon.ring.hellos_missing)
		put_hello_header(&message, seq, port + choice / 64);
	else if (!is_raw)
		put_u32(&message, content.len);
	put_bytes(&message, content.data, content.len);
	pass_message(port, &message);
	free(message.data);
	free(content.data);
}

/* A message of a known type. Its fields are small numbers, as most valid ones are. */
static void step_service_message(struct reader *input)
{
	struct buffer batch = {}, message = {};
	uint8_t choice = get_u8(input), shape = get_u8(input);
	uint8_t type = choice / N_PEERS % N_MESSAGE_TYPES;

	put_u8(&message, type);
	if (type <= MESSAGE_CPG_FRAGMENT) {
		put_counted(&message, "", shape % 2);
		put_u32(&message, shape / 2 % 2);
	}
	for (int i = 0; i < shape / 4 % 8; i++)
		put_u32(&message, get_u8(input) % 16);

	put_u32(&batch, message.len);
	put_bytes(&batch, message.data, message.len);
	pass_message(1 + choice % N_PEERS, &batch);
	free(batch.data);
	free(message.data);
}

static void step_event(struct reader *input)
{
	uint8_t choice = get_u8(input);
	struct ring_record record = {
		.type = RECORD_QUERY + choice % (RECORD_ERROR - RECORD_MESSAGE),
		.from.port = choice >> 5,
		.query_id = 1,
		.timed_out = choice & 16,
	};

	pass_record(record);
}

static void step(struct reader *input)
{
	switch (get_u8(input) % 22) {
	case 0:
		step_view(input);
		break;
	case 1:
	case 2:
	case 3:
		step_message(input);
		break;
	case 4:
		step_event(input);
		break;
	case 5:
		fuzz.now += 125 * get_u8(input) + 1;
		daemon_run(&fuzz.daemon, fuzz.now);
		return_own_messages();
		break;
	case 6:
		close_client(&fuzz.clients[get_u8(input) % N_CLIENTS]);
		break;
	case 7:
	case 8:
		step_service_message(input);
		break;
	case 9:
	case 10:
		step_cpg_request(input);
		break;
	case 11:
		step_cmap_request(input);
		break;
	case 12:
	case 13:
		step_device_request(input);
		break;
	case 14:
	case 15:
		step_merge(input);
		break;
	case 16:
	case 17:
		step_numeric_request(input);
		break;
	default:
		step_request(input);
	}
}

/* In a ring of one, and after all timeouts, no request may be left without a response. */
static void check_responses(void)
{
	fuzz.now += UINT32_MAX;
	daemon_run(&fuzz.daemon, fuzz.now);
	pass_record((struct ring_record){ RECORD_EXCLUDED });
	if (fuzz.daemon.ring.rejected)
		return;

	for (int i = 0; i < N_CLIENTS; i++)
		require(fuzz.clients[i].was_dropped ||
			!fuzz.clients[i].unresponded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct reader input = { .data = data, .len = len };

	log_configure(&(struct log_settings){});
	memset(&fuzz, 0, sizeof(fuzz));
	daemon_init(&fuzz.daemon, &host, &socket_ops,
		    make_config(get_u8(&input)));
	daemon_run(&fuzz.daemon, fuzz.now);

	while (input.len && !input.failed)
		step(&input);
	check_responses();

	for (int i = 0; i < N_CLIENTS; i++)
		close_client(&fuzz.clients[i]);
	daemon_free(&fuzz.daemon);
	reopen(&socket_ops, NULL);
	free(fuzz.in_flight.items);
	return 0;
}
