// SPDX-License-Identifier: GPL-2.0
/*
 * gsock file serve: keep a copy of a shared file current; file.h has the protocol.
 *
 * A server joins as a donor that may not found the group's state. If a member is current,
 * the kernel arranges a state transfer. Otherwise the servers report their histories to each
 * other, and the one whose copy is provably the newest lets the kernel found the state on it.
 * A server that may have missed a change starts over with a new socket, and so does one
 * that finds its copy damaged.
 */
#include <errno.h>
#include <stdarg.h>
#include <sys/param.h>
#include <unistd.h>
#include <gsock.h>
#include "file.h"
#include "file_status.h"

/* The kernel need not wait for absent nodes, because census_decide() does. */
#define XFER_FLAGS (GROUP_XFER_DONATE | GROUP_XFER_FORCE)
/* Bounds the encoded header of a snapshot. */
#define SNAPSHOT_HEADER_MAX 16384
/* In a report, no rank. */
#define NO_HEIR UINT8_MAX

/**
 * struct staged - an uncommitted change; the entry is free if its kind is CHANGE_NONE
 * @writer: the client that sends it
 * @in: its data
 * @err: the first failure to store the data, or 0
 * @prepared: the data is complete and durable
 */
struct staged {
	struct kit_addr writer;
	struct incoming in;
	int err;
	bool prepared;
};

/**
 * struct server - the state of gsock file serve
 * @cmd: the command
 * @sock: the member of the group
 * @copy: the copy
 * @status: its status file
 * @refresh: verifies the copy, and runs grant_lease()
 * @current: the socket has the group's state
 * @suspended: the node has lost its quorum
 * @timeline: while @current, the timeline of the next version
 * @staged: the uncommitted changes, by slot
 * @census: the members and, unless @current, their reports
 * @members: by rank, the addresses of the members
 * @census_view: the view to which the reports belong
 * @forced: @admin has sent INIT or FORCE, and waits for the response
 * @admin: that client
 */
struct server {
	struct cmd *cmd;
	struct kit_sock *sock;
	struct copy copy;
	struct file_status *status;
	struct kit_timer refresh;
	bool current;
	bool suspended;
	uint64_t timeline;
	struct staged staged[FILE_CHANGES_MAX];
	struct census census;
	struct kit_addr members[FILE_SERVERS_MAX];
	struct group_view_id census_view;
	bool forced;
	struct kit_addr admin;
};

static void join(struct server *s);

static uint64_t own_version(const struct server *s)
{
	return history_head(&s->copy.history).last;
}

/* ---- telling readers and clients ---- */

/* Revoke the lease of the copy, and publish the reason, after any damage. */
static void __attribute__((format(printf, 2, 3)))
set_stale(struct server *s, const char *fmt, ...)
{
	char text[sizeof(s->status->detail)];
	va_list args;
	int len = 0;

	if (copy_is_damaged(&s->copy))
		len = sprintf(text, "%s; ", s->copy.damage);
	va_start(args, fmt);
	vsnprintf(text + len, sizeof(text) - len, fmt, args);
	va_end(args);

	status_set_current(false);
	if (!strcmp(text, s->status->detail))
		return;
	strcpy(s->status->detail, text);
	cmd_error(s->cmd, 0, "stale: %s", text);
}

/* An unread record may be a suspension, or a change that followed the snapshot. */
static void grant_lease(struct server *s)
{
	if (!s->current || s->suspended || kit_pending(s->sock))
		return;

	if (!status_is_attached()) {
		set_stale(s, "the disk has no room for the status file; "
			     "free some space");
		return;
	}

	status_set_current(true);
	if (!*s->status->detail)
		return;
	*s->status->detail = '\0';
	cmd_error(s->cmd, 0, "current: version %" PRIu64, own_version(s));
}

static void on_flush(void *arg, bool empty)
{
	grant_lease(arg);
}

static void on_refresh(struct kit_timer *timer)
{
	struct server *s = container_of(timer, struct server, refresh);

	copy_verify(&s->copy);
	status_attach(&s->copy);
	grant_lease(s);
	kit_timer_start(s->cmd->loop, timer, FILE_HEARTBEAT_MS);
}

/* Respond to @request, which may be a query. A failure to send means that the client is gone. */
static void respond(struct server *s, const struct kit_msg *request,
		    enum file_result result, uint64_t number, const char *text)
{
	struct wbuf out = {};

