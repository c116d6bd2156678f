#!/usr/bin/env bats
# Servers share their settings of outside servers: cell-servers(7).
# shellcheck disable=SC2154 # the helpers set them

load settings
load "$CELL_TOP/tests/lib/brokers"
load "$CELL_TOP/tests/integration/s3/server"

setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	mesh_stop
	server_stop
	[ -z "${s3_pid:-}" ] || s3_stop
	[ -z "${redis_pid:-}" ] || kill "$redis_pid"
}

# file_write I PATH TEXT: below the state folder of node I
file_write() {
	local path=${home[$1]}/state/$2
	mkdir -p "${path%/*}"
	(umask 077 && printf '%b\n' "$3" >"$path")
}

# file_follows I PATH: node I has the same file as node 1
file_follows() { cmp "${home[1]}/state/$2" "${home[$1]}/state/$2"; }

# says I TEXT COMMAND...
says() { [[ $(mesh_on "$1" "${@:3}" 2>&1) == *"$2"* ]]; }

@test "an invited server uses the broker, Redis, S3 and collector of the first" {
	local port
	server_start nats "$PWD/nats"
	s3_start
	port=$(free_port)
	redis-server --bind 127.0.0.1 --port "$port" --save '' >/dev/null 3>&- &
	redis_pid=$!

	servers_new 1
	server_use
	until_so 30 cell cache redis "127.0.0.1:$port"
	cell -q secret set s3 --cell blob <<<ada:sesame
	until_so 60 cell blob s3 --secret s3 "$bucket/objects"
	cell telemetry otlp "${bucket%/*}"

	mesh_up 2
	servers_join 2 1
	until_so 60 file_follows 2 stream/stream.conf
	until_so 60 mesh_on 2 cell nats
	until_so 60 says 2 "127.0.0.1:$port" cell cache
	mesh_on 2 cell health cache
	until_so 60 says 2 "go to $bucket/objects" cell blob s3
	until_so 60 mesh_on 2 cell blob s3
	until_so 60 says 2 "${bucket%/*}" cell telemetry otlp
	until_so 60 check_says passing

	cell cache redis --off
	cell nucleus share cache
	run ! says 2 "127.0.0.1:$port" cell cache
	# The grant is a part of the secret.
	[ "$(mesh_on 2 cell secret --json | jq -r '.secrets[0].cells[0]')" = blob ]
}

@test "a password reaches the servers, but neither consensus nor a plain member" {
	local files=(postgres/postgres.conf postgres/root.crt mongo.shipped/mongo.conf kafka/kafka.conf
		kafka/avro.conf auth/oidc.conf) file
	servers_new 1
	for file in "${files[@]}"; do
		file_write 1 "$file" '# the password is sesame'
	done
	# This one needs several packets.
	seq 5000 >>"${home[1]}/state/postgres/root.crt"
	mesh_up 2
	servers_join 2 1
	mesh_up 3
	mesh_join 3
	for file in "${files[@]}"; do
		until_so 60 file_follows 2 "$file"
		[ "$(stat -c %a "${home[2]}/state/$file")" = 600 ]
		[ ! -e "${home[3]}/state/$file" ]
	done
	cell consensus get cell.settings/postgres | grep -aq postgres
	grep -q sesame "${home[2]}/state/nucleus/settings"
	run -1 grep -rl -D skip sesame "${home[1]}"/state/consensus* "${home[3]}/state"
	run ! mesh_on 3 cell call "nucleus@${name[1]}" cell.config.v1.Config/List
	[[ $output == *'does not serve'* ]]
}

@test "files that differ stay local, and a server that refuses keeps its own" {
	servers_new 1 2 3
	file_write 1 postgres/postgres.conf 'host = /none/one'
	file_write 2 postgres/postgres.conf 'host = /none/two'
	check_says 'cell nucleus share postgres'
	[ ! -e "${home[3]}/state/postgres/postgres.conf" ]

	mesh_on 2 cell nucleus refuse postgres
	run ! cell nucleus share --force postgres
	[[ $output == *"${name[2]} refuses"* ]]
	file_follows 3 postgres/postgres.conf
	grep -q two "${home[2]}/state/postgres/postgres.conf"

	mesh_on 2 cell nucleus follow postgres
	until_so 60 file_follows 2 postgres/postgres.conf
	until_so 60 check_says passing
}

@test "a link, and an override with other rights, are not shared" {
	local overrides
	servers_new 1 2
	file_write 1 kafka/other 'servers = 127.0.0.1:1'
	ln -s other "${home[1]}/state/kafka/kafka.conf"
	check_says 'kafka.conf is a link'
	run ! cell nucleus share kafka
	[[ $output == *'kafka.conf is a link'* ]]
	cell nucleus refuse kafka
	check_says passing

	overrides=$(dirname "$(realpath "$CELL_RUNDIR/node.conf")")/analytics.cell.d
	mkdir "$overrides"
	printf '[sandbox]\nhosts = events.example.com\n[limits]\nmemory = 2G\n' >"$overrides/host.conf"
	run ! cell nucleus share analytics
	[[ $output == *"host.conf:4: 'memory' cannot be shared"* ]]
}

@test "a restored copy has the setting for S3 on all servers, and none may delete there" {
	s3_start
	servers_new 1
	cell -q secret set s3 --cell blob <<<ada:sesame
	until_so 60 cell blob s3 --secret s3 "$bucket/objects"
	until_so 60 prints shared state_of 1 blob
	cell -q backup --mesh mesh.tar
	servers_lose 1

	servers_new 2 3
	cell restore mesh.tar
	for i in 2 3; do
		until_so 60 prints shared state_of $i blob
		until_so 60 says $i 'if the original is gone' cell blob s3
		[ ! -e "${home[i]}/state/blob.shipped/s3-confirmed" ]
	done
}

@test "a server that cannot write a file says so, and catches up when it can" {
	local blocker
	servers_new 1 2
	blocker=${home[2]}/state/postgres/postgres.conf.old
	file_write 1 postgres/postgres.conf 'host = /none/one'
	cell nucleus share postgres
	mkdir "$blocker"
	file_write 1 postgres/postgres.conf 'host = /none/two'
	run ! cell nucleus share postgres
	[[ $output == *"${name[2]} has failed"*postgres.conf.old* ]]
	check_says 'it lacks the shared setting of postgres'
	rmdir "$blocker"
	until_so 60 file_follows 2 postgres/postgres.conf
	until_so 60 check_says passing
}
