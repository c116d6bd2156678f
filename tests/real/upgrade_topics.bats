#!/usr/bin/env bats
# `make check-upgrade`: a member of the release in $RELEASED cannot tell what its copy has.
# shellcheck disable=SC2154 # variables of the helpers

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/integration/stream/stream"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

setup() {
	mesh_start 2
	released mesh_up 3
	released mesh_join 3
	consensus_start 3
	mesh_on 1 cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'
	mesh_on 1 cell stream publish orders '{"id": 1}'
	for n in 1 2 3; do until_so 60 prints 1 end_on $n; done
}
teardown() { mesh_stop; }

released() { PATH=${RELEASED:?}/bin:$PATH "$@"; }
end_on() { mesh_on "$1" cell stream topics orders --json 2>/dev/null | jq -r '.topics[0].end'; }
stream_start() {
	mesh_on "$1" cell -q enable stream
	until_so 60 mesh_on "$1" cell -q run stream
}

stream_stop() {
	for n; do mesh_on "$n" cell -q disable stream; done
	for n; do until_so 60 prints "" mesh_on "$n" node_pids stream; done
}

log_renew() {
	mesh_on 1 cell -q consensus drop "$(consensus_log 1 stream .log)"
	for n in 1 2; do stream_start $n; done
	until_so 60 mesh_on 1 health_has "${name[3]} may have a newer copy"
	stream_start 3
}

@test "a new log does not pass over the newest copy on a member of an earlier release" {
	stream_stop 1 2
	until_so 60 released mesh_on 3 cell -q stream publish orders '{"id": 2}'
	count=$(end_on 3)
	stream_stop 3
	log_renew
	for n in 1 2 3; do until_so 30 prints "$count" end_on $n; done
}

@test "health tells when that member begins the log with an older copy" {
	stream_stop 3
	until_so 60 mesh_on 1 cell -q stream publish orders '{"id": 2}'
	stream_stop 1 2
	log_renew
	until_so 30 mesh_on 1 health_has "the cluster lacks messages"
}
