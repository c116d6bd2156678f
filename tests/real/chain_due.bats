#!/usr/bin/env bats
# The suite of due work, on chain and anvil: `make check-chain`. An item is a transfer of ID tokens.
# shellcheck disable=SC2034,SC2154 # the helpers read and set them

load "$CELL_TOP/tests/lib/due"
load chain/anvil

due_cell=chain
due_effects_max=1
due_down_says=503
due_bad_says='cell chain dismiss treasury'
due_kept='faults anvil_pids anvil_port url token me'

due_set_up() {
	token_compile
	BATS_TEST_TMPDIR=$PWD anvil_start
	touch "$faults/sent"
	account_set --poll 2s --confirmations 1
	due_on_each due_until cell chain allow
	rpc evm_setAutomine true
}
due_tear_down() { anvil_stop; }

due_destination() { echo "$1" >"$faults/mode.new" && mv "$faults/mode.new" "$faults/mode"; }
due_add() { sends "$1" >/dev/null; }
due_add_bad() { due_add 666; }
due_dismiss() { cell chain dismiss treasury; }
due_attempts() { grep -c "${payee#0x}$(printf %064x "$1")" "$faults/sent" || true; }
due_effects() { transfers | xargs -n 1 | grep -cx "${1/#52/666}" || true; }
due_holder() { due_counts due_attempts "$1" 1 && node_of "$(cell chain accounts --json | jq -r '.accounts[].node')"; }
node_of() { printf '%s\n' "${name[@]}" | grep -nx "$1" | cut -d : -f 1 | grep .; }
due_is_idle() {
	mine && cell chain list --json | jq -e 'all(.transactions[]; .state != "queued" and .state != "pending")' >/dev/null
}

setup_file() { due_start; }
teardown_file() { due_stop; }
setup() { due_enter; }
teardown() { due_leave; }

@test "a clock is ahead, and is mended" { due_clock_ahead; }
@test "a holder is frozen" { due_frozen_holder; }
@test "a holder is cut off" { due_partition; }
@test "a server is down for a day" { due_down_for_a_day; }
@test "one bad item is among good ones" { due_bad_item; }
