#!/usr/bin/env bats
# Topics that become replicated, and those that stay on their nodes.

load stream
load "$CELL_TOP/tests/lib/clock"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

setup() { compile_setup; }
teardown() {
	[ -n "$BATS_TEST_COMPLETED" ] || for n in "${!cores[@]}"; do mesh_on "$n" report; done
	mesh_stop
	clock_stop
}

report() { cell health || true; cell stream lag || true; cell logs -n 8 stream || true; }
topic() { cell stream topics orders --json 2>/dev/null | jq -r '.topics[0] | "\(.log) \(.end)"'; }
ids() { cell stream tail -n 100000 orders --json | jq .value.id; }
count_streams() { cell call stream survey | jq ".nodes | length"; }
# obey: run the command that the health of stream names
obey() { sh -c "$(cell health stream --json | jq -r '.. | strings' | grep -o 'cell stream replicate.*')"; }
# cluster_start MEMBERS NODES [CONF-LINE]
cluster_start() {
	mesh_start "$2" "${@:3}"
	consensus_set 'election-timeout = 1s'
	consensus_start "$1"
	cell -q run stream
}

@test "a lone node needs no cluster, and its topics move when it gets one" {
	mesh_start 1
	cell -q run stream
	launch shop 'replicate = "raft"'
	launch billing 'replicate = "raft"' 'retries = 0'
	place 1 5 1
	place 6 1 1 FAILS
	until_so 60 prints "0 1" lag '"\(.lag) \(.dead)"'
	[ "$(topic)" = "raft 6" ]
	[ ! -e "$CELL_STATEDIR/stream/raft" ]

	cell -q deploy consensus
	until_so 60 eval 'cell logs stream | grep "topic_moved.*messages=6 dead=1"'
	place 7 1 1
	until_so 60 prints "1 2 3 4 5 7" handled
	mend
	cell stream redrive orders billing
	[ "$(handled)" = "1 2 3 4 5 7 6" ]
	until_so 60 is_healthy
}

@test "health names stranded messages, and its advice moves backlogs, letters and positions" {
	cluster_start 3 3 'replicas = *'
	build shop
	build billing '' 'retries = 0'
	for n in 1 2; do mesh_on $n cell -q run "$dir/shop/shop.cell"; done
	mesh_on 1 cell -q run "$dir/billing/billing.cell"
	mesh_on 1 place 1 5 1
	mesh_on 1 place 6 1 1 FAILS
	until_so 60 prints "0 1" mesh_on 1 lag '"\(.lag) \(.dead)"'
	mesh_on 2 place 11 3 1
	until_so 60 mesh_on 2 health_has "group billing on ${name[1]} does not get the 3 messages"
	until_so 60 mesh_on 1 health_has "the 3 messages on ${name[2]}"
	run -3 cell stream replicate order

	run -0 mesh_on 2 obey
	[[ $output == *"${name[1]} has moved 6 messages and 1 dead letter"* ]]
	until_so 60 prints "1 2 3 4 5 11 12 13" mesh_on 1 handled
	for n in 1 2 3; do until_so 60 prints "raft 9" mesh_on $n topic; done
	mesh_on 1 mend
	mesh_on 1 cell stream redrive orders billing
	for n in 1 2 3; do until_so 60 mesh_on $n is_healthy; done

	# The programs still name no mode.
	mesh_on 2 cell -q retire shop
	mesh_on 2 cell -q run "$dir/shop/shop.cell"
	mesh_on 2 place 14 1 1
	until_so 60 prints "1 2 3 4 5 11 12 13 6 14" mesh_on 1 handled
	mesh_on 1 cell stream seek orders billing start
	until_so 60 prints 20 mesh_on 1 count_handled
}

