#!/usr/bin/env bats
# cell-broadcast(7) on Kafka. See `make check-stream`.

load "$CELL_TOP/tests/integration/stream/broadcast"
load "$CELL_TOP/tests/lib/brokers"

teardown() {
	pages_close
	server_stop
	node_stop
}

@test "each instance reads all partitions, from its start to its end" {
	compile_setup
	node_start
	server_start kafka "$dir/server"
	server_use
	cell -q run stream
	broadcast_story
}
