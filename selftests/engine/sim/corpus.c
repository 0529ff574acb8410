// SPDX-License-Identifier: GPL-2.0
/*
 * Seed corpora for the fuzzers (selftests/engine/fuzz/input.h). The decoder fuzzer
 * gets one datagram or blob of each shape. The step fuzzer gets the workload
 * and faults of a run as scripts. Its cluster is smaller, so their effect is
 * only similar.
 */
#include <limits.h>
#include <sys/stat.h>
#include "wire/packet.h"
#include "../fuzz/input.h"
#include "sim.h"

/* Short scripts run fast, and leave space for mutations. */
enum { SCRIPT_OPS = FUZZ_OPS_MAX / 3, SCRIPTS_PER_SEED = 3 };

static const char *corpus_dir;

/* The script being generated, number @nr of its seed. */
static struct {
	u64 seed;
	u32 nr;
	u32 n;
	u64 now;
	u32 sends;
	u8 cut[FUZZ_NODES];
	struct fuzz_op op[SCRIPT_OPS];
} script;

/*
 * Create the directories of the corpora. On failure, print the reason and
 * return false.
 */
bool sim_corpus_set_dir(const char *dir)
{
	static const char *const names[] = { "", "decode", "step" };
	char path[PATH_MAX];
	u32 i;

	for (i = 0; i < ARRAY_SIZE(names); i++) {
		snprintf(path, sizeof(path), "%s/%s", dir, names[i]);
		if (mkdir(path, 0777) && errno != EEXIST) {
			perror(path);
			return false;
		}
	}
	corpus_dir = dir;
	return true;
}

/* Write an input file, unless one with this @name exists. */
static void save(const char *fuzzer, u64 name, const void *head, u32 head_len,
		 const void *data, u32 len)
{
	char path[PATH_MAX];
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s/%llx", corpus_dir, fuzzer, name);
	file = fopen(path, "wbx");
	if (!file && errno == EEXIST)
		return;
	if (!file || fwrite(head, 1, head_len, file) != head_len ||
	    fwrite(data, 1, len, file) != len || fclose(file))
		sim_violation("corpus", "%s: %s", path, strerror(errno));
}

/* ---- the decoder ---- */

static void save_wire(u8 kind, u32 shape, const u8 *data, u32 len, u32 payload)
{
	static bool seen[GPE_BK_N][1 << 16];
	const struct fuzz_wire in = { kind, cpu_to_be16(payload) };

	if (!seen[kind][shape])
		save("decode", kind << 16 | shape, &in, sizeof(in), data, len);
	seen[kind][shape] = true;
}

static void save_datagram(const struct gpe_ev_packet *ev)
{
	const struct gpe_w_head *head = (const void *)ev->hdr;
	const struct gpe_w_ballot *ballot = (const void *)(head + 1);
	u32 len = be16_to_cpu(head->hdr_len), shape = head->type << 8 | len / 16;

	/*
	 * Distinguish DATA by its first item's type, and that item's level or
	 * operation.
	 */
	if (head->type == GPE_PK_DATA && len > GPE_WIRE_HDR + GPE_LEN(stream)) {
		const u8 *item = ev->hdr + GPE_WIRE_HDR + GPE_LEN(stream);

		shape = (GPE_PK_N + item[0]) << 8 |
			(item[1] | item[GPE_LEN(ctl)] % 8);
	}
	save_wire(GPE_BK_NONE, shape, ev->hdr, len, ev->len - len);
	if (head->type >= GPE_PK_PREPARE && head->type <= GPE_PK_PART &&
	    ballot->len && be16_to_cpu(ballot->len) == be32_to_cpu(ballot->total))
		save_wire(ballot->kind, len / 32, ballot->part,
			  be16_to_cpu(ballot->len), 0);
}

/* ---- the step fuzzer ---- */

static void add(struct fuzz_op op)
{
	/* Rotate through the malicious nodes and the cluster setups. */
	struct fuzz_op setup = { .node = script.seed + script.nr };

	script.op[script.n++] = op;
	if (script.n < SCRIPT_OPS)
		return;
	setup.arg[0] = (script.seed * 37 + script.nr * 16) & ~FUZZ_COLD;
	save("step", script.seed << 8 | script.nr, &setup, sizeof(setup),
	     script.op, sizeof(script.op));
	script.nr++;
	script.n = 0;
}

