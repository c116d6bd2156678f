#!/usr/bin/env bats
# personal-messages(7): mistakes, keys out of reach, outside servers and Python.
# shellcheck disable=SC2086,SC2154 # lists of words; the helpers set variables

load club
load ../cache/stall
load "$CELL_TOP/tests/lib/brokers"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/mesh"

setup() { node_start; }
teardown() {
	node_stop
	server_stop
	redis_stop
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
groups_say() { [[ $(cell stream lag --json) == *"$1"* ]]; }

# fails TEXT ARGUMENT...: of the command cell
fails() {
	run ! cell "${@:2}"
	[[ $output == *"$1"* ]] || { echo "$output"; false; }
}
shown() { cell "${@:2}" --json | jq -r "$1"; }

# Each try has another input, because the cache may not have reached Redis yet.
redis_has_result() {
	asked="{\"id\": 7, \"name\": \"$RANDOM\"}"
	[[ $(cell call club look "$asked") == *zebra-ada* ]] || return
	[ -n "$(redis_do --scan --pattern 'cell:e:*')" ]
}

# trip_run SCRIPT: the version of trip.c that sed makes
trip_run() {
	sed "$1" "$BATS_TEST_DIRNAME/club/trip.c" >trip.c
	cellc --start $flags -o trip trip.c $main "-L$CELL_BUILD/lib" -lcell-jobs $libs
	[ -z "$1" ] || cell -q enable trip
	cell -q run trip.cell
}

# trip_replay ID STATE SCRIPT
trip_replay() {
	cell -q disable trip
	trip_run "$3"
	cell jobs signal trip/book "$1" end
	until_so 60 prints "$2" shown .state jobs show trip/book "$1"
}

@test "a message that could not be sealed does not compile" {
	local subject='security::subject(id, of = "member")' attribute
	compile_setup
	project_enter "$dir/bad" bad
	printf 'Subject: Hi\n\nHi\n' >hi.txt
	for attribute in jobs::task jobs::step 'jobs::every("1h")' 'cell::handler, '{db::idempotent,coord::once} \
		'cache::memoize(ttl = "1h")'; do
		refuses security::subject "[[$attribute]] int f(struct cell_call *, struct loose *) { return 0; }"
	done
	refuses security::subject 'struct [[cell::message, stream::topic("t")]] t { struct loose inner; };'
	refuses security::subject 'struct [[mail::template("hi.txt")]] t { struct loose inner; };'
	refuses security::subject 'struct [[mail::template("hi.txt")]] t { [[security::pii]] const char *name; };'
	refuses 'a subject of its own' "struct [[cell::message, $subject]] own { uint64_t id; };
		struct [[cell::message]] t { [[security::pii]] struct own inner; };"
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

@test "other programs and raw calls store nothing in the clear, and miss no member" {
	local clear sealed
	club_start
	printf '%s\n' '[cell]' 'exec = rival' '[uses]' {stream,security}' = app macro' >"$dir/rival.cell"
	project_enter "$dir/rival" rival
	mv ../club/rival.c ../rival.cell .
	club_join 7
	cell call club treat '{"name": "zebra-doc"}'
	cellc --start $flags -o rival rival.c $main -Wl,--wrap=cell_personal_open_message \
		"-L$CELL_BUILD/lib" -lcell-stream $libs
	cell -q run rival.cell
	fails "holds 'name' sealed" call rival tell '{"id": 7, "name": "zebra-ada"}'
	fails 'write of = "club/patient"' call rival treat '{"id": "a-7"}'
	club_join 8
	cell call club treat '{"name": "zebra-doc"}'
	until_so 60 groups_say 'subjects of another kind'
	until_so 60 groups_say 'too old for sealed members'

	# The id 7, and home.lines; then an empty list of sealed members, the id 7, and a name.
	clear=$(printf '\x08\x07\x22\x07\x12\x05zebra' | base64)
	sealed=$(printf '\xfa\xa6\x09\x00\x08\x07\x12\x05zebra' | base64)
	fails "holds 'home.lines' sealed" call stream Publish "{\"messages\": [{\"topic\": \"people\", \"value\": \"$clear\"}]}"
	fails 'cell jobs run' call jobs Start "{\"job\": \"club/remind\", \"id\": \"9\", \"input\": \"$sealed\"}"
	fails 'cell jobs signal' call jobs Signal '{"job": "club/admit", "id": "7", "name": "word", "text": "zebra"}'
	holds_only_envelopes "$dir"
}

@test "signals, encrypted requests, structs, enums, other ids and Redis are sealed" {
	local pet=club/pet:ab000000-0000-0000-0000-000000000001
	redis_start
	cell cache redis "$redis"
	club_start
	cell call club enter '{"id": 7, "name": "zebra-ada"}'
	cell jobs signal club/poll_visitor 7 word zebra-word
	cell jobs run club/unlock '{"id": 8, "code": "zebra-code"}' --id 8
	cell call club treat '{"name": "zebra-doc", "email": "zebra-cat"}'
	club_gets poll:7:ZEBRA-{ADA,WORD} locker:{7:ZEBRA-ADA,8:ZEBRA-CODE} doctor:1:ZEBRA-DOC pet:1:ZEBRA-CAT
	until_so 60 prints zebra-ada shown .output.code jobs show club/unlock 7 --show-secrets
	until_so 60 prints 'INVALID_ARGUMENT: who is *********?' shown .error stream dead patients cure
	[ "$(shown '.mails[].about' mail list)" = $pet ]
	club_join 7
	until_so 60 redis_has_result
	holds_only_envelopes "$dir"

	cell security forget club/member:7 --yes
	[ "$(cell call club look "$asked" | jq .name)" = null ]
	cell security forget club/patient:a-7 --yes
	cell stream seek patients cure start
	club_gets doctor:0: pet:0:ZEBRA-CAT
	cell security forget $pet --yes
	cell stream seek patients cure start
	club_gets pet:0:
}

@test "a run goes on when marks change, and pauses when only the input does" {
	local id
	compile_setup
	project_enter "$dir/trip" trip
	printf '%s\n' '[cell]' 'exec = trip' '[uses]' {jobs,celldb,security}' = app macro' >trip.cell
	trip_run ''
	for id in 1 2 3; do
		cell jobs run trip/book "{\"id\": $id, \"name\": \"Ada\", \"note\": \"late\"}" --id $id
		until_so 60 prints 'signal end' shown .waits_for jobs show trip/book $id
	done
	trip_replay 1 'done' 's/const char .note/[[security::pii]] &/'
	trip_replay 2 'done' 's/..security::pii..//'
	trip_replay 3 paused 's/seats = 1/seats = 2/'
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

@test "an export has the messages of a topic that is moving to the cluster" {
	node_stop
	mesh_start 1
	consensus_start 1
	club_start
	club_join 7
	until_so 60 prints zebra-ada dead_letter .value.name --show-secrets
	node_slow stream 1
	mesh_begin 1 cell stream replicate people
	until_so 60 prints raft shown '.topics[0].log' stream topics people
	[[ $(cell security export club/member:21) == *'topic people'*zebra-bob* ]]
	mesh_await "$begun"
}
