#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# Gives the same histories of the simulator to two judges that share no code,
# one in C and one in Python. Both must find nothing in good histories. Of each
# mutant (selftests/sim/gpe_fault.h, or of those named) both must find a history
# bad, for the property that the simulator found broken.
#
#	agree.sh JUDGE SIM SIM-FAULTS [MUTANT...]	from the top
#
# GOOD=n: how many good histories; FIRST=k: the first seed; SEEDS=n: the
# simulator must find a mutant within so many seeds. Exit status 1: the judges
# do not agree, 2: a judge could not read a history.
set -u
judge=$1 sim=$2 faults=$3
shift 3
good=${GOOD:-1000} first=${FIRST:-1} seeds=${SEEDS:-3000}
second=selftests/judge-py/judge.py
# Larger histories are left out: one in a hundred, for which Python would take
# minutes.
most=12M
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

# unseen MUTANT: prints why no history can show this fault; fails if one can.
unseen() {
	case $1 in
	NO_DOUBT) echo 'a history does not say when a node acts' ;;
	CREDIT_ANY | GRANT_BUSY | UNREAD_FORGOT)
		echo 'a history does not say what is unread'
		;;
	LAST_UNSAID) echo 'a member that left need not read its last view' ;;
	CREDIT_LEAK | WAKE_LOST)
		echo 'a history does not show that a sender waits' ;;
	LINKS_UNSEEN | NEVER_YIELD | HELLO_ONCE)
		echo 'a history does not say which nodes hear each other'
		;;
	DECISION_MUTE | FLUSH_WAITS | READY_BLIND | JOIN_BLIND | INC_ANY | \
		INC_KEPT | FORM_FRESH | EPOCH_WALL | LEAD_ANY | ACK_DELAYS | \
		FORM_STUCK | SEAT_KEPT | \
		MARK_CREDIT | WAIT_FIXED | STILL_UNSEEN | LEFT_QUORATE | DOUBT_STAYS)
		echo 'a history does not say how long something takes'
		;;
	STATE_BUSY | STATE_ONCE)
		echo 'a history does not say that a member waits for the state'
		;;
	VOTE_EACH) echo 'a history does not say how many votes are expected' ;;
	*) return 1 ;;
	esac
}

# unrecorded MUTANT: prints which part of the engine this fault is in, if histories
# have no lines about that part; else fails.
unrecorded() {
	case $1 in
	CLIENT_CREDIT | CLIENT_PLACE | CLIENT_SEEN) echo clients ;;
	LOSSY_TWICE | LOSSY_ANY) echo 'best-effort messages' ;;
	OWN_ONCE) echo owners ;;
	*) return 1 ;;
	esac
}

# broken FILE: prints the properties that a judge has found broken, in one line.
broken() {
	sed -nE 's/^(.*:[0-9]+: )?(V[0-9]+): .*/\2/p' "$1" | sort -u | xargs
}

# verdicts FILE: gives a history to both judges. $c and $p are what they find
# broken.
verdicts() {
	"$judge" --limit 1 "$1" >"$tmp/c" 2>&1
	[ $? -lt 2 ] || { cat "$tmp/c"; exit 2; }
	python3 "$second" --limit 1 "$1" >"$tmp/p" 2>&1
	[ $? -lt 2 ] || { cat "$tmp/p"; exit 2; }
	c=$(broken "$tmp/c")
	p=$(broken "$tmp/p")
}

# ---- good ones ----

agreed=0 judged=0 large=0

