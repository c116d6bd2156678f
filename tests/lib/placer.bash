# Helpers for stories of deployed cells, on a node whose resolver is placer_cell.c:
#
#	load "$CELL_TOP/tests/lib/node"
#	load "$CELL_TOP/tests/lib/placer"
#	setup() { placer_start; }
#	teardown() { node_stop; }
#
# The deployed cell is called hello.

load "$CELL_TOP/tests/lib/until"

# placer_conf: the lines of node.conf that make placer the resolver
placer_conf() {
	mkdir -p "$BATS_TEST_TMPDIR/cells"
	printf '[cell]\nname = placer\nexec = %s\n' "$(command -v placer_cell)" \
		>"$BATS_TEST_TMPDIR/cells/placer.cell"
	printf '%s\n' "resolver = placer" "cells = $BATS_TEST_TMPDIR/cells:$CELL_BUILD/cells"
}

placer_start() { NODE_NAME=here$$ node_start "$(placer_conf)" "$@"; }

# bundle N PROGRAM [LINE...]: revision N runs a copy of PROGRAM; the lines follow those of [cell]
bundle() {
	local folder=$CELL_STATEDIR/registry/bundles/ab$1
	mkdir -p "$folder"
	chmod 700 "$CELL_STATEDIR/registry"
	install -m 555 "$(type -P "$2")" "$folder/hello"
	printf '%s\n' "[cell]" "name = hello" "exec = hello" "${@:3}" >"$folder/hello.cell"
}

# deploy FIELDS [N...]: SetDeployment with those revisions, and more fields in JSON
deploy() {
	local n list=
	for n in "${@:2}"; do
		list+="${list:+,}{\"number\": $n, \"manifest\": \"registry/bundles/ab$n/hello.cell\"}"
	done
	cell call placer Set "{\"cell\": \"hello\", \"revisions\": [$list]${1:+, $1}}" >/dev/null
}

# spawn N: start an instance of revision N, and print its number
spawn() {
	local reply
	reply=$(cell call placer Spawn "{\"cell\": \"hello\", \"revision\": $1}") || return
	jq -r .instance <<<"$reply"
}

# prefer NODE/INSTANCE...: the resolver names these in turn
prefer() {
	local place list=
	for place; do
		list+="${list:+,}{\"node\": \"${place%/*}\", \"instance\": ${place#*/}}"
	done
	cell call placer Answer "{\"places\": [$list]}" >/dev/null
}

# resolver_fails STATUS: it answers with that number of the wire
resolver_fails() { cell call placer Answer "{\"status\": $1}" >/dev/null; }

asked() { cell call placer Asked | jq '.count // 0'; }
was_asked() { [ "$(asked)" -ge "$1" ]; }
