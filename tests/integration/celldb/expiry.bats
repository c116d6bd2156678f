#!/usr/bin/env bats
# Expiry that would lose rows, or that fails.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

load "$CELL_TOP/tests/lib/replicas"

teardown() { replicas_stop; }

# start NODES: a cluster; commands go to its first node
start() {
	replicas_start "$1" "$1"
	export CELL_RUNDIR=${home[1]}/run CELL_STATEDIR=${home[1]}/state
	project_enter "$BATS_TEST_TMPDIR/shop" shop
}

# build MODE ATTRIBUTE-OF-UNTIL [CODE]
build() {
	cat >shop.c <<-C
		#include <cell/cell.h>
		struct [[db::table(replicate = "$1")]] login { [[db::key]] int64_t id; $2 int64_t until; };
		${3:-}
		int main(void) { struct cell_call *call = cell_open("shop"); struct login row;
			return login_get(call, 0, &row) != CELL_NOT_FOUND; }
	C
	cellc --start $flags -o shop shop.c $libs
	./shop
}

stored() { cell db tables --json | jq '.. | objects | select(.name == "login") | .rows | tonumber'; }
health_has() { [[ $(mesh_on "$1" cell health celldb 2>&1) == *"$2"* ]]; }

# seconds_stay MODE
seconds_stay() {
	local i soon=$((EPOCHSECONDS + 3600)) text="'until' of shop/login has times that look like seconds"
	build "$1" '[[db::expires]]'
	cell db put login id=1 until="$soon"
	cell db put login id=2 until="${soon}000"
	cell db put login id=3 until=1
	cell db put login id=4 until="$((EPOCHSECONDS - 3600))000000"
	for i in "${!home[@]}"; do until_so 30 health_has "$i" "$text"; done
	until_so 30 prints 2 stored
	[ "$(cell db count login)" = 0 ]
	run ! cell db put login id=1 until=0
	[[ $output == *"$text"* ]]
	cell db delete login 2
	[ "$(stored)" = 1 ]

	build "$1" ''
	[ "$(cell db get login 1 --json | jq -r .until)" = "$soon" ]
	cell db put login id=1 until="${soon}000000"
	for i in "${!home[@]}"; do until_so 30 mesh_on "$i" cell health celldb; done
}

@test "a row in seconds stays in a local table, and fails health" {
	start 1
	seconds_stay local
	build local '[[db::expires]]'
	[ "$(cell db count login)" = 1 ]
}

@test "a row in seconds stays in each copy of a raft table" {
	start 2
	seconds_stay raft
}

@test "a row in seconds stays in a sharded table" {
	start 1
	cell db shards 2
	seconds_stay sharded
}

@test "nanoseconds fail health, and the largest number does not" {
	start 1
	build local '[[db::expires]]'
	cell db put login id=1 until="${EPOCHSECONDS}000000000"
	until_so 30 health_has 1 "'until' of shop/login has times that look like nanoseconds"
	cell db put login id=1 until=9223372036854775807
	until_so 30 cell health celldb
}

@test "an expiry that fails is in health, but a row that a reference holds is not" {
	start 1
	build local '[[db::expires]]' '
		struct [[db::table]] hold { [[db::key, db::ref("login")]] int64_t id; };
		struct [[db::table, db::check(!is_null(login))]] cart {
			[[db::key]] int64_t id;
			bool has_login;
			[[db::ref("login", on_delete = "set_null")]] int64_t login;
		};'
	for id in 1 2; do cell db put login id=$id until=0; done
	cell db put hold id=1
	cell db put cart id=1 login=2
	for id in 1 2 3; do cell db put login id=$id until=1; done
	until_so 30 health_has 1 'the expiry of shop/login fails: cart'
	[ "$(stored)" = 2 ]
	cell db delete cart 1
	until_so 30 cell health celldb
	[ "$(stored)" = 1 ]
}

@test "the alarm for a row in seconds outlasts a restart" {
	start 1
	build local '[[db::expires]]'
	rm -f "$CELL_STATEDIR/celldb/deployed"
	cell db put login id=1 until="$EPOCHSECONDS"
	until_so 30 health_has 1 'look like seconds'
	mesh_down 1
	mesh_again 1
	until_so 30 health_has 1 'look like seconds'
}
