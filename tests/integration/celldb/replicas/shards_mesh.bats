#!/usr/bin/env bats
# Sharded tables on a cluster. ROWS sets the size of the first story. With IDLE_S, it also
# measures for so many seconds what idle nodes cost.

load "$CELL_TOP/tests/lib/replicas"

teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || consensus_on 3 logs || true
	replicas_stop
}

# shards_say I FILTER: jq finds it true of the shards' logs
shards_say() {
	[ "$(consensus_on "$1" logs --json 2>/dev/null |
		jq ".logs | map(select(.name | startswith(\"shard-\"))) | $2")" = true ]
}
# spread_over I N: no shard moves, and N nodes hold three copies of each evenly
spread_over() {
	shards_say "$1" "all((.is_moving | not) and (.nodes | length == 3)) and
		([.[].nodes[]] | group_by(.) | map(length) | length == $2 and max - min <= 1)"
}
# more_done FILE: 20 more transfers are done
more_done() {
	local n=$(($(wc -l <"$1") + 20))
	until_so 60 eval "[ \$(wc -l <$1) -ge $n ]"
}
# has_begun I N: node I has driven so many migrations
has_begun() { [ "$(mesh_on "$1" cell logs celldb | grep -c event=migrating)" -ge "$2" ]; }
# has_copies I N: node I has the folders of so many shards
has_copies() { [ "$(find "${home[$1]}/state/celldb" -maxdepth 1 -name 'shard-*' | wc -l)" -eq "$2" ]; }
# removes I N: node I is no member any more, and N are left
removes() { consensus_on 4 -q remove "${name[$1]}" || mesh_on 4 consensus_has "$2"; }
# ticks_of I: the CPU time of consensus and celldb on node I
ticks_of() {
	local pid
	for pid in $(replicas_pids "$1" consensus) $(replicas_pids "$1" celldb); do
		sed 's/.*) //' "/proc/$pid/stat"
	done | awk '{ n += $12 + $13 } END { print n }'
}
# are_idle I...: the two take under 2 % of a CPU on each of these nodes
are_idle() {
	local i before=() permille worst=0
	[ -n "${IDLE_S:-}" ] || return 0
	for i; do before[i]=$(ticks_of "$i"); done
	sleep "$IDLE_S"
	for i; do
		permille=$((($(ticks_of "$i") - before[i]) * 1000 / $(getconf CLK_TCK) / IDLE_S))
		echo "idle node $i of $# takes $((permille / 10)).$((permille % 10)) % of a CPU"
		((permille < worst)) || worst=$permille
	done
	[ $worst -lt 20 ]
}

@test "shards move from three nodes to five and back, under transfers and kills" {
	rows=${ROWS:-4000}
	patience=$((90 + rows / 2000))
	replicas_start 3 5
	replicas_build "$BATS_TEST_DIRNAME/shards/ledger.c"
	mesh_on 1 ./ledger open "$rows"
	until_so 30 spread_over 1 3
	mesh_begin 5 cell db watch account --json >seen 2>said
	until_so 30 grep -q watching said
	mesh_begin 5 ./ledger transfer "$rows" end >made
	load=$begun
	more_done made

	consensus_start 5
	until_so 60 shards_say 1 'any(.is_moving)' || spread_over 1 5
	replicas_kill 4 celldb
	replicas_kill 2 node
	replicas_revive 4 celldb
	replicas_revive 2 node
	until_so $patience spread_over 3 5
	more_done made
	# Each node has 60 % of the rows, within 10 points, and no files of other shards.
	db_on 3 shards --json >shards
	for i in 1 2 3 4 5; do
		held=$(consensus_on 3 logs --json | jq -c "[.logs[] | select(.nodes | index(\"${name[i]}\")) |
			.name | select(startswith(\"shard-\"))[6:] | tonumber]")
		percent=$(jq "[.rows[${held}[]] | tonumber] | add * 100 / $rows | round" shards)
		echo "node $i holds $percent %"
		[ "$percent" -ge 50 ]
		[ "$percent" -le 70 ]
		until_so 60 has_copies "$i" "$(jq length <<<"$held")"
	done
	touch end
	wait "$load"
	are_idle 1 2 3 4 5

	rm end
	mesh_begin 5 ./ledger transfer "$rows" end >>made
	load=$begun
	more_done made
	mesh_begin 4 cell consensus remove "${name[1]}"
	until_so 60 shards_say 4 'any(.is_moving)' || spread_over 4 4
	replicas_kill 3 celldb
	replicas_revive 3 celldb
	for i in 1 2; do
		until_so $patience removes $i $((5 - i))
		mesh_kill $i
	done
	until_so 60 spread_over 4 3
	more_done made
	touch end
	wait "$load"
	for i in 3 4; do
		until_so 60 prints "$rows $((rows * 100))" mesh_on $i ./ledger audit
	done
	are_idle 3 4 5

	# The watch has seen each change once: every row follows from the one before.
	db_on 4 put account id=1 balance=123456
	until_so 60 grep -q 123456 seen
	[ "$(jq -s 'group_by(.row.id) | all([100, .[].row.balance][:-1] == map(.before.balance))' seen)" = true ]
	at=$(jq .at seen | sed -n 5p)
	jq -c "select(.at > $at)" seen >want
	mesh_on 3 timeout 60 cell db watch account --json --after "$at" --limit "$(wc -l <want)" | jq -c . >got
	cmp want got
}

@test "a migration under load outlives the node that began it" {
	replicas_start 3 4
	replicas_build "$BATS_TEST_DIRNAME/shards/ledger.c"
	replicas_build "$BATS_TEST_DIRNAME/shards/ledger.c" next -DNEXT
	db_on 4 shards 4
	mesh_on 4 ./ledger open 500
	mesh_begin 1 ./ledger transfer 500 end >made
	load=$begun
	more_done made
	# Node 4 begins on shard 0, and then waits for a celldb that leads other shards.
	until_so 60 shards_say 1 'map(.leader) | all(. != "") and (unique | length > 1)'
	for shard in 1 2 3; do
		other=$(replicas_leader 1 shard-$shard)
		[ "$other" = "$(replicas_leader 1 shard-0)" ] || break
	done
	replicas_pause "$other" celldb
	mesh_begin 4 ./next audit
	until_so 60 has_begun 4 2
	kill -9 "$begun" || true
	mesh_kill 4
	replicas_resume
	# A write to shard 0 waits for the end.
	db_on 2 put note owner=6 title=late
	db_on 2 count account --index balance
	more_done made
	touch end
	wait "$load"
	until_so 30 prints "500 50000" mesh_on 3 ./next audit
}

@test "regions put a copy of every shard in each" {
	conf=([1]='labels = region=eu' [2]='labels = region=eu' [3]='labels = region=us')
	replicas_start 3 4
	for regions in '"eu", "us"' '"mars"'; do
		program=in_${regions//[^a-z]/}
		sed "/]] account/s/key = id/&, regions = [$regions]/" "$BATS_TEST_DIRNAME/shards/ledger.c" >ledger.c
		replicas_build ledger.c "$program"
	done
	db_on 1 shards 4
	run mesh_on 4 ./in_mars open 100
	[[ $output == *"no member of the consensus cluster is in the region 'mars'"* ]]
	mesh_on 4 ./in_euus open 100
	until_so 60 shards_say 1 "length == 4 and all(.nodes | length == 2 and index(\"${name[3]}\"))"
	[ "$(mesh_on 2 ./in_euus audit)" = "100 10000" ]
}
