#!/usr/bin/env bats
# The coord:: attributes and `cell coord` on one node, which all stories share.

load "$CELL_TOP/tests/lib/coord"

setup_file() {
	has_postgres || return 0
	coord_build
	coord_node_start
	worker hold early </dev/null 2>"$project/early" || echo "exit $?" >>"$project/early"
	if [ "${TEST_VARIANT:-}" = etcd ]; then
		etcd_start 1
		etcd_conf
		node_kill consensus
	fi
	consensus_start_alone
	cell -q run ./jobs.cell
	export PG_BIN
}

teardown_file() {
	postgres_stop
	etcd_stop
	node_stop
	rm -rf "${project:-}"
}

setup() {
	postgres_skip
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() { workers_end; }

# together N METHOD JSON: so many calls of jobs at once; prints their replies
together() { seq "$1" | xargs -P "$1" -I@ cell call jobs "$2" "$3"; }

@test "without a cluster a lock is refused" {
	cat "$project/early"
	grep -q 'cell deploy consensus' "$project/early"
}

# bats test_tags=etcd
@test "a mutex is fair, tokens rise, and a holder's death frees it long before its lease" {
	queues a fair 0
	first=$worker
	queues b fair 1
	second=$worker
	queues c fair 2
	queues d fair 3
	[[ $(cell coord) == *fair*worker@*"pid $first"*3 ]]
	kill -9 "$second"
	until_so 20 waiting fair 2
	[ ! -s c ]
	kill -9 "$first"
	holds c
	[ ! -s d ]
	releases c
	holds d
	sort -cnu <(cat a c d)
	releases d
	wait "$worker"
	run -3 cell coord locks fair
}

# bats test_tags=etcd
@test "a handler waits for its own name only, until its deadline or not at all" {
	queues a job-7 0
	refused "ALREADY_EXISTS" attempt '{"id": "7"}'
	[[ $output == *"held by worker@"*"pid $worker"* ]]
	run -6 cell call --timeout 100ms jobs process '{"id": "7"}'
	until_so 20 waiting job-7 0
	cell call jobs attempt '{"id": "7/x"}'
	cell call jobs process "{\"id\": \"$(printf %0196d 0)\"}"
	refused INVALID_ARGUMENT process "{\"id\": \"$(printf %0197d 0)\"}"
}

# bats test_tags=etcd
@test "state that lasts is changed in the order of the tokens" {
	together 20 process '{"id": "8"}' >replies
	jq -es 'sort_by(.token | tonumber) | map(.runs | tonumber) | . == [range(.[0]; .[0] + 20)]' replies
}

# bats test_tags=etcd
@test "once a newer holder has read a database, it refuses the older one; without the token it does not" {
	local -A pid
	for how in d p da pa dt dpa dpt dpu; do
		LOCK=$how worker_begin $how append $how 1 1
		pid[$how]=$worker
		until_so 20 is_stopped "$worker"
	done
	for how in d p da pa dt dpa dpt dpu; do
		# Of two databases, one is enough.
		case $how in dpa) reads=d ;; dpt) reads=p ;; *) reads=$how ;; esac
		[ "$(LOCK=$how worker count $reads)" -eq 0 ]
		kill -CONT "${pid[$how]}"
		wait "${pid[$how]}"
		cat $how
		[ $how != dpu ] || break
		grep -q "^ABORTED fenced off: the lock 'mutex/ledger-$how'" $how
		[ "$(worker count d) $(worker count p)" = "0 0" ]
	done
	grep -q ^OK dpu
	for how in dp dpa dpt; do
		[ "$(worker append $how 1)" = "OK " ]
	done
	[ "$(worker count d) $(worker count p)" = "4 4" ]
}

has_begun() { cell txn list --json | jq -e '.transactions != []'; }
has_prepared() { [ "$(sql 'SELECT count(*) FROM pg_prepared_xacts')" -eq 1 ]; }
has_lost() { cell coord locks --json | jq -e "all(.locks[]; .pid != $1)"; }

@test "a newer holder does not read past a prepared transaction of the older one" {
	cell -q run txn
	for reads in d p; do
		worker_begin old-$reads append dpa 1 1
		old=$worker
		until_so 20 is_stopped "$old"
		# Step by step to where both have prepared, and txn has not decided.
		kill -STOP "$(node_pids postgres)"
		kill -CONT "$old"
		until_so 20 has_begun
		kill -STOP "$(node_pids txn)"
		kill -CONT "$(node_pids postgres)"
		until_so 20 has_prepared
		kill -STOP "$old"
		worker_begin new-$reads count $reads
		until_so 20 has_lost "$old"
		until_so 20 waiting ledger- 0
		[ ! -s new-$reads ]
		kill -CONT "$(node_pids txn)" "$old"
		wait "$old" "$worker"
		[ "$(cat new-$reads)" -eq "$(worker count $reads)" ]
	done
}

