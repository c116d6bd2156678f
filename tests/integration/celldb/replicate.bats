#!/usr/bin/env bats
# cell db replicate on one node: tables change their mode with their rows.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	cell -q run celldb
}

teardown() {
	[ -z "${dir:-}" ] || node_stop
}

# unpack FOLDER: celldb gets the state that is stored there
unpack() {
	cell -q retire celldb
	rm -r "${CELL_STATEDIR:?}"/celldb/*
	tar -xzf "$CELL_TOP/tests/formats/$1/state.tar.gz" -C "$CELL_STATEDIR/celldb"
	chown -R --reference="$CELL_STATEDIR/celldb" "$CELL_STATEDIR"/celldb/*
	cell -q run celldb
}

# released: the store that the first release wrote
released() {
	unpack store-1
	cell -q db shards 3 >/dev/null
	cd "$dir" || return
	rows >before
}

rows() { cell db scan book --json && cell db scan loan --json; }
book() { cell db put book year=1 shelf=LOW mark=0x00000000 word=w "$@"; }

# build PROGRAM [SED]: the bank, with its attributes changed
build() {
	sed "${2:-}" "$CELL_TOP/tests/integration/celldb/move/bank.c" >bank.c
	# shellcheck disable=SC2086 # lists of words
	cellc $flags -o "$1" bank.c $libs
}

# obey TEXT: run the command that TEXT advises
obey() { grep -om1 'cell db replicate [^[]*' <<<"$1" | sh -e; }

@test "a released store goes through each mode and back, with its rows" {
	released
	gone=$(book title=gone --json | jq .id)
	cell -q db delete book "$gone"
	[ "$(cell db replicate loan --to raft --json | jq -c '.tables | map([.name, .place, .rows])')" = \
		'[["book","raft",43],["loan","raft",19]]' ]
	rows | diff before -
	[ "$(cell db sql --json 'SELECT count(*) AS n FROM book' | jq '.. | .n? // empty')" -eq 43 ]
	run -7 book title='book 2'
	run -1 cell db put loan who=x day=1 book=1 days=1
	new=$(book title=new --json | jq .id)
	[ "$new" -gt "$gone" ]
	cell -q db delete book "$new"

	run -1 cell db replicate book --to sharded
	[[ $output == *"needs --drop-rules, since book loses the uniqueness of title; loan loses"* ]]
	run -7 book title='book 2'
	run -0 cell -q db replicate book --to sharded --drop-rules
	[[ $output == *"book loses the uniqueness of title"*"loan loses the reference to book" ]]
	rows | diff before -
	gone=$(book title=new --json | jq .id)
	[ "$gone" -gt "$new" ]
	cell -q db delete book "$gone"

	for mode in gossip raft local; do
		cell -q db replicate book --to $mode --drop-rules
		cell -q db replicate loan --to $mode --drop-rules
		rows | diff before -
	done
	[ "$(cell db tables --json | jq -c 'map(.name)')" = '["book","loan"]' ]
	run -1 grep -ra 'secret 2' "$CELL_STATEDIR/celldb"
	cell -q health
}

@test "an order that cannot be carried out says why, and changes nothing" {
	released
	run -2 cell db replicate book
	[[ $output == *"name its new mode with --to"* ]]
	run -2 cell db replicate book --to rafts
	run -3 cell db replicate boek --to raft
	run -2 cell db replicate book --to raft --key id
	run -2 cell db replicate book --to sharded --key year
	[[ $output == *"the shard key 'year' is not in the primary key"* ]]
	run -2 cell db replicate --drop-rules
	run -2 cell db replicate book --to gossip --merge title=sum
	run -2 cell db replicate book --to gossip --merge year=most
	run -3 cell db replicate --from aside/../alone --drop
	run -3 cell db replicate book --to raft --from elsewhere
	[[ $output == *"no node 'elsewhere'"* ]]
	run -0 cell db replicate book --to local
	[[ $output == *"book is local, with 43 rows" ]]
	rows | diff before -
	[ "$(cell db replicate --json | jq -c .tables)" = '[]' ]
}

@test "the advice for a changed mode works, loses no write, and shuts the old program out" {
	project_enter "$dir/project" bank
	cell -q db shards 3 >/dev/null
	build old
	./old open
	./old pay 1 1000000 >paid 2>said 3>&- &
	payer=$!
	until_so 30 test -s paid
	sharded='s/table]] account/table(replicate = "sharded", key = number)]] account/
		s/table]] deposit/table(replicate = "sharded", key = account)]] deposit/'
	run ! build new "$sharded"
	obey "$output"
	status=0
	wait $payer || status=$?
	[ $status -eq 1 ]
	grep -E 'is sharded, not local' said
	build new "$sharded"
	n=$(wc -l <paid)
	[ "$(./new say)" = "$n $n" ]
	run -1 cell db put deposit account=99 id=1
}

# The stored state is the released one, stopped on its way from raft to local on the node "stored".
@test "a move that another node has left half-way holds its tables, until it is ended by force" {
	node_stop
	mesh_up 1
	cell -q run celldb
	released
	unpack move-1
	run -4 cell db count book
	[[ $output == *"is moving from raft to local, on stored"* ]]
	run -4 cell db sql 'SELECT count(*) FROM book'
	[[ $output == *"is moving from raft to local, on stored"* ]]
	run -4 nucleus_ask Count celldb "table $(cell db tables --json | jq -r '.[0].store')/book"
	[[ $output == *"is moving from raft to local, on stored"* ]]
	cell -q db replicate book --to local --force
	rows | diff before -
	[ "$(cell db tables --json | jq -c 'map(.mode)')" = '["local","local"]' ]
}

is_traced() { ! grep -q '^TracerPid:[[:space:]]*0$' "/proc/$1"/task/*/status; }

