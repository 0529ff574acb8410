# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash
# Completes the words of gsockctl in bash. Nouns, verbs and settings are read
# from its help; groups, nodes and addresses are those that there are now.

# The words that may follow those that are given.
_gsockctl_words() {
	local last=${*: -1}
	case "$*" in
	'' | help)
		gsockctl help | awk '/^  gsockctl/ { print $2 }'
		;;
	cat | 'group show' | 'group set' | 'member show')
		gsockctl group show | awk 'NR > 1 { print $4 }'
		;;
	why)
		{
			gsockctl node show | awk '/^  [0-9]/ { print $2; print $3 }'
			gsockctl peer show |
				awk '/^[^ ]/ && $3 ~ /^[0-9]+$/ { print $3; print $4 }'
		} | grep -vx -- -
		;;
	'peer del' | 'bearer del')
		gsockctl "$1" show | awk 'NR > 1 && /^[^ ]/ { print $1 }'
		;;
	'bearer add')
		ip -o addr show scope global | awk '{ sub("/.*", "", $4); print $4 }'
		;;
	*\ *)
		# The choices of a word, as on|off; else the words that take a value.
		gsockctl "$1" "$2" help | sed '/^$/q' | sed 's/[][]/\n/g' |
			awk -v last="$last" '
				$1 == last { n = split($2, w, "|") }
				/^[a-z-]+ [A-Zpo]/ { all = all "\n" $1 }
				END {
					for (i = 1; n > 1 && i <= n; i++)
						print w[i]
					if (n < 1)
						print all
				}'
		;;
	*)
		gsockctl help | awk -v noun="$1" '
			/^  gsockctl/ && $2 == noun && $3 ~ /^[a-z]+$/ {
				print $3
			}'
		;;
	esac
}

_gsockctl() {
	local line=${COMP_LINE:0:COMP_POINT} word w
	local -a words=() all=()
	word=${line##* }
	read -ra all <<<"${line%"$word"}"
	for w in "${all[@]:1}"; do
		[[ $w == -* ]] || words+=("$w")
	done
	if [[ $word == -* ]]; then
		case ${words[0]-} in
		'') w='--batch --version --watch' ;;
		status) w=--watch ;;
		counters) w=--all ;;
		cat) w='--keep --order' ;;
		*) w= ;;
		esac
		w+=' --details --help --json'
	else
		w=$(_gsockctl_words "${words[@]}" 2>/dev/null)
	fi
	# Names of groups come from other users, also on other hosts. "compgen -W" would
	# run what they contain, and so would bash if they were put into the line as they
	# are.
	COMPREPLY=()
	while read -r w; do
		[[ -z $w || $w != "$word"* ]] || COMPREPLY+=("$(printf %q "$w")")
	done < <(tr ' ' '\n' <<<"$w" | sort -u)
	# To bash a colon ends a word, so what is before it is there already.
	[[ $word != *:* || $COMP_WORDBREAKS != *:* ]] ||
		COMPREPLY=("${COMPREPLY[@]#"${word%"${word##*:}"}"}")
}

complete -F _gsockctl gsockctl
