#!/usr/bin/env bats
# Named logs on chosen members, and who leads them. Their owner is tests/lib/journal_cell.c.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/journal"

teardown() {
	[ -z "${stopped:-}" ] || kill -CONT "$stopped" || true
	mesh_stop
}

create() { mesh_on "$1" cell call journal create "{$2}"; }
# placed_say I FILTER: jq finds it true of the logs that `create` has made
placed_say() { log_says "$1" "map(select(.name != \"numbers\")) | $2"; }
placed() { consensus_on "$1" logs --json | jq -r ".logs | map(select(.name != \"numbers\")) | $2"; }
# shares_are I LIST: none moves, and the members hold so many logs
shares_are() {
	placed_say "$1" "all(.is_moving | not) and ([.[].nodes[]] | group_by(.) | map(length) | sort == $2)"
}
leader_of() { until_so 20 placed_say "$1" '.[0].leader != ""' && placed "$1" '.[0].leader[4:5]'; }
# each_counts I N: an entry for each of the 16 logs, which then have at least N
each_counts() {
	local log
	for log in {0..15}; do
		until_so 20 add "$1" 1 "$log" >/dev/null
		[ "$(until_so 20 state_of "$1" .count "$log")" -ge "$2" ]
	done
}
# within_ms LIMIT COMMAND...: it takes no longer. A busy machine gets SLACK times as long.
within_ms() {
	local began=${EPOCHREALTIME/./} ms
	"${@:2}"
	ms=$(((${EPOCHREALTIME/./} - began) / 1000))
	echo "$ms ms: ${*:2}"
	[ "$ms" -le $(($1 * ${SLACK:-3})) ]
}
is_written() { mesh_on "$1" timeout 1 cell call journal add '{"count": 1, "log": "0"}'; }

@test "16 logs move from three members to five and back, while members are killed" {
	mesh_start 5
	consensus_start 3
	journal_run 1 2 3
	until_so 20 create 1 '"count": 16, "copies": 3'
	shares_are 1 '[16, 16, 16]'
	each_counts 2 1

	# No owner, no vote; and the former holders stay.
	consensus_start 5
	until_so 20 placed_say 1 '[.[].nodes[]] | length >= 48 + 18'
	until_so 20 prints_part "waits for its owner 'journal'" consensus_on 4 status
	placed_say 1 'all(.voters == 3 and (.nodes | length > 3) == .is_moving)'
	journal_run 4 5
	mesh_on 2 node_kill consensus
	mesh_on 4 node_kill journal
	mesh_kill 3
	mesh_again 3
	until_so 20 mesh_on 3 cell -q run "${home[3]}/journal.cell"
	mesh_on 4 cell call journal read '{"stale": true}'
	until_so 60 shares_are 1 '[9, 9, 10, 10, 10]'
	each_counts 5 2

	# A former holder refuses its owner, and knows the leader.
	log=$(placed 1 'map(select(.is_here | not))[0].name')
	until_so 20 prints '{}' mesh_on 1 cell call journal read "{\"log\": \"$log\", \"stale\": true}"
	until_so 20 placed_say 1 'all([.leader] - .nodes == [])'
	until_so 60 log_says 1 'map(.leader) | group_by(.) | map(length) | length == 5 and max - min <= 2'

	until_so 60 consensus_on 4 remove "${name[1]}"
	mesh_kill 1
	until_so 60 consensus_on 4 remove "${name[2]}"
	mesh_kill 2
	shares_are 4 '[16, 16, 16]'
	mesh_kill 3
	each_counts 4 3
}

@test "a member is not removed before the owners on the others have its logs" {
	mesh_start 2
	consensus_start 1
	journal_run 1
	create 1 '"count": 1, "copies": 1'
	add 1 5 0
	consensus_on 1 drop "$(consensus_on 1 logs --json | jq '.logs[0].log')"
	consensus_start 2
	run -1 consensus_on 2 add "${name[2]}" --replaces "${name[1]}"
	[[ $output == *"the log '0' would have no majority without ${name[1]}"* ]]
	says_why() { [[ $(consensus_on 2 remove -t 2s "${name[1]}" 2>&1) == *"$1"* ]]; }
	until_so 30 says_why "still holds 1 named log: '0' waits until its owner 'journal' has caught up on ${name[2]}"
	journal_run 2
	until_so 30 consensus_on 2 remove "${name[1]}"
	mesh_kill 1
	[ "$(state_of 2 .count 0)" = 5 ]
}

@test "a holder that has not caught up does not count for a log's majority" {
	mesh_start 4
	consensus_start 3
	journal_run 1 2 3
	until_so 20 create 1 '"count": 1, "copies": 3'
	until_so 20 add 1 5 0
	consensus_start 4
	mesh_kill 1
	until_so 30 consensus_on 3 remove "${name[1]}"
	until_so 30 placed_say 3 ".[0] | .is_moving and (.nodes | index(\"${name[4]}\"))"
	mesh_kill 2
	is_needed() { [[ $(consensus_on 3 remove "${name[2]}" 2>&1) == *"log '0' would have no majority"* ]]; }
	until_so 30 is_needed

	mesh_again 2
	until_so 20 mesh_on 2 cell -q run "${home[2]}/journal.cell"
	journal_run 4
	until_so 60 consensus_on 3 remove "${name[2]}"
	mesh_kill 2
	[ "$(until_so 30 state_of 4 .count 0)" -ge 5 ]
}

