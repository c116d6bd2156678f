#!/usr/bin/env bats
# How far away other nodes are, as a gateway says that has none: what it measures, and what
# vivaldis there say, is in a file.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

setup() {
	cells=$(folder_new cells)
	cp "$CELL_BUILD/cells/vivaldi/vivaldi" "$CELL_BUILD/cells/vivaldi/vivaldi.cell" "$cells"
	: >"$cells/says"
	: >"$cells/says.sent"
	chmod 666 "$cells/says.sent"
	printf '[cell]\nname = gateway\nexec = %s %s\n' "$CELL_BUILD/tests/bin/gateway_cell" \
		"$cells/says" >"$cells/gateway.cell"
	node_start "cells = $cells" "sandbox = none" "gateway = gateway"
}

teardown() {
	node_stop
	rm -rf "$cells"
}

says() { printf '%s\n' "$@" >>"$cells/says"; }
# A coordinate at 30 ms on the first axis, height 0, error 10 %
at_30=0000f041$(printf '%064d' 0)e803

status() { cell vivaldi --json | jq -r "$1"; }
is_so() { [ "$(status "$1")" = "$2" ]; }

@test "what is measured counts, and an idle node is told of by others" {
	says "MEMBER far" "MEMBER near" "MEMBER heard-of" "UP far 80000" "UP near 5000"
	until_so 5 is_so '[.nodes[].measured_us] | tostring' '[80000,0,5000]'
	# 30 ms from here, says near: and heard-of is there, too.
	says "MESSAGE near 01${at_30}01086865617264${at_30}" # cut short
	until_so 2 is_so .rejected 1
	says "MESSAGE near 01${at_30}0108$(printf heard-of | od -An -tx1 | tr -d ' \n')0000${at_30}"
	until_so 2 is_so .samples 1
	until_so 2 grep -q '^MESSAGE near 02' "$cells/says.sent"
	[ "$(status '.nodes[] | select(.node == "heard-of") | .measured, .rtt_us > 0' | tr '\n' ' ')" = "false true " ]
	run cell vivaldi route heard-of far stranger near
	[[ "${lines[1]}" =~ ^near\ .*\ 5(\.0)?ms ]]
	[[ "${lines[4]}" =~ ^stranger\ +-\ +- ]]
	[ "$(cell vivaldi route far near --json | jq -r '.nodes[].node' | tr '\n' ' ')" = "near far " ]
	run cell vivaldi
	[[ "$output" == *"rejected   1"*"near "*" 5ms "*"far "*" 80ms "* ]]
}

@test "nonsense is counted and changes nothing" {
	says "MEMBER a" "UP a 20000" "MESSAGE a 02${at_30}00"
	until_so 5 is_so .samples 1
	before=$(status '[.coordinate, .nodes]')
	says "ROUND_TRIP a 4000000000" "MESSAGE a ffff" "MESSAGE a 02$(printf '%076d' 0 | tr 0 f)00" \
		"MESSAGE stranger 02${at_30}00" "ROUND_TRIP stranger 5"
	until_so 2 is_so .rejected 3
	[ "$(status '[.coordinate, .nodes]')" = "$before" ]
	[ "$(status .samples)" = 1 ]
}

@test "a node that starts again is where it was, unless the file makes no sense" {
	says "MEMBER a" "UP a 20000" "MESSAGE a 02${at_30}00"
	until_so 5 is_so .samples 1
	place=$(status '.coordinate.position_ms')
	[ "$place" != "$(jq -nc '[range(8) | 0]')" ]
	: >"$cells/says"
	cell -q retire vivaldi
	[ "$(status .coordinate.position_ms)" = "$place" ]
	[ "$(status .samples)" = 0 ]
	cell -q retire vivaldi
	echo nonsense >"$CELL_STATEDIR/vivaldi/coordinate"
	[ "$(status '.coordinate.position_ms | add')" = 0 ]
	cell logs vivaldi | grep -q 'not_resumed' || grep -rq not_resumed "$CELL_RUNDIR" "$dir/log"
}

@test "alone it is never woken" {
	[ "$(status '.nodes | length')" = 0 ]
	until_so 5 grep -q . "/proc/$(node_pids vivaldi)/status"
	pid=$(node_pids vivaldi)
	switches() { awk '/^voluntary_ctxt/ { print $2 }' "/proc/$pid/status"; }
	# Buffers are given back a second later, once.
	sleep 2.2
	before=$(switches)
	sleep 2.5
	[ "$(switches)" = "$before" ]
}

@test "who watches hears of all, then of changes by more than a tenth" {
	says "MEMBER a" "UP a 20000"
	until_so 5 is_so '.nodes[0].rtt_us' 20000
	cell call vivaldi watch >"$dir/seen" 2>&1 3>&- &
	watcher=$!
	until_so 5 grep -q 20000 "$dir/seen"
	for i in 1 2 3 4 5 6 7 8 9 10 11 12; do says "ROUND_TRIP a 21000"; done
	for i in 1 2 3 4 5 6 7 8 9 10 11 12; do says "ROUND_TRIP a 40000"; done
	until_so 5 grep -qE '"rttUs":(39|40)...' "$dir/seen"
	run -1 grep -E '"rttUs":21...' "$dir/seen"
	kill "$watcher"
	wait "$watcher" || true
}
