#!/usr/bin/env bats
# A node as process 1 of a container, which keeps only its volume. tests/real/containers.bats has a shop.

# shellcheck disable=SC2034 # for bats
BATS_TEST_TIMEOUT=240
load "$CELL_TOP/tests/lib/container"

setup() { containers_setup; }
teardown() { containers_stop; }

one() { container_exec one "$@"; }
name_of() { container_exec "$1" cell gateway --json | jq -r .node; }

trial_run() {
	printf '[cell]\nname = trial\nexec = %s\n' "$(command -v trial_cell)" >"$dir/shared/trial.cell"
	one cell -q run "$dir/shared/trial.cell"
}
in_flight() { one cell top --json --once -n 20ms trial | jq '.instances[0].in_flight'; }

# server NAME [VARIABLE=VALUE...]
server() { container_begin "$1" CELL_NODE_NAME="$1" CELL_ADDRESS="$1.test" CELL_FIRST_SERVER=one "${@:2}"; }

@test "process 1 prints the log, reaps orphans, reloads, and lets a call finish at SIGTERM" {
	container_start one
	until_so 30 grep -q ' gateway/[0-9]* [0-9]* level=info .*event=listening' "$dir/one.log"
	one sh -c 'sleep 600 &' >/dev/null
	orphan=$(pgrep -x -P "${container_pid[one]}" sleep)
	kill "$orphan"
	until_so 10 test ! -e "/proc/$orphan"
	kill -HUP "${container_pid[one]}"
	until_so 10 grep -q event=reloaded "$dir/one.log"

	trial_run
	one cell call trial sleep '{"ms": 3000, "tag": 7}' >"$dir/answer" &
	until_so 20 prints 1 in_flight
	container_stop one
	[ "$(jq .tag "$dir/answer")" = 7 ]
	tail -n 1 "$dir/one.log" | grep event=stopped
}

@test "a call that does not end cannot keep the node beyond CELL_STOP_TIMEOUT" {
	container_start one CELL_STOP_TIMEOUT=5s
	trial_run
	one cell call -t 10m trial sleep '{"ms": 600000}' &
	until_so 20 prints 1 in_flight
	container_stop one
	grace_ms=$(sed -n 's/.*event=stopping grace_ms=//p' "$dir/one.log")
	((grace_ms <= 2500))
}

@test "SIGTERM lets load balancers notice, but not for longer than the grace allows" {
	container_start one CELL_STOP_TIMEOUT=5s
	door=$(one cell http address)
	for _ in 1 2 3; do
		nsenter --target "${container_pid[one]}" --net curl -s --noproxy '*' "$door/.well-known/cell/ready"
		sleep 1
	done
	container_stop one
	grep 'waiting 1 s for load balancers' "$dir/one.log"
}

