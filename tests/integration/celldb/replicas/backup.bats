#!/usr/bin/env bats
# Backups of replicated tables, and the way back.

load "$CELL_TOP/tests/lib/replicas"

teardown() { replicas_stop; }

# fill I: the tables of vault.c, with rows
fill() {
	replicas_build "$BATS_TEST_DIRNAME/vault.c" vault -DALL
	db_on "$1" -q shards 3
	mesh_on "$1" ./vault 2>/dev/null
	db_on "$1" -q put memo id=1 >/dev/null
	db_on "$1" -q put card id=1 pin=opensesame >/dev/null
	db_on "$1" -q put post id=1 likes=5 pin=rumour >/dev/null
	seq 30 | sed 's/.*/{"id": &, "coins": 10, "pin": "box&"}/' | db_on "$1" -q put box
}

# has_all I: node I has the raft and sharded rows of fill
has_all() {
	[ "$(db_on "$1" get card 1 --json | jq -r .pin)" = opensesame ]
	[ "$(db_on "$1" scan box --json | jq -s 'map(select(.pin == "box\(.id)").coins) | add')" = 300 ]
}

@test "a backup from a node without copies has all modes, and restores on a lone node" {
	replicas_start 3 4
	fill 4
	[ "$(db_on 4 rotate-key --json | jq -c '[.rows, .databases]')" = "[32,5]" ]
	[ "$(db_on 4 replicas --json | jq -c '.copies | map(.database) | unique')" = \
		'["gossip","raft","shard-0","shard-1","shard-2"]' ]
	[[ $(db_on 4 verify) == "12 copies compared; "* ]]
	run -0 db_on 4 backup without.backup
	[[ $output == *"--keys FILE saves it"* ]]
	db_on 4 -q backup all.backup --keys all.keys
	[ "$(stat -c %a all.keys)" = 600 ]
	run -1 grep -qaE 'opensesame|cell-seal' all.backup
	db_on 2 -q rotate-key >/dev/null
	db_on 4 -q backup later.backup --keys later.keys

	mesh_up 5
	run -1 db_on 5 restore all.backup
	[[ $output == *"database raft need their key: give --keys"* ]]
	run -1 db_on 5 restore all.backup --keys later.keys
	run -2 db_on 5 restore all.keys --keys all.backup
	[[ $output == *"swap the two" ]]
	head -c -1 all.backup >short
	run -1 db_on 5 restore short --keys all.keys
	[[ $output == *"'short': it is cut short"* ]]
	LC_ALL=C sed 's/coins/coinz/' all.backup >changed
	run -1 db_on 5 restore changed --keys all.keys
	[[ $output == *"'changed': it is damaged"* ]]
	[ -z "$(ls -A "${home[5]}/state/celldb")" ]

	db_on 5 -q restore - --keys all.keys <all.backup
	has_all 5
	[ "$(db_on 5 count memo)" = 1 ]
	[ "$(db_on 5 get post 1 --json | jq -r .pin)" = rumour ]
	[ "$(db_on 5 replicas --json | jq -c '.copies | map(.state) | unique')" = '["alone","peer"]' ]
	[[ $(db_on 5 verify) == *" entries, all good" ]]
	db_on 5 -q rotate-key >/dev/null
	has_all 5
}

@test "a backup has no half of a transfer between shards" {
	replicas_start 3 3
	replicas_build "$BATS_TEST_DIRNAME/shards/ledger.c"
	db_on 1 -q shards 4
	mesh_on 1 ./ledger open 200
	for i in 1 2 3; do
		mesh_begin $i ./ledger transfer 200 "$PWD/enough"
		writers+=("$begun")
	done
	for ((i = 1; i <= ${BACKUPS:-6}; i++)); do
		db_on $((1 + i % 3)) -q backup "$i.backup"
	done
	touch enough
	wait "${writers[@]}"
	mesh_up 4
	for file in *.backup; do
		db_on 4 -q restore "$file"
		[ "$(db_on 4 scan account --json | tee -a seen | jq -s 'map(.balance) | add')" = 20000 ]
		mesh_on 4 cell -q retire celldb
		rm -r "${home[4]}/state/celldb"
	done
	jq -es 'any(.balance != 100)' seen
}
