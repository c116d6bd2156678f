#!/usr/bin/env bats
# personal-messages(7): mistakes, keys out of reach, outside servers and Python.
# shellcheck disable=SC2086,SC2154 # lists of words; the helpers set variables

load club
load "$CELL_TOP/tests/lib/brokers"

setup() { node_start; }
teardown() {
	node_stop
	server_stop
}

# refuses TEXT SOURCE
refuses() {
	cat >bad.c <<-E
		#include <cell/events.h>
		#include <cell/jobs.h>
		[[cell::service("bad")]];
		struct [[cell::message]] loose { [[security::pii]] const char *name; };
		$2
	E
	run -1 cellc --start $flags -c bad.c
	[[ $output == *"$1"* ]] || { echo "$output"; false; }
}

health_says() { [[ $(cell health "$1" --json) == *"$2"* ]]; }
shown() { cell "${@:2}" --json | jq -r "$1"; }

@test "a message that could not be sealed does not compile" {
	local subject='security::subject(id, of = "member")' attribute
	compile_setup
	project_enter "$dir/bad" bad
	printf 'Subject: Hi\n\nHi\n' >hi.txt
	for attribute in jobs::task jobs::step 'cell::handler, db::idempotent' 'cache::memoize(ttl = "1h")'; do
		refuses security::subject "[[$attribute]] int f(struct cell_call *, struct loose *) { return 0; }"
	done
	refuses security::subject 'struct [[cell::message, stream::topic("t")]] t { struct loose inner; };'
	refuses security::subject 'struct [[mail::template("hi.txt")]] t { struct loose inner; };'
	refuses 'a key is shown' "struct [[cell::message, stream::topic(\"t\", key = name), $subject]] t {
		uint64_t id; [[security::pii]] const char *name; };"
	refuses 'no member has db::encrypted' 'struct [[cell::message, stream::topic("t", seal = true)]] t { uint64_t id; };'
	refuses 'state.name needs security::pii' 'struct [[events::aggregate]] state { const char *name; };
		[[events::apply]] void on(struct state *, const struct loose *) {}'
}

@test "a missing id and JSON are refused, and deliveries wait for their keys" {
	club_start
	run ! cell stream publish people '{"id": 7, "name": "zebra-ada"}'
	[[ $output == *"holds 'name' sealed"* ]]
	run ! club_join 0
	[[ $output == *'Person.id does not hold the id of its subject'* ]]
	run ! cell call club invite '{"email": "zebra@example.org"}'
	[[ $output == *'lacks the id of its'* ]]

	# Neither the group nor the task has retries.
	cell -q disable club
	cell stream publish people '{"id": 7, "name": "zebra-ada"}'
	cell jobs run club/remind '{"id": 7, "name": "zebra-ada"}' --id 7
	sed -i '/^security/d' club.cell
	cell -q enable club
	cell -q run club.cell
	until_so 60 health_says stream 'opening its sealed members'
	until_so 60 health_says jobs 'opening its sealed members'
	echo 'security = app' >>club.cell
	cell -q disable club
	cell -q enable club
	cell -q run club.cell
	club_gets {topic,task}:7:ZEBRA-ADA
	holds_only_envelopes "$dir"
}

@test "an outside server holds only envelopes" {
	server_start "${SERVER:-nats}" "$BATS_TEST_TMPDIR/server"
	server_use
	club_start
	topic_is_sealed
	holds_only_envelopes "$server_home"
}

@test "Python reads, publishes, starts a job and sends mail" {
	club_start
	cp -r "$CELL_TOP/clients/python/src/cell" .
	cell generate mail --language python --output mail_cell.py
	cell generate snake.proto --language python --output snake_api.py
	printf '%s\n' '[cell]' 'language = python' 'ready-timeout = 60s' \
		'exec = /usr/bin/python3 -B snake.py' '[sandbox]' \
		'files = snake.py snake_api.py mail_cell.py cell' '[uses]' 'celldb = app macro' \
		{stream,jobs,mail,security}' = app' >snake.cell
	chmod -R a+rX .
	cell -q run snake.cell
	club_join 7
	until_so 60 prints 'dear zebra-ada' shown .output.name jobs show snake/greet 7 --show-secrets
	until_so 60 prints zebra-ada shown .value.name stream tail names --show-secrets
	until_so 60 prints zebra-ada shown '.mails[].subject' mail list --to snake@example.org
	holds_only_envelopes "$dir"
}
