#!/usr/bin/env bats
# A table costs celldb no more instructions among many tables than among few.
# tests/lib/table_crowd.c says what is done with each table.

FEW=40
MANY=400
EACH=20
ROWS=400

load "$CELL_TOP/tests/lib/counted"

setup() {
	skip_unless_release_build
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-crowd.XXXXXX")
	export CELL_WAKE=sleep CELL_RUNDIR=$dir/run
	# If we are root, celldb runs as another user, who may not reach the tree.
	chmod 755 "$dir"
	cp "$CELL_BUILD/cells/celldb/celldb" "$dir"
	mkdir -m 700 "$dir/run"
	mkdir -m 777 "$dir/out"
	# Each `cell db count` ends a part of the count.
	cat >"$dir/celldb.sh" <<-TXT
		#!/bin/sh
		cd "\$CELL_STATEDIR" || exit 1
		export CELL_WAKE=sleep CELL_CELLDB_MAX=256M
		exec valgrind --tool=callgrind --callgrind-out-file=$dir/out/part \\
			--dump-before=serve_count "$dir/celldb" 2>log
	TXT
	chmod +x "$dir/celldb.sh"
	printf '[node]\nname = crowd%d\ncells = %s\n' "$$" "$dir" >"$dir/run/node.conf"
	printf '[cell]\nname = celldb\nexec = %s\nready-timeout = 1m\n[macros]\nnamespace = db\n' \
		"$dir/celldb.sh" >"$dir/celldb.cell"
	cellcore --no-sandbox --rundir "$CELL_RUNDIR" --statedir "$dir/state" >"$dir/log" 2>&1 3>&- &
	core=$!
	until cell ps >/dev/null 2>&1; do
		kill -0 "$core" || { cat "$dir/log"; return 1; }
		sleep 0.02
	done
}

teardown() {
	[ -z "${core:-}" ] || { kill "$core" && wait "$core"; } || true
	[ -z "${dir:-}" ] || rm -rf "$dir"
}

# crowd FIRST N HOW: sets $a_table to the instructions that celldb took for one of them
crowd() {
	table_crowd "$@"
	cell db count t0 >/dev/null
	parts=$((${parts:-0} + 1))
	a_table=$(($(sed -n 's/^totals: //p' "$dir/out/part.$parts") / $2))
	echo "$3, $2 tables from $1: $a_table instructions a table"
	[ "$a_table" -gt 100 ]
}

# own_instructions PATTERN: of the last part, those in the functions or files that match
own_instructions() {
	callgrind_annotate --auto=no --threshold=100 "$dir/out/part.$parts" |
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