@test "the lead leaves an owner that hangs, ends or gives it away, and a minority refuses" {
	mesh_start 4
	consensus_start 4
	journal_run 1 2 3 4
	until_so 20 create 1 '"count": 1, "copies": 3'
	other=$(placed 1 '[1, 2, 3, 4] - [.[0].nodes[][4:5] | tonumber] | .[0]')
	for i in 1 2 3 4; do
		[ "$i" = "$other" ] || until_so 20 placed_say "$i" '.[0].followed'
	done
	is_not() { [ "$(leader_of "$other")" != "$1" ]; }
	gives_away() { mesh_on "$1" cell call journal abdicate '{"log": "0"}' && is_not "$1"; }
	until_so 20 gives_away "$(leader_of "$other")"

	leader=$(leader_of "$other")
	stopped=$(mesh_on "$leader" node_pids journal | tr -d " ")
	kill -STOP "$stopped"
	within_ms 5000 until_so 20 is_not "$leader"
	until_so 20 is_written "$other"
	kill -CONT "$stopped"

	leader=$(leader_of "$other")
	mesh_on "$leader" cell retire journal
	within_ms 1500 until_so 20 is_not "$leader"
	until_so 20 is_written "$other"

	for i in {1..8}; do
		until_so 20 ask "$other" locate "\"name\": \"lone$i\", \"copies\": 1"
	done
	leader=$(leader_of "$other")
	log=$(placed "$other" "map(select(.copies == 1 and .leader == \"${name[leader]}\"))[0].log")
	mesh_kill "$leader"
	within_ms 1500 until_so 20 is_written "$other"

	# First a log lacks its majority, and then the cluster.
	within_ms 1000 run -7 ask "$other" barrier "\"log\": $log"
	[[ $output == *"too few of its holders answer"* ]]
	log=$(until_so 20 ask "$other" open '"name": "mine"' | jq .log)
	for i in 1 2 3 4; do
		[[ $i == "$other" || $i == "$leader" ]] || mesh_kill "$i"
	done
	within_ms 1000 run -7 ask "$other" barrier "\"log\": $log"
	within_ms 1000 run -7 ask "$other" locate '"name": "mine"'
}

@test "a log has a copy in each region, and can be placed anew" {
	conf=([1]='labels = region=eu' [2]='labels = disk=ssd region=eu' [3]='labels = region=us')
	mesh_start 3
	consensus_start 3
	journal_run 1 2 3
	run -1 create 1 '"count": 1, "regions": ["mars"]'
	[[ $output == *"no member of the consensus cluster is in the region 'mars'"* ]]
	until_so 20 create 1 '"count": 2, "regions": ["eu", "us"]'
	until_so 20 shares_are 1 '[1, 1, 2]'
	placed_say 1 "all(.nodes | index(\"${name[3]}\"))"
	until_so 20 add 1 5 0
	log=$(placed 1 '.[0].log')

	run -2 consensus_on 1 place "$log"
	run -2 consensus_on 1 place "$log" --regions eu,eu
	run -3 consensus_on 1 place 999 --all
	consensus_on 2 place "$log" --regions us,asia
	until_so 20 prints_part "the log '0' has no copy in the region 'asia'" mesh_on 1 cell health
	until_so 20 placed_say 1 ".[0].nodes == [\"${name[3]}\"]"
	consensus_on 2 place "$log" --all
	until_so 20 placed_say 3 '.[0].voters == 3'
	until_so 20 consensus_on 1 status
	consensus_on 2 place "$log" --regions eu
	until_so 20 placed_say 1 ".[0].nodes | length == 1 and . != [\"${name[3]}\"]"
	[ "$(until_so 20 state_of 3 .count 0)" -ge 5 ]
}

@test "a recovery keeps the logs that the survivor holds, and begins the others anew" {
	mesh_start 3
	consensus_start 2
	journal_run 1 2
	until_so 20 create 1 '"count": 2, "copies": 1'
	until_so 20 shares_are 1 '[1, 1]'
	kept=$(placed 1 'map(select(.is_here))[0].name')
	lost=$((1 - kept))
	until_so 20 add 1 5 "$kept"
	until_so 20 add 1 5 "$lost"
	before=$(state_of 1 '' "$kept")
	number=$(placed 1 "map(select(.name == \"$lost\"))[0].log")
	mesh_kill 2
	until_so 30 consensus_on 1 recover

	until_so 20 prints "$before" state_of 1 '' "$kept"
	until_so 20 add 1 1 "$lost"
	[ "$(state_of 1 .count "$lost")" = 1 ]
	placed_say 1 "length == 2 and all(.copies == 1 and .log != $number)"
	consensus_on 1 add "${name[3]}"
	journal_run 3
	until_so 30 shares_are 1 '[1, 1]'
	until_so 20 prints "$before" state_of 3 '' "$kept"

	log=$(ask 1 open '"name": "mine"' | jq .log)
	ask 1 lead "\"log\": $log"
	run ask 1 follow "\"log\": $log, \"index\": 100"
	[[ $output == *"DATA_LOSS"*"but its owner has 100"* ]]
}
