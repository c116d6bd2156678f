#!/usr/bin/env bats
# "Large maps" of db-macros(7), in a backup and in raft. engines/entries.bats has the rest.
# shellcheck disable=SC2086,SC2154 # the helpers set lists of words

load "$CELL_TOP/tests/lib/replicas"

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

teardown() { replicas_stop; }

# book_build [SCRIPT]
book_build() {
	project_enter "$BATS_TEST_TMPDIR/book" book
	sed -e "${1:-}" "$BATS_TEST_DIRNAME/../engines/entries/book.c" >book.c
	printf '[uses]\ncelldb = app macro\n[serves]\nremote = */*\n[deploy]\nwait = 10ms\n' >book.cell
	mesh_on 1 cellc --start $flags -o book book.c $main $libs
}

# pay NODE KEY, shows NODE TEXT
pay() { mesh_on "$1" cell call book pay "{\"key\": \"$2\", \"value\": 1}" >/dev/null; }
shows() { [ "$(mesh_on "$1" cell call book show | jq -r .first)" = "$2" ]; }

@test "a restore brings back a map as it was" {
	compile_setup
	mesh_up 1
	book_build
	cell -q deploy .
	pay 1 a
	cell -q backup ../node.tar
	pay 1 c
	mesh_down 1
	rm -r "${CELL_STATEDIR:?}"/*
	cell -q restore --same-node ../node.tar
	mesh_again 1
	until_so 60 shows 1 'a=1;bank=-1;'
}

@test "the rows of format 1 are a map, but not without their entries" {
	local rows=$CELL_TOP/tests/formats/entries-1
	compile_setup
	mesh_up 1
	book_build
	cell -q deploy .
	cell -q db put book <"$rows/book.json"
	run ! cell call book show
	[[ $output == *"had entries, but table book/book__positions has none"* ]]
	cell -q db put book__positions <"$rows/book__positions.json"
	shows 1 'a=1;b=2;'
}

@test "three nodes share the map of a raft state" {
	local node payers=()
	replicas_start 3 3 "deployers = node1-$$" "observers = *"
	book_build 's/db::persist/&(replicate = "raft")/; s/db::table/&(replicate = "raft")/'
	until_so 30 mesh_on 1 cell -q autoscaler
	mesh_on 1 cell -q deploy . --instances 3
	for node in 1 2 3; do
		for _ in $(seq 10); do pay $node n$node; done 3>&- &
		payers+=($!)
	done
	wait "${payers[@]}"
	mesh_kill 1
	until_so 60 shows 2 'bank=-30;n1=10;n2=10;n3=10;'
}
