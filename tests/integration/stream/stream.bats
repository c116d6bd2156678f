#!/usr/bin/env bats
# Topics on the embedded log: from the build to the dead letters.

load stream
load "$CELL_TOP/tests/lib/follow"

setup() {
	compile_setup
	node_start
	cell -q run stream
}
teardown() { node_stop; }

@test "the build creates topic and group, and a message starts its subscriber" {
	build shop
	build billing "" "retries = 2"
	[ "$(cell stream topics --json | jq -c '.topics[] | [.name, .groups]' | xargs)" = "[orders,1] [notes,0]" ]
	[ "$(lag '.group + " " + .cell')" = "billing billing" ]
	cell -q run "$dir/shop/shop.cell"
	cell -q run "$dir/billing/billing.cell"
	cell -q retire billing
	until_so 30 prints "" node_pids billing
	place 1 300 7
	until_so 60 prints 300 count_handled
	in_order
	# Fields are matched by name, also inside a list.
	[ "$(seen | awk '$1 == "end" && $3 == 9 { print $2, $4, $5, $6 }')" = "2 2 1 shop" ]
	[ "$(cell stream tail -n 1 orders --json | jq -c '[.offset, .key, .value.id, .value.items[0].name]')" = '[299,"6","300","tea"]' ]
	is_healthy

	# Idle, it does not wake.
	wakeups() { cat "/proc/$(node_pids stream)"/task/*/status | grep ctxt_switches; }
	sleeps() { local before; before=$(wakeups) && sleep 0.3 && [ "$(wakeups)" = "$before" ]; }
	until_so 30 sleeps

	# A reply is published only if its handler succeeds.
	cell call shop echo '{"text": "hi"}'
	run -2 cell call shop echo '{}'
	[ "$(cell stream tail notes --json | jq -c '[.key, .value]')" = '["hi",{"text":"hi"}]' ]
}

@test "a failing message holds back its own key, dies, and is redriven" {
	launch shop
	launch billing "" "retries = 2"
	place 2 1 2 FAILS
	place 3 4 2
	until_so 60 prints 4 count_handled
	[ "$(handled 0)" = "4 6" ]
	[ "$(attempts 2)" = 3 ]
	[ "$(seen | awk '$2 == 0 { print $3 }' | xargs)" = "2 2 2 4 4 6 6" ]
	[ "$(cell stream dead orders billing --json | jq -c '[.offset, .attempts, .error]')" = '[0,3,"FAILED_PRECONDITION: no card for 2"]' ]
	health_has "1 dead letter; see: cell stream dead orders billing"

	# A seek back does not double it, and neither does a redrive that fails.
	cell stream seek orders billing start
	until_so 60 prints 8 count_handled
	run -1 cell stream redrive orders billing
	[ "$(cell stream dead orders billing --json | jq .attempts)" = 4 ]
	mend
	[ "$(cell stream redrive orders billing --json | jq -c .)" = '{"delivered":1,"failed":0}' ]
	[ "$(handled 0)" = "4 6 4 6 2" ]
	is_healthy
}

@test "JSON is delivered with its user and trace, and a record that does not decode dies" {
	launch billing "" "retries = 2"
	publish() { cell call stream publish "{\"messages\": [{\"topic\": \"orders\", $1}]}"; }
	cell stream publish orders '{"id": 1, "customer": 5}'
	publish "\"isJson\": true, \"value\": \"$(base64 <<<'{"id": 2}')\", \"user\": \"ada\",
		\"trace\": \"$(base64 <<<'ZZZZZZZZZZZZZZZZZZZZZZZZ')\""
	publish "\"isJson\": true, \"value\": \"$(base64 <<<'{"id": ')\""
	publish '"value": "/////w=="'
	until_so 60 prints "0 2" lag '"\(.lag) \(.dead)"'
	[ "$(seen | awk '$1 == "end" && $3 == 2 { print $7, $8 }')" = "ada 5a" ]
	[ "$(count_handled)" = 2 ]
	cell stream redrive --discard orders billing
	is_healthy

	# A message with an id is stored once.
	[ "$(publish '"id": "x"' | jq -r .offset)" = 4 ]
	[ "$(publish '"id": "x"' | jq -r .offset)" = 4 ]
	[ "$(publish '"id": "y"' | jq -r .offset)" = 5 ]
}

@test "a position outlasts a restart, and a dropped group stays dropped" {
	launch shop
	launch billing "" "retries = 2"
	place 1 3 1
	until_so 60 prints "1 2 3" handled
	cell -q retire stream
	place 4 1 1
	until_so 60 prints "1 2 3 4" handled

	cell stream drop orders billing
	is_healthy
	place 5 1 1
	cell -q retire billing
	cell -q run "$dir/billing/billing.cell"
	[ "$(lag .state)" = dropped ]
	health_has "run: cell stream seek orders billing start"
	cell stream seek orders billing 3
	until_so 60 prints "1 2 3 4 4 5" handled
	is_healthy
	run -3 cell stream seek orders nobody start
	run cell stream seek orders billing 99
	[[ $output == *"has the offsets from 0 to 5"* ]]
	run -2 cell stream publish orders '{"idd": 1}'
}

@test "a function whose group is renamed gets each message once" {
	launch billing
	sed -i 's/group = "billing"/group = "invoices"/' billing.c
	compile billing
	cell -q retire billing
	cell -q run "$dir/billing/billing.cell"
	cell stream publish orders '{"id": 1}'
	until_so 60 health_has "run: cell stream drop orders billing"
	until_so 60 prints 1 handled
	cell stream drop orders billing
	is_healthy
}

@test "health shows a message that keeps failing, until it is handled" {
	launch billing "" "retries = 1000"
	cell stream publish orders '{"id": 1, "mood": "FAILS"}'
	until_so 60 health_has "times: no card for 1"
	mend
	until_so 60 is_healthy
	[ "$(handled)" = 1 ]
}

@test "a subscriber that does not fit its topic does not compile" {
	build shop
	cell -q run "$dir/shop/shop.cell"
	project_enter "$dir/other" other
	refused() {
		printf '%s\n' '#include <cell/cell.h>' '[[cell::service("other")]];' \
			"struct [[cell::message]] m$((++n)) { $1; };" "[[$2]]" \
			"static int f(struct cell_call *, const struct m$n *) { return 0; }" >other.c
		run -1 compile other
		[[ $output == *"$3"* ]] || { echo "$output"; false; }
	}
	refused 'const char *id' 'stream::subscribe("orders")' "its field 'id' is uint64, not string"
	refused 'uint64_t price' 'stream::subscribe("orders")' "have no field 'price'"
	refused 'uint64_t id' 'stream::subscribe("orders"), auth::require' "remove auth::require"
	refused 'uint64_t id' 'stream::subscribe("a b")' "is no topic name"
	[ "$(cell stream lag --json | jq '.groups | length')" = 0 ]
}

@test "the example of stream-macros(7) runs as typed" {
	compile_by_make
	cd "$dir"
	follow stream-macros.7 EXAMPLES
}

@test "a message commits with its transaction, and changes a table once" {
	cell -q run celldb
	launch ledger
	sum() { cell call ledger sum | jq -r .cents; }
	run ! cell call ledger pay '{"cents": -100}'
	cell call ledger pay '{"cents": 1}'
	cell call ledger twice '{"cents": 5}'
	until_so 60 prints 11 sum
	[ "$(cell stream tail paid --json | jq -r '.from + ":" + .value.cents' | xargs)" = "ledger:1 ledger:10" ]
	cell stream seek paid ledger-add start
	until_so 60 prints 4 lag .delivered
	[ "$(sum)" = 11 ]
}

@test "a user's cell with the name stream gets no message and no subscriber" {
	cell -q run celldb
	launch ledger
	cell call ledger pay '{"cents": 1}'
	launch shop
	build billing
	cell -q retire stream
	mkdir "$dir/mine"
	cp "$CELL_BUILD/cells/greeter/greeter" "$dir/mine"
	printf '[cell]\nexec = greeter\n' >"$dir/mine/stream.cell"
	cell -q run "$dir/mine/stream.cell"
	run ! place 1 1 1
	[[ $output == *"needs Cell's own stream"* ]]
	run ! cell run "$dir/billing/billing.cell"
	[[ $output == *"needs Cell's own stream"* ]]

	# An entry of an outbox waits for the shipped cell.
	cell call ledger pay '{"cents": 2}'
	is_held_up() { [[ $(cell outbox list ledger 2>&1) == *"needs Cell's own stream"* ]]; }
	until_so 30 is_held_up
	cell -q retire stream
	cell -q forget stream
	sum() { cell call ledger sum | jq -r .cents; }
	until_so 60 prints 3 sum
}
