#!/usr/bin/env bats
# A forget outlasts crashes and restores. Also the example of the manual, and redaction.
# shellcheck disable=SC2154 # the helpers set them

load club
load "$CELL_TOP/tests/lib/follow"

setup_file() { club_build; }
teardown_file() { node_stop; }
setup() {
	skip_if_sanitized
	node_start
	cd "$dir" || return
	club_run
	join 7 ada
	join 8 bob
}
teardown() { node_stop; }

health_names() { [[ $(cell health security 2>&1) == *"the forget of $1 has not finished"* ]]; }

@test "health shows a forget that cannot finish, and it goes on after a crash" {
	cell disable blob
	run -4 cell security export club/member:7
	[[ $(cell security export --partial club/member:7) == *'missing: blob: '*ada@* ]]
	run -4 cell security forget --yes club/member:7
	[[ $output == *'Not finished:'*blob* ]]
	health_names club/member:7
	node_kill security
	until_so 60 health_names club/member:7
	[ "$(unfinished) $(faces ada)" = '1 1' ]
	cell enable blob
	until_so 60 cell health security
	[ "$(unfinished) $(faces ada)" = '0 0' ]
	until_so 30 prints 'ok started' outcomes forget
}

@test "a forget that was only noted destroys the key at the next start" {
	cp "$CELL_TOP/tests/formats/security-unfinished-1" "$CELL_STATEDIR/security.shipped/unfinished"
	node_kill security
	until_so 60 prints 0 faces ada
	[ "$(cell security export --json club/member:7 | jq .forgotten)" = true ]

	# The same note, as from a backup, spares a new person with that id.
	until_so 60 prints 0 unfinished
	cell call club Expel '{"id": 7}'
	join 7 eve
	cp "$CELL_TOP/tests/formats/security-unfinished-1" "$CELL_STATEDIR/security.shipped/unfinished"
	node_kill security
	until_so 60 prints 0 unfinished
	[ "$(held 7 'table club/member' email) $(faces eve)" = 'eve@example.org 1' ]
}

is_cached() { cached=$(club Recall ada) && [ "$(club Recall ada)" = "$cached" ]; }
is_dropped() { [ "$(club Recall ada)" != "$cached" ]; }

@test "a forget empties the cache, and the sweep after a start does not" {
	cell -q run cache
	until_so 60 is_cached
	cell disable blob
	run -4 cell security forget --yes club/member:7
	until_so 30 is_dropped

	# Without the journal, only a sweep deletes the file.
	cell disable security
	rm "$CELL_STATEDIR/security.shipped/unfinished"
	cell enable blob
	cell blob list club/faces
	until_so 60 is_cached
	cell enable security
	until_so 60 prints 0 unfinished
	until_so 60 prints 0 faces ada
	run ! is_dropped
}

@test "an export tells of data under a mistyped table" {
	[[ $(cell security export club/member:7) != *missing* ]]
	sealer seal club/membre:7 Ada
	cell blob put club/scans 7/passport /dev/null
	run -0 cell security export club/member:7
	[[ $output == *'missing: club/membre:7: it has data'*'club/scans'*'spelled club/membr'* ]]
	[[ $output != *passport* ]]
}

@test "forget and health tell of data under a mistyped table" {
	sealer seal club/membre:7 Ada
	run -0 cell security forget --yes club/member:7
	[[ $output == *'club/scans'*'spelled club/membr'*'club/membre:7: it has data'* ]]
	run -8 cell health security
	[[ $output == *club/membre:7* ]]
	cell security forget --yes club/membre:7
	until_so 30 cell health security
}

@test "they also tell of a name that is far from the right one" {
	sealer seal association/member:7 Ada
	sealer seal society/people:7 Ada
	sealer seal society/guests:8 Bob
	run -0 cell security forget --yes club/member:7
	[[ $output == *association/member:7* && $output == *society/people:7* && $output != *guests* ]]
	run -8 cell health security
	[[ $output == *association/member:7* ]]
}

@test "the hashes and files in an older backup are cleared again" {
	cell backup old.tar
	cell security forget --yes club/member:7
	cell backup new.tar
	cell down
	wait "$core" || true
	rm -r "$CELL_STATEDIR"
	cell restore old.tar
	[ "$(faces ada)" = 1 ]
	node_run
	until_so 60 prints 0 faces ada
	club_run
	until_so 60 enrol 9 ada
	[ "$(held 8 'table club/member' email) $(faces bob)" = 'bob@example.org 1' ]
}

@test "the example of the manual runs as typed" {
	node_stop
	node_folder security
	export HOME=$dir CELL_TELEMETRY_HTTP=off
	cd "$dir" || return
	compile_by_make
	follow security-macros.7 EXAMPLES || { cell -q down; false; }
	rm -rf "$dir"
}

@test "cell spy shows no personal member, and no export" {
	local spies=() cell
	for cell in club security; do
		cell spy "$cell" >"$cell.spied" 2>&1 3>&- &
		spies+=($!)
	done
	until_so 60 eval '! enrol 9 ada && grep -q email club.spied'
	until_so 60 eval 'cell security export club/member:7 && grep -q data security.spied'
	kill "${spies[@]}"
	run -1 grep 'ada@' club.spied security.spied
	grep 'data.*secret' security.spied
}

@test "a stored error does not quote a personal value of a table" {
	cell call club Notify '{"id": 7}'
	until_so 60 grep -rqa 'no mailbox <[a*]' "$CELL_STATEDIR"/celldb*
	run -1 grep -rla ada@example.org "$CELL_STATEDIR"
}

@test "the export and the forget of a program name its user" {
	cell -q auth add ada <<<'correct horse'
	cell call -t 1m --as ada club Resign '{"text": "member:7"}'
	users() { cell audit list --subject club/member:7 --json | jq -r '.entries[].user' | xargs; }
	until_so 60 prints 'ada ada ada' users
}
