#!/usr/bin/env bats
# A node that is no member: it finds the leader, and relays calls and watches.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { mesh_stop; }

kv() { consensus_on "$1" --retry 30s "${@:2}"; }
lead() { until_so 20 consensus_on "$1" -q transfer "${name[$1]}"; }

# watch_begin I KEY: a watch of one change, as $watcher, that prints to the file "seen"
watch_begin() {
	mesh_begin "$1" cell consensus watch --retry 30s -n 1 "$2" >seen 2>note
	watcher=$begun
	until_so 20 grep -q 'after revision' note
}

@test "it leaves a leader that has left the mesh, and takes that for no missing key" {
	mesh_start 4
	consensus_start 2
	lead 1
	lease=$(kv 3 grant --ttl 1h)
	kv 3 put a 1
	watch_begin 4 a
	lead 2
	kv 2 remove "${name[1]}"
	for i in 2 3 4; do
		mesh_on $i cell -q gateway trust remove "${name[1]}" || true
	done
	mesh_kill 1
	until_so 20 mesh_sees 3 3
	kv 3 keep --once "$lease"
	run -3 kv 3 keep --once 5
	kv 3 put a 2
	wait "$watcher"
	[ "$(cut -f 2- seen)" = $'put\ta\t2' ]
}

@test "it stays with its cluster in a merged mesh, and changes over when that is gone" {
	mesh_start 2
	consensus_start 1
	# The cluster that goes has the higher term, and the lower revision.
	for i in 1 2; do
		mesh_on 1 node_kill consensus
		kv 2 put a old
	done
	mesh_up 3
	consensus_start_alone
	for i in 1 2 3 4; do kv 3 put a new; done
	mesh_join 3
	mesh_wait 3
	mesh_on 2 cell -q call consensus watch '{"key": "YQ=="}' >seen 2>&1 3>&- &
	watcher=$!
	until_so 20 test -s seen
	mesh_on 1 node_kill consensus
	[ "$(kv 2 get a)" = old ]
	# Its only voter is silent for longer than one question waits.
	voter=$(mesh_on 1 node_pids consensus)
	kill -STOP "$voter"
	kv 2 get a >got 3>&- &
	sleep 1.5
	kill -CONT "$voter"
	wait $!
	[ "$(<got)" = old ]

	mesh_on 1 cell -q disable consensus
	(cd "${home[1]}/state/consensus" && rm -r deployed member log store)
	mesh_on 1 cell -q enable consensus
	[ "$(kv 2 get a)" = new ]
	wait "$watcher" || true
	grep -q 'is not of this cluster' seen
}

# reads_ended STATUS: node 2 has counted a command's read with that status, a pattern
reads_ended() {
	local metrics
	metrics=$(mesh_on 2 cell telemetry metrics)
	grep -qE "KeyValue/Range\",caller=\"outside\",status=\"($1)\"" <<<"$metrics"
}

# read_abandon: a command on node 2 ends while its read waits for the leader
read_abandon() {
	local voter status=0
	kv 2 get a
	voter=$(mesh_on 1 node_pids consensus)
	kill -STOP "$voter"
	mesh_on 2 timeout 0.5 cell consensus get a || true
	until_so 5 reads_ended 'CANCELLED|DEADLINE_EXCEEDED' || status=1
	kill -CONT "$voter"
	return $status
}

@test "a call that its caller gives up counts as cancelled, and as no fault" {
	mesh_start 2
	consensus_start 1
	kv 2 put a 1
	until_so 60 read_abandon
	run ! reads_ended DEADLINE_EXCEEDED
}

# watches_fill I: programs of node I open 3,300 watches; $opened says how many have begun
watches_fill() {
	local i
	opened=0
	for i in 1 2 3 4; do
		mesh_begin "$1" kv_watcher 825 >"count$1.$i"
		until_so 60 test -s "count$1.$i"
		opened=$((opened + $(<"count$1.$i")))
	done
}

has_waiter() { [ "$(mesh_on 2 cell coord locks job --json | jq '.locks[0].waiting')" = 1 ]; }

@test "idle watches leave room for other calls, and locks still pass on" {
	mesh_start 2
	consensus_start 1
	watches_fill 2
	[ "$opened" -eq 1792 ]
	watches_fill 1
	[ "$opened" -eq $((3072 - 1792)) ]
	run ! kv 2 watch a
	[[ $output == *"relays 1792 watches already"* ]]

	kv 2 put a 1
	mesh_begin 2 cell consensus lock job sh -c ': >holds; until [ -e go ]; do sleep 0.05; done'
	holder=$begun
	until_so 20 test -e holds
	mesh_begin 2 cell consensus lock --wait 30s job true
	until_so 20 has_waiter
	: >go
	wait "$holder"
	wait "$begun"
}
