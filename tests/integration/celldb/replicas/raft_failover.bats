#!/usr/bin/env bats
# Raft tables when the leader fails, when a majority is lost, and when the power is.
#
# The stories print how long things took. On a quiet machine, writes resume within 1.5 s of a
# leader's death, and within 5 s if its celldb hangs. A member in a minority refuses within 1 s.
#
#	POWER_LOSSES=50 BATS_TEST_TIMEOUT=3000 TEST_TIMEOUT=3000 make test T=raft_failover

load "$CELL_TOP/tests/integration/celldb/replicas/teller"

teardown() { replicas_stop; }

# longest_gap I LINE: the longest time in ms between two deposits of node I, from that line on
longest_gap() {
	tail -n "+$2" "acked-$1" | awk 'NR > 1 && $4 - last > gap { gap = $4 - last } { last = $4 }
		END { print gap }'
}

@test "writes resume when the leader dies or hangs, and no call runs out of time" {
	teller_start 3
	for fault in kill:node kill:celldb kill:consensus pause:node pause:celldb; do
		roles_find
		deposits_begin "$follower"
		line=$(wc -l <"acked-$follower")
		"replicas_${fault%:*}" "$leader" "${fault#*:}"
		deposits_await 20 "$follower"
		deposits_end
		figure "$fault: writes resume after $(longest_gap "$follower" "$line") ms"
		replicas_resume
		[[ $fault == pause:* ]] || replicas_revive "$leader" "${fault#*:}"
		consensus_wait 3
		copies_agree
	done
	books_hold 1 2 3
	# A call has 10 s.
	run ! grep DEADLINE_EXCEEDED errors-*
}

# is_refused I VERB: by celldb, and not by the caller's deadline
is_refused() {
	run --separate-stderr mesh_on "$1" ./teller "${@:2}"
	echo "$output $stderr"
	[[ $output == "UNAVAILABLE "* ]]
	[[ $stderr == *"no majority"* ]]
	took+=" $2 ${output#* } ms"
}

@test "a minority refuses writes and fresh reads, and answers stale ones" {
	teller_start 4
	for role in leader follower; do
		teller_on 4 put
		roles_find
		node=${!role} took=
		teller_on "$node" get
		teller_on 4 get
		replicas_pause $((node % 3 + 1)) node
		replicas_pause $(((node + 1) % 3 + 1)) node
		is_refused "$node" put
		is_refused "$node" get
		mesh_on "$node" ./teller stale 600000
		figure "the $role alone refuses:$took"
		# Its copy is older than this now.
		is_refused "$node" stale 1

		took=
		is_refused 4 put
		is_refused 4 get
		mesh_on 4 ./teller stale 600000
		figure "a node that is no member refuses:$took"
		replicas_resume
		consensus_wait 3
	done
}

@test "power lost by all nodes at once loses nothing that was answered" {
	teller_start 3 "cells = $CELL_BUILD/tests/faulty:$CELL_BUILD/cells"
	for node in 1 2 3; do
		touch "${home[node]}"/state/{celldb,consensus}/disk.volatile
	done
	deposits_begin 1 2 3
	for ((loss = 0; loss < ${POWER_LOSSES:-2}; loss++)); do
		# Every other time the stores are busy with their files.
		((loss % 2 == 0)) || teller_on 1 bulk $((1 + RANDOM % 8))
		deposits_await $((10 + RANDOM % 100)) 1 2 3
		mesh_kill 1 2 3
		for node in 1 2 3; do
			mesh_again "$node"
		done
	done
	deposits_await 10 1 2 3
	deposits_end
	books_hold 1 2 3
	copies_agree
	for node in 1 2 3; do
		has_lines "${home[node]}/state/celldb/disk.lost" $((loss + 1))
		cat "${home[node]}"/state/{celldb,consensus}/disk.lost >>sectors
	done
	[ -z "${POWER_LOSSES:-}" ] || figure "$(wc -l <acked) deposits;" \
		"$(grep -cvx 0 sectors) of $(wc -l <sectors) starts found sectors lost"
}
