#!/usr/bin/env bats
# What a consensus cluster says when members are lost, and how it comes back from a survivor.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

teardown() { mesh_stop; }

# says I PATTERN WORD...: `cell WORD...` on node I exits with 8, and prints that
says() {
	local text status=0
	text=$(mesh_on "$1" cell "${@:3}" 2>&1) || status=$?
	# shellcheck disable=SC2053 # a pattern
	[[ $status == 8 && $text == *$2* ]]
}
summary() { consensus_on "$1" backup --stale --force --json "$BATS_TEST_TMPDIR/keys" | jq -c 'del(.file)'; }
is_linked() { mesh_on "$1" cell gateway --json | jq -e --arg ip "${ip[$2]}:" 'any(.links[]; .address | startswith($ip))'; }
ask() { mesh_on "$1" cell call consensus "$2" "{$3}"; }

@test "a silent member and a lost majority are reported, and leaving does not cause one" {
	mesh_start 4
	consensus_set 'election-timeout = 1s'
	consensus_start 3
	consensus_on 1 put a 1
	until_so 10 consensus_holds 1 a 1
	mesh_kill 3
	for i in 1 2 4; do
		until_so 20 says $i "${name[3]} does not answer (2 of 3*remove ${name[3]}" consensus status
	done
	until_so 10 mesh_on 1 cell health consensus

	for words in leave "trust remove ${name[2]}" "trust block ${name[2]}"; do
		# shellcheck disable=SC2086 # words
		run -1 mesh_on 1 cell gateway $words
		[[ $output == *"1 of 3 consensus members"*"cell consensus remove ${name[3]}" ]]
	done
	run -1 consensus_on 1 reset
	run -0 mesh_on 1 cell gateway trust block "${name[3]}"
	[[ $output == *"${name[3]} stays a consensus member"* ]]

	pid=$(mesh_on 1 node_pids consensus)
	mesh_on 1 cell gateway trust block --force "${name[2]}"
	until_so 20 says 1 "no majority*cell recover" health consensus
	mesh_on 1 consensus_says '.trouble | test("no majority")'
	run -8 mesh_on 1 cell health --mesh --json consensus
	[ "$(jq --arg node "${name[1]}" '.nodes[] | select(.node == $node) | .critical' <<<"$output")" = 1 ]
	consensus_holds 1 a 1
	mesh_on 1 cell gateway trust keep "${name[2]}"
	until_so 20 mesh_on 1 cell health consensus
	until_so 20 consensus_on 1 put a 2
	[ "$(mesh_on 1 node_pids consensus)" = "$pid" ]

	# A node that only forwards knows it once a call has failed.
	mesh_kill 2
	until_so 20 says 4 "no majority" consensus status
	until_so 20 says 4 "no majority" health consensus
}

@test "a survivor makes a new cluster, and the lost members that come back stop" {
	mesh_start 3
	consensus_set 'election-timeout = 1s'
	consensus_start 3
	log="\"log\": $(ask 1 open '"name": "orders"' | jq -r .log)"
	read -r term last < <(ask 1 lead "$log" | jq -r '.term + " " + .last')
	ask 1 append "$log, \"term\": $term, \"previous\": $last, \"data\": \"aGk=\""
	consensus_on 1 put a 1
	until_so 10 consensus_holds 1 a 1
	until_so 10 consensus_holds 2 a 1
	[ "$(summary 1)" = "$(summary 2)" ]
	run -1 consensus_on 1 recover
	[[ $output == *"the cluster has a majority"* ]]

	# The survivor misses a change and a lock.
	mesh_down 1
	lost=$(until_so 20 consensus_on 2 put --json lost yes | jq .revision)
	token=$(consensus_on 2 lock job printenv CELL_LOCK_TOKEN)
	mesh_kill 2
	mesh_kill 3
	mesh_again 1
	consensus_on 1 recover
	consensus_wait 1
	[ "$(consensus_on 1 list)" = $'a\t1' ]
	[ "$(consensus_on 1 put --json b 2 | jq .revision)" -gt "$lost" ]
	[ "$(consensus_on 1 lock job printenv CELL_LOCK_TOKEN)" -gt "$token" ]
	[ "$(ask 1 lead "$log" | jq -r .term)" -gt 1000000 ]
	mesh_begin 1 cell call consensus follow "{$log}" >"$BATS_TEST_TMPDIR/entries"
	until_so 10 grep -q aGk= "$BATS_TEST_TMPDIR/entries"

	mesh_again 2
	mesh_again 3
	for i in 2 3; do
		until_so 20 says $i "a new cluster was recovered*cell consensus reset" health consensus
	done
	until_so 20 says 1 "member of the lost cluster" consensus status
	[ "$(until_so 20 consensus_on 2 get b)" = 2 ]
	[ "$(summary 2 | jq .revision)" -lt 1000 ]
	grep -qx 'has successor' "${home[2]}/state/consensus/member"

	consensus_on 2 reset
	consensus_on 3 reset
	consensus_wait 3
	until_so 10 consensus_holds 3 b 2
	[ -e "${home[3]}/state/consensus/consensus.conf" ]
}

