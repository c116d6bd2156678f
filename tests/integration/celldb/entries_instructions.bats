#!/usr/bin/env bats
# How many instructions a program takes for each entry of a persistent map, in a call that
# changes one entry. libcell/instructions.bats says why they are counted.
#
#                                  measured (gcc 12, x86-64)
#   a new value                    650 no other entry is encoded
#   a new key                      690 no other entry is sorted
#
# Bounds are up to 15 % above. If you make one cheaper, lower its bound and its figure.
# shellcheck disable=SC2154,SC2086 # the helpers set them; lists of words

ENTRIES=20000

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/counted_celldb"

setup() {
	skip_unless_countable
	compile_setup
	counted_setup
	sed -i "s|^cells = .*|&:$CELL_BUILD/cells|" "$dir/run/node.conf"
	counted_start "$dir/celldb"
	cell -q run celldb
	project_enter "$dir/book" book
}

teardown() { counted_teardown; }

# takes PART MOST: at most MOST instructions for each entry. Each commit ends a part.
takes() {
	local count=$(($(sed -n 's/^totals: //p' "$dir/out/book.$1") / ENTRIES))
	echo "call $1: $count instructions for each entry (at most $2)"
	[[ $count -gt 50 && $count -le $2 ]]
}

@test "a change of one entry takes few instructions for each other one" {
	cp "$BATS_TEST_DIRNAME/../engines/entries/book.c" .
	cellc --start $flags -O2 -o book book.c $main $libs
	cat >book.sh <<-TXT
		#!/bin/sh
		export CELL_WAKE=sleep
		exec valgrind -q --tool=callgrind --callgrind-out-file=$dir/out/book \\
			--dump-before=on_commit $PWD/book
	TXT
	chmod +x book.sh
	printf '[cell]\nexec = book.sh\nready-timeout = 1m\n[uses]\ncelldb = app macro\n' >book.cell
	cell -q run .
	cell call book fill "{\"to\": $ENTRIES}"
	cell call book add '{"key": "k1", "value": 1}'
	cell call book add '{"key": "a", "value": 1}'
	takes 2 745
	takes 3 795
}
