# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2154
# Runs the recipes of the administrator's guide and of troubleshooting.rst on the hosts of hosts.sh.

guide=/root/admin-guide.rst
troubleshooting=/root/troubleshooting.rst
prompt='^([][a-z0-9-]+)# (.*)'
# The ids of the keys in the guide, and those of this run.
declare -A key_id=()

# recipe TITLE: print the lines of that section that are commands, or their output.
recipe() {
	awk -v title="$1" '
		FNR == 1 { inside = 0 }
		/^(===+|---+)$/ { inside = previous == title }
		{ previous = $0 }
		!NF { block = 0 }
		/^ +[^ ]+# / { block = 1 }
		inside && block { sub(/^ +/, ""); print }' $guide $troubleshooting
}

# prints HOST COMMAND SHOWN...: the output has the lines SHOWN, in which ... is any text.
prints() {
	local out status line id='[0-9a-f]{8}' shown
	out=$(on "$1" sh -c "$2" 2>&1 </dev/null)
	status=$?
	echo "${names[$1]}# $2"$'\n'"$out"
	[[ $status = 0 || ${3-} = 'no quorum'* || ${3-} = degraded* ]] || return
	for line in "${@:3}"; do
		if [[ $line =~ $id ]] && shown=${BASH_REMATCH[0]} && [[ $out =~ $id ]]; then
			key_id[$shown]=${BASH_REMATCH[0]}
			line=${line//$shown/${key_id[$shown]}}
		fi
		line=${line//.../*}
		[[ $out == *${line// /*( )}* ]] || return
	done
}

# after_command COMMAND: a hook that runs after a command on each host.
after_command() { :; }

# step HOSTS COMMAND SHOWN...
step() {
	local command=$2 i ran=1
	for i in "${!key_id[@]}"; do command=${command//$i/${key_id[$i]}}; done
	[ "$1" != host ] || { sh -c "$command"; return; }
	for i in "${!names[@]}"; do
		# shellcheck disable=SC2053 # The prompt is a pattern.
		[[ ($1 = all || ${names[i]} == $1) && -n ${pid[host$i]-} ]] || continue
		ran=0
		case $command in
		apt\ *) ;;
		reboot) on "$i" systemctl halt && power_off "$i" && power_on "$i" && on "$i" systemctl boot ;;
		*\ status*) wait_for 60 prints "$i" "$command" "${@:3}" || prints "$i" "$command" "${@:3}" ;;
		*) prints "$i" "$command" "${@:3}" ;;
		esac || return
		after_command "$command" || return
	done
	return $ran
}

# follow TITLE [SCRIPT]: run a recipe, optionally edited by that script of sed.
follow() {
	local line next=()
	shopt -s extglob
	recipe "$1" | sed "${2-}" >"$dir/recipe"
	while read -r line <&3; do
		if [[ $line =~ $prompt ]]; then
			set -- "${BASH_REMATCH[@]:1}"
			((${#next[@]} == 0)) || step "${next[@]}" || return
			next=("$@")
		else
			next+=("$line")
		fi
	done 3<"$dir/recipe"
	((${#next[@]})) && step "${next[@]}"
}

# ---- the client ----

write_forever() {
	local n=0
	while read -rt 1 _ <>/tmp/sleep.fifo || ((++n)); do
		/bin/nsenter "-n/run/netns/n$((1 + n % 2))" gsock kv put conf -t 3 /$n x &&
			echo "/$n x" >>"$dir/confirmed"
	done
}
start_client() {
	: >"$dir/confirmed"
	write_forever >/dev/null 2>&1 &
	pid[client]=$!
}
more_writes() { [ "$(wc -l <"$dir/confirmed")" -gt "$1" ]; }
# intact N: the store takes writes, and host N reads all that were confirmed.
intact() {
	wait_for 60 more_writes $(($(wc -l <"$dir/confirmed") + 1)) || return
	sort "$dir/confirmed" >"$dir/expected"
	on "$1" gsock kv list conf >"$dir/listed" &&
		! sort "$dir/listed" | comm -13 - "$dir/expected" | grep .
}
works() { follow "$@" && intact 1; }

# new_host N NAME: a machine with the packages. All hosts learn its name.
declare -A records=()
new_host() {
	local i
	names[$1]=$2
	records[$2]="$2=10.0.0.$1 $2-b=10.0.1.$1"
	install_host "$1" && power_on "$1" || return
	for i in "${!names[@]}"; do
		# shellcheck disable=SC2068 # Each record has two words.
		[ -z "${pid[host$i]-}" ] || dns "$i" ${records[@]}
	done
}
