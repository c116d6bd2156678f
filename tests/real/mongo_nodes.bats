#!/usr/bin/env bats
# Three nodes, each with its own instance of mongo, on one database.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/mongo"

setup() {
	compile_setup
	mongo_start "$BATS_TEST_TMPDIR/mongo"
	mesh_start 3
	for i in 1 2 3; do
		mesh_on "$i" mongo_use
		mesh_on "$i" mongo_connect
	done
	project_enter "$BATS_TEST_TMPDIR/clinic" clinic
	mesh_on 1 compile_once "$BATS_TEST_DIRNAME/mongo/clinic.c"
}

teardown() {
	mongo_stop
	mesh_stop
}

@test "transactions on three nodes allow no write skew and no phantom" {
	local racers=() starts=() ends=() fd
	mongo_py "db.shift.insert_many({'day': day, 'doctor': n, 'is_on': True} for day in range(1, 60, 2) for n in (1, 2, 3))"
	# Slow commits overlap, unless something keeps them apart.
	mongo_py "client.admin.command('configureFailPoint', 'failCommand', mode='alwaysOn',
	    data={'failCommands': ['commitTransaction'], 'blockConnection': True, 'blockTimeMS': 20})"
	for i in 1 2 3; do
		mkfifo "start$i" "end$i"
		mesh_on "$i" ./clinic race "$i" <"start$i" >"end$i" 3>&- &
		racers+=($!)
		exec {fd}>"start$i"
		starts+=("$fd")
		exec {fd}<"end$i"
		ends+=("$fd")
	done
	for _ in $(seq 60); do
		for fd in "${starts[@]}"; do echo >&"$fd"; done
		for fd in "${ends[@]}"; do read -r -u "$fd"; done
	done
	for i in 1 2 3; do
		wait "${racers[i - 1]}"
		mesh_on "$i" cell mongo --json | tee -a reports
	done
	jq -se 'all(.commits | tonumber > 0) and any(.conflicts | tonumber > 0)' reports
	mongo_py "assert sorted(s['day'] for s in db.shift.find({'is_on': True})) == list(range(1, 60, 2))
assert sorted(b['day'] for b in db.booking.find()) == list(range(0, 60, 2))"
}

@test "three nodes create the same tables at once" {
	local racers=()
	mongo_py "client.drop_database(db)"
	for i in 1 2 3; do
		mesh_on "$i" ./clinic hire "$i" 3>&- &
		racers+=($!)
	done
	for pid in "${racers[@]}"; do wait "$pid"; done
	[ "$(mongo_py "print(db.doctor.count_documents({}))")" = 30 ]
}
