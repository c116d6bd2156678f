#!/usr/bin/env bats
# Crowds and races, without and with Redis. `make check-cache` sets $WRITES and $LIMIT_MS.
# shellcheck disable=SC2154 # the helpers set them

load stall

setup_file() {
	! has_sanitizer || return 0
	node_start
	stall_build stall
	stall_build racer
	node_stop
}
teardown_file() { rm -rf "${built:-}"; }

setup() {
	skip_if_sanitized
	node_start "log = log"
}

teardown() {
	[ -z "${begun:-}" ] || kill "$begun" 2>/dev/null || true
	redis_stop
	node_stop
}

# On a loaded machine, a process may not run for long.
race() {
	local line status=0
	line=$("$built/racer/racer" race "${WRITES:-1600}" "${LIMIT_MS:-5000}") || status=$?
	echo "$line"
	echo "${BATS_TEST_DESCRIPTION%%,*}: $line" >>"${RESULTS:-/dev/null}"
	return $status
}

@test "1,000 callers on four instances cause one computation, and another takes over from a dead one" {
	stall_run 4
	[ "$("$built/racer/racer" crowd 1 300 "${instances[@]}")" = '1000 answered, 0 different' ]
	until_so 10 prints 1 computed 1

	"$built/racer/racer" crowd 2 2000 "${instances[@]}" >"$dir/crowd" 3>&- &
	begun=$!
	until_so 10 prints 1 computed 2
	leader=$(cell logs stall --json | jq -r 'select(.text | endswith("computes id=2")) | .instance')
	kill -9 "$(cell ps | awk -v id="$leader" '$1 == id { print $4 }')"
	wait "$begun"
	[ "$(<"$dir/crowd")" = '750 answered, 0 different' ]
	until_so 10 prints 2 computed 2
}

@test "writers and readers race" {
	race
}

@test "writers and readers race with Redis, which is stopped, flushed and restarted" {
	redis_start
	cell cache redis "$redis"
	race >"$dir/race" 2>&1 &
	begun=$!
	until_so 30 eval '[ "$(redis_do dbsize)" -gt 10 ]'
	while kill -0 "$begun" 2>/dev/null; do
		redis_do flushall
		sleep 0.2
		redis_do save
		redis_stop
		redis_start
		# Long enough for the cell to connect again, now and then.
		until_so 6 eval '! kill -0 "$begun" 2>/dev/null' || true
	done
	wait "$begun" || { cat "$dir/race"; false; }
}

# from_redis METHOD JSON: the answer, once the cell and the process have evicted it
from_redis() {
	for id in {1..12}; do cell call stall plain "{\"id\": $RANDOM, \"bytes\": 100000}" >/dev/null; done
	run_of "$@"
}

@test "Redis keeps what the cell evicts, unreadably, and never gives back what was invalidated" {
	redis_start
	mkdir "$CELL_RUNDIR/stall.cell.d"
	printf '[sandbox]\nenv = CELL_CACHE_PROCESS_KIB=0\n' >"$CELL_RUNDIR/stall.cell.d/small.conf"
	cell cache limit 1M
	cell cache redis "$redis"
	stall_run
	first=$(run_of tagged '{"name": "x"}')
	[ "$(from_redis tagged '{"name": "x"}')" = "$first" ]
	[ "$(figure .redis_hits)" -ge 1 ]
	redis_do config set rdbcompression no
	redis_do save
	run -1 grep -c "$first" "$BATS_TEST_TMPDIR/dump.rdb"

	# It comes back with what it had saved, and has missed an invalidation.
	redis_stop
	cell call stall touch '{"name": "x"}'
	run -8 cell health cache
	[[ $output == *'cell cache redis --off'* ]]
	redis_start
	until_so 20 cell health cache
	differs "$first" tagged '{"name": "x"}'

	kill -STOP "$redis_pid"
	cell call stall plain '{"id": 1}'
	run -8 cell health cache
	cell cache redis --off
	cell health cache
}

@test "a server that does not work is refused, and the cell stays as it was" {
	redis_start --requirepass right
	run -2 cell cache redis redis://user:MARKER@127.0.0.1:1
	[[ $output != *MARKER* ]]
	run -4 cell cache redis "$redis"
	[[ $output == *NOAUTH* ]]
	[ "$(figure .redis)" = '' ]
	run ! cell cache redis "$redis" --password-secret redis
	cell -q secret set redis <<<right
	cell cache redis "$redis" --password-secret redis
	cell health cache
}

@test "a server that is full is refused" {
	redis_start --maxmemory 1
	run -4 cell cache redis "$redis"
	[[ $output == *OOM* ]]
}

@test "TLS checks both certificates, carries large entries, and comes back after a restart" {
	cd "$dir"
	for name in server client; do
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name \
			-addext subjectAltName=DNS:localhost -keyout $name.key -out $name.pem 2>/dev/null
	done
	cell -q secret set ca <server.pem
	cat client.pem client.key | cell -q secret set own
	port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
	tls=(--tls-port "$port" --tls-cert-file "$dir/server.pem" --tls-key-file "$dir/server.key"
		--tls-ca-cert-file "$dir/client.pem")
	redis_start "${tls[@]}"
	run -4 cell cache redis "localhost:$port" --tls --ca-secret own --certificate-secret own
	[[ $output == *'not trusted'* ]]
	run -4 cell cache redis "127.0.0.1:$port" --tls --ca-secret ca --certificate-secret own
	[[ $output == *'another host'* ]]
	run -4 cell cache redis "localhost:$port" --tls --ca-secret ca
	[[ $output == *Certificate*required* ]]

	mkdir "$CELL_RUNDIR/stall.cell.d"
	printf '[sandbox]\nenv = CELL_CACHE_PROCESS_KIB=0\n' >"$CELL_RUNDIR/stall.cell.d/small.conf"
	cell cache limit 1M
	cell cache redis "localhost:$port" --tls --ca-secret ca --certificate-secret own
	stall_run
	first=$(run_of plain '{"id": 40000, "bytes": 600000}')
	[ "$(from_redis plain '{"id": 40000, "bytes": 600000}')" = "$first" ]
	[ "$(figure .redis_hits)" -ge 1 ]
	redis_stop
	run -8 cell health cache
	redis_start "${tls[@]}"
	until_so 20 cell health cache
}
