#!/usr/bin/env bats
# How many instructions celldb takes for the queries of query/pages.c, in user space.
# libcell/instructions.bats says why they are counted.
#
#                                                    measured (gcc 12, x86-64, SQLite 3.40)
#   the newest 20 of 500 articles of 1,000 bytes     690000 SQLite sorts no long values
#   a count of 500 rows, through a join              455000 SQLite checks no condition again
#   the lists of 25 articles                         155000 no other column is decoded
#
# Bounds are up to 25 % above, as SQLite does much of the work.
# If you make one cheaper, lower its bound and its figure.
# shellcheck disable=SC2154 # the helpers set $dir

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/counted_celldb"
load "$CELL_TOP/tests/lib/node"

setup() {
	skip_unless_countable
	compile_setup
	counted_setup
	sed -i "s|^cells = .*|&:$CELL_BUILD/cells|" "$dir/run/node.conf"
}

teardown() { counted_teardown; }

# takes PART MOST: whether each of its 20 queries took at most MOST instructions
takes() {
	local count=$(($(sed -n 's/^totals: //p' "$dir/out/celldb.$1") / 20))
	echo "a query of part $1: $count instructions (at most $2)"
	[[ $count -gt 20000 && $count -le $2 ]]
}

@test "a sorted page, a join and lists take no more instructions than they did" {
	counted_start "$dir/celldb"
	cell -q run celldb
	project_enter "$dir/pages" pages
	compile_once "$BATS_TEST_DIRNAME/query/pages.c"
	./pages load
	# celldb moves all rows to the file when it stops.
	counted_stop
	counted_start "$dir/celldb.sh"
	cell -q run celldb
	./pages use
	counted_stop
	takes 2 860000
	takes 4 565000
	takes 6 190000
}
