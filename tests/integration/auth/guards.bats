#!/usr/bin/env bats
# Guards, from the attribute or the .proto file to the call: see auth-macros(7).

load club
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/until"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	auth_conf '[auth]\nticket-life = 3s'
	http_build notes "$BATS_TEST_DIRNAME/guards/notes.c"
	cell -q run "$dir/notes"
	cell -q auth add ada editor <<<'correct horse'
	cell -q auth add bob <<<'correct horse'
	cell -q auth add root admin <<<'correct horse'
}
teardown_file() { has_sanitizer || node_stop; }
setup() { compile_setup; }

who() { cell call "$@" | jq -er .who; }

# desk_run: the Python cell. It passes users to `notes`, but not to `plain`, which is the same.
desk_run() {
	[ ! -d "$dir/desk" ] || return 0
	mkdir "$dir/desk" "$dir/plain"
	cp "$dir/notes/notes" "$dir/plain"
	printf '[cell]\nexec = notes\n' >"$dir/plain/plain.cell"
	cd "$dir/desk" || return
	cp -r "$BATS_TEST_DIRNAME/guards/desk.py" "$CELL_TOP/clients/python/src/cell" .
	cell generate "$BATS_TEST_DIRNAME/guards/desk.proto" --language python --output desk_api.py
	cell generate notes --language python --output notes_api.py
	printf '%s\n' '[cell]' 'language = python' 'exec = /usr/bin/python3 -B desk.py' \
		'[uses]' 'notes = app ticket' 'plain = app' \
		'[sandbox]' 'files = desk.py desk_api.py notes_api.py cell' >desk.cell
	chmod -R a+rX . ../plain
	cell -q run ../plain
	cell -q run .
}

@test "each guard lets in its users, and no others" {
	refuses UNAUTHENTICATED cell call notes view
	refuses 'add --as USER' cell call notes view
	[ "$(who --as bob notes view)" = 'bob 0' ]
	[ "$(who notes peek)" = 'nobody 0' ]
	[ "$(who --as bob notes peek)" = 'bob 0' ]
	[ "$(who --as ada notes edit)" = 'ada 0' ]
	refuses "lacks 'notes:write'" cell call --as bob notes edit
	[ "$(who --as bob notes erase '{"author": "bob"}')" = 'bob 0' ]
	[ "$(who --as root notes erase '{"author": "bob"}')" = 'root 0' ]
	refuses PERMISSION_DENIED cell call --as ada notes erase '{"author": "bob"}'
	refuses 'NOT_FOUND: --as eve' cell call --as eve notes peek
	cell describe notes | grep -q 'cell.auth.guard.*require: .*"notes:write"'
}

@test "a ticket for a cell that takes none gets a warning" {
	mkdir "$dir/wary"
	cp "$dir/notes/notes" "$dir/wary"
	printf '%s\n' '[cell]' 'exec = notes' '[uses]' 'notes = app ticket' 'secret = all' \
		'celldb = app ticket' >"$dir/wary/wary.cell"
	chmod -R a+rX "$dir/wary"
	run -0 cell run "$dir/wary"
	[[ ${lines[0]} == *"wary.cell:6:14: celldb never gets a user's ticket; remove 'ticket'" ]]
}

@test "with the feature off, only a development node lets calls in" {
	cp -r "$dir/notes" "$dir/off"
	cd "$dir/off"
	mv notes.cell off.cell
	run -1 cellc $flags --features auth=off --locked -c notes.c
	cellc $flags --features auth=off -o notes notes.c $main $libs
	cell -q run .
	refuses 'UNAVAILABLE: View has a guard, but was built without' cell call --as ada off view
	(
		off=$PWD
		NODE_NAME=dev$$ node_start 'development = yes'
		trap node_stop EXIT
		cell -q run "$off"
		[ "$(who off edit)" = 'developer 0' ]
		cell health 2>&1 | grep -q 'this is a development node'
		cell -q run "$off/../notes"
		refuses UNAUTHENTICATED cell call notes view
	)
}

