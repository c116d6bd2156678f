#!/usr/bin/env bats
# personal-messages(7) on three nodes, whose Raft logs never erase.
# shellcheck disable=SC2154 # the helpers set variables

load club
load "$CELL_TOP/tests/lib/replicas"

# The program is built on a node of its own, which waits for no election.
setup() {
	skip_if_sanitized
	(
		NODE_NAME=build$$ node_start
		trap node_stop EXIT
		club_build
	)
	replicas_start 3 3
}
teardown() { replicas_stop; }

subject_on() { mesh_on "$1" cell mail list --json | jq -r '.mails[].subject'; }
award() { mesh_on 1 cell call club award "{\"id\": 7, \"name\": \"$1\"}" | jq -r '.name // ""'; }

@test "replicated topics, mail and once marks hold only envelopes on each node" {
	local i
	dir=${home[1]} mesh_on 1 club_start
	for i in 2 3; do
		mesh_on "$i" cell -q run stream
	done
	until_so 60 mesh_on 1 cell stream replicate people
	mesh_on 1 club_join 7
	mesh_on 1 club_gets {topic,picky}:7:ZEBRA-ADA
	[ "$(award zebra-one) $(award zebra-two)" = 'zebra-one zebra-one' ]
	until_so 60 prints 'Hello zebra-ada' subject_on 3
	for i in 1 2 3; do
		holds_only_envelopes "${home[i]}"
	done
}
