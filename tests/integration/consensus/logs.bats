#!/usr/bin/env bats
# Named logs, with the owner of tests/lib/journal_cell.c and by hand.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/journal"

teardown() { mesh_stop; }

@test "owners on all nodes apply the same entries, and a new one gets a snapshot" {
	mesh_start 4
	consensus_set 'election-timeout = 1s'
	consensus_start 3
	journal_run 1 2 3
	for i in 1 2 3; do
		add $i 300
	done
	[[ $(state_of 1) == "900 "* && $(state_of 2) == "$(state_of 1)" ]]

	leader=$(consensus_on 1 logs --json | jq -r '.logs[0].leader[4:5]')
	other=$((leader % 3 + 1))
	mesh_kill "$leader"
	add $other 100
	for i in $other $((other % 3 + 1)); do
		until_so 10 log_says $i '.[0].first > 1000'
	done

	# The new member gets its vote only when its owner has the state.
	mesh_begin $other cell consensus add "${name[4]}" --replaces "${name[leader]}"
	consensus_wait 3 4
	journal_run 4
	wait "$begun"
	[[ $(state_of 4) == "1000 "* && $(state_of 4) == "$(state_of $other)" ]]
	[ "$(state_of 4 .snapshots)" = 1 ]
	until_so 10 log_says 4 '.[0] .voters == 3'

	# An owner that has lost its state gets it from the others.
	mesh_on $other cell retire journal
	rm "${home[other]}/state/journal/state"
	[ "$(state_of $other)" = "$(state_of 4)" ]

	# It counts for the majority.
	mesh_down $other
	add 4 1
	[[ $(state_of 4) == "1001 "* ]]
}

@test "an append is refused outside its term and its place" {
	mesh_start 3
	consensus_set 'election-timeout = 1s'
	consensus_start 3
	log="\"log\": $(ask 1 open '"name": "orders"' | jq -r .log)"
	[ "\"log\": $(ask 2 open '"name": "orders"' | jq -r .log)" = "$log" ]
	# Nobody follows it, so the lead comes to who asks.
	read -r term last < <(ask 2 lead "$log" | jq -r '.term + " " + .last')
	append() { ask "$1" append "$log, \"term\": $term, \"previous\": $2, \"data\": \"aGk=\""; }

	[ "$(append 2 "$last" | jq -r .index)" = $((last + 1)) ]
	[ "$(ask 3 barrier "$log" | jq -r .index)" = $((last + 1)) ]
	run -7 append 1 $((last + 1))
	run -7 append 2 "$last"
	[[ $output == *"previous: $last, but the last entry is $((last + 1))"* ]]
	run -7 append 2 $((last + 1))
	[[ $output == *"call Lead"* ]]
	ask 2 lead "$log"
	append 2 $((last + 1))
	ask 3 lead "$log"
	run -7 append 2 $((last + 2))
	[[ $output == *"term $term is over"* ]]
}

@test "logs have owners, last over a restart, and can be dropped" {
	mesh_start 2
	consensus_start 1
	journal_run 1
	add 1 5
	theirs=$(consensus_on 1 logs --json | jq '.logs[0].log')
	mine=$(ask 1 open '"name": "numbers"' | jq -r .log)
	[ "$mine" != "$theirs" ]
	run -5 ask 1 lead "\"log\": $theirs"
	run -2 ask 1 open '"name": "a b"'
	[[ $output == *"name: byte 2 is not one of"* ]]
	run -1 ask 2 open '"name": "numbers"'
	[[ $output == *"named logs need a member on this node"* ]]

	run -0 consensus_on 1 drop "$mine"
	[[ $output == *'gone, with all that its owner has not stored'* ]]
	mesh_on 1 node_kill consensus
	add 1 5
	[[ $(state_of 1) == "10 "* ]]
	run -3 ask 1 lead "\"log\": $mine"
	run -3 ask 1 lead '"log": 1'
	log_says 1 'map(.owner) == ["journal"]'
	consensus_on 1 drop "$theirs"
	run -3 add 1 1
}

