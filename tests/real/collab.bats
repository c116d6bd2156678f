#!/usr/bin/env bats
# The client of y-websocket and Chromium use live documents. `make check-collab` runs this.

load "$CELL_TOP/tests/integration/collab/talks"
load "$CELL_TOP/tests/integration/web/project"
load "$CELL_TOP/tests/lib/follow"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

judges=$CELL_BUILD/real/collab

setup_file() { judges_install "$judges" playwright-core@1.66.1; }

teardown() {
	local i
	[ -z "${crowd_PID:-}" ] || kill "$crowd_PID"
	[ -n "${BATS_TEST_COMPLETED:-}" ] || for i in "${!home[@]}"; do
		mesh_on "$i" timeout 10 cell logs --level warn -n 30 | grep -v event=no_user || true
	done
	mesh_stop
}

# owner: the number of the node that has the document open
owner() { cell collab list --json | grep -oP '"owner": ?"node\K\d'; }

# fault WHAT: kill this cell on the owner's node, or the whole node
fault() {
	local i
	i=$(until_so 60 owner)
	if [ "$1" != node ]; then
		until_so 60 mesh_on "$i" node_kill "$1"
		return
	fi
	mesh_kill "$i"
	servers_at $((i % 3 + 1))
	until_so 90 owner_is_not "$i"
	mesh_again "$i"
}
owner_is_not() { owner | grep -qv "$1"; }

@test "20 clients on three nodes and C lose no edit, with disconnects and kills" {
	local kinds=(collab node talks http celldb) rounds=${KILLS:-10} urls=() i line from to
	servers_start 3
	talks_build
	cell deploy "$dir/talks" --instances 3
	for i in 1 2 3; do
		urls+=("$(mesh_on "$i" cell http address)")
	done
	coproc crowd { exec node "$judges/collab/crowd.mjs" "${EDITS:-100000}" "$rounds" "${urls[@]}" 3>&-; }
	exec {from}<&"${crowd[0]}" {to}>&"${crowd[1]}"
	for ((i = 0; i < rounds; i++)); do
		read -ru "$from" line
		fault "${kinds[i % ${#kinds[@]}]}"
		echo >&"$to"
	done
	read -ru "$from" line
	[ "$line" = left ]
	for i in 1 2 3; do
		mesh_on "$i" node_kill collab
	done
	echo >&"$to"
	read -ru "$from" line
	echo "# $line" >&3
}

@test "two pages of the manual's example see each other's cursors" {
	mesh_up 1
	make_setup
	cd "$dir"
	follow collab-macros.7 EXAMPLES
	CHROMIUM=$(command -v chromium) SHOTS=$judges node "$judges/collab/pages.mjs" "$(cell http address)"
}
