#!/usr/bin/env bats
# Bundles: packed on one node, fetched by others.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

setup() {
	app=$BATS_TEST_TMPDIR/app
	mkdir -p "$app/data"
	cp "$CELL_BUILD/cells/greeter/greeter" "$app/hello"
	printf '[cell]\n[uses]\ncelldb = app ops\n[sandbox]\nfiles = data\n' >"$app/hello.cell"
	echo one >"$app/data/one"
}
teardown() { mesh_stop; }

# pack [I]: store $app on node I; its hash is in $hash
pack() { hash=$(mesh_on "${1:-1}" cell registry bundle "$app"); }

# stored I [PART]: the folder of $hash on node I
stored() { echo "${home[$1]}/state/registry/${2:-bundles}/${hash#sha256:}"; }

# fetch I J...: node I fetches $hash from those nodes
fetch() {
	local i=$1 j nodes=
	shift
	for j; do
		nodes+="${nodes:+,}\"${name[j]}\""
	done
	mesh_on "$i" cell call registry fetch "{\"hash\": \"$hash\", \"nodes\": [$nodes]}"
}

@test "a bundle travels from whoever has it, and its cell runs without the folder" {
	mesh_start 3
	ln -s /usr/share "$app/data/system"
	ln -s ../hello "$app/data/near"
	pack
	cp -a "$app" "$app.copy"
	rm -r "$app"
	mesh_down 3
	run fetch 2 3 2 1
	[ "$status" -eq 0 ]
	diff -r --no-dereference "$app.copy" "$(stored 2)"
	[ "$(jq -r 'select(.bundle).bundle | .cell, .manifest, .rights[]' <<<"$output")" = "hello
registry/bundles/${hash#sha256:}/hello.cell
uses celldb app
uses celldb ops" ]
	mesh_on 2 cell -q run "$(stored 2)"
	[ "$(mesh_on 2 cell call hello greet '{"name": "Ada"}' | jq -r .text)" = "Hello, Ada!" ]
	[ "$(mesh_on 2 cell registry bundles --json | jq -r '.bundles[].hash')" = "$hash" ]
	mesh_on 2 cell call registry keep '{"cell": "hello"}'
}
