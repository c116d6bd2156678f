#!/usr/bin/env bats
# Another node's engine must not answer for one that has tables on this node.
# shellcheck disable=SC2086,SC2154 # lists of words; variables of the helpers

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/servers"

setup() {
	skip_if_sanitized
	compile_setup
}

teardown() {
	postgres_stop
	mesh_stop
}

# second_serves ENGINE: node 2 runs it for each caller
second_serves() {
	mkdir -p "${home[2]}/run/$1.cell.d"
	printf '[serves]\nremote = */*\n' >"${home[2]}/run/$1.cell.d/serves.conf"
	mesh_on 2 cell -q run "$1"
}

# notes_build NAMESPACE: the cell notes
notes_build() {
	project_enter "$BATS_TEST_TMPDIR/notes" notes
	printf '%s\n' '[uses]' {celldb,sqlite,postgres}' = app macro' >notes.cell
	cat >notes.c <<-C
		#include <cell/cell.h>
		[[cell::service("notes")]];
		struct [[$1::table, cell::message]] note { [[$1::key]] int64_t id; };
		[[cell::handler]] static int add(struct cell_call *call, const struct note *in) { return note_put(call, in); }
		[[cell::handler]] static int get(struct cell_call *call, const struct note *in, struct note *out) { return note_get(call, in->id, out); }
	C
	cellc --start $flags -o notes notes.c $main $libs
}

# disabled_check ENGINE NAMESPACE
disabled_check() {
	second_serves "$1"
	notes_build "$2"
	cell -q run .
	cell call notes add '{"id": 1}'

	cell -q disable "$1"
	run -4 cell call notes get '{"id": 1}'
	[[ $output == *"$1 is disabled on ${name[1]}; \`cell enable $1\`"* ]]
	run -4 cell call notes add '{"id": 2}'
	run ! cell db scan note
	[[ $output == *"cell enable $1"* && $output != *"cell run $1"* ]]
	cell -q enable "$1"
	cell call notes get '{"id": 1}'
}

@test "a program does not get another node's rows for a disabled celldb" {
	servers_start 2
	disabled_check celldb db
}

@test "a program does not get another node's rows for a disabled sqlite" {
	servers_start 2
	disabled_check sqlite sqlite
}

@test "a program does not get another database for a disabled postgres" {
	servers_start 2
	postgres_start "listen_addresses=${ip[1]}"
	"$PG_BIN/psql" -Xqc 'CREATE DATABASE other'
	mkdir -p "${home[2]}/state/postgres"
	sed "s/^host.*/host = ${ip[1]}/; s/^dbname.*/dbname = other/" "$PG_STATE/postgres.conf" \
		>"${home[2]}/state/postgres/postgres.conf"
	disabled_check postgres postgres
}

@test "a program does not get another node's rows for a passive engine that has stopped" {
	servers_start 2 'passive = sqlite'
	second_serves sqlite
	cell -q run sqlite
	notes_build sqlite
	cell -q run .
	cell call notes add '{"id": 1}'

	cell -q retire sqlite
	run -4 cell call notes get '{"id": 1}'
	[[ $output == *"sqlite does not run here"*"\`cell run sqlite\`"* ]]
	cell -q run sqlite
	cell call notes get '{"id": 1}'
}

@test "tables count although no cell has used them" {
	servers_start 2
	second_serves celldb
	notes_build db
	cell -q db put note id=1
	cell -q disable celldb
	run -4 cell db get note 1
	[[ $output == *"celldb is disabled on ${name[1]}"* ]]
}

# earlier_check ENGINE NAMESPACE: the state of an earlier release lacks the mark
earlier_check() {
	local state
	servers_start 2
	second_serves "$1"
	notes_build "$2"
	state=$(echo "${home[1]}/state/$1"*)
	cell -q retire "$1"
	rm "$state/provisioned"
	cell -q run "$1"
	[ -e "$state/provisioned" ]

	cell -q run .
	cell -q disable "$1"
	rm "$state/provisioned"
	run -4 cell call notes get '{"id": 1}'
	[[ $output == *"$1 is disabled on ${name[1]}"* ]]
}

@test "tables that an earlier celldb has made count too" { earlier_check celldb db; }
@test "tables that an earlier sqlite has made count too" { earlier_check sqlite sqlite; }

@test "an earlier table of PostgreSQL counts once a program has used it" {
	local state
	servers_start 2
	postgres_start
	notes_build postgres
	cell -q run .
	cell call notes add '{"id": 1}'
	state=$(echo "${home[1]}/state/postgres"*)
	cell -q retire postgres
	rm "$state/provisioned"
	cell call notes get '{"id": 1}'
	until_so 30 test -e "$state/provisioned"
	[[ $(cell logs postgres) != *used_from_other_node* ]]
}

# borrowed_check ENGINE NAMESPACE
borrowed_check() {
	servers_start 2 "passive = $1"
	second_serves "$1"
	cell -q run "$1"
	cell -q retire "$1"
	servers_at 2
	notes_build "$2"
	servers_at 1
	cell -q run .
	cell call notes add '{"id": 1}'
	cell -q disable "$1"
	cell -q retire notes
	cell call notes add '{"id": 2}'
	[ "$(mesh_on 2 cell -q db count note)" = 2 ]
	until_so 30 warns_of_first "$1"
}

warns_of_first() {
	[[ $(mesh_on 2 cell logs "$1") == *used_from_other_node*"of=notes node=${name[1]} table=note"* ]]
}

@test "a node whose celldb has no tables uses that of another node" { borrowed_check celldb db; }
@test "a node whose sqlite has no tables uses that of another node" { borrowed_check sqlite sqlite; }
