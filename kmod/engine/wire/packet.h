/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Packets: their decoded form, and the functions that write and read them. Part
 * of wire/, which keeps no state and uses only base/. kmod/docs/packets.rst
 * describes every field.
 */
#ifndef GPE_WIRE_PACKET_H
#define GPE_WIRE_PACKET_H

#include "gpe.h"
#include "base/set.h"
#include "wire/format.h"

struct gpe_ctx;

/* The first two bytes of every packet. */
#define GPE_MAGIC	0x4753
/* Common head of every packet, bytes. */
#define GPE_WIRE_HDR	GPE_LEN(head)
/*
 * Header bytes of a datagram with one fragment of a message to all members. A
 * vector needs room besides, see gpe_vclock_len().
 */
#define GPE_FRAG_HDR	(GPE_LEN(head) + GPE_LEN(stream) + GPE_LEN(msg) + \
			 GPE_LEN(frag) + GPE_LEN(ext) - GPE_LEN(set))
/* So does a question or an answer. */
#define GPE_ITEM_RPC GPE_LEN(rpc)
/*
 * A DATA packet without a region is a trial: it belongs to no stream, and shows
 * whether packets of this type arrive. An ACK without a region confirms it. The
 * fourth field of both is this.
 */
#define GPE_DATA_PROBE 0xff

enum gpe_pkt_type {
	GPE_PK_HB = 1, /* heartbeat, also the answer to a probe */
	GPE_PK_PROBE,
	GPE_PK_GOODBYE,
	GPE_PK_REFUSE,
	GPE_PK_HELLO, /* by multicast, to nodes that are not known */
	GPE_PK_PREPARE, /* from here to PART: the next node view */
	GPE_PK_PROMISE,
	GPE_PK_PROPOSE,
	GPE_PK_READY,
	GPE_PK_ACCEPT,
	GPE_PK_ACCEPTED,
	GPE_PK_INSTALL,
	GPE_PK_GET,
	GPE_PK_PART,
	GPE_PK_DATA, /* from here to REPAIR: streams */
	GPE_PK_ACK,
	GPE_PK_STATUS,
	GPE_PK_REPAIR, /* asks for items of a closing epoch */
	GPE_PK_CREDIT,
	GPE_PK_LOSSY, /* a message of level GPE_LOSSY */
	GPE_PK_N
};

/*
 * An item of a DATA packet. The last four fields are those of fragment 0 only.
 */
struct gpe_item {
	u8 type;
	u8 level;
	u8 flags;		/* gpe_msg.flags */
	u8 rpc; /* with GPE_MSG_RPC: enum gpe_rpc_kind */
	u8 inl_len;
	u16 idx;
	u16 n_frags;
	u32 frag_len;
	u32 len;		/* payload bytes of this fragment */
	u32 total;		/* payload bytes of the message */
	u64 gid;
	struct gpe_vid vid;
	u32 port;
	u32 dst_port;
	u32 query_id; /* likewise: of the question */
	u32 off;		/* of the payload in the packet's buffer */
	const u8 *inl;
	u64 lamport;
	u64 rec; /* gpe_msg.dep_rec */
	struct gpe_set vec_mask; /* gpe_vec.mask; empty: no vector */
	const u8 *vec;
};

struct gpe_pkt_data {
	struct gpe_set region;
	u64 base;		/* sequence number of the first item */
	u64 stable;
	bool dir;
	bool repair;		/* of a closing epoch, from its holder */
	u8 origin;		/* rank of the stream's sender */
	u8 n;
	struct gpe_item item[GPE_ITEMS_MAX];
};

struct gpe_range {
	u64 from;
	u64 to;
};

/*
 * An ACK is about the stream of the node that it goes to, a STATUS about the
 * stream of the node that sends it.
 */
struct gpe_pkt_ack {
	struct gpe_set region;
	bool dir;
	u64 cum;		/* all up to this are here; STATUS: last item */
	u64 stable;
	u8 n;
	struct gpe_range nack[GPE_NACKS_MAX];
};

