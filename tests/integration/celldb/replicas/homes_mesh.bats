#!/usr/bin/env bats
# Rows with a home are in no file of another region.

load "$CELL_TOP/tests/integration/place/regions"

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || consensus_on 1 logs || true
	replicas_stop
}

# holders_of MARKER: the nodes that have it in any file
holders_of() {
	local i
	for i in "${!home[@]}"; do
		! grep -rqsF -D skip "$1" "${home[i]}" || echo "$i"
	done | xargs
}

# is_on REGION I...: these nodes hold all its shards, and no others do
is_on() {
	[ "$(consensus_on 1 logs --json | jq -r "[.logs[] | select(.name | endswith(\"@$1\")) |
		(.nodes | map(.[4:5]) | sort | join(\" \")) + if .is_moving then \"?\" else \"\" end] |
		unique[]")" = "${*:2}" ]
}

# relabel I REGION
relabel() {
	region[$1]=$2
	regions_label "$1"
}

# refuses TEXT COMMAND...
refuses() {
	run ! "${@:2}"
	[[ $output == *"$1"* ]] || { echo "$output"; return 1; }
}

put_on() { db_on "$1" -q put customer "region=$2" "id=$3" "name=$4"; }
complains() { [[ $(mesh_on "$1" cell health "$2") == *"$3"* ]]; }
removes() { consensus_on 1 -q remove "${name[$1]}" || mesh_on 1 consensus_has "$2"; }

people_start() {
	regions_start 5
	replicas_build "$BATS_TEST_DIRNAME/shards/people.c"
	until_so 60 db_on 1 -q shards 2
	until_so 60 mesh_on 4 ./people add eu 1 20 MARK-EU
	until_so 60 mesh_on 1 ./people add us 1 20 MARK-US
}

@test "a marker stays at home through transactions, a partition and a lost node" {
	export CELL_CELLDB_BEHIND=1K
	people_start
	is_on eu 1 2 3
	is_on us 4
	refuses "no member of the consensus cluster is in the region 'mars'" put_on 1 mars 1 MARK-MARS
	[[ $(db_on 1 shards; db_on 1 replicas) != *mars* ]]
	# This looks for the marker in all regions, and commits in two phases.
	until_so 60 mesh_on 5 ./people credit MARK-EU true
	# A large commit travels in parts.
	until_so 60 mesh_on 5 ./people add eu 100 199 "MARK-EU$(printf %08000d 0)"
	until_so 60 db_on 5 sql "SELECT name FROM customer ORDER BY name" | grep -c MARK-EU
	refuses "out of their regions" db_on 4 replicate customer --to local
	log=$(consensus_on 1 logs --json | jq -r '.logs[] | select(.name == "home-eu-0@eu") | .log')
	refuses "stay in the region 'eu'" consensus_on 1 place "$log" --all
	until_so 60 mesh_on 4 cell backup "${home[4]}/node.tar" >said
	grep -q "region eu" said
	grep -q MARK-US "${home[4]}/node.tar"

	regions_cut eu
	run ! mesh_on 4 ./people add eu 21 21 MARK-EU
	regions_heal eu
	regions_cut us
	until_so 60 put_on 2 eu 21 MARK-EU
	until_so 60 db_on 2 tables 2>said
	grep "people/customer lacks the region 'us'" said
	run -1 grep people/total said
	run ! db_on 2 count customer
	regions_heal us

	# Two idle members are no place for the third copy.
	mesh_kill 3
	until_so 90 removes 3 4
	until_so 90 is_on eu 1 2
	until_so 60 put_on 5 eu 22 MARK-EU
	until_so 60 prints 142 db_on 5 count customer
	[ "$(holders_of MARK-EU)" = "1 2 3" ]
	[ "$(holders_of MARK-US)" = 4 ]
	[ -z "$(holders_of MARK-MARS)" ]

	relabel 5 eu
	until_so 90 is_on eu 1 2 5
	[ "$(holders_of MARK-EU)" = "1 2 3 5" ]

	until_so 60 db_on 2 -q backup eu.backup
	relabel 5 asia
	until_so 90 is_on eu 1 2
	until_so 60 complains 5 celldb "has left the region 'eu'"
	until_so 60 eval '! grep -rqs MARK-EU "${home[5]}/state/celldb"'
}

lacks() { [[ $(cell health celldb) == *"region '$1' are not restored"* ]]; }

# A lone node with the backup of "us" is unhealthy, until it gives up the rows of "eu".
restores_alone() (
	node_start
	trap node_stop EXIT
	cell -q db restore us.backup --keys us.keys
	cell -q run celldb
	until_so 30 lacks eu
	refuses "are not restored" cell db put customer region=eu id=99 name=Ada
	cell -q db shards --forget eu
	./people add eu 99 99 Ada
	cell -q db backup both.backup
	until_so 30 cell health celldb
	[ "$(cell db count customer)" = 21 ]
)

@test "a region's last node keeps its rows, and a backup brings a lost region back" {
	people_start
	run -0 db_on 4 backup us.backup --keys us.keys
	[[ $output == *"whose home is 'eu' are not in the copy"* ]]
	run ! grep -q MARK-EU us.backup
	until_so 60 complains 4 celldb "no backup has the rows of the region 'eu'"
	restores_alone
	refuses "never leaves the region 'us'" consensus_on 1 remove "${name[4]}"
	relabel 4 asia
	until_so 60 complains 1 consensus "no copy in the region 'us'"
	refuses "the row's home is 'us'" put_on 1 us 21 MARK-LATE
	[ "$(holders_of MARK-US)" = 4 ]
	[ -z "$(holders_of MARK-LATE)" ]

	mesh_kill 4
	for log in $(consensus_on 1 logs --json | jq -r '.logs[] | select(.name | endswith("@us")) | .log'); do
		until_so 30 consensus_on 1 drop "$log"
	done
	until_so 90 removes 4 4
	until_so 90 complains 1 celldb "cell db shards --forget us"
	until_so 60 db_on 1 -q shards --forget us
	refuses "are not restored" db_on 2 count customer
	refuses "are not restored" db_on 3 sql "SELECT count(*) FROM customer"
	until_so 60 eval '[[ $(db_on 1 replicas) != *home-us* ]]'

	relabel 5 us
	mesh_on 5 cell -q disable celldb
	db_on 5 -q restore us.backup --keys us.keys --only sharded
	mesh_on 5 cell -q enable celldb
	until_so 60 db_on 5 tables
	folder=$(db_on 5 replicate | grep -om1 'aside/sharded[.0-9]*')
	until_so 60 db_on 5 replicate customer --from "$folder" --add
	until_so 60 prints 40 db_on 2 count customer
	[ "$(holders_of MARK-US)" = "4 5" ]
	[ "$(holders_of MARK-EU)" = "1 2 3" ]
}

@test "the rows of a lone node go to their homes when it grows" {
	conf=([1]="labels = disk=fast" "labels = region=us")
	replicas_start 0 1
	replicas_build "$BATS_TEST_DIRNAME/shards/people.c"
	db_on 1 -q shards 2
	mesh_on 1 ./people add us 1 20 MARK-US
	mesh_on 1 ./people add eu 1 20 MARK-EU
	mesh_on 1 ./people credit MARK-EU true
	relabel 1 eu
	until_so 30 eval '! put_on 1 us 1 MARK-US'
	consensus_start 1
	until_so 60 complains 1 celldb "in the region 'us'"
	until_so 60 prints 1 db_on 1 count total
	until_so 60 db_on 1 -q put total id=2 n=0
	refuses "people/customer waits" mesh_on 1 ./people add eu 21 21 MARK-EU
	refuses "people/customer waits" db_on 1 backup early.backup
	refuses "people/customer waits" mesh_on 1 cell security export people/customer:1
	refuses "people/customer waits" mesh_on 1 nucleus_ask Count celldb 'table people/customer'
	refuses "people/customer waits" mesh_on 1 nucleus_ask Count celldb 'table people/*'
	mesh_up 2 "replicas = *"
	mesh_join 2
	mesh_wait 2
	consensus_start 2
	until_so 90 prints 40 db_on 1 count customer
	until_so 60 mesh_on 2 ./people add eu 21 21 MARK-EU
	[ "$(holders_of MARK-EU)" = 1 ]
	[ "$(holders_of MARK-US)" = 2 ]
}

has_migrated() { (($(mesh_on 1 cell logs celldb -n 1000 | grep -c migrating) > $1)); }
has_ended() { [ "$(db_on 1 shards --json | jq .is_migrating)" = false ]; }

@test "homes ignore the regions of another table, and a migration outlives a lost home" {
	conf=([1]="labels = region=eu" "labels = region=eu" "labels = region=us")
	mesh_apart=unrecorded
	replicas_start 3 3
	sed '/]] total/s/key = id/&, regions = ["eu"]/' "$BATS_TEST_DIRNAME/shards/people.c" >people.c
	replicas_build people.c placed
	replicas_build people.c next -DNEXT
	until_so 60 db_on 1 -q shards 1
	until_so 60 mesh_on 1 ./placed add us 1 9 MARK-US
	until_so 60 mesh_on 1 ./placed add eu 1 9 MARK-EU
	until_so 60 mesh_on 1 ./placed credit MARK-US true
	is_on eu 1 2
	is_on us 3
	[ "$(holders_of MARK-US)" = 3 ]

	# The delay lets the home die between two steps.
	mesh_between 3 1 delay 150ms
	pid=$(replicas_pids 3 celldb)
	n=$(mesh_on 1 cell logs celldb -n 1000 | grep -c migrating)
	mesh_begin 1 ./next add eu 10 10 MARK-EU
	until_so 60 has_migrated "$n"
	kill -STOP "$pid"
	mesh_kill 3
	wait "$begun" || true
	until_so 60 put_on 1 eu 11 MARK-EU
	for log in $(consensus_on 1 logs --json | jq -r '.logs[] | select(.name | endswith("@us")) | .log'); do
		until_so 30 consensus_on 1 drop "$log"
	done
	until_so 90 removes 3 2
	until_so 60 db_on 1 -q shards --forget us
	until_so 60 has_ended
	until_so 60 mesh_on 1 ./next add eu 10 10 MARK-EU
	refuses "are not restored" db_on 2 count customer
	mesh_on 1 ${output##*missing ones: }
	until_so 60 prints 11 db_on 2 count customer
}
