#!/usr/bin/env bats
# The example of audit-macros(7), a user's cell with our name, and the stored formats.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load vault
load "$CELL_TOP/tests/lib/follow"
load "$CELL_TOP/tests/integration/resilience/cells"

formats=$CELL_TOP/tests/formats/audit-1

setup() {
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() { [ -z "${has_node:-}" ] || node_stop; }

@test "the example of the manual runs as typed" {
	node_folder audit
	export HOME=$dir CELL_TELEMETRY_HTTP=off
	cd "$dir" || return
	compile_by_make
	follow audit-macros.7 EXAMPLES || { cell -q down; false; }
	rm -rf "$dir"
}

@test "a user's cell named audit keeps its name, and gets no entries" {
	has_node=yes
	node_start
	vault_build
	cell -q retire audit
	project_enter "$dir/project" audit
	cat >own.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("audit")]];
		struct [[cell::message, db::table, db::crud]] guest { [[db::key]] uint64_t id; };
	C
	cellc --start $flags -o own own.c $main $libs
	cell_from audit own 'celldb = app macro'
	cell call audit create_guest '{"id": 1}'
	run ! cell audit
	[[ $output == *"a user's cell has that name"* ]]
	vault_run "$dir"
	run ! order visit 1
	[[ $output == *"a user's cell has that name"* ]]
	order rent 1
	cell -q retire audit
	cell -q forget audit
	until_so 60 prints 1:ok outcomes rented
}

@test "an export of format 1 is verified without a node, however it was saved" {
	export CELL_RUNDIR=$PWD/none
	edited() { sed "$1" "$formats/export" | verdict --key "$key" "${@:2}" -; }
	tail -1 "$formats/export" >kept
	key=$(jq -r .checkpoint.key kept)
	sed 's/$/\r/' "$formats/export" | iconv -f utf-8 -t utf-16 >saved
	[ "$(verdict saved --checkpoint kept)" = intact ]
	run -8 cell audit verify saved
	[[ $output == *"--key $key"* ]]
	grep '"last":2,' "$formats/export" >early
	[ "$(verdict saved --checkpoint early)" = 'untrusted 1' ]
	[ "$(edited '/"number":3,/s/$/\x00{"number":4}/')" = 'changed 3' ]
	[ "$(verdict saved --key "$(printf %064d 0)")" = 'untrusted 1' ]
	[ "$(edited '/"number":3,/s/"user":"/&x/')" = 'changed 3' ]
	[ "$(edited '/"number":2,/d')" = 'removed 2' ]
	[ "$(edited '/"number":2,/{h;d}; /"number":3,/G')" = 'moved 2' ]
	[ "$(edited '/"last":2,/q')" = intact ]
	[ "$(edited '/"last":2,/q' --checkpoint kept)" = 'removed 3' ]
	run -2 cell audit verify /dev/null
	run -2 cell audit verify saved --checkpoint saved
}

@test "tables and a waiting entry of format 1 go on" {
	has_node=yes
	node_start
	gunzip <"$formats/tables.gz" >backup
	cell db -q restore backup
	mkdir -p "$CELL_STATEDIR/audit.shipped"
	cp "$formats/1.entries" "$CELL_STATEDIR/audit.shipped"
	tail -1 "$formats/export" >kept
	[ "$(verdict --checkpoint kept)" = intact ]
	[ "$(verdict)" = 'untrusted 1' ]
	touch "$CELL_STATEDIR/audit.shipped/signer-$(jq -r .checkpoint.key kept)"
	[ "$(verdict)" = intact ]
	[ "$(outcomes visited)" = '2:ok 2:started 3:started' ]
}