struct gpe_pkt_repair {
	struct gpe_set region;
	bool dir;
	u8 origin;
	u64 from;
	u64 to;
};

/* Entries of a CREDIT packet. All amounts are costs, see gpe_cost(). */
#define GPE_CREDITS_MAX 20

struct gpe_pkt_credit {
	u8 n;
	struct {
		u64 gid;
		u64 change;		/* since this change both are in the group */
		u64 limit;	/* of all messages; ASK: sent so far */
		u32 serial;	/* of the question */
		u32 need; /* ASK: of the message that waits, or 0;
				 * else not 0: senders wait for readers there
				 */
		u8 kind; /* GPE_CREDIT_UPDATE, ASK or HELD */
	} c[GPE_CREDITS_MAX];
};

/**
 * struct gpe_lossy - a message of level GPE_LOSSY
 * @nr: from 1, among those of this node and view: to all, or to the members of one
 *	node
 * @dst_port: 0: to all
 * @flags: GPE_MSG_OTHER_USER, GPE_MSG_CLIENT
 * @own_copy: not on the wire: see gpe_rec.own_copy
 * @buf: @len bytes from @off are the payload
 */
struct gpe_lossy {
	u64 gid;
	struct gpe_vid vid;
	u64 nr;
	u64 lamport;
	u32 port;
	u32 dst_port;
	u8 flags;
	bool own_copy;
	u32 len;
	u32 off;
	void *buf;
};

/* Its bytes on the wire, without the payload. */
#define GPE_LOSSY_LEN	GPE_LEN(lossy)

enum gpe_hb_flags {
	GPE_HBF_QUORATE = 1, /* hears a quorum of its epoch */
	GPE_HBF_LEFT_CLUSTER = 2, /* accepted a formation: has left its chain */
	GPE_HBF_LEASE_GRANT =
		4, /* will not vote to leave out the node that asked */
	GPE_HBF_DATA_PAUSED =
		8, /* is in state normal, but accepts no data now */
	GPE_HBF_ALL = 15,
};

enum gpe_refuse {
	GPE_REFUSE_DUP_ID = 1,
};

/* The body of BEAT; PROBE and REFUSE use some of its fields. */
struct gpe_pkt_hb {
	u64 max_epoch;
	u64 nonce;		/* of the probe that it answers, 0: none */
	u32 votes;
	u32 expected;
	u32 view_votes;		/* votes of all nodes in its node view */
	u32 lag_ms; /* how late its node ran: asks for patience */
	u32 response_ms; /* how long its slowest answer may take */
	u8 state;		/* enum gpe_state */
	u8 rank;		/* own rank in its epoch */
	u8 flags;
	u8 reason;		/* REFUSE: enum gpe_refuse */
	bool lease_req; /* PROBE: asks for GPE_HBF_LEASE_GRANT in the answer */
	u32 pad;		/* PROBE: bytes of payload, without a meaning */
	u8 n;
	struct {
		u32 id;
		u64 inc;
	} heard[GPE_NODES_MAX];
	char host[GPE_HOST_MAX + 1];	/* name of its host, or "" */
};

/* A ballot: its number, and the node that leads it. */
struct gpe_ballot {
	u64 nr;
	u32 id;
};

/*
 * Blobs: contents that may need more than one packet, and then travel in parts.
 */
enum gpe_blob_kind {
	GPE_BK_NONE,
	GPE_BK_PROMISE,
	GPE_BK_VALUE,		/* of a proposal */
	GPE_BK_DECISION,
	GPE_BK_DIR,
	GPE_BK_N
};

/* Bytes of one part: with both heads it fits into GPE_HDR_MAX. */
#define GPE_BLOB_PART 928

enum gpe_view_flags {
	GPE_VF_NAK = 1,		/* PROMISE: refused; @nonce is promised */
	GPE_VF_DONE = 2,	/* READY: it is so; else @nonce is the progress */
	GPE_VF_GONE = 4,	/* PART: neither epoch nor asker are known here */
};

