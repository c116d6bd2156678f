#!/usr/bin/env bats
# A table costs celldb no more instructions among many tables than among few.
# tests/lib/table_crowd.c says what is done with each table.

FEW=40
MANY=400
EACH=20
ROWS=400

load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/counted_celldb"

setup() {
	skip_unless_release_build
	counted_setup
	counted_start "$dir/celldb.sh"
}

teardown() {
	counted_teardown
}

# crowd FIRST N HOW: sets $a_table to the instructions that celldb took for one of them
crowd() {
	table_crowd "$@"
	cell db count t0 >/dev/null
	parts=$((${parts:-0} + 1))
	a_table=$(($(sed -n 's/^totals: //p' "$dir/out/celldb.$parts") / $2))
	echo "$3, $2 tables from $1: $a_table instructions a table"
	[ "$a_table" -gt 100 ]
}

# own_instructions PATTERN: of the last part, those in the functions or files that match
own_instructions() {
	callgrind_annotate --auto=no --threshold=100 "$dir/out/celldb.$parts" |
		awk -v pattern="$1" '$0 ~ pattern { gsub(",", "", $1); sum += $1 } END { print sum + 0 }'
}

# The store writes its map at any time, so some work may be counted in the next part. Hence the
# factor of 2. A cost that grew with the number of tables would give a factor near 10.
@test "a table is made, changed and dropped as cheaply among many as among few" {
	cell run celldb
	crowd 0 1 together
	crowd 1 $FEW together
	together_few=$a_table
	crowd 1000 $EACH each
	each_few=$a_table
	crowd 100 $MANY together
	[ "$a_table" -le $((2 * together_few)) ]
	crowd 2000 $EACH each
	[ "$a_table" -le $((2 * each_few)) ]

	# A declaration is hashed for its state only once.
	crowd 0 $((1 + FEW + MANY)) states
	first=$(own_instructions 'libsodium')
	crowd 0 $((1 + FEW + MANY)) states
	again=$(own_instructions 'libsodium')
	echo "hashing for the states: $first instructions, then $again"
	[ "$again" -lt $((first / 2)) ]

	# Counting the rows of each table in a commit takes one pass over them.
	crowd 1 $ROWS rows
	a_row=$(($(own_instructions 'engine/apply.c:') / (2 * ROWS)))
	echo "apply.c: $a_row instructions a row"
	[ "$a_row" -gt 50 ]
	[ "$a_row" -le 600 ]
}
