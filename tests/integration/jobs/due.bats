#!/usr/bin/env bats
# The suite of due work, on jobs. An item is a run of a task whose tables are replicated.
# shellcheck disable=SC2034 # the helpers read them

load worker

due_cell='jobs'
due_effects_max=1
due_down_says='worker/work is due, but cannot start'
due_bad_says='worker/work has 1 failed run'

due_set_up() { worker_start -DBY_TASK; }

due_destination() {
	if [ "$1" = down ]; then
		due_on_each cell -q disable worker
	else
		due_on_each cell -q enable worker && due_on_each worker_set_mode "$1"
	fi
}
due_add() { cell jobs run --id "$1" worker/work "{\"id\": $1}" >/dev/null; }
due_add_bad() { cell jobs run --id "$1" worker/work "{\"id\": $1, \"is_bad\": true}" >/dev/null; }
due_dismiss() { cell jobs cancel worker/work "$1"; }
due_is_idle() { cell jobs list --json | jq -e '.jobs[0] | .waiting + .running == 0' >/dev/null; }

setup_file() { due_start; }
teardown_file() { due_stop; }
setup() { due_enter; }
teardown() { due_leave; }

@test "a clock is ahead, and is mended" { due_clock_ahead; }
@test "a holder is frozen" { due_frozen_holder; }
@test "a holder is cut off" { due_partition; }
@test "a server is down for a day" { due_down_for_a_day; }
@test "one bad item is among good ones" { due_bad_item; }
