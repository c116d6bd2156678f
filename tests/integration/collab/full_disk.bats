#!/usr/bin/env bats
# Documents on a full disk: cell-collab(8).
# second tier: takes long
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/backup/mesh"
load "$CELL_TOP/tests/lib/disks"
load clients

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mesh_up 1
	disks_mount celldb consensus
}
teardown() {
	disks_unmount
	mesh_stop
}

# part N: an update with a large value, whose key is "partN"
part() {
	unhex <<<"0101$(number "$1")002301016D$(string "part$1")$(number 500000)"
	head -c 500001 /dev/zero
}
send() { visit a "$(update "$(part "$1" | hex)")"; }

fills_and_recovers() {
	local n
	until_so 60 put a "$(typed 1 0 a)"
	attend ada a
	disk_fill 1
	# The files have some room of their own.
	for n in {10..24}; do send "$n" 2>said || break; done
	grep 'UNAVAILABLE.*cannot store documents' said
	until_so 60 grep UNAVAILABLE ada.end
	run ! heard ada "$(string "part$n")"
	run ! cell health collab
	[[ $output == *'cannot store documents'* ]]

	disk_free 1
	until_so 60 prints a text_of a
	attend bob a
	send "$n"
	until_so 60 heard bob "$(string "part$n")"
	until_so 60 cell health collab
	cell retire collab
	[ "$(cell collab export talks/deck/a - | grep -ao 'part[0-9]*' | wc -l)" = $((n - 9)) ]
}

@test "a lone node passes no unstored edit on, says so, and recovers" {
	fills_and_recovers
}

@test "a server passes no unstored edit on, says so, and recovers" {
	cell -q init --server "${ip[1]}"
	until_so 60 servers_vote 1 1
	fills_and_recovers
}
