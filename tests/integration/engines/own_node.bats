#!/usr/bin/env bats
# A node's programs get the data of one engine: their node's own, or the one that it borrows.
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

# node_serves I CELL: node I runs it for each caller
node_serves() {
	mkdir -p "${home[$1]}/run/$2.cell.d"
	printf '[serves]\nremote = */*\n' >"${home[$1]}/run/$2.cell.d/serves.conf"
	mesh_on "$1" cell -q run "$2"
}

second_serves() { node_serves 2 "$1"; }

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

@test "so do those of an adopted file" {
	servers_start 2
	second_serves sqlite
	sqlite3 "$BATS_TEST_TMPDIR/own.db" 'CREATE TABLE note (id INTEGER PRIMARY KEY)'
	cell -q sqlite adopt notes "$BATS_TEST_TMPDIR/own.db"
	cell -q disable sqlite
	run -4 cell sqlite
	[[ $output == *"sqlite is disabled on ${name[1]}"* ]]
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

	# Its own engine would start without those rows.
	run ! cell run "$1"
	run ! cell enable "$1"
	[[ $output == *"$1 has this node's data on ${name[2]}"* ]]
	cell call notes get '{"id": 1}'
	sh -c "${output##*run: }"
	[ -n "$(cell ps "$1" --json | jq '.instances[]')" ]
}

@test "a node whose celldb has no tables uses that of another node" { borrowed_check celldb db; }
@test "a node whose sqlite has no tables uses that of another node" { borrowed_check sqlite sqlite; }

# lenders_start: node 1 has added a note by node 2's sqlite. Node 3 has the same table, and serves too.
lenders_start() {
	servers_start 3 'passive = sqlite'
	second_serves sqlite
	servers_at 2
	notes_build sqlite
	servers_at 1
	cell -q run .
	cell call notes add '{"id": 1}'
	node_serves 3 sqlite
	mesh_on 3 cell -q run .
	mesh_on 3 cell call notes add '{"id": 3}'
	mesh_on 3 cell -q disable notes
}

has_note() { cell call notes get "{\"id\": $1}" >/dev/null 2>&1; }

@test "a node keeps to the engine that it has borrowed, also after a restart" {
	lenders_start
	mesh_on 2 cell -q retire sqlite
	mesh_down 1
	mesh_again 1
	mesh_wait 3
	run ! cell call notes get '{"id": 3}'
	run ! cell db scan note
	mesh_on 2 cell -q run sqlite
	until_so 30 cell -q run .
	has_note 1
}

@test "any node may answer for a PostgreSQL server that they share" {
	local i mark
	servers_start 3 'passive = postgres'
	postgres_start "listen_addresses=${ip[1]}"
	for i in 2 3; do
		mkdir -p "${home[i]}/state/postgres"
		sed "s/^host.*/host = ${ip[1]}/" "$PG_STATE/postgres.conf" >"${home[i]}/state/postgres/postgres.conf"
		node_serves $i postgres
	done
	mark=${home[1]}/state/.disabled/postgres.borrowed
	mkdir -p "${mark%/*}"
	echo '*' >"$mark"
	for i in 2 3; do
		mesh_on $((5 - i)) cell -q run postgres
		mesh_on $i cell -q retire postgres
		until_so 30 cell postgres
	done
	[ "$(cat "$mark")" = '*' ]
}

@test "a node reads the mark of a borrowed engine as people save it" {
	local mark
	servers_start 2 'passive = sqlite'
	second_serves sqlite
	mark=${home[1]}/state/.disabled/sqlite.borrowed
	mkdir -p "${mark%/*}"
	cp "$CELL_TOP/tests/formats/borrowed-1" "$mark"
	run ! cell enable sqlite
	[[ $output == *"sqlite has this node's data on two.example.org;"* ]]
	printf '\xef\xbb\xbf%s \r\n\r\n' "${name[2]}" >"$mark"
	run ! cell enable sqlite
	[[ $output == *"sqlite has this node's data on ${name[2]};"* ]]
	for text in '' 'one two' '*'; do
		echo "$text" >"$mark"
		run ! cell sqlite
		[[ $output == *'sqlite.borrowed must hold the name of one node' ]]
	done
}

@test "a node that is refused by another's engine is not tied to it" {
	servers_start 2
	mesh_on 2 cell -q run sqlite
	cell -q disable sqlite
	run ! cell sqlite
	cell -q enable sqlite
	cell -q run sqlite
}

@test "a disabled stream or blob with data lets no other node answer" {
	servers_start 2
	project_enter "$BATS_TEST_TMPDIR/files" files
	printf '%s\n' '[uses]' {celldb,blob,stream}' = app macro' >files.cell
	cat >files.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("files")]];
		[[blob::bucket("photos")]];
		struct [[cell::message, stream::topic("notes")]] note { int64_t id; };
		[[cell::handler]] static int add(struct cell_call *call, const struct note *in) { return note_publish(call, in); }
	C
	cellc --start $flags -o files files.c $main $libs
	cell -q run .
	cell call files add '{"id": 1}'
	for it in stream blob; do
		second_serves $it
		cell -q disable $it
		run -4 cell $it
		[[ $output == *"$it is disabled on ${name[1]}"* ]]
	done
}
