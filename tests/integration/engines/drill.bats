#!/usr/bin/env bats
# A restored copy has the original's database server. Without a server, it has its own rows.
# shellcheck disable=SC2154 # variables of the helpers
# bats file_tags=engines

load "$CELL_TOP/tests/lib/engine"
load "$CELL_TOP/tests/lib/mesh"
load billing

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

setup() {
	compile_setup
	mesh_up 1
	engine_start
	project_enter "$BATS_TEST_TMPDIR/billing" billing
}

teardown() {
	engine_stop
	mesh_stop
}

# copy_start [OPTION]
copy_start() {
	mesh_down 1
	rm -rf "$dir/original"
	mv "$dir/state" "$dir/original"
	run -0 cell -q restore "$@" ../node.tar
	restored=$output
	# The server's socket is in the original's state.
	if [ "$database" = postgres ]; then
		rm -rf "$PG_SOCKET"
		mv "$dir/original/postgres/s" "$PG_SOCKET"
		chmod 711 "$dir/state" "$PG_STATE"
	fi
	node_run
	cores[1]=$core
	cell -q run "$database"
}

@test "a copy with an older release leaves the rules alone" {
	billing_build 0 's/\* 19/* 7/'
	cell -q deploy .
	billing_build 1
	cell -q deploy .
	cp -r . ../same
	sed -i 's/^summary.*/summary = same tables/' ../same/billing.cell
	billing_fill
	cell -q backup ../node.tar
	billing_build 2 "$later"
	cell -q deploy .
	copy_start
	if ! engine_has_server; then
		[ "$(tax)" = 19 ]
		return
	fi
	until_so 60 has_other_rules
	run -8 cell health billing
	[[ $output == *"not in a drill"* ]]
	[ "$(tax)" = 16 ]
	cell -q restart billing
	cell -q scale billing 2
	cell -q deploy ../same
	until_so 60 is_settled
	until_so 60 has_other_rules
	[ "$(tax)" = 16 ]
	# The original's mark guards the table, and the refusal says how to remove it.
	run -5 cell db apply-rules "$database:billing/invoice" billing
	removal=${output##*for good: }
	if [ "$database" = mongo ]; then mongo_py "${removal/deleteOne/delete_one}"; else sql "$removal"; fi
	advice_follow
	[ "$(tax)" = 19 ]
}

people_make() {
	uses='security = app macro' billing_build 1 's/]] person {\(.*\)};/, security::subject(id)]] person {\1 [[security::pii]] const char *email; };/'
	person=$database:billing/person
	for id in 1 2; do cell -q db put "$person" id=$id email=$id@x; done
}

@test "a copy clears no row on a server until it has taken over" {
	people_make
	cell -q backup ../node.tar
	copy_start
	if ! engine_has_server; then
		cell security forget --yes billing/person:1 | grep '1  rows cleared'
		return
	fi
	run ! cell security forget --yes billing/person:1
	[[ $output == *"run: cell security take-over" ]]
	[[ $restored == *"uses the original's $(engine_fact title)"* ]]
	cell db get "$person" 1 | grep 1@x

	# Without its engine, the forget cannot know of the table.
	cell -q retire "$database"
	cell security forget --yes billing/person:2
	cell -q run "$database"
	run ! cell security sweep
	[[ $output == *"run: cell security take-over"* ]]

	cell -q security take-over
	cell security forget --yes billing/person:1 | grep '1  rows cleared'
	cell security sweep
}

@test "a copy from before the first key clears no row on a server either" {
	billing_build 1
	cell -q backup ../node.tar
	copy_start
	cell -q backup --force ../node.tar
	copy_start --same-node
	people_make
	if engine_has_server; then
		[[ $restored == *'tables in '*' stay as they are'*'deploy the newest source'* ]]
		run ! cell security forget --yes billing/person:1
		[[ $output == *"run: cell security take-over" ]]
		cell -q security take-over
	fi
	cell security forget --yes billing/person:1 | grep '1  rows cleared'
}

@test "a stored take-over is read" {
	install -Dm600 "$CELL_TOP/tests/formats/key-slots-1-takeover" "$dir/state/security.shipped/keys"
	people_make
	cell security forget --yes billing/person:1 | grep '1  rows cleared'
}
