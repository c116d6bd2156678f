# A bank that tells a ledger of each transfer, through its outbox.
# shellcheck disable=SC2154,SC2086 # node_start sets $dir; $flags and $libs are lists of words

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

# place_is local|raft|postgres|engine: where the tables will be. engine is that of engine.bash.
place_is() {
	[ "$1" != engine ] || { place=$1 table=db::table; return; }
	place=$1 ns=db database=celldb table=db::table
	[ "$1" != raft ] || table='db::table(replicate = "raft")'
	[ "$1" != postgres ] || { ns=postgres database=postgres table=postgres::table; postgres_start; }
}

# program_build NAME [MAIN]: in $dir/NAME, once for each place and test file
program_build() {
	local made=$BATS_FILE_TMPDIR/$place-$1
	project_enter "$dir/$1" "$1"
	[ ! -e "$made" ] || { cp "$made" "$1"; return; }
	sed "s/db::table/$table/; s/db::/$ns::/g" "$CELL_TOP/tests/integration/table-client/outbox/$1.c" >"$1.c"
	cellc --start $flags -o "$1" "$1.c" ${2:-} $libs
	cp "$1" "$made"
}

# cell_build NAME [USES]
cell_build() {
	program_build "$1" "$main"
	printf '[cell]\nexec = %s\nmax-instances = 4\n[uses]\n%s = app macro\n%b\n' "$1" "$database" "${2:-}" >"$1.cell"
	cell -q run .
}

# bank_start PLACE
bank_start() {
	place_is "$1"
	cell_build ledger
	cell_build bank 'ledger = app\ngreeter = ops'
	program_build teller
	cd "$dir" || return
}

teller() { "$dir/teller/teller" "$@"; }

# tellers_wait: for those in the background, whose pids are in $tellers
tellers_wait() {
	local pid
	for pid in $tellers; do wait "$pid"; done
	tellers=
}

# transfer CENTS [MORE-JSON]
transfer() { cell call bank Transfer "{\"account\": 1, \"cents\": $1${2:+, $2}}"; }

# books: the ledger's cents, and how many entries came out of order
books() { cell call ledger Sum | jq -r '"\(.cents // 0) \(.disorder // 0)"'; }

ledger_runs() { cell call ledger Count | jq -r '.runs // 0'; }
# entries [PROGRAM]: their states. A list that fails must not look empty.
entries() { cell outbox list "${1:-bank}" --json | jq -r '[.entries[].state] | join(" ")' | grep '' || echo unknown; }
instances() { cell ps "$1" --json | jq -r '.instances[].instance'; }

# health_says TEXT: of the database
health_says() { [[ $(cell health "$database" 2>&1) == *"$1"* ]]; }
is_healthy() { cell health "$database" >/dev/null; }

# pause_begin, pause_end: what `cell backup` does to outboxes
pause_begin() {
	local state=$CELL_STATEDIR/$database
	[ ! -e "$state.shipped" ] || state+=.shipped
	exec {pause}>"$state/outbox.pause"
	chmod 644 "$state/outbox.pause"
	flock "$pause"
}
pause_end() { flock -u "$pause"; }

# ---- stories for every place ----

story_of_one_key() {
	cell -q run --new ledger
	cell call ledger SetMood '{"sleep_ms": 20}'
	run -0 teller same $(instances ledger)
	[ "$(sort <<<"$output" | uniq -c | xargs)" = "100 7" ]
	[ "$(books)" = "7 0" ]
	run ! cell call ledger Credit --key one '{"account": 1, "turn": 1, "cents": 8}'
	[[ $output == *"INVALID_ARGUMENT: this idempotency key was used for another request"* ]]
	# A key belongs to one method, and a call without one always runs.
	cell call bank Transfer --key one '{"account": 2, "cents": 10}'
	cell call ledger Credit '{"account": 1, "turn": 2, "cents": 100}'
	cell call ledger Credit '{"account": 1, "turn": 3, "cents": 100}'
	until_so 30 prints "217 0" books
}

story_of_a_failed_entry() {
	cell call ledger SetMood '{"status": 9}'
	pause_begin
	transfer 1 '"joins": true'
	cell call bank Transfer '{"account": 2, "cents": 13, "joins": true}'
	transfer 2 '"joins": true'
	cell call bank Transfer '{"account": 3, "cents": 13}'
	transfer 4
	pause_end
	until_so 30 prints "7 0" books
	until_so 30 health_says "2 entries of an outbox failed; see \`cell outbox list bank\`"
	run -0 cell outbox list bank
	[[ $output == *failed*ledger*Ledger/Credit*"FAILED_PRECONDITION: not on a Friday"* ]]
	cell call ledger SetMood '{}'
	cell -q retire bank
	cell outbox retry bank
	# Nobody calls the bank: the database starts it.
	until_so 30 prints "33 0" books
	until_so 30 is_healthy
	until_so 30 prints "" entries
}

# It needs clock.bash. The database is new for the last entry, so it remembers no time.
story_of_a_clock_set_back() {
	cell call ledger SetMood '{"status": 14}'
	transfer 13
	clock_set +8h
	transfer 1
	clock_set +0
	transfer 2
	node_kill "$database"
	until_so 30 cell call bank Transfer --key last '{"account": 1, "cents": 4}'
	cell call ledger SetMood '{}'
	until_so 30 prints "" entries
	[ "$(books)" = "20 0" ]
}

# Each instance of the bank logs once that it may not send.
has_lines_of_a_hold() { [ "$(cat "$CELL_RUNDIR"/log/bank* | grep -c 'held_up.*is held')" -ge "$1" ]; }

story_of_a_hold() {
	transfer 1
	until_so 30 prints 0 cell db count bank/cell_outbox
	cell outbox hold bank
	transfer 2
	until_so 30 health_says 'the outbox is held; run `cell outbox release bank`'
	cell -q retire bank
	node_kill "$database"
	until_so 30 cell outbox list bank
	transfer 4
	until_so 30 has_lines_of_a_hold 2
	[ "$(books)" = "1 0" ]
	[ "$(cell outbox list bank --json | jq .is_held)" = true ]
	cell -q retire bank
	cell outbox release bank
	until_so 30 prints "7 0" books
	until_so 30 is_healthy
}

# story_of_kills N KILLS
story_of_kills() {
	local victims=(bank ledger "$database") kills=0
	cell -q run --new bank
	"$dir/teller/teller" transfers a "$1" 3>&- &
	tellers=$!
	"$dir/teller/teller" transfers b "$1" 3>&- &
	tellers+=" $!"
	while ((kills < $2)); do
		until_so 120 has_booked $((2 * $1 * kills / $2 + 1))
		until_so 60 node_kill "${victims[kills % 3]}" 2>/dev/null
		kills=$((kills + 1))
	done
	tellers_wait
	until_so 120 prints "" entries
	[ "$(books)" = "$((2 * $1)) 0" ]
}

has_booked() {
	local now
	now=$(books 2>/dev/null) && [ -n "$now" ] && ((${now% *} >= $1))
}
