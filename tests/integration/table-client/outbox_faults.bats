#!/usr/bin/env bats
# The outbox and the inbox in each kind of database, and when things go wrong.
# TRANSFERS and KILLS make a longer run.

load outbox/bank
load "$CELL_TOP/tests/lib/follow"
load "$CELL_TOP/tests/lib/http"

setup() {
	compile_setup
	node_start
}

teardown() {
	kill $tellers 2>/dev/null || true
	[ ! -d "$dir/new" ] || copy cell -q down || true
	postgres_stop
	node_stop
}

copy() { CELL_RUNDIR=$dir/new CELL_STATEDIR=$dir/new/state "$@"; }

@test "transfers come once and in order, while all cells are killed" {
	bank_start local
	story_of_kills "${TRANSFERS:-300}" "${KILLS:-3}"
}

@test "the same on raft tables" {
	bank_start raft
	story_of_kills "${TRANSFERS:-100}" "${KILLS:-3}"
	[ "$(cell db tables --json | jq -r '[.[].mode] | unique[]')" = raft ]
}

@test "one key on raft tables" {
	bank_start raft
	story_of_one_key
}

@test "one key on PostgreSQL" {
	bank_start postgres
	story_of_one_key
	# The command waits for a database that restarts.
	for _ in 1 2 3; do
		pid=$(node_pids postgres)
		node_kill postgres
		until_so 30 eval '[ "$(node_pids postgres)" != "$pid" ]'
		cell outbox list bank
	done
}

@test "an entry that fails for good shows in health, and can be sent again" {
	bank_start local
	story_of_a_failed_entry
}

@test "the examples of cell-outbox(1) work" {
	bank_start local
	cell call ledger SetMood '{"status": 9}'
	transfer 13
	until_so 30 prints failed entries
	follow cell-outbox.1 EXAMPLES
}

@test "a sender that is held up does not spin, and entries of a removed program show in health" {
	local began=$SECONDS
	bank_start local
	cell call ledger SetMood '{"status": 14}'
	transfer 13
	teller transfers a 50
	until_so 30 prints "UNAVAILABLE: calling ledger: not on a Friday" \
		eval "cell outbox list bank --json | jq -r '.entries[0].error'"
	# Eight tries reach the longest pause, which is at least a second.
	[ "$(ledger_runs)" -le $((10 + SECONDS - began)) ]
	[ "$(books)" = "0 0" ]
	cell -q retire bank
	cell -q forget bank
	until_so 60 health_says "entries wait in an outbox (see \`cell outbox list bank\`): their program is gone"
	cell outbox drop bank --first
	[ "$(cell outbox drop bank --all --json | jq .entries)" = 50 ]
	until_so 30 is_healthy
}

@test "a full database still lets entries go" {
	local n=0
	node_stop
	CELL_CELLDB_MAX=2M node_start
	bank_start local
	pause_begin
	head -c 12000 /dev/zero | tr '\0' x >filler
	while cell call bank Transfer --value "filler=$(<filler)" '{"account": 1, "cents": 1}' &>said; do
		n=$((n + 1))
	done
	grep -q RESOURCE_EXHAUSTED said
	# A ledger with tables could not write either.
	cell -q retire ledger
	printf '[cell]\nexec = ledger\n' >ledger/ledger.cell
	cp "$BATS_TEST_DIRNAME/outbox/sink.c" ledger
	(cd ledger && cellc $flags -o ledger sink.c $main $libs)
	cell -q run ledger
	pause_end
	until_so 60 prints "" entries
	[ "$(ledger_runs)" = "$n" ]
	until_so 30 transfer 1
}

@test "after a restore, each transfer of the backup is in the ledger once" {
	bank_start local
	"$dir/teller/teller" transfers a 1500 3>&- &
	tellers=$!
	until_so 60 has_booked 100
	cell -q backup node.tar
	tellers_wait
	copy cell -q restore node.tar
	copy cell -q init --name "copy$$"
	copy cell -q up
	copy cell -q run ./ledger
	copy cell -q run ./bank
	until_so 60 prints "" copy entries
	[ "$(copy books)" = "$(copy cell db scan bank/account --json | jq -s 'flatten | map(.turn | tonumber) | add') 0" ]
	until_so 60 prints "1500 0" books
}

