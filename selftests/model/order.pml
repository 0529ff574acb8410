/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * The commit point of a region (kmod/docs/protocol.rst, "Rules of order").
 *
 * Node 0 is the sequencer. Node 1 sends a safe message, and node 2 a message that is
 * total, or with -DFIFO fifo. A record orders all messages that wait for one. With
 * -DTREE, node 1 is the parent of node 2. ACKs and announcements are cumulative, so a
 * late or lost one is a step that is not taken. Any node may be the only survivor.
 *
 * Rules, each of which -DNO_<rule> disables:
 *
 * APPLIED	an ACK reports a record only if the node has the messages that it lists
 * PREFIX	and only if that holds for all earlier records
 * ALL_NODES	the commit point is the lowest report
 * SUBTREE	a parent reports the lowest of its subtree
 * EARLIER	a safe message waits until earlier fifo deliveries are stable
 *
 * V8: when a node delivers the safe message, all nodes have it, so its sender may free
 * it without an ACK. V7: they also have its record, and all that was delivered before.
 */
#define SAFE_MSG 1
#define OTHER_MSG 2
#ifdef FIFO
#define ORDERED SAFE_MSG
#else
#define ORDERED (SAFE_MSG | OTHER_MSG)
#endif
#define MIN(a, b) ((a) < (b) -> (a) : (b))

byte has[3];		/* the messages that each node has */
byte record[3];		/* the messages that each record lists, from 1 */
byte records[3];	/* the number of records that each node has */
byte report[3];		/* "applied" in its last ACK that has arrived */
byte commit[3];		/* the commit point that it knows */
byte done[3];		/* the last record whose messages it has delivered */
byte delivered[3];

hidden byte V7;
hidden byte V8;
hidden byte SEEN;

#define EVERYWHERE (has[0] & has[1] & has[2])
#define UNORDERED (has[0] & ORDERED & ~(record[1] | record[2]))
#define COMPLETE(r) (records[_pid] >= (r) && !(record[r] & ~has[_pid]))
#define NEXT (done[_pid] + 1)

#if defined(NO_APPLIED)
#define APPLIED records[_pid]
#elif defined(NO_PREFIX)
#define APPLIED (COMPLETE(2) -> 2 : (COMPLETE(1) -> 1 : 0))
#else
#define APPLIED (COMPLETE(1) -> (COMPLETE(2) -> 2 : 1) : 0)
#endif
#if defined(TREE) && !defined(NO_SUBTREE)
#define REPORT (_pid == 1 -> MIN(APPLIED, report[2]) : APPLIED)
#else
#define REPORT APPLIED
#endif
#if defined(TREE) || defined(NO_ALL_NODES)
#define LOWEST report[1]
#else
#define LOWEST MIN(report[1], report[2])
#endif
#ifdef NO_EARLIER
#define EARLIER true
#else
#define EARLIER (!(delivered[_pid] & ~ORDERED & ~EVERYWHERE))
#endif

active [3] proctype node()
{
end:	do
	/* A node sends its message, or receives one that was sent. */
	:: d_step { _pid == 1 || (has[1] & SAFE_MSG) -> has[_pid] = has[_pid] | SAFE_MSG }
	:: d_step { _pid == 2 || (has[2] & OTHER_MSG) -> has[_pid] = has[_pid] | OTHER_MSG }
	:: d_step { _pid == 0 && UNORDERED -> record[records[0] + 1] = UNORDERED; records[0]++ }
	:: d_step { records[_pid] < records[0] -> records[_pid]++ }
	:: d_step { _pid != 0 && REPORT > report[_pid] -> report[_pid] = REPORT }
	:: d_step { _pid == 0 && LOWEST > commit[0] -> commit[0] = LOWEST }
	:: d_step { commit[_pid] < commit[0] -> commit[_pid]++ }
#ifdef FIFO
	:: d_step { has[_pid] & OTHER_MSG -> delivered[_pid] = delivered[_pid] | OTHER_MSG }
#else
	:: d_step {
		COMPLETE(NEXT) && record[NEXT] == OTHER_MSG ->
		delivered[_pid] = delivered[_pid] | OTHER_MSG;
		done[_pid]++
	}
#endif
	:: d_step {
		COMPLETE(NEXT) && (record[NEXT] & SAFE_MSG) && commit[_pid] >= NEXT && EARLIER ->
		delivered[_pid] = delivered[_pid] | record[NEXT];
		done[_pid]++;
		assert(V8 || (EVERYWHERE & SAFE_MSG));
#ifndef ONLY_V8
		assert(V7 || MIN(records[1], records[2]) >= done[_pid]);
		assert(V7 || !(delivered[_pid] & ~EVERYWHERE));
#endif
#ifdef SEE_SHARED
		assert(SEEN || record[1] != ORDERED);
#endif
	}
	od
}
