#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# run.sh [DIRECTORY]: verify the Promela models with spin, then disable one rule
# at a time and expect the named property to fail. Prints TAP and a summary.
# DIRECTORY receives the logs, and a counterexample trail for each failure.
# MODEL_ONLY=word runs only the cases whose line contains the word.
set -u
here=$(realpath "$(dirname "$0")")
# shellcheck source=selftests/lib/tap.sh
. "$here/../lib/tap.sh"
work=$(realpath -m "${1:-build/model}")
only=${MODEL_ONLY:-}
memory=3800	# MB for a case; two run at a time
seconds=600	# CPU time limit for a case

# kind | model | options | property that has to fail
#   all	    exhaustive search finds no error, and reaches every line of the model
#   part    the same, but the options leave parts of the model unused
#   live	    the liveness property holds under weak fairness
#   large   bitstate search of a larger model finds no error
#   unfair  liveness must fail without fairness, or the property is vacuous
#   see	    the given situation is reachable
#   not	    with a rule disabled, the property fails
cases() {
	cat <<'END'
all | viewchange | K=2 |
all | viewchange | K=1 S=2 CAUSAL |
all | viewchange | K=1 S=2 CAUSAL VOTES_2=3 |
all | viewchange | K=1 SAFE |
all | viewchange | K=1 STABLE |
all | viewchange | K=1 NEWCOMER |
all | quorum | B=3 RESTARTS=2 |
all | quorum | B=3 RESTARTS=2 FIRST=3 |
all | quorum | B=3 RESTARTS=2 FIRST=0 |
all | quorum | B=3 RESTARTS=2 VOTES_2=0 |
all | quorum | B=3 RESTARTS=2 VOTES_2=2 |
all | lease | |
live | viewchange | LIVE K=1 CRASHES=1 B=2 |
see | viewchange | K=1 SEE_REPAIRED |
see | viewchange | K=1 SEE_ADOPTED |
see | viewchange | K=1 SEE_LAST |
see | viewchange | K=1 SEE_ALONE |
see | viewchange | K=1 SEE_OUT |
see | viewchange | K=1 S=2 CAUSAL VOTES_2=3 SEE_VOID |
see | viewchange | K=1 SAFE SEE_SAFE |
see | viewchange | K=1 STABLE SEE_STABLE |
see | viewchange | K=1 NEWCOMER SEE_NEWCOMER |
see | quorum | B=3 SEE_NEWCOMER |
see | quorum | B=3 SEE_MIXED |
see | quorum | B=3 RESTARTS=3 SEE_TOTAL |
see | quorum | B=3 SEE_FORMED_SUCC |
see | quorum | B=3 SEE_TWICE |
see | quorum | B=3 SEE_REFORMED |
see | quorum | B=3 SEE_FORMED_LATE |
see | quorum | B=3 VOTES_2=0 SEE_TIE |
see | lease | SEE_OMITTED_LATER |
unfair | viewchange | LIVE K=1 CRASHES=1 B=2 | eventually_decided
not | viewchange | K=1 NO_WEDGE | NOT_BEYOND
not | viewchange | K=1 NO_EPOCH_CLOSED | V2
not | viewchange | K=1 NO_REPORT_ALL | NOT_BEYOND
not | viewchange | K=1 NO_REPORT_ACCEPTED | AGREEMENT
not | viewchange | K=1 NO_CUT_LONGEST_PREFIX | NOT_BEYOND
not | viewchange | K=1 S=2 CAUSAL VOTES_2=3 NO_VOID_WITHOUT_CAUSE | V6
not | viewchange | K=1 STABLE NO_STABLE_IS_ALL | V2
not | viewchange | K=1 SAFE NO_SAFE_WHEN_STABLE | V8
not | viewchange | K=1 NO_PROMISE_HIGHER | AGREEMENT
not | viewchange | K=1 NO_TAKE_HIGHEST_ACCEPTED | AGREEMENT
not | viewchange | K=1 B=3 NO_TAKE_THE_HIGHEST | AGREEMENT
not | viewchange | K=1 NO_TAKEN_UNCHANGED | AGREEMENT
not | viewchange | K=1 NO_QUORUM_CLOSING | AGREEMENT
not | viewchange | K=1 NO_FLUSH_BEFORE_VOTE | MAY_COMPLETE
not | viewchange | K=1 NO_READY_NAMES_BALLOT | MAY_COMPLETE
not | viewchange | K=1 NEWCOMER NO_DIRECTORY_OF_CUT | V2
not | viewchange | K=1 NO_OLD_OR_OUT | NOT_BEYOND
not | viewchange | K=1 NO_NEW_INCARNATION | AGREEMENT
not | viewchange | LIVE K=1 CRASHES=1 B=2 NO_ACCEPT_BY_ANY | eventually_decided
not | viewchange | LIVE K=1 CRASHES=1 B=2 NO_INSTALL_REPLIES | eventually_decided
not | viewchange | LIVE K=1 CRASHES=1 B=2 NO_NEXT_BALLOT | eventually_decided
not | quorum | B=3 NO_QUORUM_CLOSING | V10
not | quorum | B=3 VOTES_2=0 NO_TIE_LOWEST_RANK | AGREEMENT
not | quorum | B=3 FIRST=3 NO_VOTES_OF_RECORD | V10
not | quorum | B=3 VOTES_2=0 NO_FORMATION_MAJORITY | V10
not | quorum | B=3 VOTES_2=0 NO_FORMATION_LEAVES_OLD | V10
not | quorum | B=3 VOTES_2=0 NO_LEFT_STAYS_OUT | V10
not | quorum | B=3 NO_NEW_INCARNATION | AGREEMENT
not | quorum | B=3 NO_TAKE_HIGHEST_ACCEPTED | AGREEMENT
not | quorum | B=3 VOTES_2=2 NO_HALF_ONLY_OF_TWO | V10
not | quorum | B=3 VOTES_2=0 NO_ACCEPTED_BINDS | V10
not | lease | NO_GRANT_BINDS | V15
not | lease | NO_VOTER_STOPS | V15
not | lease | NO_SAME_EPOCH | V15
not | lease | NO_ENTRY_GRANT | V15
not | lease | NO_START_GRANT | V15
not | lease | NO_REJOIN_KEEPS | V15
not | lease | NO_RELEASE_DROPS | V15
not | lease | NO_RELEASE_VOIDS | V15
not | lease | NO_RELEASE_IN_ORDER | V15
not | lease | NO_RELEASE_SAME_EPOCH | V15
part | record | CHANGES=2 |
part | record | FORMATIONS=2 |
part | record | FORMATIONS=0 MIN_VOTES=0 MAX_VOTES=2 |
part | record | N=2 MIN_VOTES=0 MAX_VOTES=2 CHANGES=2 |
part | record | VOLATILE=7 CHANGES=2 |
part | record | VOLATILE=7 MAX_VOTES=2 |
part | record | VOLATILE=7 SLOW_FORMATION FORMATIONS=2 |
part | record | VOLATILE=4 SLOW_FORMATION |
part | record | VOLATILE=6 SLOW_FORMATION |
part | record | VOLATILE=15 SLOW_FORMATION N=4 FIRST=7 |
part | record | VOLATILE=4 FIRST=7 FILES=2 |
part | record | DISCOVERY=2 |
part | record | DISCOVERY=2 CHANGES=0 FORMATIONS=2 SLOW_FORMATION |
part | record | DISCOVERY=2 CHANGES=0 FORMATIONS=2 LOCKS |
part | record | DISCOVERY=3 CHANGES=0 FORMATIONS=2 SLOW_FORMATION VOLATILE=7 |
part | record | LOCKS FIRST=3 |
part | record | LOCKS FIRST=7 MIN_VOTES=0 |
part | record | LOCKS VOLATILE=7 |
part | record | LOCKS N=2 OPENING |
part | record | LOCKS VOLATILE=2 FIRST=3 MIN_VOTES=0 SAME_VOTERS NO_CURRENT_FILES |
part | record | FORCE FIRST=7 NO_NEEDED_FORCE |
part | record | FORCE LOCKS N=2 |
part | record | FORCE MIN_VOTES=0 |
part | record | FORCE CHANGES=2 FIRST=7 |
part | record | FORCE VOLATILE=7 FIRST=7 NO_NEEDED_FORCE |
part | record | DETECT |
see | record | SEE_RESUMED |
see | record | SEE_UNDONE |
see | record | DISCOVERY=2 CHANGES=0 FORMATIONS=2 SEE_SECOND_ID |
not | record | NO_JOINT | V10
not | record | NO_BOTH_QUORUMS | V10
not | record | NO_BOTH_MAJORITIES | V10
not | record | NO_COMMIT | V10
not | record | FIRST=7 CHANGES=2 FORMATIONS=2 NO_STORED_EPOCH | V10
not | record | N=2 MAX_VOTES=2 NO_HALF_ONLY_OF_TWO | V10
not | record | NO_STRICT_MAJORITY | V10
not | record | NO_NEWEST_RECORD | V10
not | record | CHANGES=2 NO_RENEWAL | V10
not | record | FORMATIONS=2 NO_EPOCH_FLOOR | V10
not | record | VOLATILE=7 NO_BLANK_HAS_NO_VOTE | V10
not | record | VOLATILE=4 FIRST=7 FILES=2 NO_ALL_LISTED | V10
not | record | VOLATILE=7 NO_ALL_PEERS | V10
not | record | VOLATILE=7 NO_CURRENT_FILES | V10
not | record | VOLATILE=7 SLOW_FORMATION NO_VOTE_LAPSES | V10
not | record | VOLATILE=7 SLOW_FORMATION FORMATIONS=2 NO_ENTRY_LAPSES | V10
not | record | DISCOVERY=2 CHANGES=0 NO_PROVISIONAL | V10
not | record | DISCOVERY=2 CHANGES=0 N=4 | V10
not | record | DISCOVERY=2 CHANGES=0 VOLATILE=7 | V10
not | record | FORCE MIN_VOTES=0 NO_FORCE_OUTVOTED | V10
not | record | FORCE MIN_VOTES=0 NO_FORCE_UNSTORED | V10
not | record | FORCE NO_NEEDED_FORCE NO_GENERATION | V10
not | record | FORCE FIRST=7 NO_NEEDED_FORCE NO_FORCE_PROVISIONAL | V10
not | record | FORCE FIRST=7 NO_NEEDED_FORCE NO_TRUE_FORCE | V10
not | record | LOCKS FIRST=3 NO_ADMIT_OLD | ONE_HOLDER
not | record | LOCKS FIRST=3 NO_FORM_OLD | ONE_HOLDER
not | record | LOCKS FIRST=3 NO_COMPLETE | ONE_HOLDER
not | record | LOCKS FIRST=3 NO_FLAG_REMOVAL | ONE_HOLDER
not | record | LOCKS FIRST=3 NO_FLAG_AWAITED | ONE_HOLDER
not | record | LOCKS FIRST=3 NO_FLAG_IN_VIEW | ONE_HOLDER
not | record | LOCKS FIRST=7 MIN_VOTES=0 NO_FLAG_COMMITTED | ONE_HOLDER
not | record | LOCKS N=2 OPENING NO_FLAG_OPEN | ONE_HOLDER
not | record | LOCKS N=2 FORCE NO_FLAG_FORCE | ONE_HOLDER
not | record | LOCKS N=2 FORCE NO_NEEDED_FORCE | ONE_HOLDER
not | record | LOCKS VOLATILE=2 FIRST=3 MIN_VOTES=0 SAME_VOTERS NO_CURRENT_FILES NO_FLAG_BLANK | ONE_HOLDER
not | record | DETECT NO_SHORTER_LEASE | V15
not | record | DETECT NO_LEASE_CAP | V15
not | record | DETECT NO_LONGER_WAIT | V15
not | record | DETECT NO_LONGER_GRANT | V15
all | proxy | |
see | proxy | SEE_PROXY_OUTLASTS |
not | proxy | NO_PROXY_BINDS | V15
not | proxy | NO_PROXY_VOTER_STOPS | V15
not | proxy | NO_PROXY_BOUNDED | V15
not | proxy | NO_PROXY_COVERED | V15
not | proxy | NO_PROXY_OWN_GRANT | V15
not | proxy | NO_PROXY_CONFIRMED | V15
not | proxy | NO_RELEASE_SUSPENDS | V15
all | flush | |
all | flush | SAFE |
see | flush | SEE_VOID |
not | flush | NO_ALL_FLUSHED | V5
not | flush | NO_SUBTREE | V5
not | flush | NO_OWN_STABLE | V5
not | flush | NO_RECORDS_FIRST | V2
not | flush | NO_MARKER_STABLE | V2
not | flush | NO_OPEN | V2
not | flush | NO_LOST_MARKER | V5
not | flush | NO_ALL_FINISHED | V2
not | flush | NO_BELOW_FLOOR | V2
not | flush | SAFE NO_APPLIED | V8
all | order | |
all | order | TREE |
all | order | FIFO |
see | order | SEE_SHARED |
not | order | ONLY_V8 NO_APPLIED | V8
not | order | ONLY_V8 NO_ALL_NODES | V8
not | order | ONLY_V8 TREE NO_SUBTREE | V8
not | order | NO_PREFIX | V7
not | order | FIFO NO_EARLIER | V7
all | credit | |
all | credit | R=2 K=1 MOVES=1 |
all | credit | STALLED |
see | credit | K=1 MOVES=0 SEE_BOTH_LARGE |
not | credit | NO_BUDGET | BOUND
not | credit | NO_RECALL NO_ONE_MESSAGE | PROGRESS
not | credit | NO_SERIAL | BOUND
not | credit | NO_IN_FLIGHT | BOUND
not | credit | NO_DEPARTED | BOUND
not | credit | STALLED NO_ONE_MESSAGE | PROGRESS
not | credit | NO_CEILING | BOUND
all | commit | |
all | commit | TWO_PHASE WIPE |
all | commit | WIPE |
see | commit | TWO_PHASE SEE_BLOCKED |
not | commit | TWO_PHASE NO_FIXED_COORDINATOR | AGREEMENT
not | commit | TWO_PHASE NO_PRESUMED_ABORT | TERMINATION
not | commit | NO_ALL_ACKS | AGREEMENT
not | commit | NO_LOSS_ABORTS | AGREEMENT
not | commit | NO_SUCCESSOR FAULTS=1 | NONBLOCKING
not | commit | NO_ONLY_INTACT | AGREEMENT
not | commit | NO_ALL_DISKS | AGREEMENT
not | commit | NO_RECOVERY FAULTS=3 | TERMINATION
not | commit | NO_INTACT_PRECOMMIT | AGREEMENT
not | commit | WIPE NO_ORIGINAL_DISK | AGREEMENT
all | election | |
all | election | DISKS=4 VOTERS=3 TERMS=2 CHANGES=2 |
all | election | SOUND DISKS=4 WRITES=0 CHANGES=2 |
all | election | SOUND TERMS=4 CHANGES=0 |
see | election | SEE_COMBINED |
see | election | DISKS=4 VOTERS=3 TERMS=2 WRITES=0 CHANGES=2 SEE_REPLACED |
not | election | NO_NAMED_CANDIDATE ONLY_ONE_SEQUENCER | ONE_SEQUENCER
not | election | NO_OWN_VOTE ONLY_ONE_SEQUENCER | ONE_SEQUENCER
not | election | NO_COMPARISON ONLY_NO_LOSS | NO_LOSS
not | election | NO_REFUSAL ONLY_NO_LOSS | NO_LOSS
not | election | SOUND TERMS=4 CHANGES=0 NO_ACK_IN_TERM ONLY_NO_LOSS | NO_LOSS
not | election | SOUND DISKS=4 WRITES=0 CHANGES=2 NO_DURABLE_FIRST_ENTRY ONLY_NO_LOSS | NO_LOSS
not | election | SOUND DISKS=4 VOTERS=3 TERMS=2 CHANGES=2 NO_DURABLE_CHANGE ONLY_NO_LOSS | NO_LOSS
not | election | SOUND DISKS=4 VOTERS=3 TERMS=2 NO_SINGLE_CHANGE ONLY_NO_LOSS | NO_LOSS
not | election | NO_SYNCED_STAMP ONLY_NO_LOSS | NO_LOSS
not | election | NO_ENTRY_IN_STAMP ONLY_NO_LOSS | NO_LOSS
not | election | NO_VOTE_IN_STAMP ONLY_NO_LOSS | NO_LOSS
not | election | NO_NEW_DISK_ID ONLY_NO_LOSS | NO_LOSS
not | election | ROLLBACK ONLY_NO_LOSS | NO_LOSS
all | election | FOUNDING |
not | election | FOUNDING NO_ALL_SUPPORT | ONE_STORE
all | register | |
all | register | RIVAL |
see | register | SEE_FAST_READ |
not | register | NO_WRITE_BACK | ATOMIC
not | register | NO_STABLE_IS_QUORUM | ATOMIC
not | register | RIVAL NO_ONE_VOTE | ONE_SUCCESSOR
not | register | NO_REFUSAL | ATOMIC
not | register | NO_BOTH_QUORUMS | ATOMIC
not | register | NO_RESTART | ATOMIC
not | register | NO_COPY_MAJORITY | ATOMIC
not | register | NO_INSTALL_MAJORITY | ATOMIC
all | square | |
not | square | NO_BOTH_WAYS | CURRENT
not | square | NO_SAME_VIEW | CURRENT
not | square | NO_LEASE | CURRENT
not | square | NO_FIRST_WINS | CURRENT
not | square | NO_OLD_OWNER | CURRENT
not | square | NO_FREEZE | CURRENT
not | square | NO_SAME_TABLE | CURRENT
not | square | NO_COLUMN | CURRENT
large | viewchange | K=2 B=3 |
large | viewchange | K=2 S=2 N=4 |
large | quorum | B=4 RESTARTS=2 |
large | quorum | B=3 RESTARTS=2 N=4 |
END
}