@test "entries and a key of format 1 go on" {
	gunzip <"$CELL_TOP/tests/formats/outbox-1.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	bank_start local
	until_so 30 prints "18 0" books
	[ "$(cell call ledger Count | jq -r .value)" = north ]
	[ "$(cell call ledger Credit --key one '{"account": 2, "turn": 1, "cents": 7}' | jq -r .cents)" = 7 ]
}

@test "a stored entry with the flag of a shipped method goes on" {
	gunzip <"$CELL_TOP/tests/formats/outbox-1-shipped.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	bank_start local
	until_so 30 prints "5 0" books
}

@test "a hold of format 2 lasts until it is released" {
	bank_start local
	transfer 1
	until_so 30 prints 0 cell db count bank/cell_outbox
	cell db put bank/cell_outbox <"$CELL_TOP/tests/formats/outbox-2-hold.json"
	transfer 2
	until_so 30 health_says 'the outbox is held'
	cell outbox release bank
	until_so 30 prints "3 0" books
}

rename_story() {
	cell_build ledger
	cell call ledger Credit --key one '{"account": 1, "turn": 1, "cents": 7}'
	cell -q retire ledger
	# A lock with the old name would change the advice.
	rm -rf "$dir/ledger/.cell"
	project_enter "$dir/ledger" books
	sed "s/\"ledger\"/\"books\"/; s/db::table/db::table, db::renamed(from = \"ledger\/total\")/; s/db::/$ns::/g" \
		"$BATS_TEST_DIRNAME/outbox/ledger.c" >ledger.c
	cellc --start $flags -o books ledger.c $main $libs
	sed 's/= ledger/= books/' ledger.cell >books.cell
	run ! cell run ./books.cell
	[[ $output == *'run `cell outbox move ledger/cell_inbox books`'* ]]
	cell outbox move ledger/cell_inbox books
	cell -q run ./books.cell
	[ "$(cell call books Credit --key one '{"account": 1, "turn": 1, "cents": 7}' | jq -r .cents)" = 7 ]
}

@test "a renamed program does not start with an empty inbox" {
	place_is local
	rename_story
}

@test "the same rename on PostgreSQL" {
	place_is postgres
	rename_story
}

@test "HTTP's Idempotency-Key reaches the inbox" {
	sed 's|cell::handler, db::idempotent|&, http::post("/credits", public = true)|' \
		"$BATS_TEST_DIRNAME/outbox/ledger.c" >"$dir/web.c"
	MANIFEST='[uses]\ncelldb = app macro' http_app ledger "$dir/web.c"
	post() { http_get /credits -H "Idempotency-Key: $1" --json "{\"account\": 1, \"cents\": $2}" "${@:3}"; }
	[ "$(post a 5 | jq -r .cents)" = 5 ]
	[ "$(post a 5 | jq -r .cents)" = 5 ]
	[ "$(post b 5 | jq -r .cents)" = 10 ]
	# The handler's own refusal reaches the client, and is not stored.
	cell call ledger SetMood '{"status": 9}'
	[[ $(post c 13) == *"not on a Friday"* ]]
	cell call ledger SetMood '{}'
	[ "$(post c 13 | jq -r .cents)" = 23 ]
	[ "$(post a 6 -o /dev/null -w '%{http_code}')" = 400 ]
}

failed_with() { cell outbox list bank --json --limit 600 | jq --arg it "$1" '[.entries[] | select(.state == "failed" and (.error | startswith($it)))] | length'; }

@test "a retry reaches each failed entry, over several transactions" {
	bank_start local
	cell call ledger SetMood '{"status": 9}'
	CENTS=13 teller transfers many 600
	until_so 120 prints 600 failed_with FAILED_PRECONDITION
	cell call ledger SetMood '{"status": 3}'
	cell outbox retry bank
	until_so 60 prints 600 failed_with INVALID_ARGUMENT
}
