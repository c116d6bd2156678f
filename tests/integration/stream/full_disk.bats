#!/usr/bin/env bats
# Raft topics on three nodes whose disks fill up.

load stream
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/disks"

teardown() {
	[ -n "$BATS_TEST_COMPLETED" ] || for i in "${!cores[@]}"; do
		mesh_on "$i" cell health || true
	done
	disks_unmount
	mesh_stop
}

# start CELL...: these have the disk that fills up
start() {
	compile_setup
	mesh_start 3
	disks_mount "$@"
	consensus_set 'election-timeout = 1s'
	consensus_start 3
	for topic in orders bulk; do
		cell call stream declare "{\"name\": \"$topic\", \"settings\": {\"isReplicated\": true}}"
	done
	for i in 1 2 3; do until_so 60 prints 0 end_on "$i"; done
	full=$(consensus_on 1 logs --json | jq -r '.logs[0].leader[4:5]')
	other=$((full % 3 + 1))
}

end_on() { mesh_on "$1" cell stream topics bulk --json | jq -r '.topics[0].end'; }
# publish I COUNT: large messages
publish() { printf '{"a": "%900000s"}\n' $(seq "$2") | mesh_on "$1" cell stream publish bulk; }

# topics_go_on CELL: the full node leads the log and delivers to a group; CELL reports its disk
topics_go_on() {
	build billing 'replicate = "raft"'
	mesh_on "$full" cell -q run "$PWD/billing.cell"
	until_so 60 prints active mesh_on "$full" lag .state
	mesh_on "$other" cell -q run "$PWD/billing.cell"
	until_so 60 prints standby mesh_on "$other" lag .state

	disk_fill "$full"
	[ "$1" != consensus ] || until_so 30 says_full "$full" consensus
	publish "$other" 24
	until_so 30 says_full "$full" "$1"
	mesh_on "$full" cell stream publish orders '{"id": 7}'
	until_so 60 prints 7 mesh_on "$other" handled

	disk_free "$full"
	until_so 60 prints 24 end_on "$full"
	until_so 60 mesh_on "$full" cell health
	until_so 60 prints standby mesh_on "$full" lag .state
}

@test "topics and their groups go on while the leader's copy has a full disk" {
	start stream
	topics_go_on stream
}

@test "topics and their groups go on while the leader's log has a full disk" {
	start consensus
	topics_go_on consensus
}

all_refuse() {
	local i
	for i in 1 2 3 1 2 3 1 2 3; do
		[[ $(mesh_on "$i" cell stream publish bulk '{}' 2>&1) == *"is full"* ]] || return
		sleep 0.1
	done
}

@test "with all disks full the lead stays, and goes to the first node that has room" {
	start consensus stream
	for i in 1 2 3; do disk_fill "$i"; done
	for i in 1 2 3; do until_so 30 says_full "$i" stream; done
	until_so 30 logs_are_quiet all_refuse
	disk_free "$other"
	until_so 30 publish "$other" 1
}

@test "a topic on a full disk holds up no other in the outbox" {
	start stream
	project_enter "$dir/both" both
	printf '%s\n' '[cell]' 'exec = both' '[uses]' 'stream = app macro' 'celldb = app macro' >both.cell
	cat >both.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("both")]];
		struct [[cell::message, stream::topic("here")]] here { const char *text; };
		struct [[cell::message, stream::topic("bulk", replicate = "raft")]] bulk { uint64_t id; };
		[[cell::handler, db::atomic]] static int post(struct cell_call *call, const struct here *in)
		{
			return here_publish(call, in) ?: bulk_publish(call, &(struct bulk){ 1 });
		}
	C
	cell -q run celldb
	compile both
	cell -q run "$PWD/both.cell"
	cell call both post '{}'
	until_so 60 prints 1 end_on 1
	disk_fill 3
	until_so 60 refuses_here
	printf '{"text": "%1000000s"}' '' | cell call both post -
	until_so 60 prints 2 end_on 1
	disk_free 3
	until_so 60 prints 0 cell db count cell_outbox
}

refuses_here() { ! printf '{"text": "%900000s"}\n' '' | cell stream publish here; }

@test "health is good when the disk has room again, without a further publish" {
	mesh_start 1
	disks_mount stream
	cell call stream declare '{"name": "here"}'
	disk_fill 1
	until_so 60 refuses_here
	health_has "no room on its disk"
	disk_free 1
	until_so 10 is_healthy
}
