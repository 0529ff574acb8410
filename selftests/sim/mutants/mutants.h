/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Deliberate faults of the engine (the patches here) for GPE_BROKEN(), each of which
 * breaks one rule of the protocol: X(name, what goes wrong, the property that the
 * simulator then has to find broken). kmod/docs/protocol.rst names them beside the
 * rules, and explains the properties.
 */
#ifndef SIM_MUTANTS_H
#define SIM_MUTANTS_H

/*
 * The simulator finds these within some hundred seeds: make sim-faults. make
 * sim-mutants tries those below as well.
 */
#define GPE_MUTANT_OFTEN(X)                                                    \
	X(FRAG_SWAP, "the first two fragments of a message are swapped", "V3") \
	X(PART_WHOLE, "a message counts as complete before it is", "V3")       \
	X(SEND_WEDGED, "a wedged node accepts messages from its members",      \
	  "V9")                                                                \
	X(CREDIT_LEAK, "a message that was read returns no credit", "V11")     \
	X(WAKE_LOST, "a blocked sender is not woken", "V11")                   \
	X(CLIENT_CREDIT, "senders wait for nodes that have only clients",      \
	  "V11")                                                               \
	X(CLIENT_PLACE, "a new client has messages counted from 1 again",      \
	  "V4")                                                                \
	X(CLIENT_SEEN, "members get a new view for each client", "V1")         \
	X(NO_REPAIR, "lost items are not sent again", "V11")                   \
	X(DUP_DELIVER, "a message is delivered twice", "V3")                   \
	X(LOSSY_TWICE,                                                         \
	  "a best-effort message that comes twice is delivered twice", "V3")   \
	X(LOSSY_ANY, "best-effort messages of another view are delivered",     \
	  "V4")                                                                \
	X(SELF_SKIP, "some of a node's own messages are not delivered", "V5")  \
	X(FIFO_OVERTAKE, "fifo messages overtake total ones of their sender",  \
	  "V5")                                                                \
	X(CAUSAL_FREE, "causal messages wait for nothing", "V6")               \
	X(VEC_SHORT, "vectors leave out causal messages", "V6")                \
	X(VEC_STREAM, "vectors count messages of other groups", "V9")          \
	X(VEC_KEPT, "a view keeps its vectors in the next epoch", "V11")       \
	X(CLOCK_ALONE, "a delivery does not advance Lamport's clock", "V6")    \
	X(TOTAL_LOCAL, "total messages are delivered as they arrive", "V7")    \
	X(SEQ_STOPS, "the sequencer writes no records for a closing view",     \
	  "V11")                                                               \
	X(SAFE_EARLY, "safe messages are delivered like total ones", "V8")     \
	X(VIEW_RANKS, "some nodes rank the members of a view differently",     \
	  "V1")                                                                \
	X(STAMP_OLD, "messages are stamped with another view", "V4")           \
	X(LATER_NOW, "messages of a later view are delivered in this one",     \
	  "V4")                                                                \
	X(CROWD_ONE, "some nodes apply a change for one member only", "V1")    \
	X(LEAVE_FIRST, "leaves are written before joins", "V11")               \
	X(IDENT_UNSAID, "a newcomer is not told which processes members are",  \
	  "identity")                                                          \
	X(MERGE_UNSAID, "a member that comes back is taken for a new one",     \
	  "identity")                                                          \
	X(NODES_EARLY, "a node view is told before the last messages",         \
	  "nodes")                                                             \
	X(LEFT_UNSAID, "members that left in a missed view are not named",     \
	  "V1")                                                                \
	X(LAST_UNSAID, "the last member of a node reads no last view", "V1")   \
	X(AHEAD_LOST, "messages that are ahead of the log are dropped", "V2")  \
	X(ASKED_ONCE, "a request that the cut lacks is not made again", "V11") \
	X(STATE_TWO, "a second state begins while the first one is under way", \
	  "V12")                                                               \
	X(STATE_NONE, "a member gives a state that it does not have", "V12")   \
	X(STATE_CROWD, "a donor gets any number of takers at once", "table")   \
	X(STATE_BUSY, "a copy that has failed keeps its donor busy", "V11")    \
	X(STATE_KEPT, "a member that has lost the state counts as having it",  \
	  "V12")                                                               \
	X(STATE_LATE, "messages are sent before the first state has begun",    \
	  "founding")                                                          \
	X(STATE_HASTY, "a state begins before all nodes have answered",        \
	  "founding")                                                          \
	X(STATE_ONCE, "the state is not asked for again in a new epoch",       \
	  "V11")                                                               \
	X(OWN_ONCE, "another owner is not asked for again in a new epoch",     \
	  "owner")                                                             \
	X(MARK_EARLY, "a view is installed without the markers", "V2")         \
	X(MARK_UNSTABLE, "a view is installed before all have its markers",    \
	  "V2")                                                                \
	X(CUT_SHORT, "some nodes drop the last item of the cut", "V2")         \
	X(REST_ANY, "messages without a record are delivered in any order",    \
	  "V7")                                                                \
	X(VOTE_FIRST, "the leader asks for votes before the flush", "V11")     \
	X(DECISION_MUTE, "a node that knows a decision does not tell it",      \
	  "V11")                                                               \
	X(SUSPECT_NEVER, "a silent node is never suspected", "V11")            \
	X(NO_DOUBT, "a node that has not run does not ask a quorum", "pause")  \
	X(LINKS_UNSEEN, "a view has nodes that do not hear each other", "V11") \
	X(EPOCH_SHARED, "two parts of a cluster use the same epoch numbers",   \
	  "V10")                                                               \
	X(HELLO_ONCE, "a node says HELLO only once", "V11")                    \
	X(NEVER_YIELD, "of two chains that meet neither yields", "V11")        \
	X(YIELD_ANY, "a node yields to a chain that it hears only in part",    \
	  "duel")                                                              \
	X(QUORUM_ANY, "a ballot decides without a quorum", "V10")              \
	X(OLD_FEW, "a chain goes on with few of the expected votes", "V10")    \
	X(VOTE_EACH, "each address of a node counts as a node", "V11")

