#!/usr/bin/env bats
# NATS as others run it: with limits, with streams of many subjects, and as a cluster.

load brokers/story

kind=nats topic=orders.placed

setup_file() { client_build; }
setup() { node_start; }
teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cell health || true
	for server_home in "$dir"/server*; do
		server_stop
	done
	node_stop
}

start() {
	server_start nats "$dir/server" "$@"
	server_use
}

@test "a backlog of large messages does not cut the link" {
	start 'max_pending: 2MB'
	cell call stream declare "{\"name\": \"$topic\"}"
	for id in $(seq 30); do
		printf '{"id": %d, "note": "%*s"}\n' "$id" $((id % 5 ? 900000 : 10)) ''
	done | cell -q stream publish "$topic"
	reader_start
	await_got "$(seq -s ' ' 30)"
	run -1 grep 'Slow Consumer' "$server_home/log"
}

@test "pulls stay within max_request_batch" {
	NATS_JETSTREAM='limits { max_request_batch: 2 }' start
	ensure
	for word in a b c d e; do
		put $word
	done
	[ "$(values '"from": 0')" = 'a b c d e' ]
}

@test "streams get a size where the account demands one, and a full one drops nothing" {
	start 'accounts { A { users: [{ user: ada }], jetstream { max_bytes_required: true, max_file: 32MB } } }' \
		'no_auth_user: ada'
	reader_start
	cell -q stream publish "$topic" '{"id": -1}'
	until_so 50 prints '[0,1]' lag '[.lag, .dead]'
	until_so 50 jetstream STREAM.INFO.cell-positions
	printf '{"id": 2, "note": "%600000s"}\n' '' >"$dir/large"
	cell -q stream publish "$topic" <"$dir/large"
	run ! cell stream publish "$topic" <"$dir/large"
	kind=stream health_says 'maximum bytes exceeded'
	await_got '-1 2'
}

noise_put() { topic=orders.other orders_put "$@"; }

@test "other subjects of a stream are no lost messages, no lag and no dead letters" {
	start
	jetstream STREAM.CREATE.ALL '{"name": "ALL", "subjects": ["orders.>"], "max_msgs": 5, "max_age": 3600000000000}'
	orders_put 1
	reader_start
	await_got 1
	noise_put $(seq 10)
	orders_put 2
	await_got '1 2'
	noise_put 1
	until_so 50 prints '[0,0,0]' lag '[.lost, .lag, .dead]'
	[ "$(cell stream topics --json | jq '.topics[0].messages')" = 1 ]
	cell health stream
	[ "$(jetstream STREAM.INFO.ALL | jq .config.max_age)" = 3600000000000 ]

	orders_put -3
	until_so 50 prints 1 lag .dead
	noise_put 1
	[ "$(cell stream dead "$topic" billing | grep -c 'no such order')" = 1 ]
	cell stream redrive --discard "$topic" billing

	# The position passes them, so a restart finds nothing amiss.
	noise_put $(seq 10)
	until_so 50 prints 26 position
	stream_stop
	orders_put 4
	stream_resume
	await_got '1 2 -3 4'
	cell health stream

	# Nobody can tell what went by while the group was away.
	stream_stop
	orders_put 5
	noise_put $(seq 10)
	stream_resume
	loss_accept
	cell health stream
}

@test "after a server has lost its last writes, a group gets just the new ones" {
	start
	ensure
	orders_put 1 2
	server_stop
	cp -a "$server_home/jetstream" "$dir/earlier"
	server_run
	until_so 50 orders_put 3
	reader_start
	await_got '1 2 3'
	stream_stop
	server_stop
	rm -r "$server_home/jetstream"
	mv "$dir/earlier" "$server_home/jetstream"
	server_run
	until_so 50 orders_put 4
	orders_put 5
	stream_resume
	await_got '1 2 3 4 5'
}

consumer_host() { jetstream CONSUMER.LIST.orders~placed | jq -er 'select(.total == 1) | .consumers[0].cluster.leader'; }

@test "delivery goes on when the server with its consumer dies" {
	local routes=("127.0.0.1:$(free_port)" "127.0.0.1:$(free_port)" "127.0.0.1:$(free_port)") host
	for i in 2 1 0; do
		server_start nats "$dir/server$i" "server_name: server$i" \
			"cluster { name: three, listen: ${routes[i]}, routes: [$(printf '"nats://%s",' "${routes[@]}")] }"
	done
	server_use 'replicas = 3'
	until_so 60 ensure
	reader_start
	orders_put 1
	await_got 1
	# The node's own connection must survive, so that nothing tells it.
	until host=$(consumer_host) && [ "$host" != server0 ]; do
		[ "$host" != server0 ] || until_so 50 cell -q stream seek "$topic" billing 1
		sleep 0.2
	done
	server_home=$dir/$host server_stop
	until_so 60 nats put "$topic" '{"id": 2}' Nats-Msg-Id two
	await_got '1 2' 35
}

@test "health shows a server that has gone silent" {
	start
	ensure
	kill -STOP "$(<"$server_home/pid")"
	until_so 60 health_says 'no connection'
}

@test "a credentials file logs in, and a stranger's does not" {
	cd "$dir"
	server_start nats "$dir/server" "$(python3 "$sources/nats_accounts.py")"
	server_use 'credentials-secret = login'
	cell -q secret set login --cell nats <stranger.creds
	run -4 ensure
	[[ $output == *Authorization* ]]
	sed 's/$/\r/' user.creds | cell -q secret set login --cell nats
	until_so 60 cell health nats
	ensure
	put known
	[ "$(values '"from": 0')" = known ]
}
