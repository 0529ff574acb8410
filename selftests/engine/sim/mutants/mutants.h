/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Mutants: deliberate bugs, each of which removes one rule of the protocol. Their
 * code is in the .txt files beside this file, guarded by GPE_BROKEN().
 *
 *	X(name, rule, property, defect)
 *
 * @rule is the name of the rule in kmod/docs/protocol.rst. @property is what the
 * simulator must then report as violated: V1 to V15 of that document, or one of
 * the further properties in ../README.
 */
#ifndef SIM_MUTANTS_H
#define SIM_MUTANTS_H

/* clang-format off */

#define GPE_MUTANT_LIST(X)                                                     \
	X(FRAGS_SWAPPED, "Whole messages", "V3",                               \
	  "the first two fragments of a message are swapped")                  \
	X(PARTIAL_MESSAGE, "Whole messages", "V3",                             \
	  "a message is dispatched before all fragments have arrived")         \
	X(RUN_UNCHECKED, "Runs", "replay",                                     \
	  "the headers in a run of fragments are not compared")                \
	X(RUN_MSGS_UNCHECKED, "Runs", "replay",                                \
	  "the headers in a run of whole messages are not compared")           \
	X(RUN_REPLAYED, "Runs", "replay",                                      \
	  "the numbers of a run do not enter the replay window")               \
	X(SEND_WHILE_WEDGED, "No sends while wedged", "V9",                    \
	  "a wedged node accepts messages from its members")                   \
	X(CREDIT_LEAK, "Credit", "V11",                                        \
	  "reading a message returns no credit")                               \
	X(WAKEUP_LOST, "Wake-up", "V11",                                       \
	  "a blocked sender is not woken")                                     \
	X(CLIENT_NEW_VIEW, "Outside", "V1",                                    \
	  "members get a new view for each client")                            \
	X(LEAVE_BEFORE_UNICASTS, "Departure", "departure",                     \
	  "a client leaves while its unicasts are in flight")                  \
	X(DEPARTURE_ONLY_LOGGED, "Departure", "departure",                     \
	  "the clients of a failed node are not reported")                     \
	X(NO_RETRANSMIT, "Retransmission", "V11",                              \
	  "lost items are not retransmitted")                                  \
	X(DUP_DELIVER, "Retransmission", "V3",                                 \
	  "a message is delivered twice")                                      \
	X(LOSSY_DUPLICATE, "Best effort", "V3",                                \
	  "duplicates are not suppressed")                                     \
	X(LOSSY_WRONG_VIEW, "Best effort", "V4",                               \
	  "messages of another view are delivered")                            \
	X(OWN_MESSAGE_SKIPPED, "Fifo", "V5",                                   \
	  "some of a node's own messages are not delivered")                   \
	X(FIFO_OVERTAKE, "Fifo", "V5",                                         \
	  "fifo messages overtake total messages of their sender")             \
	X(VCLOCK_IGNORED, "Vector clocks", "V6",                               \
	  "causal messages are not held back")                                 \
	X(VCLOCK_OMITS_CAUSAL, "Vector clocks", "V6",                          \
	  "vector clocks omit causal messages")                                \
	X(VCLOCK_PER_STREAM, "One clock per group", "V9",                      \
	  "vector clocks cover messages of other groups")                      \
	X(LAMPORT_NOT_ADVANCED, "Lamport clock", "V6",                         \
	  "a delivery does not advance the clock")                             \
	X(TOTAL_UNSEQUENCED, "Sequencer", "V7",                                \
	  "total messages are delivered in order of arrival")                  \
	X(SEQUENCER_STOPS, "Sequencer", "V11",                                 \
	  "no order records are written for a closing view")                   \
	X(SAFE_AS_TOTAL, "Safe", "V8",                                         \
	  "safe messages do not wait for stability")                           \
	X(VIEW_RANKS_DIFFER, "One writer", "V1",                               \
	  "some nodes order the members of a view differently")                \
	X(WRONG_VIEW_STAMP, "Markers", "V4",                                   \
	  "messages report a view other than their sending view")              \
	X(NEXT_VIEW_EARLY, "Markers", "V4",                                    \
	  "messages of a later view are delivered in the current one")         \
	X(BATCH_TRUNCATED, "Batching", "V1",                                   \
	  "some nodes apply a log entry to one member only")                   \
	X(LEAVES_BEFORE_JOINS, "Batching", "V11",                              \
	  "leaves are written before joins")                                   \
	X(SNAPSHOT_NO_IDENTITY, "Identity", "identity",                        \
	  "the snapshot omits the members' process identities")                \
	X(MERGED_NOT_MARKED, "Merged", "identity",                             \
	  "a rejoining member is reported as new")                             \
	X(NODE_EVENT_EARLY, "Node view events", "node-view",                   \
	  "the event precedes the last messages of the epoch")                 \
	X(LEAVES_NOT_REPORTED, "Joined and left", "V1",                        \
	  "leaves in skipped views are not reported")                          \
	X(NO_LAST_VIEW, "Last view", "V1",                                     \
	  "the last member on a node gets no last view")                       \
	X(NO_DEFERRAL, "Deferral", "V2",                                       \
	  "messages that are ahead of the log are dropped")                    \
	X(JOIN_NOT_REPEATED, "One writer", "V11",                              \
	  "a join request outside the cut is not repeated")                    \
	X(SECOND_INITIAL_STATE, "One state", "V14",                            \
	  "a bootstrap passes over a donor that receives")                     \
	X(DONOR_NOT_SYNCED, "Donors", "V12",                                   \
	  "a replica without the state is chosen as donor")                    \
	X(DONOR_UNLIMITED, "Donors", "limits",                                 \
	  "a donor serves any number of recipients at once")                   \
	X(DONOR_NOT_RELEASED, "Donors", "V11",                                 \
	  "a failed transfer still occupies its donor")                        \
	X(SEND_BEFORE_STATE, "No state yet", "initial-state",                  \
	  "multicasts are sent before the initial state is chosen")            \
	X(XFER_NOT_REPEATED, "One writer", "V11",                              \
	  "a state request is not repeated in the next epoch")                 \
	X(CHOWN_NOT_REPEATED, "Changing owner and mode", "ownership",          \
	  "the request is not repeated in the next epoch")                     \
	X(EVICTION_UNCHECKED, "Eviction", "eviction",                          \
	  "any user may evict")                                                \
	X(EVICTION_ON_ALL_NODES, "Eviction", "eviction",                       \
	  "every node evicts its socket with the victim's port")               \
	X(MARKERS_IGNORED, "Markers", "V2",                                    \
	  "a view is installed without waiting for markers")                   \
	X(MARKERS_UNSTABLE, "Markers", "V2",                                   \
	  "a view is installed before the marker is stable")                   \
	X(CUT_TRUNCATED, "Cut", "V2",                                          \
	  "some nodes drop the last item of the cut")                          \
	X(UNSEQUENCED_ANY_ORDER, "Void", "V7",                                 \
	  "nodes order unsequenced messages differently")                      \
	X(VOTE_BEFORE_FLUSH, "Flush before vote", "V11",                       \
	  "the proposer sends ACCEPT without a flush")                         \
	X(DECISION_NOT_SENT, "Learning decisions", "V11",                      \
	  "a node does not pass on a decision")                                \
	X(NO_SUSPICION, "Suspicion timeout", "V11",                            \
	  "a silent node is never suspected")                                  \
	X(NO_CLIQUE, "Asymmetric links", "disruption",                         \
	  "a view includes nodes without two-way links")                       \
	X(HELLO_ONCE, "Hello", "V11",                                          \
	  "a node sends HELLO only once")                                      \
	X(NEVER_YIELD, "Split brain", "V11",                                   \
	  "neither of two components yields when they meet")                   \
	X(YIELD_BEFORE_RTT, "Split brain", "V11",                              \
	  "a node yields before it knows the round trip")                      \
	X(NO_QUORUM, "Quorum", "V15",                                          \
	  "any set of nodes is a quorum")                                      \
	X(SURVIVORS_MINORITY, "Quorum", "V15",                                 \
	  "a quorum is counted by the votes of the view")                      \
	X(VOTE_PER_ADDRESS, "First formation", "peers",                        \
	  "each address of a multihomed node counts as a host")                \
	X(HOLDER_FORGOTTEN, "Absent holders", "overlap",                       \
	  "a lost holder gets no record")                                      \
	X(GUARD_WITHOUT_STOP, "Absent holders", "overlap",                     \
	  "a record lasts only for the tolerance")                             \
	X(GUARD_LOW_DRIFT, "Absent holders", "overlap",                        \
	  "a record allows for clock rates that differ by a sixth")            \
	X(HOLDERS_NOT_LOADED, "Absent holders", "overlap",                     \
	  "a newcomer ignores the records in its snapshot")                    \
	X(WAITER_AWAITED, "Absent holders", "lock-progress",                   \
	  "a lost waiter gets a record")                                       \
	X(LOST_RIVALS_COUNT, "Absent holders", "overlap",                      \
	  "a contender behind a lost one gets no record")                      \
	X(RECORD_FOREVER, "Absent holders", "lock-progress",                   \
	  "a record does not expire")                                          \
	X(HOLDER_OVERFLOW_LOST, "Unrecorded holders", "overlap",               \
	  "a holder without a record is not awaited")                          \
	X(UNSTABLE_IS_RECORDED, "Recorded", "overlap",                         \
	  "a join counts as recorded before it is stable")                     \
	X(UNRECORDED_TOLERATES, "Recorded", "overlap",                         \
	  "a holder has its tolerance before it is recorded")                  \
	X(LONG_TIMES_AT_ONCE, "Recorded", "overlap",                           \
	  "long times are granted before they are recorded")                   \
	X(NO_VIEW_GUARD, "Recorded", "overlap",                                \
	  "a lock is granted right after a node view")                         \
	X(RESUMED_NO_RIVAL, "Resumption", "overlap",                           \
	  "a holder that has rejoined is behind the waiters")                  \
	X(RESUMED_FORGOTTEN, "Resumption", "overlap",                          \
	  "a holder that is lost again gets no record")                        \
	X(RESUMED_UNCONFIRMED, "Resumption", "overlap",                        \
	  "a holder resumes without a record")                                 \
	X(OUTAGE_NEVER_ENDS, "Resumption", "lock-progress",                    \
	  "a holder that has resumed still loses its hold")                    \
	X(UNKNOWN_IGNORED, "New cluster", "overlap",                           \
	  "a request does not wait for unknown holders")                       \
	X(REFUSED_NOT_AWAITED, "Refused holders", "overlap",                   \
	  "the barrier does not wait for a refused holder")                    \
	X(FORCE_REPEATED, "Force", "overlap",                                  \
	  "a rejoin repeats a forced break")                                   \
	X(FORCE_ENDS_HOLDS, "Force", "overlap",                                \
	  "a forced break ends the holds of members too")                      \
	X(FORCE_KEEPS_RECORDS, "Force", "lock-progress",                       \
	  "a forced break deletes no records")                                 \
	X(FORCE_NO_WAIVER, "Force", "lock-progress",                           \
	  "a forced break does not end the wait of a new cluster")             \
	X(ONE_HOLDER_MORE, "Turn", "overlap",                                  \
	  "a lock admits one holder more than its count")                      \
	X(COUNTS_MIXED, "Turn", "overlap",                                     \
	  "requests with different counts hold together")                      \
	X(TURN_WITHOUT_LEASE, "Turn", "overlap",                               \
	  "a turn can be taken without a lease")                               \
	X(TURN_FOREVER, "Turn", "lock-progress",                               \
	  "a stopped waiter keeps its turn")                                   \
	X(TOLERANCE_FOREVER, "Loss of a hold", "overlap",                      \
	  "a holder goes on after its tolerance")                              \
	X(TOLERANCE_AFTER_PAUSE, "Loss of a hold", "overlap",                  \
	  "the tolerance begins when the outage is noticed")                   \
	X(STOP_AFTER_PAUSE, "Loss of a hold", "overlap",                       \
	  "the stop time begins when the loss is noticed")                     \
	X(LEASE_END_UNNOTICED, "Loss of a hold", "overlap",                    \
	  "only a step notices that the lease has ended")                      \
	X(LEAVE_WITHOUT_STOP, "Loss of a hold", "overlap",                     \
	  "an evicted or closed holder leaves at once")                        \
	X(MOVE_WITHOUT_PROOF, "Proof of the move", "migration",                \
	  "any response from a candidate moves a path")                        \
	X(MOVE_WORKING_PATH, "Silent paths only", "migration",                 \
	  "a path that works migrates")                                        \
	X(DETOUR_HIDES_MOVE, "Silent paths only", "migration",                 \
	  "relayed packets keep a path at a dead address")                     \
	X(MOVE_WITHOUT_KEY, "Key required", "migration",                       \
	  "a plain packet makes a candidate")                                  \
	X(PATH_OF_OTHER_TAKEN, "Address of another node", "disruption",        \
	  "a node takes the path of another with its address")                 \
	X(NO_DIRECT_CHALLENGE, "Direct challenge", "stranger",                 \
	  "a challenge for another node at an address takes the detour")       \
	X(HOME_NOT_TRIED, "Return home", "V11",                                \
	  "a silent path stays where it has migrated")                         \
	X(MOVE_TO_ANY_ADDRESS, "Configured addresses", "stranger",             \
	  "a path follows a node id to any IP address")                        \
	X(MOVE_HIDES_HOME, "Address hashes", "residue",                        \
	  "a migration hides the address of a node")                           \
	X(HOME_NOT_PREFERRED, "Return home", "stranger",                       \
	  "a machine at another port keeps out the configured one")            \
	X(REFUSED_WITHOUT_PROOF, "Proof of a duplicate", "V11",                \
	  "the queued packets of a node get its successor refused")            \
	X(BULK_NOT_REQUESTED, "Class of a group", "class",                     \
	  "a group with a bulk sender stays in the normal class")              \
	X(BULK_NOT_RENEWED, "Class of a group", "class",                       \
	  "a repeated request does not keep a group in the bulk class")        \
	X(BULK_FOREVER, "Class of a group", "class",                           \
	  "a group never returns to the normal class")                         \
	X(BULK_NOT_HELD, "Waiting for the class", "class",                     \
	  "a bulk sender fills the normal class until its request is logged")  \
	X(BULK_HELD_FOREVER, "Waiting for the class", "class",                 \
	  "a bulk sender waits for the coordinator without a limit")           \
	X(BULK_WHEN_STALLED, "Bulk senders", "class",                          \
	  "a group turns bulk while a receiver is silent")                     \
	X(BULK_WHEN_IDLE, "Bulk senders", "class",                             \
	  "a pause does not empty the bucket of a sender")                     \
	X(UNICASTS_NEVER_BULK, "Class of unicasts", "class",                   \
	  "bulk unicasts stay in the normal class")                            \
	X(UNICAST_OVERTAKES, "Class of unicasts", "V5",                        \
	  "unicasts change their class while some are in flight")              \
	X(UNICAST_PASSES_DEFERRED, "Class of unicasts", "V5",                  \
	  "unicasts change their class while some wait for the log")           \
	X(STATE_IN_NORMAL_CLASS, "Two classes", "class",                       \
	  "a state travels in the normal class")                               \
	X(STATUS_OVERTAKES, "Packets of the bulk class", "class",              \
	  "STATUS of a bulk stream is in the normal class")                    \
	X(REPORT_OVERTAKES, "Packets of the bulk class", "class",              \
	  "requests for reports overtake bulk data")                           \
	X(REPAIR_IN_BULK_CLASS, "Packets of the bulk class", "class",          \
	  "the flush waits in the queue of the bulk class")                    \
	X(BULK_SHARES_WINDOW, "Bulk window", "class",                          \
	  "bulk data that was overtaken counts as replayed")                   \
	X(BULK_NO_WINDOW, "Bulk window", "replay",                             \
	  "copies of bulk data that was overtaken are accepted")               \
	X(BULK_NO_FLOOR, "Bulk window", "class",                               \
	  "bulk data is accepted with a number of any age")                    \
	X(BULK_PORT_UNPROBED, "Bulk port", "class",                            \
	  "the bulk port stays in use after its probes fail")                  \
	X(VCLOCK_OMITS_TOTAL, "Short vectors", "V6",                           \
	  "vector clocks omit total messages that are not stable")             \
	X(VCLOCK_TRUNCATED, "Short vectors", "V6",                             \
	  "entries that do not fit into a message are not sent ahead")         \
	X(PROMISE_OMITS_OTHERS, "Promise contents", "node-view",               \
	  "promises omit the messages of other nodes")                         \
	X(NO_VOID, "Void", "V6",                                               \
	  "messages that depend on lost messages are delivered")               \
	X(STALE_EPOCH_DATA, "One epoch", "V3",                                 \
	  "stream packets of another epoch are accepted")                      \
	X(STALE_EPOCH_ACK, "One epoch", "V2",                                  \
	  "ACKs of another epoch are accepted")                                \
	X(NO_FLOW_CONTROL, "Credit", "V13",                                    \
	  "senders need no credit")                                            \
	X(CREDIT_RELEASED_EARLY, "Budget", "V13",                              \
	  "credit is released before its message has arrived")                 \
	X(NO_LOANS, "Loans", "credit",                                         \
	  "a busy sender has only its share")                                  \
	X(BUSY_IN_ONE_ROUND_TRIP, "Loans", "congestion",                       \
	  "a sender that waits for the credit of safe messages is not busy")   \
	X(LOANS_ONLY_IF_BUSY, "Loans", "credit",                               \
	  "a slow sender has only its share, although nobody is busy")         \
	X(NO_CREDIT_BUDGET, "Budget", "V13",                                   \
	  "each sender gets its window, whatever the others still have")       \
	X(NO_RECALL, "Recall", "credit",                                       \
	  "idle senders keep the whole budget")                                \
	X(OVERDRAFT_NOT_RENEWED, "Overdraft", "credit",                        \
	  "each large message needs a request")                                \
	X(OVERDRAFT_NOT_REPAID, "Overdraft", "credit",                         \
	  "small messages keep an overdraft")                                  \
	X(NO_ONE_MESSAGE, "One message", "credit",                             \
	  "a sender with nothing unread waits for the budget")                 \
	X(ONE_MESSAGE_UNBOUNDED, "One message", "V13",                         \
	  "each new sender adds a message to a full queue")                    \
	X(ONE_MESSAGE_IF_UNREAD, "One message", "credit",                      \
	  "a sender with unread messages exceeds the budget")                  \
	X(CREDIT_OF_ONE_EPOCH, "Credit across epochs", "credit",               \
	  "messages of a closed epoch do not count against the limit")         \
	X(UNATTRIBUTED_IGNORED, "Unattributed messages", "V13",                \
	  "unread messages from before a rejoin use no credit")                \
	X(MARKER_NEEDS_CREDIT, "Two windows", "V11",                           \
	  "markers wait for credit, like messages")                            \
	X(SAFE_IGNORES_DEPS, "Safe", "V7",                                     \
	  "a safe message does not wait for earlier fifo deliveries")          \
	X(SAFE_IGNORES_RECORD, "Safe", "V7",                                   \
	  "a safe message waits only for its own stream")                      \
	X(APPLIED_WITHOUT_MESSAGES, "Commit point", "V8",                      \
	  "a record counts as applied without its messages")                   \
	X(APPLIED_WHILE_DEFERRED, "Commit point", "V8",                        \
	  "an item counts as applied without its log entry")                   \
	X(APPLIED_NOT_REPORTED, "Commit point", "packets",                     \
	  "a record that is applied late waits for a poll")                    \
	X(TREE_APPLIES_FOR_ITSELF, "Aggregation", "V8",                        \
	  "a parent ignores what its children have not applied")               \
	X(COMMIT_NOT_REQUESTED, "Safe", "packets",                             \
	  "a safe message waits for the timers of a fifo sender")              \
	X(NO_IMPLICIT_ACK, "Implicit ACK", "packets",                          \
	  "a safe message is acknowledged to its sender too")                  \
	X(IMPLICIT_ACK_AFTER_FIFO, "Implicit ACK", "V11",                      \
	  "a safe delivery ends the announcement for a fifo message")          \
	X(WINDOW_FREED_EARLY, "Stability", "memory",                           \
	  "the send window begins at the stable mark")                         \
	X(NO_GROUP_COMMIT, "Group commit", "packets",                          \
	  "each step writes an order record")                                  \
	X(ANNOUNCED_EAGERLY, "Stability", "packets",                           \
	  "each commit point is announced after 2 ms")                         \
	X(TREE_NEVER_FLAT, "Direct sending", "packets",                        \
	  "parents forward from ten nodes on")                                 \
	X(LOST_MARKER_IGNORED, "Lost markers", "V5",                           \
	  "messages that follow a lost marker are delivered")                  \
	X(FLOOR_EARLY, "Floor", "V11",                                         \
	  "a node reports before it has finished its views")                   \
	X(LOST_BELOW_FLOOR, "Below the floor", "node-view",                    \
	  "a marker that promises omit counts as lost")                        \
	X(FREED_REGION_IN_CUT, "Below the floor", "V11",                       \
	  "a node waits for the cut of a region that it has freed")            \
	X(GENERATION_IGNORED, "Generation", "V5",                              \
	  "a new region has the name of a freed one")                          \
	X(FLUSHED_EARLY, "Flushed", "V2",                                      \
	  "a node sends FLUSHED before its messages are stable")               \
	X(FLUSHED_NOT_AWAITED, "Markers", "V2",                                \
	  "the sequencer writes the marker at once")                           \
	X(FLUSHED_NOT_REPEATED, "Late marker", "V11",                          \
	  "FLUSHED is sent only once")                                         \
	X(FLUSHED_FOR_ITSELF, "Flushed", "V2",                                 \
	  "a parent reports before its children")                              \
	X(JOINS_NOT_SHARED, "Shared views", "disruption",                      \
	  "each join of a group on many nodes makes a view")                   \
	X(LOST_MARKER_ONE_SENDER, "Lost markers", "V5",                        \
	  "a marker counts as lost only if its sequencer has failed")          \
	X(SEND_AFTER_EVICTION, "Lost markers", "V5",                           \
	  "a node sends although a pending log entry was evicted")             \
	X(OPEN_IGNORED, "Open", "V2",                                          \
	  "a node that is new in a view does not wait for OPEN")               \
	X(ABSENT_NOT_RECORDED, "Absent donors", "V14",                         \
	  "a group does not wait for the donors of removed nodes")             \
	X(ABSENT_ONLY_SYNCED, "Absent donors", "V14",                          \
	  "only synced donors are recorded")                                   \
	X(GOODBYE_TRUSTED, "Absent donors", "V14",                             \
	  "donors on a node that sent GOODBYE are not recorded")               \
	X(FORMATION_TRUSTED, "Absent donors", "V14",                           \
	  "a new cluster does not wait for its missing nodes")                 \
	X(DONOR_UNKNOWN, "Known donors", "V14",                                \
	  "a donor gets a state before its join is stable")                    \
	X(NO_BARRIER, "Barrier", "V14",                                        \
	  "admitting a node clears its records")                               \
	X(REPORT_BEFORE_JOIN, "Barrier", "V14",                                \
	  "a node reports before its donors have joined")                      \
	X(VOTES_SUMMED, "Barrier", "V14",                                      \
	  "the votes of successive views are added up")                        \
	X(ABSENT_FOREVER, "Barrier", "V14",                                    \
	  "groups wait although all expected votes are present")               \
	X(VERSIONS_NOT_AWAITED, "All versions", "V14",                         \
	  "the choice precedes some donors' requests")                         \
	X(SENIOR_WINS, "Choice", "V14",                                        \
	  "the positions of versions are not compared")                        \
	X(SAFE_NOT_COUNTED, "Choice", "V14",                                   \
	  "only the views of versions are compared")                           \
	X(STANDALONE_COMPETES, "Choice", "V14",                                \
	  "a standalone version competes by its view id")                      \
	X(NO_CONFLICT, "Timelines", "V14",                                     \
	  "every version counts as superseded")                                \
	X(TIMELINE_KEPT, "Timelines", "V14",                                   \
	  "a resumed state keeps the id of its timeline")                      \
	X(NO_BRANCH_POSITION, "Timelines", "V14",                              \
	  "any version on an ancestor counts as superseded")                   \
	X(RECIPIENT_LOSES_VERSION, "Old version", "initial-state",             \
	  "a recipient has no version during the transfer")                    \
	X(READER_BOOTSTRAPS, "Readers", "initial-state",                       \
	  "a replica that is no donor can be chosen")                          \
	X(READER_STAYS_SYNCED, "Readers", "V11",                               \
	  "a reader does not request the state after a bootstrap")             \
	X(NO_WEDGE, "Promise and wedge", "V2",                                 \
	  "data is accepted after the promise")                                \
	X(CUT_SHORTEST, "Cut", "V2",                                           \
	  "the cut has the shortest prefix instead of the longest")            \
	X(LOG_APPLIED_LAST, "One writer", "V2",                                \
	  "messages of the cut are dispatched before its log entries")         \
	X(NO_FLUSH_TIMEOUT, "Flush before vote", "V11",                        \
	  "the proposer waits forever for a node to be READY")                 \
	X(SHORT_BALLOT_TIMEOUT, "Ballot timeout", "disruption",                \
	  "the ballot timeout does not follow the detection time")             \
	X(FORMATION_NOT_RENEWED, "Ballot timeout", "V11",                      \
	  "a formation waits for leases although all nodes have started")      \
	X(FLUSH_AWAITS_DEPARTED, "Ballot timeout", "V11",                      \
	  "the flush waits for a node that has left")                          \
	X(FLUSH_AWAITS_RESTARTED, "Ballot timeout", "V11",                     \
	  "the flush waits for a node that has restarted")                     \
	X(FLUSH_AWAITS_NEWCOMER, "Ballot timeout", "disruption",               \
	  "the flush waits for a newcomer that has left")                      \
	X(STARVED_NODE_STAYS, "Lost cut", "disruption",                        \
	  "a node that never gets the cut does not rejoin")                    \
	X(STARVED_IN_ONE_BALLOT, "Lost cut", "disruption",                     \
	  "a node rejoins before the proposer has tried further cuts")         \
	X(READY_WITHOUT_CUT, "Flush before vote", "V11",                       \
	  "a survivor is READY without the whole cut")                         \
	X(CHAN_BEFORE_ENTRY, "Entry first", "V11",                             \
	  "an item that precedes its log entry is dropped")                    \
	X(CHUNK_NO_WINDOW, "Window of chunks", "congestion",                   \
	  "all chunks that have credit enter the stream at once")              \
	X(CHAN_UNCONFIRMED, "Confirmation", "V12",                             \
	  "reading the whole state makes a recipient synced")                  \
	X(CHAN_CREDIT_LEAK, "Credit of a channel", "V12",                      \
	  "reading a chunk returns no credit")                                 \
	X(CHAN_ABORT_IS_END, "Explicit end", "V12",                            \
	  "the close of a donor ends the state")                               \
	X(CHAN_EPOCH_ABORTS, "Across views", "V12",                            \
	  "a node view change aborts all transfers")                           \
	X(CHAN_LEAVE_ABORTS, "Across views", "V12",                            \
	  "the leave of a donor aborts an accepted transfer")                  \
	X(CHAN_SUSPECT_KEPT, "Lost peer", "V11",                               \
	  "only a view change aborts a transfer with a dead node")             \
	X(READY_WITHOUT_SNAPSHOT, "Flush before vote", "V11",                  \
	  "a newcomer is READY without the snapshot")                          \
	X(PROMISE_LOWER_BALLOT, "Promise and wedge", "V10",                    \
	  "an acceptor promises a ballot below its promise")                   \
	X(ACCEPT_LOWER_BALLOT, "Promise and wedge", "V10",                     \
	  "an acceptor accepts a ballot below its promise")                    \
	X(NO_VALUE_ADOPTION, "Value adoption", "V10",                          \
	  "the proposer ignores previously accepted values")                   \
	X(ADOPT_LOWEST_BALLOT, "Value adoption", "V10",                        \
	  "the proposer adopts the value of the lowest ballot")                \
	X(DUPLICATE_VOTE, "Any node of the closing view accepts", "V10",       \
	  "a duplicated vote counts twice")                                    \
	X(INCARNATION_IGNORED, "Incarnations", "V11",                          \
	  "a restarted node is mistaken for its previous incarnation")         \
	X(DUPLICATE_ID_ACCEPTED, "Incarnations", "disruption",                 \
	  "two nodes with the same id are both accepted")                      \
	X(INCARNATION_UNPROBED, "Incarnations", "replay",                      \
	  "an incarnation is believed without a response to a challenge")      \
	X(FIRST_INCARNATION_TRUSTED, "Proof of liveness", "replay",            \
	  "the first incarnation on a path needs no proof")                    \
	X(NONCE_REUSED, "Proof of liveness", "replay",                         \
	  "a nonce stays valid after its response")                            \
	X(NONCE_NEVER_EXPIRES, "Proof of liveness", "replay",                  \
	  "a nonce stays valid until its response")                            \
	X(CANDIDATE_REMEMBERED, "Proof of liveness", "V11",                    \
	  "each unverified incarnation gets a nonce of its own")               \
	X(CHALLENGER_NEEDS_PROOF, "Proof of liveness", "V11",                  \
	  "only verified nodes get a response")                                \
	X(CHALLENGES_UNLIMITED, "Proof of liveness", "disruption",             \
	  "each dropped packet prompts a challenge")                           \
	X(NO_REPLAY_WINDOW, "Replay window", "replay",                         \
	  "every packet of a verified node counts as new")                     \
	X(LATE_IS_SIGN_OF_LIFE, "Replay window", "replay",                     \
	  "any number that was not seen is a sign of life")                    \
	X(WINDOW_STARTS_EMPTY, "Replay window", "replay",                      \
	  "numbers below the first response count as not seen")                \
	X(WINDOW_PER_NODE, "Replay window", "disruption",                      \
	  "each path advances the windows of its aliases")                     \
	X(ACK_ANY_DESTINATION, "Replay window", "V11",                         \
	  "an ACK for another node is accepted")                               \
	X(PROOF_NEVER_EXPIRES, "Proofs expire", "V11",                         \
	  "an incarnation stays verified forever")                             \
	X(RELAY_DISPLACES, "Address hashes", "disruption",                     \
	  "a relayed node displaces a confirmed one")                          \
	X(REDIRECTED_KEPT, "Redirected nodes", "residue",                      \
	  "a relayed node stays at the address")                               \
	X(FORMER_FORGOTTEN, "Redirected nodes", "residue",                     \
	  "the path does not return to its former node")                       \
	X(FIRST_ADDRESS_STAYS, "Redirected nodes", "residue",                  \
	  "behind NAT, the first address of a node stays its own")             \
	X(REDIRECTED_EVICTS, "Address hashes", "residue",                      \
	  "a relayed node ends the incarnation that it displaces")             \
	X(NEW_ADDRESS_EVICTS, "Configured addresses", "disruption",            \
	  "the node at a new address ends the one at the old address")         \
	X(NAT_REFUSED, "Address hashes", "V11",                                \
	  "a response that names another address is ignored")                  \
	X(HELLO_ANY_SOURCE, "Address hashes", "limits",                        \
	  "a HELLO adds any source address")                                   \
	X(ROLLBACK_IGNORED, "Rollback", "rollback",                            \
	  "a node ignores that its future numbers were accepted")              \
	X(REPLAY_NOT_CHALLENGED, "Rollback", "rollback",                       \
	  "a packet that the window drops prompts no challenge")               \
	X(REPLACED_NOT_STATED, "Rollback", "V11",                              \
	  "challenges do not tell an incarnation that it was replaced")        \
	X(GOODBYE_NOT_STATED, "Rollback", "rollback",                          \
	  "challenges do not tell an incarnation that it has left")            \
	X(RANDOM_BITS_IGNORED, "Fresh randomness", "rollback",                 \
	  "only the bits from the start are used")                             \
	X(NONCE_PREDICTABLE, "Fresh randomness", "replay",                     \
	  "nonces come from the generator for jitter")                         \
	X(NO_TIE_BREAKER, "Quorum", "V10",                                     \
	  "any half of the votes is a quorum")                                 \
	X(HALF_OF_FOUR, "Quorum", "V10",                                       \
	  "the half with the senior continues, of any number of votes")        \
	X(RECORD_NOT_ADOPTED, "Record", "record",                              \
	  "a node that has a record does not take that of a formation")        \
	X(STALE_REVISION, "Commit", "record",                                  \
	  "the acknowledgement of an earlier record counts")                   \
	X(DISK_BY_NAME, "Hosts", "record",                                     \
	  "a host with another disk is recognized by its name")                \
	X(ENTRY_SHARED, "Hosts", "record",                                     \
	  "a second machine with the name of a host is admitted")              \
	X(NAME_CHANGES, "Hosts", "record",                                     \
	  "a volatile host that has a record changes its name")                \
	X(NEW_ID_KEEPS_RECORD, "Hosts", "record",                              \
	  "a volatile host keeps its record under a new node id")              \
	X(UNLISTED_ADMITTED, "Admission", "record",                            \
	  "a closed record admits any node")                                   \
	X(ADDED_HOST_EARLY, "Admission", "record",                             \
	  "a host is admitted by the new configuration of a change")           \
	X(CLUSTERS_MERGE, "Split brain", "disruption",                         \
	  "cluster ids are not compared")                                      \
	X(JOINT_OLD_ONLY, "Joint record", "V10",                               \
	  "the old configuration alone makes a quorum")                        \
	X(JOINT_NEW_ONLY, "Joint record", "V10",                               \
	  "the new configuration alone makes a quorum")                        \
	X(JOINT_FORMS_ONE_SIDE, "Joint record", "V10",                         \
	  "a formation counts only the old configuration")                     \
	X(CHANGES_OVERLAP, "Joint record", "record",                           \
	  "a change is requested during another")                              \
	X(CHANGE_COSTS_QUORUM, "Joint record", "record",                       \
	  "a change to a configuration without a quorum is accepted")          \
	X(FINAL_UNSTORED, "Commit", "V10",                                     \
	  "a change ends before the joint record is stored")                   \
	X(FINAL_NEVER, "Commit", "V11",                                        \
	  "a lineage does not finish the change of an earlier one")            \
	X(REMOVED_STAYS, "Removal", "V11",                                     \
	  "a removed host stays in the view")                                  \
	X(REMOVED_LEAVES_EARLY, "Removal", "disruption",                       \
	  "a removed host leaves before the record is committed")              \
	X(REMOVAL_UNFLAGGED, "Unlisted holders", "overlap",                    \
	  "a removal does not set the flag")                                   \
	X(OPEN_UNFLAGGED, "Unlisted holders", "overlap",                       \
	  "a record that becomes open does not get the flag")                  \
	X(FORCE_UNFLAGGED, "Unlisted holders", "overlap",                      \
	  "a forced record does not get the flag")                             \
	X(BLANK_UNFLAGGED, "Unlisted holders", "overlap",                      \
	  "a formation that needs blank nodes does not set the flag")          \
	X(FLAG_CLEARED_EARLY, "Unlisted holders", "overlap",                   \
	  "the flag is cleared while a holder is awaited")                     \
	X(FLAG_FOREVER, "Unlisted holders", "lock-progress",                   \
	  "the flag is never cleared")                                         \
	X(FLAG_IGNORED_BY_LEASE, "Unlisted holders", "V15",                    \
	  "a formation of all hosts never waits for leases")                   \
	X(FORMATION_NO_WAIT, "New cluster", "overlap",                         \
	  "an incomplete cluster does not wait for holders")                   \
	X(VOTELESS_NOT_AWAITED, "New cluster", "overlap",                      \
	  "a view with all votes counts as complete")                          \
	X(FORCE_BESIDE_QUORUM, "Force", "record",                              \
	  "a node that has a quorum is forced")                                \
	X(FORCE_UNREACHED, "Force", "record",                                  \
	  "a forced record lists a host that is not reached")                  \
	X(FORCE_NOT_PROVISIONAL, "Force", "V10",                               \
	  "a majority of the forced hosts suffices at once")                   \
	X(GENERATION_UNRANKED, "Force", "V11",                                 \
	  "records are ordered only by their epochs")                          \
	X(YIELD_BY_EPOCH, "Split brain", "V11",                                \
	  "the generation does not decide which component yields")             \
	X(STANDALONE_FORGETS, "Standalone", "V10",                             \
	  "a host becomes standalone although its record has others")          \
	X(SINGLETON_REJOINS, "Standalone", "disruption",                       \
	  "a cluster of one leaves its view when it gets a peer")              \
	X(OLDER_RECORD_FORMS, "Newest record", "V10",                          \
	  "a node with a newer record takes part in a formation")              \
	X(RECORD_NOT_RENEWED, "Newest record", "record",                       \
	  "a formation leaves the record its epoch")                           \
	X(BLANK_VOTES, "Blank nodes", "V10",                                   \
	  "the vote of a blank node counts in a formation")                    \
	X(BLANK_PEERS_IGNORED, "Blank nodes", "V10",                           \
	  "the hosts of the record suffice, whatever peers they have")         \
	X(FIRST_BY_MAJORITY, "First formation", "V10",                         \
	  "a majority of the hosts suffices for the first formation")          \
	X(NOT_PROVISIONAL, "First formation", "V10",                           \
	  "a majority is a quorum before the first record is stored")          \
	X(RECORD_UNHEARD, "First formation", "V10",                            \
	  "blank nodes start a cluster although they hear of a record")        \
	X(UNMARKED_FOUNDERS, "Founder's mark", "V10",                          \
	  "blank hosts with disks start a cluster without a mark")             \
	X(MARK_OUTLASTS_RECORD, "Founder's mark", "V10",                       \
	  "a host keeps its mark although it has heard of a record")           \
	X(MARKED_UNLISTED, "Founder's mark", "V10",                            \
	  "the first record need not list the marked host")                    \
	X(PROMISE_NEVER_LAPSES, "Lapsed promise", "record",                    \
	  "a vote in an epoch leaves the promise for a formation valid")       \
	X(LEASE_NOT_SHORTENED, "Detection time", "V15",                        \
	  "a long lease lasts into an epoch with a short detection time")      \
	X(WAIT_BY_SHORTER, "Detection time", "V15",                            \
	  "a joint record counts with its new detection time alone")           \
	X(ENTRY_GRANT_BY_SHORTER, "Detection time", "V15",                     \
	  "the grants on entering a joint epoch follow the shorter time")      \
	X(LEASE_BY_LONGER, "Detection time", "V15",                            \
	  "leases follow a raised detection time before it is stored")         \
	X(FLAG_CLEARED_UNSTORED, "Unlisted holders", "record",                 \
	  "the flag is cleared before the final record is stored")             \
	X(LEAVER_COUNTED, "Removal", "record",                                 \
	  "a change relies on a node that is about to leave")                  \
	X(FOREIGN_ADMITTED, "Admission", "disruption",                         \
	  "a host of another cluster is proposed as a newcomer")               \
	X(FORCED_ADMITTED, "Admission", "record",                              \
	  "a forced host joins a cluster of an earlier generation")            \
	X(LOWER_GENERATION_ENDS, "Split brain", "record",                      \
	  "a higher epoch of an earlier generation ends a forced view")        \
	X(FORCE_BESIDE_OLD_MAJORITY, "Force", "V10",                           \
	  "a joint record is forced beside a majority that lacks it")          \
	X(FORCE_BESIDE_MAJORITY, "Force", "record",                            \
	  "a node that could form a cluster is forced")                        \
	X(FORCE_BESIDE_ALL_HOSTS, "Force", "record",                           \
	  "a node that could form a cluster with blank hosts is forced")       \
	X(FORCE_FORGOTTEN, "Superseded records", "V10",                        \
	  "a host that hears of a force does not remember it")                 \
	X(SUPERSEDED_ACCEPTED, "Superseded records", "V10",                    \
	  "a host accepts the formation of a superseded record")               \
	X(SUPERSEDED_UNFORCED, "Superseded records", "V11",                    \
	  "a superseded majority refuses a force")                             \
	X(SUPERSEDED_IS_NEWER, "Superseded records", "V11",                    \
	  "a newer superseded record prevents a force")                        \
	X(HEARD_NOT_EXCEEDED, "Superseded records", "record",                  \
	  "a force repeats a generation that was heard of")                    \
	X(VOLATILE_SUPERSEDED, "Superseded records", "V11",                    \
	  "a volatile host remembers a force")                                 \
	X(FORCE_OLDER_RECORD, "Force", "record",                               \
	  "a host is forced although it reaches a newer record")               \
	X(UNADMITTED_PEER_AWAITED, "Blank nodes", "V11",                       \
	  "a peer that the record does not admit blocks a formation")          \
	X(PROVISIONAL_ENDS_EARLY, "First formation", "V10",                    \
	  "a provisional record ends when half have stored it")                \
	X(SUPPLIED_UNFLAGGED, "Unlisted holders", "V15",                       \
	  "an open record that is supplied does not get the flag")             \
	X(ALL_PEERS_WAIT, "Supplied record", "V11",                            \
	  "a formation of all peers waits for leases")                         \
	X(ABSENT_PEER_IGNORED, "Supplied record", "V15",                       \
	  "a formation does not wait for the lease of an unlisted peer")       \
	X(DISCOVERED_IGNORED, "Supplied record", "V15",                        \
	  "a node that discovers others relies on its peers")                  \
	X(FORMER_PEER_UNAWAITED, "Supplied record", "overlap",                 \
	  "locks do not wait for the lease of a former peer")                  \
	X(SUPPLIED_LOCKS_EARLY, "Supplied record", "overlap",                  \
	  "a formation of all peers grants locks at once")                     \
	X(SINGLETON_STAYS, "Standalone", "V10",                                \
	  "a volatile standalone node keeps its view when it gets peers")      \
	X(STANDALONE_GOES_ON, "Standalone", "V10",                             \
	  "a node with a record keeps its view after its standalone time")     \
	X(BLANK_PROPOSER_AWAITED, "Formation", "V11",                          \
	  "heartbeats of a former proposer keep others from a formation")      \
	X(ALONE_WITHOUT_BEARER, "Standalone", "V10",                           \
	  "a node without a bearer is a cluster of its own")                   \
	X(ALONE_WITHOUT_PEERS, "First formation", "V15",                       \
	  "a node without peers forms a cluster of its own")                   \
	X(GOODBYE_FLAPS, "Flap damping", "V11",                                \
	  "a node is held off after a GOODBYE")                                \
	X(OUTAGE_HASTY, "End of an outage", "disruption",                      \
	  "the first quorum after an outage excludes the other nodes")         \
	X(OUTAGE_FORMS, "Waiting for a formation", "disruption",               \
	  "a node forms a cluster with nodes that could continue its view")    \
	X(SUSPENDED_LATE, "Final loss of quorum", "V11",                       \
	  "a node waits for nodes that have sent GOODBYE")                     \
	X(FORMATION_HASTY, "Waiting for a formation", "disruption",            \
	  "a formation does not wait for a node that is heard")                \
	X(FORMATION_BESIDE_VIEW, "No second cluster", "V10",                   \
	  "a node accepts a formation although it hears a quorum")             \
	X(RANGE_IGNORED, "Common version", "version",                          \
	  "a node sends in its own version to all")                            \
	X(VERSION_PER_NODE, "One version per epoch", "version",                \
	  "each node uses its highest version in an epoch")                    \
	X(ADMIT_ANY_VERSION, "Version of a newcomer", "version",               \
	  "an old node is proposed as a newcomer")                             \
	X(VERSION_FALLS, "No downgrade", "version",                            \
	  "a setting lowers the version")                                      \
	X(NO_UPGRADE, "Upgrade", "version",                                    \
	  "the version never rises")                                           \
	X(UPGRADE_WHILE_ABSENT, "Upgrade", "version",                          \
	  "the version rises while a node is down")                            \
	X(SETTING_IGNORED, "Upgrade", "version",                               \
	  "the proposer ignores other nodes' settings")                        \
	X(ONE_SETTING_FORCES, "Upgrade", "version",                            \
	  "the proposer's setting alone gives up absent nodes")                \
	X(TOO_NEW_IS_ABSENT, "Upgrade", "V11",                                 \
	  "the upgrade waits for a node that waits for it")                    \
	X(FORMATION_HIGHEST, "Version of a formation", "version",              \
	  "an incomplete formation takes the highest version")                 \
	X(FORMATION_STALE_PATH, "Version of a formation", "V11",               \
	  "a voter gets the versions of the node that took its path")          \
	X(FORMATION_LOWEST, "Version of a formation", "version",               \
	  "a formation drops the version of suspended nodes")                  \
	X(EPOCH_FLOOR_IGNORED, "Epoch numbers", "V1",                          \
	  "the epoch floor is ignored")                                        \
	X(PROPOSER_CLOCK_ONLY, "Order of lineages", "V10",                     \
	  "a formation is numbered by its proposer's clock alone")             \
	X(PROPOSED_EPOCH_FORGOTTEN, "Order of lineages", "V10",                \
	  "a voter remembers only the epochs that it enters")                  \
	X(FORMATION_UNSTORED, "Stored epochs", "V10",                          \
	  "a node votes for a formation beyond its limit")                     \
	X(ADMISSION_UNSTORED, "Stored epochs", "V10",                          \
	  "a successor skips numbers beyond the limits")                       \
	X(ALL_DISKS_AWAITED, "Stored epochs", "V11",                           \
	  "an admission waits for the disks of all survivors")                 \
	X(FORMATION_BY_HALF, "Newest record", "V10",                           \
	  "half of the votes suffice for a formation")                         \
	X(FORMATION_NO_SUSPENDED, "Formation", "V11",                          \
	  "suspended nodes take no part in formations")                        \
	X(EPOCH_FROM_WALL_CLOCK, "Epoch numbers", "V11",                       \
	  "a first epoch is numbered by the wall clock alone")                 \
	X(FIRST_EPOCH_NO_OFFSET, "Epoch numbers", "V1",                        \
	  "equal wall clocks give two clusters the same epoch")                \
	X(NEWCOMER_EPOCH_IGNORED, "Epoch numbers", "V1",                       \
	  "the epochs that a newcomer knows are ignored")                      \
	X(NO_LEADER_ELECTION, "Leader election", "V11",                        \
	  "every node starts its ballot at once")                              \
	X(NO_FLAP_DAMPING, "Flap damping", "disruption",                       \
	  "a flapping node is readmitted at once")                             \
	X(INCARNATION_REUSED, "Incarnations", "V11",                           \
	  "a node rejoins with its old incarnation")                           \
	X(FIXED_TIMEOUTS, "Round trips", "V11",                                \
	  "timeouts do not grow with the RTT")                                 \
	X(PAUSE_COUNTS_AS_RTT, "Round trips", "disruption",                    \
	  "a local pause is taken as an RTT sample")                           \
	X(QUEUE_IGNORED, "Queued heartbeats", "congestion",                    \
	  "heartbeats behind data do not extend the timeout")                  \
	X(QUEUE_FORGOTTEN, "Queued heartbeats", "congestion",                  \
	  "a queue is assumed for only half a detection time")                 \
	X(QUEUE_EXCUSES_ALL, "Queued heartbeats", "progress",                  \
	  "a queue extends the timeouts of all nodes")                         \
	X(CWND_OUTLASTS_IDLE, "Congestion window", "congestion",               \
	  "an idle stream keeps its window")                                   \
	X(CWND_LEAF_AS_PARENT, "Congestion window", "congestion",              \
	  "the distance of a leaf counts for each hop of the tree")            \
	X(CWND_PARENT_EACH_HOP, "Congestion window", "congestion",             \
	  "the distance of a parent counts for each hop of the tree")          \
	X(CWND_NOT_RESET, "Congestion window", "congestion",                   \
	  "a queue of seconds only halves the window")                         \
	X(NO_TOLERANCE, "Delay tolerance", "progress",                         \
	  "all wait for the slowest node")                                     \
	X(TOLERANCE_FIXED, "Delay tolerance", "V11",                           \
	  "the tolerance does not follow the quorum")                          \
	X(DELAYED_LEADS, "Delayed nodes", "progress",                          \
	  "the ballot of a delayed node is awaited")                           \
	X(LOSSY_NODE_PREEMPTS, "Delayed nodes", "progress",                    \
	  "a lossy node preempts the ballot that excludes it")                 \
	X(SLOW_HOLDER_AWAITED, "Slow cut holder", "progress",                  \
	  "a flush waits for items behind a slow link")                        \
	X(FETCHING_NODE_BLAMED, "Slow cut holder", "progress",                 \
	  "a survivor is omitted because its holder has crashed")              \
	X(PAUSING_NODE_LEADS, "Pausing leaders", "progress",                   \
	  "the senior node leads although it pauses")                          \
	X(BULK_KEEP_FIXED, "Class of a group", "class",                        \
	  "a request lasts no longer on a slow network")                       \
	X(CANDIDATE_TIME_FIXED, "Candidates", "V11",                           \
	  "a candidate expires within an unknown round trip")                  \
	X(DELAYED_STILL_GRANTED, "Delayed nodes", "progress",                  \
	  "a delayed node gets grants")                                        \
	X(SLOW_NOT_EXCLUDED, "Slow nodes", "progress",                         \
	  "a slow node stays in the view")                                     \
	X(SLOW_LINK_EXCLUDES, "Slow nodes", "disruption",                      \
	  "one slow link excludes a node")                                     \
	X(DRAINING_IS_SLOW, "Slow nodes", "congestion",                        \
	  "a queue that drains excludes a node")                               \
	X(LOSS_IGNORED, "Slow nodes", "progress",                              \
	  "a node that loses packets stays in the view")                       \
	X(LOSS_TOLERANCE_FIXED, "Delay tolerance", "disruption",               \
	  "the tolerated loss does not follow the quorum")                     \
	X(ANY_LOSS_IS_LATE, "Delay tolerance", "disruption",                   \
	  "light loss excludes a node")                                        \
	X(LOSS_NOT_ADVERTISED, "Slow nodes", "progress",                       \
	  "a node does not confirm that it loses packets")                     \
	X(LOSS_SELDOM_SAMPLED, "Loss rate", "progress",                        \
	  "a loss prompts no further probes")                                  \
	X(LOSS_CLAMPS_PMTU, "Path MTU", "disruption",                          \
	  "random loss counts as loss by size")                                \
	X(LOSS_UNCONFIRMED, "Slow nodes", "disruption",                        \
	  "loss on one link makes a node delayed")                             \
	X(TRIAL_REVEALS_LOSS, "Loss rate", "detour",                           \
	  "relayed probes count as lost when a direct one overtakes them")     \
	X(BEST_EFFORT_EXCUSES, "Loss rate", "V11",                             \
	  "best-effort traffic keeps a lossy node in the view")                \
	X(OVERLOAD_EXCLUDES, "Loss rate", "disruption",                        \
	  "loss by overload counts as a fault")                                \
	X(HOLDDOWN_EXCLUDES, "Recovery", "progress",                           \
	  "a node that is well again is excluded during its hold-down")        \
	X(SLOW_READMITTED, "Recovery", "disruption",                           \
	  "a node is admitted while it is slow")                               \
	X(RELAPSE_IGNORED, "Recovery", "disruption",                           \
	  "the hold-down does not grow")                                       \
	X(FLUSH_EARNS_NOTHING, "Flush deadline", "congestion",                 \
	  "the deadline does not depend on the size of the cut")               \
	X(FAST_FETCH_EXCUSES, "Flush deadline", "progress",                    \
	  "items on a fast link earn time for a slow one")                     \
	X(FLUSH_UNLIMITED, "Flush deadline", "progress",                       \
	  "a flush lasts while any survivor advances")                         \
	X(VOTE_WHILE_BOUND, "Voting together", "progress",                     \
	  "nodes vote before a quorum can")                                    \
	X(NO_BACKOFF, "Backoff", "progress",                                   \
	  "delay prompts ever more packets")                                   \
	X(STALE_RTT_KEPT, "Stability", "progress",                             \
	  "the RTO of a stream outlasts a delay")                              \
	X(QUEUE_NOT_SHARED, "Queued heartbeats", "congestion",                 \
	  "only a node that sees the queue extends its timeout")               \
	X(LAG_IGNORED, "Suspicion timeout", "disruption",                      \
	  "lag does not extend the timeout")                                   \
	X(NO_PMTU_PROBES, "Path MTU", "disruption",                            \
	  "the path MTU is not probed")                                        \
	X(PMTU_NEVER_RAISED, "Raising the path MTU", "disruption",             \
	  "a clamp is never lifted")                                           \
	X(ONE_ECHO_PER_BATCH, "Raising the path MTU", "disruption",            \
	  "only the last probe of a batch gets a reply")                       \
	X(NO_STALL_DETECTION, "Black holes", "V11",                            \
	  "a path that drops data but not heartbeats is not detected")         \
	X(STABLE_NOT_ANNOUNCED, "Stability", "memory",                         \
	  "an idle stream does not announce its commit point")                 \
	X(SNAPSHOT_NO_OWNER, "Access control", "ownership",                    \
	  "a newcomer does not learn the owner of a group")                    \
	X(QUOTA_LEAK, "Quotas", "limits",                                      \
	  "members that have left still count")                                \
	X(POOL_UNLIMITED, "Cell pool", "memory",                               \
	  "the pool keeps any number of free cells")                           \
	X(POLL_WITHOUT_TIMEOUT, "Stability", "livelock",                       \
	  "a lagging receiver is polled continuously")                         \
	X(DUP_ACK_RESTARTS_RTO, "Stability", "V11",                            \
	  "an ACK without progress restarts the timer")                        \
	X(CWND_IGNORES_DELAY, "Congestion window", "congestion",               \
	  "queueing delay does not reduce the window")                         \
	X(CWND_GROWS_UNUSED, "Congestion window", "congestion",                \
	  "a window that is not used keeps growing")                           \
	X(CWND_NO_LOSS_FLOOR, "Congestion window", "congestion",               \
	  "random loss reduces the window to its minimum")                     \
	X(CWND_SUMS_LOSSES, "Worst listener", "congestion",                    \
	  "the losses of all listeners reduce the window")                     \
	X(INCAST_AS_LONE, "Incast", "congestion",                              \
	  "each of many senders reacts to loss like a lone one")               \
	X(INCAST_ENDS_MCAST, "Incast", "congestion",                           \
	  "listeners give up when many senders overflow their ports")          \
	X(INCAST_PACES_LISTENER, "Incast", "congestion",                       \
	  "the retransmissions to a listener start a rate limit")              \
	X(INCAST_ACKS_ALL, "Incast", "congestion",                             \
	  "the NACK timer of one stream acknowledges all streams")             \
	X(CAPACITY_UNUSED, "Capacity", "congestion",                           \
	  "the send window does not grow")                                     \
	X(CAPACITY_COUNTS_QUEUE, "Capacity", "congestion",                     \
	  "data in a queue counts as capacity")                                \
	X(CAPACITY_IGNORES_SIZE, "Capacity", "congestion",                     \
	  "small items in flight admit as many large ones")                    \
	X(RECOVERY_NOT_TIMED, "Congestion window", "congestion",               \
	  "the window stays at its minimum during a long recovery")            \
	X(TARGET_DELAY_HIGH, "Capacity", "congestion",                         \
	  "the capacity does not yield to the queue of another flow")          \
	X(WINDOW_NOT_PACED, "Window pacing", "congestion",                     \
	  "a whole window leaves at once")                                     \
	X(CAPACITY_IGNORES_LOSS, "Capacity after a loss", "congestion",        \
	  "a loss does not reduce the capacity")                               \
	X(LIMIT_IGNORES_RTT, "Receive buffer", "congestion",                   \
	  "the receive limit does not follow the round trip")                  \
	X(CHAN_WINDOW_FIXED, "Window of a channel", "congestion",              \
	  "a larger window gives the donor no credit")                         \
	X(NO_PACING, "Pacing", "congestion",                                   \
	  "heavy loss does not limit the rate")                                \
	X(PACING_NEEDS_REPORTS, "No feedback", "congestion",                   \
	  "a sender does not slow down while all its requests are lost")       \
	X(GAIN_IGNORES_TIME, "Pacing", "congestion",                           \
	  "a limit grows at full speed right after a reduction")               \
	X(CREDIT_NOT_PACED, "Credit", "congestion",                            \
	  "credit requests ignore the rate limit")                             \
	X(POLLED_RTT_IGNORED, "Stability", "congestion",                       \
	  "the timeout does not adapt to a queue in the tree")                 \
	X(POLLED_RTT_UNBOUNDED, "Stability", "multicast",                      \
	  "each repair by a parent lengthens the timeout")                     \
	X(RANDOM_LOSS_PACED, "Random loss", "congestion",                      \
	  "loss that does not depend on the rate keeps reducing it")           \
	X(TREE_ACKS_FOR_ITSELF, "Aggregation", "tree",                         \
	  "a parent acknowledges items that its children lack")                \
	X(TREE_NO_FALLBACK, "Fallback", "tree",                                \
	  "a stalled stream stays in the tree")                                \
	X(TREE_NOT_ROTATED, "Rotation", "tree",                                \
	  "all senders have the same parents")                                 \
	X(TREE_NO_TAIL_PROBE, "Tail probe", "tree",                            \
	  "a tail loss at the sequencer waits for a timeout")                  \
	X(DETOUR_NO_SEARCH, "Search", "detour",                                \
	  "a silent node is not probed through others")                        \
	X(DETOUR_NOT_FOLLOWED, "Following", "detour",                          \
	  "only the end that has searched uses the relay")                     \
	X(DETOUR_ECHOES, "Following", "detour",                                \
	  "the end of a detour does not allow for the round trip")             \
	X(DETOUR_SAME_NUMBER, "Relaying", "detour",                            \
	  "the copy for a relay keeps its packet number")                      \
	X(RELAY_REPEATS, "Relaying", "replay",                                 \
	  "a relay forwards each copy of a datagram")                          \
	X(DETOUR_OUTLIVES_NODE, "Failed relay", "detour",                      \
	  "a detour goes on after another node has taken over its path")       \
	X(RELAY_OWN_KEY, "Relaying", "detour",                                 \
	  "a relay seals with the key that it uses itself")                    \
	X(DETOUR_KEEPS_RELAY, "Failed relay", "detour",                        \
	  "a detour outlasts its relay")                                       \
	X(DETOUR_NEVER_ENDS, "Return", "detour",                               \
	  "a repaired link is not used again")                                 \
	X(DETOUR_NO_HOLDDOWN, "Return", "detour",                              \
	  "a detour ends with the first direct reply")                         \
	X(DETOUR_FULL_HOLDDOWN, "Return", "detour",                            \
	  "a brief failure has the longest hold-down")                         \
	X(RESPONSE_RELAYED, "Direct response", "detour",                       \
	  "the response to a direct challenge is relayed")                     \
	X(DETOUR_UNWATCHED, "Return", "detour",                                \
	  "the ends of a detour are not made neighbors")                       \
	X(PROBE_MEANS_QUEUE, "Queued heartbeats", "detour",                    \
	  "probes without heartbeats are taken for a queue")                   \
	X(WINDOW_NO_TURNS, "Turns", "congestion",                              \
	  "the fastest sender takes each opening of the send window")          \
	X(WIDESPREAD_FLAPS, "Widespread groups", "region",                     \
	  "a group changes its region whenever it crosses one threshold")      \
	X(WIDESPREAD_NOT_LOADED, "Agreed choice", "region",                    \
	  "a newcomer does not learn which groups are widespread")             \
	X(WIDESPREAD_NOT_REPLAYED, "Agreed choice", "region",                  \
	  "the log entries of a snapshot make no group widespread")            \
	X(DISCOVERY_LOCAL, "Agreed choice", "region",                          \
	  "each node chooses regions by its own bearers")                      \
	X(DISCOVERY_OF_PROPOSER, "Agreed choice", "region",                    \
	  "only the bearers of the proposer count")                            \
	X(BYSTANDER_NO_ROOM, "Nodes without members", "V11",                   \
	  "only members make room for large messages in the backlog")          \
	X(BYSTANDER_DELIVERS, "Nodes without members", "region",               \
	  "a node with only clients delivers multicasts")                      \
	X(MCAST_ANY_REGION, "Only to all", "congestion",                       \
	  "IP multicast floods the nodes outside the region")                  \
	X(MCAST_ALSO_FORWARDED, "Listeners", "multicast",                      \
	  "a parent forwards items to a listener")                             \
	X(MCAST_ONE_TRIAL, "Trial", "multicast",                               \
	  "a stream never returns to IP multicast")                            \
	X(MCAST_NEVER_GIVEN_UP, "Giving up", "multicast",                      \
	  "a node remains a listener although it gets no multicast")           \
	X(MCAST_LATE_IS_LOST, "Giving up", "multicast",                        \
	  "a multicast that arrives after its repair still counts as lost")    \
	X(MCAST_NO_WINDOW, "Multicast window", "replay",                       \
	  "the copy of a multicast is accepted")                               \
	X(MCAST_SHARES_WINDOW, "Multicast window", "multicast",                \
	  "multicasts and unicasts have one replay window")                    \
	X(MCAST_NO_FLOOR, "Multicast window", "replay",                        \
	  "a multicast may be arbitrarily older than the unicasts")            \
	X(MCAST_SIGN_OF_LIFE, "No proof by multicast", "replay",               \
	  "a multicast counts as a sign of life")                              \
	X(MCAST_ANY_TYPE, "No proof by multicast", "multicast",                \
	  "any packet is accepted from a multicast address")                   \
	X(LOSSY_NOT_PACED, "Pacing", "congestion",                             \
	  "best-effort messages ignore the rate limit")                        \
	X(NO_LOSSY_WINDOW, "Best-effort window", "congestion",                 \
	  "best-effort messages ignore their window")                          \
	X(DGRAM_SUSPENDED, "No suspension", "datagram",                        \
	  "the members of a datagram group are suspended")                     \
	X(DGRAM_BLOCKS, "No suspension", "datagram",                           \
	  "a datagram is refused without a lease")                             \
	X(DGRAM_RX_NEEDS_LEASE, "No suspension", "datagram",                   \
	  "a datagram is dropped without a lease")                             \
	X(DGRAM_NO_REPORTS, "No suspension", "datagram",                       \
	  "a suspended node ignores reports")                                  \
	X(DGRAM_SENDING_VIEW, "Listed sender", "datagram",                     \
	  "a datagram of another view is dropped")                             \
	X(DGRAM_ANY_SENDER, "Listed sender", "V4",                             \
	  "a datagram of a departed member is delivered")                      \
	X(DGRAM_ANYCAST_BLIND, "Reachable anycast", "datagram",                \
	  "an anycast may go to a suspected node")                             \
	X(DGRAM_ONE_EPOCH, "Across epochs", "datagram",                        \
	  "a datagram of another epoch is dropped")                            \
	X(DGRAM_ORDER_FORGOTTEN, "Across epochs", "V3",                        \
	  "the last timestamps are forgotten in a new epoch")                  \
	X(DGRAM_REJOIN_BLOCKS, "While rejoining", "datagram",                  \
	  "a datagram is refused while the node rejoins")                      \
	X(DGRAM_UNLISTED_SENDS, "While rejoining", "datagram",                 \
	  "a socket sends to those that have rejoined before it")              \
	X(CLIQUE_KEEPS_PAUSING, "Asymmetric links", "progress",                \
	  "a pausing node displaces a healthy junior one")                     \
	X(CLASS_RESETS_POSITION, "Class of a group", "V4",                     \
	  "message positions restart at a change of class")                    \
	X(BATCH_ONE_POSITION, "Batches", "V4",                                 \
	  "a batch takes one position in its view")                            \
	X(CLIENT_IN_REGION, "Outside", "latency",                              \
	  "nodes without members are in the region")                           \
	X(REQUESTS_WITHOUT_WINDOW, "Request window", "congestion",             \
	  "all groups send their credit requests at once")                     \
	X(LOG_WITHOUT_WINDOW, "Window of the log", "congestion",               \
	  "only its send window limits the log")                               \
	X(LOG_WAITS_FOR_ALL, "Window of the log", "latency",                   \
	  "the log stops at its slowest receiver")                             \
	X(UNICAST_WAITS_FOR_FLUSH, "Unicasts in a flush", "latency",           \
	  "a unicast is sent in the latest view")                              \
	X(REQUEST_WAITS_FOR_FLUSH, "Unicasts of clients", "latency",           \
	  "a client's unicast waits for the latest view")                      \
	X(FORWARD_NOT_RESENT, "Receipt", "V13",                                \
	  "unconfirmed multicasts are not sent again")                         \
	X(RECEIPT_BEFORE_STABLE, "Receipt", "V13",                             \
	  "a multicast is confirmed when it is sent")                          \
	X(FORWARDED_UNSTABLE, "Stable before delivery", "V3",                  \
	  "a client's multicast is delivered on arrival")                      \
	X(FORWARD_DUPLICATES, "In doubt", "V3",                                \
	  "a delivered multicast is forwarded again")                          \
	X(FORWARD_IN_DOUBT, "In doubt", "V3",                                  \
	  "a new node forwards what it cannot know of")                        \
	X(INGRESS_NOT_OLDEST, "In doubt", "V13",                               \
	  "any node is the ingress for messages in doubt")                     \
	X(INGRESS_NO_REFUSAL, "Change of ingress", "V13",                      \
	  "a node without members confirms requests")                          \
	X(INGRESS_CHANGES_EARLY, "Change of ingress", "V13",                   \
	  "the origin does not wait for the refusal")                          \
	X(INGRESS_BEFORE_INSTALL, "Ingress", "V3",                             \
	  "a node forwards before it has installed the view")                  \
	X(FORWARDED_DISCARDED, "No causes", "V13",                             \
	  "a client's multicast is discarded with its ingress")                \
	X(CLIENT_NOT_AWAITED, "Known client", "identity",                      \
	  "a multicast precedes its client's log entry")                       \
	X(UNKNOWN_CLIENT_VOID, "Known client", "V8",                           \
	  "the multicast of an unknown client is void")                        \
	X(UNKNOWN_CLIENT_STAYS, "Known client", "departure",                   \
	  "an unknown client never departs")                                   \
	X(DEPARTURE_DROPPED, "Known client", "departure",                      \
	  "a lack of memory drops a departure")                                \
	X(CREDIT_ENDS_WITH_ORIGIN, "Credit of clients", "credit",              \
	  "the counts restart with the sender's members")                      \
	X(CREDIT_OUTLASTS_ROLE, "Credit of clients", "credit",                 \
	  "a node counts a multicast that was not charged")                    \
	X(LEAVE_BEFORE_RECEIPT, "Departure", "departure",                      \
	  "a client leaves with multicasts in flight")                         \
	X(DEPARTURE_NO_GRACE, "Departure", "departure",                        \
	  "a departure overtakes messages that are held back")                 \
	X(LEAVE_BEFORE_REPLIES, "Last replies", "V13",                         \
	  "a member leaves with a reply in flight")                            \
	X(FIXED_REORDER_WINDOW, "Retransmission", "congestion",                \
	  "the reordering window does not adapt to the path")                  \
	X(NO_REORDER_WINDOW, "Retransmission", "retransmits",                  \
	  "a gap is NACKed immediately")                                       \
	X(NO_RETRANSMIT_BACKOFF, "Retransmission", "retransmits",              \
	  "futile retransmissions are not reduced")                            \
	X(PATH_NEVER_EXPIRES, "Expiry", "limits",                              \
	  "a discovered path is never removed")                                \
	X(LATE_HEARTBEAT_COUNTS, "Late heartbeats", "disruption",              \
	  "a heartbeat counts although a later one has arrived")               \
	X(LEASE_WITHOUT_QUORUM, "Lease", "V15",                                \
	  "a node has a lease without the grants of a quorum")                 \
	X(LEASE_IGNORES_RTT, "Lease", "V11",                                   \
	  "the lease is shorter than a round trip")                            \
	X(MONITORS_ALL, "Neighbors", "monitoring",                             \
	  "all nodes get heartbeats in a large epoch")                         \
	X(NO_POLLING, "Polling", "monitoring",                                 \
	  "nodes are not polled in turn")                                      \
	X(STALL_NOT_POLLED, "Polling", "monitoring",                           \
	  "a stalled stream waits for the turn of its node")                   \
	X(ALERT_IGNORED, "Alert", "monitoring",                                \
	  "only its own reasons make a node alert")                            \
	X(LATE_IGNORED, "Late nodes", "monitoring",                            \
	  "all silence counts from the alert")                                 \
	X(SHORT_PROMISE_WAIT, "Promise wait", "V11",                           \
	  "a large epoch has the short wait for promises")                     \
	X(PROXY_NOT_GRANTED, "Lease by proxy", "V15",                          \
	  "grants to the coordinator cover no other node")                     \
	X(PROXY_UNBOUNDED, "Lease by proxy", "V15",                            \
	  "the coordinator passes on more than its own lease")                 \
	X(PROXY_UNCOVERED, "Covered requests", "V15",                          \
	  "a node that was late gets a lease by proxy at once")                \
	X(RENEWAL_ONLY_BY_PROXY, "Renewal by proxy", "monitoring",             \
	  "a node asks only the coordinator")                                  \
	X(NO_URGENT_RENEWAL, "Lease renewal", "disruption",                    \
	  "only periodic heartbeats renew the lease")                          \
	X(SUSPENSION_UNREPORTED, "Suspension", "V15",                          \
	  "members are not told that the lease has ended")                     \
	X(DELIVERY_WITHOUT_LEASE, "Suspension", "V4",                          \
	  "a node delivers after its lease has ended")                         \
	X(LEASE_GRANT_IGNORED, "Binding grants", "V15",                        \
	  "a node votes to exclude a holder before its grant ends")            \
	X(LEASE_GRANT_REMOVED, "Binding grants", "V15",                        \
	  "a grant ends when the holder's address is removed")                 \
	X(WEDGED_GRANTS_NOTHING, "Granting while wedged", "disruption",        \
	  "a wedged node grants no lease")                                     \
	X(OMITTED_STILL_GRANTED, "Granting while wedged", "V11",               \
	  "a node that the proposal omits still gets grants")                  \
	X(NO_GRANT_ON_ENTRY, "Grants outlast epochs", "V15",                   \
	  "a node enters an epoch without any grants")                         \
	X(LEASE_UNLIMITED, "Longest grant", "V15",                             \
	  "long round trips stretch a lease without a limit")                  \
	X(RESTART_TRUSTS_RTT, "Longest grant", "V15",                          \
	  "a restarted node waits only for what it would grant now")           \
	X(RESTART_FREES_VOTE, "Grants bind formations", "V15",                 \
	  "a node that has just started votes for a formation")                \
	X(SHORT_GRANT_VOID, "Longest grant", "V11",                            \
	  "a grant that ends before a released request is ignored")            \
	X(GRANT_UNLIMITED, "Longest grant", "V15",                             \
	  "a grant outlasts the wait after a restart")                         \
	X(REJOIN_FREES_VOTE, "Grants bind formations", "V15",                  \
	  "a new incarnation forgets the grants of the last")                  \
	X(WEDGED_IS_RELEASE, "Release", "V15",                                 \
	  "a grant ends when its holder is wedged")                            \
	X(RELEASE_IGNORED, "Release", "disruption",                            \
	  "a release does not end a grant")                                    \
	X(NO_QUORUM_NO_RELEASE, "Release", "disruption",                       \
	  "a node that receives nothing keeps requesting a lease")             \
	X(KEY_STEP_UNANNOUNCED, "Consultation", "keys",                        \
	  "heartbeats do not announce a step")                                 \
	X(KEY_REPORT_STALE, "Consultation", "keys",                            \
	  "a step is decided on earlier heartbeats")                           \
	X(KEY_USE_UNCHECKED, "Use of a key", "keys",                           \
	  "a node uses a key that another lacks")                              \
	X(KEY_DEL_UNCHECKED, "Deletion of a key", "keys",                      \
	  "a node deletes a key that another uses")                            \
	X(KEY_PROOF_KEPT, "Revoked proofs", "keys",                            \
	  "a proof outlasts the deletion of its key")                          \
	X(KEY_PROOF_NOT_RENEWED, "Revoked proofs", "keys",                     \
	  "a new key does not prompt a challenge")                             \
	X(PLAIN_WITH_BEARER, "Keyed or plain", "secure",                       \
	  "a node with a bearer becomes plain")                                \
	X(SECURE_JOIN_UNCHECKED, "Secure sockets", "secure",                   \
	  "a socket that has waited for a view joins on a plain node")         \
	X(SECURE_KEY_DROPPED, "Secure sockets", "secure",                      \
	  "a node with a secure socket becomes plain")                         \
	X(FORMATION_KEEPS_QUORUM, "Formation", "V11",                          \
	  "a node that accepts a formation keeps its old quorum")              \
	X(SILENT_REJOIN, "No silent gap", "gap",                               \
	  "a socket rejoins although it has not asked to")                     \
	X(FORMATION_UNDECIDABLE, "Formation", "V11",                           \
	  "a formation is adopted by too few nodes to decide it")              \
	X(FORMATION_NOT_REFUSED, "Formation", "V11",                           \
	  "a node stays included in a formation that it must not enter")       \
	X(OLD_SNAPSHOT_AWAITED, "Flush before vote", "V11",                    \
	  "a newcomer keeps fetching the snapshot of an ended epoch")          \
	X(FETCH_WITHOUT_WINDOW, "Fetch window", "congestion",                  \
	  "a survivor requests all missing items at once")                     \
	X(FETCH_IGNORES_DISTANCE, "Fetch window", "progress",                  \
	  "the window starts at its minimum on a long path too")               \
	X(FETCH_TRUSTS_OLD_MINIMUM, "Fetch window", "congestion",              \
	  "a delay that has jumped counts as a queue")                         \
	X(FETCH_IGNORES_QUEUE, "Fetch window", "congestion",                   \
	  "the window grows while a queue builds up")                          \
	X(FETCH_IGNORES_LOSS, "Fetch window", "retransmits",                   \
	  "the window grows while repairs are lost")                           \
	X(FETCH_WITHOUT_PROBE, "Fetch window", "congestion",                   \
	  "the last repair of a window is not requested again")                \
	X(PROMISE_FORGOTTEN, "Kept promises", "V10",                           \
	  "a suspended node forgets its promise")

enum gpe_mutant_nr {
	GPE_MUTANT_NONE,
#define GPE_X(name, rule, property, defect) GPE_MUTANT_##name,
	GPE_MUTANT_LIST(GPE_X)
#undef GPE_X
	GPE_MUTANT_N
};

/* clang-format on */

/* With GPE_MUTANTS all mutants are compiled in, and gpe_mutant selects one. */
#ifdef GPE_MUTANTS
/* The code of the mutants is inserted without regard to the indentation around it. */
#pragma GCC diagnostic ignored "-Wmisleading-indentation"
extern int gpe_mutant;
#define GPE_BROKEN(nr) (gpe_mutant == (nr))
#else
#define GPE_BROKEN(nr) 0
#endif

#endif /* SIM_MUTANTS_H */
