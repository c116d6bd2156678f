#!/usr/bin/env bats
# Topics when things go wrong, and groups over several instances.

load stream

setup() {
	compile_setup
	[[ $BATS_TEST_DESCRIPTION != *"full disk"* ]] || export CELL_STREAM_MAX=4M
	node_start
	cell -q run stream
}
teardown() {
	[ -z "${new:-}" ] || on_copy cell -q down || true
	node_stop
}

instances() { node_pids billing | wc -l; }
instances_seen() { seen | awk '{ print $9 }' | sort -u | wc -l; }
has_handled() { [ "$(count_handled)" -ge "$1" ]; }

@test "a group grows from one instance to four and back, and no key is in two handlers" {
	launch shop
	launch billing
	(
		for ((id = 1; ; id += 100)); do
			place $id 100 16 SLOW
			echo $((id + 99)) >"$dir/placed"
			[ ! -e "$dir/enough" ] || break
		done
	) 3>&- &
	load=$!
	until_so 60 has_handled 100
	for _ in 2 3 4; do cell -q run --new billing; done
	until_so 60 prints 4 instances_seen
	for instance in $(cell ps billing --json | jq '.instances[1:][].instance'); do
		cell -q retire billing --instance "$instance"
	done
	until_so 60 prints 1 instances
	until_so 60 has_handled $(($(count_handled) + 100))
	touch "$dir/enough"
	wait $load
	until_so 60 prints "$(<"$dir/placed")" count_handled
	in_order
	[ "$(lag .failed)" = 0 ]
}

@test "a drain costs a message no attempt" {
	launch shop
	build billing "" "retries = 0"
	sed -i 's/^exec.*/&\ndrain-timeout = 100ms/' billing.cell
	cell -q run billing.cell
	place 1 1 1 HANGS
	until_so 60 prints 1 attempts 1
	cell -q retire billing
	until_so 60 prints 2 attempts 1
	touch "$CELL_STATEDIR/billing/released"
	until_so 60 prints 0 lag .lag
	[ "$(lag '[.dead, .failed] | @text')" = '[0,0]' ]
}

@test "a message that crashes its handler dies, and those beside it do not" {
	launch shop
	launch billing "" "retries = 1"
	place 1 3 4 HANGS
	until_so 60 prints 3 lag .running
	place 4 1 4 CRASHES
	until_so 60 prints 1 attempts 4
	touch "$CELL_STATEDIR/billing/released"
	until_so 60 prints "0 1" lag '"\(.lag) \(.dead)"'
	[ "$(attempts 4)" = 2 ]
	[ "$(handled | tr ' ' '\n' | sort | xargs)" = "1 2 3" ]
	[[ $(cell stream dead orders billing) == *"ended during the call"* ]]
}

@test "a key with more messages than fit into memory waits, and the others go on" {
	launch shop
	launch billing "" "retries = 1000000"
	place 0 1 1 FAILS
	seq 6000 | sed 's/.*/{"id": &, "customer": 0}/' | cell stream publish orders
	place 6001 1 2
	until_so 60 prints 6001 handled
	[ "$(lag '"\(.lag) \(.held)"')" = "6002 1" ]
	# The position is still at the failing message.
	node_kill stream
	mend
	until_so 60 prints 0 lag .lag
	[ "$(handled 0)" = "$(seq 0 6000 | xargs)" ]
}

@test "a full disk refuses messages, and with no room for a dead letter nothing is lost" {
	launch shop
	launch billing "" "retries = 1"
	cell -q disable billing
	# A small dead letter could fit into the room that is left.
	printf '{"customer": 0, "mood": "FAILS", "items": [{"name": "%100000s"}]}\n' '' |
		cell stream publish orders
	place 1 1 1
	until_so 60 health_has "cell enable billing"
	cell call stream declare '{"name": "filler"}'
	fill() { yes "{\"a\": \"$(printf "%$1s")\"}" | cell stream publish filler; }
	fill_one() { until ! cell -q stream publish filler "{\"a\": \"$(printf "%$1s")\"}"; do :; done; }
	run ! fill 1000
	[[ $output == *"limit"* ]]
	health_has "topic filler takes no messages"
	fill_one 30000
	fill_one 1000
	cell -q enable billing
	until_so 60 eval '[[ $(lag .trouble) == *"no dead letter can be written"* ]]'
	[ "$(lag '"\(.lag) \(.dead)"')" = "2 0" ]
	[ "$(handled)" = "" ]

	# Retention makes room, also on a full disk.
	cell call stream declare '{"name": "filler", "settings": {"retentionMs": 1000}}'
	until_so 60 prints "0 1" lag '"\(.lag) \(.dead)"'
	[ "$(handled)" = 1 ]
	health_has "1 dead letter"
}