/* Add @op, preceded by a FUZZ_RUN for the time since the previous operation. */
static void add_now(struct fuzz_op op)
{
	u32 bits = fls64((S.now - script.now) / FUZZ_LATENCY_NS);

	if (bits) {
		add((struct fuzz_op){ FUZZ_RUN, 0, { min(bits, FUZZ_TIME_BITS - 1) } });
		script.now = S.now;
	}
	add(op);
}

static void add_cuts(const struct sim_node *n)
{
	u8 cut = 0, *was = &script.cut[n->index];
	u32 i;

	for (i = 0; i < FUZZ_NODES; i++)
		cut |= S.cut[n->index][i] << i;
	if (cut & ~*was)
		add_now((struct fuzz_op){ FUZZ_LINK, n->index, { cut, FUZZ_LOSES_ALL } });
	if (*was & ~cut)
		add_now((struct fuzz_op){ FUZZ_LINK, n->index, { ~cut } });
	*was = cut;
}

static u8 sock_nr(const struct sim_node *n, struct gpe_local *const *local_at)
{
	return container_of(local_at, struct sim_sock, base.local) - n->sock;
}

static struct fuzz_op join_op(const struct sim_node *n,
			      const struct gpe_ev_join *ev)
{
	u8 sock = sock_nr(n, ev->handle);
	u8 role = ev->xfer_flags & GPE_XFER_DONATE ? FUZZ_DONOR :
		  ev->xfer_flags		   ? FUZZ_RECIPIENT :
		  ev->client			   ? FUZZ_CLIENT :
						     FUZZ_MEMBER;

	return (struct fuzz_op){ FUZZ_JOIN, n->index,
				 { sock, n->sock[sock].group, role } };
}

static struct fuzz_op send_op(const struct sim_node *n,
			      const struct gpe_ev_submit *ev)
{
	u8 to = ev->dsts    ? FUZZ_TO_SOME :
		ev->anycast ? FUZZ_TO_ANY :
		ev->unicast ? FUZZ_TO_ONE :
			      FUZZ_TO_ALL;
	/* Scripts are short, so they need more fragmented messages. */
	u8 bits = ev->len % 4 ? min(fls64(ev->len), 13) : 13;

	return (struct fuzz_op){ FUZZ_SEND,
				 n->index,
				 { sock_nr(n, ev->handle), ev->level, to,
				   ev->rpc, bits } };
}

static void add_event(const struct sim_node *n, const struct gpe_event *ev)
{
	struct fuzz_op op = { .node = n->index };

	if (ev->type == GPE_EV_JOIN) {
		op = join_op(n, &ev->join);
	} else if (ev->type == GPE_EV_SUBMIT && script.sends++ % 16 == 0) {
		op = send_op(n, &ev->submit);
	} else if (ev->type == GPE_EV_LEAVE) {
		op.code = FUZZ_LEAVE;
		op.arg[0] = sock_nr(n, ev->leave.handle);
	} else if (ev->type == GPE_EV_XFER) {
		op.code = FUZZ_XFER;
		op.arg[0] = sock_nr(n, ev->xfer.handle);
		op.arg[1] = ev->xfer.result;
		op.arg[2] = ev->xfer.flags;
	} else if (ev->type == GPE_EV_PERM) {
		op.code = FUZZ_PERM;
		op.arg[0] = sock_nr(n, ev->perm.handle);
		op.arg[1] = ev->perm.mask;
	} else if (ev->type == GPE_EV_BEARERS && n->starts > 1) {
		op.code = FUZZ_RESTART;
	} else {
		return;
	}
	add_now(op);
}

/* Add the next event of @n to the corpora, if --corpus was given. */
void sim_corpus(const struct sim_node *n, const struct gpe_event *ev)
{
	if (!corpus_dir)
		return;
	if (ev->type == GPE_EV_PACKET)
		save_datagram(&ev->packet);
	if (script.seed != S.seed) {
		memset(&script, 0, sizeof(script));
		script.seed = S.seed;
		script.now = S.now;
	}
	if (script.nr < SCRIPTS_PER_SEED && n->index < FUZZ_NODES) {
		add_cuts(n);
		add_event(n, ev);
	}
}