# dies_in FOLDER N MODE: a move to MODE, in which celldb is killed at its Nth commit to that
# database. Fails if there are fewer.
dies_in() {
	local pid tracer journals status=0
	pid=$(node_pids celldb)
	mapfile -t journals < <(find "/proc/$pid/fd" -lname "*/$1/journal*" -printf '-P\n%l\n')
	strace -f -qq -o /dev/null "${journals[@]}" -e inject="pwrite64:signal=KILL:when=$2" -p "$pid" 3>&- &
	tracer=$!
	until_so 30 is_traced "$pid"
	cell -q db replicate book --to "$3" || status=$?
	kill -9 $tracer 2>/dev/null || true
	wait $tracer || true
	[ $status -ne 0 ]
}

# MOVE_STRIDE=1 tries every commit.
@test "celldb is killed at the steps of a move, and a second run finishes it" {
	[ "$(id -u)" -eq 0 ] || skip "only root may trace a cell"
	released
	cell -q db replicate book --to raft
	cell -q db replicate book --to sharded --drop-rules
	cell db scan book --json >before
	kills=0
	for way in 'raft alone/raft' 'raft alone/shard-0' 'sharded alone/raft' 'sharded alone/shard-0' 'sharded alone/shard-2'; do
		read -r to folder <<<"$way"
		for ((n = 2; ; n += ${MOVE_STRIDE:-7})); do
			cell -q db replicate book --to "$([ "$to" = raft ] && echo sharded || echo raft)"
			dies_in "$folder" $n "$to" || break
			kills=$((kills + 1))
			node_stop_and_run
			# A reader sees all rows, or is refused.
			! cell db scan book --json >seen || diff before seen
			cell -q db replicate book --to "$to"
			cell db scan book --json | diff before -
			[ "$(cell db tables --json | jq length)" -eq 2 ]
		done
	done
	echo "# $kills kills" >&3
	[ "$kills" -ge 5 ]
	until_so 30 cell -q health
}

# The node would wait longer after each kill.
node_stop_and_run() {
	kill "$core"
	wait "$core" || true
	node_run
	cell -q run celldb
}
