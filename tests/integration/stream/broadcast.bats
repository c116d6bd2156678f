#!/usr/bin/env bats
# Subscribers with broadcast = true: cell-broadcast(7).

load broadcast
load "$CELL_TOP/tests/lib/brokers"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/follow"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup() { compile_setup; }
teardown() {
	[ -z "${pid:-}" ] || kill -CONT "$pid" 2>/dev/null || true
	pages_close
	server_stop
	if [ ${#cores[@]} -gt 0 ]; then mesh_stop; else node_stop; fi
}

start() {
	node_start
	cell -q run stream
}

@test "each instance gets the messages from its start to its end" {
	start
	broadcast_story
}

@test "so it does on NATS" {
	node_start
	server_start nats "$dir/server"
	server_use
	cell -q run stream
	broadcast_story
}

@test "a restart of stream repeats nothing, and health tells of a missed message" {
	start
	build chat
	page_open one
	say a
	page_has one 'hi a'
	cell -q retire stream
	say rude b
	page_has one 'hi a b'
	health_has "instance $instance of chat: it has missed message 1: mind your words"
	run ! cell stream seek lines chat-heard start
	[[ $output == *'is a broadcast'* ]]
}

@test "a stream that nobody reads is cut off, and the others go on" {
	start
	build chat
	page_open slow
	cell call chat watch >"$dir/quick" 3>&- &
	pages+=($!)
	page_has quick hi
	pid=${pages[0]}
	kill -STOP "$pid"
	for i in $(seq 16); do
		say "$(printf '%900000s' "line$i")"
		until_so 60 grep -q "line$i" "$dir/quick"
	done
	kill -CONT "$pid"
	until_so 60 grep -q 'too slow' "$dir/slow.end"
}

@test "instances on three nodes get every line, also after one node is lost" {
	mesh_start 3
	consensus_start 3
	cell -q run stream
	build chat
	for n in 1 2 3; do mesh_on $n page_open page$n; done
	for n in 1 2 3; do mesh_on $n cell call chat say "{\"text\": \"$n\"}"; done
	for n in 1 2 3; do page_has page$n 'hi 1 2 3'; done
	mesh_kill 3
	until_so 60 mesh_on 1 say 4
	for n in 1 2; do until_so 60 eval "[[ \$(page page$n) == 'hi 1 2 3 4'* ]]"; done
}

@test "a rollout can make a subscriber a broadcast, and a rollback undoes that" {
	mesh_start 1
	cell -q run stream
	build chat
	cp chat broadcasting
	sed 's/, broadcast = true//; s/heard_id(call)/in->after/; s/heard_[a-z]*(call[^)]*)/cell_sleep_ms(call, 1)/' "$sources/chat.c" >chat.c
	compile chat
	cell -q deploy .
	cell -q scale chat 2
	say a
	until_so 60 prints 1 lag .delivered
	mv broadcasting chat
	cell -q deploy . --wait 100ms --steps 100
	say b
	until_so 60 prints '3 0' lag '"\(.delivered) \(.lag)"'
	cell -q rollout undo chat --wait 100ms --steps 100
	say c
	until_so 60 prints '5 0' lag '"\(.delivered) \(.lag)"'
	is_healthy
}

@test "a deploy and health tell of a topic that is not replicated, and their advice works" {
	servers_start 3
	cell -q run stream
	build chat
	cell call stream declare '{"name": "lines"}'
	sed -i /celldb/d chat.cell
	say early
	run cell deploy . --instances 3
	echo "$output"
	[[ $output == *'cell stream replicate lines'* ]]
	mesh_on 2 page_open far
	say lost
	until_so 90 health_has 'cell stream replicate lines'
	cell stream replicate lines
	until_so 60 is_healthy
	say shared
	page_has far 'hi shared'
}

@test "during a move, instances get the new lines, and a new page gets no old one" {
	mesh_start 1
	consensus_start 1
	cell -q run stream
	build chat
	cell call stream declare '{"name": "lines"}'
	say {1..2100}
	page_open one
	node_slow stream 1
	mesh_begin 1 cell stream replicate lines
	until_so 60 eval "cell stream topics lines --json | jq -e '.topics[0].log == \"raft\"'"
	say new
	page_resume two
	mesh_await "$begun"
	say last
	page_has two last
	page_has one 'hi new last'
}

# page_open_local: the page "one" of a topic that is still in the node's own store
page_open_local() {
	mesh_start 1
	consensus_start 1
	cell -q run stream
	build chat
	cell call stream declare '{"name": "lines"}'
	say early
	page_open one
}

@test "a move waits for an instance that is behind" {
	page_open_local
	kill -STOP "$pid"
	say a b
	mesh_begin 1 cell stream replicate lines
	until_so 60 eval "cell stream topics lines --json | jq -e '.topics[0].log == \"raft\"'"
	[ "$(lag .lag)" = 2 ]
	say c
	kill -CONT "$pid"
	mesh_await "$begun"
	say d
	page_has one 'hi a b c d'
	is_healthy
}

@test "an instance gets what a node publishes that has moved earlier" {
	mesh_start 2 'replicas = *'
	consensus_start 2
	for n in 2 1; do mesh_on $n cell call stream declare '{"name": "lines"}'; done
	mesh_on 2 say elsewhere
	mesh_on 1 say early
	mesh_on 1 build chat
	mesh_on 1 page_open one
	mesh_on 1 say slow{1..6}
	mesh_begin 2 cell stream replicate lines
	until_so 60 eval "mesh_on 2 cell logs stream | grep topic_moved"
	mesh_on 2 say far
	mesh_await "$begun"
	mesh_on 2 say last
	page_has one 'hi slow1 slow2 slow3 slow4 slow5 slow6 far last'
}

@test "a restart of stream and a new log after it repeat no line" {
	mesh_start 2
	consensus_start 2
	cell call stream declare '{"name": "lines", "settings": {"isReplicated": true}}'
	build chat
	page_open one
	say a b
	page_has one 'hi a b'
	cell -q retire stream
	until_so 60 prints 'active 0' lag '"\(.state) \(.lag)"'
	# This brings node 1 up to date, and so its copy begins the next log.
	mesh_on 1 cell stream tail lines
	cell -q consensus drop "$(consensus_log 2 stream .log)"
	until_so 60 test -d "$CELL_STATEDIR/stream/raft.old"
	until_so 60 say c
	page_has one 'hi a b c'
}

@test "health tells of an instance that a move has left behind" {
	page_open_local
	say slow{1..100}
	cell stream replicate lines
	until_so 30 health_has "instance $instance of chat: it has missed message"
	say new
	until_so 30 eval '[[ $(page one) == "hi slow1 "*" new" ]]'
}

@test "health tells of a cell that is beyond the node's limit" {
	start
	build chat
	for i in {1..65}; do
		# Each copy has its own group.
		sed "s/chat-heard/chat-$(printf %05d "$i")/g" chat >"chat$i"
		chmod +x "chat$i"
		sed "s/= chat/&$i/" chat.cell >"chat$i.cell"
		cell -q run "./chat$i.cell"
	done
	until_so 60 health_has 'chat65 gets no broadcast' || { cell health stream; false; }
	cell -q retire chat1
	cell stream drop lines chat-00001
	cell -q retire stream
	say a
	until_so 60 prints 64 eval "cell stream lag --json | jq '[.groups[].delivered] | add'"
	is_healthy
}

@test "a test program runs the subscriber, and can wait for its messages" {
	node_start 'test = yes'
	cell -q run stream
	build chat
	cat "$sources/chat.c" "$sources/chat_test.c.in" >tested.c
	# shellcheck disable=SC2086,SC2154 # lists of words
	cellc --start $flags -DCELL_TEST -o tested tested.c "-L$CELL_BUILD/lib" $libs
	./tested
	./tested
}

# Its node had one instance of chat, which had got one line.
@test "a stored group stays a broadcast, and new instances get only new lines" {
	node_start
	tar -C "$CELL_STATEDIR" -xzf "$CELL_TOP/tests/formats/stream-1-broadcast.tar.gz"
	[ "$(lag '"\(.is_broadcast) \(.state) \(.lag)"')" = 'true standby 0' ]
	build chat
	page_open one
	say new
	page_has one 'hi new'
}

@test "the example of cell-broadcast(7) runs as typed" {
	start
	compile_by_make
	cd "$dir"
	follow cell-broadcast.7 EXAMPLES
}
