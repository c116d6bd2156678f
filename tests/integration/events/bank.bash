# A bank whose accounts are events.
# shellcheck disable=SC2154,SC2086 # node_start sets $dir; $flags and $libs are lists of words

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

# bank_build [SED-SCRIPT]: its tables are in $place: local, raft or an engine
bank_build() {
	local edit='' database=celldb
	case ${place:-local} in
	local | celldb) ;;
	raft) edit='s/db::table/db::table(replicate = "raft")/' ;;
	*) edit="s/db::/$place::/g; s/snapshot = 100/&, database = \"$place\"/" database=$place ;;
	esac
	project_enter "$dir/bank" bank
	sed -e "${1:-}" -e "$edit" "$CELL_TOP/tests/integration/events/bank.c" >bank.c
	printf '%s\n' '[cell]' 'exec = bank' 'max-instances = 2' '[uses]' "$database = app macro" \
		'stream = app' 'events = macro' >bank.cell
	cellc --start $flags -o bank bank.c $main "-L$CELL_BUILD/lib" -lcell-events $libs
}

bank_restart() {
	cell -q retire bank 2>/dev/null || true
	cell -q run "$dir/bank"
}

# bank_start [SED-SCRIPT]
bank_start() {
	[ "${place:-}" != postgres ] || [ -n "${PG_PID:-}" ] || postgres_start
	bank_build "$@"
	bank_restart
}

# deposit ID CENTS [COUNT]
deposit() { cell call bank Deposit "{\"id\": $1, \"cents\": $2, \"count\": ${3:-1}}" >/dev/null; }
# loaded ID FILTER
loaded() { cell call bank Load "{\"id\": $1}" | jq -r "$2 // 0"; }
branch() { cell call bank GetBranch "{\"digit\": $1}" 2>/dev/null | jq -r '.cents // 0'; }

# story_of_a_race: of writers that have seen one balance, only one commits
story_of_a_race() {
	local pids=() pid n=0
	cell -q run --new bank
	deposit 1 50
	for _ in {1..8}; do
		deposit 1 -10 2>/dev/null 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		! wait "$pid" || n=$((n + 1))
	done
	[ "$n" = 5 ]
	[ "$(loaded 1 '"\(.balance // 0) \(.version)"')" = "0 6" ]
	deposit 11 7
	until_so 30 prints 7 branch 1
}

# story_of_the_past ORDERS STEP: each order has 125 events
story_of_the_past() {
	local i
	for ((i = 0; i < $1; i++)); do deposit 2 0 125; done
	[ "$(loaded 2 .balance)" = $(($1 * 124 * 125 / 2)) ]
	[ "$(loaded 2 .applied)" = $(($1 * 125 % 100)) ]
	[ "$(cell call bank Compare "{\"id\": 2, \"count\": 125, \"version\": $2}" | jq -r .version)" -gt $(($1 * 125 / $2)) ]
}

# story_of_a_rebuild: a new apply voids the snapshots, and a rebuild changes the projection
story_of_a_rebuild() {
	local job
	deposit 3 5 120
	deposit 13 5
	until_so 30 prints 605 branch 3
	cell call bank CreateBranch '{"digit": 99, "cents": 1}'
	bank_start 's/define FEE 0/define FEE 1/'
	[ "$(loaded 3 '"\(.balance) \(.applied)"')" = "480 120" ]
	[ "$(loaded 3 .applied)" = 0 ]
	[ "$(branch 3)" = 605 ]
	for _ in {1..10}; do deposit 23 2; done 3>&- &
	job=$!
	cell events rebuild bank/keep_branches
	wait "$job"
	until_so 30 prints 494 branch 3
	run ! cell call bank GetBranch '{"digit": 99}'
	deposit 3 7
	until_so 30 prints 500 branch 3
}
