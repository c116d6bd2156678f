#!/usr/bin/env bats
# A TCP service that keeps data in its state folder: see cell-services(7).
# shellcheck disable=SC2154,SC2016 # the helpers set $name

load port
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup() { cd "$BATS_TEST_TMPDIR"; }
teardown() { mesh_stop; }

# store_write SECONDS LINE...: it takes so long to save
store_write() { VARIABLES=SAVE=$1 service_write store store.py 'port = tcp' "${@:2}" '[deploy]' 'wait = 100ms'; }
notes() { cell exec store -- cat /state/notes | xargs; }
store_node() { cell discover store --json | jq -r '.instances[].node'; }

@test "an instance ends before its successor starts" {
	mesh_up 1
	store_write 1
	cell deploy ./store
	store_write 1.1
	cell deploy ./store
	cell rollout undo store
	cell restart store
	[ "$(notes)" = 'alone saved alone saved alone saved alone' ]
}

@test "a server below a shell gets SIGTERM and its stop-timeout" {
	mesh_up 1
	store_write 5 'singleton = yes' 'stop-timeout = 1m'
	sed -i 's/^exec = \(.*\)/exec = sh -c "\1; true"/' store/store.cell
	cell deploy ./store
	run -0 cell restart store
	[[ $output != *killed* ]]
	[ "$(notes)" = 'alone saved alone' ]
}

@test "the deploy, the log and health name a program that was killed" {
	mesh_up 1
	store_write 3600 'stop-timeout = 100ms'
	cell deploy ./store
	store_write 0
	run -0 cell deploy ./store
	[[ $output == *warning*killed*stop-timeout* ]]
	until_so 30 eval 'cell logs store | grep -q event=program_killed'
	run ! cell health
	[[ $output == *killed*'cell restart store'* ]]
	run -0 cell restart store
	[[ $output != *killed* ]]
	until_so 30 cell -q health
}

@test "a server ends before the command that reads its output" {
	mesh_up 1
	store_write 1
	sed -i 's/^exec = \(.*\)/exec = sh -c "\1 | cat"/' store/store.cell
	cell deploy ./store
	cell restart store
	[ "$(notes)" = 'alone saved alone' ]
}

@test "a restart warns of a program that fails while it ends" {
	mesh_up 1
	store_write 0.0
	cell deploy ./store
	run -0 cell restart store
	[[ $output == *warning*'ended with an error'*'cell logs store'* ]]
	until_so 30 eval 'cell logs store | grep -q event=program_failed'
	until_so 30 cell -q health
}

@test "a backup and health name a program that was killed, until one restart" {
	mesh_up 1
	store_write 0 'stop-timeout = 2s'
	cell deploy ./store
	cell exec store -- touch /state/stuck
	run -0 cell -q backup saved.tar
	[[ $output == *'warning: store was killed'*'may lack the last writes'* ]]
	until_so 30 eval '[[ $(cell health 2>&1) == *killed*stop-timeout* ]]'
	run -0 cell restart store
	[[ $output != *killed* ]]
	until_so 30 cell -q health
}

@test "a backup of the mesh warns of a program that fails while it ends" {
	servers_start 1
	store_write 0.0
	cell deploy ./store
	run -0 cell -q backup --mesh saved.tar
	[[ $output == *'warning: store has ended with an error'*'may lack the last writes'* ]]
}

@test "a singleton keeps its lease while it saves, and the node's own cells end cleanly" {
	servers_start 1
	store_write 14 'singleton = yes' 'stop-timeout = 1m'
	cell deploy ./store
	run -0 cell -q down --drain 1s
	[[ $output != *killed* ]]
	[ "$(find "$CELL_STATEDIR" -name notes -exec cat {} + | grep -c saved)" = 1 ]
}

@test "the folder of npm is no data" {
	mesh_up 1
	service_write store store.py 'port = tcp' '[deploy]' 'wait = 100ms'
	sed -i 's/^exec = .*/exec = python3 -m http.server $PORT/' store/store.cell
	cell deploy ./store
	cell exec store -- sh -c 'mkdir -p ~/.npm/_logs && echo a >~/.npm/_logs/debug.log'
	cell restart store
	cell rollout status store --json | jq -e 'any(.seats[]; .has_files or .hasFiles) | not'
	cell exec store -- sh -c 'echo a >~/data'
	until_so 30 eval 'cell rollout status store --json | jq -e "any(.seats[]; .has_files or .hasFiles)"'
}

@test "cell down waits for the stop-timeout, and names a program that was killed" {
	mesh_up 1
	store_write 9 'stop-timeout = 1m'
	cell deploy ./store
	VARIABLES=SAVE=3600 service_write stuck store.py 'port = tcp' 'stop-timeout = 100ms' '[deploy]' 'wait = 100ms'
	cell deploy ./stuck
	run -0 cell -q down --drain 100ms
	[ "$(find "$CELL_STATEDIR" -name notes -exec cat {} + | grep -c saved)" = 1 ]
	[[ $output == *'warning: stuck was killed'* && $output != *store* ]]
	grep -q 'event=killed_at_stop.*instance=stuck/' "$dir/log"
}

@test "a drain and a before leave a service with its files" {
	servers_start 2
	store_write 0
	cell deploy ./store
	own=1
	[ "$(store_node)" = "${name[1]}" ] || own=2
	echo 'before = touch /state/migrated' >>store/store.cell
	run ! mesh_on $((3 - own)) cell deploy "$PWD/store"
	[[ $output == *"deploy on ${name[own]}"* ]]
	mesh_on $own cell deploy "$PWD/store"
	run -8 cell drain "${name[own]}"
	[ "$(store_node)" = "${name[own]}" ]
	advice=${output#*without them, run \`}
	eval "${advice%%\`*}"
	cell drain "${name[own]}"
}

@test "a singleton stays when the node of its files returns" {
	servers_start 3
	store_write 0 'singleton = yes'
	sed -i 's/^exec = .*/exec = python3 -m http.server $PORT/' store/store.cell
	cell deploy ./store
	for own in 1 2 3; do [ "$(store_node)" != "${name[own]}" ] || break; done
	mesh_on "$own" cell exec store -- sh -c 'echo a >/state/data'
	servers_at $((own % 3 + 1))
	mesh_kill "$own"
	until_so 120 eval 'cell rollout status store --json | jq -e ".settled and .ready == 1 and all(.seats[]; .node != \"${name[own]}\")"'
	mesh_again "$own"
	until_so 60 eval 'cell rollout status store --json | jq -e ".settled and any(.seats[]; .has_files or .hasFiles)"'
	[ "$(store_node)" != "${name[own]}" ]
	run ! cell health --mesh
	[[ $output == *'without its files'* && $output != *'keep ending'* ]]
}
