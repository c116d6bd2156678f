#!/usr/bin/env bats
# How a consensus cluster is founded, and how its members come and go.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

teardown() { mesh_stop; }

cluster_of() { consensus_on "$1" status --json | jq -r .cluster; }
forwards() { mesh_on "$1" consensus_says '.member == null and .leader != ""'; }
runs() { [ -n "$(mesh_on "$1" node_pids consensus)" ]; }
has_logged() { mesh_on "$1" cell logs consensus | grep -q "event=$2"; }

@test "a call founds nothing; deploy forms one cluster, and a fourth node forwards to it" {
	mesh_start 4
	run -1 consensus_on 1 put a 1
	[[ $output == *"no consensus cluster yet"*"cell deploy consensus --instances 3"* ]]

	mesh_on 1 cell deploy consensus --instances 3
	until_so 30 mesh_on 1 consensus_says '[.members[] | select(.votes)] | length == 3'
	n_members=0
	for i in 1 2 3 4; do
		consensus_on $i put from $i
		[ "$(consensus_on $((i % 4 + 1)) get from)" = $i ]
		[ "$(cluster_of $i)" = "$(cluster_of 1)" ]
		[ ! -e "${home[i]}/state/consensus/log" ] || n_members=$((n_members + 1))
	done
	[ $n_members -eq 3 ]
}

@test "deploy counts the members that are there" {
	mesh_start 4
	mesh_on 1 consensus_start_alone
	for i in 1 2; do
		mesh_on 1 cell deploy consensus --instances 3
		consensus_wait 3 1
	done
	[ "$(for i in 1 2 3 4; do find "${home[i]}/state" -name deployed; done | wc -l)" -eq 3 ]
}

@test "a minority founds nothing, and joins the majority's cluster later" {
	mesh_start_apart 3
	mesh_around 1 cut
	mesh_on 1 cell run consensus
	mesh_on 2 cell run consensus
	until_so 20 consensus_on 2 put a 1
	run -4 consensus_on 1 put --retry 0 a 2
	[[ $output == *"not done"*"majority"* ]]

	mesh_around 1 heal
	consensus_wait 2
	[ "$(cluster_of 1)" = "$(cluster_of 2)" ]
	consensus_holds 1 a 1
}

@test "nodes that joined the mesh later found no second cluster" {
	mesh_start 1
	consensus_start 1
	for i in 2 3; do
		mesh_up $i
		mesh_join $i
	done
	for i in 2 3; do
		until_so 20 grep -qs promised "${home[i]}/state/consensus/member"
	done
	mesh_down 1
	mesh_on 2 cell run consensus
	# Else the put may be sent to node 1, and then its outcome is unknown.
	until_so 20 mesh_on 2 consensus_says '(.leader // "") == ""'
	run -4 consensus_on 2 put --retry 0 a 1
	[ ! -e "${home[2]}/state/consensus/log" ]

	# Only the owner can say that the first one is lost.
	consensus_on 2 remove "${name[1]}"
	until_so 20 consensus_on 2 put a 1
}

@test "members that were all stopped have a leader again, without a command or a call" {
	mesh_start 3
	consensus_start 3
	consensus_on 1 put a 1
	mesh_down 2
	mesh_kill 1
	mesh_down 3
	for i in 3 1; do
		rm -rf "${home[i]}/state/log"
		mesh_again $i
		until_so 20 runs $i
	done
	until_so 20 has_logged 3 leader
	mesh_again 2
	consensus_wait 3
	[ "$(consensus_on 2 get a)" = 1 ]
}

@test "three members become five and then three, and no call fails" {
	mesh_start 5
	consensus_set 'election-timeout = 1s'
	consensus_start 3
	consensus_count_begin 1
	consensus_on 2 add "${name[4]}"
	consensus_on 5 add "${name[5]}"
	consensus_wait 5
	for i in 2 3 4 5 2 3 4 5 1; do
		consensus_on 3 -q transfer "${name[i]}" >/dev/null
	done
	consensus_on 3 remove "${name[1]}"
	consensus_on 2 remove "${name[2]}"
	consensus_wait 3 3 4 5
	until_so 10 forwards 1
	consensus_count_end 3 4 5

	# The first two are not needed any more, and a removed member may come back.
	mesh_kill 2
	consensus_on 3 put a 1
	mesh_on 1 cell retire consensus
	mesh_on 3 cell deploy consensus --node "${name[1]}"
	consensus_wait 4 1 3
	consensus_holds 1 a 1
}

