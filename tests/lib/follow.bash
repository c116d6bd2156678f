# Helpers for stories that type the commands of a manual page. They keep their files in $dir.
# shellcheck disable=SC2154 # the story sets $dir

# blocks PAGE [SECTION]: the literal blocks of the page, as a reader sees them
blocks() {
	awk -v section="${2:-}" '
		/^\.Sh/ { is_in = section == "" || $0 == ".Sh " section }
		/^\.Bd -literal/ { is_literal = 1 }
		is_in && is_literal
		/^\.Ed/ { is_literal = 0 }' "$CELL_TOP/man/$1" |
		sed -e '/^\.Bd/d' -e '/^\.Ed/d' -e 's/\\e/\\/g' -e 's/^\\&//'
}

# What differs from run to run: numbers, times, paths, the node's name; of commands in the
# background, the order; and where /tmp is in memory, a warning that the state is.
normalise() {
	local unsandboxed=
	if [ "${CELL_SANDBOX:-}" = none ]; then
		unsandboxed='/: cells run without a sandbox$/d; / event=no_sandbox /d; s/s +none( |$)/s bwrap /'
	fi
	sed -E -e "$unsandboxed" -e 's,SHA256:[^ ]*,FINGERPRINT,' \
		-e '/^late /d' -e '/ is lost when this machine stops/d' -e 's,(^|[ (])/[^ ,)]*,\1PATH,g' -e 's/node [^ ]+ is/node NAME is/' \
		-e '/: with landlock, /d' -e 's/(bwrap|landlock), rlimits only/bwrap/' -e 's/^[A-Z][a-z][a-z] +[0-9]+ /DATE /' -e 's/"(number|left)":("?)[0-9]+/"\1":\2N/g' \
		-e 's/[0-9]+([.:][0-9]+)*[a-zA-Z]*/N/g' -e 's/ +- / N /g' -e 's/ +/ /g' -e 's/ $//' | sort
}

# Splits the page: steps/N.command and steps/N.wanted.
steps() {
	awk -v dir="$dir/steps" '
		in_document { print >command; if ($0 == "E") in_document = 0; next }
		/^\$ / {
			n++
			command = sprintf("%s/%02d.command", dir, n)
			wanted = sprintf("%s/%02d.wanted", dir, n)
			print substr($0, 3) >command
			printf "" >wanted
			in_document = /<<.E.$/
			next
		}
		{ print >wanted }'
}

# as_told STEP: it printed what the page says
as_told() {
	[ -s "$1.wanted" ] || [ -s "$1.printed" ] || return 0
	normalise <"$1.wanted" >"$1.a"
	normalise <"$1.printed" >"$1.b"
	cmp -s "$1.a" "$1.b" || {
		printf 'typed:\n%s\nprinted:\n%s\nwanted:\n%s\n' "$(cat "$1.command")" \
			"$(cat "$1.printed")" "$(cat "$1.wanted")"
		false
	}
}

# follow PAGE [SECTION]: what is typed there, in one shell of its own, prints what is there.
# The array $follow_in may hold a command that runs this shell.
follow() {
	mkdir "$dir/steps"
	blocks "$@" | steps
	export -f normalise as_told
	# One shell for all, as a reader has; of its own, as `wait` is typed in it. It stops at what
	# differs: the next step may wait for that.
	cat >"$dir/reader" <<-'READER'
		for command in "$1"/*.command; do
			. "$command" >"${command%.command}.printed" 2>&1
			as_told "${command%.command}" || exit 1
		done
	READER
	"${follow_in[@]}" bash "$dir/reader" "$dir/steps" </dev/null 3>&-
}
