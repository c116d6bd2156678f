#!/usr/bin/env bats
# How many instructions libcellstore takes for one of 5,000 short keys, in a store with a journal.
# libcell/instructions.bats says why they are counted.
#
#                                   measured (gcc 12, x86-64)
#   put of a new key                  1610
#   put of a key that is in memory     510
#   get of a key that is in memory     390
#   get of a key that is in the map   1420
#   the same, known to a cache         400
#   step of a cursor                   465
#
# Bounds are 15 % above. Lower them, and the table, when you make one cheaper.

load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/story"

setup() {
	skip_unless_countable
}

# takes PART MOST: each of the 5,000 rounds in that part takes at most MOST instructions
takes() {
	local each
	each=$(($(sed -n 's/^totals: //p' "$BATS_TEST_TMPDIR/counts.$1") / 5000))
	echo "part $1: $each instructions (at most $2)"
	# A count that small would mean that the loop did not run.
	[[ "$each" -gt 100 && "$each" -le "$2" ]]
}

@test "a put, a get and a step take no more instructions than they did" {
	valgrind -q --tool=callgrind --callgrind-out-file="$BATS_TEST_TMPDIR/counts" \
		--zero-before=counted --dump-after=counted store_loop "$BATS_TEST_TMPDIR/store"
	takes 1 1760
	takes 2 450
	takes 3 1630
	takes 4 535
	takes 6 460
	takes 8 585
}
