#!/usr/bin/env bats
# cell-deployment(7): its commands run as typed.

load "$CELL_TOP/tests/lib/story"

teardown() {
	cell -q down --force || true
	rm -rf "$dir"
}

@test "from nothing to ten instances, a rollout, and back" {
	node_folder guide
	cd "$dir"
	export CELL_GATEWAY_LISTEN=127.$((1 + $$ / 250 % 250)).$((1 + $$ % 250)).1:7411
	# Other stories may have a node1, and two nodes of one name are in each other's way.
	sed -n '/^\.Bd/,/^\.Ed/{/^\./d; p}' "$CELL_TOP/man/cell-deployment.7" |
		sed -n "s/--node-id 1/--node-id $$/; 1,/^cell forget/p" >guide
	[ "$(wc -l <guide)" -ge 20 ]
	sh -ex guide >out 2>&1 3>&- || { cat out; false; }
	grep -q 'warning: the mesh has 1 node' out
	grep -qx 'ada has 5' out
	grep -q 'class MyServiceClient' my-service/my_service.py
	[ "$(grep -c 'my-service, revision [123], has 10 instances' out)" -eq 3 ]
	[ "$(cell ps --json | jq '[.instances[] | select(.cell == "my-service")] | length')" -eq 0 ]
}