@test "a member's files make a new cluster on another node" {
	mesh_start 2
	mesh_on 1 consensus_start_alone
	head -c 1000000 /dev/urandom >"$BATS_TEST_TMPDIR/value"
	consensus_on 1 put big -f "$BATS_TEST_TMPDIR/value"
	consensus_on 1 put a 1
	run -1 consensus_on 2 recover
	[[ $output == *"${name[2]} is no member"* ]]
	run -3 consensus_on 2 recover "$BATS_TEST_TMPDIR"
	mesh_kill 1
	consensus_on 2 recover "${home[1]}/state/consensus"
	consensus_on 2 get big | cmp - "$BATS_TEST_TMPDIR/value"
	consensus_on 2 cas a 1 2

	# The order of a command that was killed is not carried out later.
	(printf '\1\0\0\0old'; head -c 1000 /dev/zero) >"${home[2]}/state/consensus/order"
	chmod 666 "${home[2]}/state/consensus/order"
	mesh_on 2 cell retire consensus
	[ "$(consensus_on 2 get a)" = 2 ]
	[ ! -e "${home[2]}/state/consensus/order" ]
}

@test "the only member is reset, and founds a cluster when it is told that the old one is lost" {
	mesh_start 2
	mesh_on 1 consensus_start_alone
	run -1 consensus_on 1 reset
	consensus_on 1 reset --force
	until_so 30 says 1 "${name[2]} is promised to an earlier cluster" health consensus
	consensus_on 1 remove "${name[1]}"
	until_so 20 consensus_on 1 put a 1
}

@test "a node whose mesh is mostly lost is told how to found a cluster" {
	mesh_start 3
	mesh_kill 2
	mesh_kill 3
	mesh_on 1 cell -q run consensus
	until_so 30 says 1 "gone for good, run: cell gateway leave" health consensus
	mesh_on 1 cell gateway leave
	until_so 20 consensus_on 1 put a 1
}

@test "a removed member and one that lags do not recover without --force" {
	mesh_start 5
	consensus_set 'election-timeout = 1s'
	consensus_start 5
	consensus_on 1 remove "${name[5]}"
	until_so 20 test ! -e "${home[5]}/state/consensus/deployed"
	mesh_down 2
	until_so 20 consensus_on 1 put mode new
	until_so 10 consensus_holds 1 mode new
	mesh_kill 3
	mesh_kill 4
	mesh_down 1
	until_so 20 says 5 "this one was removed" consensus status
	run -1 consensus_on 5 recover
	[[ $output == *"was removed"*"--force"* ]]

	# Nodes 1 and 2 are two of four, and elect nobody.
	mesh_again 1
	mesh_again 2
	until_so 20 is_linked 2 1
	until_so 20 says 1 "no majority" health consensus
	pid=$(mesh_on 1 node_pids consensus)
	kill -STOP "$pid"
	run consensus_on 2 recover
	kill -CONT "$pid"
	[[ $status == 1 && $output == *"${name[1]} is up and may have a newer log"* ]]
	run -1 consensus_on 2 recover
	[[ $output == *"${name[1]} has a newer log"* ]]
	consensus_on 1 recover
	[ "$(until_so 20 consensus_on 2 get mode)" = new ]
}

@test "a former member that keeps a new cluster from being founded is named" {
	mesh_start 3
	consensus_start 3
	until_so 20 consensus_on 1 remove "${name[3]}"
	until_so 20 test ! -e "${home[3]}/state/consensus/deployed"
	mesh_kill 1
	mesh_kill 2
	rm -r "${home[1]}/state/consensus" "${home[2]}/state/consensus"
	mesh_again 1
	mesh_again 2
	mesh_on 1 cell -q run consensus
	until_so 30 says 1 "${name[3]} has the files of a former member*consensus reset" health consensus
	until_so 20 says 3 "was removed*consensus reset" health consensus
	run -1 consensus_on 1 recover
	[[ $output == *"${name[3]} has the files"* ]]
	run ! consensus_on 1 remove --retry 0 "${name[3]}"
	consensus_on 3 reset
	until_so 20 consensus_on 1 put a 1
}

@test "a clone and a node that left the mesh do not recover without --force" {
	mesh_start 2
	consensus_start 2
	mesh_up 3
	mesh_down 3
	mesh_down 2
	rm -r "${home[3]}/state"
	cp -a "${home[2]}/state" "${home[3]}"
	cp "${home[2]}/run/node.conf" "${home[3]}/run"
	mesh_again 2
	consensus_wait 2
	mesh_again 3
	until_so 30 says 3 "refuses this node as a clone" health consensus
	run -1 consensus_on 3 recover
	[[ $output == *"as a clone"*"--force"* ]]
	mesh_down 3

	mesh_on 2 cell gateway leave --force
	until_so 30 says 2 "no other member is in this node's mesh" health consensus
	run -1 consensus_on 2 recover
	[[ $output == *"no other member"*"--force"* ]]
	consensus_on 2 recover --force
}

@test "a stopped node is not added, and the only member's damaged files are reset only with --force" {
	mesh_start 2
	mesh_on 1 consensus_start_alone
	mesh_down 2
	run ! consensus_on 1 add --retry 0 "${name[2]}"
	[[ $output == *"not done: ${name[2]} does not answer"* ]]

	mesh_down 1
	rm -r "${home[1]}/state/consensus/log/"*
	mesh_again 1
	run -1 consensus_on 1 reset
	[[ $output == *"could be lost; --force"* ]]
	[ -d "${home[1]}/state/consensus/store" ]
	consensus_on 1 reset --force
}