@test "health warns before retention drops unread messages, and says how many it dropped" {
	launch shop 'retention = "1s"'
	launch billing
	cell -q disable billing
	place 1 3 1
	until_so 60 health_has "retention will drop unread messages"
	until_so 60 prints 0 eval 'cell stream topics orders --json | jq ".topics[0].messages"'
	cell -q retire stream
	cell -q enable billing
	until_so 60 eval '[ "$(lag .lost)" = 3 ]'
	health_has "dropped 3 unread messages; to accept that, run: cell stream seek orders billing here"
	cell stream seek orders billing here
	is_healthy
}

@test "only listed cells publish or subscribe, and only stream calls a subscriber" {
	launch shop 'writers = ["till"], readers = ["billing"]'
	run -5 place 1 1 1
	[[ $output == *"shop is not among the writers of topic orders"* ]]
	launch billing
	run -5 cell call billing bill '{"id": 1}'
	[[ $output == *"only the cell stream calls"* ]]
	cell stream publish orders '{"id": 2}'
	until_so 60 prints 2 handled

	mkdir "$dir/other"
	cp "$dir/billing/billing" "$dir/other"
	sed 's/^.cell./&\nname = other/' "$dir/billing/billing.cell" >"$dir/other/other.cell"
	run ! cell run "$dir/other/other.cell"
	[[ $output == *"other is not among the readers"* ]]
	cell call stream declare '{"name": "orders", "settings": {}, "program": "shop"}'
	run ! cell run "$dir/other/other.cell"
	[[ $output == *"belongs to the cell billing"* ]]
	sed -i 's/^stream = app macro/stream = macro/' "$dir/other/other.cell"
	run ! cell run "$dir/other/other.cell"
	[[ $output == *'other may not subscribe; add '* ]]
}

@test "a subscriber in Python gets its messages by a mark in its schema" {
	launch shop
	mkdir "$dir/snake"
	cd "$dir/snake"
	cp -r "$sources/snake.py" "$CELL_TOP/clients/python/src/cell" .
	cell generate "$sources/snake.proto" --language python --output snake_api.py
	printf '%s\n' '[cell]' 'language = python' 'exec = /usr/bin/python3 -B snake.py' '[uses]' \
		'stream = app' '[sandbox]' 'files = snake.py snake_api.py cell' >snake.cell
	chmod -R a+rX .
	cell -q run .
	cell -q retire snake
	place 1 3 1
	until_so 60 prints "0 1" lag '"\(.lag) \(.dead)"'
	[ "$(cell call snake seen | jq -r .text)" = "1:tea:shop 3:tea:shop" ]
	[ "$(cell stream dead orders snake-note --json | jq -r .error)" = "NOT_FOUND: no order 2" ]
	run -5 cell call snake note '{}'
}

on_copy() { CELL_RUNDIR=$dir/new CELL_STATEDIR=$new "$@"; }

@test "a backup has messages and positions, and the metrics have the lag" {
	launch shop
	launch billing
	place 1 2 1
	until_so 60 prints "1 2" handled
	cell -q disable billing
	place 3 1 1
	cell -q run telemetry
	cell telemetry metrics | grep -E '^cell_stream_lag\{.*group="billing".*\} 1$'
	cell -q backup "$dir/node.tar"
	new=$dir/new/state
	on_copy cell -q restore "$dir/node.tar"
	on_copy cell -q init --name "copy$$"
	on_copy cell -q up
	on_copy cell -q enable billing || true
	on_copy cell -q run "$dir/billing/billing.cell"
	until_so 60 prints "1 2 3" on_copy handled
}

@test "a backup of a lone node waits for a handler, and has its position" {
	launch billing
	cell stream publish orders '{"id": 1, "mood": "HANGS"}'
	until_so 60 prints 1 attempts 1
	cell -q backup "$dir/node.tar" --without billing 3>&- &
	# The backup must find the handler at work, and gives it three seconds.
	sleep 1
	touch "$CELL_STATEDIR/billing/released"
	wait $!
	new=$dir/new/state
	on_copy cell -q restore "$dir/node.tar"
	on_copy cell -q init --name "copy$$"
	on_copy cell -q up
	[ "$(on_copy cell stream lag --json | jq '[.groups[].lag // 0 | tonumber] | add')" = 0 ]
}

@test "a busy key with a long backlog holds back no other" {
	launch billing "" 'timeout = "10m"'
	printf '{"id": %d, "customer": 1, "mood": "HANGS"}\n' $(seq 3000) | cell stream publish -k 1 orders
	cell stream publish -k 2 orders '{"id": 9000, "customer": 2}'
	until_so 30 prints 9000 handled
	touch "$CELL_STATEDIR/billing/released"
	until_so 60 prints 3001 count_handled
	in_order
}