# Succeed if the search reached every line, except the ends of processes.
all_reached() {
	! awk '/^unreached in/ { on = 1; next } /^$/ { on = 0 }
		on && /state [0-9]+/ && !/-end-/ { print; bad = 1 }
		END { exit !bad }' "$1"
}

complete() {
	grep -q 'errors: 0' "$1" &&
		! grep -qE 'max search depth too small|out of memory|not completed' "$1"
}

# verdict KIND WANTED LOG
verdict() {
	case $1 in
	all) complete "$3" && all_reached "$3" ;;
	part | live) complete "$3" ;;
	large) grep -q 'errors: 0' "$3" && ! grep -q 'depth too small' "$3" ;;
	see) grep -qE 'assertion violated \(*SEEN\|' "$3" ;;
	unfair) grep -q 'acceptance cycle' "$3" ;;
	not)
		if [ "$2" = eventually_decided ]; then
			grep -q 'acceptance cycle' "$3"
		else
			grep -qE "assertion violated \(*$2\|" "$3"
		fi
		;;
	esac
}

# one NUMBER KIND MODEL OPTIONS WANTED: run a case; NUMBER/line appears when it has ended.
one() {
	local kind=$2 wanted=$5 dir=$work/$1 start=$SECONDS states
	local options=() compile=(-O1) run=(-m20000)
	read -ra options <<<"$4"
	options=("${options[@]/#/-D}")
	case $kind in
	all) compile=(-O2 -DSAFETY -DNOCLAIM) run+=(-w25) ;;
	part) compile+=(-DSAFETY -DNOCLAIM) run+=(-w24) ;;
	live) compile=(-O2) run+=(-a -f -w22) ;;
	unfair) run+=(-a -w20) ;;
	large) compile=(-O2 -DSAFETY -DNOCLAIM -DBITSTATE) run+=(-w30 -k2 -Q1) ;;
	*)
		run+=(-w20)
		if [[ $4 == *LIVE* ]]; then
			run+=(-a -f)
		else
			compile+=(-DSAFETY -DNOCLAIM)
		fi
		;;
	esac
	mkdir -p "$dir"
	if (cd "$dir" && spin -a "${options[@]}" "$here/$3.pml" &&
		gcc -w "${compile[@]}" -DMEMLIM=$memory -o pan pan.c) \
		>"$dir/build" 2>&1; then
		(cd "$dir" && ulimit -t $seconds && ./pan "${run[@]}" >log 2>&1)
	else
		cp "$dir/build" "$dir/log"
	fi
	states=$(awk '/states, stored/ { print $1; exit }' "$dir/log")
	printf '%s|%s|%s: %s%s (%s states, %d s)\n' "$kind" "$wanted" \
		"$3" "$4" "${wanted:+ -> $wanted}" "${states:-no}" \
		$((SECONDS - start)) >"$dir/result"
	if ! verdict "$kind" "$wanted" "$dir/log"; then
		(cd "$dir" && [ -e "$3.pml.trail" ] &&
			spin -t -T "${options[@]}" -k "$3.pml.trail" \
				"$here/$3.pml" >trail 2>&1)
	fi
	rm -f "$dir"/pan "$dir"/pan.?
	mv "$dir/result" "$dir/line"
}

