#!/usr/bin/env bats
# More instances than one may have connections to, by quota.

load "$CELL_TOP/tests/lib/node"

setup() {
	cells=$(folder_new cells)
	cp "$CELL_BUILD/cells/nucleus/nucleus" "$CELL_BUILD/cells/nucleus/nucleus.cell" \
		"$CELL_BUILD/cells/greeter/greeter" "$cells"
	printf '[cell]\nname = greeter\nmax-instances = 50\n' >"$cells/greeter.cell"
	printf '[cell]\nname = broken\nexec = /bin/false\nrestart = never\n' >"$cells/broken.cell"
	node_start "cells = $cells" "sandbox = none" "resolver = nucleus" "spawn = nucleus" \
		"[quota]" "connections = 20"
}

teardown() {
	node_stop
	rm -rf "$cells"
}

@test "all of many instances are started, asked and ended" {
	[ "$(cell deploy greeter -i 50 --json | jq '[.instances[].instance] | unique | length')" = 50 ]
	run -0 cell health greeter --json
	[ "$(jq '[.instances[] | select(.healthy)] | length' <<<"$output")" = 50 ]
	[ "$(cell top --once --json -n 50ms greeter |
		jq '[.instances[] | select(.methods | length > 0)] | length')" = 50 ]
	# The nucleus is one, and cellcore.
	[ "$(cell down --json | jq .processes)" = 52 ]
}

@test "a program that does not start is tried once, however many are wanted" {
	run ! cell deploy broken -i 10
	[ "$(grep -c 'event=spawned instance=broken' "$dir/log")" = 1 ]
}
