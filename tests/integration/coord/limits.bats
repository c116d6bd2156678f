#!/usr/bin/env bats
# Rate limits on one node, which all stories share: what permits that are drawn ahead save, and
# that they come back.
#
#                            instructions, measured (gcc 12, x86-64), without the clock's
#   a call that passes       315
#   a call that is refused   385

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/counted"
load "$CELL_TOP/tests/lib/etcd"

HOUR=3600000

setup_file() {
	node_start
	if [ "${TEST_VARIANT:-}" = etcd ]; then
		etcd_start 1
		etcd_conf
	fi
	consensus_start_alone
	cell -q run coord
}

teardown_file() {
	etcd_stop
	node_stop
}

setup() { cd "$BATS_TEST_TMPDIR" || return; }

teardown() { [ -z "${load:-}" ] || { echo >in && wait "$load"; }; }

taken() { cell coord limits "$1" --json | jq '.limits[0].taken'; }
windows() { cell coord limits "$1" --json | jq -c '[.limits[] | [.period_ms, .taken]] | sort'; }
passes() { limit_load "$@" | sed -n 1p; }
wakeups() { cat "/proc/$1"/task/*/status | grep ctxt_switches; }
sleeps() { local before; before=$(wakeups "$1") && sleep 0.5 && [ "$(wakeups "$1")" = "$before" ]; }

# stays ARGUMENT...: limit_load makes its calls, and then waits, as $load
stays() {
	mkfifo in
	STAY=1 limit_load "$@" <>in >out 3>&- &
	load=$!
	until_so 20 test -s out
}

# counted ARGUMENT...: the instructions of limit_load
counted() {
	CELL_WAKE='sleep' valgrind -q --tool=callgrind --callgrind-out-file=counted limit_load "$@" >out
	sed -n 's/^totals: //p' counted
}

# instructions NAME LIMIT PERIOD_MS: of one call
instructions() { echo $(((-$(counted "$@" 1) + $(counted "$@" 200001)) / 200000)); }

@test "a call takes no more instructions than it did, also if it is refused" {
	skip_unless_countable
	passed=$(instructions shop.search 1000000000 1000)
	[ "$(cat out)" -eq 200001 ]
	refused=$(instructions shop.signup 1 $HOUR)
	[ "$(head -1 out)" -eq 0 ]
	echo "$passed and $refused instructions"
	[[ $passed -gt 50 && $passed -le 360 ]]
	[[ $refused -gt 50 && $refused -le 450 ]]
}

@test "a process that ends or idles gives its permits back, and then nobody wakes" {
	[ "$(passes idle 10000 $HOUR 3000)" -eq 3000 ]
	until_so 20 prints 3000 taken idle
	stays idle 10000 $HOUR 3000
	until_so 20 prints 6000 taken idle
	until_so 20 sleeps "$load"
	until_so 20 sleeps "$(node_pids coord)"
	run -0 limit_load idle 10000 $HOUR 5000
	[ "${lines[0]}" -eq 4000 ]
	[[ ${lines[1]} == "the rate limit 'idle' of 10000 per 3600 s is reached; try again in 3"??????" ms" ]]
}

@test "more users than a process remembers each get exactly their limit" {
	[ "$(passes user 2 $HOUR 4500 1500)" -eq 3000 ]
	node_kill coord
	until_so 20 cell coord limits user-0
	[ "$(passes user 2 $HOUR 1500 1500)" -eq 0 ]
}

@test "calls that come at once pass up to the limit, and no further" {
	[ "$(passes crowd 5000 $HOUR 20000 1)" -le 5000 ]
	until_so 20 prints 5000 taken crowd-0
}

# bats test_tags=etcd
@test "a changed limit, and a program that asks for each call, count in the same window" {
	[ "$(passes deployed 100 $HOUR 60)" -eq 60 ]
	until_so 20 prints 60 taken deployed
	[ "$(passes deployed 50 $HOUR 10)" -eq 0 ]
	cell call coord admit "{\"name\": \"deployed\", \"limit\": 61, \"period_ms\": $HOUR}"
	run cell call coord admit "{\"name\": \"deployed\", \"limit\": 61, \"period_ms\": $HOUR}"
	[[ $output == *RESOURCE_EXHAUSTED*"try again in"* ]]
	[ "$(passes deployed 200 $HOUR 1000)" -eq 139 ]
}

# bats test_tags=etcd
@test "each period of a name has its own window, whichever came first" {
	[ "$(passes short-first 1 100 1)" -eq 1 ]
	for name in short-first long-first; do
		[ "$(passes $name 3 $HOUR 2)" -eq 2 ]
		for _ in 1 2 3; do until_so 20 prints 1 passes $name 1 100 1; done
		until_so 20 prints "[[$HOUR,2]]" windows $name
		[ "$(passes $name 3 $HOUR 5)" -eq 1 ]
		[ "$(passes $name 10 $((2 * HOUR)) 20)" -eq 10 ]
		prints "[[$HOUR,3],[$((2 * HOUR)),10]]" windows $name
	done
}

@test "beside a coord that lends no permits, a program asks for each call" {
	compile_setup
	project_enter old
	cp "$BATS_TEST_DIRNAME/older/coord.c" .
	# shellcheck disable=SC2086,SC2154 # compile_setup sets these lists of words
	cellc $flags -o old coord.c $libs
	[ "$(./old)" = "100 passed, 150 asked: no more" ]
}