/* These show only in rare runs. */
#define GPE_MUTANT_RARE(X)                                                     \
	X(EARLY_UNSAID, "promises do not name messages taken early", "V2")     \
	X(VOID_NEVER, "messages that depend on lost ones are delivered", "V6") \
	X(EPOCH_ANY, "packets of another epoch are accepted", "V3")            \
	X(ACK_ANY, "acknowledgements of another epoch count", "V2")            \
	X(CREDIT_ANY, "senders need no credit", "V13")                         \
	X(GRANT_BUSY, "a grant ends before its message has arrived", "V13")    \
	X(UNREAD_FORGOT, "a node that starts afresh forgets what is unread",   \
	  "V13")                                                               \
	X(MARK_CREDIT, "markers wait for credit, as messages do", "V11")       \
	X(SAFE_ALONE, "a safe message waits only until it is stable itself",   \
	  "V7")                                                                \
	X(MARK_LOST, "messages behind a lost marker are delivered", "V5")      \
	X(MARK_MEMBERS, "no marker is needed of a sequencer without members",  \
	  "V5")                                                                \
	X(MARK_OWN, "a lost marker counts for its own sender only", "V5")      \
	X(MARK_FORGOT, "a node sends behind a marker that is forgotten", "V5") \
	X(OPEN_SKIP, "a newcomer does not wait until the view is open", "V2")  \
	X(NO_WEDGE, "data is accepted after the promise", "V2")                \
	X(CUT_SHORTEST, "the cut has the shortest prefix, not the longest",    \
	  "V2")                                                                \
	X(LOG_LAST, "messages of the cut come before changes of the log",      \
	  "V2")                                                                \
	X(FLUSH_WAITS, "the leader waits for ever for a node to be READY",     \
	  "V11")                                                               \
	X(READY_BLIND, "a node is READY without all of the cut", "V11")        \
	X(JOIN_BLIND, "a newcomer is READY without the directory", "V11")      \
	X(PROMISE_LOW, "a node promises a lower ballot than before", "V10")    \
	X(ACCEPT_LOW, "a node accepts a lower ballot than it has promised",    \
	  "V10")                                                               \
	X(VALUE_OWN, "a leader ignores values that were accepted before",      \
	  "V10")                                                               \
	X(VALUE_LOWEST, "a leader takes over the value of the lowest ballot",  \
	  "V10")                                                               \
	X(VOTE_TWICE, "an answer that arrives twice counts twice", "V10")      \
	X(INC_ANY, "a restarted node is taken for the one before", "V11")      \
	X(ID_TWICE, "two nodes with the same id are both accepted", "duel")    \
	X(INC_UNPROVED, "an incarnation is believed before it has answered",   \
	  "duel")                                                              \
	X(HALF_ANY, "any half of the votes is a quorum", "V10")                \
	X(HALF_FOUR, "half of four expected votes are enough to go on", "V10") \
	X(EXPECT_FEW, "a view expects fewer votes than its nodes have", "V10") \
	X(FORM_HALF, "half of the expected votes form a chain", "V10")         \
	X(FORM_FRESH, "suspended nodes form no chain", "V11")                  \
	X(EPOCH_WALL, "the wall clock alone numbers a first epoch", "V11")     \
	X(EPOCH_LOW, "the last epoch of a newcomer does not count", "V1")      \
	X(LEAD_ANY, "any node with a reason starts a ballot at once", "V11")   \
	X(FLAP_FREE, "a node that comes and goes is let in at once", "duel")   \
	X(INC_KEPT, "a node comes back under its old incarnation", "V11")      \
	X(WAIT_FIXED, "waits are as short as in a fast network", "V11")        \
	X(PAUSE_TIMED, "the pause of a node counts as a round trip", "duel")   \
	X(PATIENCE_NONE, "a node that was late is given no more time", "duel") \
	X(HOLE_UNSEEN, "a path that loses large datagrams is not probed",      \
	  "repairs")                                                           \
	X(STILL_UNSEEN,                                                        \
	  "a path that loses data, not heartbeats, is unnoticed", "V11")       \
	X(STABLE_MUTE, "receivers are not told what is stable", "memory")      \
	X(OWNER_LOST, "a newcomer does not learn who owns a group", "owner")   \
	X(SHARE_KEPT, "members that have left count on", "table")              \
	X(POOL_ANY, "free cells are kept without a limit", "memory")           \
	X(ASK_AT_ONCE, "a receiver that is silent is asked without a pause",   \
	  "steps")                                                             \
	X(ACK_DELAYS, "any acknowledgement restarts the timer", "V11")         \
	X(GAP_LOST, "an item that was overtaken counts as lost", "repairs")    \
	X(REPAIR_STORM, "an item that never arrives is repeated at once",      \
	  "repairs")                                                           \
	X(FOUND_KEPT, "a path that was found is never removed", "table")       \
	X(VOTE_SURE, "a node that paused after its vote is not in doubt",      \
	  "pause")                                                             \
	X(ORDER_ANY, "a node that is cut off goes on writing the order",       \
	  "lease")                                                             \
	X(WORD_BROKEN, "a node votes against one that has its word", "lease")  \
	X(WORD_REMOVED, "a word ends when its peer is removed", "lease")       \
	X(DOUBT_STAYS, "a suspended node does not yield while in doubt",       \
	  "V11")                                                               \
	X(LEFT_QUORATE,                                                        \
	  "a node that accepts a formation keeps its old quorum", "V11")       \
	X(FORM_STUCK, "a formation binds nodes that are too few to decide it", \
	  "V11")                                                               \
	X(SEAT_KEPT,                                                           \
	  "a node keeps its seat in a formation that it may not enter", "V11") \
	X(WANT_ANEW, "missing items are asked for from the first one again",   \
	  "steps")                                                             \
	X(PROMISE_FORGOT, "a suspended node forgets its promise", "V10")

#define GPE_MUTANT_LIST(X) GPE_MUTANT_OFTEN(X) GPE_MUTANT_RARE(X)

enum gpe_mutant_nr {
	GPE_MUTANT_NONE,
#define GPE_X(name, rule, property) GPE_MUTANT_##name,
	GPE_MUTANT_OFTEN(GPE_X) GPE_MUTANT_OFTEN_END,
	GPE_MUTANT_BEFORE_RARE = GPE_MUTANT_OFTEN_END - 1,
	GPE_MUTANT_RARE(GPE_X)
#undef GPE_X
		GPE_MUTANT_N
};

/* With GPE_MUTANTS all are built in, and a variable selects one. */
#ifdef GPE_MUTANTS
extern int gpe_mutant;
#define GPE_BROKEN(nr) (gpe_mutant == (nr))
#else
#define GPE_BROKEN(nr) 0
#endif

#endif /* SIM_MUTANTS_H */
