#!/usr/bin/env bats
# Sharded tables on a lone node.

load "$CELL_TOP/tests/lib/replicas"

setup() {
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
	replicas_build "$BATS_TEST_DIRNAME/shards/ledger.c"
	node_start
	cell -q run celldb
}

teardown() {
	[ -z "${dir:-}" ] || node_stop
}

@test "the number of shards is chosen before the first table, and then stays" {
	run -0 cell db shards
	[ "$output" = "16 shards; the first sharded table fixes this number" ]
	[ -z "$(find "$dir" -name 'shard-*')" ]
	run -2 cell db shards 65
	[[ $output == *"choose 1 to 64"* ]]
	cell -q db shards 3
	[ "$(./ledger audit)" = "0 0" ]
	node_kill celldb
	run cell db shards 4
	[ "$status" -ne 0 ]
	[[ $output == *"the number of shards stays 3"* ]]
	[ "$(cell db shards --json | jq -c '[.count, .is_fixed, (.rows | length)]')" = "[3,true,3]" ]
}

# ids TABLE WORD...: the first column of a scan, on one line
ids() { cell db scan "$@" --csv | sed '1d; s/,.*//' | xargs; }

@test "scans and counts merge the shards in order" {
	./ledger open 3000
	[ "$(./ledger audit)" = "3000 300000" ]
	[ "$(cell db shards --json | jq '[.rows[] | tonumber] | min > 140 and add == 3000')" = true ]
	[ "$(cell db tables --json | jq '.[] | select(.name == "account") | .rows')" = 3000 ]
	[ "$(ids account --reverse)" = "$(seq 3000 -1 1 | xargs)" ]
	[ "$(ids account --from 1500 --limit 4)" = "1500 1501 1502 1503" ]
	[ "$(ids account --to 1500 --reverse --limit 3)" = "1500 1499 1498" ]
	[ "$(ids account --where 'id % 1000 == 7')" = "7 1007 2007" ]
	[ "$(cell db count account --from 11 --to 110)" = 100 ]
	for owner in 5 3 4 1 2; do
		cell -q db put note owner=$owner title=same
		cell -q db put note owner=$owner title="own$((9 - owner))"
	done
	[ "$(ids note --index title)" = "5 4 3 2 1 1 2 3 4 5" ]
	[ "$(ids note --index title --reverse --limit 7)" = "5 4 3 2 1 1 2" ]
	[ "$(ids note --from 3 --to 3)" = "3 3" ]
	[ "$(cell db get note --index owner_title 4 own5 --json | jq .n)" = 6 ]
	# Equal keys share a shard, so references work.
	cell -q db delete account 4
	[ "$(cell db count note)" = 8 ]
	run cell db put note owner=4 title=lost
	[ "$status" -ne 0 ]
}

@test "db::atomic notices a row that came into a merged scan" {
	cell -q db shards 5
	./ledger open 100
	[ "$(./ledger race)" = "2 runs, 101 accounts" ]
}

@test "serial numbers pass the rows of all shards, and tools fill in a shard key" {
	cell -q db shards 5
	./ledger open 50
	[ "$(cell db put account balance=1 --json | jq .id)" = 51 ]
	for id in 52 53 54; do cell -q db put account id=$id balance=1; done
	[ "$(cell db put account balance=1 --json | jq .id)" = 55 ]
	for owner in 1 2 3; do cell -q db put note owner=$owner n=$((owner * 100)) title=a; done
	[ "$(cell db put note owner=1 title=b --json | jq .n)" = 301 ]
	cell -q db put token uses=1
	[ "$(cell db count token)" = 1 ]
}

@test "a watch goes on exactly behind each of its points, also after a kill" {
	cell -q db shards 5
	./ledger open 20
	timeout 60 cell db watch account --json --limit 60 >seen 2>said 3>&- &
	watcher=$!
	until_so 20 grep -q watching said
	for balance in 1 2 3; do
		cell -q db update account balance=$balance --where 'id > 0'
		[ $balance -ne 2 ] || node_kill celldb
	done
	wait $watcher
	[ "$(jq -sc 'group_by(.row.id) | map(map(.row.balance)) | [length, unique]' seen)" = "[20,[[1,2,3]]]" ]
	for at in $(jq .at seen | uniq | sed -n '1p;4p;9p'); do
		jq -c "select(.at > $at)" seen >want
		timeout 60 cell db watch account --json --after "$at" --limit "$(wc -l <want)" | jq -c . >got
		cmp want got
	done
	for at in 3 $(($(jq .at seen | tail -1) + 1000)); do
		run timeout 60 cell db watch account --after $at
		[[ $output == *"no watch of this table gave it"* ]]
	done
}

@test "a migration that one shard refuses changes none" {
	replicas_build "$BATS_TEST_DIRNAME/shards/ledger.c" next -DNEXT
	./ledger open 100
	cell -q db put account id=7 balance=2000000
	run ./next audit
	[ "$status" -ne 0 ]
	[[ $output == *"balance < 1000000"*"in shard 7 of 16"* ]]
	cell -q db update account balance=3000000 --where 'id > 0'
	cell -q db update account balance=1 --where 'id > 0'
	[ "$(./next audit)" = "100 100" ]
	[ "$(cell db count account --index balance)" = 100 ]
	[ "$(./ledger audit)" = "100 100" ]
}

# has_ended: no migration is under way
has_ended() { [ "$(cell db shards --json | jq .is_migrating)" = false ]; }

@test "a migration finishes by itself after a kill at each step" {
	[ "$(id -u)" -eq 0 ] || skip "only root may stop a cell at a system call"
	replicas_build "$BATS_TEST_DIRNAME/shards/ledger.c" next -DNEXT
	cell -q db shards 3
	# It dies before the Nth write of SHARD:N: a hold, the decision, an end, the last end.
	for step in 1:1 0:2 2:2 0:3; do
		./ledger open 30
		pid=$(node_pids celldb)
		mapfile -t journals < <(find "/proc/$pid/fd" -lname "*/shard-${step%:*}/journal*" -printf '-P\n%l\n')
		strace -f -qq -o /dev/null "${journals[@]}" -p "$pid" \
			-e inject="pwrite64:signal=KILL:when=${step#*:}" 3>&- &
		tracer=$!
		until_so 10 eval "! grep -q '^TracerPid:[[:space:]]*0$' /proc/$pid/task/*/status"
		./next audit >/dev/null 2>&1 3>&- &
		program=$!
		wait $tracer || true
		kill -9 $program || true
		wait $program || true
		until_so 30 has_ended
		[ "$(cell db count account --index balance)" = 30 ]
		cell -q db put account id=1 balance=5
		for table in note account; do cell -q db drop --force $table; done
	done
}

@test "a table is dropped on all shards, or on none" {
	cell -q db shards 5
	./ledger open 40
	run cell db drop account --force
	[[ $output == *"note.owner refers to table 'account'"* ]]
	cell -q db drop note
	run cell db drop account
	[[ $output == *"has 40 rows"* ]]
	[ "$(cell db drop account --force --json | jq .rows)" = 40 ]
	[ "$(cell db shards --json | jq '[.rows[] | tonumber] | add')" = 0 ]
	[ "$(./ledger audit)" = "0 0" ]
}