@test "any node locates a log, and a new member's files give it another incarnation" {
	mesh_start 3
	run -1 ask 3 locate '"name": "orders"'
	[[ $output == *"there is no consensus cluster yet"* ]]
	consensus_start 2
	run -3 ask 3 find '"name": "orders"'
	where=$(ask 3 locate '"name": "orders"')
	[ "$(jq -c '[(.nodes | sort), .isHere, .leader != null]' <<<"$where")" = \
		"[[\"${name[1]}\",\"${name[2]}\"],null,true]" ]
	[ "$(ask 2 find '"name": "orders"' | jq -c '[.log, .isHere]')" = "[$(jq .log <<<"$where"),true]" ]

	incarnation() { ask 2 open '"name": "orders"' | jq -er .incarnation; }
	before=$(incarnation)
	mesh_on 2 node_kill consensus
	until_so 20 prints "$before" incarnation
	consensus_on 1 remove "${name[2]}"
	consensus_on 2 reset
	consensus_start 2
	after=$(incarnation)
	[ "$after" != "$before" ]
}

# One packet has the heartbeats of all groups that node 1 leads, or node 2: at least half.
beats_together() {
	[ "$(mesh_on 1 cell spy --json --method exchange --count 10 consensus |
		jq -s 'map(.item.messages | length) | max')" -gt 50 ]
}

@test "a hundred logs share their heartbeats" {
	mesh_start 2
	consensus_start 2
	for i in $(seq 100); do
		ask 1 open "\"name\": \"log$i\"" >/dev/null
	done
	until_so 20 log_says 2 'length == 100 and all(.leader != "")'
	until_so 20 beats_together
}

@test "a log moves to another member, but not before its owner runs there" {
	mesh_start 2
	consensus_start 1
	journal_run 1
	add 1 5
	until_so 10 log_says 1 '.[0].first > 5'
	consensus_start 2
	run -1 consensus_on 2 remove "${name[1]}"
	[[ $output == *"would have no majority without ${name[1]}"* ]]

	journal_run 2
	until_so 20 consensus_on 2 remove "${name[1]}"
	mesh_kill 1
	add 2 5
	[[ $(state_of 2) == "10 "* ]]
	ask 2 open '"name": "another"'

	# The founder, without its log, does not begin alone again.
	rm -r "${home[1]}"/state/consensus/{log,store}
	consensus_on 2 put a 1
	mesh_again 1
	until_so 20 consensus_holds 1 a 1
}

# Packets from both members have the heartbeats of the store and of a log, or their replies.
beats_less_often() {
	[ "$(mesh_on 1 cell spy --json --method exchange --count 40 consensus | jq -s --arg log "$1" '
		[.[].item.messages[]?.group] | (map(select(. == $log)) | length) as $n |
		$n > 0 and 2 * $n < (map(select(. == "1")) | length)')" = true ]
}

@test "hundreds of logs slow down, so that they leave the store its time" {
	mesh_start 2
	consensus_start 2
	first=$(ask 1 open '"name": "first"' | jq -r .log)
	for i in $(seq 260); do
		ask 1 open "\"name\": \"log$i\"" >/dev/null
	done
	until_so 30 beats_less_often "$first"
}

# The entry takes eight round trips and more: twice the election time-out.
@test "a large entry on a long link unseats no leader" {
	mesh_start_apart 2
	consensus_set 'election-timeout = 1s'
	consensus_start 2
	log="\"log\": $(ask 1 open '"name": "orders"' | jq -r .log)"
	read -r term last < <(ask 1 lead "$log" | jq -r '.term + " " + .last')
	mesh_between 1 2 delay 125ms
	echo "{$log, \"term\": $term, \"previous\": $last,
		\"data\": \"$(head -c 2M /dev/zero | base64 -w0)\"}" | mesh_on 1 cell call consensus append -
	[ "$(ask 1 lead "$log" | jq -r .term)" = "$term" ]
}
