#!/usr/bin/env bats
# Looking after the copies of a raft database: their keys, their hashes, and how they are.

load "$CELL_TOP/tests/lib/replicas"

teardown() { replicas_stop; }

start() {
	replicas_start "$@"
	replicas_build "$BATS_TEST_DIRNAME/vault.c"
	mesh_on "$2" ./vault
	db_on "$2" -q put card id=1 pin=opensesame >/dev/null
}

copy_of() { echo "${home[$1]}/state/celldb/raft"; }
pin_on() { db_on "$1" get card "$2" --json 2>/dev/null | jq -r .pin; }
keys_of() { grep -E '^[0-9]+ ' "$(copy_of "$1")/keys"; }
# copies I FILTER: jq finds it true of what `cell db replicas` says on node I
copies() { [ "$(db_on "$1" replicas --json | jq "$2")" = true ]; }
all_follow() { copies 1 '.copies | map(.state) | sort == ["follower", "follower", "leader"] '; }
health_says() { [[ $(mesh_on "$1" cell health celldb) == *$2* ]]; }
# celldbs VERB I...
celldbs() {
	local i
	for i in "${@:2}"; do
		mesh_on "$i" cell -q "$1" celldb
	done
}

@test "copies share their keys, and the log has neither those nor the plain text" {
	start 3 4
	cp "$(copy_of "$(replicas_leader)")/keys" first
	# Node 3 misses a new key.
	celldbs disable 3
	[ "$(db_on 4 rotate-key --json | jq -c '[.rows, .databases]')" = "[1,1]" ]
	db_on 4 -q put card id=2 pin=abracadabra >/dev/null
	celldbs enable 3
	until_so 30 prints "$(keys_of "$(replicas_leader)")" keys_of 3
	[ "$(keys_of 3 | wc -l)" -eq 1 ]
	run -1 grep -qF "$(keys_of 3)" first

	# All logs and stores as hexadecimal digits, which finds a key in either form.
	cat "${home[1]}"/state/consensus/log/* "$(copy_of 1)"/store.*/data.mdb | tr -d '\0' >all
	od -An -v -tx1 all | tr -d ' \n' >digits
	grep -qa vault all
	run -1 grep -qaE 'opensesame|abracadabra' all
	mapfile -t keys < <({ keys_of 3; grep -E '^[0-9]+ ' first; } | cut -d' ' -f2)
	for key in "${keys[@]}"; do
		run -1 grep -qa "$key" all
		run -1 grep -q "$(sed -E 's/../& /g; s/00 //g; s/ //g' <<<"$key")" digits
	done

	# Alone it reads and writes them. It cannot bring a new key to a majority.
	celldbs disable 1 2
	until_so 30 prints opensesame pin_on 3 1
	db_on 3 -q put card id=3 pin=third >/dev/null
	run -1 db_on 3 rotate-key
	[[ $output == *"has reached 1 of 3 copies, and needs a majority"* ]]
	celldbs enable 1
	until_so 30 prints third pin_on 1 3
}

@test "a copy that lacks its key says so, and gets it from another" {
	start 3 3
	until_so 30 prints opensesame pin_on 3 1
	celldbs disable 1 2 3
	rm "$(copy_of 3)/keys"
	celldbs enable 3
	mesh_on 3 cell -q run celldb || true # the others may be faster
	until_so 30 copies 3 'any(.copies[]; .trouble | test("lacks key 2"))'
	celldbs enable 1
	until_so 30 prints opensesame pin_on 3 1
	until_so 30 prints "$(keys_of 1)" keys_of 3
}

# spoil I: the store of node I gets a row that the log does not have. Its celldb is disabled.
spoil() (
	store=$(echo "$(copy_of "$1")"/store.*/data.mdb)
	NODE_NAME=spoiler$$ node_start
	trap node_stop EXIT
	cell -q db restore "$store"
	cell -q db put card id=666 pin=x >/dev/null
	cell -q retire celldb
	cat "$CELL_STATEDIR/celldb/data.mdb" >"$store"
)

@test "verify finds a copy that differs, and celldb replaces it" {
	start 3 4
	until_so 30 all_follow
	[[ $(db_on 4 verify) == "3 copies compared; "*" entries, all good" ]]
	celldbs disable 3
	spoil 3
	celldbs enable 3
	until_so 30 all_follow
	run -1 db_on 4 verify
	[[ $output == *"the copy of 'raft' on ${name[3]} differs from the others; celldb replaces it"* ]]
	until_so 30 test -d "$(copy_of 3)/store.2"
	until_so 30 db_on 4 verify
	[ "$(db_on 3 count card)" = 1 ]
	[ "$(pin_on 3 1)" = opensesame ]
	celldbs disable 3
	run -4 db_on 4 verify
	[[ $output == *"the copy of 'raft' on ${name[3]} was not checked"* ]]
}

@test "copies compare by themselves; one that differs serves nothing, also after a restart" {
	CELL_CELLDB_COMPARE=1 start 3 3
	until_so 30 prints opensesame pin_on 3 1
	celldbs disable 3
	spoil 3
	celldbs enable 3
	is_replaced() { db_on 1 -q put card id=2 pin=$RANDOM >/dev/null && test -d "$(copy_of 3)/store.2"; }
	until_so 40 is_replaced
	mesh_on 3 cell logs celldb | grep -q event=copy_differs

	celldbs disable 1 2 3
	touch "$(copy_of 3)/differs"
	celldbs enable 3
	until_so 30 copies 3 'any(.copies[]; .state == "differs")'
	health_says 3 "differs from the majority"
	run -124 mesh_on 3 timeout 1 cell db get card 1
	celldbs enable 1
	mesh_on 1 cell -q run celldb || true # node 3 may be faster
	until_so 30 test ! -e "$(copy_of 3)/differs"
	until_so 30 prints opensesame pin_on 3 1
}

@test "replicas and health show a copy that is down, and a lost majority" {
	start 3 4
	until_so 30 all_follow
	until_so 30 copies 4 '(.copies | length == 3 and all(.lag == 0 and .index > 0)) and .troubles == []'
	[[ $(db_on 4 replicas) =~ raft\ +${name[$(replicas_leader)]}\ +leader ]]
	[ "$(db_on 4 tables --json | jq -c 'map(.mode)')" = '["raft","local"]' ]
	[[ $(db_on 4 describe card) =~ mode\ +raft ]]
	[ "$(db_on 1 stats --json | jq -c '.copies | map([.database, .rows, .key])')" = '[["raft",1,2]]' ]

	mesh_kill 3
	until_so 30 health_says 1 "raft on ${name[3]} is down"
	mesh_kill 2
	until_so 30 health_says 1 "raft has no majority: 1 of 3"
	replicas_kill 1 celldb
	for i in 1 4; do
		until_so 30 copies $i '.copies | map(.state) == ["follower", "down", "down"]'
	done
	mesh_again 2
	mesh_again 3
	until_so 40 mesh_on 1 cell health celldb
}
