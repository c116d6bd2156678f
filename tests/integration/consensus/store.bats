#!/usr/bin/env bats
# The files of one consensus member. To time a restart with a long log:
#
#	LOG_ENTRIES=1000000 make test T=consensus/store

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/consensus"

setup() {
	NODE_NAME=store$$ node_start
	consensus_start_alone
	cell -q retire consensus
	state=$CELL_STATEDIR/consensus
}

teardown() { node_stop; }

start() {
	# The folder is another user's if the node is root's.
	chown -R --reference="$state" "$state"
	cell -q run consensus
}

kv() { cell consensus --retry 30s "$@"; }

@test "a full store takes deletes, and then writes again by itself" {
	echo 'max-size = 1M' >"$state/consensus.conf"
	start
	head -c 600000 /dev/zero | kv put a
	head -c 600000 /dev/zero | kv put b
	run ! kv put c 1
	[[ $output == *"not done"*"store is full"* ]]
	until_so 20 consensus_says '.trouble | test("store is full")?'
	[ "$(kv get b | wc -c)" -eq 600000 ]
	kv delete a
	kv put c 1
	until_so 20 consensus_says '(.trouble // "") == ""'
}

# restart WHAT: start the cell, and read what the last entries wrote
restart() {
	local since=${EPOCHREALTIME/./} pair
	start
	pair=$(kv get key/000 --json)
	[ -z "${LOG_ENTRIES:-}" ] || echo "# $1: $(((${EPOCHREALTIME/./} - since) / 1000)) ms" >&3
	[ "$(jq .version <<<"$pair")" -eq $((entries / 1000)) ]
}

@test "a member starts with a long log" {
	entries=${LOG_ENTRIES:-60000}
	# A store must also open when its folder gets descriptor 3.
	consensus_files "$state" append "$entries" 3>&-
	cp -r "$state/log" "$dir/long"
	sync "$dir"/long/*
	restart "the store has none of the log"
	cell -q retire consensus
	rm -r "$state/log"
	mv "$dir/long" "$state/log"
	restart "the store has all of it"
}

# has_keys_of_format_1: as in the files of consensus-1/
has_keys_of_format_1() {
	[ "$(kv list --json | jq -c '.pairs | map([.key, .value, .created, .modified, .version])')" = \
		'[["a","2",2,3,2],["late","3",7,7,1],["leased","ü",6,6,1]]' ]
	[ "$(kv leases --json | jq -c '[.. | objects | select(.ttl_ms) | [.ttl_ms, .keys]]')" = '[[86400000,1]]' ]
	kv revoke "$(kv get leased --json | jq -r .lease)"
	run -3 kv get leased
}

# Only the log has the key "late" and the compaction.
@test "a member file, a log and a store of format 1 open whole" {
	rm -r "${state:?}"/*
	tar -xzf "$CELL_TOP/tests/formats/consensus-1/state.tar.gz" -C "$state"
	cluster=$(sed -n 's/^cluster //p' "$state/member")
	start
	[ "$(kv put --json --request 0190a1b2-c3d4-7e5f-8a6b-7c8d9e0f1a2b a 2 | jq .revision)" -eq 3 ]
	consensus_says ".cluster == \"$cluster\""
	[ "$(kv watch --after 2 -n 5 --json | jq -r .key | xargs)" = "a gone gone leased late" ]
	run ! kv watch --after 1 -n 1
	has_keys_of_format_1
}

@test "a backup of format 1 is restored whole" {
	start
	kv restore "$CELL_TOP/tests/formats/consensus-1/backup"
	has_keys_of_format_1
}

@test "a quiet watch is told the revision from which it can resume" {
	start
	cell call consensus watch '{"key": "cXVpZXQ="}' >"$dir/notes" 3>&- &
	until_so 20 test -s "$dir/notes"
	cut=$(kv put --json other 1 | jq .revision)
	kv compact "$cut"
	until_so 8 grep -q "\"revision\":\"$cut\"" "$dir/notes"
	kill $!
}

# replace_cluster: a new one, with nothing of the old one
replace_cluster() {
	cell -q disable consensus
	rm -r "${state:?}"/*
	cell -q enable consensus
	start
}

# shellcheck disable=SC2016 # scripts for sh -c
@test "a restore into a new cluster uses no revision again, and brings back no lock" {
	start
	kv lock --ttl 1h job sh -c 'echo $CELL_LOCK_FENCE >"$0.fence"; cell consensus backup "$0"' "$dir/backup"
	for round in first second; do
		lost=$(kv put --json a "$round" | jq .revision)
		token=$(kv lock job sh -c 'echo $CELL_LOCK_TOKEN')
		replace_cluster
		run -1 kv watch --after "$lost" -n 1
		[[ $output == *"is not of this cluster"* ]]
		kv restore "$dir/backup"
		[ "$(kv put --json a new | jq .revision)" -gt "$lost" ]
		run -1 kv watch --after "$lost" -n 1
		[[ $output == *"are forgotten"* ]]
		run -7 kv txn if locked "$(<"$dir/backup.fence")" put b 1
		[ "$(kv leases --json | jq '.leases | length')" -eq 0 ]
		[ "$(kv lock --wait 0 job sh -c 'echo $CELL_LOCK_TOKEN')" -gt "$token" ]
	done

	# The advice of cell-coord(8).
	replace_cluster
	cell consensus backup - | cell consensus restore --replace -
	[ "$(kv lock job sh -c 'echo $CELL_LOCK_TOKEN')" -gt "$token" ]
}

@test "a catalog with placed logs opens whole" {
	rm -r "${state:?}"/*
	tar -xzf "$CELL_TOP/tests/formats/consensus-1/placed.tar.gz" -C "$state"
	start
	[ "$(kv logs --json | jq -c '.logs | map([.name, .copies, .regions, .is_here])')" = \
		'[["three",3,[],true],["far",0,["eu","us"],true],["all",0,[],true]]' ]
}

@test "named logs and coord's marks of format 1 open whole" {
	rm -r "${state:?}"/*
	tar -xzf "$CELL_TOP/tests/formats/consensus-1/logs.tar.gz" -C "$state"
	start
	[ "$(kv logs --json | jq -c '.logs | map([.log, .name])')" = '[[6,"orders"]]' ]
	[ "$(cell call coord GetMark '{"name": "welcome"}' | jq -r .reply)" = aGk= ]
	cell call consensus follow '{"log": 6}' >"$dir/batches" 3>&- &
	until_so 20 grep -q '"index":"2","term":"1","data":"aGk="' "$dir/batches"
	kill $!
}

@test "a log that a leader has contradicted keeps that mark" {
	rm -r "${state:?}"/*
	tar -xzf "$CELL_TOP/tests/formats/consensus-1/contradicted.tar.gz" -C "$state"
	run -8 start
	until_so 20 consensus_says '.trouble | test("older copy")'
}