explain() {
	grep -hE 'violated|cycle|rror|too small|memory|unreached|state [0-9]+,' \
		"$work/$shown/log" | cut -c1-200 | head -n 10
}

# Print and count the finished results, in order.
show() {
	local kind wanted title
	while [ -s "$work/$shown/line" ]; do
		IFS='|' read -r kind wanted title <"$work/$shown/line"
		if check "$kind: $title" verdict "$kind" "$wanted" "$work/$shown/log"; then
			case $kind in
			not) refuted=$((refuted + 1)) ;;
			*) checked=$((checked + 1)) ;;
			esac
		fi
		shown=$((shown + 1))
	done
}

rm -rf "$work"
mkdir -p "$work"
# shellcheck disable=SC2046
trap 'kill $(jobs -p) 2>/dev/null; rm -rf "$tmp"' EXIT
n=0 shown=1 running=0 checked=0 refuted=0
while IFS='|' read -r kind model options wanted; do
	[ -n "$only" ] && [[ "$kind $model $options" != *"$only"* ]] && continue
	n=$((n + 1))
	if [ $running = 2 ]; then
		wait -n
		running=$((running - 1))
		show
	fi
	options=${options# }
	one $n "${kind// /}" "${model// /}" "${options% }" "${wanted// /}" \
		</dev/null &
	running=$((running + 1))
done < <(cases)
wait
show
if [ "$n" = 0 ]; then
	echo "model: no case has '$only' in it" >&2
	exit 2
fi
[ $shown -gt "$n" ] || check "case $shown has ended" false
echo "model: $checked checked, $refuted mutants refuted, $fails failed"
finish
