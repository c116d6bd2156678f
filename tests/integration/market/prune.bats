#!/usr/bin/env bats
# A mesh trades on under a new key.

bats_require_minimum_version 1.5.0

load stall

setup() {
	markets_start 2
	stall_open 2 5
	buys 1
	buys 1
	until_so 60 prints agrees market_line 1 2 .check
}
teardown() { mesh_stop; }

# pruned I J: the receipts, and the bought and sold credits
pruned() { mesh_on "$1" cell market prune "m$2" --json | jq -r '"\(.receipts) \(.bought) \(.sold)"'; }
asks_for_prune() { mesh_on "$1" cell market sync "m$2" 2>&1 | grep "cell market prune m$2\$"; }

@test "a buyer removes only the receipts of its old key" {
	[ "$(pruned 1 2)" = '0 0 0' ]
	key_replace 1 2
	until_so 60 buys 1
	until_so 60 asks_for_prune 1 2
	[ "$(pruned 1 2)" = '2 10 0' ]
	[ "$(pruned 1 2)" = '0 0 0' ]
	mesh_on 1 cell market sync m2
	[ "$(market_line 1 2 '[.check, .balance]')" = '["agrees",-5]' ]
	until_so 60 mesh_on 1 cell health market
}

@test "so does a seller" {
	key_replace 2 1
	until_so 60 buys 1
	until_so 60 asks_for_prune 2 1
	[ "$(pruned 2 1)" = '2 0 10' ]
	mesh_on 2 cell market sync m1
	[ "$(market_line 2 1 '[.check, .balance, .unsigned_credits]')" = '["agrees",5,0]' ]
}