# judge_good SCENE: gives the histories in $tmp/h to both judges, and counts
# those in which both find nothing.
judge_good() {
	local file
	"$judge" --each "$tmp"/h/*.jsonl >"$tmp/c" 2>&1
	# Each process has a file of its own, or their lines could be mixed.
	# shellcheck disable=SC2016 # The inner shell has the arguments.
	printf '%s\n' "$tmp"/h/*.jsonl | xargs -P 2 -n 5 \
		sh -c 'python3 "$0" --each "$@" >"$1.said" 2>&1' "$second"
	cat "$tmp"/h/*.said >"$tmp/p"
	for file in "$tmp"/h/*.jsonl; do
		judged=$((judged + 1))
		if grep -q "^judge: $file: .* 0 violations$" "$tmp/c" &&
			grep -q "^judge.py: $file: .* 0 violations$" "$tmp/p"; then
			agreed=$((agreed + 1))
			continue
		fi
		echo "# $1, $(basename "$file" .jsonl): not good for both"
		# Print what both have said, since one of them may have found
		# nothing.
		grep -hF "$file" "$tmp/c" "$tmp/p" |
			sed "s,$tmp/h/,#   ,g" | head -n 6
	done
}

# make_good COUNT [SCENE]: makes and judges so many histories, without the large
# ones.
make_good() {
	local end=$((judged + $1)) seed=$first scene=${2:-} n
	while [ $judged -lt $end ]; do
		n=$((end - judged < 20 ? end - judged : 20))
		"$sim" --seeds "$n" --first "$seed" ${scene:+--scene "$scene"} \
			--no-shrink --history "$tmp/h" >"$tmp/out" ||
			sed 's/^/# /' "$tmp/out"
		seed=$((seed + n))
		find "$tmp/h" -size +"$most" -delete -print >"$tmp/large"
		large=$((large + $(wc -l <"$tmp/large")))
		compgen -G "$tmp/h/*.jsonl" >/dev/null &&
			judge_good "${scene:-no scene}"
		rm -r "$tmp/h"
	done
}

# ---- bad ones ----

# Does the text $1 have the word $2?
has() {
	[[ " $1 " == *" $2 "* ]]
}

# same PROPERTY: both judges find this property broken. If the simulator finds
# that something takes too long (V11), a history shows only what is missing at
# the end: then it is enough that both find the same property broken.
same() {
	local property=$1 each
	has "$c" "$property" && has "$p" "$property" && return
	[[ $property = V11 ]] || return
	for each in $c; do
		has "$p" "$each" && return
	done
	return 1
}

# condemned MUTANT FIRST LAST PROPERTY [SCENE]: takes the histories of these
# seeds in which the simulator finds PROPERTY broken, until both judges find it
# broken in one. Status 0: they do; 1: they do not; 2: one of them finds a
# history bad, and the other does not; 3: there is no such history.
condemned() {
	local name=$1 seed ret=3
	"$faults" --fault "$name" --seeds $(($3 - $2 + 1)) --first "$2" \
		${5:+--scene "$5"} --no-shrink --history "$tmp/h" >"$tmp/out"
	sed -nE "s/^seed ([0-9]+): $4 violated.*/\1/p" "$tmp/out" |
		sort -n >"$tmp/bad"
	[ ! -s "$tmp/bad" ] || ret=1
	while [ $ret = 1 ] && read -r seed; do
		verdicts "$tmp/h/seed-$seed.jsonl"
		if [ "${c:+bad}" != "${p:+bad}" ]; then
			echo "# $name, ${5:+$5, }seed $seed: the judges differ"
			ret=2
		elif same "$4"; then
			ret=0
		fi
	done <"$tmp/bad"
	rm -r "$tmp/h"
	return $ret
}

# judge_bad MUTANT: status 0: both judges find a history of it bad; 3: both find
# nothing, and no history can show it; else 1.
judge_bad() {
	local name=$1 line property scene='' seed last why ret
	c='' p=''
	line=$("$faults" --catch "$name" --seeds "$seeds" | tail -n 1)
	if [[ $line != "ok "* ]]; then
		result "$name" - '' '' "the simulator does not find it: $line"
		return 1
	fi
	line=${line##*: }
	property=${line%%,*} seed=${line##* }
	[[ $line == *", scene "* ]] && scene=${line#*, scene } &&
		scene=${scene%,*}
	if why=$(unrecorded "$name"); then
		result "$name" "$property" '' '' "not seen: a history has no $why"
		return 3
	fi
	why=$(unseen "$name")
	[[ $property == V* ]] ||
		why='a history does not show time and numbers of views'
	# A run with a history has no clients, so the same seed may not show the fault.
	for last in "$seed" $((seed + 40)) $((seed + 200)); do
		condemned "$name" "$seed" "$last" "$property" "$scene"
		ret=$?
		if [ $ret = 1 ] && [ -n "$why" ] && [ "$c" = "$p" ]; then
			result "$name" "$property" "$c" "$p" "not seen: $why"
			return 3
		fi
		case $ret in 0 | 2) break ;; esac
	done
	why=
	[ $ret = 0 ] || why='the judges do not agree'
	result "$name" "$property" "$c" "$p" "$why"
	return $((ret != 0))
}

result() {
	printf '%-16s %-10s %-16s %-16s %s\n' "$1" "$2" "${3:--}" "${4:--}" "$5"
}

start=$SECONDS
if [ "$good" -ge 100 ]; then
	mapfile -t scenes < <("$sim" --scene '?' 2>&1 |
		sed -nE 's/^  ([a-z0-9-]+) .*/\1/p')
	for scene in "${scenes[@]}"; do
		make_good $((good / 100)) "$scene"
	done
fi
make_good $((good - judged))
if [ "$agreed" = "$good" ]; then
	echo "good: $good histories, both judges find nothing"
else
	echo "good: $good histories, both judges find nothing in $agreed"
fi
echo "# $((SECONDS - start)) s, $large larger than $most left out"

start=$SECONDS
if [ $# = 0 ]; then
	# shellcheck disable=SC2046
	set -- $(sed -n 's/^\tX(\([A-Z_]*\),.*/\1/p' selftests/sim/gpe_fault.h)
fi
bad=0 hits=0 blind=0
result MUTANT SIMULATOR 'C SAYS' 'PYTHON SAYS' ''
for name in "$@"; do
	judge_bad "$name"
	case $? in
	0) hits=$((hits + 1)) bad=$((bad + 1)) ;;
	3) blind=$((blind + 1)) ;;
	*) bad=$((bad + 1)) ;;
	esac
done
echo "# $((SECONDS - start)) s, $blind cannot be seen in a history"
echo "bad: $bad mutants, both judges find $hits"
[ "$agreed" = "$good" ] && [ "$hits" = "$bad" ]
