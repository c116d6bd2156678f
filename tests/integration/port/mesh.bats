#!/usr/bin/env bats
# An unchanged server, deployed on three servers: see cell-services(7).
# shellcheck disable=SC2154,SC2016 # the helpers set $name and $begun; cell-host expands $PORT

load port
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

teardown() {
	touch "$BATS_TEST_TMPDIR/stop"
	mesh_stop
}

# site_deploy VERSION [OPTION...]
site_deploy() {
	VARIABLES=VERSION=$1 service_write "$BATS_TEST_TMPDIR/site" server.py 'port = http' 'health = /up' \
		'labels = state=cache' '[serves]' 'remote = */*' "${MORE:-}" '[deploy]' 'wait = 100ms'
	cell deploy "$BATS_TEST_TMPDIR/site" "${@:2}"
}

# load_begin: requests at all doors, of which each takes $WAIT seconds
load_begin() {
	rm -f "$BATS_TEST_TMPDIR/stop"
	mesh_begin 1 python3 "$sources/load.py" "$BATS_TEST_TMPDIR/stop" "${doors[@]/%//slow?wait=${WAIT:-0.02}}"
	load=$begun
}
load_end() {
	touch "$BATS_TEST_TMPDIR/stop"
	mesh_await "$load"
}

@test "a deploy, an undo and a drain lose no request, and a version that answers 500 is rolled back" {
	servers_start 3
	run -0 site_deploy 1 --instances 3 --plan
	[[ $output == *'site is public at /'* ]]
	site_deploy 1 --instances 3
	for i in 1 2 3; do
		doors+=("$(mesh_on $i cell http address)")
		url=${doors[-1]}
		until_so 30 prints 200 http_code /
	done
	load_begin
	site_deploy 2 --accept slower
	[ "$(seen .version /)" = 2 ]
	cell rollout undo site
	[ "$(seen .version /)" = 1 ]
	cell drain "${name[3]}"
	[[ $(seen .instance /) != "${name[3]}"/* ]]
	load_end

	mesh_begin 1 sh -c "until [ -e $BATS_TEST_TMPDIR/enough ]; do curl -s --noproxy '*' -o /dev/null '$url/[1-50]'; done"
	run ! site_deploy broken
	touch "$BATS_TEST_TMPDIR/enough"
	[[ $output == *'rolled back'* ]]
	until_so 30 prints 1 seen .version /
}

@test "with sticky, one client stays with one instance, and loses no POST when that drains" {
	servers_start 2
	MORE='sticky = yes' run ! site_deploy 1 --strategy canary
	[[ $output == *'use the strategy rolling'* ]]
	MORE='sticky = yes' site_deploy 1 --instances 3
	url=$(cell http address)
	first=$(seen .instance /)
	[ "$(seen .instance '/[1-40]' --parallel --no-progress-meter | sort -u)" = "$first" ]
	url=$(mesh_on 2 cell http address) until_so 30 prints "$first" seen .instance /
	[ "$(for i in {2..30}; do seen .instance / --interface "127.0.0.$i"; done | sort -u | wc -l)" -gt 1 ]

	# The client's instance is on another node for one of the doors.
	doors=("$url" "$(mesh_on 2 cell http address)")
	WAIT=0 load_begin
	cell restart site --accept slower
	load_end
}

@test "a TCP service has one instance, also in a rollout, unless its manifest allows more" {
	servers_start 2
	cd "$BATS_TEST_TMPDIR"
	counter_write() { service_write counter 'counter.py $PORT' 'port = tcp' 'labels = state=cache' "$@" '[deploy]' 'wait = 300ms'; }
	counter_write
	run ! cell deploy ./counter --instances 2
	[[ $output == *'add `singleton = no`'* ]]
	cell deploy ./counter
	run ! cell scale counter 2
	[[ $output == *'add `singleton = no`'* ]]
	mesh_begin 1 sh -c 'until [ -e stop ]; do cell discover counter --json; sleep 0.05; done >seen 2>/dev/null'
	VARIABLES=VERSION=2 counter_write
	cell deploy ./counter
	touch stop
	mesh_await "$begun"
	[ "$(jq -s 'map(.instances | length) | max' seen)" = 1 ]
	counter_write 'singleton = no'
	cell deploy ./counter --instances 2
	# An earlier release has deployed such a manifest with several instances, too.
	counter_write
	run -0 cell -q deploy ./counter
	[[ $output == *'warning: each connection to counter goes to any one'* ]]
}

@test "an ill instance gets requests only while all are ill" {
	servers_start 2
	site_deploy 1 --instances 2
	url=$(cell http address)
	serving() { seen .instance '/[1-50]' | sort -u | wc -l; }
	until_so 30 prints 2 serving
	http_get /sicken
	until_so 60 eval 'cell health --mesh 2>&1 | grep -q "cell restart site"'
	until_so 30 eval 'cell discover site --json | grep -q "\"ill\""'
	[ "$(serving)" = 1 ]
	until_so 60 prints 200 http_code /up -H 'Host: localhost'
	http_get /sicken
	until_so 60 eval '[ "$(serving)" = 2 ]'
	[ "$(http_code /)" = 200 ]
}

@test "a singleton leaves a drained node, and a command names the node of its files" {
	servers_start 2
	cd "$BATS_TEST_TMPDIR"
	service_write counter 'counter.py $PORT' 'port = tcp' 'singleton = yes'
	cell deploy ./counter
	own=1
	[ "$(cell discover counter --json | jq -r '.instances[0].node')" = "${name[1]}" ] || own=2
	run -0 mesh_on $((3 - own)) cell exec counter -- true
	[[ $output == *"run it on ${name[own]}"* ]]
	mesh_on $own cell exec counter -- sh -c 'mkdir /state/.run; mkfifo /state/.run/control'
	run -0 cell drain "${name[own]}"
	[[ $output != *'has files'* ]]
	cell health --mesh
}

@test "a deploy names what takes a service's paths or lifts its guard" {
	mesh_up 1
	cd "$BATS_TEST_TMPDIR"
	mkdir -m 755 store && cd store
	service_write site server.py 'port = http' '[serves]' 'guard = /page' '[deploy]' 'before = bin/absent'
	printf '%s\n' '[app]' 'cells = site' 'variable.J =' >store.app
	run ! cell deploy --plan
	[[ $output == *'an empty one is ""'* ]]
	sed -i "s/^variable.*/& {\"a\": \"it's\"}/" store.app
	run ! cell deploy --plan
	[[ $output == *"needs 'bin/absent'"* ]]
	sed -i 's/^before.*/before = printenv J/' site/site.cell
	run -0 cell deploy
	[[ $output == *"{\"a\": \"it's\"}"*'Cell answers /auth/login'* ]]
	dir=$BATS_TEST_TMPDIR http_build page "$CELL_TOP/tests/integration/http/site/page.c"
	run -0 cell deploy ../page
	[[ $output == *'GET /page of page is public, although site guards /page'* ]]
}

@test "a service with its own host and no guard keeps its /auth" {
	mesh_up 1
	cd "$BATS_TEST_TMPDIR"
	service_write site server.py 'port = http' '[serves]' 'guard = /admin'
	service_write other server.py 'port = http' '[deploy]' 'host = other.test' 'acme = off'
	cell deploy ./site
	run -0 cell deploy ./other
	[[ $output != */auth* ]]
	url=$(cell http address)
	[ "$(http_code /auth/login -d '{"username": "a", "password": "b"}' -H 'content-type: application/json')" = 401 ]
	[ "$(seen .target /auth/login -d a -H 'Host: other.test')" = /auth/login ]
}

@test "health names a TCP service that runs twice, unless its manifest allows that" {
	servers_start 2
	cd "$BATS_TEST_TMPDIR"
	counter_run() {
		service_write counter 'counter.py $PORT' 'port = tcp' "${@:2}"
		mesh_on "$1" cell -q run "$PWD/counter"
	}
	counter_run 1
	cell -q health counter
	counter_run 2
	until_so 30 eval 'cell health counter | grep -q "several instances.*singleton = no"'
	counter_run 1 'singleton = no'
	until_so 30 cell -q health counter
	counter_run 2 'instances = 2'
	until_so 30 mesh_on 2 cell -q health counter
}
