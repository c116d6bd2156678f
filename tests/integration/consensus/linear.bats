#!/usr/bin/env bats
# linear says whether histories are linearizable (tests/linear).

load "$CELL_TOP/tests/lib/story"

setup() { cd "$BATS_TEST_TMPDIR"; }

@test "linear tells right from wrong, unreadable and undecided by its exit code" {
	printf '%s\n' '1 10 20 put a 1 -> ok' '2 30 40 get a -> ok 1' >right
	printf '%s\n' '1 10 20 put a 1 -> ok' '2 30 40 get a -> ok 2' >wrong
	printf '%s\n' '1 10 20 put a 1 -> fine' >bad

	run -0 linear right - <right
	[ "${lines[0]}" = "right: linearizable: 2 operations" ]
	[ "${lines[1]}" = "-: linearizable: 2 operations" ]

	run -1 linear wrong right
	[ "${lines[0]}" = "wrong: not linearizable: a: of 2 operations, 1 can be put in order; at last come" ]
	[ "${lines[4]}" = "right: linearizable: 2 operations" ]

	run -2 linear bad right
	[[ $output == *"linear: bad:1: 'fine' is no result of that: ok or failed"* ]]
	run -2 linear nowhere
	[ "$output" = "linear: nowhere: No such file or directory" ]
	run -2 linear

	# All at once, and the last read tells that none of all orders fits.
	for i in $(seq 60); do
		echo "$i 10 20 txn then put a$i $i put b $i -> ok"
	done >hard
	echo "1 30 40 txn then get a1 get b -> ok 2 ?" >>hard
	run -3 linear -t 1 hard
	[[ $output == "hard: undecided: "* ]]
}