@test "transactions of one leader do not block each other at the fence" {
	run worker crowd 12
	[ "$(grep -cx OK <<<"$output")" -eq 12 ]
}

# bats test_tags=etcd
@test "once runs once, repeats its reply, does not count a failed commit, and can be reset" {
	refused FAILED_PRECONDITION welcome '{"id": "ada", "fails": true}'
	together 8 welcome '{"id": "ada"}' >replies
	jq -es 'length == 8 and (unique | length == 1) and (.[0].runs | tonumber > 0)' replies
	cell coord marks --json | jq -e '.marks | map(.name) == ["jobs.migrate", "welcome-ada"]'
	cell coord reset welcome-ada
	run -3 cell coord reset welcome-ada
	[ "$(cell call jobs welcome '{"id": "ada"}')" != "$(head -1 replies)" ]
}

# bats test_tags=etcd
@test "a rate limit counts each name, and begins again with the next period" {
	together 2 search '{"id": "ada"}'
	refused RESOURCE_EXHAUSTED search '{"id": "ada"}'
	cell call jobs search '{"id": "bob"}'
	cell coord limits user-ada --json | jq -e '.limits[0] | .taken == 2 and .period_ms == 3600000'
	until_so 20 refused RESOURCE_EXHAUSTED tick
	until_so 20 cell call jobs tick '{}'
}

@test "a wrong attribute is an error at its place" {
	cd "$project"
	cat >wrong.c <<-'C'
		#include <cell/cell.h>
		struct [[cell::message]] order { uint64_t number; };
		[[coord::mutex("job-{numbr}")]]
		int work(struct cell_call *call, const struct order *in) { return 0; }
		[[cell::handler(service = "x"), coord::once]]
		static int all(struct cell_call *call, struct order_sink *out) { return 0; }
	C
	run -1 coord_cc -c wrong.c
	[[ $output == *"wrong.c:3:22: error: coord::mutex: 'work' has no input 'numbr' (did you mean 'number'?)"*note:* ]]
	[[ $output == *"wrong.c:5:"*"a stream cannot be replayed"* ]]
}

# bats test_tags=etcd
@test "bad requests are refused" {
	for request in '{}' '{"name": "a"}' '{"name": "a", "ticket": 1}' \
		'{"name": "a", "ticket": 1, "lease_s": 1, "kind": "KIND_LIMIT"}'; do
		run cell call coord hold "$request"
		[[ $output == *INVALID_ARGUMENT* ]]
	done
	run cell call coord set_mark '{"name": "a", "ticket": 1}'
	[[ $output == *ABORTED* ]]
}

# bats test_tags=etcd
@test "a detached lock outlives its caller, and its fence compares in the key-value store" {
	cell call coord hold '{"name": "kv", "ticket": 5, "lease_s": 600, "detached": true}' >standing
	fenced=$(jq '{comparisons: [{key, field: "CREATED", number: .created}]}' standing)
	cell call consensus commit "$fenced" | jq -e .held
	cell call coord release '{"ticket": 5}'
	cell call consensus commit "$fenced" | jq -e '.held | not'
}

# bats test_tags=etcd
@test "a restored backup ends the locks taken since, and tokens go on rising" {
	cell consensus backup "$PWD/copy"
	queues a restored 0
	holds a
	cell consensus restore --replace "$PWD/copy"
	until_so 20 grep -q lost a
	cell consensus delete coord/base
	[ "$(echo | worker hold restored)" -gt "$(head -1 a)" ]
}

cluster_replace() {
	cell -q disable consensus
	(cd "$CELL_STATEDIR/consensus" && rm -r deployed member log store)
	cell -q enable consensus
	consensus_start_alone
}
appends() { [ "$(LOCK=moved worker append d 1)" = "OK " ]; }
is_told_of_leap() { LOCK=moved worker append d 1 | grep -q 'tokens leap: see cell-coord(8)'; }

@test "a database takes the holders of a restored cluster, and names the way out if tokens went back" {
	cell consensus backup "$PWD/copy"
	appends
	cluster_replace
	cell consensus restore "$PWD/copy"
	until_so 20 appends
	cluster_replace
	until_so 20 is_told_of_leap
	cell consensus backup - | cell consensus restore --replace -
	until_so 20 appends
}
