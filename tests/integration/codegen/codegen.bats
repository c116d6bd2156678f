#!/usr/bin/env bats
# cell generate with running cells as sources, and the cell codegen.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/generate"

setup() { cd "$BATS_TEST_TMPDIR" || return; }

teardown() {
	watch_stop
	mesh_stop
	node_stop
}

# hola PROGRAM: run that cell's program as the cell hola
hola() {
	printf '[cell]\nname = hola\nexec = %s\n' "$CELL_BUILD/cells/$1/$1" >"$dir/hola.cell"
	cell -q run "$dir/hola.cell"
}

# request LANGUAGE: for Generate, with the greeter's schema
request() { cell call greeter schema | jq -c --arg l "$1" '{language: $l, schemas: [del(.fingerprint)]}'; }

@test "every language: cells, .proto files and a lock give equal bytes" {
	node_start
	mkdir .cell
	printf '#include <cell/cell.h>\n[[cell::remote(a = "greeter", b = "pinger")]];\n' >r.c
	for language in $(languages); do
		cell generate pinger greeter -l "$language" -o "$language"
	done
	cellc -I"$CELL_BUILD/include" -c r.c

	# A project without schema files still builds, and can fetch them.
	sed -i '/^file /h; G; /greeter.schema$/d; s/\n.*//' .cell/generated
	rm -r .cell/state
	cellc -I"$CELL_BUILD/include" --locked -c r.c
	refused 3 "no schema of cell 'greeter'; run cell fetch" .cell/cell.schema.lock -l c -o c
	CPATH=$CELL_BUILD/include cell fetch
	node_stop
	for language in $(languages); do
		cell generate "$CELL_TOP"/proto/{greeter,pinger}.proto -l "$language" -o "$language" --check
		cell generate .cell/cell.schema.lock -l "$language" -o "$language" --check
	done
	[ "$(echo c/*.h)" = "c/greeter.cell.h c/pinger.cell.h" ]
}

@test "a cell made of attributes equals its .proto file" {
	node_start "sandbox = none"
	mkdir .cell
	cat >till.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("till")]];
		/* A sum of money. */
		struct [[cell::message]] sum { int64_t in_cents; };
		[[cell::handler]] int pay(struct cell_call *call, const struct sum *in) { return 0; }
	C
	cat >till.proto <<-'P'
		syntax = "proto3";
		package cell.till.v1;
		import "common.proto";
		// A sum of money.
		message Sum { int64 in_cents = 1; }
		service Till { rpc Pay(Sum) returns (cell.common.v1.Empty); }
	P
	printf '[cell]\nname = till\n' >till.cell
	# shellcheck disable=SC2046 # several flags
	cellc -I"$CELL_BUILD/include" till.c -o till "$CELL_BUILD"/lib/libcell{-main,}.a -lev -lm \
		$(pkg-config --libs libprotobuf-c libsodium inih) $(grep -o -e '-fsanitize=[a-z]*' "$CELL_BUILD/flags")
	cell -q run ./till.cell
	cell generate till -l c -o one
	cell generate till.proto -l c -o two
	diff -r one two
}

@test "a cell on another node" {
	mesh_start 2
	mesh_on 1 cell -q run greeter
	until_so 30 mesh_finds 2 greeter 1
	cell generate "greeter@${name[1]}" -l c -o out
	cell generate "$CELL_TOP/proto/greeter.proto" -l c -o out --check
	refused 3 nowhere greeter@nowhere -l c -o out
}

@test "--watch waits for a cell, and follows it when it is deployed again" {
	node_start
	watch_start hola -l c -o out
	appears hola said
	hola greeter
	appears 'CELL_REF("hola")' out/greeter.cell.h
	sed -i 's,greeter/greeter,pinger/pinger,' "$dir/hola.cell"
	cell -q retire hola
	cell -q run "$dir/hola.cell"
	appears 'removed out/greeter.cell.h' said
	grep -qF 'CELL_REF("hola")' out/pinger.cell.h
}

@test "every language: two cells that serve one file share its package" {
	node_start
	hola greeter
	for language in $(languages); do
		cell generate hola greeter -l "$language" -o "$language"
		cell generate "$CELL_TOP/proto/greeter.proto" -l "$language" -o "$language" --check
	done
}

@test "completion offers cells and files" {
	node_start
	run cell --complete generate greeter ''
	[[ $output == *pinger*:files ]]
}

@test "the cell codegen gives the command's bytes, and typed errors" {
	node_start
	for language in $(languages); do
		request "$language" | cell call codegen generate - | jq -j '.files[].text' >answer
		cell generate greeter -l "$language" -o "$language" --json | jq -r '.files[].path' | xargs cat | cmp - answer
		[ -s answer ]
	done
	run cell call codegen generate '{"language": "cobol"}'
	[[ $output == *"INVALID_ARGUMENT: unknown language 'cobol'"* ]]
	run cell call codegen generate '{"language": "c", "schemas": [{"file_descriptor_set": "////"}]}'
	[[ $output == *"INVALID_ARGUMENT: a schema: the descriptor set is malformed"* ]]
}

# started N: so many mocks of protoc have started
started() { [ "$(wc -l <pids)" -eq "$1" ]; }
in_flight() { [ "$(cell call slow stats | jq -r .callsInFlight)" -gt "$1" ]; }
is_empty() { [ -z "$(ls "$1")" ]; }

@test "the cell codegen answers while its workers hang, and cleans up after them" {
	node_start "sandbox = none"
	mkdir "$dir/bin" "$dir/tmp"
	cd "$dir/bin"
	touch pids
	printf '#!/bin/sh\necho $$ $PPID >>%s/pids\nexec sleep 60\n' "$PWD" >protoc
	chmod a+rwx protoc pids ../tmp
	cat >slow.cell <<-M
		[cell]
		exec = $CELL_BUILD/cells/codegen/codegen
		[sandbox]
		env = PATH=$PWD:/usr/local/bin:/usr/bin
		env = TMPDIR=$dir/tmp
	M
	cell -q run ./slow.cell
	request go >request
	for i in 1 2 3; do
		cell call --timeout 60s slow generate - <request >"said$i" 2>&1 3>&- &
		caller[i]=$!
		[ "$i" -eq 3 ] || until_so 40 started "$i"
	done
	until_so 40 in_flight 3
	started 2

	# The death of a worker costs one call, and the third one gets its turn.
	read -r _ worker <pids
	kill -9 "$worker"
	wait "${caller[1]}" || true
	grep -q INTERNAL said1
	until_so 40 started 3

	kill "${caller[2]}" "${caller[3]}"
	until_so 40 mesh_are_gone "$(tr ' ' '\n' <pids)"
	until_so 40 is_empty ../tmp
	request c | cell call slow generate - | grep -q greeter_greet
}
