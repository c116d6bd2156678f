#!/usr/bin/env bats
# Counts under kills, and on servers: cell-analytics(8).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/backup/mesh"
load story

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() {
	touch "$BATS_TEST_TMPDIR/stop"
	mesh_stop
}

@test "one node grows to three servers, and counts outlive their node" {
	mesh_up 1
	events_put seen 0 2
	cell -q init --server "${ip[1]}"
	for i in 2 3; do
		mesh_up $i
		servers_join $i
	done
	until_so 60 servers_vote 1 3
	servers_at 2
	until_so 60 prints 2 count_of seen
	until_so 60 cell health --mesh
	servers_at 1
	events_put seen 1 4
	mesh_kill 1
	servers_at 3
	until_so 60 events_put seen 3 6
	until_so 60 prints 6 count_of seen
}

@test "a flush waits for the events that are on their way to the cluster" {
	messages_end() { cell stream topics --json | jq .topics[0].end; }
	mesh_up 1
	events_put seen 0 5
	# These fill three pages of the move.
	yes '{}' | head -2099 | cell -q stream publish cell-analytics
	cell analytics flush
	node_slow stream 1
	cell -q deploy consensus
	until_so 60 eval '(($(messages_end) < 2100))'
	events_put seen 5 6
	cell analytics flush
	[ "$(messages_end)" = 2101 ]
	[ "$(count_of seen)" = 6 ]
}

@test "the count equals the commits after kills, and goes with its application" {
	servers_new 1
	events_put owners 0 1
	club_build "${home[1]}/app/club"
	printf '%s\n' '[cell]' 'exec = club' '[uses]' {analytics,security}' = app' 'celldb = app macro' >club.cell
	cd ..
	printf '%s\n' '[app]' 'cells = club' >clubs.app
	cell -q deploy
	until [ -e "$BATS_TEST_TMPDIR/stop" ]; do
		cell call club leave '{}' || sleep 0.1
	done &>/dev/null 3>&- &
	caller=$!
	has_grown() { [ "$(count_of left)" -gt "$1" ]; }
	for cell in analytics stream club celldb analytics stream club; do
		until_so 60 count_of left
		until_so 60 has_grown "$(count_of left)"
		node_kill $cell
	done
	touch "$BATS_TEST_TMPDIR/stop"
	wait "$caller"
	until_so 60 cell call -k last club walk '{}'
	until_so 60 prints 1 count_of step
	cell analytics flush
	[ "$(($(count_of left) + 1))" = "$(cell call -k last club walk '{}' | jq -r .count)" ]

	cell app remove --data clubs <<<clubs
	[ "$(cell analytics --json | jq -r '.counts[].event')" = owners ]
}

@test "a restored mesh has its counts, and knows their ids" {
	servers_new 1
	events_put seen 0 2
	cell -q backup --mesh mesh.tar
	servers_lose 1
	servers_new 2
	cell analytics
	cell -q restore mesh.tar
	events_put seen 1 3
	cell analytics flush
	[ "$(count_of seen)" = 3 ]
}
