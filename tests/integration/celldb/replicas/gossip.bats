#!/usr/bin/env bats
# Gossip tables on real nodes. tests/sim/spread_test.c tries many more cases.
#
# At full size: GOSSIP_ROWS=10000 GOSSIP_APART_S=30 GOSSIP_MEND_S=5 GOSSIP_MEDIAN_US=5000

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/clock"

teardown() { replicas_stop && clock_stop; }

# start NODES: a mesh without a cluster, ./tally, and ./newer, which has one more column
start() {
	replicas_start 0 "$1"
	replicas_build "$BATS_TEST_DIRNAME/tally.c"
}
build_newer() { replicas_build "$BATS_TEST_DIRNAME/tally.c" newer -DNEWER; }

open_on() {
	local i
	for i; do
		mesh_on "$i" ./tally open
	done
}

# value_on I ID COLUMN
value_on() { db_on "$1" get item "$2" --json | jq -r ".$3"; }
rows_on() { db_on "$1" scan item --csv | cksum; }
are_equal() {
	local i first
	first=$(rows_on 1)
	for i in "${!home[@]}"; do
		[ "$(rows_on "$i")" = "$first" ] || return
	done
}
health_has() { [[ $(mesh_on "$1" cell health celldb 2>&1) == *"$2"* ]]; }

@test "three nodes add to one row at once, and the sum is exact" {
	local i pids=()
	start 3
	open_on 1 2 3
	db_on 1 put item id=0 word=first
	until_so 30 prints first value_on 2 0 word
	until_so 30 prints first value_on 3 0 word
	for i in 1 2 3; do
		mesh_begin "$i" ./tally add 0 200
		pids+=("$begun")
	done
	for i in "${pids[@]}"; do
		wait "$i"
	done
	for i in 1 2 3; do
		until_so 30 prints 600 value_on "$i" 0 total
	done
	[ "$(db_on 3 count item -i word --from first --to first)" = 1 ]
}

holders() {
	local i
	for i in "${!home[@]}"; do
		[ "$(value_on "$i" 1 total 2>/dev/null)" != 2 ] || echo "$i"
	done | xargs
}

@test "a table of one node gets three copies, which follow its migration and outlast that node" {
	start 4
	build_newer
	mesh_on 4 ./tally add 1 2
	until_so 30 prints "1 2 4" holders
	mesh_on 4 ./newer open
	db_on 4 put item id=2 secret=swordfish
	until_so 30 prints swordfish value_on 1 2 secret
	[ "$(holders)" = "1 2 4" ]

	mesh_on 4 cell -q gateway leave
	mesh_kill 4
	until_so 60 prints "1 2 3" holders

	# A dropped copy does not return while its owner drops the others.
	for i in 1 2 3; do db_on "$i" drop tally/item --force; done
	[ "$(holders)" = "" ]
	for i in 1 2 3; do mesh_on "$i" cell health celldb; done
}

@test "a rename leaves no table behind that only other nodes have" {
	start 4
	mesh_on 4 ./tally add 1 2
	until_so 30 prints "1 2 4" holders
	project_enter "$BATS_TEST_TMPDIR/plain" tally
	printf '#include <cell/cell.h>\nstruct [[db::table]] plain { [[db::key]] int id; };\n' >a.c
	# shellcheck disable=SC2086,SC2154 # a list of words, from compile_setup
	mesh_on 3 cellc --start $flags -c a.c
	run -1 db_on 3 rename tally score
	[[ $output == *"tally/item that would stay behind"* ]]

	mesh_on 3 ../tally open
	until_so 30 prints "1 2 3 4" holders
	mesh_down 4
	run -1 db_on 3 rename tally score
	[[ $output == *"${name[4]} may have gossip tables"* ]]
	mesh_again 4
	until_so 60 db_on 3 rename tally score
	[ "$(db_on 3 count score/item)" = 1 ]
}

