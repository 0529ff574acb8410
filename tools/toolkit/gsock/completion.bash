# SPDX-License-Identifier: GPL-2.0
# Bash completion for gsock(1). The program lists its own nouns, verbs and options.
_gsock() {
	local cur=${COMP_WORDS[COMP_CWORD]} words word
	local before=()

	for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
		# Bash splits --mode=0660 into three words.
		[ "$word" = = ] || before+=("$word")
		[ "$word" = -- ] || continue
		[ "${COMP_WORDS[COMP_CWORD - 1]}" != -- ] ||
			mapfile -t COMPREPLY < <(compgen -c -- "$cur")
		return
	done
	words=$("$1" --complete "${before[@]}" 2>/dev/null)
	[[ $cur = -* ]] || words=$(grep -v '^-' <<<"$words")
	mapfile -t COMPREPLY < <(compgen -W "$words" -- "$cur")
}
complete -o default -F _gsock gsock
