#!/usr/bin/env bats
# Four processes on three nodes share a rate limit. tests/sim/limit_test.c judges each window
# by the true time; here only the times of the calls are known.
# shellcheck disable=SC2154 # mesh_begin sets $begun

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mesh_start 3
	consensus_start 3
	for i in 1 2 3; do
		mesh_on $i cell -q run coord
	done
}

teardown() { mesh_stop; }

# begin I NAME LIMIT PERIOD_MS: process I calls until it is killed, and adds its times to the file NAME
begin() {
	mesh_begin $(($1 % 3 + 1)) limit_load "${@:2}" >>"$2"
	loads[$1]=$begun
}

# end I...: kill these processes
end() {
	local i
	for i; do
		kill -9 "${loads[i]}"
		mesh_await "${loads[i]}" 2>/dev/null || true
	done
}

has_passed() { [ "$(wc -l <"$1")" -ge "$2" ]; }
is_used_up() { cell coord limits "$1" --json | jq -e '.limits[0] | .taken == .limit'; }

# kill_until TEST NAME N LIMIT PERIOD_MS: kill processes at random, and once a coord, until TEST NAME N
kill_until() {
	local i kills=0
	until [ $((kills++)) -ge 5 ] && "$1" "$2" "$3" >/dev/null 2>&1; do
		sleep 0.$((RANDOM % 3 + 1))
		i=$((RANDOM % 4))
		end $i
		begin $i "$2" "${@:4}"
		[ $kills -ne 3 ] || mesh_on $((i % 3 + 1)) node_kill coord
	done
}

# keeps_to FILE LIMIT PERIOD_MS START_MS: no call came before its window can have begun
keeps_to() {
	sort -n "$1" | awk -v limit="$2" -v period="$3" -v start="$4" '
		$1 < start + int((NR - 1) / limit) * period { print "call " NR " at " $1 - start " ms"; exit 1 }'
}

now_ms() { python3 -c 'import time; print(time.monotonic_ns() // 1000000)'; }

@test "under load they pass 90 % of the limit, and never more, also while they are killed" {
	start=$(now_ms)
	for i in 0 1 2 3; do begin $i calm 1000 3000; done
	until_so 60 has_passed calm 2001
	end 0 1 2 3
	keeps_to calm 1000 3000 "$start"
	passed=$(sort -n calm | awk 'NR == 1 { first = $1 } $1 < first + 6000' | wc -l)
	echo "$passed calls in two periods"
	[ "$passed" -ge 1800 ]

	start=$(now_ms)
	for i in 0 1 2 3; do begin $i short 1000 1000; done
	kill_until has_passed short 4000 1000 1000
	end 0 1 2 3
	keeps_to short 1000 1000 "$start"

	for i in 0 1 2 3; do begin $i long 30000 3600000; done
	kill_until is_used_up long - 30000 3600000
	end 0 1 2 3
	echo "$(wc -l <long) calls in one window"
	has_passed long 15000
	run ! has_passed long 30001
	cell coord limits long --json | jq -e '.limits | length == 1'
}

@test "two periods of one name each keep to their limit on all nodes" {
	start=$(now_ms)
	for i in 0 1 2 3; do
		mesh_begin $((i % 3 + 1)) limit_load both 100 $((1000 + i % 2 * 1000)) >>"period$((i % 2))"
		loads[i]=$begun
	done
	until_so 60 has_passed period0 401
	until_so 60 has_passed period1 201
	end 0 1 2 3
	keeps_to period0 100 1000 "$start"
	keeps_to period1 100 2000 "$start"
}