/* The body of PREPARE to PART. */
struct gpe_pkt_ballot {
	u64 closing;		/* the epoch that ends, 0: a formation */
	struct gpe_ballot ballot;
	u8 kind;		/* enum gpe_blob_kind */
	u8 flags;
	u8 parts; /* GET: parts wanted, bit 0 is the one at @off */
	u32 total;		/* bytes of the whole blob */
	u32 off;
	u32 len;
	u64 nonce;
	const u8 *part;		/* in the packet's header part */
};

struct gpe_pkt {
	enum gpe_pkt_type type;
	u32 path;
	u32 src;
	u64 src_inc;
	u64 dst_inc;		/* 0: any */
	u64 epoch;		/* sender's current epoch, 0: none */
	u32 len;
	void *buf;
	union {
		struct gpe_pkt_data data;
		struct gpe_pkt_ack ack;
		struct gpe_pkt_repair repair;
		struct gpe_pkt_credit credit;
		struct gpe_lossy lossy;
		struct gpe_pkt_hb hb;
		struct gpe_pkt_ballot view;
	};
};

static inline int gpe_ballot_cmp(const struct gpe_ballot *a,
				 const struct gpe_ballot *b)
{
	if (a->nr != b->nr)
		return a->nr < b->nr ? -1 : 1;
	if (a->id != b->id)
		return a->id < b->id ? -1 : 1;
	return 0;
}

/* Is it a trial, or the confirmation of one? See GPE_DATA_PROBE. */
static inline bool gpe_pkt_is_data_probe(const struct gpe_pkt *pkt)
{
	return (pkt->type == GPE_PK_DATA && gpe_set_empty(pkt->data.region)) ||
	       (pkt->type == GPE_PK_ACK && gpe_set_empty(pkt->ack.region));
}

/*
 * Bytes of padding behind fragment @idx of a message of @len bytes, if it is
 * alone in its datagram. The last fragment gets what it lacks to be as long as
 * the others, if that is less than one byte for each of them. The host puts
 * datagrams of one length into one packet, which ends with the first one that
 * is shorter. So without padding each message would need a packet of its own.
 */
static inline u32 gpe_wire_pad(u32 idx, u32 n_frags, u32 frag_len, u32 len)
{
	u32 lack = n_frags * frag_len - len;

	return n_frags > 1 && idx == n_frags - 1 && lack < n_frags ? lack : 0;
}

/*
 * Writes the common head at @p and returns its length. gpe_wire_close() enters
 * the length of the whole header part when that is known.
 */
u32 gpe_wire_open(struct gpe_ctx *ctx, u8 *p, enum gpe_pkt_type type,
		  u64 dst_inc);
void gpe_wire_close(u8 *p, u32 hdr_len);
/*
 * Decodes a packet and checks all of it. Of the node's state it reads only the
 * cluster's name. Returns 0, or the counter of the reason to drop the packet,
 * plus 1.
 */
int gpe_wire_decode(struct gpe_ctx *ctx, const struct gpe_ev_packet *ev,
		    struct gpe_pkt *pkt);
/*
 * Parts of packets about streams; each function returns the bytes that it has
 * written. gpe_wire_body() writes what DATA, ACK, STATUS and REPAIR have in
 * common, see struct gpe_w_stream. @idx is a fragment of @msg.
 */
u32 gpe_wire_body(u8 *p, struct gpe_set region, u64 seq, u64 upto, u8 nr,
		  bool dir, bool repair, u8 n);
u32 gpe_wire_range(u8 *p, u64 from, u64 to);
u32 gpe_wire_item_len(const struct gpe_msg *msg);
u32 gpe_wire_item(u8 *p, const struct gpe_msg *msg, u32 idx);
u32 gpe_wire_lossy(u8 *p, const struct gpe_lossy *l);
/*
 * Is a packet from DATA on about another epoch? Then it changes nothing.
 */
bool gpe_other_epoch(const struct gpe_ctx *ctx, const struct gpe_pkt *pkt);

#endif /* GPE_WIRE_PACKET_H */