@test "one command replaces a lost member, or one that has lost its state" {
	mesh_start 4
	consensus_set 'election-timeout = 1s'
	consensus_start 3
	head -c 1000000 /dev/urandom >"$BATS_TEST_TMPDIR/value"
	for i in $(seq 30); do
		consensus_on 1 -q put "big$((i % 3))" -f "$BATS_TEST_TMPDIR/value"
	done
	mesh_kill 3
	consensus_count_begin 1
	consensus_on 1 add "${name[4]}" --replaces "${name[3]}"
	consensus_wait 3 1 2 4

	mesh_down 2
	(cd "${home[2]}/state/consensus" && rm -r deployed member log store)
	mesh_again 2
	until_so 20 forwards 2
	consensus_on 2 add "${name[2]}"
	consensus_wait 3 1 2 4
	consensus_count_end 2 4
	until_so 10 has_logged 2 snapshot_installed
	consensus_on 2 get --stale big1 | cmp - "$BATS_TEST_TMPDIR/value"

	# The lost one turns up again, and learns that it was replaced.
	consensus_on 1 transfer "${name[4]}"
	mesh_again 3
	until_so 20 forwards 3
}

@test "a change of members that cannot work is refused with its reason" {
	mesh_start 3
	consensus_start 3
	run -3 consensus_on 1 add nowhere
	[[ $output == *"the mesh has no node 'nowhere'"* ]]
	run -7 consensus_on 1 add "${name[2]}"
	run -3 consensus_on 1 remove nowhere
	run -3 consensus_on 1 transfer nowhere
	run -5 mesh_on 1 cell call consensus invite '{}'
	[[ $output == *"only consensus cells"* ]]

	# The leader refuses its own removal, too.
	consensus_on 1 -q transfer "${name[2]}" >/dev/null
	mesh_kill 3
	# Node 3 may have led, and a change that is sent to it has an unknown outcome.
	until_so 20 mesh_on 1 consensus_says ".leader != \"${name[3]}\" and any(.members[]; .leads) and
		all(.members[]; .answers == (.node != \"${name[3]}\"))"
	run -1 consensus_on 1 remove "${name[2]}"
	[[ $output == *"only 1 of 2 members would answer"* ]]
	consensus_on 1 remove "${name[3]}"
	consensus_on 1 remove "${name[2]}"
	run -1 consensus_on 1 remove "${name[1]}"
	consensus_on 1 put a 1
}

@test "a member of another cluster is refused and reported, and both keep their keys" {
	for i in 1 2; do
		mesh_up $i
		consensus_start_alone
		cell consensus put a $i
	done
	mesh_join 2
	mesh_wait 2
	run -7 consensus_on 1 add "${name[2]}"
	[[ $output == *"${name[2]} is a member of another cluster"* ]]
	until_so 20 mesh_on 1 consensus_says '.trouble | test("another cluster")'
	consensus_holds 1 a 1
	consensus_holds 2 a 2
}

@test "a member that lacks its log or its id does not start" {
	mesh_start 1
	consensus_start 1
	cell consensus put a 1
	for part in log member; do
		cell retire consensus
		mv "$CELL_STATEDIR/consensus/$part" "$dir/kept"
		run -8 cell run consensus
		[[ $output == *"'$part' is missing from the state folder"* ]]
		cell disable consensus
		mv -T "$dir/kept" "$CELL_STATEDIR/consensus/$part"
		cell enable consensus
		[ "$(cell consensus get a)" = 1 ]
	done
}

@test "a survivor's keys go into a new cluster when the majority has lost its files" {
	mesh_start 3
	consensus_start 3
	consensus_on 1 put a 1
	until_so 10 consensus_holds 3 a 1
	for i in 1 2 3; do
		[ $i -ne 3 ] || consensus_on 3 backup --stale "$BATS_TEST_TMPDIR/keys"
		mesh_on $i cell disable consensus
		(cd "${home[i]}/state/consensus" && rm -r deployed member log store)
	done
	for i in 1 2 3; do
		mesh_on $i cell enable consensus
	done
	consensus_start 3
	consensus_on 2 restore "$BATS_TEST_TMPDIR/keys"
	[ "$(consensus_on 1 get a)" = 1 ]
}

@test "members keep their place when their nodes get other names" {
	mesh_start 1
	consensus_start 1
	consensus_on 1 put a 1
	mesh_down 1
	name[1]=node1-new$$
	mesh_on 1 cell init --name "${name[1]}"
	mesh_again 1
	for i in 2 3; do
		mesh_up $i
		mesh_join $i
	done
	consensus_start 3

	mesh_on 3 cell gateway leave
	mesh_down 3
	name[3]=node3-new$$
	mesh_on 3 cell init --name "${name[3]}"
	mesh_again 3
	mesh_join 3
	until_so 20 consensus_on 2 add "${name[3]}"
	consensus_wait 3
	consensus_on 3 cas a 1 2
}
