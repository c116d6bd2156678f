# Completion of `cell` for bash. What there is comes from the commands' own tables, and
# from the node: `cell --complete WORD...` prints a candidate a line, with a tab and what
# it is behind it, or :files, or :folders.

_cell() {
	local line candidate word words=(cell) rest cut=''
	COMPREPLY=()
	rest=${COMP_LINE#*"${COMP_WORDS[0]}"}
	# Readline takes CELL@NODE for several words, and puts the answer in the place of @NODE.
	for word in "${COMP_WORDS[@]:1:COMP_CWORD}"; do
		if [[ $rest == [![:space:]]* && (${words[-1]} == *@ || $word == @*) ]]; then
			words[-1]+=$word
		else
			words+=("$word")
		fi
		rest=${rest#*"$word"}
	done
	[[ $COMP_WORDBREAKS != *@* || ${words[-1]} != *@* ]] || cut=${words[-1]%@*}
	while IFS= read -r line; do
		case $line in
		:files) compopt -o default ;;
		:folders) compopt -o dirnames ;;
		*)
			candidate=${line%%$'\t'*}
			[[ $candidate != "${words[-1]}"* ]] || COMPREPLY+=("${candidate#"$cut"}")
			;;
		esac
	done < <(cell --complete "${words[@]:1}" 2>/dev/null </dev/null)
}

complete -F _cell cell
