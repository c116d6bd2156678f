#!/usr/bin/env bats
# `before` and `cell exec` of an application whose database is a TCP service.
# shellcheck disable=SC2154,SC2016 # the helpers set $name and $begun; cell-host expands $PORT

load port
load ../backup/mesh
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/sshd"

setup() {
	mkdir -m 755 "$BATS_TEST_TMPDIR/store"
	cd "$BATS_TEST_TMPDIR/store" || return
	service_write counter 'counter.py $PORT' 'port = tcp' 'labels = state=cache' '[serves]' 'remote = */site' \
		'[deploy]' 'wait = 10ms'
	site_write
	printf '[app]\ncells = site counter\n' >store.app
}

teardown() {
	[ -z "${outside_pid:-}" ] || kill "$outside_pid"
	sshd_stop
	mesh_stop
}

# site_write [LINE]: that line is for [sandbox]
site_write() {
	service_write site server.py 'port = http' 'labels = state=cache' '[uses]' 'counter = tcp:7000' \
		'[deploy]' 'wait = 10ms' 'before = /usr/bin/python3 migrate.py'
	sed -i "s|^files = .*|& migrate.py\n${1:-}|" site/site.cell
	install -m 644 "$sources/migrate.py" site
}

migrations() { grep -c '^migrated: counted 0' || true; }
instances() { cell discover "$1" --json | jq '.instances | length'; }

@test "with --env, before follows the database that it needs, and cell exec reaches that from each server" {
	servers_new 1 2
	sshd_start 1
	printf '[env production]\nservers = %s\ninstances = 2\n' "${sshd_url[1]}" >>store.app
	laptop=(env "CELL_RUNDIR=$BATS_TEST_TMPDIR/none" "CELL_STATEDIR=$BATS_TEST_TMPDIR/none" cell)
	run -0 "${laptop[@]}" deploy --env production
	[ "$(migrations <<<"$output")" = 1 ]
	until_so 30 prints 2 instances site
	[ "$(instances counter)" = 1 ]
	run -42 "${laptop[@]}" exec --env production site -- sh -c 'python3 migrate.py; cat; exit 42' <<<input
	[[ $output == *'migrated: counted 0'*input* ]]
	[ "$(mesh_on 2 cell exec site -- python3 migrate.py | migrations)" = 1 ]
}

@test "a late before that fails takes the database back" {
	mesh_up 1
	site_write 'proxy = no'
	echo 'raise SystemExit(3)' >>site/migrate.py
	run -1 cell deploy
	[[ $output == *'counter:$PORT leads to site itself'*migrated*'exited with status 3'*'counter has ended'* ]]
}

@test "before runs once, though the leader is lost meanwhile" {
	servers_new 1 2 3
	cell deploy
	leader=$(consensus_leader)
	own=$((leader % 3 + 1))
	servers_at $own
	site_write 'env = GATE=/state/go'
	mesh_begin $own sh -c 'exec cell deploy --grant 2>said'
	until_so 60 grep -q ^migrated said
	mesh_kill "$leader"
	touch "$CELL_STATEDIR/site/go"
	mesh_await "$begun" || { cat said; false; }
	cell deploy 2>>said
	[ "$(migrations <said)" = 1 ]
}

@test "a restore does not run before, and commands in a copy send nothing" {
	servers_new 1
	python3 -c 'import socket, sys
server = socket.create_server(("127.0.0.1", 0))
print(server.getsockname()[1], flush=True)
while True:
    peer = server.accept()[0]
    print("reached", flush=True)
    peer.sendall(b"x")' >outside 3>&- &
	outside_pid=$!
	until_so 20 test -s outside
	site_write "hosts = tcp://localhost:$(head -1 outside)"
	echo "assert socket.create_connection(('localhost', $(head -1 outside))).recv(1)" >>site/migrate.py
	cell deploy
	cell -q backup --mesh ../saved.tar
	servers_lose 1

	servers_new 2
	cell -q restore --copy ../saved.tar
	until_so 60 prints 1 instances site
	run -1 cell exec site -- python3 migrate.py
	[[ $output == *'migrated: counted 0'*'this is a copy'* ]]
	echo >>site/migrate.py
	run -1 cell deploy
	[[ $output == *'this is a copy'*'--accept no-before'* ]]
	cell deploy --accept no-before
	servers_lose 2

	servers_new 3
	cell -q restore ../saved.tar
	until_so 60 prints 1 instances site
	[ "$(grep -c reached outside)" = 1 ]
	cell exec site -- python3 migrate.py
	[ "$(grep -c reached outside)" = 2 ]
}
