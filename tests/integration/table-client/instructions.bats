#!/usr/bin/env bats
# How many instructions the client's side of tables takes, in user space, over a Unix stream:
# as libcell/instructions.bats does for calls.
#
#                                    measured (gcc 12, x86-64)
#   get of a row of five columns       3130   of which 2300 are the call's
#   get and put in a transaction       8420   two calls
#   a row of a scan                     880   in items of 100; half of it decodes the row
#   a failed look-up and a put        19540   in one transaction, of 500 to 8,000 rows
#
# Bounds are 15 % above. Who makes one cheaper lowers them, and the table.

load "$CELL_TOP/tests/lib/counted"

setup() {
	skip_unless_countable
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-table-instructions.XXXXXX")
	export CELL_WAKE=sleep CELL_LOG=err
}

teardown() {
	[ -z "${dir:-}" ] || rm -rf "$dir"
}

# takes PART WHAT ROUNDS MOST: whether one of the rounds in that part takes at most MOST
takes() {
	local each
	each=$(($(sed -n 's/^totals: //p' "$dir/$(head -n 1 "$dir/pid").$1") / $3))
	echo "instructions of a $2: $each (at most $4)"
	# A count that small would mean that the loop did not run.
	[[ "$each" -gt 100 && "$each" -le "$4" ]]
}

@test "gets, transactions, scans and look-ups take no more instructions than they did" {
	# The best of three, for each of them.
	for _ in 1 2 3; do
		valgrind --tool=callgrind --callgrind-out-file="$dir/%p" --zero-before=counted \
			--dump-after=counted table_loop >"$dir/pid" 2>"$dir/log" || { cat "$dir/log"; false; }
		! takes 1 get 500 3600 || get=good
		! takes 2 transaction 500 9690 || transaction=good
		! takes 3 "row of a scan" 5000 1010 || scan=good
		! takes 4 "look-up and put" 2000 22470 || look_up=good
		[ "${get:-} ${transaction:-} ${scan:-} ${look_up:-}" != "good good good good" ] || return 0
	done
	false
}
