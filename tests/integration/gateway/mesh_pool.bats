#!/usr/bin/env bats
# A pool has the instances of all nodes, and stays near.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

setup() {
	conf[1]="passive = greeter"
	mesh_start 2
	mesh_on 2 cell -q run greeter
	until_so 2 mesh_finds 1 greeter 2
}
teardown() { mesh_stop; }

# greets TEXT: the next greeting, and whose instances are members
greets() {
	echo >&"${pool[1]}"
	read -r line <&"${pool[0]}"
	[ "$line" = "$1" ]
}

@test "a pool takes members of other nodes as they come, and prefers its own node's" {
	coproc pool { mesh_on 1 pool_greets 3>&-; }
	greets "Hello, Ada! ${name[2]}"
	mesh_on 1 cell -q run greeter
	until_so 2 greets "Hello, Ada! ${name[1]} ${name[2]}"
	# Its own node's answers, from now on: the other's has greeted no more than it was told to.
	mesh_on 1 cell -q retire greeter
	until_so 2 greets "Hello, Ada! ${name[2]}"
	# Only the way there is lost for a moment: nobody says that it is back.
	mesh_on 1 node_kill gateway
	greets "Hello, Ada! ${name[2]}" || true
	until_so 3 greets "Hello, Ada! ${name[2]}"
	mesh_on 2 cell -q down
	until_so 5 greets "UNAVAILABLE"
	# shellcheck disable=SC1083 # closes the descriptor of that number
	exec {pool[1]}>&-
}

@test "a request that crashes a cell of another node is repeated once" {
	printf '%s\n' "[cell]" "name = trial" "exec = $CELL_BUILD/tests/bin/trial_cell" \
		"[serves]" "remote = */*" >"${home[2]}/trial.cell"
	mesh_on 2 cell -q run "${home[2]}/trial.cell"
	printf '%s\n' "[cell]" "name = front" "exec = $CELL_BUILD/tests/bin/trial_cell trial@${name[2]}" \
		"[uses]" "trial = app" >"${home[1]}/front.cell"
	mesh_on 1 cell -q run "${home[1]}/front.cell"
	run mesh_on 1 cell call front Echo "{\"data\": \"$(printf 'crash other' | base64)\"}"
	[ "$status" -eq 4 ]
	mesh_on 1 cell call "trial@${name[2]}" Echo '{}'
	[ "$(grep -c 'event=spawned instance=trial/' "${home[2]}/log")" -eq 3 ]
}
