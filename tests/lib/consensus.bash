# Helpers for stories of a consensus cluster, beside tests/lib/node and tests/lib/mesh:
#
#	load "$CELL_TOP/tests/lib/consensus"
#	setup() { mesh_start 3; consensus_start 3; }

load "$CELL_TOP/tests/lib/until"

# consensus_set LINE: a setting for all nodes of the mesh, before their cells start
consensus_set() {
	local folder
	for folder in "${home[@]/%//state/consensus}"; do
		mkdir -p "$folder"
		echo "$1" >>"$folder/consensus.conf"
	done
}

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
	[ $# -gt 0 ] || set -- $(seq "$n")
	for i; do
		until_so 30 mesh_on "$i" consensus_has "$n" ||
			{ mesh_on "$i" cell consensus status; return 1; }
	done
}

# consensus_leader [I]: the number of the leader's node, once node I (default: 1) knows one
consensus_leader() { until_so 20 consensus_name_leader "${1:-1}"; }
consensus_name_leader() {
	[[ $(mesh_on "$1" cell consensus status --json 2>/dev/null) =~ \"leader\":\"node([0-9]+)- ]] ||
		return
	echo "${BASH_REMATCH[1]}"
}

# consensus_on I WORD...: `cell consensus WORD...` on node I
consensus_on() { mesh_on "$1" cell consensus "${@:2}"; }

# consensus_count_begin I: a client on node I counts up by compare-and-set, and never retries.
# A busy machine may pause for longer than the default election time-out: set a longer one.
consensus_count_begin() {
	consensus_on "$1" -q put count 0
	mesh_begin "$1" sh -c 'n=0
		until [ -e "$0.end" ]; do
			cell -q consensus cas --retry 0 count $n $((n += 1)) || exit
			echo $n >"$0"
		done' "$BATS_TEST_TMPDIR/count"
	counter=$begun
	until_so 20 test -s "$BATS_TEST_TMPDIR/count"
}

# consensus_count_end I...: none of its calls has failed, and these nodes get its last number
consensus_count_end() {
	local i
	touch "$BATS_TEST_TMPDIR/count.end"
	wait "$counter"
	for i; do
		until_so 10 consensus_holds "$i" count "$(<"$BATS_TEST_TMPDIR/count")"
	done
}

# consensus_holds I KEY VALUE: the store of node I itself has it
consensus_holds() { [ "$(consensus_on "$1" get --stale "$2" 2>/dev/null)" = "$3" ]; }

# consensus_log I OWNER FILTER: jq's result for the only log of this cell, as node I knows it
consensus_log() { consensus_on "$1" logs --json | jq -e ".logs[] | select(.owner == \"$2\") | $3"; }

# consensus_place OWNER N: that log moves to N members, and all nodes know it
consensus_place() {
	local i
	until_so 30 consensus_on 1 place "$(consensus_log 1 "$1" .log)" --copies "$2"
	for i in "${!home[@]}"; do
		until_so 40 consensus_log "$i" "$1" "(.nodes | length) == $2 and (.is_moving | not)"
	done
}

# consensus_leave_and_return OWNER: that log moves from three members to one, and back. Then
# node $returned has forgotten more than the owner has written: also a change of members.
# A former holder forgets at its next heartbeat, so a quick round may have to be repeated.
consensus_leave_and_return() {
	local copies written
	for _ in {1..10}; do
		written=$(consensus_log 1 "$1" .committed)
		for copies in 2 1 2 3; do
			consensus_place "$1" "$copies"
		done
		for returned in 1 2 3; do
			if consensus_log "$returned" "$1" ".first > $written + 1"; then return; fi
		done
	done
	return 1
}
