#!/usr/bin/env bats
# RealWorld's own API collection judges the example conduit. `make check-conduit` runs this.

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/follow"

setup_file() {
	export no_proxy=127.0.0.1
	[ -e "${COLLECTION:-}" ] || {
		echo "COLLECTION must name RealWorld's tests; see cells/examples/conduit/README.md"
		return 1
	}
	if [ -d "$COLLECTION" ]; then
		command -v hurl || { echo "this suite needs Hurl; see https://hurl.dev"; return 1; }
		return
	fi
	npm install --silent --ignore-scripts --prefix "$CELL_BUILD/real/conduit" newman@6.2.2
	PATH=$PATH:$CELL_BUILD/real/conduit/node_modules/.bin
}

setup() {
	compile_by_make
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	local folder
	[ -z "${judging:-}" ] || kill "$judging" 2>/dev/null || true
	postgres_stop
	if [ ${#cores[@]} -gt 0 ]; then
		replicas_stop
	elif [ -n "${core:-}" ]; then
		node_stop
	elif [ -n "${dir:-}" ]; then
		for folder in "$dir/run" "$dir"/home/node*; do
			cell --rundir "$folder" -q down 2>/dev/null || true
		done
		rm -rf "$dir"
	fi
}

# example: a copy in the last node's folder, which becomes the current one
example() {
	cp -R "$CELL_TOP/cells/examples/conduit" "$dir"
	cd "$dir/conduit" || return
}

# judge URL USER [PAUSE-MS]: all assertions hold. USER.log shows each request as it is made.
judge() {
	if [ -d "$COLLECTION" ]; then judge_by_hurl "$@"; else judge_by_newman "$@"; fi
}

judge_by_hurl() {
	hurl --test --jobs 1 --verbose --delay "${3:-0}" --variable "host=$1" --variable "uid=$2" \
		"$COLLECTION"/*.hurl >"$2.log" 2>&1 3>&- || { grep -v '^[*<>]' "$2.log"; return 1; }
}

# The number of assertions is that of a site without articles.
judge_by_newman() {
	newman run "$COLLECTION" --global-var "APIURL=$1/api" --global-var "USERNAME=$2" \
		--global-var "EMAIL=$2@example.org" --global-var PASSWORD=password --timeout-request 60000 \
		--reporters cli,json --reporter-json-export "$2.json" ${3:+--delay-request "$3"} >"$2.log" 3>&- ||
		{ sed -n '/^┌/,$p' "$2.log"; return 1; }
	[ "$(jq -c '.run.stats.assertions | [.total, .failed]' "$2.json")" = '[311,0]' ]
}

@test "the collection passes on celldb" {
	node_start
	example
	cell -q build -- -s
	cell -q run .
	judge "$(cell http address)" ada
}

@test "the collection passes on raft tables over three nodes, while their leader is killed" {
	local leader first second
	replicas_start 3 3 "deployers = node3-$$"
	example
	sed -i 's/db::table\>/&(replicate = "raft")/' tables.h
	mesh_on 3 cell -q build -- -s
	mesh_on 3 cell -q deploy . --instances 3
	leader=$(replicas_leader)
	first=$((leader % 3 + 1)) second=$((first % 3 + 1))

	token=$(curl -fsS "$(mesh_on $first cell http address)/api/users" \
		--json '{"user": {"username": "eve", "email": "eve@example.org", "password": "password"}}' |
		jq -r .user.token)
	judge "$(mesh_on $first cell http address)" ada 200 &
	judging=$!
	until_so 120 grep -Eqs 'Update Article|GET /api/articles' ada.log
	mesh_kill "$leader"
	kill -0 "$judging"
	wait "$judging"
	judging=

	url=$(mesh_on $second cell http address)
	judge "$url" bob
	# The token is of the other node.
	[ "$(curl -sS -H "Authorization: Token $token" "$url/api/user" | jq -r .user.username)" = eve ]
}

@test "the collection and the example's own tests pass on PostgreSQL" {
	node_start
	postgres_start
	cell -q run postgres
	example
	# As its README says.
	sed -i 's/\<db::/postgres::/g' ./*.[ch]
	sed -i 's/celldb/postgres/' conduit.cell .cell/project
	cell -q build -- -s
	cell -q run .
	judge "$(cell http address)" carl
	sh tests/api.sh
	[ "$(sql 'SELECT count(*) FROM person')" -ge 4 ]
}

@test "every command of the tutorial prints what it says" {
	node_folder conduit
	export HOME=$dir/home
	mkdir "$HOME"
	ln -s "$CELL_TOP" "$HOME/cell"
	cd "$HOME"
	follow cell-conduit.7
	[ "$(ls "$dir"/steps/*.printed | wc -l)" -ge 25 ]
}
