#!/usr/bin/env bats
# What a group leaves behind when stream.conf names another log.

load stream
load "$CELL_TOP/tests/lib/brokers"
load "$CELL_TOP/tests/lib/consensus"

setup() {
	compile_setup
	node_start "resolver = nucleus" "gateway = gateway" "spawn = nucleus"
	server_start nats "$dir/server"
	server_use
	use embedded
	launch billing "" "retries = 0"
}
teardown() {
	[ -n "$BATS_TEST_COMPLETED" ] || cell health || true
	server_stop
	node_stop
}

use() {
	echo "server = $1" >"$CELL_STATEDIR/stream/stream.conf"
	cell -q retire stream 2>/dev/null || true
	until_so 30 prints "" node_pids stream
	cell stream topics
}

stored_position() { cell call nats get_position '{"topic": "orders", "group": "billing"}' | jq -r .offset; }

leave_dead() {
	cell stream publish orders '{"id": 1, "mood": "FAILS"}'
	until_so 60 prints "0 1" lag '"\(.lag) \(.dead)"'
}

leave_unread() {
	cell -q disable billing
	until_so 30 prints "" node_pids billing
	printf '{"id": %d, "customer": 1}\n' 2 3 | cell stream publish -k 1 orders
}

@test "dead letters of the embedded log show until they are given up" {
	leave_dead
	use nats
	until_so 30 health_has "the embedded log still has 0 unread and 1 dead"
	health_has "give them up: cell stream seek orders billing here"
	cell stream seek orders billing here
	use nats
	until_so 30 prints active lag .state
	is_healthy

	use embedded
	leave_unread
	run ! use nats
	[[ $output == *"has 2 unread messages in the embedded log"* ]]
}

@test "what stays on a server shows, and is delivered after the way back" {
	use nats
	leave_dead
	leave_unread
	use embedded
	until_so 30 health_has "the nats log still has 2 unread and 1 dead"
	cell -q enable billing
	mend
	use nats
	until_so 30 prints "2 3" handled
	cell stream redrive orders billing
	until_so 30 prints 3 stored_position

	server_stop
	use embedded
	until_so 30 health_has "its former log nats may have messages, but cannot be read"
	server_run
	until_so 60 is_healthy
}

@test "what stays in a replicated topic shows" {
	consensus_start_alone
	cell call stream declare '{"name": "orders", "program": "shop", "settings": {"isReplicated": true}}'
	leave_dead
	leave_unread
	use nats
	until_so 30 health_has "the raft log still has 2 unread and 1 dead"
	cell call stream declare '{"name": "orders", "program": "shop", "settings": {}}'
	use embedded
	[ "$(cell stream topics orders --json | jq -r '.topics[0].log')" = raft ]
}
