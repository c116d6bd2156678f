#!/usr/bin/env bats
# After a restore with --to, local work of the full backup may be done already. The owner decides.
# shellcheck disable=SC2154 # the libraries set them

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 2))}

load mesh

setup_file() {
	! has_sanitizer || return 0
	(
		NODE_NAME=build$$ node_start
		trap node_stop EXIT
		MANIFEST='[uses]\ncelldb = app macro\nstream = app macro\njobs = app macro' \
			http_build desk "$BATS_TEST_DIRNAME/desk.c"
		MANIFEST='[uses]\ncelldb = app macro\nsqlite = app macro\nstream = app macro' \
			http_build till "$BATS_TEST_DIRNAME/till.c"
		cp -r "$dir/desk" "$dir/till" "$BATS_FILE_TMPDIR"
	)
}
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR"
	servers_new 1
	cp -r "$BATS_FILE_TMPDIR/desk" "${home[1]}"
	cell -q deploy "${home[1]}/desk"
	until_so 60 cell -q db put desk/gate id=1
}
teardown() { mesh_stop; }

effects() { cell db scan desk/effect --json | jq -r .name | sort | xargs; }
has_run() { [[ $(cell jobs list --state "$1" "desk/$2" --json) == *"$3"* ]]; }
health_says() { [[ $(cell health "$1" 2>&1) == *"$2"* ]]; }
slip() { cell -q stream publish slips "{\"name\": \"$1\"}"; }
shipped_since() { [ "$(jq .last_ms saves/continuous-*.json)" -gt $(($1 + 1000)) ]; }

# advice CELL TEXT: run the command that the health of CELL names after TEXT
advice() {
	until_so 60 health_says "$1" "$2"
	sh -c "$(cell health "$1" --json | jq -r '.. | strings' | sed -n "s/.*$2[^\`]*\`\\([^\`]*\\)\`.*/\\1/p")"
}

back_up() {
	cell -q backup --mesh --every 1d --continuous saves
	until_so 120 compgen -G 'saves/continuous-*.json'
	cell -q db delete desk/gate 1
}

lose_and_restore() {
	until_so 120 shipped_since "$(date +%s%3N)"
	servers_lose 1
	servers_new 2
	cell -q restore --same-mesh --to now saves
	cell -q db delete desk/gate 1
}

@test "runs that had failed or waited are not repeated unless the owner forces it" {
	cell jobs run desk/send --id bad '{"name": "bad"}'
	until_so 60 has_run failed send 'is shut'
	cell jobs run desk/send --id one '{"name": "one"}'
	cell jobs run desk/send --id two '{"name": "two"}'
	cell jobs run desk/send --id later --delay 1d '{"name": "later"}'
	cell jobs run desk/fulfil --id order '{}'
	until_so 60 has_run waiting fulfil paid
	back_up
	cell jobs retry desk/send bad
	until_so 60 prints 'bad one two' effects
	lose_and_restore

	run ! cell jobs retry desk/send bad
	[[ $output == *"may have been done since"*--force* ]]
	run ! cell jobs retry --all desk/send
	cell jobs run desk/send --wait '{"name": "new"}'
	[ "$(effects)" = new ]
	has_run failed send 'may have been retried'
	has_run waiting send later
	cell jobs cancel desk/send bad
	cell jobs retry --force desk/send one
	until_so 60 prints 'new one' effects

	# An undo could take back an order that was fulfilled.
	until_so 60 has_run paused fulfil order
	run ! cell jobs cancel desk/fulfil order
	cell jobs retry --force desk/fulfil order
	until_so 60 has_run waiting fulfil paid
	advice jobs 'drop them'
	cell -q retire jobs
	cell jobs signal desk/fulfil order paid
	until_so 60 has_run 'done' fulfil order
	until_so 60 cell health jobs
	[ "$(effects)" = 'new one' ]
}

@test "entries of a local outbox and messages of a local topic wait for the owner" {
	slip bad
	until_so 60 health_says stream '1 dead letter'
	slip one
	cell call desk post '{"name": "two"}'
	until_so 60 prints 0 sh -c 'cell outbox list desk --json | jq ".entries | length"'
	cell -q outbox hold desk
	cell call desk post '{"name": "three"}'
	back_up
	cell -q outbox release desk
	cell -q stream redrive slips filing
	until_so 60 prints 'bad one three two' effects
	lose_and_restore

	cell -q outbox release desk
	cell call desk post '{"name": "new"}'
	until_so 60 health_says stream 'from the full backup'
	cell -q retire stream
	until_so 60 health_says stream 'from the full backup'
	[ "$(effects)" = '' ]
	advice stream 'skip them'
	until_so 60 prints new effects
	run ! cell stream redrive slips filing
	[[ $output == *"may have been redriven"*--accept-repeats* ]]
	cell stream redrive --accept-repeats slips filing

	until_so 60 health_says celldb 'then retry or drop'
	health_says celldb 'after a restore, a call may have been sent'
	[[ $(cell outbox list desk --json) == *"may have been sent since"* ]]
	cell outbox retry desk
	until_so 60 prints 'bad new three' effects
	until_so 60 cell health stream
	until_so 60 cell health celldb
}

entries() { cell outbox list till -n 1000 --json | jq -c '[.entries[].state] | [length] + unique'; }
coins() { cell stream topics --json | jq '.. | objects | select(.name == "coins").messages'; }

@test "all entries of a long outbox in SQLite wait for the owner" {
	cp -r "$BATS_FILE_TMPDIR/till" "${home[1]}"
	cell -q deploy "${home[1]}/till"
	until_so 60 cell call till pay '{"n": 1}'
	until_so 60 prints '[0]' entries
	cell -q outbox hold till
	cell call till pay '{"n": 300}'
	back_up
	lose_and_restore

	[ "$(entries)" = '[300,"failed"]' ]
	cell -q outbox release till
	cell call till pay '{"n": 1}'
	until_so 60 prints 2 coins
	until_so 60 health_says sqlite 'then retry or drop'
	cell outbox drop till
	until_so 60 cell health sqlite
}