@test "the volume keeps the name, the settings, the secrets and cells that were run by path" {
	local state
	for state in /volume/node /volume; do
		rm -rf "$dir/one.volume"
		container_env+=("CELL_STATEDIR=$state")
		container_start one
		name=$(name_of one)
		[ "$name" = "$(one hostname)" ]
		one sh -c "echo 'labels = zone=kept' >>/tmp/cell-$container_uid/node.conf"
		conf=$(one realpath "/tmp/cell-$container_uid/node.conf")
		one mkdir "${conf%/*}/trial.cell.d"
		printf '[limits]\nfiles = 777\n' | one tee "${conf%/*}/trial.cell.d/files.conf"
		one cell -q secret set motto <<<tea
		trial_run
		container_kill one

		container_start one
		[ "$(one hostname)" != "$name" ]
		[ "$(name_of one)" = "$name" ]
		one cell topology --json | grep kept
		one cell secret list | grep motto
		one cell call trial sleep '{"ms": 1}'
		pid=$(one cell ps | awk '$2 == "trial" { print $4 }')
		one grep 'open files  *777 ' "/proc/$pid/limits"
		one cell health
		[ "$(stat -c %a "$dir/one.volume${state#/volume}/gateway/key")" = 600 ]
		container_stop one
	done
}

@test "a node reads its stored name, and refuses a damaged one" {
	mkdir -p "$dir/one.volume/node/.node"
	cp "$CELL_TOP/tests/formats/node-name-1" "$dir/one.volume/node/.node/name"
	chown -R "$container_uid" "$dir/one.volume/node"
	container_start one
	[ "$(name_of one)" = web-7f9c ]
	container_stop one
	echo 'a b' >"$dir/one.volume/node/.node/name"
	refused 1 'name has no valid node name'
}

@test "a node of release 0.1.0 keeps the name in its list of members" {
	container_start one
	name=$(name_of one)
	until_so 10 test -e "$dir/one.volume/node/gateway/members"
	container_stop one
	rm -r "$dir/one.volume/node/.node"
	# That release took no volume with fsGroup.
	volume_mount() { :; }
	container_start one
	[ "$(name_of one)" = "$name" ]
}

# refused STATUS TEXT VARIABLE=VALUE...
refused() {
	local status=0
	container_begin one "${@:3}"
	container_wait one || status=$?
	grep -F "$2" "$dir/one.log"
	[ "$status" = "$1" ]
}

@test "wrong variables are refused, and a failed join ends the container" {
	refused 2 "CELL_NODE_NAME: 'a b' is not" 'CELL_NODE_NAME=a b'
	refused 2 "CELL_ADDRESS: 'one.test:http' is not" CELL_ADDRESS=one.test:http
	refused 2 'CELL_FIRST_SERVER needs CELL_ADDRESS' CELL_FIRST_SERVER=one
	refused 2 'CELL_JOIN must be the whole line' CELL_JOIN=two.test
	refused 2 "CELL_STOP_TIMEOUT: '30' is not" CELL_STOP_TIMEOUT=30
	refused 2 'CELL_JOIN: the node could not join' CELL_NODE_NAME=one 'CELL_JOIN=cell join 127.0.0.1:7411 short'
	refused 2 "is called 'one'" CELL_NODE_NAME=two
}

@test "three servers find each other when all come back at new addresses, and refuse a clone" {
	local -A line
	local name
	server one
	container_await one
	until_so 30 grep -q 'one is the first server' "$dir/one.log"
	for name in two three; do
		line[$name]=$(one cell gateway invite --server)
		server $name "CELL_JOIN=${line[$name]}"
		container_await $name
	done
	until_so 60 container_votes one
	until_so 30 one cell consensus put mode fast
	container_stop one two three

	for name in one two three; do
		server $name "CELL_JOIN=${line[$name]:-}"
	done
	for name in one two three; do
		container_await $name
	done
	for name in one two three; do
		until_so 60 container_sees $name 3
		until_so 60 prints fast container_exec $name cell consensus get mode
	done

	mkdir -p "$dir/clone.volume/node"
	cp -a "$dir/two.volume/node/"{.node,gateway} "$dir/clone.volume/node"
	chown "$container_uid" "$dir/clone.volume/node"
	container_start clone CELL_ADDRESS=clone.test
	until_so 60 grep -q 'event=clone_refused node=two' "$dir/one.log"
	run -8 container_exec clone cell health gateway
	container_exec two cell health gateway
}

listens_at() { [ "$(container_exec "$1" cell gateway --json | jq -r '.addresses[0]')" = "$2:7411" ]; }

@test "a node that was told to listen at a DNS name follows it" {
	container_start one
	# The first server is set up on its volume, before its first start.
	one env CELL_STATEDIR=/volume/first XDG_RUNTIME_DIR=/tmp CELL_RUNDIR=/tmp/cell cell init --server one.test
	container_stop one
	rm -r "$dir/one.volume/node"
	mv "$dir/one.volume/first" "$dir/one.volume/node"
	container_start one
	one cell gateway --json | jq -e .server
	container_start two
	container_exec two cell gateway listen two.test
	one cell gateway invite | container_exec two sh
	until_so 30 container_sees one 2
	container_stop one two
	container_start one
	container_start two
	until_so 60 container_sees one 2
	listens_at one "${container_ip[one]}"

	# The address changes while the node runs, and the name follows later.
	nsenter --target "${container_pid[two]}" --net sh -c 'ip addr flush eth0 && ip addr add 10.78.0.200/24 dev eth0'
	until_so 30 grep -q 'has lost the address' "$dir/two.log"
	printf '%s one.test\n10.78.0.200 two.test\n' "${container_ip[one]}" >"$dir/hosts"
	until_so 30 listens_at two 10.78.0.200
	until_so 60 container_sees one 2
}
