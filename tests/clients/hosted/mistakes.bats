#!/usr/bin/env bats
# cell-hosted(7): a mistake gets a clear error. It loses no row, and keeps no lock.

load "$CELL_TOP/tests/clients/hosted/depot"

setup() { node_start; }
teardown() { node_stop; }

passes() { cell call depot greet "{\"name\": \"$1\"}" | grep intercepted; }

@test "Python refuses mistakes with tables and locks" {
	consensus_start_alone
	depot_write python
	sed -i s/depot_server/mistakes_server/ "$dir/depot/depot.cell"
	cell -q run "$dir/depot"
	never_repeats_a_stream
	passes wrong_order
	passes shared_lock
	passes wrong_arguments
	passes queries
	passes stale_refusal
	passes topics
}

@test "Go refuses mistakes with tables" {
	depot_run go mistakes
	passes all
	never_repeats_a_stream
}
