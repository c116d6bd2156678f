#!/usr/bin/env bats
# The readiness of servers that lose their leader, and then their majority.
# shellcheck disable=SC2154 # the helpers set $dir, $home, $name and $wired

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup_file() {
	node_start
	http_build page "$BATS_TEST_DIRNAME/site/page.c"
	MANIFEST='[uses]\ncelldb = app macro' http_build notes "$BATS_TEST_DIRNAME/site/notes.c"
	for mode in local raft; do
		sed "s/TOPIC/$mode/g" "$BATS_TEST_DIRNAME/site/news.c" >"$dir/news.c"
		MANIFEST='[uses]\nstream = app macro' http_build "news-$mode" "$dir/news.c"
	done
	cp -r "$dir"/{page,notes,news-local,news-raft} "$BATS_FILE_TMPDIR"
	node_stop
}

teardown() { mesh_stop; }

# page_run I CELL: node I gets a cell with routes, which may call CELL
page_run() {
	cp -r "$BATS_FILE_TMPDIR/page" "${home[$1]}"
	printf '[uses]\n%s = app\n' "$2" >>"${home[$1]}/page/page.cell"
	mesh_on "$1" cell -q run "${home[$1]}/page"
	door[$1]=$(mesh_on "$1" cell http address)
}

# ready I: the answer of node I, which is also added to the file I
ready() {
	${wired[$1]} curl -sS --noproxy '*' -w '%{http_code}' "${door[$1]}/.well-known/cell/ready" |
		xargs | tee -a "$1"
}

# has_turned I: check all nodes, as a balancer does
has_turned() {
	for i in 1 2 3; do ready $i >/dev/null; done
	[ "$(tail -n 1 "$1")" = 'no majority 503' ]
}

@test "only a server that lacks a majority, and needs one, is not ready" {
	cd "$BATS_TEST_TMPDIR"
	mesh_switch
	servers_start 3
	cp -r "$BATS_FILE_TMPDIR/notes" "${home[1]}"
	cell -q run "${home[1]}/notes"
	page_run 1 notes
	page_run 2 coord
	page_run 3 celldb
	until_so 30 cell -q consensus transfer "${name[1]}"
	for i in 1 2 3; do prints 'ready 200' ready $i; done

	began=$SECONDS
	mesh_unplug 1
	until_so 30 has_turned 1
	[ $((SECONDS - began)) -ge 8 ]
	[ "$(sort -u 2)" = 'ready 200' ]

	mesh_unplug 3
	until_so 30 has_turned 2
	mesh_plug 1
	until_so 60 prints 'ready 200' ready 1
	until_so 30 prints 'ready 200' ready 2
	ready 3
	[ "$(sort -u 3)" = 'ready 200' ]
}

needed_by() { cell call nucleus Majority.Check "{\"cells\": [\"$1\"]}" | jq -r '.needed_by // .neededBy'; }

@test "releases tell of the need, also where no celldb runs" {
	cd "$BATS_TEST_TMPDIR"
	servers_start 1
	cp -r "$BATS_FILE_TMPDIR"/{page,notes} .
	printf '[uses]\nnotes = app\n' >>page/page.cell
	for each in notes page; do
		printf '[deploy]\nwait = 100ms\n' >>$each/$each.cell
		cell -q deploy ./$each
	done
	cell -q disable celldb
	until_so 20 prints '' node_pids celldb
	[ "$(needed_by page)" = notes ]
}

# deploy_on I CELL
deploy_on() {
	cp -r "$BATS_FILE_TMPDIR/$2" .
	printf '[deploy]\nwait = 100ms\n' >>"$2/$2.cell"
	printf '[app]\ncells = %s\n' "$2" >"$2.app"
	cell -q deploy --node "${name[$1]}" "./$2.app"
}

@test "a raft topic needs a majority, and a local one beside it does not" {
	cd "$BATS_TEST_TMPDIR"
	servers_start 1
	deploy_on 1 news-local
	deploy_on 1 news-raft
	[[ $(needed_by news-local) =~ ^(null)?$ ]]
	[ "$(needed_by news-raft)" = news-raft ]
}