@test "a seek to a time skips no message after two nodes have moved theirs" {
	cluster_start 2 2 'replicas = *'
	build shop
	build billing
	for n in 1 2; do mesh_on $n cell -q run "$dir/shop/shop.cell"; done
	mesh_on 1 cell -q run "$dir/billing/billing.cell"
	mesh_on 2 place 11 9 1
	since=$(($(date +%s) + 1))
	until_so 5 eval '[ "$(date +%s)" -gt $since ]'
	mesh_on 1 place 1 2 1
	mesh_on 1 cell stream replicate orders
	until_so 60 prints "1 2 11 12 13 14 15 16 17 18 19" mesh_on 1 handled
	mesh_on 1 cell stream seek orders billing "$(date -ud "@$since" +%FT%TZ)"
	until_so 30 eval '[[ $(mesh_on 1 handled) == *" 19 1 2"* ]]'
}

@test "a move that is killed goes on, and no message overtakes it" {
	cluster_start 3 3 'replicas = *'
	cell call stream declare '{"name": "orders"}'
	seq 400 | awk '{ printf "{\"id\": %d, \"text\": \"%50000s\"}\n", $1, "" }' |
		cell stream publish orders
	pid=$(node_pids stream)
	mesh_begin 3 cell stream replicate orders
	# The mover runs in short steps, until the cluster has a part.
	has_begun() {
		kill -CONT "$pid"
		sleep 0.02
		kill -STOP "$pid"
		[[ $(mesh_on 1 topic) == "raft "[1-9]* ]]
	}
	until_so 100 has_begun || true
	moved=$(mesh_on 1 topic)
	kill -9 "$pid"
	((${moved#raft } > 0 && ${moved#raft } < 400))
	until_so 60 cell stream publish orders '{"id": 401}'
	cell stream replicate orders
	[ "$(mesh_on 1 ids)" = "$(seq 401)" ]
}

# slow_move_begin [COMMAND]: the topic gets three pages of messages and two of dead letters, which
# begin to move. COMMAND starts billing.
slow_move_begin() {
	cluster_start 1 1
	launch shop
	"${1:-launch}" billing '' 'retries = 0'
	seq -f '{"id": %g, "mood": "FAILS"}' 1100 | cell stream publish orders
	seq -f '{"id": %g}' 1101 2100 | cell stream publish orders
	until_so 90 prints "0 1100" lag '"\(.lag) \(.dead)"'
	node_slow stream 1
	mesh_begin 1 cell stream replicate orders
	until_so 60 eval '[[ $(topic) == raft* ]]'
}

@test "during a move, no command misses a message or a dead letter" {
	slow_move_begin
	cell stream topics orders --json | jq -e '.topics[0] | .end < 2100 and .messages >= 2100'
	cell stream dead orders billing --json >dead 3>&- &
	pids=$!
	ids >tailed 3>&- &
	pids+=" $!"
	cell stream seek orders billing end
	[ "$(topic)" = "raft 2100" ]
	wait $pids
	[ "$(jq -r .value.id dead)" = "$(seq 1100)" ]
	[ "$(jq -r . tailed)" = "$(seq 2100)" ]
}

@test "during a move, a redrive finds all dead letters" {
	slow_move_begin
	cell stream redrive orders billing --discard
	[ "$(topic)" = "raft 2100" ]
	mesh_await "$begun"
	[ -z "$(cell stream dead orders billing --json)" ]
}

# deploy_and_empty NAME ...: deploy the cell, and build a version that subscribes to nothing
deploy_and_empty() {
	build "$@"
	cell -q deploy .
	echo '#include <cell/cell.h>
		[[cell::service("billing")]];
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }' >billing.c
	compile billing
}

@test "during a move, a deploy counts the dead letters that it would strand" {
	slow_move_begin deploy_and_empty
	run -1 cell deploy . --check
	[[ $output == *'the topic orders has 1100 waiting messages'* ]]
}

@test "a topic that is deleted during its move leaves no message in the cluster" {
	cluster_start 1 1
	cell call stream declare '{"name": "orders"}'
	seq -f '{"id": %g}' 2100 | cell stream publish orders
	node_slow stream 1
	mesh_begin 1 cell stream replicate orders
	until_so 60 eval '[[ $(topic) == raft* ]]'
	nucleus_ask Delete stream 'topic orders'
	mesh_await "$begun"
	cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'
	[ -z "$(ids)" ]
}

# A backup saves the cluster's log and each node's store at different moments.
@test "a moved message stays in its node's store while a backup holds the publishers" {
	count_both() { cell stream topics orders --json | jq .topics[0].messages; }
	cluster_start 1 1
	cell call stream declare '{"name": "orders"}'
	seq -f '{"id": %g}' 3 | cell stream publish orders
	mkfifo "$dir/hold"
	cell call -t 100s stream hold - <>"$dir/hold" >"$dir/held" 3>&- &
	pid=$!
	echo '{"what": "PUBLISHERS"}' >"$dir/hold"
	until_so 60 test -s "$dir/held"
	mesh_begin 1 cell stream replicate orders
	until_so 60 prints "raft 3" topic
	run ! until_so 2 prints 3 count_both
	kill "$pid"
	mesh_await "$begun"
	[ "$(count_both)" = 3 ]
}

@test "tail -f does not fall silent when its topic moves" {
	cluster_start 1 1
	cell call stream declare '{"name": "orders"}'
	cell stream publish orders '{"id": 1}'
	cell stream tail -f orders >"$dir/tail" 2>&1 3>&- &
	pid=$!
	until_so 60 grep -q id "$dir/tail"
	cell stream replicate orders
	until_so 20 grep 'topic orders has moved to the consensus cluster' "$dir/tail"
	wait "$pid" || [ $? = 4 ]
}

@test "a node that was down follows, and a group outlasts a node that is no member" {
	cluster_start 1 3 'replicas = *'
	build billing
	for n in 2 3; do mesh_on $n cell -q run "$dir/billing/billing.cell"; done
	mesh_on 2 cell stream publish orders '{"id": 1}'
	until_so 60 prints "0 1" mesh_on 2 lag '"\(.lag) \(.delivered)"'
	mesh_down 2
	until_so 60 mesh_sees 3 2
	run -0 cell stream replicate orders
	[[ $output == *"warning: ${name[2]} is down"* ]]
	until_so 60 prints active lag .state
	mesh_again 2
	until_so 60 prints "raft 1" mesh_on 3 topic
	mesh_on 2 cell -q run "$PWD/billing.cell"
	cell stream publish orders '{"id": 2}'
	until_so 60 prints 2 mesh_on 3 handled

	until_so 60 prints "standby 0" mesh_on 2 lag '"\(.state) \(.lag)"'
	mesh_kill 3
	mesh_on 1 cell stream publish orders '{"id": 3}'
	until_so 60 prints "1 3" mesh_on 2 handled
}

@test "a local topic is not replicated while a node is down, and its messages count once" {
	cluster_start 1 2 'replicas = *'
	for n in 1 2; do
		mesh_on $n cell call stream declare '{"name": "orders", "settings": {"isLocal": true}}'
		mesh_on $n cell stream publish orders "{\"id\": $n}"
	done
	mesh_down 2
	until_so 60 mesh_sees 1 1
	run -4 mesh_on 1 cell stream replicate orders
	[[ $output == *"${name[2]} is down, and would keep its own"* ]]
	[ "$(mesh_on 1 topic)" = "embedded 1" ]

	mesh_again 2
	mesh_on 2 cell -q run stream
	until_so 60 prints 2 mesh_on 1 count_streams
	until_so 60 mesh_sees 1 2
	run -0 mesh_on 1 cell stream replicate orders
	[[ $output == *"${name[2]} has moved 1 message "* ]]
	[ "$(ids | sort | xargs)" = "1 2" ]
	run -0 mesh_on 1 cell stream replicate orders
	[[ $output != *"has moved"* ]]
}

# billing has handled 1 and 2 before they moved, and 3 is a dead letter. clicks is local.
@test "a stored copy has its moved messages, and a stored topic stays local" {
	clock_start_at 2026-12-31
	mesh_start 1
	tar -C "$CELL_STATEDIR" -xzf "$CELL_TOP/tests/formats/stream-1-moved.tar.gz"
	cell -q deploy consensus
	until_so 60 prints "raft 3" topic
	[ "$(ids | xargs)" = "1 2 3" ]
	[ "$(cell stream dead orders billing --json | jq .value.id)" = 3 ]
	cell call stream tail '{"topic": "orders", "last": 3}' | grep cell-handled-by
	cell call stream declare '{"name": "clicks", "prefersRaft": true}'
	[ "$(cell stream topics clicks --json | jq -r '.topics[0].log')" = embedded ]
}

# The node was killed during a move. It had the lines "early" and "a" before that.
@test "a stored move goes on, and its queued line keeps its header" {
	clock_start_at 2027-01-10
	mesh_start 1
	tar -C "$CELL_STATEDIR" -xzf "$CELL_TOP/tests/formats/stream-1-queued.tar.gz"
	cell -q deploy consensus
	until_so 60 prints 'early a queued' eval "cell stream tail lines --json | jq -r .value.text | xargs"
	run -0 cell call stream tail '{"topic": "lines", "last": 3}'
	[ "$(grep -c cell-moved-from <<<"$output")" = 3 ]
	[ "$(grep -c cell-queued-on <<<"$output")" = 1 ]
}

@test "a node gives its messages only to nodes that it trusts, and a local topic stays" {
	mesh_start 2
	for n in 1 2; do
		mesh_on $n cell call stream declare '{"name": "orders"}'
		mesh_on $n cell stream publish orders "{\"id\": $n}"
	done
	run -1 cell stream replicate orders
	[[ $output == *"run: cell deploy consensus"* ]]
	consensus_start 2
	run -1 cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'
	[[ $output == *"run: cell stream replicate orders"* ]]
	run -1 cell stream replicate orders
	[[ $output == *"${name[1]} keeps its messages"*"run there: cell stream replicate orders"* ]]
	[ "$(ids)" = 2 ]
	until_so 60 mesh_on 1 health_has "${name[1]} keeps its own"
	mesh_on 1 obey
	[ "$(ids | xargs)" = "2 1" ]
	mesh_on 1 is_healthy

	cell call stream declare '{"name": "clicks", "settings": {"isLocal": true}}'
	cell call stream declare '{"name": "clicks", "prefersRaft": true}'
	[ "$(cell stream topics clicks --json | jq -r '.topics[0].log')" = embedded ]
}

@test "a program with a replicated table has replicated topics, unless the mesh has used them" {
	cluster_start 2 3 'replicas = *'
	cell -q run celldb
	build billing
	project_enter "$dir/shop" shop
	sed 's/ ORDERS)/)/' "$sources/orders.h" >orders.h
	printf '%s\n' '[cell]' 'exec = shop' '[uses]' 'stream = app macro' 'celldb = app macro' >shop.cell
	cat >shop.c <<-'C'
		#include "orders.h"
		[[cell::service("shop")]];
		struct [[db::table(replicate = "raft")]] sale { [[db::key]] uint64_t id; };
		struct [[cell::message, stream::topic("clicks", replicate = "local")]] click { uint64_t id; };
		struct [[cell::message, stream::topic("old")]] old { uint64_t id; };
		[[cell::handler, db::atomic]] static int post(struct cell_call *call, const struct placed *in)
		{
			return placed_publish(call, in) ?: click_publish(call, &(struct click){ 1 })
				?: old_publish(call, &(struct old){ 1 });
		}
	C
	compile shop
	mesh_on 1 cell call stream declare '{"name": "old"}'
	mesh_on 1 cell stream publish old '{}'
	# The third node is no member.
	cell -q run "$dir/billing/billing.cell"
	mesh_on 2 cell -q run "$dir/shop/shop.cell"
	until_so 60 prints 3 mesh_on 2 count_streams
	mesh_on 2 cell call shop post '{"id": 7}'
	logs() { cell stream topics --json | jq -r '.topics | sort_by(.name)[].log' | xargs; }
	[ "$(mesh_on 2 logs)" = "embedded embedded raft" ]
	until_so 60 prints 7 handled
	until_so 60 is_healthy
}