@test "a lock from before the guards cannot build a program without them" {
	project_enter "$dir/old"
	printf '%s\n' '#include <cell/cell.h>' '[[cell::service("old")]];' \
		'[[cell::handler]] static int pay(struct cell_call *) { return 0; }' >old.c
	cellc $flags -c old.c
	sed -i 's/cell::handler/&, auth::require(role = "teller")/' old.c
	refuses 'auth.schema.lock' cellc $flags --features auth=off --locked -c old.c
	refuses 'error: ' cellc $flags --features auth=off --frozen -c old.c
	refuses "no role 'teller' is declared" cellc $flags -c old.c
	cellc $flags --features auth=off -c old.c
	nm old.o | grep -q 'U cell_auth_user'
}

@test "{user} gives each user a rate limit" {
	consensus_start_alone
	MANIFEST='[uses]\ncoord = app' http_build limited "$BATS_TEST_DIRNAME/guards/limited.c"
	cell -q run "$dir/limited"
	cell call --as ada limited visit
	refuses RESOURCE_EXHAUSTED cell call --as ada limited visit
	cell call --as bob limited visit
}

@test "a Python cell knows its user, and passes it on only where its manifest says so" {
	desk_run
	refuses UNAUTHENTICATED cell call desk edit
	refuses PERMISSION_DENIED cell call --as bob desk edit
	[ "$(who --as ada desk edit '{"cell": "notes"}')" = 'ada True / ada 0' ]
	[ "$(who --as ada desk edit '{"cell": "plain"}')" = 'ada True / nobody 0' ]
	[ "$(who --as ada desk open '{"cell": "notes"}')" = 'None False / ada 0' ]
	# A request in fragments, with a value that stays.
	[ "$(who --as ada -V a=1 desk edit '{"cell": "notes", "bytes": 300000}')" = 'ada True / ada 300000 a' ]
	[ "$(who -V cell-user=ada -V cell-grant=notes:write desk open '{"cell": "notes"}')" = 'None False / nobody 0' ]
}

@test "a stream of a Python cell outlasts its first ticket, and ends with its user" {
	desk_run
	cell -q auth add tom <<<'correct horse'
	cd "$BATS_TEST_TMPDIR"
	mkfifo orders answers
	cell call --as tom desk chat <orders >answers 2>said 3>&- &
	exec {orders}>orders {answers}<answers
	chat() {
		echo '{"cell": "notes"}' >&"$orders"
		read -r answer <&"$answers"
		[ "$answer" = '{"who":"tom False / tom 0"}' ]
	}
	chat
	# This ticket is younger than the stream's first one.
	later=$(cell call auth impersonate '{"user": "tom"}' | jq -r .signed)
	until_so 30 refuses 'has ended' renew "$later"
	chat
	# The host finds an item and the revocation together.
	host=$(node_pids desk)
	kill -STOP "$host"
	echo '{"cell": "notes"}' >&"$orders"
	cell -q auth disable tom
	kill -CONT "$host"
	[ -z "$(cat <&"$answers")" ]
	status=0
	wait $! || status=$?
	[ "$status" -ne 0 ]
	grep -q UNAUTHENTICATED said
}

# teller_run ATTRIBUTES [MORE-SOURCE]: the guard of the first release's example, with auth = off
teller_run() {
	printf '%s\n' '#include <cell/cell.h>' '[[cell::service("teller")]];' \
		"[[cell::handler, auth::require(role = \"teller\") $1]]" \
		'static int pay(struct cell_call *) { return 0; }' "${2:-}" >"$BATS_TEST_TMPDIR/teller.c"
	http_build teller "$BATS_TEST_TMPDIR/teller.c" --features auth=off
	cell -q run "$dir/teller"
}

@test "a source of the first release lets calls in as it did, and the build and the health warn" {
	for _ in fresh cached; do
		run -0 teller_run ''
		[[ $output == *'warning: auth::require: '*'lets every call in'* ]]
	done
	cell call teller pay
	run -0 cell health teller
	[[ $output == *'warning: its guards let every call in'* ]]
}

@test "with a route, a role or another guard, such a source stays closed" {
	is_closed() {
		teller_run "$@"
		refuses 'built without the feature auth' cell call teller pay
	}
	other='static int other(struct cell_call *) { return 0; }'
	is_closed ', auth::protected'
	is_closed '' '[[auth::protected]];'
	is_closed '' '[[auth::role("teller")]];'
	is_closed '' "[[cell::handler, auth::optional]] $other"
	is_closed '' "[[cell::handler, http::get(\"/other\", public = true)]] $other"
	[[ $(cell health teller) != *warning* ]]
}