	put_num(&out, result, 1);
	put_num(&out, number, 8);
	put_num(&out, s->census.present.count, 1);
	put_text(&out, text);
	check_message(&out);
	kit_reply(s->sock, request->from, request->query, false, out.data,
		  out.len);
	free(out.data);
}

static void respond_to_admin(struct server *s, enum file_result result,
			     const char *text)
{
	const struct kit_msg request = { .from = s->admin };

	if (s->forced)
		respond(s, &request, result, own_version(s), text);
	s->forced = false;
}

static void show_progress(struct server *s, const struct incoming *in)
{
	s->status->done = in->done;
	s->status->total = in->change.size;
}

/* ---- changes ---- */

static struct staged *find_staged(struct server *s, struct kit_addr writer)
{
	struct staged *staged;

	for (staged = s->staged; staged < s->staged + FILE_CHANGES_MAX;
	     staged++)
		if (staged->in.change.kind != CHANGE_NONE &&
		    kit_addr_equal(staged->writer, writer))
			return staged;
	return NULL;
}

/* Free the entry @staged, which may be NULL or free. */
static void drop_staged(struct server *s, struct staged *staged)
{
	if (!staged || staged->in.change.kind == CHANGE_NONE)
		return;

	incoming_discard(&s->copy, &staged->in);
	*staged = (struct staged){};
	s->status->total = 0;
}

static void drop_all_staged(struct server *s)
{
	unsigned int slot;

	for (slot = 0; slot < FILE_CHANGES_MAX; slot++)
		drop_staged(s, &s->staged[slot]);
}

/* A write never extends the file, so it needs no space, and no mapping becomes too short. */
static bool refuse_range(struct server *s, const struct kit_msg *msg,
			 const struct change *change)
{
	uint64_t size = s->copy.size;

	if (change->kind != CHANGE_WRITE ||
	    (change->offset <= size && change->size <= size - change->offset))
		return false;

	respond(s, msg, RESULT_FAILED, 0,
		"the range ends beyond the file; only 'put' changes the size");
	return true;
}

/* Respond to BEGIN or PREPARE. */
static void vote(struct server *s, const struct kit_msg *msg,
		 struct staged *staged)
{
	if (!staged->err) {
		respond(s, msg, RESULT_OK, s->copy.history.generation, "");
		return;
	}

	respond(s, msg, RESULT_FAILED, 0, strerror(-staged->err));
	drop_staged(s, staged);
}

static void on_begin(struct server *s, const struct kit_msg *msg,
		     struct rbuf *in)
{
	struct change change = { .kind = get_num(in, 1) };
	struct staged *staged;
	bool replaces;

	change.offset = get_num(in, 8);
	change.size = get_num(in, 8);
	replaces = change.kind == CHANGE_REPLACE && !change.offset;
	if (!rbuf_done(in) || (change.kind != CHANGE_WRITE && !replaces)) {
		respond(s, msg, RESULT_FAILED, 0, "the request is invalid");
		return;
	}

	drop_staged(s, find_staged(s, msg->from));
	if (refuse_range(s, msg, &change))
		return;

	while (change.slot < FILE_CHANGES_MAX &&
	       s->staged[change.slot].in.change.kind != CHANGE_NONE)
		change.slot++;
	if (change.slot == FILE_CHANGES_MAX) {
		respond(s, msg, RESULT_RETRY, 0, "there are too many writers");
		return;
	}

	staged = &s->staged[change.slot];
	*staged = (struct staged){ .writer = msg->from, .in.change = change };
	staged->err = incoming_open(&s->copy, &staged->in);
	if (!staged->err && !status_attach(&s->copy))
		staged->err = -ENOSPC;
	vote(s, msg, staged);
}

static void on_data(struct server *s, const struct kit_msg *msg,
		    struct rbuf *in)
{
	struct staged *staged = find_staged(s, msg->from);
	uint64_t position = get_num(in, 8);

	if (!staged || staged->err)
		return;

	/* A writer whose node was cut off has lost some of its messages. */
	if (in->failed || position != staged->in.done) {
		drop_staged(s, staged);
		return;
	}

	staged->err = incoming_append(&staged->in, in->data, in->len);
	show_progress(s, &staged->in);
}

