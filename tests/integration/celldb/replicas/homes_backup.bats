#!/usr/bin/env bats
# The backup of a mesh, whose servers are in two regions.

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/integration/backup/mesh"

teardown() { replicas_stop; }

complains() { [[ $(mesh_on "$1" cell health "${@:3}") == *"$2"* ]]; }
lacks_us() {
	local said
	if said=$("$@" 2>&1); then
		return 1
	fi
	[[ $said == *"region 'us' are not restored"* ]]
}
has_tried() { [ "$(cell backup --schedule --json | jq .last)" != null ]; }

# The node seems to have keys of personal data, but their cell cannot save them.
incomplete_make() {
	local keys=${home[2]}/state/security.shipped/keys said
	install -D /dev/null "$keys"
	mesh_on 2 cell -q disable security
	said=$(mesh_on 2 cell -q backup --force gap.tar 2>&1) || true
	rm "$keys"
	mesh_on 2 cell -q enable security
	[[ $said == *"is incomplete"* ]]
}

# An election may fail the first backup, and the next would come ten minutes later.
schedule_works() {
	cell -q backup --mesh --every 1d backups || return
	until_so 120 has_tried || return
	[ "$(cell backup --schedule --json | jq .failure)" = null ]
}

@test "a mesh's backup has the rows of its own region, and new servers get them" {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	replicas_build "$BATS_TEST_DIRNAME/shards/people.c"
	for i in 1 3 6; do
		conf[i]="labels = region=eu"
	done
	for i in 2 4 5; do
		conf[i]="labels = region=us"
	done
	servers_new 1 2 3
	until_so 60 cell -q db shards 2
	until_so 60 ./people add eu 1 9 MARK-EU
	until_so 60 ./people add us 1 5 MARK-US
	until_so 120 schedule_works
	until_so 120 complains 1 "no backup has the rows of the region 'us'" celldb
	until_so 60 complains 1 "the region 'us' has no backup" --mesh --redundancy
	until_so 60 complains 1 "three nodes with region=us" --mesh --redundancy
	until_so 60 prints 1 eval "cell health --mesh --redundancy | grep -c region=us"
	[[ $(cell backup --schedule) == *"is partial: it lacks the rows of the region 'us'"* ]]
	cp backups/*.tar eu.tar
	run -1 grep -q MARK-US eu.tar
	run -0 cell backup --verify eu.tar
	[[ $output == *"lacks the rows of the region 'us'"* && $output != *"eu.tar' is whole"* ]]
	until_so 120 mesh_on 2 cell -q backup --without gateway partial.tar
	until_so 120 incomplete_make
	complains 2 "the region 'us' has no backup" --mesh --redundancy
	run -0 until_so 120 mesh_on 2 cell backup --mesh us.tar
	[[ $output == *"region eu"* ]]
	run -0 until_so 120 mesh_on 2 cell -q backup --mesh quiet.tar
	[[ $output == *"warning: the rows of the region 'eu' are left out"* ]]
	run -1 grep -q MARK-EU us.tar
	until_so 60 mesh_on 2 cell health celldb
	run ! complains 1 "' has no backup" --mesh --redundancy

	# The first free server is in the wrong region.
	servers_lose 1 2 3
	servers_new 4 5
	run ! cell restore eu.tar
	[[ $output == *"needs region=eu"* ]]
	mesh_up 6
	servers_join 6 4
	until_so 30 servers_are 6 3
	until_so 30 servers_vote 6 3
	run -8 mesh_on 6 cell restore eu.tar
	[[ $output == *"region 'us' are missing"* ]]
	until_so 60 cell db get customer eu 1
	until_so 60 cell -q db put customer region=eu id=1 name=Ada
	until_so 60 lacks_us cell db count customer
	until_so 60 lacks_us cell db get customer us 1
	until_so 60 lacks_us cell db sql "SELECT sum(points) FROM customer"
	until_so 60 lacks_us ./people add us 1 1 Eve
	[[ $(cell db tables 2>&1) == *"lacks the region 'us'"* ]]
	run ! cell restore us.tar
	[[ $output == *"db-home(7)"* ]]
	until_so 60 complains 6 "region 'us' are not restored" celldb
	run -1 mesh_on 6 cell restore --region us.tar
	[[ $output == *"label region=us"* ]]
	mesh_on 4 cell restore --region us.tar
	[ "$(cell db count customer)" = 14 ]
	[ "$(db_on 4 replicate --json | jq '.tables | length')" = 0 ]
	run -7 mesh_on 4 cell restore --region us.tar
	until_so 60 mesh_on 6 cell health celldb
	run ! grep -rqs -D skip MARK-EU "${home[4]}" "${home[5]}"
	run ! grep -rqs -D skip MARK-US "${home[6]}"
}

folders_aside() { cell db replicate | grep -o 'aside/home-eu[-.0-9]*' | sort -u; }

@test "a region that loses one server of two gets its rows back from the other" {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	replicas_build "$BATS_TEST_DIRNAME/shards/people.c"
	conf=([1]="labels = region=eu" [2]="labels = region=eu" [3]="labels = region=us")
	servers_new 1 2 3
	until_so 60 cell -q db shards 1
	until_so 60 ./people add eu 1 20 MARK-EU
	until_so 60 cell db verify

	mesh_kill 2
	servers_remove 2 1 3
	until_so 60 complains 1 'cell consensus drop' --mesh
	for log in $(cell consensus logs --json | jq -r '.logs[] | select(.name | endswith("@eu")) | .log'); do
		until_so 30 cell consensus drop "$log"
	done
	until_so 90 complains 1 'add the copies that its nodes set aside' celldb
	until_so 60 cell -q db shards --forget eu
	until_so 60 prints 4 eval 'folders_aside | wc -l'
	for folder in $(folders_aside); do
		run -4 cell db count customer
		until_so 60 cell db replicate --from "$folder" --add
	done
	${output##*missing ones: }
	[ "$(cell db count customer)" = 20 ]
}
