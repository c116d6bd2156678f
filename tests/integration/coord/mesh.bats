#!/usr/bin/env bats
# coord on three nodes. $APPENDS and $STOPS (up to 5) make the first story longer.

load "$CELL_TOP/tests/lib/coord"
load "$CELL_TOP/tests/lib/mesh"

# cluster_cut: node 3 has no majority; nodes 1 and 2 go on.
if [ "${TEST_VARIANT:-}" = etcd ]; then
	# Each node knows one member.
	cluster_start() {
		etcd_start 3
		for i in 1 2 3; do
			printf 'backend = etcd\nendpoints = %s\n' "${etcd_urls[i]}" | mesh_on $i etcd_give consensus.conf
			mesh_on $i consensus_start_alone
		done
	}
	cluster_kill_leader() {
		i=$(cell consensus status --json | jq -r '.leader | ltrimstr("etcd")')
		etcd_kill "$i"
		etcd_up "$i"
	}
	cluster_cut() { etcd_kill 3; }
	cluster_heal() { etcd_up 3; }
else
	cluster_start() { consensus_start 3; }
	cluster_kill_leader() { mesh_on "$(consensus_leader)" node_kill consensus; }
	cluster_cut() { mesh_around 3 cut; }
	cluster_heal() { mesh_around 3 heal; }
fi

cluster_wait() {
	for i in 1 2 3; do
		until_so 30 mesh_on $i cell consensus put ready yes
	done
}

setup_file() {
	has_postgres || return 0
	coord_build
}

teardown_file() { rm -rf "${project:-}"; }

setup() {
	postgres_skip
	cd "$BATS_TEST_TMPDIR" || return
	mesh_start_apart 3
	cluster_start
}

teardown() {
	workers_end
	postgres_stop
	etcd_stop
	mesh_stop
}

# One PostgreSQL server for all nodes, at the last one's address.
share_postgres() {
	local i
	postgres_start "listen_addresses=${ip[3]}"
	for i in 1 2; do
		mkdir -p "${home[i]}/state/postgres"
		printf 'host = %s\nuser = owner\ndbname = postgres\n' "${ip[3]}" >"${home[i]}/state/postgres/postgres.conf"
		chown -R --reference="$PG_STATE" "${home[i]}/state/postgres"
	done
}

# Continue each stopped worker once a newer holder has appended. True when all have ended.
overtake() {
	local pid ended=0
	for pid in "${pids[@]}"; do
		if is_stopped "$pid"; then
			worker append "$1" 1 >>"$1.out.0"
			kill -CONT "$pid"
		fi
		! kill -0 "$pid" 2>/dev/null || ended=1
	done
	return $ended
}

# race HOW STOPS: five workers on three nodes append, and so many of them stop while they hold
race() {
	local i n=${APPENDS:-6} pids=()
	for i in 1 2 3 4 5; do
		mesh_on $((i % 3 + 1)) worker_begin "$1.out.$i" append "$1" "$n" $((i <= $2 ? n * i / 6 : 0))
		pids+=("$worker")
	done
	until_so 600 overtake "$1"
	accepted=$(cat "$1".out.? | grep -c ^OK)
	fenced=$(cat "$1".out.? | grep -c '^ABORTED fenced off' || true)
	entries=$(sql 'SELECT count(*) FROM entry')
	echo "$1: $accepted accepted, $fenced fenced off, $entries entries"
	grep -v ^OK "$1".out.? || true
}

@test "five processes on three nodes, stopped past their lease: never two writers, thanks to the token" {
	share_postgres
	race p "${STOPS:-2}"
	[ "$entries" -eq "$accepted" ]
	[ "$fenced" -ge "${STOPS:-2}" ]
	[ "$accepted" -gt "$fenced" ]
	sql 'SELECT token FROM entry ORDER BY number' | sort -cnu

	sql 'DELETE FROM entry'
	race pu "${STOPS:-1}"
	[ "$entries" -lt "$accepted" ]
}

# bats test_tags=etcd
@test "locks and queues outlive coord and the leader of consensus" {
	mesh_on 1 queues a job 0
	first=$worker
	mesh_on 2 queues b job 1
	mesh_on 3 queues c job 2
	mesh_on 1 node_kill coord
	mesh_on 2 cell -q retire coord
	cluster_kill_leader
	cluster_wait
	cell coord locks job --json | jq -e ".locks[0] | .pid == $first and .waiting == 2"
	[ "$(cat a b c | wc -l)" -eq 1 ]
	releases a
	holds b
	[ ! -s c ]
	# The new coord sees a death, too.
	kill -9 "$(cell coord locks job --json | jq '.locks[0].pid')"
	holds c
	sort -cnu <(cat a b c)
}

taken() { [ "$(cell coord limits worker.limited --json | jq '.limits[0].taken')" -eq "$1" ]; }
revision() { cell call consensus range '{"key": "eA=="}' | jq -r '.revision // 0'; }

@test "one leader, one mark and one rate limit for all nodes" {
	for i in 1 2 3; do
		mesh_on $i cell -q run "$project/jobs.cell"
	done
	cell coord marks jobs.migrate --json | jq -e ".marks[0].node == \"${name[1]}\""

	mesh_on 2 cell call jobs lead '{}' >first
	refused FAILED_PRECONDITION lead
	[[ $output == *"jobs@${name[2]}"* ]]
	worker leader
	mesh_on 2 worker leader
	mesh_on 2 node_kill jobs
	until_so 20 cell call jobs lead '{}' >second
	[ "$(jq -r .token second)" -gt "$(jq -r .token first)" ]
	cell coord leaders --json | jq -e ".leaders | map(.node) == [\"${name[3]}\"]"

	before=$(revision)
	[ "$(mesh_on 1 worker flood 300)" -eq 300 ]
	until_so 20 taken 300
	mesh_on 2 worker_begin a flood 500
	worker flood 500 >b
	wait "$worker"
	used=$((300 + $(cat a) + $(cat b)))
	until_so 20 taken $used
	[ "$(mesh_on 1 worker flood 300)" -eq $((1000 - used)) ]
	echo "$(($(revision) - before)) writes for 1000 permits"
	[ $(($(revision) - before)) -lt 500 ]
}

# bats test_tags=etcd
@test "on a node that is cut off callers get UNAVAILABLE, and its holder loses the lock" {
	cell -q run "$project/jobs.cell"
	LEASE=2 queues a job 0
	LEASE=2 queues b job 1
	waiter=$worker
	mesh_on 1 queues c job 2
	cluster_cut
	for method in process lead welcome search; do
		refused UNAVAILABLE $method 3>&- &
		calls+=($!)
	done
	run cell coord locks
	[ "$status" -eq 4 ]
	for pid in "${calls[@]}"; do wait "$pid"; done
	until_so 20 grep -q lost a
	holds c
	wait "$waiter" || code=$?
	[ "$code" -eq 4 ]

	cluster_heal
	cluster_wait
	cell call jobs lead '{}'
}