static void on_prepare(struct server *s, const struct kit_msg *msg)
{
	struct staged *staged = find_staged(s, msg->from);

	if (!staged) {
		respond(s, msg, RESULT_RETRY, 0, "the servers have changed");
		return;
	}

	if (!staged->err)
		staged->err = incoming_sync(&s->copy, &staged->in);
	staged->prepared = !staged->err;
	vote(s, msg, staged);
}

static void on_commit(struct server *s, const struct kit_msg *msg,
		      struct rbuf *in)
{
	struct staged *staged = find_staged(s, msg->from);
	uint64_t generation = get_num(in, 8);

	if (!rbuf_done(in) || generation != s->copy.history.generation) {
		respond(s, msg, RESULT_RETRY, 0, "the servers have changed");
		return;
	}

	/* The writer has not heard this server's vote, and the others apply the change. */
	if (!staged || !staged->prepared) {
		join(s);
		return;
	}

	/* A replacement may have shortened the file since BEGIN, on all servers alike. */
	if (refuse_range(s, msg, &staged->in.change)) {
		drop_staged(s, staged);
		return;
	}

	if (staged->in.change.kind == CHANGE_WRITE &&
	    !copy_hash_write(&s->copy, &staged->in)) {
		join(s);
		return;
	}

	history_advance(&s->copy.history, s->timeline);
	status_apply(&s->copy, &staged->in);
	respond(s, msg, RESULT_OK, own_version(s), "");
	drop_staged(s, staged);
}

static void on_client_left(void *arg, const struct group_member *client)
{
	struct group_identity identity;
	struct server *s = arg;
	struct staged *staged;

	if (client) {
		drop_staged(s, find_staged(s, kit_addr_of(client)));
		return;
	}

	for (staged = s->staged; staged < s->staged + FILE_CHANGES_MAX;
	     staged++)
		if (kit_identity(s->sock, staged->writer, &identity))
			drop_staged(s, staged);
}

/* ---- state transfer ---- */

/* The hint names the recipient's version, unless it is damaged, so that no equal copy is sent. */
static struct group_xfer xfer_option(const struct server *s, bool may_found)
{
	struct timeline head = history_head(&s->copy.history);
	struct group_xfer xfer = { .flags = XFER_FLAGS };
	uint64_t hint[] = { htobe64(head.id), htobe64(head.last) };

	if (!may_found)
		xfer.flags |= GROUP_XFER_EXISTING;
	if (!copy_is_damaged(&s->copy))
		memcpy(xfer.hint, hint, sizeof(hint));
	return xfer;
}

static void allow_founding(struct server *s, bool allowed)
{
	struct group_xfer xfer = xfer_option(s, allowed);

	gsock_set_xfer(kit_sock_fd(s->sock), &xfer, sizeof(xfer));
}

