#!/usr/bin/env bats
# The directory of a mesh of one node, and the commands that ask it.

load "$CELL_TOP/tests/lib/node"

setup() {
	cells=$(folder_new cells)
	cp -r "$CELL_BUILD/cells/nucleus/nucleus" "$CELL_BUILD/cells/nucleus/nucleus.cell" \
		"$CELL_BUILD/cells/greeter/greeter" "$cells"
	cat >"$cells/greeter.cell" <<-TXT
		[cell]
		name = greeter
		labels = speaks=english polite=yes
		capabilities = greeting:short
		max-instances = 4
	TXT
	node_start "cells = $cells" "sandbox = none" "resolver = nucleus" "spawn = nucleus" \
		"labels = zone=a disk=fast"
}

teardown() {
	node_stop
	rm -rf "$cells"
}

greeter_health() { cell discover greeter --json 2>/dev/null | jq -r '.instances[].health'; }

@test "what runs is found by name, label and capability" {
	cell -q run greeter
	[ "$(cell discover greeter --json | jq -r '.instances[] | .cell, .health, .labels.polite, .capabilities[0]')" = "greeter
passing
yes
greeting:short" ]
	[ "$(cell discover short:greeting --json | jq -r '.instances[].cell')" = greeter ]
	[ "$(cell discover -l polite=yes,speaks=english --json | jq '.instances | length')" = 1 ]
	run -3 cell discover -l polite=no
	run -3 cell discover greeter:long
	run -3 cell discover gretter
	[[ "$output" == *"no such cell: 'gretter' (did you mean 'greeter'?)"* ]]
	run cell discover greeter -l polite=no
	[[ "$output" == *"no instance in the mesh matches"* ]]
	run -2 cell discover -l polite
	run -3 cell discover -n nosuch
	[[ "$output" == *"the mesh has no node 'nosuch'"* ]]
	run -2 cell discover "greeter@$(hostname)" -n nosuch
}

@test "instances are started until there are enough, and the reason is told if not" {
	run -0 cell deploy greeter -i 3 -l zone=a
	[ "$(cell discover greeter -p --json | jq '.instances | length')" = 3 ]
	run ! cell deploy greeter -i 2
	[[ "$output" == *"max-instances"*"1 of 2 were started, and keep running"* || "$output" == *"1 of 2 were started, and keep running"*"max-instances"* ]]
	run -1 cell deploy greeter -l zone=b
	[[ "$output" == *"has greeter, but not these labels (node.conf: labels = zone=b)" ]]
	run cell deploy greeter -l zone=a,disk=slow
	[[ "$output" == *"(node.conf: labels = zone=a disk=slow)" ]]
	run -2 cell deploy greeter --node "$(hostname)" --near "$(hostname)"
	run cell deploy nosuch
	[[ "$output" == *"no node that answers knows a cell 'nosuch'"* ]]
	run cell deploy nucleus2
	[[ "$output" == *"no node that answers knows a cell 'nucleus2'"* ]]
	[ "$(cell call nucleus withdraw '{"cell": "greeter", "count": 3}' | grep -c GONE)" = 3 ]
	[ "$(cell discover greeter --json | jq '.instances | length')" = 1 ]
}

@test "a method keeps its short name when another service gets one like it" {
	cell call nucleus list
	run ! cell call nucleus sync '{"nosuch": 1}'
	[[ $output == *SyncRequest* ]]
}

@test "a node without nucleus says what it lacks" {
	node_stop
	rm "$cells"/nucleus*
	node_start "cells = $cells" "sandbox = none"
	for verb in topology "deploy greeter"; do
		run -3 cell $verb
		[[ $output == *"this node runs no nucleus"* ]]
	done
}

@test "labels of the node count as soon as its node.conf is read again" {
	[ "$(cell topology --json | jq -r '.nodes[].labels.zone')" = a ]
	sed -i 's/^labels = .*/labels = zone=b/' "$CELL_RUNDIR/node.conf"
	kill -HUP "$core"
	until [ "$(cell topology --json | jq -r '.nodes[].labels.zone')" = b ]; do kill -0 "$core"; sleep 0.02; done
	cell -q deploy greeter -l zone=b
}

@test "who watches misses nothing, also when nucleus is killed" {
	cell discover greeter --watch --json >"$dir/seen" 2>&1 3>&- &
	watcher=$!
	cell -q run greeter
	until_so 60 grep -q '"health":"passing"' "$dir/seen"
	before=$(node_pids greeter)
	node_kill nucleus
	until_so 60 prints passing greeter_health
	[ "$(node_pids greeter)" = "$before" ]
	cell -q retire greeter
	until_so 60 grep -q '"gone":true' "$dir/seen"

	# Also what goes while there is no nucleus that would tell.
	cell -q run greeter
	until tail -n 1 "$dir/seen" | grep -q '"health":"passing"'; do kill -0 "$watcher"; sleep 0.02; done
	node_kill nucleus
	cell -q retire greeter
	until_so 60 prints 2 grep -c '"gone":true' "$dir/seen"
	kill "$watcher"
	wait "$watcher" || true
}

@test "a thousand may watch at a time, and each sees what changes" {
	cell -q run greeter
	run -0 watch_many 1000 greeter </dev/null
	[[ "$output" == "1000 "* ]]
}

@test "one that hangs is found by its callers, and so is that it goes on" {
	cell -q run greeter
	kill -STOP "$(node_pids greeter)"
	run -6 cell call -t 100ms greeter greet '{"name": "Ada"}'
	until_so 60 prints critical greeter_health
	run -3 cell discover greeter --passing
	kill -CONT "$(node_pids greeter)"
	until_so 60 prints passing greeter_health
}

@test "the mesh as a table, as JSON and as a graph" {
	cell -q deploy greeter -i 2
	run cell topology
	[[ "${lines[0]}" =~ ^NODE\ +STATE\ +CELLS$ ]]
	[[ "${lines[1]}" =~ ^test.*\ alive\ +greeter\*2\ nucleus$ ]]
	[ "$(cell topology --json | jq -r '.nodes[] | .here, .cells.greeter, .labels.zone')" = "true
2
a" ]
	[[ "$(cell topology --dot)" == "graph mesh {"*"greeter*2 nucleus"*"}" ]]
	[ "$(cell nucleus --json | jq -r '.nodes[0].instances, .preserving')" = "3
false" ]
}
