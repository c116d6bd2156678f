#!/usr/bin/env bats
# The dispatcher, and what all commands have in common. No node runs.

load "$CELL_TOP/tests/lib/story"

setup() {
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-commands.XXXXXX")
	export CELL_RUNDIR=$dir/run
	unset CELL_EXEC_PATH NO_COLOR
}

teardown() {
	rm -rf "$dir"
}

verbs() { cell --complete '' | cut -f1 | grep -vx help; }

@test "says what there is, and what every verb does" {
	run -0 cell --help
	[[ $output == *"Start and stop:"* ]]
	for verb in init up down upgrade run call describe ps spy top health retire doctor new logs; do
		[[ $output == *"  $verb "* ]]
	done
	# What a mesh needs stands together, and a verb of two names once.
	[[ $output == *"Several machines:"*"  join "*"  gateway "*"  deploy "* ]]
	[[ $output != *"  log  "* && $output != *"  celldb  "* ]]
	# One program of two names and two purposes is two verbs.
	[[ $output == *"  trace  "*"show where calls went"* && $output == *"  telemetry  "* ]]
	# Without a verb the same goes to stderr, as it is no result.
	run -2 bash -c 'cell 2>/dev/null'
	[ -z "$output" ]
	[[ $(cell --version) == "$(cell ps --version | sed 's/ ps//') ("?*")" ]]
}

@test "help opens with twelve verbs, and marks the previews" {
	cell help >"$dir/help"
	[ "$(grep -m 1 ':$' "$dir/help")" = 'First verbs:' ]
	[ "$(sed -n '/^First verbs:/,/^$/p' "$dir/help" | grep -c '^  ')" = 12 ]
	run -2 cell
	[[ $output == *"First verbs:"* && $output != *"Start and stop:"* ]]
	grep -q '^  payment .* (preview)$' "$dir/help"
	run -1 grep '^  jobs .* (preview)$' "$dir/help"
	cell payment --help | grep -qx 'It has met only mocks of Stripe.'
	[[ $(cell jobs --help) != *preview* ]]
}

@test "help of every command is at most 80 columns wide, with examples first" {
	for verb in $(verbs); do
		cell "$verb" --help >"$dir/help"
		[ -s "$dir/help" ]
		awk 'length > 80 { print; exit 1 }' "$dir/help"
		grep -q -i '^usage\|usage:' "$dir/help"
		[ "$(cell help "$verb")" = "$(cat "$dir/help")" ]
	done
	for verb in init up down upgrade run call describe ps spy top health retire doctor new logs; do
		cell "$verb" -h >"$dir/help"
		[ "$(grep -n '^Examples' "$dir/help" | cut -d: -f1)" -lt "$(grep -n '^Usage' "$dir/help" | cut -d: -f1)" ]
	done
	awk 'length > 80 { print; exit 1 }' <(cell --help)
}

# --help comes last, so it counts only if all before it is accepted. Each option is followed by
# another with the value "-%": a flag that wants a value now takes the first, and "-%" is refused.
@test "every released command takes its released options" {
	awk '!/^#/ {
		after = $1 == "cell-sandbox" ? " --program -% " : " --rundir -% "
		for (i = 1; i <= NF; i++) printf "%s%s", $i, $i ~ /^-/ ? after : " "
		print "--help"
	}' "$CELL_TOP/tests/integration/cell/released_options.txt" >"$dir/commands"
	[ -s "$dir/commands" ]
	sh -e "$dir/commands" >/dev/null
	cellc --locked --offline --frozen --fresh --fix --strict --cellc-verbose \
		--features a=off --features=b=off -E -x c /dev/null >/dev/null
}

@test "suggests what was meant" {
	run -2 cell pz
	[[ $output == *"no such verb: 'pz' (did you mean 'ps'?)"* ]]
	run cell ps --al
	[ "$status" -eq 2 ] || [ "$status" -eq 4 ]
	run -2 cell ps --jsno
	[[ $output == *"unknown option '--jsno' (did you mean '--json'?)"* ]]
	[[ $output == *"usage: cell ps [OPTION]... [CELL]"* ]]
	run -2 cell --colour never ps
	[[ $output == *"did you mean '--color'?"* ]]
	run -2 cell call
	[[ $output == *"CELL is missing"* ]]
	run -2 cell health -t 5
	[[ $output == *"is not a duration, such as 250ms, 10s or 2m"* ]]
}

@test "a verb is any program called cell-VERB" {
	mkdir "$dir/bin"
	printf '#!/bin/sh\necho "mine: $*"\nexit 42\n' >"$dir/bin/cell-mine"
	chmod +x "$dir/bin/cell-mine"
	CELL_EXEC_PATH=$dir/bin run -42 cell mine a 'b c' --json
	[ "$output" = "mine: a b c --json" ]
	PATH=$PATH:$dir/bin run cell --json -q mine x
	[ "$output" = "mine: --json -q x" ]
	# Never a way to somewhere else.
	CELL_EXEC_PATH=$dir/bin run -2 cell ../bin/cell-mine
	run -2 cell sandbox
	CELL_EXEC_PATH=$dir/bin run cell --complete mi
	[[ $output == *mine* ]]
}

@test "what is no name of a cell is a usage error, wherever one is due" {
	for verb in ps health top describe call spy retire logs pinger; do
		run -2 cell $verb Greeter! greet
		[ "$verb" = call ] || [ "$verb" = describe ] || run cell $verb Greeter!
		[[ $output == *"'Greeter!' is not a valid cell name ([a-z][a-z0-9-]*, at most 63)"* ]]
	done
}

@test "without a node each command says how to get one, and exits with 4" {
	for line in ps health top\ --once describe "call greeter greet" "spy greeter" \
		"run greeter" "retire greeter" upgrade logs; do
		run -4 cell $line
		[[ $output == *"cell up"* ]]
		# One line, and nothing on stdout.
		[ "${#lines[@]}" -eq 1 ]
		[ -z "$(cell $line 2>/dev/null)" ]
	done
	run -0 cell down
	[[ $output == *"no node is running"* ]]
}

@test "completes verbs, options and values without a node, and quickly" {
	[[ "$(cell --complete p)" == *$'ps\tlist the instances'* ]]
	[[ "$(cell --complete ps --)" == *$'--all\t'* ]]
	[ "$(cell --complete top --sort '')" = $'calls\np99\ncpu\nmemory\nname' ]
	[ "$(cell --complete --rundir '')" = ":folders" ]
	[ "$(cell --complete call x y '')" = ":files" ]
	[ -z "$(cell --complete call '')" ]
	[ -z "$(cell --complete nosuchverb '')" ]
	source "$CELL_TOP/core/commands/cell/cli/completion.bash"
	COMP_WORDS=(cell hea) COMP_CWORD=1
	_cell
	[ "${COMPREPLY[*]}" = health ]
}

@test "a result that cannot be written is a failure" {
	[ -e /dev/full ] || skip "no /dev/full"
	run -1 bash -c 'cell doctor --json >/dev/full'
	[[ $output == *"writing the result: No space left on device"* ]]
}