/* Pass exactly @len bytes through the transfer @conn. Return false if it has failed. */
static bool transfer(int conn, bool sending, void *data, size_t len)
{
	char *at = data;

	while (len) {
		ssize_t n = sending ? write(conn, at, len) :
				      read(conn, at, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return false;
		at += n;
		len -= n;
	}
	return true;
}

/*
 * A snapshot is a blob with history, cohort, u64 timeline, u64 size, u64 digest and u8
 * has_data, and then the data. The donor applies nothing meanwhile, which delays no writer
 * further, since each also waits for the recipient. It breaks off at a damaged chunk.
 */
static void donate(struct server *s, int conn, const void *hint)
{
	struct group_xfer own = xfer_option(s, false);
	bool has_data = !hint || memcmp(hint, own.hint, sizeof(own.hint));
	struct wbuf header = {}, blob = {};
	static char data[FILE_CHUNK];
	uint64_t done;
	size_t len;
	bool ok;

	put_history(&header, &s->copy.history);
	put_cohort(&header, &s->copy.cohort);
	put_num(&header, s->timeline, 8);
	put_num(&header, s->copy.size, 8);
	put_num(&header, hashes_digest(&s->copy.hashes), 8);
	put_num(&header, has_data, 1);
	check_message(&header);
	put_blob(&blob, header.data, header.len);
	check_message(&blob);
	ok = transfer(conn, true, blob.data, blob.len);
	free(header.data);
	free(blob.data);

	for (done = 0; ok && has_data && done < s->copy.size; done += len) {
		len = copy_read_chunk(&s->copy, done, data);
		ok = len && transfer(conn, true, data, len);
	}

	/* The recipient installs nothing before the shutdown. */
	if (ok)
		shutdown(conn, SHUT_WR);
}

/* The header of a snapshot; see donate(). */
struct snapshot {
	struct history history;
	struct cohort cohort;
	uint64_t timeline;
	uint64_t size;
	uint64_t digest;
	bool has_data;
};

static bool receive_header(int conn, struct snapshot *snapshot)
{
	char data[SNAPSHOT_HEADER_MAX];
	struct rbuf in;
	uint32_t len;

	if (!transfer(conn, false, &len, sizeof(len)))
		return false;
	len = be32toh(len);
	if (len > sizeof(data) || !transfer(conn, false, data, len))
		return false;

	in = rbuf_of(data, len);
	get_history(&in, &snapshot->history);
	get_cohort(&in, &snapshot->cohort);
	snapshot->timeline = get_num(&in, 8);
	snapshot->size = get_num(&in, 8);
	snapshot->digest = get_num(&in, 8);
	snapshot->has_data = get_num(&in, 1);
	return rbuf_done(&in) && snapshot->history.count;
}

/* A server that cannot store the group's version has no use. End it if @err is not 0. */
static void check_stored(struct server *s, struct incoming *in, int err)
{
	if (!err)
		return;

	incoming_discard(&s->copy, in);
	errno = -err;
	copy_check(&s->copy, err, "store the group's version");
}

static bool at_end(int conn)
{
	char extra;

	return !read(conn, &extra, 1);
}

/* Fill @in with the contents that have @digest, and make it durable. Return false on failure. */
static bool receive_data(struct server *s, int conn, struct incoming *in,
			 uint64_t digest)
{
	static char data[FILE_CHUNK];
	bool ok = true;

	check_stored(s, in, incoming_open(&s->copy, in));
	while (ok && in->done < in->change.size) {
		size_t len = change_piece(&in->change, in->done);

		show_progress(s, in);
		ok = transfer(conn, false, data, len);
		if (ok)
			check_stored(s, in, incoming_append(in, data, len));
	}
	s->status->total = 0;

	if (ok && hashes_digest(&in->hashes) != digest) {
		set_stale(s, "the data was damaged on its way; trying again");
		ok = false;
	}

	/* After its end, the transfer has no deadline that a slow sync could miss. */
	if (!ok || !at_end(conn)) {
		incoming_discard(&s->copy, in);
		return false;
	}
	check_stored(s, in, incoming_sync(&s->copy, in));
	return true;
}

static void receive(struct server *s, int conn)
{
	struct incoming in = { .change.kind = CHANGE_REPLACE };
	struct copy *copy = &s->copy;
	struct snapshot snapshot;
	uint64_t version;

	if (!receive_header(conn, &snapshot))
		return;
	version = history_head(&snapshot.history).last;
	if (!history_contains(&snapshot.history, &copy->history))
		exit(cmd_error(s->cmd, FILE_EXIT_UNUSABLE,
			       "%s has diverged: its version %" PRIu64
			       " has changes that the group's version %" PRIu64
			       " may lack; " FILE_START_AFRESH,
			       copy->path, own_version(s), version));

	if (snapshot.has_data) {
		set_stale(s, "fetching version %" PRIu64, version);
		in.change.size = snapshot.size;
		if (!receive_data(s, conn, &in, snapshot.digest))
			return;
	} else if (version != own_version(s) || !at_end(conn)) {
		return;
	} else if (snapshot.digest != hashes_digest(&copy->hashes)) {
		exit(cmd_error(
			s->cmd, FILE_EXIT_UNUSABLE,
			"%s differs from the group's copy of version %" PRIu64
			", so one of them was damaged before it had "
			"hashes; if this one is right, share it with "
			"'gsock file put'; " FILE_START_AFRESH,
			copy->path, version));
	}

	copy->history = snapshot.history;
	copy->cohort = snapshot.cohort;
	s->timeline = snapshot.timeline;
	if (snapshot.has_data)
		status_apply(copy, &in);
	else
		copy_save(copy);

	/* If the confirmation fails, the next transfer needs the new hint. */
	allow_founding(s, false);
	s->current = !gsock_state_confirm(conn);
}

/* ---- restarting the group ---- */

static void explain_wait(struct server *s, enum verdict verdict,
			 const struct cohort *obstacles)
{
	const char *name = s->cmd->argv[0];
	char hosts[FILE_HOSTS_SIZE] = "";
	unsigned int i;

	for (i = 0; i < obstacles->count; i++)
		file_list_host(hosts, obstacles->replicas[i].host);

	if (verdict == VERDICT_UNREPORTED)
		set_stale(s, "waiting to hear from %s", hosts);
	else if (verdict == VERDICT_SUPERSEDED)
		set_stale(
			s,
			"the copy on %s takes precedence; see the status there",
			hosts);
	else if (verdict == VERDICT_DIVERGED)
		set_stale(s,
			  "this copy and that on %s have diverged; run 'gsock "
			  "file force %s' on the host whose copy is to count",
			  hosts, name);
	else if (verdict == VERDICT_ABSENT)
		set_stale(s,
			  "waiting for %s, whose copy may be newer; start its "
			  "server, with this release, or if that copy is lost, "
			  "run 'gsock file force %s' here",
			  hosts, name);
	else if (verdict == VERDICT_DAMAGED)
		set_stale(
			s,
			"no server has a sound copy of this version; start one "
			"that has, or run 'gsock file force %s' on a host "
			"with an older copy, or here to accept the damage",
			name);
	else
		set_stale(
			s,
			"no server has the file; if it is new, run 'gsock file "
			"init %s'",
			name);
}

/* Begin a generation, whose cohort is the view. The caller makes that durable. */
static void next_generation(struct server *s)
{
	s->copy.history.generation++;
	s->copy.cohort = s->census.present;
}

/* Enter this copy in the census, and tell the other members. @heir is a rank, or NO_HEIR. */
static void send_reports(struct server *s, unsigned int heir)
{
	struct census *census = &s->census;
	unsigned int self = census->self;
	struct wbuf out = {};
	unsigned int rank;

	census->histories[self] = s->copy.history;
	census->damaged[self] = copy_is_damaged(&s->copy);
	census->digests[self] = hashes_digest(&s->copy.hashes);
	census->reported[self] = true;

	put_num(&out, FILE_REPORT, 1);
	put_num(&out, s->census_view.epoch, 8);
	put_num(&out, s->census_view.seq, 8);
	put_history(&out, &census->histories[self]);
	put_num(&out, census->damaged[self], 1);
	put_num(&out, census->digests[self], 8);
	put_num(&out, heir, 1);
	check_message(&out);

	/* If a member has left meanwhile, the next view repeats the reports. */
	for (rank = 0; rank < census->present.count; rank++) {
		struct kit_dest dest = { .to = &s->members[rank],
					 .order = GROUP_ORDER_FIFO };

		if (rank != self)
			kit_send(s->sock, &dest, out.data, out.len);
	}
	free(out.data);
}

/* Take either step of a hand-over: that of the damaged copy, or with NO_HEIR that of its heir. */
static void hand_over(struct server *s, unsigned int heir)
{
	next_generation(s);
	copy_save(&s->copy);
	send_reports(s, heir);
}

/* Decide whether the group may continue from this copy, and tell the kernel. */
static bool decide(struct server *s)
{
	struct cohort obstacles;
	enum verdict verdict;
	int heir;

	verdict = census_decide(&s->census, &s->copy.cohort, s->forced,
				&obstacles);
	allow_founding(s, verdict == VERDICT_CONTINUE);
	if (verdict == VERDICT_CONTINUE)
		return true;

	heir = verdict == VERDICT_DAMAGED ? census_heir(&s->census) : -1;
	if (heir >= 0) {
		set_stale(s, "handing over to the copy on %s",
			  s->census.present.replicas[heir].host);
		hand_over(s, heir);
		return false;
	}

	explain_wait(s, verdict, &obstacles);
	respond_to_admin(
		s, verdict == VERDICT_UNREPORTED ? RESULT_RETRY : RESULT_FAILED,
		s->status->detail);
	return false;
}

/* Make a version with the same contents or, if the copy is blank, with none. */
static void apply_empty_change(struct server *s)
{
	struct incoming empty = { .change.kind = CHANGE_WRITE };
	struct copy *copy = &s->copy;

	if (!copy->history.count)
		empty.change.kind = CHANGE_REPLACE;
	if (copy_is_damaged(copy))
		copy_accept(copy);
	check_stored(s, &empty, incoming_open(copy, &empty));
	check_stored(s, &empty, incoming_sync(copy, &empty));
	history_advance(&copy->history, s->timeline);
	status_apply(copy, &empty);
}

/*
 * Make this copy the group's state. FORCE makes a version, as INIT does. Otherwise a copy
 * that it has given up, with a later generation, could supersede those that have followed it.
 */
static void found(struct server *s)
{
	s->timeline = kit_random(s->cmd->loop);
	next_generation(s);
	if (s->forced)
		apply_empty_change(s);
	else
		copy_save(&s->copy);

	s->current = true;
	respond_to_admin(s, RESULT_OK, "");
}

static void on_report(struct server *s, const struct kit_msg *msg,
		      struct rbuf *in)
{
	struct census *census = &s->census;
	struct history *own = &s->copy.history;
	uint64_t epoch = get_num(in, 8);
	uint64_t seq = get_num(in, 8);
	struct history history;
	unsigned int rank, heir;
	uint64_t digest;
	bool damaged;

	get_history(in, &history);
	damaged = get_num(in, 1);
	digest = get_num(in, 8);
	heir = get_num(in, 1);
	if (s->current || !rbuf_done(in) || epoch != s->census_view.epoch ||
	    seq != s->census_view.seq)
		return;

	for (rank = 0; rank < census->present.count; rank++)
		if (kit_addr_equal(s->members[rank], msg->from))
			break;
	if (rank == census->present.count)
		return;

	census->histories[rank] = history;
	census->damaged[rank] = damaged;
	census->digests[rank] = digest;
	census->reported[rank] = true;

	if (heir == census->self && history_contains(&history, own)) {
		own->generation = MAX(own->generation, history.generation);
		hand_over(s, NO_HEIR);
	}
	decide(s);
}

/* Return why INIT, or else FORCE, does not apply, or NULL. */
static const char *objection(const struct server *s, const struct kit_msg *msg,
			     bool init)
{
	if (!msg->owner)
		return "only root and the owner of the group may do that; an "
		       "access rule must give the role 'owner'";
	if (init && own_version(s))
		return "the file exists already";
	if (!init && !own_version(s))
		return "this host has no copy";
	if (s->current)
		return "this copy is current, and waits for nothing";
	return NULL;
}

static void on_admin(struct server *s, const struct kit_msg *msg, bool init)
{
	const char *problem = objection(s, msg, init);

	if (problem) {
		respond(s, msg, RESULT_FAILED, 0, problem);
		return;
	}

	respond_to_admin(s, RESULT_RETRY, "another request has arrived");
	s->forced = true;
	s->admin = msg->from;
	decide(s);
}

/* ---- the socket ---- */

static void on_message(void *arg, const struct kit_msg *msg)
{
	struct rbuf in = rbuf_of(msg->data, msg->len);
	enum file_message type = get_num(&in, 1);
	struct server *s = arg;
	/* Only then do all current servers see the message, and at the same point. */
	bool ordered = msg->safe && s->current;

	if (type == FILE_REPORT)
		on_report(s, msg, &in);
	else if (type == FILE_INIT || type == FILE_FORCE)
		on_admin(s, msg, type == FILE_INIT);
	else if (ordered && type == FILE_BEGIN)
		on_begin(s, msg, &in);
	else if (ordered && type == FILE_DATA)
		on_data(s, msg, &in);
	else if (ordered && type == FILE_PREPARE)
		on_prepare(s, msg);
	else if (ordered && type == FILE_COMMIT)
		on_commit(s, msg, &in);
	else if (msg->query)
		kit_reply(s->sock, msg->from, msg->query, true, NULL, 0);
}

/* The label of a server is the id of its copy. */
static void identify(struct server *s, const struct group_member *member,
		     struct replica *replica)
{
	struct group_identity identity = {};

	kit_identity(s->sock, kit_addr_of(member), &identity);
	replica->id = strtoull(identity.label, NULL, 16);
	replica->node = member->node;
	kit_node_text(member->node, identity.host, replica->host);
}

static void on_view(void *arg, const struct group_event *ev,
		    const struct group_member *members)
{
	struct server *s = arg;
	struct census *census = &s->census;
	unsigned int rank;

	if (ev->rank >= FILE_SERVERS_MAX)
		exit(cmd_error(s->cmd, EXIT_REFUSED,
			       "a file can have at most %d servers",
			       FILE_SERVERS_MAX));

	/* Only now is the descriptor final, if the node was not configured at first. */
	gsock_set_suspend_signal(kit_sock_fd(s->sock), FILE_SUSPEND_SIGNAL);

	census->self = ev->rank;
	census->present.count = MIN(ev->members, FILE_SERVERS_MAX);
	for (rank = 0; rank < census->present.count; rank++) {
		identify(s, &members[rank], &census->present.replicas[rank]);
		s->members[rank] = kit_addr_of(&members[rank]);
	}

	/* A joiner is in the stored cohort before this server can donate to it. */
	if (s->current) {
		drop_all_staged(s);
		next_generation(s);
		copy_save(&s->copy);
		return;
	}

	/* No member can become current and then stale again without leaving. */
	if (!ev->joined && !ev->left)
		return;

	s->census_view = ev->view;
	memset(census->reported, 0, sizeof(census->reported));
	send_reports(s, NO_HEIR);
	decide(s);
}

static void on_state(void *arg, const struct group_event *ev, const void *hint)
{
	struct server *s = arg;
	int conn;

	if (ev->state == GROUP_STATE_WAIT && !s->current)
		return;

	/* A view may have overturned the decision before the kernel acted on it. */
	if (ev->state == GROUP_STATE_NONE && !s->current && decide(s)) {
		found(s);
		return;
	}

	/* In any other case, the kernel and this server disagree about its state. */
	if (ev->state !=
	    (s->current ? GROUP_STATE_DONOR : GROUP_STATE_RECIPIENT)) {
		join(s);
		return;
	}

	conn = gsock_state_accept(kit_sock_fd(s->sock));
	if (conn < 0)
		return;
	if (s->current) {
		donate(s, conn, hint);
	} else {
		respond_to_admin(s, RESULT_FAILED, "another copy is current");
		receive(s, conn);
	}
	close(conn);

	if (s->current && copy_is_damaged(&s->copy))
		join(s);
}

static void on_event(void *arg, const struct group_event *ev)
{
	struct server *s = arg;

	s->suspended = ev->type == GROUP_EV_SUSPENDED;
	if (s->suspended)
		set_stale(s, "this node has no quorum; see 'gsockctl status'");
	else if (ev->resumed == GROUP_RESUMED_REJOINED || !s->current)
		join(s);
}

static void on_closed(void *arg, int err)
{
	struct server *s = arg;

	status_set_current(false);
	exit(file_socket_failed(s->cmd, err));
}

/* Leave the group if this server is in it, and join as one whose copy is not current. */
static void join(struct server *s)
{
	static const struct kit_sock_ops ops = {
		.view = on_view,
		.event = on_event,
		.state = on_state,
		.client_left = on_client_left,
		.message = on_message,
		.flush = on_flush,
		.closed = on_closed,
	};
	char label[GROUP_LABEL_MAX + 1];
	struct kit_sock_config config = {
		.label = label,
		.xfer = xfer_option(s, false),
	};

	set_stale(s, "joining the group");
	s->current = false;
	s->suspended = false;
	respond_to_admin(s, RESULT_RETRY, "the server is joining");
	kit_close(s->sock);
	drop_all_staged(s);

	sprintf(label, "%016" PRIx64, s->copy.id);
	s->sock = file_socket(s->cmd, config, &ops, s);
}

void file_run_server(struct cmd *cmd, mode_t mode)
{
	static struct server server;
	struct server *s = &server;

	/* A file that exceeds RLIMIT_FSIZE is an error for its writer, like a full disk. */
	signal(SIGXFSZ, SIG_IGN);

	s->cmd = cmd;
	copy_open(&s->copy, cmd, cmd->argv[1], mode);
	s->status = status_open(&s->copy);
	set_stale(s, "verifying the copy");
	copy_scrub(&s->copy);
	join(s);

	s->refresh.fn = on_refresh;
	on_refresh(&s->refresh);
	for (;;)
		cmd_step(cmd, -1);
}
