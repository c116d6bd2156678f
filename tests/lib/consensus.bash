# Helpers for stories of a consensus cluster, beside tests/lib/node and tests/lib/mesh:
#
#	load "$CELL_TOP/tests/lib/consensus"
#	setup() { mesh_start 3; consensus_start 3; }

load "$CELL_TOP/tests/lib/until"

# consensus_start N: the first N nodes of the mesh are the members
consensus_start() {
	local i
	for ((i = 1; i <= $1; i++)); do
		mesh_on "$i" cell -q run consensus
	done
	consensus_wait "$1"
}

# consensus_start_alone: the node of node_start is the only member
consensus_start_alone() {
	cell -q run consensus
	until_so 20 consensus_says '.leader != "" and .leader != null'
}

# consensus_says FILTER: jq finds it true of this node's status
consensus_says() {
	[ "$(cell consensus status --json 2>/dev/null | jq "$1")" = true ]
}

# consensus_has N: this node is one of N members, all of which vote and answer a leader
consensus_has() {
	consensus_says "(.member | . != null and . != \"\") and any(.members[]; .leads) and
		(.members | length == $1 and all(.votes and .answers))"
}

# consensus_wait N [I...]: until that is so on these nodes (default: the first N)
consensus_wait() {
	local i n=$1
	shift
	for i in ${*:-$(seq "$n")}; do
		until_so 30 mesh_on "$i" consensus_has "$n" ||
			{ mesh_on "$i" cell consensus status; return 1; }
	done
}

# consensus_leader [I]: the number of the leader's node, once node I (default: 1) knows one
consensus_leader() { until_so 20 consensus_name_leader "${1:-1}"; }
consensus_name_leader() {
	mesh_on "$1" cell consensus status --json 2>/dev/null | jq -r .leader |
		sed -nE 's/^node([0-9]+)-.*/\1/p' | grep .
}
