#!/usr/bin/env bats
# The hold of an outbox that the cells postgres of several nodes share: cell-outbox(1).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/table-client/outbox/bank"
load "$CELL_TOP/tests/lib/mesh"

setup() {
	postgres_skip
	compile_setup
}
teardown() {
	postgres_stop
	mesh_stop
}

# older_run CELL: like an older release, the greeter knows no hold
older_run() {
	mkdir -p "$CELL_RUNDIR/$1.cell.d"
	printf '[cell]\nexec = %s\n' "$CELL_BUILD/cells/greeter/greeter" >"$CELL_RUNDIR/$1.cell.d/older.conf"
	cell -q run "$1"
}
hold_says() { [[ $(cell outbox hold bank 2>&1) == *"$1"* ]]; }
is_held() { cell outbox list bank --json | jq .is_held; }

@test "a hold is refused while another node would ignore it, or cannot say" {
	mesh_up 2 'observers = *'
	mesh_up 3
	mesh_up 1
	mesh_join 2
	bank_start postgres
	transfer 1
	until_so 30 cell outbox hold bank
	[ -z "$(mesh_on 2 node_pids postgres)" ]
	cell outbox release bank
	cell call postgres cell.ops.v1.Checks/Report '{}' | jq -e .holdsOutboxes

	mesh_on 2 older_run postgres
	hold_says "${name[2]} would go on sending; upgrade Cell there first"
	[ "$(is_held)" = false ]
	mesh_on 2 cell -q disable postgres
	cell outbox hold bank
	cell outbox release bank

	mesh_join 3
	until_so 30 hold_says "${name[3]} does not say whether it keeps a hold"
	[ "$(is_held)" = false ]
	cell outbox hold --force bank
	[ "$(is_held)" = true ]
	mesh_down 3
	until_so 30 hold_says "${name[3]} does not answer"
}
