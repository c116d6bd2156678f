#!/usr/bin/env bats
# A find picks an index. celldb's instructions count the rows that it reads.
# shellcheck disable=SC2154,SC2086 # the helpers set them; lists of words

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/counted_celldb"
load "$CELL_TOP/tests/lib/node"

# The compiler would not wait for a celldb that is counted.
setup() {
	skip_unless_release_build
	compile_setup
	(
		node_start
		trap node_stop EXIT
		cell -q run celldb
		project_enter "$dir/reads" reads
		cp "$BATS_TEST_DIRNAME/find_reads.c" "$BATS_TEST_DIRNAME/../engines/columns/check.h" .
		cellc $flags -o "$BATS_TEST_TMPDIR/reads" find_reads.c $libs
	)
	counted_setup
	counted_start "$dir/celldb.sh"
}

teardown() { counted_teardown; }

part() { sed -n 's/^totals: //p' "$dir/out/celldb.$1"; }

@test "a find by an index reads less than a twentieth of 4,000 rows" {
	local n i
	cell -q run celldb
	"$BATS_TEST_TMPDIR/reads" fill
	# celldb stores these rows in the background, which must not count.
	counted_stop
	counted_start "$dir/celldb.sh"
	cell -q run celldb
	n=$("$BATS_TEST_TMPDIR/reads")
	# The first part is the start, and the second reads all rows.
	for i in $(seq 3 "$n"); do
		echo "find $i: $(part "$i") instructions, and $(part 2) without an index"
		[ $((20 * $(part "$i"))) -lt "$(part 2)" ]
	done
	[ "$n" -eq 11 ]
}