@test "without a majority, only the door that reaches an instance is ready" {
	cd "$BATS_TEST_TMPDIR"
	mesh_switch
	servers_start 3
	deploy_on 1 news-local
	for i in 1 2 3; do
		door[i]=$(mesh_on $i cell http address)
		until_so 30 ${wired[i]} curl -sS --fail-with-body --noproxy '*' "${door[i]}/local"
	done
	mesh_unplug 1
	mesh_unplug 3
	until_so 40 has_turned 3
	[ "$(sort -u 1)" = 'ready 200' ]

	mesh_on 3 cell -q retire http
	door[3]=$(mesh_on 3 cell http address)
	[ "$(ready 3)" = 'no majority 503' ]
	mesh_plug 1
	mesh_plug 3
	until_so 60 prints 'ready 200' ready 3
}

# says I TEXT: the door of node I may not listen yet
says() { door[$1]=$(mesh_on "$1" cell http address) && prints "$2" ready "$1"; }

@test "a server that starts while it is cut off is not ready before it has seen a majority" {
	cd "$BATS_TEST_TMPDIR"
	mesh_switch
	servers_start 3
	deploy_on 1 news-raft
	until_so 30 says 1 'ready 200'
	until_so 30 ${wired[1]} curl -sS --fail-with-body --noproxy '*' "${door[1]}/raft"
	mesh_down 1
	mesh_unplug 1
	rm 1
	mesh_again 1
	until_so 60 says 1 'no majority 503'
	run -1 grep -c 200 1
	mesh_plug 1
	until_so 60 says 1 'ready 200'
}

@test "auth needs the majority also before it has started" {
	cd "$BATS_TEST_TMPDIR"
	mesh_switch
	servers_start 3
	cp -r "$BATS_FILE_TMPDIR/page" .
	printf '[uses]\nauth = app\n[deploy]\nwait = 100ms\n' >>page/page.cell
	cell -q deploy --grant --node "${name[1]}" ./page
	mesh_on 2 cell -q auth add ada <<<'correct horse'
	until_so 30 says 1 'ready 200'
	mesh_down 1
	mesh_unplug 1
	mesh_again 1
	until_so 30 cell health page
	[ "$(needed_by auth)" = auth ]
	until_so 30 says 1 'no majority 503'

	# Only celldb knows whether ml has replicated tables.
	[ "$(needed_by ml)" = ml ]
	until_so 30 eval '[[ $(needed_by ml) =~ ^(null)?$ ]]'
	# This node has no copy of these cells' tables.
	[ "$(needed_by mail)" = mail ]
	[ "$(needed_by payment)" = payment ]
	run -8 cell -q run auth
	cell ps | grep -E "auth +ready"
	[ "$(needed_by auth)" = auth ]
	mesh_plug 1
	until_so 60 says 1 'ready 200'
}

@test "an auth with local tables needs no majority once it runs" {
	cd "$BATS_TEST_TMPDIR"
	mesh_switch
	servers_start 3
	mkdir -p "${home[1]}/state/auth"
	printf '[auth]\ntables = local\n' >"${home[1]}/state/auth/auth.conf"
	page_run 1 auth
	mesh_unplug 1
	until_so 30 says 1 'no majority 503'
	cell run auth
	until_so 30 says 1 'ready 200'
}

@test "a user of blob on another node counts as needing the majority" {
	cd "$BATS_TEST_TMPDIR"
	servers_start 2
	cp -r "$BATS_FILE_TMPDIR/page" .
	printf '[uses]\nblob = app\n[deploy]\nwait = 100ms\n' >>page/page.cell
	cell -q deploy --grant --node "${name[1]}" ./page
	for i in 1 2; do mesh_on $i cell -q run celldb; done
	until_so 30 mesh_on 2 cell discover page
	until_so 30 eval '[[ $(needed_by page) =~ ^(null)?$ ]]'
	until_so 10 prints page mesh_on 2 needed_by page
}