@test "a rename leaves no change behind, though the counts of rows agree" {
	mesh_apart=unrecorded start 2
	build_newer
	sed 's/merge(max)/merge(newest)/' "$BATS_TEST_DIRNAME/tally.c" >tally.c
	replicas_build tally.c other
	# These two declarations exchange no rows.
	mesh_around 2 cut
	mesh_on 1 ./tally add 1 1
	mesh_on 2 ./other add 1 2
	mesh_around 2 heal
	until_so 60 health_has 1 'gets no rows'
	run -1 db_on 1 rename tally score
	[[ $output == *"${name[2]} has changes of the gossip table tally/item"* ]]

	db_on 2 drop tally/item --force
	mesh_on 2 ./newer fill 2 3000 word
	db_on 2 put item id=0 secret=swordfish
	until_so 60 prints 3002 db_on 1 count item
	run -1 db_on 1 rename tally score
	[[ $output == *"${name[2]} has the column 'secret'"* ]]
	mesh_on 1 ./newer open
	until_so 60 db_on 1 rename tally score
	[ "$(db_on 1 get score/item 0 --json | jq -r .secret)" = swordfish ]
}

@test "a write reaches the watch of another node at once" {
	local median
	start 3
	open_on 1 2 3
	mesh_on 2 ./tally hear 101 >heard 3>&- &
	mesh_on 1 ./tally ping 101
	wait $!
	[ "$(wc -l <heard)" -eq 101 ]
	median=$(sort -n heard | sed -n 51p)
	echo "# from the put to the other node's watch: $median us in the median"
	[ "$median" -le "${GOSSIP_MEDIAN_US:-10000000}" ] # a pull that is not woken takes a minute
}

@test "parted nodes become equal, with a clock ahead and a node restored" {
	local i rows=${GOSSIP_ROWS:-300} began
	mesh_apart=yes start 3
	mesh_down 2
	clock_start
	mesh_on 2 clock_set +1h celldb
	mesh_again 2
	open_on 1 2 3
	mesh_on 3 ./tally fill 0 "$rows" old
	db_on 1 put item id=-1 word=doomed
	until_so 30 are_equal

	# Node 3 is copied while it runs. Then it adds more, which the copy lacks.
	replicas_pause 3 celldb
	cp -a "${home[3]}/state/celldb/gossip" copy
	replicas_resume
	mesh_on 3 ./tally fill 0 "$rows" later
	until_so 30 are_equal

	mesh_around 1 cut
	mesh_around 2 cut
	mesh_down 3
	# In place: the folder and its files stay the same ones.
	find "${home[3]}/state/celldb/gossip" -type f -printf '%P\n' | while read -r i; do
		[ -e "copy/$i" ] || rm "${home[3]}/state/celldb/gossip/$i"
	done
	cp -a copy/. "${home[3]}/state/celldb/gossip"
	mesh_again 3
	[ "$(value_on 3 0 word)" = old ]
	for i in 2 3 1; do
		mesh_on "$i" ./tally fill 0 "$rows" "by$i"
	done
	db_on 1 delete item -- -1
	db_on 2 put item id=-1 word=unaware
	sleep "${GOSSIP_APART_S:-0}"

	mesh_around 1 heal
	mesh_around 2 heal
	began=$(date +%s%3N)
	until_so "${GOSSIP_MEND_S:-60}" is_mended "$rows"
	echo "# equal after $(($(date +%s%3N) - began)) ms"
	[ "$(db_on 1 count item)" -eq "$rows" ]
	# A write beats what it has seen, though that is from an hour ahead.
	mesh_on 1 ./tally fill 0 1 last
	until_so 30 prints last value_on 2 0 word
}
is_mended() {
	[ "$(db_on 1 count item --where 'total == 5 && word == "by2"')" -eq "$1" ] || return
	are_equal
}

@test "a node passes on a column that it does not know, and keeps it encrypted" {
	start 3
	build_newer
	mesh_replicas 1 2
	mesh_replicas 3 2
	open_on 2
	mesh_on 1 ./newer open
	mesh_on 3 ./newer open
	db_on 1 put item id=1 word=open secret=swordfish
	until_so 30 prints swordfish value_on 3 1 secret
	mesh_on 2 ./tally add 1 1
	until_so 30 prints 1 value_on 1 1 total
	[ "$(value_on 1 1 secret)" = swordfish ]
	run -1 grep -ra swordfish "${home[1]}/state/celldb" "${home[2]}/state/celldb"
	mesh_on 2 ./newer open
	[ "$(value_on 2 1 secret)" = swordfish ]
}

