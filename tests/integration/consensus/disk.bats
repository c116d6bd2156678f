#!/usr/bin/env bats
# A consensus cluster whose disks stall, fill up or are damaged, and whose clocks jump.

load "$CELL_TOP/tests/lib/faulty"

setup() { faulty_start; }
teardown() { faulty_stop; }

# rejoin I: start over, as the messages and cell-consensus(8) advise
rejoin() {
	kv "$1" reset
	consensus_wait 3
	all_agree
}

# offset_of I TEXT: where the log of node I has it
offset_of() { grep -abo "$2" "$(state "$1")/log/log.1" | sed 's/:.*//; q'; }

has_logged() { mesh_on "$1" cell logs consensus | grep -q "$2"; }

@test "no live client loses its lease while the leader's disk stalls for 5 s" {
	for node in 1 2 3; do
		lease=$(kv "$node" grant --ttl 3s)
		mesh_begin "$node" cell consensus keep "$lease"
		kv "$node" put --lease "$lease" "alive/$node" yes
	done
	faulty_roles
	touch "$(state "$leader")/disk.stalls"
	kv "$leader" put during stall
	# A lease that nobody keeps measures the stall, and shows that leases do end.
	kv "$third" put --lease "$(kv "$third" grant --ttl 5s)" dead yes
	kv "$third" watch -n 1 dead --after "$(kv "$third" get dead --json | jq .revision)"
	run -3 kv "$leader" get --stale during
	rm "$(state "$leader")/disk.stalls"
	all_agree
	[ "$(kv 1 list -k alive/ | wc -l)" -eq 3 ]
	kill -0 "${all_begun[@]}"
}

@test "a leader that is slow to hand over ends no lease while its disk stalls" {
	mesh_down "$follower"
	echo 'election-timeout = 60s' >"$(state "$follower")/consensus.conf"
	mesh_again "$follower"
	consensus_wait 3
	until_so 20 kv "$third" transfer "${name[follower]}"
	lease=$(kv "$third" grant --ttl 3s)
	mesh_begin "$third" cell consensus keep "$lease"
	kv "$third" put --lease "$lease" alive yes
	touch "$(state "$follower")/disk.stalls"
	# Renewals wait behind this put. A client that waits for one sends no more.
	kill "$begun"
	run kv "$follower" -t 4s --retry 0 put during stall
	# On a busy machine the others may elect a new leader, which rightly ends the lease.
	kv "$third" get --stale alive || [ "$(consensus_leader "$third")" != "$follower" ]
}

# More than a file of the log.
fill_log() {
	for _ in {1..20}; do
		head -c 1000000 /dev/zero | kv "$third" put large
	done
}

@test "a follower with a full disk is reported, and catches up when there is room" {
	touch "$(state "$follower")/disk.full"
	status_is "$leader" ".trouble | test(\"${name[follower]}.*disk\")?"
	fill_log
	status_is "$follower" '.trouble | test("log waits")?'
	kv "$follower" put through follower
	rm "$(state "$follower")/disk.full"
	all_agree
	[ "$(wc -l <"$(state "$follower")/disk.lost")" -eq 1 ]
}

@test "a leader with a full disk hands over; with all disks full, deletes still work" {
	touch "$(state "$leader")/disk.full"
	status_is "$third" ".leader and .leader != \"${name[leader]}\""
	kv "$leader" put a 1
	touch "$(state "$follower")/disk.full" "$(state "$third")/disk.full"
	until_so 20 eval '! kv 1 put b 1'
	run ! kv 2 put c 1
	[[ $output == *"not done"*"disk is full"* ]]
	kv 3 delete a
	rm "$(state 1)/disk.full" "$(state 2)/disk.full" "$(state 3)/disk.full"
	all_agree
	run -3 kv 1 get a
	run -3 kv 1 get c
}

@test "no put is refused while the leader's disk fills up" {
	# The end of this trouble shows that the leader has heard of a sound member.
	touch "$(state "$follower")/disk.full"
	status_is "$leader" '.trouble | test("disk")?'
	rm "$(state "$follower")/disk.full"
	status_is "$leader" '(.trouble // "") == ""'
	consensus_count_begin "$third"
	touch "$(state "$leader")/disk.full"
	status_is "$third" ".leader and .leader != \"${name[leader]}\""
	consensus_count_end "$follower" "$third"
}

@test "a value that differs on one member is reported" {
	kv 1 put planted 10
	all_agree
	mesh_down "$follower"
	consensus_files "$(state "$follower")" plant planted
	mesh_again "$follower"
	status_is "$leader" ".trouble | test(\"${name[follower]}.*differ\")?"
	until_so 20 has_logged "$follower" "differs from the leader"
	[ "$(kv "$follower" get planted)" = 10 ]
	rejoin "$follower"
	[ "$(kv "$follower" get --stale planted)" = 10 ]
}

@test "a log whose tail is cut is repaired; one with damage in the middle is refused" {
	kv 1 put a in-the-middle
	kv 1 put b at-the-end
	all_agree
	mesh_kill "$follower"
	truncate -s "$(offset_of "$follower" at-the-end)" "$(state "$follower")/log/log.1"
	mesh_again "$follower"
	until_so 20 has_logged "$follower" tail_repaired
	all_agree
	[ -n "$(offset_of "$follower" at-the-end)" ]

	mesh_down "$follower"
	printf X | dd of="$(state "$follower")/log/log.1" bs=1 conv=notrunc status=none \
		seek="$(offset_of "$follower" in-the-middle)"
	mesh_again "$follower"
	until_so 20 has_logged "$follower" \
		"'$(state "$follower")/log/log.1' is damaged at byte.*cell consensus reset"
	run ! mesh_on "$follower" cell run consensus
	rejoin "$follower"
	[ "$(kv "$follower" get --stale a)" = in-the-middle ]
}

@test "a wall clock that jumps by an hour changes neither leases nor request ids" {
	request=0190a1b2-c3d4-7e5f-8a6b-7c8d9e0f1a2b
	first=$(kv 1 put --json --request "$request" once 1)
	kv 1 put --lease "$(kv 1 grant --ttl 10m)" long yes
	for jump in ahead behind; do
		lease=$(kv 1 grant --ttl 1s)
		touch "$(state "$leader")/clock.$jump" "$(state "$follower")/clock.$jump"
		until_so 20 eval "! kv 1 leases | grep -q $lease"
		all_agree
		[ "$(kv 2 put --json --request "$request" once 1)" = "$first" ]
		[ "$(kv 3 get long)" = yes ]
		rm "$(state "$leader")/clock.$jump" "$(state "$follower")/clock.$jump"
	done
}
