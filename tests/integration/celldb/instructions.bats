#!/usr/bin/env bats
# How many instructions it takes to read and write rows, in user space: in the client and in
# celldb. libcell/instructions.bats says why they are counted, and what a call is made of. The rows are
# in the store's file, and celldb has read each of them before.
#
#                             client  celldb    measured (gcc 12, x86-64)
#   a row by its key            3170    3260
#   a row of an index scan       880     890
#   a row of a join in SQL              5750    through two indexes
#   a commit of two rows               30000    in the engine; no indexed column changes
#   a query in a transaction    8630            it has read 1,000 rows, and written none
#
# Bounds are 15 % above. If you make one cheaper, lower its bound and its figure.

# table_work reads so many rows in a part, and makes so many commits and small queries.
ROWS=2000
COMMITS=200
LOOK_UPS=200

load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/counted_celldb"

setup() {
	skip_unless_countable
	counted_setup
	# Both sides share a CPU. On two, celldb may sleep after each get, and that adds 900.
	taskset -pc "$(awk '/^Cpus_allowed_list/ { print $2 + 0 }' /proc/self/status)" $BASHPID >/dev/null
}

teardown() {
	counted_teardown
}

# with_node CELLDB COMMAND...: run COMMAND beside a node whose celldb is that program
with_node() {
	counted_start "$1"
	cell -q run celldb
	shift
	"$@" || { cat "$dir/log" "$dir/state/celldb/log"; return 1; }
	counted_stop
}

# is_within WHAT COUNT MOST
is_within() {
	echo "$1: $2 instructions (at most $3)"
	# A count that small would mean that the loop did not run.
	[[ "$2" -gt 200 && "$2" -le "$3" ]]
}

total() { sed -n 's/^totals: //p' "$dir/out/$1"; }

# inside PART PATTERN: the instructions of those functions, with all that they call
inside() {
	callgrind_annotate --auto=no --inclusive=yes --threshold=100 "$dir/out/$1" |
		awk -v name=":$2 " 'match($0 " ", name) && !seen[substr($0 " ", RSTART, RLENGTH)]++ {
			gsub(",", "", $1); sum += $1 } END { print sum + 0 }'
}

# takes PART MOST: whether a row of that part took at most MOST instructions
takes() { is_within "a row of $1" $(($(total "$1") / ROWS)) "$2"; }

# query_takes PART MOST: the same for a small query
query_takes() { is_within "a query of $1" $(($(total "$1") / LOOK_UPS)) "$2"; }

# engine_takes PART MOST: the same for a commit. Only the engine counts, because the clock
# decides which thread writes, and when the store moves rows to its file.
engine_takes() { is_within "a commit of $1" $(($(inside "$1" 'engine_(commit|end)') / COMMITS)) "$2"; }

# awake_takes PART MOST: as takes, but without the sleeps. The scheduler decides their number.
awake_takes() { is_within "a row of $1" $((($(total "$1") - $(inside "$1" 'sleep_until_event(.part.0)?')) / ROWS)) "$2"; }

@test "a get, a row of a scan or a query, and a commit take no more instructions than they did" {
	# The best of three: on a busy machine a side now and then waits once more for the other.
	for _ in 1 2 3; do
		# celldb moves all rows to the file when it stops.
		with_node "$dir/celldb" table_work load
		rm -f "$dir"/out/*
		with_node "$dir/celldb.sh" valgrind -q --tool=callgrind --zero-before=counted \
			--dump-after=counted --callgrind-out-file="$dir/out/client" table_work use
		if takes client.1 3650 && awake_takes celldb.2 3750; then get=good; fi
		if takes client.2 1020 && takes celldb.3 1030; then scan=good; fi
		if takes celldb.4 6600; then query=good; fi
		if engine_takes celldb.5 34500; then commit=good; fi
		if query_takes client.5 9920; then look_up=good; fi
		[ "${get:-} ${scan:-} ${query:-} ${commit:-} ${look_up:-}" != "good good good good good" ] ||
			return 0
	done
	false
}
