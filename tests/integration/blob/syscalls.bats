#!/usr/bin/env bats
# How many system calls the cell blob makes for downloads. Those that wait or wake depend on the
# machine's load, so only those that open, examine or lend a file count.
# shellcheck disable=SC2154 # the helpers set $dir, $url and $socket

load links

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	links_start
	# The first round of upkeep opens each file.
	until_so 60 test -e "$CELL_STATEDIR/blob.shipped/verified"
}

teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	strace -o /dev/null true || skip "NOTHING IS COUNTED: strace is missing or not permitted"
	cd "$BATS_TEST_TMPDIR" || return
}

count_start() {
	strace -y -e trace=%file,sendmsg -o calls -p "$(program_pid blob)" 2>attached 3>&- &
	tracer=$!
	until_so 30 test -s attached
	! grep 'not permitted' attached || skip "NOTHING IS COUNTED: strace may not attach"
}

count_is_at_most() {
	local count
	kill "$tracer"
	wait "$tracer" || true
	count=$(grep -c '/contents/../' calls)
	echo "$count system calls (at most $1)"
	[ "$count" -le "$1" ]
}

# first_downloads_take N SIZE MOST: N new objects at once, and at most MOST calls for each
first_downloads_take() {
	local i
	head -c "$2" /dev/urandom >"$2"
	put_many "$1" "$2" | awk -v at="$url" '{ print "url = " at $0 "\noutput = got" NR }' >list
	count_start
	curl -fsS --noproxy '*' --parallel --parallel-immediate -K list
	count_is_at_most $(($1 * $3))
	for i in $(seq "$1"); do cmp "$2" "got$i"; done
}

@test "a small object is opened once, and not lent" { first_downloads_take 20 4K 1; }
@test "an object of one block is checked as it is lent" { first_downloads_take 40 64K 2; }
@test "a large object is opened once for eight blocks" { first_downloads_take 1 8M 6; }

@test "requests that wait for one address share a call" {
	echo small >small
	put shared small
	link=$(down shared) pid=$(program_pid celldb) sockets=()
	count_start
	kill -STOP "$pid"
	for _ in {1..20}; do
		ask "$link"
		sockets+=("$socket")
	done
	# The door has read them all when it answers a later one.
	http_code "$link" -X DELETE
	kill -CONT "$pid"
	for socket in "${sockets[@]}"; do [ "$(status_on "$socket")" = 200 ]; done
	count_is_at_most 2
}
