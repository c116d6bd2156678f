#!/usr/bin/env bats
# The suite of due work, on the outbox. An item is an entry in a replicated table.
# shellcheck disable=SC2034 # the helpers read them

load ../jobs/worker

due_cell=celldb
due_effects_max=1
due_down_says='entries wait in an outbox'
due_bad_says='1 entry of an outbox failed'

due_set_up() { worker_start; }

due_destination() { due_on_each worker_set_mode "$1"; }
due_add() { cell call worker Add "{\"id\": $1}" >/dev/null; }
due_add_bad() { cell call worker Add "{\"id\": $1, \"is_bad\": true}" >/dev/null; }
due_dismiss() { cell outbox drop worker; }
due_is_idle() { cell outbox list --json worker | jq -e 'all(.entries[]; .state == "failed")' >/dev/null; }

# celldb also tells of a copy that is down.
due_work_is_healthy() { ! due_health_says celldb outbox && ! due_health_says celldb 'more: cell logs'; }

setup_file() { due_start; }
teardown_file() { due_stop; }
setup() { due_enter; }
teardown() { due_leave; }

@test "a clock is ahead, and is mended" { due_clock_ahead; }
@test "a holder is frozen" { due_frozen_holder; }
@test "a holder is cut off" { due_partition; }
@test "a server is down for a day" { due_down_for_a_day; }
@test "one bad item is among good ones" { due_bad_item; }
