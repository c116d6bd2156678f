#!/usr/bin/env bats
# Topics with replicate = "raft".

load stream
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"

setup() { compile_setup; }
teardown() {
	[ -z "${frozen:-}" ] || kill -CONT "$frozen"
	[ -n "$BATS_TEST_COMPLETED" ] || for n in "${!cores[@]}"; do mesh_on "$n" report; done
	[ -n "$BATS_TEST_COMPLETED" ] || [ -z "${new:-}" ] || on_copy report
	[ -z "${new:-}" ] || on_copy cell -q down || true
	if [ ${#cores[@]} -gt 0 ]; then mesh_stop; else node_stop; fi
}

report() { cell health || true; cell stream lag || true; cell logs -n 8 stream || true; }
on_copy() { CELL_RUNDIR=$dir/new CELL_STATEDIR=$new "$@"; }
topic_is() { [ "$(cell stream topics orders --json 2>/dev/null | jq -r '.topics[0] | "\(.log) \(.end)"')" = "$1" ]; }

@test "one node delivers to a group, and another goes on when it dies" {
	mesh_start 3
	consensus_start 3
	cell -q run stream
	build shop 'replicate = "raft"'
	shop=$dir/shop/shop.cell billing=$dir/billing/billing.cell
	for n in 1 2; do
		# These nodes have built nothing. They learn of the topic from the log.
		until_so 60 mesh_on $n topic_is "raft 0"
	done
	build billing
	cell -q run "$shop"
	mesh_on 1 cell -q run "$billing"
	until_so 60 prints active mesh_on 1 lag .state
	mesh_on 2 cell -q run "$billing"
	place 1 20 3
	until_so 60 prints 20 mesh_on 1 count_handled
	until_so 60 prints "standby 0" mesh_on 2 lag '"\(.state) \(.lag)"'
	[ "$(mesh_on 2 count_handled)" = 0 ]
	run ! mesh_on 2 cell stream seek orders billing start
	[[ $output == *"this node does not deliver"* ]]

	# The instance on node 2 does not serve node 1. That is no attempt.
	mesh_on 1 cell -q retire billing
	place 21 1 3
	until_so 60 prints 21 mesh_on 1 count_handled
	[ "$(mesh_on 1 lag .failed)" = 0 ]

	mesh_down 1
	until_so 60 eval 'cell -q stream publish orders "{\"id\": 22}"'
	until_so 60 eval '[[ $(mesh_on 2 handled) == 22* ]]'
	mesh_again 1
	until_so 60 prints standby mesh_on 1 lag .state
	[ "$(mesh_on 1 count_handled)" = 21 ]
	mesh_on 1 in_order
}

@test "a node that cannot reach the subscriber hands its group over" {
	mesh_start 3
	consensus_start 3
	cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'
	for n in 1 2; do until_so 60 mesh_on $n topic_is "raft 0"; done
	build billing
	mesh_on 1 cell -q run "$PWD/billing.cell"
	until_so 60 prints active mesh_on 1 lag .state
	mesh_on 2 cell -q run "$PWD/billing.cell"
	mesh_on 1 cell -q disable billing
	until_so 60 prints "" mesh_on 1 node_pids billing
	cell stream publish orders '{"id": 7}'
	until_so 60 prints 7 mesh_on 2 handled
	until_so 60 mesh_on 1 is_healthy
}

@test "a group goes to the standby that runs the subscriber, not to another that is refused" {
	mesh_start 3
	consensus_start 3
	cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'
	for n in 1 2 3; do until_so 60 mesh_on $n topic_is "raft 0"; done
	build billing
	mesh_on 1 cell -q run "$PWD/billing.cell"
	until_so 60 prints active mesh_on 1 lag .state
	for n in 2 3; do mesh_on $n cell -q run "$PWD/billing.cell"; done
	for n in 1 2; do
		mesh_on $n cell -q disable billing
		until_so 60 prints "" mesh_on $n node_pids billing
	done
	cell stream publish orders '{"id": 7}'
	until_so 60 prints 7 mesh_on 3 handled
	[[ $(mesh_on 2 cell logs stream) != *event=group_trouble* ]]
}

@test "a member that has lost its copy fetches one" {
	mesh_start 3
	consensus_start 3
	cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'
	until_so 60 mesh_on 1 topic_is "raft 0"
	# The log forgets entries after twice 32 MiB.
	printf '{"a": "%900000s"}\n' $(seq 80) | cell stream publish orders
	until_so 60 mesh_on 1 topic_is "raft 80"
	mesh_on 1 cell -q disable stream
	until_so 60 prints "" mesh_on 1 node_pids stream
	rm -r "${home[1]}/state/stream/raft"
	mesh_on 1 cell -q enable stream
	until_so 60 mesh_on 1 topic_is "raft 80"
	mesh_on 1 cell logs stream | grep copy_fetched
	mesh_on 1 cell stream publish orders '{}'
	topic_is "raft 81"
}

@test "a copy returns to a former holder while nobody publishes" {
	mesh_start 3
	consensus_start 3
	cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'
	until_so 60 mesh_on 1 topic_is "raft 0"
	mesh_on 1 cell stream publish orders '{}'
	consensus_leave_and_return stream
	until_so 60 mesh_on "$returned" topic_is "raft 1"
	until_so 60 mesh_on "$returned" cell health stream
}

@test "a restored copy needs a cluster, and becomes its log" {
	node_start "resolver = nucleus" "gateway = gateway" "spawn = nucleus"
	cell -q deploy consensus
	cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'
	until_so 60 cell stream publish orders '{"id": 1}'
	[ -d "$CELL_STATEDIR/stream/raft" ]
	until_so 60 is_healthy
	cell -q backup "$dir/node.tar"
	new=$dir/new/state
	on_copy cell -q restore "$dir/node.tar"
	on_copy cell -q init --name "copy$$"
	on_copy cell -q up
	run -4 on_copy cell stream publish orders '{"id": 2}'
	until_so 60 on_copy health_has "run: cell deploy consensus"
	on_copy cell -q deploy consensus
	until_so 60 on_copy topic_is "raft 1"
	on_copy cell stream publish orders '{"id": 2}'
	[ "$(on_copy cell stream tail orders --json | jq .value.id | xargs)" = "1 2" ]
}

@test "a group starts over when a new cluster has made its topic again" {
	mesh_start 2
	consensus_start 1
	replicate() { cell call stream declare '{"name": "orders", "settings": {"isReplicated": true}}'; }
	publish() { printf '{"id": %d}\n' "$@" | cell stream publish -k 1 orders; }
	cell -q run stream
	build billing "" 'timeout = "10m"'
	mesh_on 1 replicate
	mesh_on 1 cell -q run "$dir/billing/billing.cell"
	mesh_on 1 publish 1 2
	until_so 60 prints "1 2" mesh_on 1 handled
	# Its position moves on while the log is replaced.
	mesh_on 1 cell stream publish orders '{"id": 3, "mood": "HANGS"}'
	until_so 60 prints 1 mesh_on 1 attempts 3

	frozen=$(mesh_on 1 node_pids stream)
	kill -STOP "$frozen"
	mesh_on 1 cell -q disable consensus
	until_so 60 prints "" mesh_on 1 node_pids consensus
	rm -r "${home[1]}/state/consensus"
	mesh_on 1 cell -q enable consensus
	cell -q run consensus
	until_so 60 cell consensus remove "${name[1]}"
	consensus_start 2
	replicate
	publish 4 5 6 7
	kill -CONT "$frozen"
	until_so 60 mesh_on 1 topic_is "raft 4"
	touch "${home[1]}/state/billing/released"
	until_so 30 prints "1 2 3 4 5 6 7" mesh_on 1 handled
}
