#!/usr/bin/env bats
# cell jobs hold, and release.
# shellcheck disable=SC2154 # the helpers set them

load shop
load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/servers"

setup_file() {
	node_start
	shop_build local -DTICK
	SHOP_EDIT='s/db::table/&(replicate = "raft")/' shop_build raft -DTICK
	node_stop
}
teardown_file() { node_stop; }

setup() { skip_if_sanitized; }
teardown() { if [ -n "${home[1]:-}" ]; then replicas_stop; else node_stop; fi; }

is_held() { [ "$(counted "$1" .is_held)" = true ]; }
ticks() { counted tick '.waiting + .running + .done'; }

@test "a held job takes runs and starts none, also after a restart, until it is released" {
	node_start
	shop_run local
	run -3 cell jobs hold shop/nothing
	start mail 1 hold
	reaches mail 1 running
	cell jobs hold shop/mail
	is_healthy
	start mail 2 plain
	switch open
	reaches mail 1 'done'
	until_so 60 health_says 'shop/mail waits because the queue is held'
	cell -q retire jobs
	cell jobs run --wait shop/brief '{}'
	until_so 60 health_says 'shop/mail waits because the queue is held'
	[ "$(field mail 2 .attempts)" = 0 ]
	advice 'cell jobs release'
	reaches mail 2 'done'
	until_so 60 is_healthy
}

@test "a hold of format 3 lasts until it is released" {
	node_start
	shop_run local
	cell db put shop/cell_jobs <"$CELL_TOP/tests/formats/jobs-3-hold.json"
	until_so 60 is_held mail
	start mail 1 plain
	until_so 60 health_says 'the queue is held'
	cell jobs release shop/mail
	reaches mail 1 'done'
}

@test "a hold reaches all servers, and one that was down follows it" {
	servers_start 3
	for node in 1 2 3; do dir=${home[node]} mesh_on $node shop_run raft; done
	cell jobs hold shop/mail
	cell jobs hold shop/tick
	for node in 1 2 3; do
		until_so 60 mesh_on $node is_held mail
		until_so 60 mesh_on $node health_says 'shop/tick waits because the queue is held'
	done
	before=$(mesh_on 2 ticks)
	mesh_on 2 start mail 1 plain
	mesh_on 2 cell jobs run --wait shop/brief '{}'
	[ "$(field mail 1 .attempts) $(mesh_on 2 ticks)" = "0 $before" ]

	mesh_down 3
	until_so 60 mesh_on 2 cell jobs release shop/mail
	reaches mail 1 'done'
	mesh_on 2 cell jobs release shop/tick
	for node in 1 2; do until_so 60 mesh_on $node is_healthy; done
	mesh_again 3
	until_so 60 shop_run raft
	until_so 60 prints false counted tick '.is_held // false'

	mesh_down 3
	until_so 60 mesh_on 2 cell jobs hold shop/tick
	mesh_again 3
	until_so 60 shop_run raft
	until_so 60 health_says 'shop/tick waits because the queue is held'
}

@test "a server that joins later keeps the hold of a schedule" {
	servers_start 2
	for node in 1 2; do dir=${home[node]} mesh_on $node shop_run raft; done
	until_so 60 cell jobs hold shop/tick
	mesh_up 3
	servers_join 3
	until_so 60 servers_vote 3 3
	dir=${home[3]} mesh_on 3 shop_run raft
	until_so 30 mesh_on 3 health_says 'shop/tick waits because the queue is held'
	[ "$(mesh_on 3 ticks)" = 0 ]
}

@test "a server that joins later keeps the hold of a job whose table is local" {
	servers_start 1
	shop_run local
	until_so 60 cell jobs hold shop/mail
	mesh_up 2
	servers_join 2
	until_so 60 servers_vote 2 2
	shop_run local
	start mail 1 plain
	until_so 30 health_says 'shop/mail waits because the queue is held'
	[ "$(field mail 1 .attempts)" = 0 ]
	mesh_on 1 cell jobs release shop/mail
	reaches mail 1 'done'
}

@test "so does one that gets the job while the only server with the hold is down" {
	servers_start 3
	servers_at 1
	shop_run local
	until_so 60 cell jobs hold shop/mail
	mesh_kill 1
	servers_at 2
	shop_run local
	start mail 1 plain
	until_so 60 health_says 'shop/mail waits because the queue is held'
	[ "$(field mail 1 .attempts)" = 0 ]
	key=$(<"$CELL_TOP/tests/formats/jobs-hold-key-1")
	cell consensus get "$key"
	cell jobs release shop/mail
	reaches mail 1 'done'
	[ "$(cell consensus get "$key")" = released ]
}

@test "a node keeps its hold when it becomes a server" {
	mesh_up 1
	shop_run local
	cell jobs hold shop/mail
	cell -q init --server "${ip[1]}"
	cell -q retire jobs
	start mail 1 plain
	until_so 60 cell consensus get "$(<"$CELL_TOP/tests/formats/jobs-hold-key-1")"
	until_so 60 health_says 'shop/mail waits because the queue is held'
}
