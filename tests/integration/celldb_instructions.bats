#!/usr/bin/env bats
# How many instructions it takes to read a row, in user space: in the client and in celldb. As
# instructions.bats does it for calls, which says why, and what a read is made of. The rows are
# in the store's file, and celldb has read each of them before.
#
#                             client  celldb    measured (gcc 12, x86-64)
#   a row by its key            3290    3530
#   a row of an index scan       880     890
#
# Bounds are 15 % above. Who makes a read cheaper lowers them, and the table.

# Rows that table_reads reads in each part.
ROWS=2000

load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/counted_celldb"

setup() {
	skip_unless_countable
	counted_setup
}

teardown() {
	counted_teardown
}

# with_node CELLDB COMMAND...: run COMMAND beside a node whose celldb is that program
with_node() {
	counted_start "$1"
	shift
	"$@" || { cat "$dir/log" "$dir/state/celldb/log"; return 1; }
	counted_stop
}

# takes PART MOST: whether a row of that part took at most MOST instructions
takes() {
	local each
	each=$(($(sed -n 's/^totals: //p' "$dir/out/$1") / ROWS))
	echo "$1: $each instructions a row (at most $2)"
	# A count that small would mean that the loop did not run.
	[ "$each" -gt 200 ] && [ "$each" -le "$2" ]
}

@test "a row by its key and a row of a scan take no more instructions than they did" {
	# celldb moves all rows to the file when it stops.
	with_node "$dir/celldb" table_reads load
	# The best of three: on a busy machine a side now and then waits once more for the other.
	for _ in 1 2 3; do
		rm -f "$dir"/out/*
		with_node "$dir/celldb.sh" valgrind -q --tool=callgrind --zero-before=counted \
			--dump-after=counted --callgrind-out-file="$dir/out/client" table_reads read
		if takes client.1 3790 && takes celldb.2 4060; then get=good; fi
		if takes client.2 1020 && takes celldb.3 1030; then scan=good; fi
		[ "${get:-} ${scan:-}" != "good good" ] || return 0
	done
	false
}
