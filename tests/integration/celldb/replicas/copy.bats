#!/usr/bin/env bats
# The files of a raft database's copy, and what becomes of them.

load "$CELL_TOP/tests/lib/replicas"

teardown() { replicas_stop; }

start() {
	replicas_start "$@"
	replicas_build "$CELL_TOP/tests/integration/celldb/replicas/teller.c"
	mesh_on 1 ./teller open
}

state_of() { mesh_on "$1" printenv CELL_STATEDIR; }
deposits_on() { mesh_on "$1" ./teller deposits | wc -l; }
has_deposits() { [ "$(deposits_on "$1" 2>/dev/null)" -eq "$2" ]; }
has_aside() { compgen -G "$(state_of "$1")/celldb/aside/raft.*"; }
# serves_alone I N: node I has N deposits, although no other celldb runs
serves_alone() {
	local i
	for i in 1 2 3; do
		[ "$i" = "$1" ] || mesh_on "$i" cell -q disable celldb
	done
	until_so 30 has_deposits "$1" "$2"
}

@test "a damaged copy is set aside, and the node gets a new one" {
	start 3 3
	mesh_on 1 ./teller deposit 1 50 >/dev/null
	until_so 30 has_deposits 3 50
	mesh_on 3 cell -q disable celldb
	truncate -s 5000 "$(state_of 3)/celldb/raft/store.1/data.mdb"
	mesh_on 3 cell -q enable celldb
	until_so 30 has_aside 3
	says_damaged() { [[ $(mesh_on 3 cell health --json) == *"is a damaged copy"* ]]; }
	until_so 60 says_damaged
	run -0 db_on 3 replicate
	mesh_on 3 sh -c "${output#*to drop it: }"
	run ! has_aside 3
	serves_alone 3 50
}

@test "a copy is not trusted when its log is older" {
	start 1 1
	mesh_on 1 ./teller deposit 1 10 >/dev/null
	mesh_on 1 cell -q disable consensus
	cp -a "$(state_of 1)/consensus" old
	mesh_on 1 cell -q enable consensus
	mesh_on 1 ./teller deposit 100 10 >/dev/null
	mesh_on 1 cell -q disable consensus
	rm -r "$(state_of 1)"/consensus/*
	cp -a old/. "$(state_of 1)/consensus"
	mesh_on 1 cell -q enable consensus
	until_so 30 has_aside 1
	until_so 30 has_deposits 1 10
	# The log passes the copy's last index, but with other entries.
	mesh_on 1 ./teller deposit 200 30 >/dev/null
	replicas_kill 1 celldb
	replicas_revive 1 celldb
	until_so 30 eval 'mesh_on 1 cell health celldb | grep "may lack commits that are in aside/raft"'
}

@test "a watch on a node without a copy outlives a leader that dies, and one that hangs" {
	start 3 4
	mesh_on 4 cell db watch deposit --json >heard 3>&- &
	is_heard() { mesh_on 4 ./teller deposit $((++first)) 1 >/dev/null; [ -s heard ]; }
	first=0
	until_so 30 is_heard
	leader=$(replicas_leader)
	replicas_kill "$leader" celldb
	mesh_on 4 ./teller deposit 1000 5 >/dev/null
	until_so 30 grep -q 1004 heard
	replicas_revive "$leader" celldb
	replicas_pause "$(replicas_leader)" celldb
	mesh_on 4 ./teller deposit 2000 5 >/dev/null
	until_so 40 grep -q 2004 heard
	[ "$(jq -r '.row.id | tonumber | select(. >= 1000)' heard | xargs)" = "$(echo {1000..1004} {2000..2004})" ]
}