@test "a node that was away for 40 days copies anew, and keeps its unsent writes" {
	start 2
	open_on 1 2
	mesh_on 1 ./tally fill 0 3 old
	until_so 30 prints 3 db_on 2 count item
	mesh_down 1
	db_on 2 put item id=7 word=unsent
	mesh_down 2
	mesh_again 1
	db_on 1 delete item 1
	mesh_down 1
	clock_start
	mesh_on 1 clock_set +960h celldb
	mesh_on 2 clock_set +960h celldb
	mesh_again 1
	# This write waits behind the expiry of the mark.
	db_on 1 put item id=0 word=new
	mesh_again 2
	until_so 30 prints unsent value_on 1 7 word
	until_so 30 prints 3 db_on 2 count item
	run -3 db_on 2 get item 1
	are_equal
	until_so 10 has_copied 2
}
has_copied() { mesh_on "$1" cell logs celldb | grep 'event=copied_anew table=tally/item .* removed=1'; }

# restore_on I OPTION...: the tables of all.backup take the place of node I's
restore_on() {
	mesh_on "$1" cell -q disable celldb
	until_so 30 prints "" mesh_on "$1" node_pids celldb
	rm -r "${home[$1]}/state/celldb"
	db_on "$1" restore all.backup "${@:2}"
	mesh_on "$1" cell -q enable celldb
}

@test "a restore of gossip tables undoes deletes on all nodes, and that of a whole node does not" {
	local i
	start 3
	open_on 1 2 3
	# More than celldb stamps in one step.
	seq 1100 | sed 's/.*/{"id": &, "total": 5, "word": "old"}/' | db_on 1 -q put item
	db_on 1 -q backup all.backup
	until_so 30 prints 1100 db_on 2 count item
	db_on 2 delete item 1
	db_on 2 delete item 1100
	until_so 30 prints 1098 db_on 3 count item

	run -0 restore_on 1
	until_so 30 prints 1098 db_on 1 count item
	restore_on 1 --only gossip
	for i in 1 2 3; do
		until_so 30 prints 1100 db_on "$i" count item --where 'total == 5'
	done
	[[ $output == *"are deleted again; "*"--only gossip"* ]]

	mesh_down 1
	db_on 2 delete item 1
	mesh_again 1
	until_so 30 prints 1099 db_on 1 count item
}

@test "a node that is cut off from its cluster declares and writes gossip tables" {
	mesh_apart=yes replicas_start 2 2
	replicas_build "$BATS_TEST_DIRNAME/tally.c"
	mesh_on 1 ./tally add 1 1
	mesh_around 2 cut
	mesh_on 2 ./tally add 1 2
	[ "$(value_on 2 1 total)" = 2 ]
	mesh_around 2 heal
	until_so 60 prints 3 value_on 1 1 total
}

@test "celldb starts with its node, and a dropped table is copied again" {
	start 2
	open_on 1 2
	mesh_on 1 ./tally add 1 2
	until_so 30 prints 2 value_on 2 1 total
	mesh_down 2
	mesh_down 1
	rm -f "${home[2]}/state/celldb/deployed"
	mesh_again 2
	db_on 2 count item
	until_so 30 test -e "${home[2]}/state/celldb/deployed"
	mesh_down 2
	mesh_again 2
	until_so 30 replicas_pids 2 celldb
	mesh_again 1

	db_on 1 drop tally/item --force
	mesh_on 1 ./tally fill 1 1 again
	until_so 30 prints 3 value_on 1 1 total
	until_so 30 prints 3 value_on 2 1 total
}

@test "a lone node needs no setting, and a mesh without replicas says so" {
	compile_setup
	cd "$BATS_TEST_TMPDIR"
	mesh_start 1
	replicas_build "$BATS_TEST_DIRNAME/tally.c"
	mesh_on 1 ./tally add 1 2
	mesh_on 1 cell health celldb
	mesh_up 2
	mesh_join 2
	mesh_wait 2
	mesh_on 2 ./tally add 1 3
	until_so 30 health_has 2 'the rows of gossip tables stay on this node; name the other nodes in "replicas ="'
	mesh_replicas 2 1
	until_so 30 health_has 2 "gets no rows from ${name[1]}: ${name[1]} shares no tables with ${name[2]}; add"
	mesh_replicas 1 2
	until_so 30 prints 5 value_on 1 1 total
	until_so 30 prints 5 value_on 2 1 total
	until_so 30 mesh_on 1 cell health celldb
	until_so 30 mesh_on 2 cell health celldb
}
