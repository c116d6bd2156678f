#!/usr/bin/env bats
# How many instructions a get takes, in user space. libcell/instructions.bats says why they are
# counted.
#
#                                  program  celldb    measured (gcc 12, x86-64)
#   a plain get of five columns       3070    3420
#   the same with cache::table         560
#
# The bound is 15 % above. If you make it cheaper, lower its bound and its figure.
# shellcheck disable=SC2154,SC2086 # the helpers set them; lists of words

GETS=2000

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/counted_celldb"
load "$CELL_TOP/tests/lib/node"

# The compiler would not wait for a celldb that is counted.
setup() {
	skip_unless_countable
	compile_setup
	(
		node_start
		trap node_stop EXIT
		cell -q run cache
		cell -q run celldb
		project_enter "$dir/gets" gets
		cp "$BATS_TEST_DIRNAME/gets.c" .
		cellc $flags -O2 -o "$BATS_TEST_TMPDIR/gets" gets.c "$CELL_BUILD/lib/libcell-cache.a" $libs
	)
	counted_setup
	sed -i "s|^cells = .*|&:$CELL_BUILD/cells|" "$dir/run/node.conf"
	counted_start "$dir/celldb.sh"
}

teardown() { counted_teardown; }

each() { echo $(($(sed -n 's/^totals: //p' "$dir/out/$1") / GETS)); }

@test "a cached get takes a tenth of the instructions of a plain one" {
	cell -q run cache
	cell -q run celldb
	valgrind -q --tool=callgrind --callgrind-out-file="$dir/out/gets" --zero-before=counted \
		--dump-after=counted "$BATS_TEST_TMPDIR/gets"
	cached=$(each gets.4)
	echo "plain: $(each gets.3) instructions, and $(each celldb.4) in celldb; cached: $cached"
	# A count that small would mean that the loop did not run.
	[ "$cached" -gt 100 ]
	[ "$cached" -le 640 ]
	[ $((10 * cached)) -le $(($(each gets.3) + $(each celldb.4))) ]
}
