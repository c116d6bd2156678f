# Helpers for stories of three consensus members whose disks fail: see tests/lib/faulty/cell.c.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

faulty_start() {
	mesh_start 3 "cells = $CELL_BUILD/tests/faulty:$CELL_BUILD/cells"
	consensus_start 3
	faulty_roles
}

# faulty_roles: set $leader, $follower and $third to the numbers of their nodes
faulty_roles() {
	leader=$(consensus_leader)
	follower=$((leader % 3 + 1)) third=$(((leader + 1) % 3 + 1))
}

# faulty_stop: as mesh_stop; after a failure it shows the members' logs
faulty_stop() {
	local i
	for i in "${!home[@]}"; do
		rm -f "$(state "$i")/disk.stalls"
		[ -n "${BATS_TEST_COMPLETED:-}" ] || mesh_on "$i" cell logs consensus | tail -n 12
	done
	mesh_stop
}

# state I: the state folder of node I's member
state() { echo "${home[$1]}/state/consensus"; }

# kv I ARGUMENT...: cell consensus on node I
kv() { mesh_on "$1" cell consensus --retry 20s "${@:2}"; }

# status_is I FILTER: wait until that is true of node I's status
status_is() { until_so 40 mesh_on "$1" consensus_says "$2" || { kv "$1" status; return 1; }; }

# all_agree: a new put reaches the store of each member, and none reports trouble
all_agree() {
	local i
	until_so 20 kv 1 put mark $((++mark))
	for i in 1 2 3; do
		until_so 30 has_mark "$i"
		status_is "$i" '(.trouble // "") == ""'
	done
}
has_mark() { [ "$(kv "$1" get --stale mark 2>/dev/null)" = "$mark" ]; }
