# Fast and wrong clocks, for all that a story starts: commands, nodes and sandboxed cells.
#
#	setup() { clock_start 5; mesh_start 3; }
#	teardown() { mesh_stop; clock_stop; }
#
# clock/preload.c does it. The product has no part in it, so it also works on released nodes.

load "$CELL_TOP/tests/lib/until"

# clock_start [SPEED]: before the nodes start. Time runs so much faster on an idle machine.
clock_start() {
	local speed=${1:-1}
	TEST_CLOCK=$(folder_new clock)
	export TEST_CLOCK
	cc -std=gnu2x -D_GNU_SOURCE -O1 -I"$CELL_TOP/core/include" -shared -fPIC \
		-o "$TEST_CLOCK/preload.so" "$CELL_TOP/tests/lib/clock/preload.c"
	test_clock init "$speed"
	chmod a+r "$TEST_CLOCK"/*
	export LD_PRELOAD=$TEST_CLOCK/preload.so
	export ASAN_OPTIONS=${ASAN_OPTIONS:-detect_leaks=0}:verify_asan_link_order=0
	[ "$speed" != 1 ] || return 0
	# A process that spins would keep its CPU from looking free.
	export CELL_BUSY_POLL=0
	test_clock run 3>&- &
	clock_pid=$!
}

# clock_start_at DATE: the same at the usual speed, for a file of tests/formats that would expire
clock_start_at() {
	clock_start 1
	test_clock date "$(date -ud "$1" +%s)"
}

# clock_set HOURS [CELL...]: shift the wall clock of the current node, such as by +8h.
# With CELL, only those cells get it. Use one of the two forms for a node.
clock_set() {
	local cell
	for cell in "${2:-}" "${@:3}"; do
		test_clock shift "$1" "$cell"
	done
}

# clock_jump_dismiss: fails until the gateway of the current node has seen the time jump
clock_jump_dismiss() { cell gateway dismiss clock-jump >/dev/null 2>&1; }

# clock_stop: after the nodes have ended
clock_stop() {
	[ -n "${TEST_CLOCK:-}" ] || return 0
	unset LD_PRELOAD
	if [ -n "${clock_pid:-}" ]; then
		kill "$clock_pid"
		wait "$clock_pid" || true
	fi
	rm -r "$TEST_CLOCK"
	unset TEST_CLOCK clock_pid
}
