#!/usr/bin/env bats
# The suite of due work, on market. An item is the receipt of a purchase from node 4, another mesh.
# shellcheck disable=SC2034,SC2154 # the helpers read and set them

load "$CELL_TOP/tests/lib/due"
load stall

due_cell=market
due_effects_max=1
due_down_says='receipts wait for mesh m4'
due_bad_says='receipts wait for mesh m4'
due_kept='keys'

due_set_up() {
	local node
	mesh_up 4
	for node in 1 2 3 4; do
		market_join_dht $node
	done
	for node in 1 4; do
		mesh_on $node cell -q mesh create >/dev/null
		keys[node]=$(mesh_on $node cell mesh key)
	done
	mesh_on 1 cell -q mesh accept "${keys[4]}" as m4
	mesh_on 4 cell -q mesh accept "${keys[1]}" as m1
	servers_at 1
	stall_open 4 5
	due_on_each due_until buys_here
	echo works >mode
}
due_tear_down() { seller_set works; }

buys_here() { buys "$(printf '%s/run\n' "${home[@]}" | grep -nx "$CELL_RUNDIR" | cut -d : -f 1)"; }
sql() {
	local rows
	rows=$(cell db -q sql --write --csv --store market "$1") && tail -n +2 <<<"$rows"
}
unsent() { sql "SELECT id FROM cell_market_unsent WHERE id != '0'"; }
seller_signal() { mesh_on 4 node_pids market | xargs -r kill "$1"; }
n_submits() {
	mesh_on 4 cell call market cell.ops.v1.Ops/Stats '{}' |
		jq '[.methods[]? | select(.method | endswith("/Submit")).calls // 0 | tonumber] | add // 0'
}

seller_set() {
	seller_signal -CONT
	mesh_on 4 cell -q enable celldb
	mesh_on 4 cell -q enable market
	case $1 in
	stalls) seller_signal -STOP ;;
	fails) mesh_on 4 cell -q disable celldb ;;
	down) mesh_on 4 cell -q disable market ;;
	esac
}
due_destination() { echo "$1" >mode && seller_set "$1"; }

# The seller gets the buyer's time.
seller_follow_clock() {
	local hours=$((($(date +%s) - $(CELL_RUNDIR='' date +%s) + 1800) / 3600))
	mesh_on 4 clock_set "+${hours}h"
}

# A purchase needs a seller that works. The hold keeps the receipt back meanwhile.
due_add() {
	local before
	due_until cell -q market hold
	seller_follow_clock
	seller_set works
	before=$(due_until unsent)
	due_until buys_here
	unsent | grep -vxF "${before:--}" | head -1 >"receipt.$1"
	n_submits >"submits.$1"
	seller_set "$(<mode)"
	due_until cell -q market release
}
due_add_bad() { sql "INSERT INTO cell_market_unsent (mesh, id) VALUES ('${keys[4]}', '0')"; }
due_dismiss() { sql "DELETE FROM cell_market_unsent WHERE id = '0'"; }
due_attempts() { echo $(($(n_submits) - $(<"submits.$1"))); }
due_effects() { mesh_on 4 sql "SELECT count(*) FROM cell_market_receipts WHERE id = '$(cat "receipt.$1" 2>/dev/null)'"; }
# There is no lease. Each node sends each receipt.
due_holder() { due_health_says market "$due_down_says" && echo 2; }
due_is_idle() { prints 0 sql "SELECT count(*) FROM cell_market_unsent WHERE id != '0'"; }

setup_file() { due_start; }
teardown_file() { due_stop; }
setup() { due_enter; }
teardown() { due_leave; }

@test "a clock is ahead, and is mended" { due_clock_ahead; }
@test "a holder is frozen" { due_frozen_holder; }
@test "a holder is cut off" { due_partition; }
@test "a server is down for a day" { due_down_for_a_day; }
@test "one bad item is among good ones" { due_bad_item; }
